//! Watching a run of a lesson's what-if comparison in place of the learner's own cluster.

use lab_core::seam::Time;

use crate::backend::{Backend, Sim};

/// The page's state while the learner watches one of the two simulation runs that a lesson's summary compares. It keeps
/// the learner's own cluster, so that the page can restore it afterwards.
pub(super) struct WhatIf {
    own: Backend,
    run: usize,
    ends_at: Time,
}

impl WhatIf {
    /// Replaces the learner's cluster, `backend`, with `sim`, and keeps the learner's cluster to restore later. `sim`
    /// is one of the two runs that the lesson's summary compares. `run` is its index (0 or 1), and `ends_at` is the
    /// simulated time at which it ends.
    pub fn begin(backend: &mut Backend, sim: Sim, run: usize, ends_at: Time) -> Self {
        Self { own: std::mem::replace(backend, Backend::Sim(Box::new(sim))), run, ends_at }
    }

    pub fn run(&self) -> usize {
        self.run
    }

    /// Whether the simulation run that the learner is watching ends in the time interval `(from, to]`. Used to pause
    /// playback at the run's end.
    pub fn ends_between(&self, from: Time, to: Time) -> bool {
        from < self.ends_at && self.ends_at <= to
    }

    /// Stops showing the run from the lesson's what-if comparison that the learner was watching. Returns the learner's
    /// own cluster, so that the caller can show it again.
    pub fn end(self) -> Backend {
        self.own
    }
}
