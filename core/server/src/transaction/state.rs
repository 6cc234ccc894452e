//! The metadata of a transactional ID (`TransactionMetadata`) and its valid state transitions (`TransactionState`).

use std::collections::BTreeSet;

use lab_common::{bug, id::TopicPartition};
use strum::{Display, EnumIter, EnumString, IntoEnumIterator};

use super::{EPOCH_BUMP, Producer};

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
    /// Kafka's intermediate state between `Ongoing` and `PrepareAbort`, while the coordinator fences the producer.
    /// Never written to the log.
    PrepareEpochFence = 7,
}

impl TransactionState {
    pub fn from_code(code: i8) -> Option<Self> {
        Self::iter().find(|state| *state as i8 == code)
    }

    /// Whether a transaction may move from the state `before` to this state (`TransactionState.validPreviousStates`).
    pub(crate) fn may_follow(self, before: Self) -> bool {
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

    /// Whether the state is `PrepareCommit` or `PrepareAbort`: the transaction's outcome is decided, and its markers
    /// are being written.
    pub(crate) fn is_prepared(self) -> bool {
        matches!(self, Self::PrepareCommit | Self::PrepareAbort)
    }
}

/// The metadata of a transactional ID, as stored in `__transaction_state`: its producer, and the state and partitions
/// of its latest transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    pub producer: Producer,
    /// The producer ID that this transactional ID had before its last state change. The coordinator replaces a producer
    /// ID whose epoch reaches the limit, and a retried request may still carry the old ID.
    pub previous_producer_id: i64,
    /// The producer ID that replaces the current one when this transaction completes, or -1 to keep the current one.
    /// Set when the producer epoch has reached its limit.
    pub next_producer_id: i64,
    /// The producer epoch before the last bump, or -1. A producer that missed the InitProducerId response retries with
    /// this old epoch, which lets the coordinator recognize the retry. Not stored in the log.
    pub last_epoch: i16,
    pub timeout_ms: i32,
    pub state: TransactionState,
    pub partitions: BTreeSet<TopicPartition>,
    /// The transaction's start time, or -1 if none has started.
    pub start_ms: i64,
    pub last_update_ms: i64,
    /// The protocol version (`transaction.version`) that the producer last used to add partitions or end a transaction.
    /// From version 2, ending a transaction bumps the producer epoch.
    pub version: i16,
}

impl Transaction {
    /// Creates the metadata of a new transactional ID.
    pub(crate) fn new(producer_id: i64, timeout_ms: i32, now_ms: i64) -> Self {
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

    /// Whether the producer epoch has reached its limit, so that the producer needs a new ID instead of another bump.
    /// The limit is one below `i16::MAX`, which leaves the coordinator one last bump with which to fence the producer.
    pub(crate) fn is_epoch_exhausted(epoch: i16) -> bool {
        epoch >= i16::MAX - 1
    }

    /// Returns a copy of this transaction in the state `PrepareCommit` if `committed` is set, and otherwise
    /// `PrepareAbort` (`prepareAbortOrCommit`).
    ///
    /// `version` is the transaction version. If it is at least 2, the producer epoch is also bumped, which fences late
    /// writes. `next_producer_id` is the ID to switch to on completion, or -1 to keep the current one.
    pub(crate) fn ended(&self, committed: bool, version: i16, next_producer_id: i64, now_ms: i64) -> Self {
        let mut next = self.clone();
        next.state = if committed { TransactionState::PrepareCommit } else { TransactionState::PrepareAbort };
        let bumps_epoch = version >= EPOCH_BUMP;
        bug!(EpochOutlivesTransaction => bumps_epoch = false);
        if bumps_epoch {
            next.last_epoch = self.producer.epoch;
            next.producer.epoch = self.producer.epoch.saturating_add(1);
        }
        if self.state != TransactionState::Ongoing {
            next.start_ms = now_ms;
        }
        next.next_producer_id = next_producer_id;
        next.version = version;
        next.last_update_ms = now_ms;
        next
    }

    /// Returns a copy of this prepared transaction in the state `CompleteCommit` or `CompleteAbort`, which it reaches
    /// once all its markers have been written (`prepareComplete`).
    pub(crate) fn completed(&self, now_ms: i64) -> Self {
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
