//! All partitions of a coordinator's topic that this broker leads (`CoordinatorRuntime`). Its broker says what happens to them, its
//! service (`GroupCoordinator`) what is asked of them. How one is loaded, and waits until its records are safe: [`CoordinatorContext`].

use std::{collections::BTreeMap, sync::Arc};

use super::{Append, CoordinatorContext, CoordinatorShard, Effect, Env, placement, timers::Timers};
use crate::metadata::image::MetadataImage;
use lab_protocol::{
    config::NodeConfig,
    wire::{batch::Batch, error::ErrorCode},
};
use lab_runtime::seam::{Ctx, Time};

#[derive(Clone, Debug)]
pub struct CoordinatorRuntime<S: CoordinatorShard> {
    config: Arc<NodeConfig>,
    rng: fastrand::Rng,
    contexts: BTreeMap<i32, CoordinatorContext<S>>,
    timers: Timers<S::Timer>,
    effects: Vec<Effect<S>>,
}

impl<S: CoordinatorShard> CoordinatorRuntime<S> {
    pub fn new(config: Arc<NodeConfig>, rng: fastrand::Rng) -> Self {
        Self { config, rng, contexts: BTreeMap::new(), timers: Timers::default(), effects: Vec::new() }
    }

    // --- What is asked of it ---

    /// The partition that something belongs to by its name: a group, a transactional id.
    pub fn partition_for(&self, image: &MetadataImage, key: &str) -> i32 {
        // While there is no topic nobody leads partition 0 either.
        placement::partition_for(key, image.topic(S::TOPIC).map_or(0, |topic| topic.partitions.len() as i32))
    }

    /// What is coordinated in a partition, to be read. Refused: another broker leads it, or its log is still being replayed.
    pub fn active(&self, partition: i32) -> Result<&S, ErrorCode> {
        match self.contexts.get(&partition) {
            None => Err(ErrorCode::NotCoordinator),
            Some(context) if !context.is_active() => Err(ErrorCode::CoordinatorLoadInProgress),
            Some(context) => Ok(&context.shard),
        }
    }

    /// Lets a shard take a step (`scheduleWriteOperation`), refused as by [`Self::active`].
    pub fn serve(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        partition: i32,
        step: impl FnOnce(&mut S, &mut Env<S>),
    ) -> Result<(), ErrorCode> {
        self.active(partition)?;
        self.at(ctx, image, partition, |context, env| step(&mut context.shard, env));
        Ok(())
    }

    /// Lets every shard that is loaded take the same step (`scheduleWriteAllOperation`).
    pub fn serve_all(&mut self, ctx: &mut Ctx, image: &MetadataImage, mut step: impl FnMut(&mut S, &mut Env<S>)) {
        for partition in self.partitions(CoordinatorContext::is_active) {
            self.at(ctx, image, partition, |context, env| step(&mut context.shard, env));
        }
    }

    /// Wants something of the broker that no shard is needed for.
    pub fn tell(&mut self, effect: S::Effect) {
        self.effects.push(Effect::Own(effect));
    }

    /// When a timer is due, if it is set.
    pub fn timer(&self, partition: i32, timer: &S::Timer) -> Option<Time> {
        self.timers.when(partition, timer)
    }

    /// The partitions of this broker, also those that are being loaded.
    pub fn contexts(&self) -> impl Iterator<Item = (i32, &CoordinatorContext<S>)> {
        self.contexts.iter().map(|(&partition, context)| (partition, context))
    }

    // --- What its broker says ---

    /// This broker leads the partition from now on: its log is to be replayed from `start_offset`.
    pub fn elected(&mut self, now: Time, partition: i32, leader_epoch: i32, start_offset: i64) {
        let context = self.contexts.entry(partition);
        // If it led before, in an older epoch, nothing was lost.
        context.or_insert_with(|| CoordinatorContext::new(leader_epoch, start_offset, now)).leader_epoch = leader_epoch;
    }

    /// Another broker leads it, or nobody.
    pub fn resigned(&mut self, ctx: &mut Ctx, image: &MetadataImage, partition: i32) {
        let Some(context) = self.contexts.remove(&partition) else { return };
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

    /// Partitions whose logs are being replayed, and from where they go on.
    pub fn loading(&self) -> Vec<(i32, i64)> {
        self.contexts().filter_map(|(partition, context)| Some((partition, context.loading()?.next_offset))).collect()
    }

    /// The next batches of a log; `end`: there are no more.
    pub fn replay(&mut self, ctx: &mut Ctx, image: &MetadataImage, partition: i32, batches: &[Batch], end: bool) {
        self.at(ctx, image, partition, |context, env| context.replay(env, batches, end));
    }

    /// An [`Effect::Append`] was done: where the log ends with its records, or why it did not take them. `None`: there are none.
    pub fn appended(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        append: Append<S>,
        end: Result<Option<i64>, ErrorCode>,
    ) {
        self.at(ctx, image, append.partition, |context, env| context.appended(env, append, end));
    }

    /// Partitions that wait for their high watermark.
    pub fn waiting(&self) -> Vec<i32> {
        self.partitions(CoordinatorContext::is_waiting)
    }

    pub fn reached(&mut self, ctx: &mut Ctx, image: &MetadataImage, partition: i32, high_watermark: i64) {
        self.at(ctx, image, partition, |context, env| context.reached(env, high_watermark));
    }

    /// What is to be done now, in order.
    pub fn take_effects(&mut self) -> Vec<Effect<S>> {
        std::mem::take(&mut self.effects)
    }

    pub fn deadline(&self) -> Option<Time> {
        let writes = self.contexts.values().filter_map(CoordinatorContext::deadline);
        // A log that is being replayed goes on at once.
        let loading = self.contexts.values().filter_map(|context| Some(context.loading()?.since));
        writes.chain(loading).chain(self.timers.deadline()).min()
    }

    /// Timers that are due, and writes that took too long.
    pub fn tick(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        let now = ctx.now.mono;
        let cause = ctx.out.cause();
        while let Some(((partition, timer), set_by)) = self.timers.pop(now) {
            ctx.out.because(set_by);
            self.at(ctx, image, partition, |context, env| context.shard.timer_due(env, timer));
        }
        for partition in self.partitions(|context| context.deadline().is_some_and(|at| at <= now)) {
            self.at(ctx, image, partition, CoordinatorContext::expire_writes);
        }
        ctx.out.because(cause);
    }

    // --- Plumbing ---

    fn partitions(&self, which: impl Fn(&CoordinatorContext<S>) -> bool) -> Vec<i32> {
        self.contexts().filter(|(_, context)| which(context)).map(|(partition, _)| partition).collect()
    }

    /// Does it to a partition that is served or being loaded, and nothing to others.
    fn at(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        partition: i32,
        step: impl FnOnce(&mut CoordinatorContext<S>, &mut Env<S>),
    ) {
        let Self { config, rng, contexts, timers, effects } = self;
        if let Some(context) = contexts.get_mut(&partition) {
            step(context, &mut Env { ctx, image, config, rng, partition, timers, effects });
        }
    }
}
