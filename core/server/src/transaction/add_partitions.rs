//! AddPartitionsToTxn and AddOffsetsToTxn: adds partitions to a transaction, or verifies that they are in it
//! (`handleAddPartitionsToTransaction`, `handleVerifyPartitionsInTransaction`).

use std::collections::BTreeSet;

use lab_common::id::TopicPartition;
use lab_protocol::wire::error::ErrorCode;

use super::{
    Effect, Env, Producer, Requester, Shard, TransactionState,
    shard::{Entry, Transition},
};

/// A request to add partitions to a producer's transaction.
#[derive(Clone, Debug)]
pub struct Add {
    pub transactional_id: String,
    pub producer: Producer,
    pub partitions: BTreeSet<TopicPartition>,
    pub transaction_version: i16,
}

impl Shard {
    pub(super) fn add_partitions(&mut self, env: &mut Env, asker: Requester, add: Add) {
        match self.check_add(&add) {
            Err(error) => env.emit(Effect::Answer(asker, Err(error))),
            // All partitions are already in the transaction, so nothing is written.
            Ok(entry)
                if entry.transaction.state == TransactionState::Ongoing
                    && add.partitions.is_subset(&entry.transaction.partitions) =>
            {
                env.emit(Effect::Answer(asker, Ok(add.producer)));
            }
            Ok(entry) => {
                let now_ms = env.ctx.now.wall_ms;
                let mut next = entry.transaction.clone();
                if next.state != TransactionState::Ongoing {
                    next.start_ms = now_ms;
                }
                next.state = TransactionState::Ongoing;
                next.partitions.extend(add.partitions);
                next.version = add.transaction_version;
                next.last_update_ms = now_ms;
                let transition = Transition {
                    transactional_id: add.transactional_id,
                    next,
                    asker,
                    refusal: None,
                    is_epoch_fence: false,
                };
                self.begin_transition(env, transition);
            }
        }
    }

    fn check_add(&self, add: &Add) -> Result<&Entry, ErrorCode> {
        // Checked first, because the producer may already be using the ID from the pending transition.
        if self.entries.get(&add.transactional_id).is_some_and(|entry| entry.pending.is_some()) {
            return Err(ErrorCode::ConcurrentTransactions);
        }
        let entry = self.validated_entry(&add.transactional_id, add.producer)?;
        if entry.transaction.state.is_prepared() { Err(ErrorCode::ConcurrentTransactions) } else { Ok(entry) }
    }

    /// Returns the coordinator's state for `transactional_id`, after checking that `producer` is its current producer.
    /// Fails with INVALID_PRODUCER_ID_MAPPING if the transactional ID is unknown or the producer ID differs, and with
    /// PRODUCER_FENCED if the epoch differs.
    fn validated_entry(&self, transactional_id: &str, producer: Producer) -> Result<&Entry, ErrorCode> {
        let entry = self.entries.get(transactional_id).ok_or(ErrorCode::InvalidProducerIdMapping)?;
        match entry.transaction.producer {
            current if current.id != producer.id => Err(ErrorCode::InvalidProducerIdMapping),
            current if current.epoch != producer.epoch => Err(ErrorCode::ProducerFenced),
            _ => Ok(entry),
        }
    }

    /// Checks that `partition` is in the open transaction of the transactional ID `id`, and that `producer` is that
    /// ID's current producer (KIP-890).
    pub(crate) fn verify(&self, id: &str, producer: Producer, partition: &TopicPartition) -> Result<(), ErrorCode> {
        let Entry { transaction, .. } = self.validated_entry(id, producer)?;
        if transaction.state.is_prepared() {
            return Err(ErrorCode::ConcurrentTransactions);
        }
        if transaction.partitions.contains(partition) { Ok(()) } else { Err(ErrorCode::TransactionAbortable) }
    }
}
