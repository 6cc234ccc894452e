//! Describes share groups, and reads, alters and deletes their offsets (KIP-932).
//!
//! In each function, `coordinator` is the broker ID of the group's coordinator.

use std::collections::BTreeMap;

use lab_common::{id::TopicPartition, order::Order, sorted::SortedMap};
use lab_protocol::wire::{
    alter_share_group_offsets::{
        AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
    },
    delete_share_group_offsets::{
        DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsRequestTopic, DeleteShareGroupOffsetsResponseTopic,
    },
    describe_share_group_offsets::{
        DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup, DescribeShareGroupOffsetsResponseGroup,
    },
    share_group_describe::{self, DescribedGroup, ShareGroupDescribeRequest},
};
use lab_runtime::view::GroupType;

use super::{
    AdminResult, Destination, GroupDescription, Member, MemberProgress, Offsets, Transport, check, first,
    groups::sorted, single,
};

/// A share group's progress in one partition. Every field is `None` until a member first fetches from it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ShareOffset {
    /// The share-partition start offset, below which delivery is complete.
    pub start_offset: Option<i64>,
    pub leader_epoch: Option<i32>,
    /// The number of records whose delivery is not complete, if the broker reports it (KIP-1226).
    pub lag: Option<i64>,
}

/// A share group's progress in each partition for which it has state.
pub type ShareOffsets = BTreeMap<TopicPartition, ShareOffset>;

impl From<DescribedGroup> for GroupDescription {
    fn from(group: DescribedGroup) -> Self {
        let member = |member: share_group_describe::Member| {
            let partitions =
                sorted(member.assignment.topic_partitions.into_iter().map(|t| (t.topic_name, t.partitions)));
            let progress = MemberProgress {
                epoch: member.member_epoch,
                target: partitions.clone(),
                target_epoch: group.assignment_epoch,
                is_upgraded: None,
            };
            Member {
                id: member.member_id,
                instance_id: None,
                host: member.client_host,
                client_id: member.client_id,
                partitions,
                progress: Some(progress),
                tasks: None,
            }
        };
        let mut members: Vec<Member> = group.members.into_iter().map(member).collect();
        members.order_by(|a, b| a.id.cmp(&b.id));
        Self {
            state: group.group_state,
            assignor: group.assignor_name,
            members,
            group_type: GroupType::Share,
            group_epoch: Some(group.group_epoch),
            assignment_epoch: Some(group.assignment_epoch),
        }
    }
}

/// Returns a share group's state and members.
pub fn describe_share_group<C: Transport>(
    cluster: &mut C,
    group: &str,
    coordinator: i32,
) -> AdminResult<GroupDescription, C> {
    let request = ShareGroupDescribeRequest { group_ids: vec![group.into()], include_authorized_operations: false };
    let response = cluster.request("describeShareGroups", Destination::Broker(coordinator), &request, |r| {
        first(&r.groups, |group| group.error_code)
    })?;
    let result = single::<C, _>(response.groups, Some("group"))?;
    check(result.error_code, result.error_message.clone(), || format!("cannot describe share group {group}"))?;
    Ok(result.into())
}

/// Returns a share group's progress in all of its partitions.
pub fn share_offsets<C: Transport>(cluster: &mut C, group: &str, coordinator: i32) -> AdminResult<ShareOffsets, C> {
    let groups = vec![DescribeShareGroupOffsetsRequestGroup { group_id: group.into(), topics: None }];
    let (to, request) = (Destination::Broker(coordinator), DescribeShareGroupOffsetsRequest { groups });
    let response = cluster.request("listShareGroupOffsets", to, &request, |r| first(&r.groups, |g| g.error_code))?;
    let result = single::<C, _>(response.groups, Some("group"))?;
    let offsets = share_offsets_in(&result);
    check(result.error_code, result.error_message, || format!("cannot read the offsets of share group {group}"))?;
    Ok(offsets)
}

/// Extracts a group's offsets from a response. Omits partitions with an error (`ListShareGroupOffsetsHandler`).
pub fn share_offsets_in(group: &DescribeShareGroupOffsetsResponseGroup) -> ShareOffsets {
    let mut offsets = ShareOffsets::new();
    for topic in &group.topics {
        for p in topic.partitions.iter().filter(|p| p.error_code == 0) {
            let offset = (p.start_offset >= 0).then(|| ShareOffset {
                start_offset: Some(p.start_offset),
                leader_epoch: Some(p.leader_epoch).filter(|epoch| *epoch >= 0),
                lag: Some(p.lag).filter(|lag| *lag >= 0),
            });
            offsets.insert(TopicPartition::new(&topic.topic_name, p.partition_index), offset.unwrap_or_default());
        }
    }
    offsets
}

/// Sets the start offsets of a share group, which must have no members. This discards the delivery state of the
/// partitions' records, and creates the group if it does not exist.
pub fn alter_share_offsets<C: Transport>(
    cluster: &mut C,
    group: &str,
    coordinator: i32,
    offsets: &Offsets,
) -> AdminResult<(), C> {
    let mut topics: SortedMap<&str, Vec<_>> = SortedMap::new();
    for (name, &start_offset) in offsets {
        let partition = AlterShareGroupOffsetsRequestPartition { partition_index: name.partition, start_offset };
        topics.entry(&name.topic).or_default().push(partition);
    }
    let topic =
        |(name, partitions): (&str, _)| AlterShareGroupOffsetsRequestTopic { topic_name: name.into(), partitions };
    let request =
        AlterShareGroupOffsetsRequest { group_id: group.into(), topics: topics.into_iter().map(topic).collect() };
    let response =
        cluster.request("alterShareGroupOffsets", Destination::Broker(coordinator), &request, |r| r.error_code)?;
    check(response.error_code, response.error_message, || format!("cannot alter the offsets of share group {group}"))?;
    for topic in response.responses {
        for p in topic.partitions {
            let context = || format!("cannot alter the offset of {}-{}", topic.topic_name, p.partition_index);
            check(p.error_code, p.error_message, context)?;
        }
    }
    Ok(())
}

/// Deletes the state of a share group in `topics`, and returns the result for each. The group must have no members.
pub(crate) fn delete_share_offsets<C: Transport>(
    cluster: &mut C,
    group: &str,
    coordinator: i32,
    topics: &[&str],
) -> AdminResult<Vec<DeleteShareGroupOffsetsResponseTopic>, C> {
    let topics = topics.iter().map(|&name| DeleteShareGroupOffsetsRequestTopic { topic_name: name.into() }).collect();
    let request = DeleteShareGroupOffsetsRequest { group_id: group.into(), topics };
    let response =
        cluster.request("deleteShareGroupOffsets", Destination::Broker(coordinator), &request, |r| r.error_code)?;
    check(response.error_code, response.error_message, || format!("cannot delete the offsets of share group {group}"))?;
    Ok(response.responses)
}
