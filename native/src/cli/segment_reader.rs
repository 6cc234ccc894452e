//! Reads the batches of a segment file in order, and holds little more than one of them in memory.

use std::{
    fs::File,
    io::{self, Read},
    os::unix::fs::FileExt,
    path::Path,
};

use bytes::{Buf, Bytes};
use lab_protocol::wire::batch::{Batch, BatchError, BatchHeader, HEADER_LEN, MAGIC};

/// The number of bytes that are read ahead.
const CHUNK_BYTES: usize = 1 << 20;
/// A longer batch is loaded only if its checksum is right, because a damaged length can cover the rest of the file.
const MAX_UNVERIFIED_BYTES: usize = 4 << 20;
/// The positions in a batch of its magic byte, and of the first byte that its checksum covers (`DefaultRecordBatch`).
const MAGIC_AT: usize = 16;
const CHECKED_FROM: u64 = 21;
/// The bits of a batch's attributes that have a meaning.
const DEFINED_ATTRIBUTES: i16 = 0x7f;

pub(super) struct SegmentReader {
    file: File,
    /// The bytes from `position` on that have been read.
    ahead: Bytes,
    is_at_end: bool,
    /// The position in the file of the next batch.
    pub(super) position: u64,
    /// The number of bytes that [`Self::next_intact`] has skipped, without the zeros that end a preallocated segment.
    pub(super) damaged_bytes: u64,
}

impl SegmentReader {
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        Ok(Self { file: File::open(path)?, ahead: Bytes::new(), is_at_end: false, position: 0, damaged_bytes: 0 })
    }

    /// Returns the batch at the current position, whose checksum may be wrong, or `None` at the end of the file.
    pub(super) fn peek(&mut self) -> io::Result<Option<Result<Batch, BatchError>>> {
        self.fill(HEADER_LEN)?;
        if let Ok(header) = BatchHeader::parse(&self.ahead) {
            if let Some(error) = self.check_long_batch(&header)? {
                return Ok(Some(Err(error)));
            }
            self.fill(header.total_len())?;
        }
        Ok((!self.ahead.is_empty()).then(|| Batch::parse(&self.ahead)))
    }

    /// Moves past `len` bytes that [`Self::peek`] has read.
    pub(super) fn advance(&mut self, len: usize) {
        self.ahead.advance(len);
        self.position += len as u64;
    }

    /// Returns the next batch whose checksum is right, and skips any other bytes.
    pub(super) fn next_intact(&mut self) -> io::Result<Option<Batch>> {
        let start = self.position;
        let mut damage_end = start;
        while let Some(batch) = self.peek()? {
            if let Some(batch) = batch.ok().filter(|it| it.check_crc().is_ok()) {
                self.damaged_bytes += self.position - start;
                self.advance(batch.bytes.len());
                return Ok(Some(batch));
            }

            let skipped = 1 + self.ahead[1..].windows(HEADER_LEN).take_while(|bytes| !may_begin_batch(bytes)).count();
            if let Some(last) = self.ahead[..skipped].iter().rposition(|byte| *byte != 0) {
                damage_end = self.position + last as u64 + 1;
            }
            self.advance(skipped);
        }

        self.damaged_bytes += damage_end - start;
        Ok(None)
    }

    /// Reads until `len` bytes are ahead, or the file ends.
    fn fill(&mut self, len: usize) -> io::Result<()> {
        if self.ahead.len() >= len || self.is_at_end {
            return Ok(());
        }

        let total = len + CHUNK_BYTES;
        let mut bytes = Vec::new();
        bytes.try_reserve_exact(total)?;
        bytes.extend_from_slice(&std::mem::take(&mut self.ahead));
        (&self.file).take((total - bytes.len()) as u64).read_to_end(&mut bytes)?;

        self.is_at_end = bytes.len() < total;
        self.ahead = bytes.into();
        Ok(())
    }

    /// Returns what is wrong with the next batch, if it is too long to load on trust.
    fn check_long_batch(&self, header: &BatchHeader) -> io::Result<Option<BatchError>> {
        let need = header.total_len();
        // A pipe cannot be read twice.
        if need <= MAX_UNVERIFIED_BYTES || !self.file.metadata()?.is_file() {
            return Ok(None);
        }
        let have = self.file.metadata()?.len().saturating_sub(self.position);
        if have < need as u64 {
            return Ok(Some(BatchError::Incomplete { have: have as usize, need }));
        }

        let end = self.position + need as u64;
        let mut chunk = vec![0; CHUNK_BYTES];
        let mut computed = 0;
        for position in (self.position + CHECKED_FROM..end).step_by(CHUNK_BYTES) {
            chunk.truncate((end - position) as usize);
            self.file.read_exact_at(&mut chunk, position)?;
            computed = crc32c::crc32c_append(computed, &chunk);
        }
        Ok((computed != header.crc).then_some(BatchError::Crc { stored: header.crc, computed }))
    }
}

/// Whether `bytes`, which follow damage, are worth a checksum. Each megabyte of compressed records resembles hundreds of
/// headers, mostly of very long batches with undefined attributes.
fn may_begin_batch(bytes: &[u8]) -> bool {
    let is_likely =
        |it: BatchHeader| it.total_len() <= MAX_UNVERIFIED_BYTES || it.attributes & !DEFINED_ATTRIBUTES == 0;
    bytes[MAGIC_AT].cast_signed() == MAGIC && BatchHeader::parse(bytes).is_ok_and(is_likely)
}

#[cfg(test)]
mod tests {
    use lab_protocol::wire::batch::BatchBuilder;

    use super::*;

    fn batch(value_len: usize) -> Vec<u8> {
        let mut batch = BatchBuilder::new();
        batch.push(0, None, Some(&vec![7; value_len]), &[]);
        batch.build().into()
    }

    fn reader(parts: &[&[u8]]) -> SegmentReader {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, parts.concat()).unwrap();
        SegmentReader::open(file.path()).unwrap()
    }

    #[test]
    fn a_damaged_length_loads_nothing_and_hides_no_later_batch() {
        let mut damaged = batch(10);
        damaged[8..12].copy_from_slice(&(MAX_UNVERIFIED_BYTES as u32).to_be_bytes());
        let long = batch(MAX_UNVERIFIED_BYTES);
        let mut reader = reader(&[&damaged, &long]);

        assert!(matches!(reader.peek().unwrap(), Some(Err(BatchError::Crc { .. }))));
        assert!(reader.ahead.len() < 2 * CHUNK_BYTES);
        assert!(reader.next_intact().unwrap().unwrap().bytes == long);
        assert_eq!(reader.damaged_bytes, damaged.len() as u64);
    }

    #[test]
    fn zeros_are_damage_unless_they_end_the_file() {
        for gap in [1, CHUNK_BYTES, CHUNK_BYTES + 1, CHUNK_BYTES + HEADER_LEN] {
            let mut reader = reader(&[&vec![0; gap], &batch(10), b"\0torn", &[0; 100]]);
            assert_eq!(reader.next_intact().unwrap().unwrap().bytes, batch(10));
            assert_eq!(reader.next_intact().unwrap(), None);
            assert_eq!(reader.damaged_bytes, gap as u64 + 5);
        }
    }
}
