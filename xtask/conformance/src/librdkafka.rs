//! `cargo xtask librdkafka`: runs the broker tests of librdkafka's test suite one by one on Kafka Lab, or on
//! Apache Kafka with `--kafka`. `xtask/librdkafka-tests.txt` lists the expected results. The command fails if a test listed
//! as passing fails. With `--consumer-protocol`, the tests' consumers use the consumer protocol (KIP-848).
//! `--full` turns off the suite's quick mode, which omits many of the cases for groups. `--record` writes the lab's
//! results to `docs/results`.
//!
//! The command omits tests that use librdkafka's mock broker, manual tests, and tests of share groups (KIP-932).

mod source;
mod suite;

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail, ensure};
use xtask::{
    cluster::{LabCluster, wait_port},
    lab,
    peer::{self, Peer},
    results::{self, Origin},
    tools::print_status,
};

use self::suite::{Outcome, Scenario, Suite};

/// The time after which librdkafka's test runner is killed. It is at least as long as any test's own timeout.
const LIMIT: Duration = Duration::from_secs(300);
const FULL_LIMIT: Duration = Duration::from_secs(1800);

pub(crate) fn librdkafka(args: &[String]) -> Result<()> {
    let (mut kafka, mut consumer_protocol, mut full) = (false, false, false);
    let (mut only, mut given) = (Vec::new(), None);
    let mut origin = None;
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        match arg.as_str() {
            "--kafka" => kafka = true,
            "--consumer-protocol" => consumer_protocol = true,
            "--full" => full = true,
            "--record" => origin = Some(Origin::now()?),
            "--binary" => given = Some(args.next().context("--binary needs a path")?.into()),
            number if number.len() == 4 && number.bytes().all(|b| b.is_ascii_digit()) => only.push(number.to_owned()),
            other => {
                bail!(
                    "unknown argument {other}; librdkafka takes --kafka, --consumer-protocol, --full, --record, \
                     --binary PATH and test numbers such as 0012"
                )
            }
        }
    }
    let is_default = !kafka && !consumer_protocol && !full && only.is_empty();
    ensure!(origin.is_none() || is_default, "--record is for the default run on the lab, and takes only --binary");

    let mut suite = source::prepare()?;
    (suite.consumer_protocol, suite.full) = (consumer_protocol, full);
    let known = known()?;
    let ours = match given {
        _ if kafka => None,
        None => Some(lab::build_for_clients(lab::Build::Checked)?),
        given => given,
    };
    let mut worse = Vec::new();
    let mut all = Outcomes::new();
    for scenario in Scenario::ALL {
        let tests: Vec<_> = suite.tests(scenario).filter(|t| only.is_empty() || only.contains(&t.number())).collect();
        if tests.is_empty() {
            continue;
        }
        let outcomes = match &ours {
            Some(binary) => on_ours(binary, &suite, scenario, &tests)?,
            None => on_kafka(&suite, scenario, &tests)?,
        };
        for (test, outcome) in &outcomes {
            // A skipped test is not a regression: it lacks a local dependency such as RapidJSON.
            let fails = matches!(outcome, Outcome::Failed(_));
            if !kafka && fails && known.get(test).is_some_and(|known| known.result == "passes") {
                worse.push(format!("{test}: {outcome}"));
            }
        }
        all.extend(outcomes);
    }

    if let Some(origin) = origin {
        origin.record("librdkafka", "librdkafka's test suite", "librdkafka --record", &summary(&all, &known))?;
    }
    ensure!(
        worse.is_empty(),
        "these tests failed, but xtask/librdkafka-tests.txt lists them as passing:\n  {}",
        worse.join("\n  ")
    );
    Ok(())
}

type Outcomes = BTreeMap<String, Outcome>;

/// A test's row in `xtask/librdkafka-tests.txt`.
struct Expected {
    /// The result on Kafka Lab: `passes`, `fails` or `skipped`.
    result: String,
    reason: String,
}

/// Returns the number of tests that passed, and a table of the others. It omits the suite's messages, which contain the
/// machine's paths and ports.
fn summary(outcomes: &Outcomes, known: &BTreeMap<String, Expected>) -> String {
    let mut rows = Vec::new();
    for (test, outcome) in outcomes {
        let result = match outcome {
            Outcome::Passed => continue,
            Outcome::Failed(_) => "fails",
            Outcome::Skipped(_) => "skipped",
        };
        let expected = known.get(test).filter(|expected| expected.result == result);
        let reason = expected.map_or("**Unexpected**", |expected| &expected.reason);
        rows.push(vec![format!("`{test}`"), result.into(), reason.into()]);
    }

    format!(
        "{} of {} tests pass. [The expected results](../../xtask/librdkafka-tests.txt) include Apache Kafka's.\n\n{}",
        outcomes.len() - rows.len(),
        outcomes.len(),
        results::table(&["Test", "Outcome", "Reason"], rows)
    )
}

fn on_ours(binary: &Path, suite: &Suite, scenario: Scenario, tests: &[suite::Test]) -> Result<Outcomes> {
    let nodes = LabCluster::up_with(binary, scenario.nodes(), &scenario.config())?;
    run("kafka-lab", suite, scenario, tests, &nodes.bootstrap)
}

fn on_kafka(suite: &Suite, scenario: Scenario, tests: &[suite::Test]) -> Result<Outcomes> {
    let libs = peer::jars()?.context("Apache Kafka needs Java")?;
    let nodes = Peer::up_with(&libs, scenario.nodes(), &scenario.config())?;
    wait_port(&nodes.bootstrap)?;
    run("Apache Kafka", suite, scenario, tests, &nodes.bootstrap)
}

/// Runs librdkafka's `tests` against the cluster at `bootstrap`, and returns the outcomes by test name. Prints each
/// result and a summary. The parameter `who` is the cluster's name in that output.
fn run(who: &str, suite: &Suite, scenario: Scenario, tests: &[suite::Test], bootstrap: &str) -> Result<Outcomes> {
    print_status(&format!("librdkafka's tests on {who}, scenario {scenario:?}"));
    let mut outcomes = Outcomes::new();
    // Tests that share a number run together: the suite selects by number.
    let numbers: BTreeSet<String> = tests.iter().map(suite::Test::number).collect();
    for number in numbers {
        let begun = Instant::now();
        let ended = suite.run(&number, scenario, bootstrap, if suite.full { FULL_LIMIT } else { LIMIT })?;
        let seconds = begun.elapsed().as_secs_f64();
        for (test, outcome) in ended {
            println!("{test:<42} {seconds:>6.1} s  {outcome}");
            outcomes.insert(test, outcome);
        }
    }
    let passed = outcomes.values().filter(|o| **o == Outcome::Passed).count();
    let skipped = outcomes.values().filter(|o| matches!(o, Outcome::Skipped(_))).count();
    println!("\n{who}, scenario {scenario:?}: {passed} of {} pass, {skipped} skipped\n", outcomes.len());
    Ok(outcomes)
}

/// Parses the tables in `xtask/librdkafka-tests.txt` into the expected results by test.
fn known() -> Result<BTreeMap<String, Expected>> {
    let path = xtask::root().join("xtask/librdkafka-tests.txt");
    let text = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
    let row = |line: &str| {
        let ["", test, result, _, reason, ""] = Vec::from_iter(line.split('|').map(str::trim))[..] else { return None };
        Some((test.into(), Expected { result: result.into(), reason: reason.into() }))
    };
    Ok(text.lines().filter_map(row).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_summary_explains_only_the_expected_outcomes() {
        let failed = || Outcome::Failed("/home/me/kafka-acls.sh failed".into());
        let outcomes =
            [("0001_multiobj", Outcome::Passed), ("0002_unkpart", failed()), ("0064_interceptors", failed())];
        let summary = summary(&outcomes.map(|(test, outcome)| (test.into(), outcome)).into(), &known().unwrap());

        assert!(summary.starts_with("1 of 3 tests pass."), "{summary}");
        assert!(summary.contains("| `0002_unkpart` | fails | **Unexpected** |"), "{summary}");
        assert!(summary.contains("| `0064_interceptors` | fails | Configures OpenSSL"), "{summary}");
        assert!(!summary.contains("/home"), "{summary}");
    }
}
