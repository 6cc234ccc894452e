//! Checks that did not run, because something is missing or because only `--full` runs them. The summary names each
//! one, and CI rejects those whose tool could have been installed.

use std::{fmt, fs::OpenOptions, io::Write, path::Path};

use anyhow::{Context, Result, ensure};

use crate::tools::Tools;

/// The environment variable that holds the path of the file to which tests append the checks that they skip (see
/// `native/tests/support/skip.rs`).
pub(super) const FILE_VARIABLE: &str = "LAB_SKIPPED";

/// The check that a stage reports as skipped if it did nothing. The summary then does not count the stage as passed.
pub(super) const WHOLE_STAGE: &str = "the whole stage";

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Skip {
    check: String,
    needs: String,
    /// Whether the skipped check lacked a tool that can be installed. If false, it lacked something that cannot be
    /// installed, such as root privileges.
    is_tool: bool,
}

impl Skip {
    pub(super) fn missing_tool(check: &str, tool: &str) -> Self {
        Self { check: check.into(), needs: tool.into(), is_tool: true }
    }

    /// Returns the skip of a check that `needs` something that xtask cannot install.
    pub(super) fn unavailable(check: &str, needs: &str) -> Self {
        Self { check: check.into(), needs: needs.into(), is_tool: false }
    }

    pub(super) fn left_to_full(check: &str) -> Self {
        Self::unavailable(check, "--full")
    }

    pub(super) fn is_whole_stage(&self) -> bool {
        self.check == WHOLE_STAGE
    }
}

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "skipped {}: needs {}", self.check, self.needs)
    }
}

/// Reads the skipped checks that tests have reported in `file`. Each line has three tab-separated fields: the test's
/// name, what it needs, and whether that is a `tool` or a feature of the `environment`.
pub(super) fn read(file: &Path) -> Result<Vec<Skip>> {
    let parse = |line: &str| {
        let [check, needs, kind] = line.split('\t').collect::<Vec<_>>()[..] else { return None };
        Some(Skip { check: check.into(), needs: needs.into(), is_tool: kind == "tool" })
    };
    let text = std::fs::read_to_string(file)?;
    text.lines().map(|line| parse(line).with_context(|| format!("cannot parse the skip report {line:?}"))).collect()
}

/// Appends `skips` to `file`, in the format of [`read`].
pub(super) fn append(file: &Path, skips: &[Skip]) -> Result<()> {
    let mut file = OpenOptions::new().append(true).open(file)?;
    for skip in skips {
        let [check, needs] = [&skip.check, &skip.needs].map(|text| text.replace(['\t', '\n'], " "));
        writeln!(file, "{check}\t{needs}\t{}", if skip.is_tool { "tool" } else { "environment" })?;
    }
    Ok(())
}

/// Fails if a check was skipped for lack of an installable tool, unless `tools` shows that installing it failed on this
/// machine.
pub(super) fn ensure_unavoidable(skips: &[Skip], tools: &Tools) -> Result<()> {
    let avoidable = skips.iter().filter(|skip| skip.is_tool && !tools.is_unavailable(&skip.needs));
    let avoidable: Vec<String> = avoidable.map(Skip::to_string).collect();
    ensure!(
        avoidable.is_empty(),
        "CI may not skip a check whose tool can be installed; see xtask/src/tools.rs:\n  {}",
        avoidable.join("\n  ")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_tool_that_could_be_installed_fails_ci() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "full_disk\troot\tenvironment\n").unwrap();
        append(file.path(), &[Skip::missing_tool("lists", "kcat"), Skip::unavailable("a\tb", "c\nd")]).unwrap();
        let skips = read(file.path()).unwrap();
        assert!(ensure_unavoidable(&skips, &Tools { unavailable: vec!["kcat"] }).is_ok());
        let error = ensure_unavoidable(&skips, &Tools { unavailable: Vec::new() }).unwrap_err().to_string();
        assert!(error.ends_with(":\n  skipped lists: needs kcat"), "{error}");
    }
}
