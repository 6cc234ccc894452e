//! How far back each replica of a partition remembers its producers.
//!
//! A follower that was away while its leader deleted all that came next begins its log anew, where the leader's begins, and
//! forgets every producer (`ProducerStateManager.truncateFullyAndStartAt`). When it leads, it takes any sequence from those
//! that have written nothing since: a batch that was stored long ago, and whose answer was lost, is stored again. Apache
//! Kafka 4.3.1 does so; the story `sim/forgotten-producer.txt` shows it.

use std::collections::{BTreeMap, BTreeSet};

use crate::{id::NodeId, replica::partition::Partition};

#[derive(Clone, Debug, Default)]
pub(super) struct Memories {
    /// Where each replica's log ended when it was last looked at.
    ends: BTreeMap<NodeId, i64>,
    /// Where a replica began anew: of what was written before it knows nothing.
    begins: BTreeMap<NodeId, i64>,
    /// Where a replica last cut its log. It read a snapshot then, which has but the last batch of each producer
    /// (`UnifiedLog.truncateTo`).
    cuts: BTreeMap<NodeId, i64>,
    /// Offsets of batches whose producers had written before, and their leaders did not know.
    failed_at: BTreeSet<i64>,
}

impl Memories {
    pub(super) fn look(&mut self, id: NodeId, partition: &Partition) {
        let (start, end) = (partition.log.log_start_offset(), partition.log.log_end_offset());
        let before = self.ends.insert(id, end).unwrap_or(0);
        // Without a record nothing else moves the end forward.
        if start == end && end > before {
            self.begins.insert(id, end);
        }
        if end < before {
            self.cuts.insert(id, end);
        }
    }

    /// Before this offset that leader may know only the last batch of each producer.
    pub(super) fn cut(&self, leader: Option<NodeId>) -> i64 {
        leader.and_then(|leader| self.cuts.get(&leader)).copied().unwrap_or(0)
    }

    /// From where that leader remembers. `None`: it has never begun anew.
    pub(super) fn begin(&self, leader: Option<NodeId>) -> Option<i64> {
        self.begins.get(&leader?).copied()
    }

    pub(super) fn fail(&mut self, offset: i64) {
        self.failed_at.insert(offset);
    }

    pub(super) fn failed_at(&self, offset: i64) -> bool {
        self.failed_at.contains(&offset)
    }
}
