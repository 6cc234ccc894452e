//! The commands that pose and answer a question.

use crate::lab::{Command, Lab, course::OpenLesson, quiz::Quiz};

/// The controls of a marked question, in a lesson, a quiz or an interview.
#[derive(Clone)]
pub enum QuestionCommand {
    /// Pauses, and poses the lesson's question with this name. Its answer is computed from the cluster's current state.
    Ask(String),
    /// Selects an option in place of the previous one. If `is_multiple`, toggles it and keeps the others.
    Choose {
        option: usize,
        is_multiple: bool,
    },
    SetChosen(Vec<usize>),
    /// Moves an option of an ordering question by one place.
    Shift {
        place: usize,
        is_later: bool,
    },
    /// Replaces the typed answer.
    Type(String),
    /// Submits a free-text answer, whose key points the learner then ticks.
    SubmitText,
    /// Makes the answer final.
    LockIn,
    /// Plays the outcome again.
    ShowOutcome,
    /// Jumps to the end of the outcome that is being played.
    SkipOutcome,
}

impl Command for QuestionCommand {
    type Output = ();

    fn run(self, lab: &Lab) {
        match self {
            Self::Ask(quiz) => {
                // Questions are about the learner's own run, not a what-if run or a demonstrated answer.
                lab.back_to_my_run();
                lab.change(|state| {
                    if state.course.as_mut().is_some_and(|course| course.ask_by_name(&state.backend, &quiz)) {
                        state.playback.pause();
                    }
                });
            }
            Self::Choose { option, is_multiple } => lab.draft(&|draft| draft.choose(option, is_multiple)),
            Self::SetChosen(chosen) => lab.draft(&|draft| draft.chosen.clone_from(&chosen)),
            Self::Shift { place, is_later } => lab.draft(&|draft| draft.shift(place, is_later)),
            Self::Type(text) => lab.draft(&|draft| draft.typed.clone_from(&text)),
            Self::SubmitText => lab.draft(&|draft| draft.is_submitted = true),
            Self::LockIn => lab.lock_in(),
            Self::ShowOutcome => lab.show_me(),
            Self::SkipOutcome => {
                if lab.read(|state| state.course.as_ref().is_some_and(OpenLesson::is_showing_step_run)) {
                    return lab.scrub_step(1.0);
                }
                lab.change(|state| {
                    let of_lesson = state.course.as_ref().and_then(|course| course.demonstration.as_ref());
                    if let Some(demonstration) = of_lesson.or(state.mode.quiz().and_then(Quiz::demonstration)) {
                        state.backend.seek(demonstration.to);
                    }
                    state.playback.pause();
                    state.timeline.note_jump();
                });
            }
        }
    }
}
