//! Writes the records that a share-partition is archiving to the group's dead-letter topic, with Produce requests to
//! that topic's leader (KIP-1191; `ShareGroupDLQStateManager`).
//!
//! A record stays in the stored state `Archiving` until its dead letter is acknowledged, so a new leader writes it
//! again. If the write fails for good, the record is archived without a dead letter, so that the group can continue.
//! A record that must be copied from remote storage waits until the store returns it, or until it is deleted.

use bytes::Bytes;
use lab_common::{
    bug,
    id::{NodeId, TopicPartition},
};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        batch::Batch,
        create_topics::{CreatableTopic, CreatableTopicConfig},
        error::ErrorCode,
        produce::{PartitionProduceData, ProduceRequest, ProduceResponse, TopicProduceData},
    },
};
use lab_runtime::{
    machine::{Ctx, Time},
    net::{assumed_version, backoff_ms},
    trace::GroupEvent,
};

use crate::{
    broker::{Broker, broker_channel::BrokerChannel},
    remote::read::Demand,
    replica::PartitionKey,
    share::{
        dead_letters::{Archiving, GROUP_ENABLE, READ_MAX_BYTES, Source, check_topic, copies_records, is_remote},
        partition::SharePartition,
        settings::ShareSettings,
    },
};

/// The number of attempts to find the leader of the dead-letter partition, and separately to write a batch to it.
const MAX_ATTEMPTS: u32 = 5;
const BACKOFF_MS: u64 = 2000;
const BACKOFF_MAX_MS: u64 = 30_000;
/// The first and the longest pause before remote records are looked for again. They stay in the cache for longer.
const READ_PAUSE_MS: u64 = 20;
const READ_PAUSE_MAX_MS: u64 = 500;
const PRODUCE_TIMEOUT_MS: i32 = 30_000;

#[derive(Clone, Debug)]
pub(super) struct DeadLetters {
    pub channel: BrokerChannel<Letters>,
    /// The number of batches in `channel`.
    unanswered: usize,
    rng: fastrand::Rng,
}

/// A batch of dead letters from one share-partition.
#[derive(Clone, Debug)]
pub(super) struct Letters {
    group: String,
    source: PartitionKey,
    /// The `load` of the share-partition, which may be dropped and loaded again before the response arrives.
    load: u64,
    to: PartitionKey,
    to_name: TopicPartition,
    batch: Bytes,
    count: i64,
}

/// The records for which a share-partition is writing dead letters. Later ones wait for the next job.
#[derive(Clone, Debug, Default)]
pub(super) struct Job {
    ranges: Vec<Archiving>,
    /// The time of the next attempt, or `None` while a batch is in flight.
    pub due: Option<Time>,
    failed_lookups: u32,
    failed_writes: u32,
    /// The number of attempts in a row that found the remote records missing.
    reads: u32,
}

/// The result of one attempt.
enum Outcome {
    /// The dead letters of the first `count` offsets are in partition `to`, from `offset` on.
    Written {
        count: i64,
        to: TopicPartition,
        offset: i64,
    },
    /// The original records have not arrived from remote storage.
    Reading,
    /// The dead-letter partition is being created, or has no leader.
    NoLeader(String),
    Retriable(String),
    Fatal(String),
}

impl DeadLetters {
    pub(super) fn new(config: &NodeConfig) -> Self {
        Self {
            channel: BrokerChannel::new(config, "share-dlq"),
            unanswered: 0,
            rng: fastrand::Rng::with_seed(config.seed),
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.unanswered == 0
    }
}

impl Broker {
    /// Sends the dead letters that are due, and handles the responses. Returns whether it did anything.
    pub(super) fn drive_dead_letters(&mut self, ctx: &mut Ctx) -> bool {
        let mut due = Vec::new();
        self.shares.partitions.visit_active(|share, slot| {
            if slot.dead_letters.is_none() {
                let ranges = slot.loaded.as_mut().map(SharePartition::take_archiving).filter(|it| !it.is_empty());
                slot.dead_letters = ranges.map(|ranges| Job { ranges, due: Some(ctx.now.mono), ..Job::default() });
            }
            if let Some(job) = &mut slot.dead_letters
                && job.due.take_if(|at| *at <= ctx.now.mono).is_some()
            {
                due.push((share.group.clone(), share.partition, slot.load));
            }
        });
        for (group, key, load) in &due {
            if let Err(outcome) = self.send_dead_letters(ctx, group, *key) {
                self.dead_letters_returned(ctx, (group, *key, *load), outcome);
            }
        }
        let channel = &mut self.shares.dead_letters.channel;
        channel.drive_with(ctx, &self.image, |network, ctx, node, queued| {
            let (request, sent, rest) = produce_request(queued);
            network.send(ctx, node, assumed_version::<ProduceRequest>(), &request, sent);
            rest
        });
        let responses = channel.take_responses();
        for response in &responses {
            let produced = response.read::<ProduceRequest>();
            for letters in &response.items {
                self.shares.dead_letters.unanswered -= 1;
                let outcome = letters.outcome(produced.as_ref());
                self.dead_letters_returned(ctx, (&letters.group, letters.source, letters.load), outcome);
            }
        }
        !due.is_empty() || !responses.is_empty()
    }

    /// Queues the next batch of a share-partition's job for the leader of the dead-letter partition.
    fn send_dead_letters(&mut self, ctx: &mut Ctx, group: &str, key: PartitionKey) -> Result<(), Outcome> {
        let slot = self.shares.partitions.get(group, key).expect("its job is due");
        let ranges = &slot.dead_letters.as_ref().expect("the job is due").ranges;
        ctx.out.because(ranges[0].cause);
        let name = check_topic(&self.image, &self.config, group).map_err(Outcome::Fatal)?.to_owned();
        let Some(topic) = self.image.topic(&name) else {
            self.create_topics(ctx, vec![creatable(&name)]);
            return Err(Outcome::NoLeader(format!("topic {name} could not be created")));
        };
        let partition = key.partition.checked_rem(topic.partitions.len() as i32).unwrap_or(0);
        let to_name = TopicPartition::new(name.as_str(), partition);
        let leader = topic.partitions.get(&partition).map(|state| state.leader).filter(|leader| *leader >= 0);
        let leader = leader.ok_or_else(|| Outcome::NoLeader(format!("{to_name} has no leader")))?;
        let to = PartitionKey { topic_id: topic.id, partition };
        let first = ranges[0].first;
        let remote = self.remote_originals(ctx, group, key, first)?;
        let slot = self.shares.partitions.get(group, key).expect("its job is due");
        let ranges = &slot.dead_letters.as_ref().expect("the job is due").ranges;
        let replica = self.replicas.get(key).ok_or_else(|| Outcome::Retriable("the log is offline".into()))?;
        let delivery_limit = ShareSettings::of(&self.image, &self.config, group).delivery_limit;
        let source =
            Source { group, name: &replica.name, log: &replica.log, disk: ctx.disk, remote: &remote, delivery_limit };
        let (batch, count) = source.batch((&self.image, &self.config), &name, ranges, ctx.now.wall_ms);
        let letters = Letters { group: group.to_owned(), source: key, load: slot.load, to, to_name, batch, count };
        self.shares.dead_letters.channel.enqueue(NodeId(leader), letters);
        self.shares.dead_letters.unanswered += 1;
        Ok(())
    }

    /// Returns the batches from offset `first` on, if `group` copies its records and that one is only in remote storage.
    fn remote_originals(
        &mut self,
        ctx: &mut Ctx,
        group: &str,
        key: PartitionKey,
        first: i64,
    ) -> Result<Vec<Batch>, Outcome> {
        let replica =
            self.replicas.get(key).filter(|it| is_remote(&it.log, first) && copies_records(&self.image, group));
        let Some(replica) = replica else { return Ok(Vec::new()) };
        let offsets = first..replica.log.log_end_offset();
        let demand = Demand { offsets, max_bytes: READ_MAX_BYTES, min_one: true, read_committed: false };
        match self.replicas.read_remote_now(ctx, key, &demand) {
            Ok(Some(found)) => Ok(found.batches),
            Err(ErrorCode::OffsetOutOfRange) => Ok(Vec::new()),
            // The partition has logged a failure. Without its key and value, the dead letter would look like a tombstone.
            Ok(None) | Err(_) => Err(Outcome::Reading),
        }
    }

    /// Archives the records that an attempt has dealt with, and schedules the job's next attempt.
    fn dead_letters_returned(
        &mut self,
        ctx: &mut Ctx,
        (group, key, load): (&str, PartitionKey, u64),
        outcome: Outcome,
    ) {
        let slot = self.shares.partitions.get_mut(group, key);
        let Some(slot) = slot.filter(|slot| slot.load == load) else { return };
        let (Some(share), Some(job)) = (&mut slot.loaded, &mut slot.dead_letters) else { return };
        let group = group.to_owned();
        let partition = share.name().clone();
        let why = match outcome {
            Outcome::Written { count, to, mut offset } => {
                for Archiving { first, last, cause, .. } in job.take(count) {
                    let group = group.clone();
                    let partition = partition.clone();
                    let to = to.clone();
                    ctx.out.because(cause);
                    ctx.out.trace(|| GroupEvent::DeadLettered { group, partition, first, last, to, offset }.into());
                    offset += last - first + 1;
                    share.finish_archiving(first, last);
                }
                *job = Job { ranges: std::mem::take(&mut job.ranges), due: Some(ctx.now.mono), ..Job::default() };
                slot.dead_letters.take_if(|job| job.ranges.is_empty());
                return;
            }
            Outcome::Reading => {
                job.reads = job.reads.saturating_add(1);
                job.due = Some(ctx.now.mono.plus_ms(READ_PAUSE_MAX_MS.min(READ_PAUSE_MS * u64::from(job.reads))));
                return;
            }
            Outcome::Fatal(why) => why,
            Outcome::Retriable(why) if bug!(ShareLostDeadLetterNotRetried) => why,
            Outcome::NoLeader(ref why) | Outcome::Retriable(ref why) => {
                let is_lookup = matches!(outcome, Outcome::NoLeader(_));
                let failures = if is_lookup { &mut job.failed_lookups } else { &mut job.failed_writes };
                *failures += 1;
                if *failures < MAX_ATTEMPTS {
                    let delay_ms = backoff_ms(BACKOFF_MS, BACKOFF_MAX_MS, *failures, &mut self.shares.dead_letters.rng);
                    job.due = Some(ctx.now.mono.plus_ms(delay_ms));
                    return;
                }
                format!("{why}, in {MAX_ATTEMPTS} attempts")
            }
        };
        for Archiving { first, last, cause, .. } in job.take(i64::MAX) {
            let group = group.clone();
            let partition = partition.clone();
            let why = why.clone();
            ctx.out.because(cause);
            ctx.out.note(|| GroupEvent::DeadLetterFailed { group, partition, first, last, why }.into());
            share.finish_archiving(first, last);
        }
        slot.dead_letters = None;
    }
}

impl Job {
    /// Removes and returns the first `count` offsets.
    fn take(&mut self, mut count: i64) -> Vec<Archiving> {
        let mut taken = Vec::new();
        self.ranges.retain_mut(|range| {
            let size = count.min(range.last - range.first + 1);
            taken.extend((size > 0).then(|| Archiving { last: range.first + size - 1, ..*range }));
            range.first += size;
            count -= size;
            range.first <= range.last
        });
        taken
    }
}

impl Letters {
    /// Reads the result for this batch from a `response`. Of its errors, Kafka retries only a change of leader.
    fn outcome(&self, response: Option<&ProduceResponse>) -> Outcome {
        let to = self.to_name.clone();
        let Some(response) = response else { return Outcome::Retriable(format!("the leader of {to} did not respond")) };
        let topics = response.responses.iter().filter(|topic| topic.topic_id == self.to.topic_id);
        let result = topics.flat_map(|topic| &topic.partition_responses).find(|it| it.index == self.to.partition);
        let (code, offset) = result.map_or((-1, -1), |result| (result.error_code, result.base_offset));
        let error = ErrorCode::from_code(code);
        let why = || format!("the write to {} failed with {}", self.to_name, error.name());
        match error {
            ErrorCode::None => Outcome::Written { count: self.count, to, offset },
            ErrorCode::NotLeaderOrFollower => Outcome::Retriable(why()),
            _ => Outcome::Fatal(why()),
        }
    }
}

/// Builds a request with one batch for each partition. Returns it with the batches in it, and those that must wait.
fn produce_request(queued: Vec<Letters>) -> (ProduceRequest, Vec<Letters>, Vec<Letters>) {
    let mut request = ProduceRequest { acks: -1, timeout_ms: PRODUCE_TIMEOUT_MS, ..Default::default() };
    let mut sent = Vec::<Letters>::new();
    let mut rest = Vec::new();
    for letters in queued {
        if sent.iter().any(|other| other.to == letters.to) {
            rest.push(letters);
            continue;
        }
        let PartitionKey { topic_id, partition } = letters.to;
        let data = PartitionProduceData { index: partition, records: letters.batch.clone().into() };
        match request.topic_data.iter_mut().find(|topic| topic.topic_id == topic_id) {
            Some(topic) => topic.partition_data.push(data),
            None => {
                request.topic_data.push(TopicProduceData { topic_id, partition_data: vec![data], ..Default::default() })
            }
        }
        sent.push(letters);
    }
    (request, sent, rest)
}

/// Describes a new dead-letter topic, which has the cluster's default partition count and replication factor.
fn creatable(name: &str) -> CreatableTopic {
    let config = |(name, value): (&str, &str)| CreatableTopicConfig { name: name.into(), value: Some(value.into()) };
    let configs = [(GROUP_ENABLE, "true"), ("message.timestamp.type", "CreateTime")].map(config).into();
    CreatableTopic { name: name.into(), num_partitions: -1, replication_factor: -1, configs, ..Default::default() }
}
