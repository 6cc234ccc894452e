//! Reads records from a compressed stream one by one without retaining them, as a broker does.
//!
//! The code mirrors `DefaultRecord.readPartiallyFrom` and `ChunkedBytesStream` call by call. The order of the calls
//! decides whether a corrupt record or a corrupt stream is detected first, and the two yield different errors.

use std::io::{self, ErrorKind, Read};

use super::{
    BatchError, Codec, Codecs,
    decoder::{Decoder, failed},
    record::BorrowedRecord,
    varint::stream_varint,
};

/// A summary of one record without its key, value and headers (`PartialDefaultRecord`). It is enough for a broker to
/// validate a batch that it stores unchanged.
#[derive(Clone, Copy, Debug)]
pub struct PartialRecord {
    pub timestamp_delta: i64,
    pub offset_delta: i32,
    pub has_key: bool,
}

pub struct RecordStream<'a> {
    codec: Codec,
    source: Decoder<'a>,
    chunk: Vec<u8>,
    position: usize,
    filled: usize,
    /// The number of decompressed bytes that can still be read before the stream exceeds its size limit and fails.
    left: usize,
    limit: usize,
    max_record_bytes: u32,
}

/// The reason why a record could not be read.
enum Fault {
    /// The record is malformed (`InvalidRecordException`).
    Record(&'static str),
    Stream(io::Error),
    TooLarge,
}

impl From<io::Error> for Fault {
    fn from(error: io::Error) -> Self {
        Self::Stream(error)
    }
}

const CUT: Fault = Fault::Record("the records end too early");

impl Codecs {
    /// Does the same as [`RecordStream::new`], with these codecs.
    pub fn stream(self, codec: Codec, compressed: &[u8], limit: usize) -> Result<RecordStream<'_>, BatchError> {
        let limit = self.within_budget(limit);
        let chunk = vec![0; Decoder::chunk_bytes(codec)];
        let source = Decoder::new(codec, compressed, self)?;
        Ok(RecordStream {
            codec,
            source,
            chunk,
            position: 0,
            filled: 0,
            left: limit,
            limit,
            max_record_bytes: u32::MAX,
        })
    }
}

impl<'a> RecordStream<'a> {
    /// Opens a reader over `compressed`, a batch's records compressed with `codec`. Reading fails once more than `limit`
    /// bytes have been decompressed.
    pub fn new(codec: Codec, compressed: &'a [u8], limit: usize) -> Result<Self, BatchError> {
        Codecs::PORTABLE.stream(codec, compressed, limit)
    }

    /// Makes reading fail at a record whose length prefix exceeds `bytes` (`max.decompressed.message.bytes`).
    #[must_use]
    pub fn with_max_record_bytes(self, bytes: u32) -> Self {
        Self { max_record_bytes: bytes, ..self }
    }

    /// Reads a record's length prefix.
    fn record_length(&mut self) -> Result<usize, Fault> {
        match u32::try_from(self.varint()?) {
            Ok(len) if len <= self.max_record_bytes => Ok(len as usize),
            Ok(_) => Err(Fault::Record("a record is larger than max.decompressed.message.bytes")),
            Err(_) => Err(Fault::Record("negative length")),
        }
    }

    /// Reads the next record, skipping its key, value and headers. Returns its timestamp delta, its offset delta and
    /// whether it has a key. Does not compare the record's length prefix with its content.
    pub fn next_partial(&mut self) -> Result<PartialRecord, BatchError> {
        self.partial().map_err(|fault| match fault {
            // This corresponds to a `BufferUnderflowException`, which Java's `readPartiallyFrom` catches.
            Fault::Stream(error) if error.kind() == ErrorKind::UnexpectedEof => BatchError::Record("cut short"),
            fault => self.error(fault),
        })
    }

    fn partial(&mut self) -> Result<PartialRecord, Fault> {
        self.record_length()?;
        self.byte()?; // Attributes; the next varint detects the end of the stream.
        let timestamp_delta = self.varlong()?;
        let offset_delta = self.varint()?;
        let key_len = self.varint()?;
        self.skip(key_len)?;
        let value_len = self.varint()?;
        self.skip(value_len)?;
        let headers = self.varint()?;
        if headers < 0 {
            return Err(Fault::Record("negative header count"));
        }
        for _ in 0..headers {
            let key_len = self.varint()?;
            if key_len < 0 {
                return Err(Fault::Record("negative header key length"));
            }
            self.skip(key_len)?;
            let value_len = self.varint()?;
            self.skip(value_len)?;
        }
        Ok(PartialRecord { timestamp_delta, offset_delta, has_key: key_len >= 0 })
    }

    /// Copies the next record, without its length prefix, into `body` and parses it fully (`DefaultRecord.readFrom`).
    pub fn next_whole<'b>(&mut self, body: &'b mut Vec<u8>) -> Result<BorrowedRecord<'b>, BatchError> {
        body.clear();
        let mut missing = self.record_length().map_err(|fault| self.error(fault))?;
        while missing > 0 {
            if self.position == self.filled && self.fill().map_err(|fault| self.error(fault))? == 0 {
                return Err(self.error(CUT));
            }
            let count = missing.min(self.filled - self.position);
            body.extend_from_slice(&self.chunk[self.position..self.position + count]);
            (self.position, missing) = (self.position + count, missing - count);
        }
        BorrowedRecord::parse_body(body, body.len())
    }

    /// Whether the decompressed stream has ended. Call this after the last record to detect trailing data
    /// (`ensureNoneRemaining`). Consumes one byte if the stream has not ended.
    pub fn is_at_end(&mut self) -> Result<bool, BatchError> {
        self.byte().map(|byte| byte.is_none()).map_err(|fault| self.error(fault))
    }

    fn error(&self, fault: Fault) -> BatchError {
        match fault {
            Fault::Record(why) => BatchError::Record(why),
            Fault::Stream(error) => failed(self.codec, &error),
            Fault::TooLarge => BatchError::TooLarge { limit: self.limit },
        }
    }

    fn fill(&mut self) -> Result<usize, Fault> {
        (self.position, self.filled) = (0, 0);
        self.filled = self.source.read(&mut self.chunk)?;
        self.spend(self.filled)?;
        Ok(self.filled)
    }

    fn spend(&mut self, bytes: usize) -> Result<(), Fault> {
        self.left = self.left.checked_sub(bytes).ok_or(Fault::TooLarge)?;
        Ok(())
    }

    fn byte(&mut self) -> Result<Option<u8>, Fault> {
        if self.position == self.filled && self.fill()? == 0 {
            return Ok(None);
        }
        self.position += 1;
        Ok(Some(self.chunk[self.position - 1]))
    }

    fn varint(&mut self) -> Result<i32, Fault> {
        let raw = stream_varint(5, || self.byte())?.ok_or(CUT)? as u32;
        Ok(((raw >> 1) as i32) ^ -((raw & 1) as i32))
    }

    fn varlong(&mut self) -> Result<i64, Fault> {
        let raw = stream_varint(10, || self.byte())?.ok_or(CUT)?;
        Ok(((raw >> 1) as i64) ^ -((raw & 1) as i64))
    }

    /// Discards the given number of decompressed bytes, and fails if the stream ends first. A negative number, which is
    /// the length of a null key or value, skips nothing.
    fn skip(&mut self, bytes: i32) -> Result<(), Fault> {
        let mut missing = usize::try_from(bytes).unwrap_or(0);
        while missing > 0 {
            let count = missing.min(self.filled - self.position);
            self.position += count;
            missing -= count;
            if missing == 0 {
                break;
            }
            // LZ4 skips within its own blocks; the other codecs decompress into the buffer.
            let skipped = match &mut self.source {
                Decoder::Lz4(lz4) => lz4.skip(missing)?,
                _ => 0,
            };
            self.spend(skipped)?;
            missing -= skipped;
            if skipped == 0 {
                self.byte()?.ok_or(CUT)?;
                missing -= 1;
            }
        }
        Ok(())
    }
}
