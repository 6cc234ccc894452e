//! `kafka-streams-groups`: lists, describes and deletes streams groups, and changes their offsets (KIP-1071;
//! `org.apache.kafka.tools.streams.StreamsGroupCommand`).

mod describe;
mod internal_topics;
mod offsets;

use std::fmt::Write;

use lab_common::{
    printable::printable,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    error::ErrorCode,
    streams_group_describe::{DescribedGroup, Subtopology},
};

use super::{
    Run, Spec,
    admin::{self, AdminError},
    changes::delete_groups,
    cluster::{Cluster, Stop, ToolError, misused},
    errors::exception,
    flags::Flags,
    format::Table,
    groups::{groups_of_type, selected, selected_groups, states_of_type},
    streams::Out,
};

pub(super) const STREAMS_GROUPS: Spec = Spec {
    name: "kafka-streams-groups",
    about: "List, describe or delete streams groups, or reset their offsets",
    usage: "(--list | --describe | --delete | --reset-offsets | --delete-offsets) [--group GROUP] [OPTIONS]",
    flags: "list describe delete reset-offsets delete-offsets group* all-groups members offsets state? topology! verbose \
            input-topic* all-input-topics to-earliest to-latest to-current to-offset= shift-by= to-datetime= by-duration= \
            from-file= export execute dry-run delete-internal-topic* delete-all-internal-topics timeout=",
    run: Run::Asks(run),
    format_error: |error, _| match error.code {
        ErrorCode::None => format!("\nError: {}", error.text),
        _ => format!("\nError: Executing streams group command failed due to {}", exception(error)),
    },
};

const TYPE: &str = "streams";
const STATES: [&str; 6] = ["Stable", "Dead", "Empty", "Assigning", "Reconciling", "NotReady"];

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let action = flags.one_action(&["list", "describe", "delete", "reset-offsets", "delete-offsets"], ", or ")?;
    if action == "delete" && (flags.has("input-topic") || flags.has("all-input-topics")) {
        return misused("Kafka Streams does not support topic-specific offset deletion from a streams group.");
    }
    if action != "reset-offsets" && (flags.has("execute") || flags.has("dry-run")) {
        return misused("Only Option [reset-offsets] accepts [execute] or [dry-run]");
    }
    let used = match action {
        "list" => "state all-groups timeout",
        "describe" => "group all-groups members offsets state verbose timeout",
        "delete" => "group all-groups delete-all-internal-topics timeout",
        "reset-offsets" => offsets::RESET_FLAGS,
        _ => "group input-topic all-input-topics timeout",
    };
    flags.only(action, used)?;
    flags.at_most_one(&["group", "all-groups"])?;
    flags.at_most_one(&["input-topic", "all-input-topics"])?;
    match action {
        "list" => list(flags, cluster, out),
        "describe" => {
            describe::check_flags(flags)?;
            let groups = selected_groups(flags, action, TYPE, cluster)?;
            cluster.each(groups, |group, flags, cluster, out| describe::describe(flags, group, cluster, out)).map(drop)
        }
        "delete" => delete(flags, &selected_groups(flags, action, TYPE, cluster)?, cluster, out),
        "reset-offsets" => {
            offsets::check_reset_flags(flags)?;
            offsets::reset(flags, &selected_groups(flags, action, TYPE, cluster)?, cluster, out)
        }
        _ => offsets::delete(flags, cluster, out),
    }
}

fn description(group: &str, cluster: &mut Cluster<'_, '_>) -> Result<DescribedGroup, Stop> {
    Ok(admin::with_group_coordinator(cluster, group, |cluster, at| admin::describe_streams_group(cluster, group, at))?)
}

fn subtopologies(group: &DescribedGroup) -> &[Subtopology] {
    group.topology.as_ref().and_then(|topology| topology.subtopologies.as_deref()).unwrap_or_default()
}

/// Writes a table without the empty line with which those of the other group tools begin.
fn print(table: &Table, out: &mut Out) {
    out.push_str(table.to_string().trim_start());
}

fn list(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let states = selected(flags, "state", &STATES)?;
    let groups = groups_of_type(TYPE, cluster)?;
    if !flags.has("state") {
        return Ok(groups.iter().try_for_each(|group| writeln!(out, "{}", printable(&group.group_id)))?);
    }
    let mut table = Table::new(&[("GROUP", 15), ("STATE", 0)]);
    for group in groups.iter().filter(|group| states.is_empty() || states.contains(&group.group_state.as_str())) {
        table.push(&[&group.group_id, &group.group_state]);
    }
    print(&table, out);
    Ok(())
}

fn delete(flags: &Flags, groups: &SortedSet<String>, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    // DeleteGroups deletes a group of any type, so the type must be checked first.
    let states = states_of_type(TYPE, cluster)?;
    let empty = groups.iter().filter(|group| states.get(*group).is_some_and(|state| state == "Empty"));
    let empty = Vec::from_iter(empty.cloned());
    // Only a group's topology names its internal topics, so they are looked up first.
    let mut topics = SortedMap::new();
    if flags.has("delete-all-internal-topics") {
        topics.extend(cluster.each(empty.clone(), |group, _, cluster, out| {
            Ok((group.clone(), internal_topics::inferred(&description(group, cluster)?, out)))
        })?);
    }

    let mut results = delete_groups(&empty, cluster)?;
    let (mut deleted, mut failed) = (Vec::new(), String::new());
    for group in groups {
        let name = printable(group);
        let why = match results.remove(group) {
            None if !states.contains_key(group) => {
                format!("java.lang.IllegalArgumentException: Group '{name}' does not exist or is not a streams group.")
            }
            None => exception(&ToolError {
                code: ErrorCode::NonEmptyGroup,
                text: format!("Streams group '{name}' is not EMPTY."),
            }),
            Some(Ok(())) => {
                deleted.push((format!("'{name}'"), topics.remove(group).unwrap_or_default()));
                continue;
            }
            Some(Err(AdminError::Rejected { code, .. })) => exception(&ToolError::new(code, None)),
            Some(Err(AdminError::Transport(stop))) => return Err(stop),
        };
        write!(failed, "\n* Group '{name}' could not be deleted due to: {why}")?;
    }
    let names = deleted.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
    if failed.is_empty() {
        let names = if names.is_empty() { "''" } else { &names };
        writeln!(out, "Deletion of requested streams groups ({names}) was successful.")?;
    } else {
        out.error(&format!("\nError: Deletion of some streams groups failed:{failed}"));
        if !deleted.is_empty() {
            writeln!(out, "\nThese streams groups were deleted successfully: {names}.")?;
        }
    }
    internal_topics::delete_of_groups(&deleted, cluster, out)
}
