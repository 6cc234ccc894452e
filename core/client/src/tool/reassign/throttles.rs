//! Removes the replication throttles that a reassignment has set (`ReassignPartitionsCommand.clearAllThrottles`).

use std::{collections::BTreeSet, fmt::Write};

use lab_common::printable::printable;
use lab_protocol::wire::metadata::MetadataResponse;

use super::Move;
use crate::tool::{
    admin::{BROKER, TOPIC, alter_configs},
    cluster::{Cluster, Stop},
    streams::Out,
    topics::ids,
};

const BROKER_THROTTLES: [&str; 3] = [
    "leader.replication.throttled.rate",
    "follower.replication.throttled.rate",
    "replica.alter.log.dirs.io.max.bytes.per.second",
];
const TOPIC_THROTTLES: [&str; 2] = ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

pub(super) fn clear(
    moves: &[Move],
    metadata: &MetadataResponse,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    let plural = |count: usize| if count == 1 { "" } else { "s" };
    let mut brokers: Vec<i32> = metadata.brokers.iter().map(|broker| broker.node_id).collect();
    brokers.sort_unstable();
    writeln!(out, "Clearing broker-level throttles on broker{} {}", plural(brokers.len()), ids(&brokers))?;
    for broker in brokers {
        alter_configs(cluster, BROKER, &broker.to_string(), BROKER_THROTTLES.map(|key| (key, None)))?;
    }
    let topics = Vec::from_iter(moves.iter().map(|one| one.topic.as_str()).collect::<BTreeSet<_>>());
    writeln!(out, "Clearing topic-level throttles on topic{} {}", plural(topics.len()), printable(&topics.join(",")))?;
    for topic in topics {
        alter_configs(cluster, TOPIC, topic, TOPIC_THROTTLES.map(|key| (key, None)))?;
    }
    Ok(())
}
