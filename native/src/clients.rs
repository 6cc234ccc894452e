//! Core's own producer and consumer over real sockets: the machines that the page simulates, driven by the same driver.
//! One that is dropped ends at once, as if its process was killed.

use std::{ops::Deref, time::Duration};

use bytes::Bytes;
use lab_core::{
    client::{
        ClientConfig, Consumer, ConsumerConfig, Delivery, FetchedRecord, Producer, ProducerConfig, Record, SendError,
    },
    command::{Command, ConsumerCommand, OffsetReset},
    id::NodeId,
    job::JobResult,
    program::{Process, Program},
    seam::{Ctx, Input, Machine, Numbering, Outbox},
    tool::{Tool, ToolConfig},
    trace::Event,
    view::{ClientView, ConsumerView, ProducerView},
    wire::error::ErrorCode,
};
use tokio::{
    runtime::Builder,
    task::LocalSet,
    time::{Instant, timeout},
};

use crate::{
    admin,
    clock::Clock,
    driver::{Driver, Limits, NoFiles},
    failure::{Failure, Outcome, While},
    node::random_u64,
};

/// Pull queues are looked at this often although nothing happened.
const LOOK: Duration = Duration::from_millis(20);

/// How long a consumer that ends waits for its coordinator.
pub const CLOSE_WITHIN: Duration = Duration::from_secs(5);

/// Runs `body` on an event loop of its own.
pub fn block_on<T>(body: impl Future<Output = Outcome<T>>) -> Outcome<T> {
    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    let result = LocalSet::new().block_on(&runtime, body);
    // A write to a full pipe, or a name lookup, may still block a thread.
    runtime.shutdown_background();
    result
}

/// A client runs for as long as somebody has it. Its driver's tasks alone would keep it going: a producer that was dropped would
/// go on with its transaction, and take its transactional id back from its successor.
pub(crate) struct Running<M: Machine + 'static>(Driver<M, NoFiles>);

impl<M: Machine + 'static> Deref for Running<M> {
    type Target = Driver<M, NoFiles>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<M: Machine + 'static> Drop for Running<M> {
    fn drop(&mut self) {
        self.0.kill();
    }
}

pub(crate) fn drive<M: Machine + 'static>(
    id: NodeId,
    clock: Clock,
    outbox: Outbox,
    start: impl FnOnce(&mut Ctx<'_>) -> M,
) -> Running<M> {
    let limits = Limits { frame_max: 512 << 20, ..Limits::default() };
    let no_jobs = |_| -> JobResult { unreachable!("clients ask for no jobs") };
    let started =
        Driver::start(id, NoFiles, outbox, clock, limits, no_jobs, |ctx| Ok::<_, std::convert::Infallible>(start(ctx)));
    Running(started.unwrap_or_else(|never| match never {}))
}

/// A producer that is running.
pub struct RunningProducer(Running<Producer>);

impl RunningProducer {
    pub fn start(bootstrap: &str, config: ProducerConfig) -> Outcome<Self> {
        let outbox = Outbox::new(config.id, 0, false);
        Self::open(bootstrap, config, Clock::start(), outbox)
    }

    /// One that tells what it does ([`Self::take_events`]), in the time of `clock`.
    pub fn traced(bootstrap: &str, config: ProducerConfig, clock: Clock) -> Outcome<Self> {
        let outbox = Outbox::new(config.id, 0, true);
        Self::open(bootstrap, config, clock, outbox)
    }

    fn open(bootstrap: &str, config: ProducerConfig, clock: Clock, outbox: Outbox) -> Outcome<Self> {
        let bootstrap = admin::endpoints(bootstrap)?;
        let config = ProducerConfig { bootstrap, seed: random_u64(), ..config };
        Ok(Self(drive(config.id, clock, outbox, |ctx| Producer::start(config, ctx))))
    }

    pub fn take_events(&self) -> Vec<Event> {
        self.0.take_events()
    }

    pub fn view(&self) -> ProducerView {
        self.0.read(|producer, _, _| producer.view())
    }

    /// Hands over one record, waiting while the buffer is full. Deliveries that come meanwhile are returned.
    pub async fn send(&self, record: Record) -> Outcome<Vec<Delivery>> {
        let mut deliveries = Vec::new();
        loop {
            match self.0.with(|producer, ctx| producer.send(ctx, record.clone())) {
                Ok(_) => break,
                Err(SendError::BufferFull) => {
                    deliveries.extend(self.deliveries());
                    self.stirred().await;
                }
                Err(error) => return Err(Failure::new(error.to_string())),
            }
        }
        Ok(deliveries)
    }

    /// Hands over records until the buffer is full, and returns how many. The clock is read once for all of them.
    pub(crate) fn send_many(&self, records: impl Iterator<Item = Record>) -> Outcome<u64> {
        self.0.with(|producer, ctx| {
            let mut taken = 0;
            for record in records {
                match producer.send(ctx, record) {
                    Ok(_) => taken += 1,
                    Err(SendError::BufferFull) => break,
                    Err(error) => return Err(Failure::new(error.to_string())),
                }
            }
            Ok(taken)
        })
    }

    pub fn deliveries(&self) -> Vec<Delivery> {
        self.0.with(|producer, _| producer.take_deliveries())
    }

    /// Sends what is buffered and waits until all is acknowledged or given up.
    pub async fn flush(&self) -> Vec<Delivery> {
        self.begin_flush();
        let mut deliveries = self.deliveries();
        while self.waiting() > 0 {
            self.stirred().await;
            deliveries.extend(self.deliveries());
        }
        deliveries.extend(self.deliveries());
        deliveries
    }

    /// Sends what is buffered, without waiting.
    pub fn begin_flush(&self) {
        self.0.step(Input::Command(Command::Flush));
    }

    /// `beginTransaction`: what is sent from now on counts together, or not at all.
    pub fn begin(&self) {
        self.0.with(|producer, ctx| producer.begin(ctx.ms()));
    }

    /// Commits the transaction or aborts it, and says whether it was committed. An error: another producer has its
    /// transactional id, and this one is of no use any more.
    pub async fn end(&self, committed: bool) -> Outcome<bool> {
        self.0.with(|producer, _| producer.end(committed));
        self.0.step(Input::Wake);
        loop {
            let (outcome, is_fenced) = self.0.with(|producer, _| (producer.take_outcome(), producer.is_fenced()));
            match outcome {
                Some(committed) => return Ok(committed),
                None if is_fenced => return Err(Failure::new("another producer has its transactional id")),
                None => self.stirred().await,
            }
        }
    }

    /// Records that are buffered or under way.
    pub fn waiting(&self) -> u64 {
        self.0.read(|producer, _, _| producer.waiting())
    }

    /// Waits until something has happened, or a moment.
    pub async fn stirred(&self) {
        let _ = timeout(LOOK, self.0.stirred()).await;
    }

    /// What goes wrong now, if anything: "cannot connect to ...".
    pub fn last_error(&self) -> Option<String> {
        self.0.read(|producer, _, _| producer.view().last_error)
    }

    /// See [`Producer::confirm_writes`].
    pub(crate) fn confirm_writes(&self) {
        self.0.with(|producer, _| producer.confirm_writes());
    }

    /// See [`Producer::fatal_error`].
    pub(crate) fn fatal_error(&self) -> Option<String> {
        self.0.read(|producer, _, _| producer.fatal_error())
    }

    /// Adds to a delivery failure the error that caused the retries, which a timeout would hide.
    pub(crate) fn explain(&self, failure: Failure) -> Failure {
        match self.0.read(|producer, _, _| producer.retry_cause()) {
            Some(cause) => failure.next(format!("The last error was: {cause}")),
            None => failure,
        }
    }
}

/// A consumer that is running.
pub struct RunningConsumer(Running<Consumer>);

impl RunningConsumer {
    pub fn start(bootstrap: &str, config: ConsumerConfig) -> Outcome<Self> {
        let outbox = Outbox::new(config.id, 0, false);
        Self::open(bootstrap, config, Clock::start(), outbox)
    }

    fn open(bootstrap: &str, config: ConsumerConfig, clock: Clock, outbox: Outbox) -> Outcome<Self> {
        let bootstrap = admin::endpoints(bootstrap)?;
        let config = ConsumerConfig { bootstrap, seed: random_u64(), ..config };
        Ok(Self(drive(config.id, clock, outbox, |ctx| Consumer::start(config, ctx))))
    }

    pub fn view(&self) -> ConsumerView {
        self.0.read(|consumer, _, _| consumer.view())
    }

    /// Records that have come, without waiting.
    pub fn take_records(&self) -> Vec<FetchedRecord> {
        self.0.with(|consumer, _| consumer.take_records())
    }

    /// Waits a moment for records; empty when none came.
    pub async fn poll(&self) -> Vec<FetchedRecord> {
        let records = self.0.with(|consumer, ctx| consumer.poll(ctx));
        if records.is_empty() {
            self.stirred().await;
            return self.0.with(|consumer, ctx| consumer.poll(ctx));
        }
        records
    }

    /// Waits until something has happened, or a moment.
    pub async fn stirred(&self) {
        let _ = timeout(LOOK, self.0.stirred()).await;
    }

    /// Every assigned partition was read to its high watermark.
    pub fn at_end(&self) -> bool {
        self.0.read(|consumer, _, _| consumer.at_end())
    }

    pub fn last_error(&self) -> Option<String> {
        self.0.read(|consumer, _, _| consumer.view().last_error)
    }

    /// See [`Consumer::fatal_error`].
    pub(crate) fn fatal_error(&self) -> Option<String> {
        self.0.read(|consumer, _, _| consumer.fatal_error().map(str::to_owned))
    }

    /// See [`Consumer::retry_cause`].
    pub(crate) fn retry_cause(&self) -> Option<String> {
        self.0.read(|consumer, _, _| consumer.retry_cause())
    }

    /// See [`Consumer::disable_auto_commit`].
    pub(crate) fn disable_auto_commit(&self) {
        self.0.with(|consumer, _| consumer.disable_auto_commit());
    }

    /// Seeks back to records of the last poll that were not processed, so that no offset commit includes them.
    pub(crate) fn put_back(&self, records: &[FetchedRecord]) {
        // A poll returns the records of each partition together and in order.
        for first in records.chunk_by(|a, b| a.partition == b.partition).map(|run| &run[0]) {
            // A partition that is no longer assigned is not committed either.
            let _ =
                self.0.with(|consumer, ctx| consumer.seek(ctx, &first.partition, OffsetReset::Offset(first.offset)));
        }
    }

    /// What stands where it reads next cannot be read, and why.
    pub fn unreadable(&self) -> Option<String> {
        self.0.read(|consumer, _, _| consumer.unreadable())
    }

    /// Commits and leaves the group, if it is in one; gives up when nobody answers in time.
    pub async fn close(&self) {
        self.begin_close();
        let until = Instant::now() + CLOSE_WITHIN;
        while !self.is_closed() && Instant::now() < until {
            self.stirred().await;
        }
    }

    /// As [`Self::close`], without waiting.
    pub fn begin_close(&self) {
        self.0.step(Input::Shutdown);
    }

    pub fn is_closed(&self) -> bool {
        self.0.read(|consumer, _, _| consumer.is_closed())
    }
}

#[deprecated(since = "0.2.0", note = "use `RunningClient`")]
impl RunningConsumer {
    pub fn traced(bootstrap: &str, config: ConsumerConfig, clock: Clock, numbering: Numbering) -> Outcome<Self> {
        let mut outbox = Outbox::resume(config.id, numbering);
        outbox.set_tracing(true);
        Self::open(bootstrap, config, clock, outbox)
    }

    pub fn take_events(&self) -> Vec<Event> {
        self.0.take_events()
    }

    pub fn tell(&self, command: ConsumerCommand) {
        self.0.step(Input::Command(Command::Consumer(command)));
    }

    pub fn kill(self) -> Numbering {
        self.0.numbering()
    }
}

/// A client of any kind that has an application of its own, and is running.
pub struct RunningClient(Running<Process>);

impl RunningClient {
    /// It tells what it does ([`Self::take_events`]), in the time of `clock`. Its events are counted on from `numbering`:
    /// another one with its id may have told of some.
    pub fn traced(bootstrap: &str, mut config: ClientConfig, clock: Clock, numbering: Numbering) -> Outcome<Self> {
        config.set_bootstrap(admin::endpoints(bootstrap)?);
        let (id, program) = (config.id(), Program::from(config.with_seed(random_u64())));
        let mut outbox = Outbox::resume(id, numbering);
        outbox.set_tracing(true);
        let start = |ctx: &mut Ctx<'_>| program.start(ctx).unwrap_or_else(|_| unreachable!("clients have no disk"));
        Ok(Self(drive(id, clock, outbox, start)))
    }

    pub fn take_events(&self) -> Vec<Event> {
        self.0.take_events()
    }

    pub fn view(&self) -> ClientView {
        self.0.read(|process, _, _| process.client().expect("it is a client").client_view())
    }

    /// Its application has had what it read.
    pub fn forget_results(&self) {
        self.0.with(|process, _| _ = process.take_results());
    }

    /// Tells its application.
    pub fn tell(&self, command: ConsumerCommand) {
        self.0.step(Input::Command(Command::Consumer(command)));
    }

    /// It ends what it does, commits and leaves its group.
    pub fn begin_close(&self) {
        self.0.step(Input::Shutdown);
    }

    /// Whether it has ended: it was asked to, or could not go on.
    pub fn is_closed(&self) -> bool {
        self.0.has_exited()
    }

    /// Ends it as SIGKILL ends a process: its sockets close, and its group is told nothing. Says how far its events were
    /// counted.
    pub fn kill(self) -> Numbering {
        self.0.numbering()
    }
}

/// One of Kafka's tools that is running.
pub struct RunningTool(Running<Tool>);

impl RunningTool {
    pub fn start(config: ToolConfig) -> Self {
        let id = config.client.id;
        Self(drive(id, Clock::start(), Outbox::new(id, 0, false), |ctx| Tool::start_live(config, ctx)))
    }

    /// All that it has printed, and whether it still runs.
    pub fn said(&self) -> (String, bool) {
        self.0.read(|tool, _, _| (tool.said().to_owned(), tool.runs()))
    }

    pub fn type_line(&self, line: String) {
        self.0.step(Input::Command(Command::Type(line)));
    }

    /// Waits until something has happened, or a moment.
    pub async fn stirred(&self) {
        let _ = timeout(LOOK, self.0.stirred()).await;
    }
}

/// The first delivery that failed, as a failure.
pub fn check(deliveries: &[Delivery]) -> Outcome {
    for delivery in deliveries {
        if let Err(code) = delivery.result {
            let count = delivery.handles.len();
            return Err(Failure::new(format!("{count} record(s) were not stored: {}", delivery_error(delivery, code))));
        }
    }
    Ok(())
}

/// Names the destination of a failed delivery and its error. A record has no partition until the topic's metadata is known.
pub(crate) fn delivery_error(delivery: &Delivery, code: i16) -> String {
    let (code, to) = (ErrorCode::from_code(code), &delivery.partition);
    let to = if to.partition < 0 { format!("topic {}", to.topic) } else { format!("partition {to}") };
    format!("{to}: {} ({})", code.name(), code.message())
}

/// Sends one record and waits for its acknowledgement.
pub fn produce_one(
    bootstrap: &str,
    topic: &str,
    partition: Option<i32>,
    key: Option<String>,
    value: String,
) -> Outcome {
    block_on(async {
        let config = ProducerConfig {
            name: "kafka-lab".into(),
            linger_ms: 0,
            delivery_timeout_ms: 15_000,
            ..Default::default()
        };
        let producer = RunningProducer::start(bootstrap, config)?;
        let record = Record {
            topic: topic.into(),
            partition,
            key: key.map(Bytes::from),
            value: Some(value.into()),
            ..Record::default()
        };
        let mut deliveries = producer.send(record).await?;
        while producer.waiting() > 0 {
            if let Some(error) = producer.fatal_error() {
                return Err(Failure::new(format!("the record was not stored: {error}")));
            }
            producer.stirred().await;
        }
        deliveries.extend(producer.deliveries());
        check(&deliveries).map_err(|failure| producer.explain(failure))
    })
}
