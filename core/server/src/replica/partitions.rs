//! This broker's replicas, keyed by topic and partition. Debug builds count accesses, so that tests can detect work
//! that wrongly grows with the number of partitions.

use std::ops::{Index, RangeBounds};

use lab_common::sorted::SortedMap;

use super::{PartitionKey, partition::Partition};

#[derive(Clone, Debug, Default)]
pub struct Partitions(SortedMap<PartitionKey, Partition>);

impl Partitions {
    pub fn get(&self, key: &PartitionKey) -> Option<&Partition> {
        count_access();
        self.0.get(key)
    }

    pub fn get_mut(&mut self, key: &PartitionKey) -> Option<&mut Partition> {
        count_access();
        self.0.get_mut(key)
    }

    pub fn contains_key(&self, key: &PartitionKey) -> bool {
        count_access();
        self.0.contains_key(key)
    }

    pub fn insert(&mut self, key: PartitionKey, partition: Partition) {
        self.0.insert(key, partition);
    }

    pub fn remove(&mut self, key: &PartitionKey) -> Option<Partition> {
        count_access();
        self.0.remove(key)
    }

    pub fn keys(&self) -> impl Iterator<Item = &PartitionKey> {
        self.0.keys().inspect(|_| count_access())
    }

    pub fn values(&self) -> impl Iterator<Item = &Partition> {
        self.0.values().inspect(|_| count_access())
    }

    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.0.values_mut().inspect(|_| count_access())
    }

    pub fn range(&self, range: impl RangeBounds<PartitionKey>) -> impl Iterator<Item = (&PartitionKey, &Partition)> {
        self.0.range(range).inspect(|_| count_access())
    }
}

impl Index<&PartitionKey> for Partitions {
    type Output = Partition;

    fn index(&self, key: &PartitionKey) -> &Partition {
        count_access();
        &self.0[key]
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
