//! What a step of a coordinator is given, and what it asks for.

use super::{CoordinatorRecord, CoordinatorShard, timers::Timers};
use crate::metadata::image::MetadataImage;
use lab_common::id::EventId;
use lab_protocol::{
    config::NodeConfig,
    wire::batch::{BatchBuilder, EndMarker, NO_SEQUENCE},
};
use lab_runtime::seam::{Ctx, Time};

/// What every step of a shard may use.
pub struct Env<'a, 'c, S: CoordinatorShard> {
    pub ctx: &'a mut Ctx<'c>,
    /// The cluster as this broker knows it.
    pub image: &'a MetadataImage,
    pub config: &'a NodeConfig,
    pub rng: &'a mut fastrand::Rng,
    /// Partition of the coordinator's topic.
    pub partition: i32,
    pub(super) timers: &'a mut Timers<S::Timer>,
    pub(super) effects: &'a mut Vec<Effect<S>>,
}

/// What a coordinator wants done, in order.
#[derive(Clone, Debug)]
pub enum Effect<S: CoordinatorShard> {
    Append(Append<S>),
    /// What only this coordinator knows of.
    Own(S::Effect),
}

/// What the records of a write have to do with a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Within {
    Nothing,
    /// They count when that producer's is committed. `guard`: its coordinator was asked whether it has this partition.
    Transaction {
        producer_id: i64,
        producer_epoch: i16,
        guard: Option<u64>,
    },
    /// There are none: it ends.
    End {
        marker: EndMarker,
        transaction_version: i8,
    },
}

/// Records for the end of a partition's log, and how to go on when they are safe.
#[derive(Clone, Debug)]
pub struct Append<S: CoordinatorShard> {
    pub partition: i32,
    pub records: Vec<S::Record>,
    pub within: Within,
    pub then: S::Then,
    pub cause: Option<EventId>,
}

impl<S: CoordinatorShard> Env<'_, '_, S> {
    pub fn now(&self) -> Time {
        self.ctx.now.mono
    }

    /// Appends records, and goes on with `then` when they are safe. Without records it goes on when all that was
    /// appended before is safe, so that nobody hears of what may yet be lost (`CoordinatorRuntime.scheduleWriteOperation`).
    pub fn append(&mut self, records: Vec<S::Record>, then: S::Then) {
        self.append_within(Within::Nothing, records, then);
    }

    /// The same in a transaction, or at its end (`scheduleTransactionalWriteOperation`, `scheduleTransactionCompletion`).
    pub fn append_within(&mut self, within: Within, records: Vec<S::Record>, then: S::Then) {
        let (partition, cause) = (self.partition, self.ctx.out.cause());
        self.effects.push(Effect::Append(Append { partition, records, within, then, cause }));
    }

    /// At once, whatever is safe.
    pub fn tell(&mut self, effect: S::Effect) {
        self.effects.push(Effect::Own(effect));
    }

    pub fn set_timer(&mut self, timer: S::Timer, after_ms: u64) {
        let (at, cause) = (self.now().plus_ms(after_ms), self.ctx.out.cause());
        self.timers.set(self.partition, timer, at, cause);
    }

    pub fn cancel_timer(&mut self, timer: &S::Timer) {
        self.timers.cancel(self.partition, timer);
    }

    /// Forgets all timers that are about something.
    pub fn cancel_timers(&mut self, about: impl Fn(&S::Timer) -> bool) {
        self.timers.cancel_all(self.partition, about);
    }
}

impl<S: CoordinatorShard> Append<S> {
    /// One batch, as the coordinators of Kafka write it: uncompressed, with the time of the write. `None`: there are no records.
    pub fn batch(&self, now_ms: i64) -> Option<BatchBuilder> {
        let mut batch = match self.within {
            Within::Nothing => BatchBuilder::new(),
            Within::Transaction { producer_id, producer_epoch, .. } => {
                BatchBuilder::new().producer(producer_id, producer_epoch, NO_SEQUENCE).transactional()
            }
            Within::End { marker, .. } => return Some(marker.batch(now_ms)),
        };
        for record in &self.records {
            batch.push(now_ms, Some(&record.encode_key()), record.encode_value().as_deref(), &[]);
        }
        (!batch.is_empty()).then_some(batch)
    }
}
