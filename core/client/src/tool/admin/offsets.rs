//! Queries the leaders of partitions for offsets, and has them delete records.

use std::collections::BTreeMap;

use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::{
    assign::by_topic,
    wire::{
        error::ErrorCode,
        list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
        metadata::MetadataResponse,
    },
};
use lab_runtime::command::admin;

use super::{AdminResult, Destination, Transport, check, first, is_transient};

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

/// Looks up the leader of each of `partitions` in `metadata`, and returns their broker IDs by partition. Omits
/// partitions that are unknown or have no leader.
pub fn leaders<'a>(metadata: &MetadataResponse, partitions: impl IntoIterator<Item = &'a TopicPartition>) -> Leaders {
    let leader = |partition: &TopicPartition| {
        let topic = metadata.topics.iter().find(|topic| topic.name.as_deref() == Some(&partition.topic))?;
        let found = topic.partitions.iter().find(|p| p.partition_index == partition.partition)?;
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
    let mut by_leader: SortedMap<i32, Vec<TopicPartition>> = SortedMap::new();
    for (partition, leader) in leaders {
        by_leader.entry(*leader).or_default().push(partition.clone());
    }
    let mut offsets = Offsets::new();
    for (leader, partitions) in by_leader {
        let partition = |partition_index| ListOffsetsPartition { partition_index, timestamp, ..Default::default() };
        let topics = by_topic(&partitions)
            .into_iter()
            .map(|t| ListOffsetsTopic { name: t.topic, partitions: t.partitions.into_iter().map(partition).collect() });
        let request = ListOffsetsRequest { replica_id: -1, topics: topics.collect(), ..Default::default() };
        let response = cluster.request("listOffsets", Destination::Broker(leader), &request, |response| {
            let mut codes = response.topics.iter().flat_map(|topic| &topic.partitions).map(|p| p.error_code);
            codes.find(|code| is_transient(*code)).unwrap_or_default()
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
    let request = admin::delete_records(partition.clone(), before);
    cluster.retrying(|cluster| {
        let metadata = cluster.metadata("deleteRecords", Some(&[&partition.topic]))?;
        let mut all = metadata.topics.iter().flat_map(|topic| &topic.partitions);
        let (code, low_watermark) = match all.find(|p| p.partition_index == partition.partition).map(|p| p.leader_id) {
            None => match first(&metadata.topics, |topic| topic.error_code) {
                0 => (ErrorCode::UnknownTopicOrPartition.code(), -1),
                code => (code, -1),
            },
            Some(..0) => (ErrorCode::LeaderNotAvailable.code(), -1),
            Some(leader) => {
                let response = cluster.request("deleteRecords", Destination::Broker(leader), &request, |response| {
                    first(&response.topics, |topic| first(&topic.partitions, |p| p.error_code))
                })?;
                first(&response.topics, |topic| first(&topic.partitions, |p| (p.error_code, p.low_watermark)))
            }
        };
        check(code, None, || format!("cannot delete the records of {partition}")).map(|()| low_watermark)
    })
}
