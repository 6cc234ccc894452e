//! The checker's state, and how each operation changes it.

use crate::{
    Anomaly, Operation, PartitionId, Position, RecordId, Sink,
    acknowledged::Acknowledged,
    arrivals::{Arrival, Arrivals, Transactions},
    shared_map::SharedMap,
};

/// Checks a history of [`Operation`]s. A clone shares most of its memory with the original.
#[derive(Clone, Debug, Default)]
pub struct Checker {
    /// The number of operations applied so far.
    operations: u64,
    pub(crate) sends: SharedMap<RecordId, Sent>,
    /// The acknowledged records of each partition, sorted by partition.
    pub(crate) partitions: Vec<Acknowledged>,
    pub(crate) sinks: Vec<Arrivals>,
    /// The latest offset commit of each (reader, partition), as (operation number, offset).
    pub(crate) commits: SharedMap<(u32, PartitionId), (u64, i64)>,
    pub(crate) transactions: Transactions,
}

/// The latest send of a record.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sent {
    pub number: u64,
    pub transaction: Option<u32>,
    /// The number of the operation that reported a failure.
    pub failed: Option<u64>,
}

impl Checker {
    /// Adds an operation to the history, and returns the anomalies that it proves immediately: a duplicate, a
    /// reordering, a reused offset, or the acknowledged records that an observed log lacks. [`Self::anomalies`] also
    /// has those that depend on several operations.
    pub fn apply(&mut self, operation: Operation<'_>) -> Vec<Anomaly> {
        let number = self.operations;
        self.operations += 1;
        match operation {
            Operation::Send { record, transaction } => {
                self.sends.insert(record, Sent { number, transaction, failed: None });
            }
            Operation::Fail { record } => {
                if let Some(&sent) = self.sends.get(record) {
                    self.sends.insert(record, Sent { failed: Some(number), ..sent });
                }
            }
            Operation::Acknowledge(records) => {
                let partition = records.at.partition;
                let index = self.partition_index(partition).unwrap_or_else(|index| {
                    self.partitions.insert(index, Acknowledged::new(partition));
                    index
                });
                // A history with sends has an entry per record anyway, so it keeps each acknowledgement's number.
                return self.partitions[index].add(number, records, self.sends.is_empty()).into_iter().collect();
            }
            Operation::Store { record, at, transaction } => {
                return self.arrive(Sink::Log, (record, number), at, transaction);
            }
            Operation::Deliver { reader, record, at } => {
                return self.arrive(Sink::Delivered(reader), (record, number), at, None);
            }
            Operation::Process { reader, record, at } => {
                return self.arrive(Sink::Processed(reader), (record, number), at, None);
            }
            Operation::CommitOffset { reader, partition, offset } => {
                self.commits.insert((reader, partition), (number, offset));
            }
            Operation::EndTransaction { transaction, committed } => {
                self.transactions.insert(transaction, (number, committed));
            }
            Operation::ObserveLog(log) => {
                return self.acknowledged(log.partition).map_or_else(Vec::new, |it| it.observe(&log));
            }
            Operation::Unavailable { partition } => {
                self.acknowledged(partition).into_iter().for_each(Acknowledged::invalidate);
            }
            Operation::Discard { partition, from } => {
                self.acknowledged(partition).into_iter().for_each(|it| it.discard(from));
                let index = self.sink_index(Sink::Log);
                self.sinks[index].discard(partition, from);
            }
            Operation::Expect { sink, is_final } => {
                let index = self.sink_index(sink);
                self.sinks[index].expects_sends = Some(is_final);
            }
        }
        Vec::new()
    }

    /// Returns the partitions that have acknowledged records, whose logs the caller should observe.
    pub fn partitions(&self) -> impl Iterator<Item = PartitionId> {
        self.partitions.iter().map(|it| it.partition)
    }

    /// Bounds memory by keeping only about `copies` copies in each sink, those of the greatest record IDs. Use it only
    /// if the results of [`Self::apply`] are enough, because [`Self::anomalies`] would miss the others.
    pub fn keep_last(&mut self, copies: usize) {
        self.sinks.iter_mut().for_each(|sink| sink.copies.keep_last(copies));
    }

    fn arrive(&mut self, sink: Sink, key: (RecordId, u64), at: Position, transaction: Option<u32>) -> Vec<Anomaly> {
        let index = self.sink_index(sink);
        self.sinks[index].add(key, Arrival { at, transaction }, &self.transactions)
    }

    fn sink_index(&mut self, sink: Sink) -> usize {
        self.sinks.iter().position(|it| it.sink == sink).unwrap_or_else(|| {
            self.sinks.push(Arrivals::new(sink));
            self.sinks.len() - 1
        })
    }

    fn partition_index(&self, partition: PartitionId) -> Result<usize, usize> {
        self.partitions.binary_search_by_key(&partition, |it| it.partition)
    }

    fn acknowledged(&mut self, partition: PartitionId) -> Option<&mut Acknowledged> {
        self.partition_index(partition).ok().map(|index| &mut self.partitions[index])
    }
}
