//! The holes of a log: ranges of offsets whose records it has lost. Kafka does not track them.
//!
//! A hole always lies between two segments, so filling it only appends to a file, and needs no more space than was lost.
//! The later segment may be empty, so that a log whose last records are lost still ends where it did.
//! Compaction leaves such gaps too, so the file `lost-offsets` lists the holes, as one line `START END` for each.

use std::ops::Range;

use lab_common::order::Order;
use lab_protocol::wire::batch::Batch;

use super::{files, partition_log::Log, segment::Segment};
use crate::{
    disk::{Disk, DiskResult},
    disposal::{Evidence, remove_file, write_file},
};

/// The end of the range that stands for records which were lost from the end of the log, and left no hole.
const UNKNOWN_END: i64 = i64::MAX;

/// Returns the ranges in the file of the log in `dir`. A damaged line costs only the chance to fill its hole.
pub(super) fn read(disk: &dyn Disk, dir: &str) -> Vec<Range<i64>> {
    let bytes = disk.read(&format!("{dir}/{}", files::HOLES)).unwrap_or_default();
    let parse = |line: &str| {
        let (start, end) = line.split_once(' ')?;
        Some(start.parse().ok()?..end.parse().ok()?)
    };
    String::from_utf8_lossy(&bytes).lines().filter_map(parse).collect()
}

pub(super) fn write(disk: &mut dyn Disk, dir: &str, holes: &[Range<i64>]) -> DiskResult<()> {
    let path = format!("{dir}/{}", files::HOLES);
    let text: String = holes.iter().map(|hole| format!("{} {}\n", hole.start, hole.end)).collect();
    if holes.is_empty() { remove_file(disk, &path) } else { write_file(disk, &path, text.as_bytes(), true) }
}

impl Log {
    /// Returns the ranges of offsets whose records this log has lost, in order.
    pub fn holes(&self) -> impl Iterator<Item = Range<i64>> {
        self.holes.iter().map(|hole| hole.start.max(self.log_start_offset)..hole.end).filter(|hole| !hole.is_empty())
    }

    /// Declares the `gaps` between segments to be holes. Returns those that were not known as such.
    pub fn add_holes(&mut self, disk: &mut dyn Disk, mut gaps: Vec<Range<i64>>) -> DiskResult<Vec<Range<i64>>> {
        gaps.retain(|gap| !self.holes.iter().any(|hole| hole.start <= gap.start && gap.end <= hole.end));
        if !gaps.is_empty() {
            self.holes.retain(|hole| gaps.iter().all(|gap| hole.end <= gap.start || gap.end <= hole.start));
            self.holes.extend(gaps.iter().cloned());
            self.holes.order_by_key(|hole| hole.start);
            self.save_holes(disk);
        }
        Ok(gaps)
    }

    /// Returns where the local holes begin that reach `offset`, or else `offset`.
    pub fn start_of_holes_before(&self, mut offset: i64) -> i64 {
        for hole in self.holes.iter().rev().filter(|hole| hole.end > self.local_log_start_offset()) {
            if hole.start < offset && offset <= hole.end {
                offset = hole.start.max(self.log_start_offset).min(offset);
            }
        }
        offset
    }

    /// Whether the log is known to have had later records, and has not grown since.
    pub fn has_lost_end(&self) -> bool {
        self.lost_end == Some(self.log_end_offset())
    }

    /// Sets [`Self::has_lost_end`], which then outlasts a restart.
    pub fn set_lost_end(&mut self, disk: &mut dyn Disk, has_lost_end: bool) {
        let lost_end = has_lost_end.then(|| self.log_end_offset());
        if lost_end != self.lost_end {
            self.lost_end = lost_end;
            self.save_holes(disk);
        }
    }

    /// Continues the log at `end`, because the replica that it copies has lost the records of `leader_epoch` up to there.
    pub fn append_hole(&mut self, disk: &mut dyn Disk, leader_epoch: i32, end: i64) -> DiskResult<()> {
        let start = self.log_end_offset();
        assert!(start < end, "a hole has at least one offset");
        self.make_files(disk)?;
        self.epochs.assign(disk, leader_epoch, start)?;
        self.roll_to(disk, end)?;

        self.holes.push(start..end);
        self.save_holes(disk);
        Ok(())
    }

    /// Fills a hole with `batches`, which are the next that another replica has from the offset `from` on. Stops at the first
    /// that is damaged or of another history. Returns the offsets that are no longer missing, which may be none.
    pub fn fill_hole(&mut self, disk: &mut dyn Disk, from: i64, batches: &[Batch]) -> DiskResult<Range<i64>> {
        let mut filled = from..from;
        let Some(hole) = self.holes().find(|hole| hole.contains(&from)) else { return Ok(filled) };

        let mut result = Ok(());
        for batch in batches {
            if batch.header.base_offset >= hole.end {
                // The other replica has compacted the rest away.
                if self.config.compacted || self.cleaned_to.is_some() {
                    filled.end = hole.end;
                }
                break;
            }
            if !self.fits(batch, filled.end..hole.end) {
                break;
            }
            result = self.insert(disk, batch, filled.is_empty() && hole.start < filled.start);
            if result.is_err() {
                break;
            }
            filled.end = batch.header.next_offset();
        }

        if !filled.is_empty() {
            self.close_hole(disk, &filled, batches.iter().any(|batch| batch.header.is_control()))?;
        }
        result.map(|()| filled)
    }

    /// Whether `batch` is intact, and is the one that this log had within the `missing` offsets. A leader epoch and an
    /// offset identify a record (KIP-101).
    fn fits(&self, batch: &Batch, missing: Range<i64>) -> bool {
        let header = &batch.header;
        let before = &self.segments[self.segment_at(missing.start)];
        // DeleteRecords can leave the log start offset within a batch.
        let is_first =
            missing.start == self.log_start_offset && (before.size == 0 || before.next_offset <= header.base_offset);
        (is_first || header.base_offset >= missing.start)
            && missing.contains(&header.last_offset())
            && self.epochs.epoch_at(header.last_offset()) == Some(header.partition_leader_epoch)
            && batch.check_crc().is_ok()
    }

    /// Appends `batch` to the segment before it, or to a new one. If it `follows_hole`, it must begin a segment.
    fn insert(&mut self, disk: &mut dyn Disk, batch: &Batch, follows_hole: bool) -> DiskResult<()> {
        let header = &batch.header;
        let mut count = self.segments.partition_point(|it| it.base_offset <= header.base_offset);
        let is_full = |it: &Segment| {
            let is_too_far = header.last_offset() - it.base_offset > i64::from(i32::MAX);
            is_too_far || (it.size > 0 && it.size + batch.bytes.len() as u64 > self.config.segment_bytes.into())
        };
        if follows_hole || self.segments[..count].last().is_none_or(is_full) {
            let mut segment = Segment::create(disk, &self.dir, header.base_offset)?;
            // The earlier segment lists the abort markers in the hole, and a consumer must not be told of one twice.
            if let Some(earlier) = self.segments[..count].last_mut() {
                let base = header.base_offset;
                segment.aborted.replace_from(disk, base, earlier.aborted.ending_from(base))?;
                earlier.aborted.replace_from(disk, base, &[])?;
            }
            self.segments.insert(count, segment);
            count += 1;
        }

        // An empty segment stands for missing first segments, at the log start offset.
        if self.segments[count].base_offset < header.next_offset() {
            let empty = self.segments.remove(count);
            assert_eq!(empty.size, 0, "a hole holds no records");
            empty.close(disk);
            files::remove(disk, &self.dir, empty.base_offset, Evidence::NoRecords)?;
        }
        self.segments[count - 1].append(disk, &[&batch.bytes], &[*header], self.config.index_interval_bytes)
    }

    /// Takes the `filled` offsets out of their hole, and updates all that is derived from the batches.
    fn close_hole(&mut self, disk: &mut dyn Disk, filled: &Range<i64>, has_markers: bool) -> DiskResult<()> {
        let first = self.segment_at(filled.start);
        let first_base = self.segments[first].base_offset;
        let local_start = self.local_log_start_offset();
        let parts = |hole: &Range<i64>| [hole.start..hole.end.min(filled.start), hole.start.max(filled.end)..hole.end];
        self.holes = self.holes.iter().flat_map(parts).filter(|it| !it.is_empty() && it.end > local_start).collect();
        self.save_holes(disk);
        // A flush or a compaction that is in progress has missed these batches.
        self.truncations += 1;
        self.cleaned_to = self.cleaned_to.map(|offset| offset.min(first_base));

        for at in first..=self.segment_at(filled.end - 1) {
            let segment = &mut self.segments[at];
            segment.tail.clear();
            segment.name_synced = false;
            segment.seal(disk)?;
            // Consumers may read these batches before the rest of the hole is filled.
            if has_markers {
                let mut producers = self.producers_before(disk, at)?;
                let replayed = producers.replay(disk, &self.segments[at], first_base, &self.dir)?;
                let aborted = self.with_indexed_aborts(at, replayed);
                self.segments[at].aborted.replace_from(disk, first_base, &aborted)?;
            }
        }

        // The later transactions may have begun in the hole.
        let is_closed = self.holes.iter().all(|hole| hole.start != filled.end);
        if is_closed { self.rebuild_producers(disk, first_base) } else { Ok(()) }
    }

    /// Sets the holes to the parts of the ranges in the file that no segment has.
    pub(super) fn restore_holes(&mut self, disk: &mut dyn Disk) {
        let listed = read(disk, &self.dir);
        self.lost_end = listed.iter().find(|range| range.end == UNKNOWN_END).map(|range| range.start);

        let listed_part = |gap: Range<i64>| {
            let within =
                || listed.iter().filter(|it| it.end != UNKNOWN_END && it.start < gap.end && gap.start < it.end);
            Some(within().map(|it| it.start).min()?.max(gap.start)..within().map(|it| it.end).max()?.min(gap.end))
        };
        self.holes = self.gaps().filter_map(listed_part).filter(|hole| !hole.is_empty()).collect();
        if self.holes != listed {
            self.save_holes(disk);
        }
    }

    /// Drops the holes that have left the log together with their segments.
    pub(super) fn retain_holes(&mut self, disk: &mut dyn Disk, remains: impl Fn(&Range<i64>) -> bool) {
        if !self.holes.iter().all(&remains) {
            self.holes.retain(remains);
            self.save_holes(disk);
        }
    }

    fn save_holes(&mut self, disk: &mut dyn Disk) {
        let ranges: Vec<_> = self.holes.iter().cloned().chain(self.lost_end.map(|end| end..UNKNOWN_END)).collect();
        // Segments are often deleted because the disk is full, and the log must open all the same.
        let _ = self.make_files(disk).and_then(|()| write(disk, &self.dir, &ranges));
    }
}
