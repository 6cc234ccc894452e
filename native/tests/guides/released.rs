//! Runs the examples in the manual of each earlier release, and compares their output with that release's.
//!
//! `released/VERSION.md` has each page's blocks under a heading. A `text` block lists lines that the block before it must
//! print to standard output, in any order and with any spacing. In those, `*` stands for what differs between runs.
//! `cargo xtask compat --record` writes the file, with the lines of the manual's own `text` blocks.

use std::{collections::BTreeMap, fs, path::Path, sync::Mutex, thread};

use super::{Block, blocks, compact, has_namespaces, has_tool, missing_lines, run_page};

/// The number of pages that run at a time. They mostly wait for their clusters.
const THREADS: usize = 8;

#[test]
fn the_examples_of_each_release_print_what_they_printed() {
    if !has_namespaces() || !has_tool("kcat") {
        return;
    }
    let _alone = super::ALONE.lock();

    // A page that several releases share runs once.
    let mut pages = BTreeMap::<Vec<String>, Vec<Vec<Block>>>::new();
    for version in include_str!("../../../xtask/compat/releases.txt").lines() {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/guides/released/{version}.md"));
        for page in fs::read_to_string(file).unwrap().split("\n## ").skip(1) {
            let name = page.lines().next().unwrap();
            let blocks = blocks(&format!("{version}, {name}"), page);
            pages.entry(blocks.iter().map(|it| it.script.clone()).collect()).or_default().push(blocks);
        }
    }
    assert!(!pages.is_empty());

    let waiting = Mutex::new(pages.values());
    let work = || {
        let mut failures = Vec::new();
        for copies in std::iter::from_fn(|| waiting.lock().unwrap().next()) {
            match run_page(&copies[0]) {
                Ok(printed) => failures.extend(
                    copies
                        .iter()
                        .flat_map(|blocks| blocks.iter().zip(&printed))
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

/// Updates a `line` that shows the preset rebalance delay, which was 0 up to release 0.7.0.
fn with_current_preset(line: String) -> String {
    line.replace("lab preset: group.initial.rebalance.delay.ms=0 ", "lab preset: group.initial.rebalance.delay.ms=100 ")
}

fn difference(block: &Block, printed: &str) -> Option<String> {
    let expected = Vec::from_iter(block.output.lines().map(compact).map(with_current_lesson).map(with_current_preset));
    let missing = missing_lines(&expected.join("\n"), printed);
    (!missing.is_empty())
        .then(|| format!("{}: these lines are missing\n{}\n--- output\n{printed}", block.location, missing.join("\n")))
}

/// Writes this version's file below `root`, which stands for the repository.
pub(super) fn record(root: &Path, transcripts: impl Iterator<Item = String>) {
    let version = env!("CARGO_PKG_VERSION");
    let text = format!("# The examples of release {version}\n{}", String::from_iter(transcripts));
    fs::write(root.join(format!("native/tests/guides/released/{version}.md")), text).unwrap();
}

/// Returns the section of the page `name`: its blocks, each with those of its lines that it `printed` to standard output.
pub(super) fn transcript(name: &str, blocks: &[Block], printed: &[String]) -> String {
    let mut text = format!("\n## {name}\n");
    for (block, printed) in blocks.iter().zip(printed) {
        text += &format!("\n```sh{}\n{}```\n", if block.is_server { " server" } else { "" }, block.script);

        let mut lines = String::new();
        for line in block.output.lines().map(compact).filter(|line| !line.is_empty() && line != "...") {
            let longer = format!("{lines}{line}\n");
            if missing_lines(&longer, printed).is_empty() {
                lines = longer;
            }
        }
        if !lines.is_empty() {
            text += &format!("\n```text\n{lines}```\n");
        }
    }
    text
}

#[test]
fn a_transcript_keeps_the_patterns_of_standard_output() {
    let page = blocks("page", "```sh\ntrue\n```\n\n```text\ntook  * ms\n...\nwarning\ntea\ntea\n```\n");
    let text = transcript("page", &page, &["tea\nleader 2\ntook 5 ms\n".into()]);
    assert_eq!(text, "\n## page\n\n```sh\ntrue\n```\n\n```text\ntook * ms\ntea\n```\n");
}

#[test]
fn a_changed_or_missing_line_is_a_difference() {
    let block = &blocks("page", "```sh\ntrue\n```\n\n```text\ntea\ntea\ntook * ms\n```\n")[0];
    assert_eq!(difference(block, "took   5 ms\ntea\ntea\n"), None);
    assert!(["took 5 s\ntea\ntea", "took 5 ms\ntea"].iter().all(|printed| difference(block, printed).is_some()));
}
