//! Writes `docs/results`. A result is a page or a row of `checks.md`, and holds one run with its command, release, commit
//! and machine.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

const METHODS: &str =
    "[Performance](../evidence/performance.md) and [Compatibility](../evidence/compatibility.md) give the methods.";

/// The commit and the machine of a run. Take it before the run, because the checkout may change meanwhile.
pub struct Origin {
    description: String,
}

impl Origin {
    /// Returns the origin of a run that was asked to record its results. Fails if the checkout has uncommitted changes,
    /// because such a run cannot be repeated.
    pub fn now() -> Result<Self> {
        Self::of(&crate::root())
    }

    /// Returns the origin of a run that is also useful without being recorded, or else prints why it has none.
    pub fn if_committed() -> Option<Self> {
        Self::now().inspect_err(|error| println!("the results will not be recorded: {error:#}")).ok()
    }

    fn of(checkout: &Path) -> Result<Self> {
        let sh = Shell::new()?;
        sh.change_dir(checkout);
        let commit = cmd!(sh, "git rev-parse --short=8 HEAD").quiet().read()?;
        // These affect no verdict or timing, and an earlier run may just have written to them.
        let written = [":!docs", ":!README.md", ":!CHANGELOG.md", ":!xtask/mutation-seeds.txt"];
        let changes = cmd!(sh, "git status --porcelain -- . {written...}").quiet().read()?;
        ensure!(
            changes.is_empty(),
            "a recorded result names its commit, but these changes are not committed. Commit or stash them first.\n{changes}"
        );
        let cpuinfo = std::fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
        let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name")?.split_once(": "));
        let model = model.map_or(std::env::consts::ARCH, |(_, model)| model);
        let cores = std::thread::available_parallelism()?;
        let description =
            format!("commit {commit} of version {}, on {cores} cores ({model})", env!("CARGO_PKG_VERSION"));
        Ok(Self { description })
    }

    /// Replaces `docs/results/PAGE.md` with `body`, the result of `cargo xtask COMMAND`. Nothing of an earlier run
    /// stays, because figures from different commits cannot be compared.
    pub fn record(&self, page: &str, title: &str, command: &str, body: &str) -> Result<()> {
        self.write(&crate::root().join(format!("docs/results/{page}.md")), title, command, body)
    }

    /// Replaces the row `check` of `docs/results/checks.md` with `outcome`, the result of `cargo xtask COMMAND`.
    pub fn record_check(&self, check: &str, command: &str, outcome: &str) -> Result<()> {
        self.write_row(&crate::root().join("docs/results/checks.md"), check, command, outcome)
    }

    fn write_row(&self, path: &Path, check: &str, command: &str, outcome: &str) -> Result<()> {
        let page = std::fs::read_to_string(path).with_context(|| format!("reading {}", path.display()))?;
        let start = format!("| {check} |");
        let old = page.lines().find(|line| line.starts_with(&start));
        let old = old.with_context(|| format!("{} has no row for {check}", path.display()))?;
        let new = format!("{start} {outcome} | `{command}` | {} |", self.description);
        std::fs::write(path, page.replace(old, &new)).with_context(|| format!("writing {}", path.display()))?;
        println!("wrote {}", path.display());
        Ok(())
    }

    fn write(&self, path: &Path, title: &str, command: &str, body: &str) -> Result<()> {
        let text = format!(
            "# {title}\n\nWritten by `cargo xtask {command}` at {}.\n{METHODS}\n\n{}\n",
            self.description,
            body.trim_end()
        );
        std::fs::write(path, text).with_context(|| format!("writing {}", path.display()))?;
        println!("wrote {}", path.display());
        Ok(())
    }
}

/// Returns a Markdown table.
pub fn table(header: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let line = |cells: Vec<String>| {
        format!("| {} |\n", cells.iter().map(|cell| cell.replace('|', "\\|")).collect::<Vec<_>>().join(" | "))
    };
    let head = line(header.iter().map(ToString::to_string).collect());
    format!("{head}{}|\n{}", "|---".repeat(header.len()), rows.into_iter().map(line).collect::<String>())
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
    fn a_run_replaces_its_whole_page() {
        let page = tempfile::NamedTempFile::new().unwrap();
        let origin = |commit: &str| Origin { description: format!("commit {commit}") };
        origin("1").write(page.path(), "Old", "swarm --seeds 9", "an earlier table").unwrap();
        origin("2").write(page.path(), "New", "swarm", "table\n").unwrap();

        let expected = format!("# New\n\nWritten by `cargo xtask swarm` at commit 2.\n{METHODS}\n\ntable\n");
        assert_eq!(std::fs::read_to_string(page).unwrap(), expected);
    }

    #[test]
    fn a_check_replaces_only_its_row() {
        let page = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&page, "| Groups | old |\n| Groups and ACLs | old |\n").unwrap();
        let origin = Origin { description: "commit 2".into() };
        origin.write_row(page.path(), "Groups", "compare", "new").unwrap();

        let expected = "| Groups | new | `compare` | commit 2 |\n| Groups and ACLs | old |\n";
        assert_eq!(std::fs::read_to_string(&page).unwrap(), expected);
        assert!(origin.write_row(page.path(), "Quotas", "compare", "new").is_err());
    }

    #[test]
    fn a_table_escapes_its_separator() {
        assert_eq!(table(&["A", "B"], [vec!["a|b".into(), "1".into()]]), "| A | B |\n|---|---|\n| a\\|b | 1 |\n");
    }
}
