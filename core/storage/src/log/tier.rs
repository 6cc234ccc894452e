//! The boundary between a log's local segments and those that are only in remote storage (KIP-405).
//!
//! The leader epochs still cover the whole log, and the producer snapshot at the first local segment summarizes all
//! earlier records. Neither can be rebuilt from the local segments, so both are on disk before a segment is deleted.

use bytes::Bytes;
use lab_common::bug;

use super::{
    epoch_cache, files,
    partition_log::Log,
    producer_state::{ProducerStates, snapshot_path},
    salvage::Removal,
    segment::Segment,
};
use crate::{
    disk::{Disk, DiskResult, FileSlice, Part, SyncTarget},
    disposal::{Evidence, remove_file, write_file},
};

/// A log's progress in moving to remote storage.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tier {
    /// The last offset that is known to be in remote storage, or -1.
    pub highest_offset: i64,
    /// The offset up to which the segments, their producer snapshots and the leader epochs are on disk, or -1.
    pub synced_to: i64,
}

impl Tier {
    pub(super) const UNKNOWN: Self = Self { highest_offset: -1, synced_to: -1 };
}

/// A closed segment that is to be copied to remote storage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClosedSegment {
    pub start_offset: i64,
    /// The offset before the next segment's first.
    pub end_offset: i64,
    pub size: u32,
    pub max_timestamp: i64,
    /// The leader epochs of the segment's records, as (epoch, first offset).
    pub epochs: Vec<(i32, i64)>,
    pub has_aborted: bool,
}

/// The contents of a segment's objects in remote storage, in the formats of the local files (`LogSegmentData`).
#[derive(Clone, Debug)]
pub struct SegmentData {
    pub log: Part,
    pub offset_index: Bytes,
    pub time_index: Bytes,
    pub transaction_index: Bytes,
    /// The producer state at the end of the segment.
    pub producer_snapshot: Bytes,
    /// The leader epochs from the log start offset to the end of the segment.
    pub leader_epochs: Bytes,
}

/// The state of a log at the end of a remote segment, from which a follower can continue.
#[derive(Clone, Debug)]
pub struct RemoteState {
    epochs: Vec<(i32, i64)>,
    producers: ProducerStates,
    next_offset: i64,
}

impl RemoteState {
    /// Decodes the objects of the segment that ends before `next_offset`. Returns `None` if they are corrupt.
    pub fn decode(leader_epochs: &[u8], producer_snapshot: &Bytes, next_offset: i64) -> Option<Self> {
        let epochs = epoch_cache::parse(leader_epochs)?;
        let is_within = !epochs.is_empty() && epochs.iter().all(|(_, start)| (0..next_offset).contains(start));
        is_within.then_some(Self { epochs, producers: ProducerStates::decode(producer_snapshot)?, next_offset })
    }
}

impl Log {
    /// Returns the first offset that can be read from this disk. Without tiered storage, it is the log start offset.
    pub fn local_log_start_offset(&self) -> i64 {
        self.log_start_offset.max(self.segments[0].base_offset)
    }

    /// Returns the last offset that is known to be in remote storage, or -1.
    pub fn highest_remote_offset(&self) -> i64 {
        self.tier.map_or(-1, |tier| tier.highest_offset)
    }

    /// Whether some of the log has been copied, and it has not left the remote tier since.
    pub fn has_remote_tier(&self) -> bool {
        self.tier.is_some()
    }

    /// Records that remote storage has all records up to `offset`. Returns whether the log must be flushed before local
    /// retention can delete them.
    pub fn set_highest_remote_offset(&mut self, disk: &mut dyn Disk, offset: i64) -> DiskResult<bool> {
        if offset >= 0 {
            self.join_remote_tier(disk)?;
        }
        let active = self.active().base_offset;
        let Some(tier) = &mut self.tier else { return Ok(false) };
        tier.highest_offset = offset;
        Ok(tier.synced_to < active.min(offset + 1))
    }

    /// Makes the log start at its first local segment, because its topic is no longer tiered (KIP-950).
    pub fn leave_remote_tier(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if self.tier.is_none() {
            return Ok(());
        }
        self.increment_log_start_offset(disk, self.local_log_start_offset())?;
        remove_file(disk, &files::tier_marker(&self.dir))?;
        self.tier = None;
        self.epochs.is_durable = false;
        Ok(())
    }

    /// Returns the next segment to copy, if one is closed, lies below `last_stable_offset` and has reached the copy lag
    /// (`RemoteLogManager.candidateLogSegments`).
    pub fn segment_to_copy(&self, disk: &dyn Disk, last_stable_offset: i64, now_ms: i64) -> Option<ClosedSegment> {
        let tiering = self.config.tiering.filter(|tiering| !tiering.is_copy_disabled)?;
        let at = self.segment_at(self.log_start_offset.max(self.highest_remote_offset() + 1));
        let segment = &self.segments[at];
        let next = self.segments.get(at + 1)?.base_offset;
        if next > last_stable_offset && !bug!(CopyPastStableOffset) {
            return None;
        }
        let max_timestamp = segment.largest_timestamp(disk).unwrap_or(now_ms);
        let newer_bytes: u64 = self.segments[at + 1..].iter().map(|segment| segment.size).sum();
        let age_ms = now_ms.saturating_sub(max_timestamp);
        let lag_ms = tiering.copy_lag_ms;
        let is_due = (lag_ms >= 0 && !(0..lag_ms).contains(&age_ms))
            || u64::try_from(tiering.copy_lag_bytes).is_ok_and(|lag| newer_bytes >= lag);
        let epochs = self.epochs.between(segment.base_offset, next);
        (is_due && !epochs.is_empty()).then(|| ClosedSegment {
            start_offset: segment.base_offset,
            end_offset: next - 1,
            size: segment.size as u32,
            max_timestamp,
            epochs,
            has_aborted: !segment.aborted.entries().is_empty(),
        })
    }

    /// Returns the contents of `closed`, or `None` if the log no longer has that segment.
    pub fn segment_data(&self, disk: &mut dyn Disk, closed: &ClosedSegment) -> DiskResult<Option<SegmentData>> {
        let at = self.segment_at(closed.start_offset);
        let next = closed.end_offset + 1;
        let segment = &self.segments[at];
        let is_same = (segment.base_offset, segment.size) == (closed.start_offset, closed.size.into())
            && self.segments.get(at + 1).is_some_and(|following| following.base_offset == next)
            && self.epochs.epoch_at(closed.end_offset) == closed.epochs.last().map(|(epoch, _)| *epoch);
        if !is_same {
            return Ok(None);
        }
        let file = segment.file;
        Ok(Some(SegmentData {
            log: Part::File(FileSlice { file, generation: disk.generation(file), position: 0, len: closed.size }),
            offset_index: segment.offsets.to_bytes(disk)?,
            time_index: segment.times.to_bytes(disk)?,
            transaction_index: segment.aborted.to_bytes(),
            producer_snapshot: self.producers_before(disk, at + 1)?.encode().into(),
            leader_epochs: epoch_cache::format(&self.epochs.between(0, next)).into(),
        }))
    }

    /// Empties the log, and continues it from a remote segment's `state` (`TierStateMachine.buildRemoteLogAuxState`).
    pub fn restart_from_remote(&mut self, disk: &mut dyn Disk, state: RemoteState, log_start: i64) -> DiskResult<()> {
        let RemoteState { epochs, producers, next_offset } = state;
        bug!(TieredFollowerForgetsProducers => producers = ProducerStates::default());
        bug!(TieredFollowerForgetsEpochs => epochs = epochs[epochs.len() - 1..].iter().map(|it| (it.0, next_offset - 1)).collect());
        let mut removal = Removal::new(disk, &self.dir, Some(Evidence::RemoteTier));
        self.remove_segments(disk, &mut removal)?;
        self.join_remote_tier(disk)?;
        let log_start = log_start.clamp(epochs[0].1, next_offset);
        // The segment is created last, so that a crash never leaves it without the state that precedes it.
        write_file(disk, &snapshot_path(&self.dir, next_offset), &producers.encode(), true)?;
        self.epochs.store(disk, epochs)?;
        self.epochs.truncate_from_start(disk, log_start)?;
        self.segments = vec![Segment::create(disk, &self.dir, next_offset)?];
        self.producers = producers;
        self.tier = Some(Tier { highest_offset: next_offset - 1, synced_to: -1 });
        self.log_start_offset = log_start;
        self.recovery_point = next_offset;
        Ok(())
    }

    /// Whether the segment that ends before `next` may leave the disk (`UnifiedLog.isSegmentEligibleForDeletion`).
    pub(super) fn is_safe_in_remote_tier(&self, next: i64) -> bool {
        bug!(DeleteLocalBeforeCopy)
            || self.tier.is_some_and(|tier| next <= tier.highest_offset + 1 && next <= tier.synced_to)
    }

    /// Returns the files that a flush must sync in addition, so that the segments before them can be deleted.
    pub(super) fn tier_sync_targets(&self) -> Vec<SyncTarget> {
        let Some(Tier { synced_to, .. }) = self.tier else { return Vec::new() };
        let once = [files::tier_marker(&self.dir), self.epochs.path().into()].into_iter().filter(|_| synced_to < 0);
        let snapshots = self.segment_base_offsets().filter(|&base| base > synced_to.max(0));
        once.chain(snapshots.map(|base| snapshot_path(&self.dir, base))).map(SyncTarget::Path).collect()
    }

    /// Returns the producer state at the start of the segment at index `at`. A missing snapshot is rebuilt and stored.
    pub(super) fn producers_before(&self, disk: &mut dyn Disk, at: usize) -> DiskResult<ProducerStates> {
        let snapshot =
            |i: usize| Some((i, ProducerStates::read_snapshot(disk, &self.dir, self.segments[i].base_offset)?));
        let (from, mut producers) = (0..=at).rev().find_map(snapshot).unwrap_or_default();
        if from < at {
            for segment in &self.segments[from..at] {
                producers.replay(disk, segment, segment.base_offset, &self.dir)?;
            }
            write_file(disk, &snapshot_path(&self.dir, self.segments[at].base_offset), &producers.encode(), true)?;
        }
        Ok(producers)
    }

    /// Writes the marker from which recovery learns that the log may start before its first segment.
    fn join_remote_tier(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if self.tier.is_none() {
            // Recovery relies on the leader epochs once it finds the marker.
            self.epochs.is_durable = true;
            self.epochs.store(disk, self.epochs.entries().to_vec())?;
            write_marker(disk, &self.dir, self.epochs.entries())?;
            self.tier = Some(Tier::UNKNOWN);
        }
        Ok(())
    }
}

/// Writes the marker of the tiered log in `dir`, before its leader `epochs` are stored with a later start.
///
/// A leader deletes the remote segments before its first epoch, and that file has no checksum. With safeguards, the
/// marker therefore repeats the offset.
pub(super) fn write_marker(disk: &mut dyn Disk, dir: &str, epochs: &[(i32, i64)]) -> DiskResult<()> {
    let start = epoch_cache::first_offset(epochs).filter(|_| disk.has_safeguards());
    let text = start.map(|offset| format!("{offset}\n")).unwrap_or_default();
    write_file(disk, &files::tier_marker(dir), text.as_bytes(), false)
}
