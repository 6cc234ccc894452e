//! Writes the tables in `docs/results`, each with the command, commit and machine that produced it.

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

/// The commit and the machine of a run. Take it before the run, because the checkout may change meanwhile.
pub(crate) struct Origin(String);

impl Origin {
    pub(crate) fn now() -> Result<Self> {
        let sh = Shell::new()?;
        sh.change_dir(crate::root());
        let commit = cmd!(sh, "git rev-parse --short=8 HEAD").quiet().read()?;
        let changes = cmd!(sh, "git status --porcelain -- . :!docs :!README.md :!CHANGELOG.md").quiet().read()?;
        let changes = if changes.is_empty() { "" } else { " with uncommitted changes" };
        let cpuinfo = std::fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
        let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name")?.split_once(": "));
        let model = model.map_or(std::env::consts::ARCH, |(_, model)| model);
        let cores = std::thread::available_parallelism()?;
        Ok(Self(format!("commit {commit}{changes}, on {cores} cores ({model})")))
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
    fn a_run_replaces_only_its_own_section() {
        let page = with_section(&with_section("# Page\n", "One", "old\n"), "Two", "kept\n");
        assert_eq!(with_section(&page, "One", "new\n"), "# Page\n\n## One\n\nnew\n\n## Two\n\nkept\n");
        assert_eq!(table(&["A", "B"], [vec!["a|b".into(), "1".into()]]), "| A | B |\n|---|---|\n| a\\|b | 1 |\n");
    }
}
