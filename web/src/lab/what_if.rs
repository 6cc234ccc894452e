//! Watching a run of a lesson's what-if comparison in place of the learner's own cluster.

use lab_core::seam::Time;

use crate::backend::{Backend, Sim};

/// The run that is being watched, and the learner's cluster, which is set aside meanwhile.
pub(super) struct WhatIf {
    own: Backend,
    run: usize,
    ends_at: Time,
}

impl WhatIf {
    /// Replaces `backend` with `sim`, which is run number `run` of the comparison.
    pub fn begin(backend: &mut Backend, sim: Sim, run: usize, ends_at: Time) -> Self {
        Self { own: std::mem::replace(backend, Backend::Sim(Box::new(sim))), run, ends_at }
    }

    pub fn run(&self) -> usize {
        self.run
    }

    /// Whether playing from `from` to `to` has reached the end of the run.
    pub fn ends_between(&self, from: Time, to: Time) -> bool {
        from < self.ends_at && self.ends_at <= to
    }

    /// Returns the learner's cluster.
    pub fn end(self) -> Backend {
        self.own
    }
}
