//! `cargo xtask bench`: prints measurements and ratios. No result fails the build.
//!
//! If Java is installed, Apache Kafka is measured in the same run for comparison. `docs/performance.md` has the
//! methods, and `one`, `three` and `security` rewrite their tables in `docs/results/throughput.md`.

mod alternate;
mod browse;
#[cfg(feature = "browser")]
mod browser;
mod cleaner;
mod client;
pub mod cluster;
mod coordinator;
mod groups;
mod metrics;
mod modern_groups;
mod partitions;
mod request;
mod security;
mod simulator;
mod size;
mod startup;
mod throughput;
mod tiered;
mod transactions;
pub mod usage;

use std::path::Path;

use anyhow::{Result, bail, ensure};
use xshell::cmd;

use crate::{
    lab::{self, Build},
    results::Origin,
};

type Bench = fn(&Path) -> Result<()>;

/// All benchmarks by name, in the order in which they run.
const ALL: &[(&str, Bench)] = &[
    ("size", |_| size::size()),
    ("sim", simulator::simulator),
    #[cfg(feature = "browser")]
    ("scenes", browser::scenes::scenes),
    #[cfg(feature = "browser")]
    ("chromium", browser::page::chromium),
    ("startup", startup::startup),
    ("one", |binary| recorded("one", "One node", || throughput::throughput(binary, 1))),
    ("three", |binary| recorded("three", "Three nodes", || throughput::throughput(binary, 3))),
    ("groups", groups::groups),
    ("modern-groups", modern_groups::modern_groups),
    ("transactions", transactions::transactions),
    ("coordinator", coordinator::coordinator),
    ("security", |binary| recorded("security", "Security", || security::security(binary, &security::FULL))),
    ("cleaner", cleaner::cleaner),
    ("tiered", tiered::tiered),
    ("metrics", metrics::metrics),
    ("browse", browse::browse),
    ("partitions", partitions::partitions),
    ("partitions-large", partitions::large),
];

/// Runs the named benchmarks, or all of them. `--binary PATH` uses that kafka-lab binary instead of building one.
/// `security --short` only checks that this benchmark runs.
pub fn bench(args: &[String]) -> Result<()> {
    ensure!(cfg!(target_os = "linux"), "the benchmarks read CPU time and memory from /proc, which only Linux has");
    let (mut names, binary) = match args.iter().position(|name| name == "--binary") {
        Some(at) => ([&args[..at], &args[args.len().min(at + 2)..]].concat(), args.get(at + 1)),
        None => (args.to_vec(), None),
    };
    let is_short = names == ["security", "--short"];
    names.truncate(if is_short { 1 } else { names.len() });
    let unknown = names.iter().find(|name| ALL.iter().all(|(known, _)| known != name));
    // Only a build with the feature `browser` has all benchmarks.
    if !cfg!(feature = "browser") && (names.is_empty() || unknown.is_some()) {
        let (sh, manifest) = (xshell::Shell::new()?, crate::root().join("xtask/Cargo.toml"));
        return Ok(
            cmd!(sh, "cargo run --quiet --manifest-path {manifest} --features browser -- bench {args...}").run()?
        );
    }
    if let Some(unknown) = unknown {
        let known: Vec<&str> = ALL.iter().map(|(name, _)| *name).collect();
        bail!("unknown benchmark {unknown}; choose from {}", known.join(", "));
    }
    // `scenes` is the quick part of `chromium`.
    let is_named =
        |name: &str| names.iter().any(|selected| selected == name || (selected == "chromium" && name == "scenes"));
    let selected = || ALL.iter().filter(|(name, _)| names.is_empty() || is_named(name));
    // Only these benchmarks need the web page.
    let binary = if let Some(binary) = binary {
        binary.into()
    } else if selected().any(|(name, _)| ["size", "scenes", "chromium"].contains(name)) {
        lab::build(Build::Dist)?
    } else {
        lab::build_for_clients(Build::Dist)?
    };
    if is_short {
        return security::security(&binary, &security::SHORT).map(drop);
    }
    selected().try_for_each(|(_, bench)| bench(&binary))
}

/// Runs the benchmark `name`, and writes its table to the section `title` of `docs/results/throughput.md`.
fn recorded(name: &str, title: &str, bench: impl FnOnce() -> Result<String>) -> Result<()> {
    let origin = Origin::if_committed();
    let table = bench()?;
    match origin {
        Some(origin) => origin.record("throughput", title, &format!("bench {name}"), &table)?,
        None => print!("{table}"),
    }
    Ok(())
}
