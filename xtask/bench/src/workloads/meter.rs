//! Measures what a piece of work costs the nodes.

use std::{fs, time::Duration};

use anyhow::{Context, Result};

use super::target::Target;
use crate::usage::{peak_mib, precise_cpu_seconds};

/// A prepared workload. Each call runs and measures it once.
pub(super) type Round<'a> = Box<dyn FnMut() -> Result<Sample> + 'a>;

#[derive(Clone, Copy, Default)]
pub(super) struct Sample {
    /// The CPU time of all threads except the JIT compiler's, which would be idle in a long-running broker.
    pub cpu_ms: f64,
    pub jit_ms: f64,
    pub event_loop_ms: f64,
    pub peak_mib: f64,
    pub stored: Option<Stored>,
}

/// The size of the batches that were produced, and of the log that the broker made of them.
#[derive(Clone, Copy)]
pub(super) struct Stored {
    pub produced_bytes: u64,
    pub log_bytes: u64,
}

impl Sample {
    /// Returns the sample with the least CPU time, but with the highest peak of memory.
    pub(super) fn cheapest(samples: &[Self]) -> Option<Self> {
        let cheapest = samples.iter().min_by(|a, b| a.cpu_ms.total_cmp(&b.cpu_ms))?;
        Some(Self { peak_mib: samples.iter().map(|sample| sample.peak_mib).fold(0.0, f64::max), ..*cheapest })
    }

    pub(super) fn jit_share(&self) -> f64 {
        self.jit_ms / self.cpu_ms
    }
}

/// Returns a round that measures all of `work`.
pub(super) fn round<'a>(target: &'a Target, mut work: impl FnMut() -> Result<()> + 'a) -> Round<'a> {
    Box::new(move || measure(target, &mut work))
}

pub(super) fn measure(target: &Target, work: impl FnOnce() -> Result<()>) -> Result<Sample> {
    let pids = &target.pids;
    // Linux truncates the name of a thread to 15 bytes.
    let jit = Threads::named(pids, &["C1 CompilerThre", "C2 CompilerThre", "Sweeper thread"])?;
    let event_loop = Threads::named(pids, &["broker"])?;
    for pid in pids {
        fs::write(format!("/proc/{pid}/clear_refs"), "5").context("resetting the peak of resident memory")?;
    }

    let read = || anyhow::Ok([precise_cpu_seconds(pids)? * 1e3, jit.cpu_ms()?, event_loop.cpu_ms()?]);
    let before = read()?;
    work()?;
    // The kernel updates the CPU time of a running thread only at each tick, so let the nodes become idle.
    std::thread::sleep(Duration::from_millis(5));
    let after = read()?;

    let [total_ms, jit_ms, event_loop_ms] = std::array::from_fn(|index| after[index] - before[index]);
    Ok(Sample { cpu_ms: total_ms - jit_ms, jit_ms, event_loop_ms, peak_mib: peak_mib(pids), stored: None })
}

/// The directories of some threads in `/proc`.
struct Threads(Vec<std::path::PathBuf>);

impl Threads {
    fn named(pids: &[u32], names: &[&str]) -> Result<Self> {
        let mut threads = Vec::new();
        for pid in pids {
            for entry in fs::read_dir(format!("/proc/{pid}/task"))? {
                let thread = entry?.path();
                if fs::read_to_string(thread.join("comm")).is_ok_and(|name| names.contains(&name.trim_end())) {
                    threads.push(thread);
                }
            }
        }
        Ok(Self(threads))
    }

    fn cpu_ms(&self) -> Result<f64> {
        let mut total_ns = 0.0;
        for thread in &self.0 {
            let statistics = fs::read_to_string(thread.join("schedstat")).context("reading a thread's CPU time")?;
            total_ns += statistics.split(' ').next().unwrap_or_default().parse::<f64>()?;
        }
        Ok(total_ns / 1e6)
    }
}
