//! Applies tiered storage to this broker's replicas: decides what each leader copies and deletes, and tells each log
//! how much of it is in remote storage (KIP-405).

use std::collections::BTreeSet;

use lab_common::id::{Token, Uuid};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    remote::RemoteResult,
    seam::Ctx,
    trace::TieredChange,
    view::{RemoteSegmentView, TieredView},
};
use lab_storage::{disk::DiskResult, log::TimestampOffset};

use super::{PartitionKey, manager::ReplicaManager, partition::Partition};
use crate::{
    metadata::image::MetadataImage,
    remote::{
        METADATA_TOPIC, RemoteLogManager, RemoteSegment, Tier,
        cache::{Access, Stop},
        read::{Demand, Reader, RemoteRecords},
    },
};

/// The number of a partition's newest remote segments that its view lists.
const SEGMENTS_SHOWN: usize = 64;
/// The interval between copies while deletions fail too (`remote.log.manager.task.retry.backoff.max.ms`).
const OUTAGE_RETRY_MS: u64 = 30_000;
const WITHOUT_REMOTE_STORAGE: &str = "the topic has remote.storage.enable=true, but this broker does not have \
    remote.log.storage.system.enable=true, so it keeps all local segments and cannot read remote ones";

impl ReplicaManager {
    /// Returns the partition's segments in remote storage, as far as this broker knows them.
    pub fn remote_segments(&self, key: PartitionKey) -> &[RemoteSegment] {
        self.remote.as_ref().and_then(|remote| remote.catalog.of(key)).unwrap_or_default()
    }

    /// Handles the completion of an operation on the object store.
    pub(crate) fn remote_done(&mut self, ctx: &mut Ctx, image: &MetadataImage, token: Token, result: RemoteResult) {
        let Some(remote) = &mut self.remote else { return };
        remote.tasks.complete(token, &result);
        let Some((missing, error)) = remote.cache.complete(ctx.now.mono, token, result) else { return };
        if let Some(partition) = self.partitions.get_mut(&missing.partition) {
            partition.tiered_mut().pending_reads = remote.cache.loading_for(missing.partition) as u64;
            if let Some(error) = error {
                partition.remote_failed(ctx, if missing.is_for_follower() { "rebuild" } else { "read" }, &error);
            }
        }
        self.resume_remote_fetches(ctx, image);
        self.resume_rebuilds(ctx);
    }

    /// Advances the copies and deletions, and starts those that are due.
    pub(crate) fn run_remote_tasks(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let (now, cause) = (ctx.now.mono, ctx.out.cause());
        let Some(remote) = &mut self.remote else { return };
        remote.fetch_quota.measure(now);
        remote.tasks.advance(ctx, &remote.catalog, &mut self.partitions);
        let mut keys: Vec<PartitionKey> = std::mem::take(&mut remote.catalog.changed).into_iter().collect();
        let is_scan = now >= remote.next_scan;
        if is_scan {
            remote.next_scan = now.plus_ms(remote.settings.task_interval_ms);
            let is_tiered =
                |partition: &&Partition| partition.log.config().tiering.is_some() || partition.log.has_remote_tier();
            keys = self.partitions.values().filter(is_tiered).map(|partition| partition.key).collect();
            // Partitions that are still queued keep their turn.
            let due = [
                (&mut remote.tasks.to_copy, keys.clone()),
                (&mut remote.tasks.to_delete, remote.catalog.keys().collect()),
            ];
            for (queue, keys) in due {
                let queued: BTreeSet<PartitionKey> = queue.iter().copied().collect();
                queue.extend(keys.into_iter().filter(|key| !queued.contains(key)));
            }
        }
        for key in keys {
            if let Err(error) = self.update_tier(ctx, key, is_scan) {
                self.handle_disk_error(ctx, key, &error);
            }
        }
        ctx.out.because(cause);
        self.start_remote_tasks(ctx, image);
        ctx.out.because(cause);
    }

    /// Tells a log how much of it has been copied. A leader also advances its log start offset past deleted segments,
    /// and with `applies_retention` past expired ones.
    fn update_tier(&mut self, ctx: &mut Ctx, key: PartitionKey, applies_retention: bool) -> DiskResult<()> {
        let partition = self.partitions.get_mut(&key).filter(|partition| partition.offline.is_none());
        let (Some(remote), Some(partition)) = (&self.remote, partition) else { return Ok(()) };
        let (before, mut must_flush) = (partition.log.log_start_offset(), false);
        if partition.log.config().tiering.is_none() {
            partition.log.leave_remote_tier(ctx.disk)?;
        } else if let Some(segments) = remote.catalog.of(key) {
            partition.list_remote_segments(segments);
            let highest = Tier { log: &partition.log, segments }.highest_offset();
            must_flush = partition.log.set_highest_remote_offset(ctx.disk, highest)?;
            if partition.leadership().is_some() && remote.catalog.is_complete() {
                let first = Tier { log: &partition.log, segments }.first_offset().min(partition.high_watermark());
                partition.log.increment_log_start_offset(ctx.disk, first)?;
            }
            if partition.leadership().is_some() && applies_retention {
                let tier = Tier { log: &partition.log, segments };
                let (start, must_roll) =
                    (tier.retained_from(partition.high_watermark(), ctx.now.wall_ms), !tier.can_start_follower());
                partition.log.increment_log_start_offset(ctx.disk, start)?;
                if must_roll && partition.log.segment_base_offsets().nth(1).is_none() {
                    partition.log.roll(ctx.disk)?;
                }
            }
        }
        if partition.log.log_start_offset() > before {
            partition.log_start_moved();
            self.touch(ctx, key);
        }
        if must_flush {
            self.flush(ctx, key);
        }
        Ok(())
    }

    fn start_remote_tasks(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let Some(remote) = &mut self.remote else { return };
        // The image may be ahead of the replica, whose changes are applied in steps.
        let leads = |partition: &Partition| {
            let known = image.partition_by_id(partition.key.topic_id, partition.key.partition);
            known.is_some_and(|known| partition.check_leader(known.leader_epoch).is_ok())
        };
        while let Some(key) = remote.tasks.next_to_copy(ctx.now.mono) {
            let partition = self.partitions.get_mut(&key).filter(|partition| leads(partition));
            let (Some(partition), Some(segments)) = (partition, remote.catalog.of(key)) else { continue };
            // Each failed copy leaves a segment to delete. While that fails too, it shows when the store is back.
            let is_store_down = ["copy", "delete"].iter().all(|it| partition.failing_remote_operations.contains(it));
            if is_store_down && ctx.now.mono.ms_since(partition.last_copy) < OUTAGE_RETRY_MS {
                continue;
            }
            // A full disk can keep the log from noting a copy, which must not be repeated for that reason.
            if (Tier { log: &partition.log, segments }).highest_offset() > partition.log.highest_remote_offset() {
                continue;
            }
            if let Some(closed) =
                partition.log.segment_to_copy(ctx.disk, partition.last_stable_offset(), ctx.now.wall_ms)
            {
                partition.last_copy = ctx.now.mono;
                remote.tasks.start_copy(ctx, partition, closed, image.offset());
            }
        }
        while let Some(key) = remote.tasks.next_to_delete() {
            let segments = remote.catalog.of(key).unwrap_or_default();
            let may_delete =
                |it: &RemoteSegment| it.metadata_offset <= image.offset() && !remote.tasks.is_working_on(it.id);
            let any = |reason| Some((segments.iter().find(|segment| may_delete(segment))?, reason));
            let garbage = match self.partitions.get(&key).filter(|partition| leads(partition)) {
                Some(partition) if partition.log.config().tiering.is_none() => any("the topic is no longer tiered"),
                Some(partition) => Tier { log: &partition.log, segments }.garbage(&may_delete),
                // A deleted topic has no leader, so the leader of its metadata cleans up, however late.
                None if image.topic_by_id(key.topic_id).is_none() => {
                    let metadata =
                        remote.catalog.stored_in(key).and_then(|index| image.partition(METADATA_TOPIC, index));
                    metadata.filter(|it| it.leader == self.local.0).and_then(|_| any("the topic was deleted"))
                }
                None => None,
            };
            if let Some((segment, reason)) = garbage {
                let segment = segment.clone();
                remote.tasks.start_deletion(ctx, self.partitions.get_mut(&key), segment, reason);
            }
        }
    }

    /// Reports that local retention has deleted `segments` of a tiered partition.
    pub(super) fn report_local_deletion(&mut self, ctx: &mut Ctx, key: PartitionKey, segments: usize) {
        self.check_remote_storage(ctx, key);
        let Some(Partition { log, name, .. }) = self.partitions.get(&key).filter(|_| segments > 0) else { return };
        let local_log_start_offset = log.local_log_start_offset();
        if log.log_start_offset() < local_log_start_offset {
            ctx.out.trace(|| TieredChange::LocalDeleted { local_log_start_offset, segments }.of(name));
        }
    }

    /// Reports a tiered replica on a broker without remote storage. Kafka's broker does not start in that case.
    pub(super) fn check_remote_storage(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        if let Some(partition) = self.partitions.get_mut(&key).filter(|it| it.log.config().tiering.is_some())
            && self.remote.is_none()
        {
            partition.remote_failed(ctx, "setup", WITHOUT_REMOTE_STORAGE);
        }
    }

    /// Reads records before the local log. Returns `None` until they have arrived, so the caller must try again.
    pub(crate) fn read_remote_now(
        &mut self,
        ctx: &mut Ctx,
        key: PartitionKey,
        demand: &Demand,
    ) -> Result<Option<RemoteRecords>, ErrorCode> {
        let (Some(remote), Some(partition)) = (&self.remote, self.partitions.get(&key)) else {
            return Err(ErrorCode::KafkaStorageError);
        };
        let mut access = Access::default();
        let read = remote.records(ctx.disk, partition, demand, &mut access);
        self.settle_read(ctx, key, &access, read.as_ref().err());
        if let Ok(records) = &read {
            self.report_read(ctx, key, &access, demand.offsets.start, records.bytes.len());
        }
        outcome(read)
    }

    /// Returns the first record of either tier whose timestamp is at least `timestamp`, if there is one. The outer
    /// `None` means that remote storage is being read, so the caller must try again.
    pub(crate) fn offset_for_timestamp(
        &mut self,
        ctx: &mut Ctx,
        key: PartitionKey,
        timestamp: i64,
    ) -> Result<Option<Option<TimestampOffset>>, ErrorCode> {
        let partition = self.partitions.get(&key).ok_or(ErrorCode::NotLeaderOrFollower)?;
        if partition.log.log_start_offset() < partition.log.local_log_start_offset() {
            let (remote, mut access) = (self.remote.as_ref().ok_or(ErrorCode::KafkaStorageError)?, Access::default());
            let found = remote.read(partition, &mut access, |reader| reader.offset_for_timestamp(timestamp));
            self.settle_read(ctx, key, &access, found.as_ref().err());
            if found != Ok(None) {
                return outcome(found);
            }
        }
        let found = self.partitions[&key].log.offset_for_timestamp(ctx.disk, timestamp);
        found.map(Some).map_err(|error| ErrorCode::from_code(error.code()))
    }

    /// Requests what an attempt to read has missed, or reports the corruption that it found. Returns the tokens of the
    /// reads that it waits for.
    pub(super) fn settle_read(
        &mut self,
        ctx: &mut Ctx,
        key: PartitionKey,
        access: &Access,
        stop: Option<&Stop>,
    ) -> Vec<Token> {
        let (Some(remote), Some(partition)) = (&mut self.remote, self.partitions.get_mut(&key)) else {
            return Vec::new();
        };
        if let Some(Stop::Corrupt(why)) = stop {
            remote.cache.evict(access);
            partition.remote_failed(ctx, "read", why);
        }
        let tokens = remote.cache.load(ctx, access);
        partition.tiered_mut().pending_reads = remote.cache.loading_for(key) as u64;
        tokens
    }

    /// Counts the `bytes` that a response returns from remote storage.
    pub(super) fn report_read(&mut self, ctx: &mut Ctx, key: PartitionKey, access: &Access, offset: i64, bytes: usize) {
        let (Some(remote), Some(partition), 1..) = (&mut self.remote, self.partitions.get_mut(&key), bytes) else {
            return;
        };
        remote.fetch_quota.record(bytes, ctx.now.mono);
        let (delay_ms, bytes) = (remote.cache.take_delay_ms(access), bytes as u64);
        ctx.out.trace(|| TieredChange::Read { offset, bytes, delay_ms }.of(&partition.name));
        partition.remote_succeeded("read");
        let status = partition.tiered_mut();
        (status.remote_reads, status.remote_read_bytes) = (status.remote_reads + 1, status.remote_read_bytes + bytes);
        if delay_ms > 0 {
            status.last_read_ms = delay_ms;
        }
    }

    pub(super) fn remote_segment(&self, key: PartitionKey, id: Uuid) -> Option<&RemoteSegment> {
        self.remote.as_ref()?.catalog.get(key, id).filter(|segment| segment.is_readable())
    }
}

impl RemoteLogManager {
    /// Makes one attempt to `read` the remote segments of `partition`.
    pub(super) fn read<T>(
        &self,
        partition: &Partition,
        access: &mut Access,
        read: impl FnOnce(&mut Reader) -> Result<T, Stop>,
    ) -> Result<T, Stop> {
        let tier = Tier { log: &partition.log, segments: self.catalog.of(partition.key).ok_or(Stop::Pending)? };
        read(&mut Reader { tier, cache: &self.cache, access })
    }

    pub(super) fn records(
        &self,
        disk: &dyn lab_storage::disk::Disk,
        partition: &Partition,
        demand: &Demand,
        access: &mut Access,
    ) -> Result<RemoteRecords, Stop> {
        if self.fetch_quota.is_exceeded() {
            return Err(Stop::Pending);
        }
        self.read(partition, access, |reader| reader.records(disk, demand))
    }
}

/// Converts the result of an attempt to read into the error for the client. `None` means that it must wait.
pub(super) fn outcome<T>(read: Result<T, Stop>) -> Result<Option<T>, ErrorCode> {
    match read {
        Ok(found) => Ok(Some(found)),
        Err(Stop::Pending) => Ok(None),
        Err(Stop::OutOfRange) => Err(ErrorCode::OffsetOutOfRange),
        // `RemoteStorageException` has no error code of its own.
        Err(Stop::Failed | Stop::Corrupt(_)) => Err(ErrorCode::UnknownServerError),
    }
}

impl Partition {
    pub(crate) fn tiered_mut(&mut self) -> &mut TieredView {
        self.tiered.get_or_insert_default()
    }

    /// Counts a failed `operation`, and logs it unless that operation is failing already.
    pub(crate) fn remote_failed(&mut self, ctx: &mut Ctx, operation: &'static str, error: &str) {
        if !self.failing_remote_operations.contains(&operation) {
            self.failing_remote_operations.push(operation);
            ctx.out.note(|| TieredChange::Failed { operation: operation.into(), error: error.into() }.of(&self.name));
        }
        let status = self.tiered_mut();
        status.error = Some(format!("{operation}: {error}"));
        match operation {
            "copy" => status.failed_copies += 1,
            "read" => status.failed_reads += 1,
            "delete" => status.failed_deletes += 1,
            "rebuild" => status.failed_rebuilds += 1,
            _ => {}
        }
    }

    pub(crate) fn remote_succeeded(&mut self, operation: &str) {
        self.failing_remote_operations.retain(|failing| *failing != operation);
        self.tiered_mut().error = None;
    }

    fn list_remote_segments(&mut self, segments: &[RemoteSegment]) {
        let (status, finished) = (self.tiered_mut(), segments.iter().filter(|segment| segment.is_readable()));
        (status.remote_segments, status.remote_bytes) =
            finished.fold((0, 0), |(n, sum), it| (n + 1, sum + u64::from(it.size)));
        let view = |&RemoteSegment { start_offset, end_offset, size, state, .. }| RemoteSegmentView {
            start_offset,
            end_offset,
            size_bytes: size.into(),
            state,
        };
        status.segments = segments[segments.len().saturating_sub(SEGMENTS_SHOWN)..].iter().map(view).collect();
    }

    pub(super) fn tiered_view(&self) -> Option<Box<TieredView>> {
        let log = &self.log;
        let (retention_ms, retention_bytes) = log.config().tiering.map(|_| log.config().local_retention())?;
        let mut view = self.tiered.clone().unwrap_or_default();
        (view.local_log_start_offset, view.highest_remote_offset) =
            (log.local_log_start_offset(), log.highest_remote_offset());
        (view.local_retention_ms, view.local_retention_bytes) =
            (retention_ms.try_into().ok(), retention_bytes.try_into().ok());
        let (from, active) =
            (log.log_start_offset().max(view.highest_remote_offset + 1), log.segment_base_offsets().last());
        for segment in log.segment_summaries().filter(|it| it.next_offset > from && Some(it.base_offset) != active) {
            (view.backlog_segments, view.backlog_bytes) =
                (view.backlog_segments + 1, view.backlog_bytes + segment.bytes);
        }
        Some(view)
    }
}
