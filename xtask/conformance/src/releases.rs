//! `cargo xtask releases`: the client commands against real releases of Apache Kafka.
//!
//! The commands and their expected results are those of `native/tests/suite/client_commands.rs`, which CI runs against a proxy.

use std::{
    net::TcpStream,
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use xtask::{
    cargo::HOST,
    interrupt,
    peer::{self, Peer},
    tools::print_status,
};

const START_WITHIN: Duration = Duration::from_secs(180);
const NEEDS: &str = "this task needs Java and Maven";

pub(crate) fn releases() -> Result<()> {
    interrupt::listen()?;
    test("2.8.2", "KAFKA_ZOOKEEPER", &Peer::up_with_zookeeper(&peer::broker_jars("2.8.2")?.context(NEEDS)?)?)?;
    test("3.9.1", "KAFKA_KRAFT", &Peer::up(&peer::broker_jars("3.9.1")?.context(NEEDS)?, 1)?)?;
    test(peer::VERSION, "KAFKA_KRAFT", &Peer::up(&peer::jars()?.context(NEEDS)?, 1)?)
}

fn test(version: &str, variable: &str, kafka: &Peer) -> Result<()> {
    print_status(&format!("Apache Kafka {version}"));
    let deadline = Instant::now() + START_WITHIN;
    while TcpStream::connect(&kafka.bootstrap).is_err() {
        interrupt::check()?;
        ensure!(Instant::now() < deadline, "Apache Kafka {version} did not start");
        std::thread::sleep(Duration::from_millis(200));
    }
    let status = Command::new("cargo")
        .args(["test", "--quiet"])
        .args(HOST)
        .args(["--test=suite", "client_commands::commands_work_with_other_releases"])
        .env(variable, &kafka.bootstrap)
        .current_dir(xtask::root())
        .status()?;
    ensure!(status.success(), "the client commands failed against Apache Kafka {version}");
    Ok(())
}
