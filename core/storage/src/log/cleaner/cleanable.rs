//! Computes a log's cleanable range and dirty ratio (`LogCleanerManager.cleanableOffsets`, `LogToClean`).

use lab_common::bug;

use crate::{
    disk::Disk,
    log::{partition_log::Log, segment::Segment},
};

/// The offset range of a log that may be compacted now. Also holds the sizes of the log's clean (already compacted) and
/// dirty (not yet compacted) parts.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Cleanable {
    /// The first offset that has not been compacted yet. The log's dirty section starts here.
    pub first_dirty_offset: i64,
    /// The exclusive end of the range to compact. It is the base offset of the first segment that must not be compacted
    /// yet, such as the active segment.
    pub first_uncleanable_offset: i64,
    /// Whether a dirty record is older than `max.compaction.lag.ms` (KIP-354).
    pub is_overdue: bool,
    pub clean_bytes: u64,
    pub dirty_bytes: u64,
}

impl Cleanable {
    /// Returns the fraction of the log's bytes that have not been compacted yet, from 0 to 1. Segments that must not be
    /// compacted yet are not counted.
    pub fn dirty_ratio(&self) -> f64 {
        let total = self.clean_bytes + self.dirty_bytes;
        if total == 0 { 0.0 } else { self.dirty_bytes as f64 / total as f64 }
    }
}

impl Log {
    /// Returns the offset up to which the log has been cleaned (`cleaner-offset-checkpoint`), or `None` if it never
    /// was.
    pub fn cleaned_to(&self) -> Option<i64> {
        self.cleaned_to
    }

    /// Sets the offset up to which the log has been compacted, or `None` if it never was. Call it after opening the
    /// log, with the value from `cleaner-offset-checkpoint`.
    pub fn set_cleaned_to(&mut self, offset: Option<i64>) {
        self.cleaned_to = offset;
    }

    /// Returns the offset range to compact, or `None` if compaction is not due. It is due if the log's dirty ratio is
    /// high enough, or if an uncompacted record is older than `max.compaction.lag.ms`.
    ///
    /// The range excludes the active segment, offsets beyond the last stable offset, and segments younger than
    /// `min.compaction.lag.ms`.
    pub fn cleanable_range(&self, disk: &dyn Disk, last_stable_offset: i64, now_ms: i64) -> Option<Cleanable> {
        if !self.config.compacted || self.segments.len() < 2 {
            return None;
        }
        // Ignore a checkpoint that is outside the log's offset range (KAFKA-8764).
        let known = self.cleaned_to.filter(|offset| (self.log_start_offset..=self.log_end_offset()).contains(offset));
        let first_dirty_offset = known.unwrap_or(self.log_start_offset);
        let first_uncleanable_offset = self.first_uncleanable(disk, first_dirty_offset, last_stable_offset, now_ms);
        let size = |segments: &[Segment]| segments.iter().map(|segment| segment.size).sum();
        let dirty = self.between(first_dirty_offset.min(first_uncleanable_offset), first_uncleanable_offset);
        let active = self.active().base_offset;
        let uncleaned = self.between(first_dirty_offset.min(active), active);
        let oldest = uncleaned.iter().filter_map(|segment| segment.first_timestamp).filter(|&time| time > 0).min();
        let max_lag_ms = i64::try_from(self.config.max_compaction_lag_ms).unwrap_or(i64::MAX);
        let cleanable = Cleanable {
            first_dirty_offset,
            first_uncleanable_offset,
            is_overdue: oldest.is_some_and(|oldest| oldest < now_ms.saturating_sub(max_lag_ms)),
            clean_bytes: size(self.between(0, first_dirty_offset)),
            dirty_bytes: size(dirty),
        };
        let is_due = cleanable.is_overdue && cleanable.dirty_bytes > 0;
        (is_due || cleanable.dirty_ratio() > self.config.min_cleanable_dirty_ratio).then_some(cleanable)
    }

    /// Returns the base offset of the first segment that must not be compacted. That is the earliest of three segments:
    /// the active segment, the segment that contains the last stable offset, and the first uncompacted segment younger
    /// than `min.compaction.lag.ms`.
    fn first_uncleanable(&self, disk: &dyn Disk, first_dirty_offset: i64, last_stable_offset: i64, now_ms: i64) -> i64 {
        let active = self.active().base_offset;
        let lag_ms = i64::try_from(self.config.min_compaction_lag_ms).unwrap_or(i64::MAX);
        let is_young = |segment: &&Segment| {
            lag_ms > 0 && segment.largest_timestamp(disk).is_some_and(|time| time > now_ms.saturating_sub(lag_ms))
        };
        let young = self.between(first_dirty_offset.min(active), active).iter().find(is_young);
        let offset = young.map_or(active, |segment| segment.base_offset).min(last_stable_offset);
        let offset = if bug!(UndecidedCleaned) { active } else { offset };
        self.segments[self.segment_at(offset.max(first_dirty_offset))].base_offset
    }

    /// Returns the segments from the one containing `from` to the last one that starts before `to`
    /// (`LogSegments.values`).
    pub(super) fn between(&self, from: i64, to: i64) -> &[Segment] {
        let end = self.segments.partition_point(|segment| segment.base_offset < to);
        if from >= to { &[] } else { &self.segments[self.segment_at(from).min(end)..end] }
    }
}
