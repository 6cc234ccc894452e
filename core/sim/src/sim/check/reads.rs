//! Read invariants: two reads of an offset, at any time and from any replica, return the same record, and a consumer
//! skips no record unless it was deleted.

use std::collections::BTreeMap;

use lab_client::client::FetchedRecord;
use lab_common::{
    hash::Fold,
    id::{NodeId, TopicPartition},
};

use super::{Findings, shared_map::SharedMap};

#[derive(Clone, Debug, Default)]
pub(super) struct Reads {
    /// Hash of the record that was read at each offset; the newest 100,000 of each partition.
    records: BTreeMap<TopicPartition, SharedMap<i64, u64>>,
    /// The generation and offset of each consumer's last read, by partition.
    came_to: BTreeMap<(NodeId, TopicPartition), (i32, i64)>,
    /// The time (Unix milliseconds) at which each partition was recreated after its topic was deleted.
    made: BTreeMap<TopicPartition, i64>,
    /// The offset before which records may have been deleted.
    deleted: BTreeMap<TopicPartition, i64>,
}

impl Reads {
    /// Whether the record may belong to a deleted topic of the same name. If so, the consumer's tracked position is
    /// cleared.
    pub(super) fn is_from_deleted_topic(&mut self, id: NodeId, record: &FetchedRecord) -> bool {
        let is_older = self.made.get(&record.partition).is_some_and(|&made| record.timestamp < made);
        if is_older {
            self.came_to.remove(&(id, record.partition.clone()));
        }
        is_older
    }

    pub(super) fn read(&mut self, record: &FetchedRecord, found: &mut Findings) {
        let mut hash = Fold::default();
        hash.word(record.leader_epoch as u64);
        hash.bytes(record.key.as_deref().unwrap_or_default());
        hash.bytes(record.value.as_deref().unwrap_or_default());
        let hash = hash.finish();
        if !self.records.contains_key(&record.partition) {
            self.records.insert(record.partition.clone(), SharedMap::default());
        }
        let records = self.records.get_mut(&record.partition).expect("inserted above");
        if records.get_or_insert(record.offset, hash) != hash {
            let detail = format!("{} offset {} returned a different record earlier", record.partition, record.offset);
            found.add("reads are consistent", detail);
        }
        records.keep_last(100_000);
    }

    /// Checks that a consumer skipped no record since its previous read in the same `generation`. A new generation
    /// restarts from the group's committed offset. `next_to_read` maps an offset to the next one that must be
    /// delivered, skipping markers and possibly aborted transactions.
    pub(super) fn check_no_gap(
        &mut self,
        id: NodeId,
        generation: i32,
        record: &FetchedRecord,
        next_to_read: impl Fn(i64) -> i64,
        found: &mut Findings,
    ) {
        let at = (id, record.partition.clone());
        let before = self.came_to.insert(at, (generation, record.offset));
        let next = before.filter(|before| before.0 == generation).map(|before| before.1 + 1);
        if next.is_some_and(|next| record.offset > next && record.offset > next_to_read(next)) {
            found.cover("a consumer that goes on behind deleted records");
        }
        let deleted = self.first_kept(&record.partition);
        let is_left_out =
            |next: &i64| record.offset > *next.max(&deleted) && record.offset > next_to_read(*next.max(&deleted));
        if let Some(next) = next.filter(is_left_out) {
            let detail = format!("consumer {id} read {} of {}, {next} was next", record.offset, record.partition);
            found.add("consumers leave nothing out", detail);
        }
    }

    pub(super) fn deleted(&mut self, partition: &TopicPartition, before: i64) {
        if self.deleted.get(partition).copied().unwrap_or(0) < before {
            self.deleted.insert(partition.clone(), before);
        }
    }

    /// The offset before which records may have been deleted.
    pub(super) fn first_kept(&self, partition: &TopicPartition) -> i64 {
        self.deleted.get(partition).copied().unwrap_or(0)
    }

    /// Records that a topic was recreated. Records already fetched from the old topic may still be delivered.
    pub(super) fn topic_recreated(&mut self, partition: &TopicPartition, now_ms: i64) {
        self.lose(partition, 0);
        self.deleted.remove(partition);
        self.made.insert(partition.clone(), now_ms);
    }

    /// Clears the positions of partitions that the consumer no longer owns, since it may restart them elsewhere.
    pub(super) fn owns(&mut self, id: NodeId, owned: &[&TopicPartition]) {
        self.came_to.retain(|(node, partition), _| *node != id || owned.contains(&partition));
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.came_to.retain(|(node, _), _| *node != id);
    }

    /// Clears the tracked positions in a partition after a seek.
    pub(super) fn sought(&mut self, partition: &TopicPartition) {
        self.came_to.retain(|(_, p), _| p != partition);
    }

    /// Drops the reads from this offset onwards.
    pub(super) fn lose(&mut self, partition: &TopicPartition, from: i64) {
        self.sought(partition);
        if let Some(records) = self.records.get_mut(partition) {
            records.retain(|offset, _| offset < from);
        }
    }
}
