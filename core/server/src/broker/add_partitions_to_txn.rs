//! AddPartitionsToTxn (`KafkaApis.handleAddPartitionsToTxnRequest`). Clients send one transaction per request. Brokers
//! send several, and may request verification only.

use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::{
    authorize::Resource,
    wire::{
        add_partitions_to_txn::{
            AddPartitionsToTxnPartitionResult, AddPartitionsToTxnRequest, AddPartitionsToTxnResponse,
            AddPartitionsToTxnResult, AddPartitionsToTxnTopicResult, AddPartitionsToTxnTransaction,
        },
        error::ErrorCode,
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Broker, api::Api, metadata::is_internal, transactions::downgrade_fenced_error};
use crate::transaction::{EPOCH_BUMP, Producer, Requester, add_partitions::Add};

/// The first AddPartitionsToTxn version that brokers send. Clients send only earlier versions.
const FIRST_BROKER_VERSION: i16 = 4;
const FENCED_SINCE: i16 = 2;

/// An AddPartitionsToTxn request whose response is delayed until the coordinator has written each of its transactions
/// to the transaction log.
#[derive(Clone, Debug)]
pub(crate) struct PendingAddPartitions {
    reply: Reply,
    results: Vec<AddPartitionsToTxnResult>,
    left: usize,
}

impl Api for AddPartitionsToTxnRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let of_client = reply.version < FIRST_BROKER_VERSION;
        if !of_client && !broker.may(&reply, Resource::Cluster) {
            let error_code = ErrorCode::ClusterAuthorizationFailed.code();
            let response = AddPartitionsToTxnResponse { error_code, ..Default::default() };
            return broker.conns.respond::<Self>(ctx, &reply, &response);
        }
        let transactions = if of_client {
            vec![AddPartitionsToTxnTransaction {
                transactional_id: self.v3_and_below_transactional_id,
                producer_id: self.v3_and_below_producer_id,
                producer_epoch: self.v3_and_below_producer_epoch,
                verify_only: false,
                topics: self.v3_and_below_topics,
            }]
        } else {
            self.transactions
        };
        let mut results: Vec<AddPartitionsToTxnResult> = Vec::with_capacity(transactions.len());
        let mut adds = Vec::new();
        for (at, transaction) in transactions.into_iter().enumerate() {
            let (result, add) = broker.check_partitions(&reply, transaction, of_client);
            results.push(result);
            adds.extend(add.map(|add| (at, add)));
        }
        broker.transactions.last_adding += 1;
        let gather = broker.transactions.last_adding;
        // The extra count keeps the response from being sent before every transaction has been submitted.
        broker.transactions.adding.insert(gather, PendingAddPartitions { reply, results, left: adds.len() + 1 });
        for (transaction, add) in adds {
            let asker = Requester::Gathered { gather, transaction };
            broker.transactions.coordinator.add_partitions(ctx, &broker.image, asker, add);
        }
        broker.maybe_complete_add_partitions(ctx, gather);
    }
}

impl Broker {
    /// Checks one transaction of an AddPartitionsToTxn request: the sender must be authorized and the partitions must
    /// exist. For a verify-only request, they must already be in the transaction. `of_client` is false if a broker sent
    /// it.
    ///
    /// Returns each partition's error code, and the `Add` to submit to the transaction coordinator. There is no `Add`
    /// for a verify-only request or after a failed check.
    fn check_partitions(
        &self,
        reply: &Reply,
        requested: AddPartitionsToTxnTransaction,
        of_client: bool,
    ) -> (AddPartitionsToTxnResult, Option<Add>) {
        let id = requested.transactional_id.as_str();
        let producer = Producer { id: requested.producer_id, epoch: requested.producer_epoch };
        let whole = if of_client && !self.may(reply, Resource::TransactionalId(id)) {
            Some(ErrorCode::TransactionalIdAuthorizationFailed)
        } else {
            None
        };
        let check = |topic: &str, partition: i32| {
            let known = self.image.topic(topic).is_some_and(|topic| topic.partitions.contains_key(&partition));
            let may_write = !of_client || (!is_internal(topic) && self.may(reply, Resource::Topic(topic)));
            match whole {
                Some(error) => error,
                None if !may_write => ErrorCode::TopicAuthorizationFailed,
                None if !known => ErrorCode::UnknownTopicOrPartition,
                None => ErrorCode::None,
            }
        };
        let mut result = result_of(&requested, check);
        let has_failed = parts(&mut result).any(|part| part.partition_error_code != 0);
        if has_failed {
            // Partitions are added atomically, so one failure fails the others too.
            let fine = parts(&mut result).filter(|part| part.partition_error_code == 0);
            fine.for_each(|part| part.partition_error_code = ErrorCode::OperationNotAttempted.code());
            if whole.is_none() {
                result.topic_results = deduplicate_results(result.topic_results);
            }
            return (result, None);
        }
        if id.is_empty() && !requested.verify_only {
            parts(&mut result).for_each(|part| part.partition_error_code = ErrorCode::InvalidRequest.code());
            return (result, None);
        }
        let partitions = requested.topics.iter().flat_map(|topic| {
            topic.partitions.iter().map(|&partition| TopicPartition::new(topic.name.as_str(), partition))
        });
        if requested.verify_only {
            let coordinator = &self.transactions.coordinator.runtime;
            let shard = if id.is_empty() {
                Err(ErrorCode::InvalidRequest)
            } else {
                coordinator.active(coordinator.partition_for(&self.image, id))
            };
            let verify = |topic: &str, partition: i32| {
                let partition = TopicPartition::new(topic, partition);
                let verified = shard.and_then(|shard| shard.verify(id, producer, &partition));
                verified.err().unwrap_or(ErrorCode::None)
            };
            result.topic_results = deduplicate_results(result_of(&requested, verify).topic_results);
            return (result, None);
        }
        let add = Add {
            producer,
            partitions: partitions.collect(),
            transaction_version: if of_client { 0 } else { EPOCH_BUMP },
            transactional_id: requested.transactional_id,
        };
        (result, Some(add))
    }

    /// Records the coordinator's `result` for the transaction at index `transaction` in the pending AddPartitionsToTxn
    /// request with ID `gather`. Sends the response once all of the request's transactions have a result.
    pub(super) fn partitions_added(
        &mut self,
        ctx: &mut Ctx,
        gather: u64,
        transaction: usize,
        result: Result<(), ErrorCode>,
    ) {
        let Some(adding) = self.transactions.adding.get_mut(&gather) else { return };
        if let Err(error) = result {
            let error = downgrade_fenced_error(error, adding.reply.version < FENCED_SINCE);
            parts(&mut adding.results[transaction]).for_each(|part| part.partition_error_code = error.code());
        }
        self.maybe_complete_add_partitions(ctx, gather);
    }

    fn maybe_complete_add_partitions(&mut self, ctx: &mut Ctx, gather: u64) {
        let Some(adding) = self.transactions.adding.get_mut(&gather) else { return };
        adding.left -= 1;
        if adding.left > 0 {
            return;
        }
        let Some(PendingAddPartitions { reply, mut results, .. }) = self.transactions.adding.remove(&gather) else {
            return;
        };
        let response = if reply.version < FIRST_BROKER_VERSION {
            let topics = results.pop().map(|result| result.topic_results).unwrap_or_default();
            AddPartitionsToTxnResponse { results_by_topic_v3_and_below: topics, ..Default::default() }
        } else {
            AddPartitionsToTxnResponse { results_by_transaction: results, ..Default::default() }
        };
        self.conns.respond::<AddPartitionsToTxnRequest>(ctx, &reply, &response);
    }
}

fn result_of(
    requested: &AddPartitionsToTxnTransaction,
    error: impl Fn(&str, i32) -> ErrorCode,
) -> AddPartitionsToTxnResult {
    let topics = requested.topics.iter().map(|topic| {
        let part = |&partition_index: &i32| AddPartitionsToTxnPartitionResult {
            partition_index,
            partition_error_code: error(&topic.name, partition_index).code(),
        };
        let results_by_partition = topic.partitions.iter().map(part).collect();
        AddPartitionsToTxnTopicResult { name: topic.name.clone(), results_by_partition }
    });
    AddPartitionsToTxnResult { transactional_id: requested.transactional_id.clone(), topic_results: topics.collect() }
}

/// Returns the AddPartitionsToTxn results with each partition listed once, and without topics that have no partitions
/// (Kafka: `AddPartitionsToTxnResponse.resultForTransaction`).
fn deduplicate_results(results: Vec<AddPartitionsToTxnTopicResult>) -> Vec<AddPartitionsToTxnTopicResult> {
    let mut topics: SortedMap<String, SortedMap<i32, AddPartitionsToTxnPartitionResult>> = SortedMap::new();
    for topic in results.into_iter().filter(|topic| !topic.results_by_partition.is_empty()) {
        let parts = topic.results_by_partition.into_iter().map(|part| (part.partition_index, part));
        topics.entry(topic.name).or_default().extend(parts);
    }
    let result = |(name, parts): (String, SortedMap<_, _>)| AddPartitionsToTxnTopicResult {
        name,
        results_by_partition: parts.into_values().collect(),
    };
    topics.into_iter().map(result).collect()
}

fn parts(result: &mut AddPartitionsToTxnResult) -> impl Iterator<Item = &mut AddPartitionsToTxnPartitionResult> {
    result.topic_results.iter_mut().flat_map(|topic| &mut topic.results_by_partition)
}
