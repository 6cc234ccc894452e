//! Converts the changes of consumer groups and share groups to and from Kafka's records in `__consumer_offsets`
//! (`GroupCoordinatorRecordHelpers`). `streams::record` converts those of streams groups.

use bytes::Bytes;
use lab_protocol::wire::{
    consumer_group_records as consumer,
    group_records::GroupMetadataKey,
    message::Message,
    primitive::{DecodeError, Reader},
    share_group_records as share,
};
use lab_runtime::{trace::EventKind, view::GroupType};

use super::{
    Change, ClassicMember, CurrentAssignment, MemberState, Owned, ResolvedRegex, ShareTopics, Subscription, Units,
    by_topic, keys, partitions, streams, units,
};
use crate::{
    coordinator::framing::{key, read_value, value},
    group::record::GROUP_VERSION,
};

/// One record of a consumer group, share group or streams group.
#[derive(Clone, Debug, PartialEq)]
pub struct ModernRecord {
    pub(super) group: String,
    pub(super) group_type: GroupType,
    pub(super) change: Change,
    /// The events to trace once the log has accepted the record. They are not stored.
    pub(super) events: Vec<EventKind>,
}

impl ModernRecord {
    pub(in crate::group) fn encode_key(&self) -> Bytes {
        let group_id = self.group.clone();
        if self.group_type == GroupType::Streams {
            return streams::record::encode_key(group_id, &self.change);
        }
        match (self.change.key_suffix().to_owned(), &self.change, self.group_type == GroupType::Share) {
            (_, Change::Epoch(_), false) => key(&consumer::ConsumerGroupMetadataKey { group_id }),
            (_, Change::Epoch(_), true) => key(&share::ShareGroupMetadataKey { group_id }),
            (member_id, Change::Member(..), false) => {
                key(&consumer::ConsumerGroupMemberMetadataKey { group_id, member_id })
            }
            (member_id, Change::Member(..), true) => key(&share::ShareGroupMemberMetadataKey { group_id, member_id }),
            (_, Change::TargetEpoch(_), false) => key(&consumer::ConsumerGroupTargetAssignmentMetadataKey { group_id }),
            (_, Change::TargetEpoch(_), true) => key(&share::ShareGroupTargetAssignmentMetadataKey { group_id }),
            (member_id, Change::Target(..), false) => {
                key(&consumer::ConsumerGroupTargetAssignmentMemberKey { group_id, member_id })
            }
            (member_id, Change::Target(..), true) => {
                key(&share::ShareGroupTargetAssignmentMemberKey { group_id, member_id })
            }
            (member_id, Change::Current(..), false) => {
                key(&consumer::ConsumerGroupCurrentMemberAssignmentKey { group_id, member_id })
            }
            (member_id, Change::Current(..), true) => {
                key(&share::ShareGroupCurrentMemberAssignmentKey { group_id, member_id })
            }
            (regular_expression, Change::Regex(..), _) => {
                key(&consumer::ConsumerGroupRegularExpressionKey { group_id, regular_expression })
            }
            (_, Change::ShareTopics(_), _) => key(&share::ShareGroupStatePartitionMetadataKey { group_id }),
            (_, Change::PartitionMetadata, _) => key(&consumer::ConsumerGroupPartitionMetadataKey { group_id }),
            (_, Change::Downgrade(_), _) => key(&GroupMetadataKey { group: group_id }),
            (_, Change::StreamsEpoch(..) | Change::Topology(_), _) => unreachable!("{group_id} is not a streams group"),
        }
    }

    pub(in crate::group) fn encode_value(&self) -> Option<Bytes> {
        match self.group_type {
            GroupType::Share => share_value(&self.change),
            GroupType::Streams => streams::record::encode_value(&self.change),
            GroupType::Consumer | GroupType::Classic => consumer_value(&self.change),
        }
    }

    /// Decodes a record whose key has the type `kind` and continues in `reader`. Returns `None` for the types of other
    /// groups.
    pub(in crate::group) fn decode(
        kind: i16,
        reader: &mut Reader,
        value: Option<&Bytes>,
    ) -> Result<Option<Self>, DecodeError> {
        let (group_type, decoded) = match kind {
            3..=8 | 16 => (GroupType::Consumer, decode_consumer(kind, reader, value)?),
            10..=15 => (GroupType::Share, decode_share(kind, reader, value)?),
            17 | 19..=23 => (GroupType::Streams, streams::record::decode(kind, reader, value)?),
            _ => return Ok(None),
        };
        Ok(Some(Self { group: decoded.0, group_type, change: decoded.1, events: Vec::new() }))
    }
}

impl Change {
    /// The part of the record's key that follows the group ID.
    pub(super) fn key_suffix(&self) -> &str {
        match self {
            Self::Member(id, _) | Self::Target(id, _) | Self::Current(id, _) | Self::Regex(id, _) => id,
            _ => "",
        }
    }

    pub(super) fn is_tombstone(&self) -> bool {
        match self {
            Self::Epoch(value) | Self::TargetEpoch(value) => value.is_none(),
            Self::Member(_, value) => value.is_none(),
            Self::Target(_, value) => value.is_none(),
            Self::Current(_, value) => value.is_none(),
            Self::Regex(_, value) => value.is_none(),
            Self::ShareTopics(value) => value.is_none(),
            Self::Topology(value) => value.is_none(),
            Self::PartitionMetadata => true,
            Self::StreamsEpoch(..) | Self::Downgrade(_) => false,
        }
    }
}

fn consumer_value(change: &Change) -> Option<Bytes> {
    Some(match change {
        &Change::Epoch(Some((epoch, metadata_hash))) => {
            value(0, &consumer::ConsumerGroupMetadataValue { epoch, metadata_hash })
        }
        Change::Member(_, Some(subscription)) => value(0, &consumer_member(subscription.clone())),
        &Change::TargetEpoch(Some((assignment_epoch, assignment_timestamp))) => {
            value(0, &consumer::ConsumerGroupTargetAssignmentMetadataValue { assignment_epoch, assignment_timestamp })
        }
        Change::Target(_, Some(target)) => {
            value(0, &consumer::ConsumerGroupTargetAssignmentMemberValue { topic_partitions: stored_target(target) })
        }
        Change::Current(_, Some(current)) => value(
            0,
            &consumer::ConsumerGroupCurrentMemberAssignmentValue {
                member_epoch: current.epoch,
                previous_member_epoch: current.previous_epoch,
                state: current.state as i8,
                assigned_partitions: stored_owned(&current.assigned),
                partitions_pending_revocation: stored_owned(&current.revoking),
            },
        ),
        Change::Regex(_, Some(regex)) => value(
            0,
            &consumer::ConsumerGroupRegularExpressionValue {
                topics: regex.topics.iter().cloned().collect(),
                version: regex.metadata_offset,
                timestamp: regex.resolved_at_ms,
            },
        ),
        Change::Downgrade(classic) => value(GROUP_VERSION, &classic.value),
        _ => return None,
    })
}

fn consumer_member(member: Subscription) -> consumer::ConsumerGroupMemberMetadataValue {
    let protocol = |(name, metadata)| consumer::ClassicProtocol { name, metadata };
    consumer::ConsumerGroupMemberMetadataValue {
        instance_id: member.instance_id,
        rack_id: member.rack_id,
        client_id: member.client_id,
        client_host: member.client_host,
        subscribed_topic_names: member.topics.into_iter().collect(),
        subscribed_topic_regex: Some(member.regex),
        rebalance_timeout_ms: member.rebalance_timeout_ms,
        server_assignor: member.assignor,
        classic_member_metadata: member.classic.map(|classic| consumer::ClassicMemberMetadata {
            session_timeout_ms: classic.session_timeout_ms,
            supported_protocols: classic.protocols.into_iter().map(protocol).collect(),
        }),
    }
}

fn share_value(change: &Change) -> Option<Bytes> {
    let topic = |(topic_id, partitions)| share::TopicPartitions { topic_id, partitions };
    Some(match change {
        &Change::Epoch(Some((epoch, metadata_hash))) => {
            value(0, &share::ShareGroupMetadataValue { epoch, metadata_hash })
        }
        Change::Member(_, Some(member)) => value(
            0,
            &share::ShareGroupMemberMetadataValue {
                rack_id: member.rack_id.clone(),
                client_id: member.client_id.clone(),
                client_host: member.client_host.clone(),
                subscribed_topic_names: member.topics.iter().cloned().collect(),
            },
        ),
        &Change::TargetEpoch(Some((assignment_epoch, assignment_timestamp))) => {
            value(0, &share::ShareGroupTargetAssignmentMetadataValue { assignment_epoch, assignment_timestamp })
        }
        Change::Target(_, Some(target)) => {
            value(0, &share::ShareGroupTargetAssignmentMemberValue { topic_partitions: stored_target(target) })
        }
        Change::Current(_, Some(current)) => value(
            0,
            &share::ShareGroupCurrentMemberAssignmentValue {
                member_epoch: current.epoch,
                previous_member_epoch: current.previous_epoch,
                state: current.state as i8,
                assigned_partitions: by_topic(partitions(current.assigned.keys())).into_iter().map(topic).collect(),
            },
        ),
        Change::ShareTopics(Some(topics)) => value(0, &stored_share_topics(topics)),
        _ => return None,
    })
}

fn stored_target(target: &Units) -> Vec<consumer::TopicPartition> {
    by_topic(partitions(target))
        .into_iter()
        .map(|(topic_id, partitions)| consumer::TopicPartition { topic_id, partitions })
        .collect()
}

fn stored_owned(owned: &Owned) -> Vec<consumer::TopicPartitions> {
    let topic = |(topic_id, partitions): (_, Vec<i32>)| consumer::TopicPartitions {
        assignment_epochs: Some(units(topic_id, &partitions).map(|key| owned[&key]).collect()),
        topic_id,
        partitions,
    };
    by_topic(partitions(owned.keys())).into_iter().map(topic).collect()
}

fn stored_share_topics(topics: &ShareTopics) -> share::ShareGroupStatePartitionMetadataValue {
    let name = |id| topics.names.get(&id).cloned().unwrap_or_default();
    let topic =
        |(topic_id, partitions)| share::TopicPartitionsInfo { topic_id, topic_name: name(topic_id), partitions };
    share::ShareGroupStatePartitionMetadataValue {
        initializing_topics: by_topic(&topics.initializing).into_iter().map(topic).collect(),
        initialized_topics: by_topic(&topics.initialized).into_iter().map(topic).collect(),
        deleting_topics: topics
            .deleting
            .iter()
            .map(|&topic_id| share::TopicInfo { topic_id, topic_name: name(topic_id) })
            .collect(),
    }
}

/// Returns the group ID and the change in a consumer group's record.
fn decode_consumer(kind: i16, key: &mut Reader, value: Option<&Bytes>) -> Result<(String, Change), DecodeError> {
    if matches!(kind, 3 | 4 | 6) {
        let group = consumer::ConsumerGroupMetadataKey::decode(0, key)?.group_id;
        let change = match kind {
            3 => Change::Epoch(
                read_value(value)?.map(|v: consumer::ConsumerGroupMetadataValue| (v.epoch, v.metadata_hash)),
            ),
            6 => Change::TargetEpoch(read_value(value)?.map(
                |v: consumer::ConsumerGroupTargetAssignmentMetadataValue| (v.assignment_epoch, v.assignment_timestamp),
            )),
            _ => Change::PartitionMetadata,
        };
        return Ok((group, change));
    }
    // The other keys have the same layout: the group ID and one more string.
    let consumer::ConsumerGroupMemberMetadataKey { group_id, member_id: id } = Message::decode(0, key)?;
    let change = match kind {
        5 => Change::Member(id, read_value(value)?.map(consumer_subscription)),
        7 => Change::Target(
            id,
            read_value(value)?.map(|v: consumer::ConsumerGroupTargetAssignmentMemberValue| target(&v.topic_partitions)),
        ),
        8 => Change::Current(id, read_value(value)?.map(consumer_current)),
        _ => Change::Regex(
            id,
            read_value(value)?.map(|v: consumer::ConsumerGroupRegularExpressionValue| ResolvedRegex {
                topics: v.topics.into_iter().collect(),
                metadata_offset: v.version,
                resolved_at_ms: v.timestamp,
            }),
        ),
    };
    Ok((group_id, change))
}

fn consumer_subscription(value: consumer::ConsumerGroupMemberMetadataValue) -> Subscription {
    Subscription {
        instance_id: value.instance_id,
        rack_id: value.rack_id,
        client_id: value.client_id,
        client_host: value.client_host,
        topics: value.subscribed_topic_names.into_iter().collect(),
        regex: value.subscribed_topic_regex.unwrap_or_default(),
        rebalance_timeout_ms: value.rebalance_timeout_ms,
        assignor: value.server_assignor,
        classic: value.classic_member_metadata.map(|classic| ClassicMember {
            session_timeout_ms: classic.session_timeout_ms,
            protocols: classic.supported_protocols.into_iter().map(|p| (p.name, p.metadata)).collect(),
        }),
        ..Subscription::default()
    }
}

fn consumer_current(value: consumer::ConsumerGroupCurrentMemberAssignmentValue) -> CurrentAssignment {
    // Records from before KIP-1251 have no assignment epochs.
    let owned = |topics: &[consumer::TopicPartitions]| -> Owned {
        let mut owned = Owned::new();
        for topic in topics {
            let epochs =
                topic.assignment_epochs.iter().flatten().copied().chain(std::iter::repeat(value.member_epoch.max(0)));
            owned.extend(units(topic.topic_id, &topic.partitions).zip(epochs));
        }
        owned
    };
    CurrentAssignment {
        epoch: value.member_epoch,
        previous_epoch: value.previous_member_epoch,
        state: match value.state {
            0 => MemberState::Stable,
            1 => MemberState::Unrevoked,
            _ => MemberState::Unreleased,
        },
        assigned: owned(&value.assigned_partitions),
        revoking: owned(&value.partitions_pending_revocation),
    }
}

fn target(topics: &[consumer::TopicPartition]) -> Units {
    topics.iter().flat_map(|topic| units(topic.topic_id, &topic.partitions)).collect()
}

/// Returns the group ID and the change in a share group's record.
fn decode_share(kind: i16, key: &mut Reader, value: Option<&Bytes>) -> Result<(String, Change), DecodeError> {
    if matches!(kind, 11 | 12 | 15) {
        let group = share::ShareGroupMetadataKey::decode(0, key)?.group_id;
        let change = match kind {
            11 => Change::Epoch(read_value(value)?.map(|v: share::ShareGroupMetadataValue| (v.epoch, v.metadata_hash))),
            12 => {
                Change::TargetEpoch(read_value(value)?.map(|v: share::ShareGroupTargetAssignmentMetadataValue| {
                    (v.assignment_epoch, v.assignment_timestamp)
                }))
            }
            _ => Change::ShareTopics(read_value(value)?.map(share_topics)),
        };
        return Ok((group, change));
    }
    let share::ShareGroupMemberMetadataKey { group_id, member_id: id } = Message::decode(0, key)?;
    let change = match kind {
        10 => Change::Member(
            id,
            read_value(value)?.map(|v: share::ShareGroupMemberMetadataValue| Subscription {
                rack_id: v.rack_id,
                client_id: v.client_id,
                client_host: v.client_host,
                topics: v.subscribed_topic_names.into_iter().collect(),
                ..Subscription::default()
            }),
        ),
        13 => Change::Target(
            id,
            read_value(value)?.map(|v: share::ShareGroupTargetAssignmentMemberValue| target(&v.topic_partitions)),
        ),
        _ => Change::Current(
            id,
            read_value(value)?.map(|v: share::ShareGroupCurrentMemberAssignmentValue| {
                let assigned = v.assigned_partitions.iter().flat_map(|topic| units(topic.topic_id, &topic.partitions));
                CurrentAssignment {
                    epoch: v.member_epoch,
                    previous_epoch: v.previous_member_epoch,
                    assigned: assigned.map(|key| (key, 0)).collect(),
                    ..CurrentAssignment::default()
                }
            }),
        ),
    };
    Ok((group_id, change))
}

fn share_topics(value: share::ShareGroupStatePartitionMetadataValue) -> ShareTopics {
    let partitions =
        |topics: &[share::TopicPartitionsInfo]| topics.iter().flat_map(|t| keys(t.topic_id, &t.partitions)).collect();
    let stored =
        value.initializing_topics.iter().chain(&value.initialized_topics).map(|t| (t.topic_id, t.topic_name.clone()));
    ShareTopics {
        initializing: partitions(&value.initializing_topics),
        initialized: partitions(&value.initialized_topics),
        deleting: value.deleting_topics.iter().map(|topic| topic.topic_id).collect(),
        names: stored.chain(value.deleting_topics.iter().map(|t| (t.topic_id, t.topic_name.clone()))).collect(),
    }
}
