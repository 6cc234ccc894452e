//! What `challenge run` and `chaos` share: progress, the verdict in the terminal, the report file and the exit status.

mod file;
mod junit;
mod secrets;

use std::{collections::BTreeSet, ffi::OsString, path::PathBuf, time::Duration};

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use lab_browse::command::quote_on_one_line;
use lab_grader::{
    Grader, Report,
    report::{RoundReport, Verdict},
};
use tokio::{
    runtime::{Builder, Runtime},
    select,
};

use self::{file::ReportFile, secrets::Secrets};
use super::{print, report_panic, signals::Signals};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        random::random_u64,
    },
    grading,
    server::node,
};

const INCONCLUSIVE: u8 = 3;
/// A pause that, with those of the broker and the program, can exceed the 1 s that KafkaJS allows for connecting.
const OVERLOAD: Duration = Duration::from_millis(500);
const OUTPUT_LINES: usize = 10;
const OUTPUT_COLUMNS: usize = 200;

#[derive(Debug, Args)]
pub(super) struct ReportArgs {
    /// Seed of the input and the faults [default: a random one]
    #[arg(long, value_name = "N")]
    pub(super) seed: Option<u64>,
    /// Print the verdict as one JSON object
    #[arg(long)]
    json: bool,
    /// Write a report to this file, which the page opens under Challenges
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Write the verdict to this file as JUnit XML, with one test case for each round or run
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
}

/// A run of one or more rounds.
pub(super) struct Grading<'a> {
    pub(super) seed: u64,
    /// The Schema Registry that the program gets, unless a round has its own.
    pub(super) registry_url: Option<String>,
    /// The options that the report names.
    pub(super) options: Vec<OsString>,
    args: &'a ReportArgs,
    command: &'a [OsString],
    report_file: Option<ReportFile>,
    junit_file: Option<ReportFile>,
    secrets: Secrets,
    signals: Signals,
    runtime: Runtime,
}

impl<'a> Grading<'a> {
    pub(super) fn begin(name: &str, args: &'a ReportArgs, command: &'a [OsString]) -> Outcome<Self> {
        // An unusable path must not be found only after the run.
        let report_file = args.report.as_deref().map(ReportFile::new).transpose()?;
        let junit_file = args.junit.as_deref().map(ReportFile::new).transpose()?;
        if report_file.is_some() && report_file == junit_file {
            return Err(Failure::usage("--report and --junit name the same file"));
        }
        // If this run is interrupted, the report of an earlier one would be taken for its result.
        for file in report_file.iter().chain(&junit_file) {
            file.remove()?;
        }
        // Other commands exit with 0 when their reader has left, as `head` does. Here that would be taken for a pass.
        std::panic::set_hook(Box::new(|panic| {
            let status = report_panic(&panic.to_string());
            std::process::exit(if status == 0 { INCONCLUSIVE.into() } else { status })
        }));
        node::raise_file_limit();
        let runtime =
            Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
        let signals = runtime.block_on(async { Signals::install() })?;
        let seed = args.seed.unwrap_or_else(|| 1 + random_u64() % 9999);
        let secrets = Secrets::of_process();
        if !args.json {
            print::line(&format!("{name}, seed {seed}: {}", shell_text(&secrets.hide_in_words(command))));
        }
        Ok(Self {
            seed,
            registry_url: None,
            options: Vec::new(),
            args,
            command,
            report_file,
            junit_file,
            secrets,
            signals,
            runtime,
        })
    }

    /// Runs a round, and repeats it once if its report `is_doubtful` and the machine was overloaded. If the repetition
    /// is overloaded too, a missed time limit is inconclusive.
    pub(super) fn run_fairly(
        &mut self,
        round: &str,
        grader: impl Fn() -> Grader,
        has_endpoint: bool,
        is_doubtful: impl Fn(&RoundReport) -> bool,
    ) -> Outcome<RoundReport> {
        match self.run(round, grader(), has_endpoint)? {
            (first, true) if is_doubtful(&first) => {
                print::note(&format!("  Repeating {round}, because the machine was overloaded."));
                let (mut report, was_overloaded) = self.run(round, grader(), has_endpoint)?;
                report.notes.push(format!("A first try on an overloaded machine was discarded: {}", first.summary));
                if was_overloaded {
                    report.excuse_overload();
                }
                Ok(report)
            }
            (report, _) => Ok(report),
        }
    }

    /// Runs a round, and returns its report and whether the machine was overloaded.
    pub(super) fn run(&mut self, round: &str, grader: Grader, has_endpoint: bool) -> Outcome<(RoundReport, bool)> {
        let style = ProgressStyle::with_template("  {spinner} {prefix} ({elapsed}): {wide_msg}").expect("it is valid");
        let bar = ProgressBar::new_spinner().with_style(style).with_prefix(round.to_owned());
        let running = grading::run(grader, self.command, has_endpoint, self.registry_url.as_deref(), |text| {
            bar.set_message(text)
        });
        let result = self.runtime.block_on(async {
            select! {
                report = running => report,
                status = self.signals.next() => Err(Failure::exit(status)),
            }
        });
        bar.finish_and_clear();
        let (mut report, pause) = result?;
        self.secrets.hide_in(&mut report);
        let note =
            || format!("The machine was overloaded: the grader paused for {}.", seconds(pause.as_millis() as u64));
        report.notes.extend((pause >= OVERLOAD).then(note));
        Ok((report, pause >= OVERLOAD))
    }

    /// Prints a line about work in progress, unless the output is JSON.
    pub(super) fn say(&self, text: &str) {
        if !self.args.json {
            print::line(text);
        }
    }

    /// Prints one line for a round that has ended.
    pub(super) fn show(&self, round: &RoundReport) {
        if !self.args.json {
            let (verdict, time) = (word(round.verdict), seconds(round.duration_ms));
            print::line(&format!("  {verdict:<12} {:<21} {time:>7}  {}", round.name, round.summary));
        }
    }

    /// Prints the verdict, writes the report, and fails unless the program passed. `repeat` returns the arguments that
    /// repeat a round, without the program.
    pub(super) fn end(
        self,
        report: Report,
        repeat: impl Fn(&RoundReport) -> Vec<OsString>,
        hint: Option<String>,
    ) -> Outcome {
        let masked = |words: &[OsString]| shell_text(&self.secrets.hide_in_words(words));
        let repeating =
            |round: &RoundReport, command: &str| format!("kafka-lab {} -- {command}", masked(&repeat(round)));
        // No pattern finds every secret among a program's arguments, and a file travels further than a terminal's output.
        let program = masked(&self.command[..1]) + if self.command.len() > 1 { " ..." } else { "" };
        let public = Report { command: program, options: masked(&self.options), ..report.clone() };

        let json = || serde_json::to_string(&public).expect("plain data");
        let written = self.report_file.as_ref().map(|file| file.write(&json())).transpose();
        let xml = || junit::document(&public, |round| repeating(round, &public.command));
        let junit = self.junit_file.as_ref().map(|file| file.write(&xml())).transpose();

        if self.args.json {
            let mut brief = public;
            brief.rounds.iter_mut().for_each(|round| round.events.clear());
            print::json(&brief);
        } else {
            for round in &report.rounds {
                let shows_notes = report.challenge == "chaos" && report.rounds.len() == 1;
                explanation(round, shows_notes, &repeating(round, &masked(self.command)))
                    .iter()
                    .for_each(|line| print::line(line));
            }
            if report.rounds.len() > 1 {
                omissions(&report).into_iter().for_each(print::line);
            }
            let passed = report.rounds.iter().filter(|round| round.verdict == Verdict::Passed).count();
            match report.rounds.len() {
                1 => println!("\n{}", word(report.verdict)),
                all if report.challenge == "chaos" => {
                    println!("\n{}: {passed} of {all} runs passed.", word(report.verdict))
                }
                all => println!("\n{}: {passed} of {all} rounds passed.", word(report.verdict)),
            }
            hint.filter(|_| report.verdict == Verdict::Failed).inspect(|hint| println!("For a hint: {hint}"));
            if let Some(path) = self.args.report.as_ref().filter(|_| written.is_ok()) {
                print::line(&format!("Open {} under Challenges on the page of `kafka-lab serve`.", path.display()));
            }
        }
        written?;
        junit?;
        match report.verdict {
            Verdict::Passed => Ok(()),
            Verdict::Failed => Err(Failure::exit(1)),
            Verdict::Inconclusive => Err(Failure::exit(INCONCLUSIVE)),
        }
    }
}

/// Returns each note on a fault that a passed run of `chaos` left out, once.
fn omissions(report: &Report) -> BTreeSet<&str> {
    let passed = report.rounds.iter().filter(|round| round.verdict == Verdict::Passed);
    passed.flat_map(|round| &round.notes).map(String::as_str).filter(|note| note.starts_with("Not injected:")).collect()
}

/// Returns the lines that explain a round's verdict.
fn explanation(round: &RoundReport, shows_notes: bool, repeat: &str) -> Vec<String> {
    let mut lines = Vec::new();
    for violation in &round.violations {
        lines.push(String::new());
        lines.push(format!("{} [{}] {}", round.name, violation.kind, violation.summary));
        for step in &violation.steps {
            let at = seconds(round.events.get(step.event).map_or(0, |event| event.at_ms));
            lines.push(format!("  {at:>7}  {} {}", step.text, step.note).trim_end().into());
        }
    }
    if (shows_notes || round.verdict != Verdict::Passed) && !round.notes.is_empty() {
        lines.push(String::new());
        lines.extend(round.notes.iter().cloned());
    }
    // A round without events was not run.
    if round.verdict != Verdict::Passed && !round.events.is_empty() {
        lines.extend(program_output(round));
        lines.push(format!("  To repeat it: {repeat}"));
    }
    lines
}

/// Returns a heading and a few lines of the program's output: from the time of the violation, or else the last.
fn program_output(round: &RoundReport) -> Vec<String> {
    let last: Vec<&str> = round.output.lines().collect();
    let (heading, lines) = if !round.output_at_violation.is_empty() {
        ("  The program's output at that time:", round.output_at_violation.lines().take(OUTPUT_LINES).collect())
    } else if !last.is_empty() {
        ("  The program's last output:", last[last.len().saturating_sub(OUTPUT_LINES)..].to_vec())
    } else if round.violations.iter().all(|violation| violation.record.is_none()) {
        ("  The program printed nothing.", Vec::new())
    } else {
        return Vec::new();
    };
    let quote =
        |line: &str| format!("  | {}", line.replace('\t', "    ").chars().take(OUTPUT_COLUMNS).collect::<String>());
    [heading.to_owned()].into_iter().chain(lines.into_iter().map(quote)).collect()
}

fn word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Passed => "PASSED",
        Verdict::Failed => "FAILED",
        Verdict::Inconclusive => "INCONCLUSIVE",
    }
}

fn seconds(ms: u64) -> String {
    format!("{:.2} s", ms as f64 / 1000.0)
}

/// Returns `words` as a shell would take them, on one line.
pub(super) fn shell_text(words: &[OsString]) -> String {
    words.iter().map(|word| quote_on_one_line(word.as_encoded_bytes())).collect::<Vec<_>>().join(" ")
}
