//! The environment of a coordinator operation, and the effects that it can emit.

use lab_common::id::EventId;
use lab_protocol::{
    config::NodeConfig,
    wire::batch::{BatchBuilder, EndMarker, NO_SEQUENCE},
};
use lab_runtime::{
    machine::{Ctx, Time},
    view::TimerView,
};

use super::{CoordinatorRecord, CoordinatorShard, timers::Timers};
use crate::metadata::image::MetadataImage;

/// The context of a coordinator operation on one partition. It gives access to the clock, metadata and config, and lets
/// the operation append records, set timers and send responses.
pub struct Env<'a, 'c, S: CoordinatorShard> {
    pub ctx: &'a mut Ctx<'c>,
    /// This broker's current view of the cluster metadata.
    pub image: &'a MetadataImage,
    pub config: &'a NodeConfig,
    pub rng: &'a mut fastrand::Rng,
    /// The index of the partition of the coordinator's internal topic on which this operation runs.
    pub partition: i32,
    pub(super) timers: &'a mut Timers<S::Timer>,
    pub(super) effects: &'a mut Vec<Effect<S>>,
}

/// An action that a coordinator asks the broker to perform, because coordinators do no I/O themselves. The broker
/// performs them in order.
#[derive(Clone, Debug)]
pub enum Effect<S: CoordinatorShard> {
    Append(Append<S>),
    /// An action specific to the coordinator type `S`, such as sending a response to a client or sending transaction
    /// markers to partition leaders.
    Own(S::Effect),
}

/// The role of a coordinator's write in a producer's transaction: it is part of the transaction, or it ends the
/// transaction. `Nothing` is an ordinary write outside any transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteKind {
    Nothing,
    /// A write that is part of a producer's transaction, and takes effect when the transaction commits. `guard`, if
    /// set, is proof that the transaction coordinator has confirmed that this partition is part of the transaction.
    Transaction {
        producer_id: i64,
        producer_epoch: i16,
        guard: Option<u64>,
    },
    /// A write of the commit or abort marker that ends a producer's transaction. It has no coordinator records.
    End {
        marker: EndMarker,
        transaction_version: i8,
    },
}

/// A coordinator's request to append `records` to a partition of its internal topic. `then` is the follow-up action,
/// such as a response, to run once they are committed.
#[derive(Clone, Debug)]
pub struct Append<S: CoordinatorShard> {
    pub partition: i32,
    pub records: Vec<S::Record>,
    pub within: WriteKind,
    pub then: S::Then,
    pub cause: Option<EventId>,
}

impl<S: CoordinatorShard> Env<'_, '_, S> {
    pub(crate) fn now(&self) -> Time {
        self.ctx.now.mono
    }

    /// Appends `records` to the coordinator's log (`CoordinatorRuntime.scheduleWriteOperation`). The follow-up action
    /// `then` runs once they are committed or the write fails.
    ///
    /// Even without records, the action waits for all earlier writes, so that no response exposes uncommitted state.
    pub(crate) fn append(&mut self, records: Vec<S::Record>, then: S::Then) {
        self.append_within(WriteKind::Nothing, records, then);
    }

    /// Like `append`, but also supports transactions. `within` says whether the write is ordinary, part of a
    /// transaction, or a transaction's end marker (Kafka: `scheduleTransactionalWriteOperation`,
    /// `scheduleTransactionCompletion`).
    pub(crate) fn append_within(&mut self, within: WriteKind, records: Vec<S::Record>, then: S::Then) {
        let partition = self.partition;
        let cause = self.ctx.out.cause();
        self.effects.push(Effect::Append(Append { partition, records, within, then, cause }));
    }

    /// Asks the broker to perform `effect`, such as sending a response, without waiting for pending writes to be
    /// committed.
    pub(crate) fn emit(&mut self, effect: S::Effect) {
        self.effects.push(Effect::Own(effect));
    }

    pub(crate) fn set_timer(&mut self, timer: S::Timer, after_ms: u64) {
        let at = self.now().plus_ms(after_ms);
        let cause = self.ctx.out.cause();
        self.timers.start(self.partition, timer, TimerView { since: self.now(), at }, cause);
    }

    pub(crate) fn has_timer(&self, timer: &S::Timer) -> bool {
        self.timers.when(self.partition, timer).is_some()
    }

    /// Returns this partition's timers in the order of their names, from `first` on.
    pub(crate) fn timers_from(&self, first: S::Timer) -> impl Iterator<Item = &S::Timer> {
        self.timers.names_from(self.partition, first)
    }

    pub(crate) fn cancel_timer(&mut self, timer: &S::Timer) {
        self.timers.cancel(self.partition, timer);
    }
}

impl<S: CoordinatorShard> Append<S> {
    /// Returns the record batch to write to the log for this append: uncompressed and timestamped `now_ms`, as in
    /// Kafka's coordinators. Returns `None` if there are neither records nor a transaction marker.
    pub(crate) fn batch(&self, now_ms: i64) -> Option<BatchBuilder> {
        let mut batch = match self.within {
            WriteKind::Nothing => BatchBuilder::new(),
            WriteKind::Transaction { producer_id, producer_epoch, .. } => {
                BatchBuilder::new().producer(producer_id, producer_epoch, NO_SEQUENCE).transactional()
            }
            WriteKind::End { marker, .. } => return Some(marker.batch(now_ms)),
        };
        for record in &self.records {
            batch.push(now_ms, Some(&record.encode_key()), record.encode_value().as_deref(), &[]);
        }
        (!batch.is_empty()).then_some(batch)
    }
}
