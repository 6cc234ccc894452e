//! The summary of `cargo xtask test`: each stage's outcome, duration and skipped checks.

use std::time::Duration;

use anyhow::{Result, ensure};

use super::skips::{Skip, WHOLE_STAGE};

/// The result of one stage.
pub(super) struct Report {
    pub name: &'static str,
    pub time: Duration,
    pub skips: Vec<Skip>,
    pub result: Result<()>,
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
        Self { name, time: Duration::ZERO, skips: vec![Skip::left_to_full(WHOLE_STAGE)], result: Ok(()) }
    }

    /// Returns the outcome, the seconds and the skipped checks, as cells of a Markdown table.
    pub(super) fn cells(&self) -> [String; 3] {
        let skips = Vec::from_iter(self.skips.iter().map(ToString::to_string)).join("; ");
        let seconds = format!("{:.0}", self.time.as_secs_f64());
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
pub(super) fn print(reports: &[Report], total: Duration) -> Result<()> {
    let mut errors = Vec::new();
    for report in reports {
        println!("{:<12} {:>7.1} s  {}", report.name, report.time.as_secs_f64(), report.outcome().label());
        for skip in &report.skips {
            println!("    {skip}");
        }
        if let Err(error) = &report.result {
            errors.push(format!("stage {}: {error:#}", report.name));
        }
    }
    ensure!(errors.is_empty(), "{}", errors.join("\n"));
    println!("{}", totals(reports, total));
    Ok(())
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
        let reports =
            [Report { name: "mutations", time: Duration::ZERO, skips, result: Ok(()) }, Report::left_to_full("docs")];
        let text = totals(&reports, Duration::from_secs(3));
        assert!(text.starts_with("1 stage(s) passed in 3 s; 1 stage(s) and 1 other check(s) were skipped"), "{text}");
    }
}
