//! Queries about a whole history: its anomalies, and the operations on one record.

use crate::{
    Anomaly, Checker, Kind, Operation, Position, RecordId, Records, Sink,
    arrivals::{Arrivals, is_committed},
};

impl Checker {
    /// Returns every anomaly of the history so far: first those of acknowledged records, then those of each sink.
    /// [`Kind::OffsetReused`] is not among them, because it turns into [`Kind::Lost`] or [`Kind::Unknown`].
    pub fn anomalies(&self) -> Vec<Anomaly> {
        let mut found = Vec::new();
        self.partitions.iter().for_each(|partition| partition.report(&mut found));
        for arrivals in &self.sinks {
            arrivals.report(&self.transactions, &mut found);
            self.report_aborted_reads(arrivals, &mut found);
            self.report_skipped(arrivals, &mut found);
        }
        self.sinks.iter().for_each(|arrivals| self.report_against_sends(arrivals, &mut found));
        found
    }

    /// Returns the number of records, or of surplus copies, with an anomaly of this kind.
    pub fn count(&self, kind: Kind) -> u64 {
        self.anomalies().iter().filter(|it| it.kind == kind).map(|it| u64::from(it.count)).sum()
    }

    /// Iterates in ID order over the copies in `sink` of `from` and of later records, except those of open or aborted
    /// transactions.
    pub fn copies(&self, sink: Sink, from: RecordId) -> impl Iterator<Item = (RecordId, Position)> {
        let copies = self.sink(sink).into_iter().flat_map(move |arrivals| arrivals.copies.since((from, 0)));
        copies
            .filter(|(_, copy)| is_committed(copy.transaction, &self.transactions) == Some(true))
            .map(|((record, _), copy)| (*record, copy.at))
    }

    /// Whether `record` has reached `sink`, other than in an open or aborted transaction.
    pub fn has_reached(&self, sink: Sink, record: RecordId) -> bool {
        self.copies(sink, record).next().is_some_and(|(first, _)| first == record)
    }

    /// Returns what happened to `record`: its latest send, its acknowledgements and copies, the ends of their
    /// transactions, and the offset commits past its deliveries. The operations are in order, each with its index in
    /// the history, by which the caller can look up a time or a client.
    pub fn history(&self, record: RecordId) -> Vec<(u64, Operation<'static>)> {
        let (mut steps, mut transactions) = (Vec::new(), Vec::new());
        if let Some(sent) = self.sends.get(record) {
            steps.push((sent.number, Operation::Send { record, transaction: sent.transaction }));
            steps.extend(sent.failed.map(|number| (number, Operation::Fail { record })));
            transactions.extend(sent.transaction);
        }
        for (number, Records { first, count, mut at }) in self.partitions.iter().flat_map(|it| it.all()) {
            let index = record.sequence.wrapping_sub(first.sequence);
            if first.source == record.source && index < count.into() {
                at.offset = if at.offset < 0 { -1 } else { at.offset.saturating_add(index as i64) };
                steps.push((number, Operation::Acknowledge(Records { first: record, count: 1, at })));
            }
        }
        for arrivals in &self.sinks {
            for &((_, number), copy) in arrivals.of(record) {
                let (at, transaction) = (copy.at, copy.transaction);
                transactions.extend(transaction);
                let operation = match arrivals.sink {
                    Sink::Log => Operation::Store { record, at, transaction },
                    Sink::Processed(reader) => Operation::Process { reader, record, at },
                    Sink::Delivered(reader) => {
                        let commit = |offset| Operation::CommitOffset { reader, partition: at.partition, offset };
                        steps.extend(self.commit_past(reader, at).map(|(number, offset)| (number, commit(offset))));
                        Operation::Deliver { reader, record, at }
                    }
                };
                steps.push((number, operation));
            }
        }
        for transaction in transactions {
            let end = |&(number, committed)| (number, Operation::EndTransaction { transaction, committed });
            steps.extend(self.transactions.get(transaction).map(end));
        }
        steps.sort_by_key(|(number, _)| *number);
        steps.dedup();
        steps
    }

    fn sink(&self, sink: Sink) -> Option<&Arrivals> {
        self.sinks.iter().find(|it| it.sink == sink)
    }

    fn commit_past(&self, reader: u32, at: Position) -> Option<(u64, i64)> {
        self.commits.get((reader, at.partition)).copied().filter(|(_, next)| (0..*next).contains(&at.offset))
    }

    /// Returns whether the copy of `record` at `at` was committed or aborted, or `None` while its transaction is open. A
    /// record outside transactions counts as committed. If the position does not identify a stored copy, the record's
    /// latest send decides, or else the copy that came furthest.
    pub fn is_committed(&self, record: RecordId, at: Position) -> Option<bool> {
        let outcome = |transaction| is_committed(transaction, &self.transactions);
        let stored = || self.sink(Sink::Log).into_iter().flat_map(|log| log.of(record)).map(|(_, copy)| copy);
        let same = stored().find(|copy| (copy.at.partition, copy.at.offset) == (at.partition, at.offset));
        match (same, self.sends.get(record)) {
            (Some(copy), _) => outcome(copy.transaction),
            (None, Some(sent)) => outcome(sent.transaction),
            (None, None) => {
                let outcomes = stored().map(|copy| outcome(copy.transaction));
                outcomes.max_by_key(|it| (*it == Some(true), it.is_none())).unwrap_or(Some(true))
            }
        }
    }

    fn is_aborted(&self, record: RecordId, at: Position) -> bool {
        self.is_committed(record, at) == Some(false)
    }

    fn report_aborted_reads(&self, arrivals: &Arrivals, found: &mut Vec<Anomaly>) {
        for &((record, _), copy) in arrivals.all().filter(|_| arrivals.sink != Sink::Log) {
            if self.is_aborted(record, copy.at) {
                found.push(Anomaly::new(Kind::AbortedRead, arrivals.sink, record, copy.at));
            }
        }
    }

    /// Reports the records that a reader received and committed past, but never processed.
    fn report_skipped(&self, arrivals: &Arrivals, found: &mut Vec<Anomaly>) {
        let Sink::Delivered(reader) = arrivals.sink else { return };
        let (sink, mut reported) = (Sink::Processed(reader), None);
        for &((record, _), copy) in arrivals.all() {
            let is_skipped = self.commit_past(reader, copy.at).is_some() && !self.has_reached(sink, record);
            if is_skipped && !self.is_aborted(record, copy.at) && reported.replace(record) != Some(record) {
                found.push(Anomaly::new(Kind::Lost, sink, record, copy.at));
            }
        }
    }

    /// Reports the differences between the records that were sent and those in a sink that expects them. A record that
    /// `found` already has as lost or unknown is not reported twice.
    fn report_against_sends(&self, arrivals: &Arrivals, found: &mut Vec<Anomaly>) {
        let (sink, Some(is_final)) = (arrivals.sink, arrivals.expects_sends) else { return };
        let is_absence = |it: &&Anomaly| it.sink == sink && matches!(it.kind, Kind::Lost | Kind::Unknown);
        let absent: Vec<_> = found.iter().filter(is_absence).map(|it| (it.record, it.count)).collect();
        for &(record, sent) in self.sends.since(RecordId::default()) {
            let committed = is_committed(sent.transaction, &self.transactions);
            let is_missing = sent.failed.is_none() && committed != Some(false) && !self.has_reached(sink, record);
            let covers = |&(first, count): &(RecordId, u32)| (first..first.plus(count.into())).contains(&record);
            if is_missing && !absent.iter().any(covers) {
                let kind = if is_final && committed.is_some() { Kind::Lost } else { Kind::Unknown };
                found.push(Anomaly::new(kind, sink, record, Position::UNKNOWN));
            }
        }
        let unsent = self.copies(sink, RecordId::default()).filter(|(record, _)| self.sends.get(*record).is_none());
        found.extend(unsent.map(|(record, at)| Anomaly::new(Kind::Unexpected, sink, record, at)));
    }
}
