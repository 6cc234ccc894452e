//! Writes the tables in `docs/results`, each with the command, commit and machine that produced it.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

/// The commit and the machine of a run. Take it before the run, because the checkout may change meanwhile.
pub(crate) struct Origin(String);

impl Origin {
    /// Returns the origin of a run that was asked to record its results. Fails if the checkout has uncommitted changes,
    /// because such a run cannot be repeated.
    pub(crate) fn now() -> Result<Self> {
        Self::of(&crate::root())
    }

    /// Returns the origin of a run that is also useful without being recorded, or else prints why it has none.
    pub(crate) fn if_committed() -> Option<Self> {
        Self::now().inspect_err(|error| println!("the results will not be recorded: {error:#}")).ok()
    }

    fn of(checkout: &Path) -> Result<Self> {
        let sh = Shell::new()?;
        sh.change_dir(checkout);
        let commit = cmd!(sh, "git rev-parse --short=8 HEAD").quiet().read()?;
        // The manual affects no result, and an earlier run may just have written to it.
        let changes = cmd!(sh, "git status --porcelain -- . :!docs :!README.md :!CHANGELOG.md").quiet().read()?;
        ensure!(
            changes.is_empty(),
            "a recorded result names its commit, but these changes are not committed. Commit or stash them first.\n{changes}"
        );
        let cpuinfo = std::fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
        let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name")?.split_once(": "));
        let model = model.map_or(std::env::consts::ARCH, |(_, model)| model);
        let cores = std::thread::available_parallelism()?;
        Ok(Self(format!("commit {commit}, on {cores} cores ({model})")))
    }

    /// Replaces the section `title` of `docs/results/PAGE.md` with `body`, the result of `cargo xtask COMMAND`.
    pub(crate) fn record(&self, page: &str, title: &str, command: &str, body: &str) -> Result<()> {
        let path = crate::root().join(format!("docs/results/{page}.md"));
        let text = std::fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))?;
        let section = format!("Written by `cargo xtask {command}` at {}.\n\n{}\n", self.0, body.trim_end());
        std::fs::write(&path, with_section(&text, title, &section))?;
        println!("wrote \"{title}\" in {}", path.display());
        Ok(())
    }
}

/// Returns a Markdown table.
pub(crate) fn table(header: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let line = |cells: Vec<String>| {
        format!("| {} |\n", cells.iter().map(|cell| cell.replace('|', "\\|")).collect::<Vec<_>>().join(" | "))
    };
    let head = line(header.iter().map(ToString::to_string).collect());
    format!("{head}{}|\n{}", "|---".repeat(header.len()), rows.into_iter().map(line).collect::<String>())
}

/// Returns the Markdown `page` with `section` as the text below the heading `title`, which is appended if it is new.
fn with_section(page: &str, title: &str, section: &str) -> String {
    let heading = format!("\n## {title}\n");
    let (before, rest) = page.split_once(&heading).unwrap_or((page, ""));
    let after = rest.find("\n## ").map_or("", |at| &rest[at..]);
    format!("{before}{heading}\n{section}{after}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_checkout_has_no_origin() {
        let checkout = tempfile::tempdir().unwrap();
        let sh = Shell::new().unwrap();
        sh.change_dir(checkout.path());
        sh.write_file("main.rs", "").unwrap();
        let author = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];
        cmd!(sh, "git init --quiet").quiet().run().unwrap();
        cmd!(sh, "git add .").quiet().run().unwrap();
        cmd!(sh, "git {author...} commit --quiet --message first").quiet().run().unwrap();
        let rejection = || Origin::of(checkout.path()).err().map(|error| error.to_string());

        sh.write_file("docs/results/fuzzer.md", "").unwrap();
        assert_eq!(rejection(), None);
        sh.write_file("untracked.rs", "").unwrap();
        assert!(rejection().unwrap().contains("untracked.rs"));
        sh.write_file("main.rs", "changed").unwrap();
        assert!(rejection().unwrap().contains("main.rs"));
    }

    #[test]
    fn a_run_replaces_only_its_own_section() {
        let page = with_section(&with_section("# Page\n", "One", "old\n"), "Two", "kept\n");
        assert_eq!(with_section(&page, "One", "new\n"), "# Page\n\n## One\n\nnew\n\n## Two\n\nkept\n");
        assert_eq!(table(&["A", "B"], [vec!["a|b".into(), "1".into()]]), "| A | B |\n|---|---|\n| a\\|b | 1 |\n");
    }
}
