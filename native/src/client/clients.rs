//! Core's producer and consumer over real sockets: the same state machines that the page simulates, run by the native
//! driver. Dropping a client stops it immediately, as if its process were killed.

mod tally;

use std::{ops::Deref, time::Duration};

use bytes::Bytes;
use lab_client::{
    client::{
        ClientConfig, Consumer, ConsumerConfig, Delivery, FetchedRecord, Producer, ProducerConfig, Record, SendError,
    },
    tool::{Tool, ToolConfig, admin::delete_records},
};
use lab_common::id::NodeId;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    command::{AdminCommand, Command, ConsumerCommand},
    job::JobResult,
    machine::{Ctx, Input, Machine, Numbering, Outbox},
    trace::Event,
    view::{Action, ClientView, ProducerView},
};
use lab_sim::program::{Process, Program};
use tokio::{runtime::Builder, task::LocalSet, time::timeout};

pub(crate) use self::tally::Tally;
use crate::{
    base::{
        clock::Clock,
        driver::{Driver, Limits, NoFiles},
        failure::{Failure, Outcome, While},
        random::random_u64,
        tls::Connector,
    },
    client::admin::{self, Client, Connections, Target, create_topic, read_only},
};

/// The timeout of a client's `wait_for_activity` method. A caller that waits in a loop therefore checks for results at
/// least this often.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The time limit for closing a consumer cleanly, which includes committing its offsets and leaving its group.
pub(crate) const CLOSE_WITHIN: Duration = Duration::from_secs(5);

/// Runs the future `body` to completion on a new single-threaded tokio runtime, and returns its result.
pub fn block_on<T>(body: impl Future<Output = Outcome<T>>) -> Outcome<T> {
    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    let result = LocalSet::new().block_on(&runtime, body);
    // A write to a full pipe, or a name lookup, may still block a thread.
    runtime.shutdown_background();
    result
}

/// A handle to a client state machine that runs on real sockets.
///
/// Dropping the handle kills the client and its background tasks. Otherwise a dropped transactional producer would
/// continue its transaction, and fence the producer that replaces it.
pub(crate) struct Running<M: Machine + 'static>(Driver<M, NoFiles>);

impl<M: Machine + 'static> Running<M> {
    /// Encrypts all of the client's connections with `tls`, if it is set.
    pub(crate) fn with_tls(self, tls: Option<Connector>) -> Self {
        self.0.set_tls(move |_, _| tls.clone());
        self
    }

    /// Applies the settings of `target` that the driver enforces: TLS, and the allow list of a read-only client.
    fn secured_for(self, target: Target) -> Self {
        let running = self.with_tls(target.security.tls.clone());
        if target.security.is_read_only {
            running.set_guard(move |frame| read_only::check(&target, frame).map_err(|failure| failure.to_string()));
        }
        running
    }

    /// Returns the error of the driver after which retrying cannot help.
    fn driver_failure(&self) -> Option<String> {
        self.0.rejection().or_else(|| self.0.tls_failure())
    }
}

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
    let no_jobs = |_| -> JobResult { unreachable!("clients never submit jobs") };
    let started =
        Driver::start(id, NoFiles, outbox, clock, limits, no_jobs, |ctx| Ok::<_, std::convert::Infallible>(start(ctx)));
    Running(started.unwrap_or_else(|never| match never {}))
}

/// A Kafka producer connected to a real cluster. Dropping it stops it immediately, without a flush.
pub struct RunningProducer(Running<Producer>);

impl RunningProducer {
    pub fn start(bootstrap: impl Into<Target>, config: ProducerConfig) -> Outcome<Self> {
        let outbox = Outbox::new(config.id, 0, false);
        Self::open(bootstrap, config, Clock::start(), outbox)
    }

    /// Starts a producer that records trace events, which [`Self::take_events`] returns. `clock` supplies their
    /// timestamps.
    pub(crate) fn traced(bootstrap: impl Into<Target>, config: ProducerConfig, clock: Clock) -> Outcome<Self> {
        let outbox = Outbox::new(config.id, 0, true);
        Self::open(bootstrap, config, clock, outbox)
    }

    fn open(bootstrap: impl Into<Target>, config: ProducerConfig, clock: Clock, outbox: Outbox) -> Outcome<Self> {
        let target = bootstrap.into();
        let bootstrap = admin::endpoints(&target.bootstrap)?;
        let config = ProducerConfig { bootstrap, security: target.security.client(), seed: random_u64(), ..config };
        Ok(Self(drive(config.id, clock, outbox, |ctx| Producer::start(config, ctx)).secured_for(target)))
    }

    pub(crate) fn take_events(&self) -> Vec<Event> {
        self.0.take_events()
    }

    pub(crate) fn view(&self) -> ProducerView {
        self.0.read(|producer, _, _| producer.view())
    }

    /// Adds one record to the producer's buffer, waiting while the buffer is full. Returns the results of earlier sends
    /// that completed during the wait.
    pub async fn send(&self, record: Record) -> Outcome<Vec<Delivery>> {
        let mut deliveries = Vec::new();
        loop {
            match self.0.with(|producer, ctx| producer.send(ctx, record.clone())) {
                Ok(_) => break,
                Err(SendError::BufferFull) => {
                    deliveries.extend(self.deliveries());
                    self.wait_for_activity().await;
                }
                Err(error) => return Err(Failure::new(error.to_string())),
            }
        }
        Ok(deliveries)
    }

    /// Adds records to the producer's buffer until it is full, without waiting, and returns how many were accepted. It
    /// reads the clock only once for all of them.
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

    /// Sends the buffered records and waits until each is acknowledged or has failed. Returns all send results that
    /// have not been collected yet.
    pub async fn flush(&self) -> Vec<Delivery> {
        self.begin_flush();
        let mut deliveries = self.deliveries();
        while self.waiting() > 0 {
            self.wait_for_activity().await;
            deliveries.extend(self.deliveries());
        }
        deliveries.extend(self.deliveries());
        deliveries
    }

    /// Starts sending the buffered records, without waiting.
    pub(crate) fn begin_flush(&self) {
        self.0.step(Input::Command(Command::Flush));
    }

    /// Begins a transaction, like `KafkaProducer.beginTransaction` in the Java client.
    pub fn begin(&self) {
        self.0.with(|producer, ctx| producer.begin(ctx.ms()));
    }

    /// Commits the transaction if `committed` is true, and otherwise aborts it. Waits for the outcome, and returns
    /// whether it was committed. Fails if another producer with the same transactional ID has fenced this one, which is
    /// then unusable.
    pub async fn end(&self, committed: bool) -> Outcome<bool> {
        self.0.with(|producer, _| producer.end(committed));
        self.0.step(Input::Wake);
        loop {
            let (outcome, is_fenced) = self.0.with(|producer, _| (producer.take_outcome(), producer.is_fenced()));
            match outcome {
                Some(committed) => return Ok(committed),
                None if is_fenced => {
                    return Err(Failure::new(
                        "the producer was fenced by another producer with the same transactional id",
                    ));
                }
                None => self.wait_for_activity().await,
            }
        }
    }

    /// Returns the number of records that are buffered or in flight.
    pub(crate) fn waiting(&self) -> u64 {
        self.0.read(|producer, _, _| producer.waiting())
    }

    /// Waits until the producer has handled an input, such as a response or a timer, or at most 20 ms.
    pub(crate) async fn wait_for_activity(&self) {
        let _ = timeout(POLL_INTERVAL, self.0.wait_for_activity()).await;
    }

    /// Makes the producer report an `acks=0` batch as delivered only after the broker has read it. See
    /// [`Producer::confirm_writes`].
    pub(crate) fn confirm_writes(&self) {
        self.0.with(|producer, _| producer.confirm_writes());
    }

    /// See [`Producer::send_first_batch_alone`].
    pub(crate) fn send_first_batch_alone(&self) {
        self.0.with(|producer, _| producer.send_first_batch_alone());
    }

    /// Returns the error that prevents the buffered records from ever being sent, such as an invalid topic, or `None`
    /// if there is none. See [`Producer::fatal_error`].
    pub(crate) fn fatal_error(&self) -> Option<String> {
        self.0.read(|producer, _, _| producer.fatal_error()).or_else(|| self.0.driver_failure())
    }

    /// Describes the last error after which the producer retried. See [`Producer::retry_cause`].
    pub(crate) fn retry_cause(&self) -> Option<String> {
        self.0.read(|producer, _, _| producer.retry_cause())
    }

    /// Returns `failure` with a note about the last error after which the producer retried, if there was one. Without
    /// the note, the user might see only a delivery timeout and not its cause.
    pub(crate) fn explain(&self, failure: Failure) -> Failure {
        let cause = match self.0.tls_failure() {
            Some(tls) => Some(tls).filter(|tls| !failure.cause().contains(tls.as_str())),
            None => self.retry_cause(),
        };
        with_last_error(failure, cause)
    }
}

pub(crate) fn with_last_error(failure: Failure, error: Option<String>) -> Failure {
    match error {
        Some(error) => failure.next(format!("The last error was: {error}")),
        None => failure,
    }
}

/// A Kafka consumer connected to a real cluster. Dropping it stops it immediately, without leaving its group.
pub struct RunningConsumer(Running<Consumer>);

impl RunningConsumer {
    pub fn start(bootstrap: impl Into<Target>, config: ConsumerConfig) -> Outcome<Self> {
        let outbox = Outbox::new(config.id, 0, false);
        Self::open(bootstrap, config, Clock::start(), outbox)
    }

    fn open(bootstrap: impl Into<Target>, config: ConsumerConfig, clock: Clock, outbox: Outbox) -> Outcome<Self> {
        let target = bootstrap.into();
        let bootstrap = admin::endpoints(&target.bootstrap)?;
        let config = ConsumerConfig { bootstrap, security: target.security.client(), seed: random_u64(), ..config };
        Ok(Self(drive(config.id, clock, outbox, |ctx| Consumer::start(config, ctx)).secured_for(target)))
    }

    /// Waits briefly for records. The result is empty if none arrived.
    pub async fn poll(&self) -> Vec<FetchedRecord> {
        let records = self.0.with(|consumer, ctx| consumer.poll(ctx));
        if records.is_empty() {
            self.wait_for_activity().await;
            return self.0.with(|consumer, ctx| consumer.poll(ctx));
        }
        records
    }

    /// Waits until the consumer has handled an input, such as a response or a timer, or at most 20 ms.
    pub(crate) async fn wait_for_activity(&self) {
        let _ = timeout(POLL_INTERVAL, self.0.wait_for_activity()).await;
    }

    /// Whether every assigned partition has been read to its high watermark.
    pub fn at_end(&self) -> bool {
        self.0.read(|consumer, _, _| consumer.at_end())
    }

    pub(crate) fn last_error(&self) -> Option<String> {
        self.0.read(|consumer, _, _| consumer.view().last_error)
    }

    /// Returns the error that stopped the consumer permanently, or `None` if there is none. See
    /// [`Consumer::fatal_error`].
    pub(crate) fn fatal_error(&self) -> Option<String> {
        self.0.read(|consumer, _, _| consumer.fatal_error().map(str::to_owned)).or_else(|| self.0.driver_failure())
    }

    /// Describes the error that is currently making the consumer retry, or returns `None` if it is not retrying. See
    /// [`Consumer::retry_cause`].
    pub(crate) fn retry_cause(&self) -> Option<String> {
        self.0.read(|consumer, _, _| consumer.retry_cause())
    }

    /// Returns an error message if the consumer is stuck at a record batch that it cannot decode, and otherwise `None`.
    pub(crate) fn unreadable(&self) -> Option<String> {
        self.0.read(|consumer, _, _| consumer.unreadable())
    }
}

/// A producer, consumer or application from a simulator scenario, running against a real cluster. Besides the Kafka
/// client, it runs the scenario's application logic, such as a consumer's poll loop.
pub(crate) struct RunningClient(Running<Process>);

impl RunningClient {
    /// Starts a client that records trace events, timestamped by `clock`. Get them with [`Self::take_events`].
    ///
    /// Event IDs are allocated from `numbering`. When restarting a client, pass the value that `kill` returned, so that
    /// no ID is reused.
    pub(crate) fn traced(
        bootstrap: impl Into<Target>,
        mut config: ClientConfig,
        clock: Clock,
        numbering: Numbering,
    ) -> Outcome<Self> {
        let target = bootstrap.into();
        config.set_bootstrap(admin::endpoints(&target.bootstrap)?);
        config.set_security(target.security.client());
        let (id, program) = (config.id(), Program::from(config.with_seed(random_u64())));
        let mut outbox = Outbox::resume(id, numbering);
        outbox.set_tracing(true);
        let start = |ctx: &mut Ctx<'_>| program.start(ctx).unwrap_or_else(|_| unreachable!("clients have no disk"));
        Ok(Self(drive(id, clock, outbox, start).secured_for(target)))
    }

    pub(crate) fn take_events(&self) -> Vec<Event> {
        self.0.take_events()
    }

    pub(crate) fn view(&self) -> ClientView {
        self.0.read(|process, _, _| process.client().expect("it is a client").client_view())
    }

    /// Discards the client's queued delivery reports and consumed records. Call this regularly, because they otherwise
    /// accumulate in memory.
    pub(crate) fn discard_results(&self) {
        self.0.with(|process, _| _ = process.take_results());
    }

    /// Sends `command` to this client's application logic, such as a consumer's poll loop.
    pub(crate) fn send_command(&self, command: ConsumerCommand) {
        self.0.step(Input::Command(Command::Consumer(command)));
    }

    /// Starts a clean shutdown without waiting for it. The client finishes its current work, commits its offsets and
    /// leaves its consumer group.
    pub(crate) fn begin_close(&self) {
        self.0.step(Input::Shutdown);
    }

    /// Whether the client has exited, on request or after a fatal error.
    pub(crate) fn is_closed(&self) -> bool {
        self.0.has_exited()
    }

    /// Stops the client as SIGKILL would: it closes its sockets without leaving its consumer group. Returns the
    /// client's event ID counters. Pass them to `traced` on a restart, so that no ID is reused.
    pub(crate) fn kill(self) -> Numbering {
        self.0.numbering()
    }
}

/// A running Kafka command-line tool.
pub(crate) struct RunningTool(Running<Tool>);

impl RunningTool {
    pub(crate) fn start(mut config: ToolConfig, target: Target) -> Self {
        config.client.security = target.security.client();
        let id = config.client.id;
        let outbox = Outbox::new(id, 0, false);
        Self(drive(id, Clock::start(), outbox, |ctx| Tool::start_live(config, ctx)).secured_for(target))
    }

    /// Returns the reason why a request of a read-only tool was not sent. The tool cannot continue after that.
    pub(crate) fn rejection(&self) -> Option<String> {
        self.0.rejection()
    }

    pub(crate) fn wants_input(&self) -> bool {
        self.0.read(|tool, _, _| tool.wants_input())
    }

    /// Returns the tool's output so far, and whether it is still running.
    pub(crate) fn output(&self) -> (String, bool) {
        self.0.read(|tool, _, _| (tool.console_output().to_owned(), tool.runs()))
    }

    pub(crate) fn type_line(&self, line: String) {
        self.0.step(Input::Command(Command::Type(line)));
    }

    /// Waits until the command-line tool has handled another input, such as a response or a timer. Returns after 20 ms
    /// if it has handled none.
    pub(crate) async fn wait_for_activity(&self) {
        let _ = timeout(POLL_INTERVAL, self.0.wait_for_activity()).await;
    }
}

/// Checks a producer's send results. If any record was not delivered, fails with their number and the first error.
pub fn check(deliveries: &[Delivery]) -> Outcome {
    let mut tally = Tally::default();
    tally.add(deliveries);
    tally
        .first_error
        .as_ref()
        .map_or(Ok(()), |(_, error)| Err(Failure::new(format!("{}: {error}", tally.undelivered()))))
}

/// Formats the message for a failed send: its partition, and the name and description of the error `code`. Names only
/// the topic if no partition was assigned yet.
fn delivery_error(delivery: &Delivery, code: i16) -> String {
    let (code, to) = (ErrorCode::from_code(code), &delivery.partition);
    let to = if to.partition < 0 { format!("topic {}", to.topic) } else { format!("partition {to}") };
    format!("{to}: {} ({})", code.name(), code.message())
}

/// Sends one record and waits for its acknowledgement.
pub(crate) fn produce_one(
    bootstrap: impl Into<Target>,
    topic: &str,
    partition: Option<i32>,
    key: Option<String>,
    value: String,
) -> Outcome {
    let (key, value) = (key.map(Bytes::from), Some(value.into()));
    let record = Record { topic: topic.into(), partition, key, value, ..Record::default() };
    send_one(bootstrap.into(), ProducerConfig::default(), record).map(drop)
}

/// Sends one record with a new producer. Returns its partition and, unless `acks=0`, its offset.
pub(crate) fn send_one(bootstrap: Target, config: ProducerConfig, record: Record) -> Outcome<(i32, Option<i64>)> {
    block_on(async {
        let name = bootstrap.security.client_id().into();
        let config = ProducerConfig { name, linger_ms: 0, delivery_timeout_ms: 15_000, ..config };
        let producer = RunningProducer::start(bootstrap, config)?;
        producer.confirm_writes();
        let mut deliveries = producer.send(record).await?;
        while producer.waiting() > 0 {
            if let Some(error) = producer.fatal_error() {
                return Err(Failure::new(format!("the record was not stored: {error}")));
            }
            producer.wait_for_activity().await;
        }
        deliveries.extend(producer.deliveries());
        let delivery = deliveries.first().ok_or_else(|| Failure::new("the record got no result"))?;
        check(&deliveries).map_err(|mut failure| {
            failure.kafka_error = delivery.result.err().map(ErrorCode::from_code);
            producer.explain(failure)
        })?;
        Ok((delivery.partition.partition, delivery.result.ok().filter(|offset| *offset >= 0)))
    })
}

/// Performs an action that was requested on the web page, as an ordinary Kafka client: creates a topic, produces a
/// record or runs an admin command. Fails for any other action.
pub fn perform(bootstrap: impl Into<Target>, action: Action) -> Outcome {
    let bootstrap = &bootstrap.into();
    match action {
        Action::CreateTopic { topic, partitions, replication_factor, configs } => {
            create_topic(bootstrap, &topic, partitions, replication_factor, &configs)
        }
        Action::Produce { producer: _, topic, partition, key, value } => {
            produce_one(bootstrap, &topic, partition, key, value)
        }
        Action::Admin { command: AdminCommand::DeleteRecords { partition, before } } => {
            Ok(delete_records(&mut Connections::new(bootstrap), &partition, before).map(drop)?)
        }
        Action::Admin { command } => command.send_with(&mut Client::connect_to_controller(bootstrap)?),
        _ => Err(Failure::new("a Kafka client cannot perform this action")),
    }
}
