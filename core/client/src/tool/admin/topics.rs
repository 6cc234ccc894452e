//! Lists, describes, creates and deletes topics.

use lab_common::order::Order;
use lab_protocol::wire::{
    create_partitions::{CreatePartitionsRequest, CreatePartitionsTopic},
    create_topics::{CreatableTopic, CreateTopicsRequest},
    delete_topics::{DeleteTopicState, DeleteTopicsRequest},
    metadata::MetadataResponseTopic,
};

use super::{AdminResult, BatchResult, Destination, Transport, all_transient, check, first, in_order, single};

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
    delete_topics(cluster, &[name])?.remove(0)
}

/// Like [`delete_topic`] for several topics.
pub(in crate::tool) fn delete_topics<C: Transport>(cluster: &mut C, names: &[&str]) -> BatchResult<(), C> {
    let request = |version: i16| {
        let mut request = DeleteTopicsRequest { timeout_ms: TIMEOUT_MS, ..Default::default() };
        for &name in names {
            // From version 6, a topic is identified by name or by ID (KIP-516).
            match version {
                ..6 => request.topic_names.push(name.into()),
                _ => request.topics.push(DeleteTopicState { name: Some(name.into()), ..Default::default() }),
            }
        }
        request
    };
    let response = cluster.request_with(i16::MAX, "deleteTopics", Destination::Controller, request, |response| {
        all_transient(response.responses.iter().map(|topic| topic.error_code))
    })?;
    let results =
        in_order::<C, _>(names, response.responses, |it| it.name.as_deref().unwrap_or_default(), Some("topic"))?;
    let results = names.iter().zip(results);
    Ok(results
        .map(|(name, it)| check(it.error_code, it.error_message, || format!("cannot delete topic {name}")))
        .collect())
}

/// Adds partitions to each of `topics`.
pub(in crate::tool) fn create_partitions<C: Transport>(
    cluster: &mut C,
    topics: Vec<CreatePartitionsTopic>,
) -> BatchResult<(), C> {
    let request = CreatePartitionsRequest { topics, timeout_ms: TIMEOUT_MS, validate_only: false };
    let response = cluster.request("createPartitions", Destination::Controller, &request, |response| {
        all_transient(response.results.iter().map(|topic| topic.error_code))
    })?;
    let names = Vec::from_iter(request.topics.iter().map(|topic| topic.name.as_str()));
    let results = in_order::<C, _>(&names, response.results, |it| &it.name, Some("topic"))?.into_iter();
    Ok(results.map(|it| check(it.error_code, it.error_message, || format!("cannot alter topic {}", it.name))).collect())
}
