//! Compaction invariants: the newest committed value of each key is retained; retained records keep their contents and
//! offsets; a tombstone stays readable for `delete.retention.ms` (KIP-534); each producer's last batch is retained; and
//! the cleaned part of a log has one value per key, however many passes the cleaner's key map requires.

use bytes::Bytes;
use lab_common::{hash::Fold, id::NodeId, sorted::SortedMap};
use lab_protocol::wire::batch::Record;
use lab_runtime::machine::Now;
use lab_server::replica::{PartitionKey, partition::Partition};
use lab_storage::disk::MemDisk;

use super::{Checks, Exemption, Findings, committed::Committed, shared_map::SharedMap};

#[derive(Clone, Debug, Default)]
pub(super) struct Compaction {
    histories: SortedMap<PartitionKey, History>,
    /// How far each replica had been compacted at its last check, by (broker, partition). `None` means not compacted.
    /// The compaction checks run when this offset changes.
    cleaned: SortedMap<(NodeId, PartitionKey), Option<i64>>,
}

/// The checker's copy of all records committed to a compacted partition, including those that compaction has since
/// removed. Each replica's compacted log is compared with this copy.
#[derive(Clone, Debug, Default)]
struct History {
    records: SharedMap<i64, Written>,
    end: i64,
    /// Maps each non-transactional producer id to the last offset of that producer's newest batch on any replica.
    /// Compaction must keep that batch.
    producers: SortedMap<i64, i64>,
    /// Maps each broker to the offsets of the tombstones in its replica after the last compaction. Used to check that a
    /// deleted value does not outlive its tombstone.
    tombstones: SortedMap<NodeId, Vec<i64>>,
    /// The last unclean election that lost records of this partition, if any, as (new leader epoch, first offset that
    /// may be lost).
    ///
    /// Earlier records are no longer checked: compaction may have removed one in favor of a newer value that the
    /// election then lost.
    cut: Option<(i32, i64)>,
}

#[derive(Clone, Debug)]
struct Written {
    /// The base offset of the batch that contains this record. Used to look up whether the record's transaction
    /// committed.
    batch: i64,
    key: Bytes,
    /// The hash of the record's value, or `None` if the record is a tombstone.
    value: Option<u64>,
    timestamp: i64,
}

impl Written {
    fn of(batch: i64, record: Record) -> Option<Self> {
        let hash = |value: Bytes| {
            let mut hash = Fold::default();
            hash.bytes(&value);
            hash.finish()
        };
        Some(Self { batch, key: record.key?, value: record.value.map(hash), timestamp: record.timestamp })
    }
}

impl Checks {
    /// Whether compaction may remove the value at `offset` of partition `key`, because a later committed record has its
    /// key. Before an unclean election, that may have been one of the lost records.
    pub(in crate::sim) fn is_superseded(&self, key: PartitionKey, offset: i64) -> bool {
        let Some(history) = self.compaction.histories.get(&key) else { return false };
        if history.cut.is_some_and(|(_, from)| offset < from) {
            return true;
        }

        let Some(record) = history.records.get(offset) else { return false };
        let mut later = history.records.since(offset + 1);
        later.any(|(_, it)| it.key == record.key && !self.committed.is_uncommitted(key, it.batch))
    }
}

impl Compaction {
    pub(super) fn check(
        &mut self,
        id: NodeId,
        changed: &[&Partition],
        disk: &MemDisk,
        now: Now,
        committed: &Committed,
        found: &mut Findings,
    ) {
        for partition in changed.iter().filter(|p| p.settings.log.compacted && p.offline.is_none()) {
            let history = self.histories.entry(partition.key).or_default();
            // This replica may still have the lost records.
            if history.cut.is_some_and(|(epoch, _)| partition.log.last_epoch() < Some(epoch)) {
                continue;
            }
            // A leader that is unaware of an unclean election may advance its high watermark over records that are
            // already lost.
            let (from, to) = (history.end, partition.high_watermark().min(committed.end(partition.key)));
            if from < to {
                for (at, record) in records(partition, disk, from).into_iter().filter(|(at, _)| (from..to).contains(at))
                {
                    history.records.insert(at, record);
                }
                history.end = to;
            }
            history.track_producers(partition);
            let cleaned_to = partition.log.cleaned_to();
            if cleaned_to.is_none() {
                history.tombstones.remove(&id);
            }
            if self.cleaned.insert((id, partition.key), cleaned_to) != Some(cleaned_to) && cleaned_to.is_some() {
                found.cover("a log that was compacted");
                history.compare(id, partition, disk, now, committed, found);
                history.compare_producers(id, partition, disk, committed, found);
            }
        }
    }

    /// Notes that an unclean election to `leader_epoch` lost partition `key`'s records from offset `from` onwards.
    ///
    /// If the checker's history of the partition includes a lost record, or was reset by an earlier election, it is
    /// reset to start at `from`. Earlier records are then no longer checked.
    pub(super) fn lose(&mut self, key: PartitionKey, leader_epoch: i32, from: i64, found: &mut Findings) {
        if let Some(history) = self.histories.get_mut(&key).filter(|it| from < it.end || it.cut.is_some()) {
            found.waive(Exemption::CompactedBeforeLoss, true);
            *history = History { end: from, cut: Some((leader_epoch, from)), ..History::default() };
        }
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.cleaned.retain(|(node, _), _| *node != id);
        self.histories.values_mut().for_each(|history| _ = history.tombstones.remove(&id));
    }
}

impl History {
    fn first_checked(&self, partition: &Partition) -> i64 {
        partition.log.log_start_offset().max(self.cut.map_or(0, |(_, from)| from))
    }

    fn track_producers(&mut self, partition: &Partition) {
        for (id, entry) in partition.log.producers().iter() {
            let is_transactional = entry.coordinator_epoch >= 0 || entry.current_txn_first_offset.is_some();
            if let Some(last) = entry.batches.back().filter(|_| !is_transactional) {
                let known = self.producers.entry(id).or_default();
                *known = last.last_offset.max(*known);
            }
        }
    }

    /// Checks that compaction on broker `id` has kept the last batch of each non-transactional producer, and adds any
    /// violation to `found`. A replica that copies the log later needs that batch to learn the producer's next sequence
    /// number.
    fn compare_producers(
        &self,
        id: NodeId,
        partition: &Partition,
        disk: &MemDisk,
        committed: &Committed,
        found: &mut Findings,
    ) {
        let kept = self.first_checked(partition)..partition.high_watermark();
        for (&producer, &last) in self.producers.iter().filter(|(_, last)| kept.contains(last)) {
            let batches = partition.log.read_batches(disk, last, 0).unwrap_or_default();
            let is_gone = batches.first().is_some_and(|batch| batch.header.base_offset > last);
            if is_gone && committed.producer_at(partition.key, last) == Some(producer) {
                let detail = format!("{} on {id}: offset {last} of producer {producer} is gone", partition.name);
                found.add("compaction keeps the last batch of each producer", detail);
            }
        }
    }

    /// Checks the compacted part of a replica's log on broker `id`, and adds any violation to `found`. `there` holds
    /// the log's current records by offset. Each key must appear at most once, and a deleted value must not outlive its
    /// tombstone.
    fn check_cleaned(
        &mut self,
        id: NodeId,
        partition: &Partition,
        there: &SortedMap<i64, Written>,
        committed: &Committed,
        found: &mut Findings,
    ) {
        let cleaned_to = partition.log.cleaned_to().unwrap_or(0);
        if partition.log.segment_base_offsets().all(|base| base != cleaned_to) {
            found.cover("a cleaning that filled its key map");
        }
        let mut newest = SortedMap::new();
        for (offset, record) in there.range(..cleaned_to) {
            if let Some(older) = newest.insert(&record.key, *offset) {
                let detail = format!("{} on {id} keeps {:?} at {older} and {offset}", partition.name, record.key);
                return found.add("the cleaned log has one value per key", detail);
            }
        }
        // Only tombstones that this replica had are checked. As in Kafka, a follower that is away for longer than
        // `delete.retention.ms` can miss one, and then keeps the deleted value.
        let tombstones = there.range(..partition.high_watermark()).filter(|(_, record)| record.value.is_none());
        let before = self.tombstones.insert(id, tombstones.map(|(offset, _)| *offset).collect());
        for offset in before.into_iter().flatten().filter(|offset| *offset < cleaned_to) {
            let tombstone = self.records.get(offset).filter(|it| {
                !committed.is_uncommitted(partition.key, it.batch) && !committed.is_undecided(partition.key, it.batch)
            });
            if let Some((key, older)) = tombstone.and_then(|it| newest.get_key_value(&it.key))
                && *older < offset
            {
                let detail = format!("{} on {id} keeps {key:?} at {older}, deleted at {offset}", partition.name);
                return found.add("the cleaned log has one value per key", detail);
            }
        }
    }

    fn compare(
        &mut self,
        id: NodeId,
        partition: &Partition,
        disk: &MemDisk,
        now: Now,
        committed: &Committed,
        found: &mut Findings,
    ) {
        let name = &partition.name;
        // Above its high watermark, a deposed leader may have records that no other replica has.
        let (start, end) = (self.first_checked(partition), partition.high_watermark());
        let there = records(partition, disk, start).split_off(&start);
        self.check_cleaned(id, partition, &there, committed, found);
        for (offset, is) in there.range(..self.end.min(end)) {
            let was = self.records.get(*offset);
            if was.is_none_or(|was| (&was.key, was.value) != (&is.key, is.value)) {
                let detail = format!("{name} on {id}: {is:?} at offset {offset}, where {was:?} was committed");
                found.add("compaction leaves records as they were", detail);
            }
        }
        let mut newest = SortedMap::new();
        let decided =
            self.records.since(0).filter(|(_, record)| !committed.is_uncommitted(partition.key, record.batch));
        decided.for_each(|(offset, record)| _ = newest.insert(&record.key, (*offset, record)));
        let retention_ms = partition.settings.log.delete_retention_ms as i64;
        for (key, (offset, record)) in newest {
            let may_be_aborted = committed.is_undecided(partition.key, record.batch);
            if !(start..end).contains(&offset) || there.contains_key(&offset) || may_be_aborted {
                continue;
            }
            let detail = || format!("{name} on {id}: {key:?} of offset {offset} is gone");
            if record.value.is_some() {
                found.add("compaction keeps the newest value of each key", detail());
            } else if now.wall_ms < record.timestamp.saturating_add(retention_ms) {
                found.add("a tombstone can be read for delete.retention.ms", detail());
            } else {
                found.cover("a tombstone that went when its time was over");
            }
        }
    }
}

/// Reads the replica's log from the batch that contains offset `from`, and returns its records by offset. Omits control
/// records and records without a key.
fn records(partition: &Partition, disk: &MemDisk, from: i64) -> SortedMap<i64, Written> {
    let batches = partition.log.read_batches(disk, from, usize::MAX).unwrap_or_default();
    let of_clients = batches.iter().filter(|batch| !batch.header.is_control());
    let read = of_clients.flat_map(|batch| batch.records().flatten().map(|record| (batch.header.base_offset, record)));
    read.filter_map(|(batch, record)| Some((record.offset, Written::of(batch, record)?))).collect()
}
