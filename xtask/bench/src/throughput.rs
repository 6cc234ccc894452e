//! Produce and consume throughput, broker CPU, latency and memory, on Kafka Lab and on a warm Apache Kafka.

use std::{path::Path, time::Duration};

use anyhow::{Context, Result};
use xtask::{
    cluster::{LabCluster, create_topic, wait_port},
    peer::Peer,
};

use crate::{
    alternate::{self, Client, DELETE_IMMEDIATELY, RUNS, System},
    floor,
    options::Options,
    usage::rss_mib,
};

const RECORDS: u64 = 3_000_000;

/// Benchmarks a cluster of `nodes` nodes, for Kafka Lab and, if available, Apache Kafka. The load is `kafka-lab perf`
/// with 100-byte records and `acks=all`. Returns the table of results.
pub(super) fn throughput(binary: &Path, options: &Options, nodes: usize) -> Result<String> {
    let lab = LabCluster::up(binary, nodes)?;
    let baseline = options.baseline.as_ref().map(|binary| LabCluster::up(binary, nodes)).transpose()?;
    let kafka = options.kafka_jars()?.map(|libs| Peer::up_with(&libs, nodes, &[DELETE_IMMEDIATELY])).transpose()?;
    let mut systems = vec![System { name: "Kafka Lab", bootstrap: lab.bootstrap.clone(), pids: lab.pids()? }];
    if let Some(baseline) = &baseline {
        systems.push(System { name: "Baseline", bootstrap: baseline.bootstrap.clone(), pids: baseline.pids()? });
    }
    if let Some(kafka) = &kafka {
        wait_port(&kafka.bootstrap)?;
        systems.push(System { name: "Apache Kafka", bootstrap: kafka.bootstrap.clone(), pids: kafka.pids() });
    }
    for system in &systems {
        create_topic(binary, &system.bootstrap, "paced", 6, nodes)?;
    }
    // Apache Kafka names a new partition's leader before that broker accepts records for it.
    std::thread::sleep(Duration::from_secs(3));
    let client = |system: &System| Client { binary, options: vec!["--bootstrap".into(), system.bootstrap.clone()] };
    let mut rows = alternate::compare(&systems, |system| {
        alternate::produce_and_consume(system, &client(system), &client(system), RECORDS)
    })?;
    rows.extend(alternate::in_turns(&systems, RUNS, |system| {
        let latency = client(system).perf("e2e paced --records 2000")?["latency_ms"]["p50"].as_f64();
        Ok(vec![
            ("From send to receive, one record at a time, median in ms", latency.context("no latency")?),
            ("Memory after the load, MiB", rss_mib(&system.pids)),
        ])
    })?);
    // A binary of an earlier release lacks the flag.
    let help = Client { binary, options: Vec::new() }.run("perf produce --help")?;
    if String::from_utf8_lossy(&help).contains("--pre-encoded") {
        let run = |system: &System| alternate::produce_pre_encoded(system, &client(system), RECORDS);
        for mut row in alternate::compare(&systems, run)? {
            row[0] = format!("Pre-encoded: {}", row[0]);
            rows.push(row);
        }
    }
    rows.extend(alternate::in_turns(&systems, RUNS, |_| {
        // Each node receives and writes every record.
        let cpu = floor::cpu_seconds_per_million(RECORDS)? * nodes as f64;
        Ok(vec![("Floor: from a socket to a file, CPU seconds per million records", cpu)])
    })?);
    Ok(alternate::print_table(&systems, rows))
}
