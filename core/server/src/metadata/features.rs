//! Feature levels (KIP-584) that Kafka Lab's nodes support.

use lab_protocol::config::NodeConfig;
pub use lab_protocol::features::level_name;

use super::configs;

/// The level of the `metadata.version` feature in Kafka 4.3 (`MetadataVersion.IBP_4_3_IV0`). It is the only level that
/// Kafka Lab supports.
pub const METADATA_VERSION_LEVEL: i16 = 30;

/// The level of the `transaction.version` feature in Kafka 4.3. At this level, the producer epoch is bumped after each
/// transaction (KIP-890; `TransactionVersion.TV_2`).
pub const TRANSACTION_VERSION_LEVEL: i16 = 2;

/// The features that Kafka Lab supports, as (name, minimum level, maximum level). Streams groups are not
/// implemented. Their feature is accepted, so that a directory that Kafka formatted can be served.
pub const SUPPORTED: &[(&str, i16, i16)] = &[
    (configs::METADATA_VERSION, METADATA_VERSION_LEVEL, METADATA_VERSION_LEVEL),
    (configs::ELR_VERSION, 0, 1),
    (configs::GROUP_VERSION, 0, 1),
    (configs::KRAFT_VERSION, 0, 0),
    (configs::SHARE_VERSION, 0, 1),
    (configs::STREAMS_VERSION, 0, 1),
    (configs::TRANSACTION_VERSION, 0, TRANSACTION_VERSION_LEVEL),
];

/// Returns [`SUPPORTED`] as it applies to the node with this `config`.
pub(crate) fn supported_by(config: &NodeConfig) -> impl Iterator<Item = (&'static str, i16, i16)> {
    SUPPORTED.iter().map(|&(name, min, max)| {
        (name, min, if name == configs::KRAFT_VERSION && config.supports_dynamic_quorum { 1 } else { max })
    })
}

/// All feature names in Kafka 4.3. Each can be set to level 0, which disables it (`Feature.PRODUCTION_FEATURE_NAMES`).
pub const KAFKA_FEATURES: &[&str] = &[
    configs::METADATA_VERSION,
    configs::ELR_VERSION,
    configs::KRAFT_VERSION,
    configs::GROUP_VERSION,
    configs::SHARE_VERSION,
    configs::STREAMS_VERSION,
    configs::TRANSACTION_VERSION,
];
