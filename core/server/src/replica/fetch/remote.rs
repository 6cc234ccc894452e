//! Fetches of offsets that are only in remote storage (`ReplicaManager.handleOffsetOutOfRangeError`,
//! `DelayedRemoteFetch`).

use std::cmp::Ordering;

use lab_common::bug;
use lab_protocol::wire::{
    error::ErrorCode,
    fetch::{AbortedTransaction, PartitionData},
    records::Records,
};
use lab_runtime::machine::Ctx;
use lab_storage::{disk::Disk, log::AbortedTxn};

use super::{FetchPlan, PartitionRead, PlannedPartition, end_for, offsets};
use crate::{
    metadata::image::MetadataImage,
    remote::{
        cache::{Access, Stop},
        read::Demand,
    },
    replica::{manager::ReplicaManager, partition::Partition, purgatory::ParkedFetch, tiered::outcome},
};

/// An attempt to read one partition of a fetch from remote storage.
pub(super) struct RemoteRead {
    access: Access,
    stop: Option<Stop>,
}

impl ReplicaManager {
    /// Reads a partition whose fetch offset precedes its local log, as far as that is possible without waiting.
    pub(super) fn read_remote(
        &self,
        disk: &dyn Disk,
        plan: &FetchPlan,
        partition: &Partition,
        planned: &PlannedPartition,
        (left, min_one): (i32, bool),
    ) -> Result<PartitionRead, ErrorCode> {
        let data = PartitionData { aborted_transactions: None, ..offsets(partition, plan) };
        let mut read =
            PartitionRead { data, bytes: 0, urgent: false, is_level: false, position: Ordering::Equal, remote: None };
        if plan.replica.is_some() {
            read.data.error_code = ErrorCode::OffsetMovedToTieredStorage.code();
            read.data.last_stable_offset = -1;
            return Ok(PartitionRead { urgent: true, ..read });
        }
        let remote = self.remote.as_ref().ok_or(ErrorCode::KafkaStorageError)?;
        let demand = Demand {
            offsets: planned.fetch_offset..end_for(partition, plan),
            max_bytes: usize::try_from(planned.max_bytes.min(left)).unwrap_or(0),
            min_one,
            read_committed: plan.read_committed,
        };
        if demand.max_bytes == 0 || demand.offsets.is_empty() {
            return Ok(read);
        }
        let mut access = Access::default();
        let found = remote.records(disk, partition, &demand, &mut access);
        read.remote = Some(Box::new(RemoteRead { access, stop: found.as_ref().err().cloned() }));
        match outcome(found) {
            Ok(None) => {}
            Ok(Some(found)) => {
                let to_wire =
                    |&AbortedTxn { producer_id, first_offset, .. }| AbortedTransaction { producer_id, first_offset };
                read.data.aborted_transactions = (plan.read_committed && !found.bytes.is_empty())
                    .then(|| found.aborted.iter().map(to_wire).collect());
                read.bytes = found.bytes.len();
                read.data.records = Records::Bytes(found.bytes);
            }
            Err(error) => {
                read.urgent = true;
                read.data = PartitionData {
                    error_code: error.code(),
                    high_watermark: -1,
                    last_stable_offset: -1,
                    log_start_offset: -1,
                    ..read.data
                };
            }
        }
        Ok(read)
    }

    /// Responds to a fetch that reads from remote storage, or delays it until those reads end.
    ///
    /// Kafka always waits for them, up to `remote.fetch.max.wait.ms`. Here, records that are available do not wait for
    /// a store that is known to be slow or failing. Its reads continue, and a later fetch returns their records.
    pub(super) fn continue_remote_fetch(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        mut fetch: ParkedFetch,
        mut slices: Vec<PartitionRead>,
    ) {
        let mut awaited = Vec::new();
        let mut is_pending = false;
        for (planned, slice) in fetch.plan.partitions.iter().zip(&slices) {
            if let (Ok(key), Some(read)) = (planned.key, &slice.remote) {
                awaited.extend(self.settle_read(ctx, key, &read.access, read.stop.as_ref()));
                is_pending |= read.stop == Some(Stop::Pending);
            }
        }
        fetch.plan.remote_reads = Some(awaited);
        let has_records = slices.iter().any(|slice| slice.bytes > 0);
        let is_urgent =
            slices.iter().any(|slice| slice.urgent) || (has_records && !self.holds_back_records(&fetch.plan));
        // Without records, an immediate response would make the consumer retry in a tight loop.
        if (is_pending || !has_records) && !is_urgent && ctx.now.mono < fetch.deadline {
            return self.purgatory.park_fetch(fetch);
        }
        let failed = ErrorCode::UnknownServerError.code();
        if bug!(RemoteFetchBlocksLocal) && slices.iter().any(|slice| slice.data.error_code == failed) {
            slices.iter_mut().for_each(|slice| slice.data.error_code = failed);
        }
        for (planned, slice) in fetch.plan.partitions.iter().zip(&slices) {
            if let (Ok(key), Some(read)) = (planned.key, &slice.remote) {
                self.report_read(ctx, key, &read.access, planned.fetch_offset, slice.bytes);
            }
        }
        self.finish_fetch(ctx, image, fetch.plan, fetch.reply, slices);
    }

    /// Whether a change of `partition` ends the wait of a fetch that reads from remote storage.
    pub(super) fn ends_remote_wait(&self, plan: &FetchPlan, partition: &Partition, fetch_offset: i64) -> bool {
        let local = partition.log.local_log_start_offset()..end_for(partition, plan);
        fetch_offset < partition.log.log_start_offset()
            || (local.contains(&fetch_offset) && !self.holds_back_records(plan))
    }

    /// Repeats the delayed fetches whose remote reads have ended.
    pub(crate) fn resume_remote_fetches(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let Some(remote) = &mut self.remote else { return };
        let ended = std::mem::take(&mut remote.cache.ended);
        let is_settled = |plan: &FetchPlan| plan.remote_reads.as_ref().is_some_and(|it| remote.cache.is_settled(it));
        for id in self.purgatory.check_remote_fetches(&ended, &is_settled) {
            if let Some(parked) = self.purgatory.take_fetch(id) {
                ctx.out.because(parked.reply.cause);
                self.complete_parked_fetch(ctx, image, parked);
            }
        }
    }

    /// Whether the fetch waits for remote reads that are expected to end soon.
    fn holds_back_records(&self, plan: &FetchPlan) -> bool {
        plan.remote_reads.as_ref().is_some_and(|tokens| !tokens.is_empty())
            && self.remote.as_ref().is_some_and(|remote| !remote.cache.is_degraded)
    }
}
