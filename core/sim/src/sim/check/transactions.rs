//! Transactions are whole (KIP-98): each has one verdict in all of its partitions and for its producer, the last stable offset
//! does not pass one that is open, and who reads only what is committed is given nothing of one that is open or was aborted.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Display,
};

use super::Findings;
use lab_protocol::wire::batch::{Batch, EndMarker};
use lab_server::replica::partition::Partition;

/// Producer id and epoch of a transaction's records, and whether it was committed.
pub(super) type Verdict = ((i64, i16), bool);

/// How transactions ended: where the end brings a new epoch, each has its own (KIP-890).
#[derive(Clone, Debug, Default)]
pub(super) struct Verdicts(BTreeMap<(i64, i16), bool>);

impl Verdicts {
    /// What a partition or the producer says of it.
    pub(super) fn compare(&mut self, who: &dyn Display, (of, committed): Verdict, found: &mut Findings) {
        if self.0.insert(of, committed).is_some_and(|before| before != committed) {
            let detail = format!("producer {}, epoch {}: for {who} committed is {committed}", of.0, of.1);
            found.add("a transaction has one verdict", detail);
        }
    }
}

/// What the committed part of one partition says of transactions. Batches are named by their first offset.
#[derive(Clone, Debug, Default)]
pub(super) struct Transactions {
    /// By producer id, with the epoch of the last batch.
    open: BTreeMap<i64, (i16, Vec<i64>)>,
    /// Of transactions that are open or were aborted.
    uncommitted: BTreeSet<i64>,
    /// Of all transactions.
    batches: Vec<i64>,
    markers: BTreeSet<i64>,
    /// Whose marker a leader had above its high watermark when it began, and whether that commits.
    inherited: BTreeMap<i64, bool>,
    /// Since they were last asked for.
    ended: Vec<Verdict>,
    /// Records were lost, and with them perhaps markers: nothing is promised any more.
    has_lost: bool,
}

impl Transactions {
    pub(super) fn committed(&mut self, batch: &Batch) {
        let header = &batch.header;
        if !header.is_control() {
            if header.is_transactional() {
                let (epoch, batches) = self.open.entry(header.producer_id).or_default();
                *epoch = header.producer_epoch;
                batches.push(header.base_offset);
                self.batches.push(header.base_offset);
                self.uncommitted.insert(header.base_offset);
            }
            return;
        }
        self.markers.insert(header.base_offset);
        let Some(marker) = EndMarker::read(header, &batch.records_bytes()) else { return };
        let Some((epoch, batches)) = self.open.remove(&marker.producer_id) else { return };
        batches.iter().for_each(|batch| _ = self.inherited.remove(batch));
        if marker.committed && !self.has_lost {
            batches.iter().for_each(|batch| _ = self.uncommitted.remove(batch));
        }
        if marker.producer_epoch > epoch && !self.has_lost {
            self.ended.push(((marker.producer_id, epoch), marker.committed));
        }
    }

    /// What a new leader has reloaded behind the committed part. It may take the markers in it for replicated: a snapshot does
    /// not hold `ProducerStateManager.unreplicatedTxns`, and 4.3.1 serves such a transaction after a restart. Its verdict stands.
    pub(super) fn inherit(&mut self, rest: &[Batch]) {
        let mut open = self.open.clone();
        for batch in rest.iter().filter(|batch| batch.header.is_transactional()) {
            let header = &batch.header;
            if !header.is_control() {
                open.entry(header.producer_id).or_default().1.push(header.base_offset);
            } else if let Some(marker) = EndMarker::read(header, &batch.records_bytes()) {
                let (_, batches) = open.remove(&marker.producer_id).unwrap_or_default();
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

    /// Whether a consumer may pass over that batch.
    pub(super) fn is_left_out(&self, batch: i64, read_committed: bool) -> bool {
        self.markers.contains(&batch) || (read_committed && self.uncommitted.contains(&batch))
    }

    pub(super) fn is_uncommitted(&self, batch: i64) -> bool {
        !self.has_lost && self.uncommitted.contains(&batch)
    }

    /// Of a leader that knows all that is committed.
    pub(super) fn stable(&self, partition: &Partition, found: &mut Findings) {
        let stable = partition.last_stable_offset();
        // Retention waits for no transaction (`UnifiedLog.maybeIncrementFirstUnstableOffset`), and one of which nothing is left may
        // be forgotten at the next start.
        let start = partition.log.log_start_offset();
        let first = self.open.values().filter_map(|(_, batches)| batches.iter().find(|&&at| at >= start));
        let first = first.filter(|at| !self.inherited.contains_key(at)).min();
        if let Some(first) = first.filter(|&&first| stable > first && !self.has_lost) {
            let detail = format!("{}: {stable}, with a transaction open since {first}", partition.name);
            found.add("the last stable offset does not pass an open transaction", detail);
        }
    }

    pub(super) fn lose(&mut self, from: i64) {
        let has_any = !self.markers.is_empty() || !self.uncommitted.is_empty();
        self.has_lost |= has_any;
        self.markers.split_off(&from);
        // What was committed by a marker that is lost is open again.
        self.uncommitted.extend(&self.batches);
    }
}
