//! EndTxn: commits and aborts requested by the producer, and aborts initiated by the coordinator (`endTransaction`,
//! `endTransactionWithTV1`).

use lab_common::bug;
use lab_protocol::wire::error::ErrorCode;

use super::{
    EPOCH_BUMP, Effect, Env, Producer, ProducerIds, Requester, Shard, Transaction, TransactionState, shard::Transition,
};
use crate::metadata::configs;

/// A request to commit or abort a transaction.
#[derive(Clone, Debug)]
pub struct End {
    pub transactional_id: String,
    pub producer: Producer,
    pub committed: bool,
    /// The client's transaction version. From version 2, ending a transaction bumps the producer epoch.
    pub transaction_version: i16,
}

/// The coordinator's action for a valid EndTxn request: end the transaction, or, if the request is a retry, repeat
/// the earlier response.
enum Decision {
    /// The EndTxn request is a retry, and its transaction has already completed. The coordinator responds with this
    /// producer ID and epoch, and changes nothing.
    Known(Producer),
    End,
}

impl Shard {
    pub(super) fn end(&mut self, env: &mut Env, asker: Requester, end: End, ids: ProducerIds) {
        if let Err(error) = self.try_end(env, &asker, &end, ids) {
            env.emit(Effect::Answer(asker, Err(error)));
        }
    }

    fn try_end(&mut self, env: &mut Env, asker: &Requester, end: &End, ids: ProducerIds) -> Result<(), ErrorCode> {
        let entry = self.entries.get(&end.transactional_id).ok_or(ErrorCode::InvalidProducerIdMapping)?;
        let current = &entry.transaction;
        let busy = if entry.pending.is_some() { Err(ErrorCode::ConcurrentTransactions) } else { Ok(()) };
        let decision = if end.transaction_version >= EPOCH_BUMP {
            // Checked first, because the producer may already be using the ID from the pending transition.
            busy?;
            let comes_again = check_epoch(current, end.producer)?;
            decide(current, end, comes_again)?
        } else {
            check_producer(current, end.producer)?;
            busy?;
            decide_with_v1(current, end)?
        };
        if let Decision::Known(producer) = decision {
            env.emit(Effect::Answer(asker.clone(), Ok(producer)));
            return Ok(());
        }
        let next_id = next_producer_id(current, end.transaction_version, ids)?;
        let next = current.ended(end.committed, end.transaction_version, next_id, env.ctx.now.wall_ms);
        let transition = Transition {
            transactional_id: end.transactional_id.clone(),
            next,
            asker: asker.clone(),
            refusal: None,
            is_epoch_fence: false,
        };
        self.begin_transition(env, transition);
        Ok(())
    }

    /// Starts aborting the open transaction of `id`, and fences its producer by bumping the epoch
    /// (`prepareFenceProducerEpoch`). An exhausted epoch needs a new producer ID from `ids`; fails if none is
    /// available.
    ///
    /// Responds to `asker` once the `PrepareAbort` record is replicated, with the error `rejection` if one is given.
    pub(super) fn fence(
        &mut self,
        env: &mut Env,
        id: &str,
        asker: Requester,
        rejection: Option<ErrorCode>,
        ids: ProducerIds,
    ) -> Result<(), ErrorCode> {
        let Some(entry) = self.entries.get_mut(id) else { return Ok(()) };
        let version = env.image.feature_level(configs::TRANSACTION_VERSION);
        let next_id = next_producer_id(&entry.transaction, version, ids)?;
        let is_epoch_fence = version < EPOCH_BUMP;
        if is_epoch_fence {
            if !entry.has_failed_epoch_fence {
                let epoch = &mut entry.transaction.producer.epoch;
                *epoch = epoch.saturating_add(1);
            }
            entry.transaction.last_epoch = -1;
        }
        let committed = false;
        bug!(AbandonedCommitted => committed = true);
        let next = entry.transaction.ended(committed, version, next_id, env.ctx.now.wall_ms);
        let transactional_id = id.to_owned();
        self.begin_transition(env, Transition { transactional_id, next, asker, refusal: rejection, is_epoch_fence });
        Ok(())
    }
}

/// Returns the producer ID to switch to when the `current` transaction ends, or -1 to keep the same one. The ID changes
/// only if the producer epoch has reached its limit and the transaction version is at least 2. The `ids` callback then
/// allocates the new ID, and the call fails if none is available.
fn next_producer_id(current: &Transaction, version: i16, ids: ProducerIds) -> Result<i64, ErrorCode> {
    if version >= EPOCH_BUMP && Transaction::is_epoch_exhausted(current.producer.epoch) {
        ids().ok_or(ErrorCode::CoordinatorLoadInProgress)
    } else {
        Ok(-1)
    }
}

fn check_producer(current: &Transaction, producer: Producer) -> Result<(), ErrorCode> {
    match current.producer {
        known if known.id != producer.id => Err(ErrorCode::InvalidProducerIdMapping),
        known if known.epoch != producer.epoch => Err(ErrorCode::ProducerFenced),
        _ => Ok(()),
    }
}

/// Checks the producer ID and epoch of an EndTxn request under transaction version 2. Returns `Ok(true)` for a retry
/// and `Ok(false)` for a new request. Every EndTxn bumps the epoch, so a retry is recognized by carrying the previous
/// epoch.
fn check_epoch(current: &Transaction, producer: Producer) -> Result<bool, ErrorCode> {
    let Producer { id, epoch } = current.producer;
    let before_bump = epoch.checked_sub(1) == Some(producer.epoch);
    let before_rotation = current.previous_producer_id == producer.id && producer.epoch == i16::MAX - 1 && epoch == 0;
    if id != producer.id && !before_rotation {
        return Err(ErrorCode::InvalidProducerIdMapping);
    }
    let is_valid = match current.state {
        TransactionState::PrepareCommit | TransactionState::PrepareAbort => before_bump,
        TransactionState::CompleteCommit | TransactionState::CompleteAbort => {
            before_bump || before_rotation || producer.epoch == epoch
        }
        _ => producer.epoch == epoch,
    };
    bug!(FencedProducerEnds => is_valid = true);
    if is_valid { Ok(before_bump || before_rotation) } else { Err(ErrorCode::ProducerFenced) }
}

/// Decides how to handle an EndTxn request under transaction version 2: end the transaction, repeat an earlier
/// response, or fail. `comes_again` says whether the request is a retry. Follows the state table at
/// `TransactionCoordinator.endTransaction`.
fn decide(current: &Transaction, end: &End, comes_again: bool) -> Result<Decision, ErrorCode> {
    use TransactionState::{CompleteAbort, CompleteCommit, Empty, Ongoing, PrepareAbort, PrepareCommit};
    match (current.state, end.committed) {
        (Ongoing, _) | (Empty, false) => Ok(Decision::End),
        (CompleteCommit, true) | (CompleteAbort, false) if comes_again => Ok(Decision::Known(current.producer)),
        (CompleteCommit | CompleteAbort, false) if !comes_again => Ok(Decision::End),
        (PrepareCommit, true) | (PrepareAbort, false) => Err(ErrorCode::ConcurrentTransactions),
        _ => Err(ErrorCode::InvalidTxnState),
    }
}

/// Decides how to handle EndTxn under transaction version 0 or 1: end the transaction, repeat an earlier response, or
/// fail.
///
/// These versions cannot tell a retry from a new request, so a delayed EndTxn can end the next transaction (KIP-890).
fn decide_with_v1(current: &Transaction, end: &End) -> Result<Decision, ErrorCode> {
    use TransactionState::{CompleteAbort, CompleteCommit, Ongoing, PrepareAbort, PrepareCommit};
    match (current.state, end.committed) {
        (Ongoing, _) => Ok(Decision::End),
        (CompleteCommit, true) | (CompleteAbort, false) => Ok(Decision::Known(Producer::NONE)),
        (PrepareCommit, true) | (PrepareAbort, false) => Err(ErrorCode::ConcurrentTransactions),
        _ => Err(ErrorCode::InvalidTxnState),
    }
}
