//! High watermark invariants: it lies within the log, never decreases within a leader epoch, does not advance below
//! `min.insync.replicas` (KIP-966), and never exceeds the log end offset of an in-sync replica. A follower never
//! truncates below its own.

use lab_common::{
    id::NodeId,
    sorted::{SortedMap, SortedSet},
};
use lab_server::{
    broker::Broker,
    replica::{PartitionKey, partition::Partition},
};

use super::{
    Exemption, Findings,
    ledger::{Joined, Ledger},
    losses::Losses,
};

#[derive(Clone, Debug, Default)]
pub(super) struct HighWatermark {
    /// Maps each (broker, partition) to that replica's high watermark, log end offset and leadership at its last check.
    /// The next check compares with this state, for example to detect a leader's high watermark that decreases.
    replicas: SortedMap<(NodeId, PartitionKey), ReplicaState>,
    epochs: EpochStarts,
}

/// The offsets at which leader epochs began, and the earlier ones that a log has assumed after it rebuilt its epochs.
#[derive(Clone, Debug, Default)]
struct EpochStarts {
    actual: SortedMap<(PartitionKey, i32), i64>,
    /// The earlier starts, as (partition, offset, epoch). Compaction has removed the records from each to its next batch.
    assumed: SortedSet<(PartitionKey, i64, i32)>,
    /// For each broker that has assumed a start, the actual one. Its log has no record between the two.
    hollow: SortedMap<(NodeId, PartitionKey, i64), i64>,
    /// The epochs, as in `assumed`, that a compacted log has passed without getting any of their batches.
    skipped: SortedSet<(PartitionKey, i64, i32)>,
}

impl EpochStarts {
    /// Notes the `entries` of a log, as (epoch, start offset). An epoch is first seen on its leader.
    fn observe(&mut self, id: NodeId, key: PartitionKey, entries: &[(i32, i64)]) {
        for &(epoch, start) in entries {
            let actual = *self.actual.entry((key, epoch)).or_insert(start);
            if start < actual {
                self.assumed.insert((key, start, epoch));
                self.hollow.insert((id, key, start), actual);
            }
        }
    }

    /// Notes the epochs that lie between the `entries` of a compacted log. A follower learns of an epoch only from its
    /// batches (`UnifiedLog.append`), and its leader may have compacted all of them away.
    fn observe_compacted(&mut self, key: PartitionKey, entries: &[(i32, i64)]) {
        for (before, after) in entries.iter().zip(entries.iter().skip(1)) {
            for (&(_, epoch), &start) in self.actual.range((key, before.0 + 1)..(key, after.0)) {
                if (before.1..after.1).contains(&start) {
                    self.skipped.insert((key, start, epoch));
                }
            }
        }
    }

    /// Whether a log has skipped an epoch up to `last_epoch` that starts at `offset`.
    fn is_skipped(&self, key: PartitionKey, offset: i64, last_epoch: i32) -> bool {
        self.skipped.range((key, offset, -1)..=(key, offset, last_epoch)).next().is_some()
    }

    /// Whether a log has assumed that an epoch after `last_epoch` starts at `offset`.
    fn is_assumed(&self, key: PartitionKey, offset: i64, last_epoch: i32) -> bool {
        self.assumed.range((key, offset, last_epoch + 1)..=(key, offset, i32::MAX)).next().is_some()
    }
}

#[derive(Clone, Copy, Debug)]
struct ReplicaState {
    /// The leader epoch in which this replica leads the partition, or `None` if it is not the leader.
    leads_in: Option<i32>,
    high_watermark: i64,
    local_start: i64,
    log_end: i64,
    /// The last leader epoch in the replica's log, or -1.
    last_epoch: i32,
    /// Whether this replica's log end offset has moved as a follower since its process started.
    ///
    /// Until then, the leader may be using a fetch offset from before the restart. So the replica is not yet required
    /// to have every record below the high watermark.
    has_copied: bool,
}

impl ReplicaState {
    /// Whether an unclean election has lost records that this replica has only in the remote tier. Its disk then lacks
    /// the producer state at the divergence, so it drops its whole log and starts again from the tier.
    fn has_diverged_remotely(&self, key: PartitionKey, losses: &Losses) -> bool {
        losses.may_have_lost(key, self.last_epoch, self.local_start - 1)
    }
}

impl HighWatermark {
    /// Returns the last leader epoch and the log end offset of a replica, or `None` if its broker is down or has not
    /// opened it.
    pub(super) fn log_end(&self, id: NodeId, key: PartitionKey) -> Option<(i32, i64)> {
        self.replicas.get(&(id, key)).map(|seen| (seen.last_epoch, seen.log_end))
    }

    pub(super) fn check(
        &mut self,
        id: NodeId,
        broker: &Broker,
        changed: &[&Partition],
        losses: &Losses,
        ledger: &Ledger,
        found: &mut Findings,
    ) {
        for p in changed.iter().filter(|p| p.offline.is_none()) {
            let (high_watermark, log_end) = (p.high_watermark(), p.log.log_end_offset());
            let leads_in = p.leadership().map(|_| p.leader_epoch());
            let before = self.replicas.get(&(id, p.key)).copied();
            let has_copied = before.is_some_and(|b| b.has_copied || (b.log_end != log_end && leads_in.is_none()));
            let last_epoch = p.log.last_epoch().unwrap_or(-1);
            let local_start = p.log.local_log_start_offset();
            let after = ReplicaState { leads_in, high_watermark, local_start, log_end, last_epoch, has_copied };
            self.replicas.insert((id, p.key), after);
            if !(p.log.log_start_offset()..=log_end).contains(&high_watermark) {
                let start = p.log.log_start_offset();
                let detail = format!("{} on {id}: {high_watermark} is not within {start}..={log_end}", p.name);
                found.add("high watermark within the log", detail);
            }
            if before.is_none_or(|before| before.last_epoch != last_epoch) {
                self.epochs.observe(id, p.key, p.log.epochs().entries());
                if p.settings.log.compacted {
                    self.epochs.observe_compacted(p.key, p.log.epochs().entries());
                }
            }
            let Some(before) = before else { continue };
            let starts_over = p.log.has_remote_tier() && log_end == p.log.log_start_offset();
            let first_removed = self.epochs.hollow.get(&(id, p.key, log_end)).copied().unwrap_or(log_end);
            if first_removed < before.high_watermark
                && !found.waive(Exemption::LostRecords, losses.may_have_lost(p.key, before.last_epoch, first_removed))
                && !found.waive(Exemption::RebuiltEpochs, self.epochs.is_assumed(p.key, log_end, before.last_epoch))
                && !found.waive(Exemption::CompactedEpoch, self.epochs.is_skipped(p.key, log_end, before.last_epoch))
                && !found
                    .waive(Exemption::DivergedRemoteTier, starts_over && before.has_diverged_remotely(p.key, losses))
            {
                let detail =
                    format!("{} on {id}: the log ends at {log_end}, {} was committed", p.name, before.high_watermark);
                found.add("nothing committed is cut off", detail);
            }
            if leads_in.is_some() && before.leads_in == leads_in {
                if high_watermark < before.high_watermark {
                    let detail =
                        format!("{} at leader {id}: from {} to {high_watermark}", p.name, before.high_watermark);
                    found.add("a leader's high watermark never falls", detail);
                }
                if high_watermark > before.high_watermark {
                    self.check_advance(id, p, broker.image().offset(), ledger, found);
                }
            }
        }
    }

    /// Checks that broker `id`, the leader of partition `p`, was allowed to advance its high watermark, and adds any
    /// violation to `found`. The ISR must meet `min.insync.replicas`, and each in-sync follower must have all records
    /// below the new high watermark.
    ///
    /// `read` is the offset up to which the broker has read the metadata log. The check uses the value that
    /// `min.insync.replicas` had at that offset.
    fn check_advance(&self, id: NodeId, p: &Partition, read: i64, ledger: &Ledger, found: &mut Findings) {
        let high_watermark = p.high_watermark();
        let (min_isr, known) = (ledger.min_isr(&p.name.topic, read), ledger.at(p.key, p.registration.partition_epoch));
        if let Some(known) = known.filter(|known| known.isr.len() < min_isr.min(known.replicas.len())) {
            let detail = format!("{} at leader {id}: {high_watermark} with ISR {:?} of {min_isr}", p.name, known.isr);
            found.add("below min.insync.replicas the high watermark stands still", detail);
        }
        // Any replica in the ISR according to the metadata log may be elected, whether or not this leader knows of it.
        let isr =
            ledger.newest(p.key).filter(|newest| newest.leader_epoch == p.leader_epoch()).map(|newest| &newest.isr);
        // A restarted replica is checked only once it has replicated something.
        let replica = |r: &NodeId| self.replicas.get(&(*r, p.key)).filter(|seen| seen.has_copied);
        for follower in isr.into_iter().flatten().map(|&r| NodeId(r)).filter(|&r| r != id) {
            if let Some(seen) = replica(&follower).filter(|seen| seen.log_end < high_watermark) {
                let end = seen.log_end;
                let detail = format!("{} at leader {id}: {high_watermark}, in-sync {follower} ends at {end}", p.name);
                found.add("the high watermark is on every in-sync replica", detail);
            }
        }
    }

    /// Checks that the replica in `joined`, which has just joined the ISR, has every record below the offset
    /// `committed`. An ISR member can be elected leader immediately, so it must not lack committed records
    /// (`Partition.isFollowerInSync`). Adds any violation to `found`.
    pub(super) fn joined(&self, joined: Joined, committed: i64, found: &mut Findings) {
        found.cover("a replica joins the ISR");
        let seen = self.replicas.get(&(joined.replica, joined.key));
        if let Some(seen) = seen.filter(|seen| seen.log_end < committed) {
            let (replica, end) = (joined.replica, seen.log_end);
            let detail = format!("{:?}: {replica} ends at {end}, {committed} was committed", joined.key);
            found.add("who joins the ISR has all that is committed", detail);
        }
    }

    /// Discards the tracked state of replicas that broker `id` no longer hosts, so that they are checked from scratch
    /// if they are reassigned to it.
    pub(super) fn assigned(&mut self, id: NodeId, broker: &Broker) {
        self.replicas.retain(|(node, key), _| *node != id || broker.replicas().get(*key).is_some());
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.replicas.retain(|(node, _), _| *node != id);
    }
}

#[cfg(test)]
mod tests {
    use lab_common::id::{TopicPartition, Uuid};

    use super::*;

    #[test]
    fn a_follower_may_cut_back_only_to_an_assumed_start_and_only_until_it_has_that_epoch() {
        let key = PartitionKey { topic_id: Uuid::ZERO, partition: 0 };
        let mut epochs = EpochStarts::default();
        epochs.observe(NodeId(1), key, &[(0, 0), (2, 9)]);
        assert!(!epochs.is_assumed(key, 9, 0));
        epochs.observe(NodeId(1), key, &[(0, 0), (2, 4)]);
        assert!(epochs.is_assumed(key, 4, 0));
        assert!(!epochs.is_assumed(key, 3, 0));
        assert!(!epochs.is_assumed(key, 4, 2));
    }

    #[test]
    fn a_follower_may_cut_back_only_to_the_start_of_an_epoch_that_a_compacted_log_has_skipped() {
        let key = PartitionKey { topic_id: Uuid::ZERO, partition: 0 };
        let mut epochs = EpochStarts::default();
        epochs.observe(NodeId(1), key, &[(0, 0), (2, 4), (3, 9)]);
        epochs.observe_compacted(key, &[(0, 0), (2, 4), (3, 9)]);
        assert!(!epochs.is_skipped(key, 4, 2));
        epochs.observe_compacted(key, &[(0, 0), (3, 9)]);
        assert!(epochs.is_skipped(key, 4, 2));
        assert!(!epochs.is_skipped(key, 3, 2));
        assert!(!epochs.is_skipped(key, 4, 0));
    }

    #[test]
    fn a_replica_may_start_over_only_if_it_diverged_before_its_local_log_and_only_until_it_has_the_new_epoch() {
        let key = PartitionKey { topic_id: Uuid::ZERO, partition: 0 };
        let mut losses = Losses::default();
        losses.cut(&TopicPartition::new("orders", 0), key, 3, 10, 10);
        let replica = |local_start, last_epoch| ReplicaState {
            leads_in: None,
            high_watermark: 20,
            local_start,
            log_end: 20,
            last_epoch,
            has_copied: true,
        };
        assert!(replica(11, 2).has_diverged_remotely(key, &losses));
        assert!(!replica(10, 2).has_diverged_remotely(key, &losses));
        assert!(!replica(11, 2).has_diverged_remotely(PartitionKey { partition: 1, ..key }, &losses));
        assert!(!replica(11, 3).has_diverged_remotely(key, &losses));
    }
}
