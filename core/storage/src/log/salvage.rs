//! Removal of a segment or of its end, which keeps the batches unless there is evidence for destroying them.
//!
//! Intact batches are kept as `OFFSET.log` files, which every tool for segments can read. The bytes between them are
//! kept as `OFFSET.POSITION.damaged`, named after their segment and their position in it.

use lab_protocol::wire::batch::{BatchError, BatchHeader, HEADER_LEN};

use super::{
    files,
    scan::{LARGE_WINDOW, Scan, ScanError},
    segment::Segment,
};
use crate::{
    disk::{Disk, DiskResult},
    disposal::{self, Evidence, Target},
};

/// The size at which the end of a segment continues in another file, which bounds the memory for copying it.
const PIECE_BYTES: usize = 16 << 20;

/// One removal of batches from the log in a directory, which may span several segments.
pub(super) struct Removal {
    dir: String,
    evidence: Option<Evidence>,
    /// The base offset of the segment whose end has been copied, and the byte position from which.
    copied: Option<(i64, u64)>,
    /// The directory that holds what was set aside, once there is something.
    pub(super) stray: Option<String>,
}

impl Removal {
    pub(super) fn new(disk: &dyn Disk, dir: &str, evidence: Option<Evidence>) -> Self {
        Self { dir: dir.into(), evidence: Evidence::or_unguarded(evidence, disk), copied: None, stray: None }
    }

    /// Closes `segment`, and removes its files from the log's directory.
    pub(super) fn segment(&mut self, disk: &mut dyn Disk, segment: &Segment) -> DiskResult<()> {
        segment.close(disk);
        if self.evidence.is_none() && segment.size > 0 {
            let stray = self.stray_dir(disk)?;
            let path = files::path(&self.dir, segment.base_offset, files::LOG);
            files::unless_missing(disposal::set_aside(disk, &path, &stray))?;
        }
        files::remove(disk, &self.dir, segment.base_offset, self.evidence.unwrap_or(Evidence::NoRecords))
    }

    /// Copies the batches of `segment` from `offset` on, if [`Self::tail`] will need that.
    pub(super) fn prepare_tail(&mut self, disk: &mut dyn Disk, segment: &Segment, offset: i64) -> DiskResult<()> {
        if self.evidence.is_none()
            && let Some(position) = segment.position_of(disk, offset)?
        {
            self.copy_tail_once(disk, segment, position)?;
        }
        Ok(())
    }

    /// Shortens the log file of `segment` to the byte `position`.
    pub(super) fn tail(&mut self, disk: &mut dyn Disk, segment: &mut Segment, position: u64) -> DiskResult<()> {
        if self.evidence.is_none() {
            self.copy_tail_once(disk, segment, position)?;
        }

        let evidence = self.evidence.unwrap_or(Evidence::Duplicate);
        disposal::destroy(disk, Target::Tail { file: segment.file, position }, evidence)?;
        segment.size = position;
        Ok(())
    }

    /// Shortens `segment` to the invalid batch at `position`. Returns whether it is corrupt in a way that an interrupted
    /// write does not explain. `may_be_torn` is false if the batch had been flushed.
    pub(super) fn invalid_tail(
        &mut self,
        disk: &mut dyn Disk,
        segment: &mut Segment,
        position: u64,
        may_be_torn: bool,
    ) -> DiskResult<bool> {
        if self.evidence.is_some() {
            return self.tail(disk, segment, position).map(|()| false);
        }
        let next = segment.next_header(disk, position + 1)?;
        let invalid = disk.read_at(segment.file, position, PIECE_BYTES.min((next - position) as usize))?;

        let is_last = position + invalid.len() as u64 == segment.size;
        if may_be_torn && is_last && is_torn_write(&invalid) {
            Self::new(disk, &self.dir, Some(Evidence::NoRecords)).tail(disk, segment, position)?;
            return Ok(false);
        }

        // A power loss can keep a later page and lose an earlier one, which then reads as zeros.
        let has_hole = invalid.split(|byte| *byte != 0).any(|zeros| zeros.len() >= HEADER_LEN);
        let is_corrupt = next < segment.size && !(may_be_torn && has_hole);
        self.tail(disk, segment, position)?;
        Ok(is_corrupt)
    }

    fn copy_tail_once(&mut self, disk: &mut dyn Disk, segment: &Segment, position: u64) -> DiskResult<()> {
        if self.copied == Some((segment.base_offset, position)) {
            return Ok(());
        }
        let is_first = self.stray.is_none();
        if let Err(error) = self.copy_tail(disk, segment, position) {
            // The segment is unchanged, so a partial copy would only take space from the next attempt.
            if let Some(stray) = self.stray.take_if(|_| is_first) {
                let _ = disposal::destroy(disk, Target::Path(&stray), Evidence::Duplicate);
            }
            return Err(error);
        }
        self.copied = Some((segment.base_offset, position));
        Ok(())
    }

    fn copy_tail(&mut self, disk: &mut dyn Disk, segment: &Segment, mut position: u64) -> DiskResult<()> {
        while position < segment.size {
            let intact = segment.intact_batches(disk, position)?;
            if let Ok(first) = BatchHeader::parse(&intact) {
                self.keep(disk, &intact, &format!("{:020}.{}", first.base_offset, files::LOG))?;
                position += intact.len() as u64;
                continue;
            }

            let end = segment.next_header(disk, position + 1)?;
            for from in (position..end).step_by(PIECE_BYTES) {
                let bytes = disk.read_at(segment.file, from, PIECE_BYTES.min((end - from) as usize))?;
                // A preallocated segment ends with zeros.
                if bytes.iter().any(|byte| *byte != 0) {
                    self.keep_damaged(disk, segment, from, &bytes)?;
                }
            }
            position = end;
        }
        Ok(())
    }

    /// Sets aside a copy of the damaged `bytes`, which are at `position` in `segment`.
    pub(super) fn keep_damaged(
        &mut self,
        disk: &mut dyn Disk,
        segment: &Segment,
        position: u64,
        bytes: &[u8],
    ) -> DiskResult<()> {
        self.keep(disk, bytes, &format!("{:020}.{position}.damaged", segment.base_offset))
    }

    fn keep(&mut self, disk: &mut dyn Disk, bytes: &[u8], name: &str) -> DiskResult<()> {
        let stray = self.stray_dir(disk)?;
        disposal::set_aside_bytes(disk, bytes, &stray, name)
    }

    fn stray_dir(&mut self, disk: &dyn Disk) -> DiskResult<String> {
        match &self.stray {
            Some(stray) => Ok(stray.clone()),
            None => Ok(self.stray.insert(disposal::unused_stray_dir(disk, &self.dir, 1)?).clone()),
        }
    }
}

/// Whether `bytes`, which end a segment and are no intact batch, are what an interrupted write leaves: the start of a
/// batch, perhaps followed by the zeros of pages that were never written.
pub fn is_torn_write(bytes: &[u8]) -> bool {
    let written = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    // A whole record without headers ends with one zero.
    is_partial_batch(bytes) || (written + 1 < bytes.len() && is_partial_batch(&bytes[..=written]))
}

/// Whether `bytes` are only the start of a batch. The checksum does not cover the length, which may itself be wrong.
fn is_partial_batch(bytes: &[u8]) -> bool {
    match BatchHeader::parse(bytes) {
        Ok(header) if header.total_len() > bytes.len() => {
            let batch_length = header.batch_length - (header.total_len() - bytes.len()) as i32;
            BatchHeader { batch_length, ..header }.check_crc(bytes).is_err()
        }
        parsed => matches!(parsed, Err(BatchError::Incomplete { .. })),
    }
}

impl Segment {
    /// Returns the consecutive intact batches from the byte `position` on, up to about `PIECE_BYTES`.
    fn intact_batches(&self, disk: &dyn Disk, position: u64) -> DiskResult<Vec<u8>> {
        let mut scan = Scan::new(self.file, position, self.size, LARGE_WINDOW);
        let mut bytes = Vec::new();
        while bytes.len() < PIECE_BYTES {
            match scan.batch(disk) {
                Ok(Some((_, batch))) if batch.check_crc().is_ok() => bytes.extend_from_slice(&batch.bytes),
                Ok(_) | Err(ScanError::Batch(_)) => break,
                Err(ScanError::Disk(error)) => return Err(error),
            }
        }
        Ok(bytes)
    }

    /// Returns the first byte position from `position` on at which a batch of this segment could start, or else the
    /// segment's size.
    pub(super) fn next_header(&self, disk: &dyn Disk, position: u64) -> DiskResult<u64> {
        for from in (position..self.size).step_by(LARGE_WINDOW) {
            let window = disk.read_at(self.file, from, LARGE_WINDOW + HEADER_LEN - 1)?;
            if window.iter().all(|byte| *byte == 0) {
                continue;
            }
            for (at, bytes) in (from..).zip(window.windows(HEADER_LEN)) {
                let Ok(header) = BatchHeader::parse(bytes) else { continue };
                let is_near = (0..=i64::from(i32::MAX)).contains(&(header.base_offset - self.base_offset));
                if is_near && at + header.total_len() as u64 <= self.size {
                    return Ok(at);
                }
            }
        }
        Ok(self.size)
    }
}
