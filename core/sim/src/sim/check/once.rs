//! Invariant: an idempotent producer's record is stored once, whatever sequence numbers it is sent with, even across a
//! producer epoch bump (KIP-98, KIP-360).
//!
//! Kafka does not guarantee this in three cases:
//!
//! - The producer failed a batch without knowing whether it was stored. Later batches are renumbered, and those already
//!   stored are stored again (`TransactionManager.canRetry`; the `KafkaProducer` documentation advises inspecting the
//!   log). See the scripted test `sim/stored-twice.txt`.
//! - The broker restarted, truncated or copied a compacted log, and knows only each producer's last batch
//!   (`ProducerStateManager.readSnapshot`). The retry of an earlier batch is out of order, gets a new epoch, and is
//!   stored again.
//! - The leader has lost the producer's state (see [`super::producer_state`]).

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_history::{Checker, Kind, Operation, PartitionId, Position, RecordId};
use lab_protocol::wire::batch::{Batch, HEADER_LEN};
use lab_server::replica::partition::Partition;

use super::{Exemption, Findings, committed::CheckContext, producer_state::ProducerStateHistory};

/// Detects records that an idempotent producer stored twice in one partition, by indexing the committed batches by
/// content.
#[derive(Clone, Debug, Default)]
pub(super) struct StoredOnce {
    /// The committed batches, identified by timestamp, producer id and the checksum of their records.
    history: Checker,
}

/// Maps each node to the time (Unix milliseconds) at which its process last exited. A broker that restarted may have
/// lost producer state, so the checker permits it to store an older batch twice.
pub(super) type Restarts = SortedMap<NodeId, i64>;

impl StoredOnce {
    /// Checks a newly committed batch. `producer_epoch_at` returns the producer epoch of an earlier one.
    pub(super) fn committed(
        &mut self,
        partition: &Partition,
        batch: &Batch,
        producer_epoch_at: impl Fn(i64) -> i16,
        memories: &ProducerStateHistory,
        known: CheckContext,
        found: &mut Findings,
    ) {
        let h = &batch.header;
        // Records with the same timestamp differ in a few digits, which a checksum always distinguishes.
        let content = crc32c::crc32c(&batch.bytes[HEADER_LEN..]);
        // The timestamp comes first, so that new entries go to the end of the checker's index.
        let record =
            RecordId { source: h.base_timestamp as u64, sequence: (h.producer_id as u64) << 32 | u64::from(content) };
        let at = Position { partition: PartitionId::default(), offset: h.base_offset, leader_epoch: -1 };
        let anomalies = self.history.apply(Operation::Store { record, at, transaction: None });
        let Some((_, earlier)) = anomalies.iter().find(|it| it.kind == Kind::Duplicated).and_then(|it| it.other) else {
            return;
        };
        let (before, now) = ((earlier.offset, producer_epoch_at(earlier.offset)), (h.base_offset, h.producer_epoch));
        // A new epoch means a new transaction, in which the application may redo aborted work (`exactly_once`).
        if h.is_transactional() && before.1 != now.1 {
            return;
        }
        // Within an epoch, a retry that keeps its sequence number is still found by that number.
        let may_be_distinct = before.1 == now.1 && known.producers.may_send_equal_batches(h.producer_id);
        if found.waive(Exemption::EqualBatches, may_be_distinct) {
            return;
        }
        found.cover("a batch stored again after its producer gave one up");
        let leader = known.ledger.leader_in(partition.key, h.partition_leader_epoch);
        let restarted = leader.and_then(|leader| known.restarts.get(&leader)).is_some_and(|&at| at > h.base_timestamp);
        let is_forgotten = memories.state_lost_between(h.producer_id, before.0, now.0);
        let is_too_old = before.0 < memories.knows_last_batch_below(leader) && before.1 != now.1;
        let forgot = is_forgotten || restarted || is_too_old;
        if !forgot && known.producers.covers_timestamp(h.producer_id, &partition.name, h.base_timestamp) {
            let (name, id) = (&partition.name, h.producer_id);
            let detail = format!("{name}: the same batch of producer {id} at (offset, epoch) {before:?} and {now:?}");
            found.add("a record is stored once", detail);
        }
    }

    /// Removes the batches at or after offset `from` from the index, because an unclean election lost them.
    pub(super) fn lose(&mut self, from: i64) {
        self.history.apply(Operation::Discard { partition: PartitionId::default(), from });
    }
}
