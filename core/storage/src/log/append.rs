//! Log appends. A leader assigns offsets and validates producer state; a follower appends batches unchanged.

use bytes::Bytes;
use lab_common::bug;
use lab_protocol::wire::batch::{Batch, BatchError, BatchHeader, HEADER_LEN, batches};

use super::{
    config::LogConfig,
    error::AppendError,
    partition_log::Log,
    validator::{Origin, RecordRules, ValidBatch, validate},
};
use crate::disk::{Disk, DiskResult};

/// The result of a successful append to a partition log: the offsets, leader epoch and size of what was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appended {
    pub base_offset: i64,
    pub last_offset: i64,
    /// The leader epoch of the appended batch, or of the last one if several were appended.
    pub leader_epoch: i32,
    /// The timestamp that the broker gave the batch if `message.timestamp.type` is `LogAppendTime`, and otherwise -1,
    /// as in the Produce response.
    pub log_append_time_ms: i64,
    pub records: i64,
    pub bytes: usize,
}

impl Log {
    /// Appends a client's batch as the leader, assigning the next offsets and the leader epoch. A duplicate of one of
    /// the producer's last five batches is not appended and returns [`AppendError::Duplicate`]. On any error the log is
    /// unchanged.
    ///
    /// `now_ms` is the current wall-clock time, which is needed to roll a segment after `segment.ms` if its records have
    /// no timestamps.
    pub fn append_as_leader_at(
        &mut self,
        disk: &mut dyn Disk,
        batch: &ValidBatch,
        leader_epoch: i32,
        now_ms: i64,
    ) -> Result<Appended, AppendError> {
        self.append_stamped(disk, *batch.header(), batch.records(), leader_epoch, batch.origin(), Some(now_ms))
    }

    /// Parses `batch` as exactly one record batch, validates it against the log's configuration, and appends it like
    /// [`Self::append_as_leader_at`]. `now_ms` is the current wall-clock time.
    pub fn validate_and_append(
        &mut self,
        disk: &mut dyn Disk,
        batch: &Bytes,
        leader_epoch: i32,
        now_ms: i64,
    ) -> Result<Appended, AppendError> {
        let valid = validate(&one_batch(batch)?.bytes, &RecordRules::new(&self.config, now_ms))?;
        self.append_as_leader_at(disk, &valid, leader_epoch, now_ms)
    }

    /// Appends a batch that the server created itself, such as KRaft metadata records or control records, assigning the
    /// next offsets and `leader_epoch`. Verifies the checksum, but skips the record validation applied to client
    /// batches.
    pub fn append_internal(
        &mut self,
        disk: &mut dyn Disk,
        batch: &Bytes,
        leader_epoch: i32,
    ) -> Result<Appended, AppendError> {
        let batch = one_batch(batch)?;
        batch.check_crc()?;
        self.append_stamped(
            disk,
            batch.header,
            &batch.bytes.slice(HEADER_LEN..),
            leader_epoch,
            Origin::Coordinator,
            None,
        )
    }

    /// Appends fetched batches as a follower, keeping the leader's offsets and epochs. A partial batch at the end is
    /// ignored (KIP-74). Returns `None` if there was no complete batch. On error, earlier batches may already have been
    /// appended.
    pub fn append_as_follower(
        &mut self,
        disk: &mut dyn Disk,
        fetched: &Bytes,
    ) -> Result<Option<Appended>, AppendError> {
        self.append_fetched(disk, fetched, None)
    }

    /// Appends fetched batches as a follower, like [`Self::append_as_follower`]. `now_ms` is the current wall-clock
    /// time, which is needed to roll a segment after `segment.ms` if its records have no timestamps.
    pub fn append_as_follower_at(
        &mut self,
        disk: &mut dyn Disk,
        fetched: &Bytes,
        now_ms: i64,
    ) -> Result<Option<Appended>, AppendError> {
        self.append_fetched(disk, fetched, Some(now_ms))
    }

    fn append_fetched(
        &mut self,
        disk: &mut dyn Disk,
        fetched: &Bytes,
        now_ms: Option<i64>,
    ) -> Result<Option<Appended>, AppendError> {
        let found = self.validate_fetched(disk, fetched)?;
        let (Some(first), Some(last)) = (found.first(), found.last()) else { return Ok(None) };
        let appended = Appended {
            base_offset: first.header.base_offset,
            last_offset: last.header.last_offset(),
            leader_epoch: last.header.partition_leader_epoch,
            log_append_time_ms: -1,
            records: found.iter().map(|batch| i64::from(batch.header.record_count)).sum(),
            bytes: found.iter().map(|batch| batch.bytes.len()).sum(),
        };
        self.make_files(disk)?;
        // Write all batches that fit in the segment at once. That is almost always all of them.
        let mut rest = &found[..];
        let mut bytes = &fetched[..appended.bytes];
        while let Some(first) = rest.first() {
            self.maybe_roll(disk, &first.header, now_ms)?;
            let room = u64::from(self.config.segment_bytes).saturating_sub(self.active().size) as usize;
            let mut run = 1;
            let mut run_bytes = first.bytes.len();
            while let Some(batch) = rest.get(run)
                && run_bytes + batch.bytes.len() <= room
            {
                run_bytes += batch.bytes.len();
                run += 1;
            }
            let headers: Vec<BatchHeader> = rest[..run].iter().map(|batch| batch.header).collect();
            for header in &headers {
                if self.last_epoch().is_none_or(|last| header.partition_leader_epoch > last) {
                    self.epochs.assign(disk, header.partition_leader_epoch, header.base_offset)?;
                }
            }
            let interval = self.config.index_interval_bytes;
            self.active_mut().append(disk, &[&bytes[..run_bytes]], &headers, interval)?;
            if !bug!(ProducersUnknownToFollowers) {
                rest[..run]
                    .iter()
                    .for_each(|batch| self.update_producer_state(disk, &batch.header, &batch.records_bytes()));
            }
            rest = &rest[run..];
            bytes = &bytes[run_bytes..];
        }
        Ok(Some(appended))
    }

    /// Parses the bytes that a follower `fetched`, and returns the complete batches. Fails if a checksum is wrong or
    /// the offsets do not continue the log.
    ///
    /// If the log is empty and its start offset falls inside the first batch, first resets the log to start at that
    /// batch's base offset.
    fn validate_fetched(&mut self, disk: &mut dyn Disk, fetched: &Bytes) -> Result<Vec<Batch>, AppendError> {
        let mut found = Vec::new();
        let mut next = self.log_end_offset();
        for batch in batches(fetched) {
            let batch = match batch {
                Err(BatchError::Incomplete { .. }) => break,
                batch => batch?,
            };
            // After DeleteRecords, the leader's log can start in the middle of a batch. A log that is empty at that
            // offset restarts at the batch's base offset (`Partition.appendRecordsToFollowerOrFutureReplica`).
            let is_empty = found.is_empty() && self.log_start_offset() == next;
            if is_empty && batch.header.base_offset < next && next < batch.header.next_offset() {
                batch.check_crc()?;
                self.truncate_fully_and_start_at(disk, batch.header.base_offset)?;
                next = batch.header.base_offset;
            }
            // Compaction never leaves a gap too large for the index's relative offsets.
            let too_far = batch.header.last_offset() - self.log_end_offset() > i64::from(i32::MAX);
            if batch.header.base_offset < next || too_far {
                return Err(AppendError::OffsetsOutOfOrder { log_end_offset: next, found: batch.header.base_offset });
            }
            batch.check_crc()?;
            next = batch.header.next_offset();
            found.push(batch);
        }
        Ok(found)
    }

    /// Appends one batch as the leader, after checking it against the producer's state. Sets the base offset and
    /// `leader_epoch` in `header`, then writes `header` and `records` in a single write.
    ///
    /// `origin` says whether a client or a coordinator created the batch. `now_ms`, if given, is the wall-clock time
    /// for time-based segment rolling.
    fn append_stamped(
        &mut self,
        disk: &mut dyn Disk,
        mut header: BatchHeader,
        records: &Bytes,
        leader_epoch: i32,
        origin: Origin,
        now_ms: Option<i64>,
    ) -> Result<Appended, AppendError> {
        let size = header.total_len();
        assert_eq!(size, HEADER_LEN + records.len(), "the batch length must match the header plus the records");
        if size > self.config.segment_bytes as usize {
            return Err(AppendError::LargerThanSegment { size, limit: self.config.segment_bytes });
        }
        let base_offset = self.log_end_offset();
        header.base_offset = base_offset;
        header.partition_leader_epoch = leader_epoch;
        self.producers.check(&header, records, origin)?;
        self.make_files(disk)?;
        self.maybe_roll(disk, &header, now_ms)?;
        self.epochs.assign(disk, leader_epoch, base_offset)?;
        let interval = self.config.index_interval_bytes;
        self.active_mut().append(disk, &[&header.encode(), records], &[header], interval)?;
        self.update_producer_state(disk, &header, records);
        Ok(Appended {
            base_offset,
            last_offset: header.last_offset(),
            leader_epoch,
            log_append_time_ms: if header.is_log_append_time() { header.max_timestamp } else { -1 },
            records: i64::from(header.record_count),
            bytes: size,
        })
    }

    /// Updates the log's producer state with a batch that was just appended. If the batch is an abort marker, also adds
    /// the aborted transaction to the active segment's transaction index.
    fn update_producer_state(&mut self, disk: &mut dyn Disk, header: &BatchHeader, records: &Bytes) {
        if let Some(completed) = self.producers.update(header, records)
            && let Some(aborted) = self.producers.aborted(&completed)
        {
            self.active_mut().aborted.push(disk, aborted);
        }
    }

    fn maybe_roll(&mut self, disk: &mut dyn Disk, batch: &BatchHeader, now_ms: Option<i64>) -> DiskResult<()> {
        if self.active().should_roll(&self.dir, &self.config, batch, now_ms) {
            self.roll(disk)?;
        }
        let LogConfig { preallocate, segment_bytes, .. } = self.config;
        if preallocate && self.active().size == 0 { self.active_mut().preallocate(disk, segment_bytes) } else { Ok(()) }
    }
}

/// Parses `bytes` as one record batch and returns it. Fails unless the bytes hold exactly one batch, as Produce
/// requests must since version 3.
fn one_batch(bytes: &Bytes) -> Result<Batch, AppendError> {
    if bytes.is_empty() {
        return Err(AppendError::NotOneBatch(0));
    }
    let batch = Batch::parse(bytes)?;
    if batch.bytes.len() != bytes.len() {
        return Err(AppendError::NotOneBatch(batches(bytes).count()));
    }
    Ok(batch)
}
