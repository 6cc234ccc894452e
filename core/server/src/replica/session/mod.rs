//! Fetch sessions (KIP-227): the broker caches the partitions that a fetcher reads, so requests and responses carry
//! only changes.
//!
//! With hundreds of partitions, this reduces an empty fetch from kilobytes to a few bytes.

mod cache;

use std::sync::Arc;

use lab_common::{
    id::{NodeId, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    error::ErrorCode,
    fetch::{FetchPartition, FetchRequest, PartitionData},
};
use lab_runtime::machine::Time;

use self::cache::Session;
use super::{
    PartitionKey,
    fetch::{PlannedPartition, Replica},
};
use crate::metadata::image::MetadataImage;

/// The maximum number of fetch sessions that the broker caches (`max.incremental.fetch.session.cache.slots`).
const SLOTS: usize = 1000;
/// How long a fetch session must have been unused before a new session may evict it from a full cache
/// (`KafkaBroker.MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS`).
const EVICTION_MS: u64 = 120_000;
/// The fetch session epoch with which a client requests a new session.
const INITIAL_EPOCH: i32 = 0;
const FINAL_EPOCH: i32 = -1;
/// The first Fetch version that identifies topics by id.
const BY_ID_SINCE: i16 = 13;

/// Whether Apache Kafka would accept `session_id`. Kafka gives each shard of its session cache a range of ids, and
/// rejects ids outside them, such as `i32::MAX` (`FetchSessionCache.getCacheShard`). Kafka Lab has no shards, but
/// rejects the same ids.
pub(crate) fn has_shard(session_id: i32) -> bool {
    const SHARDS: i32 = 8;
    const RANGE: i32 = i32::MAX / SHARDS;
    (0..SHARDS).contains(&(session_id / RANGE))
}

/// The fetch session that a request belongs to, and whether its response is incremental.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SessionContext {
    /// The session id, or 0 if the fetch has no session.
    pub id: i32,
    /// Whether the response is incremental, and so omits the partitions that have nothing new to report.
    pub incremental: bool,
}

/// The sender and API version of a Fetch request. Together they determine which records the request may read.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Requester {
    /// The id and broker epoch of the follower that sent the request, or `None` if a consumer sent it.
    pub replica: Option<Replica>,
    pub version: i16,
}

/// The inputs of an authorization decision: the connection, which fixes the principal and host, and the ACLs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AuthorizedFor {
    pub conn: lab_common::id::ConnId,
    pub acls_version: u64,
}

#[derive(Clone, Debug)]
pub struct Sessions {
    rng: fastrand::Rng,
    sessions: SortedMap<i32, Session>,
    /// The sessions by the time of some earlier use. Only an eviction updates the times, so that a fetch need not.
    by_use: SortedSet<(Time, i32)>,
    /// The partitions that fetch sessions skip because the fetcher has caught up, as (partition, session id). When a
    /// partition changes, this finds the sessions that must read it again.
    resting: SortedSet<(PartitionKey, i32)>,
    /// Pending updates to the followers' last caught-up times, drained by `take_caught_up`. These times do not advance
    /// while a fetch session skips an idle partition, so an update is queued when the skipping ends.
    level: Vec<CaughtUp>,
}

/// A report to the leader that `follower` was still caught up on partition `key` at the time `until`. A fetch session
/// skips idle partitions, so their last caught-up time would otherwise stop advancing.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CaughtUp {
    pub key: PartitionKey,
    pub follower: NodeId,
    pub until: Time,
}

impl Sessions {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            rng: fastrand::Rng::with_seed(seed),
            sessions: SortedMap::new(),
            by_use: SortedSet::new(),
            resting: SortedSet::new(),
            level: Vec::new(),
        }
    }

    /// Creates, updates or closes the fetch session of `request` (Kafka: `FetchManager.newContext`). Returns the
    /// session to report in the response, and the partitions to read. An incremental fetch skips unchanged partitions
    /// that the fetcher has already read to the end.
    pub(crate) fn new_context(
        &mut self,
        request: FetchRequest,
        asker: Requester,
        image: &MetadataImage,
        now: Time,
    ) -> Result<(SessionContext, Vec<PlannedPartition>), ErrorCode> {
        let by_id = asker.version >= BY_ID_SINCE;
        let by_follower = asker.replica.is_some();
        let FetchRequest { session_id, session_epoch, topics, forgotten_topics_data: forgotten, .. } = request;
        // If a partition is listed twice, the last entry wins (`FetchRequest.fetchData`).
        let mut requested = Vec::<PlannedPartition>::new();
        let mut places = SortedMap::new();
        for topic in topics {
            let name: Arc<str> = topic.topic.into();
            for partition in topic.partitions {
                let planned = planned(&name, topic.topic_id, partition);
                let place =
                    *places.entry((Arc::clone(&name), topic.topic_id, planned.index)).or_insert(requested.len());
                let planned = PlannedPartition { order: place as u64, ..planned };
                match requested.get_mut(place) {
                    Some(before) => *before = planned,
                    None => requested.push(planned),
                }
            }
        }
        if matches!(session_epoch, INITIAL_EPOCH | FINAL_EPOCH) {
            self.close(session_id);
            requested.iter_mut().for_each(|p| resolve(p, by_id, image));
            let id = if session_epoch == INITIAL_EPOCH { self.create(&requested, asker, by_id, now) } else { 0 };
            return Ok((SessionContext { id, incremental: false }, erroneous_last(requested, by_follower)));
        }
        let session = self.sessions.get_mut(&session_id).ok_or(ErrorCode::FetchSessionIdNotFound)?;
        if session.next_epoch != session_epoch {
            return Err(ErrorCode::InvalidFetchSessionEpoch);
        }
        if session.by_id != by_id {
            return Err(ErrorCode::FetchSessionTopicIdError);
        }
        let follower = session.follower();
        let mut woken = Vec::new();
        for planned in requested {
            if let Some(key) = session.put(planned) {
                woken.push(key);
            }
        }
        for topic in forgotten {
            let name: Arc<str> = topic.topic.into();
            for index in topic.partitions {
                if let Some(key) = session.remove(topic.topic_id, &name, index) {
                    woken.push(key);
                }
            }
        }
        woken.extend(session.wake_for(asker));
        let until = std::mem::replace(&mut session.last_used, now);
        session.next_epoch = session_epoch.checked_add(1).unwrap_or(1);
        let awake = session.awake(|planned| resolve(planned, by_id, image));
        let is_empty = session.is_empty();
        woken.into_iter().for_each(|key| self.record_wake(key, session_id, follower, until));
        if is_empty {
            self.close(session_id);
            return Ok((SessionContext::default(), awake));
        }
        Ok((SessionContext { id: session_id, incremental: true }, erroneous_last(awake, by_follower)))
    }

    /// Makes the next fetch of session `id` read, and so authorize, its idle partitions, unless they were authorized
    /// for `current`. An idle partition would otherwise join a delayed fetch without any check when it gets records.
    pub(crate) fn reauthorize(&mut self, id: i32, current: AuthorizedFor) {
        let Some(session) = self.sessions.get_mut(&id) else { return };
        let follower = session.follower();
        let until = session.last_used;
        session.reauthorize(current).into_iter().for_each(|key| self.record_wake(key, id, follower, until));
    }

    /// Whether the Fetch response must include partition `planned`. A full response always does. An incremental one
    /// does only for records, an error, a diverging epoch or changed offsets.
    ///
    /// Also saves the offsets from the response entry `data` in the session, to detect changes next time. `bytes` is
    /// the size of the entry's records.
    pub(crate) fn must_respond(
        &mut self,
        context: &SessionContext,
        planned: &PlannedPartition,
        data: &PartitionData,
        bytes: usize,
    ) -> bool {
        let Some(session) = self.sessions.get_mut(&context.id) else { return true };
        session.maybe_update_response_data(planned, data, bytes) || !context.incremental
    }

    /// Marks a partition as idle in a fetch session, because the fetcher has caught up on it. Later fetches in the
    /// session skip the partition until [`Self::wake`] is called for it.
    pub(crate) fn mark_idle(&mut self, context: &SessionContext, planned: &PlannedPartition) {
        if let (Some(session), Ok(key)) = (self.sessions.get_mut(&context.id), planned.key)
            && session.mark_idle(planned, key)
        {
            self.resting.insert((key, context.id));
        }
    }

    /// Marks partition `key` as changed, so that the sessions that were skipping it as idle read it again. Returns each
    /// such session's id and its fetch parameters for the partition.
    pub(crate) fn wake(&mut self, key: PartitionKey) -> Vec<(i32, PlannedPartition)> {
        let ids: Vec<i32> = self.resting.range((key, i32::MIN)..=(key, i32::MAX)).map(|&(_, id)| id).collect();
        let mut woken = Vec::new();
        for id in ids {
            let Some(session) = self.sessions.get_mut(&id) else { continue };
            let follower = session.follower();
            let until = session.last_used;
            let Some(planned) = session.wake(key).cloned() else { continue };
            self.record_wake(key, id, follower, until);
            woken.push((id, planned));
        }
        woken
    }

    fn record_wake(&mut self, key: PartitionKey, session: i32, follower: Option<NodeId>, until: Time) {
        self.resting.remove(&(key, session));
        if let Some(follower) = follower {
            self.level.push(CaughtUp { key, follower, until });
        }
    }

    /// Removes and returns pending updates to the times at which followers were last caught up. They are for idle
    /// partitions, which fetches skip. The caller applies them to the leader's record of each follower.
    pub(crate) fn take_caught_up(&mut self) -> Vec<CaughtUp> {
        std::mem::take(&mut self.level)
    }

    pub(crate) fn close(&mut self, id: i32) {
        if let Some(session) = self.sessions.remove(&id) {
            self.by_use.remove(&(session.listed_at, id));
            session.idle_keys().for_each(|key| self.record_wake(key, id, session.follower(), session.last_used));
        }
    }

    /// Returns all partitions of the fetch session `id`, including those that fetches currently skip as idle.
    pub(crate) fn partitions(&self, id: i32) -> impl Iterator<Item = &PlannedPartition> {
        self.sessions.get(&id).into_iter().flat_map(Session::partitions)
    }

    /// Returns the partitions that fetch session `id` skips because its fetcher is up to date on them.
    pub(crate) fn idle_partitions(&self, id: i32) -> impl Iterator<Item = &PlannedPartition> {
        self.sessions.get(&id).into_iter().flat_map(Session::idle_partitions)
    }

    /// Whether the fetch session `context` last sent the same high watermark and log start offset as in `data` for the
    /// partition `planned`.
    pub(crate) fn was_sent(&self, context: &SessionContext, planned: &PlannedPartition, data: &PartitionData) -> bool {
        self.sessions.get(&context.id).is_some_and(|session| session.was_sent(planned, data))
    }

    /// Creates a fetch session for `partitions` and returns its id. If the cache is full, first evicts the least
    /// recently used session. If even that session was used within `EVICTION_MS`, creates nothing and returns 0, which
    /// means no session.
    fn create(&mut self, partitions: &[PlannedPartition], asker: Requester, by_id: bool, now: Time) -> i32 {
        if self.sessions.len() >= SLOTS {
            let Some(id) = self.next_to_evict(now) else { return 0 };
            self.close(id);
        }
        let id = loop {
            let id = self.rng.i32(1..);
            if !self.sessions.contains_key(&id) {
                break id;
            }
        };
        let mut session = Session::new(by_id, asker, now);
        for planned in partitions {
            session.put(planned.clone());
        }
        self.sessions.insert(id, session);
        self.by_use.insert((now, id));
        id
    }

    /// Returns the least recently used session, if it has been unused for long enough.
    fn next_to_evict(&mut self, now: Time) -> Option<i32> {
        loop {
            let &(listed_at, id) = self.by_use.first().filter(|(at, _)| now.ms_since(*at) > EVICTION_MS)?;
            let session = self.sessions.get_mut(&id).expect("a listed session exists");
            if session.last_used == listed_at {
                return Some(id);
            }
            session.listed_at = session.last_used;
            self.by_use.pop_first();
            self.by_use.insert((session.listed_at, id));
        }
    }
}

/// Moves unknown partitions to the end of `partitions`, as in Kafka's Fetch response (`KafkaApis.handleFetchRequest`).
/// If the fetch is from a consumer (`by_follower` is false), the moved partitions are also ordered by error:
/// `UNKNOWN_TOPIC_ID` before `UNKNOWN_TOPIC_OR_PARTITION`.
fn erroneous_last(mut partitions: Vec<PlannedPartition>, by_follower: bool) -> Vec<PlannedPartition> {
    partitions.sort_by_key(|planned| match planned.key {
        Err(ErrorCode::UnknownTopicId) => 1,
        Err(ErrorCode::UnknownTopicOrPartition) => 2 - i32::from(by_follower),
        _ => 0,
    });
    partitions
}

fn planned(topic: &Arc<str>, topic_id: Uuid, p: FetchPartition) -> PlannedPartition {
    PlannedPartition {
        topic: Arc::clone(topic),
        topic_id,
        key: Err(ErrorCode::UnknownTopicOrPartition),
        index: p.partition,
        // As in Kafka's FetchRequest, any negative epoch means none.
        current_leader_epoch: p.current_leader_epoch.max(-1),
        fetch_offset: p.fetch_offset,
        last_fetched_epoch: p.last_fetched_epoch.max(-1),
        log_start_offset: p.log_start_offset,
        max_bytes: p.partition_max_bytes,
        order: 0,
    }
}

/// Looks up `planned` in the metadata, and stores its key or an error in `planned.key`. `by_id` says whether the
/// request uses topic ids.
///
/// A fetch session remembers each id's topic name, so a topic that was deleted and recreated gives
/// `INCONSISTENT_TOPIC_ID` (`FetchSession.CachedPartition`, `KafkaApis.handleFetchRequest`).
fn resolve(planned: &mut PlannedPartition, by_id: bool, image: &MetadataImage) {
    if by_id
        && planned.topic.is_empty()
        && let Some(topic) = image.topic_by_id(planned.topic_id)
    {
        planned.topic = topic.name.as_str().into();
    }
    let known = image.topic(&planned.topic).filter(|topic| topic.partitions.contains_key(&planned.index));
    planned.key = match known {
        None if by_id && planned.topic.is_empty() => Err(ErrorCode::UnknownTopicId),
        None => Err(ErrorCode::UnknownTopicOrPartition),
        Some(topic) if by_id && topic.id != planned.topic_id => Err(ErrorCode::InconsistentTopicId),
        Some(topic) => Ok(PartitionKey { topic_id: topic.id, partition: planned.index }),
    };
}
