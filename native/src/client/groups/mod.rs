//! Looks up groups of every type and resets their offsets, for the `groups` commands and for the browser.

pub(crate) mod reset;
mod streams;

use std::collections::BTreeSet;

use lab_browse::groups::Kind;
use lab_client::tool::admin::{self, AdminError, Destination, GroupDescription, Leaders, Offsets, Transport};
use lab_common::id::TopicPartition;
use lab_protocol::wire::{
    consumer_group_describe::ConsumerGroupDescribeRequest, describe_groups::DescribeGroupsRequest, error::ErrorCode,
    list_groups::ListGroupsRequest, offset_fetch::OffsetFetchResponseGroup,
    share_group_describe::ShareGroupDescribeRequest, streams_group_describe::StreamsGroupDescribeRequest,
};
use lab_runtime::view::GroupType;

use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Client, Connections, kafka_error, permissions::Hidden},
};

fn is_share(group: &GroupDescription) -> bool {
    group.group_type == GroupType::Share
}

/// Describes a group of any type. Returns `None` if it does not exist.
pub(crate) fn find(cluster: &mut Connections, group: &str, coordinator: i32) -> Outcome<Option<GroupDescription>> {
    match admin::describe_group(cluster, group, coordinator) {
        Ok(description) if description.state == "Dead" => {}
        Err(AdminError::Rejected { code, .. }) if code == ErrorCode::GroupIdNotFound.code() => {}
        description => return Ok(Some(description?)),
    }
    // The group is not a consumer group, but ListGroups has groups of every type (KIP-1043).
    let (to, request) = (Destination::Broker(coordinator), ListGroupsRequest::default());
    let listed = cluster.request("listGroups", to, &request, |response| response.error_code)?;
    if listed.error_code != 0 {
        return Err(kafka_error(&format!("cannot find the type of group {group}"), listed.error_code, None));
    }
    let Some(listed) = listed.groups.into_iter().find(|listed| listed.group_id == group) else { return Ok(None) };
    Ok(match Kind::of(&listed.group_type, &listed.protocol_type) {
        Kind::Share => Some(admin::describe_share_group(cluster, group, coordinator)?),
        Kind::Streams => streams::describe(cluster, group, coordinator)?,
        _ => Some(GroupDescription { state: listed.group_state, ..Default::default() }),
    })
}

/// Describes groups of one type in one request. Omits those with an error, such as a group that has just changed type.
pub(crate) fn describe_all(
    client: &mut Client,
    kind: GroupType,
    group_ids: Vec<String>,
) -> Outcome<Vec<(String, GroupDescription)>> {
    Ok(match kind {
        _ if group_ids.is_empty() => Vec::new(),
        GroupType::Classic => {
            let groups = client.call(&DescribeGroupsRequest { groups: group_ids, ..Default::default() })?.groups;
            groups.into_iter().filter(|g| g.error_code == 0).map(|g| (g.group_id.clone(), g.into())).collect()
        }
        GroupType::Consumer if client.supports::<ConsumerGroupDescribeRequest>() => {
            let groups = client.call(&ConsumerGroupDescribeRequest { group_ids, ..Default::default() })?.groups;
            groups.into_iter().filter(|g| g.error_code == 0).map(|g| (g.group_id.clone(), g.into())).collect()
        }
        GroupType::Share if client.supports::<ShareGroupDescribeRequest>() => {
            let groups = client.call(&ShareGroupDescribeRequest { group_ids, ..Default::default() })?.groups;
            groups.into_iter().filter(|g| g.error_code == 0).map(|g| (g.group_id.clone(), g.into())).collect()
        }
        GroupType::Streams if client.supports::<StreamsGroupDescribeRequest>() => {
            streams::describe_all(client, group_ids)?
        }
        GroupType::Consumer | GroupType::Share | GroupType::Streams => Vec::new(),
    })
}

/// Extracts a group's committed offsets from an OffsetFetch response.
pub(crate) fn committed(group: &OffsetFetchResponseGroup) -> Vec<(TopicPartition, i64)> {
    let partitions = group.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |p| (&topic.name, p)));
    let committed = partitions.filter(|(_, p)| p.committed_offset >= 0);
    committed.map(|(topic, p)| (TopicPartition::new(topic, p.partition_index), p.committed_offset)).collect()
}

/// The partitions for which a group has state, and its committed offsets or, for a share group, its start offsets.
struct Progress {
    partitions: BTreeSet<TopicPartition>,
    offsets: Offsets,
}

impl Progress {
    fn fetch(
        cluster: &mut Connections,
        group: &str,
        coordinator: i32,
        found: Option<&GroupDescription>,
    ) -> Outcome<Self> {
        if found.is_some_and(is_share) {
            let all = admin::share_offsets(cluster, group, coordinator)?;
            let offsets = all.iter().filter_map(|(name, found)| Some((name.clone(), found.start_offset?))).collect();
            return Ok(Self { partitions: all.into_keys().collect(), offsets });
        }
        let committed = admin::committed_offsets(cluster, group, coordinator)?;
        let offsets: Offsets = committed.into_iter().map(|(name, found)| (name, found.offset)).collect();
        Ok(Self { partitions: offsets.keys().cloned().collect(), offsets })
    }
}

/// Returns a group's committed offsets, or a share group's start offsets. The group may have members.
pub(crate) fn offsets(cluster: &mut Connections, group: &str) -> Outcome<Offsets> {
    admin::with_group_coordinator(cluster, group, |cluster, coordinator| {
        let found = find(cluster, group, coordinator)?;
        Ok(Progress::fetch(cluster, group, coordinator, found.as_ref())?.offsets)
    })
}

/// Returns a group's offsets in Kafka's CSV format. A file for one group does not name it.
pub(crate) fn export(cluster: &mut Connections, group: &str, names_group: bool) -> Outcome<String> {
    let offsets = offsets(cluster, group)?;
    if offsets.is_empty() {
        return Err(no_offsets(cluster, group));
    }
    let line = |(name, offset): (_, &i64)| admin::OffsetsFile::line(names_group.then_some(group), name, *offset);
    Ok(offsets.iter().map(line).collect())
}

/// Returns a warning if ACLs may hide some of a group's offsets, which OffsetFetch leaves out without an error.
pub(crate) fn hidden_offsets_note(cluster: &mut Connections) -> Option<String> {
    let note = "If the group has offsets in topics that this login may not describe, they are left out.";
    (Hidden::in_cluster(cluster) != Hidden::Nothing).then(|| note.into())
}

fn no_offsets(cluster: &mut Connections, group: &str) -> Failure {
    let limit = hidden_offsets_note(cluster).map_or("", |_| " in the topics that this login may describe");
    Failure::new(format!("group {group} has no committed offsets{limit}"))
}

/// Looks up the leader of each of `partitions`. A partition whose leader is not a live broker is omitted.
pub(crate) fn leaders(cluster: &mut Connections, partitions: &BTreeSet<TopicPartition>) -> Outcome<Leaders> {
    let mut topics: Vec<&str> = partitions.iter().map(|partition| partition.topic.as_str()).collect();
    topics.dedup();
    let metadata = cluster.metadata("listOffsets", Some(&topics))?;
    let mut leaders = admin::leaders(&metadata, partitions);
    leaders.retain(|_, leader| metadata.brokers.iter().any(|broker| broker.node_id == *leader));
    Ok(leaders)
}
