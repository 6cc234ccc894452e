//! Logs whose partitions the metadata does not assign to this broker (Kafka: stray replicas, `LogManager.loadLog`).
//!
//! Such a log is deleted only on a record that removed it (`replayed.rs`). Otherwise it is renamed to
//! `TOPIC-N.ID-stray`, where `ID` is its topic ID, and is taken back if that is assigned again. The other directories
//! that are set aside have small numbers as their `ID`.
//!
//! Nodes learn of deletions and elections from the log's records, which a snapshot replaces, by default after an hour.
//! A broker that was down across a snapshot therefore sets a deleted replica aside, as Kafka does, and also the records
//! that it truncates.

use lab_common::id::{TopicPartition, Uuid};
use lab_runtime::{machine::Ctx, trace::DirectoryChange};
use lab_storage::{
    disk::DiskResult,
    disposal::{self, Evidence, STRAY_SUFFIX, Target},
    log::{Log, checkpoint},
};

use super::{
    PartitionKey, directories,
    log_dir::{LogDir, event},
    manager::ReplicaManager,
    placement::DirError,
};
use crate::{
    metadata::image::MetadataImage,
    set_aside::{NOTE_FILE, Note},
};

const UNASSIGNED: &str = "the metadata does not assign its topic ID to this broker, and no record shows a deletion";

impl ReplicaManager {
    /// Compares the logs found at startup with the metadata, once that is complete and before any log is used.
    pub(crate) fn review_logs(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        if ctx.disk.has_safeguards() {
            self.find_outdated_dirs();
            self.remove_unassigned(ctx, image);
        }
    }

    /// Deletes or sets aside the logs found at startup whose partitions are not assigned to this broker. Call it only
    /// after the whole metadata log has been read.
    pub(crate) fn remove_strays(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        self.remove_unassigned(ctx, image);

        self.is_starting = false;
        self.replayed.removals.clear();
        for dir in &mut self.dirs {
            for name in std::mem::take(&mut dir.vanished) {
                // The entries of a deleted replica would show a later topic of its name as lost.
                let partition = image.partition(&name.topic, name.partition);
                if ctx.disk.has_safeguards() && !partition.is_some_and(|it| it.replicas.contains(&self.local)) {
                    dir.checkpointed.discard(&name);
                }
            }
            dir.deferred.dirs.clear();
            dir.unidentified.clear();
            dir.displaced.clear();
            dir.is_outdated = false;
        }
    }

    fn remove_unassigned(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let local = self.local;
        let is_stray = |key: &PartitionKey| {
            !image.partition_by_id(key.topic_id, key.partition).is_some_and(|p| p.replicas.contains(&local))
        };
        for at in 0..self.dirs.len() {
            let dir = &self.dirs[at];
            let found = dir.unclaimed.keys().chain(dir.deferred.dirs.values()).copied();
            for key in found.filter(is_stray).collect::<Vec<_>>() {
                self.remove_unclaimed(ctx, at, key);
            }

            for (key, path) in self.dirs[at].futures.take_if(|key, _| is_stray(key)) {
                let dir = &mut self.dirs[at];
                // A failure costs only disk space.
                if let Some(evidence) = Evidence::or_unguarded(self.replayed.evidence(key, None), ctx.disk) {
                    let _ = disposal::destroy(ctx.disk, Target::Path(&path), evidence);
                } else if let Some(name) = directories::future_of(&path[dir.mount.len()..]) {
                    let _ = dir.set_aside(ctx, &path, &name, UNASSIGNED);
                }
            }
        }
    }

    /// Deletes or sets aside the log of replica `key` that was found in directory `at`, if there is one.
    pub(super) fn remove_unclaimed(&mut self, ctx: &mut Ctx, at: usize, key: PartitionKey) {
        let dir = &mut self.dirs[at];
        let evidence = self.replayed.evidence(key, dir.unclaimed.get(&key).and_then(Log::last_epoch));
        dir.drop_unclaimed(ctx, key, evidence);

        // A directory that was not opened may be a user's copy, so it must have the replica's name too.
        if let (Some(removal), Some(evidence)) = (self.replayed.removals.get(&key), evidence)
            && dir.deferred.dirs.get(&dir.file(&removal.name)) == Some(&key)
            && ctx.disk.has_safeguards()
        {
            dir.release(ctx.disk, key, &removal.name);
            dir.checkpointed.discard(&removal.name);
            directories::delete(ctx.disk, &dir.file(&removal.name), &removal.name, key.topic_id, evidence);
        }
    }

    /// Opens the log of replica `key` that was set aside while the metadata lacked it. Returns it with the index of its
    /// directory, if there is one.
    pub(super) fn take_back(
        &mut self,
        ctx: &mut Ctx,
        (key, name): (PartitionKey, &TopicPartition),
    ) -> Result<Option<(usize, Log)>, DirError> {
        // An offline directory may have a newer log.
        if !ctx.disk.has_safeguards() || !self.dirs.iter().all(LogDir::is_online) {
            return Ok(None);
        }
        for (at, dir) in self.dirs.iter_mut().enumerate() {
            let stray = disposal::suffixed_dir(&dir.file(name), directories::id_of(key.topic_id), STRAY_SUFFIX);
            if checkpoint::read_partition_metadata(ctx.disk, &stray) != Some(key.topic_id) {
                continue;
            }

            let starts = checkpoint::read_offsets(ctx.disk, &log_start_file(&stray)).unwrap_or_default();
            dir.checkpointed.log_start.extend(starts.get(name).map(|start| (name.clone(), *start)));
            let log = dir.promote(ctx, &self.config, &stray, name, key.topic_id).map_err(|error| (at, error))?;
            let _ = disposal::remove_file(ctx.disk, &log_start_file(log.dir()));
            if ctx.disk.repairs_logs() {
                let _ = disposal::remove_file(ctx.disk, &format!("{}/{NOTE_FILE}", log.dir()));
            }

            let path = dir.real_path_of(&stray);
            ctx.out.note(|| event(at, Some(name), DirectoryChange::TakenBack { path }));
            return Ok(Some((at, log)));
        }
        Ok(None)
    }
}

impl LogDir {
    /// Deletes the unclaimed log of partition `key`, if there is one. Without `evidence`, it is set aside.
    pub(super) fn drop_unclaimed(&mut self, ctx: &mut Ctx, key: PartitionKey, evidence: Option<Evidence>) {
        let Some(mut log) = self.unclaimed.remove(&key) else { return };
        self.unclaimed_dirs.remove(log.dir());
        log.close_files(ctx.disk);
        let name = directories::partition_of(&log.dir()[self.mount.len()..]).expect("it was opened by this name");
        self.drop_log(ctx, &log, (key, &name), evidence);

        if ctx.disk.has_safeguards() {
            self.checkpointed.discard(&name);
            self.losses.remove(&name);
            // If a partition of this name exists, the log may be its own, with a damaged topic ID.
            self.displaced.extend(evidence.is_none().then_some(name));
        }
    }

    /// Deletes the closed `log` of a replica that is not assigned to this broker. Without `evidence`, it is set aside.
    pub(super) fn drop_log(
        &mut self,
        ctx: &mut Ctx,
        log: &Log,
        (key, name): (PartitionKey, &TopicPartition),
        evidence: Option<Evidence>,
    ) {
        if let Some(evidence) = Evidence::or_unguarded(evidence, ctx.disk) {
            return directories::delete(ctx.disk, log.dir(), name, key.topic_id, evidence);
        }

        // Without this file, a log that is taken back would serve the records again that DeleteRecords has deleted.
        let start = [(name, log.log_start_offset())];
        let _ = checkpoint::write_offsets(ctx.disk, &log_start_file(log.dir()), start, false);
        // After a failure the files stay where they are, and `make_room` tries again if their name is needed.
        if let Ok(stray) = directories::rename_to_stray(ctx.disk, log.dir(), name, directories::id_of(key.topic_id)) {
            self.note_set_aside(ctx, name, &stray, Note::new(Some(key.topic_id), UNASSIGNED));
        }
    }

    /// Sets the directory `path` of partition `name` aside, and reports `why`.
    pub(super) fn set_aside(&mut self, ctx: &mut Ctx, path: &str, name: &TopicPartition, why: &str) -> DiskResult<()> {
        let stray = self.move_aside(ctx, path, name, Uuid::ZERO, why)?;
        if let Some(stray) = stray.filter(|_| ctx.disk.has_safeguards()) {
            let change = DirectoryChange::RecordsSetAside { path: self.real_path_of(&stray), why: why.into() };
            ctx.out.note(|| event(self.index, Some(name), change));
        }
        Ok(())
    }

    /// Calls [`directories::move_aside`], and notes `why` together with the topic ID that the directory itself names.
    pub(super) fn move_aside(
        &mut self,
        ctx: &mut Ctx,
        path: &str,
        name: &TopicPartition,
        topic_id: Uuid,
        why: &str,
    ) -> DiskResult<Option<String>> {
        let stray = directories::move_aside(ctx.disk, path, name, topic_id)?;
        if let Some(stray) = stray.as_ref().filter(|_| ctx.disk.repairs_logs()) {
            let note = Note::new(checkpoint::read_partition_metadata(ctx.disk, stray), why);
            self.annotate(ctx, name, stray, note);
        }
        Ok(stray)
    }
}

fn log_start_file(dir: &str) -> String {
    format!("{dir}/{}", checkpoint::LOG_START_OFFSET)
}
