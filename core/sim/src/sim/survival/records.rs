//! The records that are on any disk of a cluster, and those that its leaders serve. The disks are read without the
//! log's own code.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use lab_common::{
    hash::Fold,
    id::{NodeId, TopicPartition},
};
use lab_protocol::wire::batch::Batch;
use lab_server::replica::partition::Partition;
use lab_storage::disk::MemDisk;

use super::is_checked;
use crate::{program::Process, sim::World};

/// Bounds the search for readable offsets, because a damaged header can raise the end of a log by billions.
const MAX_FAILED_READS: usize = 10_000;

/// A record's offset, and a hash of its timestamp, key and value.
pub(in crate::sim) type Record = (i64, u64);

/// Records by their partition.
pub(in crate::sim) type Records = BTreeMap<TopicPartition, BTreeSet<Record>>;

/// Returns the intact records in every segment file of every node, wherever that is, and in remote storage.
pub(super) fn stored(world: &World) -> BTreeSet<Record> {
    let files = world.nodes.iter().flat_map(|node| node.disk.image());
    let segments = files.filter(|(path, _)| path.ends_with(".log") && !path.starts_with("__cluster_metadata"));
    let segments: BTreeSet<Bytes> = segments.map(|(_, bytes)| bytes).collect();
    segments.iter().chain(world.remote.objects().values()).flat_map(intact).collect()
}

/// Returns the records that any in-sync replica of a checked partition serves.
pub(super) fn committed(world: &World) -> Records {
    let partitions = world.view().headline().into_iter().map(|it| it.partition);
    let mut committed = Records::new();
    for partition in partitions.filter(|it| is_checked(&it.name.topic)) {
        let records = partition.isr.iter().flat_map(|id| served(world, &partition.name, *id)).collect();
        committed.insert(partition.name, records);
    }
    committed
}

/// Returns those [`committed`] records that retention or compaction has removed from another in-sync replica.
pub(in crate::sim) fn partly_removed(world: &World) -> Records {
    let mut removed = committed(world);
    for partition in world.view().headline().into_iter().map(|it| it.partition) {
        let Some(records) = removed.get_mut(&partition.name) else { continue };
        let all = std::mem::take(records);
        for &id in &partition.isr {
            let Some((replica, _)) = replica(world, &partition.name, id) else { continue };
            let is_removed = |(offset, _): &&Record| {
                *offset < replica.log.log_start_offset()
                    || world.checks.as_ref().is_some_and(|checks| checks.is_superseded(replica.key, *offset))
            };
            records.extend(all.difference(&served(world, &partition.name, id)).filter(is_removed));
        }
    }
    removed
}

/// Returns the online replica of partition `name` on broker `id`, and its disk.
pub(super) fn replica<'a>(world: &'a World, name: &TopicPartition, id: NodeId) -> Option<(&'a Partition, &'a MemDisk)> {
    let node = world.nodes.iter().find(|node| node.id == id)?;
    let Some(Process::Broker(broker)) = &node.process else { return None };
    let replica = broker.replicas().partitions().find(|it| it.offline.is_none() && it.name == *name)?;
    Some((replica, &node.disk))
}

/// Returns the committed records of partition `name` that broker `id` can read. Those in remote storage count as
/// readable if they have its leader epochs.
pub(super) fn served(world: &World, name: &TopicPartition, id: NodeId) -> BTreeSet<Record> {
    let mut records = BTreeSet::new();
    let Some((replica, disk)) = replica(world, name, id) else { return records };
    let log = &replica.log;

    let mut offset = log.local_log_start_offset();
    let prefix = format!("{name}-{}", replica.key.topic_id);
    let remote = world.remote.objects().iter().filter(|(key, _)| key.contains(&prefix));
    let in_lineage = |batch: &Batch| {
        let last = batch.header.last_offset();
        last < offset && log.epochs().epoch_at(last) == Some(batch.header.partition_leader_epoch)
    };
    for batch in remote.flat_map(|(_, bytes)| intact_batches(bytes)).filter(in_lineage) {
        records.extend(of_batch(&batch));
    }

    // One batch at a time, so that every entry of the offset index is used. A consumer can seek past a damaged one.
    let mut failures = 0;
    while offset < replica.high_watermark() && failures < MAX_FAILED_READS {
        let batches = log.read_batches(disk, offset, 1).unwrap_or_default();
        let Some(batch) = batches.first().filter(|it| it.check_crc().is_ok() && it.header.next_offset() > offset)
        else {
            failures += 1;
            offset += 1;
            continue;
        };
        // The cleaner removes an aborted record whatever its age.
        if !(log.config().compacted && batch.header.is_transactional()) {
            records.extend(of_batch(batch));
        }
        offset = batch.header.next_offset();
    }

    records.retain(|(offset, _)| (log.log_start_offset()..replica.high_watermark()).contains(offset));
    records
}

fn intact(file: &Bytes) -> Vec<Record> {
    intact_batches(file).iter().flat_map(of_batch).collect()
}

/// Returns the batches with a right checksum at any position of `file`, also behind a damaged one.
fn intact_batches(file: &Bytes) -> Vec<Batch> {
    let mut batches = Vec::new();
    let mut position = 0;
    while position < file.len() {
        let batch = Batch::parse(&file.slice(position..)).ok().filter(|batch| batch.check_crc().is_ok());
        position += batch.as_ref().map_or(1, |batch| batch.bytes.len());
        batches.extend(batch);
    }
    batches
}

/// Returns the records of `batch`, without markers and tombstones, which expire.
pub(super) fn of_batch(batch: &Batch) -> Vec<Record> {
    let mut records = Vec::new();
    for record in batch.records().map_while(Result::ok).filter(|_| !batch.header.is_control()) {
        let Some(value) = &record.value else { continue };
        let mut hash = Fold::default();
        hash.word(record.timestamp.cast_unsigned());
        hash.bytes(record.key.as_deref().unwrap_or_default());
        hash.bytes(value);
        records.push((record.offset, hash.finish()));
    }
    records
}
