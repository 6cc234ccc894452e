//! A log segment: a file of record batches starting at a base offset, with an offset index and a time index.

use lab_common::{
    bug,
    hash::{child_seed, java_hash},
};
use lab_protocol::wire::batch::{Batch, BatchError, BatchHeader};

use super::{
    aborted::AbortedTxns,
    config::LogConfig,
    files,
    offset_index::{OffsetEntry, OffsetIndex},
    salvage::Removal,
    scan::{LARGE_WINDOW, SMALL_WINDOW, Scan, ScanError},
    tail::Tail,
    time_index::{TimeEntry, TimeIndex},
};
use crate::{
    disk::{Disk, DiskError, DiskResult, FileId},
    disposal::Evidence,
};

#[derive(Clone, Debug)]
pub(super) struct Segment {
    pub(super) base_offset: i64,
    /// The offset after the segment's last record, or its base offset if nothing has been appended to it.
    pub(super) next_offset: i64,
    pub(super) file: FileId,
    pub(super) size: u64,
    pub(super) offsets: OffsetIndex,
    pub(super) times: TimeIndex,
    pub(super) aborted: AbortedTxns,
    pub(super) tail: Tail,
    /// The largest timestamp in the segment, or -1 if no record has one. `offset_of_max_timestamp` is the last offset
    /// of the first batch with this timestamp.
    pub(super) max_timestamp: i64,
    pub(super) offset_of_max_timestamp: i64,
    /// The first batch's timestamp, from which the segment's age is measured.
    pub(super) first_timestamp: Option<i64>,
    /// The modification time that the segment file had when it was opened or emptied, in Unix milliseconds. If the
    /// first batch has no timestamp, the segment's age for `segment.ms` is measured from this time.
    created_ms: Option<i64>,
    bytes_since_index: u64,
    /// Whether the file was preallocated, and so may extend past the last batch.
    is_preallocated: bool,
    /// Whether the log directory has been synced since this segment was created or the log was last truncated. Until
    /// that sync, a power loss can remove the new segment file, or restore segments that the truncation deleted.
    pub(super) name_synced: bool,
    /// Whether the final contents of this segment's offset and time indexes are durable, so that later flushes can skip
    /// them.
    pub(super) indexes_synced: bool,
}

impl Segment {
    /// Opens or creates the files of the segment at `base_offset` without scanning them. Call [`Self::load`] or
    /// [`Self::recover`] next.
    pub(super) fn open(disk: &mut dyn Disk, dir: &str, base_offset: i64) -> DiskResult<Self> {
        Self::open_as(disk, dir, base_offset, "")
    }

    /// Opens or creates the files of the segment at `base_offset` without scanning them, adding `suffix`, such as
    /// `.cleaned`, to each file name.
    pub(super) fn open_as(disk: &mut dyn Disk, dir: &str, base_offset: i64, suffix: &str) -> DiskResult<Self> {
        let path = |kind| format!("{}{suffix}", files::path(dir, base_offset, kind));
        let file = disk.open(&path(files::LOG))?;
        Ok(Self {
            file,
            size: disk.len(file)?,
            created_ms: disk.modified_ms(file),
            offsets: OffsetIndex::open(disk, path(files::OFFSET_INDEX))?,
            times: TimeIndex::open(disk, path(files::TIME_INDEX))?,
            aborted: AbortedTxns::open(disk, path(files::ABORTED))?,
            ..Self::without_files(base_offset)
        })
    }

    /// Creates an empty segment with no files, for a new log that has not been written to yet. It cannot be appended
    /// to, and is replaced when the log's files are created.
    pub(super) fn without_files(base_offset: i64) -> Self {
        Self {
            base_offset,
            next_offset: base_offset,
            file: FileId::NONE,
            size: 0,
            offsets: OffsetIndex::without_file(),
            times: TimeIndex::without_file(),
            aborted: AbortedTxns::default(),
            tail: Tail::default(),
            max_timestamp: -1,
            offset_of_max_timestamp: -1,
            first_timestamp: None,
            created_ms: None,
            bytes_since_index: 0,
            is_preallocated: false,
            name_synced: false,
            indexes_synced: false,
        }
    }

    /// Creates an empty segment. Fails if a file of its name already has content. Leaves no new file behind on failure.
    pub(super) fn create(disk: &mut dyn Disk, dir: &str, base_offset: i64) -> DiskResult<Self> {
        if disk.has_safeguards() {
            let path = files::path(dir, base_offset, files::LOG);
            match disk.read(&path) {
                Ok(bytes) if !bytes.is_empty() => {
                    return Err(DiskError::Damaged(format!("{path} appeared while the log was open")));
                }
                read => files::unless_missing(read.map(drop))?,
            }
        }

        files::remove(disk, dir, base_offset, Evidence::NoRecords)?;
        let segment = Self::open(disk, dir, base_offset);
        if segment.is_err() {
            let _ = files::remove(disk, dir, base_offset, Evidence::NoRecords);
        }
        segment
    }

    pub(super) fn close(&self, disk: &mut dyn Disk) {
        [self.file, self.offsets.file(), self.times.file()].into_iter().for_each(|file| disk.close(file));
    }

    /// Returns the time from which retention and the cleaner measure this segment's age
    /// (`LogSegment.largestTimestamp`). This is its newest record timestamp, or the file's modification time if no
    /// record has a timestamp or compaction has emptied the segment.
    pub(super) fn largest_timestamp(&self, disk: &dyn Disk) -> Option<i64> {
        if bug!(RetentionByOldestRecord) && self.max_timestamp >= 0 {
            return self.first_timestamp;
        }
        if self.max_timestamp >= 0 {
            return Some(self.max_timestamp);
        }
        if bug!(EmptiedSegmentExpires) && self.size == 0 {
            return Some(0);
        }
        if bug!(UntimedSegmentStays) && self.size > 0 {
            return None;
        }
        disk.modified_ms(self.file)
    }

    /// Returns the segment's age in milliseconds, to compare with `segment.ms` (`LogSegment.timeWaitedForRoll`).
    /// Returns `None` if the segment is empty or its age is unknown.
    ///
    /// The age runs from the first batch's timestamp to the maximum timestamp of `batch`. If the first batch has no
    /// timestamp, it runs from the segment's creation to `now_ms`.
    fn time_waited_for_roll(&self, batch: &BatchHeader, now_ms: Option<i64>) -> Option<i64> {
        match self.first_timestamp? {
            first @ 0.. => Some(batch.max_timestamp.saturating_sub(first)),
            _ => Some(now_ms?.saturating_sub(self.created_ms?)),
        }
    }

    /// Whether the log must roll to a new segment before appending `batch` (`LogSegment.shouldRoll`). It must if the
    /// segment would be too large, is too old or has a full index, or if the batch's relative offset would overflow.
    ///
    /// `dir` is the log's directory, used to seed the roll jitter. `now_ms` is needed only if the segment's first batch
    /// has no timestamp.
    pub(super) fn should_roll(&self, dir: &str, config: &LogConfig, batch: &BatchHeader, now_ms: Option<i64>) -> bool {
        let too_large = self.size + batch.total_len() as u64 > u64::from(config.segment_bytes);
        // `LogConfig.randomSegmentJitter`, derived deterministically from the segment's name.
        let jitter_ms = match config.segment_jitter_ms.min(config.segment_ms) {
            0 => 0,
            most => child_seed(java_hash(dir) as u64, self.base_offset as u64) % most,
        };
        // The active segment is never compacted, so it must roll within `max.compaction.lag.ms`
        // (`LogConfig.maxSegmentMs`).
        let lag_ms = if config.compacted { config.max_compaction_lag_ms } else { u64::MAX };
        // Negative if the jitter exceeds `max.compaction.lag.ms`: then even a batch with the same timestamp rolls the segment.
        let limit_ms = i128::from(config.segment_ms.min(lag_ms)) - i128::from(jitter_ms);
        let too_old = self.time_waited_for_roll(batch, now_ms).is_some_and(|waited| i128::from(waited) > limit_ms);
        // The time index reserves a slot for the entry that is written on roll (`TimeIndex.isFull`).
        let index_full = self.offsets.bytes() + 8 > config.segment_index_bytes as usize
            || self.times.bytes() + 2 * 12 > config.segment_index_bytes as usize;
        let too_far = batch.last_offset() - self.base_offset > i64::from(i32::MAX);
        too_large || too_old || index_full || too_far
    }

    /// Preallocates the segment's log file to `bytes` bytes. Called before the first append if the topic sets
    /// `preallocate=true`.
    pub(super) fn preallocate(&mut self, disk: &mut dyn Disk, bytes: u32) -> DiskResult<()> {
        self.is_preallocated = true;
        disk.preallocate(self.file, bytes.into())
    }

    /// Returns `offset` relative to the base offset, as the indexes store it.
    pub(super) fn relative(&self, offset: i64) -> u32 {
        (offset - self.base_offset).clamp(0, i64::from(i32::MAX)) as u32
    }

    /// Appends record batches to the segment file in a single write, and updates the indexes. `parts` are the bytes to
    /// concatenate, `batches` are the headers of the batches in them, and `index_interval` is `index.interval.bytes`.
    pub(super) fn append(
        &mut self,
        disk: &mut dyn Disk,
        parts: &[&[u8]],
        batches: &[BatchHeader],
        index_interval: u32,
    ) -> DiskResult<()> {
        let mut position = disk.append(self.file, parts)?;
        assert_eq!(position, self.size, "the segment file was modified by another writer");
        for header in batches {
            self.track_batch(disk, header, position, Some(index_interval));
            position += header.total_len() as u64;
        }
        self.size = position;
        Ok(())
    }

    /// Updates the segment's end offset and timestamps for the batch at byte `position`. Indexes the batch if more than
    /// `index_interval` bytes (`index.interval.bytes`) were written since the last index entry, as in
    /// `LogSegment.append`. `None` disables indexing.
    fn track_batch(&mut self, disk: &mut dyn Disk, header: &BatchHeader, position: u64, index_interval: Option<u32>) {
        let entry = OffsetEntry { last_offset: self.relative(header.last_offset()), position: position as u32 };
        self.first_timestamp.get_or_insert(header.max_timestamp);
        if header.max_timestamp > self.max_timestamp {
            self.max_timestamp = header.max_timestamp;
            self.offset_of_max_timestamp = header.last_offset();
        }
        if let Some(interval) = index_interval
            && self.bytes_since_index > u64::from(interval)
        {
            self.offsets.push(disk, entry);
            self.index_time(disk);
            self.bytes_since_index = 0;
        }
        self.bytes_since_index += header.total_len() as u64;
        self.tail.push(entry);
        self.next_offset = header.next_offset();
    }

    fn index_time(&mut self, disk: &mut dyn Disk) {
        let offset = self.relative(self.offset_of_max_timestamp);
        self.times.maybe_push(disk, TimeEntry { timestamp: self.max_timestamp, offset });
    }

    /// Finalizes the segment's files when the segment is rolled or the log is closed. Trims any preallocated space,
    /// adds the last time index entry, and writes the buffered entries of all indexes.
    pub(super) fn seal(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        // Trim the preallocated zeros, which recovery would treat as the end of the whole log (`FileRecords.trim`).
        if self.is_preallocated {
            disk.preallocate(self.file, 0)?;
        }
        self.indexes_synced = false;
        self.index_time(disk);
        self.offsets.write(disk)?;
        self.times.write(disk)?;
        self.aborted.write(disk)
    }

    /// Restores the segment's in-memory state, such as its end offset and largest timestamp, from its files.
    ///
    /// The indexes are trusted, so the scan of batch headers starts at the last indexed batch. Fails if a scanned
    /// header is invalid or out of order. Checksums are not verified. Returns the headers of the first and the last
    /// batch, unless the segment is empty.
    pub(super) fn load(&mut self, disk: &mut dyn Disk) -> Result<Option<[BatchHeader; 2]>, ScanError> {
        if let Some(last) = self.times.last() {
            self.max_timestamp = last.timestamp;
            self.offset_of_max_timestamp = self.base_offset + i64::from(last.offset);
        }
        let first = Scan::new(self.file, 0, self.size, 0).header(disk)?;
        self.first_timestamp = first.map(|(_, header)| header.max_timestamp);
        self.tail.clear();
        self.bytes_since_index = 0;
        self.next_offset = self.base_offset;
        let from = self.offsets.last().map_or(0, |last| u64::from(last.position));
        let mut scan = Scan::new(self.file, from, self.size, SMALL_WINDOW);
        let mut last = None;
        while let Some((position, header)) = scan.header(disk)? {
            self.check_order(&header).map_err(ScanError::Batch)?;
            self.track_batch(disk, &header, position, None);
            last = Some(header);
        }
        Ok(first.zip(last).map(|((_, first), last)| [first, last]))
    }

    /// Whether a batch that [`Self::load`] has skipped is newer than the time index, which has then lost its last
    /// entries. Only the batches after the last entry are read, so none is if the timestamps increase.
    pub(super) fn outruns_time_index(&self, disk: &dyn Disk) -> Result<bool, ScanError> {
        let from = self.offsets.position_before(disk, self.times.last().map_or(0, |last| last.offset))?;
        let to = self.offsets.last().map_or(0, |last| u64::from(last.position));
        let mut scan = Scan::new(self.file, from, to.max(from), SMALL_WINDOW);
        while let Some((_, header)) = scan.header(disk)? {
            if header.max_timestamp > self.max_timestamp {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Recovers the segment: validates each batch's checksum and offsets, and rebuilds the indexes. Calls `visit` for
    /// each valid batch. Stops at the first invalid one, and returns its byte position and its error. The caller must
    /// then truncate the file there.
    pub(super) fn recover(
        &mut self,
        disk: &mut dyn Disk,
        index_interval: u32,
        checks_crc: bool,
        mut visit: impl FnMut(&mut dyn Disk, &Batch) -> DiskResult<()>,
    ) -> DiskResult<Option<(u64, BatchError)>> {
        self.offsets.truncate(disk, 0)?;
        self.times.truncate(disk, 0)?;
        self.tail.clear();
        self.max_timestamp = -1;
        self.offset_of_max_timestamp = -1;
        self.first_timestamp = None;
        self.bytes_since_index = 0;
        self.next_offset = self.base_offset;

        let check_crc = |batch: &Batch| if checks_crc { batch.check_crc() } else { Ok(()) };
        let mut scan = Scan::new(self.file, 0, self.size, LARGE_WINDOW);
        loop {
            let at = scan.position();
            let error = match scan.batch(disk) {
                Ok(None) => return Ok(None),
                Ok(Some((_, batch))) => match self.check_order(&batch.header).and_then(|()| check_crc(&batch)) {
                    Err(error) if !bug!(RecoveryWithoutChecksum) => error,
                    _ => {
                        visit(disk, &batch)?;
                        let at = if bug!(RecoveredIndexOneLate) { scan.position() } else { at };
                        self.track_batch(disk, &batch.header, at, Some(index_interval));
                        continue;
                    }
                },
                Err(ScanError::Batch(error)) => error,
                Err(ScanError::Disk(error)) => return Err(error),
            };
            return Ok(Some((at, error)));
        }
    }

    fn check_order(&self, header: &BatchHeader) -> Result<(), BatchError> {
        if header.base_offset < self.next_offset && header.base_offset < self.base_offset {
            return Err(BatchError::Invalid("an offset before the segment's first"));
        }
        if header.base_offset < self.next_offset {
            return Err(BatchError::Invalid("offsets that do not grow"));
        }
        if header.last_offset() - self.base_offset > i64::from(i32::MAX) {
            return Err(BatchError::Invalid("an offset too far from the segment's first"));
        }
        Ok(())
    }

    /// Returns the byte position in the segment file of the batch that contains `offset`. If no batch contains it,
    /// returns the position of the next batch. Returns `None` if `offset` is beyond this segment.
    pub(super) fn position_of(&self, disk: &dyn Disk, offset: i64) -> DiskResult<Option<u64>> {
        if offset >= self.next_offset {
            return Ok(None);
        }
        let relative = self.relative(offset);
        if let Some(position) = self.tail.position_of(relative) {
            return Ok(Some(position));
        }
        let from = self.offsets.position_before(disk, relative)?;
        let mut scan = Scan::new(self.file, from, self.size, SMALL_WINDOW);
        while let Some((position, header)) = scan.header(disk).map_err(|e| e.into_disk_error("a segment"))? {
            if header.last_offset() >= offset {
                return Ok(Some(position));
            }
        }
        Ok(None)
    }

    /// Returns the position of a batch at or shortly before the one that contains `offset`, without reading the segment
    /// file.
    pub(super) fn position_near(&self, disk: &dyn Disk, offset: i64) -> DiskResult<Option<u64>> {
        if offset >= self.next_offset {
            return Ok(None);
        }
        let relative = self.relative(offset);
        self.tail.position_of(relative).map_or_else(|| self.offsets.position_before(disk, relative), Ok).map(Some)
    }

    /// Returns an upper bound for the offsets stored before byte `position` of the segment file
    /// (`OffsetIndex.fetchUpperBoundOffset`). The bound is the offset of the first indexed batch at or after
    /// `position`. Returns `None` if no such batch is indexed.
    pub(super) fn offset_at(&self, disk: &dyn Disk, position: u64) -> DiskResult<Option<i64>> {
        let before = self.offsets.partition_point(disk, |entry| u64::from(entry.position) < position)?;
        let entry = (before < self.offsets.len()).then(|| self.offsets.get(disk, before)).transpose()?;
        Ok(entry.map(|entry| self.base_offset + i64::from(entry.last_offset)))
    }

    /// Finds the end of the last batch that fits entirely in the byte range `from..limit` of the segment file. `from`
    /// must be the start of a batch.
    ///
    /// Returns (byte position of that end, next offset to read). If no batch fits, the position is `from` and the
    /// offset is meaningless.
    pub(super) fn boundary_before(&self, disk: &dyn Disk, from: u64, limit: u64) -> DiskResult<(u64, i64)> {
        if limit >= self.size {
            return Ok((self.size, self.next_offset));
        }
        if let Some((position, before)) = self.tail.boundary_before(limit) {
            return Ok((position.max(from), self.base_offset + i64::from(before) + 1));
        }
        let start = self.offsets.boundary_before(disk, limit)?.max(from);
        let mut scan = Scan::new(self.file, start, self.size, SMALL_WINDOW);
        while let Some((position, header)) = scan.header(disk).map_err(|e| e.into_disk_error("a segment"))? {
            if position + header.total_len() as u64 > limit {
                return Ok((position, header.base_offset));
            }
        }
        Ok((self.size, self.next_offset))
    }

    /// Returns (the byte position after the batch, the offset after its last record) for the batch that begins at byte
    /// `start` of the segment file.
    pub(super) fn end_of_batch(&self, disk: &dyn Disk, start: u64) -> DiskResult<(u64, i64)> {
        if let Some((end, last)) = self.tail.end_of_batch(start) {
            return Ok((end.unwrap_or(self.size), self.base_offset + i64::from(last) + 1));
        }
        let mut scan = Scan::new(self.file, start, self.size, 0);
        match scan.header(disk).map_err(|e| e.into_disk_error("a segment"))? {
            Some((_, header)) => Ok((scan.position(), header.next_offset())),
            None => Ok((start, self.next_offset)),
        }
    }

    /// Removes the batch that starts at byte `position` and all later batches from the segment, and truncates the
    /// indexes to match. `offset` is the first offset to remove.
    pub(super) fn truncate(
        &mut self,
        disk: &mut dyn Disk,
        position: u64,
        offset: i64,
        removal: &mut Removal,
    ) -> DiskResult<()> {
        let keep = self.offsets.partition_point(disk, |entry| u64::from(entry.position) < position)?;
        self.offsets.truncate(disk, keep)?;
        let relative = self.relative(offset);
        let keep = self.times.partition_point(disk, |entry| entry.offset < relative)?;
        let keep = if bug!(TimeIndexNotTruncated) { usize::MAX } else { keep };
        self.times.truncate(disk, keep)?;
        removal.tail(disk, self, position)?;
        self.max_timestamp = -1;
        self.offset_of_max_timestamp = -1;
        self.load(disk).map_err(|error| error.into_disk_error("a segment"))?;
        if position == 0 {
            self.first_timestamp = None;
            self.created_ms = disk.modified_ms(self.file);
        }
        Ok(())
    }
}
