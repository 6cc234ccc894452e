//! `cargo xtask test`: runs the stages, then prints the duration of each and the checks that were skipped.

mod sample;
mod skips;
mod stages;

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use xshell::{Shell, cmd};

use self::skips::Skip;
use crate::{
    cargo, compat, invariants,
    lab::{self, Build},
    tidy,
    tools::{self, Tools, print_status},
    zoo,
};

/// A stage's name and its function, which returns the checks that it skipped.
type Stage = (&'static str, fn(&Shell) -> Result<Vec<Skip>>);

/// The stages that keep all cores busy, ordered so that mistakes are found as cheaply as possible.
const FIRST: &[Stage] = &[
    ("format", stages::format),
    ("tidy", |_| complete(tidy::tidy())),
    ("invariants", |_| complete(invariants::check())),
    ("clippy", stages::clippy),
    // Also builds the binary's libraries in parallel.
    ("page", stages::page),
    ("binary", |sh| complete(lab::build_binary(sh, Build::Checked))),
    ("fuzz", stages::fuzz),
    ("lessons", stages::lessons),
    ("core", stages::core),
    ("zoo", |_| complete(zoo::sample())),
    ("schemas", stages::schemas),
    ("snippets", stages::snippets),
];

/// The stages that run real processes. They leave cores idle while they wait for timeouts, and run one at a time so
/// that they do not compete for ports.
const REAL_TIME: &[Stage] = &[("native", stages::native), ("examples", stages::examples), ("browser", stages::browser)];

/// The stages that use those idle cores. They run beside [`REAL_TIME`] at the lowest priority, so they must not depend
/// on timing.
const BACKGROUND: &[Stage] = &[
    ("docs", stages::docs),
    ("compat", |_| complete(compat::check(&Build::Checked.binary()))),
    ("web", stages::web),
    ("macos", stages::macos),
];

/// The stages that run alone at the end. `wasm` needs both free ports and the test runner that `web` installs.
const LAST: &[Stage] = &[("wasm", stages::wasm), ("lab", |_| complete(lab::check_page(&Build::Checked.binary())))];

/// Set by `--full`: run every seed, lesson, size and theme instead of a sample. The native tests read it too.
const FULL: &str = "LAB_FULL";

/// The result of one stage.
struct Report {
    name: &'static str,
    time: Duration,
    skips: Vec<Skip>,
    result: Result<()>,
}

/// The options and tools of one `cargo xtask test`.
struct Run<'a> {
    /// The selected stages, or none to run all.
    names: Vec<&'a str>,
    is_full: bool,
    tools: Tools,
}

/// Runs the stages named in `args`, or all of them. `args` may also contain `--full`.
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
    /// Runs the selected stages of a list, up to the first that fails.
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

    /// Runs one stage, and collects the checks that it or its tests skipped.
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

/// The result of a stage that cannot skip anything.
fn complete<T>(result: Result<T>) -> Result<Vec<Skip>> {
    result.map(|_| Vec::new())
}

/// Prints the summary, and fails with the errors of all failed stages.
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

/// `cargo xtask pictures`: compares or rewrites the screenshots. It is not a test stage because they depend on the
/// machine's fonts.
pub fn pictures(args: &[String]) -> Result<()> {
    let mode = match args {
        [] => "compare",
        [flag] if flag == "--rewrite" => "rewrite",
        _ => bail!("pictures takes only --rewrite"),
    };
    take_pictures("screens_match", ("PICTURES", mode))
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
    let test = cmd!(sh, "cargo test").args(cargo::HOST).args(["--test", "pictures", "--", "--nocapture", filter]);
    Ok(test.env(variable, value).quiet().run()?)
}
