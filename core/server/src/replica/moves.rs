//! Moves of replicas between a broker's log directories (KIP-113, KIP-858; Kafka: `ReplicaAlterLogDirsThread`,
//! `LogManager.replaceCurrentWithFutureLog`).
//!
//! | Phase | On disk | After a crash |
//! |---|---|---|
//! | Copying, Syncing | `TOPIC-N` in the source, `TOPIC-N.ID-future` in the destination | The copy starts again |
//! | Announced | The same, and the destination's checkpoints list the copy | Likewise. If the source is gone, the copy is used |
//! | Retiring | `TOPIC-N` in both | The log that continues the other is used (`placement.rs`) |
//!
//! Two volumes order their writes independently, so the source is deleted only once the destination has been flushed.
//! A copy that is used because its source is gone can lack the records that were written after it was synced.
//!
//! Compaction of the partition pauses during a move. A tiered log moves only its local segments. After a restart, the
//! move starts again from the beginning. A full destination cancels it, and no move starts while a directory is
//! offline.
//!
//! If the source directory fails during a move, the replica is offline until that directory is repaired or replaced.
//! After a replacement, the broker uses the copy if that had caught up and been synced. It can lack the records written
//! since. Any other copy is renamed to end in `-stray`, and the replica starts empty.

use std::collections::BTreeMap;

use lab_common::{
    bug,
    id::{Token, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    machine::{Ctx, Time},
    trace::DirectoryChange,
    view::FutureView,
};
use lab_storage::{
    disk::{Disk, DiskError, DiskResult, FileId, SyncTarget},
    disposal::Evidence,
    log::{CopyError, LogCopy, checkpoint},
};

use super::{
    PartitionKey, comparison::Doubt, directories, log_dir::event, manager::ReplicaManager, partition::Partition,
};
use crate::metadata::{configs::Layers, image::MetadataImage};

const THROTTLE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";
/// The most that one step copies, so that requests and heartbeats are served in between.
const STEP_BYTES: u64 = 1 << 20;
/// The number of steps into which a throttle divides the bytes of one second.
const STEPS_PER_SECOND: u64 = 10;
/// The pause after a step that found nothing to copy.
const IDLE_MS: u64 = 50;
/// The most destinations that are remembered for replicas that the broker does not host yet.
const MAX_PREFERRED: usize = 100_000;

#[derive(Clone, Debug, Default)]
pub(super) struct Moves {
    active: SortedMap<PartitionKey, Move>,
    /// The directories requested for replicas that could not move yet (`LogManager.preferredLogDirs`).
    preferred: BTreeMap<TopicPartition, i64>,
    pub(super) next_step: Time,
}

#[derive(Clone, Debug)]
pub(super) struct Move {
    from: usize,
    to: usize,
    copy: LogCopy,
    phase: Phase,
    /// The pending syncs of the copy. They outlast a return to `Copying`, because a failure is reported only once.
    syncs: SortedSet<Token>,
}

#[derive(Clone, Debug)]
enum Phase {
    Copying,
    /// The copy has caught up, and is being synced.
    Syncing,
    /// The copy is on disk, and waits until the metadata has its directory.
    Announced,
    /// The replica uses the copy. These files of the source stay open for the responses that refer to them.
    Retiring(Vec<FileId>),
}

impl Moves {
    pub(super) fn contains(&self, key: PartitionKey) -> bool {
        self.active.contains_key(&key)
    }

    /// Returns the destination of replica `key`, if the controller should have that as its directory already.
    pub(super) fn announced(&self, key: PartitionKey) -> Option<usize> {
        self.active.get(&key).filter(|it| matches!(it.phase, Phase::Announced)).map(|it| it.to)
    }

    pub(super) fn take_preferred(&mut self, name: &TopicPartition) -> Option<usize> {
        self.preferred.remove(name).map(|at| at as usize)
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        (!self.active.is_empty()).then_some(self.next_step)
    }
}

impl ReplicaManager {
    /// Starts to move the replica of partition `name` to directory `to`, in place of any other move. If it is there
    /// already, only cancels such a move (`ReplicaManager.alterReplicaLogDirs`).
    pub(crate) fn request_move(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        name: &TopicPartition,
        to: usize,
    ) -> Result<(), ErrorCode> {
        let key = image.topic_id(&name.topic).map(|topic_id| PartitionKey { topic_id, partition: name.partition });
        let found = key.ok_or(ErrorCode::UnknownTopicOrPartition).and_then(|key| Ok(self.find(image, key)?.key));
        let phase = key.and_then(|key| self.moves.active.get(&key)).map(|it| (it.to, &it.phase));
        let is_retiring = matches!(phase, Some((_, Phase::Retiring(_))));
        let is_repeated = phase.is_some_and(|(destination, _)| destination == to);
        if (found.is_err() || is_retiring) && self.dirs.len() > 1 && self.moves.preferred.len() < MAX_PREFERRED {
            self.moves.preferred.insert(name.clone(), to as i64);
        }
        let key = found.map_err(|error| match error {
            ErrorCode::NotLeaderOrFollower => ErrorCode::ReplicaNotAvailable,
            error => error,
        })?;
        if is_retiring || is_repeated {
            return Ok(());
        }
        self.cancel_move(ctx, key);
        if self.dir_of(key) == to {
            return Ok(());
        }
        // As in Kafka, no future log is created while a directory is offline, which may hold one already.
        if !self.dirs.iter().all(|dir| dir.is_online()) {
            return Err(ErrorCode::KafkaStorageError);
        }
        let has_started = self.start_move(ctx, key, to, None);
        if has_started { Ok(()) } else { Err(ErrorCode::KafkaStorageError) }
    }

    /// Returns the progress of the move of `partition`, if it has a future replica.
    pub fn future_of(&self, partition: &Partition) -> Option<FutureView> {
        let it = self.moves.active.get(&partition.key).filter(|it| !matches!(it.phase, Phase::Retiring(_)))?;
        let log_end_offset = it.copy.log_end_offset().unwrap_or(partition.log.log_start_offset());
        Some(FutureView { directory: it.to + 1, log_end_offset, size_bytes: it.copy.size() })
    }

    /// Resumes the move that was in progress at the last shutdown, if the newly hosted replica `key` had one. `is_new`
    /// says that its log is gone. Then, or after a loss, a future log may hold records that no other log has.
    pub(super) fn resume_move(&mut self, ctx: &mut Ctx, key: PartitionKey, is_new: bool) {
        for at in 0..self.dirs.len() {
            let Some(dir) = self.dirs[at].futures.remove(&key) else { continue };
            let name = self.partitions[&key].name.clone();
            if is_new || self.partitions[&key].doubt == Some(Doubt::Known) {
                self.set_aside(ctx, at, &dir, (key, &name));
            } else if at == self.dir_of(key) || self.moves.contains(key) {
                directories::delete(ctx.disk, &dir, &name, key.topic_id, Evidence::Duplicate);
            } else {
                self.start_move(ctx, key, at, Some(dir));
            }
        }
    }

    /// Creates the future replica in directory `to`, or reuses its `existing` path. Returns whether that succeeded.
    fn start_move(&mut self, ctx: &mut Ctx, key: PartitionKey, to: usize, existing: Option<String>) -> bool {
        // Compaction would replace the segments that have been copied.
        if !bug!(CleaningOutlivesMoveStart) {
            self.stop_cleaning(ctx.disk, key);
        }
        let from = self.dir_of(key);
        assert!(from != to && !self.moves.contains(key), "a replica has one move, and that leads to another directory");
        let Some(partition) = self.partitions.get(&key).filter(|p| p.offline.is_none()) else { return false };
        let name = partition.name.clone();
        let dir = existing.unwrap_or_else(|| self.dirs[to].file(directories::future(&name, key.topic_id)));
        let unlisted = self.unlist(ctx.disk, to, &name).map_err(CopyError::Target);
        let log = &mut self.partitions.get_mut(&key).expect("it was just found").log;
        match unlisted.and_then(|()| LogCopy::start(log, ctx.disk, dir.clone())) {
            Ok(copy) => {
                ctx.out.note(|| event(to, Some(&name), DirectoryChange::MoveStarted { from: from + 1 }));
                if self.moves.active.is_empty() {
                    self.moves.next_step = ctx.now.mono;
                }
                self.moves.active.insert(key, Move { from, to, copy, phase: Phase::Copying, syncs: SortedSet::new() });
                self.dirs[to].logs += 1;
                true
            }
            Err(error) => {
                directories::delete(ctx.disk, &dir, &name, key.topic_id, Evidence::Duplicate);
                self.move_failed(ctx, key, to, &error);
                false
            }
        }
    }

    /// Copies the next records of the moving replicas, and advances those that have caught up.
    pub(super) fn tick_moves(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        if self.moves.deadline().is_none_or(|at| ctx.now.mono < at) || self.is_behind() {
            return;
        }
        // Kafka reads the limit only from dynamic configs (`BrokerConfigHandler`).
        let layers = Layers::of(image, &self.config);
        let limit = layers.broker.get(THROTTLE).or_else(|| layers.cluster.get(THROTTLE));
        let limit: u64 = limit.and_then(|limit| limit.trim().parse().ok()).unwrap_or(u64::MAX);
        let mut budget = limit.div_ceil(STEPS_PER_SECOND).min(STEP_BYTES);
        let mut copied = 0;
        for key in self.moves.active.keys().copied().collect::<Vec<_>>() {
            let Some(it) = self.moves.active.get(&key).filter(|it| !matches!(it.phase, Phase::Retiring(_))) else {
                continue;
            };
            let to = it.to;
            ctx.out.because(None);
            match self.step(ctx, image, key, &mut budget) {
                Ok(bytes) => copied += bytes,
                Err(error) => self.move_failed(ctx, key, to, &error),
            }
        }
        let pause_ms = if copied == 0 { IDLE_MS } else { (copied * 1000).div_ceil(limit.max(1)) };
        self.moves.next_step = ctx.now.mono.plus_ms(pause_ms);
    }

    /// Copies up to `budget` bytes of replica `key`, and enters the next phase if it can. Returns the bytes copied.
    fn step(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        key: PartitionKey,
        budget: &mut u64,
    ) -> Result<u64, CopyError> {
        let (Some(it), Some(partition)) = (self.moves.active.get_mut(&key), self.partitions.get(&key)) else {
            return Ok(0);
        };
        assert!(self.dirs[it.from].holds(partition), "{} has left the source before the switch", partition.name);
        assert!(!self.cleaner.is_cleaning(key), "{} is being compacted during its move", partition.name);
        if !it.copy.stays_synced(&partition.log, ctx.disk) {
            let was_announced = matches!(it.phase, Phase::Announced);
            it.phase = Phase::Copying;
            // The next start takes a listed copy for a whole log, so it must be unlisted before it is rewritten.
            if was_announced {
                let to = it.to;
                let name = partition.name.clone();
                self.unreported.insert(key);
                self.unlist(ctx.disk, to, &name).map_err(CopyError::Target)?;
            }
        }
        let it = self.moves.active.get_mut(&key).expect("it was just found");
        let size = it.copy.size();
        let is_complete = (matches!(it.phase, Phase::Announced) && bug!(MoveSkipsLatestRecords))
            || it.copy.advance(&self.partitions[&key].log, ctx.disk, budget)?;
        let copied = it.copy.size().saturating_sub(size);
        let assigned = image.partition_by_id(key.topic_id, key.partition).map(|p| p.directory(self.local));
        bug!(MoveBeforeAssignment => assigned = Some(self.dirs[it.to].id));
        match it.phase {
            Phase::Copying if is_complete => {
                let targets = it.copy.sync(&self.partitions[&key].log, ctx.disk)?;
                for target in targets {
                    it.syncs.insert(ctx.out.sync(target));
                }
                it.phase = Phase::Syncing;
            }
            Phase::Announced if is_complete && assigned == Some(self.dirs[it.to].id) => self.switch(ctx, key)?,
            _ => {}
        }
        Ok(copied)
    }

    /// Handles a completed sync, and returns whether it belonged to a move.
    pub(super) fn move_synced(&mut self, ctx: &mut Ctx, token: Token, result: &Result<(), DiskError>) -> bool {
        let Some((&key, it)) = self.moves.active.iter_mut().find(|(_, it)| it.syncs.contains(&token)) else {
            return false;
        };
        it.syncs.remove(&token);
        let to = it.to;
        let outcome = match result {
            // A segment that retention has deleted meanwhile needs no sync.
            Ok(()) | Err(DiskError::NotFound(_)) if it.syncs.is_empty() && matches!(it.phase, Phase::Syncing) => {
                it.phase = Phase::Announced;
                self.unreported.insert(key);
                self.list_copy(ctx, key)
            }
            Ok(()) | Err(DiskError::NotFound(_)) => Ok(()),
            Err(error) => Err(error.clone()),
        };
        if let Err(error) = outcome {
            self.move_failed(ctx, key, to, &CopyError::Target(error));
        }
        true
    }

    /// Durably lists the synced copy of replica `key` in its directory's checkpoints, under the partition's name as Kafka
    /// does. That tells the next start that the copy is a whole log, and from where to recover it.
    fn list_copy(&mut self, ctx: &mut Ctx, key: PartitionKey) -> DiskResult<()> {
        let partition = &self.partitions[&key];
        let it = &self.moves.active[&key];
        let to = it.to;
        let [high_watermark, flushed, start, cleaned] = offsets_of(partition);
        assert!(matches!(it.phase, Phase::Announced) && it.syncs.is_empty(), "only a synced copy is listed");
        let synced = flushed.min(it.copy.synced_to());
        self.dirs[to].make_room(ctx, &partition.name, key.topic_id, "the replica has moved to this log directory")?;
        self.dirs[to].checkpointed.put(&partition.name, [high_watermark, synced, start, cleaned]);
        self.rewrite_checkpoints(ctx.disk, to)
    }

    /// Durably removes the partition `name` from the checkpoints of directory `at`, which does not hold its replica.
    fn unlist(&mut self, disk: &mut dyn Disk, at: usize, name: &TopicPartition) -> DiskResult<()> {
        self.dirs[at].checkpointed.discard(name);
        if self.dirs[at].checkpointed.are_stale {
            self.rewrite_checkpoints(disk, at)?;
            self.dirs[at].checkpointed.are_stale = false;
        }
        Ok(())
    }

    /// Makes the replica continue in its complete copy.
    fn switch(&mut self, ctx: &mut Ctx, key: PartitionKey) -> Result<(), CopyError> {
        let partition = &self.partitions[&key];
        let it = &self.moves.active[&key];
        let name = partition.name.clone();
        let offsets = offsets_of(partition);
        let from = it.from;
        let to = it.to;
        // The destination's checkpoints must be current before the log has its final name.
        self.list_copy(ctx, key).map_err(CopyError::Target)?;
        self.dirs[to].checkpointed.discard(&name);

        let partition = self.partitions.get_mut(&key).expect("it was just found");
        let it = self.moves.active.get_mut(&key).expect("it was just found");
        let dir = self.dirs[to].file(&name);
        let old_files = it.copy.take_over(&mut partition.log, ctx.disk, &dir)?;
        it.phase = Phase::Retiring(old_files);
        partition.dir.clone_from(&dir);
        let is_flush_due = partition.is_flush_due();
        self.dirs[from].checkpointed.put(&name, offsets);
        self.dirs[from].logs -= 1;
        ctx.out.note(|| event(to, Some(&name), DirectoryChange::Moved { from: from + 1 }));
        self.changed(key);
        self.flushes.cancel(key);
        let files = [checkpoint::RECOVERY_POINT, checkpoint::LOG_START_OFFSET].map(|file| self.dirs[to].file(file));
        self.flush_with(ctx, key, files.into_iter().chain([dir]).map(SyncTarget::Path).collect());
        if is_flush_due {
            self.await_flush(ctx, key);
        }
        if bug!(MoveDeletesBeforeSync) {
            self.finish_move(ctx, key);
        }
        Ok(())
    }

    /// Deletes the source of replica `key`, if that has moved. Call it when the replica's log has been flushed.
    pub(super) fn finish_move(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        if !self.moves.active.get(&key).is_some_and(|it| matches!(it.phase, Phase::Retiring(_))) {
            return;
        }
        assert_eq!(self.dir_of(key), self.moves.active[&key].to, "the replica has switched to its copy");
        self.cancel_move(ctx, key);
        let preferred = self.moves.take_preferred(&self.partitions[&key].name);
        if let Some(to) = preferred.filter(|to| *to != self.dir_of(key) && self.dirs[*to].is_online()) {
            self.start_move(ctx, key, to, None);
        }
    }

    /// Ends the move of replica `key`, and deletes the log that the replica does not use.
    pub(super) fn cancel_move(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        let Some(it) = self.end_move(ctx, key) else { return };
        let name = self.partitions[&key].name.clone();
        let is_retiring = matches!(it.phase, Phase::Retiring(_));
        let at = if is_retiring { it.from } else { it.to };
        if !self.dirs[at].is_online() {
            return;
        }
        let dir = if is_retiring { self.dirs[at].file(&name) } else { it.copy.dir().into() };
        assert_ne!(dir, self.partitions[&key].dir, "a move must not delete the log that the replica uses");
        directories::delete(ctx.disk, &dir, &name, key.topic_id, Evidence::Duplicate);
        // After a failure, the checkpoints stay marked as stale.
        let _ = self.unlist(ctx.disk, at, &name);
        // If a power loss undoes the deletion, the next start resumes the move or sets the log aside.
        ctx.out.sync(SyncTarget::Path(dir));
    }

    /// Ends the moves out of and into the failed directory `at`. Their files stay, for the next start.
    pub(super) fn abandon_moves_in(&mut self, ctx: &mut Ctx, at: usize) {
        let is_affected = |it: &Move| it.to == at || (it.from == at && !matches!(it.phase, Phase::Retiring(_)));
        let keys: Vec<_> = self.moves.active.iter().filter(|(_, it)| is_affected(it)).map(|(key, _)| *key).collect();
        for key in keys {
            self.end_move(ctx, key);
        }
    }

    /// Closes the files of all moves at shutdown. Each copy is emptied, because it is not synced.
    pub(super) fn close_moves(&mut self, disk: &mut dyn Disk) {
        for (key, mut it) in std::mem::take(&mut self.moves.active) {
            match it.phase {
                Phase::Retiring(files) => files.into_iter().for_each(|file| disk.close(file)),
                _ => {
                    let name = self.partitions[&key].name.clone();
                    let unlisted = self.unlist(disk, it.to, &name);
                    // The next start takes a listed copy for a whole log, so it is emptied only once it is unlisted.
                    if unlisted.is_ok() {
                        let _ = it.copy.clear(disk);
                    }
                    it.copy.close_files(disk);
                }
            }
        }
    }

    pub(super) fn end_move(&mut self, ctx: &mut Ctx, key: PartitionKey) -> Option<Move> {
        let mut it = self.moves.active.remove(&key)?;
        it.copy.close_files(ctx.disk);
        if let Phase::Retiring(files) = &it.phase {
            files.iter().for_each(|file| ctx.disk.close(*file));
        } else {
            self.dirs[it.to].logs -= 1;
            self.unreported.insert(key);
            ctx.out.note(|| event(it.to, Some(&self.partitions[&key].name), DirectoryChange::MoveCancelled));
        }
        Some(it)
    }

    /// Handles a disk error in a move to directory `to`. A transient one, such as a full destination, or a damaged
    /// segment only cancels the move. Kafka takes a full directory offline.
    fn move_failed(&mut self, ctx: &mut Ctx, key: PartitionKey, to: usize, error: &CopyError) {
        match error {
            CopyError::Source(error) | CopyError::Target(error) if error.is_transient() => self.cancel_move(ctx, key),
            CopyError::Source(DiskError::Damaged(what)) => {
                let name = &self.partitions[&key].name;
                let why = self.dirs[self.dir_of(key)].explain_damage(name, what);
                ctx.out.note(|| event(to, Some(name), DirectoryChange::MoveFailed { why }));
                self.cancel_move(ctx, key);
            }
            CopyError::Target(DiskError::Damaged(why)) => {
                let name = &self.partitions[&key].name;
                ctx.out.note(|| event(to, Some(name), DirectoryChange::MoveFailed { why: why.clone() }));
                self.cancel_move(ctx, key);
            }
            CopyError::Source(error) => self.take_offline(ctx, key, error),
            CopyError::Target(error) => _ = self.fail_directory(ctx, to, error),
        }
    }
}

/// Returns the offsets of `partition` that are checkpointed, in the order of `Checkpoints::take`.
fn offsets_of(partition: &Partition) -> [Option<i64>; 4] {
    let log = &partition.log;
    [Some(partition.high_watermark()), Some(log.recovery_point()), Some(log.log_start_offset()), log.cleaned_to()]
}
