//! The checkers' own record of the remote tier (KIP-405): the segments that `__remote_log_metadata` lists, and their
//! objects in the store. With it, the other checkers read a replica's whole log, and not only its local part.

use bytes::Bytes;
use lab_common::{
    id::Uuid,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    batch::{Batch, batches},
    frame::decode_body,
    remote_log_records::{RemoteLogSegmentMetadataRecord, RemoteLogSegmentMetadataUpdateRecord, TopicIdPartitionEntry},
};
use lab_server::replica::{PartitionKey, partition::Partition};
use lab_storage::disk::{DiskResult, MemDisk};

use super::{Exemption, Findings, losses::Losses};

pub(super) const METADATA_TOPIC: &str = "__remote_log_metadata";
/// The extensions of a segment's objects. The last one exists only if the segment has aborted transactions.
const OBJECTS: [&str; 6] = ["log", "index", "timeindex", "snapshot", "leader_epoch_checkpoint", "txnindex"];
/// The values of Kafka's `RemoteLogSegmentState`.
const COPY_FINISHED: i8 = 1;
const DELETE_FINISHED: i8 = 3;

#[derive(Clone, Debug, Default)]
pub(super) struct RemoteTier {
    partitions: SortedMap<PartitionKey, Tier>,
    /// For each partition of the metadata topic, the newest leader epoch and the offset up to which it has been read.
    read_to: SortedMap<PartitionKey, (i32, i64)>,
}

#[derive(Clone, Debug, Default)]
struct Tier {
    /// The segments whose deletion has not finished, ordered by start offset.
    segments: Vec<Segment>,
    /// The copies that were deleted before they finished. Brokers ignore records that repeat them.
    abandoned: SortedSet<Uuid>,
    /// The highest log start offset of any replica. The copies below it may be gone before the others learn that.
    released: i64,
    /// The offset after the last record of any segment that was ever listed.
    listed_end: i64,
    /// The partition of the metadata topic and the offset of the last record about these segments.
    last_record: Option<(PartitionKey, i64)>,
    /// `listed_end` when the metadata topic last lost such a record. Below it, brokers may disagree on the segments.
    unlisted_below: i64,
}

#[derive(Clone, Debug)]
pub(super) struct Segment {
    id: Uuid,
    /// The name of its objects, without the directory and the extension.
    pub(super) name: String,
    pub(super) start_offset: i64,
    pub(super) end_offset: i64,
    pub(super) size: u64,
    state: i8,
    /// Whether its copy was ever recorded as finished.
    is_recorded: bool,
    /// A bit for each of [`OBJECTS`] that it should have.
    expected: u8,
    /// A bit for each of [`OBJECTS`] that is in the store.
    stored: u8,
    /// A bit for each of [`OBJECTS`] that was ever deleted. A put that timed out may store it again afterwards.
    deleted: u8,
    records: Bytes,
}

impl Segment {
    /// Whether a broker may rely on this copy.
    pub(super) fn is_usable(&self) -> bool {
        self.is_recorded && self.stored & self.expected == self.expected
    }

    pub(super) fn batches(&self) -> impl Iterator<Item = Batch> {
        batches(&self.records).flatten()
    }
}

impl RemoteTier {
    /// Reads the newly committed records of a leader of the metadata topic.
    pub(super) fn read_metadata(&mut self, leader: &Partition, disk: &MemDisk, losses: &Losses, found: &mut Findings) {
        let (epoch, read_to) = self.read_to.get(&leader.key).copied().unwrap_or_default();
        // A deposed leader may still commit records, but its shorter log must not make the checker read any twice.
        let mut next = if leader.leader_epoch() < epoch { read_to } else { read_to.min(leader.log.log_end_offset()) };
        let read = (next < leader.high_watermark()).then(|| leader.log.read_batches(disk, next, usize::MAX).ok());
        for batch in read.iter().flatten().flatten().take_while(|it| it.header.base_offset < leader.high_watermark()) {
            next = batch.header.next_offset();
            let (epoch, offset) = (batch.header.partition_leader_epoch, batch.header.base_offset);
            for value in batch.records().flatten().filter_map(|record| record.value) {
                let Some(tier) = self.apply(&value, found).and_then(|key| self.partitions.get_mut(&key)) else {
                    continue;
                };
                tier.last_record = tier.last_record.max(Some((leader.key, offset)));
                if found.waive(Exemption::LostRemoteMetadata, losses.covers(leader.key, epoch, offset)) {
                    tier.unlisted_below = tier.listed_end;
                }
            }
        }
        self.read_to.insert(leader.key, (leader.leader_epoch().max(epoch), next));
    }

    /// Notes that an unclean election has lost the records from offset `from` of the metadata topic's partition `key`.
    pub(super) fn lose_metadata(&mut self, key: PartitionKey, from: i64, found: &mut Findings) {
        if let Some((_, read_to)) = self.read_to.get_mut(&key) {
            *read_to = from.min(*read_to);
        }
        for tier in self.partitions.values_mut() {
            let is_affected = tier.last_record.is_some_and(|(partition, offset)| partition == key && offset >= from);
            if found.waive(Exemption::LostRemoteMetadata, is_affected) {
                tier.unlisted_below = tier.listed_end;
            }
        }
    }

    /// Returns the offset below which the segments of partition `key` may be unlisted, because their metadata was lost.
    pub(super) fn unlisted_below(&self, key: PartitionKey) -> i64 {
        self.partitions.get(&key).map_or(0, |tier| tier.unlisted_below)
    }

    /// Applies a record of the metadata topic, and returns the partition that it is about.
    fn apply(&mut self, value: &Bytes, found: &mut Findings) -> Option<PartitionKey> {
        // A record starts with its frame version, its type and its version.
        let (&[_, kind, _], body) = (value.first_chunk()?, value.slice(value.len().min(3)..));
        let key_of = |of: &TopicIdPartitionEntry| PartitionKey { topic_id: of.id, partition: of.partition };
        match kind {
            0 => {
                let record: RemoteLogSegmentMetadataRecord = decode_body(0, &body).ok()?;
                let key = key_of(&record.remote_log_segment_id.topic_id_partition);
                self.partitions.entry(key).or_default().add(&record);
                Some(key)
            }
            1 => {
                let update: RemoteLogSegmentMetadataUpdateRecord = decode_body(0, &body).ok()?;
                let key = key_of(&update.remote_log_segment_id.topic_id_partition);
                self.partitions.get_mut(&key)?.update(&update, found);
                Some(key)
            }
            _ => None,
        }
    }

    /// Returns the segment that has the object `key`, with its partition and the object's bit.
    fn owner(&mut self, key: &str) -> Option<(PartitionKey, &mut Segment, u8)> {
        let (name, extension) = key.rsplit_once('/')?.1.split_once('.')?;
        let bit = 1 << OBJECTS.iter().position(|known| *known == extension)?;
        self.partitions.iter_mut().find_map(|(partition, tier)| {
            Some((*partition, tier.segments.iter_mut().rfind(|segment| segment.name == name)?, bit))
        })
    }

    /// Returns the partition and the end offset of the segment that has the object `key`.
    pub(super) fn end_of(&mut self, key: &str) -> Option<(PartitionKey, i64)> {
        self.owner(key).map(|(partition, segment, _)| (partition, segment.end_offset))
    }

    pub(super) fn stored(&mut self, key: &str, content: &Bytes) {
        let Some((_, segment, bit)) = self.owner(key) else { return };
        segment.stored |= bit;
        if bit == 1 {
            segment.records = content.clone();
        }
    }

    /// Notes the deletion of an object. Returns its segment as it was, if that was usable until now.
    pub(super) fn deleted(&mut self, key: &str) -> Option<(PartitionKey, Segment)> {
        let (partition, segment, bit) = self.owner(key)?;
        let before = segment.is_usable().then(|| (partition, segment.clone()));
        segment.stored &= !bit;
        segment.deleted |= bit;
        before
    }

    /// Raises the offset below which the copies of `key` may be deleted, and returns its previous value.
    pub(super) fn release(&mut self, key: PartitionKey, offset: i64) -> i64 {
        let released = &mut self.partitions.entry(key).or_default().released;
        std::mem::replace(released, offset.max(*released))
    }

    pub(super) fn released(&self, key: PartitionKey) -> i64 {
        self.partitions.get(&key).map_or(0, |tier| tier.released)
    }

    pub(super) fn segments(&self, key: PartitionKey) -> &[Segment] {
        self.partitions.get(&key).map_or(&[], |tier| &tier.segments)
    }

    /// Returns the first offset that `replica` must be able to serve from either tier.
    pub(super) fn start(&self, replica: &Partition) -> i64 {
        self.released(replica.key).clamp(replica.log.log_start_offset(), replica.log.local_log_start_offset())
    }

    /// Returns the batches from `from` up to the local log that usable copies hold, and that belong to the leader
    /// epochs of `replica`. They have a gap where a copy is missing.
    pub(super) fn remote_batches(&self, replica: &Partition, from: i64) -> Vec<Batch> {
        let (mut next, end) = (from.max(self.start(replica)), replica.log.local_log_start_offset());
        let mut all = Vec::new();
        for segment in self.segments(replica.key) {
            if next >= end || segment.end_offset < next || !segment.is_usable() {
                continue;
            }
            let from = next;
            for batch in segment.batches().filter(|it| it.header.last_offset() >= from && it.header.base_offset < end) {
                if is_of_lineage(replica, &batch) {
                    next = batch.header.next_offset();
                    all.push(batch);
                }
            }
        }
        all
    }

    /// Like `Log::read_batches`, but starts in the remote tier if `from` is there.
    pub(super) fn read(&self, replica: &Partition, disk: &MemDisk, from: i64, max: usize) -> DiskResult<Vec<Batch>> {
        let mut all = self.remote_batches(replica, from);
        all.extend(replica.log.read_batches(disk, from, max)?);
        Ok(all)
    }
}

impl Tier {
    fn add(&mut self, record: &RemoteLogSegmentMetadataRecord) {
        self.listed_end = self.listed_end.max(record.end_offset.saturating_add(1));
        let id = record.remote_log_segment_id.id;
        let segments = &mut self.segments;
        // The producer of these records is not idempotent.
        if self.abandoned.contains(&id) || segments.iter().any(|segment| segment.id == id) {
            return;
        }
        let segment = Segment {
            id,
            name: format!("{:020}-{id}", record.start_offset),
            start_offset: record.start_offset,
            end_offset: record.end_offset,
            size: record.segment_size_in_bytes as u64,
            state: record.remote_log_segment_state,
            is_recorded: false,
            expected: if record.txn_index_empty { 0b1_1111 } else { 0b11_1111 },
            stored: 0,
            deleted: 0,
            records: Bytes::new(),
        };
        segments.insert(segments.partition_point(|other| other.start_offset <= segment.start_offset), segment);
    }

    fn update(&mut self, update: &RemoteLogSegmentMetadataUpdateRecord, found: &mut Findings) {
        let (id, of) = (update.remote_log_segment_id.id, &update.remote_log_segment_id.topic_id_partition);
        let state = update.remote_log_segment_state;
        let Some(segment) = self.segments.iter_mut().find(|it| it.id == id && it.state < state) else { return };
        segment.state = state;
        segment.is_recorded |= state == COPY_FINISHED;
        let describe = |bits: u8| {
            let extension = OBJECTS[bits.trailing_zeros() as usize];
            format!("{}-{}: {}.{extension}", of.name, of.partition, segment.name)
        };
        let missing = segment.expected & !segment.stored;
        // A second unclean election can restore the records of a segment that has been deleted since.
        if state == COPY_FINISHED
            && missing != 0
            && !found.waive(Exemption::LostRemoteMetadata, segment.end_offset < self.unlisted_below)
        {
            found.add("a copy is recorded only after it is stored", format!("{} is missing", describe(missing)));
        }
        let left = segment.stored & !segment.deleted;
        if state == DELETE_FINISHED && left != 0 {
            found
                .add("a deletion is recorded only after each object is deleted", format!("{} is left", describe(left)));
        }
        if state == DELETE_FINISHED && !segment.is_recorded {
            self.abandoned.insert(id);
        }
        self.segments.retain(|segment| segment.state != DELETE_FINISHED);
    }
}

/// Whether `batch` has the leader epoch that the log of `replica` has at its offset.
pub(super) fn is_of_lineage(replica: &Partition, batch: &Batch) -> bool {
    replica.log.epochs().epoch_at(batch.header.last_offset()) == Some(batch.header.partition_leader_epoch)
}
