//! Applies the controller's replica assignments: creates replicas, claims logs found on disk, and deletes replicas
//! (`ReplicaManager.applyDelta`).

use std::collections::BTreeMap;

use lab_common::id::{EventId, TopicPartition};
use lab_runtime::seam::Ctx;
use lab_storage::{
    disk::{Disk, DiskResult},
    log::Log,
};

use super::{
    PartitionKey, directories,
    manager::{ReplicaManager, Unclaimed},
    partition::{Partition, Transition},
    settings::Settings,
    walk::STEP,
};
use crate::metadata::image::MetadataImage;

/// The partitions whose metadata changes this broker has yet to apply, each with the trace event that caused the
/// change. Deletions sort first, so that a deleted partition frees its directory name before a new replica needs the
/// same name.
pub(super) type PendingChanges = BTreeMap<(ChangeKind, PartitionKey), Option<EventId>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeKind {
    Gone,
    There,
}

impl ReplicaManager {
    /// Queues the partitions in `keys`, whose metadata has changed. [`Self::catch_up`] later applies the changes to
    /// this broker's replicas.
    pub fn enqueue_changes(&mut self, ctx: &Ctx, image: &MetadataImage, keys: impl IntoIterator<Item = PartitionKey>) {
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
    pub fn catch_up(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let mut may_have_created = false;
        for _ in 0..STEP {
            let Some(((kind, key), cause)) = self.pending_changes.pop_first() else { break };
            may_have_created |= kind == ChangeKind::There;
            // Restore each change's own cause, since none of them causes the next.
            ctx.out.because(cause);
            self.apply(ctx, image, key);
        }
        if self.checkpointed.are_stale && may_have_created {
            self.checkpointed.are_stale = self.rewrite_checkpoints(ctx.disk).is_err();
        }
    }

    /// Whether any queued partition metadata changes have not yet been applied to this broker's replicas.
    pub fn is_behind(&self) -> bool {
        !self.pending_changes.is_empty()
    }

    /// Brings this broker's replica of one partition in line with the metadata `image`. Opens or creates its log if
    /// needed, and makes it leader or follower. Deletes the replica if the partition is gone or no longer assigned to
    /// this broker.
    pub fn apply(&mut self, ctx: &mut Ctx, image: &MetadataImage, key: PartitionKey) {
        let topic = image.topic_by_id(key.topic_id);
        let registration = topic.and_then(|t| t.partitions.get(&key.partition));
        let (Some(topic), Some(registration)) = (topic, registration) else {
            return self.remove(ctx, key);
        };
        if !registration.replicas.contains(&self.local) {
            return self.remove(ctx, key);
        }
        if self.broken.contains_key(&key) {
            return;
        }
        if !self.partitions.contains_key(&key) {
            let name = TopicPartition::new(topic.name.as_str(), key.partition);
            match self.claim_or_create(ctx, image, key, &name) {
                Ok(mut partition) => {
                    partition.last_flush = ctx.now.mono;
                    self.cleaner.configured(key, partition.settings.log.compacted);
                    self.partitions.insert(key, partition);
                }
                Err(error) => return self.mark_broken(ctx, key, &name, &error),
            }
        }
        let partition = self.partitions.get_mut(&key).expect("it was just inserted");
        let previous_isr = partition.registration.isr.clone();
        let is_flush_due = partition.is_flush_due();
        match partition.apply(ctx, self.local, registration) {
            Ok(Transition::None) => return,
            Ok(Transition::BecameLeader) => {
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
            Ok(Transition::BecameFollower) => self.follow(key),
            Err(error) => self.take_offline(ctx, key, &error),
        }
        if is_flush_due {
            self.await_flush(ctx, key);
        }
        self.alter_partition.cancel(key);
        self.touch(ctx, key);
    }

    fn claim_or_create(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        key: PartitionKey,
        name: &TopicPartition,
    ) -> DiskResult<Partition> {
        let settings = Settings::of_topic(&name.topic, image, &self.config);
        let dir = name.to_string();
        if let Some(mut log) = self.existing_log(ctx, key, name)? {
            log.set_config(settings.log.clone());
            log.set_cleaned_to(self.checkpointed.cleaned.get(name).copied());
            let high_watermark = self.checkpointed.take(name).unwrap_or(0);
            return Ok(Partition::new(key, name.clone(), dir, log, high_watermark, settings));
        }
        // An existing directory of this name belongs to a topic that was deleted while this broker was down.
        if let Some(&stale) = self.unclaimed_dirs.get(&dir) {
            self.drop_unclaimed(ctx.disk, stale);
        }
        directories::move_aside(ctx.disk, name, key.topic_id)?;
        self.checkpointed.are_stale |= self.checkpointed.lists(name) || self.checkpointed.cleaned.contains_key(name);
        self.checkpointed.take(name);
        let log = Log::of_new_partition(&dir, settings.log.clone(), key.topic_id);
        Ok(Partition::new(key, name.clone(), dir, log, 0, settings))
    }

    /// Returns the log that was found on disk at startup for partition `key`, opening it now if it was not opened then.
    /// The log must match both the partition's directory name and its topic id. Returns `Ok(None)` if there is no such
    /// log.
    fn existing_log(&mut self, ctx: &mut Ctx, key: PartitionKey, name: &TopicPartition) -> DiskResult<Option<Log>> {
        let dir = name.to_string();
        if let Some(Unclaimed { dir: found, mut log }) = self.unclaimed.remove(&key) {
            self.unclaimed_dirs.remove(&found);
            if found == dir {
                return Ok(Some(log));
            }
            log.close_files(ctx.disk);
        }
        if self.deferred.dirs.get(&dir) != Some(&key) {
            return Ok(None);
        }
        let log = self.open_log(ctx, name, key.topic_id, self.deferred.clean_shutdown)?;
        self.deferred.dirs.remove(&dir);
        Ok(Some(log))
    }

    /// Stops this broker's replica of partition `key`, and deletes its log directory.
    fn remove(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        self.unfollow(key);
        self.alter_partition.cancel(key);
        self.flushes.cancel(key);
        self.flush_policy.cancel(key);
        self.broken.remove(&key);
        self.offline.remove(&key);
        self.stop_cleaning(ctx.disk, key);
        self.cleaner.configured(key, false);
        if self.unclaimed.contains_key(&key) {
            self.drop_unclaimed(ctx.disk, key);
        }
        if let Some(mut partition) = self.partitions.remove(&key) {
            self.checkpointed.are_stale = true;
            partition.log.close_files(ctx.disk);
            if partition.log.has_files() {
                directories::delete(ctx.disk, &partition.name, key.topic_id);
            }
            self.touch(ctx, key);
        }
    }

    fn drop_unclaimed(&mut self, disk: &mut dyn Disk, key: PartitionKey) {
        if let Some(mut unclaimed) = self.unclaimed.remove(&key) {
            self.unclaimed_dirs.remove(&unclaimed.dir);
            unclaimed.log.close_files(disk);
            directories::delete_unclaimed(disk, &unclaimed.dir, key.topic_id);
        }
    }

    /// Deletes the logs found on disk at startup whose partitions are not assigned to this broker (Kafka: stray
    /// replicas). Call it only after the whole metadata log has been read.
    pub fn remove_strays(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        self.deferred.dirs.clear();
        let strays: Vec<PartitionKey> = self.unclaimed.keys().copied().collect();
        for key in strays {
            let mine =
                image.partition_by_id(key.topic_id, key.partition).is_some_and(|p| p.replicas.contains(&self.local));
            if !mine {
                self.drop_unclaimed(ctx.disk, key);
            }
        }
    }
}
