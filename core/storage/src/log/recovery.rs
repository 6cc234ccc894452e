//! Opening a log, with recovery after an unclean shutdown.

use lab_common::id::Uuid;

use super::{
    config::LogConfig,
    epoch_cache::EpochCache,
    files,
    partition_log::Log,
    producer_state::ProducerStates,
    scan::{SMALL_WINDOW, Scan, ScanError},
    segment::Segment,
    tier::Tier,
};
use crate::disk::{Disk, DiskError, DiskResult};

/// The checkpointed state of a log, read from the data directory before the log is opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OpenFrom {
    /// Whether the broker last shut down cleanly, as shown by the clean shutdown marker file in its data directory.
    pub clean_shutdown: bool,
    /// The checkpointed recovery point (`recovery-point-offset-checkpoint`). With 0, the whole log is recovered.
    pub recovery_point: i64,
    /// The checkpointed log start offset (`log-start-offset-checkpoint`).
    pub log_start_offset: i64,
    /// The topic id stored in `partition.metadata`.
    pub topic_id: Option<Uuid>,
}

/// A summary of the recovery performed when a log was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovery {
    /// Number of segments in which every batch was read and validated.
    pub segments_recovered: usize,
    /// The number of bytes that recovery removed from the end of the log, including whole segments. If an invalid batch
    /// was the cause, `reason` holds its error message.
    pub cut_bytes: u64,
    pub reason: Option<String>,
    pub log_end_offset: i64,
}

impl Log {
    /// Opens or creates the log in `dir`. After an unclean shutdown, validates every batch.
    pub fn open(
        disk: &mut dyn Disk,
        dir: &str,
        config: LogConfig,
        clean_shutdown: bool,
    ) -> DiskResult<(Self, Recovery)> {
        Self::open_from(disk, dir, config, OpenFrom { clean_shutdown, ..OpenFrom::default() })
    }

    /// Opens or creates the log in `dir`, and returns it with a summary of the recovery. The parameter `from` holds the
    /// log's checkpoints.
    ///
    /// After an unclean shutdown, only the segments from the recovery point onward are validated. The log is truncated
    /// at the first invalid batch, and its indexes, leader epochs and producer state are rebuilt.
    pub fn open_from(
        disk: &mut dyn Disk,
        dir: &str,
        config: LogConfig,
        from: OpenFrom,
    ) -> DiskResult<(Self, Recovery)> {
        let mut log = Self {
            dir: dir.into(),
            config,
            log_start_offset: 0,
            segments: Vec::new(),
            recovery_point: 0,
            cleaned_to: None,
            epochs: EpochCache::new(dir),
            producers: ProducerStates::default(),
            doomed: Vec::new(),
            truncations: 0,
            topic_id: from.topic_id,
            topic_id_synced: false,
            has_files: true,
            tier: None,
        };
        let epochs_known = log.epochs.load(disk);
        let (bases, is_tiered) = files::find(disk, dir)?;
        (log.tier, log.epochs.is_durable) = (is_tiered.then_some(Tier::UNKNOWN), is_tiered);
        // Epochs rebuilt from the local segments would disown the remote ones, which a leader would then delete.
        if is_tiered && !epochs_known && bases.first().is_some_and(|(base, _)| *base > from.log_start_offset) {
            let path = log.epochs.path();
            return Err(DiskError::Broken(format!(
                "{path} is missing or damaged, and the records in remote storage depend on it; restore it, or remove \
                 this replica's directory if another replica is in sync"
            )));
        }
        let mut recovery = log.open_segments(disk, &bases, &from)?;
        if log.segments.is_empty() {
            log.segments.push(Segment::create(disk, dir, from.log_start_offset.max(0))?);
        }
        let end = log.log_end_offset();
        // The leader epochs of a tiered log begin at its log start offset, and are newer than the checkpoint.
        let first = log.segments[0].base_offset;
        let start = if is_tiered { log.epochs.entries().first().map_or(0, |(_, start)| *start) } else { first };
        log.log_start_offset = from.log_start_offset.max(start).min(end);
        if !epochs_known {
            log.rebuild_epochs(disk)?;
        }
        log.epochs.truncate_from_start(disk, log.log_start_offset)?;
        log.epochs.truncate_from_end(disk, end)?;
        let trusted = if from.clean_shutdown { end } else { from.recovery_point };
        // A clean shutdown does not necessarily sync, so the recovery point does not advance.
        log.recovery_point = from.recovery_point.min(end);
        // A segment that lost its indexes may have lost its transaction index too (`LogLoader.recoverSegment`).
        let unindexed = bases.iter().find(|(_, has_indexes)| !has_indexes).map(|(base, _)| *base);
        let lacking = log.first_incomplete_txn_index(disk);
        log.rebuild_producers(disk, [unindexed, lacking].into_iter().flatten().fold(trusted.min(end), i64::min))?;
        if lacking.is_some() {
            disk.remove(&log.aborted_checkpoint())?;
            // Ignore errors: a full disk must not prevent the log from opening.
            let _ = log.checkpoint_aborted(disk);
        }
        recovery.log_end_offset = end;
        Ok((log, recovery))
    }

    /// Opens and validates the log's segments in order, and returns a recovery summary. At the first invalid batch,
    /// truncates the log and deletes all later segments.
    ///
    /// A segment with valid indexes skips validation if the shutdown was clean or it ends before the recovery point.
    /// `bases` lists the segments as (base offset, has index files).
    fn open_segments(&mut self, disk: &mut dyn Disk, bases: &[(i64, bool)], from: &OpenFrom) -> DiskResult<Recovery> {
        let mut recovery = Recovery::default();
        // Set once a segment is truncated, because later segments no longer continue it.
        let mut torn = false;
        for (i, &(base, has_indexes)) in bases.iter().enumerate() {
            let mut segment = Segment::open(disk, &self.dir, base)?;
            // After the recovery point, segments must be contiguous, because compaction never runs there.
            let unsure = !from.clean_shutdown && base > from.recovery_point;
            let misfit = |last: &Segment| last.next_offset > base || (unsure && last.next_offset < base);
            if torn || self.segments.last().is_some_and(misfit) {
                torn = true;
                recovery.cut_bytes += segment.size;
                segment.delete(disk, &self.dir)?;
                continue;
            }
            let active = i + 1 == bases.len();
            let end = bases.get(i + 1).map(|next| next.0);
            let durable = from.clean_shutdown || end.is_some_and(|end| end < from.recovery_point);
            let loaded = durable && has_indexes && load(&mut segment, disk, active, end, from.clean_shutdown)?;
            if !loaded {
                recovery.segments_recovered += 1;
                let cut = segment.recover(disk, self.config.index_interval_bytes, |disk, batch| {
                    let header = &batch.header;
                    self.epochs.correct(disk, header.partition_leader_epoch, header.base_offset)?;
                    Ok(())
                })?;
                if let Some((bytes, error)) = cut {
                    torn = true;
                    recovery.cut_bytes += bytes;
                    recovery.reason = Some(error.to_string());
                }
                if !active {
                    segment.seal(disk)?;
                    segment.tail.clear();
                }
            }
            self.segments.push(segment);
        }
        Ok(recovery)
    }

    /// Rebuilds the epoch cache from the batch headers when its file is lost.
    fn rebuild_epochs(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        for segment in &self.segments {
            let mut scan = Scan::new(segment.file, 0, segment.size, SMALL_WINDOW);
            while let Some((_, header)) = scan.header(disk).map_err(|error| error.into_disk_error(&self.dir))? {
                self.epochs.assign(disk, header.partition_leader_epoch, header.base_offset)?;
            }
        }
        Ok(())
    }
}

/// Loads a segment that is known to be durable, trusting its indexes instead of validating every batch. Returns `false`
/// if the segment is inconsistent and needs full recovery.
///
/// `active` is true for the log's last segment. `end` is the next segment's base offset, if any. `clean` is true after
/// a clean shutdown.
fn load(segment: &mut Segment, disk: &mut dyn Disk, active: bool, end: Option<i64>, clean: bool) -> DiskResult<bool> {
    let last_fits = segment.offsets.last().is_none_or(|last| u64::from(last.position) < segment.size);
    let times_there = segment.size == 0 || active || segment.times.last().is_some() || clean;
    let sane = last_fits
        && times_there
        && (clean || (segment.offsets.is_sane(disk, segment.size)? && segment.times.is_sane(disk)?));
    if !sane {
        return Ok(false);
    }
    match segment.load(disk) {
        Ok(()) => {}
        Err(ScanError::Batch(_)) => return Ok(false),
        Err(ScanError::Disk(error)) => return Err(error),
    }
    if !active {
        segment.tail.clear();
    }
    // Without index entries the scan covered the whole segment. A segment must not overlap the next one.
    Ok(end.is_none_or(|end| segment.next_offset <= end))
}
