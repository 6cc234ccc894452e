//! The remote segments of all partitions, as replayed from `__remote_log_metadata` (`RemoteLogMetadataCache`), and the
//! records of that topic (`RemoteLogMetadataSerde`).

use std::collections::VecDeque;

use bytes::Bytes;
use lab_common::{
    hash::murmur2,
    id::{NodeId, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    batch::Record,
    message::Message,
    primitive::{Reader, Writer},
    remote_log_records::{
        RemoteLogSegmentIdEntry, RemoteLogSegmentMetadataRecord, RemoteLogSegmentMetadataUpdateRecord,
        SegmentLeaderEpochEntry, TopicIdPartitionEntry,
    },
};
use lab_runtime::view::RemoteSegmentState::{self, CopyFinished, CopyStarted, DeleteStarted};
use lab_storage::log::Log;

use super::{METADATA_TOPIC, RemoteSegment, Tier};
use crate::{metadata::topic_name, replica::PartitionKey};

const FRAME_VERSION: u32 = 1;
const SEGMENT_RECORD: u32 = 0;
const UPDATE_RECORD: u32 = 1;
const DELETE_SEGMENT_FINISHED: i8 = 3;
/// The record header that carries [`RemoteSegment::metadata_offset`]. Kafka's records have no headers.
pub(crate) const METADATA_OFFSET_HEADER: &str = "metadata.offset";
/// The partition of the topic that has the store's ID.
pub(super) const STORE_PARTITION: i32 = 0;
/// The number of abandoned copies that are remembered for a partition. A store that keeps failing adds one per attempt.
const ABANDONED_MAX: usize = 1024;

#[derive(Clone, Debug, Default)]
pub(crate) struct Catalog {
    /// Each list is in the order of start offsets, and is not empty.
    segments: SortedMap<PartitionKey, Vec<RemoteSegment>>,
    /// For each partition, the offset after the highest finished segment whose deletion was recorded.
    deleted_to: SortedMap<PartitionKey, i64>,
    /// For each partition, the IDs of the latest copies that were deleted before they finished. A former leader may
    /// send their records again, which must not list a finished segment whose objects are gone.
    abandoned: SortedMap<PartitionKey, VecDeque<Uuid>>,
    /// The ID of the cluster's object store, once a broker has recorded one.
    pub store_id: Option<Uuid>,
    /// For each partition of the topic, whether it has been read up to the end that it had at startup.
    pub is_loaded: Vec<bool>,
    /// The partitions whose segments have changed since the replicas were last updated.
    pub changed: SortedSet<PartitionKey>,
}

impl Catalog {
    /// Returns the segments of a partition, or `None` while they are being loaded.
    pub(crate) fn of(&self, key: PartitionKey) -> Option<&[RemoteSegment]> {
        let is_loaded = self.is_loaded[self.stored_in(key)? as usize];
        is_loaded.then(|| self.segments.get(&key).map_or(&[][..], Vec::as_slice))
    }

    /// Returns both tiers of a partition's `log`, or `None` while its segments are being loaded.
    pub(crate) fn tier<'a>(&'a self, key: PartitionKey, log: &'a Log) -> Option<Tier<'a>> {
        Some(Tier { log, segments: self.of(key)?, deleted_to: self.deleted_to.get(&key).copied().unwrap_or(0) })
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &RemoteSegment> {
        self.segments.values().flatten()
    }

    pub(crate) fn is_complete(&self) -> bool {
        !self.is_loaded.is_empty() && !self.is_loaded.contains(&false)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = PartitionKey> {
        self.segments.keys().copied()
    }

    pub(crate) fn get(&self, key: PartitionKey, id: Uuid) -> Option<&RemoteSegment> {
        self.segments.get(&key)?.iter().rfind(|segment| segment.id == id)
    }

    /// Returns the partition of the topic that has the records of `key` (`RemoteLogMetadataTopicPartitioner`).
    pub(crate) fn stored_in(&self, key: PartitionKey) -> Option<i32> {
        let id = u128::from_be_bytes(key.topic_id.0);
        let of_long = |half: u64| (half ^ (half >> 32)) as i32;
        // Java's `Objects.hash`.
        let parts = [of_long(id as u64), of_long((id >> 64) as u64), key.partition];
        let hash = parts.into_iter().fold(1_i32, |hash, part| hash.wrapping_mul(31).wrapping_add(part));
        (murmur2(&hash.to_be_bytes()) & i32::MAX).checked_rem(self.is_loaded.len() as i32)
    }

    /// Applies a record of the topic. Like Kafka, this ignores an invalid change of state, which makes duplicates
    /// harmless. Returns `None` if the record is malformed or of an unknown type.
    pub(crate) fn replay(&mut self, record: &Record) -> Option<()> {
        let mut reader = Reader::new(record.value.as_ref()?);
        match (reader.uvarint().ok()?, reader.uvarint().ok()?, reader.uvarint().ok()?) {
            (FRAME_VERSION, SEGMENT_RECORD, 0) => {
                let header = record.headers.iter().find(|header| header.key == METADATA_OFFSET_HEADER);
                let offset = header.and_then(|it| std::str::from_utf8(it.value.as_ref()?).ok()?.parse().ok());
                let added = RemoteLogSegmentMetadataRecord::decode(0, &mut reader).ok()?;
                self.add(segment_of(added, offset.unwrap_or(-1))?);
            }
            (FRAME_VERSION, UPDATE_RECORD, 0) => {
                self.update(&RemoteLogSegmentMetadataUpdateRecord::decode(0, &mut reader).ok()?);
            }
            _ => return None,
        }
        Some(())
    }

    fn add(&mut self, segment: RemoteSegment) {
        if self.abandoned.get(&segment.partition).is_some_and(|ids| ids.contains(&segment.id)) {
            return;
        }
        self.changed.insert(segment.partition);
        let all = self.segments.entry(segment.partition).or_default();
        let at = all.partition_point(|other| other.start_offset <= segment.start_offset);
        let mut same_start = all[..at].iter().rev().take_while(|other| other.start_offset == segment.start_offset);
        if !same_start.any(|other| other.id == segment.id) {
            all.insert(at, segment);
        }
        let around = &all[at.saturating_sub(1)..all.len().min(at + 2)];
        assert!(around.is_sorted_by_key(|it| it.start_offset), "the segments are in the order of their start offsets");
    }

    fn update(&mut self, update: &RemoteLogSegmentMetadataUpdateRecord) {
        let key = key_of(&update.remote_log_segment_id);
        let id = update.remote_log_segment_id.id;
        if update.remote_log_segment_id == store_entry(id) {
            self.store_id.get_or_insert(id);
            return;
        }
        let Some(all) = self.segments.get_mut(&key) else { return };
        // A copy finishes among the newest segments, and deletions take the oldest.
        let is_copy = update.remote_log_segment_state == CopyFinished as i8;
        let is_it = |segment: &RemoteSegment| segment.id == id;
        let Some(at) = (if is_copy { all.iter().rposition(is_it) } else { all.iter().position(is_it) }) else { return };
        let segment = &mut all[at];
        match (segment.state, update.remote_log_segment_state) {
            (CopyStarted, _) if is_copy => {
                segment.state = CopyFinished;
                segment.checksums = update.custom_metadata.as_deref().and_then(checksums_of);
            }
            (before, state) if state == DeleteStarted as i8 => {
                segment.state = DeleteStarted;
                if before == CopyFinished {
                    let deleted_to = self.deleted_to.entry(key).or_default();
                    *deleted_to = (segment.end_offset + 1).max(*deleted_to);
                } else if before == CopyStarted {
                    let abandoned = self.abandoned.entry(key).or_default();
                    if abandoned.len() == ABANDONED_MAX {
                        abandoned.pop_front();
                    }
                    abandoned.push_back(id);
                }
            }
            (DeleteStarted, DELETE_SEGMENT_FINISHED) => drop(all.remove(at)),
            _ => return,
        }
        if all.is_empty() {
            self.segments.remove(&key);
        }
        self.changed.insert(key);
    }
}

/// Returns the record that gives `segment` the `state`, or that ends its deletion if `state` is `None`.
pub(crate) fn record(segment: &RemoteSegment, state: Option<RemoteSegmentState>, by: NodeId, now_ms: i64) -> Bytes {
    let PartitionKey { topic_id, partition } = segment.partition;
    let topic_id_partition = TopicIdPartitionEntry { name: segment.topic.clone(), id: topic_id, partition };
    let remote_log_segment_id = RemoteLogSegmentIdEntry { topic_id_partition, id: segment.id };
    if state == Some(CopyStarted) {
        let epoch = |&(leader_epoch, offset)| SegmentLeaderEpochEntry { leader_epoch, offset };
        let added = RemoteLogSegmentMetadataRecord {
            remote_log_segment_id,
            start_offset: segment.start_offset,
            end_offset: segment.end_offset,
            broker_id: by.0,
            max_timestamp_ms: segment.max_timestamp,
            event_timestamp_ms: now_ms,
            segment_leader_epochs: segment.epochs.iter().map(epoch).collect(),
            segment_size_in_bytes: segment.size as i32,
            custom_metadata: None,
            remote_log_segment_state: CopyStarted as i8,
            txn_index_empty: !segment.has_aborted,
        };
        framed(SEGMENT_RECORD, &added)
    } else {
        let update = RemoteLogSegmentMetadataUpdateRecord {
            remote_log_segment_id,
            broker_id: by.0,
            event_timestamp_ms: now_ms,
            custom_metadata: segment.checksums.map(|all| all.into_iter().flat_map(u32::to_be_bytes).collect()),
            remote_log_segment_state: state.map_or(DELETE_SEGMENT_FINISHED, |state| state as i8),
        };
        framed(UPDATE_RECORD, &update)
    }
}

/// Returns the record that gives the store the `id`. Kafka has no such record, so it takes the form of an update of a
/// segment that does not exist, which Kafka's tools can print and older brokers ignore.
pub(super) fn store_record(id: Uuid, by: NodeId, now_ms: i64) -> Bytes {
    let update = RemoteLogSegmentMetadataUpdateRecord {
        remote_log_segment_id: store_entry(id),
        broker_id: by.0,
        event_timestamp_ms: now_ms,
        custom_metadata: None,
        remote_log_segment_state: DELETE_SEGMENT_FINISHED,
    };
    framed(UPDATE_RECORD, &update)
}

fn store_entry(id: Uuid) -> RemoteLogSegmentIdEntry {
    let topic_id_partition =
        TopicIdPartitionEntry { name: METADATA_TOPIC.into(), id: Uuid::ZERO, partition: STORE_PARTITION };
    RemoteLogSegmentIdEntry { topic_id_partition, id }
}

fn framed(record_type: u32, record: &impl Message) -> Bytes {
    let mut writer = Writer::new();
    [FRAME_VERSION, record_type, 0].into_iter().for_each(|number| writer.uvarint(number));
    record.encode(0, &mut writer).expect("the records have only one version");
    writer.into_bytes()
}

fn key_of(id: &RemoteLogSegmentIdEntry) -> PartitionKey {
    PartitionKey { topic_id: id.topic_id_partition.id, partition: id.topic_id_partition.partition }
}

/// Validates the record of a new segment, which any client with access to the topic could have written.
fn segment_of(added: RemoteLogSegmentMetadataRecord, metadata_offset: i64) -> Option<RemoteSegment> {
    let epochs: Vec<(i32, i64)> = added.segment_leader_epochs.iter().map(|it| (it.leader_epoch, it.offset)).collect();
    let is_valid = added.remote_log_segment_state == CopyStarted as i8
        && topic_name::invalid(&added.remote_log_segment_id.topic_id_partition.name).is_none()
        && (0..=epochs.first()?.1).contains(&added.start_offset)
        && (epochs.last()?.1..i64::MAX).contains(&added.end_offset)
        && epochs.is_sorted_by(|a, b| a.0 < b.0 && a.1 <= b.1);
    is_valid.then_some(RemoteSegment {
        id: added.remote_log_segment_id.id,
        partition: key_of(&added.remote_log_segment_id),
        topic: added.remote_log_segment_id.topic_id_partition.name,
        start_offset: added.start_offset,
        end_offset: added.end_offset,
        epochs,
        size: u32::try_from(added.segment_size_in_bytes).ok()?,
        max_timestamp: added.max_timestamp_ms,
        state: CopyStarted,
        has_aborted: !added.txn_index_empty,
        checksums: None,
        metadata_offset,
    })
}

fn checksums_of(custom_metadata: &[u8]) -> Option<[u32; 5]> {
    let bytes: &[u8; 20] = custom_metadata.try_into().ok()?;
    Some(std::array::from_fn(|i| u32::from_be_bytes(std::array::from_fn(|j| bytes[4 * i + j]))))
}
