//! The stages of `cargo xtask test`. Each returns the checks that it skipped.

use anyhow::{Result, bail};
use xshell::{Cmd, Shell, cmd};

use super::{FULL, sample, skips::Skip};
use crate::{
    cargo, challenges, examples, frameworks,
    lab::{self, Build},
    lint, peer, recording, schemas, snippets, swarm,
    tools::{self, which},
};

pub(super) fn format(sh: &Shell) -> Result<Vec<Skip>> {
    cmd!(sh, "cargo fmt --all --check").quiet().run()?;
    Ok(Vec::new())
}

pub(super) fn clippy(sh: &Shell) -> Result<Vec<Skip>> {
    // The page has no code that depends on the target, so it is linted for the host too, and core is checked only once.
    let all = ["--workspace", "--all-targets", "--features=xtask/browser"];
    cargo::low_priority(sh).args(["clippy", "--quiet"]).args(all).args(["--", "-D", "warnings"]).run()?;
    Ok(Vec::new())
}

pub(super) fn page(_: &Shell) -> Result<Vec<Skip>> {
    lab::build(Build::Checked)?;
    xtask_page::page::check_size()?;
    Ok(Vec::new())
}

/// Runs the simulation fuzzer on each family of scenarios, using a binary with debug assertions enabled.
pub(super) fn fuzz(sh: &Shell) -> Result<Vec<Skip>> {
    swarm::stage(sh, sh.var_os(FULL).is_some())?;
    Ok(Vec::new())
}

pub(super) fn lessons(sh: &Shell) -> Result<Vec<Skip>> {
    let binary = Build::Checked.binary();
    let effort = ["--seeds", "2", "--moments", "4"];
    if sh.var_os(FULL).is_some() {
        cmd!(sh, "nice -n 19 {binary} lesson check {effort...}").run()?;
        return Ok(Vec::new());
    }
    for name in sample::lessons(sh)? {
        cmd!(sh, "nice -n 19 {binary} lesson check {name} {effort...}").quiet().run()?;
    }
    Ok(Vec::new())
}

/// Runs the in-process tests: the unit tests of all packages, and the integration tests of core and lessons.
pub(super) fn core(sh: &Shell) -> Result<Vec<Skip>> {
    let mut names = Vec::new();
    for package in sh.read_dir("core")?.into_iter().chain(["core".into(), "lessons".into()]) {
        names.extend(integration_tests(sh, &package)?);
    }
    cargo::test_checked(sh).arg("--lib").args(test_flags(&names)).run()?;
    cargo::test_checked(sh).arg("--doc").run()?;
    // Test the tasks alone, as they were built: with other packages their dependencies would get different features
    // and be recompiled.
    cmd!(sh, "cargo test --package xtask --package xtask-page").quiet().run()?;
    Ok(Vec::new())
}

/// Returns the names of a package's integration tests, if any.
fn integration_tests(sh: &Shell, package: &std::path::Path) -> Result<Vec<String>> {
    let directory = package.join("tests");
    if !sh.path_exists(package.join("Cargo.toml")) || !sh.path_exists(&directory) {
        return Ok(Vec::new());
    }
    let mut paths = sh.read_dir(directory)?;
    paths.retain(|path| path.extension().is_some_and(|ending| ending == "rs") || path.join("main.rs").exists());
    Ok(paths.iter().filter_map(|path| Some(path.file_stem()?.to_str()?.to_owned())).collect())
}

fn test_flags(names: &[String]) -> impl Iterator<Item = String> {
    names.iter().map(|name| format!("--test={name}"))
}

pub(super) fn schemas(_: &Shell) -> Result<Vec<Skip>> {
    Ok(schemas::compare(&[])?.map(|skipped| Skip::missing_tool(skipped, tools::KAFKA_JARS)).into_iter().collect())
}

pub(super) fn snippets(_: &Shell) -> Result<Vec<Skip>> {
    let has_run = snippets::check(&Build::Checked.binary())?;
    Ok(if has_run { Vec::new() } else { missing("the lessons' Java", &["java", "javac", "mvn"]) })
}

/// Runs the real Java frameworks and Apache Avro, but only with `--full`. The `core` stage compares the lab with their
/// recorded output.
pub(super) fn frameworks(sh: &Shell) -> Result<Vec<Skip>> {
    if sh.var_os(FULL).is_none() {
        return Ok(Vec::new());
    }
    let skips = missing("the comparison with the Java frameworks", &["java", "javac", "mvn"]);
    if skips.is_empty() {
        frameworks::frameworks(&[])?;
        crate::avro::avro(&[])?;
    }
    Ok(skips)
}

/// Returns one `Skip` for each of `programs` that is not installed, saying that the test named `check` needs that
/// program. The result is empty if the test can run.
fn missing(check: &str, programs: &[&str]) -> Vec<Skip> {
    programs.iter().filter(|name| which(name).is_none()).map(|name| Skip::missing_tool(check, name)).collect()
}

/// Runs the `native` package's integration tests, which start real processes on the loopback interface. Always returns
/// an empty list, because these tests report skipped checks in a file instead.
pub(super) fn native(sh: &Shell) -> Result<Vec<Skip>> {
    peer::jars()?;
    peer::connector_jars()?;
    let mut names = integration_tests(sh, "native".as_ref())?;
    names.retain(|name| name != "browser" && name != "pictures");
    cargo::test_checked(sh).args(test_flags(&names)).env("KAFKA_LAB", Build::Checked.binary()).run()?;
    Ok(Vec::new())
}

pub(super) fn examples(sh: &Shell) -> Result<Vec<Skip>> {
    let mut skips = Vec::new();
    for (name, programs, check) in examples::CHECKS {
        let missing = missing(name, programs);
        if missing.is_empty() {
            check(sh, &Build::Checked.binary())?;
        }
        skips.extend(missing);
    }
    let all = &examples::applications::APPLICATIONS;
    let applications = if sh.var_os(FULL).is_some() { all } else { sample::application(sh, all)? };
    for application in applications {
        let missing = missing(&format!("the example {}", application.name), application.programs);
        if missing.is_empty() {
            application.check(sh, &Build::Checked.binary())?;
        }
        skips.extend(missing);
    }
    Ok(skips)
}

pub(super) fn challenges(sh: &Shell) -> Result<Vec<Skip>> {
    let lacking = challenges::stage(&Build::Checked.binary(), sh.var_os(FULL).is_some())?;
    Ok(missing("some of the challenges' programs", &lacking))
}

pub(super) fn lint(sh: &Shell) -> Result<Vec<Skip>> {
    let mut skips = Vec::new();
    for (name, programs, check) in lint::CHECKS {
        let missing = missing(&format!("the {name} lint"), programs);
        if missing.is_empty() {
            check(sh)?;
        }
        skips.extend(missing);
    }
    Ok(skips)
}

/// Tests the page in Chromium, locating elements by role and name.
pub(super) fn browser(sh: &Shell) -> Result<Vec<Skip>> {
    let skips = missing("the browser tests", &["chromium", "chromedriver"]);
    if !skips.is_empty() {
        return Ok(skips);
    }
    let axe = Some(tools::axe_script()).filter(|script| script.is_file());
    let test = || cargo::test_checked(sh).args(["--test=browser", "--"]).env("KAFKA_LAB", Build::Checked.binary());
    let names = match sh.var_os(FULL) {
        Some(_) => Vec::new(),
        None => sample::browser_tests(sh, &test().arg("--list").read()?)?,
    };
    test().arg("--exact").args(names).envs(axe.iter().map(|script| ("AXE", script))).run()?;
    Ok(if axe.is_some() { Vec::new() } else { vec![Skip::missing_tool("the accessibility checks", tools::AXE)] })
}

/// Renders the libraries' documentation, but only with `--full`. The `compat` stage reports the same warnings.
pub(super) fn docs(sh: &Shell) -> Result<Vec<Skip>> {
    if sh.var_os(FULL).is_some() {
        cargo::doc(sh).run()?;
    }
    Ok(Vec::new())
}

/// Runs the web page's unit tests as WASM under Node. Rendering is not covered here, because the `browser` stage tests
/// it.
pub(super) fn web(sh: &Shell) -> Result<Vec<Skip>> {
    let skips = missing("the page's unit tests", &["node"]);
    if skips.is_empty() {
        test_wasm(sh)?.args(["--bin", "lab-web"]).run()?;
    }
    Ok(skips)
}

/// Checks in Node.js that the WASM build behaves like the native build. It runs the same scripted simulations, and
/// replays a saved simulation and the recorded inputs of real nodes.
pub(super) fn wasm(sh: &Shell) -> Result<Vec<Skip>> {
    let skips = missing("the comparison of WASM and native hashes", &["node"]);
    if !skips.is_empty() {
        return Ok(skips);
    }
    let binary = Build::Checked.binary();
    let session = sh.read_file("core/testdata/golden/session.txt")?;
    let session = session.trim();
    let printed = cmd!(sh, "{binary} replay {session} --json").quiet().read()?;
    let last: serde_json::Value = serde_json::from_str(printed.lines().last().unwrap_or_default())?;
    let Some(hash) = last["hash"].as_str() else { bail!("replay printed no hash: {printed}") };
    println!("the native binary ends the session with {hash}");
    let recordings = recording::make(sh, &binary)?;
    test_wasm(sh)?.arg("--test=golden").env("LAB_GOLDEN_HASH", hash).env("LAB_RECORDINGS", recordings).run()?;
    Ok(skips)
}

/// Returns a `cargo test` command that runs the tests of `lab-web` and `lab-core` as WASM. It uses the same Cargo
/// profile as the web page's build, so that the core crates are not compiled again.
fn test_wasm(sh: &Shell) -> Result<Cmd<'_>> {
    tools::ensure_wasm_test_runner()?;
    let test = cargo::low_priority(sh).args(["test", "--profile", "wasm-quick", "--target", tools::WASM]);
    let runner = ("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUNNER", "wasm-bindgen-test-runner");
    Ok(cargo::with_unoptimized_tests(test).args(["--package", "lab-web", "--package", "lab-core"]).envs([runner]))
}

/// Checks that the `kafka-lab` binary compiles for macOS, along with the xtask code that `cargo install` runs to build
/// the web page. Runs only with `--full`, because it checks every crate and dependency again.
pub(super) fn macos(sh: &Shell) -> Result<Vec<Skip>> {
    if sh.var_os(FULL).is_none() {
        return Ok(Vec::new());
    }
    if !tools::has_target(sh, tools::MACOS)? {
        return Ok(vec![Skip::missing_tool("the macOS build", tools::MACOS)]);
    }
    let check = cargo::low_priority(sh).args(["check", "--quiet", "--target", tools::MACOS]);
    // Replaces ring's build script, which needs a C compiler for macOS. A check links nothing.
    let without_c = format!("target.{}.ring_core_0_17_14_.rustc-link-lib=[]", tools::MACOS);
    check.args(["--workspace", "--exclude", "lab-web", "--config", &without_c]).run()?;
    Ok(Vec::new())
}
