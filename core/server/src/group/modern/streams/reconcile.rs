//! Moves a member of a streams group toward its target assignment (KIP-1071; `CurrentAssignmentBuilder`).
//!
//! As in a consumer group, a member revokes before it receives, so no task is active on two members. The threads of a
//! process share its state directory, so a member also waits for a task that another thread has in any role. A member
//! that changes the role of a task keeps the task throughout, and with it the local state.

use lab_common::bug;
use lab_runtime::view::TaskId;

use crate::group::{
    Env,
    modern::{CurrentAssignment, MemberState, ModernGroup, Owned, Role, Unit, Units, draft::Draft},
};

impl Draft<'_> {
    /// Takes the member's next step, if it can. `owned` is what the member reports, or `None` if that is unchanged.
    /// `old_process` is its process before this heartbeat.
    pub(super) fn reconcile_tasks(&mut self, env: &mut Env, member_id: &str, owned: Option<&Units>, old_process: &str) {
        if let Some(next) = self.group.next_tasks(member_id, owned, old_process) {
            self.group.assert_step(member_id, &next);
            self.advance(env, member_id, next);
        }
    }
}

impl ModernGroup {
    fn next_tasks(&self, member_id: &str, owned: Option<&Units>, old_process: &str) -> Option<CurrentAssignment> {
        let member = &*self.members[member_id];
        let target = self.target(member_id);
        let current = &member.current;
        let previous_epoch = member.current.epoch;
        let still_owns = |revoking: &Owned| owned.is_none_or(|owned| revoking.keys().any(|unit| owned.contains(unit)));
        let epoch = match current.state {
            MemberState::Stable if current.epoch == self.assignment_epoch => return None,
            MemberState::Unrevoked if still_owns(&current.revoking) || bug!(TaskRevocationIgnored) => return None,
            MemberState::Unrevoked => current.epoch.saturating_add(1),
            MemberState::Stable | MemberState::Unreleased => current.epoch,
        };
        // A standby task stays until the active task replaces it.
        let is_kept = |unit: &Unit| target.contains(unit) || target.contains(&unit.in_role(Role::Active));
        let (mut assigned, revoking): (Owned, Owned) =
            current.assigned.clone().into_iter().partition(|(unit, _)| is_kept(unit));
        let new = target.iter().filter(|unit| !current.assigned.contains_key(unit));
        let (unreleased, granted): (Vec<&Unit>, Vec<&Unit>) = new.partition(|unit| {
            unit.task().is_some_and(|(role, task)| self.is_unreleased(member_id, old_process, role, task))
        });
        if !revoking.is_empty() && still_owns(&revoking) {
            let demoted = granted.into_iter().filter(|unit| revoking.contains_key(&unit.in_role(Role::Active)));
            assigned.extend(demoted.map(|unit| (unit.clone(), 0)));
            return Some(CurrentAssignment {
                epoch,
                previous_epoch,
                state: MemberState::Unrevoked,
                assigned,
                revoking,
            });
        }
        for unit in granted {
            Role::ALL.into_iter().for_each(|role| _ = assigned.remove(&unit.in_role(role)));
            // Only active tasks commit offsets, so only their assignment epoch is stored.
            let since = if matches!(unit, Unit::Task(Role::Active, _)) { self.assignment_epoch } else { 0 };
            assigned.insert(unit.clone(), since);
        }
        let state = if unreleased.is_empty() { MemberState::Stable } else { MemberState::Unreleased };
        Some(CurrentAssignment {
            epoch: self.assignment_epoch,
            previous_epoch,
            state,
            assigned,
            revoking: Owned::new(),
        })
    }

    /// Whether the member `id` must wait before it receives `task` in `role`. As in Kafka, it also waits one step for a
    /// task that it has just revoked itself, which counts for its `old_process`.
    fn is_unreleased(&self, id: &str, old_process: &str, role: Role, task: &TaskId) -> bool {
        let member = &self.members[id];
        let process = &member.subscription.streams.process_id;
        let is_in_process = |other_id: &str| {
            if other_id == id {
                old_process == process
            } else {
                self.members[other_id].subscription.streams.process_id == *process
            }
        };
        Role::ALL.into_iter().any(|held_as| {
            let unit = Unit::Task(held_as, task.clone());
            let mut holders = self.index.owners(&unit);
            if role == Role::Active && held_as == Role::Active {
                return holders.next().is_some() && !bug!(TaskAssignedBeforeRevoked);
            }
            !member.current.assigned.contains_key(&unit) && holders.any(is_in_process) && !bug!(TaskTwiceInProcess)
        })
    }
}
