//! WriteTxnMarkers: appends a commit or abort marker to partitions that this broker leads. For `__consumer_offsets`,
//! the group coordinator writes the marker (`KafkaApis.handleWriteTxnMarkersRequest`).

use lab_common::{
    id::{ConnId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::{
    authorize::Resource,
    wire::{
        batch::EndMarker,
        error::ErrorCode,
        produce::ProduceResponse,
        write_txn_markers::{
            WritableTxnMarker, WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopic,
            WritableTxnMarkerTopicResult, WriteTxnMarkersRequest, WriteTxnMarkersResponse,
        },
    },
};
use lab_runtime::{machine::Ctx, reply::Reply, trace::TransactionEvent};
use lab_storage::log::Origin;

use super::{
    Broker,
    api::{Api, Guarded},
};
use crate::{
    group::{MarkerPart, OFFSETS_TOPIC},
    replica::{
        PartitionKey,
        produce::{ACKS_ALL, PlannedAppend, PlannedBatch, PlannedTopic, ProduceOutcome, ProducePlan},
    },
};

/// The `transaction_version` of a WriteTxnMarkers entry whose transaction protocol version is unknown
/// (`TransactionVersion.TV_UNKNOWN`). A marker with this value is not written, and fails with UNKNOWN_SERVER_ERROR.
const TV_UNKNOWN: i8 = -1;

/// A WriteTxnMarkers request that is waiting for its markers to reach all in-sync replicas.
#[derive(Clone, Debug)]
pub(crate) struct PendingMarkers {
    reply: Reply,
    parts: Vec<Part>,
    /// The marker of each of `parts`.
    ends: Vec<EndMarker>,
    /// For each marker passed to the replica manager, its index in `parts`. The replica manager returns its results in
    /// the same order.
    produced: Vec<usize>,
}

/// The write of one producer's commit or abort marker to one partition, and its result.
#[derive(Clone, Debug)]
struct Part {
    producer_id: i64,
    partition: TopicPartition,
    /// The error code of the marker's write (`ErrorCode::None` on success), or `None` while the write is pending.
    error: Option<ErrorCode>,
}

impl Api for WriteTxnMarkersRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let is_known =
            |topic: &str, index| broker.image.topic(topic).is_some_and(|known| known.partitions.contains_key(&index));
        let is_impossible = |marker: &WritableTxnMarker| {
            let known =
                |topic: &WritableTxnMarkerTopic| topic.partition_indexes.iter().any(|&i| is_known(&topic.name, i));
            (marker.producer_id < 0 || marker.producer_epoch < 0) && marker.topics.iter().any(known)
        };
        if self.markers.iter().any(is_impossible) {
            // Kafka cannot build such a batch (`MemoryRecordsBuilder.setProducerState`), which fails the whole request.
            let response = self.reject(reply.version, ErrorCode::UnknownServerError);
            return broker.conns.respond::<Self>(ctx, &reply, &response);
        }
        let conn = reply.conn;
        let mut parts = Vec::new();
        let mut ends = Vec::new();
        let mut topics = Vec::new();
        let mut produced = Vec::new();
        let mut of_groups = Vec::new();
        for marker in &self.markers {
            let end = EndMarker {
                producer_id: marker.producer_id,
                producer_epoch: marker.producer_epoch,
                committed: marker.transaction_result,
                coordinator_epoch: marker.coordinator_epoch,
            };
            let version = marker.transaction_version;
            for topic in &marker.topics {
                for &index in &topic.partition_indexes {
                    let place = parts.len();
                    let partition = TopicPartition::new(topic.name.as_str(), index);
                    let key = broker.image.topic_id(&topic.name);
                    let key = key.map(|topic_id| PartitionKey { topic_id, partition: index });
                    let is_here = key.is_some_and(|key| broker.replicas.find(&broker.image, key).is_ok());
                    let error = (!is_here).then_some(ErrorCode::UnknownTopicOrPartition);
                    let error = error.or((version == TV_UNKNOWN).then_some(ErrorCode::UnknownServerError));
                    parts.push(Part { producer_id: marker.producer_id, partition, error });
                    ends.push(end);
                    if topic.name == OFFSETS_TOPIC && error.is_none() {
                        of_groups.push((index, (end, version), MarkerPart { conn, part: place }));
                    } else if let Some(key) = key.filter(|_| error.is_none()) {
                        produced.push(place);
                        topics.push(planned(ctx.now.wall_ms, key, &topic.name, end, version));
                    }
                }
            }
        }
        broker.transactions.marking.insert(conn, PendingMarkers { reply: reply.clone(), parts, ends, produced });
        for (partition, end, part) in of_groups {
            broker.groups.complete_transaction(ctx, &broker.image, partition, end, part);
        }
        if topics.is_empty() {
            return broker.maybe_complete_markers(ctx, conn);
        }
        let timeout_ms = broker.config.request_timeout_ms;
        let plan = ProducePlan { reply, acks: ACKS_ALL, timeout_ms, version: 0, topics, transactional_id: None };
        if let ProduceOutcome::Answered(reply, response) = broker.replicas.produce(ctx, &broker.image, plan) {
            broker.markers_written(ctx, reply.conn, &response);
        }
    }
}

impl Guarded for WriteTxnMarkersRequest {
    fn needs(&self, _version: i16) -> Option<Resource<'_>> {
        Some(Resource::Cluster)
    }

    fn reject(&self, _version: i16, error: ErrorCode) -> WriteTxnMarkersResponse {
        // The response covers the last marker of each producer, even one without partitions
        // (`WriteTxnMarkersRequest.getErrorResponse`).
        let last: SortedMap<_, _> = self.markers.iter().map(|marker| (marker.producer_id, marker)).collect();
        let markers = last.into_iter().map(|(producer_id, marker)| {
            let parts = marker.topics.iter().flat_map(|topic| {
                let partitions =
                    topic.partition_indexes.iter().map(|&index| TopicPartition::new(topic.name.as_str(), index));
                partitions.map(|partition| Part { producer_id, partition, error: Some(error) })
            });
            response(parts.collect())
                .markers
                .pop()
                .unwrap_or(WritableTxnMarkerResult { producer_id, topics: Vec::new() })
        });
        WriteTxnMarkersResponse { markers: markers.collect() }
    }
}

fn planned(now_ms: i64, key: PartitionKey, name: &str, end: EndMarker, transaction_version: i8) -> PlannedTopic {
    let batch = PlannedBatch::of_own(&end.batch(now_ms).build(), Origin::Marker { transaction_version });
    let append = PlannedAppend { index: key.partition, key: Some(key), batch: Ok(batch), answer_instead: None };
    PlannedTopic { name: name.to_owned(), topic_id: key.topic_id, partitions: vec![append] }
}

impl Broker {
    /// Records the results of appending transaction markers for the WriteTxnMarkers request on `conn`. Responds once
    /// every marker has a result. The results come as a Produce response, because markers use the Produce path.
    pub(super) fn markers_written(&mut self, ctx: &mut Ctx, conn: ConnId, response: &ProduceResponse) {
        let Some(marking) = self.transactions.marking.get_mut(&conn) else { return };
        let errors = response.responses.iter().flat_map(|topic| &topic.partition_responses).map(|part| part.error_code);
        for (&place, error) in marking.produced.iter().zip(errors) {
            marking.parts[place].error = Some(ErrorCode::from_code(error));
        }
        self.maybe_complete_markers(ctx, conn);
    }

    /// Records the `result` of writing the marker `part` to `__consumer_offsets`. Answers the WriteTxnMarkers request
    /// once all its markers have a result.
    ///
    /// Errors such as NOT_COORDINATOR become NOT_LEADER_OR_FOLLOWER, because the sender expects a partition leader's
    /// errors.
    pub(super) fn group_marker_written(&mut self, ctx: &mut Ctx, part: MarkerPart, result: Result<(), ErrorCode>) {
        let error = match result {
            Ok(()) => ErrorCode::None,
            Err(
                ErrorCode::CoordinatorNotAvailable | ErrorCode::CoordinatorLoadInProgress | ErrorCode::NotCoordinator,
            ) => ErrorCode::NotLeaderOrFollower,
            Err(error) => error,
        };
        if let Some(known) =
            self.transactions.marking.get_mut(&part.conn).and_then(|marking| marking.parts.get_mut(part.part))
        {
            known.error = Some(error);
        }
        self.maybe_complete_markers(ctx, part.conn);
    }

    fn maybe_complete_markers(&mut self, ctx: &mut Ctx, conn: ConnId) {
        let is_done = |marking: &PendingMarkers| marking.parts.iter().all(|part| part.error.is_some());
        if self.transactions.marking.get(&conn).is_some_and(is_done)
            && let Some(PendingMarkers { reply, parts, ends, .. }) = self.transactions.marking.remove(&conn)
        {
            for (part, end) in parts.iter().zip(ends).filter(|(part, _)| part.error == Some(ErrorCode::None)) {
                let EndMarker { committed, producer_epoch, coordinator_epoch, .. } = end;
                ctx.out.trace(|| {
                    let partition = part.partition.clone();
                    TransactionEvent::MarkerWritten { partition, committed, producer_epoch, coordinator_epoch }.into()
                });
            }
            self.conns.respond::<WriteTxnMarkersRequest>(ctx, &reply, &response(parts));
        }
    }
}

/// Builds a WriteTxnMarkers response from the result of each marker write, grouped by producer and topic.
fn response(parts: Vec<Part>) -> WriteTxnMarkersResponse {
    let mut markers: Vec<WritableTxnMarkerResult> = Vec::new();
    let mut places = SortedMap::new();
    for Part { producer_id, partition: TopicPartition { topic, partition }, error } in parts {
        let at = *places.entry(producer_id).or_insert_with(|| {
            markers.push(WritableTxnMarkerResult { producer_id, topics: Vec::new() });
            markers.len() - 1
        });
        let topics = &mut markers[at].topics;
        let at = topics.iter().position(|known| known.name == topic).unwrap_or_else(|| {
            topics.push(WritableTxnMarkerTopicResult { name: topic, partitions: Vec::new() });
            topics.len() - 1
        });
        let error_code = error.unwrap_or(ErrorCode::UnknownServerError).code();
        let partitions = &mut topics[at].partitions;
        // If a partition has two markers, the later result wins.
        partitions.retain(|known| known.partition_index != partition);
        partitions.push(WritableTxnMarkerPartitionResult { partition_index: partition, error_code });
    }
    WriteTxnMarkersResponse { markers }
}
