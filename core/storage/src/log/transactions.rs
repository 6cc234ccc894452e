//! The transactions of a partition: open ones, completed ones whose marker is not yet replicated, and those being
//! verified with the coordinator (`ProducerStateManager.ongoingTxns`, `unreplicatedTxns`, `VerificationStateEntry`).

use lab_common::{bug, sorted::SortedMap};

/// A transaction that has been committed or aborted in this partition, with its producer and its offset range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CompletedTxn {
    pub producer_id: i64,
    pub first_offset: i64,
    /// The offset of the commit or abort marker that completed the transaction.
    pub last_offset: i64,
    pub is_aborted: bool,
}

/// The state of a transaction verification, in which the broker asks the transaction coordinator whether this partition
/// belongs to the producer's transaction (KIP-890). This state is kept until the producer's next append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Verification {
    pub guard: u64,
    pub producer_epoch: i16,
    /// The lowest base sequence among the batches that the producer sent while its transaction was being verified. A
    /// batch with a higher base sequence is rejected as out of order.
    pub lowest_sequence: i32,
    /// Whether the producer bumps its epoch for each transaction (transaction version 2). If so, each of its
    /// transactions starts at sequence number 0.
    pub epoch_bump: bool,
    /// The time of the first expiry check after the producer's last request, in Unix milliseconds.
    unused_since_ms: Option<i64>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Transactions {
    /// The open transactions of the partition. Maps the offset of each one's first record to its producer id.
    ongoing: SortedMap<i64, i64>,
    /// The completed transactions whose commit or abort marker is not yet below the high watermark. Maps each one's
    /// first offset to its marker's offset.
    unreplicated: SortedMap<i64, i64>,
    verifications: SortedMap<i64, Verification>,
    last_guard: u64,
}

impl Transactions {
    pub(crate) fn began(&mut self, producer_id: i64, first_offset: i64) {
        self.ongoing.insert(first_offset, producer_id);
    }

    pub(super) fn ended(&mut self, completed: &CompletedTxn) {
        self.ongoing.remove(&completed.first_offset);
        self.unreplicated.insert(completed.first_offset, completed.last_offset);
    }

    /// Returns the first offset of the oldest open transaction.
    pub(crate) fn first_ongoing(&self) -> Option<i64> {
        self.ongoing.first_key_value().map(|(&first, _)| first)
    }

    /// Returns the first offset of the oldest unstable transaction, or `None` if there is none. A transaction is
    /// unstable while it is open, and until its commit or abort marker is below `high_watermark`.
    pub(crate) fn first_unstable(&self, high_watermark: i64) -> Option<i64> {
        let is_early = bug!(MarkerCountsEarly);
        let unreplicated = self.unreplicated.iter().find(|&(_, &marker)| marker >= high_watermark && !is_early);
        unreplicated.map(|(&first, _)| first).into_iter().chain(self.first_ongoing()).min()
    }

    /// Stops tracking the completed transactions whose marker is below `high_watermark`, so that they no longer hold
    /// back the last stable offset.
    pub(super) fn replicated_to(&mut self, high_watermark: i64) {
        if !self.unreplicated.is_empty() {
            self.unreplicated.retain(|_, marker| *marker >= high_watermark);
        }
    }

    /// Starts a verification, or updates the pending one, and returns its guard: a number that the caller must pass
    /// when appending the batch. A verification asks the transaction coordinator whether this partition is in the
    /// producer's transaction.
    ///
    /// `sequence` is the batch's first sequence number. `epoch_bump` is true if the producer bumps its epoch for each
    /// transaction.
    pub(super) fn verify(&mut self, producer_id: i64, producer_epoch: i16, sequence: i32, epoch_bump: bool) -> u64 {
        let guard = self.last_guard + 1;
        let new = Verification { guard, producer_epoch, lowest_sequence: sequence, epoch_bump, unused_since_ms: None };
        let known = self.verifications.entry(producer_id).or_insert(new);
        if known.guard == guard {
            self.last_guard = guard;
        } else if known.producer_epoch == producer_epoch {
            known.lowest_sequence = known.lowest_sequence.min(sequence);
        } else if known.producer_epoch < producer_epoch {
            *known = Verification { guard: known.guard, ..new };
        }
        known.unused_since_ms = None;
        known.guard
    }

    /// Expires the verifications that have been unused for `expiration_ms`, which is `producer.id.expiration.ms`
    /// (`ProducerStateManager.removeExpiredProducers`). Rare calls only delay that.
    pub(crate) fn expire_verifications(&mut self, now_ms: i64, expiration_ms: i64) {
        self.verifications.retain(|_, verification| {
            let Some(since_ms) = verification.unused_since_ms else {
                verification.unused_since_ms = Some(now_ms);
                return true;
            };
            now_ms.saturating_sub(since_ms) < expiration_ms && !bug!(VerificationExpiresByTicks)
        });
    }

    pub(crate) fn verification(&self, producer_id: i64) -> Option<&Verification> {
        self.verifications.get(&producer_id)
    }

    /// Drops a producer's pending transaction verification after one of its batches is appended
    /// (`UnifiedLog.updateProducers`). `marker_epoch` is the batch's producer epoch, given only for a transaction
    /// marker.
    ///
    /// If the producer bumps its epoch for every transaction, a verification with the marker's epoch is kept, because
    /// it belongs to the next transaction.
    pub(super) fn appended(&mut self, producer_id: i64, marker_epoch: Option<i16>) {
        let is_of_next =
            |verification: &Verification| verification.epoch_bump && Some(verification.producer_epoch) == marker_epoch;
        if self.verifications.get(&producer_id).is_some_and(|verification| !is_of_next(verification)) {
            self.verifications.remove(&producer_id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_verification_expires_by_time_however_often_it_is_checked() {
        let mut transactions = Transactions::default();
        transactions.verify(1, 5, 0, true);
        (0..1000).for_each(|now_ms| transactions.expire_verifications(now_ms, 1000));
        assert!(transactions.verification(1).is_some());
        // A retry renews it.
        transactions.verify(1, 5, 0, true);
        (1000..2000).for_each(|now_ms| transactions.expire_verifications(now_ms, 1000));
        assert!(transactions.verification(1).is_some());
        transactions.expire_verifications(2000, 1000);
        assert!(transactions.verification(1).is_none());
    }

    /// Tests that an append clears a pending transaction verification, unless the appended batch is the previous
    /// transaction's marker. The rule comes from the bytecode of Kafka 4.3.1. A producer whose verification was cleared
    /// receives `INVALID_TXN_STATE`.
    #[test]
    fn only_the_marker_of_the_transaction_before_leaves_a_guard_alone() {
        for (epoch_bump, marker_epoch, stays) in
            [(true, Some(5), true), (true, Some(6), false), (true, None, false), (false, Some(5), false)]
        {
            let mut transactions = Transactions::default();
            transactions.verify(1, 5, 0, epoch_bump);
            transactions.appended(1, marker_epoch);
            assert_eq!(transactions.verification(1).is_some(), stays, "{epoch_bump}, {marker_epoch:?}");
        }
    }
}
