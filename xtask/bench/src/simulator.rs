//! The native simulator's CPU time for each frame that it delivers.

use std::path::Path;

use anyhow::{Context, Result};
use serde_json::Value;
use xshell::{Shell, cmd};

use crate::{alternate::with_range, options::Options, usage::children_cpu_seconds};

/// The arguments of `sim --scenario`. Frames are small with Kafka's default `linger.ms` of 5, and larger with 100.
const RUNS: [&str; 3] = ["three-brokers --for 60s", "three-brokers --for 240s --linger 100", "groups --for 600s"];

/// Returns the table of results. The binary and the baseline take turns.
pub(super) fn simulator(binary: &Path, options: &Options) -> Result<String> {
    let binaries: Vec<&Path> = [binary].into_iter().chain(options.baseline.as_deref()).collect();
    let mut rows = Vec::new();
    for arguments in RUNS {
        let mut costs = vec![Vec::new(); binaries.len()];
        for _ in 0..options.rounds() {
            for (binary, costs) in binaries.iter().zip(&mut costs) {
                costs.push(frame_cost_us(binary, arguments)?);
            }
        }

        let mut row = vec![format!("`{arguments}`")];
        row.extend(costs.iter().map(|costs| with_range(costs)));
        if let [ours, baseline] = &costs[..] {
            let ratios: Vec<f64> = ours.iter().zip(baseline).map(|(ours, baseline)| ours / baseline).collect();
            row.push(with_range(&ratios));
        }
        rows.push(row);
    }

    let header = ["Scenario", "CPU µs for each frame", "Baseline", "Ratio"];
    let table = xtask::results::table(&header[..rows[0].len()], rows);
    println!("{table}");
    Ok(table)
}

fn frame_cost_us(binary: &Path, arguments: &str) -> Result<f64> {
    let sh = Shell::new()?;
    let arguments = arguments.split(' ');
    let before = children_cpu_seconds()?;
    let output = cmd!(sh, "{binary} sim --json --scenario {arguments...}").quiet().read()?;
    let seconds = children_cpu_seconds()? - before;

    let summary: Value = serde_json::from_str(output.lines().last().context("sim printed nothing")?)?;
    Ok(seconds * 1e6 / summary["frames"].as_f64().context("sim printed no number of frames")?)
}
