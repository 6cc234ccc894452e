//! Checks that a partition's produce data is exactly one batch, before it reaches the log
//! (`ProduceRequest.validateRecords`). All other checks are in [`super::validator`].

use bytes::Bytes;
use lab_protocol::wire::{
    batch::{Codec, LOG_OVERHEAD, MAGIC},
    error::ErrorCode,
};
use serde::{Deserialize, Serialize};

use super::AppendError;

/// First Produce version that may carry zstd (KIP-110).
const ZSTD_SINCE: i16 = 7;

/// The error code and message with which the broker rejects one partition's records in a Produce request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rejection {
    pub error: i16,
    pub message: String,
    /// The index in the batch and the error message of each invalid record.
    pub records: Vec<(i32, String)>,
    /// Whether the Produce response reports the partition's log start offset together with this error. Kafka does so
    /// for most errors that occur while appending to the log, but not for a corrupt or oversized batch
    /// (`ReplicaManager.appendRecordsToLeader`).
    #[serde(default)]
    pub by_log: bool,
    /// Whether this error fails the whole Produce request rather than just one partition. The response to such a
    /// request includes an error message (`ProduceRequest.getErrorResponse`).
    #[serde(default)]
    pub whole: bool,
}

impl Rejection {
    pub fn new(error: ErrorCode, message: impl Into<String>) -> Self {
        Self { error: error.code(), message: message.into(), records: Vec::new(), by_log: false, whole: false }
    }

    /// Creates an `UNKNOWN_SERVER_ERROR` rejection, for a case where Kafka throws an exception that has no error code
    /// of its own.
    fn unknown(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::UnknownServerError, message)
    }

    /// Makes the Produce response include the log start offset, by marking this rejection as raised by the log append.
    /// Errors that Kafka returns without that offset, such as `CORRUPT_MESSAGE` and `MESSAGE_TOO_LARGE`, stay unmarked.
    #[must_use]
    pub fn by_log(self) -> Self {
        let without = [
            ErrorCode::CorruptMessage,
            ErrorCode::MessageTooLarge,
            ErrorCode::RecordListTooLarge,
            ErrorCode::KafkaStorageError,
            ErrorCode::NotLeaderOrFollower,
            ErrorCode::UnknownTopicOrPartition,
        ];
        Self { by_log: !without.iter().any(|error| error.code() == self.error), ..self }
    }
}

impl From<AppendError> for Rejection {
    fn from(error: AppendError) -> Self {
        let code = error.code();
        let message = error.to_string();
        let records = if let AppendError::BadRecords(bad) = error { bad.records } else { Vec::new() };
        Self { error: code, message, records, by_log: false, whole: false }.by_log()
    }
}

/// Returns the total size in bytes of the first record batch in `bytes`, or `None` if `bytes` ends before the batch
/// does. Fails if the batch's length field or magic byte is invalid (`ByteBufferLogInputStream`).
pub(crate) fn batch_len(bytes: &[u8]) -> Result<Option<usize>, Rejection> {
    /// The smallest valid value of a batch's length field. It is the size of an empty record in the oldest message
    /// format, version 0.
    const MIN_BATCH_LEN: i32 = 14;
    let corrupt = |why: String| Err(Rejection::new(ErrorCode::CorruptMessage, why));
    let Some(len) = bytes.get(8..LOG_OVERHEAD) else { return Ok(None) };
    let len = i32::from_be_bytes(len.try_into().expect("four bytes"));
    if len < MIN_BATCH_LEN {
        return corrupt(format!("batch length {len} is less than a batch can have"));
    }
    let Some(&magic) = bytes.get(16) else { return Ok(None) };
    if !(0..=MAGIC).contains(&(magic as i8)) {
        return corrupt(format!("record batch format {} is unknown", magic as i8));
    }
    if len > i32::MAX - LOG_OVERHEAD as i32 {
        return Err(Rejection::unknown("the batch length does not fit 32 bits with what it does not count"));
    }
    let len = LOG_OVERHEAD + len as usize;
    Ok((len <= bytes.len()).then_some(len))
}

/// Returns the one record batch in `records`, a partition's data from a Produce request of version `version`. A
/// trailing partial batch is ignored.
///
/// Fails unless there is exactly one complete batch, in message format 2. Also fails if the batch uses zstd and
/// `version` is below 7.
pub fn single_batch(records: &Bytes, version: i16) -> Result<Bytes, Rejection> {
    let invalid = |why: &str| Err(Rejection::new(ErrorCode::InvalidRecord, why));
    let Some(len) = batch_len(records)? else {
        return invalid("Produce requests must have exactly one record batch per partition, and this one has none");
    };
    if records[16] as i8 != MAGIC {
        return invalid("record batches of the formats 0 and 1 are not supported, only 2");
    }
    if version < ZSTD_SINCE && attributes(records) & 0x07 == Codec::Zstd as u8 {
        let why = "zstd needs Produce version 7 or newer (KIP-110)";
        return Err(Rejection::new(ErrorCode::UnsupportedCompressionType, why));
    }
    if batch_len(&records[len..])?.is_some() {
        return invalid("Produce requests must have exactly one record batch per partition, and this one has more");
    }
    Ok(records.slice(..len))
}

/// Returns whether the first batch in a partition's produce data is transactional
/// (`RequestUtils.hasTransactionalRecords`). Fails if its length or magic byte is corrupt. The broker calls this for
/// every partition before any other check.
pub fn is_transactional(records: &Bytes) -> Result<bool, Rejection> {
    const TRANSACTIONAL: u8 = 0x10;
    Ok(batch_len(records)?.is_some() && records[16] as i8 == MAGIC && attributes(records) & TRANSACTIONAL != 0)
}

/// Returns a rejection if one partition's `records` make Kafka fail the whole Produce request. That happens for an
/// unknown compression codec before request version 7 (`ProduceRequest.validateRecords`), and for a batch too short to
/// hold a producer id (`ReplicaManager.handleProduceAppend`).
pub fn request_level_rejection(records: &Bytes, version: i16) -> Option<Rejection> {
    const PRODUCER_ID_END: usize = 51;
    let is_batch = matches!(batch_len(records), Ok(Some(_))) && records[16] as i8 == MAGIC;
    if is_batch && version < ZSTD_SINCE && attributes(records) & 0x07 > Codec::Zstd as u8 {
        return Some(Rejection::unknown("there is no such compression codec"));
    }
    let short = single_batch(records, version).is_ok_and(|batch| batch.len() < PRODUCER_ID_END);
    short.then(|| Rejection::unknown("the batch ends before its producer id does"))
}

/// Returns the low byte of a record batch's attributes field, which holds the codec and all flags. Even a batch of the
/// minimum valid length includes this byte.
fn attributes(batch: &[u8]) -> u8 {
    batch[22]
}
