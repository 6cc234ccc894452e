//! One entry of `log.dirs`: its identity and health, its checkpoint files and clean shutdown marker, and the logs that
//! it held at startup (Kafka: `LogManager`).

use std::collections::{BTreeMap, BTreeSet};

use lab_common::{
    id::{TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    machine::Ctx,
    trace::{DirectoryChange, DirectoryEvent, EventKind},
};
use lab_storage::{
    disk::{Disk, DiskError, DiskResult, SyncTarget, mount_of},
    disposal::{self, Evidence, Target},
    log::{Log, OpenFrom, checkpoint},
};

use super::{
    PartitionKey,
    directories::{self, Deferred},
    disk_space::PROBE_FILE,
    incomplete,
    partition::Partition,
    set_aside::Kept,
    settings::Settings,
};
use crate::{
    metadata::image::MetadataImage,
    node,
    set_aside::{Note, SetAside},
};

/// The reason for setting aside a directory that has only the name of a partition.
pub(super) const NO_TOPIC_ID: &str = "partition.metadata did not have the topic's ID";

#[derive(Clone, Debug)]
pub(crate) struct LogDir {
    /// The position in `log.dirs`, counted from 0.
    pub(super) index: usize,
    /// The prefix of the directory's paths on the node's disk. It is empty if the directory holds the metadata log.
    pub mount: String,
    /// The absolute path, by which admin requests name the directory.
    pub path: String,
    /// The ID from `meta.properties`, or zero if that file could not be read.
    pub id: Uuid,
    /// The error that took the directory offline until the next start.
    pub failure: Option<String>,
    /// Whether the directory was online when the broker had started, and so is in its registration.
    pub(super) is_registered: bool,
    /// The number of hosted replicas and future replicas.
    pub logs: usize,
    /// The broker epoch in the clean shutdown marker, or `None` if the directory had no marker.
    pub(super) clean_epoch: Option<i64>,
    /// The offsets read from the checkpoint files at startup. A log's offsets wait here until the metadata assigns its
    /// partition to this broker.
    pub(super) checkpointed: Checkpoints,
    /// Whether the high watermark checkpoint file is out of date.
    pub(super) high_watermarks_changed: bool,
    pub(super) logs_changed: bool,
    /// Logs found at startup that the metadata has not yet assigned to this broker.
    pub(super) unclaimed: SortedMap<PartitionKey, Log>,
    /// The partition of each log in `unclaimed`, by the log's path.
    pub(super) unclaimed_dirs: SortedMap<String, PartitionKey>,
    pub(super) deferred: Deferred,
    /// The paths of the future replicas found at startup, until their moves resume.
    pub(super) futures: SortedMap<PartitionKey, String>,
    /// The partitions that had records here according to the checkpoints, but no directory at startup.
    pub(super) vanished: BTreeSet<TopicPartition>,
    /// The partitions whose log here was set aside as a whole, until they have a new one.
    pub(super) displaced: BTreeSet<TopicPartition>,
    /// The partitions whose log here had been flushed, but had no readable topic ID at startup.
    pub(super) unidentified: BTreeSet<TopicPartition>,
    /// What each opened log has lost, until it is hosted.
    pub(super) losses: SortedMap<TopicPartition, Vec<String>>,
    /// The directories that were set aside here.
    pub(super) kept: Vec<Kept>,
    /// The bytes whose checksums may still be verified when a log is opened.
    pub(super) unverified_bytes: u64,
    /// Whether the broker has served since this directory's clean shutdown. Reset once the broker has started.
    pub(super) is_outdated: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Checkpoints {
    pub high_watermark: BTreeMap<TopicPartition, i64>,
    pub recovery_point: BTreeMap<TopicPartition, i64>,
    pub log_start: BTreeMap<TopicPartition, i64>,
    pub cleaned: BTreeMap<TopicPartition, i64>,
    /// The size of each log at the last shutdown, if that was clean.
    pub size: BTreeMap<TopicPartition, i64>,
    /// Whether the files may still list a deleted log, whose offsets a new log of the same name would inherit.
    pub are_stale: bool,
}

/// The partition directories in a log directory, each with the key from its `partition.metadata`.
pub(super) type Found = SortedMap<PartitionKey, Vec<TopicPartition>>;

/// Returns the entry of `log-size-checkpoint` that holds the broker epoch of its shutdown. No topic has this name.
pub(super) fn broker_epoch_entry() -> TopicPartition {
    TopicPartition::new("@broker-epoch", 0)
}

/// Returns the event for a `change` in the directory at index `at`.
pub(crate) fn event(at: usize, partition: Option<&TopicPartition>, change: DirectoryChange) -> EventKind {
    DirectoryEvent { directory: at + 1, partition: partition.cloned(), change }.into()
}

impl LogDir {
    /// Returns the configured directories, as if their last shutdown had been clean or not.
    pub(crate) fn all(config: &NodeConfig, clean_shutdown: bool) -> Vec<Self> {
        let new = |(index, (mount, path)): (usize, (String, &str))| Self {
            index,
            id: if mount.is_empty() { config.directory_id } else { Uuid::ZERO },
            mount,
            path: path.into(),
            failure: None,
            is_registered: false,
            logs: 0,
            futures: SortedMap::new(),
            vanished: BTreeSet::new(),
            unidentified: BTreeSet::new(),
            displaced: BTreeSet::new(),
            losses: SortedMap::new(),
            kept: Vec::new(),
            unverified_bytes: incomplete::VERIFIED_BYTES,
            is_outdated: false,
            clean_epoch: clean_shutdown.then_some(-1),
            checkpointed: Checkpoints::default(),
            high_watermarks_changed: true,
            logs_changed: true,
            unclaimed: SortedMap::new(),
            unclaimed_dirs: SortedMap::new(),
            deferred: Deferred { dirs: SortedMap::new(), clean_shutdown },
        };
        node::log_dirs(config).into_iter().enumerate().map(new).collect()
    }

    /// Reads and removes the clean shutdown marker.
    pub(crate) fn take_marker(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        self.clean_epoch = checkpoint::take_clean_shutdown_at(disk, &self.file(checkpoint::CLEAN_SHUTDOWN))?;
        self.deferred.clean_shutdown = self.clean_epoch.is_some();
        Ok(())
    }

    /// Reads the ID and the marker of a mounted directory, and tests it. The broker has done so for the root.
    pub(super) fn attach(&mut self, ctx: &mut Ctx) -> DiskResult<()> {
        if self.mount.is_empty() {
            return Ok(());
        }
        self.id = node::read_identity(ctx.disk, &self.mount)?.directory_id;
        self.test(ctx.disk)?;
        self.take_marker(ctx.disk)?;
        // A power loss must not bring the marker back.
        ctx.out.sync(SyncTarget::Path(self.file(checkpoint::CLEAN_SHUTDOWN)));
        Ok(())
    }

    /// Checks that the directory is still there, and can be written unless it is full.
    pub(super) fn test(&self, disk: &mut dyn Disk) -> DiskResult<()> {
        let mut test = || {
            if node::read_identity(disk, &self.mount)?.directory_id != self.id {
                return Err(DiskError::Broken("meta.properties has another directory.id".into()));
            }
            disposal::write_file(disk, &self.file(PROBE_FILE), &[], false)?;
            disposal::remove_file(disk, &self.file(PROBE_FILE))
        };
        test().or_else(|error| if error.is_transient() { Ok(()) } else { Err(error) })
    }

    /// Marks the directory as offline, and drops what was found in it.
    pub(super) fn fail(&mut self, disk: &mut dyn Disk, error: &DiskError) {
        self.failure = Some(error.to_string());
        std::mem::take(&mut self.unclaimed).into_values().for_each(|mut log| log.close_files(disk));
        self.unclaimed_dirs.clear();
        self.deferred.dirs.clear();
        self.futures.clear();
        self.kept.clear();
        self.unidentified.clear();
    }

    pub(crate) fn is_online(&self) -> bool {
        self.failure.is_none()
    }

    /// Returns the path on the node's disk of the directory's entry `name`.
    pub(super) fn file(&self, name: impl std::fmt::Display) -> String {
        format!("{}{name}", self.mount)
    }

    /// Returns the path under which an operator finds the directory's entry `name`.
    pub(super) fn real_path(&self, name: impl std::fmt::Display) -> String {
        format!("{}/{name}", self.path.trim_end_matches('/'))
    }

    /// Like [`Self::real_path`], for a `path` on the node's disk.
    pub(super) fn real_path_of(&self, path: &str) -> String {
        self.real_path(&path[self.mount.len()..])
    }

    /// Returns the cause and the remedy if the name of partition `name` leads to another topic's directory.
    pub(super) fn explain_namesake(&self, disk: &dyn Disk, name: &TopicPartition) -> Option<String> {
        let other = directories::namesake(disk, &self.mount, name)?;
        Some(format!(
            "file names in {} ignore case, so the topics {} and {} would share the directory {other}. Delete the topic \
             {1}, and use another name",
            self.path, name.topic, other.topic
        ))
    }

    /// Adds the real path and a remedy to `what`, the text of a `DiskError::Damaged` from the log of partition `name`.
    pub(super) fn explain_damage(&self, name: &TopicPartition, what: &str) -> String {
        let dir = self.real_path(name);
        let what = match what.strip_prefix(&self.file(name)) {
            Some(rest) => format!("{dir}{rest}"),
            None => format!("in {dir}, {what}"),
        };
        format!("{what}. Stop the broker and restore the file, or move {dir} away if another replica is in sync")
    }

    pub(crate) fn holds(&self, partition: &Partition) -> bool {
        mount_of(&partition.dir) == self.mount
    }

    /// Reads the checkpoint files, finishes interrupted deletions, and returns the partition directories.
    pub(super) fn scan(&mut self, ctx: &mut Ctx) -> DiskResult<Found> {
        self.read_checkpoints(ctx)?;
        let entries = ctx.disk.list(&self.mount)?;
        let offsets = self.checkpointed.high_watermark.iter().chain(&self.checkpointed.recovery_point);
        let vanished =
            offsets.filter(|(name, offset)| **offset > 0 && entries.binary_search(&name.to_string()).is_err());
        self.vanished = vanished.map(|(name, _)| name.clone()).collect();
        let mut found = Found::new();
        for entry in entries {
            let disk = &mut *ctx.disk;
            if directories::is_deleted(&entry) {
                disposal::destroy(disk, Target::Path(&self.file(&entry)), Evidence::DeletionBegun)?;
            } else if let Some(name) = directories::stray_of(&entry).filter(|_| disk.repairs_logs()) {
                self.keep(&name, SetAside::open(disk, &self.file(&entry)));
            } else if let Some(name) = directories::future_of(&entry) {
                let dir = self.file(&entry);
                let key = checkpoint::read_partition_metadata(disk, &dir)
                    .map(|topic_id| PartitionKey { topic_id, partition: name.partition });
                match key.filter(|key| !self.futures.contains_key(key)) {
                    Some(key) => _ = self.futures.insert(key, dir),
                    // The copy may be the only one that is left. It is whole if the checkpoints list it.
                    None if self.checkpointed.lists(&name) || disk.has_safeguards() => {
                        self.set_aside(ctx, &dir, &name, "an unfinished move has left a copy that cannot be resumed")?;
                    }
                    None => disposal::destroy(disk, Target::Path(&dir), Evidence::NoSafeguards)?,
                }
            } else if let Some((name, topic_id)) = directories::replica_of(disk, &self.mount, &entry) {
                found.entry(PartitionKey { topic_id, partition: name.partition }).or_default().push(name);
            } else if let Some(name) = directories::partition_of(&entry)
                && self.has_flushed_records(disk, &name)?
            {
                self.unidentified.insert(name);
            }
        }
        Ok(found)
    }

    /// Reads the checkpoint files. The offsets of a malformed one are unknown, as are those of a missing one.
    fn read_checkpoints(&mut self, ctx: &mut Ctx) -> DiskResult<()> {
        let at = self.index;
        let has_sizes = ctx.disk.has_safeguards() && self.deferred.clean_shutdown;
        let mut read = |name| {
            let error = match checkpoint::read_offsets(ctx.disk, &self.file(name)) {
                Err(DiskError::Damaged(_)) => "the file is malformed".to_owned(),
                Err(DiskError::Broken(error)) => error,
                other => return other,
            };
            ctx.out.note(|| event(at, None, DirectoryChange::CheckpointIgnored { path: self.real_path(name), error }));
            Ok(BTreeMap::new())
        };
        self.checkpointed = Checkpoints {
            high_watermark: read(checkpoint::REPLICATION_OFFSET)?,
            recovery_point: read(checkpoint::RECOVERY_POINT)?,
            log_start: read(checkpoint::LOG_START_OFFSET)?,
            cleaned: read(checkpoint::CLEANER_OFFSET)?,
            size: if has_sizes { read(checkpoint::LOG_SIZE)? } else { BTreeMap::new() },
            are_stale: false,
        };

        // Kafka and earlier releases write a new marker, and leave the old sizes.
        if self.checkpointed.size.get(&broker_epoch_entry()) != self.clean_epoch.as_ref() {
            self.checkpointed.size.clear();
        }
        Ok(())
    }

    /// Whether the log of partition `name` has been flushed, so that no power loss can have torn its topic ID.
    fn has_flushed_records(&self, disk: &dyn Disk, name: &TopicPartition) -> DiskResult<bool> {
        let Some(&recovery_point @ 1..) = self.checkpointed.recovery_point.get(name) else { return Ok(false) };
        let files = disk.list(&self.file(name))?;
        let mut bases = files.iter().filter_map(|file| file.strip_suffix(".log")?.parse::<i64>().ok());
        Ok(bases.any(|base| base < recovery_point))
    }

    /// Opens the logs in `found` that are certain to be this broker's, and defers the others. Returns those that could
    /// not be opened.
    pub(super) fn open_logs(
        &mut self,
        ctx: &mut Ctx,
        config: &NodeConfig,
        found: Found,
    ) -> Vec<(PartitionKey, TopicPartition, DiskError)> {
        let mut own = SortedMap::new();
        for (key, names) in found {
            match names.as_slice() {
                [name] if self.checkpointed.lists(name) => {
                    own.insert(self.file(name), (key, name.clone()));
                }
                _ => {
                    for name in &names {
                        self.deferred.dirs.insert(self.file(name), key);
                    }
                }
            }
        }
        let mut failed = Vec::new();
        for (dir, (key, name)) in own {
            match self.open_log(ctx, config, &name, key.topic_id) {
                Ok(log) => {
                    self.unclaimed_dirs.insert(dir, key);
                    self.unclaimed.insert(key, log);
                }
                // `claim` reports it, if the replica is still assigned to this broker.
                Err(DiskError::Damaged(_)) => _ = self.deferred.dirs.insert(dir, key),
                Err(error) => failed.push((key, name, error)),
            }
        }
        failed
    }

    /// Opens the existing log of partition `name`, using the checkpointed recovery point and log start offset. After an
    /// unclean shutdown, also runs log recovery, which truncates any corrupt data.
    pub(super) fn open_log(
        &mut self,
        ctx: &mut Ctx,
        config: &NodeConfig,
        name: &TopicPartition,
        topic_id: Uuid,
    ) -> DiskResult<Log> {
        // The topic's configuration is unknown until the metadata log has been read; it is applied when the log is
        // claimed.
        let settings = Settings::of_topic(&name.topic, &MetadataImage::default(), config);
        // The marker does not vouch for a log that was brought here by hand, which the checkpoints do not list.
        let clean_shutdown = self.deferred.clean_shutdown && self.checkpointed.lists(name);
        // With an unknown offset, every batch is validated, and the log starts at its first segment.
        let offset = |of: &BTreeMap<TopicPartition, i64>| of.get(name).map_or(0, |offset| (*offset).max(0));
        let from = OpenFrom {
            clean_shutdown,
            recovery_point: offset(&self.checkpointed.recovery_point),
            log_start_offset: offset(&self.checkpointed.log_start),
            topic_id: Some(topic_id),
        };
        let mut inspection = self.inspection(name, clean_shutdown);
        let opened = if ctx.disk.has_safeguards() {
            inspection.open(ctx.disk, &self.file(name), settings.log, from, &mut self.unverified_bytes)
        } else {
            Log::open_from(ctx.disk, &self.file(name), settings.log, from)
        };

        let (log, recovery) = match opened {
            Err(DiskError::Damaged(what)) => return Err(DiskError::Damaged(self.explain_damage(name, &what))),
            opened => opened?,
        };
        let has_gap = ctx.disk.has_safeguards() && inspection.suspect_gap_end(&log).is_some();
        if (!clean_shutdown && inspection.losses.is_empty() && !has_gap) || recovery.cut_bytes > 0 {
            let end_offset = log.log_end_offset();
            let cut_bytes = recovery.cut_bytes;
            ctx.out.note(|| EventKind::Recovered { partition: name.clone(), end_offset, cut_bytes });
        }
        if let (Some(stray), Some(reason)) = (&recovery.set_aside, &recovery.reason) {
            let why = match recovery.cut_bytes {
                0 => reason.clone(),
                _ => format!("the log is damaged at offset {}: {reason}", recovery.log_end_offset),
            };
            let last_epoch = inspection.last_epoch().max(log.last_epoch().unwrap_or(-1));
            let note = Note { damaged: inspection.damaged, last_epoch, ..Note::new(Some(topic_id), why) };
            self.note_set_aside(ctx, name, stray, note);
        }

        self.losses.insert(name.clone(), inspection.losses);
        Ok(log)
    }

    /// Returns the log that was found here at startup for partition `key`, opening it now if it was not opened then.
    /// The log must match both the partition's directory name and its topic id.
    pub(super) fn claim(
        &mut self,
        ctx: &mut Ctx,
        config: &NodeConfig,
        key: PartitionKey,
        name: &TopicPartition,
    ) -> DiskResult<Option<Log>> {
        let dir = self.file(name);
        if let Some(mut log) = self.unclaimed.remove(&key) {
            self.unclaimed_dirs.remove(log.dir());
            if log.dir() == dir {
                return Ok(Some(log));
            }
            log.close_files(ctx.disk);
        }
        if self.deferred.dirs.get(&dir) != Some(&key) {
            return Ok(None);
        }
        let log = self.open_log(ctx, config, name, key.topic_id)?;
        self.deferred.dirs.remove(&dir);
        Ok(Some(log))
    }

    /// Makes the future or stray replica at the path `future` the log of partition `name`, and recovers it.
    pub(super) fn promote(
        &mut self,
        ctx: &mut Ctx,
        config: &NodeConfig,
        future: &str,
        name: &TopicPartition,
        topic_id: Uuid,
    ) -> DiskResult<Log> {
        // Kafka checkpoints a future replica under its partition's name.
        let offsets = self.checkpointed.take(name);
        let is_taken = self.unclaimed_dirs.contains_key(&self.file(name));
        self.make_room(ctx, name, topic_id, NO_TOPIC_ID)?;
        self.checkpointed.put(name, if is_taken { [None; 4] } else { offsets });
        disposal::rename_dir(ctx.disk, future, &self.file(name))?;
        let was_clean = std::mem::replace(&mut self.deferred.clean_shutdown, false);
        let log = self.open_log(ctx, config, name, topic_id);
        self.deferred.clean_shutdown = was_clean;
        log
    }

    /// Closes the log of partition `key` that was found at startup, and no longer counts it as found. Its files stay.
    pub(super) fn release(&mut self, disk: &mut dyn Disk, key: PartitionKey, name: &TopicPartition) {
        if let Some(mut log) = self.unclaimed.remove(&key) {
            self.unclaimed_dirs.remove(log.dir());
            log.close_files(disk);
        }
        self.deferred.dirs.remove(&self.file(name));
        self.unidentified.remove(name);
    }

    /// Frees the name of partition `name` for a new log. Returns whether it renamed a directory to end in `-stray`.
    /// Fails with `DiskError::Damaged` if that directory is another topic's.
    pub(super) fn make_room(
        &mut self,
        ctx: &mut Ctx,
        name: &TopicPartition,
        topic_id: Uuid,
        why: &str,
    ) -> DiskResult<bool> {
        if let Some(why) = self.explain_namesake(ctx.disk, name) {
            return Err(DiskError::Damaged(why));
        }

        // An existing directory of this name belongs to a topic that the metadata no longer has.
        if let Some(&stale) = self.unclaimed_dirs.get(&self.file(name)) {
            self.drop_unclaimed(ctx, stale, None);
        }
        let stray = self.move_aside(ctx, &self.file(name), name, topic_id, why)?;
        self.checkpointed.discard(name);
        self.losses.remove(name);
        Ok(stray.is_some())
    }
}

impl Checkpoints {
    /// Whether the high watermark or recovery point checkpoint lists the partition `name`, which shows that this broker
    /// hosted it before the restart.
    pub(super) fn lists(&self, name: &TopicPartition) -> bool {
        self.high_watermark.contains_key(name) || self.recovery_point.contains_key(name)
    }

    /// Removes the offsets of the partition `name`, and returns its high watermark, recovery point, log start offset and
    /// cleaner offset. A replica that the broker hosts tracks these itself.
    pub(super) fn take(&mut self, name: &TopicPartition) -> [Option<i64>; 4] {
        self.size.remove(name);
        self.files().map(|offsets| offsets.remove(name))
    }

    /// Adds `offsets` in the order of [`Self::take`].
    pub(super) fn put(&mut self, name: &TopicPartition, offsets: [Option<i64>; 4]) {
        for (file, offset) in self.files().into_iter().zip(offsets) {
            if let Some(offset) = offset {
                file.insert(name.clone(), offset);
            }
        }
    }

    /// Removes the offsets of a log that no longer exists.
    pub(super) fn discard(&mut self, name: &TopicPartition) {
        self.are_stale |= self.lists(name) || self.cleaned.contains_key(name);
        self.take(name);
    }

    fn files(&mut self) -> [&mut BTreeMap<TopicPartition, i64>; 4] {
        [&mut self.high_watermark, &mut self.recovery_point, &mut self.log_start, &mut self.cleaned]
    }
}
