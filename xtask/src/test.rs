//! `cargo xtask test`: the table of stages, and the order in which they run.
//!
//! Which tests and seeds run depends only on the command line.
//!
//! # Add a test stage
//!
//! 1. Write a function in `xtask/src/test/stages.rs` that returns the checks that it skipped.
//! 2. Add a row to `STAGES` in this file. Its set is `Quick`, `Extended` or `Full`, and a quick stage may need only
//!    Rust.
//! 3. Add it to the table of stages in `docs/develop/testing.md`.
//!
//! If CI takes too long, first look for builds that it can share or omit. Then move a whole stage whose subject seldom
//! changes to `Full`, and to the nightly step of `.github/workflows/test.yml`. Never delete tests or sample them more thinly.

mod native;
mod ports;
mod process;
mod skips;
mod stages;
mod summary;
mod timing;
mod trunk;

use std::{
    path::Path,
    sync::Mutex,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail, ensure};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use xshell::Shell;
use xtask_page::page::{self, Profile};

pub(crate) use self::process::measure_stage;
use self::{
    Phase::{Background, First, Foreground, Last},
    Set::{Extended, Full, Given, Quick},
    skips::Skip,
    summary::{Report, Times},
};
use crate::{
    cargo, compat, cpu, invariants,
    lab::{self, Build},
    tidy,
    tools::{self, Tools, print_status},
};

/// Every stage. Within a phase they run in this order.
const STAGES: &[Stage] = &[
    stage("format", Quick, First, stages::format),
    stage("tidy", Quick, First, |_| complete(tidy::tidy())),
    stage("invariants", Quick, First, |_| complete(invariants::check())),
    // Also builds the binary, in parallel.
    stage("page", Extended, First, stages::page),
    stage("binary", Quick, First, |sh| complete(lab::build_binary(sh, Build::Checked))),
    stage("mutations", Extended, Foreground, stages::mutations),
    stage("schemas", Full, Foreground, stages::schemas),
    stage("snippets", Full, Foreground, stages::snippets),
    stage("frameworks", Full, Foreground, stages::frameworks),
    stage("cluster", Quick, Foreground, |sh| complete(native::cluster(sh))),
    stage("cargo-test", Given, Foreground, stages::cargo_test),
    stage("manual", Extended, Foreground, |sh| complete(native::manual(sh))),
    stage("native", Full, Foreground, |sh| complete(native::remaining(sh))),
    // After the real clusters, whose idle time the background stages use.
    stage("core", Quick, Foreground, stages::core),
    stage("examples", Full, Foreground, stages::examples),
    stage("challenges", Full, Foreground, stages::challenges),
    stage("browser", Extended, Foreground, stages::browser),
    stage("journeys", Full, Foreground, stages::journeys),
    // Its real cluster needs free ports. The rest has the lowest priority.
    stage("wasm", Extended, Foreground, stages::wasm),
    stage("lab", Extended, Foreground, stages::lab),
    stage("trunk", Full, Foreground, stages::trunk),
    // First in its phase, because it also installs and compiles the client libraries that `challenges` needs.
    stage("lint", Extended, Background, stages::lint),
    stage("web", Extended, Background, stages::web),
    // Early, because it has the longest single test.
    stage("lessons", Full, Background, stages::lessons),
    stage("clippy", Extended, Background, stages::clippy),
    stage("docs", Full, Background, |sh| complete(Ok(cargo::doc(sh).run()?))),
    stage("compat", Extended, Background, |_| complete(compat::check(&Build::Checked.binary()))),
    stage("macos", Full, Background, stages::macos),
    // Last in its phase, because it uses every core once the foreground stages have ended.
    stage("fuzz", Quick, Background, stages::fuzz),
    stage("site", Full, Last, stages::site),
    stage("plain", Full, Last, stages::plain),
    stage("module", Full, Last, stages::module),
];

/// The environment variable that `cargo xtask test --full` sets. It makes the stages and their tests cover every
/// mutation, program, lesson, window size and theme instead of a fixed list.
const FULL: &str = "LAB_FULL";

/// The variable that `--record` sets, for the stages that have their own page of results.
const RECORD: &str = "LAB_RECORD_RESULTS";

/// The variable that has the arguments of `--then cargo test`, quoted as for a shell.
const CARGO_TEST: &str = "LAB_CARGO_TEST";

struct Stage {
    name: &'static str,
    set: Set,
    phase: Phase,
    run: Check,
}

/// The function that runs a stage. It returns the checks that it skipped.
type Check = fn(&Shell) -> Result<Vec<Skip>>;

/// The command that runs a stage. `--full` runs all three sets, and a stage that is named runs whatever its set.
#[derive(Clone, Copy, PartialEq)]
enum Set {
    /// `cargo xtask test`, which needs only Rust and installs nothing.
    Quick,
    /// `cargo xtask test --extended`, which CI runs together with the quick set.
    Extended,
    /// Only `cargo xtask test --full`.
    Full,
    /// Only `--then cargo test ARGS`. The stages `core` and `cluster` then leave its tests to it.
    Given,
}

/// When a stage runs.
#[derive(Clone, Copy, PartialEq)]
enum Phase {
    /// Before the others, one at a time, because they are quick or build what the others need.
    First,
    /// One at a time, so that their real clusters do not compete for ports. They wait in real time or use one
    /// thread, which leaves CPU cores idle.
    Foreground,
    /// Beside the foreground stages and at the lowest priority, so these must not depend on timing. Two run at a time,
    /// because most of them use one core.
    Background,
    /// After all others, one at a time.
    Last,
}

const fn stage(name: &'static str, set: Set, phase: Phase, run: Check) -> Stage {
    Stage { name, set, phase, run }
}

/// The command line of `cargo xtask test`.
struct Options<'a> {
    /// The stages that were named. If there are none, `set` selects the stages.
    names: Vec<&'a str>,
    set: Set,
    /// Whether the quick stages run as well as those of `set`.
    adds_quick: bool,
    records: bool,
    takes_ports: bool,
    /// The arguments after `--then cargo test`.
    cargo_test: Option<&'a [String]>,
}

impl<'a> Options<'a> {
    fn parse(args: &'a [String]) -> Result<Self> {
        let (args, then) = args.split_at(args.iter().position(|arg| arg == "--then").unwrap_or(args.len()));
        let cargo_test = match then {
            [] => None,
            [_, cargo, test, args @ ..] if cargo == "cargo" && test == "test" => Some(args),
            _ => bail!("--then needs `cargo test` and its arguments"),
        };

        let mut options =
            Self { names: Vec::new(), set: Quick, adds_quick: false, records: false, takes_ports: false, cargo_test };
        for arg in args {
            match arg.as_str() {
                "--extended" | "--all" | "--full" if options.set != Quick => {
                    bail!("give only one of --extended, --all and --full")
                }
                "--all" => {
                    options.set = Extended;
                    options.adds_quick = true;
                }
                "--extended" => options.set = Extended,
                "--full" => options.set = Full,
                "--record" => options.records = true,
                "--take-ports" => options.takes_ports = true,
                name if STAGES.iter().any(|stage| stage.name == name && stage.set != Given) => options.names.push(name),
                unknown => {
                    let known = [Quick, Extended, Full].map(names).concat();
                    bail!("unknown stage {unknown}; choose from {}", known.join(", "));
                }
            }
        }
        ensure!(options.set != Extended || options.names.is_empty(), "give either a set or the names of stages");
        ensure!(options.set == Full || !options.records, "--record needs --full");
        Ok(options)
    }

    fn selects(&self, stage: &Stage) -> bool {
        if stage.set == Given {
            return self.cargo_test.is_some();
        }
        if !self.names.is_empty() {
            return self.names.contains(&stage.name);
        }
        self.set == Full || self.set == stage.set || (self.adds_quick && stage.set == Quick)
    }

    /// Returns the environment variables that pass these options to the stages.
    fn variables(&self) -> Result<Vec<(&'static str, String)>> {
        let mut variables = Vec::new();
        if self.set == Full {
            variables.push((FULL, "1".into()));
        }
        if self.records {
            variables.push((RECORD, "1".into()));
        }
        if let Some(args) = self.cargo_test {
            variables.push((CARGO_TEST, shlex::try_join(args.iter().map(String::as_str))?));
        }
        Ok(variables)
    }
}

/// One run of `cargo xtask test`: its options, and which external tools are available.
struct Run<'a> {
    options: &'a Options<'a>,
    tools: Tools,
    started: Instant,
}

/// Runs `cargo xtask test` with the arguments `args`.
pub(crate) fn test(args: &[String]) -> Result<()> {
    let options = Options::parse(args)?;
    raise_file_limit();
    if options.takes_ports {
        ports::take()?;
    }

    // The run began when Cargo started to compile xtask.
    let now = Instant::now();
    let started = cpu::process_age().and_then(|age| now.checked_sub(age)).unwrap_or(now);
    let idle = cpu::idle_time();
    let mut reports = Run { options: &options, tools: Tools::default(), started }.all_phases()?;
    reports.sort_by_key(|report| report.times.start);
    let cpu = cpu::children_cpu_seconds().ok().map(Duration::from_secs_f64);
    let whole = Times { start: Duration::ZERO, wall: started.elapsed(), cpu, idle: idle_since(idle) };

    let is_whole_set = options.names.is_empty();
    if is_whole_set && options.set == Extended {
        reports.extend(names(Full).into_iter().map(Report::left_to_full));
    }

    summary::print(&reports, whole)?;
    if is_whole_set && options.set == Quick {
        let [extended, full] = [Extended, Full].map(|set| names(set).join(", "));
        println!("not run: {extended} (`cargo xtask test --extended`); {full} (`cargo xtask test --full`)");
    }
    Ok(())
}

/// Runs `xtask run-stage DIR NAME`, the process of one stage.
pub(crate) fn run_stage(args: &[String]) -> Result<()> {
    let [directory, name] = args else { bail!("only `cargo xtask test` runs this task") };
    let stage = STAGES.iter().find(|stage| stage.name == name).with_context(|| format!("unknown stage {name}"))?;
    process::run_here(Path::new(directory), stage.run)
}

/// Returns the idle time of the machine's cores since it was `before`.
fn idle_since(before: Option<Duration>) -> Option<Duration> {
    cpu::idle_time()?.checked_sub(before?)
}

/// Raises the limit on open files that the tests inherit. macOS starts with 256, which all tests of one executable
/// would share.
pub fn raise_file_limit() {
    // The most that every version of macOS accepts (`OPEN_MAX`).
    const FILES: u64 = 10_240;

    let limit = getrlimit(Resource::Nofile);
    let raised = limit.maximum.unwrap_or(FILES).min(FILES);
    let current = limit.current.map(|current| current.max(raised));
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current, ..limit }) {
        print_status(&format!("cannot raise the limit on open files, so tests may fail: {error}"));
    }
}

/// Installs the missing tools of the selected stages. The quick stages have none.
fn install_tools(options: &Options<'_>) -> Result<Tools> {
    let selected: Vec<&Stage> = STAGES.iter().filter(|stage| options.selects(stage)).collect();
    if selected.iter().all(|stage| matches!(stage.set, Quick | Given)) {
        return Ok(Tools::default());
    }
    let mut tools = tools::ensure_common()?;
    if selected.iter().any(|stage| stage.name == "examples") {
        tools.add_script_linters()?;
    }
    if selected.iter().any(|stage| stage.name == "journeys") {
        tools.add_other_browsers()?;
    }
    if selected.iter().any(|stage| stage.name == "trunk") {
        tools.add_trunk()?;
    }
    Ok(tools)
}

/// Returns the names of the stages in `set`.
fn names(set: Set) -> Vec<&'static str> {
    STAGES.iter().filter(|stage| stage.set == set).map(|stage| stage.name).collect()
}

fn has_failure(reports: &[Report]) -> bool {
    reports.iter().any(|report| report.result.is_err())
}

impl Run<'_> {
    /// Runs the selected stages, and returns a report for each that ran. After a failure, no further phase starts.
    fn all_phases(mut self) -> Result<Vec<Report>> {
        // The first phase needs only Rust, so the other tools are installed meanwhile.
        let (mut reports, tools) = std::thread::scope(|scope| {
            let tools = scope.spawn(|| install_tools(self.options));
            (self.phase(First), tools.join().expect("an installation returns its errors"))
        });
        self.tools = tools?;
        if !has_failure(&reports) {
            std::thread::scope(|scope| {
                let background = scope.spawn(|| self.phase(Background));
                reports.extend(self.phase(Foreground));
                reports.extend(background.join().expect("a stage returns its errors"));
            });
        }
        if !has_failure(&reports) {
            reports.extend(self.phase(Last));
        }
        Ok(reports)
    }

    /// Starts the selected stages of `phase` in order, and starts none after a failure.
    fn phase(&self, phase: Phase) -> Vec<Report> {
        let waiting = Mutex::new(STAGES.iter().filter(|stage| stage.phase == phase && self.options.selects(stage)));
        let reports = Mutex::new(Vec::new());
        let next = || {
            let may_start = !has_failure(&reports.lock().expect("a stage returns its errors"));
            may_start.then(|| waiting.lock().expect("a stage returns its errors").next()).flatten()
        };

        std::thread::scope(|scope| {
            for _ in 0..if phase == Background { 2 } else { 1 } {
                scope.spawn(|| {
                    while let Some(stage) = next() {
                        let report = self.report(stage);
                        reports.lock().expect("a stage returns its errors").push(report);
                    }
                });
            }
        });
        reports.into_inner().expect("a stage returns its errors")
    }

    /// Runs one stage. In CI, it also fails if a check was skipped for lack of a tool that could have been installed.
    fn report(&self, stage: &Stage) -> Report {
        print_status(stage.name);
        let start = self.started.elapsed();
        let idle = cpu::idle_time();
        let finished = self.options.variables().and_then(|variables| process::run(stage.name, &variables));
        let wall = self.started.elapsed() - start;
        let process::Finished { cpu, tests, mut skips, mut result } = finished.unwrap_or_else(|error| {
            process::Finished { cpu: None, tests: Vec::new(), skips: Vec::new(), result: Err(error) }
        });

        skips.sort();
        skips.dedup();
        if result.is_ok() && std::env::var("CI").is_ok_and(|ci| ci == "true") {
            result = skips::ensure_unavoidable(&skips, &self.tools);
        }
        Report { name: stage.name, times: Times { start, wall, cpu, idle: idle_since(idle) }, tests, skips, result }
    }
}

/// Converts the `result` of a stage that skips nothing itself into the usual form, a list of skipped checks.
fn complete<T>(result: Result<T>) -> Result<Vec<Skip>> {
    result.map(|_| Vec::new())
}

/// Runs `cargo xtask pictures`, which compares screenshots of the web page with the reference pictures. `--rewrite`
/// replaces those, and `--manual` replaces the manual's pictures. It is not part of `cargo xtask test`, because the
/// screenshots depend on the machine's fonts.
pub(crate) fn pictures(args: &[String]) -> Result<()> {
    match Vec::from_iter(args.iter().map(String::as_str))[..] {
        [] => take_pictures("screens_match", ("PICTURES", "compare")),
        ["--rewrite"] => take_pictures("screens_match", ("PICTURES", "rewrite")),
        ["--manual"] => {
            take_pictures("manual::", ("MANUAL_PICTURES", &crate::root().join("docs/pictures").to_string_lossy()))?;
            animation()
        }
        _ => bail!("pictures takes only --rewrite or --manual"),
    }
}

/// Runs `cargo xtask animation`, which records a failover on the map as the animated picture for the README.
pub(crate) fn animation() -> Result<()> {
    take_pictures("animation::", ("ANIMATION", &crate::root().join("docs/pictures/map.png").to_string_lossy()))
}

/// Runs the tests in `native/tests/pictures` whose names match `filter`, with the environment variable `variable` set
/// to `value`. The debug binary of plain `cargo test` serves the web page, so no release build is needed.
fn take_pictures(filter: &str, (variable, value): (&str, &str)) -> Result<()> {
    tools::ensure_common()?;
    let sh = tools::shell()?;
    page::build(&sh, Profile::Soonest)?;
    let test = cargo::test_plain(&sh).args(["--test", "pictures", "--", "--nocapture", filter]);
    Ok(test.env(variable, value).run()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selected(line: &str) -> Result<Vec<&'static str>> {
        let args: Vec<String> = line.split_whitespace().map(String::from).collect();
        let options = Options::parse(&args)?;
        Ok(STAGES.iter().filter(|stage| options.selects(stage)).map(|stage| stage.name).collect())
    }

    #[test]
    fn the_command_line_selects_a_set_or_the_named_stages() {
        assert_eq!(selected("").unwrap(), names(Quick));
        assert_eq!(selected("--take-ports").unwrap(), names(Quick));
        assert_eq!(selected("--extended").unwrap(), names(Extended));
        assert_eq!(selected("--all").unwrap().len(), names(Quick).len() + names(Extended).len());
        assert_eq!(selected("--full --record").unwrap().len(), STAGES.len() - 1);
        assert_eq!(selected("core --then cargo test --full").unwrap(), ["cargo-test", "core"]);
        assert_eq!(selected("macos core").unwrap(), ["core", "macos"]);
        assert_eq!(selected("native --full").unwrap(), ["native"]);
        for line in
            ["nothing", "--record", "--record core", "--all --record", "--extended core", "--all --full", "--then ls"]
        {
            assert!(selected(line).is_err(), "{line}");
        }
    }
}
