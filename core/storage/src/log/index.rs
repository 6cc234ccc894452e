//! A file of sorted, fixed-size entries: the common part of the offset index and the time index.
//!
//! New entries are buffered in memory and written in bulk. Entries lost in a crash are rebuilt from the
//! segment, so an append never waits for an index or fails because of one. The first entry of each page stays in
//! memory, so a search reads one page.

use std::ops::Range;

use bytes::Bytes;

use crate::{
    disk::{Disk, DiskError, DiskResult, FileId},
    disposal::truncate_index,
};

/// A fixed-size entry of a segment's offset index or time index, with its encoding in the index file.
pub(super) trait Entry: Copy + std::fmt::Debug {
    const LEN: usize;
    fn encode(&self, out: &mut Vec<u8>);
    /// Decodes an entry from exactly [`Self::LEN`] bytes.
    fn decode(bytes: &[u8]) -> Self;
}

/// The number of index entries that are buffered in memory before they are written to the index file together.
const BUFFERED_MAX: usize = 512;
/// The number of index entries that a search reads together. Copying more would cost as much as the system call.
const PAGE: usize = 128;

#[derive(Clone, Debug)]
pub(super) struct Index<E> {
    path: String,
    file: FileId,
    written: usize,
    pending: Vec<E>,
    last: Option<E>,
    /// The first entry of each page. It is empty for a file that has not been [loaded](Self::load). A search never adds
    /// to it, because views search too, and must not change the disk calls that a recording counts.
    page_starts: Vec<E>,
}

impl<E: Entry> Index<E> {
    /// Opens or creates the index at `path`, truncating a partial last entry.
    pub(super) fn open(disk: &mut dyn Disk, path: String) -> DiskResult<Self> {
        let file = disk.open(&path)?;
        let len = disk.len(file)?;
        let written = len as usize / E::LEN;
        if !len.is_multiple_of(E::LEN as u64) {
            truncate_index(disk, &path, file, (written * E::LEN) as u64)?;
        }
        let mut index = Self { path, file, written, ..Self::without_file() };
        index.last = if written == 0 { None } else { Some(index.get(disk, written - 1)?) };
        Ok(index)
    }

    pub(super) fn without_file() -> Self {
        Self {
            path: String::new(),
            file: FileId::NONE,
            written: 0,
            pending: Vec::new(),
            last: None,
            page_starts: Vec::new(),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.written + self.pending.len()
    }

    pub(super) fn bytes(&self) -> usize {
        self.len() * E::LEN
    }

    pub(super) fn last(&self) -> Option<E> {
        self.last
    }

    pub(super) fn file(&self) -> FileId {
        self.file
    }

    /// Continues the index in `file` at `path`, which is an exact copy of its file.
    pub(super) fn relocate(&mut self, path: String, file: FileId) {
        self.path = path;
        self.file = file;
    }

    pub(super) fn push(&mut self, disk: &mut dyn Disk, entry: E) {
        if self.len() == self.page_starts.len() * PAGE {
            self.page_starts.push(entry);
        }
        self.pending.push(entry);
        self.last = Some(entry);
        if self.pending.len() >= BUFFERED_MAX {
            // If the disk is full, the entries stay in memory, where lookups still find them, and the write is retried
            // later.
            let _ = self.write(disk);
        }
    }

    /// Appends the index entries that are buffered in memory to the index file, without syncing it. On failure they
    /// stay buffered.
    pub(super) fn write(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if self.pending.is_empty() {
            return Ok(());
        }
        let mut page = Vec::with_capacity(self.pending.len() * E::LEN);
        self.pending.iter().for_each(|entry| entry.encode(&mut page));
        disk.append(self.file, &[&page])?;
        self.written += self.pending.len();
        self.pending.clear();
        Ok(())
    }

    pub(super) fn get(&self, disk: &dyn Disk, at: usize) -> DiskResult<E> {
        if let Some(entry) = at.checked_sub(self.written).and_then(|i| self.pending.get(i)) {
            return Ok(*entry);
        }
        Ok(E::decode(&self.read(disk, at..at + 1)?))
    }

    /// Returns the bytes of the written `entries`.
    fn read(&self, disk: &dyn Disk, entries: Range<usize>) -> DiskResult<Bytes> {
        let len = entries.len() * E::LEN;
        let bytes = disk.read_at(self.file, (entries.start * E::LEN) as u64, len)?;
        if bytes.len() != len {
            return Err(DiskError::Damaged(format!("{} was truncated unexpectedly", self.path)));
        }
        Ok(bytes)
    }

    /// Binary-searches the index, and returns the number of leading entries for which `before` is true. `before` must
    /// be true for a prefix of the entries and false for the rest.
    pub(super) fn partition_point(&self, disk: &dyn Disk, before: impl Fn(&E) -> bool) -> DiskResult<usize> {
        Ok(self.search(disk, &before)?.0)
    }

    /// Returns the last index entry for which `before` is true, or `None` if there is none. `before` must be true for a
    /// prefix of the entries and false for the rest.
    pub(super) fn last_before(&self, disk: &dyn Disk, before: impl Fn(&E) -> bool) -> DiskResult<Option<E>> {
        match self.search(disk, &before)? {
            (count @ 1.., _) if !disk.reads_index_pages() => self.get(disk, count - 1).map(Some),
            (_, last) => Ok(last),
        }
    }

    /// Returns the number of leading entries for which `before` is true, and the last of them.
    fn search(&self, disk: &dyn Disk, before: &dyn Fn(&E) -> bool) -> DiskResult<(usize, Option<E>)> {
        if self.last.is_none_or(|last| before(&last)) {
            return Ok((self.len(), self.last));
        }
        if self.page_starts.is_empty() || !disk.reads_index_pages() {
            return bisect(0..self.len(), &|at| self.get(disk, at), before);
        }

        let Some(page) = self.page_starts.partition_point(before).checked_sub(1) else { return Ok((0, None)) };
        let start = page * PAGE;
        let end = self.len().min(start + PAGE);
        let bytes = if start < self.written { self.read(disk, start..end.min(self.written))? } else { Bytes::new() };

        let get = |at: usize| match at.checked_sub(self.written) {
            Some(pending) => Ok(self.pending[pending]),
            None => Ok(E::decode(&bytes[(at - start) * E::LEN..][..E::LEN])),
        };
        bisect(start..end, &get, before)
    }

    /// Truncates the index to its first `len` entries, in memory and in the index file.
    pub(super) fn truncate(&mut self, disk: &mut dyn Disk, len: usize) -> DiskResult<()> {
        if len >= self.len() {
            return Ok(());
        }
        if len < self.written {
            truncate_index(disk, &self.path, self.file, (len * E::LEN) as u64)?;
            self.written = len;
            self.pending.clear();
        } else {
            self.pending.truncate(len - self.written);
        }
        self.page_starts.truncate(len.div_ceil(PAGE));
        self.last = if len == 0 { None } else { Some(self.get(disk, len - 1)?) };
        Ok(())
    }

    /// Returns the contents that the file has once all entries are written.
    pub(super) fn to_bytes(&self, disk: &dyn Disk) -> DiskResult<Bytes> {
        let mut bytes = disk.read_at(self.file, 0, self.written * E::LEN)?.to_vec();
        self.pending.iter().for_each(|entry| entry.encode(&mut bytes));
        Ok(bytes.into())
    }

    /// Returns all entries of a file that was just opened, and keeps the first of each page.
    pub(super) fn load(&mut self, disk: &dyn Disk) -> DiskResult<Vec<E>> {
        let entries = self.entries(disk)?;
        self.page_starts = entries.iter().step_by(PAGE).copied().collect();
        Ok(entries)
    }

    /// All entries, in order.
    pub(super) fn entries(&self, disk: &dyn Disk) -> DiskResult<Vec<E>> {
        let bytes = disk.read_at(self.file, 0, self.written * E::LEN)?;
        Ok(bytes.chunks_exact(E::LEN).map(E::decode).chain(self.pending.iter().copied()).collect())
    }
}

/// Returns the first index in `range` whose entry is not `before`, and the preceding entry if that is in the range.
fn bisect<E>(
    mut range: Range<usize>,
    get: &dyn Fn(usize) -> DiskResult<E>,
    before: &dyn Fn(&E) -> bool,
) -> DiskResult<(usize, Option<E>)> {
    let mut last = None;
    while !range.is_empty() {
        let middle = range.start + range.len() / 2;
        let entry = get(middle)?;
        if before(&entry) {
            range.start = middle + 1;
            last = Some(entry);
        } else {
            range.end = middle;
        }
    }
    Ok((range.start, last))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        disk::MemDisk,
        log::offset_index::{OffsetEntry, OffsetIndex},
    };

    fn assert_agrees_with_scan(index: &OffsetIndex, disk: &MemDisk) {
        let entries = index.entries(disk).unwrap();
        for offset in 0..entries.last().map_or(0, |last| last.last_offset) + 2 {
            let before = |entry: &OffsetEntry| entry.last_offset < offset;
            let count = entries.partition_point(before);
            assert_eq!(index.partition_point(disk, before), Ok(count));
            assert_eq!(index.last_before(disk, before), Ok(entries[..count].last().copied()));
        }
    }

    #[test]
    fn a_search_by_pages_agrees_with_a_scan() {
        let disk = &mut MemDisk::new();
        let open = |disk: &mut MemDisk| OffsetIndex::open(disk, "t-0/00000000000000000000.index".into()).unwrap();
        let mut index = open(disk);
        let mut next = 1;
        for (added, kept) in [(1300, 2 * PAGE), (100, 700), (900, PAGE + 1), (600, 0), (3, 1)] {
            for _ in 0..added {
                index.push(disk, OffsetEntry { last_offset: next, position: next });
                next += 1;
            }
            assert_agrees_with_scan(&index, disk);

            index.write(disk).unwrap();
            index = open(disk);
            assert_agrees_with_scan(&index, disk);

            index.load(disk).unwrap();
            index.truncate(disk, kept).unwrap();
            assert_agrees_with_scan(&index, disk);
        }
    }
}
