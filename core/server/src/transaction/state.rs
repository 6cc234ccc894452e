//! What is known of a transactional id (`TransactionMetadata`), and which states follow which (`TransactionState`).

use std::collections::BTreeSet;

use strum::{Display, EnumIter, EnumString, IntoEnumIterator};

use super::{EPOCH_BUMP, Producer};
use lab_common::bug;
use lab_common::id::TopicPartition;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Display, EnumIter, EnumString)]
#[repr(i8)]
pub enum TransactionState {
    Empty = 0,
    Ongoing = 1,
    PrepareCommit = 2,
    PrepareAbort = 3,
    CompleteCommit = 4,
    CompleteAbort = 5,
    Dead = 6,
    /// On the way to `PrepareAbort`, when it is the coordinator that ends the transaction. Never written.
    PrepareEpochFence = 7,
}

impl TransactionState {
    pub fn from_code(code: i8) -> Option<Self> {
        Self::iter().find(|state| *state as i8 == code)
    }

    /// `TransactionState.validPreviousStates`. Without partitions a transaction can only be aborted, where it has an epoch of its
    /// own.
    pub fn may_follow(self, before: Self) -> bool {
        use TransactionState::{
            CompleteAbort, CompleteCommit, Dead, Empty, Ongoing, PrepareAbort, PrepareCommit, PrepareEpochFence,
        };
        let is_at_rest = matches!(before, Empty | CompleteCommit | CompleteAbort);
        match self {
            Empty | Dead => is_at_rest,
            Ongoing => is_at_rest || before == Ongoing,
            PrepareCommit | PrepareEpochFence => before == Ongoing,
            PrepareAbort => is_at_rest || matches!(before, Ongoing | PrepareEpochFence),
            CompleteCommit => before == PrepareCommit,
            CompleteAbort => before == PrepareAbort,
        }
    }

    /// The leaders are being told how it ended.
    pub fn is_prepared(self) -> bool {
        matches!(self, Self::PrepareCommit | Self::PrepareAbort)
    }
}

/// What the log says of a transactional id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    pub producer: Producer,
    /// Whose it was one state before: where the producer id has changed since, the end of a transaction may still come again.
    pub previous_producer_id: i64,
    /// Whom the end of this transaction makes way for, when the epochs of this one are used up.
    pub next_producer_id: i64,
    /// What a client may show that has not heard of its new epoch. Not in the log.
    pub last_epoch: i16,
    pub timeout_ms: i32,
    pub state: TransactionState,
    pub partitions: BTreeSet<TopicPartition>,
    /// -1: nothing is open.
    pub start_ms: i64,
    pub last_update_ms: i64,
    /// Of the client that was heard last.
    pub version: i16,
}

impl Transaction {
    /// Of an id that nobody has used.
    pub fn new(producer_id: i64, timeout_ms: i32, now_ms: i64) -> Self {
        Self {
            producer: Producer { id: producer_id, epoch: -1 },
            previous_producer_id: -1,
            next_producer_id: -1,
            last_epoch: -1,
            timeout_ms,
            state: TransactionState::Empty,
            partitions: BTreeSet::new(),
            start_ms: -1,
            last_update_ms: now_ms,
            version: 0,
        }
    }

    /// No client gets the last epoch, so that each can be fenced.
    pub fn is_epoch_exhausted(epoch: i16) -> bool {
        epoch >= i16::MAX - 1
    }

    /// How it ends (`prepareAbortOrCommit`). Where each transaction has an epoch of its own, the markers already have the next one:
    /// what comes late of this transaction is older than them.
    pub fn ended(&self, committed: bool, version: i16, next_producer_id: i64, now_ms: i64) -> Self {
        let mut next = self.clone();
        next.state = if committed { TransactionState::PrepareCommit } else { TransactionState::PrepareAbort };
        if version >= EPOCH_BUMP && !bug!(EpochOutlivesTransaction) {
            next.last_epoch = self.producer.epoch;
            next.producer.epoch = self.producer.epoch.saturating_add(1);
        }
        if self.state != TransactionState::Ongoing {
            next.start_ms = now_ms;
        }
        (next.next_producer_id, next.version, next.last_update_ms) = (next_producer_id, version, now_ms);
        next
    }

    /// All leaders know (`prepareComplete`).
    pub fn completed(&self, now_ms: i64) -> Self {
        let mut next = self.clone();
        next.state = match self.state {
            TransactionState::PrepareCommit => TransactionState::CompleteCommit,
            _ => TransactionState::CompleteAbort,
        };
        if self.version >= EPOCH_BUMP && self.next_producer_id != -1 {
            next.producer = Producer { id: self.next_producer_id, epoch: 0 };
        }
        next.next_producer_id = -1;
        next.partitions.clear();
        next.last_update_ms = now_ms;
        next
    }
}
