//! Process resource usage, as reported by the kernel.

/// Returns the total user and system CPU time that the processes have used so far, in seconds.
pub fn cpu_seconds(pids: &[u32]) -> f64 {
    let ticks = pids.iter().filter_map(|pid| {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
        let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
        Some(fields.get(11)?.parse::<f64>().ok()? + fields.get(12)?.parse::<f64>().ok()?)
    });
    ticks.sum::<f64>() / 100.0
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
