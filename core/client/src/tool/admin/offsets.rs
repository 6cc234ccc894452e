//! Queries the leaders of partitions for offsets, and has them delete records.

use std::collections::BTreeMap;

use lab_common::{
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    delete_records::{DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic},
    error::ErrorCode,
    list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
    metadata::{MetadataResponse, MetadataResponsePartition},
};

use super::{AdminResult, BatchResult, Destination, Transport, any_transient, check};

const TIMEOUT_MS: i32 = 30_000;

/// The leader's broker ID for each partition.
pub type Leaders = BTreeMap<TopicPartition, i32>;
/// A map from partition to offset, such as the result of ListOffsets or the offsets to commit for a group.
pub type Offsets = BTreeMap<TopicPartition, i64>;

/// The policy for handling an error that a leader reports for one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnPartitionError {
    Fail,
    /// Leaves the failed partition out of the result, instead of failing the whole call.
    Skip,
}

/// Indexes the partitions of `metadata` by topic name and partition number.
pub(in crate::tool) fn partitions_of(
    metadata: &MetadataResponse,
) -> SortedMap<(&str, i32), &MetadataResponsePartition> {
    let mut all = SortedMap::new();
    for topic in &metadata.topics {
        let name = topic.name.as_deref().unwrap_or_default();
        all.extend(topic.partitions.iter().map(|p| ((name, p.partition_index), p)));
    }
    all
}

/// Returns the metadata of the topics of `partitions`.
pub(in crate::tool) fn metadata_of<'a, C: Transport>(
    cluster: &mut C,
    call: &str,
    partitions: impl IntoIterator<Item = &'a TopicPartition>,
) -> Result<MetadataResponse, C::Error> {
    let topics: SortedSet<&str> = partitions.into_iter().map(|partition| partition.topic.as_str()).collect();
    cluster.metadata(call, Some(&Vec::from_iter(topics)))
}

/// Groups `entries` by their broker, and then by topic, as a request to each broker lists them.
pub(in crate::tool) fn by_broker<'a, T>(
    entries: impl IntoIterator<Item = (i32, &'a str, T)>,
) -> SortedMap<i32, SortedMap<&'a str, Vec<T>>> {
    let mut brokers: SortedMap<i32, SortedMap<&str, Vec<T>>> = SortedMap::new();
    for (broker, topic, entry) in entries {
        brokers.entry(broker).or_default().entry(topic).or_default().push(entry);
    }
    brokers
}

/// Looks up the leader of each of `partitions` in `metadata`, and returns their broker IDs by partition. Omits
/// partitions that are unknown or have no leader.
pub fn leaders<'a>(metadata: &MetadataResponse, partitions: impl IntoIterator<Item = &'a TopicPartition>) -> Leaders {
    let known = partitions_of(metadata);
    let leader = |partition: &TopicPartition| {
        let found = known.get(&(partition.topic.as_str(), partition.partition))?;
        (found.leader_id >= 0).then(|| (partition.clone(), found.leader_id))
    };
    partitions.into_iter().filter_map(leader).collect()
}

/// Returns the offset of the first record at or after `timestamp` in each partition of `leaders`. The offset is -1 if
/// there is no such record. Pass `EARLIEST` or `LATEST` for the log start or end offset. `on_error` decides whether a
/// partition's error fails the call or omits that partition.
pub fn list_offsets<C: Transport>(
    cluster: &mut C,
    leaders: &Leaders,
    timestamp: i64,
    on_error: OnPartitionError,
) -> AdminResult<Offsets, C> {
    let entry = |partition_index| ListOffsetsPartition { partition_index, timestamp, ..Default::default() };
    let mut offsets = Offsets::new();
    for (leader, topics) in
        by_broker(leaders.iter().map(|(it, leader)| (*leader, it.topic.as_str(), entry(it.partition))))
    {
        let topics = topics.into_iter().map(|(name, partitions)| ListOffsetsTopic { name: name.into(), partitions });
        let request = ListOffsetsRequest { replica_id: -1, topics: topics.collect(), ..Default::default() };
        let response = cluster.request("listOffsets", Destination::Broker(leader), &request, |response| {
            any_transient(response.topics.iter().flat_map(|topic| &topic.partitions).map(|p| p.error_code))
        })?;
        for topic in response.topics {
            for p in topic.partitions.iter().filter(|p| p.error_code == 0 || on_error == OnPartitionError::Fail) {
                let partition = TopicPartition::new(&topic.name, p.partition_index);
                check(p.error_code, None, || format!("cannot list the offsets of {partition}"))?;
                offsets.insert(partition, p.offset);
            }
        }
    }
    Ok(offsets)
}

/// Deletes the records of `partition` below the offset `before`, or below the high watermark if that is -1. Follows a
/// failover of the leader. Returns the new low watermark.
pub fn delete_records<C: Transport>(cluster: &mut C, partition: &TopicPartition, before: i64) -> AdminResult<i64, C> {
    delete_records_of(cluster, &[(partition.clone(), before)])?.remove(0)
}

/// Like [`delete_records`] for several partitions, with one request to each leader (`DeleteRecordsHandler`).
pub(in crate::tool) fn delete_records_of<C: Transport>(
    cluster: &mut C,
    deletions: &[(TopicPartition, i64)],
) -> BatchResult<i64, C> {
    cluster.retrying(|cluster| {
        let metadata = metadata_of(cluster, "deleteRecords", deletions.iter().map(|(partition, _)| partition))?;
        let known = partitions_of(&metadata);
        let leader_of = |it: &TopicPartition| known.get(&(it.topic.as_str(), it.partition)).map(|p| p.leader_id);
        let entries = deletions.iter().filter_map(|(it, offset)| {
            let entry = DeleteRecordsPartition { partition_index: it.partition, offset: *offset };
            Some((leader_of(it).filter(|leader| *leader >= 0)?, it.topic.as_str(), entry))
        });

        let mut results = SortedMap::new();
        for (leader, topics) in by_broker(entries) {
            let topics =
                topics.into_iter().map(|(name, partitions)| DeleteRecordsTopic { name: name.into(), partitions });
            let request = DeleteRecordsRequest { topics: topics.collect(), timeout_ms: TIMEOUT_MS };
            let response = cluster.request("deleteRecords", Destination::Broker(leader), &request, |response| {
                any_transient(response.topics.iter().flat_map(|topic| &topic.partitions).map(|p| p.error_code))
            })?;
            for topic in response.topics {
                let named =
                    topic.partitions.into_iter().map(|p| (TopicPartition::new(&topic.name, p.partition_index), p));
                results.extend(named);
            }
        }

        let failed = metadata.topics.iter().filter(|topic| topic.error_code != 0);
        let topic_errors: SortedMap<_, _> = failed.map(|topic| (topic.name.as_deref(), topic.error_code)).collect();
        let result = |(partition, _): &(TopicPartition, i64)| {
            let result = results.get(partition);
            let code = match leader_of(partition) {
                None => *topic_errors
                    .get(&Some(partition.topic.as_str()))
                    .unwrap_or(&ErrorCode::UnknownTopicOrPartition.code()),
                Some(..0) => ErrorCode::LeaderNotAvailable.code(),
                Some(_) => result.map_or(ErrorCode::UnknownServerError.code(), |result| result.error_code),
            };
            check(code, None, || format!("cannot delete the records of {partition}"))?;
            Ok(result.map_or(-1, |result| result.low_watermark))
        };
        Ok(deletions.iter().map(result).collect())
    })
}
