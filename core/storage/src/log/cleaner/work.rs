//! The cleaner's background jobs: hashing the keys in a chunk of the log, and filtering out superseded records.

use std::sync::Arc;

use bytes::Bytes;
use lab_common::bug;
use lab_protocol::wire::batch::{
    Batch, BatchError, BorrowedRecord, Codecs, DEFAULT_DECOMPRESSED_LIMIT, RetainedRecord, emptied, retained,
};
use serde::{Deserialize, Serialize};

use super::offset_map::{KeyHash, OffsetMap};

/// CPU-bound work of a log compaction pass, which runs as a background job: hashing record keys, or filtering out
/// superseded records.
#[derive(Clone, Debug, PartialEq)]
pub enum Work {
    /// A job that hashes record keys for the cleaner's key-to-offset map, skipping records before offset `from`.
    ///
    /// Each entry of `batches` is (last offset of the batch, batch). The batch is `None` if its keys must be ignored,
    /// as for a transaction marker or aborted data.
    FindKeys { batches: Vec<(i64, Option<Batch>)>, from: i64 },
    /// A job that compacts one chunk of record batches, by removing the records that should be discarded.
    FilterRecords(Filter),
    /// Like `FindKeys`, but also adds the keys to `map`, which the job owns until it returns it.
    MapKeys { batches: Vec<(i64, Option<Batch>)>, from: i64, map: OffsetMap },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WorkResult {
    /// The result of `Work::FindKeys`: for each batch, the hashes and offsets of its record keys.
    Found(Vec<Keys>),
    Filtered(Filtered),
    /// The result of `Work::MapKeys`. If `is_full`, some keys did not fit in `map`.
    Mapped {
        map: Arc<OffsetMap>,
        is_full: bool,
    },
}

impl Work {
    #[cfg(test)]
    pub(crate) fn run(&self) -> Result<WorkResult, String> {
        run_work(self.clone(), Codecs::PORTABLE)
    }

    /// Returns the total size in bytes of the record batches that this compaction job reads.
    pub fn size(&self) -> usize {
        match self {
            Self::FindKeys { batches, .. } | Self::MapKeys { batches, .. } => {
                batches.iter().flat_map(|(_, batch)| batch).map(|b| b.bytes.len()).sum()
            }
            Self::FilterRecords(filter) => filter.batches.iter().map(|judged| judged.batch.bytes.len()).sum(),
        }
    }
}

/// Runs a compaction job, and returns the key hashes that it found or the batches that it kept. Returns an error
/// message if a batch cannot be decoded.
pub fn run_work(work: Work, codecs: Codecs) -> Result<WorkResult, String> {
    let worked = match work {
        Work::FindKeys { batches, from } => find_keys(&batches, from, codecs).map(WorkResult::Found),
        Work::MapKeys { batches, from, mut map } => find_keys(&batches, from, codecs).map(|found| {
            let have_fit = add_keys(&mut map, &found);
            WorkResult::Mapped { map: Arc::new(map), is_full: !have_fit }
        }),
        Work::FilterRecords(filter) => filter.run(codecs).map(WorkResult::Filtered),
    };
    worked.map_err(|error| error.to_string())
}

/// Adds the keys in `found` to `map` until it is full. Returns whether all were added.
pub(super) fn add_keys(map: &mut OffsetMap, found: &[Keys]) -> bool {
    for batch in found {
        for &(key, offset) in &batch.keys {
            let is_stored = map.put(key, offset);
            if !is_stored {
                return false;
            }
        }
        map.update_latest_offset(batch.last_offset);
    }
    true
}

/// The result of scanning one batch for compaction: the batch's last offset, and the (key hash, offset) of each record,
/// in offset order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keys {
    pub last_offset: i64,
    pub keys: Vec<(KeyHash, i64)>,
}

fn find_keys(batches: &[(i64, Option<Batch>)], from: i64, codecs: Codecs) -> Result<Vec<Keys>, BatchError> {
    let keys_of = |batch: &Batch| {
        let mut keys = Vec::new();
        each_record(batch, codecs, |offset, _, record| {
            keys.extend(record.key.filter(|_| offset >= from).map(|key| (KeyHash::of(key), offset)));
        })?;
        Ok(keys)
    };
    let found = |(last_offset, batch): &(i64, Option<Batch>)| {
        let keys = batch.as_ref().map(keys_of).transpose()?.unwrap_or_default();
        Ok(Keys { last_offset: *last_offset, keys })
    };
    batches.iter().map(found).collect()
}

/// A batch read by the log cleaner, with flags that tell compaction what to keep. The flags apply to the whole batch,
/// not to individual records (`RecordFilter.checkBatchRetention`).
#[derive(Clone, Debug, PartialEq)]
pub struct ClassifiedBatch {
    pub batch: Batch,
    /// Whether compaction discards all records of this batch. That is the case if they belong to an aborted
    /// transaction, or if the batch is a transaction marker that has expired.
    pub is_void: bool,
    /// Whether to keep the batch's header even if compaction removes all its records. This is set for a producer's last
    /// batch, and for the last batch of the range being cleaned.
    pub is_last: bool,
    /// Whether the batch is the marker of a transaction with no remaining records. Such a marker can be removed after
    /// `delete.retention.ms`.
    pub ends_nothing: bool,
}

/// The input of the compaction job that removes superseded records from `batches`. `map` gives the latest offset of
/// each key. `now_ms` and `delete_retention_ms` decide when tombstones expire.
#[derive(Clone, Debug, PartialEq)]
pub struct Filter {
    pub batches: Vec<ClassifiedBatch>,
    pub map: Arc<OffsetMap>,
    pub now_ms: i64,
    pub delete_retention_ms: i64,
}

/// The output of the compaction job that removes superseded records: the retained batches, concatenated, and the record
/// counts before and after.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Filtered {
    pub bytes: Bytes,
    pub records_read: u64,
    pub records_kept: u64,
}

impl Filter {
    fn run(&self, codecs: Codecs) -> Result<Filtered, BatchError> {
        let mut out = Vec::new();
        let mut filtered = Filtered::default();
        for judged in &self.batches {
            filtered.records_read += judged.batch.header.record_count as u64;
            let (left, records) = self.filter_batch(judged, codecs)?;
            filtered.records_kept += records;
            out.extend_from_slice(&left.unwrap_or_default());
        }
        Ok(Filtered { bytes: out.into(), ..filtered })
    }

    /// Compacts one batch by removing its obsolete records (`MemoryRecords.filterTo`). Returns the resulting encoded
    /// batch and the number of records kept. The batch is `None` if it is dropped entirely, header included.
    fn filter_batch(&self, judged: &ClassifiedBatch, codecs: Codecs) -> Result<(Option<Bytes>, u64), BatchError> {
        let ClassifiedBatch { batch, is_void, is_last, ends_nothing } = judged;
        let header = &batch.header;
        let horizon = header.has_delete_horizon().then_some(header.base_timestamp);
        let empty = || Ok((is_last.then(|| emptied(header)), 0));
        if *is_void {
            return empty();
        }
        let body = codecs.decompress(header.codec()?, &batch.records_bytes(), DEFAULT_DECOMPRESSED_LIMIT)?;
        let mut kept = Vec::new();
        let mut has_tombstone = false;
        each_record_of(batch, &body, |offset, timestamp, bytes, record| {
            if header.is_control() || self.should_retain_record(offset, horizon, record) {
                has_tombstone |= record.value.is_none();
                kept.push(RetainedRecord { bytes, timestamp });
            }
        })?;
        if kept.is_empty() {
            return empty();
        }
        // The first pass that sees a tombstone sets its delete horizon. Consumers can read it until then.
        let begins = horizon.is_none() && (has_tombstone || *ends_nothing);
        let is_whole = kept.len() as i64 == i64::from(header.record_count);
        if is_whole && !begins {
            return Ok((Some(batch.bytes.clone()), kept.len() as u64));
        }
        let horizon = if begins { Some(self.now_ms.saturating_add(self.delete_retention_ms)) } else { horizon };
        Ok((Some(retained(header, &kept, horizon, codecs)?), kept.len() as u64))
    }

    /// Whether compaction keeps this record (`Cleaner.shouldRetainRecord`). It keeps each key's newest record, unless
    /// that is a tombstone whose expiry time (`horizon`) is set and has passed. Records beyond the range scanned for
    /// keys are always kept.
    fn should_retain_record(&self, offset: i64, horizon: Option<i64>, record: &BorrowedRecord<'_>) -> bool {
        if offset > self.map.latest_offset() {
            return true;
        }
        // A record without a key was written before compaction was enabled.
        let Some(key) = record.key else { return false };
        let may_go = horizon.is_some_and(|horizon| horizon <= self.now_ms) || bug!(TombstoneGoesAtOnce);
        !self.map.is_superseded(key, offset) && (record.value.is_some() || !may_go)
    }
}

/// Decompresses `batch`, and calls `visit` with the offset, timestamp and content of each of its records.
fn each_record(
    batch: &Batch,
    codecs: Codecs,
    mut visit: impl FnMut(i64, i64, &BorrowedRecord<'_>),
) -> Result<(), BatchError> {
    let body = codecs.decompress(batch.header.codec()?, &batch.records_bytes(), DEFAULT_DECOMPRESSED_LIMIT)?;
    each_record_of(batch, &body, |offset, timestamp, _, record| visit(offset, timestamp, record))
}

/// Calls `visit` with the offset, timestamp, raw bytes and parsed content of each record in `batch`. `body` is the
/// batch's records, already decompressed.
fn each_record_of<'a>(
    batch: &Batch,
    body: &'a [u8],
    mut visit: impl FnMut(i64, i64, &'a [u8], &BorrowedRecord<'a>),
) -> Result<(), BatchError> {
    let header = &batch.header;
    let append_time = header.is_log_append_time().then_some(header.max_timestamp);
    let mut rest = body;
    for _ in 0..header.record_count {
        let record = BorrowedRecord::parse(rest)?;
        let (bytes, behind) = rest.split_at(record.len);
        let offset = header.base_offset.wrapping_add(record.offset_delta.into());
        let timestamp = append_time.unwrap_or(header.base_timestamp.wrapping_add(record.timestamp_delta));
        visit(offset, timestamp, bytes, &record);
        rest = behind;
    }
    Ok(())
}
