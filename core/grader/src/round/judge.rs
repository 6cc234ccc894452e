//! The verdict of a round. The history checker finds the anomalies, and the challenge says which of them are allowed.

use lab_common::{order::Order, text::tenths};
use lab_history::{Anomaly, Checker, Kind, Numbering, Operation, PartitionId, Position, RecordId, Sink};

use super::{
    scripts::STALL_MS,
    state::{Arrival, Role, State, excerpt},
    violation::ViolationKind,
};
use crate::{
    challenge::{Duplicates, Endpoint, Fault},
    report::{EventKind, Place, RecordRow, RoundReport, Verdict, Violation},
};

/// Everything that a record should reach once is one sink, whether it is the endpoint or a topic.
const SINK: Sink = Sink::Processed(0);

/// The affected records of each kind of violation.
#[derive(Default)]
pub(super) struct Findings(Vec<(ViolationKind, Vec<usize>)>);

impl Findings {
    pub(super) fn add(&mut self, kind: ViolationKind, record: usize) {
        match self.0.iter_mut().find(|(known, _)| *known == kind) {
            Some((_, records)) if records.contains(&record) => {}
            Some((_, records)) => records.push(record),
            None => self.0.push((kind, vec![record])),
        }
    }

    /// Returns the findings in the order in which they are reported.
    pub(crate) fn into_sorted(mut self) -> Vec<(ViolationKind, Vec<usize>)> {
        let rank = |kind: ViolationKind| match kind {
            // A wrong value is also a missing right one, so it comes first.
            ViolationKind::Misread => 0,
            ViolationKind::Unexpected => 1,
            ViolationKind::Lost => 2,
            ViolationKind::Duplicated => 3,
            _ => 4,
        };
        self.0.order_by_key(|(kind, _)| (rank(*kind), kind.name()));
        self.0
    }
}

impl State {
    /// Ends the round. `failure` is why the grader itself could not go on.
    pub(super) fn finish(&mut self, failure: Option<String>) {
        let mut violations = std::mem::take(&mut self.violations);
        if failure.is_none() && !self.programs.is_broken {
            let found = self.check_records();
            violations.splice(0..0, self.explain_all(found));
            violations.extend(self.check_group());
        }
        let expected = self.records.iter().filter(|record| record.is_expected()).count();
        let failure = failure.map(|why| format!("The round could not be completed: {why}."));
        let unfired = self.unfired.as_ref().map(|why| format!("The fault never fired, because {why}."));
        let doubt = failure.or(self.doubt.clone()).or(unfired).or_else(|| self.undecided());
        let (verdict, summary) = match (violations.first(), doubt) {
            (Some(first), _) => (Verdict::Failed, first.summary.clone()),
            (None, Some(doubt)) => (Verdict::Inconclusive, doubt),
            (None, None) => (Verdict::Passed, self.proof.clone().unwrap_or_else(|| self.describe_pass(expected))),
        };
        assert!(self.events.is_sorted_by_key(|event| event.at_ms), "a report's events are in order of time");
        assert!(verdict != Verdict::Passed || !self.programs.is_broken, "a broken program has a violation");
        let copy = |record| self.arrivals.iter().find(|it| it.record == record).and_then(|it| it.at.clone());
        let rows = self.records.iter().enumerate().map(|(index, record)| RecordRow {
            name: record.name.clone(),
            key: String::from_utf8_lossy(&record.key).into(),
            at: record.places.first().cloned().or_else(|| copy(index)),
        });
        let moment = violations.first().and_then(|violation| self.moment_of(violation));
        self.report = Some(RoundReport {
            name: self.round.name.clone(),
            title: self.round.title.clone(),
            verdict,
            summary,
            violations,
            records: rows.collect(),
            notes: std::mem::take(&mut self.notes),
            duration_ms: self.now,
            events: self.events.clone(),
            output: self.programs.printed.last_lines(),
            output_at_violation: moment.map(|at_ms| self.programs.printed.around(at_ms)).unwrap_or_default(),
            faults: std::mem::take(&mut self.faults),
            shrunk: None,
            remainder: self.remainder.take(),
        });
    }

    /// Returns when a violation about records came about: at its fault, or else at its first step.
    fn moment_of(&self, violation: &Violation) -> Option<u64> {
        let mut events = violation.steps.iter().map(|step| &self.events[step.event]);
        let fault = events.clone().find(|event| matches!(event.kind, EventKind::Fault | EventKind::Rejected));
        // The end of the output says more about a program that failed as a whole.
        let is_whole_run = ViolationKind::BROKEN.iter().any(|kind| kind.name() == violation.kind);
        fault.or(events.next()).map(|event| event.at_ms).filter(|_| violation.record.is_some() && !is_whole_run)
    }

    /// Describes the records that neither arrived nor count as lost, if there are any.
    fn undecided(&self) -> Option<String> {
        let missing: Vec<usize> = self.missing().collect();
        let expects_arrivals = self.challenge.output.endpoint != Some(Endpoint::Table);
        (expects_arrivals && !missing.is_empty())
            .then(|| format!("The round ended before the program had finished {}.", self.names(&missing)))
    }

    fn describe_pass(&self, expected: usize) -> String {
        let repeated = self.records.iter().filter(|record| record.arrivals > 1).count();
        match (self.challenge.output.endpoint, repeated) {
            (Some(Endpoint::Table), _) => "The table had the latest value of every key.".into(),
            (Some(Endpoint::Failures), _) => format!("Each of {expected} records was either stored or reported."),
            (_, 0) => format!("Each of {expected} records arrived once."),
            _ => format!("Each of {expected} records arrived, {repeated} of them again, which is allowed."),
        }
    }

    /// Applies the history checker to records that should each have arrived once.
    pub(super) fn anomalies(
        &self,
        expected: impl Iterator<Item = usize>,
        arrived: impl Iterator<Item = usize>,
    ) -> Vec<Anomaly> {
        let mut keys = Numbering::default();
        let mut id =
            |index: usize| RecordId { source: keys.number(&self.records[index].key[..]), sequence: index as u64 };
        let mut checker = Checker::default();
        for index in expected {
            checker.apply(Operation::Send { record: id(index), transaction: None });
        }
        let at = Position { partition: PartitionId::default(), ..Position::UNKNOWN };
        for index in arrived {
            checker.apply(Operation::Process { reader: 0, record: id(index), at });
        }
        checker.apply(Operation::Expect { sink: SINK, is_final: true });
        checker.anomalies()
    }

    fn check_records(&self) -> Findings {
        let mut found = Findings::default();
        let output = &self.challenge.output;
        if output.endpoint == Some(Endpoint::Table) {
            return found;
        }
        let expected = (0..self.records.len()).filter(|it| self.records[*it].is_expected());
        for anomaly in self.anomalies(expected, self.arrivals.iter().map(|it| it.record)) {
            let record = anomaly.record.sequence as usize;
            let has_ended = self.challenge.stdin && self.programs.runs.iter().all(|run| run.exit.is_some());
            let is_expected = self.records[record].is_expected();
            match anomaly.kind {
                Kind::Lost if has_ended || self.is_skipped(record) => found.add(ViolationKind::Lost, record),
                Kind::Lost if self.has_stalled && !self.challenge.stdin => found.add(ViolationKind::Stalled, record),
                // Unless another violation ended the round, `undecided` makes it inconclusive.
                Kind::Lost => {}
                // Every copy of a record that is not expected is reported as unexpected.
                Kind::Duplicated if !is_expected || self.may_repeat(record) => {}
                Kind::Duplicated => found.add(ViolationKind::Duplicated, record),
                Kind::Reordered if !is_expected || !output.ordered => {}
                Kind::Reordered => found.add(ViolationKind::Reordered, record),
                Kind::Unexpected if self.records[record].role == Role::Unjudged => {}
                Kind::Unexpected => found.add(ViolationKind::Unexpected, record),
                other => unreachable!("sends and arrivals alone cannot show {other:?}"),
            }
        }
        self.arrivals.iter().for_each(|arrival| self.check_arrival(arrival, &mut found));
        found
    }

    fn check_arrival(&self, arrival: &Arrival, found: &mut Findings) {
        let output = &self.challenge.output;
        let record = arrival.record;
        if arrival.wrong_key.is_some() {
            return found.add(ViolationKind::WrongKey, record);
        }
        if arrival.wrong_value.is_some() {
            let kind = if arrival.at.is_some() { ViolationKind::Altered } else { ViolationKind::Misread };
            return found.add(kind, record);
        }
        let Some(at) = &arrival.at else {
            let is_stored = self.arrivals.iter().any(|it| it.record == record && it.at.is_some());
            let is_alarm = output.endpoint == Some(Endpoint::Failures) && self.records[record].is_expected();
            if is_alarm && (is_stored || self.round.fault.is_none()) {
                found.add(ViolationKind::FalseAlarm, record);
            }
            return;
        };
        if self.is_dead_lettered_wrongly(arrival) {
            return found.add(ViolationKind::Unexpected, record);
        }
        // Kafka orders records only within a partition.
        let is_same_key = |it: &&Arrival| self.records[it.record].key == self.records[record].key;
        let first = output.ordered.then(|| self.arrivals.iter().find(is_same_key)?.at.as_ref()).flatten();
        if self.records[record].is_expected() && first.is_some_and(|first: &Place| !first.is_beside(at)) {
            found.add(ViolationKind::Reordered, record);
        }
    }

    /// Whether a valid record went to a topic that takes only the malformed ones.
    fn is_dead_lettered_wrongly(&self, arrival: &Arrival) -> bool {
        let has_dead_letters = self.challenge.output.endpoint == Some(Endpoint::Each);
        has_dead_letters && arrival.at.is_some() && self.records[arrival.record].role == Role::Valid
    }

    fn may_repeat(&self, record: usize) -> bool {
        match self.round.duplicates.unwrap_or(self.challenge.output.duplicates) {
            Duplicates::Allowed => true,
            Duplicates::Never => false,
            // Without a fault, a record may still be read again, for example when two threads join one after the other.
            Duplicates::AfterFault => {
                let deliveries = self.observed.deliveries.get(&record).copied().unwrap_or_default();
                self.round.fault.is_some() || self.records[record].arrivals <= deliveries
            }
        }
    }

    fn check_group(&self) -> Option<Violation> {
        let group = self.challenge.group.as_ref().filter(|group| !self.observed.groups.contains(*group))?;
        // Only a round about leaving the group requires one.
        let is_about_leaving = matches!(self.round.fault, Some(Fault::Terminate | Fault::TerminateInEffect));
        let needs_group = !self.observed.groups.is_empty() || is_about_leaving;
        let summary = match self.observed.groups.first() {
            Some(other) => {
                format!("The program used the group {:?} instead of {group}.", excerpt(other.as_bytes()))
            }
            None => format!("The program never joined the group {group}."),
        };
        needs_group.then(|| self.about_run(ViolationKind::NoGroup, summary, 0))
    }

    fn explain_all(&self, found: Findings) -> Vec<Violation> {
        let explain = |(kind, mut records): (ViolationKind, Vec<usize>)| {
            // The record that the fault hit makes the clearest example.
            let is_hit = |record: &usize| {
                self.events.iter().any(|it| it.kind == EventKind::Fault && it.records.contains(record))
            };
            let blocking =
                self.undecoded(self.programs.runs.len().saturating_sub(1)).filter(|_| kind == ViolationKind::Stalled);
            records.sort_by_cached_key(|record| (!is_hit(record) && blocking != Some(*record), *record));
            self.about_records(kind, self.summarize(kind, &records), records)
        };
        let mut found = found.into_sorted();
        if self.challenge.has_registry() {
            // Wrongly decoded bytes name no record, so the record that is missing explains more.
            found.order_by_key(|(kind, _)| *kind == ViolationKind::Unexpected);
        }
        found.into_iter().map(explain).collect()
    }

    fn summarize(&self, kind: ViolationKind, records: &[usize]) -> String {
        let names = self.names(records);
        let first = &self.records[records[0]];
        let output = &self.challenge.output;
        let (was, is) = if records.len() == 1 { ("was", "is") } else { ("were", "are") };
        let is_stored = self.challenge.stdin;
        let key = String::from_utf8_lossy(&first.key);
        let topic = output.topic.as_deref().unwrap_or_default();
        match kind {
            ViolationKind::Lost if output.endpoint == Some(Endpoint::Failures) => {
                format!("{names} {was} neither stored nor reported.")
            }
            ViolationKind::Lost if self.round.fault == Some(Fault::TooLarge) => {
                format!("The program exited with status 0, although {names} {is} not in the topic.")
            }
            ViolationKind::Lost if is_stored => format!("{names} {is} not in the topic."),
            ViolationKind::Lost if first.role == Role::Invalid => {
                format!("{names} {was} skipped, and never dead-lettered.")
            }
            ViolationKind::Lost if self.has_transactions() => {
                format!("The output for {names} is missing from {topic}.")
            }
            ViolationKind::Lost
                if let Some(sinks) = self.traffic.as_ref().and_then(|it| it.sinks.lacking(records[0])) =>
            {
                format!("{names} did not reach every sink. {} is missing from {sinks}.", first.name)
            }
            ViolationKind::Lost => format!("{names} {was} never processed."),
            ViolationKind::Duplicated if self.has_transactions() => {
                format!("The output for {names} is in {topic} more than once.")
            }
            ViolationKind::Duplicated if is_stored => format!("{names} {is} in the topic more than once."),
            ViolationKind::Duplicated => format!("{names} {was} processed more than once."),
            ViolationKind::Reordered => match self.overtaken(records[0]) {
                Some(other) => {
                    format!("{} overtook {}, an earlier record of the key {key}.", first.name, self.records[other].name)
                }
                None => format!(
                    "{} is in another partition than other records of the key {key}, so their order is lost.",
                    first.name
                ),
            },
            ViolationKind::Stalled => {
                format!("The program made no progress for {}, and {names} {was} still waiting.", tenths(STALL_MS))
            }
            ViolationKind::WrongKey => {
                let seen =
                    self.arrivals.iter().filter(|it| it.record == records[0]).find_map(|it| it.wrong_key.clone());
                format!("{} was written with {} instead of {key}.", first.name, seen.unwrap_or_default())
            }
            ViolationKind::Misread => {
                let mut posts = self.arrivals.iter().filter(|it| it.record == records[0]);
                let seen = posts.find_map(|it| it.wrong_value.clone()).unwrap_or_default();
                let right = self.by_value.iter().find(|(_, it)| **it == records[0]).map(|(text, _)| excerpt(text));
                format!("The program posted {seen:?} instead of {:?}.", right.unwrap_or_default())
            }
            ViolationKind::Altered => {
                let mut copies = self.arrivals.iter().filter(|it| it.record == records[0]);
                let seen = copies.find_map(|it| it.wrong_value.clone()).unwrap_or_default();
                let original = match &first.value {
                    Some(value) if str::from_utf8(value).is_err() => "Its bytes were not UTF-8".into(),
                    Some(value) => format!("It was {:?}", excerpt(value)),
                    None => "It was null".to_owned(),
                };
                format!("The value of {} was written to {topic} as {seen:?}. {original}.", first.name)
            }
            ViolationKind::FalseAlarm => {
                format!("{names} {was} reported as failed, although Kafka did not reject the write.")
            }
            _ if first.role == Role::Valid => format!("{names} {is} valid, but {was} written to {topic}."),
            _ if first.role == Role::Aborted => {
                format!("{names} {was} processed, although the transaction was aborted.")
            }
            _ => {
                let arrival = self.arrivals.iter().find(|it| it.record == records[0]);
                let sink = arrival.and_then(|it| it.at.as_ref()).map_or("the endpoint", |at| &at.topic);
                format!("The program sent {} to {sink}, which expects no such value.", first.name)
            }
        }
    }
}
