//! Feature levels (KIP-584): what nodes of this project can do.

pub use lab_protocol::features::level_name;

use super::configs;

/// Kafka 4.3's metadata version (`MetadataVersion.IBP_4_3_IV0`).
pub const METADATA_VERSION_LEVEL: i16 = 30;

/// Kafka 4.3's transactions: an epoch for each (KIP-890; `TransactionVersion.TV_2`).
pub const TRANSACTION_VERSION_LEVEL: i16 = 2;

/// Name, lowest and highest level, of everything that nodes of the lab support. Only what works is here: groups,
/// shares and streams follow when they are built.
pub const SUPPORTED: &[(&str, i16, i16)] = &[
    (configs::METADATA_VERSION, METADATA_VERSION_LEVEL, METADATA_VERSION_LEVEL),
    (configs::ELR_VERSION, 0, 1),
    (configs::KRAFT_VERSION, 0, 0),
    (configs::TRANSACTION_VERSION, 0, TRANSACTION_VERSION_LEVEL),
];

/// All features that Kafka 4.3 knows by name: each may be set to level 0, which is off (`Feature.PRODUCTION_FEATURE_NAMES`).
pub const KAFKA_FEATURES: &[&str] = &[
    configs::METADATA_VERSION,
    configs::ELR_VERSION,
    configs::KRAFT_VERSION,
    "group.version",
    "share.version",
    "streams.version",
    configs::TRANSACTION_VERSION,
];
