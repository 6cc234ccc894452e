//! Invariant: committed records never change. Records below any replica's high watermark are identical on every replica
//! forever (log matching, leader completeness, no committed record is lost), and each producer's sequence numbers have
//! no gaps or duplicates (KIP-98).

mod unclean;

use std::ops::Range;

use lab_client::client::{Delivery, FetchedRecord};
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_history::Position;
use lab_protocol::wire::batch::{Batch, BatchHeader};
use lab_server::{
    broker::Broker,
    replica::{PartitionKey, partition::Partition},
};
use lab_storage::disk::MemDisk;

use super::{
    Exemption, Findings,
    exactly_once::{Output, Outputs},
    ledger::Ledger,
    log_matching::LogMatching,
    losses::Losses,
    once::{Restarts, StoredOnce},
    producer_state::ProducerStateHistory,
    producers::Producers,
    remote_tier::RemoteTier,
    shared_map::SharedMap,
    transactions::{Transactions, Verdicts, check_membership},
};
use crate::sim::tally::partition_id;

#[derive(Clone, Debug, Default)]
pub(super) struct Committed {
    /// Maps each partition name to the keys (topic id and index) of the deleted partitions that once had that name.
    /// Used to recognize acknowledgements that were in flight when a topic was recreated.
    former: SortedMap<TopicPartition, Vec<PartitionKey>>,
    logs: SortedMap<PartitionKey, CommittedLog>,
    /// The topic id and index that each partition name currently stands for. Clients identify partitions by name only.
    names: SortedMap<TopicPartition, PartitionKey>,
    /// Maps each (broker, partition) to the offset up to which that replica has been compared with the committed
    /// history. The next check resumes there.
    compared: SortedMap<(NodeId, PartitionKey), i64>,
    /// The replicas that were leaders at their last check. Only a leader may commit new records, but it may have
    /// stepped down by the time the checker sees them.
    led: SortedSet<(NodeId, PartitionKey)>,
    pub(super) verdicts: Verdicts,
    /// The output records of consume-transform-produce applications whose transactions have ended, queued for the
    /// exactly-once checker. Each entry is (output partition, record, whether the transaction committed).
    outputs: Vec<(TopicPartition, Output, bool)>,
}

/// The checker's reference history of one partition's committed batches. Every replica's log is compared with it.
#[derive(Clone, Debug, Default)]
struct CommittedLog {
    /// The identifying header fields of each committed batch, such as its leader epoch, checksum and producer id, by
    /// base offset.
    batches: SharedMap<i64, BatchIdentity>,
    end: i64,
    /// Maps each producer id to (newest producer epoch, last sequence number in that epoch). Used to detect missing and
    /// duplicate sequence numbers.
    sequences: SortedMap<i64, (i16, i32)>,
    memories: ProducerStateHistory,
    once: StoredOnce,
    transactions: Transactions,
    outputs: Outputs,
    matching: LogMatching,
    /// Whether compaction has ever been enabled for the partition. If so, records and whole batches may be missing from
    /// its log.
    is_compacted: bool,
    has_lost: bool,
    /// The batches that a leader had committed and an unclean election lost, by base offset and producer numbers.
    lost: SharedMap<(i64, ProducerNumbers), ()>,
    /// The offset after the last record that a leader had committed or inherited at an unclean election. Below it, the
    /// replicas may have had different records.
    loss_end: i64,
}

/// A batch's producer id, producer epoch and base sequence number.
type ProducerNumbers = (i64, i16, i32);

/// The state of other checkers that is needed to check a committed batch, such as what unclean elections have lost.
#[derive(Clone, Copy)]
pub(super) struct CheckContext<'a> {
    pub(super) losses: &'a Losses,
    pub(super) producers: &'a Producers,
    pub(super) restarts: &'a Restarts,
    pub(super) ledger: &'a Ledger,
    pub(super) remote: &'a RemoteTier,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct BatchIdentity {
    last_offset: i64,
    leader_epoch: i32,
    crc: u32,
    producer_id: i64,
    producer_epoch: i16,
    base_sequence: i32,
    /// The timestamp of the batch's first record, or -1 if the batch has no timestamp. Compaction may change this value
    /// when it rewrites the batch.
    timestamp: i64,
}

impl BatchIdentity {
    fn of(header: &BatchHeader) -> Self {
        Self {
            last_offset: header.last_offset(),
            leader_epoch: header.partition_leader_epoch,
            crc: header.crc,
            producer_id: header.producer_id,
            producer_epoch: header.producer_epoch,
            base_sequence: header.base_sequence,
            timestamp: header.base_timestamp.min(header.max_timestamp),
        }
    }

    /// Whether this batch has the same identifying header fields as the committed batch `known`. If `compacted` is
    /// true, the checksum and timestamp are ignored, because compaction rewrites them.
    fn matches(&self, known: &Self, compacted: bool) -> bool {
        let Self { crc, timestamp, .. } = if compacted { *known } else { *self };
        Self { crc, timestamp, ..*self } == *known
    }

    fn numbers(&self) -> ProducerNumbers {
        (self.producer_id, self.producer_epoch, self.base_sequence)
    }

    fn last_sequence(&self, base_offset: i64) -> i32 {
        let records = (self.last_offset - base_offset) as i32;
        self.base_sequence.wrapping_add(records) & i32::MAX
    }
}

impl Committed {
    pub(super) fn check(
        &mut self,
        id: NodeId,
        changed: &[&Partition],
        disk: &MemDisk,
        known: CheckContext,
        found: &mut Findings,
    ) {
        for partition in changed.iter().filter(|p| p.offline.is_none()) {
            self.matching(id, partition, disk, found);
            self.logs.get_mut(&partition.key).expect("the partition is registered").memories.observe(id, partition);
            let (at, leads) = ((id, partition.key), partition.leadership().is_some());
            let led = if leads { !self.led.insert(at) } else { self.led.remove(&at) };
            if leads && !led {
                let log = self.logs.get_mut(&partition.key).expect("the partition is registered");
                log.inherit(id, partition, disk);
            }
            let high_watermark = partition.high_watermark();
            let compared = self.compared.entry((id, partition.key)).or_insert(partition.log.log_start_offset());
            if *compared >= high_watermark {
                // A restarted replica may have a lower high watermark. The earlier comparison still holds for the
                // records that it kept.
                *compared = (*compared).min(partition.log.log_end_offset());
                continue;
            }
            // Records below the log start offset were deleted, or never replicated to a follower that started there.
            let from = (*compared).max(known.remote.start(partition));
            *compared = high_watermark;
            let log = self.logs.get_mut(&partition.key).expect("the partition is registered");
            log.is_compacted |= partition.settings.log.compacted;
            let end = log.end;
            log.compare(id, partition, disk, (from, high_watermark), known, found);
            for verdict in log.transactions.take_ended() {
                self.verdicts.compare(&partition.name, verdict, known.losses, found);
            }
            let ended = log.outputs.take_ended().into_iter();
            self.outputs.extend(ended.map(|(output, counts)| (partition.name.clone(), output, counts)));
            if leads && log.end == high_watermark {
                log.transactions.check_last_stable_offset(partition, found);
            }
            if log.end > end.max(known.losses.committed_unread(partition.key)) && !leads && !led {
                let detail =
                    format!("{} on {id}: {high_watermark}, but its leaders committed only {end}", partition.name);
                found.add("a follower's high watermark is its leader's", detail);
            }
        }
    }

    pub(super) fn take_outputs(&mut self) -> Vec<(TopicPartition, Output, bool)> {
        std::mem::take(&mut self.outputs)
    }

    /// Starts tracking the new partitions in `changed`. Returns those that reuse the name of a deleted partition, so
    /// that the other checkers can forget the deleted one.
    pub(super) fn register_partitions(&mut self, changed: &[&Partition]) -> Vec<TopicPartition> {
        let mut again = Vec::new();
        for partition in changed {
            if !self.logs.contains_key(&partition.key) {
                let known = self.names.insert(partition.name.clone(), partition.key);
                self.logs.insert(partition.key, CommittedLog::default());
                if let Some(former) = known {
                    self.former.entry(partition.name.clone()).or_default().push(former);
                    again.push(partition.name.clone());
                }
            }
        }
        again
    }

    fn matching(&mut self, id: NodeId, partition: &Partition, disk: &MemDisk, found: &mut Findings) {
        let log = self.logs.get_mut(&partition.key).expect("the partition is registered");
        let (start, end) = (partition.log.log_start_offset(), partition.log.log_end_offset());
        let read = |from| partition.log.read_batches(disk, from, 1 << 20).unwrap_or_default();
        let read = |from| {
            let mut batches = read(from);
            // Replicas compact at different times, so their checksums may differ.
            let compacted = batches.iter_mut().filter(|_| partition.settings.log.compacted);
            compacted.for_each(|batch| batch.header.crc = 0);
            batches
        };
        log.matching.check(&partition.name, id, start, end, read, found);
    }

    /// Checks that every online replica on broker `id` holds the partition's committed history, and adds any violation
    /// to `found`. Call only once writes have stopped.
    pub(super) fn check_quiescent(
        &self,
        id: NodeId,
        broker: &Broker,
        disk: &MemDisk,
        remote: &RemoteTier,
        found: &mut Findings,
    ) {
        for partition in broker.replicas().partitions().filter(|p| p.offline.is_none()) {
            let Some(log) = self.logs.get(&partition.key) else { continue };
            let (name, mut next) = (&partition.name, remote.start(partition));
            while let Ok(batches) = remote.read(partition, disk, next, 1 << 20) {
                let Some(last) = batches.last() else { break };
                next = last.header.next_offset();
                let wrong = batches
                    .iter()
                    .map(|batch| (batch.header.base_offset, BatchIdentity::of(&batch.header)))
                    .find(|(at, is)| !log.batches.get(*at).is_some_and(|known| is.matches(known, log.is_compacted)));
                if let Some((at, is)) = wrong {
                    let known = log.batches.get(at);
                    found.add("logs are equal at rest", format!("{name} on {id}: {is:?} at {at}, not {known:?}"));
                }
            }
            // Compaction removed the last records in favour of newer values, which an unclean election then lost.
            let is_removed = log.is_compacted && partition.log.log_end_offset() == log.end && log.end <= log.loss_end;
            if next != log.end && !found.waive(Exemption::CompactedBeforeLoss, is_removed) {
                found.add("logs are equal at rest", format!("{name} on {id} ends at {next}, not at {}", log.end));
            }
        }
    }

    /// Returns the offset after the last batch that the checker has seen committed in partition `key`, or 0 if it has
    /// seen none.
    pub(super) fn end(&self, key: PartitionKey) -> i64 {
        self.logs.get(&key).map_or(0, |log| log.end)
    }

    /// Returns the first timestamp of each committed batch that starts within `offsets`.
    pub(super) fn timestamps(&self, key: PartitionKey, offsets: Range<i64>) -> impl Iterator<Item = i64> {
        let batches = self.logs.get(&key).into_iter().flat_map(move |log| log.batches.since(offsets.start));
        batches.take_while(move |(at, _)| *at < offsets.end).map(|(_, batch)| batch.timestamp)
    }

    pub(super) fn contains(&self, key: PartitionKey, header: &BatchHeader) -> bool {
        self.logs.get(&key).and_then(|log| log.batches.get(header.base_offset)) == Some(&BatchIdentity::of(header))
    }

    /// Whether an unclean election may have left the replicas of partition `key` with different records at `offset`.
    pub(super) fn has_diverged(&self, key: PartitionKey, offset: i64) -> bool {
        self.logs.get(&key).is_some_and(|log| offset < log.loss_end)
    }

    pub(super) fn key_of(&self, partition: &TopicPartition) -> Option<PartitionKey> {
        self.names.get(partition).copied()
    }

    /// Returns the position of the committed record at `offset`, for the history checker.
    pub(super) fn position(&self, partition: &TopicPartition, offset: i64) -> Position {
        let Some(key) = self.key_of(partition) else { return Position::UNKNOWN };
        let leader_epoch = self.logs[&key].batches.before(offset + 1).map_or(-1, |(_, batch)| batch.leader_epoch);
        Position { partition: partition_id(key), offset, leader_epoch }
    }

    /// Returns the first offset at or after `from` that a consumer must receive. Transaction markers are skipped, and
    /// so are open and aborted transactions if `read_committed` is true. Returns `i64::MAX` for a compacted log,
    /// because any of its records may have been removed.
    pub(super) fn next_to_read(&self, partition: &TopicPartition, from: i64, read_committed: bool) -> i64 {
        self.key_of(partition).map_or(from, |key| self.next_to_read_in(key, from, read_committed))
    }

    /// Like [`Self::next_to_read`], for a reader that identifies the topic by its ID.
    pub(super) fn next_to_read_in(&self, key: PartitionKey, mut from: i64, read_committed: bool) -> i64 {
        let Some(log) = self.logs.get(&key) else { return from };
        if log.is_compacted {
            return i64::MAX;
        }
        while let Some(&(at, batch)) = log.batches.before(from.saturating_add(1))
            && batch.last_offset >= from
            && log.transactions.is_skipped(at, read_committed)
        {
            from = batch.last_offset + 1;
        }
        from
    }

    /// Whether the batch with the base offset `batch` in partition `key` belongs to an open or aborted transaction.
    pub(super) fn is_uncommitted(&self, key: PartitionKey, batch: i64) -> bool {
        self.logs.get(&key).is_some_and(|log| log.transactions.is_uncommitted(batch))
    }

    /// Whether a `read_committed` reader may receive the batch with the base offset `batch`.
    pub(super) fn may_be_read(&self, key: PartitionKey, batch: i64) -> bool {
        self.logs.get(&key).is_none_or(|log| log.transactions.may_be_read(batch))
    }

    /// Returns the base offset of the last committed batch that starts at or before `offset`.
    pub(super) fn batch_start(&self, key: PartitionKey, offset: i64) -> Option<i64> {
        self.logs.get(&key)?.batches.before(offset + 1).map(|(at, _)| *at)
    }

    pub(super) fn is_undecided(&self, key: PartitionKey, batch: i64) -> bool {
        self.logs.get(&key).is_some_and(|log| log.transactions.is_undecided(batch))
    }

    /// Returns the producer id of the committed batch that ends at `last_offset` in partition `key`, or `None` if no
    /// committed batch ends there.
    pub(super) fn producer_at(&self, key: PartitionKey, last_offset: i64) -> Option<i64> {
        let (_, batch) = self.logs.get(&key)?.batches.before(last_offset + 1)?;
        (batch.last_offset == last_offset).then_some(batch.producer_id)
    }

    /// Checks that a record delivered to a `read_committed` consumer is not part of an open or aborted transaction.
    /// Adds any violation to `found`.
    pub(super) fn read(&self, record: &FetchedRecord, found: &mut Findings) {
        let Some(key) = self.names.get(&record.partition) else { return };
        let batch = self.logs[key].batches.before(record.offset + 1);
        let is_uncommitted = |(at, batch): &(i64, BatchIdentity)| {
            batch.leader_epoch == record.leader_epoch && !self.logs[key].transactions.may_be_read(*at)
        };
        if batch.is_some_and(is_uncommitted) {
            let detail = format!("{} offset {}", record.partition, record.offset);
            found.add("nothing is read committed of a transaction that is open or was aborted", detail);
        }
    }

    /// Checks that the batch in `delivery`, acknowledged with acks=all, is committed at `base_offset`
    /// (`DelayedProduce`). A missing batch is a violation, unless an unclean election or a topic deletion explains it.
    ///
    /// Returns true if the batch's durability and order should be checked next: the batch is present, and the leader
    /// had not lost the producer's state when appending it.
    pub(super) fn acknowledged(&self, delivery: &Delivery, base_offset: i64, found: &mut Findings) -> bool {
        let partition = &delivery.partition;
        let key = self.names.get(partition);
        let batch = |key: &PartitionKey| self.logs[key].batches.get(base_offset);
        let is = key.and_then(batch);
        let numbers = (delivery.producer_id, delivery.producer_epoch, delivery.base_sequence);
        let fits = |is: &BatchIdentity| is.numbers() == numbers;
        if is.is_some_and(fits) {
            // Ordering is not guaranteed for a producer whose state the leader lost.
            return key.is_some_and(|key| !self.logs[key].memories.state_lost_at(base_offset));
        }
        // The response was in flight when the topic was recreated, or a deposed leader sent it.
        let former = || self.former.get(partition).into_iter().flatten();
        let is_lost = |key: &PartitionKey| self.logs[key].lost.get((base_offset, numbers)).is_some();
        if !found.waive(Exemption::RecreatedTopic, former().filter_map(batch).any(fits))
            && !found.waive(Exemption::LostRecords, former().chain(key).any(is_lost))
        {
            let detail = format!("{partition}: {numbers:?} at offset {base_offset}, where {is:?} was committed");
            found.add("acknowledged implies committed", detail);
        }
        false
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.compared.retain(|(node, _), _| *node != id);
        self.led.retain(|(node, _)| *node != id);
        for log in self.logs.values_mut() {
            log.matching.ended(id);
            log.memories.ended(id);
        }
    }
}

impl CommittedLog {
    fn inherit(&mut self, id: NodeId, leader: &Partition, disk: &MemDisk) {
        let (mut rest, mut next) = (Vec::new(), self.end);
        let reloaded_at = self.memories.reloaded_at(Some(id));
        while next < reloaded_at
            && let Ok(batches) = leader.log.read_batches(disk, next, 1 << 20)
            && let Some(last) = batches.last()
        {
            next = last.header.next_offset();
            rest.extend(batches.into_iter().filter(|batch| batch.header.base_offset < reloaded_at));
        }
        self.transactions.inherit(&rest);
    }

    fn compare(
        &mut self,
        id: NodeId,
        partition: &Partition,
        disk: &MemDisk,
        (from, to): (i64, i64),
        known: CheckContext,
        found: &mut Findings,
    ) {
        let name = &partition.name;
        let mut next = from;
        while next < to {
            let batches = match known.remote.read(partition, disk, next, 1 << 20) {
                Ok(batches) if !batches.is_empty() => batches,
                // Compaction removed the records in favour of newer values, which an unclean election then lost.
                Ok(_) if found.waive(Exemption::CompactedBeforeLoss, self.is_compacted && to <= self.loss_end) => {
                    return;
                }
                Ok(_) => {
                    let detail = format!("{name} on {id}: nothing at {next}, high watermark {to}");
                    found.add("committed records stay", detail);
                    return;
                }
                // A read error is not a violation of this invariant.
                Err(_) => return,
            };
            for batch in batches {
                let header = &batch.header;
                if header.base_offset >= to {
                    return;
                }
                next = header.next_offset();
                let is_lost = known.losses.covers(partition.key, header.partition_leader_epoch, header.base_offset);
                let is_committed = |known: &BatchIdentity| BatchIdentity::of(header).matches(known, self.is_compacted);
                let is_displaced =
                    known.losses.may_displace(partition.key, partition.log.last_epoch(), header.base_offset)
                        && !self.batches.get(header.base_offset).is_some_and(is_committed);
                if found.waive(Exemption::LostRecords, is_lost)
                    || found.waive(Exemption::DisplacedRecords, is_displaced)
                {
                    self.lost.insert((header.base_offset, BatchIdentity::of(header).numbers()), ());
                    self.loss_end = self.loss_end.max(next);
                } else {
                    self.check_batch(id, partition, &batch, known, found);
                }
            }
        }
    }

    fn check_batch(
        &mut self,
        id: NodeId,
        partition: &Partition,
        batch: &Batch,
        known: CheckContext,
        found: &mut Findings,
    ) {
        let (name, header) = (&partition.name, &batch.header);
        let identity = BatchIdentity::of(header);
        let at = header.base_offset;
        if at < self.end {
            match self.batches.get(at) {
                Some(known) if identity.matches(known, self.is_compacted) => {}
                known => {
                    let detail = format!("{name} on {id} has {identity:?} at {at}, where {known:?} was committed");
                    found.add("committed records never change", detail);
                }
            }
            return;
        }
        if at > self.end && !self.is_compacted {
            found.add("offsets are dense", format!("{name} on {id}: {at} follows {}", self.end));
        }
        self.batches.insert(at, identity);
        self.end = header.next_offset();
        self.transactions.committed(batch);
        self.outputs.committed(batch, partition.log.log_start_offset());
        if header.has_producer_id() {
            let leader = known.ledger.leader_in(partition.key, header.partition_leader_epoch);
            let wrote_since = |begin| {
                self.batches.since(begin).any(|(offset, b)| *offset < at && b.producer_id == header.producer_id)
            };
            let is_forgotten = self.sequences.contains_key(&header.producer_id)
                && self.memories.begin(leader).is_some_and(|begin| !wrote_since(begin));
            if is_forgotten {
                self.memories.mark_state_lost(at, header.producer_id);
                self.sequences.remove(&header.producer_id);
            }
            self.check_sequence(id, partition, header, found);
            // Markers and batches that coordinators write for a producer have no sequence number, and may be
            // duplicated.
            if header.base_sequence >= 0 {
                check_membership(name, header, known.producers, found);
                let epoch_at = |offset| self.batches.get(offset).map_or(-1, |batch| batch.producer_epoch);
                self.once.committed(partition, batch, epoch_at, &self.memories, known, found);
            }
        }
    }

    /// Tracks the producer epoch of a batch that has no sequence number: a transaction marker or a coordinator's
    /// transactional write. A changed epoch resets the producer's tracked sequence number.
    fn without_sequence(&mut self, header: &BatchHeader) {
        let (epoch, last) = self.sequences.entry(header.producer_id).or_insert((header.producer_epoch, -1));
        if *epoch != header.producer_epoch {
            (*epoch, *last) = (header.producer_epoch, -1);
        }
    }

    /// Checks that a batch's sequence number follows the producer's previous batch
    /// (`ProducerAppendInfo.checkSequence`). A new producer epoch must start at 0. A producer not seen before may start
    /// anywhere, since its earlier batches may have been rejected.
    fn check_sequence(&mut self, id: NodeId, partition: &Partition, header: &BatchHeader, found: &mut Findings) {
        if header.base_sequence < 0 {
            return self.without_sequence(header);
        }
        let now = (header.producer_epoch, header.last_sequence());
        let Some(before) = self.sequences.insert(header.producer_id, now) else { return };
        let next = if before.0 == now.0 { before.1.wrapping_add(1) & i32::MAX } else { 0 };
        if header.base_sequence != next || now.0 < before.0 {
            let (name, at, producer) = (&partition.name, header.base_offset, (header.producer_id, now.0));
            let sequence = header.base_sequence;
            let detail = format!(
                "{name} on {id}: producer {producer:?} has sequence {sequence} at offset {at}, after {before:?}"
            );
            found.add("no duplicate and no missing sequence", detail);
        }
    }
}
