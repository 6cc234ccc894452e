//! This broker's replicas, keyed by topic and partition. Debug builds count accesses, so that tests can detect work
//! that wrongly grows with the number of partitions.

use std::ops::{Index, RangeBounds};

use lab_common::sorted::{SortedMap, SortedSet};

use super::{PartitionKey, manager::ReplicaManager, partition::Partition};

#[derive(Clone, Debug, Default)]
pub struct Partitions {
    all: SortedMap<PartitionKey, Partition>,
    /// The replicas whose next mutable access moves them to `accessed`. No change can bypass that.
    watched: SortedSet<PartitionKey>,
    accessed: Vec<PartitionKey>,
}

impl Partitions {
    pub fn get(&self, key: &PartitionKey) -> Option<&Partition> {
        count_access();
        self.all.get(key)
    }

    pub fn get_mut(&mut self, key: &PartitionKey) -> Option<&mut Partition> {
        count_access();
        self.note_access(*key);
        self.all.get_mut(key)
    }

    pub fn contains_key(&self, key: &PartitionKey) -> bool {
        count_access();
        self.all.contains_key(key)
    }

    pub fn insert(&mut self, key: PartitionKey, partition: Partition) {
        self.note_access(key);
        self.all.insert(key, partition);
    }

    pub fn remove(&mut self, key: &PartitionKey) -> Option<Partition> {
        count_access();
        self.note_access(*key);
        self.all.remove(key)
    }

    pub fn keys(&self) -> impl Iterator<Item = &PartitionKey> {
        self.all.keys().inspect(|_| count_access())
    }

    pub fn values(&self) -> impl Iterator<Item = &Partition> {
        self.all.values().inspect(|_| count_access())
    }

    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.accessed.extend(std::mem::take(&mut self.watched));
        self.all.values_mut().inspect(|_| count_access())
    }

    pub fn range(&self, range: impl RangeBounds<PartitionKey>) -> impl Iterator<Item = (&PartitionKey, &Partition)> {
        self.all.range(range).inspect(|_| count_access())
    }

    fn note_access(&mut self, key: PartitionKey) {
        if self.watched.is_empty() {
            return;
        }
        let was_watched = self.watched.remove(&key);
        if was_watched {
            self.accessed.push(key);
        }
    }
}

impl ReplicaManager {
    /// Has [`Self::next_watched_change`] report the replica `key` once, when it may have changed.
    pub(crate) fn watch(&mut self, key: PartitionKey) {
        self.partitions.watched.insert(key);
    }

    pub(crate) fn next_watched_change(&mut self) -> Option<PartitionKey> {
        self.partitions.accessed.pop()
    }
}

impl Index<&PartitionKey> for Partitions {
    type Output = Partition;

    fn index(&self, key: &PartitionKey) -> &Partition {
        count_access();
        &self.all[key]
    }
}

#[cfg(not(debug_assertions))]
fn count_access() {}

#[cfg(debug_assertions)]
pub use counting::{access_count, count_access, uncounted};

#[cfg(debug_assertions)]
mod counting {
    use std::cell::Cell;

    thread_local! {
        static ACCESSES: Cell<u64> = const { Cell::new(0) };
    }

    pub fn count_access() {
        ACCESSES.set(ACCESSES.get() + 1);
    }

    /// Returns how many times this thread has accessed a partition. Tests use it to detect work that grows with the
    /// number of partitions.
    pub fn access_count() -> u64 {
        ACCESSES.get()
    }

    /// Runs `check` without increasing `access_count`, so that debug assertions do not distort the tests that count
    /// partition accesses.
    pub fn uncounted(check: impl FnOnce()) {
        let before = access_count();
        lab_common::work::debug_check(check);
        ACCESSES.set(before);
    }
}
