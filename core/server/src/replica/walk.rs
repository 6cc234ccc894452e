//! A periodic scan of all partitions in bounded steps. With more partitions the scan takes more ticks, but no tick
//! takes longer.

use lab_runtime::seam::Time;

use super::PartitionKey;

/// Partitions visited in one step.
pub(super) const STEP: usize = 500;
/// The pause between steps, which lets other work run.
const PAUSE_MS: u64 = 20;

#[derive(Clone, Debug)]
pub(super) struct Walk {
    /// When the next step is due.
    pub next: Time,
    /// The last partition visited; `None` starts from the beginning.
    pub after: Option<PartitionKey>,
}

impl Walk {
    pub(super) fn new(next: Time) -> Self {
        Self { next, after: None }
    }

    /// Records a step that visited `visited` partitions, ending at `last`, and schedules the next step. If the scan is
    /// complete, the next one starts after `interval_ms`.
    pub(super) fn stepped(&mut self, last: Option<PartitionKey>, visited: usize, now: Time, interval_ms: u64) {
        self.after = last.filter(|_| visited == STEP);
        self.next = now.plus_ms(if self.after.is_some() { PAUSE_MS } else { interval_ms });
    }
}
