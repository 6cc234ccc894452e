//! Tests of remote reads against a store whose objects are damaged, and of the records of the metadata topic.

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_common::id::{NodeId, Uuid};
use lab_protocol::wire::batch::{BatchBuilder, EndMarker, Record};
use lab_runtime::{
    remote::{RemoteError, RemoteRequest},
    seam::{Ctx, Now, Outbox, Output, Part},
    view::RemoteSegmentState::{CopyFinished, CopyStarted, DeleteStarted},
};
use lab_storage::{
    disk::{Disk, MemDisk},
    log::{Log, LogConfig, Tiering, remote_index::checksum},
};

use super::{
    RemoteSegment, Tier,
    cache::{Access, ObjectCache, Stop},
    catalog::{Catalog, record},
    read::{Demand, Reader, RemoteRecords},
};
use crate::replica::PartitionKey;

const KEY: PartitionKey = PartitionKey { topic_id: Uuid([7; 16]), partition: 3 };

/// A log whose closed segments are only in `objects`.
struct Offloaded {
    disk: MemDisk,
    log: Log,
    segments: Vec<RemoteSegment>,
    objects: BTreeMap<String, Bytes>,
}

impl Offloaded {
    /// Writes three segments of four batches. A transaction covers offsets 0 to 8, and is aborted at 9.
    fn new(value_bytes: usize) -> Self {
        let tiering = Tiering {
            local_retention_ms: 0,
            local_retention_bytes: -1,
            is_copy_disabled: false,
            copy_lag_ms: 0,
            copy_lag_bytes: -1,
        };
        let config = LogConfig { index_interval_bytes: 100, tiering: Some(tiering), ..LogConfig::default() };
        let mut disk = MemDisk::new();
        let mut log = Log::open(&mut disk, "t-3", config, false).unwrap().0;
        for offset in 0..12 {
            let mut batch = BatchBuilder::new();
            if offset < 9 {
                batch = batch.producer(5, 0, offset as i32).transactional();
            }
            batch.push(offset * 10, None, Some(&vec![offset as u8; value_bytes]), &[]);
            if offset == 9 {
                batch =
                    EndMarker { producer_id: 5, producer_epoch: 0, committed: false, coordinator_epoch: 0 }.batch(90);
            }
            log.append_as_follower(&mut disk, &batch.at(offset, (offset / 6) as i32).build()).unwrap();
            if offset % 4 == 3 {
                log.roll(&mut disk).unwrap();
            }
        }
        let mut it = Self { disk, log, segments: Vec::new(), objects: BTreeMap::new() };
        while it.copy_next().is_some() {}
        assert_eq!(it.log.delete_old_segments(&mut it.disk, 12, 1000), Ok(0), "the log has not been flushed");
        it.log.flushed(&it.log.flush());
        assert_eq!(it.log.delete_old_segments(&mut it.disk, 12, 1000), Ok(3));
        it
    }

    fn copy_next(&mut self) -> Option<()> {
        let closed = self.log.segment_to_copy(&self.disk, 12, 1000)?;
        let data = self.log.segment_data(&mut self.disk, &closed).unwrap()?;
        let Part::File(slice) = data.log else { panic!("a segment is sent from its file") };
        let indexes =
            [data.offset_index, data.time_index, data.transaction_index, data.producer_snapshot, data.leader_epochs];
        let segment = RemoteSegment {
            id: Uuid([closed.start_offset as u8 + 1; 16]),
            partition: KEY,
            topic: "t".into(),
            start_offset: closed.start_offset,
            end_offset: closed.end_offset,
            epochs: closed.epochs,
            size: closed.size,
            max_timestamp: closed.max_timestamp,
            state: CopyFinished,
            has_aborted: closed.has_aborted,
            checksums: Some(indexes.each_ref().map(|bytes| checksum(bytes))),
            metadata_offset: -1,
        };
        let records = self.disk.read_at(slice.file, 0, slice.len as usize).unwrap();
        for object in segment.objects() {
            self.objects
                .insert(segment.key(object.extension()), indexes.get(object as usize).unwrap_or(&records).clone());
        }
        self.log.set_highest_remote_offset(&mut self.disk, segment.end_offset).unwrap();
        self.segments.push(segment);
        Some(())
    }

    /// Repeats `read` with an empty cache until it has a result.
    fn read<T>(&mut self, read: impl Fn(&mut Reader, &MemDisk) -> Result<T, Stop>) -> Result<T, Stop> {
        let (mut cache, mut out) = (ObjectCache::default(), Outbox::new(NodeId(1), 0, false));
        cache.max_loading = 1;
        loop {
            let (tier, mut access) = (Tier { log: &self.log, segments: &self.segments }, Access::default());
            match read(&mut Reader { tier, cache: &cache, access: &mut access }, &self.disk) {
                Err(Stop::Pending) => {
                    cache.load(&mut Ctx { now: Now::default(), disk: &mut self.disk, out: &mut out }, &access)
                }
                result => return result,
            };
            let Some(Output::Remote { token, request: RemoteRequest::Get { key, position, len } }) = out.drain().next()
            else {
                panic!("a pending read asks for an object")
            };
            let range = |bytes: &Bytes| {
                bytes.slice(bytes.len().min(position as usize)..bytes.len().min(position as usize + len as usize))
            };
            cache.complete(Now::default().mono, token, self.objects.get(&key).map(range).ok_or(RemoteError::NotFound));
        }
    }

    fn records(&mut self, offset: i64) -> Result<RemoteRecords, Stop> {
        let demand = Demand { offsets: offset..12, max_bytes: 3 << 20, min_one: true, read_committed: true };
        self.read(|reader, disk| reader.records(disk, &demand))
    }
}

fn offsets(records: &RemoteRecords) -> Vec<i64> {
    records.batches.iter().map(|batch| batch.header.base_offset).collect()
}

#[test]
fn reads_span_blocks_and_find_the_abort_marker_of_a_later_segment() {
    let mut it = Offloaded::new(400_000);
    let read = it.records(1).unwrap();
    assert_eq!((offsets(&read), read.aborted.len()), (vec![1, 2, 3], 1));
    assert!(it.records(10).unwrap().aborted.is_empty());
    for (timestamp, offset) in [(0, Some(0)), (31, Some(4)), (70, Some(7)), (101, Some(11)), (111, None)] {
        assert_eq!(
            it.read(|reader, _| reader.offset_for_timestamp(timestamp)).unwrap().map(|found| found.offset),
            offset
        );
    }
}

#[test]
fn a_damaged_object_gives_an_error_or_the_right_records() {
    let mut it = Offloaded::new(10);
    let expected = [1, 6, 9].map(|offset| it.records(offset).unwrap());
    let mut errors = 0;
    for (key, bytes) in it.objects.clone() {
        let flipped = |at: usize| Bytes::from_iter(bytes.iter().enumerate().map(|(i, byte)| byte ^ u8::from(i == at)));
        let damaged = (0..bytes.len()).map(flipped).chain([bytes.slice(..bytes.len() / 2)]).map(Some).chain([None]);
        for object in damaged {
            it.objects.remove(&key);
            it.objects.extend(object.map(|object| (key.clone(), object)));
            for (offset, expected) in [1, 6, 9].into_iter().zip(&expected) {
                match it.records(offset) {
                    Ok(read) => {
                        assert!(
                            !read.batches.is_empty() && expected.batches.starts_with(&read.batches),
                            "{key} at {offset}"
                        );
                        assert_eq!(read.aborted, expected.aborted, "{key} at {offset}");
                    }
                    Err(stop) => errors += usize::from(matches!(stop, Stop::Failed | Stop::Corrupt(_))),
                }
            }
        }
        it.objects.insert(key, bytes);
    }
    assert!(errors > 500, "{errors}");
}

#[test]
fn only_the_part_of_a_segment_before_its_divergence_is_read() {
    let mut it = Offloaded::new(10);
    // A former leader copied offsets 4 to 7, all in epoch 0. In this log, epoch 1 starts at 6.
    it.segments[1].epochs = vec![(0, 4)];
    let demand = Demand { offsets: 4..12, max_bytes: 1 << 20, min_one: true, read_committed: false };
    assert_eq!(offsets(&it.read(|reader, disk| reader.records(disk, &demand)).unwrap()), [4, 5]);
    assert_eq!(it.records(6).err(), Some(Stop::OutOfRange));
}

#[test]
fn the_catalog_ignores_repeated_and_invalid_changes() {
    let segment = Offloaded::new(10).segments.remove(1);
    let mut catalog = Catalog::default();
    let mut replay = |state| {
        let value = Some(record(&segment, state, NodeId(1), 0));
        catalog.replay(&Record { offset: 0, timestamp: 0, key: None, value, headers: Vec::new() }).unwrap();
        catalog.get(KEY, segment.id).cloned()
    };
    assert_eq!(replay(Some(CopyFinished)), None);
    assert_eq!(replay(Some(CopyStarted)).unwrap().state, CopyStarted);
    for state in [Some(CopyFinished), Some(CopyStarted), None] {
        assert_eq!(replay(state).as_ref(), Some(&segment));
    }
    for state in [DeleteStarted, CopyFinished] {
        assert_eq!(replay(Some(state)).unwrap().state, DeleteStarted);
    }
    assert_eq!(replay(None), None);
}

/// Tests records that Apache Kafka 4.4.0 wrote to a topic of three partitions.
#[test]
fn records_and_their_partitions_are_kafkas() {
    let written = [
        (
            0,
            0x1a2_c481_34ed,
            "0100000673697a65649da763da60d74f63aa7a1f4728c53ddb0000000000723ac59fdc834c919ad5f0873fba89820000000000000000000000000000000005000000010000019b76daa800000001a2c48134ed0200000000000000000000000000000000b6000001000101",
        ),
        (
            1,
            0x1a2_c481_4102,
            "010000086c616767696e67729d26589ffc48d3b156a90ea301cd7d000000000086b04cd9c54749a2a4db3eda4358115a0000000000000000000000000000000005000000010000019b76daa800000001a2c48141020200000000000000000000000000000000b6000001000101",
        ),
        (
            2,
            0x1a2_c481_2af2,
            "010000046f6c649945c96f633d49d887993fd9f31c31e000000000004db6600b292a46a6bc1e3c4ca758d80e0000000000000000000000000000000005000000010000019b76daa864000001a2c4812af20200000000000000000000000000000000b6000001000101",
        ),
    ];
    for (partition, now_ms, hex) in written {
        let value: Bytes =
            (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect();
        let mut catalog = Catalog::default();
        catalog.is_loaded = vec![true; 3];
        catalog
            .replay(&Record { offset: 0, timestamp: 0, key: None, value: Some(value.clone()), headers: Vec::new() })
            .unwrap();
        let key = catalog.keys().next().unwrap();
        assert_eq!(catalog.stored_in(key), Some(partition));
        assert_eq!(record(&catalog.of(key).unwrap()[0], Some(CopyStarted), NodeId(1), now_ms), value);
    }
}
