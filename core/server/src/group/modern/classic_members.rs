//! Serves members of the classic protocol in a consumer group, during a migration (KIP-848;
//! `GroupMetadataManager.classicGroupJoinToConsumerGroup` and its siblings).
//!
//! The member epoch is the member's generation. JoinGroup reports its partitions and returns at once, SyncGroup returns
//! its assignment, and Heartbeat tells it to rejoin when it has a step to take. No member is the group leader.

use lab_common::{id::Uuid, sorted::SortedSet};
use lab_protocol::wire::{
    consumer_protocol::{self, ConsumerProtocolSubscription},
    error::ErrorCode,
    heartbeat::HeartbeatRequest,
    join_group::{JoinGroupRequest, JoinGroupResponse},
    leave_group::MemberIdentity,
    sync_group::{SyncGroupRequest, SyncGroupResponse},
};
use lab_runtime::reply::Reply;

use super::{
    ClassicMember, Member, MemberState, ModernGroup, Subscription,
    draft::Draft,
    migration::{by_id, encode_assignment},
};
use crate::group::{
    Caller, Continuation, Env, UNKNOWN_MEMBER_ID,
    classic::{CONSUMER, KNOWN_MEMBER_ID_SINCE, leave::leave_response, rebalance::join_error},
    timer::GroupTimerKind,
};

impl ModernGroup {
    pub(in crate::group) fn classic_join(&mut self, env: &mut Env, caller: Caller, request: &JoinGroupRequest) {
        let is_new = request.member_id == UNKNOWN_MEMBER_ID;
        let id = if is_new { Uuid::random(env.rng).to_string() } else { request.member_id.clone() };
        let mut draft = Draft::of(self);
        let is_disabled = env.config.group_consumer_migration_policy.eq_ignore_ascii_case("disabled");
        let result = if !draft.group.is_consumer() || is_disabled {
            Err(ErrorCode::InconsistentGroupProtocol)
        } else if let Err(error) = draft.check_consumer_size(env, &id, request.group_instance_id.as_deref()) {
            Err(error.code)
        } else if !draft.group.supports(request) {
            Err(ErrorCode::InconsistentGroupProtocol)
        } else if is_new && request.group_instance_id.is_none() && caller.reply.version >= KNOWN_MEMBER_ID_SINCE {
            return env.respond(caller.reply, join_error(&id, ErrorCode::MemberIdRequired));
        } else {
            draft.classic_join(env, &caller, request, &id)
        };
        match result {
            Ok(response) => env.append(draft.records, Continuation::Answer(caller.reply, response.into())),
            Err(error) => env.respond(caller.reply, join_error(UNKNOWN_MEMBER_ID, error)),
        }
    }

    /// Whether the joining member has an assignor in common with all classic members, which a downgrade needs.
    fn supports(&self, request: &JoinGroupRequest) -> bool {
        let is_common = |name| self.index.classic_protocols.of(name) == self.index.classic_members;
        request.protocol_type == CONSUMER && request.protocols.iter().any(|protocol| is_common(&protocol.name))
    }

    pub(in crate::group) fn classic_sync(
        &self,
        env: &mut Env,
        request: &SyncGroupRequest,
    ) -> Result<SyncGroupResponse, ErrorCode> {
        let id = &request.member_id;
        let (member, classic) = self.classic_member(id, request.group_instance_id.as_deref(), request.generation_id)?;
        let (protocol, subscription) = classic.protocols.first().ok_or(ErrorCode::InconsistentGroupProtocol)?;
        let differs = |theirs: &Option<String>, ours: &str| theirs.as_deref().is_some_and(|theirs| theirs != ours);
        if differs(&request.protocol_type, CONSUMER) || differs(&request.protocol_name, protocol) {
            return Err(ErrorCode::InconsistentGroupProtocol);
        }
        // A member that must revoke partitions stays in its old epoch, and learns from this response which they are.
        if self.assignment_epoch > member.current.epoch && member.current.state != MemberState::Unrevoked {
            return Err(self.ask_to_rejoin(env, id, member));
        }
        env.cancel_timer(&self.timer(GroupTimerKind::MemberSync { member: id.clone() }));
        self.refresh_session(env, id);
        Ok(SyncGroupResponse {
            protocol_type: request.protocol_type.clone(),
            protocol_name: request.protocol_name.clone(),
            assignment: encode_assignment(env.image, member.current.assigned.keys(), subscription),
            ..Default::default()
        })
    }

    pub(in crate::group) fn classic_heartbeat(&self, env: &mut Env, request: &HeartbeatRequest) -> ErrorCode {
        let id = &request.member_id;
        let member = match self.classic_member(id, request.group_instance_id.as_deref(), request.generation_id) {
            Ok((member, _)) => member,
            Err(error) => return error,
        };
        self.refresh_session(env, id);
        let has_step = match member.current.state {
            _ if member.current.epoch < self.assignment_epoch => true,
            MemberState::Stable => false,
            MemberState::Unrevoked => true,
            MemberState::Unreleased => !self.target(id).iter().any(|key| self.is_owned(key, id)),
        };
        if has_step { self.ask_to_rejoin(env, id, member) } else { ErrorCode::None }
    }

    /// Handles LeaveGroup, with which an administrator can also remove members of the consumer protocol.
    pub(in crate::group) fn classic_leave(&mut self, env: &mut Env, reply: Reply, members: Vec<MemberIdentity>) {
        let mut leaving = SortedSet::new();
        let results = members.into_iter().map(|member| {
            let instance_id = member.group_instance_id.as_deref();
            let by_instance =
                instance_id.filter(|_| member.member_id == UNKNOWN_MEMBER_ID).and_then(|i| self.static_member(i));
            let id = by_instance.map_or(member.member_id.as_str(), |(id, _)| id);
            let result = self.identified(id, instance_id).map(|_| leaving.insert(id.to_owned()));
            (member, result.err().map_or(ErrorCode::None, |error| error.code))
        });
        let response = leave_response(reply.version, results.collect());
        let mut draft = Draft::of(self);
        draft.fence(env, &leaving, "LeaveGroup request");
        env.append(draft.records, Continuation::Answer(reply, response.into()));
    }

    fn classic_member(
        &self,
        id: &str,
        instance_id: Option<&str>,
        generation: i32,
    ) -> Result<(&Member, &ClassicMember), ErrorCode> {
        let member = self.identified(id, instance_id).map_err(|error| error.code)?;
        let classic = member.subscription.classic.as_ref().ok_or(ErrorCode::UnknownMemberId)?;
        if generation == member.current.epoch { Ok((member, classic)) } else { Err(ErrorCode::IllegalGeneration) }
    }

    /// Gives the member its rebalance timeout to rejoin, and returns the error that tells it to.
    fn ask_to_rejoin(&self, env: &mut Env, id: &str, member: &Member) -> ErrorCode {
        let timer = self.timer(GroupTimerKind::MemberJoin { member: id.to_owned() });
        if !env.has_timer(&timer) {
            env.set_timer(timer, member.rebalance_timeout_ms());
        }
        ErrorCode::RebalanceInProgress
    }
}

impl Draft<'_> {
    fn classic_join(
        &mut self,
        env: &mut Env,
        caller: &Caller,
        request: &JoinGroupRequest,
        id: &str,
    ) -> Result<JoinGroupResponse, ErrorCode> {
        let instance_id = request.group_instance_id.as_deref();
        let replaces_consumer =
            instance_id.and_then(|i| self.group.static_member(i)).is_some_and(|(_, old)| !old.is_classic());
        match instance_id {
            Some(instance_id) if request.member_id == UNKNOWN_MEMBER_ID => self.replace_static_member(id, instance_id),
            Some(_) => self.group.identified(id, instance_id).map(|_| ()).map_err(|error| error.code)?,
            None => {}
        }
        let first = request.protocols.first().ok_or(ErrorCode::InconsistentGroupProtocol)?;
        let subscribed: ConsumerProtocolSubscription =
            consumer_protocol::decode(&first.metadata).map_err(|_| ErrorCode::InconsistentGroupProtocol)?;
        let old = self.subscription(id);
        let rebalance_timeout_ms =
            if caller.reply.version == 0 { request.session_timeout_ms } else { request.rebalance_timeout_ms };
        let protocols = request.protocols.iter().map(|p| (p.name.clone(), p.metadata.clone())).collect();
        let subscription = Subscription {
            instance_id: request.group_instance_id.clone().or(old.instance_id),
            rack_id: subscribed.rack_id.filter(|rack| !rack.is_empty()).or(old.rack_id),
            client_id: caller.reply.client_id.clone().unwrap_or_default(),
            client_host: caller.host.clone(),
            topics: subscribed.topics.into_iter().collect(),
            regex: String::new(),
            rebalance_timeout_ms: if rebalance_timeout_ms == -1 {
                old.rebalance_timeout_ms
            } else {
                rebalance_timeout_ms
            },
            assignor: old.assignor,
            classic: Some(ClassicMember { session_timeout_ms: request.session_timeout_ms, protocols }),
            ..Subscription::default()
        };
        let why = self.subscribe(id, subscription).or(self.change_regex(&old.regex, "").map_err(|error| error.code)?);
        self.update_epoch(env, why);
        let is_downgrade = replaces_consumer && self.group.can_downgrade(env);
        let is_stale = self.group.assignment_epoch < self.group.epoch;
        if !is_downgrade {
            self.update_target(env);
        }
        if !(is_downgrade && is_stale) {
            self.reconcile(env, id, Some(&by_id(env.image, &subscribed.owned_partitions)), why.is_some());
        }
        let member = &self.group.members[id];
        let response = JoinGroupResponse {
            member_id: id.to_owned(),
            generation_id: member.current.epoch,
            protocol_type: Some(CONSUMER.to_owned()),
            protocol_name: Some(first.name.clone()),
            ..Default::default()
        };
        if is_downgrade {
            // Kafka rebalances only for a stale target. Members that have not reached theirs need it too, or they would
            // be left with partitions that the classic group records for others.
            self.downgrade(env, !self.group.is_reconciled());
        } else {
            env.cancel_timer(&self.group.timer(GroupTimerKind::MemberJoin { member: id.to_owned() }));
            env.set_timer(
                self.group.timer(GroupTimerKind::MemberSync { member: id.to_owned() }),
                member.rebalance_timeout_ms(),
            );
            self.group.refresh_session(env, id);
        }
        Ok(response)
    }
}
