//! `perf produce|consume|e2e`: generates load with core's clients, and reports throughput and latency percentiles.
//!
//! A run prints its summary however it ends: completed, failed or interrupted.

mod pre_encoded;

use std::{
    collections::VecDeque,
    time::{Duration, Instant},
};

use bytes::Bytes;
use clap::{Args, Subcommand};
use hdrhistogram::Histogram;
use lab_client::client::{Acks, ConsumerConfig, ProducerConfig, Record};
use lab_runtime::command::OffsetReset;
use serde_json::{Value, json};
use tokio::{select, time::timeout};

use super::{Bootstrap, consume, duration_ms, print, produce, signals::Signals};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::Target,
        clients::{self, RunningConsumer, RunningProducer, Tally},
    },
};

/// The interval at which `kafka-lab perf` prints a line with the current throughput and latency.
const PROGRESS: Duration = Duration::from_secs(1);
/// The number of records that the benchmark sends before it yields, so that the network tasks on the same thread can
/// run.
const RECORDS_PER_YIELD: u64 = 256;
/// The maximum time that `perf consume` and `perf e2e` wait for a record before failing. `perf e2e` applies the same
/// limit to its initial lookup of end offsets.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, Subcommand)]
pub(super) enum PerfCommand {
    /// Produce records as fast as possible, or at a fixed rate
    Produce(ProduceArgs),
    /// Consume records as fast as possible
    Consume(ConsumeArgs),
    /// Measure end-to-end latency by producing and consuming one record at a time
    E2e(E2eArgs),
}

#[derive(Debug, Args)]
pub(super) struct Load {
    /// An existing topic
    topic: String,
    /// Number of records
    #[arg(long, default_value_t = 100_000)]
    records: u64,
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Print the result as one JSON object
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Args)]
pub(super) struct ProduceArgs {
    #[command(flatten)]
    load: Load,
    /// Size of each value in bytes
    #[arg(long, default_value_t = 100, value_parser = size)]
    size: usize,
    /// Records per second [default: unlimited]
    #[arg(long, value_name = "N")]
    rate: Option<u32>,
    /// Number of distinct keys [default: no keys]
    #[arg(long, default_value_t = 0, hide_default_value = true, value_name = "N")]
    keys: u64,
    /// The producer's acks setting: 0, 1 or all
    #[arg(long, default_value = "all", value_parser = produce::acks)]
    acks: Acks,
    /// The producer's linger.ms
    #[arg(long, default_value_t = 5, value_name = "MS")]
    linger: u64,
    /// The producer's batch.size
    #[arg(long, default_value_t = 16_384, value_name = "BYTES")]
    batch_size: usize,
    /// Stop if a record is not acknowledged within this time (delivery.timeout.ms)
    #[arg(long, default_value = "120s", value_name = "TIME", value_parser = duration_ms)]
    timeout: u64,
    /// Encode one batch and send it repeatedly, without idempotence or retries, so that the client needs little CPU
    #[arg(long, conflicts_with_all = ["rate", "keys", "linger"])]
    pre_encoded: bool,
}

#[derive(Debug, Args)]
pub(super) struct ConsumeArgs {
    #[command(flatten)]
    load: Load,
    /// Where to start: earliest, latest, an offset, or a time as for `consume --from`
    #[arg(long, default_value = "earliest", value_parser = consume::offset, allow_hyphen_values = true)]
    from: OffsetReset,
}

#[derive(Debug, Args)]
pub(super) struct E2eArgs {
    #[command(flatten)]
    load: Load,
    /// Size of each value in bytes
    #[arg(long, default_value_t = 100, value_parser = size)]
    size: usize,
    /// The producer's acks setting: 1 or all
    #[arg(long, default_value = "all", value_parser = produce::acks)]
    acks: Acks,
}

fn size(text: &str) -> Result<usize, String> {
    let max = ProducerConfig::default().max_request_size;
    let size = text.parse().ok().filter(|size| *size <= max);
    size.ok_or_else(|| format!("expected a number of bytes up to {max} (max.request.size)"))
}

pub(super) fn run(command: PerfCommand) -> Outcome {
    let load = match &command {
        PerfCommand::Produce(args) => &args.load,
        PerfCommand::Consume(args) => &args.load,
        PerfCommand::E2e(args) => &args.load,
    };
    if load.records == 0 {
        return Err(Failure::usage("--records must be at least 1"));
    }
    if let PerfCommand::Produce(args) = &command
        && args.pre_encoded
    {
        pre_encoded::check(args)?;
    }
    let bootstrap = load.bootstrap.target()?;
    consume::require(&bootstrap, &load.topic, &[])?;
    clients::block_on(async {
        let signals = &mut Signals::install()?;
        let mut meter = Meter::new(load.json);
        let (name, outcome) = match &command {
            PerfCommand::Produce(args) if args.pre_encoded => {
                ("produce", pre_encoded::produce(&bootstrap, args, &mut meter, signals).await)
            }
            PerfCommand::Produce(args) => ("produce", produce(&bootstrap, args, &mut meter, signals).await),
            PerfCommand::Consume(args) => {
                ("consume", until_signal(signals, consume(&bootstrap, args, &mut meter)).await)
            }
            PerfCommand::E2e(args) => ("e2e", until_signal(signals, end_to_end(&bootstrap, args, &mut meter)).await),
        };
        meter.finish(name, load.json);
        outcome
    })
}

async fn until_signal(signals: &mut Signals, work: impl Future<Output = Outcome>) -> Outcome {
    select! {
        outcome = work => outcome,
        status = signals.next() => Err(Failure::exit(status)),
    }
}

/// The throughput and latency measurements of one `kafka-lab perf` benchmark run.
struct Meter {
    began: Instant,
    records: u64,
    bytes: u64,
    /// A histogram of the record latencies of the whole benchmark run, in microseconds.
    latency: Histogram<u64>,
    recent: Histogram<u64>,
    reported_at: Instant,
    reported_records: u64,
    reported_bytes: u64,
    quiet: bool,
    /// The number of records with each outcome, by its name in JSON. Only `perf produce` has these.
    outcomes: Vec<(&'static str, u64)>,
}

impl Meter {
    fn new(quiet: bool) -> Self {
        let now = Instant::now();
        // Latencies above one hour are recorded as one hour.
        let empty = || Histogram::new_with_bounds(1, 3_600_000_000, 3).expect("these bounds are allowed");
        Self {
            began: now,
            records: 0,
            bytes: 0,
            latency: empty(),
            recent: empty(),
            reported_at: now,
            reported_records: 0,
            reported_bytes: 0,
            quiet,
            outcomes: Vec::new(),
        }
    }

    fn record_latency(&mut self, latency: Duration) {
        self.record_latencies(latency, 1);
    }

    /// Records the same `latency` for a number of `records`.
    fn record_latencies(&mut self, latency: Duration, records: u64) {
        let micros = latency.as_micros() as u64;
        self.latency.saturating_record_n(micros, records);
        self.recent.saturating_record_n(micros, records);
    }

    /// Records the outcome of every record of a `perf produce` run. Those that are not in `tally` were never sent.
    fn record_outcomes(&mut self, args: &ProduceArgs, tally: &Tally) {
        let Tally { delivered, failed, unconfirmed, .. } = *tally;
        // With acks=0, the broker confirms nothing.
        let stored = if args.acks == Acks::None { 0 } else { delivered };
        self.outcomes = vec![
            ("stored", stored),
            ("failed", failed),
            ("unconfirmed", unconfirmed + delivered - stored),
            ("unsent", args.load.records - delivered - failed - unconfirmed),
        ];
    }

    /// Restarts the clock, so that the run's preparation is not measured.
    fn begin(&mut self) {
        (self.began, self.reported_at) = (Instant::now(), Instant::now());
    }

    /// Prints a progress line if one is due. `cause` returns the error that is delaying the run, if there is one. It is
    /// printed even with `--json`.
    fn progress(&mut self, cause: impl FnOnce() -> Option<String>) {
        let elapsed = self.reported_at.elapsed();
        if elapsed < PROGRESS {
            return;
        }
        let cause = cause();
        if !self.quiet || cause.is_some() {
            let (records, bytes) = (self.records - self.reported_records, self.bytes - self.reported_bytes);
            let seconds = elapsed.as_secs_f64();
            let mut line = format!(
                "{:>10} records, {:>9.0} records/s, {:>7.2} MB/s",
                self.records,
                records as f64 / seconds,
                bytes as f64 / seconds / 1e6
            );
            if !self.recent.is_empty() {
                line += &format!(", p50 {} ms, max {} ms", ms(&self.recent, 50.0), ms(&self.recent, 100.0));
            }
            if let Some(cause) = cause {
                line += &format!(", last error: {cause}");
            }
            print::note(&line);
        }
        self.recent.reset();
        (self.reported_at, self.reported_records, self.reported_bytes) = (Instant::now(), self.records, self.bytes);
    }

    fn finish(&self, what: &str, as_json: bool) {
        let seconds = self.began.elapsed().as_secs_f64();
        let (records, megabytes) = (self.records as f64 / seconds, self.bytes as f64 / seconds / 1e6);
        let shown = [50.0, 95.0, 99.0, 99.9, 100.0];
        if as_json {
            let latency: Value = if self.latency.is_empty() {
                Value::Null
            } else {
                let at = |p: f64| self.latency.value_at_percentile(p) as f64 / 1000.0;
                json!({ "mean": self.latency.mean() / 1000.0, "p50": at(50.0), "p95": at(95.0), "p99": at(99.0),
                        "p99_9": at(99.9), "max": self.latency.max() as f64 / 1000.0 })
            };
            let mut summary = json!({
                "test": what, "records": self.records, "bytes": self.bytes, "seconds": seconds,
                "records_per_second": records, "mb_per_second": megabytes, "latency_ms": latency,
            });
            self.outcomes.iter().for_each(|&(name, count)| summary[name] = count.into());
            print::json(&summary);
            return;
        }
        println!("{} records in {seconds:.2} s: {records:.0} records/s, {megabytes:.2} MB/s", self.records);
        if !self.outcomes.is_empty() {
            let counts: Vec<String> = self.outcomes.iter().map(|(name, count)| format!("{count} {name}")).collect();
            println!("{}", counts.join(", "));
        }
        if !self.latency.is_empty() {
            let names = ["p50", "p95", "p99", "p99.9", "max"];
            let values = names.iter().zip(shown).map(|(name, p)| format!("{name} {} ms", ms(&self.latency, p)));
            println!("latency: {}", values.collect::<Vec<_>>().join(", "));
        }
    }
}

fn ms(histogram: &Histogram<u64>, percentile: f64) -> String {
    format!("{:.2}", histogram.value_at_percentile(percentile) as f64 / 1000.0)
}

/// Generates a record value of `size` letters that varies with `n`, so that it does not compress trivially.
fn value(size: usize, n: u64) -> Bytes {
    (0..size as u64).map(|i| b'a' + ((i * 7 + n * 13 + i * n) % 26) as u8).collect()
}

fn producer_config(acks: Acks) -> ProducerConfig {
    ProducerConfig {
        name: "kafka-lab-perf".into(),
        acks,
        // Idempotence requires acks=all (KIP-98).
        enable_idempotence: acks == Acks::All,
        ..ProducerConfig::default()
    }
}

/// Returns a closure that builds a benchmark record from its sequence number, with the topic, value size and number of
/// keys given in `args`.
fn records(args: &ProduceArgs) -> impl Fn(u64) -> Record {
    let values: Vec<Bytes> = (0..16).map(|n| value(args.size, n)).collect();
    move |n| Record {
        topic: args.load.topic.clone(),
        key: (args.keys > 0).then(|| Bytes::from(format!("key-{}", n % args.keys))),
        value: Some(values[(n % 16) as usize].clone()),
        ..Record::default()
    }
}

async fn produce(bootstrap: &Target, args: &ProduceArgs, meter: &mut Meter, signals: &mut Signals) -> Outcome {
    let defaults = producer_config(args.acks);
    let config = ProducerConfig {
        linger_ms: args.linger,
        batch_size: args.batch_size,
        delivery_timeout_ms: args.timeout.min(i32::MAX as u64),
        request_timeout_ms: args.timeout.min(defaults.request_timeout_ms),
        ..defaults
    };
    let producer = RunningProducer::start(bootstrap, config)?;
    producer.confirm_writes();
    producer.send_first_batch_alone();
    meter.begin();
    let mut run = ProduceRun { args, producer, meter, tally: Tally::default(), sent_at: VecDeque::new(), first: 0 };
    let outcome = until_signal(signals, run.send_all()).await;
    run.conclude(outcome)
}

/// The state of one run of `perf produce`.
struct ProduceRun<'a> {
    args: &'a ProduceArgs,
    producer: RunningProducer,
    meter: &'a mut Meter,
    tally: Tally,
    /// The send time of each record from the handle `first` on, or `None` once it has a result. Handles count from 0.
    sent_at: VecDeque<Option<Instant>>,
    first: u64,
}

impl ProduceRun<'_> {
    /// Sends records until all are sent or one is not delivered, and then waits for the result of each that was sent.
    async fn send_all(&mut self) -> Outcome {
        let (args, record) = (self.args, records(self.args));
        let mut n = 0;
        while n < args.load.records && self.tally.first_error.is_none() {
            if let Some(rate) = args.rate {
                let due =
                    self.meter.began + Duration::from_nanos(n.saturating_mul(1_000_000_000) / u64::from(rate.max(1)));
                // Process acknowledgements while waiting.
                while let Some(left) = due.checked_duration_since(Instant::now())
                    && timeout(left, self.producer.wait_for_activity()).await.is_ok()
                {
                    self.collect();
                }
            }
            let (now, most) = (Instant::now(), if args.rate.is_some() { 1 } else { RECORDS_PER_YIELD });
            let taken = self.producer.send_many((n..args.load.records.min(n + most)).map(&record))?;
            self.sent_at.extend((0..taken).map(|_| Some(now)));
            n += taken;
            if taken == 0 {
                self.wait().await?;
            } else if most == RECORDS_PER_YIELD || n % RECORDS_PER_YIELD == 0 {
                tokio::task::yield_now().await;
            }
            self.collect();
        }
        self.producer.begin_flush();
        while self.producer.waiting() > 0 {
            self.wait().await?;
            self.collect();
        }
        Ok(())
    }

    async fn wait(&self) -> Outcome {
        self.producer.wait_for_activity().await;
        self.producer.fatal_error().map_or(Ok(()), |error| Err(Failure::new(error)))
    }

    /// Counts the results that have arrived. Only delivered records count towards throughput and latency.
    fn collect(&mut self) {
        let (deliveries, now) = (self.producer.deliveries(), Instant::now());
        self.tally.add(&deliveries);
        for delivery in &deliveries {
            for handle in &delivery.handles {
                let sent_at = self.sent_at.get_mut((handle - self.first) as usize).and_then(Option::take);
                if let Some(at) = sent_at.filter(|_| delivery.result.is_ok()) {
                    self.meter.record_latency(now - at);
                    self.meter.records += 1;
                    self.meter.bytes += self.args.size as u64;
                }
            }
        }
        while self.sent_at.front().is_some_and(Option::is_none) {
            self.sent_at.pop_front();
            self.first += 1;
        }
        // Under load, the producer remembers an error after it has recovered.
        let is_delayed = || self.sent_at.front().copied().flatten().is_some_and(|at| now - at >= PROGRESS / 2);
        self.meter.progress(|| self.producer.retry_cause().filter(|_| is_delayed()));
    }

    /// Gives the meter the outcome of every record, and returns the command's result. `sent` is how sending ended.
    fn conclude(mut self, sent: Outcome) -> Outcome {
        self.collect();
        self.tally.unconfirmed += self.producer.waiting();
        self.meter.record_outcomes(self.args, &self.tally);
        sent?;
        let Some((_, error)) = &self.tally.first_error else { return Ok(()) };
        Err(self.producer.explain(Failure::new(format!("{}: {error}", self.tally.undelivered()))))
    }
}

fn consumer(bootstrap: &Target, load: &Load, from: OffsetReset) -> Outcome<RunningConsumer> {
    let config = ConsumerConfig {
        name: "kafka-lab-perf".into(),
        topics: vec![load.topic.clone()],
        auto_offset_reset: from,
        max_buffered_records: 50_000,
        ..ConsumerConfig::default()
    };
    RunningConsumer::start(bootstrap, config)
}

async fn consume(bootstrap: &Target, args: &ConsumeArgs, meter: &mut Meter) -> Outcome {
    let consumer = consumer(bootstrap, &args.load, args.from)?;
    meter.begin();
    let mut good = Instant::now();
    while meter.records < args.load.records {
        if let Some(error) = consumer.fatal_error().or_else(|| consumer.unreadable()) {
            return Err(Failure::new(error));
        }
        let records = consumer.poll().await;
        if records.is_empty() && good.elapsed() > IDLE_TIMEOUT {
            let why = consumer.retry_cause().unwrap_or_else(|| "no more records are available".into());
            return Err(Failure::new(format!(
                "received only {} of {} records: {why}",
                meter.records, args.load.records
            ))
            .next("Lower --records, or write more records with `kafka-lab perf produce`."));
        }
        if !records.is_empty() {
            good = Instant::now();
        }
        for record in &records {
            meter.records += 1;
            let len = |bytes: &Option<Bytes>| bytes.as_ref().map_or(0, Bytes::len) as u64;
            meter.bytes += len(&record.key) + len(&record.value);
        }
        meter.progress(|| consumer.retry_cause());
    }
    Ok(())
}

async fn end_to_end(bootstrap: &Target, args: &E2eArgs, meter: &mut Meter) -> Outcome {
    let config = ProducerConfig { linger_ms: 0, ..producer_config(args.acks) };
    let producer = RunningProducer::start(bootstrap, config)?;
    let consumer = consumer(bootstrap, &args.load, OffsetReset::Latest)?;
    // The consumer must resolve the end offset before the first record is produced.
    let ready = Instant::now();
    while !consumer.at_end() {
        consumer.wait_for_activity().await;
        meter.progress(|| consumer.retry_cause());
        if let Some(error) = consumer.fatal_error() {
            return Err(Failure::new(error));
        }
        if ready.elapsed() > IDLE_TIMEOUT {
            let why = consumer.last_error().unwrap_or_else(|| "no leader responded".into());
            return Err(Failure::new(format!("cannot find the end offsets of {}: {why}", args.load.topic)));
        }
    }
    let cause = || producer.retry_cause().or_else(|| consumer.retry_cause());
    meter.begin();
    for n in 0..args.load.records {
        let value = Bytes::from([&n.to_be_bytes()[..], &value(args.size.saturating_sub(8), n)].concat());
        let at = Instant::now();
        let record = Record { topic: args.load.topic.clone(), value: Some(value.clone()), ..Record::default() };
        clients::check(&producer.send(record).await?)?;
        producer.begin_flush();
        // Skip records from other producers.
        while !consumer.poll().await.iter().any(|record| record.value.as_ref() == Some(&value)) {
            clients::check(&producer.deliveries())?;
            if let Some(error) = producer.fatal_error().or_else(|| consumer.fatal_error()) {
                return Err(Failure::new(error));
            }
            if at.elapsed() > IDLE_TIMEOUT {
                let why = cause().map(|cause| format!(": {cause}")).unwrap_or_default();
                return Err(Failure::new(format!("record {n} was not read within {} s{why}", IDLE_TIMEOUT.as_secs())));
            }
            meter.progress(cause);
        }
        meter.record_latency(at.elapsed());
        meter.records += 1;
        meter.bytes += value.len() as u64;
        meter.progress(cause);
    }
    Ok(())
}
