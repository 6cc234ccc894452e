//! Fetching from the closest replica (KIP-392): the leader names a follower in the consumer's rack, and the consumer
//! fetches from it until an error, a leader change or `metadata.max.age.ms` (`AbstractFetch.selectReadReplica`).

use lab_common::id::{NodeId, TopicPartition};

use super::Consumer;
use crate::client::links::Peer;

/// The replica from which a partition is fetched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReadReplica {
    Leader,
    /// The leader, which must serve the next fetch itself, because a follower's log disagreed with the position.
    /// Only the leader can tell whether that follower is behind or the log was truncated (KIP-320).
    LeaderOnly,
    Follower {
        id: Peer,
        leader_epoch: i32,
        until_ms: u64,
    },
}

impl ReadReplica {
    pub(super) fn follower(self) -> Option<Peer> {
        if let Self::Follower { id, .. } = self { Some(id) } else { None }
    }
}

impl Consumer {
    /// Returns the partitions that are fetched from a follower, each with that follower.
    pub(super) fn read_replicas(&self) -> Vec<(TopicPartition, NodeId)> {
        let followers = self.positions.iter().filter_map(|(name, it)| Some((name, it.replica.follower()?)));
        followers.map(|(name, id)| (name.clone(), NodeId(id))).collect()
    }

    /// Makes the follower `id` the preferred read replica of `partition`. Returns whether its address is known.
    pub(super) fn prefer_replica(&mut self, partition: &TopicPartition, id: Peer, now_ms: u64) -> bool {
        let leader = self.metadata.leader(&partition.topic, partition.partition).filter(|_| self.links.knows(id));
        let (Some(leader), Some(position)) = (leader, self.positions.get_mut(partition)) else { return false };
        let until_ms = now_ms.saturating_add(self.config.metadata_max_age_ms);
        position.replica = ReadReplica::Follower { id, leader_epoch: leader.epoch, until_ms };
        true
    }

    /// Returns the partitions to their leaders whose preferred read replica has expired, is no longer among the
    /// brokers, or was named by an earlier leader. A partition keeps its replica while a fetch is in flight.
    pub(super) fn expire_read_replicas(&mut self, now_ms: u64) {
        for (partition, position) in self.positions.iter_mut().filter(|(_, position)| !position.busy) {
            let ReadReplica::Follower { id, leader_epoch, until_ms } = position.replica else { continue };
            let leader = self.metadata.leader(&partition.topic, partition.partition);
            let is_current = leader.is_some_and(|leader| leader.epoch == leader_epoch);
            if now_ms > until_ms || !is_current || !self.links.knows(id) || position.fetch_offset.is_none() {
                position.replica = ReadReplica::Leader;
            }
        }
    }

    /// Stops fetching from the follower `id`, after its connection failed (`AbstractFetch.handleFetchFailure`).
    pub(super) fn drop_read_replica(&mut self, id: Peer) {
        for position in self.positions.values_mut().filter(|position| position.replica.follower() == Some(id)) {
            position.replica = ReadReplica::Leader;
        }
    }
}
