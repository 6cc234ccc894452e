//! Reads topics with `read_committed` isolation and compares their records.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};

use super::Stage;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Record {
    pub key: String,
    pub value: String,
}

impl Stage<'_> {
    /// Reads a topic with Kafka's Java consumer, in partition and offset order.
    pub fn read(&self, topic: &str) -> Result<Vec<Record>> {
        let out = self.java.command("Read", &[self.cluster.bootstrap(), topic]).output()?;
        ensure!(out.status.success(), "reading {topic}: {}", String::from_utf8_lossy(&out.stderr));
        let text = String::from_utf8(out.stdout)?;
        let record = |line: &str| {
            let mut cells = line.splitn(5, '\t').skip(3).map(str::to_owned);
            Some(Record { key: cells.next()?, value: cells.next()? })
        };
        text.lines().map(|line| record(line).with_context(|| format!("cannot parse the record {line}"))).collect()
    }
}

/// Compares the `found` records with the `wanted` ones, and returns messages that describe any missing or surplus
/// records. The result is empty if each record occurs exactly as often as expected.
pub fn compare(wanted: &[Record], found: &[Record]) -> Vec<String> {
    let mut balance: BTreeMap<&Record, i64> = BTreeMap::new();
    wanted.iter().for_each(|record| *balance.entry(record).or_default() += 1);
    found.iter().for_each(|record| *balance.entry(record).or_default() -= 1);
    let say = |what: &str, sign: i64| {
        let such: Vec<_> = balance.iter().filter(|(_, count)| **count * sign > 0).collect();
        let records: i64 = such.iter().map(|(_, count)| count.abs()).sum();
        let (first, _) = such.first()?;
        Some(format!("{records} of {} results {what}, the first {}: {}", wanted.len(), first.key, first.value))
    };
    [say("are lost", 1), say("are duplicated or unexpected", -1)].into_iter().flatten().collect()
}
