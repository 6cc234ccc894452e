//! Feature levels (KIP-584) that Kafka Lab's nodes support.

use super::configs;

/// Kafka 4.3's metadata version (`MetadataVersion.IBP_4_3_IV0`).
pub const METADATA_VERSION_LEVEL: i16 = 30;

/// Kafka 4.3's transaction version, which bumps the producer epoch for each transaction (KIP-890;
/// `TransactionVersion.TV_2`).
pub const TRANSACTION_VERSION_LEVEL: i16 = 2;

/// The name and the minimum and maximum level of each supported feature. The group, share and streams features are not
/// implemented, so they are not listed.
pub const SUPPORTED: &[(&str, i16, i16)] = &[
    (configs::METADATA_VERSION, METADATA_VERSION_LEVEL, METADATA_VERSION_LEVEL),
    (configs::ELR_VERSION, 0, 1),
    (configs::KRAFT_VERSION, 0, 0),
    (configs::TRANSACTION_VERSION, 0, TRANSACTION_VERSION_LEVEL),
];

/// All feature names in Kafka 4.3. Each can be set to level 0, which disables it (`Feature.PRODUCTION_FEATURE_NAMES`).
pub const KAFKA_FEATURES: &[&str] = &[
    configs::METADATA_VERSION,
    configs::ELR_VERSION,
    configs::KRAFT_VERSION,
    "group.version",
    "share.version",
    "streams.version",
    configs::TRANSACTION_VERSION,
];

/// The names of the levels of `metadata.version`, from level 7 on (`MetadataVersion`).
const METADATA_VERSIONS: &str = "3.3-IV3 3.4-IV0 3.5-IV0 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6-IV2 3.7-IV0 3.7-IV1 3.7-IV2 \
                                 3.7-IV3 3.7-IV4 3.8-IV0 3.9-IV0 4.0-IV0 4.0-IV1 4.0-IV2 4.0-IV3 4.1-IV0 4.1-IV1 4.2-IV0 \
                                 4.2-IV1 4.3-IV0 4.4-IV0";

/// A feature's level as Kafka's tools print it (`FeatureCommand.levelToString`).
pub fn level_name(feature: &str, level: i16) -> String {
    if feature != configs::METADATA_VERSION {
        return level.to_string();
    }
    let known = METADATA_VERSIONS.split(' ').zip(7_i16..).find(|(_, known)| *known == level);
    known.map_or_else(|| format!("UNKNOWN {level}"), |(name, _)| name.to_owned())
}
