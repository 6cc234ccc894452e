//! The events of consumer groups (KIP-848), share groups (KIP-932) and streams groups (KIP-1071), with their sentences.

use lab_common::id::TopicPartition;
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use super::{
    EventKind,
    text::{count, joined},
};
use crate::view::{GroupType, MemberTasks};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "snake_case")]
pub enum GroupEvent {
    /// The group's members, subscriptions or topics changed, so it needs a new target assignment.
    EpochBumped {
        group: String,
        epoch: i32,
        why: String,
    },
    TargetComputed {
        group: String,
        epoch: i32,
        assignor: String,
        members: u32,
    },
    /// A member took a step toward its target. `waiting` lists the partitions that other members still own.
    MemberReconciled {
        group: String,
        member: String,
        client: String,
        epoch: i32,
        assigned: Vec<TopicPartition>,
        revoking: Vec<TopicPartition>,
        waiting: Vec<TopicPartition>,
    },
    /// Every member has reached the target assignment of `epoch`.
    Stable {
        group: String,
        epoch: i32,
    },
    /// A group with members changed its protocol.
    Converted {
        group: String,
        to: GroupType,
    },
    /// A partition's leader read a share group's state from the share coordinator.
    ShareLoaded {
        group: String,
        partition: TopicPartition,
        start_offset: i64,
    },
    Acquired {
        records: Box<ShareRecords>,
        lock_ms: u64,
    },
    /// Acquired records were unlocked or had their lock renewed. With `archived`, they are never delivered again.
    Settled {
        records: Box<ShareRecords>,
        outcome: ShareOutcome,
        archived: bool,
    },
    /// A partition's leader wrote the records from `first` to `last` to the dead-letter partition `to`, from `offset` on.
    DeadLettered {
        group: String,
        partition: TopicPartition,
        first: i64,
        last: i64,
        to: TopicPartition,
        offset: i64,
    },
    /// A partition's leader could not write the records to the dead-letter topic, and archived them without it.
    DeadLetterFailed {
        group: String,
        partition: TopicPartition,
        first: i64,
        last: i64,
        why: String,
    },
    /// A member of a streams group took a step toward its target.
    TasksReconciled {
        group: String,
        member: String,
        client: String,
        epoch: i32,
        tasks: Box<MemberTasks>,
    },
    /// A streams group cannot assign tasks, because its topics are missing or wrongly partitioned.
    NotReady {
        group: String,
        why: String,
    },
}

/// Consecutive records of a share-partition, and the member to which they were delivered.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ShareRecords {
    pub group: String,
    pub member: String,
    /// The member's `client.id`.
    pub client: String,
    pub partition: TopicPartition,
    pub leader_epoch: i32,
    pub first: i64,
    pub last: i64,
    pub delivery_count: i16,
}

/// How a delivery attempt ended, or that it was extended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ShareOutcome {
    Accepted,
    Released,
    Rejected,
    /// The member reported that the offsets hold no records.
    Gap,
    Renewed,
    LockExpired,
    SessionClosed,
}

impl From<GroupEvent> for EventKind {
    fn from(event: GroupEvent) -> Self {
        Self::Group(event)
    }
}

impl GroupEvent {
    pub fn group(&self) -> &str {
        match self {
            Self::EpochBumped { group, .. }
            | Self::TargetComputed { group, .. }
            | Self::MemberReconciled { group, .. }
            | Self::Stable { group, .. }
            | Self::Converted { group, .. }
            | Self::TasksReconciled { group, .. }
            | Self::NotReady { group, .. }
            | Self::DeadLettered { group, .. }
            | Self::DeadLetterFailed { group, .. }
            | Self::ShareLoaded { group, .. } => group,
            Self::Acquired { records, .. } | Self::Settled { records, .. } => &records.group,
        }
    }

    /// The records that the event is about, if any.
    pub fn records(&self) -> Option<&ShareRecords> {
        match self {
            Self::Acquired { records, .. } | Self::Settled { records, .. } => Some(records),
            _ => None,
        }
    }

    pub(super) fn is_interesting(&self) -> bool {
        match self {
            Self::EpochBumped { .. } | Self::Stable { .. } | Self::Converted { .. } | Self::NotReady { .. } => true,
            Self::DeadLettered { .. } | Self::DeadLetterFailed { .. } => true,
            Self::Settled { outcome: ShareOutcome::Gap, .. } => false,
            Self::Settled { outcome, archived, .. } => *archived || *outcome == ShareOutcome::LockExpired,
            _ => false,
        }
    }

    pub(super) fn rule(&self) -> &'static str {
        match self {
            Self::EpochBumped { .. } | Self::Stable { .. } | Self::Converted { .. } => "GroupMetadataManager, KIP-848",
            Self::TargetComputed { .. } => "TargetAssignmentBuilder, KIP-848",
            Self::TasksReconciled { .. } => "CurrentAssignmentBuilder, KIP-1071",
            Self::NotReady { .. } => "InternalTopicManager, KIP-1071",
            Self::MemberReconciled { .. } => "CurrentAssignmentBuilder, KIP-848",
            Self::ShareLoaded { .. } | Self::Acquired { .. } | Self::Settled { .. } => "SharePartition, KIP-932",
            Self::DeadLettered { .. } | Self::DeadLetterFailed { .. } => "ShareGroupDLQStateManager, KIP-1191",
        }
    }

    pub(super) fn text(&self, who: &str) -> String {
        match self {
            Self::EpochBumped { group, epoch, why } => format!("group {group} moved to group epoch {epoch}: {why}"),
            Self::TargetComputed { group, epoch, assignor, members } => format!(
                "{who} computed the target assignment of group {group} for epoch {epoch}, with the {assignor} assignor and {}",
                count(i64::from(*members), "member")
            ),
            Self::MemberReconciled { group, client, revoking, .. } if !revoking.is_empty() => {
                format!("{who} asked {client} to revoke {} in group {group}", joined(revoking))
            }
            Self::MemberReconciled { group, client, epoch, assigned, waiting, .. } => {
                let assigned = if assigned.is_empty() { "no partitions".into() } else { joined(assigned) };
                let waits =
                    if waiting.is_empty() { String::new() } else { format!("; it waits for {}", joined(waiting)) };
                format!("{who} moved {client} to member epoch {epoch} of group {group}, with {assigned}{waits}")
            }
            Self::TasksReconciled { group, client, tasks, .. } if !tasks.revoking.is_empty() => {
                format!("{who} asked {client} to revoke {} in group {group}", tasks.revoking)
            }
            Self::TasksReconciled { group, client, epoch, tasks, .. } => {
                format!("{who} moved {client} to member epoch {epoch} of group {group}, with {}", tasks.assigned)
            }
            Self::NotReady { group, why } => format!("group {group} is not ready: {why}"),
            Self::Stable { group, epoch } => {
                format!("group {group} is stable in epoch {epoch}: every member has its target assignment")
            }
            Self::Converted { group, to } => format!("{who} converted group {group} to the {} protocol", to.name()),
            Self::ShareLoaded { group, partition, start_offset } => {
                format!("{who} loaded the state of share group {group} for {partition}, from offset {start_offset}")
            }
            Self::Acquired { records, .. } => {
                format!("{who} locked {} for {}, delivery {}", records.text(), records.client, records.delivery_count)
            }
            Self::Settled { records, outcome, archived } => settled(who, records, *outcome, *archived),
            Self::DeadLettered { partition, first, last, to, offset, .. } => {
                format!(
                    "{who} wrote {} to the dead-letter queue {to}, at offset {offset}",
                    offsets(partition, *first, *last)
                )
            }
            Self::DeadLetterFailed { partition, first, last, why, .. } => {
                format!("{who} archived {} without a dead letter: {why}", offsets(partition, *first, *last))
            }
        }
    }
}

impl ShareRecords {
    fn text(&self) -> String {
        offsets(&self.partition, self.first, self.last)
    }
}

fn offsets(partition: &TopicPartition, first: i64, last: i64) -> String {
    if first == last {
        format!("offset {first} of {partition}")
    } else {
        format!("offsets {first}-{last} of {partition}")
    }
}

fn settled(who: &str, records: &ShareRecords, outcome: ShareOutcome, archived: bool) -> String {
    let (what, client) = (records.text(), &records.client);
    let why = match outcome {
        ShareOutcome::Accepted => return format!("{who} stored that {client} accepted {what}"),
        ShareOutcome::Renewed => return format!("{who} renewed the lock of {client} on {what}"),
        ShareOutcome::Rejected => return format!("{who} archived {what}, which {client} rejected"),
        ShareOutcome::Gap => return format!("{who} archived {what}, where {client} found no record"),
        ShareOutcome::Released => format!("{client} released it"),
        ShareOutcome::LockExpired => format!("the lock of {client} expired"),
        ShareOutcome::SessionClosed => format!("the share session of {client} closed"),
    };
    match archived {
        true => format!("{who} archived {what} at the delivery count limit of {}: {why}", records.delivery_count),
        false => format!("{who} made {what} available again: {why}"),
    }
}
