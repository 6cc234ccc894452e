//! The cluster's health in one line: its most serious problem, and the cause.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{trace::ElectionBasis, view::PartitionView};

use super::Problem;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Healthy,
    /// Clients can still read and write, but the cluster has a problem, such as an under-replicated partition or a slow
    /// network link.
    Degraded,
    /// Some reads or writes are not served.
    Outage,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Health {
    pub problem: Problem,
    pub level: Level,
    /// A short description of the problem's effect on clients, such as `orders-0 is unavailable`.
    pub symptom: String,
    pub cause: String,
    /// The timeout that the page counts down beside the problem, as (label, milliseconds remaining). The label names
    /// what happens at the timeout, such as `Election` or `Fencing`.
    pub countdown: Option<(&'static str, u64)>,
    /// A partition that the problem affects, preferably the one on screen. `None` if the problem is not tied to a
    /// partition.
    pub partition: Option<TopicPartition>,
    /// The group that the problem affects.
    pub group: Option<String>,
    /// The node, client or external system whose state causes the problem.
    pub culprit: Option<NodeId>,
    /// The other end of the culprit's faulty link.
    pub peer: Option<NodeId>,
    /// The number of records that a harm affected.
    pub records: Option<u64>,
    /// The election that lost acknowledged records.
    pub election: Option<Election>,
}

/// A change of a partition's leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Election {
    pub previous: NodeId,
    pub elected: NodeId,
    /// `None` if the controller's event was not observed.
    pub basis: Option<ElectionBasis>,
}

impl Health {
    pub fn new(problem: Problem, level: Level, symptom: impl Into<String>, cause: impl Into<String>) -> Self {
        Self {
            problem,
            level,
            symptom: symptom.into(),
            cause: cause.into(),
            countdown: None,
            partition: None,
            group: None,
            culprit: None,
            peer: None,
            records: None,
            election: None,
        }
    }

    pub(super) fn about(self, partition: &PartitionView) -> Self {
        Self { partition: Some(partition.name.clone()), ..self }
    }

    pub(super) fn caused_by(self, culprit: NodeId) -> Self {
        Self { culprit: Some(culprit), ..self }
    }
}
