//! The past that a cluster's view does not contain.

use lab_common::{id::NodeId, time::Time};
use lab_runtime::{
    metrics::LagStatus,
    trace::{Event, EventKind},
    view::ClusterView,
};

use crate::narrative::Narratives;

/// The events, lag statuses and narratives up to the time of a view.
#[derive(Clone, Copy)]
pub struct Evidence<'a> {
    /// The events up to the view, oldest first. Background events may be missing, and old ones other than actions.
    pub events: &'a [Event],
    /// The lag status of each group that has one.
    pub lag: &'a [(String, LagStatus)],
    pub narratives: &'a Narratives,
    /// The time from which narratives, harms and the user's actions count.
    pub since: Time,
}

/// Returns the events of the last `ms` milliseconds.
pub(crate) fn recent<'a>(view: &ClusterView, events: &'a [Event], ms: u64) -> &'a [Event] {
    &events[events.partition_point(|event| view.at.ms_since(event.at) >= ms)..]
}

/// Returns the latest action that started, stopped, paused or resumed a process.
pub(crate) fn last_transition(events: &[Event], process: NodeId) -> Option<&Event> {
    let is_transition = |kind: &EventKind| stops(kind) || matches!(kind, EventKind::Started | EventKind::Resumed);
    events.iter().rfind(|event| event.node == process && is_transition(&event.kind))
}

/// Whether the event is an action that keeps a process from running.
pub(crate) fn stops(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::Killed | EventKind::PowerLost | EventKind::DiskFailed | EventKind::StopAsked | EventKind::Paused
    )
}
