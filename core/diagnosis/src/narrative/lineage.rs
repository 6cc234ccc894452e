//! One partition's leader epochs and acknowledged records, rebuilt from events.
//!
//! Logs that agree on an offset's leader epoch agree on everything before it (KIP-101). So the epoch of a replica's
//! latest append identifies its whole log, and a new leader's start offset shows which records it lacks.

use std::collections::VecDeque;

use lab_common::{id::NodeId, sorted::SortedSet, time::Time};
use lab_history::{Checker, Log, Operation, PartitionId, Position, RecordId, Records};

use super::loss::{ErasedRecords, LossCause, LossContext};

const MAX_EPOCHS: usize = 64;
const MAX_RUNS: usize = 2048;
const MAX_BATCHES: usize = 256;

#[derive(Default)]
pub(super) struct LogLineage {
    /// In ascending order, so the last is the current one.
    pub epochs: Vec<Epoch>,
    /// For each broker, the epoch of the leader whose log its own is a prefix of.
    replicas: Vec<(NodeId, i32)>,
    /// The ISR, once it has changed. Until then, it has every replica.
    pub isr: Option<Vec<NodeId>>,
    /// The batches that leaders appended and have not acknowledged, oldest first.
    pub unanswered: VecDeque<Batch>,
    /// The successful Produce responses in flight, as (broker, base offset, leader epoch).
    responses: VecDeque<(NodeId, i64, i32)>,
    pub runs: VecDeque<Run>,
    /// The offset below which acknowledgements may have gone unobserved, or have been evicted.
    observed_from: i64,
    pub circumstances: LossContext,
}

pub(super) struct Epoch {
    pub number: i32,
    pub leader: NodeId,
    pub began: Time,
    /// Whether the controller has since replaced or removed the leader.
    pub is_over: bool,
    /// Whether every acknowledged record that the leader could lack was observed.
    pub is_certain: bool,
    pub erased_records: Option<ErasedRecords>,
    /// The leader's epoch cache, as (epoch, start offset).
    cache: Vec<(i32, i64)>,
    end_offset: i64,
}

pub(super) struct Batch {
    pub base_offset: i64,
    pub count: u32,
    pub epoch: i32,
    /// Whether its response waits for replication, as with `acks=all`.
    pub is_parked: bool,
}

/// Consecutive records that were acknowledged to one producer.
pub(super) struct Run {
    pub producer: Option<NodeId>,
    pub offset: i64,
    pub count: u32,
    pub epoch: i32,
    /// How many of the last records the current leader lacks.
    pub lost: u32,
    /// The epoch whose election lost them.
    pub lost_in: i32,
}

/// The lost records among those that a replica truncates.
#[derive(Clone)]
pub(super) struct Truncation {
    pub lost: u64,
    /// Whether `lost` counts all of them.
    pub is_certain: bool,
    pub causes: SortedSet<LossCause>,
}

impl LogLineage {
    pub(crate) fn epoch(&self, number: i32) -> Option<&Epoch> {
        self.epochs.iter().rfind(|it| it.number == number)
    }

    /// Adds an epoch. A simulation omits no event once the first was observed, but a real cluster may.
    pub(super) fn begin(&mut self, leader: NodeId, number: i32, start_offset: i64, began: Time, is_simulated: bool) {
        let mut cache = self.log_of(leader).map_or_else(Vec::new, |it| it.cache.clone());
        cache.retain(|(_, start)| *start < start_offset);
        cache.drain(..cache.len().saturating_sub(MAX_EPOCHS));
        cache.push((number, start_offset));

        let has_gap = self.epochs.last().is_none_or(|it| !is_simulated && start_offset > it.end_offset);
        // A batch that was neither acknowledged nor delayed was sent with acks=0.
        let has_silent = !is_simulated && self.unanswered.iter().any(|it| !it.is_parked);
        let is_new = start_offset == 0 && (number == 0 || (is_simulated && self.epochs.is_empty()));
        let is_certain = is_new || (!has_gap && !has_silent && start_offset >= self.observed_from);
        if has_gap {
            self.observed_from = start_offset;
        }
        self.unanswered.retain(|it| it.is_parked);

        if self.epochs.len() == MAX_EPOCHS {
            self.epochs.remove(0);
        }
        let erased_records = self.circumstances.begin_epoch(leader, start_offset, self.runs.back().map_or(0, Run::end));
        let epoch = Epoch {
            number,
            leader,
            began,
            is_over: false,
            is_certain,
            erased_records,
            cache,
            end_offset: start_offset,
        };
        self.epochs.insert(self.epochs.partition_point(|it| it.number < number), epoch);
        self.follow(leader, number);
    }

    pub(crate) fn has_replica(&self, broker: NodeId) -> bool {
        self.replicas.iter().any(|(id, _)| *id == broker)
    }

    pub(crate) fn is_in_sync_follower(&self, broker: NodeId) -> bool {
        self.epochs.last().is_some_and(|it| it.leader != broker)
            && self.isr.as_ref().map_or_else(|| self.has_replica(broker), |isr| isr.contains(&broker))
    }

    pub(super) fn follow(&mut self, broker: NodeId, epoch: i32) {
        match self.replicas.iter_mut().find(|(id, _)| *id == broker) {
            Some(replica) => replica.1 = epoch,
            None => self.replicas.push((broker, epoch)),
        }
    }

    /// Records a leader's append on a real cluster, whose producers report nothing.
    pub(super) fn append(&mut self, batch: Batch) {
        if let Some(epoch) = self.epochs.iter_mut().rfind(|it| it.number == batch.epoch) {
            if batch.base_offset > epoch.end_offset {
                self.observed_from = batch.base_offset;
            }
            epoch.end_offset = batch.base_offset + i64::from(batch.count);
        }

        if self.unanswered.len() == MAX_BATCHES
            && let Some(evicted) = self.unanswered.pop_front()
        {
            self.observed_from = self.observed_from.max(evicted.base_offset + i64::from(evicted.count));
        }
        self.unanswered.push_back(batch);
    }

    /// Remembers the epoch of a response's batch, which the broker may have truncated when the response arrives.
    pub(super) fn respond(&mut self, broker: NodeId, offset: i64) {
        if self.responses.len() == MAX_BATCHES {
            self.responses.pop_front();
        }
        self.responses.push_back((broker, offset, self.epoch_at(broker, offset)));
    }

    pub(crate) fn take_response(&mut self, broker: NodeId, offset: i64) -> Option<i32> {
        let index = self.responses.iter().rposition(|it| (it.0, it.1) == (broker, offset))?;
        self.responses.remove(index).map(|(.., epoch)| epoch)
    }

    pub(super) fn add(&mut self, run: Run) {
        if let Some(last) = self.runs.back_mut()
            && (last.producer, last.epoch, last.end(), last.lost_in)
                == (run.producer, run.epoch, run.offset, run.lost_in)
            && let Some(count) = last.count.checked_add(run.count)
        {
            last.count = count;
            last.lost += run.lost;
            return;
        }

        if self.runs.len() == MAX_RUNS
            && let Some(evicted) = self.runs.pop_front()
        {
            self.observed_from = self.observed_from.max(evicted.end());
        }
        self.runs.push_back(run);
    }

    /// Counts the lost records that `broker` has at the offsets `from..to`.
    pub(crate) fn lost_between(&self, broker: NodeId, from: i64, to: i64) -> Truncation {
        let own = || self.runs.iter().filter(|run| run.lost > 0);
        let overlap = |run: &Run| {
            let first = from.max(run.end() - i64::from(run.lost));
            if self.epoch_at(broker, first) == run.epoch { (to.min(run.end()) - first).max(0) as u64 } else { 0 }
        };
        let is_certain = self.log_of(broker).is_some_and(|log| {
            from >= self.observed_from && self.epochs.iter().all(|it| it.number <= log.number || it.is_certain)
        });
        let causes = own().filter(|run| overlap(run) > 0).filter_map(|run| self.cause(run.lost_in)).collect();
        Truncation { lost: own().map(overlap).sum(), is_certain, causes }
    }

    /// Returns the leader epoch of the record that `broker` has at `offset`, or -1.
    pub(crate) fn epoch_at(&self, broker: NodeId, offset: i64) -> i32 {
        let entry = self.log_of(broker).and_then(|log| log.cache.iter().rfind(|(_, start)| *start <= offset));
        entry.map_or(-1, |(epoch, _)| *epoch)
    }

    fn log_of(&self, broker: NodeId) -> Option<&Epoch> {
        self.epoch(self.replicas.iter().find(|(id, _)| *id == broker)?.1)
    }
}

impl Epoch {
    /// Asks the history checker how many records of `run` this epoch's leader lacks.
    pub(super) fn lacks(&self, run: &Run) -> u32 {
        if run.epoch >= self.number {
            return 0;
        }

        let partition = PartitionId::default();
        let first = RecordId { source: run.epoch as u64, sequence: run.offset as u64 };
        let at = Position { partition, offset: run.offset, leader_epoch: run.epoch };
        let mut checker = Checker::default();
        checker.apply(Operation::Acknowledge(Records { first, count: run.count, at }));

        let log = Log { partition, end: i64::MAX, epochs: &self.cache, ..Log::default() };
        checker.apply(Operation::ObserveLog(log)).iter().map(|lost| lost.count).sum()
    }
}

impl Run {
    pub(super) fn new(producer: Option<NodeId>, offset: i64, count: u32, epoch: i32) -> Self {
        Self { producer, offset, count, epoch, lost: 0, lost_in: -1 }
    }

    fn end(&self) -> i64 {
        self.offset + i64::from(self.count)
    }
}
