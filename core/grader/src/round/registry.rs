//! The round's Schema Registry: the versions that the grader registers, the program's requests, and their part in a verdict.

use std::collections::VecDeque;

use lab_common::sorted::SortedMap;
use serde_json::json;

use super::{
    avro::{Change, Schema, record_text},
    state::{Arrival, Role, State, excerpt},
    tasks::Lab,
    violation::ViolationKind,
};
use crate::{
    Output,
    report::{Event, EventKind, Lane, Violation},
};

#[derive(Default)]
pub(super) struct Registry {
    /// The results of [`Output::Register`] that no script has taken yet.
    pub registered: VecDeque<Result<i32, String>>,
    /// The versions of the input's subject. Version 1 has the index 0.
    versions: Vec<Version>,
    /// The index of the version that each record was written with.
    writers: SortedMap<usize, usize>,
    lookups: Vec<Lookup>,
    other_subjects: usize,
}

struct Version {
    id: i32,
    schema: Schema,
    change: Option<Change>,
    event: Option<usize>,
}

/// A request of the program.
struct Lookup {
    run: usize,
    event: usize,
    found: Found,
}

/// The schema in a response, by the index of its version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Found {
    Exact(usize),
    Latest(usize),
    Nothing,
    /// The request failed in an outage.
    Unavailable,
    /// The response may have had any schema.
    Unknown,
}

impl Lab {
    /// Registers the next version of the input's schema, which is the first if there is no `change`. Returns its index.
    pub(super) async fn register(&self, change: Option<Change>) -> Result<usize, String> {
        // As in any shared registry, other subjects take IDs too, so an ID does not follow from a version number.
        let others = self.state().rng.u32(u32::from(change.is_none())..4);
        for _ in 0..others {
            self.state().registry.other_subjects += 1;
            let number = self.state().registry.other_subjects;
            let schema = record_text(&format!("Audit{number}"), &[json!({ "name": "text", "type": "string" })]);
            self.register_text(format!("audit-{number}-value"), schema).await?;
        }
        let (subject, latest) = self.get(|it| (it.subject(), it.registry.versions.last().map(|it| it.schema.clone())));
        let schema = change.iter().fold(latest.unwrap_or_default(), Schema::with);
        let id = self.register_text(subject.clone(), schema.text()).await?;
        let mut state = self.state();
        let index = state.registry.versions.len();
        let number = state.registry.versions.len() + 1;
        let effect = change.as_ref().map(|it| format!(" It {}.", it.describe())).unwrap_or_default();
        let text = format!("Version {number} of {subject} was registered with schema ID {id}.{effect}");
        let kind = if change.is_some() { EventKind::Fault } else { EventKind::Note };
        let event = state.log(Event::new(kind, Lane::Registry, format!("Version {number}, ID {id}"), text));
        state.note(event, change.as_ref().map_or("", Change::rule));
        state.registry.versions.push(Version { id, schema, change, event });
        Ok(index)
    }

    async fn register_text(&self, subject: String, schema: String) -> Result<i32, String> {
        let attempt = async || {
            self.state().outputs.push(Output::Register { subject: subject.clone(), schema: schema.clone() });
            self.wait(|state| state.registry.registered.pop_front()).await
        };
        self.retry("register a schema", attempt).await
    }

    /// Writes one order to every partition for each of `versions`, which are indexes.
    pub(crate) async fn feed_orders(&self, versions: &[usize]) -> Result<(), String> {
        let records = self.state().generate_orders(versions);
        self.write(&records).await
    }
}

impl State {
    /// Returns the subject of the input's values under `TopicNameStrategy`, the serializers' default.
    fn subject(&self) -> String {
        format!("{}-value", self.challenge.input.topic)
    }

    fn generate_orders(&mut self, versions: &[usize]) -> Vec<usize> {
        let partitions = self.challenge.input.partitions as usize;
        let records = self.generate(versions.len() * partitions, Role::Valid);
        for (position, &index) in records.iter().enumerate() {
            let record = &mut self.records[index];
            let writer = versions[position / partitions];
            let Version { id, schema, .. } = &self.registry.versions[writer];
            let (value, expected) = schema.generate(*id, &record.name, &mut self.rng);
            let placeholder = record.value.replace(value).unwrap_or_default();
            self.by_value.remove(&placeholder);
            self.by_value.insert(expected.into(), index);
            self.registry.writers.insert(index, writer);
        }
        records
    }

    pub(crate) fn receive_lookup(&mut self, run: usize, method: &str, path: &str, status: u16) {
        if self.programs.runs[run].is_killed {
            return;
        }
        let found = match status {
            200 => self.found_at(path),
            503 => Found::Unavailable,
            _ => Found::Nothing,
        };
        let version = |index: usize| format!("version {} (ID {})", index + 1, self.registry.versions[index].id);
        let (label, result) = match found {
            Found::Exact(index) => (format!("Get ID {}", self.registry.versions[index].id), version(index)),
            Found::Latest(index) => ("Get latest".into(), version(index)),
            Found::Nothing | Found::Unavailable | Found::Unknown => {
                (format!("Status {status}"), format!("status {status}"))
            }
        };
        let request = excerpt(format!("{method} {path}").as_bytes());
        let text = format!("{} sent {request}, and got {result}.", self.instance(run));
        let event = Event::new(EventKind::Lookup, self.lane(run), label, text);
        let event = self.log(Event { to: Some(Lane::Registry), ..event });
        if let Some(event) = event {
            self.registry.lookups.push(Lookup { run, event, found });
        }
    }

    fn found_at(&self, path: &str) -> Found {
        let versions = &self.registry.versions;
        let subject = self.subject();
        match path.split('/').filter(|part| !part.is_empty()).collect::<Vec<_>>()[..] {
            ["schemas", "ids", id] | ["schemas", "ids", id, "schema"] => {
                versions.iter().position(|it| id.parse() == Ok(it.id)).map_or(Found::Nothing, Found::Exact)
            }
            ["subjects", name, "versions", "latest" | "-1", ..] if name == subject => {
                versions.len().checked_sub(1).map_or(Found::Unknown, Found::Latest)
            }
            ["subjects", name, "versions", number, ..] if name == subject => {
                (0..versions.len()).find(|it| number.parse() == Ok(it + 1)).map_or(Found::Unknown, Found::Exact)
            }
            _ => Found::Unknown,
        }
    }

    /// Returns the run of each request that failed in an outage.
    pub(crate) fn failed_lookups(&self) -> impl Iterator<Item = usize> {
        self.registry.lookups.iter().filter(|it| it.found == Found::Unavailable).map(|it| it.run)
    }

    pub(crate) fn has_schema_changed(&self) -> bool {
        self.registry.versions.len() > 1
    }

    /// Returns the record that most probably stopped `run`, among those that it fetched and would have posted next.
    pub(crate) fn undecoded(&self, run: usize) -> Option<usize> {
        let known = self.programs.runs.get(run).filter(|_| self.has_schema_changed())?;
        let is_posted = |record: usize| self.arrivals.iter().any(|it| it.record == record && it.event > known.started);
        let next = known.positions.iter().filter_map(|(partition, position)| {
            let fetched = self.by_place.get(partition)?.range(position.lowest..position.next.max(position.lowest));
            fetched.map(|(_, record)| *record).find(|record| !is_posted(*record))
        });
        // The version that the program has not decoded for the longest time is the least likely to work.
        let last_decoded = |record: &usize| {
            let is_alike = |other| self.registry.writers.get(other) == self.registry.writers.get(record);
            self.arrivals.iter().rposition(|it| it.wrong_value.is_none() && is_alike(&it.record))
        };
        next.min_by_key(last_decoded)
    }

    /// Explains a violation by the schema of its first record. `run` fetched that record, and `symptoms` are the events
    /// that show the violation. Returns `None` if the record is not Avro.
    pub(crate) fn about_schema(
        &self,
        kind: ViolationKind,
        summary: &str,
        records: &[usize],
        run: usize,
        symptoms: &[Option<usize>],
    ) -> Option<Violation> {
        let record = records[0];
        let writer = *self.registry.writers.get(&records[0])?;
        let is_fetch = |event: &Event| event.kind == EventKind::Fetched && event.records.contains(&record);
        let end = symptoms.iter().flatten().min().copied().unwrap_or(self.events.len());
        let fetched = self.events[..end].iter().rposition(is_fetch)?;
        let (cause, lookup) = self.diagnose(run, writer, end);
        let changed = match lookup.map(|it| it.found) {
            Some(Found::Latest(latest) | Found::Exact(latest)) => &self.registry.versions[latest.max(writer)],
            _ => &self.registry.versions[writer],
        };
        let name = &self.records[record].name;
        let id = self.registry.versions[writer].id;
        let summary = format!("{summary} {name} has schema ID {id} (version {}){}.", writer + 1, cause.clause);
        let lookup = lookup.map(|it| it.event);
        let context = [changed.event.filter(|_| changed.change.is_some()), lookup, Some(fetched)];
        let candidates = [&symptoms[..symptoms.len().min(1)], &context, symptoms].concat();
        let mut violation = self.violation(kind, summary, records.to_vec(), &candidates);
        for step in &mut violation.steps {
            if step.event == fetched {
                step.note = format!("The value of {name} begins with a zero byte and schema ID {id}.");
            }
            if step.event == lookup.unwrap_or(fetched) {
                step.note = format!("{} {}", step.note, cause.rule).trim().into();
            }
        }
        Some(violation)
    }

    /// Returns what the requests of `run` before the event `end` say about the version `writer`, and the most telling one.
    fn diagnose(&self, run: usize, writer: usize, end: usize) -> (Cause, Option<&Lookup>) {
        let own: Vec<&Lookup> = self.registry.lookups.iter().filter(|it| it.run == run && it.event < end).collect();
        let last = own.last().copied();
        let exact = own.iter().rfind(|it| it.found == Found::Exact(writer));
        // An outage is not the cause if the program cannot decode the version even with its schema.
        let is_decoded =
            |it: &Arrival| it.wrong_value.is_none() && self.registry.writers.get(&it.record) == Some(&writer);
        if let Some(failed) = own.iter().rfind(|it| it.found == Found::Unavailable)
            && (exact.is_none() || self.arrivals.iter().any(is_decoded))
        {
            return (UNAVAILABLE, Some(*failed));
        }
        if let Some(exact) = exact {
            return (RETRIEVED, Some(*exact));
        }
        match last.map(|it| it.found) {
            _ if own.iter().any(|it| it.found == Found::Unknown) => (UNKNOWN, last),
            Some(Found::Latest(latest)) if latest == writer => (RETRIEVED, last),
            Some(Found::Latest(_)) => (LATEST, last),
            Some(_) => (OTHER, last),
            None => (NONE, None),
        }
    }
}

/// The end of a violation's summary, and the rule that the program missed.
struct Cause {
    clause: &'static str,
    rule: &'static str,
}

const NONE: Cause = Cause {
    clause: ", and the program requested no schema from the registry",
    rule: "Only the schema with that ID can decode the rest.",
};
const LATEST: Cause = Cause {
    clause: ", but the program requested the latest version instead",
    rule: "The version that is the latest at one time need not be the one that a record was written with.",
};
const OTHER: Cause = Cause {
    clause: ", which the program did not request",
    rule: "A cached schema fits only the records that carry its ID.",
};
const RETRIEVED: Cause = Cause {
    clause: ", which the program had retrieved",
    rule: "A consumer decodes with this writer's schema, and resolves the result to a reader's schema that accepts it.",
};
const UNAVAILABLE: Cause = Cause {
    clause: ", and the registry was unavailable when the program needed that schema",
    rule: "The record is valid and the failure is transient, so retry, or exit without committing its offset.",
};
const UNKNOWN: Cause = Cause { clause: "", rule: "" };
