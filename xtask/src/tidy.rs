//! Source file checks that automate recurring review comments.

mod disposal;
mod layers;
mod names;
mod tuples;

use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};

pub(crate) fn tidy() -> Result<()> {
    let mut complaints = Vec::new();
    let files = files(&crate::root())?;
    ensure!(!files.is_empty(), "found no source files");
    let mut tuples = Vec::new();
    for file in files {
        let Ok(text) = std::fs::read_to_string(crate::root().join(&file)) else { continue };
        complaints.extend(check(&file, &text).into_iter().map(|complaint| format!("{}: {complaint}", file.display())));
        tuples.extend(tuples::find(&file, &text));
    }
    complaints.extend(tuples::check(&crate::root(), &tuples)?);
    if complaints.is_empty() { Ok(()) } else { bail!("tidy:\n  {}", complaints.join("\n  ")) }
}

/// Returns the files that git tracks, and the untracked files that it does not ignore. Without git, returns every file
/// outside the directories of generated files.
pub(crate) fn files(root: &Path) -> Result<Vec<PathBuf>> {
    if !root.join(".git").exists() || crate::tools::which("git").is_none() {
        return files_below(root, Path::new(""));
    }
    let out = std::process::Command::new("git")
        .args(["ls-files", "--cached", "--others", "--exclude-standard"])
        .current_dir(root)
        .output()?;
    ensure!(out.status.success(), "git ls-files failed: {}", String::from_utf8_lossy(&out.stderr));
    Ok(String::from_utf8_lossy(&out.stdout).lines().map(PathBuf::from).filter(|f| root.join(f).is_file()).collect())
}

/// Returns the files below `directory`. It and the results are relative to `root`.
fn files_below(root: &Path, directory: &Path) -> Result<Vec<PathBuf>> {
    const GENERATED: [&str; 6] = [".git", ".pytest_cache", ".ruff_cache", "__pycache__", "node_modules", "target"];
    let mut files = Vec::new();
    for entry in std::fs::read_dir(root.join(directory))? {
        let entry = entry?;
        if GENERATED.iter().any(|name| entry.file_name() == *name) {
            continue;
        }
        let path = directory.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            files.extend(files_below(root, &path)?);
        } else if !crate::checkout::is_macos_metadata(&path) {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

/// Returns a file's text without its trailing test module.
pub(crate) fn without_tests(text: &str) -> &str {
    text.split("\n#[cfg(test)]\nmod tests {").next().unwrap_or_default()
}

/// Checks the source `file`, whose content is `text`, against the tidy rules, such as the length limit and banned
/// words. Returns a message for each violation.
fn check(file: &Path, text: &str) -> Vec<String> {
    let mut complaints = Vec::new();
    let name = file.to_string_lossy();
    if name.ends_with(".rs") {
        if !text.starts_with("//!") {
            complaints.push("the file must start with a `//!` comment that states its purpose".into());
        }
        if text.lines().count() > MAX_LINES {
            complaints.push(format!("more than {MAX_LINES} lines: split the file"));
        }
        match without_tests(text).parse::<proc_macro2::TokenStream>() {
            Ok(code) => {
                for rule in [layers::check, names::check, disposal::check] {
                    complaints.extend(rule(&name, code.clone()));
                }
            }
            Err(error) => complaints.push(error.to_string()),
        }
        for (number, line) in text.lines().enumerate() {
            for (banned, instead) in BANNED {
                // This file contains the table of banned words, so it is exempt.
                if line.contains(banned) && !name.ends_with("tidy.rs") {
                    complaints.push(format!("line {}: `{banned}`: {instead}", number + 1));
                }
            }
        }
    }
    if name.ends_with(".md") && text.lines().filter(|line| line.starts_with("# ")).count() != 1 && !in_code_only(text) {
        complaints.push("the document must have exactly one `# Title`".into());
    }
    if !text.is_empty() && !text.ends_with('\n') && TEXT.iter().any(|ending| name.ends_with(ending)) {
        complaints.push("the last line has no line break".into());
    }
    complaints
}

/// Whether the Markdown `text` has exactly one `# ` title. Lines inside code fences are not counted, because there `# `
/// starts a shell comment.
fn in_code_only(text: &str) -> bool {
    let mut fenced = false;
    let mut titles = 0;
    for line in text.lines() {
        if line.starts_with("```") {
            fenced = !fenced;
        } else if !fenced && line.starts_with("# ") {
            titles += 1;
        }
    }
    titles == 1
}

/// Maximum number of lines in a Rust file. The limit for functions is in `clippy.toml`.
const MAX_LINES: usize = 600;

const TEXT: &[&str] = &[".rs", ".md", ".toml", ".css", ".html", ".txt"];

const BANNED: &[(&str, &str)] = &[
    ("FIXME", "fix it or open an issue"),
    ("todo!(", "implement it or return an error that says it is not implemented"),
    ("unimplemented!(", "implement it or return an error that says it is not implemented"),
    ("#[ignore", "fix or delete the test instead of ignoring it"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_rule_finds_its_breach() {
        let rs = |text: &str| check(Path::new("a.rs"), text).len();
        assert_eq!(rs("//! Fine.\n"), 0);
        assert_eq!(rs("fn a() {}\n"), 1);
        assert_eq!(rs("//! No end."), 1);
        assert_eq!(rs("//! x\nfn a() { todo!() }\n"), 1);
        assert_eq!((rs(&"//! x\n".repeat(600)), rs(&"//! x\n".repeat(601))), (0, 1));
        assert_eq!(check(Path::new("a.md"), "# One\n# Two\n").len(), 1);
        assert_eq!(check(Path::new("a.md"), "# One\n```\n# not a title\n```\n").len(), 0);
    }
}
