//! Reads a topic's settings and replicas, and those of the offsets topic, from any Kafka cluster, with Metadata and DescribeConfigs requests alone.

use lab_client::tool::admin::{BROKER, TOPIC, Transport, describe_configs, describe_topics};
use lab_common::sorted::SortedSet;
use lab_settings::{Key, Origin, Setting, Topic, Value, Word};

use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Connections, Target, kafka_error},
};

const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// Returns the settings of `topic`, with the replicas of its weakest partition.
pub(super) fn topic(target: &Target, topic: &str) -> Outcome<Topic> {
    let mut cluster = Connections::new(target);
    let described = describe_topics(&mut cluster, Some(&[topic]))?.pop().unwrap_or_default();
    if described.error_code != 0 {
        return Err(kafka_error(&format!("cannot describe topic {topic}"), described.error_code, None));
    }
    let replicas = || described.partitions.iter().map(|partition| &partition.replica_nodes);
    let factor =
        replicas().map(Vec::len).min().ok_or_else(|| Failure::new(format!("topic {topic} has no partitions")))?;

    // Metadata lists only the brokers that are up, so the rack of another one is unknown.
    let brokers = cluster.metadata("listNodes", Some(&[]))?.brokers;
    let rack = |id: &i32| brokers.iter().find(|broker| broker.node_id == *id)?.rack.as_ref();
    let racks = replicas().filter_map(|ids| Some(ids.iter().map(rack).collect::<Option<SortedSet<_>>>()?.len())).min();
    let all = SortedSet::from_iter(brokers.iter().map(|broker| broker.node_id).chain(replicas().flatten().copied()));

    let number = |count: usize| Value::Number(count as i64);
    let mut values = vec![(Key::ReplicationFactor, number(factor)), (Key::Brokers, number(all.len()))];
    values.extend(racks.map(|racks| (Key::Racks, number(racks))));

    // The offsets topic keeps the replicas with which it was created, whatever the brokers' setting is now.
    let offsets = describe_topics(&mut cluster, Some(&[OFFSETS_TOPIC]))?.pop().unwrap_or_default().partitions;
    let offsets_factor = offsets.iter().map(|partition| partition.replica_nodes.len()).min();
    values.extend(offsets_factor.map(|factor| (Key::OffsetsReplicationFactor, number(factor))));

    let mut configs = describe_configs(&mut cluster, TOPIC, topic, false)?;
    let is_compacted = configs.iter().any(|it| it.name == "cleanup.policy" && it.value.as_deref() == Some("compact"));
    // A user who may not describe the brokers gets assumptions for their keys.
    let of_broker =
        brokers.first().map(|broker| describe_configs(&mut cluster, BROKER, &broker.node_id.to_string(), false));
    configs.extend(
        of_broker.and_then(Result::ok).unwrap_or_default().into_iter().filter(|it| it.name.starts_with("offsets.")),
    );

    let mut keys = vec![Key::MinInsyncReplicas, Key::UncleanLeaderElection, Key::OffsetsRetentionMinutes];
    keys.extend(offsets_factor.is_none().then_some(Key::OffsetsReplicationFactor));
    // Retention deletes nothing from a topic that is only compacted.
    if is_compacted {
        values.push((Key::RetentionMs, Value::Number(-1)));
    } else {
        keys.push(Key::RetentionMs);
    }

    for key in keys {
        // Some hosted services leave keys out. Those stay assumptions, and are shown as such.
        let Some(text) = configs.iter().find(|it| it.name == key.name()).and_then(|it| it.value.as_deref()) else {
            continue;
        };
        let word = [Word::True, Word::False]
            .map(Value::Word)
            .into_iter()
            .find(|it| text.eq_ignore_ascii_case(&it.to_string()));
        let value = word.or(text.parse().ok().map(Value::Number));
        values
            .push((key, value.ok_or_else(|| Failure::new(format!("the cluster reports an invalid {}", key.name())))?));
    }

    let settings = values.into_iter().map(|(key, value)| Setting { key, value, origin: Origin::Cluster }).collect();
    let limits_size =
        configs.iter().any(|it| it.name == "retention.bytes" && it.value.as_deref().is_some_and(|it| it != "-1"));
    Ok(Topic { name: topic.into(), settings, limits_size: limits_size && !is_compacted })
}
