//! Metadata log invariants: voters and observers agree batch for batch (log matching); committed batches never change
//! and are in every later leader's log (leader completeness); and nodes that replay to the same offset have the same
//! image (KIP-500: the image is a function of the log).

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::batch::Batch;
use lab_server::{metadata::image::MetadataImage, raft::Raft};
use lab_storage::disk::MemDisk;

use super::{Findings, log_matching::LogMatching, shared_map::SharedMap};

/// The number of recent metadata images that are kept, to check that all nodes have the same image at the same metadata
/// offset.
const KEPT_IMAGES: usize = 1000;

#[derive(Clone, Debug, Default)]
pub(super) struct MetadataCheck {
    matching: LogMatching,
    /// Maps the base offset of each committed metadata batch to (next offset, quorum epoch, checksum). Every node's
    /// metadata log is compared with it.
    committed: SharedMap<i64, (i64, i32, u32)>,
    end: i64,
    /// For each node, the offset up to which its metadata log has been compared with the committed batches.
    compared: SortedMap<NodeId, i64>,
    /// The newest quorum epoch whose leader has been checked to hold every committed batch. Each epoch is checked only
    /// once.
    led: i32,
    images: SharedMap<i64, MetadataImage>,
    /// Maps each node to the offset of its metadata image at its last check. Used to skip unchanged images, and to
    /// detect an offset that decreases.
    seen: SortedMap<NodeId, i64>,
}

impl MetadataCheck {
    /// Checks the new batches in node `id`'s metadata log against the other nodes' logs (Raft's log matching property)
    /// and the known committed batches. Returns the newly committed batches, in offset order.
    pub(super) fn log(&mut self, id: NodeId, raft: &Raft, disk: &MemDisk, found: &mut Findings) -> Vec<Batch> {
        let mut committed = Vec::new();
        let (start, end) = (raft.log_start_offset(), raft.log_end_offset());
        let read = |from| raft.batches(disk, from, 1 << 20);
        self.matching.check(&"the metadata log", id, start, end, read, found);
        let compared = self.compared.entry(id).or_insert(start);
        let high_watermark = raft.high_watermark().unwrap_or(0).min(end);
        if *compared > end {
            let detail = format!("{id}: the log ends at {end}, {compared} was committed");
            found.add("committed metadata is not cut off", detail);
        }
        let mut next = (*compared).max(start);
        while next < high_watermark {
            let batches = read(next);
            let Some(last) = batches.last() else { break };
            for batch in batches.iter().filter(|batch| batch.header.base_offset < high_watermark) {
                let h = &batch.header;
                let is = (h.next_offset(), h.partition_leader_epoch, h.crc);
                if h.base_offset == self.end {
                    committed.push(batch.clone());
                }
                let known = self.committed.get_or_insert(h.base_offset, is);
                if known != is {
                    let detail = format!("{id} has {is:?} at {}, where {known:?} was committed", h.base_offset);
                    found.add("committed metadata never changes", detail);
                }
                self.end = self.end.max(is.0);
            }
            next = last.header.next_offset();
        }
        *compared = high_watermark.max(*compared);
        if raft.is_leader() && raft.epoch() > self.led {
            self.led = raft.epoch();
            self.leader_is_complete(id, raft, disk, found);
        }
        committed
    }

    /// Checks that the new quorum leader `id` has every committed batch (Raft's leader completeness). Comparing the
    /// last committed batch is enough, because log matching makes the prefixes equal.
    fn leader_is_complete(&self, id: NodeId, raft: &Raft, disk: &MemDisk, found: &mut Findings) {
        let Some(&(offset, committed)) = self.committed.before(i64::MAX) else { return };
        // The batch is covered by a snapshot, which holds only committed state.
        if offset < raft.log_start_offset() {
            return;
        }
        let has = raft.batches(disk, offset, 1).first().map(|b| b.header);
        let has = has.map(|h| (h.next_offset(), h.partition_leader_epoch, h.crc));
        if has != Some(committed) {
            let epoch = raft.epoch();
            let detail =
                format!("{id} leads epoch {epoch} with {has:?} at {offset}, where {committed:?} was committed");
            found.add("a new quorum leader has all that is committed", detail);
        }
    }

    pub(super) fn image(&mut self, id: NodeId, image: &MetadataImage, found: &mut Findings) {
        let offset = image.offset();
        match self.seen.insert(id, offset) {
            Some(before) if before == offset => return,
            Some(before) if before > offset => {
                found.add("metadata is never unlearned", format!("{id} went from {before} back to {offset}"));
            }
            _ => {}
        }
        match self.images.get(offset) {
            Some(known) if known != image => {
                let detail = format!("{id} at {offset} has {image:?}, another node {known:?}");
                found.add("metadata images at one offset are equal", detail);
            }
            Some(_) => {}
            None => {
                self.images.insert(offset, image.clone());
                self.images.keep_last(KEPT_IMAGES);
            }
        }
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.matching.ended(id);
        self.compared.remove(&id);
        self.seen.remove(&id);
    }
}
