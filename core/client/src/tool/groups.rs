//! `kafka-consumer-groups`: shows group assignments and lag, and resets offsets
//! (`org.apache.kafka.tools.consumer.group.ConsumerGroupCommand`).

mod date;
mod describe;
pub(super) mod reset;

use std::fmt::Write;

use lab_common::{
    id::TopicPartition,
    printable::printable,
    sorted::{SortedMap, SortedSet},
    text::capitalize,
};
use lab_protocol::wire::{
    error::ErrorCode,
    list_groups::ListedGroup,
    offset_delete::{
        OffsetDeleteRequest, OffsetDeleteRequestPartition, OffsetDeleteRequestTopic, OffsetDeleteResponse,
    },
};

use super::{
    Run, Spec,
    admin::{self, AdminError, Destination, Transport},
    changes::delete_groups,
    cluster::{Cluster, Stop, ToolError, check, misused},
    errors::exception,
    flags::Flags,
    streams::{MAX_WIDTH, Out},
};

pub(super) const CONSUMER_GROUPS: Spec = Spec {
    name: "kafka-consumer-groups",
    about: "List, describe or delete consumer groups, or reset their offsets",
    usage: "(--list | --describe | --delete | --reset-offsets | --delete-offsets) [--group GROUP] [OPTIONS]",
    flags: "list describe delete reset-offsets delete-offsets group* all-groups members offsets state? type? verbose topic* \
            all-topics to-earliest to-latest to-current to-offset= shift-by= to-datetime= by-duration= execute dry-run \
            from-file= export validate-regex! timeout=",
    run: Run::Asks(run),
    format_error: |error, _| match error.code {
        ErrorCode::None => format!("\nError: {}", error.text),
        _ => format!("\nError: Executing consumer group command failed due to {}", exception(error)),
    },
};

const STATES: [&str; 7] =
    ["PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling"];
const TYPES: [&str; 2] = ["Classic", "Consumer"];

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let action =
        flags.one_action(&["list", "describe", "delete", "reset-offsets", "delete-offsets", "validate-regex"], ", ")?;
    // `--all-groups`, `--all-topics` and `--execute` are also accepted where they are redundant.
    let used = match action {
        "list" => "state type all-groups timeout",
        "describe" => "group all-groups all-topics members offsets state verbose timeout",
        "delete" => "group all-groups all-topics execute timeout",
        "reset-offsets" => reset::FLAGS,
        _ => "group topic execute timeout",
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
    let groups: SortedSet<String> = match flags.has("all-groups") {
        true => consumer_groups(cluster)?.into_iter().map(|group| group.group_id).collect(),
        false => flags.values("group").map(str::to_owned).collect(),
    };
    let groups = Vec::from_iter(groups);
    if groups.is_empty() && !flags.has("all-groups") {
        return misused(format!("Option [{action}] takes one of these options: [all-groups], [group]"));
    }
    match action {
        "describe" => cluster.each_batch(&groups, describe::describe).map(drop),
        "delete" => delete(&groups, cluster, out),
        "reset-offsets" => reset::reset(flags, &groups, cluster, out),
        _ => cluster.each(groups, |group, flags, cluster, out| delete_offsets(flags, group, cluster, out)).map(drop),
    }
}

/// Lists the consumer groups (`ListGroupsOptions.forConsumerGroups`). Omits share groups, streams groups, and classic
/// groups of other protocols such as Connect's.
fn consumer_groups(cluster: &mut Cluster<'_, '_>) -> Result<Vec<ListedGroup>, Stop> {
    let capitalized =
        |(group, _): (ListedGroup, i32)| ListedGroup { group_type: capitalize(&group.group_type), ..group };
    let mut groups: Vec<ListedGroup> = admin::list_groups(cluster)?.into_iter().map(capitalized).collect();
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

/// Parses the comma-separated value of `--state` or `--type`, as selected by `flag`, and returns the matching names
/// from `valid`. Matching ignores case. Fails with a usage error if a word is not in `valid`. Returns an empty list if
/// the flag is absent.
pub(super) fn selected(flags: &Flags, flag: &str, valid: &[&'static str]) -> Result<Vec<&'static str>, Stop> {
    let list = flags.value(flag).unwrap_or_default();
    let find = |word: &str| valid.iter().copied().find(|name| name.eq_ignore_ascii_case(word.trim()));
    match list.split(',').filter(|word| !word.is_empty()).map(find).collect() {
        Some(selected) => Ok(selected),
        None => misused(format!("Invalid {flag} list '{list}'. Valid {flag}s are: {}", valid.join(", "))),
    }
}

pub(super) fn groups_of_type(group_type: &str, cluster: &mut Cluster<'_, '_>) -> Result<Vec<ListedGroup>, Stop> {
    let groups = admin::list_groups(cluster)?.into_iter().map(|(group, _)| group);
    Ok(groups.filter(|group| group.group_type.eq_ignore_ascii_case(group_type)).collect())
}

/// Returns the state of each group of `group_type`, by group ID.
pub(super) fn states_of_type(
    group_type: &str,
    cluster: &mut Cluster<'_, '_>,
) -> Result<SortedMap<String, String>, Stop> {
    Ok(groups_of_type(group_type, cluster)?.into_iter().map(|group| (group.group_id, group.group_state)).collect())
}

/// Returns the groups that `--group` names for `action`, or with `--all-groups`, all groups of `group_type`.
pub(super) fn selected_groups(
    flags: &Flags,
    action: &str,
    group_type: &str,
    cluster: &mut Cluster<'_, '_>,
) -> Result<SortedSet<String>, Stop> {
    if flags.has("all-groups") {
        return Ok(groups_of_type(group_type, cluster)?.into_iter().map(|group| group.group_id).collect());
    }
    if !flags.has("group") {
        return misused(format!("Option [{action}] takes one of these options: [all-groups], [group]"));
    }
    Ok(flags.values("group").map(str::to_owned).collect())
}

fn delete(groups: &[String], cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let (mut deleted, mut failed) = (Vec::new(), String::new());
    for (group, result) in delete_groups(groups, cluster)? {
        let name = printable(&group);
        match result {
            Ok(()) => deleted.push(format!("'{name}'")),
            Err(AdminError::Rejected { code, .. }) => {
                let why = exception(&ToolError::new(code, None));
                write!(failed, "\n* Group '{name}' could not be deleted due to: {why}")?;
            }
            Err(AdminError::Transport(stop)) => return Err(stop),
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

/// Sends OffsetDelete, and returns the response with its errors.
pub(super) fn request_offset_deletion(
    group: &str,
    partitions: &[TopicPartition],
    cluster: &mut Cluster<'_, '_>,
) -> Result<OffsetDeleteResponse, Stop> {
    let topic = |partition: &TopicPartition| OffsetDeleteRequestTopic {
        name: partition.topic.clone(),
        partitions: vec![OffsetDeleteRequestPartition { partition_index: partition.partition }],
    };
    let request = OffsetDeleteRequest { group_id: group.into(), topics: partitions.iter().map(topic).collect() };
    let response = admin::with_group_coordinator(cluster, group, |cluster, coordinator| {
        cluster.request("deleteConsumerGroupOffsets", Destination::Broker(coordinator), &request, |r| r.error_code)
    })?;
    Ok(response)
}

fn delete_offsets(flags: &Flags, group: &str, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let response = request_offset_deletion(group, &reset::named_partitions(flags, "consumer", cluster)?, cluster)?;
    check(response.error_code, None)?;
    let results: Vec<_> = response.topics.iter().flat_map(|t| t.partitions.iter().map(move |p| (&t.name, p))).collect();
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
