//! The `.index` file: maps offsets to file positions, with one entry per `index.interval.bytes` (`OffsetIndex`).

use lab_common::bug;

use super::index::{Entry, Index};
use crate::disk::{Disk, DiskResult};

/// An entry of the offset index: the byte `position` of a batch in its segment, and the batch's `last_offset` relative
/// to the segment's base offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OffsetEntry {
    pub(super) last_offset: u32,
    pub(super) position: u32,
}

impl Entry for OffsetEntry {
    const LEN: usize = 8;

    fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.last_offset.to_be_bytes());
        out.extend_from_slice(&self.position.to_be_bytes());
    }

    fn decode(bytes: &[u8]) -> Self {
        Self {
            last_offset: u32::from_be_bytes(bytes[..4].try_into().expect("8 bytes")),
            position: u32::from_be_bytes(bytes[4..8].try_into().expect("8 bytes")),
        }
    }
}

pub(super) type OffsetIndex = Index<OffsetEntry>;

impl OffsetIndex {
    /// Returns a byte position in the segment file from which a forward scan finds the batch containing `offset`.
    /// `offset` is relative to the segment's base offset.
    pub(super) fn position_before(&self, disk: &dyn Disk, offset: u32) -> DiskResult<u64> {
        let entry = self.last_before(disk, |entry| entry.last_offset <= offset + u32::from(bug!(IndexOneLate)))?;
        Ok(entry.map_or(0, |entry| u64::from(entry.position)))
    }

    /// Returns the byte position of the last indexed batch that starts at or before byte `position` of the segment
    /// file, or 0 if there is none.
    pub(super) fn boundary_before(&self, disk: &dyn Disk, position: u64) -> DiskResult<u64> {
        let entry = self.last_before(disk, |entry| u64::from(entry.position) <= position)?;
        Ok(entry.map_or(0, |entry| u64::from(entry.position)))
    }

    /// Whether the index is plausible: its offsets and file positions both strictly increase, and the last position is
    /// below `segment_size`.
    pub(super) fn is_sane(&mut self, disk: &dyn Disk, segment_size: u64) -> DiskResult<bool> {
        let entries = self.load(disk)?;
        let growing = entries.windows(2).all(|w| w[0].last_offset < w[1].last_offset && w[0].position < w[1].position);
        Ok(growing && entries.last().is_none_or(|last| u64::from(last.position) < segment_size))
    }
}
