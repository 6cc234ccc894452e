//! `groups list|describe|delete|reset-offsets`, on any Kafka cluster.

mod share;
mod trend;

use std::collections::{BTreeMap, BTreeSet};

use clap::Subcommand;
use lab_core::{
    command::OffsetReset,
    id::TopicPartition,
    metrics::LagStatus,
    tool::admin::{
        self, AdminError, CommittedOffset, CommittedOffsets, Destination, GroupDescription, LATEST, Leaders, Member,
        OnPartitionError, PartitionOffsets, ResetTarget, Transport, with_group_coordinator,
    },
    view::GroupType,
    wire::{error::ErrorCode, list_groups::ListGroupsRequest},
};
use serde_json::{Value, json};

use self::trend::Window;
use super::{Bootstrap, consume::offset, print};
use crate::{
    base::{
        clock::Clock,
        failure::{Failure, Outcome},
    },
    client::admin::{Connections, Target, kafka_error, no_result},
};

#[derive(Debug, Subcommand)]
pub(super) enum GroupsCommand {
    /// List all groups and their states
    List {
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show a group's members, offsets and lag
    Describe {
        /// Group ID
        group: String,
        /// Watch the lag for this long, and judge its trend: ok, warning, stalled or stopped
        #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..=3600))]
        trend: Option<u32>,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Delete a group that has no members, with its offsets
    Delete {
        /// Group ID
        group: String,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Reset the committed offsets, or a share group's start offsets. The group must have no members
    ResetOffsets {
        /// Group ID
        group: String,
        /// Where to reset to: earliest, latest, an offset, or @ and a timestamp in Unix milliseconds
        #[arg(long, value_parser = offset)]
        to: OffsetReset,
        /// Reset only this topic [default: all topics with committed offsets]
        #[arg(long)]
        topic: Option<String>,
        /// Show the new offsets without committing them
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
}

pub(super) fn run(command: GroupsCommand) -> Outcome {
    match command {
        GroupsCommand::List { bootstrap, json } => list(&bootstrap.target()?, json),
        GroupsCommand::Describe { group, trend, bootstrap, json } => {
            describe(&bootstrap.target()?, &group, trend, json)
        }
        GroupsCommand::Delete { group, bootstrap, json } => delete(&bootstrap.target()?, &group, json),
        GroupsCommand::ResetOffsets { group, to, topic, dry_run, bootstrap, json } => {
            reset(&bootstrap.target()?, &group, to, topic.as_deref(), dry_run, json)
        }
    }
}

fn connect(bootstrap: &Target) -> Connections {
    Connections::new(bootstrap).reporting(print::note)
}

fn list(bootstrap: &Target, as_json: bool) -> Outcome {
    // While a group moves, two brokers may list it.
    let groups = connect(bootstrap).retrying(admin::list_groups)?.into_iter();
    let groups: BTreeMap<_, _> = groups.map(|(g, at)| (g.group_id, (g.group_state, g.group_type, at))).collect();
    if as_json {
        let values = groups
            .iter()
            .map(|(id, (state, kind, at))| json!({ "group": id, "state": state, "type": kind, "coordinator": at }));
        print::json(&values.collect::<Vec<_>>());
    } else {
        let rows = groups.into_iter().map(|(id, (state, kind, at))| vec![id, state, kind, at.to_string()]);
        print::table(&["GROUP", "STATE", "TYPE", "COORDINATOR"], &rows.collect::<Vec<_>>());
    }
    Ok(())
}

fn describe(bootstrap: &Target, group_id: &str, trend: Option<u32>, as_json: bool) -> Outcome {
    let cluster = &mut connect(bootstrap);
    let existing = |cluster: &mut Connections, coordinator| {
        let not_found =
            || kafka_error(&format!("cannot describe group {group_id}"), ErrorCode::GroupIdNotFound as i16, None);
        described(cluster, group_id, coordinator)?.ok_or_else(not_found)
    };
    if trend.is_some() && with_group_coordinator(cluster, group_id, existing)?.group_type == GroupType::Share {
        return Err(Failure::usage(format!("--trend needs committed offsets, and {group_id} is a share group")));
    }
    let window = trend.map(|seconds| Window::sample(cluster, group_id, seconds)).transpose()?;
    // Both functions print only after their last request, so a retry prints nothing twice.
    with_group_coordinator(cluster, group_id, |cluster, coordinator| {
        let group = existing(cluster, coordinator)?;
        match group.group_type {
            GroupType::Share => share::describe(cluster, group_id, coordinator, &group, as_json),
            _ => describe_offsets(cluster, group_id, coordinator, &group, window.as_ref(), as_json),
        }
    })
}

fn describe_offsets(
    cluster: &mut Connections,
    group_id: &str,
    coordinator: i32,
    group: &GroupDescription,
    window: Option<&Window>,
    as_json: bool,
) -> Outcome {
    let trend = window.map(|window| window.seconds);
    let status = |name: &TopicPartition| window?.status(group, name).map(LagStatus::name);
    let worst = window.and_then(|window| window.worst(group)).map(LagStatus::name);
    let committed = admin::committed_offsets(cluster, group_id, coordinator)?;
    let offsets: BTreeMap<_, _> = group.offsets(&committed).into_iter().map(|row| (row.partition, row)).collect();
    let leaders = leaders(cluster, &offsets.keys().copied().cloned().collect())?;
    let ends = admin::list_offsets(cluster, &leaders, LATEST, OnPartitionError::Skip)?;
    let offsets = offsets.into_values().map(|row| PartitionOffsets { end: ends.get(row.partition).copied(), ..row });
    if as_json {
        let partitions = offsets.map(|row| {
            json!({
                "topic": row.partition.topic, "partition": row.partition.partition,
                "committed": row.committed.map(|committed| committed.offset), "log_end": row.end, "lag": row.lag(),
                "member": row.member.map(|m| &m.id), "client_id": row.member.map(|m| &m.client_id),
                "status": status(row.partition),
            })
        });
        let mut value = to_json(group_id, coordinator, group, &partitions.collect::<Vec<_>>());
        value["status"] = worst.into();
        print::json(&value);
        return Ok(());
    }
    print_heading(group_id, coordinator, group);
    if let Some(seconds) = trend {
        print::line(&format!("lag status over {seconds} s: {}", worst.unwrap_or("unknown")));
    }
    let rows = offsets.map(|row| {
        let partition = [row.partition.topic.clone(), row.partition.partition.to_string()];
        let numbers = [row.committed.map(|committed| committed.offset), row.end, row.lag()].map(number);
        let member = row.member.map_or(["-"; 3], |m| [&m.id, &m.host, &m.client_id].map(String::as_str));
        let status = trend.map(|_| status(row.partition).unwrap_or("-").to_owned());
        partition.into_iter().chain(numbers).chain(member.map(str::to_owned)).chain(status).collect()
    });
    let headings = ["TOPIC", "PARTITION", "COMMITTED", "LOG END", "LAG", "MEMBER", "HOST", "CLIENT", "STATUS"];
    print::table(&headings[..headings.len() - usize::from(trend.is_none())], &rows.collect::<Vec<Vec<String>>>());
    Ok(())
}

/// Returns the object that `groups describe --json` prints. `partitions` depends on the group's type.
fn to_json(group_id: &str, coordinator: i32, group: &GroupDescription, partitions: &[Value]) -> Value {
    let names = |partitions: &[TopicPartition]| partitions.iter().map(ToString::to_string).collect::<Vec<_>>();
    let member = |member: &Member| {
        let progress = member.progress.as_ref();
        json!({
            "id": member.id, "client_id": member.client_id, "assignment": names(&member.partitions),
            "epoch": progress.map(|progress| progress.epoch),
            "target_assignment": progress.map(|progress| names(&progress.target)),
        })
    };
    json!({
        "group": group_id, "state": group.state, "protocol": group.assignor, "coordinator": coordinator,
        "group_epoch": group.group_epoch, "assignment_epoch": group.assignment_epoch,
        "members": group.members.iter().map(member).collect::<Vec<_>>(), "partitions": partitions,
    })
}

fn print_heading(group_id: &str, coordinator: i32, group: &GroupDescription) {
    let (state, count) = (&group.state, group.members.len());
    let plural = if count == 1 { "" } else { "s" };
    let mut line = format!("group {group_id}: {state}, {count} member{plural}, coordinator broker {coordinator}");
    if !group.assignor.is_empty() {
        line += &format!(", assignor {}", group.assignor);
    }
    if let Some(epoch) = group.group_epoch {
        line += &format!(", type {}, group epoch {epoch}", group.group_type.name());
    }
    print::line(&line);
}

fn delete(bootstrap: &Target, group_id: &str, as_json: bool) -> Outcome {
    with_group_coordinator(&mut connect(bootstrap), group_id, |cluster, at| {
        admin::delete_group(cluster, group_id, at)
    })?;
    if as_json {
        print::json(&json!({ "deleted": group_id }));
    } else {
        print::line(&format!("deleted group {group_id}"));
    }
    Ok(())
}

fn reset(
    bootstrap: &Target,
    group_id: &str,
    to: OffsetReset,
    topic: Option<&str>,
    dry_run: bool,
    as_json: bool,
) -> Outcome {
    let (cluster, target) = (&mut connect(bootstrap), target(to)?);
    let (group, is_share, committed, offsets) = with_group_coordinator(cluster, group_id, |cluster, coordinator| {
        let group = described(cluster, group_id, coordinator)?;
        let is_share = group.as_ref().is_some_and(|group| group.group_type == GroupType::Share);
        let (mut partitions, committed) = current_offsets(cluster, group_id, coordinator, is_share)?;
        if let Some(topic) = topic {
            partitions = partitions_of(cluster, topic)?;
        }
        if partitions.is_empty() {
            let failure = Failure::new(format!("group {group_id} has no committed offsets"));
            return Err(failure.next("Name a topic with --topic."));
        }
        let leaders = leaders(cluster, &partitions)?;
        let offsets = admin::plan_reset(cluster, &partitions, &leaders, &committed, target, OnPartitionError::Skip)?;
        Ok((group, is_share, committed, offsets))
    })?;
    if let Some(active) = group.filter(|group| !group.is_inactive()) {
        return Err(Failure::new(format!(
            "group {group_id} is {}: offsets can be reset only while it has no members",
            active.state
        ))
        .next("Stop its consumers first; a killed consumer remains a member until its session times out."));
    }
    if !dry_run {
        let store = if is_share { admin::alter_share_offsets } else { admin::commit_offsets };
        with_group_coordinator(cluster, group_id, |cluster, at| store(cluster, group_id, at, &offsets))?;
    }
    let changes = offsets.iter().map(|(p, to)| (p, committed.get(p).map(|committed| committed.offset), to));
    if as_json {
        let values =
            changes.map(|(p, from, to)| json!({ "topic": p.topic, "partition": p.partition, "from": from, "to": to }));
        print::json(&json!({ "group": group_id, "dry_run": dry_run, "offsets": values.collect::<Vec<_>>() }));
    } else {
        let rows =
            changes.map(|(p, from, to)| vec![p.topic.clone(), p.partition.to_string(), number(from), to.to_string()]);
        let to = if dry_run { "WOULD BE" } else { "NOW" };
        print::table(&["TOPIC", "PARTITION", "BEFORE", to], &rows.collect::<Vec<_>>());
    }
    Ok(())
}

/// Returns the partitions for which a group has state, and its committed offsets or, for a share group, start offsets.
fn current_offsets(
    cluster: &mut Connections,
    group_id: &str,
    coordinator: i32,
    is_share: bool,
) -> Outcome<(BTreeSet<TopicPartition>, CommittedOffsets)> {
    if !is_share {
        let committed = admin::committed_offsets(cluster, group_id, coordinator)?;
        return Ok((committed.keys().cloned().collect(), committed));
    }
    let offsets = admin::share_offsets(cluster, group_id, coordinator)?;
    let starts = offsets.iter().filter_map(|(name, found)| {
        Some((name.clone(), CommittedOffset { offset: found.start_offset?, leader_epoch: found.leader_epoch }))
    });
    Ok((offsets.keys().cloned().collect(), starts.collect()))
}

fn target(to: OffsetReset) -> Outcome<ResetTarget> {
    Ok(match to {
        OffsetReset::Earliest => ResetTarget::Earliest,
        OffsetReset::Latest => ResetTarget::Latest,
        OffsetReset::Offset(offset) => ResetTarget::Offset(offset),
        OffsetReset::Timestamp(at) => ResetTarget::Time(at),
        OffsetReset::ByDuration(ms) => ResetTarget::Time(Clock::start().now().wall_ms.saturating_sub_unsigned(ms)),
        OffsetReset::None => return Err(Failure::new("cannot reset offsets to none")),
    })
}

fn number(number: Option<i64>) -> String {
    number.map_or("-".into(), |number| number.to_string())
}

/// Fetches a group's description from its coordinator, whose node ID is `coordinator`. Returns `None` if the group does
/// not exist. For a streams group, only the state is filled in.
fn described(cluster: &mut Connections, group_id: &str, coordinator: i32) -> Outcome<Option<GroupDescription>> {
    match admin::describe_group(cluster, group_id, coordinator) {
        Ok(group) if group.state == "Dead" => {}
        Err(AdminError::Rejected { code, .. }) if code == ErrorCode::GroupIdNotFound.code() => {}
        group => return Ok(Some(group?)),
    }
    // The group is not a consumer group, but ListGroups has groups of every type (KIP-1043).
    let (to, request) = (Destination::Broker(coordinator), ListGroupsRequest::default());
    let listed = cluster.request("listGroups", to, &request, |response| response.error_code)?.groups;
    let Some(listed) = listed.into_iter().find(|group| group.group_id == group_id) else { return Ok(None) };
    if listed.group_type.eq_ignore_ascii_case("share") {
        return Ok(Some(admin::describe_share_group(cluster, group_id, coordinator)?));
    }
    print::note(&format!("group {group_id} has type {}: its members are not shown", listed.group_type));
    Ok(Some(GroupDescription { state: listed.group_state, ..Default::default() }))
}

fn partitions_of(cluster: &mut Connections, topic: &str) -> Outcome<BTreeSet<TopicPartition>> {
    let found = admin::describe_topics(cluster, Some(&[topic]))?.pop().ok_or_else(|| no_result(Some("topic")))?;
    if found.error_code != 0 {
        return Err(kafka_error(&format!("cannot read topic {topic}"), found.error_code, None));
    }
    Ok(found.partitions.iter().map(|p| TopicPartition::new(topic, p.partition_index)).collect())
}

/// Looks up the leader of each of `partitions`. A partition whose leader is not a live broker is omitted.
fn leaders(cluster: &mut Connections, partitions: &BTreeSet<TopicPartition>) -> Outcome<Leaders> {
    let mut topics: Vec<&str> = partitions.iter().map(|partition| partition.topic.as_str()).collect();
    topics.dedup();
    let metadata = cluster.metadata("listOffsets", Some(&topics))?;
    let mut leaders = admin::leaders(&metadata, partitions);
    leaders.retain(|_, leader| metadata.brokers.iter().any(|broker| broker.node_id == *leader));
    Ok(leaders)
}
