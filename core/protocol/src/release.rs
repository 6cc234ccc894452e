//! The releases of Apache Kafka that Kafka Lab has followed.
//!
//! Nodes and clients always run as the latest one. A recording is replayed as the release that its program followed,
//! because a replay must produce the same frames.

use serde::{Deserialize, Serialize};

use crate::wire::api::ApiKey;

/// A release of Apache Kafka, which determines the APIs, config keys and feature levels that a program has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Release {
    #[serde(rename = "4.3")]
    Kafka4_3,
    #[serde(rename = "4.4")]
    Kafka4_4,
}

/// The config keys that Kafka 4.4 added, separated by spaces.
const KEYS_SINCE_4_4: &str = "\
    consumer.assignor.offload.enable errors.deadletterqueue.auto.create.topics.enable \
    errors.deadletterqueue.copy.record.enable errors.deadletterqueue.group.enable \
    errors.deadletterqueue.topic.name errors.deadletterqueue.topic.name.prefix \
    group.consumer.assignor.offload.enable group.share.assignor.offload.enable group.share.dlq.manager.class.name \
    group.streams.acceptable.recovery.lag group.streams.assignor.offload.enable group.streams.assignors \
    group.streams.max.warmup.replicas group.streams.min.task.offset.interval.ms group.streams.num.warmup.replicas \
    group.streams.rack.aware.assignment.tags group.streams.task.offset.interval.ms \
    group.streams.topology.description.plugin.class log.remote.copy.lag.bytes log.remote.copy.lag.ms \
    max.decompressed.message.bytes remote.copy.lag.bytes remote.copy.lag.ms \
    sasl.oauthbearer.allow.unverified.audience sasl.oauthbearer.allow.unverified.issuer \
    share.assignor.offload.enable streams.acceptable.recovery.lag streams.assignor.name \
    streams.assignor.offload.enable streams.num.warmup.replicas streams.rack.aware.assignment.tags \
    streams.task.offset.interval.ms";

impl Release {
    pub const LATEST: Self = Self::Kafka4_4;

    /// Returns the highest version of `api` that Kafka Lab had while it followed this release: `i16::MAX` if no version
    /// has been added since, and -1 if it lacked the API.
    pub fn max_version(self, api: ApiKey) -> i16 {
        match (self, api) {
            (Self::Kafka4_3, ApiKey::ApiVersions) => 4,
            (Self::Kafka4_3, ApiKey::DeleteGroups) => 2,
            (Self::Kafka4_3, ApiKey::TxnOffsetCommit) => 5,
            (
                Self::Kafka4_3,
                ApiKey::AssignReplicasToDirs
                | ApiKey::ControllerRegistration
                | ApiKey::StreamsGroupHeartbeat
                | ApiKey::StreamsGroupDescribe
                | ApiKey::StreamsGroupTopologyDescriptionUpdate
                | ApiKey::UnregisterController,
            ) => -1,
            _ => i16::MAX,
        }
    }

    /// Whether this release has the config key `name`, which the latest release has.
    pub fn has_config_key(self, name: &str) -> bool {
        self >= Self::Kafka4_4 || !KEYS_SINCE_4_4.split(' ').any(|key| key == name)
    }
}

impl Default for Release {
    fn default() -> Self {
        Self::LATEST
    }
}
