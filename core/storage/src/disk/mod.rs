//! The disk interface of the state machines. Writes go to a page cache and are readable immediately; durability
//! requires an explicit sync.

mod mem;
pub mod suite;

use bytes::Bytes;
pub use lab_common::part::{FileId, FileSlice, Part};
use serde::{Deserialize, Serialize};
use thiserror::Error;

pub use self::mem::MemDisk;

/// The file that a sync request (`Output::Sync`) makes durable, identified by open handle or by path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SyncTarget {
    /// Syncs the contents of an open file, but not its directory entry.
    File(FileId),
    /// The file at this path, such as one written by [`Disk::replace`]. The file's contents are synced first, then its
    /// directory entry.
    Path(String),
}

/// The crash guarantee for a file that [`Disk::replace_with`] has replaced. The new content is always readable
/// immediately, and durable after a sync of `SyncTarget::Path`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// The file is not synced, so a power loss may tear it.
    None,
    /// Like `None`, but a worker then syncs the file. Use it if the old content would be harmful after the changes that
    /// follow, and a torn file would not.
    Ordered,
    /// A worker syncs the content and then renames it, so the file is never torn. Until then, even a process crash
    /// leaves the old content beside the changes that followed.
    Deferred,
    /// The file is never torn, and keeps its place in the order of changes. The caller waits for its fsync, and for
    /// the earlier replacements on its volume.
    Blocking,
}

/// An error from a `Disk` operation. It holds plain data rather than an `io::Error`, so that it can be stored in a
/// recording of a process and replayed.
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
    /// The disk works, but a file is missing or has invalid contents.
    #[error("{0}")]
    Damaged(String),
    /// [`Disk::read_cached`] would have to wait for the device.
    #[error("the bytes are not in the page cache")]
    NotCached,
}

impl DiskError {
    /// Whether retrying the operation later may succeed. This is true for a full disk and for too many open files.
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::Full | Self::TooManyOpenFiles)
    }
}

pub type DiskResult<T> = Result<T, DiskError>;

/// Returns the path prefix under which log directory `number` is mounted, such as `@2/`. Directories are numbered from
/// 1. The one that holds the metadata log is not mounted: it is the root. No topic name contains `@`.
pub fn mount(number: usize) -> String {
    format!("@{number}/")
}

/// Returns the [`mount`] that `path` begins with, or an empty string if `path` is in the root directory.
pub fn mount_of(path: &str) -> &str {
    path.starts_with('@').then(|| path.find('/')).flatten().map_or("", |slash| &path[..=slash])
}

/// A file system. Paths are relative, `/`-separated and never contain `..`. Writes are readable immediately. A process
/// crash loses no written data; a power loss drops or tears unsynced data.
///
/// Each [`mount`] is a volume of its own. It fails, fills up and orders its writes independently, and no file can be
/// renamed to another.
pub trait Disk {
    /// Opens a file for reading and appending; creates it (and its directories) when missing.
    fn open(&mut self, path: &str) -> DiskResult<FileId>;
    fn close(&mut self, file: FileId);
    fn len(&self, file: FileId) -> DiskResult<u64>;
    /// Appends the parts as one write and returns its start position. A failed append leaves the length unchanged.
    fn append(&mut self, file: FileId, parts: &[&[u8]]) -> DiskResult<u64>;
    /// Reads and returns `len` bytes of `file`, starting at the byte `position`. Returns fewer bytes if the file ends
    /// first.
    fn read_at(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes>;
    /// Like [`Self::read_at`], but fails with `NotCached` instead of waiting for the device, if the disk can detect that.
    fn read_cached(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        self.read_at(file, position, len)
    }
    /// Whether a search of a log reads by pages. It does, except in the replay of a recording of release 0.6.0 or
    /// earlier, whose hash covers a read for each index entry. In such a replay, the broker also retries all waiting
    /// requests and timers as often as those releases did, instead of only those that a change affects.
    fn reads_index_pages(&self) -> bool {
        true
    }
    /// Shortens the file to `len` bytes, which invalidates every `FileSlice` taken from it earlier.
    ///
    /// If a power loss undoes the truncation, it also undoes any later file creation, because the file system journals
    /// both in order. The log relies on this, as Kafka does.
    fn truncate(&mut self, file: FileId, len: u64) -> DiskResult<()>;
    /// Pads the file with zeros to `len` bytes, or removes the padding if `len` is 0. Does nothing on a disk that would
    /// not benefit.
    ///
    /// While the file is open, its length and reads exclude the padding. After a crash, the padding appears as content.
    fn preallocate(&mut self, _file: FileId, _len: u64) -> DiskResult<()> {
        Ok(())
    }
    fn generation(&self, file: FileId) -> u32;
    /// Returns when the file was created or last written, in Unix milliseconds. Renames and restarts preserve this time.
    /// `None` if the disk keeps no times or cannot read this one.
    fn modified_ms(&self, _file: FileId) -> Option<i64> {
        None
    }
    /// Sets the file's modification time, in Unix milliseconds. A failure is ignored, and the file then keeps the time
    /// of its last write.
    fn set_modified_ms(&mut self, _file: FileId, _ms: i64) {}
    /// Returns the total and the usable bytes of the volume that holds this disk, or `None` if they are unknown.
    fn volume_bytes(&self) -> Option<(u64, u64)> {
        None
    }
    /// Like [`Self::volume_bytes`], for the volume that holds `path`.
    fn volume_bytes_at(&self, _path: &str) -> Option<(u64, u64)> {
        self.volume_bytes()
    }
    /// Whether a recording of release 0.4.0 or earlier is being replayed. Its hash covers every disk call, so the log
    /// then omits the calls that it did not make in those releases.
    fn replays_old_recording(&self) -> bool {
        false
    }
    /// Whether the node keeps more than Kafka does: it sets records aside unless it has
    /// [evidence](crate::disposal::Evidence) for deleting them, and looks for lost records at startup.
    ///
    /// This holds for every real disk. It does not hold in lessons, which show Kafka's losses, or in the replay of a
    /// recording of release 0.5.0 or earlier.
    fn has_safeguards(&self) -> bool {
        false
    }
    /// Whether the safeguards also compare logs with other replicas, and repair them. They do, except in the replay of a
    /// recording of release 0.6.0.
    fn repairs_logs(&self) -> bool {
        self.has_safeguards()
    }
    /// Whether the page cache may have been lost since `file` was last written, as it is in a power loss.
    fn may_have_lost_writes(&self, _file: FileId) -> bool {
        true
    }
    /// Returns the entire contents of the file at `path`, without keeping the file open. Intended for small files, such
    /// as checkpoints.
    fn read(&self, path: &str) -> DiskResult<Bytes>;
    /// Atomically replaces a small file by writing a temporary file and renaming it. If `durable` is set, the contents
    /// are synced before the rename, so that a power loss leaves either the old or the new file. The rename is durable
    /// only after the caller syncs `SyncTarget::Path`.
    fn replace(&mut self, path: &str, bytes: &[u8], durable: bool) -> DiskResult<()>;
    /// Like [`Self::replace`], but lets the disk leave the fsync to a worker.
    fn replace_with(&mut self, path: &str, bytes: &[u8], durability: Durability) -> DiskResult<()> {
        self.replace(path, bytes, durability != Durability::None)
    }
    fn rename(&mut self, from: &str, to: &str) -> DiskResult<()>;
    /// Removes a file, or a directory recursively. A missing path is not an error.
    fn remove(&mut self, path: &str) -> DiskResult<()>;
    /// Returns the sorted names (not paths) of the entries directly in `dir`. Subdirectories with no file at any depth
    /// are left out. The list is empty if `dir` does not exist. `dir` may be a [`mount`].
    fn list(&self, dir: &str) -> DiskResult<Vec<String>>;
}
