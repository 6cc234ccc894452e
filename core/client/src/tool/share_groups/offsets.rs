//! `--reset-offsets` and `--delete-offsets`: change the start offsets of a share group without members.

use std::fmt::Write;

use lab_common::{order::Order, printable::printable, sorted::SortedSet};
use lab_protocol::wire::error::ErrorCode;

use crate::tool::{
    admin::{self, AdminError, CommittedOffset, CommittedOffsets},
    cluster::{Cluster, Stop, ToolError, misused},
    coordinator::coordinator_of_group,
    flags::Flags,
    format::Table,
    groups::reset::{COLUMNS, Scenario, named_partitions, new_offsets, print},
    streams::Out,
};

pub(super) fn reset(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    check_reset_flags(flags)?;
    let (group, scenario) = (only_group(flags)?, Scenario::of(flags, cluster.ctx.now.wall_ms)?);
    let coordinator = coordinator_of_group(group, cluster)?.node_id;
    match admin::describe_share_group(cluster, group, coordinator) {
        Ok(description) if description.is_inactive() => {}
        Ok(_) => {
            out.error(&format!("Share group '{}' is not empty.", printable(group)));
            return Ok(());
        }
        // Offsets can be set for a group that does not exist yet.
        Err(AdminError::Rejected { code, .. }) if code == ErrorCode::GroupIdNotFound.code() => {}
        Err(error) => return Err(error.into()),
    }
    let (mut known, mut current) = (CommittedOffsets::new(), CommittedOffsets::new());
    if flags.has("all-topics") || flags.has("to-current") {
        for (partition, it) in admin::share_offsets(cluster, group, coordinator)? {
            let offset = CommittedOffset { offset: it.start_offset.unwrap_or(-1), leader_epoch: None };
            current.extend(it.start_offset.map(|_| (partition.clone(), offset)));
            known.insert(partition, offset);
        }
    }
    let targets = scenario.targets(flags, group, &known, &named_partitions(flags, "share", cluster)?)?;
    let offsets = new_offsets(&[(targets, &current)], cluster)?.remove(0);
    if flags.has("execute") && !offsets.is_empty() {
        let altered = admin::with_group_coordinator(cluster, group, |cluster, coordinator| {
            admin::alter_share_offsets(cluster, group, coordinator, &offsets)
        });
        match altered {
            // The ID belongs to a group of another type.
            Err(AdminError::Rejected { code, message, .. }) if code == ErrorCode::GroupIdNotFound.code() => {
                let partitions = offsets.keys().map(ToString::to_string).collect::<Vec<_>>().join(", ");
                out.error(&format!(
                    "\nError: Executing share group command failed due to {} Failed altering group offsets for the \
                     following partitions: [{}]",
                    printable(message.as_deref().unwrap_or_default()),
                    printable(&partitions),
                ));
                return Ok(());
            }
            result => result?,
        }
    }
    print(&[(group.into(), offsets)], Table::new(&COLUMNS), flags, out)
}

/// Checks the flags of `--reset-offsets` (`ShareGroupCommandOptions.checkArgs`).
fn check_reset_flags(flags: &Flags) -> Result<(), Stop> {
    let has_any = |names: &[&str]| names.iter().any(|name| flags.has(name));
    let problem = if flags.has("execute") && flags.has("dry-run") {
        "only accepts one of [execute] and [dry-run]"
    } else if !has_any(&["execute", "dry-run"]) {
        "takes the option: [execute] or [dry-run]"
    } else if !flags.has("group") {
        "takes the option: [group]"
    } else if !has_any(&["all-topics", "from-file", "topic"]) {
        "takes one of these options: [all-topics], [from-file], [topic]"
    } else if !has_any(&["from-file", "to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"]) {
        "takes one of these options: [from-file], [to-current], [to-datetime], [to-earliest], [to-latest], [to-offset]"
    } else {
        return flags.at_most_one(&["topic", "all-topics", "from-file"]);
    };
    misused(format!("Option [reset-offsets] {problem}"))
}

pub(super) fn delete(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    if !flags.has("group") || !flags.has("topic") {
        return misused("Option [delete-offsets] takes the following options: [group], [topic]");
    }
    let (group, topics) = (only_group(flags)?, Vec::from_iter(SortedSet::from_iter(flags.values("topic"))));
    let coordinator = coordinator_of_group(group, cluster)?.node_id;
    let mut results: Vec<_> = match admin::delete_share_offsets(cluster, group, coordinator, &topics) {
        Ok(results) => {
            results.into_iter().map(|topic| (topic.topic_name, topic.error_code, topic.error_message)).collect()
        }
        Err(AdminError::Rejected { code, message, .. }) => {
            out.error(&format!("\nError: {}", ToolError::new(code, message.as_deref()).text));
            topics.iter().map(|&topic| (topic.to_owned(), code, message.clone())).collect()
        }
        Err(AdminError::Transport(stop)) => return Err(stop),
    };
    results.order_by(Ord::cmp);
    let mut table = Table::new(&[("TOPIC", 15), ("STATUS", 0)]);
    for (topic, code, message) in results {
        out.failed |= code != 0;
        match code {
            0 => table.push(&[&topic, "Successful"]),
            _ => table.push(&[&topic, &format!("Error: {}", ToolError::new(code, message.as_deref()).text)]),
        }
    }
    Ok(write!(out, "{table}")?)
}

/// Returns the value of `--group`. The offsets of only one share group can be changed at a time.
fn only_group(flags: &Flags) -> Result<&str, Stop> {
    match flags.values("group").collect::<Vec<_>>()[..] {
        [group] => Ok(group),
        _ => misused("Found multiple arguments for option group, but it takes only one"),
    }
}
