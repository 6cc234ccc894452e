//! The summary of `cargo xtask test`: each stage's outcome, times and skipped checks, and the slowest tests.

use std::{cmp::Reverse, time::Duration};

use anyhow::{Result, ensure};

use super::{
    skips::{Skip, WHOLE_STAGE},
    timing::TestTime,
};

/// The number of tests that the summary lists.
const SLOWEST: usize = 20;

/// The headings of [`Times::cells`].
const TIMES: [&str; 4] = ["Start", "Wall", "CPU", "Idle"];

/// The result of one stage.
pub(super) struct Report {
    pub name: &'static str,
    pub times: Times,
    pub tests: Vec<TestTime>,
    pub skips: Vec<Skip>,
    pub result: Result<()>,
}

/// The times of a stage, or of the whole run. Only Linux reports `cpu` and `idle`.
#[derive(Clone, Copy, Default)]
pub(super) struct Times {
    /// Counted from the start of the run.
    pub start: Duration,
    pub wall: Duration,
    pub cpu: Option<Duration>,
    /// The idle time of the machine's cores meanwhile, which stages that run side by side have in common.
    pub idle: Option<Duration>,
}

impl Times {
    /// Returns the times in seconds.
    fn cells(self) -> [String; 4] {
        let seconds = |time: Option<Duration>| time.map_or("-".into(), |time| format!("{:.0}", time.as_secs_f64()));
        [Some(self.start), Some(self.wall), self.cpu, self.idle].map(seconds)
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Outcome {
    Passed,
    /// The stage checked nothing.
    Skipped,
    Failed,
}

impl Outcome {
    fn label(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Skipped => "skipped",
            Self::Failed => "FAILED",
        }
    }
}

impl Report {
    /// Returns the report of a stage that did not run, because only `--full` runs it.
    pub(super) fn left_to_full(name: &'static str) -> Self {
        let skips = vec![Skip::left_to_full(WHOLE_STAGE)];
        Self { name, times: Times::default(), tests: Vec::new(), skips, result: Ok(()) }
    }

    fn outcome(&self) -> Outcome {
        match self.result {
            Err(_) => Outcome::Failed,
            Ok(()) if self.skips.iter().any(Skip::is_whole_stage) => Outcome::Skipped,
            Ok(()) => Outcome::Passed,
        }
    }
}

/// Prints the summary. If any stage failed, returns an error that combines their errors.
pub(super) fn print(reports: &[Report], whole: Times) -> Result<()> {
    let slowest = slowest(reports);
    if !slowest.is_empty() {
        println!("\nthe slowest tests:");
    }
    for (stage, test) in slowest {
        println!("{:>7.1} s  {stage:<12} {}", test.wall.as_secs_f64(), test.name);
    }

    let print_row = |name: &str, [start, wall, cpu, idle]: [String; 4], outcome: &str| {
        println!("{}", format!("{name:<12} {start:>6} {wall:>6} {cpu:>6} {idle:>6}  {outcome}").trim_end());
    };
    println!();
    print_row("Seconds", TIMES.map(String::from), "");
    let mut errors = Vec::new();
    for report in reports {
        print_row(report.name, report.times.cells(), report.outcome().label());
        for skip in &report.skips {
            println!("    {skip}");
        }
        if let Err(error) = &report.result {
            errors.push(format!("stage {}: {error:#}", report.name));
        }
    }
    print_row("whole run", whole.cells(), "");

    ensure!(errors.is_empty(), "{}", errors.join("\n"));
    println!("{}", totals(reports, whole.wall));
    Ok(())
}

/// Returns the slowest tests, each with the name of its stage.
fn slowest(reports: &[Report]) -> Vec<(&str, &TestTime)> {
    let mut tests = Vec::from_iter(reports.iter().flat_map(|report| report.tests.iter().map(|it| (report.name, it))));
    tests.sort_by_key(|(_, test)| Reverse(test.wall));
    tests.truncate(SLOWEST);
    tests
}

fn totals(reports: &[Report], total: Duration) -> String {
    let with = |outcome| reports.iter().filter(move |report| report.outcome() == outcome);
    format!(
        "{} stage(s) passed in {:.0} s; {} stage(s) and {} other check(s) were skipped",
        with(Outcome::Passed).count(),
        total.as_secs_f64(),
        with(Outcome::Skipped).count(),
        with(Outcome::Passed).map(|report| report.skips.len()).sum::<usize>()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stage_that_did_nothing_is_not_counted_as_passed() {
        let skips = vec![Skip::left_to_full("9 other mutations")];
        let reports = [Report { skips, ..Report::left_to_full("mutations") }, Report::left_to_full("docs")];
        let text = totals(&reports, Duration::from_secs(3));
        assert!(text.starts_with("1 stage(s) passed in 3 s; 1 stage(s) and 1 other check(s) were skipped"), "{text}");
    }

    #[test]
    fn the_slowest_tests_are_chosen_from_all_stages() {
        let stage = |name, walls: std::ops::Range<u64>| Report {
            tests: walls.map(|wall| TestTime { name: format!("t{wall}"), wall: Duration::from_secs(wall) }).collect(),
            ..Report::left_to_full(name)
        };
        let reports = [stage("core", 0..15), stage("native", 15..30)];

        let tests = Vec::from_iter(slowest(&reports).into_iter().map(|(stage, test)| (stage, test.name.as_str())));
        assert_eq!((tests.len(), tests[0], tests[19]), (20, ("native", "t29"), ("core", "t10")));
    }
}
