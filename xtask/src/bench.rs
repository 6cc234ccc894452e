//! `cargo xtask bench`: prints measurements and ratios. No result fails the build.
//!
//! If Java is installed, Apache Kafka is measured in the same run for comparison. `docs/performance.md` has the
//! results.

mod cleaner;
mod client;
pub mod cluster;
mod coordinator;
mod groups;
mod page;
mod partitions;
mod request;
mod scenes;
mod simulator;
mod size;
mod startup;
mod throughput;
mod transactions;
pub mod usage;

use std::path::Path;

use anyhow::{Result, bail, ensure};

use crate::lab::{self, Build};

type Bench = fn(&Path) -> Result<()>;

/// All benchmarks by name, in the order in which they run.
const ALL: [(&str, Bench); 13] = [
    ("size", |_| size::size()),
    ("sim", simulator::simulator),
    ("scenes", scenes::scenes),
    ("chromium", page::chromium),
    ("startup", startup::startup),
    ("one", |binary| throughput::throughput(binary, 1)),
    ("three", |binary| throughput::throughput(binary, 3)),
    ("groups", groups::groups),
    ("transactions", transactions::transactions),
    ("coordinator", coordinator::coordinator),
    ("cleaner", cleaner::cleaner),
    ("partitions", partitions::partitions),
    ("partitions-large", partitions::large),
];

/// Runs the named benchmarks, or all of them. `--binary PATH` uses that kafka-lab binary instead of building one.
pub fn bench(names: &[String]) -> Result<()> {
    ensure!(cfg!(target_os = "linux"), "the benchmarks read CPU time and memory from /proc, which only Linux has");
    let (names, binary) = match names.iter().position(|name| name == "--binary") {
        Some(at) => (&[&names[..at], &names[names.len().min(at + 2)..]].concat(), names.get(at + 1)),
        None => (&names.to_vec(), None),
    };
    if let Some(unknown) = names.iter().find(|name| ALL.iter().all(|(known, _)| known != name)) {
        bail!("unknown benchmark {unknown}; choose from {}", ALL.map(|(name, _)| name).join(", "));
    }
    // `scenes` is the quick part of `chromium`.
    let is_named = |name: &str| names.iter().any(|wanted| wanted == name || (wanted == "chromium" && name == "scenes"));
    let wanted = || ALL.iter().filter(|(name, _)| names.is_empty() || is_named(name));
    // Only these benchmarks need the web page.
    let binary = if let Some(binary) = binary {
        binary.into()
    } else if wanted().any(|(name, _)| ["size", "scenes", "chromium"].contains(name)) {
        lab::build(Build::Dist)?
    } else {
        lab::build_for_clients(Build::Dist)?
    };
    wanted().try_for_each(|(_, bench)| bench(&binary))
}
