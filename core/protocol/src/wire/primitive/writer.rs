//! Encodes a message into one buffer, keeping record data separate to avoid copying it.

use bytes::Bytes;
use lab_common::part::Part;

use super::{EncodeError, Format};
use crate::wire::records::Records;

/// Encodes a protocol message. Everything except record data is written into one buffer. Record data is held by
/// reference alongside that buffer, to avoid copying it.
#[derive(Clone, Debug, Default)]
pub struct Writer {
    pub(super) buffer: Vec<u8>,
    /// The pieces of record data, each with the position in `buffer` at which it belongs. They are kept outside
    /// `buffer` to avoid copying them.
    parts: Vec<(usize, Part)>,
    pub(super) lenient: bool,
}

impl Writer {
    pub fn new() -> Self {
        Self::with_capacity(256)
    }

    pub(crate) fn with_capacity(capacity: usize) -> Self {
        Self { buffer: Vec::with_capacity(capacity), parts: Vec::new(), lenient: false }
    }

    /// Creates a writer that never fails on data that a version cannot represent. It omits unsupported fields, writes a
    /// forbidden null as empty, and truncates long strings. Responses use it, so that a client cannot crash a node by
    /// choosing an old version.
    pub(crate) fn lenient() -> Self {
        Self { lenient: true, ..Self::new() }
    }

    #[inline]
    pub(crate) fn is_lenient(&self) -> bool {
        self.lenient
    }

    /// Returns the encoded frame as pieces to send in order. Record data is in pieces of its own, so that it need not
    /// be copied.
    pub(crate) fn into_parts(self) -> Vec<Part> {
        let buffer = Bytes::from(self.buffer);
        if self.parts.is_empty() && !buffer.is_empty() {
            return vec![Part::Bytes(buffer)];
        }
        let mut all = Vec::with_capacity(2 * self.parts.len() + 1);
        let mut from = 0;
        for (at, part) in self.parts {
            if from < at {
                all.push(Part::Bytes(buffer.slice(from..at)));
            }
            all.push(part);
            from = at;
        }
        if from < buffer.len() {
            all.push(Part::Bytes(buffer.slice(from..)));
        }
        all
    }

    /// Returns the encoded frame as one buffer. This copies the frame only if it contains record data.
    pub fn into_bytes(self) -> Bytes {
        if self.parts.is_empty() { self.buffer.into() } else { Records::Parts(self.into_parts()).bytes() }
    }

    #[inline]
    pub fn put(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// Appends a piece of record data, in memory or in a file, by reference instead of copying it into the buffer.
    pub(crate) fn part(&mut self, part: Part) {
        if !part.is_empty() {
            self.parts.push((self.buffer.len(), part));
        }
    }

    pub fn i8(&mut self, value: i8) {
        self.put(&value.to_be_bytes());
    }

    pub fn i16(&mut self, value: i16) {
        self.put(&value.to_be_bytes());
    }

    pub fn i32(&mut self, value: i32) {
        self.put(&value.to_be_bytes());
    }

    pub fn i64(&mut self, value: i64) {
        self.put(&value.to_be_bytes());
    }

    #[inline]
    pub fn uvarint(&mut self, value: u32) {
        self.base128(u64::from(value));
    }

    pub fn varlong(&mut self, value: i64) {
        self.base128(((value << 1) ^ (value >> 63)) as u64);
    }

    fn base128(&mut self, mut value: u64) {
        while value >= 0x80 {
            self.buffer.push(value as u8 | 0x80);
            value >>= 7;
        }
        self.buffer.push(value as u8);
    }

    pub fn length(&mut self, len: usize, format: Format) -> Result<(), EncodeError> {
        // All of Kafka's lengths are i32, and the compact form stores the length plus one.
        let length = i32::try_from(len).ok().filter(|&length| length < i32::MAX).ok_or(EncodeError::TooLong { len })?;
        if format.flexible {
            self.uvarint(length as u32 + 1);
        } else {
            self.i32(length);
        }
        Ok(())
    }

    pub fn null_length(&mut self, format: Format) {
        if format.flexible {
            self.uvarint(0);
        } else {
            self.i32(-1);
        }
    }

    /// Starts a tagged field, whose content is everything written until [`Self::end_tag`].
    pub(crate) fn begin_tag(&mut self, tag: u32) -> TagMark {
        self.uvarint(tag);
        TagMark { start: self.buffer.len(), parts: self.parts.len() }
    }

    /// Ends a tagged field by inserting its length before its content.
    pub(crate) fn end_tag(&mut self, mark: TagMark) {
        assert_eq!(mark.parts, self.parts.len(), "no tagged field of Kafka holds record data");
        let end = self.buffer.len();
        self.uvarint((end - mark.start) as u32);
        let moved = self.buffer.len() - end;
        self.buffer[mark.start..].rotate_right(moved);
    }
}

/// Marks where the content of a tagged field starts. `Writer::begin_tag` returns it, and `Writer::end_tag` uses it to
/// insert the content's length.
#[derive(Debug)]
pub struct TagMark {
    start: usize,
    parts: usize,
}
