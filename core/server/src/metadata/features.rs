//! Feature levels (KIP-584) that Kafka Lab's nodes support.

pub use lab_protocol::features::{level_name, metadata_version_level};
use lab_protocol::{config::NodeConfig, release::Release};

use super::configs;

/// The level of the `metadata.version` feature with which a new cluster starts (`MetadataVersion.IBP_4_4_IV2`).
pub const METADATA_VERSION_LEVEL: i16 = 33;

/// The lowest level of `metadata.version` that Kafka Lab supports (4.3-IV0).
pub(crate) const OLDEST_METADATA_VERSION: i16 = 30;

/// The level of `metadata.version` from which the host of an ACL may be a CIDR block (4.4-IV1).
pub(crate) const CIDR_ACLS_SINCE: i16 = 32;

/// The level of `metadata.version` from which a controller can be unregistered (4.4-IV2).
pub(crate) const UNREGISTER_CONTROLLER_SINCE: i16 = 33;

/// The level of `share.version` from which share groups have dead-letter queues (KIP-1191).
pub(crate) const DEAD_LETTERS_SINCE: i16 = 2;

/// The level of the `transaction.version` feature in Kafka 4.4. At this level, the producer epoch is bumped after each
/// transaction (KIP-890; `TransactionVersion.TV_2`).
pub(crate) const TRANSACTION_VERSION_LEVEL: i16 = 2;

/// The features that Kafka Lab supports, as (name, minimum level, maximum level).
pub const SUPPORTED: &[(&str, i16, i16)] = &[
    (configs::METADATA_VERSION, OLDEST_METADATA_VERSION, METADATA_VERSION_LEVEL),
    (configs::ELR_VERSION, 0, 1),
    (configs::GROUP_VERSION, 0, 1),
    (configs::KRAFT_VERSION, 0, 0),
    (configs::SHARE_VERSION, 0, DEAD_LETTERS_SINCE),
    (configs::STREAMS_VERSION, 0, 1),
    (configs::TRANSACTION_VERSION, 0, TRANSACTION_VERSION_LEVEL),
];

/// Returns [`SUPPORTED`] as it applies to the node with this `config`.
pub(crate) fn supported_by(config: &NodeConfig) -> impl Iterator<Item = (&'static str, i16, i16)> {
    SUPPORTED.iter().map(|&(name, min, max)| match (name, config.release) {
        (configs::KRAFT_VERSION, _) if config.supports_dynamic_quorum => (name, min, 1),
        (configs::METADATA_VERSION, Release::Kafka4_3) => (name, min, OLDEST_METADATA_VERSION),
        (configs::SHARE_VERSION, Release::Kafka4_3) => (name, min, 1),
        _ => (name, min, max),
    })
}

/// All feature names in Kafka 4.4. Each can be set to level 0, which disables it (`Feature.PRODUCTION_FEATURE_NAMES`).
pub const KAFKA_FEATURES: &[&str] = &[
    configs::METADATA_VERSION,
    configs::ELR_VERSION,
    configs::KRAFT_VERSION,
    configs::GROUP_VERSION,
    configs::SHARE_VERSION,
    configs::STREAMS_VERSION,
    configs::TRANSACTION_VERSION,
];
