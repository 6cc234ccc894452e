//! The verdict on a table that the program has rebuilt from a compacted topic.

use bytes::Bytes;
use lab_common::sorted::{SortedMap, SortedSet};
use lab_history::Kind;

use super::{
    endpoint::{Post, lines},
    judge::Findings,
    state::{Role, State, count},
    violation::ViolationKind,
};

impl State {
    /// Returns the latest record of each key at the program's start, which is a tombstone if the key was deleted.
    fn table(&self) -> SortedMap<Bytes, usize> {
        let inputs = self.records.iter().enumerate().filter(|(_, record)| record.role == Role::Valid);
        inputs.map(|(index, record)| (record.key.clone(), index)).collect()
    }

    /// Compares a posted table with the latest value of each key.
    pub(crate) fn judge_table(&mut self, post: &Post, event: Option<usize>) {
        let table = self.table();
        let mut found = Findings::default();
        let mut rows = Vec::new();
        for line in lines(&post.body) {
            let (key, value) = line.split_at(line.iter().position(|byte| *byte == b' ').unwrap_or(line.len()));
            let known = self.by_value.get(value.trim_ascii()).copied().filter(|it| self.records[*it].key == key);
            match (known, table.get(key)) {
                (_, Some(latest)) if self.records[*latest].value.is_none() => {
                    found.add(ViolationKind::Unexpected, *latest)
                }
                // A value that was written after the start is as good as the latest before it.
                (Some(row), Some(latest)) if self.records[row].role == Role::Unjudged => rows.push(*latest),
                (Some(row), _) => rows.push(row),
                (None, _) => rows.push(self.foreign(line)),
            }
        }
        let keys: SortedSet<&Bytes> = rows.iter().map(|row| &self.records[*row].key).collect();
        let expected = table.values().copied().filter(|it| self.records[*it].value.is_some());
        for anomaly in self.anomalies(expected, rows.iter().copied()) {
            let record = anomaly.record.sequence as usize;
            let key = &self.records[record].key;
            match (anomaly.kind, table.get(key)) {
                (_, None) => found.add(ViolationKind::Unexpected, record),
                (Kind::Lost, _) if !keys.contains(&key) => found.add(ViolationKind::Lost, record),
                // The latest value is missing, or an older one is there, instead of it or beside it.
                (Kind::Lost | Kind::Unexpected, Some(latest)) => found.add(ViolationKind::Stale, *latest),
                (Kind::Duplicated, Some(latest)) => found.add(ViolationKind::Duplicated, *latest),
                // Rows may be in any order, and an old value has been reported above.
                (Kind::Reordered, _) => {}
                (other, _) => unreachable!("sends and arrivals alone cannot show {other:?}"),
            }
        }
        for (kind, records) in found.into_sorted() {
            let violation = self.about_table(kind, self.summarize_table(kind, &records), records, post.run, event);
            self.violations.push(violation);
        }
    }

    fn summarize_table(&self, kind: ViolationKind, records: &[usize]) -> String {
        let record = &self.records[records[0]];
        let key = String::from_utf8_lossy(&record.key);
        let others = count(records.len() - 1, "other key");
        let others = if records.len() > 1 { format!(", and likewise for {others}") } else { String::new() };
        match kind {
            ViolationKind::Lost => format!("The table had no row for {key}{others}."),
            ViolationKind::Stale => format!("The table had an old value for {key} instead of {}{others}.", record.name),
            ViolationKind::Duplicated => format!("The table had more than one row for {key}{others}."),
            _ if record.role == Role::Foreign => {
                format!("The table had the row {}, which is not in the topic.", record.name)
            }
            _ => format!("The table had a row for {key}, although a tombstone deleted that key."),
        }
    }
}
