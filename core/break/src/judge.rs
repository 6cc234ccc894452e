//! Describes a run to the history checker, and turns the anomalies into harms.

use lab_common::{order::Order, sorted::SortedMap, time::Time};
use lab_history::{Anomaly, Checker, Kind, Operation, Position, RecordId, Sink};
use lab_runtime::trace::{Event, EventKind};
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use crate::run::partition;

/// A longer time without an acknowledgement counts as blocked.
pub(crate) const MAX_PAUSE_MS: u64 = 30_000;
/// A consumer that takes longer to resume after its recovery counts as blocked.
const MAX_RESUME_MS: u64 = 120_000;
/// The records of a row before the first harmed one, and in all.
const SHOWN_BEFORE: u64 = 2;
const SHOWN: usize = 7;

/// The kinds of harm, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, IntoStaticStr, VariantArray)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum HarmKind {
    Lost,
    Duplicated,
    Reordered,
    AbortedRead,
    /// Sends have failed or have waited too long, or a consumer does not resume in time.
    Blocked,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Place {
    Log,
    Consumer,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Harm {
    pub kind: HarmKind,
    pub place: Place,
    pub records: u64,
    /// The time at which it is complete.
    pub at: Time,
    /// The records around the first harmed one: as they were written, and as they arrived. Blocked writes have none.
    pub rows: Vec<Row>,
}

/// Records by their numbers, which count from 0 in the order of sending, each with whether it is harmed.
pub type Row = Vec<(u64, bool)>;

/// The measured results of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Measures {
    pub harms: Vec<Harm>,
    pub failed_sends: u64,
    /// The median time from `send` to its acknowledgement, before the first fault.
    pub ack_ms: u64,
    /// The longest time between two acknowledgements, or the time that a consumer took to resume.
    pub pause_ms: u64,
}

impl Measures {
    pub(crate) fn harm(&self, kind: HarmKind) -> Option<&Harm> {
        self.harms.iter().find(|harm| harm.kind == kind)
    }

    pub(crate) fn records(&self, kind: HarmKind) -> u64 {
        self.harm(kind).map_or(0, |harm| harm.records)
    }
}

pub(crate) fn is_evidence(event: &Event) -> bool {
    match &event.kind {
        EventKind::RecordBuffered { .. }
        | EventKind::BatchAcked { .. }
        | EventKind::ProducerFailed(_)
        | EventKind::TransactionEnded { .. }
        | EventKind::RecordProcessed { .. } => true,
        EventKind::Appended { partition: it, as_leader: true, .. } | EventKind::BecameLeader { partition: it, .. } => {
            *it == partition()
        }
        _ => false,
    }
}

fn id(sequence: u64) -> RecordId {
    RecordId { source: 0, sequence }
}

fn at(offset: i64) -> Position {
    Position { offset, ..Position::UNKNOWN }
}

/// Judges the final `log` against what the producer was given before `end`.
pub(crate) fn writes(events: &[Event], log: &[(i64, String)], first_fault: Time, end: Time) -> Measures {
    let mut checker = Checker::default();
    let mut numbers = SortedMap::new();
    let mut sent_at = Vec::new();
    let mut failures = Vec::new();

    for event in events {
        match &event.kind {
            EventKind::RecordBuffered { value: Some(value), .. } if event.at < end => {
                checker.apply(Operation::Send { record: id(sent_at.len() as u64), transaction: None });
                numbers.insert(value.as_str(), sent_at.len() as u64);
                sent_at.push(event.at);
            }
            EventKind::ProducerFailed(failure) => {
                let value = failure.record.as_ref().and_then(|it| it.value.as_deref());
                if let Some(&number) = value.and_then(|value| numbers.get(value)) {
                    checker.apply(Operation::Fail { record: id(number) });
                }
                failures.push(event.at);
            }
            _ => {}
        }
    }

    let stored =
        Vec::from_iter(log.iter().filter_map(|(offset, value)| Some((*offset, *numbers.get(value.as_str())?))));
    for &(offset, number) in &stored {
        checker.apply(Operation::Store { record: id(number), at: at(offset), transaction: None });
    }

    // While the producer is still blocked, a missing record may yet arrive.
    let acks =
        Vec::from_iter(events.iter().filter(|it| matches!(it.kind, EventKind::BatchAcked { .. })).map(|it| it.at));
    checker.apply(Operation::Expect { sink: Sink::Log, is_final: acks.last().is_some_and(|last| *last > end) });

    let arrived = Vec::from_iter(stored.iter().map(|(_, number)| *number));
    let mut harms = harms(&checker, Place::Log, &arrived, &|anomaly| time_in_log(events, anomaly, &sent_at));

    let times = [&[sent_at.first().copied().unwrap_or(end)], &acks[..], &[end]].concat();
    let pauses = times.windows(2).map(|pair| (pair[1].ms_since(pair[0].min(pair[1])), pair[0], pair[1]));
    let (pause_ms, from, to) = pauses.max().unwrap_or_default();
    let waiting = sent_at.iter().filter(|at| (from..to).contains(at)).count();

    let blocked = match failures.last() {
        Some(last) => Some((failures.len(), *last)),
        None => (pause_ms > MAX_PAUSE_MS).then_some((waiting, to)),
    };
    harms.extend(blocked.map(|(records, at)| Harm {
        kind: HarmKind::Blocked,
        place: Place::Log,
        records: records as u64,
        at,
        rows: Vec::new(),
    }));
    Measures { harms, failed_sends: failures.len() as u64, ack_ms: ack_ms(events, &sent_at, first_fault), pause_ms }
}

/// Returns the time at which the log came to have `anomaly`.
fn time_in_log(events: &[Event], anomaly: &Anomaly, sent_at: &[Time]) -> Time {
    let last_offset = anomaly.at.offset.max(anomaly.other.map_or(-1, |(_, other)| other.offset));
    let sent = sent_at.get(anomaly.record.sequence as usize).copied().unwrap_or_default();
    let found = match anomaly.kind {
        // The next leader lacks the record, unless it never reached one.
        Kind::Lost => events.iter().find(|it| it.at >= sent && matches!(it.kind, EventKind::BecameLeader { .. })),
        _ => events.iter().rfind(|it| matches!(it.kind, EventKind::Appended { base_offset, last_offset: last, .. } if (base_offset..=last).contains(&last_offset))),
    };
    found.map_or(sent, |event| event.at)
}

fn ack_ms(events: &[Event], sent_at: &[Time], first_fault: Time) -> u64 {
    let mut sent = sent_at.iter();
    let mut times = Vec::new();
    for event in events.iter().take_while(|event| event.at < first_fault) {
        if let EventKind::BatchAcked { records, .. } = event.kind {
            times.extend(sent.by_ref().take(records as usize).map(|sent| event.at.ms_since(*sent)));
        }
    }

    times.order_by(Ord::cmp);
    times.get(times.len() / 2).copied().unwrap_or_default()
}

/// Judges what the consumer has processed. The log loses nothing meanwhile, so a record is known by its offset.
pub(crate) fn reads(events: &[Event], last_step: Time, end: Time) -> Measures {
    let processing = |event: &Event| match event.kind {
        EventKind::RecordProcessed { offset, .. } => Some((offset, event.at)),
        _ => None,
    };
    let processed = Vec::from_iter(events.iter().filter_map(processing));
    // A later record may only be waiting for its turn.
    let last = processed.iter().map(|(offset, _)| *offset).max();

    let mut checker = Checker::default();
    let has_transactions = events.iter().any(|it| matches!(it.kind, EventKind::TransactionEnded { .. }));
    let mut transaction = 0;
    let mut written = 0;
    for event in events {
        match event.kind {
            EventKind::BatchAcked { base_offset, records, .. } => {
                written += records as u64;
                for offset in (base_offset..).take(records as usize).filter(|offset| Some(*offset) <= last) {
                    checker.apply(Operation::Send {
                        record: id(offset as u64),
                        transaction: has_transactions.then_some(transaction),
                    });
                }
            }
            EventKind::TransactionEnded { committed, .. } => {
                checker.apply(Operation::EndTransaction { transaction, committed });
                transaction += 1;
            }
            _ => {}
        }
    }

    for &(offset, _) in &processed {
        checker.apply(Operation::Process { reader: 0, record: id(offset as u64), at: at(offset) });
    }
    checker.apply(Operation::Expect { sink: Sink::Processed(0), is_final: true });

    let time = |anomaly: &Anomaly| {
        let offset = anomaly.record.sequence as i64;
        let found = match anomaly.kind {
            Kind::Lost => processed.iter().find(|(later, _)| *later > offset),
            _ => processed.iter().rfind(|(same, _)| *same == offset),
        };
        found.map_or(end, |(_, at)| *at)
    };
    let arrived = Vec::from_iter(processed.iter().map(|(offset, _)| *offset as u64));
    let mut harms = harms(&checker, Place::Consumer, &arrived, &time);

    let resumed = processed.iter().map(|(_, at)| *at).find(|at| *at >= last_step);
    let pause_ms = resumed.map_or(0, |at| at.ms_since(last_step));
    if resumed.is_none() || pause_ms > MAX_RESUME_MS {
        let done = processed.iter().filter(|(_, at)| *at < last_step).count() as u64;
        let at = resumed.unwrap_or(end);
        harms.push(Harm {
            kind: HarmKind::Blocked,
            place: Place::Consumer,
            records: written.saturating_sub(done),
            at,
            rows: Vec::new(),
        });
    }
    Measures { harms, pause_ms, ..Measures::default() }
}

/// Groups the checker's anomalies by their kind. `arrived` has the records' numbers in their order of arrival.
fn harms(checker: &Checker, place: Place, arrived: &[u64], time: &dyn Fn(&Anomaly) -> Time) -> Vec<Harm> {
    let kinds = [
        (Kind::Lost, HarmKind::Lost),
        (Kind::Duplicated, HarmKind::Duplicated),
        (Kind::Reordered, HarmKind::Reordered),
        (Kind::AbortedRead, HarmKind::AbortedRead),
    ];
    let anomalies = checker.anomalies();

    let harm = |(anomaly, kind): (Kind, HarmKind)| {
        let found = Vec::from_iter(anomalies.iter().filter(|it| it.kind == anomaly));
        let at = found.iter().map(|it| time(it)).max()?;
        let records = match kind {
            // The checker compares only the neighbours in the order of sending.
            HarmKind::Reordered => (0..arrived.len()).filter(|index| has_overtaken(arrived, *index)).count() as u64,
            _ => found.iter().map(|it| u64::from(it.count)).sum(),
        };
        Some(Harm { kind, place, records, at, rows: rows(kind, &found, arrived) })
    };
    kinds.into_iter().filter_map(harm).collect()
}

/// Whether the record at `index` arrived for the first time, and before one that was sent earlier.
fn has_overtaken(arrived: &[u64], index: usize) -> bool {
    let (before, rest) = arrived.split_at(index);
    !before.contains(&rest[0]) && rest.iter().any(|later| *later < rest[0] && !before.contains(later))
}

fn rows(kind: HarmKind, anomalies: &[&Anomaly], arrived: &[u64]) -> Vec<Row> {
    let numbers = |it: &&Anomaly| [Some(it.record.sequence), it.other.map(|(other, _)| other.sequence)];
    let harmed = Vec::from_iter(anomalies.iter().flat_map(numbers).flatten());
    let first = harmed.iter().min().copied().unwrap_or_default();
    let from = first.saturating_sub(SHOWN_BEFORE);

    // A record is repeated only after all the records in between.
    let is_repeat = |index: usize| kind == HarmKind::Duplicated && arrived[..index].contains(&arrived[index]);
    let start = match (0..arrived.len()).find(|index| is_repeat(*index)) {
        Some(repeat) => repeat.saturating_sub(SHOWN / 2),
        None => arrived.iter().position(|number| *number >= from).unwrap_or(arrived.len()),
    };
    let is_marked = |index: usize| match kind {
        HarmKind::Duplicated => is_repeat(index),
        HarmKind::Reordered => has_overtaken(arrived, index),
        _ => harmed.contains(&arrived[index]),
    };
    let shown = Row::from_iter((start..arrived.len()).take(SHOWN).map(|index| (arrived[index], is_marked(index))));

    // An earlier record that only the first row has would look lost.
    let lowest = shown.iter().map(|(number, _)| *number).min().filter(|_| kind == HarmKind::Duplicated);
    let is_lost = |number: u64| kind == HarmKind::Lost && harmed.contains(&number);
    let written = (lowest.unwrap_or(from)..).take(SHOWN).map(|number| (number, is_lost(number)));
    vec![written.collect(), shown]
}
