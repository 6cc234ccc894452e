//! The choice of a replica's log directory, and its report to the controller (KIP-858, KIP-1066; Kafka:
//! `LogManager.getOrCreateLog`, `AssignmentsManager`).

use lab_common::{
    bug,
    id::{TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_protocol::{
    config::value::items,
    wire::assign_replicas_to_dirs::{AssignReplicasToDirsRequest, DirectoryData, PartitionData, TopicData},
};
use lab_runtime::{machine::Ctx, trace::DirectoryChange};
use lab_storage::{
    disk::DiskError,
    log::{Log, checkpoint},
};

use super::{PartitionKey, log_dir::event, manager::ReplicaManager};
use crate::metadata::{configs::Layers, image::MetadataImage, registration::LOST_DIRECTORY};

/// `AssignReplicasToDirsRequest.MAX_ASSIGNMENTS_PER_REQUEST`.
const MAX_ASSIGNMENTS: usize = 2250;

/// A disk error, with the index of the log directory in which it occurred.
pub(super) type DirError = (usize, DiskError);

impl ReplicaManager {
    /// Returns the log of partition `key` that was found at startup, and the index of its directory. `assigned` is the
    /// directory's ID according to the controller.
    pub(super) fn existing_log(
        &mut self,
        ctx: &mut Ctx,
        (key, name): (PartitionKey, &TopicPartition),
        assigned: Uuid,
    ) -> Result<Option<(usize, Log)>, DirError> {
        let mut best = self.newest_log(ctx, (key, name), assigned)?;
        // The topic may have been deleted and created again, so only an operator can tell whose log that is.
        if best.is_none()
            && let Some(at) = self.dirs.iter().position(|dir| dir.unidentified.contains(name))
        {
            let what = format!(
                "{} is missing or damaged. If the log belongs to the current topic, the file must have the lines \
                 \"version: 0\" and \"topic_id: {}\"",
                checkpoint::partition_metadata(&self.dirs[at].file(name)),
                key.topic_id
            );
            return Err((at, DiskError::Damaged(self.dirs[at].explain_damage(name, &what))));
        }
        // A future replica replaces a log that is gone (`LogManager.recoverAbandonedFutureLogs`), if it was checkpointed
        // and so is whole. Unlike in Kafka, the original wins as long as it may exist.
        if best.is_none()
            && !self.awaits_source(key)
            && let Some(at) =
                self.dirs.iter().position(|it| it.futures.contains_key(&key) && it.checkpointed.lists(name))
            && let Some(future) = self.dirs[at].futures.remove(&key)
        {
            let log = self.dirs[at].promote(ctx, &self.config, &future, name, key.topic_id);
            best = Some((at, log.map_err(|error| (at, error))?));
        }
        Ok(best)
    }

    /// Whether there is a future replica of `key`, whose source may be in an offline directory. The copy can lack the
    /// latest records, and its newer leader epoch would later displace the source.
    pub(super) fn awaits_source(&self, key: PartitionKey) -> bool {
        self.dirs.iter().any(|dir| !dir.is_online()) && self.dirs.iter().any(|dir| dir.futures.contains_key(&key))
    }

    /// Claims the logs of partition `key` in all directories, and keeps the one that continues the others. There are
    /// two after a crash at the end of a move, or when a directory returns. Kafka then refuses to start. Fails, and
    /// keeps all of them, if they have different histories.
    fn newest_log(
        &mut self,
        ctx: &mut Ctx,
        (key, name): (PartitionKey, &TopicPartition),
        assigned: Uuid,
    ) -> Result<Option<(usize, Log)>, DirError> {
        let mut logs = Vec::new();
        for at in self.online_dirs() {
            match self.dirs[at].claim(ctx, &self.config, key, name) {
                Ok(Some(log)) => logs.push((at, log)),
                Ok(None) => {}
                Err(error) => {
                    logs.iter_mut().for_each(|(_, log)| log.close_files(ctx.disk));
                    return Err((at, error));
                }
            }
        }
        let rank = |(at, log): &(usize, Log)| (log.last_epoch(), log.log_end_offset(), self.dirs[*at].id == assigned);
        let Some(newest) = (0..logs.len()).max_by_key(|i| rank(&logs[*i])) else { return Ok(None) };
        let mut best = logs.swap_remove(newest);
        logs.iter_mut().for_each(|(_, log)| log.close_files(ctx.disk));
        if let Some(other) = logs.iter().find(|(_, log)| !continues(&best.1, log)) {
            best.1.close_files(ctx.disk);
            let [older, newer] = [other, &best].map(|(at, log)| {
                let start = log.log_start_offset();
                let end = log.log_end_offset();
                format!("{} (log start offset {start}, log end offset {end})", self.dirs[*at].real_path(name))
            });
            let why = format!(
                "{older} has records that the later log {newer} lacks. Stop the broker, and move the log that you do \
                 not want out of its log directory"
            );
            return Err((other.0, DiskError::Damaged(why)));
        }
        for (at, log) in logs {
            self.set_aside(ctx, at, log.dir(), (key, name));
        }
        Ok(Some(best))
    }

    pub(super) fn set_aside(
        &mut self,
        ctx: &mut Ctx,
        at: usize,
        dir: &str,
        (key, name): (PartitionKey, &TopicPartition),
    ) {
        match self.dirs[at].move_aside(ctx, dir, name, key.topic_id, "the replica had a second log") {
            Ok(_) => _ = ctx.out.note(|| event(at, Some(name), DirectoryChange::SetAside)),
            Err(error) => _ = self.fail_directory(ctx, at, &error),
        }
    }

    /// Whether the checkpoints, or the directory ID `assigned` from the controller, show that there was a log of `name`.
    pub(super) fn had_log(&self, name: &TopicPartition, assigned: Uuid) -> bool {
        let is_elsewhere = !assigned.is_zero() && !self.dirs.iter().any(|dir| dir.is_online() && dir.id == assigned);
        // The controller keeps the old ID of a single directory, so the checkpoints tell whether this is news.
        let is_known = !self.has_several_dirs() && self.dirs[0].checkpointed.lists(name);
        (is_elsewhere && !is_known) || self.dirs.iter().any(|dir| dir.vanished.contains(name))
    }

    /// Chooses the directory of a new log. Returns `None` if the replica's log may be in an offline directory
    /// (`Partition.createLogInAssignedDirectoryId`).
    pub(super) fn place(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        name: &TopicPartition,
        assigned: Uuid,
    ) -> Option<usize> {
        let had_log = self.had_log(name, assigned);
        if !self.has_several_dirs() {
            if had_log {
                ctx.out.note(|| event(0, Some(name), DirectoryChange::Recreated));
            }
            return Some(0);
        }
        let online = self.online_dirs();
        let hint = online.iter().copied().find(|at| self.dirs[*at].id == assigned);
        let is_elsewhere = hint.is_none() && !assigned.is_zero();
        if is_elsewhere && online.len() < self.dirs.len() && !bug!(OfflineReplicaRecreated) {
            return None;
        }
        let preferred = self.moves.take_preferred(name).filter(|at| online.contains(at));
        // `LogManager.nextLogDirs`: free space plays no part.
        let open = || online.iter().copied().filter(|at| !self.is_cordoned(image, *at));
        let emptiest = || open().min_by_key(|at| self.dirs[*at].logs + self.dirs[*at].unclaimed.len());
        let at = preferred.or(hint).or_else(emptiest).or(online.first().copied())?;
        if had_log {
            ctx.out.note(|| event(at, Some(name), DirectoryChange::Recreated));
        } else if hint != Some(at) {
            ctx.out.trace(|| event(at, Some(name), DirectoryChange::Placed));
        }
        Some(at)
    }

    /// Whether `cordoned.log.dirs` covers directory `at`. It holds `*`, or entries of `log.dirs` as they were written.
    pub(crate) fn is_cordoned(&self, image: &MetadataImage, at: usize) -> bool {
        let layers = Layers::of(image, &self.config);
        let cordoned = layers.value("cordoned.log.dirs").unwrap_or_default();
        if cordoned.trim().is_empty() || self.dirs.len() == 1 {
            return !cordoned.trim().is_empty();
        }
        let written = layers.value("log.dirs").or_else(|| layers.value("log.dir")).unwrap_or_default();
        let names = ["*", &self.dirs[at].path, items(&written).get(at).copied().unwrap_or("*")];
        items(&cordoned).iter().any(|item| names.contains(item))
    }

    /// Notes that the controller may not know the directory of replica `key`, which it has as `assigned`. A broker
    /// with one directory reports it only to take a damaged replica offline, or to bring an offline one back.
    pub(super) fn check_assignment(&mut self, key: PartitionKey, assigned: Uuid) {
        if self.has_several_dirs() || assigned == LOST_DIRECTORY || self.damaged.contains(&key) {
            self.unreported.insert(key);
        }
    }

    pub(crate) fn has_unreported_dirs(&self) -> bool {
        !self.unreported.is_empty()
    }

    /// Returns a request with the directories that differ from the controller's. Each change of a partition in the
    /// metadata compares them again, so a lost or late request is corrected.
    pub(crate) fn next_assignments(&mut self, image: &MetadataImage) -> Option<AssignReplicasToDirsRequest> {
        let mut directories = SortedMap::<Uuid, Vec<TopicData>>::new();
        let mut count = 0;
        while count < MAX_ASSIGNMENTS {
            let Some(key) = self.unreported.pop_first() else { break };
            let Some(partition) = image.partition_by_id(key.topic_id, key.partition) else { continue };
            let assigned = partition.directory(self.local);
            let Some(actual) = self.directory_to_report(key, assigned).filter(|id| *id != assigned) else { continue };
            let topics = directories.entry(actual).or_default();
            if topics.last().is_none_or(|topic| topic.topic_id != key.topic_id) {
                topics.push(TopicData { topic_id: key.topic_id, partitions: Vec::new() });
            }
            topics.last_mut()?.partitions.push(PartitionData { partition_index: key.partition });
            count += 1;
        }
        let directories = directories.into_iter().map(|(id, topics)| DirectoryData { id, topics }).collect();
        let broker_id = self.local.0;
        let broker_epoch = self.broker_epoch;
        (count > 0).then_some(AssignReplicasToDirsRequest { broker_id, broker_epoch, directories })
    }

    fn directory_to_report(&self, key: PartitionKey, assigned: Uuid) -> Option<Uuid> {
        if self.damaged.contains(&key) {
            return Some(LOST_DIRECTORY);
        }
        if !self.partitions.contains_key(&key) {
            return self.missing.contains_key(&key).then_some(LOST_DIRECTORY);
        }
        let dir = &self.dirs[self.moves.announced(key).unwrap_or_else(|| self.dir_of(key))];
        match dir.is_online() {
            true => (!(assigned.is_zero() && bug!(PlacementUnreported))).then_some(dir.id),
            // The heartbeats report the directory itself.
            false if assigned == dir.id => None,
            false => Some(LOST_DIRECTORY),
        }
    }
}

/// Whether the leader epochs show that `newer` has had every record of `older` (KIP-101).
fn continues(newer: &Log, older: &Log) -> bool {
    let end = older.log_end_offset();
    let shared = older.last_epoch().and_then(|epoch| newer.end_offset_for_epoch(epoch).filter(|it| it.0 == epoch));
    older.log_start_offset() == end || shared.is_some_and(|(_, shared_end)| shared_end >= end)
}
