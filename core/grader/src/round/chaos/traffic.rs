//! The writes, fetches and offset commits of an application during `chaos`, and the violations that they prove.

use std::ops::Range;

use bytes::Bytes;
use lab_common::{
    hash::Fold,
    sorted::{SortedMap, SortedSet},
    text::tenths,
};
use lab_history::{Checker, Kind, Operation, Position, RecordId, Sink};
use lab_protocol::wire::batch::Record;

use super::{Chaos, Identity, sends::Sends, sinks::Sinks};
use crate::{
    report::{EventKind, Place, Violation},
    round::{
        call::{Request, Write},
        scripts::STALL_MS,
        state::{Partition, Role, State, count, excerpt},
        violation::ViolationKind,
    },
};

/// The most acknowledged records that are tracked. Twice as many stored ones are.
pub(super) const MAX_TRACKED: usize = 1_000_000;
/// How often a program may leave a group with fetched records, without a commit in between, before that counts as a loop.
const MAX_LEAVES: usize = 3;
/// How long a transaction may be open when the faults have stopped.
const OPEN_TRANSACTION_MS: u64 = 15_000;

#[derive(Default)]
pub(in crate::round) struct Traffic {
    pub identity: Identity,
    /// Whether the program writes its input itself.
    pub observes: bool,
    /// The number of observed inputs that lack the key or header to match.
    pub unidentified: usize,
    /// The input records of each identity, oldest first.
    pub inputs: SortedMap<Bytes, Vec<usize>>,
    /// The number in the ID of the first input.
    pub first_number: u64,
    /// The first partition that a fault added to the input.
    pub first_new_partition: Option<i32>,
    /// The number of outputs that matched an input, and that matched none.
    pub matched: usize,
    pub unmatched: usize,
    /// Whether an output that matched no input had an input's ID elsewhere.
    pub would_match_by_value: bool,
    /// The names and templates of the inputs' headers.
    pub headers: Vec<(String, String)>,
    pub sinks: Sinks,
    pub sends: Sends,
    pub topics_written: SortedSet<String>,
    pub first_fetched_at: Option<u64>,
    /// When the program last fetched records, committed a new offset, and did that or delivered an output.
    pub fetched_at: u64,
    pub committed_at: u64,
    pub worked_at: u64,
    pub is_feeding: bool,
    /// When the grader last finished reading the topics, or why it could not.
    pub read: Option<Result<u64, String>>,
    partitions: SortedMap<Partition, PartitionTraffic>,
    /// The digests of the records without a producer ID whose response was lost, each with the number of events then.
    unanswered: SortedMap<u64, usize>,
    /// The events in which each run left each group since its last offset commit.
    leaves: SortedMap<(String, usize), Vec<Option<usize>>>,
    loops: Vec<(String, Vec<Option<usize>>)>,
    /// Whether the program has fetched records since it last left a group.
    has_fetched: bool,
    acknowledged_records: usize,
    stored_records: usize,
}

#[derive(Default)]
struct PartitionTraffic {
    acknowledged: Vec<Ack>,
    /// The digest of each record in the log, by offset.
    stored: SortedMap<i64, u64>,
    fetched: Vec<Range<i64>>,
    /// The offsets that each commit passed, with its event.
    commits: Vec<(Range<i64>, Option<usize>)>,
}

#[derive(Clone, Copy)]
struct Ack {
    offset: i64,
    digest: u64,
    event: Option<usize>,
}

/// Hashes a record without its timestamp, which some clients set again when they retry.
fn digest(topic: &str, record: &Record) -> u64 {
    let mut fold = Fold::default();
    fold.bytes(topic.as_bytes());
    let headers = record.headers.iter().map(|header| &header.value);
    [&record.key, &record.value]
        .into_iter()
        .chain(headers)
        .for_each(|part| fold.bytes(part.as_deref().unwrap_or_default()));
    fold.finish()
}

impl Traffic {
    pub(crate) fn new(chaos: &Chaos, wall_ms: i64) -> Self {
        let mut headers = chaos.headers.clone();
        if let Identity::Header(name) = &chaos.identity {
            headers.push((name.clone(), "{id}".into()));
        }

        Self {
            identity: chaos.identity.clone(),
            observes: chaos.observes,
            first_number: chaos.first_number(wall_ms),
            headers,
            sinks: Sinks::new(chaos),
            sends: Sends::new(chaos.outputs.clone()),
            ..Self::default()
        }
    }

    pub(crate) fn topics(&self) -> SortedSet<String> {
        self.partitions.keys().map(|(topic, _)| topic.clone()).collect()
    }

    pub(crate) fn acknowledge(&mut self, write: &Write, offset: i64, event: Option<usize>, now: u64) {
        self.worked_at = now;
        self.topics_written.insert(write.partition.0.clone());
        if offset >= 0 {
            self.sends.acknowledge(write);
        }
        let known = self.partitions.entry(write.partition.clone()).or_default();
        if offset >= 0 && self.acknowledged_records < MAX_TRACKED {
            self.acknowledged_records += write.records.len();
            let ack = |(offset, record)| Ack { offset, digest: digest(&write.partition.0, record), event };
            known.acknowledged.extend((offset..).zip(&write.records).map(ack));
        }
    }

    /// Notes that the program gets no response to `request`. `was_seen` says that the broker has acknowledged it.
    pub(crate) fn lose_response(&mut self, request: &Request, was_seen: bool, events: usize) {
        for write in request.writes() {
            let known = self.partitions.entry(write.partition.clone()).or_default();
            let digests: Vec<u64> = write.records.iter().map(|record| digest(&write.partition.0, record)).collect();
            // The acknowledgement that the program never got is one of the latest.
            let batches = known.acknowledged.chunk_by(|a, b| a.event == b.event && a.offset + 1 == b.offset).rev();
            let mut end = known.acknowledged.len();
            let mut seen = 0..0;
            for batch in batches.take(if was_seen { 100 } else { 0 }) {
                end -= batch.len();
                if batch.iter().map(|ack| &ack.digest).eq(&digests) {
                    seen = end..end + batch.len();
                    break;
                }
            }
            known.acknowledged.drain(seen);
            if write.sequence.is_none() {
                for digest in digests {
                    self.unanswered.entry(digest).or_insert(events);
                }
            }
        }
    }

    pub(crate) fn store(&mut self, partition: &Partition, records: &[Record]) {
        self.sends.store(records);
        if self.stored_records < 2 * MAX_TRACKED {
            self.stored_records += records.len();
            let stored = &mut self.partitions.entry(partition.clone()).or_default().stored;
            stored.extend(records.iter().map(|record| (record.offset, digest(&partition.0, record))));
        }
    }

    pub(crate) fn fetch(&mut self, partition: &Partition, offsets: Range<i64>, now: u64) {
        self.first_fetched_at.get_or_insert(now);
        self.fetched_at = now;
        self.has_fetched = true;
        let fetched = &mut self.partitions.entry(partition.clone()).or_default().fetched;
        match fetched.last_mut().filter(|last| (last.start..=last.end).contains(&offsets.start)) {
            Some(last) => last.end = last.end.max(offsets.end),
            None => fetched.push(offsets),
        }
    }

    pub(crate) fn commit(&mut self, previous: Option<i64>, at: &Place, event: Option<usize>, now: u64) {
        self.committed_at = now;
        self.worked_at = now;
        let known = self.partitions.entry(at.partition()).or_default();
        // Where a group begins is its own choice.
        let from = previous.or(known.fetched.iter().map(|it| it.start).min()).unwrap_or(at.offset);
        known.commits.push((from..at.offset, event));
    }

    pub(crate) fn reset_leaves(&mut self, group: &str) {
        self.leaves.retain(|(it, _), _| it != group);
    }

    /// Notes that a run left its group. Closing a consumer that had nothing to do is not part of a loop.
    pub(crate) fn leave(&mut self, group: &str, run: usize, event: Option<usize>) {
        let leaves = self.leaves.entry((group.into(), run)).or_default();
        if self.has_fetched {
            self.has_fetched = false;
            leaves.push(event);
        }
        if leaves.len() == MAX_LEAVES && self.loops.iter().all(|(it, _)| it != group) {
            self.loops.push((group.into(), leaves.clone()));
        }
    }
}

impl State {
    /// Returns the offset of the last record of each partition that the grader has read.
    pub(super) fn log_ends(&self) -> Vec<Place> {
        let partitions = self.traffic.iter().flat_map(|traffic| &traffic.partitions);
        partitions.filter_map(|(at, it)| Some(Place::new(at, *it.stored.last_key_value()?.0))).collect()
    }

    /// Returns a run and the next record of a partition that it reads, if that is not after the partition's end in `ends`.
    pub(super) fn lagging(&self, ends: &[Place]) -> Option<(usize, Place)> {
        self.programs.current().into_iter().find_map(|run| Some((run, self.lag_of(run, ends)?)))
    }

    fn lag_of(&self, run: usize, ends: &[Place]) -> Option<Place> {
        let run = Some(&self.programs.runs[run]).filter(|run| !run.members.is_empty() && run.exit.is_none())?;
        let next = |end: &Place| Some(run.positions.get(&end.partition())?.next).filter(|next| *next <= end.offset);
        // A partition that no group assigned may be read only once, as a changelog is.
        ends.iter()
            .filter(|end| run.partitions.values().any(|it| it.contains(&end.partition())))
            .find_map(|end| Some(Place { offset: next(end)?, ..end.clone() }))
    }

    pub(super) fn judge_lag(&mut self, ends: &[Place]) {
        if let Some((run, at)) = self.lagging(ends).filter(|_| !self.has_ended() && !self.has_stalled) {
            let waited = tenths(STALL_MS);
            let name = at.name();
            let summary = format!(
                "The program fetched nothing for {waited}, although {name} had records from offset {} on.",
                at.offset
            );
            let violation = self.about_run(ViolationKind::Stalled, summary, run);
            self.violations.push(violation);
        }
    }

    pub(super) fn judge_transactions(&mut self) {
        for (id, open) in self.observed.transactions.clone() {
            let Some(since) = open.open_since else { continue };
            let what = match self.programs.runs[open.run].exit {
                Some(exit) => format!("when the program {}", exit.describe()),
                None if self.now > since + OPEN_TRANSACTION_MS => format!("after {}", tenths(self.now - since)),
                None => continue,
            };
            let id = excerpt(id.as_bytes());
            let summary =
                format!("The transaction of {id} was still open {what}, which blocks read_committed consumers.");
            let violation = self.about_run(ViolationKind::OpenTransaction, summary, open.run);
            self.violations.push(Violation { is_time_limit: !self.has_exited(open.run), ..violation });
        }
    }

    /// Reports what the frames prove, and returns the number of sent records that were compared with the logs.
    pub(super) fn judge_traffic(&mut self, chaos: &Chaos) -> usize {
        let Some(traffic) = self.traffic.take() else { return 0 };
        let compared = self.judge_acknowledged(&traffic);
        self.judge_commits(&traffic);
        for (group, leaves) in &traffic.loops {
            let summary = format!(
                "The program left or was removed from group {} {MAX_LEAVES} times without committing what it had fetched.",
                excerpt(group.as_bytes())
            );
            self.violations.push(self.violation(ViolationKind::RebalanceLoop, summary, Vec::new(), leaves));
        }
        let acknowledged: usize = traffic.partitions.values().map(|it| it.acknowledged.len()).sum();
        let removed = acknowledged - compared;
        self.notes.push(format!(
            "{} compared with the logs.",
            count(compared, "acknowledged record") + if compared == 1 { " was" } else { " were" }
        ));
        let unjudged = [
            (chaos.input.is_none(), "whether every input is processed once, which needs --input".into()),
            (chaos.check.is_none(), "rows in a database, which needs --check".into()),
            (traffic.sends.seen > MAX_TRACKED, format!("sent records after the first {MAX_TRACKED}")),
            (self.records.len() >= super::MAX_INPUTS, format!("input records after the first {}", super::MAX_INPUTS)),
            (removed > 0, format!("{} that deletion or compaction removed", count(removed, "acknowledged record"))),
            (
                traffic.unidentified > 0,
                format!("{} without an ID to match", count(traffic.unidentified, "input record")),
            ),
            (traffic.unmatched > 0, format!("{} that matched no input", count(traffic.unmatched, "output"))),
        ];
        self.notes.extend(
            unjudged.into_iter().filter(|it| it.0).map(|(_, what): (_, String)| format!("Not judged: {what}.")),
        );
        compared.max(self.traffic.insert(traffic).sends.found)
    }

    /// Finds acknowledged records that the logs lack, and copies that a retry left. Returns how many it compared.
    fn judge_acknowledged(&mut self, traffic: &Traffic) -> usize {
        let mut checker = Checker::default();
        let mut acks = Vec::new();
        let mut retried = SortedMap::new();
        let store = |record, offset| Operation::Store {
            record,
            at: Position { offset, ..Position::UNKNOWN },
            transaction: None,
        };
        // Equal content proves a retry only if the program sends that content once.
        let mut surplus = Vec::new();
        let mut sends = SortedMap::<u64, usize>::new();
        let all = traffic.partitions.values().flat_map(|known| &known.acknowledged);
        all.filter(|ack| traffic.unanswered.contains_key(&ack.digest))
            .for_each(|ack| *sends.entry(ack.digest).or_default() += 1);
        for (partition, known) in &traffic.partitions {
            // The offsets of a topic that was deleted and created again mean nothing.
            let is_recreated = self.observed.topics.0.values().filter(|name| **name == partition.0).count() > 1;
            let Some(log) = self.logs.get(partition).filter(|_| !is_recreated) else { continue };
            let mut unclaimed = known.stored.clone();
            for ack in &known.acknowledged {
                // Retention and compaction leave gaps, whereas a lost record is overwritten or lies past the end.
                let stored = known.stored.get(&ack.offset);
                if stored.is_none() && ack.offset < log.end {
                    continue;
                }
                let record = RecordId::unordered(acks.len() as u64);
                acks.push((Place::new(partition, ack.offset), ack.event));
                checker.apply(Operation::Send { record, transaction: None });
                if stored == Some(&ack.digest) {
                    checker.apply(store(record, -1));
                    unclaimed.remove(&ack.offset);
                    let is_later = |since: &usize| ack.event.is_none_or(|it| it >= *since);
                    if sends.get(&ack.digest) == Some(&1) && traffic.unanswered.get(&ack.digest).is_some_and(is_later) {
                        retried.entry(ack.digest).or_insert(record);
                    }
                }
            }
            surplus.extend(unclaimed.into_iter().map(|(offset, digest)| (Place::new(partition, offset), digest)));
        }
        let mut copies = SortedMap::new();
        for (at, record) in surplus.into_iter().filter_map(|(at, digest)| Some((at, *retried.get(&digest)?))) {
            checker.apply(store(record, -1));
            copies.insert(record, at);
        }
        checker.apply(Operation::Expect { sink: Sink::Log, is_final: true });
        let anomalies = checker.anomalies();
        for (anomaly, kind) in [(Kind::Lost, ViolationKind::Lost), (Kind::Duplicated, ViolationKind::Duplicated)] {
            let found: Vec<RecordId> = anomalies.iter().filter(|it| it.kind == anomaly).map(|it| it.record).collect();
            let Some(((at, event), first)) = found.first().map(|it| (&acks[it.source as usize], it)) else { continue };
            self.report_acknowledged(kind, found.len(), at, *event, copies.get(first));
        }
        acks.len()
    }

    fn report_acknowledged(
        &mut self,
        kind: ViolationKind,
        number: usize,
        at: &Place,
        event: Option<usize>,
        copy: Option<&Place>,
    ) {
        if copy.is_some() && self.challenge.output.duplicates == crate::challenge::Duplicates::Allowed {
            return self.notes.push(format!("A retry duplicated {}, which is allowed.", count(number, "record")));
        }
        let record = self.add_place(at);
        let records = count(number, "record");
        let is_fault = |it: &usize| self.events[*it].kind == EventKind::Fault;
        let before = 0..event.unwrap_or(0);
        let after = event.unwrap_or(0)..self.events.len();
        let name = &self.records[record].name;
        let last_fault = before.clone().rfind(is_fault);
        let (summary, steps) = match copy {
            Some(copy) => (
                format!(
                    "A retry duplicated {records}. For example, {name} is also at offset {} of {}.",
                    copy.offset,
                    copy.name()
                ),
                [event, self.append_of(copy), last_fault],
            ),
            None => (
                format!("The logs lack {records} that a broker had acknowledged. One of them was {name}."),
                [event, after.clone().find(is_fault), last_fault],
            ),
        };
        self.violations.push(self.violation(kind, summary, vec![record], &steps));
    }

    /// Finds an offset commit that passed a record which the program never fetched.
    fn judge_commits(&mut self, traffic: &Traffic) {
        let found = traffic.partitions.iter().find_map(|(partition, known)| {
            let is_unfetched = |offset: &&i64| !known.fetched.iter().any(|fetched| fetched.contains(offset));
            let mut commits = known.commits.iter().filter(|(passed, _)| passed.start < passed.end);
            commits.find_map(|(passed, event)| {
                let offset = known.stored.range(passed.clone()).map(|(offset, _)| offset).find(is_unfetched)?;
                Some((Place::new(partition, *offset), *event))
            })
        });
        if let Some((at, event)) = found {
            let record = self.add_place(&at);
            let summary = format!("The program committed past {}, which it never fetched.", self.records[record].name);
            let before = self.events[..event.unwrap_or(0)].iter();
            let fetched = before
                .clone()
                .rposition(|it| it.kind == EventKind::Fetched && it.at.as_ref().is_some_and(|it| it.is_beside(&at)));
            self.violations.push(self.violation(ViolationKind::Skipped, summary, vec![record], &[event, fetched]));
        }
    }

    /// Adds a record that the program wrote, so that a violation can name it.
    fn add_place(&mut self, at: &Place) -> usize {
        let name = format!("the record at offset {} of {}", at.offset, at.name());
        let record = self.add_record(name, Bytes::new(), None, Role::Unjudged);
        self.records[record].places.push(at.clone());
        record
    }
}
