//! Describes all groups of a cluster, with a few batched requests to each broker.

use lab_browse::groups::{Group, Kind, Log, Member, Partition, Summary};
use lab_client::tool::admin::{self, GroupDescription, Transport};
use lab_common::{
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    assign::by_topic,
    wire::{
        describe_share_group_offsets::{DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup},
        list_groups::ListGroupsRequest,
    },
};
use lab_runtime::view::GroupType;

use crate::{
    base::failure::Outcome,
    client::{
        admin::{Client, Connections, kafka_error},
        groups::{committed, describe_all},
        records::offsets::{Leaders, Which},
    },
};

/// The most groups, and the most partitions in all, that are sampled apart from those of the open groups. The other
/// groups are only listed.
const MAX_GROUPS: usize = 1000;
const MAX_PARTITIONS: usize = 20_000;

#[derive(Default)]
pub(super) struct Round {
    pub(super) groups: SortedMap<String, Group>,
    /// The IDs of the live brokers.
    pub(super) brokers: Vec<i32>,
    /// A message for each broker whose groups are missing.
    pub(super) problems: Vec<String>,
}

pub(super) fn observe(cluster: &mut Connections, opened: &SortedSet<String>) -> Outcome<Round> {
    let brokers = cluster.metadata("listGroups", Some(&[]))?.brokers.iter().map(|broker| broker.node_id).collect();
    let mut round = Round { brokers, ..Round::default() };
    for &id in &round.brokers {
        match cluster.broker(id).and_then(|client| list(client, id)) {
            Ok(groups) => round.groups.extend(groups.into_iter().map(|group| (group.summary.name.clone(), group))),
            Err(failure) => round.problems.push(format!("The groups of broker {id} are unknown: {}", failure.cause())),
        }
    }
    let mut sampled: SortedMap<i32, SortedMap<String, &mut Group>> = SortedMap::new();
    for (index, (name, group)) in round.groups.iter_mut().enumerate() {
        if index < MAX_GROUPS || opened.contains(name) {
            sampled.entry(group.coordinator).or_default().insert(name.clone(), group);
        }
    }
    for (id, mut groups) in sampled {
        if let Err(failure) = cluster.broker(id).and_then(|client| describe(client, &mut groups)) {
            groups.values_mut().for_each(|group| group.problem = Some(failure.cause().into()));
        }
    }
    let mut left = MAX_PARTITIONS;
    for (_, group) in round.groups.iter_mut().filter(|(name, _)| !opened.contains(*name)) {
        match left.checked_sub(group.partitions.len()) {
            Some(rest) => left = rest,
            None => group.partitions = Vec::new(),
        }
    }
    // The end offsets are read after the committed ones, which therefore cannot appear to be ahead of them.
    add_logs(cluster, &mut round.groups)?;
    Ok(round)
}

fn list(client: &mut Client, coordinator: i32) -> Outcome<Vec<Group>> {
    let response = client.call(&ListGroupsRequest::default())?;
    if response.error_code != 0 {
        return Err(kafka_error("ListGroups failed", response.error_code, None));
    }
    let groups = response.groups.into_iter().map(|listed| {
        let kind = Kind::of(&listed.group_type, &listed.protocol_type);
        let summary = Summary { name: listed.group_id, kind, state: listed.group_state, ..Summary::default() };
        Group { summary, coordinator, ..Group::default() }
    });
    Ok(groups.collect())
}

/// Fills in the members and the offsets of `groups`, which the broker behind `client` coordinates.
fn describe(client: &mut Client, groups: &mut SortedMap<String, &mut Group>) -> Outcome {
    let ids = |kinds: &[Kind]| -> Vec<String> {
        groups.iter().filter(|(_, group)| kinds.contains(&group.summary.kind)).map(|(name, _)| name.clone()).collect()
    };
    let classic = ids(&[Kind::Classic, Kind::OffsetsOnly, Kind::Connect, Kind::Other]);
    let mut described = SortedMap::from_iter(describe_all(client, GroupType::Classic, classic)?);
    described.extend(describe_all(client, GroupType::Consumer, ids(&[Kind::Consumer]))?);
    described.extend(describe_all(client, GroupType::Share, ids(&[Kind::Share]))?);
    described.extend(describe_all(client, GroupType::Streams, ids(&[Kind::Streams]))?);
    let mut offsets =
        committed_offsets(client, &ids(&[Kind::Classic, Kind::Consumer, Kind::Streams, Kind::OffsetsOnly]))?;
    offsets.extend(share_offsets(client, ids(&[Kind::Share]))?);
    for (name, group) in groups {
        let mut partitions = offsets.remove(name).unwrap_or(Ok(Partitions::new())).unwrap_or_else(|failure| {
            group.problem = Some(failure.cause().into());
            Partitions::new()
        });
        match described.remove(name) {
            Some(description) => add_members(group, description, &mut partitions),
            None => drop(group.problem.get_or_insert_with(|| "The coordinator did not describe this group.".into())),
        }
        let named = |(name, it): (TopicPartition, _)| Partition { topic: name.topic, partition: name.partition, ..it };
        group.partitions = partitions.into_iter().map(named).collect();
    }
    Ok(())
}

type Partitions = SortedMap<TopicPartition, Partition>;

fn committed_offsets(client: &mut Client, ids: &[String]) -> Outcome<SortedMap<String, Outcome<Partitions>>> {
    let groups = if ids.is_empty() { Vec::new() } else { client.committed_offsets(ids)? };
    let partition = |(name, offset)| (name, Partition { offset: Some(offset), ..Partition::default() });
    let results = groups.into_iter().map(|group| match group.error_code {
        0 => (group.group_id.clone(), Ok(committed(&group).into_iter().map(partition).collect())),
        code => (group.group_id, Err(kafka_error("cannot read the group's offsets", code, None))),
    });
    Ok(results.collect())
}

fn share_offsets(client: &mut Client, ids: Vec<String>) -> Outcome<SortedMap<String, Outcome<Partitions>>> {
    if ids.is_empty() || !client.supports::<DescribeShareGroupOffsetsRequest>() {
        return Ok(SortedMap::new());
    }
    let groups = ids.into_iter().map(|group_id| DescribeShareGroupOffsetsRequestGroup { group_id, topics: None });
    let groups = client.call(&DescribeShareGroupOffsetsRequest { groups: groups.collect() })?.groups;
    let partition = |(name, it): (_, admin::ShareOffset)| {
        (name, Partition { offset: it.start_offset, lag: it.lag, ..Partition::default() })
    };
    let results = groups.into_iter().map(|group| match group.error_code {
        0 => (group.group_id.clone(), Ok(admin::share_offsets_in(&group).into_iter().map(partition).collect())),
        code => (group.group_id, Err(kafka_error("cannot read the group's offsets", code, None))),
    });
    Ok(results.collect())
}

fn add_members(group: &mut Group, description: GroupDescription, partitions: &mut Partitions) {
    let GroupDescription { state, assignor, mut members, group_epoch, .. } = description;
    let kind = group.summary.kind;
    (group.summary.state, group.summary.member_count, group.assignor) = (state, Some(members.len()), assignor);
    group.epoch = group_epoch;
    members.sort_by(|a, b| (&a.instance_id, &a.id).cmp(&(&b.instance_id, &b.id)));
    for (index, member) in members.into_iter().enumerate() {
        // The assignments of another protocol have another format.
        let assigned = if kind.has_offsets() { member.partitions } else { Vec::new() };
        for name in &assigned {
            partitions.entry(name.clone()).or_default().owner = (kind != Kind::Share).then_some(index);
        }
        group.members.push(Member {
            id: member.id,
            client_id: member.client_id,
            instance_id: member.instance_id,
            host: member.host.trim_start_matches('/').into(),
            assignment: by_topic(&assigned).into_iter().map(|it| (it.topic, it.partitions)).collect(),
            tasks: member.tasks.map(|tasks| tasks.assigned).unwrap_or_default(),
        });
    }
}

fn add_logs(cluster: &mut Connections, groups: &mut SortedMap<String, Group>) -> Outcome {
    let topics: SortedSet<&str> =
        groups.values().flat_map(|group| &group.partitions).map(|it| it.topic.as_str()).collect();
    let metadata = cluster.metadata("listOffsets", Some(&Vec::from_iter(topics)))?;
    let logs = Leaders::of(&metadata.topics).offsets(cluster, [Which::Start, Which::LastStable, Which::End]);
    for group in groups.values_mut() {
        for partition in &mut group.partitions {
            let Some(&Ok([start, stable, end])) = logs.get(&TopicPartition::new(&partition.topic, partition.partition))
            else {
                continue;
            };
            partition.log = Some(Log { start, stable, end });
            if group.summary.kind != Kind::Share {
                partition.lag = partition.offset.map(|offset| end.saturating_sub(offset).max(0));
            }
        }
    }
    Ok(())
}
