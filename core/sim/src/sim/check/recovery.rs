//! Invariant: a restart keeps every batch that the disk kept, whatever has happened to the checkpoints and indexes.
//!
//! The other checkers miss such a loss. A follower fetches the records again, and the only replica of a partition is
//! elected uncleanly after a crash, which excuses it.

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::batch::batches;
use lab_server::{
    broker::Broker,
    replica::{PartitionKey, partition::Partition},
};
use lab_storage::{
    disk::{Disk, MemDisk},
    log::Log,
};

use super::Findings;

/// The path and the log end offset that each replica had when its process ended, until the replica is hosted again.
#[derive(Clone, Debug, Default)]
pub(in crate::sim) struct Recovery(SortedMap<(NodeId, PartitionKey), (String, i64)>);

impl Recovery {
    /// Notes the logs of broker `id`, whose process is about to end.
    pub(in crate::sim) fn ended(&mut self, id: NodeId, broker: &Broker, disk: &MemDisk) {
        if !disk.failed_syncs().is_empty() {
            return self.disk_changed(id);
        }
        // An offline replica may have failed in the middle of a write.
        for replica in broker.replicas().partitions().filter(|replica| replica.offline.is_none()) {
            self.0.insert((id, replica.key), (replica.dir.clone(), end_of_batches(&replica.log, disk)));
        }
    }

    /// Notes that the disk of broker `id` no longer has all that was written to it.
    pub(in crate::sim) fn disk_changed(&mut self, id: NodeId) {
        self.0.retain(|(node, _), _| *node != id);
    }

    pub(super) fn check(&mut self, id: NodeId, changed: &[&Partition], found: &mut Findings) {
        for replica in changed {
            let Some((dir, end)) = self.0.remove(&(id, replica.key)) else { continue };
            // A new log has no files yet. It follows a replaced disk, or a reassignment away and back.
            let is_reopened = replica.dir == dir && replica.offline.is_none() && replica.log.has_files();
            let now = replica.log.log_end_offset();
            if is_reopened && now < end {
                found.add("recovery keeps every valid batch", format!("{dir} on {id} ends at {now} instead of {end}"));
            }
        }
    }
}

/// Returns the log end offset that the files show. It is lower than the log's own after a truncation into a gap that
/// compaction has left, until the next append.
fn end_of_batches(log: &Log, disk: &MemDisk) -> i64 {
    let end = log.log_end_offset();
    let active = log.segment_base_offsets().last().unwrap_or(end);
    // A clean shutdown has closed the log's files.
    let Ok(segment) = disk.read(&format!("{}/{active:020}.log", log.dir())) else { return end };
    batches(&segment).map_while(Result::ok).last().map_or(active, |batch| batch.header.next_offset())
}
