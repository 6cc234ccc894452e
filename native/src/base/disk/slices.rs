//! Reads ranges of open files, and lends their descriptors.

use std::{
    fs::File,
    io::{self, ErrorKind},
    path::PathBuf,
    sync::Arc,
};

use bytes::Bytes;
use lab_storage::disk::{Disk, DiskError, DiskResult, FileId, FileSlice};

use super::{FileDisk, Lease, disk_error};

impl FileDisk {
    /// Returns the file that contains the byte range `slice`, for a zero-copy send. Returns `None` if the file is closed
    /// without a lease, or was truncated since the slice was created.
    pub(crate) fn pin(&self, slice: &FileSlice) -> Option<Arc<File>> {
        let Ok((file, handle)) = self.opened(slice.file) else { return self.leases.borrow().closed_file(slice) };
        (file.generation == slice.generation).then_some(handle)
    }

    /// Whether [`Self::pin`] would find the bytes of `slice`. Opens no descriptor.
    pub(crate) fn has_slice(&self, slice: &FileSlice) -> bool {
        self.generation(slice.file) == slice.generation || self.leases.borrow().closed_file(slice).is_some()
    }

    /// Keeps `file` readable until the result is dropped, even if it is closed.
    pub(crate) fn lease(&self, file: FileId) -> Lease {
        if self.file(file).is_ok() { self.leases.borrow_mut().grant(file) } else { Lease::default() }
    }

    /// Returns the path of `file` in the file system, or `None` if it is closed.
    pub(crate) fn location(&self, file: FileId) -> Option<PathBuf> {
        Some(self.locate(&self.file(file).ok()?.path))
    }

    /// Gives the descriptor of `id`, which is about to be closed, to its lease, if that is held.
    pub(super) fn keep_for_lease(&self, id: FileId) {
        let lease = self.leases.borrow_mut().take(id);
        if let Some(lease) = lease
            && let Ok((open, file)) = self.opened(id)
        {
            self.leases.borrow_mut().hand_over(id, &lease, file, open.generation);
        }
    }

    /// Repeats `read` until it has returned `len` bytes or the file ends.
    pub(super) fn read_with(
        &self,
        read: fn(&File, &mut [u8], u64) -> io::Result<usize>,
        file: FileId,
        position: u64,
        len: usize,
    ) -> DiskResult<Bytes> {
        let (open, handle) = self.opened(file)?;
        let left = usize::try_from(open.len.saturating_sub(position)).unwrap_or(usize::MAX);
        let mut bytes = vec![0; len.min(left)];
        let mut filled = 0;
        while filled < bytes.len() {
            match read(&handle, &mut bytes[filled..], position + filled as u64) {
                Ok(0) => break,
                Ok(n) => filled += n,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Err(DiskError::NotCached),
                Err(error) => return Err(disk_error(error)),
            }
        }
        bytes.truncate(filled);
        Ok(bytes.into())
    }
}
