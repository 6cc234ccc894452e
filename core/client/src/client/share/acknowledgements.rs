//! The acknowledgements for one broker, and their form in a request (`Acknowledgements`).

use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    error::ErrorCode,
    share_fetch::{ACCEPT, AcknowledgementBatch, GAP, REJECT, RELEASE, RENEW},
};
use lab_runtime::view::ShareConsumerView;

use super::PartitionId;

/// The acknowledgement type of a record (Kafka: `AcknowledgeType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcknowledgeType {
    /// The record was processed.
    Accept,
    /// The record was not processed, and may be delivered again.
    Release,
    /// The record cannot be processed, and must not be delivered again.
    Reject,
    /// The record is still being processed, so its lock must be extended (KIP-1222).
    Renew,
}

impl AcknowledgeType {
    pub(super) const fn code(self) -> i8 {
        match self {
            Self::Accept => ACCEPT,
            Self::Release => RELEASE,
            Self::Reject => REJECT,
            Self::Renew => RENEW,
        }
    }
}

/// For each partition, maps the first offset of a range to (its last offset, its acknowledge type).
#[derive(Clone, Debug, Default)]
pub(super) struct Acknowledgements(SortedMap<PartitionId, SortedMap<i64, (i64, i8)>>);

impl Acknowledgements {
    /// Adds a range of offsets. It replaces an unsent acknowledgement that starts at the same offset, such as a renewal.
    pub(super) fn add(&mut self, partition: PartitionId, first: i64, last: i64, code: i8) {
        self.0.entry(partition).or_default().insert(first, (last, code));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn partitions(&self) -> impl Iterator<Item = PartitionId> {
        self.0.keys().copied()
    }

    pub(super) fn has_renewal(&self) -> bool {
        self.0.values().flat_map(SortedMap::values).any(|&(_, code)| code == RENEW)
    }

    /// Returns the batches for `partition`, in ascending order. Adjacent ranges of one type share a batch.
    pub(super) fn batches(&self, partition: PartitionId) -> Vec<AcknowledgementBatch> {
        let mut batches: Vec<AcknowledgementBatch> = Vec::new();
        for (&first_offset, &(last_offset, code)) in self.0.get(&partition).into_iter().flatten() {
            match batches.last_mut() {
                Some(open) if open.acknowledge_types == [code] && open.last_offset == first_offset - 1 => {
                    open.last_offset = last_offset;
                }
                _ => batches.push(AcknowledgementBatch { first_offset, last_offset, acknowledge_types: vec![code] }),
            }
        }
        batches
    }

    /// Adds these acknowledgements to `counts`, given the `result` of each partition. Gaps are not counted.
    pub(super) fn count(&self, counts: &mut ShareConsumerView, result: impl Fn(PartitionId) -> ErrorCode) {
        for (&partition, ranges) in &self.0 {
            let error = result(partition);
            for (first, &(last, code)) in ranges.iter().filter(|(_, (_, code))| *code != GAP) {
                let counter = match code {
                    _ if error != ErrorCode::None => {
                        counts.last_acknowledge_error = Some(error.name().into());
                        &mut counts.acknowledge_errors
                    }
                    ACCEPT => &mut counts.accepted,
                    RELEASE => &mut counts.released,
                    REJECT => &mut counts.rejected,
                    _ => &mut counts.renewed,
                };
                *counter = counter.saturating_add(last.abs_diff(*first)).saturating_add(1);
            }
        }
    }
}
