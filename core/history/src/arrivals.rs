//! The copies of records that reached one sink, and the duplicates and reorderings among them.

use crate::{Anomaly, Kind, PartitionId, Position, RecordId, Sink, shared_map::SharedMap};

/// Maps each transaction that has ended to (operation number, whether it committed).
pub(crate) type Transactions = SharedMap<u32, (u64, bool)>;

/// A copy with its key, which is (record, operation number).
pub(crate) type Entry = ((RecordId, u64), Arrival);

#[derive(Clone, Debug)]
pub(crate) struct Arrivals {
    pub sink: Sink,
    pub copies: SharedMap<(RecordId, u64), Arrival>,
    /// Set if the sink should receive every record that was sent. The value is whether no more will arrive.
    pub expects_sends: Option<bool>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub at: Position,
    pub transaction: Option<u32>,
}

/// Returns whether a write in `transaction` took effect, or `None` while the transaction is open.
pub(crate) fn is_committed(transaction: Option<u32>, transactions: &Transactions) -> Option<bool> {
    transaction.map_or(Some(true), |it| transactions.get(it).map(|(_, committed)| *committed))
}

impl Arrivals {
    pub(crate) fn new(sink: Sink) -> Self {
        Self { sink, copies: SharedMap::default(), expects_sends: None }
    }

    /// Adds a copy, and compares it with the record's previous copy or, if it is the first, with its neighbours.
    pub(crate) fn add(&mut self, key: (RecordId, u64), arrival: Arrival, transactions: &Transactions) -> Vec<Anomaly> {
        let (record, new) = (key.0, (key, arrival));
        let is_placed = self.sink == Sink::Log && arrival.at.offset >= 0;
        if is_placed && self.of(record).any(|(_, known)| known.at == arrival.at) {
            return Vec::new();
        }
        let counts = |entry: &&Entry| is_committed(entry.1.transaction, transactions) == Some(true);
        let mut found = Vec::new();
        if counts(&&new) {
            if let Some(earlier) = self.of(record).filter(counts).last() {
                found.push(self.duplicate(earlier, &new));
            } else {
                let same_source = |entry: &&Entry| entry.0.0.source == record.source;
                let backwards = std::iter::successors(self.copies.before(key), |entry| self.copies.before(entry.0));
                let previous = backwards.take_while(same_source).find(counts);
                let previous = previous.and_then(|entry| self.of(entry.0.0).find(counts));
                let next = self.copies.since(key).take_while(same_source).find(counts);
                found.extend(previous.and_then(|previous| self.reordering(previous, &new)));
                found.extend(next.and_then(|next| self.reordering(&new, next)));
            }
        }
        self.copies.insert(key, arrival);
        found
    }

    /// Adds every duplicate and reordering to `found`.
    pub(crate) fn report(&self, transactions: &Transactions, found: &mut Vec<Anomaly>) {
        // The first and the latest copy of the record that the scan is at.
        let mut current: Option<(&Entry, &Entry)> = None;
        for entry in self.all().filter(|entry| is_committed(entry.1.transaction, transactions) == Some(true)) {
            current = match current {
                Some((first, latest)) if first.0.0 == entry.0.0 => {
                    found.push(self.duplicate(latest, entry));
                    Some((first, entry))
                }
                previous => {
                    found.extend(previous.and_then(|(first, _)| self.reordering(first, entry)));
                    Some((entry, entry))
                }
            };
        }
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Entry> {
        self.copies.since((RecordId::default(), 0))
    }

    /// Iterates over the copies of `record`, oldest first.
    pub(crate) fn of(&self, record: RecordId) -> impl Iterator<Item = &Entry> {
        self.copies.since((record, 0)).take_while(move |entry| entry.0.0 == record)
    }

    pub(crate) fn discard(&mut self, partition: PartitionId, from: i64) {
        self.copies.retain(|_, copy| copy.at.partition != partition || copy.at.offset < from);
    }

    fn duplicate(&self, earlier: &Entry, ((record, _), copy): &Entry) -> Anomaly {
        Anomaly::new(Kind::Duplicated, self.sink, *record, copy.at).against(*record, earlier.1.at)
    }

    /// Compares the first copies of two records, of which `earlier` has the lower ID. A log orders records by offset,
    /// within a partition, and a reader by the time of their arrival.
    fn reordering(&self, earlier: &Entry, later: &Entry) -> Option<Anomaly> {
        let (a, b) = (earlier.1.at, later.1.at);
        let has_overtaken = match self.sink {
            Sink::Log => a.partition == b.partition && (0..=a.offset).contains(&b.offset),
            Sink::Delivered(_) | Sink::Processed(_) => later.0.1 < earlier.0.1,
        };
        (has_overtaken && earlier.0.0.source == later.0.0.source)
            .then(|| Anomaly::new(Kind::Reordered, self.sink, later.0.0, b).against(earlier.0.0, a))
    }
}
