//! Applies the controller's replica assignments: creates replicas, claims logs found on disk, and deletes replicas
//! (`ReplicaManager.applyDelta`).

use lab_common::{
    id::{EventId, TopicPartition},
    sorted::SortedMap,
};
use lab_runtime::{machine::Ctx, trace::DirectoryChange};
use lab_storage::{disk::DiskError, log::Log};

use super::{
    PartitionKey,
    log_dir::{NO_TOPIC_ID, event},
    manager::ReplicaManager,
    partition::{Partition, Transition},
    placement::DirError,
    settings::Settings,
    walk::STEP,
};
use crate::metadata::{image::MetadataImage, registration::PartitionRegistration};

/// The partitions whose metadata changes this broker has yet to apply, each with the trace event that caused the
/// change. Deletions sort first, so that a deleted partition frees its directory name before a new replica needs the
/// same name.
pub(super) type PendingChanges = SortedMap<(ChangeKind, PartitionKey), Option<EventId>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeKind {
    Gone,
    There,
}

impl ReplicaManager {
    /// Queues the partitions in `keys`, whose metadata has changed. [`Self::catch_up`] later applies the changes to
    /// this broker's replicas.
    pub(crate) fn enqueue_changes(
        &mut self,
        ctx: &Ctx,
        image: &MetadataImage,
        keys: impl IntoIterator<Item = PartitionKey>,
    ) {
        let fate = |key: &PartitionKey| match image.partition_by_id(key.topic_id, key.partition) {
            Some(_) => ChangeKind::There,
            None => ChangeKind::Gone,
        };
        self.pending_changes.extend(keys.into_iter().map(|key| ((fate(&key), key), ctx.out.cause())));
    }

    /// Applies the next few queued partition metadata changes to this broker's replicas. The number per call is
    /// limited, so that thousands of changes do not delay heartbeats and responses.
    ///
    /// As in Kafka, a client may therefore see a partition in the metadata before the leader broker has created its
    /// replica.
    pub(crate) fn catch_up(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let mut may_have_created = false;
        for _ in 0..STEP {
            let Some(((kind, key), cause)) = self.pending_changes.pop_first() else { break };
            may_have_created |= kind == ChangeKind::There;
            // Restore each change's own cause, since none of them causes the next.
            ctx.out.because(cause);
            self.apply(ctx, image, key);
        }
        for at in self.online_dirs() {
            if self.dirs[at].checkpointed.are_stale && may_have_created {
                let rewritten = self.rewrite_checkpoints(ctx.disk, at);
                self.dirs[at].checkpointed.are_stale = rewritten.is_err();
            }
        }
    }

    /// Whether any queued partition metadata changes have not yet been applied to this broker's replicas.
    pub(crate) fn is_behind(&self) -> bool {
        !self.pending_changes.is_empty()
    }

    /// Brings this broker's replica of one partition in line with the metadata `image`. Opens or creates its log if
    /// needed, and makes it leader or follower. Deletes the replica if the partition is gone or no longer assigned to
    /// this broker.
    pub(crate) fn apply(&mut self, ctx: &mut Ctx, image: &MetadataImage, key: PartitionKey) {
        let topic = image.topic_by_id(key.topic_id);
        let registration = topic.and_then(|t| t.partitions.get(&key.partition));
        let (Some(topic), Some(registration)) = (topic, registration) else {
            return self.remove(ctx, key);
        };
        if !registration.replicas.contains(&self.local) {
            return self.remove(ctx, key);
        }
        self.check_assignment(key, registration.directory(self.local));
        if self.broken.contains_key(&key) || self.missing.contains_key(&key) {
            return;
        }
        if !self.partitions.contains_key(&key) {
            let name = TopicPartition::new(topic.name.as_str(), key.partition);
            if !self.host_or_report(ctx, image, (key, &name), registration) {
                return;
            }
        }
        self.begin_refill(key);

        let partition = self.partitions.get_mut(&key).expect("it was just inserted");
        partition.unclean_epochs = self.replayed.unclean_epochs.get(&key).cloned().unwrap_or_default();
        let previous_isr = partition.registration.isr.clone();
        let is_flush_due = partition.is_flush_due();
        let is_tiered = partition.log.config().tiering.is_some();
        match partition.apply(ctx, self.local, registration) {
            Ok(Transition::None) => return,
            Ok(Transition::BecameLeader) => {
                if partition.comparison.is_some() {
                    self.comparing.insert(key);
                    self.note_replica(ctx, key, DirectoryChange::Comparing);
                }
                self.unfollow(key);
                self.advance_high_watermark(ctx, image, key);
            }
            Ok(Transition::IsrChanged) => {
                if let Some(leadership) = partition.leadership_mut() {
                    let left = previous_isr.into_iter().filter(|id| !registration.isr.contains(id));
                    left.filter(|&id| image.is_active(id)).for_each(|id| leadership.withdraw(id));
                }
                self.advance_high_watermark(ctx, image, key);
            }
            Ok(Transition::BecameFollower) => {
                self.follow(key);
                self.drop_unknown_epochs(ctx, key);
            }
            Err(error) => self.take_offline(ctx, key, &error),
        }
        if is_tiered {
            self.check_remote_storage(ctx, key);
        }
        if is_flush_due {
            self.await_flush(ctx, key);
        }
        self.alter_partition.cancel(key);
        self.touch(ctx, key);
    }

    /// Adds the replica of a partition, or else records why it is offline. Returns whether it is hosted.
    fn host_or_report(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        (key, name): (PartitionKey, &TopicPartition),
        registration: &PartitionRegistration,
    ) -> bool {
        loop {
            if self.damaged.contains(&key) {
                let is_replaced = self.replace_damaged(ctx, (key, name), registration);
                if !is_replaced {
                    break;
                }
            }
            match self.host(ctx, image, (key, name), registration) {
                Ok(true) => return true,
                Err((at, DiskError::Damaged(why))) => self.mark_damaged(ctx, at, (key, name), why),
                Err((at, error)) => {
                    let is_dir_offline = self.fail_directory(ctx, at, &error);
                    if is_dir_offline {
                        self.missing.insert(key, name.clone());
                    } else {
                        self.mark_broken(ctx, key, name, &error);
                    }
                    break;
                }
                Ok(false) => {
                    self.missing.insert(key, name.clone());
                    break;
                }
            }
        }
        false
    }

    /// Adds the replica of a partition, with the log that was found at startup or a new one. Returns false if the log
    /// may be in an offline directory.
    fn host(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        (key, name): (PartitionKey, &TopicPartition),
        registration: &PartitionRegistration,
    ) -> Result<bool, DirError> {
        let assigned = registration.directory(self.local);
        let settings = Settings::of_topic(&name.topic, image, &self.config);
        let mut existing = self.existing_log(ctx, (key, name), assigned)?;
        let mut is_lost = existing.is_none()
            && (self.had_log(name, assigned) || self.dirs.iter().any(|dir| dir.displaced.contains(name)));
        // A reassignment starts afresh, because an old log may have values whose tombstones have expired since.
        if existing.is_none() && !registration.adding_replicas.contains(&self.local) {
            existing = self.take_back(ctx, (key, name))?;
        }

        let is_new = existing.is_none();
        let (at, log, high_watermark) = match existing {
            Some((at, mut log)) => {
                let [high_watermark, .., cleaned] = self.dirs[at].checkpointed.take(name);
                log.set_config(settings.log.clone());
                log.set_cleaned_to(cleaned);
                // The log has lost committed records, and other records may take their offsets.
                let is_beyond = high_watermark.is_some_and(|offset| offset > log.log_end_offset());
                self.dirs[at].checkpointed.are_stale |= is_beyond && !ctx.disk.replays_old_recording();
                (at, log, high_watermark.unwrap_or(0))
            }
            None if self.awaits_source(key) => return Ok(false),
            None => {
                let Some(at) = self.place(ctx, image, name, assigned) else { return Ok(false) };
                let has_renamed =
                    self.dirs[at].make_room(ctx, name, key.topic_id, NO_TOPIC_ID).map_err(|error| (at, error))?;
                if has_renamed {
                    is_lost = true;
                    let path = self.dirs[at].real_path(name);
                    ctx.out.note(|| event(at, Some(name), DirectoryChange::UnknownSetAside { path }));
                }
                (at, Log::of_new_partition(&self.dirs[at].file(name), settings.log.clone(), key.topic_id), 0)
            }
        };
        for dir in &mut self.dirs {
            dir.checkpointed.discard(name);
            dir.displaced.remove(name);
        }
        self.dirs[at].logs += 1;
        self.cleaner.configured(key, settings.log.compacted);
        let mut partition = Partition::new(key, name.clone(), self.dirs[at].file(name), log, high_watermark, settings);
        partition.last_flush = ctx.now.mono;
        self.partitions.insert(key, partition);

        if ctx.disk.repairs_logs() {
            self.report_loss(ctx, key, registration, is_lost);
        }
        self.resume_move(ctx, key, is_new);
        Ok(true)
    }

    /// Stops this broker's replica of partition `key`, and deletes its log directory or sets it aside.
    fn remove(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        self.unfollow(key);
        self.alter_partition.cancel(key);
        self.flushes.cancel(key);
        self.flush_policy.cancel(key);
        self.cancel_move(ctx, key);
        self.broken.remove(&key);
        self.missing.remove(&key);
        self.damaged.remove(&key);
        self.offline.remove(&key);
        self.stop_cleaning(ctx.disk, key);
        self.cleaner.configured(key, false);

        for at in 0..self.dirs.len() {
            self.remove_unclaimed(ctx, at, key);
        }
        let at = self.dir_of(key);
        if let Some(mut partition) = self.partitions.remove(&key) {
            let dir = &mut self.dirs[at];
            dir.checkpointed.are_stale = true;
            dir.high_watermarks_changed = true;
            dir.logs_changed = true;
            partition.log.close_files(ctx.disk);
            dir.logs -= 1;
            if partition.log.has_files() && dir.is_online() {
                let evidence = self.replayed.evidence(key, partition.log.last_epoch());
                dir.drop_log(ctx, &partition.log, (key, &partition.name), evidence);
            }
            self.touch(ctx, key);
        }
        self.replayed.removals.remove(&key);
    }
}
