//! `cargo xtask test`: runs all checks stage by stage and prints the duration of each.

mod sample;

use std::{
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Result, bail, ensure};
use xshell::{Shell, cmd};

use crate::{
    compat, examples, invariants,
    lab::{self, Build},
    recording, schemas, snippets, tidy,
    tools::{self, Tools, print_status},
    zoo,
};

type Stage = (&'static str, fn(&Shell, &Tools) -> Result<Outcome>);

enum Outcome {
    Passed,
    Skipped(&'static str),
}

/// The stages, ordered so that mistakes are found as cheaply as possible.
const STAGES: &[Stage] = &[
    ("format", format),
    ("tidy", |_, _| tidy::tidy().map(|()| Outcome::Passed)),
    ("invariants", |_, _| invariants::check().map(|()| Outcome::Passed)),
    ("clippy", clippy),
    ("macos", macos),
    ("docs", docs),
    // Also builds the binary's library in parallel.
    ("page", page),
    ("binary", binary),
    ("compat", |_, _| compat::check(&Build::Checked.binary()).map(|()| Outcome::Passed)),
    ("fuzz", fuzz),
    ("lessons", lessons),
    ("core", core),
    ("zoo", |_, _| zoo::sample().map(|()| Outcome::Passed)),
    ("web", web),
    ("schemas", schemas),
    ("snippets", snippets),
    ("wasm", wasm),
    ("native", native),
    ("examples", examples),
    ("browser", browser),
    ("lab", lab_check),
];

/// Set by `--full`: run every seed, lesson, size and theme instead of a sample. The browser tests read it too.
const FULL: &str = "LAB_FULL";
/// A sample runs this fraction of the fuzz seeds.
const FUZZ_DIVISOR: u32 = 8;

/// Runs the stages named in `args`, or all of them. `args` may also contain `--full`.
pub fn test(args: &[String]) -> Result<()> {
    let names: Vec<&String> = args.iter().filter(|arg| *arg != "--full").collect();
    if let Some(unknown) = names.iter().find(|name| !STAGES.iter().any(|(stage, _)| stage == *name)) {
        let known: Vec<&str> = STAGES.iter().map(|(name, _)| *name).collect();
        bail!("unknown stage {unknown}; choose from {}", known.join(", "));
    }
    let is_wanted = |stage: &str| names.is_empty() || names.iter().any(|name| *name == stage);
    let started = Instant::now();
    let tools = tools::ensure_all()?;
    let sh = tools::shell()?;
    if args.iter().any(|arg| arg == "--full") {
        sh.set_var(FULL, "1");
    }
    // Installing the runner takes minutes. The first stages mostly use one core, so it runs beside them.
    let needs_runner = |stage: &str| ["web", "wasm"].contains(&stage);
    let is_needed = STAGES.iter().any(|(name, _)| is_wanted(name) && needs_runner(name)) && tools.node.is_some();
    let mut runner = is_needed.then(|| std::thread::spawn(tools::ensure_wasm_test_runner));
    let mut times: Vec<(&str, Duration, &str)> = vec![("tools", started.elapsed(), "")];
    for (name, run) in STAGES.iter().filter(|(name, _)| is_wanted(name)) {
        print_status(name);
        let begun = Instant::now();
        if let Some(installing) = runner.take_if(|_| needs_runner(name)) {
            installing.join().expect("installing a tool does not panic")?;
        }
        let outcome = run(&sh, &tools);
        let note = match &outcome {
            Ok(Outcome::Passed) => "",
            Ok(Outcome::Skipped(why)) => why,
            Err(_) => "FAILED",
        };
        times.push((name, begun.elapsed(), note));
        if outcome.is_err() {
            print_times(&times);
            // An installation that is left running would outlive this command.
            drop(runner.take().map(std::thread::JoinHandle::join));
        }
        outcome?;
    }
    print_times(&times);
    println!("all stages passed in {:.0} s", started.elapsed().as_secs_f64());
    Ok(())
}

/// `cargo xtask pictures`: compares or rewrites the screenshots. It is not a test stage because they depend on the
/// machine's fonts.
pub fn pictures(args: &[String]) -> Result<()> {
    let wish = match args {
        [] => "compare",
        [flag] if flag == "--rewrite" => "rewrite",
        _ => bail!("pictures takes only --rewrite"),
    };
    take_pictures("screens_match", ("PICTURES", wish))
}

/// `cargo xtask animation`: records the home page for the README.
pub fn animation() -> Result<()> {
    take_pictures("animation::", ("ANIMATION", &crate::root().join("docs/home.png").to_string_lossy()))
}

/// Runs one function of `native/tests/pictures`. Its own debug binary serves `target/page`, so no release build is needed.
fn take_pictures(filter: &str, (variable, value): (&str, &str)) -> Result<()> {
    tools::ensure_all()?;
    let sh = tools::shell()?;
    crate::page::build(&sh, Build::Checked)?;
    let args = ["--test", "pictures", "--", "--nocapture", filter].map(String::from);
    Ok(test_host(&sh, &args).env(variable, value).run()?)
}

fn print_times(times: &[(&str, Duration, &str)]) {
    for (name, time, note) in times {
        println!("{name:<12} {:>7.1} s  {note}", time.as_secs_f64());
    }
}

fn format(sh: &Shell, _: &Tools) -> Result<Outcome> {
    cmd!(sh, "cargo fmt --all --check").quiet().run()?;
    Ok(Outcome::Passed)
}

fn schemas(_: &Shell, _: &Tools) -> Result<Outcome> {
    Ok(if schemas::compare(&[])? {
        Outcome::Passed
    } else {
        Outcome::Skipped("skipped: Kafka's jars are not available")
    })
}

fn snippets(_: &Shell, _: &Tools) -> Result<Outcome> {
    Ok(if snippets::compile()? { Outcome::Passed } else { Outcome::Skipped("skipped: no JDK or Maven") })
}

fn examples(_: &Shell, _: &Tools) -> Result<Outcome> {
    let is_complete = examples::check(&Build::Checked.binary())?;
    Ok(if is_complete { Outcome::Passed } else { Outcome::Skipped("partly skipped: see the missing programs above") })
}

fn clippy(sh: &Shell, _: &Tools) -> Result<Outcome> {
    cmd!(sh, "cargo clippy --quiet --workspace --exclude lab-web --all-targets -- -D warnings").quiet().run()?;
    cmd!(sh, "cargo clippy --quiet --no-deps --package lab-web --target wasm32-unknown-unknown -- -D warnings")
        .quiet()
        .run()?;
    Ok(Outcome::Passed)
}

/// Checks that the program, and the tasks that `cargo install` runs, compile for macOS.
fn macos(sh: &Shell, _: &Tools) -> Result<Outcome> {
    let target = "aarch64-apple-darwin";
    if let Err(error) = tools::ensure_target(sh, target) {
        print_status(&format!("{error:#}"));
        return Ok(Outcome::Skipped("skipped: the Apple target could not be installed"));
    }
    cmd!(sh, "cargo check --quiet --target {target} --workspace --exclude lab-web").quiet().run()?;
    Ok(Outcome::Passed)
}

fn page(_: &Shell, _: &Tools) -> Result<Outcome> {
    lab::build(Build::Checked)?;
    crate::page::check_first_load()?;
    Ok(Outcome::Passed)
}

fn binary(sh: &Shell, _: &Tools) -> Result<Outcome> {
    lab::build_binary(sh, Build::Checked)?;
    Ok(Outcome::Passed)
}

/// Fuzzes simulations of all kinds, with core's assertions enabled.
fn fuzz(sh: &Shell, _: &Tools) -> Result<Outcome> {
    let binary = Build::Checked.binary();
    let divisor = if sh.var_os(FULL).is_some() { 1 } else { FUZZ_DIVISOR };
    for (scenario, start, seeds) in [("all", "0", 100_u32), ("any", "100", 500), ("built", "0", 1000)] {
        let seeds = seeds.div_ceil(divisor).to_string();
        cmd!(sh, "{binary} fuzz --scenario {scenario} --start {start} --seeds {seeds}").run()?;
    }
    Ok(Outcome::Passed)
}

fn lessons(sh: &Shell, _: &Tools) -> Result<Outcome> {
    let binary = Build::Checked.binary();
    let effort = ["--seeds", "2", "--moments", "4"];
    if sh.var_os(FULL).is_some() {
        cmd!(sh, "{binary} lesson check {effort...}").run()?;
        return Ok(Outcome::Passed);
    }
    for name in sample::lessons(sh)? {
        cmd!(sh, "{binary} lesson check {name} {effort...}").quiet().run()?;
    }
    Ok(Outcome::Passed)
}

/// Runs the in-process tests: the unit tests of all packages, and the integration tests of core and lessons.
fn core(sh: &Shell, _: &Tools) -> Result<Outcome> {
    let mut targets = vec!["--lib".to_owned(), "--bins".to_owned()];
    for package in ["core", "core/derive", "lessons"] {
        let names = test_files(package)?.into_iter().filter(|name| name != "datadriven");
        targets.extend(names.flat_map(|name| ["--test".to_owned(), name]));
    }
    // `datadriven` is one long test on one core, so it runs beside the others.
    let scripted = ["--test", "datadriven"].map(String::from);
    test_host(sh, &targets).args(&scripted).arg("--no-run").run()?;
    let mut scripted = Command::from(test_host(sh, &scripted));
    let scripted = std::thread::spawn(move || scripted.output());
    let others = test_host(sh, &targets).run();
    let scripted = scripted.join().expect("waiting for a process does not panic")?;
    print!("{}{}", String::from_utf8_lossy(&scripted.stderr), String::from_utf8_lossy(&scripted.stdout));
    others?;
    ensure!(scripted.status.success(), "core/tests/datadriven.rs failed");
    test_host(sh, &["--doc".to_owned()]).run()?;
    // Test xtask alone, as it was built: with other packages its dependencies would get different features and be
    // recompiled.
    cmd!(sh, "cargo test --package xtask").quiet().run()?;
    Ok(Outcome::Passed)
}

/// Returns a `cargo test` command for some targets, which reports all failures in one run. Every stage uses the same
/// packages and features, because cargo resolves a dependency's features from the selected packages and recompiles it
/// for each set.
fn test_host<'a>(sh: &'a Shell, args: &[String]) -> xshell::Cmd<'a> {
    cmd!(sh, "cargo test --no-fail-fast").args(HOST).args(args).quiet()
}

/// The packages and features for host tests. Core includes its injectable bugs (`zoo`), with none enabled.
pub const HOST: [&str; 6] = ["--workspace", "--exclude", "lab-web", "--exclude", "xtask", "--features=kafka-lab/zoo"];

/// Returns the names of a package's integration tests, if any.
fn test_files(package: &str) -> Result<Vec<String>> {
    let mut names = Vec::new();
    let folder = crate::root().join(package).join("tests");
    if !folder.exists() {
        return Ok(names);
    }
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|ending| ending == "rs") || path.join("main.rs").exists() {
            names.extend(path.file_stem().map(|name| name.to_string_lossy().into_owned()));
        }
    }
    names.sort();
    Ok(names)
}

/// Runs the page's non-rendering tests under Node. The rest is tested in a browser.
fn web(sh: &Shell, tools: &Tools) -> Result<Outcome> {
    if tools.node.is_none() {
        return Ok(Outcome::Skipped("skipped: no node"));
    }
    test_wasm(sh, &["--bin", "lab-web"]).run()?;
    Ok(Outcome::Passed)
}

/// Returns a `cargo test` command for the page's crates, compiled like the page. As in `test_host`, the packages are
/// always the same.
fn test_wasm<'a>(sh: &'a Shell, args: &[&str]) -> xshell::Cmd<'a> {
    cmd!(sh, "cargo test --profile wasm-quick --target wasm32-unknown-unknown -p lab-web -p lab-core {args...}")
        .env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUNNER", "wasm-bindgen-test-runner")
        .quiet()
}

/// Checks under Node that WASM behaves like the native build: the same scripted tests, a session that must end with the
/// native hash, and recordings of real nodes.
fn wasm(sh: &Shell, tools: &Tools) -> Result<Outcome> {
    if tools.node.is_none() {
        return Ok(Outcome::Skipped("skipped: no node"));
    }
    let binary = Build::Checked.binary();
    let session = std::fs::read_to_string(crate::root().join("core/testdata/golden/session.txt"))?;
    let session = session.trim();
    let printed = cmd!(sh, "{binary} replay {session} --json").quiet().read()?;
    let last: serde_json::Value = serde_json::from_str(printed.lines().last().unwrap_or_default())?;
    let Some(hash) = last["hash"].as_str() else { bail!("replay printed no hash: {printed}") };
    println!("the native binary ends the session with {hash}");
    let recordings = recording::make(sh, &binary)?;
    test_wasm(sh, &["--test", "golden"]).env("LAB_GOLDEN_HASH", hash).env("LAB_RECORDINGS", recordings).run()?;
    Ok(Outcome::Passed)
}

/// Runs the tests that start real processes on loopback, using the optimized binary.
fn native(sh: &Shell, tools: &Tools) -> Result<Outcome> {
    let binary = Build::Checked.binary();
    let names = test_files("native")?.into_iter().filter(|name| name != "browser" && name != "pictures");
    let targets: Vec<String> = names.flat_map(|name| ["--test".to_owned(), name]).collect();
    test_host(sh, &targets).env("KAFKA_LAB", binary).run()?;
    Ok(if tools.kcat.is_none() { Outcome::Skipped("kcat was absent: its tests were skipped") } else { Outcome::Passed })
}

/// Tests the page in Chromium, locating elements by role and name.
fn browser(sh: &Shell, tools: &Tools) -> Result<Outcome> {
    if tools.chromium.is_none() || tools.chromedriver.is_none() {
        return Ok(Outcome::Skipped("skipped: no chromium or chromedriver"));
    }
    let binary = Build::Checked.binary();
    let axe = tools::ensure_axe(sh);
    let run = test_host(sh, &["--test", "browser"].map(String::from)).env("KAFKA_LAB", binary);
    match &axe {
        Some(axe) => run.env("AXE", axe).run()?,
        None => run.run()?,
    }
    Ok(if axe.is_none() { Outcome::Skipped("axe-core was absent: its test was skipped") } else { Outcome::Passed })
}

fn docs(sh: &Shell, _: &Tools) -> Result<Outcome> {
    cmd!(sh, "cargo doc --quiet --no-deps --package lab-core --package lab-derive")
        .env("RUSTDOCFLAGS", "-Dwarnings -Arustdoc::private_intra_doc_links")
        .quiet()
        .run()?;
    Ok(Outcome::Passed)
}

fn lab_check(_: &Shell, _: &Tools) -> Result<Outcome> {
    lab::check_page(&Build::Checked.binary())?;
    Ok(Outcome::Passed)
}
