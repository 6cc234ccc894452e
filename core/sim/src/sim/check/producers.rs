//! Tracks which records the idempotence guarantees cover: those created after the producer last failed a batch without
//! knowing whether it was stored. Kafka guarantees neither ordering nor uniqueness for the others.
//!
//! It also tracks which producers are transactional, and which may send equal batches on purpose.

use lab_client::client::{Delivery, Producer};
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};

#[derive(Clone, Debug, Default)]
pub(in crate::sim) struct Producers {
    /// The time (Unix milliseconds) of each producer's last failed batch in each partition. That batch may or may not
    /// have been stored, so the idempotence guarantees cover only records created later.
    unsure: SortedMap<(i64, TopicPartition), i64>,
    /// For each (producer, partition), how many records the producer had accepted in total when a batch last failed.
    /// The idempotence guarantees apply only to later records.
    records: SortedMap<(NodeId, TopicPartition), u64>,
    /// The producer IDs of the simulated producers that have a transactional ID.
    transactional: SortedSet<i64>,
    /// The producers that a command has told to send equal records, each with its number of records before that.
    repeating: SortedMap<NodeId, u64>,
    /// Whether applications may get or compute equal records, which keep the timestamps of their input.
    pub(in crate::sim) applications_repeat: bool,
    /// The producer IDs that may have distinct batches with the same timestamp and content in flight.
    equal_in_flight: SortedSet<i64>,
}

impl Producers {
    /// Notes a command that makes `producer` send equal records.
    pub(in crate::sim) fn told_to_repeat(&mut self, id: NodeId, producer: &Producer) {
        self.repeating.insert(id, producer.records());
        self.applications_repeat = true;
    }

    /// Notes the state of `producer` after an input.
    pub(super) fn observe(&mut self, id: NodeId, producer: &Producer) {
        let Some(producer_id) = producer.producer_id() else { return };
        if producer.transactional_identity().is_some() {
            self.transactional.insert(producer_id);
        }
        if producer.waiting() > 0 {
            if self.repeating.contains_key(&id) {
                self.equal_in_flight.insert(producer_id);
            }
            return;
        }
        self.equal_in_flight.remove(&producer_id);
        // A paused producer has not handled its command yet.
        if self.repeating.get(&id).is_some_and(|before| producer.records() > *before) {
            self.repeating.remove(&id);
        }
    }

    /// Like [`Self::observe`], for what holds only for the `producer` of an application.
    pub(in crate::sim) fn observe_application(&mut self, producer: &Producer) {
        if self.applications_repeat && producer.waiting() > 0 {
            self.equal_in_flight.extend(producer.producer_id());
        }
    }

    /// Whether two batches of `producer_id` may be equal although neither is a retry of the other.
    pub(super) fn may_send_equal_batches(&self, producer_id: i64) -> bool {
        self.equal_in_flight.contains(&producer_id)
    }

    pub(super) fn is_transactional(&self, producer_id: i64) -> bool {
        self.transactional.contains(&producer_id)
    }

    /// Notes that the batch in `delivery` failed, and so may or may not have been stored. In that partition, the
    /// idempotence guarantees then cover only later records. Ignores a batch without a sequence number.
    ///
    /// `records` is the number of records passed to the producer so far.
    pub(super) fn batch_failed(&mut self, producer: NodeId, delivery: &Delivery, records: u64, now_ms: i64) {
        if delivery.base_sequence >= 0 {
            self.unsure.insert((delivery.producer_id, delivery.partition.clone()), now_ms);
            self.records.insert((producer, delivery.partition.clone()), records);
        }
    }

    /// Discards the record counts of a producer whose process has exited, since it numbers its records from the start
    /// again after a restart.
    pub(super) fn ended(&mut self, producer: NodeId) {
        self.records.retain(|(node, _), _| *node != producer);
        self.repeating.remove(&producer);
    }

    /// Whether the idempotent producer's guarantee (stored once and in order) covers a record created at `made_ms`, in
    /// Unix milliseconds. If a batch of this producer failed for `partition`, only records created after the last
    /// failure are covered.
    pub(super) fn covers_timestamp(&self, producer_id: i64, partition: &TopicPartition, made_ms: i64) -> bool {
        self.unsure.get(&(producer_id, partition.clone())).is_none_or(|&since| made_ms > since)
    }

    /// Whether the idempotence guarantee (stored once and in order) covers record number `handle` of `producer`. The
    /// guarantee covers only records created after the producer's last failed batch for `partition`.
    pub(super) fn covers_record(&self, producer: NodeId, partition: &TopicPartition, handle: u64) -> bool {
        self.records.get(&(producer, partition.clone())).is_none_or(|&records| handle >= records)
    }
}
