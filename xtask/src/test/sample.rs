//! The lessons, the browser tests and the example application that `cargo xtask test` checks without `--full`.

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::{
    commit::{self, rank},
    examples::applications::Application,
};

/// How many recently edited lessons `cargo xtask test` checks without `--full`. It also samples `OTHERS` lessons from
/// the rest.
const RECENT: usize = 3;
const OTHERS: usize = 3;

/// Returns the lessons that `cargo xtask test` checks without `--full`: the most recently edited ones and a few others.
/// The Git commit hash picks the others, so that successive commits cover the whole course.
pub(super) fn lessons(sh: &Shell) -> Result<Vec<String>> {
    let directories = sh.read_dir("lessons")?.into_iter().filter(|path| path.join("lesson.toml").is_file());
    let names: Vec<String> = directories.filter_map(|path| Some(path.file_name()?.to_str()?.to_owned())).collect();
    let uncommitted = cmd!(sh, "git ls-files --modified --others --exclude-standard lessons").quiet().read()?;
    let committed = cmd!(sh, "git log -20 --name-only --format= -- lessons").quiet().read()?;
    let commit = commit::current(sh)?;
    let total = names.len();
    let sample = choose(names, &format!("{uncommitted}\n{committed}"), &commit);
    println!("checking {} of {total} lessons; --full checks all", sample.len());
    Ok(sample)
}

/// Returns the one example application from `all` that `cargo xtask test` checks without `--full`. It is chosen by the
/// hash of the current Git commit, so that successive commits cover every application.
pub(super) fn application<'a>(sh: &Shell, all: &'a [Application]) -> Result<&'a [Application]> {
    let commit = commit::current(sh)?;
    println!("checking 1 of {} example applications; --full checks all", all.len());
    let chosen = all.iter().min_by_key(|application| rank(application.name, &commit));
    Ok(chosen.map(std::slice::from_ref).unwrap_or_default())
}

/// Returns the browser tests that `cargo xtask test` runs without `--full`, given the output of their `--list`.
pub(super) fn browser_tests(sh: &Shell, list: &str) -> Result<Vec<String>> {
    let names: Vec<&str> = list.lines().filter_map(|line| line.strip_suffix(": test")).collect();
    let sample = third_of_each_module(&names, &commit::current(sh)?);
    println!("running {} of {} browser tests; --full runs all", sample.len(), names.len());
    Ok(sample)
}

/// Selects a third of each module's tests, rounded up, so that every part of the page is opened. The `commit` picks them.
fn third_of_each_module(names: &[&str], commit: &str) -> Vec<String> {
    let mut sample = Vec::new();
    for module in names.chunk_by(|a, b| a.rsplit_once("::").unzip().0 == b.rsplit_once("::").unzip().0) {
        let mut tests = module.to_vec();
        tests.sort_by_cached_key(|name| rank(name, commit));
        sample.extend(tests.into_iter().take(module.len().div_ceil(3)).map(str::to_owned));
    }
    sample
}

/// Selects which of the lessons `names` to test. The most recently edited lessons come first, followed by a
/// pseudo-random sample of the rest, seeded by the Git `commit` hash. `edited` lists the paths of recently edited
/// files, newest first.
fn choose(mut names: Vec<String>, edited: &str, commit: &str) -> Vec<String> {
    let age = |name: &String| edited.find(&format!("lessons/{name}/")).unwrap_or(usize::MAX);
    names.sort_by_key(age);
    let mut others = names.split_off(RECENT.min(names.len()));
    others.sort_by_cached_key(|name| rank(name, commit));
    names.extend(others.into_iter().take(OTHERS));
    names
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_module_is_sampled_and_commits_cover_every_test() {
        let names = ["a::one", "a::two", "a::three", "a::four", "b::only"];
        let sample = |commit: u32| third_of_each_module(&names, &commit.to_string());
        assert!((0..20).map(sample).all(|sample| sample.len() == 3 && sample[2] == "b::only"));
        assert_eq!((0..20).flat_map(sample).collect::<BTreeSet<_>>().len(), names.len());
    }

    #[test]
    fn edited_lessons_come_first_and_commits_cover_the_rest() {
        let names: Vec<String> = (0..30).map(|number| format!("l{number}")).collect();
        let sample =
            |commit: u32| choose(names.clone(), "lessons/l29/en.md\nlessons/l17/quiz.toml", &commit.to_string());
        assert_eq!(sample(0)[..2], ["l29", "l17"]);
        assert_eq!(sample(0).len(), RECENT + OTHERS);
        assert_eq!((0..100).flat_map(sample).collect::<BTreeSet<_>>().len(), names.len());
    }
}
