//! CPU time, as Linux reports it in `/proc`.

use std::time::Duration;

use anyhow::{Context, Result};

/// The positions of `utime` and `cutime` after the name in a `stat` file. The system time follows each.
const OWN_TIME: usize = 11;
const CHILDREN_TIME: usize = 13;
/// The position of `starttime`, likewise.
const START_TIME: usize = 19;

const TICKS_PER_SECOND: f64 = 100.0;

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

/// Returns the time since this process started. That includes the programs that it has replaced, such as `cargo run`.
pub(crate) fn process_age() -> Option<Duration> {
    let started = seconds_in("/proc/self/stat", START_TIME, 1)?;
    Duration::try_from_secs_f64(uptime()?.0 - started).ok()
}

/// Returns the time for which the machine's cores have been idle since it started, summed over the cores.
pub(crate) fn idle_time() -> Option<Duration> {
    Duration::try_from_secs_f64(uptime()?.1).ok()
}

/// Returns the two numbers of `/proc/uptime`: the seconds since the machine started, and the idle seconds.
fn uptime() -> Option<(f64, f64)> {
    let text = std::fs::read_to_string("/proc/uptime").ok()?;
    let (up, idle) = text.trim().split_once(' ')?;
    Some((up.parse().ok()?, idle.parse().ok()?))
}

fn cpu_seconds_in(stat_file: &str, field: usize) -> Option<f64> {
    seconds_in(stat_file, field, 2)
}

/// Returns the sum of `count` fields of `stat_file` from the position `first`, in seconds.
fn seconds_in(stat_file: &str, first: usize, count: usize) -> Option<f64> {
    let stat = std::fs::read_to_string(stat_file).ok()?;
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = fields.get(first..first + count)?.iter().map(|field| field.parse::<f64>().ok());
    Some(ticks.sum::<Option<f64>>()? / TICKS_PER_SECOND)
}
