//! Counts each topic's traffic, for the broker's metrics (Kafka: `BrokerTopicStats`).

use lab_common::{id::Uuid, sorted::SortedMap};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::stats::{BrokerStats, ReplicationStats, TopicStats, TopicTraffic};

use super::manager::ReplicaManager;
use crate::metadata::image::MetadataImage;

/// The errors that `ReplicaManager.appendToLocalLog` does not count as failed requests.
const EXPECTED: [ErrorCode; 7] = [
    ErrorCode::UnknownTopicOrPartition,
    ErrorCode::UnknownTopicId,
    ErrorCode::NotLeaderOrFollower,
    ErrorCode::MessageTooLarge,
    ErrorCode::RecordListTooLarge,
    ErrorCode::CorruptMessage,
    ErrorCode::KafkaStorageError,
];

#[derive(Clone, Debug, Default)]
pub(super) struct Stats {
    topics: SortedMap<Uuid, TopicTraffic>,
    /// The size of `topics` at which deleted topics are next evicted.
    evict_at: usize,
    pub(super) replication: ReplicationStats,
}

impl Stats {
    pub(super) fn topic(&mut self, image: &MetadataImage, id: Uuid) -> &mut TopicTraffic {
        if self.topics.len() >= self.evict_at {
            self.topics.retain(|id, _| image.topic_by_id(*id).is_some());
            self.evict_at = 2 * self.topics.len() + 16;
        }
        self.topics.entry(id).or_default()
    }

    /// Counts an attempt to append, which failed if there is an `error`.
    pub(super) fn produced(&mut self, image: &MetadataImage, id: Uuid, error: Option<i16>) {
        let topic = self.topic(image, id);
        topic.produces += 1;
        topic.failed_produces += u64::from(error.is_some_and(|code| !EXPECTED.contains(&ErrorCode::from_code(code))));
    }

    /// Counts the read of one partition for a Fetch response.
    pub(super) fn fetched(&mut self, image: &MetadataImage, id: Uuid, by_follower: bool, bytes: usize, error: i16) {
        let topic = self.topic(image, id);
        topic.fetches += 1;
        // `ReplicaManager.readFromLog` counts only unexpected exceptions.
        topic.failed_fetches += u64::from(error == ErrorCode::UnknownServerError.code());
        if by_follower {
            self.replication.bytes_out += bytes as u64;
        } else {
            topic.bytes_out += bytes as u64;
        }
    }
}

impl ReplicaManager {
    pub(crate) fn stats(&self) -> BrokerStats {
        // The partitions are in the order of their topic IDs, so this leaves the first of each topic.
        let mut firsts: Vec<_> = self.partitions().collect();
        firsts.dedup_by_key(|partition| partition.topic_id());
        let topics = firsts.into_iter().map(|partition| TopicStats {
            name: partition.name.topic.clone(),
            min_insync_replicas: partition.settings.effective_min_isr(i32::MAX as usize),
            traffic: self.stats.topics.get(&partition.topic_id()).copied().unwrap_or_default(),
        });
        BrokerStats { topics: topics.collect(), replication: self.stats.replication }
    }
}
