//! `cargo xtask NAME`: everything a person or CI does to this project, in Rust.

mod bench;
mod chromium;
mod compare;
mod compat;
mod dist;
mod exactly_once;
mod examples;
mod hammer;
mod interrupt;
mod invariants;
mod lab;
mod librdkafka;
mod page;
mod peer;
mod peers;
mod recording;
mod releases;
mod schemas;
mod snippets;
mod swarm;
mod test;
mod tidy;
mod tools;
mod zoo;

use std::{env, process::ExitCode};

use anyhow::{Result, bail};

const HELP: &str = "\
cargo xtask lab [--check] [--http HOST:PORT]   set up what is missing, build, serve the lab
cargo xtask up [ARGS]                          the same build, then `kafka-lab up ARGS`: a real cluster
cargo xtask page                               build only the page, into target/page, and check its size
cargo xtask dist [--site|--check|--check-install]   write the archive and the site to target/dist; only the site; test the archive; test cargo install
cargo xtask test [STAGE]... [--full]           run every check (or the named stages); --full: all seeds and lessons, not a sample
cargo xtask pictures [--rewrite]               compare screens of the page with their pictures, or replace the pictures
cargo xtask animation                          record the home page into docs/home.png, the README's animation
cargo xtask tools                              only set up
cargo xtask tidy                               only the checks of files and of the architecture
cargo xtask compat   [--record]                check that no released command, flag or Rust path is gone, or add the current ones
cargo xtask schemas [PATH]                     compare the messages with the schemas in Kafka's jars (PATH: their folder)
cargo xtask snippets                           compile the lessons' Java against kafka-clients and Spring Kafka
cargo xtask compare [--seeds N] [--start N]    ask Apache Kafka and the lab the same, and print where the answers differ
cargo xtask hammer [KIND] [--inputs N] [--seed N]   hostile requests, responses, batches, snapshots and files
cargo xtask swarm [--scenario NAME] [--seeds N] [--start N]   the fuzz, built for speed: 100,000 seeds
cargo xtask zoo [BUG]...                       let bugs out, one at a time, and print who catches them
cargo xtask bench [NAME]...                    print throughput, CPU, latency, memory, start-up, simulator speed, many partitions
cargo xtask peers [--kafka] [--only NAME]...   what 13 client libraries can do, and members by six of them in one group
cargo xtask releases                           run the client commands against Apache Kafka 2.8.2, 3.9.1 and 4.3.1
cargo xtask librdkafka [--kafka] [NUMBER]...   librdkafka's own test suite on three nodes, and a table
cargo xtask exactly-once [--kafka] [--only NAME]...   applications in transactions while nodes are killed
";

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("xtask: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> Result<()> {
    let args: Vec<String> = env::args().skip(1).collect();
    let rest = args.get(1..).unwrap_or_default();
    match args.first().map(String::as_str) {
        Some("lab") => lab::lab(rest),
        Some("up") => lab::up(rest),
        Some("page") => page::page(rest),
        Some("dist") => dist::dist(rest),
        Some("test") => test::test(rest),
        Some("pictures") => test::pictures(rest),
        Some("animation") => test::animation(),
        Some("tools") => tools::ensure_all().and_then(|_| tools::ensure_wasm_test_runner()),
        Some("tidy") => tidy::tidy().and_then(|()| invariants::check()),
        Some("compat") => compat::compat(rest),
        Some("schemas") => schemas::run(rest),
        Some("snippets") => snippets::compile().map(drop),
        Some("hammer") => hammer::hammer(rest),
        Some("compare") => compare::compare(rest),
        Some("peers") => peers::peers(rest),
        Some("releases") => releases::releases(),
        Some("librdkafka") => librdkafka::librdkafka(rest),
        Some("exactly-once") => exactly_once::exactly_once(rest),
        Some("swarm") => swarm::swarm(rest),
        Some("zoo") => zoo::zoo(rest),
        Some("bench") => bench::bench(rest),
        None | Some("help" | "--help" | "-h") => {
            print!("{HELP}");
            Ok(())
        }
        Some(other) => bail!("no such command: {other}\n{HELP}"),
    }
}

/// The root of the workspace, wherever cargo was called from.
fn root() -> std::path::PathBuf {
    std::path::Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("xtask lies in the root").to_path_buf()
}
