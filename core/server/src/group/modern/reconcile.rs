//! Moves a consumer group member toward its target assignment (KIP-848; `CurrentAssignmentBuilder`).
//!
//! A member first revokes the partitions that it loses, and keeps its epoch until it has confirmed that. It then moves
//! to the assignment epoch, and receives each new partition once the previous owner has revoked it.

use lab_common::bug;

use super::{CurrentAssignment, MemberState, ModernGroup, Owned, Units, draft::Draft};
use crate::group::Env;

impl Draft<'_> {
    /// Takes the member's next step, if it can. `owned` is what the member reports, or `None` if that is unchanged.
    pub(super) fn reconcile(&mut self, env: &mut Env, member_id: &str, owned: Option<&Units>, has_resubscribed: bool) {
        if let Some(next) = self.group.next_assignment(env, member_id, owned, has_resubscribed) {
            self.advance(env, member_id, next);
        }
    }
}

impl ModernGroup {
    fn next_assignment(
        &self,
        env: &Env,
        member_id: &str,
        owned: Option<&Units>,
        has_resubscribed: bool,
    ) -> Option<CurrentAssignment> {
        let member = &self.members[member_id];
        let current = &member.current;
        let still_owns = |revoking: &Owned| {
            !revoking.is_empty() && owned.is_none_or(|owned| revoking.keys().any(|key| owned.contains(key)))
        };
        let can_advance = match current.state {
            MemberState::Stable => current.epoch != self.assignment_epoch,
            MemberState::Unrevoked => owned.is_some() && !still_owns(&current.revoking) && !bug!(RevocationIgnored),
            MemberState::Unreleased => true,
        };
        if !can_advance && !has_resubscribed {
            return None;
        }
        let topics = self.topic_ids_of(&member.subscription, env.image);
        let target = self.target(member_id);
        // A member that cannot advance still gives up the topics from which it has unsubscribed.
        let is_kept = |key: &_| !can_advance || target.contains(key);
        let (mut assigned, mut revoking): (Owned, Owned) = current
            .assigned
            .iter()
            .map(|(key, epoch)| (key.clone(), *epoch))
            .partition(|(key, _)| key.is_in(&topics) && is_kept(key));
        let previous_epoch = current.epoch;
        if !can_advance {
            if revoking.is_empty() {
                return None;
            }
            revoking.extend(current.revoking.clone());
        }
        if still_owns(&revoking) {
            return Some(CurrentAssignment {
                epoch: current.epoch,
                previous_epoch,
                state: MemberState::Unrevoked,
                assigned,
                revoking,
            });
        }
        if !can_advance {
            return Some(CurrentAssignment { previous_epoch, assigned, ..current.clone() });
        }
        let mut state = MemberState::Stable;
        for key in target.iter().filter(|key| key.is_in(&topics) && !current.assigned.contains_key(key)) {
            if self.is_owned(key, member_id) && !bug!(AssignedBeforeRevoked) {
                state = MemberState::Unreleased;
            } else {
                assigned.insert(key.clone(), self.assignment_epoch);
            }
        }
        Some(CurrentAssignment {
            epoch: self.assignment_epoch,
            previous_epoch,
            state,
            assigned,
            revoking: Owned::new(),
        })
    }
}
