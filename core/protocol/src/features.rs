//! The names of feature levels (KIP-584), which servers and tools both print.

/// The feature that versions the metadata log.
pub const METADATA_VERSION: &str = "metadata.version";

/// The names of the `metadata.version` feature levels, separated by spaces (`MetadataVersion`). They are in ascending
/// order, starting with `3.3-IV3`, which is level 7.
const METADATA_VERSIONS: &str = "3.3-IV3 3.4-IV0 3.5-IV0 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6-IV2 3.7-IV0 3.7-IV1 3.7-IV2 \
                                 3.7-IV3 3.7-IV4 3.8-IV0 3.9-IV0 4.0-IV0 4.0-IV1 4.0-IV2 4.0-IV3 4.1-IV0 4.1-IV1 4.2-IV0 \
                                 4.2-IV1 4.3-IV0 4.4-IV0 4.4-IV1 4.4-IV2 4.5-IV0";

/// Returns a feature level as Kafka's tools print it (`FeatureCommand.levelToString`). For `metadata.version` this is
/// the level's name, such as `4.3-IV0`. For any other feature it is the number.
pub fn level_name(feature: &str, level: i16) -> String {
    if feature != METADATA_VERSION {
        return level.to_string();
    }
    let known = METADATA_VERSIONS.split(' ').zip(7_i16..).find(|(_, known)| *known == level);
    known.map_or_else(|| format!("UNKNOWN {level}"), |(name, _)| name.to_owned())
}
