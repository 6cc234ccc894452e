//! Process resource usage, as reported by the kernel.

use anyhow::{Context, Result};

/// Returns the total user and system CPU time that the processes have used so far, in seconds.
pub fn cpu_seconds(pids: &[u32]) -> f64 {
    pids.iter().filter_map(|pid| cpu_seconds_in(&format!("/proc/{pid}/stat"))).sum()
}

/// Returns the user and system CPU time that the calling thread has used so far, in seconds.
pub(super) fn thread_cpu_seconds() -> Result<f64> {
    cpu_seconds_in("/proc/thread-self/stat").context("cannot read the thread's CPU time from /proc")
}

fn cpu_seconds_in(stat_file: &str) -> Option<f64> {
    let stat = std::fs::read_to_string(stat_file).ok()?;
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = fields.get(11)?.parse::<f64>().ok()? + fields.get(12)?.parse::<f64>().ok()?;
    Some(ticks / 100.0)
}

pub fn rss_mib(pids: &[u32]) -> f64 {
    let kib = pids.iter().filter_map(|pid| {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
        status.lines().find_map(|l| l.strip_prefix("VmRSS:")?.trim().strip_suffix(" kB")?.trim().parse::<f64>().ok())
    });
    kib.sum::<f64>() / 1024.0
}

pub fn median(values: &[f64]) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted[sorted.len() / 2]
}

/// A benchmark's results, as (metric name, value) pairs.
pub type Metrics = Vec<(&'static str, f64)>;

pub fn print_ratios(of: &str, ours: &Metrics, theirs: &Metrics) {
    for ((what, ours), (_, theirs)) in ours.iter().zip(theirs) {
        println!("{of}: {what} {:.3}x of Apache Kafka's", ours / theirs);
    }
}
