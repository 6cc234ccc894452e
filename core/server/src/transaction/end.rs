//! EndTxn: the producer commits or aborts; and the coordinator aborts for it (`endTransaction`, `endTransactionWithTV1`).

use super::{
    Asker, EPOCH_BUMP, Effect, Env, Producer, ProducerIds, Shard, Transaction, TransactionState, shard::Transition,
};
use crate::metadata::configs;
use lab_common::bug;
use lab_protocol::wire::error::ErrorCode;

/// How a producer ends its transaction.
#[derive(Clone, Debug)]
pub struct End {
    pub transactional_id: String,
    pub producer: Producer,
    pub committed: bool,
    /// Of the client: at level 2 the end brings a new epoch.
    pub transaction_version: i16,
}

/// What is to be done about it.
enum Decision {
    /// It has ended so, and this is who goes on.
    Known(Producer),
    End,
}

impl Shard {
    pub(super) fn end(&mut self, env: &mut Env, asker: Asker, end: End, ids: ProducerIds) {
        if let Err(error) = self.try_end(env, &asker, &end, ids) {
            env.tell(Effect::Answer(asker, Err(error)));
        }
    }

    fn try_end(&mut self, env: &mut Env, asker: &Asker, end: &End, ids: ProducerIds) -> Result<(), ErrorCode> {
        let entry = self.entries.get(&end.transactional_id).ok_or(ErrorCode::InvalidProducerIdMapping)?;
        let current = &entry.transaction;
        let busy = if entry.pending.is_some() { Err(ErrorCode::ConcurrentTransactions) } else { Ok(()) };
        let decision = if end.transaction_version >= EPOCH_BUMP {
            // First of all, as the producer may already have the id that is still on its way.
            busy?;
            let comes_again = check_epoch(current, end.producer)?;
            decide(current, end, comes_again)?
        } else {
            check_producer(current, end.producer)?;
            busy?;
            decide_with_v1(current, end)?
        };
        if let Decision::Known(producer) = decision {
            env.tell(Effect::Answer(asker.clone(), Ok(producer)));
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
        self.transit(env, transition);
        Ok(())
    }

    /// Aborts what is open and shuts its producer out (`prepareFenceProducerEpoch`): the end brings an epoch that it does not have.
    /// Before version 2, where ends bring none, one that nobody gets comes between.
    pub(super) fn fence(
        &mut self,
        env: &mut Env,
        id: &str,
        asker: Asker,
        refusal: Option<ErrorCode>,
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
        let next = entry.transaction.ended(bug!(AbandonedCommitted), version, next_id, env.ctx.now.wall_ms);
        let transactional_id = id.to_owned();
        self.transit(env, Transition { transactional_id, next, asker, refusal, is_epoch_fence });
        Ok(())
    }
}

/// Whom the end makes way for, if it brings the last epoch.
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

/// Where each end brings a new epoch, the epoch says whether a request is new or comes again: then it has the one before. Returns
/// whether it comes again.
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
    if is_valid || bug!(FencedProducerEnds) {
        Ok(before_bump || before_rotation)
    } else {
        Err(ErrorCode::ProducerFenced)
    }
}

/// The table beside `TransactionCoordinator.endTransaction`: a transaction in which nothing was done can be aborted, and not
/// committed.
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

/// Before, the same request twice is the same transaction: a late one may end the next (KIP-890).
fn decide_with_v1(current: &Transaction, end: &End) -> Result<Decision, ErrorCode> {
    use TransactionState::{CompleteAbort, CompleteCommit, Ongoing, PrepareAbort, PrepareCommit};
    match (current.state, end.committed) {
        (Ongoing, _) => Ok(Decision::End),
        (CompleteCommit, true) | (CompleteAbort, false) => Ok(Decision::Known(Producer::NONE)),
        (PrepareCommit, true) | (PrepareAbort, false) => Err(ErrorCode::ConcurrentTransactions),
        _ => Err(ErrorCode::InvalidTxnState),
    }
}
