//! A model of a relational database: tables with an optional unique constraint, local transactions, and a log of each
//! table's committed changes for change data capture.

use std::sync::Arc;

use lab_common::bug;
use lab_runtime::{
    trace::PipelineEvent,
    view::{Row, TableView},
};
use serde::{Deserialize, Serialize};

use super::{
    Effects,
    protocol::{MAX_TEXT_BYTES, Response},
};

/// The maximum number of writes that one table accepts. The limit bounds the memory that snapshots of the simulation
/// use.
const MAX_CHANGES: usize = 10_000;
const CHANGES_PER_RESPONSE: usize = 100;
const ROWS_IN_VIEW: usize = 100;

/// The definition of a table.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TableSpec {
    pub name: String,
    pub unique: Unique,
}

/// The column that must be unique in a simulated table: none, the event ID or the key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Unique {
    #[default]
    Off,
    Id,
    Key,
}

impl Unique {
    pub fn parse(text: &str) -> Option<Self> {
        [Self::Off, Self::Id, Self::Key].into_iter().find(|unique| unique.name() == text)
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Id => "id",
            Self::Key => "key",
        }
    }

    /// Whether the rows `a` and `b` would violate this unique constraint if they were in the same table.
    pub(crate) fn conflicts(self, a: &Row, b: &Row) -> bool {
        match self {
            Self::Off => false,
            Self::Id => a.id == b.id,
            Self::Key => a.key == b.key,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Database {
    tables: Vec<Table>,
}

#[derive(Clone, Debug, Default)]
struct Table {
    spec: TableSpec,
    rows: Vec<Arc<Row>>,
    /// The table's change log, which applications read for change data capture. It holds every committed row in order,
    /// including rows that an upsert has since replaced.
    changes: Vec<Arc<Row>>,
    duplicates: usize,
    rejected: u64,
}

impl Table {
    fn violates_constraint(&self, row: &Row, upsert: bool) -> bool {
        let checked = self.rows.len();
        bug!(UniqueAgainstLastRow => checked = 1);
        let mut others = self.rows.iter().rev().take(checked).filter(|other| !upsert || other.key != row.key);
        others.any(|other| self.spec.unique.conflicts(other, row))
    }

    fn commit(&mut self, row: &Arc<Row>, upsert: bool) {
        if upsert {
            self.rows.retain(|other| other.key != row.key);
        }
        self.duplicates += usize::from(self.rows.iter().any(|other| other.id == row.id));
        self.rows.push(row.clone());
        self.changes.push(row.clone());
    }
}

impl Database {
    pub(super) fn new(tables: Vec<TableSpec>) -> Self {
        Self { tables: tables.into_iter().map(|spec| Table { spec, ..Table::default() }).collect() }
    }

    fn table(&self, name: &str) -> Option<&Table> {
        self.tables.iter().find(|table| table.spec.name == name)
    }

    pub(super) fn rows(&self, table: &str) -> impl Iterator<Item = &Row> {
        self.table(table).into_iter().flat_map(|table| &table.rows).map(|row| &**row)
    }

    /// Returns the index that the next write to `table` will have in the table's change log, or 0 if there is no such
    /// table.
    pub(super) fn next_change(&self, table: &str) -> i64 {
        self.table(table).map_or(0, |table| table.changes.len() as i64)
    }

    /// Writes `row` atomically to all the tables in `names`, and records the trace events in `effects`. With `upsert`,
    /// the row replaces any row with the same key. Returns `Response::Done`, or `Response::Duplicate` if a unique
    /// constraint is violated, or `Response::Error` for any other failure.
    pub(super) fn write(&mut self, names: &[String], row: Row, upsert: bool, effects: &mut Effects) -> Response {
        if row.key.len().max(row.value.len()).max(row.id.len()) > MAX_TEXT_BYTES {
            return Response::Error(format!("SQLDataException: a column is longer than {MAX_TEXT_BYTES} bytes"));
        }
        for name in names {
            let Some(table) = self.tables.iter_mut().find(|table| table.spec.name == *name) else {
                return Response::Error(format!("SQLException: there is no table {name}"));
            };
            if table.violates_constraint(&row, upsert) {
                table.rejected += 1;
                effects.events.push(PipelineEvent::InsertRejected { table: name.clone(), id: row.id, key: row.key });
                return Response::Duplicate;
            }
            if table.changes.len() == MAX_CHANGES {
                return Response::Error(format!("SQLException: table {name} is full after {MAX_CHANGES} writes"));
            }
        }
        let row = Arc::new(row);
        for table in self.tables.iter_mut().filter(|table| names.contains(&table.spec.name)) {
            table.commit(&row, upsert);
            let Row { id, key, value } = Row::clone(&row);
            effects.events.push(PipelineEvent::Inserted { table: table.spec.name.clone(), id, key, value });
        }
        effects.is_change = true;
        Response::Done
    }

    pub(super) fn changes(&self, table: &str, from: i64) -> Response {
        let changes = self.table(table).into_iter().flat_map(|table| &table.changes);
        let selected = changes.skip(usize::try_from(from).unwrap_or(0)).take(CHANGES_PER_RESPONSE);
        Response::Changes(selected.map(|row| Row::clone(row)).collect())
    }

    pub(super) fn view(&self) -> Vec<TableView> {
        let view = |table: &Table| TableView {
            name: table.spec.name.clone(),
            unique: table.spec.unique.name().into(),
            tail: table.rows[table.rows.len().saturating_sub(ROWS_IN_VIEW)..]
                .iter()
                .map(|row| Row::clone(row))
                .collect(),
            rows: table.rows.len(),
            duplicates: table.duplicates,
            rejected: table.rejected,
        };
        self.tables.iter().map(view).collect()
    }
}
