//! Single-group requests: runs the checks that need no group state, then dispatches each request to its group's
//! partition.

use std::{collections::BTreeMap, sync::Arc};

use lab_protocol::wire::{
    error::ErrorCode,
    heartbeat::{HeartbeatRequest, HeartbeatResponse},
    join_group::{JoinGroupRequest, JoinGroupResponse},
    leave_group::{LeaveGroupRequest, LeaveGroupResponse, MemberIdentity},
    offset_commit::{OffsetCommitRequest, OffsetCommitResponse},
    offset_delete::{OffsetDeleteRequest, OffsetDeleteResponse},
    sync_group::{SyncGroupRequest, SyncGroupResponse},
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{
    Caller, Continuation, Env, GroupCoordinator, GroupResponse, UNKNOWN_MEMBER_ID,
    classic::{ClassicGroup, leave::leave_response, rebalance::join_error},
    record::GroupRecord,
    shard::Shard,
};
use crate::metadata::image::MetadataImage;

impl GroupCoordinator {
    pub(crate) fn join(&mut self, ctx: &mut Ctx, image: &MetadataImage, caller: Caller, request: &JoinGroupRequest) {
        let config = Arc::clone(&self.config);
        let timeouts = config.group_min_session_timeout_ms..=config.group_max_session_timeout_ms;
        let rejected = if request.group_id.is_empty() {
            Some(ErrorCode::InvalidGroupId)
        } else if !timeouts.contains(&i64::from(request.session_timeout_ms)) {
            Some(ErrorCode::InvalidSessionTimeout)
        } else {
            None
        };
        let partition = self.runtime.partition_for(image, &request.group_id);
        if let Some(error) = rejected {
            let rejection = join_error(&request.member_id, error);
            return self.respond(ctx, caller.reply, rejection);
        }
        let reply = caller.reply.clone();
        let served = self.runtime.serve(ctx, image, partition, |shard, env| shard.join(env, caller, request));
        if let Err(error) = served {
            let rejection = JoinGroupResponse { error_code: error.code(), ..Default::default() };
            self.respond(ctx, reply, rejection);
        }
    }

    pub(crate) fn sync(&mut self, ctx: &mut Ctx, image: &MetadataImage, reply: Reply, request: SyncGroupRequest) {
        let partition = self.runtime.partition_for(image, &request.group_id);
        let rejection = |error: ErrorCode| SyncGroupResponse { error_code: error.code(), ..Default::default() };
        if request.group_id.is_empty() {
            return self.respond(ctx, reply, rejection(ErrorCode::InvalidGroupId));
        }
        let again = reply.clone();
        let served =
            self.runtime.serve(ctx, image, partition, |shard, env| match shard.groups.get_mut(&request.group_id) {
                Some(group) => group.sync(env, reply, request),
                None => match shard.modern.get(&request.group_id).map(|group| group.classic_sync(env, &request)) {
                    Some(Ok(response)) => env.append(Vec::new(), Continuation::Answer(reply, response.into())),
                    Some(Err(error)) => env.respond(reply, rejection(error)),
                    None => env.respond(reply, rejection(ErrorCode::UnknownMemberId)),
                },
            });
        if let Err(error) = served {
            self.respond(ctx, again, rejection(error));
        }
    }

    pub(crate) fn heartbeat(&mut self, ctx: &mut Ctx, image: &MetadataImage, reply: Reply, request: &HeartbeatRequest) {
        let partition = self.runtime.partition_for(image, &request.group_id);
        let response = |error: ErrorCode| HeartbeatResponse { error_code: error.code(), ..Default::default() };
        if request.group_id.is_empty() {
            return self.respond(ctx, reply, response(ErrorCode::InvalidGroupId));
        }
        let again = reply.clone();
        let served = self.runtime.serve(ctx, image, partition, |shard, env| {
            let error = match shard.groups.get_mut(&request.group_id) {
                Some(group) => group.heartbeat(env, request),
                None => shard
                    .modern
                    .get(&request.group_id)
                    .map_or(ErrorCode::UnknownMemberId, |group| group.classic_heartbeat(env, request)),
            };
            match error {
                ErrorCode::None | ErrorCode::RebalanceInProgress => {
                    env.append(Vec::new(), Continuation::Answer(reply, response(error).into()));
                }
                error => env.respond(reply, response(error)),
            }
        });
        match served {
            Ok(()) => {}
            // Report success while loading, so that members stay in the group.
            Err(ErrorCode::CoordinatorLoadInProgress) => self.respond(ctx, again, response(ErrorCode::None)),
            Err(error) => self.respond(ctx, again, response(error)),
        }
    }

    pub(crate) fn leave(&mut self, ctx: &mut Ctx, image: &MetadataImage, reply: Reply, request: LeaveGroupRequest) {
        let partition = self.runtime.partition_for(image, &request.group_id);
        let rejection = |error: ErrorCode| LeaveGroupResponse { error_code: error.code(), ..Default::default() };
        if request.group_id.is_empty() {
            return self.respond(ctx, reply, rejection(ErrorCode::InvalidGroupId));
        }
        let again = reply.clone();
        let version = reply.version;
        let members = if version < 3 {
            vec![MemberIdentity { member_id: request.member_id, ..Default::default() }]
        } else {
            request.members
        };
        let group_id = request.group_id;
        let served = self.runtime.serve(ctx, image, partition, |shard, env| match shard.groups.get_mut(&group_id) {
            Some(group) => {
                let response = group.leave(env, version, members);
                // Respond only after the records that the leave caused are committed.
                env.append(Vec::new(), Continuation::Answer(reply, response.into()));
            }
            None if let Some(group) = shard.modern.get_mut(&group_id).filter(|group| group.is_consumer()) => {
                group.classic_leave(env, reply, members)
            }
            None => {
                let unknown = members.into_iter().map(|m| (m, ErrorCode::UnknownMemberId)).collect();
                env.respond(reply, leave_response(version, unknown));
            }
        });
        if let Err(error) = served {
            self.respond(ctx, again, rejection(error));
        }
    }

    /// Routes an OffsetCommit request to the shard for the group's `__consumer_offsets` partition.
    ///
    /// `response` must already have one entry per requested partition, in request order. Partitions whose entry has an
    /// error are skipped.
    pub(crate) fn offset_commit(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        reply: Reply,
        request: &OffsetCommitRequest,
        response: OffsetCommitResponse,
    ) {
        let partition = self.runtime.partition_for(image, &request.group_id);
        let again = reply.clone();
        let rejected = GroupResponse::from(response.clone());
        let served =
            self.runtime.serve(ctx, image, partition, |shard, env| shard.offset_commit(env, reply, request, response));
        if let Err(error) = served {
            self.respond(ctx, again, rejected.with_error(error));
        }
    }

    pub(crate) fn offset_delete(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        reply: Reply,
        request: &OffsetDeleteRequest,
        response: OffsetDeleteResponse,
    ) {
        let partition = self.runtime.partition_for(image, &request.group_id);
        let again = reply.clone();
        let rejection = |error: ErrorCode| OffsetDeleteResponse { error_code: error.code(), ..Default::default() };
        if request.group_id.is_empty() {
            return self.respond(ctx, reply, rejection(ErrorCode::InvalidGroupId));
        }
        let served =
            self.runtime.serve(ctx, image, partition, |shard, env| shard.offset_delete(env, reply, request, response));
        if let Err(error) = served {
            self.respond(ctx, again, rejection(error));
        }
    }
}

impl Shard {
    /// Handles JoinGroup, creating the group if it does not exist. It replaces an empty consumer or streams group.
    fn join(&mut self, env: &mut Env, caller: Caller, request: &JoinGroupRequest) {
        let id = request.group_id.as_str();
        if let Some(group) = self.groups.get_mut(id) {
            return group.join(env, caller, request);
        }
        if let Some(group) = self.modern.get_mut(id).filter(|group| group.is_share() || !group.is_empty()) {
            return group.classic_join(env, caller, request);
        }
        let mut records = self.modern.get(id).map(|group| group.tombstones()).unwrap_or_default();
        // Only a member without an id can create a group.
        if request.member_id != UNKNOWN_MEMBER_ID {
            return env.respond(caller.reply, join_error(&request.member_id, ErrorCode::UnknownMemberId));
        }
        let mut group = ClassicGroup::new(id, env.ctx.now.wall_ms);
        group.join(env, caller, request);
        let (key, value) = ClassicGroup::new(id, env.ctx.now.wall_ms).to_record(&BTreeMap::new());
        self.groups.insert(id.to_owned(), group);
        records.push(GroupRecord::Group(key, Some(value)));
        env.append(records, Continuation::NewGroup { group: id.to_owned() });
    }
}
