//! The response that fails every item of a request, with the error where a broker puts it.

use bytes::Bytes;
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
    produce::{PartitionProduceResponse, ProduceRequest, ProduceResponse, TopicProduceResponse},
    records::Records,
    share_acknowledge::{
        PartitionData as AcknowledgedPartition, ShareAcknowledgeRequest, ShareAcknowledgeResponse,
        ShareAcknowledgeTopicResponse,
    },
    share_fetch::{
        LeaderIdAndEpoch, PartitionData as SharePartition, ShareFetchRequest, ShareFetchResponse,
        ShareFetchableTopicResponse,
    },
    share_group_heartbeat::*,
    streams_group_heartbeat::{StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse},
    sync_group::*,
    txn_offset_commit::*,
};

use super::errors;

/// The first OffsetFetch version with an error for the whole group.
const GROUP_ERROR_SINCE: i16 = 2;
/// The first JoinGroup version in which the protocol name is null if there is none.
const NULL_PROTOCOL_SINCE: i16 = 7;
/// The first Metadata version in which a topic may have an ID and no name.
const NULL_NAME_SINCE: i16 = 12;
const NO_LEADER: LeaderIdAndEpoch = LeaderIdAndEpoch { leader_id: -1, leader_epoch: -1 };

/// An error, as a broker gives it to one request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Failure {
    pub version: i16,
    pub error: ErrorCode,
    /// The code to send, which is that of an older error if the version does not have `error`.
    pub code: i16,
    pub is_request_wide: bool,
}

impl Failure {
    pub(super) fn new(head: &RequestHead, error: ErrorCode) -> Self {
        let version = head.api_version;
        let code = errors::for_version(head.api_key, version, error).code();
        Self { version, error, code, is_request_wide: errors::is_request_wide(head.api_key, error) }
    }
}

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
        ///
        /// The response needs no broker, so one to Metadata lists none. It is also not the response to a request that
        /// has taken effect, or has advanced a share session. `plan.rs` edits the broker's response for those.
        pub(crate) fn reject(head: &RequestHead, body: &Bytes, error: ErrorCode) -> Option<Bytes> {
            let version = head.api_version;
            let failure = Failure::new(head, error);
            Some(match head.api_key {
                $(ApiKey::$api => {
                    response::<$request>(head, &$respond(decode_body::<$request>(version, body).ok()?, failure))
                })*
                $(ApiKey::$whole => {
                    decode_body::<$whole_request>(version, body).ok()?;
                    response::<$whole_request>(head, &with!($response { error_code: failure.code }))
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
    JoinGroup: JoinGroupRequest => join_group,
    LeaveGroup: LeaveGroupRequest => leave_group,
    InitProducerId: InitProducerIdRequest => init_producer_id,
    ShareFetch: ShareFetchRequest => share_fetch,
    ShareAcknowledge: ShareAcknowledgeRequest => share_acknowledge,
    ;
    SyncGroup: SyncGroupRequest => SyncGroupResponse,
    Heartbeat: HeartbeatRequest => HeartbeatResponse,
    ListGroups: ListGroupsRequest => ListGroupsResponse,
    ConsumerGroupHeartbeat: ConsumerGroupHeartbeatRequest => ConsumerGroupHeartbeatResponse,
    AddOffsetsToTxn: AddOffsetsToTxnRequest => AddOffsetsToTxnResponse,
    EndTxn: EndTxnRequest => EndTxnResponse,
    ShareGroupHeartbeat: ShareGroupHeartbeatRequest => ShareGroupHeartbeatResponse,
    StreamsGroupHeartbeat: StreamsGroupHeartbeatRequest => StreamsGroupHeartbeatResponse,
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

pub(super) fn produce(request: ProduceRequest, failure: Failure) -> ProduceResponse {
    let responses = map(request.topic_data, |it| TopicProduceResponse {
        name: it.name,
        topic_id: it.topic_id,
        partition_responses: map(it.partition_data, |it| {
            with!(PartitionProduceResponse { index: it.index, error_code: failure.code, base_offset: -1 })
        }),
    });
    with!(ProduceResponse { responses })
}

pub(super) fn fetch(request: FetchRequest, failure: Failure) -> FetchResponse {
    let error_code = failure.code;
    if failure.is_request_wide {
        return with!(FetchResponse { error_code });
    }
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

pub(super) fn list_offsets(request: ListOffsetsRequest, failure: Failure) -> ListOffsetsResponse {
    let partition = |it: ListOffsetsPartition| {
        with!(ListOffsetsPartitionResponse { partition_index: it.partition_index, error_code: failure.code })
    };
    let topics =
        map(request.topics, |it| ListOffsetsTopicResponse { name: it.name, partitions: map(it.partitions, partition) });
    with!(ListOffsetsResponse { topics })
}

pub(super) fn metadata(request: MetadataRequest, failure: Failure) -> MetadataResponse {
    let topics = map(request.topics.unwrap_or_default(), |it| {
        let name = it.name.or_else(|| (failure.version < NULL_NAME_SINCE).then(String::new));
        with!(MetadataResponseTopic { name, topic_id: it.topic_id, error_code: failure.code })
    });
    with!(MetadataResponse { topics })
}

pub(super) fn offset_commit(request: OffsetCommitRequest, failure: Failure) -> OffsetCommitResponse {
    let topics = map(request.topics, |it| OffsetCommitResponseTopic {
        name: it.name,
        topic_id: it.topic_id,
        partitions: map(it.partitions, |it| OffsetCommitResponsePartition {
            partition_index: it.partition_index,
            error_code: failure.code,
        }),
    });
    with!(OffsetCommitResponse { topics })
}

fn offset_fetch(request: OffsetFetchRequest, failure: Failure) -> OffsetFetchResponse {
    if failure.is_request_wide && failure.version >= GROUP_ERROR_SINCE {
        let error_code = failure.code;
        let groups = map(request.groups, |it| with!(OffsetFetchResponseGroup { group_id: it.group_id, error_code }));
        return with!(OffsetFetchResponse { groups, error_code });
    }
    let groups = map(request.groups, |group| {
        let topics = map(group.topics.unwrap_or_default(), |it| OffsetFetchResponseTopics {
            name: it.name,
            topic_id: it.topic_id,
            partitions: map(it.partition_indexes, |index| batched_offset(index, failure)),
        });
        with!(OffsetFetchResponseGroup { group_id: group.group_id, topics })
    });
    let topics = map(request.topics.unwrap_or_default(), |it| OffsetFetchResponseTopic {
        name: it.name,
        partitions: map(it.partition_indexes, |index| unbatched_offset(index, failure)),
    });
    with!(OffsetFetchResponse { groups, topics })
}

/// Returns a failed partition of an OffsetFetch response for one group.
pub(super) fn unbatched_offset(partition_index: i32, failure: Failure) -> OffsetFetchResponsePartition {
    with!(OffsetFetchResponsePartition { partition_index, committed_offset: -1, error_code: failure.code })
}

/// Returns a failed partition of an OffsetFetch response for several groups (KIP-709).
pub(super) fn batched_offset(partition_index: i32, failure: Failure) -> OffsetFetchResponsePartitions {
    with!(OffsetFetchResponsePartitions { partition_index, committed_offset: -1, error_code: failure.code })
}

fn find_coordinator(request: FindCoordinatorRequest, failure: Failure) -> FindCoordinatorResponse {
    let error_code = failure.code;
    let coordinators =
        map(request.coordinator_keys, |key| with!(Coordinator { key, error_code, node_id: -1, port: -1 }));
    with!(FindCoordinatorResponse { coordinators, error_code, node_id: -1, port: -1 })
}

pub(super) fn create_topics(request: CreateTopicsRequest, failure: Failure) -> CreateTopicsResponse {
    let topics = map(request.topics, |it| {
        with!(CreatableTopicResult { name: it.name, error_code: failure.code, error_message: None })
    });
    with!(CreateTopicsResponse { topics })
}

pub(super) fn add_partitions(request: AddPartitionsToTxnRequest, failure: Failure) -> AddPartitionsToTxnResponse {
    let partition =
        |partition_index| AddPartitionsToTxnPartitionResult { partition_index, partition_error_code: failure.code };
    let topic = |it: AddPartitionsToTxnTopic| AddPartitionsToTxnTopicResult {
        name: it.name,
        results_by_partition: map(it.partitions, partition),
    };
    let results_by_topic_v3_and_below = map(request.v3_and_below_topics, topic);
    // In the versions that only brokers send (KIP-890), no other error is for all of the request's transactions.
    if failure.error == ErrorCode::ClusterAuthorizationFailed {
        return with!(AddPartitionsToTxnResponse { error_code: failure.code, results_by_topic_v3_and_below });
    }
    let results_by_transaction = map(request.transactions, |it| AddPartitionsToTxnResult {
        transactional_id: it.transactional_id,
        topic_results: map(it.topics, topic),
    });
    with!(AddPartitionsToTxnResponse { results_by_transaction, results_by_topic_v3_and_below })
}

pub(super) fn txn_offset_commit(request: TxnOffsetCommitRequest, failure: Failure) -> TxnOffsetCommitResponse {
    let topics = map(request.topics, |it| TxnOffsetCommitResponseTopic {
        name: it.name,
        topic_id: it.topic_id,
        partitions: map(it.partitions, |it| TxnOffsetCommitResponsePartition {
            partition_index: it.partition_index,
            error_code: failure.code,
        }),
    });
    with!(TxnOffsetCommitResponse { topics })
}

fn join_group(request: JoinGroupRequest, failure: Failure) -> JoinGroupResponse {
    let protocol_name = (failure.version < NULL_PROTOCOL_SINCE).then(String::new);
    with!(JoinGroupResponse { error_code: failure.code, protocol_name, member_id: request.member_id })
}

fn leave_group(request: LeaveGroupRequest, failure: Failure) -> LeaveGroupResponse {
    // Only versions with a list of members (KIP-345) have an error for each.
    if failure.is_request_wide || request.members.is_empty() {
        return with!(LeaveGroupResponse { error_code: failure.code });
    }
    let members = map(request.members, |it| MemberResponse {
        member_id: it.member_id,
        group_instance_id: it.group_instance_id,
        error_code: failure.code,
    });
    with!(LeaveGroupResponse { members })
}

fn init_producer_id(_: InitProducerIdRequest, failure: Failure) -> InitProducerIdResponse {
    with!(InitProducerIdResponse { error_code: failure.code, producer_epoch: -1 })
}

/// Whether the error of a partition in a ShareFetch request fails its acknowledgements.
pub(super) fn fails_acknowledgements(failure: Failure) -> bool {
    failure.error != ErrorCode::CorruptMessage
}

/// Whether the error of a partition in a ShareFetch request keeps it from acquiring records.
pub(super) fn fails_acquisition(failure: Failure) -> bool {
    failure.error != ErrorCode::InvalidRecordState
}

pub(super) fn share_fetch(request: ShareFetchRequest, failure: Failure) -> ShareFetchResponse {
    if failure.is_request_wide {
        return with!(ShareFetchResponse { error_code: failure.code });
    }
    let code_if = |fails| if fails { failure.code } else { 0 };
    let mut responses = map(request.topics, |topic| {
        let mut partitions = map(topic.partitions, |it| SharePartition {
            partition_index: it.partition_index,
            error_code: code_if(fails_acquisition(failure)),
            acknowledge_error_code: code_if(fails_acknowledgements(failure) && !it.acknowledgement_batches.is_empty()),
            current_leader: NO_LEADER,
            records: Bytes::new().into(),
            ..Default::default()
        });
        partitions.retain(|it| it.error_code != 0 || it.acknowledge_error_code != 0);
        ShareFetchableTopicResponse { topic_id: topic.topic_id, partitions }
    });
    responses.retain(|topic| !topic.partitions.is_empty());
    with!(ShareFetchResponse { responses })
}

pub(super) fn share_acknowledge(request: ShareAcknowledgeRequest, failure: Failure) -> ShareAcknowledgeResponse {
    let error_code = failure.code;
    if failure.is_request_wide {
        return with!(ShareAcknowledgeResponse { error_code });
    }
    let responses = map(request.topics, |it| ShareAcknowledgeTopicResponse {
        topic_id: it.topic_id,
        partitions: map(it.partitions, |it| {
            with!(AcknowledgedPartition { partition_index: it.partition_index, error_code, current_leader: NO_LEADER })
        }),
    });
    with!(ShareAcknowledgeResponse { responses })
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
