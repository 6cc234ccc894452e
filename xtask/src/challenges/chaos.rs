//! Builds the example applications, and prepares the runs of `kafka-lab chaos` in `xtask/challenges/chaos/trials.toml`.

use std::{collections::BTreeSet, fs, path::PathBuf};

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use xshell::cmd;

use super::{
    build::{QUICK_JVM, QUIET_LOG},
    grade::Job,
    programs::Expected,
};
use crate::{
    install,
    tools::{self, print_status},
};

/// The name for the small programs in `xtask/challenges/chaos`.
const SCRIPTS: &str = "scripts";
/// The example whose trials need a database.
const POSTGRES: &str = "postgres-sink";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Trials {
    trial: Vec<Trial>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Trial {
    name: String,
    /// The directory in `examples`, or [`SCRIPTS`].
    example: String,
    /// The options of `kafka-lab chaos`.
    options: String,
    /// The main class and its arguments.
    main: Option<String>,
    /// Or else, the Python script and its arguments.
    python: Option<String>,
    /// The kind of violation that the planted fault must cause.
    finds: Option<String>,
}

/// Returns the trials whose `EXAMPLE/NAME` starts with one of `filters`, or all without filters.
pub(super) fn trials(filters: &[String]) -> Result<Vec<Trial>> {
    let text = fs::read_to_string(crate::root().join("xtask/challenges/chaos/trials.toml"))?;
    let mut trials = toml::from_str::<Trials>(&text).context("trials.toml")?.trial;
    trials.retain(|Trial { example, name, .. }| {
        filters.is_empty() || filters.iter().any(|filter| format!("{example}/{name}").starts_with(filter))
    });
    ensure!(!trials.is_empty(), "no trial matches. Write EXAMPLE[/NAME], as in spring-retry.");
    Ok(trials)
}

pub(super) fn jobs(trials: Vec<Trial>) -> Result<Vec<Job>> {
    let sh = tools::shell()?;
    sh.set_var("MAVEN_OPTS", QUICK_JVM.join(" "));
    let in_java = trials.iter().filter(|trial| trial.main.is_some());
    for example in in_java.map(|trial| &trial.example).collect::<BTreeSet<_>>() {
        print_status(&format!("building examples/{example}"));
        cmd!(sh, "mvn -q -B -f examples/{example} compile dependency:copy-dependencies").quiet().run()?;
    }
    trials.into_iter().map(job).collect()
}

/// Installs the libraries of the PostgreSQL example if necessary, and returns the interpreter that has them.
pub(crate) fn postgres_python() -> Result<PathBuf> {
    let requirements = crate::root().join("examples").join(POSTGRES).join("requirements.txt");
    install::virtual_environment("the PostgreSQL example", "postgres-sink-venv", &requirements)
}

fn job(trial: Trial) -> Result<Job> {
    let Trial { name, example, options, main, python, finds } = trial;
    let (mut command, arguments): (Vec<String>, _) = match (main, python) {
        (Some(main), None) => {
            let class_path = [QUIET_LOG, "-cp", "target/classes:target/dependency/*"];
            (["java"].into_iter().chain(QUICK_JVM).chain(class_path).map(String::from).collect(), main)
        }
        (None, Some(script)) => {
            let python = if example == POSTGRES { postgres_python()? } else { install::python_environment()? };
            (vec![python.display().to_string()], script)
        }
        _ => bail!("the trial {name} needs either `main` or `python`"),
    };
    command.extend(arguments.split_whitespace().map(String::from));
    let options = shlex::split(&options).with_context(|| format!("the options of {name} have an open quote"))?;
    let directory = if example == SCRIPTS { "xtask/challenges/chaos".into() } else { format!("examples/{example}") };
    if example == POSTGRES {
        tools::ensure_postgres(&tools::shell()?)?;
    }
    Ok(Job {
        program: name,
        expected: finds.map_or(Expected::Passes, |kind| Expected::Fails { round: "chaos".into(), kind }),
        needs_postgres: example == POSTGRES,
        grader: ["chaos".into(), "--no-shrink".into()].into_iter().chain(options).collect(),
        command,
        directory: crate::root().join(directory),
        challenge: example,
    })
}
