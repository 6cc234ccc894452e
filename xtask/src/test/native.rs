//! The integration tests of the `native` package, divided between the stages `cluster`, `manual` and `native`.
//!
//! Only the suite's tests for the first two are listed. The `native` stage runs all others, so a new test cannot be left
//! out of all three.

use anyhow::{Result, ensure};
use xshell::{Cmd, Shell};

use super::{
    stages::{has_cargo_test, integration_tests, test_flags},
    timing::timed,
};
use crate::{cargo, lab::Build, peer};

/// The test executable that the stages share.
const SUITE: &str = "suite";

/// The test executables that `cluster` runs whole. Plain `cargo test` runs them too.
const WHOLE: [&str; 2] = ["essentials", "test_cluster"];

/// The test executables that belong to the `browser` stage and to `cargo xtask pictures`.
const IN_CHROMIUM: [&str; 2] = ["browser", "pictures"];

/// The tests of the suite that `cluster` runs, by the start of their names. They may need nothing but the lab's binary:
/// no page, other client, privilege or download.
const CLUSTER: &[&str] = &[
    "client_commands::",
    "cluster::",
    "dev::all_topics_exist_when_it_is_ready",
    "registry::api::",
    "starting::",
    "tls::",
    "tool_programs::",
];

/// The exceptions to [`CLUSTER`], which use kcat or an S3 server.
const EXCEPTIONS: &[&str] = &["cluster::kcat_", "cluster::tiered::"];

/// The tests of the suite that `manual` runs: those of the data that releases have stored.
const KEPT: &str = "kept::";

/// The tests that run after all others. They run commands as a reader types them, with timeouts that a JVM misses if it
/// starts beside many others.
const LAST: [&str; 2] =
    ["error_pages::the_java_clients_print_their_messages", "practice::every_exercise_shows_what_it_promises"];

/// The `cluster` stage: real clusters with the lab's own clients.
pub(super) fn cluster(sh: &Shell) -> Result<()> {
    let suite = test(sh, &[SUITE.into()]).args(["--", "--exact"]).args(cluster_tests(sh)?).run();
    let whole = if has_cargo_test(sh) { Ok(()) } else { test(sh, &WHOLE.map(String::from)).run() };
    Ok(suite.and(whole)?)
}

/// The `manual` stage: the manual's examples and reference, and its promise that stored data opens.
pub(super) fn manual(sh: &Shell) -> Result<()> {
    peer::jars()?;
    peer::connector_jars()?;
    let mut executables = integration_tests(sh, "native".as_ref())?;
    executables
        .retain(|name| name != SUITE && !WHOLE.contains(&name.as_str()) && !IN_CHROMIUM.contains(&name.as_str()));
    let others = test(sh, &executables).run();
    let kept = test(sh, &[SUITE.into()]).args(["--", KEPT, &threads()?]).run();
    Ok(others.and(kept)?)
}

/// The `native` stage: all other tests of real processes.
pub(super) fn remaining(sh: &Shell) -> Result<()> {
    peer::jars()?;
    peer::connector_jars()?;
    let mut skipped = cluster_tests(sh)?;
    skipped.extend(suite_tests(sh)?.into_iter().filter(|name| name.contains(KEPT) || LAST.contains(&name.as_str())));
    let skipped = skipped.iter().map(|name| format!("--skip={name}"));
    let suite = test(sh, &[SUITE.into()]).args(["--", "--exact", &threads()?]).args(skipped).run();
    let last = test(sh, &[SUITE.into()]).args(["--", "--exact"]).args(LAST).run();
    Ok(suite.and(last)?)
}

/// These tests mostly wait for timeouts and elections, so one thread for each core would leave the machine idle.
fn threads() -> Result<String> {
    Ok(format!("--test-threads={}", 2 * std::thread::available_parallelism()?.get()))
}

fn test<'a>(sh: &'a Shell, executables: &[String]) -> Cmd<'a> {
    timed(cargo::test_checked(sh)).args(test_flags(executables)).env("KAFKA_LAB", Build::Checked.binary())
}

/// Returns the full names of the suite's tests.
fn suite_tests(sh: &Shell) -> Result<Vec<String>> {
    let list = test(sh, &[SUITE.into()]).args(["--", "--list"]).read()?;
    let names: Vec<String> = list.lines().filter_map(|line| line.strip_suffix(": test")).map(String::from).collect();
    for start in CLUSTER.iter().chain(EXCEPTIONS).chain(&LAST).chain([&KEPT]) {
        let exists = names.iter().any(|name| name.starts_with(start));
        ensure!(exists, "no test's name starts with {start}; update the lists in xtask/src/test/native.rs");
    }
    Ok(names)
}

/// Returns those that `cluster` runs.
fn cluster_tests(sh: &Shell) -> Result<Vec<String>> {
    let is_in = |starts: &[&str], name: &str| starts.iter().any(|start| name.starts_with(start));
    Ok(suite_tests(sh)?.into_iter().filter(|name| is_in(CLUSTER, name) && !is_in(EXCEPTIONS, name)).collect())
}
