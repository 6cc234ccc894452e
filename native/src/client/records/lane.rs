//! The progress of a scan in one partition, and the matches that wait for their turn.

use std::{collections::VecDeque, ops::Range, time::Instant};

use bytes::Bytes;
use lab_browse::records::State;
use lab_protocol::wire::batch::{Batch, BatchError, BorrowedRecord, DEFAULT_DECOMPRESSED_LIMIT};

use super::{
    Decoder, Query,
    fetch::{RESPONSE_BYTES, Slice},
    record::{Body, Entry},
};

/// The rules by which all lanes of a scan select records.
pub(super) struct Selection<'a> {
    pub(super) query: &'a Query,
    pub(super) decoder: &'a Decoder,
    /// The number of matches, and the number of bytes, at which a lane's queue is full.
    pub(super) capacity: (u64, usize),
    /// The time after which a lane starts no further batch.
    pub(super) until: Instant,
}

/// A timestamp and a partition, both inverted in a backward scan. A lane that has not been read has no timestamp.
pub(super) type Turn = (Option<i64>, i32);

pub(super) struct Lane {
    pub(super) partition: i32,
    pub(super) leader: i32,
    /// The log start offset and the high watermark when the scan began.
    pub(super) log: Range<i64>,
    /// The last stable offset when the scan began.
    pub(super) last_stable: i64,
    /// The number of requested offsets that a `read_committed` scan leaves out, from the last stable offset on.
    pub(super) held_back: u64,
    /// The offsets that the scan covers.
    pub(super) range: Range<i64>,
    /// The offsets that have not been examined.
    pub(super) left: Range<i64>,
    pub(super) is_backward: bool,
    /// The timestamp of the last examined record. `None` until the lane has made progress.
    pub(super) reached: Option<i64>,
    /// The matches, each with the number of records that were examined before it.
    pub(super) queue: VecDeque<(Entry, u64)>,
    pub(super) examined: u64,
    pub(super) fetch_bytes: i32,
    /// The number of offsets that a backward fetch goes back. It adapts to the size of the records.
    pub(super) window: i64,
    /// The time of the first of the consecutive failed fetches.
    pub(super) failing_since: Option<Instant>,
    pub(super) has_failed: bool,
}

impl Lane {
    pub(super) fn needs_fetch(&self) -> bool {
        self.queue.is_empty() && !self.left.is_empty() && !self.has_failed
    }

    /// Returns the position between the records that the scan has passed on or over, and the rest.
    pub(super) fn cursor(&self) -> i64 {
        match (self.queue.front(), self.is_backward) {
            (Some((entry, _)), _) => entry.offset + i64::from(self.is_backward),
            (None, false) => self.left.start,
            (None, true) => self.left.end,
        }
    }

    /// Returns the lane's place in the merge, lowest first, or `None` if it has ended. An empty queue takes the place
    /// of the last examined record, so that it delays only the matches that it might precede.
    pub(super) fn turn(&self) -> Option<Turn> {
        let timestamp = match self.queue.front() {
            Some((entry, _)) => Some(entry.timestamp),
            None if self.needs_fetch() => self.reached,
            None => return None,
        };
        Some(if self.is_backward { (timestamp.map(|it| !it), !self.partition) } else { (timestamp, self.partition) })
    }

    /// Whether the next fetch is below the last stable offset, and so uses `read_committed`.
    pub(super) fn is_stable(&self) -> bool {
        self.next_slice().offset < self.last_stable
    }

    pub(super) fn next_slice(&self) -> Slice {
        // One fetch cannot cross the last stable offset.
        let floor = if self.left.end > self.last_stable { self.last_stable } else { 0 };
        let offset = if self.is_backward { self.left.end.saturating_sub(self.window).max(floor) } else { 0 };
        Slice { partition: self.partition, offset: offset.max(self.left.start), max_bytes: self.fetch_bytes }
    }

    /// Notes that the next batch did not fit into the response.
    pub(super) fn ask_for_more(&mut self) {
        self.fetch_bytes = self.fetch_bytes.saturating_mul(4).min(RESPONSE_BYTES);
    }

    /// Examines the batches that a fetch for [`Self::next_slice`] returned. None means that the log has no further record.
    pub(super) fn take(&mut self, mut batches: Vec<(Batch, State)>, selection: &Selection<'_>) {
        let from = self.next_slice().offset;
        let to = batches.last().map_or(self.left.end, |(batch, _)| batch.header.next_offset().max(from + 1));
        batches.retain(|(batch, _)| batch.header.base_offset < self.left.end);
        if self.is_backward {
            if to < self.left.end {
                // The records before the gap cannot be used yet.
                self.window = ((to - from) * 3 / 4).clamp(1, self.left.end - to);
                return;
            }
            let bytes: usize = batches.iter().map(|(batch, _)| batch.bytes.len()).sum();
            let growth = (f64::from(self.fetch_bytes) * 0.75 / bytes as f64).min(16.0);
            self.window = (((self.left.end - from) as f64 * growth) as i64).max(1);
            batches.reverse();
        }
        let mut queued_bytes = 0;
        for (batch, state) in &batches {
            self.reached.get_or_insert(batch.header.max_timestamp);
            if !self.examine(batch, *state, selection, &mut queued_bytes) {
                return;
            }
            self.pass(batch.header.base_offset..batch.header.next_offset());
            if Instant::now() >= selection.until {
                return;
            }
        }
        self.pass(from..to);
    }

    /// Marks `offsets`, and all before them in the direction of the scan, as examined.
    pub(super) fn pass(&mut self, offsets: Range<i64>) {
        let Range { start, end } = self.left;
        if self.is_backward {
            self.left.end = offsets.start.clamp(start, end);
        } else {
            self.left.start = offsets.end.clamp(start, end);
        }
    }

    /// Queues the matches in a batch. Returns `false` if the queue is full.
    fn examine(&mut self, batch: &Batch, state: State, selection: &Selection<'_>, queued_bytes: &mut usize) -> bool {
        let (header, partition) = (batch.header, self.partition);
        let entry = |offset, timestamp, state, body| Entry { partition, offset, timestamp, state, batch: header, body };
        if header.is_control() && (selection.query.skips_markers || !state.is_marker()) {
            return true;
        }
        if selection.query.is_read_committed && state == State::Aborted {
            return true;
        }
        let (body, mut starts) = match unpack(batch) {
            Ok(unpacked) => unpacked,
            // No filter can tell whether it holds a match, so it is always reported.
            Err(error) => {
                let why = format!("offsets {} to {}: {error}", header.base_offset, header.last_offset());
                let offset = header.base_offset.max(self.left.start);
                let corrupt = entry(offset, header.max_timestamp, State::Corrupt, Body::Corrupt(why));
                self.queue.push_back((corrupt, self.examined));
                self.examined += 1;
                return true;
            }
        };
        if self.is_backward {
            starts.reverse();
        }
        let (max_matches, max_bytes) = selection.capacity;
        for bytes in starts.into_iter().map(|start| &body[start as usize..]) {
            let Ok(parsed) = BorrowedRecord::parse(bytes) else { continue };
            let offset = header.base_offset.wrapping_add(parsed.offset_delta.into());
            if !self.left.contains(&offset) {
                continue;
            }
            let created = header.base_timestamp.wrapping_add(parsed.timestamp_delta);
            let timestamp = if header.is_log_append_time() { header.max_timestamp } else { created };
            self.pass(offset..offset + 1);
            (self.reached, self.examined) = (Some(timestamp), self.examined + 1);
            if selection.query.latest.as_ref().is_some_and(|it| it.is_superseded(partition, parsed.key, offset)) {
                continue;
            }
            let mut found = entry(offset, timestamp, state, Body::Deferred);
            if found.with(Some(parsed), selection.decoder).passes(&selection.query.filter) {
                if parsed.len <= max_bytes {
                    found.body = Body::Encoded(bytes[..parsed.len].to_vec());
                }
                self.queue.push_back((found, self.examined - 1));
                *queued_bytes += parsed.len + size_of::<Entry>();
                if self.queue.len() as u64 >= max_matches || *queued_bytes >= max_bytes {
                    return false;
                }
            }
        }
        true
    }
}

/// Verifies and decompresses a batch, and returns its records with the index at which each starts.
fn unpack(batch: &Batch) -> Result<(Bytes, Vec<u32>), BatchError> {
    batch.check_crc()?;
    let body = batch.header.codec()?.decompress(&batch.records_bytes(), DEFAULT_DECOMPRESSED_LIMIT)?;
    let (mut starts, mut at) = (Vec::new(), 0);
    for _ in 0..batch.header.record_count {
        starts.push(at as u32);
        at += BorrowedRecord::parse(&body[at..])?.len;
    }
    Ok((body, starts))
}

/// Returns a copy of the encoded record at `offset`, if `batch` has it.
pub(super) fn copy_record(batch: &Batch, offset: i64) -> Option<Vec<u8>> {
    let (body, starts) = unpack(batch).ok()?;
    starts.into_iter().map(|start| &body[start as usize..]).find_map(|bytes| {
        let parsed = BorrowedRecord::parse(bytes).ok()?;
        (i64::from(parsed.offset_delta) == offset - batch.header.base_offset).then(|| bytes[..parsed.len].to_vec())
    })
}
