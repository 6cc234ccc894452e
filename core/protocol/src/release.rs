//! The releases of Apache Kafka that Kafka Lab has followed.
//!
//! Nodes and clients always run as the latest one. A recording is replayed as the release that its program followed,
//! because a replay must produce the same frames.
//!
//! # Move to the next Kafka release
//!
//! Release notes omit most changes of behaviour, so record Kafka again and compare.
//!
//! 1. Before you change the engine, keep recordings of the current build in `native/tests/kept`, as its README
//!    describes.
//! 2. Raise `xtask/kafka-version.txt`, and the version in each `pom.xml` that `cargo test -p xtask` then names.
//! 3. Run `cargo xtask schemas --renew`, which regenerates the keys and client defaults, and lists the messages that
//!    differ. Describe new keys in `core/protocol/src/config/docs.txt`. Add the APIs and versions, the error codes
//!    (also in `xtask/conformance/src/compare/errors.rs`), and the feature levels in `core/protocol/src/features.rs` and
//!    `core/server/src/metadata/features.rs`. Update `KAFKA_BROKER` and `KAFKA_CONTROLLER` in
//!    `core/protocol/src/wire/api.rs`.
//! 4. Add a variant to `Release` in this file, and hide the new APIs and keys from the previous one. Keep no old rule
//!    for its recordings, which replay only up to the first input that has a different outcome.
//!    Gate new metadata records on their feature level, so that an existing cluster keeps its levels until it is
//!    upgraded.
//! 5. Record `core/testdata/answers` and `core/testdata/tools` again, as `core/tests/engine/answers/mod.rs` and
//!    `core/tests/engine/tools/mod.rs` describe. Each file needs a newly formatted cluster. Read the diff, correct the scripts
//!    that name a feature level, and change the engine until the tests pass.
//! 6. Run `cargo xtask compare`, also with `--groups`, `--acls`, `--storage` and `--operations`. The generator sends
//!    new APIs by itself, but needs meaningful values for them, as in `xtask/conformance/src/compare/streams.rs`. Remove the known
//!    differences that Kafka has fixed.
//! 7. Run `cargo xtask snippets`, `frameworks`, `examples` and `peers`. Their Java breaks when Kafka moves an internal
//!    class or a tool.
//! 8. Regenerate the scripted tests and `docs/reference`, and search the repository for the old version. Change a
//!    statement about today's Kafka after checking it. Leave a version that says where something was observed or
//!    measured.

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
