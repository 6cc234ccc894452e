//! Builds the example applications, and prepares the runs of `kafka-lab chaos` in `xtask/challenges/chaos/trials.toml`.

use std::{collections::BTreeSet, fs};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use xshell::cmd;

use super::{
    build::{QUICK_JVM, QUIET_LOG},
    grade::Job,
    programs::Expected,
};
use crate::tools::{self, print_status};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Trials {
    trial: Vec<Trial>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Trial {
    name: String,
    /// The directory in `examples`.
    example: String,
    /// The options of `kafka-lab chaos`.
    options: String,
    /// The main class and its arguments.
    main: String,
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
    for example in trials.iter().map(|trial| &trial.example).collect::<BTreeSet<_>>() {
        print_status(&format!("building examples/{example}"));
        cmd!(sh, "mvn -q -B -f examples/{example} compile dependency:copy-dependencies").quiet().run()?;
    }
    let job = |Trial { name, example, options, main, finds }| {
        let java =
            ["java"].into_iter().chain(QUICK_JVM).chain([QUIET_LOG, "-cp", "target/classes:target/dependency/*"]);
        Job {
            program: name,
            expected: finds.map_or(Expected::Passes, |kind| Expected::Fails { round: "chaos".into(), kind }),
            grader: ["chaos"].into_iter().chain(options.split_whitespace()).map(String::from).collect(),
            command: java.chain(main.split_whitespace()).map(String::from).collect(),
            directory: crate::root().join("examples").join(&example),
            challenge: example,
        }
    };
    Ok(trials.into_iter().map(job).collect())
}
