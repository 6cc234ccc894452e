//! `cargo xtask bench`: prints measurements and ratios. No result fails the build.
//!
//! If Java is installed, Apache Kafka is measured in the same run for comparison. `docs/evidence/performance.md` has
//! the methods, and `one`, `three`, `security` and `features` each replace their page in `docs/results`.

mod alternate;
mod browse;
#[cfg(feature = "browser")]
mod browser;
mod cleaner;
mod client;
pub mod cluster;
mod coordinator;
mod floor;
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

use self::Bench::{Printed, Recorded};
use crate::{
    lab::{self, Build},
    peer,
    results::Origin,
};

/// A benchmark, as a function of the `kafka-lab` binary.
enum Bench {
    Printed(fn(&Path) -> Result<()>),
    /// Returns a table for `docs/results/bench-NAME.md`, which gets this title.
    Recorded(&'static str, fn(&Path) -> Result<String>),
}

/// All benchmarks by name, in the order in which they run.
const ALL: &[(&str, Bench)] = &[
    ("size", Printed(|_| size::size())),
    ("sim", Printed(simulator::simulator)),
    #[cfg(feature = "browser")]
    ("scenes", Printed(browser::scenes::scenes)),
    #[cfg(feature = "browser")]
    ("chromium", Printed(browser::page::chromium)),
    ("startup", Printed(startup::startup)),
    ("one", Recorded("Throughput of one node", |binary| throughput::throughput(binary, 1))),
    ("three", Recorded("Throughput of three nodes", |binary| throughput::throughput(binary, 3))),
    ("features", Recorded("Groups, transactions, compaction and many partitions", features)),
    ("groups", Printed(groups::groups)),
    ("modern-groups", Printed(modern_groups::modern_groups)),
    ("transactions", Printed(transactions::transactions)),
    ("coordinator", Printed(coordinator::coordinator)),
    ("security", Recorded("Throughput with TLS, SASL and ACLs", |binary| security::security(binary, &security::FULL))),
    ("cleaner", Printed(cleaner::cleaner)),
    ("tiered", Printed(tiered::tiered)),
    ("metrics", Printed(metrics::metrics)),
    ("browse", Printed(browse::browse)),
    ("partitions", Printed(partitions::partitions)),
    ("partitions-large", Printed(partitions::large)),
];

/// The benchmarks that `features` runs, and whose output it records on one page.
const FEATURES: [&str; 8] =
    ["sim", "groups", "modern-groups", "transactions", "coordinator", "cleaner", "metrics", "partitions"];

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
    let selected = || ALL.iter().filter(|(name, _)| (names.is_empty() && !FEATURES.contains(name)) || is_named(name));
    // A result must not pass for that of the distributed build. The path means nothing on another machine.
    let options = if binary.is_some() { " --binary PATH" } else { "" };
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
    selected().try_for_each(|(name, bench)| match bench {
        Printed(run) => run(&binary),
        Recorded(title, run) => record(name, options, title, &binary, *run),
    })
}

/// Runs the benchmark `name` on `binary`, and writes its table and the measured versions to its page of results.
fn record(name: &str, options: &str, title: &str, binary: &Path, run: fn(&Path) -> Result<String>) -> Result<()> {
    let origin = Origin::if_committed();
    let sh = xshell::Shell::new()?;
    let version = cmd!(sh, "{binary} --version").quiet().read()?;
    let table =
        format!("The binary is `{version}`, and the reference is Apache Kafka {}.\n\n{}", peer::VERSION, run(binary)?);
    match origin {
        Some(origin) => origin.record(&format!("bench-{name}"), title, &format!("bench {name}{options}"), &table)?,
        None => print!("{table}"),
    }
    Ok(())
}

/// Runs each of [`FEATURES`] in a process of its own, and returns their output as Markdown.
fn features(binary: &Path) -> Result<String> {
    let sh = xshell::Shell::new()?;
    let xtask = std::env::current_exe()?;
    let mut page = String::new();
    for name in FEATURES {
        let output = cmd!(sh, "{xtask} bench {name} --binary {binary}").quiet().read()?;
        println!("{output}");
        page += &format!("## `{name}`\n\n```text\n{output}\n```\n\n");
    }
    Ok(page)
}
