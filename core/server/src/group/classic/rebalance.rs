//! Rebalancing: the join phase, then the leader's assignment, which together move a group to its next generation
//! (`GroupMetadataManager.prepareRebalance` and the methods that follow it).

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_protocol::{
    release::Release,
    wire::{error::ErrorCode, join_group::JoinGroupResponse, sync_group::SyncGroupResponse},
};
use lab_runtime::trace::EventKind;

use super::{ClassicGroup, InitialDelay, MalformedSubscription, State, member::Member};
use crate::group::{
    Continuation, Env, UNKNOWN_MEMBER_ID,
    record::GroupRecord,
    timer::{GroupTimer, GroupTimerKind},
};

impl ClassicGroup {
    fn timer(&self, what: GroupTimerKind) -> GroupTimer {
        GroupTimer { group: self.id.clone(), what }
    }

    pub(super) fn set_timer(&self, env: &mut Env, what: GroupTimerKind, after_ms: u64) {
        env.set_timer(self.timer(what), after_ms);
    }

    /// Restarts the member's session timer.
    pub(in crate::group) fn refresh_session(&self, env: &mut Env, member_id: &str) {
        if let Some(member) = self.members.get(member_id) {
            let after_ms = u64::try_from(member.session_timeout_ms).unwrap_or(0);
            self.set_timer(env, GroupTimerKind::Session { member: member_id.to_owned() }, after_ms);
        }
    }

    pub(super) fn cancel_session(&self, env: &mut Env, member_id: &str) {
        env.cancel_timer(&self.timer(GroupTimerKind::Session { member: member_id.to_owned() }));
    }

    /// Starts a rebalance, and records the reason `why` in the trace. If a rebalance is already in its join phase,
    /// tries to end that phase instead. The phase ends if all members have rejoined and the initial rebalance delay is
    /// over.
    pub(super) fn rebalance_or_complete(&mut self, env: &mut Env, why: &str) -> Result<(), MalformedSubscription> {
        match self.state {
            State::Stable | State::CompletingRebalance | State::Empty => self.prepare_rebalance(env, why),
            State::PreparingRebalance | State::Dead => self.maybe_complete_join(env),
        }
    }

    pub(in crate::group) fn prepare_rebalance(
        &mut self,
        env: &mut Env,
        why: &str,
    ) -> Result<(), MalformedSubscription> {
        // Members waiting for this generation's assignment will not get one.
        if self.is_in(State::CompletingRebalance) {
            self.fail_assignment(env, ErrorCode::RebalanceInProgress);
        }
        self.pending_sync.clear();
        env.cancel_timer(&self.timer(GroupTimerKind::Sync));
        let is_first = self.is_in(State::Empty);
        self.transition(State::PreparingRebalance, env.ctx.now.wall_ms);
        let group = &self.id;
        let generation = self.generation;
        let members = self.members.len();
        env.ctx.out.trace(|| EventKind::RebalanceStarted {
            group: group.clone(),
            generation,
            members: members as u32,
            why: why.to_owned(),
        });
        if is_first {
            // Wait, because more members are likely to join soon (KIP-134).
            let delay_ms = env.config.group_initial_rebalance_delay_ms;
            let remaining_ms = self.rebalance_timeout_ms().saturating_sub(delay_ms);
            self.wait_for_more(env, InitialDelay { delay_ms, remaining_ms });
        } else if self.all_joined() {
            return self.complete_join(env);
        } else {
            self.set_timer(env, GroupTimerKind::Join, self.rebalance_timeout_ms());
        }
        Ok(())
    }

    fn wait_for_more(&mut self, env: &mut Env, delay: InitialDelay) {
        self.initial_delay = Some(delay);
        self.set_timer(env, GroupTimerKind::Join, delay.delay_ms);
    }

    /// Handles the expiry of the join timer. Normally this ends the join phase and starts the next generation.
    ///
    /// The first rebalance of an empty group is an exception. If another member joined while the timer was running, the
    /// timer is restarted to wait for more members, up to the rebalance timeout in total
    /// (`tryCompleteInitialRebalanceElseSchedule`).
    pub(in crate::group) fn join_timed_out(&mut self, env: &mut Env) -> Result<(), MalformedSubscription> {
        if let Some(InitialDelay { delay_ms, remaining_ms }) = self.initial_delay
            && self.new_member_added
            && remaining_ms != 0
        {
            self.new_member_added = false;
            let next_ms = env.config.group_initial_rebalance_delay_ms.min(remaining_ms);
            let remaining_ms = remaining_ms.saturating_sub(delay_ms);
            self.wait_for_more(env, InitialDelay { delay_ms: next_ms, remaining_ms });
            return Ok(());
        }
        self.complete_join(env)
    }

    pub(super) fn maybe_complete_join(&mut self, env: &mut Env) -> Result<(), MalformedSubscription> {
        if self.is_in(State::PreparingRebalance) && self.previous_state != State::Empty && self.all_joined() {
            return self.complete_join(env);
        }
        Ok(())
    }

    /// Ends the join phase: removes the dynamic members that did not rejoin, starts the next generation, and responds
    /// to the pending JoinGroup requests (`completeClassicGroupJoin`).
    ///
    /// If only static members remain and none has rejoined, the join phase is extended instead. If a subscription is
    /// malformed, returns an error and leaves the JoinGroup requests pending.
    pub(super) fn complete_join(&mut self, env: &mut Env) -> Result<(), MalformedSubscription> {
        env.cancel_timer(&self.timer(GroupTimerKind::Join));
        self.initial_delay = None;
        let absent = self.members.values().filter(|m| !m.is_awaiting_join() && !m.is_static());
        let absent: Vec<String> = absent.map(|m| m.id.clone()).collect();
        for member_id in absent {
            self.remove(&member_id);
            self.cancel_session(env, &member_id);
            self.trace_left(env, &member_id, "it did not join the rebalance in time");
        }
        if self.is_in(State::Dead) {
            return Ok(());
        }
        if !self.elect_joined_leader() && !self.members.is_empty() {
            // Only static members remain, and none has rejoined yet.
            self.set_timer(env, GroupTimerKind::Join, self.rebalance_timeout_ms());
            return Ok(());
        }
        self.next_generation(env)?;
        if self.is_in(State::Empty) {
            let (key, value) = self.to_record(&BTreeMap::new());
            env.append(vec![GroupRecord::Group(key, Some(value))], Continuation::Nothing);
            return Ok(());
        }
        let cause = env.ctx.out.cause();
        let ids: Vec<String> = self.members.keys().cloned().collect();
        for member_id in ids {
            env.ctx.out.because(cause);
            let is_leader = self.is_leader(&member_id);
            let members = if is_leader { self.join_members() } else { Vec::new() };
            if let Some(reply) = self.take_join(&member_id) {
                let response = JoinGroupResponse { members, ..self.join_response(&member_id) };
                env.respond(reply, response);
            }
            self.refresh_session(env, &member_id);
            if let Some(member) = self.members.get_mut(&member_id) {
                member.is_new = false;
            }
            self.pending_sync.insert(member_id);
        }
        env.ctx.out.because(cause);
        self.set_timer(env, GroupTimerKind::Sync, self.rebalance_timeout_ms());
        Ok(())
    }

    fn next_generation(&mut self, env: &mut Env) -> Result<(), MalformedSubscription> {
        // Kafka's generation counter also wraps around.
        self.generation = self.generation.wrapping_add(1);
        let wall_ms = env.ctx.now.wall_ms;
        if self.members.is_empty() {
            self.protocol = None;
            self.subscribed_topics = self.compute_subscribed_topics()?;
            self.transition(State::Empty, wall_ms);
        } else {
            self.protocol = self.select_protocol();
            self.subscribed_topics = match self.compute_subscribed_topics() {
                Err(MalformedSubscription) if env.config.release >= Release::Kafka4_4 => None,
                topics => topics?,
            };
            self.transition(State::CompletingRebalance, wall_ms);
        }
        self.pending_sync.clear();
        let group = &self.id;
        let generation = self.generation;
        env.ctx.out.trace(|| EventKind::GenerationBegan {
            group: group.clone(),
            generation,
            protocol: self.protocol.clone().unwrap_or_default(),
            leader: self.leader.clone().unwrap_or_default(),
            members: self.members.keys().cloned().collect(),
        });
        Ok(())
    }

    /// Builds the JoinGroup response for a member of the current generation. The caller adds the member list for the
    /// leader.
    pub(super) fn join_response(&self, member_id: &str) -> JoinGroupResponse {
        JoinGroupResponse {
            generation_id: self.generation,
            protocol_type: self.protocol_type.clone(),
            protocol_name: self.protocol.clone(),
            leader: self.leader.clone().unwrap_or_default(),
            member_id: member_id.to_owned(),
            ..Default::default()
        }
    }

    /// Removes the members that did not send SyncGroup in time, and starts a rebalance (`expirePendingSync`).
    pub(in crate::group) fn sync_timed_out(&mut self, env: &mut Env) -> Result<(), MalformedSubscription> {
        let in_phase = matches!(self.state, State::CompletingRebalance | State::Stable);
        if !in_phase || self.pending_sync.is_empty() {
            return Ok(());
        }
        for member_id in std::mem::take(&mut self.pending_sync) {
            self.remove(&member_id);
            self.cancel_session(env, &member_id);
            self.trace_left(env, &member_id, "it did not sync in time");
        }
        self.prepare_rebalance(env, "members did not fetch their assignment in time")
    }

    /// Gives each member its entry in `assignments` (keyed by member id) and makes the group stable. Then responds to
    /// the pending SyncGroup requests.
    pub(super) fn assign(&mut self, env: &mut Env, assignments: &BTreeMap<String, Bytes>) {
        for member in self.members.values_mut() {
            member.assignment = assignments.get(&member.id).cloned().unwrap_or_default();
        }
        self.transition(State::Stable, env.ctx.now.wall_ms);
        let group = &self.id;
        let generation = self.generation;
        env.ctx.out.trace(|| EventKind::GroupStable { group: group.clone(), generation });
        self.propagate(env, ErrorCode::None);
    }

    /// Clears every member's partition assignment, and fails the pending SyncGroup requests with `error`.
    pub(super) fn fail_assignment(&mut self, env: &mut Env, error: ErrorCode) {
        self.members.values_mut().for_each(|m| m.assignment = Bytes::new());
        self.propagate(env, error);
    }

    fn propagate(&mut self, env: &mut Env, error: ErrorCode) {
        let cause = env.ctx.out.cause();
        let ids: Vec<String> = self.members.keys().cloned().collect();
        for member_id in ids {
            if let Some(reply) = self.take_sync(&member_id) {
                env.ctx.out.because(cause);
                let response = if error == ErrorCode::None {
                    self.sync_response(&member_id)
                } else {
                    SyncGroupResponse { error_code: error.code(), ..Default::default() }
                };
                env.respond(reply, response);
                self.refresh_session(env, &member_id);
            }
        }
        env.ctx.out.because(cause);
    }

    pub(super) fn sync_response(&self, member_id: &str) -> SyncGroupResponse {
        SyncGroupResponse {
            protocol_type: self.protocol_type.clone(),
            protocol_name: self.protocol.clone(),
            assignment: self.members.get(member_id).map(|m| m.assignment.clone()).unwrap_or_default(),
            ..Default::default()
        }
    }

    /// Removes a member from the group and fails its pending JoinGroup and SyncGroup requests with `UNKNOWN_MEMBER_ID`.
    /// `why` is the reason recorded in the trace.
    pub(super) fn expel(&mut self, env: &mut Env, member_id: &str, why: &str) {
        self.cancel_session(env, member_id);
        if let Some(reply) = self.take_join(member_id) {
            env.respond(reply, join_error(UNKNOWN_MEMBER_ID, ErrorCode::UnknownMemberId));
        }
        // Kafka drops such a member's pending SyncGroup. Here every request gets a response.
        if let Some(reply) = self.take_sync(member_id) {
            let error_code = ErrorCode::UnknownMemberId.code();
            env.respond(reply, SyncGroupResponse { error_code, ..Default::default() });
        }
        self.remove(member_id);
        self.trace_left(env, member_id, why);
    }

    /// Handles the expiry of a member's session timer: removes the member, then starts a rebalance or advances the one
    /// in progress (`expireClassicGroupMemberHeartbeat`). A member that is waiting for a JoinGroup or SyncGroup
    /// response is not removed, unless it is joining for the first time.
    pub(in crate::group) fn session_timed_out(
        &mut self,
        env: &mut Env,
        member_id: &str,
    ) -> Result<(), MalformedSubscription> {
        if self.pending_join.contains(member_id) {
            self.remove(member_id);
            if self.is_in(State::PreparingRebalance) && self.all_joined() {
                return self.complete_join(env);
            }
            return Ok(());
        }
        if self.members.get(member_id).is_none_or(Member::has_satisfied_heartbeat) {
            return Ok(());
        }
        self.expel(env, member_id, "its session timed out");
        match self.state {
            State::Stable | State::CompletingRebalance => {
                self.rebalance_or_complete(env, "a member's session timed out")
            }
            State::PreparingRebalance if self.all_joined() => self.complete_join(env),
            _ => Ok(()),
        }
    }

    pub(super) fn trace_left(&self, env: &mut Env, member_id: &str, why: &str) {
        let group = &self.id;
        env.ctx.out.trace(|| EventKind::MemberLeft {
            group: group.clone(),
            member: member_id.to_owned(),
            why: why.to_owned(),
        });
    }

    /// Marks the group as dead, and fails its members' pending JoinGroup and SyncGroup requests with `error`
    /// (`GroupMetadataManager.onUnloaded`).
    pub(in crate::group) fn unload(&mut self, env: &mut Env, error: ErrorCode) {
        self.state = State::Dead;
        let ids: Vec<String> = self.members.keys().cloned().collect();
        for member_id in ids {
            if let Some(reply) = self.take_join(&member_id) {
                env.respond(reply, join_error(&member_id, error));
            }
            if let Some(reply) = self.take_sync(&member_id) {
                env.respond(reply, SyncGroupResponse { error_code: error.code(), ..Default::default() });
            }
        }
    }
}

pub(in crate::group) fn join_error(member_id: &str, error: ErrorCode) -> JoinGroupResponse {
    JoinGroupResponse { error_code: error.code(), member_id: member_id.to_owned(), ..Default::default() }
}
