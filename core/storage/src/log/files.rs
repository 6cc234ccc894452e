//! Segment file names, defined once for all code that creates, finds, renames or removes them (`LogFileUtils`).

use super::{aborted::AbortedTxn, checkpoint::LOG_START_OFFSET, cleaner::swap, unflushed::Unflushed};
use crate::{
    disk::{Disk, DiskError, DiskResult},
    disposal::{Evidence, Target, destroy, remove_file},
};

/// The extension of the file that holds the record batches. A segment exists if this file does.
pub(super) const LOG: &str = "log";
pub(super) const OFFSET_INDEX: &str = "index";
pub(super) const TIME_INDEX: &str = "timeindex";

/// The extension of a segment's index of aborted transactions. The file exists only if the segment has any.
pub(super) const ABORTED: &str = "txnindex";

/// The extension of a producer state snapshot, which holds the state as of the offset in its file name. A snapshot can
/// exist without a segment at that offset, and vice versa.
pub(super) const PRODUCER_SNAPSHOT: &str = "snapshot";

/// The extensions of the files that every segment has: the log file and its two indexes. The indexes can be rebuilt
/// from the log file.
const ALL: [&str; 3] = [LOG, OFFSET_INDEX, TIME_INDEX];

/// The file that marks a log as having segments in remote storage. Kafka has no such file, because it reads the
/// topic's configuration before it opens the log. It is empty, or repeats the first offset of the leader epochs.
const TIER_MARKER: &str = "remote-storage-enabled";

/// The file that lists a log's holes (`holes.rs`).
pub(super) const HOLES: &str = "lost-offsets";

/// Whether `name` is that of a file which a log keeps beside its segments, and which holds no records.
pub fn is_derived_file(name: &str) -> bool {
    let name = name.strip_suffix(".tmp").unwrap_or(name);
    let of_log =
        ["partition.metadata", "leader-epoch-checkpoint", "aborted-checkpoint", LOG_START_OFFSET, TIER_MARKER, HOLES];
    let of_segment = [OFFSET_INDEX, TIME_INDEX, ABORTED, PRODUCER_SNAPSHOT, "unflushed", "deleted", "cleaned"];
    let has_offset = name.split_once('.').is_some_and(|(base, _)| base.len() == 20 && base.parse::<u64>().is_ok());
    of_log.contains(&name) || (has_offset && name.rsplit('.').next().is_some_and(|kind| of_segment.contains(&kind)))
}

pub(super) fn tier_marker(dir: &str) -> String {
    format!("{dir}/{TIER_MARKER}")
}

/// Returns a segment file's path. The offset is padded to 20 digits, so that names sort in offset order.
pub(super) fn path(dir: &str, base_offset: i64, kind: &str) -> String {
    format!("{dir}/{base_offset:020}.{kind}")
}

/// Removes the log and index files of the segment at `base_offset` from `dir`. Missing files are ignored.
pub(super) fn remove(disk: &mut dyn Disk, dir: &str, base_offset: i64, evidence: Evidence) -> DiskResult<()> {
    remove_as(disk, dir, base_offset, "", evidence)
}

/// Removes the files of the segment at `base_offset` whose names have the extra `suffix`, such as `.cleaned`. Missing
/// files are ignored.
pub(super) fn remove_as(
    disk: &mut dyn Disk,
    dir: &str,
    base_offset: i64,
    suffix: &str,
    evidence: Evidence,
) -> DiskResult<()> {
    of_segment(dir, base_offset).try_for_each(|path| destroy(disk, Target::Path(&format!("{path}{suffix}")), evidence))
}

/// Changes the suffix of a compacted segment's file names from `from` to `to`, such as from `.cleaned` to `.swap`. The
/// log file is renamed first. A missing transaction index is not an error.
pub(super) fn rename(disk: &mut dyn Disk, dir: &str, base_offset: i64, from: &str, to: &str) -> DiskResult<()> {
    of_segment(dir, base_offset).try_for_each(|path| {
        let target = Target::Rename { from: &format!("{path}{from}"), to: &format!("{path}{to}") };
        match destroy(disk, target, Evidence::Compaction) {
            Err(DiskError::NotFound(_)) if path.ends_with(ABORTED) => Ok(()),
            renamed => renamed,
        }
    })
}

fn of_segment(dir: &str, base_offset: i64) -> impl Iterator<Item = String> {
    ALL.into_iter().chain([ABORTED]).map(move |kind| path(dir, base_offset, kind))
}

/// Renames a segment's files to `.deleted`, so that they are no longer loaded. Returns the new paths, to be removed
/// later.
pub(super) fn mark_deleted(
    disk: &mut dyn Disk,
    dir: &str,
    base_offset: i64,
    evidence: Evidence,
) -> DiskResult<Vec<String>> {
    remove_file(disk, &path(dir, base_offset, ABORTED))?;
    let mut renamed = Vec::new();
    for kind in ALL {
        let path = path(dir, base_offset, kind);
        let deleted = format!("{path}.deleted");
        unless_missing(destroy(disk, Target::Rename { from: &path, to: &deleted }, evidence))?;
        renamed.push(deleted);
    }
    Ok(renamed)
}

/// Treats it as a success if a file that was to leave the log is already gone, for example because a user deleted it.
pub(super) fn unless_missing(result: DiskResult<()>) -> DiskResult<()> {
    match result {
        Err(DiskError::NotFound(_)) => Ok(()),
        result => result,
    }
}

/// The contents of a log's directory.
pub(super) struct Listing {
    /// The segments in ascending order, as (base offset, whether both its offset and time index files exist).
    pub bases: Vec<(i64, bool)>,
    pub is_tiered: bool,
    pub has_holes: bool,
    /// The base offsets of the segments whose deletion had begun.
    pub deleted: Vec<i64>,
    /// The base offsets of the other segments of which only an index was left.
    pub orphans: Vec<i64>,
    /// The entries of those segments' transaction indexes, whose records may be in earlier segments.
    pub orphaned_aborts: Vec<AbortedTxn>,
    /// The offset of the newest producer snapshot.
    pub last_snapshot: Option<i64>,
    pub unflushed: Unflushed,
}

/// Lists the log in `dir`, after cleaning up what an interrupted deletion or compaction has left.
pub(super) fn find(disk: &mut dyn Disk, dir: &str) -> DiskResult<Listing> {
    swap::finish_or_undo(disk, dir)?;
    let names = disk.list(dir)?;
    let of_segments = || names.iter().filter_map(|name| Some((name, parse(name)?)));
    let mut bases: Vec<i64> = of_segments().filter(|(_, (_, kind))| *kind == LOG).map(|(_, (base, _))| base).collect();
    bases.sort_unstable();
    let left_over = of_segments().filter(|(_, (base, _))| bases.binary_search(base).is_err()).map(|(name, _)| name);

    let mut deleted = Vec::new();
    for name in names.iter().filter_map(|name| name.strip_suffix(".deleted")) {
        destroy(disk, Target::Path(&format!("{dir}/{name}.deleted")), Evidence::DeletionBegun)?;
        deleted.extend(parse(name).map(|(base, _)| base));
    }
    let mut orphans = Vec::new();
    let mut orphaned_aborts = Vec::new();
    for name in left_over {
        if name.ends_with(ABORTED) && disk.repairs_logs() {
            orphaned_aborts.extend(AbortedTxn::decode_all(&disk.read(&format!("{dir}/{name}")).unwrap_or_default()));
        }
        orphans.extend(parse(name).map(|(base, _)| base).filter(|base| !deleted.contains(base)));
        remove_file(disk, &format!("{dir}/{name}"))?;
    }

    let is_whole = |base: i64| ALL.iter().all(|kind| names.binary_search(&format!("{base:020}.{kind}")).is_ok());
    Ok(Listing {
        bases: bases.into_iter().map(|base| (base, is_whole(base))).collect(),
        is_tiered: names.iter().any(|name| name == TIER_MARKER),
        has_holes: names.iter().any(|name| name == HOLES),
        deleted,
        orphans,
        orphaned_aborts,
        last_snapshot: names.iter().filter_map(|name| name.strip_suffix(".snapshot")?.parse().ok()).max(),
        unflushed: Unflushed::among(&names),
    })
}

/// Parses a segment file's name into its base offset and extension.
pub(super) fn parse(name: &str) -> Option<(i64, &str)> {
    let (base, kind) = name.split_once('.')?;
    let base = base.parse().ok().filter(|&base| base >= 0)?;
    (ALL.contains(&kind) || kind == ABORTED).then_some((base, kind))
}
