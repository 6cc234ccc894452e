//! Runs the examples in the manual of the latest release, and compares their output with that release's.
//!
//! `released/VERSION.md` has each page's blocks under a heading. A `text` block lists lines that the block before it must
//! print to standard output, in any order and with any spacing. In those, `*` stands for what differs between runs.
//! `cargo xtask compat --record` writes the file, with the lines of the manual's own `text` blocks.

use std::{fs, path::Path, thread};

use super::{Block, blocks, compact, has_namespaces, has_tool, missing_lines, run_page};

#[test]
fn the_examples_of_the_latest_release_print_what_they_printed() {
    if !has_namespaces() || !has_tool("kcat") {
        return;
    }
    let _alone = super::ALONE.lock();

    let version = include_str!("../../../xtask/compat/releases.txt").lines().last().unwrap();
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/guides/released/{version}.md"));
    let text = fs::read_to_string(file).unwrap();
    let pages = Vec::from_iter(text.split("\n## ").skip(1));
    assert!(!pages.is_empty());

    let failures_of = |page: &str| {
        let blocks = blocks(&format!("{version}, {}", page.lines().next().unwrap()), page);
        match run_page(&blocks) {
            Ok(printed) => {
                blocks.iter().zip(&printed).filter_map(|(block, printed)| difference(block, printed)).collect()
            }
            Err(failure) => vec![failure],
        }
    };
    let failures = thread::scope(|scope| {
        let running = Vec::from_iter(pages.into_iter().map(|page| scope.spawn(move || failures_of(page))));
        Vec::from_iter(running.into_iter().flat_map(|page| page.join().unwrap()))
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn difference(block: &Block, printed: &str) -> Option<String> {
    let missing = missing_lines(&block.output, printed);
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
