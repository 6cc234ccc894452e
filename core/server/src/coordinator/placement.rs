//! Maps a key to a partition of the coordinator's topic, and thus to a broker (`GroupCoordinatorService.partitionFor`).

use lab_common::hash::java_hash;

/// Returns the partition of a coordinator's internal topic that stores `key`, a group ID or transactional ID.
/// `partitions` is the topic's partition count. The formula is Kafka's `Utils.abs(key.hashCode()) % partitions`, where
/// `Utils.abs` maps `i32::MIN` to 0.
pub fn partition_for(key: &str, partitions: i32) -> i32 {
    java_hash(key).checked_abs().unwrap_or(0) % partitions.max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_are_placed_as_java_places_them() {
        // The expected values come from Java's `String.hashCode` and `Utils.abs`.
        assert_eq!(java_hash(""), 0);
        assert_eq!(java_hash("billing"), -109_829_509);
        assert_eq!(java_hash("polygenelubricants"), i32::MIN);
        assert_eq!(partition_for("polygenelubricants", 50), 0);
        assert_eq!(partition_for("billing", 50), 9);
    }
}
