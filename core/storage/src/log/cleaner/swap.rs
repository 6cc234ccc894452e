//! Replaces old segments with a cleaned segment, so that a crash at any step leaves either the old or the new data
//! (`LocalLog.replaceSegments`, `LogLoader.load`).
//!
//! The new files have the suffix `.cleaned` while they are written, and `.swap` once they are complete and the old
//! segments can be deleted.

use std::collections::VecDeque;

use lab_common::bug;

use crate::{
    disk::{Disk, DiskResult, FileId},
    disposal::{Evidence, Target, destroy, remove_file},
    log::{
        files,
        partition_log::Log,
        producer_state::snapshot_path,
        scan::{SMALL_WINDOW, Scan},
        segment::Segment,
    },
};

/// File suffix of a cleaned segment that is still being written.
pub(super) const CLEANED: &str = ".cleaned";
/// File suffix of a complete cleaned segment that has not replaced the old segments yet.
const SWAP: &str = ".swap";

/// A segment that the log cleaner reads from. Records the segment's file and size at the time when the cleaner selected
/// it, so that the cleaner can detect whether the segment has changed since.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Source {
    pub base_offset: i64,
    pub file: FileId,
    pub size: u64,
    /// The sizes in bytes of the segment's indexes, as `[offset index, time index]`.
    index_bytes: [usize; 2],
}

impl Source {
    fn of(segment: &Segment) -> Self {
        let Segment { base_offset, file, size, .. } = *segment;
        Self { base_offset, file, size, index_bytes: [segment.offsets.bytes(), segment.times.bytes()] }
    }

    pub(super) fn is_in(&self, log: &Log) -> bool {
        let segment = &log.segments[log.segment_at(self.base_offset)];
        (segment.base_offset, segment.file, segment.size) == (self.base_offset, self.file, self.size)
    }
}

impl Log {
    pub(super) fn sources(&self, from: i64, to: i64) -> Vec<Source> {
        self.between(from, to).iter().map(Source::of).collect()
    }

    /// Groups consecutive segments so that each group can be compacted into one segment
    /// (`Cleaner.groupSegmentsBySize`). Only segments that start before offset `to` are included.
    ///
    /// A group's bytes must fit in one segment, and its offsets in one index. The last segment counts as ending at
    /// `first_uncleanable_offset`.
    pub(super) fn groups(&self, to: i64, first_uncleanable_offset: i64) -> VecDeque<Vec<Source>> {
        let sources = self.sources(0, to);
        let mut groups: VecDeque<Vec<Source>> = VecDeque::new();
        for (i, &source) in sources.iter().enumerate() {
            let end = sources.get(i + 1).map_or(first_uncleanable_offset, |next| next.base_offset);
            match groups.back_mut().filter(|group| self.fits_in_group(group, &source, end)) {
                Some(group) => group.push(source),
                None => groups.push_back(vec![source]),
            }
        }
        groups
    }

    fn fits_in_group(&self, group: &[Source], next: &Source, end: i64) -> bool {
        let size = group.iter().map(|source| source.size).sum::<u64>() + next.size;
        let index_fits = |which: usize| {
            let bytes = group.iter().map(|source| source.index_bytes[which]).sum::<usize>() + next.index_bytes[which];
            bytes <= self.config.segment_index_bytes as usize
        };
        let is_near = next.size == 0 || end - 1 - group[0].base_offset <= i64::from(i32::MAX);
        // A hole can be filled only between two segments.
        let spans_hole = self.holes().any(|hole| (group[0].base_offset..next.base_offset).contains(&hole.start));
        !spans_hole && size <= u64::from(self.config.segment_bytes) && index_fits(0) && index_fits(1) && is_near
    }

    /// Replaces the segments `old` with their compacted copy. The copy is the `.cleaned` segment that has the same base
    /// offset as `old[0]`. It must be complete, durable and closed.
    pub(super) fn replace_segments(&mut self, disk: &mut dyn Disk, old: &[Source], now_ms: i64) -> DiskResult<()> {
        let base_offset = old[0].base_offset;
        self.unflushed.remove(disk, &self.dir, |base| old.iter().any(|source| source.base_offset == base))?;
        files::rename(disk, &self.dir, base_offset, CLEANED, SWAP)?;
        let at = self.segment_at(base_offset);
        // Delete oldest first, so that an interruption never leaves an older value without the newer one.
        for source in old {
            if source.base_offset != base_offset {
                remove_file(disk, &snapshot_path(&self.dir, source.base_offset))?;
            }
            self.delete_segment(disk, at, now_ms, Evidence::Compaction)?;
        }
        files::rename(disk, &self.dir, base_offset, SWAP, "")?;
        let mut segment = Segment::open(disk, &self.dir, base_offset)?;
        segment.load(disk).map_err(|error| error.into_disk_error("a cleaned segment"))?;
        segment.tail.clear();
        if disk.reads_index_pages() {
            segment.offsets.load(disk)?;
            segment.times.load(disk)?;
        }
        self.segments.insert(at, segment);
        Ok(())
    }
}

/// Repairs the partition directory `dir` after a crash during log compaction. Each complete cleaned segment (`.swap`)
/// replaces its old segments, and incomplete ones (`.cleaned`) are removed.
pub(in crate::log) fn finish_or_undo(disk: &mut dyn Disk, dir: &str) -> DiskResult<()> {
    let names = disk.list(dir)?;
    let base = |name: &str| name.split_once('.')?.0.parse::<i64>().ok();
    let unfinished = names.iter().filter(|name| name.ends_with(CLEANED)).filter_map(|name| base(name)).min();
    let is_unfinished = |name: &str| base(name).is_some_and(|base| unfinished.is_some_and(|from| base >= from));
    let (swaps, others): (Vec<&String>, Vec<&String>) = names.iter().partition(|name| name.ends_with(SWAP));
    let (undone, swaps): (Vec<&String>, Vec<&String>) = swaps.into_iter().partition(|name| is_unfinished(name));
    // Remove the incomplete `.swap` files first: without the `.cleaned` files they would look complete.
    let cleaned = others.iter().copied().filter(|name| name.ends_with(CLEANED));
    for name in undone.into_iter().chain(cleaned) {
        destroy(disk, Target::Path(&format!("{dir}/{name}")), Evidence::Duplicate)?;
    }
    let swaps: Vec<&str> = swaps.into_iter().filter_map(|name| name.strip_suffix(SWAP)).collect();
    for (from, kind) in swaps.iter().filter_map(|place| files::parse(place)) {
        if kind == files::LOG && !bug!(CompactedSegmentsStay) {
            let to = end_of(disk, &format!("{}{SWAP}", files::path(dir, from, kind)))?.unwrap_or(from);
            let is_old = |name: &&&String| {
                files::parse(name).is_some_and(|(base, _)| base == from || (from..to).contains(&base))
            };
            for name in others.iter().filter(is_old) {
                destroy(disk, Target::Path(&format!("{dir}/{name}")), Evidence::Compaction)?;
            }
        }
    }
    for place in swaps {
        let target = Target::Rename { from: &format!("{dir}/{place}{SWAP}"), to: &format!("{dir}/{place}") };
        destroy(disk, target, Evidence::Compaction)?;
    }
    Ok(())
}

/// Returns the offset after the last record in a segment file, or `None` if it has no records.
fn end_of(disk: &mut dyn Disk, path: &str) -> DiskResult<Option<i64>> {
    let file = disk.open(path)?;
    let mut scan = Scan::new(file, 0, disk.len(file)?, SMALL_WINDOW);
    let mut end = None;
    while let Ok(Some((_, header))) = scan.header(disk) {
        end = Some(header.next_offset());
    }
    disk.close(file);
    Ok(end)
}
