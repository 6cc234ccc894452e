//! Events of a broker with several log directories (KIP-858, KIP-113).

use lab_common::id::TopicPartition;
use serde::{Deserialize, Serialize};

use super::EventKind;
use crate::view::DirectoryFault;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DirectoryEvent {
    /// The directory's number, counted from 1 in `log.dirs`. For a move, it is the destination.
    pub directory: usize,
    pub partition: Option<TopicPartition>,
    #[serde(flatten)]
    pub change: DirectoryChange,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "snake_case")]
pub enum DirectoryChange {
    /// A user injected or undid a fault.
    Injected {
        fault: DirectoryFault,
    },
    /// The broker took the directory and its replicas offline.
    Failed {
        path: String,
        error: String,
    },
    /// The broker stops because of the directory's failure.
    Halted {
        why: String,
    },
    /// The broker chose the directory for a new replica.
    Placed,
    /// The replica's directory had failed or is gone, and the broker found no log of it. It started an empty one here.
    Recreated,
    MoveStarted {
        from: usize,
    },
    Moved {
        from: usize,
    },
    MoveCancelled,
    /// The directory held an outdated second log of the partition, which the broker renamed to end in `-stray`.
    SetAside,
}

impl From<DirectoryEvent> for EventKind {
    fn from(event: DirectoryEvent) -> Self {
        Self::Directory(Box::new(event))
    }
}

impl DirectoryEvent {
    pub(super) fn is_action(&self) -> bool {
        matches!(self.change, DirectoryChange::Injected { .. })
    }

    pub(super) fn rule(&self) -> &'static str {
        match self.change {
            DirectoryChange::Injected { .. } => "",
            DirectoryChange::Failed { .. } | DirectoryChange::Halted { .. } => {
                "ReplicaManager.handleLogDirFailure, KIP-858"
            }
            DirectoryChange::Placed | DirectoryChange::Recreated => "LogManager.nextLogDirs, KIP-858",
            DirectoryChange::SetAside => "LogManager.loadLog",
            _ => "ReplicaAlterLogDirsThread, KIP-113",
        }
    }

    pub(super) fn text(&self, who: &str) -> String {
        let directory = format!("log directory {}", self.directory);
        let partition = self.partition.as_ref().map(ToString::to_string).unwrap_or_default();
        match &self.change {
            DirectoryChange::Injected { fault } => {
                let what = match fault {
                    DirectoryFault::Fail => "failed",
                    DirectoryFault::Repair => "was repaired",
                    DirectoryFault::Replace => "was replaced with an empty one",
                    DirectoryFault::Fill => "is full",
                    DirectoryFault::Free => "has free space again",
                };
                format!("disk {} of {who} {what}", self.directory)
            }
            DirectoryChange::Failed { path, error } => {
                format!("{who} took {directory} ({path}) and its replicas offline: {error}")
            }
            DirectoryChange::Halted { why } => format!("{who} stops: {why}"),
            DirectoryChange::Placed => format!("{who} placed {partition} in {directory}"),
            DirectoryChange::Recreated => {
                format!(
                    "{who} has no log of {partition} after a directory failed or was removed, and starts it empty in {directory}"
                )
            }
            DirectoryChange::MoveStarted { from } => {
                format!("{who} began to copy {partition} from log directory {from} to {directory}")
            }
            DirectoryChange::Moved { from } => {
                format!("{who} moved {partition} from log directory {from} to {directory}")
            }
            DirectoryChange::MoveCancelled => format!("{who} cancelled the move of {partition} to {directory}"),
            DirectoryChange::SetAside => {
                format!("{who} found an outdated log of {partition} in {directory}, and renamed it to end in -stray")
            }
        }
    }
}
