//! Checks that every release left the files that the compatibility tests open.

use std::path::Path;

use anyhow::{Result, ensure};

use self::Recorder::{Archive, Browser, Lessons, Manual};

/// The releases whose commands are in `xtask/compat`, one per line.
pub(super) const RECORDED: &str = "xtask/compat/releases.txt";

/// The examples of a release's manual. Only those of the latest release are kept.
pub(super) const EXAMPLES: &str = "native/tests/guides/released/{}.md";

/// The files that a release needs, with `{}` for its version, the first release that could write each, and what writes
/// it. A directory is named by one of its files.
pub(super) const FIXTURES: [(&str, &str, Recorder); 15] = [
    ("lessons/tests/kill-the-leader-{}/lesson.toml", "0.1.0", Lessons),
    ("lessons/tests/steps-{}.txt", "0.4.0", Lessons),
    ("lessons/tests/directed-{}.tar.gz", "0.5.0", Lessons),
    ("lessons/tests/new-{}/lesson.toml", "0.6.0", Lessons),
    ("lessons/tests/exported-{}/published.json", "0.7.0", Browser("course")),
    ("web/testdata/{}-storage.json", "0.1.0", Browser("progress")),
    ("web/testdata/{}-file.json", "0.2.0", Browser("progress")),
    ("web/testdata/{}-report-passed.json", "0.4.0", Browser("progress")),
    ("web/testdata/{}-report-failed.json", "0.4.0", Browser("progress")),
    ("web/testdata/{}-links.txt", "0.5.0", Browser("addresses")),
    ("web/testdata/{}-embedded.txt", "0.5.0", Browser("addresses")),
    ("web/testdata/{}-plain-pages.txt", "0.5.0", Browser("addresses")),
    ("web/testdata/{}-search.json", "0.5.0", Browser("search")),
    ("native/tests/kept/{}.tar.gz", "0.1.0", Archive),
    (EXAMPLES, "0.1.0", Manual),
];

const EARLIER_CHANGELOG: &str = "docs/operate/changelog-0.1-to-0.6.md";

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Recorder {
    Lessons,
    /// The test of this name in `native/tests/browser/recording.rs`.
    Browser(&'static str),
    Archive,
    Manual,
}

/// Fails if a release has no fixtures. Every version in the changelog is a release, except the one in development.
pub(super) fn check(root: &Path, in_development: &str) -> Result<()> {
    let changelog =
        std::fs::read_to_string(root.join("CHANGELOG.md"))? + &std::fs::read_to_string(root.join(EARLIER_CHANGELOG))?;
    let recorded = std::fs::read_to_string(root.join(RECORDED))?;
    // The changelog lists the newest version first.
    let mut versions: Vec<&str> = changelog.lines().filter_map(|line| line.strip_prefix("## ")).collect();
    ensure!(versions.first() == Some(&in_development), "CHANGELOG.md must begin with `## {in_development}`");
    versions.reverse();
    let mut missing = Vec::new();
    for (index, version) in versions[..versions.len() - 1].iter().enumerate() {
        let is_latest = recorded.lines().last() == Some(version);
        let needed = FIXTURES.iter().filter(|(_, since, _)| versions[..=index].contains(since));
        let needed = needed.filter(|(path, ..)| *path != EXAMPLES || is_latest);
        let paths = needed.map(|(path, ..)| path.replace("{}", version));
        missing.extend(paths.filter(|path| !root.join(path).is_file()));
        if !recorded.lines().any(|line| line == *version) {
            missing.push(format!("the names of {version}: run `cargo xtask compat --record` on that release"));
        }
    }
    ensure!(missing.is_empty(), "a release has no fixtures (see docs/develop/testing.md):\n  {}", missing.join("\n  "));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_release_without_fixtures_fails() {
        let root = tempfile::tempdir().unwrap();
        let write = |path: &str, text: &str| {
            std::fs::create_dir_all(root.path().join(path).parent().unwrap()).unwrap();
            std::fs::write(root.path().join(path), text).unwrap();
        };
        write("CHANGELOG.md", "## 0.2.0\n### Added\n");
        write(EARLIER_CHANGELOG, "## 0.1.0\n");
        write(RECORDED, "0.1.0\n");
        for (path, ..) in FIXTURES.iter().filter(|(_, since, _)| *since == "0.1.0") {
            write(&path.replace("{}", "0.1.0"), "");
        }
        check(root.path(), "0.2.0").unwrap();
        assert!(check(root.path(), "0.3.0").unwrap_err().to_string().contains("must begin with"));

        write("CHANGELOG.md", "## 0.3.0\n## 0.2.0\n");
        let error = check(root.path(), "0.3.0").unwrap_err().to_string();
        for part in ["kept/0.2.0.tar.gz", "0.2.0-storage.json", "0.2.0-file.json", "leader-0.2.0", "names of 0.2.0"] {
            assert!(error.contains(part), "{error}");
        }
        assert!(!error.contains("0.1.0"), "{error}");

        write(RECORDED, "0.1.0\n0.2.0\n");
        std::fs::remove_file(root.path().join(EXAMPLES.replace("{}", "0.1.0"))).unwrap();
        let error = check(root.path(), "0.3.0").unwrap_err().to_string();
        assert!(error.contains("released/0.2.0.md") && !error.contains("released/0.1.0.md"), "{error}");

        write("CHANGELOG.md", "## 0.7.0\n");
        write(EARLIER_CHANGELOG, "## 0.6.0\n## 0.5.0\n## 0.4.0\n");
        let error = check(root.path(), "0.7.0").unwrap_err().to_string();
        for file in ["{}-links.txt", "{}-embedded.txt", "{}-plain-pages.txt", "{}-search.json", "directed-{}.tar.gz"] {
            let is_demanded = |version| error.contains(&file.replace("{}", version));
            assert_eq!(["0.4.0", "0.5.0", "0.6.0", "0.7.0"].map(is_demanded), [false, true, true, false], "{error}");
        }
        assert!(error.contains("new-0.6.0") && !error.contains("new-0.5.0"), "{error}");
    }
}
