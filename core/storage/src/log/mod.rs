//! The log of one partition: segments of record batches, their indexes, leader epochs and producer state.
//!
//! Files have Apache Kafka's names and formats, so its tools can read them. The same log type stores topics and
//! `__cluster_metadata`. An offset identifies a record; a position is a byte index in a segment file.

// Public interface.
pub mod checkpoint;
pub mod cleaner;
mod config;
mod error;
mod partition_log;
pub mod rejection;
pub mod remote_index;
pub mod validator;

// Components of a log.
mod aborted;
mod aborted_check;
mod aborted_checkpoint;
mod epoch_cache;
mod files;
mod holes;
mod index;
mod offset_index;
mod producer_state;
mod scan;
mod segment;
mod tail;
mod time_index;
mod transactions;
mod unflushed;

// Operations on a log.
mod append;
mod audit;
mod copy;
mod excision;
mod inspection;
mod marker;
mod read;
mod recovery;
mod retention;
mod salvage;
mod tier;
mod truncate;
mod verify;

pub use self::{
    aborted::AbortedTxn,
    append::Appended,
    audit::SegmentSummary,
    config::{LogConfig, Tiering},
    copy::{CopyError, LogCopy},
    epoch_cache::EpochCache,
    error::{AppendError, LookupError, ReadError},
    files::is_derived_file,
    inspection::Inspection,
    partition_log::{Flush, Log},
    producer_state::{BatchMetadata, ProducerEntry, ProducerStates},
    read::{Backlog, Fetched, TimestampOffset},
    recovery::{OpenFrom, Recovery},
    retention::RetentionResult,
    salvage::is_torn_write,
    tier::{ClosedSegment, RemoteState, SegmentData},
    validator::{Origin, RecordRules, ValidBatch},
};

#[cfg(test)]
mod inspection_tests;
#[cfg(test)]
mod property_tests;
#[cfg(test)]
mod salvage_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod torn_write_tests;
