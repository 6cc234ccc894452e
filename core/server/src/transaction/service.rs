//! The entry point for producer requests (`TransactionCoordinator`). It routes each request to the [`Shard`] of its
//! transactional ID, and the coordinator runtime handles loading and writes.

use std::{collections::BTreeSet, sync::Arc};

use lab_common::{checked_assert, id::TopicPartition};
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    machine::{Ctx, Now, Time},
    view::{TimerView, TransactionView},
};

use super::{
    Effect, Env, Markers, ProducerIds, Requester, Shard, Transaction, TransactionState, add_partitions::Add, end::End,
    init_producer_id::Init,
};
use crate::{
    coordinator::{CoordinatorContext, CoordinatorRuntime},
    metadata::image::MetadataImage,
};

#[derive(Clone, Debug)]
pub struct TransactionCoordinator {
    config: Arc<NodeConfig>,
    pub(crate) runtime: CoordinatorRuntime<Shard>,
    next_abort: Time,
    next_expiry: Time,
}

impl TransactionCoordinator {
    pub(crate) fn new(config: Arc<NodeConfig>, now: Time) -> Self {
        Self {
            runtime: CoordinatorRuntime::new(Arc::clone(&config), fastrand::Rng::with_seed(config.seed ^ 0x7278)),
            next_abort: now.plus_ms(config.transaction_abort_timed_out_transaction_cleanup_interval_ms),
            next_expiry: now.plus_ms(config.transaction_remove_expired_transaction_cleanup_interval_ms),
            config,
        }
    }

    /// Returns the index and coordinator state of each `__transaction_state` partition that this broker leads,
    /// including those still loading.
    pub fn contexts(&self) -> impl Iterator<Item = (i32, &CoordinatorContext<Shard>)> {
        self.runtime.contexts()
    }

    pub(crate) fn init(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        asker: Requester,
        init: Init,
        ids: ProducerIds,
    ) {
        let id = init.transactional_id.clone();
        self.serve(ctx, image, &id, asker, |shard, env, asker| shard.init(env, asker, init, ids));
    }

    pub(crate) fn add_partitions(&mut self, ctx: &mut Ctx, image: &MetadataImage, asker: Requester, add: Add) {
        let id = add.transactional_id.clone();
        self.serve(ctx, image, &id, asker, |shard, env, asker| shard.add_partitions(env, asker, add));
    }

    pub(crate) fn end(&mut self, ctx: &mut Ctx, image: &MetadataImage, asker: Requester, end: End, ids: ProducerIds) {
        let id = end.transactional_id.clone();
        self.serve(ctx, image, &id, asker, |shard, env, asker| shard.end(env, asker, end, ids));
    }

    /// Records that the partitions in `known` no longer need the transaction's commit or abort marker. Completes the
    /// transaction once no partition needs one.
    pub(crate) fn handle_markers_written(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        of: &Markers,
        known: &BTreeSet<TopicPartition>,
    ) {
        let partition = self.runtime.partition_for(image, &of.transactional_id);
        let marked = |shard: &mut Shard, env: &mut Env| {
            shard.handle_markers_written(env, &of.transactional_id, of.producer, known)
        };
        // If this broker is no longer the coordinator, its successor completes the transaction.
        let _ = self.runtime.serve(ctx, image, partition, marked);
    }

    /// Returns the coordinator epoch for `transactional_id`, which is the leader epoch of its `__transaction_state`
    /// partition. Returns `None` unless this broker is the active coordinator for that ID. Transaction markers carry
    /// the epoch so that partition leaders can reject a stale coordinator.
    pub(crate) fn epoch(&self, image: &MetadataImage, transactional_id: &str) -> Option<i32> {
        let partition = self.runtime.partition_for(image, transactional_id);
        self.runtime.context(partition).filter(|context| context.is_active()).map(|context| context.leader_epoch)
    }

    /// Returns the start of the transaction in `view`, if it is ongoing, and the periodic check that will abort it
    /// (`TransactionStateManager.timedOutTransactions`).
    pub(crate) fn abort_timer(&self, view: &TransactionView, now: Now) -> Option<TimerView> {
        let shard = self.runtime.active(view.stored_in.as_ref()?.partition).ok()?;
        let entry = shard.entries.get(&view.transactional_id)?;
        let Transaction { state, start_ms, timeout_ms, .. } = entry.transaction;
        if state != TransactionState::Ongoing || entry.pending.is_some_and(|next| next != state) {
            return None;
        }

        let mono_ms = |wall_ms: i64| now.mono.as_ms().saturating_add_signed(wall_ms.saturating_sub(now.wall_ms));
        let timer = TimerView::from_ms(mono_ms(start_ms), mono_ms(start_ms.saturating_add(i64::from(timeout_ms) + 1)));
        Some(timer.checked_at(self.next_abort, self.config.transaction_abort_timed_out_transaction_cleanup_interval_ms))
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        // A broker that coordinates no partitions needs no periodic checks.
        let checks = self.contexts().next().map(|_| self.next_abort.min(self.next_expiry));
        self.runtime.deadline().into_iter().chain(checks).min()
    }

    pub(crate) fn tick(&mut self, ctx: &mut Ctx, image: &MetadataImage, ids: ProducerIds) {
        self.runtime.tick(ctx, image);
        let now = ctx.now.mono;
        if now >= self.next_abort {
            let interval_ms = self.config.transaction_abort_timed_out_transaction_cleanup_interval_ms;
            self.next_abort = now.plus_ms(interval_ms.max(1));
            self.runtime.serve_all(ctx, image, |shard, env| shard.abort_timed_out(env, &mut *ids));
        }
        if now >= self.next_expiry {
            let interval_ms = self.config.transaction_remove_expired_transaction_cleanup_interval_ms;
            self.next_expiry = now.plus_ms(interval_ms.max(1));
            self.runtime.serve_all(ctx, image, Shard::expire);
        }
    }

    fn serve(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        transactional_id: &str,
        asker: Requester,
        step: impl FnOnce(&mut Shard, &mut Env, Requester),
    ) {
        let partition = self.runtime.partition_for(image, transactional_id);
        match self.runtime.active(partition) {
            Err(error) => self.runtime.emit(Effect::Answer(asker, Err(error))),
            Ok(_) => {
                let served = self.runtime.serve(ctx, image, partition, |shard, env| step(shard, env, asker));
                checked_assert!(served.is_ok(), "the partition was just checked to be active");
            }
        }
    }
}
