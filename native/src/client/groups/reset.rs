//! Computes a plan of new offsets, and applies it, if necessary despite the group's members.
//!
//! Minutes may pass in between, so a plan is compared with the group and the logs again just before its offset commit.

use std::{
    collections::BTreeSet,
    thread,
    time::{Duration, Instant},
};

use lab_browse::groups::{Change, Method, MovingTarget, Plan};
use lab_client::tool::admin::{
    self, AdminError, CommittedOffset, CommittedOffsets, Destination, EARLIEST, GroupDescription, LATEST, Member,
    Offsets, OffsetsFile, OnPartitionError, ResetTarget, Transport, with_group_coordinator,
};
use lab_common::id::TopicPartition;
use lab_protocol::wire::{
    error::ErrorCode,
    leave_group::{LeaveGroupRequest, MemberIdentity},
};
use lab_runtime::view::GroupType;

use super::{Progress, find, hidden_offsets_note, is_share, leaders, no_offsets};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::{
            Connections, kafka_error,
            permissions::{check_may_commit, check_may_reset},
        },
        records::offsets::{check_partition, topic},
    },
};

/// The pause between attempts, which is shorter than the restart of any consumer.
pub(crate) const RETRY_PAUSE: Duration = Duration::from_millis(100);
pub(crate) const WAIT_LIMIT: Duration = Duration::from_secs(60 * Method::WAIT_MINUTES);
const REMOVAL_LIMIT: Duration = Duration::from_secs(20);
/// The time between removals, which is longer than the default `group.initial.rebalance.delay.ms`.
const REMOVAL_PAUSE: Duration = Duration::from_secs(4);
const MAX_NOTES: usize = 5;

/// The partitions to reset. Without a topic, they are all in which the group has an offset.
#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub(crate) topic: Option<&'a str>,
    pub(crate) partition: Option<i32>,
}

/// Computes the offsets to which `target` moves a group. The group may have members.
pub(crate) fn plan(cluster: &mut Connections, group: &str, scope: Scope<'_>, target: ResetTarget) -> Outcome<Plan> {
    with_group_coordinator(cluster, group, |cluster, coordinator| {
        let found = find(cluster, group, coordinator)?;
        let Progress { mut partitions, offsets } = Progress::fetch(cluster, group, coordinator, found.as_ref())?;
        if let Some(name) = scope.topic {
            let topic = topic(cluster, name)?;
            scope.partition.map(|partition| check_partition(&topic, partition)).transpose()?;
            let all = topic.partitions.iter().map(|partition| partition.partition_index);
            let chosen = all.filter(|index| scope.partition.is_none_or(|partition| partition == *index));
            partitions = chosen.map(|index| TopicPartition::new(name, index)).collect();
        }
        if partitions.is_empty() {
            return Err(no_offsets(cluster, group).next("Name a topic with --topic."));
        }
        let committed =
            offsets.iter().map(|(name, &offset)| (name.clone(), CommittedOffset { offset, leader_epoch: None }));
        let (leaders, committed) = (leaders(cluster, &partitions)?, committed.collect());
        let planned = admin::plan_reset(cluster, &partitions, &leaders, &committed, target, OnPartitionError::Skip)?;
        let requested = partitions.into_iter().map(|name| {
            let requested = match target {
                ResetTarget::Offset(offset) => Some(offset),
                ResetTarget::Shift(by) => offsets.get(&name).map(|offset| offset.saturating_add(by)),
                _ => planned.get(&name).copied(),
            };
            (name, requested)
        });
        let plan =
            Plan { group: group.into(), is_relative: matches!(target, ResetTarget::Shift(_)), ..Plan::default() };
        let mut plan = fill(cluster, plan, requested.collect(), &offsets)?;
        if scope.topic.is_none() {
            plan.notes.extend(hidden_offsets_note(cluster));
        }
        Ok(Plan { moving: moving_target(scope, target), ..plan })
    })
}

fn moving_target(scope: Scope<'_>, target: ResetTarget) -> Option<MovingTarget> {
    let time = match target {
        ResetTarget::Latest => None,
        ResetTarget::Time(at_ms) => Some(at_ms),
        ResetTarget::Earliest | ResetTarget::Offset(_) | ResetTarget::Shift(_) | ResetTarget::Current => return None,
    };
    Some(MovingTarget { time, topic: scope.topic.map(str::to_owned), partition: scope.partition })
}

/// Computes the reset that restores a group's offsets from `file`. Every partition in it must exist.
pub(crate) fn plan_restore(cluster: &mut Connections, group: &str, file: &OffsetsFile) -> Outcome<Plan> {
    let requested =
        file.of(group).ok_or_else(|| Failure::usage(format!("the file has no offsets for group {group}")))?;
    let current = super::offsets(cluster, group)?;
    cluster.retrying(|cluster| {
        let names: Vec<&TopicPartition> = requested.keys().collect();
        for of_topic in names.chunk_by(|a, b| a.topic == b.topic) {
            let topic = topic(cluster, &of_topic[0].topic)?;
            of_topic.iter().try_for_each(|name| check_partition(&topic, name.partition))?;
        }
        let requested = requested.iter().map(|(name, offset)| (name.clone(), Some(*offset))).collect();
        fill(cluster, Plan { group: group.into(), ..Plan::default() }, requested, &current)
    })
}

/// Adds the `requested` offsets to `plan`, and a note for each that lies outside its log. Fails if one is missing.
fn fill(
    cluster: &mut Connections,
    mut plan: Plan,
    requested: Vec<(TopicPartition, Option<i64>)>,
    current: &Offsets,
) -> Outcome<Plan> {
    let (starts, ends) = bounds(cluster, &requested.iter().map(|(name, _)| name.clone()).collect())?;
    for (name, requested) in requested {
        let (from, end) = (current.get(&name).copied(), ends.get(&name).copied());
        let Some(requested) = requested else {
            // Kafka's tool fails too, because a group that is reset in part replays only some of its records.
            if end.is_none() {
                let failure = Failure::new(format!("{name} has no available leader, so no offset was reset"));
                return Err(failure.next("Try again when it has one, or choose others with --topic and --partition."));
            }
            // A partition that never had a record has no offset to move, and the group misses nothing there.
            if end == Some(0) {
                continue;
            }
            let failure = Failure::new(format!("the group has no offset in {name} to start from, so none was reset"));
            return Err(failure.next("Choose the other partitions with --topic and --partition."));
        };
        // Kafka's tool also clamps an offset to the log's range.
        let to = requested.min(end.unwrap_or(requested)).max(starts.get(&name).copied().unwrap_or(0));
        if to != requested {
            let side = if to < requested { "end" } else { "start" };
            plan.notes.push(format!("Offset {requested} is outside {name}, so its {side}, {to}, is used."));
        }
        plan.changes.push(Change { topic: name.topic, partition: name.partition, from, to, end });
    }
    if plan.notes.len() > MAX_NOTES {
        let more = plan.notes.split_off(MAX_NOTES - 1).len();
        plan.notes.push(format!("{more} more partitions get another offset."));
    }
    match plan.changes.is_empty() {
        true => Err(Failure::new("there is no offset to reset")),
        false => Ok(plan),
    }
}

/// Returns the start and the end offsets of those `partitions` that have a leader.
fn bounds(cluster: &mut Connections, partitions: &BTreeSet<TopicPartition>) -> Outcome<(Offsets, Offsets)> {
    let leaders = leaders(cluster, partitions)?;
    let starts = admin::list_offsets(cluster, &leaders, EARLIEST, OnPartitionError::Skip)?;
    Ok((starts, admin::list_offsets(cluster, &leaders, LATEST, OnPartitionError::Skip)?))
}

/// Commits the offsets of `plan`, and returns the changes that it really made. Blocks for as long as `method` allows.
pub(crate) fn apply(cluster: &mut Connections, plan: &Plan, method: Method) -> Outcome<Vec<Change>> {
    let (began, mut removed_at) = (Instant::now(), None::<Instant>);
    loop {
        // A member that is waiting for a JoinGroup response rejoins as soon as it is removed, and may be faster than
        // the offset commit. A member of a stable group notices only at its next heartbeat.
        let removes = method == Method::RemoveMembers && removed_at.is_none_or(|at| at.elapsed() >= REMOVAL_PAUSE);
        let state = match attempt(cluster, plan, removes)? {
            Attempt::Applied(changes) => return Ok(changes),
            Attempt::HasMembers(state) => state,
        };
        removed_at = removes.then(Instant::now).or(removed_at);
        match method {
            Method::Now => return Err(has_members(&plan.group, &state)),
            Method::WhenEmpty if began.elapsed() >= WAIT_LIMIT => return Err(never_empty(&plan.group)),
            Method::RemoveMembers if began.elapsed() >= REMOVAL_LIMIT => {
                let failure = format!("the members of group {} kept rejoining, so no offset was reset", plan.group);
                return Err(Failure::new(failure).next("Stop the consumers first."));
            }
            _ => thread::sleep(RETRY_PAUSE),
        }
    }
}

fn has_members(group: &str, state: &str) -> Failure {
    Failure::new(format!("group {group} is {state}: offsets can be reset only while it has no members"))
        .next("Stop its consumers first; a killed consumer remains a member until its session times out.")
}

pub(crate) fn never_empty(group: &str) -> Failure {
    Failure::new(format!("group {group} was not empty within {} minutes, so no offset was reset", Method::WAIT_MINUTES))
}

/// Fails if [`Method::Now`] would fail because of the group's members.
pub(crate) fn check_empty(cluster: &mut Connections, group: &str) -> Outcome {
    let found = with_group_coordinator(cluster, group, |cluster, coordinator| find(cluster, group, coordinator))?;
    let active = found.filter(|found| !found.is_inactive());
    active.map_or(Ok(()), |found| Err(has_members(group, &found.state)))
}

/// Fails if the login or the group's type would keep `method` from applying `plan`. Nothing is changed.
pub(crate) fn check_possible(cluster: &mut Connections, plan: &Plan, method: Method) -> Outcome {
    let group = &plan.group;
    with_group_coordinator(cluster, group, |cluster, coordinator| {
        let active = find(cluster, group, coordinator)?.filter(|found| !found.is_inactive());
        if method == Method::RemoveMembers
            && let Some(active) = active
        {
            check_removable(group, &active)?;
        }
        check_may_reset(cluster, group, coordinator)?;
        check_may_commit(cluster, &topics_of(plan))
    })
}

pub(crate) enum Attempt {
    /// These offsets were committed. Each `from` is the offset that was replaced.
    Applied(Vec<Change>),
    /// Nothing was committed, because the group is in this state.
    HasMembers(String),
}

/// Commits the offsets of `plan` if the group is empty, or can be emptied. A plan that is out of date is a usage error.
pub(crate) fn attempt(cluster: &mut Connections, plan: &Plan, removes_members: bool) -> Outcome<Attempt> {
    let group = &plan.group;
    with_group_coordinator(cluster, group, |cluster, coordinator| {
        let found = find(cluster, group, coordinator)?;
        let current = |cluster: &mut Connections| {
            Progress::fetch(cluster, group, coordinator, found.as_ref()).map(|progress| progress.offsets)
        };
        if let Some(active) = found.as_ref().filter(|found| !found.is_inactive()) {
            let current = current(cluster)?;
            if !removes_members {
                // A fixed plan that is void fails now, before the user stops the consumers for it.
                if plan.moving.is_none() {
                    plan.changes.iter().try_for_each(|it| check_change(plan, it, it.to, &current))?;
                }
                return Ok(Attempt::HasMembers(active.state.clone()));
            }
            // No member is removed for a void plan. The check is repeated below, because one may still commit.
            resolve(cluster, plan, &current)?;
            remove_members(cluster, group, coordinator, active)?;
        }
        let current = current(cluster)?;
        let changes = resolve(cluster, plan, &current)?;
        let offsets: Offsets = changes.iter().map(|it| (name_of(it), it.to)).collect();
        let is_share = found.as_ref().is_some_and(is_share);
        let store = if is_share { admin::alter_share_offsets } else { admin::commit_offsets };
        let joined = [ErrorCode::UnknownMemberId, ErrorCode::RebalanceInProgress, ErrorCode::NonEmptyGroup];
        match store(cluster, group, coordinator, &offsets) {
            Err(AdminError::Rejected { code, .. }) if joined.contains(&ErrorCode::from_code(code)) => {
                Ok(Attempt::HasMembers("active again".into()))
            }
            result => Ok(result.map(|()| Attempt::Applied(changes))?),
        }
    })
}

fn topics_of(plan: &Plan) -> Vec<&str> {
    Vec::from_iter(BTreeSet::from_iter(plan.changes.iter().map(|it| it.topic.as_str())))
}

fn name_of(change: &Change) -> TopicPartition {
    TopicPartition::new(&change.topic, change.partition)
}

/// Returns the changes that `plan` makes now to the group's `current` offsets, or fails if the plan is out of date.
fn resolve(cluster: &mut Connections, plan: &Plan, current: &Offsets) -> Outcome<Vec<Change>> {
    check_may_commit(cluster, &topics_of(plan))?;

    let mut offsets: Offsets = plan.changes.iter().map(|it| (name_of(it), it.to)).collect();
    if let Some(moving) = &plan.moving {
        let partitions: BTreeSet<TopicPartition> = offsets.into_keys().collect();
        // Negative timestamps have special meanings in ListOffsets.
        let target = moving.time.map_or(ResetTarget::Latest, |at_ms| ResetTarget::Time(at_ms.max(0)));
        let leaders = leaders(cluster, &partitions)?;
        let committed = CommittedOffsets::new();
        offsets = admin::plan_reset(cluster, &partitions, &leaders, &committed, target, OnPartitionError::Fail)?;
    }
    let mut changes = Vec::new();
    for change in &plan.changes {
        let name = name_of(change);
        let no_leader = || Failure::new(format!("{name} has no leader now, so no offset was reset"));
        let to = *offsets.get(&name).ok_or_else(no_leader)?;
        check_change(plan, change, to, current)?;
        changes.push(Change { from: current.get(&name).copied(), to, ..change.clone() });
    }
    check_range(cluster, &offsets)?;
    Ok(changes)
}

/// Fails if committing `to` now would not do what the preview of `change` showed.
fn check_change(plan: &Plan, change: &Change, to: i64, current: &Offsets) -> Outcome {
    let name = name_of(change);
    let now = current.get(&name).copied();
    // The plan's own offset passes, so that it can be retried.
    let is_stale = plan.is_relative && now != change.from && now != Some(to);
    let turns_backward = now > Some(to) && change.from <= Some(change.to);
    let turns_forward = plan.moving.is_none() && now.is_some_and(|now| now < to) && change.from >= Some(change.to);
    let [from, now] = [change.from, now].map(|it| it.map_or("none".into(), |offset| offset.to_string()));
    let changed = format!("the offset of {name} has changed from {from} to {now} since the reset was computed");
    let cause = if is_stale {
        format!("{changed}, so none was reset")
    } else if turns_backward || turns_forward {
        let direction = if turns_backward { "backward" } else { "forward" };
        format!("{changed}. Offset {to} would now move the group {direction}, so none was reset")
    } else {
        return Ok(());
    };
    Err(Failure::usage(cause).next("Compute the reset again if you still want it."))
}

/// Fails if an offset lies outside its log, where it would leave the consumer's position to `auto.offset.reset`.
fn check_range(cluster: &mut Connections, offsets: &Offsets) -> Outcome {
    let (starts, ends) = bounds(cluster, &offsets.keys().cloned().collect())?;
    let is_outside = |(name, offset): &(&TopicPartition, &i64)| {
        *offset < starts.get(name).unwrap_or(&0) || ends.get(name).is_some_and(|end| *offset > end)
    };
    offsets.iter().find(is_outside).map_or(Ok(()), |(name, offset)| {
        Err(Failure::usage(format!("offset {offset} is outside {name} now, so no offset was reset")))
    })
}

fn check_removable(group: &str, found: &GroupDescription) -> Outcome {
    if matches!(found.group_type, GroupType::Share | GroupType::Streams) {
        let failure =
            Failure::usage(format!("cannot remove the members of {group}, which is a share or streams group"));
        return Err(failure.next("Stop its consumers instead."));
    }
    Ok(())
}

/// Removes all members, as `Admin.removeMembersFromConsumerGroup` does (KIP-571).
fn remove_members(cluster: &mut Connections, group: &str, coordinator: i32, found: &GroupDescription) -> Outcome {
    check_removable(group, found)?;

    let identity = |member: &Member| MemberIdentity {
        member_id: member.id.clone(),
        group_instance_id: member.instance_id.clone(),
        reason: Some("an administrator is resetting the group's offsets".into()),
    };
    let members = found.members.iter().map(identity).collect();
    let request = LeaveGroupRequest { group_id: group.into(), members, ..Default::default() };
    let to = Destination::Broker(coordinator);
    // The offset commit that follows fails if a member remains, so the members' own error codes do not matter.
    match cluster.request("removeMembersFromConsumerGroup", to, &request, |response| response.error_code)?.error_code {
        0 => Ok(()),
        code => Err(kafka_error(&format!("cannot remove the members of group {group}"), code, None)),
    }
}
