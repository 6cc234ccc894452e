//! A share-partition on its leader: the delivery state of the records in flight, and the writes that store it (KIP-932;
//! `SharePartition`).
//!
//! The records from the start offset to the end offset are in flight. Those below are complete, and those above have
//! never been delivered. Acquisitions are not stored, so a new leader delivers such records again.

use std::sync::Arc;

use lab_common::{
    bug,
    id::{ConnId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    read_share_group_state::StateBatch,
    share_state_records::{ShareSnapshotValue, ShareUpdateValue},
};
use lab_runtime::{
    machine::{Ctx, Time},
    trace::{GroupEvent, ShareOutcome, ShareRecords},
    view::{DeliveryState, SharePartitionView, ShareRangeView},
};

use super::{
    dead_letters::Archiving,
    state::{StateOperation, combine, delivery_state},
};

#[derive(Clone, Debug)]
pub(crate) struct SharePartition {
    pub(super) group: String,
    pub(super) name: TopicPartition,
    leader_epoch: i32,
    state_epoch: i32,
    pub(super) start_offset: i64,
    /// The offset after the last record in flight.
    pub(super) end_offset: i64,
    /// The records in flight, by first offset, without gaps.
    pub(super) ranges: SortedMap<i64, Range>,
    /// The changes for the next write. One write is in flight at a time, so that they are stored in order.
    pub(super) queued: Write,
    in_flight: Option<Write>,
    /// The records whose dead letters can be written, because the write of their state has ended.
    archiving: Vec<Archiving>,
    /// The first available offset in flight, and the earliest lock expiry. [`Self::settle`] updates both.
    next_available: Option<i64>,
    next_expiry: Option<Time>,
    /// The number of calls to [`Self::settle`].
    pub(super) revision: u64,
}

/// Consecutive records in the same state.
#[derive(Clone, Debug)]
pub(super) struct Range {
    pub last: i64,
    pub state: DeliveryState,
    pub delivery_count: i16,
    /// The first offset and size of the range as it was first acquired, before it was split.
    pub batch: (i64, i64),
    pub lock: Option<Lock>,
    /// An acknowledgement that takes effect when its write succeeds. Until then the records stay acquired.
    pub pending: Option<Pending>,
}

#[derive(Clone, Debug)]
pub(super) struct Lock {
    pub holder: Arc<Holder>,
    /// The time at which the lock was acquired or last renewed.
    pub since: Time,
    pub ends: Time,
}

/// The member on whose behalf a request acquires or acknowledges records.
#[derive(Debug)]
pub(crate) struct Holder {
    pub member: String,
    pub client: String,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Pending {
    pub write: u64,
    pub outcome: ShareOutcome,
    pub state: DeliveryState,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Write {
    pub id: u64,
    pub batches: Vec<StateBatch>,
    /// The connections whose requests are waiting for this write.
    pub waiters: Vec<ConnId>,
    /// The records that became `Archiving` without waiting for this write.
    archiving: Vec<Archiving>,
}

impl Range {
    pub(super) fn new(first: i64, last: i64, state: DeliveryState) -> Self {
        Self { last, state, delivery_count: 0, batch: (first, last - first + 1), lock: None, pending: None }
    }

    pub(super) fn stored(&self, first_offset: i64, state: DeliveryState) -> StateBatch {
        StateBatch {
            first_offset,
            last_offset: self.last,
            delivery_state: state as i8,
            delivery_count: self.delivery_count,
        }
    }
}

impl SharePartition {
    /// Restores a share-partition from its `stored` state, whose start offset must be known.
    pub(crate) fn new(group: &str, name: TopicPartition, leader_epoch: i32, stored: &ShareSnapshotValue) -> Self {
        assert!(stored.start_offset >= 0, "{name} has no start offset for share group {group}");
        let mut partition = Self {
            group: group.to_owned(),
            name,
            leader_epoch,
            state_epoch: stored.state_epoch,
            start_offset: stored.start_offset,
            end_offset: stored.start_offset,
            ranges: SortedMap::new(),
            queued: Write::default(),
            in_flight: None,
            archiving: Vec::new(),
            next_available: None,
            next_expiry: None,
            revision: 0,
        };
        for batch in combine(&stored.state_batches, stored.start_offset) {
            // The records between two stored batches were acquired once, which was not stored.
            partition.extend_to(batch.first_offset, DeliveryState::Available);
            let state = delivery_state(batch.delivery_state);
            bug!(ShareArchivingNotResumed => state = if state == DeliveryState::Archiving { DeliveryState::Archived } else { state });
            partition.extend_to(batch.last_offset + 1, state);
            let delivery_count = batch.delivery_count.max(0);
            bug!(ShareDeliveryCountNotRestored => delivery_count = 0);
            partition.ranges.entry(batch.first_offset).and_modify(|range| range.delivery_count = delivery_count);
            if state == DeliveryState::Archiving {
                let first = batch.first_offset;
                let last = batch.last_offset;
                partition.archiving.push(Archiving { first, last, delivery_count, is_rejected: None, cause: None });
            }
        }
        partition.settle();
        partition
    }

    /// Puts the records from the end offset up to `end` in flight.
    pub(super) fn extend_to(&mut self, end: i64, state: DeliveryState) {
        if end > self.end_offset {
            self.ranges.insert(self.end_offset, Range::new(self.end_offset, end - 1, state));
            self.end_offset = end;
        }
    }

    /// Makes `offset` the first offset of a range, if it is in flight.
    pub(super) fn split_at(&mut self, offset: i64) {
        let before = self.ranges.range_mut(..offset).next_back();
        if let Some((_, range)) = before.filter(|(_, range)| range.last >= offset) {
            let rest = range.clone();
            range.last = offset - 1;
            self.ranges.insert(offset, rest);
        }
    }

    /// Moves the start offset over completed records, after a change.
    pub(super) fn settle(&mut self) {
        self.revision += 1;
        let is_complete = |range: &Range| {
            range.state.is_terminal()
                || (bug!(ShareStartOffsetPassesAvailable)
                    && range.state == DeliveryState::Available
                    && range.delivery_count == 0)
        };
        while let Some(first) = self.ranges.first_entry().filter(|first| is_complete(first.get())) {
            self.start_offset = first.remove().last + 1;
        }
        assert_eq!(self.ranges.keys().next().copied().unwrap_or(self.end_offset), self.start_offset, "{}", self.name);
        self.next_available =
            self.ranges.iter().find(|(_, range)| range.state == DeliveryState::Available).map(|(first, _)| *first);
        self.next_expiry = self
            .ranges
            .values()
            .filter(|range| range.pending.is_none())
            .filter_map(|range| Some(range.lock.as_ref()?.ends))
            .min();
    }

    /// Returns the offset from which to read next, or `None` if the limit of records in flight is reached.
    pub(crate) fn fetch_offset(&self, max_locks: i64) -> Option<i64> {
        if bug!(ShareRecordAcquiredTwice) && self.next_expiry.is_some() {
            return Some(self.start_offset);
        }
        bug!(ShareLockLimitIgnored => max_locks = i64::MAX);
        self.next_available.or((self.end_offset - self.start_offset < max_locks).then_some(self.end_offset))
    }

    pub(crate) fn start_offset(&self) -> i64 {
        self.start_offset
    }

    pub(crate) fn has_records_in_flight(&self) -> bool {
        !self.ranges.is_empty()
    }

    pub(crate) fn next_expiry(&self) -> Option<Time> {
        self.next_expiry
    }

    pub(crate) fn name(&self) -> &TopicPartition {
        &self.name
    }

    /// Whether a change has yet to be stored, or a dead letter to be written.
    pub(crate) fn is_writing(&self) -> bool {
        self.in_flight.is_some() || !self.queued.batches.is_empty() || !self.archiving.is_empty()
    }

    /// Returns the records whose dead letters are due, in order. Each must be passed to [`Self::finish_archiving`].
    pub(crate) fn take_archiving(&mut self) -> Vec<Archiving> {
        self.archiving.sort_unstable_by_key(|range| range.first);
        std::mem::take(&mut self.archiving)
    }

    /// Archives the records from `first` to `last`, whose dead letters have been written or have failed.
    pub(crate) fn finish_archiving(&mut self, first: i64, last: i64) {
        self.split_at(first);
        self.split_at(last + 1);
        for (first, range) in self.ranges.range_mut(first..=last) {
            assert_eq!(range.state, DeliveryState::Archiving, "offset {first} of {}", self.name);
            range.state = DeliveryState::Archived;
            self.queued.batches.push(range.stored(*first, range.state));
        }
        // As in Kafka, the start offset moves when the write has finished.
        self.revision += 1;
    }

    /// Returns the next write for the share coordinator, if there are changes and none is in flight.
    pub(crate) fn start_write(&mut self) -> Option<StateOperation> {
        if self.in_flight.is_some() || self.queued.batches.is_empty() {
            return None;
        }
        let next = Write { id: self.queued.id + 1, ..Write::default() };
        let mut write = std::mem::replace(&mut self.queued, next);
        let complete = self
            .ranges
            .iter()
            .filter(|(_, range)| range.pending.map_or(range.state, |pending| pending.state).is_terminal());
        let start_offset = self.start_offset;
        bug!(ShareEndOffsetStored => start_offset = self.end_offset);
        let update = ShareUpdateValue {
            snapshot_epoch: 0,
            leader_epoch: self.leader_epoch,
            start_offset,
            delivery_complete_count: i32::try_from(complete.map(|(first, range)| range.last - first + 1).sum::<i64>())
                .unwrap_or(i32::MAX),
            state_batches: combine(&std::mem::take(&mut write.batches), self.start_offset),
        };
        self.in_flight = Some(write);
        Some(StateOperation::Write { state_epoch: self.state_epoch, update })
    }

    /// Applies the acknowledgements of the write in flight, or drops them if it failed. Returns the waiting connections.
    pub(crate) fn finish_write(&mut self, ctx: &mut Ctx, is_stored: bool) -> Vec<ConnId> {
        let Some(write) = self.in_flight.take() else { return Vec::new() };
        bug!(ShareFailedWriteApplied => is_stored = true);
        let written = self
            .ranges
            .iter_mut()
            .filter_map(|(first, range)| Some((*first, range.pending.take_if(|pending| pending.write == write.id)?)));
        for (first, Pending { outcome, state, .. }) in written.filter(|_| is_stored).collect::<Vec<_>>() {
            let archiving = self.unlock(ctx, first, outcome, state);
            self.archiving.extend(archiving);
        }
        self.archiving.extend(write.archiving);
        self.settle();
        write.waiters
    }

    /// Returns the connections that are waiting for a write, when the share-partition is dropped.
    pub(crate) fn into_waiters(self) -> impl Iterator<Item = ConnId> {
        self.in_flight.into_iter().chain([self.queued]).flat_map(|write| write.waiters)
    }

    /// Ends the delivery attempt of the range that starts at `first`, without waiting for the next write.
    pub(super) fn unlock_now(&mut self, ctx: &mut Ctx, first: i64, outcome: ShareOutcome, state: DeliveryState) {
        let archiving = self.unlock(ctx, first, outcome, state);
        self.queued.archiving.extend(archiving);
    }

    /// Ends the delivery attempt of the range that starts at `first`. Returns its records if they need dead letters.
    fn unlock(&mut self, ctx: &mut Ctx, first: i64, outcome: ShareOutcome, state: DeliveryState) -> Option<Archiving> {
        let archived = matches!(state, DeliveryState::Archiving | DeliveryState::Archived);
        ctx.out.trace(|| GroupEvent::Settled { records: self.records(first), outcome, archived }.into());
        let range = self.ranges.get_mut(&first).expect("the range is in flight");
        range.state = state;
        range.lock = None;
        (state == DeliveryState::Archiving).then(|| Archiving {
            first,
            last: range.last,
            delivery_count: range.delivery_count,
            is_rejected: Some(outcome == ShareOutcome::Rejected),
            cause: ctx.out.cause(),
        })
    }

    /// Describes the acquired range that starts at `first`, for an event.
    pub(super) fn records(&self, first: i64) -> Box<ShareRecords> {
        let range = &self.ranges[&first];
        let holder = &range.lock.as_ref().expect("the range is acquired").holder;
        Box::new(ShareRecords {
            group: self.group.clone(),
            member: holder.member.clone(),
            client: holder.client.clone(),
            partition: self.name.clone(),
            leader_epoch: self.leader_epoch,
            first,
            last: range.last,
            delivery_count: range.delivery_count,
        })
    }

    pub(crate) fn view(&self) -> SharePartitionView {
        let ranges = self.ranges.iter().map(|(&first, range)| ShareRangeView {
            first,
            last: range.last,
            state: range.state,
            delivery_count: range.delivery_count,
            lock: range.lock.as_ref().map(|lock| (lock.holder.member.clone(), lock.ends)),
            locked_since: range.lock.as_ref().filter(|_| range.pending.is_none()).map(|lock| lock.since),
        });
        SharePartitionView {
            group: self.group.clone(),
            name: self.name.clone(),
            is_stored: false,
            leader_epoch: self.leader_epoch,
            start_offset: self.start_offset,
            ranges: ranges.collect(),
            dead_letter_topic: None,
        }
    }
}
