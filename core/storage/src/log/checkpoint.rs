//! Checkpoint files in a data directory: offset checkpoints, each partition's topic id, and the clean shutdown marker.

use std::{collections::BTreeMap, fmt::Write};

use lab_common::id::{TopicPartition, Uuid};

use crate::{
    disk::{Disk, DiskError, DiskResult},
    disposal::{remove_file, write_file},
};

/// The name of the checkpoint file that stores the high watermark of every partition in a data directory.
pub const REPLICATION_OFFSET: &str = "replication-offset-checkpoint";
/// The name of the checkpoint file that stores each log's recovery point: the offset before which it is synced to disk.
pub const RECOVERY_POINT: &str = "recovery-point-offset-checkpoint";
/// The name of the checkpoint file that stores log start offsets. It lists only the logs whose start offset differs
/// from the base offset of their first segment.
pub const LOG_START_OFFSET: &str = "log-start-offset-checkpoint";
/// The name of the checkpoint file that stores the offset up to which each compacted log has been cleaned.
pub const CLEANER_OFFSET: &str = "cleaner-offset-checkpoint";
/// The name of the checkpoint file that stores the size of each log at a clean shutdown. Kafka has no such file. It
/// tells a gap that compaction has left from a missing segment.
pub const LOG_SIZE: &str = "log-size-checkpoint";
/// The name of the file that marks a clean shutdown. It is written as the last step of shutdown, and removed as the
/// first step of startup.
pub const CLEAN_SHUTDOWN: &str = ".kafka_cleanshutdown";

/// Reads an offset checkpoint (`OffsetCheckpointFile`). A missing file counts as empty; a corrupt file is an error.
pub fn read_offsets(disk: &dyn Disk, path: &str) -> DiskResult<BTreeMap<TopicPartition, i64>> {
    match disk.read(path) {
        Ok(bytes) => parse_offsets(&bytes).ok_or_else(|| DiskError::Damaged(format!("{path} is malformed"))),
        Err(DiskError::NotFound(_)) => Ok(BTreeMap::new()),
        Err(error) => Err(error),
    }
}

/// Writes `offsets` to the checkpoint file at `path`, replacing it. The format is version 0, the entry count, then one
/// `topic partition offset` line per entry. Each partition must appear only once. If `durable` is set, the content is
/// synced first; otherwise a power loss may corrupt the file.
pub fn write_offsets<'a>(
    disk: &mut dyn Disk,
    path: &str,
    offsets: impl IntoIterator<Item = (&'a TopicPartition, i64)>,
    durable: bool,
) -> DiskResult<()> {
    write_file(disk, path, format_offsets(offsets).as_bytes(), durable)
}

/// Returns the content that [`write_offsets`] writes.
pub fn format_offsets<'a>(offsets: impl IntoIterator<Item = (&'a TopicPartition, i64)>) -> String {
    let mut count = 0;
    let mut lines = String::new();
    for (partition, offset) in offsets {
        writeln!(lines, "{} {} {offset}", partition.topic, partition.partition).expect("writing to a string");
        count += 1;
    }
    format!("0\n{count}\n{lines}")
}

fn parse_offsets(bytes: &[u8]) -> Option<BTreeMap<TopicPartition, i64>> {
    // Without its last line break, the file may end within an offset.
    let mut lines = std::str::from_utf8(bytes).ok().filter(|text| text.ends_with('\n'))?.lines();
    if lines.next()? != "0" {
        return None;
    }
    let count: usize = lines.next()?.parse().ok()?;
    let offsets: BTreeMap<_, _> = lines
        .map(|line| {
            let mut words = line.split(' ');
            let partition = TopicPartition::new(words.next()?, words.next()?.parse().ok()?);
            let offset = words.next()?.parse().ok()?;
            words.next().is_none().then_some((partition, offset))
        })
        .collect::<Option<_>>()?;
    (offsets.len() == count).then_some(offsets)
}

/// Returns the path of the `partition.metadata` file in the partition directory `dir`. The file records the id of the
/// partition's topic, because a topic id, unlike a topic name, is never reused.
pub fn partition_metadata(dir: &str) -> String {
    format!("{dir}/partition.metadata")
}

/// Writes `topic_id` to the `partition.metadata` file in the partition directory `dir`. The file is not synced here,
/// but later, together with the log's records.
pub(crate) fn write_partition_metadata(disk: &mut dyn Disk, dir: &str, topic_id: Uuid) -> DiskResult<()> {
    write_file(disk, &partition_metadata(dir), format!("version: 0\ntopic_id: {topic_id}").as_bytes(), false)
}

/// Reads the topic id from `partition.metadata`. Returns `None` if the file is missing or corrupt.
pub fn read_partition_metadata(disk: &dyn Disk, dir: &str) -> Option<Uuid> {
    let bytes = disk.read(&partition_metadata(dir)).ok()?;
    let mut lines = std::str::from_utf8(&bytes).ok()?.lines();
    if lines.next()? != "version: 0" {
        return None;
    }
    Uuid::parse(lines.next()?.strip_prefix("topic_id: ")?)
}

/// Writes the clean shutdown marker at `path`. The broker sends `broker_epoch` in its next registration, so that the
/// controller knows that the shutdown was clean (KIP-966).
pub fn write_clean_shutdown_at(disk: &mut dyn Disk, path: &str, broker_epoch: i64) -> DiskResult<()> {
    write_file(disk, path, format!("{{\"version\":0,\"brokerEpoch\":{broker_epoch}}}").as_bytes(), true)
}

/// Reads and removes the clean shutdown marker. Returns the broker epoch that it holds (-1 if unreadable), or `None` if
/// the last shutdown was unclean.
pub fn take_clean_shutdown(disk: &mut dyn Disk) -> DiskResult<Option<i64>> {
    take_clean_shutdown_at(disk, CLEAN_SHUTDOWN)
}

/// Like [`take_clean_shutdown`], for the marker at `path`.
pub fn take_clean_shutdown_at(disk: &mut dyn Disk, path: &str) -> DiskResult<Option<i64>> {
    let bytes = match disk.read(path) {
        Ok(bytes) => bytes,
        Err(DiskError::NotFound(_)) => return Ok(None),
        Err(error) => return Err(error),
    };
    remove_file(disk, path)?;
    let epoch = serde_json::from_slice::<serde_json::Value>(&bytes).ok().and_then(|v| v["brokerEpoch"].as_i64());
    Ok(Some(epoch.unwrap_or(-1)))
}
