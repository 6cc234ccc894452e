//! The former module `replica::validate`.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::batch::unrestricted;
use crate::{
    log::{self, LogConfig, rejection, validator::validate},
    replica::settings::Settings,
    wire::{batch::Batch, error::ErrorCode},
};

#[deprecated(since = "0.2.0", note = "use `log::rejection::Rejection`")]
pub type Refusal = rejection::Rejection;

#[deprecated(since = "0.2.0", note = "use `log::RecordRules`")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordRules {
    pub keys_required: bool,
    /// The earliest timestamp allowed.
    pub earliest_ms: Option<i64>,
}

impl RecordRules {
    pub fn new(settings: &Settings, now_wall_ms: i64) -> Self {
        let before_max_ms = settings.log.message_timestamp_before_max_ms;
        let is_checked = !settings.log.log_append_time && before_max_ms != i64::MAX;
        let earliest_ms = is_checked.then(|| now_wall_ms.saturating_sub(before_max_ms));
        Self { keys_required: settings.log.compacted, earliest_ms }
    }

    /// Whether checking this batch requires decoding its records.
    pub fn open(&self, batch: &Batch) -> bool {
        batch.header.is_compressed() || self.keys_required || self.earliest_ms.is_some()
    }
}

#[deprecated(since = "0.2.0", note = "use `log::rejection::single_batch`")]
pub fn the_batch(records: &Bytes, version: i16) -> Result<Batch, Refusal> {
    let batch = Batch::parse(&rejection::single_batch(records, version)?);
    batch.map_err(|error| Refusal::new(ErrorCode::CorruptMessage, error.to_string()))
}

#[deprecated(since = "0.2.0", note = "use `log::validator::validate`")]
pub fn validate_records(batch: &Batch, rules: &RecordRules) -> Result<(), Refusal> {
    let mut current = log::RecordRules { keys_required: rules.keys_required, ..unrestricted() };
    if let Some(earliest_ms) = rules.earliest_ms {
        (current.now_ms, current.timestamp_before_max_ms) = (earliest_ms, 0);
    }
    validate(&batch.bytes, &current).map(drop).map_err(Refusal::from)
}

/// The rejection of a batch with timestamps outside the topic's range, listing those records.
#[deprecated(since = "0.2.0", note = "use `log::validator::validate`")]
pub fn untimely(batch: &Batch, log: &LogConfig, now_ms: i64) -> Refusal {
    let rules = log::RecordRules {
        now_ms,
        timestamp_before_max_ms: log.message_timestamp_before_max_ms,
        timestamp_after_max_ms: log.message_timestamp_after_max_ms,
        ..unrestricted()
    };
    let rejected = validate(&batch.bytes, &rules).err().map(Refusal::from);
    rejected.unwrap_or_else(|| Refusal::new(ErrorCode::InvalidTimestamp, "no record is out of range"))
}
