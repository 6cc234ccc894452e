//! The events of single requests between clients and brokers, from which lessons draw their messages.

use lab_protocol::wire::api::ApiKey;
use lab_runtime::trace::{EventKind, FrameFacts, Names};

use super::{FactType, Value, client, error_name};

events! { event, known;
    "BatchSent": EventKind::BatchSent { partition: p, base_sequence, records, attempt } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        producer: client(event, known),
        sequence: *base_sequence,
        records: *records,
        attempt: *attempt,
    }
    "DupDropped": EventKind::DuplicateRecognized { partition: p, producer_id, base_sequence, base_offset } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        broker: event.node,
        producer_id: *producer_id,
        sequence: *base_sequence,
        offset: *base_offset,
    }
    "ProduceResponse": EventKind::ProduceAnswered { partition: p, base_offset, error } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        broker: event.node,
        offset: *base_offset,
        code: error_name(*error),
    }
    "ConnectRefused": EventKind::ConnectRefused { to } => { client: client(event, known), broker: *to }
    "LeaderLearned": EventKind::LeaderLearned { partition: p, leader, .. } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        client: client(event, known),
        leader: *leader,
    }
    "Request": EventKind::Sent(frame) if !frame.response && is_traced(frame) => {
        api: ApiKey::from_code(frame.api_key).map(ApiKey::name),
        client: known.view.known(frame.from).map(|(_, name)| name),
        broker: frame.to,
    }
    "Response": EventKind::Sent(frame) if frame.response && is_traced(frame) => {
        api: ApiKey::from_code(frame.api_key).map(ApiKey::name),
        client: known.view.known(frame.to).map(|(_, name)| name),
        broker: frame.from,
    }
}

/// Whether the frame belongs to a client's start or to a rebalance. Other requests are too frequent to keep, or have
/// events of their own.
fn is_traced(frame: &FrameFacts) -> bool {
    use ApiKey::{FindCoordinator, InitProducerId, JoinGroup, LeaveGroup, Metadata, SyncGroup};
    let api = ApiKey::from_code(frame.api_key);
    matches!(api, Some(Metadata | FindCoordinator | InitProducerId | JoinGroup | SyncGroup | LeaveGroup))
}
