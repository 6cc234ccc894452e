//! Committed records never change: what any replica has below its high watermark is the same on every replica for ever
//! (log matching, leader completeness, nothing committed is lost), and in it the sequences of each producer follow
//! each other without a gap or a repetition (KIP-98).

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use super::{
    Findings,
    exactly_once::{Output, Outputs},
    ledger::Ledger,
    log_matching::LogMatching,
    losses::Losses,
    memories::Memories,
    once::{Once, Restarts},
    producers::Producers,
    shared_map::SharedMap,
    transactions::{Transactions, Verdicts},
};
use lab_client::client::{Delivery, FetchedRecord};
use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::batch::{Batch, BatchHeader};
use lab_server::{
    broker::Broker,
    replica::{PartitionKey, partition::Partition},
};
use lab_storage::disk::MemDisk;

#[derive(Clone, Debug, Default)]
pub(super) struct Committed {
    /// Those that had the name before.
    former: BTreeMap<TopicPartition, Vec<PartitionKey>>,
    logs: BTreeMap<PartitionKey, CommittedLog>,
    /// Clients know partitions by name.
    names: BTreeMap<TopicPartition, PartitionKey>,
    /// How far each replica's log was compared.
    compared: BTreeMap<(NodeId, PartitionKey), i64>,
    /// Who led when it was last looked at: in one step a leader may raise its high watermark and then step down.
    led: BTreeSet<(NodeId, PartitionKey)>,
    pub(super) verdicts: Verdicts,
    /// What applications have written, and whether it counts, since it was last asked for.
    outputs: Vec<(TopicPartition, Output, bool)>,
}

/// The one history of a partition.
#[derive(Clone, Debug, Default)]
struct CommittedLog {
    /// By base offset: what identifies a batch.
    batches: SharedMap<i64, Identity>,
    end: i64,
    /// By producer id: the newest epoch, and the last sequence in it.
    sequences: BTreeMap<i64, (i16, i32)>,
    memories: Memories,
    once: Once,
    transactions: Transactions,
    outputs: Outputs,
    matching: LogMatching,
    /// Records go, and their batches with them or without.
    is_compacted: bool,
    has_lost: bool,
}

/// What is known of a partition's history from elsewhere.
#[derive(Clone, Copy)]
pub(super) struct Known<'a> {
    pub(super) losses: &'a Losses,
    pub(super) producers: &'a Producers,
    pub(super) restarts: &'a Restarts,
    pub(super) ledger: &'a Ledger,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Identity {
    last_offset: i64,
    leader_epoch: i32,
    crc: u32,
    producer_id: i64,
    producer_epoch: i16,
    base_sequence: i32,
    /// Of its first record, or -1. Compaction may change it.
    timestamp: i64,
}

impl Identity {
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

    /// Whether it may be the same batch, `compacted` or not.
    fn fits(&self, known: &Self, compacted: bool) -> bool {
        let Self { crc, timestamp, .. } = if compacted { *known } else { *self };
        Self { crc, timestamp, ..*self } == *known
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
        known: Known,
        found: &mut Findings,
    ) {
        for partition in changed.iter().filter(|p| p.offline.is_none()) {
            self.matching(id, partition, disk, found);
            self.logs.get_mut(&partition.key).expect("made when it was met").memories.look(id, partition);
            let (at, leads) = ((id, partition.key), partition.leadership().is_some());
            let led = if leads { !self.led.insert(at) } else { self.led.remove(&at) };
            if leads && !led {
                let log = self.logs.get_mut(&partition.key).expect("made when it was met");
                log.inherit(id, partition, disk);
            }
            let high_watermark = partition.high_watermark();
            let compared = self.compared.entry((id, partition.key)).or_insert(partition.log.log_start_offset());
            if *compared >= high_watermark {
                // A restarted replica may know less; what it compared before still holds, if it still has it.
                *compared = (*compared).min(partition.log.log_end_offset());
                continue;
            }
            // What lies below the log start was deleted, or never copied by a follower that had to begin there.
            let from = (*compared).max(partition.log.log_start_offset());
            *compared = high_watermark;
            let log = self.logs.get_mut(&partition.key).expect("made when it was met");
            log.is_compacted |= partition.settings.log.compacted;
            let end = log.end;
            log.compare(id, partition, disk, (from, high_watermark), known, found);
            for verdict in log.transactions.take_ended().into_iter().filter(|_| known.losses.spare_transactions()) {
                self.verdicts.compare(&partition.name, verdict, found);
            }
            let ended = log.outputs.take_ended().into_iter();
            self.outputs.extend(ended.map(|(output, counts)| (partition.name.clone(), output, counts)));
            if leads && log.end == high_watermark {
                log.transactions.stable(partition, found);
            }
            if log.end > end && !leads && !led {
                let detail = format!("{} on {id}: {high_watermark}, its leaders know only {end}", partition.name);
                found.add("a follower's high watermark is its leader's", detail);
            }
        }
    }

    pub(super) fn take_outputs(&mut self) -> Vec<(TopicPartition, Output, bool)> {
        std::mem::take(&mut self.outputs)
    }

    /// Takes notice of new partitions. Returns those whose topic was deleted and created again: nothing of the old ones
    /// is promised any more.
    pub(super) fn meet(&mut self, changed: &[&Partition]) -> Vec<TopicPartition> {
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
        let log = self.logs.get_mut(&partition.key).expect("made when it was met");
        let (start, end) = (partition.log.log_start_offset(), partition.log.log_end_offset());
        let read = |from| partition.log.read_batches(disk, from, 1 << 20).unwrap_or_default();
        let read = |from| {
            let mut batches = read(from);
            // Who compacted first has another checksum than who did not yet.
            let compacted = batches.iter_mut().filter(|_| partition.settings.log.compacted);
            compacted.for_each(|batch| batch.header.crc = 0);
            batches
        };
        log.matching.look(&partition.name, id, start, end, read, found);
    }

    /// The whole log is the one history and nothing else: nobody writes any more.
    pub(super) fn at_rest(&self, id: NodeId, broker: &Broker, disk: &MemDisk, found: &mut Findings) {
        for partition in broker.replicas().partitions().filter(|p| p.offline.is_none()) {
            let Some(log) = self.logs.get(&partition.key) else { continue };
            let (name, mut next) = (&partition.name, partition.log.log_start_offset());
            while let Ok(batches) = partition.log.read_batches(disk, next, 1 << 20) {
                let Some(last) = batches.last() else { break };
                next = last.header.next_offset();
                let wrong = batches
                    .iter()
                    .map(|batch| (batch.header.base_offset, Identity::of(&batch.header)))
                    .find(|(at, is)| !log.batches.get(*at).is_some_and(|known| is.fits(known, log.is_compacted)));
                if let Some((at, is)) = wrong {
                    let known = log.batches.get(at);
                    found.add("logs are equal at rest", format!("{name} on {id}: {is:?} at {at}, not {known:?}"));
                }
            }
            // Its last records went for newer values, which an unclean election has lost since.
            if log.is_compacted && log.has_lost {
                next = partition.log.log_end_offset();
            }
            if next != log.end {
                found.add("logs are equal at rest", format!("{name} on {id} ends at {next}, not at {}", log.end));
            }
        }
    }

    /// Up to where the partition is committed.
    pub(super) fn end(&self, key: PartitionKey) -> i64 {
        self.logs.get(&key).map_or(0, |log| log.end)
    }

    /// The oldest timestamp of the batches committed in this range. `None` if there are none, or if records were lost.
    pub(super) fn oldest_timestamp(&self, key: PartitionKey, offsets: Range<i64>) -> Option<i64> {
        let log = self.logs.get(&key).filter(|log| !log.has_lost)?;
        let batches = log.batches.since(offsets.start).take_while(|(at, _)| *at < offsets.end);
        batches.map(|(_, batch)| batch.timestamp).min()
    }

    pub(super) fn key_of(&self, partition: &TopicPartition) -> Option<PartitionKey> {
        self.names.get(partition).copied()
    }

    /// The first offset from there on that a consumer does not pass over.
    pub(super) fn next_to_read(&self, partition: &TopicPartition, mut from: i64, read_committed: bool) -> i64 {
        let Some(log) = self.names.get(partition).and_then(|key| self.logs.get(key)) else { return from };
        if log.is_compacted {
            return i64::MAX;
        }
        while let Some(&(at, batch)) = log.batches.before(from + 1)
            && batch.last_offset >= from
            && log.transactions.is_left_out(at, read_committed)
        {
            from = batch.last_offset + 1;
        }
        from
    }

    /// Whether the batch there belongs to a transaction that is open or was aborted.
    pub(super) fn is_void(&self, key: PartitionKey, batch: i64) -> bool {
        self.logs.get(&key).is_some_and(|log| log.transactions.is_uncommitted(batch))
    }

    /// Whose batch was committed that ends with this offset.
    pub(super) fn producer_at(&self, key: PartitionKey, last_offset: i64) -> Option<i64> {
        let (_, batch) = self.logs.get(&key)?.batches.before(last_offset + 1)?;
        (batch.last_offset == last_offset).then_some(batch.producer_id)
    }

    /// Somebody who reads only what is committed was given this.
    pub(super) fn read(&self, record: &FetchedRecord, found: &mut Findings) {
        let Some(key) = self.names.get(&record.partition) else { return };
        let batch = self.logs[key].batches.before(record.offset + 1);
        let is_uncommitted = |(at, batch): &(i64, Identity)| {
            batch.leader_epoch == record.leader_epoch && !self.logs[key].transactions.may_be_read(*at)
        };
        if batch.is_some_and(is_uncommitted) {
            let detail = format!("{} offset {}", record.partition, record.offset);
            found.add("nothing is read committed of a transaction that is open or was aborted", detail);
        }
    }

    /// What a producer is told with acks=all is below the high watermark already (`DelayedProduce`).
    pub(super) fn acknowledged(
        &self,
        delivery: &Delivery,
        base_offset: i64,
        losses: &Losses,
        found: &mut Findings,
    ) -> bool {
        let partition = &delivery.partition;
        let key = self.names.get(partition);
        let batch = |key: &PartitionKey| self.logs[key].batches.get(base_offset);
        let is = key.and_then(batch);
        let numbers = (delivery.producer_id, delivery.producer_epoch, delivery.base_sequence);
        let fits = |is: &Identity| (is.producer_id, is.producer_epoch, is.base_sequence) == numbers;
        if is.is_some_and(fits) {
            // Who was forgotten is promised no order.
            return key.is_some_and(|key| !self.logs[key].memories.failed_at(base_offset));
        }
        // The answer was on its way when the topic was deleted and made again.
        if self.former.get(partition).into_iter().flatten().filter_map(batch).any(fits) {
            return false;
        }
        // The answer was on its way when its records were lost.
        if key.is_none_or(|key| !losses.touch(*key, base_offset)) {
            let detail = format!("{partition}: {numbers:?} at offset {base_offset}, where {is:?} was committed");
            found.add("acknowledged implies committed", detail);
        }
        false
    }

    /// An unclean election made the log of this leader the truth. Returns from where on records were lost, if they were.
    pub(super) fn lose(&mut self, partition: &Partition, disk: &MemDisk) -> Option<(i64, i64)> {
        let log = self.logs.get_mut(&partition.key)?;
        let mut at = partition.log.log_start_offset();
        'log: while let Ok(batches) = partition.log.read_batches(disk, at, 1 << 20) {
            if batches.is_empty() {
                break;
            }
            for header in batches.iter().map(|batch| &batch.header) {
                let known = log.batches.get(header.base_offset);
                if !known.is_some_and(|known| Identity::of(header).fits(known, log.is_compacted)) {
                    break 'log;
                }
                at = header.next_offset();
            }
        }
        let end = log.end;
        // A second such election may bring back what the first has lost.
        if at >= end && !log.has_lost {
            return None;
        }
        log.lose(at, partition.log.log_start_offset());
        // What it has beyond that, and nobody else may have had, counts from now on.
        let rest = partition.log.read_batches(disk, at, usize::MAX).unwrap_or_default();
        let older = rest.iter().take_while(|batch| batch.header.partition_leader_epoch < partition.leader_epoch());
        older.for_each(|batch| log.adopt(batch));
        (at < end).then_some((at, end))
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
        known: Known,
        found: &mut Findings,
    ) {
        let name = &partition.name;
        let mut next = from;
        while next < to {
            let batches = match partition.log.read_batches(disk, next, 1 << 20) {
                Ok(batches) if !batches.is_empty() => batches,
                // It went for newer values, which an unclean election has lost since.
                Ok(_) if self.is_compacted && known.losses.touch(partition.key, i64::MAX) => return,
                Ok(_) => {
                    let detail = format!("{name} on {id}: nothing at {next}, high watermark {to}");
                    found.add("committed records stay", detail);
                    return;
                }
                // A disk that cannot be read is no broken promise of the log.
                Err(_) => return,
            };
            for batch in batches {
                let header = &batch.header;
                if header.base_offset >= to {
                    return;
                }
                next = header.next_offset();
                if !known.losses.covers(partition.key, header.partition_leader_epoch, header.base_offset) {
                    self.one(id, partition, &batch, known, found);
                }
            }
        }
    }

    fn one(&mut self, id: NodeId, partition: &Partition, batch: &Batch, known: Known, found: &mut Findings) {
        let (name, header) = (&partition.name, &batch.header);
        let identity = Identity::of(header);
        let at = header.base_offset;
        if at < self.end {
            match self.batches.get(at) {
                Some(known) if identity.fits(known, self.is_compacted) => {}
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
        self.outputs.committed(batch);
        if header.has_producer_id() {
            let leader = known.ledger.leader_in(partition.key, header.partition_leader_epoch);
            let wrote_since = |begin| {
                self.batches.since(begin).any(|(offset, b)| *offset < at && b.producer_id == header.producer_id)
            };
            let is_forgotten = self.sequences.contains_key(&header.producer_id)
                && self.memories.begin(leader).is_some_and(|begin| !wrote_since(begin));
            if is_forgotten {
                self.memories.fail(at);
                self.sequences.remove(&header.producer_id);
            }
            self.sequence(id, partition, header, found);
            // Markers, and what coordinators write for a producer, have no sequence: they may come twice.
            if header.base_sequence >= 0 {
                self.once.committed(partition, batch, &self.memories, is_forgotten, known, found);
            }
        }
    }

    /// Everything from `from` on is lost. What lies before `start` was deleted, and its producers may be forgotten.
    fn lose(&mut self, from: i64, start: i64) {
        self.batches.retain(|at, _| at < from);
        (self.end, self.has_lost) = (from, true);
        self.once.lose(from);
        self.transactions.lose(from);
        self.sequences.clear();
        for (at, batch) in self.batches.since(start).filter(|(_, batch)| batch.producer_id >= 0) {
            self.sequences.insert(batch.producer_id, (batch.producer_epoch, batch.last_sequence(*at)));
        }
    }

    fn adopt(&mut self, batch: &Batch) {
        let header = &batch.header;
        self.transactions.committed(batch);
        let identity = Identity::of(header);
        self.batches.insert(header.base_offset, identity);
        self.end = header.next_offset();
        if header.has_producer_id() {
            self.sequences.insert(header.producer_id, (header.producer_epoch, header.last_sequence()));
        }
    }

    /// Of markers, and of what coordinators write in a transaction. A marker may bring a new epoch.
    fn without_sequence(&mut self, header: &BatchHeader) {
        let (epoch, last) = self.sequences.entry(header.producer_id).or_insert((header.producer_epoch, -1));
        if *epoch != header.producer_epoch {
            (*epoch, *last) = (header.producer_epoch, -1);
        }
    }

    /// `ProducerAppendInfo.checkSequence`: a new epoch begins at 0, and of a producer that is new here nothing is
    /// expected, since what it sent before may have been refused.
    fn sequence(&mut self, id: NodeId, partition: &Partition, header: &BatchHeader, found: &mut Findings) {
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
