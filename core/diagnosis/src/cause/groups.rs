//! The causes of a group's membership changes and rebalances (`GroupMetadataManager`).

use std::ops::Range;

use lab_common::{id::NodeId, time::Time};
use lab_runtime::{
    command::AdminCommand,
    trace::{Event, EventKind, GroupEvent},
};

use super::{admin_command, before, faults, latest};

/// The time that a member may need to find its coordinator again after a fault has ended.
const REDISCOVERY_MS: u64 = 10_000;
/// The time within which a member that revoked partitions starts the second round of a cooperative rebalance.
const REJOIN_MS: u64 = 1000;
/// The default `session.timeout.ms`, plus the time that a new coordinator needs to load its groups.
const SESSION_MS: Range<u64> = 45_000..46_000;

pub(super) fn cause<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let group = group_of(&event.kind)?;
    match &event.kind {
        EventKind::MemberJoined { .. } | EventKind::StaticMemberReturned { .. } => of_join(event, earlier),
        EventKind::MemberLeft { member, .. } => of_departure(event, earlier, member),
        EventKind::PartitionsRevoked { lost: true, .. } => None,
        kind if starts_rebalance(kind) => of_rebalance(event, earlier, group),
        _ => latest(earlier, &|it| starts_rebalance(&it.kind) && group_of(&it.kind) == Some(group)),
    }
}

/// Returns the group whose membership or assignment the event concerns.
pub(crate) fn group_of(kind: &EventKind) -> Option<&str> {
    match kind {
        EventKind::MemberJoined { group, .. }
        | EventKind::StaticMemberReturned { group, .. }
        | EventKind::MemberLeft { group, .. }
        | EventKind::RebalanceStarted { group, .. }
        | EventKind::GenerationBegan { group, .. }
        | EventKind::GroupStable { group, .. }
        | EventKind::PartitionsAssigned { group, .. }
        | EventKind::PartitionsRevoked { group, .. }
        | EventKind::Group(
            GroupEvent::EpochBumped { group, .. }
            | GroupEvent::MemberReconciled { group, .. }
            | GroupEvent::Stable { group, .. },
        ) => Some(group),
        _ => None,
    }
}

/// Returns the latest sign of the client behind the member ID `wanted`, as its node and a time at which it was running.
pub(crate) fn client_of(earlier: &[Event], wanted: &str) -> Option<(NodeId, Time)> {
    earlier.iter().rev().find_map(|it| match &it.kind {
        EventKind::PartitionsAssigned { member, .. } if member == wanted => Some((it.node, it.at)),
        EventKind::MemberJoined { member, .. } | EventKind::StaticMemberReturned { member, .. } if member == wanted => {
            Some((sender(it, earlier)?, it.at))
        }
        _ => None,
    })
}

fn of_join<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let client = sender(event, earlier)?;
    let assigned = latest(earlier, &|it| {
        it.node == client
            && matches!(&it.kind, EventKind::PartitionsAssigned { partitions, .. } if !partitions.is_empty())
    });
    let since = assigned.map_or(Time(0), |it| it.at);
    let expelled = |it: &Event| {
        matches!(&it.kind, EventKind::MemberLeft { member, .. }
            if it.at >= since && client_of(earlier, member).is_some_and(|(node, _)| node == client))
    };

    faults::remedy(earlier, client, &[], since)
        .or_else(|| faults::remedy(earlier, client, &[event.node], since))
        .or_else(|| latest(earlier, &expelled))
}

/// A member ID ends with its process, and its session expires even if the consumer has restarted since (KIP-62).
fn of_departure<'a>(event: &Event, earlier: &'a [Event], member: &str) -> Option<&'a Event> {
    let (client, seen) = client_of(earlier, member)?;
    let ended = earlier.iter().find(|it| it.at >= seen && it.node == client && faults::ends_process(&it.kind));
    let lasting = faults::obstacle(earlier, client, event.node, event.at);
    let blocked = lasting.filter(|it| !matches!(it.kind, EventKind::LinkSlowed { .. }));

    let first = ended.into_iter().chain(blocked).chain(of_lost_coordinator(event, earlier)).min_by_key(|it| it.at);
    first
        .or_else(|| faults::obstacle(earlier, client, event.node, before(event, REDISCOVERY_MS)))
        .or_else(|| of_stale_coordinator(event, earlier))
}

/// A new coordinator starts every member's session again, and expels those that still wait for the old coordinator
/// (`GroupMetadataManager.onLoaded`).
fn of_lost_coordinator<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    latest(earlier, &|it| {
        SESSION_MS.contains(&event.at.ms_since(it.at))
            && matches!(it.kind, EventKind::BrokerFenced { broker, .. } if has_coordinated(broker, event, earlier))
    })
}

/// While a former coordinator is still fenced, a member may keep waiting for it, also after the group has moved again.
fn of_stale_coordinator<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let is_back = |broker: NodeId, since: Time| {
        earlier.iter().any(|it| it.at > since && it.kind == EventKind::BrokerUnfenced { broker })
    };
    let stale = latest(earlier, &|it| {
        event.at.ms_since(it.at) >= SESSION_MS.start
            && matches!(it.kind, EventKind::BrokerFenced { broker, .. } if has_coordinated(broker, event, earlier) && !is_back(broker, it.at))
    })?;

    let moved_again = |it: &Event| {
        SESSION_MS.contains(&event.at.ms_since(it.at)) && matches!(it.kind, EventKind::BrokerFenced { .. })
    };
    latest(earlier, &moved_again).or(Some(stale))
}

fn has_coordinated(broker: NodeId, event: &Event, earlier: &[Event]) -> bool {
    earlier.iter().any(|it| it.node == broker && group_of(&it.kind) == group_of(&event.kind))
}

fn of_rebalance<'a>(event: &Event, earlier: &'a [Event], group: &str) -> Option<&'a Event> {
    let of_group = |it: &Event| group_of(&it.kind) == Some(group);
    let previous = earlier.iter().rposition(|it| of_group(it) && starts_rebalance(&it.kind));
    let since = &earlier[previous.unwrap_or(0)..];

    let membership = |it: &Event| {
        let changes = matches!(
            it.kind,
            EventKind::MemberJoined { .. } | EventKind::StaticMemberReturned { .. } | EventKind::MemberLeft { .. }
        );
        changes && of_group(it) && (event.cause == Some(it.id) || event.at.ms_since(it.at) == 0)
    };
    // A member that revoked partitions rejoins, so that a second round can assign them (KIP-429).
    let first_round = |it: &Event| {
        let ends_round = matches!(it.kind, EventKind::GroupStable { .. } | EventKind::PartitionsAssigned { .. });
        ends_round && of_group(it) && event.at.ms_since(it.at) <= REJOIN_MS
    };
    // A classic group notices new partitions only at its leader's next metadata refresh (`metadata.max.age.ms`).
    let reads = |topic: &str| {
        earlier.iter().any(|it| {
            matches!(&it.kind, EventKind::PartitionsAssigned { partitions, .. }
                if of_group(it) && partitions.iter().any(|it| it.topic == topic))
        })
    };
    let topics = |it: &Event| match admin_command(&it.kind) {
        Some(AdminCommand::Grow { topic, .. } | AdminCommand::DeleteTopic { topic }) => reads(&topic),
        _ => false,
    };

    latest(since, &membership).or_else(|| latest(since, &first_round)).or_else(|| latest(since, &topics))
}

pub(crate) fn starts_rebalance(kind: &EventKind) -> bool {
    matches!(kind, EventKind::RebalanceStarted { .. } | EventKind::Group(GroupEvent::EpochBumped { .. }))
}

/// Returns the node whose request caused `event`, which only a simulation records.
pub(crate) fn sender(event: &Event, earlier: &[Event]) -> Option<NodeId> {
    let cause = event.cause?;
    if cause.node() != event.node {
        return Some(cause.node());
    }

    // One request may cause several events, such as a conversion of the group before the join.
    let index = earlier.iter().rposition(|it| it.id == cause && it.at == event.at)?;
    sender(&earlier[index], &earlier[..index])
}
