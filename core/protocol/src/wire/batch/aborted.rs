//! Finds the batches of aborted transactions in the response to a `read_committed` fetch (KIP-98).

use std::{cmp::Reverse, collections::BTreeSet};

use super::BatchHeader;
use crate::wire::fetch::{AbortedTransaction, PartitionData};

/// The aborted transactions of one partition in a fetch response (`CompletedFetch.abortedProducerIds`). Their records
/// remain in the log, and a `read_committed` consumer skips them.
#[derive(Clone, Debug)]
pub struct AbortedFilter {
    /// The aborted transactions that the scan has not reached yet. The next one is last.
    ahead: Vec<AbortedTransaction>,
    /// The IDs of the producers whose aborted transaction has begun and has not reached its marker.
    producers: BTreeSet<i64>,
}

impl AbortedFilter {
    /// Creates a filter for the batches in `response`.
    pub fn new(response: &PartitionData) -> Self {
        let mut ahead = response.aborted_transactions.clone().unwrap_or_default();
        // A broker lists transactions in the order in which they ended.
        ahead.sort_unstable_by_key(|transaction| Reverse(transaction.first_offset));
        Self { ahead, producers: BTreeSet::new() }
    }

    /// Advances to the batch with `header`, and returns whether it is a data batch of an aborted transaction. Call this
    /// for every batch in offset order, including control batches, which end transactions.
    pub fn is_aborted(&mut self, header: &BatchHeader) -> bool {
        while let Some(begun) = self.ahead.pop_if(|next| next.first_offset <= header.last_offset()) {
            self.producers.insert(begun.producer_id);
        }
        if header.is_control() {
            // A producer has one open transaction at a time, so its next marker is the abort marker.
            self.producers.remove(&header.producer_id);
            return false;
        }
        header.is_transactional() && self.producers.contains(&header.producer_id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::batch::{BatchBuilder, EndMarker, batches};

    fn plain(producer_id: i64) -> BatchBuilder {
        let mut builder = BatchBuilder::new().producer(producer_id, 0, 0);
        builder.push(0, None, None, &[]);
        builder
    }

    fn data(producer_id: i64) -> BatchBuilder {
        plain(producer_id).transactional()
    }

    fn marker(producer_id: i64, committed: bool) -> BatchBuilder {
        EndMarker { producer_id, producer_epoch: 0, committed, coordinator_epoch: 0 }.batch(0)
    }

    /// Returns the aborted offsets of `log`, which starts at `start`. `aborted` holds (producer ID, first offset).
    fn aborted_offsets(start: i64, log: Vec<BatchBuilder>, aborted: &[(i64, i64)]) -> Vec<i64> {
        let listed =
            aborted.iter().map(|&(producer_id, first_offset)| AbortedTransaction { producer_id, first_offset });
        let response = PartitionData { aborted_transactions: Some(listed.collect()), ..Default::default() };
        let mut filter = AbortedFilter::new(&response);
        let mut offsets = Vec::new();
        for (offset, builder) in (start..).zip(log) {
            let bytes = builder.at(offset, 0).build();
            let batch = batches(&bytes).next().unwrap().unwrap();
            if filter.is_aborted(&batch.header) {
                offsets.push(offset);
            }
        }
        offsets
    }

    #[test]
    fn a_transaction_is_aborted_from_its_first_offset_to_its_marker() {
        let log = vec![data(1), marker(1, true), data(1), data(1), marker(1, false), data(1), marker(1, true)];
        assert_eq!(aborted_offsets(0, log, &[(1, 2)]), [2, 3]);
    }

    #[test]
    fn interleaved_transactions_are_tracked_separately() {
        let log = vec![data(1), data(2), data(3), marker(2, false), data(1), marker(1, false), marker(3, true)];
        assert_eq!(aborted_offsets(0, log, &[(2, 1), (1, 0)]), [0, 1, 4]);
    }

    #[test]
    fn a_fetch_may_start_inside_an_aborted_transaction() {
        let log = vec![data(1), plain(1), marker(1, false)];
        assert_eq!(aborted_offsets(10, log, &[(1, 4)]), [10]);
    }
}
