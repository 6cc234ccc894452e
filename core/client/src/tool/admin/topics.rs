//! Lists, describes, creates and deletes topics.

use lab_common::order::Order;
use lab_protocol::wire::{
    create_topics::{CreatableTopic, CreateTopicsRequest},
    delete_topics::DeleteTopicsRequest,
    metadata::MetadataResponseTopic,
};
use lab_runtime::command::admin;

use super::{AdminResult, Destination, Transport, check, first, single};

const TIMEOUT_MS: i32 = 30_000;

/// Returns the sorted names of all topics.
pub(crate) fn list_topics<C: Transport>(cluster: &mut C, include_internal: bool) -> AdminResult<Vec<String>, C> {
    let topics = cluster.metadata("listTopics", None)?.topics.into_iter();
    let mut names: Vec<String> = topics.filter(|t| include_internal || !t.is_internal).filter_map(|t| t.name).collect();
    names.order_by(Ord::cmp);
    Ok(names)
}

/// Returns the metadata of the named topics, or of all topics if `names` is `None`. The result is sorted by name and
/// partition, and each topic carries its own error code.
pub fn describe_topics<C: Transport>(
    cluster: &mut C,
    names: Option<&[&str]>,
) -> AdminResult<Vec<MetadataResponseTopic>, C> {
    let mut topics = cluster.metadata("describeTopics", names)?.topics;
    topics.order_by(|a, b| a.name.cmp(&b.name));
    for topic in &mut topics {
        topic.partitions.order_by_key(|partition| partition.partition_index);
    }
    Ok(topics)
}

/// Creates a topic.
pub fn create_topic<C: Transport>(cluster: &mut C, topic: CreatableTopic) -> AdminResult<(), C> {
    let name = topic.name.clone();
    let request = CreateTopicsRequest { topics: vec![topic], timeout_ms: TIMEOUT_MS, validate_only: false };
    let response =
        cluster.request("createTopics", Destination::Controller, &request, |r| first(&r.topics, |t| t.error_code))?;
    let result = single::<C, _>(response.topics, Some("topic"))?;
    check(result.error_code, result.error_message, || format!("cannot create topic {name}"))
}

/// Deletes a topic with all its records.
pub fn delete_topic<C: Transport>(cluster: &mut C, name: &str) -> AdminResult<(), C> {
    // From version 6, a topic is identified by name or by ID (KIP-516).
    let request = |version: i16| match version {
        ..6 => DeleteTopicsRequest { topics: Vec::new(), topic_names: vec![name.into()], timeout_ms: TIMEOUT_MS },
        _ => admin::delete_topic(name.into()),
    };
    let response = cluster.request_with(i16::MAX, "deleteTopics", Destination::Controller, request, |response| {
        first(&response.responses, |topic| topic.error_code)
    })?;
    let result = single::<C, _>(response.responses, Some("topic"))?;
    check(result.error_code, result.error_message, || format!("cannot delete topic {name}"))
}
