//! Watching a run of a lesson's what-if comparison in place of the learner's own cluster.

use lab_core::seam::Time;

use crate::backend::{Backend, Sim};

/// A run of a lesson's what-if comparison that is shown in place of the learner's cluster. Holds the learner's cluster
/// until the run is closed.
pub(super) struct WhatIf {
    own: Backend,
    run: usize,
    ends_at: Time,
}

impl WhatIf {
    /// Replaces `backend` with `sim` and keeps the original to restore later. `run` is the index of `sim` in the
    /// lesson's what-if comparison, and `ends_at` is the time at which that run ends.
    pub fn begin(backend: &mut Backend, sim: Sim, run: usize, ends_at: Time) -> Self {
        Self { own: std::mem::replace(backend, Backend::Sim(Box::new(sim))), run, ends_at }
    }

    pub fn run(&self) -> usize {
        self.run
    }

    /// Whether this comparison run ends after the time `from`, and at or before the time `to`. Used to pause playback
    /// at the run's end.
    pub fn ends_between(&self, from: Time, to: Time) -> bool {
        from < self.ends_at && self.ends_at <= to
    }

    /// Ends the what-if run and returns the learner's own cluster, which had been set aside.
    pub fn end(self) -> Backend {
        self.own
    }
}
