//! Fills the holes of a log with the records of the other replicas (`lab_storage::log`, `holes.rs`). Kafka never fetches
//! an offset below its log end offset, so its replicas stay different.
//!
//! Leaders and followers alike ask each running replica once, and again whenever the partition changes. The request is a
//! Fetch with a reserved broker epoch. Any replica answers it, and it does not count as a follower's progress.

use std::ops::Range;

use bytes::Bytes;
use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::{
    batch::{Batch, BatchBuilder, BatchHeader, NO_TIMESTAMP, batches, emptied},
    error::ErrorCode,
    fetch::{
        FetchPartition, FetchRequest, FetchResponse, FetchTopic, FetchableTopicResponse, PartitionData, ReplicaState,
        SnapshotId,
    },
    records::Records,
};
use lab_runtime::{
    machine::{Ctx, Time},
    trace::DirectoryChange,
};
use lab_storage::{
    disk::{Disk, DiskError},
    log::Log,
};

use super::{PartitionKey, manager::ReplicaManager};
use crate::metadata::image::MetadataImage;

/// The broker epoch that marks a Fetch request as one for a hole. Kafka uses no value below -1.
pub(crate) const REFILL_EPOCH: i64 = -2;

const MAX_BYTES: i32 = 8 << 20;
/// How often a replica is asked in vain, and the pause in between. It may not be listening yet.
const ATTEMPTS: u32 = 8;
const RETRY_MS: u64 = 250;
/// The space that the refill of a missing segment leaves free, or a tenth of a smaller volume. Operators delete old
/// segments because a disk is full, and fetching those again must not stop the writes once more.
const RESERVED_BYTES: u64 = 1 << 30;

/// One round of requests for the holes of a log.
#[derive(Clone, Debug, Default)]
pub(super) struct Refill {
    /// The offset before which each replica has nothing more to give.
    asked: SortedMap<NodeId, i64>,
    failures: u32,
    /// The time of the next request, or `Time::MAX` while one is in flight.
    next_request: Time,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct RefillRequest {
    pub to: NodeId,
    key: PartitionKey,
    offset: i64,
}

impl RefillRequest {
    pub(crate) fn to_fetch(self, local: NodeId) -> FetchRequest {
        let partition = FetchPartition {
            partition: self.key.partition,
            fetch_offset: self.offset,
            partition_max_bytes: MAX_BYTES,
            ..Default::default()
        };
        FetchRequest {
            replica_state: ReplicaState { replica_id: local.0, replica_epoch: REFILL_EPOCH },
            topics: vec![FetchTopic { topic_id: self.key.topic_id, partitions: vec![partition], ..Default::default() }],
            ..Default::default()
        }
    }
}

impl ReplicaManager {
    /// Starts a round of requests, if the log of partition `key` has holes.
    pub(super) fn begin_refill(&mut self, key: PartitionKey) {
        if self.partitions.get(&key).is_some_and(|it| it.awaits_refill || it.log.holes().next().is_some()) {
            self.refills.entry(key).or_default().asked.clear();
        }
    }

    /// Returns the requests that are due, and ends the rounds that have none left.
    pub(crate) fn next_refills(&mut self, now: Time, image: &MetadataImage) -> Vec<RefillRequest> {
        let mut requests = Vec::new();
        for (key, mut refill) in self.refills.take_if(|_, refill| refill.next_request <= now) {
            let Some(partition) = self.partitions.get_mut(&key).filter(|it| it.offline.is_none()) else { continue };
            let leader = partition.registration.leader();
            let request_to = |to: NodeId| {
                let from = refill.asked.get(&to).copied().unwrap_or(0);
                let hole = partition.log.holes().find(|hole| hole.end > from)?;
                Some(RefillRequest { to, key, offset: hole.start.max(from) })
            };
            // In a compacted log, a stale replica may have values whose tombstones have expired, so it comes last.
            let replicas = leader.iter().chain(&partition.registration.isr).chain(&partition.registration.replicas);
            // A starting broker fetches shortly before it is unfenced.
            let is_running = |id: NodeId| image.is_active(id) || partition.has_heard(id);
            let request = replicas.copied().filter(|id| *id != self.local && is_running(*id)).find_map(request_to);

            if partition.awaits_refill && leader.is_some() && request.is_none_or(|it| Some(it.to) != leader) {
                partition.awaits_refill = false;
                self.follow(key);
            }
            if let Some(request) = request {
                refill.next_request = Time::MAX;
                self.refills.insert(key, refill);
                requests.push(request);
            }
        }
        requests
    }

    /// Handles the `response` to a `request`, or its failure.
    pub(crate) fn refilled(&mut self, ctx: &mut Ctx, request: RefillRequest, response: Option<FetchResponse>) {
        let data = response.and_then(|mut it| it.responses.pop()?.partitions.pop()).filter(|it| it.error_code == 0);
        let asked_to = data.and_then(|data| self.fill(ctx, request, &data));

        let Some(refill) = self.refills.get_mut(&request.key) else { return };
        refill.failures += 1;
        refill.next_request = ctx.now.mono.plus_ms(RETRY_MS);
        // A follower that gave up on its leader would join the ISR without committed records.
        let must_succeed = self
            .partitions
            .get(&request.key)
            .is_some_and(|it| it.awaits_refill && it.registration.leader() == Some(request.to));
        if asked_to.is_some() || (refill.failures >= ATTEMPTS && !must_succeed) {
            refill.asked.insert(request.to, asked_to.unwrap_or(i64::MAX));
            refill.failures = 0;
            refill.next_request = ctx.now.mono;
        }
    }

    /// Stores the records in `data`. Returns the offset from which to ask that replica next, or `None` after an error.
    fn fill(&mut self, ctx: &mut Ctx, request: RefillRequest, data: &PartitionData) -> Option<i64> {
        let log = &mut self.partitions.get_mut(&request.key).filter(|it| it.offline.is_none())?.log;
        let from = data.log_start_offset.max(request.offset);
        let Some(hole) = log.holes().find(|hole| hole.contains(&from)) else { return Some(from.saturating_add(1)) };
        // Local segments that do not reach the others would hide the remote records in between.
        if from < log.local_log_start_offset() && data.high_watermark < hole.end {
            return Some(data.high_watermark.max(from + 1));
        }

        let lacks_space =
            |(total, usable): (u64, u64)| usable < RESERVED_BYTES.min(total / 10) + data.records.len() as u64;
        let not_restored = DirectoryChange::NotRestored { first: hole.start, last: hole.end - 1 };
        let was_deleted = !self.dirs.iter().any(|dir| dir.keeps_damaged(request.key, from));
        if was_deleted && !data.records.is_empty() && ctx.disk.volume_bytes_at(log.dir()).is_some_and(lacks_space) {
            self.note_replica(ctx, request.key, not_restored);
            return Some(i64::MAX);
        }

        let fetched: Vec<Batch> = batches(&data.records.bytes()).map_while(Result::ok).collect();
        match log.fill_hole(ctx.disk, from, &fetched) {
            Ok(filled) if filled.is_empty() => Some(hole.end),
            Ok(filled) => {
                self.note_restored(ctx, request.key, request.to, filled.clone());
                self.flush(ctx, request.key);
                self.touch(ctx, request.key);
                Some(filled.end)
            }
            Err(error) => {
                if error == DiskError::Full && self.refills.get(&request.key).is_some_and(|it| it.failures == 0) {
                    self.note_replica(ctx, request.key, not_restored);
                }
                self.handle_disk_error(ctx, request.key, &error);
                None
            }
        }
    }

    pub(super) fn note_restored(&self, ctx: &mut Ctx, key: PartitionKey, from: NodeId, offsets: Range<i64>) {
        if !offsets.is_empty() {
            self.note_replica(
                ctx,
                key,
                DirectoryChange::Restored { from, first: offsets.start, last: offsets.end - 1 },
            );
        }
    }

    /// Answers another replica's `request` for a hole, which names one partition.
    pub(crate) fn serve_refill(&self, disk: &dyn Disk, image: &MetadataImage, request: &FetchRequest) -> FetchResponse {
        let requested = request.topics.first().and_then(|topic| Some((topic.topic_id, topic.partitions.first()?)));
        let Some((topic_id, requested)) = requested else { return FetchResponse::default() };

        let partition = self.find(image, PartitionKey { topic_id, partition: requested.partition });
        let data = partition.and_then(|partition| read_between_holes(disk, &partition.log, requested.fetch_offset));
        let data = data.unwrap_or_else(|error| PartitionData { error_code: error.code(), ..Default::default() });
        let partitions = vec![PartitionData { partition_index: requested.partition, ..data }];
        FetchResponse {
            responses: vec![FetchableTopicResponse { topic_id, partitions, ..Default::default() }],
            ..Default::default()
        }
    }
}

/// Returns the leader epoch and the end of the hole at `offset`, as far as it has one epoch. A follower that fetches there
/// gets it in place of records, so that it too can fill it later. Kafka uses that field only for the metadata log.
pub(super) fn hole_at(log: &Log, offset: i64) -> Option<SnapshotId> {
    let hole = log.holes().find(|hole| hole.contains(&offset))?;
    let epoch = log.epochs().epoch_at(offset)?;
    let (_, epoch_end) = log.end_offset_for_epoch(epoch)?;
    Some(SnapshotId { end_offset: hole.end.min(epoch_end), epoch })
}

/// Returns a batch without records that takes a consumer past the lost `offsets` of `log`, when no record follows them
/// yet. The consumer would otherwise never reach the end. Compaction leaves such batches too (`Cleaner.cleanInto`).
pub(crate) fn empty_batch(log: &Log, offsets: Range<i64>) -> Bytes {
    let last_offset_delta = i32::try_from(offsets.end - 1 - offsets.start).unwrap_or(i32::MAX);
    let epoch = log.epochs().epoch_at(offsets.start + i64::from(last_offset_delta)).unwrap_or(-1);
    let mut model = BatchBuilder::new().at(offsets.start, epoch);
    model.push(NO_TIMESTAMP, None, None, &[]);

    let header = BatchHeader::parse(&model.build()).expect("it was just built");
    emptied(&BatchHeader { last_offset_delta, ..header })
}

/// Reads the first local records from `offset` on. The response's log start offset and high watermark bound the range
/// in which `log` has lost nothing.
fn read_between_holes(disk: &dyn Disk, log: &Log, offset: i64) -> Result<PartitionData, ErrorCode> {
    let mut start = offset.clamp(log.local_log_start_offset(), log.log_end_offset());
    for hole in log.holes() {
        if hole.contains(&start) {
            start = hole.end;
        }
    }
    let end = log.holes().map(|hole| hole.start).find(|next| *next > start).unwrap_or(log.log_end_offset());

    let read = log.read(disk, start, MAX_BYTES as usize, end, true).map_err(|_| ErrorCode::KafkaStorageError)?;
    let parts = if read.next_offset <= end { read.parts } else { Vec::new() };
    Ok(PartitionData {
        log_start_offset: start,
        high_watermark: end,
        records: Records::Parts(parts),
        ..Default::default()
    })
}
