//! Tracks how far back each replica of a partition has producer state.
//!
//! If the leader deletes the next records that a follower needs, the follower restarts its log at the leader's log
//! start offset and drops all producer state (`ProducerStateManager.truncateFullyAndStartAt`). If that follower later
//! becomes leader, it accepts any sequence number from producers that have not written since, so it stores a retried
//! old batch again. Apache Kafka 4.3.1 behaves this way; see the scripted test `sim/forgotten-producer.txt`.
//!
//! A replica that restarts or truncates reloads its producer state from a snapshot and the batches after it. It may
//! drop producers that have no batch left (`ProducerStateManager.truncateAndReload`; `sim/forgotten-at-a-restart.txt`).

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_server::replica::partition::Partition;

#[derive(Clone, Debug, Default)]
pub(super) struct ProducerStateHistory {
    /// Each broker's log end offset at the last check. A decrease means that the replica reloaded its producer state.
    /// When a broker exits, its entry is set to `i64::MAX`, so that the restart counts as a reload too.
    ends: SortedMap<NodeId, i64>,
    /// Maps each broker to the log start offset that its replica had when it last reset its log or reloaded its
    /// producer state. The replica may have forgotten any producer whose records are all below that offset.
    begins: SortedMap<NodeId, i64>,
    /// Each replica's log end offset when it last reloaded its producer state. Below that offset, the replica may know
    /// only each producer's last batch, since a snapshot stores no more (`UnifiedLog.rebuildProducerState`).
    reloads: SortedMap<NodeId, i64>,
    /// The offset below which some replica has compacted the log.
    cleaned_to: i64,
    /// The offset up to which each replica may have copied a compacted log, which keeps only each producer's last batch.
    copied_compacted: SortedMap<NodeId, i64>,
    /// The base offset and producer ID of each batch that a leader appended after losing that producer's state. The
    /// leader could not check its sequence number, so its order is not guaranteed.
    failed_at: SortedMap<i64, i64>,
}

impl ProducerStateHistory {
    pub(super) fn observe(&mut self, id: NodeId, partition: &Partition) {
        let (start, end) = (partition.log.log_start_offset(), partition.log.log_end_offset());
        let before = self.ends.insert(id, end).unwrap_or(0);
        // Only a log reset advances the end offset of an empty log.
        if start == end && end > before {
            self.begins.insert(id, end);
        }
        if before < end.min(self.cleaned_to) {
            self.copied_compacted.insert(id, end.min(self.cleaned_to));
        }
        self.cleaned_to = self.cleaned_to.max(partition.log.cleaned_to().unwrap_or(0));
        // A follower that skips the remote tier takes its state from a snapshot too.
        let has_skipped = end > before.max(start) && partition.log.local_log_start_offset() == end;
        if end < before || has_skipped {
            self.reloads.insert(id, end);
            self.begins.insert(id, start);
        }
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.ends.entry(id).and_modify(|end| *end = i64::MAX);
    }

    /// Returns the log end offset at which broker `leader` last reloaded its producer state. Below that offset the
    /// broker may know only each producer's last batch. Returns 0 if it never reloaded, or if `leader` is `None`.
    pub(super) fn reloaded_at(&self, leader: Option<NodeId>) -> i64 {
        leader.and_then(|leader| self.reloads.get(&leader)).copied().unwrap_or(0)
    }

    /// Returns the offset below which broker `leader` may know only each producer's last batch, for any reason.
    pub(super) fn knows_last_batch_below(&self, leader: Option<NodeId>) -> i64 {
        let copied = leader.and_then(|leader| self.copied_compacted.get(&leader));
        self.reloaded_at(leader).max(copied.copied().unwrap_or(0))
    }

    /// Returns the offset at which the producer state of broker `leader` begins, or `None` if it covers the whole log
    /// or there is no leader. After a log reset or a reload of that state, the broker may not know producers that wrote
    /// only below this offset.
    pub(super) fn begin(&self, leader: Option<NodeId>) -> Option<i64> {
        self.begins.get(&leader?).copied().filter(|begin| *begin > 0)
    }

    pub(super) fn mark_state_lost(&mut self, offset: i64, producer_id: i64) {
        self.failed_at.insert(offset, producer_id);
    }

    pub(super) fn state_lost_at(&self, offset: i64) -> bool {
        self.failed_at.contains_key(&offset)
    }

    /// Whether a leader lost the state of `producer_id` after offset `first`, and by offset `last`. The first retry that
    /// it then accepts restarts the sequence, so it also accepts the retries that follow.
    pub(super) fn state_lost_between(&self, producer_id: i64, first: i64, last: i64) -> bool {
        self.failed_at.range(first + 1..).any(|(&offset, &id)| offset <= last && id == producer_id)
    }
}
