//! The disk as logic sees it: a page cache that is readable at once, and durability that is asked for.

mod mem;
pub mod suite;

pub use self::mem::MemDisk;
pub use lab_common::part::{FileId, FileSlice, Part};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use thiserror::Error;

/// What [`crate::seam::Output::Sync`] makes durable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SyncTarget {
    /// The bytes of an open file.
    File(FileId),
    /// A file written by [`Disk::replace`] and its name: file, then directory.
    Path(String),
}

/// What a disk refuses. It is part of a recording, so it is data.
#[derive(Clone, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum DiskError {
    #[error("no such file: {0}")]
    NotFound(String),
    #[error("the disk is full")]
    Full,
    #[error("too many files are open")]
    TooManyOpenFiles,
    #[error("disk failure: {0}")]
    Broken(String),
}

impl DiskError {
    /// Nothing is broken: what is refused now may be done later.
    pub fn may_pass(&self) -> bool {
        matches!(self, Self::Full | Self::TooManyOpenFiles)
    }
}

pub type DiskResult<T> = Result<T, DiskError>;

/// Paths are relative, `/`-separated and never contain `..`. What was written is readable at once. A process crash
/// loses nothing that was written; a power loss drops or tears what was not synced.
pub trait Disk {
    /// Opens a file for reading and appending; creates it (and its directories) when missing.
    fn open(&mut self, path: &str) -> DiskResult<FileId>;
    fn close(&mut self, file: FileId);
    fn len(&self, file: FileId) -> DiskResult<u64>;
    /// Appends the parts as one write and returns the position where it starts. A failed append leaves the length as it was.
    fn append(&mut self, file: FileId, parts: &[&[u8]]) -> DiskResult<u64>;
    /// Up to `len` bytes from `position`; fewer at the end of the file.
    fn read_at(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes>;
    /// Shortens the file and begins a new generation. After a power loss the old bytes may be back, but not beside a file that was
    /// made later: logs count on a file system that journals both in their order, as Kafka's do.
    fn truncate(&mut self, file: FileId, len: u64) -> DiskResult<()>;
    /// Makes the file `len` long, with zeros behind what is written; 0 takes them away. They count for nothing while it is open,
    /// and are part of it for whoever opens it after a crash. A disk that gains nothing by it does nothing.
    fn preallocate(&mut self, _file: FileId, _len: u64) -> DiskResult<()> {
        Ok(())
    }
    fn generation(&self, file: FileId) -> u32;
    /// Returns when the file was created or last written, in Unix milliseconds. Renames and restarts preserve this time.
    /// `None` if the disk keeps no times or cannot read this one.
    fn modified_ms(&self, _file: FileId) -> Option<i64> {
        None
    }
    /// Sets the modification time. If that fails, the file keeps the time of its last write.
    fn set_modified_ms(&mut self, _file: FileId, _ms: i64) {}
    /// Whole content of a small file.
    fn read(&self, path: &str) -> DiskResult<Bytes>;
    /// Replaces a small file in one step (write aside, rename). With `durable`, the bytes reach the platter before the
    /// rename does, so that after a power loss the file is either old or new; the rename itself needs a `Sync`.
    fn replace(&mut self, path: &str, bytes: &[u8], durable: bool) -> DiskResult<()>;
    fn rename(&mut self, from: &str, to: &str) -> DiskResult<()>;
    /// Removes a file or a directory with all in it. Missing is fine.
    fn remove(&mut self, path: &str) -> DiskResult<()>;
    /// Names (not paths) directly in `dir`, sorted; empty when it does not exist. A directory exists as long as a file
    /// lies in it or below: an empty one is listed by no disk.
    fn list(&self, dir: &str) -> DiskResult<Vec<String>>;
}
