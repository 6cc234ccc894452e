//! The cost of tiered storage for producers. The remote tier is a directory on the broker's own disk, which is the
//! worst case: every byte is written there twice.

use std::{
    fs,
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, Result};
use xtask::{
    cluster::{Cluster, LabCluster, free_range},
    lab,
};

use crate::{
    alternate::{self, Client, DELETE_IMMEDIATELY, RUNS, System},
    usage::{Metrics, cpu_seconds},
};

const RECORDS: u64 = 4_000_000;
/// Small segments and short intervals, so that copies and deletions overlap with most of a run.
const TOPIC: &str = "topics create load --partitions 2 --replication-factor 1 --config segment.bytes=16777216";
const BROKER: [(&str, &str); 3] =
    [("remote.log.manager.task.interval.ms", "100"), ("log.retention.check.interval.ms", "1000"), DELETE_IMMEDIATELY];
const RETENTION: &str = "retention.bytes=67108864";
const PATIENCE: Duration = Duration::from_secs(120);

pub(crate) fn tiered(binary: &Path) -> Result<()> {
    let off = LabCluster::up_with(binary, 1, &BROKER)?;
    let on = LabCluster::up_at(binary, 1, free_range()?, &["--tiered"], &BROKER)?;
    let system =
        |name, cluster: &LabCluster| anyhow::Ok(System { name, bootstrap: cluster.bootstrap(), pids: cluster.pids()? });
    let systems = [system("Tiering off", &off)?, system("Tiering on", &on)?];
    let run = |system: &System| produce(binary, system, (system.bootstrap == on.bootstrap).then(|| on.dir()));
    // One run warms each system up.
    alternate::in_turns(&systems, 1, run)?;
    alternate::print_table(&systems, alternate::in_turns(&systems, RUNS, run)?);
    Ok(())
}

/// Produces to a new topic, and deletes it. `tiered` is the directory of a cluster with tiered storage.
fn produce(binary: &Path, system: &System, tiered: Option<&Path>) -> Result<Metrics> {
    let client = Client { binary, options: vec!["--bootstrap".into(), system.bootstrap.clone()] };
    let retention = if tiered.is_some() { "remote.storage.enable=true --config local." } else { "" };
    let create = format!("{TOPIC} --config {retention}{RETENTION}");
    // The deletion of the previous run's topic may not have finished.
    lab::poll(PATIENCE, || client.run(&create).ok()).map_or_else(|| client.run(&create), Ok)?;
    client.perf("produce load --records 2000")?;
    let cpu_before = cpu_seconds(&system.pids);
    let rate = client.perf(&format!("produce load --records {RECORDS}"))?["records_per_second"].as_f64();
    let ended = Instant::now();
    if let Some(dir) = tiered {
        lab::poll(PATIENCE, || is_copied(dir).then_some(())).context("the closed segments were not copied")?;
    }
    let (backlog, cpu) = (ended.elapsed(), cpu_seconds(&system.pids) - cpu_before);
    client.run("topics delete load")?;
    // The other system's turn must not overlap with the deletion.
    std::thread::sleep(Duration::from_millis(500));
    Ok(vec![
        ("Produce, million records per second", rate.context("no rate")? / 1e6),
        ("Produce and copy, CPU seconds per million records", cpu / (RECORDS as f64 / 1e6)),
        ("Seconds until the last closed segment is copied", backlog.as_secs_f64()),
    ])
}

/// Whether the newest closed segment of each partition is in the store of the cluster in `dir`.
fn is_copied(dir: &Path) -> bool {
    let store = dir.join("remote-storage/kafka-tiered-storage");
    ["load-0", "load-1"].into_iter().all(|partition| {
        let local = names(&dir.join("node-1/data").join(partition));
        let Some(closed) = local.iter().filter_map(|name| name.strip_suffix(".log")).nth_back(1) else { return false };
        let copies = names(&store).into_iter().filter(|name| name.starts_with(partition));
        copies.flat_map(|name| names(&store.join(name))).any(|name| name.starts_with(closed) && name.ends_with(".log"))
    })
}

/// Returns the sorted names in `dir`, or none if it does not exist.
fn names(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let mut names: Vec<String> = entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    names
}
