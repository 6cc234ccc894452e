//! The problems of groups: failed members, rebalances, and partitions without a consumer.

use lab_common::{id::TopicPartition, text::count};
use lab_runtime::{
    trace::Names,
    view::{ClusterView, ConsumerView, GroupState, GroupType, GroupView, Headline, MemberView, ProcessState},
};

use super::{Health, Level, Problem};
use crate::{
    cluster::{is_running, leader_log},
    reconciliation,
};

pub(super) fn problem(view: &ClusterView) -> Option<Health> {
    // The problems of services are reported in terms that need no knowledge of groups.
    let services = || view.applications().filter(|it| it.service().is_some());
    let is_reported = |group: &&GroupView| services().all(|it| it.consumer.group_id.as_ref() != Some(&group.id));
    view.groups().iter().filter(is_reported).find_map(|group| {
        let health = match group.group_type {
            GroupType::Classic => dead_member(view, group).or_else(|| rebalance(view, group)),
            GroupType::Consumer | GroupType::Streams => {
                dead_member(view, group).or_else(|| reconciliation(view, group))
            }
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

fn rebalance(view: &ClusterView, group: &GroupView) -> Option<Health> {
    if let Some(health) = static_return(view, group) {
        return Some(health);
    }
    let late = group.members.iter().filter(|member| !member.awaiting_join).map(|member| member.client_id.as_str());
    let cause = match (group.state, &late.collect::<Vec<_>>()[..]) {
        (GroupState::PreparingRebalance, []) => "the coordinator is waiting for more members".to_owned(),
        (GroupState::PreparingRebalance, [one]) => format!("waiting for consumer {one} to rejoin"),
        (GroupState::PreparingRebalance, many) => format!("waiting for {} members to rejoin", many.len()),
        (GroupState::CompletingRebalance, _) => "the group leader is assigning partitions".to_owned(),
        _ => handover(view, group)?,
    };
    Some(Health::new(Problem::Rebalance, Level::Outage, format!("Group {} is rebalancing", group.id), cause))
}

/// Reports a static member that is taking its partitions back, which needs no rebalance (KIP-345).
fn static_return(view: &ClusterView, group: &GroupView) -> Option<Health> {
    let is_stable = group.state == GroupState::Stable && group.group_type != GroupType::Streams;
    let consumer = unaware(view, group).filter(|_| is_stable)?;
    group.members.iter().find(|it| consumer.member_id.as_ref() == Some(&it.id))?.instance_id.as_ref()?;

    let symptom = format!("Group {} is not reading every partition", group.id);
    let cause = format!("{} is waiting for its assignment", view.name(consumer.id));
    Some(Health::new(Problem::Rebalance, Level::Degraded, symptom, cause))
}

/// A rebalance of a consumer group is no outage, because it pauses only the partitions that move (KIP-848).
fn reconciliation(view: &ClusterView, group: &GroupView) -> Option<Health> {
    if let Some(health) = static_return(view, group) {
        return Some(health);
    }
    let cause =
        reconciliation::group_status(group, |member| member.client_id.clone()).or_else(|| handover(view, group))?;
    Some(Health::new(Problem::Rebalance, Level::Degraded, format!("Group {} is rebalancing", group.id), cause))
}

/// Describes the part of a rebalance in which the coordinator already calls the group stable. Only the lab's own
/// consumers report it.
fn handover(view: &ClusterView, group: &GroupView) -> Option<String> {
    let running = || own_consumers(view, group).filter(|it| it.process == ProcessState::Alive);
    // An instance of a streams group has no position in a task that it is still restoring (KIP-1071).
    if group.state != GroupState::Stable || group.group_type == GroupType::Streams || running().next().is_none() {
        return None;
    }

    if let Some(consumer) = unaware(view, group) {
        return Some(format!("{} is waiting for its assignment", view.name(consumer.id)));
    }

    // The first round of a cooperative rebalance leaves the partitions that move unassigned (KIP-429).
    let (partition, _) =
        group.committed.iter().find(|(name, _)| is_subscribed(group, name) && assigned(group).all(|it| it != name))?;
    Some(format!("{partition} has no owner until the next round"))
}

/// Returns a running consumer that has not received all the partitions that the coordinator has assigned to it.
pub(crate) fn unaware<'a>(view: &'a ClusterView, group: &'a GroupView) -> Option<&'a ConsumerView> {
    own_consumers(view, group).filter(|it| it.process == ProcessState::Alive).find(|consumer| {
        let member = group.members.iter().filter(|it| consumer.member_id.as_ref() == Some(&it.id));
        member.flat_map(|it| &it.partitions).any(|assigned| !has_position(consumer, &assigned.name))
    })
}

/// Returns a partition in which records wait for `group`, although none of its consumers reads it.
pub(super) fn unread<'a>(
    view: &ClusterView,
    headlines: &'a [Headline],
    group: &GroupView,
) -> Option<&'a TopicPartition> {
    // An external consumer that uses `assign()` is no member, so only the trend of its lag shows whether it reads.
    own_consumers(view, group).next()?;

    let committed =
        |name: &TopicPartition| group.committed.iter().find(|(it, _)| it == name).map(|(_, offset)| *offset);
    let is_expected = |name: &TopicPartition| match group.members.is_empty() {
        true => committed(name).is_some() || own_consumers(view, group).any(|it| has_position(it, name)),
        false => is_subscribed(group, name),
    };
    // A consumer that restarts leaves its previous member behind, until that member's session expires (KIP-62).
    let is_left_behind = |member: &MemberView| {
        own_consumers(view, group).any(|it| it.name == member.client_id)
            && view.consumers().all(|it| it.member_id.as_ref() != Some(&member.id))
    };
    let is_read = |name: &TopicPartition| {
        own_consumers(view, group).any(|it| is_running(it.process) && has_position(it, name))
            || group.members.iter().any(|it| it.partitions.iter().any(|at| at.name == *name) && !is_left_behind(it))
    };
    let has_records = |name: &TopicPartition| {
        leader_log(view, name)
            .is_some_and(|log| log.high_watermark > log.log_start_offset.max(committed(name).unwrap_or(0)))
    };

    let is_unread = |headline: &&Headline| {
        let name = &headline.partition.name;
        match group.group_type {
            GroupType::Share => {
                group.members.is_empty()
                    && group.share_partitions.iter().any(|it| it.name == *name && it.lag(headline.high_watermark) > 0)
            }
            _ => is_expected(name) && !is_read(name) && has_records(name),
        }
    };
    headlines.iter().find(is_unread).map(|it| &it.partition.name)
}

fn own_consumers<'a>(view: &'a ClusterView, group: &'a GroupView) -> impl Iterator<Item = &'a ConsumerView> {
    view.consumers().filter(|it| !it.foreign && it.group_id.as_ref() == Some(&group.id))
}

fn has_position(consumer: &ConsumerView, partition: &TopicPartition) -> bool {
    consumer.positions.iter().any(|it| it.name == *partition)
}

pub(super) fn assigned(group: &GroupView) -> impl Iterator<Item = &TopicPartition> {
    group.members.iter().flat_map(|it| &it.partitions).map(|it| &it.name)
}

/// Whether the members read the topic of `partition`. A group keeps the offsets of a topic that it no longer reads.
fn is_subscribed(group: &GroupView, partition: &TopicPartition) -> bool {
    assigned(group).any(|it| it.topic == partition.topic)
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
