//! The transactional IDs of one `__transaction_state` partition (`TxnMetadataCacheEntry`) and their state transitions.
//! A transition first writes a record. Once that is replicated, it updates the state and responds to the requester
//! (`appendTransactionToLog`).

use std::collections::BTreeSet;

use lab_common::{
    bug,
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{config::NodeConfig, wire::error::ErrorCode};
use lab_runtime::trace::TransactionEvent;

use super::{
    Effect, Env, Markers, Producer, Requester, TRANSACTION_STATE_TOPIC, Transaction, TransactionState,
    record::TransactionRecord,
};
use crate::{coordinator::CoordinatorShard, metadata::configs};

/// The delay before retrying a failed write of a `CompleteCommit` or `CompleteAbort` record.
const RETRY_MS: u64 = 100;

#[derive(Clone, Debug, Default)]
pub struct Shard {
    pub(super) entries: SortedMap<String, Entry>,
    /// The transactional IDs in the state `Ongoing`, which alone can time out.
    pub(super) ongoing: SortedSet<String>,
}

/// The coordinator's in-memory state for one transactional ID: its metadata and any state change in progress.
#[derive(Clone, Debug)]
pub struct Entry {
    pub(super) transaction: Transaction,
    /// The state that this transactional ID is moving to, or `None` if no transition is in progress. While it is set,
    /// no other transition may start.
    pub(super) pending: Option<TransactionState>,
    /// Whether the coordinator bumped the producer epoch to fence the producer, but failed to write the bump to
    /// `__transaction_state`. The next attempt to fence reuses the bumped epoch, which no producer has received.
    pub(super) has_failed_epoch_fence: bool,
}

impl Entry {
    pub(super) fn new(transaction: Transaction) -> Self {
        Self { transaction, pending: None, has_failed_epoch_fence: false }
    }
}

/// The action to take when a write to `__transaction_state` is replicated to the ISR or fails.
#[derive(Clone, Debug)]
pub enum PendingOperation {
    Transition(Box<Transition>),
    /// Remove these expired transactional IDs from memory once their tombstones are replicated. If the write fails, the
    /// IDs are kept.
    Expire(Vec<String>),
}

#[derive(Clone, Debug)]
pub struct Transition {
    pub transactional_id: String,
    pub next: Transaction,
    pub asker: Requester,
    /// The error to send to the requester even if the state change succeeds. For example, an InitProducerId that first
    /// aborts an open transaction gets `CONCURRENT_TRANSACTIONS`.
    pub refusal: Option<ErrorCode>,
    pub is_epoch_fence: bool,
}

impl Shard {
    /// Returns the transactions, ordered by transactional ID.
    pub fn transactions(&self) -> impl Iterator<Item = (&str, &Transaction)> {
        self.entries.iter().map(|(id, entry)| (id.as_str(), &entry.transaction))
    }

    /// Starts changing the state of a transactional ID by appending the new state to `__transaction_state`. The change
    /// takes effect once the record is replicated, and blocks other changes until then.
    pub(super) fn begin_transition(&mut self, env: &mut Env, mut transition: Transition) {
        let Some(entry) = self.entries.get_mut(&transition.transactional_id) else { return };
        let from = entry.transaction.state;
        let to = transition.next.state;
        assert!(
            to.may_follow(from),
            "{}: invalid transaction state transition from {from} to {to}",
            transition.transactional_id
        );
        entry.pending = Some(to);
        transition.next.previous_producer_id = entry.transaction.producer.id;
        let record = TransactionRecord {
            transactional_id: transition.transactional_id.clone(),
            transaction: Some(transition.next.clone()),
            value_version: env.image.feature_level(configs::TRANSACTION_VERSION).min(1),
        };
        env.append(vec![record], PendingOperation::Transition(Box::new(transition)));
    }

    fn complete_transition(&mut self, env: &mut Env, transition: Transition) {
        let Transition { transactional_id, next, asker, refusal: rejection, .. } = transition;
        let Some(entry) = self.entries.get_mut(&transactional_id) else { return };
        let is_prepared = next.state.is_prepared();
        // After a prepare, respond with the producer ID and epoch that will apply once the transaction completes.
        let producer = if is_prepared { next.completed(0).producer } else { next.producer };
        env.ctx.out.trace(|| {
            let transactional_id = transactional_id.clone();
            let state = next.state.to_string();
            TransactionEvent::Logged { transactional_id, state, producer_epoch: next.producer.epoch }.into()
        });
        let is_ongoing = next.state == TransactionState::Ongoing;
        entry.transaction = next;
        entry.pending = None;
        entry.has_failed_epoch_fence &= !is_prepared;
        self.set_ongoing(&transactional_id, is_ongoing);
        env.emit(Effect::Answer(asker, rejection.map_or(Ok(producer), Err)));
        if is_prepared {
            self.send_markers(env, &transactional_id);
        }
    }

    fn set_ongoing(&mut self, transactional_id: &str, is_ongoing: bool) {
        if is_ongoing {
            self.ongoing.insert(transactional_id.to_owned());
        } else {
            self.ongoing.remove(transactional_id);
        }
    }

    /// Has the broker send the commit or abort markers of a prepared transaction to the leaders of its partitions. A
    /// transaction without partitions is completed immediately.
    fn send_markers(&mut self, env: &mut Env, transactional_id: &str) {
        let Some(Entry { transaction, pending, .. }) = self.entries.get_mut(transactional_id) else { return };
        let committed = transaction.state == TransactionState::PrepareCommit;
        *pending = Some(if committed { TransactionState::CompleteCommit } else { TransactionState::CompleteAbort });
        if transaction.partitions.is_empty() {
            return self.complete(env, transactional_id);
        }
        env.emit(Effect::Mark(Markers {
            transactional_id: transactional_id.to_owned(),
            producer: transaction.producer,
            committed,
            transaction_version: transaction.version,
            partitions: transaction.partitions.clone(),
        }));
    }

    /// Records that `partitions` no longer need the transaction's commit or abort marker, because it was written or the
    /// partition is gone. Completes the transaction once no partition needs one.
    ///
    /// To ignore late responses, does nothing unless the current transaction of `id` is prepared and belongs to
    /// `producer`.
    pub(crate) fn handle_markers_written(
        &mut self,
        env: &mut Env,
        id: &str,
        producer: Producer,
        partitions: &BTreeSet<TopicPartition>,
    ) {
        let Some(Entry { transaction, .. }) = self.entries.get_mut(id) else { return };
        // The response may belong to an earlier transaction.
        if !transaction.state.is_prepared() || transaction.producer != producer || transaction.partitions.is_empty() {
            return;
        }
        for partition in partitions {
            transaction.partitions.remove(partition);
        }
        if transaction.partitions.is_empty() {
            self.complete(env, id);
        }
    }

    fn complete(&mut self, env: &mut Env, transactional_id: &str) {
        let Some(entry) = self.entries.get(transactional_id) else { return };
        let transition = Transition {
            transactional_id: transactional_id.to_owned(),
            next: entry.transaction.completed(env.ctx.now.wall_ms),
            asker: Requester::Nobody,
            refusal: None,
            is_epoch_fence: false,
        };
        self.begin_transition(env, transition);
    }

    fn fail_transition(&mut self, env: &mut Env, transition: Transition, error: ErrorCode) {
        let Transition { transactional_id, next, asker, is_epoch_fence, .. } = transition;
        let Some(entry) = self.entries.get_mut(&transactional_id) else { return };
        let is_complete = matches!(next.state, TransactionState::CompleteCommit | TransactionState::CompleteAbort);
        if is_complete && error == ErrorCode::CoordinatorNotAvailable {
            // The outcome is already final and only its completion record is missing, so retry the write
            // (`txnLogAppendRetryQueue`).
            return env.set_timer(transactional_id, RETRY_MS);
        }
        entry.pending = None;
        entry.has_failed_epoch_fence |= is_epoch_fence;
        env.emit(Effect::Answer(asker, Err(error)));
    }
}

impl CoordinatorShard for Shard {
    const TOPIC: &'static str = TRANSACTION_STATE_TOPIC;

    type Record = TransactionRecord;
    type Then = PendingOperation;
    /// The transactional ID whose `CompleteCommit` or `CompleteAbort` record failed to be written. The timer retries
    /// that write.
    type Timer = String;
    type Effect = Effect;

    fn write_timeout_ms(config: &NodeConfig) -> u64 {
        config.request_timeout_ms
    }

    fn replay(&mut self, _offset: i64, record: TransactionRecord, _now_ms: i64) {
        let is_ongoing = record.transaction.as_ref().is_some_and(|it| it.state == TransactionState::Ongoing);
        self.set_ongoing(&record.transactional_id, is_ongoing);
        match record.transaction {
            Some(transaction) => self.entries.insert(record.transactional_id, Entry::new(transaction)),
            None => self.entries.remove(&record.transactional_id),
        };
    }

    /// Called when a record has been appended. Does nothing, because a transaction's state changes only once the record
    /// is replicated.
    fn written(&mut self, _env: &mut Env, _offset: i64, _record: TransactionRecord) {}

    /// Resumes unfinished commits and aborts once this `__transaction_state` partition has been loaded. Sends the
    /// markers of each transaction that the previous coordinator left in `PrepareCommit` or `PrepareAbort`
    /// (`loadTransactionsForTxnTopicPartition`).
    fn loaded(&mut self, env: &mut Env, _records: u64) {
        if bug!(DecisionForgotten) {
            return;
        }
        let prepared = self.entries.iter().filter(|(_, entry)| entry.transaction.state.is_prepared());
        let prepared: Vec<String> = prepared.map(|(id, _)| id.clone()).collect();
        if !self.entries.is_empty() {
            let partition = env.partition;
            env.ctx.out.trace(|| TransactionEvent::Loaded { partition, prepared: prepared.len() }.into());
        }
        prepared.iter().for_each(|id| self.send_markers(env, id));
    }

    fn go_on(&mut self, env: &mut Env, then: PendingOperation, result: Result<(), ErrorCode>) {
        match (then, result) {
            (PendingOperation::Transition(transition), Ok(())) => self.complete_transition(env, *transition),
            (PendingOperation::Transition(transition), Err(error)) => self.fail_transition(env, *transition, error),
            (PendingOperation::Expire(ids), Ok(())) => ids.iter().for_each(|id| _ = self.entries.remove(id)),
            (PendingOperation::Expire(ids), Err(_)) => {
                for id in ids {
                    self.entries.get_mut(&id).into_iter().for_each(|entry| entry.pending = None);
                }
            }
        }
    }

    fn timer_due(&mut self, env: &mut Env, transactional_id: String) {
        self.complete(env, &transactional_id);
    }

    fn unload(&mut self, _env: &mut Env) {}
}
