//! Disk fault injection: crashes, power loss, a full disk, unreadable files and bit rot.

use lab_common::random;

use super::{Content, MemDisk, is_under};
use crate::disk::{DiskError, DiskResult};

impl MemDisk {
    /// Simulates a process crash: closes all open files and keeps all written data, unless its sync has failed.
    pub fn process_crash(&mut self) {
        self.evict_unwritten();
        self.handles.clear();
        self.unfinished.clear();
        self.recount();
        self.mounted().for_each(Self::process_crash);
    }

    /// Simulates a power loss. All synced data survives. Each file keeps a random prefix of its unsynced appends,
    /// sometimes with garbage at the end.
    ///
    /// As on a journaling file system, unsynced creations, truncations, renames and removals are kept in order up to a
    /// random point, and the rest are lost.
    pub fn power_loss(&mut self, rng: &mut fastrand::Rng) {
        self.evict_unwritten();
        self.handles.clear();
        self.unfinished.clear();
        self.lost_writes_ms = self.clock_ms;
        let kept = random::index(rng, self.journal.len() + 1);
        self.sync_names(kept);
        if let Some(begun) = self.renames.first().filter(|rename| rename.start < self.synced_changes) {
            self.sync_names(begun.end - self.synced_changes);
        }
        // A truncation cannot outlast a removal that preceded it.
        let lost_removal = self.journal.iter().position(|(_, file)| file.is_none());
        let undone = self.cuts.drain(..).filter(|cut| lost_removal.is_some_and(|at| at < cut.after));
        let undone: Vec<u64> = undone.map(|cut| cut.file).collect();
        self.renames.clear();
        self.journal.clear();
        for (id, file) in &mut self.files {
            if file.safe < file.synced.len() && (rng.bool() || undone.contains(id)) {
                file.content = file.synced.clone();
            } else {
                tear(&mut file.content, file.safe, rng);
            }
            file.set_synced();
            self.generations += 1;
            file.generation = self.generations;
        }
        self.names = self.synced_names.clone();
        self.recount();
        self.mounted().for_each(|volume| volume.power_loss(rng));
    }

    /// Sets whether the disk is full. While it is, appends and file replacements fail with `DiskError::Full`.
    pub fn set_full(&mut self, full: bool) {
        self.full = full;
        self.mounted().for_each(|volume| volume.set_full(full));
    }

    /// Limits the total size of all files to `bytes`, beyond which writes fail with `DiskError::Full`. `None` removes
    /// the limit.
    #[cfg(test)]
    pub(crate) fn set_capacity(&mut self, bytes: Option<u64>) {
        self.capacity = bytes;
    }

    /// Injects a disk fault: every access to `path`, or to anything below it, fails with `DiskError::Broken` and the
    /// message in `why`. Passing `None` clears the fault.
    pub fn break_file(&mut self, path: &str, why: Option<&str>) {
        let volume = self.volume_at_mut(path);
        match why {
            Some(why) => volume.broken.insert(path.into(), why.into()),
            None => volume.broken.remove(path),
        };
    }

    /// Whether [`Self::break_file`] has broken `directory` or anything in it.
    pub fn has_broken_file(&self, directory: &str) -> bool {
        let volume = self.volume_at(directory);
        volume.broken.keys().any(|broken| is_under(broken, directory) || is_under(directory, broken))
    }

    /// Durably overwrites one byte, to simulate bit rot in tests. Does nothing past the end of the file.
    pub fn corrupt(&mut self, path: &str, position: u64, byte: u8) {
        let volume = self.volume_at_mut(path);
        if let Some(file) = volume.names.get(path).and_then(|file| volume.files.get_mut(file)) {
            let mut bytes = file.content.read(0, usize::MAX).to_vec();
            if let Some(at) = bytes.get_mut(position as usize) {
                *at = byte;
                file.content = Content::default();
                file.content.append(&bytes);
                file.set_synced();
            }
        }
    }

    /// Durably replaces the file at `path` with `bytes`, or removes it if they are `None`. Unlike a write, this also
    /// works on a full or failed volume.
    pub fn damage(&mut self, path: &str, bytes: Option<&[u8]>) {
        let volume = self.volume_at_mut(path);
        match bytes {
            Some(bytes) => volume.store(path, bytes, true),
            None => volume.unlink(path.into()),
        }
        volume.sync_names(usize::MAX);
    }

    pub(super) fn check_writable(&self) -> DiskResult<()> {
        if self.read_only { Err(DiskError::Broken("input/output error".into())) } else { Ok(()) }
    }

    pub(super) fn check_space(&self, more: u64) -> DiskResult<()> {
        self.check_writable()?;
        if self.full || self.capacity.is_some_and(|capacity| self.used + more > capacity) {
            return Err(DiskError::Full);
        }
        Ok(())
    }

    pub(super) fn check_broken(&self, path: &str) -> DiskResult<()> {
        if self.broken.is_empty() {
            return Ok(());
        }
        let hit = self.broken.iter().find(|(broken, _)| is_under(path, broken));
        hit.map_or(Ok(()), |(_, why)| Err(DiskError::Broken(why.clone())))
    }

    pub(super) fn check_broken_file(&self, file: u64) -> DiskResult<()> {
        if self.broken.is_empty() {
            return Ok(());
        }
        let mut paths = self.names.iter().filter(|&(_, &f)| f == file).map(|(path, _)| path);
        paths.try_for_each(|path| self.check_broken(path))
    }
}

/// Simulates a torn write: keeps the first `safe` bytes of `content`, and a random prefix of the rest. One time in
/// four, the last bytes kept are zeroed, as when a file's size reaches the disk before its data.
fn tear(content: &mut Content, safe: usize, rng: &mut fastrand::Rng) {
    let len = content.len();
    if len <= safe {
        return;
    }
    let kept = safe + random::index(rng, len - safe + 1);
    content.truncate(kept);
    if kept > safe && rng.u8(..4) == 0 {
        let garbage = 1 + random::index(rng, (kept - safe).min(512));
        content.truncate(kept - garbage);
        content.append(&vec![0; garbage]);
    }
}
