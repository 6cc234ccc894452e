//! `kafka-get-offsets`: prints the earliest or latest offsets of partitions, or those at a timestamp
//! (`org.apache.kafka.tools.GetOffsetShell`).

use std::{fmt::Write, ops::Range};

use lab_common::{id::TopicPartition, order::Order, pattern::Pattern, printable::printable, sorted::SortedSet};
use lab_protocol::wire::{
    api::ApiKey,
    error::ErrorCode,
    list_offsets::{EARLIEST, EARLIEST_LOCAL, EARLIEST_PENDING_UPLOAD, LATEST, LATEST_TIERED, MAX_TIMESTAMP},
};

use super::{
    Run, Spec,
    admin::{self, Leaders, OnPartitionError, Transport},
    cluster::{Cluster, Stop, failed},
    errors::default_message,
    flags::Flags,
    pattern::topic_filter,
    streams::Out,
};

pub(super) const GET_OFFSETS: Spec = Spec {
    name: "kafka-get-offsets",
    about: "Print the earliest or latest offsets of partitions, or those at a time",
    usage: "[--topic PATTERN [--partitions 0,1] | --topic-partitions TOPIC:0-3,...] [--time TIME]",
    flags: "topic= topic-partitions= partitions= time= exclude-internal-topics",
    run: Run::Asks(run),
    format_error: |error, _| format!("Error occurred: {}", error.text),
};

/// The special timestamps of ListOffsets, each as (timestamp, name for `--time`, first API version that supports it).
const TIMES: [(i64, &str, i16); 6] = [
    (LATEST, "latest", 0),
    (EARLIEST, "earliest", 0),
    (MAX_TIMESTAMP, "max-timestamp", 7),
    (EARLIEST_LOCAL, "earliest-local", 8),
    (LATEST_TIERED, "latest-tiered", 9),
    (EARLIEST_PENDING_UPLOAD, "earliest-pending-upload", 11),
];

const ALL_PARTITIONS: Range<i64> = 0..i64::MAX;

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let text = flags.value("time").unwrap_or("latest");
    let named = TIMES.iter().find(|(_, name, _)| *name == text).map(|(time, ..)| *time);
    let Some(time) = named.or(text.parse().ok()).filter(|time| *time >= -(TIMES.len() as i64)) else {
        return failed(format!(
            "Malformed time argument {text}. Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or \
             earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified long format timestamp"
        ));
    };
    if flags.has("topic-partitions") {
        for other in ["topic", "partitions"] {
            if flags.has(other) {
                return failed("--topic-partitions cannot be used with --topic or --partitions");
            }
        }
    }
    let partitions = partitions(flags, cluster)?;
    if partitions.is_empty() {
        return failed("Could not match any topic-partitions with the specified filters");
    }
    let leaders: Leaders = partitions.iter().filter(|(_, leader)| *leader >= 0).cloned().collect();
    check_support(cluster, &leaders, time)?;
    let offsets = admin::list_offsets(cluster, &leaders, time, OnPartitionError::Fail)?;
    for (partition, leader) in partitions {
        let topic = printable(&partition.topic);
        if leader < 0 {
            let why = default_message(ErrorCode::LeaderNotAvailable);
            out.error(&format!("Skip getting offsets for topic-partition {topic}-{}: {why}", partition.partition));
        } else if let Some(offset @ 0..) = offsets.get(&partition) {
            writeln!(out, "{topic}:{}:{offset}", partition.partition)?;
        }
    }
    Ok(())
}

/// Returns the sorted partitions that the flags select, each with its leader's broker ID, which is negative if it has
/// no leader.
fn partitions(flags: &Flags, cluster: &mut Cluster<'_, '_>) -> Result<Vec<(TopicPartition, i32)>, Stop> {
    let rules = rules(flags)?;
    let metadata = cluster.metadata("listTopics", None)?;
    let mut all = Vec::new();
    for topic in metadata.topics.iter().filter(|t| !(t.is_internal && flags.has("exclude-internal-topics"))) {
        let name = topic.name.as_deref().unwrap_or_default();
        let ranges: Vec<_> = rules.iter().filter(|(topics, _)| topics.matches(name)).map(|(_, range)| range).collect();
        let requested =
            topic.partitions.iter().filter(|p| ranges.iter().any(|r| r.contains(&i64::from(p.partition_index))));
        all.extend(requested.map(|p| (TopicPartition::new(name, p.partition_index), p.leader_id)));
    }
    all.order_by(Ord::cmp);
    Ok(all)
}

/// Parses `--topic-partitions`, or `--topic` and `--partitions`, into pairs of a topic pattern and a range of partition
/// numbers. A partition is selected if any pair matches it.
fn rules(flags: &Flags) -> Result<Vec<(Pattern, Range<i64>)>, Stop> {
    let mut rules = Vec::new();
    if let Some(list) = flags.value("topic-partitions") {
        for rule in list.split(',') {
            let (topics, part) = rule.split_once(':').unwrap_or((rule, ""));
            let Some(range) = range(part) else { return failed(format!("Invalid rule specification: {rule}")) };
            rules.push((topic_filter(if topics.is_empty() { ".*" } else { topics })?, range));
        }
        return Ok(rules);
    }
    let topics = topic_filter(flags.value("topic").unwrap_or(".*"))?;
    let list = flags.value("partitions").unwrap_or_default();
    for part in list.split(',').filter(|part| !part.is_empty() || list.is_empty()) {
        let Some(range) = range(part).filter(|_| !part.starts_with('-')) else {
            return failed(format!(
                "--partitions expects a comma separated list of numeric partition ids, but received: {list}"
            ));
        };
        rules.push((topics.clone(), range));
    }
    Ok(rules)
}

/// Parses a partition selector of `kafka-get-offsets` into a range of partition numbers. `3` selects one partition and
/// `0-3` selects 0, 1 and 2. An omitted bound, as in `2-`, is unlimited, and empty text selects all partitions. Returns
/// `None` if the text is malformed.
fn range(text: &str) -> Option<Range<i64>> {
    let bound = |text: &str, open| if text.is_empty() { Some(open) } else { text.parse::<u32>().ok().map(i64::from) };
    match text.trim().split_once('-') {
        Some((from, to)) => Some(bound(from, ALL_PARTITIONS.start)?..bound(to, ALL_PARTITIONS.end)?),
        None if text.is_empty() => Some(ALL_PARTITIONS),
        None => text.trim().parse::<u32>().ok().map(|index| i64::from(index)..i64::from(index) + 1),
    }
}

/// Fails if `timestamp` is a special value that one of `leaders` does not know, and would treat as a time.
fn check_support(cluster: &mut Cluster<'_, '_>, leaders: &Leaders, timestamp: i64) -> Result<(), Stop> {
    let Some((_, name, since)) = TIMES[2..].iter().find(|(time, ..)| *time == timestamp) else { return Ok(()) };
    for leader in leaders.values().copied().collect::<SortedSet<_>>() {
        if newest_version(cluster, leader)? < *since {
            return failed(format!("The node does not support --time {name}, which needs ListOffsets version {since}"));
        }
    }
    Ok(())
}

fn newest_version(cluster: &mut Cluster<'_, '_>, broker: i32) -> Result<i16, Stop> {
    let all = super::versions::api_versions(broker, cluster)?;
    Ok(all.iter().find(|api| api.api_key == ApiKey::ListOffsets.code()).map_or(0, |api| api.max_version))
}
