//! Describes streams groups (KIP-1071) like consumer groups: a member's partitions are the input of its active tasks.

use lab_client::tool::admin::{Destination, GroupDescription, Member, MemberProgress, Transport};
use lab_common::{id::TopicPartition, sorted::SortedSet};
use lab_protocol::wire::{
    metadata::MetadataResponse,
    streams_group_describe::{Assignment, DescribedGroup, StreamsGroupDescribeRequest, Subtopology},
    streams_group_heartbeat::TaskIds,
};
use lab_runtime::view::{GroupType, MemberTasks, TaskId, Tasks};

use crate::{
    base::failure::Outcome,
    client::admin::{Client, Connections, kafka_error},
};

pub(super) fn describe(cluster: &mut Connections, group: &str, coordinator: i32) -> Outcome<Option<GroupDescription>> {
    let request = StreamsGroupDescribeRequest { group_ids: vec![group.into()], ..Default::default() };
    let response =
        cluster.request("describeStreamsGroups", Destination::Broker(coordinator), &request, |response| {
            response.groups.first().map_or(0, |group| group.error_code)
        })?;
    if let Some(failed) = response.groups.iter().find(|group| group.error_code != 0) {
        let doing = format!("cannot describe streams group {group}");
        return Err(kafka_error(&doing, failed.error_code, failed.error_message.as_deref()));
    }
    let topics = input_topics(&response.groups);
    let metadata =
        cluster.metadata("describeStreamsGroups", Some(&Vec::from_iter(topics.iter().map(String::as_str))))?;
    Ok(response.groups.first().map(|group| description(group, &metadata)))
}

/// Describes groups in one request, and omits those with an error.
pub(super) fn describe_all(client: &mut Client, group_ids: Vec<String>) -> Outcome<Vec<(String, GroupDescription)>> {
    let mut groups = client.call(&StreamsGroupDescribeRequest { group_ids, ..Default::default() })?.groups;
    groups.retain(|group| group.error_code == 0);
    let metadata = client.metadata(Some(&input_topics(&groups)))?;
    Ok(groups.iter().map(|group| (group.group_id.clone(), description(group, &metadata))).collect())
}

fn subtopologies(group: &DescribedGroup) -> impl Iterator<Item = &Subtopology> {
    group.topology.iter().flat_map(|topology| topology.subtopologies.iter().flatten())
}

fn inputs(subtopology: &Subtopology) -> impl Iterator<Item = &String> {
    subtopology.source_topics.iter().chain(subtopology.repartition_source_topics.iter().map(|topic| &topic.name))
}

fn input_topics(groups: &[DescribedGroup]) -> Vec<String> {
    let names: SortedSet<&String> = groups.iter().flat_map(subtopologies).flat_map(inputs).collect();
    names.into_iter().cloned().collect()
}

fn description(group: &DescribedGroup, metadata: &MetadataResponse) -> GroupDescription {
    // The topics of a subtopology may have different partition counts, so a task need not have a partition of each.
    let count = |name: &str| {
        metadata
            .topics
            .iter()
            .find(|topic| topic.name.as_deref() == Some(name))
            .map_or(0, |it| it.partitions.len() as i32)
    };
    let partitions = |tasks: &Tasks| {
        let mut all = SortedSet::new();
        for task in &tasks.active {
            let topics = subtopologies(group).filter(|it| it.subtopology_id == task.subtopology).flat_map(inputs);
            all.extend(
                topics
                    .filter(|name| task.partition < count(name))
                    .map(|name| TopicPartition::new(name, task.partition)),
            );
        }
        Vec::from_iter(all)
    };
    let members = group.members.iter().map(|member| {
        let (assigned, target) = (tasks(&member.assignment), tasks(&member.target_assignment));
        Member {
            id: member.member_id.clone(),
            instance_id: member.instance_id.clone(),
            host: member.client_host.clone(),
            client_id: member.client_id.clone(),
            partitions: partitions(&assigned),
            progress: Some(MemberProgress {
                epoch: member.member_epoch,
                target: partitions(&target),
                target_epoch: group.assignment_epoch,
                is_upgraded: None,
            }),
            // StreamsGroupDescribe does not report the tasks that await revocation.
            tasks: Some(MemberTasks {
                process_id: member.process_id.clone(),
                assigned,
                target,
                revoking: Tasks::default(),
            }),
        }
    });
    GroupDescription {
        state: group.group_state.clone(),
        assignor: group.assignor_name.clone().unwrap_or_default(),
        members: members.collect(),
        group_type: GroupType::Streams,
        group_epoch: Some(group.group_epoch),
        assignment_epoch: Some(group.assignment_epoch),
    }
}

fn tasks(assignment: &Assignment) -> Tasks {
    let sorted = |list: &[TaskIds]| {
        let ids = list.iter().flat_map(|ids| {
            ids.partitions.iter().map(|&partition| TaskId { subtopology: ids.subtopology_id.clone(), partition })
        });
        ids.collect::<SortedSet<_>>().into_iter().collect()
    };
    Tasks {
        active: sorted(&assignment.active_tasks),
        standby: sorted(&assignment.standby_tasks),
        warmup: sorted(&assignment.warmup_tasks),
    }
}
