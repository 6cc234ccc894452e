//! Converts the changes of streams groups to and from Kafka's records in `__consumer_offsets`
//! (`StreamsCoordinatorRecordHelpers`).

use bytes::Bytes;
use lab_protocol::wire::{
    message::Message,
    primitive::{DecodeError, Reader},
    streams_group_heartbeat::{KeyValue, Subtopology, TaskIds, TopicInfo, Topology},
    streams_group_records as stored,
};

use super::{EpochInputs, StreamsMember, from_lists, sorted, tasks, to_lists};
use crate::{
    coordinator::framing::{key, read_value, value},
    group::modern::{Change, CurrentAssignment, MemberState, Owned, Role, Subscription},
};

pub(in crate::group::modern) fn encode_key(group_id: String, change: &Change) -> Bytes {
    let member_id = change.key_suffix().to_owned();
    match change {
        Change::Member(..) => key(&stored::StreamsGroupMemberMetadataKey { group_id, member_id }),
        Change::TargetEpoch(_) => key(&stored::StreamsGroupTargetAssignmentMetadataKey { group_id }),
        Change::Target(..) => key(&stored::StreamsGroupTargetAssignmentMemberKey { group_id, member_id }),
        Change::Current(..) => key(&stored::StreamsGroupCurrentMemberAssignmentKey { group_id, member_id }),
        Change::Topology(_) => key(&stored::StreamsGroupTopologyKey { group_id }),
        Change::Epoch(None) | Change::StreamsEpoch(..) => key(&stored::StreamsGroupMetadataKey { group_id }),
        _ => unreachable!("streams group {group_id} has a change of another group type"),
    }
}

pub(in crate::group::modern) fn encode_value(change: &Change) -> Option<Bytes> {
    Some(match change {
        Change::StreamsEpoch(epoch, metadata_hash, inputs) => {
            let configs =
                inputs.configs.clone().into_iter().map(|(key, value)| stored::LastAssignmentConfig { key, value });
            let metadata = stored::StreamsGroupMetadataValue {
                epoch: *epoch,
                metadata_hash: *metadata_hash,
                validated_topology_epoch: inputs.validated_topology_epoch.unwrap_or(-1),
                last_assignment_configs: Some(configs.collect()),
                ..Default::default()
            };
            value(0, &metadata)
        }
        Change::Member(_, Some(member)) => value(0, &stored_member(member.clone())),
        &Change::TargetEpoch(Some((assignment_epoch, assignment_timestamp))) => {
            value(0, &stored::StreamsGroupTargetAssignmentMetadataValue { assignment_epoch, assignment_timestamp })
        }
        Change::Target(_, Some(target)) => {
            let [active_tasks, standby_tasks, warmup_tasks] = to_lists(target);
            value(0, &stored::StreamsGroupTargetAssignmentMemberValue { active_tasks, standby_tasks, warmup_tasks })
        }
        Change::Current(_, Some(current)) => value(0, &stored_current(current)),
        Change::Topology(Some(topology)) => {
            let subtopologies = topology.subtopologies.iter().cloned().map(stored_subtopology).collect();
            value(0, &stored::StreamsGroupTopologyValue { epoch: topology.epoch, subtopologies })
        }
        _ => return None,
    })
}

/// Returns the group ID and the change in a record whose key has the type `kind`.
pub(in crate::group::modern) fn decode(
    kind: i16,
    key: &mut Reader,
    value: Option<&Bytes>,
) -> Result<(String, Change), DecodeError> {
    if matches!(kind, 17 | 20 | 23) {
        let group = stored::StreamsGroupMetadataKey::decode(0, key)?.group_id;
        let change =
            match kind {
                17 => read_value(value)?.map_or(Change::Epoch(None), epoch),
                20 => Change::TargetEpoch(read_value(value)?.map(
                    |v: stored::StreamsGroupTargetAssignmentMetadataValue| (v.assignment_epoch, v.assignment_timestamp),
                )),
                _ => Change::Topology(read_value(value)?.map(|v: stored::StreamsGroupTopologyValue| {
                    sorted(Topology {
                        epoch: v.epoch,
                        subtopologies: v.subtopologies.into_iter().map(subtopology).collect(),
                    })
                })),
            };
        return Ok((group, change));
    }
    let stored::StreamsGroupMemberMetadataKey { group_id, member_id: id } = Message::decode(0, key)?;
    let target = |v: stored::StreamsGroupTargetAssignmentMemberValue| {
        from_lists([&v.active_tasks, &v.standby_tasks, &v.warmup_tasks])
    };
    let change = match kind {
        19 => Change::Member(id, read_value(value)?.map(member)),
        21 => Change::Target(id, read_value(value)?.map(target)),
        _ => Change::Current(id, read_value(value)?.map(current)),
    };
    Ok((group_id, change))
}

fn epoch(value: stored::StreamsGroupMetadataValue) -> Change {
    let inputs = EpochInputs {
        validated_topology_epoch: Some(value.validated_topology_epoch).filter(|&epoch| epoch >= 0),
        configs: value.last_assignment_configs.into_iter().flatten().map(|it| (it.key, it.value)).collect(),
    };
    Change::StreamsEpoch(value.epoch, value.metadata_hash, inputs)
}

fn stored_member(member: Subscription) -> stored::StreamsGroupMemberMetadataValue {
    stored::StreamsGroupMemberMetadataValue {
        instance_id: member.instance_id,
        rack_id: member.rack_id,
        client_id: member.client_id,
        client_host: member.client_host,
        rebalance_timeout_ms: member.rebalance_timeout_ms,
        topology_epoch: member.streams.topology_epoch,
        process_id: member.streams.process_id,
        user_endpoint: member.streams.endpoint,
        client_tags: member.streams.tags.into_iter().map(|(key, value)| KeyValue { key, value }).collect(),
    }
}

fn member(value: stored::StreamsGroupMemberMetadataValue) -> Subscription {
    Subscription {
        instance_id: value.instance_id,
        rack_id: value.rack_id,
        client_id: value.client_id,
        client_host: value.client_host,
        rebalance_timeout_ms: value.rebalance_timeout_ms,
        streams: StreamsMember {
            topology_epoch: value.topology_epoch,
            process_id: value.process_id,
            endpoint: value.user_endpoint,
            tags: value.client_tags.into_iter().map(|tag| (tag.key, tag.value)).collect(),
        },
        ..Subscription::default()
    }
}

fn stored_current(current: &CurrentAssignment) -> stored::StreamsGroupCurrentMemberAssignmentValue {
    let lists = |owned: &Owned| {
        let mut lists = to_lists(owned.keys()).map(|list| -> Vec<_> {
            let ids = |TaskIds { subtopology_id, partitions }| stored::CurrentTaskIds {
                subtopology_id,
                partitions,
                assignment_epochs: Some(Vec::new()),
            };
            list.into_iter().map(ids).collect()
        });
        for ids in &mut lists[Role::Active as usize] {
            ids.assignment_epochs =
                Some(tasks(Role::Active, &ids.subtopology_id, &ids.partitions).map(|unit| owned[&unit]).collect());
        }
        lists
    };
    let [active_tasks, standby_tasks, warmup_tasks] = lists(&current.assigned);
    let [active, standby, warmup] = lists(&current.revoking);
    stored::StreamsGroupCurrentMemberAssignmentValue {
        member_epoch: current.epoch,
        previous_member_epoch: current.previous_epoch,
        // The codes of a streams group start at 1.
        state: current.state as i8 + 1,
        active_tasks,
        standby_tasks,
        warmup_tasks,
        active_tasks_pending_revocation: active,
        standby_tasks_pending_revocation: standby,
        warmup_tasks_pending_revocation: warmup,
    }
}

fn current(value: stored::StreamsGroupCurrentMemberAssignmentValue) -> CurrentAssignment {
    let owned = |lists: [&[stored::CurrentTaskIds]; 3]| {
        let mut owned = Owned::new();
        for (role, list) in Role::ALL.into_iter().zip(lists) {
            // Records of earlier Kafka releases have no assignment epochs.
            let default = if role == Role::Active { value.member_epoch } else { 0 };
            for ids in list {
                let epochs = ids.assignment_epochs.iter().flatten().copied().chain(std::iter::repeat(default));
                owned.extend(tasks(role, &ids.subtopology_id, &ids.partitions).zip(epochs));
            }
        }
        owned
    };
    CurrentAssignment {
        epoch: value.member_epoch,
        previous_epoch: value.previous_member_epoch,
        state: match value.state {
            1 => MemberState::Stable,
            2 => MemberState::Unrevoked,
            _ => MemberState::Unreleased,
        },
        assigned: owned([&value.active_tasks, &value.standby_tasks, &value.warmup_tasks]),
        revoking: owned([
            &value.active_tasks_pending_revocation,
            &value.standby_tasks_pending_revocation,
            &value.warmup_tasks_pending_revocation,
        ]),
    }
}

fn stored_subtopology(it: Subtopology) -> stored::Subtopology {
    let topic = |TopicInfo { name, partitions, replication_factor, topic_configs }| {
        let configs = topic_configs.into_iter().map(|KeyValue { key, value }| stored::TopicConfig { key, value });
        stored::TopicInfo { name, partitions, replication_factor, topic_configs: configs.collect() }
    };
    stored::Subtopology {
        subtopology_id: it.subtopology_id,
        source_topics: it.source_topics,
        source_topic_regex: it.source_topic_regex,
        state_changelog_topics: it.state_changelog_topics.into_iter().map(topic).collect(),
        repartition_sink_topics: it.repartition_sink_topics,
        repartition_source_topics: it.repartition_source_topics.into_iter().map(topic).collect(),
        copartition_groups: it.copartition_groups,
    }
}

fn subtopology(it: stored::Subtopology) -> Subtopology {
    let topic = |stored::TopicInfo { name, partitions, replication_factor, topic_configs }| {
        let configs = topic_configs.into_iter().map(|stored::TopicConfig { key, value }| KeyValue { key, value });
        TopicInfo { name, partitions, replication_factor, topic_configs: configs.collect() }
    };
    Subtopology {
        subtopology_id: it.subtopology_id,
        source_topics: it.source_topics,
        source_topic_regex: it.source_topic_regex,
        state_changelog_topics: it.state_changelog_topics.into_iter().map(topic).collect(),
        repartition_sink_topics: it.repartition_sink_topics,
        repartition_source_topics: it.repartition_source_topics.into_iter().map(topic).collect(),
        copartition_groups: it.copartition_groups,
    }
}
