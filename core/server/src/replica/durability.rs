//! Durability of partition logs: periodic offset checkpoints, and syncing of rolled segments.
//!
//! As in Kafka, ordinary appends are not synced; replication makes them durable. A topic can demand more
//! (`flush_policy.rs`).

use std::collections::BTreeMap;

use lab_common::{
    bug,
    id::{Token, TopicPartition},
    sorted::SortedMap,
};
use lab_runtime::machine::Ctx;
use lab_storage::{
    disk::{Disk, DiskError, DiskResult, Durability, SyncTarget},
    disposal,
    log::{Flush, checkpoint},
};

use super::{
    PartitionKey,
    log_dir::{LogDir, broker_epoch_entry},
    manager::ReplicaManager,
    partition::Partition,
};

/// The reason for writing the recovery points and log start offsets, which decides what a crash may leave of them.
#[derive(Clone, Copy, Debug)]
pub(super) enum CheckpointCause {
    Timer,
    Truncation,
    Compaction,
    Rewrite,
    Shutdown,
}

/// The log flushes in progress, by partition. A flush consists of several disk syncs; `tokens` maps each pending sync
/// to its partition.
#[derive(Clone, Debug, Default)]
pub(crate) struct Flushes {
    tokens: SortedMap<Token, PartitionKey>,
    open: SortedMap<PartitionKey, PendingFlush>,
}

#[derive(Clone, Debug)]
struct PendingFlush {
    flush: Flush,
    unconfirmed: usize,
    failed: Option<DiskError>,
    /// Whether another flush must follow, for the records that were appended after this one began.
    is_repeated: bool,
}

impl Flushes {
    /// Abandons the flush of a deleted replica, so that it cannot count for a new replica of the same partition.
    pub(super) fn cancel(&mut self, key: PartitionKey) {
        if self.open.remove(&key).is_some() {
            self.tokens.retain(|_, of| *of != key);
        }
    }
}

impl ReplicaManager {
    /// Writes the high watermarks of directory `at` to `replication-offset-checkpoint`. An unsynced write is skipped if
    /// none has changed.
    ///
    /// Periodic writes are not synced. A stale checkpoint is safe, because the high watermark catches up after a restart.
    pub(super) fn checkpoint_high_watermarks(
        &mut self,
        disk: &mut dyn Disk,
        at: usize,
        durability: Durability,
    ) -> DiskResult<()> {
        let dir = &self.dirs[at];
        // As in Kafka, the file lists all the directory's partitions, so rewrite it only if one of them changed.
        if !dir.high_watermarks_changed && durability == Durability::None {
            return Ok(());
        }
        let file = (checkpoint::REPLICATION_OFFSET, &dir.checkpointed.high_watermark);
        self.write_checkpoint(disk, dir, file, |p| Some(p.high_watermark()), durability)?;
        self.dirs[at].high_watermarks_changed = false;
        Ok(())
    }

    /// Writes the checkpoint files for the partitions' recovery points and log start offsets.
    pub(super) fn checkpoint_logs(&mut self, disk: &mut dyn Disk, at: usize, cause: CheckpointCause) -> DiskResult<()> {
        let dir = &self.dirs[at];
        // The recovery points are always synced, because a start without them has to validate every segment. Stale ones
        // are safe as long as they are too low.
        let (recovery_points, log_starts) = match cause {
            CheckpointCause::Timer | CheckpointCause::Truncation if !dir.logs_changed => return Ok(()),
            CheckpointCause::Timer => (Durability::Deferred, Durability::None),
            CheckpointCause::Truncation => (self.lowering(at), Durability::None),
            CheckpointCause::Compaction => (Durability::Deferred, Durability::Deferred),
            CheckpointCause::Rewrite => (self.lowering(at), self.lowering(at)),
            CheckpointCause::Shutdown => (Durability::Blocking, Durability::Blocking),
        };

        let file = (checkpoint::RECOVERY_POINT, &dir.checkpointed.recovery_point);
        self.write_checkpoint(disk, dir, file, |p| Some(p.log.recovery_point()), recovery_points)?;
        let file = (checkpoint::LOG_START_OFFSET, &dir.checkpointed.log_start);
        self.write_checkpoint(disk, dir, file, |p| Some(p.log.log_start_offset()), log_starts)?;
        self.dirs[at].logs_changed = false;
        Ok(())
    }

    /// Writes the `cleaner-offset-checkpoint` file, which records the offset up to which each log has been compacted.
    pub(super) fn checkpoint_cleaned(&self, disk: &mut dyn Disk, at: usize, durability: Durability) -> DiskResult<()> {
        let dir = &self.dirs[at];
        let file = (checkpoint::CLEANER_OFFSET, &dir.checkpointed.cleaned);
        self.write_checkpoint(disk, dir, file, |p| p.log.cleaned_to(), durability)
    }

    /// Rewrites all checkpoint files, which drops the entries of deleted logs (`LogManager.asyncDelete`). The files
    /// identify a log by name only, so this must happen before a new log of the same name holds records.
    pub(super) fn rewrite_checkpoints(&mut self, disk: &mut dyn Disk, at: usize) -> DiskResult<()> {
        self.checkpoint_high_watermarks(disk, at, self.lowering(at))?;
        self.checkpoint_logs(disk, at, CheckpointCause::Rewrite)?;
        self.checkpoint_cleaned(disk, at, self.lowering(at))
    }

    /// Returns how to write a checkpoint of directory `at` whose old offsets must not apply to the records that follow.
    ///
    /// A torn file only makes recovery validate the hosted logs from their start. For any other log, such as the copy of
    /// a move, the entry is the only evidence that it is whole or that it existed, so the broker waits for the disk.
    fn lowering(&self, at: usize) -> Durability {
        let kept = &self.dirs[at].checkpointed;
        let is_moving = self.moves.deadline().is_some();
        let lists_only_hosted = kept.recovery_point.is_empty() && kept.high_watermark.is_empty();
        if lists_only_hosted && !is_moving { Durability::Ordered } else { Durability::Blocking }
    }

    /// Writes the checkpoint file `name` of `dir`, with one offset per partition. `live` gives the offset of each hosted
    /// replica. `kept` adds the offsets of logs that are in the directory but not in use.
    fn write_checkpoint(
        &self,
        disk: &mut dyn Disk,
        dir: &LogDir,
        (name, kept): (&str, &BTreeMap<TopicPartition, i64>),
        live: fn(&Partition) -> Option<i64>,
        durability: Durability,
    ) -> DiskResult<()> {
        // Claiming a log removes it from `kept`, so no partition is listed twice.
        let kept = kept.iter().map(|(name, &offset)| (name, offset));
        let live = self.partitions.values().filter(|p| dir.holds(p)).filter_map(|p| Some((&p.name, live(p)?)));
        let text = checkpoint::format_offsets(kept.chain(live));
        disposal::write_file_with(disk, &dir.file(name), text.as_bytes(), durability)
    }

    /// Starts an fsync of each log that has a completed segment not yet known to be on disk. Kafka does the same when
    /// it rolls a segment (`UnifiedLog.roll`).
    pub(super) fn flush_complete_segments(&mut self, ctx: &mut Ctx) {
        let due = |p: &&Partition| {
            p.offline.is_none() && p.log.segment_base_offsets().last().is_some_and(|base| base > p.log.recovery_point())
        };
        let changed = std::mem::take(&mut self.changed);
        let changed = changed.iter().filter_map(|key| self.partitions.get(key));
        let keys: Vec<PartitionKey> = changed.filter(due).map(|p| p.key).collect();
        keys.into_iter().for_each(|key| self.flush(ctx, key));
    }

    /// Starts syncing the log of every online replica to disk, in preparation for shutdown. `is_flushing` returns true
    /// until the syncs have completed.
    pub(crate) fn flush_all(&mut self, ctx: &mut Ctx) {
        self.flushes.open.values_mut().for_each(|open| open.is_repeated = true);
        let keys: Vec<PartitionKey> = self.partitions.values().filter(|p| p.offline.is_none()).map(|p| p.key).collect();
        keys.into_iter().for_each(|key| self.flush(ctx, key));
    }

    pub(crate) fn is_flushing(&self) -> bool {
        !self.flushes.open.is_empty()
    }

    pub(super) fn flush(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        self.flush_with(ctx, key, Vec::new());
    }

    /// Starts a flush of the log of partition `key` that also syncs `others`, unless one is in progress.
    pub(super) fn flush_with(&mut self, ctx: &mut Ctx, key: PartitionKey, others: Vec<SyncTarget>) {
        if self.flushes.open.contains_key(&key) {
            return;
        }
        let flush = self.partitions[&key].log.flush();
        if flush.targets.is_empty() {
            return;
        }
        for target in flush.targets.iter().chain(&others) {
            self.flushes.tokens.insert(ctx.out.sync(target.clone()), key);
        }
        let unconfirmed = flush.targets.len() + others.len();
        self.flushes.open.insert(key, PendingFlush { flush, unconfirmed, failed: None, is_repeated: false });
    }

    /// Handles a completed disk sync of a log flush or of the log cleaner. When all syncs of a flush are done, advances
    /// the log's recovery point, or takes the partition offline if one failed.
    pub(crate) fn synced(&mut self, ctx: &mut Ctx, token: Token, result: Result<(), DiskError>) {
        if self.move_synced(ctx, token, &result) {
            return;
        }
        let Some(key) = self.flushes.tokens.remove(&token) else { return self.cleaner_synced(ctx, token, result) };
        let Some(open) = self.flushes.open.get_mut(&key) else { return };
        open.unconfirmed -= 1;
        // A segment that retention has deleted meanwhile needs no sync.
        let failed = result.err().filter(|error| !matches!(error, DiskError::NotFound(_)));
        open.failed = open.failed.take().or(failed);
        if open.unconfirmed > 0 {
            return;
        }
        let Some(open) = self.flushes.open.remove(&key) else { return };
        let at = self.dir_of(key);
        match (open.failed, self.partitions.get_mut(&key)) {
            (None, Some(partition)) => {
                partition.log.flushed(&open.flush);
                partition.last_flush = ctx.now.mono;
                self.dirs[at].logs_changed = true;
                self.cleaner.flushed(key, ctx.now.mono);
                self.flush_succeeded(key);
                self.finish_move(ctx, key);
                if open.is_repeated {
                    self.flush(ctx, key);
                }
            }
            (Some(_), Some(_)) if bug!(OnlineAfterFailedSync) => {}
            (Some(error), Some(partition)) if bug!(RecoveryPointAfterFailedSync) => {
                partition.log.flushed(&open.flush);
                self.take_offline(ctx, key, &error);
            }
            // After a failed sync the disk contents are unknown, so the log cannot be trusted until it is recovered.
            (Some(error), Some(_)) => self.take_offline(ctx, key, &error),
            (_, None) => {}
        }
    }

    /// Closes the logs and writes the final checkpoints. Returns whether the shutdown was clean, in which case the next
    /// startup may skip recovery.
    pub(crate) fn close(&mut self, disk: &mut dyn Disk) -> bool {
        self.stop_cleaner(disk);
        self.close_moves(disk);
        let is_healthy = self.is_healthy() || bug!(CleanShutdownAfterFailedSync);
        let awaits_recovery = !self.damaged.is_empty() || self.dirs.iter().any(|dir| dir.deferred.awaits_recovery());
        let mut healthy = is_healthy && !awaits_recovery;
        for partition in self.partitions.values_mut() {
            match &partition.offline {
                None => healthy &= partition.log.close(disk).is_ok(),
                Some(_) => partition.log.close_files(disk),
            }
        }
        for at in self.online_dirs() {
            healthy &= self.checkpoint_high_watermarks(disk, at, Durability::Blocking).is_ok();
            healthy &= self.checkpoint_logs(disk, at, CheckpointCause::Shutdown).is_ok();
        }
        healthy
    }

    /// Writes the clean shutdown markers. If a write fails, the next startup runs recovery in that directory.
    pub(crate) fn mark_clean_shutdown(&self, disk: &mut dyn Disk, broker_epoch: i64) {
        // The controller must not trust the replicas of a failed directory, even if that is removed from `log.dirs`.
        let is_whole = self.dirs.iter().all(LogDir::is_online) || bug!(OneMarkerSuffices);
        let broker_epoch = if is_whole { broker_epoch } else { -1 };
        for dir in self.dirs.iter().filter(|dir| dir.is_online()) {
            if disk.has_safeguards() {
                let mut kept = dir.checkpointed.size.clone();
                kept.insert(broker_epoch_entry(), broker_epoch);
                let size = |p: &Partition| Some(p.log.size().cast_signed());
                let _ = self.write_checkpoint(disk, dir, (checkpoint::LOG_SIZE, &kept), size, Durability::None);
            }
            let _ = checkpoint::write_clean_shutdown_at(disk, &dir.file(checkpoint::CLEAN_SHUTDOWN), broker_epoch);
        }
    }

    /// Returns the broker epoch at the last shutdown, if that was clean in every directory
    /// (`LogManager.readBrokerEpochFromCleanShutdownFiles`).
    pub(crate) fn previous_broker_epoch(&self) -> Option<i64> {
        let epoch = self.dirs[0].clean_epoch;
        epoch.filter(|_| {
            self.dirs.iter().all(|dir| dir.is_online() && dir.clean_epoch == epoch) || bug!(OneMarkerSuffices)
        })
    }
}
