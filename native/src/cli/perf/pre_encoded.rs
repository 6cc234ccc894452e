//! `perf produce --pre-encoded`: sends one encoded batch repeatedly, so that the broker limits the rate.
//!
//! The batch has no producer ID. A sequence number is under the checksum, so an idempotent batch cannot be sent twice
//! as new records. A retry could therefore store duplicates, and the run stops at the first error instead.
//!
//! A blocking thread does all network I/O, while the event loop prints progress and handles signals.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use bytes::Bytes;
use lab_client::client::{Acks, ProducerConfig};
use lab_common::id::Uuid;
use lab_protocol::wire::{
    batch::BatchBuilder,
    error::ErrorCode,
    list_offsets::{LATEST, ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
    produce::{PartitionProduceData, ProduceRequest, ProduceResponse, TopicProduceData},
};
use tokio::{task::spawn_blocking, time::timeout};

use super::{Meter, ProduceArgs, Signals, until_signal, value};
use crate::{
    base::{
        clock::Clock,
        failure::{Failure, Outcome, While},
    },
    client::{
        admin::{Client, Pipeline, Target, kafka_error, no_result},
        clients::Tally,
    },
};

/// The interval at which the event loop collects the sender's results.
const COLLECT: Duration = Duration::from_millis(100);
const RETRY_BACKOFF: Duration = Duration::from_millis(100);
/// The maximum number of batches in a request. It keeps the unread responses within the socket's buffer, because a
/// broker that cannot write a response stops reading requests.
const BATCHES_MAX: usize = 256;

/// Rejects the values of other options that this mode cannot honour.
pub(super) fn check(args: &ProduceArgs) -> Outcome {
    if args.acks == Acks::None {
        let cause = "--pre-encoded counts only acknowledged records, so it cannot be used with --acks 0";
        return Err(Failure::usage(cause).next("Use --acks 1 or --acks all."));
    }
    let max = ProducerConfig::default().max_request_size;
    if args.batch_size > max {
        let size = args.batch_size;
        let cause = format!("--pre-encoded cannot be used with --batch-size {size}, which exceeds max.request.size");
        return Err(Failure::usage(cause).next(format!("Use a batch size of at most {max}.")));
    }
    Ok(())
}

pub(super) async fn produce(
    bootstrap: &Target,
    args: &ProduceArgs,
    meter: &mut Meter,
    signals: &mut Signals,
) -> Outcome {
    let progress = Arc::new(Mutex::new(Progress { unsent: args.load.records, ..Progress::default() }));
    let outcome = until_signal(signals, run(bootstrap, args, meter, &progress)).await;
    // After a signal the sender is still running, and must not send records that are reported as unsent.
    let mut progress = lock(&progress);
    progress.is_stopped = true;
    progress.collect(meter, args.size);
    let mut tally = progress.tally.clone();
    tally.unconfirmed = args.load.records - progress.unsent - tally.delivered - tally.failed;
    meter.record_outcomes(args, &tally);
    outcome?;
    let Some(error) = &progress.first_error else { return Ok(()) };
    Err(Failure::new(format!("{}: {error}", tally.undelivered())).escaped())
}

async fn run(bootstrap: &Target, args: &ProduceArgs, meter: &mut Meter, progress: &Arc<Mutex<Progress>>) -> Outcome {
    let target = bootstrap.clone();
    let topic = args.load.topic.clone();
    // A socket's timeout cannot be zero.
    let limit = Duration::from_millis(args.timeout.clamp(1, i32::MAX as u64));
    let connecting = spawn_blocking(move || connect_when_ready(&target, &topic, limit));
    let (topic_id, leaders) = connecting.await.doing(|| "cannot connect to the leaders".into())??;
    let sender = Sender::new(args, topic_id, Arc::clone(progress));
    meter.begin();
    let mut sending = spawn_blocking(move || sender.send_all(leaders));
    loop {
        if let Ok(sent) = timeout(COLLECT, &mut sending).await {
            return sent.doing(|| "cannot send the records".into())?;
        }
        lock(progress).collect(meter, args.size);
        meter.progress(|| None);
    }
}

/// The state of a run, which the sender shares with the event loop.
#[derive(Default)]
struct Progress {
    unsent: u64,
    is_stopped: bool,
    tally: Tally,
    first_error: Option<String>,
    /// The latency and the number of records of each acknowledged batch that the meter has not seen yet.
    acknowledged: Vec<(Duration, u64)>,
}

impl Progress {
    /// Takes up to `most` of the unsent records for a request, and returns their number.
    fn take(&mut self, most: u64) -> u64 {
        let taken = if self.is_stopped { 0 } else { most.min(self.unsent) };
        self.unsent -= taken;
        taken
    }

    /// Passes the acknowledged records, whose values have `size` bytes, to `meter`.
    fn collect(&mut self, meter: &mut Meter, size: usize) {
        for (latency, records) in self.acknowledged.drain(..) {
            meter.record_latencies(latency, records);
            meter.records += records;
            meter.bytes += records * size as u64;
        }
    }
}

fn lock(progress: &Mutex<Progress>) -> MutexGuard<'_, Progress> {
    progress.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The connection to a broker that leads some of the topic's partitions.
struct Leader {
    pipeline: Pipeline<InFlight>,
    /// The partitions in the order in which they get their next batch.
    partitions: VecDeque<i32>,
}

/// A Produce request that awaits its response.
struct InFlight {
    sent_at: Instant,
    /// The partition and the number of records of each batch.
    batches: Vec<(i32, u64)>,
}

/// Like [`connect`], but retries for up to `limit`. Apache Kafka names a new partition's leader before that broker
/// accepts records for it.
fn connect_when_ready(target: &Target, topic: &str, limit: Duration) -> Outcome<(Uuid, Vec<Leader>)> {
    let began = Instant::now();
    loop {
        match connect(target, topic, limit) {
            Err(failure) if failure.kafka_error.is_some_and(ErrorCode::is_retriable) && began.elapsed() < limit => {
                std::thread::sleep(RETRY_BACKOFF);
            }
            result => return result,
        }
    }
}

/// Connects to the leaders of `topic`, and returns them with the topic's ID. `limit` is the connections' timeout.
fn connect(target: &Target, topic: &str, limit: Duration) -> Outcome<(Uuid, Vec<Leader>)> {
    let mut bootstrap = Client::connect(target)?;
    let metadata = bootstrap.metadata(Some(&[topic.to_owned()]))?;
    let found = metadata.topics.first().ok_or_else(|| no_result(Some("topic")))?;
    let what = format!("cannot produce to topic {topic}");
    if found.error_code != 0 {
        return Err(kafka_error(&what, found.error_code, None));
    }
    let mut leaders = Vec::new();
    for broker in &metadata.brokers {
        let led = found.partitions.iter().filter(|partition| partition.leader_id == broker.node_id);
        let partitions: VecDeque<i32> = led.map(|partition| partition.partition_index).collect();
        if !partitions.is_empty() {
            let mut client = bootstrap.connect_to_peer(broker)?.with_timeout(limit)?;
            confirm_leadership(&mut client, topic, &partitions)?;
            leaders.push(Leader { pipeline: Pipeline::new(client, limit)?, partitions });
        }
    }
    let with_leader: usize = leaders.iter().map(|leader| leader.partitions.len()).sum();
    if leaders.is_empty() || with_leader < found.partitions.len() {
        return Err(kafka_error(&what, ErrorCode::LeaderNotAvailable.code(), None));
    }
    Ok((found.topic_id, leaders))
}

/// Fails unless the broker of `client` serves all `partitions`, which a ListOffsets request shows without a write.
fn confirm_leadership(client: &mut Client, topic: &str, partitions: &VecDeque<i32>) -> Outcome {
    let latest =
        |index: &i32| ListOffsetsPartition { partition_index: *index, current_leader_epoch: -1, timestamp: LATEST };
    let topics = vec![ListOffsetsTopic { name: topic.into(), partitions: partitions.iter().map(latest).collect() }];
    let response = client.call(&ListOffsetsRequest { replica_id: -1, topics, ..Default::default() })?;
    let mut results = response.topics.iter().flat_map(|result| &result.partitions);
    let Some(rejected) = results.find(|result| result.error_code != 0) else { return Ok(()) };
    let what = format!("cannot produce to partition {topic}-{}", rejected.partition_index);
    Err(kafka_error(&what, rejected.error_code, None))
}

/// Builds the requests of a run, and counts their results.
struct Sender {
    topic: String,
    topic_id: Uuid,
    acks: i16,
    timeout_ms: i32,
    values: Vec<Bytes>,
    /// The timestamp of every record: the start of the run.
    timestamp: i64,
    /// The batch that is sent repeatedly, and its number of records.
    batch: Bytes,
    batch_records: u64,
    batches_per_request: usize,
    progress: Arc<Mutex<Progress>>,
}

impl Sender {
    fn new(args: &ProduceArgs, topic_id: Uuid, progress: Arc<Mutex<Progress>>) -> Self {
        let defaults = ProducerConfig::default();
        let values: Vec<Bytes> = (0..16).map(|n| value(args.size, n)).collect();
        let timestamp = Clock::start().now().wall_ms;
        let batch_records = records_per_batch(&values, timestamp, args.batch_size);
        let batch = encode(&values, timestamp, batch_records);
        Self {
            topic: args.load.topic.clone(),
            topic_id,
            acks: args.acks.code(),
            timeout_ms: args.timeout.min(defaults.request_timeout_ms) as i32,
            values,
            timestamp,
            batches_per_request: (defaults.max_request_size / batch.len()).clamp(1, BATCHES_MAX),
            batch,
            batch_records,
            progress,
        }
    }

    /// Sends to the leaders in turn until all records are sent or one is not stored, and then waits for the remaining
    /// responses.
    fn send_all(&self, mut leaders: Vec<Leader>) -> Outcome {
        for index in (0..leaders.len()).cycle() {
            let leader = &mut leaders[index];
            while leader.pipeline.is_full()
                && let Some((response, request)) = leader.pipeline.receive()?
            {
                self.count(&response, &request)?;
            }
            let batches = leader.partitions.len().min(self.batches_per_request) as u64;
            let records = lock(&self.progress).take(batches * self.batch_records);
            if records == 0 {
                break;
            }
            self.send(leader, records)?;
        }
        for leader in &mut leaders {
            while let Some((response, request)) = leader.pipeline.receive()? {
                self.count(&response, &request)?;
            }
        }
        Ok(())
    }

    /// Sends `records` in one request, with a batch for each of the leader's next partitions.
    fn send(&self, leader: &mut Leader, mut records: u64) -> Outcome {
        let mut partition_data = Vec::new();
        let mut batches = Vec::new();
        while records > 0 {
            let index = leader.partitions[0];
            leader.partitions.rotate_left(1);
            let count = records.min(self.batch_records);
            // Only the last batch of the run can be shorter.
            let is_whole = count == self.batch_records;
            let batch = if is_whole { self.batch.clone() } else { encode(&self.values, self.timestamp, count) };
            partition_data.push(PartitionProduceData { index, records: batch.into() });
            batches.push((index, count));
            records -= count;
        }
        // The negotiated version encodes either the topic's name or its ID.
        let topic_data = vec![TopicProduceData { name: self.topic.clone(), topic_id: self.topic_id, partition_data }];
        let request =
            ProduceRequest { transactional_id: None, acks: self.acks, timeout_ms: self.timeout_ms, topic_data };
        leader.pipeline.send(&request, InFlight { sent_at: Instant::now(), batches })
    }

    /// Counts the result of each batch of `request`, and stops the run if one was not stored.
    fn count(&self, response: &ProduceResponse, request: &InFlight) -> Outcome {
        let latency = request.sent_at.elapsed();
        let mut progress = lock(&self.progress);
        for &(index, records) in &request.batches {
            let mut results = response.responses.iter().flat_map(|topic| &topic.partition_responses);
            let result = results.find(|result| result.index == index).ok_or_else(|| no_result(Some("partition")))?;
            if result.error_code == 0 {
                progress.tally.delivered += records;
                progress.acknowledged.push((latency, records));
                continue;
            }
            progress.tally.add_undelivered(ErrorCode::from_code(result.error_code), records);
            progress.is_stopped = true;
            if progress.first_error.is_none() {
                let what = format!("partition {}-{index}", self.topic);
                let failure = kafka_error(&what, result.error_code, result.error_message.as_deref());
                progress.first_error = Some(failure.to_string());
            }
        }
        Ok(())
    }
}

/// Returns the number of records that fit in a batch of `batch_size` bytes. As in a producer, one record always fits.
fn records_per_batch(values: &[Bytes], timestamp: i64, batch_size: usize) -> u64 {
    let mut builder = BatchBuilder::new();
    for value in values.iter().cycle() {
        builder.push(timestamp, None, Some(&value[..]), &[]);
        if builder.size() > batch_size {
            break;
        }
    }
    (builder.record_count() as u64 - 1).max(1)
}

/// Encodes a batch of `records` without keys, whose values repeat `values`.
fn encode(values: &[Bytes], timestamp: i64, records: u64) -> Bytes {
    let mut builder = BatchBuilder::new();
    for value in values.iter().cycle().take(records as usize) {
        builder.push(timestamp, None, Some(&value[..]), &[]);
    }
    builder.build()
}
