//! Log compaction: keeps the latest value of each key and removes older ones, preserving offsets and order
//! (`LogCleaner`, `Cleaner`).
//!
//! A cleaning pass scans the dirty section to map each key to its latest offset. It then copies all segments up to that
//! point without the superseded records, merging small segments. The pass advances about one megabyte per step, so that
//! other work can run in between. Each [`Step`] names the work required before the next.

// Selecting the range to clean.
mod cleanable;

// State and jobs of a cleaning pass.
mod offset_map;
mod transactions;
pub mod work;

// Writing and swapping in the cleaned segments.
mod copy;
pub(super) mod swap;

#[cfg(test)]
mod randomized_tests;
#[cfg(test)]
pub(super) mod tests;

use std::{collections::VecDeque, sync::Arc};

use lab_common::bug;
use lab_protocol::wire::batch::Batch;

pub use self::{
    cleanable::Cleanable,
    offset_map::{KeyHash, OffsetMap},
};
use self::{
    copy::SegmentCopy,
    swap::Source,
    transactions::CleanedTransactions,
    work::{Filter, Filtered, Work, WorkResult, add_keys},
};
pub use super::scan::Reads;
use super::{
    partition_log::Log,
    scan::{LARGE_WINDOW, Scan},
};
use crate::disk::{Disk, DiskError, DiskResult, FileSlice, SyncTarget};

/// The number of bytes of a segment that the log cleaner processes in one step, before it lets other work run. A step
/// always processes at least one batch.
const STEP_BYTES: usize = 1 << 20;

/// The result of one step of a log compaction pass (`Cleaning::step`): the work that the caller must do before the pass
/// can continue, or the end of the pass.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Compaction needs this background job. The caller must run it and pass the result to
    /// [`Cleaning::handle_work_result`] before continuing the compaction.
    Work(Work),
    /// The cleaned segment is fully written. The caller must fsync these files, then call [`Cleaning::synced`]. The old
    /// segments may be deleted only once the cleaned one is durable.
    Sync(Vec<SyncTarget>),
    Done,
    /// The compaction pass was aborted, because the log was truncated or a segment that the pass needed was deleted.
    /// The partly written cleaned segment has been discarded.
    GivenUp,
}

/// The statistics of one log compaction pass: the offset range that it covered, and the numbers of records and bytes
/// before and after.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cleaned {
    /// This pass compacted the offsets `from..to` for the first time.
    pub from: i64,
    pub to: i64,
    pub records_before: u64,
    pub records_after: u64,
    pub bytes_before: u64,
    pub bytes_after: u64,
}

/// One log compaction pass in progress. It first maps each key to its latest offset, then rewrites the segments without
/// the superseded records; the caller drives it with `step`.
#[derive(Clone, Debug)]
pub struct Cleaning {
    cleanable: Cleanable,
    now_ms: i64,
    /// The key-to-offset map, which is empty while a job fills it.
    map: Arc<OffsetMap>,
    /// Whether jobs return keys instead of filling the map, as in the recordings of 0.6.0 and earlier.
    receives_keys: bool,
    transactions: CleanedTransactions,
    /// The dirty (not yet compacted) segments whose keys the cleaner has yet to add to its key-to-offset map.
    unread: VecDeque<Source>,
    /// The byte position of the next batch to read in the first segment of `unread`.
    position: u64,
    /// The segments still to be rewritten, in groups that each become one cleaned segment. `None` while the
    /// key-to-offset map is still being built.
    groups: Option<VecDeque<Vec<Source>>>,
    copying: Option<SegmentCopy>,
    truncations: u32,
    cleaned: Cleaned,
}

impl Cleaning {
    /// Starts a compaction pass over `cleanable`, the range that [`Log::cleanable_range`] returned. `map` is the
    /// key-to-offset map that the pass fills, and `now_ms` is the time used to expire tombstones.
    pub fn new(log: &Log, cleanable: Cleanable, map: OffsetMap, now_ms: i64) -> Self {
        let Cleanable { first_dirty_offset: from, first_uncleanable_offset: to, .. } = cleanable;
        Self {
            cleanable,
            now_ms,
            map: Arc::new(map),
            receives_keys: false,
            transactions: CleanedTransactions::new(log.aborted_between(from, to)),
            unread: log.sources(from, to).into(),
            position: 0,
            groups: None,
            copying: None,
            truncations: log.truncations,
            cleaned: Cleaned { from, to, ..Cleaned::default() },
        }
    }

    /// Returns the statistics of this compaction pass. They are complete only after `step` has returned `Step::Done`.
    pub fn outcome(&self) -> Cleaned {
        self.cleaned
    }

    /// Like [`Self::step_with`], with reads that block.
    #[cfg(test)]
    pub(crate) fn step(&mut self, log: &mut Log, disk: &mut dyn Disk) -> DiskResult<Step> {
        self.step_with(log, disk, Reads::Blocking)
    }

    /// Advances the compaction pass by one step, and returns what the caller must do next: run a job, sync files, or
    /// stop. If an error leaves temporary files behind, the next startup deletes them or completes the segment swap.
    /// After [`DiskError::NotCached`], load [`Self::next_read`] and repeat the step.
    pub fn step_with(&mut self, log: &mut Log, disk: &mut dyn Disk, reads: Reads) -> DiskResult<Step> {
        if !self.is_valid_for(log) {
            self.abort(log, disk)?;
            return Ok(Step::GivenUp);
        }
        while self.groups.is_none() {
            let Some(source) = self.unread.front() else {
                self.plan_copies(log);
                break;
            };
            let from = self.cleaned.from;
            let batches = read(source, &mut self.position, disk, reads)?;
            let batches = with_keys(batches, &mut self.transactions, from);
            if !batches.is_empty() {
                return Ok(Step::Work(match self.receives_keys {
                    true => Work::FindKeys { batches, from },
                    false => Work::MapKeys { batches, from, map: Arc::make_mut(&mut self.map).take() },
                }));
            }
            // The segment is fully read. Advance to its end offset, because its last records may have been compacted
            // away.
            let end = self.unread.get(1).map_or(self.cleanable.first_uncleanable_offset, |next| next.base_offset);
            Arc::make_mut(&mut self.map).update_latest_offset(end - 1);
            self.unread.pop_front();
            self.position = 0;
        }
        loop {
            if let Some(copying) = &mut self.copying {
                let map = Arc::clone(&self.map);
                let now_ms = self.now_ms;
                let round = (self.cleanable.first_uncleanable_offset, now_ms);
                let Some(batches) = copying.next(disk, reads, &mut self.transactions, round)? else {
                    return Ok(Step::Sync(copying.finish(disk)?));
                };
                let delete_retention_ms = i64::try_from(log.config.delete_retention_ms).unwrap_or(i64::MAX);
                return Ok(Step::Work(Work::FilterRecords(Filter { batches, map, now_ms, delete_retention_ms })));
            }
            let Some(group) = self.groups.as_mut().and_then(VecDeque::pop_front) else { break };
            self.cleaned.bytes_before += group.iter().map(|source| source.size).sum::<u64>();
            self.copying = Some(SegmentCopy::begin(log, disk, group)?);
        }
        // Records that did not fit in the offset map remain dirty.
        self.cleaned.to = self.map.latest_offset() + 1;
        if bug!(FullKeyMapIgnored) {
            self.cleaned.to = self.cleanable.first_uncleanable_offset;
        }
        log.cleaned_to = Some(self.cleaned.to);
        Ok(Step::Done)
    }

    /// Returns the part of a segment that the next step reads.
    pub fn next_read(&self, disk: &dyn Disk) -> Option<FileSlice> {
        let (source, position) = match &self.copying {
            Some(copying) => copying.cursor()?,
            None => (self.unread.front()?, self.position),
        };
        // The batch that completes a step can begin another window.
        let len = (STEP_BYTES + LARGE_WINDOW) as u32;
        Some(FileSlice { file: source.file, generation: disk.generation(source.file), position, len })
    }

    /// Applies the result of the job that the last `Step::Work` requested. Keys that it found go into the key-to-offset
    /// map, and records that it retained are appended to the cleaned segment. Drop `result` before the next step, which
    /// must otherwise copy the map.
    pub fn handle_work_result(&mut self, log: &Log, disk: &mut dyn Disk, result: &WorkResult) -> DiskResult<()> {
        let is_full = match result {
            WorkResult::Mapped { map, is_full } => {
                self.map = Arc::clone(map);
                *is_full
            }
            WorkResult::Found(found) => {
                self.receives_keys = true;
                !add_keys(Arc::make_mut(&mut self.map), found)
            }
            WorkResult::Filtered(filtered) => return self.append_filtered(log, disk, filtered),
        };

        // The remaining records are left for a later pass.
        if is_full {
            self.unread.clear();
            self.position = 0;
        }
        Ok(())
    }

    /// Appends the batches in `filtered`, which are the ones that compaction keeps, to the cleaned segment being
    /// written. Also updates the statistics of the pass.
    fn append_filtered(&mut self, log: &Log, disk: &mut dyn Disk, filtered: &Filtered) -> DiskResult<()> {
        self.cleaned.records_before += filtered.records_read;
        self.cleaned.records_after += filtered.records_kept;
        self.cleaned.bytes_after += filtered.bytes.len() as u64;
        let Some(copying) = &mut self.copying else { return Ok(()) };
        copying.append(disk, &filtered.bytes, log.config.index_interval_bytes)
    }

    /// Replaces the old segments with the compacted one, continuing this compaction pass. Call it after syncing the
    /// files named in `Step::Sync`. Does nothing if a change to the log has invalidated the pass.
    pub fn synced(&mut self, log: &mut Log, disk: &mut dyn Disk, now_ms: i64) -> DiskResult<()> {
        match self.copying.take() {
            Some(copying) if self.is_valid_for(log) && copying.is_valid_for(log) => copying.swap(log, disk, now_ms),
            copying => {
                self.copying = copying;
                Ok(())
            }
        }
    }

    /// Aborts the pass and removes the segment that was being written.
    pub fn abort(&mut self, log: &Log, disk: &mut dyn Disk) -> DiskResult<()> {
        let Some(copying) = self.copying.take() else { return Ok(()) };
        copying.discard(log, disk)
    }

    /// Whether this compaction pass can continue on `log`. It can if the log has not been truncated since the pass
    /// started, and every segment that the pass still has to read is unchanged.
    fn is_valid_for(&self, log: &Log) -> bool {
        let to_come = self.groups.iter().flatten().flatten().chain(&self.unread);
        self.truncations == log.truncations
            && to_come.into_iter().all(|source| source.is_in(log))
            && self.copying.as_ref().is_none_or(|copying| copying.is_valid_for(log))
    }

    fn plan_copies(&mut self, log: &Log) {
        let to = self.map.latest_offset() + 1;
        let end = self.cleanable.first_uncleanable_offset;
        // The last segment and its transaction index are copied in full, even if the offset map filled up partway
        // through it.
        self.transactions =
            CleanedTransactions::new(log.aborted_between(0, if bug!(AbortedBeyondMap) { to } else { end }));
        self.groups = Some(log.groups(to, end));
    }
}

/// Returns the last offset of each of the batches that were `read`, with the batch if a job must hash its keys. That
/// excludes transaction markers, aborted batches, and those before offset `from`.
fn with_keys(read: Vec<Batch>, transactions: &mut CleanedTransactions, from: i64) -> Vec<(i64, Option<Batch>)> {
    let mut batches = Vec::new();
    for batch in read {
        let header = batch.header;
        let last_offset = batch.header.last_offset();
        if header.is_control() {
            transactions.handle_control_batch(&header, &batch.records_bytes());
            batches.push((last_offset, None));
            continue;
        }
        let is_aborted = transactions.is_aborted(&header);
        let counts = (!is_aborted || bug!(AbortedValueCounts)) && last_offset >= from;
        batches.push((last_offset, counts.then_some(batch)));
    }
    batches
}

/// Reads about one megabyte of batches from segment `source`, starting at the byte `position`, and advances `position`
/// past them. Returns at least one batch unless the segment is exhausted.
fn read(source: &Source, position: &mut u64, disk: &dyn Disk, reads: Reads) -> DiskResult<Vec<Batch>> {
    let mut batches = Vec::new();
    let mut bytes = 0;
    let mut scan = Scan::new(source.file, *position, source.size, LARGE_WINDOW).with(reads);
    while bytes < STEP_BYTES {
        let Some((_, batch)) = scan.batch(disk).map_err(|error| error.into_disk_error("a segment being compacted"))?
        else {
            break;
        };
        bytes += batch.bytes.len();
        batches.push(batch);
    }
    *position = scan.position();
    Ok(batches)
}

/// Wraps `error`, the message from a compaction job that could not parse a segment's records, in a disk error.
pub fn unreadable(error: &str) -> DiskError {
    DiskError::Damaged(format!("a segment being compacted is damaged: {error}"))
}
