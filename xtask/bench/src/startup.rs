//! The time from starting a cluster until a consumer group has read its first record.

use std::{path::Path, process::Command, time::Instant};

use anyhow::{Context, Result, ensure};
use xtask::{
    cluster::{LabCluster, create_topic, wait_port},
    peer::{self, Peer},
    tools,
};

use crate::usage::{Metrics, median, print_ratios, rss_mib};

/// Broker settings for Apache Kafka. Kafka Lab shortens the initial rebalance delay by default, so Apache Kafka must
/// too for a fair comparison.
const CONFIG: [(&str, &str); 1] = [("group.initial.rebalance.delay.ms", "100")];
const RUNS: usize = 5;
/// Shell command that produces and consumes one record. `$0` is the bootstrap address.
const ROUND_TRIP: &str =
    "echo coffee | kcat -b $0 -t orders -P && kcat -b $0 -q -c 1 -X auto.offset.reset=earliest -G billing orders";

/// Benchmarks the start-up of a one-broker cluster on Kafka Lab and Apache Kafka. The time runs from launch until a
/// consumer group has read its first record. For Apache Kafka it includes formatting the storage.
pub(crate) fn startup(binary: &Path) -> Result<()> {
    tools::which("kcat").context("this benchmark needs kcat")?;
    let dev = |options: &[&str]| {
        measure(&[&["kafka-lab dev"], options].concat().join(" "), || {
            let began = Instant::now();
            let cluster = LabCluster::dev(binary, &[&["--topic", "orders"], options].concat())?;
            first_record(began, &cluster.bootstrap, &[cluster.process_id()])
        })
    };
    let ours = dev(&[])?;
    for ((what, without), (_, with)) in ours.iter().zip(dev(&["--schema-registry"])?) {
        println!("the Schema Registry adds: {what} {:.3}", with - without);
    }
    let Some(libs) = peer::jars()? else { return Ok(()) };
    let theirs = measure("Apache Kafka", || {
        let began = Instant::now();
        let peer = Peer::up_with(&libs, 1, &CONFIG)?;
        wait_port(&peer.bootstrap)?;
        create_topic(binary, &peer.bootstrap, "orders", 1, 1)?;
        first_record(began, &peer.bootstrap, &peer.pids())
    })?;
    print_ratios("start-up", &ours, &theirs);
    Ok(())
}

/// Produces and consumes one record on a cluster that was launched at `began` and has just become ready. Returns the
/// seconds until it was ready, the seconds until the record was read, and the resident memory of `pids` in MiB.
fn first_record(began: Instant, bootstrap: &str, pids: &[u32]) -> Result<[f64; 3]> {
    let ready = began.elapsed().as_secs_f64();
    let output = Command::new("sh").args(["-c", ROUND_TRIP, bootstrap]).output()?;
    let read = began.elapsed().as_secs_f64();
    ensure!(output.stdout == b"coffee\n", "kcat did not read its record");
    Ok([ready, read, rss_mib(pids)])
}

fn measure(who: &str, run: impl Fn() -> Result<[f64; 3]>) -> Result<Metrics> {
    let runs = (0..RUNS).map(|_| run()).collect::<Result<Vec<_>>>()?;
    let names = ["topic ready, s", "first record read by a group, s", "memory, MiB"];
    let column = |index: usize| median(&runs.iter().map(|run| run[index]).collect::<Vec<_>>());
    let metrics: Metrics = names.into_iter().enumerate().map(|(index, name)| (name, column(index))).collect();
    metrics.iter().for_each(|(what, value)| println!("{who}: {what} {value:.3} (median of {RUNS})"));
    Ok(metrics)
}
