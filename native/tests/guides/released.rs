//! Runs the examples in the manual of each earlier release, and compares their output with that release's.
//!
//! `released/VERSION.md` has each page's blocks under a heading. A `text` block lists lines that the block before it must
//! print to standard output, in any order and with any spacing. In those, `*` stands for what differs between runs.
//! With `RECORD=VERSION` and that release's binary in `KAFKA_LAB`, the test prints the file with the actual output.

use std::{collections::BTreeMap, env, fs, path::Path, sync::Mutex, thread};

use regex_lite::Regex;

use super::{Block, blocks, has_namespaces, has_tool, run_page};

/// The number of pages that run at a time. They mostly wait for their clusters.
const THREADS: usize = 8;

#[test]
fn the_examples_of_each_release_print_what_they_printed() {
    if !has_namespaces() || !has_tool("kcat") {
        return;
    }
    let _alone = super::ALONE.lock();
    let recorded = env::var("RECORD").ok();

    // A page that several releases share runs once.
    let mut pages = BTreeMap::<Vec<String>, Vec<(String, Vec<Block>)>>::new();
    let versions = include_str!("../../../xtask/compat/releases.txt").lines();
    for version in versions.filter(|version| recorded.as_ref().is_none_or(|it| it == version)) {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/guides/released/{version}.md"));
        for page in fs::read_to_string(file).unwrap().split("\n## ").skip(1) {
            let name = page.lines().next().unwrap();
            let blocks = blocks(&format!("{version}, {name}"), page);
            pages.entry(blocks.iter().map(|it| it.script.clone()).collect()).or_default().push((name.into(), blocks));
        }
    }
    assert!(!pages.is_empty());

    let waiting = Mutex::new(pages.values());
    let work = || {
        let mut failures = Vec::new();
        for copies in std::iter::from_fn(|| waiting.lock().unwrap().next()) {
            let (name, blocks) = &copies[0];
            match run_page(blocks) {
                Ok(printed) if recorded.is_some() => println!("## {name}\n\n{}", transcript(blocks, &printed)),
                Ok(printed) => failures.extend(
                    copies
                        .iter()
                        .flat_map(|(_, blocks)| blocks.iter().zip(&printed))
                        .filter_map(|(block, printed)| difference(block, printed)),
                ),
                Err(failure) => failures.push(failure),
            }
        }
        failures
    };
    let failures =
        thread::scope(|scope| [work; THREADS].map(|it| scope.spawn(it)).map(|it| it.join().unwrap()).concat());
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// In a `line` of `lesson list`, replaces the name of an absorbed lesson with that of the lesson that continues it.
fn with_current_lesson(line: String) -> String {
    match line.strip_prefix("* ").and_then(|rest| rest.strip_suffix(" * min*")) {
        Some(name) => format!("* {} * min*", lab_lessons::merged::lesson(name)),
        None => line,
    }
}

fn difference(block: &Block, printed: &str) -> Option<String> {
    let compact = |line: &str| Vec::from_iter(line.split_whitespace()).join(" ");
    let mut lines = Vec::from_iter(printed.lines().map(compact));
    let mut missing = Vec::new();
    for expected in block.output.lines().map(compact).map(with_current_lesson) {
        let pattern = Regex::new(&format!("^{}$", regex_lite::escape(&expected).replace(r"\*", ".*"))).unwrap();
        match lines.iter().position(|line| pattern.is_match(line)) {
            // A pattern may have matched the line that a later one needs.
            Some(_) if expected.contains('*') => {}
            Some(index) => drop(lines.remove(index)),
            None => missing.push(expected),
        }
    }
    (!missing.is_empty())
        .then(|| format!("{}: these lines are missing\n{}\n--- output\n{printed}", block.location, missing.join("\n")))
}

fn transcript(blocks: &[Block], printed: &[String]) -> String {
    let block = |(block, printed): (&Block, &String)| {
        format!(
            "```sh{}\n{}```\n\n```text\n{}\n```\n",
            if block.is_server { " server" } else { "" },
            block.script,
            printed.trim_end()
        )
    };
    Vec::from_iter(blocks.iter().zip(printed).map(block)).join("\n")
}

#[test]
fn a_changed_or_missing_line_is_a_difference() {
    let block = &blocks("page", "```sh\ntrue\n```\n\n```text\ntea\ntea\ntook * ms\n```\n")[0];
    assert_eq!(difference(block, "took   5 ms\ntea\ntea\n"), None);
    assert!(["took 5 s\ntea\ntea", "took 5 ms\ntea"].iter().all(|printed| difference(block, printed).is_some()));
}
