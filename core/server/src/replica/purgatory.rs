//! Delayed requests: acks=all produces wait for the high watermark, fetches for data, and record deletions for the
//! other replicas (`DelayedProduce`, `DelayedFetch`, `DelayedDeleteRecords`).
//!
//! Each request is stored once, and the caller that removes it sends the response. A request therefore gets exactly one
//! response, or none if its connection closes first.
//!
//! This file only stores the requests. They are completed in `produce.rs` (`try_complete_produces`), `fetch.rs`
//! (`fetch_is_ready`) and `delete_records.rs` (`try_complete_deletions`), which `complete_delayed_requests` in
//! `manager.rs` calls when a partition changes.

use lab_common::{
    checked_assert,
    id::{ConnId, Token, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{delete_records::DeleteRecordsResponse, produce::ProduceResponse};
use lab_runtime::{machine::Time, reply::Reply};

use super::{
    PartitionKey,
    fetch::{FetchPlan, PlannedPartition},
};

/// An acks=all produce whose records are in the leader's log and not yet on every in-sync replica.
#[derive(Clone, Debug)]
pub(crate) struct ParkedProduce {
    pub reply: Reply,
    pub deadline: Time,
    pub version: i16,
    /// The Produce response to send, already filled in except for the partitions in `waiting`.
    pub response: ProduceResponse,
    pub waiting: Vec<WaitingPartition>,
}

/// A partition whose replication a delayed Produce request is waiting for. `topic_index` and `partition_index` locate
/// the partition's entry in the response.
#[derive(Clone, Debug)]
pub(crate) struct WaitingPartition {
    pub key: PartitionKey,
    pub name: TopicPartition,
    /// The offset that the partition's high watermark must reach.
    pub required_offset: i64,
    pub topic_index: usize,
    pub partition_index: usize,
}

/// A Fetch request that is delayed until enough records are available or `deadline` passes.
#[derive(Clone, Debug)]
pub(crate) struct ParkedFetch {
    pub reply: Reply,
    pub deadline: Time,
    pub plan: FetchPlan,
}

/// A DeleteRecords request that is waiting for every live replica to advance its log start offset.
#[derive(Clone, Debug)]
pub(crate) struct ParkedDeletion {
    pub reply: Reply,
    pub deadline: Time,
    /// The response being built. The results of the partitions in `waiting` are not final yet.
    pub response: DeleteRecordsResponse,
    pub waiting: Vec<WaitingDeletion>,
}

/// A partition whose replicas a delayed DeleteRecords request is waiting for. `topic_index` and `partition_index`
/// locate the partition's entry in the response.
#[derive(Clone, Debug)]
pub(crate) struct WaitingDeletion {
    pub key: PartitionKey,
    /// The log start offset that every live replica must reach.
    pub required_offset: i64,
    pub topic_index: usize,
    pub partition_index: usize,
}

/// A delayed request that has timed out.
#[derive(Clone, Debug)]
pub(crate) enum Expired {
    Produce(ParkedProduce),
    Fetch(ParkedFetch),
    Deletion(ParkedDeletion),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Purgatory {
    last_id: u64,
    produces: SortedMap<u64, ParkedProduce>,
    fetches: SortedMap<u64, ParkedFetch>,
    deletions: SortedMap<u64, ParkedDeletion>,
    /// The delayed DeleteRecords requests, as (partition that it waits for, request id).
    until_deleted: SortedSet<(PartitionKey, u64)>,
    /// The delayed fetches that read from remote storage, as (read that it waits for, request id).
    until_remote_read: SortedSet<(Token, u64)>,
    /// The ids of the remote fetches that have not been checked yet. Such a fetch may have no read in progress.
    unchecked_remote: SortedSet<u64>,
    deadlines: SortedSet<(Time, u64)>,
    by_conn: SortedMap<ConnId, u64>,
    /// The delayed Produce requests, sorted by (partition, required high watermark, request id). The order makes it
    /// cheap to find those that a new high watermark completes.
    until_high_watermark: SortedSet<(PartitionKey, i64, u64)>,
    /// Finds the delayed fetches to check when a partition changes. The key is (partition, id of the delayed fetch),
    /// and the value is the partition's index within that fetch.
    until_data: SortedMap<(PartitionKey, u64), usize>,
    /// The request id of each fetch session's delayed fetch, by session id. When a partition that the session was
    /// skipping changes, it is added to that fetch.
    by_session: SortedMap<i32, u64>,
}

impl Purgatory {
    pub(crate) fn park_produce(&mut self, parked: ParkedProduce) {
        let id = self.admit(parked.reply.conn, parked.deadline);
        for w in &parked.waiting {
            self.until_high_watermark.insert((w.key, w.required_offset, id));
        }
        self.produces.insert(id, parked);
    }

    pub(crate) fn park_fetch(&mut self, parked: ParkedFetch) {
        let id = self.admit(parked.reply.conn, parked.deadline);
        self.until_data.extend(parked.plan.keys().map(|(key, at)| ((key, id), at)));
        if parked.plan.session.incremental {
            self.by_session.insert(parked.plan.session.id, id);
        }
        if let Some(reads) = &parked.plan.remote_reads {
            self.until_remote_read.extend(reads.iter().map(|token| (*token, id)));
            self.unchecked_remote.insert(id);
        }
        self.fetches.insert(id, parked);
    }

    /// Adds the partition `planned` to the delayed fetch of the fetch session with id `session`. Does nothing if that
    /// session has no delayed fetch.
    pub(crate) fn join(&mut self, session: i32, planned: PlannedPartition) {
        if let Some((id, parked)) = self.by_session.get(&session).and_then(|id| Some((*id, self.fetches.get_mut(id)?)))
            && let Ok(key) = planned.key
        {
            self.until_data.insert((key, id), parked.plan.partitions.len());
            parked.plan.partitions.push(planned);
        }
    }

    pub(crate) fn park_deletion(&mut self, parked: ParkedDeletion) {
        let id = self.admit(parked.reply.conn, parked.deadline);
        self.until_deleted.extend(parked.waiting.iter().map(|waiting| (waiting.key, id)));
        self.deletions.insert(id, parked);
    }

    fn admit(&mut self, conn: ConnId, deadline: Time) -> u64 {
        self.last_id += 1;
        self.deadlines.insert((deadline, self.last_id));
        let before = self.by_conn.insert(conn, self.last_id);
        checked_assert!(before.is_none(), "a connection has one request at a time");
        self.last_id
    }

    /// Returns the ids of the delayed Produce requests whose records in partition `key` are now below `high_watermark`.
    /// Each id is returned only once, so the caller must call `decide` for each to end its wait on this partition.
    pub(crate) fn reached(&mut self, key: PartitionKey, high_watermark: i64) -> Vec<u64> {
        let mut reached = Vec::new();
        while let Some(&(k, required, id)) = self.until_high_watermark.range((key, i64::MIN, 0)..).next() {
            if k != key || required > high_watermark {
                break;
            }
            self.until_high_watermark.remove(&(k, required, id));
            reached.push(id);
        }
        reached
    }

    /// Whether any delayed Produce request is waiting for the high watermark of partition `key` to advance.
    pub(crate) fn has_produces(&self, key: PartitionKey) -> bool {
        self.until_high_watermark.range((key, i64::MIN, 0)..).next().is_some_and(|&(k, ..)| k == key)
    }

    /// Ends the wait of the delayed Produce request `id` on partition `key`, if the awaited offset is at most `up_to`.
    /// `decide` then writes that partition's result into the response.
    ///
    /// Removes and returns the request if it has nothing left to wait for.
    pub(crate) fn decide(
        &mut self,
        id: u64,
        key: PartitionKey,
        up_to: i64,
        mut decide: impl FnMut(&WaitingPartition, i16, &mut ProduceResponse),
    ) -> Option<ParkedProduce> {
        let parked = self.produces.get_mut(&id)?;
        let ParkedProduce { waiting, response, version, .. } = parked;
        waiting.retain(|w| {
            let decided = w.key == key && w.required_offset <= up_to;
            if decided {
                decide(w, *version, response);
            }
            !decided
        });
        if waiting.is_empty() { self.take_produce(id) } else { None }
    }

    pub(crate) fn has_deletions(&self) -> bool {
        !self.deletions.is_empty()
    }

    /// Returns the ids of the delayed DeleteRecords requests that wait for partition `key`, oldest first.
    pub(super) fn waiting_for_deletion(&self, key: PartitionKey) -> Vec<u64> {
        self.until_deleted.range((key, 0)..=(key, u64::MAX)).map(|(_, id)| *id).collect()
    }

    /// Removes and returns those of the delayed DeleteRecords requests `ids` that no longer wait for any partition.
    ///
    /// `decide` is called for each partition that a request is still waiting for. If that partition's wait is over,
    /// `decide` must write its result into the response and return true.
    pub(super) fn decide_deletions(
        &mut self,
        ids: Vec<u64>,
        mut decide: impl FnMut(&WaitingDeletion, &mut DeleteRecordsResponse) -> bool,
    ) -> Vec<ParkedDeletion> {
        let mut done = Vec::new();
        for id in ids {
            let ParkedDeletion { waiting, response, .. } = self.deletions.get_mut(&id).expect("it was just listed");
            let decided: Vec<_> = waiting.extract_if(.., |it| decide(it, response)).collect();
            for WaitingDeletion { key, .. } in decided {
                if !waiting.iter().any(|other| other.key == key) {
                    self.until_deleted.remove(&(key, id));
                }
            }
            if waiting.is_empty() {
                done.extend(self.take_deletion(id));
            }
        }
        done
    }

    fn take_deletion(&mut self, id: u64) -> Option<ParkedDeletion> {
        let parked = self.deletions.remove(&id)?;
        for waiting in &parked.waiting {
            self.until_deleted.remove(&(waiting.key, id));
        }
        self.deadlines.remove(&(parked.deadline, id));
        self.by_conn.remove(&parked.reply.conn);
        Some(parked)
    }

    /// Returns the delayed fetches that wait on partition `key`, oldest first. Each is given as (request id, position
    /// of the partition in that fetch's partition list).
    pub(crate) fn waiting_for_data(&self, key: PartitionKey) -> Vec<(u64, usize)> {
        self.until_data.range((key, 0)..=(key, u64::MAX)).map(|(&(_, id), &at)| (id, at)).collect()
    }

    pub(crate) fn fetch(&self, id: u64) -> Option<&ParkedFetch> {
        self.fetches.get(&id)
    }

    /// Checks the remote fetches that are new or wait for one of the `ended` reads. Returns the ids of those that are
    /// settled, oldest first.
    pub(super) fn check_remote_fetches(
        &mut self,
        ended: &[Token],
        is_settled: &dyn Fn(&FetchPlan) -> bool,
    ) -> Vec<u64> {
        let mut ids = std::mem::take(&mut self.unchecked_remote);
        for &token in ended {
            ids.extend(self.until_remote_read.range((token, 0)..=(token, u64::MAX)).map(|(_, id)| *id));
        }
        ids.into_iter().filter(|id| is_settled(&self.fetches[id].plan)).collect()
    }

    pub(super) fn take_fetch_of(&mut self, conn: ConnId) -> Option<ParkedFetch> {
        self.take_fetch(*self.by_conn.get(&conn)?)
    }

    pub(crate) fn take_fetch(&mut self, id: u64) -> Option<ParkedFetch> {
        let parked = self.fetches.remove(&id)?;
        if let Some(reads) = &parked.plan.remote_reads {
            for token in reads {
                self.until_remote_read.remove(&(*token, id));
            }
            self.unchecked_remote.remove(&id);
        }
        self.deadlines.remove(&(parked.deadline, id));
        self.by_conn.remove(&parked.reply.conn);
        for (key, _) in parked.plan.keys() {
            self.until_data.remove(&(key, id));
        }
        if self.by_session.get(&parked.plan.session.id) == Some(&id) {
            self.by_session.remove(&parked.plan.session.id);
        }
        Some(parked)
    }

    fn take_produce(&mut self, id: u64) -> Option<ParkedProduce> {
        let parked = self.produces.remove(&id)?;
        self.deadlines.remove(&(parked.deadline, id));
        self.by_conn.remove(&parked.reply.conn);
        for w in &parked.waiting {
            self.until_high_watermark.remove(&(w.key, w.required_offset, id));
        }
        Some(parked)
    }

    /// Drops the delayed request of the closed connection `conn`, without a response. Records that a delayed Produce
    /// request has already appended stay in the log.
    pub(crate) fn cancel(&mut self, conn: ConnId) {
        if let Some(&id) = self.by_conn.get(&conn) {
            self.take_fetch(id);
            self.take_produce(id);
            self.take_deletion(id);
        }
    }

    /// Removes and returns one request whose deadline has passed.
    pub(crate) fn expire(&mut self, now: Time) -> Option<Expired> {
        let &(deadline, id) = self.deadlines.first()?;
        if deadline > now {
            return None;
        }
        if let Some(parked) = self.take_produce(id) {
            return Some(Expired::Produce(parked));
        }
        if let Some(parked) = self.take_fetch(id) {
            return Some(Expired::Fetch(parked));
        }
        self.take_deletion(id).map(Expired::Deletion)
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        self.deadlines.first().map(|&(deadline, _)| deadline)
    }

    pub(crate) fn produces(&self) -> impl Iterator<Item = &ParkedProduce> {
        self.produces.values()
    }

    pub(crate) fn deletions(&self) -> impl Iterator<Item = &ParkedDeletion> {
        self.deletions.values()
    }

    pub(crate) fn fetches(&self) -> impl Iterator<Item = &ParkedFetch> {
        self.fetches.values()
    }
}
