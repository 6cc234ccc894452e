//! The parts of a group's view that only consumer groups (KIP-848) and share groups (KIP-932) have.

use lab_common::{id::TopicPartition, sorted::SortedMap, time::Time};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use super::{ClusterView, ProcessState};

/// Kafka's `GroupType`: the protocol with which a group manages its members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum GroupType {
    #[default]
    Classic,
    Consumer,
    Share,
    Streams,
}

impl GroupType {
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub fn is_classic(&self) -> bool {
        *self == Self::Classic
    }
}

/// A member's progress toward the assignment that the coordinator computed for it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Reconciliation {
    /// The member epoch. It is -2 while a static member is away.
    pub epoch: i32,
    /// The partitions that the member will have once the group is stable.
    pub target: Vec<TopicPartition>,
    /// The partitions that the member still owns, but has been asked to revoke.
    pub revoking: Vec<TopicPartition>,
    /// Whether the member still uses the classic protocol, during a migration.
    pub is_classic: bool,
}

/// The delivery state of a record in a share group (`RecordState`). The discriminants are the stored codes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
#[repr(i8)]
pub enum DeliveryState {
    #[default]
    Available = 0,
    Acquired = 1,
    Acknowledged = 2,
    /// The record is never delivered again: it was rejected, reached the delivery count limit, or was skipped.
    Archived = 4,
    /// The record is never delivered again, and is being written to the group's dead-letter topic (KIP-1191).
    Archiving = 3,
}

impl DeliveryState {
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether the record's delivery is complete.
    pub fn is_terminal(self) -> bool {
        matches!(self, Self::Acknowledged | Self::Archived)
    }
}

/// One share group's progress in one partition.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SharePartitionView {
    pub group: String,
    pub name: TopicPartition,
    /// Whether this is the share coordinator's stored state, which has no acquired records, rather than the leader's.
    pub is_stored: bool,
    pub leader_epoch: i32,
    /// The share-partition start offset, below which delivery is complete. It is -1 until a member first fetches.
    pub start_offset: i64,
    /// The records from the start offset on that have been delivered at least once, in order.
    pub ranges: Vec<ShareRangeView>,
    /// The group's dead-letter topic, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dead_letter_topic: Option<String>,
}

/// Consecutive records of a share-partition that are in the same state.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ShareRangeView {
    pub first: i64,
    pub last: i64,
    pub state: DeliveryState,
    pub delivery_count: i16,
    /// The member that holds the records, and when its acquisition lock expires.
    pub lock: Option<(String, Time)>,
    /// The time at which `lock` was acquired or renewed. `None` while an acknowledgement is being stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locked_since: Option<Time>,
}

impl SharePartitionView {
    /// The number of records below `high_watermark` whose delivery is not complete (KIP-1226).
    pub fn lag(&self, high_watermark: i64) -> i64 {
        let complete = self.ranges.iter().filter(|range| range.state.is_terminal());
        let complete: i64 = complete.map(|range| range.last - range.first + 1).sum();
        if self.start_offset < 0 { 0 } else { (high_watermark - self.start_offset - complete).max(0) }
    }

    /// Returns the state of the record at `offset`, or `None` if it is below the start offset or was never delivered.
    pub fn range_at(&self, offset: i64) -> Option<&ShareRangeView> {
        self.ranges.iter().find(|range| (range.first..=range.last).contains(&offset))
    }
}

impl ClusterView {
    /// Returns the newest known state of each of a share group's partitions: the leader's, or else the stored one.
    pub fn share_partitions(&self, group: &str) -> Vec<SharePartitionView> {
        // A former share coordinator can report the same leader epoch as its successor, with less progress.
        let claim = |view: &SharePartitionView| (view.leader_epoch, !view.is_stored, view.start_offset);

        let mut newest: SortedMap<&TopicPartition, &SharePartitionView> = SortedMap::new();
        for node in self.nodes.iter().filter(|node| node.process != ProcessState::Down) {
            let views = node.broker.iter().flat_map(|broker| &broker.share_partitions).filter(|it| it.group == group);
            for view in views.filter(|it| it.is_stored || !self.is_deposed(node.id, &it.name, it.leader_epoch)) {
                let known = newest.entry(&view.name).or_insert(view);
                if claim(view) > claim(known) {
                    *known = view;
                }
            }
        }
        newest.into_values().cloned().collect()
    }
}
