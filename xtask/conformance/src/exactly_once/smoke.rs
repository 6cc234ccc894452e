//! Kafka Streams' own smoke test, as its system tests run it: `StreamsSmokeTest process` is the application, here in a
//! streams group (KIP-1071) with `exactly_once_v2`. `StreamsSmokeTest run` produces for 90 s, and verifies the results.

use std::{fs, path::Path, time::Duration};

use anyhow::{Context, Result, ensure};
use xtask::{interrupt, lab, peer};

use super::{Outcome, Stage, instance::Instance};

const CLASS: &str = "org.apache.kafka.streams.tests.StreamsSmokeTest";
const JARS: [&str; 4] =
    ["kafka-streams", "kafka-streams:test", "kafka-streams:test-fixtures", "kafka-clients:test-fixtures"];
/// The topics of `SmokeTestDriver`.
const TOPICS: &str = "data echo max min min-suppressed min-raw dif sum sws-raw sws-suppressed cnt avg tagg fk";
const PARTITIONS: usize = 3;
const INSTANCES: usize = 2;
const START_TIMEOUT: Duration = Duration::from_secs(300);
const SETTINGS: &str = "\
group.protocol=streams
processing.guarantee=exactly_once_v2
auto.offset.reset=earliest
commit.interval.ms=1000
replication.factor=3
topic.min.insync.replicas=2
";

/// The brokers' settings for streams groups: a standby task for each stateful task, and a shorter failover.
pub(super) const BROKER_SETTINGS: [(&str, &str); 3] = [
    ("group.streams.num.standby.replicas", "1"),
    ("group.streams.min.session.timeout.ms", "15000"),
    ("group.streams.session.timeout.ms", "15000"),
];

pub(super) fn smoke_test(stage: &mut Stage) -> Result<Outcome> {
    let libs = peer::fetch("streams-tests", peer::VERSION, &JARS)?.context("this needs Java and Kafka's jars")?;
    let java = stage.java.with_jars(&libs);
    for topic in TOPICS.split(' ') {
        stage.cluster.create_topic(stage.binary, topic, PARTITIONS)?;
    }
    let directory = tempfile::tempdir()?;
    let start = |name: &str, command: &str| {
        let (state, file) = (directory.path().join(name), directory.path().join(format!("{name}.properties")));
        let own = format!("bootstrap.servers={}\nstate.dir={}\n", stage.cluster.bootstrap(), state.display());
        fs::write(&file, own + SETTINGS)?;
        java.start(name, CLASS, &[&file.display().to_string(), command])
    };
    let instances = (0..INSTANCES).map(|number| start(&format!("smoke-{number}"), "process"));
    let mut instances: Vec<Instance> = instances.collect::<Result<_>>()?;
    let is_running = |number| {
        let log = fs::read_to_string(java.folder.join(format!("smoke-{number}.log")));
        log.is_ok_and(|log| log.contains("-> RUNNING"))
    };
    lab::poll(START_TIMEOUT, || (0..INSTANCES).all(is_running).then_some(()))
        .with_context(|| format!("the applications did not start; see their logs in {}", java.folder.display()))?;
    let (mut driver, log) = (start("smoke-driver", "run")?, java.folder.join("smoke-driver.log"));
    stage.faults.restart();
    while !driver.is_done()? {
        ensure!(driver.given_up == 0, "the driver failed; see {}", log.display());
        stage.faults.step(&mut stage.cluster, &mut instances)?;
        for instance in &mut instances {
            // An uncaught exception closes the application, which then exits with status 0.
            if instance.is_done()? {
                instance.kill_and_start()?;
                instance.given_up += 1;
            }
        }
        interrupt::check()?;
        std::thread::sleep(Duration::from_millis(500));
    }
    let (expected, wrong) = verdict(&fs::read_to_string(&log)?, &log);
    Ok(Outcome { expected, given_up: instances.iter().map(|instance| instance.given_up).sum(), wrong })
}

/// Returns the number of input records and the failures in the driver's `report`. It exits with status 0 either way.
fn verdict(report: &str, log: &Path) -> (usize, Vec<String>) {
    let generated = report.lines().find_map(|line| line.strip_prefix("recordGenerated=")?.parse().ok());
    let is_failure = |line: &&str| line.starts_with("PROCESSED-") || line.contains("fail:");
    let mut wrong: Vec<String> = report.lines().filter(is_failure).map(String::from).collect();
    if report.lines().all(|line| line != "SUCCESS") {
        wrong.push(format!("the driver did not report SUCCESS; see {}", log.display()));
    }
    (generated.unwrap_or(0), wrong)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicates_fail_the_trial_although_the_driver_reports_success() {
        let failures = |report| verdict(report, Path::new("log")).1.len();
        assert_eq!(verdict("recordGenerated=20\nSUCCESS\n", Path::new("log")), (20, Vec::new()));
        assert_eq!(failures("recordGenerated=20\nPROCESSED-MORE-THAN-GENERATED\nSUCCESS\n"), 1);
        assert_eq!(failures("sum fail: key=0-999 actual=1 expected=2\nFAILURE\n"), 2);
    }
}
