//! Validates a client's batch and recomputes its header fields before the leader appends it (`LogValidator`,
//! `UnifiedLog.analyzeAndValidateRecords`).
//!
//! Every record is parsed as Kafka parses it, because one unreadable record blocks a partition's consumers permanently.
//! The checks run in Kafka's order, so a batch with several defects gets the same error.

use bytes::Bytes;
use lab_protocol::wire::batch::{
    Batch, BatchBuilder, BatchError, BatchHeader, BorrowedRecord, Codec, Codecs, Compression,
    DEFAULT_DECOMPRESSED_LIMIT, HEADER_LEN, NO_PRODUCER_EPOCH, NO_PRODUCER_ID, NO_SEQUENCE, NO_TIMESTAMP, RecordStream,
};
use serde::{Deserialize, Serialize};

use super::{LogConfig, error::AppendError};

/// The maximum number of invalid records that are listed when a batch is rejected. Kafka lists them all, but a small
/// compressed batch can hold millions.
const RECORD_ERRORS_MAX: usize = 10_000;

/// The topic settings against which a produced batch is validated, and the broker's current time for the timestamp
/// checks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordRules {
    /// Whether records must have keys, because the topic is compacted.
    pub keys_required: bool,
    pub log_append_time: bool,
    pub timestamp_before_max_ms: i64,
    pub timestamp_after_max_ms: i64,
    pub max_message_bytes: u32,
    /// The codec and level from `compression.type`. `None` keeps the producer's codec.
    pub compression: Option<Compression>,
    /// The broker's current time, in Unix milliseconds.
    pub now_ms: i64,
    pub max_decompressed_message_bytes: u32,
}

impl RecordRules {
    pub fn new(config: &LogConfig, now_ms: i64) -> Self {
        Self {
            keys_required: config.compacted,
            log_append_time: config.log_append_time,
            timestamp_before_max_ms: config.message_timestamp_before_max_ms,
            timestamp_after_max_ms: config.message_timestamp_after_max_ms,
            max_message_bytes: config.max_message_bytes,
            compression: config.compression,
            now_ms,
            max_decompressed_message_bytes: config.max_decompressed_message_bytes,
        }
    }

    /// Whether validating `batch` is expensive, because its records must be decompressed or compressed.
    pub fn is_long_work(&self, batch: &[u8]) -> bool {
        let compressed = BatchHeader::decode(batch).is_ok_and(|header| header.is_compressed());
        compressed || self.compression.is_some_and(|compression| compression.codec != Codec::None)
    }
}

/// The source of a batch, which determines the producer state checks that apply (`AppendOrigin`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    Client,
    /// A batch that this broker created itself, such as a coordinator's records. Its sequence numbers are not checked.
    Coordinator,
    /// A transaction's commit or abort marker. `transaction_version` determines how strictly its producer epoch is
    /// checked (KIP-1228).
    Marker {
        transaction_version: i8,
    },
}

/// A batch that is ready to append: either checked by [`validate`] or created by this broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ValidBatch {
    header: BatchHeader,
    records: Bytes,
    origin: Origin,
}

impl ValidBatch {
    /// Wraps a batch that this broker created, without validating its records.
    pub fn of_own(bytes: &Bytes, origin: Origin) -> Result<Self, AppendError> {
        let batch = Batch::parse(bytes)?;
        Ok(Self { header: batch.header, records: batch.records_bytes(), origin })
    }

    /// Applies `LogAppendTime` to a batch that the broker created itself, such as a transaction marker, if the topic
    /// uses that timestamp type. Other batches are returned unchanged.
    ///
    /// Kafka does this in `LogValidator`. Here it is a separate step, because the broker's own batches skip
    /// [`validate`].
    pub fn with_timestamp_type(mut self, rules: &RecordRules) -> Self {
        if rules.log_append_time && self.origin != Origin::Client {
            self.header.set_max_timestamp(true, rules.now_ms, &self.records);
        }
        self
    }

    pub(crate) fn origin(&self) -> Origin {
        self.origin
    }

    /// Returns the header as it will be stored, with its final maximum timestamp, attributes and checksum.
    pub fn header(&self) -> &BatchHeader {
        &self.header
    }

    /// Returns the records, compressed as the topic requires.
    pub(crate) fn records(&self) -> &Bytes {
        &self.records
    }
}

/// The errors of individual records in a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadRecords {
    /// Whether any record has an invalid timestamp, which makes `INVALID_TIMESTAMP` the batch's error.
    pub untimely: bool,
    /// The index in the batch and the error message of each invalid record.
    pub records: Vec<(i32, String)>,
}

/// Validates the single batch in `bytes`: its framing, its header and every record.
pub fn validate(bytes: &Bytes, rules: &RecordRules) -> Result<ValidBatch, AppendError> {
    validate_with(bytes, rules, Codecs::PORTABLE)
}

/// Does the same as [`validate`] with `codecs`.
pub fn validate_with(bytes: &Bytes, rules: &RecordRules, codecs: Codecs) -> Result<ValidBatch, AppendError> {
    let header = check_header(bytes, rules)?;
    let source = header.codec()?;
    check_counts(&header)?;
    let target = rules.compression.unwrap_or(Compression { codec: source, level: -1 });
    let batch = Unchecked { header, records: bytes.slice(HEADER_LEN..), source, rules, codecs };
    let valid = match (source, target.codec) {
        (Codec::None, Codec::None) => batch.validate_uncompressed()?,
        (source, target) if source == target => batch.validate_compressed()?,
        _ => batch.recompress(target)?,
    };
    let size = valid.header.total_len();
    if size > rules.max_message_bytes as usize {
        return Err(AppendError::TooLarge { size, limit: rules.max_message_bytes });
    }
    Ok(valid)
}

/// Decodes and returns the header of a client's batch. First checks that its base offset is 0, that its size is within
/// `max.message.bytes`, and that its checksum is correct, in that order (`UnifiedLog.analyzeAndValidateRecords`).
fn check_header(bytes: &[u8], rules: &RecordRules) -> Result<BatchHeader, AppendError> {
    if let Some(base_offset) = bytes.first_chunk::<8>()
        && *base_offset != [0; 8]
    {
        return Err(AppendError::Invalid(BatchError::Invalid("the base offset of what a client sends is 0")));
    }
    if bytes.len() > rules.max_message_bytes as usize {
        return Err(AppendError::TooLarge { size: bytes.len(), limit: rules.max_message_bytes });
    }
    let header = BatchHeader::decode(bytes)?;
    if header.total_len() != bytes.len() {
        return Err(BatchError::Incomplete { have: bytes.len(), need: header.total_len() }.into());
    }
    header.check_crc(bytes)?;
    Ok(header)
}

/// Checks the header's record count, last offset delta and base sequence, and rejects control batches
/// (`LogValidator.validateBatch`).
fn check_counts(header: &BatchHeader) -> Result<(), AppendError> {
    let wrong = |why| Err(AppendError::Invalid(BatchError::Invalid(why)));
    if header.last_offset_delta < 0 {
        return wrong("the last offset delta is negative");
    }
    if header.record_count <= 0 {
        return wrong("the record count is not positive");
    }
    if i64::from(header.record_count) != i64::from(header.last_offset_delta) + 1 {
        return wrong("record count and last offset delta do not agree");
    }
    if header.is_control() {
        return wrong("clients may not write control batches");
    }
    // Without a producer id, epoch and sequence are ignored, and clients may send arbitrary values.
    if header.has_producer_id() && header.base_sequence < 0 {
        return wrong("a producer id without a sequence");
    }
    Ok(())
}

/// A batch whose records have not been validated yet.
struct Unchecked<'a> {
    header: BatchHeader,
    records: Bytes,
    source: Codec,
    codecs: Codecs,
    rules: &'a RecordRules,
}

impl Unchecked<'_> {
    /// Validates the records of a batch that arrived uncompressed and will be stored uncompressed, and returns the
    /// batch ready to append (`assignOffsetsNonCompressed`). The records are not re-encoded, and their offset deltas
    /// are not checked.
    fn validate_uncompressed(self) -> Result<ValidBatch, AppendError> {
        let mut seen = RecordValidator::new(&self);
        let mut rest = &self.records[..];
        for index in 0..self.header.record_count {
            let record = BorrowedRecord::parse(rest)?;
            seen.record(index, record.timestamp_delta, record.key.is_some());
            rest = &rest[record.len..];
        }
        if !rest.is_empty() {
            return Err(BatchError::Record("bytes behind the last record").into());
        }
        self.finish_in_place(seen)
    }

    /// Validates the records of a compressed batch that does not need to be recompressed with another codec. The
    /// records are decompressed for checking, but stored as they arrived
    /// (`validateMessagesAndAssignOffsetsCompressed`).
    fn validate_compressed(self) -> Result<ValidBatch, AppendError> {
        let mut seen = RecordValidator::new(&self);
        let mut dense = true;
        let mut stream = self.stream()?;
        for index in 0..self.header.record_count {
            let record = stream.next_partial()?;
            if index == self.header.record_count - 1 && !stream.is_at_end()? {
                return Err(BatchError::Record("bytes behind the last record").into());
            }
            let good = seen.record(index, record.timestamp_delta, record.has_key);
            dense &= !good || record.offset_delta == index;
        }
        // Kafka would try to rebuild the batch and fail, because it has skipped parts of the records.
        let sparse =
            AppendError::Unreadable(BatchError::Invalid("offset deltas of packed records are not 0, 1, 2, ..."));
        seen.check_records()?;
        if dense { self.finish_in_place(seen) } else { Err(sparse) }
    }

    fn stream(&self) -> Result<RecordStream<'_>, BatchError> {
        let stream = self.codecs.stream(self.source, &self.records, DEFAULT_DECOMPRESSED_LIMIT)?;
        Ok(stream.with_max_record_bytes(self.rules.max_decompressed_message_bytes))
    }

    fn finish_in_place(self, seen: RecordValidator<'_>) -> Result<ValidBatch, AppendError> {
        let mut header = self.header;
        let max_timestamp = seen.finish()?;
        header.set_max_timestamp(self.rules.log_append_time, max_timestamp, &self.records);
        Ok(ValidBatch { header, records: self.records, origin: Origin::Client })
    }

    /// Validates the records while rebuilding the batch with `target`, the topic's compression codec and level. Returns
    /// the rebuilt batch (`buildRecordsAndAssignOffsets`).
    fn recompress(self, target: Compression) -> Result<ValidBatch, AppendError> {
        let header = &self.header;
        let mut seen = RecordValidator::new(&self);
        let mut builder = BatchBuilder::new().codec(target.codec).producer(
            header.producer_id,
            header.producer_epoch,
            header.base_sequence,
        );
        if header.is_transactional() {
            builder = builder.transactional();
        }
        let mut negative_time = false;
        let mut body = Vec::new();
        let mut plain = &self.records[..];
        let mut stream = match self.source {
            Codec::None => None,
            _ => Some(self.stream()?),
        };
        for index in 0..header.record_count {
            let last = index == header.record_count - 1;
            let (record, more) = match &mut stream {
                Some(stream) => {
                    let record = stream.next_whole(&mut body)?;
                    (record, last && !stream.is_at_end()?)
                }
                None => {
                    let record = BorrowedRecord::parse(plain)?;
                    plain = &plain[record.len..];
                    (record, last && !plain.is_empty())
                }
            };
            if more {
                return Err(BatchError::Record("bytes behind the last record").into());
            }
            let is_valid = seen.record(index, record.timestamp_delta, record.key.is_some());
            if is_valid && seen.wrong.records.is_empty() {
                let timestamp = seen.timestamp(record.timestamp_delta);
                negative_time |= timestamp < NO_TIMESTAMP;
                builder.push_borrowed(timestamp, &record);
                if builder.size() > DEFAULT_DECOMPRESSED_LIMIT {
                    return Err(BatchError::TooLarge { limit: DEFAULT_DECOMPRESSED_LIMIT }.into());
                }
            }
        }
        let max_timestamp = seen.finish()?;
        let unreadable = |why| Err(AppendError::Unreadable(BatchError::Invalid(why)));
        if negative_time {
            return unreadable("a record's timestamp is before 1970");
        }
        // `MemoryRecordsBuilder` rejects these values in a rebuilt batch, although in-place validation ignores them.
        let unsound = header.producer_epoch == NO_PRODUCER_EPOCH || header.base_sequence <= NO_SEQUENCE;
        if header.producer_id != NO_PRODUCER_ID && unsound {
            return unreadable("a producer id without epoch or sequence");
        }
        let (mut header, records) = builder.compress_with(|records| self.codecs.compress(target, records));
        header.set_max_timestamp(self.rules.log_append_time, max_timestamp, &records);
        Ok(ValidBatch { header, records, origin: Origin::Client })
    }
}

/// The rule that a record breaks. Its message is written separately, which keeps the check of a valid record short.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RecordFault {
    NoKey,
    Timestamp,
    TimestampType,
}

/// Accumulates the maximum timestamp and the errors of the records validated so far.
struct RecordValidator<'a> {
    rules: &'a RecordRules,
    base_timestamp: i64,
    /// The timestamp that applies to every record, if the client set the batch's timestamp type to `LogAppendTime`.
    /// `None` for a `CreateTime` batch, whose records have their own timestamps.
    append_time: Option<i64>,
    max_timestamp: i64,
    wrong: BadRecords,
}

impl<'a> RecordValidator<'a> {
    fn new(batch: &Unchecked<'a>) -> Self {
        let header = &batch.header;
        Self {
            rules: batch.rules,
            base_timestamp: header.base_timestamp,
            append_time: header.is_log_append_time().then_some(header.max_timestamp),
            max_timestamp: NO_TIMESTAMP,
            wrong: BadRecords { untimely: false, records: Vec::new() },
        }
    }

    fn timestamp(&self, delta: i64) -> i64 {
        self.append_time.unwrap_or(self.base_timestamp.wrapping_add(delta))
    }

    /// Checks the key and timestamp of the record at `index` in the batch against the topic's rules, and returns
    /// whether it is valid (`LogValidator.validateRecord`). Also stores any error and updates the batch's maximum
    /// timestamp.
    #[inline]
    fn record(&mut self, index: i32, timestamp_delta: i64, has_key: bool) -> bool {
        let timestamp = self.timestamp(timestamp_delta);
        self.max_timestamp = self.max_timestamp.max(timestamp);
        let Some(fault) = self.fault(timestamp, has_key) else { return true };
        self.reject(index, timestamp, fault);
        false
    }

    #[inline]
    fn fault(&self, timestamp: i64, has_key: bool) -> Option<RecordFault> {
        let rules = self.rules;
        if rules.keys_required && !has_key {
            return Some(RecordFault::NoKey);
        }
        if !rules.log_append_time && timestamp != NO_TIMESTAMP {
            let age_ms = rules.now_ms.wrapping_sub(timestamp);
            let is_untimely =
                age_ms > rules.timestamp_before_max_ms || age_ms.wrapping_neg() > rules.timestamp_after_max_ms;
            return is_untimely.then_some(RecordFault::Timestamp);
        }
        self.append_time.map(|_| RecordFault::TimestampType)
    }

    #[cold]
    fn reject(&mut self, index: i32, timestamp: i64, fault: RecordFault) {
        let rules = self.rules;
        let why = match fault {
            RecordFault::NoKey => "a compacted topic takes no record without a key".to_owned(),
            RecordFault::Timestamp => {
                let earliest = rules.now_ms.wrapping_sub(rules.timestamp_before_max_ms);
                let latest = rules.now_ms.wrapping_add(rules.timestamp_after_max_ms);
                format!("the timestamp {timestamp} is not within {earliest} and {latest}, which the topic allows")
            }
            RecordFault::TimestampType => "only a broker may set the timestamp type to LogAppendTime".to_owned(),
        };
        self.wrong.untimely |= fault != RecordFault::NoKey;
        if self.wrong.records.len() < RECORD_ERRORS_MAX {
            self.wrong.records.push((index, why));
        }
    }

    fn check_records(&mut self) -> Result<(), AppendError> {
        if self.wrong.records.is_empty() {
            return Ok(());
        }
        let none = BadRecords { untimely: false, records: Vec::new() };
        Err(AppendError::BadRecords(std::mem::replace(&mut self.wrong, none)))
    }

    /// Ends the validation of a batch, and returns the value for its header's maximum timestamp. With `LogAppendTime`,
    /// that is the broker's current time. Fails if any record was invalid.
    fn finish(mut self) -> Result<i64, AppendError> {
        self.check_records()?;
        Ok(if self.rules.log_append_time { self.rules.now_ms } else { self.max_timestamp })
    }
}
