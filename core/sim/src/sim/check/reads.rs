//! Read invariants: two reads of an offset, at any time and from any replica, return the same record, and a consumer
//! skips no record unless it was deleted.

use std::collections::BTreeMap;

use lab_client::client::FetchedRecord;
use lab_common::{
    hash::Fold,
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};

use super::{Findings, shared_map::SharedMap};

#[derive(Clone, Debug, Default)]
pub(super) struct Reads {
    /// For each partition, the hash of the record that consumers read at each offset. A later read of the same offset
    /// must have the same hash. Only about the newest 100,000 offsets are kept.
    records: SortedMap<TopicPartition, SharedMap<i64, u64>>,
    /// Maps each (consumer, partition) to the (group generation, offset) of the last record read. Used to detect
    /// skipped records.
    came_to: SortedMap<(NodeId, TopicPartition), (i32, i64)>,
    /// The time (Unix milliseconds) at which each partition was recreated after its topic was deleted. A record with an
    /// older timestamp may come from the deleted topic, so reads of it are not checked.
    made: BTreeMap<TopicPartition, i64>,
    /// Maps each partition to the highest log start offset among its replicas. A consumer that skips records below this
    /// offset does not violate an invariant, because those records may have been deleted.
    deleted: BTreeMap<TopicPartition, i64>,
}

impl Reads {
    /// Whether `record` is timestamped before its topic was recreated, and so may come from the deleted topic of the
    /// same name. If so, also forgets consumer `id`'s read position in that partition.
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

    /// Checks that consumer `id` skipped no record between its previous read and `record`. Reads are compared only
    /// within one group `generation`, because a new generation resumes from the committed offset.
    ///
    /// `next_to_read(offset)` returns the first offset at or after `offset` that the consumer must receive. It skips
    /// transaction markers and, for `read_committed`, open or aborted transactions.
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

    /// Returns the offset below which the partition's records may have been deleted, or 0 if none were. Consumers are
    /// allowed to skip those records.
    pub(super) fn first_kept(&self, partition: &TopicPartition) -> i64 {
        self.deleted.get(partition).copied().unwrap_or(0)
    }

    /// Forgets what consumers have read from `partition`, whose topic was deleted and then recreated at `now_ms`. The
    /// time is kept to recognize records of the old topic, which consumers may still deliver.
    pub(super) fn topic_recreated(&mut self, partition: &TopicPartition, now_ms: i64) {
        self.lose(partition, 0);
        self.deleted.remove(partition);
        self.made.insert(partition.clone(), now_ms);
    }

    /// Forgets consumer `id`'s last read position in every partition that is not in `owned`, its current assignment. If
    /// the consumer gets such a partition back later, it may legitimately resume from a different offset.
    pub(super) fn owns(&mut self, id: NodeId, owned: &[&TopicPartition]) {
        self.came_to.retain(|(node, partition), _| *node != id || owned.contains(&partition));
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.came_to.retain(|(node, _), _| *node != id);
    }

    /// Clears every consumer's last read position in `partition` after a seek, so that the jump is not reported as
    /// skipped records.
    pub(super) fn sought(&mut self, partition: &TopicPartition) {
        self.came_to.retain(|(_, p), _| p != partition);
    }

    /// Makes the checker forget what consumers read from `partition` at or after offset `from`, because those records
    /// no longer exist. Also forgets each consumer's last read position in that partition.
    pub(super) fn lose(&mut self, partition: &TopicPartition, from: i64) {
        self.sought(partition);
        if let Some(records) = self.records.get_mut(partition) {
            records.retain(|offset, _| offset < from);
        }
    }
}
