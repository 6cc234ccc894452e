//! A file of sorted, fixed-size entries: the common part of the offset index and the time index.
//!
//! New entries are buffered in memory and written a page at a time. Entries lost in a crash are rebuilt from the
//! segment, so an append never waits for an index or fails because of one.

use crate::{
    disk::{Disk, DiskResult, FileId},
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
const PAGE: usize = 512;

#[derive(Clone, Debug)]
pub(super) struct Index<E> {
    path: String,
    file: FileId,
    written: usize,
    pending: Vec<E>,
    last: Option<E>,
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
        Self { path: String::new(), file: FileId::NONE, written: 0, pending: Vec::new(), last: None }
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
        self.pending.push(entry);
        self.last = Some(entry);
        if self.pending.len() >= PAGE {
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
        let bytes = disk.read_at(self.file, (at * E::LEN) as u64, E::LEN)?;
        if bytes.len() != E::LEN {
            return Err(crate::disk::DiskError::Damaged(format!("{} was truncated unexpectedly", self.path)));
        }
        Ok(E::decode(&bytes))
    }

    /// Binary-searches the index, and returns the number of leading entries for which `before` is true. `before` must
    /// be true for a prefix of the entries and false for the rest.
    pub(super) fn partition_point(&self, disk: &dyn Disk, before: impl Fn(&E) -> bool) -> DiskResult<usize> {
        if self.last.is_none_or(|last| before(&last)) {
            return Ok(self.len());
        }
        let mut low = 0;
        let mut high = self.len();
        while low < high {
            let middle = low + (high - low) / 2;
            if before(&self.get(disk, middle)?) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        Ok(low)
    }

    /// Returns the last index entry for which `before` is true, or `None` if there is none. `before` must be true for a
    /// prefix of the entries and false for the rest.
    pub(super) fn last_before(&self, disk: &dyn Disk, before: impl Fn(&E) -> bool) -> DiskResult<Option<E>> {
        match self.partition_point(disk, before)? {
            0 => Ok(None),
            n => self.get(disk, n - 1).map(Some),
        }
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
        self.last = if len == 0 { None } else { Some(self.get(disk, len - 1)?) };
        Ok(())
    }

    /// Returns the contents that the file has once all entries are written.
    pub(super) fn to_bytes(&self, disk: &dyn Disk) -> DiskResult<bytes::Bytes> {
        let mut bytes = disk.read_at(self.file, 0, self.written * E::LEN)?.to_vec();
        self.pending.iter().for_each(|entry| entry.encode(&mut bytes));
        Ok(bytes.into())
    }

    /// All entries, in order.
    pub(super) fn entries(&self, disk: &dyn Disk) -> DiskResult<Vec<E>> {
        let bytes = disk.read_at(self.file, 0, self.written * E::LEN)?;
        Ok(bytes.chunks_exact(E::LEN).map(E::decode).chain(self.pending.iter().copied()).collect())
    }
}
