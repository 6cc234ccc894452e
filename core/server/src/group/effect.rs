//! The group coordinator's effects (responses for the broker to send) and its continuations for completed writes.

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_protocol::wire::{
    alter_share_group_offsets::AlterShareGroupOffsetsResponse,
    consumer_group_heartbeat::ConsumerGroupHeartbeatResponse,
    create_topics::CreatableTopic,
    delete_groups::{DeletableGroupResult, DeleteGroupsResponse},
    delete_share_group_offsets::DeleteShareGroupOffsetsResponse,
    error::ErrorCode,
    heartbeat::HeartbeatResponse,
    join_group::JoinGroupResponse,
    leave_group::LeaveGroupResponse,
    offset_commit::OffsetCommitResponse,
    offset_delete::OffsetDeleteResponse,
    offset_fetch::{OffsetFetchResponse, OffsetFetchResponseGroup},
    share_group_heartbeat::ShareGroupHeartbeatResponse,
    streams_group_heartbeat::StreamsGroupHeartbeatResponse,
    sync_group::SyncGroupResponse,
    txn_offset_commit::TxnOffsetCommitResponse,
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::MarkerPart;
pub(crate) use super::modern::share_offsets::StateCall;

#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "effects are consumed within the input that causes them")]
pub enum Effect {
    Answer(Reply, GroupResponse),
    /// The results for some of the groups in a DeleteGroups or OffsetFetch request, with the id of the pending response
    /// that collects them.
    Gathered(u64, Part),
    /// The result of writing a transaction marker to a `__consumer_offsets` partition.
    Marked(MarkerPart, Result<(), ErrorCode>),
    /// A call to the share coordinator, whose results the broker passes back.
    ShareState(Box<StateCall>),
}

/// A complete response to one of the group APIs.
#[derive(Clone, Debug, PartialEq)]
pub enum GroupResponse {
    Join(JoinGroupResponse),
    Sync(SyncGroupResponse),
    Heartbeat(HeartbeatResponse),
    Leave(LeaveGroupResponse),
    OffsetCommit(OffsetCommitResponse),
    TxnOffsetCommit(TxnOffsetCommitResponse),
    OffsetFetch(OffsetFetchResponse),
    OffsetDelete(OffsetDeleteResponse),
    DeleteGroups(DeleteGroupsResponse),
    ConsumerHeartbeat(ConsumerGroupHeartbeatResponse),
    ShareHeartbeat(ShareGroupHeartbeatResponse),
    AlterShareOffsets(AlterShareGroupOffsetsResponse),
    DeleteShareOffsets(DeleteShareGroupOffsetsResponse),
    /// The response, and the internal topics that the broker must create for the group.
    StreamsHeartbeat(StreamsGroupHeartbeatResponse, Vec<CreatableTopic>),
}

/// The action that the group coordinator takes once a write to `__consumer_offsets` has reached all in-sync replicas,
/// or has failed.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "most continuations hold a response")]
pub enum Continuation {
    /// Do nothing when the write to `__consumer_offsets` completes, because no request is waiting for it.
    Nothing,
    /// Send this response once the coordinator's write has completed. If the write failed, send it as an error response
    /// instead.
    Answer(Reply, GroupResponse),
    /// Remove the newly created `group` from memory if the write of its first record failed. Nothing is done on
    /// success.
    NewGroup { group: String },
    /// Send each member its partition assignment in the SyncGroup response. If the write of the assignment failed,
    /// start a new rebalance instead.
    Assignment { group: String, generation: i32, assignments: BTreeMap<String, Bytes> },
    /// Respond to the JoinGroup request of a static member that rejoined under a new member id without a rebalance
    /// (KIP-345).
    StaticRejoin(Box<StaticRejoin>),
    /// Add the results for some groups (`part`) to a DeleteGroups or OffsetFetch response that is still being
    /// assembled. `gather` identifies that response.
    Part { gather: u64, part: Part },
    /// Tell the broker whether a transaction marker was written, so that it can respond to WriteTxnMarkers.
    Marked(MarkerPart),
    /// Call the share coordinator if the write succeeded, and run the other continuation in any case.
    ShareState(Box<(StateCall, Self)>),
}

#[derive(Clone, Debug)]
pub struct StaticRejoin {
    pub group: String,
    pub instance_id: String,
    pub old_member_id: String,
    pub new_member_id: String,
    pub old_leader: Option<String>,
    pub old_protocols: Vec<(String, Bytes)>,
    pub old_rebalance_timeout_ms: i32,
    pub old_session_timeout_ms: i32,
}

/// The results for some of the groups in a DeleteGroups or OffsetFetch request. The groups may belong to different
/// `__consumer_offsets` partitions, so the response is assembled from such parts.
#[derive(Clone, Debug)]
pub enum Part {
    Deleted(Vec<DeletableGroupResult>),
    Fetched(OffsetFetchResponseGroup),
}

macro_rules! answers {
    ($($variant:ident($response:ident);)*) => {
        $(impl From<$response> for GroupResponse {
            fn from(response: $response) -> Self {
                Self::$variant(response)
            }
        })*
    };
}

answers! {
    Join(JoinGroupResponse);
    Sync(SyncGroupResponse);
    Heartbeat(HeartbeatResponse);
    Leave(LeaveGroupResponse);
    OffsetCommit(OffsetCommitResponse);
    TxnOffsetCommit(TxnOffsetCommitResponse);
    OffsetFetch(OffsetFetchResponse);
    OffsetDelete(OffsetDeleteResponse);
    DeleteGroups(DeleteGroupsResponse);
    ConsumerHeartbeat(ConsumerGroupHeartbeatResponse);
    ShareHeartbeat(ShareGroupHeartbeatResponse);
    AlterShareOffsets(AlterShareGroupOffsetsResponse);
    DeleteShareOffsets(DeleteShareGroupOffsetsResponse);
}

impl GroupResponse {
    /// Returns this response changed to report `error`. In an offset commit response, a partition that already has an
    /// error keeps it.
    pub(crate) fn with_error(self, error: ErrorCode) -> Self {
        let error_code = error.code();
        match self {
            Self::Join(_) => JoinGroupResponse { error_code, ..Default::default() }.into(),
            Self::Sync(_) => SyncGroupResponse { error_code, ..Default::default() }.into(),
            Self::Heartbeat(_) => HeartbeatResponse { error_code, ..Default::default() }.into(),
            Self::Leave(_) => LeaveGroupResponse { error_code, ..Default::default() }.into(),
            Self::OffsetCommit(mut response) => {
                for part in response.topics.iter_mut().flat_map(|t| &mut t.partitions) {
                    // A partition that was already rejected keeps its own error.
                    if part.error_code == 0 {
                        part.error_code = error_code;
                    }
                }
                response.into()
            }
            Self::TxnOffsetCommit(mut response) => {
                for part in response.topics.iter_mut().flat_map(|t| &mut t.partitions) {
                    if part.error_code == 0 {
                        part.error_code = error_code;
                    }
                }
                response.into()
            }
            Self::OffsetFetch(mut response) => {
                response.error_code = error_code;
                response.into()
            }
            Self::OffsetDelete(_) => OffsetDeleteResponse { error_code, ..Default::default() }.into(),
            Self::ConsumerHeartbeat(_) => ConsumerGroupHeartbeatResponse { error_code, ..Default::default() }.into(),
            Self::ShareHeartbeat(_) => ShareGroupHeartbeatResponse { error_code, ..Default::default() }.into(),
            Self::StreamsHeartbeat(..) => {
                Self::StreamsHeartbeat(StreamsGroupHeartbeatResponse { error_code, ..Default::default() }, Vec::new())
            }
            Self::AlterShareOffsets(_) => AlterShareGroupOffsetsResponse { error_code, ..Default::default() }.into(),
            Self::DeleteShareOffsets(_) => DeleteShareGroupOffsetsResponse { error_code, ..Default::default() }.into(),
            Self::DeleteGroups(mut response) => {
                response.results.iter_mut().for_each(|r| r.error_code = error_code);
                response.into()
            }
        }
    }
}

impl Continuation {
    /// Changes the response that this continuation sends, if any, to report `error`.
    pub(super) fn with_error(self, error: ErrorCode) -> Self {
        match self {
            Self::Answer(reply, response) => Self::Answer(reply, response.with_error(error)),
            Self::Part { gather, part } => Self::Part { gather, part: part.with_error(error) },
            other => other,
        }
    }

    /// Returns the effect that sends this continuation's response, if it has one.
    pub(super) fn into_effect(self, ctx: &Ctx) -> Option<Effect> {
        match self {
            Self::Answer(reply, response) => Some(Effect::Answer(Reply { cause: ctx.out.cause(), ..reply }, response)),
            Self::Part { gather, part } => Some(Effect::Gathered(gather, part)),
            _ => None,
        }
    }
}

impl Part {
    pub(crate) fn with_error(self, error: ErrorCode) -> Self {
        match self {
            Self::Deleted(mut results) => {
                results.iter_mut().for_each(|r| r.error_code = error.code());
                Self::Deleted(results)
            }
            Self::Fetched(group) => Self::Fetched(OffsetFetchResponseGroup {
                group_id: group.group_id,
                error_code: error.code(),
                ..Default::default()
            }),
        }
    }
}
