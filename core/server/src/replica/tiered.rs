//! Applies tiered storage to this broker's replicas: decides what each leader copies and deletes, and tells each log
//! how much of it is in remote storage (KIP-405).

mod status;

use lab_common::{
    id::{Token, TopicPartition, Uuid},
    sorted::SortedSet,
};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    machine::Ctx,
    remote::RemoteResult,
    trace::{DirectoryChange, TieredChange},
};
use lab_storage::{
    disk::DiskResult,
    log::{ClosedSegment, RetentionResult, TimestampOffset},
};

pub(super) use self::status::Problems;
use super::{PartitionKey, loads::Attempt, manager::ReplicaManager, partition::Partition, walk::STEP};
use crate::{
    metadata::image::MetadataImage,
    remote::{
        METADATA_TOPIC, Operation, RemoteLogManager, RemoteSegment,
        cache::{Access, Stop},
        catalog::Catalog,
        identity::History,
        read::{Demand, Reader, RemoteRecords},
        tasks::Shared,
    },
};

/// The interval between copies while deletions fail too (`remote.log.manager.task.retry.backoff.max.ms`).
const OUTAGE_RETRY_MS: u64 = 30_000;
const WITHOUT_REMOTE_STORAGE: &str = "the topic has remote.storage.enable=true, but this broker does not have \
    remote.log.storage.system.enable=true, so it keeps all local segments and cannot read remote ones";

impl ReplicaManager {
    /// Returns the partition's segments in remote storage, as far as this broker knows them.
    pub(crate) fn remote_segments(&self, key: PartitionKey) -> &[RemoteSegment] {
        self.remote.as_ref().and_then(|remote| remote.catalog.of(key)).unwrap_or_default()
    }

    /// Handles the completion of an operation on the object store.
    pub(crate) fn remote_done(&mut self, ctx: &mut Ctx, image: &MetadataImage, token: Token, result: RemoteResult) {
        let Some(remote) = &mut self.remote else { return };
        remote.tasks.complete(token, &result);
        remote.store.complete(ctx, &remote.catalog, token, &result);
        let Some((missing, error)) = remote.cache.complete(ctx.now.mono, token, result) else { return };
        if let Some(partition) = self.partitions.get_mut(&missing.partition) {
            partition.tiered_mut().pending_reads = remote.cache.loading_for(missing.partition) as u64;
            // A read that nothing waits for is repeated when its block is needed.
            if let Some(error) = error.filter(|_| !missing.is_ahead) {
                partition.remote_failed(ctx, missing.operation(), &error);
            }
        }
        self.resume_remote_fetches(ctx, image);
        self.resume_rebuilds(ctx);
    }

    /// Advances the copies and deletions, and starts those that are due.
    pub(crate) fn run_remote_tasks(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let now = ctx.now.mono;
        let cause = ctx.out.cause();
        let Some(remote) = &mut self.remote else { return };
        remote.fetch_quota.measure(now);
        remote.store.has_news = false;
        let shared = &mut Shared { catalog: &remote.catalog, store: &mut remote.store };
        remote.tasks.advance(ctx, shared, &mut self.partitions);
        let mut keys: Vec<PartitionKey> = std::mem::take(&mut remote.catalog.changed).into_iter().collect();
        let is_scan = now >= remote.next_scan;
        if is_scan {
            remote.next_scan = now.plus_ms(remote.settings.task_interval_ms);
            remote.tasks.queued_at = now;
            let is_tiered =
                |partition: &&Partition| partition.log.config().tiering.is_some() || partition.log.has_remote_tier();
            keys = self.partitions.values().filter(is_tiered).map(|partition| partition.key).collect();
            // Partitions that are still queued keep their turn.
            let due = [
                (&mut remote.tasks.to_copy, keys.clone()),
                (&mut remote.tasks.to_delete, remote.catalog.keys().collect()),
            ];
            for (queue, keys) in due {
                let queued: SortedSet<PartitionKey> = queue.iter().copied().collect();
                queue.extend(keys.into_iter().filter(|key| !queued.contains(key)));
            }
        }
        for key in keys {
            if let Err(error) = self.update_tier(ctx, key, is_scan) {
                self.handle_disk_error(ctx, key, &error);
            }
        }
        ctx.out.because(cause);
        self.start_copies(ctx, image);
        self.start_deletions(ctx, image);
        self.offload_segments(ctx);
        ctx.out.because(cause);
        self.check_store(ctx, image);
    }

    /// Starts or continues the check of the store that tasks and replicas wait for.
    fn check_store(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let Some(RemoteLogManager { catalog, store, .. }) = self.remote.as_deref_mut() else { return };
        let Some(topic_id) = image.topic_id(METADATA_TOPIC) else { return };
        let unlisted = || self.partitions.values().find_map(|partition| partition.unlisted_records(catalog));
        store.advance(ctx, catalog, &History { topic_id, unlisted: &unlisted });
    }

    /// Lets the replicas that waited for a check of the store delete their copied segments, if it succeeded.
    fn offload_segments(&mut self, ctx: &mut Ctx) {
        let cause = ctx.out.cause();
        for _ in 0..STEP {
            let Some(remote) = &mut self.remote else { return };
            let Some((&key, &since)) = remote.to_offload.first_key_value() else { return };
            let Some(verdict) = remote.store.confirm(ctx, since) else { return };
            remote.to_offload.remove(&key);
            let Some(partition) = self.partitions.get_mut(&key) else { continue };
            ctx.out.because(cause);
            match verdict {
                Ok(()) => self.apply_retention(ctx, key, true),
                Err(error) => partition.remote_failed(ctx, Operation::Check, &error),
            }
        }
        // The remaining replicas follow after other work has had a turn.
        if let Some(remote) = &mut self.remote {
            remote.store.has_news = true;
        }
    }

    /// Tells a log how much of it has been copied. A leader also advances its log start offset past deleted segments,
    /// and with `applies_retention` past expired ones.
    fn update_tier(&mut self, ctx: &mut Ctx, key: PartitionKey, applies_retention: bool) -> DiskResult<()> {
        let partition = self.partitions.get_mut(&key).filter(|partition| partition.offline.is_none());
        let (Some(remote), Some(partition)) = (&self.remote, partition) else { return Ok(()) };
        let before = partition.log.log_start_offset();
        let mut must_flush = false;
        if partition.log.config().tiering.is_none() {
            if self.replayed.may_untier(ctx.disk, key.topic_id) {
                partition.log.leave_remote_tier(ctx.disk)?;
            }
        } else if let Some(tier) = remote.catalog.tier(key, &partition.log) {
            let highest = tier.highest_offset();
            partition.list_remote_segments(remote.catalog.of(key).unwrap_or_default());
            must_flush = partition.log.set_highest_remote_offset(ctx.disk, highest)?;
            if partition.leadership().is_some() {
                advance_log_start(ctx, &remote.catalog, partition, applies_retention)?;
            }
            if applies_retention {
                partition.review_remote_problems(ctx, &remote.catalog);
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

    fn start_copies(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let Some(remote) = &mut self.remote else { return };
        while let Some(key) = remote.tasks.next_to_copy(ctx.now.mono) {
            let Some(partition) = self.partitions.get_mut(&key).filter(|it| leads(image, it)) else { continue };
            let Some(tier) = remote.catalog.tier(key, &partition.log) else { continue };
            // Each failed copy leaves a segment to delete. While that fails too, it shows when the store is back.
            let is_store_down = partition.is_failing(Operation::Copy) && partition.is_failing(Operation::Delete);
            if is_store_down && ctx.now.mono.ms_since(partition.last_copy) < OUTAGE_RETRY_MS {
                continue;
            }
            // A full disk can keep the log from noting a copy, which must not be repeated for that reason.
            if tier.highest_offset() > partition.log.highest_remote_offset() {
                continue;
            }
            let closed = partition.log.segment_to_copy(ctx.disk, partition.last_stable_offset(), ctx.now.wall_ms);
            // The other replicas delete what has been copied, so they must first have had the chance to fill its holes.
            let registration = &partition.registration;
            let may_be_filled = self.refills.contains_key(&key) || registration.isr.len() < registration.replicas.len();
            let has_hole = |it: &ClosedSegment| partition.log.holes().any(|hole| hole.contains(&it.end_offset));
            let closed = closed.filter(|closed| !(may_be_filled && has_hole(closed)));
            // The record of a new copy would be lost when the missing part of the list returns.
            if let Some(closed) = closed.filter(|_| tier.unlisted().is_none()) {
                partition.last_copy = ctx.now.mono;
                let shared = &mut Shared { catalog: &remote.catalog, store: &mut remote.store };
                remote.tasks.start_copy(ctx, shared, partition, closed, image.offset());
            } else {
                partition.remote_succeeded(Operation::Copy);
            }
        }
    }

    fn start_deletions(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let Some(remote) = &mut self.remote else { return };
        while let Some(key) = remote.tasks.next_to_delete() {
            let segments = remote.catalog.of(key).unwrap_or_default();
            let may_delete =
                |it: &RemoteSegment| it.metadata_offset <= image.offset() && !remote.tasks.is_working_on(it.id);
            let mut unexplained = None;
            let has_record = self.replayed.may_untier(ctx.disk, key.topic_id);
            let mut any = |reason| {
                let segment = segments.iter().find(|segment| may_delete(segment))?;
                unexplained = (!has_record).then(|| TopicPartition::new(segment.topic.as_str(), key.partition));
                has_record.then_some((segment, reason))
            };
            let garbage = match self.partitions.get(&key).filter(|partition| leads(image, partition)) {
                Some(partition) if partition.log.config().tiering.is_none() => any("the topic is no longer tiered"),
                Some(partition) => {
                    remote.catalog.tier(key, &partition.log).and_then(|it| it.garbage(ctx.now.wall_ms, &may_delete))
                }
                // A deleted topic has no leader, so the leader of its metadata cleans up, however late.
                None if image.topic_by_id(key.topic_id).is_none() => {
                    let metadata =
                        remote.catalog.stored_in(key).and_then(|index| image.partition(METADATA_TOPIC, index));
                    metadata.filter(|it| it.leader == self.local.0).and_then(|_| any("the topic was deleted"))
                }
                None => None,
            };
            if let Some(name) = unexplained.filter(|_| !self.replayed.kept_remote.contains(&key)) {
                self.replayed.kept_remote.insert(key);
                let why =
                    format!("the metadata has no tiered topic with the ID {}, and no record shows why", key.topic_id);
                let change = DirectoryChange::RecordsSetAside { path: "remote storage".into(), why };
                ctx.out.note(|| super::log_dir::event(0, Some(&name), change));
            }
            if let Some((segment, reason)) = garbage {
                let segment = segment.clone();
                let shared = &mut Shared { catalog: &remote.catalog, store: &mut remote.store };
                remote.tasks.start_deletion(ctx, shared, self.partitions.get_mut(&key), segment, reason);
            }
        }
    }

    /// Reports what local retention has deleted, and has the store checked if it could delete more.
    pub(super) fn local_retention_applied(&mut self, ctx: &mut Ctx, key: PartitionKey, result: RetentionResult) {
        self.check_remote_storage(ctx, key);
        let (Some(remote), Some(partition)) = (&mut self.remote, self.partitions.get_mut(&key)) else { return };
        if result.awaits_offload {
            remote.to_offload.entry(key).or_insert(ctx.now.mono);
            remote.store.has_news = true;
        } else {
            partition.remote_succeeded(Operation::Check);
        }
        let segments = result.deleted;
        let log = &partition.log;
        let local_log_start_offset = log.local_log_start_offset();
        if segments > 0 && log.log_start_offset() < local_log_start_offset {
            assert!(local_log_start_offset <= log.highest_remote_offset() + 1, "only copied records leave the disk");
            ctx.out.trace(|| TieredChange::LocalDeleted { local_log_start_offset, segments }.of(&partition.name));
        }
    }

    /// Reports a tiered replica on a broker without remote storage. Kafka's broker does not start in that case.
    pub(super) fn check_remote_storage(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        if let Some(partition) = self.partitions.get_mut(&key).filter(|it| it.log.config().tiering.is_some())
            && self.remote.is_none()
        {
            partition.remote_failed(ctx, Operation::Setup, WITHOUT_REMOTE_STORAGE);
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
        self.attempt_offset_for_timestamp(ctx, &Attempt::in_place(), key, timestamp)
    }

    /// Like [`Self::offset_for_timestamp`], but also returns `None` if `attempt` misses the page cache.
    pub(crate) fn attempt_offset_for_timestamp(
        &mut self,
        ctx: &mut Ctx,
        attempt: &Attempt,
        key: PartitionKey,
        timestamp: i64,
    ) -> Result<Option<Option<TimestampOffset>>, ErrorCode> {
        let partition = self.partitions.get(&key).ok_or(ErrorCode::NotLeaderOrFollower)?;
        if partition.log.log_start_offset() < partition.log.local_log_start_offset() {
            let remote = self.remote.as_ref().ok_or(ErrorCode::KafkaStorageError)?;
            let mut access = Access::default();
            let found = remote.read(partition, &mut access, |reader| reader.offset_for_timestamp(timestamp));
            self.settle_read(ctx, key, &access, found.as_ref().err());
            if found != Ok(None) {
                return outcome(found);
            }
        }
        let found = attempt.search(ctx.disk, |disk| self.partitions[&key].log.offset_for_timestamp(disk, timestamp));
        found.transpose().map_err(|error| ErrorCode::from_code(error.code()))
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
            partition.remote_failed(ctx, Operation::Read, why);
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
        let delay_ms = remote.cache.take_delay_ms(access);
        let bytes = bytes as u64;
        remote.cache.served(ctx, access);
        ctx.out.trace(|| TieredChange::Read { offset, bytes, delay_ms }.of(&partition.name));
        partition.remote_succeeded(Operation::Read);
        let status = partition.tiered_mut();
        status.remote_reads += 1;
        status.remote_read_bytes += bytes;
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
        let tier = self.catalog.tier(partition.key, &partition.log).ok_or(Stop::Pending)?;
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

/// Whether this broker leads `partition`. The image may be ahead of the replica, whose changes are applied in steps.
fn leads(image: &MetadataImage, partition: &Partition) -> bool {
    let known = image.partition_by_id(partition.key.topic_id, partition.key.partition);
    known.is_some_and(|known| partition.check_leader(known.leader_epoch).is_ok())
}

/// Advances a leader's log start offset past deleted segments, and with `applies_retention` past expired ones.
fn advance_log_start(
    ctx: &mut Ctx,
    catalog: &Catalog,
    leader: &mut Partition,
    applies_retention: bool,
) -> DiskResult<()> {
    if let Some(tier) = catalog.tier(leader.key, &leader.log).filter(|_| catalog.is_complete()) {
        let first = tier.first_offset().min(leader.high_watermark());
        leader.log.increment_log_start_offset(ctx.disk, first)?;
    }
    if let Some(tier) = catalog.tier(leader.key, &leader.log).filter(|_| applies_retention) {
        let start = tier.retained_from(leader.high_watermark(), ctx.now.wall_ms);
        let must_roll = !tier.can_start_follower();
        let before = leader.log.log_start_offset();
        leader.log.increment_log_start_offset(ctx.disk, start)?;
        leader.trace_retention(ctx, before);
        if must_roll && leader.log.segment_base_offsets().nth(1).is_none() {
            leader.log.roll(ctx.disk)?;
        }
    }
    Ok(())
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
