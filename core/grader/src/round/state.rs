//! Everything that a round knows: its records, what became of them, and the events so far.

use std::collections::VecDeque;

use bytes::Bytes;
pub(super) use lab_common::text::count;
use lab_common::{
    hash::{child_seed, java_hash},
    sorted::SortedMap,
};

use super::{
    Cluster, chaos::Traffic, endpoint::EndpointState, logs::Log, observe::Observed, programs::Programs,
    registry::Registry, relay::Relay,
};
use crate::{
    Challenge, Input, Output, Round,
    report::{Event, EventKind, FiredFault, Lane, Place, RoundReport, Violation},
};

/// The number of events after which a round keeps only faults and changes of the program's state.
const MAX_EVENTS: usize = 20_000;
/// The number of records that a round tracks although they were not in its input.
const MAX_FOREIGN: usize = 200;

/// A topic's name and a partition's index.
pub(super) type Partition = (String, i32);

#[derive(Clone, Debug)]
pub(super) struct Record {
    pub name: String,
    pub key: Bytes,
    /// `None` is a tombstone.
    pub value: Option<Bytes>,
    pub role: Role,
    /// Where it is in the input topic.
    pub places: Vec<Place>,
    /// How often it has reached its destination.
    pub arrivals: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Valid,
    /// It belongs in the dead-letter topic.
    Invalid,
    /// It was written in an aborted transaction, and must not be processed.
    Aborted,
    /// The program made it up, or sent it to the wrong place.
    Foreign,
    /// The round names it, but cannot expect it anywhere.
    Unjudged,
}

impl Record {
    pub(crate) fn is_invalid(&self) -> bool {
        self.role == Role::Invalid
    }

    pub(crate) fn is_expected(&self) -> bool {
        matches!(self.role, Role::Valid | Role::Invalid)
    }
}

/// A record that reached the endpoint or became visible in the output topic.
#[derive(Clone, Debug)]
pub(super) struct Arrival {
    pub record: usize,
    /// The POST or the append.
    pub event: Option<usize>,
    /// Its place in the output topic, or `None` for a POST.
    pub at: Option<Place>,
    /// The key that it had instead of its input's, as text for a sentence.
    pub wrong_key: Option<String>,
    /// The text that was posted for an Avro record instead of its fields, or the changed value of a dead letter.
    pub wrong_value: Option<String>,
}

pub(super) struct State {
    pub challenge: Challenge,
    pub round: Round,
    pub cluster: Cluster,
    pub rng: fastrand::Rng,
    pub now: u64,
    pub wall_ms: i64,
    pub deadline: Option<u64>,
    pub outputs: Vec<Output>,
    /// The results of [`Output::Act`] that no script has taken yet.
    pub acted: VecDeque<Result<(), String>>,
    /// The result of [`Output::Check`], until the script takes it.
    pub checked: Option<Result<Bytes, String>>,

    pub relay: Relay,
    pub observed: Observed,
    pub programs: Programs,
    pub endpoint: EndpointState,
    pub registry: Registry,
    pub logs: SortedMap<Partition, Log>,
    /// All that the program produced, fetched and committed. Only `chaos` keeps it.
    pub traffic: Option<Traffic>,

    pub records: Vec<Record>,
    /// The record that each output stands for. Except with Avro, the output is the value itself.
    pub by_value: SortedMap<Bytes, usize>,
    pub by_place: SortedMap<Partition, SortedMap<i64, usize>>,
    pub arrivals: Vec<Arrival>,
    /// The last time at which a record arrived for the first time, or the program got something new to do.
    pub progress_at: u64,
    pub events: Vec<Event>,
    /// The rule of Kafka that explains an event, by event index.
    pub event_notes: SortedMap<usize, String>,

    /// The violations that a script found itself.
    pub violations: Vec<Violation>,
    pub notes: Vec<String>,
    /// Why the round's fault did not fire.
    pub unfired: Option<String>,
    pub remainder: Option<super::Remainder>,
    /// A sentence on any other reason why the round cannot pass, even without a violation.
    pub doubt: Option<String>,
    /// A sentence on what a pass shows, if that is not that every record arrived.
    pub proof: Option<String>,
    pub faults: Vec<FiredFault>,
    /// Whether the script stopped waiting for the missing records, which therefore count as stalled.
    pub has_stalled: bool,
    pub report: Option<RoundReport>,
}

impl State {
    pub(super) fn new(challenge: Challenge, round: Round, seed: u64, wall_ms: i64) -> Self {
        Self {
            cluster: Cluster::of(&challenge),
            // A round is the same whether it runs alone or after others.
            rng: fastrand::Rng::with_seed(child_seed(seed, java_hash(&round.name).unsigned_abs().into())),
            challenge,
            round,
            now: 0,
            wall_ms,
            deadline: None,
            outputs: Vec::new(),
            acted: VecDeque::new(),
            checked: None,
            relay: Relay::default(),
            observed: Observed::default(),
            programs: Programs::default(),
            endpoint: EndpointState::default(),
            registry: Registry::default(),
            logs: SortedMap::new(),
            traffic: None,
            records: Vec::new(),
            by_value: SortedMap::new(),
            by_place: SortedMap::new(),
            arrivals: Vec::new(),
            progress_at: 0,
            events: Vec::new(),
            event_notes: SortedMap::new(),
            violations: Vec::new(),
            notes: Vec::new(),
            unfired: None,
            remainder: None,
            doubt: None,
            proof: None,
            faults: Vec::new(),
            has_stalled: false,
            report: None,
        }
    }

    pub(super) fn receive(&mut self, now: u64, input: Input) {
        self.now = self.now.max(now);
        match input {
            Input::Wake => {}
            Input::Connected { conn, run, broker } => self.accept(conn, run, broker),
            Input::Request { conn, frame } => self.receive_request(conn, frame),
            Input::Disconnected { conn } => self.disconnect(conn),
            Input::Response { conn, frame } => self.receive_response(conn, frame),
            Input::BrokerClosed { conn } => self.close(conn),
            Input::Post { id, run, body, idempotency_key } => self.receive_post(id, run, body, idempotency_key),
            Input::Printed { run, text } => self.receive_output(run, &text),
            Input::Busy { run } => self.programs.runs[run].busy_at = self.now,
            Input::Exited { run, exit } => self.receive_exit(run, exit),
            Input::Acted(result) => self.acted.push_back(result),
            Input::Checked(result) => self.checked = Some(result),
            Input::Registered(result) => self.registry.registered.push_back(result),
            Input::Lookup { run, method, path, status } => self.receive_lookup(run, &method, &path, status),
        }
    }

    /// Forwards the requests and completes the POSTs that are not held. Returns whether there were any.
    pub(crate) fn pump(&mut self) -> bool {
        let has_forwarded = self.forward_requests();
        let has_completed = self.complete_posts();
        has_forwarded || has_completed
    }

    /// Whether `time` has come. If it has not, the driver will wake the grader then.
    pub(crate) fn is_past(&mut self, time: u64) -> bool {
        if time > self.now {
            self.deadline = Some(self.deadline.map_or(time, |other| other.min(time)));
        }
        time <= self.now
    }

    /// Adds an event at the current time, and returns its index.
    pub(super) fn log(&mut self, event: Event) -> Option<usize> {
        use EventKind::{Committed, Effect, Fetched, Input, Lookup, Produced, Rejected, Transaction};
        let is_routine =
            matches!(event.kind, Input | Fetched | Produced | Committed | Transaction | Effect | Rejected | Lookup);
        assert!(event.cause.is_none_or(|cause| cause < self.events.len()), "an event follows its cause");
        let limit = if is_routine { MAX_EVENTS } else { 2 * MAX_EVENTS };
        if self.events.len() >= limit {
            return None;
        }
        self.events.push(Event { at_ms: self.now, ..event });
        Some(self.events.len() - 1)
    }

    pub(super) fn note(&mut self, event: Option<usize>, note: impl Into<String>) {
        if let Some(event) = event {
            self.event_notes.insert(event, note.into());
        }
    }

    /// Returns the index of the latest event that satisfies `matches`.
    pub(super) fn latest(&self, matches: impl Fn(&Event) -> bool) -> Option<usize> {
        self.events.iter().rposition(matches)
    }

    pub(crate) fn add_record(&mut self, name: String, key: Bytes, value: Option<Bytes>, role: Role) -> usize {
        let index = self.records.len();
        if let Some(value) = &value
            && role != Role::Foreign
        {
            self.by_value.insert(value.clone(), index);
        }
        self.records.push(Record { name, key, value, role, places: Vec::new(), arrivals: 0 });
        index
    }

    /// Returns the record that stands for `text`, which the program should not have sent.
    pub(crate) fn foreign(&mut self, text: &[u8]) -> usize {
        let name = format!("{:?}", excerpt(text));
        let known: Vec<usize> = (0..self.records.len()).filter(|it| self.records[*it].role == Role::Foreign).collect();
        assert!(known.len() <= MAX_FOREIGN + 1, "one record stands for all foreign ones beyond the limit");
        let same = known.iter().find(|it| self.records[**it].name == name).or(known.get(MAX_FOREIGN)).copied();
        match same {
            Some(record) => record,
            None => self.add_record(name, Bytes::new(), None, Role::Foreign),
        }
    }

    pub(crate) fn arrive(&mut self, arrival: Arrival) {
        let record = &mut self.records[arrival.record];
        if record.arrivals == 0 && record.is_expected() {
            self.progress_at = self.now;
            self.programs.idle_exits = 0;
        }
        record.arrivals += 1;
        // A few duplicates prove as much as all of them, and a looping program makes any number.
        if record.arrivals <= 10 {
            self.arrivals.push(arrival);
        }
    }

    pub(super) fn missing(&self) -> impl Iterator<Item = usize> {
        (0..self.records.len()).filter(|it| self.records[*it].is_expected() && self.records[*it].arrivals == 0)
    }

    /// Names some records for a sentence: "order-7303", or "order-7303 and 4 other records".
    pub(super) fn names(&self, records: &[usize]) -> String {
        match records {
            [] => "no record".into(),
            [one] => self.records[*one].name.clone(),
            [first, others @ ..] => {
                format!("{} and {}", self.records[*first].name, count(others.len(), "other record"))
            }
        }
    }

    pub(super) fn progress(&self) -> String {
        let expected = self.records.iter().filter(|record| record.is_expected()).count();
        let fault = self.latest(|event| event.kind == EventKind::Fault).map(|event| &self.events[event].label);
        let done = match self.programs.runs.iter().any(|run| run.has_connected) {
            false => "waiting for the program to connect".into(),
            true if expected == 0 => "running".into(),
            true => format!("{} of {expected} records", expected - self.missing().count()),
        };
        fault.map_or_else(|| done.clone(), |fault| format!("{done}; last fault: {fault}"))
    }
}

impl Event {
    pub(super) fn new(kind: EventKind, lane: Lane, label: impl Into<String>, text: impl Into<String>) -> Self {
        Self { kind, lane, label: label.into(), text: text.into(), ..Self::default() }
    }
}

impl Place {
    pub(super) fn new((topic, partition): &Partition, offset: i64) -> Self {
        Self { topic: topic.clone(), partition: *partition, offset }
    }

    pub(super) fn partition(&self) -> Partition {
        (self.topic.clone(), self.partition)
    }

    /// Returns the partition's name, such as `orders-1`.
    pub(super) fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }

    pub(super) fn is_beside(&self, other: &Self) -> bool {
        self.partition == other.partition && self.topic == other.topic
    }
}

/// Returns the start of a program's bytes as text.
pub(super) fn excerpt(bytes: &[u8]) -> String {
    const MAX_BYTES: usize = 48;
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(MAX_BYTES)]);
    format!("{text}{}", if bytes.len() > MAX_BYTES { "…" } else { "" })
}
