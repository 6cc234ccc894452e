//! Log truncation, which a follower performs when its log has diverged from the leader's.

use bytes::Bytes;
use lab_common::{bug, sorted::SortedMap};
use lab_protocol::wire::batch::HEADER_LEN;

use super::{
    aborted::AbortedTxn,
    partition_log::Log,
    producer_state::{ProducerStates, snapshot_path, snapshots},
    salvage::Removal,
    scan::{SMALL_WINDOW, Scan},
    segment::Segment,
    tier::Tier,
};
use crate::{
    disk::{Disk, DiskResult},
    disposal::{Evidence, remove_file},
};

impl Log {
    /// Calls [`Self::truncate_with`] without evidence.
    pub fn truncate_to(&mut self, disk: &mut dyn Disk, offset: i64) -> DiskResult<()> {
        self.truncate_with(disk, offset, None).map(drop)
    }

    /// Removes the batch that contains `offset` and all later batches, then rebuilds producer state. Without
    /// `evidence`, a disk with safeguards keeps them in a new directory, whose path is returned.
    pub fn truncate_with(
        &mut self,
        disk: &mut dyn Disk,
        offset: i64,
        evidence: Option<Evidence>,
    ) -> DiskResult<Option<String>> {
        let mut removal = Removal::new(disk, &self.dir, evidence);
        self.remove_from(disk, offset, &mut removal)?;
        Ok(removal.stray)
    }

    fn remove_from(&mut self, disk: &mut dyn Disk, offset: i64, removal: &mut Removal) -> DiskResult<()> {
        if offset >= self.log_end_offset() {
            // A leader that recorded its epoch but appended nothing leaves an entry at the log end.
            return self.epochs.truncate_from_end(disk, self.log_end_offset());
        }
        if offset < self.segments[0].base_offset {
            // The producer state at `offset` is not on this disk, so a tiered log starts over from remote storage.
            return self.remove_all(disk, offset.min(self.log_start_offset), removal);
        }
        // A hole must end at a segment.
        let offset = self.holes().find(|hole| hole.contains(&offset)).map_or(offset, |hole| hole.start);
        // This needs space, so it comes first: a full disk then leaves the log unchanged.
        removal.prepare_tail(disk, &self.segments[self.segment_at(offset)], offset)?;

        self.truncations += 1;
        if let Some(tier) = &mut self.tier {
            *tier = Tier { highest_offset: tier.highest_offset.min(offset - 1), synced_to: -1 };
        }
        while self.segments.len() > 1 && self.active().base_offset > offset {
            let segment = self.segments.pop().expect("more than one");
            removal.segment(disk, &segment)?;
        }
        self.remove_obsolete_markers(disk)?;
        let segment = self.active_mut();
        if let Some(position) = segment.position_of(disk, offset)? {
            let mut scan = Scan::new(segment.file, position, segment.size, 0);
            let at = scan.header(disk).map_err(|error| error.into_disk_error("a segment"))?;
            let first = at.map_or(offset, |(_, header)| header.base_offset);
            segment.truncate(disk, position, first.min(offset), removal)?;
            segment.next_offset = first.min(offset);
        } else {
            // The whole segment precedes the truncation point and becomes active again.
            segment.load(disk).map_err(|error| error.into_disk_error("a segment"))?;
            // Compaction may have removed its last records.
            segment.next_offset = offset;
        }
        // Sync the directory at the next flush, or a power loss could restore truncated data ahead of new segments.
        self.active_mut().name_synced = false;
        let end = self.log_end_offset();
        self.retain_holes(disk, |hole| hole.start < end);
        self.recovery_point = self.recovery_point.min(end);
        self.cleaned_to = self.cleaned_to.map(|cleaned_to| cleaned_to.min(end));
        self.log_start_offset = self.log_start_offset.min(end);
        self.epochs.truncate_from_end(disk, end)?;
        if bug!(TruncatedBatchesRemembered) { Ok(()) } else { self.rebuild_producers(disk, end) }
    }

    /// Removes the leader epochs that start at or after the log end offset. A power loss can leave such epochs behind
    /// without their records.
    ///
    /// Do not call this on a log that uses `assign_epoch`, which deliberately records a new leader's epoch before its
    /// first record.
    pub fn forget_epochs_without_records(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        self.epochs.truncate_from_end(disk, self.log_end_offset())
    }

    /// Deletes all data and restarts the log at `offset`. Used when the leader no longer has the earlier offsets.
    pub fn truncate_fully_and_start_at(&mut self, disk: &mut dyn Disk, offset: i64) -> DiskResult<()> {
        let is_passed = self.log_end_offset() <= offset.max(self.log_start_offset);
        let mut removal = Removal::new(disk, &self.dir, is_passed.then_some(Evidence::LeaderStart));
        self.remove_all(disk, offset, &mut removal)
    }

    /// Deletes all data and restarts the log at `end_offset`, where a durable snapshot of it ends (KIP-630).
    pub fn restart_after_snapshot(&mut self, disk: &mut dyn Disk, end_offset: i64) -> DiskResult<()> {
        let mut removal = Removal::new(disk, &self.dir, Some(Evidence::Snapshot));
        self.remove_all(disk, end_offset, &mut removal)
    }

    fn remove_all(&mut self, disk: &mut dyn Disk, offset: i64, removal: &mut Removal) -> DiskResult<()> {
        self.remove_segments(disk, removal)?;
        self.segments = vec![Segment::create(disk, &self.dir, offset)?];
        if !bug!(RestartKeepsEpochs) {
            self.epochs.clear(disk)?;
        }
        if !bug!(RestartKeepsProducers) {
            self.producers.clear();
        }
        self.log_start_offset = offset;
        self.recovery_point = offset;
        self.cleaned_to = self.cleaned_to.map(|cleaned_to| cleaned_to.min(offset));
        Ok(())
    }

    /// Removes the files of all segments and producer snapshots. The caller must create a new segment.
    pub(super) fn remove_segments(&mut self, disk: &mut dyn Disk, removal: &mut Removal) -> DiskResult<()> {
        self.make_files(disk)?;
        self.truncations += 1;
        self.tier = self.tier.map(|_| Tier::UNKNOWN);
        self.retain_holes(disk, |_| false);
        for segment in &self.segments {
            removal.segment(disk, segment)?;
        }
        self.unflushed.remove(disk, &self.dir, |_| true)?;
        snapshots(disk, &self.dir)?
            .into_iter()
            .try_for_each(|offset| remove_file(disk, &snapshot_path(&self.dir, offset)))
    }

    /// Rebuilds the producer state by loading the newest usable snapshot at or before the offset `trusted`, and
    /// replaying the batches after it. Without such a snapshot, the replay begins at the log start offset.
    ///
    /// Also deletes the newer snapshots, unless one is the only record of the remote tier's producers, and rebuilds the
    /// indexes of aborted transactions for the replayed range.
    pub(super) fn rebuild_producers(&mut self, disk: &mut dyn Disk, trusted: i64) -> DiskResult<()> {
        self.rebuild_producers_around(disk, trusted, None)
    }

    /// Like [`Self::rebuild_producers`], and treats the gap before the offset `gap_end` as a hole.
    pub(super) fn rebuild_producers_around(
        &mut self,
        disk: &mut dyn Disk,
        trusted: i64,
        gap_end: Option<i64>,
    ) -> DiskResult<()> {
        self.producers.clear();
        let mut from = self.local_log_start_offset();
        let mut lacks_remote_state = self.log_start_offset < from;
        // The snapshot before a tiered log's first segment was synced before the earlier segments were deleted.
        let trusted = if self.tier.is_some() { trusted.max(self.segments[0].base_offset) } else { trusted };
        let mut later = if lacks_remote_state { self.first_snapshot_after(disk, trusted) } else { None };
        // A replay misses the markers in a hole, so the snapshots and indexes behind one know more than it does.
        let behind_hole =
            self.holes().map(|hole| hole.end).chain(gap_end).min().unwrap_or(i64::MAX)..=self.log_end_offset();
        for offset in snapshots(disk, &self.dir)?.into_iter().rev() {
            if later.as_ref().is_some_and(|(base, _)| *base == offset) {
                continue;
            }
            // As in `ProducerStateManager.truncateAndReload`, even a snapshot exactly at the log start offset is out of
            // range.
            let in_range = offset > self.log_start_offset && offset <= trusted;
            let good = if in_range { ProducerStates::read_snapshot(disk, &self.dir, offset) } else { None };
            match good {
                Some(states) => {
                    self.producers = states;
                    from = offset;
                    lacks_remote_state = false;
                    later = None;
                    break;
                }
                None if behind_hole.contains(&offset) => {}
                // The snapshot is for deleted or truncated records, or is corrupt.
                None => remove_file(disk, &snapshot_path(&self.dir, offset))?,
            }
        }
        for at in self.segment_at(from)..self.segments.len() {
            let base = self.segments[at].base_offset;
            if let Some((_, states)) = later.take_if(|(offset, _)| *offset == base) {
                self.producers = states;
                lacks_remote_state = false;
            } else if base > from && behind_hole.contains(&base) {
                self.load_producers(disk, base);
            } else if self.tier.is_some() && base > from && later.is_none() {
                // Copies and local retention need a snapshot at each segment, and rebuild one that is missing.
                let _ = self.producers.write_snapshot(disk, &self.dir, base);
            }
            let mut aborted = self.producers.replay(disk, &self.segments[at], from, &self.dir)?;
            if lacks_remote_state || !behind_hole.is_empty() {
                aborted = self.with_indexed_aborts(at, aborted);
                aborted.retain(|txn| txn.last_offset >= from);
            }
            self.segments[at].aborted.replace_from(disk, from, &aborted)?;
        }
        if !behind_hole.is_empty() {
            self.load_producers(disk, *behind_hole.end());
        }
        Ok(())
    }

    /// Replaces the producer state with the snapshot at `offset`, if there is an intact one.
    fn load_producers(&mut self, disk: &dyn Disk, offset: i64) {
        if let Some(states) = ProducerStates::read_snapshot(disk, &self.dir, offset) {
            self.producers = states;
        }
    }

    /// Returns the first intact snapshot at a segment's base offset, if it follows the offset `trusted`.
    ///
    /// It alone knows the producers and open transactions of the remote records. A power loss leaves a log in this
    /// state if it keeps the removal of a segment's snapshot, and undoes that of the segment.
    fn first_snapshot_after(&self, disk: &dyn Disk, trusted: i64) -> Option<(i64, ProducerStates)> {
        if disk.replays_old_recording() {
            return None;
        }
        let read = |base| Some((base, ProducerStates::read_snapshot(disk, &self.dir, base)?));
        self.segment_base_offsets().find_map(read).filter(|(base, _)| *base > trusted)
    }

    /// Adds the transaction index of the segment at index `at` to the `replayed` transactions. A replay does not know the
    /// parts of a transaction that are in a hole or in remote storage, so it must not replace the index's entries.
    pub(super) fn with_indexed_aborts(&self, at: usize, replayed: Vec<AbortedTxn>) -> Vec<AbortedTxn> {
        let end = self.segments.get(at + 1).map_or(self.log_end_offset(), |next| next.base_offset);
        let indexed = self.segments[at].aborted.entries().iter().copied().filter(|txn| txn.last_offset < end);
        let by_marker: SortedMap<i64, AbortedTxn> =
            replayed.into_iter().chain(indexed).map(|txn| (txn.last_offset, txn)).collect();
        by_marker.into_values().collect()
    }
}

impl ProducerStates {
    /// Replays `segment` of the log in `dir`, starting at offset `from`. Returns the transactions that were aborted by
    /// the replayed markers.
    pub(super) fn replay(
        &mut self,
        disk: &dyn Disk,
        segment: &Segment,
        from: i64,
        dir: &str,
    ) -> DiskResult<Vec<AbortedTxn>> {
        let mut aborted = Vec::new();
        if let Some(position) = segment.position_of(disk, from)? {
            let mut scan = Scan::new(segment.file, position, segment.size, SMALL_WINDOW);
            while let Some((position, header)) = scan.header(disk).map_err(|error| error.into_disk_error(dir))? {
                let mut records = Bytes::new();
                if Self::wants_body(&header) {
                    let from = position + HEADER_LEN as u64;
                    let len = header.total_len() - HEADER_LEN;
                    records = disk.read_at(segment.file, from, len)?;
                }
                let completed = self.update(&header, &records);
                aborted.extend(completed.and_then(|completed| self.aborted(&completed)));
            }
        }
        Ok(aborted)
    }
}
