//! What makes a stop: the events that concern the order, and the changes that they bring.

use lab_common::id::NodeId;
use lab_runtime::trace::{Event, EventKind, PipelineEvent, TransactionEvent};

use crate::{
    level::BoardKind,
    state::{Cargo, Message, ORDERS, PAYMENTS, SHOP, State, worker_index},
};

/// Something that has happened since the previous stop. A stop's sentences have the order of these variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fact {
    /// The owner has restarted the processes and repaired the network.
    Repaired,
    DiskReplaced,

    LeftIsr,
    Leaderless,
    JoinedElr,
    LeftElr,
    Elected,
    JoinedIsr,

    Sent,
    Rejected,
    Stored,
    /// The leader has recognized a retry (KIP-98).
    Recognized,
    Copied,
    Replied,
    Confirmed,
    Truncated,

    ChargeStored,
    TookOver,
    Read,
    ChargeSent,
    CommitSent,
    CommitRejected,
    Committed,
    Aborted,
    Collected,
    ChargeRejected,
}

impl Fact {
    /// Returns the fact that `event` reports by itself.
    pub(crate) fn of(event: &Event) -> Option<Self> {
        Some(match &event.kind {
            EventKind::Sent(frame) => match Message::of(frame)?.cargo {
                Cargo::Order => Self::Sent,
                Cargo::Ok => Self::Replied,
                Cargo::Charge => Self::ChargeSent,
                Cargo::Commit => Self::CommitSent,
                Cargo::Error | Cargo::Copy => return None,
            },
            EventKind::Appended { partition, as_leader: true, .. } if partition.topic == ORDERS => Self::Stored,
            EventKind::AppendRefused { partition, .. } if partition.topic == ORDERS => Self::Rejected,
            EventKind::DuplicateRecognized { partition, .. } if partition.topic == ORDERS => Self::Recognized,
            EventKind::BatchAcked { .. } if event.node == SHOP => Self::Confirmed,
            EventKind::RecordsRead { .. } if worker_index(event.node).is_some() => Self::Read,
            EventKind::OffsetCommitRefused { .. } => Self::CommitRejected,
            EventKind::Pipeline(PipelineEvent::InsertRejected { .. }) => Self::ChargeRejected,
            _ => return None,
        })
    }

    /// Returns the facts that are differences between two states. Several events of one instant can undo each other,
    /// as when the controller elects a broker and fences it too.
    pub(crate) fn between(before: &State, after: &State) -> impl Iterator<Item = Self> {
        let [earlier, later] = [&before.billing, &after.billing];
        let has_same_leader = before.leader == after.leader;
        let changes = [
            (Self::LeftIsr, has_same_leader && !missing(&before.isr, &after.isr).is_empty()),
            (Self::JoinedIsr, has_same_leader && !missing(&after.isr, &before.isr).is_empty()),
            (Self::JoinedElr, !missing(&after.elr, &before.elr).is_empty()),
            (Self::LeftElr, !struck_off(before, after).is_empty()),
            (Self::Leaderless, !has_same_leader && after.leader.is_none()),
            (Self::Elected, !has_same_leader && after.leader.is_some()),
            (Self::Copied, !copiers(before, after).is_empty()),
            (Self::Truncated, !truncaters(before, after).is_empty()),
            (Self::TookOver, earlier.active != later.active),
            (Self::ChargeStored, later.charges.len() > earlier.charges.len()),
            (Self::Committed, later.committed_offset > earlier.committed_offset),
            (Self::Aborted, later.aborted() > earlier.aborted()),
            (Self::Collected, later.collected > earlier.collected),
        ];
        changes.into_iter().filter_map(|(fact, holds)| holds.then_some(fact))
    }

    /// Whether `board` has the parts that this fact is about.
    pub(crate) fn is_shown_on(self, board: BoardKind) -> bool {
        match self {
            Self::JoinedElr | Self::LeftElr => board == BoardKind::Succession,
            Self::Copied | Self::Replied | Self::LeftIsr | Self::JoinedIsr => board != BoardKind::Billing,
            _ => true,
        }
    }

    /// Whether it makes a stop by itself. Otherwise the next stop tells it.
    pub(crate) fn stops(self) -> bool {
        self != Self::ChargeStored
    }
}

/// Whether a fact may have arisen with `event`.
pub(crate) fn may_stop(event: &Event) -> bool {
    match &event.kind {
        EventKind::Appended { partition, .. }
        | EventKind::Truncated { partition, .. }
        | EventKind::PartitionChanged { partition, .. } => partition.topic == ORDERS || partition.topic == PAYMENTS,
        // A committed offset takes effect when its record in `__consumer_offsets` is replicated.
        EventKind::HighWatermark { partition, as_leader, .. } => *as_leader && partition.topic != ORDERS,
        EventKind::BrokerRegistered { .. }
        | EventKind::PartitionsAssigned { .. }
        | EventKind::Transaction(TransactionEvent::MarkerWritten { .. })
        | EventKind::Pipeline(PipelineEvent::Inserted { .. }) => true,
        _ => Fact::of(event).is_some(),
    }
}

/// Returns the brokers of `all` that `some` lacks.
pub(crate) fn missing(all: &[NodeId], some: &[NodeId]) -> Vec<NodeId> {
    all.iter().copied().filter(|id| !some.contains(id)).collect()
}

/// Returns the brokers that have left the ELR because they registered after an unclean shutdown (KIP-966).
pub(crate) fn struck_off(before: &State, after: &State) -> Vec<NodeId> {
    // The ELR is also emptied when the ISR is large enough again.
    if after.isr.len() >= after.min_insync_replicas {
        return Vec::new();
    }
    missing(&before.elr, &after.elr)
}

/// Returns the followers that have stored a copy of the order.
pub(crate) fn copiers(before: &State, after: &State) -> Vec<NodeId> {
    after.ids(|it| it.id != after.last_leader && it.copies() > before.broker(it.id).copies())
}

/// Returns the followers that have removed a copy of the order from their logs (KIP-101).
pub(crate) fn truncaters(before: &State, after: &State) -> Vec<NodeId> {
    after.ids(|it| it.runs() && it.copies() < before.broker(it.id).copies())
}
