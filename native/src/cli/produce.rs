//! `produce`: sends the lines of standard input as records, with core's producer.
//!
//! However the input ends (end of file, a bad line, a signal), the records read so far are flushed first.

use std::{cell::Cell, ffi::OsString, io::IsTerminal, os::unix::ffi::OsStrExt};

use bytes::Bytes;
use clap::Args;
use lab_core::client::{Acks, Delivery, ProducerConfig, Record};
use serde_json::json;
use tokio::{
    select,
    time::{Duration, Instant},
};

use super::{
    Bootstrap, duration_ms,
    lines::{self, InputLines},
    output::{self, Lines},
    print,
    signals::Signals,
};
use crate::{
    base::failure::{Failure, Outcome, While},
    client::{
        admin::Target,
        clients::{self, RunningProducer, Tally},
    },
};

/// The number of unacknowledged records at which `produce` pauses reading standard input. Their total size is limited
/// separately, by `buffer.memory`.
const MAX_UNACKNOWLEDGED: u64 = 20_000;
/// The time for which `kafka-lab produce` keeps reading standard input after a termination signal, so that lines
/// already in the pipe are still sent.
const DRAIN: Duration = Duration::from_millis(250);
/// The time without an acknowledgement after which `produce` prints why it is retrying.
const REPORT_AFTER: Duration = Duration::from_secs(2);
const BLANK_LINE: &str = "no key separator in a blank line";

#[derive(Debug, Args)]
pub(super) struct ProduceArgs {
    /// Topic name
    topic: String,
    /// Partition to write to [default: chosen by the key, as in Kafka's producer]
    #[arg(long, value_parser = clap::value_parser!(i32).range(0..))]
    partition: Option<i32>,
    /// Key to use for every record
    #[arg(long)]
    key: Option<OsString>,
    /// Split each line into key and value at this text
    #[arg(long, value_name = "TEXT", conflicts_with = "key")]
    key_separator: Option<OsString>,
    /// Send one record with this value instead of reading standard input
    #[arg(long)]
    value: Option<OsString>,
    /// The producer's acks setting: 0, 1 or all
    #[arg(long, default_value = "all", value_parser = acks)]
    acks: Acks,
    /// Fail a record that is not acknowledged within this time
    #[arg(long, default_value = "30s", value_name = "TIME", value_parser = duration_ms)]
    timeout: u64,
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Print the result of each batch as JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn acks(text: &str) -> Result<Acks, String> {
    Acks::parse(text).ok_or_else(|| "expected 0, 1 or all".into())
}

pub(super) fn run(args: &ProduceArgs) -> Outcome {
    if args.key_separator.as_ref().is_some_and(|separator| separator.is_empty()) {
        return Err(Failure::usage("--key-separator must not be empty"));
    }
    let bootstrap = args.bootstrap.target()?;
    clients::block_on(async {
        let mut signals = Signals::install()?;
        let mut session = Session::start(&bootstrap, args)?;
        let interrupt = Cell::new(None);
        let second_signal = async {
            interrupt.set(Some(Interrupt { status: signals.next().await, drain_until: Instant::now() + DRAIN }));
            select! {
                _ = signals.next() => return,
                () = tokio::time::sleep(DRAIN * 4) => print::note("waiting for acknowledgements; press Ctrl-C again to quit"),
            }
            signals.next().await;
        };
        let work = async {
            let read = session.send_input(&interrupt).await;
            (read, session.flush().await)
        };
        let (read, flushed) = select! {
            results = work => results,
            () = second_signal => (Ok(()), Err(Failure::new("interrupted"))),
        };
        session.conclude(read, flushed)?;
        interrupt.get().map_or(Ok(()), |interrupt| Err(Failure::exit(interrupt.status)))
    })
}

#[derive(Clone, Copy)]
struct Interrupt {
    status: u8,
    drain_until: Instant,
}

/// The state of one run of `kafka-lab produce`: its producer, and the counts of lines and records for the final report.
struct Session<'a> {
    args: &'a ProduceArgs,
    producer: RunningProducer,
    max_line_bytes: usize,
    /// Whether a user is typing the input, in which case a bad line is reported and skipped.
    interactive: bool,
    lines: u64,
    /// The 1-based numbers of the invalid input lines that were skipped in interactive mode, in ascending order.
    skipped: Vec<u64>,
    /// The number of the first blank input line, which is invalid because it has no key separator. It is reported only
    /// if a non-blank line follows, so trailing blank lines are ignored.
    blank_line: Option<u64>,
    tally: Tally,
    /// When the producer last had nothing to send, or completed a batch.
    progress_at: Instant,
    /// The last cause of retries that was printed.
    reported_cause: Option<String>,
    output_error: Option<std::io::Error>,
}

impl<'a> Session<'a> {
    fn start(bootstrap: &Target, args: &'a ProduceArgs) -> Outcome<Self> {
        let config = ProducerConfig {
            name: "kafka-lab-produce".into(),
            acks: args.acks,
            // Idempotence requires acks=all (KIP-98).
            enable_idempotence: args.acks == Acks::All,
            delivery_timeout_ms: args.timeout.min(i32::MAX as u64),
            request_timeout_ms: args.timeout.min(10_000),
            ..ProducerConfig::default()
        };
        let max_line_bytes = config.max_request_size;
        let producer = RunningProducer::start(bootstrap, config)?;
        producer.confirm_writes();
        producer.send_first_batch_alone();
        Ok(Self {
            args,
            producer,
            max_line_bytes,
            interactive: args.value.is_none() && std::io::stdin().is_terminal(),
            lines: 0,
            skipped: Vec::new(),
            blank_line: None,
            tally: Tally::default(),
            progress_at: Instant::now(),
            reported_cause: None,
            output_error: None,
        })
    }

    /// Sends each line of standard input as a record. If `--value` is given, sends only that value.
    ///
    /// Stops at the end of the input or at the first delivery failure. Also stops shortly after the caller stores a
    /// termination signal in `interrupt`. Returns an error only for invalid or unreadable input.
    async fn send_input(&mut self, interrupt: &Cell<Option<Interrupt>>) -> Outcome {
        if let Some(value) = &self.args.value {
            let record = record(self.args, bytes(value)).doing(|| "--value".into())?;
            return self.send(record).await.doing(|| "--value".into());
        }
        if self.interactive {
            print::note("enter one record per line; press Ctrl-D to finish");
        }
        let (mut chunks, mut splitter) = (lines::read_stdin(), InputLines::new(self.max_line_bytes));
        while interrupt.get().is_none_or(|interrupt| Instant::now() < interrupt.drain_until) {
            self.report(self.producer.deliveries()).await;
            if self.tally.first_error.is_some() || self.producer.fatal_error().is_some() {
                return Ok(());
            }
            let chunk = select! {
                chunk = chunks.recv(), if self.producer.waiting() < MAX_UNACKNOWLEDGED => chunk,
                () = self.producer.wait_for_activity() => continue,
            };
            let Some(chunk) = chunk else { break };
            splitter.push(&chunk.doing(|| "cannot read standard input".into())?);
            while let Some(line) = splitter.next().map_err(|error| self.bad_line(self.lines + 1, error))? {
                self.send_line(line).await?;
                if self.tally.first_error.is_some() {
                    return Ok(());
                }
            }
            // The sockets and the signal handler run on this thread too.
            tokio::task::yield_now().await;
        }
        match splitter.finish().map_err(|error| self.bad_line(self.lines + 1, error))? {
            // The same signal probably stopped the writer in the middle of this line.
            Some(_) if interrupt.get().is_some() => {
                print::note(&format!("line {} is incomplete and was not sent", self.lines + 1))
            }
            Some(line) => self.send_line(line).await?,
            None => {}
        }
        Ok(())
    }

    async fn send_line(&mut self, line: Bytes) -> Outcome {
        self.lines += 1;
        let is_blank = line.trim_ascii().is_empty();
        match (record(self.args, line), self.blank_line) {
            (Err(error), _) if self.interactive => {
                print::note(&format!("line {} was skipped: {error}", self.lines));
                self.skipped.push(self.lines);
                Ok(())
            }
            (Err(_), first) if is_blank => {
                self.blank_line = first.or(Some(self.lines));
                Ok(())
            }
            (Err(error), _) => Err(self.bad_line(self.lines, error)),
            (Ok(_), Some(blank)) => Err(self.bad_line(blank, BLANK_LINE)),
            (Ok(record), None) => self.send(record).await.map_err(|error| self.bad_line(self.lines, error)),
        }
    }

    /// Builds the failure for the invalid input line `number`. If an earlier blank line lacked the key separator, that
    /// line is reported instead. Its error was deferred, because blank lines are allowed at the end of the input.
    fn bad_line(&self, number: u64, error: impl std::fmt::Display) -> Failure {
        let cause = match self.blank_line {
            Some(blank) => format!("line {blank}: {BLANK_LINE}"),
            None => format!("line {number}: {error}"),
        };
        Failure::new(cause).next("This line and the lines after it were not sent.")
    }

    async fn send(&mut self, record: Record) -> Outcome {
        let deliveries = self.producer.send(record).await?;
        self.report(deliveries).await;
        Ok(())
    }

    /// Sends the producer's buffered records, and waits until each is acknowledged or has failed. Failed records are
    /// only counted. Returns an error only if the producer has a fatal error.
    async fn flush(&mut self) -> Outcome {
        self.producer.begin_flush();
        loop {
            let is_done = self.producer.waiting() == 0;
            self.report(self.producer.deliveries()).await;
            if is_done {
                return Ok(());
            }
            if let Some(error) = self.producer.fatal_error() {
                return Err(Failure::new(error));
            }
            self.producer.wait_for_activity().await;
        }
    }

    /// Adds the results of finished batches to the counts of stored and failed records, and prints them if `--json` is
    /// set. Producing continues if standard output fails.
    async fn report(&mut self, deliveries: Vec<Delivery>) {
        self.tally.add(&deliveries);
        if !deliveries.is_empty() || self.producer.waiting() == 0 {
            self.progress_at = Instant::now();
        } else if self.progress_at.elapsed() >= REPORT_AFTER
            && let Some(cause) = self.producer.retry_cause()
            && self.reported_cause.as_ref() != Some(&cause)
        {
            print::note(&format!("retrying: {}", self.reported_cause.insert(cause)));
        }
        let mut lines = Lines::default();
        for delivery in &deliveries {
            let records = delivery.handles.len();
            if self.args.json && self.output_error.is_none() {
                let line = print::to_json(&json!({
                    "topic": delivery.partition.topic, "partition": delivery.partition.partition,
                    "base_offset": delivery.result.ok(), "records": records, "error": delivery.result.err(),
                }));
                lines.push(line.as_bytes());
            }
        }
        if !lines.is_empty() {
            self.output_error = lines.write().finished().await.err();
        }
    }

    /// Prints the number of stored records, and returns the final result of the `produce` command.
    ///
    /// `read` is the result of reading the input, and `flushed` is the result of waiting for the acknowledgements. If
    /// both failed, the error from `flushed` is returned, and the one from `read` is only printed.
    fn conclude(&mut self, read: Outcome, flushed: Outcome) -> Outcome {
        let sent = self.delivery_outcome(flushed);
        if !self.args.json || read.is_err() || sent.is_err() {
            let verb = if self.args.acks == Acks::None { "sent" } else { "stored" };
            print::note(&format!("{} record(s) {verb}", self.tally.delivered));
        }
        if let (Err(failure), Err(_)) = (&read, &sent) {
            print::note(&format!("kafka-lab: {}", failure.cause()));
        }
        sent.and(read)?;
        if !self.skipped.is_empty() {
            return Err(Failure::new(format!("{} line(s) were skipped", self.skipped.len())));
        }
        self.output_error.take().map_or(Ok(()), output::outcome)
    }

    fn delivery_outcome(&mut self, flushed: Outcome) -> Outcome {
        self.tally.add(&self.producer.deliveries());
        self.tally.unconfirmed += self.producer.waiting();
        let cause = match (&self.tally.first_error, flushed) {
            (Some((_, error)), _) if self.args.value.is_some() => format!(": {error}"),
            (Some((handle, error)), _) => format!(", the first on line {}: {error}", self.line_of(*handle)),
            (None, Err(failure)) => format!(": {failure}"),
            (None, Ok(())) => return Ok(()),
        };
        Err(self.producer.explain(Failure::new(self.tally.undelivered() + &cause)))
    }

    /// Returns the 1-based input line that a record came from. `handle` is the record's 0-based position among the
    /// records sent, which does not count skipped lines.
    fn line_of(&self, handle: u64) -> u64 {
        self.skipped.iter().fold(handle + 1, |line, skipped| line + u64::from(*skipped <= line))
    }
}

fn bytes(argument: &OsString) -> Bytes {
    Bytes::copy_from_slice(argument.as_bytes())
}

fn record(args: &ProduceArgs, line: Bytes) -> Result<Record, String> {
    let (key, value) = match &args.key_separator {
        Some(separator) => {
            let at = line.windows(separator.len()).position(|window| window == separator.as_bytes());
            let at = at.ok_or_else(|| {
                let start = String::from_utf8_lossy(&line[..line.len().min(60)]);
                format!("no key separator {separator:?} in {start:?}{}", if line.len() > 60 { "..." } else { "" })
            })?;
            (Some(line.slice(..at)), line.slice(at + separator.len()..))
        }
        None => (args.key.as_ref().map(bytes), line),
    };
    Ok(Record { topic: args.topic.clone(), partition: args.partition, key, value: Some(value), ..Record::default() })
}
