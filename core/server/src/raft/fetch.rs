//! Serves fetches of the metadata log. Fetches are the only replication mechanism, and the leader's only source for the
//! replicas' progress (`KafkaRaftClient.handleFetchRequest`).

use bytes::Bytes;
use lab_common::{
    bug,
    id::{EventId, NodeId, Uuid},
};
use lab_protocol::wire::{
    error::ErrorCode,
    fetch::{
        EpochEndOffset, FetchRequest, FetchResponse, FetchTopic, FetchableTopicResponse, LeaderIdAndEpoch,
        NodeEndpoint, PartitionData, SnapshotId,
    },
    records::Records,
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Raft, Role, quorum_state_file::ReplicaKey, respond::TOPIC};
use crate::waiters::Waiter;

/// The maximum number of record bytes in one Fetch response for the metadata log, even if the request allows more
/// (`KafkaRaftClient.MAX_BATCH_SIZE_BYTES`).
pub(super) const FETCH_MAX_BYTES: i32 = 8 << 20;

/// A Fetch request for the metadata log that the leader is holding until there are new records, the high watermark
/// advances, or its deadline passes.
#[derive(Clone, Debug)]
pub(super) struct ParkedFetch {
    to: Reply,
    params: FetchParams,
    cause: Option<EventId>,
}

/// An offset that a delayed fetch has seen. The fetch completes when the leader's is higher.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Seen {
    LogEnd(i64),
    HighWatermark(i64),
}

/// The fields of a Fetch request for the metadata log that the leader needs to build the response.
#[derive(Clone, Copy, Debug)]
struct FetchParams {
    replica: ReplicaKey,
    offset: i64,
    last_fetched_epoch: i32,
    current_leader_epoch: i32,
    max_bytes: i32,
    /// The high watermark that the fetching replica already knows. If the leader's high watermark is higher, the leader
    /// responds immediately instead of waiting for new records (KIP-1166). Older request versions lack this field and
    /// get no such early response.
    high_watermark: i64,
}

/// The result of checking a replica's fetch offset and last epoch against the leader's log. With `Valid`, the replica
/// can fetch from that offset. With `Diverging`, it must first truncate its log. With `Snapshot`, it must download the
/// given snapshot.
enum Position {
    Valid,
    Diverging { epoch: i32, end_offset: i64 },
    Snapshot { end_offset: i64, epoch: i32 },
}

impl Raft {
    pub(super) fn handle_fetch(&mut self, ctx: &mut Ctx<'_>, to: &Reply, request: &FetchRequest) {
        if !self.is_cluster(request.cluster_id.as_ref()) {
            return self.respond_fetch_error(ctx, to, ErrorCode::InconsistentClusterId);
        }
        let partition = match request.topics.as_slice() {
            [FetchTopic { topic, topic_id, partitions }]
                if *topic_id == Uuid::METADATA_TOPIC || (to.version < 13 && topic == TOPIC) =>
            {
                match partitions.as_slice() {
                    [partition] if partition.partition == 0 => partition,
                    _ => return self.respond_fetch_error(ctx, to, ErrorCode::InvalidRequest),
                }
            }
            _ => return self.respond_fetch_error(ctx, to, ErrorCode::InvalidRequest),
        };
        let replica_id = if to.version < 15 { request.replica_id } else { request.replica_state.replica_id };
        self.identify(ctx, to.conn, replica_id);
        let params = FetchParams {
            replica: ReplicaKey { id: NodeId(replica_id), directory_id: partition.replica_directory_id },
            offset: partition.fetch_offset,
            last_fetched_epoch: partition.last_fetched_epoch,
            current_leader_epoch: partition.current_leader_epoch,
            max_bytes: request.max_bytes.min(FETCH_MAX_BYTES),
            high_watermark: partition.high_watermark,
        };
        if request.max_wait_ms < 0
            || params.offset < 0
            || params.last_fetched_epoch < 0
            || params.last_fetched_epoch > params.current_leader_epoch
        {
            let response = self.fetch_partition(ErrorCode::InvalidRequest);
            self.respond_fetch(ctx, to, response);
            return;
        }
        let response = self.try_fetch(ctx, params);
        if request.max_wait_ms == 0 || self.must_respond_now(&response, params) {
            self.respond_fetch(ctx, to, response);
        } else {
            let deadline = self.now.plus_ms(request.max_wait_ms as u64);
            to.park(ctx);
            let keys = vec![Seen::LogEnd(params.offset), Seen::HighWatermark(params.high_watermark)];
            let request = ParkedFetch { to: to.clone(), params, cause: ctx.out.cause() };
            self.parked.push(Waiter { conn: to.conn, deadline, keys, request });
        }
    }

    /// Whether to send the fetch `response` now, rather than wait for new data. True if it has an error,
    /// records, a diverging epoch, a snapshot id, or a higher high watermark than the request `params` had.
    fn must_respond_now(&self, response: &PartitionData, params: FetchParams) -> bool {
        response.error_code != ErrorCode::None.code()
            || !response.records.is_empty()
            || response.diverging_epoch.epoch >= 0
            || response.snapshot_id.epoch >= 0
            || response.high_watermark > params.high_watermark
    }

    /// Builds the response to a fetch of the metadata log; `params` holds the request's parameters. The response has
    /// records, a diverging epoch, a snapshot id or an error. On the leader, this also records the fetching replica's
    /// progress, which may advance the high watermark.
    fn try_fetch(&mut self, ctx: &mut Ctx<'_>, params: FetchParams) -> PartitionData {
        if let Err(error) = self.check_leader(params.current_leader_epoch) {
            return self.fetch_partition(error);
        }
        match self.validate_offset_and_epoch(params.offset, params.last_fetched_epoch) {
            Position::Snapshot { end_offset, epoch } => {
                self.note_fetch(ctx, params.replica, None);
                PartitionData { snapshot_id: SnapshotId { end_offset, epoch }, ..self.fetch_partition(ErrorCode::None) }
            }
            Position::Diverging { epoch, end_offset } => {
                self.note_fetch(ctx, params.replica, None);
                let diverging_epoch = EpochEndOffset { epoch, end_offset };
                PartitionData { diverging_epoch, ..self.fetch_partition(ErrorCode::None) }
            }
            Position::Valid => {
                self.note_fetch(ctx, params.replica, Some(params.offset));
                self.advance_high_watermark(ctx);
                match self.log.read(ctx.disk, params.offset, params.max_bytes) {
                    Ok(parts) => {
                        PartitionData { records: Records::Parts(parts), ..self.fetch_partition(ErrorCode::None) }
                    }
                    Err(_) => self.fetch_partition(ErrorCode::UnknownServerError),
                }
            }
        }
    }

    /// Checks that this node can serve a leader-only request, such as Fetch, that was sent for `epoch`
    /// (`validateLeaderOnlyRequest`). Returns the error code for the response if the node is shutting down, is in
    /// another epoch, or is not the leader.
    pub(super) fn check_leader(&self, epoch: i32) -> Result<(), ErrorCode> {
        match () {
            () if self.shutdown.is_some() => Err(ErrorCode::BrokerNotAvailable),
            () if epoch < self.election.epoch => Err(ErrorCode::FencedLeaderEpoch),
            () if epoch > self.election.epoch => Err(ErrorCode::UnknownLeaderEpoch),
            () if !self.is_leader() => Err(ErrorCode::NotLeaderOrFollower),
            () => Ok(()),
        }
    }

    /// Checks a fetching replica's position against this log. `offset` is its fetch offset, and `last_fetched_epoch` is
    /// the epoch of its last record. The result tells whether the replica can fetch from there, has diverged and must
    /// truncate, or needs a snapshot (`ReplicatedLog.validateOffsetAndEpoch`).
    fn validate_offset_and_epoch(&self, offset: i64, last_fetched_epoch: i32) -> Position {
        if let (Some(latest), Some(oldest)) = (self.log.latest_snapshot(), self.log.oldest_snapshot()) {
            let start = self.log.start_offset();
            if offset == 0
                || offset < start
                || (offset == start && start == oldest.end_offset && last_fetched_epoch != oldest.epoch)
                || last_fetched_epoch < oldest.epoch
            {
                return Position::Snapshot { end_offset: latest.end_offset, epoch: latest.epoch };
            }
        }
        let (epoch, end_offset) = self.log.end_offset_for(last_fetched_epoch);
        let diverges = epoch != last_fetched_epoch || end_offset < offset;
        bug!(QuorumDivergenceUnnoticed => diverges = false);
        if diverges {
            return Position::Diverging { epoch, end_offset };
        }
        Position::Valid
    }

    /// Completes the delayed fetches that have new data or have timed out.
    pub(super) fn serve_parked(&mut self, ctx: &mut Ctx<'_>) {
        if self.parked.is_empty() || !self.is_leader() {
            return;
        }
        self.parked.wake_range(Seen::LogEnd(i64::MIN)..Seen::LogEnd(self.log.end_offset()));
        self.parked.wake_range(Seen::HighWatermark(i64::MIN)..Seen::HighWatermark(self.leader_high_watermark()));

        let cause = ctx.out.cause();
        for (_, Waiter { deadline, request: fetch, .. }) in self.parked.take_due(self.now) {
            if deadline <= self.now {
                ctx.out.because(fetch.cause);
            }
            let response = self.try_fetch(ctx, fetch.params);
            self.complete(ctx, &fetch, response);
            ctx.out.because(cause);
        }
    }

    /// Fails all delayed fetches after losing leadership, so that the replicas find the new leader.
    pub(super) fn reject_parked(&mut self, ctx: &mut Ctx<'_>) {
        self.parked.wake_all();
        for (_, Waiter { request: fetch, .. }) in self.parked.take_due(self.now) {
            let error = self.check_leader(fetch.params.current_leader_epoch).err();
            let response = self.fetch_partition(error.unwrap_or(ErrorCode::NotLeaderOrFollower));
            self.complete(ctx, &fetch, response);
        }
    }

    fn complete(&mut self, ctx: &mut Ctx<'_>, fetch: &ParkedFetch, response: PartitionData) {
        self.respond_fetch(ctx, &fetch.to, response);
        if self.store.is_durable() {
            fetch.to.unpark(ctx);
        }
    }

    fn leader_high_watermark(&self) -> i64 {
        match &self.role {
            Role::Leader(leader) => leader.high_watermark.unwrap_or(-1),
            _ => -1,
        }
    }

    /// Builds a Fetch response entry for the metadata partition with `error` and no records. It reports the current
    /// leader, the high watermark and the log start offset.
    fn fetch_partition(&self, error: ErrorCode) -> PartitionData {
        PartitionData {
            partition_index: 0,
            error_code: error.code(),
            high_watermark: self.leader_high_watermark(),
            log_start_offset: self.log.start_offset(),
            current_leader: LeaderIdAndEpoch { leader_id: self.leader_id_or_none(), leader_epoch: self.election.epoch },
            records: Records::Bytes(Bytes::new()),
            ..Default::default()
        }
    }

    fn respond_fetch(&mut self, ctx: &mut Ctx<'_>, to: &Reply, partition: PartitionData) {
        let leader = self.leader().into_iter();
        let endpoint = |(id, at): (NodeId, lab_common::id::Endpoint)| NodeEndpoint {
            node_id: id.0,
            host: at.host,
            port: i32::from(at.port),
            rack: None,
        };
        let topic =
            FetchableTopicResponse { topic: TOPIC.into(), topic_id: Uuid::METADATA_TOPIC, partitions: vec![partition] };
        let response = FetchResponse {
            responses: vec![topic],
            node_endpoints: leader.map(endpoint).collect(),
            ..Default::default()
        };
        self.respond::<FetchRequest>(ctx, to, &response);
    }

    fn respond_fetch_error(&mut self, ctx: &mut Ctx<'_>, to: &Reply, error: ErrorCode) {
        self.respond::<FetchRequest>(ctx, to, &FetchResponse { error_code: error.code(), ..Default::default() });
    }
}
