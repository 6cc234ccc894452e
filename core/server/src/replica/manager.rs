//! Manages this broker's replicas: opens their logs at startup, makes them leaders or followers as the controller
//! decides, and runs periodic tasks (Kafka: `ReplicaManager`, `LogManager`).

use std::{ops::Bound, sync::Arc};

use lab_common::{
    bug,
    id::{ConnId, EventId, NodeId, TopicPartition, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    config::NodeConfig,
    wire::{delete_records::DeleteRecordsResponse, error::ErrorCode, fetch::FetchResponse, produce::ProduceResponse},
};
use lab_runtime::{
    machine::{Ctx, Time},
    quota::QuotaManager,
    reply::Reply,
    trace::{DirectoryChange, EventKind},
};
use lab_storage::disk::{DiskError, DiskResult, Durability};

use super::{
    PartitionKey,
    alter_partition::AlterPartitionManager,
    assigned::PendingChanges,
    cleaner::LogCleaner,
    dir_failure::CHECK_INTERVAL_MS,
    disk_space::FullDisk,
    durability::{CheckpointCause, Flushes},
    fetcher::Fetcher,
    flush_policy::FlushPolicy,
    loads::Loads,
    log_dir::{LogDir, event},
    moves::Moves,
    partition::Partition,
    partitions::Partitions,
    purgatory::{Expired, Purgatory},
    refill::Refill,
    replayed::Replayed,
    session::Sessions,
    settings::Settings,
    throttle::{ReplicationQuota, Side},
    walk::{STEP, Walk},
};
use crate::metadata::image::MetadataImage;

/// The interval between checkpoints of the recovery points and log start offsets
/// (`log.flush.offset.checkpoint.interval.ms` and the related settings).
const LOG_CHECKPOINT_INTERVAL_MS: u64 = 60_000;

#[derive(Clone, Debug)]
pub struct ReplicaManager {
    pub(super) local: NodeId,
    pub(super) config: Arc<NodeConfig>,
    pub(super) partitions: Partitions,
    /// The queue of partition metadata changes that have not been applied to this broker's replicas yet.
    pub(super) pending_changes: PendingChanges,
    /// The log directories, in the order of `log.dirs`.
    pub(crate) dirs: Vec<LogDir>,
    /// When the directories are tested next. `None` if there is only one.
    pub(super) next_dir_check: Option<Time>,
    /// Why the broker must stop.
    pub(super) fatal: Option<String>,
    pub(super) moves: Moves,
    /// The replicas whose directory may differ from the controller's.
    pub(super) unreported: SortedSet<PartitionKey>,
    /// The replicas that have no log, because it may be in an offline directory, each with its partition's name.
    pub(crate) missing: SortedMap<PartitionKey, TopicPartition>,
    /// Replicas whose log could not be opened, with the reason. Requests for them get KAFKA_STORAGE_ERROR.
    pub(super) broken: SortedMap<PartitionKey, String>,
    /// Replicas taken offline by a disk failure after they were opened, unless their directory is offline too.
    pub(super) offline: SortedSet<PartitionKey>,
    /// Replicas that are offline because of their own files, on a disk that works (`damage.rs`).
    pub(super) damaged: SortedSet<PartitionKey>,
    /// Whether the logs that were found at startup are still being matched with the metadata.
    pub(super) is_starting: bool,
    /// Whether any replica may have lost records before this start (`incomplete.rs`).
    pub(super) has_doubts: bool,
    /// The replicas whose comparison has work to do (`comparison.rs`).
    pub(super) comparing: SortedSet<PartitionKey>,
    pub(super) refills: SortedMap<PartitionKey, Refill>,
    pub(super) replayed: Replayed,
    pub(super) flushes: Flushes,
    pub(super) flush_policy: FlushPolicy,
    pub(super) full_disk: Option<FullDisk>,

    pub(super) purgatory: Purgatory,
    pub(crate) loads: Loads,
    pub(crate) sessions: Sessions,
    /// `consumer_byte_rate`, which Fetch and ShareFetch requests share.
    pub(crate) fetch_quota: QuotaManager,
    pub(super) leader_quota: ReplicationQuota,
    pub(super) follower_quota: ReplicationQuota,
    pub(crate) fetchers: SortedMap<NodeId, Fetcher>,
    pub(super) alter_partition: AlterPartitionManager,
    /// This broker's epoch, sent in Fetch and AlterPartition requests.
    pub broker_epoch: i64,

    /// The partitions that the current input, such as a request, has changed, each with the trace event that caused the
    /// change. Their delayed requests are checked once, after the input has been handled.
    dirty: SortedMap<PartitionKey, Option<EventId>>,
    pub(super) responses: Vec<CompletedResponse>,

    /// The partitions that have changed since the last periodic log checkpoint. At the next checkpoint, only these are
    /// checked for a rolled segment that must be synced to disk.
    pub(super) changed: SortedSet<PartitionKey>,

    pub(super) isr_check: Walk,
    next_high_watermark_checkpoint: Time,
    next_log_checkpoint: Time,
    pub(super) retention: Walk,
    pub(super) cleaner: LogCleaner,
    /// Set with `remote.log.storage.system.enable`.
    pub(crate) remote: Option<Box<crate::remote::RemoteLogManager>>,
    pub(super) stats: super::stats::Stats,
}

/// A Produce, Fetch or DeleteRecords response that the replica manager has completed, with the handle on which the
/// broker must send it.
#[derive(Clone, Debug)]
pub(crate) enum CompletedResponse {
    Produce(Reply, ProduceResponse),
    Fetch(Reply, FetchResponse),
    DeleteRecords(Reply, DeleteRecordsResponse),
}

impl ReplicaManager {
    /// Opens this broker's logs in `dirs`, whose clean shutdown markers have been read. After an unclean shutdown, each
    /// log is validated and truncated where it is corrupt.
    ///
    /// # Errors
    /// Fails if the data directory itself cannot be read. A single log that cannot be opened is only marked as broken.
    pub(crate) fn open_in(dirs: Vec<LogDir>, config: Arc<NodeConfig>, ctx: &mut Ctx) -> DiskResult<Self> {
        let now = ctx.now.mono;
        let mut manager = Self {
            local: config.node_id,
            partitions: Partitions::default(),
            pending_changes: PendingChanges::new(),
            dirs,
            next_dir_check: (!config.log_dirs.is_empty()).then(|| now.plus_ms(CHECK_INTERVAL_MS)),
            fatal: None,
            moves: Moves::default(),
            unreported: SortedSet::new(),
            missing: SortedMap::new(),
            broken: SortedMap::new(),
            offline: SortedSet::new(),
            damaged: SortedSet::new(),
            is_starting: true,
            has_doubts: false,
            comparing: SortedSet::new(),
            refills: SortedMap::new(),
            replayed: Replayed::default(),
            flushes: Flushes::default(),
            flush_policy: FlushPolicy::new(&config, now),
            full_disk: None,
            purgatory: Purgatory::default(),
            loads: Loads::default(),
            sessions: Sessions::new(config.seed ^ 0x5e55),
            fetchers: SortedMap::new(),
            alter_partition: AlterPartitionManager::default(),
            broker_epoch: -1,
            dirty: SortedMap::new(),
            responses: Vec::new(),
            fetch_quota: QuotaManager::default(),
            leader_quota: ReplicationQuota::new(&config),
            follower_quota: ReplicationQuota::new(&config),
            changed: SortedSet::new(),
            isr_check: Walk::new(now.plus_ms(config.replica_lag_time_max_ms / 2)),
            next_high_watermark_checkpoint: now.plus_ms(config.replica_high_watermark_checkpoint_interval_ms),
            next_log_checkpoint: now.plus_ms(LOG_CHECKPOINT_INTERVAL_MS),
            retention: Walk::new(now.plus_ms(config.log_retention_check_interval_ms)),
            cleaner: LogCleaner::new(&config, now),
            remote: config.has_remote_storage().then(|| Box::new(crate::remote::RemoteLogManager::new(&config))),
            stats: Default::default(),
            config,
        };
        manager.load_dirs(ctx)?;
        Ok(manager)
    }

    /// Returns the index in `dirs` of the directory that holds the hosted replica `key`.
    pub(super) fn dir_of(&self, key: PartitionKey) -> usize {
        let partition = (self.dirs.len() > 1).then(|| self.partitions.get(&key)).flatten();
        partition.and_then(|partition| self.dirs.iter().position(|dir| dir.holds(partition))).unwrap_or(0)
    }

    /// Reports a `change` to the files of the hosted replica `key`.
    pub(super) fn note_replica(&self, ctx: &mut Ctx, key: PartitionKey, change: DirectoryChange) {
        ctx.out.note(|| event(self.dir_of(key), Some(&self.partitions[&key].name), change));
    }

    pub(super) fn online_dirs(&self) -> Vec<usize> {
        (0..self.dirs.len()).filter(|at| self.dirs[*at].is_online()).collect()
    }

    pub(super) fn mark_broken(&mut self, ctx: &mut Ctx, key: PartitionKey, name: &TopicPartition, error: &DiskError) {
        ctx.out.note(|| disk_error_event(name, error));
        self.broken.insert(key, error.to_string());
    }

    /// Returns the local replicas of a topic, in partition order.
    pub(crate) fn of_topic(&self, topic_id: Uuid) -> impl Iterator<Item = &Partition> {
        let key = |partition| PartitionKey { topic_id, partition };
        self.partitions.range(key(i32::MIN)..=key(i32::MAX)).map(|(_, partition)| partition)
    }

    /// Reloads the settings of this broker's replicas of `topic` from the metadata `image`, after a config change. If
    /// `topic` is `None`, reloads the settings of all replicas.
    pub(crate) fn reconfigure(&mut self, ctx: &mut Ctx, image: &MetadataImage, topic: Option<&str>) {
        self.moves.next_step = self.moves.next_step.min(ctx.now.mono.plus_ms(CHECK_INTERVAL_MS));
        self.leader_quota.configure(Side::Leader, image, &self.config, topic);
        self.follower_quota.configure(Side::Follower, image, &self.config, topic);
        for fetcher in self.fetchers.values_mut() {
            fetcher.is_throttling = false;
        }
        let keys: Vec<PartitionKey> = match topic {
            Some(name) => image.topic_id(name).into_iter().flat_map(|id| self.of_topic(id)).map(|p| p.key).collect(),
            None => self.partitions.keys().copied().collect(),
        };
        for key in keys {
            let partition = self.partitions.get_mut(&key).expect("its key was just listed");
            let settings = Settings::of_topic(&partition.name.topic, image, &self.config);
            if settings == partition.settings {
                continue;
            }
            partition.log.set_config(settings.log.clone());
            self.cleaner.configured(key, settings.log.compacted);
            partition.settings = settings;
            if partition.is_flush_due() {
                self.await_flush(ctx, key);
            }
            self.advance_high_watermark(ctx, image, key);
            self.touch(ctx, key);
        }
    }

    /// Returns this broker's replica of partition `key` (`ReplicaManager.getPartitionOrError`). Fails with
    /// KAFKA_STORAGE_ERROR if the replica is offline or could not be opened, NOT_LEADER_OR_FOLLOWER if this broker has
    /// no replica, and UNKNOWN_TOPIC_OR_PARTITION if the partition does not exist.
    pub(crate) fn find(&self, image: &MetadataImage, key: PartitionKey) -> Result<&Partition, ErrorCode> {
        match self.partitions.get(&key) {
            Some(partition) if partition.offline.is_some() => Err(ErrorCode::KafkaStorageError),
            Some(partition) => Ok(partition),
            None if self.broken.contains_key(&key)
                || self.missing.contains_key(&key)
                || self.damaged.contains(&key) =>
            {
                Err(ErrorCode::KafkaStorageError)
            }
            None if image.partition_by_id(key.topic_id, key.partition).is_some() => Err(ErrorCode::NotLeaderOrFollower),
            None => Err(ErrorCode::UnknownTopicOrPartition),
        }
    }

    /// Returns the partition's (leader id, leader epoch) according to the metadata image, or `None` if the partition
    /// does not exist. The id is -1 if it has no leader.
    pub(crate) fn current_leader(&self, image: &MetadataImage, key: PartitionKey) -> Option<(i32, i32)> {
        let known = image.partition_by_id(key.topic_id, key.partition)?;
        Some((known.leader, known.leader_epoch))
    }

    pub(super) fn advance_high_watermark(&mut self, ctx: &mut Ctx, image: &MetadataImage, key: PartitionKey) {
        let lag_max_ms = self.config.replica_lag_time_max_ms;
        let Some(partition) = self.partitions.get_mut(&key) else { return };
        let has_moved = partition.advance_as_leader(ctx, lag_max_ms, &active_epoch(image));
        if has_moved {
            self.touch(ctx, key);
        }
    }

    /// Takes a partition offline after a disk failure, with its whole log directory if the broker has several. It stays
    /// offline until the broker restarts, because its reads and acknowledgements can no longer be trusted
    /// (`ReplicaManager.handleLogDirFailure`). A damaged or missing file takes only its own replica offline.
    pub(super) fn take_offline(&mut self, ctx: &mut Ctx, key: PartitionKey, error: &DiskError) {
        let damage = match error {
            DiskError::Damaged(what) => Some(what.clone()),
            DiskError::NotFound(path) if ctx.disk.has_safeguards() => Some(format!("{path} is missing")),
            _ => None,
        };
        if let (Some(what), Some(partition)) = (damage, self.partitions.get(&key)) {
            let name = partition.name.clone();
            let at = self.dir_of(key);
            let dir = &self.dirs[at];
            let why = dir.explain_namesake(ctx.disk, &name).unwrap_or_else(|| dir.explain_damage(&name, &what));
            self.mark_damaged(ctx, at, (key, &name), why);
            return self.stop_serving(ctx, key, error);
        }
        if self.partitions.contains_key(&key) {
            let is_dir_offline = self.fail_directory(ctx, self.dir_of(key), error);
            if is_dir_offline {
                return;
            }
        }
        if let Some(partition) = self.partitions.get(&key) {
            ctx.out.note(|| disk_error_event(&partition.name, error));
            self.offline.insert(key);
        }
        self.stop_serving(ctx, key, error);
    }

    pub(super) fn stop_serving(&mut self, ctx: &mut Ctx, key: PartitionKey, error: &DiskError) {
        self.end_move(ctx, key);
        self.unfollow(key);
        self.alter_partition.cancel(key);
        self.stop_cleaning(ctx.disk, key);
        if let Some(partition) = self.partitions.get_mut(&key) {
            partition.offline = Some(error.to_string());
        }
        self.touch(ctx, key);
    }

    /// Handles a failed write to partition `key`. After a transient error, such as a full disk, the log stays readable
    /// and accepts records again once the error clears. Any other error takes the partition offline.
    pub(super) fn handle_disk_error(&mut self, ctx: &mut Ctx, key: PartitionKey, error: &DiskError) {
        if !error.is_transient() {
            self.take_offline(ctx, key, error);
        } else if let Some(leader) = self.partitions.get(&key).and_then(Partition::source) {
            self.delay(ctx, leader, key);
        }
    }

    /// Responds to the delayed Produce, Fetch and DeleteRecords requests that can complete because their partitions
    /// have changed. Call it after handling each input.
    pub(crate) fn complete_delayed_requests(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        self.resume_flushed(ctx, image);
        while let Some((key, cause)) = self.dirty.pop_first() {
            ctx.out.because(cause);
            self.leader_quota.measure(ctx.now.mono);
            self.try_complete_produces(ctx, image, key);
            self.try_complete_flushed_produces(ctx, image, key);
            self.try_complete_deletions(image, key);
            for (id, at) in self.purgatory.waiting_for_data(key) {
                let parked = self.purgatory.fetch(id).filter(|it| !self.loads.is_waiting(it.reply.conn));
                let ready = parked.is_some_and(|f| self.fetch_is_ready(ctx.disk, image, &f.plan, at));
                if ready && let Some(parked) = self.purgatory.take_fetch(id) {
                    self.complete_parked_fetch(ctx, image, parked);
                }
            }
        }
    }

    /// Marks partition `key` as changed, so that the next `complete_delayed_requests` rechecks the requests waiting on
    /// it. The trace attributes any resulting response to the current event.
    pub(super) fn touch(&mut self, ctx: &Ctx, key: PartitionKey) {
        self.dirty.insert(key, ctx.out.cause());
        self.changed(key);
    }

    /// Records that a partition's log or high watermark has changed. Marks the checkpoint files as out of date, and
    /// notifies the replica fetchers and fetch sessions.
    pub(super) fn changed(&mut self, key: PartitionKey) {
        super::partitions::uncounted(|| self.partitions.get(&key).into_iter().for_each(Partition::assert_invariants));
        self.changed.insert(key);
        self.mark_fetch_changed(key);
        self.wake(key);
        let at = self.dir_of(key);
        self.dirs[at].high_watermarks_changed = true;
        self.dirs[at].logs_changed = true;
    }

    /// Removes and returns the completed Produce, Fetch and DeleteRecords responses, oldest first, for the broker to
    /// send.
    pub(crate) fn take_responses(&mut self) -> Vec<CompletedResponse> {
        std::mem::take(&mut self.responses)
    }

    /// Completes the delayed requests that have timed out, and runs the periodic tasks that are due: ISR shrinking,
    /// checkpoints, retention and log compaction.
    pub(crate) fn tick(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let now = ctx.now.mono;
        while let Some(expired) = self.purgatory.expire(now) {
            match expired {
                Expired::Produce(parked) => self.time_out(ctx, image, parked),
                Expired::Deletion(parked) => self.deletion_timed_out(parked),
                Expired::Fetch(_) if bug!(FetchForgotten) => {}
                Expired::Fetch(parked) => {
                    ctx.out.because(parked.reply.cause);
                    self.complete_parked_fetch(ctx, image, parked);
                }
            }
        }
        if now >= self.isr_check.next {
            let keys = self.next_of(&self.isr_check);
            keys.iter().for_each(|&key| self.shrink_isr(ctx, key));
            let interval_ms = (self.config.replica_lag_time_max_ms / 2).max(1);
            self.isr_check.stepped(keys.last().copied(), keys.len(), now, interval_ms);
        }
        if now >= self.next_high_watermark_checkpoint {
            self.next_high_watermark_checkpoint =
                now.plus_ms(self.config.replica_high_watermark_checkpoint_interval_ms.max(1));
            // On failure the old checkpoint remains safe, and the write is retried at the next interval.
            for at in self.online_dirs() {
                let _ = self.checkpoint_high_watermarks(ctx.disk, at, Durability::None);
            }
        }
        if now >= self.next_log_checkpoint {
            self.next_log_checkpoint = now.plus_ms(LOG_CHECKPOINT_INTERVAL_MS);
            for at in self.online_dirs() {
                let _ = self.checkpoint_logs(ctx.disk, at, CheckpointCause::Timer);
            }
            self.flush_complete_segments(ctx);
        }
        if now >= self.retention.next {
            let keys = self.next_of(&self.retention);
            // The cleaner enforces retention for compacted logs.
            let cleans = self.config.log_cleaner_enable;
            let is_ours = |key: &&PartitionKey| !(cleans && self.partitions[key].settings.log.compacted);
            let due: Vec<PartitionKey> = keys.iter().filter(is_ours).copied().collect();
            due.into_iter().for_each(|key| self.delete_old_segments(ctx, key));
            let interval_ms = self.config.log_retention_check_interval_ms.max(1);
            self.retention.stepped(keys.last().copied(), keys.len(), now, interval_ms);
        }
        self.check_dirs(ctx);
        self.tick_moves(ctx, image);
        self.flush_dirty_logs(ctx);
        self.tick_cleaner(ctx, image);
    }

    /// Returns the next partitions to visit in a periodic scan over all replicas, such as the retention check. `walk`
    /// holds the scan's position. At most `STEP` partitions are returned per call.
    pub(super) fn next_of(&self, walk: &Walk) -> Vec<PartitionKey> {
        let from = walk.after.map_or(Bound::Unbounded, Bound::Excluded);
        self.partitions.range((from, Bound::Unbounded)).take(STEP).map(|(&key, _)| key).collect()
    }

    pub(crate) fn deadline(&self) -> Time {
        if self.is_behind() {
            return Time::ZERO;
        }
        let checkpoints = self.next_high_watermark_checkpoint.min(self.next_log_checkpoint);
        let mut deadline = self.isr_check.next.min(checkpoints).min(self.retention.next).min(self.cleaner.deadline());
        let probe = self.full_disk.as_ref().map(|full| full.next_probe);
        let others = [self.purgatory.deadline(), self.fetchers_deadline(), self.alter_partition.deadline(), probe];
        for at in others
            .into_iter()
            .flatten()
            .chain(self.flush_policy.deadline())
            .chain(self.next_dir_check)
            .chain(self.moves.deadline())
        {
            deadline = deadline.min(at);
        }
        deadline
    }

    /// Drops the delayed request of a closed client connection.
    pub(crate) fn handle_disconnect(&mut self, conn: ConnId) {
        self.purgatory.cancel(conn);
        self.loads.cancel(conn);
        self.flush_policy.produces.cancel(conn);
    }

    pub(super) fn delete_old_segments(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        self.apply_retention(ctx, key, crate::remote::identity::is_unchecked(ctx));
    }

    /// Deletes a replica's old segments. Those that remain in remote storage go only if it `may_offload`.
    pub(super) fn apply_retention(&mut self, ctx: &mut Ctx, key: PartitionKey, may_offload: bool) {
        let Some(partition) = self.partitions.get_mut(&key).filter(|p| p.offline.is_none()) else { return };
        let start = partition.log.log_start_offset();
        let high_watermark = partition.high_watermark();
        let is_tiered = partition.log.config().tiering.is_some();
        let deleted = match partition.log.apply_retention(ctx.disk, high_watermark, ctx.now.wall_ms, may_offload) {
            Ok(result) => partition.log.remove_deleted(ctx.disk, ctx.now.wall_ms).map(|()| result),
            Err(error) => Err(error),
        };
        partition.trace_retention(ctx, start);
        // A disk error may follow the deletion of some segments.
        if deleted.as_ref().is_ok_and(|result| result.deleted > 0) || partition.log.log_start_offset() > start {
            partition.log_start_moved();
            self.changed(key);
        }
        match deleted {
            Ok(result) if is_tiered => self.local_retention_applied(ctx, key, result),
            Ok(_) => {}
            Err(error) => self.handle_disk_error(ctx, key, &error),
        }
    }

    /// Whether every log in an online directory is usable: none failed to open, and none was taken offline by a disk
    /// error.
    pub(crate) fn is_healthy(&self) -> bool {
        self.broken.is_empty() && self.offline.is_empty()
    }

    pub fn partitions(&self) -> impl Iterator<Item = &Partition> {
        self.partitions.values()
    }

    pub fn get(&self, key: PartitionKey) -> Option<&Partition> {
        self.partitions.get(&key)
    }

    pub(crate) fn purgatory(&self) -> &Purgatory {
        &self.purgatory
    }

    pub(crate) fn sessions(&self) -> &Sessions {
        &self.sessions
    }
}

/// Returns a function that gives a broker's epoch, or `None` if the broker may not be in an ISR because it is unknown,
/// fenced or shutting down.
pub(super) fn active_epoch(image: &MetadataImage) -> impl Fn(NodeId) -> Option<i64> + '_ {
    |id| image.broker(id).filter(|b| b.is_active()).map(|b| b.epoch)
}

pub(super) fn disk_error_event(name: &TopicPartition, error: &DiskError) -> EventKind {
    let why = match error {
        DiskError::Full => "the disk is full. Free some space and writes resume automatically".into(),
        DiskError::TooManyOpenFiles => {
            "too many files are open. Writes resume automatically; `ulimit -n` sets the limit".into()
        }
        error => format!("offline: {error} (LogDirFailureChannel). Repair the disk and restart the broker"),
    };
    EventKind::AppendRefused { partition: name.clone(), error: ErrorCode::KafkaStorageError.code(), why }
}
