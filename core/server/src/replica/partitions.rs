//! This broker's replicas, keyed by topic and partition. Checked builds count accesses, so that tests can detect work
//! that wrongly grows with the number of partitions.

use std::{
    cell::Cell,
    ops::{Index, RangeBounds},
};

use lab_common::{
    checked::IS_CHECKED,
    sorted::{SortedMap, SortedSet},
    work,
};

use super::{PartitionKey, manager::ReplicaManager, partition::Partition};

#[derive(Clone, Debug, Default)]
pub struct Partitions {
    all: SortedMap<PartitionKey, Partition>,
    /// The replicas whose next mutable access moves them to `accessed`. No change can bypass that.
    watched: SortedSet<PartitionKey>,
    accessed: Vec<PartitionKey>,
}

impl Partitions {
    pub(crate) fn get(&self, key: &PartitionKey) -> Option<&Partition> {
        count_access();
        self.all.get(key)
    }

    pub(crate) fn get_mut(&mut self, key: &PartitionKey) -> Option<&mut Partition> {
        count_access();
        self.note_access(*key);
        self.all.get_mut(key)
    }

    pub(crate) fn contains_key(&self, key: &PartitionKey) -> bool {
        count_access();
        self.all.contains_key(key)
    }

    pub(crate) fn insert(&mut self, key: PartitionKey, partition: Partition) {
        self.note_access(key);
        self.all.insert(key, partition);
    }

    pub(crate) fn remove(&mut self, key: &PartitionKey) -> Option<Partition> {
        count_access();
        self.note_access(*key);
        self.all.remove(key)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &PartitionKey> {
        self.all.keys().inspect(|_| count_access())
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &Partition> {
        self.all.values().inspect(|_| count_access())
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.accessed.extend(std::mem::take(&mut self.watched));
        self.all.values_mut().inspect(|_| count_access())
    }

    pub(crate) fn range(
        &self,
        range: impl RangeBounds<PartitionKey>,
    ) -> impl Iterator<Item = (&PartitionKey, &Partition)> {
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

thread_local! {
    static ACCESSES: Cell<u64> = const { Cell::new(0) };
}

#[inline(always)]
pub(crate) fn count_access() {
    if IS_CHECKED {
        ACCESSES.set(ACCESSES.get() + 1);
    }
}

/// Returns how many times this thread has accessed a partition. Tests use it to detect work that grows with the number
/// of partitions.
pub fn access_count() -> u64 {
    ACCESSES.get()
}

/// Runs `check` only in a checked build, and without increasing `access_count`.
#[inline(always)]
pub(crate) fn uncounted(check: impl FnOnce()) {
    work::debug_check(|| {
        let before = access_count();
        check();
        ACCESSES.set(before);
    });
}
