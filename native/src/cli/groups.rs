//! The `groups` commands, on any Kafka cluster.

mod reset;
mod seek;
mod share;
mod trend;

use clap::Subcommand;
use lab_client::tool::admin::{
    self, GroupDescription, LATEST, Member, OnPartitionError, PartitionOffsets, Transport, with_group_coordinator,
};
use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    metrics::LagStatus,
    view::{GroupType, MemberTasks, TaskId},
};
use serde_json::{Value, json};

use self::trend::Window;
use super::{Bootstrap, print};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::{Connections, Target, kafka_error},
        groups::{find, leaders},
    },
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
    ResetOffsets(reset::ResetArgs),
    /// Like reset-offsets, with the options of `rpk group seek`
    Seek(seek::SeekArgs),
    /// Print the offsets of groups in the CSV format of kafka-consumer-groups
    ExportOffsets {
        /// Group IDs. With several, each line begins with its group
        #[arg(required = true, value_name = "GROUP")]
        groups: Vec<String>,
        #[command(flatten)]
        bootstrap: Bootstrap,
    },
    /// Reset the offsets of groups to those in a CSV file. The groups must have no members
    RestoreOffsets(reset::RestoreArgs),
}

pub(super) fn run(command: GroupsCommand) -> Outcome {
    match command {
        GroupsCommand::List { bootstrap, json } => list(&bootstrap.target()?, json),
        GroupsCommand::Describe { group, trend, bootstrap, json } => {
            describe(&bootstrap.target()?, &group, trend, json)
        }
        GroupsCommand::Delete { group, bootstrap, json } => delete(&bootstrap.target()?, &group, json),
        GroupsCommand::ResetOffsets(args) => reset::reset(&args),
        GroupsCommand::Seek(args) => seek::run(&args),
        GroupsCommand::ExportOffsets { groups, bootstrap } => reset::export(&bootstrap, &groups),
        GroupsCommand::RestoreOffsets(args) => reset::restore(&args),
    }
}

fn connect(bootstrap: &Target) -> Connections {
    Connections::new(bootstrap).reporting(print::note)
}

fn list(bootstrap: &Target, as_json: bool) -> Outcome {
    // While a group moves, two brokers may list it.
    let groups = connect(bootstrap).retrying(admin::list_groups)?.into_iter();
    let groups: SortedMap<_, _> = groups.map(|(g, at)| (g.group_id, (g.group_state, g.group_type, at))).collect();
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
        find(cluster, group_id, coordinator)?.ok_or_else(not_found)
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
    let offsets: SortedMap<_, _> = group.offsets(&committed).into_iter().map(|row| (row.partition, row)).collect();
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
    print_tasks(group);
    Ok(())
}

/// Prints a table of the members' tasks, if the group is a streams group with members.
fn print_tasks(group: &GroupDescription) {
    let list = |tasks: &[TaskId]| if tasks.is_empty() { "-".into() } else { names(tasks).join(",") };
    let row = |member: &Member| {
        let MemberTasks { process_id, assigned, .. } = member.tasks.as_ref()?;
        Some(vec![member.id.clone(), process_id.clone(), list(&assigned.active), list(&assigned.standby)])
    };
    let rows: Vec<_> = group.members.iter().filter_map(row).collect();
    if !rows.is_empty() {
        print::line("");
        print::table(&["MEMBER", "PROCESS", "ACTIVE TASKS", "STANDBY TASKS"], &rows);
    }
}

fn names(items: &[impl ToString]) -> Vec<String> {
    items.iter().map(ToString::to_string).collect()
}

/// Returns the object that `groups describe --json` prints. `partitions` depends on the group's type.
fn to_json(group_id: &str, coordinator: i32, group: &GroupDescription, partitions: &[Value]) -> Value {
    let member = |member: &Member| {
        let progress = member.progress.as_ref();
        let mut value = json!({
            "id": member.id, "client_id": member.client_id, "assignment": names(&member.partitions),
            "epoch": progress.map(|progress| progress.epoch),
            "target_assignment": progress.map(|progress| names(&progress.target)),
        });
        if let Some(MemberTasks { process_id, assigned, .. }) = &member.tasks {
            value["process_id"] = process_id.as_str().into();
            value["active_tasks"] = names(&assigned.active).into();
            value["standby_tasks"] = names(&assigned.standby).into();
        }
        value
    };
    json!({
        "group": group_id, "state": group.state, "protocol": group.assignor, "coordinator": coordinator,
        "group_epoch": group.group_epoch, "assignment_epoch": group.assignment_epoch,
        "members": group.members.iter().map(member).collect::<Vec<_>>(), "partitions": partitions,
    })
}

fn print_heading(group_id: &str, coordinator: i32, group: &GroupDescription) {
    let state = &group.state;
    let members = lab_common::text::count(group.members.len(), "member");
    let mut line = format!("group {group_id}: {state}, {members}, coordinator broker {coordinator}");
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

fn number(number: Option<i64>) -> String {
    number.map_or("-".into(), |number| number.to_string())
}
