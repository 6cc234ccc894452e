//! Process resource usage, as reported by the kernel.

use anyhow::{Result, ensure};
pub(crate) use xtask::cpu::{children_cpu_seconds, cpu_seconds, thread_cpu_seconds};

/// Like [`cpu_seconds`], but not rounded to ticks of 10 ms. Threads that have exited are included.
pub(super) fn precise_cpu_seconds(pids: &[u32]) -> Result<f64> {
    let mut seconds = 0.0;
    for pid in pids {
        // The ID that `clock_getcpuclockid` returns on Linux. Calling that function would not compile on macOS.
        let clock = ((!pid << 3) | 2) as libc::clockid_t;
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        // SAFETY: The call writes only to `time`, and rejects an invalid clock.
        let status = unsafe { libc::clock_gettime(clock, &raw mut time) };
        ensure!(status == 0, "cannot read the CPU time of process {pid}: {}", std::io::Error::last_os_error());
        seconds += time.tv_sec as f64 + time.tv_nsec as f64 / 1e9;
    }
    Ok(seconds)
}

/// Like [`children_cpu_seconds`], but not rounded to ticks of 10 ms.
pub(super) fn precise_children_cpu_seconds() -> f64 {
    // SAFETY: Zero is a valid value for every field, and the call writes only to `usage`.
    let usage = unsafe {
        let mut usage: libc::rusage = std::mem::zeroed();
        libc::getrusage(libc::RUSAGE_CHILDREN, &raw mut usage);
        usage
    };
    [usage.ru_utime, usage.ru_stime].iter().map(|time| time.tv_sec as f64 + time.tv_usec as f64 / 1e6).sum()
}

pub(crate) fn rss_mib(pids: &[u32]) -> f64 {
    memory_mib(pids, "VmRSS:")
}

/// Returns the sum of the processes' peaks of resident memory.
pub(super) fn peak_mib(pids: &[u32]) -> f64 {
    memory_mib(pids, "VmHWM:")
}

fn memory_mib(pids: &[u32], field: &str) -> f64 {
    let kib = pids.iter().filter_map(|pid| {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
        status.lines().find_map(|l| l.strip_prefix(field)?.trim().strip_suffix(" kB")?.trim().parse::<f64>().ok())
    });
    kib.sum::<f64>() / 1024.0
}

pub(crate) fn median(values: &[f64]) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted[sorted.len() / 2]
}

/// A benchmark's results, as (metric name, value) pairs.
pub(crate) type Metrics = Vec<(&'static str, f64)>;

pub(crate) fn print_ratios(of: &str, ours: &Metrics, theirs: &Metrics) {
    for ((what, ours), (_, theirs)) in ours.iter().zip(theirs) {
        println!("{of}: {what} {:.3}x of Apache Kafka's", ours / theirs);
    }
}
