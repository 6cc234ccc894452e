//! `cargo xtask bench`: prints measurements and ratios. No result fails the build.
//!
//! If Java is installed, Apache Kafka is measured in the same run for comparison. `docs/evidence/performance.md` has
//! the methods, and `sim`, `one`, `three`, `workloads`, `waits` and `security` each replace their page in
//! `docs/results`.

mod alternate;
mod browse;
mod browser;
mod client;
mod coordinator;
mod floor;
mod groups;
mod metrics;
mod options;
mod partitions;
mod request;
mod security;
mod simulator;
mod size;
mod startup;
mod throughput;
mod tiered;
mod transactions;
mod usage;
mod waits;
mod workloads;

use std::{path::Path, process::ExitCode};

use anyhow::{Result, bail, ensure};
use xshell::cmd;
use xtask::{
    lab::{self, Build},
    peer,
    results::Origin,
};

use self::{
    Bench::{Printed, Recorded, Rows},
    options::Options,
};

/// A benchmark, as a function of the `kafka-lab` binary.
enum Bench {
    Printed(fn(&Path) -> Result<()>),
    /// Prints and returns a table for `docs/results/bench-NAME.md`, which gets this title.
    Recorded(&'static str, Table),
    /// The rows of `workloads` that match these patterns.
    Rows(&'static str),
}

type Table = fn(&Path, &Options) -> Result<String>;

/// All benchmarks by name, in the order in which they run.
const ALL: &[(&str, Bench)] = &[
    ("size", Printed(|_| size::size())),
    ("sim", Recorded("The simulator's cost for each frame", simulator::simulator)),
    ("scenes", Printed(browser::scenes::scenes)),
    ("chromium", Printed(browser::page::chromium)),
    ("startup", Printed(startup::startup)),
    ("one", Recorded("Throughput of one node", |binary, options| throughput::throughput(binary, options, 1))),
    ("three", Recorded("Throughput of three nodes", |binary, options| throughput::throughput(binary, options, 3))),
    ("workloads", Recorded("CPU time, memory and latency by workload", workloads::workloads)),
    ("waits", Recorded("The time of each command and list", waits::waits)),
    ("groups", Printed(groups::groups)),
    ("modern-groups", Rows("members-*,share-*")),
    ("transactions", Printed(transactions::transactions)),
    ("coordinator", Printed(coordinator::coordinator)),
    ("security", Recorded("Throughput with TLS, SASL and ACLs", security::security)),
    ("cleaner", Rows("compact-*")),
    ("tiered", Printed(tiered::tiered)),
    ("metrics", Printed(metrics::metrics)),
    ("browse", Printed(browse::browse)),
    ("partitions", Printed(partitions::partitions)),
    ("partitions-large", Printed(partitions::large)),
];

fn main() -> ExitCode {
    xtask::main(bench)
}

/// Runs the named benchmarks, or all of them.
fn bench(args: &[String]) -> Result<()> {
    let known = ALL.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
    if args.iter().any(|arg| arg == "--help") {
        println!("{}\n\nBenchmarks: {known}", options::HELP);
        return Ok(());
    }

    ensure!(cfg!(target_os = "linux"), "the benchmarks read CPU time and memory from /proc, which only Linux has");
    let options = Options::parse(args)?;
    let names = &options.names;
    let unknown = names.iter().find(|name| ALL.iter().all(|(known, _)| known != name));
    if let Some(unknown) = unknown {
        bail!("unknown benchmark {unknown}; choose from {known}");
    }
    // `scenes` is the quick part of `chromium`.
    let is_named =
        |name: &str| names.iter().any(|selected| selected == name || (selected == "chromium" && name == "scenes"));
    let selected =
        || ALL.iter().filter(|(name, bench)| (names.is_empty() && !matches!(bench, Rows(_))) || is_named(name));
    // Only these benchmarks need the web page.
    let binary = if let Some(binary) = &options.binary {
        binary.clone()
    } else if selected().any(|(name, _)| ["size", "scenes", "chromium"].contains(name)) {
        lab::build(Build::Dist)?
    } else {
        lab::build_for_clients(Build::Dist)?
    };

    selected().try_for_each(|(name, bench)| match bench {
        Printed(run) => run(&binary),
        Recorded(_, run) if options.is_partial() => run(&binary, &options).map(drop),
        Recorded(title, run) => record(name, &options, title, &binary, *run),
        Rows(patterns) => workloads::workloads(&binary, &options.with_rows(patterns)).map(drop),
    })
}

/// Runs the benchmark `name` on `binary`, and writes its table and the measured versions to its page of results.
fn record(name: &str, options: &Options, title: &str, binary: &Path, run: Table) -> Result<()> {
    let origin = Origin::if_committed();
    let sh = xshell::Shell::new()?;
    let version = |binary: &Path| cmd!(sh, "{binary} --version").quiet().read();
    let mut versions = format!("The binary is `{}`", version(binary)?);
    if name != "sim" {
        versions += &format!(", and the reference is Apache Kafka {}", peer::VERSION);
    }
    if let Some(baseline) = &options.baseline {
        versions += &format!(". The baseline is `{}`", version(baseline)?);
    }

    let body = format!("{versions}.\n\n{}", run(binary, options)?);
    origin.map_or(Ok(()), |origin| origin.record(&format!("bench-{name}"), title, &options.command(name), &body))
}
