//! The causal rules that the Why tab and the narratives share.
//!
//! An event's recorded cause is the message or timer that triggered it. That is not enough to explain a fault: a
//! time-out is caused by a message that did not arrive, and on a real cluster no recorded cause crosses processes. Each
//! rule here searches the `earlier` events, which are oldest first, and returns nothing if none of them qualifies.

pub(crate) mod faults;
pub(crate) mod groups;
mod partitions;
mod quorum;

use lab_common::{
    id::{EventId, NodeId, TopicPartition},
    time::Time,
};
use lab_runtime::{
    command::AdminCommand,
    trace::{DirectoryChange, Event, EventKind, GroupEvent, QuorumRole},
};

const MAX_CHAIN_LENGTH: usize = 60;
/// The most recorded causes that are listed between an event and its inferred cause.
const MAX_HOPS: usize = 12;
/// The time within which an admin request takes effect (`default.api.timeout.ms`).
const ADMIN_TIMEOUT_MS: u64 = 60_000;

/// Returns the causal chain of `start`, newest first: the event itself, its cause, that event's cause, and so on.
///
/// `history` is in order of time, and may lack the background events that `find` knows. A metadata log commit has no
/// single cause, so the controller's latest change to `partition`, if given, is taken as its cause.
pub fn chain(
    start: Event,
    partition: Option<&TopicPartition>,
    history: &[Event],
    find: &dyn Fn(EventId) -> Option<Event>,
) -> Vec<Event> {
    let mut chain = vec![start];
    while let Some(event) = chain.last()
        && chain.len() < MAX_CHAIN_LENGTH
    {
        let until = &history[..history.partition_point(|it| it.at <= event.at)];
        let earlier = &until[..until.iter().rposition(|it| it.id == event.id).unwrap_or(until.len())];
        let recorded = std::iter::successors(event.cause.and_then(find), |it| find(it.cause?));
        let inferred = of_commit(event, earlier, partition).or_else(|| indirect_cause(event, earlier));
        let mut next: Vec<Event> = recorded.take(if inferred.is_some() { MAX_HOPS } else { 1 }).collect();

        // The recorded causes are listed only if they lead to the inferred one.
        if let Some(cause) = inferred {
            match next.iter().position(|it| it.id == cause.id) {
                Some(index) => next.truncate(index + 1),
                None => next = trigger(event, earlier).into_iter().chain([cause]).cloned().collect(),
            }
        }

        if next.last().is_none_or(|cause| chain.iter().any(|known| known.id == cause.id)) {
            break;
        }
        chain.append(&mut next);
    }
    chain
}

/// Returns the action or the earlier effect that explains `event`.
pub(crate) fn indirect_cause<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    match &event.kind {
        EventKind::Stopped => faults::of_exit(event, earlier),
        EventKind::OutOfSpace { .. } => faults::of_disk(event.node, earlier),
        EventKind::Directory(it) if matches!(it.change, DirectoryChange::Failed { .. }) => {
            faults::of_disk(event.node, earlier)
        }
        EventKind::TopicCreated { topic, .. } => request(event, earlier, topic, &|_| false),
        EventKind::TopicDeleted { topic } => {
            request(event, earlier, topic, &|it| matches!(it, AdminCommand::DeleteTopic { .. }))
        }
        EventKind::ConfigChanged { key, .. } => request(event, earlier, key, &|_| true),
        _ => partitions::cause(event, earlier)
            .or_else(|| quorum::cause(event, earlier))
            .or_else(|| groups::cause(event, earlier)),
    }
}

/// Returns the action that `event` had to wait for after its cause. An election makes a log diverge, but the replica
/// truncates it only once it can fetch from the new leader (KIP-320).
pub(crate) fn trigger<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let EventKind::Truncated { .. } = event.kind else { return None };
    let election = indirect_cause(event, earlier)?;
    let EventKind::PartitionChanged { leader, .. } = election.kind else { return None };
    faults::remedy(earlier, event.node, &[NodeId(leader), election.node], election.at)
}

/// Whether a rule can explain an event of this kind, or needs it to explain another.
pub fn is_relevant(kind: &EventKind) -> bool {
    match kind {
        EventKind::RaftRole { role, .. } => *role != QuorumRole::Unattached,
        EventKind::Directory(it) => kind.is_action() || matches!(it.change, DirectoryChange::Failed { .. }),
        EventKind::Stopped
        | EventKind::OutOfSpace { .. }
        | EventKind::ConfigChanged { .. }
        | EventKind::TopicCreated { .. }
        | EventKind::TopicDeleted { .. }
        | EventKind::VoteGranted { .. }
        | EventKind::VoteRefused { .. }
        | EventKind::QuorumLeaderElected { .. }
        | EventKind::BrokerRegistered { .. }
        | EventKind::BrokerFenced { .. }
        | EventKind::BrokerUnfenced { .. }
        | EventKind::BrokerShuttingDown { .. }
        | EventKind::AssignmentChanged { .. }
        | EventKind::PartitionChanged { .. }
        | EventKind::IsrShrinkAsked { .. }
        | EventKind::Truncated { .. }
        | EventKind::RecordsLost { .. }
        | EventKind::MemberJoined { .. }
        | EventKind::StaticMemberReturned { .. }
        | EventKind::MemberLeft { .. }
        | EventKind::RebalanceStarted { .. }
        | EventKind::GenerationBegan { .. }
        | EventKind::GroupStable { .. }
        | EventKind::PartitionsAssigned { .. }
        | EventKind::PartitionsRevoked { .. }
        | EventKind::Group(GroupEvent::EpochBumped { .. } | GroupEvent::Stable { .. }) => true,
        _ => kind.is_action(),
    }
}

/// Returns the command of an [`EventKind::AdminAsked`].
pub(crate) fn admin_command(kind: &EventKind) -> Option<AdminCommand> {
    let EventKind::AdminAsked { line } = kind else { return None };
    AdminCommand::parse(&line.split(' ').collect::<Vec<_>>()).ok()
}

/// Returns the recent admin request or CLI command that names `subject`.
fn request<'a>(
    event: &Event,
    earlier: &'a [Event],
    subject: &str,
    is_wanted: &dyn Fn(&AdminCommand) -> bool,
) -> Option<&'a Event> {
    let names = |line: &str| line.split([' ', '=', ',']).any(|word| word == subject);
    let found = latest(earlier, &|it| match &it.kind {
        EventKind::AdminAsked { line } => names(line) && admin_command(&it.kind).is_some_and(|it| is_wanted(&it)),
        EventKind::Typed { line } => names(line),
        _ => false,
    });
    found.filter(|it| event.at.ms_since(it.at) <= ADMIN_TIMEOUT_MS)
}

fn of_commit<'a>(event: &Event, earlier: &'a [Event], partition: Option<&TopicPartition>) -> Option<&'a Event> {
    let EventKind::MetadataHighWatermark { offset } = event.kind else { return None };
    let decided =
        |it: &Event| matches!(it.kind, EventKind::PartitionChanged { .. }) && it.kind.partition() == partition;
    let appended =
        |it: &Event| matches!(it.kind, EventKind::MetadataAppended { base_offset, .. } if base_offset < offset);
    latest(earlier, &decided).or_else(|| latest(earlier, &appended))
}

pub(crate) fn latest<'a>(earlier: &'a [Event], is_wanted: &dyn Fn(&Event) -> bool) -> Option<&'a Event> {
    earlier.iter().rfind(|it| is_wanted(it))
}

fn latest_quorum_election(earlier: &[Event]) -> Option<&Event> {
    latest(earlier, &|it| matches!(it.kind, EventKind::QuorumLeaderElected { .. }))
}

/// Returns the time `ms` before `event`.
fn before(event: &Event, ms: u64) -> Time {
    Time(event.at.0.saturating_sub(Time::from_ms(ms).0))
}
