//! Follows what producers and consumers experience, and adds it to the narrative of its cause.

mod keys;
mod locks;
mod progress;
mod reads;
mod resumption;
mod retention;
mod transactions;
mod writes;

use lab_common::{
    id::{NodeId, TopicPartition},
    time::Time,
};
use lab_runtime::trace::Event;

pub(super) use self::{
    locks::LockChange,
    resumption::{REPLAY_MS, Resumption},
};
use super::{Narratives, facts::NarrativeFacts};

/// The most entries in each table of clients, partitions or keys. Further ones are not followed.
const MAX_ENTRIES: usize = 4096;
pub(super) const MAX_SYMPTOMS: usize = 256;
/// The time within which a request that was sent before a fault takes effect.
pub(super) const IN_FLIGHT_MS: u64 = 500;

#[derive(Default)]
pub(super) struct Application {
    pub reads: reads::Reads,
    keys: keys::Keys,
    locks: locks::Locks,
    retention: retention::Retention,
    pub transactions: transactions::Transactions,
    writes: writes::Writes,
}

/// Something that a client experienced, other than a counted harm.
#[derive(Clone, PartialEq)]
pub(super) enum Symptom {
    /// A member went silent while it owned these partitions.
    Unread {
        consumer: NodeId,
        partitions: Vec<TopicPartition>,
    },
    /// A member's partitions were reassigned after it had committed all that it read.
    HandedOver,
    Overtaken {
        consumer: NodeId,
        partition: TopicPartition,
    },
    KeyMoved(String),
    Resumed {
        consumer: NodeId,
        how: Resumption,
    },
    /// Records that a killed share consumer had acquired changed their state.
    Locks {
        consumer: NodeId,
        change: LockChange,
        records: u64,
    },
    TransactionAbandoned {
        producer: NodeId,
        transactional_id: String,
    },
    /// A transactional producer went silent between two transactions.
    NoTransaction(NodeId),
    /// The interrupted transaction has records in this partition.
    TransactionWrote(TopicPartition),
    TransactionEnded {
        producer: NodeId,
        end: TransactionEnd,
    },
    WritesResumed(TopicPartition),
}

/// The cause of the end of an abandoned transaction.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum TransactionEnd {
    Producer,
    Restart,
    Successor,
    Timeout,
}

impl Narratives {
    /// Takes each event after it has been added to its narrative.
    pub(super) fn observe_application(&mut self, event: &Event) {
        self.observe_reads(event);
        self.observe_retention(event);
        self.observe_resumption(event);
        self.observe_key(event);
        self.observe_locks(event);
        self.observe_transaction(event);
        self.observe_writes(event);
    }
}

impl NarrativeFacts {
    pub(super) fn add_symptom(&mut self, at: Time, symptom: Symptom) {
        if self.symptoms.len() < MAX_SYMPTOMS && self.symptoms.iter().all(|(_, known)| *known != symptom) {
            self.symptoms.push((at, symptom));
        }
    }
}
