//! Changes that an operation makes to a group in place, and that are undone when it ends. A copy of the group would
//! cost as much as all its members own.

use std::ops::Deref;

use super::{Change, Kind, ModernGroup};

/// A group with tentative changes. Dropping it restores the group, so no early return can leave a change behind.
pub(super) enum Tentative<'g> {
    New(Box<ModernGroup>),
    Existing {
        group: &'g mut ModernGroup,
        /// The changes that restore the group if they are applied from last to first.
        undo: Vec<Change>,
        verified_at: Option<i64>,
    },
}

impl<'g> Tentative<'g> {
    pub(super) fn of(group: &'g mut ModernGroup) -> Self {
        Self::Existing { verified_at: group.transient.verified_at, group, undo: Vec::new() }
    }

    pub(super) fn apply(&mut self, change: &Change) {
        match self {
            Self::New(group) => group.apply(change),
            Self::Existing { group, undo, .. } => {
                // A member's tombstone also removes its assignment.
                if let Change::Member(id, None) = change {
                    undo.extend(group.inverse(&Change::Current(id.clone(), None)));
                }
                undo.extend(group.inverse(change));
                group.apply(change);
            }
        }
    }
}

impl Deref for Tentative<'_> {
    type Target = ModernGroup;

    fn deref(&self) -> &ModernGroup {
        match self {
            Self::New(group) => group,
            Self::Existing { group, .. } => group,
        }
    }
}

impl Drop for Tentative<'_> {
    fn drop(&mut self) {
        if let Self::Existing { group, undo, verified_at } = self {
            for change in undo.iter().rev() {
                group.apply(change);
            }
            group.transient.verified_at = *verified_at;
        }
    }
}

impl ModernGroup {
    /// Returns the change that restores what `change` is about to overwrite, if anything.
    fn inverse(&self, change: &Change) -> Option<Change> {
        Some(match (change, &self.kind) {
            (Change::StreamsEpoch(..), Kind::Streams(state)) => {
                Change::StreamsEpoch(self.epoch, self.metadata_hash, state.inputs.clone())
            }
            (Change::Epoch(_) | Change::StreamsEpoch(..), _) => Change::Epoch(Some((self.epoch, self.metadata_hash))),
            (Change::Member(id, _) | Change::Current(id, _), _) if !self.members.contains_key(id) => {
                Change::Member(id.clone(), None)
            }
            (Change::Member(id, _), _) => Change::Member(id.clone(), Some(self.members[id].subscription.clone())),
            (Change::Current(id, _), _) => Change::Current(id.clone(), Some(self.members[id].current.clone())),
            (Change::TargetEpoch(_), _) => Change::TargetEpoch(Some((self.assignment_epoch, self.assigned_at_ms))),
            (Change::Target(id, _), _) => Change::Target(id.clone(), self.targets.get(id).cloned()),
            (Change::Regex(regex, _), _) => Change::Regex(regex.clone(), self.regexes().get(regex).cloned()),
            (Change::ShareTopics(_), _) => Change::ShareTopics(Some(self.share_state().clone())),
            (Change::Topology(_), Kind::Streams(state)) => Change::Topology(state.topology.clone()),
            (Change::Topology(_) | Change::PartitionMetadata | Change::Downgrade(_), _) => return None,
        })
    }
}
