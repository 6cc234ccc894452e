//! Records a run of `cargo xtask test` in `docs/results`.
//!
//! A full run takes hours, so it may be made in parts: a stage's result stays on the page for as long as the product that
//! it tested has not changed. CI's run is recorded whole, for its times.

use anyhow::Result;
use xshell::cmd;

use super::{
    STAGES, Set,
    summary::{self, Report, Times},
};
use crate::{
    results::{self, Origin},
    tools,
};

const PAGE: &str = "tests";
const HEADER: [&str; 5] = ["Stage", "Commit", "Outcome", "Seconds", "Skipped checks"];

/// The sources of the binary and the page, as git pathspecs. The committed module follows from the others.
const PRODUCT: [&str; 12] = [
    "Cargo.lock",
    "Cargo.toml",
    "core",
    "lessons",
    "native",
    "static",
    "web",
    ":!web/module",
    ":!web/js/journeys",
    ":!*/tests/*",
    ":!*/testdata/*",
    ":!*/README.md",
];

/// Writes the page of a run of `--all` that has passed.
pub(super) fn record_ci(origin: &Origin, reports: &[Report], whole: Times) -> Result<()> {
    let body = format!(
        "This is one run of `.ci/run --record` in a fresh clone, which took {:.0} minutes with the installation of any\n\
         missing tools. Times are in seconds, and [Testing](../develop/testing.md#where-the-time-goes) explains the \
         columns.\n\n{}",
        whole.wall.as_secs_f64() / 60.0,
        summary::markdown(reports, whole)
    );
    origin.record("ci", "The time of CI", "test --all --record", &body)
}

/// Writes the page of the full run, with `reports` and with the recorded results of other stages that still hold.
pub(super) fn record_full(origin: &Origin, reports: &[Report]) -> Result<()> {
    let sh = tools::shell()?;
    let recorded = sh.read_file(format!("docs/results/{PAGE}.md")).unwrap_or_default();
    let commit = origin.commit();
    let has_same_product =
        |other: &str| cmd!(sh, "git diff --quiet {other} {commit} -- {PRODUCT...}").quiet().run().is_ok();

    let table = table(reports, commit, &recorded, has_same_product);
    let body = format!("Where stages ran at different commits, these have the same product code.\n\n{table}");
    origin.record(PAGE, "Full test run", "test --full --record", &body)
}

fn table(reports: &[Report], commit: &str, recorded: &str, has_same_product: impl Fn(&str) -> bool) -> String {
    let mut table = results::table(&HEADER, []);
    for stage in STAGES.iter().filter(|stage| stage.set != Set::Given) {
        let start = format!("| `{}` | ", stage.name);
        let earlier = recorded.lines().find_map(|line| line.strip_prefix(&start));
        let earlier =
            earlier.filter(|row| row.split_once(" | ").is_some_and(|it| !it.0.is_empty() && has_same_product(it.0)));

        let rest = match reports.iter().find(|report| report.name == stage.name) {
            Some(report) => format!("{commit} | {} |", report.cells().join(" | ")),
            None => earlier.unwrap_or(" | not run |  |  |").into(),
        };
        table += &format!("{start}{rest}\n");
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_keeps_only_the_results_of_the_same_product() {
        let first = table(&[Report::left_to_full("docs")], "a1", "", |_| true);
        let docs = "| `docs` | a1 | skipped | 0 | skipped the whole stage: needs --full |";
        assert!(first.contains(docs) && first.contains("| `fuzz` |  | not run |"), "{first}");
        assert!(!first.contains("cargo-test"), "a full run never has this stage:\n{first}");

        let fuzz = [Report { result: Err(anyhow::anyhow!("a violation")), ..Report::left_to_full("fuzz") }];
        let second = table(&fuzz, "b2", &first, |commit| commit == "a1");
        assert!(second.contains(docs) && second.contains("| `fuzz` | b2 | FAILED |"), "{second}");
        assert!(table(&fuzz, "b2", &first, |_| false).contains("| `docs` |  | not run |"));
    }
}
