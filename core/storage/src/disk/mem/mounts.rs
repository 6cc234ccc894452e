//! The further volumes of a [`MemDisk`], one for each mounted log directory. Each has its own journal, so a sync or a
//! power loss on one says nothing about another.

use super::{Content, MemDisk};
use crate::disk::{DiskResult, FileId, SyncTarget, mount_of};

/// The bits of a `FileId` from this one up select the volume.
const VOLUME_SHIFT: u32 = 26;

impl MemDisk {
    /// Puts an empty volume at the path prefix `mount`, in place of any earlier one. An empty prefix replaces the root
    /// volume, and keeps the others.
    pub fn mount_empty(&mut self, mount: &str) {
        let empty = Self { clock_ms: self.clock_ms, ..Self::default() };
        if mount.is_empty() {
            *self = Self { mounts: std::mem::take(&mut self.mounts), ..empty };
            return;
        }
        let at = self.position_at(mount).unwrap_or_else(|| {
            self.mounts.push((mount.into(), Self::default()));
            self.mounts.len() - 1
        });
        self.mounts[at].1 = Self { next_handle: (at as u32 + 1) << VOLUME_SHIFT, ..empty };
    }

    /// Puts the volume that `other` has at the path prefix `mount` in place of this disk's. `other` is an earlier state
    /// of this disk.
    pub fn mount_from(&mut self, mount: &str, other: &Self) {
        let volume = self.volume_at_mut(mount);
        *volume = Self { mounts: std::mem::take(&mut volume.mounts), ..other.volume_at(mount).clone() };
    }

    /// Sets whether the volume that holds `path` is full.
    pub fn set_volume_full(&mut self, path: &str, full: bool) {
        self.volume_at_mut(path).full = full;
    }

    /// Sets whether the volume that holds `path` has failed. It then rejects every change and sync, but can still be
    /// read, like a file system that Linux has remounted read-only after an I/O error.
    pub fn set_volume_failed(&mut self, path: &str, failed: bool) {
        self.volume_at_mut(path).read_only = failed;
    }

    /// Whether the volume that holds `path` has failed.
    pub fn has_volume_failed(&self, path: &str) -> bool {
        self.volume_at(path).read_only
    }

    /// Syncs `target` if it is on a mounted volume, and returns `None` if it is on the root volume. The root keeps the
    /// sync faults of all volumes.
    pub(super) fn sync_mounted(&mut self, target: &SyncTarget) -> Option<DiskResult<()>> {
        let at = match target {
            SyncTarget::File(file) => self.position_of(*file),
            SyncTarget::Path(path) => self.position_at(path),
        }?;
        let volume = &mut self.mounts[at].1;
        volume.failing_sync = self.failing_sync.take();
        let result = volume.sync(target);
        self.failing_sync = volume.failing_sync.take();
        self.failed_syncs.append(&mut volume.failed_syncs);
        Some(result)
    }

    pub(super) fn volumes(&self) -> impl Iterator<Item = &Self> {
        std::iter::once(self).chain(self.mounts.iter().map(|(_, volume)| volume))
    }

    pub(super) fn mounted(&mut self) -> impl Iterator<Item = &mut Self> {
        self.mounts.iter_mut().map(|(_, volume)| volume)
    }

    pub(super) fn contents(&self) -> impl Iterator<Item = (&str, &Content)> {
        self.volumes().flat_map(|it| it.names.iter().map(|(path, file)| (path.as_str(), &it.files[file].content)))
    }

    pub(super) fn volume_at(&self, path: &str) -> &Self {
        self.position_at(path).map_or(self, |at| &self.mounts[at].1)
    }

    pub(super) fn volume_at_mut(&mut self, path: &str) -> &mut Self {
        self.volume_mut(self.position_at(path))
    }

    pub(super) fn volume_of(&self, file: FileId) -> &Self {
        self.position_of(file).map_or(self, |at| &self.mounts[at].1)
    }

    pub(super) fn volume_of_mut(&mut self, file: FileId) -> &mut Self {
        self.volume_mut(self.position_of(file))
    }

    fn volume_mut(&mut self, at: Option<usize>) -> &mut Self {
        match at {
            Some(at) => &mut self.mounts[at].1,
            None => self,
        }
    }

    fn position_at(&self, path: &str) -> Option<usize> {
        self.mounts.iter().position(|(mount, _)| mount == mount_of(path))
    }

    fn position_of(&self, file: FileId) -> Option<usize> {
        ((file.0 >> VOLUME_SHIFT) as usize).checked_sub(1).filter(|at| *at < self.mounts.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{Disk, DiskError};

    #[test]
    fn volumes_fail_fill_and_sync_independently() {
        let mut disk = MemDisk::new();
        disk.mount_empty("@2/");
        let [first, second] = ["a/f", "@2/a/f"].map(|path| disk.open(path).unwrap());
        disk.append(second, &[b"two"]).unwrap();
        disk.sync(&SyncTarget::Path("a/f".into())).unwrap();
        assert!(disk.durable("a/f").is_some() && disk.durable("@2/a/f").is_none());
        assert_eq!((disk.list("").unwrap(), disk.list("@2/").unwrap()), (vec!["a".into()], vec!["a".into()]));
        assert!(disk.rename("a", "@2/b").is_err());

        disk.set_volume_full("@2/", true);
        assert_eq!((disk.append(first, &[b"x"]), disk.append(second, &[b"x"])), (Ok(0), Err(DiskError::Full)));
        assert_eq!(disk.volume_bytes_at("@2/").map(|(_, usable)| usable), Some(0));
        disk.set_volume_failed("@2/", true);
        assert!(disk.sync(&SyncTarget::File(second)).is_err() && disk.sync(&SyncTarget::File(first)).is_ok());

        disk.mount_empty("");
        assert_eq!(disk.image(), [("@2/a/f".into(), "two".into())]);
    }
}
