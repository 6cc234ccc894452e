//! Formats the results of the workloads on one node.

use anyhow::{Error, Result};
use xtask::results::table;

use super::{meter::Sample, rows::Row};
use crate::usage::median;

const HEADER: [&str; 8] =
    ["Row", "Lab, CPU ms", "Kafka, CPU ms", "Lab / Kafka", "Event loop", "JIT", "Peak MiB", "MB produced and stored"];
const LEGEND: &str = "\
CPU time is that of the cheapest round, and memory is the peak of all rounds. A cell with two values has the lab's first. \"Event loop\" is
that thread's share of the lab's CPU time. \"JIT\" is what Kafka's compiler threads used in addition to the time shown: a high value means
that Kafka was still warming up, which favours the lab.";
const WORKLOADS: &str = "\
A JSON record has about 1 KB, and a small one 100 bytes. Growth is the CPU time at the larger N, divided by that at the smaller.";

pub(super) struct Comparison {
    pub lab: Sample,
    pub kafka: Option<Sample>,
}

impl Comparison {
    fn ratio(&self) -> Option<f64> {
        Some(self.lab.cpu_ms / self.kafka?.cpu_ms)
    }

    fn samples(&self) -> impl Iterator<Item = Sample> {
        [self.lab].into_iter().chain(self.kafka)
    }
}

type Outcome<'a> = (&'a Row, Result<Comparison>);

pub(super) fn page(results: &[Outcome]) -> String {
    let costs = table(&HEADER, results.iter().map(|(row, result)| cells(row, result)));
    let workloads = results.chunk_by(|(a, _), (b, _)| a.workload == b.workload).map(|variants| {
        let (row, _) = variants[0];
        vec![format!("`{}`", row.workload), row.description.into(), growth(variants)]
    });
    let workloads = table(&["Workload", "One round", "Growth"], workloads);
    format!("## One node\n\n{}\n\n{LEGEND}\n\n{costs}\n{WORKLOADS}\n\n{workloads}\n", summary(results))
}

pub(super) fn cells(row: &Row, result: &Result<Comparison>) -> Vec<String> {
    let name = format!("`{}`", row.name());
    let comparison = match result {
        Ok(comparison) => comparison,
        Err(error) => return failure(name, error, HEADER.len()),
    };
    let Comparison { lab, kafka } = comparison;
    let ratio = |ratio: f64| if ratio < 1.0 { format!("{ratio:.2}") } else { format!("**{ratio:.2}**") };
    let mb = |bytes: u64| format!("{:.2}", bytes as f64 / 1e6);
    let stored = comparison.samples().filter_map(|sample| sample.stored);
    vec![
        name,
        format!("{:.0}", lab.cpu_ms),
        kafka.map(|kafka| format!("{:.0}", kafka.cpu_ms)).unwrap_or_default(),
        comparison.ratio().map(ratio).unwrap_or_default(),
        percent(lab.event_loop_ms / lab.cpu_ms),
        kafka.map(|kafka| percent(kafka.jit_share())).unwrap_or_default(),
        pair(comparison.samples().map(|sample| format!("{:.0}", sample.peak_mib))),
        pair(stored.map(|stored| format!("{} to {}", mb(stored.produced_bytes), mb(stored.log_bytes)))),
    ]
}

/// Returns a table row of `columns` cells that reports `error`.
pub(super) fn failure(name: String, error: &Error, columns: usize) -> Vec<String> {
    let mut cells = vec![name, format!("Failed: {error:#}").replace('\n', " ")];
    cells.resize(columns, String::new());
    cells
}

pub(super) fn percent(share: f64) -> String {
    format!("{:.0}%", share * 100.0)
}

fn pair(values: impl Iterator<Item = String>) -> String {
    values.collect::<Vec<_>>().join("; ")
}

fn summary(results: &[Outcome]) -> String {
    let mut ratios = Vec::new();
    let mut losing = Vec::new();
    let mut failed = Vec::new();
    for (row, result) in results {
        match result.as_ref().map(Comparison::ratio) {
            Ok(Some(ratio)) => {
                ratios.push(ratio);
                losing.extend((ratio >= 1.0).then(|| row.name()));
            }
            Ok(None) => {}
            Err(_) => failed.push(row.name()),
        }
    }

    let mut text = if ratios.is_empty() {
        "No row was compared with Kafka.".to_owned()
    } else {
        format!(
            "The lab uses less CPU time than Kafka in {} of {} rows. The median ratio is {:.2}.",
            ratios.len() - losing.len(),
            results.len(),
            median(&ratios)
        )
    };
    for (heading, names) in [("It uses more in", losing), ("These rows failed:", failed)] {
        if !names.is_empty() {
            text += &format!("\n{heading} `{}`.", names.join("`, `"));
        }
    }
    text
}

/// Returns how the cost of a workload grows between its two sizes, if it has them.
fn growth(variants: &[Outcome]) -> String {
    let [(row, Ok(small)), (_, Ok(large))] = variants else { return String::new() };
    if row.variant.as_ref().is_none_or(|variant| variant.parse::<u64>().is_err()) {
        return String::new();
    }
    pair(small.samples().zip(large.samples()).map(|(small, large)| format!("{:.1}", large.cpu_ms / small.cpu_ms)))
}

#[cfg(test)]
mod tests {
    use super::{super::rows, *};

    #[test]
    fn losing_and_failed_rows_are_published() {
        let rows = rows::all();
        let row = |name: &str| rows.iter().find(|row| row.name() == name).unwrap();
        let sample = |cpu_ms| Sample { cpu_ms, ..Sample::default() };
        let costs = |lab, kafka| Ok(Comparison { lab: sample(lab), kafka: Some(sample(kafka)) });

        let page = page(&[
            (row("members-50"), costs(10.0, 40.0)),
            (row("members-500"), costs(400.0, 200.0)),
            (row("large"), Err(anyhow::anyhow!("timed\nout"))),
        ]);

        for text in ["in 1 of 3 rows", "more in `members-500`.", "| **2.00** |", "| 40.0; 5.0 |", "Failed: timed out"] {
            assert!(page.contains(text), "{text} is not in {page}");
        }
    }
}
