//! A copy of a log on another volume, which follows the log's changes and finally takes over its files (KIP-113;
//! Kafka's future log).
//!
//! Kafka appends the batches to a second log. This copies the files instead, and the same [`Log`] then continues on
//! them. State that the local batches do not determine therefore survives: the producers and epochs of deleted or
//! remote segments, and transactions that are being verified.

use lab_common::bug;
use lab_protocol::wire::batch::{BatchHeader, HEADER_LEN};

use super::{
    checkpoint, files,
    partition_log::Log,
    segment::Segment,
    unflushed::{self, Unflushed},
};
use crate::{
    disk::{Disk, DiskError, DiskResult, FileId, SyncTarget},
    disposal::{self, Evidence, destroy, rename_dir, write_file},
};

/// The files of a segment that only grow, unless their generation changes.
const KINDS: [&str; 3] = [files::LOG, files::OFFSET_INDEX, files::TIME_INDEX];
/// The endings of the files that are not part of a log.
const TEMPORARY: [&str; 4] = [".deleted", ".cleaned", ".swap", ".tmp"];

/// A disk error while copying a log, by the side on which it occurred.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CopyError {
    Source(DiskError),
    Target(DiskError),
}

use CopyError::{Source, Target};

#[derive(Clone, Debug)]
pub struct LogCopy {
    dir: String,
    /// The copies of the log's first segments.
    segments: Vec<CopiedSegment>,
    /// The offset that the last sync covers. `None` before the first, and after the log was truncated or rewritten.
    synced_to: Option<i64>,
    /// The copy has markers of its own, because it is synced at other times than the log.
    unflushed: Unflushed,
}

#[derive(Clone, Debug)]
struct CopiedSegment {
    base_offset: i64,
    next_offset: i64,
    /// The source files, in the order of `KINDS`, each with the generation that was copied.
    sources: [(FileId, u32); 3],
    copies: [FileId; 3],
    lengths: [u64; 3],
}

fn sources(segment: &Segment, disk: &dyn Disk) -> [(FileId, u32); 3] {
    let generation = |file| if bug!(MoveIgnoresTruncation) { 0 } else { disk.generation(file) };
    [segment.file, segment.offsets.file(), segment.times.file()].map(|file| (file, generation(file)))
}

impl LogCopy {
    /// Starts a copy of `log` in `dir`. Segments that an earlier process left there are discarded, because the log may
    /// have changed since.
    pub fn start(log: &mut Log, disk: &mut dyn Disk, dir: String) -> Result<Self, CopyError> {
        log.make_files(disk).map_err(Source)?;
        if let Some(topic_id) = log.topic_id {
            checkpoint::write_partition_metadata(disk, &dir, topic_id).map_err(Target)?;
        }
        let mut copy = Self { dir, segments: Vec::new(), synced_to: None, unflushed: Unflushed::default() };
        copy.clear(disk).map_err(Target)?;
        Ok(copy)
    }

    pub fn dir(&self) -> &str {
        &self.dir
    }

    /// Returns the offset after the last copied record, or `None` before the first step.
    pub fn log_end_offset(&self) -> Option<i64> {
        self.segments.last().map(|segment| segment.next_offset)
    }

    /// Returns the size of the copied batches.
    pub fn size(&self) -> u64 {
        self.segments.iter().map(|segment| segment.lengths[0]).sum()
    }

    /// Returns the offset up to which the last [`Self::sync`] covers the copy, unless the log has been truncated since.
    pub fn synced_to(&self) -> Option<i64> {
        self.synced_to
    }

    /// Whether the next [`Self::advance`] keeps what has been synced, apart from the segments that retention has deleted.
    pub fn stays_synced(&self, log: &Log, disk: &dyn Disk) -> bool {
        let (expired, valid) = self.count_valid(log, disk);
        self.synced_to.is_some() && valid > 0 && expired + valid == self.segments.len()
    }

    /// Copies whole batches of up to `budget` bytes in total, but at least one unless `budget` is 0, and reduces
    /// `budget` accordingly. Returns whether the copy now has all the log's segments in full.
    pub fn advance(&mut self, log: &Log, disk: &mut dyn Disk, budget: &mut u64) -> Result<bool, CopyError> {
        self.discard_stale(log, disk).map_err(Target)?;
        for (at, segment) in log.segments.iter().enumerate() {
            if at == self.segments.len() {
                self.add(segment, disk).map_err(Target)?;
            }
            let copy = &mut self.segments[at];
            while copy.lengths[0] < segment.size {
                if *budget == 0 {
                    return Ok(false);
                }
                *budget = budget.saturating_sub(copy.copy_batches(disk, *budget)?);
            }
            assert_eq!(copy.lengths[0], segment.size, "a segment only grows within one generation");
            copy.next_offset = segment.next_offset;
            (1..KINDS.len()).try_for_each(|index| copy.copy_index(disk, index))?;
        }
        Ok(true)
    }

    /// Copies the log's other files, and returns everything that the caller must sync. The copy must be complete.
    pub fn sync(&mut self, log: &Log, disk: &mut dyn Disk) -> Result<Vec<SyncTarget>, CopyError> {
        self.assert_complete(log);
        let small = self.copy_small_files(log, disk, false)?;
        self.synced_to = Some(log.log_end_offset());
        let files = self.segments.iter().flat_map(|segment| segment.copies).map(SyncTarget::File);
        Ok(files.chain(small.into_iter().map(SyncTarget::Path)).collect())
    }

    /// Renames the complete and synced copy to `dir`, and makes `log` continue there. Returns the log's old files, which
    /// the caller must close. After an error, `log` is unchanged.
    pub fn take_over(&mut self, log: &mut Log, disk: &mut dyn Disk, dir: &str) -> Result<Vec<FileId>, CopyError> {
        let synced_to = self.synced_to.expect("only a synced copy takes over");
        self.assert_complete(log);
        // A tiered log cannot rebuild its leader epochs and producer snapshots from its local segments.
        self.copy_small_files(log, disk, log.has_remote_tier())?;
        rename_dir(disk, &self.dir, dir).map_err(Target)?;
        let mut old = Vec::new();
        for (segment, copy) in log.segments.iter_mut().zip(self.segments.drain(..)) {
            let path = |kind| files::path(dir, copy.base_offset, kind);
            let [file, offsets, times] = copy.copies;
            // Retention uses this time for a segment without timestamps.
            if let Some(ms) = disk.modified_ms(segment.file) {
                disk.set_modified_ms(file, ms);
            }
            old.extend(copy.sources.map(|(file, _)| file));
            segment.file = file;
            segment.offsets.relocate(path(files::OFFSET_INDEX), offsets);
            segment.times.relocate(path(files::TIME_INDEX), times);
            segment.aborted.relocate(path(files::ABORTED));
            if segment.next_offset >= synced_to {
                segment.name_synced = false;
                segment.indexes_synced = false;
                segment.aborted.synced = false;
            }
        }
        log.doomed.drain(..).for_each(|doomed| doomed.close(disk));
        log.epochs.relocate(dir);
        log.dir = dir.into();
        log.unflushed = std::mem::take(&mut self.unflushed);
        log.recovery_point = log.recovery_point.min(synced_to);
        Ok(old)
    }

    /// Closes and removes all files but `partition.metadata`, which marks the move for the next start.
    pub fn clear(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        self.close_files(disk);
        self.unflushed = Unflushed::default();
        let paths = disk.list(&self.dir)?.into_iter().map(|name| format!("{}/{name}", self.dir));
        let kept = checkpoint::partition_metadata(&self.dir);
        paths
            .rev()
            .filter(|path| *path != kept)
            .try_for_each(|path| destroy(disk, disposal::Target::Path(&path), Evidence::Duplicate))
    }

    pub fn close_files(&mut self, disk: &mut dyn Disk) {
        self.synced_to = None;
        self.segments.drain(..).flat_map(|segment| segment.copies).for_each(|file| disk.close(file));
    }

    fn assert_complete(&self, log: &Log) {
        let copied = self.segments.iter().map(|copy| (copy.base_offset, copy.next_offset, copy.lengths[0]));
        let segments = log.segments.iter().map(|segment| (segment.base_offset, segment.next_offset, segment.size));
        assert!(copied.eq(segments), "the copy in {} lacks a part of {}", self.dir, log.dir);
    }

    fn add(&mut self, segment: &Segment, disk: &mut dyn Disk) -> DiskResult<()> {
        // A copy that has never been synced is not recovered, so it needs no markers.
        if let Some(last) = self.segments.last().filter(|last| self.synced_to.is_some_and(|to| to < last.next_offset)) {
            self.unflushed.mark(disk, &self.dir, last.base_offset, last.lengths[0])?;
        }
        let base_offset = segment.base_offset;
        let sources = sources(segment, disk);
        let copies = [FileId::NONE; 3];
        self.segments.push(CopiedSegment { base_offset, next_offset: base_offset, sources, copies, lengths: [0; 3] });
        let added = self.segments.last_mut().expect("it was just added");
        for (copy, kind) in added.copies.iter_mut().zip(KINDS) {
            *copy = disk.open(&files::path(&self.dir, base_offset, kind))?;
        }
        Ok(())
    }

    /// Removes the copies of the segments that retention has deleted, and all from the first that was truncated or
    /// replaced.
    fn discard_stale(&mut self, log: &Log, disk: &mut dyn Disk) -> DiskResult<()> {
        if !self.stays_synced(log, disk) {
            self.synced_to = None;
        }
        let (expired, valid) = self.count_valid(log, disk);
        let mut stale: Vec<CopiedSegment> = self.segments.drain(..expired).collect();
        stale.extend(self.segments.drain(valid..).rev());
        stale.iter().flat_map(|segment| segment.copies).for_each(|file| disk.close(file));
        stale
            .iter()
            .try_for_each(|segment| files::remove(disk, &self.dir, segment.base_offset, Evidence::Duplicate))?;
        let last = self.segments.last().map_or(0, |copy| copy.base_offset);
        self.unflushed.remove(disk, &self.dir, |base| base >= last)
    }

    /// Returns the number of copies whose segments retention has deleted, and that of the unchanged ones after them.
    fn count_valid(&self, log: &Log, disk: &dyn Disk) -> (usize, usize) {
        let expired = self.segments.partition_point(|copy| copy.base_offset < log.segments[0].base_offset);
        let pairs = self.segments[expired..].iter().zip(&log.segments);
        (expired, pairs.take_while(|(copy, segment)| copy.sources == sources(segment, disk)).count())
    }

    /// Makes the files outside `KINDS`, such as snapshots and checkpoints, equal to the log's. Returns their paths.
    fn copy_small_files(&self, log: &Log, disk: &mut dyn Disk, durable: bool) -> Result<Vec<String>, CopyError> {
        let is_small = |name: &String| {
            !files::parse(name).is_some_and(|(_, kind)| KINDS.contains(&kind))
                && !unflushed::is_marker(name)
                && !TEMPORARY.iter().any(|ending| name.ends_with(ending))
        };
        let names: Vec<String> = disk.list(&log.dir).map_err(Source)?.into_iter().filter(is_small).collect();
        let path = |name: &String| format!("{}/{name}", self.dir);
        for name in disk.list(&self.dir).map_err(Target)?.into_iter().filter(is_small) {
            if names.binary_search(&name).is_err() {
                destroy(disk, disposal::Target::Path(&path(&name)), Evidence::Duplicate).map_err(Target)?;
            }
        }
        for name in &names {
            let bytes = disk.read(&format!("{}/{name}", log.dir)).map_err(Source)?;
            if disk.read(&path(name)).ok().as_ref() != Some(&bytes) {
                write_file(disk, &path(name), &bytes, durable).map_err(Target)?;
            }
        }
        Ok(names.iter().map(path).collect())
    }
}

impl CopiedSegment {
    /// Copies the next whole batches that fit in `max_bytes`, or else one batch. Returns their size.
    fn copy_batches(&mut self, disk: &mut dyn Disk, max_bytes: u64) -> Result<u64, CopyError> {
        let source = self.sources[0].0;
        let position = self.lengths[0];
        let damaged = || Source(DiskError::Damaged(format!("segment {} is damaged at {position}", self.base_offset)));
        let first = BatchHeader::parse(&disk.read_at(source, position, HEADER_LEN).map_err(Source)?);
        let read_len = first.map_err(|_| damaged())?.total_len().max(max_bytes as usize);
        let bytes = disk.read_at(source, position, read_len).map_err(Source)?;
        let mut len = 0;
        let mut next_offset = self.next_offset;
        while let Some(header) = BatchHeader::parse(&bytes[len..]).ok().filter(|it| it.total_len() <= bytes.len() - len)
        {
            len += header.total_len();
            next_offset = header.next_offset();
        }
        if len == 0 {
            return Err(damaged());
        }
        disk.append(self.copies[0], &[&bytes[..len]]).map_err(Target)?;
        self.lengths[0] += len as u64;
        self.next_offset = next_offset;
        Ok(len as u64)
    }

    /// Copies the new entries of the file at `index` in `KINDS`.
    fn copy_index(&mut self, disk: &mut dyn Disk, index: usize) -> Result<(), CopyError> {
        let source = self.sources[index].0;
        let position = self.lengths[index];
        let missing = disk.len(source).map_err(Source)?.saturating_sub(position);
        if missing > 0 {
            let bytes = disk.read_at(source, position, missing as usize).map_err(Source)?;
            disk.append(self.copies[index], &[&bytes]).map_err(Target)?;
            self.lengths[index] += bytes.len() as u64;
        }
        Ok(())
    }
}
