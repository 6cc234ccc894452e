//! `cargo xtask notices`: gathers the licences of the crates in the binary and the WASM module, with cargo-about.

mod lock;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use serde::Deserialize;
use xshell::{Shell, cmd};

use crate::tools::{self, print_status};

/// The name of the notices in the page and in every package.
pub(crate) const FILE: &str = "LICENSES.txt";

const CRATES: &str = "web/module/LICENSES.txt";
const JAVASCRIPT: &str = "static/challenge/LICENSES.txt";
/// The crates that need no notice, although Cargo.lock leads to them: those for build scripts and other platforms.
const NOT_SHIPPED: &str = "xtask/notices/not-shipped.txt";

/// The licences in [`JAVASCRIPT`], which has no SPDX identifiers.
const JAVASCRIPT_LICENSES: [&str; 2] = ["BSD-3-Clause", "MIT"];

const TOOL_VERSION: &str = "0.9.3";

const INTRODUCTION: &str = "\
The program kafka-lab and the WASM module lab-web are built from the following Rust crates, and from the C code that
some of them bundle. Each crate is unmodified, and its source is in Rust's public package registry under the name and
version given here. `cargo xtask notices` generates this list.

Both also contain Rust's standard library (Apache-2.0 or MIT). A static Linux program contains the C library musl
(MIT, by Rich Felker and its other contributors).
";

/// The start of the line that names a licence, and of each line that names a crate under it.
const LICENSE_PREFIX: &str = "======== Licence: ";
const CRATE_PREFIX: &str = "Crate: ";

/// The part of cargo-about's output that the notices need.
#[derive(Deserialize)]
struct Report {
    licenses: Vec<License>,
}

#[derive(Deserialize)]
struct License {
    /// The SPDX identifier.
    id: String,
    text: String,
    used_by: Vec<Usage>,
}

#[derive(Deserialize)]
struct Usage {
    #[serde(rename = "crate")]
    package: Package,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    version: String,
}

pub(crate) fn notices() -> Result<()> {
    let sh = tools::shell()?;
    let installed = cmd!(sh, "cargo-about --version").quiet().ignore_stderr().read().unwrap_or_default();
    if !installed.ends_with(TOOL_VERSION) {
        print_status("installing cargo-about");
        tools::cargo_install(&sh, &["cargo-about", "--version", TOOL_VERSION, "--features", "cli"])?;
    }

    // Offline, cargo-about reads only the crates' own files, so the result depends only on Cargo.lock.
    cmd!(sh, "cargo fetch --locked").quiet().run()?;
    print_status("scanning the crates, which takes a few minutes");
    let mut licenses = Vec::new();
    for manifest in ["native/Cargo.toml", "web/Cargo.toml"] {
        let generate = cmd!(sh, "cargo-about generate --frozen --fail --format json --manifest-path {manifest}");
        let report = generate.args(["--config", "xtask/notices/about.toml"]).quiet().read()?;
        licenses.extend(serde_json::from_str::<Report>(&report)?.licenses);
    }
    let text = render(&licenses);
    sh.write_file(CRATES, &text)?;

    let mut others = lock::reachable_crates(&sh)?;
    let shipped = crates(&text);
    others.retain(|name| !shipped.contains(name.as_str()));
    let others = String::from_iter(others.iter().map(|name| format!("{name}\n")));
    sh.write_file(NOT_SHIPPED, format!("# Written by `cargo xtask notices`. No package has these crates.\n{others}"))?;

    print_status(&format!("wrote the notices of {} crates to {CRATES}", shipped.len()));
    Ok(())
}

/// Returns the content of [`FILE`]. The binary embeds the page, so it needs the notices of the page's scripts too.
pub(crate) fn text(sh: &Shell) -> Result<String> {
    Ok(format!("{}\n{}", sh.read_file(JAVASCRIPT)?, sh.read_file(CRATES)?))
}

/// Returns the SPDX expression of a package that has these `notices`.
pub(crate) fn license_expression(notices: &str) -> String {
    let headings = notices.lines().filter_map(|line| line.strip_prefix(LICENSE_PREFIX)?.split(' ').next());
    let ids = BTreeSet::from_iter(headings.chain(JAVASCRIPT_LICENSES).chain([env!("CARGO_PKG_LICENSE")]));
    Vec::from_iter(ids).join(" AND ")
}

/// Returns each distinct licence text once, below the crates that it covers.
fn render(licenses: &[License]) -> String {
    let mut sections = BTreeMap::new();
    for license in licenses {
        // Many copies of the Apache licence differ only in their spacing.
        let words = Vec::from_iter(license.text.split_whitespace());
        let (_, packages) = sections.entry((&license.id, words)).or_insert((&license.text, BTreeSet::new()));
        packages.extend(license.used_by.iter().map(|usage| (&usage.package.name, &usage.package.version)));
    }

    let mut notices = INTRODUCTION.to_owned();
    for ((id, _), (text, packages)) in sections {
        notices += &format!("\n{LICENSE_PREFIX}{id} ========\n\n");
        for (name, version) in packages {
            notices += &format!("{CRATE_PREFIX}{name} {version}\n");
        }

        let lines = Vec::from_iter(text.lines().map(str::trim_end));
        notices += &format!("\n{}\n", lines.join("\n").trim_matches('\n'));
    }
    notices
}

/// Returns the crates in `notices`, each as `NAME VERSION`.
fn crates(notices: &str) -> BTreeSet<&str> {
    notices.lines().filter_map(|line| line.strip_prefix(CRATE_PREFIX)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shipped_crate_has_a_notice() {
        let sh = tools::shell().unwrap();
        let notices = text(&sh).unwrap();
        let not_shipped = sh.read_file(NOT_SHIPPED).unwrap();
        let mut known = crates(&notices);
        known.extend(not_shipped.lines());

        let mut missing = lock::reachable_crates(&sh).unwrap();
        assert!(missing.iter().any(|name| name.starts_with("ring ")), "the walk misses indirect dependencies");
        missing.retain(|name| !known.contains(name.as_str()));
        assert!(missing.is_empty(), "{CRATES} lacks {missing:?}. Run `cargo xtask notices`.");
    }

    /// cargo-about only warns if a clarification no longer matches its crate.
    #[test]
    fn the_bundled_c_libraries_have_notices() {
        let notices = text(&tools::shell().unwrap()).unwrap();

        for text in ["LZ4 Library", "For Zstandard software", "Daan Leijen", "Brian Smith"] {
            assert!(notices.contains(text), "{CRATES} lacks {text:?}. Check xtask/notices/about.toml.");
        }
    }
}
