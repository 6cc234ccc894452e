//! The partitions of one fetch session: their response order, the state last sent for each, and which are idle
//! (`FetchSession`).
//!
//! A partition is idle when its fetcher has all of its data and its current offsets, so reading it again finds nothing
//! until it changes. Kafka reads every partition of a session on every fetch; with ten thousand partitions, that is
//! most of an idle broker's work.

use std::sync::Arc;

use lab_common::{
    bug,
    id::{NodeId, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::fetch::PartitionData;
use lab_runtime::machine::Time;

use super::{AuthorizedFor, Requester};
use crate::replica::{PartitionKey, fetch::PlannedPartition};

/// Identifies a partition within a fetch session: (topic id, topic name, partition index). The name is empty if topics
/// are fetched by id, and the id is zero if they are fetched by name.
type CacheKey = (Uuid, Arc<str>, i32);

#[derive(Clone, Debug)]
pub(super) struct Session {
    pub(super) next_epoch: i32,
    pub(super) by_id: bool,
    pub(super) last_used: Time,
    /// The time under which `Sessions::by_use` lists the session.
    pub(super) listed_at: Time,
    asker: Requester,
    /// The state for which the idle partitions were authorized, if the broker has an authorizer.
    authorized_for: Option<AuthorizedFor>,
    /// The session's partitions, keyed by a counter that gives their order in the response. A partition that returned
    /// data moves to the end, so that other partitions are read first in the next fetch.
    order: SortedMap<u64, Cached>,
    index: SortedMap<CacheKey, u64>,
    last_order: u64,
    /// The partitions that the next fetch must read, as keys of `order`. The client has caught up on the others, so
    /// they are skipped until they change.
    awake: SortedSet<u64>,
    resting: SortedMap<PartitionKey, u64>,
}

#[derive(Clone, Debug)]
struct Cached {
    planned: PlannedPartition,
    /// The high watermark last sent to the client for this partition, or -1 to force the partition into the next
    /// response.
    high_watermark: i64,
    log_start_offset: i64,
}

impl Session {
    pub(super) fn new(by_id: bool, asker: Requester, now: Time) -> Self {
        Self {
            next_epoch: 1,
            by_id,
            last_used: now,
            listed_at: now,
            asker,
            authorized_for: None,
            order: SortedMap::new(),
            index: SortedMap::new(),
            last_order: 0,
            awake: SortedSet::new(),
            resting: SortedMap::new(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.order.is_empty()
    }

    pub(super) fn follower(&self) -> Option<NodeId> {
        self.asker.replica.map(|replica| replica.id)
    }

    /// Returns the key under which this fetch session stores the partition. The topic name is left empty if the session
    /// fetches by topic id.
    fn key(&self, planned: &PlannedPartition) -> CacheKey {
        let name = if self.by_id { Arc::from("") } else { Arc::clone(&planned.topic) };
        (planned.topic_id, name, planned.index)
    }

    /// Adds a partition to the fetch session, or updates its fetch position, so that the next fetch reads it. Returns
    /// the partition's key only if the session had been skipping it as idle.
    pub(super) fn put(&mut self, planned: PlannedPartition) -> Option<PartitionKey> {
        let key = self.key(&planned);
        if let Some(&order) = self.index.get(&key)
            && let Some(cached) = self.order.get_mut(&order)
        {
            // Keep the name that the id first resolved to, to detect that the name now belongs to another topic.
            let topic = Arc::clone(&cached.planned.topic);
            let before = std::mem::replace(&mut cached.planned, PlannedPartition { topic, order, ..planned });
            // A fetcher discards responses for the previous leader epoch, so send the state again.
            if before.current_leader_epoch != cached.planned.current_leader_epoch {
                cached.high_watermark = -1;
            }
            let key = before.key.ok()?;
            return self.wake(key).map(|_| key);
        }
        self.last_order += 1;
        let order = self.last_order;
        self.index.insert(key, order);
        let planned = PlannedPartition { order, ..planned };
        self.order.insert(order, Cached { planned, high_watermark: -1, log_start_offset: -1 });
        self.awake.insert(order);
        None
    }

    /// Removes a partition from the fetch session. Returns its key if the session had been skipping it as idle, and
    /// `None` otherwise.
    pub(super) fn remove(&mut self, topic_id: Uuid, name: &Arc<str>, index: i32) -> Option<PartitionKey> {
        let order = self.index.remove(&(topic_id, Arc::clone(name), index))?;
        let key = self.order.remove(&order)?.planned.key.ok();
        self.awake.remove(&order);
        let key = key?;
        let was_idle = self.resting.remove(&key).is_some();
        was_idle.then_some(key)
    }

    /// Returns the partitions that this fetch must read, in response order. Idle partitions, which are unchanged and
    /// fully read, are left out. Before a partition is returned, `resolve` is called on it to look up its topic in the
    /// current metadata.
    pub(super) fn awake(&mut self, mut resolve: impl FnMut(&mut PlannedPartition)) -> Vec<PlannedPartition> {
        let mut awake = Vec::new();
        for place in &self.awake {
            let Some(cached) = self.order.get_mut(place) else { continue };
            resolve(&mut cached.planned);
            awake.push(cached.planned.clone());
        }
        awake
    }

    /// Makes the session read partition `key` again, because it may have changed. Returns its fetch parameters if the
    /// session had been skipping it as idle, and `None` otherwise.
    pub(super) fn wake(&mut self, key: PartitionKey) -> Option<&PlannedPartition> {
        let order = self.resting.remove(&key)?;
        self.awake.insert(order);
        self.order.get(&order).map(|cached| &cached.planned)
    }

    /// Records the sender and API version (`asker`) of the session's latest Fetch request. If either has changed,
    /// reactivates the session's idle partitions and returns them. The new sender or version may be able to read
    /// records that the old one could not.
    pub(super) fn wake_for(&mut self, asker: Requester) -> Vec<PartitionKey> {
        if self.asker == asker {
            return Vec::new();
        }
        self.asker = asker;
        self.wake_all()
    }

    /// Reactivates and returns the idle partitions, unless they were authorized for `current`.
    pub(super) fn reauthorize(&mut self, current: AuthorizedFor) -> Vec<PartitionKey> {
        if self.authorized_for == Some(current) {
            return Vec::new();
        }
        self.authorized_for = Some(current);
        self.wake_all()
    }

    fn wake_all(&mut self) -> Vec<PartitionKey> {
        let rested = std::mem::take(&mut self.resting);
        self.awake.extend(rested.values());
        rested.into_keys().collect()
    }

    /// Marks a partition as idle, so that fetches skip it until it changes. Returns false if it was already idle or is
    /// not in the session.
    pub(super) fn mark_idle(&mut self, planned: &PlannedPartition, key: PartitionKey) -> bool {
        let Some(&order) = self.index.get(&self.key(planned)) else { return false };
        let was_awake = self.awake.remove(&order);
        if !was_awake {
            return false;
        }
        self.resting.insert(key, order).is_none()
    }

    pub(super) fn idle_keys(&self) -> impl Iterator<Item = PartitionKey> {
        self.resting.keys().copied()
    }

    pub(super) fn was_sent(&self, planned: &PlannedPartition, data: &PartitionData) -> bool {
        let cached = self.index.get(&self.key(planned)).and_then(|order| self.order.get(order));
        let reported = cached.map(|cached| (cached.high_watermark, cached.log_start_offset));
        reported == Some((data.high_watermark, data.log_start_offset))
    }

    pub(super) fn idle_partitions(&self) -> impl Iterator<Item = &PlannedPartition> {
        self.resting.values().map(|order| &self.order[order].planned)
    }

    pub(super) fn partitions(&self) -> impl Iterator<Item = &PlannedPartition> {
        self.order.values().map(|cached| &cached.planned)
    }

    /// Returns whether an incremental fetch response must include the partition `planned`, which it must if there are
    /// records, an error, a diverging epoch or changed offsets
    /// (`FetchSession.CachedPartition.maybeUpdateResponseData`). `data` is the partition's response entry, and `bytes`
    /// is the size of its records.
    ///
    /// Also saves the offsets from `data`, to detect changes at the next fetch.
    pub(super) fn maybe_update_response_data(
        &mut self,
        planned: &PlannedPartition,
        data: &PartitionData,
        bytes: usize,
    ) -> bool {
        let key = self.key(planned);
        let Some(order) = self.index.get_mut(&key) else { return true };
        let Some(cached) = self.order.get_mut(order) else { return true };
        let moved = cached.high_watermark != data.high_watermark;
        bug!(HighWatermarkUntold => moved = false);
        let changed = moved || cached.log_start_offset != data.log_start_offset;
        let urgent = data.error_code != 0 || data.diverging_epoch.epoch >= 0;
        cached.high_watermark = if urgent { -1 } else { data.high_watermark };
        cached.log_start_offset = data.log_start_offset;
        if bytes > 0 {
            self.last_order += 1;
            let mut cached = self.order.remove(order).expect("it was just found");
            self.awake.remove(order);
            *order = self.last_order;
            cached.planned.order = self.last_order;
            self.awake.insert(self.last_order);
            self.order.insert(self.last_order, cached);
        }
        changed || urgent || bytes > 0
    }
}
