//! Which transactions the cleaner is in while it walks through a log (`CleanedTransactionMetadata`). Records of one that was
//! aborted go at once. Its marker, and that of a committed one, may go when no record of the transaction is left.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;

use crate::log::aborted::AbortedTxn;
use lab_protocol::wire::batch::{BatchHeader, EndMarker};

#[derive(Clone, Debug, Default)]
pub(super) struct CleanedTransactions {
    /// Those that were aborted and begin further on.
    ahead: VecDeque<AbortedTxn>,
    /// By producer, and whether a record of it was met.
    aborted: BTreeMap<i64, (AbortedTxn, bool)>,
    /// Producers of which records were met that are not aborted.
    committed: BTreeSet<i64>,
}

impl CleanedTransactions {
    pub fn new(mut aborted: Vec<AbortedTxn>) -> Self {
        aborted.sort_by_key(|aborted| aborted.first_offset);
        Self { ahead: aborted.into(), ..Self::default() }
    }

    /// Whether the records of this batch are those of an aborted transaction.
    pub fn is_aborted(&mut self, header: &BatchHeader) -> bool {
        self.come_to(header.last_offset());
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

    /// A control batch. Whether nothing needs it any more; and if it ends an aborted transaction that still has records, that
    /// one, for the index of the cleaned segment.
    pub fn ended(&mut self, header: &BatchHeader, records: &Bytes) -> (bool, Option<AbortedTxn>) {
        self.come_to(header.last_offset());
        if header.record_count == 0 {
            return (true, None);
        }
        match EndMarker::read(header, records) {
            Some(marker) if marker.committed => (!self.committed.remove(&marker.producer_id), None),
            Some(marker) => {
                let left = self.aborted.remove(&marker.producer_id).filter(|(_, met)| *met);
                (left.is_none(), left.map(|(aborted, _)| aborted))
            }
            None => (false, None),
        }
    }

    fn come_to(&mut self, offset: i64) {
        while let Some(begun) = self.ahead.pop_front_if(|aborted| aborted.first_offset <= offset) {
            self.aborted.entry(begun.producer_id).or_insert((begun, false));
        }
    }
}
