//! Kafka Streams with `processing.guarantee=exactly_once_v2` (KIP-447): two instances of
//! `xtask/exactly-once/Streams.java` share the work. Their state is backed by changelog topics, from which an instance
//! restores it when it takes over.

use std::{
    collections::BTreeMap,
    io::Write,
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use xtask::interrupt;

use super::{
    Outcome, Stage,
    instance::Instance,
    records::{self, Record},
};

const PARTITIONS: usize = 3;
const INSTANCES: usize = 2;
/// The number of records written to each input topic at a time. The test then sleeps for `PAUSE` before it writes more.
const LINES: usize = 10;
/// The minimum number of records written to each input topic, so that a test with few or no faults still has enough
/// input.
const MIN_LINES: usize = 1000;
const PAUSE: Duration = Duration::from_millis(100);
/// The time that the test waits for a Kafka Streams application's output after the last injected fault. Records that
/// are still missing then count as lost.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Streams settings that shorten failover after an instance is killed, and make the internal topics as durable as the
/// others.
const SETTINGS: [&str; 3] =
    ["consumer.session.timeout.ms=10000", "replication.factor=3", "topic.min.insync.replicas=2"];

/// Tests exactly-once processing with a Kafka Streams word count. For each word, the output must contain every count
/// from 1 to its number of occurrences exactly once.
pub(super) fn word_count(stage: &mut Stage) -> Result<Outcome> {
    let line = |n: usize| format!("line-{n}:word-{} word-{} word-{}", n % 7, n % 31, n * n % 101);
    process(stage, "words", "counts", &[("lines", &line)], |inputs| {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        let words = inputs[0].iter().flat_map(|line| line.value.split(' '));
        let count = |word| {
            let count = counts.entry(word).or_default();
            *count += 1;
            Record { key: word.to_owned(), value: count.to_string() }
        };
        words.map(count).collect()
    })
}

/// Tests exactly-once processing with a Kafka Streams join of orders and payments. Each order has zero, one or two
/// payments, which may arrive before or after it, and each pair must be output exactly once.
pub(super) fn join(stage: &mut Stage) -> Result<Outcome> {
    let order = |n: usize| format!("{n}:order-{n}");
    let payment = |n: usize| format!("{}:payment-{n}", n / 2 * 3 % 1000 + n / 2000 * 1000);
    process(stage, "pairs", "paid", &[("orders", &order), ("payments", &payment)], |inputs| {
        let mut payments: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        inputs[1].iter().for_each(|payment| payments.entry(&payment.key).or_default().push(&payment.value));
        let pairs = inputs[0].iter().flat_map(|order| {
            let of_it = payments.get(order.key.as_str()).into_iter().flatten();
            of_it.map(|payment| Record { key: order.key.clone(), value: format!("{}+{payment}", order.value) })
        });
        pairs.collect()
    })
}

/// Runs the Kafka Streams `application` under injected faults, and returns the result of checking its `output` topic.
///
/// `inputs` pairs each input topic with a function that generates its nth record as `key:value`. The closure `expected`
/// computes the correct output from the input records.
fn process(
    stage: &mut Stage,
    application: &str,
    output: &str,
    inputs: &[(&str, &dyn Fn(usize) -> String)],
    expected: impl Fn(&[Vec<Record>]) -> Vec<Record>,
) -> Result<Outcome> {
    for topic in inputs.iter().map(|(topic, _)| *topic).chain([output]) {
        stage.cluster.create_topic(stage.binary, topic, PARTITIONS)?;
    }
    let folder = tempfile::tempdir()?;
    let start = |number: usize| {
        let state = folder.path().join(number.to_string()).display().to_string();
        let args = [&[stage.cluster.bootstrap(), &state, application], &SETTINGS[..]].concat();
        stage.java.start(&format!("{application}-{number}"), "Streams", &args)
    };
    let mut instances: Vec<Instance> = (0..INSTANCES).map(start).collect::<Result<_>>()?;
    let mut feeders = inputs.iter().map(|(topic, _)| feeder(stage, topic)).collect::<Result<Vec<_>>>()?;
    let mut fed = 0;
    while fed < MIN_LINES || !stage.faults.is_finished() {
        stage.faults.step(&mut stage.cluster, &mut instances)?;
        for instance in &mut instances {
            instance.is_done()?;
        }
        for (feeder, (topic, line)) in feeders.iter_mut().zip(inputs.iter()) {
            let lines: String = (fed..fed + LINES).map(|n| line(n) + "\n").collect();
            let input = feeder.stdin.as_mut().context("stdin is piped")?;
            input.write_all(lines.as_bytes()).with_context(|| format!("cannot write to {topic}"))?;
        }
        fed += LINES;
        interrupt::check()?;
        std::thread::sleep(PAUSE);
    }
    for mut feeder in feeders {
        drop(feeder.stdin.take());
        ensure!(feeder.wait()?.success(), "not all lines could be written");
    }
    let inputs = inputs.iter().map(|(topic, _)| stage.read(topic)).collect::<Result<Vec<_>>>()?;
    let required = expected(&inputs);
    let until = Instant::now() + TIMEOUT;
    let mut found = stage.read(output)?;
    while found.len() < required.len() && Instant::now() < until {
        interrupt::check()?;
        std::thread::sleep(Duration::from_secs(1));
        found = stage.read(output)?;
    }
    let given_up = instances.iter().map(|instance| instance.given_up).sum();
    Ok(Outcome { expected: required.len(), given_up, wrong: records::compare(&required, &found) })
}

fn feeder(stage: &Stage, topic: &str) -> Result<Child> {
    let args =
        ["produce", topic, "--key-separator", ":", "--timeout", "120s", "--bootstrap", stage.cluster.bootstrap()];
    Ok(Command::new(stage.binary).args(args).stdin(Stdio::piped()).stderr(Stdio::null()).spawn()?)
}
