//! Invariant: acknowledged records are not lost. A batch acknowledged with acks=all is in the log of every later leader
//! at the acknowledged offset, and a producer's records get increasing offsets in the order it sent them.
//!
//! The history checker finds the anomalies. This file feeds it, and decides which of them Kafka's guarantees exclude.

use lab_client::client::Delivery;
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_history::{Checker, Kind, Log, Operation, PartitionId, Position, RecordId, Records};
use lab_server::{
    broker::Broker,
    replica::{PartitionKey, partition::Partition},
};
use lab_storage::disk::{DiskResult, MemDisk};

use super::{
    Exemption, Findings, ledger::Ledger, losses::Losses, producers::Producers, remote_tier::RemoteTier,
    shared_map::SharedMap,
};
use crate::sim::tally::partition_id;

/// The number of a producer's records per partition whose order is remembered. Only neighbours are compared.
const ORDER_WINDOW: usize = 2048;

#[derive(Clone, Debug, Default)]
pub(super) struct Acked {
    /// The records acknowledged with acks=all, identified as in their batch header. Every later leader must have them.
    history: Checker,
    partitions: SortedMap<TopicPartition, Tracked>,
    /// Maps each (broker, partition) to the last leader epoch in which that leader's log was checked for acknowledged
    /// batches. This limits the check to once per epoch.
    looked: SortedMap<(NodeId, PartitionKey), i32>,
}

#[derive(Clone, Debug, Default)]
struct Tracked {
    id: PartitionId,
    /// The base offsets of the acknowledged batches, for [`Acked::len`].
    batches: SharedMap<i64, ()>,
    /// For each producer ID, the epoch and the sequence number of the first batch that was acknowledged.
    first_acknowledged: SortedMap<i64, (i16, i32)>,
    /// Each producer's acknowledged records, identified by send order, because a producer may renumber its batches.
    order: Vec<(NodeId, Checker)>,
}

impl Acked {
    /// Checks the acknowledgement of the batch in `delivery`, which is committed at `at`.
    pub(super) fn delivered(
        &mut self,
        producer: NodeId,
        delivery: &Delivery,
        at: Position,
        producers: &Producers,
        losses: &Losses,
        found: &mut Findings,
    ) {
        let (name, handles) = (&delivery.partition, &delivery.handles);
        let first = identity((delivery.producer_id, delivery.producer_epoch, delivery.base_sequence), at.offset);
        let batch = Records { first, count: handles.len() as u32, at };
        for reused in self.history.apply(Operation::Acknowledge(batch)) {
            // A coordinator that has lost its state hands out an epoch again. The new producer's batch then has the
            // numbers of a stored one, and is taken for its retry (`ProducerStateEntry.findDuplicateBatch`).
            let is_epoch_reused = reused.other.is_some_and(|(record, _)| record == reused.record)
                && losses.affects_transaction((delivery.producer_id, delivery.producer_epoch));
            if found.waive(Exemption::LostTransactionState, is_epoch_reused) {
                continue;
            }
            let before = describe(reused.other.map_or(first, |(record, _)| record));
            let detail = format!("{name} offset {}: {before}, then {}", reused.at.offset, describe(reused.record));
            found.add("an offset is acknowledged once", detail);
        }
        let tracked = self.partitions.entry(name.clone()).or_default();
        tracked.id = at.partition;
        tracked.batches.insert(at.offset, ());
        // A leader accepts any sequence number from a producer that it does not know (`ProducerAppendInfo.checkSequence`).
        let numbers = (delivery.producer_epoch, delivery.base_sequence);
        let is_overtaken = numbers < *tracked.first_acknowledged.entry(delivery.producer_id).or_insert(numbers);
        let order = tracked.order_of(producer);
        // Within an ascending run of a batch, only the first and last records can be out of order with others.
        let mut offset = at.offset;
        for run in handles.chunk_by(|a, b| a < b) {
            for index in [0, run.len() - 1] {
                let (handle, at) = (run[index], Position { offset: offset + index as i64, ..at });
                let record = RecordId { source: 0, sequence: handle };
                let anomalies = order.apply(Operation::Store { record, at, transaction: None });
                if anomalies.iter().any(|it| it.kind == Kind::Reordered)
                    && delivery.producer_id >= 0
                    && producers.covers_record(producer, name, handle)
                    && !found.waive(Exemption::OvertakenFirstBatch, is_overtaken)
                {
                    let detail = format!("{name} of {producer}: record {handle} got offset {}", at.offset);
                    found.add("a producer's order is kept", detail);
                }
            }
            offset += run.len() as i64;
        }
        order.keep_last(ORDER_WINDOW);
    }

    /// Checks that each replica in `changed` that has just become leader on broker `id` has every batch acknowledged
    /// with acks=all. Adds any violation to `found`.
    pub(super) fn check(
        &mut self,
        id: NodeId,
        changed: &[&Partition],
        tiers: (&MemDisk, &RemoteTier),
        ledger: &Ledger,
        found: &mut Findings,
    ) {
        for partition in changed.iter().filter(|p| leads(p, ledger)) {
            let epoch = partition.leader_epoch();
            if self.looked.insert((id, partition.key), epoch) != Some(epoch) {
                self.check_log(id, partition, tiers, found);
            }
        }
    }

    pub(super) fn check_leader_logs(
        &mut self,
        id: NodeId,
        broker: &Broker,
        tiers: (&MemDisk, &RemoteTier),
        ledger: &Ledger,
        found: &mut Findings,
    ) {
        for partition in broker.replicas().partitions().filter(|p| leads(p, ledger)) {
            self.check_log(id, partition, tiers, found);
        }
    }

    fn check_log(
        &mut self,
        id: NodeId,
        partition: &Partition,
        (disk, remote): (&MemDisk, &RemoteTier),
        found: &mut Findings,
    ) {
        let (name, epoch, log) = (&partition.name, partition.leader_epoch(), &partition.log);
        // Compacted logs are covered by the compaction checker.
        if !self.partitions.contains_key(name) || log.cleaned_to().is_some() || partition.settings.log.compacted {
            return;
        }
        let records = match read(partition, disk, remote) {
            Ok(records) => records,
            Err(_) if disk.has_broken_file(&partition.dir) => return,
            Err(error) => {
                return found.add("a leader's log can be read", format!("{name} on {id}, epoch {epoch}: {error}"));
            }
        };
        let (start, end) = (remote.start(partition), log.log_end_offset());
        let log = Log { partition: partition_id(partition.key), start, end, records: Some(&records), ..Log::default() };
        if let Some(lost) = self.history.apply(Operation::ObserveLog(log)).first() {
            let (record, offset) = (describe(lost.record), lost.at.offset);
            let detail = format!(
                "{name}: {record} was acknowledged at offset {offset}; leader {id} of epoch {epoch} does not have it"
            );
            found.add("acknowledged records are not lost", detail);
        }
    }

    /// Stops expecting the acknowledged records of `partition` at or after offset `from` to be in the log. Called when
    /// their loss is permitted, as after an unclean election or a topic deletion.
    pub(super) fn lose(&mut self, partition: &TopicPartition, from: i64) {
        let Some(tracked) = self.partitions.get_mut(partition) else { return };
        tracked.batches.retain(|offset, ()| offset < from);
        for checker in tracked.order.iter_mut().map(|(_, order)| order).chain([&mut self.history]) {
            checker.apply(Operation::Discard { partition: tracked.id, from });
        }
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.looked.retain(|(node, _), _| *node != id);
        // A restarted client numbers its records from the start again.
        self.partitions.values_mut().for_each(|tracked| tracked.order.retain(|(node, _)| *node != id));
    }

    pub(super) fn len(&self) -> usize {
        self.partitions.values().map(|tracked| tracked.batches.len()).sum()
    }
}

impl Tracked {
    fn order_of(&mut self, producer: NodeId) -> &mut Checker {
        let index = self.order.iter().position(|(node, _)| *node == producer).unwrap_or_else(|| {
            self.order.push((producer, Checker::default()));
            self.order.len() - 1
        });
        &mut self.order[index].1
    }
}

/// The source of the records that have no producer ID. Only their offset and leader epoch identify them.
const NO_PRODUCER: u64 = u64::MAX;

/// Returns the identity of a batch's first record, given its (producer ID, producer epoch, base sequence).
fn identity((id, epoch, sequence): (i64, i16, i32), offset: i64) -> RecordId {
    if id < 0 || sequence < 0 {
        return RecordId { source: NO_PRODUCER, sequence: offset as u64 };
    }
    RecordId { source: (id as u64) << 16 | u64::from(epoch as u16), sequence: sequence as u64 }
}

fn describe(RecordId { source, sequence }: RecordId) -> String {
    match source {
        NO_PRODUCER => "a record without a producer ID".into(),
        _ => format!("sequence {sequence} of producer {}, epoch {}", source >> 16, source as u16),
    }
}

fn read(partition: &Partition, disk: &MemDisk, remote: &RemoteTier) -> DiskResult<Vec<Records>> {
    let (mut records, mut next) = (Vec::new(), partition.log.log_start_offset());
    while next < partition.log.log_end_offset() {
        let batches = remote.read(partition, disk, next, 1 << 20)?;
        let Some(last) = batches.last() else { break };
        next = last.header.next_offset();
        records.extend(batches.iter().map(|batch| {
            let (h, partition) = (batch.header, partition_id(partition.key));
            Records {
                first: identity((h.producer_id, h.producer_epoch, h.base_sequence), h.base_offset),
                count: h.record_count as u32,
                at: Position { partition, offset: h.base_offset, leader_epoch: h.partition_leader_epoch },
            }
        }));
    }
    Ok(records)
}

/// Whether this replica is the leader in the partition's latest epoch. A deposed leader that still considers itself
/// leader is excluded, because it lacks its successor's records.
fn leads(partition: &Partition, ledger: &Ledger) -> bool {
    let newest = ledger.newest(partition.key).map(|newest| newest.leader_epoch);
    partition.leadership().is_some() && newest.is_none_or(|newest| newest == partition.leader_epoch())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Scenario, World};

    #[test]
    fn an_unreadable_log_is_a_violation_unless_a_disk_fault_explains_it() {
        let mut world = World::new(Scenario::parse("one-broker").unwrap(), 1);
        world.run_for(20_000);
        assert!(world.acknowledged() > 0);
        let violations = |damage: &dyn Fn(&mut MemDisk, &str)| {
            let mut world = world.clone();
            let disk = world.disk_mut(NodeId(1)).unwrap();
            let is_segment =
                |(path, size): &(&str, u64)| path.starts_with("orders-") && path.ends_with(".log") && *size > 0;
            let segment = disk.files().find(is_segment).unwrap().0.to_owned();
            damage(disk, &segment);
            world.check_quiescent(45_000);
            world.violations().join("\n")
        };
        assert_eq!(violations(&|disk, path| disk.break_file(path, Some("bad sector"))), "");
        // Byte 16 of a batch is its magic number.
        let found = violations(&|disk, path| disk.corrupt(path, 16, 9));
        assert!(found.starts_with("a leader's log can be read: orders-"), "{found}");
    }

    #[test]
    fn a_record_that_overtakes_an_earlier_one_is_a_violation() {
        for (batches, is_reordered) in
            [([[0, 1, 2], [3, 4, 5]], false), ([[0, 2, 1], [3, 4, 5]], true), ([[0, 1, 5], [2, 3, 4]], true)]
        {
            let (mut acked, mut found) = (Acked::default(), Findings::default());
            for (handles, offset) in batches.into_iter().zip([0, 3]) {
                let delivery = Delivery {
                    partition: TopicPartition::new("orders", 0),
                    handles: handles.into(),
                    result: Ok(offset),
                    producer_id: 7,
                    producer_epoch: 0,
                    base_sequence: offset as i32,
                };
                let at = Position { offset, ..Position::UNKNOWN };
                acked.delivered(NodeId(1001), &delivery, at, &Producers::default(), &Losses::default(), &mut found);
            }
            assert!(found.broken.iter().all(|it| it.promise == "a producer's order is kept"));
            assert_eq!(!found.broken.is_empty(), is_reordered, "{batches:?}");
        }
    }
}
