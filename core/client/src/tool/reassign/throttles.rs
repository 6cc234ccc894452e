//! Removes the replication throttles that a reassignment has set (`ReassignPartitionsCommand.clearAllThrottles`).

use std::{collections::BTreeSet, fmt::Write};

use super::Move;
use crate::tool::{
    cluster::{Cluster, Stop},
    configs::{BROKER, DELETE, TOPIC, change},
    streams::Out,
    topics::ids,
};
use lab_common::printable::printable;
use lab_protocol::wire::{incremental_alter_configs::AlterableConfig, metadata::MetadataResponse};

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
    let delete = |keys: &[&str]| -> Vec<AlterableConfig> {
        keys.iter().map(|key| AlterableConfig { name: (*key).into(), config_operation: DELETE, value: None }).collect()
    };
    let plural = |count: usize| if count == 1 { "" } else { "s" };
    let mut brokers: Vec<i32> = metadata.brokers.iter().map(|broker| broker.node_id).collect();
    brokers.sort_unstable();
    writeln!(out, "Clearing broker-level throttles on broker{} {}", plural(brokers.len()), ids(&brokers))?;
    for broker in brokers {
        change(BROKER, &broker.to_string(), delete(&BROKER_THROTTLES), cluster)?;
    }
    let topics = Vec::from_iter(moves.iter().map(|one| one.topic.as_str()).collect::<BTreeSet<_>>());
    writeln!(out, "Clearing topic-level throttles on topic{} {}", plural(topics.len()), printable(&topics.join(",")))?;
    topics.iter().try_for_each(|topic| change(TOPIC, topic, delete(&TOPIC_THROTTLES), cluster))
}
