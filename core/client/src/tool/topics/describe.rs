//! `--describe`: settings, leaders and replicas of topics.

use std::fmt::Write;

use lab_common::{id::Uuid, printable::printable, sorted::SortedMap};
use lab_protocol::wire::{
    describe_configs::DescribeConfigsResourceResult,
    describe_topic_partitions::{
        Cursor, DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponsePartition as Partition,
        DescribeTopicPartitionsResponseTopic as Topic, TopicRequest,
    },
    error::ErrorCode,
    list_partition_reassignments::{ListPartitionReassignmentsRequest, OngoingPartitionReassignment as Moving},
    metadata::{MetadataResponsePartition, MetadataResponseTopic},
};

use super::existing;
use crate::tool::{
    admin::{self, DEFAULT_CONFIG, Destination, TOPIC, Transport, first},
    cluster::{Cluster, Stop, check, failed},
    flags::Flags,
    format::partition_line,
    streams::Out,
};

/// The names of the flags that may be combined with `--describe`, separated by spaces.
pub(super) const FLAGS: &str = "topic topic-id if-exists exclude-internal topics-with-overrides under-replicated-partitions \
                                unavailable-partitions under-min-isr-partitions at-min-isr-partitions \
                                partition-size-limit-per-response";

/// The flags that make `--describe` print only partitions in a certain state, such as under-replicated ones.
const FILTERS: [&str; 4] =
    ["under-replicated-partitions", "unavailable-partitions", "under-min-isr-partitions", "at-min-isr-partitions"];

pub(super) fn describe(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    FILTERS.iter().try_for_each(|filter| flags.exclude(filter, &["topics-with-overrides"]))?;
    let limit = flags.number("partition-size-limit-per-response")?.unwrap_or(2000);
    if limit < 1 {
        return failed("The partition size limit per response must be greater than 0");
    }
    let names = match flags.value("topic-id") {
        Some(id) => by_id(id, flags, cluster, out)?,
        None => existing(flags, cluster)?,
    };
    if names.is_empty() {
        return Ok(());
    }
    let live: Vec<i32> = cluster.metadata("listNodes", Some(&[]))?.brokers.iter().map(|b| b.node_id).collect();
    let moving = cluster.request(
        "listPartitionReassignments",
        Destination::Controller,
        &ListPartitionReassignmentsRequest::default(),
        |a| a.error_code,
    )?;
    let by_index = |all: Vec<Moving>| all.into_iter().map(|it| (it.partition_index, it)).collect::<SortedMap<_, _>>();
    let moving: SortedMap<_, _> = moving.topics.into_iter().map(|it| (it.name, by_index(it.partitions))).collect();

    let described = cluster.each_batch(&names, move |names, flags, cluster, out| {
        let topics = match details(names, limit, cluster) {
            Err(Stop::Failed(error)) if error.code == ErrorCode::UnsupportedVersion => from_metadata(names, cluster)?,
            topics => topics?,
        };
        let configs = admin::describe_configs_of(cluster, TOPIC, &admin::strs(names), false)?;
        let mut configs: SortedMap<&str, _> = admin::strs(names).into_iter().zip(configs).collect();
        for topic in &topics {
            let name = topic.name.as_deref().unwrap_or_default();
            check(topic.error_code, None)?;
            let configs = &configs.remove(name).transpose()?.unwrap_or_default();
            TopicDescription { flags, name, topic, configs, moving: moving.get(name), live: &live }.print(out)?;
        }
        Ok(())
    });
    described.map(drop)
}

fn by_id(id: &str, flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<Vec<String>, Stop> {
    let Some(requested) = Uuid::parse(id) else {
        return failed(format!("'{id}' is not a topic id, which has 22 characters of URL-safe base64"));
    };
    if flags.has("topic") {
        out.warn("WARN --topic-id takes precedence over --topic.");
    }
    let topics = cluster.metadata("listTopics", None)?.topics;
    let is_selected = |topic: &MetadataResponseTopic| {
        topic.topic_id == requested && !requested.is_zero() && !(topic.is_internal && flags.has("exclude-internal"))
    };
    match topics.into_iter().find(is_selected).and_then(|topic| topic.name) {
        None if !flags.has("if-exists") => failed(format!("TopicId '{id}' does not exist as expected")),
        name => Ok(Vec::from_iter(name)),
    }
}

/// Describes the topics in `names` with a Metadata request, for brokers that lack DescribeTopicPartitions
/// (`KafkaAdminClient.handleDescribeTopicsByNames`). The result has no eligible leader replicas, because Metadata does
/// not report them.
fn from_metadata(names: &[String], cluster: &mut Cluster<'_, '_>) -> Result<Vec<Topic>, Stop> {
    let partition = |p: MetadataResponsePartition| Partition {
        partition_index: p.partition_index,
        leader_id: p.leader_id,
        replica_nodes: p.replica_nodes,
        isr_nodes: p.isr_nodes,
        eligible_leader_replicas: None,
        last_known_elr: None,
        ..Default::default()
    };
    let topic = |t: MetadataResponseTopic| {
        let partitions = t.partitions.into_iter().map(partition).collect();
        Topic { error_code: t.error_code, name: t.name, topic_id: t.topic_id, partitions, ..Default::default() }
    };
    Ok(admin::describe_topics(cluster, Some(&admin::strs(names)))?.into_iter().map(topic).collect())
}

/// Returns the descriptions of the topics in `names`, using DescribeTopicPartitions (KIP-966). Each response holds at
/// most `limit` partitions, so the request is repeated until all have arrived.
fn details(names: &[String], limit: i32, cluster: &mut Cluster<'_, '_>) -> Result<Vec<Topic>, Stop> {
    let (mut found, mut cursor): (Vec<Topic>, Option<Cursor>) = (Vec::new(), None);
    loop {
        let left = names.iter().filter(|name| cursor.as_ref().is_none_or(|cursor| **name >= cursor.topic_name));
        let topics = left.map(|name| TopicRequest { name: name.clone() }).collect();
        let request = DescribeTopicPartitionsRequest { topics, response_partition_limit: limit, cursor };
        let response = cluster.request("describeTopics", Destination::Any, &request, |_| 0)?;
        for topic in response.topics {
            match found.last_mut().filter(|last| last.name == topic.name) {
                Some(last) => last.partitions.extend(topic.partitions),
                None => found.push(topic),
            }
        }
        cursor = response.next_cursor;
        if cursor.is_none() {
            return Ok(found);
        }
    }
}

struct TopicDescription<'a> {
    flags: &'a Flags,
    name: &'a str,
    topic: &'a Topic,
    configs: &'a [DescribeConfigsResourceResult],
    moving: Option<&'a SortedMap<i32, Moving>>,
    live: &'a [i32],
}

impl TopicDescription<'_> {
    fn print(&self, out: &mut Out) -> Result<(), Stop> {
        let partitions = &self.topic.partitions;
        let all = !FILTERS.iter().any(|flag| self.flags.has(flag));
        let overrides = self.flags.has("topics-with-overrides");
        let own = self.configs.iter().filter(|config| config.config_source != DEFAULT_CONFIG);
        let own: Vec<String> =
            own.map(|config| format!("{}={}", config.name, config.value.as_deref().unwrap_or_default())).collect();
        if all && (!overrides || !own.is_empty()) {
            let replication_factor = first(partitions, |p| self.replication_factor(p));
            writeln!(
                out,
                "Topic: {}\tTopicId: {}\tPartitionCount: {}\tReplicationFactor: {replication_factor}\tConfigs: {}",
                printable(self.name),
                self.topic.topic_id,
                partitions.len(),
                printable(&own.join(","))
            )?;
        }
        for partition in partitions.iter().filter(|p| !overrides && (all || self.is_selected(p))) {
            out.push_str(&partition_line(self.name, partition, self.moves(partition)));
        }
        Ok(())
    }

    fn moves(&self, partition: &Partition) -> Option<&Moving> {
        self.moving?.get(&partition.partition_index)
    }

    /// Returns the replication factor, excluding replicas that a reassignment is adding.
    fn replication_factor(&self, partition: &Partition) -> usize {
        let coming = self.moves(partition).map_or(0, |moving| moving.adding_replicas.len());
        partition.replica_nodes.len().saturating_sub(coming)
    }

    fn is_selected(&self, partition: &Partition) -> bool {
        let min = self.configs.iter().find(|config| config.name == "min.insync.replicas");
        let min: usize = min.and_then(|config| config.value.as_ref()?.parse().ok()).unwrap_or(1);
        let (in_sync, leader) = (partition.isr_nodes.len(), partition.leader_id);
        let is = |flag, holds| self.flags.has(flag) && holds;
        is("under-replicated-partitions", in_sync < self.replication_factor(partition))
            || is("unavailable-partitions", !self.live.contains(&leader))
            || is("under-min-isr-partitions", leader < 0 || in_sync < min)
            || is("at-min-isr-partitions", in_sync == min)
    }
}
