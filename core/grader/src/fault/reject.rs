//! The error response to a request, and the topics that a request names (Kafka: `AbstractRequest.getErrorResponse`).

use bytes::Bytes;
use lab_common::id::Uuid;
use lab_protocol::wire::{
    add_offsets_to_txn::*,
    add_partitions_to_txn::*,
    api::{ApiKey, Request},
    consumer_group_heartbeat::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse},
    create_topics::*,
    end_txn::*,
    error::ErrorCode,
    fetch::{FetchRequest, FetchResponse, FetchableTopicResponse, PartitionData},
    find_coordinator::*,
    frame::{RequestHead, decode_body, response_parts, try_request_parts},
    heartbeat::*,
    init_producer_id::*,
    join_group::*,
    leave_group::*,
    list_groups::*,
    list_offsets::*,
    metadata::*,
    offset_commit::*,
    offset_fetch::*,
    produce::{PartitionProduceResponse, ProduceRequest, ProduceResponse, TopicProduceData, TopicProduceResponse},
    records::Records,
    share_acknowledge::{ShareAcknowledgeRequest, ShareAcknowledgeResponse},
    share_fetch::{ShareFetchRequest, ShareFetchResponse},
    share_group_heartbeat::*,
    streams_group_heartbeat::{StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse},
    sync_group::*,
    txn_offset_commit::*,
};

/// A topic as a request names it: by name, or by ID in newer versions (KIP-516).
pub(crate) type TopicRef = (String, Uuid);

/// Builds a message from the given fields and the defaults of the others.
macro_rules! with {
    ($message:ident { $($field:ident $(: $value:expr)?),* }) => {{
        let mut message = $message::default();
        $(message.$field = with!(@value $field $($value)?);)*
        message
    }};
    (@value $field:ident) => { $field };
    (@value $field:ident $value:expr) => { $value };
}

macro_rules! rejections {
    ($($api:ident: $request:ident => $respond:expr,)* ; $($whole:ident: $whole_request:ident => $response:ident,)*) => {
        /// The APIs for which [`reject`] builds a response.
        pub(crate) const APIS: &[ApiKey] = &[$(ApiKey::$api,)* $(ApiKey::$whole,)*];

        /// Returns the response frame that fails every item of a request, or `None` if the request is malformed.
        pub(crate) fn reject(head: &RequestHead, body: &Bytes, error: ErrorCode) -> Option<Bytes> {
            let version = head.api_version;
            let error_code = error.code();
            Some(match head.api_key {
                $(ApiKey::$api => {
                    response::<$request>(head, &$respond(decode_body::<$request>(version, body).ok()?, error_code))
                })*
                $(ApiKey::$whole => {
                    decode_body::<$whole_request>(version, body).ok()?;
                    response::<$whole_request>(head, &with!($response { error_code }))
                })*
                _ => return None,
            })
        }
    };
}

rejections! {
    Produce: ProduceRequest => produce,
    Fetch: FetchRequest => fetch,
    ListOffsets: ListOffsetsRequest => list_offsets,
    Metadata: MetadataRequest => metadata,
    OffsetCommit: OffsetCommitRequest => offset_commit,
    OffsetFetch: OffsetFetchRequest => offset_fetch,
    FindCoordinator: FindCoordinatorRequest => find_coordinator,
    CreateTopics: CreateTopicsRequest => create_topics,
    AddPartitionsToTxn: AddPartitionsToTxnRequest => add_partitions,
    TxnOffsetCommit: TxnOffsetCommitRequest => txn_offset_commit,
    ;
    JoinGroup: JoinGroupRequest => JoinGroupResponse,
    SyncGroup: SyncGroupRequest => SyncGroupResponse,
    Heartbeat: HeartbeatRequest => HeartbeatResponse,
    LeaveGroup: LeaveGroupRequest => LeaveGroupResponse,
    ListGroups: ListGroupsRequest => ListGroupsResponse,
    ConsumerGroupHeartbeat: ConsumerGroupHeartbeatRequest => ConsumerGroupHeartbeatResponse,
    InitProducerId: InitProducerIdRequest => InitProducerIdResponse,
    AddOffsetsToTxn: AddOffsetsToTxnRequest => AddOffsetsToTxnResponse,
    EndTxn: EndTxnRequest => EndTxnResponse,
    ShareGroupHeartbeat: ShareGroupHeartbeatRequest => ShareGroupHeartbeatResponse,
    ShareFetch: ShareFetchRequest => ShareFetchResponse,
    ShareAcknowledge: ShareAcknowledgeRequest => ShareAcknowledgeResponse,
    StreamsGroupHeartbeat: StreamsGroupHeartbeatRequest => StreamsGroupHeartbeatResponse,
}

/// The APIs that [`topics`] reads.
pub(crate) const WITH_TOPICS: &[ApiKey] = &[
    ApiKey::Produce,
    ApiKey::Fetch,
    ApiKey::ListOffsets,
    ApiKey::Metadata,
    ApiKey::OffsetCommit,
    ApiKey::OffsetFetch,
    ApiKey::CreateTopics,
    ApiKey::AddPartitionsToTxn,
    ApiKey::TxnOffsetCommit,
];

pub(crate) fn topics(head: &RequestHead, body: &Bytes) -> Option<Vec<TopicRef>> {
    let version = head.api_version;
    let named = |name| (name, Uuid::ZERO);
    Some(match head.api_key {
        ApiKey::Produce => {
            map(decode_body::<ProduceRequest>(version, body).ok()?.topic_data, |it| (it.name, it.topic_id))
        }
        ApiKey::Fetch => map(decode_body::<FetchRequest>(version, body).ok()?.topics, |it| (it.topic, it.topic_id)),
        ApiKey::ListOffsets => map(decode_body::<ListOffsetsRequest>(version, body).ok()?.topics, |it| named(it.name)),
        ApiKey::Metadata => {
            let topics = decode_body::<MetadataRequest>(version, body).ok()?.topics?;
            map(topics, |it| (it.name.unwrap_or_default(), it.topic_id))
        }
        ApiKey::OffsetCommit => {
            map(decode_body::<OffsetCommitRequest>(version, body).ok()?.topics, |it| (it.name, it.topic_id))
        }
        ApiKey::OffsetFetch => {
            let request = decode_body::<OffsetFetchRequest>(version, body).ok()?;
            let batched = request.groups.into_iter().flat_map(|group| group.topics.unwrap_or_default());
            let single = request.topics.into_iter().flatten().map(|it| named(it.name));
            batched.map(|it| (it.name, it.topic_id)).chain(single).collect()
        }
        ApiKey::CreateTopics => {
            map(decode_body::<CreateTopicsRequest>(version, body).ok()?.topics, |it| named(it.name))
        }
        ApiKey::AddPartitionsToTxn => {
            map(decode_body::<AddPartitionsToTxnRequest>(version, body).ok()?.v3_and_below_topics, |it| named(it.name))
        }
        ApiKey::TxnOffsetCommit => {
            map(decode_body::<TxnOffsetCommitRequest>(version, body).ok()?.topics, |it| (it.name, it.topic_id))
        }
        _ => return None,
    })
}

/// Encodes the response to the request with this header.
pub(crate) fn response<R: Request>(head: &RequestHead, response: &R::Response) -> Bytes {
    Records::Parts(response_parts::<R>(head.api_version, head.correlation_id, response)).bytes()
}

/// Encodes a changed request under its original header.
pub(crate) fn request<R: Request>(head: &RequestHead, request: &R) -> Option<Bytes> {
    let client_id = head.client_id.as_deref().unwrap_or_default();
    Some(Records::Parts(try_request_parts(head.api_version, head.correlation_id, client_id, request).ok()?).bytes())
}

fn map<A, B>(items: Vec<A>, convert: impl FnMut(A) -> B) -> Vec<B> {
    items.into_iter().map(convert).collect()
}

pub(super) fn produce_topics(topics: Vec<TopicProduceData>, error_code: i16) -> Vec<TopicProduceResponse> {
    map(topics, |it| TopicProduceResponse {
        name: it.name,
        topic_id: it.topic_id,
        partition_responses: map(it.partition_data, |it| {
            with!(PartitionProduceResponse { index: it.index, error_code, base_offset: -1 })
        }),
    })
}

fn produce(request: ProduceRequest, error_code: i16) -> ProduceResponse {
    with!(ProduceResponse { responses: produce_topics(request.topic_data, error_code) })
}

fn fetch(request: FetchRequest, error_code: i16) -> FetchResponse {
    let responses = map(request.topics, |it| FetchableTopicResponse {
        topic: it.topic,
        topic_id: it.topic_id,
        partitions: map(it.partitions, |it| {
            let records = Bytes::new().into();
            with!(PartitionData { partition_index: it.partition, error_code, high_watermark: -1, records })
        }),
    });
    with!(FetchResponse { responses })
}

fn list_offsets(request: ListOffsetsRequest, error_code: i16) -> ListOffsetsResponse {
    let partition = |it: ListOffsetsPartition| {
        with!(ListOffsetsPartitionResponse { partition_index: it.partition_index, error_code })
    };
    let topics =
        map(request.topics, |it| ListOffsetsTopicResponse { name: it.name, partitions: map(it.partitions, partition) });
    with!(ListOffsetsResponse { topics })
}

fn metadata(request: MetadataRequest, error_code: i16) -> MetadataResponse {
    let topics = map(request.topics.unwrap_or_default(), |it| {
        with!(MetadataResponseTopic { name: it.name, topic_id: it.topic_id, error_code })
    });
    with!(MetadataResponse { topics })
}

fn offset_commit(request: OffsetCommitRequest, error_code: i16) -> OffsetCommitResponse {
    let topics = map(request.topics, |it| OffsetCommitResponseTopic {
        name: it.name,
        topic_id: it.topic_id,
        partitions: map(it.partitions, |it| OffsetCommitResponsePartition {
            partition_index: it.partition_index,
            error_code,
        }),
    });
    with!(OffsetCommitResponse { topics })
}

fn offset_fetch(request: OffsetFetchRequest, error_code: i16) -> OffsetFetchResponse {
    let groups = map(request.groups, |it| with!(OffsetFetchResponseGroup { group_id: it.group_id, error_code }));
    let topics = map(request.topics.unwrap_or_default(), |it| OffsetFetchResponseTopic {
        name: it.name,
        partitions: map(it.partition_indexes, |partition_index| {
            with!(OffsetFetchResponsePartition { partition_index, committed_offset: -1, error_code })
        }),
    });
    with!(OffsetFetchResponse { groups, topics, error_code })
}

fn find_coordinator(request: FindCoordinatorRequest, error_code: i16) -> FindCoordinatorResponse {
    let coordinators =
        map(request.coordinator_keys, |key| with!(Coordinator { key, error_code, node_id: -1, port: -1 }));
    with!(FindCoordinatorResponse { coordinators, error_code, node_id: -1, port: -1 })
}

fn create_topics(request: CreateTopicsRequest, error_code: i16) -> CreateTopicsResponse {
    with!(CreateTopicsResponse {
        topics: map(request.topics, |it| with!(CreatableTopicResult { name: it.name, error_code }))
    })
}

fn add_partitions(request: AddPartitionsToTxnRequest, partition_error_code: i16) -> AddPartitionsToTxnResponse {
    let partition = |partition_index| AddPartitionsToTxnPartitionResult { partition_index, partition_error_code };
    let results_by_topic_v3_and_below = map(request.v3_and_below_topics, |it| AddPartitionsToTxnTopicResult {
        name: it.name,
        results_by_partition: map(it.partitions, partition),
    });
    // Later versions, which only brokers send (KIP-890), take the error for the whole request.
    with!(AddPartitionsToTxnResponse { error_code: partition_error_code, results_by_topic_v3_and_below })
}

fn txn_offset_commit(request: TxnOffsetCommitRequest, error_code: i16) -> TxnOffsetCommitResponse {
    let topics = map(request.topics, |it| TxnOffsetCommitResponseTopic {
        name: it.name,
        topic_id: it.topic_id,
        partitions: map(it.partitions, |it| TxnOffsetCommitResponsePartition {
            partition_index: it.partition_index,
            error_code,
        }),
    });
    with!(TxnOffsetCommitResponse { topics })
}

#[cfg(test)]
mod tests {
    use lab_protocol::wire::frame::parse_response;

    use super::*;

    #[test]
    fn an_error_is_encoded_in_every_version() {
        fn check<R: Request>(has_error: impl Fn(R::Response) -> bool, request: impl Fn(i16) -> R) {
            for api_version in R::versions() {
                let head = RequestHead { api_key: R::KEY, api_version, correlation_id: 7, client_id: None };
                let frame =
                    reject(&head, &request(api_version).to_bytes(api_version).unwrap(), ErrorCode::NotCoordinator);
                let (correlation_id, response) = parse_response::<R>(api_version, &frame.unwrap()).unwrap();
                assert!(correlation_id == 7 && has_error(response), "{head:?}");
            }
        }
        check(|it: JoinGroupResponse| it.error_code == 16, |_| JoinGroupRequest::default());
        check(
            |it: OffsetFetchResponse| it.groups.iter().all(|it| it.error_code == 16),
            |version| OffsetFetchRequest { topics: Some(Vec::new()), ..OffsetFetchRequest::for_group(version, "a") },
        );
        check(
            |it: FindCoordinatorResponse| it.into_coordinator().error_code == 16,
            |version| FindCoordinatorRequest::for_key(version, GROUP, "a"),
        );
    }
}
