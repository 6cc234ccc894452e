//! Checks that a leader has the same metadata history as this replica, before this one fetches from it.
//!
//! Raft identifies a record by its offset and epoch (KIP-595), but both start again when controllers are formatted again.
//! Kafka then appends one history to another. With safeguards, a replica first fetches its last committed batch again,
//! and compares the checksums. It cannot tell if a snapshot has replaced that batch on either side.

use lab_protocol::wire::{
    batch::{BatchHeader, batches},
    fetch::{FetchRequest, PartitionData},
};
use lab_storage::disk::Disk;

use super::{Raft, follower::ApplyError};

/// The batch that a leader must have too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sample {
    offset: i64,
    epoch: i32,
    crc: u32,
}

impl Sample {
    fn of(header: &BatchHeader) -> Self {
        Self { offset: header.base_offset, epoch: header.partition_leader_epoch, crc: header.crc }
    }

    /// Makes `request` fetch only this batch. Without a replica ID, it does not count as this replica's progress.
    pub(super) fn select(self, request: &mut FetchRequest) {
        request.replica_state.replica_id = -1;
        request.max_wait_ms = 0;
        request.max_bytes = 1;

        let partition = &mut request.topics[0].partitions[0];
        partition.fetch_offset = self.offset;
        partition.last_fetched_epoch = self.epoch;
    }
}

impl Raft {
    /// Returns the batch to compare with the current leader's, unless that is done or there is none.
    pub(super) fn sample(&mut self, disk: &dyn Disk) -> Option<Sample> {
        if self.compared_round == Some(self.round) || self.election.leader.is_none() || !disk.repairs_logs() {
            return None;
        }

        let end = self.committed.end().max(self.high_watermark).unwrap_or(0).min(self.log.end_offset());
        let last = if end > self.log.start_offset() { self.log.batches(disk, end - 1, 1) } else { Vec::new() };
        if last.is_empty() {
            self.compared_round = Some(self.round);
        }
        last.first().map(|batch| Sample::of(&batch.header))
    }

    /// Handles the leader's response to the request for `sample`.
    pub(super) fn compare_history(&mut self, sample: Sample, response: &PartitionData) -> Result<(), ApplyError> {
        let found = batches(&response.records.bytes()).next().and_then(Result::ok).map(|it| Sample::of(&it.header));
        let is_same = found.is_some_and(|found| (found.offset, found.crc) == (sample.offset, sample.crc));
        if !is_same && response.snapshot_id.end_offset < 0 {
            return Err(ApplyError::Never(format!("its leader lacks the record at offset {}", sample.offset)));
        }

        self.compared_round = Some(self.round);
        Ok(())
    }
}
