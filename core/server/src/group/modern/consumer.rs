//! ConsumerGroupHeartbeat: a consumer joins, reports its partitions, receives its assignment or leaves (KIP-848;
//! `GroupMetadataManager.consumerGroupHeartbeat`).

use lab_common::{id::Uuid, sorted::SortedSet};
use lab_protocol::release::Release;
use lab_protocol::wire::{
    consumer_group_heartbeat::{
        Assignment, ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, TopicPartitions,
    },
    error::ErrorCode,
};
use lab_runtime::view::GroupType;

use super::{GroupError, ModernGroup, Owned, Subscription, Units, by_topic, draft::Draft, partitions, units};
use crate::group::{Caller, Continuation, Env, Shard, classic::State, delete_groups::group_tombstone};

impl Shard {
    pub(super) fn consumer_heartbeat(
        &mut self,
        env: &mut Env,
        caller: &Caller,
        request: &ConsumerGroupHeartbeatRequest,
    ) -> Result<(), GroupError> {
        let id = request.group_id.as_str();
        let is_leaving = request.member_epoch < 0;
        let mut draft = match request.member_epoch {
            0 => self.consumer_group_to_join(env, id)?,
            1.. if !self.has_group(id) => {
                return Err(GroupError::new(ErrorCode::GroupIdNotFound, format!("Consumer group {id} not found.")));
            }
            _ => self.draft(id, GroupType::Consumer)?,
        };
        let response = if is_leaving {
            let member_id = request.member_id.clone();
            let member_epoch = request.member_epoch;
            draft.leave(env, &member_id, request.instance_id.as_deref(), member_epoch)?;
            ConsumerGroupHeartbeatResponse { member_id: Some(member_id), member_epoch, ..Default::default() }
        } else {
            draft.heartbeat(env, caller, request)?
        };
        let has_matched = !is_leaving && draft.resolve_regexes(env, &caller.reply);
        let records = draft.into_records();
        if let Some(group) = self.modern.get_mut(id).filter(|_| !is_leaving) {
            group.mark_verified(env, &records);
            if has_matched {
                group.mark_matched(env, &caller.reply, &records);
            }
        }
        env.append(records, Continuation::Answer(caller.reply.clone(), response.into()));
        Ok(())
    }

    /// Returns the consumer group `id`, creating it or converting a classic group if necessary.
    fn consumer_group_to_join(&mut self, env: &mut Env, id: &str) -> Result<Draft<'_>, GroupError> {
        let new = || ModernGroup::new(id, GroupType::Consumer);
        match self.groups.get(id) {
            Some(classic) if classic.is_in(State::Empty) => Ok(Draft::creating(new(), vec![group_tombstone(id)])),
            Some(classic) => Draft::upgrade(env, classic),
            None if self.modern.contains_key(id) => self.draft(id, GroupType::Consumer),
            None => Ok(Draft::creating(new(), Vec::new())),
        }
    }
}

impl Draft<'_> {
    /// Checks `group.consumer.max.size`. A static member that returns takes its predecessor's place in a full group.
    pub(super) fn check_consumer_size(&self, env: &Env, id: &str, instance_id: Option<&str>) -> Result<(), GroupError> {
        if instance_id.is_some_and(|it| self.group.static_member(it).is_some()) {
            return Ok(());
        }
        self.check_size(id, env.config.group_consumer_max_size)
    }

    fn heartbeat(
        &mut self,
        env: &mut Env,
        caller: &Caller,
        request: &ConsumerGroupHeartbeatRequest,
    ) -> Result<ConsumerGroupHeartbeatResponse, GroupError> {
        self.check_consumer_size(env, &request.member_id, request.instance_id.as_deref())?;
        // Only in version 0 does the coordinator choose the member ID (KIP-1082).
        let id =
            if request.member_id.is_empty() { Uuid::random(env.rng).to_string() } else { request.member_id.clone() };
        let topics = request.topic_partitions.as_ref();
        let owned: Option<Units> =
            topics.map(|topics| topics.iter().flat_map(|t| units(t.topic_id, &t.partitions)).collect());
        let owns_only = |assigned: &Owned| topics.is_some_and(|topics| is_within(topics, assigned));
        self.admit(&id, request.instance_id.as_deref(), request.member_epoch, owns_only)?;
        let before = self.group.members.get(&id).map(|member| member.current.assigned.clone()).unwrap_or_default();
        let old = self.subscription(&id);
        let subscription = Subscription {
            instance_id: request.instance_id.clone().or(old.instance_id),
            rack_id: request.rack_id.clone().or(old.rack_id),
            client_id: caller.reply.client_id.clone().unwrap_or_default(),
            client_host: caller.host.clone(),
            topics: request.subscribed_topic_names.as_ref().map_or(old.topics, |names| names.iter().cloned().collect()),
            regex: request.subscribed_topic_regex.clone().unwrap_or_else(|| old.regex.clone()),
            rebalance_timeout_ms: if request.rebalance_timeout_ms == -1 {
                old.rebalance_timeout_ms
            } else {
                request.rebalance_timeout_ms
            },
            assignor: request.server_assignor.clone().or(old.assignor),
            ..Subscription::default()
        };
        let regex = subscription.regex.clone();
        let assignor =
            (subscription.assignor != self.subscription(&id).assignor).then(|| self.group.assignor(env.config));
        let why = self.subscribe(&id, subscription);
        let has_resubscribed = why.is_some() || regex != old.regex;
        let why = why.or(self.change_regex(&old.regex, &regex)?);
        let has_new_assignor = assignor.is_some_and(|old| old != self.group.assignor(env.config));
        let why =
            why.or((has_new_assignor && env.config.release >= Release::Kafka4_4).then_some("its assignor changed"));
        self.update_epoch(env, why);
        self.update_target(env);
        self.reconcile(env, &id, owned.as_ref(), has_resubscribed);
        self.group.refresh_session(env, &id);

        let current = &self.group.members[&id].current;
        // A member sends all fields after a timeout or an error, because it may have missed a response.
        let has_subscription = request.subscribed_topic_names.is_some() || request.subscribed_topic_regex.is_some();
        let is_full_request = request.rebalance_timeout_ms != -1 && has_subscription && owned.is_some();
        Ok(ConsumerGroupHeartbeatResponse {
            member_epoch: current.epoch,
            heartbeat_interval_ms: self.group.heartbeat_interval_ms(env),
            assignment: (is_full_request || current.assigned != before).then(|| assignment(&current.assigned)),
            member_id: Some(id),
            ..Default::default()
        })
    }
}

/// Whether `topics` names only partitions of `assigned`. A topic without partitions needs some assigned partition
/// (`GroupMetadataManager.isSubset`).
fn is_within(topics: &[TopicPartitions], assigned: &Owned) -> bool {
    let ids: SortedSet<Uuid> = partitions(assigned.keys()).map(|key| key.topic_id).collect();
    topics.iter().all(|TopicPartitions { topic_id, partitions }| {
        ids.contains(topic_id) && units(*topic_id, partitions).all(|unit| assigned.contains_key(&unit))
    })
}

pub(super) fn assignment(assigned: &Owned) -> Assignment {
    let topics = by_topic(partitions(assigned.keys())).into_iter();
    Assignment {
        topic_partitions: topics.map(|(topic_id, partitions)| TopicPartitions { topic_id, partitions }).collect(),
    }
}
