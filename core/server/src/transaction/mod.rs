//! Transactions (KIP-98, KIP-890): who may write under a transactional id, which partitions its transaction has reached, and how
//! it ended (Kafka: `TransactionCoordinator`, `TransactionStateManager`, `TransactionMetadata`).
//!
//! A broker coordinates the transactional ids whose partition of `__transaction_state` it leads. A [`Shard`] holds those of one
//! partition and stands upon the runtime of `coordinator`. Here a state counts only when every in-sync replica has its record;
//! until then the id has a transition pending, and nobody else may begin one.

// What is known of one transactional id, and what of it is in the log.
pub mod record;
pub mod state;

// All of one partition.
pub mod shard;

pub mod add_partitions;
pub mod end;
pub mod init_producer_id;
mod queries;
mod timeouts;

// All of them.
pub mod service;

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

pub use self::{
    service::TransactionCoordinator,
    shard::Shard,
    state::{Transaction, TransactionState},
};
use crate::coordinator;
use lab_common::id::TopicPartition;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::reply::Reply;

/// The topic that coordinators keep their state in.
pub const TRANSACTION_STATE_TOPIC: &str = "__transaction_state";

/// The highest level of the feature `transaction.version`: an epoch for each transaction (KIP-890).
pub const EPOCH_BUMP: i16 = 2;

/// Producer id and epoch, as a client shows them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Producer {
    pub id: i64,
    pub epoch: i16,
}

impl Producer {
    pub const NONE: Self = Self { id: -1, epoch: -1 };
}

/// Who waits to hear how a request ended.
#[derive(Clone, Debug)]
pub enum Asker {
    Client(Reply),
    /// One transaction of a request that names several.
    Gathered {
        gather: u64,
        transaction: usize,
    },
    /// A transaction took too long.
    Nobody,
}

/// What a coordinator wants of its broker.
#[derive(Clone, Debug)]
pub enum Effect {
    /// The producer that goes on, or why not.
    Answer(Asker, Result<Producer, ErrorCode>),
    /// The leaders of these partitions are to hear how the transaction ended.
    Mark(Markers),
}

/// How a transaction ended, for partitions that do not know yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Markers {
    pub transactional_id: String,
    pub producer: Producer,
    pub committed: bool,
    pub transaction_version: i16,
    pub partitions: BTreeSet<TopicPartition>,
}

/// Where fresh producer ids come from. `None`: there are none at the moment.
pub type ProducerIds<'a> = &'a mut dyn FnMut() -> Option<i64>;

/// What every step of a shard may use.
pub(crate) type Env<'a, 'c> = coordinator::Env<'a, 'c, Shard>;
