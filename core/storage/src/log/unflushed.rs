//! The markers of the segments that were closed before they were on disk. Kafka has no such files.
//!
//! A power loss can shorten such a segment by whole batches and spare the next one. The resulting gap in the offsets
//! looks like one that compaction has left, so only a marker lets recovery tell them apart. A marker is the empty file
//! `BASE_OFFSET.SIZE.unflushed`. It needs no sync, because the file system journals its name before the next segment's.

use lab_common::sorted::SortedSet;

use super::{files, partition_log::Log, segment::Segment};
use crate::{
    disk::{Disk, DiskResult},
    disposal::{remove_file, write_file},
};

const SUFFIX: &str = ".unflushed";

/// The markers in a log's directory, each as the base offset of a segment and the size at which it was closed.
#[derive(Clone, Debug, Default)]
pub(super) struct Unflushed(SortedSet<(i64, u64)>);

impl Unflushed {
    /// Returns the markers among the file `names` of a log's directory.
    pub(super) fn among(names: &[String]) -> Self {
        Self(names.iter().filter_map(|name| parse(name)).collect())
    }

    /// Marks the segment at `base_offset` as closed with `size` bytes. Call it before creating the next segment.
    pub(super) fn mark(&mut self, disk: &mut dyn Disk, dir: &str, base_offset: i64, size: u64) -> DiskResult<()> {
        if disk.replays_old_recording() {
            return Ok(());
        }
        self.remove(disk, dir, |base| base == base_offset)?;
        write_file(disk, &path(dir, base_offset, size), b"", false)?;
        self.0.insert((base_offset, size));
        Ok(())
    }

    /// Removes the markers whose base offset `is_obsolete`. A segment must lose its marker before it is made shorter.
    pub(super) fn remove(
        &mut self,
        disk: &mut dyn Disk,
        dir: &str,
        is_obsolete: impl Fn(i64) -> bool,
    ) -> DiskResult<()> {
        let obsolete: Vec<(i64, u64)> = self.0.iter().copied().filter(|(base, _)| is_obsolete(*base)).collect();
        for (base_offset, size) in obsolete {
            remove_file(disk, &path(dir, base_offset, size))?;
            self.0.remove(&(base_offset, size));
        }
        Ok(())
    }

    /// Returns the number of bytes that `segment` has lost since it was closed, or 0 if it has no marker.
    pub(super) fn lost_bytes(&self, segment: &Segment) -> u64 {
        let mut markers = self.0.range((segment.base_offset, 0)..=(segment.base_offset, u64::MAX));
        markers.next().map_or(0, |(_, size)| size.saturating_sub(segment.size))
    }
}

impl Log {
    /// Removes the markers of the segments that are on disk, deleted or active.
    pub(super) fn remove_obsolete_markers(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        let unflushed = self.segments[self.segment_at(self.recovery_point)].base_offset..self.active().base_offset;
        self.unflushed.remove(disk, &self.dir, |base| !unflushed.contains(&base))
    }
}

pub(super) fn is_marker(name: &str) -> bool {
    name.ends_with(SUFFIX)
}

fn path(dir: &str, base_offset: i64, size: u64) -> String {
    files::path(dir, base_offset, &format!("{size}{SUFFIX}"))
}

fn parse(name: &str) -> Option<(i64, u64)> {
    let (base_offset, size) = name.strip_suffix(SUFFIX)?.split_once('.')?;
    Some((base_offset.parse().ok()?, size.parse().ok()?))
}
