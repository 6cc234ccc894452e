//! The table of the share-partitions that this broker leads. Mutable access makes a share-partition active until the
//! end of the next poll. The broker visits only the active ones, and finds the others by their timers and replicas.

use lab_common::{
    checked_assert,
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::machine::Time;

use super::dead_letters::Job;
use crate::{
    replica::{PartitionKey, manager::ReplicaManager},
    share::{ShareKey, partition::SharePartition},
};

#[derive(Clone, Debug)]
pub(super) struct Slot {
    pub leader_epoch: i32,
    /// The persister's job for the latest read or write. The results of other jobs are for a dropped predecessor.
    pub job: u64,
    /// The job that read the state.
    pub load: u64,
    /// `None` while the state is being read.
    pub loaded: Option<SharePartition>,
    pub dead_letters: Option<Job>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Slots {
    by_group: SortedMap<String, SortedMap<PartitionKey, Slot>>,
    /// The groups that have a share-partition on each replica.
    by_replica: SortedMap<PartitionKey, SortedSet<String>>,
    /// The share-partitions that may have work to do, or have just been removed.
    active: SortedSet<ShareKey>,
    /// The deadlines of the share-partitions that are not active.
    timers: SortedSet<(Time, ShareKey)>,
    /// The share-partitions whose state or replica may have changed since their waiting fetches were tried.
    changed: SortedSet<ShareKey>,
    /// The replicas that may have changed since their leadership was checked.
    unchecked: SortedSet<PartitionKey>,
}

impl Slot {
    /// Returns the time of the next lock expiry or attempt to write dead letters.
    fn deadline(&self) -> Option<Time> {
        let expiry = self.loaded.as_ref().and_then(SharePartition::next_expiry);
        expiry.into_iter().chain(self.dead_letters.as_ref().and_then(|job| job.due)).min()
    }
}

impl Slots {
    pub(super) fn is_empty(&self) -> bool {
        self.by_group.is_empty()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, PartitionKey, &Slot)> {
        self.by_group
            .iter()
            .flat_map(|(group, slots)| slots.iter().map(move |(key, slot)| (group.as_str(), *key, slot)))
    }

    pub(super) fn of_group(&self, group: &str) -> impl Iterator<Item = (&PartitionKey, &Slot)> {
        self.by_group.get(group).into_iter().flatten()
    }

    pub(super) fn get(&self, group: &str, key: PartitionKey) -> Option<&Slot> {
        self.by_group.get(group)?.get(&key)
    }

    /// Returns a share-partition for a change, and makes it active.
    pub(super) fn get_mut(&mut self, group: &str, key: PartitionKey) -> Option<&mut Slot> {
        let slot = self.by_group.get_mut(group)?.get_mut(&key)?;
        let share = ShareKey { group: group.to_owned(), partition: key };
        let was_inactive = self.active.insert(share.clone());
        if was_inactive && let Some(at) = slot.deadline() {
            let had_timer = self.timers.remove(&(at, share.clone()));
            checked_assert!(had_timer, "{share:?} has changed without becoming active");
        }
        self.changed.insert(share);
        Some(slot)
    }

    /// Adds a share-partition whose state the persister's `job` reads. The caller must watch its replica.
    pub(super) fn insert(&mut self, group: &str, key: PartitionKey, leader_epoch: i32, job: u64) {
        let slot = Slot { leader_epoch, job, load: job, loaded: None, dead_letters: None };
        self.by_group.entry(group.to_owned()).or_default().insert(key, slot);
        self.by_replica.entry(key).or_default().insert(group.to_owned());
    }

    pub(super) fn remove(&mut self, group: &str, key: PartitionKey) -> Option<Slot> {
        // This also cancels the timer.
        self.get_mut(group, key)?;

        let groups = self.by_replica.get_mut(&key).expect("each share-partition is listed by its replica");
        groups.remove(group);
        if groups.is_empty() {
            self.by_replica.remove(&key);
            self.unchecked.remove(&key);
        }
        self.by_group.get_mut(group)?.remove(&key)
    }

    pub(crate) fn remove_group(&mut self, group: &str) {
        let keys: Vec<PartitionKey> = self.of_group(group).map(|(key, _)| *key).collect();
        for key in keys {
            self.remove(group, key);
        }
        self.by_group.remove(group);
    }

    pub(crate) fn has_active(&self) -> bool {
        !self.active.is_empty()
    }

    /// Returns the keys of the active share-partitions, including those that have been removed.
    pub(super) fn active(&self) -> impl Iterator<Item = &ShareKey> {
        self.active.iter()
    }

    /// Visits the active share-partitions in order. `visit` must not change which records are available.
    pub(crate) fn visit_active(&mut self, mut visit: impl FnMut(&ShareKey, &mut Slot)) {
        for share in &self.active {
            if let Some(slot) = self.by_group.get_mut(&share.group).and_then(|slots| slots.get_mut(&share.partition)) {
                visit(share, slot);
            }
        }
    }

    pub(crate) fn activate_due(&mut self, now: Time) {
        while self.timers.first().is_some_and(|(at, _)| *at <= now) {
            let (_, share) = self.timers.pop_first().expect("it was just found");
            self.active.insert(share);
        }
    }

    /// Leaves the active share-partitions to their timers. Their writes and dead letters must have been started.
    pub(crate) fn deactivate(&mut self) {
        while let Some(share) = self.active.pop_first() {
            if let Some(at) = self.get(&share.group, share.partition).and_then(Slot::deadline) {
                self.timers.insert((at, share));
            }
        }
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        let active = self.active().filter_map(|share| self.get(&share.group, share.partition)?.deadline());
        active.chain(self.timers.first().map(|(at, _)| *at)).min()
    }

    /// Returns the share-partitions whose state or replica may have changed since the last call.
    pub(crate) fn take_changed(&mut self, replicas: &mut ReplicaManager) -> SortedSet<ShareKey> {
        self.note_replica_changes(replicas);
        std::mem::take(&mut self.changed)
    }

    /// Returns the share-partitions whose replica may have changed since the last call.
    pub(crate) fn take_unchecked(&mut self, replicas: &mut ReplicaManager) -> SortedSet<ShareKey> {
        self.note_replica_changes(replicas);
        let mut shares = SortedSet::new();
        while let Some(partition) = self.unchecked.pop_first() {
            for group in &self.by_replica[&partition] {
                shares.insert(ShareKey { group: group.clone(), partition });
            }
        }
        shares
    }

    fn note_replica_changes(&mut self, replicas: &mut ReplicaManager) {
        while let Some(partition) = replicas.next_watched_change() {
            let Some(groups) = self.by_replica.get(&partition) else { continue };
            for group in groups {
                self.changed.insert(ShareKey { group: group.clone(), partition });
            }
            self.unchecked.insert(partition);
            replicas.watch(partition);
        }
    }
}
