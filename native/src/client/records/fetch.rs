//! Fetches batches, and finds the outcome of their transactions.
//!
//! Below the last stable offset, a `read_committed` fetch lists the aborted transactions (KIP-98). Beyond it, only a
//! `read_uncommitted` fetch returns records, and their outcome is in the markers that follow them.

use lab_browse::records::State;
use lab_common::sorted::{SortedMap, SortedSet};
use lab_protocol::wire::{
    batch::{self, AbortedFilter, Batch, BatchError, EndMarker},
    describe_producers::{DescribeProducersRequest, TopicRequest},
    fetch::{FetchPartition, FetchRequest, FetchTopic, PartitionData},
};

use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Client, kafka_error},
};

/// The most bytes to request in one fetch. A broker still returns a first batch that is larger.
pub(super) const RESPONSE_BYTES: i32 = 8 << 20;
pub(super) const PARTITION_BYTES: i32 = 1 << 20;
/// The number of fetches with which to search for the marker of a transaction beyond the last stable offset.
const LOOK_AHEAD: usize = 16;
/// The newest Fetch version that identifies topics by name.
const FETCH_BY_NAME: i16 = 12;

/// The part of a partition to fetch.
#[derive(Clone, Copy, Debug)]
pub(super) struct Slice {
    pub(super) partition: i32,
    pub(super) offset: i64,
    pub(super) max_bytes: i32,
}

/// Fetches from one broker without waiting and without a session. Partitions that the response lacks, as it does when a
/// quota is exceeded, are missing from the result.
pub(super) fn fetch(
    broker: &mut Client,
    topic: &str,
    slices: &[Slice],
    is_committed: bool,
) -> Outcome<Vec<PartitionData>> {
    let partition = |slice: &Slice| FetchPartition {
        partition: slice.partition,
        fetch_offset: slice.offset,
        partition_max_bytes: slice.max_bytes,
        ..Default::default()
    };
    let partitions = slices.iter().map(partition).collect();
    let request = FetchRequest {
        max_bytes: RESPONSE_BYTES,
        isolation_level: is_committed.into(),
        topics: vec![FetchTopic { topic: topic.into(), partitions, ..Default::default() }],
        ..Default::default()
    };
    let response = broker.call_up_to(FETCH_BY_NAME, &request)?;
    if response.error_code != 0 {
        return Err(kafka_error("Fetch failed", response.error_code, None));
    }
    Ok(response.responses.into_iter().flat_map(|topic| topic.partitions).collect())
}

/// Returns the complete batches of a response. Kafka may cut the last one short (KIP-74).
pub(super) fn batches(data: &PartitionData) -> Outcome<Vec<Batch>> {
    if data.error_code != 0 {
        return Err(kafka_error("Fetch failed", data.error_code, None));
    }
    let mut complete = Vec::new();
    for batch in batch::batches(&data.records.bytes()) {
        match batch {
            Ok(batch) => complete.push(batch),
            Err(BatchError::Incomplete { .. }) => break,
            Err(error) if complete.is_empty() => return Err(Failure::new(error.to_string())),
            Err(_) => break,
        }
    }
    Ok(complete)
}

/// Returns the whole batches of one partition from `offset` on.
pub(super) fn read_at(broker: &mut Client, topic: &str, partition: i32, offset: i64) -> Outcome<Vec<Batch>> {
    let data = fetch(broker, topic, &[Slice { partition, offset, max_bytes: PARTITION_BYTES }], false)?.pop();
    batches(&data.ok_or_else(|| Failure::new(format!("the broker did not return {topic}-{partition}")))?)
}

/// Returns the state of a transaction marker, or `None` for any other batch.
pub(super) fn marker(batch: &Batch) -> Option<State> {
    let marker = batch.header.is_control().then(|| EndMarker::read(&batch.header, &batch.records_bytes()))??;
    Some(if marker.committed { State::CommitMarker } else { State::AbortMarker })
}

fn outcome_of(marker: State) -> State {
    if marker == State::CommitMarker { State::Committed } else { State::Aborted }
}

/// Returns the state of each batch of a `read_committed` fetch (Kafka: `CompletedFetch`).
pub(super) fn stable_states(data: &PartitionData, batches: &[Batch]) -> Vec<State> {
    let mut filter = AbortedFilter::new(data);
    let mut states = Vec::with_capacity(batches.len());
    for batch in batches {
        let is_aborted = filter.is_aborted(&batch.header);
        states.push(match marker(batch) {
            Some(marker) => marker,
            None if is_aborted => State::Aborted,
            None if batch.header.is_transactional() => State::Committed,
            None => State::Plain,
        });
    }
    states
}

/// Returns the state of each batch of a `read_uncommitted` fetch.
pub(super) fn unstable_states(broker: &mut Client, topic: &str, data: &PartitionData, batches: &[Batch]) -> Vec<State> {
    let mut unended = SortedSet::new();
    for batch in batches.iter().filter(|batch| batch.header.is_transactional()) {
        match marker(batch) {
            Some(_) => unended.remove(&batch.header.producer_id),
            None => unended.insert(batch.header.producer_id),
        };
    }
    let from = batches.last().map_or(data.high_watermark, |batch| batch.header.next_offset());
    let mut outcomes = look_ahead(broker, topic, data, from, unended);
    let state = |batch: &Batch| match marker(batch) {
        Some(marker) => {
            outcomes.insert(batch.header.producer_id, outcome_of(marker));
            marker
        }
        None if batch.header.is_transactional() => *outcomes.get(&batch.header.producer_id).unwrap_or(&State::Unstable),
        None => State::Plain,
    };
    let mut states: Vec<State> = batches.iter().rev().map(state).collect();
    states.reverse();
    states
}

/// Returns the outcomes that can be found of the transactions that the producers in `unended` have open at `from`.
fn look_ahead(
    broker: &mut Client,
    topic: &str,
    data: &PartitionData,
    mut from: i64,
    mut unended: SortedSet<i64>,
) -> SortedMap<i64, State> {
    let mut outcomes = SortedMap::new();
    if from < data.high_watermark && !unended.is_empty() {
        // A hanging transaction may be far from the end of the log, but the leader knows that it is open (KIP-664).
        let topics = vec![TopicRequest { name: topic.into(), partition_indexes: vec![data.partition_index] }];
        let topics = broker.call(&DescribeProducersRequest { topics }).map(|it| it.topics).unwrap_or_default();
        for producer in topics.iter().flat_map(|topic| &topic.partitions).flat_map(|it| &it.active_producers) {
            if (0..from).contains(&producer.current_txn_start_offset) && unended.remove(&producer.producer_id) {
                outcomes.insert(producer.producer_id, State::Open);
            }
        }
    }
    for _ in 0..LOOK_AHEAD {
        if from >= data.high_watermark || unended.is_empty() {
            outcomes.extend(unended.into_iter().map(|producer| (producer, State::Open)));
            break;
        }
        let Ok(batches) = read_at(broker, topic, data.partition_index, from) else { break };
        for batch in batches {
            from = batch.header.next_offset();
            if let Some(marker) = marker(&batch).filter(|_| unended.remove(&batch.header.producer_id)) {
                outcomes.insert(batch.header.producer_id, outcome_of(marker));
            }
        }
    }
    outcomes
}
