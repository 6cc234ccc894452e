//! The transactional ids of one partition of `__transaction_state` (`TxnMetadataCacheEntry`), and how each goes from state to
//! state: first a record, then, when it is safe, the state itself, and whoever waits for it hears (`appendTransactionToLog`).

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Asker, Effect, Env, Markers, Producer, TRANSACTION_STATE_TOPIC, Transaction, TransactionState,
    record::TransactionRecord,
};
use crate::{coordinator::CoordinatorShard, metadata::configs};
use lab_common::bug;
use lab_common::id::TopicPartition;
use lab_protocol::{config::NodeConfig, wire::error::ErrorCode};

/// A write of the coordinator's own that failed is tried again after so long.
const RETRY_MS: u64 = 100;

#[derive(Clone, Debug, Default)]
pub struct Shard {
    pub(super) entries: BTreeMap<String, Entry>,
}

/// One transactional id.
#[derive(Clone, Debug)]
pub struct Entry {
    pub(super) transaction: Transaction,
    /// Where it is going; nobody else may send it anywhere until it is there.
    pub(super) pending: Option<TransactionState>,
    /// An epoch that was to fence a producer may not be in the log. Nobody has it, so it will do for the next attempt.
    pub(super) has_failed_epoch_fence: bool,
}

impl Entry {
    pub(super) fn new(transaction: Transaction) -> Self {
        Self { transaction, pending: None, has_failed_epoch_fence: false }
    }

    pub fn transaction(&self) -> &Transaction {
        &self.transaction
    }
}

/// How to go on when a record is on every in-sync replica, or cannot be.
#[derive(Clone, Debug)]
pub enum Then {
    Transition(Box<Transition>),
    /// They were not used for long, and are forgotten.
    Expire(Vec<String>),
}

#[derive(Clone, Debug)]
pub struct Transition {
    pub transactional_id: String,
    pub next: Transaction,
    pub asker: Asker,
    /// What to answer even when all went well.
    pub refusal: Option<ErrorCode>,
    pub is_epoch_fence: bool,
}

impl Shard {
    /// By id.
    pub fn transactions(&self) -> impl Iterator<Item = (&str, &Transaction)> {
        self.entries.iter().map(|(id, entry)| (id.as_str(), &entry.transaction))
    }

    /// Writes where an id is going.
    pub(super) fn transit(&mut self, env: &mut Env, mut transition: Transition) {
        let Some(entry) = self.entries.get_mut(&transition.transactional_id) else { return };
        let (from, to) = (entry.transaction.state, transition.next.state);
        assert!(to.may_follow(from), "{}: {from} is not followed by {to}", transition.transactional_id);
        entry.pending = Some(to);
        transition.next.previous_producer_id = entry.transaction.producer.id;
        let record = TransactionRecord {
            transactional_id: transition.transactional_id.clone(),
            transaction: Some(transition.next.clone()),
            value_version: env.image.feature_level(configs::TRANSACTION_VERSION).min(1),
        };
        env.append(vec![record], Then::Transition(Box::new(transition)));
    }

    fn arrived(&mut self, env: &mut Env, transition: Transition) {
        let Transition { transactional_id, next, asker, refusal, .. } = transition;
        let Some(entry) = self.entries.get_mut(&transactional_id) else { return };
        let is_prepared = next.state.is_prepared();
        // Where it goes on from here, and who goes on with it.
        let producer = if is_prepared { next.completed(0).producer } else { next.producer };
        entry.transaction = next;
        entry.pending = None;
        entry.has_failed_epoch_fence &= !is_prepared;
        env.tell(Effect::Answer(asker, refusal.map_or(Ok(producer), Err)));
        if is_prepared {
            self.mark(env, &transactional_id);
        }
    }

    /// The end of a transaction is safe: the leaders of its partitions are told, and when all know, so is the log.
    fn mark(&mut self, env: &mut Env, transactional_id: &str) {
        let Some(Entry { transaction, pending, .. }) = self.entries.get_mut(transactional_id) else { return };
        let committed = transaction.state == TransactionState::PrepareCommit;
        *pending = Some(if committed { TransactionState::CompleteCommit } else { TransactionState::CompleteAbort });
        if transaction.partitions.is_empty() {
            return self.complete(env, transactional_id);
        }
        env.tell(Effect::Mark(Markers {
            transactional_id: transactional_id.to_owned(),
            producer: transaction.producer,
            committed,
            transaction_version: transaction.version,
            partitions: transaction.partitions.clone(),
        }));
    }

    /// These partitions know how the transaction of that producer ended, or are no more.
    pub fn marked(&mut self, env: &mut Env, id: &str, producer: Producer, partitions: &BTreeSet<TopicPartition>) {
        let Some(Entry { transaction, .. }) = self.entries.get_mut(id) else { return };
        // The answer may be about a transaction before this one.
        if !transaction.state.is_prepared() || transaction.producer != producer || transaction.partitions.is_empty() {
            return;
        }
        transaction.partitions.retain(|partition| !partitions.contains(partition));
        if transaction.partitions.is_empty() {
            self.complete(env, id);
        }
    }

    fn complete(&mut self, env: &mut Env, transactional_id: &str) {
        let Some(entry) = self.entries.get(transactional_id) else { return };
        let transition = Transition {
            transactional_id: transactional_id.to_owned(),
            next: entry.transaction.completed(env.ctx.now.wall_ms),
            asker: Asker::Nobody,
            refusal: None,
            is_epoch_fence: false,
        };
        self.transit(env, transition);
    }

    fn failed(&mut self, env: &mut Env, transition: Transition, error: ErrorCode) {
        let Transition { transactional_id, next, asker, is_epoch_fence, .. } = transition;
        let Some(entry) = self.entries.get_mut(&transactional_id) else { return };
        let is_complete = matches!(next.state, TransactionState::CompleteCommit | TransactionState::CompleteAbort);
        if is_complete && error == ErrorCode::CoordinatorNotAvailable {
            // The transaction has ended, whatever happens: only the log has yet to hear of it (`txnLogAppendRetryQueue`).
            return env.set_timer(transactional_id, RETRY_MS);
        }
        entry.pending = None;
        entry.has_failed_epoch_fence |= is_epoch_fence;
        env.tell(Effect::Answer(asker, Err(error)));
    }
}

impl CoordinatorShard for Shard {
    const TOPIC: &'static str = TRANSACTION_STATE_TOPIC;

    type Record = TransactionRecord;
    type Then = Then;
    /// The id whose transaction is over, but for the log.
    type Timer = String;
    type Effect = Effect;

    fn write_timeout_ms(config: &NodeConfig) -> u64 {
        config.request_timeout_ms
    }

    fn replay(&mut self, _offset: i64, record: TransactionRecord, _now_ms: i64) {
        match record.transaction {
            Some(transaction) => self.entries.insert(record.transactional_id, Entry::new(transaction)),
            None => self.entries.remove(&record.transactional_id),
        };
    }

    /// Of its own records a state is made when they are safe.
    fn written(&mut self, _env: &mut Env, _offset: i64, _record: TransactionRecord) {}

    /// What the last coordinator had decided is carried out (`loadTransactionsForTxnTopicPartition`).
    fn loaded(&mut self, env: &mut Env, _records: u64) {
        let prepared = self.entries.iter().filter(|(_, entry)| entry.transaction.state.is_prepared());
        let prepared = prepared.filter(|_| !bug!(DecisionForgotten));
        let prepared: Vec<String> = prepared.map(|(id, _)| id.clone()).collect();
        prepared.iter().for_each(|id| self.mark(env, id));
    }

    fn go_on(&mut self, env: &mut Env, then: Then, result: Result<(), ErrorCode>) {
        match (then, result) {
            (Then::Transition(transition), Ok(())) => self.arrived(env, *transition),
            (Then::Transition(transition), Err(error)) => self.failed(env, *transition, error),
            (Then::Expire(ids), Ok(())) => ids.iter().for_each(|id| _ = self.entries.remove(id)),
            (Then::Expire(ids), Err(_)) => {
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
