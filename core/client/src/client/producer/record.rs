//! A record to send, and its delivery report.

use bytes::Bytes;
use lab_common::id::TopicPartition;

/// One record to send. Key and value are bytes; `None` is Kafka's null.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record {
    pub topic: String,
    /// The target partition. If `None`, the partitioner chooses one.
    pub partition: Option<i32>,
    pub key: Option<Bytes>,
    pub value: Option<Bytes>,
    pub headers: Vec<(String, Option<Bytes>)>,
    /// The timestamp in Unix milliseconds. If `None`, the producer uses the current time.
    pub timestamp: Option<i64>,
}

/// The reason a record was not buffered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    #[error("the producer's buffer (buffer.memory) is full: wait for an acknowledgement and retry")]
    BufferFull,
    #[error("the record is larger than max.request.size")]
    RecordTooLarge,
    #[error("another producer has taken over its transactional.id")]
    Fenced,
}

/// The delivery report of a batch. Each batch is reported exactly once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delivery {
    pub partition: TopicPartition,
    /// Identifies the records in this delivery report, in order. Each entry is the handle that
    /// [`Producer::send`](super::Producer::send) returned for that record.
    pub handles: Vec<u64>,
    /// The offset of the batch's first record if it was delivered, or Kafka's error code if it failed. The offset is -1
    /// if unknown, as with `acks=0`.
    pub result: Result<i64, i16>,
    /// The producer ID, or -1 if the producer is not idempotent.
    pub producer_id: i64,
    pub producer_epoch: i16,
    pub base_sequence: i32,
}
