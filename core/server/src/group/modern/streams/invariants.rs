//! Asserts the invariants of a streams group (KIP-1071).
//!
//! Each is a property of one step, and holds for any state before it. The state itself is not asserted, because the log
//! may have lost records, and a member may move to a process that already has its tasks.

use lab_common::sorted::{SortedMap, SortedSet};
use lab_protocol::wire::streams_group_heartbeat::Topology;
use lab_runtime::view::TaskId;

use super::{
    assignor::{TaskCount, Thread},
    topics::Configured,
};
use crate::group::modern::{CurrentAssignment, MemberState, ModernGroup, Owned, Role, Unit, Units};

/// Asserts that each task is active on one of `threads`, and has `standbys` standby tasks as far as there are
/// processes for them.
pub(super) fn assert_targets(threads: &[Thread], subtopologies: &[TaskCount], standbys: u32, targets: &[Units]) {
    assert_eq!(targets.len(), threads.len(), "each member has a target");
    let mut holders: SortedMap<&TaskId, SortedMap<&str, Role>> = SortedMap::new();
    for (thread, target) in threads.iter().zip(targets) {
        for (role, task) in target.iter().filter_map(Unit::task) {
            let other = holders.entry(task).or_default().insert(thread.process, role);
            assert!(other.is_none(), "the target assignment gives {task} to process {} twice", thread.process);
        }
    }
    let processes: SortedSet<&str> = threads.iter().map(|thread| thread.process).collect();
    for TaskCount { subtopology, count, is_stateful } in subtopologies {
        let active = processes.len().min(1);
        let standby = if *is_stateful { (processes.len() - active).min(standbys as usize) } else { 0 };
        for partition in 0..*count {
            let task = TaskId { subtopology: subtopology.clone(), partition };
            let roles = holders.remove(&task).unwrap_or_default();
            let found = Role::ALL.map(|role| roles.values().filter(|held| **held == role).count());
            assert_eq!(found, [active, standby, 0], "the active, standby and warm-up targets of {task}");
        }
    }
    assert!(holders.is_empty(), "the target assignment has tasks that the topology lacks: {holders:?}");
}

impl ModernGroup {
    /// Asserts that the member `id` may move to the assignment `next`.
    pub(super) fn assert_step(&self, id: &str, next: &CurrentAssignment) {
        let current = &self.members[id].current;
        let target = self.target(id);
        assert_eq!(next.state == MemberState::Unrevoked, !next.revoking.is_empty(), "the state of {id}: {next:?}");
        for unit in next.revoking.keys() {
            assert!(current.assigned.contains_key(unit), "{id} must revoke {unit:?}, which it does not have");
            assert!(!next.assigned.contains_key(unit), "{id} must both revoke and keep {unit:?}");
        }
        for unit in current.assigned.keys().filter(|unit| target.contains(&unit.in_role(Role::Active))) {
            assert!(has_in_any_role(&next.assigned, unit), "{id} loses {unit:?}, which is to be active on it");
        }
        for unit in next.assigned.keys().filter(|unit| !current.assigned.contains_key(unit)) {
            assert!(target.contains(unit), "{id} receives {unit:?}, which is not in its target");
            let is_demoted = next.revoking.contains_key(&unit.in_role(Role::Active));
            assert!(next.revoking.is_empty() || is_demoted, "{id} receives {unit:?} before it has revoked its tasks");
            self.assert_released(id, unit);
        }
        if next.state == MemberState::Stable {
            assert_eq!(next.epoch, self.assignment_epoch, "the epoch of the stable member {id}");
            assert!(target.iter().all(|unit| has_in_any_role(&next.assigned, unit)), "{id} is stable too early");
        }
    }

    /// Asserts that no other member is in the way of `unit`, which the member `id` receives.
    fn assert_released(&self, id: &str, unit: &Unit) {
        let member = &self.members[id];
        let is_active = matches!(unit, Unit::Task(Role::Active, _));
        let changes_role = has_in_any_role(&member.current.assigned, unit);
        let in_each_role = Role::ALL.map(|role| unit.in_role(role));
        for other_id in in_each_role.iter().flat_map(|held| self.index.owners(held)).filter(|other_id| *other_id != id)
        {
            let other = &self.members[other_id];
            assert!(!(is_active && other.current.owns(unit)), "{id} receives {unit:?}, which {other_id} still owns");
            if !changes_role && other.subscription.streams.process_id == member.subscription.streams.process_id {
                let is_held = [&other.current.assigned, &other.current.revoking].map(|it| has_in_any_role(it, unit));
                assert_eq!(is_held, [false; 2], "{id} receives {unit:?}, which {other_id} has in the same process");
            }
        }
    }

    /// Asserts what a heartbeat leaves behind. `known` is the topology that the group had before it.
    pub(super) fn assert_heartbeat(&self, known: Option<&Topology>, configured: &Configured, is_delayed: bool) {
        let id = &self.id;
        let topology = self.topology().map(|topology| &**topology);
        assert!(known.is_none_or(|known| topology.is_some_and(|it| std::ptr::eq(it, known))), "{id} changed topology");
        assert_eq!(self.metadata_hash, configured.metadata_hash, "the epoch of {id} follows its topics");
        assert_eq!(self.is_not_ready(), !configured.is_ready(), "{id} is ready when its topics are");
        assert!(is_delayed || self.assignment_epoch >= self.epoch, "the target assignment of {id} is out of date");
    }
}

impl Configured {
    pub(super) fn assert_consistent(&self) {
        assert!(self.is_ready() || self.tasks.is_empty(), "a topology that is not ready has tasks");
        assert!(self.missing.is_empty() || !self.is_ready(), "a topology with missing topics is ready");
        assert!(self.tasks.is_sorted_by(|a, b| a.subtopology < b.subtopology), "subtopologies are sorted by ID");
    }
}

fn has_in_any_role(owned: &Owned, unit: &Unit) -> bool {
    Role::ALL.into_iter().any(|role| owned.contains_key(&unit.in_role(role)))
}
