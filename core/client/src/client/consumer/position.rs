//! A consumer's state for one partition: its position, its buffered records and its next fetch offset.

use std::collections::VecDeque;

use lab_common::bug;
use lab_protocol::wire::{
    batch::BatchError,
    list_offsets::{EARLIEST, LATEST},
};
use lab_runtime::command::OffsetReset;

use super::{FetchedRecord, read_replica::ReadReplica};
use crate::client::OffsetAndEpoch;

#[derive(Clone, Debug)]
pub(super) struct Position {
    /// The offset of the next fetch. `None` if it must be looked up.
    pub(super) fetch_offset: Option<i64>,
    /// The timestamp with which ListOffsets looks up the position while `fetch_offset` is unknown: `EARLIEST`, `LATEST`
    /// or a Unix time in milliseconds. `None` if `auto.offset.reset` is `none`.
    pub(super) reset_to: Option<i64>,
    /// The fetch offset that was out of range, until the reset completes.
    pub(super) reset_from: Option<i64>,
    /// The offset requested by the Fetch request in flight, or `None` if there is no such request.
    pub(super) requested_offset: Option<i64>,
    /// Records fetched but not yet returned to the application.
    pub(super) records: VecDeque<FetchedRecord>,
    /// Tracks which fetched records have LogAppendTime timestamps. Each entry is (offset, whether the records from that
    /// offset on use LogAppendTime). Entries are in offset order.
    timestamp_types: Vec<(i64, bool)>,
    /// Whether the application paused the partition (`KafkaConsumer.pause`).
    pub(super) paused: bool,
    /// The leader epoch of the last fetched batch.
    pub(super) last_epoch: i32,
    /// The leader epoch of the last record returned to the application. If the consumer has just resumed from a
    /// committed offset, it is the epoch committed with that offset. -1 if unknown.
    pub(super) given_epoch: i32,
    /// The high watermark from the last fetch response, or -1 before the first.
    pub(super) high_watermark: i64,
    /// The high watermark or, with `read_committed`, the last stable offset of the last fetch response.
    pub(super) readable_end: i64,
    pub(super) replica: ReadReplica,
    pub(super) busy: bool,
    /// The decoding error, if the record at `fetch_offset` is corrupt. The partition is not fetched again until the
    /// application seeks past that record.
    pub(super) unreadable: Option<BatchError>,
    pub(super) failures: u32,
    pub(super) not_before_ms: u64,
}

impl Position {
    /// Creates the state of a newly assigned partition, positioned at the `committed` offset. If there is no committed
    /// offset, the `reset` policy determines the position. `now_ms` is the Unix time, used by a duration-based reset.
    pub(super) fn start(reset: OffsetReset, committed: Option<OffsetAndEpoch>, now_ms: i64) -> Self {
        let committed_offset = committed.map(|committed| committed.offset);
        bug!(CommittedIgnored => committed_offset = None);
        let offset = if let OffsetReset::Offset(offset) = reset { Some(offset) } else { None };
        Self {
            fetch_offset: committed_offset.or(offset),
            reset_to: timestamp(reset, now_ms),
            reset_from: None,
            requested_offset: None,
            records: VecDeque::new(),
            timestamp_types: Vec::new(),
            paused: false,
            last_epoch: -1,
            given_epoch: committed.map_or(-1, |committed| committed.leader_epoch),
            high_watermark: -1,
            readable_end: -1,
            replica: ReadReplica::Leader,
            busy: false,
            unreadable: None,
            failures: 0,
            not_before_ms: 0,
        }
    }

    /// The offset of the next record to return to the application (`KafkaConsumer.position`).
    pub(super) fn position(&self) -> Option<i64> {
        let waiting = self.records.front();
        bug!(CommitOfUnread => waiting = None);
        waiting.map(|record| record.offset).or(self.fetch_offset)
    }

    /// Notes whether the records from `offset` on use LogAppendTime or CreateTime timestamps. Call this before adding
    /// those records to the `records` buffer.
    pub(super) fn set_timestamp_type(&mut self, offset: i64, is_log_append_time: bool) {
        let kept = self.timestamp_types.partition_point(|(from, _)| *from < offset && !self.records.is_empty());
        self.timestamp_types.truncate(kept);
        if self.is_log_append_time(offset) != is_log_append_time {
            self.timestamp_types.push((offset, is_log_append_time));
        }
    }

    pub(super) fn is_log_append_time(&self, offset: i64) -> bool {
        self.timestamp_types.iter().rfind(|(from, _)| *from <= offset).is_some_and(|(_, is)| *is)
    }

    /// Returns the offset to commit for this partition, with the leader epoch of the last consumed record. Returns
    /// `None` if the position is not known yet.
    pub(super) fn reached(&self) -> Option<OffsetAndEpoch> {
        self.position().map(|offset| OffsetAndEpoch { offset, leader_epoch: self.given_epoch })
    }

    /// Moves the position to `to`, dropping buffered records and the response to any fetch in flight. `now_ms` is the
    /// Unix time, used if `to` is a duration.
    pub(super) fn seek(&mut self, to: OffsetReset, now_ms: i64) {
        let Self { fetch_offset, reset_to, .. } = Self::start(to, None, now_ms);
        (self.fetch_offset, self.reset_to) = (fetch_offset, reset_to);
        (self.last_epoch, self.given_epoch) = (-1, -1);
        self.reset_from = None;
        self.unreadable = None;
        self.records.clear();
    }

    /// Handles OFFSET_OUT_OF_RANGE by clearing the position, so that the consumer looks it up again with the `reset`
    /// policy. A policy that names a fixed offset or timestamp resets to the earliest offset. `now_ms` is the Unix
    /// time.
    pub(super) fn out_of_range(&mut self, reset: OffsetReset, now_ms: i64) {
        self.reset_from = self.fetch_offset.take();
        (self.last_epoch, self.given_epoch) = (-1, -1);
        self.reset_to = match reset {
            OffsetReset::Timestamp(_) => Some(EARLIEST),
            reset => timestamp(reset, now_ms),
        };
    }

    /// Resets the position to the log end (`seekToEnd`). Used when all records are older than the requested timestamp.
    pub(super) fn begin_at_end(&mut self) {
        self.reset_to = Some(LATEST);
    }

    /// Whether the partition has no position and cannot get one, because `auto.offset.reset` is `none`.
    pub(super) fn is_lost(&self) -> bool {
        self.fetch_offset.is_none() && self.reset_to.is_none()
    }
}

fn timestamp(reset: OffsetReset, now_ms: i64) -> Option<i64> {
    match reset {
        OffsetReset::Earliest | OffsetReset::Offset(_) => Some(EARLIEST),
        OffsetReset::Latest => Some(LATEST),
        OffsetReset::None => None,
        OffsetReset::ByDuration(ms) => Some(now_ms.saturating_sub_unsigned(ms).max(0)),
        OffsetReset::Timestamp(at) => Some(at),
    }
}
