//! The state of each idempotent producer in one partition (KIP-98, `ProducerStateManager`).
//!
//! Each producer's last five batches are cached, so that a retry is detected and acknowledged with the original
//! offsets. Followers keep the same state, so the guarantee survives a failover.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_common::{bug, sorted::SortedMap};
use lab_protocol::wire::batch::{BatchHeader, EndMarker, NO_PRODUCER_EPOCH, NO_SEQUENCE};

use super::{
    aborted::AbortedTxn,
    error::AppendError,
    files,
    transactions::{CompletedTxn, Transactions},
    validator::Origin,
};
use crate::{
    disk::{Disk, DiskResult},
    disposal::write_file,
};

/// The number of recent batches whose metadata is cached per producer, to detect duplicates. A client can have five
/// requests in flight, and may retry any of them.
const BATCHES_KEPT: usize = 5;
const SNAPSHOT_VERSION: i16 = 1;

/// Metadata of one batch that a producer appended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchMetadata {
    pub last_sequence: i32,
    pub last_offset: i64,
    /// The batch's last offset minus its first offset.
    pub offset_delta: i32,
    pub timestamp: i64,
}

impl BatchMetadata {
    pub(crate) fn first_offset(&self) -> i64 {
        self.last_offset - i64::from(self.offset_delta)
    }

    /// Returns the sequence number of the batch's first record. Sequence numbers wrap from `i32::MAX` to 0.
    pub(crate) fn first_sequence(&self) -> i32 {
        let first = i64::from(self.last_sequence) - i64::from(self.offset_delta);
        (if first < 0 { first + i64::from(i32::MAX) + 1 } else { first }) as i32
    }
}

/// The state that a partition keeps for one idempotent or transactional producer, to detect duplicate, out-of-order and
/// fenced writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProducerEntry {
    pub producer_epoch: i16,
    /// The producer's most recent batches, oldest first. At most five are kept.
    pub batches: VecDeque<BatchMetadata>,
    /// Epoch of the last coordinator that wrote a marker for this producer, or -1 if none has.
    pub coordinator_epoch: i32,
    pub last_timestamp: i64,
    /// First offset of the producer's open transaction in this partition.
    pub current_txn_first_offset: Option<i64>,
}

impl ProducerEntry {
    fn new(producer_epoch: i16) -> Self {
        Self {
            producer_epoch,
            batches: VecDeque::new(),
            coordinator_epoch: -1,
            last_timestamp: -1,
            current_txn_first_offset: None,
        }
    }

    pub fn last_sequence(&self) -> i32 {
        self.batches.back().map_or(NO_SEQUENCE, |batch| batch.last_sequence)
    }

    /// Checks that a transaction marker's producer epoch and coordinator epoch are not stale
    /// (`ProducerAppendInfo.appendEndTxnMarker`).
    ///
    /// From transaction version 2, the marker must also raise the producer epoch. The exceptions are when no
    /// transaction is open (as with a retried marker), and when the epoch is already `i16::MAX`.
    fn check_marker(&self, header: &BatchHeader, records: &Bytes, origin: Origin) -> Result<(), AppendError> {
        let producer_id = header.producer_id;
        let current = self.producer_epoch;
        let found = header.producer_epoch;
        let has_own_epoch = matches!(origin, Origin::Marker { transaction_version: 2.. });
        let comes_again = found == current && (self.current_txn_first_offset.is_none() || found == i16::MAX);
        if found < current || (has_own_epoch && found == current && !comes_again) {
            return Err(AppendError::InvalidProducerEpoch { producer_id, current, found });
        }
        match EndMarker::read(header, records) {
            Some(EndMarker { coordinator_epoch: found, .. }) if found < self.coordinator_epoch => {
                Err(AppendError::TransactionCoordinatorFenced { current: self.coordinator_epoch, found })
            }
            _ => Ok(()),
        }
    }

    fn set_epoch(&mut self, epoch: i16) {
        if self.producer_epoch != epoch {
            self.producer_epoch = epoch;
            self.batches.clear();
        }
    }
}

/// The state of every idempotent or transactional producer that has written to one partition, by producer id, and the
/// partition's open transactions.
#[derive(Clone, Debug, Default)]
pub struct ProducerStates {
    entries: SortedMap<i64, ProducerEntry>,
    pub(super) transactions: Transactions,
}

/// Compares only the per-producer entries. The `transactions` field is ignored, because its contents are either derived
/// from those entries or transient.
impl PartialEq for ProducerStates {
    fn eq(&self, other: &Self) -> bool {
        self.entries == other.entries
    }
}

impl Eq for ProducerStates {}

impl ProducerStates {
    pub fn get(&self, producer_id: i64) -> Option<&ProducerEntry> {
        self.entries.get(&producer_id)
    }

    pub fn iter(&self) -> impl Iterator<Item = (i64, &ProducerEntry)> {
        self.entries.iter().map(|(&id, entry)| (id, entry))
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Checks a batch's producer epoch, sequence number and transaction state before the leader appends it (Kafka
    /// 4.3.1: `ProducerAppendInfo`, `UnifiedLog.analyzeAndValidateProducerState`).
    ///
    /// Only a producer's last five batches are recognized as duplicates. A retry of an older one fails as out of order,
    /// where early Kafka versions returned `DUPLICATE_SEQUENCE_NUMBER`.
    pub(super) fn check(&self, header: &BatchHeader, records: &Bytes, origin: Origin) -> Result<(), AppendError> {
        if !header.has_producer_id() {
            return Ok(());
        }
        let producer_id = header.producer_id;
        let found = header.producer_epoch;
        let Some(entry) = self.entries.get(&producer_id) else {
            let current = NO_PRODUCER_EPOCH;
            let too_old = found < current;
            return if too_old {
                Err(AppendError::InvalidProducerEpoch { producer_id, current, found })
            } else if header.is_control() {
                ProducerEntry::new(current).check_marker(header, records, origin)
            } else {
                self.check_verified(header, NO_SEQUENCE, origin)
            };
        };
        let current = entry.producer_epoch;
        if header.is_control() {
            return entry.check_marker(header, records, origin);
        }
        let has_sequence = origin == Origin::Client;
        if found == current && has_sequence {
            let same = |known: &&BatchMetadata| {
                known.first_sequence() == header.base_sequence && known.last_sequence == header.last_sequence()
            };
            if let Some(known) = entry.batches.iter().find(same) {
                let base_offset = known.first_offset();
                let last_offset = known.last_offset;
                return Err(AppendError::Duplicate { base_offset, last_offset, timestamp: known.timestamp });
            }
        } else if found < current {
            return Err(AppendError::InvalidProducerEpoch { producer_id, current, found });
        }
        self.check_verified(header, entry.last_sequence(), origin)?;
        // A new epoch starts at sequence 0, as does an epoch that was set by a marker and has no records yet.
        let last = if found == current { entry.last_sequence() } else { NO_SEQUENCE };
        let expected = if last == i32::MAX { 0 } else { last + 1 };
        // Accept any sequence from a producer whose earlier writes had no epoch.
        if has_sequence && current != NO_PRODUCER_EPOCH && header.base_sequence != expected && !bug!(AnySequence) {
            return Err(AppendError::OutOfOrderSequence { producer_id, expected, found: header.base_sequence });
        }
        match entry.current_txn_first_offset {
            Some(since) if !header.is_transactional() => Err(AppendError::InvalidTxnState { producer_id, since }),
            _ => Ok(()),
        }
    }

    /// Checks a client batch's sequence number while its transaction is being verified with the coordinator
    /// (`ProducerAppendInfo.checkSequence`). At other times, any batch passes.
    ///
    /// The batch is rejected if a lower sequence number arrived during the verification. A producer that bumps its
    /// epoch for each transaction must also start at 0 if it is new to this partition. `last` is the producer's
    /// previous sequence number here, or `NO_SEQUENCE`.
    fn check_verified(&self, header: &BatchHeader, last: i32, origin: Origin) -> Result<(), AppendError> {
        let producer_id = header.producer_id;
        let found = header.base_sequence;
        match self.transactions.verification(producer_id).filter(|_| origin == Origin::Client) {
            Some(known) if found > known.lowest_sequence => {
                Err(AppendError::OutOfOrderSequence { producer_id, expected: known.lowest_sequence, found })
            }
            Some(known) if known.epoch_bump && found != 0 && last == NO_SEQUENCE => {
                Err(AppendError::OutOfOrderSequence { producer_id, expected: 0, found })
            }
            _ => Ok(()),
        }
    }

    /// Updates the state for an appended batch, and returns the transaction that it completes, if any. Followers and
    /// log replay call this without validation, because the leader has already validated the batch.
    pub(super) fn update(&mut self, header: &BatchHeader, records: &Bytes) -> Option<CompletedTxn> {
        if !header.has_producer_id() {
            return None;
        }
        self.transactions.appended(header.producer_id, header.is_control().then_some(header.producer_epoch));
        if header.is_control() {
            return self.update_marker(header, records);
        }
        let entry = self.entries.entry(header.producer_id).or_insert_with(|| ProducerEntry::new(header.producer_epoch));
        entry.set_epoch(header.producer_epoch);
        if entry.batches.len() == BATCHES_KEPT || bug!(OneBatchRemembered) {
            entry.batches.pop_front();
        }
        entry.batches.push_back(BatchMetadata {
            last_sequence: header.last_sequence(),
            last_offset: header.last_offset(),
            offset_delta: header.last_offset_delta,
            timestamp: header.max_timestamp,
        });
        entry.last_timestamp = header.max_timestamp;
        if header.is_transactional() && entry.current_txn_first_offset.is_none() {
            entry.current_txn_first_offset = Some(header.base_offset);
            self.transactions.began(header.producer_id, header.base_offset);
        }
        None
    }

    fn update_marker(&mut self, header: &BatchHeader, records: &Bytes) -> Option<CompletedTxn> {
        let EndMarker { committed, coordinator_epoch, .. } = EndMarker::read(header, records)?;
        let entry = self.entries.entry(header.producer_id).or_insert_with(|| ProducerEntry::new(header.producer_epoch));
        entry.set_epoch(header.producer_epoch);
        entry.coordinator_epoch = coordinator_epoch;
        entry.last_timestamp = header.max_timestamp;
        // A marker with no preceding records completes no transaction.
        let first_offset = entry.current_txn_first_offset.take()?;
        let completed = CompletedTxn {
            producer_id: header.producer_id,
            first_offset,
            last_offset: header.last_offset(),
            is_aborted: !committed,
        };
        self.transactions.ended(&completed);
        Some(completed)
    }

    /// Builds the entry for the index of aborted transactions from `completed`, a transaction that has just ended.
    /// Returns `None` if the transaction was committed.
    ///
    /// The entry's last stable offset is the first offset of the oldest open transaction, or the offset after the abort
    /// marker if none is open (`ProducerStateManager.lastStableOffset`).
    pub(super) fn aborted(&self, completed: &CompletedTxn) -> Option<AbortedTxn> {
        let CompletedTxn { producer_id, first_offset, last_offset, is_aborted } = *completed;
        let last_stable_offset = self.transactions.first_ongoing().unwrap_or(last_offset + 1);
        is_aborted.then_some(AbortedTxn { producer_id, first_offset, last_offset, last_stable_offset })
    }

    /// Whether updating the producer state for this batch needs its records as well as its header. That is true only
    /// for a transaction marker, whose record says commit or abort.
    pub(super) fn wants_body(header: &BatchHeader) -> bool {
        header.has_producer_id() && header.is_control()
    }

    pub(super) fn clear(&mut self) {
        self.entries.clear();
        self.transactions = Transactions::default();
    }

    /// Expires producers that have been inactive for `expiration_ms` and have no open transaction.
    pub(super) fn remove_expired(&mut self, now_ms: i64, expiration_ms: u64) {
        let expiration_ms = i64::try_from(expiration_ms).unwrap_or(i64::MAX);
        self.transactions.expire_verifications(now_ms, expiration_ms);
        self.entries.retain(|_, entry| {
            entry.current_txn_first_offset.is_some() || now_ms.saturating_sub(entry.last_timestamp) < expiration_ms
        });
    }

    /// Writes the producer state to the file `<offset>.snapshot` in `dir`. The state must reflect exactly the records
    /// before `offset`.
    pub(super) fn write_snapshot(&self, disk: &mut dyn Disk, dir: &str, offset: i64) -> DiskResult<()> {
        write_file(disk, &snapshot_path(dir, offset), &self.encode(), false)
    }

    /// Reads the producer state from the snapshot file `<offset>.snapshot` in `dir`. Returns `None` if the file is
    /// missing, is corrupt or has an unsupported version.
    pub(super) fn read_snapshot(disk: &dyn Disk, dir: &str, offset: i64) -> Option<Self> {
        Self::decode(&disk.read(&snapshot_path(dir, offset)).ok()?)
    }

    /// Encodes this producer state as a `.snapshot` file, in version 1 of Kafka's `ProducerSnapshot` schema. The file
    /// holds the version, a CRC-32C of the remaining bytes, and the array of producer entries.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut body = (self.entries.len() as i32).to_be_bytes().to_vec();
        for (producer_id, entry) in &self.entries {
            let last = entry.batches.back();
            body.extend_from_slice(&producer_id.to_be_bytes());
            body.extend_from_slice(&entry.producer_epoch.to_be_bytes());
            body.extend_from_slice(&last.map_or(NO_SEQUENCE, |b| b.last_sequence).to_be_bytes());
            body.extend_from_slice(&last.map_or(-1, |b| b.last_offset).to_be_bytes());
            body.extend_from_slice(&last.map_or(0, |b| b.offset_delta).to_be_bytes());
            body.extend_from_slice(&entry.last_timestamp.to_be_bytes());
            body.extend_from_slice(&entry.coordinator_epoch.to_be_bytes());
            body.extend_from_slice(&entry.current_txn_first_offset.unwrap_or(-1).to_be_bytes());
        }
        let mut snapshot = SNAPSHOT_VERSION.to_be_bytes().to_vec();
        snapshot.extend_from_slice(&crc32c::crc32c(&body).to_be_bytes());
        snapshot.extend_from_slice(&body);
        snapshot
    }

    pub(super) fn decode(bytes: &Bytes) -> Option<Self> {
        const ENTRY: usize = 46;
        let (version, rest) = bytes.split_first_chunk::<2>()?;
        let (crc, body) = rest.split_first_chunk::<4>()?;
        if i16::from_be_bytes(*version) != SNAPSHOT_VERSION || u32::from_be_bytes(*crc) != crc32c::crc32c(body) {
            return None;
        }
        let (count, entries) = body.split_first_chunk::<4>()?;
        if entries.len() != usize::try_from(i32::from_be_bytes(*count)).ok()?.checked_mul(ENTRY)? {
            return None;
        }
        let entries = entries.as_chunks::<ENTRY>().0.iter().map(|bytes| {
            let long = |at: usize| i64::from_be_bytes(bytes[at..at + 8].try_into().expect("8 bytes"));
            let int = |at: usize| i32::from_be_bytes(bytes[at..at + 4].try_into().expect("4 bytes"));
            let mut entry = ProducerEntry::new(i16::from_be_bytes([bytes[8], bytes[9]]));
            entry.last_timestamp = long(26);
            entry.coordinator_epoch = int(34);
            entry.current_txn_first_offset =
                Some(long(38)).filter(|&offset| offset >= 0 && !bug!(SnapshotWithoutTransactions));
            if long(14) >= 0 && int(22) >= 0 {
                entry.batches.push_back(BatchMetadata {
                    last_sequence: int(10),
                    last_offset: long(14),
                    offset_delta: int(22),
                    timestamp: entry.last_timestamp,
                });
            }
            (long(0), entry)
        });
        let mut states = Self { entries: entries.collect(), transactions: Transactions::default() };
        for (&producer_id, entry) in &states.entries {
            if let Some(first) = entry.current_txn_first_offset {
                states.transactions.began(producer_id, first);
            }
        }
        Some(states)
    }
}

pub(super) fn snapshot_path(dir: &str, offset: i64) -> String {
    files::path(dir, offset, files::PRODUCER_SNAPSHOT)
}

/// Returns the offsets of the producer state snapshots (`.snapshot` files) in `dir`, smallest first.
pub(super) fn snapshots(disk: &dyn Disk, dir: &str) -> DiskResult<Vec<i64>> {
    let names = disk.list(dir)?;
    Ok(names.iter().filter_map(|name| name.strip_suffix(".snapshot")?.parse().ok()).collect())
}
