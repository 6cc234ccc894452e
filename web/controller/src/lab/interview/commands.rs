//! The commands of the interview page.

use lab_lessons::interview::{InterviewOptions, Turn};

use super::{Interview, InterviewKind};
use crate::lab::{Command, Effect, Lab, Mode, State};

/// The buttons of the interview page.
#[derive(Clone)]
pub enum InterviewCommand {
    ShowSetup(bool),
    /// Starts an interview of the turns that [`Lab::select_turns`] has returned.
    Begin {
        kind: InterviewKind,
        options: InterviewOptions,
        turns: Vec<Turn>,
    },
    RevealModelAnswer {
        given: String,
    },
    ToggleKeyPoint(usize),
    ToggleClock,
    /// Runs the lesson step beside a follow-up again.
    RepeatStep,
    NextQuestion {
        wants_follow_up: bool,
    },
    End,
}

impl Command for InterviewCommand {
    type Output = ();

    fn run(self, lab: &Lab) {
        match self {
            Self::ShowSetup(is_shown) => lab.edit_interview(|interview| interview.show_setup(is_shown)),
            Self::Begin { kind, options, turns } => lab.begin_interview(kind, &options, turns),
            Self::RevealModelAnswer { given } => {
                let mut asks_first = false;
                lab.edit_interview(|interview| {
                    interview.reveal_model_answer(given);
                    asks_first = interview.attempt.holds_model_answer();
                });
                if asks_first {
                    lab.change(State::open_interview_turn);
                }
            }
            Self::ToggleKeyPoint(index) => lab.edit_interview(|interview| interview.toggle_key_point(index)),
            Self::ToggleClock => {
                let now_ms = lab.ctx().unix_ms();
                lab.edit_interview(|interview| interview.toggle_clock(now_ms));
            }
            Self::RepeatStep => lab.change(State::open_interview_turn),
            Self::NextQuestion { wants_follow_up } => {
                lab.emit(Effect::DiscardTyped);
                lab.change(|state| {
                    let Some(interview) = state.mode.interview_mut() else { return };
                    interview.advance(&state.ctx, state.course.as_ref(), wants_follow_up);
                    state.open_interview_turn();
                });
            }
            Self::End => {
                lab.emit(Effect::DiscardTyped);
                lab.change(|state| {
                    let Some(interview) = state.mode.interview_mut() else { return };
                    interview.end(&state.ctx);
                    state.open_interview_turn();
                });
            }
        }
    }
}

impl Lab {
    pub(in crate::lab) fn start_interview(&self, interview: Interview) {
        self.change(|state| {
            state.mode = Mode::Interview(Box::new(interview));
            state.open_interview_turn();
        });
    }

    /// Applies `edit` to the current interview, if there is one, and saves it to storage.
    fn edit_interview(&self, edit: impl FnOnce(&mut Interview)) {
        self.change(|state| {
            if let Some(interview) = state.mode.interview_mut() {
                edit(interview);
                interview.save(&state.ctx);
            }
        });
    }
}
