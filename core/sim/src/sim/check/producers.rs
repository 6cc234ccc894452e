//! Tracks which records the idempotence guarantees cover: those created after the producer last failed a batch without
//! knowing whether it was stored. Kafka guarantees neither ordering nor uniqueness for the others.

use std::collections::BTreeMap;

use lab_client::client::Delivery;
use lab_common::id::{NodeId, TopicPartition};

#[derive(Clone, Debug, Default)]
pub(super) struct Producers {
    /// Maps each (producer id, partition) to the time (Unix milliseconds) of its last failed batch, which may or may
    /// not have been stored. The idempotence guarantees cover only records created later.
    unsure: BTreeMap<(i64, TopicPartition), i64>,
    /// Marks where the idempotence guarantees resume after a failed batch, for each (producer, partition). The value is
    /// the total number of records that the producer had accepted from the application at the time of the latest
    /// failure. Only later records are guaranteed to be stored once and in order.
    records: BTreeMap<(NodeId, TopicPartition), u64>,
}

impl Producers {
    /// Records that the batch in `delivery` failed. Such a batch may or may not have been stored, so in its partition
    /// the idempotence guarantees now cover only later records. `records` is the number of records passed to the
    /// producer so far. Ignores a batch without a sequence number.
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
    }

    /// Whether a record is guaranteed to be stored once and in order, judging by its creation time `made_ms` (Unix
    /// milliseconds). The guarantee holds only for records created after the producer's last failed batch for
    /// `partition`, if there was one.
    pub(super) fn covers_timestamp(&self, producer_id: i64, partition: &TopicPartition, made_ms: i64) -> bool {
        self.unsure.get(&(producer_id, partition.clone())).is_none_or(|&since| made_ms > since)
    }

    /// Whether the idempotent producer's guarantee, that a record is stored once and in order, applies to a record. It
    /// applies unless a batch of `producer` for `partition` failed after the record was passed to the producer.
    /// `handle` identifies the record by its position among all records passed to that producer.
    pub(super) fn covers_record(&self, producer: NodeId, partition: &TopicPartition, handle: u64) -> bool {
        self.records.get(&(producer, partition.clone())).is_none_or(|&records| handle >= records)
    }
}
