//! The state of a node, and the definition of an under-replicated partition. Every display of either uses these.

use lab_common::id::NodeId;
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use super::{BrokerView, ClusterView, NodeView, PartitionView, ProcessState, ReplicaView};

/// A broker's own lifecycle state, with the values of Kafka's `BrokerState`. Fencing does not change it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BrokerState {
    /// The broker is registering, or catching up with the metadata log.
    Starting = 1,
    /// The broker has caught up, and is waiting to be unfenced.
    Recovery = 2,
    /// The broker has been unfenced once, and accepts connections.
    Running = 3,
    /// The broker is waiting for the controller to move its leaderships.
    PendingControlledShutdown = 6,
    ShuttingDown = 7,
    /// No API exposes the state of an attached cluster's brokers.
    #[default]
    Unknown = 127,
}

/// The state of a node, from its process, its own report and the active controller's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
#[non_exhaustive]
pub enum NodeState {
    /// The node is running. A broker's current incarnation is also registered, unfenced and accepting connections.
    Alive,
    /// The process is running, but does not serve yet. The controller may still list its previous incarnation.
    Starting,
    /// The controller has fenced or unregistered the broker.
    Fenced,
    /// The process should be running, but its report or the active controller's is out of date.
    #[default]
    Unknown,
    Paused,
    Stopping,
    Down,
}

impl NodeState {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl ClusterView {
    /// Returns the state of `node`. Without a [running controller](Self::running_controller), a broker may have been
    /// fenced without knowing it.
    pub fn state_of(&self, node: &NodeView) -> NodeState {
        match (node.process, &node.broker) {
            (ProcessState::Down, _) => NodeState::Down,
            (ProcessState::Paused, _) => NodeState::Paused,
            (ProcessState::Stopping, _) => NodeState::Stopping,
            _ if node.is_stale => NodeState::Unknown,
            (_, Some(broker)) => self.state_of_broker(node.id, broker),
            _ if node.controller.is_some() => NodeState::Alive,
            _ => NodeState::Starting,
        }
    }

    /// Returns the active controller, unless its process is down, paused or stopping.
    pub fn running_controller(&self) -> Option<&NodeView> {
        self.active_controller().filter(|node| node.process == ProcessState::Alive)
    }

    fn state_of_broker(&self, id: NodeId, broker: &BrokerView) -> NodeState {
        let active = self.active_controller().and_then(|node| node.controller.as_ref()?.active.as_ref());
        let registration = active.and_then(|active| active.brokers.iter().find(|it| it.id == id));
        match (self.running_controller(), registration) {
            (_, Some(registration)) if registration.fenced => NodeState::Fenced,
            _ if matches!(broker.state, BrokerState::Starting | BrokerState::Recovery) => NodeState::Starting,
            _ if broker.fenced => NodeState::Fenced,
            (None, _) => NodeState::Alive,
            (Some(controller), _) if controller.is_stale => NodeState::Unknown,
            (_, Some(registration)) if registration.broker_epoch == broker.broker_epoch => NodeState::Alive,
            // The controller's report, and so its ISRs, are from before this incarnation registered.
            (_, Some(registration)) if registration.broker_epoch < broker.broker_epoch => NodeState::Starting,
            _ => NodeState::Fenced,
        }
    }
}

/// Returns the number of `replicas` without those that a reassignment is `adding`
/// (`OngoingReassignmentState.replicationFactor`). A partition is under-replicated while its ISR is smaller.
pub fn replication_factor(replicas: &[NodeId], adding: &[NodeId]) -> usize {
    replicas.iter().filter(|id| !adding.contains(id)).count()
}

impl PartitionView {
    /// Whether the ISR is smaller than the [`replication_factor`] (`Partition.isUnderReplicated`).
    pub fn is_under_replicated(&self) -> bool {
        self.isr.len() < replication_factor(&self.replicas, &self.adding)
    }
}

impl ReplicaView {
    /// Returns the first offset on the broker's disk, which is the log start offset unless the topic is tiered.
    pub fn local_log_start_offset(&self) -> i64 {
        self.tiered.as_ref().map_or(self.log_start_offset, |tiered| tiered.local_log_start_offset)
    }

    /// Like [`PartitionView::is_under_replicated`], as the leader sees it. False on a follower.
    pub fn is_under_replicated(&self) -> bool {
        self.is_leader && self.isr.len() < self.replication_factor
    }
}
