//! Events of tiered storage (KIP-405).

use lab_common::id::TopicPartition;
use serde::{Deserialize, Serialize};

use super::EventKind;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TieredEvent {
    pub partition: TopicPartition,
    pub change: TieredChange,
}

/// A step of tiered storage. `end_offset` is a segment's last offset.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TieredChange {
    CopyStarted {
        start_offset: i64,
        end_offset: i64,
        bytes: u64,
    },
    /// A segment is stored, and `__remote_log_metadata` says so.
    CopyFinished {
        start_offset: i64,
        end_offset: i64,
        bytes: u64,
    },
    RemoteDeleted {
        start_offset: i64,
        end_offset: i64,
        reason: String,
    },
    /// Local retention deleted `segments` that have been copied.
    LocalDeleted {
        local_log_start_offset: i64,
        segments: usize,
    },
    Read {
        offset: i64,
        bytes: u64,
        delay_ms: u64,
    },
    /// A follower took its leader epochs and producer state from remote storage, instead of fetching old records.
    Rebuilt {
        log_start_offset: i64,
        local_log_start_offset: i64,
    },
    /// `operation` is `copy`, `read`, `delete`, `rebuild`, `setup`, or the `check` of the store before a local deletion.
    Failed {
        operation: String,
        error: String,
    },
    /// The leader keeps remote `segments` that have none of its log's records.
    Unaccounted {
        segments: usize,
        start_offset: i64,
        end_offset: i64,
    },
}

impl TieredChange {
    /// Returns the event that reports this change of `partition`.
    pub fn of(self, partition: &TopicPartition) -> EventKind {
        EventKind::Tiered(Box::new(TieredEvent { partition: partition.clone(), change: self }))
    }
}

impl TieredEvent {
    pub(super) fn is_interesting(&self) -> bool {
        !matches!(self.change, TieredChange::CopyStarted { .. } | TieredChange::Read { .. })
    }

    pub(super) fn rule(&self) -> &'static str {
        match self.change {
            TieredChange::LocalDeleted { .. } => "UnifiedLog.deleteOldSegments, KIP-405",
            TieredChange::Read { .. } => "DelayedRemoteFetch, KIP-405",
            TieredChange::Rebuilt { .. } => "TierStateMachine, KIP-405",
            _ => "RemoteLogManager, KIP-405",
        }
    }

    pub(super) fn text(&self, who: &str) -> String {
        let partition = &self.partition;
        match &self.change {
            TieredChange::CopyStarted { start_offset, end_offset, .. } => {
                format!("{who} starts to copy offsets {start_offset} to {end_offset} of {partition} to remote storage")
            }
            TieredChange::CopyFinished { start_offset, end_offset, bytes } => {
                format!(
                    "{who} copied offsets {start_offset} to {end_offset} of {partition} to remote storage ({bytes} bytes)"
                )
            }
            TieredChange::RemoteDeleted { start_offset, end_offset, reason } => {
                format!(
                    "{who} deleted offsets {start_offset} to {end_offset} of {partition} from remote storage: {reason}"
                )
            }
            TieredChange::LocalDeleted { local_log_start_offset, .. } => {
                format!("{who} deleted its local segments of {partition} before offset {local_log_start_offset}")
            }
            TieredChange::Read { offset, delay_ms, .. } => {
                format!("{who} read {partition} at offset {offset} from remote storage in {delay_ms} ms")
            }
            TieredChange::Rebuilt { local_log_start_offset, .. } => {
                format!(
                    "{who} replicates {partition} from offset {local_log_start_offset}; earlier records are in remote storage"
                )
            }
            TieredChange::Failed { operation, error } => {
                format!("{who} reports a failed remote storage {operation} for {partition}: {error}")
            }
            TieredChange::Unaccounted { segments, start_offset, end_offset } => format!(
                "{who} keeps {segments} remote segment(s) of {partition}, with offsets {start_offset} to {end_offset}, \
                 that are not part of its log. A disk may be missing, or an unclean election has discarded them"
            ),
        }
    }
}
