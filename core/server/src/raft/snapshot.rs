//! Snapshots of the metadata log (KIP-630): writing checkpoint files, serving them in chunks, and installing them.
//!
//! A checkpoint is a small log: a header control batch, the records, and a footer control batch. Its name gives its
//! position in the metadata log: `<end offset, 20 digits>-<epoch, 10 digits>.checkpoint`.

use bytes::{Bytes, BytesMut};
use lab_common::id::NodeId;
use lab_protocol::wire::{
    batch::{BatchBuilder, ControlType, batches},
    control_records::{SnapshotFooterRecord, SnapshotHeaderRecord},
    error::ErrorCode,
    fetch_snapshot::{
        FetchSnapshotRequest, FetchSnapshotResponse, LeaderIdAndEpoch, NodeEndpoint, ResponsePartitionSnapshot,
        ResponseTopicSnapshot, SnapshotId, TopicSnapshot,
    },
    message::Message,
    records::Records,
};
use lab_runtime::{
    machine::{Ctx, Part},
    reply::Reply,
};
use lab_storage::disk::{Disk, DiskResult};

use super::{
    Raft, RaftEvent, VoterNode,
    respond::TOPIC,
    voters::{ControlRecord, dynamic_quorum_records},
};

/// The size at which a record batch in a metadata snapshot (`.checkpoint`) file is closed and the next batch is
/// started.
const BATCH_BYTES: usize = 1 << 20;

/// Identifies a snapshot: it covers the log below `end_offset`, whose last record is from `epoch`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SnapshotKey {
    pub end_offset: i64,
    pub epoch: i32,
}

impl SnapshotKey {
    /// Identifies the bootstrap checkpoint, the snapshot that is written when a node's storage is formatted. That
    /// snapshot is never sent to other replicas.
    pub const BOOTSTRAP: Self = Self { end_offset: 0, epoch: 0 };

    pub(crate) fn file_name(self) -> String {
        format!("{:020}-{:010}.checkpoint", self.end_offset, self.epoch)
    }

    fn parse(name: &str) -> Option<Self> {
        let (end_offset, epoch) = name.strip_suffix(".checkpoint")?.split_once('-')?;
        Some(Self { end_offset: end_offset.parse().ok()?, epoch: epoch.parse().ok()? })
    }
}

/// A metadata snapshot that has been read into memory. It replaces the log below `end_offset`, and `epoch` is the
/// leader epoch of the last record that it covers.
#[derive(Clone, Debug, PartialEq)]
pub struct Snapshot {
    pub end_offset: i64,
    pub epoch: i32,
    /// The snapshot's contents, each an encoded `MetadataRecord`.
    pub records: Vec<Bytes>,
}

/// Encodes `records` as the contents of a metadata snapshot (`.checkpoint`) file. `epoch` and `timestamp` are the
/// leader epoch and the append time, in Unix milliseconds, of the last log record that the snapshot covers.
pub fn encode(epoch: i32, timestamp: i64, records: &[Bytes]) -> Bytes {
    encode_with_voters(epoch, timestamp, &[], records)
}

/// Like [`encode`]. Unless `voters` is empty, the header is followed by `kraft.version` 1 and that voter set (KIP-853).
pub(crate) fn encode_with_voters(epoch: i32, timestamp: i64, voters: &[VoterNode], records: &[Bytes]) -> Bytes {
    let mut file = BytesMut::new();
    let mut offset = 0;
    let control = |file: &mut BytesMut, offset: &mut i64, records: &[ControlRecord]| {
        let mut batch = BatchBuilder::new().control().at(*offset, epoch);
        for (kind, value) in records {
            batch.push(timestamp, Some(&kind.key()), Some(value), &[]);
            *offset += 1;
        }
        file.extend_from_slice(&batch.build());
    };
    let header = SnapshotHeaderRecord { version: 0, last_contained_log_timestamp: timestamp };
    let header = header.to_bytes(0).expect("a snapshot header fits its schema");
    let mut first = vec![(ControlType::SnapshotHeader, header)];
    if !voters.is_empty() {
        first.extend(dynamic_quorum_records(voters));
    }
    control(&mut file, &mut offset, &first);
    let mut batch = BatchBuilder::new().at(offset, epoch);
    for record in records {
        batch.push(timestamp, None, Some(record), &[]);
        offset += 1;
        if batch.size() >= BATCH_BYTES {
            let full = std::mem::replace(&mut batch, BatchBuilder::new().at(offset, epoch));
            file.extend_from_slice(&full.build());
        }
    }
    if !batch.is_empty() {
        file.extend_from_slice(&batch.build());
    }
    let footer = SnapshotFooterRecord { version: 0 }.to_bytes(0).expect("a snapshot footer fits its schema");
    control(&mut file, &mut offset, &[(ControlType::SnapshotFooter, footer)]);
    file.freeze()
}

/// Decodes the records of a checkpoint file.
///
/// # Errors
/// Returns a message if a batch is corrupt, or the header or footer is missing.
pub fn decode(file: &Bytes) -> Result<Vec<Bytes>, String> {
    let mut records = Vec::new();
    let mut seen: Vec<ControlType> = Vec::new();
    for batch in batches(file) {
        let batch = batch.map_err(|error| error.to_string())?;
        batch.check_crc().map_err(|error| error.to_string())?;
        for record in batch.records() {
            let record = record.map_err(|error| error.to_string())?;
            if batch.header.is_control() {
                seen.extend(record.key.as_deref().and_then(ControlType::from_key));
            } else {
                records.push(record.value.unwrap_or_default());
            }
        }
    }
    if seen.first() != Some(&ControlType::SnapshotHeader) {
        return Err("it has no header".into());
    }
    if seen.last() != Some(&ControlType::SnapshotFooter) {
        return Err("it has no footer: it was not finished".into());
    }
    Ok(records)
}

/// Returns the ids of the metadata snapshots in `dir`, oldest first. The bootstrap checkpoint is not included.
pub(super) fn list(disk: &dyn Disk, dir: &str) -> DiskResult<Vec<SnapshotKey>> {
    let mut keys: Vec<_> = disk.list(dir)?.iter().filter_map(|name| SnapshotKey::parse(name)).collect();
    keys.retain(|key| *key != SnapshotKey::BOOTSTRAP);
    keys.sort_unstable();
    Ok(keys)
}

impl Raft {
    pub(super) fn write_snapshot(&mut self, ctx: &mut Ctx<'_>, end_offset: i64, epoch: i32, records: &[Bytes]) {
        assert!(end_offset <= self.delivered, "a snapshot holds committed records only");
        let key = SnapshotKey { end_offset, epoch };
        let latest = self.log.latest_snapshot();
        if self.log.is_writing_snapshot() || latest.is_some_and(|latest| latest.end_offset >= end_offset) {
            return;
        }
        // Skip the snapshot while batches exist only in memory, because the log on disk must reach the snapshot's end
        // offset.
        if self.log.has_backlog() {
            return;
        }
        let set = self.voters.before(end_offset);
        let voters = if set.is_dynamic() { &set.voters[..] } else { &[] };
        let file = encode_with_voters(epoch, self.delivered_timestamp, voters, records);
        // A failed write only delays freeing space: the log is intact, and the next snapshot retries.
        let _ = self.log.write_snapshot(ctx.disk, ctx.out, key, &file, None);
    }

    /// Validates the snapshot `file` downloaded from the leader `from`, and starts writing it to disk. The snapshot
    /// replaces the log once it is durable. If it is corrupt or cannot be written, the next request to the leader is
    /// delayed.
    pub(super) fn install_snapshot(&mut self, ctx: &mut Ctx<'_>, from: NodeId, key: SnapshotKey, file: &[u8]) {
        let file = Bytes::copy_from_slice(file);
        let taken = decode(&file).is_ok_and(|records| {
            self.log.write_snapshot(ctx.disk, ctx.out, key, &file, Some((file.clone(), records))).is_ok()
        });
        if !taken {
            self.back_off(from);
        }
    }

    /// Completes each metadata snapshot whose file has become durable. A snapshot from the leader replaces the local
    /// log. After a local snapshot, the log that it covers is deleted.
    pub(super) fn drive_snapshots(&mut self, ctx: &mut Ctx<'_>) {
        for (key, install) in self.log.take_written() {
            let SnapshotKey { end_offset, epoch } = key;
            match install {
                Some((file, records)) if self.high_watermark.is_none_or(|known| end_offset >= known) => {
                    if self.log.restart_at(ctx.disk, key).is_err() {
                        continue;
                    }
                    self.delivered = end_offset;
                    self.events.push(RaftEvent::Snapshot { end_offset, epoch, records });
                    self.raise_high_watermark(ctx, end_offset);
                    let before = self.voters.latest().clone();
                    self.voters.restart_at(end_offset, batches(&file).map_while(Result::ok));
                    if *self.voters.latest() != before {
                        self.voters_changed(ctx);
                    }
                }
                Some(_) => {}
                None => {
                    self.log.delete_before_snapshot(ctx.disk, key, ctx.now.wall_ms);
                    self.voters.trim_before(end_offset);
                }
            }
        }
    }

    /// Handles FetchSnapshot: responds with the requested byte range of a snapshot file
    /// (`KafkaRaftClient.handleFetchSnapshotRequest`).
    pub(super) fn handle_fetch_snapshot(&mut self, ctx: &mut Ctx<'_>, to: &Reply, request: &FetchSnapshotRequest) {
        let partition = match request.topics.as_slice() {
            [TopicSnapshot { name, partitions }] if name == TOPIC => partitions.first().filter(|p| p.partition == 0),
            _ => None,
        };
        let mut response = FetchSnapshotResponse::default();
        match partition {
            _ if !self.is_cluster(request.cluster_id.as_ref()) => {
                response.error_code = ErrorCode::InconsistentClusterId.code();
            }
            None => response.error_code = ErrorCode::UnknownTopicOrPartition.code(),
            Some(partition) => {
                self.identify(ctx, to.conn, request.replica_id);
                let id = &partition.snapshot_id;
                let key = SnapshotKey { end_offset: id.end_offset, epoch: id.epoch };
                let chunk = self.check_leader(partition.current_leader_epoch).and_then(|()| {
                    let replica = super::ReplicaKey {
                        id: NodeId(request.replica_id),
                        directory_id: partition.replica_directory_id,
                    };
                    self.note_fetch(ctx, replica, None);
                    self.log.snapshot_chunk(ctx.disk, key, partition.position, request.max_bytes)
                });
                let (error, size, records) = match chunk {
                    Ok((size, slice)) => (ErrorCode::None, size, Records::Parts(vec![Part::File(slice)])),
                    Err(error) => (error, 0, Records::Bytes(Bytes::new())),
                };
                let partition = ResponsePartitionSnapshot {
                    index: 0,
                    error_code: error.code(),
                    snapshot_id: SnapshotId { end_offset: key.end_offset, epoch: key.epoch },
                    current_leader: LeaderIdAndEpoch {
                        leader_id: self.leader_id_or_none(),
                        leader_epoch: self.election.epoch,
                    },
                    size,
                    position: partition.position,
                    unaligned_records: records,
                };
                response.topics = vec![ResponseTopicSnapshot { name: TOPIC.into(), partitions: vec![partition] }];
                let leader = self.leader().into_iter();
                response.node_endpoints =
                    leader.map(|(id, at)| NodeEndpoint { node_id: id.0, host: at.host, port: at.port }).collect();
            }
        }
        self.respond::<FetchSnapshotRequest>(ctx, to, &response);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checkpoint_round_trips_and_a_cut_one_is_rejected() {
        let records: Vec<Bytes> = (0..3000u32).map(|i| Bytes::from(vec![i as u8; 700])).collect();
        let file = encode(4, 1_700_000_000_000, &records);
        assert_eq!(decode(&file), Ok(records));
        assert!(decode(&file.slice(..file.len() - 1)).is_err());
        let mut torn = file.to_vec();
        torn[100] ^= 1;
        assert!(decode(&torn.into()).is_err());
        assert_eq!(decode(&encode(1, 0, &[])), Ok(vec![]));
        let key = SnapshotKey { end_offset: 42, epoch: 3 };
        assert_eq!(key.file_name(), "00000000000000000042-0000000003.checkpoint");
        assert_eq!(SnapshotKey::parse(&key.file_name()), Some(key));
    }
}
