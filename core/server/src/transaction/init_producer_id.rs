//! InitProducerId with a transactional ID: makes the caller its only producer and fences earlier ones
//! (`handleInitProducerId`).

use std::collections::BTreeSet;

use lab_protocol::wire::error::ErrorCode;

use super::{
    Effect, Env, Producer, ProducerIds, Requester, Shard, Transaction, TransactionState,
    shard::{Entry, Transition},
};

/// The parameters of an InitProducerId request.
#[derive(Clone, Debug)]
pub struct Init {
    pub transactional_id: String,
    pub timeout_ms: i32,
    /// The producer's current ID and epoch, sent when it recovers from an error (KIP-360).
    pub expected: Option<Producer>,
}

impl Shard {
    pub(super) fn init(&mut self, env: &mut Env, asker: Requester, init: Init, ids: ProducerIds) {
        if let Err(error) = self.try_init(env, &asker, &init, ids) {
            env.emit(Effect::Answer(asker, Err(error)));
        }
    }

    fn try_init(&mut self, env: &mut Env, asker: &Requester, init: &Init, ids: ProducerIds) -> Result<(), ErrorCode> {
        let id = &init.transactional_id;
        if !self.entries.contains_key(id) {
            let producer_id = ids().ok_or(ErrorCode::CoordinatorLoadInProgress)?;
            let transaction = Transaction::new(producer_id, init.timeout_ms, env.ctx.now.wall_ms);
            self.entries.insert(id.clone(), Entry::new(transaction));
        }
        let entry = &self.entries[id];
        let current = &entry.transaction;
        if entry.pending.is_some() {
            return Err(ErrorCode::ConcurrentTransactions);
        }
        if init.expected.is_some_and(|expected| !is_valid_producer_id(current, expected)) {
            return Err(ErrorCode::ProducerFenced);
        }
        match current.state {
            // Abort the open transaction first. The new producer retries until the abort completes.
            TransactionState::Ongoing => {
                self.fence(env, id, asker.clone(), Some(ErrorCode::ConcurrentTransactions), ids)
            }
            state if state.is_prepared() => Err(ErrorCode::ConcurrentTransactions),
            _ => {
                let next = next_producer(current, init, env.ctx.now.wall_ms, ids)?;
                let transition = Transition {
                    transactional_id: id.clone(),
                    next,
                    asker: asker.clone(),
                    refusal: None,
                    is_epoch_fence: false,
                };
                self.begin_transition(env, transition);
                Ok(())
            }
        }
    }
}

/// Whether the producer ID sent in an InitProducerId request (`expected`) is valid for the transaction metadata
/// `current` (`isValidProducerId`).
///
/// The current producer ID is valid. So is the previous one if the request's epoch is exhausted, since exhaustion is
/// what replaces an ID. If the transactional ID was never initialized, any ID is valid.
fn is_valid_producer_id(current: &Transaction, expected: Producer) -> bool {
    current.producer.epoch == -1
        || expected.id == current.producer.id
        || (expected.id == current.previous_producer_id && Transaction::is_epoch_exhausted(expected.epoch))
}

/// Returns the transactional ID's metadata as it will be after the InitProducerId request `init`. The producer epoch is
/// bumped, unless the request is a retry. If the epoch is at its limit, the `ids` callback allocates a new producer ID
/// instead (`prepareIncrementProducerEpoch`, `prepareProducerIdRotation`).
fn next_producer(current: &Transaction, init: &Init, now_ms: i64, ids: ProducerIds) -> Result<Transaction, ErrorCode> {
    let Producer { id, epoch } = current.producer;
    let expected = init.expected.map(|expected| expected.epoch);
    let (producer, last_epoch) = if Transaction::is_epoch_exhausted(epoch) {
        if expected.is_some_and(|expected| expected != epoch) {
            // Kafka's coordinator throws here.
            return Err(ErrorCode::UnknownServerError);
        }
        let id = ids().ok_or(ErrorCode::CoordinatorLoadInProgress)?;
        (Producer { id, epoch: 0 }, if expected.is_some() { epoch } else { -1 })
    } else {
        match expected {
            None => (Producer { id, epoch: epoch + 1 }, -1),
            Some(expected) if epoch == -1 || expected == epoch => (Producer { id, epoch: epoch + 1 }, epoch),
            // A retry: the producer did not receive the previous response.
            Some(expected) if expected == current.last_epoch => (current.producer, current.last_epoch),
            Some(_) => return Err(ErrorCode::ProducerFenced),
        }
    };
    Ok(Transaction {
        producer,
        last_epoch,
        timeout_ms: init.timeout_ms,
        state: TransactionState::Empty,
        partitions: BTreeSet::new(),
        start_ms: -1,
        last_update_ms: now_ms,
        ..current.clone()
    })
}
