//! Finds the crates that the binary and the WASM module may contain. Unlike `cargo tree`, it downloads no crate.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use serde::Deserialize;
use xshell::{Shell, cmd};

const ROOTS: [&str; 2] = ["kafka-lab", "lab-web"];

#[derive(Deserialize)]
struct Lock {
    package: Vec<LockedPackage>,
}

#[derive(Deserialize)]
struct LockedPackage {
    name: String,
    version: String,
    /// Each is a name, with a version after it if several are locked.
    #[serde(default)]
    dependencies: Vec<String>,
}

#[derive(Deserialize)]
struct Workspace {
    packages: Vec<Member>,
}

#[derive(Deserialize)]
struct Member {
    name: String,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
    /// `dev` or `build`, or none for a dependency that is linked.
    kind: Option<String>,
}

/// Returns each third-party crate to which Cargo.lock leads from the binary or the module, as `NAME VERSION`.
pub(super) fn reachable_crates(sh: &Shell) -> Result<BTreeSet<String>> {
    let lock: Lock = toml::from_str(&sh.read_file("Cargo.lock")?)?;
    let metadata = cmd!(sh, "cargo metadata --no-deps --offline --format-version=1").quiet().read()?;
    let workspace: Workspace = serde_json::from_str(&metadata)?;

    let mut crates = BTreeSet::new();
    let mut visited = BTreeSet::new();
    let mut pending = Vec::from(ROOTS);
    while let Some(reference) = pending.pop() {
        let is_new = visited.insert(reference);
        if !is_new {
            continue;
        }

        let package = lock.find(reference)?;
        let dependencies = package.dependencies.iter().map(String::as_str);
        if let Some(member) = workspace.packages.iter().find(|member| member.name == package.name) {
            // Cargo.lock also lists a member's dependencies for tests.
            pending.extend(dependencies.filter(|reference| member.links(reference)));
        } else {
            pending.extend(dependencies);
            crates.insert(format!("{} {}", package.name, package.version));
        }
    }
    Ok(crates)
}

impl Lock {
    fn find(&self, reference: &str) -> Result<&LockedPackage> {
        let mut words = reference.split(' ');
        let name = words.next().unwrap_or_default();
        let version = words.next();

        let mut candidates = self.package.iter().filter(|package| package.name == name);
        let package = candidates.find(|package| version.is_none_or(|version| package.version == version));
        package.with_context(|| format!("Cargo.lock does not contain {reference}"))
    }
}

impl Member {
    fn links(&self, reference: &str) -> bool {
        let name = reference.split(' ').next().unwrap_or_default();
        self.dependencies.iter().any(|dependency| dependency.name == name && dependency.kind.is_none())
    }
}
