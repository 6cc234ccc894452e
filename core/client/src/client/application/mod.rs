//! A consume-transform-produce application that turns orders into payments. It uses the regular consumer and producer,
//! in a loop like that of Kafka's `TransactionalMessageCopier`.
//!
//! With `exactly-once`, its output and its consumed offsets are committed in one transaction (KIP-98, KIP-447). If the
//! commit fails, it rewinds and reprocesses the records. Side effects outside Kafka are then repeated, because no
//! transaction can undo them.

mod config;
mod work;

use std::collections::{BTreeMap, VecDeque};

use lab_common::id::TopicPartition;
use lab_runtime::{
    command::{Command, ConsumerCommand},
    seam::{Ctx, Input, Machine, Time},
    view::{ApplicationPhase, ApplicationView, ConsumerView},
};

use self::work::State;
pub use self::{
    config::{APPLICATION_SETTINGS, ApplicationConfig},
    work::source_of,
};
use super::{Consumer, FetchedRecord, OffsetAndEpoch, Producer, ProducerConfig, Results};

#[derive(Clone, Debug)]
pub struct Application {
    consumer: Consumer,
    producer: Producer,
    into: String,
    processing_ms: u64,
    exactly_once: bool,
    doing: State,
    /// Records that were polled but not yet processed.
    given: VecDeque<FetchedRecord>,
    /// The offset of the first record that the last poll returned for each partition. The consumer seeks back to it if
    /// processing has to be repeated.
    given_from: BTreeMap<TopicPartition, i64>,
    /// The consumer offsets that were added to the current transaction. They become the group's committed offsets if it
    /// commits.
    read_to: BTreeMap<TopicPartition, OffsetAndEpoch>,
    /// The producer's count of failed records at the time of the last poll. A higher count after a flush means that
    /// some output of that poll was not delivered.
    failed_before: u64,
    /// The number of simulated side effects outside Kafka, such as charging a payment. Processing a record causes one,
    /// and so does reprocessing it.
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
}

impl Application {
    pub fn start(config: ApplicationConfig, ctx: &mut Ctx<'_>) -> Self {
        let ApplicationConfig { consumer, producer, into, processing_ms, exactly_once } = config;
        let transactional_id = producer.transactional_id.clone().filter(|_| exactly_once);
        let producer = ProducerConfig { transactional_id, seed: consumer.seed.rotate_left(32), ..producer };
        let mut producer = Producer::start(producer, ctx);
        producer.init_transactions(ctx);
        Self {
            consumer: Consumer::start(consumer, ctx),
            producer,
            into,
            processing_ms,
            exactly_once,
            doing: State::Polling,
            given: VecDeque::new(),
            given_from: BTreeMap::new(),
            read_to: BTreeMap::new(),
            failed_before: 0,
            effects: 0,
            effects_again: 0,
            worked_to: BTreeMap::new(),
            committed: 0,
            aborted: 0,
            read: Vec::new(),
            closing: false,
            failed: None,
        }
    }

    pub fn consumer(&self) -> &Consumer {
        &self.consumer
    }

    pub fn producer(&self) -> &Producer {
        &self.producer
    }

    pub fn view(&self) -> ApplicationView {
        let consumer = self.consumer.view();
        ApplicationView {
            consumer: ConsumerView {
                working_on: self.given.front().map(|record| (record.partition.clone(), record.offset)),
                unprocessed: self.given.len() as u64,
                processing_ms: self.processing_ms,
                last_error: self.failed.clone().or(consumer.last_error),
                ..consumer
            },
            producer: self.producer.view(),
            into: self.into.clone(),
            exactly_once: self.exactly_once,
            phase: self.phase(),
            effects: self.effects,
            effects_again: self.effects_again,
            committed: self.committed,
            aborted: self.aborted,
        }
    }

    fn phase(&self) -> ApplicationPhase {
        match self.doing {
            State::Polling => ApplicationPhase::Polling,
            State::Working { .. } => ApplicationPhase::Processing,
            State::Ending if self.producer.is_aborting() => ApplicationPhase::AbortingTransaction,
            State::Ending if self.producer.is_sending_offsets() => ApplicationPhase::SendingOffsets,
            State::Ending => ApplicationPhase::CommittingTransaction,
            State::Flushing => ApplicationPhase::Flushing,
            State::Committing => ApplicationPhase::CommittingOffsets,
            State::Leaving => ApplicationPhase::Closing,
        }
    }

    /// Removes and returns the producer's delivery reports and the records consumed since the last call.
    pub(super) fn take_results(&mut self) -> Results {
        Results { deliveries: self.producer.take_deliveries(), records: std::mem::take(&mut self.read) }
    }

    /// Whether the application has shut down or failed, and has left its group.
    pub fn is_closed(&self) -> bool {
        self.consumer.is_closed()
    }
}

impl Machine for Application {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        match input {
            // Finish processing the polled records first.
            Input::Shutdown => self.closing = true,
            Input::Command(Command::Consumer(ConsumerCommand::Processing { ms })) => self.processing_ms = ms,
            Input::Command(command) => self.consumer.handle(ctx, Input::Command(command)),
            input => {
                self.producer.handle(ctx, input.clone());
                self.consumer.handle(ctx, input);
            }
        }
        self.drive(ctx);
    }

    fn deadline(&self) -> Option<Time> {
        let works = if let State::Working { done_ms } = self.doing { Some(Time::from_ms(done_ms)) } else { None };
        self.consumer.deadline().into_iter().chain(self.producer.deadline()).chain(works).min()
    }
}
