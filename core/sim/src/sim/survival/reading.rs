//! Compares the records that a `read_committed` consumer reads from a partition's leader before and after damage.

use std::collections::{BTreeMap, BTreeSet};

use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::{
    batch::AbortedFilter,
    fetch::{AbortedTransaction, PartitionData},
};
use lab_storage::{disk::MemDisk, log::Log};

use super::{
    is_checked,
    records::{Record, of_batch, replica},
};
use crate::sim::World;

const FETCH_BYTES: usize = 1 << 20;

/// One pass of a consumer over the leader's local log.
#[derive(Clone, Debug, Default)]
pub(super) struct Reading {
    /// The offset at which the leader began to write.
    epoch_start_offset: i64,
    high_watermark: i64,
    last_stable_offset: i64,
    delivered: BTreeSet<Record>,
    /// The records that the consumer skips as aborted.
    skipped: BTreeSet<Record>,
}

/// A difference from an earlier [`Reading`], other than a lost record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display)]
pub(super) enum Fault {
    #[strum(to_string = "its committed offsets are used again")]
    ReusedOffsets,
    #[strum(to_string = "a finished transaction is open again")]
    ReopenedTransaction,
    #[strum(to_string = "the aborted record at offset {0} is delivered")]
    DeliveredAborted(i64),
    #[strum(to_string = "the committed record at offset {0} is skipped as aborted")]
    SkippedCommitted(i64),
}

/// Reads each checked partition that has a leader.
pub(super) fn read_all(world: &World) -> BTreeMap<TopicPartition, Reading> {
    let mut readings = BTreeMap::new();
    let partitions = world.view().headline().into_iter().map(|it| it.partition);
    for partition in partitions.filter(|it| is_checked(&it.name.topic)) {
        let Some((leader, disk)) = replica(world, &partition.name, NodeId(partition.leader)) else { continue };
        let Some(leadership) = leader.leadership() else { continue };
        let mut reading = Reading {
            epoch_start_offset: leadership.epoch_start_offset,
            high_watermark: leader.high_watermark(),
            last_stable_offset: leader.last_stable_offset(),
            ..Reading::default()
        };

        let mut position = Some(leader.log.local_log_start_offset().max(leader.log.log_start_offset()));
        while let Some(offset) = position {
            position = reading.fetch(&leader.log, disk, offset);
        }
        readings.insert(partition.name, reading);
    }
    readings
}

impl Reading {
    /// Returns the faults of this reading, compared with the one from `before` the damage.
    pub(super) fn faults(&self, before: &Self) -> BTreeSet<Fault> {
        let mut faults = BTreeSet::new();
        if self.epoch_start_offset < before.high_watermark {
            faults.insert(Fault::ReusedOffsets);
        }
        if self.last_stable_offset < before.last_stable_offset.min(self.high_watermark).min(self.epoch_start_offset) {
            faults.insert(Fault::ReopenedTransaction);
        }

        faults.extend(self.delivered.intersection(&before.skipped).map(|(at, _)| Fault::DeliveredAborted(*at)));
        faults.extend(self.skipped.intersection(&before.delivered).map(|(at, _)| Fault::SkippedCommitted(*at)));
        faults
    }

    /// Adds the records of one fetch at `offset`. Returns the next position, unless the consumer gets no further. Like
    /// librdkafka, it verifies no checksum.
    fn fetch(&mut self, log: &Log, disk: &MemDisk, offset: i64) -> Option<i64> {
        let fetched = log.read(disk, offset, FETCH_BYTES, self.last_stable_offset, true).ok()?;
        if fetched.bytes == 0 {
            return None;
        }
        let aborted = log.aborted_transactions(disk, offset, &fetched).ok()?.into_iter();
        let aborted =
            aborted.map(|it| AbortedTransaction { producer_id: it.producer_id, first_offset: it.first_offset });
        let response = PartitionData { aborted_transactions: Some(aborted.collect()), ..Default::default() };

        let mut filter = AbortedFilter::new(&response);
        let batches = log.read_batches(disk, offset, fetched.bytes).ok()?;
        for batch in &batches {
            let is_aborted = filter.is_aborted(&batch.header);
            let records = if is_aborted { &mut self.skipped } else { &mut self.delivered };
            records.extend(of_batch(batch));
        }
        batches.last().map(|batch| batch.header.next_offset()).filter(|next| *next > offset)
    }
}
