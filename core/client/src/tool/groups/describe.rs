//! `--describe`: a group's offsets, its members, or its state.

use std::fmt::Write;

use super::{assignment, committed, describe_group, end_offsets};
use crate::tool::{
    cluster::{Cluster, Stop, failed},
    coordinator::coordinator_of_group,
    flags::Flags,
    streams::{MAX_WIDTH, Out},
    topics::ids,
};
use lab_common::{id::TopicPartition, printable::printable};
use lab_protocol::wire::describe_groups::{DescribedGroup, DescribedGroupMember as Member};

const NOTHING: &str = "-";

const OFFSETS_HEAD: [&str; 10] = [
    "GROUP",
    "TOPIC",
    "PARTITION",
    "LEADER-EPOCH",
    "CURRENT-OFFSET",
    "LOG-END-OFFSET",
    "LAG",
    "CONSUMER-ID",
    "HOST",
    "CLIENT-ID",
];
const MEMBERS_HEAD: [&str; 10] = [
    "GROUP",
    "CONSUMER-ID",
    "GROUP-INSTANCE-ID",
    "HOST",
    "CLIENT-ID",
    "#PARTITIONS",
    "CURRENT-EPOCH",
    "CURRENT-ASSIGNMENT",
    "TARGET-EPOCH",
    "TARGET-ASSIGNMENT",
];
const STATE_HEAD: [&str; 7] =
    ["GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH", "#MEMBERS"];

/// The columns that `--verbose` adds (KIP-1099). Classic groups have no epochs and no target assignment.
const VERBOSE: [&str; 7] = [
    "LEADER-EPOCH",
    "CURRENT-EPOCH",
    "CURRENT-ASSIGNMENT",
    "TARGET-EPOCH",
    "TARGET-ASSIGNMENT",
    "GROUP-EPOCH",
    "TARGET-ASSIGNMENT-EPOCH",
];

pub(super) fn describe(flags: &Flags, group: &str, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let at = coordinator_of_group(group, cluster)?;
    let about = describe_group(group, at.node_id, cluster)?;
    let name = printable(group);
    match about.group_state.as_str() {
        // Before version 6 of DescribeGroups, a missing group is no error.
        "Dead" => return failed(format!("Consumer group '{group}' does not exist.")),
        "Empty" => out.warn(&format!("\nConsumer group '{name}' has no active members.")),
        "PreparingRebalance" | "CompletingRebalance" => {
            out.warn(&format!("\nWarning: Consumer group '{name}' is rebalancing."));
        }
        _ => {}
    }
    let (widths, mut rows): (&[usize], _) = if flags.has("members") {
        (&[15, 15, 17, 15, 15, 15, 15, 20, 15, 0], members(&about))
    } else if flags.has("state") {
        let strategy = if about.protocol_data.is_empty() { NOTHING } else { &about.protocol_data };
        let at = format!("{}:{}  ({})", at.host, at.port, at.node_id);
        let row = [group, &at, strategy, &about.group_state, NOTHING, NOTHING, &about.members.len().to_string()];
        (&[15, 25, 20, 20, 15, 25, 0], vec![to_row(&STATE_HEAD), to_row(&row)])
    } else {
        let rows = offsets(group, at.node_id, &about, cluster)?;
        if rows.len() == 1 {
            return Ok(());
        }
        (&[15, 15, 10, 15, 15, 15, 15, 15, 15, 0], rows)
    };
    let is_shown = |head: &String| match head.as_str() {
        "GROUP-INSTANCE-ID" => about.members.iter().any(|member| member.group_instance_id.is_some()),
        head => flags.has("verbose") || !VERBOSE.contains(&head),
    };
    let shown: Vec<usize> = (0..widths.len()).filter(|&column| is_shown(&rows[0][column])).collect();
    for row in &mut rows {
        *row = shown.iter().map(|&column| row[column].clone()).collect();
    }
    table(out, &shown.iter().map(|&column| widths[column]).collect::<Vec<_>>(), &rows)
}

/// Prints a table whose first row is the header. `widths` holds each column's minimum width.
pub(super) fn table(out: &mut Out, widths: &[usize], rows: &[Vec<String>]) -> Result<(), Stop> {
    let width = |(column, least): (usize, &usize)| {
        rows.iter()
            .map(|row| printable(&row[column]).chars().count())
            .max()
            .unwrap_or_default()
            .clamp(*least, MAX_WIDTH)
    };
    let widths: Vec<usize> = widths.iter().enumerate().map(width).collect();
    out.push_str("\n");
    for row in rows {
        for (column, text) in row.iter().map(|text| printable(text)).enumerate() {
            let width = widths[column];
            if column + 1 == row.len() { writeln!(out, "{text}")? } else { write!(out, "{text:width$} ")? }
        }
    }
    Ok(())
}

fn to_row(to_row: &[&str]) -> Vec<String> {
    to_row.iter().map(|word| (*word).to_owned()).collect()
}

fn members(group: &DescribedGroup) -> Vec<Vec<String>> {
    let mut rows = vec![to_row(&MEMBERS_HEAD)];
    for member in &group.members {
        let mut owned = assignment(&member.member_assignment);
        owned.sort();
        let of_topic = |all: &[TopicPartition]| {
            format!("{}:{}", all[0].topic, ids(&all.iter().map(|p| p.partition).collect::<Vec<_>>()))
        };
        let topics: Vec<String> = owned.chunk_by(|a, b| a.topic == b.topic).map(of_topic).collect();
        rows.push(to_row(&[
            &group.group_id,
            &member.member_id,
            member.group_instance_id.as_deref().unwrap_or(NOTHING),
            &member.client_host,
            &member.client_id,
            &owned.len().to_string(),
            NOTHING,
            &if topics.is_empty() { NOTHING.into() } else { topics.join(";") },
            NOTHING,
            NOTHING,
        ]));
    }
    rows
}

/// Builds the offset rows: assigned partitions first, starting with the member that has the most, then unassigned
/// partitions.
fn offsets(
    group: &str,
    coordinator: i32,
    about: &DescribedGroup,
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<Vec<String>>, Stop> {
    let committed = committed(group, coordinator, cluster)?;
    let mut owned: Vec<(Vec<TopicPartition>, &Member)> =
        about.members.iter().map(|member| (assignment(&member.member_assignment), member)).collect();
    owned.sort_by_key(|(partitions, _)| std::cmp::Reverse(partitions.len()));
    let mut all: Vec<(&TopicPartition, Option<&Member>)> = Vec::new();
    for (partitions, member) in &owned {
        all.extend(partitions.iter().map(|partition| (partition, Some(*member))));
    }
    for (partition, _) in &committed {
        if !all.iter().any(|(known, _)| *known == partition) {
            all.push((partition, None));
        }
    }
    let ends = end_offsets(&all.iter().map(|(partition, _)| *partition).collect::<Vec<_>>(), cluster)?;
    let mut rows = vec![to_row(&OFFSETS_HEAD)];
    let number = |number: Option<i64>| number.map_or(NOTHING.into(), |number| number.to_string());
    for ((partition, member), end) in all.into_iter().zip(ends) {
        let (offset, epoch) = committed.iter().find(|(of, _)| of == partition).map(|(_, committed)| *committed).unzip();
        let epoch = number(epoch.filter(|epoch| *epoch >= 0).map(i64::from));
        let lag = offset.and_then(|offset| Some(end?.saturating_sub(offset)));
        let (id, host, client) =
            member.map_or((NOTHING, NOTHING, NOTHING), |m| (&m.member_id, &m.client_host, &m.client_id));
        let at = partition.partition.to_string();
        let (offset, end, lag) = (number(offset), number(end), number(lag));
        rows.push(to_row(&[group, &partition.topic, &at, &epoch, &offset, &end, &lag, id, host, client]));
    }
    Ok(rows)
}
