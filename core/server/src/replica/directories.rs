//! Names of partition directories, and the rules that protect directories which this broker did not create
//! (Kafka: `LocalLog.parseTopicPartitionName`, `LocalLog.logDeleteDirName`, `LogManager.loadLog`).

use lab_common::{
    id::{TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_storage::{
    disk::{Disk, DiskResult, mount_of},
    disposal::{self, Evidence, Target},
    log::checkpoint,
};

use super::PartitionKey;
use crate::metadata::topic_name;

const DELETE_SUFFIX: &str = "-delete";
const FUTURE_SUFFIX: &str = "-future";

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
    disposal::suffixed_dir(&name.to_string(), id_of(topic_id), FUTURE_SUFFIX)
}

/// Returns the partition of a directory named `TOPIC-N.ID-future`.
pub(super) fn future_of(dir: &str) -> Option<TopicPartition> {
    without_suffix(dir, FUTURE_SUFFIX)
}

/// Returns the partition of a directory named `TOPIC-N.ID-stray`, unless it is from the metadata log.
pub(super) fn stray_of(dir: &str) -> Option<TopicPartition> {
    without_suffix(dir, disposal::STRAY_SUFFIX).filter(|name| !name.topic.starts_with("__cluster_metadata"))
}

fn without_suffix(dir: &str, suffix: &str) -> Option<TopicPartition> {
    let (name, id) = dir.strip_suffix(suffix)?.rsplit_once('.')?;
    let is_hex = id.len() == 32 && id.bytes().all(|byte| byte.is_ascii_hexdigit());
    partition_of(name).filter(|_| is_hex || Uuid::parse(id).is_some())
}

/// Deletes `dir`, which holds a log of partition `name`. The directory is first renamed to end in `-delete`, so that
/// the next startup can recognize and finish an interrupted deletion.
pub(super) fn delete(disk: &mut dyn Disk, dir: &str, name: &TopicPartition, topic_id: Uuid, evidence: Evidence) {
    let renamed = disposal::suffixed_dir(&format!("{}{name}", mount_of(dir)), id_of(topic_id), DELETE_SUFFIX);
    let is_renamed = disposal::destroy(disk, Target::Rename { from: dir, to: &renamed }, evidence).is_ok();
    let path = if is_renamed { &renamed } else { dir };
    // A failure costs only disk space.
    let _ = disposal::destroy(disk, Target::Path(path), evidence);
}

/// Makes the path `dir` available for a new log of partition `name`. If a non-empty directory has that path, it is
/// renamed to `TOPIC-N.ID-stray` rather than deleted, as in Kafka. Returns its new path.
pub(super) fn move_aside(
    disk: &mut dyn Disk,
    dir: &str,
    name: &TopicPartition,
    topic_id: Uuid,
) -> DiskResult<Option<String>> {
    if disk.list(dir)?.is_empty() {
        return Ok(None);
    }
    // With safeguards, the topic ID marks a log that may be taken back.
    let first_id = if disk.has_safeguards() { 1 } else { id_of(topic_id) };
    rename_to_stray(disk, dir, name, first_id).map(Some)
}

/// Renames `dir` to `TOPIC-N.ID-stray`, with the first unused ID from `first_id` on. Returns that path.
pub(super) fn rename_to_stray(
    disk: &mut dyn Disk,
    dir: &str,
    name: &TopicPartition,
    first_id: u128,
) -> DiskResult<String> {
    let stray = disposal::unused_stray_dir(disk, &format!("{}{name}", mount_of(dir)), first_id)?;
    disposal::rename_dir(disk, dir, &stray)?;
    Ok(stray)
}

/// Returns the other partition to whose directory the name of partition `name` leads in the log directory at `mount`.
/// That happens where file names ignore case, as on macOS and Windows.
pub(super) fn namesake(disk: &dyn Disk, mount: &str, name: &TopicPartition) -> Option<TopicPartition> {
    let own = name.to_string();
    let topic_id = |dir: &str| checkpoint::read_partition_metadata(disk, &format!("{mount}{dir}"));
    let owner = disk.has_safeguards().then(|| topic_id(&own))??;

    let is_same_dir = |dir: &&String| **dir != own && dir.eq_ignore_ascii_case(&own) && topic_id(dir) == Some(owner);
    partition_of(disk.list(mount).ok()?.iter().find(is_same_dir)?)
}

/// Parses a directory name of the form `TOPIC-N`. Returns `None` unless it is exactly the name that a broker would give
/// a partition's directory.
pub(super) fn partition_of(dir: &str) -> Option<TopicPartition> {
    let (topic, partition) = dir.rsplit_once('-')?;
    let name = TopicPartition::new(topic, partition.parse().ok()?);
    (topic_name::invalid(topic).is_none() && name.to_string() == dir).then_some(name)
}

/// Returns `topic_id` as the ID in a directory's name.
pub(super) fn id_of(topic_id: Uuid) -> u128 {
    u128::from_be_bytes(topic_id.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_full_pattern_marks_a_deleted_replica() {
        let long = disposal::suffixed_dir(&TopicPartition::new("t".repeat(249), 12).to_string(), 7, DELETE_SUFFIX);
        assert_eq!(long.len(), 255);
        for dir in [&long, "a.b-c-0.0123456789abcdef0123456789abcdef-delete", "t-3.T8NU0swS8KGD-rwk9_g0Q0-delete"] {
            assert!(is_deleted(dir), "{dir}");
        }
        for dir in ["photos-to-delete", "-delete", "t-0-delete", "t-0.old-delete", "t-x.T8NU0swS8KGD-rwk9_g0Q0-delete"]
        {
            assert!(!is_deleted(dir), "{dir}");
        }
    }
}
