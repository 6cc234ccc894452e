//! Invariant: a transactional write gets INVALID_TXN_STATE, which is fatal to Kafka Streams, only where Kafka would
//! give it.
//!
//! A leader responds so if it has dropped its record of the pending verification before the coordinator confirms the
//! transaction (KIP-890). Kafka drops it when it appends another batch of the producer (`UnifiedLog.updateProducers`),
//! or reloads the producer state. A slow coordinator is no reason.

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    api::ApiKey,
    batch::BatchHeader,
    error::ErrorCode,
    frame::{decode_body, parse_request, parse_response, peek_correlation_id},
    produce::ProduceRequest,
    txn_offset_commit::TxnOffsetCommitRequest,
};
use lab_server::{
    broker::Broker,
    replica::{PartitionKey, partition::Partition},
    transaction::TRANSACTION_STATE_TOPIC,
};
use lab_storage::disk::MemDisk;

use super::{Exemption, Findings, losses::Losses};

/// The first versions that have TRANSACTION_ABORTABLE. Earlier ones get INVALID_TXN_STATE in its place.
const PRODUCE_VERSION: i16 = 11;
const TXN_OFFSET_COMMIT_VERSION: i16 = 4;

/// The transactional request that each connection of a broker waits for. A broker handles one at a time.
#[derive(Clone, Debug, Default)]
pub(super) struct Verifications(SortedMap<(NodeId, ConnId), Request>);

#[derive(Clone, Debug)]
struct Request {
    api_key: ApiKey,
    version: i16,
    correlation_id: i32,
    writes: Vec<Write>,
}

/// A transactional write, and the state of its replica when the request arrived.
#[derive(Clone, Debug)]
struct Write {
    producer_id: i64,
    key: PartitionKey,
    leader_epoch: i32,
    log_end_offset: i64,
}

impl Write {
    fn to(replica: &Partition, producer_id: i64) -> Self {
        let log_end_offset = replica.log.log_end_offset();
        Self { producer_id, key: replica.key, leader_epoch: replica.leader_epoch(), log_end_offset }
    }

    /// Whether Kafka may have dropped the verification since the request arrived. A replica that was a follower
    /// meanwhile may have reloaded its producer state.
    fn may_be_cleared(&self, replica: &Partition, disk: &MemDisk) -> bool {
        let from = self.log_end_offset;
        let appended = replica.log.read_batches(disk, from, usize::MAX).unwrap_or_default();
        let is_complete = from >= replica.log.local_log_start_offset().max(replica.log.cleaned_to().unwrap_or(0));
        replica.leader_epoch() != self.leader_epoch
            || !is_complete
            || appended.iter().any(|it| it.header.base_offset >= from && it.header.producer_id == self.producer_id)
    }
}

impl Verifications {
    pub(super) fn request(&mut self, (id, broker): (NodeId, &Broker), conn: ConnId, frame: &Bytes, losses: &Losses) {
        let is = |key: ApiKey| frame.starts_with(&key.code().to_be_bytes());
        let is_write = is(ApiKey::Produce) || is(ApiKey::TxnOffsetCommit);
        if !is_write || broker.image().topic(TRANSACTION_STATE_TOPIC).is_none() {
            return;
        }
        let Ok((head, body)) = parse_request(frame) else { return };
        let (api_key, version, correlation_id) = (head.api_key, head.api_version, head.correlation_id);
        let mut writes = Vec::new();
        if api_key == ApiKey::Produce && version >= PRODUCE_VERSION {
            writes = decode_body(version, &body).map_or_else(|_| Vec::new(), |request| produced(broker, &request));
        } else if api_key == ApiKey::TxnOffsetCommit
            && version >= TXN_OFFSET_COMMIT_VERSION
            && let Ok(request) = decode_body::<TxnOffsetCommitRequest>(version, &body)
        {
            let TopicPartition { topic, partition } = losses.offsets_partition(&request.group_id);
            let key = broker.image().topic_id(&topic).map(|topic_id| PartitionKey { topic_id, partition });
            writes.extend(key.and_then(|key| broker.replicas().get(key)).map(|it| Write::to(it, request.producer_id)));
        }
        if !writes.is_empty() {
            self.0.insert((id, conn), Request { api_key, version, correlation_id, writes });
        }
    }

    pub(super) fn response(
        &mut self,
        (id, broker, disk): (NodeId, &Broker, &MemDisk),
        conn: ConnId,
        frame: &Bytes,
        found: &mut Findings,
    ) {
        if self.0.get(&(id, conn)).is_none_or(|request| Some(request.correlation_id) != peek_correlation_id(frame)) {
            return;
        }
        let Some(request) = self.0.remove(&(id, conn)) else { return };
        let rejected = request.rejected(broker, frame);
        for write in request.writes.iter().filter(|write| rejected.contains(&write.key)) {
            let Some(replica) = broker.replicas().get(write.key) else { continue };
            if !found.waive(Exemption::ClearedVerification, write.may_be_cleared(replica, disk)) {
                let detail = format!("{} on {id} gave producer {} INVALID_TXN_STATE", replica.name, write.producer_id);
                found.add("a verified transactional write is appended", detail);
            }
        }
    }

    pub(super) fn closed(&mut self, id: NodeId, conn: ConnId) {
        self.0.remove(&(id, conn));
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.0.retain(|(node, _), _| *node != id);
    }
}

impl Request {
    /// Returns the partitions for which the response `frame` has INVALID_TXN_STATE.
    fn rejected(&self, broker: &Broker, frame: &Bytes) -> Vec<PartitionKey> {
        let error = ErrorCode::InvalidTxnState.code();
        let mut keys = Vec::new();
        if self.api_key == ApiKey::Produce {
            let Ok((_, response)) = parse_response::<ProduceRequest>(self.version, frame) else { return keys };
            for topic in &response.responses {
                let topic_id = broker.image().topic_id(&topic.name).unwrap_or(topic.topic_id);
                let failed = topic.partition_responses.iter().filter(|it| it.error_code == error);
                keys.extend(failed.map(|it| PartitionKey { topic_id, partition: it.index }));
            }
        } else if let Ok((_, response)) = parse_response::<TxnOffsetCommitRequest>(self.version, frame)
            && response.topics.iter().flat_map(|topic| &topic.partitions).any(|it| it.error_code == error)
        {
            keys.extend(self.writes.iter().map(|write| write.key));
        }
        keys
    }
}

/// Returns the transactional writes of `request` to the replicas of `broker`.
fn produced(broker: &Broker, request: &ProduceRequest) -> Vec<Write> {
    let mut writes = Vec::new();
    for topic in request.topic_data.iter().filter(|_| request.transactional_id.is_some()) {
        let topic_id = broker.image().topic_id(&topic.name).unwrap_or(topic.topic_id);
        for data in &topic.partition_data {
            let replica = broker.replicas().get(PartitionKey { topic_id, partition: data.index });
            if let (Some(replica), Ok(header)) = (replica, BatchHeader::decode(&data.records.bytes())) {
                writes.push(Write::to(replica, header.producer_id));
            }
        }
    }
    writes
}
