//! The transactions of a partition: which are open, which have a marker that is not safe yet, and whose first batch a coordinator
//! was asked about (`ProducerStateManager.ongoingTxns`, `unreplicatedTxns`, `VerificationStateEntry`).

use lab_common::bug;
use std::collections::BTreeMap;

/// A marker has ended it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CompletedTxn {
    pub producer_id: i64,
    pub first_offset: i64,
    /// Of the marker.
    pub last_offset: i64,
    pub is_aborted: bool,
}

/// A coordinator was asked whether this partition is in the producer's transaction, and nothing was appended since (KIP-890).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Verification {
    pub guard: u64,
    pub producer_epoch: i16,
    /// Of all batches that came meanwhile.
    pub lowest_sequence: i32,
    /// The client has a new epoch for each transaction, and so begins each at sequence 0.
    pub epoch_bump: bool,
    /// It was there when producers were last looked through: nothing comes of it any more.
    is_old: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Transactions {
    /// Producers by the first offset of what they have open.
    ongoing: BTreeMap<i64, i64>,
    /// By first offset, the offset of the marker.
    unreplicated: BTreeMap<i64, i64>,
    verifications: BTreeMap<i64, Verification>,
    last_guard: u64,
}

impl Transactions {
    pub fn began(&mut self, producer_id: i64, first_offset: i64) {
        self.ongoing.insert(first_offset, producer_id);
    }

    pub fn ended(&mut self, completed: &CompletedTxn) {
        self.ongoing.remove(&completed.first_offset);
        self.unreplicated.insert(completed.first_offset, completed.last_offset);
    }

    /// First offset of the oldest that is open.
    pub fn first_ongoing(&self) -> Option<i64> {
        self.ongoing.first_key_value().map(|(&first, _)| first)
    }

    /// First offset of the oldest that is open, or whose marker not all in-sync replicas have.
    pub fn first_unstable(&self, high_watermark: i64) -> Option<i64> {
        let is_early = bug!(MarkerCountsEarly);
        let unreplicated = self.unreplicated.iter().find(|&(_, &marker)| marker >= high_watermark && !is_early);
        unreplicated.map(|(&first, _)| first).into_iter().chain(self.first_ongoing()).min()
    }

    /// Forgets those that are over for good.
    pub fn replicated_to(&mut self, high_watermark: i64) {
        if !self.unreplicated.is_empty() {
            self.unreplicated.retain(|_, marker| *marker >= high_watermark);
        }
    }

    /// What the first batch has to show when it is appended.
    pub fn verify(&mut self, producer_id: i64, producer_epoch: i16, sequence: i32, epoch_bump: bool) -> u64 {
        let guard = self.last_guard + 1;
        let new = Verification { guard, producer_epoch, lowest_sequence: sequence, epoch_bump, is_old: false };
        let known = self.verifications.entry(producer_id).or_insert(new);
        if known.guard == guard {
            self.last_guard = guard;
        } else if known.producer_epoch == producer_epoch {
            known.lowest_sequence = known.lowest_sequence.min(sequence);
        } else if known.producer_epoch < producer_epoch {
            *known = Verification { guard: known.guard, ..new };
        }
        known.is_old = false;
        known.guard
    }

    /// Forgets questions after which nothing came.
    pub fn forget_old(&mut self) {
        self.verifications.retain(|_, verification| !std::mem::replace(&mut verification.is_old, true));
    }

    pub fn verification(&self, producer_id: i64) -> Option<&Verification> {
        self.verifications.get(&producer_id)
    }

    /// A batch was appended, or a marker with that epoch: the next transaction is another one. But where a marker brings the epoch
    /// of the next transaction, what was asked in that epoch was asked about the next already (`UnifiedLog.updateProducers`).
    pub fn appended(&mut self, producer_id: i64, marker_epoch: Option<i16>) {
        let is_of_next = |asked: &Verification| asked.epoch_bump && Some(asked.producer_epoch) == marker_epoch;
        if self.verifications.get(&producer_id).is_some_and(|asked| !is_of_next(asked)) {
            self.verifications.remove(&producer_id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As the bytecode of 4.3.1 has it. Whose guard is void is told `INVALID_TXN_STATE`.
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
