//! Builds the views of groups that the UI displays.

use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::{
    assign,
    wire::consumer_protocol::{self, ConsumerProtocolAssignment},
};
use lab_runtime::view::{GroupState, GroupView, MemberView, PositionView};

use super::{
    GroupCoordinator,
    classic::{ClassicGroup, State},
    shard::Shard,
};
use crate::coordinator::CoordinatorContext;

impl From<State> for GroupState {
    fn from(state: State) -> Self {
        match state {
            State::Empty => Self::Empty,
            State::PreparingRebalance => Self::PreparingRebalance,
            State::CompletingRebalance => Self::CompletingRebalance,
            State::Stable => Self::Stable,
            State::Dead => Self::Dead,
        }
    }
}

impl GroupCoordinator {
    /// Returns a snapshot, for display, of each classic group that this broker coordinates. `coordinator` is this broker's id.
    pub fn views(&self, coordinator: NodeId) -> Vec<GroupView> {
        let served = self.contexts().filter(|(_, context)| context.is_active());
        let of = |(partition, CoordinatorContext { shard, .. }): (i32, &CoordinatorContext<Shard>)| -> Vec<GroupView> {
            shard.groups().map(|group| self.group_view(coordinator, partition, shard, group)).collect()
        };
        served.flat_map(of).collect()
    }

    fn group_view(&self, coordinator: NodeId, partition: i32, shard: &Shard, group: &ClassicGroup) -> GroupView {
        let committed =
            |name: &TopicPartition| shard.offsets().get(&group.id, name, false).map_or(-1, |offset| offset.offset);
        let members = group.members().map(|m| {
            // Only the consumer protocol's assignments can be decoded; other protocols are opaque.
            let assignment: ConsumerProtocolAssignment = consumer_protocol::decode(&m.assignment).unwrap_or_default();
            let partitions = assign::flat(&assignment.assigned_partitions).into_iter().map(|name| PositionView {
                committed: committed(&name),
                name,
                position: -1,
                high_watermark: -1,
            });
            MemberView {
                id: m.id.clone(),
                instance_id: m.instance_id.clone(),
                client_id: m.client_id.clone(),
                host: m.client_host.clone(),
                awaiting_join: m.awaiting_join.is_some(),
                awaiting_sync: m.awaiting_sync.is_some(),
                session_ends: self.session_ends(partition, &group.id, &m.id),
                partitions: partitions.collect(),
                reconciliation: None,
                tasks: None,
            }
        });
        GroupView {
            id: group.id.clone(),
            state: group.state().into(),
            generation: group.generation(),
            protocol: group.protocol().unwrap_or_default().to_owned(),
            leader: group.leader().map(str::to_owned),
            coordinator,
            members: members.collect(),
            committed: shard.offsets().of(&group.id, false).map(|(p, o)| (p.clone(), o.offset)).collect(),
            pending: shard.offsets().unstable(&group.id),
            ..GroupView::default()
        }
    }
}
