//! ShareGroupHeartbeat: a share consumer joins, receives its assignment or leaves (KIP-932;
//! `GroupMetadataManager.shareGroupHeartbeat`).
//!
//! Members may share a partition, so nothing is revoked: each takes its target at once.

use lab_common::{
    id::Uuid,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::release::Release;
use lab_protocol::wire::{
    error::ErrorCode,
    share_group_heartbeat::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse},
};
use lab_runtime::view::GroupType;

use super::{
    CurrentAssignment, GroupError, Member, ModernGroup, Partitions, ShareTopics, Subscription,
    consumer::assignment,
    draft::Draft,
    keys, of_topic, partitions,
    share_offsets::{StateCall, StateThen},
};
use crate::{
    group::{Caller, Continuation, Env, Shard},
    replica::PartitionKey,
    share::state::StateOperation,
};

/// How long the coordinator waits for an initialization before it asks again
/// (`group.share.initialize.retry.interval.ms`).
const INITIALIZE_RETRY_MS: i64 = 30_000;

impl Shard {
    pub(super) fn share_heartbeat(
        &mut self,
        env: &mut Env,
        caller: &Caller,
        request: &ShareGroupHeartbeatRequest,
    ) -> Result<(), GroupError> {
        let id = request.group_id.as_str();
        let mut draft = match request.member_epoch {
            0 => self.share_group_or_new(id)?,
            1.. if !self.has_group(id) => {
                return Err(GroupError::new(ErrorCode::GroupIdNotFound, format!("Share group {id} not found.")));
            }
            _ => self.draft(id, GroupType::Share)?,
        };
        let result =
            |response: ShareGroupHeartbeatResponse| Continuation::Answer(caller.reply.clone(), response.into());
        if request.member_epoch < 0 {
            draft.group.member(&request.member_id)?;
            draft.fence(env, &SortedSet::from([request.member_id.clone()]), "it left the group");
            let member_id = Some(request.member_id.clone());
            env.append(
                draft.records,
                result(ShareGroupHeartbeatResponse {
                    member_id,
                    member_epoch: request.member_epoch,
                    ..Default::default()
                }),
            );
            return Ok(());
        }
        let response = draft.share_heartbeat(env, caller, request)?;
        let call = draft.initialize_subscribed(env);
        let records = draft.into_records();
        if let Some(group) = self.modern.get_mut(id) {
            group.mark_verified(env, &records);
        }
        let then = result(response);
        env.append(
            records,
            match call {
                Some(call) => Continuation::ShareState(Box::new((call, then))),
                None => then,
            },
        );
        Ok(())
    }

    pub(super) fn share_group_or_new(&mut self, id: &str) -> Result<Draft<'_>, GroupError> {
        if self.has_group(id) {
            self.draft(id, GroupType::Share)
        } else {
            Ok(Draft::creating(ModernGroup::new(id, GroupType::Share), Vec::new()))
        }
    }
}

impl Draft<'_> {
    fn share_heartbeat(
        &mut self,
        env: &mut Env,
        caller: &Caller,
        request: &ShareGroupHeartbeatRequest,
    ) -> Result<ShareGroupHeartbeatResponse, GroupError> {
        let id = request.member_id.as_str();
        self.check_size(id, env.config.group_share_max_size)?;
        if request.member_epoch != 0 {
            self.group.member(id)?.check_share_epoch(request.member_epoch)?;
        }
        let old = self.subscription(id);
        let subscription = Subscription {
            rack_id: request.rack_id.clone().or(old.rack_id),
            client_id: caller.reply.client_id.clone().unwrap_or_default(),
            client_host: caller.host.clone(),
            topics: request.subscribed_topic_names.as_ref().map_or(old.topics, |names| names.iter().cloned().collect()),
            ..Subscription::default()
        };
        let why = self.subscribe(id, subscription);
        let why = why.or_else(|| self.group.has_unassigned_partitions(env).then_some("partitions were initialized"));
        let has_bumped = self.update_epoch(env, why);
        self.update_target(env);

        let member = &self.group.members[id];
        let epoch = self.group.assignment_epoch;
        let mut has_changed = false;
        if has_bumped || member.current.epoch != epoch {
            let topics = self.group.topic_ids_of(&member.subscription, env.image);
            let assigned =
                self.group.target(id).iter().filter(|key| key.is_in(&topics)).map(|key| (key.clone(), 0)).collect();
            let previous_epoch =
                if member.current.epoch == epoch { member.current.previous_epoch } else { member.current.epoch };
            has_changed = member.current.assigned != assigned;
            self.set_current(env, id, CurrentAssignment { epoch, previous_epoch, assigned, ..Default::default() });
        }
        self.group.refresh_session(env, id);
        let current = &self.group.members[id].current;
        Ok(ShareGroupHeartbeatResponse {
            member_id: Some(id.to_owned()),
            member_epoch: current.epoch,
            heartbeat_interval_ms: self.group.heartbeat_interval_ms(env),
            assignment: (has_changed || request.subscribed_topic_names.is_some())
                .then(|| assignment(&current.assigned)),
            ..Default::default()
        })
    }

    /// Marks the subscribed partitions that have no state yet as initializing, and returns the call that creates it.
    fn initialize_subscribed(&mut self, env: &Env) -> Option<StateCall> {
        let group = &*self.group;
        let state = self.group.share_state();
        if group.is_verified(env) && state.initializing.is_empty() {
            return None;
        }
        let is_pending =
            group.transient.initializing_since_ms.is_some_and(|ms| env.ctx.now.wall_ms < ms + INITIALIZE_RETRY_MS);
        let topics = group.subscribed_topics().into_iter().filter_map(|name| env.image.topic(name));
        let candidates = topics.flat_map(|topic| {
            let first = group.transient.first_uninitialized.get(&topic.id).map_or(0, |it| it[usize::from(is_pending)]);
            topic.partitions.range(first..).map(|(&partition, _)| PartitionKey { topic_id: topic.id, partition })
        });
        let new: Partitions = candidates
            .filter(|key| !(state.initialized.contains(key) || is_pending && state.initializing.contains(key)))
            .collect();
        if new.is_empty() {
            return None;
        }
        let operation = |key: &PartitionKey| {
            // A partition that is added to a topic is read from its start. In a topic that is new to the group, the
            // leader chooses the start offset, from `share.auto.offset.reset`.
            let is_added = state.initialized.range(of_topic(key.topic_id)).next().is_some();
            let start_offset = if is_added && env.config.release >= Release::Kafka4_4 { 0 } else { -1 };
            (*key, StateOperation::Initialize { state_epoch: group.epoch, start_offset })
        };
        let operations = new.iter().map(operation).collect();
        self.mark_initializing(env, &new);
        Some(StateCall { group: self.group.id.clone(), operations, then: StateThen::Initialized(None) })
    }
}

impl ModernGroup {
    /// Whether the current target assignment lacks a subscribed partition that has since been initialized.
    fn has_unassigned_partitions(&self, env: &Env) -> bool {
        if self.assignment_epoch < self.epoch || self.is_verified(env) {
            return false;
        }
        let assigned: Partitions = partitions(self.targets.values().flatten()).copied().collect();
        self.assignable(env).iter().any(|(id, partitions)| keys(*id, partitions).any(|key| !assigned.contains(&key)))
    }
}

impl ShareTopics {
    /// Returns, for each topic, the first partition that is not initialized and the first that is not initializing either.
    pub(super) fn first_uninitialized(&self) -> SortedMap<Uuid, [i32; 2]> {
        let mut topics = SortedMap::new();
        for &topic_id in self.names.keys() {
            let first = |counts_initializing: bool| {
                let is_known =
                    |key| self.initialized.contains(&key) || counts_initializing && self.initializing.contains(&key);
                (0..i32::MAX).find(|&partition| !is_known(PartitionKey { topic_id, partition })).unwrap_or(0)
            };
            topics.insert(topic_id, [first(false), first(true)]);
        }
        topics
    }
}

impl Member {
    fn check_share_epoch(&self, epoch: i32) -> Result<(), GroupError> {
        let CurrentAssignment { epoch: known, previous_epoch, .. } = self.current;
        if epoch == known || (epoch < known && epoch == previous_epoch) {
            return Ok(());
        }
        let (size, detail) = match epoch > known {
            true => ("greater", String::new()),
            false => ("smaller", format!(", and it does not match the previous member epoch ({previous_epoch})")),
        };
        let message = format!(
            "The share group member has a {size} member epoch ({epoch}) than the one known by the group coordinator ({known}){detail}. The \
             member must abandon all its partitions and rejoin."
        );
        Err(GroupError::new(ErrorCode::FencedMemberEpoch, message))
    }
}
