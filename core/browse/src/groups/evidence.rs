//! Examines the records at which a group has stopped.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::records::{Format, Record, State};

/// The fewest records that make a property usual.
const MIN_USUAL: usize = 3;
/// The most fields of a JSON value that are compared.
const MAX_FIELDS: usize = 64;

/// The result of reading a partition around a group's offset.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    /// The offset from which the group would read.
    pub(super) from: i64,
    /// The offset up to which the records were read.
    pub(super) until: i64,
    /// The first record from there that is neither a marker nor aborted.
    pub(super) next: Option<i64>,
    /// The first record from there that differs from nearly all others.
    pub(super) suspect: Option<Suspect>,
    /// The number of records that wait before the suspect.
    pub(super) before_suspect: usize,
    /// The record just before `from`, if it differs from nearly all others. The group may not have processed it,
    /// because librdkafka by default stores an offset when it hands the record over (`enable.auto.offset.store`).
    pub(super) previous: Option<Suspect>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Suspect {
    pub(super) offset: i64,
    /// A predicate that says how the record differs.
    pub(super) difference: String,
}

impl Evidence {
    /// Examines `records`, which are all records from somewhat before `from` up to `until`, in order.
    pub fn of(records: &[Record], from: i64, until: i64) -> Self {
        let records: Vec<&Record> = records.iter().filter(|record| record.state.is_delivered()).collect();
        let shapes: Vec<(i64, Shape)> = records.iter().map(|record| (record.offset, Shape::of(record))).collect();
        let waiting = &records[records.partition_point(|record| record.offset < from)..];
        let corrupt = waiting.iter().find(|record| record.state == State::Corrupt);
        let corrupt = corrupt.map(|it| Suspect { offset: it.offset, difference: "is in a corrupt batch".into() });
        let suspect = corrupt.into_iter().chain(first_outlier(&shapes, from)).min_by_key(|it| it.offset);
        let before_suspect = suspect.as_ref().map_or(0, |it| waiting.partition_point(|other| other.offset < it.offset));
        let previous = first_outlier(&shapes, from.saturating_sub(1)).filter(|it| it.offset < from);
        Self { from, until, next: waiting.first().map(|record| record.offset), suspect, before_suspect, previous }
    }

    /// Keeps a suspect only if it is the next record, and the record before it does not stand out too.
    pub(super) fn about_next_record(self) -> Self {
        let is_next = self.before_suspect == 0 && self.previous.is_none();
        if is_next { self } else { Self { suspect: None, before_suspect: 0, previous: None, ..self } }
    }

    pub(super) fn has_suspect(&self) -> bool {
        self.suspect.is_some() || self.previous.is_some()
    }
}

/// The properties of a record on which a deserializer depends.
struct Shape {
    /// A predicate such as `is JSON`.
    format: String,
    /// The type of each top-level field, if the value is a complete JSON object without a schema.
    fields: Option<BTreeMap<String, &'static str>>,
}

impl Shape {
    fn of(record: &Record) -> Self {
        let plain = |format: &str| Self { format: format.into(), fields: None };
        let Some(value) = &record.value else { return plain("is a tombstone") };
        match (&value.schema, value.format) {
            _ if value.size == 0 => plain("has an empty value"),
            (Some(schema), _) if value.problem.is_some() => plain(&format!("is invalid {}", schema.format)),
            (Some(schema), _) => plain(&format!("is {}", schema.format)),
            (None, Format::Json) => Self { fields: fields(&value.text), ..plain("is JSON") },
            (None, Format::Text) if value.text.trim_start().starts_with('{') => plain("is invalid JSON"),
            (None, Format::Text) => plain("is plain text"),
            (None, Format::Bytes) => plain("is binary"),
        }
    }

    /// Returns a predicate about the field `name`, or `None` if the fields are not known.
    fn field(&self, name: &str) -> Option<String> {
        Some(match self.fields.as_ref()?.get(name) {
            Some(kind) => format!("has {kind} in the field {name}"),
            None => format!("lacks the field {name}"),
        })
    }
}

fn fields(json: &str) -> Option<BTreeMap<String, &'static str>> {
    let Ok(Value::Object(object)) = serde_json::from_str(json) else { return None };
    let kind = |value: &Value| match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "an array",
        Value::Object(_) => "an object",
    };
    Some(object.iter().map(|(name, value)| (name.clone(), kind(value))).collect())
}

/// Returns the first record at or after `from` whose format or fields are rare.
fn first_outlier(shapes: &[(i64, Shape)], from: i64) -> Option<Suspect> {
    let format = outlier(shapes, from, |shape| Some(shape.format.clone()));
    let names: BTreeSet<&String> =
        shapes.iter().flat_map(|(_, shape)| shape.fields.iter().flatten()).map(|it| it.0).collect();
    let fields = names.into_iter().take(MAX_FIELDS).filter_map(|name| outlier(shapes, from, |shape| shape.field(name)));
    format.into_iter().chain(fields).min_by_key(|it| it.offset)
}

/// Returns the first record at or after `from` whose `property` is rare. A property of a record before `from` does not
/// count, because the group has got past it.
fn outlier(shapes: &[(i64, Shape)], from: i64, property: impl Fn(&Shape) -> Option<String>) -> Option<Suspect> {
    let values: Vec<(i64, String)> = shapes.iter().filter_map(|(at, shape)| Some((*at, property(shape)?))).collect();
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for (_, value) in &values {
        *counts.entry(value).or_default() += 1;
    }
    let (usual, count) = counts.into_iter().max_by_key(|(_, count)| *count)?;
    // An additional field breaks few consumers, and optional fields are common.
    if count < MIN_USUAL || values.len() - count > (values.len() / 10).max(1) || usual.starts_with("lacks") {
        return None;
    }
    let (handled, waiting) = values.split_at(values.partition_point(|(offset, _)| *offset < from));
    let (offset, value) = waiting.iter().find(|(_, it)| it != usual && handled.iter().all(|(_, other)| other != it))?;
    Some(Suspect { offset: *offset, difference: format!("{value}, whereas the typical record around it {usual}") })
}
