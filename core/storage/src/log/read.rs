//! Log reads: file slices for fetches, in-memory batches for replay and views, and offset lookup by timestamp.

use lab_common::bug;
use lab_protocol::wire::batch::{Batch, BatchError, BatchHeader, Codec, DEFAULT_DECOMPRESSED_LIMIT, RecordStream};

use super::{
    aborted::AbortedTxn,
    error::{LookupError, ReadError},
    partition_log::Log,
    scan::{SMALL_WINDOW, Scan},
    segment::Segment,
};
use crate::disk::{Disk, DiskResult, FileSlice, Part};

/// The result of reading a log for a fetch: a range of record batches in a segment file. The first batch is complete,
/// but the last may be cut off at the size limit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fetched {
    /// The fetched data, as references to ranges of a segment file. The bytes themselves have not been read from disk
    /// yet.
    pub parts: Vec<Part>,
    pub bytes: usize,
    /// The offset after the last complete batch, or the fetch offset if nothing was read.
    pub next_offset: i64,
}

/// The record that a lookup by timestamp found for ListOffsets: its timestamp, offset and leader epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimestampOffset {
    pub timestamp: i64,
    pub offset: i64,
    pub leader_epoch: i32,
}

/// The amount of data that a delayed fetch could read from a log right now. The broker uses it to decide whether the
/// fetch should keep waiting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backlog {
    Bytes(u64),
    /// The log has more readable data in a later segment. Delaying the fetch cannot make its response larger, because a
    /// read never crosses a segment boundary.
    SpansSegments,
}

impl Log {
    /// Counts the bytes that a delayed fetch could read from offsets `offset..end` (`DelayedFetch.tryComplete`).
    /// Returns `SpansSegments` instead if `end` is in a later segment than the fetch position.
    ///
    /// Set `was_at_end` if the fetch began waiting at the log end. Its position then stays in the old segment, even if
    /// a new one has since started at `offset`.
    pub fn backlog(&self, disk: &dyn Disk, offset: i64, end: i64, was_at_end: bool) -> DiskResult<Backlog> {
        let Some((segment, start)) = self.find(disk, offset)?.filter(|_| offset < end) else {
            return Ok(Backlog::Bytes(0));
        };
        let waits_in = if was_at_end { &self.segments[self.segment_at(offset - 1)] } else { segment };
        let last = &self.segments[self.segment_at(end)];
        if waits_in.base_offset < last.base_offset || offset < self.segments[0].base_offset {
            return Ok(Backlog::SpansSegments);
        }
        let bound = segment.position_of(disk, end)?.unwrap_or(segment.size);
        Ok(Backlog::Bytes(bound.saturating_sub(start)))
    }

    /// Returns a slice of one segment file, starting at the batch that contains `offset`. The slice ends before
    /// `upper_bound_offset`, which is the high watermark for consumers and the log end offset for followers.
    ///
    /// As in Kafka, the slice is cut at `max_bytes`, even within a batch. With `min_one`, the first batch is always
    /// returned in full (KIP-74).
    pub fn read(
        &self,
        disk: &dyn Disk,
        offset: i64,
        max_bytes: usize,
        upper_bound_offset: i64,
        min_one: bool,
    ) -> Result<Fetched, ReadError> {
        let log_start_offset = self.local_log_start_offset();
        let log_end_offset = self.log_end_offset();
        if offset < log_start_offset || offset > log_end_offset {
            return Err(ReadError::OffsetOutOfRange { offset, log_start_offset, log_end_offset });
        }
        let nothing = Fetched { next_offset: offset, ..Fetched::default() };
        if offset >= upper_bound_offset || offset == log_end_offset {
            return Ok(nothing);
        }
        let Some((segment, start)) = self.find(disk, offset)? else { return Ok(nothing) };
        let bound = match segment.position_of(disk, upper_bound_offset)? {
            Some(position) => position,
            None => segment.size,
        };
        let limit = bound.min(start.saturating_add(max_bytes as u64));
        // Fill up to the limit, even if that ends in a partial batch, but only if at least one complete batch fits.
        let (boundary, mut next_offset) = segment.boundary_before(disk, start, limit)?;
        let mut end = if boundary > start { limit } else { start };
        if end == start && min_one && start < bound {
            (end, next_offset) = segment.end_of_batch(disk, start)?;
        }
        if end <= start {
            return Ok(nothing);
        }
        let len = (end - start) as u32;
        let slice = FileSlice { file: segment.file, generation: disk.generation(segment.file), position: start, len };
        Ok(Fetched { parts: vec![Part::File(slice)], bytes: len as usize, next_offset })
    }

    /// Returns the aborted transactions that a `read_committed` consumer needs in order to filter `fetched`, the result
    /// of a read at `offset` (`UnifiedLog.collectAbortedTransactions`).
    ///
    /// As in Kafka, the end of the fetched range is estimated from the offset index. The result may therefore include
    /// transactions that start after the fetched data.
    pub fn aborted_transactions(&self, disk: &dyn Disk, offset: i64, fetched: &Fetched) -> DiskResult<Vec<AbortedTxn>> {
        if self.segments.iter().all(|segment| segment.aborted.entries().is_empty()) {
            return Ok(Vec::new());
        }
        // After compaction, the fetched data may be in a later segment than the fetch offset.
        let (first, limit) = match self.find(disk, offset)?.filter(|_| !bug!(AbortedBehindGap)) {
            Some((segment, position)) => (self.segment_at(segment.base_offset), position + fetched.bytes as u64),
            None => (self.segment_at(offset), u64::MAX),
        };
        let upper_bound = match self.segments[first].offset_at(disk, limit)? {
            Some(offset) => offset,
            None => self.segments.get(first + 1).map_or(self.log_end_offset(), |next| next.base_offset),
        };
        let mut found = Vec::new();
        let segments = self.segments[first..].iter().take(if bug!(AbortedOfOneSegment) { 1 } else { usize::MAX });
        for aborted in segments.flat_map(|segment| segment.aborted.ending_from(offset)) {
            if aborted.first_offset < upper_bound {
                found.push(*aborted);
            }
            if aborted.last_stable_offset >= upper_bound {
                break;
            }
        }
        Ok(found)
    }

    /// Returns the header and file location of the batches in `offsets`, from one segment. After the first batch, it
    /// stops before one that starts at or beyond `reach`, or that would exceed `max_bytes`.
    pub fn locate_batches(
        &self,
        disk: &dyn Disk,
        offsets: std::ops::Range<i64>,
        reach: i64,
        max_bytes: usize,
    ) -> DiskResult<Vec<(BatchHeader, FileSlice)>> {
        let mut found = Vec::new();
        let Some((segment, start)) = self.find(disk, offsets.start)? else { return Ok(found) };
        let mut scan = Scan::new(segment.file, start, segment.size, 4 << 10);
        while let Some((position, header)) = scan.header(disk).map_err(|error| error.into_disk_error(&self.dir))? {
            let len = header.total_len();
            let is_enough = header.base_offset >= reach || (position - start) as usize + len > max_bytes;
            if header.last_offset() >= offsets.end || (is_enough && !found.is_empty()) {
                break;
            }
            found.push((
                header,
                FileSlice { file: segment.file, generation: disk.generation(segment.file), position, len: len as u32 },
            ));
        }
        Ok(found)
    }

    /// Returns the aborted transactions that overlap the offset range `from..to`.
    pub fn aborted_between(&self, from: i64, to: i64) -> Vec<AbortedTxn> {
        let all = self.segments[self.segment_at(from)..].iter().flat_map(|segment| segment.aborted.entries());
        all.filter(|aborted| aborted.last_offset >= from && aborted.first_offset < to).copied().collect()
    }

    /// Reads batches into memory, starting with the one that contains `offset`: up to `max_bytes`, but at least one
    /// batch. Starts no earlier than the local log start offset, and returns nothing at or after the log end offset.
    pub fn read_batches(&self, disk: &dyn Disk, offset: i64, max_bytes: usize) -> DiskResult<Vec<Batch>> {
        let mut found = Vec::new();
        let mut left = max_bytes;
        let Some((segment, mut position)) = self.find(disk, offset.max(self.log_start_offset))? else {
            return Ok(found);
        };
        let first = self.segment_at(segment.base_offset);
        for segment in &self.segments[first..] {
            let window = left.min(1 << 20);
            let mut scan = Scan::new(segment.file, position, segment.size, window);
            while let Some((_, batch)) = scan.batch(disk).map_err(|error| error.into_disk_error(&self.dir))? {
                if batch.bytes.len() > left && !found.is_empty() {
                    return Ok(found);
                }
                left = left.saturating_sub(batch.bytes.len());
                found.push(batch);
            }
            position = 0;
        }
        Ok(found)
    }

    /// Returns the first record whose timestamp is at least `timestamp`, if any, for ListOffsets.
    pub fn offset_for_timestamp(
        &self,
        disk: &dyn Disk,
        timestamp: i64,
    ) -> Result<Option<TimestampOffset>, LookupError> {
        for segment in &self.segments {
            if segment.max_timestamp < timestamp || segment.next_offset <= self.log_start_offset {
                continue;
            }
            let from = segment.base_offset + i64::from(segment.times.offset_before(disk, timestamp)?);
            let from = from.max(self.log_start_offset);
            let found = self.first_record(disk, segment, from, |record_time| record_time >= timestamp)?;
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// Returns the first record with the log's largest timestamp, or `None` if the log is empty (`MAX_TIMESTAMP`,
    /// KIP-734).
    ///
    /// The lookup covers whole segments, as in Kafka's `UnifiedLog.fetchOffsetByTimestamp`. It can therefore return a
    /// record before the log start offset, until that record's segment is deleted.
    pub fn offset_of_max_timestamp(&self, disk: &dyn Disk) -> Result<Option<TimestampOffset>, LookupError> {
        let Some(newest) = self.segments.iter().map(|segment| segment.max_timestamp).max() else { return Ok(None) };
        let segment = self
            .segments
            .iter()
            .find(|segment| segment.max_timestamp == newest)
            .expect("the maximum comes from one of the segments");
        // If no record has a timestamp, Kafka returns the first record without one.
        let before = if newest < 0 { 0 } else { i64::from(segment.times.offset_before(disk, newest)?) };
        self.first_record(disk, segment, segment.base_offset + before, |time| time == newest)
    }

    /// Locates the batch that contains `offset`, or else the first batch after it. Returns (its segment, its byte
    /// position in the segment file), or `None` if there is no such batch.
    fn find(&self, disk: &dyn Disk, offset: i64) -> DiskResult<Option<(&Segment, u64)>> {
        for segment in &self.segments[self.segment_at(offset)..] {
            if let Some(position) = segment.position_of(disk, offset)? {
                return Ok(Some((segment, position)));
            }
        }
        Ok(None)
    }

    /// Returns the first record of `segment`, at or after offset `from`, whose timestamp satisfies `matches`.
    fn first_record(
        &self,
        disk: &dyn Disk,
        segment: &Segment,
        from: i64,
        matches: impl Fn(i64) -> bool,
    ) -> Result<Option<TimestampOffset>, LookupError> {
        // The hash of an old recording covers a separate read for each step.
        let reads_once = disk.reads_index_pages();
        let start = if reads_once { segment.position_near(disk, from)? } else { segment.position_of(disk, from)? };
        let Some(start) = start else { return Ok(None) };

        let mut scan = Scan::new(segment.file, start, segment.size, if reads_once { SMALL_WINDOW } else { 64 << 10 });
        while let Some((at, header)) = scan.header(disk).map_err(|error| error.into_disk_error(&self.dir))? {
            if header.last_offset() < from || !matches(header.max_timestamp) {
                continue;
            }
            let bytes = match scan.buffered(at, header.total_len()).filter(|_| reads_once) {
                Some(bytes) => bytes,
                None => disk.read_at(segment.file, at, header.total_len())?,
            };
            let batch = Batch { header, bytes };
            let is_it = |offset: i64, timestamp: i64| matches(timestamp) && offset >= from;
            if let Some((offset, timestamp)) = find_in(&batch, is_it)? {
                let leader_epoch = header.partition_leader_epoch;
                return Ok(Some(TimestampOffset { timestamp, offset, leader_epoch }));
            }
        }
        Ok(None)
    }
}

/// Searches `batch` for the first record that matches the predicate `is_it`, which receives a record's offset and
/// timestamp. Returns that record's (offset, timestamp), or `None` if no record matches.
///
/// As in Kafka, a compressed batch is decoded only up to the match, so corrupt records after it go unnoticed.
pub(super) fn find_in(batch: &Batch, is_it: impl Fn(i64, i64) -> bool) -> Result<Option<(i64, i64)>, BatchError> {
    let header = &batch.header;
    let codec = header.codec()?;
    if codec == Codec::None {
        for record in batch.records() {
            let record = record?;
            if is_it(record.offset, record.timestamp) {
                return Ok(Some((record.offset, record.timestamp)));
            }
        }
        return Ok(None);
    }
    let append_time = header.is_log_append_time().then_some(header.max_timestamp);
    let compressed = batch.records_bytes();
    let mut stream = RecordStream::new(codec, &compressed, DEFAULT_DECOMPRESSED_LIMIT)?;
    let mut body = Vec::new();
    for left in (0..header.record_count).rev() {
        let record = stream.next_whole(&mut body)?;
        let offset = header.base_offset.wrapping_add(record.offset_delta.into());
        let timestamp = append_time.unwrap_or(header.base_timestamp.wrapping_add(record.timestamp_delta));
        if left == 0 && !stream.is_at_end()? {
            return Err(BatchError::Record("bytes behind the last record"));
        }
        if is_it(offset, timestamp) {
            return Ok(Some((offset, timestamp)));
        }
    }
    Ok(None)
}
