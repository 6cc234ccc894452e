//! The counters that brokers and controllers keep for [`crate::metrics`]. They start at zero with each process, and
//! never affect its behaviour.

use serde::{Deserialize, Serialize};

/// A broker's counters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokerStats {
    /// The topics of which the broker hosts a replica.
    pub topics: Vec<TopicStats>,
    pub replication: ReplicationStats,
}

/// One topic on one broker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicStats {
    pub name: String,
    /// The effective `min.insync.replicas`, before it is capped at a partition's number of replicas.
    pub min_insync_replicas: usize,
    pub traffic: TopicTraffic,
}

/// A topic's traffic on one broker (Kafka: `BrokerTopicMetrics`). A request counts once for each of its partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicTraffic {
    pub messages_in: u64,
    pub bytes_in: u64,
    /// The bytes that consumers fetched. Replication is counted separately.
    pub bytes_out: u64,
    pub produces: u64,
    pub failed_produces: u64,
    pub fetches: u64,
    pub failed_fetches: u64,
}

/// A broker's replication traffic, and the ISR changes that it requested.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationStats {
    pub bytes_in: u64,
    pub bytes_out: u64,
    pub isr_shrinks: u64,
    pub isr_expands: u64,
}

/// A controller's counters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControllerStats {
    pub unclean_elections: u64,
    /// The requests that this controller sent to the other voters.
    pub raft_channel: ChannelStats,
}

/// The traffic of a `NetworkClient`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChannelStats {
    pub requests: u64,
    pub responses: u64,
    pub bytes_in: u64,
    pub bytes_out: u64,
}
