//! Fetching from the closest replica (KIP-392): the leader directs a consumer to a follower in the consumer's rack
//! (Kafka: `ReplicaManager.findPreferredReadReplica`, `RackAwareReplicaSelector`).

use lab_common::id::NodeId;

use super::partition::Partition;
use crate::metadata::image::MetadataImage;

/// Where a consumer is: its `client.rack`, and the listener on which it reaches the brokers.
#[derive(Clone, Debug)]
pub struct ClientLocation {
    pub rack: String,
    pub listener: String,
}

impl ClientLocation {
    /// Returns the follower from which the consumer should read `partition` at `fetch_offset`. Returns `None` if this
    /// broker is not the leader, if it is in the consumer's rack itself, or if no follower there is suitable.
    pub(super) fn preferred_read_replica(
        &self,
        partition: &Partition,
        fetch_offset: i64,
        image: &MetadataImage,
    ) -> Option<NodeId> {
        let is_near = |id: NodeId| {
            image.broker(id).is_some_and(|broker| {
                !broker.fenced
                    && broker.rack.as_ref() == Some(&self.rack)
                    && broker.client_endpoint(&self.listener).is_some()
            })
        };
        let leadership = partition.leadership().filter(|_| !is_near(NodeId(partition.registration.leader)))?;
        // A follower outside the ISR could keep the consumer behind indefinitely.
        let candidates = leadership.followers().filter(|(id, follower)| {
            leadership.isr.contains(id)
                && follower.log_end_offset.is_some_and(|end| (follower.log_start_offset..=end).contains(&fetch_offset))
                && is_near(*id)
        });
        // `ReplicaView.comparator`.
        candidates
            .max_by_key(|(id, follower)| (follower.log_end_offset, follower.last_caught_up, *id))
            .map(|(id, _)| id)
    }
}
