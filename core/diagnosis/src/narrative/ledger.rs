//! Counts the acknowledged records that their partition's current leader lacks, over time.

use std::ops::RangeInclusive;

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
    time::Time,
};
use lab_runtime::trace::{Event, EventKind};

use super::{
    Harm, HarmKind,
    lineage::{Batch, Epoch, LogLineage, Run},
};

const MAX_LOSSES: usize = 4096;
/// How long after a write with `acks=0` a fault may still lose it: twice `replica.lag.time.max.ms`.
const UNREPLICATED_MS: u64 = 60_000;

#[derive(Default)]
pub(super) struct LossLedger {
    /// Whether causes cross nodes. In a simulation, a record counts as acknowledged when the producer receives the
    /// response. On a real cluster, it counts when the broker sends it.
    pub is_simulated: bool,
    pub partitions: SortedMap<TopicPartition, LogLineage>,
    pub losses: Vec<Loss>,
    /// The producers that used `acks=0`, each with the times of its first and last such write.
    unconfirmed: Vec<(NodeId, Time, Time)>,
    /// The time of the first leader epoch that may have lost unobserved records.
    doubted_since: Option<Time>,
}

/// A change in the number of lost records. It is negative if a second unclean election restores records.
pub(super) struct Loss {
    pub at: Time,
    pub partition: TopicPartition,
    /// The leader epoch whose election lost the records.
    pub epoch: i32,
    producer: Option<NodeId>,
    pub records: i64,
}

impl LossLedger {
    pub(super) fn observe(&mut self, event: &Event) {
        self.is_simulated |= event.cause.is_some_and(|cause| cause.node() != event.id.node());
        match &event.kind {
            EventKind::BecameLeader { partition, leader_epoch, start_offset } => {
                self.begin(event, partition, *leader_epoch, *start_offset);
            }
            EventKind::Appended { partition, base_offset, leader_epoch, as_leader: true, .. } => {
                // The epoch may have begun before the first observed event.
                self.begin(event, partition, *leader_epoch, *base_offset);
                self.observe_replica(event);
            }
            EventKind::BatchAcked { base_offset: ..0, .. } => {
                match self.unconfirmed.iter_mut().find(|(producer, ..)| *producer == event.node) {
                    Some((.., last)) => *last = event.at,
                    None => self.unconfirmed.push((event.node, event.at, event.at)),
                }
            }
            EventKind::TopicDeleted { topic } => self.partitions.retain(|partition, _| partition.topic != *topic),
            EventKind::PowerLost | EventKind::DiskReplaced => {
                for lineage in self.partitions.values_mut() {
                    lineage.circumstances.observe(event);
                }
            }
            _ => _ = self.observe_replica(event),
        }
    }

    pub(super) fn lost(&self, period: RangeInclusive<Time>, producer: Option<NodeId>) -> Option<u64> {
        let (since, now) = period.clone().into_inner();
        let losses = || self.losses.iter().filter(|it| period.contains(&it.at));
        let lost: i64 = losses().filter(|it| producer.is_none() || it.producer == producer).map(|it| it.records).sum();

        let is_unknown = !self.is_complete(now)
            || (producer.is_some() && losses().any(|it| it.producer.is_none()))
            || self
                .unconfirmed
                .iter()
                .any(|(id, first, last)| *first <= now && *last >= since && producer.is_none_or(|it| it == *id));
        (lost > 0 || !is_unknown).then_some(lost.max(0) as u64)
    }

    /// Adds up `losses`, unless no record remains lost.
    pub(super) fn total(&self, losses: &mut dyn Iterator<Item = &Loss>) -> Option<Harm> {
        let losses: Vec<&Loss> = losses.collect();
        let records = u64::try_from(losses.iter().map(|it| it.records).sum::<i64>()).ok().filter(|it| *it > 0)?;
        let last = losses.iter().rfind(|it| it.records > 0)?;
        let client = last.producer.filter(|_| losses.iter().all(|it| it.producer == last.producer));

        let cause = |loss: &&Loss| self.partitions.get(&loss.partition)?.cause(loss.epoch);
        Some(Harm {
            kind: HarmKind::Lost,
            records,
            is_upper_bound: false,
            at: last.at,
            client,
            partition: Some(last.partition.clone()),
            causes: losses.iter().filter(|it| it.records > 0).filter_map(cause).collect(),
        })
    }

    /// Whether every acknowledgement and election up to `now` was observed.
    pub(super) fn is_complete(&self, now: Time) -> bool {
        !self.partitions.is_empty() && self.doubted_since.is_none_or(|since| since > now)
    }

    /// Whether a fault between `from` and `until` could have lost a write with `acks=0`.
    pub(crate) fn has_unconfirmed(&self, from: Time, until: Time) -> bool {
        self.unconfirmed.iter().any(|(_, first, last)| *first <= until && last.plus_ms(UNREPLICATED_MS) >= from)
    }

    /// Returns the partition's leader epochs that had begun by `now`, oldest first.
    pub(crate) fn epochs(&self, partition: &TopicPartition, now: Time) -> impl DoubleEndedIterator<Item = &Epoch> {
        let epochs = self.partitions.get(partition).map_or(&[][..], |it| &it.epochs);
        epochs.iter().filter(move |it| it.began <= now)
    }

    pub(crate) fn led_by(&self, broker: NodeId) -> impl Iterator<Item = &TopicPartition> {
        let leads =
            move |lineage: &LogLineage| lineage.epochs.last().is_some_and(|it| it.leader == broker && !it.is_over);
        self.partitions.iter().filter(move |(_, lineage)| leads(lineage)).map(|(partition, _)| partition)
    }

    fn begin(&mut self, event: &Event, partition: &TopicPartition, number: i32, start_offset: i64) {
        if self.partitions.get(partition).is_some_and(|it| it.epoch(number).is_some()) {
            return;
        }
        let lineage = self.partitions.entry(partition.clone()).or_default();
        lineage.begin(event.node, number, start_offset, event.at, self.is_simulated);
        let Some(current) = lineage.epochs.last().filter(|it| it.number == number) else { return };
        if !current.is_certain {
            self.doubted_since.get_or_insert(event.at);
        }

        for run in &mut lineage.runs {
            let lost = current.lacks(run);
            if lost > run.lost {
                run.lost_in = number;
            }
            record(&mut self.losses, event.at, partition, run, i64::from(lost) - i64::from(run.lost));
            run.lost = lost;
        }
    }

    fn observe_replica(&mut self, event: &Event) -> Option<()> {
        let partition = event.kind.partition()?;
        let lineage = self.partitions.get_mut(partition)?;
        lineage.circumstances.observe(event);

        let mut acknowledged = None;
        match event.kind {
            EventKind::PartitionChanged { leader, leader_epoch, ref isr, .. } => {
                lineage.isr = Some(isr.clone());
                let current = lineage.epochs.last_mut()?;
                current.is_over |= leader_epoch > current.number && leader != current.leader.0;
            }
            EventKind::Appended { leader_epoch, as_leader: false, .. } => lineage.follow(event.node, leader_epoch),
            EventKind::Appended { base_offset, last_offset, leader_epoch: epoch, .. } if !self.is_simulated => {
                let count = (last_offset - base_offset + 1) as u32;
                lineage.append(Batch { base_offset, count, epoch, is_parked: false });
            }
            EventKind::ProduceParked { required_offset, .. } => {
                let ends_there = |it: &&mut Batch| it.base_offset + i64::from(it.count) == required_offset;
                lineage.unanswered.iter_mut().rfind(ends_there)?.is_parked = true;
            }
            EventKind::ProduceAnswered { base_offset, error: 0, .. } if self.is_simulated => {
                lineage.respond(event.node, base_offset);
            }
            EventKind::ProduceAnswered { base_offset, error: 0, .. } => {
                let epoch = lineage.epoch_at(event.node, base_offset);
                let index =
                    lineage.unanswered.iter().rposition(|it| (it.base_offset, it.epoch) == (base_offset, epoch))?;
                let batch = lineage.unanswered.remove(index)?;
                acknowledged = Some(Run::new(None, base_offset, batch.count, epoch));
            }
            EventKind::BatchAcked { leader, base_offset, records, .. } => {
                let epoch = lineage.take_response(NodeId(leader), base_offset)?;
                acknowledged = Some(Run::new(Some(event.node), base_offset, records as u32, epoch));
            }
            _ => {}
        }

        // What a stale leader acknowledges is lost from the start.
        let mut run = acknowledged?;
        run.lost = lineage.epochs.last()?.lacks(&run);
        if run.lost > 0 {
            run.lost_in = lineage.epochs.iter().find(|it| it.lacks(&run) > 0)?.number;
            record(&mut self.losses, event.at, partition, &run, run.lost.into());
        }
        lineage.add(run);
        Some(())
    }
}

/// Adds a change to `losses`. Once they are full, it joins an earlier one, so that only a rewind loses precision.
fn record(losses: &mut Vec<Loss>, at: Time, partition: &TopicPartition, run: &Run, records: i64) {
    if records == 0 {
        return;
    }

    let is_full = losses.len() >= MAX_LOSSES;
    let is_alike = |it: &&mut Loss| (it.epoch, it.producer, &it.partition) == (run.lost_in, run.producer, partition);
    match losses.iter_mut().rfind(is_alike).filter(|it| is_full || it.at == at) {
        Some(loss) => {
            loss.records += records;
            loss.at = at;
        }
        None => {
            losses.push(Loss { at, partition: partition.clone(), epoch: run.lost_in, producer: run.producer, records })
        }
    }
}
