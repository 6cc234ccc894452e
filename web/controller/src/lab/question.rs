//! A lesson's question. It is about the cluster at the moment it was asked, so the simulation pauses for it. If the
//! cluster changes anyway, the question is withdrawn and can be asked again.

use lab_common::id::TopicPartition;
use lab_lessons::{
    format::model::{StepKind, Template},
    questions::{
        cause::cause,
        quiz::{QuestionError, Reveal},
    },
};
use lab_runtime::machine::Time;

use super::{
    State,
    asking::{ActiveQuestion, Phase, blank_note},
    course::{OpenLesson, current},
    draft::Draft,
    interview::Interview,
};
use crate::{
    backend::Backend,
    saved::{Scoring, Update},
};

/// The reason why a quiz question is postponed. For example, playback is running, or the cluster has changed since the
/// question was asked.
#[derive(Clone, Debug, PartialEq)]
pub struct QuestionDelay {
    pub why: String,
    /// Whether the postponed quiz question can now be asked. If so, the "Ask me now" button is enabled.
    pub over: bool,
    /// The learner's unfinished answer, saved while the simulation plays and the question is hidden. It is restored at
    /// the next pause if the question's text is unchanged. Holds (question text, texts of the chosen options, answer).
    again: Option<(String, Vec<String>, Draft)>,
}

impl QuestionDelay {
    /// Whether to suggest letting the simulation run until the question can be asked. False if the question is already
    /// available, or is only hidden during playback.
    pub fn may_only_take_time(&self) -> bool {
        !self.over && self.again.is_none()
    }
}

/// An entry in the list of a lesson's quiz questions from which the learner can select.
#[derive(Clone, Debug, PartialEq)]
pub struct Offered {
    pub name: String,
    pub concept: String,
    /// A description of the unmet precondition that prevents asking the question now, or `None` if it can be asked.
    pub not_now: Option<String>,
}

/// A position in the cluster's history: the branch (one of the simulation's alternative histories), the simulated time,
/// and the number of events up to that time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct HistoryPoint {
    pub(super) branch: usize,
    pub(super) at: Time,
    events: usize,
}

impl HistoryPoint {
    pub(super) fn of(backend: &Backend) -> Self {
        Self { branch: current(backend), at: backend.now(), events: backend.event_count() }
    }
}

impl OpenLesson {
    /// Returns the random seed used to generate the current quiz question. It is derived from the simulation's seed and
    /// the number of questions asked so far.
    pub(super) fn seed(&self, backend: &Backend) -> u64 {
        backend.seed().unwrap_or_default().wrapping_mul(31).wrapping_add(self.count)
    }

    /// Generates a quiz question from `template` for the cluster's current state, and puts it on screen. If the
    /// question cannot be asked now, the reason is shown instead.
    pub(super) fn ask(&mut self, backend: &Backend, template: &Template) {
        self.count += 1;
        let facts = self.progress.variables(&self.lesson);
        let active =
            backend.compute_question(&self.lesson, template, &facts, &self.progress.evidence, self.seed(backend));
        let (question, instead) = match active {
            Ok((question, instead)) => (Ok(question), instead),
            Err(QuestionError::NotNow(why)) => (Err(QuestionDelay { why, over: false, again: None }), None),
            Err(QuestionError::Unclear(_)) => {
                let why = "This question has no clear answer in the cluster's current state. Let the cluster settle, then try again.";
                (Err(QuestionDelay { why: why.into(), over: true, again: None }), None)
            }
        };

        let mut note = question.as_ref().map(|it| blank_note(&self.lesson.name, it)).unwrap_or_default();
        note.quiz.clone_from(&template.name);
        // A lesson without directed steps asks for a prediction first, and explains afterwards.
        if self.step_player.is_none() && !self.lesson.boss && matches!(self.kind(), Some(StepKind::Predict(_))) {
            note.scoring = Scoring::Untaught;
        }
        let about = question.as_ref().ok().and_then(|question| subject(backend, &question.stem));
        self.active =
            Some(ActiveQuestion { instead, about, ..ActiveQuestion::pose(&self.ctx, backend, question, note) });
    }

    /// Replaces the question on screen with that of the current step, if it has one.
    pub(super) fn predict(&mut self, backend: &Backend) {
        self.active = None;
        let lesson = self.lesson.clone();
        let Some(StepKind::Predict(quiz)) = lesson.steps.get(self.progress.step).map(|step| &step.kind) else { return };
        let Some(template) = lesson.quiz(quiz) else { return };

        if self.step_player.is_some() {
            // The count gives the seed, so a step then has the same question on every visit.
            let earlier =
                lesson.steps[..self.progress.step].iter().filter(|it| matches!(it.kind, StepKind::Predict(_)));
            self.count = earlier.count() as u64;
        }
        match self.progress.evidence.learner.answers.get(quiz).cloned() {
            None => self.ask(backend, template),
            // Only a directed lesson returns to the cluster that the question was about.
            Some((given, is_right)) if self.step_player.is_some() && backend.world().is_some() => {
                self.ask(backend, template);
                self.active = self.active.take().and_then(|active| active.answered_with(&given, is_right));
            }
            Some(_) => {}
        }
    }

    /// Runs the actions that put the cluster into the situation that the current question assumes (its premise). Does
    /// nothing if there is no premise.
    pub(super) fn play_premise(&mut self, backend: &mut Backend) -> Result<(), String> {
        let Some(active) = &mut self.active else { return Ok(()) };
        if let Some(premise) = active.question.as_mut().ok().and_then(|question| question.reveal.take_premise()) {
            perform(backend, &premise)?;
            (active.of, active.has_premise) = (HistoryPoint::of(backend), true);
        }
        Ok(())
    }

    /// Hides the unanswered quiz question while the simulation is playing, and recomputes it at the next pause. If the
    /// cluster changes while paused, shows a notice until the learner requests the question again.
    pub(super) fn revalidate_question(&mut self, backend: &Backend, playing: bool) {
        let Some(active) = self.active.as_mut().filter(|active| active.is_open() && active.instead.is_none()) else {
            return;
        };
        match &mut active.question {
            // Check `playing` too, because a short wait may finish within one frame.
            Ok(question) if playing || active.of != HistoryPoint::of(backend) => {
                let why = if playing {
                    "The question returns when the simulation pauses."
                } else {
                    "The cluster has changed since this question was asked."
                };
                let draft = std::mem::take(&mut active.draft);
                let chosen = draft.chosen.iter().map(|i| question.options[*i].text.clone()).collect();
                let again = playing.then_some((question.stem.clone(), chosen, draft));
                active.question = Err(QuestionDelay { why: why.into(), over: !playing, again });
            }
            Ok(_) => {}
            // Recompute the question for the current state. If its text is unchanged, restore the selection.
            Err(QuestionDelay { again: Some(again), .. }) if !playing => {
                let ((stem, chosen, draft), name) = (std::mem::take(again), active.name.clone());
                let lesson = self.lesson.clone();
                let Some(template) = lesson.quiz(&name) else { return };
                // The same count gives the same seed.
                self.count -= 1;
                self.ask(backend, template);
                if let Some(ActiveQuestion { question: Ok(question), draft: now, .. }) = &mut self.active
                    && question.stem == stem
                {
                    let place = |text: &String| question.options.iter().position(|option| option.text == *text);
                    // If a chosen option no longer exists, the selection is discarded.
                    if let Some(chosen) = chosen.iter().map(place).collect() {
                        *now = Draft { chosen, ..draft };
                    }
                }
            }
            Err(QuestionDelay { again: Some(_), .. }) => {}
            Err(waits) => {
                let Some(template) = self.lesson.quiz(&active.name) else { return };
                let facts = self.progress.variables(&self.lesson);
                let not_now = backend.unmet_precondition(&self.lesson, template, &facts, &self.progress.evidence);
                *waits = QuestionDelay {
                    over: not_now.is_none(),
                    why: not_now.unwrap_or_else(|| waits.why.clone()),
                    again: None,
                };
            }
        }
    }

    /// Returns the list of the lesson's quiz questions from which the learner can select. An entry includes the reason
    /// if its question cannot be asked now.
    pub(super) fn questions(&self, backend: &Backend) -> Vec<Offered> {
        let facts = self.progress.variables(&self.lesson);
        let offered = |template: &Template| Offered {
            name: template.name.clone(),
            concept: template.concept.clone(),
            not_now: backend.unmet_precondition(&self.lesson, template, &facts, &self.progress.evidence),
        };
        self.lesson.quizzes.iter().map(offered).collect()
    }

    /// Puts the lesson's quiz question named `quiz` on screen. Returns `false` if the lesson has no such question.
    pub(super) fn ask_by_name(&mut self, backend: &Backend, quiz: &str) -> bool {
        let lesson = self.lesson.clone();
        let Some(template) = lesson.quiz(quiz) else { return false };
        self.ask(backend, template);
        true
    }

    /// Prepares the bonus question that follows a correct quiz answer: which event decided the outcome? Stores it in
    /// `ActiveQuestion::cause`. Does nothing if the cluster has changed since the quiz question was asked.
    pub(super) fn find_cause(&mut self, backend: &Backend) {
        let seed = self.seed(backend);
        let facts = self.progress.variables(&self.lesson);
        let Some(active) = self.active.as_mut().filter(|active| !active.is_open() && active.cause.is_none()) else {
            return;
        };
        let Some(template) = self.lesson.quiz(&active.name).filter(|_| active.is_right()) else { return };
        // The search replays the question's lines, so it needs the cluster that they started from.
        if active.of == HistoryPoint::of(backend) && !active.has_premise && !active.is_generated {
            let evidence = &self.progress.evidence;
            let find = |world| cause(&self.lesson, template, &facts, evidence, world, seed);
            active.cause = backend.world().and_then(find);
        }
    }
}

impl State {
    /// Notes the answer that has just been locked in, whose text is `given`, and plays its outcome. A step's prediction
    /// waits for its step instead.
    pub(super) fn play_lesson_answer(&mut self, given: String) -> Result<(), String> {
        let Some(course) = &mut self.course else { return Ok(()) };
        let Some(active) = &course.active else { return Ok(()) };
        let is_right = active.is_right();
        course.progress.answered(&active.name, &given, is_right);
        if !self.mode.interview().is_some_and(Interview::is_follow_up) {
            self.ctx.save(Update::FirstAnswer { lesson: course.lesson.clone(), quiz: active.name.clone(), is_right });
        }

        let mut note = active.note.clone();
        match self.mode.interview_mut() {
            Some(interview) => {
                note = interview.answered(&self.ctx, course, given, is_right);
                // The search needs the cluster as the question found it, which the demonstration replaces.
                course.find_cause(&self.backend);
            }
            None => course.save_position(&self.backend),
        }
        if let Some(active) = &mut course.active {
            active.note = note;
            active.record(&self.ctx);
            active.phase = Phase::Judged;
        }

        // A directed lesson's closing question has no picture, and plays its outcome on request.
        if course.step_player.is_none() { self.demonstrate() } else { Ok(()) }
    }
}

/// Returns the partition whose name appears in the question text `stem`, if any, so that the cluster diagram can
/// enlarge it.
fn subject(backend: &Backend, stem: &str) -> Option<TopicPartition> {
    let names = backend.view().headline().into_iter().map(|headline| headline.partition.name);
    names.into_iter().find(|name| mentions(stem, &name.to_string()))
}

fn mentions(stem: &str, name: &str) -> bool {
    stem.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c)).any(|word| word == name)
}

/// Performs the actions of `reveal`, each after its delay, and waits until its end. Returns the error of the first
/// action that fails.
pub(super) fn perform(backend: &mut Backend, reveal: &Reveal) -> Result<(), String> {
    for (after_ms, action) in &reveal.actions {
        run_until(backend, backend.now().plus_ms(*after_ms));
        backend.act(action)?;
    }
    run_until(backend, backend.now().plus_ms(reveal.then_ms));
    Ok(())
}

/// Runs the simulation until the time `to`, calling the backend repeatedly because one call may stop short. Returns
/// early if time no longer advances.
fn run_until(backend: &mut Backend, to: Time) {
    let mut before = None;
    while backend.now() < to && before != Some(backend.now()) {
        before = Some(backend.now());
        backend.run_until(to);
    }
}
