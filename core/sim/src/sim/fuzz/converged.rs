//! Liveness: the state that a cluster must reach once faults stop.

use crate::sim::World;
use lab_client::client::ConsumerConfig;
use lab_common::id::NodeId;
use lab_runtime::{
    command::AdminCommand,
    view::{Action, ClusterView, ConsumerView, GroupState, PositionView, ProcessState},
};

/// Events in a run from which Kafka does not recover by itself, and which relax the liveness check.
#[derive(Clone, Copy, Debug)]
pub(super) struct Exemptions {
    /// An unclean election lost records. If it lost a transaction's marker, the transaction hangs until it is aborted
    /// manually (KIP-664). If it lost the tail of a coordinator's log, the coordinator resends an old marker, which is
    /// rejected, and the producer waits forever (`sim/marker-of-a-lost-past.txt`).
    has_lost: bool,
    /// A topic was deleted, so a member may have committed an old topic's offset for the new one. A consumer that
    /// starts there waits for a leader of that offset's epoch (`Metadata.updateLastSeenEpochIfNewer`).
    has_deleted: bool,
    /// A static group leader that rejoins skips assignment (KIP-814), so new partitions stay unassigned until the next
    /// rebalance. So do partitions that a cooperative static member was revoking when it exited
    /// (`sim/group-static-cooperative.txt`).
    may_miss_partitions: bool,
    /// A change of `min.insync.replicas` clears the ELR and the last known leader (`ClearElrRecord`).
    has_cleared_elr: bool,
}

impl Exemptions {
    pub(super) fn of(world: &World) -> Self {
        let was_done = |is_it: fn(&AdminCommand) -> bool| {
            world.actions().iter().any(|(_, action)| matches!(action, Action::Admin { command } if is_it(command)))
        };
        let has_deleted = was_done(|command| matches!(command, AdminCommand::DeleteTopic { .. }));
        let has_grown = was_done(|command| matches!(command, AdminCommand::Grow { .. }));
        let is_static_and_cooperative = |consumer: &ConsumerConfig| {
            consumer.group_instance_id.is_some()
                && consumer.partition_assignment_strategy.iter().all(|assignor| assignor.is_cooperative())
        };
        let has_just_returned = |id| world.checks.as_ref().is_some_and(|checks| checks.has_just_returned(id));
        let is_cooperative_back =
            world.scenario().consumers().any(|c| is_static_and_cooperative(c) && has_just_returned(c.id));
        let has_static = world.scenario().name.contains("group.instance.id");
        Self {
            has_lost: world.records_lost() > 0,
            has_deleted,
            may_miss_partitions: (has_grown || has_deleted) && has_static || is_cooperative_back,
            has_cleared_elr: was_done(
                |command| matches!(command, AdminCommand::Config { key, .. } if key == "min.insync.replicas"),
            ),
        }
    }

    /// Whether a partition stays leaderless until an operator requests an unclean election.
    pub(super) fn need_election(self, view: &ClusterView) -> bool {
        self.has_cleared_elr && view.headline().iter().any(|h| h.partition.isr.is_empty() && h.partition.elr.is_empty())
    }
}

/// Describes the first way in which the cluster has not converged, if any.
pub(super) fn first_problem(view: &ClusterView, scars: Exemptions) -> Option<String> {
    let headline = view.headline();
    if headline.is_empty() {
        return Some("no controller is active, or there is no partition".into());
    }
    let undelivered = view.transactions().find(|(_, it)| it.state.starts_with("Prepare"));
    let mut hanging =
        undelivered.map(|(_, it)| format!("{} is in {} for {:?}", it.transactional_id, it.state, it.partitions));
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
            if r.log_end_offset != h.log_end_offset || r.high_watermark != h.log_end_offset {
                let (hw, end) = (r.high_watermark, r.log_end_offset);
                let there = h.log_end_offset;
                return Some(format!(
                    "{name} ends at {end} with high watermark {hw} on {id}, at {there} on the leader"
                ));
            }
            if r.last_stable_offset != r.log_end_offset {
                hanging = Some(format!("a transaction hangs at offset {} of {name} on {id}", r.last_stable_offset));
            }
        }
    }
    if hanging.is_some() {
        return if scars.has_lost { rebalancing(view) } else { hanging };
    }
    for producer in view.writers().filter(|p| p.process == ProcessState::Alive) {
        if producer.waiting > 0 {
            return Some(format!("{} still waits for {} records", producer.name, producer.waiting));
        }
    }
    if let Some(what) = rebalancing(view).or_else(|| assignment_problem(view, scars)) {
        return Some(what);
    }
    let may_wait = |p: &PositionView| scars.has_deleted && p.high_watermark < 0;
    for consumer in view.consumers().filter(|c| c.process == ProcessState::Alive) {
        let behind = consumer
            .positions
            .iter()
            .filter(|p| !may_wait(p))
            .find(|p| headline.iter().any(|h| h.partition.name == p.name && p.position != h.log_end_offset));
        if let Some(p) = behind {
            return Some(format!("{} is at {} of {}", consumer.name, p.position, p.name));
        }
    }
    None
}

/// A group with live members that is not stable.
pub(super) fn rebalancing(view: &ClusterView) -> Option<String> {
    let is_used = |id| view.consumers().any(|c| c.group_id.as_ref() == Some(id) && c.process == ProcessState::Alive);
    let groups = view.groups();
    let group = groups.iter().find(|group| group.state != GroupState::Stable && is_used(&group.id))?;
    Some(format!("group {} is {}", group.id, group.state.name()))
}

/// Describes a partition that is not assigned to exactly one member of a live group, if any.
fn assignment_problem(view: &ClusterView, scars: Exemptions) -> Option<String> {
    let members = |group: &str| {
        let mine = |c: &&ConsumerView| c.group_id.as_deref() == Some(group) && c.process == ProcessState::Alive;
        view.consumers().filter(mine).collect::<Vec<_>>()
    };
    for group in view.groups().iter().filter(|group| !members(&group.id).is_empty()) {
        for h in view.headline().iter().filter(|h| h.partition.name.topic == "orders") {
            let name = &h.partition.name;
            let reads = |c: &&&ConsumerView| c.positions.iter().any(|p| p.name == *name);
            let readers = members(&group.id).iter().filter(reads).count();
            if readers > 1 || (readers == 0 && !scars.may_miss_partitions) {
                return Some(format!("{readers} members of {} read {name}", group.id));
            }
        }
    }
    None
}
