//! The workers of a simulated application. They take the records of one poll in order, and may finish them in any order.
//!
//! `KafkaConsumer`, "Multi-threaded Processing", describes this design and the offset bookkeeping that it needs.

use std::collections::VecDeque;

use lab_common::{checked_assert, id::TopicPartition, sorted::SortedMap};

use super::{FetchedRecord, PollingConfig};
use crate::client::OffsetAndEpoch;

/// Processing a record whose value is `PollingConfig::slow_value` takes this many times as long as usual.
const SLOW_FACTOR: u64 = 10;

type Offsets = SortedMap<TopicPartition, OffsetAndEpoch>;

#[derive(Clone, Debug, Default)]
pub(in crate::client) struct Pool {
    /// The records of the last poll that are not fully processed yet, in the order that `poll()` returned them. The
    /// records that workers are currently processing come first.
    tasks: VecDeque<Task>,
    /// The highest processed offset plus one, for each partition. Covers only the records of the last poll.
    finished: Offsets,
}

#[derive(Clone, Debug)]
struct Task {
    place: (TopicPartition, i64),
    leader_epoch: i32,
    is_slow: bool,
    /// The time at which processing finishes, or `None` until a worker takes the record.
    done_ms: Option<u64>,
}

impl Pool {
    pub(in crate::client) fn submit(&mut self, records: &[FetchedRecord], slow_value: Option<&str>) {
        checked_assert!(self.tasks.is_empty(), "the application polls only when its workers are idle");
        self.finished.clear();
        self.tasks.extend(records.iter().map(|record| Task {
            place: (record.partition.clone(), record.offset),
            leader_epoch: record.leader_epoch,
            is_slow: slow_value.is_some_and(|slow| record.value.as_deref() == Some(slow.as_bytes())),
            done_ms: None,
        }));
    }

    /// Gives every idle worker a record to process. Returns the time at which the next record finishes, or `None` if no
    /// records are left.
    pub(in crate::client) fn start_records(&mut self, config: &PollingConfig, now_ms: u64) -> Option<u64> {
        let start = |task: &mut Task| {
            let duration = config.processing_ms.saturating_mul(if task.is_slow { SLOW_FACTOR } else { 1 });
            *task.done_ms.get_or_insert(now_ms.saturating_add(duration))
        };
        self.tasks.iter_mut().take(config.workers.max(1)).map(start).min()
    }

    /// Marks the first record whose simulated processing ends at `done_ms` as processed, and returns its partition and
    /// offset. `done_ms` must be a time that [`Self::start_records`] returned.
    pub(in crate::client) fn finish_record(&mut self, done_ms: u64) -> (TopicPartition, i64) {
        let index = self.tasks.iter().position(|task| task.done_ms == Some(done_ms));
        let task = index.and_then(|index| self.tasks.remove(index)).expect("a record is finished at this time");
        let (partition, offset) = &task.place;
        if self.finished.get(partition).is_none_or(|highest| highest.offset <= *offset) {
            self.finished
                .insert(partition.clone(), OffsetAndEpoch { offset: offset + 1, leader_epoch: task.leader_epoch });
        }
        task.place
    }

    pub(in crate::client) fn unfinished(&self) -> impl ExactSizeIterator<Item = &(TopicPartition, i64)> {
        self.tasks.iter().map(|task| &task.place)
    }

    pub(super) fn past_highest_finished(&self) -> Offsets {
        self.finished.clone()
    }

    /// Returns the offsets that are safe to commit for the partitions of the last poll. Each is the partition's lowest
    /// unprocessed offset or, if all its records are processed, the offset after the last one.
    pub(super) fn lowest_unfinished(&self) -> Offsets {
        let mut offsets = self.finished.clone();
        for Task { place: (partition, offset), leader_epoch, .. } in self.tasks.iter().rev() {
            offsets.insert(partition.clone(), OffsetAndEpoch { offset: *offset, leader_epoch: *leader_epoch });
        }
        offsets
    }
}
