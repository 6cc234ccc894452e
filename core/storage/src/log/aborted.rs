//! The `.txnindex` file: the transactions whose abort marker is in this segment (`TransactionIndex`, `AbortedTxn`).
//! `read_committed` consumers receive these entries and skip the aborted records. The file exists only if it has
//! entries.

use crate::{
    disk::{Disk, DiskError, DiskResult},
    disposal::{remove_file, write_file},
};

const VERSION: i16 = 0;
const LEN: usize = 34;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbortedTxn {
    pub producer_id: i64,
    /// Offset of the transaction's first record in this partition.
    pub first_offset: i64,
    /// The offset of the transaction's abort marker in this partition.
    pub last_offset: i64,
    /// The partition's last stable offset just after this transaction's abort marker was appended. Every transaction
    /// that aborts later starts at or after this offset. So a search for aborted transactions below this offset need
    /// not read later index entries.
    pub last_stable_offset: i64,
}

impl AbortedTxn {
    /// Decodes a transaction index, up to its first invalid entry.
    pub fn decode_all(bytes: &[u8]) -> impl Iterator<Item = Self> {
        bytes.as_chunks().0.iter().map_while(Self::decode)
    }

    fn encode(&self) -> [u8; LEN] {
        let mut bytes = [0; LEN];
        bytes[..2].copy_from_slice(&VERSION.to_be_bytes());
        let numbers = [self.producer_id, self.first_offset, self.last_offset, self.last_stable_offset];
        for (place, number) in bytes[2..].as_chunks_mut().0.iter_mut().zip(numbers) {
            *place = number.to_be_bytes();
        }
        bytes
    }

    fn decode(bytes: &[u8; LEN]) -> Option<Self> {
        let (version, numbers) = bytes.split_first_chunk::<2>()?;
        let mut numbers = numbers.as_chunks().0.iter().map(|&number| i64::from_be_bytes(number));
        let mut next = || numbers.next();
        let read =
            Self { producer_id: next()?, first_offset: next()?, last_offset: next()?, last_stable_offset: next()? };
        (i16::from_be_bytes(*version) == VERSION && read.first_offset < read.last_offset).then_some(read)
    }
}

/// The transactions whose abort marker is in one log segment, ordered by the offset of that marker.
#[derive(Clone, Debug, Default)]
pub(super) struct AbortedTxns {
    path: String,
    entries: Vec<AbortedTxn>,
    /// The number of `entries` already written to the `.txnindex` file, or `usize::MAX` if the file must be rewritten
    /// in full.
    written: usize,
    pub(super) synced: bool,
}

impl AbortedTxns {
    /// Loads a segment's transaction index from the `.txnindex` file at `path`. Ignores everything from the first
    /// invalid entry onwards. Returns an empty index if the file does not exist.
    pub(super) fn open(disk: &dyn Disk, path: String) -> DiskResult<Self> {
        let bytes = match disk.read(&path) {
            Err(DiskError::NotFound(_)) => return Ok(Self { path, ..Self::default() }),
            bytes => bytes?,
        };
        let entries: Vec<AbortedTxn> = AbortedTxn::decode_all(&bytes).collect();
        // A truncated or corrupt file is rewritten in full by the next write.
        let written = if entries.len() * LEN == bytes.len() { entries.len() } else { usize::MAX };
        Ok(Self { path, entries, written, synced: false })
    }

    pub(super) fn entries(&self) -> &[AbortedTxn] {
        &self.entries
    }

    /// Whether the file has invalid contents, which may have replaced some entries.
    pub(super) fn is_damaged(&self) -> bool {
        self.written == usize::MAX
    }

    /// Returns the aborted transactions of this segment whose abort marker is at or after `offset`.
    pub(super) fn ending_from(&self, offset: i64) -> &[AbortedTxn] {
        &self.entries[self.entries.partition_point(|aborted| aborted.last_offset < offset)..]
    }

    /// Drops the entries that are not `valid`. The next write replaces the file.
    pub(super) fn retain(&mut self, valid: impl Fn(&AbortedTxn) -> bool) {
        self.entries.retain(valid);
        self.written = usize::MAX;
    }

    /// Continues the index at `path`, which is an exact copy of its file.
    pub(super) fn relocate(&mut self, path: String) {
        self.path = path;
    }

    pub(super) fn to_bytes(&self) -> bytes::Bytes {
        self.entries.iter().flat_map(AbortedTxn::encode).collect()
    }

    pub(super) fn path(&self) -> &str {
        &self.path
    }

    /// Adds an aborted transaction to the segment's `.txnindex` file. A failed write is ignored, and the entry stays in
    /// memory. It reaches the file with the next entry, or when the index is rebuilt.
    pub(super) fn push(&mut self, disk: &mut dyn Disk, aborted: AbortedTxn) {
        self.entries.push(aborted);
        let _ = self.write(disk);
    }

    /// Brings the `.txnindex` file up to date with the in-memory entries, by appending the new ones or rewriting the
    /// file.
    pub(super) fn write(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if self.written == self.entries.len() {
            return Ok(());
        }
        let bytes = |entries: &[AbortedTxn]| entries.iter().flat_map(AbortedTxn::encode).collect::<Vec<u8>>();
        self.synced = false;
        match self.entries.get(self.written..).filter(|_| self.written > 0) {
            Some(new) => {
                let file = disk.open(&self.path)?;
                let appended = disk.append(file, &[&bytes(new)]);
                disk.close(file);
                appended?;
            }
            None if self.entries.is_empty() => remove_file(disk, &self.path)?,
            None => write_file(disk, &self.path, &bytes(&self.entries), false)?,
        }
        self.written = self.entries.len();
        Ok(())
    }

    /// Replaces the aborted transactions whose marker is at or after offset `from` with the entries in `anew`, and
    /// updates the `.txnindex` file.
    pub(super) fn replace_from(&mut self, disk: &mut dyn Disk, from: i64, anew: &[AbortedTxn]) -> DiskResult<()> {
        let keep = self.entries.partition_point(|aborted| aborted.last_offset < from);
        if self.entries[keep..] != *anew {
            self.entries.truncate(keep);
            self.entries.extend_from_slice(anew);
            self.written = if self.written == 0 { 0 } else { usize::MAX };
        }
        self.write(disk)
    }
}
