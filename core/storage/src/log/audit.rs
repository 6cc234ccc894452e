//! Compares a log's indexes and caches with the batches in its files. The simulator runs this after recovery, truncation
//! and compaction. It shares only the batch scanner with the code that maintains those structures.

use lab_common::sorted::SortedMap;
use lab_protocol::wire::batch::{BatchHeader, EndMarker, HEADER_LEN};

use super::{
    partition_log::Log,
    scan::{LARGE_WINDOW, Scan},
    segment::Segment,
};
use crate::disk::{Disk, DiskError};

/// The maximum number of sample lookups with which `Log::audit` tests an index. The limit applies per segment for
/// offset lookups, and to the whole log for timestamp lookups.
const LOOKUPS: usize = 16;

/// The offset range, size in bytes and largest timestamp of one log segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SegmentSummary {
    pub base_offset: i64,
    pub next_offset: i64,
    pub bytes: u64,
    /// The largest record timestamp in the segment, in Unix milliseconds, or -1 if there is none.
    pub max_timestamp: i64,
}

/// A description of the first inconsistency that `Log::audit` found between a log's batches and its indexes or caches.
struct Mismatch(String);

impl From<DiskError> for Mismatch {
    fn from(error: DiskError) -> Self {
        Self(error.to_string())
    }
}

macro_rules! require {
    ($condition:expr, $($message:tt)+) => {
        if !$condition {
            return Err(Mismatch(format!($($message)+)));
        }
    };
}

/// The batch headers of one segment, keyed by each batch's byte position in the segment file.
type Batches = SortedMap<u64, BatchHeader>;

impl Log {
    /// Returns the offset range, size and largest timestamp of each segment, oldest first.
    pub fn segment_summaries(&self) -> impl Iterator<Item = SegmentSummary> {
        self.segments.iter().map(|segment| SegmentSummary {
            base_offset: segment.base_offset,
            next_offset: segment.next_offset,
            bytes: segment.size,
            max_timestamp: segment.max_timestamp,
        })
    }

    /// Returns the number of times that the log has been truncated since it was opened. A caller can compare two values
    /// to detect a truncation.
    pub fn truncations(&self) -> u32 {
        self.truncations
    }

    /// Reads every batch header, and checks the offset, time and transaction indexes, the leader epoch cache and the
    /// producer state against them.
    ///
    /// # Errors
    /// A description of the first inconsistency.
    pub fn audit(&self, disk: &dyn Disk) -> Result<(), String> {
        self.audit_all(disk).map_err(|Mismatch(what)| what)
    }

    fn audit_all(&self, disk: &dyn Disk) -> Result<(), Mismatch> {
        let mut open = SortedMap::new();
        let mut all = Vec::new();
        for segment in self.segments.iter().filter(|_| self.has_files) {
            let batches = scan(segment, disk)?;
            let checked = audit_offset_index(segment, disk, &batches)
                .and_then(|()| audit_time_index(segment, disk, &batches))
                .and_then(|()| self.audit_aborted(segment, disk, &batches, &mut open));
            checked.map_err(|Mismatch(what)| Mismatch(format!("segment {}: {what}", segment.base_offset)))?;
            all.extend(batches.into_values());
        }
        require!(all.is_sorted_by(|a, b| a.next_offset() <= b.base_offset), "segments overlap");
        all.retain(|batch| batch.last_offset() >= self.log_start_offset);
        self.audit_range()?;
        self.audit_epochs(&all)?;
        self.audit_timestamp_lookups(disk, &all)
    }

    /// Checks that the log start offset lies within the log, and that the recovery point and producer state do not go
    /// beyond the log end offset.
    fn audit_range(&self) -> Result<(), Mismatch> {
        let first = self.segments[0].base_offset;
        let start = self.log_start_offset;
        let end = self.log_end_offset();
        let first = if self.tier.is_some() { 0 } else { first };
        require!((first..=end).contains(&start), "the log start offset {start} is outside {first}..={end}");
        require!(self.recovery_point <= end, "the recovery point {} is beyond {end}", self.recovery_point);
        for (id, entry) in self.producers.iter() {
            let offsets = entry.batches.iter().map(|batch| batch.last_offset).chain(entry.current_txn_first_offset);
            require!(offsets.max().is_none_or(|last| last < end), "producer {id} has state beyond {end}");
        }
        Ok(())
    }

    fn audit_epochs(&self, batches: &[BatchHeader]) -> Result<(), Mismatch> {
        // Entries before the log start offset are harmless, and remain if the disk was full when it moved.
        let entries = self.epochs.entries();
        let end = self.log_end_offset();
        require!(entries.iter().all(|(_, at)| *at <= end), "the epochs {entries:?} go beyond {end}");
        // A crash can undo a move of the log start offset, but not the removal of the epochs before it, as in Kafka.
        let known_from = entries.first().map_or(0, |(_, at)| *at);
        for batch in batches.iter().filter(|batch| batch.last_offset() >= known_from) {
            let at = batch.last_offset();
            let epoch = batch.partition_leader_epoch;
            require!(self.epochs.epoch_at(at) == Some(epoch), "offset {at} has epoch {epoch}, unlike {entries:?}");
        }
        Ok(())
    }

    /// Checks that looking up an offset by timestamp finds the right batch: the first whose largest timestamp is at
    /// least the requested one. The timestamps to try are sampled from `batches`, the log's batch headers.
    fn audit_timestamp_lookups(&self, disk: &dyn Disk, batches: &[BatchHeader]) -> Result<(), Mismatch> {
        // The newest record of a batch may be gone if the batch was compacted or straddles the log start offset.
        let is_whole = |batch: &BatchHeader| {
            batch.base_offset >= self.log_start_offset
                && i64::from(batch.record_count) == batch.next_offset() - batch.base_offset
        };
        for timestamp in sample(batches.iter()).map(|batch| batch.max_timestamp).filter(|timestamp| *timestamp >= 0) {
            let first = batches.iter().find(|batch| batch.max_timestamp >= timestamp);
            let (Some(first), Ok(found)) =
                (first.filter(|it| is_whole(it)), self.offset_for_timestamp(disk, timestamp))
            else {
                continue;
            };
            let found = found.map(|found| found.offset);
            let expected = first.base_offset..first.next_offset();
            require!(
                found.is_some_and(|at| expected.contains(&at)),
                "time {timestamp} is at {expected:?}, not {found:?}"
            );
        }
        Ok(())
    }

    /// Checks that the segment's transaction index matches the abort markers among its `batches`. `open` maps each
    /// producer id to the first offset of its open transaction, and is carried from one segment to the next.
    fn audit_aborted(
        &self,
        segment: &Segment,
        disk: &dyn Disk,
        batches: &Batches,
        open: &mut SortedMap<i64, i64>,
    ) -> Result<(), Mismatch> {
        let mut entries: SortedMap<_, _> = segment.aborted.entries().iter().map(|it| (it.last_offset, it)).collect();
        for (position, batch) in batches.iter().filter(|(_, batch)| batch.is_transactional()) {
            let at = batch.base_offset;
            let id = batch.producer_id;
            if !batch.is_control() {
                if at >= self.log_start_offset && batch.record_count > 0 {
                    open.entry(id).or_insert(at);
                }
                continue;
            }
            let body = disk.read_at(segment.file, position + HEADER_LEN as u64, batch.total_len() - HEADER_LEN)?;
            let first = open.remove(&id);
            if EndMarker::read(batch, &body).is_some_and(|marker| marker.committed) {
                continue;
            }
            let listed = entries.remove(&at).filter(|entry| entry.producer_id == id).map(|entry| entry.first_offset);
            let is_listed = first.is_none_or(|first| listed.is_some_and(|listed| listed <= first));
            require!(is_listed, "the transaction aborted at {at} starts at {first:?}, but the index has {listed:?}");
        }
        require!(entries.is_empty(), "the transaction index has {entries:?} without an abort marker");
        Ok(())
    }
}

/// Reads all batch headers of a segment, keyed by file position. Fails if a batch lies outside the segment's offset
/// range.
fn scan(segment: &Segment, disk: &dyn Disk) -> Result<Batches, Mismatch> {
    let mut batches = Batches::new();
    let range = segment.base_offset..segment.next_offset;
    let mut scan = Scan::new(segment.file, 0, segment.size, LARGE_WINDOW);
    while let Some((position, batch)) = scan.header(disk).map_err(|error| error.into_disk_error("a segment"))? {
        let is_inside = range.contains(&batch.base_offset) && range.contains(&batch.last_offset());
        require!(is_inside, "segment {range:?} has a batch at {}", batch.base_offset);
        batches.insert(position, batch);
    }
    Ok(batches)
}

fn audit_offset_index(segment: &Segment, disk: &dyn Disk, batches: &Batches) -> Result<(), Mismatch> {
    let entries = segment.offsets.entries(disk)?;
    require!(entries.is_sorted_by(|a, b| a.position < b.position), "the offset index is not sorted");
    for entry in entries {
        let there = batches.get(&entry.position.into()).map(BatchHeader::last_offset);
        let listed = segment.base_offset + i64::from(entry.last_offset);
        require!(there == Some(listed), "the offset index has {listed} where a batch ends at {there:?}");
    }
    for (&position, batch) in sample(batches.iter()).chain(batches.last_key_value()) {
        for offset in [batch.base_offset, batch.last_offset()] {
            let found = segment.position_of(disk, offset)?;
            require!(found == Some(position), "offset {offset} is at position {position}, not {found:?}");
        }
    }
    Ok(())
}

fn audit_time_index(segment: &Segment, disk: &dyn Disk, batches: &Batches) -> Result<(), Mismatch> {
    // Each new maximum, by the last offset of the batch that set it.
    let mut maxima = SortedMap::new();
    let mut max = -1;
    for batch in batches.values() {
        if batch.max_timestamp > max {
            max = batch.max_timestamp;
            maxima.insert(batch.last_offset(), max);
        }
    }
    require!(segment.max_timestamp == max, "the largest timestamp is {max}, not {}", segment.max_timestamp);
    let first = batches.values().next().map(|batch| batch.max_timestamp);
    require!(segment.first_timestamp == first, "the first timestamp is {first:?}, not {:?}", segment.first_timestamp);
    let entries = segment.times.entries(disk)?;
    require!(entries.is_sorted_by(|a, b| a.timestamp < b.timestamp), "the time index is not sorted");
    for entry in entries {
        let at = segment.base_offset + i64::from(entry.offset);
        require!(maxima.get(&at) == Some(&entry.timestamp), "the time index has {} at {at}", entry.timestamp);
    }
    Ok(())
}

/// Returns at most [`LOOKUPS`] of `items`, evenly spaced, so that an audit tests only a sample of a log's batches.
fn sample<T>(items: impl ExactSizeIterator<Item = T>) -> impl Iterator<Item = T> {
    let step = items.len().div_ceil(LOOKUPS).max(1);
    items.step_by(step)
}
