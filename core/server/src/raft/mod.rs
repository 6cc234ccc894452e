//! KRaft (KIP-595, KIP-996, KIP-630): pull-based replication of the metadata log, and election of its leader.
//!
//! A [`Raft`] is a component of a state machine: the controller has one as a voter, and the broker has one as an
//! observer. Its owner passes it quorum requests ([`Raft::handle_request`]) and the inputs for its connections and
//! tokens ([`Raft::handle_input`]), wakes it at [`Raft::deadline`], and collects its events after each call
//! ([`Raft::take_events`]).
//!
//! Design: the durable state is `quorum-state` (epoch, leader, vote) and the log, and no message that depends on either
//! is sent until the disk has confirmed the write. A [`Role`] has its own timers and no durable state. Requests to
//! other voters are not queued: after every input, [`Raft::drive`] determines which requests the role needs and sends
//! them on the free connections. A lost connection, a failed write or a new epoch therefore needs no cleanup, because
//! any request that is still needed is sent again.
//!
//! The rule for granting a vote is in `election.rs`, the wait for its durability in `respond.rs`, and the high
//! watermark in `leader.rs`. The voters are in `voters.rs`, and the rules for changing them in `reconfigure.rs`.
//!
//! Differences from Kafka: API versions between members are fixed instead of negotiated; an append is one batch and one
//! write, so `controller.quorum.append.linger.ms` has no effect; the backoff after errors grows from
//! `controller.quorum.retry.backoff.ms` to half a second instead of being constant; and one of two voters can stand for
//! election until it knows that its removal is committed.

mod announce;
pub mod committed;
mod describe;
mod drive;
mod election;
mod event;
mod fetch;
mod follower;
mod history;
mod leader;
mod membership;
mod metadata_log;
mod quorum_state_file;
mod reconfigure;
mod requests;
mod respond;
pub mod snapshot;
mod state;
mod update_voter;
mod view;
mod voters;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use bytes::Bytes;
pub use event::{NotLeader, RaftEvent};
use fetch::{ParkedFetch, Seen};
use follower::SnapshotDownload;
use lab_common::{
    id::{ConnId, Endpoint, NodeId, Token, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::{
    config::NodeConfig,
    wire::{api::ApiKey, batch::Batch, error::ErrorCode, frame::decode_body, message::Message},
};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    net::NetworkClient,
    reply::Reply,
    trace::EventKind,
    view::TimerView,
};
use lab_storage::disk::Disk;
use metadata_log::MetadataLog;
pub use quorum_state_file::ReplicaKey;
use quorum_state_file::{ElectionState, Store};
use reconfigure::VoterChange;
pub use reconfigure::VoterChangeError;
use requests::{InFlight, Peer};
use respond::HeldResponse;
pub(crate) use respond::refusal;
use state::Role;
pub use view::RaftView;
use voters::VoterHistory;
pub use voters::{DYNAMIC_KRAFT_VERSION, VoterNode};

use crate::{node::StartError, waiters::Waiters};

/// One replica of the metadata quorum: a voter or an observer.
#[derive(Clone, Debug)]
pub struct Raft {
    config: Arc<NodeConfig>,
    /// Whether this is a controller's replica. It can be added as a voter before it learns so, and therefore responds to
    /// vote requests and syncs its log before each fetch even while it is an observer.
    can_vote: bool,
    /// Whether this replica starts elections (see `may_campaign`).
    is_voter: bool,
    voters: VoterHistory,
    /// The name of the listener on which the controllers reach each other.
    listener: String,
    rng: fastrand::Rng,

    /// The quorum's current epoch, that epoch's leader, and this node's vote in that epoch. The `store` field persists
    /// them in the `quorum-state` file.
    election: ElectionState,
    store: Store,
    log: MetadataLog,
    committed: committed::Committed,

    role: Role,
    /// The role's deadline after the last input, and the time at which it was set, for display.
    role_timer: TimerView,
    /// The number of role changes so far, such as from follower to candidate. A response is stale if this number has
    /// changed since its request was sent. A stale response is used only to learn of a newer epoch or leader.
    round: u64,
    /// The last `round` in which the leader was found to have the same history.
    compared_round: Option<u64>,
    /// The high watermark, once known. It never decreases while the process runs and, as in Kafka, is not persisted.
    high_watermark: Option<i64>,

    /// The address and retry backoff of each other voter and of the leader, by node id. Bootstrap servers have ids
    /// below -1.
    peers: SortedMap<NodeId, Peer>,
    network: NetworkClient<InFlight>,
    parked: Waiters<Seen, ParkedFetch>,
    held: Vec<HeldResponse>,
    download: Option<SnapshotDownload>,

    change: Option<VoterChange>,
    change_result: Option<Result<(), VoterChangeError>>,
    /// The earliest time for this controller's next request to update, add or remove a voter.
    update_at: Time,
    /// The last epoch whose leader accepted such a request.
    reported_epoch: i32,

    /// The offset of the next committed record to deliver to this replica's owner, which is a controller or a broker.
    /// Records are delivered in a `RaftEvent`.
    delivered: i64,
    /// The append time, in Unix milliseconds, of the last committed record that this Raft replica delivered to its
    /// owner (the controller or broker).
    delivered_timestamp: i64,
    /// Whether more committed records are waiting to be emitted as `RaftEvent`s. Each step emits a limited number of
    /// bytes, so the replica requests an immediate wakeup while this is true.
    has_more_to_deliver: bool,
    /// Whether `RaftEvent::BecameLeader` has been emitted for this node's current leadership.
    announced: bool,
    events: Vec<RaftEvent>,
    /// The deadline of a graceful shutdown, after which the replica stops waiting for a new leader to be elected.
    /// `None` if it is not shutting down.
    shutdown: Option<Time>,
    shutdown_complete: bool,
    /// The fatal error, such as a failed sync of the log, after which this replica no longer participates.
    failure: Option<String>,
    /// Whether the disk was full when last checked. Used to emit a trace event only when that state changes.
    was_full: bool,
    /// The current monotonic time, as of the latest input or request.
    now: Time,
}

/// The methods that the controller or broker calls on its replica of the metadata log.
impl Raft {
    /// Starts a controller's replica, which votes and can lead. Fails if the voters are configured and this node is not in
    /// `controller.quorum.voters`. `dir` is the directory for the metadata log and the `quorum-state` file, normally
    /// `__cluster_metadata-0`.
    pub(crate) fn voter(config: &NodeConfig, dir: &str, ctx: &mut Ctx<'_>) -> Result<Self, StartError> {
        let is_dynamic = config.supports_dynamic_quorum && config.voters.is_empty();
        if !is_dynamic && !config.voters.iter().any(|v| v.id == config.node_id) {
            return Err(StartError::BadConfig {
                key: "controller.quorum.voters".into(),
                value: config.voters.iter().map(|v| format!("{}@{}", v.id, v.endpoint)).collect::<Vec<_>>().join(","),
                why: format!("a controller must be one of the voters, and node.id={} is not", config.node_id),
            });
        }
        Self::start(config, dir, true, ctx)
    }

    /// Starts an observer: a broker's replica, which fetches the log but neither votes nor leads.
    pub(crate) fn observer(config: &NodeConfig, dir: &str, ctx: &mut Ctx<'_>) -> Result<Self, StartError> {
        let mut config = config.clone();
        let is_combined = config.properties.get("process.roles").is_some_and(|roles| roles.contains("controller"));
        if is_combined || config.voters.iter().any(|voter| voter.id == config.node_id) {
            // A combined node has two replicas of the log. The observer's progress must not count for the voter with
            // the same id, so it fetches without a replica id.
            config.node_id = NodeId(-1);
        }
        Self::start(&config, dir, false, ctx)
    }

    /// Handles a Fetch, FetchSnapshot, Vote, BeginQuorumEpoch, EndQuorumEpoch or DescribeQuorum request for the
    /// metadata log, and sends exactly one response to `to`, now or later. Returns `None` if `body` cannot be decoded,
    /// the API is another one, or this replica has failed. The caller must then close the connection.
    pub(crate) fn handle_request(&mut self, ctx: &mut Ctx<'_>, to: &Reply, body: &Bytes) -> Option<()> {
        self.now = ctx.now.mono;
        let understood = match to.api_key {
            _ if self.failure.is_some() => None,
            ApiKey::Fetch => read(to, body).map(|request| self.handle_fetch(ctx, to, &request)),
            ApiKey::FetchSnapshot => read(to, body).map(|request| self.handle_fetch_snapshot(ctx, to, &request)),
            ApiKey::Vote => read(to, body).map(|request| self.handle_vote(ctx, to, &request)),
            ApiKey::BeginQuorumEpoch => read(to, body).map(|request| self.handle_begin_quorum_epoch(ctx, to, &request)),
            ApiKey::EndQuorumEpoch => read(to, body).map(|request| self.handle_end_quorum_epoch(ctx, to, &request)),
            ApiKey::DescribeQuorum => read(to, body).map(|request| self.handle_describe_quorum(ctx, to, &request)),
            _ => None,
        };
        self.drive(ctx);
        understood
    }

    /// Whether `conn` is an outbound connection that this replica opened to a voter.
    pub(crate) fn owns(&self, conn: ConnId) -> bool {
        self.network.owns(conn)
    }

    /// Whether `token` identifies a pending disk sync that this replica started, for its log, a snapshot or the
    /// `quorum-state` file.
    pub(crate) fn owns_token(&self, token: Token) -> bool {
        self.store.owns(token) || self.log.owns(token)
    }

    /// Handles a timer wakeup, a network event or a completed disk sync, then does any work that has become due.
    ///
    /// Inputs for connections and syncs that this replica did not start are ignored. The exception is a closed inbound
    /// connection, whose pending responses are dropped.
    pub(crate) fn handle_input(&mut self, ctx: &mut Ctx<'_>, input: &Input) {
        match input {
            Input::Opened { .. } | Input::Closed { .. } | Input::Frame { .. } => self.handle_connection(ctx, input),
            Input::Synced { token, result } if self.owns_token(*token) => {
                self.store.synced(*token, result, ctx.now.mono);
                if let Err(why) = self.log.synced(*token, result) {
                    let partition = TopicPartition::new(respond::TOPIC, 0);
                    let error = ErrorCode::KafkaStorageError.code();
                    ctx.out.note(|| EventKind::AppendRefused { partition, error, why: why.clone() });
                    self.fail(ctx, why);
                }
            }
            Input::Wake => self.log.write_backlog(ctx.disk),
            _ => {}
        }
        self.drive(ctx);
    }

    /// Returns the time of this replica's next timer, at which the caller must pass `Input::Wake` to `handle_input`.
    /// Returns `None` if no timer is set.
    pub(crate) fn deadline(&self) -> Option<Time> {
        self.next_deadline()
    }

    /// Appends the records as one atomic batch and returns the last offset. The records are committed once they are
    /// delivered in [`RaftEvent::Committed`], and must be treated as lost if [`RaftEvent::LostLeadership`] comes first.
    ///
    /// # Errors
    /// [`NotLeader`] if this node is not the leader of `epoch`, or if the disk write fails, in which case the node
    /// resigns.
    pub(crate) fn append(&mut self, ctx: &mut Ctx<'_>, epoch: i32, records: Vec<Bytes>) -> Result<i64, NotLeader> {
        let result = self.append_as_leader(ctx, epoch, &records);
        self.drive(ctx);
        result
    }

    /// Removes and returns the events, such as committed batches and leader changes, that this replica has emitted
    /// since the last call, oldest first.
    pub(crate) fn take_events(&mut self) -> Vec<RaftEvent> {
        std::mem::take(&mut self.events)
    }

    /// Writes a metadata snapshot that replaces the log below `end_offset`. `records` must describe the metadata that
    /// results from replaying that part of the log, and `epoch` is the leader epoch of its last record.
    ///
    /// Every record below `end_offset` must already have been delivered as [`RaftEvent::Committed`]. Those records are
    /// deleted from the log once the snapshot is durable.
    pub(crate) fn create_snapshot(&mut self, ctx: &mut Ctx<'_>, end_offset: i64, epoch: i32, records: &[Bytes]) {
        self.write_snapshot(ctx, end_offset, epoch, records);
        self.drive(ctx);
    }

    /// Starts a graceful shutdown: a leader resigns and names its preferred successors. Poll
    /// [`Self::shutdown_complete`] for completion.
    pub(crate) fn shutdown(&mut self, ctx: &mut Ctx<'_>) {
        if self.shutdown.is_none() {
            // Use a timeout. Kafka waits indefinitely for a new leader, and hangs if the quorum is lost.
            self.shutdown = Some(ctx.now.mono.plus_ms(self.config.controller_quorum_fetch_timeout_ms));
            if self.is_leader() {
                self.resign(ctx);
            }
            self.drive(ctx);
        }
    }

    /// Whether the graceful shutdown started by [`Self::shutdown`] has finished. A voter waits until another node is
    /// the leader, or until a timeout. An observer or a sole voter finishes immediately.
    pub(crate) fn shutdown_complete(&self) -> bool {
        self.shutdown_complete
    }

    /// Returns the id and address of the quorum's current leader, or `None` if this replica does not know the leader.
    pub(crate) fn leader(&self) -> Option<(NodeId, Endpoint)> {
        self.election.leader.and_then(|id| self.endpoint_of(id))
    }

    /// Returns the voters of the latest voter set, which may not be committed yet.
    pub fn voters(&self) -> &[VoterNode] {
        &self.voters.latest().voters
    }

    /// Returns the `kraft.version` level: 0 for a static quorum, and 1 for a dynamic one (KIP-853).
    pub fn kraft_version(&self) -> i16 {
        self.voters.latest().kraft_version
    }

    /// Returns the name of the listener on which the controllers reach each other.
    pub(crate) fn listener(&self) -> &str {
        &self.listener
    }

    pub fn epoch(&self) -> i32 {
        self.election.epoch
    }

    /// Whether this node is the Raft leader in its current epoch. This can be true before [`RaftEvent::BecameLeader`]
    /// has been emitted.
    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Returns the high watermark, or `None` if it is not yet known after startup or after this node's election.
    pub fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }

    pub fn log_end_offset(&self) -> i64 {
        self.log.end_offset()
    }

    pub fn log_start_offset(&self) -> i64 {
        self.log.start_offset()
    }

    /// Returns the current epoch and this node's vote in it, if it has voted. Returns `None` until the `quorum-state`
    /// file that holds them has been synced to disk.
    pub fn durable_vote(&self) -> Option<(i32, Option<ReplicaKey>)> {
        self.store.is_durable().then_some((self.election.epoch, self.election.voted))
    }

    /// Reads about `max_bytes` of record batches from the metadata log, starting at `offset`. Returns an empty list if
    /// the disk cannot be read.
    pub fn batches(&self, disk: &dyn Disk, offset: i64, max_bytes: usize) -> Vec<Batch> {
        self.log.batches(disk, offset, max_bytes)
    }

    /// Whether the last write of the log or of `quorum-state` failed for lack of space.
    pub fn is_disk_full(&self) -> bool {
        self.log.is_full() || self.store.is_full()
    }

    /// Returns the fatal error that stopped this replica, or `None` if it is healthy. For example, a log sync failed,
    /// or following the leader would have truncated committed records. A restart clears the error and reloads the state
    /// from disk.
    pub(crate) fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }
}

fn read<R: Message>(to: &Reply, body: &Bytes) -> Option<R> {
    decode_body(to.version, body).ok()
}
