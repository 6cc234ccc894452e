//! Reads topics with `read_committed` isolation and compares their records.

use anyhow::{Context, Result, ensure};
use lab_history::{Checker, Kind, Numbering, Operation, Position, RecordId, Sink};

use super::Stage;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Record {
    pub key: String,
    pub value: String,
}

impl Stage<'_> {
    /// Reads a topic with Kafka's Java consumer, in partition and offset order.
    pub(crate) fn read(&self, topic: &str) -> Result<Vec<Record>> {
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

/// Compares the `found` records with the `expected` ones, which must be distinct, and describes those that are lost,
/// duplicated or unexpected. The result is empty if each wanted record was found exactly once.
pub(super) fn compare(expected: &[Record], found: &[Record]) -> Vec<String> {
    let (mut checker, mut ids) = (Checker::default(), Numbering::default());
    for record in expected {
        checker.apply(Operation::Send { record: RecordId::unordered(ids.number(record)), transaction: None });
    }
    for record in found {
        let record = RecordId::unordered(ids.number(record));
        checker.apply(Operation::Store { record, at: Position::UNKNOWN, transaction: None });
    }
    checker.apply(Operation::Expect { sink: Sink::Log, is_final: true });
    let anomalies = checker.anomalies();
    let describe = |(kind, word)| {
        let such: Vec<_> = anomalies.iter().filter(|it| it.kind == kind).collect();
        let Record { key, value } = ids.value(such.first()?.record.source)?;
        Some(format!("{} of {} results are {word}, the first {key}: {value}", such.len(), expected.len()))
    };
    let kinds = [(Kind::Lost, "lost"), (Kind::Duplicated, "duplicated"), (Kind::Unexpected, "unexpected")];
    kinds.into_iter().filter_map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_wrong_result_is_named() {
        let records = |keys: &str| -> Vec<Record> {
            keys.chars().map(|key| Record { key: key.into(), value: "1".into() }).collect()
        };
        assert!(compare(&records("abc"), &records("cab")).is_empty());
        let expected = [
            "1 of 3 results are lost, the first b: 1",
            "2 of 3 results are duplicated, the first c: 1",
            "1 of 3 results are unexpected, the first x: 1",
        ];
        assert_eq!(compare(&records("abc"), &records("acxcc")), expected);
    }
}
