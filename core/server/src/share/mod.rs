//! The records of share groups (KIP-932). Their membership is in `group::modern`.
//!
//! A partition's leader keeps one share-partition for each share group that reads it. That hands out records under
//! time-limited locks, and tracks each record's delivery. It stores every outcome in the share coordinator, which writes
//! `__share_group_state`, so that the next leader can continue.

// The stored state, and the share coordinator.
pub(crate) mod coordinator;
pub(crate) mod messages;
pub(crate) mod state;

// The leader's side.
mod acknowledge;
pub(crate) mod acquire;
pub(crate) mod dead_letters;
pub(crate) mod partition;
pub(crate) mod sessions;
pub(crate) mod settings;

#[cfg(test)]
mod tests;

use lab_protocol::wire::share_state_records::ShareSnapshotKey;
use lab_runtime::view::SharePartitionView;

use self::partition::SharePartition;
pub(crate) use crate::group::modern::GroupError as ShareError;
use crate::replica::PartitionKey;

/// The topic in which share coordinators store their state.
pub const SHARE_STATE_TOPIC: &str = "__share_group_state";

/// A share-partition that a broker leads or is loading, for the simulator's invariant checkers.
#[derive(Clone, Copy, Debug)]
pub struct LedShare<'a> {
    pub group: &'a str,
    pub partition: PartitionKey,
    /// Identifies this reading of the stored state, within one incarnation of the broker.
    pub load: u64,
    pub(crate) loaded: Option<&'a SharePartition>,
}

impl LedShare<'_> {
    /// Returns a number that changes whenever [`Self::view`] does, or `None` while the stored state is being read.
    pub fn revision(&self) -> Option<u64> {
        self.loaded.map(|loaded| loaded.revision)
    }

    pub fn view(&self) -> Option<SharePartitionView> {
        self.loaded.map(SharePartition::view)
    }
}

/// Identifies a share-partition: one share group's view of one partition (`SharePartitionKey`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ShareKey {
    pub group: String,
    pub partition: PartitionKey,
}

impl ShareKey {
    /// The text that is hashed to choose the key's partition of `__share_group_state`.
    pub(crate) fn coordinator_key(&self) -> String {
        format!("{}:{}:{}", self.group, self.partition.topic_id, self.partition.partition)
    }
}

impl From<ShareSnapshotKey> for ShareKey {
    fn from(ShareSnapshotKey { group_id, topic_id, partition }: ShareSnapshotKey) -> Self {
        Self { group: group_id, partition: PartitionKey { topic_id, partition } }
    }
}
