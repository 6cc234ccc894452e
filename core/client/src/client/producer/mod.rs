//! The idempotent producer (`KafkaProducer`, `Sender`, `TransactionManager`).
//!
//! Records accumulate in per-partition batches. Ready batches go to the leaders, with at most five requests in flight
//! per connection. After a retriable error a batch is resent in order with the same sequence number, so that the broker
//! appends it only once (KIP-98). If the sequence cannot continue, the producer bumps its own epoch (KIP-360).

mod record;

mod batching;
mod generator;

mod sending;

mod confirmation;
mod responses;
mod splitting;

mod access;
mod identity;

mod coordinator;
mod offsets;
mod transaction;

mod calls;
mod failures;
mod pool;

mod metrics;
mod view;

use bytes::Bytes;
use lab_common::sorted::SortedMap;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    command::Command,
    machine::{Ctx, Input, Machine, Output, Time},
    net::NetworkEvent,
    view::ProducerFailure,
};

use self::{
    calls::Calls,
    coordinator::{Coordinator, CoordinatorType},
    failures::Callbacks,
    generator::Generator,
    metrics::Sensors,
    pool::Pool,
    transaction::Transactions,
};
pub use self::{
    failures::exception_name,
    record::{Delivery, Record, SendError},
};
pub(super) use self::{offsets::GroupOffsets, responses::is_stale_metadata};
use super::security::AccessError;
use super::{
    Acks, ProducerConfig,
    accumulator::{Queue, record_size},
    links::Links,
    metadata::{Metadata, MetadataSettings},
    partitioner::Sticky,
};
use crate::client::last_error::LastError;

#[derive(Clone, Debug)]
enum Tag {
    Metadata,
    InitProducerId,
    FindCoordinator(CoordinatorType),
    TxnOffsetCommit,
    EndTxn,
    /// A Produce request. Holds the topic, partition and producer-internal ID (`Batch::serial`) of each batch in the
    /// request, and the time at which it was sent.
    Produce(Vec<(String, i32, u64)>, u64),
    /// An ApiVersions request that follows an `acks=0` Produce request, since Produce then gets no response. A broker
    /// handles requests in order, so this response confirms that it has handled the Produce. Holds each batch's topic,
    /// partition and `Batch::serial`.
    Confirmation(Vec<(String, i32, u64)>),
}

#[derive(Clone, Debug, Default)]
struct Topic {
    /// Records not yet in a batch, because the topic's partition count is unknown or a transaction is ending. Each is
    /// (record, handle returned by `send`, creation time in milliseconds).
    waiting: Vec<(Record, u64, u64)>,
    partitions: Vec<Queue>,
    sticky: Sticky,
    /// The number of records that have been appended to the topic's batches.
    appended: u64,
}

#[derive(Clone, Debug)]
pub struct Producer {
    config: ProducerConfig,
    links: Links<Tag>,
    metadata: Metadata,
    topics: SortedMap<String, Topic>,
    /// The producer ID and epoch, once a broker has assigned them.
    identity: Option<(i64, i16)>,
    is_init_in_flight: bool,
    identity_failures: u32,
    identity_not_before_ms: u64,
    transactions: Transactions,
    /// The last transaction that EndTxn completed, as ((producer ID, epoch), whether it committed).
    last_verdict: Option<((i64, i16), bool)>,
    /// Whether `init_transactions` was called. If so, the producer requests its producer ID without waiting for the
    /// first record.
    inits: bool,
    transaction_coordinator: Coordinator,
    /// The consumer offsets to commit as part of the current transaction. Cleared once the group coordinator accepts
    /// them.
    offsets: Option<GroupOffsets>,
    offsets_since_ms: u64,
    group_coordinator: Coordinator,
    generators: Vec<Generator>,
    deliveries: Vec<Delivery>,
    rng: fastrand::Rng,
    next_handle: u64,
    next_serial: u64,
    buffered_bytes: usize,
    flush: bool,
    closing: bool,
    wake_ms: Option<u64>,
    acked: u64,
    retries: u64,
    failed: u64,
    last_error: Option<LastError>,
    /// The denial of a producer ID, a transactional ID or a group, with Java's exception, until a retry succeeds.
    denial: Option<(ErrorCode, String)>,
    access: AccessError,
    /// The last retriable error that the producer noted, kept to explain a record that later times out. It is cleared
    /// when no records remain buffered.
    retried_error: Option<ErrorCode>,
    confirms_writes: bool,
    sends_first_batch_alone: bool,
    calls: Calls,
    callbacks: Callbacks,
    /// The latest exception that the application received.
    failure: Option<ProducerFailure>,
    pool: Pool,
    sensors: Sensors,
    /// The milliseconds by which the producer's wall clock is ahead.
    clock_ms: i64,
}

impl Producer {
    pub fn start(config: ProducerConfig, ctx: &mut Ctx<'_>) -> Self {
        let mut rng = fastrand::Rng::with_seed(config.seed);
        let metadata = MetadataSettings {
            max_age_ms: config.metadata_max_age_ms,
            retry_backoff_ms: config.retry_backoff_ms,
            retry_backoff_max_ms: config.retry_backoff_max_ms,
            auto_creation_from_ms: config.allow_auto_topic_creation.then_some(config.auto_creation_from_ms),
        };
        let mut producer = Self {
            links: Links::new(&config.bootstrap, config.network(), &config.security, rng.fork()),
            metadata: Metadata::new(metadata),
            sensors: Sensors::new(config.metrics_sample_window_ms),
            config,
            topics: SortedMap::new(),
            identity: None,
            is_init_in_flight: false,
            identity_failures: 0,
            identity_not_before_ms: 0,
            transactions: Transactions::default(),
            last_verdict: None,
            inits: false,
            transaction_coordinator: Coordinator::default(),
            offsets: None,
            offsets_since_ms: 0,
            group_coordinator: Coordinator::default(),
            generators: Vec::new(),
            deliveries: Vec::new(),
            rng,
            next_handle: 0,
            next_serial: 0,
            buffered_bytes: 0,
            flush: false,
            closing: false,
            wake_ms: None,
            acked: 0,
            retries: 0,
            failed: 0,
            last_error: None,
            denial: None,
            access: AccessError::default(),
            retried_error: None,
            confirms_writes: false,
            sends_first_batch_alone: false,
            calls: Calls::default(),
            callbacks: Callbacks::default(),
            failure: None,
            pool: Pool::default(),
            clock_ms: 0,
        };
        producer.drive(ctx);
        producer
    }

    /// Buffers `record`, and returns a number (counting up from 0) that identifies the record in its delivery report.
    /// Fails if the producer is fenced, the record is too large or the buffer is full.
    ///
    /// The record is not sent until the producer next handles an input or a timer. This call may change the next timer,
    /// so the caller must read [`Machine::deadline`] again.
    pub fn send(&mut self, ctx: &mut Ctx<'_>, record: Record) -> Result<u64, SendError> {
        self.check_send(&record)?;
        Ok(self.buffer(ctx, record))
    }

    pub(super) fn check_send(&self, record: &Record) -> Result<(), SendError> {
        if self.is_fenced() {
            return Err(SendError::Fenced);
        }
        let size = record_size(record);
        if size > self.config.max_request_size {
            return Err(SendError::RecordTooLarge);
        }
        if self.buffered_bytes + size > self.config.buffer_memory {
            return Err(SendError::BufferFull);
        }
        Ok(())
    }

    /// Takes `record` into the buffer, and returns its handle.
    fn buffer(&mut self, ctx: &mut Ctx<'_>, record: Record) -> u64 {
        if self.waiting() == 0 {
            self.retried_error = None;
        }
        self.buffered_bytes += record_size(&record);
        let handle = self.next_handle;
        self.next_handle += 1;
        let count = self.metadata.topic(&record.topic).map_or(0, |t| t.partitions.len());
        if count == 0 || self.is_ending() {
            self.metadata.add_topic(&record.topic);
            let topic = self.topics.entry(record.topic.clone()).or_default();
            topic.waiting.push((record, handle, ctx.ms()));
        } else {
            self.place(ctx, record, handle, count, ctx.ms());
        }
        self.wake_ms = Some(self.wake_ms.map_or(ctx.ms(), |at| at.min(ctx.ms() + self.config.linger_ms)));
        handle
    }

    /// Takes the delivery reports of batches that were acknowledged or failed since the last call, in order.
    pub fn take_deliveries(&mut self) -> Vec<Delivery> {
        std::mem::take(&mut self.deliveries)
    }

    /// Whether the producer uses `acks=all`, so that an acknowledgement means that all in-sync replicas have the
    /// record.
    pub fn acks_all(&self) -> bool {
        self.config.acks == Acks::All
    }

    /// The current producer ID, if the producer has one.
    pub fn producer_id(&self) -> Option<i64> {
        self.identity.map(|(id, _)| id)
    }

    /// The number of records that `send` has accepted so far, whether or not they were delivered.
    pub fn records(&self) -> u64 {
        self.next_handle
    }

    /// The number of bytes of `buffer.memory` in use.
    pub fn buffered_bytes(&self) -> usize {
        self.buffered_bytes
    }

    /// The number of records buffered or in flight.
    pub fn waiting(&self) -> u64 {
        self.next_handle - self.acked - self.failed
    }

    /// The number of records that failed permanently.
    pub(crate) fn failed_records(&self) -> u64 {
        self.failed
    }

    /// The topic's metadata error, or `None` if there is none or its metadata has not arrived.
    pub(crate) fn topic_error(&self, topic: &str) -> Option<ErrorCode> {
        Some(self.metadata.topic_error(topic)).filter(|&code| code != 0).map(ErrorCode::from_code)
    }

    /// Returns an error message if the buffered records can never be sent (`Metadata.maybeThrowExceptionForTopic`). The
    /// causes are a request that cannot be encoded, an API that the broker lacks, an invalid topic, and a failed
    /// login or authorization.
    pub fn fatal_error(&self) -> Option<String> {
        let of_topic = || {
            let error = self.topics.keys().filter_map(|topic| self.topic_error(topic)).find(|e| !e.is_retriable())?;
            Some(format!("{} ({})", error.name(), error.message()))
        };
        self.links.request_error().or(self.access.get()).map(str::to_owned).or_else(of_topic)
    }

    /// Describes why the producer is retrying: the last retriable error, a partition without a leader, or a refused
    /// connection. Use it to explain a record that failed with REQUEST_TIMED_OUT after `delivery.timeout.ms`.
    pub fn retry_cause(&self) -> Option<String> {
        let leaderless = || {
            let mut topics = self.topics.keys().filter_map(|name| self.metadata.topic(name));
            topics.any(|topic| topic.partitions.iter().any(|leader| leader.id < 0))
        };
        let error = self.retried_error.or_else(|| leaderless().then_some(ErrorCode::LeaderNotAvailable));
        let error = error.map(|error| format!("{} ({})", error.name(), error.message()));
        let causes: Vec<String> = error.into_iter().chain(self.links.connect_error()).collect();
        (!causes.is_empty()).then(|| causes.join("; "))
    }

    /// Whether idempotence is in effect, which requires both `enable.idempotence` and `acks=all`. With any other
    /// `acks`, idempotence is silently disabled. Kafka does the same when `enable.idempotence` is not set explicitly.
    fn idempotent(&self) -> bool {
        self.config.enable_idempotence && self.config.acks == Acks::All
    }

    fn command(&mut self, ctx: &mut Ctx<'_>, command: Command) {
        if command != Command::Flush {
            self.calls.is_manual = self.config.manual_transactions && self.config.transactional_id.is_some();
        }
        match command {
            Command::Produce { topic, partition, key, value } => {
                let (key, value) = (key.map(Bytes::from), Some(Bytes::from(value)));
                self.call_send(ctx, Record { topic, partition, key, value, ..Record::default() }, true);
            }
            Command::Producer(command) => self.call(ctx, command),
            Command::Load { topic, records_per_second, size_bytes, keys } => {
                self.generators.retain(|g| g.topic != topic);
                if records_per_second > 0 {
                    let value = Bytes::from(vec![b'x'; size_bytes as usize]);
                    let (records_per_second, began_ms) = (records_per_second.into(), ctx.ms());
                    self.generators.push(Generator { topic, records_per_second, keys, value, began_ms, sent: 0 });
                }
            }
            Command::Flush => self.flush = true,
            Command::CreateTopic { .. } | Command::ConfigureGroup { .. } | Command::Consumer(_) | Command::Type(_) => {}
        }
    }

    /// Runs one pass of the sender: handles responses, expires old batches, advances the transaction and sends ready
    /// batches. Then computes the next wake-up time.
    fn drive(&mut self, ctx: &mut Ctx<'_>) {
        self.links.expire(ctx);
        self.link_events(ctx);
        self.generate(ctx);
        self.place_waiting(ctx);
        self.check_access(ctx);
        self.expire_batches(ctx);
        self.unblock(ctx);
        self.metadata.refresh(ctx, &mut self.links, Tag::Metadata);
        self.send_init_producer_id(ctx);
        self.resolve_sequences(ctx);
        self.drive_calls(ctx);
        self.abort_on_close();
        self.drive_transaction(ctx);
        self.drive_calls(ctx);
        self.drain(ctx);
        // With `acks=0`, sending frees memory.
        while self.config.acks == Acks::None && self.unblock(ctx) {
            self.drain(ctx);
        }
        if self.flush && self.waiting() == 0 {
            self.flush = false;
        }
        if self.closing && self.waiting() == 0 && !self.pool.is_blocked() && self.has_ended() {
            self.closing = false;
            ctx.out.push(Output::Exit);
        }
        self.wake_ms = self.next_wake(ctx.ms());
    }

    fn link_events(&mut self, ctx: &mut Ctx<'_>) {
        for event in self.links.take_events(ctx) {
            match event {
                NetworkEvent::Answer { tag: Tag::Metadata, version, frame, .. } => {
                    self.metadata.handle_response(ctx, &mut self.links, version, &frame, &mut self.rng);
                }
                NetworkEvent::Disconnected { node, .. } => {
                    self.metadata.expire();
                    self.coordinator_lost(node.0);
                }
                NetworkEvent::Lost { tag: Tag::Metadata, .. } => self.metadata.handle_failure(ctx, &mut self.rng),
                NetworkEvent::Answer { tag: Tag::InitProducerId, version, frame, .. } => {
                    self.handle_init_producer_id_response(ctx, version, &frame);
                }
                NetworkEvent::Lost { tag: Tag::InitProducerId, .. } => self.identity_failed(ctx),
                NetworkEvent::Answer { tag: Tag::FindCoordinator(of), version, frame, .. } => {
                    self.handle_find_coordinator_response(ctx, of, version, &frame);
                }
                NetworkEvent::Answer { tag: Tag::TxnOffsetCommit, version, frame, .. } => {
                    self.handle_txn_offset_commit_response(ctx, version, &frame);
                }
                NetworkEvent::Answer { tag: Tag::EndTxn, version, frame, .. } => {
                    self.handle_end_txn_response(ctx, version, &frame)
                }
                NetworkEvent::Lost { tag: Tag::FindCoordinator(of), .. } => {
                    self.coordinator_failed(ctx, of, ErrorCode::NetworkException);
                }
                NetworkEvent::Lost { tag: Tag::EndTxn, .. } => {
                    self.coordinator_failed(ctx, CoordinatorType::Transaction, ErrorCode::NetworkException);
                }
                NetworkEvent::Lost { tag: Tag::TxnOffsetCommit, .. } => {
                    self.coordinator_failed(ctx, CoordinatorType::Group, ErrorCode::NetworkException);
                }
                NetworkEvent::Answer { tag: Tag::Produce(batches, sent_ms), version, frame, .. } => {
                    self.sensors.request_latency.record(ctx.ms(), ctx.ms().saturating_sub(sent_ms));
                    self.handle_produce_response(ctx, batches, version, &frame);
                }
                NetworkEvent::Answer { tag: Tag::Confirmation(batches), .. } => self.confirmed(ctx, batches),
                NetworkEvent::Lost { tag: Tag::Confirmation(batches), .. } => self.unconfirmed(ctx, batches),
                NetworkEvent::Lost { tag: Tag::Produce(batches, _), .. } => {
                    self.metadata.expire();
                    for (topic, partition, serial) in batches {
                        let why = "the connection closed before the response arrived";
                        self.retry_or_fail(ctx, &topic, partition, serial, ErrorCode::NetworkException, why, false);
                    }
                }
            }
        }
    }

    fn next_wake(&self, now_ms: u64) -> Option<u64> {
        let mut at = u64::MAX;
        // Overdue work is waiting for a connection or a response, which arrive as inputs.
        let mut consider = |deadline: u64| {
            if deadline > now_ms {
                at = at.min(deadline);
            }
        };
        self.links.deadline_ms(now_ms).into_iter().for_each(&mut consider);
        self.transaction_deadline_ms().into_iter().for_each(&mut consider);
        self.pool.deadline_ms().into_iter().chain(self.calls.blocks_until_ms).for_each(&mut consider);
        if let Some(deadline) = self.metadata.deadline_ms() {
            consider(deadline.max(now_ms + 50));
        }
        let is_used = !self.topics.is_empty() || self.calls.is_manual;
        if self.idempotent() && self.identity.is_none() && !self.is_init_in_flight && is_used {
            consider(self.identity_not_before_ms.max(now_ms + 50));
        }
        for generator in &self.generators {
            consider(generator.began_ms + ((generator.sent + 1) * 1000).div_ceil(generator.records_per_second));
        }
        let expires = |created_ms: u64| created_ms + self.config.delivery_timeout_ms;
        for topic in self.topics.values() {
            topic.waiting.first().into_iter().for_each(|(_, _, created)| consider(expires(*created)));
            for queue in &topic.partitions {
                queue.in_flight.front().into_iter().for_each(|b| consider(expires(b.created_ms)));
                if let Some(first) = queue.pending.front() {
                    consider(self.due_at(queue, false));
                    consider(expires(first.created_ms));
                }
            }
        }
        (at < u64::MAX).then_some(at)
    }
}

impl Machine for Producer {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        match input {
            Input::Command(command) => self.command(ctx, command),
            Input::Shutdown => self.closing = true,
            input => self.links.handle(ctx, &input),
        }
        self.link_events(ctx);
        self.drive(ctx);
    }

    fn deadline(&self) -> Option<Time> {
        self.wake_ms.map(Time::from_ms)
    }
}
