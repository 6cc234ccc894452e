//! Handles a leader's responses: appends records, truncates on divergence, or resets an out-of-range offset.

use bytes::Bytes;
use lab_common::{bug, id::NodeId};
use lab_protocol::wire::{
    error::ErrorCode,
    fetch::{FetchRequest, FetchResponse, PartitionData},
    frame::parse_response,
    list_offsets::ListOffsetsRequest,
    offset_for_leader_epoch::OffsetForLeaderEpochRequest,
    primitive::DecodeError,
};
use lab_runtime::{machine::Ctx, trace::EventKind};
use lab_storage::{disk::DiskError, log::AppendError};

use super::{FetcherRequest, OffsetResetStep, SentState, Session, stall};
use crate::replica::{
    PartitionKey,
    manager::{ReplicaManager, disk_error_event},
    partition::Role,
};

impl ReplicaManager {
    pub(super) fn handle_leader_response(
        &mut self,
        ctx: &mut Ctx,
        leader: NodeId,
        request: FetcherRequest,
        version: i16,
        bytes: &Bytes,
    ) {
        let understood = self.apply_leader_response(ctx, leader, request, version, bytes);
        if let Err(error) = understood
            && let Some(fetcher) = self.fetchers.get_mut(&leader)
        {
            fetcher.network.disconnect(ctx, leader);
            fetcher.back_off(ctx.now.mono, self.config.replica_fetch_backoff_ms);
            self.response_failed(ctx, leader, format!("the response cannot be read: {error}"));
        }
    }

    /// Parses and applies the leader's response to `request`. Fails if the response is malformed.
    fn apply_leader_response(
        &mut self,
        ctx: &mut Ctx,
        leader: NodeId,
        request: FetcherRequest,
        version: i16,
        bytes: &Bytes,
    ) -> Result<(), DecodeError> {
        match request {
            FetcherRequest::Fetch => {
                let (_, response) = parse_response::<FetchRequest>(version, bytes)?;
                self.handle_fetch_response(ctx, leader, response);
            }
            FetcherRequest::Offset { key, leader_epoch, step } => {
                let (_, response) = parse_response::<ListOffsetsRequest>(version, bytes)?;
                let result = response.topics.first().and_then(|t| t.partitions.first());
                match result.map(|a| (ErrorCode::from_code(a.error_code), a.offset)) {
                    Some((ErrorCode::None, offset)) => {
                        self.handle_list_offsets_response(ctx, leader, key, leader_epoch, step, offset)
                    }
                    Some((error, _)) => self.handle_partition_error(ctx, leader, key, error),
                    None => self.fetch_failed(ctx, leader, key, "the ListOffsets response is empty".into()),
                }
            }
            FetcherRequest::EpochEnds { key, leader_epoch, offset } => {
                let (_, response) = parse_response::<OffsetForLeaderEpochRequest>(version, bytes)?;
                self.handle_epoch_response(ctx, leader, (key, leader_epoch, offset), &response);
            }
        }
        Ok(())
    }

    fn handle_fetch_response(&mut self, ctx: &mut Ctx, leader: NodeId, response: FetchResponse) {
        let Some(fetcher) = self.fetchers.get_mut(&leader) else { return };
        let session = &mut fetcher.session;
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {}
            // The leader lost the session to a restart or an eviction, so start a new one immediately.
            ErrorCode::FetchSessionIdNotFound
            | ErrorCode::InvalidFetchSessionEpoch
            | ErrorCode::FetchSessionTopicIdError => {
                *session = Session::default();
                return;
            }
            error => {
                *session = Session::default();
                fetcher.back_off(ctx.now.mono, self.config.replica_fetch_backoff_ms);
                return self.response_failed(ctx, leader, stall::returned(error));
            }
        }
        if response.session_id == 0 {
            session.id = 0;
            session.epoch = 0;
        } else {
            session.id = response.session_id;
            session.epoch = session.epoch.checked_add(1).unwrap_or(1);
        }
        let cause = ctx.out.cause();
        for topic in response.responses {
            for data in topic.partitions {
                let key = PartitionKey { topic_id: topic.topic_id, partition: data.partition_index };
                let request = self.fetchers.get(&leader).and_then(|f| f.session.sent_states.get(&key)).copied();
                if let Some(request) = request {
                    ctx.out.because(cause);
                    self.process_partition_data(ctx, leader, key, request, data);
                }
            }
        }
    }

    /// Applies one partition of a leader's Fetch response: appends its records, truncates a diverging log, or handles
    /// its error (`AbstractFetcherThread.processFetchRequest`).
    ///
    /// The `data` is ignored if the leader, leader epoch or log end offset has changed since the request. `request` holds
    /// the epoch and offset that the request sent.
    fn process_partition_data(
        &mut self,
        ctx: &mut Ctx,
        leader: NodeId,
        key: PartitionKey,
        request: SentState,
        data: PartitionData,
    ) {
        let Some(partition) = self.partitions.get_mut(&key) else { return };
        let current = matches!(partition.role, Role::Follower)
            && partition.source() == Some(leader)
            && partition.leader_epoch() == request.leader_epoch
            && partition.log.log_end_offset() == request.fetch_offset
            && partition.offline.is_none();
        if !current {
            // The partition's state changed after the request was sent.
            return;
        }
        if data.error_code == 0 {
            partition.leader_high_watermark = data.high_watermark;
            // The throttle judges by this high watermark, even if nothing is appended.
            if let Some(fetcher) = self.fetchers.get_mut(&leader).filter(|_| self.follower_quota.is_throttled(key)) {
                fetcher.changed.insert(key);
            }
        }
        let has_records = partition.log.log_start_offset() < partition.log.log_end_offset();
        match ErrorCode::from_code(data.error_code) {
            // A leader keeps its own records.
            ErrorCode::None if data.diverging_epoch.epoch >= 0 && partition.comparison.is_some() => {
                self.leave_source(ctx, key);
            }
            ErrorCode::None if data.snapshot_id.end_offset > request.fetch_offset => {
                match partition.log.append_hole(ctx.disk, data.snapshot_id.epoch, data.snapshot_id.end_offset) {
                    Ok(()) => self.begin_refill(key),
                    Err(error) => self.handle_disk_error(ctx, key, &error),
                }
                self.changed(key);
            }
            ErrorCode::None if data.diverging_epoch.epoch >= 0 => {
                self.truncate_to_leader(ctx, key, data.diverging_epoch.epoch, data.diverging_epoch.end_offset);
            }
            ErrorCode::None => match self.append_fetched(ctx, key, &data) {
                Ok(()) => self.check_progress(ctx, leader, key, request.fetch_offset),
                Err(AppendError::Disk(error)) => {
                    if let Some(partition) = self.partitions.get(&key).filter(|_| error.is_transient()) {
                        ctx.out.note(|| disk_error_event(&partition.name, &error));
                    }
                    self.write_failed(ctx, key, &error, data.records.bytes().len());
                    self.handle_disk_error(ctx, key, &error);
                }
                Err(AppendError::OffsetsOutOfOrder { log_end_offset, found })
                    if found < log_end_offset && data.log_start_offset == log_end_offset && has_records =>
                {
                    self.discard_deleted_records(ctx, key, log_end_offset);
                }
                // The records are invalid. Retry later, since they may have been corrupted in transit.
                Err(error) => self.fetch_failed(ctx, leader, key, stall::invalid(&error, &data.records.bytes())),
            },
            ErrorCode::OffsetOutOfRange => {
                if let Some(fetcher) = self.fetchers.get_mut(&leader) {
                    fetcher.set_reset_step(key, Some(OffsetResetStep::AsksLatest));
                }
            }
            ErrorCode::OffsetMovedToTieredStorage => self.begin_rebuild(ctx, leader, key, data.log_start_offset),
            error => self.handle_partition_error(ctx, leader, key, error),
        }
    }

    /// Empties a follower's log that ends at `leader_start`, the leader's log start offset, within the leader's first
    /// batch. The leader no longer has the epochs that would locate the divergence, and only an empty log can restart
    /// at that batch (`Partition.appendRecordsToFollowerOrFutureReplica`).
    fn discard_deleted_records(&mut self, ctx: &mut Ctx, key: PartitionKey, leader_start: i64) {
        let partition = self.partitions.get_mut(&key).expect("its caller found it");
        let why = || format!("the leader's log begins at {leader_start}, within a batch");
        match partition.truncate_fully_and_start_at(ctx, leader_start, why) {
            Ok(()) => self.truncated(ctx, key),
            Err(error) => self.take_offline(ctx, key, &error),
        }
    }

    pub(in crate::replica) fn delay(&mut self, ctx: &Ctx, leader: NodeId, key: PartitionKey) {
        let until = ctx.now.mono.plus_ms(self.config.replica_fetch_backoff_ms);
        if let Some(fetcher) = self.fetchers.get_mut(&leader) {
            fetcher.delay(key, until);
        }
    }

    fn append_fetched(&mut self, ctx: &mut Ctx, key: PartitionKey, data: &PartitionData) -> Result<(), AppendError> {
        let partition = self.partitions.get_mut(&key).expect("its caller found it");
        if !data.records.is_empty()
            && let Some(appended) =
                partition.log.append_as_follower_at(ctx.disk, &data.records.bytes(), ctx.now.wall_ms)?
        {
            self.stats.replication.bytes_in += data.records.len() as u64;
            let name = &partition.name;
            ctx.out.trace(|| EventKind::Appended {
                partition: name.clone(),
                base_offset: appended.base_offset,
                last_offset: appended.last_offset,
                leader_epoch: appended.leader_epoch,
                as_leader: false,
            });
        }
        let partition = if partition.is_flush_due() {
            self.await_flush(ctx, key);
            self.partitions.get_mut(&key).expect("a flush removes no partition")
        } else {
            partition
        };
        // What a leader fetches from a late replica is committed again only when the rest of its ISR has it too.
        let awaits_isr = partition.comparison.is_some() && partition.registration.isr.len() > 1;
        let moved = partition.advance_as_follower(ctx, if awaits_isr { 0 } else { data.high_watermark });
        // Follow the leader's log start offset (retention, DeleteRecords), up to the local high watermark.
        let start = data.log_start_offset.min(partition.high_watermark());
        if partition.log.increment_log_start_offset(ctx.disk, start)? {
            partition.log_start_moved();
        }
        if self.follower_quota.is_throttled(key) {
            self.follower_quota.record(data.records.len(), ctx.now.mono);
        }
        self.changed(key);
        // Consumers may have delayed fetches on a follower too (KIP-392,
        // `ReplicaManager.completeDelayedFetchRequests`).
        if moved {
            self.touch(ctx, key);
        }
        Ok(())
    }

    /// Truncates this follower's log after the leader reported that the two logs diverge. `leader_epoch` is the
    /// diverging epoch in the fetch response, and `leader_end` is where that epoch ends in the leader's log. Several
    /// rounds of fetching and truncating may be needed before the logs agree
    /// (`AbstractFetcherThread.getOffsetTruncationState`).
    fn truncate_to_leader(&mut self, ctx: &mut Ctx, key: PartitionKey, leader_epoch: i32, leader_end: i64) {
        let partition = self.partitions.get_mut(&key).expect("its caller found it");
        let end = partition.log.log_end_offset();
        let ours = partition.log.end_offset_for_epoch(leader_epoch);
        bug!(TruncateByLeaderAlone => ours = None);
        let to = match ours {
            // This replica lacks the leader's epoch, so truncate to the end of the preceding one and fetch again.
            Some((epoch, our_end)) if epoch != leader_epoch => our_end.min(end),
            Some((_, our_end)) => our_end.min(leader_end).min(end),
            None => leader_end.min(end),
        };
        let why = || format!("epoch {leader_epoch} ends at {leader_end} on the leader and at {end} on this replica");
        let may_copy = ctx.disk.has_safeguards() && to >= partition.log.local_log_start_offset();
        match partition.truncate(ctx, to, why) {
            Ok(()) => self.truncated(ctx, key),
            // There was no space to set the records aside, and the next fetch tries again.
            Err(error @ DiskError::Full) if may_copy && partition.log.log_end_offset() == end => {
                self.write_failed(ctx, key, &error, 0);
                self.handle_disk_error(ctx, key, &error);
            }
            Err(error) => self.take_offline(ctx, key, &error),
        }
    }

    fn handle_list_offsets_response(
        &mut self,
        ctx: &mut Ctx,
        leader: NodeId,
        key: PartitionKey,
        leader_epoch: i32,
        step: OffsetResetStep,
        offset: i64,
    ) {
        let Some(partition) = self.partitions.get_mut(&key) else { return };
        let Some(fetcher) = self.fetchers.get_mut(&leader).filter(|f| f.followed.contains_key(&key)) else { return };
        if partition.leader_epoch() != leader_epoch {
            return;
        }
        let end = partition.log.log_end_offset();
        let done = match step {
            OffsetResetStep::AsksPendingUpload if offset < 0 => {
                return fetcher.set_reset_step(key, Some(OffsetResetStep::AsksEarliestLocal));
            }
            OffsetResetStep::AsksEarliestLocal | OffsetResetStep::AsksPendingUpload if offset > end => {
                return fetcher.set_reset_step(key, Some(OffsetResetStep::AsksEpochEnds { offset }));
            }
            OffsetResetStep::AsksEarliestLocal
            | OffsetResetStep::AsksPendingUpload
            | OffsetResetStep::AsksEpochEnds { .. }
            | OffsetResetStep::ReadsState { .. } => return self.end_rebuild(ctx, leader, key, true),
            OffsetResetStep::AsksLatest if offset < end && partition.comparison.is_some() => {
                return self.leave_source(ctx, key);
            }
            // The local log is longer than the leader's, which was elected uncleanly.
            OffsetResetStep::AsksLatest if offset < end => {
                fetcher.set_reset_step(key, None);
                partition.truncate(ctx, offset, || format!("the leader's log ends at {offset}"))
            }
            OffsetResetStep::AsksLatest => {
                fetcher.set_reset_step(key, Some(OffsetResetStep::AsksEarliest));
                Ok(())
            }
            // If the leader has deleted the next records, the local log cannot connect to the leader's and must
            // restart.
            OffsetResetStep::AsksEarliest => {
                fetcher.set_reset_step(key, None);
                if offset > end {
                    partition
                        .truncate_fully_and_start_at(ctx, offset, || format!("the leader's log begins at {offset}"))
                } else {
                    let advanced = partition.log.increment_log_start_offset(ctx.disk, offset);
                    if advanced.is_ok() {
                        partition.log_start_moved();
                    }
                    advanced.map(drop)
                }
            }
        };
        match done {
            Ok(()) => self.truncated(ctx, key),
            Err(error) => self.take_offline(ctx, key, &error),
        }
    }
}
