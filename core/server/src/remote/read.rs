//! Reads from remote segments: records, aborted transactions, offsets by time, and a follower's starting state
//! (`RemoteLogManager.read`, `findOffsetByTimestamp`).

use std::ops::Range;

use bytes::Bytes;
use lab_common::bug;
use lab_protocol::wire::batch::{Batch, BatchError, BatchHeader, HEADER_LEN, batches};
use lab_storage::{
    disk::Disk,
    log::{AbortedTxn, RemoteState, TimestampOffset, remote_index},
};

use super::{
    RemoteSegment, Tier,
    cache::{Access, BLOCK_BYTES, ObjectCache, Stop},
    segment::Object,
};
use crate::replica::refill::empty_batch;

/// The most that one read returns, unless its first batch is larger.
const READ_MAX_BYTES: usize = 4 * BLOCK_BYTES as usize;

/// Consecutive batches of one remote segment, whose checksums have been verified.
#[derive(Debug, Default)]
pub(crate) struct RemoteRecords {
    /// The batches. As in a local read, they may be followed by the start of the next one.
    pub bytes: Bytes,
    pub batches: Vec<Batch>,
    /// For `read_committed`, the aborted transactions that may have records among the batches.
    pub aborted: Vec<AbortedTxn>,
}

/// The limits of a read.
#[derive(Clone, Debug)]
pub(crate) struct Demand {
    pub offsets: Range<i64>,
    pub max_bytes: usize,
    /// Whether the first batch is returned even if it exceeds `max_bytes` (KIP-74).
    pub min_one: bool,
    pub read_committed: bool,
}

/// One attempt to read a replica's remote segments.
pub(crate) struct Reader<'a> {
    pub tier: Tier<'a>,
    pub cache: &'a ObjectCache,
    pub access: &'a mut Access,
}

impl<'a> Reader<'a> {
    /// Returns the batches from the one that contains the first offset of `demand`.
    pub(crate) fn records(&mut self, disk: &dyn Disk, demand: &Demand) -> Result<RemoteRecords, Stop> {
        let mut offset = demand.offsets.start;
        while offset < self.tier.log.local_log_start_offset() {
            let (segment, agreed_end) = self.find(offset)?;
            let index = self.cache.index(segment, Object::OffsetIndex, self.access)?;
            let from = remote_index::position_before(&index, offset - segment.start_offset);
            if let Some((position, first)) =
                self.seek(segment, &index, from, &|header| header.last_offset() >= offset)?
                && first.base_offset < agreed_end
            {
                let mut found = self.batches(segment, position, &first, agreed_end, demand)?;
                if demand.read_committed && !found.batches.is_empty() {
                    let bound = remote_index::offset_after(&index, position + found.bytes.len() as u64);
                    let bound = bound.map_or(agreed_end, |offset| segment.start_offset.saturating_add(offset));
                    found.aborted = self.aborted(first.base_offset..bound)?;
                }
                if let Some(last) = found.batches.last() {
                    self.note_progress(segment, &index, from, last.header.next_offset(), agreed_end);
                }
                return Ok(found);
            }
            // The topic was compacted before it became tiered.
            offset = agreed_end;
        }
        let local = self.tier.log.read_batches(disk, offset, 1).map_err(|error| Stop::Corrupt(error.to_string()))?;
        let Some(batch) = local.into_iter().find(|batch| batch.header.last_offset() < demand.offsets.end) else {
            let lost = demand.offsets.start..offset.min(demand.offsets.end);
            let bytes = if lost.is_empty() { Bytes::new() } else { empty_batch(self.tier.log, lost) };
            return Ok(RemoteRecords { bytes, ..RemoteRecords::default() });
        };
        let aborted = self.tier.log.aborted_between(offset, batch.header.next_offset());
        Ok(RemoteRecords { bytes: batch.bytes.clone(), batches: vec![batch], aborted })
    }

    /// Returns the first record before the local log whose timestamp is at least `timestamp`.
    pub(crate) fn offset_for_timestamp(&mut self, timestamp: i64) -> Result<Option<TimestampOffset>, Stop> {
        let mut offset = self.tier.log.log_start_offset();
        while offset < self.tier.log.local_log_start_offset() {
            let (segment, agreed_end) = self.find(offset)?;
            if segment.max_timestamp >= timestamp
                && let Some(found) = self.search(segment, offset, timestamp)?.filter(|found| found.offset < agreed_end)
            {
                return Ok(Some(found));
            }
            offset = agreed_end;
        }
        Ok(None)
    }

    /// Returns the leader epochs and the producer state at the end of `segment`.
    pub(crate) fn state_after(&mut self, segment: &RemoteSegment) -> Result<RemoteState, Stop> {
        let epochs = self.cache.index(segment, Object::LeaderEpochs, self.access);
        let snapshot = self.cache.index(segment, Object::ProducerSnapshot, self.access);
        if snapshot == Err(Stop::Failed) {
            return Err(Stop::Failed);
        }
        let state = RemoteState::decode(&epochs?, &snapshot?, segment.end_offset + 1);
        state.ok_or_else(|| corrupt(segment, "its leader epochs or its producer snapshot cannot be decoded"))
    }

    /// Returns the segment that has `offset`, as [`Tier::find`] does. Only a deletion makes an offset out of range,
    /// because a consumer skips such records for good.
    fn find(&self, offset: i64) -> Result<(&'a RemoteSegment, i64), Stop> {
        self.tier.find(offset).ok_or_else(|| match offset < self.tier.first_offset().max(self.tier.deleted_to) {
            true => Stop::OutOfRange,
            false => Stop::Corrupt(format!("__remote_log_metadata lists no segment with offset {offset}")),
        })
    }

    /// Tells the cache that a read of `segment` from position `from` is to be continued at `next_offset`.
    fn note_progress(&mut self, segment: &RemoteSegment, index: &[u8], from: u64, next_offset: i64, agreed_end: i64) {
        let resumes_at = match next_offset < agreed_end {
            true => remote_index::position_before(index, next_offset - segment.start_offset),
            false => segment.size.into(),
        };
        let next = self.tier.find(agreed_end).filter(|_| agreed_end < self.tier.log.local_log_start_offset());
        self.access.passed(segment, from..resumes_at, next.map(|(next, _)| next));
    }

    fn search(&mut self, segment: &RemoteSegment, from: i64, timestamp: i64) -> Result<Option<TimestampOffset>, Stop> {
        let times = self.cache.index(segment, Object::TimeIndex, self.access);
        let offsets = self.cache.index(segment, Object::OffsetIndex, self.access);
        if offsets == Err(Stop::Failed) {
            return Err(Stop::Failed);
        }
        let times = times?;
        let offsets = offsets?;
        let Some(position) = remote_index::position_of_time(&times, &offsets, timestamp) else { return Ok(None) };
        let mut position = position.max(remote_index::position_before(&offsets, from - segment.start_offset));
        let is_candidate = |header: &BatchHeader| header.max_timestamp >= timestamp && header.last_offset() >= from;
        while let Some((at, header)) = self.seek(segment, &offsets, position, &is_candidate)? {
            let batch = Batch { header, bytes: self.cache.bytes(segment, at, header.total_len(), self.access)? };
            let found = batch.check_crc().and_then(|()| remote_index::first_record(&batch, timestamp, from));
            match found.map_err(|error| corrupt(segment, error))? {
                None => position = at + header.total_len() as u64,
                found => return Ok(found),
            }
        }
        Ok(None)
    }

    /// Returns the position and the header of the first batch from `position` on that `is_it`.
    fn seek(
        &mut self,
        segment: &RemoteSegment,
        offset_index: &[u8],
        mut position: u64,
        is_it: &dyn Fn(&BatchHeader) -> bool,
    ) -> Result<Option<(u64, BatchHeader)>, Stop> {
        let mut next_offset = segment.start_offset;
        let is_indexed =
            |offset: &i64| position > 0 && remote_index::position_before(offset_index, *offset) == position;
        let mut indexed = remote_index::offset_after(offset_index, position).filter(is_indexed);
        while position != u64::from(segment.size) {
            let header = self.header(segment, position)?;
            // The index entry describes only the batch at which the scan starts.
            let expected = indexed.take();
            if expected.is_some_and(|offset| offset != header.last_offset() - segment.start_offset) {
                return Err(corrupt(segment, format!("the batch at position {position} differs from the index")));
            }
            self.check_place(segment, &header, position, next_offset)?;
            if is_it(&header) {
                return Ok(Some((position, header)));
            }
            // A corrupt header must not make the scan pass over the records that are wanted.
            let skipped = self.cache.bytes(segment, position, header.total_len(), self.access)?;
            header.check_crc(&skipped).map_err(|error| corrupt(segment, error))?;
            position += header.total_len() as u64;
            next_offset = header.next_offset();
        }
        Ok(None)
    }

    /// Reads and verifies the batches from `first`, which is at `position`.
    fn batches(
        &mut self,
        segment: &RemoteSegment,
        position: u64,
        first: &BatchHeader,
        agreed_end: i64,
        demand: &Demand,
    ) -> Result<RemoteRecords, Stop> {
        let end = demand.offsets.end.min(agreed_end);
        let mut found = RemoteRecords::default();
        if first.total_len() > demand.max_bytes && !demand.min_one {
            return Ok(found);
        }
        let len = demand.max_bytes.min(READ_MAX_BYTES).max(first.total_len());
        found.bytes = self.cache.bytes(segment, position, len, self.access)?;
        let mut complete = 0;
        let mut next_offset = first.base_offset;
        for batch in batches(&found.bytes) {
            let at = position + complete as u64;
            let batch = match batch {
                Err(BatchError::Incomplete { .. }) if next_offset < end => return Ok(found),
                _ if next_offset >= end => break,
                batch => batch.map_err(|error| corrupt(segment, error))?,
            };
            if batch.header.last_offset() >= end && batch.header.last_offset() <= segment.end_offset {
                break;
            }
            self.check_place(segment, &batch.header, at, next_offset)?;
            batch.check_crc().map_err(|error| corrupt(segment, error))?;
            complete += batch.bytes.len();
            next_offset = batch.header.next_offset();
            found.batches.push(batch);
        }
        found.bytes.truncate(complete);
        Ok(found)
    }

    /// Returns the aborted transactions that overlap `offsets`. Their markers may be in any later segment, remote or
    /// local (`RemoteLogManager.collectAbortedTransactions`).
    fn aborted(&mut self, offsets: Range<i64>) -> Result<Vec<AbortedTxn>, Stop> {
        let mut found = Vec::new();
        let mut from = offsets.start.max(self.tier.log.log_start_offset());
        while from < self.tier.log.local_log_start_offset() {
            let (segment, agreed_end) = self.find(from)?;
            if segment.has_aborted {
                let index = match self.cache.index(segment, Object::TransactionIndex, self.access) {
                    Err(Stop::Failed) if bug!(FailedIndexIsEmpty) => Bytes::new(),
                    index => index?,
                };
                for aborted in AbortedTxn::decode_all(&index).filter(|it| (from..agreed_end).contains(&it.last_offset))
                {
                    if aborted.first_offset < offsets.end {
                        found.push(aborted);
                    }
                    if aborted.last_stable_offset >= offsets.end {
                        return Ok(found);
                    }
                }
            }
            if bug!(RemoteAbortedOfOneSegment) {
                return Ok(found);
            }
            from = agreed_end;
        }
        found.extend(self.tier.log.aborted_between(from, offsets.end));
        Ok(found)
    }

    fn header(&mut self, segment: &RemoteSegment, position: u64) -> Result<BatchHeader, Stop> {
        let bytes = self.cache.bytes(segment, position, HEADER_LEN, self.access)?;
        BatchHeader::parse(&bytes).map_err(|error| corrupt(segment, error))
    }

    /// Checks the fields that a batch's checksum does not cover: its length, its base offset and its leader epoch.
    /// `next_offset` follows the previous batch.
    fn check_place(
        &mut self,
        segment: &RemoteSegment,
        header: &BatchHeader,
        position: u64,
        next_offset: i64,
    ) -> Result<(), Stop> {
        let end = position + header.total_len() as u64;
        let size = u64::from(segment.size);
        let fits = end <= size
            && header.base_offset >= next_offset
            && header.last_offset() <= segment.end_offset
            && segment.epoch_at(header.last_offset()).is_none_or(|epoch| epoch == header.partition_leader_epoch)
            // Compaction leaves gaps too, but a damaged offset makes the batch overlap the next one.
            && (header.base_offset == next_offset || end == size || self.header(segment, end)?.base_offset > header.last_offset());
        if fits {
            Ok(())
        } else {
            Err(corrupt(segment, format!("the batch at position {position} does not belong there")))
        }
    }
}

fn corrupt(segment: &RemoteSegment, why: impl ToString) -> Stop {
    Stop::Corrupt(format!("{} is corrupt: {}", segment.key(Object::Log.extension()), why.to_string()))
}
