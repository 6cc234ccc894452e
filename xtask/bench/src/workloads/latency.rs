//! The latency from producer to consumer on three replicated nodes, at a fixed rate, alone and beside a backlog.
//!
//! A batch's latency starts when it was due, not when it was sent, so a stall counts for every batch that it delays.
//! The two clusters run one after the other, because a JVM's background work would delay the other system.

use std::{
    thread,
    time::{Duration, Instant},
};

use anyhow::Result;
use bytes::Bytes;
use lab_protocol::wire::batch;
use xtask::{results::table, tools::print_status};

use super::{
    connection::{Connection, Frame},
    fetch::{self, FULL_PARTITION_BYTES},
    lookups,
    meter::{self, Sample},
    produce, records, report,
    target::{Launcher, Target, Topic},
};

const INTRODUCTION: &str = "\
## Three nodes at a fixed rate

Each node leads one partition with three replicas, which receives 25 batches of 64 JSON records per second, with `acks=all`. Latency is
the time from when a batch is due until a consumer has it. The backlog has 48 partitions, and is read at 96 MiB per second from the page
cache. CPU time and memory are the sum over the nodes.";
const HEADER: [&str; 9] =
    ["System", "Load", "Batches", "Median, ms", "99th percentile, ms", "Maximum, ms", "CPU ms", "JIT", "Peak MiB"];

/// The time between two batches of a partition.
const BATCH_INTERVAL: Duration = Duration::from_millis(40);
/// The time between two fetches of the backlog from one node, each of 16 MiB.
const BACKLOG_INTERVAL: Duration = Duration::from_millis(500);
/// The measured time of each load, for each round.
const DURATION: Duration = Duration::from_secs(5);
/// Kafka's warm-up at full speed, for each round.
const WARM_UP: Duration = Duration::from_secs(20);

/// Returns the results as Markdown. A system that fails is reported there.
pub(super) fn latency(launcher: &Launcher, rounds: u32) -> String {
    let mut rows = Vec::new();
    let mut run = |system: &str, target: Result<Target>, warm_up: Duration| {
        print_status(&format!("latency of {system}, for about {} s", (warm_up + 2 * DURATION * rounds).as_secs()));
        match target.and_then(|target| measure(system, &target, warm_up, DURATION * rounds)) {
            Ok(measured) => rows.extend(measured),
            Err(error) => rows.push(report::failure(system.into(), &error, HEADER.len())),
        }
    };
    run("Kafka Lab", launcher.lab(3), Duration::ZERO);
    if let Some(kafka) = launcher.kafka(3) {
        run("Apache Kafka", kafka, WARM_UP * rounds);
    }
    format!("{INTRODUCTION}\n\n{}", table(&HEADER, rows))
}

fn measure(system: &str, target: &Target, warm_up: Duration, duration: Duration) -> Result<Vec<Vec<String>>> {
    let backlog = fetch::backlog_topic(target, 48, 1)?;
    let topic = target.create_topic(3, &[("min.insync.replicas", "2")])?;

    // The warm-up has small batches, so that it leaves little for the kernel to write back.
    let mut load = Load { topic, batch: records::small(records::now_ms()), interval: Duration::ZERO, batches: 500 };
    let began = Instant::now();
    while began.elapsed() < warm_up {
        load.run(target, None)?;
    }
    load.batch = records::json(target, "none", 64)?.remove(0);
    load.interval = BATCH_INTERVAL;
    load.batches = 75;
    load.run(target, Some(&backlog))?;
    // Otherwise the backlog would be written to disk during the measurement.
    rustix::fs::sync();

    load.batches = duration.div_duration_f64(BATCH_INTERVAL) as u32;
    let mut rows = Vec::new();
    for (name, backlog) in [("Alone", None), ("Beside a backlog", Some(&backlog))] {
        let mut latencies = Vec::new();
        let sample = meter::measure(target, || {
            latencies = load.run(target, backlog)?;
            Ok(())
        })?;

        latencies.sort();
        // If most batches queue behind their predecessors, the latency depends on the length of the run.
        let warning = if latencies[latencies.len() / 2] > BATCH_INTERVAL { " (overloaded: not valid)" } else { "" };
        rows.push([vec![system.into(), format!("{name}{warning}")], cells(&latencies, &sample)].concat());
    }
    target.delete_topics()?;
    Ok(rows)
}

/// Formats `latencies`, which are sorted, and the nodes' costs.
fn cells(latencies: &[Duration], sample: &Sample) -> Vec<String> {
    let percentile = |percent: usize| latencies[(latencies.len() * percent).div_ceil(100) - 1].as_secs_f64() * 1e3;
    let mut cells = vec![latencies.len().to_string()];
    cells.extend([50, 99, 100].map(|percent| format!("{:.1}", percentile(percent))));
    cells.extend([
        format!("{:.0}", sample.cpu_ms),
        report::percent(sample.jit_share()),
        format!("{:.0}", sample.peak_mib),
    ]);
    cells
}

/// The traffic of each partition of a topic.
struct Load {
    topic: Topic,
    batch: Bytes,
    interval: Duration,
    batches: u32,
}

impl Load {
    /// Returns the latency of every batch.
    fn run(&self, target: &Target, backlog: Option<&Topic>) -> Result<Vec<Duration>> {
        // The clients connect before the first batch is due.
        let start = Instant::now() + 5 * self.interval;
        let nodes = target.brokers.len() as u32;
        thread::scope(|scope| {
            let mut consumers = Vec::new();
            let mut others = Vec::new();
            for (partition, address) in (0..).zip(&target.brokers) {
                let start = start + self.interval * partition as u32 / nodes;
                let producer = Connection::open(address, None)?;
                let mut consumer = Connection::open(address, None)?;
                let offset = lookups::end_offsets(&mut consumer, &self.topic, [partition])?[0];
                consumers.push(scope.spawn(move || self.consume(consumer, partition, offset, start)));
                others.push(scope.spawn(move || self.produce(producer, partition, start)));
            }
            if let Some(topic) = backlog {
                for (node, (address, partitions)) in (0..).zip(target.leaders(topic)) {
                    let start = start + BACKLOG_INTERVAL * node / nodes;
                    others.push(scope.spawn(move || self.read_backlog(address, topic, &partitions, start)));
                }
            }

            for thread in others {
                thread.join().expect("no panic")?;
            }
            let mut latencies = Vec::new();
            for thread in consumers {
                latencies.extend(thread.join().expect("no panic")?);
            }
            Ok(latencies)
        })
    }

    fn produce(&self, mut connection: Connection, partition: i32, start: Instant) -> Result<()> {
        let frames = [Frame::of(&produce::request(&self.topic, [partition], &self.batch))];
        for index in 0..self.batches {
            sleep_until(start + self.interval * index);
            produce::send(&mut connection, &frames, 1)?;
        }
        Ok(())
    }

    fn consume(
        &self,
        mut connection: Connection,
        partition: i32,
        mut offset: i64,
        start: Instant,
    ) -> Result<Vec<Duration>> {
        let mut latencies = Vec::new();
        while latencies.len() < self.batches as usize {
            connection.send(&Frame::of(&fetch::request(&self.topic, [(partition, offset)])))?;
            let records = fetch::receive(&mut connection)?;
            let now = Instant::now();
            // A response may end with a part of a batch.
            for batch in batch::batches(&records).map_while(Result::ok) {
                latencies.push(now - (start + self.interval * latencies.len() as u32));
                offset = batch.header.next_offset();
            }
        }
        Ok(latencies)
    }

    fn read_backlog(&self, address: &str, topic: &Topic, partitions: &[i32], start: Instant) -> Result<()> {
        let mut connection = Connection::open(address, None)?;
        let frame = Frame::of(&fetch::request(topic, partitions.iter().map(|partition| (*partition, 0))));
        for index in 0..(self.interval * self.batches).div_duration_f64(BACKLOG_INTERVAL) as u32 {
            sleep_until(start + BACKLOG_INTERVAL * index);
            connection.send(&frame)?;
            connection.discard(partitions.len() * FULL_PARTITION_BYTES)?;
        }
        Ok(())
    }
}

fn sleep_until(due: Instant) {
    thread::sleep(due.saturating_duration_since(Instant::now()));
}
