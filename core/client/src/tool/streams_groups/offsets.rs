//! `--reset-offsets` and `--delete-offsets`: change the committed offsets of a streams group without members.

use std::fmt::Write;

use lab_common::{
    id::TopicPartition,
    printable::printable,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{error::ErrorCode, streams_group_describe::DescribedGroup};

use super::{description, internal_topics, subtopologies};
use crate::tool::{
    admin::{self, CommittedOffsets, Offsets, ResetTarget},
    cluster::{Cluster, Stop, ToolError, misused},
    errors::exception,
    flags::Flags,
    format::Table,
    groups::{
        request_offset_deletion,
        reset::{Scenario, named_partitions, new_offsets, only_group, print},
    },
    streams::Out,
};

/// The names of the flags that may be combined with `--reset-offsets`.
pub(super) const RESET_FLAGS: &str = "group all-groups input-topic all-input-topics execute dry-run shift-by to-offset \
                                      to-earliest to-current to-latest by-duration to-datetime from-file export \
                                      delete-internal-topic delete-all-internal-topics timeout";

/// `StreamsGroupCommandOptions.checkArgs`.
pub(super) fn check_reset_flags(flags: &Flags) -> Result<(), Stop> {
    flags.at_most_one(&["delete-all-internal-topics", "delete-internal-topic"])?;
    misused(match (flags.has("execute"), flags.has("dry-run")) {
        (true, true) => "Option [reset-offsets] only accepts one of [execute] and [dry-run]",
        (false, false) => "Option [reset-offsets] takes the option: [execute] or [dry-run]",
        (false, _) if flags.has("delete-all-internal-topics") => {
            "Option [delete-all-internal-topics] takes [execute] when [reset-offsets] is used."
        }
        (false, _) if flags.has("delete-internal-topic") => {
            "Option [delete-internal-topic] takes [execute] when [reset-offsets] is used."
        }
        _ if ["input-topic", "all-input-topics", "from-file"].iter().any(|flag| flags.has(flag)) => return Ok(()),
        _ => "One of the reset scopes should be defined: --all-input-topics, --input-topic.",
    })
}

pub(super) fn reset(
    flags: &Flags,
    groups: &SortedSet<String>,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    let scenario = Scenario::of(flags, cluster.ctx.now.wall_ms)?;
    let plans = cluster.each(groups.clone(), move |id, flags, cluster, out| {
        Ok(reset_group(id, &scenario, flags, cluster, out)?.map(|offsets| (id.clone(), offsets)))
    })?;
    let table = Table::new(&[("GROUP", 30), ("TOPIC", 30), ("PARTITION", 10), ("NEW-OFFSET", 0)]);
    print(&Vec::from_iter(plans.into_iter().flatten()), table, flags, out)
}

/// Returns the new offsets of the group `id`, or `None` after reporting why it is skipped.
fn reset_group(
    id: &str,
    scenario: &Scenario,
    flags: &Flags,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<Option<Offsets>, Stop> {
    let (group, name) = (description(id, cluster)?, printable(id));
    if !matches!(group.group_state.as_str(), "Empty" | "Dead") {
        let state = printable(&group.group_state);
        out.error(&format!(
            "\nError: Assignments can only be reset if the group '{name}' is inactive, but the current state is {state}."
        ));
        return Ok(None);
    }
    let committed = committed_offsets(id, cluster)?;
    let targets = match targets(flags, scenario, (&group, &committed), cluster)? {
        Ok(targets) => targets,
        Err(why) => {
            out.error(&format!("\nError: {why}"));
            return Ok(None);
        }
    };

    let topics = internal_topics::selected(flags, &group, out)?;
    let offsets = new_offsets(&[(targets, &committed)], cluster)?.remove(0);
    if flags.has("execute") {
        admin::with_group_coordinator(cluster, id, |cluster, at| admin::commit_offsets(cluster, id, at, &offsets))?;
        if let Some((_, error)) = internal_topics::delete(&topics, cluster)?.first() {
            let why = match error.code {
                ErrorCode::UnknownTopicOrPartition => "because the topics do not exist.".into(),
                _ => format!("due to {}", exception(error)),
            };
            out.error(&format!("\nError: Deleting internal topics for group '{name}' failed {why}"));
        }
    }
    Ok(Some(offsets))
}

/// The partitions of one group to reset, each with its target, or the reason why that group is skipped.
type Targets = Result<Vec<(TopicPartition, ResetTarget)>, String>;

fn targets(
    flags: &Flags,
    scenario: &Scenario,
    (group, committed): (&DescribedGroup, &CommittedOffsets),
    cluster: &mut Cluster<'_, '_>,
) -> Result<Targets, Stop> {
    let (named, name) = (named_partitions(flags, "streams", cluster)?, printable(&group.group_id));
    Ok(match scenario {
        _ if named.iter().any(|partition| !committed.contains_key(partition)) => {
            Err(format!("One or more topics are not part of the group '{name}'."))
        }
        Scenario::Target(target) => {
            let partitions = if flags.has("all-input-topics") { inputs(group, committed) } else { named };
            Ok(partitions.into_iter().map(|partition| (partition, *target)).collect())
        }
        Scenario::File(file) => match file.of(&group.group_id) {
            None => Err(format!("No reset plan for group {name} found")),
            Some(offsets) => match offsets
                .keys()
                .find(|it| flags.has("input-topic") && named.binary_search(it).is_err())
            {
                Some(other) => Err(format!("The file has an offset for {other}, which --input-topic does not select")),
                None => Ok(offsets.iter().map(|(it, offset)| (it.clone(), ResetTarget::Offset(*offset))).collect()),
            },
        },
    })
}

fn committed_offsets(group: &str, cluster: &mut Cluster<'_, '_>) -> Result<CommittedOffsets, Stop> {
    Ok(admin::with_group_coordinator(cluster, group, |cluster, at| admin::committed_offsets(cluster, group, at))?)
}

/// Returns the partitions of the group's source topics that have a committed offset.
fn inputs(group: &DescribedGroup, committed: &CommittedOffsets) -> Vec<TopicPartition> {
    let is_input =
        |name: &&TopicPartition| subtopologies(group).iter().any(|it| it.source_topics.contains(&name.topic));
    committed.keys().filter(is_input).cloned().collect()
}

pub(super) fn delete(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    if !flags.has("group") || !(flags.has("input-topic") || flags.has("all-input-topics")) {
        return misused(
            "Option [delete-offsets] takes the [group] and one of these options: [all-input-topics], [input-topic]",
        );
    }
    let Some(id) = only_group(flags) else {
        let groups = flags.values("group").collect::<Vec<_>>().join(", ");
        return misused(format!("Option [delete-offsets] supports only one [group] at a time, but found: [{groups}]"));
    };
    // OffsetDelete applies to a consumer group too, so the description also checks the type.
    let group = description(id, cluster)?;
    let partitions = match flags.has("all-input-topics") {
        true => inputs(&group, &committed_offsets(id, cluster)?),
        false => named_partitions(flags, "streams", cluster)?,
    };
    let response = request_offset_deletion(id, &partitions, cluster)?;
    let mut table = Table::new(&[("TOPIC", 15), ("PARTITION", 10), ("STATUS", 0)]);
    let mut codes = SortedMap::new();
    for topic in &response.topics {
        codes.extend(topic.partitions.iter().map(|it| ((&topic.name, it.partition_index), it.error_code)));
    }
    let mut has_error = false;
    for name in &partitions {
        let own = codes.get(&(&name.topic, name.partition)).copied().into_iter();
        let error = own.chain([response.error_code]).find(|code| *code != 0).map(|code| ToolError::new(code, None));
        has_error |= error.is_some();
        let status = error.map_or_else(|| "Successful".into(), |error| format!("Error: {}", exception(&error)));
        table.push(&[&name.topic, &name.partition.to_string(), &status]);
    }
    match response.error_code {
        0 if has_error => out.error("\nError: Encountered some partition-level error, see the follow-up details."),
        0 => writeln!(out, "Request succeeded for deleting offsets from group {}.", printable(id))?,
        code => out.error(&format!("\nError: {}", ToolError::new(code, None).text)),
    }
    Ok(write!(out, "{table}")?)
}
