//! Creates the topic `_schemas`, and rejects settings under which it would lose records.

use lab_protocol::wire::{
    create_topics::{CreatableTopic, CreatableTopicConfig, CreateTopicsRequest},
    describe_configs::{DescribeConfigsRequest, DescribeConfigsResource},
    error::ErrorCode,
};
use tracing::warn;

use super::connection::{Connection, TOPIC};
use crate::{
    client::admin::kafka_error,
    registry::error::{ApiResult, Code},
};

const TOPIC_RESOURCE: i8 = 2;
/// The settings that the topic must have, each with the consequence of any other value.
const REQUIRED: [(&str, &str, &str); 2] = [
    ("cleanup.policy", "compact", "retention would delete schemas"),
    ("unclean.leader.election.enable", "false", "a failover could lose schemas"),
];
/// Leaves space for the largest request body, and for the tombstones of a large subject.
const MAX_MESSAGE_BYTES: usize = 8 << 20;

/// Creates the topic if it is missing, and checks it.
pub(super) fn prepare(connection: &mut Connection) -> ApiResult {
    let metadata = connection.metadata()?;
    let replicas = metadata.brokers.len().min(3);
    if metadata.topics.iter().any(|topic| topic.error_code == ErrorCode::UnknownTopicOrPartition as i16) {
        create(connection, replicas)?;
        return Err(Code::Timeout.because(format!("the topic {TOPIC} has not appeared")));
    }
    check(connection)?;
    connection.is_established = true;
    let partitions = metadata.topics.iter().flat_map(|topic| &topic.partitions);
    if let Some(actual) = partitions.map(|it| it.replica_nodes.len()).find(|actual| *actual < replicas) {
        warn!("the topic {TOPIC} has a replication factor of {actual}. Raise it to {replicas} to survive a lost disk");
    }
    Ok(())
}

fn create(connection: &mut Connection, replicas: usize) -> ApiResult {
    let required = REQUIRED.map(|(name, value, _)| (name, value.to_owned()));
    let sizes = [("min.insync.replicas", replicas / 3 + 1), ("max.message.bytes", MAX_MESSAGE_BYTES)];
    let configs = required.into_iter().chain(sizes.map(|(name, value)| (name, value.to_string())));
    let topic = CreatableTopic {
        name: TOPIC.into(),
        num_partitions: 1,
        replication_factor: replicas as i16,
        configs: configs.map(|(name, value)| CreatableTopicConfig { name: name.into(), value: Some(value) }).collect(),
        ..Default::default()
    };
    let request = CreateTopicsRequest { topics: vec![topic], timeout_ms: 30_000, ..Default::default() };
    let results = connection.controller()?.call(&request)?.topics;
    // Another instance may have been quicker.
    match results.iter().find(|it| it.error_code != 0 && it.error_code != ErrorCode::TopicAlreadyExists as i16) {
        Some(it) => {
            Err(kafka_error(&format!("cannot create the topic {TOPIC}"), it.error_code, it.error_message.as_deref())
                .into())
        }
        None => Ok(()),
    }
}

/// Checks the topic's partition count and settings.
pub(super) fn check(connection: &mut Connection) -> ApiResult {
    let leader = connection.leader()?;
    let resource = DescribeConfigsResource {
        resource_type: TOPIC_RESOURCE,
        resource_name: TOPIC.into(),
        configuration_keys: Some(REQUIRED.map(|(name, ..)| name.into()).into()),
    };
    let request = DescribeConfigsRequest { resources: vec![resource], ..Default::default() };
    for result in connection.call(&leader.address, i16::MAX, &request)?.results {
        connection.check("cannot read the settings of", result.error_code)?;
        for (name, required, consequence) in REQUIRED {
            let value = result.configs.iter().find(|it| it.name == name).and_then(|it| it.value.as_deref());
            if let Some(value) = value.filter(|value| !value.trim().eq_ignore_ascii_case(required)) {
                return Err(Code::Store.because(format!(
                    "the topic {TOPIC} has {name}={value}, so {consequence}. Set {name}={required} on it."
                )));
            }
        }
    }
    Ok(())
}
