//! Names of partition directories, and the rules that protect directories which this broker did not create
//! (Kafka: `LocalLog.parseTopicPartitionName`, `LocalLog.logDeleteDirName`, `LogManager.loadLog`).

use lab_common::{
    id::{TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_storage::{
    disk::{Disk, DiskResult, mount_of},
    log::checkpoint,
};

use super::PartitionKey;
use crate::metadata::topic_name;

const DELETE_SUFFIX: &str = "-delete";
const FUTURE_SUFFIX: &str = "-future";
const STRAY_SUFFIX: &str = "-stray";
/// The longest file name on common file systems.
const NAME_MAX: usize = 255;

/// The partition directories left unopened at startup because they may be copies or leftovers: another directory has
/// the same topic id and partition, or no checkpoint file lists them.
///
/// One may still be valid, such as a replica created just before a crash. It is opened if the controller assigns its
/// partition to this broker.
#[derive(Clone, Debug)]
pub(super) struct Deferred {
    pub dirs: SortedMap<String, PartitionKey>,
    /// Whether the previous shutdown was clean.
    pub clean_shutdown: bool,
}

impl Deferred {
    /// Whether the last shutdown was unclean and some partition's log has not been opened since. That log may still
    /// need recovery, so the next shutdown must not be marked as clean.
    pub(super) fn awaits_recovery(&self) -> bool {
        !self.clean_shutdown && !self.dirs.is_empty()
    }
}

/// Returns the partition and topic id of a replica directory, or `None` if the entry `dir` at `mount` is not one.
pub(super) fn replica_of(disk: &dyn Disk, mount: &str, dir: &str) -> Option<(TopicPartition, Uuid)> {
    // The metadata log is not a broker's partition (Kafka: `LogManager.loadLogs`). In a combined node the controller is
    // writing to it, so it is not even read.
    let name = partition_of(dir).filter(|name| !name.topic.starts_with("__cluster_metadata"))?;
    Some((name, checkpoint::read_partition_metadata(disk, &format!("{mount}{dir}"))?))
}

/// Whether the directory name `dir` marks a replica that is being deleted: `TOPIC-N.ID-delete`. The id is 32 hex
/// digits, or base64 if release 0.2.0 or earlier wrote it.
pub(super) fn is_deleted(dir: &str) -> bool {
    without_suffix(dir, DELETE_SUFFIX).is_some()
}

/// Returns the name of the directory into which a replica of partition `name` is copied.
pub(super) fn future(name: &TopicPartition, topic_id: Uuid) -> String {
    with_suffix(name, u128::from_be_bytes(topic_id.0), FUTURE_SUFFIX)
}

/// Returns the partition of a directory named `TOPIC-N.ID-future`.
pub(super) fn future_of(dir: &str) -> Option<TopicPartition> {
    without_suffix(dir, FUTURE_SUFFIX)
}

fn without_suffix(dir: &str, suffix: &str) -> Option<TopicPartition> {
    let (name, id) = dir.strip_suffix(suffix)?.rsplit_once('.')?;
    let is_hex = id.len() == 32 && id.bytes().all(|byte| byte.is_ascii_hexdigit());
    partition_of(name).filter(|_| is_hex || Uuid::parse(id).is_some())
}

/// Deletes `dir`, which holds a log of partition `name`. The directory is first renamed to end in `-delete`, so that
/// the next startup can recognize and finish an interrupted deletion.
pub(super) fn delete(disk: &mut dyn Disk, dir: &str, name: &TopicPartition, topic_id: Uuid) {
    let renamed = mount_of(dir).to_owned() + &with_suffix(name, u128::from_be_bytes(topic_id.0), DELETE_SUFFIX);
    let is_renamed = disk.rename(dir, &renamed).is_ok();
    let path = if is_renamed { &renamed } else { dir };
    // A failure costs only disk space.
    let _ = disk.remove(path);
}

/// Like [`delete`], for a directory that was found at startup.
pub(super) fn delete_unclaimed(disk: &mut dyn Disk, dir: &str, topic_id: Uuid) {
    match partition_of(&dir[mount_of(dir).len()..]) {
        Some(name) => delete(disk, dir, &name, topic_id),
        None => _ = disk.remove(dir),
    }
}

/// Makes the path `dir` available for a new log of partition `name`. If a non-empty directory has that path, it is
/// renamed to `TOPIC-N.ID-stray` rather than deleted, as in Kafka. Returns whether there was one.
pub(super) fn move_aside(disk: &mut dyn Disk, dir: &str, name: &TopicPartition, topic_id: Uuid) -> DiskResult<bool> {
    if disk.list(dir)?.is_empty() {
        return Ok(false);
    }
    let stray = |id| mount_of(dir).to_owned() + &with_suffix(name, id, STRAY_SUFFIX);
    let mut id = u128::from_be_bytes(topic_id.0);
    while !disk.list(&stray(id))?.is_empty() {
        id = id.wrapping_add(1);
    }
    disk.rename(dir, &stray(id))?;
    Ok(true)
}

/// Parses a directory name of the form `TOPIC-N`. Returns `None` unless it is exactly the name that a broker would give
/// a partition's directory.
pub(super) fn partition_of(dir: &str) -> Option<TopicPartition> {
    let (topic, partition) = dir.rsplit_once('-')?;
    let name = TopicPartition::new(topic, partition.parse().ok()?);
    (topic_name::invalid(topic).is_none() && name.to_string() == dir).then_some(name)
}

/// Returns the name to which a partition's directory is renamed: `TOPIC-PARTITION.ID` followed by `suffix`, such as
/// `-delete`. `id` is written as 32 hex digits. A long topic name is shortened to fit the file name limit.
fn with_suffix(name: &TopicPartition, id: u128, suffix: &str) -> String {
    let tail = format!("-{}.{id:032x}{suffix}", name.partition);
    name.topic.chars().take(NAME_MAX - tail.len()).chain(tail.chars()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_full_pattern_marks_a_deleted_replica() {
        let long = with_suffix(&TopicPartition::new("t".repeat(249), 12), 7, DELETE_SUFFIX);
        assert_eq!(long.len(), NAME_MAX);
        for dir in [&long, "a.b-c-0.0123456789abcdef0123456789abcdef-delete", "t-3.T8NU0swS8KGD-rwk9_g0Q0-delete"] {
            assert!(is_deleted(dir), "{dir}");
        }
        for dir in ["photos-to-delete", "-delete", "t-0-delete", "t-0.old-delete", "t-x.T8NU0swS8KGD-rwk9_g0Q0-delete"]
        {
            assert!(!is_deleted(dir), "{dir}");
        }
    }
}
