//! Workloads of producers. All requests have `acks=all`.

use anyhow::Result;
use bytes::Bytes;
use lab_protocol::wire::{
    batch::BatchBuilder,
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
};

use super::{
    connection::{Connection, Frame, check},
    meter::{self, Round, Sample, Stored},
    records::{self, now_ms},
    target::{Listener, Target, Topic},
};

pub(super) fn single<'a>(target: &'a Target, codec: &str) -> Result<Round<'a>> {
    repeat(target, Listener::Plaintext, &records::json(target, codec, 1)?, 5000)
}

pub(super) fn json<'a>(target: &'a Target, codec: &str, listener: Listener) -> Result<Round<'a>> {
    repeat(target, listener, &records::json(target, codec, 64)?, 1600)
}

/// Produces batches that are larger than the window which `option` of the `zstd` command selects.
pub(super) fn large_zstd<'a>(target: &'a Target, option: &str) -> Result<Round<'a>> {
    repeat(target, Listener::Plaintext, &[records::zstd(800, option)?], 100)
}

pub(super) fn large(target: &Target) -> Result<Round<'_>> {
    let mut value = vec![0; 1_000_000];
    fastrand::Rng::with_seed(1).fill(&mut value);
    repeat(target, Listener::Plaintext, &[records::single(BatchBuilder::new(), now_ms(), &value)], 100)
}

pub(super) fn recompress<'a>(target: &'a Target, codec: &str) -> Result<Round<'a>> {
    const REQUESTS: usize = 320;
    let topic = target.create_topic(1, &[("compression.type", codec)])?;
    let batches = records::json(target, "none", 64)?;
    let produced_bytes = batches.iter().cycle().take(REQUESTS).map(|batch| batch.len() as u64).sum();
    let frames = frames(&topic, &batches);
    let mut connection = target.connect()?;
    // Kafka Lab creates a partition's directory on the first append.
    send(&mut connection, &frames, 1)?;

    Ok(Box::new(move || {
        let before = target.log_bytes(&topic)?;
        let sample = meter::measure(target, || send(&mut connection, &frames, REQUESTS))?;
        let log_bytes = target.log_bytes(&topic)? - before;
        Ok(Sample { stored: Some(Stored { produced_bytes, log_bytes }), ..sample })
    }))
}

pub(super) fn spread(target: &Target, partitions: i32) -> Result<Round<'_>> {
    let topic = target.kept_topic(partitions)?;
    let batch = records::small(now_ms());
    let frame = |first| Frame::of(&request(&topic, first..first + 100, &batch));
    let frames: Vec<_> = (0..partitions).step_by(100).map(frame).collect();
    let mut connection = target.connect()?;
    Ok(meter::round(target, move || send(&mut connection, &frames, 300)))
}

/// Produces `count` small records, while each of the `idle` connections waits for a response.
pub(super) fn beside(target: &Target, idle: Vec<Connection>, count: usize) -> Result<Round<'_>> {
    let mut round = repeat(target, Listener::Plaintext, &[records::small(now_ms())], count)?;
    Ok(Box::new(move || {
        let sample = round()?;
        idle.iter().try_for_each(Connection::check_waiting)?;
        Ok(sample)
    }))
}

fn repeat<'a>(target: &'a Target, listener: Listener, batches: &[Bytes], count: usize) -> Result<Round<'a>> {
    let frames = frames(&target.create_topic(1, &[])?, batches);
    let mut connection = target.connect_to(listener)?;
    Ok(meter::round(target, move || send(&mut connection, &frames, count)))
}

/// Appends `count` batches to every partition of `topic`, cycling through `batches`.
pub(super) fn fill(target: &Target, topic: &Topic, batches: &[Bytes], count: usize) -> Result<()> {
    for (address, partitions) in target.leaders(topic) {
        let frame = |batch| Frame::of(&request(topic, partitions.iter().copied(), batch));
        let frames: Vec<_> = batches.iter().take(count).map(frame).collect();
        send(&mut Connection::open(address, None)?, &frames, count)?;
    }
    Ok(())
}

/// Returns a request to the first partition for each batch.
pub(super) fn frames(topic: &Topic, batches: &[Bytes]) -> Vec<Frame<ProduceRequest>> {
    batches.iter().map(|batch| Frame::of(&request(topic, [0], batch))).collect()
}

pub(super) fn request(topic: &Topic, partitions: impl IntoIterator<Item = i32>, batch: &Bytes) -> ProduceRequest {
    let data = |index| PartitionProduceData { index, records: batch.clone().into() };
    let partition_data = partitions.into_iter().map(data).collect();
    let topic_data = vec![TopicProduceData { name: topic.name.clone(), partition_data, ..Default::default() }];
    ProduceRequest { transactional_id: None, acks: -1, timeout_ms: 30_000, topic_data }
}

/// Sends `count` requests, and checks that every batch was appended.
pub(super) fn send(connection: &mut Connection, frames: &[Frame<ProduceRequest>], count: usize) -> Result<()> {
    connection.pipeline(frames, count, |connection| {
        let topics = connection.receive::<ProduceRequest>()?.responses;
        topics.iter().flat_map(|topic| &topic.partition_responses).try_for_each(|partition| check(partition.error_code))
    })
}
