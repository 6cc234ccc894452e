//! Log compaction benchmark: the cleaner's throughput, CPU time and memory.

use std::{
    path::Path,
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};

use super::{
    cluster::{Cluster, LabCluster, create_topic, wait_port},
    usage::{Metrics, cpu_seconds, print_ratios, rss_mib},
};
use crate::{
    lab,
    peer::{self, Peer},
};

const TOPIC: &str = "compacted";
const RECORDS: usize = 5_000_000;
const KEYS: usize = 200_000;
const TIMEOUT: Duration = Duration::from_secs(300);
/// Broker settings for the log cleaner benchmark. The cleaner sleeps only briefly when it has no work, so that its idle
/// time does not distort the measurement.
const CONFIG: [(&str, &str); 2] = [("log.cleaner.backoff.ms", "100"), ("log.segment.bytes", "67108864")];

pub fn cleaner(binary: &Path) -> Result<()> {
    let ours = measure("kafka-lab", binary, &LabCluster::up_with(binary, 1, &CONFIG)?)?;
    let Some(libs) = peer::jars()? else { return Ok(()) };
    let theirs = measure("Apache Kafka", binary, &Peer::up_with(&libs, 1, &CONFIG)?)?;
    print_ratios("cleaner", &ours, &theirs);
    Ok(())
}

fn measure(who: &str, binary: &Path, cluster: &impl Cluster) -> Result<Metrics> {
    let bootstrap = cluster.bootstrap();
    wait_port(&bootstrap)?;
    create_topic(binary, &bootstrap, TOPIC, 1, 1)?;
    let run = |words: &[&str]| {
        let out = Command::new(binary).args(words).args(["--bootstrap", &bootstrap]).output()?;
        ensure!(out.status.success(), "{}: {}", words.join(" "), String::from_utf8_lossy(&out.stderr));
        anyhow::Ok(())
    };
    run(&["perf", "produce", TOPIC, "--records", &RECORDS.to_string(), "--keys", &KEYS.to_string(), "--json"])?;
    let pids = cluster.pids()?;
    let (before, mb) = (rss_mib(&pids), megabytes(cluster.dir()));
    let (begun, cpu) = (Instant::now(), cpu_seconds(&pids));
    run(&["configs", "set", "--topic", TOPIC, "cleanup.policy=compact"])?;
    let mut peak = before;
    let cleaned = lab::poll(TIMEOUT, || {
        peak = peak.max(rss_mib(&pids));
        checkpoint(cluster.dir()).then_some(())
    });
    cleaned.with_context(|| format!("the log was not compacted within {} s", TIMEOUT.as_secs()))?;
    let seconds = begun.elapsed().as_secs_f64();
    let cpu_s = (cpu_seconds(&pids) - cpu) / mb * 1000.0;
    let mb_per_s = mb / seconds;
    println!(
        "{who}: {mb:.0} MB cleaned in {seconds:.1} s, {mb_per_s:.0} MB a second, {cpu_s:.1} s of broker CPU a GB; {before:.0} MiB \
         of memory before, {peak:.0} at most"
    );
    Ok(vec![("MB a second", mb_per_s), ("CPU of a GB", cpu_s), ("memory", peak)])
}

/// Returns the total size in MB of the benchmark topic's `.log` segment files under `dir`.
fn megabytes(dir: &Path) -> f64 {
    let logs = files(dir).into_iter().filter(|path| path.extension().is_some_and(|e| e == "log"));
    let ours = logs.filter(|path| path.parent().is_some_and(|p| p.ends_with(format!("{TOPIC}-0"))));
    ours.filter_map(|path| Some(path.metadata().ok()?.len() as f64 / 1e6)).sum()
}

/// Whether a `cleaner-offset-checkpoint` file under `dir` lists the benchmark topic, which shows that the log cleaner
/// has compacted it.
fn checkpoint(dir: &Path) -> bool {
    let noted = |path: &std::path::PathBuf| std::fs::read_to_string(path).is_ok_and(|text| text.contains(TOPIC));
    files(dir).iter().filter(|path| path.ends_with("cleaner-offset-checkpoint")).any(noted)
}

fn files(dir: &Path) -> Vec<std::path::PathBuf> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().filter_map(Result::ok);
    entries.flat_map(|entry| if entry.path().is_dir() { files(&entry.path()) } else { vec![entry.path()] }).collect()
}
