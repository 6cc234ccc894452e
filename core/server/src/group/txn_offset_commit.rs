//! TxnOffsetCommit and transaction markers in `__consumer_offsets`. Transactional offsets stay pending, separate from
//! committed offsets, until their transaction commits (KIP-98, KIP-447;
//! `OffsetMetadataManager.commitTransactionalOffset`, `replayEndTransactionMarker`).

use lab_common::{
    id::{ConnId, TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_protocol::release::Release;
use lab_protocol::wire::{
    batch::EndMarker,
    error::ErrorCode,
    group_records::{OffsetCommitKey, OffsetCommitValue},
    txn_offset_commit::{TxnOffsetCommitRequest, TxnOffsetCommitResponse},
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{
    Continuation, Effect, Env, GroupCoordinator, GroupResponse,
    classic::{ClassicGroup, State},
    offset_commit,
    record::GroupRecord,
    shard::Shard,
};
use crate::{coordinator::WriteKind, metadata::image::MetadataImage};

/// The first version whose sender knows GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319).
const SPECIFIC_ERRORS_SINCE: i16 = 6;

/// Identifies the write of one commit or abort marker to one partition, as part of a pending WriteTxnMarkers request.
/// `conn` is the connection on which the request arrived, and `part` is the index of this write within the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MarkerPart {
    pub conn: ConnId,
    pub part: usize,
}

impl GroupCoordinator {
    /// Handles TxnOffsetCommit. `response` must have one entry per requested partition, in request order, and entries
    /// that already hold an error are skipped.
    ///
    /// `guard` is set if the transaction coordinator has confirmed that the group's `__consumer_offsets` partition is
    /// in the transaction.
    pub(crate) fn txn_offset_commit(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        reply: Reply,
        request: &TxnOffsetCommitRequest,
        response: TxnOffsetCommitResponse,
        guard: Option<u64>,
    ) {
        let partition = self.runtime.partition_for(image, &request.group_id);
        let again = reply.clone();
        let rejected = GroupResponse::from(response.clone());
        let step = |shard: &mut Shard, env: &mut Env| shard.txn_offset_commit(env, reply, request, response, guard);
        if let Err(error) = self.runtime.serve(ctx, image, partition, step) {
            self.respond(ctx, again, rejected.with_error(error));
        }
    }

    /// Commits or aborts a transaction's pending offsets by writing the marker to `partition` of `__consumer_offsets`
    /// (`completeTransaction`). The result arrives later as an `Effect::Marked`, which carries `part` to identify this
    /// write.
    pub(crate) fn complete_transaction(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        partition: i32,
        (marker, transaction_version): (EndMarker, i8),
        part: MarkerPart,
    ) {
        let within = WriteKind::End { marker, transaction_version };
        let step = |_: &mut Shard, env: &mut Env| env.append_within(within, Vec::new(), Continuation::Marked(part));
        if let Err(error) = self.runtime.serve(ctx, image, partition, step) {
            self.runtime.emit(Effect::Marked(part, Err(error)));
        }
    }
}

impl Shard {
    fn txn_offset_commit(
        &mut self,
        env: &mut Env,
        reply: Reply,
        request: &TxnOffsetCommitRequest,
        mut response: TxnOffsetCommitResponse,
        guard: Option<u64>,
    ) {
        let checked = match self.modern.get(&request.group_id) {
            Some(group) => group.check_txn_offset_commit(request, &response),
            None => self.check_txn_offset_commit(request),
        };
        if let Err(mut error) = checked {
            let is_missing = error == ErrorCode::GroupIdNotFound && !self.modern.contains_key(&request.group_id);
            if reply.version < SPECIFIC_ERRORS_SINCE && (is_missing || error == ErrorCode::StaleMemberEpoch) {
                error = ErrorCode::IllegalGeneration;
            }
            return env.respond(reply, GroupResponse::from(response).with_error(error));
        }
        let now_ms = env.ctx.now.wall_ms;
        let mut records = Vec::new();
        for (topic, result) in request.topics.iter().zip(&mut response.topics) {
            for (part, result) in topic.partitions.iter().zip(&mut result.partitions) {
                if result.error_code != 0 {
                    continue;
                }
                if offset_commit::is_too_large(env.config, part.committed_metadata.as_deref()) {
                    result.error_code = ErrorCode::OffsetMetadataTooLarge.code();
                    continue;
                }
                let key = OffsetCommitKey {
                    group: request.group_id.clone(),
                    topic: topic.name.clone(),
                    partition: part.partition_index,
                };
                let value = OffsetCommitValue {
                    offset: part.committed_offset,
                    leader_epoch: part.committed_leader_epoch,
                    metadata: part.committed_metadata.clone().unwrap_or_default(),
                    commit_timestamp: now_ms,
                    topic_id: if env.config.release < Release::Kafka4_4 { Uuid::ZERO } else { topic.topic_id },
                    ..Default::default()
                };
                records.push(GroupRecord::Offset(key, Some(value)));
            }
        }
        let TxnOffsetCommitRequest { producer_id, producer_epoch, .. } = *request;
        let within = WriteKind::Transaction { producer_id, producer_epoch, guard };
        env.append_within(within, records, Continuation::Answer(reply, response.into()));
    }

    /// Checks that a TxnOffsetCommit request has a valid member and generation for its group
    /// (`OffsetMetadataManager.validateTransactionalOffsetCommit`). If the group does not exist, the request is
    /// accepted only if its generation is negative.
    fn check_txn_offset_commit(&self, request: &TxnOffsetCommitRequest) -> Result<(), ErrorCode> {
        match self.groups.get(&request.group_id) {
            Some(group) => group.check_txn_offset_commit(request),
            // A consumer with manual assignment commits offsets without joining a group.
            None if request.generation_id < 0 => Ok(()),
            None => Err(ErrorCode::GroupIdNotFound),
        }
    }
}

impl ClassicGroup {
    /// Validates the member and generation of a TxnOffsetCommit request against this group
    /// (`ClassicGroup.validateOffsetCommit`). Unlike OffsetCommit, the request is allowed during a rebalance. It may
    /// also omit the member id and generation, because older producers do not send them.
    fn check_txn_offset_commit(&self, request: &TxnOffsetCommitRequest) -> Result<(), ErrorCode> {
        let generation = request.generation_id;
        let instance_id = request.group_instance_id.as_deref();
        if self.is_in(State::Dead) {
            return Err(ErrorCode::CoordinatorNotAvailable);
        }
        let names_nobody = generation < 0 && request.member_id.is_empty() && instance_id.is_none();
        if names_nobody || (generation < 0 && self.is_in(State::Empty)) {
            return Ok(());
        }
        self.validate_member(&request.member_id, instance_id)?;
        if generation == self.generation { Ok(()) } else { Err(ErrorCode::IllegalGeneration) }
    }
}

/// The offset commits of one open transaction, keyed by (group id, partition). Each value is the log offset of the
/// record in `__consumer_offsets`, paired with the offset commit that the record stores.
pub(super) type PendingOffsets = SortedMap<(String, TopicPartition), (i64, OffsetCommitValue)>;
