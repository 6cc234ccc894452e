//! The transaction coordinator (KIP-98, KIP-890). For each transactional ID it tracks the current producer, the
//! partitions in its transaction, and the outcome (Kafka: `TransactionCoordinator`, `TransactionStateManager`,
//! `TransactionMetadata`).
//!
//! A broker coordinates the transactional IDs whose `__transaction_state` partition it leads. A [`Shard`] holds the IDs
//! of one partition and runs on the `coordinator` runtime. A state change takes effect only once every in-sync replica
//! has its record. Until then the ID has a pending transition, which blocks any other.

// The state of one transactional ID, and its log record.
pub mod record;
pub mod state;

// The transactional IDs of one partition.
pub mod shard;

pub mod add_partitions;
pub mod end;
pub mod init_producer_id;
mod queries;
mod timeouts;

// All partitions that this broker coordinates.
pub mod service;

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use lab_common::id::TopicPartition;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::reply::Reply;

pub use self::{
    service::TransactionCoordinator,
    shard::Shard,
    state::{Transaction, TransactionState},
};
use crate::coordinator;

/// The internal topic in which transaction coordinators store the state of each transactional ID.
pub const TRANSACTION_STATE_TOPIC: &str = "__transaction_state";

/// The `transaction.version` level from which the producer epoch is bumped after every transaction (KIP-890). It is the
/// highest supported level.
pub(crate) const EPOCH_BUMP: i16 = 2;

/// A producer ID and its producer epoch, which together identify one instance of a producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Producer {
    pub id: i64,
    pub epoch: i16,
}

impl Producer {
    pub(crate) const NONE: Self = Self { id: -1, epoch: -1 };
}

/// The party that is waiting for the result of a transaction coordinator operation.
#[derive(Clone, Debug)]
pub enum Requester {
    Client(Reply),
    /// One of the transactions in an AddPartitionsToTxn request, which share a single response. `gather` identifies
    /// that response, and `transaction` is the index in the request.
    Gathered {
        gather: u64,
        transaction: usize,
    },
    /// Nobody is waiting for a response, because the coordinator started the operation itself, for example after a
    /// transaction timeout.
    Nobody,
}

/// An action that the transaction coordinator asks its broker to perform, because the coordinator does no I/O itself.
#[derive(Clone, Debug)]
pub enum Effect {
    /// Send the requester the result of its request: the producer ID and epoch to use next, or an error.
    Answer(Requester, Result<Producer, ErrorCode>),
    /// Send a transaction's commit or abort marker to the leader of each partition listed in the `Markers`.
    Mark(Markers),
}

/// A transaction that has been decided as committed or aborted, with the partitions to which its commit or abort marker
/// must still be written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Markers {
    pub transactional_id: String,
    pub producer: Producer,
    pub committed: bool,
    pub transaction_version: i16,
    pub partitions: BTreeSet<TopicPartition>,
}

/// A function that allocates a new producer ID. It returns `None` if the broker has no IDs available yet.
pub type ProducerIds<'a> = &'a mut dyn FnMut() -> Option<i64>;

/// The context for an operation on one `__transaction_state` partition. It gives access to the metadata and
/// configuration, and lets the operation append records, set timers and emit effects.
pub(crate) type Env<'a, 'c> = coordinator::Env<'a, 'c, Shard>;
