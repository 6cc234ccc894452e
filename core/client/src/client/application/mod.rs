//! Applications that are built from processors: they filter, map, route, aggregate and join records, and write them to
//! topics, tables and queues. They use the regular consumer and producer, in a loop like that of Kafka's
//! `TransactionalMessageCopier`. Without processors of its own, an application turns orders into payments.
//!
//! With `exactly-once`, its output and its consumed offsets are committed in one transaction (KIP-98, KIP-447). If the
//! commit fails, it rewinds and reprocesses the records. Side effects outside Kafka are then repeated, because no
//! transaction can undo them.

mod config;
mod expression;
mod label;
mod step;
mod subtopologies;
mod topology;
mod topology_config;

mod connector;
mod join;
mod link;
mod recovery;
mod run;
mod service;
mod source;
mod standby;
mod store;
mod view;
mod work;

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_runtime::{
    command::{Command, ConsumerCommand},
    machine::{Ctx, Input, Machine, Time},
    view::{ExternalKind, TimerView},
};

pub(super) use self::topology_config::topology_settings;
pub use self::{
    config::{APPLICATION_SETTINGS, ApplicationConfig},
    run::event_id,
    topology::{Edge, Topology},
    topology_config::{TOPOLOGY_SETTINGS, TopologyConfig},
    work::source_of,
};
use self::{
    connector::Task,
    join::JoinState,
    link::Link,
    run::Run,
    service::Service,
    standby::Standbys,
    store::{Restoration, Store},
    topology_config::Source,
    work::State,
};
use super::{Consumer, ConsumerConfig, FetchedRecord, OffsetAndEpoch, Producer, ProducerConfig, Results};
use crate::external::{protocol::Response, schema::Schema};

#[derive(Clone, Debug)]
pub struct Application {
    consumer: Consumer,
    producer: Producer,
    topology: Arc<Topology>,
    processing_ms: u64,
    exactly_once: bool,
    doing: State,
    /// Records that were polled but not yet processed.
    given: VecDeque<FetchedRecord>,
    /// For each partition, the offset of the first record in the last poll's result. If those records have to be
    /// processed again, the consumer seeks back to this offset.
    given_from: BTreeMap<TopicPartition, i64>,
    /// The consumer's positions right after the last poll that returned records. Kept only for exactly-once processing.
    polled_to: SortedMap<TopicPartition, OffsetAndEpoch>,
    /// The consumer offsets that were added to the current transaction. They become the group's committed offsets if it
    /// commits.
    read_to: SortedMap<TopicPartition, OffsetAndEpoch>,
    /// The producer's count of failed records at the last poll. A higher count after a flush means that some output for
    /// that poll was not delivered.
    failed_before: u64,
    /// The number of simulated side effects outside Kafka, such as charging a payment. It increases each time a record
    /// is processed, including when the same record is processed again.
    effects: u64,
    /// The number of times that a record was processed again, which repeats its side effect outside Kafka.
    effects_again: u64,
    /// The highest processed offset plus one, for each input partition. A record with a lower offset counts as
    /// reprocessed.
    worked_to: BTreeMap<TopicPartition, i64>,
    committed: u64,
    aborted: u64,
    /// The consumed records that `take_results` has not returned yet.
    read: Vec<FetchedRecord>,
    closing: bool,
    /// The fatal error, if any.
    failed: Option<String>,

    /// The current attempt to process a record, or else the last one.
    run: Option<Run>,
    /// Whether the current record has served its delay at a `wait` processor, and so moves on when processing resumes.
    has_waited: bool,
    /// The response for which the current processor was waiting, from the database, queue broker or schema registry.
    /// The processor takes it when processing of the current record resumes.
    reply: Option<Response>,
    /// The connections to the systems outside Kafka, in the order of `ExternalKind::ALL`.
    links: [Link; 3],
    /// The schema id that the registry returned for each `encode` processor, by the processor's index.
    registered: SortedMap<usize, u32>,
    /// The schemas fetched from the schema registry so far, by schema id. They are the ones that the input records were
    /// written with.
    schemas: SortedMap<u32, Schema>,

    /// The numbers of (successful, failed) attempts to process a record, by the topic that the record was read from.
    counts: SortedMap<String, (u64, u64)>,
    /// The failed attempts so far for each input record that may be processed again, by (partition, offset). Used to
    /// decide whether to retry the record when it next fails.
    failures: SortedMap<(TopicPartition, i64), recovery::Failures>,
    /// The time at which the back-off after a failed attempt ends.
    poll_at_ms: u64,
    /// The latest back-off, with the partition of the record that failed, for display.
    backoff: Option<(TopicPartition, TimerView)>,
    /// The retry-topic partitions that are paused, each with the time at which the application will resume consuming
    /// it.
    paused_until: SortedMap<TopicPartition, TimerView>,

    /// The topics whose partitions have a state store.
    stateful_topics: Vec<String>,
    /// The application's state stores, keyed by input partition number. As in Kafka Streams, each such number is one
    /// task with its own store.
    stores: SortedMap<i32, Store>,
    restore_config: Arc<ConsumerConfig>,
    /// The consumer that reads changelogs. It starts with the first restoration.
    restore_consumer: Option<Consumer>,
    restoration: Option<Restoration>,
    standbys: Standbys,

    /// The offset of the last record read from the application's source, or -1 if none has been read. For a database
    /// table or a message queue, this is the sequence number of the change or message.
    given_to: i64,
    /// The earliest time for the next read of the source table, or the next subscription to the source queue.
    read_at_ms: u64,
    /// The time at which an application that reads a database table next writes its read position to the changelog
    /// topic.
    flush_at_ms: u64,
    /// For an application that reads from a database table: whether its read position has advanced since it last saved
    /// that position to its changelog topic.
    has_moved: bool,
    /// Whether the message being processed must be returned to the source queue instead of being acknowledged.
    requeues: bool,
    /// The unprocessed requests that a user or a scenario sent directly to the application, each converted to a record.
    requests: VecDeque<FetchedRecord>,
    /// The number of requests (not Kafka requests) that this application has accepted from a user or scenario. Each
    /// becomes an input record, so this is also the next such record's offset.
    received: i64,

    join: JoinState,
    task: Task,
    service: Service,
}

impl Application {
    pub fn start(config: ApplicationConfig, ctx: &mut Ctx<'_>) -> Self {
        let (topology, consumer, streams) = (config.topology(), config.main_consumer(), config.streams_member());
        let exactly_once = config.uses_transactions();
        let ApplicationConfig { producer, processing_ms, .. } = config;
        let transactional_id = producer.transactional_id.clone().filter(|_| exactly_once);
        let producer = ProducerConfig { transactional_id, seed: consumer.seed.rotate_left(32), ..producer };
        let mut producer = Producer::start(producer, ctx);
        producer.init_transactions(ctx);
        let restore_config = Arc::new(store::restore_config(&consumer));
        Self {
            consumer: Consumer::start_with(consumer, streams, ctx),
            producer,
            processing_ms,
            exactly_once,
            doing: State::Polling,
            given: VecDeque::new(),
            given_from: BTreeMap::new(),
            polled_to: SortedMap::new(),
            read_to: SortedMap::new(),
            failed_before: 0,
            effects: 0,
            effects_again: 0,
            worked_to: BTreeMap::new(),
            committed: 0,
            aborted: 0,
            read: Vec::new(),
            closing: false,
            failed: None,
            run: None,
            has_waited: false,
            reply: None,
            links: ExternalKind::ALL.map(Link::new),
            registered: SortedMap::new(),
            schemas: SortedMap::new(),
            counts: SortedMap::new(),
            failures: SortedMap::new(),
            poll_at_ms: 0,
            backoff: None,
            paused_until: SortedMap::new(),
            stateful_topics: topology.stateful_topics(),
            stores: SortedMap::new(),
            restore_consumer: None,
            restoration: None,
            standbys: Standbys::default(),
            given_to: -1,
            read_at_ms: ctx.ms(),
            flush_at_ms: ctx.ms() + topology.config.offset_flush_interval_ms,
            has_moved: false,
            requeues: false,
            requests: VecDeque::new(),
            received: 0,
            join: JoinState::start(topology.join(), &restore_config, ctx),
            task: Task::default(),
            service: Service::start(&topology, ctx),
            restore_config,
            topology: Arc::new(topology),
        }
    }

    pub fn consumer(&self) -> &Consumer {
        &self.consumer
    }

    pub fn producer(&self) -> &Producer {
        &self.producer
    }

    fn link(&mut self, kind: ExternalKind) -> &mut Link {
        &mut self.links[kind as usize]
    }

    /// Returns the time at which the application must next wake up, if any. That is when it finishes processing the
    /// current record, when a back-off ends, or when it next reads its source.
    fn timer_ms(&self) -> Option<u64> {
        match (self.doing, &self.topology.config.source) {
            (State::Working { done_ms }, _) => Some(done_ms),
            (State::CallingService, _) => self.service.blocked_at_ms,
            (State::BackingOff, _) => Some(self.poll_at_ms),
            (State::Polling, _) if self.closing => None,
            (State::Polling, Source::Table(_)) => Some(self.read_at_ms),
            (State::Polling, Source::Queue(_)) => {
                (!self.links[ExternalKind::QueueBroker as usize].is_subscribed).then_some(self.read_at_ms)
            }
            (State::Polling, _) => self.paused_until.values().map(|timer| timer.at.as_ms()).min(),
            _ => None,
        }
    }

    /// Removes and returns the producer's delivery reports and the records consumed since the last call.
    pub(super) fn take_results(&mut self) -> Results {
        Results { deliveries: self.producer.take_deliveries(), records: std::mem::take(&mut self.read) }
    }
}

impl Machine for Application {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        match input {
            // Finish processing the polled records first.
            Input::Shutdown => self.closing = true,
            Input::Command(Command::Consumer(ConsumerCommand::Processing { ms })) => self.processing_ms = ms,
            Input::Command(Command::Produce { key, value, .. }) => self.accept_request(ctx, key, value),
            Input::Command(command) => self.consumer.handle(ctx, Input::Command(command)),
            input if self.serve(ctx, &input) => {}
            input => {
                self.links.iter_mut().chain(&mut self.service.callees).for_each(|link| link.handle(ctx, &input));
                let others = self
                    .restore_consumer
                    .iter_mut()
                    .chain(&mut self.join.global_consumer)
                    .chain(&mut self.standbys.consumer);
                others.for_each(|consumer| consumer.handle(ctx, input.clone()));
                self.producer.handle(ctx, input.clone());
                self.consumer.handle(ctx, input);
            }
        }
        self.drive(ctx);
    }

    fn deadline(&self) -> Option<Time> {
        let links = self.links.iter().chain(&self.service.callees).filter_map(|link| link.deadline_ms);
        let own = links.chain(self.timer_ms()).map(Time::from_ms);
        let others = self.restore_consumer.iter().chain(&self.join.global_consumer).chain(&self.standbys.consumer);
        let others = others.filter_map(Machine::deadline);
        self.consumer.deadline().into_iter().chain(self.producer.deadline()).chain(others).chain(own).min()
    }
}
