//! ListOffsets: finds the earliest or latest offset, or one by timestamp (KIP-79, KIP-734). Clients see only committed
//! offsets.

use lab_protocol::{
    authorize::Resource,
    wire::{
        error::ErrorCode,
        list_offsets::{
            ListOffsetsPartition, ListOffsetsPartitionResponse, ListOffsetsRequest, ListOffsetsResponse,
            ListOffsetsTopic, ListOffsetsTopicResponse,
        },
    },
};
use lab_runtime::{reply::Reply, seam::Ctx};
use lab_storage::{
    disk::Disk,
    log::{LookupError, TimestampOffset},
};

use super::{Broker, api::Api, dedup::Deduplicator};
use crate::replica::PartitionKey;

const CONSUMER_REPLICA: i32 = -1;
const DEBUGGING_REPLICA: i32 = -2;
const LATEST: i64 = -1;
const EARLIEST: i64 = -2;
const MAX_TIMESTAMP: i64 = -3;
/// The special ListOffsets timestamp that requests the earliest offset on local disk. It gives the same result as
/// `EARLIEST`, because Kafka Lab has no tiered storage.
const EARLIEST_LOCAL: i64 = -4;
const LATEST_TIERED: i64 = -5;
const EARLIEST_PENDING_UPLOAD: i64 = -6;

/// Returns the first ListOffsets version that accepts `timestamp`, or `i16::MAX` if none does. Negative timestamps are
/// sentinels that were added in different versions, such as -3 for the record with the largest timestamp
/// (`ListOffsetsRequest`).
fn min_version_for(timestamp: i64) -> i16 {
    match timestamp {
        EARLIEST_PENDING_UPLOAD => 11,
        LATEST_TIERED => 9,
        EARLIEST_LOCAL => 8,
        MAX_TIMESTAMP => 7,
        EARLIEST.. => 0,
        _ => i16::MAX,
    }
}

impl Api for ListOffsetsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let is_allowed = |topic: &ListOffsetsTopic| broker.may(&reply, Resource::Topic(&topic.name));
        if !(0..=1).contains(&self.isolation_level) && self.topics.iter().any(is_allowed) {
            // `IsolationLevel.forId` throws on an unknown level, which fails the whole request. Kafka reads the level
            // only if it has an authorized topic to look up.
            return broker.conns.respond::<Self>(ctx, &reply, &error_response(self.topics));
        }
        let (replica, read_committed) = (self.replica_id, self.isolation_level == 1);
        let mut topics = Vec::with_capacity(self.topics.len());
        let (allowed, denied): (Vec<_>, Vec<_>) =
            self.topics.into_iter().partition(|topic| broker.may(&reply, Resource::Topic(&topic.name)));
        for (name, partitions) in by_partition(allowed) {
            let mut responses = Vec::with_capacity(partitions.len());
            for (requested, twice) in partitions {
                let found = if twice {
                    Err(ErrorCode::InvalidRequest)
                } else {
                    broker.fetch_offset_for_timestamp(
                        ctx.disk,
                        &name,
                        &requested,
                        (replica, read_committed),
                        reply.version,
                    )
                };
                let mut result =
                    ListOffsetsPartitionResponse { partition_index: requested.partition_index, ..Default::default() };
                match found {
                    Ok(Some(found)) => {
                        (result.timestamp, result.offset) = (found.timestamp, found.offset);
                        if reply.version >= 4 {
                            result.leader_epoch = found.leader_epoch;
                        }
                    }
                    Ok(None) => {}
                    Err(error) => result.error_code = error.code(),
                }
                responses.push(result);
            }
            topics.push(ListOffsetsTopicResponse { name, partitions: responses });
        }
        // Kafka lists the unauthorized topics last, exactly as they were requested.
        let error_code = ErrorCode::TopicAuthorizationFailed.code();
        let failed = |requested: &ListOffsetsPartition| ListOffsetsPartitionResponse {
            partition_index: requested.partition_index,
            error_code,
            ..Default::default()
        };
        topics.extend(denied.into_iter().map(|topic| ListOffsetsTopicResponse {
            partitions: topic.partitions.iter().map(failed).collect(),
            name: topic.name,
        }));
        let response = ListOffsetsResponse { topics, ..Default::default() };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Broker {
    /// Looks up the offset for one partition entry (`requested`) of a ListOffsets request
    /// (`Partition.fetchOffsetForTimestamp`). Returns the offset with its timestamp and leader epoch, or `Ok(None)` if
    /// no offset matches.
    ///
    /// A consumer (`replica_id` is -1) sees the log only up to the high watermark, or up to the last stable offset if
    /// `read_committed` is set.
    fn fetch_offset_for_timestamp(
        &self,
        disk: &dyn Disk,
        topic: &str,
        requested: &ListOffsetsPartition,
        (replica_id, read_committed): (i32, bool),
        version: i16,
    ) -> Result<Option<TimestampOffset>, ErrorCode> {
        if version < min_version_for(requested.timestamp) {
            return Err(ErrorCode::UnsupportedVersion);
        }
        let topic_id = self.image.topic_id(topic).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let partition =
            self.replicas.find(&self.image, PartitionKey { topic_id, partition: requested.partition_index })?;
        // With the debugging replica ID, any replica responds from its own log (`ReplicaManager.fetchOffset`).
        let epoch_start = if replica_id == DEBUGGING_REPLICA {
            partition.check_local(requested.current_leader_epoch)?;
            -1
        } else {
            partition.check_leader(requested.current_leader_epoch)?.epoch_start_offset
        };
        let from_client = replica_id == CONSUMER_REPLICA;
        let log = &partition.log;
        let readable = match from_client {
            true if read_committed => partition.last_stable_offset(),
            true => partition.high_watermark(),
            false => log.log_end_offset(),
        };
        // A new leader's high watermark may lag the previous leader's until it reaches the start of the leader epoch
        // (KIP-207).
        let unsettled = from_client && epoch_start > partition.high_watermark();
        let not_yet = if version >= 5 { ErrorCode::OffsetNotAvailable } else { ErrorCode::LeaderNotAvailable };
        let at = |offset: i64, leader_epoch: i32| Some(TimestampOffset { timestamp: -1, offset, leader_epoch });
        let broken = |error: LookupError| ErrorCode::from_code(error.code());
        let found = match requested.timestamp {
            LATEST if unsettled => return Err(not_yet),
            LATEST => return Ok(at(readable, partition.leader_epoch())),
            EARLIEST | EARLIEST_LOCAL => {
                let start = log.log_start_offset();
                return Ok(at(start, log.epochs().epoch_at(start).unwrap_or(-1)));
            }
            LATEST_TIERED | EARLIEST_PENDING_UPLOAD => return Ok(None),
            MAX_TIMESTAMP => log.offset_of_max_timestamp(disk).map_err(broken)?,
            ..0 => unreachable!("the version check rejects other negative timestamps"),
            timestamp => log.offset_for_timestamp(disk, timestamp).map_err(broken)?,
        };
        match found.filter(|f| f.offset < readable) {
            None if unsettled => Err(not_yet),
            found => Ok(found),
        }
    }
}

fn error_response(requested: Vec<ListOffsetsTopic>) -> ListOffsetsResponse {
    let partition = |requested: ListOffsetsPartition| ListOffsetsPartitionResponse {
        partition_index: requested.partition_index,
        error_code: ErrorCode::UnknownServerError.code(),
        ..Default::default()
    };
    let topic = |requested: ListOffsetsTopic| ListOffsetsTopicResponse {
        name: requested.name,
        partitions: requested.partitions.into_iter().map(partition).collect(),
    };
    ListOffsetsResponse { topics: requested.into_iter().map(topic).collect(), ..Default::default() }
}

/// Groups a ListOffsets request's partitions by topic name, listing each partition once. Each partition is paired with
/// `true` if the request repeated it, so that the caller can reject it (`ListOffsetsRequest.duplicatePartitions`).
fn by_partition(requested: Vec<ListOffsetsTopic>) -> Vec<(String, Vec<(ListOffsetsPartition, bool)>)> {
    let (mut topics, mut once) = (Vec::<(String, Vec<_>)>::new(), Deduplicator::default());
    for ListOffsetsTopic { name, partitions } in requested {
        for requested in partitions {
            let place = once.place(name.clone(), requested.partition_index);
            if place.topic == topics.len() {
                topics.push((name.clone(), Vec::new()));
            }
            let partitions: &mut Vec<(ListOffsetsPartition, bool)> = &mut topics[place.topic].1;
            match partitions.get_mut(place.partition) {
                Some((_, twice)) => *twice = true,
                None => partitions.push((requested, false)),
            }
        }
    }
    topics
}
