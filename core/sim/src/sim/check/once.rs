//! Exactly once into the log: whatever numbers an idempotent producer sends a record under, it is stored once, also when the
//! producer has raised its epoch meanwhile (KIP-98, KIP-360).
//!
//! Kafka promises no more once a producer has given a batch up of which it does not know whether it was stored: then the
//! ones that follow get new numbers, and those of them that were stored are stored again (`TransactionManager.canRetry`;
//! the documentation of `KafkaProducer` advises to look at the log then). The story `sim/stored-twice.txt` shows it. And a
//! broker that was started again, or has cut its log, knows but the last batch of each producer
//! (`ProducerStateManager.readSnapshot`): an earlier one that is sent again is out of order there, gets a new epoch, and is
//! stored again. Nor does it promise it where the leader has forgotten the producer (see [`super::memories`]).

use std::collections::BTreeMap;

use super::{Findings, committed::Known, memories::Memories, shared_map::SharedMap};
use lab_common::id::NodeId;
use lab_protocol::wire::batch::{Batch, HEADER_LEN};
use lab_server::replica::partition::Partition;

/// The batches of a partition by what is in them.
#[derive(Clone, Debug, Default)]
pub(super) struct Once {
    /// By time, producer id and content: offset and epoch.
    stored: SharedMap<(i64, i64, u32), (i64, i16)>,
}

/// When the process of each server last ended (Unix milliseconds).
pub(super) type Restarts = BTreeMap<NodeId, i64>;

impl Once {
    pub(super) fn committed(
        &mut self,
        partition: &Partition,
        batch: &Batch,
        memories: &Memories,
        is_forgotten: bool,
        known: Known,
        found: &mut Findings,
    ) {
        let h = &batch.header;
        // Records of one instant differ in a few digits, which a checksum always tells apart.
        let content = crc32c::crc32c(&batch.bytes[HEADER_LEN..]);
        let now = (h.base_offset, h.producer_epoch);
        let Some(before) = self.stored.insert((h.base_timestamp, h.producer_id, content), now) else { return };
        // Another epoch is another transaction, in which an application does again what was aborted (`exactly_once`).
        if h.is_transactional() && before.1 != now.1 {
            return;
        }
        found.came_by("a batch stored again after its producer gave one up");
        let leader = known.ledger.leader_in(partition.key, h.partition_leader_epoch);
        let restarted = leader.and_then(|leader| known.restarts.get(&leader)).is_some_and(|&at| at > h.base_timestamp);
        let forgot = is_forgotten || restarted || (before.0 < memories.reloaded_at(leader) && before.1 != now.1);
        if !forgot && known.producers.are_sure(h.producer_id, &partition.name, h.base_timestamp) {
            let (name, id) = (&partition.name, h.producer_id);
            let detail = format!("{name}: the same batch of producer {id} at (offset, epoch) {before:?} and {now:?}");
            found.add("a record is stored once", detail);
        }
    }

    /// Everything from this offset on was lost.
    pub(super) fn lose(&mut self, from: i64) {
        self.stored.retain(|_, (offset, _)| *offset < from);
    }
}
