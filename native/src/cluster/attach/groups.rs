//! Describes the groups that a broker coordinates, using the public client APIs.

use lab_client::tool::admin::{self, GroupDescription, Member, Offsets};
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    describe_share_group_offsets::{DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup},
    list_groups::{ListGroupsRequest, ListedGroup},
};
use lab_runtime::view::{GroupType, GroupView, MemberView, PositionView, Reconciliation, SharePartitionView};

use crate::{
    base::failure::Outcome,
    client::{
        admin::Client,
        groups::{committed, describe_all},
    },
};

/// Returns the consumer, share and streams groups whose coordinator is the broker behind `client`. `coordinator` is that
/// broker's node ID. A group that the broker lists but cannot describe has no members.
pub(super) fn coordinated_by(client: &mut Client, coordinator: NodeId) -> Outcome<Vec<GroupView>> {
    let listed = client.call(&ListGroupsRequest::default())?.groups;
    let listed: Vec<_> = listed.into_iter().filter_map(|group| Some((type_of(&group)?, group))).collect();
    let ids = |types: &[GroupType]| -> Vec<String> {
        listed.iter().filter(|(kind, _)| types.contains(kind)).map(|(_, group)| group.group_id.clone()).collect()
    };
    let mut described = SortedMap::new();
    for kind in [GroupType::Classic, GroupType::Consumer, GroupType::Share, GroupType::Streams] {
        described.extend(describe_all(client, kind, ids(&[kind]))?);
    }
    let with_offsets = ids(&[GroupType::Classic, GroupType::Consumer, GroupType::Streams]);
    let offsets = if with_offsets.is_empty() { Vec::new() } else { client.committed_offsets(&with_offsets)? };
    let view = |(group_type, ListedGroup { group_id: id, group_state: state, .. })| {
        let group = described.remove(&id).unwrap_or(GroupDescription { state, group_type, ..Default::default() });
        let committed = offsets.iter().find(|of| of.group_id == id).map(committed).unwrap_or_default();
        GroupView {
            id,
            state: group.state.parse().unwrap_or_default(),
            // DescribeGroups does not report the generation.
            generation: group.group_epoch.unwrap_or(-1),
            protocol: group.assignor,
            coordinator,
            members: group.members.into_iter().map(|member| member_view(member, &committed)).collect(),
            committed,
            group_type: group.group_type,
            assignment_epoch: group.assignment_epoch,
            ..GroupView::default()
        }
    };
    Ok(listed.into_iter().map(view).collect())
}

/// Returns the start offsets of the share groups among `groups`. No client API reports the state of single records.
///
/// The stored start offset trails the leader's until the next write. A lag of 0 shows that the leader's has reached the
/// partition's entry in `high_watermarks`, which were read earlier.
pub(super) fn share_partitions(
    client: &mut Client,
    groups: &[GroupView],
    high_watermarks: &Offsets,
) -> Outcome<Vec<SharePartitionView>> {
    let all_of = |group: &GroupView| DescribeShareGroupOffsetsRequestGroup { group_id: group.id.clone(), topics: None };
    let groups: Vec<_> = groups.iter().filter(|group| group.group_type == GroupType::Share).map(all_of).collect();
    if groups.is_empty() || !client.supports::<DescribeShareGroupOffsetsRequest>() {
        return Ok(Vec::new());
    }
    let mut views = Vec::new();
    for group in client.call(&DescribeShareGroupOffsetsRequest { groups })?.groups {
        for (name, offset) in admin::share_offsets_in(&group) {
            let complete = high_watermarks.get(&name).copied().filter(|_| offset.lag == Some(0));
            views.push(SharePartitionView {
                dead_letter_topic: None,
                group: group.group_id.clone(),
                name,
                is_stored: true,
                leader_epoch: offset.leader_epoch.unwrap_or(-1),
                start_offset: offset.start_offset.max(complete).unwrap_or(-1),
                ranges: Vec::new(),
            });
        }
    }
    Ok(views)
}

/// Returns a group's type, or `None` for a group that the page does not show, such as Connect's.
fn type_of(group: &ListedGroup) -> Option<GroupType> {
    match (group.group_type.to_ascii_lowercase().as_str(), group.protocol_type.as_str()) {
        ("share", _) => Some(GroupType::Share),
        ("streams", _) => Some(GroupType::Streams),
        ("consumer", _) => Some(GroupType::Consumer),
        // Brokers that report no type have only classic groups (KIP-848).
        ("classic" | "", "consumer" | "") => Some(GroupType::Classic),
        _ => None,
    }
}

fn member_view(member: Member, committed: &[(TopicPartition, i64)]) -> MemberView {
    let position = |name: TopicPartition| PositionView {
        position: -1,
        high_watermark: -1,
        committed: committed.iter().find(|(p, _)| *p == name).map_or(-1, |&(_, offset)| offset),
        name,
    };
    MemberView {
        id: member.id,
        instance_id: member.instance_id,
        client_id: member.client_id,
        host: member.host,
        partitions: member.partitions.into_iter().map(position).collect(),
        reconciliation: member.progress.map(|progress| Reconciliation {
            epoch: progress.epoch,
            target: progress.target,
            // ConsumerGroupDescribe does not report the partitions that await revocation.
            revoking: Vec::new(),
            is_classic: progress.is_upgraded == Some(false),
        }),
        tasks: member.tasks.map(Box::new),
        ..MemberView::default()
    }
}
