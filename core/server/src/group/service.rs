//! The group coordinator (`GroupCoordinatorService`). It routes each request to its group's partition, where the
//! [`Shard`] handles it. The coordinator runtime handles loading, writes and timers.

use std::sync::Arc;

use lab_common::{id::Uuid, sorted::SortedMap};
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    machine::{Ctx, Time},
    reply::Reply,
};

use super::{Effect, GroupResponse, Shard, multi_group::PendingResponse};
use crate::{
    coordinator::{CoordinatorContext, CoordinatorRuntime},
    metadata::image::MetadataImage,
};

#[derive(Clone, Debug)]
pub struct GroupCoordinator {
    pub(super) config: Arc<NodeConfig>,
    pub(crate) runtime: CoordinatorRuntime<Shard>,
    pub(super) gathers: SortedMap<u64, PendingResponse>,
    pub(super) last_gather: u64,
    next_expiry: Time,
    /// The internal topics of streams groups whose creation failed, each with the time of the next attempt and the error.
    pub(crate) creation_errors: SortedMap<String, (Time, String)>,
}

impl GroupCoordinator {
    pub(crate) fn new(config: Arc<NodeConfig>, now: Time) -> Self {
        let start = u64::from_be_bytes(*config.incarnation_id.0.first_chunk().expect("an id has 16 bytes"));
        let rng = fastrand::Rng::with_seed(config.seed ^ start ^ 0x6709);
        Self {
            runtime: CoordinatorRuntime::new(Arc::clone(&config), rng),
            gathers: SortedMap::new(),
            last_gather: 0,
            creation_errors: SortedMap::new(),
            next_expiry: now.plus_ms(config.offsets_retention_check_interval_ms),
            config,
        }
    }

    /// Returns the index and coordinator state of each `__consumer_offsets` partition that this broker leads, including
    /// those still loading.
    pub fn contexts(&self) -> impl Iterator<Item = (i32, &CoordinatorContext<Shard>)> {
        self.runtime.contexts()
    }

    /// The partition of `__consumer_offsets` that a group belongs to.
    pub(crate) fn partition_for(&self, image: &MetadataImage, group: &str) -> i32 {
        self.runtime.partition_for(image, group)
    }

    /// Deletes all groups' offsets for the deleted topics, given by name and id (`onMetadataUpdate`).
    pub(crate) fn topics_deleted(&mut self, ctx: &mut Ctx, image: &MetadataImage, deleted: &[(String, Uuid)]) {
        for (name, id) in deleted {
            self.runtime.serve_all(ctx, image, |shard, env| shard.topic_deleted(env, name, *id));
        }
        if !deleted.is_empty() {
            self.runtime.serve_all(ctx, image, |shard, env| shard.share_topics_deleted(env, deleted));
        }
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        self.runtime.deadline().into_iter().chain([self.next_expiry]).min()
    }

    pub(crate) fn tick(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        self.runtime.tick(ctx, image);
        if ctx.now.mono >= self.next_expiry {
            self.next_expiry = ctx.now.mono.plus_ms(self.config.offsets_retention_check_interval_ms.max(1));
            self.runtime.serve_all(ctx, image, Shard::expire);
        }
    }

    /// Queues `response` for the client immediately, without waiting for any write to `__consumer_offsets`.
    pub(super) fn respond(&mut self, ctx: &mut Ctx, mut reply: Reply, response: impl Into<GroupResponse>) {
        reply.cause = ctx.out.cause();
        self.runtime.emit(Effect::Answer(reply, response.into()));
    }
}
