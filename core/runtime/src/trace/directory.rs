//! Events of a broker's log directories (KIP-858, KIP-113).

use lab_common::id::{NodeId, TopicPartition};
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
    /// The checkpoint file at `path` could not be read, so the broker treats its offsets as unknown.
    CheckpointIgnored {
        path: String,
        error: String,
    },
    /// The directory at `path` had the partition's name but not its topic ID, and was renamed to end in `-stray`.
    UnknownSetAside {
        path: String,
    },
    /// The broker took one replica offline. `why` names the files and the remedy.
    ReplicaDamaged {
        why: String,
    },
    /// The broker renamed an unusable log to end in `-stray`, in order to copy its leader's.
    DamagedSetAside,
    /// The broker no longer compacts the replica, because of a damaged segment.
    CompactionStopped {
        why: String,
    },
    /// The broker cannot move the replica, because of a damaged segment.
    MoveFailed {
        why: String,
    },
    /// The node took records out of a log, and keeps them at `path`, because it has no evidence for deleting them.
    RecordsSetAside {
        path: String,
        why: String,
    },
    /// The metadata has the topic ID of the log that was set aside at `path` again, so the broker uses that log.
    TakenBack {
        path: String,
    },
    /// The node stops, because the quorum lacks committed metadata that it has. `why` names the remedies.
    MetadataLost {
        why: String,
    },
    /// The log at `path` lacks records that it had, or has a damaged one.
    Incomplete {
        path: String,
        why: String,
    },
    /// The elected leader may have lost records, and compares its log with the other replicas' before it serves.
    Comparing,
    /// The leader has lost records, and serves without having heard from the `absent` replicas.
    NotCompared {
        absent: Vec<NodeId>,
    },
    /// The replica has fetched the offsets `first..=last`, which it lacked, from broker `from`.
    Restored {
        from: NodeId,
        first: i64,
        last: i64,
    },
    /// The replica does not fetch the offsets `first..=last`, which it lacks, because its disk is almost full.
    NotRestored {
        first: i64,
        last: i64,
    },
    /// The broker has deleted what it had set aside at `path`.
    SetAsideDeleted {
        path: String,
        why: String,
    },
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

    /// Whether the event needs no attention. A power loss often tears a checkpoint file.
    pub(super) fn is_routine(&self) -> bool {
        matches!(
            self.change,
            DirectoryChange::Placed | DirectoryChange::Comparing | DirectoryChange::CheckpointIgnored { .. }
        )
    }

    pub(super) fn rule(&self) -> &'static str {
        match self.change {
            DirectoryChange::Injected { .. } => "",
            DirectoryChange::Failed { .. } | DirectoryChange::Halted { .. } => {
                "ReplicaManager.handleLogDirFailure, KIP-858"
            }
            DirectoryChange::Placed | DirectoryChange::Recreated => "LogManager.nextLogDirs, KIP-858",
            DirectoryChange::SetAside
            | DirectoryChange::CheckpointIgnored { .. }
            | DirectoryChange::UnknownSetAside { .. }
            | DirectoryChange::ReplicaDamaged { .. }
            | DirectoryChange::RecordsSetAside { .. }
            | DirectoryChange::TakenBack { .. }
            | DirectoryChange::Incomplete { .. }
            | DirectoryChange::DamagedSetAside => "LogManager.loadLog",
            DirectoryChange::Comparing | DirectoryChange::NotCompared { .. } | DirectoryChange::Restored { .. } => {
                "KIP-966"
            }
            DirectoryChange::NotRestored { .. } | DirectoryChange::SetAsideDeleted { .. } => "",
            DirectoryChange::MetadataLost { .. } => "KafkaRaftClient, KIP-595",
            DirectoryChange::CompactionStopped { .. } => "LogCleanerManager.markPartitionUncleanable",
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
                    DirectoryFault::Withhold => "is not mounted, and an empty one takes its place",
                    DirectoryFault::Return => "is mounted again",
                };
                format!("disk {} of {who} {what}", self.directory)
            }
            DirectoryChange::Failed { path, error } => {
                format!("{who} took {directory} ({path}) and its replicas offline: {error}")
            }
            DirectoryChange::Halted { why } | DirectoryChange::MetadataLost { why } => format!("{who} stops: {why}"),
            DirectoryChange::Placed => format!("{who} placed {partition} in {directory}"),
            DirectoryChange::Recreated => {
                format!("{who} has no log of {partition} where it had one, and starts it empty in {directory}")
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
            DirectoryChange::CheckpointIgnored { path, error } => {
                format!("{who} ignores {path}, and will write it again: {error}")
            }
            DirectoryChange::UnknownSetAside { path } => format!(
                "{who} renamed {path} to end in -stray and starts {partition} empty, because partition.metadata did \
                 not have the topic's ID"
            ),
            DirectoryChange::ReplicaDamaged { why } => format!("{who} took its replica of {partition} offline: {why}"),
            DirectoryChange::DamagedSetAside => format!(
                "{who} renamed its unusable log of {partition} in {directory} to end in -stray, and copies the leader's"
            ),
            DirectoryChange::CompactionStopped { why } => format!("{who} stopped compacting {partition}: {why}"),
            DirectoryChange::MoveFailed { why } => format!("{who} cannot move {partition} to {directory}: {why}"),
            DirectoryChange::RecordsSetAside { path, why } => {
                format!("{who} keeps records of {partition} in {path}, and no longer serves them: {why}")
            }
            DirectoryChange::Comparing => {
                format!("{who} was elected leader of {partition}, and first compares its log with the other replicas'")
            }
            DirectoryChange::NotCompared { absent } => format!(
                "{who} leads {partition} without having heard from broker {}. It can fetch a lost end of its log from \
                 there only until the next write",
                absent.iter().map(ToString::to_string).collect::<Vec<_>>().join(" or ")
            ),
            DirectoryChange::Restored { from, first, last } => {
                format!("{who} fetched the missing offsets {first} to {last} of {partition} from broker {from}")
            }
            DirectoryChange::NotRestored { first, last } => format!(
                "{who} does not fetch the missing offsets {first} to {last} of {partition}, because {directory} is almost \
                 full. Free some space, and restart the broker"
            ),
            DirectoryChange::SetAsideDeleted { path, why } => format!("{who} deleted {path}, because {why}"),
            DirectoryChange::TakenBack { path } => {
                format!("{who} took {path} back as {partition}, because the metadata assigns that topic ID to it again")
            }
            DirectoryChange::Incomplete { path, why } => format!(
                "{who} has lost records of {partition} in {path}: {why}. It fetches them if another replica has them"
            ),
        }
    }
}
