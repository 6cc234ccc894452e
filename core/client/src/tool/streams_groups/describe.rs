//! `--describe`: the offsets of a streams group's active tasks, its members, or its state.

use std::fmt::Write;

use lab_common::{id::TopicPartition, printable::printable, sorted::SortedSet};
use lab_protocol::wire::{
    find_coordinator::Coordinator,
    streams_group_describe::{Assignment, DescribedGroup},
};

use super::{description, print, subtopologies};
use crate::tool::{
    admin::{self, EARLIEST, LATEST, OnPartitionError, Transport},
    cluster::{Cluster, Stop, misused},
    coordinator::coordinator_of_group,
    flags::Flags,
    format::{Table, cell},
    streams::Out,
    topics::ids,
};

/// The columns that appear only with `--verbose`.
const VERBOSE: [&str; 8] = [
    "CURRENT-OFFSET",
    "LEADER-EPOCH",
    "LOG-END-OFFSET",
    "GROUP-EPOCH",
    "TARGET-ASSIGNMENT-EPOCH",
    "TOPOLOGY-EPOCH",
    "MEMBER-PROTOCOL",
    "MEMBER-EPOCH",
];

pub(super) fn check_flags(flags: &Flags) -> Result<(), Stop> {
    if flags.at_most_one(&["members", "offsets", "state"]).is_err() {
        return misused(
            "Option [describe] takes at most one of these options: [members], [offsets], [state], [topology]",
        );
    }
    if flags.value("state").is_some_and(|state| !state.is_empty()) {
        return misused("Option [describe] does not take a value for [state]");
    }
    Ok(())
}

pub(super) fn describe(flags: &Flags, id: &str, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let (group, is_verbose) = (description(id, cluster)?, flags.has("verbose"));
    let table = if flags.has("state") {
        if group.group_state == "Empty" {
            out.warn(&format!("\nError: Streams group '{}' has no active members.", printable(id)));
        }
        state(&group, &coordinator_of_group(id, cluster)?)
    } else if group.members.is_empty() {
        return Ok(());
    } else if flags.has("members") {
        members(&group, is_verbose)?
    } else {
        offsets(&group, cluster)?
    };
    print(&if is_verbose { table } else { table.without(&VERBOSE) }, out);
    Ok(())
}

fn offsets(group: &DescribedGroup, cluster: &mut Cluster<'_, '_>) -> Result<Table, Stop> {
    let mut partitions = SortedSet::new();
    for tasks in group.members.iter().flat_map(|member| &member.assignment.active_tasks) {
        for part in subtopologies(group).iter().filter(|it| it.subtopology_id == tasks.subtopology_id) {
            for topic in part.source_topics.iter().chain(part.repartition_source_topics.iter().map(|it| &it.name)) {
                partitions.extend(tasks.partitions.iter().map(|&index| TopicPartition::new(topic, index)));
            }
        }
    }
    let id = &group.group_id;
    let committed =
        admin::with_group_coordinator(cluster, id, |cluster, at| admin::committed_offsets(cluster, id, at))?;
    let topics = Vec::from_iter(partitions.iter().map(|it| it.topic.as_str()).collect::<SortedSet<_>>());
    let leaders = admin::leaders(&cluster.metadata("listOffsets", Some(&topics))?, &partitions);
    let starts = admin::list_offsets(cluster, &leaders, EARLIEST, OnPartitionError::Fail)?;
    let ends = admin::list_offsets(cluster, &leaders, LATEST, OnPartitionError::Fail)?;
    let mut table = Table::new(&[
        ("GROUP", 15),
        ("TOPIC", 15),
        ("PARTITION", 10),
        ("CURRENT-OFFSET", 15),
        ("LEADER-EPOCH", 15),
        ("LOG-END-OFFSET", 15),
        ("OFFSET-LAG", 0),
    ]);
    for name in &partitions {
        let (committed, end) = (committed.get(name), ends.get(name));
        let (offset, epoch) = (committed.map(|it| it.offset), committed.and_then(|it| it.leader_epoch));
        let lag = end.zip(offset.or(starts.get(name).copied())).map(|(end, from)| end.saturating_sub(from));
        table.push(&[
            id,
            &name.topic,
            &name.partition.to_string(),
            &cell(offset),
            &cell(epoch),
            &cell(end),
            &cell(lag),
        ]);
    }
    Ok(table)
}

fn state(group: &DescribedGroup, at: &Coordinator) -> Table {
    let mut table = Table::new(&[
        ("GROUP", 15),
        ("COORDINATOR (ID)", 25),
        ("ASSIGNOR", 15),
        ("STATE", 25),
        ("GROUP-EPOCH", 15),
        ("TARGET-ASSIGNMENT-EPOCH", 25),
        ("#MEMBERS", 0),
    ]);
    table.push(&[
        &group.group_id,
        &format!("{}:{} ({})", at.host, at.port, at.node_id),
        group.assignor_name.as_deref().unwrap_or_default(),
        &group.group_state,
        &group.group_epoch.to_string(),
        &group.assignment_epoch.to_string(),
        &group.members.len().to_string(),
    ]);
    table
}

fn members(group: &DescribedGroup, shows_target: bool) -> Result<Table, Stop> {
    let mut table = Table::new(&[
        ("GROUP", 15),
        ("TARGET-ASSIGNMENT-EPOCH", 25),
        // Kafka's tool prints no separator after this column.
        ("TOPOLOGY-EPOCH", 14),
        ("MEMBER", 15),
        ("MEMBER-PROTOCOL", 15),
        ("MEMBER-EPOCH", 15),
        ("PROCESS", 15),
        ("CLIENT-ID", 15),
        ("ASSIGNMENTS", 0),
    ]);
    for member in &group.members {
        let target = if shows_target { tasks("TARGET-", &member.target_assignment)? } else { String::new() };
        table.push(&[
            &group.group_id,
            &group.assignment_epoch.to_string(),
            &cell(group.topology.as_ref().map(|topology| topology.epoch)),
            &member.member_id,
            if member.is_classic { "classic" } else { "streams" },
            &member.member_epoch.to_string(),
            &member.process_id,
            &member.client_id,
            &(tasks("", &member.assignment)? + &target),
        ]);
    }
    Ok(table)
}

/// Formats an assignment as `ACTIVE: 0:[0,1]; STANDBY: 1:[2]; `, with `prefix` before each role.
fn tasks(prefix: &str, assignment: &Assignment) -> Result<String, Stop> {
    let Assignment { active_tasks, standby_tasks, warmup_tasks } = assignment;
    let mut text = String::new();
    for (role, tasks) in [("ACTIVE", active_tasks), ("STANDBY", standby_tasks), ("WARMUP", warmup_tasks)] {
        if !tasks.is_empty() {
            write!(text, "{prefix}{role}: ")?;
        }
        tasks.iter().try_for_each(|it| write!(text, "{}:[{}]; ", it.subtopology_id, ids(&it.partitions)))?;
    }
    Ok(text)
}
