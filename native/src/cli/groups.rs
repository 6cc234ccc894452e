//! `groups list|describe|delete|reset-offsets`, on any Kafka cluster.

use std::collections::{BTreeMap, BTreeSet};

use clap::Subcommand;
use lab_core::{
    assign,
    command::OffsetReset,
    id::{Endpoint, TopicPartition},
    wire::{
        consumer_protocol::{self, ConsumerProtocolAssignment},
        delete_groups::DeleteGroupsRequest,
        describe_groups::{DescribeGroupsRequest, DescribedGroup},
        error::ErrorCode,
        find_coordinator::{FindCoordinatorRequest, GROUP},
        list_groups::ListGroupsRequest,
        list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
        offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic},
    },
};
use serde_json::json;

use super::{Bootstrap, consume::offset, print};
use crate::{
    admin::{Client, OFFSETS_BY_NAME, kafka_error},
    clock::Clock,
    failure::{Failure, Outcome},
};

const LATEST: i64 = -1;
const EARLIEST: i64 = -2;
/// The number of attempts to find a coordinator. On a new cluster, it takes a moment to become available.
const ATTEMPTS: u32 = 50;

#[derive(Debug, Subcommand)]
pub(super) enum GroupsCommand {
    /// List all groups and their states
    List {
        #[command(flatten)]
        bootstrap: Bootstrap,
        #[arg(long)]
        json: bool,
    },
    /// Show a group's members, committed offsets and lag
    Describe {
        group: String,
        #[command(flatten)]
        bootstrap: Bootstrap,
        #[arg(long)]
        json: bool,
    },
    /// Delete a group that has no members, with its offsets
    Delete {
        group: String,
        #[command(flatten)]
        bootstrap: Bootstrap,
        #[arg(long)]
        json: bool,
    },
    /// Reset the committed offsets of a group that has no members
    ResetOffsets {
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
        #[arg(long)]
        json: bool,
    },
}

pub(super) fn run(command: GroupsCommand) -> Outcome {
    match command {
        GroupsCommand::List { bootstrap, json } => list(&bootstrap.address()?, json),
        GroupsCommand::Describe { group, bootstrap, json } => describe(&bootstrap.address()?, &group, json),
        GroupsCommand::Delete { group, bootstrap, json } => delete(&bootstrap.address()?, &group, json),
        GroupsCommand::ResetOffsets { group, to, topic, dry_run, bootstrap, json } => {
            reset(&bootstrap.address()?, &group, to, topic.as_deref(), dry_run, json)
        }
    }
}

/// Queries every broker, because each lists only the groups that it coordinates.
fn list(bootstrap: &str, as_json: bool) -> Outcome {
    let brokers = Client::connect(bootstrap)?.metadata(Some(&[]))?.brokers;
    let mut groups = BTreeMap::new();
    for broker in brokers {
        let response = Client::connect_to_broker(&broker)?.call(&ListGroupsRequest::default())?;
        if response.error_code != 0 {
            return Err(kafka_error(
                &format!("cannot list the groups of broker {}", broker.node_id),
                response.error_code,
                None,
            ));
        }
        for mut group in response.groups {
            // Brokers that do not report the type have only classic groups (KIP-848).
            if group.group_type.is_empty() {
                group.group_type = "classic".into();
            }
            groups.insert(group.group_id.clone(), (group, broker.node_id));
        }
    }
    if as_json {
        let group = |(id, (g, coordinator)): (&String, &(lab_core::wire::list_groups::ListedGroup, i32))| json!({ "group": id, "state": g.group_state, "type": g.group_type, "coordinator": coordinator });
        print::json(&groups.iter().map(group).collect::<Vec<_>>());
    } else {
        let row = |(id, (g, coordinator)): (String, (lab_core::wire::list_groups::ListedGroup, i32))| {
            vec![id, g.group_state, g.group_type, coordinator.to_string()]
        };
        print::table(&["GROUP", "STATE", "TYPE", "COORDINATOR"], &groups.into_iter().map(row).collect::<Vec<_>>());
    }
    Ok(())
}

fn describe(bootstrap: &str, group_id: &str, as_json: bool) -> Outcome {
    let (mut coordinator, node_id) = coordinator(bootstrap, group_id)?;
    let not_found =
        || kafka_error(&format!("cannot describe group {group_id}"), ErrorCode::GroupIdNotFound as i16, None);
    let group = described(&mut coordinator, group_id)?.ok_or_else(not_found)?;
    let committed = committed(&mut coordinator, group_id)?;
    let mut owners: BTreeMap<TopicPartition, (String, String, String)> = BTreeMap::new();
    for member in &group.members {
        let assignment: ConsumerProtocolAssignment =
            consumer_protocol::decode(&member.member_assignment).unwrap_or_default();
        for partition in assign::flat(&assignment.assigned_partitions) {
            let owner = (member.member_id.clone(), member.client_host.clone(), member.client_id.clone());
            owners.insert(partition, owner);
        }
    }
    let partitions: BTreeSet<TopicPartition> = committed.keys().chain(owners.keys()).cloned().collect();
    let ends = offsets_at(bootstrap, &partitions, LATEST)?;
    let none = || ("-".to_owned(), "-".to_owned(), "-".to_owned());
    if as_json {
        let row = |p: &TopicPartition| {
            let owner = owners.get(p);
            let (at, end) = (committed.get(p), ends.get(p));
            let lag = at.zip(end).map(|(at, end)| end - at);
            json!({
                "topic": p.topic, "partition": p.partition, "committed": at, "log_end": end, "lag": lag,
                "member": owner.map(|o| &o.0), "client_id": owner.map(|o| &o.2),
            })
        };
        let members = group.members.iter().map(|m| json!({ "id": m.member_id, "client_id": m.client_id }));
        print::json(&json!({
            "group": group_id, "state": group.group_state, "protocol": group.protocol_data, "coordinator": node_id,
            "members": members.collect::<Vec<_>>(), "partitions": partitions.iter().map(row).collect::<Vec<_>>(),
        }));
        return Ok(());
    }
    let count = group.members.len();
    print::line(&format!(
        "group {group_id}: {}, {count} member{}, coordinator broker {node_id}{}",
        group.group_state,
        if count == 1 { "" } else { "s" },
        if group.protocol_data.is_empty() { String::new() } else { format!(", assignor {}", group.protocol_data) }
    ));
    let row = |p: &TopicPartition| {
        let (member, host, client) = owners.get(p).cloned().unwrap_or_else(none);
        let (at, end) = (committed.get(p), ends.get(p));
        let number = |n: Option<i64>| n.map_or("-".into(), |n| n.to_string());
        let lag = at.zip(end).map(|(at, end)| end - at);
        let cells = [p.topic.clone(), p.partition.to_string(), number(at.copied()), number(end.copied()), number(lag)];
        cells.into_iter().chain([member, host, client]).collect()
    };
    let headings = ["TOPIC", "PARTITION", "COMMITTED", "LOG END", "LAG", "MEMBER", "HOST", "CLIENT"];
    print::table(&headings, &partitions.iter().map(row).collect::<Vec<Vec<String>>>());
    Ok(())
}

fn delete(bootstrap: &str, group_id: &str, as_json: bool) -> Outcome {
    let (mut coordinator, _) = coordinator(bootstrap, group_id)?;
    let response = coordinator.call(&DeleteGroupsRequest { groups_names: vec![group_id.to_owned()] })?;
    match response.results.first().map(|r| r.error_code) {
        Some(0) if as_json => print::json(&json!({ "deleted": group_id })),
        Some(0) => print::line(&format!("deleted group {group_id}")),
        Some(code) => return Err(kafka_error(&format!("cannot delete group {group_id}"), code, None)),
        None => return Err(Failure::new("the broker's response has no result for the group")),
    }
    Ok(())
}

fn reset(
    bootstrap: &str,
    group_id: &str,
    to: OffsetReset,
    topic: Option<&str>,
    dry_run: bool,
    as_json: bool,
) -> Outcome {
    let (mut coordinator, _) = coordinator(bootstrap, group_id)?;
    let before = committed(&mut coordinator, group_id)?;
    let partitions: BTreeSet<TopicPartition> = match topic {
        Some(topic) => partitions_of(bootstrap, topic)?,
        None => before.keys().cloned().collect(),
    };
    if partitions.is_empty() {
        return Err(
            Failure::new(format!("group {group_id} has no committed offsets")).next("Name a topic with --topic.")
        );
    }
    let (starts, ends) = (offsets_at(bootstrap, &partitions, EARLIEST)?, offsets_at(bootstrap, &partitions, LATEST)?);
    // A timestamp after the newest record resolves to the end offset.
    let since = |at| -> Outcome<BTreeMap<TopicPartition, i64>> {
        let found = offsets_at(bootstrap, &partitions, at)?;
        let found = |p| found.get(p).filter(|o| **o >= 0).copied();
        Ok(ends.iter().map(|(p, end)| (p.clone(), found(p).unwrap_or(*end))).collect())
    };
    let wanted: BTreeMap<TopicPartition, i64> = match to {
        OffsetReset::Earliest => starts.clone(),
        OffsetReset::Latest => ends.clone(),
        OffsetReset::Offset(offset) => partitions.iter().map(|p| (p.clone(), offset)).collect(),
        OffsetReset::None => return Err(Failure::new("cannot reset offsets to none")),
        OffsetReset::Timestamp(at) => since(at)?,
        OffsetReset::ByDuration(ms) => since(Clock::start().now().wall_ms.saturating_sub_unsigned(ms))?,
    };
    // Clamp each offset to the log's range, as Kafka's tool does.
    let within = |(p, offset): (TopicPartition, i64)| {
        let (start, end) = (starts.get(&p).copied().unwrap_or(0), ends.get(&p).copied().unwrap_or(offset));
        (p, offset.clamp(start, end.max(start)))
    };
    let wanted: BTreeMap<TopicPartition, i64> = wanted.into_iter().map(within).collect();
    let state = described(&mut coordinator, group_id)?.map_or_else(|| "Dead".into(), |g| g.group_state);
    if !matches!(state.as_str(), "Empty" | "Dead") {
        return Err(Failure::new(format!(
            "group {group_id} is {state}: offsets can be reset only while it has no members"
        ))
        .next("Stop its consumers first; a killed consumer remains a member until its session times out."));
    }
    if !dry_run {
        commit(&mut coordinator, group_id, &wanted)?;
    }
    if as_json {
        let row = |(p, offset): (&TopicPartition, &i64)| json!({ "topic": p.topic, "partition": p.partition, "from": before.get(p), "to": offset });
        print::json(
            &json!({ "group": group_id, "dry_run": dry_run, "offsets": wanted.iter().map(row).collect::<Vec<_>>() }),
        );
    } else {
        let from = |p: &TopicPartition| before.get(p).map_or("-".into(), ToString::to_string);
        let row = |(p, offset): (&TopicPartition, &i64)| {
            vec![p.topic.clone(), p.partition.to_string(), from(p), offset.to_string()]
        };
        let to = if dry_run { "WOULD BE" } else { "NOW" };
        print::table(&["TOPIC", "PARTITION", "BEFORE", to], &wanted.iter().map(row).collect::<Vec<_>>());
    }
    Ok(())
}

/// Commits offsets from outside the group, with generation -1.
fn commit(coordinator: &mut Client, group_id: &str, offsets: &BTreeMap<TopicPartition, i64>) -> Outcome {
    let mut topics: BTreeMap<&str, OffsetCommitRequestTopic> = BTreeMap::new();
    for (p, &committed_offset) in offsets {
        let topic = topics
            .entry(&p.topic)
            .or_insert_with(|| OffsetCommitRequestTopic { name: p.topic.clone(), ..Default::default() });
        topic.partitions.push(OffsetCommitRequestPartition {
            partition_index: p.partition,
            committed_offset,
            committed_leader_epoch: -1,
            committed_metadata: Some(String::new()),
        });
    }
    let request = OffsetCommitRequest {
        group_id: group_id.to_owned(),
        generation_id_or_member_epoch: -1,
        retention_time_ms: -1,
        topics: topics.into_values().collect(),
        ..Default::default()
    };
    let response = coordinator.call_up_to(OFFSETS_BY_NAME, &request)?;
    for topic in &response.topics {
        if let Some(part) = topic.partitions.iter().find(|p| p.error_code != 0) {
            let what = format!("cannot commit the offset of {}-{}", topic.name, part.partition_index);
            return Err(kafka_error(&what, part.error_code, None));
        }
    }
    Ok(())
}

/// Connects to the group's coordinator, and returns the connection and its node ID.
fn coordinator(bootstrap: &str, group_id: &str) -> Outcome<(Client, i32)> {
    let mut any = Client::connect(bootstrap)?;
    let mut last = 0;
    for _ in 0..ATTEMPTS {
        let found =
            any.call_with(|version| FindCoordinatorRequest::for_key(version, GROUP, group_id))?.into_coordinator();
        last = found.error_code;
        if last == 0 {
            let mut client = Client::connect_to(&Endpoint { host: found.host, port: found.port as u16 })?;
            // A new coordinator rejects requests until it has loaded its partition of __consumer_offsets.
            last = describe_classic(&mut client, group_id)?.error_code;
            if !ErrorCode::from_code(last).is_retriable() {
                return Ok((client, found.node_id));
            }
        }
        if !ErrorCode::from_code(last).is_retriable() {
            break;
        }
        std::thread::sleep(std::time::Duration::from_millis(200));
    }
    Err(kafka_error(&format!("cannot find the coordinator of group {group_id}"), last, None))
}

fn describe_classic(coordinator: &mut Client, group_id: &str) -> Outcome<DescribedGroup> {
    let request = DescribeGroupsRequest { groups: vec![group_id.to_owned()], ..Default::default() };
    let group = coordinator.call(&request)?.groups.into_iter().next();
    group.ok_or_else(|| Failure::new("the broker's response has no result for the group"))
}

/// The group, or `None` if it does not exist.
fn described(coordinator: &mut Client, group_id: &str) -> Outcome<Option<DescribedGroup>> {
    let group = describe_classic(coordinator, group_id)?;
    match ErrorCode::from_code(group.error_code) {
        // Before version 6, a missing group is reported as Dead without an error (KIP-1043).
        ErrorCode::None if group.group_state != "Dead" => return Ok(Some(group)),
        ErrorCode::None | ErrorCode::GroupIdNotFound => {}
        _ => {
            let text = group.error_message.as_deref();
            return Err(kafka_error(&format!("cannot describe group {group_id}"), group.error_code, text));
        }
    }
    // DescribeGroups does not find groups of newer protocols (KIP-848), but ListGroups has their state.
    let listed = coordinator.call(&ListGroupsRequest::default())?.groups.into_iter().find(|g| g.group_id == group_id);
    Ok(listed.map(|listed| {
        print::note(&format!("group {group_id} has type {}: its members are not shown", listed.group_type));
        DescribedGroup { group_id: listed.group_id, group_state: listed.group_state, ..Default::default() }
    }))
}

fn committed(coordinator: &mut Client, group_id: &str) -> Outcome<BTreeMap<TopicPartition, i64>> {
    let mut offsets = BTreeMap::new();
    for group in coordinator.committed_offsets(&[group_id.to_owned()])? {
        if group.error_code != 0 {
            return Err(kafka_error(&format!("cannot read the offsets of group {group_id}"), group.error_code, None));
        }
        for topic in group.topics {
            let of = |p: i32| TopicPartition::new(topic.name.as_str(), p);
            let known = topic.partitions.iter().filter(|p| p.committed_offset >= 0);
            offsets.extend(known.map(|p| (of(p.partition_index), p.committed_offset)));
        }
    }
    Ok(offsets)
}

fn partitions_of(bootstrap: &str, topic: &str) -> Outcome<BTreeSet<TopicPartition>> {
    let metadata = Client::connect(bootstrap)?.metadata(Some(&[topic.to_owned()]))?;
    let found =
        metadata.topics.first().ok_or_else(|| Failure::new("the broker's response has no result for the topic"))?;
    if found.error_code != 0 {
        return Err(kafka_error(&format!("cannot read topic {topic}"), found.error_code, None));
    }
    Ok(found.partitions.iter().map(|p| TopicPartition::new(topic, p.partition_index)).collect())
}

/// Queries each partition's leader for the offset at `timestamp`.
fn offsets_at(
    bootstrap: &str,
    partitions: &BTreeSet<TopicPartition>,
    timestamp: i64,
) -> Outcome<BTreeMap<TopicPartition, i64>> {
    let topics: BTreeSet<String> = partitions.iter().map(|p| p.topic.clone()).collect();
    let mut offsets = BTreeMap::new();
    if topics.is_empty() {
        return Ok(offsets);
    }
    let names: Vec<String> = topics.into_iter().collect();
    let metadata = Client::connect(bootstrap)?.metadata(Some(&names))?;
    let mut by_leader: BTreeMap<i32, Vec<TopicPartition>> = BTreeMap::new();
    for topic in &metadata.topics {
        let name = topic.name.clone().unwrap_or_default();
        for p in &topic.partitions {
            let partition = TopicPartition::new(name.as_str(), p.partition_index);
            if partitions.contains(&partition) {
                by_leader.entry(p.leader_id).or_default().push(partition);
            }
        }
    }
    for (leader, partitions) in by_leader {
        // Skip partitions without a leader; the table shows a dash for them.
        let Some(broker) = metadata.brokers.iter().find(|b| b.node_id == leader) else { continue };
        let mut client = Client::connect_to_broker(broker)?;
        let topic = |t: consumer_protocol::TopicPartitions| ListOffsetsTopic {
            name: t.topic,
            partitions: t
                .partitions
                .into_iter()
                .map(|partition_index| ListOffsetsPartition { partition_index, current_leader_epoch: -1, timestamp })
                .collect(),
        };
        let topics = assign::by_topic(&partitions).into_iter().map(topic).collect();
        let response = client.call(&ListOffsetsRequest { replica_id: -1, topics, ..Default::default() })?;
        for topic in response.topics {
            let good = topic.partitions.iter().filter(|p| p.error_code == 0);
            offsets.extend(good.map(|p| (TopicPartition::new(topic.name.as_str(), p.partition_index), p.offset)));
        }
    }
    Ok(offsets)
}
