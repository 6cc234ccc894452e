//! Lists, describes and deletes groups, and reads their committed offsets.

use std::{cmp::Reverse, collections::BTreeMap};

use lab_common::{id::TopicPartition, order::Order, sorted::SortedSet};
use lab_protocol::{
    assign,
    wire::{
        consumer_group_describe::{self, ConsumerGroupDescribeRequest},
        consumer_protocol::{self, ConsumerProtocolAssignment},
        delete_groups::DeleteGroupsRequest,
        describe_groups::{DescribeGroupsRequest, DescribedGroup, DescribedGroupMember},
        error::ErrorCode,
        find_coordinator::{Coordinator, FindCoordinatorRequest},
        list_groups::{ListGroupsRequest, ListedGroup},
        offset_fetch::{OffsetFetchRequest, OffsetFetchResponseGroup},
    },
};
use lab_runtime::view::{GroupType, MemberTasks};

use super::{
    AdminResult, BatchResult, Destination, OFFSETS_BY_NAME, Transport, all_transient, any_transient, check, in_order,
};

/// A group, as its coordinator describes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupDescription {
    /// The group state, such as `Stable`. Before version 6, DescribeGroups reports a group that does not exist as
    /// `Dead`, instead of returning an error (KIP-1043).
    pub state: String,
    /// The name of the group's assignor, or empty if it has none.
    pub assignor: String,
    pub members: Vec<Member>,
    pub group_type: GroupType,
    /// The group epoch. `None` for a classic group.
    pub group_epoch: Option<i32>,
    /// The group epoch for which the target assignment was computed. `None` for a classic group.
    pub assignment_epoch: Option<i32>,
}

/// A group member and its assignment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Member {
    pub id: String,
    pub instance_id: Option<String>,
    pub host: String,
    pub client_id: String,
    pub partitions: Vec<TopicPartition>,
    /// The member's progress toward its target assignment. `None` in a classic group.
    pub progress: Option<MemberProgress>,
    /// The member's tasks in a streams group. `partitions` then lists the input of its active tasks.
    pub tasks: Option<MemberTasks>,
}

/// The epoch and target assignment of a member of a consumer group (KIP-848) or share group (KIP-932).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberProgress {
    pub epoch: i32,
    /// The partitions that the member will have once the group is stable. A share group reports only the current ones.
    pub target: Vec<TopicPartition>,
    pub target_epoch: i32,
    /// Whether the member uses the consumer protocol rather than the classic one, if the broker reports it (KIP-1099).
    pub is_upgraded: Option<bool>,
}

/// A group's committed offset in one partition, with the leader epoch that was committed with it, if any.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommittedOffset {
    pub offset: i64,
    pub leader_epoch: Option<i32>,
}

/// A group's committed offset for each partition that has one.
pub type CommittedOffsets = BTreeMap<TopicPartition, CommittedOffset>;

/// A consumer group's committed offset in one partition, with the partition's assigned member and end offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionOffsets<'a> {
    pub partition: &'a TopicPartition,
    /// The member to which the partition is assigned.
    pub member: Option<&'a Member>,
    pub committed: Option<CommittedOffset>,
    /// The partition's end offset, if it is known.
    pub end: Option<i64>,
}

impl GroupDescription {
    /// Whether the group has no members, so that its offsets can be reset.
    pub fn is_inactive(&self) -> bool {
        matches!(self.state.as_str(), "Empty" | "Dead")
    }

    /// Returns the group's progress in each partition that is assigned or has an offset in `committed`. The caller must
    /// fill in the end offsets. Entries are grouped by member, largest assignment first, with unassigned partitions
    /// last.
    pub fn offsets<'a>(&'a self, committed: &'a CommittedOffsets) -> Vec<PartitionOffsets<'a>> {
        let mut members: Vec<&Member> = self.members.iter().collect();
        members.order_by_key(|member| Reverse(member.partitions.len()));
        let assigned: SortedSet<&TopicPartition> = self.members.iter().flat_map(|member| &member.partitions).collect();
        let unassigned = committed.keys().filter(|partition| !assigned.contains(partition));
        members
            .into_iter()
            .flat_map(|member| member.partitions.iter().map(move |partition| (partition, Some(member))))
            .chain(unassigned.map(|partition| (partition, None)))
            .map(|(partition, member)| PartitionOffsets {
                partition,
                member,
                committed: committed.get(partition).copied(),
                end: None,
            })
            .collect()
    }
}

impl From<DescribedGroup> for GroupDescription {
    fn from(group: DescribedGroup) -> Self {
        let members = group.members.into_iter().map(member).collect();
        Self { state: group.group_state, assignor: group.protocol_data, members, ..Self::default() }
    }
}

impl From<consumer_group_describe::DescribedGroup> for GroupDescription {
    fn from(group: consumer_group_describe::DescribedGroup) -> Self {
        let flat = |assignment: consumer_group_describe::Assignment| {
            sorted(assignment.topic_partitions.into_iter().map(|topic| (topic.topic_name, topic.partitions)))
        };
        let member = |member: consumer_group_describe::Member| Member {
            id: member.member_id,
            instance_id: member.instance_id,
            host: member.client_host,
            client_id: member.client_id,
            partitions: flat(member.assignment),
            progress: Some(MemberProgress {
                epoch: member.member_epoch,
                target: flat(member.target_assignment),
                target_epoch: group.assignment_epoch,
                is_upgraded: (member.member_type >= 0).then_some(member.member_type == 1),
            }),
            tasks: None,
        };
        Self {
            state: group.group_state,
            assignor: group.assignor_name,
            members: group.members.into_iter().map(member).collect(),
            group_type: GroupType::Consumer,
            group_epoch: Some(group.group_epoch),
            assignment_epoch: Some(group.assignment_epoch),
        }
    }
}

impl PartitionOffsets<'_> {
    /// Returns the consumer lag: the partition's end offset minus the committed offset. Returns `None` if either is
    /// unknown.
    pub fn lag(&self) -> Option<i64> {
        Some(self.end?.saturating_sub(self.committed?.offset))
    }
}

/// Returns all groups sorted by ID, each with the broker ID of its coordinator. Queries every broker, because each
/// knows only the groups that it coordinates.
pub fn list_groups<C: Transport>(cluster: &mut C) -> AdminResult<Vec<(ListedGroup, i32)>, C> {
    let mut groups = Vec::new();
    for id in cluster.metadata("listGroups", Some(&[]))?.brokers.iter().map(|broker| broker.node_id) {
        let request = ListGroupsRequest::default();
        let response = cluster.request("listGroups", Destination::Broker(id), &request, |r| r.error_code)?;
        check(response.error_code, None, || format!("cannot list the groups of broker {id}"))?;
        for mut group in response.groups {
            // Brokers that report no type have only classic groups (KIP-848).
            if group.group_type.is_empty() {
                group.group_type = "classic".into();
            }
            groups.push((group, id));
        }
    }
    groups.order_by(|(a, _), (b, _)| a.group_id.cmp(&b.group_id));
    Ok(groups)
}

/// Finds the coordinator of `key`, and registers its address with the transport. `key_type` is 0 for a group ID and 1
/// for a transactional ID.
pub(crate) fn find_coordinator<C: Transport>(cluster: &mut C, key_type: i8, key: &str) -> AdminResult<Coordinator, C> {
    find_coordinators(cluster, key_type, &[key])?.remove(0)
}

/// Like [`find_coordinator`] for several keys, which share a request from version 4 (KIP-699).
pub(in crate::tool) fn find_coordinators<C: Transport>(
    cluster: &mut C,
    key_type: i8,
    keys: &[&str],
) -> BatchResult<Coordinator, C> {
    let mut results = Vec::new();
    while let rest @ [key, ..] = &keys[results.len()..] {
        let request = |version| match version {
            ..4 => FindCoordinatorRequest::for_key(version, key_type, key),
            _ => FindCoordinatorRequest { key_type, coordinator_keys: owned(rest), ..Default::default() },
        };
        let response = cluster.request_with(i16::MAX, "findCoordinator", Destination::Any, request, |response| {
            any_transient(response.coordinators.iter().map(|it| it.error_code).chain([response.error_code]))
        })?;
        let coordinators = match response.coordinators.is_empty() {
            true => vec![response.into_coordinator()],
            false => in_order::<C, _>(rest, response.coordinators, |it| &it.key, Some("group"))?,
        };
        for (key, found) in rest.iter().zip(coordinators) {
            let context = || format!("cannot find the coordinator of {key}");
            let checked = check(found.error_code, found.error_message.clone(), context);
            if checked.is_ok() {
                cluster.add_broker(found.node_id, &found.host, found.port);
            }
            results.push(checked.map(|()| found));
        }
    }
    Ok(results)
}

/// Returns the state and members of a consumer group of either protocol. `coordinator` is the broker ID of the group's
/// coordinator.
pub fn describe_group<C: Transport>(
    cluster: &mut C,
    group: &str,
    coordinator: i32,
) -> AdminResult<GroupDescription, C> {
    describe_groups(cluster, &[group], coordinator)?.remove(0)
}

/// Like [`describe_group`] for several groups of one coordinator (`DescribeConsumerGroupsHandler`).
pub(in crate::tool) fn describe_groups<C: Transport>(
    cluster: &mut C,
    groups: &[&str],
    coordinator: i32,
) -> BatchResult<GroupDescription, C> {
    let request = ConsumerGroupDescribeRequest { group_ids: owned(groups), include_authorized_operations: false };
    let response = cluster.request_if_supported("describeConsumerGroups", coordinator, &request, |r| {
        any_transient(r.groups.iter().map(|group| group.error_code))
    })?;
    let unsupported = consumer_group_describe::DescribedGroup {
        error_code: ErrorCode::UnsupportedVersion.code(),
        ..Default::default()
    };
    let modern = match response.filter(|response| !response.groups.is_empty()) {
        Some(response) => in_order::<C, _>(groups, response.groups, |group| &group.group_id, Some("group"))?,
        None => vec![unsupported; groups.len()],
    };

    // The broker has the consumer protocol disabled, or the group may be a classic one.
    let not_found = ErrorCode::GroupIdNotFound.code();
    let may_be_classic = |code: i16| code == not_found || code == ErrorCode::UnsupportedVersion.code();
    let others = groups.iter().zip(&modern).filter(|(_, result)| may_be_classic(result.error_code));
    let others = Vec::from_iter(others.map(|(group, _)| *group));
    let mut classic = describe_classic_groups(cluster, &others, coordinator)?.into_iter();

    let mut results = Vec::new();
    for (group, modern) in groups.iter().zip(modern) {
        let context = || format!("cannot describe group {group}");
        results.push(if may_be_classic(modern.error_code) {
            let classic = classic.next().unwrap_or_default();
            let why =
                modern.error_message.filter(|_| modern.error_code == not_found && classic.error_code == not_found);
            check(classic.error_code, why.or_else(|| classic.error_message.clone()), context).map(|()| classic.into())
        } else {
            check(modern.error_code, modern.error_message.clone(), context).map(|()| modern.into())
        });
    }
    Ok(results)
}

fn describe_classic_groups<C: Transport>(
    cluster: &mut C,
    groups: &[&str],
    coordinator: i32,
) -> Result<Vec<DescribedGroup>, C::Error> {
    if groups.is_empty() {
        return Ok(Vec::new());
    }
    let request = DescribeGroupsRequest { groups: owned(groups), include_authorized_operations: false };
    let response = cluster.request("describeConsumerGroups", Destination::Broker(coordinator), &request, |r| {
        any_transient(r.groups.iter().map(|group| group.error_code))
    })?;
    in_order::<C, _>(groups, response.groups, |group| &group.group_id, Some("group"))
}

/// Returns all of a group's committed offsets. `coordinator` is the broker ID of the group's coordinator.
pub fn committed_offsets<C: Transport>(
    cluster: &mut C,
    group: &str,
    coordinator: i32,
) -> AdminResult<CommittedOffsets, C> {
    committed_offsets_of(cluster, &[group], coordinator)?.remove(0)
}

/// Like [`committed_offsets`] for several groups of one coordinator, which share a request from version 8 (KIP-709).
pub(in crate::tool) fn committed_offsets_of<C: Transport>(
    cluster: &mut C,
    groups: &[&str],
    coordinator: i32,
) -> BatchResult<CommittedOffsets, C> {
    let mut results = Vec::new();
    while let rest @ [group, others @ ..] = &groups[results.len()..] {
        let request = |version| {
            let mut request = OffsetFetchRequest::for_group(version, group);
            request.groups.extend(others.iter().flat_map(|other| OffsetFetchRequest::for_group(version, other).groups));
            request
        };
        let to = Destination::Broker(coordinator);
        let response = cluster.request_with(OFFSETS_BY_NAME, "listConsumerGroupOffsets", to, request, |response| {
            any_transient(response.groups.iter().map(|group| group.error_code).chain([response.error_code]))
        })?;
        let fetched = match response.groups.is_empty() {
            true => vec![response.into_group()],
            false => in_order::<C, _>(rest, response.groups, |group| &group.group_id, Some("group"))?,
        };
        for (group, result) in rest.iter().zip(fetched) {
            let checked = check(result.error_code, None, || format!("cannot read the offsets of group {group}"));
            results.push(checked.map(|()| offsets_in(result)));
        }
    }
    Ok(results)
}

fn offsets_in(result: OffsetFetchResponseGroup) -> CommittedOffsets {
    let mut offsets = CommittedOffsets::new();
    for topic in result.topics {
        for p in topic.partitions.iter().filter(|p| p.committed_offset >= 0) {
            let leader_epoch = Some(p.committed_leader_epoch).filter(|epoch| *epoch >= 0);
            let committed = CommittedOffset { offset: p.committed_offset, leader_epoch };
            offsets.insert(TopicPartition::new(&topic.name, p.partition_index), committed);
        }
    }
    offsets
}

/// Deletes a group and its committed offsets. The group must have no members. `coordinator` is the broker ID of the
/// group's coordinator.
pub fn delete_group<C: Transport>(cluster: &mut C, group: &str, coordinator: i32) -> AdminResult<(), C> {
    delete_groups(cluster, &[group], coordinator)?.remove(0)
}

/// Like [`delete_group`] for several groups of one coordinator (`DeleteGroupsHandler`).
pub(in crate::tool) fn delete_groups<C: Transport>(
    cluster: &mut C,
    groups: &[&str],
    coordinator: i32,
) -> BatchResult<(), C> {
    let request = DeleteGroupsRequest { groups_names: owned(groups) };
    let response = cluster.request("deleteConsumerGroups", Destination::Broker(coordinator), &request, |response| {
        all_transient(response.results.iter().map(|result| result.error_code))
    })?;
    let results = in_order::<C, _>(groups, response.results, |result| &result.group_id, Some("group"))?;
    let results = groups.iter().zip(results);
    Ok(results.map(|(group, it)| check(it.error_code, None, || format!("cannot delete group {group}"))).collect())
}

fn owned(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

/// Returns the partitions of `topics`, given as (topic, partition indexes), in order.
pub(super) fn sorted(topics: impl Iterator<Item = (String, Vec<i32>)>) -> Vec<TopicPartition> {
    let mut partitions = Vec::new();
    for (topic, indexes) in topics {
        partitions.extend(indexes.into_iter().map(|index| TopicPartition::new(&topic, index)));
    }
    partitions.order_by(Ord::cmp);
    partitions
}

fn member(member: DescribedGroupMember) -> Member {
    let assignment: ConsumerProtocolAssignment =
        consumer_protocol::decode(&member.member_assignment).unwrap_or_default();
    Member {
        id: member.member_id,
        instance_id: member.group_instance_id,
        host: member.client_host,
        client_id: member.client_id,
        partitions: assign::flat(&assignment.assigned_partitions),
        progress: None,
        tasks: None,
    }
}
