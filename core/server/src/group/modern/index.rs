//! Indexes a group's subscriptions and assignments, so that a request about one member visits no other.

use lab_common::sorted::SortedSet;

use super::{CurrentAssignment, MemberState, ModernGroup, Subscription, Unit};
use crate::group::counts::{Counts, Update};

/// Derived from the members and the resolved regular expressions, and updated with each record.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Index {
    /// The topics that members subscribe to by name.
    pub topics: Counts<String>,
    pub regexes: Counts<String>,
    /// The times at which the stored regular expressions were resolved.
    pub resolved_at_ms: Counts<i64>,
    pub assignors: Counts<String>,
    pub classic_members: usize,
    pub classic_protocols: Counts<String>,
    /// The number of streams members that serve interactive queries.
    pub endpoints: usize,
    /// The epochs of the members that have nothing to revoke or to wait for.
    pub stable_epochs: Counts<i32>,
    /// Each instance ID with its member ID. While a compacted log is replayed, an instance can have several.
    instances: SortedSet<(String, String)>,
    /// Each unit with the ID of each member that owns it.
    owners: SortedSet<(Unit, String)>,
}

impl Index {
    pub(super) fn of(group: &ModernGroup) -> Self {
        let mut index = Self::default();
        for (id, member) in &group.members {
            index.update_subscription(id, &member.subscription, Update::Add);
            index.replace_assignment(id, None, Some(&member.current));
        }
        for resolved in group.regexes().values() {
            index.resolved_at_ms.update(&resolved.resolved_at_ms, Update::Add);
        }
        index
    }

    pub(crate) fn member_id(&self, instance_id: &str) -> Option<&str> {
        let (found, id) = self.instances.range((instance_id.to_owned(), String::new())..).next()?;
        (found == instance_id).then_some(id)
    }

    pub(crate) fn owners(&self, unit: &Unit) -> impl Iterator<Item = &str> {
        let from = self.owners.range((unit.clone(), String::new())..);
        from.take_while(move |(found, _)| found == unit).map(|(_, id)| id.as_str())
    }

    pub(crate) fn update_subscription(&mut self, id: &str, subscription: &Subscription, update: Update) {
        for topic in &subscription.topics {
            self.topics.update(topic, update);
        }
        if !subscription.regex.is_empty() {
            self.regexes.update(&subscription.regex, update);
        }
        if let Some(assignor) = &subscription.assignor {
            self.assignors.update(assignor, update);
        }
        if subscription.streams.endpoint.is_some() {
            update.apply(&mut self.endpoints);
        }

        if let Some(classic) = &subscription.classic {
            update.apply(&mut self.classic_members);
            let distinct: SortedSet<String> = classic.protocols.iter().map(|(name, _)| name.clone()).collect();
            for name in &distinct {
                self.classic_protocols.update(name, update);
            }
        }

        if let Some(instance_id) = &subscription.instance_id {
            let entry = (instance_id.clone(), id.to_owned());
            match update {
                Update::Add => self.instances.insert(entry),
                Update::Remove => self.instances.remove(&entry),
            };
        }
    }

    /// `old` is `None` for a new member, and `new` for one that is removed.
    pub(crate) fn replace_assignment(
        &mut self,
        id: &str,
        old: Option<&CurrentAssignment>,
        new: Option<&CurrentAssignment>,
    ) {
        for (assignment, other, update) in [(old, new, Update::Remove), (new, old, Update::Add)] {
            let Some(assignment) = assignment else { continue };
            if assignment.state == MemberState::Stable {
                self.stable_epochs.update(&assignment.epoch, update);
            }

            let units = assignment.assigned.keys().chain(assignment.revoking.keys());
            for unit in units.filter(|unit| other.is_none_or(|other| !other.owns(unit))) {
                let entry = (unit.clone(), id.to_owned());
                match update {
                    Update::Add => self.owners.insert(entry),
                    Update::Remove => self.owners.remove(&entry),
                };
            }
        }
    }
}
