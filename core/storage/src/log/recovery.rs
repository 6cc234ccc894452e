//! Opening a log, with recovery after an unclean shutdown.
//!
//! The checkpoints only spare work. Recovery removes a valid batch only if the log's own files show that an earlier one
//! is lost: an invalid batch, overlapping segments, or a segment that is shorter than its marker (`unflushed.rs`).
//! That is no evidence against the batch itself, so it is set aside (`salvage.rs`). With safeguards, a partition's log
//! is truncated only after an interrupted write (`inspection.rs`).

use lab_common::{bug, id::Uuid};
use lab_protocol::wire::batch::{BatchHeader, HEADER_LEN};

use super::{
    aborted::AbortedTxn,
    config::LogConfig,
    epoch_cache::{EpochCache, first_offset},
    excision::IntactBatches,
    files::{self, Listing},
    inspection::{Inspection, may_have_lost_power},
    partition_log::Log,
    producer_state::{ProducerStates, snapshot_path, snapshots},
    salvage::Removal,
    scan::{SMALL_WINDOW, Scan, ScanError},
    segment::Segment,
    tier::Tier,
};
use crate::{
    disk::{Disk, DiskError, DiskResult},
    disposal::remove_file,
};

/// The checkpointed state of a log, read from the data directory before the log is opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OpenFrom {
    /// Whether the broker last shut down cleanly, as shown by the clean shutdown marker file in its data directory.
    pub clean_shutdown: bool,
    /// The checkpointed recovery point (`recovery-point-offset-checkpoint`). Pass 0 if it is unknown, which
    /// validates the whole log.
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
    /// or a shortened segment was the cause, `reason` describes it.
    pub cut_bytes: u64,
    pub reason: Option<String>,
    pub log_end_offset: i64,
    /// The directory that holds the removed bytes, if any were set aside.
    pub set_aside: Option<String>,
    /// Whether a batch was invalid in a way that an interrupted write does not explain.
    pub is_corrupt: bool,
    /// Offsets that the indexes or leader epochs show the log to have had. A gap around one is not from compaction.
    pub known_offsets: Vec<i64>,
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
        Self::open_inspected(disk, dir, config, from, None)
    }

    pub(super) fn open_inspected(
        disk: &mut dyn Disk,
        dir: &str,
        config: LogConfig,
        from: OpenFrom,
        mut inspection: Option<&mut Inspection>,
    ) -> DiskResult<(Self, Recovery)> {
        let mut epochs = EpochCache::new(dir);
        let epochs_known = epochs.load(disk);
        let listing = files::find(disk, dir)?;
        let Listing { ref bases, is_tiered, .. } = listing;
        epochs.is_durable = is_tiered;
        // Epochs rebuilt from the local segments would disown the remote ones.
        if is_tiered && !epochs_known && bases.first().is_some_and(|(base, _)| *base > from.log_start_offset) {
            return Err(DiskError::Damaged(format!(
                "{} is missing or damaged, and the records in remote storage depend on it. The file \
                 leader_epoch_checkpoint of the partition's newest remote segment can replace it",
                epochs.path()
            )));
        }
        if is_tiered && disk.has_safeguards() {
            check_tiered(disk, dir, &mut epochs, bases.first().map(|(base, _)| *base), &from)?;
        }

        if let Some(inspection) = &mut inspection {
            inspection.listed_epochs.get_or_insert_with(|| epochs.clone());
            inspection.known_offsets.extend(&listing.orphans);
        }

        let mut log = Self {
            dir: dir.into(),
            config,
            log_start_offset: 0,
            segments: Vec::new(),
            recovery_point: 0,
            unflushed: listing.unflushed.clone(),
            holes: Vec::new(),
            lost_end: None,
            cleaned_to: None,
            epochs,
            producers: ProducerStates::default(),
            doomed: Vec::new(),
            truncations: 0,
            topic_id: from.topic_id,
            topic_id_synced: false,
            has_files: true,
            tier: is_tiered.then_some(Tier::UNKNOWN),
        };
        let is_retried = inspection.as_ref().is_some_and(|it| it.stops_at_damage);
        let recovery = log.recover(disk, &listing, &from, epochs_known, inspection);
        if recovery.is_err() && is_retried {
            log.close_files(disk);
        }
        Ok((log, recovery?))
    }

    /// Opens the listed segments, and makes the log's offsets, leader epochs and producer state agree with them.
    fn recover(
        &mut self,
        disk: &mut dyn Disk,
        listing: &Listing,
        from: &OpenFrom,
        epochs_known: bool,
        mut inspection: Option<&mut Inspection>,
    ) -> DiskResult<Recovery> {
        let Listing { ref bases, is_tiered, ref deleted, ref orphans, .. } = *listing;
        let stored_start = first_offset(self.epochs.entries());
        let (mut recovery, epochs_agree) = self.open_segments(disk, bases, from, inspection.as_deref_mut())?;
        recovery.known_offsets.extend(orphans);
        if self.segments.is_empty() {
            self.segments.push(Segment::create(disk, &self.dir, from.log_start_offset.max(0))?);
        }

        let mut checkpointed_start = from.log_start_offset;
        // Without the leader epochs, the log's size can still confirm the checkpoint.
        let has_shrunk = inspection.as_ref().is_some_and(|it| it.has_shrunk(self));
        let confirmed_start = stored_start.or(has_shrunk.then_some(from.log_start_offset));
        if let Some(stored_start) = confirmed_start.filter(|_| disk.has_safeguards() && from.topic_id.is_some()) {
            // Both files follow the log start offset, and neither has a checksum. So a record counts as deleted only if
            // both say so, and as missing only if neither does.
            checkpointed_start = checkpointed_start.min(stored_start);
            let start = from.log_start_offset.max(stored_start);
            let first = self.segments[0].base_offset;
            // A crash can interrupt the deletion of the segment that has `start`. Compaction deletes only later ones.
            let is_deleting = !from.clean_shutdown
                && deleted.iter().any(|base| *base <= start)
                && orphans.iter().all(|base| *base >= first);
            if start < first && !is_tiered && !is_deleting && !bug!(ShortLogTrusted) {
                self.replace_missing_start(disk, start)?;
                recovery.known_offsets.push(start);
            }
        }

        let inspection = inspection.filter(|_| disk.repairs_logs());
        let lost_from = self.log_end_offset();
        if let Some(end) = inspection.as_ref().and_then(|it| it.lost_end(self, listing, from)) {
            self.continue_at(disk, end)?;
        }

        let end = self.log_end_offset();
        // The leader epochs of a tiered log begin at its log start offset, and are newer than the checkpoint.
        let first = self.segments[0].base_offset;
        let epochs_start = self.epochs.entries().first().map_or(0, |(_, start)| *start);
        // Recovery adds only the epochs of the segments that it validates, which says nothing about earlier records.
        let start = if is_tiered { epochs_start.min(stored_start.unwrap_or(first)) } else { first };
        self.log_start_offset = checkpointed_start.max(start).min(end);
        if !epochs_known {
            // Validation has added some epochs, without regard to the gaps before their batches.
            self.epochs.clear(disk)?;
        }
        if !epochs_known || !epochs_agree {
            self.rebuild_epochs(disk)?;
        }
        self.epochs.follow_deletion(disk, self.log_start_offset)?;
        self.epochs.truncate_from_end(disk, end)?;
        // A clean shutdown does not necessarily sync, so the recovery point does not advance.
        self.recovery_point = from.recovery_point.min(end);
        self.remove_obsolete_markers(disk)?;

        if listing.has_holes {
            self.restore_holes(disk);
        }
        let mut gap_end = None;
        if let Some(inspection) = inspection {
            inspection.known_offsets.extend(&recovery.known_offsets);
            inspection.find_holes(disk, self, lost_from)?;
            self.keep_outcomes(disk, &listing.orphaned_aborts, lost_from)?;
            gap_end = inspection.suspect_gap_end(self).filter(|_| !disk.may_have_lost_writes(self.active().file));
        }

        self.recover_producers(disk, bases, if from.clean_shutdown { end } else { self.recovery_point }, gap_end)?;
        recovery.log_end_offset = end;
        Ok(recovery)
    }

    /// Puts an empty segment at `start`, in place of the first segments, which are missing. A higher log start offset
    /// would make the other replicas delete those records, and this one too if the files return.
    fn replace_missing_start(&mut self, disk: &mut dyn Disk, start: i64) -> DiskResult<()> {
        let segment = Segment::create(disk, &self.dir, start)?;
        // Retention goes by this time, and the later segments must not wait for it.
        if let Some(ms) = self.segments[0].largest_timestamp(disk) {
            disk.set_modified_ms(segment.file, ms);
        }
        self.segments.insert(0, segment);
        Ok(())
    }

    /// Starts an empty segment at `end`, because the records before it are missing. New records must not take their
    /// offsets, which consumers have passed and other replicas still hold.
    fn continue_at(&mut self, disk: &mut dyn Disk, end: i64) -> DiskResult<()> {
        // A full disk must not prevent the log from opening, and the next start rebuilds unfinished indexes.
        let _ = self.active_mut().seal(disk);
        self.active_mut().tail.clear();
        self.segments.push(Segment::create(disk, &self.dir, end)?);
        Ok(())
    }

    /// Keeps the transactions aborted whose markers are in holes. The snapshot behind a hole shows only that they have
    /// ended, which without an index entry means that they are committed. The log's records end at `lost_from`.
    fn keep_outcomes(&mut self, disk: &mut dyn Disk, orphaned: &[AbortedTxn], lost_from: i64) -> DiskResult<()> {
        for txn in orphaned {
            let at = self.segment_at(txn.last_offset);
            let is_in_hole = self.holes().any(|hole| hole.contains(&txn.last_offset));
            if is_in_hole && self.segments[at].aborted.ending_from(txn.last_offset).is_empty() {
                self.segments[at].aborted.push(disk, *txn);
            }
        }

        // If an entry is lost too, the transactions that reach into the missing end stay open, as they do in Kafka.
        let end = self.log_end_offset();
        if lost_from < end && self.unindexed_aborts(disk).iter().any(|marker| *marker >= lost_from) {
            for offset in snapshots(disk, &self.dir)?.into_iter().filter(|offset| *offset > lost_from) {
                remove_file(disk, &snapshot_path(&self.dir, offset))?;
            }
        }
        Ok(())
    }

    /// Restores the producer state, and rebuilds the transaction indexes that are damaged or follow offset `trusted`.
    /// Records may be missing before `gap_end`.
    fn recover_producers(
        &mut self,
        disk: &mut dyn Disk,
        bases: &[(i64, bool)],
        trusted: i64,
        gap_end: Option<i64>,
    ) -> DiskResult<()> {
        // A segment that lost its indexes may have lost its transaction index too (`LogLoader.recoverSegment`).
        let unindexed = bases.iter().find(|(_, has_indexes)| !has_indexes).map(|(base, _)| *base);
        let damaged = self.segments.iter().find(|segment| segment.aborted.is_damaged()).map(|it| it.base_offset);
        let lacking = self.first_incomplete_txn_index(disk);
        let trusted = [unindexed, damaged, lacking].into_iter().flatten().fold(trusted, i64::min);
        self.rebuild_producers_around(disk, trusted, gap_end)?;
        if lacking.is_some() {
            remove_file(disk, &self.aborted_checkpoint())?;
        }
        if lacking.is_some() || (!disk.replays_old_recording() && self.is_aborted_checkpoint_stale(disk)) {
            // Ignore errors: a full disk must not prevent the log from opening.
            let _ = self.checkpoint_aborted(disk);
        }
        Ok(())
    }

    /// Opens and validates the log's segments in order. Where batches are lost, truncates the log and removes all later
    /// segments. Returns a summary, and whether the leader epochs agree with the segments that skipped validation.
    ///
    /// A segment with valid indexes skips validation if the shutdown was clean or it ends before the recovery point.
    /// `bases` lists the segments as (base offset, has index files).
    fn open_segments(
        &mut self,
        disk: &mut dyn Disk,
        bases: &[(i64, bool)],
        from: &OpenFrom,
        inspection: Option<&mut Inspection>,
    ) -> DiskResult<(Recovery, bool)> {
        let mut inspection = inspection.filter(|_| disk.repairs_logs());
        let last_base = bases.last().map_or(0, |(base, _)| *base);
        let mut recovery = Recovery::default();
        let mut epochs_agree = true;
        // Set once a segment is truncated, because later segments no longer continue it.
        let mut torn = false;
        let mut removal = Removal::new(disk, &self.dir, None);
        for (i, &(base, has_indexes)) in bases.iter().enumerate() {
            let mut segment = Segment::open(disk, &self.dir, base)?;
            // The segment that an empty one had replaced may have returned.
            if disk.has_safeguards()
                && segment.size == 0
                && self.segments.last().is_some_and(|it| it.next_offset > base)
            {
                removal.segment(disk, &segment)?;
                continue;
            }
            if !torn && let Some(reason) = self.break_before(base, from) {
                let end = self.log_end_offset();
                match &mut inspection {
                    Some(inspection) if end > base && inspection.stops_at_damage => {
                        segment.close(disk);
                        return Err(DiskError::Damaged(reason));
                    }
                    Some(inspection) if end <= base && !may_have_lost_power(disk, &self.dir, last_base)? => {
                        inspection.known_offsets.push(end);
                        self.unflushed.remove(disk, &self.dir, |marked| marked == bases[i - 1].0)?;
                    }
                    _ => {
                        torn = true;
                        recovery.reason = Some(reason);
                    }
                }
            }
            if torn {
                recovery.cut_bytes += segment.size;
                removal.segment(disk, &segment)?;
                continue;
            }
            let active = i + 1 == bases.len();
            let end = bases.get(i + 1).map(|next| next.0);
            let durable = from.clean_shutdown || end.is_some_and(|end| end < from.recovery_point);
            let loaded =
                if durable && has_indexes { load(&mut segment, disk, end, from.clean_shutdown)? } else { None };
            if let Some(batches) = loaded {
                let differs = |it: &BatchHeader| self.epochs.contradicts(it.partition_leader_epoch, it.last_offset());
                epochs_agree &= !batches.iter().any(differs);
            } else {
                recovery.segments_recovered += 1;
                // Zeros are no entry.
                let indexed = segment.times.last().filter(|last| last.timestamp > 0);
                recovery.known_offsets.extend(indexed.map(|last| base + i64::from(last.offset)));
                let checks_crc = inspection.as_ref().is_none_or(|it| !it.lacks_space);
                let cut = segment.recover(disk, self.config.index_interval_bytes, checks_crc, |disk, batch| {
                    let header = &batch.header;
                    self.epochs.correct(disk, header.partition_leader_epoch, header.base_offset)?;
                    Ok(())
                })?;
                if let Some((position, error)) = cut {
                    let may_be_torn = !durable && segment.next_offset >= from.recovery_point;
                    if inspection.as_ref().is_some_and(|it| it.stops_at_damage) {
                        // A crash of the process alone can tear only the last write.
                        let is_last = active && IntactBatches::new(&segment, position).next(disk)?.is_none();
                        if !(may_be_torn && (is_last || may_have_lost_power(disk, &self.dir, last_base)?)) {
                            let why = format!("{base:020}.log is damaged at offset {}: {error}", segment.next_offset);
                            segment.close(disk);
                            return Err(DiskError::Damaged(why));
                        }
                    }

                    torn = true;
                    recovery.cut_bytes += segment.size - position;
                    recovery.is_corrupt = removal.invalid_tail(disk, &mut segment, position, may_be_torn)?;
                    recovery.reason = Some(error.to_string());
                }
                if !active {
                    segment.seal(disk)?;
                    segment.tail.clear();
                }
            }
            self.segments.push(segment);
        }
        recovery.set_aside = removal.stray;
        Ok((recovery, epochs_agree))
    }

    /// Returns the evidence that the segment at `base` does not continue the segments opened so far, if there is any.
    /// A gap in the offsets is none, because compaction leaves gaps too.
    fn break_before(&self, base: i64, from: &OpenFrom) -> Option<String> {
        let last = self.segments.last()?;
        if last.next_offset > base {
            return Some(format!("segment {} overlaps segment {base}", last.base_offset));
        }
        let may_be_unsynced = !from.clean_shutdown && base > from.recovery_point;
        let lost = self.unflushed.lost_bytes(last);
        let is_short = lost > 0 || (bug!(UnknownRecoveryPointIsZero) && last.next_offset < base);
        (may_be_unsynced && is_short).then(|| format!("segment {} has lost its last {lost} bytes", last.base_offset))
    }

    /// Corrects the epoch cache from all batch headers, because its file was lost or is out of date.
    ///
    /// Compaction may have removed the first records of an epoch, so the gap before a batch counts as part of that
    /// batch's epoch. A follower then truncates too much rather than too little, and keeps no record that has diverged.
    fn rebuild_epochs(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        let mut previous_end = self.segments[0].base_offset;
        for segment in &self.segments {
            let mut scan = Scan::new(segment.file, 0, segment.size, SMALL_WINDOW);
            while let Some((_, header)) = scan.header(disk).map_err(|error| error.into_disk_error(&self.dir))? {
                if self.epochs.epoch_at(header.base_offset) != Some(header.partition_leader_epoch) {
                    self.epochs.correct(disk, header.partition_leader_epoch, previous_end)?;
                    // The file may have had another epoch that starts within the gap.
                    self.epochs.correct(disk, header.partition_leader_epoch, header.base_offset)?;
                }
                previous_end = header.last_offset() + 1;
            }
        }
        Ok(())
    }
}

/// Protects the remote records of the tiered log in `dir`, which it owns only as far as its leader `epochs` reach.
/// `first` is the base offset of its first segment. Fails without one, because recovery would drop all epochs.
fn check_tiered(
    disk: &mut dyn Disk,
    dir: &str,
    epochs: &mut EpochCache,
    first: Option<i64>,
    from: &OpenFrom,
) -> DiskResult<()> {
    let Some(start) = first_offset(epochs.entries()) else { return Ok(()) };

    let marker = files::tier_marker(dir);
    let repeated = str::from_utf8(&disk.read(&marker)?).ok().and_then(|it| it.strip_suffix('\n')?.parse::<i64>().ok());
    if let Some(earlier) = repeated.map(|it| it.max(from.log_start_offset)).filter(|offset| *offset < start) {
        // The marker and the checkpoint both contradict the first entry.
        let mut entries = epochs.entries().to_vec();
        entries[0].1 = earlier;
        epochs.store(disk, entries)?;
    }

    let Some(first) = first else {
        return Err(DiskError::Damaged(format!(
            "{dir} lacks its active segment, and the records in remote storage depend on it"
        )));
    };
    // The hash of a recording of release 0.6.0 covers these calls.
    if !disk.repairs_logs() {
        let file = disk.open(&files::path(dir, first, files::LOG))?;
        let _ = disk.read_at(file, 0, HEADER_LEN);
        disk.close(file);
    }
    Ok(())
}

/// Loads a segment that is known to be durable, trusting its indexes instead of validating every batch. Returns the
/// headers of its first and last batch, if it has any, or `None` if it is inconsistent and needs full recovery.
///
/// `end` is the next segment's base offset, if any. `clean` is true after a clean shutdown.
fn load(
    segment: &mut Segment,
    disk: &mut dyn Disk,
    end: Option<i64>,
    clean: bool,
) -> DiskResult<Option<Vec<BatchHeader>>> {
    let last_fits = segment.offsets.last().is_none_or(|last| u64::from(last.position) < segment.size);
    let is_unchecked = clean && disk.replays_old_recording();
    if !last_fits || !(is_unchecked || (segment.offsets.is_sane(disk, segment.size)? && segment.times.is_sane(disk)?)) {
        return Ok(None);
    }
    let batches = match segment.load(disk) {
        Ok(batches) => batches,
        Err(ScanError::Batch(_)) => return Ok(None),
        Err(ScanError::Disk(error)) => return Err(error),
    };
    if end.is_some() {
        segment.tail.clear();
    }
    // Retention relies on the largest timestamp, with which the time index of a closed segment ends.
    let has_max_timestamp = match segment.times.last() {
        Some(last) => last.timestamp == segment.max_timestamp && segment.offset_of_max_timestamp < segment.next_offset,
        None => segment.max_timestamp < 0,
    };
    if !has_max_timestamp || end.is_some_and(|end| segment.next_offset > end) {
        return Ok(None);
    }
    let is_outrun = if disk.replays_old_recording() { Ok(false) } else { segment.outruns_time_index(disk) };
    match is_outrun {
        Ok(false) => Ok(Some(batches.into_iter().flatten().collect())),
        Ok(true) | Err(ScanError::Batch(_)) => Ok(None),
        Err(ScanError::Disk(error)) => Err(error),
    }
}
