//! Workloads of consumers, with the default fetch limits of Kafka's clients.

use anyhow::{Result, ensure};
use bytes::Bytes;
use lab_protocol::wire::fetch::{FetchPartition, FetchRequest, FetchTopic};

use super::{
    connection::{Connection, Frame, check},
    lookups,
    meter::{self, Round},
    produce,
    records::{self, now_ms},
    target::{Listener, Target, Topic},
};

/// A `max_wait_ms` that outlasts any row.
pub(super) const LONG_WAIT_MS: i32 = 600_000;
/// The least that a partition with a backlog returns: its limit of 1 MiB, less an incomplete batch.
pub(super) const FULL_PARTITION_BYTES: usize = 1_000_000;
/// The number of JSON records that fill about 1 MiB.
const RECORDS_PER_MIB: i64 = 1024;

pub(super) fn backlog(target: &Target, consumers: usize, partitions: i32, listener: Listener) -> Result<Round<'_>> {
    let fetches = i64::from(48 / partitions);
    let topic = backlog_topic(target, partitions, fetches)?;
    let frame = |step| Frame::of(&request(&topic, (0..partitions).map(|index| (index, step * RECORDS_PER_MIB))));
    let frames: Vec<_> = (0..fetches).map(frame).collect();
    let mut consumers = target.connections(consumers, listener)?;

    Ok(meter::round(target, move || {
        for frame in &frames {
            // All responses are pending together, as when a group restarts.
            for consumer in &mut consumers {
                consumer.send(frame)?;
            }
            for consumer in &mut consumers {
                consumer.discard(partitions as usize * FULL_PARTITION_BYTES)?;
            }
        }
        Ok(())
    }))
}

/// Creates a topic with a little more than `mib` MiB in each partition.
pub(super) fn backlog_topic(target: &Target, partitions: i32, mib: i64) -> Result<Topic> {
    let topic = target.create_topic(partitions, &[])?;
    produce::fill(target, &topic, &records::json(target, "none", 16)?, (mib * RECORDS_PER_MIB) as usize / 16 + 8)?;
    Ok(topic)
}

pub(super) fn fan_out(target: &Target) -> Result<Round<'_>> {
    let topic = target.create_topic(1, &[])?;
    let consumers = target.connections(20, Listener::Plaintext)?;
    deliver(target, &topic, consumers, request(&topic, [(0, 0)]), 300)
}

pub(super) fn polling(target: &Target, consumers: usize) -> Result<Round<'_>> {
    let topic = target.create_topic(10, &[])?;
    let mut consumers = target.connections(consumers, Listener::Plaintext)?;
    for (consumer, partition) in consumers.iter_mut().zip((0..topic.partitions).cycle()) {
        consumer.send(&Frame::of(&request(&topic, [(partition, 0)])))?;
    }
    produce::beside(target, consumers, 5000)
}

pub(super) fn session(target: &Target, partitions: i32) -> Result<Round<'_>> {
    let topic = target.kept_topic(partitions)?;
    let mut consumer = target.connect()?;
    let mut fetch = request_at_end(&mut consumer, &topic)?;
    let session_id = consumer.call(&FetchRequest { max_wait_ms: 0, session_epoch: 0, ..fetch.clone() })?.session_id;
    ensure!(session_id != 0, "the broker created no fetch session");

    fetch.topics[0].partitions.truncate(1);
    deliver(target, &topic, vec![consumer], FetchRequest { session_id, session_epoch: 1, ..fetch }, 200)
}

pub(super) fn sessionless(target: &Target, partitions: i32) -> Result<Round<'_>> {
    let topic = target.kept_topic(partitions)?;
    let mut consumer = target.connect()?;
    let fetch = request_at_end(&mut consumer, &topic)?;
    deliver(target, &topic, vec![consumer], fetch, 50)
}

/// Produces `count` records to the first partition, each while the consumers wait for it with `fetch`.
fn deliver<'a>(
    target: &'a Target,
    topic: &Topic,
    mut consumers: Vec<Connection>,
    mut fetch: FetchRequest,
    count: usize,
) -> Result<Round<'a>> {
    let record = produce::frames(topic, &[records::small(now_ms())]);
    let mut producer = target.connect()?;

    Ok(meter::round(target, move || {
        for _ in 0..count {
            let frame = Frame::of(&fetch);
            for consumer in &mut consumers {
                consumer.send(&frame)?;
            }
            produce::send(&mut producer, &record, 1)?;
            for consumer in &mut consumers {
                ensure!(!receive(consumer)?.is_empty(), "a consumer received no record");
            }

            fetch.topics[0].partitions[0].fetch_offset += 1;
            if fetch.session_id != 0 {
                fetch.session_epoch += 1;
            }
        }
        Ok(())
    }))
}

fn request_at_end(connection: &mut Connection, topic: &Topic) -> Result<FetchRequest> {
    Ok(request(topic, (0..).zip(lookups::end_offsets(connection, topic, 0..topic.partitions)?)))
}

/// Returns a request for `positions`, each a partition and an offset.
pub(super) fn request(topic: &Topic, positions: impl IntoIterator<Item = (i32, i64)>) -> FetchRequest {
    let partition = |(partition, fetch_offset)| FetchPartition {
        partition,
        fetch_offset,
        partition_max_bytes: 1 << 20,
        ..Default::default()
    };
    let partitions = positions.into_iter().map(partition).collect();
    let topics = vec![FetchTopic { topic: topic.name.clone(), partitions, ..Default::default() }];
    FetchRequest { max_wait_ms: LONG_WAIT_MS, min_bytes: 1, max_bytes: 50 << 20, topics, ..Default::default() }
}

/// Reads a response in which at most one partition has records, and returns them.
pub(super) fn receive(connection: &mut Connection) -> Result<Bytes> {
    let response = connection.receive::<FetchRequest>()?;
    check(response.error_code)?;
    let mut records = Bytes::new();
    for partition in response.responses.iter().flat_map(|topic| &topic.partitions) {
        check(partition.error_code)?;
        if !partition.records.is_empty() {
            records = partition.records.bytes();
        }
    }
    Ok(records)
}
