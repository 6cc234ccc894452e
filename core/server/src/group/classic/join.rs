//! JoinGroup: adds a member to the group or to its next generation
//! (`GroupMetadataManager.classicGroupJoinToClassicGroup`).

use lab_protocol::wire::{
    error::ErrorCode,
    join_group::{JoinGroupRequest, JoinGroupResponse},
};
use lab_runtime::trace::EventKind;

use super::{ClassicGroup, MalformedSubscription, State, member::Member, rebalance::join_error};
use crate::group::{
    Caller, Continuation, Env, UNKNOWN_MEMBER_ID, effect::StaticRejoin, record::GroupRecord, timer::GroupTimerKind,
};

/// From this JoinGroup version on, a new dynamic member joins in two steps (KIP-394). It gets its member id with the
/// error MEMBER_ID_REQUIRED, and then sends JoinGroup again with that id.
pub(in crate::group) const KNOWN_MEMBER_ID_SINCE: i16 = 4;
/// The first JoinGroup version whose response can tell the group leader not to compute a new assignment (KIP-814).
const SKIP_ASSIGNMENT_SINCE: i16 = 9;
/// How long a new member may wait for its first JoinGroup response before it is removed. This replaces the session
/// timeout, which could expire before the rebalance completes.
const NEW_MEMBER_JOIN_TIMEOUT_MS: u64 = 5 * 60 * 1000;

impl ClassicGroup {
    pub(in crate::group) fn join(&mut self, env: &mut Env, caller: Caller, request: &JoinGroupRequest) {
        if !self.accepts(env, &request.member_id) {
            self.remove(&request.member_id);
            env.respond(caller.reply, join_error(UNKNOWN_MEMBER_ID, ErrorCode::GroupMaxSizeReached));
        } else if self.is_in(State::Dead) {
            env.respond(caller.reply, join_error(&request.member_id, ErrorCode::CoordinatorNotAvailable));
        } else if !self.supports(&request.protocol_type, &request.protocols) {
            env.respond(caller.reply, join_error(&request.member_id, ErrorCode::InconsistentGroupProtocol));
        } else if request.member_id == UNKNOWN_MEMBER_ID {
            self.join_new(env, caller, request);
        } else {
            self.join_known(env, caller, request);
        }
    }

    /// Whether the member may join without exceeding `group.max.size` (KIP-389). While the group waits for members to
    /// rejoin, only those that have rejoined count toward the limit.
    fn accepts(&self, env: &Env, member_id: &str) -> bool {
        let max = usize::try_from(env.config.group_max_size).unwrap_or(usize::MAX);
        match self.state {
            State::Empty | State::Dead => true,
            State::PreparingRebalance => {
                self.members.get(member_id).is_some_and(Member::is_awaiting_join) || self.tally.awaiting_join < max
            }
            State::CompletingRebalance | State::Stable => {
                self.members.contains_key(member_id) || self.members.len() < max
            }
        }
    }

    fn join_new(&mut self, env: &mut Env, caller: Caller, request: &JoinGroupRequest) {
        let client_id = caller.reply.client_id.clone().unwrap_or_default();
        let member_id = env.member_id(request.group_instance_id.as_deref().unwrap_or(&client_id));
        let known = request.group_instance_id.as_ref().and_then(|i| self.static_members.get(i)).cloned();
        if let Some(old_member_id) = known {
            self.rejoin_static(env, caller, request, &old_member_id, &member_id);
        } else if request.group_instance_id.is_none() && caller.reply.version >= KNOWN_MEMBER_ID_SINCE {
            self.pending_join.insert(member_id.clone());
            let after_ms = u64::try_from(request.session_timeout_ms).unwrap_or(0);
            self.set_timer(env, GroupTimerKind::Session { member: member_id.clone() }, after_ms);
            let group = &self.id;
            env.ctx.out.trace(|| EventKind::MemberIdGiven { group: group.clone(), member: member_id.clone() });
            env.respond(caller.reply, join_error(&member_id, ErrorCode::MemberIdRequired));
        } else {
            self.add_and_rebalance(env, caller, request, member_id);
        }
    }

    fn join_known(&mut self, env: &mut Env, caller: Caller, request: &JoinGroupRequest) {
        let member_id = request.member_id.as_str();
        let instance_id = request.group_instance_id.as_deref();
        // Kafka treats a pending member with an instance id as an internal error.
        if self.pending_join.contains(member_id) && instance_id.is_some() {
            return env.respond(caller.reply, join_error(UNKNOWN_MEMBER_ID, ErrorCode::UnknownServerError));
        }
        if self.pending_join.contains(member_id) {
            return self.add_and_rebalance(env, caller, request, member_id.to_owned());
        }
        if let Err(error) = self.validate_member(member_id, instance_id) {
            return env.respond(caller.reply, join_error(member_id, error));
        }
        let unchanged = self.members[member_id].matches(&request.protocols);
        match self.state {
            State::PreparingRebalance => {
                self.update_and_rebalance(env, caller, request, "a member rejoined");
            }
            // The member probably missed the response, so send it again.
            State::CompletingRebalance if unchanged => {
                let members = if self.is_leader(member_id) { self.join_members() } else { Vec::new() };
                let response = JoinGroupResponse { members, ..self.join_response(member_id) };
                env.respond(caller.reply, response);
            }
            // The leader rejoins when topic metadata changes, which requires a new assignment.
            State::Stable if self.is_leader(member_id) => {
                self.update_and_rebalance(env, caller, request, "the group leader rejoined");
            }
            State::Stable if unchanged => env.respond(caller.reply, self.join_response(member_id)),
            State::Stable | State::CompletingRebalance => {
                self.update_and_rebalance(env, caller, request, "a member's metadata changed");
            }
            State::Empty | State::Dead => {
                env.respond(caller.reply, join_error(member_id, ErrorCode::UnknownMemberId));
            }
        }
    }

    fn add_and_rebalance(&mut self, env: &mut Env, caller: Caller, request: &JoinGroupRequest, member_id: String) {
        let group = &self.id;
        let client = &caller.reply.client_id;
        let instance_id = &request.group_instance_id;
        env.ctx.out.trace(|| EventKind::MemberJoined {
            group: group.clone(),
            member: member_id.clone(),
            client: client.clone().unwrap_or_default(),
            instance_id: instance_id.clone(),
        });
        let mut reply = caller.reply;
        reply.cause = env.ctx.out.cause();
        let member = Member {
            id: member_id.clone(),
            instance_id: request.group_instance_id.clone(),
            client_id: reply.client_id.clone().unwrap_or_default(),
            client_host: caller.host,
            rebalance_timeout_ms: rebalance_timeout_ms(&reply, request),
            session_timeout_ms: request.session_timeout_ms,
            protocols: request.protocols.iter().map(|p| (p.name.clone(), p.metadata.clone())).collect(),
            assignment: bytes::Bytes::new(),
            awaiting_join: Some(reply),
            joined_in_vain: false,
            awaiting_sync: None,
            is_new: true,
        };
        if self.is_in(State::PreparingRebalance) && self.previous_state == State::Empty {
            self.new_member_added = true;
        }
        self.add(member, &request.protocol_type);
        self.set_timer(env, GroupTimerKind::Session { member: member_id.clone() }, NEW_MEMBER_JOIN_TIMEOUT_MS);
        let begun = self.rebalance_or_complete(env, "a member joined");
        self.fail_join_on_error(env, &member_id, begun);
    }

    fn update_and_rebalance(&mut self, env: &mut Env, caller: Caller, request: &JoinGroupRequest, why: &str) {
        self.update_member(env, caller, request, &request.member_id);
        let begun = self.rebalance_or_complete(env, why);
        self.fail_join_on_error(env, &request.member_id, begun);
    }

    /// If starting the next generation failed (`begun` is an error), answers the member's JoinGroup with
    /// UNKNOWN_SERVER_ERROR. The member still counts as having joined the rebalance.
    fn fail_join_on_error(&mut self, env: &mut Env, member_id: &str, begun: Result<(), MalformedSubscription>) {
        if begun.is_err()
            && let Some(reply) = self.take_join(member_id)
        {
            self.edit_member(member_id, |member| member.joined_in_vain = true);
            let error_code = ErrorCode::UnknownServerError.code();
            env.respond(reply, JoinGroupResponse { error_code, ..Default::default() });
        }
    }

    /// Updates the member's protocols and timeouts from the request, and holds its JoinGroup until the join phase ends.
    fn update_member(&mut self, env: &mut Env, caller: Caller, request: &JoinGroupRequest, member_id: &str) {
        let earlier = self.edit_member(member_id, |member| {
            member.protocols = request.protocols.iter().map(|p| (p.name.clone(), p.metadata.clone())).collect();
            member.rebalance_timeout_ms = rebalance_timeout_ms(&caller.reply, request);
            member.session_timeout_ms = request.session_timeout_ms;
            // A new JoinGroup means that the client abandoned any earlier one, to which Kafka never responds.
            member.joined_in_vain = false;
            member.awaiting_join.replace(caller.reply)
        });
        if let Some(earlier) = earlier.expect("the member was validated") {
            env.respond(earlier, join_error(member_id, ErrorCode::RebalanceInProgress));
        }
    }

    /// Handles a JoinGroup from a known static member that has no member id, for example after a restart (KIP-345,
    /// `updateStaticMemberThenRebalanceOrCompleteJoin`). Replaces its member id `old` with `new`. If the group is
    /// stable and would still select the same protocol, this causes no rebalance.
    fn rejoin_static(&mut self, env: &mut Env, caller: Caller, request: &JoinGroupRequest, old: &str, new: &str) {
        let instance_id = request.group_instance_id.clone().expect("a static member has an instance id");
        let rejoin = self.replace_static(env, &instance_id, old, new);
        let version = caller.reply.version;
        self.refresh_session(env, new);
        self.update_member(env, caller, request, new);
        let group = &self.id;
        env.ctx.out.trace(|| EventKind::StaticMemberReturned {
            group: group.clone(),
            instance_id: instance_id.clone(),
            old_member: old.to_owned(),
            member: new.to_owned(),
        });
        let begun = match self.state {
            State::Stable if self.select_protocol() == self.protocol => {
                // No rebalance is needed, but the new member id must be persisted before the response is sent.
                let (key, value) = self.to_record(&self.assignments());
                lab_common::checked_assert!(version >= 5, "instance ids came with version 5");
                env.append(vec![GroupRecord::Group(key, Some(value))], Continuation::StaticRejoin(Box::new(rejoin)));
                Ok(())
            }
            State::Stable => self.rebalance_or_complete(env, "a static member rejoined with a different protocol"),
            State::CompletingRebalance => self.prepare_rebalance(env, "a static member rejoined"),
            State::PreparingRebalance => self.maybe_complete_join(env),
            State::Empty | State::Dead => unreachable!("a group with a static member is neither empty nor dead"),
        };
        self.fail_join_on_error(env, new, begun);
    }

    /// Changes a static member's id from `old` to `new`. A JoinGroup or SyncGroup still pending under the old id fails
    /// with FENCED_INSTANCE_ID. Returns the member's previous state, so that the change can be rolled back if
    /// persisting it fails.
    fn replace_static(&mut self, env: &mut Env, instance_id: &str, old: &str, new: &str) -> StaticRejoin {
        let old_leader = self.leader.clone();
        if let Some(reply) = self.take_join(old) {
            env.respond(reply, join_error(old, ErrorCode::FencedInstanceId));
        }
        if let Some(reply) = self.take_sync(old) {
            let error_code = ErrorCode::FencedInstanceId.code();
            let response = lab_protocol::wire::sync_group::SyncGroupResponse { error_code, ..Default::default() };
            env.respond(reply, response);
        }
        let mut member = self.take_member(old).expect("static members are members");
        let rejoin = StaticRejoin {
            group: self.id.clone(),
            instance_id: instance_id.to_owned(),
            old_member_id: old.to_owned(),
            new_member_id: new.to_owned(),
            old_leader,
            old_protocols: member.protocols.clone(),
            old_rebalance_timeout_ms: member.rebalance_timeout_ms,
            old_session_timeout_ms: member.session_timeout_ms,
        };
        self.cancel_session(env, old);
        new.clone_into(&mut member.id);
        member.is_new = false;
        self.put_member(member);
        if self.is_leader(old) {
            self.leader = Some(new.to_owned());
        }
        self.static_members.insert(instance_id.to_owned(), new.to_owned());
        rejoin
    }

    /// Responds to a static member's JoinGroup once its new id is written to `__consumer_offsets`. If the write failed,
    /// restores the old id and settings from `rejoin`, and responds with the error.
    pub(in crate::group) fn static_rejoined(
        &mut self,
        env: &mut Env,
        rejoin: &StaticRejoin,
        result: Result<(), ErrorCode>,
    ) {
        let new = rejoin.new_member_id.as_str();
        let old_leader = rejoin.old_leader.clone().unwrap_or_default();
        match result {
            Ok(()) => {
                let Some(reply) = self.take_join(new) else { return };
                let is_leader = self.is_leader(new);
                let mut response = self.join_response(new);
                if reply.version >= SKIP_ASSIGNMENT_SINCE {
                    response.skip_assignment = is_leader;
                    response.members = if is_leader { self.join_members() } else { Vec::new() };
                } else {
                    // Report the old leader id, so that the member does not consider itself the leader and compute a
                    // new assignment.
                    response.leader = old_leader;
                }
                env.respond(reply, response);
            }
            Err(error) if self.members.contains_key(new) => {
                let reply = self.take_join(new);
                self.edit_member(new, |member| {
                    member.protocols.clone_from(&rejoin.old_protocols);
                    member.rebalance_timeout_ms = rejoin.old_rebalance_timeout_ms;
                    member.session_timeout_ms = rejoin.old_session_timeout_ms;
                });
                self.replace_static(env, &rejoin.instance_id, new, &rejoin.old_member_id);
                self.refresh_session(env, &rejoin.old_member_id);
                if let Some(reply) = reply {
                    let response = JoinGroupResponse {
                        error_code: error.code(),
                        leader: old_leader,
                        ..self.join_response(UNKNOWN_MEMBER_ID)
                    };
                    env.respond(reply, response);
                }
            }
            Err(_) => {}
        }
    }
}

/// Returns the rebalance timeout of a JoinGroup request. Version 0 of the request has no such field, so its session
/// timeout is returned instead.
fn rebalance_timeout_ms(reply: &lab_runtime::reply::Reply, request: &JoinGroupRequest) -> i32 {
    if reply.version == 0 { request.session_timeout_ms } else { request.rebalance_timeout_ms }
}
