//! Produce and consume throughput, broker CPU, latency and memory, on Kafka Lab and on Apache Kafka.

use std::{path::Path, process::Command, time::Duration};

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::{
    cluster::{LabCluster, create_topic, wait_port},
    usage::{Metrics, cpu_seconds, median, print_ratios, rss_mib},
};
use crate::peer::{self, Peer};

const PARTITIONS: usize = 6;
const RUNS: usize = 5;
const RECORDS: u32 = 3_000_000;

/// Benchmarks throughput, CPU, latency and memory on a cluster of `nodes` nodes, for Kafka Lab and, if available,
/// Apache Kafka. The load is `kafka-lab perf` with 100-byte records and `acks=all`.
pub fn throughput(binary: &Path, nodes: usize) -> Result<()> {
    let libs = peer::jars()?;
    let ours = {
        let cluster = LabCluster::up(binary, nodes)?;
        measure("kafka-lab", binary, libs.as_deref(), &cluster.bootstrap, &cluster.pids()?)?
    };
    let Some(libs) = libs else { return Ok(()) };
    let peer = Peer::up(&libs, nodes)?;
    wait_port(&peer.bootstrap)?;
    let theirs = measure("Apache Kafka", binary, Some(&libs), &peer.bootstrap, &peer.pids())?;
    print_ratios(&format!("{nodes} node(s)"), &ours, &theirs);
    Ok(())
}

fn measure(who: &str, binary: &Path, libs: Option<&Path>, bootstrap: &str, pids: &[u32]) -> Result<Metrics> {
    let perf = |command: &str, topic: &str, records: u32| -> Result<Value> {
        let args = ["perf", command, topic, "--json", "--bootstrap", bootstrap, "--records", &records.to_string()];
        let output = Command::new(binary).args(args).output()?;
        ensure!(output.status.success(), "perf {command}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(serde_json::from_slice(&output.stdout)?)
    };
    // Million records per second in each run, and the median CPU seconds of the nodes per million records.
    let runs = |command: &str| -> Result<(Vec<f64>, f64)> {
        let (mut rates, mut cpu) = (Vec::new(), Vec::new());
        for _ in 0..RUNS {
            let before = cpu_seconds(pids);
            rates.push(perf(command, "load", RECORDS)?["records_per_second"].as_f64().context("no rate")? / 1e6);
            cpu.push((cpu_seconds(pids) - before) / (f64::from(RECORDS) / 1e6));
        }
        println!("  {who}, {command}: {rates:.2?} million records/s");
        Ok((rates, median(&cpu)))
    };
    for topic in ["load", "paced"] {
        create_topic(binary, bootstrap, topic, PARTITIONS, pids.len().min(3))?;
        // Apache Kafka names a new partition's leader before that broker accepts records for it.
        std::thread::sleep(Duration::from_secs(3));
        perf("produce", topic, 1000)?;
    }
    let (produced, produce_cpu) = runs("produce")?;
    let p99 = libs.map(|libs| java_p99_ms(libs, bootstrap)).transpose()?;
    let (consumed, consume_cpu) = runs("consume")?;
    let latency = perf("e2e", "paced", 2000)?["latency_ms"]["p50"].as_f64().context("no latency")?;
    let mut figures = vec![
        ("produce, million records/s", median(&produced)),
        ("produce, slowest run", produced.iter().copied().fold(f64::MAX, f64::min)),
        ("produce, CPU s per million", produce_cpu),
        ("consume, million records/s", median(&consumed)),
        ("consume, CPU s per million", consume_cpu),
        ("end to end, median ms", latency),
        ("memory, MiB", rss_mib(pids)),
    ];
    figures.extend(p99.map(|ms| ("Java p99 at 1,000/s, ms", ms)));
    figures.iter().for_each(|(what, value)| println!("{who}, {} node(s): {what} {value:.3}", pids.len()));
    Ok(figures)
}

/// Runs Kafka's `ProducerPerformance` at 1,000 records a second for 30 seconds, and returns the p99 latency in
/// milliseconds.
fn java_p99_ms(libs: &Path, bootstrap: &str) -> Result<f64> {
    let mut tool = peer::java(libs, "org.apache.kafka.tools.ProducerPerformance");
    tool.args("--topic paced --num-records 30000 --throughput 1000 --record-size 100".split(' '));
    let output = tool.args(["--bootstrap-server", bootstrap]).output()?;
    let printed = String::from_utf8_lossy(&output.stdout);
    let p99 = printed.split(", ").find_map(|part| part.strip_suffix(" ms 99th")?.parse().ok());
    p99.with_context(|| format!("ProducerPerformance: {printed}{}", String::from_utf8_lossy(&output.stderr)))
}
