//! Tracks open transactions while the cleaner scans a log (`CleanedTransactionMetadata`). Aborted records are removed
//! immediately. A commit or abort marker can be removed once none of its transaction's records remain.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_common::sorted::{SortedMap, SortedSet};
use lab_protocol::wire::batch::{BatchHeader, EndMarker};

use crate::log::aborted::AbortedTxn;

#[derive(Clone, Debug, Default)]
pub(super) struct CleanedTransactions {
    /// The aborted transactions that the log cleaner's scan has not reached yet, ordered by first offset.
    ahead: VecDeque<AbortedTxn>,
    /// The aborted transactions that are open at the cleaner's scan position. Maps each producer id to (the
    /// transaction, whether the scan has seen one of its batches).
    aborted: SortedMap<i64, (AbortedTxn, bool)>,
    /// The producers whose next commit marker the cleaner must keep, because the scan has found a batch of that
    /// transaction. A producer is removed when the scan reaches the marker.
    committed: SortedSet<i64>,
}

impl CleanedTransactions {
    pub(super) fn new(mut aborted: Vec<AbortedTxn>) -> Self {
        aborted.sort_by_key(|aborted| aborted.first_offset);
        Self { ahead: aborted.into(), ..Self::default() }
    }

    /// Returns whether the data batch with this `header` belongs to an aborted transaction. As a side effect, records
    /// that the batch's transaction still has data, so that the cleaner retains its marker. Batches must be passed in
    /// offset order.
    pub(super) fn is_aborted(&mut self, header: &BatchHeader) -> bool {
        self.advance_to(header.last_offset());
        if !header.is_transactional() {
            return false;
        }
        match self.aborted.get_mut(&header.producer_id) {
            Some((_, met)) => *met = true,
            None => {
                self.committed.insert(header.producer_id);
            }
        }
        self.aborted.contains_key(&header.producer_id)
    }

    /// Processes a transaction marker during the log cleaner's scan, and returns `(discardable, aborted)`.
    ///
    /// `discardable` is true if the marker's transaction has no records left. `aborted` is the entry to add to the
    /// cleaned segment's transaction index. It is set only for an aborted transaction that still has records.
    pub(crate) fn handle_control_batch(&mut self, header: &BatchHeader, records: &Bytes) -> (bool, Option<AbortedTxn>) {
        self.advance_to(header.last_offset());
        if header.record_count == 0 {
            return (true, None);
        }
        match EndMarker::read(header, records) {
            Some(marker) if marker.committed => {
                let has_records = self.committed.remove(&marker.producer_id);
                (!has_records, None)
            }
            Some(marker) => {
                let left = self.aborted.remove(&marker.producer_id).filter(|(_, met)| *met);
                (left.is_none(), left.map(|(aborted, _)| aborted))
            }
            None => (false, None),
        }
    }

    fn advance_to(&mut self, offset: i64) {
        // A marker may be in a hole, and the producer's later transactions must not be removed with the aborted one.
        self.aborted.retain(|_, (aborted, _)| aborted.last_offset >= offset);
        while let Some(begun) = self.ahead.pop_front_if(|aborted| aborted.first_offset <= offset) {
            if begun.last_offset >= offset {
                self.aborted.entry(begun.producer_id).or_insert((begun, false));
            }
        }
    }
}
