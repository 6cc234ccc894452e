//! The files of a segment, one table: whatever makes, finds, renames or removes them goes by it (`LogFileUtils`).

use super::cleaner::swap;
use crate::disk::{Disk, DiskError, DiskResult};

/// Its batches. Where this file is, there is a segment.
pub(super) const LOG: &str = "log";
pub(super) const OFFSET_INDEX: &str = "index";
pub(super) const TIME_INDEX: &str = "timeindex";

/// Its aborted transactions, where there are any.
pub(super) const ABORTED: &str = "txnindex";

/// What producers had written up to its offset. It may be there without a segment, and a segment without it.
pub(super) const PRODUCER_SNAPSHOT: &str = "snapshot";

/// All that every segment has. What comes after the first can be made again from it.
const ALL: [&str; 3] = [LOG, OFFSET_INDEX, TIME_INDEX];

/// Twenty digits, so that names sort like offsets.
pub(super) fn path(dir: &str, base_offset: i64, kind: &str) -> String {
    format!("{dir}/{base_offset:020}.{kind}")
}

/// Removes the files of a segment, as many as there are.
pub(super) fn remove(disk: &mut dyn Disk, dir: &str, base_offset: i64) -> DiskResult<()> {
    remove_as(disk, dir, base_offset, "")
}

/// The same of a segment that is not in its place yet: its files end so.
pub(super) fn remove_as(disk: &mut dyn Disk, dir: &str, base_offset: i64, suffix: &str) -> DiskResult<()> {
    of_segment(dir, base_offset).try_for_each(|path| disk.remove(&format!("{path}{suffix}")))
}

/// Gives them another ending, the log first. The index of aborted transactions need not be there.
pub(super) fn rename(disk: &mut dyn Disk, dir: &str, base_offset: i64, from: &str, to: &str) -> DiskResult<()> {
    of_segment(dir, base_offset).try_for_each(|path| {
        match disk.rename(&format!("{path}{from}"), &format!("{path}{to}")) {
            Err(DiskError::NotFound(_)) if path.ends_with(ABORTED) => Ok(()),
            renamed => renamed,
        }
    })
}

fn of_segment(dir: &str, base_offset: i64) -> impl Iterator<Item = String> {
    ALL.into_iter().chain([ABORTED]).map(move |kind| path(dir, base_offset, kind))
}

/// Renames them, so that nobody takes them for a segment any more. Returns where they are until they are removed.
pub(super) fn mark_deleted(disk: &mut dyn Disk, dir: &str, base_offset: i64) -> DiskResult<Vec<String>> {
    disk.remove(&path(dir, base_offset, ABORTED))?;
    let mark = |kind| {
        let path = path(dir, base_offset, kind);
        let deleted = format!("{path}.deleted");
        disk.rename(&path, &deleted)?;
        Ok(deleted)
    };
    ALL.into_iter().map(mark).collect()
}

/// Base offsets of the segments in `dir`, smallest first, and whether each has its indexes.
/// Removes what an interrupted deletion left, and finishes with an interrupted cleaning.
pub(super) fn find(disk: &mut dyn Disk, dir: &str) -> DiskResult<Vec<(i64, bool)>> {
    swap::finish_or_undo(disk, dir)?;
    let names = disk.list(dir)?;
    let of_segments = || names.iter().filter_map(|name| Some((name, parse(name)?)));
    let mut bases: Vec<i64> = of_segments().filter(|(_, (_, kind))| *kind == LOG).map(|(_, (base, _))| base).collect();
    bases.sort_unstable();
    let left_over = of_segments().filter(|(_, (base, _))| bases.binary_search(base).is_err()).map(|(name, _)| name);
    for name in names.iter().filter(|name| name.ends_with(".deleted")).chain(left_over) {
        disk.remove(&format!("{dir}/{name}"))?;
    }
    let is_whole = |base: i64| ALL.iter().all(|kind| names.binary_search(&format!("{base:020}.{kind}")).is_ok());
    Ok(bases.into_iter().map(|base| (base, is_whole(base))).collect())
}

/// Base offset and kind, if it is a segment's file.
pub(super) fn parse(name: &str) -> Option<(i64, &str)> {
    let (base, kind) = name.split_once('.')?;
    let base = base.parse().ok().filter(|&base| base >= 0)?;
    (ALL.contains(&kind) || kind == ABORTED).then_some((base, kind))
}
