//! DescribeLogDirs and AlterReplicaLogDirs for a broker with a single log directory (KIP-113, KIP-827; Kafka:
//! `ReplicaManager.describeLogDirs`, `alterReplicaLogDirs`).

use std::collections::{BTreeMap, BTreeSet};

use lab_protocol::{
    authorize::Resource,
    wire::{
        alter_replica_log_dirs::{
            AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult, AlterReplicaLogDirsRequest,
            AlterReplicaLogDirsResponse,
        },
        describe_log_dirs::{
            DescribableLogDirTopic, DescribeLogDirsPartition, DescribeLogDirsRequest, DescribeLogDirsResponse,
            DescribeLogDirsResult, DescribeLogDirsTopic,
        },
        error::ErrorCode,
    },
};
use lab_runtime::{reply::Reply, seam::Ctx};

use super::{
    Broker,
    api::{Api, Guarded},
};
use crate::replica::{PartitionKey, partition::Partition};

/// The maximum length of a `topic-partition` name in AlterReplicaLogDirs. While Kafka moves a replica, it adds an ID
/// and a suffix to this name, and the resulting directory name must fit in 255 characters
/// (`ReplicaManager.alterReplicaLogDirs`).
const LONGEST_NAME: usize = 215;

impl Api for DescribeLogDirsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let described = match &self.topics {
            None => broker.replicas.partitions().filter(|p| p.offline.is_none()).collect(),
            Some(topics) => broker.requested_partitions(topics),
        };
        let (total, usable) = ctx.disk.volume_bytes().unzip();
        let size = |bytes: Option<u64>| bytes.map_or(-1, |bytes| i64::try_from(bytes).unwrap_or(i64::MAX));
        let dir = DescribeLogDirsResult {
            log_dir: broker.config.log_dir.clone(),
            topics: by_topic(described),
            total_bytes: size(total),
            usable_bytes: size(usable),
            is_cordoned: broker.is_cordoned(),
            ..Default::default()
        };
        let response = DescribeLogDirsResponse { results: vec![dir], ..Default::default() };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Guarded for DescribeLogDirsRequest {
    fn needs(&self, _version: i16) -> Option<Resource<'_>> {
        Some(Resource::Cluster)
    }

    fn reject(&self, _version: i16, error: ErrorCode) -> DescribeLogDirsResponse {
        DescribeLogDirsResponse { error_code: error.code(), ..Default::default() }
    }
}

impl Api for AlterReplicaLogDirsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        if let Err(error) = broker.access(&reply).check(Resource::Cluster) {
            let partition =
                |partition_index| AlterReplicaLogDirPartitionResult { partition_index, error_code: error.code() };
            let results = self.dirs.into_iter().flat_map(|dir| dir.topics).map(|topic| AlterReplicaLogDirTopicResult {
                topic_name: topic.name,
                partitions: topic.partitions.into_iter().map(partition).collect(),
            });
            let response = AlterReplicaLogDirsResponse { results: results.collect(), ..Default::default() };
            return broker.conns.respond::<Self>(ctx, &reply, &response);
        }
        // If a replica is listed under two directories, the last one wins.
        let mut requested: BTreeMap<String, BTreeMap<i32, bool>> = BTreeMap::new();
        for dir in self.dirs {
            let here = dir.path == broker.config.log_dir;
            for topic in dir.topics {
                for partition in topic.partitions {
                    requested.entry(topic.name.clone()).or_default().insert(partition, here);
                }
            }
        }
        let result = |topic: &str, partition: i32, here: bool| {
            let error = if format!("{topic}-{partition}").encode_utf16().count() > LONGEST_NAME {
                ErrorCode::InvalidTopicException
            } else if !here {
                ErrorCode::LogDirNotFound
            } else if broker.is_cordoned() {
                ErrorCode::InvalidReplicaAssignment
            } else if let Some(topic_id) = broker.image.topic_id(topic) {
                // The replica is already in the requested directory.
                let found = broker.replicas.find(&broker.image, PartitionKey { topic_id, partition });
                found.err().unwrap_or(ErrorCode::None)
            } else {
                ErrorCode::UnknownTopicOrPartition
            };
            AlterReplicaLogDirPartitionResult { partition_index: partition, error_code: error.code() }
        };
        let results = requested
            .into_iter()
            .map(|(topic_name, partitions)| AlterReplicaLogDirTopicResult {
                partitions: partitions.into_iter().map(|(index, here)| result(&topic_name, index, here)).collect(),
                topic_name,
            })
            .collect();
        let response = AlterReplicaLogDirsResponse { results, ..Default::default() };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Broker {
    /// Returns the requested partitions that this broker hosts, without duplicates.
    fn requested_partitions(&self, topics: &[DescribableLogDirTopic]) -> Vec<&Partition> {
        let keys: BTreeSet<PartitionKey> = topics
            .iter()
            .filter_map(|topic| Some((self.image.topic_id(&topic.topic)?, &topic.partitions)))
            .flat_map(|(topic_id, indexes)| indexes.iter().map(move |&partition| PartitionKey { topic_id, partition }))
            .collect();
        keys.into_iter().filter_map(|key| self.replicas.find(&self.image, key).ok()).collect()
    }
}

fn by_topic(described: Vec<&Partition>) -> Vec<DescribeLogDirsTopic> {
    let mut topics: BTreeMap<&str, Vec<DescribeLogDirsPartition>> = BTreeMap::new();
    for partition in described {
        let lag = partition.high_watermark() - partition.log.log_end_offset();
        topics.entry(&partition.name.topic).or_default().push(DescribeLogDirsPartition {
            partition_index: partition.key.partition,
            partition_size: i64::try_from(partition.log.size()).unwrap_or(i64::MAX),
            offset_lag: lag.max(0),
            // Only a log that is moving to another directory is a future log.
            is_future_key: false,
        });
    }
    topics.into_iter().map(|(name, partitions)| DescribeLogDirsTopic { name: name.to_owned(), partitions }).collect()
}
