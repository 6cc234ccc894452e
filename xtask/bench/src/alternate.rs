//! Compares warm systems. Each runs until its rate is level, and then they take turns, so that a change in the
//! machine's speed affects both alike.

use std::{path::Path, process::Command};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use xtask::interrupt;

use crate::usage::{Metrics, cpu_seconds, median};

/// The number of measured runs of each system.
pub(super) const RUNS: usize = 7;
/// The warm-up compares the median of this many runs with that of the runs before them.
const WINDOW: usize = 4;
/// The factor by which a level rate may still rise from one window to the next.
const LEVEL: f64 = 1.03;
const MAX_WARM_UP_RUNS: usize = 40;

/// A running cluster to measure.
pub(super) struct System {
    pub name: &'static str,
    pub bootstrap: String,
    pub pids: Vec<u32>,
}

/// Warms up each of `systems`, and calls `run` on them in turn, [`RUNS`] times. The first figure that `run` returns is
/// the rate that must be level. Returns a table row for each figure, with a column for each system.
pub(super) fn compare(systems: &[System], run: impl Fn(&System) -> Result<Metrics>) -> Result<Vec<Vec<String>>> {
    let mut warm_up = vec!["Warm-up runs".to_owned()];
    for system in systems {
        let mut rates = Vec::new();
        while !is_level(&rates) {
            if rates.len() == MAX_WARM_UP_RUNS {
                bail!("the rate of {} still rises after {MAX_WARM_UP_RUNS} runs: {rates:.2?}", system.name);
            }
            rates.push(run(system)?[0].1);
        }
        println!("  {}, warm-up: {rates:.2?}", system.name);
        warm_up.push(rates.len().to_string());
    }
    let mut rows = in_turns(systems, RUNS, run)?;
    rows.push(warm_up);
    Ok(rows)
}

/// Calls `run` on each of `systems` in turn, `runs` times and in alternating order. Returns a table row for each figure.
pub(super) fn in_turns(
    systems: &[System],
    runs: usize,
    run: impl Fn(&System) -> Result<Metrics>,
) -> Result<Vec<Vec<String>>> {
    let mut results: Vec<Vec<Metrics>> = vec![Vec::new(); systems.len()];
    for round in 0..runs {
        for turn in 0..systems.len() {
            interrupt::check()?;
            let index = (round + turn) % systems.len();
            results[index].push(run(&systems[index])?);
        }
    }
    let row = |(figure, (name, _)): (usize, &(&str, f64))| {
        let cell = |runs: &Vec<Metrics>| with_range(&runs.iter().map(|run| run[figure].1).collect::<Vec<_>>());
        [(*name).to_owned()].into_iter().chain(results.iter().map(cell)).collect()
    };
    Ok(results[0][0].iter().enumerate().map(row).collect())
}

fn is_level(rates: &[f64]) -> bool {
    let Some(first) = rates.len().checked_sub(2 * WINDOW) else { return false };
    let (earlier, latest) = rates[first..].split_at(WINDOW);
    median(latest) <= median(earlier) * LEVEL
}

/// Formats `values` as their median and, if there are several, their range.
pub(super) fn with_range(values: &[f64]) -> String {
    let (least, most) = values.iter().fold((f64::MAX, f64::MIN), |(a, b), value| (a.min(*value), b.max(*value)));
    let digits = if median(values) < 10.0 { 2 } else { 0 };
    let range = if values.len() > 1 { format!(" ({least:.digits$} to {most:.digits$})") } else { String::new() };
    format!("{:.digits$}{range}", median(values))
}

/// A `kafka-lab` binary, and the options with which its client commands reach a system.
pub(super) struct Client<'a> {
    pub binary: &'a Path,
    pub options: Vec<String>,
}

impl Client<'_> {
    /// Runs the command `words`, which are separated by spaces, and returns its output.
    pub(super) fn run(&self, words: &str) -> Result<Vec<u8>> {
        let output = Command::new(self.binary).args(words.split(' ')).args(&self.options).output()?;
        ensure!(output.status.success(), "{words}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(output.stdout)
    }

    pub(super) fn perf(&self, words: &str) -> Result<Value> {
        Ok(serde_json::from_slice(&self.run(&format!("perf {words} --json"))?)?)
    }
}

/// Produces and consumes `records` as `client`, in a topic that `admin` creates and deletes.
pub(super) fn produce_and_consume(system: &System, admin: &Client, client: &Client, records: u64) -> Result<Metrics> {
    with_new_topic(system, admin, || {
        client.perf("produce load --records 2000")?;
        let produce = measure(system, client, "produce", records)?;
        let consume = measure(system, client, "consume", records)?;
        Ok(vec![
            ("Produce, million records per second", produce.0),
            ("Produce, CPU seconds per million records", produce.1),
            ("Consume, million records per second", consume.0),
            ("Consume, CPU seconds per million records", consume.1),
        ])
    })
}

/// Produces `records` in pre-encoded batches, with which the client takes little of the machine's CPU time.
pub(super) fn produce_pre_encoded(system: &System, client: &Client, records: u64) -> Result<Metrics> {
    with_new_topic(system, client, || {
        client.perf("produce load --pre-encoded --records 2000")?;
        let (rate, cpu) = measure(system, client, "produce --pre-encoded", records)?;
        Ok(vec![("Produce, million records per second", rate), ("Produce, CPU seconds per million records", cpu)])
    })
}

/// Creates the topic `load` as `admin`, calls `run`, and deletes the topic, so that no run pays for writing an earlier
/// one to disk.
fn with_new_topic(system: &System, admin: &Client, run: impl FnOnce() -> Result<Metrics>) -> Result<Metrics> {
    let replicas = system.pids.len().min(3);
    let create = format!("topics create load --partitions 6 --replication-factor {replicas}");
    // The deletion of the previous run's topic may not have finished.
    let created = xtask::lab::poll(std::time::Duration::from_secs(60), || admin.run(&create).ok());
    created.map_or_else(|| admin.run(&create), Ok)?;
    // Apache Kafka names a new partition's leader before that broker accepts records for it.
    std::thread::sleep(std::time::Duration::from_millis(700));
    let metrics = run()?;
    admin.run("topics delete load")?;
    // The other system's turn must not overlap with the deletion.
    std::thread::sleep(std::time::Duration::from_millis(500));
    Ok(metrics)
}

/// Runs `perf COMMAND` on the topic `load`. Returns the million records per second, and the CPU seconds of `system` per
/// million records.
fn measure(system: &System, client: &Client, command: &str, records: u64) -> Result<(f64, f64)> {
    let before = cpu_seconds(&system.pids);
    let rate = client.perf(&format!("{command} load --records {records}"))?["records_per_second"].as_f64();
    Ok((rate.context("no rate")? / 1e6, (cpu_seconds(&system.pids) - before) / (records as f64 / 1e6)))
}

/// The broker setting with which Apache Kafka deletes a topic's files immediately, as Kafka Lab does.
pub(super) const DELETE_IMMEDIATELY: (&str, &str) = ("log.segment.delete.delay.ms", "0");

/// Prints `rows` as a table with a column for each of `systems`, and returns it.
pub(super) fn print_table(systems: &[System], rows: Vec<Vec<String>>) -> String {
    let header: Vec<&str> = [""].into_iter().chain(systems.iter().map(|system| system.name)).collect();
    let table = xtask::results::table(&header, rows);
    println!("{table}");
    table
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[test]
    fn a_rising_rate_is_not_measured_and_systems_take_turns() {
        let system = |name| System { name, bootstrap: String::new(), pids: Vec::new() };
        let order = RefCell::new(String::new());
        let rows = compare(&[system("a"), system("b")], |system| {
            order.borrow_mut().push_str(system.name);
            let runs = order.borrow().matches(system.name).count();
            Ok(vec![("rate", if system.name == "a" { 2.0 } else { runs.min(9) as f64 })])
        });
        assert_eq!(
            rows.unwrap(),
            [["rate", "2.00 (2.00 to 2.00)", "9.00 (9.00 to 9.00)"], ["Warm-up runs", "8", "14"]]
        );
        assert!(order.borrow().ends_with("abbaabbaabbaab"));
        assert_eq!(with_range(&[30.0, 10.0, 20.0]), "20 (10 to 30)");
    }
}
