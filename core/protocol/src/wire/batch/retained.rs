//! Rewrites a batch after compaction (`MemoryRecords.filterTo`): records are removed, but offsets, sequence numbers and
//! the producer ID are preserved.

use bytes::{Bytes, BytesMut};

use super::{
    BatchError, BatchHeader, Codec, Codecs,
    header::{CONTROL, DELETE_HORIZON, HEADER_LEN, LOG_APPEND_TIME, LOG_OVERHEAD, NO_TIMESTAMP, TRANSACTIONAL},
    varint::{put_varint, put_varlong, read_varint, read_varlong, varlong_len},
};

/// A record that compaction retains.
#[derive(Clone, Copy, Debug)]
pub struct RetainedRecord<'a> {
    /// The record's uncompressed bytes, including its length prefix.
    pub bytes: &'a [u8],
    pub timestamp: i64,
}

/// Returns the compacted batch: the original `header` with only the records in `kept`, which must not be empty.
/// `delete_horizon_ms`, if set, is stored as the time after which the batch's tombstones may be removed (KIP-534).
/// A batch does not name its level, so it gets the codec's default.
pub fn retained(
    header: &BatchHeader,
    kept: &[RetainedRecord<'_>],
    delete_horizon_ms: Option<i64>,
    codecs: Codecs,
) -> Result<Bytes, BatchError> {
    let codec = header.codec()?;
    let base_timestamp = delete_horizon_ms.unwrap_or(kept[0].timestamp);
    let mut records = BytesMut::with_capacity(kept.iter().map(|record| record.bytes.len() + 10).sum());
    for record in kept {
        put_with_timestamp(&mut records, record.bytes, record.timestamp.wrapping_sub(base_timestamp))?;
    }
    let records = if codec == Codec::None { records.freeze() } else { codecs.compress(codec.into(), &records).into() };
    let newest = kept.iter().map(|record| record.timestamp).fold(NO_TIMESTAMP, i64::max);
    let horizon = if delete_horizon_ms.is_some() { DELETE_HORIZON } else { 0 };
    let changed = BatchHeader {
        attributes: header.attributes & PRESERVED_ATTRIBUTES | codec as i16 | horizon,
        base_timestamp,
        max_timestamp: if header.is_log_append_time() { header.max_timestamp } else { newest },
        record_count: kept.len() as i32,
        ..*header
    };
    Ok(assemble(changed, &records))
}

/// Returns the batch with all records removed. Compaction keeps such an empty batch because its header preserves the
/// producer's last sequence number or the log's next offset.
pub fn emptied(header: &BatchHeader) -> Bytes {
    let attributes = header.attributes & PRESERVED_ATTRIBUTES;
    assemble(BatchHeader { attributes, base_timestamp: NO_TIMESTAMP, record_count: 0, ..*header }, &[])
}

/// The mask of the batch attributes that compaction copies when it rewrites a batch: the timestamp type and the
/// transactional and control flags.
const PRESERVED_ATTRIBUTES: i16 = LOG_APPEND_TIME | TRANSACTIONAL | CONTROL;

fn assemble(mut header: BatchHeader, records: &[u8]) -> Bytes {
    header.batch_length = (HEADER_LEN - LOG_OVERHEAD + records.len()) as i32;
    header.set_crc(records);
    [&header.encode()[..], records].concat().into()
}

/// Appends the encoded `record` to `out` with its timestamp delta replaced by `timestamp_delta`, and its length prefix
/// adjusted to match.
fn put_with_timestamp(out: &mut BytesMut, record: &[u8], timestamp_delta: i64) -> Result<(), BatchError> {
    const CUT: BatchError = BatchError::Record("cut short");
    let mut rest = record;
    read_varint(&mut rest).map_err(|_| CUT)?;
    let (&attributes, mut rest) = rest.split_first().ok_or(CUT)?;
    read_varlong(&mut rest).map_err(|_| CUT)?;
    put_varint(out, (1 + varlong_len(timestamp_delta) + rest.len()) as i32);
    out.extend_from_slice(&[attributes]);
    put_varlong(out, timestamp_delta);
    out.extend_from_slice(rest);
    Ok(())
}
