//! Compares the simulator's applications with the Java frameworks that they model.
//!
//! `core/testdata/frameworks` holds the cases, with the output that `cargo xtask frameworks` recorded from the real
//! frameworks.

mod cluster;
mod connect;
mod mirror;
mod streams;

use std::{fs, path::Path};

struct Case<'a> {
    name: &'a str,
    settings: Vec<(&'a str, &'a str)>,
    input: Vec<&'a str>,
}

impl<'a> Case<'a> {
    /// Parses the lines of a case that precede its output.
    fn parse(text: &'a str) -> Self {
        let mut lines = text.lines().filter(|line| !line.starts_with('#'));
        let name = lines.next().and_then(|line| line.strip_prefix("case ")).expect("a case starts with its name");
        let (settings, input): (Vec<&str>, _) = lines.partition(|line| line.starts_with("set "));
        let setting = |line: &'a str| line["set ".len()..].split_once('=').expect("a setting is KEY=VALUE");
        Self { name, settings: settings.into_iter().map(setting).collect(), input }
    }

    fn setting(&self, key: &str) -> Option<&'a str> {
        self.settings.iter().find(|(name, _)| *name == key).map(|(_, value)| *value)
    }
}

/// Runs every case of the file `NAME.txt` with `simulate`, and fails with those whose output is not the recorded one.
fn compare(name: &str, simulate: impl Fn(&Case<'_>) -> Vec<String>) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("testdata/frameworks/{name}.txt"));
    let text = fs::read_to_string(&file).unwrap();
    let blocks = text.split("\n\n").filter(|block| !block.lines().all(|line| line.starts_with('#')));
    let (mut cases, mut differences) = (0, Vec::new());
    for block in blocks {
        let (head, output) = block.split_once("\n----").unwrap_or_else(|| panic!("no output is recorded for\n{block}"));
        let (case, recorded) = (Case::parse(head), output.trim().lines().collect::<Vec<_>>());
        let simulated = simulate(&case);
        if simulated != recorded {
            differences.push(format!("{}\n  simulator: {simulated:?}\n  framework: {recorded:?}", case.name));
        }
        cases += 1;
    }
    assert!(cases > 0, "{} has no cases", file.display());
    assert!(differences.is_empty(), "{} of {cases} cases differ:\n{}", differences.len(), differences.join("\n"));
}
