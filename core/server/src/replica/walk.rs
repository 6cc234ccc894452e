//! A periodic scan of all partitions in bounded steps. With more partitions the scan takes more ticks, but no tick
//! takes longer.

use lab_runtime::seam::Time;

use super::PartitionKey;

/// The maximum number of partitions that a periodic scan visits at a time, before it pauses for other work.
pub(super) const STEP: usize = 500;
/// The pause between two batches of a periodic scan of the partitions, which lets other work run.
const PAUSE_MS: u64 = 20;

#[derive(Clone, Debug)]
pub(super) struct Walk {
    /// The time at which a periodic scan over the broker's partitions, such as the retention check, visits its next
    /// batch of partitions.
    pub next: Time,
    /// The last partition that the current scan has visited. The next batch starts after it. `None` if the next batch
    /// starts a new scan from the first partition.
    pub after: Option<PartitionKey>,
}

impl Walk {
    pub(super) fn new(next: Time) -> Self {
        Self { next, after: None }
    }

    /// Records that a periodic scan has visited a batch of `visited` partitions, ending with `last`. A full batch is
    /// followed by another after a short pause. A smaller one ends the scan, and the next scan starts after
    /// `interval_ms`.
    pub(super) fn stepped(&mut self, last: Option<PartitionKey>, visited: usize, now: Time, interval_ms: u64) {
        self.after = last.filter(|_| visited == STEP);
        self.next = now.plus_ms(if self.after.is_some() { PAUSE_MS } else { interval_ms });
    }
}
