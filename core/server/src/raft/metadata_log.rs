//! The replicated metadata log, with the quorum's additions: the durable offset and snapshots.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_common::{
    bug,
    id::Token,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        batch::{Batch, batches},
        error::ErrorCode,
    },
};
use lab_runtime::machine::{Outbox, Part};
use lab_storage::{
    disk::{Disk, DiskError, DiskResult, Durability, FileId, FileSlice, SyncTarget},
    disposal::{self, Evidence, Target},
    log::{AppendError, Flush, Log, LogConfig, OpenFrom, SegmentSummary},
};

use super::snapshot::{self, Snapshot, SnapshotKey};
use crate::node::StartError;

/// The maximum size of a log segment (`metadata.log.segment.bytes`).
const SEGMENT_BYTES: u32 = 1 << 30;

/// The maximum number of metadata batches that an observer, such as a broker, keeps in memory while its disk is full.
/// An idle cluster takes more than a day to write this many.
const BACKLOG_MAX: usize = 200_000;

/// The error from an append to the metadata log that could not be written. The log is unchanged.
#[derive(Clone, Debug)]
pub(super) struct AppendFailed;

/// A snapshot that was written to disk, as (id, contents). A snapshot downloaded from the leader has contents, which
/// replace this replica's state. One that this replica took itself has `None`.
type Written = (SnapshotKey, Option<Downloaded>);

/// A snapshot from the leader, as (file, decoded records).
type Downloaded = (Bytes, Vec<Bytes>);

#[derive(Clone, Debug)]
pub(super) struct MetadataLog {
    dir: String,
    log: Log,
    /// Batches that could not be appended to `log` because the disk is full, and are held in memory instead. Only a
    /// Raft observer (a node that does not vote) does this.
    backlog: VecDeque<Batch>,
    /// Whether the last append failed for lack of space.
    is_full: bool,
    /// The log flush in progress, with the IDs (tokens) of the disk syncs that it is still waiting for. Records
    /// appended meanwhile wait for the next flush.
    flush: Option<(Flush, SortedSet<Token>)>,
    /// The ids of the snapshots on disk, oldest first, excluding the bootstrap checkpoint. There is never a gap between
    /// the newest snapshot and the start of the log.
    snapshots: Vec<SnapshotKey>,
    writing: SortedMap<Token, Written>,
    written: Vec<Written>,
    serving: Option<(SnapshotKey, FileId)>,
}

impl MetadataLog {
    /// Opens the metadata log in `dir`, and returns it with the newest snapshot, if any. The log and the snapshot are
    /// not yet treated as durable, because the previous process may have died after writing them but before syncing
    /// them.
    ///
    /// Adds each directory in which it keeps damaged files to `set_aside`, with the reason.
    pub(super) fn open(
        disk: &mut dyn Disk,
        dir: &str,
        node: &NodeConfig,
        set_aside: &mut Vec<(String, String)>,
    ) -> Result<(Self, Option<Snapshot>), StartError> {
        let mut snapshots = snapshot::list(disk, dir)?;
        let mut newest = None;
        while let Some(key) = snapshots.last().copied() {
            let path = format!("{dir}/{}", key.file_name());
            if let Ok(records) = snapshot::decode(&disk.read(&path)?) {
                newest = Some(Snapshot { end_offset: key.end_offset, epoch: key.epoch, records });
                break;
            }
            // The log below the damaged snapshot may still exist, which is checked below.
            if let Some(evidence) = Evidence::or_unguarded(None, disk) {
                disposal::destroy(disk, Target::Path(&path), evidence)?;
            } else {
                let stray = disposal::unused_stray_dir(disk, dir, 1)?;
                disposal::set_aside(disk, &path, &stray)?;
                set_aside.push((stray, format!("the snapshot {} is damaged", key.file_name())));
            }
            snapshots.pop();
        }
        let config = LogConfig { segment_bytes: SEGMENT_BYTES, retention_ms: -1, retention_bytes: -1, ..node.into() };
        let start = newest.as_ref().map_or(0, |snapshot| snapshot.end_offset);
        let from = OpenFrom { log_start_offset: start, ..OpenFrom::default() };
        let (mut log, recovery) = Log::open_from(disk, dir, config, from)?;
        set_aside.extend(recovery.set_aside.zip(recovery.reason));
        if log.log_end_offset() < start {
            log.restart_after_snapshot(disk, start)?;
        }
        // After a power loss, the leader epoch checkpoint may list records that the log has lost. Votes compare the
        // last epoch, so it must belong to a record or the snapshot.
        log.forget_epochs_without_records(disk)?;
        if log.log_start_offset() > start {
            return Err(StartError::Damaged {
                file: dir.into(),
                what: format!(
                    "the metadata log begins at offset {} and there is no snapshot of the earlier records{}",
                    log.log_start_offset(),
                    set_aside.iter().map(|(stray, why)| format!(" ({why}; see {stray})")).collect::<String>()
                ),
            });
        }
        // This log is never compacted, so a gap means that records are lost.
        let is_gap = |(segment, next): &(SegmentSummary, i64)| segment.next_offset.max(start) < *next;
        let gap = log.segment_summaries().zip(log.segment_base_offsets().skip(1)).find(is_gap);
        if let Some((segment, next)) = gap {
            let what = format!("the metadata log lacks the offsets {} to {}", segment.next_offset, next - 1);
            return Err(StartError::Damaged { file: dir.into(), what });
        }
        if disk.has_safeguards() {
            let end = super::committed::intact_end(disk, dir)?.max(start);
            let stray = log.truncate_with(disk, end, None)?;
            set_aside.extend(stray.map(|stray| (stray, format!("a batch header after offset {end} is damaged"))));
        }

        let dir = dir.into();
        let flush = None;
        let serving = None;
        let writing = SortedMap::new();
        let written = Vec::new();
        let backlog = VecDeque::new();
        let is_full = false;
        Ok((Self { dir, log, backlog, is_full, flush, snapshots, writing, written, serving }, newest))
    }

    /// Returns the batches that are on disk.
    pub(super) fn stored(&self) -> &Log {
        &self.log
    }

    pub(super) fn start_offset(&self) -> i64 {
        self.log.log_start_offset()
    }

    pub(super) fn end_offset(&self) -> i64 {
        self.backlog.back().map_or_else(|| self.log.log_end_offset(), |batch| batch.header.next_offset())
    }

    pub(super) fn is_full(&self) -> bool {
        self.is_full
    }

    pub(super) fn has_backlog(&self) -> bool {
        !self.backlog.is_empty()
    }

    /// The offset below which the log is synced to disk.
    pub(super) fn durable_end(&self) -> i64 {
        self.log.recovery_point()
    }

    /// Returns the leader epoch of the log's last record. If the log is empty, returns the epoch of the newest
    /// snapshot, or 0 if there is no snapshot.
    pub(super) fn last_epoch(&self) -> i32 {
        self.backlog.back().map_or_else(|| self.last_written_epoch(), |batch| batch.header.partition_leader_epoch)
    }

    fn last_written_epoch(&self) -> i32 {
        self.log.last_epoch().unwrap_or_else(|| self.snapshots.last().map_or(0, |key| key.epoch))
    }

    /// Returns (epoch, end offset) for the largest leader epoch in this log that does not exceed `epoch`
    /// (`ReplicatedLog.endOffsetForEpoch`). It is used to find where two replicas' logs diverge.
    pub(super) fn end_offset_for(&self, epoch: i32) -> (i32, i64) {
        if let Some(batch) = self.backlog.iter().rfind(|batch| batch.header.partition_leader_epoch <= epoch) {
            return (batch.header.partition_leader_epoch, batch.header.next_offset());
        }
        if epoch >= self.last_written_epoch() {
            return (self.last_written_epoch(), self.log.log_end_offset());
        }
        if let Some(oldest) = self.snapshots.first()
            && epoch <= oldest.epoch
        {
            return (oldest.epoch, self.log.end_offset_for_epoch(epoch).map_or(oldest.end_offset, |(_, end)| end));
        }
        self.log.end_offset_for_epoch(epoch).unwrap_or_else(|| (epoch, self.start_offset()))
    }

    /// Appends record batches to the metadata log unchanged. The caller must already have set their offsets and leader
    /// epochs.
    pub(super) fn append(&mut self, disk: &mut dyn Disk, batches: &Bytes) -> Result<(), AppendFailed> {
        let result = self.log.append_as_follower(disk, batches);
        self.is_full = matches!(result, Err(AppendError::Disk(DiskError::Full)));
        match result {
            Ok(Some(_)) => Ok(()),
            Ok(None) | Err(_) => Err(AppendFailed),
        }
    }

    /// Appends batches, or keeps them in memory if the disk is full, so that a broker with a full disk still learns of
    /// metadata changes. Only an observer may call this, because its log does not count toward a majority.
    pub(super) fn append_or_defer(&mut self, disk: &mut dyn Disk, records: &Bytes) -> Result<(), AppendFailed> {
        if self.backlog.is_empty() && self.append(disk, records).is_ok() {
            return Ok(());
        }
        if !self.is_full || self.backlog.len() >= BACKLOG_MAX {
            return Err(AppendFailed);
        }
        // A copy, because a slice would keep the whole receive buffer alive.
        let records = Bytes::copy_from_slice(records);
        let end = self.end_offset();
        self.backlog.extend(batches(&records).map_while(Result::ok).filter(|batch| batch.header.base_offset >= end));
        Ok(())
    }

    /// Appends to the log the batches that were held in memory while the disk was full, stopping at the first that
    /// fails.
    pub(super) fn write_backlog(&mut self, disk: &mut dyn Disk) {
        while let Some(bytes) = self.backlog.front().map(|batch| batch.bytes.clone())
            && self.append(disk, &bytes).is_ok()
        {
            self.backlog.pop_front();
        }
    }

    /// See [`Log::truncate_with`].
    pub(super) fn truncate_with(
        &mut self,
        disk: &mut dyn Disk,
        offset: i64,
        evidence: Option<Evidence>,
    ) -> DiskResult<Option<String>> {
        self.backlog.retain(|batch| batch.header.next_offset() <= offset);
        self.log.truncate_with(disk, offset, evidence)
    }

    pub(super) fn read(&self, disk: &dyn Disk, offset: i64, max_bytes: i32) -> DiskResult<Vec<Part>> {
        let max_bytes = usize::try_from(max_bytes).unwrap_or(0);
        match self.log.read(disk, offset, max_bytes, self.end_offset(), true) {
            Ok(fetched) => Ok(fetched.parts),
            Err(error) => Err(DiskError::Broken(error.to_string())),
        }
    }

    /// Reads about `max_bytes` of batches into memory, starting at `offset`. Returns an empty list if the disk cannot
    /// be read.
    pub(super) fn batches(&self, disk: &dyn Disk, offset: i64, max_bytes: usize) -> Vec<Batch> {
        if self.backlog.is_empty() || offset < self.log.log_end_offset() {
            return self.log.read_batches(disk, offset, max_bytes).unwrap_or_default();
        }
        let first = self.backlog.partition_point(|batch| batch.header.next_offset() <= offset);
        let mut bytes = 0;
        let fits = |batch: &&Batch| {
            let before = bytes;
            bytes += batch.bytes.len();
            before <= max_bytes
        };
        self.backlog.range(first..).take_while(fits).cloned().collect()
    }

    /// Starts syncing the metadata log's unsynced records to disk. Does nothing if all records are synced, or if an
    /// earlier flush is still in progress.
    pub(super) fn flush(&mut self, out: &mut Outbox) {
        if self.flush.is_some() || self.durable_end() >= self.log.log_end_offset() {
            return;
        }
        let flush = self.log.flush();
        let tokens: SortedSet<Token> = flush.targets.iter().map(|target| out.sync(target.clone())).collect();
        if tokens.is_empty() {
            self.log.flushed(&flush);
        } else {
            self.flush = Some((flush, tokens));
        }
    }

    pub(super) fn owns(&self, token: Token) -> bool {
        self.writing.contains_key(&token) || self.flush.as_ref().is_some_and(|(_, tokens)| tokens.contains(&token))
    }

    /// Handles the completion of the disk sync identified by `token`, which is for the log or for a snapshot file.
    /// Returns an error message if a sync of the log failed. The replica must then stop, because reads could return
    /// records from the page cache that never reached the disk.
    pub(super) fn synced(&mut self, token: Token, result: &DiskResult<()>) -> Result<(), String> {
        if let Some(written) = self.writing.remove(&token) {
            // A lost checkpoint is harmless, since the log is still there.
            self.written.extend(result.is_ok().then_some(written));
            return Ok(());
        }
        let Some((flush, tokens)) = &mut self.flush else { return Ok(()) };
        bug!(FailedMetadataSyncCounts => result = &Ok(()));
        if tokens.remove(&token) {
            result
                .clone()
                .map_err(|error| format!("the metadata log in {} cannot be made durable: {error}", self.dir))?;
            if tokens.is_empty() {
                self.log.flushed(flush);
                self.flush = None;
            }
        }
        Ok(())
    }

    pub(super) fn latest_snapshot(&self) -> Option<SnapshotKey> {
        self.snapshots.last().copied()
    }

    pub(super) fn oldest_snapshot(&self) -> Option<SnapshotKey> {
        self.snapshots.first().copied()
    }

    pub(super) fn is_writing_snapshot(&self) -> bool {
        !self.writing.is_empty() || !self.written.is_empty()
    }

    pub(super) fn is_installing(&self) -> bool {
        self.writing.values().chain(&self.written).any(|(_, install)| install.is_some())
    }

    /// Writes `file`, an encoded snapshot with the id `key`, to disk and starts syncing it. [`Self::take_written`]
    /// returns the snapshot once it is durable.
    ///
    /// For a snapshot that was downloaded from the leader, `install` holds its contents. For a snapshot that
    /// this node took itself, `install` is `None`.
    pub(super) fn write_snapshot(
        &mut self,
        disk: &mut dyn Disk,
        out: &mut Outbox,
        key: SnapshotKey,
        file: &Bytes,
        install: Option<Downloaded>,
    ) -> DiskResult<()> {
        let path = self.path_of(key);
        disposal::write_file_with(disk, &path, file, Durability::Deferred)?;
        self.writing.insert(out.sync(SyncTarget::Path(path)), (key, install));
        Ok(())
    }

    pub(super) fn take_written(&mut self) -> Vec<Written> {
        std::mem::take(&mut self.written)
    }

    /// Empties the log so that it starts at the end of the snapshot `key`, which was downloaded from the leader.
    /// Deletes all other snapshots.
    pub(super) fn restart_at(&mut self, disk: &mut dyn Disk, key: SnapshotKey) -> DiskResult<()> {
        self.log.restart_after_snapshot(disk, key.end_offset)?;
        self.backlog.clear();
        self.is_full = false;
        self.keep_only(disk, key);
        Ok(())
    }

    /// Deletes the log below the end offset of snapshot `key`, and all other snapshots. Disk errors are ignored.
    pub(super) fn delete_before_snapshot(&mut self, disk: &mut dyn Disk, key: SnapshotKey, now_ms: i64) {
        // A failure only leaves extra data behind, and the next snapshot retries.
        let _ = self.log.increment_log_start_offset(disk, key.end_offset);
        let _ = self.log.delete_old_segments(disk, key.end_offset, now_ms);
        let _ = self.log.remove_deleted(disk, now_ms);
        self.keep_only(disk, key);
    }

    fn keep_only(&mut self, disk: &mut dyn Disk, key: SnapshotKey) {
        for old in std::mem::replace(&mut self.snapshots, vec![key]) {
            if old != key {
                let _ = disposal::destroy(disk, Target::Path(&self.path_of(old)), Evidence::Snapshot);
            }
        }
    }

    fn path_of(&self, key: SnapshotKey) -> String {
        format!("{}/{}", self.dir, key.file_name())
    }

    /// Reads part of the snapshot `key` for a FetchSnapshot response. Returns the file's total size and a slice of at
    /// most `max_bytes` starting at byte `position`.
    pub(super) fn snapshot_chunk(
        &mut self,
        disk: &mut dyn Disk,
        key: SnapshotKey,
        position: i64,
        max_bytes: i32,
    ) -> Result<(i64, FileSlice), ErrorCode> {
        if !self.snapshots.contains(&key) {
            return Err(ErrorCode::SnapshotNotFound);
        }
        let failed = |_: DiskError| ErrorCode::UnknownServerError;
        let file = match self.serving {
            Some((served, file)) if served == key => file,
            _ => {
                if let Some((_, old)) = self.serving.take() {
                    disk.close(old);
                }
                disk.open(&self.path_of(key)).map_err(failed)?
            }
        };
        self.serving = Some((key, file));
        let size = i64::try_from(disk.len(file).map_err(failed)?).unwrap_or(i64::MAX);
        if position < 0 || position >= size {
            return Err(ErrorCode::PositionOutOfRange);
        }
        let len = (size - position).min(i64::from(max_bytes.max(0))) as u32;
        Ok((size, FileSlice { file, generation: disk.generation(file), position: position as u64, len }))
    }
}
