//! The group configs that a share-partition follows, with the broker's defaults (`ShareGroupConfigProvider`).

use std::{collections::BTreeMap, str::FromStr};

use lab_protocol::config::{NodeConfig, value::duration_ms};

use lab_runtime::view::DeliveryState;

use super::dead_letters;
use crate::metadata::image::{ConfigResource, MetadataImage};

#[derive(Clone, Copy, Debug)]
pub(crate) struct ShareSettings {
    pub lock_ms: u64,
    pub delivery_limit: i16,
    /// The maximum distance between the start offset and the last delivered record.
    pub max_locks: i64,
    pub reads_committed: bool,
    pub may_renew: bool,
    pub reset: OffsetReset,
    /// The state of a record that is rejected or reaches the delivery count limit: `Archiving` if the group has a
    /// dead-letter topic, and else `Archived`.
    pub failed: DeliveryState,
}

/// Where a share group starts in a partition for which it has no start offset (`share.auto.offset.reset`).
#[derive(Clone, Copy, Debug)]
pub(crate) enum OffsetReset {
    Latest,
    Earliest,
    ByDuration { ms: i64 },
}

impl ShareSettings {
    pub(crate) fn of(image: &MetadataImage, node: &NodeConfig, group: &str) -> Self {
        fn get<T: FromStr>(configs: &BTreeMap<String, String>, key: &str, default: T) -> T {
            configs.get(key).and_then(|value| value.trim().to_ascii_lowercase().parse().ok()).unwrap_or(default)
        }
        let configs = image.all_configs(&ConfigResource::group(group));
        let reset = get(configs, "share.auto.offset.reset", String::new());
        Self {
            lock_ms: get(configs, "share.record.lock.duration.ms", node.group_share_record_lock_duration_ms),
            delivery_limit: get(configs, "share.delivery.count.limit", node.group_share_delivery_count_limit),
            max_locks: get(configs, "share.partition.max.record.locks", node.group_share_partition_max_record_locks),
            reads_committed: get(configs, "share.isolation.level", String::new()) == "read_committed",
            may_renew: get(configs, "share.renew.acknowledge.enable", true),
            failed: dead_letters::topic_of(image, group).map_or(DeliveryState::Archived, |_| DeliveryState::Archiving),
            reset: match reset.strip_prefix("by_duration:").and_then(duration_ms) {
                Some(ms) => OffsetReset::ByDuration { ms },
                None if reset == "earliest" => OffsetReset::Earliest,
                None => OffsetReset::Latest,
            },
        }
    }
}
