//! The causes of an election in the controller quorum (KIP-595, KIP-996).

use lab_common::id::NodeId;
use lab_runtime::trace::{Event, EventKind, QuorumRole};

use super::{before, faults, latest, latest_quorum_election};

/// How long after a fault has ended a timer may still expire: 1.5 times `controller.quorum.fetch.timeout.ms`.
const TIMEOUT_MS: u64 = 3000;

pub(super) fn cause<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let own = |role: QuorumRole| latest(earlier, &|it| it.node == event.node && has_role(it, role));
    match &event.kind {
        EventKind::RaftRole { role: QuorumRole::Resigned, .. } => of_resignation(event, earlier),
        EventKind::RaftRole { role: QuorumRole::Prospective, leader, .. } => of_timeout(event, earlier, *leader),
        EventKind::RaftRole { role: QuorumRole::Candidate, .. } => {
            of_regained_majority(event, earlier).or_else(|| own(QuorumRole::Prospective))
        }
        EventKind::QuorumLeaderElected { .. } => own(QuorumRole::Candidate),
        _ => None,
    }
}

/// A leader resigns when it shuts down or restarts, or when no majority fetches from it
/// (`LeaderState.timeUntilCheckQuorumExpires`). In that case, the last voter that it lost decides.
fn of_resignation<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let voters = voters(earlier);
    let last_lost = |ms: u64| {
        let faults = voters.iter().filter_map(|voter| faults::obstacle(earlier, *voter, event.node, before(event, ms)));
        faults.max_by_key(|it| it.at)
    };
    faults::obstacle(earlier, event.node, event.node, before(event, 500)).or_else(|| last_lost(TIMEOUT_MS))
}

/// A voter asks for pre-votes when its leader resigns, or does not respond to fetches (`FollowerState`).
fn of_timeout<'a>(event: &Event, earlier: &'a [Event], leader: Option<NodeId>) -> Option<&'a Event> {
    let Some(leader) = latest_quorum_election(earlier).map(|it| it.node).or(leader) else {
        return latest(earlier, &|it| has_role(it, QuorumRole::Prospective));
    };
    let term = current_term(earlier);
    let beyond = |ms: u64| faults::obstacle(earlier, leader, event.node, before(event, ms));

    latest(term, &|it| it.node == leader && has_role(it, QuorumRole::Resigned))
        .or_else(|| faults::obstacle(earlier, leader, leader, event.at))
        .or_else(|| beyond(0))
        .or_else(|| beyond(TIMEOUT_MS))
}

/// Returns the action that brought back a voter whose pre-vote the candidate had been waiting for (KIP-996).
fn of_regained_majority<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let request = latest(earlier, &|it| it.node == event.node && has_role(it, QuorumRole::Prospective))?;
    let grants =
        |it: &&Event| it.at >= request.at && matches!(it.kind, EventKind::VoteGranted { to, .. } if to == event.node);
    let supporters: Vec<NodeId> = earlier.iter().filter(grants).map(|it| it.node).collect();

    faults::remedy(earlier, event.node, &supporters, cause(request, earlier)?.at)
}

/// Returns the events since the latest election.
fn current_term(earlier: &[Event]) -> &[Event] {
    let elected = earlier.iter().rposition(|it| matches!(it.kind, EventKind::QuorumLeaderElected { .. }));
    &earlier[elected.unwrap_or(0)..]
}

/// Returns the nodes that have taken part in a vote. A broker also has a role in the quorum, but only observes.
fn voters(earlier: &[Event]) -> Vec<NodeId> {
    let mut voters = Vec::new();
    for event in earlier {
        let votes = matches!(event.kind, EventKind::VoteGranted { .. } | EventKind::VoteRefused { .. });
        if (votes || has_role(event, QuorumRole::Prospective)) && !voters.contains(&event.node) {
            voters.push(event.node);
        }
    }
    voters
}

fn has_role(event: &Event, wanted: QuorumRole) -> bool {
    matches!(event.kind, EventKind::RaftRole { role, .. } if role == wanted)
}
