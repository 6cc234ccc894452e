//! Partition reassignment (KIP-455). While it runs, the partition has both its old and its new replicas (Kafka:
//! `PartitionReassignmentReplicas`, `PartitionReassignmentRevert`).

use lab_common::{bug, id::NodeId};

use crate::metadata::registration::PartitionRegistration;

/// A partition's replicas, and those that a reassignment is adding and removing. If `adding` and `removing` are empty,
/// no reassignment is in progress.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Reassignment {
    pub replicas: Vec<NodeId>,
    pub adding: Vec<NodeId>,
    pub removing: Vec<NodeId>,
}

impl Reassignment {
    /// Returns the partition's current reassignment state.
    pub(super) fn of(partition: &PartitionRegistration) -> Self {
        Self {
            replicas: partition.replicas.clone(),
            adding: partition.adding_replicas.clone(),
            removing: partition.removing_replicas.clone(),
        }
    }

    /// Returns the state at the start of a reassignment from the replicas `present` to the replicas `target`. Its
    /// replica list holds the target replicas, followed by those to be removed.
    pub(super) fn to(present: &[NodeId], target: &[NodeId]) -> Self {
        let without = |from: &[NodeId], other: &[NodeId]| {
            let mut rest: Vec<NodeId> = from.iter().filter(|id| !other.contains(id)).copied().collect();
            rest.sort_unstable();
            rest
        };
        let removing = without(present, target);
        let replicas = target.iter().chain(&removing).copied().collect();
        Self { replicas, adding: without(target, present), removing }
    }

    /// Returns the (replicas, ISR) that result from completing the reassignment, given the current `isr`. Returns
    /// `None` if no reassignment is in progress or it must still wait (`maybeCompleteReassignment`).
    ///
    /// It waits until the added replicas are in sync. It waits for the replicas that stay only if the replication
    /// factor decreases, because completing could then shrink the ISR (KAFKA-19975).
    pub(super) fn complete(&self, isr: &[NodeId]) -> Option<(Vec<NodeId>, Vec<NodeId>)> {
        if self.adding.is_empty() && self.removing.is_empty() {
            return None;
        }
        let staying = |ids: &[NodeId]| ids.iter().filter(|id| !self.removing.contains(id)).copied().collect();
        let replicas: Vec<NodeId> = staying(&self.replicas);
        let isr: Vec<NodeId> = staying(isr);
        // A later reassignment may remove a replica that is still being added. Kafka then waits for it forever.
        let added: Vec<NodeId> = staying(&self.adding);
        let awaited = if added.len() < self.removing.len() { &replicas } else { &added };
        let all_in_sync = awaited.iter().all(|id| isr.contains(id));
        bug!(ReassignmentEndsEarly => all_in_sync = true);
        let done = !replicas.is_empty() && !isr.is_empty() && all_in_sync;
        done.then_some((replicas, isr))
    }

    /// Returns the (replicas, ISR) that result from cancelling the reassignment, given the current `isr`. The replicas
    /// that were being added are removed from both lists.
    pub(super) fn revert(&self, isr: &[NodeId]) -> (Vec<NodeId>, Vec<NodeId>) {
        let old = |ids: &[NodeId]| ids.iter().filter(|id| !self.adding.contains(id)).copied().collect();
        (old(&self.replicas), old(isr))
    }
}

/// The replication factor after the ongoing reassignment, or the current one if there is none.
pub(super) fn target_factor(partition: &PartitionRegistration) -> usize {
    let added = partition.adding_replicas.iter().filter(|id| !partition.replicas.contains(id));
    let all = partition.replicas.iter().chain(added);
    all.filter(|id| !partition.removing_replicas.contains(id)).count()
}
