//! Liveness: the state that a cluster must reach once faults stop.

use std::collections::VecDeque;

use lab_common::id::NodeId;
use lab_runtime::view::{
    ApplicationPhase, ApplicationView, ClusterView, ConsumerView, GroupState, GroupType, GroupView, Headline,
    PositionView, ProcessState,
};
use lab_server::group::OFFSETS_TOPIC;

use super::exemptions::Exemptions;
use crate::sim::Scenario;

/// The partitions of the offsets topic in the latest views. Auto-commit appends to them even while the consumers are
/// idle, so their replicas may never all be at the log end together.
#[derive(Default)]
pub(super) struct RecentCommits(VecDeque<Vec<Headline>>);

impl RecentCommits {
    /// The views are 250 ms apart, so a commit has two seconds to reach every replica's high watermark.
    const VIEWS: usize = 9;

    pub(super) fn observe(&mut self, view: &ClusterView) {
        let mut partitions = view.headline();
        partitions.retain(|it| it.partition.name.topic == OFFSETS_TOPIC);

        self.0.push_back(partitions);
        if self.0.len() > Self::VIEWS {
            self.0.pop_front();
        }
    }

    /// Returns the offset that every replica must have reached: the leader's log end, less any recent commits.
    fn due_offset(&self, now: &Headline) -> i64 {
        let earlier = self.0.front().and_then(|oldest| oldest.iter().find(|it| it.partition == now.partition));
        earlier.unwrap_or(now).log_end_offset.min(now.log_end_offset)
    }
}

/// Whether the high watermark of a replica of the offsets topic is not at its leader's log end.
pub(super) fn is_commit_in_flight(view: &ClusterView) -> bool {
    view.headline().iter().filter(|it| it.partition.name.topic == OFFSETS_TOPIC).any(|it| {
        let mut replicas = it.partition.replicas.iter().filter_map(|&id| view.replica(id, &it.partition.name));
        replicas.any(|replica| replica.high_watermark != it.log_end_offset)
    })
}

/// Describes the first sign that the cluster has not yet recovered from its faults, or returns `None` if it has. Checks
/// replication, transactions, consumer groups and clients, ignoring the cases that `exemptions` allows.
pub(super) fn first_problem(
    view: &ClusterView,
    commits: &RecentCommits,
    scenario: &Scenario,
    exemptions: &mut Exemptions,
) -> Option<String> {
    replication_problem(view, commits)
        .or_else(|| super::disks::problem(view))
        .or_else(|| scenario.kraft_version.and_then(|_| super::quorum::disagreement(view, exemptions)))
        .or_else(|| transaction_problem(view, exemptions))
        .or_else(|| rebalancing(view, |group| exemptions.may_stay_assigning(group)))
        .or_else(|| assignment_problem(view, scenario, exemptions))
        .or_else(|| super::streams::task_problem(view, scenario))
        .or_else(|| client_problem(view, exemptions))
        .or_else(|| share_problem(view, exemptions))
        .or_else(|| super::tiered::copy_problem(view, exemptions))
}

/// Describes the first replication problem in the cluster, or returns `None` if every partition is fully replicated. A
/// problem is a partition with no leader or with a replica that is out of sync. Having no partitions or no active
/// controller counts too.
fn replication_problem(view: &ClusterView, commits: &RecentCommits) -> Option<String> {
    let headline = view.headline();
    if headline.is_empty() {
        return Some("no controller is active, or there is no partition".into());
    }
    for h in &headline {
        let p = &h.partition;
        let name = &p.name;
        if p.leader < 0 {
            return Some(format!("{name} has no leader"));
        }
        let replica = |id: NodeId| view.replica(id, name);
        if p.isr.len() != p.replicas.len() {
            // Include the end offsets, so that a follower copying one record at a time still counts as progress.
            let ends: Vec<_> = p.replicas.iter().map(|&id| replica(id).map_or(-1, |r| r.log_end_offset)).collect();
            return Some(format!("{name} has ISR {:?} of {:?}, which end at {ends:?}", p.isr, p.replicas));
        }
        for &id in &p.replicas {
            let Some(r) = replica(id) else { return Some(format!("{name} is not on {id}")) };
            if r.is_leader != (id.0 == p.leader) || r.leader_epoch != p.leader_epoch {
                return Some(format!("{id} has not applied leader epoch {} of {name}", p.leader_epoch));
            }
            let caught_up = commits.due_offset(h)..=h.log_end_offset;
            let is_behind = !caught_up.contains(&r.log_end_offset) || !caught_up.contains(&r.high_watermark);
            if is_behind {
                let (hw, end) = (r.high_watermark, r.log_end_offset);
                let there = h.log_end_offset;
                return Some(format!(
                    "{name} ends at {end} with high watermark {hw} on {id}, at {there} on the leader"
                ));
            }
        }
    }
    None
}

/// Returns a description of the first unfinished transaction that `exemptions` does not excuse, or `None` if there is
/// none. A transaction is unfinished if it is in PrepareCommit or PrepareAbort, or if it is still open in some
/// partition.
fn transaction_problem(view: &ClusterView, exemptions: &mut Exemptions) -> Option<String> {
    for (_, it) in view.transactions() {
        if it.is_ending && !exemptions.may_stay_prepared(it) {
            return Some(format!("{} is in {} for {:?}", it.transactional_id, it.state, it.partitions));
        }
    }
    for partition in view.headline().iter().map(|h| &h.partition) {
        for (id, r) in partition.replicas.iter().filter_map(|&id| Some((id, view.replica(id, &partition.name)?))) {
            if r.last_stable_offset != r.high_watermark && !exemptions.may_hang(r) {
                return Some(format!("a transaction hangs at offset {} of {} on {id}", r.last_stable_offset, r.name));
            }
        }
    }
    None
}

/// Describes the first running client that has not caught up, such as a producer with undelivered records or a consumer
/// with unread ones. Ignores clients that `exemptions` allows to lag. Returns `None` if there is no such client.
fn client_problem(view: &ClusterView, exemptions: &mut Exemptions) -> Option<String> {
    for producer in view.writers().filter(|p| p.process == ProcessState::Alive) {
        if producer.waiting > 0 && !exemptions.is_stuck(producer.transactional_id.as_deref()) {
            return Some(format!("{} still waits for {} records", producer.name, producer.waiting));
        }
    }
    let is_busy = |it: &&ApplicationView| it.topology.is_some() && it.phase != ApplicationPhase::Polling;
    if let Some(it) = view.applications().filter(is_busy).find(|it| it.consumer.process == ProcessState::Alive)
        && !exemptions.is_stuck(it.producer.transactional_id.as_deref())
    {
        return Some(format!("{} is {:?} after {} records", it.consumer.name, it.phase, it.effects));
    }
    let headline = view.headline();
    let lags =
        |p: &&PositionView| headline.iter().any(|h| h.partition.name == p.name && p.position != h.log_end_offset);
    for consumer in view.consumers().filter(|c| c.process == ProcessState::Alive && c.share.is_none()) {
        if let Some(p) = consumer.positions.iter().filter(lags).find(|p| !exemptions.may_lag(view, consumer, p)) {
            return Some(format!("{} is at {} of {}", consumer.name, p.position, p.name));
        }
    }
    None
}

/// Returns a description of the first consumer group that has a running consumer but is not in the Stable state, or
/// `None` if there is none. Skips the groups for which `is_exempt` is true.
pub(super) fn rebalancing(view: &ClusterView, mut is_exempt: impl FnMut(&GroupView) -> bool) -> Option<String> {
    // A consumer that is closing may still wait for its JoinGroup response.
    let runs = |c: &ConsumerView| matches!(c.process, ProcessState::Alive | ProcessState::Stopping);
    let is_used = |id| view.consumers().any(|c| c.group_id.as_ref() == Some(id) && runs(c));
    let groups = view.groups();
    let group =
        groups.iter().find(|group| group.state != GroupState::Stable && is_used(&group.id) && !is_exempt(group))?;
    Some(format!("group {} is {}", group.id, group.state.name()))
}

/// Whether `problem` is the rebalance of a group with an application that cannot poll, because its transaction
/// coordinator is stuck.
pub(super) fn awaits_blocked_member(view: &ClusterView, problem: &str, exemptions: &mut Exemptions) -> bool {
    let has_no_blocked_member = |group: &GroupView| {
        let mut members = view.applications().filter(|it| it.consumer.group_id.as_ref() == Some(&group.id));
        !members.any(|it| exemptions.is_stuck(it.producer.transactional_id.as_deref()))
    };
    rebalancing(view, has_no_blocked_member).is_some_and(|rebalance| rebalance == problem)
}

/// Checks that, in each consumer group, exactly one running member reads each subscribed partition. Returns a
/// description of the first violation, or `None` if there is none. A partition without a reader is accepted if
/// `exemptions` allows it to be unassigned.
fn assignment_problem(view: &ClusterView, scenario: &Scenario, exemptions: &mut Exemptions) -> Option<String> {
    // An application that cannot poll does not notice that it has left its group.
    let has_left = |c: &ConsumerView| {
        !view.groups().iter().flat_map(|it| &it.members).any(|it| Some(&it.id) == c.member_id.as_ref())
    };
    let mut blocked = Vec::new();
    for it in view.applications().filter(|it| has_left(&it.consumer)) {
        blocked.extend(exemptions.is_stuck(it.producer.transactional_id.as_deref()).then_some(it.consumer.id));
    }

    let members = |group: &str| {
        let mine = |c: &&ConsumerView| c.group_id.as_deref() == Some(group) && c.process == ProcessState::Alive;
        view.consumers().filter(mine).filter(|c| !blocked.contains(&c.id)).collect::<Vec<_>>()
    };
    for group in view.groups().iter().filter(|group| !members(&group.id).is_empty()) {
        let configs = scenario.consumers().chain(scenario.applications().map(|it| &it.consumer));
        let alive = configs.filter(|config| members(&group.id).iter().any(|member| member.id == config.id));
        let topics: Vec<&String> = alive.flat_map(|config| &config.topics).collect();
        for h in view.headline().iter().filter(|h| topics.contains(&&h.partition.name.topic)) {
            let name = &h.partition.name;
            let reads = |c: &&&ConsumerView| c.positions.iter().any(|p| p.name == *name);
            let readers = members(&group.id).iter().filter(reads).count();
            let is_shared = group.group_type == GroupType::Share;
            let mut may_be_unread = || {
                exemptions.has_unstable_offsets(&group.id)
                    || exemptions.may_stay_assigning(group)
                    || exemptions.may_be_unassigned(&group.id, name)
            };
            if (readers > 1 && !is_shared) || (readers == 0 && !may_be_unread()) {
                return Some(format!("{readers} members of {} read {name}", group.id));
            }
        }
    }
    None
}

/// Returns a share-partition in which a group with members has not completed the delivery of every record.
fn share_problem(view: &ClusterView, exemptions: &mut Exemptions) -> Option<String> {
    let headline = view.headline();
    for consumer in view.consumers().filter(|c| c.process == ProcessState::Alive && c.share.is_some()) {
        let group = consumer.group_id.as_deref().unwrap_or_default();
        let states = view.share_partitions(group);
        if !view
            .groups()
            .iter()
            .any(|it| it.id == group && it.members.iter().any(|m| Some(&m.id) == consumer.member_id.as_ref()))
        {
            return Some(format!("{} is not a member of {group}", consumer.name));
        }
        for h in headline.iter().filter(|h| consumer.positions.iter().any(|p| p.name == h.partition.name)) {
            let name = &h.partition.name;
            let start = states.iter().find(|it| it.name == *name && !it.is_stored).map_or(-1, |it| it.start_offset);
            if start < h.log_end_offset && !exemptions.may_share_lag(view, group, name) {
                return Some(format!("share group {group} starts at {start} of {name}"));
            }
        }
    }
    None
}
