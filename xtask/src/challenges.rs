//! `cargo xtask challenges`: grades programs that are known to be right or wrong, and fails if a verdict is unexpected.

mod build;
mod chaos;
mod grade;
mod million;
#[cfg(test)]
mod mistakes;
mod programs;
mod projects;
mod samples;
mod summary;

use std::{
    env,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, bail, ensure};

use self::{
    build::Builder,
    grade::Job,
    programs::{Language, Program},
};
pub(crate) use self::{
    build::{QUICK_JVM, client_jars, go_module, own_jars},
    chaos::postgres_python,
};
use crate::{
    interrupt,
    lab::{self, Build},
    results::Origin,
    tools::which,
};

/// The trial of `kafka-lab chaos` that the test stage runs without `--full`. The Java examples take minutes to build and run.
const STAGE_TRIAL: &str = "scripts/no-rewind";

const USAGE: &str = "\
cargo xtask challenges [NAME[/PROGRAM]]... [OPTIONS]

  NAME[/PROGRAM]  a challenge or *, and the start of a program's name: right, wrong-no, starter.py, lesson
  --seeds N       the number of seeds (default: 1)
  --start N       the first seed (default: 1)
  --jobs N        the number of runs at a time (default: three for each core)
  --quick         grade a wrong program only in the round that it must fail
  --sample        the programs in xtask/challenges/stage-list.txt and one chaos trial, as the test stage runs them
  --init          check a `challenge init` project of each language instead, with its own commands
  --chaos         run `kafka-lab chaos` on the example applications instead; NAME is an example
  --million       pipe a million records through the printed solutions of the producer challenges instead
  --keep          keep the report of every run, not only of the unexpected ones
  --list          prepare the programs and print their commands, without grading them
  --record        replace the page of results in docs/results

KAFKA_LAB names the binary to test. Without it, the binary is built.
";

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Suite {
    #[default]
    Challenges,
    Projects,
    Chaos,
    Million,
}

impl Suite {
    /// Replaces the suite's page of results with the `outcomes` of `cargo xtask COMMAND`.
    fn record(self, origin: &Origin, command: &str, outcomes: &[grade::Outcome]) -> Result<()> {
        let (page, title) = match self {
            Self::Challenges => ("challenges", "Verdicts of the challenges"),
            Self::Projects => ("starters", "Starter projects"),
            Self::Chaos => ("chaos", "Verdicts of chaos"),
            Self::Million => ("million", "A million records"),
        };
        origin.record(page, title, command, &summary::table(outcomes))
    }
}

#[derive(Default)]
struct Options {
    suite: Suite,
    filters: Vec<String>,
    seeds: u64,
    start: Option<u64>,
    jobs: usize,
    is_quick: bool,
    is_sample: bool,
    keeps_reports: bool,
    only_lists: bool,
    records: bool,
}

impl Options {
    fn parse(args: &[String]) -> Result<Self> {
        let mut options = Self { seeds: 1, jobs: 3 * std::thread::available_parallelism()?.get(), ..Self::default() };
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            let mut number = || -> Result<u64> {
                args.next().and_then(|value| value.parse().ok()).with_context(|| format!("{arg} takes a number"))
            };
            match arg.as_str() {
                "--seeds" => options.seeds = number()?,
                "--start" => options.start = Some(number()?),
                "--jobs" => options.jobs = number()?.try_into()?,
                "--quick" => options.is_quick = true,
                "--sample" => options.is_sample = true,
                "--init" => options.suite = Suite::Projects,
                "--chaos" => options.suite = Suite::Chaos,
                "--million" => options.suite = Suite::Million,
                "--keep" => options.keeps_reports = true,
                "--list" => options.only_lists = true,
                "--record" => options.records = true,
                flag if flag.starts_with('-') => bail!("unknown option {flag}\n{USAGE}"),
                filter => options.filters.push(filter.to_owned()),
            }
        }
        ensure!(options.seeds > 0 && options.jobs > 0, "--seeds and --jobs must be at least 1");
        let is_complete = options.filters.is_empty() && !options.is_sample && !options.only_lists;
        ensure!(is_complete || !options.records, "--record needs every program, so omit names, --sample and --list");
        Ok(options)
    }
}

pub(crate) fn challenges(args: &[String]) -> Result<()> {
    if args.iter().any(|arg| arg == "--help" || arg == "-h") {
        print!("{USAGE}");
        return Ok(());
    }
    let options = Options::parse(args)?;
    let binary = match env::var_os("KAFKA_LAB") {
        Some(path) => std::fs::canonicalize(&path).with_context(|| format!("KAFKA_LAB is {}", path.display()))?,
        None => lab::build_for_clients(Build::Checked)?,
    };
    let origin = options.records.then(Origin::now).transpose()?;
    interrupt::listen()?;
    let outcomes = run(&options, &binary, &Language::ALL)?;
    if let Some(origin) = origin.filter(|_| !interrupt::is_interrupted()) {
        options.suite.record(&origin, &format!("challenges {}", args.join(" ")), &outcomes)?;
    }
    summary::ensure_expected(&outcomes)?;
    interrupt::check()
}

/// Whether the test stage graded any program, and the tools that it lacked.
pub(crate) struct Coverage {
    pub has_run: bool,
    /// The executables that are missing, whose languages the stage left out.
    pub missing_tools: Vec<&'static str>,
}

/// Runs the test stage: its fixed list, or every suite if `is_full`. With an `origin`, records the verdicts of the
/// challenges and of chaos, unless a language is left out.
pub(crate) fn stage(binary: &Path, is_full: bool, origin: Option<&Origin>) -> Result<Coverage> {
    let missing = |language: &Language| language.tools().iter().copied().filter(|tool| which(tool).is_none());
    let languages: Vec<Language> = Language::ALL.into_iter().filter(|it| missing(it).next().is_none()).collect();
    let missing_tools = Language::ALL.iter().flat_map(missing).collect();
    if languages.is_empty() {
        return Ok(Coverage { has_run: false, missing_tools });
    }
    let suites: &[Suite] = if is_full {
        &[Suite::Challenges, Suite::Projects, Suite::Chaos, Suite::Million]
    } else {
        &[Suite::Challenges]
    };
    for &suite in suites.iter().filter(|suite| **suite != Suite::Chaos || languages.contains(&Language::Java)) {
        let options = Options { suite, is_sample: !is_full, ..Options::parse(&[])? };
        let outcomes = run(&options, binary, &languages)?;

        let has_page = matches!(suite, Suite::Challenges | Suite::Chaos) && languages.len() == Language::ALL.len();
        if let Some(origin) = origin.filter(|_| has_page) {
            suite.record(origin, "test challenges --full --record", &outcomes)?;
        }
        summary::ensure_expected(&outcomes)?;
    }
    Ok(Coverage { has_run: true, missing_tools })
}

/// Returns the checks that the test stage leaves to `--full`, as (number, kind).
pub(crate) fn left_to_full() -> Result<[(usize, &'static str); 4]> {
    Ok([
        (programs::all()?.len() - programs::stage_list()?.len(), "other programs"),
        (chaos::trials(&[])?.len() - 1, "other chaos trials"),
        (Language::ALL.len(), "starter projects"),
        (million::printed_solutions(&programs::all()?)?.len(), "runs with a million records"),
    ])
}

fn run(options: &Options, binary: &Path, languages: &[Language]) -> Result<Vec<grade::Outcome>> {
    let is_stage = options.is_sample && options.filters.is_empty();
    let selected = || -> Result<Vec<Program>> {
        let filters = if is_stage { programs::stage_list()? } else { options.filters.clone() };
        let mut programs = programs::all()?;
        if options.suite == Suite::Million {
            programs = million::printed_solutions(&programs)?;
        }
        programs = programs::select(programs, &filters)?;
        programs.retain(|program| languages.contains(&program.language));
        Ok(programs)
    };
    let scratch = tempfile::tempdir()?;
    let jobs = match options.suite {
        Suite::Challenges if is_stage && languages.contains(&Language::Python) => {
            // The trial takes longest, so it starts first.
            let mut jobs = chaos::jobs(chaos::trials(&[STAGE_TRIAL.into()])?)?;
            jobs.extend(prepare(binary, selected()?)?);
            jobs
        }
        Suite::Challenges => {
            // The order of the programs' names mixes the challenges, which spreads the load of those that have three brokers.
            let mut jobs = prepare(binary, selected()?)?;
            jobs.sort_by(|a, b| a.program.cmp(&b.program));
            jobs
        }
        Suite::Projects => projects::jobs(binary, &selected()?, scratch.path())?,
        Suite::Chaos => chaos::jobs(chaos::trials(&options.filters)?)?,
        Suite::Million => prepare(binary, selected()?)?,
    };
    if options.only_lists {
        jobs.iter().for_each(|job| println!("{}\n  {}", job.name(), job.command.join(" ")));
        return Ok(Vec::new());
    }
    let start = options.start.unwrap_or(1);
    let outcomes = if options.suite == Suite::Million {
        million::run(binary, &jobs, scratch.path())?
    } else {
        grade::Campaign::new(binary.into(), options)?.run(&jobs, start..start + options.seeds)?
    };
    println!("\n{}", summary::table(&outcomes));
    Ok(outcomes)
}

fn prepare(binary: &Path, programs: Vec<Program>) -> Result<Vec<Job>> {
    let builder = Builder::new(binary)?;
    let job = |program: Program| {
        interrupt::check()?;
        let command = builder.command(&program).with_context(|| format!("preparing {}", program.source.display()))?;
        Ok(Job::challenge(program, command, crate::root()))
    };
    programs.into_iter().map(job).collect()
}

/// Returns the directory of the compiled programs, the logs and the reports.
fn place() -> PathBuf {
    crate::target().join("challenges")
}
