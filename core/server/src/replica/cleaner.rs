//! Selects the dirtiest log and compacts it step by step (`LogCleaner.CleanerThread`, `LogCleanerManager`). There is
//! one cleaner, matching Kafka's default for `log.cleaner.threads`.

use std::ops::Bound;

use lab_common::{
    bug,
    id::{EventId, Token},
    sorted::SortedSet,
};
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    job::{Job, JobResult},
    machine::{Ctx, Output, Time},
    trace::{DirectoryChange, EventKind},
};
use lab_storage::{
    disk::{Disk, DiskError, Durability, SyncTarget},
    log::{
        checkpoint,
        cleaner::{Cleanable, Cleaning, OffsetMap, Reads, Step, unreadable},
    },
};

use super::{
    PartitionKey,
    durability::CheckpointCause,
    log_dir::event,
    manager::ReplicaManager,
    walk::{STEP, Walk},
};
use crate::metadata::{configs::Layers, image::MetadataImage};

#[derive(Clone, Debug)]
pub(super) struct LogCleaner {
    /// The partitions of compacted topics. Only these are considered for cleaning.
    compacted: SortedSet<PartitionKey>,
    /// The compacted partitions with a damaged segment, which are skipped until the next start.
    uncleanable: SortedSet<PartitionKey>,
    /// The progress of the periodic scan that finds the compacted log with the highest dirty ratio.
    walk: Walk,
    dirtiest: Option<(PartitionKey, Cleanable)>,
    /// The partition whose log must be synced before the cleaner can compact it. The cleaner scans again as soon as
    /// that sync completes.
    awaited: Option<PartitionKey>,
    running: Option<Running>,
    /// The pause between the cleaner's scans: the current value of `log.cleaner.backoff.ms`.
    backoff_ms: u64,
    backoff_read_at: Option<i64>,
    is_closed: bool,
}

#[derive(Clone, Debug)]
struct Running {
    key: PartitionKey,
    cleaning: Cleaning,
    job: Option<Token>,
    load: Option<Token>,
    syncs: SortedSet<Token>,
    cause: Option<EventId>,
}

impl LogCleaner {
    pub(super) fn new(config: &NodeConfig, now: Time) -> Self {
        let first = if config.log_cleaner_enable { now.plus_ms(config.log_cleaner_backoff_ms) } else { Time::MAX };
        Self {
            compacted: SortedSet::new(),
            uncleanable: SortedSet::new(),
            walk: Walk::new(first),
            dirtiest: None,
            awaited: None,
            running: None,
            backoff_ms: config.log_cleaner_backoff_ms,
            backoff_read_at: None,
            is_closed: false,
        }
    }

    /// Tells the log cleaner whether the partition belongs to a compacted topic. The cleaner considers only those
    /// partitions.
    pub(super) fn configured(&mut self, key: PartitionKey, is_compacted: bool) {
        if is_compacted {
            self.compacted.insert(key);
        } else {
            self.compacted.remove(&key);
            self.uncleanable.remove(&key);
        }
    }

    /// Picks up a dynamic change of `log.cleaner.backoff.ms`, and ends the cleaner's current wait so that the new value
    /// applies at once. Kafka gets the same effect by restarting its cleaner threads (`LogCleaner.reconfigure`).
    fn update_backoff(&mut self, image: &MetadataImage, config: &NodeConfig, now: Time) {
        if self.backoff_read_at == Some(image.offset()) {
            return;
        }
        self.backoff_read_at = Some(image.offset());
        let backoff_ms = Layers::of(image, config).number("log.cleaner.backoff.ms");
        let backoff_ms = backoff_ms.and_then(|ms| u64::try_from(ms).ok()).unwrap_or(config.log_cleaner_backoff_ms);
        let is_stopped = self.is_closed || !config.log_cleaner_enable;
        let has_changed = self.backoff_ms != backoff_ms;
        self.backoff_ms = backoff_ms;
        if has_changed && !is_stopped {
            self.walk.next = now;
        }
    }

    fn next(&self) -> Vec<PartitionKey> {
        let from = self.walk.after.map_or(Bound::Unbounded, Bound::Excluded);
        self.compacted.range((from, Bound::Unbounded)).take(STEP).copied().collect()
    }

    pub(super) fn is_cleaning(&self, key: PartitionKey) -> bool {
        self.running.as_ref().is_some_and(|running| running.key == key)
    }

    pub(super) fn deadline(&self) -> Time {
        if self.running.is_some() { Time::MAX } else { self.walk.next }
    }

    /// Tells the log cleaner that the log of partition `key` has been synced to disk. If the cleaner was waiting for
    /// that, its next scan starts at `now`.
    pub(super) fn flushed(&mut self, key: PartitionKey, now: Time) {
        if self.awaited == Some(key) {
            self.awaited = None;
            self.walk.next = now;
        }
    }
}

impl ReplicaManager {
    /// Continues the periodic scan of the compacted logs, if it is due. When the scan is complete, starts compacting
    /// the log with the highest dirty ratio (`LogCleanerManager.grabFilthiestCompactedLog`).
    pub(super) fn tick_cleaner(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let now = ctx.now.mono;
        self.cleaner.update_backoff(image, &self.config, now);
        if now < self.cleaner.deadline() {
            return;
        }
        let keys = self.cleaner.next();
        for &key in &keys {
            // Retention for `compact,delete` logs runs here, where it cannot overlap with a cleaning.
            self.delete_old_segments(ctx, key);
            if !self.cleaner.uncleanable.contains(&key) {
                self.update_dirtiest(ctx, key);
            }
        }
        self.cleaner.walk.stepped(keys.last().copied(), keys.len(), now, self.cleaner.backoff_ms.max(1));
        if self.cleaner.walk.after.is_none()
            && let Some((key, cleanable)) = self.cleaner.dirtiest.take()
        {
            self.begin_cleaning(ctx, image, key, cleanable);
        }
    }

    /// Returns the interval between retention checks of a log. If the log is compacted and the log cleaner is enabled,
    /// the cleaner does the checks, every `log.cleaner.backoff.ms`. Otherwise the interval is
    /// `log.retention.check.interval.ms`.
    pub fn retention_check_interval_ms(&self, is_compacted: bool) -> u64 {
        match is_compacted && self.config.log_cleaner_enable {
            true => self.cleaner.backoff_ms,
            false => self.config.log_retention_check_interval_ms,
        }
    }

    /// Returns the number of records that the log cleaner has filtered in its current pass, or `None` between passes.
    pub fn cleaner_progress(&self) -> Option<u64> {
        self.cleaner.running.as_ref().map(|running| running.cleaning.outcome().records_before)
    }

    fn update_dirtiest(&mut self, ctx: &Ctx, key: PartitionKey) {
        let Some(partition) = self.partitions.get(&key).filter(|p| p.offline.is_none() && !self.moves.contains(key))
        else {
            return;
        };
        let Some(found) = partition.log.cleanable_range(ctx.disk, partition.last_stable_offset(), ctx.now.wall_ms)
        else {
            return;
        };
        if self.cleaner.dirtiest.is_none_or(|(_, dirtiest)| dirtiest.dirty_ratio() < found.dirty_ratio()) {
            self.cleaner.dirtiest = Some((key, found));
        }
    }

    fn begin_cleaning(&mut self, ctx: &mut Ctx, image: &MetadataImage, key: PartitionKey, cleanable: Cleanable) {
        let Some(partition) = self.partitions.get(&key).filter(|p| p.offline.is_none() && !self.moves.contains(key))
        else {
            return;
        };
        // A power loss must not take a key's latest value after compaction has removed the earlier ones.
        if partition.log.recovery_point() < cleanable.first_uncleanable_offset {
            self.cleaner.awaited = Some(key);
            return self.flush(ctx, key);
        }
        let layers = Layers::of(image, &self.config);
        let buffer_bytes = layers.number("log.cleaner.dedupe.buffer.size").and_then(|bytes| u64::try_from(bytes).ok());
        let load_factor = layers.value("log.cleaner.io.buffer.load.factor").and_then(|value| value.parse().ok());
        let map = OffsetMap::new(
            buffer_bytes.unwrap_or(self.config.log_cleaner_dedupe_buffer_size),
            load_factor.unwrap_or(self.config.log_cleaner_io_buffer_load_factor),
        );
        let cleaning = Cleaning::new(&partition.log, cleanable, map, ctx.now.wall_ms);
        let cause = ctx.out.cause();
        let running = Running { key, cleaning, job: None, load: None, syncs: SortedSet::new(), cause };
        self.continue_cleaning(ctx, running);
    }

    /// Performs the next step of a log compaction that is in progress: submits a background job, starts syncing the new
    /// files, or finishes. `running` is the compaction's state.
    fn continue_cleaning(&mut self, ctx: &mut Ctx, mut running: Running) {
        let Some(partition) = self.partitions.get_mut(&running.key) else { return };
        // After a load the step reads in place, so that it ends even if the pages were evicted, and meets any disk error.
        let reads = if running.load.take().is_some() { Reads::Blocking } else { Reads::Cached };
        match running.cleaning.step_with(&mut partition.log, ctx.disk, reads) {
            Ok(Step::Work(work)) => {
                running.job = Some(ctx.out.job(Job::Clean(work)));
                self.cleaner.running = Some(running);
            }
            Ok(Step::Sync(targets)) => {
                // With this recovery point, the next start need not validate the cleaned segments.
                let at = self.dir_of(running.key);
                if let Err(error) = self.checkpoint_logs(ctx.disk, at, CheckpointCause::Compaction) {
                    return self.cleaning_failed(ctx, running, &error);
                }
                let known = SyncTarget::Path(self.dirs[at].file(checkpoint::RECOVERY_POINT));
                running.syncs.clear();
                for target in targets.into_iter().chain([known]) {
                    running.syncs.insert(ctx.out.sync(target));
                }
                self.cleaner.running = Some(running);
            }
            Ok(Step::Done) => self.finish_cleaning(ctx, &running),
            Ok(Step::GivenUp) => {}
            Err(DiskError::NotCached) => {
                let token = ctx.out.new_token();
                ctx.out.push(Output::Load { token, slices: Vec::from_iter(running.cleaning.next_read(ctx.disk)) });
                running.load = Some(token);
                self.cleaner.running = Some(running);
            }
            Err(error) => self.cleaning_failed(ctx, running, &error),
        }
    }

    /// Continues the compaction, if it has waited for the load `token`.
    pub(crate) fn cleaner_loaded(&mut self, ctx: &mut Ctx, token: Token) {
        let Some(running) = self.cleaner.running.take_if(|running| running.load == Some(token)) else { return };
        ctx.out.because(running.cause);
        self.continue_cleaning(ctx, running);
    }

    /// Handles the result of the log cleaner's background job `token`, and continues or aborts the compaction. Does
    /// nothing if the running compaction is not waiting for that job.
    pub(crate) fn job_done(&mut self, ctx: &mut Ctx, token: Token, result: JobResult) {
        let Some(mut running) = self.cleaner.running.take_if(|running| running.job == Some(token)) else { return };
        let Some(partition) = self.partitions.get(&running.key) else { return };
        ctx.out.because(running.cause);
        let done = match result {
            JobResult::Cleaned(Ok(worked)) => running.cleaning.handle_work_result(&partition.log, ctx.disk, &worked),
            JobResult::Cleaned(Err(error)) => Err(unreadable(&error)),
            JobResult::Validated(_) | JobResult::StoresChecked(_) => {
                unreachable!("the cleaner submits only cleaning jobs")
            }
        };
        match done {
            Ok(()) => self.continue_cleaning(ctx, running),
            Err(error) => self.cleaning_failed(ctx, running, &error),
        }
    }

    /// Handles the completion of a disk sync, identified by `token`, of a file that the log cleaner wrote. The
    /// compaction continues once all its pending syncs have succeeded, and is aborted if one fails.
    pub(super) fn cleaner_synced(&mut self, ctx: &mut Ctx, token: Token, result: Result<(), DiskError>) {
        let Some(mut running) = self.cleaner.running.take_if(|running| running.syncs.contains(&token)) else { return };
        running.syncs.remove(&token);
        bug!(SwapAfterFailedSync => result = Ok(()));
        if let Err(error) = result {
            return self.cleaning_failed(ctx, running, &error);
        }
        if !running.syncs.is_empty() {
            self.cleaner.running = Some(running);
            return;
        }
        ctx.out.because(running.cause);
        let Some(partition) = self.partitions.get_mut(&running.key) else { return };
        match running.cleaning.synced(&mut partition.log, ctx.disk, ctx.now.wall_ms) {
            Ok(()) => self.continue_cleaning(ctx, running),
            Err(error) => self.take_offline(ctx, running.key, &error),
        }
    }

    fn finish_cleaning(&mut self, ctx: &mut Ctx, running: &Running) {
        let key = running.key;
        let cleaned = running.cleaning.outcome();
        let name = &self.partitions[&key].name;
        ctx.out.note(|| EventKind::LogCleaned {
            partition: name.clone(),
            from: cleaned.from,
            to: cleaned.to,
            records: cleaned.records_before,
            removed: cleaned.records_before - cleaned.records_after,
        });
        // If the checkpoint is lost, the log is simply cleaned from the start again.
        let _ = self.checkpoint_cleaned(ctx.disk, self.dir_of(key), Durability::None);
        self.changed(key);
        // Make the new files' names durable.
        self.flush(ctx, key);
        self.cleaner.walk.next = ctx.now.mono;
    }

    /// Aborts a log compaction that failed with `error`, and removes its temporary files. The partition stays online
    /// only if that cleanup succeeds and `error` is transient, such as a full disk, or a damaged segment.
    fn cleaning_failed(&mut self, ctx: &mut Ctx, mut running: Running, error: &DiskError) {
        let partition = self.partitions.get(&running.key);
        let undone = match partition {
            Some(partition) => running.cleaning.abort(&partition.log, ctx.disk),
            None => Ok(()),
        };
        if let (DiskError::Damaged(what), Ok(()), Some(partition)) = (error, &undone, partition) {
            // `LogCleanerManager.markPartitionUncleanable`
            let at = self.dir_of(running.key);
            let why = self.dirs[at].explain_damage(&partition.name, what);
            ctx.out.note(|| event(at, Some(&partition.name), DirectoryChange::CompactionStopped { why }));
            self.cleaner.uncleanable.insert(running.key);
        } else if undone.is_err() || !error.is_transient() {
            self.take_offline(ctx, running.key, error);
        }
    }

    /// Aborts the compaction of partition `key`, if one is running. Called before the partition's log is closed or
    /// taken offline.
    pub(super) fn stop_cleaning(&mut self, disk: &mut dyn Disk, key: PartitionKey) {
        if let Some(mut running) = self.cleaner.running.take_if(|running| running.key == key)
            && let Some(partition) = self.partitions.get(&key)
        {
            // The next startup removes any leftover files.
            let _ = running.cleaning.abort(&partition.log, disk);
        }
    }

    pub(super) fn stop_cleaner(&mut self, disk: &mut dyn Disk) {
        if let Some(key) = self.cleaner.running.as_ref().map(|running| running.key) {
            self.stop_cleaning(disk, key);
        }
        self.cleaner.walk.next = Time::MAX;
        self.cleaner.is_closed = true;
    }

    /// Marks partition `key` as changed after its log was truncated, and rewrites the checkpoints of the offsets that
    /// the truncation may have lowered (`LogManager.truncateTo`).
    pub(super) fn truncated(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        self.changed(key);
        let at = self.dir_of(key);
        let Some(partition) = self.partitions.get_mut(&key) else { return };
        if let Some((stray, note)) = partition.set_aside.take().map(|boxed| *boxed) {
            self.dirs[at].note_set_aside(ctx, &partition.name, &stray, note);
        }

        let has_lost_committed = std::mem::take(&mut partition.has_lost_committed);
        // After an unclean election, the old high watermark and log start offset must not apply to the new records.
        // Kafka leaves them in the files until the next periodic checkpoint.
        if has_lost_committed && !ctx.disk.replays_old_recording() {
            let _ = self.rewrite_checkpoints(ctx.disk, self.dir_of(key));
            return;
        }
        let log = &self.partitions.get(&key).expect("it was just found").log;
        let may_be_lowered = log.recovery_point() == log.log_end_offset() && !bug!(RecoveryPointOutlivesTruncation);
        if log.cleaned_to().is_some() {
            let _ = self.checkpoint_cleaned(ctx.disk, self.dir_of(key), Durability::None);
        }
        // Recovery would otherwise trust the unsynced records that replace the truncated ones.
        if may_be_lowered {
            let _ = self.checkpoint_logs(ctx.disk, self.dir_of(key), CheckpointCause::Truncation);
        }
    }
}
