//! Builds the views of groups that the UI displays.

use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::{
    assign,
    wire::consumer_protocol::{self, ConsumerProtocolAssignment},
};
use lab_runtime::view::{GroupState, GroupView, MemberView, PositionView};

use super::{
    GroupCoordinator, OFFSETS_TOPIC,
    classic::{ClassicGroup, State},
    shard::Shard,
    timer::{GroupTimer, GroupTimerKind},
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
    pub(crate) fn views(&self, coordinator: NodeId) -> Vec<GroupView> {
        let served = self.contexts().filter(|(_, context)| context.is_active());
        let of = |(partition, context): (i32, &CoordinatorContext<Shard>)| -> Vec<GroupView> {
            context.shard.groups().map(|group| self.group_view(coordinator, partition, context, group)).collect()
        };
        served.flat_map(of).collect()
    }

    fn group_view(
        &self,
        coordinator: NodeId,
        partition: i32,
        context: &CoordinatorContext<Shard>,
        group: &ClassicGroup,
    ) -> GroupView {
        let shard = &context.shard;
        let timer = |what| self.runtime.timer_view(partition, &GroupTimer { group: group.id.clone(), what });
        let committed = shard.offsets().for_view(&group.id);
        let members = group.members().map(|m| {
            // Only the consumer protocol's assignments can be decoded; other protocols are opaque.
            let assignment: ConsumerProtocolAssignment = consumer_protocol::decode(&m.assignment).unwrap_or_default();
            let partitions = assign::flat(&assignment.assigned_partitions).into_iter().map(|name| PositionView {
                committed: committed.get(&name).copied().unwrap_or(-1),
                name,
                position: -1,
                high_watermark: -1,
            });
            let session = timer(GroupTimerKind::Session { member: m.id.clone() });
            // A waiting member needs no heartbeat (`ClassicGroupMember.hasSatisfiedHeartbeat`).
            let is_waiting = m.awaiting_join.is_some() || m.awaiting_sync.is_some();
            MemberView {
                id: m.id.clone(),
                instance_id: m.instance_id.clone(),
                client_id: m.client_id.clone(),
                host: m.client_host.clone(),
                awaiting_join: m.awaiting_join.is_some(),
                awaiting_sync: m.awaiting_sync.is_some(),
                session_ends: session.map(|it| it.at),
                session_since: session.filter(|_| !is_waiting).map(|it| it.since),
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
            committed: committed.into_iter().collect(),
            pending: shard.offsets().unstable(&group.id),
            stored_in: Some(TopicPartition::new(OFFSETS_TOPIC, partition)),
            coordinator_epoch: Some(context.leader_epoch),
            join_timer: timer(GroupTimerKind::Join),
            ..GroupView::default()
        }
    }
}
