//! Builds record batches for producers, the quorum and the coordinators.

use bytes::{Bytes, BytesMut};

use super::{
    BatchHeader, BorrowedRecord, Codec,
    header::{CONTROL, HEADER_LEN, LOG_OVERHEAD, NO_PRODUCER_ID, NO_SEQUENCE, NO_TIMESTAMP, TRANSACTIONAL},
    record::put_record,
};

/// Collects records into one batch. By default the batch is non-idempotent and uncompressed, with base offset 0 and no
/// leader epoch, as a producer sends it.
#[derive(Clone, Debug)]
pub struct BatchBuilder {
    buffer: BytesMut,
    codec: Codec,
    attributes: i16,
    base_offset: i64,
    leader_epoch: i32,
    producer_id: i64,
    producer_epoch: i16,
    base_sequence: i32,
    base_timestamp: i64,
    max_timestamp: i64,
    count: i32,
}

impl Default for BatchBuilder {
    fn default() -> Self {
        Self::new()
    }
}

impl BatchBuilder {
    pub fn new() -> Self {
        Self::with_capacity(0)
    }

    /// Creates a builder with capacity for `bytes` of records.
    pub(crate) fn with_capacity(bytes: usize) -> Self {
        let mut buffer = BytesMut::with_capacity(HEADER_LEN + bytes);
        buffer.resize(HEADER_LEN, 0);
        Self {
            buffer,
            codec: Codec::None,
            attributes: 0,
            base_offset: 0,
            leader_epoch: -1,
            producer_id: NO_PRODUCER_ID,
            producer_epoch: -1,
            base_sequence: NO_SEQUENCE,
            base_timestamp: NO_TIMESTAMP,
            max_timestamp: NO_TIMESTAMP,
            count: 0,
        }
    }

    #[must_use]
    pub fn codec(mut self, codec: Codec) -> Self {
        self.codec = codec;
        self
    }

    /// Sets the producer ID, the producer epoch and the sequence number of the batch's first record. Brokers use them
    /// to detect duplicates from an idempotent producer (KIP-98).
    #[must_use]
    pub fn producer(mut self, producer_id: i64, producer_epoch: i16, base_sequence: i32) -> Self {
        self.set_producer(producer_id, producer_epoch, base_sequence);
        self
    }

    /// Sets the producer ID, producer epoch and base sequence, like [`Self::producer`] but without consuming the
    /// builder. A producer calls this just before it first sends a batch.
    pub fn set_producer(&mut self, producer_id: i64, producer_epoch: i16, base_sequence: i32) {
        (self.producer_id, self.producer_epoch, self.base_sequence) = (producer_id, producer_epoch, base_sequence);
    }

    #[must_use]
    pub fn transactional(mut self) -> Self {
        self.attributes |= TRANSACTIONAL;
        self
    }

    #[must_use]
    pub fn control(mut self) -> Self {
        self.attributes |= CONTROL;
        self
    }

    /// Sets the batch's base offset and leader epoch. A partition leader normally assigns both on append, so only
    /// snapshots and tests need this.
    #[must_use]
    pub fn at(mut self, base_offset: i64, leader_epoch: i32) -> Self {
        (self.base_offset, self.leader_epoch) = (base_offset, leader_epoch);
        self
    }

    /// Adds a record. The first record's timestamp becomes the batch's base timestamp.
    pub fn push(
        &mut self,
        timestamp: i64,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        headers: &[(&str, Option<&[u8]>)],
    ) {
        if self.count == 0 {
            self.base_timestamp = timestamp;
        }
        self.max_timestamp = self.max_timestamp.max(timestamp);
        put_record(&mut self.buffer, timestamp.wrapping_sub(self.base_timestamp), self.count, key, value, headers);
        self.count += 1;
    }

    /// Adds a copy of the key, value and headers of `record`, which was parsed from another batch. The copy gets the
    /// given `timestamp` and the next offset in this batch.
    pub fn push_borrowed(&mut self, timestamp: i64, record: &BorrowedRecord<'_>) {
        let headers: Vec<_> = record.headers().map(|(key, value)| (String::from_utf8_lossy(key), value)).collect();
        let headers: Vec<_> = headers.iter().map(|(key, value)| (key.as_ref(), *value)).collect();
        self.push(timestamp, record.key, record.value, &headers);
    }

    /// Returns the number of records so far.
    pub fn record_count(&self) -> i32 {
        self.count
    }

    /// Returns the size of the batch so far in bytes, before compression.
    pub fn size(&self) -> usize {
        self.buffer.len()
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Finishes the batch and returns its encoded bytes: the header with its checksum, then the records, compressed
    /// with the builder's codec.
    pub fn build(self) -> Bytes {
        let codec = self.codec;
        if codec != Codec::None {
            let (header, compressed) = self.compress_with(|records| codec.compress(records));
            return [&header.encode()[..], &compressed].concat().into();
        }
        let mut header = self.header(Codec::None, self.buffer.len() - HEADER_LEN);
        header.set_crc(&self.buffer[HEADER_LEN..]);
        let mut batch = self.buffer;
        batch[..HEADER_LEN].copy_from_slice(&header.encode());
        batch.freeze()
    }

    /// Finishes the batch with a caller-supplied compressor, and returns its header and its compressed records
    /// separately. `compress` must produce the format of the builder's codec.
    pub fn compress_with(self, compress: impl FnOnce(&[u8]) -> Vec<u8>) -> (BatchHeader, Bytes) {
        let compressed = compress(&self.buffer[HEADER_LEN..]);
        let mut header = self.header(self.codec, compressed.len());
        header.set_crc(&compressed);
        (header, compressed.into())
    }

    fn header(&self, codec: Codec, records_len: usize) -> BatchHeader {
        BatchHeader {
            base_offset: self.base_offset,
            batch_length: (HEADER_LEN - LOG_OVERHEAD + records_len) as i32,
            partition_leader_epoch: self.leader_epoch,
            crc: 0,
            attributes: self.attributes | codec as i16,
            last_offset_delta: (self.count - 1).max(0),
            base_timestamp: self.base_timestamp,
            max_timestamp: self.max_timestamp,
            producer_id: self.producer_id,
            producer_epoch: self.producer_epoch,
            base_sequence: self.base_sequence,
            record_count: self.count,
        }
    }
}

/// The type of a control record, such as a transaction marker or a leader change (`ControlRecordType`). The
/// discriminant is stored in the record's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ControlType {
    Abort = 0,
    /// The marker of a committed transaction.
    Commit = 1,
    LeaderChange = 2,
    SnapshotHeader = 3,
    SnapshotFooter = 4,
    KRaftVersion = 5,
    KRaftVoters = 6,
}

impl ControlType {
    /// Returns the record key that identifies a control record of this type: the 16-bit version 0, then the 16-bit type
    /// code.
    pub fn key(self) -> [u8; 4] {
        let [high, low] = (self as i16).to_be_bytes();
        [0, 0, high, low]
    }

    /// Parses the key of a control record. Returns `None` for an unknown type, which the caller should skip.
    pub fn from_key(key: &[u8]) -> Option<Self> {
        const ALL: [ControlType; 7] = [
            ControlType::Abort,
            ControlType::Commit,
            ControlType::LeaderChange,
            ControlType::SnapshotHeader,
            ControlType::SnapshotFooter,
            ControlType::KRaftVersion,
            ControlType::KRaftVoters,
        ];
        let key: [u8; 4] = key.get(..4)?.try_into().ok()?;
        let number = i16::from_be_bytes([key[2], key[3]]);
        ALL.get(usize::try_from(number).ok()?).copied()
    }
}

/// Builds a control batch for the metadata log, with one record per (type, value) in `records`. Each value is an
/// encoded message, such as a `LeaderChangeMessage`.
pub fn control_batch(timestamp: i64, records: &[(ControlType, Bytes)]) -> Bytes {
    let mut builder = BatchBuilder::new().control();
    for (kind, value) in records {
        builder.push(timestamp, Some(&kind.key()), Some(value), &[]);
    }
    builder.build()
}
