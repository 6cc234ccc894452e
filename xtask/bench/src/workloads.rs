//! The broker's CPU time and memory for the same requests, on Kafka Lab and on a warm Apache Kafka.
//!
//! Each row gets a new node of Kafka Lab, so that its memory belongs to that row. One node of Kafka serves all rows, so
//! that it stays warm. Every workload checks its responses, because a rejected request would look cheap.

mod rows;

// What the workloads share.
pub(crate) mod connection;
mod meter;
mod records;
mod target;

// The workloads.
mod compaction;
mod fetch;
mod groups;
mod latency;
mod lookups;
mod produce;
mod share;
mod transactions;

mod report;

use std::{
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use xtask::{interrupt, tools::print_status};

use self::{
    meter::{Round, Sample},
    report::Comparison,
    rows::Row,
    target::{Launcher, Target},
};
use crate::options::Options;

/// The name by which `--rows` selects the benchmark of three nodes.
const LATENCY: &str = "latency";
/// Kafka is warm once its JIT compiler adds less than this share to the CPU time of a round.
const WARM_JIT_SHARE: f64 = 0.1;
/// The longest warm-up of a row, for each measured round.
const WARM_UP: Duration = Duration::from_secs(1);

/// Runs the selected rows, and returns the results as Markdown. A row that fails is reported there.
pub(super) fn workloads(binary: &Path, options: &Options) -> Result<String> {
    let mut rows = rows::all();
    let names = rows.iter().map(Row::name).collect::<Vec<_>>().join(", ");
    rows.retain(|row| options.selects(&row.name()));
    ensure!(!rows.is_empty() || options.selects(LATENCY), "--rows matches no row; choose from {names}, {LATENCY}");

    interrupt::listen()?;
    xtask::raise_file_limit();
    let launcher = Launcher::new(binary, options.kafka_jars()?)?;
    let mut page = String::new();
    if !rows.is_empty() {
        page += &one_node(&launcher, &rows, options.rounds())?;
    }
    if options.selects(LATENCY) {
        page += &latency::latency(&launcher, options.rounds());
    }

    interrupt::check()?;
    println!("{page}");
    Ok(page)
}

fn one_node(launcher: &Launcher, rows: &[Row], rounds: u32) -> Result<String> {
    let began = Instant::now();
    let kafka = launcher.kafka(1).transpose()?;
    if let Some(kafka) = &kafka {
        print_status("warming up Apache Kafka's produce and fetch paths");
        warm_up(&mut produce::single(kafka, "none")?, 4 * WARM_UP * rounds)?;
        warm_up(&mut fetch::fan_out(kafka)?, 3 * WARM_UP * rounds)?;
    }

    let mut results = Vec::new();
    for (number, row) in (1..).zip(rows) {
        let result = compare(launcher, kafka.as_ref(), row, rounds);
        interrupt::check()?;
        let cells = report::cells(row, &result).join(" | ");
        print_status(&format!("{number} of {}, {} s: {cells}", rows.len(), began.elapsed().as_secs()));
        results.push((row, result));
    }
    Ok(report::page(&results))
}

/// Prepares `row` on both systems, which then take turns.
fn compare(launcher: &Launcher, kafka: Option<&Target>, row: &Row, rounds: u32) -> Result<Comparison> {
    let lab = launcher.lab(1)?;
    let mut lab_round = (row.prepare)(&lab).context("preparing Kafka Lab")?;
    let prepare = |kafka| {
        Target::delete_topics(kafka)?;
        let mut round = (row.prepare)(kafka)?;
        warm_up(&mut round, WARM_UP * rounds)?;
        anyhow::Ok(round)
    };
    let mut kafka_round = kafka.map(prepare).transpose().context("preparing Apache Kafka")?;

    let mut ours = Vec::new();
    let mut theirs = Vec::new();
    for _ in 0..rounds {
        ours.push(lab_round().context("Kafka Lab")?);
        if let Some(round) = &mut kafka_round {
            theirs.push(round().context("Apache Kafka")?);
        }
    }

    // Otherwise the node would write the logs to disk when it stops.
    lab.delete_all_topics()?;
    Ok(Comparison { lab: Sample::cheapest(&ours).context("no round ran")?, kafka: Sample::cheapest(&theirs) })
}

/// Repeats `round` until the JIT compiler is nearly idle, or `limit` has passed.
fn warm_up(round: &mut Round, limit: Duration) -> Result<()> {
    let began = Instant::now();
    loop {
        let sample = round()?;
        if sample.jit_share() < WARM_JIT_SHARE || began.elapsed() > limit {
            return Ok(());
        }
    }
}
