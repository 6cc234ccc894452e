//! The trend of a group's lag, from the events of a simulation. Unlike sampled views, those do not depend on what the
//! page has drawn, so a link or a reload shows the same status.

use lab_common::{id::TopicPartition, time::Time};
use lab_runtime::{
    metrics::{LagSample, LagStatus},
    trace::{Event, EventKind},
    view::{ClusterView, GroupView},
};

use super::groups::assigned;
use crate::cluster::leader_log;

/// Returns the worst status of the group's partitions, from `events`, which are all those up to `view`. Returns `None`
/// if they cannot show it.
pub fn lag_status(view: &ClusterView, events: &[Event], group: &GroupView) -> Option<LagStatus> {
    let last_second = view.at.as_ms() / 1000;
    let first_second = last_second.checked_sub(LagStatus::WINDOW_SECONDS)?;
    let (earlier, window) = events.split_at(events.partition_point(|it| it.at <= Time::from_ms(first_second * 1000)));

    // Under a heavy load, the page evicts routine events before they have left the window.
    earlier.iter().rfind(|it| matches!(it.kind, EventKind::Appended { .. }))?;

    let mut changes = Vec::new();
    for event in window {
        match event.kind {
            EventKind::HighWatermark { as_leader: true, .. } | EventKind::OffsetCommitted { .. } => changes.push(event),
            // No event reports the offsets that a transaction commits.
            EventKind::TransactionEnded { committed: true, .. }
                if view.consumers().any(|it| it.id == event.node && it.group_id.as_ref() == Some(&group.id)) =>
            {
                return None;
            }
            _ => {}
        }
    }

    let status = |(partition, committed): &(TopicPartition, i64)| {
        let end = leader_log(view, partition).filter(|_| *committed >= 0)?.high_watermark;
        let commit = |event: &Event| committed_offset(event, &group.id, partition);
        let at_start = match changes.iter().any(|it| commit(it).is_some()) {
            true => earlier.iter().rev().find_map(commit)?,
            false => *committed,
        };

        let sample = |second: u64| {
            let (before, after) = changes.split_at(changes.partition_point(|it| it.at <= Time::from_ms(second * 1000)));
            LagSample {
                committed: before.iter().rev().find_map(|it| commit(it)).unwrap_or(at_start),
                end: after.iter().find_map(|it| previous_high_watermark(it, partition)).unwrap_or(end),
            }
        };
        let samples: Vec<LagSample> = (first_second..=last_second).map(sample).collect();
        LagStatus::of(&samples, assigned(group).any(|it| it == partition))
    };
    group.committed.iter().filter_map(status).max()
}

fn committed_offset(event: &Event, by: &str, of: &TopicPartition) -> Option<i64> {
    match &event.kind {
        EventKind::OffsetCommitted { group, partition, offset, .. } if group == by && partition == of => Some(*offset),
        _ => None,
    }
}

fn previous_high_watermark(event: &Event, of: &TopicPartition) -> Option<i64> {
    match &event.kind {
        EventKind::HighWatermark { partition, from, .. } if partition == of => Some(*from),
        _ => None,
    }
}
