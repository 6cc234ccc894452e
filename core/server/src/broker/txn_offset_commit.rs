//! TxnOffsetCommit: commits a group's offsets as part of a transaction (`KafkaApis.handleTxnOffsetCommitRequest`).

use lab_common::{id::TopicPartition, order::Order};
use lab_protocol::{
    authorize::Resource,
    wire::{
        batch::NO_SEQUENCE,
        error::ErrorCode,
        txn_offset_commit::{
            TxnOffsetCommitRequest, TxnOffsetCommitRequestTopic, TxnOffsetCommitResponse,
            TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
        },
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{
    Broker,
    api::{Api, Guarded},
    verification::{PendingWrite, SupportedOperation, Verification},
};
use crate::{group::OFFSETS_TOPIC, metadata::image::TopicImage, replica::PartitionKey, transaction::Producer};

/// The first version that identifies topics by ID (KIP-1319).
const BY_ID_SINCE: i16 = 6;

impl Api for TxnOffsetCommitRequest {
    fn handle(mut self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        for topic in &mut self.topics {
            broker.resolve(reply.version >= BY_ID_SINCE, &mut topic.name, &mut topic.topic_id);
        }
        let access = broker.access(&reply).quietly();
        if access.may(Resource::Group(&self.group_id)) {
            normalize_topics(&mut self, |name| broker.image.topic(name).filter(|_| access.may(Resource::Topic(name))));
        }
        let response = broker.check_offsets(&reply, &self);
        let is_rejected = |topic: &TxnOffsetCommitResponseTopic| topic.partitions.iter().all(|p| p.error_code != 0);
        if response.topics.iter().all(is_rejected) {
            return broker.conns.respond::<Self>(ctx, &reply, &response);
        }
        let supports = match reply.version {
            ..=3 => SupportedOperation::Neither,
            4 => SupportedOperation::AbortableErrors,
            _ => SupportedOperation::ImplicitPartitions,
        };
        let producer = Producer { id: self.producer_id, epoch: self.producer_epoch };
        match broker.verify_offsets(&self.group_id, producer, supports) {
            Err(error) => broker.offset_commit_verified(ctx, reply, &self, Err(error)),
            Ok(None) => broker.groups.txn_offset_commit(ctx, &broker.image, reply, &self, response, None),
            Ok(Some((guard, partition))) => {
                let verification = Verification {
                    transactional_id: self.transactional_id.clone(),
                    producer,
                    supports,
                    partitions: vec![partition],
                    then: PendingWrite::OffsetCommit(reply, Box::new(self), guard),
                };
                broker.verify(ctx, verification);
            }
        }
    }
}

impl Guarded for TxnOffsetCommitRequest {
    fn needs(&self, _version: i16) -> Option<Resource<'_>> {
        Some(Resource::TransactionalId(&self.transactional_id))
    }

    fn reject(&self, _version: i16, error: ErrorCode) -> TxnOffsetCommitResponse {
        build_response(self, |_, _| error)
    }
}

/// Reorders the topics and partitions of a TxnOffsetCommit request, so that the response lists them in the same order
/// as Kafka (`KafkaApis.handleTxnOffsetCommitRequest`).
///
/// `find` looks up a topic that exists and is authorized. Such a topic is dropped if it lists no partitions. If the
/// request names any other topic or an unknown partition, repeated topics are merged, and each topic's unknown
/// partitions move to the front.
fn normalize_topics<'a>(request: &mut TxnOffsetCommitRequest, find: impl Fn(&str) -> Option<&'a TopicImage>) {
    request.topics.retain(|topic| !topic.partitions.is_empty() || find(&topic.name).is_none());
    let is_there = |topic: &TxnOffsetCommitRequestTopic| {
        let known = find(&topic.name);
        known.is_some_and(|known| topic.partitions.iter().all(|p| known.partitions.contains_key(&p.partition_index)))
    };
    if request.topics.iter().all(is_there) {
        return;
    }
    let mut topics: Vec<TxnOffsetCommitRequestTopic> = Vec::new();
    for topic in request.topics.drain(..) {
        match topics.iter_mut().find(|known| (&known.name, known.topic_id) == (&topic.name, topic.topic_id)) {
            Some(known) => known.partitions.extend(topic.partitions),
            None => topics.push(topic),
        }
    }
    for topic in &mut topics {
        let known = find(&topic.name);
        topic.partitions.order_by_key(|p| known.is_some_and(|known| known.partitions.contains_key(&p.partition_index)));
    }
    request.topics = topics;
}

fn build_response(request: &TxnOffsetCommitRequest, error: impl Fn(&str, i32) -> ErrorCode) -> TxnOffsetCommitResponse {
    let topics = request.topics.iter().map(|topic| {
        let partition = |partition_index| TxnOffsetCommitResponsePartition {
            partition_index,
            error_code: error(&topic.name, partition_index).code(),
        };
        let partitions = topic.partitions.iter().map(|p| partition(p.partition_index)).collect();
        TxnOffsetCommitResponseTopic { name: topic.name.clone(), topic_id: topic.topic_id, partitions }
    });
    TxnOffsetCommitResponse { topics: topics.collect(), ..Default::default() }
}

impl Broker {
    /// Decides whether a transactional offset commit needs verification by the transaction coordinator. Only a
    /// transaction's first write to the group's `__consumer_offsets` partition does.
    ///
    /// If so, returns the verification guard for the later append, and the partition. Returns `Ok(None)` if not, or if
    /// this broker is not the group's coordinator. Fails if the producer epoch is stale.
    fn verify_offsets(
        &mut self,
        group_id: &str,
        producer: Producer,
        supports: SupportedOperation,
    ) -> Result<Option<(u64, TopicPartition)>, ErrorCode> {
        let partition = self.groups.partition_for(&self.image, group_id);
        let is_coordinator = self.groups.runtime.active(partition).is_ok();
        let Some(topic_id) =
            self.image.topic_id(OFFSETS_TOPIC).filter(|_| is_coordinator && self.requires_verification(supports))
        else {
            return Ok(None);
        };
        let key = PartitionKey { topic_id, partition };
        if self.replicas.is_stale_producer_epoch(key, producer.id, producer.epoch) {
            return Err(ErrorCode::InvalidProducerEpoch);
        }
        let first = (producer.id, producer.epoch, NO_SEQUENCE);
        Ok(self.replicas.verify_transaction(key, first, supports == SupportedOperation::ImplicitPartitions))
    }

    fn check_offsets(&self, reply: &Reply, request: &TxnOffsetCommitRequest) -> TxnOffsetCommitResponse {
        let group = Resource::Group(&request.group_id);
        let of_all = (!self.may(reply, group)).then(|| group.denied());
        build_response(request, |topic, partition| match of_all {
            Some(error) => error,
            None if reply.version >= BY_ID_SINCE && topic.is_empty() => ErrorCode::UnknownTopicId,
            None if !self.may(reply, Resource::Topic(topic)) => ErrorCode::TopicAuthorizationFailed,
            None if self.image.topic(topic).is_some_and(|topic| topic.partitions.contains_key(&partition)) => {
                // An empty group ID is rejected whichever broker is its coordinator.
                if request.group_id.is_empty() { ErrorCode::InvalidGroupId } else { ErrorCode::None }
            }
            None => ErrorCode::UnknownTopicOrPartition,
        })
    }

    /// Resumes a TxnOffsetCommit request after verifying that the group's offsets partition is in the producer's
    /// transaction.
    ///
    /// On success, `verified` is the verification guard that permits the append, and is passed to the group
    /// coordinator. An error is sent to the client.
    pub(super) fn offset_commit_verified(
        &mut self,
        ctx: &mut Ctx,
        reply: Reply,
        request: &TxnOffsetCommitRequest,
        verified: Result<u64, ErrorCode>,
    ) {
        ctx.out.because(reply.cause);
        match verified {
            Ok(guard) => {
                let response = self.check_offsets(&reply, request);
                self.groups.txn_offset_commit(ctx, &self.image, reply, request, response, Some(guard));
            }
            Err(error) => {
                // Older clients retry this error without looking up the coordinator again (`GroupCoordinatorService`).
                let error =
                    if error == ErrorCode::NetworkException { ErrorCode::CoordinatorLoadInProgress } else { error };
                let mut response = self.check_offsets(&reply, request);
                let fine =
                    response.topics.iter_mut().flat_map(|topic| &mut topic.partitions).filter(|p| p.error_code == 0);
                fine.for_each(|partition| partition.error_code = error.code());
                self.conns.respond::<TxnOffsetCommitRequest>(ctx, &reply, &response);
            }
        }
    }
}
