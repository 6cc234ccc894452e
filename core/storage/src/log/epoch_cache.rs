//! The `leader-epoch-checkpoint` file: the start offset of each leader epoch (KIP-101, `LeaderEpochFileCache`).
//!
//! Followers use it to find their truncation point: two logs agree up to the end of the last epoch that they share.

use std::fmt::Write;

use crate::{
    disk::{Disk, DiskResult},
    disposal::{remove_file, write_file},
};

/// The value that stands for an unknown leader epoch in the Kafka protocol.
const NO_EPOCH: i32 = -1;

/// A log's leader epochs, each with the offset at which it starts, in increasing order. They are persisted in the
/// `leader-epoch-checkpoint` file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EpochCache {
    path: String,
    entries: Vec<(i32, i64)>,
    /// Whether the `leader-epoch-checkpoint` file has been written since the log's last flush, so that the next flush
    /// must sync it.
    pub(super) dirty: bool,
    /// Whether changes to the cache are kept only in memory, without writing `leader-epoch-checkpoint`. This is the
    /// case while the log has no files yet.
    in_memory: bool,
    /// Whether the `leader-epoch-checkpoint` file is out of date because a write failed, for example on a full disk. If
    /// so, the file is written before the next append to the log.
    deferred: bool,
    /// Whether a power loss must leave a complete file, because the local segments lack some of its epochs.
    pub(super) is_durable: bool,
}

impl EpochCache {
    /// Continues the cache in the log directory `dir`, which has an unsynced copy of its file.
    pub(super) fn relocate(&mut self, dir: &str) {
        self.path = Self::new(dir).path;
        self.dirty = true;
    }

    pub(super) fn new(dir: &str) -> Self {
        Self { path: format!("{dir}/leader-epoch-checkpoint"), ..Self::default() }
    }

    /// Switches this cache to in-memory mode, for a log that has no files yet. Changes are not persisted until
    /// [`Self::write`] is called.
    pub(super) fn in_memory(self) -> Self {
        Self { in_memory: true, ..self }
    }

    /// Writes the cached epochs, if any, to `leader-epoch-checkpoint`. From now on, changes are written to that file
    /// too, instead of being kept only in memory. Called when the log's files are first created.
    pub(super) fn write(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if !self.entries.is_empty() {
            write_file(disk, &self.path, format(&self.entries).as_bytes(), false)?;
            self.dirty = true;
        }
        self.in_memory = false;
        Ok(())
    }

    /// Loads the cache's entries from the `leader-epoch-checkpoint` file, and returns whether that succeeded. If the
    /// file is missing or corrupt, the cache is unchanged.
    pub(super) fn load(&mut self, disk: &dyn Disk) -> bool {
        let Ok(bytes) = disk.read(&self.path) else { return false };
        match parse(&bytes) {
            Some(entries) => {
                self.entries = entries;
                true
            }
            None => false,
        }
    }

    pub(crate) fn path(&self) -> &str {
        &self.path
    }

    /// Returns each leader epoch of the log as (epoch, start offset), oldest first.
    pub fn entries(&self) -> &[(i32, i64)] {
        &self.entries
    }

    pub(crate) fn last_epoch(&self) -> Option<i32> {
        self.entries.last().map(|&(epoch, _)| epoch)
    }

    /// Returns the leader epoch in which the record at `offset` was written, or `None` if the offset precedes all known
    /// epochs.
    pub fn epoch_at(&self, offset: i64) -> Option<i32> {
        let at = self.entries.partition_point(|&(_, start)| start <= offset);
        Some(self.entries[at.checked_sub(1)?].0)
    }

    /// Whether the cache lacks `epoch`, the leader epoch of the record at `offset`, or has another one for it.
    pub(super) fn contradicts(&self, epoch: i32, offset: i64) -> bool {
        // The epochs before the log start offset have been removed on purpose.
        let is_deleted = self.entries.first().is_some_and(|&(_, start)| offset < start);
        epoch >= 0 && !is_deleted && self.epoch_at(offset) != Some(epoch)
    }

    /// Returns the leader epochs of the offsets `from..to`, with the first of those offsets that each has.
    pub(super) fn between(&self, from: i64, to: i64) -> Vec<(i32, i64)> {
        let first = self.entries.partition_point(|&(_, start)| start <= from).saturating_sub(1);
        let within = self.entries[first..].iter().filter(|(_, start)| *start < to);
        within.map(|&(epoch, start)| (epoch, start.max(from))).collect()
    }

    /// Records that leader epoch `epoch` starts at offset `start`. First removes every entry whose epoch or start
    /// offset is the same or higher.
    ///
    /// Does nothing if `epoch` is negative, or if it is already the latest epoch and starts at or before `start`.
    pub(super) fn assign(&mut self, disk: &mut dyn Disk, epoch: i32, start: i64) -> DiskResult<()> {
        if epoch < 0 || self.entries.last().is_some_and(|&(last, from)| last == epoch && start >= from) {
            return Ok(());
        }
        let mut entries = self.entries.clone();
        entries.retain(|&(e, s)| e < epoch && s < start);
        entries.push((epoch, start));
        self.store(disk, entries)
    }

    /// Records that a newly elected leader's `epoch` starts at offset `start`. Unlike [`Self::assign`], this succeeds
    /// on a full disk, because the leader must still serve reads. The checkpoint file is then written before the next
    /// append.
    pub(super) fn announce(&mut self, disk: &mut dyn Disk, epoch: i32, start: i64) -> DiskResult<()> {
        self.change_or_defer(|epochs| epochs.assign(disk, epoch, start))
    }

    /// Writes the checkpoint file if an earlier change could not be written because the disk was full. Otherwise does
    /// nothing.
    pub(super) fn write_deferred(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if self.deferred { self.store(disk, self.entries.clone()) } else { Ok(()) }
    }

    /// Runs `change`, an update of the epoch cache. If a transient disk error such as a full disk occurs, applies the
    /// update in memory only, and postpones writing the checkpoint file until just before the next append.
    ///
    /// `change` must affect only epochs at the log end. That makes an outdated file harmless after a crash, because
    /// recovery drops epochs that start at or after the log end offset.
    fn change_or_defer(&mut self, mut change: impl FnMut(&mut Self) -> DiskResult<()>) -> DiskResult<()> {
        match change(self) {
            Err(error) if error.is_transient() => {
                self.in_memory = true;
                let result = change(self);
                self.in_memory = false;
                self.deferred = true;
                result
            }
            result => result,
        }
    }

    /// Corrects the epoch cache during log recovery, so that it maps `offset` to `epoch`, the leader epoch of the batch
    /// found there. Conflicting entries are removed.
    ///
    /// The log takes precedence, because a crash can leave the checkpoint file older or newer than the log.
    pub(super) fn correct(&mut self, disk: &mut dyn Disk, epoch: i32, offset: i64) -> DiskResult<()> {
        if epoch < 0 || self.epoch_at(offset) == Some(epoch) {
            return Ok(());
        }
        let mut entries = self.entries.clone();
        entries.retain(|&(e, start)| e <= epoch && start < offset);
        if entries.last().is_none_or(|&(last, _)| last != epoch) {
            entries.push((epoch, offset));
        }
        self.store(disk, entries)
    }

    /// Returns the largest known epoch not above `epoch`, and its end offset. An epoch ends where the next one starts,
    /// and the latest ends at `log_end_offset`.
    ///
    /// If `epoch` precedes all known epochs, returns `epoch` itself and the first start offset. Returns `None` if
    /// `epoch` is -1 or above all known epochs, or if the cache is empty.
    pub(crate) fn end_offset_for(&self, epoch: i32, log_end_offset: i64) -> Option<(i32, i64)> {
        let last = self.last_epoch()?;
        if epoch == last {
            return Some((epoch, log_end_offset));
        }
        if epoch > last || epoch == NO_EPOCH {
            return None;
        }
        let at = self.entries.partition_point(|&(e, _)| e <= epoch);
        let (_, end) = self.entries[at];
        Some((if at == 0 { epoch } else { self.entries[at - 1].0 }, end))
    }

    /// Removes the leader epochs that start at or after offset `end`. Call this after truncating the log to `end`.
    pub(super) fn truncate_from_end(&mut self, disk: &mut dyn Disk, end: i64) -> DiskResult<()> {
        if self.entries.last().is_none_or(|&(_, start)| start < end) {
            return Ok(());
        }
        let entries: Vec<_> = self.entries.iter().copied().filter(|&(_, start)| start < end).collect();
        self.change_or_defer(|epochs| epochs.store(disk, entries.clone()))
    }

    /// Updates the cache after the log start offset has advanced to `start`. Removes the epochs that end at or before
    /// `start`, and makes the epoch that contains `start` begin there.
    pub(super) fn truncate_from_start(&mut self, disk: &mut dyn Disk, start: i64) -> DiskResult<()> {
        let at = self.entries.partition_point(|&(_, from)| from <= start);
        if at == 0 || (at == 1 && self.entries[0].1 == start) {
            return Ok(());
        }
        let mut entries = self.entries[at - 1..].to_vec();
        entries[0].1 = start;
        self.store(disk, entries)
    }

    /// Like [`Self::truncate_from_start`], once the segments before `start` are deleted.
    ///
    /// With safeguards, a file with an earlier start would show them as lost. On a full disk it is therefore removed
    /// until the next append, and recovery would rebuild it.
    pub(super) fn follow_deletion(&mut self, disk: &mut dyn Disk, start: i64) -> DiskResult<()> {
        match self.truncate_from_start(disk, start) {
            Err(error) if error.is_transient() && disk.has_safeguards() && !self.is_durable => {
                remove_file(disk, &self.path)?;
                self.change_or_defer(|epochs| epochs.truncate_from_start(disk, start))
            }
            result => result,
        }
    }

    pub(super) fn clear(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if self.entries.is_empty() { Ok(()) } else { self.store(disk, Vec::new()) }
    }

    pub(super) fn store(&mut self, disk: &mut dyn Disk, entries: Vec<(i32, i64)>) -> DiskResult<()> {
        if !self.in_memory {
            if self.is_durable && disk.has_safeguards() && first_offset(&entries) > first_offset(&self.entries) {
                let dir = self.path.rsplit_once('/').map_or("", |(dir, _)| dir);
                super::tier::write_marker(disk, dir, &entries)?;
            }
            write_file(disk, &self.path, format(&entries).as_bytes(), self.is_durable)?;
            self.dirty = true;
            self.deferred = false;
        }
        self.entries = entries;
        Ok(())
    }
}

pub(super) fn first_offset(entries: &[(i32, i64)]) -> Option<i64> {
    entries.first().map(|(_, start)| *start)
}

/// Returns the text of a `leader-epoch-checkpoint` file with these `entries`. It has a line with the version 0, a line
/// with the entry count, and then one line per entry with the epoch and its start offset.
pub(super) fn format(entries: &[(i32, i64)]) -> String {
    let mut text = format!("0\n{}\n", entries.len());
    for (epoch, start) in entries {
        writeln!(text, "{epoch} {start}").expect("writing to a string");
    }
    text
}

pub(super) fn parse(bytes: &[u8]) -> Option<Vec<(i32, i64)>> {
    // Without its last line break, the file may end within an offset.
    let mut lines = std::str::from_utf8(bytes).ok().filter(|text| text.ends_with('\n'))?.lines();
    if lines.next()? != "0" {
        return None;
    }
    let count: usize = lines.next()?.parse().ok()?;
    let entries: Vec<(i32, i64)> = lines
        .map(|line| {
            let (epoch, start) = line.split_once(' ')?;
            Some((epoch.parse().ok()?, start.parse().ok()?))
        })
        .collect::<Option<_>>()?;
    let growing = entries.windows(2).all(|w| w[0].0 < w[1].0 && w[0].1 <= w[1].1);
    (entries.len() == count && growing).then_some(entries)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::MemDisk;

    fn cache(entries: &[(i32, i64)]) -> (MemDisk, EpochCache) {
        let mut disk = MemDisk::new();
        let mut cache = EpochCache::new("t-0");
        for &(epoch, start) in entries {
            cache.assign(&mut disk, epoch, start).unwrap();
        }
        (disk, cache)
    }

    #[test]
    fn the_file_is_kafkas() {
        let (disk, cache) = cache(&[(0, 0), (3, 17)]);
        assert_eq!(disk.read("t-0/leader-epoch-checkpoint").unwrap(), "0\n2\n0 0\n3 17\n");
        let mut again = EpochCache::new("t-0");
        assert!(again.load(&disk));
        assert_eq!(again.entries(), cache.entries());
    }

    #[test]
    fn end_offsets_follow_the_rules_of_kip_101() {
        let (_, cache) = cache(&[(2, 10), (4, 20), (7, 30)]);
        assert_eq!(cache.end_offset_for(7, 35), Some((7, 35)));
        assert_eq!(cache.end_offset_for(8, 35), None);
        assert_eq!(cache.end_offset_for(6, 35), Some((4, 30)));
        assert_eq!(cache.end_offset_for(4, 35), Some((4, 30)));
        assert_eq!(cache.end_offset_for(3, 35), Some((2, 20)));
        assert_eq!(cache.end_offset_for(1, 35), Some((1, 10)));
        assert_eq!(EpochCache::new("t-0").end_offset_for(0, 0), None);
    }

    #[test]
    fn assigning_removes_what_contradicts() {
        let (mut disk, mut cache) = cache(&[(2, 10), (4, 20), (7, 30)]);
        cache.assign(&mut disk, 8, 20).unwrap();
        assert_eq!(cache.entries(), [(2, 10), (8, 20)]);
        cache.assign(&mut disk, 8, 25).unwrap();
        assert_eq!(cache.entries(), [(2, 10), (8, 20)]);
    }

    #[test]
    fn cutting_either_end() {
        let (mut disk, mut cache) = cache(&[(2, 10), (4, 20), (7, 30)]);
        cache.truncate_from_start(&mut disk, 25).unwrap();
        assert_eq!(cache.entries(), [(4, 25), (7, 30)]);
        cache.truncate_from_end(&mut disk, 30).unwrap();
        assert_eq!(cache.entries(), [(4, 25)]);
        assert_eq!((cache.epoch_at(24), cache.epoch_at(25)), (None, Some(4)));
    }
}
