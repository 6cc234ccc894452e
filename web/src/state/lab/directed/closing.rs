//! Plays "Show me" for a closing question as a take, in the lesson's own picture.

use std::rc::Rc;

use super::{Course, StepPhase};
use crate::state::{backend::Backend, lab::demonstration::Demonstration};

impl Course {
    /// Whether the question on screen is its step's, and is about the cluster of the take on screen.
    pub(in super::super) fn has_question_take(&self) -> bool {
        let has_rows = self.direction().is_some_and(|direction| direction.lender.is_some());
        has_rows && self.shown().is_some_and(|shown| !shown.is_altered || self.is_showing_take())
    }

    pub(in super::super) fn is_showing_take(&self) -> bool {
        self.demonstration.is_some() && self.back_to.is_none()
    }

    /// Whether the take on screen has motion left to play.
    pub(in super::super) fn is_in_reel(&self) -> bool {
        self.shown().is_some_and(|shown| shown.screen.is_some())
    }

    /// Plays the question's outcome from its premise. Returns whether playback should run.
    pub(super) fn show_question(&mut self, backend: &mut Backend) -> Result<bool, String> {
        let Some(mut take) = self.shown().map(|shown| shown.take.clone()) else { return Ok(false) };
        if !self.is_showing_take() {
            take = Rc::new(take.then_question(&self.lesson, self.progress.step, self.seed(backend))?);
        }

        let about = self.active.as_ref().and_then(|it| it.about.clone()).or_else(|| self.progress.about(&self.lesson));
        self.demonstration = Some(Demonstration::of_take(&take, about));
        self.show(backend, take, StepPhase::Started);
        Ok(self.start_take(backend))
    }
}
