//! Follows each share-partition on its leader, and requires a reason for every change of a record's state (KIP-932).
//! The reasons come from the members' requests, the committed log and the stored state, and never from the leader.

use std::{ops::Range, str::FromStr};

use lab_common::{sorted::SortedMap, time::Time};
use lab_runtime::view::{DeliveryState, SharePartitionView};
use lab_server::{broker::Broker, metadata::image::ConfigResource};

use super::{
    Findings, ShareKey,
    evidence::Evidence,
    records::{Record, changes, end_offset},
};

pub(super) const COUNT: &str = "the delivery count rises by one with each delivery";
const RESTORED: &str = "a new leader continues from the stored share state";

/// A share-partition from when its leader starts to load it until the leader drops it.
#[derive(Clone, Debug)]
pub(super) struct Leader {
    pub(super) key: ShareKey,
    pub(super) load: u64,
    pub(super) revision: Option<u64>,
    /// The stored state when the leader began to read it.
    pub(super) stored: Option<SharePartitionView>,
    /// The leader's state at the last check, or `None` while it is loading.
    pub(super) state: Option<SharePartitionView>,
    /// The time since which each record that waits for its dead letter has done so.
    pub(super) archiving: SortedMap<i64, Time>,
}

impl Leader {
    pub(super) fn note_archiving(&mut self, state: &SharePartitionView, now: Time) {
        let ranges = state.ranges.iter().filter(|range| range.state == DeliveryState::Archiving);
        let since = |offset| (offset, self.archiving.get(&offset).copied().unwrap_or(now));
        self.archiving = ranges.flat_map(|range| range.first..=range.last).map(since).collect();
    }
}

/// The group configs that the invariants depend on, as a broker has them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    pub(super) deliveries: i16,
    locks: i64,
    pub(super) reads_committed: bool,
    /// Whether the group has a dead-letter topic that exists, may be used, and has the usual prefix.
    pub(super) has_dead_letters: bool,
}

impl Limits {
    pub(super) fn of(broker: &Broker, group: &str) -> Self {
        fn get<T: FromStr>(broker: &Broker, group: &str, key: &str) -> Option<T> {
            broker.image().config(&ConfigResource::group(group), key)?.trim().to_ascii_lowercase().parse().ok()
        }
        let (node, image) = (broker.config(), broker.image());
        let topic = image.config(&ConfigResource::group(group), "errors.deadletterqueue.topic.name");
        let is_enabled = |topic: &str| {
            topic.starts_with(&node.errors_deadletterqueue_topic_name_prefix)
                && image.config(&ConfigResource::topic(topic), "errors.deadletterqueue.group.enable") == Some("true")
        };
        Self {
            has_dead_letters: topic.is_some_and(is_enabled) && image.feature_level("share.version") >= 2,
            deliveries: get(broker, group, "share.delivery.count.limit")
                .unwrap_or(node.group_share_delivery_count_limit),
            locks: get(broker, group, "share.partition.max.record.locks")
                .unwrap_or(node.group_share_partition_max_record_locks),
            reads_committed: get(broker, group, "share.isolation.level") == Some("read_committed".to_owned()),
        }
    }
}

/// Checks a leader's state after one step.
pub(super) struct Step<'a> {
    pub(super) evidence: Evidence<'a>,
    pub(super) limits: Limits,
    /// The committed state in `__share_group_state`.
    pub(super) stored: Option<&'a SharePartitionView>,
}

impl Step<'_> {
    pub(super) fn check(&self, leader: &Leader, new: &SharePartitionView, found: &mut Findings) {
        if let Some(old) = &leader.state {
            self.check_changes(old, new, None, found);
            return self.check_lock_limit(old, new, found);
        }
        // A deposed leader may read from a deposed coordinator, and so miss its successor's writes.
        let stored = self.stored.filter(|stored| stored.leader_epoch <= new.leader_epoch);
        let (Some(before), Some(after)) = (&leader.stored, stored) else { return };
        if (before.start_offset, &before.ranges) == (after.start_offset, &after.ranges) {
            return self.check_changes(before, new, Some(RESTORED), found);
        }
        // A write was in flight, which the leader may or may not have read.
        for (offsets, old, new) in changes(before, new) {
            if !new.is_complete() && (old.is_complete() || new.count - i16::from(new.is_acquired()) < old.count) {
                self.report(RESTORED, (offsets, old, new), found, |from| from);
            }
        }
    }

    /// Checks that each record that was waiting for its dead letter, and is now archived, has one.
    pub(super) fn check_archiving(&self, leader: &Leader, new: &SharePartitionView, now: Time, found: &mut Findings) {
        let Some(old) = leader.state.as_ref().or(leader.stored.as_ref()).filter(|_| self.limits.has_dead_letters)
        else {
            return;
        };
        // A new leader may have read a later state than the one that was stored when it began.
        if leader.state.is_none()
            && self.stored.is_none_or(|it| (it.start_offset, &it.ranges) != (old.start_offset, &old.ranges))
        {
            return;
        }
        for (offsets, old, new) in changes(old, new) {
            if old.state == DeliveryState::Archiving && new.state == DeliveryState::Archived {
                let since = leader.archiving.get(&offsets.start).copied().unwrap_or(now);
                self.evidence.check_dead_lettered(offsets, since, now, found);
            }
        }
    }

    /// Checks each change from `old` to `new`. Violations are reported as `invariant`, if there is one.
    fn check_changes(
        &self,
        old: &SharePartitionView,
        new: &SharePartitionView,
        invariant: Option<&'static str>,
        found: &mut Findings,
    ) {
        for change in changes(old, new) {
            let (_, old, new) = change;
            let is_delivery = new.is_acquired() && (old.holder, old.count) != (new.holder, new.count);
            if old.is_complete() && !new.is_complete() {
                self.report(invariant.unwrap_or("a completed record stays complete"), change, found, |from| from);
            } else if !new.is_complete() && new.count != old.count.saturating_add(is_delivery.into()) {
                self.report(invariant.unwrap_or(COUNT), change, found, |from| from);
            } else if new.is_complete() && !old.is_complete() {
                self.check_completion(change, invariant, found);
            }
        }
    }

    /// Checks that records which are now complete had reached the delivery count limit, were not to be delivered, or
    /// were accepted or rejected by their holder in an acknowledgement that is stored.
    fn check_completion(
        &self,
        change: (Range<i64>, Record, Record),
        invariant: Option<&'static str>,
        found: &mut Findings,
    ) {
        let (Range { start, end }, old, new) = change;
        if old.is_acquired() && old.count >= self.limits.deliveries && new.state != DeliveryState::Acknowledged {
            return;
        }
        // A delayed write of an earlier delivery can have stored a higher count, which supersedes the acknowledgement.
        let is_stored = |offset| {
            let stored = self.stored.map(|stored| Record::at(stored, offset));
            old.is_acquired() && stored.is_some_and(|it| it.is_complete() || it.count > old.count)
        };
        let next = |from| self.evidence.next_required(from, end, self.limits.reads_committed, is_stored);
        let own = match old.is_acquired() {
            true if self.evidence.history.finished.get(next(start)).is_some() => {
                "an acknowledgement takes effect only once it is stored"
            }
            true => "a released or expired record is delivered again",
            false => "the start offset passes only acknowledged or archived records",
        };
        self.report(invariant.unwrap_or(own), change, found, next);
    }

    /// Checks that the last batch that was put in flight begins within `share.partition.max.record.locks`. A batch is
    /// not split, so its end may exceed the limit (`SharePartition.lastOffsetAndMaxRecordsToAcquire`).
    fn check_lock_limit(&self, old: &SharePartitionView, new: &SharePartitionView, found: &mut Findings) {
        let (evidence, start, end) = (&self.evidence, new.start_offset, end_offset(new));
        if end <= end_offset(old) || end - start <= self.limits.locks {
            return;
        }
        let last_batch = evidence.logs.committed.batch_start(evidence.key.1, end - 1).unwrap_or(start);
        let next = |from| Some(evidence.next_deliverable(from, true)).filter(|offset| *offset < last_batch);
        let in_flight = std::iter::successors(next(start), |offset| next(offset + 1)).count() as i64;
        if in_flight >= self.limits.locks && evidence.violation(start..start + 1, found, |from| from).is_some() {
            let detail = format!("{in_flight} records were in flight before {}", evidence.describe(last_batch));
            found.add("a share-partition keeps to its limit of record locks", detail);
        }
    }

    fn report(
        &self,
        invariant: &'static str,
        (offsets, old, new): (Range<i64>, Record, Record),
        found: &mut Findings,
        next_wrong: impl Fn(i64) -> i64,
    ) {
        if let Some(offset) = self.evidence.violation(offsets, found, next_wrong) {
            found.add(invariant, format!("{} was {old}, and is {new}", self.evidence.describe(offset)));
        }
    }
}
