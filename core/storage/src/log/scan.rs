//! Reads a segment batch by batch.

use bytes::Bytes;
use lab_protocol::wire::batch::{Batch, BatchError, BatchHeader, HEADER_LEN};

use crate::disk::{Disk, DiskError, FileId};

/// Read buffer size for scanning a few headers.
pub(super) const SMALL_WINDOW: usize = 8 << 10;
/// Read buffer size for scanning a whole segment.
pub(super) const LARGE_WINDOW: usize = 1 << 20;

/// The reason that a scan stopped before the end of the file.
#[derive(Debug)]
pub(super) enum ScanError {
    Disk(DiskError),
    /// The bytes at the current position are not a valid batch.
    Batch(BatchError),
}

impl ScanError {
    /// Converts this to a disk error, with `what` naming the log or segment in the message. Use it for segments that
    /// were valid when opened, where an invalid batch means that the file is damaged.
    pub(super) fn into_disk_error(self, what: &str) -> DiskError {
        match self {
            Self::Disk(error) => error,
            Self::Batch(error) => DiskError::Damaged(format!("{what} is damaged: {error}")),
        }
    }
}

impl From<DiskError> for ScanError {
    fn from(error: DiskError) -> Self {
        Self::Disk(error)
    }
}

/// Reads the record batches of a segment file in order, through a buffer. It starts at the byte `position`, where a
/// batch must begin, and stops at byte `end`.
pub(super) struct Scan {
    file: FileId,
    end: u64,
    position: u64,
    window: Bytes,
    window_at: u64,
    window_len: usize,
    reads: Reads,
}

/// The behaviour of a scan whose next bytes are not in the page cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reads {
    Blocking,
    /// It fails with [`DiskError::NotCached`].
    Cached,
}

impl Scan {
    pub(super) fn new(file: FileId, position: u64, end: u64, window_len: usize) -> Self {
        Self { file, end, position, window: Bytes::new(), window_at: position, window_len, reads: Reads::Blocking }
    }

    pub(super) fn with(self, reads: Reads) -> Self {
        Self { reads, ..self }
    }

    /// Returns the byte position in the segment file at which the next batch starts.
    pub(super) fn position(&self) -> u64 {
        self.position
    }

    /// Returns the next batch's byte position in the segment file and its header, and moves the scan past that batch.
    /// Returns `None` at the end of the scan.
    pub(super) fn header(&mut self, disk: &dyn Disk) -> Result<Option<(u64, BatchHeader)>, ScanError> {
        let Some(header) = self.peek(disk)? else { return Ok(None) };
        let at = self.position;
        self.position += header.total_len() as u64;
        Ok(Some((at, header)))
    }

    /// Returns the next batch's byte position in the segment file and the batch itself, and moves the scan past that
    /// batch. Returns `None` at the end of the scan.
    pub(super) fn batch(&mut self, disk: &dyn Disk) -> Result<Option<(u64, Batch)>, ScanError> {
        let Some(header) = self.peek(disk)? else { return Ok(None) };
        let len = header.total_len();
        let bytes = self.bytes(disk, len)?;
        let at = self.position;
        self.position += len as u64;
        Ok(Some((at, Batch { header, bytes })))
    }

    /// Returns the `len` bytes at `position`, if the read buffer holds them.
    pub(super) fn buffered(&self, position: u64, len: usize) -> Option<Bytes> {
        let from = usize::try_from(position.checked_sub(self.window_at)?).ok()?;
        let to = from.checked_add(len).filter(|to| *to <= self.window.len())?;
        Some(self.window.slice(from..to))
    }

    /// Returns the header of the next batch without advancing the scan, or `None` at the end of the scan. Fails if the
    /// header is invalid or the batch extends past the scan's end.
    fn peek(&mut self, disk: &dyn Disk) -> Result<Option<BatchHeader>, ScanError> {
        if self.position >= self.end {
            return Ok(None);
        }
        let left = usize::try_from(self.end - self.position).unwrap_or(usize::MAX);
        let bytes = self.bytes(disk, HEADER_LEN.min(left))?;
        let header = BatchHeader::parse(&bytes).map_err(ScanError::Batch)?;
        if header.total_len() > left {
            return Err(ScanError::Batch(BatchError::Incomplete { have: left, need: header.total_len() }));
        }
        Ok(Some(header))
    }

    /// Returns `len` bytes from the scan's current position without advancing it, refilling the read buffer from disk
    /// if needed. Fails if fewer bytes remain.
    fn bytes(&mut self, disk: &dyn Disk, len: usize) -> Result<Bytes, ScanError> {
        let from = (self.position - self.window_at) as usize;
        if from.checked_add(len).is_none_or(|to| to > self.window.len()) {
            let left = usize::try_from(self.end - self.position).unwrap_or(usize::MAX);
            let window_len = len.max(self.window_len).min(left);
            self.window = match self.reads {
                Reads::Blocking => disk.read_at(self.file, self.position, window_len)?,
                Reads::Cached => disk.read_cached(self.file, self.position, window_len)?,
            };
            self.window_at = self.position;
            if self.window.len() < len {
                return Err(ScanError::Batch(BatchError::Incomplete { have: self.window.len(), need: len }));
            }
            return Ok(self.window.slice(..len));
        }
        Ok(self.window.slice(from..from + len))
    }
}
