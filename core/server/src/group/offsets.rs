//! The offsets that groups have committed (`OffsetMetadataManager.Offsets`). Writers see the latest appended state.
//! Readers see only what all in-sync replicas have, so an offset that a failover could lose is never returned.

use std::{collections::VecDeque, mem};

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

/// A group's offset for one partition. With both states in one entry, an offset commit touches one map instead of two.
#[derive(Clone, Debug, Default)]
struct Versions {
    latest: Option<OffsetAndMetadata>,
    committed: Option<OffsetAndMetadata>,
}

#[derive(Clone, Debug, Default)]
pub struct Offsets {
    /// Has no empty group, and no entry without an offset.
    groups: SortedMap<String, SortedMap<TopicPartition, Versions>>,
    /// The offset commits and deletions that are in the log but not yet replicated to all in-sync replicas, in log
    /// order. Each becomes the committed one once the high watermark passes its record.
    pending: VecDeque<Pending>,
    /// The end of the records that an earlier coordinator wrote, if any of them was still pending after the load.
    inherited_to: i64,
    /// The offset commits of each open transaction, by producer id. They take effect only if the transaction commits.
    transactional: SortedMap<i64, PendingOffsets>,
    /// The group, partition and producer ID of each offset commit in `transactional`.
    unstable: SortedSet<(String, TopicPartition, i64)>,
    /// Each topic with each group that has a latest offset for it.
    readers: SortedSet<(String, String)>,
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
    pub(crate) fn replay(&mut self, at: i64, key: OffsetCommitKey, value: Option<&OffsetCommitValue>) {
        let partition = TopicPartition::new(key.topic, key.partition);
        let value = value.map(|value| OffsetAndMetadata::of_record(at, value));
        // A tombstone also removes the offset from open transactions (`OffsetMetadataManager.replay`).
        if value.is_none() && !self.transactional.is_empty() {
            self.remove_transactional(&(key.group.clone(), partition.clone()));
        }
        self.write(Pending { at, group: key.group, partition, value });
    }

    fn write(&mut self, change: Pending) {
        let Pending { group, partition, value, .. } = &change;
        let had_offset = self.update(group, partition, |it| mem::replace(&mut it.latest, value.clone())).is_some();
        let reader = || (partition.topic.clone(), group.clone());
        if value.is_some() && !had_offset {
            self.readers.insert(reader());
        } else if value.is_none() && self.of_topic(group, &partition.topic).next().is_none() {
            self.readers.remove(&reader());
        }
        self.pending.push_back(change);
    }

    /// Applies `change` to an entry, which is created or removed as needed.
    fn update<T>(&mut self, group: &str, partition: &TopicPartition, change: impl FnOnce(&mut Versions) -> T) -> T {
        // Most commits replace an offset, and need no copy of the names.
        let offsets = match self.groups.get_mut(group) {
            Some(offsets) => offsets,
            None => self.groups.entry(group.to_owned()).or_default(),
        };
        let versions = match offsets.get_mut(partition) {
            Some(versions) => versions,
            None => offsets.entry(partition.clone()).or_default(),
        };

        let result = change(versions);
        if versions.latest.is_none() && versions.committed.is_none() {
            offsets.remove(partition);
            if offsets.is_empty() {
                self.groups.remove(group);
            }
        }
        result
    }

    fn remove_transactional(&mut self, key: &(String, TopicPartition)) {
        if bug!(DeletedOffsetsReturn) {
            return;
        }
        let producers: Vec<i64> = self.producers_of(&key.0, &key.1).collect();
        for producer_id in producers {
            self.unstable.remove(&(key.0.clone(), key.1.clone(), producer_id));
            let waiting = self.transactional.get_mut(&producer_id).expect("an unstable offset has a transaction");
            waiting.remove(key);
            if waiting.is_empty() {
                self.transactional.remove(&producer_id);
            }
        }
    }

    /// Records an offset commit that takes effect only when the open transaction of `producer_id` commits. `at` is the
    /// offset of its record in `__consumer_offsets`.
    pub(crate) fn add_transactional(
        &mut self,
        at: i64,
        producer_id: i64,
        key: OffsetCommitKey,
        value: OffsetCommitValue,
    ) {
        let partition = TopicPartition::new(key.topic.as_str(), key.partition);
        self.unstable.insert((key.group.clone(), partition.clone(), producer_id));
        self.transactional.entry(producer_id).or_default().insert((key.group, partition), (at, value));
    }

    /// Ends the transaction of `producer_id`, whose marker is at offset `at` of `__consumer_offsets`. An abort discards
    /// the transaction's consumer offsets. A commit applies them, except where a later record has already set that
    /// group's offset for the partition.
    pub(crate) fn transaction_ended(&mut self, at: i64, producer_id: i64, committed: bool) {
        bug!(AbortedOffsetsCount => committed = true);
        let waited = self.transactional.remove(&producer_id).into_iter().flatten();
        for ((group, partition), (recorded_at, value)) in waited {
            self.unstable.remove(&(group.clone(), partition.clone(), producer_id));
            if committed && self.get(&group, &partition, true).is_none_or(|known| known.at < recorded_at) {
                let value = Some(OffsetAndMetadata::of_record(recorded_at, &value));
                self.write(Pending { at, group, partition, value });
            }
        }
    }

    /// Whether an open transaction has a pending offset for this group and partition.
    pub fn is_unstable(&self, group: &str, partition: &TopicPartition) -> bool {
        !self.unstable.is_empty() && self.producers_of(group, partition).next().is_some()
    }

    fn producers_of(&self, group: &str, partition: &TopicPartition) -> impl Iterator<Item = i64> {
        let key = |producer_id| (group.to_owned(), partition.clone(), producer_id);
        self.unstable.range(key(i64::MIN)..=key(i64::MAX)).map(|&(.., producer_id)| producer_id)
    }

    /// Returns the partition and producer ID of each of the group's offset commits in open transactions.
    fn unstable_of(&self, group: &str) -> Vec<(&TopicPartition, i64)> {
        let from = self.unstable.range((group.to_owned(), TopicPartition::new("", i32::MIN), i64::MIN)..);
        from.take_while(|(of, ..)| of == group).map(|(_, partition, producer_id)| (partition, *producer_id)).collect()
    }

    /// Returns the offsets that open transactions have committed for `group`.
    pub(crate) fn unstable(&self, group: &str) -> Vec<(TopicPartition, i64)> {
        let producers: SortedSet<i64> = self.unstable_of(group).into_iter().map(|(_, id)| id).collect();
        let waiting = producers.iter().flat_map(|id| &self.transactional[id]).filter(|((of, _), _)| of == group);
        waiting.map(|((_, partition), (_, value))| (partition.clone(), value.offset)).collect()
    }

    /// Whether an open transaction has any pending offset for this group.
    pub fn has_unstable(&self, group: &str) -> bool {
        !self.unstable_of(group).is_empty()
    }

    /// Returns (group id, partition, topic id) for every offset commit for `topic`, including those in open transactions.
    pub(super) fn deletable(&self, topic: &str) -> impl Iterator<Item = (&str, &TopicPartition, Uuid)> {
        let readers = self.readers.range((topic.to_owned(), String::new())..).take_while(move |(of, _)| of == topic);
        let written = readers.flat_map(|(topic, group)| {
            self.of_topic(group, topic).map(move |(partition, offset)| (group.as_str(), partition, offset.topic_id))
        });
        written.chain(self.in_transactions().filter(move |(_, partition, _)| partition.topic == topic))
    }

    fn of_topic(&self, group: &str, topic: &str) -> impl Iterator<Item = (&TopicPartition, &OffsetAndMetadata)> {
        let partitions = TopicPartition::new(topic, i32::MIN)..=TopicPartition::new(topic, i32::MAX);
        let entries = self.groups.get(group).map(|offsets| offsets.range(partitions)).into_iter().flatten();
        entries.filter_map(|(partition, it)| Some((partition, it.latest.as_ref()?)))
    }

    /// Returns the partitions for which `group` has committed an offset. Includes commits that are not yet replicated
    /// or are in an open transaction.
    pub(super) fn partitions_of(&self, group: &str) -> SortedSet<&TopicPartition> {
        let pending = self.unstable_of(group).into_iter().map(|(partition, _)| partition);
        self.of(group, true).map(|(partition, _)| partition).chain(pending).collect()
    }

    fn in_transactions(&self) -> impl Iterator<Item = (&str, &TopicPartition, Uuid)> {
        let waiting = self.transactional.values().flatten();
        waiting.map(|((group, partition), (_, value))| (group.as_str(), partition, value.topic_id))
    }

    /// Applies the pending offset commits and deletions that are now replicated, so that OffsetFetch returns them. A
    /// change is replicated if its record in `__consumer_offsets` is below `high_watermark`.
    pub(crate) fn commit(&mut self, high_watermark: i64) {
        while let Some(pending) = self.pending.pop_front_if(|p| p.at < high_watermark) {
            self.update(&pending.group, &pending.partition, |it| it.committed = pending.value);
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

    /// Returns the offset that `group` has committed for each partition. If `latest` is true, this includes offset
    /// commits that are in the log but not yet replicated to all in-sync replicas.
    pub fn of(&self, group: &str, latest: bool) -> impl Iterator<Item = (&TopicPartition, &OffsetAndMetadata)> {
        let entries = self.groups.get(group).into_iter().flatten();
        entries.filter_map(move |(partition, it)| Some((partition, it.get(latest)?)))
    }

    pub fn get(&self, group: &str, partition: &TopicPartition, latest: bool) -> Option<&OffsetAndMetadata> {
        self.groups.get(group)?.get(partition)?.get(latest)
    }

    /// Returns the ids of the groups that have at least one offset commit, replicated or not.
    pub fn groups(&self) -> impl Iterator<Item = &str> {
        let with_offsets = self.groups.iter().filter(|(_, offsets)| offsets.values().any(|it| it.latest.is_some()));
        with_offsets.map(|(group, _)| group.as_str())
    }
}

impl Versions {
    fn get(&self, latest: bool) -> Option<&OffsetAndMetadata> {
        if latest { &self.latest } else { &self.committed }.as_ref()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_indexes_agree_with_a_scan() {
        let mut rng = fastrand::Rng::with_seed(1);
        let mut offsets = Offsets::default();
        for at in 0..500 {
            let key = OffsetCommitKey {
                group: rng.u8(..2).to_string(),
                topic: rng.u8(..2).to_string(),
                partition: rng.i32(-1..1),
            };
            match rng.u8(..5) {
                0 => offsets.replay(at, key, Some(&OffsetCommitValue::default())),
                1 => offsets.replay(at, key, None),
                2 => offsets.add_transactional(at, rng.i64(0..4), key, OffsetCommitValue::default()),
                3 => offsets.commit(at - rng.i64(0..4)),
                _ => offsets.transaction_ended(at, rng.i64(0..4), rng.bool()),
            }

            let unstable = offsets
                .transactional
                .iter()
                .flat_map(|(id, waiting)| waiting.keys().cloned().map(|(group, partition)| (group, partition, *id)));
            assert_eq!(offsets.unstable, unstable.collect());
            let topics = |group: &str| {
                Vec::from_iter(offsets.of(group, true).map(|(it, _)| (it.topic.clone(), group.to_owned())))
            };
            let readers = offsets.groups().flat_map(topics);
            assert_eq!(offsets.readers, readers.collect());
            let is_used = |it: &Versions| it.latest.is_some() || it.committed.is_some();
            assert!(offsets.groups.values().all(|all| !all.is_empty() && all.values().all(is_used)));
        }
    }
}
