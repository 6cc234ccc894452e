//! Records of `__transaction_state`, the transaction coordinator's persistent state. A key starts with its 16-bit type,
//! and a value with its version (Kafka: `TransactionLog`).

use lab_derive::Message;

use super::schema::Schema;

/// The schemas of the key and the value of a `__transaction_state` record.
pub const SCHEMAS: &[&Schema] = &[TransactionLogKey::SCHEMA, TransactionLogValue::SCHEMA];

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 0, versions = "0", flexible = "none")]
pub struct TransactionLogKey {
    #[wire(versions = "0")]
    pub transactional_id: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 0, versions = "0-1", flexible = "1+")]
pub struct TransactionLogValue {
    #[wire(versions = "0+")]
    pub producer_id: i64,
    #[wire(versions = "1+", tag = 0, default = "-1")]
    pub previous_producer_id: i64,
    #[wire(versions = "1+", tag = 1, default = "-1")]
    pub next_producer_id: i64,
    #[wire(versions = "0+")]
    pub producer_epoch: i16,
    #[wire(versions = "1+", tag = 3, default = "-1")]
    pub next_producer_epoch: i16,
    #[wire(versions = "0+")]
    pub transaction_timeout_ms: i32,
    #[wire(versions = "0+")]
    pub transaction_status: i8,
    #[wire(versions = "0+", nullable = "0+")]
    pub transaction_partitions: Option<Vec<PartitionsSchema>>,
    #[wire(versions = "0+")]
    pub transaction_last_update_timestamp_ms: i64,
    #[wire(versions = "0+")]
    pub transaction_start_timestamp_ms: i64,
    #[wire(versions = "1+", tag = 2, default = "0")]
    pub client_transaction_version: i16,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct PartitionsSchema {
    #[wire(versions = "0+")]
    pub topic: String,
    #[wire(versions = "0+")]
    pub partition_ids: Vec<i32>,
}
