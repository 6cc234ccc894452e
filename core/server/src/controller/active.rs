//! State that exists only on the active controller: uncommitted metadata, broker sessions, deferred responses and
//! timers.

use std::collections::VecDeque;

use lab_common::bug;
use lab_protocol::{
    config::NodeConfig,
    wire::{error::ErrorCode, metadata_records::NoOpRecord},
};
use lab_runtime::{
    machine::{Ctx, Part, Time},
    reply::Reply,
};

use super::{
    Controller,
    api::{Command, Decision, State},
    election, features,
    heartbeat::{self, Sessions},
    index::Index,
    write::{Batch, MAX_RECORDS, SessionExpiry},
};
use crate::{metadata::image::MetadataImage, raft::NotLeader};

#[derive(Clone, Debug)]
pub(super) struct Active {
    pub(super) epoch: i32,
    /// The cluster metadata with every record that this controller has appended, including records that are not yet
    /// committed. Request handlers decide from this image.
    pub(super) image: MetadataImage,
    /// Lookup tables derived from `image`, such as the partitions of each broker.
    pub(super) index: Index,
    pub(super) sessions: Sessions,
    /// The responses that wait for their metadata records to be committed, in offset order.
    waiting: VecDeque<DeferredResponse>,
    timers: Timers,
}

/// A response that is held back until the metadata log is committed up to and including `offset`. `response` is the
/// encoded response, and `to` is the handle on which to send it.
#[derive(Clone, Debug)]
struct DeferredResponse {
    offset: i64,
    to: Reply,
    response: Vec<Part>,
    /// An encoded NOT_CONTROLLER response. It replaces the real response if this controller loses leadership before the
    /// request's metadata records are committed.
    not_controller: Vec<Part>,
}

/// The next run time of each of the active controller's periodic tasks: appending a no-op record, fencing brokers whose
/// sessions expired, moving leadership to preferred replicas, and unclean leader election (Kafka:
/// `PeriodicTaskControlManager`).
#[derive(Clone, Debug)]
struct Timers {
    no_op: Time,
    fence: Time,
    balance: Time,
    unclean: Time,
}

/// Returns the time at which to append the next `NoOpRecord` to the metadata log (KIP-835). Returns `Time::MAX` if
/// `metadata.max.idle.interval.ms` is 0, which disables these records.
fn next_no_op(now: Time, config: &NodeConfig) -> Time {
    match config.metadata_max_idle_interval_ms {
        0 => Time::MAX,
        interval_ms => now.plus_ms(interval_ms),
    }
}

/// The interval between attempts at unclean leader election (Kafka: `unclean.leader.election.interval.ms`).
const UNCLEAN_INTERVAL_MS: u64 = 300_000;

impl Timers {
    fn new(now: Time, config: &NodeConfig) -> Self {
        Self {
            no_op: next_no_op(now, config),
            fence: now.plus_ms(fence_interval_ms(config)),
            balance: if config.auto_leader_rebalance_enable {
                now.plus_ms(config.leader_imbalance_check_interval_seconds.max(1).saturating_mul(1000))
            } else {
                Time::MAX
            },
            unclean: now.plus_ms(UNCLEAN_INTERVAL_MS),
        }
    }
}

fn fence_interval_ms(config: &NodeConfig) -> u64 {
    (config.broker_session_timeout_ms / 8).max(1)
}

impl Active {
    pub(super) fn deadline(&self) -> Time {
        let Timers { no_op, fence, balance, unclean } = self.timers;
        no_op.min(fence).min(balance).min(unclean)
    }

    /// Returns the first time after `at` at which the controller's periodic check for expired broker sessions will run.
    pub(super) fn first_session_check_after(&self, at: Time, config: &NodeConfig) -> Time {
        let next = self.timers.fence.0;
        let interval_us = fence_interval_ms(config).saturating_mul(1000);
        let skipped = at.0.checked_sub(next).map_or(0, |late| late / interval_us + 1);
        Time(next.saturating_add(skipped.saturating_mul(interval_us)))
    }
}

impl Controller {
    /// Makes this controller the active one for the quorum epoch `epoch`, and appends the bootstrap records if the
    /// cluster is new. The caller must have replayed all records of earlier epochs.
    pub(super) fn become_active(&mut self, ctx: &mut Ctx<'_>, epoch: i32) {
        let now = ctx.now.mono;
        self.active = Some(Active {
            epoch,
            image: self.committed.clone(),
            index: Index::of(&self.committed),
            sessions: Sessions::begin(&self.committed, now),
            waiting: VecDeque::new(),
            timers: Timers::new(now, &self.config),
        });
        let bootstrap = features::bootstrap(&self.committed, &self.bootstrap, &self.config);
        // An error means leadership was already lost, and a Raft event will report it.
        let _ = self.write(ctx, bootstrap);
    }

    pub(super) fn resign(&mut self, ctx: &mut Ctx<'_>) {
        let Some(active) = self.active.take() else { return };
        for waiting in active.waiting {
            self.conns.respond_now(ctx, &waiting.to, waiting.not_controller);
        }
    }

    /// Handles a request that only the active controller can serve, and appends the resulting metadata records.
    /// Responds through `to` once those records and all earlier ones are committed. A controller that is not active
    /// responds with NOT_CONTROLLER.
    pub(super) fn command<R: Command>(&mut self, ctx: &mut Ctx<'_>, to: Reply, request: &R) {
        let access = self.access(&to);
        let allowed = match request.needs() {
            Some(resource) => access.check(resource),
            None if access.is_ready() => Ok(()),
            None => Err(ErrorCode::UnknownServerError),
        };
        if let Err(error) = allowed {
            return self.conns.respond_now(ctx, &to, to.frame::<R>(&request.reject(error)));
        }
        let rejected = |error| to.frame_not_controller::<R>(&request.reject(error));
        // In Kafka, a request with such a timeout has already expired when it is enqueued (`KafkaEventQueue`).
        if self.active.is_some() && request.timeout_ms(access.quietly()) <= 0 {
            return self.conns.respond_now(ctx, &to, to.frame::<R>(&request.reject(ErrorCode::RequestTimedOut)));
        }
        self.conns.throttling_mut().enabled = self.mutations.begin(&to, &self.committed, &self.config);
        let decide = |state: &mut State<'_>| request.decide(to.version, state);
        let Some(Decision { batch, response }) = self.decide(ctx, Some(&to), decide) else {
            self.conns.respond_now(ctx, &to, rejected(ErrorCode::NotController));
            return;
        };
        for event in self.loggers.take_events() {
            ctx.out.note(|| event);
        }
        if R::OF_USERS && batch.len() > MAX_RECORDS {
            self.conns.respond_now(ctx, &to, to.frame::<R>(&request.reject(ErrorCode::PolicyViolation)));
            return;
        }
        if batch.upgrades_kraft_version {
            self.raft.upgrade_kraft_version(ctx);
        }
        if self.write(ctx, batch).is_err() {
            self.conns.respond_now(ctx, &to, rejected(ErrorCode::NotController));
            return;
        }
        let frame = to.frame::<R>(&response);
        let active = self.active.as_mut().expect("only the active controller makes decisions");
        let offset = active.image.offset();
        let is_committed = offset <= self.committed.offset();
        bug!(AnswerBeforeCommit => is_committed = true);
        if is_committed {
            self.conns.respond_now(ctx, &to, frame);
            return;
        }
        let not_controller = rejected(ErrorCode::NotController);
        active.waiting.push_back(DeferredResponse { offset, to, response: frame, not_controller });
    }

    /// Calls the closure `decide` with the active controller's state, and returns the closure's result. Returns `None`
    /// without calling the closure if this controller is not active or is shutting down.
    ///
    /// `asker` is the request being handled, whose sender the closure authorizes. It is
    /// `None` for the controller's own periodic tasks.
    fn decide<T>(
        &mut self,
        ctx: &Ctx<'_>,
        asker: Option<&Reply>,
        decide: impl FnOnce(&mut State<'_>) -> T,
    ) -> Option<T> {
        let active = self.active.as_mut().filter(|_| self.raft.is_leader() && !self.shutting_down)?;
        Some(decide(&mut State {
            config: &self.config,
            image: &active.image,
            index: &active.index,
            raft: &self.raft,
            sessions: &mut active.sessions,
            rng: &mut self.rng,
            now: ctx.now.mono,
            next_offset: self.raft.log_end_offset(),
            cause: ctx.out.cause(),
            asker: asker.map(|to| self.authorizer.access(&self.committed, to)),
            is_forwarded: asker.is_some_and(|to| to.envelope.is_some()),
            loggers: &mut self.loggers,
            mutations: &mut self.mutations,
        }))
    }

    /// Appends the records in `decided` to the metadata log, and applies them to the controller's uncommitted state.
    /// Fails if this node is no longer the quorum leader.
    ///
    /// If there are more than `MAX_RECORDS` records, they are split into several batches, and the write is not atomic.
    /// If a crash loses the later batches, the next active controller recomputes the lost changes (Kafka:
    /// `QuorumController.appendRecords`).
    pub(super) fn write(&mut self, ctx: &mut Ctx<'_>, decided: Batch) -> Result<(), NotLeader> {
        for batch in decided.split(MAX_RECORDS) {
            let Some(active) = self.active.as_mut() else { break };
            let base_offset = self.raft.log_end_offset();
            let values = batch.records().iter().map(|record| record.encode()).collect();
            // If the append fails, leadership is lost and this image is discarded.
            let Active { image, index, epoch, .. } = active;
            batch.apply(image, index, base_offset, self.config.broker_session_timeout_ms, ctx.out);
            let last_offset = self.raft.append(ctx, *epoch, values)?;
            self.unclean_elections += batch.unclean_elections() as u64;
            assert_eq!(last_offset, image.offset(), "the log end offset does not match the active controller's image");
        }
        Ok(())
    }

    /// Sends the deferred responses whose records are now committed.
    pub(super) fn send_committed_responses(&mut self, ctx: &mut Ctx<'_>) {
        let committed = self.committed.offset();
        while let Some(active) = &mut self.active
            && active.waiting.front().is_some_and(|w| w.offset <= committed)
        {
            let waiting = active.waiting.pop_front().expect("the queue is not empty");
            self.conns.respond_now(ctx, &waiting.to, waiting.response);
        }
    }

    pub(super) fn run_timers(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now.mono;
        let Some(active) = &mut self.active else { return };
        let due = |timer: &mut Time, again_ms: u64| {
            let due = *timer <= now;
            if due {
                *timer = now.plus_ms(again_ms);
            }
            due
        };
        let fence = due(&mut active.timers.fence, fence_interval_ms(&self.config));
        let balance = due(
            &mut active.timers.balance,
            self.config.leader_imbalance_check_interval_seconds.max(1).saturating_mul(1000),
        );
        let unclean = due(&mut active.timers.unclean, UNCLEAN_INTERVAL_MS);
        let no_op = active.timers.no_op <= now;
        if no_op {
            active.timers.no_op = next_no_op(now, &self.config);
        }
        if fence {
            self.fence_stale(ctx);
        }
        if balance {
            self.run(ctx, election::balance_leaders);
        }
        if unclean {
            self.run(ctx, election::elect_unclean);
        }
        // A no-op record advances the high watermark and shows followers that the leader is alive (KIP-835).
        if no_op {
            self.run(ctx, |_, batch| batch.push(NoOpRecord {}));
        }
    }

    /// Fences every broker whose session has expired. Brokers are fenced one at a time, so that the leader elections
    /// for each broker take the earlier fencings into account (Kafka:
    /// `ReplicationControlManager.maybeFenceOneStaleBroker`).
    fn fence_stale(&mut self, ctx: &mut Ctx<'_>) {
        let session_ms = self.config.broker_session_timeout_ms;
        let timer = ctx.out.cause();
        loop {
            let mut fenced = None;
            self.run(ctx, |state, batch| {
                fenced = state.sessions.find_stale(state.image, state.now, session_ms);
                if let Some((id, silent_ms)) = fenced {
                    let cause = state.sessions.get(id).and_then(|s| s.cause);
                    batch.silence = Some(SessionExpiry { silent_ms, cause });
                    let broker = state.image.broker(id).expect("stale brokers are registered");
                    heartbeat::fence(broker, state, batch, &format!("sent no heartbeat for {silent_ms} ms"));
                }
            });
            if fenced.is_none() || !self.raft.is_leader() {
                break;
            }
        }
        ctx.out.because(timer);
    }

    /// Runs one of the controller's own tasks, such as leader balancing, and appends the metadata records that `task`
    /// adds to the batch. Does nothing unless this controller is active.
    fn run(&mut self, ctx: &mut Ctx<'_>, task: impl FnOnce(&State<'_>, &mut Batch)) {
        let decided = self.decide(ctx, None, |state| {
            let mut batch = Batch::default();
            task(state, &mut batch);
            batch
        });
        if let Some(batch) = decided {
            // An error means leadership was lost, and a Raft event will report it.
            let _ = self.write(ctx, batch);
        }
    }
}
