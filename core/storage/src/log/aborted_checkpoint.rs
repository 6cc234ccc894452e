//! The `aborted-checkpoint` file, which detects a lost `.txnindex`. Kafka has no such file. Each line holds the offset
//! of the last abort marker of a segment that has a `.txnindex`.
//!
//! Most segments have no transaction index, so without this file a lost one would go unnoticed and aborted records
//! would become visible.

use super::partition_log::Log;
use crate::{
    disk::{Disk, DiskResult, Durability},
    disposal::write_file_with,
};

impl Log {
    /// Writes the `aborted-checkpoint` file, which lists each segment's last abort marker so that a lost `.txnindex`
    /// can be detected. Called when a segment is rolled or the log is closed.
    pub(super) fn checkpoint_aborted(&self, disk: &mut dyn Disk) -> DiskResult<()> {
        let text = self.last_abort_markers();
        if text.is_empty() {
            return Ok(());
        }

        // No flush syncs this file, so a power loss could tear it at any later time. Recovery updates a stale one.
        let durability = if disk.replays_old_recording() { Durability::None } else { Durability::Deferred };
        write_file_with(disk, &self.aborted_checkpoint(), text.as_bytes(), durability)
    }

    /// Whether the `aborted-checkpoint` file is missing or damaged, or predates an abort marker.
    pub(super) fn is_aborted_checkpoint_stale(&self, disk: &dyn Disk) -> bool {
        let text = self.last_abort_markers();
        !text.is_empty() && disk.read(&self.aborted_checkpoint()).unwrap_or_default() != text
    }

    fn last_abort_markers(&self) -> String {
        let last = self.segments.iter().filter_map(|segment| segment.aborted.entries().last());
        last.map(|aborted| format!("{}\n", aborted.last_offset)).collect()
    }

    /// Returns the base offset of the first segment whose transaction index must be rebuilt, because it lacks an abort
    /// marker listed in `aborted-checkpoint`. A listed marker that compaction has since removed causes one needless
    /// rebuild.
    pub(super) fn first_incomplete_txn_index(&self, disk: &dyn Disk) -> Option<i64> {
        self.unindexed_aborts(disk).first().map(|marker| self.segments[self.segment_at(*marker)].base_offset)
    }

    /// Returns the offsets of the abort markers that `aborted-checkpoint` lists, and the transaction indexes lack.
    pub(super) fn unindexed_aborts(&self, disk: &dyn Disk) -> Vec<i64> {
        let bytes = disk.read(&self.aborted_checkpoint()).unwrap_or_default();
        let markers = std::str::from_utf8(&bytes).unwrap_or_default().lines().filter_map(|line| line.parse().ok());
        let is_unindexed = |marker: &i64| {
            (self.log_start_offset..self.log_end_offset()).contains(marker)
                && self.segments[self.segment_at(*marker)].aborted.ending_from(*marker).is_empty()
        };
        markers.filter(is_unindexed).collect()
    }

    pub(super) fn aborted_checkpoint(&self) -> String {
        format!("{}/aborted-checkpoint", self.dir)
    }
}
