//! The moments for which a move can wait, because its actions would show nothing at any other time.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::Names,
    view::{Action, ApplicationPhase, ClusterView, InTransaction, ProcessState, TransactionPhase},
};

use crate::cluster::{is_internal_topic, leader_log};

/// The part of a move that waits for its moment.
#[derive(Clone, Debug, PartialEq)]
pub struct Deferred {
    pub moment: Moment,
    /// The actions to take then, in order and at one instant.
    pub actions: Vec<Action>,
}

/// A state of one client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// A leader has appended a record of a transaction for which the producer has not sent EndTxn.
    OpenTransaction(NodeId),
    /// The share consumer has acquired a record for its first delivery, and has not acknowledged it.
    RecordLock(NodeId),
    Exit(NodeId),
}

impl Moment {
    /// The interval of the cluster's time at which to check for a moment. A transaction may last only milliseconds.
    pub const CHECK_MS: u64 = 1;
    /// The cluster's time after which a move stops waiting.
    pub const TIMEOUT_MS: u64 = 15_000;

    pub fn has_come(self, view: &ClusterView) -> bool {
        match self {
            Self::OpenTransaction(producer) => has_open_transaction(view, producer),
            // A record at the delivery limit would be archived instead of delivered again (KIP-932).
            Self::RecordLock(consumer) => view
                .consumers()
                .filter(|it| it.id == consumer && it.process == ProcessState::Alive)
                .filter_map(|it| it.share.as_ref())
                .any(|share| share.held.iter().any(|it| it.delivery_count == 1)),
            Self::Exit(consumer) => view.consumers().any(|it| it.id == consumer && it.process == ProcessState::Down),
        }
    }

    /// Returns the text that stands in place of the moves during the wait.
    pub fn waiting_text(self, view: &ClusterView) -> String {
        let (client, verb) = self.words(view);
        format!("Waiting for {client} to {verb} …")
    }

    /// Returns the message for a moment that has not come within [`Self::TIMEOUT_MS`].
    pub fn timeout_text(self, view: &ClusterView) -> String {
        let (client, verb) = self.words(view);
        let seconds = Self::TIMEOUT_MS / 1000;
        format!("The move was cancelled, because {client} did not {verb} within {seconds} s.")
    }

    fn words(self, view: &ClusterView) -> (&str, &'static str) {
        let (client, verb) = match self {
            Self::OpenTransaction(producer) => (producer, "write in a transaction"),
            Self::RecordLock(consumer) => (consumer, "lock a record"),
            Self::Exit(consumer) => (consumer, "stop"),
        };
        (view.known(client).map_or("the client", |(_, name)| name), verb)
    }
}

fn has_open_transaction(view: &ClusterView, id: NodeId) -> bool {
    // Once the producer has sent EndTxn, the coordinator completes the transaction without it (KIP-98).
    let Some(producer) = view.writers().find(|it| it.id == id && it.process == ProcessState::Alive) else {
        return false;
    };
    let sends_offsets =
        view.applications().any(|it| it.producer.id == id && it.phase == ApplicationPhase::SendingOffsets);
    if producer.transaction != TransactionPhase::Open && !sends_offsets {
        return false;
    }

    // The records of the previous transaction are also undecided until its markers are written.
    let ongoing = view.transactions().filter(|(_, it)| it.producer_id == producer.producer_id && it.state == "Ongoing");
    let logs = ongoing.flat_map(|(_, it)| &it.partitions).filter_map(|name| leader_log(view, name));
    logs.filter(|log| !is_internal_topic(&log.name.topic))
        .flat_map(|log| &log.tail)
        .any(|it| it.producer_id == producer.producer_id && it.transaction == InTransaction::Open)
}
