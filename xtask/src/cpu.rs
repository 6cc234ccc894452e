//! CPU time, as Linux reports it in `/proc`.

use anyhow::{Context, Result};

/// The positions of `utime` and `cutime` after the name in a `stat` file. The system time follows each.
const OWN_TIME: usize = 11;
const CHILDREN_TIME: usize = 13;

/// Returns the total user and system CPU time that the processes have used so far, in seconds.
pub fn cpu_seconds(pids: &[u32]) -> f64 {
    pids.iter().filter_map(|pid| cpu_seconds_in(&format!("/proc/{pid}/stat"), OWN_TIME)).sum()
}

/// Returns the CPU time of all child processes that have been waited for, in seconds.
pub fn children_cpu_seconds() -> Result<f64> {
    cpu_seconds_in("/proc/self/stat", CHILDREN_TIME).context("cannot read the children's CPU time from /proc")
}

/// Returns the user and system CPU time that the calling thread has used so far, in seconds.
pub fn thread_cpu_seconds() -> Result<f64> {
    cpu_seconds_in("/proc/thread-self/stat", OWN_TIME).context("cannot read the thread's CPU time from /proc")
}

fn cpu_seconds_in(stat_file: &str, field: usize) -> Option<f64> {
    let stat = std::fs::read_to_string(stat_file).ok()?;
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = fields.get(field)?.parse::<f64>().ok()? + fields.get(field + 1)?.parse::<f64>().ok()?;
    Some(ticks / 100.0)
}
