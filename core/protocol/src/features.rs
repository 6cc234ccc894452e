//! The names and defaults of feature levels (KIP-584), which servers and tools both need.

use std::collections::BTreeMap;

/// The feature that versions the metadata log.
pub const METADATA_VERSION: &str = "metadata.version";

/// The names of the `metadata.version` feature levels, separated by spaces (`MetadataVersion`). They are in ascending
/// order, starting with `3.3-IV3`, which is level 7.
const METADATA_VERSIONS: &str = "3.3-IV3 3.4-IV0 3.5-IV0 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6-IV2 3.7-IV0 3.7-IV1 3.7-IV2 \
                                 3.7-IV3 3.7-IV4 3.8-IV0 3.9-IV0 4.0-IV0 4.0-IV1 4.0-IV2 4.0-IV3 4.1-IV0 4.1-IV1 4.2-IV0 \
                                 4.2-IV1 4.3-IV0 4.4-IV0 4.4-IV1 4.4-IV2 4.5-IV0";

/// Each level of the other features, with the `metadata.version` from which it is the default (`FeatureVersion`).
const DEFAULT_SINCE: [(&str, i16, i16); 7] = [
    ("eligible.leader.replicas.version", 1, 26),
    ("group.version", 1, 22),
    ("kraft.version", 1, 21),
    ("share.version", 1, 28),
    ("share.version", 2, 31),
    ("streams.version", 1, 29),
    ("transaction.version", 2, 24),
];

/// Returns the level of `metadata.version` that `--release-version` names, such as `4.4-IV0`. A release, such as `4.4`
/// or `4.4.0`, stands for its last level (`MetadataVersion.fromVersionString`).
///
/// # Errors
/// Kafka's message for an unknown version.
pub fn metadata_version_level(name: &str) -> Result<i16, String> {
    let key = name.match_indices('.').nth(1).map_or(name, |(end, _)| &name[..end]);
    let is_named = |known: &str| known == key || known.split('-').next() == Some(key);
    let found = METADATA_VERSIONS.split(' ').zip(7_i16..).filter(|(known, _)| is_named(known)).last();
    found.map(|(_, level)| level).ok_or_else(|| {
        let known = METADATA_VERSIONS.replace(' ', ", ");
        format!("Unknown metadata.version '{name}'. Supported metadata.version are: {known}")
    })
}

/// Returns the level of every other feature that goes with this level of `metadata.version` (`Feature.defaultLevel`).
pub fn default_levels(metadata_version: i16) -> BTreeMap<&'static str, i16> {
    let mut levels = BTreeMap::new();
    for (feature, level, since) in DEFAULT_SINCE {
        let default = levels.entry(feature).or_default();
        if since <= metadata_version {
            *default = level;
        }
    }
    levels
}

/// Returns a feature level as Kafka's tools print it (`FeatureCommand.levelToString`). For `metadata.version` this is
/// the level's name, such as `4.3-IV0`. For any other feature it is the number.
pub fn level_name(feature: &str, level: i16) -> String {
    if feature != METADATA_VERSION {
        return level.to_string();
    }
    let known = METADATA_VERSIONS.split(' ').zip(7_i16..).find(|(_, known)| *known == level);
    known.map_or_else(|| format!("UNKNOWN {level}"), |(name, _)| name.to_owned())
}
