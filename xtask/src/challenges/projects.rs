//! Creates starter projects with `challenge init`, and sets them up with the commands that a learner is given.

use std::{fs, path::Path};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use xshell::cmd;

use super::{
    grade::Job,
    programs::{Language, Program},
};
use crate::tools::{self, print_status};

/// The commands in `lessons/challenges/starters/LANGUAGE/starter.toml`.
#[derive(Deserialize)]
struct Commands {
    setup: String,
    run: String,
}

/// Sets up one project of each language in `scratch`, from the first starter in `programs` that has the language.
pub(super) fn jobs(binary: &Path, programs: &[Program], scratch: &Path) -> Result<Vec<Job>> {
    let starter = |language| programs.iter().find(|program| program.is_starter() && program.language == language);
    let chosen = Language::ALL.into_iter().filter_map(starter);
    let jobs = chosen.map(|starter| set_up(binary, starter, scratch)).collect::<Result<Vec<_>>>()?;
    ensure!(!jobs.is_empty(), "--init needs a starter, but none is selected");
    Ok(jobs)
}

fn set_up(binary: &Path, starter: &Program, scratch: &Path) -> Result<Job> {
    let (sh, challenge, language) = (tools::shell()?, &starter.challenge, starter.language.name());
    let file = crate::root().join(format!("lessons/challenges/starters/{language}/starter.toml"));
    let Commands { setup, run } = toml::from_str(&sh.read_file(&file)?).with_context(|| file.display().to_string())?;
    let directory = scratch.join(language);
    print_status(&format!("setting up {challenge} in {language}: {setup}"));
    cmd!(sh, "{binary} challenge init {challenge} --lang {language} {directory}").quiet().ignore_stdout().run()?;
    let readme = fs::read_to_string(directory.join("README.md"))?;
    ensure!(readme.contains(&setup) && readme.contains(&run), "the {language} project's README lacks its commands");
    sh.change_dir(&directory);
    let output = cmd!(sh, "sh -ec {setup}").quiet().ignore_status().output()?;
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    ensure!(output.status.success(), "`{setup}` failed with {}:\n{printed}", output.status);
    Ok(Job::challenge(starter.clone(), vec!["sh".into(), "-c".into(), format!("exec {run}")], directory))
}
