//! `kafka-reassign-partitions`: moves replicas to other brokers or log directories
//! (`org.apache.kafka.tools.reassign.ReassignPartitionsCommand`).

mod dir_moves;
mod generate;
mod throttles;

use std::fmt::Write;

use lab_common::{
    id::TopicPartition,
    order::Order,
    printable::printable,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    alter_partition_reassignments::AlterPartitionReassignmentsRequest,
    list_partition_reassignments::{ListPartitionReassignmentsRequest, OngoingPartitionReassignment},
    metadata::MetadataResponse,
};
use lab_runtime::command::admin::reassign;
use serde::Deserialize;

use super::{
    Run, Spec,
    admin::{Destination, Transport, partitions_of},
    cluster::{Cluster, Stop, check, failed},
    flags::Flags,
    json::{Entry, quoted},
    streams::Out,
    topics::ids,
};

pub(super) const REASSIGN_PARTITIONS: Spec = Spec {
    name: "kafka-reassign-partitions",
    about: "Move the replicas of partitions to other brokers or log directories",
    usage: "--list | --generate --topics-to-move-json-file FILE --broker-list IDS | \
            (--execute | --verify | --cancel) --reassignment-json-file FILE [OPTIONS]",
    flags: "execute verify cancel list reassignment-json-file= additional preserve-throttles \
            disallow-replication-factor-change throttle= generate broker-list= topics-to-move-json-file= \
            replica-alter-log-dirs-throttle= disable-rack-aware timeout= bootstrap-controller!",
    run: Run::Asks(run),
    format_error: |error, _| format!("Error: {}", error.text),
};

/// The value in the `log_dirs` list of a reassignment JSON file that lets the broker choose the replica's log
/// directory.
const ANY_DIR: &str = "any";

/// One entry of a reassignment JSON file: a partition and the replicas that it should have.
#[derive(Deserialize)]
struct Move {
    topic: String,
    partition: i32,
    replicas: Vec<i32>,
    log_dirs: Option<Vec<String>>,
}

impl Entry for Move {
    const DUPLICATE: &'static str = "Partition reassignment contains duplicate topic partitions";

    fn partition(&self) -> TopicPartition {
        TopicPartition::new(&self.topic, self.partition)
    }
}

impl Move {
    fn validate(&self) -> Result<(), Stop> {
        let (partition, replicas) = (self.partition(), &self.replicas);
        if replicas.is_empty() {
            return failed("Partition replica list cannot be empty");
        }
        let mut sorted = replicas.clone();
        sorted.order_by(Ord::cmp);
        if let Some(twice) = sorted.windows(2).find(|pair| pair[0] == pair[1]) {
            return failed(format!(
                "Partition replica lists may not contain duplicate entries: {partition} contains multiple entries for {}",
                twice[0]
            ));
        }
        match &self.log_dirs {
            Some(dirs) if dirs.len() != replicas.len() => failed(format!(
                "Size of replicas list {replicas:?} is different from size of log dirs list [{}] for partition {partition}",
                dirs.join(", ")
            )),
            _ => Ok(()),
        }
    }
}

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let action = flags.one_action(&["generate", "execute", "verify", "cancel", "list"], ", ")?;
    let used = match action {
        "list" => "",
        "generate" => "topics-to-move-json-file broker-list disable-rack-aware",
        "execute" => {
            "reassignment-json-file additional disallow-replication-factor-change throttle timeout \
                      replica-alter-log-dirs-throttle"
        }
        "cancel" => "reassignment-json-file preserve-throttles timeout",
        _ => "reassignment-json-file preserve-throttles",
    };
    flags.only(action, used)?;
    if action == "list" {
        return list(cluster, out);
    }
    if action == "generate" {
        return generate::run(flags, cluster, out);
    }
    flags.require("reassignment-json-file")?;
    let moves: Vec<Move> = flags.json.partitions()?;
    if moves.is_empty() {
        return failed("Partition reassignment list cannot be empty");
    }
    let metadata = cluster.metadata("describeTopics", None)?;
    let is_over = match action {
        "execute" => return execute(flags, &moves, &metadata, cluster, out),
        "cancel" => cancel(&moves, cluster, out).and_then(|()| dir_moves::cancel(&moves, cluster)).map(|()| true)?,
        _ => verify(&moves, &metadata, cluster, out)?,
    };
    cluster.checkpoint();
    if is_over && !flags.has("preserve-throttles") { throttles::clear(&moves, cluster, out) } else { Ok(()) }
}

/// Queries the controller with ListPartitionReassignments, and returns each partition that is being reassigned, with
/// the details of its reassignment.
fn ongoing(cluster: &mut Cluster<'_, '_>) -> Result<Vec<(TopicPartition, OngoingPartitionReassignment)>, Stop> {
    let request = ListPartitionReassignmentsRequest::default();
    let response = cluster
        .request("listPartitionReassignments", Destination::Controller, &request, |response| response.error_code)?;
    check(response.error_code, response.error_message.as_deref())?;
    let mut all = Vec::new();
    for topic in response.topics {
        all.extend(topic.partitions.into_iter().map(|p| (TopicPartition::new(&topic.name, p.partition_index), p)));
    }
    Ok(all)
}

fn list(cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let ongoing = ongoing(cluster)?;
    if ongoing.is_empty() {
        out.push_str("No partition reassignments found.\n");
        return Ok(());
    }
    out.push_str("Current partition reassignments:\n");
    for (partition, p) in ongoing {
        let which = format!("{}: replicas: {}.", printable(&partition.to_string()), ids(&p.replicas));
        let some = |word: &str, all: &[i32]| match all {
            [] => String::new(),
            all => format!(" {word}: {}.", ids(all)),
        };
        writeln!(out, "{which}{}{}", some("adding", &p.adding_replicas), some("removing", &p.removing_replicas))?;
    }
    Ok(())
}

/// Returns the current replicas of the partition of each of `moves`, or `None` if it does not exist.
fn current_replicas(metadata: &MetadataResponse, moves: &[Move]) -> Vec<Option<Vec<i32>>> {
    let known = partitions_of(metadata);
    moves.iter().map(|one| Some(known.get(&(one.topic.as_str(), one.partition))?.replica_nodes.clone())).collect()
}

/// Returns the current replicas and log directories of each partition in `moves` as JSON, so that the user can roll
/// back. Fails on an unknown partition or broker.
fn current_assignment(
    moves: &[Move],
    metadata: &MetadataResponse,
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<String>, Stop> {
    let mut dirs = SortedMap::new();
    for broker in metadata.brokers.iter().map(|broker| broker.node_id).collect::<SortedSet<_>>() {
        dirs.insert(broker, dir_moves::Placement::describe(broker, cluster)?);
    }
    let mut all = Vec::new();
    for (one, current) in moves.iter().zip(current_replicas(metadata, moves)) {
        let partition = one.partition();
        let Some(current) = current else {
            return failed(format!("Unable to find partition: {partition}"));
        };
        if let Some(unknown) = one.replicas.iter().find(|id| !dirs.contains_key(*id)) {
            return failed(format!("Unknown broker id {unknown}"));
        }
        let dir = |broker: &i32| dirs.get(broker).and_then(|dirs| dirs.dir_of(&partition)).unwrap_or(ANY_DIR);
        all.push(json_entry(&partition, &current, dir));
    }
    Ok(all)
}

/// Returns one element of a reassignment file. `dir` gives the log directory on a broker.
fn json_entry<'a>(partition: &TopicPartition, replicas: &[i32], dir: impl Fn(&i32) -> &'a str) -> String {
    format!(
        "{{\"topic\":{},\"partition\":{},\"replicas\":[{}],\"log_dirs\":[{}]}}",
        quoted(&partition.topic),
        partition.partition,
        ids(replicas),
        replicas.iter().map(|broker| quoted(dir(broker))).collect::<Vec<_>>().join(",")
    )
}

fn json_document(entries: &[String]) -> String {
    format!("{{\"version\":1,\"partitions\":[{}]}}", entries.join(","))
}

fn execute(
    flags: &Flags,
    moves: &[Move],
    metadata: &MetadataResponse,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    moves.iter().try_for_each(Move::validate)?;
    // As in Kafka, a negative rate means no throttle.
    let throttle = flags.number::<i64>("throttle")?.filter(|rate| *rate >= 0);
    let is_additional = flags.has("additional");
    let ongoing = if is_additional && throttle.is_none() { Vec::new() } else { ongoing(cluster)? };
    if !is_additional && !ongoing.is_empty() {
        return failed("Cannot execute because a reassignment is in progress. Use --additional to start another one.");
    }
    let before = current_assignment(moves, metadata, cluster)?;
    writeln!(
        out,
        "Current partition replica assignment\n\n{}\n\nSave this to use as the \
         --reassignment-json-file option during rollback",
        json_document(&before)
    )?;
    let dir_throttle = flags.number::<i64>("replica-alter-log-dirs-throttle")?.filter(|rate| *rate >= 0);
    let targets = dir_moves::targets(moves);
    if throttle.or(dir_throttle).is_some() {
        out.push_str(
            "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is \
             removed.\n",
        );
    }
    if let Some(rate) = throttle {
        throttles::set(rate, moves, &ongoing, metadata, cluster, out)?;
    }
    if let Some(rate) = dir_throttle {
        throttles::set_for_dirs(rate, targets.keys().map(|(broker, _)| *broker).collect(), cluster, out)?;
    }
    let mut request = reassign(moves.iter().map(|one| (one.partition(), Some(one.replicas.clone()))));
    request.allow_replication_factor_change = !flags.has("disallow-replication-factor-change");
    change(&request, cluster)?;
    let (plural, names) = names(moves.iter().map(Entry::partition));
    writeln!(out, "Successfully started partition reassignment{plural} for {names}")?;
    dir_moves::start(targets, cluster)
}

fn cancel(moves: &[Move], cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let ongoing = SortedMap::from_iter(ongoing(cluster)?);
    let active = || moves.iter().map(Entry::partition).filter(|partition| ongoing.contains_key(partition));
    if active().next().is_none() {
        out.push_str("None of the specified partition reassignments are active.\n");
        return Ok(());
    }
    change(&reassign(active().map(|partition| (partition, None))), cluster)?;
    let (plural, names) = names(active());
    writeln!(out, "Successfully cancelled partition reassignment{plural} for: {names}")?;
    Ok(())
}

/// Returns a plural suffix and the comma-separated names of `partitions`, for use in a message. For example, two
/// partitions give `("s", "orders-0,orders-1")`.
fn names(partitions: impl Iterator<Item = TopicPartition>) -> (&'static str, String) {
    let names: Vec<String> = partitions.map(|partition| partition.to_string()).collect();
    (if names.len() > 1 { "s" } else { "" }, printable(&names.join(",")).into())
}

fn change(request: &AlterPartitionReassignmentsRequest, cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    let response = cluster
        .request("alterPartitionReassignments", Destination::Controller, request, |response| response.error_code)?;
    check(response.error_code, response.error_message.as_deref())?;
    let mut all = response.responses.iter().flat_map(|topic| &topic.partitions);
    all.try_for_each(|p| check(p.error_code, p.error_message.as_deref()))
}

/// Implements `--verify`: prints whether each requested reassignment is complete. Returns `true` if the cluster has no
/// reassignment in progress at all, and the replicas are in their requested log directories.
fn verify(
    moves: &[Move],
    metadata: &MetadataResponse,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<bool, Stop> {
    let ongoing = SortedMap::from_iter(ongoing(cluster)?);
    out.push_str("Status of partition reassignment:\n");
    for (one, now) in moves.iter().zip(current_replicas(metadata, moves)) {
        let partition = one.partition();
        let Some(now) = now else {
            return failed(format!("Unable to find partition: {partition}"));
        };
        if ongoing.contains_key(&partition) {
            writeln!(out, "Reassignment of partition {partition} is still in progress.")?;
        } else if now == one.replicas {
            writeln!(out, "Reassignment of partition {partition} is completed.")?;
        } else {
            let (now, requested) = (ids(&now), ids(&one.replicas));
            writeln!(
                out,
                "There is no active reassignment of partition {partition}, but replica set is {now} rather than {requested}."
            )?;
        }
    }
    Ok(dir_moves::verify(moves, cluster, out)? && ongoing.is_empty())
}
