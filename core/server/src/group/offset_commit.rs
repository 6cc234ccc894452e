//! OffsetCommit: stores a group's consumed offsets (`OffsetMetadataManager.commitOffset`).

use lab_common::{bug, id::TopicPartition};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        error::ErrorCode,
        group_records::{OffsetCommitKey, OffsetCommitValue},
        offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitResponse},
    },
};
use lab_runtime::{reply::Reply, trace::EventKind};

use super::{
    Continuation, Env,
    classic::{ClassicGroup, State},
    record::GroupRecord,
    shard::Shard,
};

/// The first OffsetCommit version that returns `GROUP_ID_NOT_FOUND` for an unknown group (KIP-848). Earlier versions
/// return `ILLEGAL_GENERATION`.
const GROUP_ID_NOT_FOUND_SINCE: i16 = 9;

impl Shard {
    /// Handles OffsetCommit: writes the offsets to the log and responds once they are replicated.
    ///
    /// The caller passes a `response` with one entry per requested partition, in request order. A partition whose entry
    /// already has an error is skipped.
    pub(super) fn offset_commit(
        &mut self,
        env: &mut Env,
        reply: Reply,
        request: &OffsetCommitRequest,
        mut response: OffsetCommitResponse,
    ) {
        let checked = match self.modern.get(&request.group_id) {
            Some(group) => group.check_offset_commit(reply.version, request, &response),
            None => self.check_offset_commit(env, reply.version, request),
        };
        if let Err(error) = checked {
            let group = &request.group_id;
            let member = &request.member_id;
            env.ctx.out.trace(|| EventKind::OffsetCommitRefused {
                group: group.clone(),
                member: member.clone(),
                error: error.code(),
            });
            let result = super::GroupResponse::from(response).with_error(error);
            return env.respond(reply, result);
        }
        let now_ms = env.ctx.now.wall_ms;
        let mut records = Vec::new();
        for (topic, outcome) in request.topics.iter().zip(&mut response.topics) {
            for (part, outcome) in topic.partitions.iter().zip(&mut outcome.partitions) {
                if outcome.error_code != 0 {
                    continue;
                }
                if is_too_large(env.config, part.committed_metadata.as_deref()) {
                    outcome.error_code = ErrorCode::OffsetMetadataTooLarge.code();
                    continue;
                }
                let group = &request.group_id;
                let member = &request.member_id;
                let offset = part.committed_offset;
                env.ctx.out.trace(|| EventKind::OffsetCommitted {
                    group: group.clone(),
                    member: member.clone(),
                    generation: request.generation_id_or_member_epoch,
                    partition: TopicPartition::new(topic.name.as_str(), part.partition_index),
                    offset,
                });
                let key = OffsetCommitKey {
                    group: request.group_id.clone(),
                    topic: topic.name.clone(),
                    partition: part.partition_index,
                };
                let value =
                    OffsetCommitValue { topic_id: topic.topic_id, ..value(part, request.retention_time_ms, now_ms) };
                records.push(GroupRecord::Offset(key, Some(value)));
            }
        }
        env.append(records, Continuation::Answer(reply, response.into()));
    }

    fn check_offset_commit(
        &mut self,
        env: &mut Env,
        version: i16,
        request: &OffsetCommitRequest,
    ) -> Result<(), ErrorCode> {
        let generation = request.generation_id_or_member_epoch;
        let Some(group) = self.groups.get_mut(&request.group_id) else {
            return match generation {
                // A consumer with manual assignment commits offsets without joining a group.
                ..0 => Ok(()),
                _ if version >= GROUP_ID_NOT_FOUND_SINCE => Err(ErrorCode::GroupIdNotFound),
                _ => Err(ErrorCode::IllegalGeneration),
            };
        };
        group.check_offset_commit(&request.member_id, request.group_instance_id.as_deref(), generation)?;
        if matches!(group.state, State::Stable | State::PreparingRebalance) {
            group.refresh_session(env, &request.member_id);
        }
        Ok(())
    }
}

impl ClassicGroup {
    /// Checks that the member may commit offsets in this generation and group state
    /// (`ClassicGroup.validateOffsetCommit`).
    fn check_offset_commit(
        &self,
        member_id: &str,
        instance_id: Option<&str>,
        generation: i32,
    ) -> Result<(), ErrorCode> {
        if self.is_in(State::Dead) {
            return Err(ErrorCode::CoordinatorNotAvailable);
        }
        // An empty group has no members whose offsets this commit could overwrite.
        if generation < 0 && self.is_in(State::Empty) {
            return Ok(());
        }
        if generation >= 0 || !member_id.is_empty() || instance_id.is_some() {
            self.validate_member(member_id, instance_id)?;
            bug!(OldGenerationCommits => generation = self.generation);
            if generation != self.generation {
                return Err(ErrorCode::IllegalGeneration);
            }
        } else if !self.is_in(State::Empty) {
            return Err(ErrorCode::UnknownMemberId);
        }
        // The member is in the new generation, but has not received its assignment yet.
        if self.is_in(State::CompletingRebalance) { Err(ErrorCode::RebalanceInProgress) } else { Ok(()) }
    }
}

/// Whether the `metadata` string of an offset commit is longer than `offset.metadata.max.bytes`. As in Kafka, the
/// length is counted in UTF-16 code units.
pub(super) fn is_too_large(config: &NodeConfig, metadata: Option<&str>) -> bool {
    metadata.map_or(0, |metadata| metadata.encode_utf16().count()) as u64 > config.offset_metadata_max_bytes
}

fn value(part: &OffsetCommitRequestPartition, retention_ms: i64, now_ms: i64) -> OffsetCommitValue {
    OffsetCommitValue {
        offset: part.committed_offset,
        leader_epoch: part.committed_leader_epoch,
        metadata: part.committed_metadata.clone().unwrap_or_default(),
        commit_timestamp: now_ms,
        expire_timestamp: if retention_ms == -1 { -1 } else { now_ms.saturating_add(retention_ms) },
        ..Default::default()
    }
}
