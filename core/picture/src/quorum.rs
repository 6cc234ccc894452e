//! The controllers as the map and the lessons draw them: their roles, timers and ballots, and their majority.

use std::fmt;

use lab_common::id::NodeId;
use lab_diagnosis::cluster;
use lab_runtime::{
    trace::QuorumRole,
    view::{ClusterView, NodeView, ProcessState},
};

use crate::{
    marks,
    rows::{Participant, Tone},
};

/// Some of the voters, counted against a majority of all, including those that are down (KIP-595).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VoterCount {
    pub count: usize,
    pub voters: usize,
    /// The word for what is counted.
    pub noun: &'static str,
}

impl VoterCount {
    /// Counts the voters that run and reach each other, if the voters are known.
    pub fn of_available(view: &ClusterView) -> Option<Self> {
        let voters = cluster::voters(view).len();
        (voters > 0).then(|| Self { count: cluster::connected_voters(view), voters, noun: "voters available" })
    }

    /// Counts the votes of a controller that is asking for them. It always has its own.
    pub fn of_ballots(node: &NodeView) -> Option<Self> {
        let log = node.controller.as_ref().filter(|it| node.process == ProcessState::Alive && !it.is_observer)?;
        let noun = match log.role {
            QuorumRole::Prospective => "pre-votes",
            QuorumRole::Candidate => "votes",
            _ => return None,
        };
        Some(Self { count: log.votes.len().max(1), voters: log.voters.len(), noun })
    }

    pub fn needed(self) -> usize {
        self.voters / 2 + 1
    }

    pub fn is_majority(self) -> bool {
        self.count >= self.needed()
    }
}

impl fmt::Display for VoterCount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {} {}, {} needed", self.count, self.voters, self.noun, self.needed())
    }
}

/// Returns a controller with its role (KIP-595, KIP-996).
pub fn voter(node: &NodeView, has_epoch: bool) -> Participant {
    let participant = marks::voter(node);
    let Some(log) = node.controller.as_ref().filter(|it| node.process == ProcessState::Alive && !it.is_observer) else {
        return participant;
    };
    let in_epoch = if has_epoch { format!(", epoch {}", log.epoch) } else { String::new() };

    let (state, tone) = match (log.role, log.voted_for.filter(|it| *it != node.id)) {
        // It becomes active once the first record of its epoch is committed (`KafkaRaftClient.maybeFireLeaderChange`).
        (QuorumRole::Leader, _) if log.active.is_none() => (format!("Elected{in_epoch}"), Tone::Leader),
        (QuorumRole::Leader, _) => (format!("Active{in_epoch}"), Tone::Leader),
        (QuorumRole::Follower, _) => (format!("Standby{in_epoch}"), Tone::Plain),
        (QuorumRole::Prospective, _) => ("Pre-vote".into(), Tone::Bad),
        (QuorumRole::Candidate, _) => ("Candidate".into(), Tone::Bad),
        (QuorumRole::Unattached, Some(candidate)) => (format!("Voted for {candidate}"), Tone::Plain),
        (QuorumRole::Unattached, None) => (format!("No leader{in_epoch}"), Tone::Bad),
        (QuorumRole::Resigned, _) => (format!("Resigned{in_epoch}"), Tone::Bad),
    };
    Participant { state, tone, ..participant }
}

/// Returns the votes that the quorum's `leader` has won in its epoch, if the voters' own states still show a majority.
pub(crate) fn winning_votes(view: &ClusterView, leader: NodeId) -> Option<VoterCount> {
    let own = view.node(leader).filter(|node| cluster::runs(node))?.controller.as_ref()?;
    let others =
        cluster::controllers(view).filter(|node| node.id != leader).filter_map(|node| node.controller.as_ref());
    let count = 1 + others.filter(|it| it.epoch == own.epoch && it.voted_for == Some(leader)).count();
    let votes = VoterCount { count, voters: own.voters.len(), noun: "votes" };
    (own.role == QuorumRole::Leader && votes.is_majority()).then_some(votes)
}
