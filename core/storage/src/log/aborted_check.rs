//! Compares the transaction indexes with the abort markers. An index has no checksum, and with a wrong entry
//! `read_committed` consumers get aborted records or miss committed ones. Kafka trusts it.

use std::ops::Range;

use lab_common::sorted::SortedMap;
use lab_protocol::wire::batch::{Batch, ControlType};

use super::{aborted::AbortedTxn, partition_log::Log, segment::Segment};

pub(super) struct AbortedCheck {
    log_start_offset: i64,
    /// The gaps between segments, any of which may be a hole.
    gaps: Vec<Range<i64>>,
    /// The first offset that is left of each open transaction, by its producer ID.
    open: SortedMap<i64, i64>,
    /// The offset of each producer's last marker.
    markers: SortedMap<i64, i64>,
    /// The entries of the current segment that a marker has confirmed, by its offset.
    confirmed: SortedMap<i64, AbortedTxn>,
    /// Whether the current segment has a marker without a right entry.
    lacks_entry: bool,
}

impl AbortedCheck {
    pub(super) fn new(log: &Log) -> Self {
        Self {
            log_start_offset: log.log_start_offset,
            gaps: log.gaps().collect(),
            open: SortedMap::new(),
            markers: SortedMap::new(),
            confirmed: SortedMap::new(),
            lacks_entry: false,
        }
    }

    /// Takes the log's next batch, which is in `segment`.
    pub(super) fn add(&mut self, segment: &Segment, batch: &Batch) {
        let header = &batch.header;
        if !header.is_transactional() || header.record_count == 0 || header.last_offset() < self.log_start_offset {
            return;
        }
        if !header.is_control() {
            self.open.entry(header.producer_id).or_insert(header.base_offset);
            return;
        }

        let offset = header.base_offset;
        let first = self.open.remove(&header.producer_id);
        let previous = self.markers.insert(header.producer_id, offset);
        let key = batch.records().next().and_then(|record| record.ok()?.key);
        if key.as_deref().and_then(ControlType::from_key) != Some(ControlType::Abort) {
            return;
        }

        // Retention and compaction remove the first batches of a transaction, so its entry may name an earlier offset.
        let stable = self.open.values().copied().min().unwrap_or(offset + 1);
        let is_right = |txn: &&AbortedTxn| {
            txn.producer_id == header.producer_id
                && txn.last_offset == offset
                && previous < Some(txn.first_offset)
                && txn.first_offset <= first.unwrap_or(offset)
                && txn.last_stable_offset <= stable
        };
        match segment.aborted.ending_from(offset).first().filter(is_right) {
            Some(txn) => _ = self.confirmed.insert(offset, *txn),
            None => self.lacks_entry |= first.is_some(),
        }
    }

    /// Returns whether the index of `segment` is right, and else drops its wrong entries. Unless all its batches
    /// `were_added`, the entries of the others count as right.
    pub(super) fn end_segment(&mut self, segment: &mut Segment, were_added: bool) -> bool {
        let confirmed = std::mem::take(&mut self.confirmed);
        let lacks_entry = std::mem::take(&mut self.lacks_entry);
        let hole = self.gaps.iter().find(|hole| hole.start >= segment.base_offset && hole.start <= segment.next_offset);
        // The open transactions may have ended in there.
        if hole.is_some() {
            self.open.clear();
        }

        let is_valid = |txn: &AbortedTxn| {
            let is_unseen = !were_added || txn.last_offset < self.log_start_offset;
            is_unseen
                || hole.is_some_and(|it| it.contains(&txn.last_offset))
                || confirmed.get(&txn.last_offset) == Some(txn)
        };
        let is_right = !lacks_entry && segment.aborted.entries().iter().all(is_valid);
        if !is_right {
            segment.aborted.retain(is_valid);
        }
        is_right
    }
}
