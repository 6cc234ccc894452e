//! Consistent reads: two reads of one offset, at any time and from any replica, give the same record. And whole ones: from
//! one record a consumer goes on to the next, unless that was deleted.

use std::collections::BTreeMap;

use super::{Findings, shared_map::SharedMap};

use lab_client::client::FetchedRecord;
use lab_common::{
    hash::Fold,
    id::{NodeId, TopicPartition},
};

#[derive(Clone, Debug, Default)]
pub(super) struct Reads {
    /// Hash of the record that was read at each offset; the newest 100,000 of each partition.
    records: BTreeMap<TopicPartition, SharedMap<i64, u64>>,
    /// Of each consumer: the generation in which it read, and how far it came.
    came_to: BTreeMap<(NodeId, TopicPartition), (i32, i64)>,
    /// When the topic was made that has this name now (Unix milliseconds), where there was another before.
    made: BTreeMap<TopicPartition, i64>,
    /// Everything before it may have been deleted.
    deleted: BTreeMap<TopicPartition, i64>,
}

impl Reads {
    /// Whether it may be of a topic that had this name before. Then it says nothing of where the consumer goes on.
    pub(super) fn is_of_former(&mut self, id: NodeId, record: &FetchedRecord) -> bool {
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
        let records = self.records.get_mut(&record.partition).expect("just made");
        if records.first_said(record.offset, hash) != hash {
            let detail = format!("{} offset {} was another record before", record.partition, record.offset);
            found.add("reads are consistent", detail);
        }
        records.keep_last(100_000);
    }

    /// `generation`: in a new one a consumer begins where its group has come to. `next_to_read`: it passes over markers, and perhaps
    /// over transactions.
    pub(super) fn goes_on(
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
            found.came_by("a consumer that goes on behind deleted records");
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

    /// What lies before it may have been deleted.
    pub(super) fn first_kept(&self, partition: &TopicPartition) -> i64 {
        self.deleted.get(partition).copied().unwrap_or(0)
    }

    /// What was fetched of the old topic may still be given to somebody.
    pub(super) fn made_again(&mut self, partition: &TopicPartition, now_ms: i64) {
        self.lose(partition, 0);
        self.deleted.remove(partition);
        self.made.insert(partition.clone(), now_ms);
    }

    /// What a consumer no longer reads it may begin anew.
    pub(super) fn owns(&mut self, id: NodeId, owned: &[&TopicPartition]) {
        self.came_to.retain(|(node, partition), _| *node != id || owned.contains(&partition));
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.came_to.retain(|(node, _), _| *node != id);
    }

    /// Somebody has consumers read this from elsewhere.
    pub(super) fn sought(&mut self, partition: &TopicPartition) {
        self.came_to.retain(|(_, p), _| p != partition);
    }

    /// Forgets what was read from this offset on.
    pub(super) fn lose(&mut self, partition: &TopicPartition, from: i64) {
        self.sought(partition);
        if let Some(records) = self.records.get_mut(partition) {
            records.retain(|offset, _| offset < from);
        }
    }
}
