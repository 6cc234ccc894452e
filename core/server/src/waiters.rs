//! Delayed requests, indexed so that an input visits only those that it may complete (`DelayedOperationPurgatory`).

use std::ops::Range;

use lab_common::{
    id::ConnId,
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::machine::Time;

/// Requests of type `T`, each of which watches some keys of type `K` until its deadline. IDs are in arrival order.
#[derive(Clone, Debug)]
pub(crate) struct Waiters<K, T> {
    last_id: u64,
    waiters: SortedMap<u64, Waiter<K, T>>,
    by_key: SortedSet<(K, u64)>,
    by_deadline: SortedSet<(Time, u64)>,
    by_conn: SortedSet<(ConnId, u64)>,
    /// The requests to check in the next call to [`Self::take_due`].
    woken: SortedSet<u64>,
}

#[derive(Clone, Debug)]
pub(crate) struct Waiter<K, T> {
    pub conn: ConnId,
    pub deadline: Time,
    pub keys: Vec<K>,
    pub request: T,
}

impl<K, T> Default for Waiters<K, T> {
    fn default() -> Self {
        Self {
            last_id: 0,
            waiters: SortedMap::new(),
            by_key: SortedSet::new(),
            by_deadline: SortedSet::new(),
            by_conn: SortedSet::new(),
            woken: SortedSet::new(),
        }
    }
}

impl<K: Clone + Ord, T> Waiters<K, T> {
    /// Adds a request after all others.
    pub(crate) fn push(&mut self, waiter: Waiter<K, T>) {
        self.last_id += 1;
        self.put_back(self.last_id, waiter);
    }

    /// Returns a request to the position `id` that it was taken from.
    pub(crate) fn put_back(&mut self, id: u64, waiter: Waiter<K, T>) {
        for key in &waiter.keys {
            self.by_key.insert((key.clone(), id));
        }
        self.by_deadline.insert((waiter.deadline, id));
        self.by_conn.insert((waiter.conn, id));
        self.waiters.insert(id, waiter);
    }

    /// Wakes the requests that watch `key`.
    pub(crate) fn wake(&mut self, key: &K) {
        self.wake_entries((key.clone(), 0)..(key.clone(), u64::MAX));
    }

    /// Wakes the requests that watch one of `keys`.
    pub(crate) fn wake_range(&mut self, keys: Range<K>) {
        self.wake_entries((keys.start, 0)..(keys.end, 0));
    }

    pub(crate) fn wake_all(&mut self) {
        self.woken.extend(self.waiters.keys());
    }

    /// Removes the requests that were woken or have timed out, and returns them with their IDs, oldest first.
    pub(crate) fn take_due(&mut self, now: Time) -> Vec<(u64, Waiter<K, T>)> {
        if self.woken.is_empty() && self.deadline().is_none_or(|at| now < at) {
            return Vec::new();
        }

        self.woken.extend(self.by_deadline.range(..=(now, u64::MAX)).map(|(_, id)| *id));
        let mut due = Vec::new();
        for id in std::mem::take(&mut self.woken) {
            due.push((id, self.take(id)));
        }
        due
    }

    /// Drops the requests of a closed connection.
    pub(crate) fn cancel(&mut self, conn: ConnId) {
        while let Some(&(_, id)) = self.by_conn.range((conn, 0)..=(conn, u64::MAX)).next() {
            self.take(id);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waiters.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        self.by_deadline.first().map(|(at, _)| *at)
    }

    fn wake_entries(&mut self, entries: Range<(K, u64)>) {
        self.woken.extend(self.by_key.range(entries).map(|(_, id)| *id));
    }

    fn take(&mut self, id: u64) -> Waiter<K, T> {
        let waiter = self.waiters.remove(&id).expect("the indexes list only waiting requests");
        for key in &waiter.keys {
            self.by_key.remove(&(key.clone(), id));
        }
        self.by_deadline.remove(&(waiter.deadline, id));
        self.by_conn.remove(&(waiter.conn, id));
        self.woken.remove(&id);
        waiter
    }
}
