//! Follows each record that the relay has seen until a broker acknowledges it or a log has it. What remains was sent
//! with `acks=0` or was rejected, and was never stored.

use lab_common::{hash::Fold, sorted::SortedMap};
use lab_protocol::wire::batch::Record;

use super::traffic::MAX_TRACKED;
use crate::{
    Exit,
    report::{Event, EventKind},
    round::{
        call::{Request, Write},
        state::{Partition, Role, State, count, excerpt},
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
    counts: SortedMap<u64, Counts>,
    /// The idempotent batches that were seen, and whether each was acknowledged.
    batches: SortedMap<(Partition, (i64, i16, i32)), bool>,
}

/// The copies of one content.
#[derive(Default)]
struct Counts {
    /// This includes the retries of a producer without idempotence.
    sent: usize,
    acknowledged: usize,
    stored: usize,
}

impl Counts {
    fn settled(&self) -> usize {
        self.acknowledged.max(self.stored).min(self.sent)
    }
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
    /// The number of equal records that are missing, if every send that can be a retry is one.
    copies: usize,
}

/// Hashes what stays the same if an application sends a record again itself, perhaps to a dead-letter topic.
fn content(record: &Record) -> u64 {
    let mut fold = Fold::default();
    fold.bytes(record.key.as_deref().unwrap_or_default());
    fold.bytes(record.value.as_deref().unwrap_or_default());
    fold.finish()
}

impl Sends {
    pub(crate) fn new(matched_topics: Vec<String>) -> Self {
        Self { matched_topics, ..Self::default() }
    }

    pub(crate) fn see(&mut self, request: &Request, at_ms: u64, events: usize) {
        for write in request.writes() {
            self.seen += write.records.len();
            let topic = &write.partition.0;
            // A failed write fails its whole transaction, which the application cannot overlook.
            if self.seen > MAX_TRACKED || request.transaction().is_some() || self.matched_topics.contains(topic) {
                continue;
            }
            if let Some(batch) = write.sequence.map(|sequence| (write.partition.clone(), sequence)) {
                if self.batches.contains_key(&batch) {
                    continue;
                }
                self.batches.insert(batch, false);
            }

            let acks = request.acks().unwrap_or_default();
            let mut in_batch = SortedMap::<u64, usize>::new();
            for record in &write.records {
                let content = content(record);
                self.counts.entry(content).or_default().sent += 1;
                let equal = in_batch.entry(content).or_default();
                *equal += 1;

                let send = self.open.entry(content).or_insert_with(|| {
                    let value = excerpt(record.value.as_deref().unwrap_or_default());
                    Send { run: request.run, at_ms, events, topic: topic.clone(), value, acks, copies: 0 }
                });
                // With acks=0, a producer learns of no failure, so only its next incarnation repeats a record.
                let may_be_retry = acks != 0 || send.run != request.run;
                send.copies = if may_be_retry { send.copies.max(*equal) } else { send.copies + 1 };
            }
        }
    }

    /// Notes that a log has `records`.
    pub(crate) fn store(&mut self, records: &[Record]) {
        self.found += self.settle(records, |counts| counts.stored += 1);
    }

    pub(crate) fn acknowledge(&mut self, write: &Write) {
        let batch = write.sequence.and_then(|sequence| self.batches.get_mut(&(write.partition.clone(), sequence)));
        let is_repeated = batch.map(|is_acknowledged| std::mem::replace(is_acknowledged, true));
        if is_repeated != Some(true) {
            self.settle(&write.records, |counts| counts.acknowledged += 1);
        }
    }

    /// Counts `records` with `add`, and returns how many sends that settles.
    fn settle(&mut self, records: &[Record], add: fn(&mut Counts)) -> usize {
        let mut settled = 0;
        for content in records.iter().map(content) {
            let Some(counts) = self.counts.get_mut(&content) else { continue };
            let before = counts.settled();
            add(counts);
            let Some(send) = self.open.get_mut(&content) else { continue };

            let newly = counts.settled() - before;
            settled += newly;
            send.copies -= newly;
            if send.copies == 0 || counts.settled() == counts.sent {
                self.open.remove(&content);
            }
        }
        settled
    }

    /// Returns the number of failed sends whose content was stored several times. A later send may have been a retry,
    /// or the next record.
    pub(crate) fn ambiguous(&self) -> usize {
        let open = |content| self.open.get(content).map_or(0, |send| send.copies);
        let repeated = self.counts.iter().filter(|(_, counts)| counts.settled() > 1);
        repeated.map(|(content, counts)| (counts.sent - counts.settled()).saturating_sub(open(content))).sum()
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
        let ambiguous = self.frames().sends.ambiguous();
        if ambiguous > 0 {
            let sends = count(ambiguous, "failed send");
            self.notes.push(format!("Not judged: {sends} of equal records, where a retry looks like the next record."));
        }

        let records = |sends: &[Send]| count(sends.iter().map(|send| send.copies).sum::<usize>(), "record");
        let open = self.frames().sends.open.values().filter(|send| send.at_ms <= at_ms).cloned();
        // With acks=0, the client reported success at once, so a later failure of the program does not cover the record.
        let is_excused =
            |send: &Send| interrupted.contains(&send.run) && (send.acks != 0 || self.programs.runs[send.run].is_killed);
        let (excused, lost): (Vec<Send>, Vec<Send>) = open.partition(is_excused);
        if !excused.is_empty() {
            let records = records(&excused);
            self.notes
                .push(format!("Not judged: {records} that an instance was sending when it failed or was killed."));
        }
        let Some(first) = lost.iter().min_by_key(|send| send.events) else { return };
        let name = format!("{:?} for {}", first.value, first.topic);
        let how = if first.acks == 0 { "was sent with acks=0" } else { "failed, and was not sent again" };
        let summary = format!("The logs lack {} that the program sent. {name} {how}.", records(&lost));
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
