//! The calls that list, describe, create, change, empty and delete topics.

mod rates;

use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

use lab_browse::{
    Command, Done,
    topics::{
        AddPartitions, ChangeSettings, CreateTopic, DeleteTopic, DescribeTopic, EmptyTopic, ListTopics, MAX_TOPICS,
        Partition, Topic, TopicList, TopicOrder, TopicSummary,
    },
};
use lab_client::tool::admin::{TOPIC, alter_configs, delete_topic};
use lab_common::id::TopicPartition;
use lab_protocol::wire::{
    describe_configs::{DescribeConfigsRequest, DescribeConfigsResource},
    describe_log_dirs::{DescribableLogDirTopic, DescribeLogDirsRequest},
    metadata::{MetadataResponsePartition, MetadataResponseTopic},
};

use self::rates::Rates;
use super::{Routes, Session, subjects};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::{self, Connections},
        records::{
            self,
            offsets::{self, Leaders, Which},
        },
    },
};

pub(super) fn routes(routes: Routes) -> Routes {
    let rates = Arc::new(Rates::default());
    let same_rates = rates.clone();
    routes
        .call(move |session, request| list(session, &rates, request))
        .call(move |session, request| describe(session, &same_rates, request))
        .call(create)
        .call(change_settings)
        .call(add_partitions)
        .call(empty)
        .call(delete)
}

pub(super) fn is_under_replicated(partition: &MetadataResponsePartition) -> bool {
    partition.isr_nodes.len() < partition.replica_nodes.len()
}

fn name(topic: &MetadataResponseTopic) -> &str {
    topic.name.as_deref().unwrap_or_default()
}

fn list(session: &mut Session, rates: &Rates, request: ListTopics) -> Outcome<TopicList> {
    let (cluster, search) = (&mut session.cluster, request.search.trim());
    let topics = offsets::search(cluster, search, request.include_internal)?;
    let (matching, limit) = (topics.len(), if request.limit == 0 { MAX_TOPICS } else { request.limit.min(MAX_TOPICS) });
    // In the order of names, only the topics that are returned need to be measured.
    let (skip, take) = if request.order == TopicOrder::Name { (request.skip, limit) } else { (0, usize::MAX) };
    let topics: Vec<_> = topics.into_iter().skip(skip).take(take).collect();
    let mut measured = measure(cluster, &topics);
    match request.order {
        TopicOrder::Name => {}
        TopicOrder::Records => measured.sort_by_key(|topic| Reverse(topic.summary.records)),
        TopicOrder::Size => measured.sort_by_key(|topic| Reverse(topic.summary.size_bytes)),
    }
    let mut shown: Vec<Topic> = measured.into_iter().skip(request.skip - skip).take(limit).collect();
    add_settings(cluster, &mut shown);
    rates.sample(&mut shown);
    let command = Command::new("topics list").options("--search", Some(search).filter(|search| !search.is_empty()));
    let command = command.flag("--exclude-internal", !request.include_internal).line(&session.connection());
    Ok(TopicList { topics: shown.into_iter().map(|topic| topic.summary).collect(), matching, command })
}

fn describe(session: &mut Session, rates: &Rates, request: DescribeTopic) -> Outcome<Topic> {
    let metadata = offsets::topic(&mut session.cluster, &request.topic)?;
    let mut topics = measure(&mut session.cluster, &[metadata]);
    add_settings(&mut session.cluster, &mut topics);
    rates.sample(&mut topics);
    let [key_schema, value_schema] = subjects::look_up(session, &request.topic);
    let command = Command::new("topics describe").operand(&request.topic).line(&session.connection());
    Ok(Topic { key_schema, value_schema, command, ..topics.remove(0) })
}

/// Describes `topics` with their offsets and sizes, in a fixed number of requests for each broker.
fn measure(cluster: &mut Connections, topics: &[MetadataResponseTopic]) -> Vec<Topic> {
    let leaders = Leaders::of(topics);
    let offsets = leaders.offsets(cluster, [Which::Start, Which::LastStable, Which::End]);
    let sizes = sizes(cluster, &leaders);
    let describe = |topic: &MetadataResponseTopic| {
        let partition = |found: &MetadataResponsePartition| {
            let id = TopicPartition::new(name(topic), found.partition_index);
            let offset = |index: usize| Some(offsets.get(&id)?.as_ref().ok()?[index]);
            Partition {
                partition: found.partition_index,
                leader: (found.leader_id >= 0).then_some(found.leader_id),
                replicas: found.replica_nodes.clone(),
                isr: found.isr_nodes.clone(),
                start_offset: offset(0),
                last_stable_offset: offset(1),
                end_offset: offset(2),
                size_bytes: sizes.get(&id).copied(),
            }
        };
        let partitions: Vec<Partition> = topic.partitions.iter().map(partition).collect();
        let summary = TopicSummary {
            name: name(topic).into(),
            is_internal: offsets::is_internal(topic),
            partitions: partitions.len(),
            // A reassignment adds replicas for a while.
            replication_factor: partitions.iter().map(|it| it.replicas.len()).min().unwrap_or_default(),
            under_replicated_partitions: topic.partitions.iter().filter(|it| is_under_replicated(it)).count(),
            offline_partitions: partitions.iter().filter(|it| it.leader.is_none()).count(),
            records: partitions.iter().map(|it| Some(it.end_offset? - it.start_offset?)).sum(),
            size_bytes: partitions.iter().map(|it| it.size_bytes).sum(),
            ..TopicSummary::default()
        };
        Topic { summary, partitions, ..Topic::default() }
    };
    topics.iter().map(describe).collect()
}

/// Returns the sizes of the leaders' logs, as far as the leaders report them.
fn sizes(cluster: &mut Connections, leaders: &Leaders<'_>) -> BTreeMap<TopicPartition, i64> {
    let mut sizes = BTreeMap::new();
    for (leader, topics) in &leaders.0 {
        let topics =
            topics.iter().map(|(name, ids)| DescribableLogDirTopic { topic: (*name).into(), partitions: ids.clone() });
        let request = DescribeLogDirsRequest { topics: Some(topics.collect()) };
        let Ok(response) = cluster.broker(*leader).and_then(|broker| broker.call(&request)) else { continue };
        for topic in response.results.iter().flat_map(|directory| &directory.topics) {
            let current = topic.partitions.iter().filter(|it| !it.is_future_key);
            sizes.extend(current.map(|it| (TopicPartition::new(&topic.name, it.partition_index), it.partition_size)));
        }
    }
    sizes
}

/// Fills in the settings that a summary shows. They stay `None` without the `DESCRIBE_CONFIGS` permission.
fn add_settings(cluster: &mut Connections, topics: &mut [Topic]) {
    let resource = |topic: &Topic| DescribeConfigsResource {
        resource_type: TOPIC,
        resource_name: topic.summary.name.clone(),
        configuration_keys: Some(["cleanup.policy", "retention.ms", "min.insync.replicas"].map(String::from).into()),
    };
    let request = DescribeConfigsRequest { resources: topics.iter().map(resource).collect(), ..Default::default() };
    let Ok(response) = cluster.any().and_then(|broker| broker.call(&request)) else { return };
    for result in response.results {
        let Some(topic) = topics.iter_mut().find(|topic| topic.summary.name == result.resource_name) else { continue };
        let value = |name: &str| result.configs.iter().find(|config| config.name == name)?.value.clone();
        topic.summary.cleanup_policy = value("cleanup.policy");
        topic.summary.retention_ms = value("retention.ms").and_then(|text| text.parse().ok());
        topic.min_insync_replicas = value("min.insync.replicas").and_then(|text| text.parse().ok());
    }
}

fn create(session: &mut Session, request: CreateTopic) -> Outcome<Done> {
    let (partitions, replicas) = (request.partitions.unwrap_or(-1), request.replication_factor.unwrap_or(-1));
    admin::create_topic(session.browser.target()?, &request.topic, partitions, replicas, &request.settings)?;
    Ok(Done { command: request.command(&session.connection()) })
}

fn change_settings(session: &mut Session, request: ChangeSettings) -> Outcome<Done> {
    if request.changes.is_empty() {
        return Err(Failure::usage("no setting was changed"));
    }
    let changes = request.changes.iter().map(|(name, value)| (name.as_str(), value.as_deref()));
    alter_configs(&mut session.cluster, TOPIC, &request.topic, changes)?;
    Ok(Done { command: request.command(&session.connection()) })
}

fn add_partitions(session: &mut Session, request: AddPartitions) -> Outcome<Done> {
    admin::add_partitions(&mut session.cluster, &request.topic, request.partitions)?;
    Ok(Done { command: request.command(&session.connection()) })
}

fn empty(session: &mut Session, request: EmptyTopic) -> Outcome<Done> {
    records::empty(&mut session.cluster, &request.topic, request.partition)?;
    Ok(Done { command: request.command(&session.connection()) })
}

fn delete(session: &mut Session, request: DeleteTopic) -> Outcome<Done> {
    offsets::check_deletable(&mut session.cluster, &request.topic)?;
    delete_topic(&mut session.cluster, &request.topic)?;
    Ok(Done { command: request.command(&session.connection()) })
}
