//! `--reset-offsets`: changes the committed offsets of a group without active members.

use super::{Committed, committed, date::unix_ms, describe::table, describe_group};
use crate::tool::{
    cluster::{Cluster, Destination, Stop, check, failed, misused},
    coordinator::coordinator_of_group,
    errors::default_message,
    flags::Flags,
    offsets::{EARLIEST, LATEST, offset},
    streams::Out,
    topics::first,
};
use lab_common::{id::TopicPartition, printable::printable};
use lab_protocol::wire::{
    error::ErrorCode,
    offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic},
};
use lab_runtime::command::OffsetReset;

/// The flags that `--reset-offsets` uses.
pub(super) const FLAGS: &str = "group all-groups topic all-topics execute dry-run shift-by to-offset to-earliest to-current \
                                to-latest by-duration to-datetime";

const TO: [&str; 7] = ["shift-by", "to-offset", "to-earliest", "to-current", "to-latest", "by-duration", "to-datetime"];

/// The position to which offsets are reset.
#[derive(Clone, Copy)]
enum Target {
    Offset(i64),
    Shift(i64),
    /// Unix milliseconds.
    Time(i64),
    Current,
}

fn target(flags: &Flags, now_ms: i64) -> Result<Target, Stop> {
    flags.at_most_one(&TO)?;
    let Some(flag) = TO.into_iter().find(|to| flags.has(to)) else {
        return misused(
            "Option '[reset-offsets]' requires one of the following scenarios: [[shift-by], [to-offset], [to-earliest], \
             [to-current], [to-latest], [by-duration], [to-datetime], [from-file]]",
        );
    };
    let text = flags.value(flag).unwrap_or_default();
    Ok(match flag {
        "shift-by" => Target::Shift(flags.number(flag)?.unwrap_or_default()),
        "to-offset" => Target::Offset(flags.number(flag)?.unwrap_or_default()),
        "to-earliest" => Target::Offset(0),
        "to-latest" => Target::Offset(i64::MAX),
        "to-current" => Target::Current,
        "by-duration" => match OffsetReset::parse(&format!("by_duration:{}", text.to_ascii_uppercase())) {
            Some(OffsetReset::ByDuration(ms)) => Target::Time(now_ms.saturating_sub_unsigned(ms).max(0)),
            _ => return failed(format!("Unparseable duration: \"{text}\". The format is PnDTnHnMnS, as in PT1H30M.")),
        },
        _ => match unix_ms(text) {
            Some(time) => Target::Time(time),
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
    let mut rows = vec![["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"].map(str::to_owned).to_vec()];
    for group in groups {
        let at = coordinator_of_group(group, cluster)?.node_id;
        let state = match describe_group(group, at, cluster) {
            // Offsets can be committed for a group that does not exist yet.
            Err(Stop::Failed(refusal)) if refusal.code == ErrorCode::GroupIdNotFound => "Dead".into(),
            about => about?.group_state,
        };
        if !matches!(state.as_str(), "Empty" | "Dead") {
            let (group, state) = (printable(group), printable(&state));
            out.error(&format!(
                "\nError: Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}."
            ));
            continue;
        }
        let committed = committed(group, at, cluster)?;
        let mut offsets = Vec::new();
        for partition in selected_partitions(flags, &committed, cluster)? {
            let now = committed.iter().find(|(of, _)| *of == partition).map(|(_, (offset, _))| *offset);
            let offset = new_offset(target, &partition, now, cluster)?;
            rows.push(vec![
                group.clone(),
                partition.topic.clone(),
                partition.partition.to_string(),
                offset.to_string(),
            ]);
            offsets.push((partition, offset));
        }
        if flags.has("execute") {
            commit(group, at, &offsets, cluster)?;
            cluster.checkpoint();
        }
    }
    table(out, &[15, 15, 10, 0], &rows)
}

/// Returns the selected partitions: `--topic orders`, `--topic orders:0,1`, or all that have a committed offset.
pub(super) fn selected_partitions(
    flags: &Flags,
    committed: &[(TopicPartition, Committed)],
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<TopicPartition>, Stop> {
    if flags.has("all-topics") {
        return Ok(committed.iter().map(|(partition, _)| partition.clone()).collect());
    }
    let mut all = Vec::new();
    for text in flags.values("topic") {
        let (topic, only) = text.split_once(':').map_or((text, None), |(topic, only)| (topic, Some(only)));
        let metadata = cluster.metadata("describeTopics", Some(&[topic]))?;
        if let code @ 1.. = first(&metadata.topics, |topic| topic.error_code) {
            let why = default_message(ErrorCode::from_code(code));
            return failed(format!("Executing consumer group command failed due to {why}"));
        }
        let existing: Vec<i32> =
            metadata.topics.iter().flat_map(|topic| &topic.partitions).map(|p| p.partition_index).collect();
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

fn new_offset(
    target: Target,
    partition: &TopicPartition,
    committed: Option<i64>,
    cluster: &mut Cluster<'_, '_>,
) -> Result<i64, Stop> {
    let metadata = cluster.metadata("listOffsets", Some(&[&partition.topic]))?;
    let mut all = metadata.topics.iter().flat_map(|topic| &topic.partitions);
    let leader = all.find(|p| p.partition_index == partition.partition).map_or(-1, |p| p.leader_id);
    if leader < 0 {
        return failed(default_message(ErrorCode::LeaderNotAvailable));
    }
    let (begin, end) = (offset(cluster, partition, leader, EARLIEST)?, offset(cluster, partition, leader, LATEST)?);
    let wanted = match (target, committed) {
        (Target::Offset(offset), _) => offset,
        (Target::Shift(by), Some(committed)) => committed.saturating_add(by),
        (Target::Shift(_), None) => {
            return failed(format!(
                "Cannot shift offset for partition {partition} since there is no current committed offset"
            ));
        }
        (Target::Time(time), _) => Some(offset(cluster, partition, leader, time)?).filter(|at| *at >= 0).unwrap_or(end),
        (Target::Current, _) => committed.unwrap_or(end),
    };
    // Kafka's tool also clamps an out-of-range offset, and logs a warning.
    Ok(wanted.min(end).max(begin))
}

fn commit(
    group: &str,
    coordinator: i32,
    offsets: &[(TopicPartition, i64)],
    cluster: &mut Cluster<'_, '_>,
) -> Result<(), Stop> {
    let topic = |(partition, offset): &(TopicPartition, i64)| OffsetCommitRequestTopic {
        name: partition.topic.clone(),
        partitions: vec![OffsetCommitRequestPartition {
            partition_index: partition.partition,
            committed_offset: *offset,
            committed_metadata: Some(String::new()),
            ..Default::default()
        }],
        ..Default::default()
    };
    let topics = offsets.iter().map(topic).collect();
    let request = OffsetCommitRequest { group_id: group.into(), topics, ..Default::default() };
    // From version 10, topics are identified by ID instead of by name.
    let answer = cluster.request_with(
        9,
        "alterConsumerGroupOffsets",
        Destination::Broker(coordinator),
        |_| request,
        |answer| first(&answer.topics, |topic| first(&topic.partitions, |p| p.error_code)),
    )?;
    answer.topics.iter().flat_map(|topic| &topic.partitions).try_for_each(|p| check(p.error_code, None))
}
