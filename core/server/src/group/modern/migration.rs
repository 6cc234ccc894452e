//! Converts a group with members between the classic and consumer protocols (KIP-848;
//! `GroupMetadataManager.convertToConsumerGroup`, `convertToClassicGroup`).
//!
//! The first member that joins with the consumer protocol upgrades the group, and the last one to leave downgrades it.
//! Members keep their IDs and partitions, and the generation becomes the group epoch or the reverse.
//!
//! `group.consumer.migration.policy` can forbid either direction. A group whose assignor puts its own data in
//! assignments cannot be upgraded while it has members.
//!
//! With the policy `upgrade`, a group stays `Assigning` after its last member of the consumer protocol has left. That
//! member's partitions are not consumed while it is in that state.

use bytes::Bytes;
use lab_protocol::{
    assign,
    wire::{
        consumer_protocol::{self, ConsumerProtocolAssignment, ConsumerProtocolSubscription, TopicPartitions},
        error::ErrorCode,
    },
};
use lab_runtime::{trace::GroupEvent, view::GroupType};

use super::{
    Change, ClassicMember, CurrentAssignment, Downgrade, GroupError, ModernGroup, Subscription, Unit, Units, by_topic,
    draft::Draft, partitions,
};
use crate::{
    coordinator::framing,
    group::{
        Env,
        classic::{self, CONSUMER, ClassicGroup, State},
        delete_groups::group_tombstone,
    },
    metadata::image::MetadataImage,
    replica::PartitionKey,
};

/// Whether `group.consumer.migration.policy` permits `direction`, which is `upgrade` or `downgrade`.
pub(super) fn permits(env: &Env, direction: &str) -> bool {
    [direction, "bidirectional"]
        .iter()
        .any(|policy| env.config.group_consumer_migration_policy.eq_ignore_ascii_case(policy))
}

impl Draft<'_> {
    pub(super) fn upgrade(env: &mut Env, classic: &ClassicGroup) -> Result<Self, GroupError> {
        let impossible = |why: &str| {
            let message = format!("Cannot upgrade classic group {} to consumer group because {why}.", classic.id);
            GroupError::new(ErrorCode::GroupIdNotFound, message)
        };
        if !permits(env, "upgrade") {
            return Err(impossible("online upgrade is disabled"));
        } else if !classic.uses_consumer_protocol() {
            return Err(impossible("the group does not use the consumer embedded protocol"));
        } else if classic.members.len() > usize::try_from(env.config.group_consumer_max_size).unwrap_or(0) {
            return Err(impossible("the group size exceeds the consumer group maximum size"));
        }
        // Before its first generation, the group has not selected a protocol, so its subscriptions are unknown.
        let protocol = classic.protocol().ok_or(ErrorCode::UnknownServerError)?;
        let members = classic.members().map(|member| Ok((member.id.clone(), upgraded(env.image, member, protocol)?)));
        let members: Vec<(String, (Subscription, Units))> = members.collect::<Result<_, &str>>().map_err(impossible)?;

        let epoch = classic.generation();
        let mut draft =
            Self::creating(ModernGroup::new(&classic.id, GroupType::Consumer), vec![group_tombstone(&classic.id)]);
        for (id, (subscription, _)) in &members {
            draft.write(Change::Member(id.clone(), Some(subscription.clone())));
        }
        // A static member that takes over its own place does not bump the epoch. If the classic assignment is out of
        // date, a hash that matches no topics does, so that no partition stays unassigned.
        let assigned: usize = members.iter().map(|(_, (_, partitions))| partitions.len()).sum();
        let topics = draft.group.subscribed_topics().into_iter().filter_map(|name| env.image.topic(name));
        let subscribed: usize = topics.map(|topic| topic.partitions.len()).sum();
        let is_current = classic.is_in(State::Stable) && assigned >= subscribed;
        draft.write(Change::Epoch(Some((epoch, if is_current { draft.group.hash_topics(env) } else { 0 }))));
        draft.note(GroupEvent::Converted { group: classic.id.clone(), to: GroupType::Consumer });
        for (id, (_, partitions)) in &members {
            draft.write(Change::Target(id.clone(), Some(partitions.clone())));
        }
        draft.write(Change::TargetEpoch(Some((epoch, 0))));
        for (id, (_, partitions)) in members {
            let assigned = partitions.into_iter().map(|key| (key, epoch)).collect();
            draft.group.refresh_session(env, &id);
            draft.write(Change::Current(
                id,
                Some(CurrentAssignment { epoch, previous_epoch: epoch, assigned, ..Default::default() }),
            ));
        }
        Ok(draft)
    }

    /// Replaces the group, which must have only classic members, with a classic group.
    pub(super) fn downgrade(&mut self, env: &Env, needs_rebalance: bool) {
        let group = &*self.group;
        let mut classic = ClassicGroup::new(&group.id, env.ctx.now.wall_ms);
        classic.generation = group.epoch;
        for (id, member) in &group.members {
            classic.add(downgraded(id, &member.subscription), CONSUMER);
        }
        classic.protocol = classic.select_protocol();
        // A record without a leader makes the next coordinator rebalance, if this one fails first. Otherwise the
        // partitions of the member that left would stay unassigned.
        classic.leader.take_if(|_| needs_rebalance);
        let protocol = classic.protocol().unwrap_or_default();
        let assignment =
            |m: &classic::member::Member| encode_assignment(env.image, group.target(&m.id), &m.metadata(protocol));
        let (_, value) = classic.to_record(&classic.members().map(|m| (m.id.clone(), assignment(m))).collect());
        let protocols = classic.members().map(|member| (member.id.clone(), member.protocols.clone())).collect();
        self.records.extend(group.tombstones());
        self.write(Change::Downgrade(Box::new(Downgrade { value, protocols })));
        self.note(GroupEvent::Converted { group: self.group.id.clone(), to: GroupType::Classic });
    }
}

impl ModernGroup {
    pub(super) fn can_downgrade(&self, env: &Env) -> bool {
        let sizes = 1..=usize::try_from(env.config.group_max_size).unwrap_or(0);
        sizes.contains(&self.members.len())
            && self.index.classic_members == self.members.len()
            && permits(env, "downgrade")
    }
}

/// Returns a classic member's subscription and partitions, or the reason why it cannot be converted.
fn upgraded(
    image: &MetadataImage,
    member: &classic::member::Member,
    protocol: &str,
) -> Result<(Subscription, Units), &'static str> {
    const MALFORMED: &str = "the embedded consumer protocol is malformed";
    let assignment: ConsumerProtocolAssignment = if member.assignment.is_empty() {
        Default::default()
    } else {
        consumer_protocol::decode(&member.assignment).map_err(|_| MALFORMED)?
    };
    if assignment.user_data.is_some_and(|data| !data.is_empty()) {
        return Err(
            "an unsupported custom assignor is in use. Please refer to the documentation or switch to a default assignor before \
                    re-attempting the upgrade",
        );
    }
    let subscribed: ConsumerProtocolSubscription =
        consumer_protocol::decode(&member.metadata(protocol)).map_err(|_| MALFORMED)?;
    let subscription = Subscription {
        instance_id: member.instance_id.clone(),
        rack_id: subscribed.rack_id.filter(|rack| !rack.is_empty()),
        client_id: member.client_id.clone(),
        client_host: member.client_host.clone(),
        topics: subscribed.topics.into_iter().collect(),
        rebalance_timeout_ms: member.rebalance_timeout_ms,
        classic: Some(ClassicMember {
            session_timeout_ms: member.session_timeout_ms,
            protocols: member.protocols.clone(),
        }),
        ..Subscription::default()
    };
    Ok((subscription, by_id(image, &assignment.assigned_partitions)))
}

fn downgraded(id: &str, subscription: &Subscription) -> classic::member::Member {
    let ClassicMember { session_timeout_ms, protocols } =
        subscription.classic.clone().expect("only classic members remain");
    classic::member::Member {
        id: id.to_owned(),
        instance_id: subscription.instance_id.clone(),
        client_id: subscription.client_id.clone(),
        client_host: subscription.client_host.clone(),
        rebalance_timeout_ms: subscription.rebalance_timeout_ms,
        session_timeout_ms,
        protocols,
        assignment: Bytes::new(),
        awaiting_join: None,
        joined_in_vain: false,
        awaiting_sync: None,
        is_new: false,
    }
}

/// Identifies the partitions of the classic protocol by topic ID, leaving out deleted topics.
pub(super) fn by_id(image: &MetadataImage, topics: &[TopicPartitions]) -> Units {
    let partitions = assign::flat(topics).into_iter();
    partitions
        .filter_map(|name| Some(PartitionKey { topic_id: image.topic_id(&name.topic)?, partition: name.partition }))
        .map(Unit::Partition)
        .collect()
}

/// Encodes an assignment for a classic member, in the version of its encoded `subscription`.
pub(super) fn encode_assignment<'a>(
    image: &MetadataImage,
    units: impl IntoIterator<Item = &'a Unit>,
    subscription: &[u8],
) -> Bytes {
    use lab_protocol::wire::message::Message;
    let topic = |(id, partitions)| Some(TopicPartitions { topic: image.topic_by_id(id)?.name.clone(), partitions });
    let assigned_partitions = by_topic(partitions(units)).into_iter().filter_map(topic).collect();
    let version = subscription.first_chunk().map_or(0, |bytes| i16::from_be_bytes(*bytes));
    let version = version.clamp(0, *ConsumerProtocolAssignment::versions().end());
    framing::value(version, &ConsumerProtocolAssignment { assigned_partitions, user_data: None })
}
