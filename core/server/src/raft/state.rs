//! The roles of a replica (Kafka's `QuorumState`) and the transitions between them.
//!
//! ```text
//!               election timeout            majority of pre-votes          majority of votes
//!  Unattached ------------------> Prospective ---------------> Candidate ------------------> Leader
//!      ^  | leader learnt           |  ^ fetch timeout   election timeout | (epoch + 1,        | check-quorum failed,
//!      |  v                   lost  v  |                <-----------------+  own vote)         v clean shutdown
//!      +-- Follower <---------------+--+                                                    Resigned
//! ```
//! A higher epoch from any node moves every role to Unattached, or to Follower if the leader is known.

use lab_common::{
    checked_assert,
    id::{Endpoint, NodeId},
    sorted::SortedSet,
};
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    machine::{Ctx, Time},
    trace::{EventKind, QuorumRole},
};

use super::{ElectionState, Raft, RaftEvent, VoterHistory, leader::Leader, quorum_state_file::ReplicaKey};
use crate::{node::StartError, waiters::Waiters};

/// A replica's role in the current epoch, with its volatile state. The durable epoch, leader and vote are in
/// [`ElectionState`].
#[derive(Clone, Debug)]
pub(super) enum Role {
    /// The replica is not following a leader in the current epoch. A voter starts a pre-vote at `deadline`; an observer
    /// never does.
    Unattached {
        deadline: Time,
    },
    /// The replica is asking the other voters whether they would vote for it (a pre-vote). It starts a new epoch only
    /// if a majority would, so that it does not disrupt a healthy quorum (KIP-996).
    Prospective {
        ballots: Ballots,
        deadline: Time,
    },
    /// The replica has started a new epoch and voted for itself.
    Candidate {
        ballots: Ballots,
        deadline: Time,
    },
    Follower {
        deadline: Time,
        /// Whether the follower has fetched successfully from the leader in this epoch. If so, the follower considers
        /// the leader alive and rejects other nodes' pre-vote requests.
        has_fetched: bool,
        /// Whether this replica is an observer whose fetches from the leader have timed out. It then sends Fetch to any
        /// voter to find the current leader.
        is_searching: bool,
    },
    Leader(Box<Leader>),
    /// The replica resigned as leader of this epoch, and neither leads nor votes in the epoch again.
    Resigned {
        deadline: Time,
        successors: Vec<ReplicaKey>,
        unacked: SortedSet<NodeId>,
    },
}

/// The voters that granted or rejected a vote or pre-vote.
#[derive(Clone, Debug, Default)]
pub(super) struct Ballots {
    pub(super) granted: SortedSet<NodeId>,
    pub(super) rejected: SortedSet<NodeId>,
}

impl Role {
    /// Returns this role without its timers and other state, as the `QuorumRole` that views and trace events show.
    pub(super) fn quorum_role(&self) -> QuorumRole {
        match self {
            Self::Unattached { .. } => QuorumRole::Unattached,
            Self::Prospective { .. } => QuorumRole::Prospective,
            Self::Candidate { .. } => QuorumRole::Candidate,
            Self::Follower { .. } => QuorumRole::Follower,
            Self::Leader(_) => QuorumRole::Leader,
            Self::Resigned { .. } => QuorumRole::Resigned,
        }
    }

    pub(super) fn deadline(&self, now: Time) -> Time {
        match self {
            Self::Unattached { deadline }
            | Self::Prospective { deadline, .. }
            | Self::Candidate { deadline, .. }
            | Self::Follower { deadline, .. }
            | Self::Resigned { deadline, .. } => *deadline,
            Self::Leader(leader) => leader.deadline(now),
        }
    }
}

impl Raft {
    /// Starts this node's Raft replica from the metadata log and `quorum-state` file in `dir`
    /// (`QuorumState.initialize`). The replica is an observer unless `can_vote` is set and it is in the voter set.
    pub(super) fn start(config: &NodeConfig, dir: &str, can_vote: bool, ctx: &mut Ctx<'_>) -> Result<Self, StartError> {
        let damaged = |what: String| StartError::Damaged { file: format!("{dir}/quorum-state"), what };
        let voters = config.voters.iter().map(|voter| voter.id).collect();
        let (store, mut election) = super::Store::open(ctx.disk, dir, voters).map_err(damaged)?;
        let mut set_aside = Vec::new();
        let (log, snapshot) = super::MetadataLog::open(ctx.disk, dir, config, &mut set_aside)?;
        // An observer has no vote to remember, and would never find the leader with an epoch that is too high.
        let is_unconfirmed = !can_vote && ctx.disk.has_safeguards() && log.last_epoch() < election.epoch;
        if log.last_epoch() > election.epoch || is_unconfirmed {
            election = ElectionState { epoch: log.last_epoch(), leader: None, voted: None };
        }
        let listener = super::respond::listener(config);
        let mut voters = VoterHistory::of_static(&config.voters, &listener);
        if config.supports_dynamic_quorum {
            super::membership::load(&mut voters, ctx.disk, dir, &log)?;
        }
        // Enforce a minimum timeout. Kafka also accepts 0, and then fetches and starts elections as fast as it can, but
        // even that takes some time.
        let at_least = |ms: u64| ms.max(10);
        let config = &NodeConfig {
            controller_quorum_election_timeout_ms: at_least(config.controller_quorum_election_timeout_ms),
            controller_quorum_fetch_timeout_ms: at_least(config.controller_quorum_fetch_timeout_ms),
            ..config.clone()
        };
        let mut raft = Self {
            config: config.clone().into(),
            can_vote,
            is_voter: false,
            voters,
            listener,
            // Each start uses different random timeouts; otherwise two nodes that tied once would tie after every
            // restart.
            rng: fastrand::Rng::with_seed(config.seed ^ seed_of(config)),
            election,
            store,
            committed: super::committed::Committed::load(ctx.disk, dir, log.end_offset()),
            log,
            role: Role::Unattached { deadline: Time::MAX },
            role_timer: Default::default(),
            round: 0,
            high_watermark: None,
            peers: super::requests::peers(config),
            network: super::requests::network(config),
            parked: Waiters::default(),
            held: Vec::new(),
            download: None,
            change: None,
            change_result: None,
            update_at: Time::ZERO,
            reported_epoch: -1,
            delivered: 0,
            delivered_timestamp: 0,
            has_more_to_deliver: false,
            announced: false,
            events: Vec::new(),
            shutdown: None,
            shutdown_complete: false,
            failure: None,
            compared_round: None,
            was_full: false,
            now: ctx.now.mono,
        };

        for (stray, why) in set_aside {
            raft.note_set_aside(ctx, &stray, why);
        }
        raft.check_committed(ctx)?;
        raft.join(ctx, snapshot);
        Ok(raft)
    }

    /// Loads `snapshot`, and enters the first role.
    fn join(&mut self, ctx: &mut Ctx<'_>, snapshot: Option<super::snapshot::Snapshot>) {
        if let Some(snapshot) = snapshot {
            self.delivered = snapshot.end_offset;
            self.high_watermark = Some(snapshot.end_offset);
            self.events.push(RaftEvent::Snapshot {
                end_offset: snapshot.end_offset,
                epoch: snapshot.epoch,
                records: snapshot.records,
            });
        }
        self.is_voter = self.may_campaign();
        if self.voters.latest().is_dynamic() {
            // The configured voters no longer apply.
            self.peers.retain(|id, _| id.0 < 0);
            self.voters_changed(ctx);
        }
        let election = self.election;
        let role = self.first_role();
        // Write even if unchanged, since the state that was read may not be durable.
        self.store.write(ctx.disk, ctx.out, election, ctx.now.mono);
        self.transition_to(ctx, election, role);
        if let Some(leader) = self.leader().filter(|(id, _)| *id != self.config.node_id) {
            self.events.push(RaftEvent::LeaderChanged { leader: Some(leader), epoch: election.epoch });
        }
        self.drive(ctx);
    }

    /// Returns the role in which this replica starts, based on the epoch, leader and vote that it read from the
    /// `quorum-state` file.
    fn first_role(&mut self) -> Role {
        let local = self.config.node_id;
        let election = self.election;
        let is_peer = |leader: NodeId| self.peers.contains_key(&leader);
        match election {
            _ if !self.is_voter && election.leader.is_some_and(is_peer) => self.follower(),
            _ if !self.is_voter => Role::Unattached { deadline: Time::MAX },
            // A sole voter can start an election immediately.
            _ if self.other_voters().next().is_none() => Role::Unattached { deadline: self.now },
            ElectionState { leader: Some(leader), .. } if leader == local => {
                let deadline = self.election_deadline();
                Role::Resigned { deadline, successors: Vec::new(), unacked: self.other_voters().collect() }
            }
            ElectionState { leader: Some(leader), .. } if is_peer(leader) => self.follower(),
            ElectionState { voted: Some(vote), .. } if vote.id == local => self.candidate(),
            _ => Role::Unattached { deadline: self.election_deadline() },
        }
    }

    pub(super) fn local_key(&self) -> ReplicaKey {
        ReplicaKey { id: self.config.node_id, directory_id: self.config.directory_id }
    }

    pub(super) fn endpoint_of(&self, id: NodeId) -> Option<(NodeId, Endpoint)> {
        if id == self.config.node_id {
            return self.can_vote.then(|| (id, self.local_endpoint()));
        }
        self.peers.get(&id).map(|peer| (id, peer.endpoint.clone()))
    }

    /// Returns the address at which the other nodes reach this controller.
    pub(crate) fn local_endpoint(&self) -> Endpoint {
        let configured = self.config.voters.iter().find(|voter| voter.id == self.config.node_id);
        let configured = configured.filter(|_| !self.voters.latest().is_dynamic());
        configured.map_or(&self.config.advertised, |voter| &voter.endpoint).clone()
    }

    pub(super) fn other_voters(&self) -> impl Iterator<Item = NodeId> {
        self.voters.latest().ids().filter(|id| *id != self.config.node_id)
    }

    /// Whether this replica's own vote and log count toward a majority.
    pub(super) fn counts_itself(&self) -> bool {
        self.voters.latest().contains(self.local_key())
    }

    /// The number of votes that form a majority.
    pub(super) fn majority(&self) -> usize {
        self.voters().len() / 2 + 1
    }

    /// Returns a random deadline in [election timeout, 2 x election timeout), so that voters rarely start elections
    /// together.
    pub(super) fn election_deadline(&mut self) -> Time {
        let timeout_ms = self.config.controller_quorum_election_timeout_ms;
        self.now.plus_ms(timeout_ms + self.rng.u64(0..timeout_ms))
    }

    pub(super) fn fetch_deadline(&self) -> Time {
        self.now.plus_ms(self.config.controller_quorum_fetch_timeout_ms)
    }

    pub(super) fn follower(&self) -> Role {
        Role::Follower { deadline: self.fetch_deadline(), has_fetched: false, is_searching: false }
    }

    fn own_ballot(&self) -> Ballots {
        Ballots {
            granted: self.counts_itself().then_some(self.config.node_id).into_iter().collect(),
            rejected: SortedSet::new(),
        }
    }

    fn candidate(&mut self) -> Role {
        Role::Candidate { ballots: self.own_ballot(), deadline: self.election_deadline() }
    }

    /// Switches to a new role and election state (epoch, leader and vote). Persists the election state if it changed,
    /// and emits the resulting leadership events. Every such transition must go through this method.
    pub(super) fn transition_to(&mut self, ctx: &mut Ctx<'_>, election: ElectionState, role: Role) {
        let before = self.election;
        assert!(election.epoch >= before.epoch, "an epoch never goes back");
        if election.epoch == before.epoch {
            assert!(before.voted.is_none() || election.voted == before.voted, "at most one vote per epoch");
            assert!(
                before.leader.is_none() || election.leader.is_none() || election.leader == before.leader,
                "at most one leader per epoch"
            );
        }
        let before_role = std::mem::replace(&mut self.role, role).quorum_role();
        self.election = election;
        self.round += 1;
        if election != before {
            self.store.write(ctx.disk, ctx.out, election, self.now);
        }
        self.new_round();
        if !self.is_leader() {
            self.reject_parked(ctx);
            if self.announced {
                self.announced = false;
                self.events.push(RaftEvent::LostLeadership { epoch: before.epoch });
            }
        }
        if (election.epoch, election.leader) != (before.epoch, before.leader) {
            self.download = None;
            let leader = self.leader();
            self.events.push(RaftEvent::LeaderChanged { leader, epoch: election.epoch });
        }
        if (self.role.quorum_role(), election.epoch, election.leader) != (before_role, before.epoch, before.leader) {
            self.trace_role(ctx);
        }
    }

    fn trace_role(&self, ctx: &mut Ctx<'_>) {
        let ElectionState { epoch, leader, .. } = self.election;
        ctx.out.note(|| EventKind::RaftRole { role: self.role.quorum_role(), epoch, leader });
    }

    /// Moves this replica to the higher `epoch`, in the `Unattached` role, because it does not know that epoch's
    /// leader.
    pub(super) fn become_unattached(&mut self, ctx: &mut Ctx<'_>, epoch: i32) {
        checked_assert!(epoch > self.election.epoch);
        // Keep a running election timer, so that new epochs cannot postpone an election forever.
        let deadline = match &self.role {
            _ if !self.is_voter => Time::MAX,
            Role::Unattached { deadline } | Role::Candidate { deadline, .. } | Role::Resigned { deadline, .. } => {
                *deadline
            }
            Role::Prospective { deadline, .. } => *deadline,
            Role::Follower { .. } | Role::Leader(_) => self.election_deadline(),
        };
        self.transition_to(ctx, ElectionState { epoch, leader: None, voted: None }, Role::Unattached { deadline });
    }

    /// Makes this replica a follower of `leader` in `epoch`. If the replica has already voted in that epoch, the vote
    /// stays recorded, so that the replica cannot vote a second time.
    pub(super) fn become_follower(&mut self, ctx: &mut Ctx<'_>, epoch: i32, leader: NodeId) {
        checked_assert!(leader != self.config.node_id);
        let voted = if epoch == self.election.epoch { self.election.voted } else { None };
        let role = self.follower();
        self.transition_to(ctx, ElectionState { epoch, leader: Some(leader), voted }, role);
    }

    /// Makes this voter start a pre-vote, because the leader is unresponsive or unknown. The epoch and the vote stay
    /// the same, so nothing is written to disk.
    pub(super) fn become_prospective(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.is_voter, "observers never campaign");
        let role = Role::Prospective { ballots: self.own_ballot(), deadline: self.election_deadline() };
        self.transition_to(ctx, self.election, role);
        self.count_ballots(ctx);
    }

    pub(super) fn become_candidate(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.is_voter, "observers never campaign");
        let Some(epoch) = self.next_epoch(ctx) else { return };
        let role = self.candidate();
        let election = ElectionState { epoch, leader: None, voted: Some(self.local_key()) };
        self.transition_to(ctx, election, role);
    }

    /// Returns the current epoch plus one. On overflow, which only a corrupt file or message can cause, marks the
    /// replica as failed and returns `None`.
    pub(super) fn next_epoch(&mut self, ctx: &mut Ctx<'_>) -> Option<i32> {
        let next = self.election.epoch.checked_add(1);
        if next.is_none() {
            self.fail(ctx, format!("there is no epoch after {}", self.election.epoch));
        }
        next
    }

    /// Makes this node resign as leader, and does nothing if it is not the leader. Called on a clean shutdown, when a
    /// majority of voters has stopped fetching, or after a failed write.
    pub(super) fn resign(&mut self, ctx: &mut Ctx<'_>) {
        let Role::Leader(leader) = &self.role else { return };
        let successors = leader.successors();
        let unacked = self.other_voters().collect();
        let deadline = self.election_deadline();
        self.transition_to(ctx, self.election, Role::Resigned { deadline, successors, unacked });
    }

    /// Updates this replica's role after another replica reported `epoch` and `leader` (`maybeHandleCommonResponse`,
    /// `maybeTransition`). A newer epoch is always adopted, with its leader if one is given. In the current epoch, the
    /// leader is adopted only if none was known.
    pub(super) fn maybe_transition(&mut self, ctx: &mut Ctx<'_>, epoch: i32, leader: Option<NodeId>) {
        // Ignore a leader that is not a peer: its address is unknown, and this node already knows whether it leads.
        let leader = leader.filter(|id| id.0 >= 0 && self.peers.contains_key(id));
        match leader {
            Some(leader) if epoch > self.election.epoch => self.become_follower(ctx, epoch, leader),
            Some(leader) if epoch == self.election.epoch && self.election.leader.is_none() => {
                self.become_follower(ctx, epoch, leader);
            }
            // After a restart, the leader was known but its address was not.
            Some(leader)
                if (epoch, Some(leader)) == (self.election.epoch, self.election.leader)
                    && matches!(self.role, Role::Unattached { .. }) =>
            {
                self.become_follower(ctx, epoch, leader);
            }
            None if epoch > self.election.epoch => self.become_unattached(ctx, epoch),
            _ => {}
        }
    }

    /// Marks the replica as failed for the reason `why`, so that it stops taking part in the quorum. A leader resigns
    /// first. Used for fatal errors, such as a failed sync of the log.
    pub(super) fn fail(&mut self, ctx: &mut Ctx<'_>, why: String) {
        if self.is_leader() {
            self.resign(ctx);
        }
        self.failure.get_or_insert(why);
    }
}

fn seed_of(config: &NodeConfig) -> u64 {
    let mut bytes = [0; 8];
    bytes.copy_from_slice(&config.incarnation_id.0[..8]);
    u64::from_be_bytes(bytes) ^ (config.node_id.0 as u64).rotate_left(32)
}
