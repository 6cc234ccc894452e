//! The packages from which the module is built, and the parts of Cargo's files that concern them. `cargo metadata`
//! would download every dependency, which a page with the committed module does not need.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::{Value, json};

/// The directories of the page, and of the program that generates its bindings.
const PROGRAMS: [&str; 2] = ["web", "xtask/bindings"];

/// The keys of a manifest that do not affect what the package compiles to.
const UNUSED_KEYS: [&str; 5] = ["bench", "dev-dependencies", "example", "lints", "test"];

pub(super) struct Packages {
    /// The directories of the workspace's packages that [`PROGRAMS`] need.
    pub directories: Vec<String>,
    /// Their manifests, the profiles, and the locked versions of their dependencies, in a canonical form.
    pub settings: String,
}

/// A package of the workspace.
struct Member {
    manifest: Value,
    /// The package names of its dependencies, without those of its tests.
    dependencies: BTreeSet<String>,
}

#[derive(Deserialize)]
struct Lock {
    package: Vec<LockedPackage>,
}

#[derive(Deserialize)]
struct LockedPackage {
    name: String,
    version: String,
    /// Absent for a package of the workspace.
    source: Option<String>,
    /// Each is a name, followed by a version if several are locked.
    #[serde(default)]
    dependencies: Vec<String>,
}

impl Packages {
    pub(super) fn read(root: &Path) -> Result<Self> {
        let workspace: Value = read(&root.join("Cargo.toml"))?;
        let shared = &workspace["workspace"]["dependencies"];

        let mut directories = Vec::from(PROGRAMS.map(String::from));
        let mut members = BTreeMap::new();
        let mut inherited = BTreeMap::new();
        while let Some(directory) = directories.get(members.len()).cloned() {
            let mut manifest: Value = read(&root.join(&directory).join("Cargo.toml"))?;
            manifest.as_object_mut().context("TOML is a table")?.retain(|key, _| !UNUSED_KEYS.contains(&key.as_str()));

            let mut dependencies = BTreeSet::new();
            for (name, mut entry) in dependency_entries(&manifest) {
                if entry["workspace"] == true {
                    entry = &shared[name];
                    inherited.insert(name.clone(), entry.clone());
                    let path = entry["path"].as_str().filter(|path| directories.iter().all(|known| known != path));
                    directories.extend(path.map(String::from));
                }
                dependencies.insert(entry["package"].as_str().unwrap_or(name).to_owned());
            }

            let name = manifest["package"]["name"].as_str().with_context(|| format!("{directory} has no name"))?;
            members.insert(name.to_owned(), Member { manifest: manifest.clone(), dependencies });
        }

        let profiles = workspace["profile"].as_object().into_iter().flatten();
        let profiles = BTreeMap::from_iter(profiles.filter(|(name, _)| *name == "release" || name.starts_with("wasm")));
        let mut settings = json!({
            "package": workspace["workspace"]["package"],
            "resolver": workspace["workspace"]["resolver"],
            "profiles": profiles,
            "inherited": inherited,
            "manifests": Vec::from_iter(members.values().map(|member| &member.manifest)),
            "versions": locked_versions(&read(&root.join("Cargo.lock"))?, &members),
        });
        // Another package of a build may make serde_json keep the order of insertion.
        settings.sort_all_objects();
        Ok(Self { directories, settings: settings.to_string() })
    }
}

fn read<T: serde::de::DeserializeOwned>(path: &Path) -> Result<T> {
    toml::from_str(&crate::page::read(path)?).with_context(|| format!("cannot parse {}", path.display()))
}

/// Returns the names and entries of the dependencies of a package's code and build script, for any target.
fn dependency_entries(manifest: &Value) -> impl Iterator<Item = (&String, &Value)> {
    let targets = manifest["target"].as_object().into_iter().flat_map(|targets| targets.values());
    let tables = targets.chain([manifest]).flat_map(|it| [&it["dependencies"], &it["build-dependencies"]]);
    tables.filter_map(Value::as_object).flatten()
}

/// Returns the name, version and source of each package that `members` depend on, directly or not.
fn locked_versions(lock: &Lock, members: &BTreeMap<String, Member>) -> BTreeSet<String> {
    let mut versions = BTreeSet::new();
    let mut pending = Vec::from_iter(lock.package.iter().filter(|package| members.contains_key(&package.name)));
    while let Some(LockedPackage { name, version, source, dependencies }) = pending.pop() {
        let is_new = versions.insert(format!("{name} {version} {}", source.as_deref().unwrap_or_default()));
        if !is_new {
            continue;
        }

        for dependency in dependencies {
            let mut words = dependency.split(' ');
            let dependency = words.next().unwrap_or_default();
            let version = words.next();
            // For a package of the workspace, the lock file also lists the dependencies of its tests.
            if members.get(name).is_none_or(|member| member.dependencies.contains(dependency)) {
                let named = lock.package.iter().filter(|package| package.name == dependency);
                pending.extend(named.filter(|package| version.is_none_or(|version| version == package.version)));
            }
        }
    }
    versions
}
