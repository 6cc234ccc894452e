//! Lists the tests of the suite and runs them against a cluster.

use std::{
    fmt,
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result};
use xtask::lab;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scenario {
    Default,
    NoAutoCreate,
    /// For the tests in [`DENIALS`], whose client must not be a super user. Controllers without authentication would
    /// then reject each other, so there is one node.
    Denials,
}

/// The numbers of the tests that expect an ACL to deny a request.
const DENIALS: [&str; 3] = ["0109", "0115", "0119"];

/// A test in librdkafka's suite that needs a broker, with the broker configuration (`scenario`) that it requires.
#[derive(Clone, Debug)]
pub(super) struct Test {
    pub name: String,
    scenario: Scenario,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Passed,
    Failed(String),
    Skipped(String),
}

pub(super) struct Suite {
    folder: PathBuf,
    kafka_path: Option<PathBuf>,
    tests: Vec<Test>,
    /// Whether the tests' consumers use the consumer protocol (KIP-848) instead of the classic one.
    pub consumer_protocol: bool,
    /// Whether the tests also run the cases that quick mode omits.
    pub full: bool,
}

impl Scenario {
    pub(super) const ALL: [Self; 3] = [Self::Default, Self::NoAutoCreate, Self::Denials];

    /// Returns the suite's name for the scenario.
    fn name(self) -> &'static str {
        match self {
            Self::Default | Self::Denials => "default",
            Self::NoAutoCreate => "noautocreate",
        }
    }

    pub(super) fn nodes(self) -> usize {
        if self == Self::Denials { 1 } else { 3 }
    }

    /// Returns the broker settings: those of the suite's `tests/scenarios/*.json`, and an authorizer.
    pub(super) fn config(self) -> Vec<(&'static str, &'static str)> {
        let mut config = vec![
            ("num.partitions", "4"),
            ("auto.create.topics.enable", if self == Self::NoAutoCreate { "false" } else { "true" }),
            ("authorizer.class.name", lab_protocol::acl::STANDARD_AUTHORIZER),
        ];

        if self == Self::Denials {
            config.push(("allow.everyone.if.no.acl.found", "true"));
        } else {
            config.extend([("default.replication.factor", "3"), ("super.users", "User:ANONYMOUS")]);
        }
        config
    }
}

impl Test {
    pub(super) fn number(&self) -> String {
        self.name.chars().take(4).collect()
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passed => write!(f, "passes"),
            Self::Failed(why) => write!(f, "FAILS: {why}"),
            Self::Skipped(why) => write!(f, "skips itself: {why}"),
        }
    }
}

impl Suite {
    /// Reads the list of librdkafka's tests from the `_TEST(name, flags, ...)` entries of `test.c` in `folder`. Omits
    /// tests that need no broker, manual tests, and share group tests (KIP-932). `kafka_path` is the Kafka installation
    /// that the tests may use, if any.
    pub(super) fn read(folder: &Path, kafka_path: Option<PathBuf>) -> Result<Self> {
        let text = fs::read_to_string(folder.join("test.c"))?;
        let list = text.split_once("struct test tests[] = {").context("test.c has no list of tests")?.1;
        let list = list.split_once("{NULL}").context("the list of tests in test.c is not terminated")?.0;
        let mut tests = Vec::new();
        for entry in list.split("_TEST(").skip(1) {
            let name = entry.split(',').next().unwrap_or_default().trim().to_owned();
            let aside = ["TEST_F_LOCAL", "TEST_F_MANUAL"].iter().any(|flag| entry.contains(flag));
            if aside || name.contains("_share_") {
                continue;
            }
            let scenario = if DENIALS.iter().any(|number| name.starts_with(number)) {
                Scenario::Denials
            } else if entry.contains("noautocreate") {
                Scenario::NoAutoCreate
            } else {
                Scenario::Default
            };
            tests.push(Test { name, scenario });
        }
        Ok(Self { folder: folder.to_owned(), kafka_path, tests, consumer_protocol: false, full: false })
    }

    pub(super) fn tests(&self, scenario: Scenario) -> impl Iterator<Item = Test> + '_ {
        self.tests.iter().filter(move |test| test.scenario == scenario).cloned()
    }

    /// Runs the librdkafka tests with the four-digit test `number` against the cluster at `bootstrap`, and returns each
    /// test's (name, outcome). The test runner is killed after `limit`.
    pub(super) fn run(
        &self,
        number: &str,
        scenario: Scenario,
        bootstrap: &str,
        limit: Duration,
    ) -> Result<Vec<(String, Outcome)>> {
        let config = self.folder.join(format!("kafka-lab-{number}.conf"));
        // These tests wait for `kafka-acls.sh`, and their limits leave a slow machine no time to start its JVM.
        let patience = if scenario == Scenario::Denials { "test.timeout.multiplier=3\n" } else { "" };
        fs::write(&config, format!("bootstrap.servers={bootstrap}\n{patience}"))?;
        let log = self.folder.join(format!("kafka-lab-{number}.log"));
        let output = File::create(&log)?;
        let mut command = Command::new("./test-runner");
        command.current_dir(&self.folder).args(["-p1", "-L", "-s", scenario.name()]).args((!self.full).then_some("-Q"));
        command.env("LD_LIBRARY_PATH", "../src:../src-cpp").env("RDKAFKA_TEST_CONF", &config).env("TESTS", number);
        // Tests use the version to determine which features the broker supports.
        command.env("TEST_KAFKA_VERSION", xtask::peer::VERSION).env("BROKERS", bootstrap);
        command.env("TEST_CONSUMER_GROUP_PROTOCOL", if self.consumer_protocol { "consumer" } else { "classic" });
        if let Some(path) = &self.kafka_path {
            command.env("KAFKA_PATH", path);
        }
        command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        let mut child = command.spawn().context("failed to start test-runner")?;
        let ended = lab::poll(limit, || child.try_wait().ok().flatten());
        if ended.is_none() {
            child.kill()?;
            child.wait()?;
        }
        let printed = String::from_utf8_lossy(&fs::read(&log)?).into_owned();
        let tests = self.tests.iter().filter(|test| test.scenario == scenario && test.number() == number);
        Ok(tests.map(|test| outcome(test, &printed)).collect())
    }
}

/// Returns the test's name and outcome, parsed from `output`, the output of librdkafka's test runner. A test that is
/// missing from the summary table, as after an aborted run, counts as failed.
fn outcome(test: &Test, output: &str) -> (String, Outcome) {
    let plain = plain(output);
    let mut row = plain.lines().filter_map(|line| {
        let mut cells = line.strip_prefix('|')?.split('|').map(str::trim);
        (cells.next()? == test.name).then(|| (cells.next().unwrap_or_default(), cells.collect::<Vec<_>>()))
    });
    let failure = || {
        let mut lines = plain.lines().skip_while(|line| !line.starts_with("### Test \"0"));
        let head = lines.next().unwrap_or("### it ended without a summary");
        let place = head.split(" failed at ").nth(1).and_then(|rest| rest.split(' ').next()).unwrap_or_default();
        format!("{} {place}", lines.next().unwrap_or(head)).trim().chars().take(160).collect::<String>()
    };
    let Some((state, rest)) = row.next_back() else { return (test.name.clone(), Outcome::Failed(failure())) };
    let outcome = match state {
        "PASSED" => Outcome::Passed,
        "SKIPPED" => Outcome::Skipped(rest.get(1).copied().unwrap_or_default().to_owned()),
        _ => Outcome::Failed(failure()),
    };
    (test.name.clone(), outcome)
}

/// Strips terminal colour codes.
fn plain(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        if c == '\u{1b}' {
            chars.by_ref().find(char::is_ascii_alphabetic);
        } else {
            out.push(c);
        }
    }
    out
}
