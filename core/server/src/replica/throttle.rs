//! Replication throttles (KIP-73; Kafka: `ReplicationQuotaManager`).
//!
//! A broker has one quota for the bytes that it sends as a leader, and one for those that it fetches as a follower.
//! All traffic of a throttled replica counts towards the quota, but only replicas that are out of sync are held back,
//! so that a throttle does not delay acknowledgements.
//!
//! A move therefore cannot finish if producers write faster than the throttle allows. The rate is measured over 11
//! seconds, and whole fetch responses are sent, so a short move can exceed it.

use std::collections::VecDeque;

use lab_common::{
    id::{NodeId, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::config::{NodeConfig, value};
use lab_runtime::{machine::Time, quota::Window};

use super::{PartitionKey, fetch::FetchPlan, manager::ReplicaManager, partition::Partition};
use crate::metadata::{
    configs::Layers,
    image::{ConfigResource, MetadataImage, ResourceType},
};

/// The side of replication that a quota limits.
#[derive(Clone, Copy, Debug)]
pub(super) enum Side {
    Leader,
    Follower,
}

/// The throttled replicas of one topic on this broker.
#[derive(Clone, Debug, PartialEq)]
enum Throttled {
    All,
    Partitions(SortedSet<i32>),
}

impl Throttled {
    /// Parses `*` or a list of `partition:broker` pairs, and keeps those of the broker `local`
    /// (`TopicConfigHandler.parseThrottledPartitions`).
    fn parse(list: &str, local: NodeId) -> Option<Self> {
        if list.trim() == "*" {
            return Some(Self::All);
        }
        let own = |pair: &str| {
            let (partition, broker) = pair.split_once(':')?;
            partition.parse().ok().filter(|_| broker.parse() == Ok(local.0))
        };
        let partitions: SortedSet<i32> = value::items(list).into_iter().filter_map(own).collect();
        (!partitions.is_empty()).then_some(Self::Partitions(partitions))
    }
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    start: Time,
    last: Time,
    bytes: u64,
}

/// The limit, the throttled replicas and the measured rate of one direction of replication. Tiered storage
/// measures its copies and reads in the same way (`RLMQuotaManager`).
#[derive(Clone, Debug, Default)]
pub(crate) struct ReplicationQuota {
    /// The limit in bytes per second, if one is set.
    limit: Option<u64>,
    topics: SortedMap<Uuid, Throttled>,
    window: Window,
    /// The oldest sample first.
    samples: VecDeque<Sample>,
    /// Whether the rate was above the limit at the last call to [`Self::measure`].
    is_exceeded: bool,
}

impl ReplicationQuota {
    pub(super) fn new(config: &NodeConfig) -> Self {
        Self::with_window(config, "replication")
    }

    /// Creates a quota without a limit, whose window is set by the keys that start with `prefix`.
    pub(crate) fn with_window(config: &NodeConfig, prefix: &str) -> Self {
        let setting = |key: &str| config.properties.get(key)?.trim().parse::<u32>().ok().map(|n| u64::from(n.max(1)));
        let default = Window::default();
        let window = Window {
            samples: setting(&format!("{prefix}.quota.window.num")).unwrap_or(default.samples),
            sample_ms: setting(&format!("{prefix}.quota.window.size.seconds")).map_or(default.sample_ms, |s| s * 1000),
        };
        Self { window, ..Self::default() }
    }

    /// Reads the configs of `side`: the throttled replicas of `topic`, or without a topic, the limit and the throttled
    /// replicas of all topics.
    pub(super) fn configure(&mut self, side: Side, image: &MetadataImage, config: &NodeConfig, topic: Option<&str>) {
        let side = match side {
            Side::Leader => "leader",
            Side::Follower => "follower",
        };
        if topic.is_none() {
            // Kafka reads the limit only from dynamic configs (`BrokerConfigHandler`).
            let layers = Layers::of(image, config);
            let key = format!("{side}.replication.throttled.rate");
            let limit = layers.broker.get(&key).or_else(|| layers.cluster.get(&key));
            self.limit = limit.and_then(|limit| limit.trim().parse().ok());
            self.topics.clear();
        }
        let key = format!("{side}.replication.throttled.replicas");
        let all = topic.is_none().then(|| image.configured(ResourceType::Topic));
        for name in all.into_iter().flatten().chain(topic) {
            let Some(id) = image.topic_id(name) else { continue };
            let list = image.config(&ConfigResource::topic(name), &key);
            match list.and_then(|list| Throttled::parse(list, config.node_id)) {
                Some(throttled) => self.topics.insert(id, throttled),
                None => self.topics.remove(&id),
            };
        }
    }

    /// Returns the topics that have throttled replicas.
    pub(super) fn topics(&self) -> impl Iterator<Item = Uuid> {
        self.topics.keys().copied()
    }

    pub(super) fn is_throttled(&self, key: PartitionKey) -> bool {
        self.topics.get(&key.topic_id).is_some_and(|throttled| match throttled {
            Throttled::All => true,
            Throttled::Partitions(partitions) => partitions.contains(&key.partition),
        })
    }

    pub(crate) fn set_limit(&mut self, bytes_per_second: u64) {
        self.limit = Some(bytes_per_second);
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        self.is_exceeded
    }

    pub(crate) fn record(&mut self, bytes: usize, now: Time) {
        let bytes = bytes as u64;
        match self.samples.back_mut().filter(|sample| now.ms_since(sample.start) < self.window.sample_ms) {
            Some(sample) => {
                sample.bytes += bytes;
                sample.last = now;
            }
            None => {
                self.expire(now);
                self.samples.push_back(Sample { start: now, last: now, bytes });
            }
        }
    }

    /// Returns whether the rate is above the limit. The rate is that since the start of the oldest sample, but over at
    /// least one sample's duration (`SimpleRate`).
    pub(crate) fn measure(&mut self, now: Time) -> bool {
        let Some(limit) = self.limit else {
            self.is_exceeded = false;
            return false;
        };
        self.expire(now);
        let elapsed_ms = self.samples.front().map_or(0, |oldest| now.ms_since(oldest.start));
        let bytes: u64 = self.samples.iter().map(|sample| sample.bytes).sum();
        self.is_exceeded = bytes.saturating_mul(1000) > limit.saturating_mul(elapsed_ms.max(self.window.sample_ms));
        self.is_exceeded
    }

    fn expire(&mut self, now: Time) {
        let span_ms = self.window.samples.saturating_mul(self.window.sample_ms);
        self.samples.retain(|sample| now.ms_since(sample.last) < span_ms);
    }
}

impl ReplicaManager {
    /// Whether the leader withholds the records of `partition` from the follower that sent `plan`
    /// (`ReplicaManager.shouldLeaderThrottle`).
    pub(super) fn should_leader_throttle(&self, partition: &Partition, plan: &FetchPlan) -> bool {
        self.leader_quota.is_exceeded
            && self.leader_quota.is_throttled(partition.key)
            && plan.replica.zip(partition.leadership()).is_some_and(|(replica, it)| !it.isr.contains(&replica.id))
    }

    /// Whether this follower leaves a partition out of its fetches while its quota is exceeded
    /// (`RemoteLeaderEndPoint.shouldFollowerThrottle`). It judges by the last high watermark that the leader sent.
    pub(super) fn may_follower_throttle(&self, key: PartitionKey) -> bool {
        let is_in_sync = |partition: &Partition| partition.leader_high_watermark >= 0 && partition.lag() == 0;
        self.follower_quota.is_throttled(key) && !self.partitions.get(&key).is_some_and(is_in_sync)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_local_brokers_replicas_are_throttled() {
        let parse = |list| Throttled::parse(list, NodeId(2));
        assert_eq!(parse("0:1, 1:2,7:2"), Some(Throttled::Partitions([1, 7].into())));
        assert_eq!(parse(" * "), Some(Throttled::All));
        assert_eq!((parse("0:1"), parse(""), parse(":,9999999999:2")), (None, None, None));
    }

    #[test]
    fn a_large_response_is_paid_off_at_the_limit_but_within_the_window() {
        let mut quota = ReplicationQuota { limit: Some(1000), ..ReplicationQuota::default() };
        quota.record(3000, Time::ZERO);
        assert!(quota.measure(Time::from_ms(2999)) && !quota.measure(Time::from_ms(3000)));
        quota.record(1_000_000, Time::from_ms(3000));
        assert!(quota.measure(Time::from_ms(13_999)) && !quota.measure(Time::from_ms(14_000)));
    }
}
