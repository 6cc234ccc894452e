//! `kafka-consumer-groups`: shows group assignments and lag, and resets offsets
//! (`org.apache.kafka.tools.consumer.group.ConsumerGroupCommand`).

mod date;
mod describe;
mod reset;

use std::{collections::BTreeSet, fmt::Write};

use bytes::Bytes;

use super::{
    Run, Spec,
    cluster::{Cluster, Destination, Stop, ToolError, check, misused},
    coordinator::coordinator_of_group,
    errors::exception,
    flags::Flags,
    offsets::{LATEST, offset},
    streams::MAX_WIDTH,
    streams::Out,
    topics::first,
};
use lab_common::{id::TopicPartition, printable::printable};
use lab_protocol::wire::{
    consumer_protocol::{self, ConsumerProtocolAssignment},
    delete_groups::DeleteGroupsRequest,
    describe_groups::{DescribeGroupsRequest, DescribedGroup},
    error::ErrorCode,
    list_groups::{ListGroupsRequest, ListedGroup},
    offset_delete::{OffsetDeleteRequest, OffsetDeleteRequestPartition, OffsetDeleteRequestTopic},
    offset_fetch::OffsetFetchRequest,
};

pub(super) const CONSUMER_GROUPS: Spec = Spec {
    name: "kafka-consumer-groups",
    about: "List, describe or delete consumer groups, or reset their offsets",
    usage: "(--list | --describe | --delete | --reset-offsets | --delete-offsets) [--group GROUP] [OPTIONS]",
    flags: "list describe delete reset-offsets delete-offsets group* all-groups members offsets state? type? verbose topic* \
            all-topics to-earliest to-latest to-current to-offset= shift-by= to-datetime= by-duration= execute dry-run \
            from-file! export! validate-regex! timeout!",
    run: Run::Asks(run),
    refused: |refusal, _| match refusal.code {
        ErrorCode::None => format!("\nError: {}", refusal.text),
        _ => format!("\nError: Executing consumer group command failed due to {}", exception(refusal)),
    },
};

const STATES: [&str; 7] =
    ["PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling"];
const TYPES: [&str; 2] = ["Classic", "Consumer"];

/// A committed offset and its leader epoch.
type Committed = (i64, i32);

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let action =
        flags.one_action(&["list", "describe", "delete", "reset-offsets", "delete-offsets", "validate-regex"], ", ")?;
    // `--all-groups`, `--all-topics` and `--execute` are also accepted where they are redundant.
    let used = match action {
        "list" => "state type all-groups",
        "describe" => "group all-groups all-topics members offsets state verbose",
        "delete" => "group all-groups all-topics execute",
        "reset-offsets" => reset::FLAGS,
        _ => "group topic execute",
    };
    flags.only(action, used)?;
    flags.at_most_one(&["group", "all-groups"])?;
    match action {
        "list" => return list(flags, cluster, out),
        "describe" if flags.value("state").is_some_and(|state| !state.is_empty()) => {
            return misused("Option [describe] does not take a value for [state]");
        }
        "describe" => flags.at_most_one(&["members", "offsets", "state"])?,
        "delete-offsets" if !flags.has("group") || !flags.has("topic") => {
            return misused("Option [delete-offsets] takes the following options: [group], [topic]");
        }
        _ => {}
    }
    let groups: BTreeSet<String> = match flags.has("all-groups") {
        true => consumer_groups(cluster)?.into_iter().map(|group| group.group_id).collect(),
        false => flags.values("group").map(str::to_owned).collect(),
    };
    let groups = Vec::from_iter(groups);
    if groups.is_empty() && !flags.has("all-groups") {
        return misused(format!("Option [{action}] takes one of these options: [all-groups], [group]"));
    }
    match action {
        "describe" => groups.iter().try_for_each(|group| describe::describe(flags, group, cluster, out)),
        "delete" => delete(&groups, cluster, out),
        "reset-offsets" => reset::reset(flags, &groups, cluster, out),
        _ => groups.iter().try_for_each(|group| delete_offsets(flags, group, cluster, out)),
    }
}

/// Lists all groups by querying every broker, because each knows only the groups that it coordinates.
pub(super) fn all(cluster: &mut Cluster<'_, '_>) -> Result<Vec<ListedGroup>, Stop> {
    let mut groups = Vec::new();
    for broker in cluster.metadata("listGroups", Some(&[]))?.brokers {
        let request = ListGroupsRequest { states_filter: Vec::new(), types_filter: Vec::new() };
        let answer =
            cluster.request("listGroups", Destination::Broker(broker.node_id), &request, |answer| answer.error_code)?;
        check(answer.error_code, None)?;
        groups.extend(answer.groups);
    }
    groups.sort_by(|a, b| a.group_id.cmp(&b.group_id));
    Ok(groups)
}

/// Leaves out share and streams groups, and classic groups of other protocols such as Connect's
/// (`ListGroupsOptions.forConsumerGroups`).
fn consumer_groups(cluster: &mut Cluster<'_, '_>) -> Result<Vec<ListedGroup>, Stop> {
    let mut groups = all(cluster)?;
    for group in &mut groups {
        // Brokers that report no type have only classic groups.
        group.group_type = capitalize(if group.group_type.is_empty() { TYPES[0] } else { &group.group_type });
    }
    groups.retain(|g| matches!(g.protocol_type.as_str(), "" | "consumer") && TYPES.contains(&g.group_type.as_str()));
    Ok(groups)
}

fn list(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let (states, types) = (selected(flags, "state", &STATES)?, selected(flags, "type", &TYPES)?);
    let is_in = |selected: &[&str], value: &str| selected.is_empty() || selected.contains(&value);
    let mut groups = consumer_groups(cluster)?;
    groups.retain(|group| is_in(&states, &group.group_state) && is_in(&types, &group.group_type));
    if !flags.has("state") && !flags.has("type") {
        groups.iter().try_for_each(|group| writeln!(out, "{}", printable(&group.group_id)))?;
        return Ok(());
    }
    let width =
        groups.iter().map(|group| printable(&group.group_id).len()).max().unwrap_or_default().clamp(15, MAX_WIDTH) + 10;
    let rows = groups.iter().map(|group| [&group.group_id, &group.group_type, &group.group_state].map(String::as_str));
    for [id, kind, state] in [["GROUP", "TYPE", "STATE"]].into_iter().chain(rows) {
        write!(out, "{:width$}", printable(id))?;
        for (_, cell) in [("type", kind), ("state", state)].into_iter().filter(|(flag, _)| flags.has(flag)) {
            write!(out, " {:20}", printable(cell))?;
        }
        out.push_str("\n");
    }
    Ok(())
}

/// The values that `--state` or `--type` lists, in any case.
fn selected(flags: &Flags, flag: &str, valid: &[&'static str]) -> Result<Vec<&'static str>, Stop> {
    let list = flags.value(flag).unwrap_or_default();
    let find = |word: &str| valid.iter().copied().find(|name| name.eq_ignore_ascii_case(word.trim()));
    match list.split(',').filter(|word| !word.is_empty()).map(find).collect() {
        Some(selected) => Ok(selected),
        None => misused(format!("Invalid {flag} list '{list}'. Valid {flag}s are: {}", valid.join(", "))),
    }
}

/// Capitalizes the first letter, as in `Classic`.
pub(super) fn capitalize(word: &str) -> String {
    let mut letters = word.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}

fn describe_group(group: &str, coordinator: i32, cluster: &mut Cluster<'_, '_>) -> Result<DescribedGroup, Stop> {
    let request = DescribeGroupsRequest { groups: vec![group.into()], include_authorized_operations: false };
    let answer = cluster.request("describeConsumerGroups", Destination::Broker(coordinator), &request, |answer| {
        first(&answer.groups, |group| group.error_code)
    })?;
    let group = answer.groups.into_iter().next().unwrap_or_default();
    check(group.error_code, group.error_message.as_deref())?;
    Ok(group)
}

/// Decodes a member's assignment.
fn assignment(bytes: &Bytes) -> Vec<TopicPartition> {
    let assignment: ConsumerProtocolAssignment = consumer_protocol::decode(bytes).unwrap_or_default();
    let topics = assignment.assigned_partitions.into_iter();
    topics.flat_map(|t| t.partitions.into_iter().map(move |p| TopicPartition::new(&t.topic, p))).collect()
}

fn committed(
    group: &str,
    coordinator: i32,
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<(TopicPartition, Committed)>, Stop> {
    let request = |version| OffsetFetchRequest::for_group(version, group);
    // Version 10 identifies topics by ID, but the output needs their names.
    let answer =
        cluster.request_with(9, "listConsumerGroupOffsets", Destination::Broker(coordinator), request, |answer| {
            answer.groups.first().map_or(answer.error_code, |group| group.error_code)
        })?;
    let answer = answer.into_group();
    check(answer.error_code, None)?;
    let mut offsets = Vec::new();
    for topic in answer.topics {
        for p in topic.partitions.iter().filter(|p| p.committed_offset >= 0) {
            let partition = TopicPartition::new(&topic.name, p.partition_index);
            offsets.push((partition, (p.committed_offset, p.committed_leader_epoch)));
        }
    }
    offsets.sort();
    Ok(offsets)
}

/// Returns the end offset of each partition, or `None` for a partition without a leader.
fn end_offsets(partitions: &[&TopicPartition], cluster: &mut Cluster<'_, '_>) -> Result<Vec<Option<i64>>, Stop> {
    let metadata = cluster.metadata("listOffsets", None)?;
    let leader = |partition: &TopicPartition| {
        let topic = metadata.topics.iter().find(|topic| topic.name.as_deref() == Some(&partition.topic))?;
        let found = topic.partitions.iter().find(|p| p.partition_index == partition.partition)?;
        Some(found.leader_id).filter(|&leader| leader >= 0)
    };
    let mut ends = Vec::new();
    for partition in partitions {
        ends.push(match leader(partition) {
            Some(leader) => Some(offset(cluster, partition, leader, LATEST)?),
            None => None,
        });
    }
    Ok(ends)
}

fn delete(groups: &[String], cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let (mut deleted, mut failed) = (Vec::new(), String::new());
    for group in groups {
        let coordinator = coordinator_of_group(group, cluster)?.node_id;
        let request = DeleteGroupsRequest { groups_names: vec![group.clone()] };
        let answer = cluster.request("deleteConsumerGroups", Destination::Broker(coordinator), &request, |answer| {
            first(&answer.results, |result| result.error_code)
        })?;
        cluster.checkpoint();
        let group = printable(group);
        match check(first(&answer.results, |result| result.error_code), None) {
            Err(Stop::Failed(why)) => {
                write!(failed, "\n* Group '{group}' could not be deleted due to: {}", exception(&why))?;
            }
            _ => deleted.push(format!("'{group}'")),
        }
    }
    if failed.is_empty() {
        writeln!(out, "Deletion of requested consumer groups ({}) was successful.", deleted.join(", "))?;
        return Ok(());
    }
    out.error(&format!("\nError: Deletion of some consumer groups failed:{failed}"));
    if !deleted.is_empty() {
        writeln!(out, "\nThese consumer groups were deleted successfully: {}", deleted.join(", "))?;
    }
    Ok(())
}

fn delete_offsets(flags: &Flags, group: &str, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let partitions = reset::selected_partitions(flags, &[], cluster)?;
    let coordinator = coordinator_of_group(group, cluster)?.node_id;
    let topic = |partition: &TopicPartition| OffsetDeleteRequestTopic {
        name: partition.topic.clone(),
        partitions: vec![OffsetDeleteRequestPartition { partition_index: partition.partition }],
    };
    let request = OffsetDeleteRequest { group_id: group.into(), topics: partitions.iter().map(topic).collect() };
    let answer =
        cluster.request("deleteConsumerGroupOffsets", Destination::Broker(coordinator), &request, |answer| {
            answer.error_code
        })?;
    check(answer.error_code, None)?;
    cluster.checkpoint();
    let results: Vec<_> = answer.topics.iter().flat_map(|t| t.partitions.iter().map(move |p| (&t.name, p))).collect();
    match results.iter().all(|(_, p)| p.error_code == 0) {
        true => writeln!(out, "Request succeeded for deleting offsets from group {}.", printable(group))?,
        false => out.error("\nError: Encountered some partition-level error, see the follow-up details."),
    }
    writeln!(out, "\n{:15} {:10} {:15}", "TOPIC", "PARTITION", "STATUS")?;
    for (topic, partition) in results {
        let status = match partition.error_code {
            0 => "Successful".into(),
            code => format!("Error: {}", exception(&ToolError::new(code, None))),
        };
        writeln!(out, "{:15} {:<10} {status:15}", printable(topic), partition.partition_index)?;
    }
    Ok(())
}
