//! Sets and removes the replication throttles of a reassignment (KIP-73; Kafka: `ReassignPartitionsCommand`).

use std::fmt::Write;

use lab_common::{
    id::TopicPartition,
    order::Order,
    printable::printable,
    sorted::{SortedMap, SortedSet},
    text::plural,
};
use lab_protocol::wire::{list_partition_reassignments::OngoingPartitionReassignment, metadata::MetadataResponse};

use super::{Move, current_replicas};
use crate::tool::{
    admin::{BROKER, Transport, alter_configs, alter_topic_configs},
    cluster::{Cluster, Stop},
    json::Entry,
    streams::Out,
    topics::ids,
};

const BROKER_THROTTLES: [&str; 3] = [
    "leader.replication.throttled.rate",
    "follower.replication.throttled.rate",
    "replica.alter.log.dirs.io.max.bytes.per.second",
];
const TOPIC_THROTTLES: [&str; 2] = ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

/// Throttles the new `moves` and the `ongoing` reassignments to `rate` bytes per second on each broker involved: the
/// existing replicas as leaders, and the new ones as followers (`modifyReassignmentThrottle`).
pub(super) fn set(
    rate: i64,
    moves: &[Move],
    ongoing: &[(TopicPartition, OngoingPartitionReassignment)],
    metadata: &MetadataResponse,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    let without = |all: &[i32], others: &[i32]| all.iter().copied().filter(|id| !others.contains(id)).collect();
    // The sources and the destinations of each partition.
    let mut plan: SortedMap<TopicPartition, [Vec<i32>; 2]> = SortedMap::new();
    for (partition, p) in ongoing {
        plan.insert(partition.clone(), [without(&p.replicas, &p.adding_replicas), p.adding_replicas.clone()]);
    }
    for (one, current) in moves.iter().zip(current_replicas(metadata, moves)) {
        let current = || [current.unwrap_or_default(), Vec::new()];
        let [sources, destinations] = plan.entry(one.partition()).or_insert_with(current);
        *destinations = without(&one.replicas, sources);
    }
    let mut topics: SortedMap<&str, [SortedSet<String>; 2]> = SortedMap::new();
    for (partition, sides) in &plan {
        for (pairs, brokers) in topics.entry(&partition.topic).or_default().iter_mut().zip(sides) {
            pairs.extend(brokers.iter().map(|broker| format!("{}:{broker}", partition.partition)));
        }
    }
    let list = |pairs: SortedSet<String>| Some(Vec::from_iter(pairs).join(","));
    let topics = Vec::from_iter(topics.into_iter().map(|(topic, sides)| (topic.to_owned(), sides.map(list))));
    alter_topic_configs(cluster, TOPIC_THROTTLES, &topics)?;
    let rate = rate.to_string();
    for broker in plan.values().flatten().flatten().collect::<SortedSet<_>>() {
        let rates = BROKER_THROTTLES[..2].iter().map(|key| (*key, Some(rate.as_str())));
        alter_configs(cluster, BROKER, &broker.to_string(), rates)?;
    }
    writeln!(out, "The inter-broker throttle limit was set to {rate} B/s")?;
    Ok(())
}

/// Throttles the moves between the log directories of each of `brokers` (`modifyLogDirThrottle`).
pub(super) fn set_for_dirs(
    rate: i64,
    brokers: SortedSet<i32>,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    let rate = rate.to_string();
    for broker in brokers {
        alter_configs(cluster, BROKER, &broker.to_string(), [(BROKER_THROTTLES[2], Some(rate.as_str()))])?;
    }
    Ok(writeln!(out, "The replica-alter-dir throttle limit was set to {rate} B/s")?)
}

/// Removes the throttles from all brokers, and from the topics of `moves` (`clearAllThrottles`).
pub(super) fn clear(moves: &[Move], cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let metadata = cluster.metadata("listNodes", Some(&[]))?;
    let mut brokers: Vec<i32> = metadata.brokers.iter().map(|broker| broker.node_id).collect();
    brokers.order_by(Ord::cmp);
    writeln!(out, "Clearing broker-level throttles on {} {}", plural(brokers.len(), "broker"), ids(&brokers))?;
    for broker in brokers {
        alter_configs(cluster, BROKER, &broker.to_string(), BROKER_THROTTLES.map(|key| (key, None)))?;
    }
    let topics = Vec::from_iter(moves.iter().map(|one| one.topic.as_str()).collect::<SortedSet<_>>());
    writeln!(
        out,
        "Clearing topic-level throttles on {} {}",
        plural(topics.len(), "topic"),
        printable(&topics.join(","))
    )?;
    let cleared = Vec::from_iter(topics.into_iter().map(|topic| (topic.to_owned(), [None, None])));
    cluster
        .each_batch(&cleared, |topics, _, cluster, _| Ok(alter_topic_configs(cluster, TOPIC_THROTTLES, topics)?))
        .map(drop)
}
