//! Finds the fault that kept two nodes apart, and the action that ended it.

use lab_common::{id::NodeId, time::Time};
use lab_runtime::{
    trace::{DirectoryChange, Event, EventKind},
    view::DirectoryFault,
};

use super::latest;

/// Less added latency than this cannot make a request time out.
const HARMLESS_LATENCY_MS: u64 = 200;

/// Returns the fault that has kept `node` from `peer` for longest, among those that lasted beyond `since`.
pub(super) fn obstacle(earlier: &[Event], node: NodeId, peer: NodeId, since: Time) -> Option<&Event> {
    let mut candidates = between(earlier, node, &[peer]);
    candidates.retain(|(_, end)| end.is_none_or(|end| end.at >= since));

    // A peer that reports a time-out is running, and a slow link still delivers, so these explain the least.
    let weakness = |fault: &Event| match fault.kind {
        EventKind::LinkCut { .. } => 0,
        EventKind::LinkSlowed { .. } => 2,
        _ if fault.node != node => 1,
        _ => 0,
    };
    candidates.into_iter().map(|(fault, _)| fault).min_by_key(|fault| weakness(fault))
}

/// Returns the latest action from `since` on that started `node`, or ended a fault between it and one of `peers`.
pub(super) fn remedy<'a>(earlier: &'a [Event], node: NodeId, peers: &[NodeId], since: Time) -> Option<&'a Event> {
    let started = latest(earlier, &|it| it.node == node && matches!(it.kind, EventKind::Started));
    let ends = between(earlier, node, peers).into_iter().filter_map(|(fault, end)| {
        let is_latency = matches!(fault.kind, EventKind::LinkSlowed { .. });
        Some((!is_latency, end?))
    });

    let candidates = ends.chain(started.map(|it| (true, it))).filter(|(_, end)| end.at >= since);
    candidates.max_by_key(|(was_blocked, end)| (*was_blocked, end.at)).map(|(_, end)| end)
}

/// Returns the action that ended the process whose exit `event` reports.
pub(super) fn of_exit<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let is_fatal = |kind: &EventKind| ends_process(kind) || is_disk_fault(kind);
    let last = latest(earlier, &|it| it.node == event.node && (is_fatal(&it.kind) || it.kind == EventKind::Started));
    last.filter(|it| it.kind.is_action() && is_fatal(&it.kind))
}

/// Returns the event that ended the previous process of `node`.
pub(super) fn last_exit(node: NodeId, earlier: &[Event]) -> Option<&Event> {
    latest(earlier, &|it| it.node == node && ends_process(&it.kind))
}

/// Returns the latest action on a disk of `node`.
pub(super) fn of_disk(node: NodeId, earlier: &[Event]) -> Option<&Event> {
    latest(earlier, &|it| it.node == node && (is_disk_fault(&it.kind) || is_disk_repair(&it.kind)))
}

/// Returns the fault of a disk of `node`, unless it has been repaired.
pub(super) fn disk_fault(node: NodeId, earlier: &[Event]) -> Option<&Event> {
    of_disk(node, earlier).filter(|it| is_disk_fault(&it.kind))
}

pub(crate) fn is_fault(kind: &EventKind) -> bool {
    is_outage(kind)
        || is_disk_fault(kind)
        || matches!(
            kind,
            EventKind::LinkCut { .. } | EventKind::LinkSlowed { ms: 1.., .. } | EventKind::LinkReset { .. }
        )
}

/// Whether the event stops its node from responding.
pub(crate) fn is_outage(kind: &EventKind) -> bool {
    ends_process(kind) || matches!(kind, EventKind::Paused)
}

pub(crate) fn ends_process(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::Killed | EventKind::PowerLost | EventKind::StopAsked | EventKind::Stopped | EventKind::DiskFailed
    )
}

fn is_disk_fault(kind: &EventKind) -> bool {
    matches!(disk_change(kind), Some(DirectoryFault::Fail | DirectoryFault::Fill))
}

pub(crate) fn is_disk_repair(kind: &EventKind) -> bool {
    disk_change(kind).is_some() && !is_disk_fault(kind)
}

fn disk_change(kind: &EventKind) -> Option<DirectoryFault> {
    match kind {
        EventKind::DiskFull { full: true } => Some(DirectoryFault::Fill),
        EventKind::DiskFull { full: false } => Some(DirectoryFault::Free),
        EventKind::Directory(it) => match it.change {
            DirectoryChange::Injected { fault } => Some(fault),
            _ => None,
        },
        _ => None,
    }
}

/// Returns the faults of `node`, of `peers` and of its links to them, oldest first, each with the action that ended it.
fn between<'a>(earlier: &'a [Event], node: NodeId, peers: &[NodeId]) -> Vec<(&'a Event, Option<&'a Event>)> {
    let mut faults = Vec::new();
    for (index, event) in earlier.iter().enumerate() {
        let is_between = match event.kind {
            EventKind::LinkCut { a, b, .. } | EventKind::LinkSlowed { a, b, ms: HARMLESS_LATENCY_MS.. } => {
                (a == node && peers.contains(&b)) || (b == node && peers.contains(&a))
            }
            _ => is_outage(&event.kind) && (event.node == node || peers.contains(&event.node)),
        };
        if is_between {
            faults.push((event, earlier[index + 1..].iter().find(|later| ends(later, event))));
        }
    }
    faults
}

/// Whether the action `later` repairs `fault`.
pub(crate) fn ends(later: &Event, fault: &Event) -> bool {
    match (&fault.kind, &later.kind) {
        (
            EventKind::LinkCut { a, b, .. } | EventKind::LinkSlowed { a, b, .. },
            EventKind::LinkHealed { a: x, b: y },
        )
        | (EventKind::LinkSlowed { a, b, .. }, EventKind::LinkSlowed { a: x, b: y, .. }) => {
            (a, b) == (x, y) || (a, b) == (y, x)
        }
        (EventKind::LinkCut { .. } | EventKind::LinkSlowed { .. }, kind) => matches!(kind, EventKind::LinksHealed),
        (EventKind::Paused, EventKind::Resumed) | (_, EventKind::Started) => later.node == fault.node,
        _ => false,
    }
}
