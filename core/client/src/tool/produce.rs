//! `kafka-console-producer`: each line of standard input becomes a record (`org.apache.kafka.tools.ConsoleProducer`).

mod reader;

use std::collections::BTreeMap;

use lab_common::printable::printable;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    command::Command,
    seam::{Ctx, Input, Machine, Output, Time},
};

use self::reader::Reader;
use super::{
    END_OF_INPUT, INTERRUPT, Run, Spec,
    cluster::{Stop, ToolError, failed},
    errors::exception,
    flags::Flags,
    lines::{Line, LineSplitter},
    properties::{self, Configurable},
    streams::Out,
};
use crate::client::{Acks, AdminConfig, Producer, ProducerConfig, Record, SendError};

pub(super) const CONSOLE_PRODUCER: Spec = Spec {
    name: "kafka-console-producer",
    about: "Read lines from standard input and write them to a topic",
    usage: "--topic TOPIC [--reader-property KEY=VALUE]... [--command-property KEY=VALUE]... [OPTIONS]",
    flags: "topic= reader-property* reader-config= line-reader= command-property* request-required-acks= batch-size= \
            request-timeout-ms= timeout= sync compression-codec? max-memory-bytes= max-partition-memory-bytes= \
            message-send-max-retries= metadata-expiry-ms= retry-backoff-ms= property* producer-property* \
            producer.config= max-block-ms! socket-buffer-size!",
    run: Run::Produces,
    refused: |refusal, _| refusal.text.clone(),
};

/// The deprecated flags of `kafka-console-producer`, as (old name, new name). Using one prints a warning (KIP-1147).
const DEPRECATED: [(&str, &str); 3] =
    [("producer.config", "command-config"), ("producer-property", "command-property"), ("property", "reader-property")];

/// Pairs of a command-line flag and the producer property that it overrides (`CommandLineUtils.maybeMergeOptions`).
const PROPERTY_FLAGS: [(&str, &str); 9] = [
    ("request-required-acks", "acks"),
    ("batch-size", "batch.size"),
    ("max-partition-memory-bytes", "batch.size"),
    ("request-timeout-ms", "request.timeout.ms"),
    ("timeout", "linger.ms"),
    ("max-memory-bytes", "buffer.memory"),
    ("message-send-max-retries", "retries"),
    ("metadata-expiry-ms", "metadata.max.age.ms"),
    ("retry-backoff-ms", "retry.backoff.ms"),
];

/// The console producer stops reading input while this many records are unacknowledged. Otherwise records could queue
/// for so long that their `delivery.timeout.ms` expires.
const MAX_UNACKNOWLEDGED: u64 = 50_000;

#[derive(Clone)]
pub(super) struct ConsoleProducer {
    producer: Producer,
    topic: String,
    lines: LineSplitter,
    reader: Reader,
    /// Whether `--sync` is set. If so, the tool sends one record at a time, and stops reading input after the first
    /// failure.
    is_sync: bool,
    /// Whether the user set Kafka Lab's `aborts` property, which makes the producer abort some transactions on purpose.
    /// If so, aborted transactions are not reported as errors.
    expects_aborts: bool,
    /// Whether input comes from a process's standard input rather than the page's console.
    is_piped: bool,
    /// A parsed record that the producer could not accept yet, because too many records are unacknowledged. No more
    /// input is read until it is accepted.
    held: Option<Record>,
    /// The key and value sizes of each unacknowledged record, for error messages. Indexed by the handle that
    /// `Producer::send` returned.
    sizes: BTreeMap<u64, Sizes>,
    stored: u64,
    phase: Phase,
}

type Sizes = [Option<usize>; 2];

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Reading,
    /// Standard input has ended or the tool was interrupted. The lines already read are still being passed to the
    /// producer.
    Draining,
    /// The producer is shutting down and accepts no more lines. The tool exits once its remaining records are
    /// acknowledged or have failed.
    Closing,
}

impl ConsoleProducer {
    /// Starts `kafka-console-producer` with the given flags. `client` supplies the producer's node ID, random seed and
    /// bootstrap servers. Set `is_piped` if input comes from a process's standard input rather than the web page's
    /// console.
    pub fn start(
        flags: &Flags,
        client: &AdminConfig,
        is_piped: bool,
        ctx: &mut Ctx<'_>,
        out: &mut Out,
    ) -> Result<Self, Stop> {
        flags.require("topic")?;
        let (config, reader) = (config(flags, client, out)?, Reader::read(flags)?);
        for (old, new) in DEPRECATED.into_iter().filter(|(old, _)| flags.has(old)) {
            out.warn(&format!(
                "Warning: --{old} is deprecated and will be removed in a future version. Use --{new} instead."
            ));
        }
        let (lines, expects_aborts) = (LineSplitter::new(config.max_request_size), config.aborts > 0);
        let mut producer = Producer::start(config, ctx);
        producer.send_first_batch_alone();
        if is_piped {
            producer.confirm_writes();
        }
        Ok(Self {
            producer,
            topic: flags.value("topic").unwrap_or_default().into(),
            lines,
            reader,
            is_sync: flags.has("sync"),
            expects_aborts,
            is_piped,
            held: None,
            sizes: BTreeMap::new(),
            stored: 0,
            phase: Phase::Reading,
        })
    }

    /// Whether the tool can take more standard input: input has not ended, and no record is waiting for space in the
    /// producer.
    pub fn wants_input(&self) -> bool {
        self.phase == Phase::Reading && self.held.is_none()
    }

    /// Buffers bytes of standard input for the next [`Self::handle`]. An empty slice signals the end of input.
    pub fn input(&mut self, bytes: &[u8]) {
        if self.phase == Phase::Reading {
            self.lines.push(bytes);
            if bytes.is_empty() {
                self.lines.finish();
                self.phase = Phase::Draining;
            }
        }
    }

    /// Handles a network event, timer, typed line or interrupt, then passes the buffered input lines to the producer.
    /// Returns `true` once the tool has finished and requested its exit.
    pub fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input, out: &mut Out) -> bool {
        match input {
            // A second interrupt does not wait for acknowledgements.
            Input::Command(Command::Type(line)) if line == INTERRUPT && self.phase != Phase::Reading => {
                self.abandon(out);
                ctx.out.push(Output::Exit);
                return true;
            }
            Input::Command(Command::Type(line)) if line == INTERRUPT || line == END_OF_INPUT => self.input(&[]),
            Input::Command(Command::Type(line)) => self.input(format!("{line}\n").as_bytes()),
            Input::Command(_) => {}
            Input::Shutdown => self.phase = self.phase.max(Phase::Draining),
            input => self.producer.handle(ctx, input),
        }
        self.report(ctx, out);
        if (self.send_lines(ctx, out) || self.held.is_some()) && self.is_piped {
            // Send full batches now. If the buffer is full, flush the other batches too.
            self.producer.handle(ctx, if self.held.is_some() { Input::Command(Command::Flush) } else { Input::Wake });
        }
        if self.phase == Phase::Draining && self.held.is_none() {
            if self.lines.has_partial_line() {
                out.error(&format!("ERROR Line {} was incomplete and was not sent.", self.lines.number + 1));
            }
            self.close(ctx);
        }
        self.report(ctx, out);
        let is_busy = self.producer.waiting() > 0 || !self.producer.has_ended();
        if let Some(why) = self.producer.fatal_error().filter(|_| is_busy || self.producer.access_error().is_some()) {
            out.error(&format!("ERROR Cannot write to topic '{}': {}", printable(&self.topic), printable(&why)));
            ctx.out.push(Output::Exit);
        } else if self.phase != Phase::Closing || is_busy {
            return false;
        }
        if self.producer.is_fenced() {
            out.error("ERROR The producer was fenced: its last transaction was not committed.");
        }
        if out.failed && self.is_piped {
            out.warn(&format!("Stored {} of the {} lines that were read.", self.stored, self.lines.number));
        }
        true
    }

    /// Prints an error with the number of records acknowledged so far. Called when the tool exits without waiting for
    /// the rest.
    pub fn abandon(&self, out: &mut Out) {
        out.error(&format!("ERROR Interrupted with {} of {} records acknowledged.", self.stored, self.lines.number));
    }

    pub fn retry_cause(&self) -> Option<String> {
        self.producer.retry_cause()
    }

    pub fn deadline_ms(&self) -> Option<u64> {
        self.producer.deadline().map(Time::as_ms)
    }

    fn close(&mut self, ctx: &mut Ctx<'_>) {
        if self.phase != Phase::Closing {
            (self.phase, self.held) = (Phase::Closing, None);
            self.producer.handle(ctx, Input::Shutdown);
        }
    }

    /// Passes lines to the producer until its buffer is full. Returns whether the producer accepted any record.
    fn send_lines(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> bool {
        let before = self.producer.records();
        while let Some(record) = self.held.take().or_else(|| self.next_record(ctx, out)) {
            let waiting = self.producer.waiting();
            let is_full = waiting >= if self.is_sync { 1 } else { MAX_UNACKNOWLEDGED };
            match if is_full { Err(SendError::BufferFull) } else { self.producer.send(ctx, record.clone()) } {
                Ok(handle) => {
                    self.sizes.insert(handle, [record.key, record.value].map(|bytes| Some(bytes?.len())));
                }
                Err(SendError::BufferFull) if waiting > 0 => {
                    self.held = Some(record);
                    break;
                }
                Err(SendError::BufferFull) => self.skip(ctx, "the record is larger than buffer.memory", out),
                Err(error) => self.skip(ctx, &error.to_string(), out),
            }
        }
        self.producer.records() > before
    }

    /// Parses the next complete input line into a record, or returns `None` if there is none. A line that is too long
    /// is reported and skipped. A malformed line is reported and closes the producer, which still delivers the earlier
    /// records.
    fn next_record(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<Record> {
        while self.phase != Phase::Closing {
            let Line::Text(line) = self.lines.next_line()? else {
                self.skip(ctx, &SendError::RecordTooLarge.to_string(), out);
                continue;
            };
            match self.reader.record(&line, self.lines.number) {
                Ok(record) => return Some(Record { topic: self.topic.clone(), ..record }),
                Err(why) => {
                    out.error(&format!("org.apache.kafka.common.KafkaException: {}", printable(&why)));
                    self.close(ctx);
                }
            }
        }
        None
    }

    fn skip(&mut self, ctx: &mut Ctx<'_>, why: &str, out: &mut Out) {
        out.error(&format!("ERROR Line {} was not sent: {why}", self.lines.number));
        if self.is_sync {
            self.close(ctx);
        }
    }

    /// Counts acknowledged records and prints an error for each failed one (`ErrorLoggingCallback`).
    fn report(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) {
        if self.producer.take_outcome() == Some(false) && !self.expects_aborts {
            out.error("ERROR A transaction was aborted: read_committed consumers skip its records.");
        }
        for delivery in self.producer.take_deliveries() {
            let sizes: Vec<Sizes> = delivery.handles.iter().filter_map(|handle| self.sizes.remove(handle)).collect();
            let Err(code) = delivery.result else {
                self.stored += sizes.len() as u64;
                continue;
            };
            let mut why = exception(&ToolError::new(code, None));
            if let Some(cause) = self.retry_cause().filter(|_| code == ErrorCode::RequestTimedOut.code()) {
                why += &format!(" Last error: {}", printable(&cause));
            }
            let topic = printable(&self.topic);
            for sizes in sizes {
                let [key, value] = sizes.map(|size| size.map_or("null".into(), |size| format!("{size} bytes")));
                out.error(&format!(
                    "ERROR Error when sending message to topic {topic} with key: {key}, value: {value} with error:\n{why}"
                ));
            }
            if self.is_sync {
                self.close(ctx);
            }
        }
    }
}

fn config(flags: &Flags, client: &AdminConfig, out: &mut Out) -> Result<ProducerConfig, Stop> {
    let mut config = ProducerConfig {
        id: client.id,
        name: "console-producer".into(),
        bootstrap: client.bootstrap.clone(),
        security: client.security.clone(),
        seed: client.seed,
        // Kafka's tool lingers this long unless `--timeout` is given.
        linger_ms: 1000,
        // `--message-send-max-retries`
        retries: 3,
        ..ProducerConfig::default()
    };
    properties::configure(&mut config, flags, out)?;
    for (flag, key) in PROPERTY_FLAGS {
        flags.value(flag).map_or(Ok(()), |value| config.apply(key, value))?;
    }
    if let Some(codec) = flags.value("compression-codec") {
        config.apply("compression.type", if codec.is_empty() { "gzip" } else { codec })?;
    }
    if flags.has("sync") {
        config.linger_ms = 0;
    }
    // `ProducerConfig.postProcessAndValidateIdempotenceConfigs`
    let is_required = config.enable_idempotence && properties::get(flags, "enable.idempotence").is_some();
    if is_required && (config.acks != Acks::All || config.retries == 0) {
        return failed("enable.idempotence=true requires acks=all and retries above 0");
    }
    let is_idempotent = config.enable_idempotence && config.acks == Acks::All;
    if config.transactional_id.is_some() && !is_idempotent {
        return failed("transactional.id requires acks=all and enable.idempotence=true");
    }
    let mut keys = ["transaction.timeout.ms", "transaction", "aborts"].into_iter();
    if let Some(key) = keys.find(|key| config.transactional_id.is_none() && properties::get(flags, key).is_some()) {
        return failed(format!("{key} requires transactional.id"));
    }
    // Kafka's producer rejects this, because a broker remembers only the last five batches of a producer.
    if is_idempotent && config.max_in_flight_requests_per_connection > 5 {
        out.warn(
            "WARN With max.in.flight.requests.per.connection above 5, a broker may not recognize a retried batch.",
        );
    }
    Ok(config)
}
