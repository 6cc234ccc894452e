//! Reconstructs a partition's leadership history, including periods of unavailability, from events.

use lab_common::{
    id::{NodeId, TopicPartition},
    time::Time,
};

use super::{Event, EventKind};

/// An entry in a partition's leadership history, as (time of the change, new leader). The new leader is `Some((broker
/// id, leader epoch if known))`, or `None` if the partition became unavailable at that time.
pub type Leading = (Time, Option<(NodeId, Option<i32>)>);

/// Returns the history of a partition's leaders, oldest first, as reconstructed from `events`. The partition counts as
/// unavailable from the moment its leader fails until a successor is elected, even before the controller detects the
/// failure.
///
/// `now` is the partition's current (leader id or -1, leader epoch). It is taken as the initial state if the events
/// show no earlier one.
pub fn leaders<'a>(
    events: impl Iterator<Item = &'a Event> + Clone,
    partition: &TopicPartition,
    now: (i32, i32),
) -> Vec<Leading> {
    let mut changes: Vec<Leading> = Vec::new();
    // A real cluster already had a leader before observation began.
    let before = events.clone().find_map(|event| match &event.kind {
        EventKind::PartitionChanged { partition: p, previous_leader, .. } if p == partition => {
            Some((*previous_leader, None))
        }
        EventKind::BecameLeader { partition: p, .. } if p == partition => Some((-1, None)),
        EventKind::TopicCreated { topic, .. } if **topic == *partition.topic => Some((-1, None)),
        _ => None,
    });
    let (id, epoch) = before.unwrap_or((now.0, Some(now.1)));
    let mut leading = (id >= 0).then_some(NodeId(id));
    changes.extend(leading.map(|leader| (Time::ZERO, Some((leader, epoch)))));
    for event in events {
        match &event.kind {
            EventKind::PartitionChanged { partition: p, leader, leader_epoch, previous_leader, .. }
                if p == partition && (leader != previous_leader || changes.is_empty()) =>
            {
                leading = (*leader >= 0).then_some(NodeId(*leader));
                changes.push((event.at, leading.map(|leader| (leader, Some(*leader_epoch)))));
            }
            EventKind::BecameLeader { partition: p, leader_epoch, .. }
                if p == partition && leading != Some(event.node) =>
            {
                leading = Some(event.node);
                changes.push((event.at, Some((event.node, Some(*leader_epoch)))));
            }
            EventKind::Killed | EventKind::PowerLost | EventKind::Stopped | EventKind::Paused
                if Some(event.node) == leading =>
            {
                leading = None;
                changes.push((event.at, None));
            }
            _ => {}
        }
    }
    changes
}
