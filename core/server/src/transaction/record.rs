//! Encodes and decodes `__transaction_state` records: keys, values and tombstones (`TransactionLog`).

use bytes::Bytes;
use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::wire::{
    message::Message,
    primitive::{DecodeError, Reader, Writer},
    transaction_records::{PartitionsSchema, TransactionLogKey, TransactionLogValue},
};

use super::{Producer, Transaction, TransactionState};
use crate::coordinator::CoordinatorRecord;

const TRANSACTION: i16 = 0;

#[derive(Clone, Debug, PartialEq)]
pub struct TransactionRecord {
    pub transactional_id: String,
    pub transaction: Option<Transaction>,
    /// The schema version with which the record's value is encoded: 1 if the `transaction.version` feature is at least
    /// 1, and otherwise 0.
    pub value_version: i16,
}

impl CoordinatorRecord for TransactionRecord {
    fn encode_key(&self) -> Bytes {
        let mut writer = Writer::new();
        writer.i16(TRANSACTION);
        let key = TransactionLogKey { transactional_id: self.transactional_id.clone() };
        key.encode(0, &mut writer).expect("the key schema has only version 0");
        writer.into_bytes()
    }

    fn encode_value(&self) -> Option<Bytes> {
        let transaction = self.transaction.as_ref()?;
        let mut value = to_value(transaction);
        if self.value_version == 0 {
            value.previous_producer_id = -1;
            value.next_producer_id = -1;
            value.client_transaction_version = 0;
        }
        let mut writer = Writer::new();
        writer.i16(self.value_version);
        value.encode(self.value_version, &mut writer).expect("fields that this version lacks were reset");
        Some(writer.into_bytes())
    }

    fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(key);
        let version = reader.i16()?;
        if version != TRANSACTION {
            return Err(DecodeError::Version { message: "TransactionLogKey", version });
        }
        let TransactionLogKey { transactional_id } = TransactionLogKey::decode(0, &mut reader)?;
        let read = |value: &Bytes| {
            let mut reader = Reader::new(value);
            let version = reader.i16()?;
            from_value(TransactionLogValue::decode(version, &mut reader)?)
        };
        Ok(Self { transactional_id, transaction: value.map(read).transpose()?, value_version: 1 })
    }
}

fn to_value(transaction: &Transaction) -> TransactionLogValue {
    let mut topics: SortedMap<&str, Vec<i32>> = SortedMap::new();
    for partition in &transaction.partitions {
        topics.entry(&partition.topic).or_default().push(partition.partition);
    }
    let topic = |(topic, partition_ids): (&str, _)| PartitionsSchema { topic: topic.to_owned(), partition_ids };
    TransactionLogValue {
        producer_id: transaction.producer.id,
        previous_producer_id: transaction.previous_producer_id,
        next_producer_id: transaction.next_producer_id,
        producer_epoch: transaction.producer.epoch,
        next_producer_epoch: -1,
        transaction_timeout_ms: transaction.timeout_ms,
        transaction_status: transaction.state as i8,
        // Kafka writes a null partition list for the `Empty` state.
        transaction_partitions: (transaction.state != TransactionState::Empty)
            .then(|| topics.into_iter().map(topic).collect()),
        transaction_last_update_timestamp_ms: transaction.last_update_ms,
        transaction_start_timestamp_ms: transaction.start_ms,
        client_transaction_version: transaction.version,
    }
}

fn from_value(value: TransactionLogValue) -> Result<Transaction, DecodeError> {
    let status = value.transaction_status;
    let unknown = DecodeError::Version { message: "TransactionStatus", version: status.into() };
    let state = TransactionState::from_code(status).ok_or(unknown)?;
    let partitions = value.transaction_partitions.into_iter().flatten().flat_map(|of| {
        let PartitionsSchema { topic, partition_ids } = of;
        partition_ids.into_iter().map(move |partition| TopicPartition::new(topic.as_str(), partition))
    });
    Ok(Transaction {
        producer: Producer { id: value.producer_id, epoch: value.producer_epoch },
        previous_producer_id: value.previous_producer_id,
        next_producer_id: value.next_producer_id,
        last_epoch: -1,
        timeout_ms: value.transaction_timeout_ms,
        state,
        partitions: partitions.collect(),
        start_ms: value.transaction_start_timestamp_ms,
        last_update_ms: value.transaction_last_update_timestamp_ms,
        version: value.client_transaction_version,
    })
}
