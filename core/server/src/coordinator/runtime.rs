//! The partitions of a coordinator's topic that this broker leads (`CoordinatorRuntime`). The broker reports leadership
//! and log events, and the service (such as `GroupCoordinator`) submits operations. Each partition's loading and
//! pending writes are in `context.rs`.

use std::sync::Arc;

use lab_common::sorted::SortedMap;
use lab_protocol::{
    config::NodeConfig,
    wire::{batch::Batch, error::ErrorCode},
};
use lab_runtime::{
    machine::{Ctx, Time},
    view::TimerView,
};

use super::{Append, CoordinatorContext, CoordinatorShard, Effect, Env, placement, timers::Timers};
use crate::metadata::image::MetadataImage;

#[derive(Clone, Debug)]
pub(crate) struct CoordinatorRuntime<S: CoordinatorShard> {
    config: Arc<NodeConfig>,
    rng: fastrand::Rng,
    contexts: SortedMap<i32, CoordinatorContext<S>>,
    /// The partitions that are loading or waiting for their high watermark, in ascending order. The broker polls the
    /// coordinator several times for each request of any kind, so a poll must not visit the idle partitions.
    busy: Vec<i32>,
    timers: Timers<S::Timer>,
    effects: Vec<Effect<S>>,
}

impl<S: CoordinatorShard> CoordinatorRuntime<S> {
    pub(crate) fn new(config: Arc<NodeConfig>, rng: fastrand::Rng) -> Self {
        Self {
            config,
            rng,
            contexts: SortedMap::new(),
            busy: Vec::new(),
            timers: Timers::default(),
            effects: Vec::new(),
        }
    }

    // --- Operations from the service ---

    /// Returns the partition of the coordinator's internal topic that stores `key`, such as a group ID or a
    /// transactional ID.
    pub(crate) fn partition_for(&self, image: &MetadataImage, key: &str) -> i32 {
        // If the topic does not exist, this yields partition 0, which no broker leads.
        placement::partition_for(key, image.topic(S::TOPIC).map_or(0, |topic| topic.partitions.len() as i32))
    }

    /// Returns the coordinator's state for `partition`, for reading. Fails with NOT_COORDINATOR if this broker does not
    /// lead the partition, or with COORDINATOR_LOAD_IN_PROGRESS while it is loading.
    pub(crate) fn active(&self, partition: i32) -> Result<&S, ErrorCode> {
        match self.contexts.get(&partition) {
            None => Err(ErrorCode::NotCoordinator),
            Some(context) if !context.is_active() => Err(ErrorCode::CoordinatorLoadInProgress),
            Some(context) => Ok(&context.shard),
        }
    }

    /// Runs the operation `step` on the coordinator's state for `partition` (`scheduleWriteOperation`). Fails without
    /// running it if this broker does not lead the partition or is still loading it.
    pub(crate) fn serve(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        partition: i32,
        step: impl FnOnce(&mut S, &mut Env<S>),
    ) -> Result<(), ErrorCode> {
        self.active(partition)?;
        self.with_context(ctx, image, partition, |context, env| step(&mut context.shard, env));
        Ok(())
    }

    /// Runs the operation `step` on the coordinator's state for each partition that this broker leads and has loaded
    /// (`scheduleWriteAllOperation`).
    pub(crate) fn serve_all(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        mut step: impl FnMut(&mut S, &mut Env<S>),
    ) {
        let active = self.contexts().filter(|(_, context)| context.is_active());
        let partitions: Vec<i32> = active.map(|(partition, _)| partition).collect();
        for partition in partitions {
            self.with_context(ctx, image, partition, |context, env| step(&mut context.shard, env));
        }
    }

    /// Asks the broker to perform `effect`, such as sending a response. This does not wait for pending writes, and
    /// works even if no partition of the coordinator's topic is loaded.
    pub(crate) fn emit(&mut self, effect: S::Effect) {
        self.effects.push(Effect::Own(effect));
    }

    pub(crate) fn timer_view(&self, partition: i32, timer: &S::Timer) -> Option<TimerView> {
        self.timers.view(partition, timer)
    }

    /// Returns the index and coordinator state of each partition of the coordinator's internal topic that this broker
    /// leads, including partitions that are still loading.
    pub(crate) fn contexts(&self) -> impl Iterator<Item = (i32, &CoordinatorContext<S>)> {
        self.contexts.iter().map(|(&partition, context)| (partition, context))
    }

    pub(crate) fn context(&self, partition: i32) -> Option<&CoordinatorContext<S>> {
        self.contexts.get(&partition)
    }

    // --- Events from the broker ---

    /// Handles this broker becoming the leader of `partition` of the coordinator's internal topic. Starts loading the
    /// coordinator's state from the log at `start_offset`. If this broker already leads the partition, only updates the
    /// leader epoch.
    pub(crate) fn elected(&mut self, now: Time, partition: i32, leader_epoch: i32, start_offset: i64) {
        let context = self.contexts.entry(partition);
        // If this broker was already the leader in an older epoch, its state is still valid.
        context.or_insert_with(|| CoordinatorContext::new(leader_epoch, start_offset, now)).leader_epoch = leader_epoch;
        self.update_busy(partition);
    }

    /// Drops the coordinator's state and timers for `partition`, which this broker no longer leads. The partition's
    /// pending requests fail with NOT_COORDINATOR.
    pub(crate) fn resigned(&mut self, ctx: &mut Ctx, image: &MetadataImage, partition: i32) {
        let Some(context) = self.contexts.remove(&partition) else { return };
        self.update_busy(partition);
        let mut unwritten = Vec::new();
        for effect in std::mem::take(&mut self.effects) {
            match effect {
                Effect::Append(append) if append.partition == partition => unwritten.push(append),
                effect => self.effects.push(effect),
            }
        }
        let Self { config, rng, timers, effects, .. } = self;
        context.unload(&mut Env { ctx, image, config, rng, partition, timers, effects }, unwritten);
        self.timers.cancel_all(partition, |_| true);
    }

    /// Returns (partition, next offset to replay) for each partition whose log the coordinator is still loading.
    pub(crate) fn loading(&self) -> Vec<(i32, i64)> {
        self.busy_contexts()
            .filter_map(|(partition, context)| Some((partition, context.loading()?.next_offset)))
            .collect()
    }

    /// Stops waking the broker for a loading `partition` until its next [`Self::replay`], because its next batches are
    /// not in the page cache yet.
    pub(crate) fn wait_for_disk(&mut self, partition: i32) {
        if let Some(context) = self.contexts.get_mut(&partition) {
            context.waits_for_disk = true;
        }
    }

    /// Rebuilds the coordinator's state for a partition that is being loaded, by applying the next `batches` from the
    /// partition's log. `end` is true for the final batches, which complete the load.
    pub(crate) fn replay(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        partition: i32,
        batches: &[Batch],
        end: bool,
    ) {
        self.with_context(ctx, image, partition, |context, env| context.replay(env, batches, end));
    }

    /// Tells the coordinator that the broker has performed an [`Effect::Append`]. On success, `end` holds the new log
    /// end offset, or `None` if there were no records.
    pub(crate) fn appended(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        append: Append<S>,
        end: Result<Option<i64>, ErrorCode>,
    ) {
        self.with_context(ctx, image, append.partition, |context, env| context.appended(env, append, end));
    }

    /// Returns the partitions of the coordinator's internal topic that have uncommitted writes. The broker must report
    /// each one's high watermark with `update_high_watermark`, so that the writes can complete.
    pub(crate) fn waiting(&self) -> Vec<i32> {
        self.busy_partitions(CoordinatorContext::is_waiting)
    }

    pub(crate) fn update_high_watermark(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        partition: i32,
        high_watermark: i64,
    ) {
        self.with_context(ctx, image, partition, |context, env| context.update_high_watermark(env, high_watermark));
    }

    /// Removes and returns the queued actions that the broker must perform for the coordinator, such as log appends and
    /// responses, in order.
    pub(crate) fn take_effects(&mut self) -> Vec<Effect<S>> {
        std::mem::take(&mut self.effects)
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        let writes = self.busy_contexts().filter_map(|(_, context)| context.deadline());
        // A partition that is loading must be resumed immediately.
        let resumable = self.busy_contexts().filter(|(_, context)| !context.waits_for_disk);
        let loading = resumable.filter_map(|(_, context)| Some(context.loading()?.since));
        writes.chain(loading).chain(self.timers.deadline()).min()
    }

    /// Fires the coordinator's timers that are due, and fails the pending writes that were not replicated before their
    /// deadline.
    pub(crate) fn tick(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let now = ctx.now.mono;
        let cause = ctx.out.cause();
        while let Some(((partition, timer), set_by)) = self.timers.pop(now) {
            ctx.out.because(set_by);
            self.with_context(ctx, image, partition, |context, env| context.shard.timer_due(env, timer));
        }
        for partition in self.busy_partitions(|context| context.deadline().is_some_and(|at| at <= now)) {
            self.with_context(ctx, image, partition, CoordinatorContext::expire_writes);
        }
        ctx.out.because(cause);
    }

    // --- Helpers ---

    fn busy_contexts(&self) -> impl Iterator<Item = (i32, &CoordinatorContext<S>)> {
        self.busy.iter().map(|partition| (*partition, &self.contexts[partition]))
    }

    fn busy_partitions(&self, which: impl Fn(&CoordinatorContext<S>) -> bool) -> Vec<i32> {
        self.busy_contexts().filter(|(_, context)| which(context)).map(|(partition, _)| partition).collect()
    }

    /// Adds `partition` to `busy`, or removes it. Every change to a context must be followed by this call.
    fn update_busy(&mut self, partition: i32) {
        let is_busy = self.contexts.get(&partition).is_some_and(|context| !context.is_active() || context.is_waiting());
        match (self.busy.binary_search(&partition), is_busy) {
            (Err(index), true) => self.busy.insert(index, partition),
            (Ok(index), false) => {
                self.busy.remove(index);
            }
            (Ok(_), true) | (Err(_), false) => {}
        }
    }

    /// Calls `step` with the coordinator's state for `partition`, even if that state is still loading. Does nothing if
    /// this broker does not lead the partition.
    fn with_context(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        partition: i32,
        step: impl FnOnce(&mut CoordinatorContext<S>, &mut Env<S>),
    ) {
        let Self { config, rng, contexts, timers, effects, .. } = self;
        if let Some(context) = contexts.get_mut(&partition) {
            step(context, &mut Env { ctx, image, config, rng, partition, timers, effects });
        }
        self.update_busy(partition);
    }
}
