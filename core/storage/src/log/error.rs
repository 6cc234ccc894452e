//! Log errors and their Kafka error codes.

use lab_protocol::wire::batch::BatchError;
use thiserror::Error;

use super::validator::BadRecords;
use crate::disk::DiskError;

/// Maximum number of invalid records listed in a batch's error message.
const MAX_RECORDS_IN_MESSAGE: usize = 3;

/// The reason that a batch was not appended to a log. A leader's log is unchanged after any of these errors, but a
/// follower may already have appended earlier batches of the same fetch.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum AppendError {
    /// A retry of one of the producer's last five batches (KIP-98). The response reports success with the original
    /// offsets.
    #[error("duplicate of the batch at offsets {base_offset} to {last_offset}")]
    Duplicate { base_offset: i64, last_offset: i64, timestamp: i64 },
    #[error("producer {producer_id} sent sequence {found}, the next one is {expected}")]
    OutOfOrderSequence { producer_id: i64, expected: i32, found: i32 },
    #[error("producer {producer_id} has epoch {current}, the batch says {found}")]
    InvalidProducerEpoch { producer_id: i64, current: i16, found: i16 },
    #[error("producer {producer_id} has a transaction open since offset {since}; the batch is not part of one")]
    InvalidTxnState { producer_id: i64, since: i64 },
    #[error("the marker's coordinator epoch {found} is older than {current}")]
    TransactionCoordinatorFenced { current: i32, found: i32 },
    #[error("the batch has {size} bytes, max.message.bytes is {limit}")]
    TooLarge { size: usize, limit: u32 },
    #[error("the batch has {size} bytes, segment.bytes is {limit}")]
    LargerThanSegment { size: usize, limit: u32 },
    #[error("the records unpack to more than {limit} bytes")]
    UnpacksTooLarge { limit: usize },
    #[error("{}", describe(.0))]
    BadRecords(BadRecords),
    /// The batch cannot be decoded, for example because its codec is unknown or decompression fails. As in Kafka, the
    /// client receives `UNKNOWN_SERVER_ERROR`.
    #[error("unreadable batch: {0}")]
    Unreadable(BatchError),
    /// The checksum, length or header is corrupt.
    #[error("corrupt batch: {0}")]
    Corrupt(BatchError),
    /// The batch is well-formed but violates a validation rule.
    #[error("invalid batch: {0}")]
    Invalid(BatchError),
    #[error("expected one record batch, found {0}")]
    NotOneBatch(usize),
    /// A follower fetched a batch whose offsets cannot follow the end of its log. Either the batch overlaps existing
    /// records, or it ends more than `i32::MAX` offsets beyond the log end offset.
    #[error("batch at offset {found} does not follow the log end {log_end_offset}")]
    OffsetsOutOfOrder { log_end_offset: i64, found: i64 },
    #[error(transparent)]
    Disk(#[from] DiskError),
}

impl AppendError {
    /// Returns the Kafka protocol error code to send to the producer. A duplicate batch gives 0, because it is reported
    /// as a success.
    pub(crate) fn code(&self) -> i16 {
        match self {
            Self::Duplicate { .. } => 0,
            Self::OutOfOrderSequence { .. } => 45,
            Self::InvalidProducerEpoch { .. } => 47,
            Self::InvalidTxnState { .. } => 48,
            Self::TransactionCoordinatorFenced { .. } => 52,
            Self::TooLarge { .. } | Self::UnpacksTooLarge { .. } => 10,
            Self::LargerThanSegment { .. } => 18,
            Self::BadRecords(bad) => {
                if bad.untimely {
                    32
                } else {
                    87
                }
            }
            Self::Corrupt(_) => 2,
            Self::Invalid(_) | Self::NotOneBatch(_) => 87,
            Self::OffsetsOutOfOrder { .. } | Self::Unreadable(_) => -1,
            Self::Disk(_) => 56,
        }
    }
}

/// Returns the error message for a batch with invalid records. The message gives the index and error of the first few
/// such records (`LogValidator.processRecordErrors`).
fn describe(bad: &BadRecords) -> String {
    let named = bad.records.iter().take(MAX_RECORDS_IN_MESSAGE);
    let named: Vec<String> = named.map(|(index, why)| format!("record {index}: {why}")).collect();
    format!("the batch is rejected because of single records, first these: {}", named.join("; "))
}

impl From<BatchError> for AppendError {
    fn from(error: BatchError) -> Self {
        match error {
            BatchError::Crc { .. } | BatchError::Length(_) | BatchError::Incomplete { .. } => Self::Corrupt(error),
            BatchError::Magic(magic) if !(0..=1).contains(&magic) => Self::Corrupt(error),
            BatchError::UnknownCodec(_) | BatchError::Decompress { .. } | BatchError::EndlessLength => {
                Self::Unreadable(error)
            }
            BatchError::TooLarge { limit } => Self::UnpacksTooLarge { limit },
            BatchError::Magic(_) | BatchError::Record(_) | BatchError::Invalid(_) => Self::Invalid(error),
        }
    }
}

/// The reason why reading records from a partition log failed.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ReadError {
    /// The requested offset is outside the log's offset range. The client receives `OFFSET_OUT_OF_RANGE` (error code
    /// 1).
    #[error("offset {offset} is outside of {log_start_offset} to {log_end_offset}")]
    OffsetOutOfRange { offset: i64, log_start_offset: i64, log_end_offset: i64 },
    #[error(transparent)]
    Disk(#[from] DiskError),
}

impl ReadError {
    #[cfg(test)]
    pub(crate) fn code(&self) -> i16 {
        match self {
            Self::OffsetOutOfRange { .. } => 1,
            Self::Disk(_) => 56,
        }
    }
}

/// The reason why a search for an offset by timestamp in a partition log failed.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum LookupError {
    /// A batch in the log cannot be decoded. As in Kafka, an append validates only part of a compressed record, so the
    /// damage may first show in a lookup by timestamp.
    #[error("unreadable batch: {0}")]
    Unreadable(#[from] BatchError),
    #[error(transparent)]
    Disk(#[from] DiskError),
}

impl LookupError {
    pub fn code(&self) -> i16 {
        match self {
            Self::Unreadable(error) => AppendError::from(error.clone()).code(),
            Self::Disk(_) => 56,
        }
    }
}
