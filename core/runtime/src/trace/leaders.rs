//! Reconstructs a partition's leadership history, including periods of unavailability, from events.

use lab_common::{
    id::{NodeId, TopicPartition},
    time::Time,
};

use super::{Event, EventKind};

/// A change of a partition's leader, as (time, new leader). The new leader is (broker id, leader epoch if known), or
/// `None` if the partition became unavailable.
pub type Leading = (Time, Option<(NodeId, Option<i32>)>);

/// Returns the leader changes of `partition`, oldest first, rebuilt from `events`. The partition counts as unavailable
/// as soon as its leader fails, even before the controller notices.
///
/// `now` is the current (leader id, leader epoch), with id -1 for no leader. It starts the history if the events show
/// nothing earlier.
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
    // The leader that was paused, for as long as no other has replaced it.
    let mut paused = None;
    for event in events {
        let known = changes.len();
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
            EventKind::Resumed if paused.is_some_and(|(leader, _)| leader == event.node) => {
                leading = Some(event.node);
                changes.push((event.at, paused));
            }
            _ => {}
        }
        if changes.len() > known {
            paused =
                changes[..known].last().and_then(|(_, leader)| *leader).filter(|_| event.kind == EventKind::Paused);
        }
    }
    changes
}
