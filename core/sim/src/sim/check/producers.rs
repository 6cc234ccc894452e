//! Tracks which records the idempotence guarantees cover: those created after the producer last failed a batch without
//! knowing whether it was stored. Kafka guarantees neither ordering nor uniqueness for the others.

use std::collections::BTreeMap;

use lab_client::client::Delivery;
use lab_common::id::{NodeId, TopicPartition};

#[derive(Clone, Debug, Default)]
pub(super) struct Producers {
    /// The time (Unix milliseconds) at which a batch last failed without the producer knowing whether it was stored, by
    /// producer id and partition.
    unsure: BTreeMap<(i64, TopicPartition), i64>,
    /// For each producer and partition, the number of records that had been passed to the producer when its last batch
    /// failed. The idempotence guarantees cover only later records.
    records: BTreeMap<(NodeId, TopicPartition), u64>,
}

impl Producers {
    /// Records that a producer's batch, reported in `delivery`, failed and may or may not have been stored. The
    /// idempotence guarantees then cover only the records that the producer accepts later for that partition. `records`
    /// is the number that it has accepted so far. A batch without a sequence number is ignored.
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

    /// Whether a record is guaranteed to be stored once and in order, judging by `handle`, its position among the
    /// records that the producer accepted. The guarantee holds only for records accepted after the producer's last
    /// failed batch for `partition`, if there was one.
    pub(super) fn covers_record(&self, producer: NodeId, partition: &TopicPartition, handle: u64) -> bool {
        self.records.get(&(producer, partition.clone())).is_none_or(|&records| handle >= records)
    }
}
