//! Replica fetchers: one connection and one fetch session per leader broker, covering all partitions followed from it
//! (Kafka: `ReplicaFetcherThread`, `AbstractFetcherThread`, `RemoteLeaderEndPoint`).

mod rebuild;
mod request;
mod response;
mod stall;

use std::ops::Bound;

use lab_common::{
    checked_assert,
    id::{ConnId, NodeId, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    machine::{Ctx, Input, Time},
    net::{NetworkClient, NetworkEvent, NetworkSettings},
};

use super::{PartitionKey, manager::ReplicaManager, partition::Partition};
use crate::metadata::image::MetadataImage;

/// The delay before a lost connection is reopened.
const RECONNECT_BACKOFF_MS: u64 = 50;

#[derive(Clone, Debug)]
pub(crate) struct Fetcher {
    leader: NodeId,
    pub network: NetworkClient<FetcherRequest>,
    /// The earliest time at which this fetcher may send its next request to the leader, after an error that affected
    /// the whole connection or response (`replica.fetch.backoff.ms`).
    not_before: Time,
    session: Session,
    followed: SortedMap<PartitionKey, Followed>,
    /// Partitions that are backing off, ordered by the end of their delay.
    delayed: SortedSet<(Time, PartitionKey)>,
    /// Partitions whose fetch offset is out of range and must be reset.
    lost: SortedSet<PartitionKey>,
    /// The partitions that may need to be added, updated or removed in the next incremental Fetch request. The leader's
    /// fetch session remembers the others.
    changed: SortedSet<PartitionKey>,
    /// The partitions that the follower's replication throttle kept out of the last Fetch request (KIP-73).
    throttled: SortedSet<PartitionKey>,
    /// Whether the quota was exceeded at the last request, with the same configs as now.
    pub is_throttling: bool,
    /// The time of the next attempt to fetch, after the throttle left no partition to fetch.
    throttled_until: Time,
    /// The partitions that must be flushed before the next request (`flush.messages`).
    flushing: SortedSet<PartitionKey>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Followed {
    /// The time until which this partition is left out of Fetch requests, after an error.
    delayed_until: Time,
    /// The progress of resetting this partition's fetch offset after the leader returned OFFSET_OUT_OF_RANGE. `None` if
    /// no reset is in progress.
    lost: Option<OffsetResetStep>,
    /// When this partition's fetches began to fail with errors that may be transient, or `None` if they are not
    /// failing.
    failing_since: Option<Time>,
    /// The log start offset that came with the last OFFSET_MOVED_TO_TIERED_STORAGE.
    leader_log_start: i64,
}

/// The step that a follower has reached in resetting an out-of-range fetch offset. It first queries the leader's latest
/// offset and then, if needed, its earliest (`AbstractFetcherThread.fetchOffsetAndTruncate`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OffsetResetStep {
    AsksLatest,
    AsksEarliest,
    /// The first step after OFFSET_MOVED_TO_TIERED_STORAGE. See `rebuild.rs`.
    AsksEarliestLocal,
    /// That first step with `follower.fetch.last.tiered.offset.enable` (KIP-1023).
    AsksPendingUpload,
    /// The follower needs a remote segment that reaches `offset`.
    AsksEpochEnds {
        offset: i64,
    },
    ReadsState {
        segment: Uuid,
    },
}

/// The request that a replica fetcher has in flight to its leader: a Fetch, or a lookup to reset one partition's
/// fetch offset. There is at most one at a time.
#[derive(Clone, Debug)]
pub(crate) enum FetcherRequest {
    Fetch,
    Offset { key: PartitionKey, leader_epoch: i32, step: OffsetResetStep },
    EpochEnds { key: PartitionKey, leader_epoch: i32, offset: i64 },
}

/// The follower's state of its fetch session with one leader. The session lets each Fetch request list only the
/// partitions that changed (KIP-227, `FetchSessionHandler`).
#[derive(Clone, Debug, Default)]
struct Session {
    id: i32,
    epoch: i32,
    /// The offsets and epochs last sent to the leader for each partition in the session. An incremental Fetch omits the
    /// partitions for which these are unchanged.
    sent_states: SortedMap<PartitionKey, SentState>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct SentState {
    leader_epoch: i32,
    fetch_offset: i64,
    last_fetched_epoch: i32,
    log_start_offset: i64,
}

impl SentState {
    fn of(partition: &Partition) -> Self {
        Self {
            leader_epoch: partition.leader_epoch(),
            fetch_offset: partition.log.log_end_offset(),
            last_fetched_epoch: partition.log.last_epoch().unwrap_or(-1),
            log_start_offset: partition.log.log_start_offset(),
        }
    }
}

impl Fetcher {
    fn new(config: &NodeConfig, leader: NodeId) -> Self {
        let settings = NetworkSettings {
            client_id: format!("broker-{}-fetcher", config.node_id),
            reconnect_backoff_ms: RECONNECT_BACKOFF_MS,
            reconnect_backoff_max_ms: RECONNECT_BACKOFF_MS,
            socket_connection_setup_timeout_ms: config
                .socket_connection_setup_timeout_ms
                .min(config.replica_socket_timeout_ms),
            request_timeout_ms: config.request_timeout_ms,
            // Kafka's brokers derive request versions from the metadata version instead (`BrokerBlockingSender`).
            discover_broker_versions: false,
        };
        Self {
            leader,
            network: crate::security::log_in_to_brokers(
                NetworkClient::new(settings, fastrand::Rng::with_seed(0)),
                config,
            ),
            not_before: Time::ZERO,
            session: Session::default(),
            followed: SortedMap::new(),
            delayed: SortedSet::new(),
            lost: SortedSet::new(),
            changed: SortedSet::new(),
            throttled: SortedSet::new(),
            is_throttling: false,
            throttled_until: Time::ZERO,
            flushing: SortedSet::new(),
        }
    }

    fn follow(&mut self, key: PartitionKey) {
        self.throttled_until = Time::ZERO;
        self.followed.insert(key, Followed::default());
        self.changed.insert(key);
    }

    fn unfollow(&mut self, key: PartitionKey) {
        if let Some(followed) = self.followed.remove(&key) {
            self.delayed.remove(&(followed.delayed_until, key));
            self.lost.remove(&key);
            self.flushing.remove(&key);
            self.changed.insert(key);
        }
    }

    /// Excludes the partition from fetches until `until`.
    fn delay(&mut self, key: PartitionKey, until: Time) {
        if let Some(followed) = self.followed.get_mut(&key) {
            self.delayed.remove(&(followed.delayed_until, key));
            self.delayed.insert((until, key));
            followed.delayed_until = until;
            self.changed.insert(key);
        }
    }

    fn set_reset_step(&mut self, key: PartitionKey, lost: Option<OffsetResetStep>) {
        if let Some(followed) = self.followed.get_mut(&key) {
            followed.lost = lost;
            self.changed.insert(key);
            if lost.is_some() {
                self.lost.insert(key);
            } else {
                self.lost.remove(&key);
            }
        }
    }

    /// Resumes fetching for each partition that was paused temporarily and whose pause has ended by `now`.
    fn end_delays(&mut self, now: Time) {
        while let Some(&(until, key)) = self.delayed.first().filter(|(until, _)| *until <= now) {
            self.delayed.remove(&(until, key));
            self.changed.insert(key);
        }
    }

    /// Returns the earliest time at which this replica fetcher may send a request or reconnect, once both its error
    /// backoff and its reconnect backoff have passed.
    fn resumes_at(&self) -> Time {
        self.not_before.max(self.throttled_until).max(self.network.retry_at(self.leader))
    }

    /// Returns the time at which this replica fetcher must next run, either to send a request or to time one out.
    /// Returns `None` if it needs no wakeup.
    fn deadline(&self) -> Option<Time> {
        if self.followed.is_empty() || !self.flushing.is_empty() || self.network.is_busy(self.leader) {
            return self.network.deadline();
        }
        let all_delayed = self.delayed.len() == self.followed.len();
        let first = self.delayed.first().filter(|_| all_delayed).map_or(Time::ZERO, |&(until, _)| until);
        Some(first.max(self.resumes_at()))
    }

    /// Ends the fetch session, because no partition can be fetched now. If the throttle is a cause, the next attempt is
    /// at `retry_at` (`AbstractFetcherThread.maybeFetch`).
    fn skip_fetch(&mut self, retry_at: Time) {
        let ended = std::mem::take(&mut self.session);
        if !self.throttled.is_empty() {
            // A full fetch that names the old session closes it, so that sessions do not pile up on the leader.
            self.session.id = ended.id;
            self.throttled_until = retry_at;
        }
    }

    /// Pauses all fetches from this leader until `backoff_ms` after `now`.
    fn back_off(&mut self, now: Time, backoff_ms: u64) {
        self.not_before = now.plus_ms(backoff_ms);
    }
}

impl ReplicaManager {
    /// Starts fetching the partition from its leader at the local log end offset, discarding any earlier backoff.
    pub(super) fn follow(&mut self, key: PartitionKey) {
        self.unfollow(key);
        let serving = self.partitions.get(&key).filter(|p| p.offline.is_none());
        let Some(leader) = serving.and_then(Partition::source) else { return };
        checked_assert!(leader != self.local);
        self.fetchers.entry(leader).or_insert_with(|| Fetcher::new(&self.config, leader)).follow(key);
    }

    pub(super) fn unfollow(&mut self, key: PartitionKey) {
        for fetcher in self.fetchers.values_mut() {
            fetcher.unfollow(key);
        }
    }

    /// Notifies the replica fetcher for partition `key` that the partition's fetch offset or epoch may have changed.
    /// The next incremental Fetch request then includes the partition if its state differs from the state last sent.
    pub(super) fn mark_fetch_changed(&mut self, key: PartitionKey) {
        for fetcher in self.fetchers.values_mut().filter(|f| f.followed.contains_key(&key)) {
            fetcher.changed.insert(key);
        }
    }

    /// Suspends or resumes the replica fetcher of partition `key`, if it has one, for a flush of its log.
    pub(super) fn set_flushing(&mut self, key: PartitionKey, is_flushing: bool) {
        for fetcher in self.fetchers.values_mut().filter(|f| f.followed.contains_key(&key)) {
            if is_flushing {
                fetcher.flushing.insert(key);
            } else {
                fetcher.flushing.remove(&key);
            }
        }
    }

    /// Stops replicating from all leaders, by closing every replica fetcher's connection and dropping the fetchers.
    /// Called at shutdown.
    pub(crate) fn stop_following(&mut self, ctx: &mut Ctx) {
        for (leader, mut fetcher) in std::mem::take(&mut self.fetchers) {
            fetcher.network.close(ctx, leader);
        }
    }

    pub(super) fn fetchers_deadline(&self) -> Option<Time> {
        self.fetchers.values().filter(|_| self.full_disk.is_none()).filter_map(Fetcher::deadline).min()
    }

    /// Whether `conn` is a connection that one of this broker's replica fetchers opened to a leader.
    pub(crate) fn owns(&self, conn: ConnId) -> bool {
        self.fetchers.values().any(|fetcher| fetcher.network.owns(conn))
    }

    /// Handles an event on a fetcher's connection. Returns whether the connection belongs to a fetcher.
    pub(crate) fn handle_connection(&mut self, ctx: &mut Ctx, conn: ConnId, input: &Input) -> bool {
        let Some((&leader, fetcher)) = self.fetchers.iter_mut().find(|(_, f)| f.network.owns(conn)) else {
            return false;
        };
        fetcher.network.handle(ctx, input);
        self.take_fetcher_events(ctx, leader);
        true
    }

    fn take_fetcher_events(&mut self, ctx: &mut Ctx, leader: NodeId) {
        let Some(fetcher) = self.fetchers.get_mut(&leader) else { return };
        for event in fetcher.network.take_events() {
            match event {
                NetworkEvent::Answer { tag, version, frame, .. } => {
                    self.handle_leader_response(ctx, leader, tag, version, &frame);
                }
                NetworkEvent::Disconnected { refused: rejected, .. } => {
                    let Some(fetcher) = self.fetchers.get_mut(&leader) else { return };
                    // The leader's session ends with the connection.
                    fetcher.session = Session::default();
                    if rejected {
                        fetcher.back_off(ctx.now.mono, self.config.replica_fetch_backoff_ms);
                    }
                }
                // The request is sent again on the next connection.
                NetworkEvent::Lost { .. } => {}
            }
        }
    }

    /// Handles a change in the registration of broker `id`, whose address may be new. If the fetcher for that broker is
    /// disconnected, it reconnects without waiting for its backoff.
    pub(crate) fn broker_changed(&mut self, ctx: &mut Ctx, id: NodeId) {
        if let Some(fetcher) = self.fetchers.get_mut(&id)
            && !fetcher.network.is_connected(id)
        {
            fetcher.network.close(ctx, id);
            fetcher.not_before = ctx.now.mono;
        }
    }

    /// Runs every replica fetcher: connects it to its leader if needed, and sends its next request if it is ready. Does
    /// nothing while this broker's disk is full.
    pub(crate) fn drive_fetchers(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        // Stop fetching while the disk is full. Otherwise this follower would rejoin the ISR of idle partitions, and
        // could be elected their leader.
        if self.full_disk.is_some() {
            return;
        }
        let cause = ctx.out.cause();
        let mut after = NodeId(i32::MIN);
        while let Some((&leader, _)) = self.fetchers.range((Bound::Excluded(after), Bound::Unbounded)).next() {
            ctx.out.because(cause);
            self.drive_fetcher(ctx, image, leader);
            after = leader;
        }
    }

    fn drive_fetcher(&mut self, ctx: &mut Ctx, image: &MetadataImage, leader: NodeId) {
        let now = ctx.now.mono;
        let Some(fetcher) = self.fetchers.get_mut(&leader) else { return };
        fetcher.network.expire(ctx);
        self.take_fetcher_events(ctx, leader);
        let Some(fetcher) = self.fetchers.get_mut(&leader) else { return };
        if fetcher.network.in_flight(leader).next().is_some() {
            return;
        }
        if fetcher.followed.is_empty() {
            fetcher.network.close(ctx, leader);
            self.fetchers.remove(&leader);
            return;
        }
        if now < fetcher.resumes_at() || !fetcher.flushing.is_empty() || fetcher.network.is_busy(leader) {
            return;
        }
        if fetcher.network.is_ready(leader) {
            return self.send_next(ctx, leader);
        }
        match image.broker(leader).and_then(|b| b.endpoint(&self.config.inter_broker_listener_name)) {
            Some(endpoint) => {
                fetcher.network.ready(ctx, leader, endpoint);
            }
            None => fetcher.back_off(now, self.config.replica_fetch_backoff_ms.max(1)),
        }
    }
}
