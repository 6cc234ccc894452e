//! Tracks the classic groups that a coordinator deletes by itself. It deletes an empty group without offsets at its
//! next check for expired offsets (`GroupCoordinatorShard.cleanupGroupMetadata`), and the group's generations then
//! start again.

use lab_common::id::NodeId;
use lab_server::{broker::Broker, group::classic::State};

use super::rewinds::Rewinds;

/// The groups that were empty and had no offsets after their coordinator's last input.
#[derive(Clone, Debug, Default)]
pub(super) struct ExpiredGroups(Vec<Candidate>);

#[derive(Clone, Debug)]
struct Candidate {
    broker: NodeId,
    /// The group's partition of `__consumer_offsets`, and the leader epoch in which the broker coordinates it.
    coordinator: (i32, i32),
    group: String,
    generation: i32,
}

impl ExpiredGroups {
    /// Reports to `rewinds` the groups that broker `id` has just deleted.
    pub(super) fn observe(&mut self, id: NodeId, broker: &Broker, rewinds: &mut Rewinds) {
        let contexts = || broker.groups().contexts().filter(|(_, context)| context.is_active());
        for candidate in self.0.extract_if(.., |candidate| candidate.broker == id) {
            let context = contexts().find(|(partition, it)| (*partition, it.leader_epoch) == candidate.coordinator);
            if context.is_some_and(|(_, context)| !context.shard.has_group(&candidate.group)) {
                rewinds.group_deleted(&candidate.group, candidate.generation);
            }
        }
        for (partition, context) in contexts() {
            let shard = &context.shard;
            for group in shard.group_ids().filter_map(|group| shard.group(group)) {
                if group.state() == State::Empty && shard.offsets().of(&group.id, true).next().is_none() {
                    self.0.push(Candidate {
                        broker: id,
                        coordinator: (partition, context.leader_epoch),
                        group: group.id.clone(),
                        generation: group.generation(),
                    });
                }
            }
        }
    }
}
