//! The log directories of a broker that has several (KIP-858). They are numbered from 1, in the order of `log.dirs`.

use lab_common::id::TopicPartition;
use serde::{Deserialize, Serialize};
use strum::{EnumString, IntoStaticStr};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DirectoryView {
    pub path: String,
    pub is_offline: bool,
    /// Whether `cordoned.log.dirs` keeps new replicas out of the directory (KIP-1066).
    pub is_cordoned: bool,
    pub holds_metadata: bool,
    /// The number of logs, including future replicas.
    pub logs: usize,
    /// The total size of those logs.
    pub size_bytes: u64,
    /// The partitions whose replicas went offline with the directory.
    pub offline: Vec<TopicPartition>,
}

/// The copy of a replica that is moving to another log directory (KIP-113).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FutureView {
    /// The number of the destination.
    pub directory: usize,
    pub log_end_offset: i64,
    pub size_bytes: u64,
}

/// A fault of one log directory, or its remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum DirectoryFault {
    Fail,
    /// The failed disk works again, and has its data.
    Repair,
    /// An empty, formatted disk takes its place.
    Replace,
    #[strum(serialize = "full")]
    Fill,
    Free,
    /// The disk is not mounted, and its empty mount point is formatted.
    Withhold,
    /// The withheld disk is mounted again, and hides what was written in its place.
    Return,
}

impl DirectoryFault {
    /// Returns the action's verb without `disk-`.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// What happens to a checkpoint or index file while its node is down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, EnumString)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum FileDamage {
    Remove,
    Zeros,
    /// Random bytes replace its content.
    Garbage,
    /// It is cut to a random length.
    Truncate,
}

/// What happens to any one file or directory of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, EnumString)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum PathChange {
    Remove,
    /// A file loses its content. A log directory is formatted again.
    Empty,
    /// A file is cut to a random length.
    Cut,
    /// One random bit of a file changes.
    Flip,
    /// A backup is made, which replaces the node's previous one.
    Backup,
    /// The older copy in the backup is put back.
    Older,
    /// It becomes what it was before the node's last damage.
    Undo,
}
