//! ListOffsets: finds the earliest or latest offset, or one by timestamp (KIP-79, KIP-734). Clients see only committed
//! offsets.

use lab_protocol::{
    authorize::Resource,
    wire::{
        error::ErrorCode,
        list_offsets::{
            EARLIEST, EARLIEST_LOCAL, EARLIEST_PENDING_UPLOAD, LATEST, LATEST_TIERED, ListOffsetsPartition,
            ListOffsetsPartitionResponse, ListOffsetsRequest, ListOffsetsResponse, ListOffsetsTopic,
            ListOffsetsTopicResponse, MAX_TIMESTAMP,
        },
    },
};
use lab_runtime::{
    machine::{Ctx, Time},
    reply::Reply,
};
use lab_storage::log::{LookupError, TimestampOffset};

use super::{Broker, api::Api, dedup::Deduplicator};
use crate::{
    replica::{PartitionKey, loads::Attempt},
    waiters::Waiter,
};

const CONSUMER_REPLICA: i32 = -1;
const DEBUGGING_REPLICA: i32 = -2;

/// A request whose lookups by time wait for the disk, or for remote storage (`DelayedRemoteListOffsets`, KIP-1075).
#[derive(Clone, Debug)]
pub(super) struct DelayedListOffsets {
    reply: Reply,
    deadline: Time,
    /// The replica ID, and whether the isolation level is `read_committed`.
    asker: (i32, bool),
    response: ListOffsetsResponse,
    /// The lookups without a result, each with the indexes of its topic and partition in the response.
    waiting: Vec<(usize, usize, ListOffsetsPartition)>,
}

/// The result of a lookup.
enum Lookup {
    Done(Option<TimestampOffset>),
    /// The disk or remote storage is being read.
    Pending,
}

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
        let mut topics = Vec::with_capacity(self.topics.len());
        let mut waiting = Vec::new();
        let (allowed, denied): (Vec<_>, Vec<_>) =
            self.topics.into_iter().partition(|topic| broker.may(&reply, Resource::Topic(&topic.name)));
        for (name, partitions) in by_partition(allowed) {
            let mut responses = Vec::with_capacity(partitions.len());
            for (requested, twice) in partitions {
                let partition_index = requested.partition_index;
                let error = if twice { ErrorCode::InvalidRequest } else { ErrorCode::RequestTimedOut };
                waiting.extend((!twice).then_some((topics.len(), responses.len(), requested)));
                responses.push(ListOffsetsPartitionResponse {
                    partition_index,
                    error_code: error.code(),
                    ..Default::default()
                });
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
        let default_ms = broker.replicas.remote.as_ref().map_or(0, |remote| remote.settings.list_offsets_timeout_ms);
        let deadline =
            ctx.now.mono.plus_ms(u64::try_from(self.timeout_ms).ok().filter(|ms| *ms > 0).unwrap_or(default_ms));
        let asker = (self.replica_id, self.isolation_level == 1);
        broker.continue_list_offsets(ctx, DelayedListOffsets { reply, deadline, asker, response, waiting });
    }
}

impl Broker {
    /// Repeats the delayed lookups if remote storage has responded, and responds to the requests that have timed out.
    pub(super) fn complete_remote_list_offsets(&mut self, ctx: &mut Ctx) {
        let Some(remote) = &mut self.remote else { return };
        for (id, waiter) in remote.list_offsets.take_due(ctx.now.mono) {
            self.attempt_list_offsets(ctx, waiter.request, Some(id));
        }
    }

    /// Performs the lookups of `request` that have no result yet, and responds unless some must wait. Those that are
    /// still waiting for remote storage at the deadline get REQUEST_TIMED_OUT.
    pub(super) fn continue_list_offsets(&mut self, ctx: &mut Ctx, request: DelayedListOffsets) {
        self.attempt_list_offsets(ctx, request, None);
    }

    /// Like [`Self::continue_list_offsets`]. A request that has waited for remote storage keeps its position `id`.
    fn attempt_list_offsets(&mut self, ctx: &mut Ctx, mut request: DelayedListOffsets, id: Option<u64>) {
        let version = request.reply.version;
        let conn = request.reply.conn;
        let attempt = self.replicas.loads.begin(conn);
        request.waiting.retain(|(topic, partition, requested)| {
            let topic = &mut request.response.topics[*topic];
            let result = &mut topic.partitions[*partition];
            match self.fetch_offset_for_timestamp(ctx, &attempt, &topic.name, requested, request.asker, version) {
                Ok(Lookup::Pending) => return true,
                Ok(Lookup::Done(Some(found))) => {
                    result.error_code = 0;
                    result.timestamp = found.timestamp;
                    result.offset = found.offset;
                    if version >= 4 {
                        result.leader_epoch = found.leader_epoch;
                    }
                }
                Ok(Lookup::Done(None)) => result.error_code = 0,
                Err(error) => result.error_code = error.code(),
            }
            false
        });

        self.replicas.loads.end(ctx.out, conn, attempt);
        if !request.waiting.is_empty() && self.replicas.loads.is_waiting(conn) {
            self.loading_offsets.insert(conn, request);
            return;
        }

        let keys = self.awaited_reads(&request);
        let must_wait = !request.waiting.is_empty() && ctx.now.mono < request.deadline;
        let Some(remote) = self.remote.as_mut().filter(|_| must_wait) else {
            return self.conns.respond::<ListOffsetsRequest>(ctx, &request.reply, &request.response);
        };
        let waiter = Waiter { conn, deadline: request.deadline, keys, request };
        match id {
            Some(id) => remote.list_offsets.put_back(id, waiter),
            None => remote.list_offsets.push(waiter),
        }
    }

    /// Returns the partition of each waiting lookup, or `None` if its reads may not have started.
    fn awaited_reads(&self, request: &DelayedListOffsets) -> Vec<Option<PartitionKey>> {
        let awaited = |(topic, _, requested): &(usize, usize, ListOffsetsPartition)| {
            let topic_id = self.image.topic_id(&request.response.topics[*topic].name)?;
            let key = PartitionKey { topic_id, partition: requested.partition_index };
            let cache = &self.replicas.remote.as_ref()?.cache;
            (cache.can_load() && cache.loading_for(key) > 0).then_some(key)
        };
        request.waiting.iter().map(awaited).collect()
    }

    /// Looks up the offset for one partition entry (`requested`) of a ListOffsets request
    /// (`Partition.fetchOffsetForTimestamp`). Returns the offset with its timestamp and leader epoch, if one
    /// matches.
    ///
    /// A consumer (`replica_id` is -1) sees the log only up to the high watermark, or up to the last stable offset if
    /// `read_committed` is set.
    fn fetch_offset_for_timestamp(
        &mut self,
        ctx: &mut Ctx,
        attempt: &Attempt,
        topic: &str,
        requested: &ListOffsetsPartition,
        (replica_id, read_committed): (i32, bool),
        version: i16,
    ) -> Result<Lookup, ErrorCode> {
        if version < min_version_for(requested.timestamp) {
            return Err(ErrorCode::UnsupportedVersion);
        }
        let topic_id = self.image.topic_id(topic).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let partition =
            self.replicas.find(&self.image, PartitionKey { topic_id, partition: requested.partition_index })?;
        // With the debugging replica ID, any replica responds from its own log (`ReplicaManager.fetchOffset`).
        let epoch_start = if replica_id == DEBUGGING_REPLICA || partition.serves_leader(replica_id) {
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
        let with_epoch = |offset: i64| at(offset, log.epochs().epoch_at(offset).unwrap_or(-1));
        let broken = |error: LookupError| ErrorCode::from_code(error.code());
        let start = log.log_start_offset();
        let local_start = log.local_log_start_offset();
        let highest_remote = log.highest_remote_offset();
        let found = match requested.timestamp {
            LATEST if unsettled => return Err(not_yet),
            LATEST => return Ok(Lookup::Done(at(readable, partition.leader_epoch()))),
            EARLIEST => return Ok(Lookup::Done(with_epoch(start))),
            EARLIEST_LOCAL => return Ok(Lookup::Done(with_epoch(local_start))),
            LATEST_TIERED | EARLIEST_PENDING_UPLOAD if log.config().tiering.is_none() => return Ok(Lookup::Done(None)),
            LATEST_TIERED => with_epoch(highest_remote),
            // The broker has not loaded the list of remote segments yet.
            EARLIEST_PENDING_UPLOAD if highest_remote < 0 && start < local_start => return Ok(Lookup::Done(None)),
            EARLIEST_PENDING_UPLOAD => with_epoch(start.max(highest_remote + 1)),
            // As in Kafka, only the local segments are searched.
            MAX_TIMESTAMP => match attempt.search(ctx.disk, |disk| log.offset_of_max_timestamp(disk)) {
                Some(found) => found.map_err(broken)?,
                None => return Ok(Lookup::Pending),
            },
            ..0 => unreachable!("the version check rejects other negative timestamps"),
            timestamp => match self.replicas.attempt_offset_for_timestamp(ctx, attempt, partition.key, timestamp)? {
                Some(found) => found,
                None => return Ok(Lookup::Pending),
            },
        };
        match found.filter(|f| f.offset < readable) {
            None if unsettled => Err(not_yet),
            found => Ok(Lookup::Done(found)),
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
    let mut topics = Vec::<(String, Vec<_>)>::new();
    let mut once = Deduplicator::default();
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
