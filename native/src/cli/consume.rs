//! `consume`: the flags, output formats and messages with which the console consumer's loop runs as a lab command.
//!
//! A group commits only the records that have been written, and that the reader of a pipe has taken from it. If that
//! takes more than 5 minutes (`max.poll.interval.ms`), the consumer leaves its group. When it rejoins, it repeats the
//! records since the last offset commit.
//!
//! A missing topic is an error, except at a terminal without `--exit`, where `consume` waits for it. `consume` also
//! fails when it has retried an error for 30 s without receiving a record.

mod output;
mod position;
mod scan;
mod template;

use std::{
    io::IsTerminal,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use clap::{ArgGroup, Args, ValueEnum};
use lab_browse::{
    Filter, FilterError,
    records::{Cursor, Schemas, State, parse_cursor},
};
use lab_client::{
    client::{ConsumerConfig, FetchedRecord, GroupProtocol},
    tool::{ConsumeCommand, ConsumeEvent, ConsumeOptions, Out, Polled, Tool},
};
use lab_common::id::TopicPartition;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::command::OffsetReset;

pub(super) use self::position::offset;
use self::{
    output::Output,
    position::{End, Span, time},
    template::Template,
};
use super::{
    Bootstrap,
    formats::FormatArgs,
    habits::Separator,
    print,
    program::{self, Limits},
    schemas::{self, RegistryArgs},
    stdio,
    topics::TopicName,
};
use crate::{
    base::{
        failure::{Failure, Outcome},
        random::random_u64,
    },
    client::{
        admin::{Client, Connections, Target, endpoints, kafka_error, property_in},
        clients,
        records::{Codec, Decoder, Record, States, user_clock},
    },
};

/// The time for which `consume` retries after an error. If the error persists and no record arrives, the command fails.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("format").args(["json", "csv", "raw", "template", "key_separator"])))]
pub(super) struct ConsumeArgs {
    #[command(flatten)]
    topic: TopicName,
    /// Join this consumer group and resume from its committed offsets
    #[arg(long, short = 'g', short_alias = 'G', value_name = "GROUP", conflicts_with = "partition")]
    group: Option<String>,
    /// The group's protocol: classic, or consumer (KIP-848) [default: classic]
    #[arg(long, value_name = "PROTOCOL", requires = "group", value_parser = group_protocol)]
    group_protocol: Option<GroupProtocol>,
    /// Read only these partitions, such as 0,2. May be repeated
    #[arg(long, short = 'p', alias = "partitions", value_delimiter = ',')]
    partition: Vec<i32>,
    /// Where to start: earliest, latest, an offset, an age such as -15m, a time such as 10:38 or 2026-01-31T10:38 (in
    /// UTC, unless it ends in `local` or +02:00), or @ and Unix milliseconds. As in kcat and rpk, also beginning, end,
    /// stored, -N for each partition's last N offsets, s@MS, e@MS, or a range such as 5-20 or @-2h:-1h. A group starts
    /// there only where it has no committed offset [default: earliest]
    #[arg(long, short = 'o', alias = "offset", value_parser = Span::parse, allow_hyphen_values = true)]
    from: Vec<Span>,
    /// Stop before the first record at or after this time, or else at the present end. It is written as for --from
    #[arg(long, value_name = "TIME", value_parser = time, allow_hyphen_values = true)]
    #[arg(conflicts_with_all = ["group", "until_offsets"])]
    until: Option<i64>,
    /// Exit after N records
    #[arg(long, short_alias = 'c', short = 'n', alias = "num", value_name = "N")]
    count: Option<u64>,
    /// Exit at the end of the topic instead of waiting for more records
    #[arg(long, short = 'e')]
    exit: bool,
    /// Print only the records that match: plain text, or a condition such as 'value.total_cents >= 1000'
    #[arg(long, value_parser = filter)]
    filter: Option<Filter>,
    /// Start with the last N matching records of all partitions together
    #[arg(long, value_name = "N", conflicts_with_all = ["group", "count"])]
    last: Option<u64>,
    /// Start at these offsets. Other partitions are read from their start
    #[arg(long, value_name = "PARTITION:OFFSET,...", value_parser = cursor, conflicts_with_all = ["group", "from"])]
    from_offsets: Option<Cursor>,
    /// Stop before these offsets. Other partitions are not read
    #[arg(long, value_name = "PARTITION:OFFSET,...", value_parser = cursor, conflicts_with = "group")]
    until_offsets: Option<Cursor>,
    /// Also print transaction markers, and label the records of transactions as committed, aborted or open
    #[arg(long, conflicts_with = "group")]
    transactions: bool,
    /// Print only the last committed record of each key in each partition, as compaction would leave it, and exit.
    /// --filter and the positions select among those
    #[arg(long, conflicts_with_all = ["group", "transactions", "isolation_level", "until"])]
    latest_per_key: bool,
    /// The consumer's isolation.level [default: that of --command-config, or read_uncommitted]
    #[arg(long, value_name = "LEVEL")]
    isolation_level: Option<IsolationLevel>,
    #[command(flatten)]
    bootstrap: Bootstrap,
    #[command(flatten)]
    registry: RegistryArgs,
    #[command(flatten)]
    formats: FormatArgs,
    /// Print Avro, Protobuf, JSON Schema and Kafka's internal topics as JSON, also into a pipe or a file [default: at a
    /// terminal, and with a format, --schemas or --schema-registry-url]
    #[arg(long, hide_short_help = true, conflicts_with = "no_decode")]
    decode: bool,
    /// Decode with these schemas: topic (those of the topic's subjects), shared (also those of subjects that name no
    /// topic) or any [default: topic, or shared with --schema-registry-url]
    #[arg(long, hide_short_help = true, value_name = "WHICH", value_parser = which_schemas, conflicts_with = "no_decode")]
    schemas: Option<Schemas>,
    /// Decode nothing, neither at a terminal nor for --filter
    #[arg(long, hide_short_help = true, conflicts_with_all = ["key_format", "value_format"])]
    no_decode: bool,
    /// Print each record as a JSON object, which `produce --input json` reads back
    #[arg(long, short = 'J')]
    json: bool,
    /// Print each key, this text and the value. It may have \t, \n and \xNN. To copy records, use --json,
    /// which loses nothing
    #[arg(long, short = 'K', value_name = "TEXT", conflicts_with = "transactions")]
    key_separator: Option<Separator>,
    /// Print each record as this text, such as '%p@%o %k: %v\n'. It may have %k (key), %v or %s (value), %h (headers),
    /// %t (topic), %p (partition), %o (offset), %T (Unix milliseconds), %d (date and time, unlike in rpk), %K and %S
    /// (the stored sizes of the key and value), %%, \n, \t and \xNN
    #[arg(long = "format", short = 'f', value_name = "TEXT", value_parser = Template::parse, conflicts_with = "transactions")]
    template: Option<Template>,
    /// Print CSV
    #[arg(long, conflicts_with = "group")]
    csv: bool,
    /// Print the stored bytes of the values, without line breaks
    #[arg(long)]
    raw: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[value(rename_all = "snake_case")]
enum IsolationLevel {
    /// Also print the records of aborted and open transactions
    ReadUncommitted,
    /// Leave out aborted records, and read no further than the first open transaction
    ReadCommitted,
}

impl ConsumeArgs {
    /// Returns the `isolation.level` in the file of `--command-config`.
    fn configured_isolation_level(&self) -> Outcome<Option<IsolationLevel>> {
        let Some(file) = self.bootstrap.client_config()? else { return Ok(None) };
        let Some(level) = property_in(&file, "isolation.level") else { return Ok(None) };
        IsolationLevel::from_str(&level, false).map(Some).map_err(|_| {
            let expected = "read_committed or read_uncommitted";
            Failure::new(format!("{}: isolation.level must be {expected}, not {level:?}", file.display()))
        })
    }

    fn is_read_committed(&self) -> bool {
        self.isolation_level == Some(IsolationLevel::ReadCommitted)
    }

    /// Whether records are printed decoded. A program gets the stored bytes unless the command line requests otherwise.
    fn decodes(&self) -> bool {
        !self.no_decode && !self.raw && (self.requests_decoding() || std::io::stdout().is_terminal())
    }

    fn requests_decoding(&self) -> bool {
        self.decode || self.schemas.is_some() || self.registry.is_given() || self.formats.is_given()
    }

    /// Returns the decoder for the output and for the filter, which tests decoded fields whatever is printed.
    fn decoder(&self) -> Outcome<Decoder> {
        let codecs = self.formats.codecs()?;
        let is_needed = self.decodes() || (self.filter.is_some() && !self.no_decode);
        if !is_needed {
            return Ok(Decoder::default());
        }
        let registry = if codecs.iter().all(Codec::is_fixed) { None } else { self.registry.client(&self.bootstrap)? };
        let has_registry = registry.is_some();
        let decoder = Decoder::new(registry, &self.topic, self.schemas.unwrap_or(self.registry.default_schemas()));
        let can_decode = has_registry || decoder.is_internal() || self.formats.is_given();
        if !can_decode && (self.decode || self.schemas.is_some()) {
            return Err(schemas::missing(if self.decode { "--decode" } else { "--schemas" }));
        }
        let decoder = decoder.with_codecs(codecs)?;
        Ok(if self.schemas.is_none() { decoder.filtering_with_any_schema() } else { decoder })
    }

    /// Returns the span of `--from` and `--until`. Clap cannot check the conflicts that depend on their values.
    fn span(&self) -> Outcome<Span> {
        let until = Span { end: self.until.map(End::Time), ..Span::default() };
        let span = Span::of(self.from.iter().copied().chain([until]))?;
        let conflict = match self.group {
            Some(_) if span.needs_scan() => {
                "--group cannot be used with an end, or with a start that counts back from the end"
            }
            None if span.is_stored => "`--from stored` needs the --group whose offsets to resume from",
            _ if span.end.is_some() && self.until_offsets.is_some() => "the options name two ends",
            _ if span.end.is_some() && self.latest_per_key => "--latest-per-key takes an end only from --until-offsets",
            _ => return Ok(span),
        };
        Err(Failure::usage(conflict))
    }

    /// Whether the command needs the browser's scan rather than a consumer.
    fn scans(&self, span: Span) -> bool {
        let has_end = span.needs_scan() || self.until_offsets.is_some() || self.latest_per_key;
        let has_range = self.last.is_some() || self.from_offsets.is_some() || has_end;
        has_range || self.transactions || self.csv || (self.filter.is_some() && self.group.is_none())
    }
}

pub(super) fn cursor(text: &str) -> Result<Cursor, String> {
    parse_cursor(text).ok_or_else(|| "expected partitions with their offsets, such as 0:120,1:95".into())
}

pub(super) fn filter(text: &str) -> Result<Filter, FilterError> {
    Filter::parse(text, &user_clock())
}

pub(super) fn which_schemas(text: &str) -> Result<Schemas, String> {
    Schemas::ALL.into_iter().find(|it| it.name() == text).ok_or_else(|| "expected topic, shared or any".into())
}

fn group_protocol(text: &str) -> Result<GroupProtocol, String> {
    GroupProtocol::parse(text).ok_or_else(|| "expected classic or consumer".into())
}

/// Checks that `topic` and each of its listed `partitions` exist on the cluster at `bootstrap`. Fails immediately if
/// one is missing.
pub(super) fn require(bootstrap: &Target, topic: &str, partitions: &[i32]) -> Outcome {
    let name = topic.to_owned();
    let metadata = Client::connect(bootstrap)?.metadata(Some(std::slice::from_ref(&name)))?;
    for found in &metadata.topics {
        if found.error_code != 0 {
            return Err(kafka_error(&format!("cannot read topic {topic}"), found.error_code, None)
                .next("Run `kafka-lab topics list` to see the available topics."));
        }
        let missing = partitions.iter().find(|p| !found.partitions.iter().any(|q| q.partition_index == **p));
        if let Some(missing) = missing {
            return Err(Failure::new(format!("topic {topic} has no partition {missing}")));
        }
    }
    Ok(())
}

/// Waits until the topic exists. A user may start the consumer before the producer whose first record creates the
/// topic.
fn wait_for_topic(bootstrap: &Target, topic: &str) -> Outcome {
    let mut client = Client::connect(bootstrap)?;
    let mut has_reported = false;
    loop {
        let topics = client.metadata(Some(&[topic.to_owned()]))?.topics;
        if !topics.iter().any(|found| ErrorCode::from_code(found.error_code).is_retriable()) {
            return Ok(());
        }
        if !std::mem::replace(&mut has_reported, true) {
            print::note(&format!("topic {topic} does not exist yet; waiting for it (Ctrl-C to quit)"));
        }
        std::thread::sleep(Duration::from_millis(250));
    }
}

pub(super) fn run(mut args: ConsumeArgs) -> Outcome {
    if args.isolation_level.is_none() && !args.latest_per_key {
        args.isolation_level = args.configured_isolation_level()?;
    }
    let args = &args;
    let span = args.span()?;
    if span.is_from_kcat && args.group.is_some() {
        print::note("the group resumes from its committed offsets, if it has any; `groups seek` moves them");
    }

    let bootstrap = args.bootstrap.target_as(lab_client::tool::ClientRole::Consumer)?;
    let filter = args.filter.clone().unwrap_or_default();
    let decoder = args.decoder()?;
    if !args.exit && std::io::stderr().is_terminal() {
        wait_for_topic(&bootstrap, &args.topic)?;
    }
    require(&bootstrap, &args.topic, &args.partition)?;
    if args.scans(span) {
        return scan::run(args, span, &bootstrap, &filter, &decoder);
    }
    let outcomes = if args.is_read_committed() {
        Outcomes::Committed
    } else if args.json || filter.uses_state() {
        Outcomes::LookedUp(Box::new(Mutex::new(States::new(Connections::new(&bootstrap), &args.topic))))
    } else {
        Outcomes::Unneeded
    };
    let Target { bootstrap, security } = bootstrap;
    let config = ConsumerConfig {
        name: "kafka-lab-consume".into(),
        bootstrap: endpoints(&bootstrap)?,
        security: security.client(),
        seed: random_u64(),
        group_id: args.group.clone(),
        group_protocol: args.group_protocol.unwrap_or(GroupProtocol::Classic),
        topics: if args.partition.is_empty() { vec![args.topic.to_string()] } else { Vec::new() },
        partitions: args.partition.iter().map(|p| TopicPartition::new(&*args.topic, *p)).collect(),
        auto_offset_reset: span.reset(),
        read_committed: args.is_read_committed(),
        allow_auto_topic_creation: false,
        // Fetching waits until the buffer is empty, so memory is bounded by `fetch.max.bytes` for records of any size.
        max_buffered_records: 1,
        ..ConsumerConfig::default()
    };
    let waits_for_reader = args.group.is_some() && stdio::is_stdout_a_pipe();
    let options = ConsumeOptions {
        follows_reader: waits_for_reader,
        topic: args.topic.to_string(),
        max_records: args.count,
        exits_at_end: args.exit,
        min_offset: if let (OffsetReset::Offset(first), None) = (span.reset(), &args.group) { first } else { 0 },
        close_timeout_ms: clients::CLOSE_WITHIN.as_millis() as u64,
        ..ConsumeOptions::default()
    };
    let command = Arc::new(Consume { filter, decoder, outcomes, output: Output::of(args) });
    clients::block_on(async {
        let tool = program::start(|ctx| Tool::start_consuming(config, command, options, ctx));
        let limits = Limits { retries: Some(RETRY_TIMEOUT), waits_for_reader, ..Limits::LAB_COMMAND };
        program::run(tool.with_tls(security.tls), limits, None).await?.outcome()
    })
}

struct Consume {
    filter: Filter,
    decoder: Decoder,
    outcomes: Outcomes,
    output: Output,
}

/// The source of the state of a transactional record.
enum Outcomes {
    /// The consumer returns only committed records.
    Committed,
    LookedUp(Box<Mutex<States>>),
    /// Neither the output nor the filter has the state.
    Unneeded,
}

impl Consume {
    fn record<'a>(&'a self, record: &'a FetchedRecord) -> Result<Record<'a>, String> {
        let state = match &self.outcomes {
            _ if !record.is_transactional => State::Plain,
            Outcomes::Committed => State::Committed,
            Outcomes::Unneeded => State::Unstable,
            Outcomes::LookedUp(states) => {
                let mut states = states.lock().unwrap_or_else(PoisonError::into_inner);
                let state = states.of(record.partition.partition, record.offset);
                state.map_err(|failure| format!("the outcome of its transaction is unknown: {}", failure.cause()))?
            }
        };
        Ok(Record::consumed(record, state, &self.decoder))
    }
}

impl ConsumeCommand for Consume {
    fn response_arrived(&self) {
        self.decoder.records_arrived();
    }

    fn accepts(&self, Polled { record, .. }: &Polled) -> bool {
        // A record that cannot be tested must not be committed as left out. `line` reports the error.
        let may_match = |record: Record<'_>| self.output.selects(&record, &self.filter) != Ok(false);
        if self.filter.uses_state() {
            self.record(record).ok().is_none_or(may_match)
        } else {
            may_match(Record::consumed(record, State::Unstable, &self.decoder))
        }
    }

    fn line(&self, Polled { record, .. }: &Polled) -> Result<Vec<u8>, String> {
        self.output.line(&self.record(record)?, &self.filter)
    }

    fn report(&self, event: ConsumeEvent, out: &mut Out) {
        let failure = match event {
            ConsumeEvent::Failed(why) => Failure::new(why),
            ConsumeEvent::Unreadable(why) => Failure::new(why)
                .next("To skip it, pass a later offset to `--from`, or for a group to `groups reset-offsets`."),
            ConsumeEvent::Abandoned => {
                Failure::new("the group coordinator did not respond, so the last offsets may not be committed")
            }
            ConsumeEvent::Finished(_) => match self.output.check_complete() {
                Ok(()) => return,
                Err(failure) => failure,
            },
        };
        out.error(&format!("kafka-lab: {}", failure.escaped()));
    }
}
