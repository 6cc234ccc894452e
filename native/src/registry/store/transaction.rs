//! A transaction with one batch of records.

use std::time::{Instant, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use lab_common::id::Endpoint;
use lab_protocol::wire::{
    add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnTopic},
    api::Request,
    batch::BatchBuilder,
    end_txn::EndTxnRequest,
    error::ErrorCode,
    init_producer_id::InitProducerIdRequest,
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
    records::Records,
};

use super::{
    connection::{Connection, TOPIC, TRANSACTIONAL_ID},
    poll,
};
use crate::registry::error::{ApiResult, Code};

/// The time after which the coordinator aborts the transaction of a dead instance, unless a write does so sooner.
const TRANSACTION_TIMEOUT_MS: i32 = 15_000;
const PRODUCE_TIMEOUT_MS: i32 = 4_000;
// The last versions before KIP-890's second part, which every broker since 0.11 accepts. No epoch is used twice here,
// which gives the same protection against late requests.
const INIT_PRODUCER_ID_VERSION: i16 = 4;
const ADD_PARTITIONS_VERSION: i16 = 3;
const PRODUCE_VERSION: i16 = 11;
const END_TXN_VERSION: i16 = 3;

#[derive(Debug)]
pub(super) struct Transaction {
    coordinator: Endpoint,
    producer_id: i64,
    producer_epoch: i16,
}

impl Transaction {
    /// Fences all earlier transactions, and waits until their markers have been written.
    pub(super) fn begin(connection: &mut Connection, deadline: Instant) -> ApiResult<Self> {
        let coordinator = connection.coordinator()?;
        let request = InitProducerIdRequest {
            transactional_id: Some(TRANSACTIONAL_ID.into()),
            transaction_timeout_ms: TRANSACTION_TIMEOUT_MS,
            ..Default::default()
        };
        let response =
            coordinate(connection, (&coordinator, INIT_PRODUCER_ID_VERSION), &request, deadline, |it| it.error_code)?;
        Ok(Self { coordinator, producer_id: response.producer_id, producer_epoch: response.producer_epoch })
    }

    /// Appends `records`, and returns the offset of the first.
    pub(super) fn append(
        &self,
        connection: &mut Connection,
        records: &[(Bytes, Option<String>)],
        deadline: Instant,
    ) -> ApiResult<i64> {
        self.add_partition(connection, deadline)?;
        let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as i64;
        let mut batch = BatchBuilder::new().producer(self.producer_id, self.producer_epoch, 0).transactional();
        for (key, value) in records {
            batch.push(now_ms, Some(key), value.as_ref().map(String::as_bytes), &[]);
        }
        let partition = PartitionProduceData { index: 0, records: Records::Bytes(batch.build()) };
        let topic = TopicProduceData { name: TOPIC.into(), partition_data: vec![partition], ..Default::default() };
        let request = ProduceRequest {
            transactional_id: Some(TRANSACTIONAL_ID.into()),
            acks: -1,
            timeout_ms: PRODUCE_TIMEOUT_MS,
            topic_data: vec![topic],
        };
        let leader = connection.leader()?;
        let topics = connection.call(&leader.address, PRODUCE_VERSION, &request)?.responses;
        let result = topics.iter().flat_map(|topic| &topic.partition_responses).next();
        let result = result.ok_or_else(|| Code::Timeout.because("the Produce response has no result"))?;
        connection.check("cannot write to", result.error_code).map(|()| result.base_offset)
    }

    fn add_partition(&self, connection: &mut Connection, deadline: Instant) -> ApiResult {
        let request = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: TRANSACTIONAL_ID.into(),
            v3_and_below_producer_id: self.producer_id,
            v3_and_below_producer_epoch: self.producer_epoch,
            v3_and_below_topics: vec![AddPartitionsToTxnTopic { name: TOPIC.into(), partitions: vec![0] }],
            ..Default::default()
        };
        let added =
            coordinate(connection, (&self.coordinator, ADD_PARTITIONS_VERSION), &request, deadline, |response| {
                let mut results = response.results_by_topic_v3_and_below.iter().flat_map(|it| &it.results_by_partition);
                results.next().map_or(ErrorCode::UnknownServerError as i16, |it| it.partition_error_code)
            });
        added.map(drop)
    }

    /// Requests the commit. After an error, the transaction may still have been committed.
    pub(super) fn commit(self, connection: &mut Connection) -> ApiResult {
        let request = EndTxnRequest {
            transactional_id: TRANSACTIONAL_ID.into(),
            producer_id: self.producer_id,
            producer_epoch: self.producer_epoch,
            committed: true,
        };
        let response = connection.call(&self.coordinator, END_TXN_VERSION, &request)?;
        connection.check("cannot commit a write to", response.error_code)
    }
}

/// Sends `request` to a coordinator in a version, repeating it while the previous transaction is being completed.
fn coordinate<R: Request>(
    connection: &mut Connection,
    (coordinator, version): (&Endpoint, i16),
    request: &R,
    deadline: Instant,
    error_code: fn(&R::Response) -> i16,
) -> ApiResult<R::Response> {
    let is_busy = |response: &R::Response| error_code(response) == ErrorCode::ConcurrentTransactions as i16;
    let response =
        poll(deadline, || connection.call(coordinator, version, request), |it| it.as_ref().is_ok_and(is_busy))?;
    connection.check(&format!("the transactional ID {TRANSACTIONAL_ID} cannot write to"), error_code(&response))?;
    Ok(response)
}
