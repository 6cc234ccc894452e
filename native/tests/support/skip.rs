//! Reports a test that cannot run on this machine. `cargo xtask test` lists the reports in its summary.
#![allow(dead_code, reason = "each test binary has its own reasons to skip")]

use std::{env, fs::File, io::Write, panic::Location, thread};

/// The environment variable that holds the path of the file in which skipped tests are recorded.
/// `xtask/src/test/skips.rs` reads that file.
const FILE_VARIABLE: &str = "LAB_SKIPPED";

/// Reports that the current test is skipped because `tool` is not installed. Use the tool's name from
/// `xtask/src/tools.rs`.
///
/// With `CI=true`, this panics instead, unless the test runs under `cargo xtask test`. That command decides itself
/// whether a skip is a failure, because it knows whether the tool can be installed.
#[track_caller]
pub(crate) fn missing_tool(tool: &str) {
    let must_run = env::var("CI").is_ok_and(|ci| ci == "true") && env::var_os(FILE_VARIABLE).is_none();
    assert!(!must_run, "this test needs {tool}, and CI may not skip it. `cargo xtask tools` installs the tools.");
    report(tool, "tool");
}

/// Reports that the current test is skipped because it needs something that cannot be installed. `what` names the
/// requirement, such as root privileges.
#[track_caller]
pub(crate) fn unavailable(what: &str) {
    report(what, "environment");
}

/// Returns whether the current test, which is too slow for the default run, must be skipped, and reports that.
/// `cargo xtask test --full` runs it.
#[track_caller]
pub(crate) fn unless_full_run() -> bool {
    let is_skipped = env::var_os("LAB_FULL").is_none();
    if is_skipped {
        unavailable("--full");
    }
    is_skipped
}

#[track_caller]
fn report(needs: &str, kind: &str) {
    // The test harness names each thread after its test, unless it runs the test on the main thread.
    let (thread, location) = (thread::current(), Location::caller());
    let test = thread.name().filter(|name| *name != "main").map_or_else(|| location.to_string(), String::from);
    let test = format!("{}::{test}", env!("CARGO_CRATE_NAME"));
    // The harness would hide the output of `eprintln!`.
    writeln!(std::io::stderr(), "SKIPPED {test}: needs {needs}").expect("standard error is writable");
    if let Some(path) = env::var_os(FILE_VARIABLE) {
        let mut file = File::options().append(true).create(true).open(path).expect("the skip report opens");
        // One write per line, because tests run in parallel.
        file.write_all(format!("{test}\t{needs}\t{kind}\n").as_bytes()).expect("the skip report is writable");
    }
}
