//! Copies a group of segments into one, omitting the records that compaction removes (`Cleaner.cleanSegments`).

use bytes::Bytes;
use lab_common::{bug, sorted::SortedMap};
use lab_protocol::wire::batch::{Batch, BatchHeader, batches};

use super::{
    Reads, read,
    swap::{CLEANED, Source},
    transactions::CleanedTransactions,
    work::ClassifiedBatch,
};
use crate::{
    disk::{Disk, DiskResult, SyncTarget},
    disposal::Evidence,
    log::{files, partition_log::Log, producer_state::ProducerEntry, segment::Segment},
};

/// A new segment that the log cleaner is writing. It merges a group of source segments, without the records that
/// compaction removes.
#[derive(Clone, Debug)]
pub(super) struct SegmentCopy {
    sources: Vec<Source>,
    /// The index in `sources` of the segment that the log cleaner is currently copying from.
    at: usize,
    position: u64,
    into: Segment,
    /// Each producer's last data batch when this copy began, as (last offset, producer epoch) by producer id.
    /// Compaction must keep that batch's header. The offset is `None` if no such batch is known.
    producers: SortedMap<i64, (Option<i64>, i16)>,
}

impl SegmentCopy {
    pub(super) fn begin(log: &Log, disk: &mut dyn Disk, sources: Vec<Source>) -> DiskResult<Self> {
        let base_offset = sources[0].base_offset;
        // Remove files left by an earlier attempt.
        files::remove_as(disk, &log.dir, base_offset, CLEANED, Evidence::Duplicate)?;
        let last_offset = |entry: &ProducerEntry| entry.batches.back().map(|batch| batch.last_offset);
        let producers = log.producers.iter().map(|(id, entry)| (id, (last_offset(entry), entry.producer_epoch)));
        Ok(Self {
            producers: producers.collect(),
            into: Segment::open_as(disk, &log.dir, base_offset, CLEANED)?,
            sources,
            at: 0,
            position: 0,
        })
    }

    /// Returns the segment and the position of the next batch to read.
    pub(super) fn cursor(&self) -> Option<(&Source, u64)> {
        Some((self.sources.get(self.at)?, self.position))
    }

    /// Reads the next batches to compact, each flagged with what compaction must keep. Returns `None` once all segments
    /// are read.
    ///
    /// Updates `transactions`, the transactions open at the read position. `cleaned_to` is the end offset of the range
    /// being compacted, and `now_ms` decides which transaction markers have expired.
    pub(super) fn next(
        &mut self,
        disk: &mut dyn Disk,
        reads: Reads,
        transactions: &mut CleanedTransactions,
        (cleaned_to, now_ms): (i64, i64),
    ) -> DiskResult<Option<Vec<ClassifiedBatch>>> {
        while let Some(source) = self.sources.get(self.at) {
            let batches = read(source, &mut self.position, disk, reads)?;
            if !batches.is_empty() {
                let mut judged = Vec::with_capacity(batches.len());
                for batch in batches {
                    let ends_nothing = self.check_control_batch(disk, transactions, &batch);
                    let horizon = batch.header.has_delete_horizon().then_some(batch.header.base_timestamp);
                    let is_void = match ends_nothing {
                        Some(ends_nothing) => ends_nothing && horizon.is_some_and(|horizon| horizon <= now_ms),
                        None => transactions.is_aborted(&batch.header),
                    };
                    let is_last = self.is_last_of_producer(&batch.header) || batch.header.next_offset() == cleaned_to;
                    judged.push(ClassifiedBatch { is_void, is_last, ends_nothing: ends_nothing == Some(true), batch });
                }
                return Ok(Some(judged));
            }
            self.at += 1;
            self.position = 0;
        }
        Ok(None)
    }

    /// If `batch` is a transaction marker, returns whether compaction has already removed all records of its
    /// transaction. Returns `None` for a data batch.
    ///
    /// If the marker aborts a transaction that still has records, also adds that transaction to the new segment's
    /// transaction index.
    fn check_control_batch(
        &mut self,
        disk: &mut dyn Disk,
        transactions: &mut CleanedTransactions,
        batch: &Batch,
    ) -> Option<bool> {
        if !batch.header.is_control() {
            return None;
        }
        let (ends_nothing, aborted) = transactions.handle_control_batch(&batch.header, &batch.records_bytes());
        if let Some(aborted) = aborted {
            self.into.aborted.push(disk, aborted);
        }
        Some(ends_nothing)
    }

    /// Whether `header` belongs to its producer's last batch. Compaction keeps the header of such a batch, so that a
    /// future leader knows the producer's next sequence number (KAFKA-5793).
    fn is_last_of_producer(&self, header: &BatchHeader) -> bool {
        let last = self.producers.get(&header.producer_id).filter(|_| !bug!(CleanedProducersForgotten));
        last.is_some_and(|&(last_offset, epoch)| match last_offset {
            Some(last_offset) => header.last_offset() == last_offset,
            None => header.is_control() && header.producer_epoch == epoch,
        })
    }

    /// Appends `left`, the encoded batches that remain after filtering, to the cleaned segment. `index_interval` is
    /// `index.interval.bytes`.
    pub(super) fn append(&mut self, disk: &mut dyn Disk, left: &Bytes, index_interval: u32) -> DiskResult<()> {
        if left.is_empty() {
            return Ok(());
        }
        let headers: Vec<BatchHeader> = batches(left).flatten().map(|batch| batch.header).collect();
        self.into.append(disk, &[left], &headers, index_interval)
    }

    /// Completes the cleaned segment and its indexes. Returns the files that must be synced before it can replace the
    /// source segments.
    pub(super) fn finish(&mut self, disk: &mut dyn Disk) -> DiskResult<Vec<SyncTarget>> {
        self.into.seal(disk)?;
        // Keep the modification time, so that cleaning does not reset the segment's age (`Cleaner.cleanSegments`).
        if let Some(modified_ms) = self.sources.last().and_then(|last| disk.modified_ms(last.file)) {
            disk.set_modified_ms(self.into.file, modified_ms);
        }
        let files = [self.into.file, self.into.offsets.file(), self.into.times.file()].map(SyncTarget::File);
        let aborted = Some(&self.into.aborted).filter(|aborted| !aborted.entries().is_empty());
        Ok(files.into_iter().chain(aborted.map(|aborted| SyncTarget::Path(aborted.path().into()))).collect())
    }

    /// Replaces the source segments in `log` with the cleaned segment that was written from them. The cleaned segment
    /// must already be synced.
    pub(super) fn swap(self, log: &mut Log, disk: &mut dyn Disk, now_ms: i64) -> DiskResult<()> {
        self.into.close(disk);
        log.replace_segments(disk, &self.sources, now_ms)
    }

    pub(super) fn discard(self, log: &Log, disk: &mut dyn Disk) -> DiskResult<()> {
        self.into.close(disk);
        files::remove_as(disk, &log.dir, self.into.base_offset, CLEANED, Evidence::Duplicate)
    }

    /// Whether the source segments of this compacted copy are all still in `log`, unchanged. If not, the copy must be
    /// discarded.
    pub(crate) fn is_valid_for(&self, log: &Log) -> bool {
        self.sources.iter().all(|source| source.is_in(log))
    }
}
