//! A search for damage in the segments that recovery trusts. Kafka has none, and serves a corrupt batch to consumers.
//!
//! It rebuilds the indexes that contradict the batches, and leaves damaged batches to `excision.rs`.

use std::ops::Range;

use lab_protocol::wire::batch::{BatchError, BatchHeader};

use super::{
    aborted_check::AbortedCheck,
    partition_log::Log,
    scan::{LARGE_WINDOW, Scan, ScanError},
    segment::Segment,
};
use crate::disk::{Disk, DiskResult};

enum Finding {
    Intact,
    WrongIndex,
    /// The first invalid batch, with the offset after the batch before it.
    Invalid(i64, BatchError),
}

/// The verification state that is carried from one segment to the next.
struct Progress {
    /// The last batch, and the offset after the one before it.
    last: Option<(BatchHeader, i64)>,
    aborted: AbortedCheck,
}

impl Log {
    /// Validates the batches in the log's first `budget` bytes, and reduces that accordingly. Rebuilds an index that
    /// does not match them. Returns the base offset of the first damaged segment, and a description.
    ///
    /// `known_end` is an offset at which a batch has ended.
    pub(super) fn find_damage(
        &mut self,
        disk: &mut dyn Disk,
        budget: &mut u64,
        known_end: Option<i64>,
    ) -> DiskResult<Option<(i64, String)>> {
        let mut progress = Progress { last: None, aborted: AbortedCheck::new(self) };
        let mut wrong_aborts = None;
        for segment in &mut self.segments {
            let limit = *budget;
            *budget = limit.saturating_sub(segment.size);

            match segment.verify(disk, limit, &mut progress)? {
                Finding::Intact => {}
                Finding::WrongIndex => {
                    segment.recover(disk, self.config.index_interval_bytes, true, |_, _| Ok(()))?;
                    segment.seal(disk)?;
                }
                Finding::Invalid(offset, error) => {
                    let base = segment.base_offset;
                    return Ok(Some((base, format!("{base:020}.log is damaged at offset {offset}: {error}"))));
                }
            }

            let is_right = progress.aborted.end_segment(segment, limit >= segment.size);
            if !is_right {
                wrong_aborts.get_or_insert(segment.base_offset);
            }
        }

        if let Some((last, expected)) = progress.last.filter(|(last, _)| last.next_offset() == self.log_end_offset())
            && last.base_offset > expected
            && known_end == Some(last.next_offset() - last.base_offset + expected)
        {
            return Ok(Some((self.active().base_offset, format!("the batch at offset {expected} has a wrong offset"))));
        }
        if let Some(base_offset) = wrong_aborts {
            self.rebuild_producers(disk, base_offset)?;
        }
        Ok(None)
    }

    /// Returns the offsets between one segment and the next that neither has. Compaction leaves such gaps, and so does
    /// a segment that is missing or shortened.
    pub fn gaps(&self) -> impl Iterator<Item = Range<i64>> {
        let gaps = self.segments.windows(2).map(|it| it[0].next_offset.max(self.log_start_offset)..it[1].base_offset);
        gaps.filter(|gap| !gap.is_empty())
    }
}

impl Segment {
    fn verify(&self, disk: &dyn Disk, limit: u64, progress: &mut Progress) -> DiskResult<Finding> {
        let mut scan = Scan::new(self.file, 0, self.size, LARGE_WINDOW);
        let mut next_offset = self.base_offset;
        let mut entries = (0..self.offsets.len()).map(|at| self.offsets.get(disk, at));
        let mut entry = entries.next().transpose()?;
        while scan.position() < limit {
            let (position, batch) = match scan.batch(disk) {
                Ok(Some(found)) => found,
                Ok(None) => return Ok(if entry.is_some() { Finding::WrongIndex } else { Finding::Intact }),
                Err(ScanError::Batch(error)) => return Ok(Finding::Invalid(next_offset, error)),
                Err(ScanError::Disk(error)) => return Err(error),
            };

            let header = &batch.header;
            if let Err(error) = batch.check_crc() {
                return Ok(Finding::Invalid(next_offset, error));
            }
            let epoch = progress.last.map_or(-1, |(last, _)| last.partition_leader_epoch);
            // The checksum covers neither of these fields.
            if header.base_offset < next_offset || header.partition_leader_epoch < epoch {
                return Ok(Finding::Invalid(next_offset, BatchError::Invalid("an offset or leader epoch that falls")));
            }
            progress.last = Some((*header, next_offset));
            progress.aborted.add(self, &batch);
            next_offset = header.next_offset();

            let last_offset = self.relative(header.last_offset());
            if entry.is_some_and(|it| u64::from(it.position) == position && it.last_offset >= last_offset) {
                entry = entries.next().transpose()?;
            }
        }
        Ok(Finding::Intact)
    }
}
