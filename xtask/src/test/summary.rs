//! The summary of `cargo xtask test`: each stage's outcome, times and skipped checks, and the slowest tests.

use std::{cmp::Reverse, time::Duration};

use anyhow::{Result, ensure};

use super::{
    skips::{Skip, WHOLE_STAGE},
    timing::TestTime,
};
use crate::results;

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

    /// Returns the outcome, the seconds and the skipped checks, as cells of a Markdown table.
    pub(super) fn cells(&self) -> [String; 3] {
        let skips = Vec::from_iter(self.skips.iter().map(ToString::to_string)).join("; ");
        let seconds = format!("{:.0}", self.times.wall.as_secs_f64());
        [self.outcome().label().into(), seconds, skips.replace('\n', " ").replace('|', "\\|")]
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

/// Returns the summary as Markdown, without the stages that only `--full` runs.
pub(super) fn markdown(reports: &[Report], whole: Times) -> String {
    let mut stages = Vec::new();
    for report in reports.iter().filter(|report| !report.times.wall.is_zero()) {
        let [outcome, _, skips] = report.cells();
        stages.push([&[format!("`{}`", report.name)][..], &report.times.cells(), &[outcome, skips]].concat());
    }
    stages.push([&["Whole run".to_owned()][..], &whole.cells(), &[String::new(), String::new()]].concat());
    let stages = results::table(&[&["Stage"][..], &TIMES, &["Outcome", "Skipped checks"]].concat(), stages);

    let row = |(stage, test): (&str, &TestTime)| {
        vec![format!("`{}`", test.name), format!("`{stage}`"), format!("{:.0}", test.wall.as_secs_f64())]
    };
    let tests = results::table(&["Test", "Stage", "Wall"], slowest(reports).into_iter().map(row));
    format!("{stages}\n## The slowest tests\n\n{tests}")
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
    fn the_summary_has_each_stages_times_and_the_slowest_tests_of_all() {
        let seconds = Duration::from_secs;
        let stage = |name, walls: std::ops::Range<u64>| Report {
            name,
            times: Times { start: seconds(5), wall: seconds(60), cpu: Some(seconds(90)), idle: None },
            tests: walls.map(|wall| TestTime { name: format!("t{wall}"), wall: seconds(wall) }).collect(),
            skips: Vec::new(),
            result: Ok(()),
        };
        let text = markdown(&[stage("core", 0..15), stage("native", 15..30)], Times::default());

        assert!(text.contains("| `core` | 5 | 60 | 90 | - | passed |  |"), "{text}");
        let tests = Vec::from_iter(text.lines().filter(|line| line.starts_with("| `t")));
        assert_eq!((tests.len(), tests[0], tests[19]), (20, "| `t29` | `native` | 29 |", "| `t10` | `core` | 10 |"));
    }
}
