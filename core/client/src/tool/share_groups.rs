//! `kafka-share-groups`: lists, describes and deletes share groups, and changes their offsets (KIP-932;
//! `org.apache.kafka.tools.consumer.group.ShareGroupCommand`).

mod describe;
mod offsets;

use std::fmt::Write;

use lab_common::{printable::printable, sorted::SortedSet};
use lab_protocol::wire::error::ErrorCode;

use super::{
    Run, Spec,
    admin::AdminError,
    changes::delete_groups,
    cluster::{Cluster, Stop, ToolError},
    errors::exception,
    flags::Flags,
    format::Table,
    groups::{groups_of_type, selected, selected_groups, states_of_type},
    streams::Out,
};

pub(super) const SHARE_GROUPS: Spec = Spec {
    name: "kafka-share-groups",
    about: "List, describe or delete share groups, or reset their offsets",
    usage: "(--list | --describe | --delete | --reset-offsets | --delete-offsets) [--group GROUP] [OPTIONS]",
    flags: "list describe delete reset-offsets delete-offsets group* all-groups members offsets state? verbose topic* \
            all-topics to-earliest to-latest to-datetime= to-offset= to-current from-file= export execute dry-run timeout=",
    run: Run::Asks(run),
    format_error: |error, _| match error.code {
        ErrorCode::None => format!("\nError: {}", error.text),
        _ => format!("\nError: Executing share group command failed due to {}", exception(error)),
    },
};

const TYPE: &str = "share";
const STATES: [&str; 3] = ["Stable", "Dead", "Empty"];

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let action = flags.one_action(&["list", "describe", "delete", "reset-offsets", "delete-offsets"], ", ")?;
    let used = match action {
        "list" => "state all-groups timeout",
        "describe" => "group all-groups all-topics members offsets state verbose timeout",
        "delete" => "group all-groups execute timeout",
        "reset-offsets" => {
            "group topic all-topics to-earliest to-latest to-datetime to-offset to-current from-file export execute \
             dry-run timeout"
        }
        _ => "group topic execute timeout",
    };
    flags.only(action, used)?;
    flags.at_most_one(&["group", "all-groups"])?;
    match action {
        "list" => list(flags, cluster, out),
        "describe" => {
            describe::check_flags(flags)?;
            let groups = selected_groups(flags, action, TYPE, cluster)?;
            cluster.each(groups, |group, flags, cluster, out| describe::describe(flags, group, cluster, out)).map(drop)
        }
        "delete" => delete(&selected_groups(flags, action, TYPE, cluster)?, cluster, out),
        "reset-offsets" => offsets::reset(flags, cluster, out),
        _ => offsets::delete(flags, cluster, out),
    }
}

fn list(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let states = selected(flags, "state", &STATES)?;
    let mut groups = groups_of_type(TYPE, cluster)?;
    if !flags.has("state") {
        return Ok(groups.iter().try_for_each(|group| writeln!(out, "{}", printable(&group.group_id)))?);
    }
    groups.retain(|group| states.is_empty() || states.contains(&group.group_state.as_str()));
    let mut table = Table::new(&[("GROUP", 15), ("STATE", 0)]);
    for group in groups {
        table.push(&[&group.group_id, &group.group_state]);
    }
    out.push_str(table.to_string().trim_start());
    Ok(())
}

fn delete(groups: &SortedSet<String>, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    // DeleteGroups deletes a group of any type, so the type must be checked first.
    let states = states_of_type(TYPE, cluster)?;
    let empty = groups.iter().filter(|group| states.get(*group).is_some_and(|state| state == "Empty"));
    let mut results = delete_groups(&Vec::from_iter(empty.cloned()), cluster)?;
    let (mut deleted, mut failed) = (Vec::new(), String::new());
    for group in groups {
        let name = printable(group);
        let error = match results.remove(group) {
            None if !states.contains_key(group) => Some(format!(
                "org.apache.kafka.common.errors.GroupIdNotFoundException: Group '{name}' is not a share group."
            )),
            None => {
                let text = format!("Share group '{name}' is not EMPTY.");
                Some(exception(&ToolError { code: ErrorCode::NonEmptyGroup, text }))
            }
            Some(Ok(())) => None,
            Some(Err(AdminError::Rejected { code, .. })) => Some(exception(&ToolError::new(code, None))),
            Some(Err(AdminError::Transport(stop))) => return Err(stop),
        };
        match error {
            None => deleted.push(format!("'{name}'")),
            Some(why) => write!(failed, "\n* Group '{name}' could not be deleted due to: {why}")?,
        }
    }
    if failed.is_empty() {
        return Ok(writeln!(out, "Deletion of requested share groups ({}) was successful.", deleted.join(", "))?);
    }
    out.error(&format!("\nError: Deletion of some share groups failed:{failed}"));
    if !deleted.is_empty() {
        writeln!(out, "\nThese share groups were deleted successfully: {}", deleted.join(", "))?;
    }
    Ok(())
}
