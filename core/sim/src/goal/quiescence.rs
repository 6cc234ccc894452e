//! Detects whether a cluster or group is quiescent. Many goals are meaningful only once it is.

use lab_common::id::NodeId;
use lab_runtime::view::{
    ClusterView, ConsumerView, GroupState, GroupType, MemberView, NodeView, PartitionView, ProcessState,
    RegistrationView,
};

use super::{groups, paths};

/// Whether the cluster is quiescent: running brokers are unfenced, stopped brokers are fenced or shutting down, every
/// replica on a running broker is in sync, and no link is cut or slow.
pub(super) fn cluster(view: &ClusterView) -> bool {
    let Some(active) = view.active_controller().filter(|node| node.process == ProcessState::Alive) else {
        return false;
    };
    let Some(known) = active.controller.as_ref().and_then(|controller| controller.active.as_ref()) else {
        return false;
    };
    view.links.is_empty()
        && view.nodes.iter().all(|node| matches!(node.process, ProcessState::Alive | ProcessState::Down))
        && view.nodes.iter().filter(|node| node.broker.is_some()).all(|node| is_settled(node, &known.brokers))
        && known.partitions.iter().all(|partition| is_served(view, partition))
}

fn is_settled(broker: &NodeView, known: &[RegistrationView]) -> bool {
    let serves = known.iter().any(|b| b.id == broker.id && !b.fenced && !b.in_controlled_shutdown);
    serves == (broker.process == ProcessState::Alive)
}

fn is_served(view: &ClusterView, p: &PartitionView) -> bool {
    let runs = |broker: &NodeId| view.node(*broker).is_some_and(|node| node.process == ProcessState::Alive);
    p.replicas.iter().all(|broker| runs(broker) == p.isr.contains(broker))
        && p.adding.is_empty()
        && p.removing.is_empty()
        && paths::leader(view, p).is_some_and(|leader| leader.is_leader && leader.leader_epoch == p.leader_epoch)
}

/// Whether group `id` is quiescent. The group must be in the Stable state, and its members must be exactly its running
/// consumers. Unless it is a share group, each of those consumers must be in the group's current generation or epoch.
pub(super) fn group(view: &ClusterView, id: &str) -> bool {
    let Some(group) = groups::group(view, id) else { return false };
    let runs = |c: &&ConsumerView| c.group_id.as_deref() == Some(id) && c.process != ProcessState::Down;
    let is_member = |c: &ConsumerView| {
        let member = group.members.iter().find(|member| Some(&member.id) == c.member_id.as_ref());
        c.process == ProcessState::Alive
            && member.is_some_and(|member| match group.group_type {
                GroupType::Classic => c.generation == group.generation,
                GroupType::Consumer | GroupType::Streams => {
                    c.generation == group.generation && has_assignment(c, member)
                }
                GroupType::Share => true,
            })
    };
    group.state == GroupState::Stable
        && view.consumers().filter(runs).all(is_member)
        && view.consumers().filter(runs).count() == group.members.len()
}

/// Whether `consumer` has taken up its assignment. It learns its member epoch from a heartbeat, but reads new partitions
/// only from its next poll (KIP-848).
fn has_assignment(consumer: &ConsumerView, member: &MemberView) -> bool {
    consumer.foreign || member.partitions.iter().all(|p| consumer.positions.iter().any(|own| own.name == p.name))
}
