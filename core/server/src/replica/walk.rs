//! A periodic scan of all partitions in bounded steps. With more partitions the scan takes more ticks, but no tick
//! takes longer.

use lab_runtime::machine::Time;

use super::PartitionKey;

/// The maximum number of partitions that a periodic scan visits at a time, before it pauses for other work.
pub(super) const STEP: usize = 500;
/// The pause between two steps of a periodic scan of all partitions. It lets other work run during the scan.
pub(super) const PAUSE_MS: u64 = 20;

#[derive(Clone, Debug)]
pub(super) struct Walk {
    /// The time at which the scan visits its next batch of partitions.
    pub next: Time,
    /// The last partition that the current scan has visited, after which the scan will resume. `None` if a new scan
    /// will start from the first partition.
    pub after: Option<PartitionKey>,
}

impl Walk {
    pub(super) fn new(next: Time) -> Self {
        Self { next, after: None }
    }

    /// Schedules the next step of the periodic partition scan, after a step that covered `visited` partitions and ended
    /// at `last`.
    ///
    /// After a full step (`STEP` partitions), the scan pauses briefly and continues. A shorter step ends the scan, and
    /// the next scan starts after `interval_ms`.
    pub(super) fn stepped(&mut self, last: Option<PartitionKey>, visited: usize, now: Time, interval_ms: u64) {
        self.after = last.filter(|_| visited == STEP);
        self.next = now.plus_ms(if self.after.is_some() { PAUSE_MS } else { interval_ms });
    }
}
