//! The offsets that groups have committed (`OffsetMetadataManager.Offsets`). Writers see the latest appended state.
//! Readers see only what all in-sync replicas have, so an offset that a failover could lose is never returned.

use std::collections::VecDeque;

use lab_common::{
    bug,
    id::{TopicPartition, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::group_records::{OffsetCommitKey, OffsetCommitValue};

use super::txn_offset_commit::PendingOffsets;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetAndMetadata {
    pub offset: i64,
    /// Leader epoch of the last record consumed, or -1 if unknown.
    pub leader_epoch: i32,
    pub metadata: String,
    pub commit_timestamp_ms: i64,
    /// The time at which this committed offset expires, in Unix milliseconds, if the client set a retention time. Only
    /// old OffsetCommit versions allow that.
    pub expire_timestamp_ms: Option<i64>,
    pub topic_id: Uuid,
    /// The position (log offset) in `__consumer_offsets` of the record that stores this offset commit. It tells which
    /// of two offset commits is newer.
    pub at: i64,
}

type GroupOffsets = SortedMap<TopicPartition, OffsetAndMetadata>;

#[derive(Clone, Debug, Default)]
pub struct Offsets {
    latest: SortedMap<String, GroupOffsets>,
    committed: SortedMap<String, GroupOffsets>,
    /// The offset commits and deletions that are in the log but not yet replicated to all in-sync replicas, in log
    /// order. Each moves to `committed` once the high watermark passes its record.
    pending: VecDeque<Pending>,
    /// The end of the records that an earlier coordinator wrote, if any of them was still pending after the load.
    inherited_to: i64,
    /// The offset commits of each open transaction, by producer id. They take effect only if the transaction commits.
    transactional: SortedMap<i64, PendingOffsets>,
}

#[derive(Clone, Debug)]
struct Pending {
    at: i64,
    group: String,
    partition: TopicPartition,
    value: Option<OffsetAndMetadata>,
}

impl Offsets {
    /// Applies the offset commit record stored at offset `at` of `__consumer_offsets`. A `value` of `None` is a
    /// tombstone, which deletes the committed offset.
    pub fn replay(&mut self, at: i64, key: &OffsetCommitKey, value: Option<&OffsetCommitValue>) {
        let partition = TopicPartition::new(key.topic.as_str(), key.partition);
        let value = value.map(|value| OffsetAndMetadata::of_record(at, value));
        // A tombstone also removes the offset from open transactions (`OffsetMetadataManager.replay`).
        if value.is_none() && !self.transactional.is_empty() {
            self.remove_transactional(&(key.group.clone(), partition.clone()));
        }
        set(&mut self.latest, &key.group, partition.clone(), value.clone());
        self.pending.push_back(Pending { at, group: key.group.clone(), partition, value });
    }

    fn remove_transactional(&mut self, key: &(String, TopicPartition)) {
        if bug!(DeletedOffsetsReturn) {
            return;
        }
        self.transactional.retain(|_, waiting| {
            waiting.remove(key);
            !waiting.is_empty()
        });
    }

    /// Records an offset commit that takes effect only when the open transaction of `producer_id` commits. `at` is the
    /// offset of its record in `__consumer_offsets`.
    pub fn add_transactional(&mut self, at: i64, producer_id: i64, key: OffsetCommitKey, value: OffsetCommitValue) {
        let partition = TopicPartition::new(key.topic.as_str(), key.partition);
        self.transactional.entry(producer_id).or_default().insert((key.group, partition), (at, value));
    }

    /// Ends the transaction of `producer_id`, whose marker is at offset `at` of `__consumer_offsets`. An abort discards
    /// the transaction's consumer offsets. A commit applies them, except where a later record has already set that
    /// group's offset for the partition.
    pub fn transaction_ended(&mut self, at: i64, producer_id: i64, committed: bool) {
        bug!(AbortedOffsetsCount => committed = true);
        let waited = self.transactional.remove(&producer_id).into_iter().flatten();
        for ((group, partition), (recorded_at, value)) in waited.filter(|_| committed) {
            if self.get(&group, &partition, true).is_none_or(|known| known.at < recorded_at) {
                let value = Some(OffsetAndMetadata::of_record(recorded_at, &value));
                set(&mut self.latest, &group, partition.clone(), value.clone());
                self.pending.push_back(Pending { at, group, partition, value });
            }
        }
    }

    /// Whether an open transaction has a pending offset for this group and partition.
    pub fn is_unstable(&self, group: &str, partition: &TopicPartition) -> bool {
        !self.transactional.is_empty() && {
            let key = (group.to_owned(), partition.clone());
            self.transactional.values().any(|waiting| waiting.contains_key(&key))
        }
    }

    /// Returns the offsets that open transactions have committed for `group`.
    pub(crate) fn unstable(&self, group: &str) -> Vec<(TopicPartition, i64)> {
        let waiting = self.transactional.values().flatten().filter(|((of, _), _)| of == group);
        waiting.map(|((_, partition), (_, value))| (partition.clone(), value.offset)).collect()
    }

    /// Whether an open transaction has any pending offset for this group.
    pub fn has_unstable(&self, group: &str) -> bool {
        self.transactional.values().flat_map(SortedMap::keys).any(|(of, _)| of == group)
    }

    /// Returns (group id, partition, topic id) for every offset commit, including those in open transactions. The
    /// caller uses the list to find the offsets of a deleted topic.
    pub(super) fn deletable(&self) -> impl Iterator<Item = (&str, &TopicPartition, Uuid)> {
        let written = self.latest.iter().flat_map(|(group, offsets)| {
            offsets.iter().map(move |(partition, offset)| (group.as_str(), partition, offset.topic_id))
        });
        written.chain(self.in_transactions())
    }

    /// Returns the partitions for which `group` has committed an offset. Includes commits that are not yet replicated
    /// or are in an open transaction.
    pub(super) fn partitions_of(&self, group: &str) -> SortedSet<&TopicPartition> {
        let pending = self.in_transactions().filter(|(of, ..)| *of == group).map(|(_, partition, _)| partition);
        self.latest.get(group).into_iter().flat_map(SortedMap::keys).chain(pending).collect()
    }

    fn in_transactions(&self) -> impl Iterator<Item = (&str, &TopicPartition, Uuid)> {
        let waiting = self.transactional.values().flatten();
        waiting.map(|((group, partition), (_, value))| (group.as_str(), partition, value.topic_id))
    }

    /// Applies the pending offset commits and deletions that are now replicated, so that OffsetFetch returns them. A
    /// change is replicated if its record in `__consumer_offsets` is below `high_watermark`.
    pub fn commit(&mut self, high_watermark: i64) {
        while let Some(pending) = self.pending.pop_front_if(|p| p.at < high_watermark) {
            set(&mut self.committed, &pending.group, pending.partition, pending.value);
        }
    }

    pub(super) fn loaded(&mut self) {
        self.inherited_to = self.pending.back().map_or(0, |pending| pending.at + 1);
    }

    /// Returns the committed offsets of `group` for a view. A new coordinator's high watermark may lag (KIP-207), so they
    /// include what it has loaded: its predecessor may have acknowledged that, and a consumer would resume from there.
    pub(super) fn for_view(&self, group: &str) -> SortedMap<TopicPartition, i64> {
        let mut offsets: SortedMap<_, _> = self.of(group, false).map(|(name, it)| (name.clone(), it.offset)).collect();
        let inherited = self.pending.iter().take_while(|pending| pending.at < self.inherited_to);
        for Pending { partition, value, .. } in inherited.filter(|pending| pending.group == group) {
            match value {
                Some(value) => offsets.insert(partition.clone(), value.offset),
                None => offsets.remove(partition),
            };
        }
        offsets
    }

    pub fn is_pending(&self) -> bool {
        !self.pending.is_empty()
    }

    /// Returns the offset that `group` has committed for each partition. If `latest` is true, this includes offset
    /// commits that are in the log but not yet replicated to all in-sync replicas.
    pub fn of(&self, group: &str, latest: bool) -> impl Iterator<Item = (&TopicPartition, &OffsetAndMetadata)> {
        if latest { &self.latest } else { &self.committed }.get(group).into_iter().flatten()
    }

    pub fn get(&self, group: &str, partition: &TopicPartition, latest: bool) -> Option<&OffsetAndMetadata> {
        if latest { &self.latest } else { &self.committed }.get(group)?.get(partition)
    }

    /// Returns the ids of the groups that have at least one offset commit, replicated or not.
    pub fn groups(&self) -> impl Iterator<Item = &str> {
        self.latest.keys().map(String::as_str)
    }
}

fn set(
    offsets: &mut SortedMap<String, GroupOffsets>,
    group: &str,
    partition: TopicPartition,
    value: Option<OffsetAndMetadata>,
) {
    match value {
        Some(value) => {
            offsets.entry(group.to_owned()).or_default().insert(partition, value);
        }
        None => {
            if let Some(of_group) = offsets.get_mut(group) {
                of_group.remove(&partition);
                if of_group.is_empty() {
                    offsets.remove(group);
                }
            }
        }
    }
}

impl OffsetAndMetadata {
    fn of_record(at: i64, value: &OffsetCommitValue) -> Self {
        Self {
            at,
            offset: value.offset,
            leader_epoch: value.leader_epoch,
            metadata: value.metadata.clone(),
            commit_timestamp_ms: value.commit_timestamp,
            expire_timestamp_ms: Some(value.expire_timestamp).filter(|&ms| ms != -1),
            topic_id: value.topic_id,
        }
    }
}
