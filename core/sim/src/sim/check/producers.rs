//! Of which records producers are sure: of those that they made after they last gave up one without knowing whether it was
//! stored. Kafka promises neither order nor uniqueness of the others.

use std::collections::BTreeMap;

use lab_client::client::Delivery;
use lab_common::id::{NodeId, TopicPartition};

#[derive(Clone, Debug, Default)]
pub(super) struct Producers {
    /// By producer id and partition: when a batch was last given up (Unix milliseconds).
    unsure: BTreeMap<(i64, TopicPartition), i64>,
    /// By producer and partition: how many records it had been given then.
    records: BTreeMap<(NodeId, TopicPartition), u64>,
}

impl Producers {
    /// A batch that had been sent was given up, when the producer had been given `records`.
    pub(super) fn gave_up(&mut self, producer: NodeId, delivery: &Delivery, records: u64, now_ms: i64) {
        if delivery.base_sequence >= 0 {
            self.unsure.insert((delivery.producer_id, delivery.partition.clone()), now_ms);
            self.records.insert((producer, delivery.partition.clone()), records);
        }
    }

    /// It numbers its records anew when it is back.
    pub(super) fn ended(&mut self, producer: NodeId) {
        self.records.retain(|(node, _), _| *node != producer);
    }

    /// Whether that producer is sure of what it made at this time.
    pub(super) fn are_sure(&self, producer_id: i64, partition: &TopicPartition, made_ms: i64) -> bool {
        self.unsure.get(&(producer_id, partition.clone())).is_none_or(|&since| made_ms > since)
    }

    /// Whether that producer is sure of the record with this handle.
    pub(super) fn is_sure(&self, producer: NodeId, partition: &TopicPartition, handle: u64) -> bool {
        self.records.get(&(producer, partition.clone())).is_none_or(|&records| handle >= records)
    }
}
