//! The view of a tiered replica: the segments in remote storage, and the traffic to and from it (KIP-405).

use serde::{Deserialize, Serialize};

/// The remote tier of a partition, as one replica knows it. The counters start at zero with each process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TieredView {
    /// The first offset on the broker's disk. Earlier records are read from remote storage.
    pub local_log_start_offset: i64,
    /// The last offset that has been copied, or -1.
    pub highest_remote_offset: i64,
    /// The effective `local.retention.ms`, or `None` if it is unlimited.
    pub local_retention_ms: Option<u64>,
    /// The effective `local.retention.bytes`, or `None` if it is unlimited.
    pub local_retention_bytes: Option<u64>,
    /// The number of segments whose copy is finished.
    pub remote_segments: u64,
    pub remote_bytes: u64,
    /// The newest segments in remote storage, at most 64, oldest first.
    pub segments: Vec<RemoteSegmentView>,
    /// The number of closed local segments that have not been copied.
    pub backlog_segments: u64,
    pub backlog_bytes: u64,
    /// The number of reads that returned records from remote storage.
    pub remote_reads: u64,
    pub remote_read_bytes: u64,
    /// The number of reads from the object store that are in progress.
    pub pending_reads: u64,
    /// The time that the last read waited for the object store.
    pub last_read_ms: u64,
    pub failed_reads: u64,
    /// The number of copies that were attempted.
    pub copies: u64,
    pub copied_bytes: u64,
    pub failed_copies: u64,
    /// The number of deletions of a remote segment that were attempted.
    pub deletes: u64,
    pub failed_deletes: u64,
    /// The number of attempts to start this follower from the state in remote storage.
    pub rebuilds: u64,
    pub failed_rebuilds: u64,
    /// The latest failure of an operation that has not succeeded since.
    pub error: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteSegmentView {
    pub start_offset: i64,
    /// The segment's last offset.
    pub end_offset: i64,
    pub size_bytes: u64,
    pub state: RemoteSegmentState,
}

/// The state of a segment in remote storage, which only advances. The numbers are those of Kafka's
/// `RemoteLogSegmentState`. A segment whose deletion is finished is no longer listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RemoteSegmentState {
    CopyStarted = 0,
    CopyFinished = 1,
    DeleteStarted = 2,
}
