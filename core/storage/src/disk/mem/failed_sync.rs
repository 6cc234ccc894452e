//! A failed fsync, as Linux has it: the error is reported once, the dirty pages are never written, and a later fsync
//! of the same file succeeds without them.
//!
//! The bytes stay readable while the process runs, as in a page cache, and are zeros once it has ended. A page cache
//! that outlives the process is not modelled, because no recovery can tell it from the disk.

use bytes::Bytes;

use super::{Content, MemDisk, MemFile};
use crate::disk::{DiskError, DiskResult};

impl MemDisk {
    /// Makes the next sync of a file whose path contains `pattern` fail. The fault ends with the process.
    pub fn fail_next_sync(&mut self, pattern: &str) {
        self.failing_sync = Some(pattern.into());
    }

    /// Whether a sync has failed since the process started, or is going to.
    pub fn has_sync_fault(&self) -> bool {
        self.failing_sync.is_some() || !self.failed_syncs.is_empty()
    }

    /// Returns the path that each file had when its sync failed, since the process started and oldest first.
    pub fn failed_syncs(&self) -> &[String] {
        &self.failed_syncs
    }

    /// Whether the file that is now at `path` has had a failed sync, under this name or an earlier one.
    pub fn has_failed_sync(&self, path: &str) -> bool {
        let volume = self.volume_at(path);
        volume.names.get(path).is_some_and(|file| volume.files[file].unwritten.is_some())
    }

    /// Returns the bytes at `path` that are certain to survive a power loss, or `None` if the path may not. After an
    /// unsynced replacement, they are those of the earlier file.
    pub fn durable(&self, path: &str) -> Option<Bytes> {
        let volume = self.volume_at(path);
        let file = &volume.files[volume.synced_names.get(path)?];
        Some(file.content.read(0, file.durable_len()))
    }

    /// Fails the sync of `file` if [`Self::fail_next_sync`] has selected it.
    pub(super) fn check_sync(&mut self, file: u64) -> DiskResult<()> {
        let Some(pattern) = &self.failing_sync else { return Ok(()) };
        let selected = self.names.iter().find(|&(path, &id)| id == file && path.contains(pattern.as_str()));
        let Some((path, _)) = selected else { return Ok(()) };
        let error = DiskError::Broken(format!("fsync of {path}: input/output error"));
        self.failed_syncs.push(path.clone());
        self.failing_sync = None;
        let file = self.files.get_mut(&file).expect("names point at files");
        file.unwritten = Some(file.durable_len()..file.content.len());
        Err(error)
    }

    /// Replaces the bytes that failed syncs did not write with zeros, and ends the fault.
    pub(super) fn evict_unwritten(&mut self) {
        self.failing_sync = None;
        self.failed_syncs.clear();
        for file in self.files.values_mut() {
            let Some(unwritten) = file.unwritten.take() else { continue };
            self.lost_writes_ms = self.clock_ms;
            let mut bytes = file.content.read(0, usize::MAX).to_vec();
            bytes[unwritten.clone()].fill(0);
            file.content = Content::default();
            file.content.append(&bytes);
            if file.safe > unwritten.start {
                file.set_synced();
            }
            self.generations += 1;
            file.generation = self.generations;
        }
    }
}

impl MemFile {
    /// Returns the number of leading bytes that are on the disk.
    pub(super) fn durable_len(&self) -> usize {
        self.unwritten.as_ref().map_or(self.safe, |unwritten| unwritten.start.min(self.safe))
    }
}
