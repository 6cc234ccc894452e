//! Locks the available records of a share-partition for a member (KIP-932; `SharePartition.acquire`).

use std::sync::Arc;

use lab_common::bug;
use lab_protocol::wire::share_fetch::AcquiredRecords;
use lab_runtime::{machine::Ctx, trace::GroupEvent, view::DeliveryState};

use super::{
    partition::{Holder, Lock, Range, SharePartition},
    settings::ShareSettings,
};

/// The offsets of one batch in the log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Span {
    pub first: i64,
    pub last: i64,
    /// Whether the batch is archived instead of delivered, such as one of an aborted transaction.
    pub is_skipped: bool,
}

/// How many records a fetch wants.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Demand {
    pub max_records: i64,
    /// The preferred number of records in one acquired range.
    pub batch_size: i64,
    /// Whether `max_records` is a hard limit (KIP-1206). Otherwise the last batch is acquired whole.
    pub is_record_limit: bool,
}

impl SharePartition {
    /// Returns the offset beyond which no batch can be needed to acquire `max_records` records.
    pub(crate) fn reach(&self, max_records: i64) -> i64 {
        self.end_offset.saturating_add(max_records)
    }

    /// Archives the available records below `offset`, which retention or compaction has removed.
    pub(crate) fn archive_below(&mut self, offset: i64) {
        if offset > self.start_offset {
            self.extend_to(offset, DeliveryState::Available);
            self.archive(self.start_offset, offset);
            self.settle();
        }
    }

    /// Acquires available records in `spans`, which are the log's batches from the fetch offset on.
    pub(crate) fn acquire(
        &mut self,
        ctx: &mut Ctx,
        holder: &Arc<Holder>,
        spans: &[Span],
        demand: Demand,
        settings: &ShareSettings,
    ) -> Vec<AcquiredRecords> {
        let (Some(first), Some(last)) = (spans.first(), spans.last()) else { return Vec::new() };
        self.archive_below(first.first);
        let room = settings.max_locks - (self.end_offset - self.start_offset);
        bug!(ShareLockLimitIgnored => room = settings.max_locks);
        let budget = if room > 0 { demand.max_records.min(room) } else { demand.max_records };
        if room > 0 {
            self.extend_with(spans, budget, demand);
        }
        for span in spans.iter().filter(|span| span.is_skipped && !bug!(ShareAbortedDelivered)) {
            self.archive(span.first, span.last + 1);
        }
        self.split_at(last.last + 1);
        let mut acquired = Vec::<AcquiredRecords>::new();
        let mut count = 0;
        let mut previous_batch = None;
        let is_available = |range: &Range| {
            range.state == DeliveryState::Available
                || (bug!(ShareRecordAcquiredTwice) && !range.state.is_terminal() && range.pending.is_none())
        };
        for first in self
            .ranges
            .range(..=last.last)
            .filter(|(_, range)| is_available(range))
            .map(|(first, _)| *first)
            .collect::<Vec<_>>()
        {
            let range = &self.ranges[&first];
            let throttle = throttle(range, settings.delivery_limit);
            let continues_batch = previous_batch == Some(range.batch);
            if (count >= budget && (demand.is_record_limit || !continues_batch)) || (throttle.is_some() && count > 0) {
                break;
            }
            let limit = throttle.into_iter().chain(demand.is_record_limit.then_some(budget - count)).min();
            limit.into_iter().for_each(|limit| self.split_at(first.saturating_add(limit)));
            let range = self.ranges.get_mut(&first).expect("a split keeps the first offset");
            range.state = DeliveryState::Acquired;
            let delivery_count = range.delivery_count.saturating_add(1);
            bug!(ShareRedeliveryNotCounted => delivery_count = 1);
            range.delivery_count = delivery_count;
            let since = ctx.now.mono;
            range.lock = Some(Lock { holder: Arc::clone(holder), since, ends: since.plus_ms(settings.lock_ms) });
            count = count + range.last - first + 1;
            previous_batch = Some(range.batch);
            match acquired
                .last_mut()
                .filter(|a| continues_batch && a.last_offset + 1 == first && a.delivery_count == range.delivery_count)
            {
                Some(previous) => previous.last_offset = range.last,
                None => acquired.push(AcquiredRecords {
                    first_offset: first,
                    last_offset: range.last,
                    delivery_count: range.delivery_count,
                }),
            }
            ctx.out.trace(|| GroupEvent::Acquired { records: self.records(first), lock_ms: settings.lock_ms }.into());
            if throttle.is_some() {
                break;
            }
        }
        self.settle();
        acquired
    }

    /// Puts whole batches in flight until `budget` records are available.
    fn extend_with(&mut self, spans: &[Span], budget: i64, demand: Demand) {
        let available = self.ranges.iter().filter(|(_, range)| range.state == DeliveryState::Available);
        let mut missing = budget - available.map(|(first, range)| range.last - first + 1).sum::<i64>();
        let mut end = self.end_offset;
        for span in spans {
            if missing <= 0 {
                break;
            }
            if end - self.end_offset >= demand.batch_size && !demand.is_record_limit {
                self.extend_to(end, DeliveryState::Available);
            }
            missing -= if span.is_skipped { 0 } else { (span.last + 1 - end).max(0) };
            end = end.max(span.last + 1);
        }
        self.extend_to(end, DeliveryState::Available);
    }

    /// Archives the available records in `from..to`. If storing that fails, the next leader archives them again.
    fn archive(&mut self, from: i64, to: i64) {
        self.split_at(from);
        self.split_at(to);
        for (first, range) in
            self.ranges.range_mut(from..to).filter(|(_, range)| range.state == DeliveryState::Available)
        {
            range.state = DeliveryState::Archived;
            self.queued.batches.push(range.stored(*first, DeliveryState::Archived));
        }
    }
}

/// Limits how many records of a repeatedly delivered range are acquired together, so that one bad record does not take
/// its neighbours to the delivery count limit (`SharePartition.shouldThrottleRecordsDelivery`). The number halves with
/// each attempt, and the last attempt has one record.
fn throttle(range: &Range, delivery_limit: i16) -> Option<i64> {
    let from = (delivery_limit.saturating_add(1) / 2).max(2);
    let halvings = u32::try_from(range.delivery_count - from).ok()? + 1;
    let is_last_attempt = range.delivery_count >= delivery_limit - 1;
    Some(if is_last_attempt { 1 } else { range.batch.1.checked_shr(halvings).unwrap_or(0).max(1) })
}
