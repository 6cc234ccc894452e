//! Follows each record that the relay has seen until a broker acknowledges it or a log has it. What remains was sent
//! with `acks=0` or was rejected, and was never stored.

use lab_common::{
    hash::Fold,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::batch::Record;

use super::traffic::MAX_TRACKED;
use crate::{
    Exit,
    report::{Event, EventKind},
    round::{
        call::Request,
        state::{Role, State, count, excerpt},
        violation::ViolationKind,
    },
};

#[derive(Default)]
pub(in crate::round) struct Sends {
    /// The topics whose records are matched with the input instead.
    matched_topics: Vec<String>,
    /// The number of records in Produce requests, retries included.
    pub seen: usize,
    /// The number of records that were found in a log without an acknowledgement, as with `acks=0`.
    pub found: usize,
    open: SortedMap<u64, Send>,
    settled: SortedSet<u64>,
}

#[derive(Clone)]
struct Send {
    run: usize,
    at_ms: u64,
    /// The number of events before it.
    events: usize,
    topic: String,
    value: String,
    acks: i16,
}

/// Hashes what stays the same if an application sends a record again itself, perhaps to a dead-letter topic.
fn content(record: &Record) -> u64 {
    let mut fold = Fold::default();
    fold.bytes(record.key.as_deref().unwrap_or_default());
    fold.bytes(record.value.as_deref().unwrap_or_default());
    fold.finish()
}

impl Sends {
    pub fn new(matched_topics: Vec<String>) -> Self {
        Self { matched_topics, ..Self::default() }
    }

    pub fn see(&mut self, request: &Request, at_ms: u64, events: usize) {
        for write in request.writes() {
            self.seen += write.records.len();
            let topic = &write.partition.0;
            // A failed write fails its whole transaction, which the application cannot overlook.
            if self.seen > MAX_TRACKED || request.transaction().is_some() || self.matched_topics.contains(topic) {
                continue;
            }
            for record in &write.records {
                let content = content(record);
                if !self.settled.contains(&content) && !self.open.contains_key(&content) {
                    let value = excerpt(record.value.as_deref().unwrap_or_default());
                    let acks = request.acks().unwrap_or_default();
                    self.open
                        .insert(content, Send { run: request.run, at_ms, events, topic: topic.clone(), value, acks });
                }
            }
        }
    }

    /// Notes that a log has `records`.
    pub fn store(&mut self, records: &[Record]) {
        let open_before = self.open.len();
        self.settle(records);
        self.found += open_before - self.open.len();
    }

    /// Notes that a broker has acknowledged `records`, or that a log has them.
    pub fn settle(&mut self, records: &[Record]) {
        if self.open.is_empty() {
            return;
        }
        for content in records.iter().map(content) {
            if self.open.remove(&content).is_some() {
                self.settled.insert(content);
            }
        }
    }
}

impl State {
    /// Returns the runs that have failed or were stopped so far. Nothing says that their last sends succeeded.
    pub(super) fn interrupted_runs(&self) -> Vec<usize> {
        let runs = self.programs.runs.iter().enumerate();
        let interrupted = runs
            .filter(|(_, run)| run.is_killed || run.is_stopping || run.exit.is_some_and(|it| it != Exit::Status(0)));
        interrupted.map(|(run, _)| run).collect()
    }

    /// Whether a running instance has yet to store a record that it sent by `at_ms`.
    pub(super) fn is_resending(&self, at_ms: u64) -> bool {
        self.frames().sends.open.values().any(|send| send.at_ms <= at_ms && !self.has_exited(send.run))
    }

    /// Reports the records that were sent by `at_ms` and never stored, except those of the `interrupted` runs.
    pub(super) fn judge_sends(&mut self, at_ms: u64, interrupted: &[usize]) {
        let open = self.frames().sends.open.values().filter(|send| send.at_ms <= at_ms).cloned();
        // With acks=0, the client reported success at once, so a later failure of the program does not cover the record.
        let is_excused =
            |send: &Send| interrupted.contains(&send.run) && (send.acks != 0 || self.programs.runs[send.run].is_killed);
        let (excused, lost): (Vec<Send>, Vec<Send>) = open.partition(is_excused);
        if !excused.is_empty() {
            let records = count(excused.len(), "record");
            self.notes
                .push(format!("Not judged: {records} that an instance was sending when it failed or was killed."));
        }
        let Some(first) = lost.iter().min_by_key(|send| send.events) else { return };
        let name = format!("{:?} for {}", first.value, first.topic);
        let how = if first.acks == 0 { "was sent with acks=0" } else { "failed, and was not sent again" };
        let summary = format!("The logs lack {} that the program sent. {name} {how}.", count(lost.len(), "record"));
        let record = self.add_record(name, Default::default(), None, Role::Unjudged);
        let next =
            |matches: fn(&Event) -> bool| (first.events..self.events.len()).find(|it| matches(&self.events[*it]));
        let fault = next(|event| event.kind == EventKind::Fault);
        let outcome = match first.acks {
            0 => next(|event| event.kind == EventKind::Produced),
            _ => next(|event| event.kind == EventKind::Rejected),
        };
        self.violations.push(self.violation(ViolationKind::Lost, summary, vec![record], &[fault, outcome]));
    }
}
