//! Log retention: deletes segments by age, by size, or because they precede the log start offset.

use lab_common::bug;

use super::{files, partition_log::Log, producer_state::snapshot_path, segment::Segment};
use crate::{
    disk::{Disk, DiskResult, FileId},
    disposal::{Evidence, Target, destroy, remove_file},
};

/// A segment that was removed from the log. Its files, renamed to `.deleted`, remain for `file.delete.delay.ms` so that
/// in-flight fetches can finish.
#[derive(Clone, Debug)]
pub(super) struct DeletedSegment {
    due_ms: i64,
    files: [FileId; 3],
    paths: Vec<String>,
}

impl DeletedSegment {
    pub(super) fn close(&self, disk: &mut dyn Disk) {
        self.files.iter().for_each(|&file| disk.close(file));
    }
}

/// The outcome of a retention check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RetentionResult {
    /// The number of segments that were deleted.
    pub deleted: usize,
    /// Whether a copied segment was kept only because the caller did not allow offloading.
    pub awaits_offload: bool,
}

impl Log {
    /// Deletes segments according to `retention.ms`, `retention.bytes` and the log start offset, but never beyond the
    /// high watermark. Also expires inactive producers. Returns the number of segments deleted.
    ///
    /// In a tiered log, the local limits apply instead, and the log start offset stays where it is.
    pub fn delete_old_segments(&mut self, disk: &mut dyn Disk, high_watermark: i64, now_ms: i64) -> DiskResult<usize> {
        self.apply_retention(disk, high_watermark, now_ms, true).map(|result| result.deleted)
    }

    /// Like [`Self::delete_old_segments`], but leaves no record only in remote storage unless it `may_offload`.
    pub fn apply_retention(
        &mut self,
        disk: &mut dyn Disk,
        high_watermark: i64,
        now_ms: i64,
        may_offload: bool,
    ) -> DiskResult<RetentionResult> {
        self.producers.remove_expired(now_ms, self.config.producer_id_expiration_ms);
        let (retention_ms, retention_bytes) = self.config.local_retention();
        let is_copied = self.config.tiering.is_some_and(|tiering| !tiering.is_copy_disabled);
        let mut size = self.size();
        let mut result = RetentionResult::default();
        while let Some(segment) = self.segments.first() {
            let next = self.segments.get(1).map(|next| next.base_offset);
            let committed = next.unwrap_or(segment.next_offset) <= high_watermark || bug!(RetentionOfUncommitted);
            let is_empty_log = segment.size == 0 && next.is_none();
            if is_empty_log || !committed {
                break;
            }
            // `UnifiedLog.deleteRetentionMsBreachedSegments`.
            let is_old = |time: i64| now_ms.saturating_sub(time) > retention_ms;
            let expired = retention_ms >= 0 && segment.largest_timestamp(disk).is_some_and(is_old);
            let crowded = u64::try_from(retention_bytes)
                .is_ok_and(|limit| size.checked_sub(segment.size).is_some_and(|left| left >= limit));
            let crowded = crowded || (bug!(RetentionBelowSizeLimit) && size > retention_bytes as u64);
            let passed = next.is_some_and(|next| next <= self.log_start_offset);
            if !(expired || crowded || passed) {
                break;
            }
            size -= segment.size;
            let stays_remote = is_copied && !passed;
            if stays_remote {
                let Some(next) = next else {
                    // Only a closed segment is copied (`UnifiedLog.deletableSegments`).
                    self.roll(disk)?;
                    break;
                };
                if !self.is_safe_in_remote_tier(next) {
                    break;
                }
                if !may_offload {
                    result.awaits_offload = true;
                    break;
                }
                self.producers_before(disk, 1)?;
            }
            if self.segments.len() == 1 {
                // A log needs an active segment, so roll before deleting the last one.
                self.roll(disk)?;
            }
            self.delete_first_segment(
                disk,
                now_ms,
                if stays_remote { Evidence::RemoteTier } else { Evidence::Retention },
            )?;
            // Updated at once, because deleting the next segment may fail.
            if !stays_remote {
                self.log_start_offset = self.local_log_start_offset();
            }
            if disk.has_safeguards() {
                self.epochs.follow_deletion(disk, self.log_start_offset)?;
            }
            result.deleted += 1;
        }
        if result.deleted > 0 {
            self.epochs.truncate_from_start(disk, self.log_start_offset)?;
        }
        Ok(result)
    }

    /// Advances the log start offset to `offset`, and returns whether it moved. Used for DeleteRecords, and by a
    /// follower that adopts its leader's log start offset. The next retention check deletes the segments before the new
    /// start.
    pub fn increment_log_start_offset(&mut self, disk: &mut dyn Disk, offset: i64) -> DiskResult<bool> {
        if offset <= self.log_start_offset || offset > self.log_end_offset() {
            return Ok(false);
        }
        // Write first, so that a disk error leaves the log unchanged.
        self.epochs.truncate_from_start(disk, offset)?;
        self.log_start_offset = offset;
        Ok(true)
    }

    /// Removes the files of each segment that was deleted from the log at least `file.delete.delay.ms` ago.
    pub fn remove_deleted(&mut self, disk: &mut dyn Disk, now_ms: i64) -> DiskResult<()> {
        while let Some(at) = self.doomed.iter().position(|doomed| doomed.due_ms <= now_ms) {
            let doomed = self.doomed.swap_remove(at);
            doomed.close(disk);
            doomed.paths.iter().try_for_each(|path| destroy(disk, Target::Path(path), Evidence::DeletionBegun))?;
        }
        Ok(())
    }

    fn delete_first_segment(&mut self, disk: &mut dyn Disk, now_ms: i64, evidence: Evidence) -> DiskResult<()> {
        let first = self.segments[0].base_offset;
        self.unflushed.remove(disk, &self.dir, |base| base == first)?;
        remove_file(disk, &snapshot_path(&self.dir, first))?;
        self.delete_segment(disk, 0, now_ms, evidence)?;

        let start = self.segments[0].base_offset;
        self.retain_holes(disk, |hole| hole.end > start);
        Ok(())
    }

    /// Removes the segment at index `at` from the log, and renames its files to `.deleted`. They are removed from disk
    /// `file.delete.delay.ms` after `now_ms`.
    pub(super) fn delete_segment(
        &mut self,
        disk: &mut dyn Disk,
        at: usize,
        now_ms: i64,
        evidence: Evidence,
    ) -> DiskResult<()> {
        let segment: &Segment = &self.segments[at];
        let paths = files::mark_deleted(disk, &self.dir, segment.base_offset, evidence)?;
        let files = [segment.file, segment.offsets.file(), segment.times.file()];
        let due_ms = now_ms.saturating_add(i64::try_from(self.config.file_delete_delay_ms).unwrap_or(i64::MAX));
        self.doomed.push(DeletedSegment { due_ms, files, paths });
        self.segments.remove(at);
        Ok(())
    }
}
