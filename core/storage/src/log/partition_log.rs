//! The `Log` type: its segments and offset range, and rolling, flushing and closing.

use std::ops::Range;

use lab_common::{bug, id::Uuid};
use lab_protocol::wire::batch::BatchHeader;

use super::{
    checkpoint,
    config::LogConfig,
    epoch_cache::EpochCache,
    files,
    producer_state::{ProducerStates, snapshots},
    retention::DeletedSegment,
    segment::Segment,
    tier::Tier,
    unflushed::Unflushed,
};
use crate::{
    disk::{Disk, DiskError, DiskResult, SyncTarget},
    disposal::remove_file,
};

/// The log of one partition. It does not own a disk: the caller passes the same one to every method.
#[derive(Clone, Debug)]
pub struct Log {
    pub(super) dir: String,
    pub(super) config: LogConfig,
    /// The segments, oldest first. Never empty; the last is the active segment, which receives appends.
    pub(super) segments: Vec<Segment>,
    pub(super) log_start_offset: i64,
    pub(super) recovery_point: i64,
    pub(super) unflushed: Unflushed,
    /// The offsets whose records are lost, in order (`holes.rs`).
    pub(super) holes: Vec<Range<i64>>,
    /// The log end offset that remained after a loss of later records.
    pub(super) lost_end: Option<i64>,
    /// The offset up to which the log has been compacted, or `None` if it never was. Each key has at most one value
    /// before this offset.
    pub(super) cleaned_to: Option<i64>,
    pub(super) epochs: EpochCache,
    pub(super) producers: ProducerStates,
    pub(super) doomed: Vec<DeletedSegment>,
    /// The number of times that the log has been truncated since it was opened. A flush or compaction pass saves this
    /// value when it starts, and is abandoned if the value changes.
    pub(super) truncations: u32,
    /// The ID of the topic that this log belongs to, as stored in the log's `partition.metadata` file. `None` if the
    /// log does not belong to a topic.
    pub(super) topic_id: Option<Uuid>,
    pub(super) topic_id_synced: bool,
    /// Whether the log's files have been created.
    pub(super) has_files: bool,
    /// Set once some of the log is in remote storage.
    pub(super) tier: Option<Tier>,
}

/// A pending flush of a log. Once the caller has synced all `targets`, the records before offset `up_to` survive a
/// power loss. The caller then passes this value to [`Log::flushed`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flush {
    pub up_to: i64,
    pub targets: Vec<SyncTarget>,
    truncations: u32,
    last_epoch: Option<i32>,
    /// The base offset of the active segment, if the flush includes the files that a tiered log needs.
    tier_synced_to: Option<i64>,
}

impl Log {
    /// Creates the empty log of a new partition. Unlike in Kafka, the files are created only at the first write, so
    /// unused partitions cost no disk I/O. If the broker stops before that write, it creates an identical empty log
    /// after the restart.
    pub fn of_new_partition(dir: &str, config: LogConfig, topic_id: Uuid) -> Self {
        Self {
            dir: dir.into(),
            config,
            segments: vec![Segment::without_files(0)],
            log_start_offset: 0,
            recovery_point: 0,
            unflushed: Unflushed::default(),
            holes: Vec::new(),
            lost_end: None,
            cleaned_to: None,
            epochs: EpochCache::new(dir).in_memory(),
            producers: ProducerStates::default(),
            doomed: Vec::new(),
            truncations: 0,
            topic_id: Some(topic_id),
            topic_id_synced: false,
            has_files: false,
            tier: None,
        }
    }

    /// Creates the log's files if they do not exist yet. A new log has no files until its first write. If creation
    /// fails, the next write tries again.
    pub(super) fn make_files(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if self.has_files {
            return self.epochs.write_deferred(disk);
        }
        // Write the topic id first, because a directory without one is treated as stray.
        if let Some(topic_id) = self.topic_id {
            // Where file names ignore case, `Orders-0` leads to the directory of `orders-0`.
            if disk.has_safeguards()
                && let Some(owner) = checkpoint::read_partition_metadata(disk, &self.dir).filter(|id| *id != topic_id)
            {
                return Err(DiskError::Damaged(format!("{} belongs to the topic ID {owner}", self.dir)));
            }
            checkpoint::write_partition_metadata(disk, &self.dir, topic_id)?;
        }
        self.epochs.write(disk)?;
        self.segments = vec![Segment::create(disk, &self.dir, 0)?];
        self.has_files = true;
        Ok(())
    }

    pub fn has_files(&self) -> bool {
        self.has_files
    }

    /// Returns the log's directory, which for a topic partition is also its name, such as `orders-0`.
    pub fn dir(&self) -> &str {
        &self.dir
    }

    pub fn config(&self) -> &LogConfig {
        &self.config
    }

    pub fn set_config(&mut self, config: LogConfig) {
        self.config = config;
    }

    /// The first offset that can be read.
    pub fn log_start_offset(&self) -> i64 {
        self.log_start_offset
    }

    /// The offset that the next record will get.
    pub fn log_end_offset(&self) -> i64 {
        self.active().next_offset
    }

    /// Returns the latest leader epoch in the log's epoch cache, or `None` if the cache is empty. The epoch may have no
    /// records yet.
    pub fn last_epoch(&self) -> Option<i32> {
        self.epochs.last_epoch()
    }

    pub fn epochs(&self) -> &EpochCache {
        &self.epochs
    }

    /// Returns the largest leader epoch in this log that is at most `epoch`, and the offset at which that epoch ends.
    /// See [`EpochCache::end_offset_for`] for the special cases.
    pub fn end_offset_for_epoch(&self, epoch: i32) -> Option<(i32, i64)> {
        self.epochs.end_offset_for(epoch, self.log_end_offset())
    }

    /// Records in the leader epoch cache that leader epoch `epoch` begins at `start_offset`. A new leader calls this
    /// before it appends any records (KIP-101).
    pub fn assign_epoch(&mut self, disk: &mut dyn Disk, epoch: i32, start_offset: i64) -> DiskResult<()> {
        self.epochs.announce(disk, epoch, start_offset)
    }

    pub fn producers(&self) -> &ProducerStates {
        &self.producers
    }

    /// Returns the last stable offset: the high watermark or, if lower, the first offset of a transaction that is open
    /// or whose marker is not yet replicated (`UnifiedLog.lastStableOffset`).
    pub fn last_stable_offset(&self, high_watermark: i64) -> i64 {
        let unstable =
            self.producers.transactions.first_unstable(high_watermark).filter(|_| !bug!(OpenTransactionRead));
        unstable.map_or(high_watermark, |first| first.max(self.log_start_offset).min(high_watermark))
    }

    /// Notifies the log of a new high watermark. A completed transaction stops holding back the last stable offset once
    /// its marker is below the high watermark.
    pub fn replicated_to(&mut self, high_watermark: i64) {
        self.producers.transactions.replicated_to(high_watermark);
    }

    /// Whether the producer has an open transaction in this partition, and `producer_epoch` is its current epoch.
    pub fn has_ongoing_transaction(&self, producer_id: i64, producer_epoch: i16) -> bool {
        let entry = self.producers.get(producer_id).filter(|entry| entry.producer_epoch == producer_epoch);
        entry.is_some_and(|entry| entry.current_txn_first_offset.is_some())
    }

    /// Whether `producer_epoch` is older than the latest epoch that this log has seen for `producer_id`. False for an
    /// unknown producer.
    pub fn is_stale_producer_epoch(&self, producer_id: i64, producer_epoch: i16) -> bool {
        self.producers.get(producer_id).is_some_and(|entry| producer_epoch < entry.producer_epoch)
    }

    /// Starts verifying that this partition is part of the producer's transaction (KIP-890). The caller asks the
    /// transaction coordinator, then passes the returned token to [`Self::is_verified`] before appending.
    ///
    /// `epoch_bump` says whether the producer bumps its epoch for each transaction.
    pub fn verify_transaction(
        &mut self,
        producer_id: i64,
        producer_epoch: i16,
        base_sequence: i32,
        epoch_bump: bool,
    ) -> u64 {
        self.producers.transactions.verify(producer_id, producer_epoch, base_sequence, epoch_bump)
    }

    /// Whether `batch` may be appended because this partition is known to be in its transaction. Either the transaction
    /// is already open here, or `guard` is still valid. A guard comes from `verify_transaction`, and is valid until the
    /// transaction ends.
    pub fn is_verified(&self, batch: &BatchHeader, guard: Option<u64>) -> bool {
        self.has_ongoing_transaction(batch.producer_id, batch.producer_epoch)
            || (guard.is_some()
                && self.producers.transactions.verification(batch.producer_id).map(|v| v.guard) == guard)
    }

    /// Returns the offset before which the log is synced to disk. Recovery after an unclean shutdown starts here.
    pub fn recovery_point(&self) -> i64 {
        self.recovery_point
    }

    /// Returns the total size in bytes of the log's segments, excluding their indexes.
    pub fn size(&self) -> u64 {
        self.segments.iter().map(|segment| segment.size).sum()
    }

    /// First offset of each segment, oldest first.
    pub fn segment_base_offsets(&self) -> impl Iterator<Item = i64> {
        self.segments.iter().map(|segment| segment.base_offset)
    }

    pub(super) fn active(&self) -> &Segment {
        self.segments.last().expect("a log has at least one segment")
    }

    pub(super) fn active_mut(&mut self) -> &mut Segment {
        self.segments.last_mut().expect("a log has at least one segment")
    }

    /// Returns the position in `segments` of the last segment whose base offset is at most `offset`, or 0 if `offset`
    /// precedes all segments.
    pub(super) fn segment_at(&self, offset: i64) -> usize {
        self.segments.partition_point(|segment| segment.base_offset <= offset).saturating_sub(1)
    }

    /// Starts a new segment at the log end offset. Does nothing if the active segment is empty.
    pub fn roll(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if self.active().size == 0 {
            return Ok(());
        }
        self.roll_to(disk, self.log_end_offset())
    }

    /// Closes the active segment, and starts one at the offset `base`.
    pub(super) fn roll_to(&mut self, disk: &mut dyn Disk, base: i64) -> DiskResult<()> {
        self.active_mut().seal(disk)?;
        self.checkpoint_aborted(disk)?;
        self.producers.write_snapshot(disk, &self.dir, base)?;
        self.remove_obsolete_markers(disk)?;
        if self.recovery_point < base {
            let Segment { base_offset, size, .. } = *self.active();
            self.unflushed.mark(disk, &self.dir, base_offset, size)?;
        }
        let segment = Segment::create(disk, &self.dir, base)?;
        self.active_mut().tail.clear();
        self.segments.push(segment);
        Ok(())
    }

    /// Starts a flush: returns the files that the caller must sync to make the whole log durable. Usually that is only
    /// the active segment's file. This method syncs nothing itself. After syncing the files, pass the result to
    /// `flushed`.
    pub fn flush(&self) -> Flush {
        let mut targets = self.tier_sync_targets();
        let truncations = self.truncations;
        let last_epoch = self.last_epoch();
        let tier_synced_to = self.tier.map(|_| self.active().base_offset);
        if !self.has_files {
            return Flush { up_to: 0, targets, truncations, last_epoch, tier_synced_to };
        }
        // Without its topic id, the log would be set aside after a restart.
        if self.topic_id.is_some() && !self.topic_id_synced {
            targets.push(SyncTarget::Path(checkpoint::partition_metadata(&self.dir)));
        }
        // Sync the epochs first: a durable log with a stale epoch cache would be truncated at the wrong offset.
        if self.epochs.dirty {
            targets.push(SyncTarget::Path(self.epochs.path().into()));
        }
        let from = self.recovery_point;
        for (i, segment) in self.segments.iter().enumerate() {
            // Recovery trusts a segment's indexes once any later offset is durable.
            if i + 1 < self.segments.len() && !segment.indexes_synced {
                targets.push(SyncTarget::File(segment.offsets.file()));
                targets.push(SyncTarget::File(segment.times.file()));
            }
            if !segment.aborted.synced && !segment.aborted.entries().is_empty() {
                targets.push(SyncTarget::Path(segment.aborted.path().into()));
            }
            if !segment.name_synced {
                targets.push(SyncTarget::Path(files::path(&self.dir, segment.base_offset, files::LOG)));
            } else if segment.next_offset > from {
                targets.push(SyncTarget::File(segment.file));
            }
        }
        Flush { up_to: self.log_end_offset(), targets, truncations, last_epoch, tier_synced_to }
    }

    /// Completes a flush by advancing the recovery point. Call it after syncing every file in `flush.targets`. Does
    /// nothing if the log has been truncated since `flush` was created.
    pub fn flushed(&mut self, flush: &Flush) {
        let truncated = flush.truncations != self.truncations && !bug!(FlushOutlivesTruncation);
        if truncated || flush.targets.is_empty() {
            return;
        }
        // An epoch or an aborted transaction that was added during the flush is not on disk yet.
        self.epochs.dirty &= flush.last_epoch != self.last_epoch();
        self.topic_id_synced = true;
        if let (Some(tier), Some(synced_to)) = (&mut self.tier, flush.tier_synced_to) {
            tier.synced_to = synced_to;
        }
        self.recovery_point = self.recovery_point.max(flush.up_to);
        for segment in self.segments.iter_mut().filter(|segment| segment.base_offset < flush.up_to) {
            segment.name_synced = true;
            segment.aborted.synced |= segment.next_offset <= flush.up_to;
            segment.indexes_synced = segment.next_offset < flush.up_to;
        }
    }

    /// Closes the log cleanly, writing indexes and producer state so that the next startup needs no recovery.
    pub fn close(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        if !self.has_files {
            return Ok(());
        }
        self.active_mut().seal(disk)?;
        let end = self.log_end_offset();
        self.checkpoint_aborted(disk)?;
        self.producers.write_snapshot(disk, &self.dir, end)?;
        for offset in snapshots(disk, &self.dir)?.into_iter().filter(|&offset| offset > end) {
            remove_file(disk, &super::producer_state::snapshot_path(&self.dir, offset))?;
        }
        self.remove_obsolete_markers(disk)?;
        self.close_files(disk);
        Ok(())
    }

    /// Closes the files without writing anything. Used when the log is about to be deleted or the disk has failed.
    pub fn close_files(&mut self, disk: &mut dyn Disk) {
        self.segments.iter().for_each(|segment| segment.close(disk));
        self.doomed.iter().for_each(|doomed| doomed.close(disk));
    }
}
