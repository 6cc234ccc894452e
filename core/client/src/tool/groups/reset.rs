//! `--reset-offsets`: changes the committed offsets of a group without active members.

use std::fmt::Write;

use lab_common::{id::TopicPartition, printable::printable};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::command::OffsetReset;

use super::date::unix_ms;
use crate::tool::{
    admin::{self, AdminError, CommittedOffsets, Offsets, OnPartitionError, ResetTarget, Transport, first},
    cluster::{Cluster, Stop, failed, misused},
    coordinator::coordinator_of_group,
    errors::default_message,
    flags::Flags,
    format::Table,
    streams::Out,
};

/// The names of the flags that may be combined with `--reset-offsets`, separated by spaces.
pub(super) const FLAGS: &str = "group all-groups topic all-topics execute dry-run shift-by to-offset to-earliest to-current \
                                to-latest by-duration to-datetime timeout";

pub(in crate::tool) const COLUMNS: [(&str, usize); 4] =
    [("GROUP", 15), ("TOPIC", 15), ("PARTITION", 10), ("NEW-OFFSET", 0)];

const TO: [&str; 7] = ["shift-by", "to-offset", "to-earliest", "to-current", "to-latest", "by-duration", "to-datetime"];

/// Parses the flag that selects the new offsets, such as `--to-earliest`.
pub(in crate::tool) fn target(flags: &Flags, now_ms: i64) -> Result<ResetTarget, Stop> {
    flags.at_most_one(&TO)?;
    let Some(flag) = TO.into_iter().find(|to| flags.has(to)) else {
        return misused(
            "Option '[reset-offsets]' requires one of the following scenarios: [[shift-by], [to-offset], [to-earliest], \
             [to-current], [to-latest], [by-duration], [to-datetime], [from-file]]",
        );
    };
    let text = flags.value(flag).unwrap_or_default();
    Ok(match flag {
        "shift-by" => ResetTarget::Shift(flags.number(flag)?.unwrap_or_default()),
        "to-offset" => ResetTarget::Offset(flags.number(flag)?.unwrap_or_default()),
        "to-earliest" => ResetTarget::Earliest,
        "to-latest" => ResetTarget::Latest,
        "to-current" => ResetTarget::Current,
        "by-duration" => match OffsetReset::parse(&format!("by_duration:{}", text.to_ascii_uppercase())) {
            Some(OffsetReset::ByDuration(ms)) => ResetTarget::Time(now_ms.saturating_sub_unsigned(ms).max(0)),
            _ => return failed(format!("Unparseable duration: \"{text}\". The format is PnDTnHnMnS, as in PT1H30M.")),
        },
        _ => match unix_ms(text) {
            Some(time) => ResetTarget::Time(time),
            None => {
                return failed(format!(
                    "Unparseable date: \"{text}\". Give an existing date as YYYY-MM-DDThh:mm:ss.sss."
                ));
            }
        },
    })
}

pub(super) fn reset(
    flags: &Flags,
    groups: &[String],
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    let target = target(flags, cluster.ctx.now.wall_ms)?;
    flags.at_most_one(&["execute", "dry-run"])?;
    flags.at_most_one(&["topic", "all-topics"])?;
    if !flags.has("topic") && !flags.has("all-topics") {
        return misused("One of the reset scopes should be defined: --all-topics, --topic.");
    }
    if !flags.has("execute") && !flags.has("dry-run") {
        out.warn(
            "WARN: No action will be performed as the --execute option is missing. In version 5.0, this command will require \
             either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you are \
             scripting this command and want to keep the current default behavior without prompting.",
        );
    }
    let mut table = Table::new(&COLUMNS);
    for group in groups {
        let coordinator = coordinator_of_group(group, cluster)?.node_id;
        let description = match admin::describe_group(cluster, group, coordinator) {
            // Offsets can be committed for a group that does not exist yet.
            Err(AdminError::Rejected { code, .. }) if code == ErrorCode::GroupIdNotFound.code() => None,
            description => Some(description?),
        };
        if let Some(active) = description.filter(|description| !description.is_inactive()) {
            let (group, state) = (printable(group), printable(&active.state));
            out.error(&format!(
                "\nError: Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}."
            ));
            continue;
        }
        let committed = admin::committed_offsets(cluster, group, coordinator)?;
        let mut offsets = Offsets::new();
        let partitions = match flags.has("all-topics") {
            true => committed.keys().cloned().collect(),
            false => named_partitions(flags, "consumer", cluster)?,
        };
        for partition in partitions {
            let offset = new_offset(target, &partition, &committed, cluster)?;
            table.push(&[group, &partition.topic, &partition.partition.to_string(), &offset.to_string()]);
            offsets.insert(partition, offset);
        }
        if flags.has("execute") {
            admin::with_group_coordinator(cluster, group, |cluster, coordinator| {
                admin::commit_offsets(cluster, group, coordinator, &offsets)
            })?;
        }
    }
    Ok(write!(out, "{table}")?)
}

/// Returns the sorted partitions that the flags select. `--topic orders` selects a whole topic, and
/// `--topic orders:0,1` some of its partitions. `kind` is the kind of group, for the error message.
pub(in crate::tool) fn named_partitions(
    flags: &Flags,
    kind: &str,
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<TopicPartition>, Stop> {
    let mut all = Vec::new();
    for text in flags.values("topic") {
        let (topic, only) = text.split_once(':').map_or((text, None), |(topic, only)| (topic, Some(only)));
        let topics = admin::describe_topics(cluster, Some(&[topic]))?;
        if let code @ 1.. = first(&topics, |topic| topic.error_code) {
            let why = default_message(ErrorCode::from_code(code));
            return failed(format!("Executing {kind} group command failed due to {why}"));
        }
        let existing: Vec<i32> = topics.iter().flat_map(|topic| &topic.partitions).map(|p| p.partition_index).collect();
        let Some(only) = only else {
            all.extend(existing.iter().map(|&index| TopicPartition::new(topic, index)));
            continue;
        };
        for one in only.split(',') {
            match one.trim().parse() {
                Ok(index) if existing.contains(&index) => all.push(TopicPartition::new(topic, index)),
                Ok(index) => return failed(format!("The partition {topic}-{index} does not exist")),
                Err(_) => return misused(format!("Invalid partition '{one}' specified in topic arg '{text}'")),
            }
        }
    }
    all.sort();
    all.dedup();
    Ok(all)
}

/// Computes the offset to which the group would be reset in `partition`, without committing it. `committed` holds the
/// group's current offsets. Fails if the partition has no leader, or if `--shift-by` finds no committed offset.
pub(in crate::tool) fn new_offset(
    target: ResetTarget,
    partition: &TopicPartition,
    committed: &CommittedOffsets,
    cluster: &mut Cluster<'_, '_>,
) -> Result<i64, Stop> {
    let leaders = admin::leaders(&cluster.metadata("listOffsets", Some(&[&partition.topic]))?, [partition]);
    let mut plan = admin::plan_reset(cluster, [partition], &leaders, committed, target, OnPartitionError::Fail)?;
    match (plan.remove(partition), target, leaders.contains_key(partition)) {
        (Some(offset), _, true) => Ok(offset),
        (None, ResetTarget::Shift(_), true) => {
            failed(format!("Cannot shift offset for partition {partition} since there is no current committed offset"))
        }
        _ => failed(default_message(ErrorCode::LeaderNotAvailable)),
    }
}
