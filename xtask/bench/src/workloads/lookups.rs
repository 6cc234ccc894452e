//! Workloads that look up offsets and metadata.

use anyhow::{Result, ensure};
use lab_protocol::wire::{
    list_offsets::{LATEST, ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
    metadata::{MetadataRequest, MetadataRequestTopic},
};

use super::{
    connection::{Connection, Frame, check},
    meter::{self, Round},
    produce, records,
    target::{Target, Topic},
};

pub(super) fn timestamps(target: &Target, entries: i64) -> Result<Round<'_>> {
    // Each batch gets an index entry, so a small log has the index of a large one.
    let topic = target.create_topic(20, &[("index.interval.bytes", "1")])?;
    let first_ms = records::now_ms() - entries;
    let batches: Vec<_> = (0..entries).map(|offset| records::small(first_ms + offset)).collect();
    produce::fill(target, &topic, &batches, batches.len())?;

    let mut rng = fastrand::Rng::with_seed(1);
    let offsets: Vec<i64> = (0..1000).map(|_| rng.i64(0..entries)).collect();
    let frames: Vec<_> = offsets.iter().map(|offset| frame(&topic, 0..topic.partitions, first_ms + offset)).collect();
    let mut connection = target.connect()?;

    Ok(meter::round(target, move || {
        let mut expected = offsets.iter();
        connection.pipeline(&frames, frames.len(), |connection| {
            let expected = expected.next();
            ensure!(receive(connection)?.first() == expected, "ListOffsets returned a wrong offset");
            Ok(())
        })
    }))
}

pub(super) fn metadata(target: &Target, partitions: i32) -> Result<Round<'_>> {
    /// The encoded size of a partition with one replica.
    const PARTITION_BYTES: usize = 26;
    let topic = MetadataRequestTopic { name: Some(target.kept_topic(partitions)?.name), ..Default::default() };
    let frames = [Frame::of(&MetadataRequest { topics: Some(vec![topic]), ..Default::default() })];
    let mut connection = target.connect()?;

    Ok(meter::round(target, move || {
        connection.pipeline(&frames, 200, |connection| connection.discard(partitions as usize * PARTITION_BYTES))
    }))
}

/// Returns the high watermarks of `partitions`, in ascending order of the partitions.
pub(super) fn end_offsets(
    connection: &mut Connection,
    topic: &Topic,
    partitions: impl IntoIterator<Item = i32>,
) -> Result<Vec<i64>> {
    connection.send(&frame(topic, partitions, LATEST))?;
    receive(connection)
}

fn frame(topic: &Topic, partitions: impl IntoIterator<Item = i32>, timestamp: i64) -> Frame<ListOffsetsRequest> {
    let partition = |partition_index| ListOffsetsPartition { partition_index, timestamp, ..Default::default() };
    let partitions = partitions.into_iter().map(partition).collect();
    let topics = vec![ListOffsetsTopic { name: topic.name.clone(), partitions }];
    Frame::of(&ListOffsetsRequest { replica_id: -1, topics, ..Default::default() })
}

fn receive(connection: &mut Connection) -> Result<Vec<i64>> {
    let topics = connection.receive::<ListOffsetsRequest>()?.topics;
    let mut partitions: Vec<_> = topics.iter().flat_map(|topic| &topic.partitions).collect();
    partitions.sort_by_key(|partition| partition.partition_index);
    partitions.iter().map(|partition| check(partition.error_code).map(|()| partition.offset)).collect()
}
