//! `--describe`: a group's offsets, its members, or its state.

use std::fmt::Write;

use lab_common::printable::printable;

use crate::tool::{
    admin::{self, CommittedOffsets, GroupDescription, LATEST, Offsets, OnPartitionError},
    cluster::{Cluster, Stop, failed},
    coordinator::{Coordinators, ItemResult},
    flags::Flags,
    format::{self, Table},
    streams::Out,
};

/// Describes a batch of groups.
pub(super) fn describe(
    groups: &[String],
    flags: &Flags,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    let groups = admin::strs(groups);
    let coordinators = Coordinators::find(&groups, cluster)?;
    let descriptions = coordinators.request(cluster, admin::describe_groups)?;
    let shows_offsets = !flags.has("members") && !flags.has("state");
    let mut committed = Vec::new();
    let mut ends = Offsets::new();
    if shows_offsets && descriptions.iter().any(Result::is_ok) {
        committed = coordinators.request(cluster, admin::committed_offsets_of)?;
        ends = end_offsets(&descriptions, &committed, cluster)?;
    }

    let mut committed = committed.into_iter();
    for ((group, coordinator), description) in groups.iter().zip(coordinators.found).zip(descriptions) {
        let description = description?;
        report_state(group, &description, out)?;
        let table = if let Some(committed) = committed.next().transpose()? {
            let mut offsets = description.offsets(&committed);
            for row in &mut offsets {
                row.end = ends.get(row.partition).copied();
            }
            if offsets.is_empty() {
                continue;
            }
            Table::offsets(group, &offsets)
        } else if flags.has("members") {
            Table::members(group, &description.members)
        } else {
            Table::state(group, &description, &coordinator?)
        };
        write!(out, "{}", if flags.has("verbose") { table } else { table.brief() })?;
    }
    Ok(())
}

fn report_state(group: &str, description: &GroupDescription, out: &mut Out) -> Result<(), Stop> {
    match description.state.as_str() {
        "Dead" => return failed(format::group_not_found(group)),
        "Empty" => out.warn(&format!("\n{}", format::no_active_members(group))),
        "PreparingRebalance" | "CompletingRebalance" | "Assigning" | "Reconciling" => {
            out.warn(&format!("\nWarning: Consumer group '{}' is rebalancing.", printable(group)));
        }
        _ => {}
    }
    Ok(())
}

/// Returns the end offset of each partition that has a leader, and is assigned or has a committed offset in any group.
fn end_offsets(
    descriptions: &[ItemResult<GroupDescription>],
    committed: &[ItemResult<CommittedOffsets>],
    cluster: &mut Cluster<'_, '_>,
) -> Result<Offsets, Stop> {
    let assigned = descriptions.iter().flatten().flat_map(|group| &group.members).flat_map(|member| &member.partitions);
    let partitions = assigned.chain(committed.iter().flatten().flat_map(CommittedOffsets::keys));
    let leaders = admin::leaders(&admin::metadata_of(cluster, "listOffsets", partitions.clone())?, partitions);
    Ok(admin::list_offsets(cluster, &leaders, LATEST, OnPartitionError::Fail)?)
}
