//! Former functions of `wire::batch`.

use crate::{
    log::{LogConfig, RecordRules, validator},
    wire::batch::{Batch, BatchError},
};

/// Writes the base offset and the leader epoch into a batch. Neither is covered by the checksum.
#[deprecated(since = "0.2.0", note = "set the fields of `BatchHeader` and use `encode`")]
pub fn stamp(batch: &mut [u8], base_offset: i64, leader_epoch: i32) {
    batch[0..8].copy_from_slice(&base_offset.to_be_bytes());
    batch[12..16].copy_from_slice(&leader_epoch.to_be_bytes());
}

/// Checks a batch as a leader does for a topic without restrictions.
#[deprecated(since = "0.2.0", note = "use `log::validator::validate`")]
pub fn validate_client_batch(batch: &Batch) -> Result<(), BatchError> {
    batch.header.codec()?;
    batch.check_crc()?;
    let valid = validator::validate(&batch.bytes, &unrestricted());
    valid.map(drop).map_err(|_| BatchError::Invalid("a leader would reject this batch"))
}

pub(super) fn unrestricted() -> RecordRules {
    RecordRules {
        timestamp_after_max_ms: i64::MAX,
        max_message_bytes: u32::MAX,
        ..RecordRules::new(&LogConfig::default(), 0)
    }
}

/// Checks that every record can be read within `limit` decompressed bytes, and that the offsets are consecutive.
#[deprecated(since = "0.2.0", note = "use `log::validator::validate`")]
pub fn validate_records(batch: &Batch, limit: usize) -> Result<(), BatchError> {
    let offsets = batch.records_within(limit).map(|record| Ok(record?.offset));
    let offsets = offsets.collect::<Result<Vec<i64>, BatchError>>()?;
    let is_dense = offsets.into_iter().eq(batch.header.base_offset..batch.header.next_offset());
    if is_dense { Ok(()) } else { Err(BatchError::Invalid("record offsets do not match the header")) }
}
