//! The fetching side of replication: a follower's or observer's Fetch requests, and the handling of their responses
//! (`KafkaRaftClient.handleFetchResponse`).

use bytes::Bytes;
use lab_common::{
    bug,
    id::{Endpoint, NodeId, Uuid},
};
use lab_protocol::wire::{
    batch::batches,
    error::ErrorCode,
    fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic, PartitionData, ReplicaState},
    fetch_snapshot::{FetchSnapshotRequest, FetchSnapshotResponse, PartitionSnapshot, SnapshotId, TopicSnapshot},
};
use lab_runtime::{machine::Ctx, trace::EventKind};
use lab_storage::disposal::Evidence;

use super::{
    Raft, Role,
    fetch::FETCH_MAX_BYTES,
    requests::{InFlight, RequestKind},
    respond::TOPIC,
    snapshot::SnapshotKey,
    view::record_types,
};

/// The longest time that the leader may delay a fetch response (`KafkaRaftClient.MAX_FETCH_WAIT_MS`).
const FETCH_WAIT_MS: i32 = 500;

/// A metadata snapshot that this replica is downloading from the leader with FetchSnapshot requests. `chunks` holds the
/// parts received so far, and `position` is the next byte to request.
#[derive(Clone, Debug)]
pub(super) struct SnapshotDownload {
    key: SnapshotKey,
    chunks: Vec<Bytes>,
    position: i64,
}

impl Raft {
    /// Sends a Fetch request to the node `to`, or to any voter if `to` is `None`. During a snapshot download, sends
    /// FetchSnapshot instead. A voter sends nothing until its log is synced to disk, because the leader takes the fetch
    /// offset as an acknowledgement of all earlier records.
    pub(super) fn fetch_from(&mut self, ctx: &mut Ctx<'_>, to: Option<NodeId>) {
        let is_durable = self.log.durable_end() >= self.log.end_offset();
        bug!(VoterAcksUnsynced => is_durable = true);
        if (self.can_vote && !is_durable) || self.log.is_installing() {
            return;
        }
        let to = loop {
            let Some(next) = to.or_else(|| self.pick_voter()) else { return };
            if self.is_ready(ctx, next) {
                break next;
            }
            // While reconnecting to a lost leader, try the other voters immediately.
            if to.is_some() {
                return;
            }
        };
        if self.download.is_some() {
            return self.fetch_snapshot_from(ctx, to);
        }
        if self.config.supports_dynamic_quorum && (self.maybe_send_update(ctx, to) || self.maybe_join(ctx, to)) {
            return;
        }
        let partition = FetchPartition {
            partition: 0,
            current_leader_epoch: self.election.epoch,
            fetch_offset: self.log.end_offset(),
            last_fetched_epoch: self.log.last_epoch(),
            log_start_offset: self.log.start_offset(),
            partition_max_bytes: FETCH_MAX_BYTES,
            replica_directory_id: self.config.directory_id,
            high_watermark: self.high_watermark.unwrap_or(-1),
        };
        let mut request = FetchRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            replica_state: ReplicaState { replica_id: self.config.node_id.0, replica_epoch: -1 },
            max_wait_ms: FETCH_WAIT_MS,
            max_bytes: FETCH_MAX_BYTES,
            topics: vec![FetchTopic {
                topic_id: Uuid::METADATA_TOPIC,
                partitions: vec![partition],
                ..Default::default()
            }],
            ..Default::default()
        };

        let sample = self.sample(ctx.disk);
        if let Some(sample) = sample {
            sample.select(&mut request);
        }
        self.send_request(ctx, to, sample.map_or(RequestKind::Fetch, RequestKind::FetchSample), &request);
    }

    pub(super) fn handle_fetch_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: NodeId,
        request: InFlight,
        response: FetchResponse,
    ) {
        let topic = response.responses.into_iter().next();
        let Some(partition) = topic.and_then(|topic| topic.partitions.into_iter().next()) else {
            if response.error_code == ErrorCode::InconsistentClusterId.code() {
                ctx.out.note(|| EventKind::TurnedAway { by: from, error: response.error_code });
            }
            return self.back_off(from);
        };
        let error = ErrorCode::from_code(partition.error_code);
        let leader = partition.current_leader.leader_id;
        // The epoch of a single voter never falls, whereas one of several may just not know of the latest election.
        let epoch = partition.current_leader.leader_epoch;
        let is_only_voter = self.kraft_version() == 0 && self.voters().len() == 1;
        if is_only_voter && leader >= 0 && epoch < self.log.last_epoch() && self.committed.includes(0) {
            let symptom = format!("its leader is in epoch {epoch}, and not in {} or later", self.log.last_epoch());
            return self.keep_committed(ctx, &symptom);
        }
        let node = response.node_endpoints.into_iter().find(|node| node.node_id == leader);
        let endpoint = node.and_then(|node| Some(Endpoint { host: node.host, port: node.port.try_into().ok()? }));
        self.learn_leader(ctx, partition.current_leader.leader_epoch, leader, endpoint);
        self.maybe_transition(ctx, partition.current_leader.leader_epoch, Some(NodeId(leader)));
        if request.round != self.round {
            // The response revealed the leader; the next fetch is sent as a follower.
            return;
        }
        if error != ErrorCode::None || self.election.leader != Some(from) {
            return self.back_off(from);
        }
        if partition.current_leader.leader_epoch != self.election.epoch {
            return self.back_off(from);
        }
        let applied = match request.ask {
            RequestKind::FetchSample(sample) => self.compare_history(sample, &partition),
            _ => self.apply_fetch_response(ctx, &partition),
        };
        match applied {
            Ok(()) => {
                self.reset_backoff(from);
                let deadline = self.fetch_deadline();
                if matches!(self.role, Role::Follower { .. }) {
                    self.role = Role::Follower { deadline, has_fetched: true, is_searching: false };
                }
            }
            Err(ApplyError::Later) => {
                // The leader is healthy and the problem is local, such as a full disk, so do not start an election.
                let deadline = self.fetch_deadline();
                if let Role::Follower { deadline: current, .. } = &mut self.role {
                    *current = deadline;
                }
                self.back_off(from);
            }
            Err(ApplyError::Never(symptom)) => self.keep_committed(ctx, &symptom),
        }
    }

    /// Applies the leader's Fetch response to the local metadata log. Depending on the response, truncates a diverging
    /// log, starts a snapshot download, or appends the records and advances the high watermark.
    fn apply_fetch_response(&mut self, ctx: &mut Ctx<'_>, partition: &PartitionData) -> Result<(), ApplyError> {
        let diverging = &partition.diverging_epoch;
        if diverging.epoch >= 0 {
            return self.truncate(ctx, diverging.epoch, diverging.end_offset);
        }
        if partition.snapshot_id.epoch >= 0 || partition.snapshot_id.end_offset >= 0 {
            let key = SnapshotKey { end_offset: partition.snapshot_id.end_offset, epoch: partition.snapshot_id.epoch };
            if key.end_offset > 0 && self.committed.includes(key.end_offset) && !self.lacks_committed() {
                let symptom = format!("its leader's snapshot ends at offset {}", key.end_offset);
                return Err(ApplyError::Never(symptom));
            }
            if key.end_offset <= 0 || key.epoch < 0 || self.high_watermark.is_some_and(|known| key.end_offset < known) {
                return Err(ApplyError::Later);
            }
            self.download = Some(SnapshotDownload { key, chunks: Vec::new(), position: 0 });
            return Ok(());
        }
        let base_offset = self.log.end_offset();
        let records = partition.records.bytes();
        if !records.is_empty() {
            // The size limit may cut off the last batch, so take only complete ones.
            let mut end = 0;
            let mut next = base_offset;
            for batch in batches(&records).map_while(Result::ok) {
                let header = &batch.header;
                if header.base_offset != next
                    || header.partition_leader_epoch > self.election.epoch
                    || batch.check_crc().is_err()
                {
                    break;
                }
                next = header.next_offset();
                end += header.total_len();
            }
            if end == 0 {
                return Err(ApplyError::Later);
            }
            let records = records.slice(..end);
            let appended = if self.can_vote {
                self.log.append(ctx.disk, &records)
            } else {
                self.log.append_or_defer(ctx.disk, &records)
            };
            self.note_appended(ctx, &records);
            appended.map_err(|_| ApplyError::Later)?;
            let last_offset = self.log.end_offset() - 1;
            ctx.out.trace(|| {
                let (records, kinds) =
                    batches(&records).map_while(Result::ok).flat_map(|batch| record_types(&batch)).unzip();
                EventKind::MetadataAppended { base_offset, last_offset, records, kinds }
            });
        }
        // The leader's high watermark may be beyond the records that it has sent.
        let committed = partition.high_watermark.min(self.log.end_offset());
        if committed >= 0 {
            self.raise_high_watermark(ctx, committed);
        }
        Ok(())
    }

    /// Truncates the local metadata log to where it diverges from the leader's log (KIP-595). `epoch` is the diverging
    /// epoch that the leader reported, and `end_offset` is where that epoch ends in the leader's log.
    ///
    /// Returns a fatal error if committed records would be removed. Returns a retriable error if there is nothing to
    /// remove or the disk fails.
    fn truncate(&mut self, ctx: &mut Ctx<'_>, epoch: i32, end_offset: i64) -> Result<(), ApplyError> {
        let (own_epoch, own_end_offset) = self.log.end_offset_for(epoch);
        let to = if own_epoch == epoch { own_end_offset.min(end_offset) } else { own_end_offset };
        let to = to.max(self.log.start_offset());
        let was_committed = self.committed.includes(to.min(end_offset)) && !self.lacks_committed();
        if was_committed || self.high_watermark.is_some_and(|committed| to < committed) {
            let symptom = format!("its leader requires truncating the metadata log to offset {}", to.min(end_offset));
            return Err(ApplyError::Never(symptom));
        }
        let from = self.log.end_offset();
        if to >= from {
            // There is nothing to truncate, so back off before retrying.
            return Err(ApplyError::Later);
        }
        let truncated = self.log.truncate_with(ctx.disk, to, self.is_uncommitted(to).then_some(Evidence::Diverged));
        if self.voters.truncate_to(self.log.end_offset()) {
            self.voters_changed(ctx);
        }
        let stray = truncated.map_err(|_| ApplyError::Later)?;
        ctx.out.note(|| EventKind::MetadataTruncated { to, from });
        if let Some(stray) = stray {
            self.note_set_aside(ctx, &stray, format!("the quorum leader lacks the offsets from {to} on"));
        }
        Ok(())
    }

    fn fetch_snapshot_from(&mut self, ctx: &mut Ctx<'_>, to: NodeId) {
        let Some(download) = &self.download else { return };
        let partition = PartitionSnapshot {
            partition: 0,
            current_leader_epoch: self.election.epoch,
            snapshot_id: SnapshotId { end_offset: download.key.end_offset, epoch: download.key.epoch },
            position: download.position,
            replica_directory_id: self.config.directory_id,
        };
        let request = FetchSnapshotRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            replica_id: self.config.node_id.0,
            max_bytes: FETCH_MAX_BYTES,
            topics: vec![TopicSnapshot { name: TOPIC.into(), partitions: vec![partition] }],
        };
        self.send_request(ctx, to, RequestKind::FetchSnapshot, &request);
    }

    /// Handles a FetchSnapshot response (`KafkaRaftClient.handleFetchSnapshotResponse`).
    pub(super) fn handle_fetch_snapshot_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: NodeId,
        request: InFlight,
        response: FetchSnapshotResponse,
    ) {
        let topic = response.topics.into_iter().next();
        let Some(partition) = topic.and_then(|topic| topic.partitions.into_iter().next()) else {
            if response.error_code == ErrorCode::InconsistentClusterId.code() {
                ctx.out.note(|| EventKind::TurnedAway { by: from, error: response.error_code });
            }
            return self.back_off(from);
        };
        let leader = &partition.current_leader;
        self.maybe_transition(ctx, leader.leader_epoch, Some(NodeId(leader.leader_id)));
        if request.round != self.round {
            return;
        }
        let Some(download) = &mut self.download else { return };
        let chunk = partition.unaligned_records.bytes();
        let is_next = partition.snapshot_id.end_offset == download.key.end_offset
            && partition.snapshot_id.epoch == download.key.epoch
            && partition.position == download.position
            && partition.size > partition.position
            && !chunk.is_empty();
        if partition.error_code != ErrorCode::None.code() || !is_next {
            // The leader may have a newer snapshot, which the next fetch reveals.
            self.download = None;
            return self.back_off(from);
        }
        download.position += chunk.len() as i64;
        download.chunks.push(chunk);
        let is_whole = download.position >= partition.size;
        self.reset_backoff(from);
        let deadline = self.fetch_deadline();
        if matches!(self.role, Role::Follower { .. }) {
            self.role = Role::Follower { deadline, has_fetched: true, is_searching: false };
        }
        if is_whole && let Some(SnapshotDownload { key, chunks, .. }) = self.download.take() {
            self.install_snapshot(ctx, from, key, &chunks.concat());
        }
    }
}

/// The reason that a follower could not apply the leader's Fetch response to its metadata log.
pub(super) enum ApplyError {
    /// A retriable error, such as a full disk or an invalid response. The replica backs off and fetches again.
    Later,
    /// A fatal error: the leader requires this replica to truncate committed records. Holds what shows that.
    Never(String),
}
