//! Picks the three or four events that show how a violation came about.

use std::ops::Range;

use lab_common::order::Order;

use super::{observe::Append, state::State, violation::ViolationKind};
use crate::{
    Exit,
    challenge::Endpoint,
    report::{
        Event,
        EventKind::{self, *},
        Lane, Place, Step, Violation,
    },
};

const MAX_STEPS: usize = 4;
/// The events that interrupt a program.
const ENDS: &[EventKind] = &[Killed, Exited, Paused, Terminated];

impl State {
    /// Builds a violation from candidate events, the most telling first.
    pub(super) fn violation(
        &self,
        kind: ViolationKind,
        summary: String,
        affected: Vec<usize>,
        candidates: &[Option<usize>],
    ) -> Violation {
        let mut events: Vec<usize> = Vec::new();
        for event in candidates.iter().flatten() {
            if events.len() < MAX_STEPS && !events.contains(event) {
                events.push(*event);
            }
        }
        events.order_by(Ord::cmp);
        let steps = events.into_iter().map(|event| self.step(kind, event, affected.first().copied()));
        let record = affected.first().map(|record| self.records[*record].name.clone());
        let is_time_limit = kind.is_time_limit();
        Violation { kind: kind.name().into(), record, steps: steps.collect(), affected, summary, is_time_limit }
    }

    /// Describes an event as a step towards a violation of `kind` that affects `record`.
    fn step(&self, kind: ViolationKind, index: usize, record: Option<usize>) -> Step {
        let event = &self.events[index];
        let subject = record.filter(|_| kind == ViolationKind::Reordered).and_then(|it| self.overtaken(it));
        let subject = record.into_iter().chain(subject).find(|record| event.records.contains(record));
        // An event is named after the first of its records, which may not be the one in question.
        let name = |record: usize| self.records[record].name.as_str();
        let text =
            subject.map_or_else(|| event.text.clone(), |it| event.text.replacen(name(event.records[0]), name(it), 1));
        let mut note = self.event_notes.get(&index).cloned().unwrap_or_default();
        let place = record.and_then(|record| self.records[record].places.last());
        match (kind, event.kind, self.observed.appends.get(&index)) {
            (ViolationKind::Duplicated, Effect, _)
                if event.records.iter().filter(|it| Some(**it) == record).count() > 1 =>
            {
                note = "This one POST held the record twice.".into();
            }
            (ViolationKind::Lost, Aborted, _) if event.lane != Lane::Kafka => {
                note = "An abort does not rewind the consumer, so its next poll continues after these records.".into();
            }
            (ViolationKind::Duplicated, _, Some(append)) if self.has_transactions() && !append.is_transactional => {
                note = "It was not part of a transaction.".into();
            }
            (ViolationKind::Duplicated, _, Some(append)) if !append.has_producer_id && !self.has_transactions() => {
                note = "The batch had no producer ID, so the broker cannot recognize a retry.".into();
            }
            (ViolationKind::Lost, _, Some(Append { acks: 0, .. })) => {
                note = "With acks=0, a producer never learns of a failure.".into()
            }
            (ViolationKind::Lost, _, Some(Append { acks: 1, .. })) => {
                note = "With acks=1, the leader responds before any follower has the record.".into();
            }
            (ViolationKind::Stalled, _, Some(Append { is_transactional: true, .. })) => {
                note = "The transaction was never committed, so read_committed consumers do not see it.".into();
            }
            (ViolationKind::Stalled, Assigned, _) if self.is_unused_assignment(index) => {
                note = "The instance never sent a Fetch request for these partitions.".into();
            }
            (ViolationKind::Lost, Rejected, _) if event.lane == Lane::Kafka || self.challenge.stdin => {
                note = "A failed send shows only in the record's callback or future.".into();
            }
            (ViolationKind::Duplicated, Position, _) => {
                note = "No committed offset was past the record, so it was fetched again.".into()
            }
            (ViolationKind::Lost | ViolationKind::Stale, Started, _) => {
                note = "What it had in memory was gone, but its committed offsets were not.".into()
            }
            (ViolationKind::Lost | ViolationKind::Stale, Committed | Position, _) => {
                let passed = record.zip(place).filter(|(_, place)| is_past(event, place));
                note = passed.map_or(note.clone(), |(it, at)| {
                    format!("That is past {} at offset {}. {note}", name(it), at.offset)
                });
            }
            (ViolationKind::Lost, Exited, _)
                if self.challenge.stdin && self.programs.runs[0].exit == Some(Exit::Status(0)) =>
            {
                let is_sent =
                    |it: usize| self.events.iter().any(|event| event.kind != Fault && event.records.contains(&it));
                note = record.filter(|it| !is_sent(*it)).map_or(note, |it| {
                    format!("No broker had received {}: a send only adds a record to a buffer.", name(it))
                });
            }
            _ => {}
        }
        Step { event: index, text, note }
    }

    /// Whether the challenge is to write an output for each input, which needs transactions.
    pub(crate) fn has_transactions(&self) -> bool {
        !self.challenge.output.prefix.is_empty()
    }

    /// Returns an earlier record of the same key that first arrived after `record`.
    pub(crate) fn overtaken(&self, record: usize) -> Option<usize> {
        let position = |record: usize| self.arrivals.iter().position(|it| it.record == record);
        let is_same_key = |other: &usize| self.records[*other].key == self.records[record].key;
        (0..record).rev().filter(is_same_key).find(|other| position(*other) > position(record))
    }

    /// Explains a violation of a whole run, such as a crash loop, by the last things that happened to it.
    pub(crate) fn about_run(&self, kind: ViolationKind, summary: String, run: usize) -> Violation {
        let fault = self.last(0..self.events.len(), &[Fault], |_| true);
        let known = &self.programs.runs[run];
        let lane = self.lane(run);
        let since = known.started.unwrap_or_default()..self.events.len();
        let own = |kinds: &[EventKind]| self.last(since.clone(), kinds, |it| it.lane == lane || it.to == Some(lane));
        // A consumer keeps failing at a malformed record, or else at the first that is missing.
        let is_looping = kind == ViolationKind::CrashLoop && self.challenge.output.endpoint != Some(Endpoint::Table);
        let blocked = self.missing().min_by_key(|record| !self.records[*record].is_invalid()).filter(|_| is_looping);
        let fetched = blocked.and_then(|record| self.last(0..since.end, &[Fetched], |it| it.records.contains(&record)));
        let summary = match blocked.filter(|_| fetched.is_some()) {
            Some(record) => format!("{summary} It never got past {}.", self.records[record].name),
            None => summary,
        };
        let [last, previous] = if kind == ViolationKind::Stalled { self.last_events(run) } else { [None; 2] };
        let candidates = [
            own(&[Exited]),
            last,
            own(&[Terminated]),
            fetched,
            self.shared_assignment(run),
            own(&[Rejected, Lookup]),
            fault,
            previous,
            own(&[Effect, Produced]).or(known.started),
        ];
        self.violation(kind, summary, Vec::from_iter(blocked.filter(|_| fetched.is_some())), &candidates)
    }

    /// Explains a wrong row in the table that `run` posted in `post`.
    pub(crate) fn about_table(
        &self,
        kind: ViolationKind,
        summary: String,
        records: Vec<usize>,
        run: usize,
        post: Option<usize>,
    ) -> Violation {
        let record = records[0];
        let all = 0..post.unwrap_or(self.events.len());
        let since = self.programs.runs[run].started.unwrap_or_default()..all.end;
        let at = self.records[record].places.first();
        let is_past = |event: &Event| at.is_some_and(|at| is_past(event, at));
        let is_restart = (0..run).any(|earlier| self.lane(earlier) == self.lane(run));
        let candidates = [
            post,
            self.shared_assignment(run).filter(|event| all.contains(event)),
            self.last(since.clone(), &[Position], is_past),
            self.last(all.clone(), &[Committed], is_past),
            self.programs.runs[run].started.filter(|_| is_restart),
            self.last(all.clone(), &[Input], |it| it.records.contains(&record)),
            self.last(all, &[Fault], |_| true),
            self.last(since, &[Fetched], |it| it.at.as_ref().zip(at).is_some_and(|(a, b)| a.is_beside(b))),
        ];
        self.violation(kind, summary, records, &candidates)
    }

    /// Returns the assignment that gave `run` only a share of the partitions, if the round has noted that as a mistake.
    fn shared_assignment(&self, run: usize) -> Option<usize> {
        let is_own = |event: &Event| event.kind == Assigned && event.to == Some(self.lane(run));
        self.event_notes.keys().copied().find(|event| is_own(&self.events[*event]))
    }

    pub(crate) fn about_records(&self, kind: ViolationKind, summary: String, records: Vec<usize>) -> Violation {
        if let Some(violation) = self.about_decoding(kind, &summary, &records) {
            return violation;
        }
        let record = records[0];
        let arrivals: Vec<usize> =
            self.arrivals.iter().filter(|it| it.record == record).filter_map(|it| it.event).collect();
        let with_it = |kinds: &[EventKind]| self.first(0..self.events.len(), kinds, |it| it.records.contains(&record));
        let candidates = match (kind, &arrivals[..]) {
            (ViolationKind::Lost, _) if self.challenge.stdin => self.unstored(record),
            (ViolationKind::Lost, _) => self.unprocessed(record),
            (ViolationKind::Stalled, _) => {
                let last = |kinds: &[EventKind]| self.last(0..self.final_stop(), kinds, |_| true);
                let mut events = vec![with_it(&[Produced]), last(&[Fault]), last(&[Rejected, Left])];
                let latest: Vec<_> = self.programs.current().into_iter().map(|run| self.last_events(run)).collect();
                events.extend(latest.iter().map(|[last, _]| *last));
                events.push(with_it(&[Fetched]));
                events.extend(latest.iter().map(|[_, previous]| *previous));
                events.push(with_it(&[Input]));
                events
            }
            (ViolationKind::Duplicated, [first, second, ..]) => {
                self.repeated(record, *first.min(second), *first.max(second))
            }
            // The grader does not see when a sink of the application's own receives a record.
            (ViolationKind::Duplicated, _) => self.fetched_again(record),
            (ViolationKind::Reordered, _) => {
                let is_same_key = |other: usize| self.records[other].key == self.records[record].key;
                let other = self
                    .overtaken(record)
                    .or_else(|| self.arrivals.iter().map(|it| it.record).find(|it| is_same_key(*it)));
                let arrival = self.arrivals.iter().find(|it| Some(it.record) == other).and_then(|it| it.event);
                let fault = self
                    .first(0..self.events.len(), &[Fault], |it| other.is_some_and(|other| it.records.contains(&other)));
                vec![arrivals.first().copied(), arrival, fault]
            }
            _ => {
                let [first, second] = [0, 1].map(|copy| arrivals.get(copy).copied());
                vec![first, second, with_it(&[Fault]), with_it(&[Fetched]), with_it(&[Input])]
            }
        };
        self.violation(kind, summary, records, &candidates)
    }

    /// Returns the last event of `run` before the final stop, and the one before that. They show where it stalled.
    pub(crate) fn last_events(&self, run: usize) -> [Option<usize>; 2] {
        let lane = self.lane(run);
        let since = self.programs.runs[run].started.unwrap_or_default()..self.final_stop();
        let mut own = since.rev().filter(|it| self.events[*it].lane == lane || self.events[*it].to == Some(lane));
        [own.next(), own.next()]
    }

    /// Whether `event` gave partitions to a run that never sent a Fetch request.
    fn is_unused_assignment(&self, event: usize) -> bool {
        let run = self.programs.runs.iter().find(|run| run.assigned == Some(event));
        run.is_some_and(|run| run.positions.is_empty() && run.partitions.values().any(|it| !it.is_empty()))
    }

    /// Returns the event at which the grader began to stop the program for good, or else the end of the events. What
    /// followed it, such as a member leaving its group, caused nothing.
    fn final_stop(&self) -> usize {
        let end = self.events.len();
        let has_stopped = self.programs.runs.iter().all(|run| run.exit.is_some());
        let last_start = self.last(0..end, &[Started], |_| true).unwrap_or_default();
        self.first(last_start..end, &[Terminated], |_| has_stopped).unwrap_or(end)
    }

    /// Explains an Avro record that the program fetched, and then misread, skipped or never got past.
    fn about_decoding(&self, kind: ViolationKind, summary: &str, records: &[usize]) -> Option<Violation> {
        let record = records[0];
        let end = self.events.len();
        let at = self.records[record].places.last().filter(|_| self.challenge.has_registry())?;
        let fetched = self.last(0..end, &[Fetched], |it| it.records.contains(&record))?;
        let symptom = match kind {
            ViolationKind::Misread => {
                self.arrivals.iter().find(|it| it.record == record && it.wrong_value.is_some())?.event
            }
            // A record that was lost in a crash, or before any change, has nothing to do with its schema.
            ViolationKind::Lost if !self.has_schema_changed() || self.first(fetched..end, ENDS, |_| true).is_some() => {
                return None;
            }
            ViolationKind::Lost => self.first(fetched..end, &[Committed], |it| is_past(it, at)),
            ViolationKind::Stalled if self.has_schema_changed() => None,
            _ => return None,
        };
        let run = self.programs.runs.iter().rposition(|run| run.started < Some(symptom.unwrap_or(fetched)))?;
        let unreadable = self.first(fetched..end, &[Effect], |it| it.records.is_empty());
        self.about_schema(
            kind,
            summary,
            records,
            run,
            &[symptom, unreadable.filter(|_| kind != ViolationKind::Misread)],
        )
    }

    /// Returns the events behind a record that a producer did not store.
    fn unstored(&self, record: usize) -> Vec<Option<usize>> {
        let all = || 0..self.events.len();
        let sent = self.last(all(), &[Produced, Rejected], |it| it.records.contains(&record));
        let faults = [self.last(all(), &[Fault], |_| true), self.first(all(), &[Fault], |_| true)];
        vec![sent, faults[0], self.last(all(), &[Exited], |_| true), faults[1]]
    }

    /// Returns the events behind a record that a consumer skipped.
    fn unprocessed(&self, record: usize) -> Vec<Option<usize>> {
        let (end, Some(at)) = (self.events.len(), self.records[record].places.last()) else { return Vec::new() };
        let with_it = |kinds: &[EventKind]| self.first(0..end, kinds, |it| it.records.contains(&record));
        let fetched = with_it(&[Fetched]);
        let commit = self.first(0..end, &[Committed], |it| is_past(it, at));
        let resumed = self.first(commit.unwrap_or_default()..end, &[Position], |it| is_past(it, at));
        if let Some(jump) = self.first(0..commit.unwrap_or(end), &[Position], |it| is_past(it, at)) {
            // The program began after the record by itself, before any commit had passed it.
            let committed = self.last(0..jump, &[Committed], |it| it.at.as_ref().is_some_and(|it| it.is_beside(at)));
            let origin = fetched.or(with_it(&[Input]));
            return vec![
                Some(jump),
                committed.or(origin),
                with_it(&[Fault]),
                self.last(0..jump, ENDS, |_| true),
                commit,
            ];
        }
        if fetched.is_none() {
            return vec![with_it(&[Input]), resumed, commit, with_it(&[Fault])];
        }
        if let Some(events) = commit.and_then(|commit| self.failed_before(record, commit)) {
            return events;
        }
        let interruption = self.last(fetched.unwrap_or_default()..resumed.unwrap_or(end), ENDS, |_| true);
        let moved = self.last(fetched.unwrap_or_default()..resumed.unwrap_or(0), &[Assigned], |_| true);
        let fault = self.last(0..end, &[Fault, Rejected], |it| it.records.contains(&record));
        vec![commit, fault, interruption.or(moved), resumed, with_it(&[Aborted]), fetched]
    }

    /// Returns the events behind a record whose output failed, if the same process went on to the `commit` past it. What
    /// happened to the program after that plays no part.
    fn failed_before(&self, record: usize, commit: usize) -> Option<Vec<Option<usize>>> {
        let has_it = |event: &Event| event.records.contains(&record);
        let lane = self.events[commit].lane;
        let fetched = self.last(0..commit, &[Fetched], |it| has_it(it) && it.to == Some(lane))?;
        if self.first(fetched..commit, ENDS, |it| it.lane == lane).is_some() {
            return None;
        }
        let fault = self.last(fetched..commit, &[Fault], has_it);
        let is_its_kill = |event: &Event| event.kind == Killed && fault.is_some() && event.cause == fault;
        if self.events[commit..].iter().any(is_its_kill) {
            return None;
        }
        let written = self.last(fetched..commit, &[Produced], has_it);
        if written.is_some_and(|it| self.observed.appends.get(&it).is_some_and(|append| append.acks != -1)) {
            let leader_crash = self.first(fetched..self.events.len(), &[Fault], has_it);
            return Some(vec![written, leader_crash, Some(commit), Some(fetched)]);
        }
        let rejected = self.last(fetched..commit, &[Rejected], has_it);
        let abort = self.last(fetched..commit, &[Aborted], has_it);
        fault.or(rejected).or(abort).map(|_| vec![Some(commit), rejected, abort, fault, Some(fetched)])
    }

    /// Returns the events behind a record that the program fetched twice.
    fn fetched_again(&self, record: usize) -> Vec<Option<usize>> {
        let end = self.events.len();
        let has_it = |event: &Event| event.records.contains(&record);
        let first = self.first(0..end, &[Fetched], has_it);
        let second = self.first(first.map_or(end, |it| it + 1)..end, &[Fetched], has_it);
        let between = first.unwrap_or_default()..second.unwrap_or(end);
        vec![first, second, self.last(between.clone(), ENDS, |_| true), self.last(between, &[Fault], |_| true)]
    }

    /// Returns the events behind a record that arrived in the events `first` and `second`.
    fn repeated(&self, record: usize, first: usize, second: usize) -> Vec<Option<usize>> {
        let has_it = |event: &Event| event.records.contains(&record);
        let any = |range: Range<usize>, kinds: &[EventKind]| self.first(range, kinds, |_| true);
        // A program that buffers may deliver both copies after whatever made it fetch the record again.
        let fetched = self.first(0..first, &[Fetched], has_it);
        let window = fetched.unwrap_or(first)..second;
        let places = &self.records[record].places;
        let is_before = |it: &Event| {
            places.iter().any(|at| it.at.as_ref().is_some_and(|it| it.is_beside(at) && it.offset <= at.offset))
        };
        let resumed = any(first..second, &[Resumed]);
        // The commit of a transaction that lacked the offsets, or was not fenced, is the mistake itself.
        let is_flawed = |it: &usize| self.events[*it].kind == Transaction && self.event_notes.contains_key(it);
        let mut commits = (resumed.unwrap_or(first)..self.events.len()).filter(is_flawed);
        let interruption = resumed.or(any(window.clone(), &[Killed, Exited, Left]));
        vec![
            Some(first),
            Some(second),
            interruption.or(self.last(window.clone(), &[Assigned], |_| true)),
            commits.find(|it| has_it(&self.events[*it])),
            self.last(0..second, &[Fault], has_it).filter(|_| resumed.is_none()),
            self.last(window, &[Position], is_before),
            any(0..first, &[Paused]),
            fetched,
        ]
    }

    fn first(&self, mut range: Range<usize>, kinds: &[EventKind], matches: impl Fn(&Event) -> bool) -> Option<usize> {
        range.find(|it| kinds.contains(&self.events[*it].kind) && matches(&self.events[*it]))
    }

    fn last(&self, mut range: Range<usize>, kinds: &[EventKind], matches: impl Fn(&Event) -> bool) -> Option<usize> {
        range.rfind(|it| kinds.contains(&self.events[*it].kind) && matches(&self.events[*it]))
    }
}

/// Whether the offset of a commit or a position lies after `place`.
fn is_past(event: &Event, place: &Place) -> bool {
    event.at.as_ref().is_some_and(|at| at.is_beside(place) && at.offset > place.offset)
}
