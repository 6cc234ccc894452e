//! Stores the pending ShareFetch and ShareAcknowledge requests, indexed by everything that they wait for. A request is
//! tried again only after something has woken it (`DelayedOperationPurgatory`).

use std::ops::Bound;

use lab_common::{
    checked_assert,
    id::ConnId,
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::machine::Time;

use super::pending::PendingShare;
use crate::{replica::PartitionKey, share::ShareError};

/// A request's place in the order of attempts. The fetch that has waited longest gets new records first, so that
/// members take turns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Turn {
    /// `None` if the request waits only for its acknowledgements.
    fetching_since: Option<Time>,
    pub conn: ConnId,
}

#[derive(Clone, Debug, Default)]
pub(super) struct SharePurgatory {
    requests: SortedMap<ConnId, PendingShare>,
    woken: SortedSet<Turn>,
    deadlines: SortedSet<(Time, ConnId)>,
    by_group: SortedMap<String, GroupFetches>,
}

/// The waiting fetches of one group.
#[derive(Clone, Debug, Default)]
struct GroupFetches {
    by_member: SortedSet<(String, Turn)>,
    by_partition: SortedSet<(PartitionKey, Turn)>,
}

impl Turn {
    const FIRST: Self = Self { fetching_since: None, conn: ConnId(0) };

    fn of(request: &PendingShare) -> Self {
        Self { fetching_since: request.fetch.as_ref().map(|plan| plan.since), conn: request.reply.conn }
    }
}

impl SharePurgatory {
    pub(super) fn is_empty(&self) -> bool {
        self.requests.is_empty()
    }

    pub(crate) fn requests(&self) -> impl ExactSizeIterator<Item = &PendingShare> {
        self.requests.values()
    }

    /// Stores a request that the next poll must try.
    pub(super) fn submit(&mut self, request: PendingShare) {
        self.woken.insert(Turn::of(&request));
        self.park(request);
    }

    /// Stores a request until something wakes it.
    pub(super) fn park(&mut self, request: PendingShare) {
        let turn = Turn::of(&request);
        if let Some(plan) = &request.fetch {
            let (group, member) = request.session.clone();
            let fetches = self.by_group.entry(group).or_default();
            fetches.by_member.insert((member, turn));
            fetches.by_partition.extend(plan.partitions.iter().map(|key| (*key, turn)));
            self.deadlines.insert((plan.deadline, turn.conn));
        }
        let previous = self.requests.insert(turn.conn, request);
        checked_assert!(previous.is_none(), "a connection has one request at a time");
    }

    pub(super) fn remove(&mut self, conn: ConnId) -> Option<PendingShare> {
        let request = self.requests.remove(&conn)?;
        let turn = Turn::of(&request);
        self.woken.remove(&turn);

        if let Some(plan) = &request.fetch {
            let (group, member) = &request.session;
            let fetches = self.by_group.get_mut(group).expect("each fetch is listed by its group");
            fetches.by_member.remove(&(member.clone(), turn));
            for key in &plan.partitions {
                fetches.by_partition.remove(&(*key, turn));
            }
            if fetches.by_member.is_empty() {
                self.by_group.remove(group);
            }
            self.deadlines.remove(&(plan.deadline, conn));
        }
        Some(request)
    }

    /// Has the request on `conn` tried again. The caller may edit it, apart from its fetch and its session.
    pub(super) fn wake(&mut self, conn: ConnId) -> Option<&mut PendingShare> {
        let request = self.requests.get_mut(&conn)?;
        self.woken.insert(Turn::of(request));
        Some(request)
    }

    pub(crate) fn wake_all(&mut self) {
        self.woken.extend(self.requests.values().map(Turn::of));
    }

    /// Wakes the fetches of one `member` of a group, or of all its members.
    pub(crate) fn wake_group(&mut self, group: &str, member: Option<&str>) {
        let Some(fetches) = self.by_group.get(group) else { return };
        for (other, turn) in fetches.by_member.range((member.unwrap_or_default().to_owned(), Turn::FIRST)..) {
            if member.is_some_and(|member| member != other) {
                break;
            }
            self.woken.insert(*turn);
        }
    }

    pub(crate) fn wake_expired(&mut self, now: Time) {
        while let Some(&(_, conn)) = self.deadlines.first().filter(|(at, _)| *at <= now) {
            self.deadlines.pop_first();
            self.wake(conn);
        }
    }

    /// Makes the fetches that wait for a share-partition report `error` for it, and wakes them.
    pub(crate) fn fail_fetches(&mut self, group: &str, key: PartitionKey, error: &ShareError) {
        while let Some(turn) = self.next_waiting(group, key, None) {
            self.by_group.get_mut(group).expect("it was just found").by_partition.remove(&(key, turn));
            self.wake(turn.conn).expect("a listed fetch is pending").fail_fetch(key, error);
        }
    }

    /// Returns the first fetch that waits for a share-partition, or the first `after` a turn.
    pub(crate) fn next_waiting(&self, group: &str, key: PartitionKey, after: Option<Turn>) -> Option<Turn> {
        let from = Bound::Excluded((key, after.unwrap_or(Turn::FIRST)));
        let (found, turn) = self.by_group.get(group)?.by_partition.range((from, Bound::Unbounded)).next()?;
        (*found == key).then_some(*turn)
    }

    /// Returns the first request that has been woken, or the first `after` a turn.
    pub(crate) fn next_woken(&self, after: Option<Turn>) -> Option<Turn> {
        match after {
            None => self.woken.first().copied(),
            Some(after) => self.woken.range((Bound::Excluded(after), Bound::Unbounded)).next().copied(),
        }
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        self.deadlines.first().map(|(at, _)| *at)
    }
}
