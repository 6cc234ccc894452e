//! `cargo xtask exactly-once`: runs Kafka's own consume-transform-produce applications on three Kafka Lab nodes, or
//! Apache Kafka nodes with `--kafka`, while nodes and applications are killed in turn with `kill -9`. The output is
//! compared with the results computed from the input: none may be lost or duplicated. Finally it runs a longer version
//! of `native/tests/suite/money.rs`, which transfers money between accounts with core's own clients.
//!
//! Some nodes stay down for longer than their broker session, and an application is killed with every second node.
//! These are the trials:
//!
//! - copier: `TransactionalMessageCopier`, as in Kafka's system tests: one copier per partition, ten records per
//!   transaction, a 10 s transaction timeout.
//! - copiers in a group: The same in a consumer group (KIP-447), with some transactions aborted on purpose.
//! - streams word count: Two Kafka Streams instances with `exactly_once_v2` and caches off. Each word must appear with
//!   every count from 1 up.
//! - streams join: Two instances that join orders with payments, which arrive in any order.
//! - streams smoke test: Kafka's `StreamsSmokeTest`: two instances in a streams group (KIP-1071), with
//!   `exactly_once_v2` and standby tasks. Its driver produces for 90 s, and verifies the aggregations, joins and
//!   suppressed windows.

mod copier;
mod faults;
mod instance;
mod records;
mod smoke;
mod streams;

use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail, ensure};
use xtask::{
    cargo, interrupt, lab,
    results::{self, Origin},
    tools::{self, print_status},
};

use self::{faults::FaultInjector, instance::Java};
use crate::peers::cluster::Cluster;

const HELP: &str = "\
cargo xtask exactly-once [OPTIONS]

  --kafka         run on Apache Kafka
  --only NAME     run only the trials whose names contain NAME; may be repeated
  --seconds N     how long each trial keeps killing nodes and applications [default: 60]
  --quiet         do not kill anything
  --record        replace the page of results in docs/results
  --binary PATH   use this kafka-lab binary instead of building one";

/// The exactly-once tests, as (name, function). Each runs a transactional application on its own cluster while nodes
/// are killed.
const TRIALS: [(&str, Trial); 5] = [
    ("copier", copier::by_partition),
    ("copiers in a group", copier::in_a_group),
    ("streams word count", streams::word_count),
    ("streams join", streams::join),
    ("streams smoke test", smoke::smoke_test),
];

const MONEY: &str = "money";

type Trial = fn(&mut Stage) -> Result<Outcome>;

/// The result of one exactly-once test, in which an application's output is compared with the records expected from its
/// input.
pub(crate) struct Outcome {
    /// The number of output records that the application should have produced.
    expected: usize,
    /// Number of times an application exited with an error and was restarted.
    given_up: usize,
    /// Descriptions of lost or duplicated output records. Empty if the test passed.
    wrong: Vec<String>,
}

/// The environment of one exactly-once test: its cluster, the `kafka-lab` binary, the Java launcher and the fault
/// injector.
pub(crate) struct Stage<'a> {
    cluster: Cluster,
    binary: &'a Path,
    java: Java,
    faults: FaultInjector,
}

#[derive(Default)]
struct Options {
    kafka: bool,
    record: bool,
    only: Vec<String>,
    seconds: u64,
    binary: Option<PathBuf>,
}

impl Options {
    fn read(args: &[String]) -> Result<Self> {
        let mut options = Self { seconds: 60, ..Self::default() };
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            let mut value = || args.next().with_context(|| format!("{arg} needs a value\n{HELP}"));
            match arg.as_str() {
                "--kafka" => options.kafka = true,
                "--record" => options.record = true,
                "--only" => options.only.push(value()?.clone()),
                "--seconds" => options.seconds = value()?.parse().context("--seconds needs a number")?,
                "--quiet" => options.seconds = 0,
                "--binary" => options.binary = Some(value()?.into()),
                other => bail!("unknown option {other}\n{HELP}"),
            }
        }
        ensure!(
            !options.record || options.only.is_empty(),
            "--record replaces the results of every trial, so omit --only"
        );
        Ok(options)
    }
}

pub(crate) fn exactly_once(args: &[String]) -> Result<()> {
    let options = Options::read(args)?;
    let is_selected =
        |name: &str| options.only.is_empty() || options.only.iter().any(|only| name.contains(only.as_str()));
    let trials: Vec<_> = TRIALS.iter().filter(|(name, _)| is_selected(name)).collect();
    let moves_money = is_selected(MONEY) && !options.kafka;
    ensure!(!trials.is_empty() || moves_money, "no trial matches {}", options.only.join(" or "));
    let binary = options.binary.clone().map_or_else(|| lab::build_for_clients(lab::Build::Checked), Ok)?;
    interrupt::listen()?;
    if !trials.is_empty() {
        with_java(&options, &binary, &trials)?;
    }
    if moves_money { money(&binary, options.seconds) } else { Ok(()) }
}

/// Runs `native/tests/suite/money.rs`, which transfers money between accounts in transactions, against `binary` for
/// `seconds`. The test prints its own metrics.
fn money(binary: &Path, seconds: u64) -> Result<()> {
    print_status(&format!("exactly-once: {MONEY}"));
    let sh = tools::shell()?;
    let test = cargo::test_checked(&sh).args(["--quiet", "--test=suite", "--", "--nocapture", "money::"]);
    Ok(test.env("KAFKA_LAB", binary.canonicalize()?).env("SECONDS", seconds.to_string()).quiet().run()?)
}

fn with_java(options: &Options, binary: &Path, trials: &[&(&str, Trial)]) -> Result<()> {
    let origin = options.record.then(Origin::now).transpose()?;
    let java = Java::prepare()?;
    let (mut rows, mut wrong) = (Vec::new(), Vec::new());
    for (name, trial) in trials {
        let cluster = match options.kafka {
            true => Cluster::kafka_with(&smoke::BROKER_SETTINGS)?.context("Apache Kafka needs Java")?,
            false => Cluster::ours_with(binary, &smoke::BROKER_SETTINGS)?,
        };
        print_status(&format!("exactly-once: {name} on {}", cluster.bootstrap()));
        let faults = FaultInjector::new(Duration::from_secs(options.seconds));
        let mut stage = Stage { cluster, binary, java: java.clone(), faults };
        let begun = Instant::now();
        let outcome = trial(&mut stage).with_context(|| (*name).to_owned())?;
        interrupt::check()?;
        ensure!(outcome.expected > 0, "{name}: the trial processed no records, so it checked nothing");
        let FaultInjector { nodes, applications, .. } = stage.faults;
        let verdict = if outcome.wrong.is_empty() { "exactly once" } else { "WRONG" };
        let seconds = begun.elapsed().as_secs();
        let counts = [outcome.expected.to_string(), seconds.to_string(), nodes.to_string(), applications.to_string()];
        rows.push([&[(*name).to_owned()], &counts[..], &[outcome.given_up.to_string(), verdict.to_owned()]].concat());
        wrong.extend(outcome.wrong.iter().map(|why| format!("{name}: {why}")));
    }
    let header = ["Trial", "Results", "Seconds", "Nodes killed", "Applications killed", "Error exits", "Verdict"];
    let table = results::table(&header, rows);
    print!("{table}");
    if let Some(origin) = origin {
        let (page, title, flag) = if options.kafka {
            ("exactly-once-kafka", "Exactly-once results on Apache Kafka", " --kafka")
        } else {
            ("exactly-once", "Exactly-once results", "")
        };
        origin.record(page, title, &format!("exactly-once --record{flag} --seconds {}", options.seconds), &table)?;
    }
    ensure!(wrong.is_empty(), "exactly-once violations:\n  {}", wrong.join("\n  "));
    Ok(())
}
