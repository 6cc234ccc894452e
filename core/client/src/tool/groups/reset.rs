//! `--reset-offsets`: changes the committed offsets of a group without active members.

use std::fmt::Write;

use lab_common::{
    id::TopicPartition,
    order::Order,
    printable::printable,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::command::OffsetReset;

use super::date::unix_ms;
use crate::tool::{
    admin::{
        self, AdminError, CommittedOffsets, LogRanges, Offsets, OffsetsFile, OnPartitionError, ResetTarget, Transport,
    },
    cluster::{Cluster, Stop, check, failed, misused},
    coordinator::Coordinators,
    errors::default_message,
    flags::Flags,
    format::Table,
    streams::Out,
};

/// The names of the flags that may be combined with `--reset-offsets`, separated by spaces.
pub(super) const FLAGS: &str = "group all-groups topic all-topics execute dry-run shift-by to-offset to-earliest to-current \
                                to-latest by-duration to-datetime from-file export timeout";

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
        "by-duration" => match OffsetReset::parse(&format!("by_duration:{text}")) {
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

/// The partitions of one group to reset, each with its target.
pub(in crate::tool) type Targets = Vec<(TopicPartition, ResetTarget)>;

/// The source of the new offsets.
pub(in crate::tool) enum Scenario {
    Target(ResetTarget),
    /// The offsets of each group in the file of `--from-file`.
    File(OffsetsFile),
}

impl Scenario {
    pub(in crate::tool) fn of(flags: &Flags, now_ms: i64) -> Result<Self, Stop> {
        let Some(path) = flags.value("from-file") else { return target(flags, now_ms).map(Self::Target) };
        flags.exclude("from-file", &TO)?;
        let file = OffsetsFile::parse(&flags.offsets_csv, only_group(flags));
        file.map(Self::File).or_else(|why| failed(format!("Invalid offsets in {path}: {why}")))
    }

    /// Returns the partitions to reset for `group`, each with its target. `named` holds the [`named_partitions`].
    pub(in crate::tool) fn targets(
        &self,
        flags: &Flags,
        group: &str,
        committed: &CommittedOffsets,
        named: &[TopicPartition],
    ) -> Result<Targets, Stop> {
        let offsets = match self {
            Self::Target(target) => {
                let partitions =
                    if flags.has("all-topics") { committed.keys().cloned().collect() } else { named.to_vec() };
                return Ok(partitions.into_iter().map(|partition| (partition, *target)).collect());
            }
            Self::File(file) => file.of(group).into_iter().flatten(),
        };
        // Kafka ignores `--topic` here, and would reset such a partition too.
        if let Some((other, _)) =
            offsets.clone().find(|(partition, _)| flags.has("topic") && named.binary_search(partition).is_err())
        {
            return failed(format!("The file has an offset for {other}, which --topic does not select"));
        }
        Ok(offsets.map(|(partition, offset)| (partition.clone(), ResetTarget::Offset(*offset))).collect())
    }
}

/// Returns the value of `--group`, if the command names exactly one.
pub(in crate::tool) fn only_group(flags: &Flags) -> Option<&str> {
    flags.value("group").filter(|_| flags.values("group").count() == 1)
}

pub(super) fn reset(
    flags: &Flags,
    groups: &[String],
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    let scenario = Scenario::of(flags, cluster.ctx.now.wall_ms)?;
    flags.at_most_one(&["execute", "dry-run"])?;
    flags.at_most_one(&["topic", "all-topics"])?;
    if !flags.has("topic") && !flags.has("all-topics") && !flags.has("from-file") {
        return misused("One of the reset scopes should be defined: --all-topics, --topic.");
    }
    if !flags.has("execute") && !flags.has("dry-run") {
        out.warn(
            "WARN: No action will be performed as the --execute option is missing. In version 5.0, this command will require \
             either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you are \
             scripting this command and want to keep the current default behavior without prompting.",
        );
    }
    let plans =
        cluster.each_batch(groups, move |groups, flags, cluster, out| plan(&scenario, groups, flags, cluster, out))?;
    let plans = plans.concat();
    if flags.has("execute") {
        cluster.each(plans.clone(), |(group, offsets), _, cluster, _| {
            Ok(admin::with_group_coordinator(cluster, group, |cluster, at| {
                admin::commit_offsets(cluster, group, at, offsets)
            })?)
        })?;
    }
    print(&plans, Table::new(&COLUMNS), flags, out)
}

/// Prints the new offsets of each group in `table`, or as a file for `--export`.
pub(in crate::tool) fn print(
    plans: &[(String, Offsets)],
    mut table: Table,
    flags: &Flags,
    out: &mut Out,
) -> Result<(), Stop> {
    let names_groups = only_group(flags).is_none();
    let mut exported = String::new();
    for (group, offsets) in plans {
        for (partition, offset) in offsets {
            table.push(&[group, &partition.topic, &partition.partition.to_string(), &offset.to_string()]);
            exported += &OffsetsFile::line(names_groups.then_some(group.as_str()), partition, *offset);
        }
    }
    Ok(if flags.has("export") { writeln!(out, "{exported}") } else { write!(out, "{table}") }?)
}

/// Returns the new offsets of each group in a batch, and reports the groups that cannot be reset.
fn plan(
    scenario: &Scenario,
    groups: &[String],
    flags: &Flags,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<Vec<(String, Offsets)>, Stop> {
    let groups = admin::strs(groups);
    let coordinators = Coordinators::find(&groups, cluster)?;
    let descriptions = coordinators.request(cluster, admin::describe_groups)?;
    let committed = coordinators.request(cluster, admin::committed_offsets_of)?;
    let mut inactive = Vec::new();
    for ((&group, description), committed) in groups.iter().zip(descriptions).zip(committed) {
        if matches!(scenario, Scenario::File(file) if file.of(group).is_none()) {
            out.error(&format!("\nError: No reset plan for group {} found", printable(group)));
            continue;
        }
        let description = match description {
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
        inactive.push((group, committed?));
    }
    if inactive.is_empty() {
        return Ok(Vec::new());
    }

    let named = named_partitions(flags, "consumer", cluster)?;
    let mut resets = Vec::new();
    for (group, committed) in &inactive {
        resets.push((scenario.targets(flags, group, committed, &named)?, committed));
    }
    Ok(inactive.iter().map(|(group, _)| (*group).to_owned()).zip(new_offsets(&resets, cluster)?).collect())
}

/// Returns the sorted partitions that the flags select. `--topic orders` selects a whole topic, and
/// `--topic orders:0,1` some of its partitions. For a streams group, the flag is `--input-topic`. `kind` is the kind of
/// group, for the error message.
pub(in crate::tool) fn named_partitions(
    flags: &Flags,
    kind: &str,
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<TopicPartition>, Stop> {
    let texts = flags.values("topic").chain(flags.values("input-topic"));
    let selections = Vec::from_iter(
        texts.map(|text| text.split_once(':').map_or((text, text, None), |(topic, only)| (text, topic, Some(only)))),
    );
    if selections.is_empty() {
        return Ok(Vec::new());
    }
    let names: SortedSet<&str> = selections.iter().map(|(_, topic, _)| *topic).collect();
    let metadata = cluster.metadata("describeTopics", Some(&Vec::from_iter(names)))?;
    let topics: SortedMap<_, _> = metadata.topics.iter().map(|topic| (topic.name.as_deref(), topic)).collect();

    let mut all = Vec::new();
    for (text, topic, only) in selections {
        let found = topics.get(&Some(topic));
        if let Some(code @ 1..) = found.map(|topic| topic.error_code) {
            let why = default_message(ErrorCode::from_code(code));
            return failed(format!("Executing {kind} group command failed due to {why}"));
        }
        let existing: SortedSet<i32> =
            found.iter().flat_map(|topic| &topic.partitions).map(|p| p.partition_index).collect();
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
    all.order_by(Ord::cmp);
    all.dedup();
    Ok(all)
}

/// Computes the new offsets of several groups, without committing them. Each of `resets` has a group's targets and its
/// current offsets. Fails if a partition has no leader, or if `--shift-by` finds no committed offset.
pub(in crate::tool) fn new_offsets(
    resets: &[(Targets, &CommittedOffsets)],
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<Offsets>, Stop> {
    let targets = resets.iter().flat_map(|(targets, _)| targets);
    let partitions = targets.clone().map(|(partition, _)| partition);
    let metadata = admin::metadata_of(cluster, "listOffsets", partitions.clone())?;
    metadata.topics.iter().try_for_each(|topic| check(topic.error_code, None))?;
    let known = admin::partitions_of(&metadata);
    if let Some(unknown) = partitions.clone().find(|it| !known.contains_key(&(it.topic.as_str(), it.partition))) {
        return failed(format!("The partition {unknown} does not exist"));
    }

    // The targets differ only in the offsets from a file, so any of them selects the queries.
    let target = targets.map(|(_, target)| *target).next().unwrap_or(ResetTarget::Current);
    let leaders = admin::leaders(&metadata, partitions);
    let ranges = LogRanges::list(cluster, &leaders, target, OnPartitionError::Fail)?;
    let new_offset = |(partition, target): &(TopicPartition, ResetTarget), committed| match (
        ranges.resolve(partition, *target, committed),
        target,
        leaders.contains_key(partition),
    ) {
        (Some(offset), _, true) => Ok((partition.clone(), offset)),
        (None, ResetTarget::Shift(_), true) => {
            failed(format!("Cannot shift offset for partition {partition} since there is no current committed offset"))
        }
        _ => failed(default_message(ErrorCode::LeaderNotAvailable)),
    };
    resets.iter().map(|(targets, committed)| targets.iter().map(|it| new_offset(it, committed)).collect()).collect()
}
