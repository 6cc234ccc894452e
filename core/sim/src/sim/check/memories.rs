//! How far back each replica of a partition remembers its producers.
//!
//! A follower that was away while its leader deleted all that came next begins its log anew, where the leader's begins, and
//! forgets every producer (`ProducerStateManager.truncateFullyAndStartAt`). When it leads, it takes any sequence from those
//! that have written nothing since: a batch that was stored long ago, and whose answer was lost, is stored again. Apache
//! Kafka 4.3.1 does so; the story `sim/forgotten-producer.txt` shows it.
//!
//! One that is started again, or cuts its log, reads its producers from a snapshot and from the batches behind it. It may
//! forget those of whom no batch is left (`ProducerStateManager.truncateAndReload`; `sim/forgotten-at-a-restart.txt`).

use std::collections::{BTreeMap, BTreeSet};

use lab_common::id::NodeId;
use lab_server::replica::partition::Partition;

#[derive(Clone, Debug, Default)]
pub(super) struct Memories {
    /// Where each replica's log ended when it was last looked at; `i64::MAX` once its process has ended.
    ends: BTreeMap<NodeId, i64>,
    /// Where a replica's log started when it began anew or reloaded: of what was written before it may know nothing.
    begins: BTreeMap<NodeId, i64>,
    /// Where a replica's log ended when it last reloaded its producers. A snapshot has but the last batch of each
    /// (`UnifiedLog.rebuildProducerState`).
    reloads: BTreeMap<NodeId, i64>,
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
            self.reloads.insert(id, end);
            self.begins.insert(id, start);
        }
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.ends.entry(id).and_modify(|end| *end = i64::MAX);
    }

    /// Before this offset that leader may know only what a snapshot holds.
    pub(super) fn reloaded_at(&self, leader: Option<NodeId>) -> i64 {
        leader.and_then(|leader| self.reloads.get(&leader)).copied().unwrap_or(0)
    }

    /// From where that leader remembers. `None`: from the first record.
    pub(super) fn begin(&self, leader: Option<NodeId>) -> Option<i64> {
        self.begins.get(&leader?).copied().filter(|begin| *begin > 0)
    }

    pub(super) fn fail(&mut self, offset: i64) {
        self.failed_at.insert(offset);
    }

    pub(super) fn failed_at(&self, offset: i64) -> bool {
        self.failed_at.contains(&offset)
    }
}
