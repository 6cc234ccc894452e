//! Transaction benchmark: throughput, broker CPU time, and the latency to a `read_committed` consumer.

use std::{path::Path, process::Command};

use anyhow::{Result, ensure};
use serde_json::Value;
use xtask::{
    cluster::{LabCluster, create_topic, wait_port},
    peer::{self, Peer},
};

use crate::{client, usage::cpu_seconds};

const NODES: usize = 3;
const PARTITIONS: usize = 6;
/// The transaction sizes to benchmark, in records per transaction.
const RECORDS: [u32; 3] = [1, 10, 1000];
const SECONDS: u32 = 10;

/// Runs sequential transactions with librdkafka's default transactional producer against Kafka Lab and Apache Kafka.
pub(crate) fn transactions(binary: &Path) -> Result<()> {
    let Some(client) = client::compiled("transactions")? else { return Ok(()) };
    let ours = {
        let cluster = LabCluster::up(binary, NODES)?;
        measure("kafka-lab", binary, &client, &cluster.bootstrap, &cluster.pids()?)?
    };
    let Some(libs) = peer::jars()? else { return Ok(()) };
    let peer = Peer::up(&libs, NODES)?;
    wait_port(&peer.bootstrap)?;
    let theirs = measure("Apache Kafka", binary, &client, &peer.bootstrap, &peer.pids())?;
    for ((records, ours), theirs) in RECORDS.iter().zip(ours).zip(theirs) {
        println!(
            "transactions of {records}: {:.2}x as many a second as Apache Kafka, CPU of each {:.2}x, median time to a reader \
             {:.2}x",
            ours.rate / theirs.rate,
            ours.cpu_ms / theirs.cpu_ms,
            ours.p50_ms / theirs.p50_ms
        );
    }
    Ok(())
}

struct Metrics {
    rate: f64,
    cpu_ms: f64,
    p50_ms: f64,
}

fn measure(who: &str, binary: &Path, client: &Path, bootstrap: &str, pids: &[u32]) -> Result<Vec<Metrics>> {
    create_topic(binary, bootstrap, "bench", PARTITIONS, NODES)?;
    // Warm up the JVM before measuring.
    run(client, bootstrap, RECORDS[0])?;
    let mut all = Vec::new();
    for records in RECORDS {
        let before = cpu_seconds(pids);
        let out = run(client, bootstrap, records)?;
        let number = |name: &str| out[name].as_f64().unwrap_or(f64::NAN);
        let rate = number("transactions") / number("seconds");
        // The client's first second is excluded from the transaction count but included in the CPU time of both
        // clusters.
        let cpu_ms = (cpu_seconds(pids) - before) * 1000.0 / (rate * f64::from(SECONDS + 1));
        let (p50_ms, p99_ms) = (number("p50_us") / 1000.0, number("p99_us") / 1000.0);
        println!(
            "{who}, {NODES} nodes: {rate:.0} transactions of {records} a second, {cpu_ms:.2} ms of broker CPU each, read after \
             {p50_ms:.1} ms (p99 {p99_ms:.1})"
        );
        all.push(Metrics { rate, cpu_ms, p50_ms });
    }
    Ok(all)
}

fn run(client: &Path, bootstrap: &str, records: u32) -> Result<Value> {
    let out = Command::new(client).args([bootstrap, "bench", &records.to_string(), &SECONDS.to_string()]).output()?;
    ensure!(out.status.success(), "the C client failed: {}", String::from_utf8_lossy(&out.stderr));
    Ok(serde_json::from_slice(&out.stdout)?)
}
