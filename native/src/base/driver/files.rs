//! The disk operations that a driver needs beyond reads and appends: handles for zero-copy sends, and syncs.

use std::{
    fs::File,
    io::{self, ErrorKind},
    path::PathBuf,
    sync::Arc,
};

use bytes::{Bytes, BytesMut};
use lab_runtime::machine::Part;
use lab_storage::disk::{Disk, DiskError, DiskResult, FileId, FileSlice, SyncTarget};

use super::throttle;
use crate::base::disk::Lease;

/// A `Disk` with the extra operations that the driver needs: zero-copy sends from its files, and fsyncs that run on
/// another thread.
pub(crate) trait Files: Disk {
    /// Returns the open file that contains the byte range `slice`, for a zero-copy send. The handle stays readable even
    /// if the file is deleted. Returns `None` if the file is closed, or was truncated since the slice was created.
    fn pin(&self, slice: &FileSlice) -> Option<Arc<File>>;

    /// Whether the bytes of `slice` are still those that it was created with.
    fn has_slice(&self, slice: &FileSlice) -> bool {
        self.generation(slice.file) == slice.generation
    }

    /// Keeps `file` available to [`Self::pin`] until the result is dropped, if the disk can do that.
    fn lease(&self, _file: FileId) -> Lease {
        Lease::default()
    }

    /// Returns the path of `file` for a message, or `None` if the file is closed.
    fn location(&self, _file: FileId) -> Option<PathBuf> {
        None
    }

    /// Returns a closure that fsyncs `target`. The closure blocks, so the driver runs it on another thread.
    fn durability(&self, target: &SyncTarget) -> Box<dyn FnOnce() -> DiskResult<()> + Send>;
}

/// Copies up to `most` bytes from the start of an outgoing frame's `parts` into one buffer. File ranges are read from
/// `disk`, and a read error or a page that is not cached cuts the result short.
pub(super) fn gather(disk: &impl Disk, parts: &[Part], most: usize) -> Bytes {
    let mut all = BytesMut::new();
    for part in parts {
        let room = most - all.len();
        match part {
            Part::Bytes(bytes) => all.extend_from_slice(&bytes[..bytes.len().min(room)]),
            Part::File(slice) => {
                let Ok(bytes) = disk.read_cached(slice.file, slice.position, (slice.len as usize).min(room)) else {
                    break;
                };
                all.extend_from_slice(&bytes);
            }
        }
        if all.len() >= most {
            break;
        }
    }
    all.freeze()
}

/// Logs that reading `slice` failed with `error`, and returns the error. The caller often closes a connection, which by
/// itself looks like a client that left.
pub(super) fn report(files: &impl Files, slice: &FileSlice, error: io::Error) -> io::Error {
    let cause = match error.kind() {
        // The node has truncated the file itself, for example as a follower.
        ErrorKind::UnexpectedEof if !files.has_slice(slice) => return error,
        ErrorKind::UnexpectedEof => "it is shorter than this node wrote it. Restart the node to recover the log".into(),
        _ => format!("{error}. Check the disk"),
    };

    let file = files.location(slice.file).map_or_else(|| "a log file".into(), |path| path.display().to_string());
    let line = format!("cannot read {file} for a request: {cause}");
    throttle::warn(throttle::Category::Storage, &line, &line);
    error
}

/// A placeholder disk for clients, which have no files.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct NoFiles;

impl NoFiles {
    fn no_disk<T>() -> DiskResult<T> {
        Err(DiskError::Broken("a client has no disk".into()))
    }
}

impl Disk for NoFiles {
    fn open(&mut self, _: &str) -> DiskResult<FileId> {
        Self::no_disk()
    }
    fn close(&mut self, _: FileId) {}
    fn len(&self, _: FileId) -> DiskResult<u64> {
        Self::no_disk()
    }
    fn append(&mut self, _: FileId, _: &[&[u8]]) -> DiskResult<u64> {
        Self::no_disk()
    }
    fn read_at(&self, _: FileId, _: u64, _: usize) -> DiskResult<Bytes> {
        Self::no_disk()
    }
    fn truncate(&mut self, _: FileId, _: u64) -> DiskResult<()> {
        Self::no_disk()
    }
    fn generation(&self, _: FileId) -> u32 {
        0
    }
    fn read(&self, _: &str) -> DiskResult<Bytes> {
        Self::no_disk()
    }
    fn replace(&mut self, _: &str, _: &[u8], _: bool) -> DiskResult<()> {
        Self::no_disk()
    }
    fn rename(&mut self, _: &str, _: &str) -> DiskResult<()> {
        Self::no_disk()
    }
    fn remove(&mut self, _: &str) -> DiskResult<()> {
        Self::no_disk()
    }
    fn list(&self, _: &str) -> DiskResult<Vec<String>> {
        Ok(Vec::new())
    }
}

impl Files for NoFiles {
    fn pin(&self, _: &FileSlice) -> Option<Arc<File>> {
        None
    }

    fn durability(&self, _: &SyncTarget) -> Box<dyn FnOnce() -> DiskResult<()> + Send> {
        Box::new(Self::no_disk)
    }
}

impl Files for crate::base::disk::FileDisk {
    fn pin(&self, slice: &FileSlice) -> Option<Arc<File>> {
        Self::pin(self, slice)
    }

    fn has_slice(&self, slice: &FileSlice) -> bool {
        Self::has_slice(self, slice)
    }

    fn lease(&self, file: FileId) -> Lease {
        Self::lease(self, file)
    }

    fn location(&self, file: FileId) -> Option<PathBuf> {
        Self::location(self, file)
    }

    fn durability(&self, target: &SyncTarget) -> Box<dyn FnOnce() -> DiskResult<()> + Send> {
        let handle = self.sync_handle(target);
        Box::new(move || handle.run())
    }
}
