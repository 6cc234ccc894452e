//! Admits, fences, replaces and removes members, whatever they are assigned (KIP-848, KIP-345;
//! `GroupMetadataManager`).

use lab_common::sorted::SortedSet;
use lab_protocol::wire::{consumer_group_heartbeat::STATIC_LEAVE_EPOCH, error::ErrorCode};
use lab_runtime::trace::EventKind;

use super::{Change, CurrentAssignment, GroupError, Member, ModernGroup, Owned, draft::Draft};
use crate::group::Env;

impl Draft<'_> {
    pub(super) fn check_size(&self, member_id: &str, max: i32) -> Result<(), GroupError> {
        if self.group.members.len() < usize::try_from(max).unwrap_or(0) || self.group.members.contains_key(member_id) {
            return Ok(());
        }
        let message =
            format!("The {} group has reached its maximum capacity of {max} members.", self.group.group_type().name());
        Err(GroupError::new(ErrorCode::GroupMaxSizeReached, message))
    }

    /// Checks the sender of a heartbeat. `owns_only` says whether it reports its units, and none outside an assignment.
    /// A static member that joins replaces its predecessor.
    pub(super) fn admit(
        &mut self,
        id: &str,
        instance_id: Option<&str>,
        epoch: i32,
        owns_only: impl Fn(&Owned) -> bool,
    ) -> Result<(), GroupError> {
        match (epoch, instance_id) {
            (0, None) => Ok(()),
            (0, Some(instance_id)) => {
                self.check_instance_released(id, instance_id)?;
                self.replace_static_member(id, instance_id);
                Ok(())
            }
            _ => self.group.check_epoch(self.group.identified(id, instance_id)?, epoch, owns_only),
        }
    }

    /// Checks that a joining static member's predecessor has left. Unlike in the classic protocol, the newcomer loses.
    fn check_instance_released(&self, id: &str, instance_id: &str) -> Result<(), GroupError> {
        match self.group.static_member(instance_id) {
            Some((owner, member)) if !member.is_classic() && member.current.epoch != STATIC_LEAVE_EPOCH => {
                Err(GroupError::new(
                    ErrorCode::UnreleasedInstanceId,
                    format!(
                        "Static member {id} with instance id {instance_id} cannot join the group because the instance id is owned by {owner} member."
                    ),
                ))
            }
            _ => Ok(()),
        }
    }

    /// Gives the member `id` the subscription and assignment of the previous member with `instance_id`, if any.
    pub(super) fn replace_static_member(&mut self, id: &str, instance_id: &str) {
        let Some((old_id, old)) = self.group.static_member(instance_id) else { return };
        let old_id = old_id.to_owned();
        let Member { subscription, current } = old.clone();
        let target = self.group.target(&old_id).clone();
        self.remove_member(&old_id);
        self.write(Change::Member(id.to_owned(), Some(subscription)));
        self.write(Change::Target(id.to_owned(), Some(target)));
        self.write(Change::Current(id.to_owned(), Some(CurrentAssignment { epoch: 0, previous_epoch: 0, ..current })));
        let group = self.group.id.clone();
        self.note(EventKind::StaticMemberReturned {
            group,
            instance_id: instance_id.to_owned(),
            old_member: old_id,
            member: id.to_owned(),
        });
    }

    /// Handles a heartbeat with the negative `epoch` of a member that leaves.
    pub(super) fn leave(
        &mut self,
        env: &Env,
        id: &str,
        instance_id: Option<&str>,
        epoch: i32,
    ) -> Result<(), GroupError> {
        let current = &self.group.identified(id, instance_id)?.current;
        if epoch == STATIC_LEAVE_EPOCH {
            // The member keeps its assignment until its session expires. Its successor commits from epoch 0 on.
            let assigned = current.assigned.keys().map(|unit| (unit.clone(), 0)).collect();
            let away = CurrentAssignment { epoch, assigned, revoking: Owned::new(), ..*current };
            self.write(Change::Current(id.to_owned(), Some(away)));
        } else {
            self.fence(env, &SortedSet::from([id.to_owned()]), "it left the group");
        }
        Ok(())
    }
}

impl ModernGroup {
    /// Fences a member with a wrong epoch. The previous epoch is accepted, because a response may have been lost, if
    /// the member owns nothing outside its assignment.
    fn check_epoch(&self, member: &Member, epoch: i32, owns_only: impl Fn(&Owned) -> bool) -> Result<(), GroupError> {
        let current = &member.current;
        let owns_only_assigned = || owns_only(&current.assigned);
        if epoch == current.epoch || (epoch < current.epoch && epoch == current.previous_epoch && owns_only_assigned())
        {
            return Ok(());
        }
        let message = format!(
            "The {} group member has a {} member epoch ({epoch}) than the one known by the group coordinator ({}). \
             The member must abandon all its partitions and rejoin.",
            self.group_type().name(),
            if epoch > current.epoch { "greater" } else { "smaller" },
            current.epoch
        );
        Err(GroupError::new(ErrorCode::FencedMemberEpoch, message))
    }
}
