//! `produce`: the flags, line format and messages with which the console producer's loop runs as a lab command.
//!
//! Its input is read as follows:
//!
//! - LF, CRLF or CR: Ends a line, as in Kafka's console producer. The last line needs no line break.
//! - UTF-8 byte order mark at the start: Dropped.
//! - Any other byte: Stored as it is, because a record need not be text.
//! - Blank line: A record with an empty value. With `--key-separator` it is invalid, unless only blank lines follow.
//! - Line without the `--key-separator`: Invalid. The first separator in a line ends the key.
//! - Line too long for `max.request.size` (1 MiB): Invalid.
//! - `--input json`: Each line is a whole record, of any size that the topic accepts up to 32 MiB. Blank lines are
//!   skipped, and [`import`] checks the others before it sends any.
//!
//! It reacts to these events:
//!
//! - An invalid line: Flushes the earlier lines, prints their count and the line's number, and exits with status 1. At
//!   a terminal, it reports and skips the line instead.
//! - No acknowledgement for 2 s: Prints the error after which it is retrying, if there is one.
//! - No acknowledgement within `--timeout` (30 s): Stops reading, and reports the first failed line and the last error,
//!   such as `KAFKA_STORAGE_ERROR`. That record and later ones that were already sent are counted as unconfirmed,
//!   because they may still be stored. `--json` prints the result of every batch.
//! - SIGINT, SIGTERM or SIGHUP: Stops reading and flushes all complete lines. A second signal exits immediately.

mod import;
mod input;

use std::{
    ffi::OsString,
    io::IsTerminal,
    os::unix::ffi::OsStrExt,
    sync::{Arc, Mutex, PoisonError},
};

use bytes::Bytes;
use clap::{Args, ValueEnum};
use lab_browse::resend::Treatment;
use lab_client::{
    client::{Acks, Delivery, Producer, ProducerConfig},
    tool::{Ending, Out, Parsed, ProduceCommand, Tool},
};
use lab_protocol::wire::batch::Codec;
use serde_json::json;

use self::{import::Report, input::Parser};
use super::{
    Bootstrap, duration_ms,
    habits::Separator,
    print,
    program::{self, Limits},
    resend::either,
    schemas::{RegistryArgs, SchemaArgs},
    topics::TopicName,
};
use crate::{
    base::{
        failure::{Failure, Outcome},
        random::random_u64,
    },
    client::{
        admin::{Target, endpoints},
        clients::{self, Tally},
        records::resend::{Choices, Safeguards},
    },
};

/// The length of a JSON line. A binary value takes up to eight times its size.
const MAX_JSON_LINE_BYTES: usize = 256 << 20;

#[derive(Clone, Debug, Args)]
pub(super) struct ProduceArgs {
    #[command(flatten)]
    topic: TopicName,
    /// Partition to write to [default: -1, with which the key chooses it, as in Kafka's producer]
    #[arg(long, short = 'p', value_parser = clap::value_parser!(i32).range(-1..), allow_negative_numbers = true)]
    partition: Option<i32>,
    /// Key to use for every record
    #[arg(long, short = 'k')]
    key: Option<OsString>,
    /// Split each line into key and value at this text, which may have \t and \xNN
    #[arg(long, short = 'K', value_name = "TEXT", conflicts_with = "key")]
    key_separator: Option<Separator>,
    /// Send one record with this value instead of reading standard input
    #[arg(long)]
    value: Option<OsString>,
    /// Send one record with a null value instead of reading standard input
    #[arg(long, conflicts_with_all = ["value", "key_separator"])]
    tombstone: bool,
    /// Add a header to every record, also as NAME:VALUE. May be repeated
    #[arg(long, short = 'H', value_name = "NAME=VALUE", value_parser = header)]
    header: Vec<(String, String)>,
    /// The format of standard input [default: lines]
    #[arg(long, value_name = "FORMAT", conflicts_with_all = ["key", "key_separator", "value", "tombstone"])]
    input: Option<Input>,
    /// With --input json, do not keep these properties of the records
    #[arg(long, value_name = "PROPERTY", value_delimiter = ',', requires = "input")]
    ignore: Vec<Property>,
    /// With --input json, keep each partition's number, even if the key belongs to another partition
    #[arg(long, requires = "input", hide_short_help = true)]
    keep_partitions: bool,
    /// With --input json, keep each timestamp, even if retention will soon delete the record
    #[arg(long, requires = "input", hide_short_help = true)]
    keep_timestamps: bool,
    /// With --input json, what to do with a record whose key has a newer value in a compacted topic [default: nothing is sent]
    #[arg(long, value_name = "ACTION", value_parser = either(Treatment::NAMES, Treatment::ALL))]
    #[arg(requires = "input", hide_short_help = true)]
    if_superseded: Option<Treatment>,
    /// With --input json, what to do with an exported record that the topic already has [default: nothing is sent]
    #[arg(long, value_name = "ACTION", value_parser = either(Treatment::NAMES, Treatment::ALL))]
    #[arg(requires = "input", hide_short_help = true)]
    if_sent: Option<Treatment>,
    /// With --input json, what to do with a record whose transaction had not ended [default: nothing is sent]
    #[arg(long, value_name = "ACTION", value_parser = either(Treatment::NAMES, Treatment::ALL))]
    #[arg(requires = "input", hide_short_help = true)]
    if_open: Option<Treatment>,
    #[command(flatten)]
    schemas: SchemaArgs,
    #[command(flatten)]
    registry: RegistryArgs,
    /// The producer's acks setting: 0, 1 or all
    #[arg(long, default_value = "all", value_parser = acks, allow_negative_numbers = true)]
    acks: Acks,
    /// Compress the batches with none, gzip, snappy, lz4 or zstd
    #[arg(long, short = 'z', value_name = "CODEC", default_value = "none", value_parser = codec)]
    compression: Codec,
    /// Fail a record that is not acknowledged within this time
    #[arg(long, default_value = "30s", value_name = "TIME", value_parser = duration_ms)]
    timeout: u64,
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Print the result of each batch as JSON
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Input {
    /// Each line is a value
    Lines,
    /// Each line is a whole record, as `consume --json`, the browser's export and `kcat -J` write it
    Json,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Property {
    Partition,
    Timestamp,
    /// The text of a key or value that also has hexadecimal digits
    Text,
}

impl ProduceArgs {
    fn partition(&self) -> Option<i32> {
        self.partition.filter(|partition| *partition >= 0)
    }

    fn choices(&self) -> Choices {
        Choices {
            keeps_partitions: self.keep_partitions || self.partition().is_some(),
            if_sent: self.if_sent,
            keeps_timestamps: self.keep_timestamps,
            if_superseded: self.if_superseded,
            if_open: self.if_open,
            compresses: self.compression != Codec::None,
        }
    }

    fn reads_input(&self) -> bool {
        self.value.is_none() && !self.tombstone
    }
}

/// Unlike a setting, a header keeps the spaces around its name and value.
pub(super) fn header(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').or_else(|| text.split_once(':')).ok_or("expected NAME=VALUE")?;
    Ok((name.into(), value.into()))
}

pub(super) fn acks(text: &str) -> Result<Acks, String> {
    Acks::parse(text).ok_or_else(|| "expected 0, 1 or all".into())
}

fn codec(text: &str) -> Result<Codec, String> {
    Codec::from_name(text).ok_or_else(|| "expected none, gzip, snappy, lz4 or zstd".into())
}

pub(super) fn run(args: &ProduceArgs) -> Outcome {
    if let Some(Separator(separator)) = &args.key_separator {
        if separator.is_empty() {
            return Err(Failure::usage("--key-separator must not be empty"));
        }
        if args.reads_input() && separator.iter().any(|byte| b"\r\n".contains(byte)) {
            return Err(Failure::usage("--key-separator must not have a line break, which ends a record"));
        }
    }

    let target = args.bootstrap.target_as(lab_client::tool::ClientRole::Producer)?;
    let is_import = args.input == Some(Input::Json);
    let safeguards = is_import.then(|| Safeguards::new(&target, &args.topic, args.choices())).transpose()?;
    let mut parser = Parser::new(args, &target)?;
    let Target { bootstrap, security } = target;
    let mut config = ProducerConfig {
        name: "kafka-lab-produce".into(),
        bootstrap: endpoints(&bootstrap)?,
        security: security.client(),
        seed: random_u64(),
        acks: args.acks,
        compression_type: args.compression,
        // Idempotence requires acks=all (KIP-98).
        enable_idempotence: args.acks == Acks::All,
        delivery_timeout_ms: args.timeout.min(i32::MAX as u64),
        request_timeout_ms: args.timeout.min(10_000),
        ..ProducerConfig::default()
    };
    if is_import {
        // The topic's `max.message.bytes` still applies.
        config.max_request_size = MAX_JSON_LINE_BYTES;
    }
    let only = (!args.reads_input()).then(|| parser.record_of_options()).transpose()?;
    let is_interactive = only.is_none() && std::io::stdin().is_terminal();
    if is_interactive {
        print::note("enter one record per line; press Ctrl-D to finish");
    }
    let report = Arc::<Mutex<Report>>::default();
    let imported = safeguards.map(|safeguards| import::start(parser.clone(), safeguards, report.clone()));
    let command = Box::new(Produce {
        args: args.clone(),
        parser,
        is_interactive,
        report,
        invalid: 0,
        blank_line: None,
        bad_line: None,
        tally: Tally::default(),
    });
    clients::block_on(async {
        let tool = program::start(|ctx| Tool::start_producing(config, command, only, ctx));
        let exit = program::run(tool.with_tls(security.tls), Limits::LAB_COMMAND, imported).await?;
        // After a signal, the status still shows whether every record was stored.
        if exit.has_failed { Err(Failure::exit(1)) } else { exit.outcome() }
    })
}

#[derive(Clone)]
struct Produce {
    args: ProduceArgs,
    parser: Parser,
    /// Whether a user is typing the input, in which case a bad line is reported and skipped.
    is_interactive: bool,
    /// The lines that became no record.
    report: Arc<Mutex<Report>>,
    /// The number of those lines that were typed and invalid.
    invalid: usize,
    /// The number of the first blank line that is not a record. It is invalid only if other text follows.
    blank_line: Option<u64>,
    /// The error of the line that ended the input.
    bad_line: Option<Failure>,
    tally: Tally,
}

impl ProduceCommand for Produce {
    fn parse(&mut self, line: Bytes, number: u64, out: &mut Out) -> Parsed {
        let is_blank = line.trim_ascii().is_empty();
        match self.parser.record(Some(line)) {
            Ok(record) if self.blank_line.is_none() => return Parsed::Record(record),
            Err(error) if self.is_interactive => {
                out.warn(&format!("line {number} was skipped: {error}"));
                self.report.lock().unwrap_or_else(PoisonError::into_inner).skipped.push(number);
                self.invalid += 1;
            }
            Err(_) if is_blank => self.blank_line = self.blank_line.or(Some(number)),
            result => return self.stop_at(number, &result.err().unwrap_or_default()),
        }
        Parsed::Skip
    }

    fn rejected(&mut self, number: u64, why: &str, _: &mut Out) -> bool {
        self.stop_at(number, why);
        false
    }

    fn incomplete(&mut self, number: u64, out: &mut Out) {
        out.warn(&format!("line {number} is incomplete and was not sent"));
    }

    fn delivered(&mut self, delivery: Delivery, _: &Producer, out: &mut Out) -> bool {
        if self.args.json {
            let line = print::to_json(&json!({
                "topic": delivery.partition.topic, "partition": delivery.partition.partition,
                "base_offset": delivery.result.ok(), "records": delivery.handles.len(), "error": delivery.result.err(),
            }));
            out.raw((line + "\n").as_bytes());
        }
        self.tally.add(&[delivery]);
        self.tally.first_error.is_none()
    }

    fn end(&mut self, ending: Ending, producer: &Producer, out: &mut Out) {
        let report = std::mem::take(&mut *self.report.lock().unwrap_or_else(PoisonError::into_inner));
        self.tally.unconfirmed += producer.waiting();
        let cause = match (&self.tally.first_error, ending) {
            (Some((_, error)), _) if !self.args.reads_input() => Some(format!(": {error}")),
            (Some((handle, error)), _) => {
                Some(format!(", the first on line {}: {error}", line_of(*handle, &report.skipped)))
            }
            (None, Ending::Failed(why)) => Some(format!(": {why}")),
            (None, Ending::Abandoned) => Some(": the command stopped waiting".into()),
            (None, Ending::Flushed) => None,
        };
        let undelivered = cause.map(|cause| Failure::new(self.tally.undelivered() + &cause));
        let undelivered = undelivered.map(|failure| clients::with_last_error(failure, producer.retry_cause()));
        let skipped = (self.invalid > 0).then(|| format!("{} line(s) were skipped", self.invalid));
        if report.uncommitted > 0 {
            out.warn(&format!("{} marker(s) and uncommitted record(s) were left out", report.uncommitted));
        }
        if report.superseded > 0 {
            out.warn(&format!("{} record(s) were left out, superseded or sent before", report.superseded));
        }
        let failures = [self.bad_line.take(), report.failure, undelivered, skipped.map(Failure::new)];
        if !self.args.json || failures.iter().any(Option::is_some) {
            let verb = if self.args.acks == Acks::None { "sent" } else { "stored" };
            out.warn(&format!("{} record(s) {verb}", self.tally.delivered));
        }
        failures.into_iter().flatten().for_each(|failure| out.error(&format!("kafka-lab: {}", failure.escaped())));
    }

    fn boxed(&self) -> Box<dyn ProduceCommand> {
        Box::new(self.clone())
    }
}

impl Produce {
    /// Ends the input at the invalid line `number`, or at the blank line before it.
    fn stop_at(&mut self, number: u64, why: &str) -> Parsed {
        let blank = if self.args.key_separator.is_some() { "no key separator in a blank line" } else { "it is blank" };
        let (number, why) = self.blank_line.map_or((number, why), |number| (number, blank));
        self.bad_line = Some(match self.args.value {
            Some(_) => Failure::new(format!("--value: {why}")),
            None => {
                Failure::new(format!("line {number}: {why}")).next("This line and the lines after it were not sent.")
            }
        });
        Parsed::Stop
    }
}

/// Returns the line of the record with this `handle`. Handles count the records that were sent, from 0.
fn line_of(handle: u64, skipped: &[u64]) -> u64 {
    skipped.iter().fold(handle + 1, |line, skipped| line + u64::from(*skipped <= line))
}

fn bytes(argument: &OsString) -> Bytes {
    Bytes::copy_from_slice(argument.as_bytes())
}
