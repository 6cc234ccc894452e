//! Transactions (KIP-98, KIP-890; `TransactionManager`): the records between two ends count together, or not at all. A transaction
//! begins with the first batch after the last end; which partitions it has is found out by the brokers. The application that commits
//! or aborts is simulated: it does so from time to time, or is an [`Application`](crate::client::Application) that says when.

use bytes::Bytes;

use super::{Producer, Tag, coordinator::CoordinatorOf};
use crate::client::{accumulator::record_size, links::Peer};
use lab_common::bug;
use lab_common::id::TopicPartition;
use lab_protocol::wire::{end_txn::EndTxnRequest, error::ErrorCode, frame};
use lab_runtime::{seam::Ctx, trace::EventKind, view::TransactionPhase};

#[derive(Clone, Debug, Default)]
pub(super) struct Transactions {
    phase: Phase,
    /// Something of the transaction was sent: somebody has to be told how it ended.
    is_known: bool,
    /// The application says when it ends, and has said how.
    by_hand: Option<ByHand>,
    ended: u64,
    /// How the last one ended, until the application has heard of it.
    outcome: Option<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ByHand {
    Begun,
    End { committed: bool },
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    /// Nothing was written since the last end.
    #[default]
    Begun,
    Open {
        since_ms: u64,
    },
    /// The application waits in `commitTransaction()` or `abortTransaction()`. First what was sent is to be answered.
    Ending {
        committed: bool,
    },
    /// Another producer has the transactional id: this one is of no use any more.
    Fenced,
}

impl Producer {
    /// Whether records have to wait for the next transaction.
    pub(super) fn is_ending(&self) -> bool {
        matches!(self.transactions.phase, Phase::Ending { .. } | Phase::Fenced)
    }

    /// Another producer has its transactional id (`ProducerFencedException`).
    pub fn is_fenced(&self) -> bool {
        self.transactions.phase == Phase::Fenced
    }

    /// Nothing is left to be committed.
    pub(crate) fn has_ended(&self) -> bool {
        matches!(self.transactions.phase, Phase::Begun | Phase::Fenced)
    }

    /// Something of it is on its way.
    pub(super) fn begin_transaction(&mut self, now_ms: u64) {
        self.transactions.is_known = self.config.transactional_id.is_some();
        if self.transactions.is_known && self.transactions.phase == Phase::Begun {
            self.transactions.phase = Phase::Open { since_ms: now_ms };
        }
    }

    /// `beginTransaction`: this one ends when the application says so.
    pub fn begin(&mut self, now_ms: u64) {
        (self.transactions.by_hand, self.transactions.outcome) = (Some(ByHand::Begun), None);
        self.transactions.phase = Phase::Open { since_ms: now_ms };
    }

    /// `commitTransaction` or `abortTransaction`. How it ended says [`Self::take_outcome`].
    pub fn end(&mut self, committed: bool) {
        self.transactions.by_hand = Some(ByHand::End { committed });
    }

    /// Whether it was committed, once it has ended.
    pub fn take_outcome(&mut self) -> Option<bool> {
        self.transactions.outcome.take()
    }

    /// Producer id and epoch of the last transaction that it has ended with its coordinator, and whether it takes it for committed.
    pub fn last_verdict(&self) -> Option<((i64, i16), bool)> {
        self.last_verdict
    }

    /// Nothing of the transaction will count, or did: whatever the application calls next throws.
    pub(in crate::client) fn is_aborting(&self) -> bool {
        self.transactions.phase == Phase::Ending { committed: false } || self.transactions.outcome == Some(false)
    }

    pub(super) fn transaction_phase(&self) -> TransactionPhase {
        match self.transactions.phase {
            Phase::Begun => TransactionPhase::None,
            Phase::Open { .. } => TransactionPhase::Open,
            Phase::Ending { committed: true } => TransactionPhase::Committing,
            Phase::Ending { committed: false } => TransactionPhase::Aborting,
            Phase::Fenced => TransactionPhase::Fenced,
        }
    }

    /// Something of the transaction was given up: nothing of it may count (`transitionToAbortableError`).
    pub(super) fn must_abort(&mut self) {
        if matches!(self.transactions.phase, Phase::Open { .. } | Phase::Ending { .. }) {
            self.transactions.phase = Phase::Ending { committed: false };
        }
    }

    /// When there is something to do about the transaction.
    pub(super) fn transaction_deadline_ms(&self) -> Option<u64> {
        match self.transactions.phase {
            Phase::Open { since_ms } if self.transactions.by_hand.is_none() => {
                Some(since_ms + self.config.transaction_ms)
            }
            Phase::Open { .. } => Some(self.group_coordinator.not_before_ms),
            Phase::Ending { .. } => {
                let (one, other) = (&self.transaction_coordinator, &self.group_coordinator);
                Some(one.not_before_ms.max(other.not_before_ms))
            }
            Phase::Begun | Phase::Fenced => None,
        }
    }

    /// Ends the transaction when it is time to.
    pub(super) fn drive_transaction(&mut self, ctx: &mut Ctx<'_>) {
        let (now_ms, aborts) = (ctx.ms(), self.config.aborts);
        if let Phase::Open { since_ms } = self.transactions.phase {
            let is_time = self.flush || self.closing || now_ms >= since_ms + self.config.transaction_ms;
            let wanted = aborts == 0 || !(self.transactions.ended + 1).is_multiple_of(aborts);
            match self.transactions.by_hand {
                None if is_time => self.transactions.phase = Phase::Ending { committed: wanted },
                // Records of which nobody knows yet where they go are part of it.
                Some(ByHand::End { committed }) if !committed || !self.has_waiting() => {
                    self.transactions.phase = Phase::Ending { committed: committed && wanted };
                }
                _ => {}
            }
        }
        self.commit_offsets(ctx);
        let Phase::Ending { committed } = self.transactions.phase else { return };
        if !committed {
            self.drop_pending(ctx);
            self.offsets = None;
            // Whoever ends it by hand gives the producer nothing of the next one before.
            if self.transactions.by_hand.is_some() {
                self.drop_waiting(ctx, ErrorCode::TransactionAbortable);
            }
        }
        let mut queues = self.topics.values().flat_map(|topic| &topic.partitions);
        if queues.all(|queue| queue.pending.is_empty() && queue.in_flight.is_empty())
            && (self.offsets.is_none() && !self.group_coordinator.is_asking || bug!(CommittedWithoutOffsets))
        {
            self.ask_end(ctx, committed);
        }
    }

    fn has_waiting(&self) -> bool {
        self.topics.values().any(|topic| !topic.waiting.is_empty())
    }

    /// What was not sent yet has no part in a transaction that is aborted (`RecordAccumulator.abortUndrainedBatches`).
    fn drop_pending(&mut self, ctx: &mut Ctx<'_>) {
        let mut dropped = Vec::new();
        for (name, topic) in &mut self.topics {
            for (partition, queue) in topic.partitions.iter_mut().enumerate() {
                let partition = partition as i32;
                dropped.extend(queue.pending.drain(..).map(|batch| (name.clone(), partition, batch)));
            }
        }
        for (topic, partition, batch) in dropped {
            let (error, why) = (ErrorCode::TransactionAbortable, "its transaction is aborted");
            self.batch_failed(ctx, &topic, partition, batch, error, why);
        }
    }

    fn ask_end(&mut self, ctx: &mut Ctx<'_>, committed: bool) {
        if !self.transactions.is_known {
            return self.ended(ctx, committed);
        }
        if !self.transaction_coordinator.may_be_asked(ctx.ms()) {
            return;
        }
        let (Some(transactional_id), Some((producer_id, producer_epoch))) =
            (self.config.transactional_id.clone(), self.identity)
        else {
            return;
        };
        let Some(coordinator) = self.own_coordinator(ctx) else { return };
        let Some(version) = self.links.negotiate::<EndTxnRequest>(coordinator, i16::MAX) else { return };
        let request = EndTxnRequest { transactional_id, producer_id, producer_epoch, committed };
        self.links.send(ctx, coordinator, version, &request, Tag::EndTxn);
        self.transaction_coordinator.is_asking = true;
    }

    /// Each end brings a new epoch: what comes late of the old transaction is refused (KIP-890).
    pub(super) fn end_answer(&mut self, ctx: &mut Ctx<'_>, version: i16, bytes: &Bytes) {
        self.transaction_coordinator.is_asking = false;
        let Ok((_, response)) = frame::parse_response::<EndTxnRequest>(version, bytes) else {
            return self.coordinator_failed(ctx, CoordinatorOf::Transaction, ErrorCode::UnknownServerError);
        };
        let Phase::Ending { committed } = self.transactions.phase else { return };
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {
                self.last_verdict = self.identity.map(|of| (of, committed));
                self.identity = Some((response.producer_id, response.producer_epoch));
                self.ended(ctx, committed);
            }
            ErrorCode::InvalidProducerEpoch | ErrorCode::ProducerFenced => self.fenced(ctx),
            // It took too long, and the coordinator has aborted it. The application begins anew, with another producer.
            error @ (ErrorCode::InvalidTxnState | ErrorCode::InvalidProducerIdMapping) => {
                self.last_error = Some(error.name().into());
                self.last_verdict = self.identity.take().map(|of| (of, false));
                self.ended(ctx, false);
            }
            error => self.coordinator_failed(ctx, CoordinatorOf::Transaction, error),
        }
    }

    fn ended(&mut self, ctx: &mut Ctx<'_>, committed: bool) {
        self.transaction_coordinator.succeeded();
        let (ended, outcome) = (self.transactions.ended + 1, Some(committed));
        self.transactions = Transactions { ended, outcome, ..Transactions::default() };
        let transactional_id = self.config.transactional_id.clone().unwrap_or_default();
        ctx.out.trace(|| EventKind::TransactionEnded { transactional_id, committed });
    }

    /// `ProducerFencedException`: the application can only close it.
    pub(super) fn fenced(&mut self, ctx: &mut Ctx<'_>) {
        self.last_error = Some(ErrorCode::ProducerFenced.name().into());
        self.generators.clear();
        self.offsets = None;
        self.drop_pending(ctx);
        self.transactions.phase = Phase::Fenced;
        self.drop_waiting(ctx, ErrorCode::ProducerFenced);
        let transactional_id = self.config.transactional_id.clone().unwrap_or_default();
        ctx.out.trace(|| EventKind::ProducerFenced { transactional_id });
    }

    /// Gives up the records that are in no batch yet.
    fn drop_waiting(&mut self, ctx: &mut Ctx<'_>, error: ErrorCode) {
        let waiting = self.topics.values_mut().flat_map(|topic| topic.waiting.drain(..)).collect::<Vec<_>>();
        for (record, handle, _) in waiting {
            self.buffered_bytes -= record_size(&record);
            let partition = TopicPartition::new(&record.topic, record.partition.unwrap_or(-1));
            self.give_up(ctx, partition, vec![handle], None, error);
        }
    }

    /// Who coordinates its transactional id, if it can be asked now.
    pub(super) fn own_coordinator(&mut self, ctx: &mut Ctx<'_>) -> Option<Peer> {
        let transactional_id = self.config.transactional_id.clone()?;
        self.find_coordinator(ctx, CoordinatorOf::Transaction, &transactional_id)
    }

    /// Of the numbers of its batches: only an end brings a new epoch, and a gap in them is the end.
    pub(super) fn resolve_in_transaction(&mut self, identity: (i64, i16)) {
        let mut has_gap = false;
        for queue in self.topics.values_mut().flat_map(|topic| &mut topic.partitions) {
            if queue.producer == Some(identity) {
                has_gap |= queue.renumber || queue.unresolved;
            } else if !queue.has_numbered() {
                (queue.producer, queue.next_sequence, queue.acked_sequence) = (Some(identity), 0, None);
                (queue.renumber, queue.unresolved) = (false, false);
            }
        }
        if has_gap {
            self.must_abort();
        }
    }
}
