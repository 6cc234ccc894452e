//! Transaction atomicity (KIP-98): a transaction has the same outcome in all of its partitions and for its producer,
//! the last stable offset never passes an open transaction, and `read_committed` consumers see no records of open or
//! aborted transactions. Each batch of a transactional producer belongs to a transaction, which aborts if one fails.

use std::fmt::Display;

use lab_common::{
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};
use lab_history::{Checker, Operation, Position, RecordId};
use lab_protocol::wire::batch::{Batch, BatchHeader, EndMarker};
use lab_server::replica::partition::Partition;

use super::{Exemption, Findings, losses::Losses, producers::Producers};

/// A transaction's outcome, as ((producer id, producer epoch), whether it committed).
pub(super) type Verdict = ((i64, i16), bool);

/// Maps each transaction's (producer id, epoch) to whether it committed. That pair identifies a single transaction,
/// because ending a transaction bumps the epoch (KIP-890).
#[derive(Clone, Debug, Default)]
pub(super) struct Verdicts(SortedMap<(i64, i16), bool>);

impl Verdicts {
    /// Records that a transaction committed or aborted, according to the partition or producer `who`. Adds a violation
    /// to `found` if the opposite was reported earlier, unless an unclean election may have lost the transaction's
    /// state.
    pub(super) fn compare(
        &mut self,
        who: &dyn Display,
        (of, committed): Verdict,
        losses: &Losses,
        found: &mut Findings,
    ) {
        let differs = self.0.insert(of, committed).is_some_and(|before| before != committed);
        if differs && !found.waive(Exemption::LostTransactionState, losses.affects_transaction(of)) {
            let detail = format!("producer {}, epoch {}: for {who} committed is {committed}", of.0, of.1);
            found.add("a transaction has one verdict", detail);
        }
    }
}

/// Checks that a committed batch of a transactional producer belongs to a transaction, whose abort would otherwise
/// leave it readable.
pub(super) fn check_membership(
    name: &TopicPartition,
    header: &BatchHeader,
    producers: &Producers,
    found: &mut Findings,
) {
    if !header.is_transactional() && producers.is_transactional(header.producer_id) {
        let detail = format!("{name}: offset {} of producer {}", header.base_offset, header.producer_id);
        found.add("a transactional producer writes only within transactions", detail);
    }
}

/// The transaction state derived from a partition's committed log. Batches are identified by base offset.
#[derive(Clone, Debug, Default)]
pub(super) struct Transactions {
    /// The open transaction of each producer id.
    open: SortedMap<i64, OpenTransaction>,
    /// The transactional batches, each as one record, and the ends of their transactions.
    history: Checker,
    /// The number of transactions that have begun.
    begun: u32,
    /// The batches of ended transactions, as (base offset, offset of the commit or abort marker), sorted by marker
    /// offset. Used to find the batches whose marker was lost in an unclean election.
    decided: Vec<(i64, i64)>,
    markers: SortedSet<i64>,
    /// The batches of transactions that a new leader treats as ended before their markers are known to be replicated.
    /// Maps base offset to whether the transaction committed.
    ///
    /// The last stable offset may pass these batches, and consumers may read the committed ones.
    inherited: SortedMap<i64, bool>,
    /// The outcomes (commit or abort) of transactions that ended in this partition, queued until `take_ended` is
    /// called. Each must match the same transaction's outcome in its other partitions and at its producer.
    ended: Vec<Verdict>,
    /// The base offsets of transactional batches whose outcome is unknown, because an unclean election may have lost
    /// their commit or abort marker. The transaction invariants are not checked for these batches.
    undecided: SortedSet<i64>,
}

#[derive(Clone, Debug, Default)]
struct OpenTransaction {
    /// The transaction's number in the history.
    number: u32,
    /// The producer epoch of the last batch.
    epoch: i16,
    batches: Vec<i64>,
}

/// Returns the identity and position in the history of the batch with the base offset `offset`.
fn batch_record(offset: i64) -> (RecordId, Position) {
    (RecordId::unordered(offset as u64), Position { offset, ..Position::UNKNOWN })
}

impl Transactions {
    pub(super) fn committed(&mut self, batch: &Batch) {
        let header = &batch.header;
        if !header.is_control() {
            if header.is_transactional() {
                let open = self.open.entry(header.producer_id).or_insert_with(|| {
                    self.begun += 1;
                    OpenTransaction { number: self.begun, ..OpenTransaction::default() }
                });
                open.epoch = header.producer_epoch;
                open.batches.push(header.base_offset);
                let (record, at) = batch_record(header.base_offset);
                self.history.apply(Operation::Store { record, at, transaction: Some(open.number) });
            }
            return;
        }
        self.markers.insert(header.base_offset);
        let Some(marker) = EndMarker::read(header, &batch.records_bytes()) else { return };
        let Some(OpenTransaction { number, epoch, batches }) = self.open.remove(&marker.producer_id) else { return };
        batches.iter().for_each(|batch| _ = self.inherited.remove(batch));
        self.decided.extend(batches.iter().map(|batch| (*batch, header.base_offset)));
        self.history.apply(Operation::EndTransaction { transaction: number, committed: marker.committed });
        if marker.producer_epoch > epoch {
            self.ended.push(((marker.producer_id, epoch), marker.committed));
        }
    }

    /// Stops counting a transaction as open if its marker is in `rest`, the unreplicated batches from which a new
    /// leader reloaded its producer state. The leader already treats such a transaction as ended. This does not change
    /// whether it commits or aborts.
    ///
    /// Kafka 4.3.1 does the same after a restart, because a producer snapshot does not store
    /// `ProducerStateManager.unreplicatedTxns`.
    pub(super) fn inherit(&mut self, rest: &[Batch]) {
        let mut open = self.open.clone();
        for batch in rest.iter().filter(|batch| batch.header.is_transactional()) {
            let header = &batch.header;
            if !header.is_control() {
                open.entry(header.producer_id).or_default().batches.push(header.base_offset);
            } else if let Some(marker) = EndMarker::read(header, &batch.records_bytes()) {
                let batches = open.remove(&marker.producer_id).unwrap_or_default().batches;
                self.inherited.extend(batches.into_iter().map(|at| (at, marker.committed)));
            }
        }
    }

    pub(super) fn may_be_read(&self, batch: i64) -> bool {
        !self.is_uncommitted(batch) || self.inherited.get(&batch) == Some(&true)
    }

    pub(super) fn take_ended(&mut self) -> Vec<Verdict> {
        std::mem::take(&mut self.ended)
    }

    /// Whether a consumer may skip the batch whose base offset is `batch`. Transaction markers are always skipped. With
    /// `read_committed`, so are batches of open or aborted transactions, and those whose marker may have been lost.
    pub(super) fn is_skipped(&self, batch: i64, read_committed: bool) -> bool {
        self.markers.contains(&batch) || (read_committed && (self.is_uncommitted(batch) || self.is_undecided(batch)))
    }

    pub(super) fn is_uncommitted(&self, batch: i64) -> bool {
        let (record, at) = batch_record(batch);
        self.history.is_committed(record, at) != Some(true) && !self.is_undecided(batch)
    }

    /// Whether the outcome of the batch's transaction is unknown, because it was open at an unclean election.
    pub(super) fn is_undecided(&self, batch: i64) -> bool {
        self.undecided.contains(&batch)
    }

    /// Adds a violation to `found` if the leader's last stable offset is past the start of an open transaction. Call
    /// this only when the checker has read exactly up to the leader's high watermark.
    pub(super) fn check_last_stable_offset(&self, partition: &Partition, found: &mut Findings) {
        let stable = partition.last_stable_offset();
        // Retention does not wait for open transactions (`UnifiedLog.maybeIncrementFirstUnstableOffset`), and a restart
        // may drop one whose records are all deleted.
        let start = partition.log.log_start_offset();
        let first = self.open.values().filter_map(|open| open.batches.iter().find(|&&at| at >= start));
        let first = first.filter(|at| !self.inherited.contains_key(at)).min();
        if let Some(first) = first.filter(|&&first| stable > first) {
            let detail = format!("{}: {stable}, with a transaction open since {first}", partition.name);
            found.add("the last stable offset does not pass an open transaction", detail);
        }
    }

    /// Discards the transaction state from offset `from` onwards, after an unclean election lost those records.
    ///
    /// Transactions that were open at that offset are no longer checked, because their outcome may change. For example,
    /// the old leader may have written a commit marker that is now lost, and the producer's next marker on the new
    /// leader may be an abort.
    pub(super) fn lose(&mut self, from: i64, found: &mut Findings) {
        let reopened = self.decided.split_off(self.decided.partition_point(|(_, marker)| *marker < from));
        let open = std::mem::take(&mut self.open).into_values().flat_map(|open| open.batches);
        self.undecided.extend(reopened.into_iter().map(|(batch, _)| batch).chain(open));
        self.undecided.split_off(&from);
        self.markers.split_off(&from);
        self.inherited.split_off(&from);
        self.history.apply(Operation::Discard { partition: Position::UNKNOWN.partition, from });
        found.waive(Exemption::UndecidedTransaction, !self.undecided.is_empty());
    }
}
