//! Invariant: acknowledged records are not lost. A batch acknowledged with acks=all is in the log of every later leader
//! at the acknowledged offset, and a producer's records get increasing offsets in the order it sent them.

use std::collections::BTreeMap;

use lab_client::client::Delivery;
use lab_common::id::{NodeId, TopicPartition};
use lab_server::{
    broker::Broker,
    replica::{PartitionKey, partition::Partition},
};
use lab_storage::disk::MemDisk;

use super::{Findings, ledger::Ledger, producers::Producers, shared_map::SharedMap};

#[derive(Clone, Debug, Default)]
pub(super) struct Acked {
    /// The batches acknowledged with acks=all, by partition and then by base offset. Every later leader must have them.
    batches: BTreeMap<TopicPartition, SharedMap<i64, Batch>>,
    /// Maps each (producer, partition) to its acknowledged records, as a map from send order to offset. Used to check
    /// that offsets increase in send order.
    order: BTreeMap<(NodeId, TopicPartition), SharedMap<u64, i64>>,
    /// Maps each (broker, partition) to the last leader epoch in which that leader's log was checked for acknowledged
    /// batches. This limits the check to once per epoch.
    looked: BTreeMap<(NodeId, PartitionKey), i32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Batch {
    producer: (i64, i16, i32),
    records: i64,
}

impl Acked {
    pub(super) fn delivered(
        &mut self,
        producer: NodeId,
        delivery: &Delivery,
        base_offset: i64,
        producers: &Producers,
        found: &mut Findings,
    ) {
        let numbers = (delivery.producer_id, delivery.producer_epoch, delivery.base_sequence);
        let batch = Batch { producer: numbers, records: delivery.handles.len() as i64 };
        let batches = self.batches.entry(delivery.partition.clone()).or_default();
        if let Some(before) = batches.insert(base_offset, batch) {
            let detail = format!("{} offset {base_offset}: {before:?}, then {batch:?}", delivery.partition);
            found.add("an offset is acknowledged once", detail);
        }
        let order = self.order.entry((producer, delivery.partition.clone())).or_default();
        for (handle, offset) in delivery.handles.iter().zip(base_offset..) {
            let before = order.before(*handle).is_none_or(|(_, before)| *before < offset);
            let after = order.since(handle + 1).next().is_none_or(|(_, after)| *after > offset);
            let is_sure = delivery.producer_id >= 0 && producers.covers_record(producer, &delivery.partition, *handle);
            if is_sure && !(before && after) {
                let detail = format!("{} of {producer}: record {handle} got offset {offset}", delivery.partition);
                found.add("a producer's order is kept", detail);
            }
            order.insert(*handle, offset);
        }
        // Only neighbouring records are compared, so a window is enough.
        order.keep_last(10_000);
    }

    /// Checks that each replica in `changed` that has just become leader on broker `id` has every batch acknowledged
    /// with acks=all. Adds any violation to `found`.
    pub(super) fn check(
        &mut self,
        id: NodeId,
        changed: &[&Partition],
        disk: &MemDisk,
        ledger: &Ledger,
        found: &mut Findings,
    ) {
        for partition in changed.iter().filter(|p| leads(p, ledger)) {
            let epoch = partition.leader_epoch();
            if self.looked.insert((id, partition.key), epoch) != Some(epoch) {
                self.check_log(id, partition, disk, found);
            }
        }
    }

    pub(super) fn check_leader_logs(
        &self,
        id: NodeId,
        broker: &Broker,
        disk: &MemDisk,
        ledger: &Ledger,
        found: &mut Findings,
    ) {
        for partition in broker.replicas().partitions().filter(|p| leads(p, ledger)) {
            self.check_log(id, partition, disk, found);
        }
    }

    fn check_log(&self, id: NodeId, partition: &Partition, disk: &MemDisk, found: &mut Findings) {
        let Some(acked) = self.batches.get(&partition.name) else { return };
        // Compacted logs are covered by the compaction checker.
        if partition.log.cleaned_to().is_some() || partition.settings.log.compacted {
            return;
        }
        let mut there = BTreeMap::new();
        let mut next = partition.log.log_start_offset();
        while next < partition.log.log_end_offset() {
            let Ok(batches) = partition.log.read_batches(disk, next, 1 << 20) else { return };
            let Some(last) = batches.last() else { break };
            next = last.header.next_offset();
            there.extend(batches.iter().map(|b| {
                let h = b.header;
                let batch = Batch {
                    producer: (h.producer_id, h.producer_epoch, h.base_sequence),
                    records: i64::from(h.record_count),
                };
                (h.base_offset, batch)
            }));
        }
        for (offset, batch) in acked.since(partition.log.log_start_offset()) {
            if there.get(offset) != Some(batch) {
                let (name, epoch) = (&partition.name, partition.leader_epoch());
                let has = there.get(offset);
                let detail = format!(
                    "{name}: {batch:?} was acknowledged at offset {offset}; leader {id} of epoch {epoch} has {has:?}"
                );
                found.add("acknowledged records are not lost", detail);
                return;
            }
        }
    }

    /// Stops expecting the acknowledged records of `partition` at or after offset `from` to be in the log. Called when
    /// their loss is permitted, as after an unclean election or a topic deletion.
    pub(super) fn lose(&mut self, partition: &TopicPartition, from: i64) {
        if let Some(batches) = self.batches.get_mut(partition) {
            batches.retain(|offset, _| offset < from);
        }
        let orders = self.order.iter_mut().filter(|((_, p), _)| p == partition);
        orders.for_each(|(_, order)| order.retain(|_, offset| *offset < from));
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.looked.retain(|(node, _), _| *node != id);
        // A restarted client numbers its records from the start again.
        self.order.retain(|(node, _), _| *node != id);
    }

    pub(super) fn len(&self) -> usize {
        self.batches.values().map(SharedMap::len).sum()
    }
}

/// Whether this replica is the leader in the partition's latest epoch. A deposed leader that still considers itself
/// leader is excluded, because it lacks its successor's records.
fn leads(partition: &Partition, ledger: &Ledger) -> bool {
    let newest = ledger.newest(partition.key).map(|newest| newest.leader_epoch);
    partition.leadership().is_some() && newest.is_none_or(|newest| newest == partition.leader_epoch())
}
