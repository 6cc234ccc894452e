//! Tiered storage (KIP-405, `RemoteLogManager`): leaders copy closed segments to an object store, and all replicas can
//! then delete them locally and read them from there.
//!
//! | Rule | File |
//! |---|---|
//! | The part of a remote segment that belongs to a replica's log | `segment.rs` |
//! | The segments that exist, according to `__remote_log_metadata` | `catalog.rs` |
//! | Whether the store is the cluster's | `identity.rs` |
//! | The steps of a copy and of a deletion | `tasks.rs` |
//! | Total retention, and the segments that are no longer needed | `retention.rs` |
//! | Reading records, aborted transactions and timestamps | `read.rs`, through `cache.rs` |
//!
//! `replica/tiered.rs` applies these rules to the broker's replicas, and `broker/remote` reads and writes the topic.
//!
//! `docs/reference/tiered-storage.md` describes that topic's settings, and the differences from Apache Kafka.

mod segment;

pub(crate) mod cache;
pub(crate) mod catalog;
pub(crate) mod identity;

pub(crate) mod read;
pub(crate) mod retention;
pub(crate) mod tasks;

#[cfg(test)]
mod tests;

use lab_common::{
    hash::child_seed,
    id::{TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    machine::{Ctx, Time},
    trace::{EventKind, TieredChange},
};

pub use self::segment::RemoteSegment;
pub(crate) use self::segment::Tier;
use self::{
    cache::ObjectCache,
    catalog::Catalog,
    identity::StoreIdentity,
    tasks::{Outgoing, Tasks},
};
use crate::{
    metadata::{configs::Layers, image::MetadataImage},
    replica::{PartitionKey, throttle::ReplicationQuota},
};

/// The topic that lists the segments in remote storage.
pub const METADATA_TOPIC: &str = "__remote_log_metadata";
/// The start of the key of the object that identifies the store. No segment's key is at the top level.
pub const MARKER_PREFIX: &str = "kafka-lab-store-";

/// A broker's state for tiered storage. It exists only with `remote.log.storage.system.enable`.
#[derive(Clone, Debug)]
pub(crate) struct RemoteLogManager {
    pub settings: Settings,
    pub catalog: Catalog,
    pub cache: ObjectCache,
    pub tasks: Tasks,
    pub store: StoreIdentity,
    /// The replicas that wait for a check of the store before they delete copied segments, and since when.
    pub to_offload: SortedMap<PartitionKey, Time>,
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

/// A part of tiered storage that fails and recovers independently of the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operation {
    Copy,
    Read,
    Delete,
    /// Starting a follower from a remote segment.
    Rebuild,
    /// Confirming the store before a local segment is deleted.
    Check,
    /// The broker's configuration, and `__remote_log_metadata`.
    Setup,
}

impl Operation {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Copy => "copy",
            Self::Read => "read",
            Self::Delete => "delete",
            Self::Rebuild => "rebuild",
            Self::Check => "check",
            Self::Setup => "setup",
        }
    }

    /// Returns the event that reports a failure of this operation.
    pub(crate) fn failed(self, partition: &TopicPartition, error: &str) -> EventKind {
        TieredChange::Failed { operation: self.name().into(), error: error.into() }.of(partition)
    }
}

impl RemoteLogManager {
    pub(crate) fn new(config: &NodeConfig) -> Self {
        // The IDs of segments and stores must differ between brokers and between their incarnations.
        let incarnation = u128::from_be_bytes(config.incarnation_id.0);
        let seed = child_seed(config.seed ^ (incarnation >> 64) as u64 ^ incarnation as u64, config.node_id.0 as u64);
        let proposal = Uuid::random(&mut fastrand::Rng::with_seed(child_seed(seed, 0)));
        let mut manager = Self {
            settings: Settings::default(),
            catalog: Catalog::default(),
            cache: ObjectCache::default(),
            tasks: Tasks::new(config, seed),
            store: StoreIdentity::new(config.node_id, proposal),
            to_offload: SortedMap::new(),
            fetch_quota: ReplicationQuota::with_window(config, "remote.log.manager.fetch"),
            next_scan: Time::ZERO,
        };
        manager.configure(&MetadataImage::default(), config);
        manager
    }

    /// Reads the broker's settings, most of which can change at run time.
    pub(crate) fn configure(&mut self, image: &MetadataImage, config: &NodeConfig) {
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

    /// Returns the records for `__remote_log_metadata` that are due. Report the outcome of each to [`Self::written`].
    pub(crate) fn take_records(&mut self, ctx: &Ctx) -> Vec<Outgoing> {
        let mut records = self.tasks.take_records(ctx, &self.catalog);
        records.extend(self.store.take_record(ctx));
        records
    }

    pub(crate) fn written(&mut self, now: Time, record: &Outgoing, is_acknowledged: bool) {
        self.tasks.written(now, record.id, is_acknowledged);
        self.store.written(now, record.id, is_acknowledged);
    }

    pub(crate) fn deadline(&self) -> Time {
        self.next_scan.min(self.cache.deadline()).min(self.tasks.deadline()).min(self.store.deadline())
    }
}
