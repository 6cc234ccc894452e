//! `cargo xtask test`: runs the stages, then prints the duration of each and the checks that were skipped.

mod sample;
mod skips;
mod stages;

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use xshell::{Shell, cmd};
use xtask_page::page::{self, Profile};

use self::skips::Skip;
use crate::{
    cargo, compat, invariants,
    lab::{self, Build},
    tidy,
    tools::{self, Tools, print_status},
    zoo,
};

/// One stage of `cargo xtask test`, as (name, function that runs it). The function returns the checks that it had to
/// skip.
type Stage = (&'static str, fn(&Shell) -> Result<Vec<Skip>>);

/// The test stages that run first, each of which keeps all CPU cores busy. They are ordered so that mistakes are found
/// as cheaply as possible.
const FIRST: &[Stage] = &[
    ("format", stages::format),
    ("tidy", |_| complete(tidy::tidy())),
    ("invariants", |_| complete(invariants::check())),
    // Also builds the binary's libraries in parallel.
    ("page", stages::page),
    ("binary", |sh| complete(lab::build_binary(sh, Build::Checked))),
    ("core", stages::core),
    ("zoo", |_| complete(zoo::sample())),
    ("schemas", stages::schemas),
    ("snippets", stages::snippets),
    ("frameworks", stages::frameworks),
];

/// The test stages that run real clusters and wait in real time, which leaves CPU cores idle. They run one at a time,
/// so that they do not compete for ports.
const REAL_TIME: &[Stage] = &[
    ("native", stages::native),
    ("examples", stages::examples),
    ("challenges", stages::challenges),
    ("browser", stages::browser),
];

/// The test stages that run at the same time as the [`REAL_TIME`] stages, on the CPU cores that those leave idle. They
/// run at the lowest priority, so they must not depend on timing.
const BACKGROUND: &[Stage] = &[
    // First, because it also installs and compiles the client libraries that `challenges` needs.
    ("lint", stages::lint),
    ("fuzz", stages::fuzz),
    ("lessons", stages::lessons),
    ("clippy", stages::clippy),
    ("docs", stages::docs),
    ("compat", |_| complete(compat::check(&Build::Checked.binary()))),
    ("web", stages::web),
    ("macos", stages::macos),
];

/// The test stages that run after all others have finished. The `wasm` stage must wait because it needs free ports and
/// the test runner that the `web` stage installs.
const LAST: &[Stage] = &[
    ("wasm", stages::wasm),
    ("lab", |sh| complete(lab::check_page(&Build::Checked.binary()).and_then(|()| lab::check_server(sh)))),
];

/// The environment variable that `cargo xtask test --full` sets. It makes the tests cover every seed, lesson, window
/// size and theme instead of a sample. The tests in `native` read it too.
const FULL: &str = "LAB_FULL";

/// The result of one stage of `cargo xtask test`: its duration, the checks that it skipped, and whether it passed.
struct Report {
    name: &'static str,
    time: Duration,
    skips: Vec<Skip>,
    result: Result<()>,
}

/// The state of one run of `cargo xtask test`: its command-line options, and which external tools are available.
struct Run<'a> {
    /// The names of the test stages selected on the command line. If the list is empty, all stages run.
    names: Vec<&'a str>,
    is_full: bool,
    tools: Tools,
}

/// Runs `cargo xtask test`: the test stages named in `args`, or all stages if it names none. With `--full` in `args`,
/// the stages test everything instead of a sample.
pub fn test(args: &[String]) -> Result<()> {
    let names: Vec<&str> = args.iter().map(String::as_str).filter(|arg| *arg != "--full").collect();
    let known: Vec<&str> = [FIRST, REAL_TIME, BACKGROUND, LAST].concat().iter().map(|(name, _)| *name).collect();
    if let Some(unknown) = names.iter().find(|name| !known.contains(name)) {
        bail!("unknown stage {unknown}; choose from {}", known.join(", "));
    }
    let started = Instant::now();
    let run = Run { is_full: names.len() < args.len(), names, tools: tools::ensure_all()? };
    let mut reports = vec![Report { name: "tools", time: started.elapsed(), skips: Vec::new(), result: Ok(()) }];
    reports.extend(run.in_order(FIRST));
    let have_passed = |reports: &[Report]| reports.iter().all(|report| report.result.is_ok());
    if have_passed(&reports) {
        std::thread::scope(|scope| {
            let background = scope.spawn(|| run.in_order(BACKGROUND));
            reports.extend(run.in_order(REAL_TIME));
            reports.extend(background.join().expect("a stage returns its errors"));
        });
    }
    if have_passed(&reports) {
        reports.extend(run.in_order(LAST));
    }
    summarize(reports, started.elapsed())
}

impl Run<'_> {
    /// Runs those of `stages` that the command line selected, in order, stopping after the first failure. Returns a
    /// report for each stage that ran.
    fn in_order(&self, stages: &[Stage]) -> Vec<Report> {
        let mut reports: Vec<Report> = Vec::new();
        for stage @ (name, _) in stages.iter().filter(|(name, _)| self.names.is_empty() || self.names.contains(name)) {
            print_status(name);
            let (begun, mut skips) = (Instant::now(), Vec::new());
            let result = self.stage(stage, &mut skips);
            let has_failed = result.is_err();
            reports.push(Report { name, time: begun.elapsed(), skips, result });
            if has_failed {
                break;
            }
        }
        reports
    }

    /// Runs one test stage, and appends the checks that the stage or its tests skipped to `skips`. In CI, also fails if
    /// a check was skipped for lack of a tool that could have been installed.
    fn stage(&self, (_, run): &Stage, skips: &mut Vec<Skip>) -> Result<()> {
        let (sh, file) = (tools::shell()?, tempfile::NamedTempFile::new()?);
        sh.set_var(skips::FILE_VARIABLE, file.path());
        if self.is_full {
            sh.set_var(FULL, "1");
        }
        let result = run(&sh);
        skips.extend(skips::read(file.path())?);
        skips.extend(result?);
        skips.sort();
        skips.dedup();
        if sh.var("CI").is_ok_and(|ci| ci == "true") { skips::ensure_unavoidable(skips, &self.tools) } else { Ok(()) }
    }
}

/// Converts a test stage's `result` into the usual form, a list of skipped checks. The list is always empty.
fn complete<T>(result: Result<T>) -> Result<Vec<Skip>> {
    result.map(|_| Vec::new())
}

/// Prints each test stage's duration and skipped checks. If any stage failed, returns an error that combines their
/// errors.
fn summarize(reports: Vec<Report>, total: Duration) -> Result<()> {
    let (mut errors, mut skipped) = (Vec::new(), 0);
    for Report { name, time, skips, result } in reports {
        println!("{name:<12} {:>7.1} s  {}", time.as_secs_f64(), if result.is_err() { "FAILED" } else { "" });
        skips.iter().for_each(|skip| println!("    {skip}"));
        skipped += skips.len();
        errors.extend(result.err().map(|error| format!("stage {name}: {error:#}")));
    }
    if !errors.is_empty() {
        bail!(errors.join("\n"));
    }
    println!("all stages passed in {:.0} s, with {skipped} check(s) skipped", total.as_secs_f64());
    Ok(())
}

/// Runs `cargo xtask pictures`, which compares screenshots of the web page with the reference pictures, or replaces
/// those pictures with `--rewrite`. It is not part of `cargo xtask test`, because the screenshots depend on the
/// machine's fonts.
pub fn pictures(args: &[String]) -> Result<()> {
    let mode = match args {
        [] => "compare",
        [flag] if flag == "--rewrite" => "rewrite",
        _ => bail!("pictures takes only --rewrite"),
    };
    take_pictures("screens_match", ("PICTURES", mode))
}

/// Runs `cargo xtask animation`, which records the web page's home screen as the animated picture for the README.
pub fn animation() -> Result<()> {
    take_pictures("animation::", ("ANIMATION", &crate::root().join("docs/home.png").to_string_lossy()))
}

/// Runs the tests in `native/tests/pictures` whose names match `filter`, with the environment variable `variable` set
/// to `value`. The tests use a debug binary to serve the web page in `target/page`, so no release build is needed.
fn take_pictures(filter: &str, (variable, value): (&str, &str)) -> Result<()> {
    tools::ensure_all()?;
    let sh = tools::shell()?;
    page::build(&sh, Profile::Quick)?;
    let test = cmd!(sh, "cargo test").args(cargo::HOST).args(["--test", "pictures", "--", "--nocapture", filter]);
    Ok(test.env(variable, value).quiet().run()?)
}
