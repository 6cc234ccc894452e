//! The problems of groups: failed members and rebalances.

use lab_common::{id::TopicPartition, text::count};
use lab_runtime::{
    trace::Names,
    view::{ClusterView, GroupState, GroupType, GroupView, MemberView, ProcessState},
};

use super::{Health, Level, Problem};
use crate::reconciliation;

pub(super) fn problem(view: &ClusterView) -> Option<Health> {
    // The problems of services are reported in terms that need no knowledge of groups.
    let services = || view.applications().filter(|it| it.service().is_some());
    let is_reported = |group: &&GroupView| services().all(|it| it.consumer.group_id.as_ref() != Some(&group.id));
    view.groups().iter().filter(is_reported).find_map(|group| {
        let health = match group.group_type {
            GroupType::Classic => dead_member(view, group).or_else(|| rebalance(group)),
            GroupType::Consumer | GroupType::Streams => dead_member(view, group).or_else(|| reconciliation(group)),
            GroupType::Share => dead_share_member(view, group),
        }?;
        Some(Health { group: Some(group.id.clone()), ..health })
    })
}

fn dead_member(view: &ClusterView, group: &GroupView) -> Option<Health> {
    let (member, consumer) =
        group.members.iter().filter(|member| !member.partitions.is_empty()).find_map(|member| {
            let consumer = view.consumers().find(|it| it.member_id.as_ref() == Some(&member.id))?;
            matches!(consumer.process, ProcessState::Down | ProcessState::Paused).then_some((member, consumer))
        })?;
    let symptom = format!("Group {} is not reading {}", group.id, count(member.partitions.len(), "partition"));
    let cause = format!("{} is {}", view.name(consumer.id), consumer.process.name());
    let countdown = member.session_ends.map(|ends| ("Session timeout", ends.ms_since(view.at)));
    Some(Health {
        countdown,
        ..Health::new(Problem::StalledGroup, Level::Outage, symptom, cause).caused_by(consumer.id)
    })
}

fn rebalance(group: &GroupView) -> Option<Health> {
    let late = group.members.iter().filter(|member| !member.awaiting_join).map(|member| member.client_id.as_str());
    let cause = match (group.state, &late.collect::<Vec<_>>()[..]) {
        (GroupState::PreparingRebalance, []) => "the coordinator is waiting for more members".to_owned(),
        (GroupState::PreparingRebalance, [one]) => format!("waiting for consumer {one} to rejoin"),
        (GroupState::PreparingRebalance, many) => format!("waiting for {} members to rejoin", many.len()),
        (GroupState::CompletingRebalance, _) => "the group leader is assigning partitions".to_owned(),
        _ => return None,
    };
    Some(Health::new(Problem::Rebalance, Level::Outage, format!("Group {} is rebalancing", group.id), cause))
}

/// A rebalance of a consumer group is no outage, because it pauses only the partitions that move (KIP-848).
fn reconciliation(group: &GroupView) -> Option<Health> {
    let cause = reconciliation::group_status(group, |member| member.client_id.clone())?;
    Some(Health::new(Problem::Rebalance, Level::Degraded, format!("Group {} is rebalancing", group.id), cause))
}

/// A failed member of a share group holds up only the records that it has locked, and the partitions that it
/// shares with no running member (KIP-932).
fn dead_share_member(view: &ClusterView, group: &GroupView) -> Option<Health> {
    let failed = |member: &MemberView| {
        let consumer = view.consumers().find(|it| it.member_id.as_ref() == Some(&member.id));
        consumer.filter(|it| matches!(it.process, ProcessState::Down | ProcessState::Paused))
    };
    let running = || group.members.iter().filter(|member| failed(member).is_none());
    group.members.iter().find_map(|member| {
        let consumer = failed(member)?;
        let cause = format!("{} is {}", view.name(consumer.id), consumer.process.name());
        let is_read = |name: &TopicPartition| running().flat_map(|other| &other.partitions).any(|it| it.name == *name);
        let unread = member.partitions.iter().filter(|it| !is_read(&it.name)).count();
        if unread > 0 {
            let symptom = format!("Group {} is not reading {}", group.id, count(unread, "partition"));
            let countdown = member.session_ends.map(|ends| ("Session timeout", ends.ms_since(view.at)));
            return Some(Health {
                countdown,
                ..Health::new(Problem::StalledGroup, Level::Outage, symptom, cause).caused_by(consumer.id)
            });
        }
        let (records, left_ms) = locked_by(view, group, member)?;
        let symptom = format!("Group {} is waiting for {}", group.id, count(records, "locked record"));
        Some(Health {
            countdown: Some(("Lock timeout", left_ms)),
            ..Health::new(Problem::StalledGroup, Level::Degraded, symptom, cause).caused_by(consumer.id)
        })
    })
}

/// Returns the number of records that `member` has locked, and the milliseconds until its first lock expires.
fn locked_by(view: &ClusterView, group: &GroupView, member: &MemberView) -> Option<(i64, u64)> {
    let ranges = view.share_partitions(&group.id).into_iter().flat_map(|it| it.ranges);
    let locks = ranges.filter_map(|range| {
        let (_, ends) = range.lock.filter(|(holder, _)| *holder == member.id)?;
        Some((range.last - range.first + 1, ends.ms_since(view.at)))
    });
    locks.reduce(|a, b| (a.0 + b.0, a.1.min(b.1)))
}
