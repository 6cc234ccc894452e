//! SyncGroup: the leader submits the assignment, and each member receives its share
//! (`GroupMetadataManager.classicGroupSyncToClassicGroup`).

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_common::bug;
use lab_protocol::wire::{
    error::ErrorCode,
    sync_group::{SyncGroupRequest, SyncGroupResponse},
};
use lab_runtime::{reply::Reply, trace::EventKind};

use super::{ClassicGroup, State};
use crate::group::{Continuation, Env, record::GroupRecord};

impl ClassicGroup {
    pub(in crate::group) fn sync(&mut self, env: &mut Env, mut reply: Reply, request: SyncGroupRequest) {
        let error = match self.check_sync(&request) {
            Err(error) => error,
            Ok(()) => match self.state {
                State::PreparingRebalance => ErrorCode::RebalanceInProgress,
                State::CompletingRebalance => {
                    let member_id = request.member_id.clone();
                    self.pending_sync.remove(&member_id);
                    reply.cause = env.ctx.out.cause();
                    let member = self.members.get_mut(&member_id).expect("the member was validated");
                    if let Some(earlier) = member.awaiting_sync.replace(reply) {
                        reject_sync(env, earlier, ErrorCode::RebalanceInProgress);
                    }
                    if self.is_leader(&member_id) {
                        self.store_assignment(env, request);
                    }
                    return;
                }
                State::Stable => {
                    self.pending_sync.remove(&request.member_id);
                    let response = self.sync_response(&request.member_id);
                    return env.respond(reply, response);
                }
                State::Empty | State::Dead => ErrorCode::UnknownMemberId,
            },
        };
        reject_sync(env, reply, error);
    }

    fn check_sync(&self, request: &SyncGroupRequest) -> Result<(), ErrorCode> {
        if self.is_in(State::Dead) {
            return Err(ErrorCode::CoordinatorNotAvailable);
        }
        self.validate_member(&request.member_id, request.group_instance_id.as_deref())?;
        let is_current = request.generation_id == self.generation;
        bug!(OldGenerationShares => is_current = true);
        if !is_current {
            return Err(ErrorCode::IllegalGeneration);
        }
        // A protocol type or name that is missing on either side is not a mismatch (KIP-559).
        let differ =
            |theirs: &Option<String>, ours: &Option<String>| theirs.is_some() && ours.is_some() && theirs != ours;
        if differ(&request.protocol_type, &self.protocol_type) || differ(&request.protocol_name, &self.protocol) {
            return Err(ErrorCode::InconsistentGroupProtocol);
        }
        Ok(())
    }

    /// Writes the partition assignment in the group leader's SyncGroup request to `__consumer_offsets`. Members receive
    /// it only once that write is committed, so that it survives a coordinator failover.
    fn store_assignment(&mut self, env: &mut Env, request: SyncGroupRequest) {
        let given: BTreeMap<String, Bytes> =
            request.assignments.into_iter().map(|a| (a.member_id, a.assignment)).collect();
        // A member that the leader omitted gets an empty assignment.
        let of = |id: &String| (id.clone(), given.get(id).cloned().unwrap_or_default());
        let assignments: BTreeMap<String, Bytes> = self.members.keys().map(of).collect();
        let (key, value) = self.to_record(&assignments);
        let group = self.id.clone();
        let generation = self.generation;
        env.ctx.out.trace(|| EventKind::AssignmentGiven {
            group: group.clone(),
            generation,
            leader: request.member_id.clone(),
        });
        env.append(
            vec![GroupRecord::Group(key, Some(value))],
            Continuation::Assignment { group, generation, assignments },
        );
    }

    /// Handles the result of writing the assignment of `generation` to the log: sends it to the members on success, and
    /// starts a new rebalance on failure. Does nothing if the group has since changed state or generation.
    pub(in crate::group) fn assignment_stored(
        &mut self,
        env: &mut Env,
        generation: i32,
        assignments: &BTreeMap<String, Bytes>,
        result: Result<(), ErrorCode>,
    ) {
        if !self.is_in(State::CompletingRebalance) || generation != self.generation {
            return;
        }
        match result {
            Ok(()) => self.assign(env, assignments),
            Err(error) => {
                self.fail_assignment(env, error);
                // The pending requests have just been failed, so none is left to receive this error.
                let _ = self.rebalance_or_complete(env, "the assignment could not be stored");
            }
        }
    }
}

pub(super) fn reject_sync(env: &mut Env, reply: Reply, error: ErrorCode) {
    env.respond(reply, SyncGroupResponse { error_code: error.code(), ..Default::default() });
}
