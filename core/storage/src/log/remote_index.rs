//! Lookups in the indexes of a remote segment, which are in memory. Any bytes are accepted, because the caller checks
//! the batches that a lookup leads to.

use lab_protocol::wire::batch::{Batch, BatchError};

use super::{
    index::Entry,
    offset_index::OffsetEntry,
    read::{TimestampOffset, find_in},
    time_index::TimeEntry,
};

/// Returns the checksum of an index object.
pub fn checksum(bytes: &[u8]) -> u32 {
    crc32c::crc32c(bytes)
}

/// Returns the position from which a scan finds `offset`, which is relative to the segment's first.
pub fn position_before(offset_index: &[u8], offset: i64) -> u64 {
    let before = count(offset_index, |entry: OffsetEntry| i64::from(entry.last_offset) <= offset);
    before.checked_sub(1).and_then(|at| get::<OffsetEntry>(offset_index, at)).map_or(0, |entry| entry.position.into())
}

/// Returns the relative offset of the first indexed batch at or after `position` (`OffsetIndex.fetchUpperBoundOffset`).
pub fn offset_after(offset_index: &[u8], position: u64) -> Option<i64> {
    let before = count(offset_index, |entry: OffsetEntry| u64::from(entry.position) < position);
    get::<OffsetEntry>(offset_index, before).map(|entry| entry.last_offset.into())
}

/// Returns the position from which a scan finds the first record at or after `timestamp`, if the segment has one.
pub fn position_of_time(time_index: &[u8], offset_index: &[u8], timestamp: i64) -> Option<u64> {
    // Both indexes are written together, so everything up to the previous offset index entry is older.
    let first: TimeEntry = get(time_index, count(time_index, |entry: TimeEntry| entry.timestamp < timestamp))?;
    Some(position_before(offset_index, i64::from(first.offset) - 1))
}

/// Returns the first record of `batch` that is at or after both `timestamp` and the offset `from`.
pub fn first_record(batch: &Batch, timestamp: i64, from: i64) -> Result<Option<TimestampOffset>, BatchError> {
    let found = find_in(batch, |offset, time| time >= timestamp && offset >= from)?;
    let leader_epoch = batch.header.partition_leader_epoch;
    Ok(found.map(|(offset, timestamp)| TimestampOffset { timestamp, offset, leader_epoch }))
}

fn get<E: Entry>(index: &[u8], at: usize) -> Option<E> {
    index.chunks_exact(E::LEN).nth(at).map(E::decode)
}

/// Returns the number of leading entries for which `before` is true.
fn count<E: Entry>(index: &[u8], before: impl Fn(E) -> bool) -> usize {
    let mut low = 0;
    let mut high = index.len() / E::LEN;
    while low < high {
        let middle = low + (high - low) / 2;
        if get(index, middle).is_some_and(&before) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    low
}
