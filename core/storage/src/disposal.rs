//! The only code that removes, truncates, overwrites or renames a node's files. `cargo xtask tidy` rejects those calls
//! of [`Disk`] anywhere else in the storage and server crates.
//!
//! Records go only through [`destroy`], which requires [`Evidence`]. Without any, they are [set aside](set_aside). The
//! other functions are for files that hold no records, such as indexes and checkpoints.

use crate::disk::{Disk, DiskResult, Durability, FileId, mount_of};

/// The ending of a directory that was set aside. Kafka uses it too, and ignores such a directory
/// (`LogManager.loadLog`).
pub const STRAY_SUFFIX: &str = "-stray";

/// The longest file name on common file systems.
const NAME_MAX: usize = 255;

/// A reason for which records may be destroyed. The absence of something, such as a topic or a file, is never one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evidence {
    /// The segment has exceeded a retention limit, or precedes the log start offset (`UnifiedLog.deleteOldSegments`).
    Retention,
    /// A complete and durable compacted segment replaces it (`LocalLog.replaceSegments`).
    Compaction,
    /// The broker has replayed the `RemoveTopicRecord` of this topic ID.
    TopicDeleted,
    /// The broker has replayed the record that removed it from the partition's replicas.
    Reassigned,
    /// The leader reported a diverging epoch, and the records were never committed (KIP-101, KIP-595).
    Diverged,
    /// The leader's log starts after the records, so retention or DeleteRecords has deleted them.
    LeaderStart,
    /// Remote storage has the log up to a later offset (KIP-405).
    RemoteTier,
    /// A durable metadata snapshot covers the records (KIP-630).
    Snapshot,
    /// This node has the records in other files: the other end of a move, a compaction's source, files set aside, or the
    /// log from which they were set aside.
    Duplicate,
    /// The name shows that a deletion with other evidence has begun.
    DeletionBegun,
    /// The bytes hold no complete batch: an empty file, preallocated zeros, or a write that a crash has torn.
    NoRecords,
    /// The disk is simulated, and loses what Kafka would lose (see [`Disk::has_safeguards`]).
    NoSafeguards,
}

impl Evidence {
    /// Returns `evidence`, or else the evidence that a disk without safeguards always has.
    pub fn or_unguarded(evidence: Option<Self>, disk: &dyn Disk) -> Option<Self> {
        evidence.or((!disk.has_safeguards()).then_some(Self::NoSafeguards))
    }

    fn applies_to(self, target: Target<'_>, disk: &dyn Disk) -> bool {
        match self {
            Self::NoSafeguards => !disk.has_safeguards(),
            Self::DeletionBegun => {
                matches!(target, Target::Path(path) if path.ends_with(".deleted") || path.ends_with("-delete"))
            }
            Self::Diverged | Self::Duplicate | Self::NoRecords => true,
            Self::Retention
            | Self::Compaction
            | Self::TopicDeleted
            | Self::Reassigned
            | Self::LeaderStart
            | Self::RemoteTier
            | Self::Snapshot => !matches!(target, Target::Tail { .. }),
        }
    }
}

/// The bytes that [`destroy`] destroys.
#[derive(Clone, Copy, Debug)]
pub enum Target<'a> {
    /// A file, or a directory with everything in it. It may be missing.
    Path(&'a str),
    /// The part of a segment file from the byte `position` on.
    Tail { file: FileId, position: u64 },
    /// The content that the segment file at `path` may have, which `new` durably replaces.
    Content { path: &'a str, new: &'a [u8] },
    /// Whatever a rename destroys: the file that it replaces, or the renamed one if `to` marks it for deletion.
    Rename { from: &'a str, to: &'a str },
}

/// Destroys `target`, which may hold records.
pub fn destroy(disk: &mut dyn Disk, target: Target<'_>, evidence: Evidence) -> DiskResult<()> {
    assert!(evidence.applies_to(target, disk), "{evidence:?} is no reason to destroy {target:?}");
    match target {
        Target::Path(path) => disk.remove(path),
        Target::Tail { file, position } => disk.truncate(file, position),
        Target::Content { path, new } => disk.replace(path, new, true),
        Target::Rename { from, to } => disk.rename(from, to),
    }
}

/// Returns the path `DIR.ID` followed by `suffix`, for the log directory `dir` (`LocalLog.logDirNameWithSuffix`). `id`
/// is written as 32 hex digits. A long topic name is shortened to fit the file name limit.
pub fn suffixed_dir(dir: &str, id: u128, suffix: &str) -> String {
    let (mount, name) = dir.split_at(mount_of(dir).len());
    let (topic, partition) = name.split_at(name.rfind('-').unwrap_or(name.len()));
    let tail = format!("{partition}.{id:032x}{suffix}");
    let topic: String = topic.chars().take(NAME_MAX.saturating_sub(tail.len())).collect();
    format!("{mount}{topic}{tail}")
}

/// Returns the first unused path at which to set aside files of the log in `dir`, trying the IDs from `first_id` on.
pub fn unused_stray_dir(disk: &dyn Disk, dir: &str, first_id: u128) -> DiskResult<String> {
    let mut id = first_id;
    while !disk.list(&suffixed_dir(dir, id, STRAY_SUFFIX))?.is_empty() {
        id = id.wrapping_add(1);
    }
    Ok(suffixed_dir(dir, id, STRAY_SUFFIX))
}

/// Moves the file at `path` into the directory `stray`, which [`unused_stray_dir`] has returned.
pub fn set_aside(disk: &mut dyn Disk, path: &str, stray: &str) -> DiskResult<()> {
    let to = unused_path(disk, stray, path.rsplit('/').next().unwrap_or(path))?;
    disk.rename(path, &to)
}

/// Durably writes `bytes` to a new file in the directory `stray`.
pub(crate) fn set_aside_bytes(disk: &mut dyn Disk, bytes: &[u8], stray: &str, name: &str) -> DiskResult<()> {
    let to = unused_path(disk, stray, name)?;
    disk.replace(&to, bytes, true)
}

/// Returns a path for the file `name` in `stray`. Damaged or overlapping segments can have the same offset twice.
fn unused_path(disk: &dyn Disk, stray: &str, name: &str) -> DiskResult<String> {
    let taken = disk.list(stray)?;
    let mut name = name.to_owned();
    while taken.contains(&name) {
        name = name.replacen('.', &format!("-{}.", taken.len()), 1);
    }
    Ok(format!("{stray}/{name}"))
}

/// Renames the directory of a whole log. A file system rejects that if `to` holds any file.
pub fn rename_dir(disk: &mut dyn Disk, from: &str, to: &str) -> DiskResult<()> {
    assert_is_no_segment(to);
    disk.rename(from, to)
}

/// Calls [`Disk::replace`] for a file that is not a segment.
pub fn write_file(disk: &mut dyn Disk, path: &str, bytes: &[u8], durable: bool) -> DiskResult<()> {
    assert_is_no_segment(path);
    disk.replace(path, bytes, durable)
}

/// Calls [`Disk::replace_with`] for a file that is not a segment.
pub fn write_file_with(disk: &mut dyn Disk, path: &str, bytes: &[u8], durability: Durability) -> DiskResult<()> {
    assert_is_no_segment(path);
    disk.replace_with(path, bytes, durability)
}

/// Removes a file that is not a segment. A missing file is not an error.
pub fn remove_file(disk: &mut dyn Disk, path: &str) -> DiskResult<()> {
    assert_is_no_segment(path);
    let is_log_dir = path.rsplit_once('-').is_some_and(|(_, partition)| partition.parse::<u32>().is_ok());
    assert!(!is_log_dir, "removing the log {path} needs evidence");
    disk.remove(path)
}

/// Shortens the open index `file`, which has the given `path`, to `len` bytes.
pub(crate) fn truncate_index(disk: &mut dyn Disk, path: &str, file: FileId, len: u64) -> DiskResult<()> {
    assert_is_no_segment(path);
    disk.truncate(file, len)
}

fn assert_is_no_segment(path: &str) {
    let stem = path.rsplit('/').next().and_then(|name| name.strip_suffix(".log"));
    let base_offset = stem.and_then(|stem| stem.parse::<i64>().ok());
    assert!(base_offset.is_none_or(|offset| offset < 0), "changing the segment {path} needs evidence");
}
