//! The commands of "Quiz me", and the choice between a question and a hidden fault.

use lab_lessons::questions::cluster_quiz::{self, History, Preferences};

use super::{HiddenFault, QuizStage, State};
use crate::{
    lab::{Command, Effect, Lab, Wakeup},
    model,
    saved::HIDDEN_FAULT,
};

/// On a healthy simulation, one question in this many is to find a hidden fault.
const HIDDEN_FAULT_EVERY: usize = 6;
/// The time in which the page shows that it is working, before a fork blocks it.
const PAINT_MS: u32 = 20;

impl State {
    fn pose_question(&mut self, preferences: &Preferences) {
        let Some(quiz) = self.mode.quiz_mut().filter(|quiz| quiz.stage == QuizStage::Preparing) else { return };
        let view = self.backend.view();
        let is_healthy =
            model::is_fault_free(&view) && preferences.diagnosis.iter().all(|it| it.concerns(&view).is_empty());
        if is_healthy && quiz.count.is_multiple_of(HIDDEN_FAULT_EVERY) {
            let hidden = self.hide_fault(preferences.seed);
            if hidden.is_ok() {
                return;
            }
        }

        let Some(quiz) = self.mode.quiz_mut() else { return };
        self.playback.pause();
        match quiz.pose(&self.ctx, &self.backend, preferences) {
            Ok(true) => {}
            Ok(false) => match HiddenFault::select(&self.backend, preferences.seed) {
                Ok(_) => quiz.stage = QuizStage::Exhausted,
                Err(why) => quiz.withdraw(&format!("There is nothing more to ask until this cluster changes. {why}")),
            },
            Err(why) => quiz.withdraw(&why),
        }
    }
}

/// The buttons of "Quiz me".
#[derive(Clone)]
pub enum QuizCommand {
    /// Poses a question about the learner's cluster.
    PoseQuestion,
    /// On a real cluster, resumes a quiz that has left a node down.
    Resume,
    /// Poses the question of which fault a copy of the simulation has just been given.
    BreakSomething,
    /// Makes the copy on screen the learner's own cluster, and poses the next question about that.
    ContinueFromCopy,
    /// Shows the key of a prediction whose fault the learner will not perform on their real cluster.
    ShowAnswer,
    /// Plays the outcome of the question, or its hidden fault, again.
    WatchAgain,
    /// Poses the prediction whose action starts the real node that an earlier one has killed.
    PredictRestoration,
    /// Ends the quiz. If that would leave a real node down, the first call only says so.
    End,
}

impl Command for QuizCommand {
    type Output = ();

    fn run(self, lab: &Lab) {
        match self {
            Self::PoseQuestion => {
                lab.change(State::clear_question);
                lab.emit(Effect::Download { lesson: cluster_quiz::NAME, then: Wakeup::BankLoaded });
            }
            Self::Resume => {
                if lab.is_live() && lab.read(|state| state.mode.quiz().is_none()) {
                    lab.change(State::resume_broken_quiz);
                }
            }
            Self::BreakSomething => {
                lab.change(|state| {
                    state.clear_question();
                    let hidden = state.hide_fault(state.ctx.random_seed());
                    if let (Err(why), Some(quiz)) = (hidden, state.mode.quiz_mut()) {
                        quiz.withdraw(&why);
                    }
                });
            }
            Self::ContinueFromCopy => {
                lab.change(|state| state.mode.quiz_mut().map(|quiz| quiz.own = None));
                lab.send(Self::PoseQuestion);
            }
            Self::WatchAgain => lab.change(State::watch_again),
            Self::ShowAnswer => lab.change(State::judge_untested),
            Self::PredictRestoration => {
                lab.change(|state| state.mode.quiz_mut().map(|quiz| quiz.history.skip_to_restoration()));
                lab.send(Self::PoseQuestion);
            }
            Self::End => {
                lab.change(|state| {
                    let has_warned = state.mode.quiz().is_some_and(|quiz| quiz.stage == QuizStage::Leaving);
                    state.clear_question();
                    let Some(quiz) = state.mode.quiz_mut() else { return };
                    quiz.stage = QuizStage::Leaving;
                    if has_warned {
                        quiz.history = History::default();
                    }
                });
            }
        }
    }
}

impl Lab {
    pub(in super::super) fn pose_after_paint(&self) {
        self.emit(Effect::SetTimer { after_ms: PAINT_MS, then: Wakeup::PoseQuestion });
    }

    pub(in super::super) fn pose_question(&self) {
        let preferences = self.preferences(self.ctx().random_seed(), None);
        self.change(|state| state.pose_question(&preferences));
    }

    /// Poses a stored question again. The cluster must be the stored one, and the bank loaded.
    pub(in super::super) fn ask_again(&self, kind: &str, seed: u64) -> Result<(), String> {
        self.change(State::clear_question);
        let preferences = self.preferences(seed, Some(kind.into()));
        self.change(|state| {
            let Some(quiz) = state.mode.quiz_mut() else { return Ok(()) };
            quiz.is_review = true;
            if kind == HIDDEN_FAULT {
                return state.hide_fault(seed);
            }
            let is_posed = quiz.pose(&state.ctx, &state.backend, &preferences)?;
            if is_posed { Ok(()) } else { Err(format!("the question {kind:?} does not apply to its stored cluster")) }
        })
    }

    fn preferences(&self, seed: u64, kind: Option<String>) -> Preferences {
        Preferences { seed, kind, due: self.due_reviews(), diagnosis: Some(self.present_diagnosis()) }
    }
}
