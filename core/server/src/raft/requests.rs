//! Outbound requests to the other voters, with per-voter backoff.
//!
//! As in Kafka's `RequestManager`, each voter has at most one request of the current round in flight, and an error
//! starts a backoff. A response from an earlier round is used only for its epoch and leader.

use bytes::Bytes;
use lab_common::{
    id::{Endpoint, NodeId},
    sorted::SortedMap,
};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        api::Request, api_versions::ApiVersionsRequest, begin_quorum_epoch::BeginQuorumEpochRequest,
        end_quorum_epoch::EndQuorumEpochRequest, fetch::FetchRequest, fetch_snapshot::FetchSnapshotRequest, frame,
        update_raft_voter::UpdateRaftVoterRequest, vote::VoteRequest,
    },
};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    net::{NetworkClient, NetworkEvent, NetworkSettings},
};

use super::{Raft, reconfigure::NEW_VOTER};

/// The maximum delay before reconnecting to an unreachable voter. The backoff grows exponentially up to this value.
const BACKOFF_MAX_MS: u64 = 500;

/// The maximum delay before the next request to a voter that is reachable but responds with errors.
const ANSWERED_BACKOFF_MAX_MS: u64 = 80;

/// The kind of a request that this replica sent to a voter. It determines how the response is parsed and handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RequestKind {
    PreVote,
    Vote,
    BeginQuorumEpoch,
    EndQuorumEpoch,
    Fetch,
    /// A Fetch of one batch that this replica already has.
    FetchSample(super::history::Sample),
    FetchSnapshot,
    UpdateVoter,
    /// AddRaftVoter or RemoveRaftVoter.
    Join,
    ApiVersions,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct InFlight {
    pub(super) ask: RequestKind,
    /// How many times this node had changed its Raft role when it sent the request ([`Raft::round`]). If the role has
    /// changed again since, the response is stale.
    pub(super) round: u64,
}

/// The address and backoff state of another voter.
#[derive(Clone, Debug)]
pub(super) struct Peer {
    pub(super) endpoint: Endpoint,
    /// The number of consecutive failed requests or connection attempts to this voter, which determines the backoff.
    failures: u32,
    /// The earliest time at which the next request may be sent to this voter.
    retry_at: Time,
}

impl Peer {
    pub(super) fn new(endpoint: Endpoint) -> Self {
        Self { endpoint, failures: 0, retry_at: Time::ZERO }
    }

    fn back_off(&mut self, now: Time, base_ms: u64, max_ms: u64) {
        let backoff_ms = base_ms.saturating_mul(1 << self.failures.min(10)).min(max_ms.max(base_ms));
        self.failures += 1;
        self.retry_at = now.plus_ms(backoff_ms);
    }
}

/// Returns the configured voters and bootstrap servers. As in Kafka, the latter get the ids -2, -3 and so on.
pub(super) fn peers(config: &NodeConfig) -> SortedMap<NodeId, Peer> {
    let others = config.voters.iter().filter(|voter| voter.id != config.node_id);
    let servers = (2..).zip(&config.quorum_bootstrap_servers).map(|(n, endpoint)| (NodeId(-n), endpoint));
    let all = others.map(|voter| (voter.id, &voter.endpoint)).chain(servers);
    all.map(|(id, endpoint)| (id, Peer::new(endpoint.clone()))).collect()
}

/// Creates the network client for requests to the other voters. Its reconnect backoff is zero, because [`Peer`] handles
/// backoff.
pub(super) fn network(config: &NodeConfig) -> NetworkClient<InFlight> {
    let settings = NetworkSettings {
        client_id: format!("raft-client-{}", config.node_id),
        reconnect_backoff_ms: 0,
        reconnect_backoff_max_ms: 0,
        socket_connection_setup_timeout_ms: config.controller_quorum_request_timeout_ms,
        request_timeout_ms: config.controller_quorum_request_timeout_ms,
        discover_broker_versions: false,
    };
    crate::security::log_in_to_controllers(NetworkClient::new(settings, fastrand::Rng::with_seed(0)), config)
}

impl Raft {
    /// Clears the retry backoff of every connected voter. Called on each role transition, so that the new role's
    /// requests are sent immediately.
    pub(super) fn new_round(&mut self) {
        for (_, peer) in self.peers.iter_mut().filter(|(id, _)| self.network.is_ready(**id)) {
            peer.failures = 0;
            peer.retry_at = Time::ZERO;
        }
    }

    /// Whether a request can be sent to `to` now. Opens a connection to it if there is none.
    pub(super) fn is_ready(&mut self, ctx: &mut Ctx<'_>, to: NodeId) -> bool {
        let Some(peer) = self.peers.get(&to).filter(|peer| peer.retry_at <= self.now) else { return false };
        self.network.ready(ctx, to, &peer.endpoint) && !self.has_request_in_flight(to)
    }

    /// Whether a request sent to `peer` since this node's last role transition is still waiting for its response.
    fn has_request_in_flight(&self, peer: NodeId) -> bool {
        self.network.in_flight(peer).any(|request| request.round == self.round)
    }

    /// Picks a random voter to query for the current leader, among those that are not backing off. Voters are queried
    /// one at a time, so this returns `None` while an earlier query is pending.
    pub(super) fn pick_voter(&mut self) -> Option<NodeId> {
        let is_busy = |id: NodeId| self.network.is_connecting(id) || self.has_request_in_flight(id);
        // An unresponsive leader must not stop this replica from querying the others.
        if self.peers.keys().any(|&id| is_busy(id) && self.election.leader != Some(id)) {
            return None;
        }
        let free = self.peers.iter().filter(|(id, peer)| peer.retry_at <= self.now && !is_busy(**id));
        let free: Vec<NodeId> = free.map(|(id, _)| *id).collect();
        if free.is_empty() { None } else { Some(free[lab_common::random::index(&mut self.rng, free.len())]) }
    }

    /// Sends `request` to the voter `to`. `kind` selects the handler for the response. [`Self::is_ready`] must have
    /// returned true for that voter.
    pub(super) fn send_request<R: Request>(&mut self, ctx: &mut Ctx<'_>, to: NodeId, kind: RequestKind, request: &R) {
        let Some(version) = self.network.version::<R>(to, i16::MAX) else { return };
        self.network.send(ctx, to, version, request, InFlight { ask: kind, round: self.round });
    }

    /// Delays the next request to the voter `from`, after it returned an error or an unusable response. The delay
    /// doubles with each consecutive failure, up to a cap.
    pub(super) fn back_off(&mut self, from: NodeId) {
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.back_off(self.now, self.config.controller_quorum_retry_backoff_ms, ANSWERED_BACKOFF_MAX_MS);
        }
    }

    pub(super) fn reset_backoff(&mut self, from: NodeId) {
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.failures = 0;
        }
    }

    /// Handles a network event, such as a voter's response or a closed connection. If an inbound connection was closed,
    /// drops the delayed fetches and unsent responses for that connection.
    pub(super) fn handle_connection(&mut self, ctx: &mut Ctx<'_>, input: &Input) {
        self.now = ctx.now.mono;
        self.network.handle(ctx, input);
        if let Input::Closed { conn } = input {
            self.parked.cancel(*conn);
            self.held.retain(|held| held.to.conn != *conn);
        }
        self.take_network_events(ctx);
    }

    /// Closes the connection to each voter whose request has timed out. The request is sent again on a new connection
    /// if it is still needed.
    pub(super) fn expire_requests(&mut self, ctx: &mut Ctx<'_>) {
        self.network.expire(ctx);
        self.take_network_events(ctx);
    }

    pub(super) fn requests_deadline(&self) -> Option<Time> {
        let retries = self.peers.values().map(|peer| peer.retry_at).filter(|at| *at > self.now);
        self.network.deadline().into_iter().chain(retries).min()
    }

    /// Sends the requests that this replica's current role requires: Vote during an election, BeginQuorumEpoch as the
    /// leader, EndQuorumEpoch after resigning, and otherwise Fetch or FetchSnapshot.
    pub(super) fn send_requests(&mut self, ctx: &mut Ctx<'_>) {
        use super::Role;
        match &self.role {
            Role::Prospective { .. } | Role::Candidate { .. } => self.send_vote_requests(ctx),
            Role::Leader(_) => self.announce_epoch(ctx),
            Role::Resigned { .. } => self.announce_end(ctx),
            Role::Unattached { .. } => self.fetch_from(ctx, None),
            Role::Follower { is_searching, .. } => {
                let leader = self.election.leader;
                // As in `KafkaRaftClient.maybeSendFetchToBestNode`. A voter starts an election instead of searching.
                let is_lost = |id: &NodeId| {
                    !self.network.is_ready(*id) && self.peers.get(id).is_some_and(|peer| peer.retry_at > self.now)
                };
                let search = *is_searching || (!self.is_voter && leader.as_ref().is_some_and(is_lost));
                self.fetch_from(ctx, leader.filter(|_| !search));
                if search {
                    // That request may have gone to an unresponsive leader, so query another voter too.
                    self.fetch_from(ctx, None);
                }
            }
        }
    }

    fn take_network_events(&mut self, ctx: &mut Ctx<'_>) {
        for event in self.network.take_events() {
            match event {
                NetworkEvent::Answer { node, tag, version, frame } => {
                    if self.read_response(ctx, node, tag, version, &frame).is_none() {
                        self.network.disconnect(ctx, node);
                    }
                }
                NetworkEvent::Disconnected { node: NEW_VOTER, .. } => self.handle_new_voter_response(ctx, None),
                NetworkEvent::Disconnected { node, .. } => {
                    if let Some(peer) = self.peers.get_mut(&node) {
                        peer.back_off(self.now, self.config.controller_quorum_retry_backoff_ms, BACKOFF_MAX_MS);
                    }
                }
                // The request is sent again if it is still needed.
                NetworkEvent::Lost { .. } => {}
            }
        }
    }

    fn read_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: NodeId,
        request: InFlight,
        version: i16,
        bytes: &Bytes,
    ) -> Option<()> {
        match request.ask {
            RequestKind::PreVote | RequestKind::Vote => {
                let (_, response) = frame::parse_response::<VoteRequest>(version, bytes).ok()?;
                self.handle_vote_response(ctx, from, request, &response);
            }
            RequestKind::BeginQuorumEpoch => {
                let (_, response) = frame::parse_response::<BeginQuorumEpochRequest>(version, bytes).ok()?;
                self.handle_begin_quorum_epoch_response(ctx, from, request, &response);
            }
            RequestKind::EndQuorumEpoch => {
                let (_, response) = frame::parse_response::<EndQuorumEpochRequest>(version, bytes).ok()?;
                self.handle_end_quorum_epoch_response(ctx, from, request, &response);
            }
            RequestKind::Fetch | RequestKind::FetchSample(_) => {
                let (_, response) = frame::parse_response::<FetchRequest>(version, bytes).ok()?;
                self.handle_fetch_response(ctx, from, request, response);
            }
            RequestKind::FetchSnapshot => {
                let (_, response) = frame::parse_response::<FetchSnapshotRequest>(version, bytes).ok()?;
                self.handle_fetch_snapshot_response(ctx, from, request, response);
            }
            RequestKind::UpdateVoter => {
                let (_, response) = frame::parse_response::<UpdateRaftVoterRequest>(version, bytes).ok()?;
                self.handle_update_response(request, &response);
            }
            // The outcome shows in the log, and the request is repeated until it does.
            RequestKind::Join => {}
            RequestKind::ApiVersions => {
                let (_, response) = frame::parse_response::<ApiVersionsRequest>(version, bytes).ok()?;
                self.handle_new_voter_response(ctx, Some(&response));
            }
        }
        Some(())
    }
}
