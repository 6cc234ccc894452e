//! Ends or extends the delivery attempts of a share-partition's records: by acknowledgement, lock expiry or the end of
//! a share session (KIP-932, KIP-1222; `SharePartition.acknowledge`, `releaseAcquiredRecords`).

use lab_common::{bug, id::ConnId};
use lab_protocol::wire::{
    error::ErrorCode,
    share_fetch::{ACCEPT, AcknowledgementBatch, GAP, REJECT, RELEASE},
};
use lab_runtime::{
    machine::Ctx,
    trace::{GroupEvent, ShareOutcome},
    view::DeliveryState,
};

use super::{
    ShareError,
    partition::{Lock, Pending, Range, SharePartition},
    settings::ShareSettings,
};

impl SharePartition {
    /// Applies all of a member's acknowledgements or none. `batches` must be well-formed and in order. Returns whether
    /// the request on `conn` must wait for a write.
    pub(crate) fn acknowledge(
        &mut self,
        ctx: &mut Ctx,
        conn: ConnId,
        member: &str,
        batches: &[AcknowledgementBatch],
        settings: &ShareSettings,
    ) -> Result<bool, ShareError> {
        let mut runs = Vec::new();
        for batch in batches.iter().filter(|batch| batch.last_offset >= self.start_offset) {
            self.check_acquired(member, batch, runs.last().map(|&(_, end, _)| end))?;
            runs.extend(outcomes(batch));
        }
        if !settings.may_renew && runs.iter().any(|&(.., outcome)| outcome == ShareOutcome::Renewed) {
            return Err(ShareError::new(
                ErrorCode::InvalidRecordState,
                "Renewing acquisition locks is not enabled for the group.",
            ));
        }
        let queued = self.queued.batches.len();
        for (from, to, outcome) in runs {
            self.split_at(from);
            self.split_at(to);
            for first in self.ranges.range(from..to).map(|(first, _)| *first).collect::<Vec<_>>() {
                self.end_attempt(ctx, first, outcome, settings);
            }
        }
        self.settle();
        let must_wait = self.queued.batches.len() > queued;
        if must_wait {
            self.queued.waiters.push(conn);
        }
        Ok(must_wait)
    }

    /// Checks that `member` holds every record of `batch`. `previous_end` is the offset after the previous batch.
    fn check_acquired(
        &self,
        member: &str,
        batch: &AcknowledgementBatch,
        previous_end: Option<i64>,
    ) -> Result<(), ShareError> {
        let invalid = |message: &str| Err(ShareError::new(ErrorCode::InvalidRecordState, message));
        let Some((from, _)) = self.ranges.range(..=batch.first_offset.max(self.start_offset)).next_back() else {
            return invalid("Batch record not found. The request batch offsets are not found in the cache.");
        };
        if batch.last_offset >= self.end_offset {
            let which = if batch.first_offset >= self.end_offset { "first" } else { "last" };
            let message = format!("Batch record not found. The {which} offset in request is past acquired records.");
            return Err(ShareError::new(ErrorCode::InvalidRequest, message));
        }
        let is_repeated = previous_end.is_some_and(|end| batch.first_offset < end);
        for (_, range) in self.ranges.range(*from..=batch.last_offset) {
            match range.lock.as_ref().filter(|_| range.pending.is_none() && !is_repeated) {
                None => return invalid("The batch cannot be acknowledged. The batch is not in the acquired state."),
                Some(lock) if lock.holder.member != member && !bug!(ShareAnyMemberAcknowledges) => {
                    return invalid("Member is not the owner of batch record");
                }
                Some(_) => {}
            }
        }
        Ok(())
    }

    fn end_attempt(&mut self, ctx: &mut Ctx, first: i64, outcome: ShareOutcome, settings: &ShareSettings) {
        let range = self.ranges.get_mut(&first).expect("the range is in flight");
        let state = match outcome {
            ShareOutcome::Accepted => DeliveryState::Acknowledged,
            ShareOutcome::Rejected if !bug!(ShareRejectionNotDeadLettered) => settings.failed,
            ShareOutcome::Rejected | ShareOutcome::Gap => DeliveryState::Archived,
            ShareOutcome::Renewed => {
                if let Some(lock) = &mut range.lock {
                    lock.since = ctx.now.mono;
                    lock.ends = ctx.now.mono.plus_ms(settings.lock_ms);
                }
                ctx.out.trace(|| GroupEvent::Settled { records: self.records(first), outcome, archived: false }.into());
                return;
            }
            _ if bug!(ShareReleasedRecordArchived) => DeliveryState::Archived,
            _ => released(range, settings),
        };
        if bug!(ShareAcknowledgementNotStored) {
            return self.unlock_now(ctx, first, outcome, state);
        }
        range.pending = Some(Pending { write: self.queued.id, outcome, state });
        self.queued.batches.push(range.stored(first, state));
    }

    /// Releases the records whose lock has expired.
    pub(crate) fn expire_locks(&mut self, ctx: &mut Ctx, settings: &ShareSettings) {
        let now = ctx.now.mono;
        self.release(ctx, ShareOutcome::LockExpired, settings, |lock| lock.ends <= now);
    }

    /// Releases the records of a member whose share session has ended.
    pub(crate) fn release_member(&mut self, ctx: &mut Ctx, member: &str, settings: &ShareSettings) {
        self.release(ctx, ShareOutcome::SessionClosed, settings, |lock| lock.holder.member == member);
    }

    /// Releases records at once, without waiting for the write: if that fails, only a delivery count is lost.
    fn release(
        &mut self,
        ctx: &mut Ctx,
        outcome: ShareOutcome,
        settings: &ShareSettings,
        is_released: impl Fn(&Lock) -> bool,
    ) {
        let cause = ctx.out.cause();
        let ranges = self
            .ranges
            .iter()
            .filter(|(_, range)| range.pending.is_none() && range.lock.as_ref().is_some_and(&is_released));
        for (first, state) in ranges.map(|(first, range)| (*first, released(range, settings))).collect::<Vec<_>>() {
            ctx.out.because(cause);
            bug!(ShareExpiredRecordArchived => state = DeliveryState::Archived);
            self.queued.batches.push(self.ranges[&first].stored(first, state));
            self.unlock_now(ctx, first, outcome, state);
        }
        self.settle();
    }
}

/// Returns the state of records whose delivery attempt has failed.
fn released(range: &Range, settings: &ShareSettings) -> DeliveryState {
    let is_exhausted = range.delivery_count >= settings.delivery_limit;
    bug!(ShareDeliveryLimitIgnored => is_exhausted = false);
    if is_exhausted { settings.failed } else { DeliveryState::Available }
}

/// Returns (first offset, offset after the last, outcome) for each run of equal acknowledge types in `batch`.
fn outcomes(batch: &AcknowledgementBatch) -> impl Iterator<Item = (i64, i64, ShareOutcome)> + '_ {
    let mut from = batch.first_offset;
    batch.acknowledge_types.chunk_by(|a, b| a == b).map(move |run| {
        // A single type applies to the whole batch.
        let to = if batch.acknowledge_types.len() == 1 { batch.last_offset + 1 } else { from + run.len() as i64 };
        let outcome = match run[0] {
            GAP => ShareOutcome::Gap,
            ACCEPT => ShareOutcome::Accepted,
            RELEASE => ShareOutcome::Released,
            REJECT => ShareOutcome::Rejected,
            _ => ShareOutcome::Renewed,
        };
        (std::mem::replace(&mut from, to), to, outcome)
    })
}
