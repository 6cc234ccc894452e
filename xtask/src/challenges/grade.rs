//! Runs the grader on many programs and seeds in parallel, and compares each verdict with the expected one.

use std::{
    fs::{self, File},
    io::Write,
    net::TcpListener,
    ops::Range,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::{Mutex, mpsc},
    thread,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

use super::{
    Options, place,
    programs::{Expected, Program},
};
use crate::{interrupt, tools::print_status};

/// The time after which the grader itself is considered to hang.
const TIME_LIMIT: Duration = Duration::from_secs(400);
/// The time that the grader gets to end its program after SIGINT.
const GRACE: Duration = Duration::from_secs(15);

/// A program that is ready to be graded.
pub(super) struct Job {
    /// The row of the summary: a challenge's name, or `chaos`.
    pub challenge: String,
    pub program: String,
    pub expected: Expected,
    pub needs_postgres: bool,
    /// The arguments of `kafka-lab` that select the grader.
    pub grader: Vec<String>,
    pub command: Vec<String>,
    pub directory: PathBuf,
}

impl Job {
    pub(super) fn challenge(program: Program, command: Vec<String>, directory: PathBuf) -> Self {
        let Program { challenge, name, expected, .. } = program;
        let grader = vec!["challenge".into(), "run".into(), challenge.clone()];
        Self { challenge, program: name, expected, needs_postgres: false, grader, command, directory }
    }

    pub(super) fn name(&self) -> String {
        format!("{}/{}", self.challenge, self.program)
    }
}

/// The result of one run, which is one line of the log.
#[derive(Serialize)]
pub(super) struct Outcome {
    pub challenge: String,
    pub program: String,
    pub seed: u64,
    pub must_pass: bool,
    pub expected: String,
    pub seen: String,
    pub is_expected: bool,
    /// Whether all rounds were selected.
    pub is_complete: bool,
    pub seconds: f64,
    /// The report, or the grader's output if it wrote no report.
    pub kept: Option<PathBuf>,
}

/// The part of the grader's report that decides whether a verdict is the expected one.
#[derive(Deserialize)]
struct Report {
    verdict: String,
    rounds: Vec<Round>,
}

#[derive(Deserialize)]
struct Round {
    name: String,
    verdict: String,
    violations: Vec<Violation>,
}

#[derive(Deserialize)]
struct Violation {
    kind: String,
}

impl Report {
    fn meets(&self, expected: &Expected, exit_code: Option<i32>) -> bool {
        let has_failed = self.verdict == "failed" && exit_code == Some(1);
        match expected {
            Expected::Passes => self.verdict == "passed" && exit_code == Some(0),
            Expected::Fails { round, kind } => {
                let mut violations = self.rounds.iter().filter(|it| it.name == *round).flat_map(|it| &it.violations);
                has_failed && violations.any(|violation| kind.split('|').any(|kind| violation.kind == kind))
            }
        }
    }

    /// Returns the verdict and the rounds that did not pass, such as `failed (zombie: duplicated)`.
    fn describe(&self) -> String {
        let describe = |round: &Round| {
            let kinds: Vec<&str> = round.violations.iter().map(|violation| violation.kind.as_str()).collect();
            format!("{}: {}", round.name, if kinds.is_empty() { round.verdict.clone() } else { kinds.join(", ") })
        };
        let rounds: Vec<String> = self.rounds.iter().filter(|round| round.verdict != "passed").map(describe).collect();
        if rounds.is_empty() { self.verdict.clone() } else { format!("{} ({})", self.verdict, rounds.join("; ")) }
    }
}

pub(super) struct Campaign<'a> {
    binary: PathBuf,
    options: &'a Options,
    /// The directory of this campaign's log and reports.
    directory: PathBuf,
}

impl<'a> Campaign<'a> {
    pub(super) fn new(binary: PathBuf, options: &'a Options) -> Result<Self> {
        let directory = place().join(format!("{}-{}", SystemTime::UNIX_EPOCH.elapsed()?.as_secs(), std::process::id()));
        fs::create_dir_all(&directory)?;
        Ok(Self { binary, options, directory })
    }

    /// Grades every job on every seed. It goes seed by seed, so that an interrupted campaign has covered all jobs.
    pub(super) fn run(&self, jobs: &[Job], seeds: Range<u64>) -> Result<Vec<Outcome>> {
        let total = jobs.len() as u64 * (seeds.end - seeds.start);
        let path = self.directory.join("results.jsonl");
        print_status(&format!("{total} runs, {} at a time; the log is {}", self.options.jobs, path.display()));
        let mut log = File::create(path)?;
        let queue = &Mutex::new(seeds.flat_map(|seed| jobs.iter().map(move |job| (job, seed))));
        let next = || queue.lock().ok()?.next().filter(|_| !interrupt::is_interrupted());
        thread::scope(|scope| {
            let (sender, receiver) = mpsc::channel();
            for sender in vec![sender; self.options.jobs] {
                scope.spawn(move || {
                    while let Some((job, seed)) = next() {
                        if sender.send(self.grade(job, seed)).is_err() {
                            break;
                        }
                    }
                });
            }
            let mut outcomes = Vec::new();
            for outcome in receiver.into_iter().filter(|_| !interrupt::is_interrupted()) {
                let outcome = outcome?;
                writeln!(log, "{}", serde_json::to_string(&outcome)?)?;
                let mark = if outcome.is_expected { "ok" } else { "UNEXPECTED" };
                println!("[{}/{total}] {mark} {}", outcomes.len() + 1, super::summary::line(&outcome));
                outcomes.push(outcome);
            }
            Ok(outcomes)
        })
    }

    fn grade(&self, job: &Job, seed: u64) -> Result<Outcome> {
        let file = |ending: &str| self.directory.join(format!("{}-{}-{seed}.{ending}", job.challenge, job.program));
        let (report_file, stdout, stderr) = (file("json"), file("out"), file("err"));
        let mut command = Command::new(&self.binary);
        if job.needs_postgres {
            // It runs its command beside a temporary server, which the PG* variables name.
            command = Command::new("pg_virtualenv");
            let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
            command.env("PGPORT", port.to_string()).arg("-t").arg(&self.binary);
        }
        command.args(&job.grader).args(["--json", "--seed", &seed.to_string(), "--report"]).arg(&report_file);
        let is_quick = self.options.is_quick || self.options.is_sample;
        let only_round = match &job.expected {
            Expected::Fails { round, .. } if is_quick && job.grader[0] == "challenge" => Some(round),
            _ => None,
        };
        command.args(only_round.iter().flat_map(|round| ["--round", round]));
        command.arg("--").args(&job.command).current_dir(&job.directory);
        command.stdin(Stdio::null()).stdout(File::create(&stdout)?).stderr(File::create(&stderr)?);
        let started = Instant::now();
        let exit_code = wait(command.spawn().with_context(|| format!("starting {}", self.binary.display()))?)?;
        let seconds = started.elapsed().as_secs_f64();

        // pg_virtualenv prints lines of its own.
        let report = fs::read_to_string(&stdout)?.lines().find_map(|line| serde_json::from_str::<Report>(line).ok());
        let is_expected = report.as_ref().is_some_and(|report| report.meets(&job.expected, exit_code));
        let seen = match report {
            Some(report) => report.describe(),
            None if started.elapsed() >= TIME_LIMIT => "no verdict within the time limit".into(),
            None => format!("no verdict: {}", last_line(&stderr).unwrap_or_default()),
        };
        let keeps = !is_expected || self.options.keeps_reports;
        let kept = [&report_file, &stderr].into_iter().find(|file| keeps && file.exists()).cloned();
        for file in [report_file, stdout, stderr].iter().filter(|file| !keeps && file.exists()) {
            fs::remove_file(file)?;
        }
        Ok(Outcome {
            challenge: job.challenge.clone(),
            program: job.program.clone(),
            seed,
            must_pass: job.expected == Expected::Passes,
            expected: job.expected.to_string(),
            seen,
            is_expected,
            is_complete: only_round.is_none(),
            seconds,
            kept,
        })
    }
}

/// Waits for the grader, and returns its exit code. Interrupts it if it hangs, or if xtask is interrupted.
fn wait(mut grader: Child) -> Result<Option<i32>> {
    let (started, mut interrupted) = (Instant::now(), None::<Instant>);
    loop {
        if let Some(status) = grader.try_wait()? {
            return Ok(status.code());
        }
        match interrupted {
            Some(at) if at.elapsed() > GRACE => grader.kill()?,
            None if started.elapsed() > TIME_LIMIT || interrupt::is_interrupted() => {
                Command::new("sh").arg("-c").arg(format!("kill -INT {}", grader.id())).status()?;
                interrupted = Some(Instant::now());
            }
            _ => {}
        }
        thread::sleep(Duration::from_millis(50));
    }
}

fn last_line(file: &Path) -> Option<String> {
    fs::read_to_string(file).ok()?.lines().rfind(|line| !line.trim().is_empty()).map(String::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_must_have_the_expected_round_kind_and_exit_code() {
        let report: Report = serde_json::from_str(
            r#"{"verdict": "failed", "rounds": [
                {"name": "baseline", "verdict": "passed", "violations": []},
                {"name": "crash", "verdict": "failed", "violations": [{"kind": "lost"}]},
                {"name": "zombie", "verdict": "inconclusive", "violations": []}]}"#,
        )
        .unwrap();
        let meets = |failure, code| report.meets(&Expected::failure(failure).unwrap(), Some(code));
        assert!(meets("crash lost", 1));
        assert!(!meets("crash lost", 0) && !meets("crash duplicated", 1) && !meets("baseline lost", 1));
        assert!(!report.meets(&Expected::Passes, Some(0)));
        assert_eq!(report.describe(), "failed (crash: lost; zombie: inconclusive)");
    }
}
