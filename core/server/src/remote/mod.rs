//! Tiered storage (KIP-405, `RemoteLogManager`): leaders copy closed segments to an object store, and all replicas can
//! then delete them locally and read them from there.
//!
//! | Rule | File |
//! |---|---|
//! | The part of a remote segment that belongs to a replica's log | `segment.rs` |
//! | The segments that exist, according to `__remote_log_metadata` | `catalog.rs` |
//! | The steps of a copy and of a deletion | `tasks.rs` |
//! | Total retention, and the segments that are no longer needed | `retention.rs` |
//! | Reading records, aborted transactions and timestamps | `read.rs`, through `cache.rs` |
//!
//! `replica/tiered.rs` applies these rules to the broker's replicas, and `broker/remote` reads and writes the topic.

mod segment;

pub(crate) mod cache;
pub(crate) mod catalog;

pub(crate) mod read;
pub(crate) mod retention;
pub(crate) mod tasks;

#[cfg(test)]
mod tests;

use lab_protocol::config::NodeConfig;
use lab_runtime::seam::Time;

pub use self::segment::RemoteSegment;
pub(crate) use self::segment::Tier;
use self::{cache::ObjectCache, catalog::Catalog, tasks::Tasks};
use crate::{
    metadata::{configs::Layers, image::MetadataImage},
    replica::throttle::ReplicationQuota,
};

/// The topic that lists the segments in remote storage.
pub const METADATA_TOPIC: &str = "__remote_log_metadata";

/// A broker's state for tiered storage. It exists only with `remote.log.storage.system.enable`.
#[derive(Clone, Debug)]
pub(crate) struct RemoteLogManager {
    pub settings: Settings,
    pub catalog: Catalog,
    pub cache: ObjectCache,
    pub tasks: Tasks,
    pub fetch_quota: ReplicationQuota,
    /// The time at which the replicas are next checked for segments to copy or delete.
    pub next_scan: Time,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Settings {
    pub task_interval_ms: u64,
    pub fetch_max_wait_ms: u64,
    pub list_offsets_timeout_ms: u64,
    /// Whether an empty follower skips everything that has been copied (KIP-1023).
    pub follows_from_last_tiered: bool,
}

impl RemoteLogManager {
    pub fn new(config: &NodeConfig) -> Self {
        let mut manager = Self {
            settings: Settings::default(),
            catalog: Catalog::default(),
            cache: ObjectCache::default(),
            tasks: Tasks::new(config),
            fetch_quota: ReplicationQuota::with_window(config, "remote.log.manager.fetch"),
            next_scan: Time::ZERO,
        };
        manager.configure(&MetadataImage::default(), config);
        manager
    }

    /// Reads the broker's settings, most of which can change at run time.
    pub fn configure(&mut self, image: &MetadataImage, config: &NodeConfig) {
        let layers = Layers::of(image, config);
        let number = |key: &str| layers.number(key).unwrap_or(1).max(1) as u64;
        self.settings = Settings {
            task_interval_ms: number("remote.log.manager.task.interval.ms"),
            fetch_max_wait_ms: number("remote.fetch.max.wait.ms"),
            list_offsets_timeout_ms: number("remote.list.offsets.request.timeout.ms"),
            follows_from_last_tiered: layers
                .value("follower.fetch.last.tiered.offset.enable")
                .is_some_and(|it| it == "true"),
        };
        self.cache.max_loading = number("remote.log.reader.max.pending.tasks") as usize;
        self.cache.slow_ms = self.settings.fetch_max_wait_ms;
        self.tasks.max_copies = number("remote.log.manager.copier.thread.pool.size") as usize;
        self.tasks.max_deletions = number("remote.log.manager.expiration.thread.pool.size") as usize;
        self.tasks.quota.set_limit(number("remote.log.manager.copy.max.bytes.per.second"));
        self.fetch_quota.set_limit(number("remote.log.manager.fetch.max.bytes.per.second"));
    }

    pub fn deadline(&self) -> Time {
        self.next_scan.min(self.cache.deadline()).min(self.tasks.deadline())
    }
}
