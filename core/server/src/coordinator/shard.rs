//! What a coordinator brings to the runtime (`CoordinatorShard`, `CoordinatorRecord`).

use std::fmt;

use bytes::Bytes;

use super::Env;
use lab_protocol::{
    config::NodeConfig,
    wire::{error::ErrorCode, primitive::DecodeError},
};

/// A record of a coordinator's topic: its key, its value or tombstone, as bytes and back.
pub trait CoordinatorRecord: Clone + fmt::Debug {
    fn encode_key(&self) -> Bytes;

    /// `None`: a tombstone.
    fn encode_value(&self) -> Option<Bytes>;

    /// # Errors
    /// When the bytes make no sense; the record is then left out.
    fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self, DecodeError>;
}

/// What is coordinated in one partition of the topic: a state machine that begins empty and becomes what its log says.
///
/// It moves in steps: a request, a timer, a write that is safe. Each is given the shard and an [`Env`], changes the one, and asks the
/// other for all that is not its own: [`Env::append`] for records, [`Env::set_timer`], [`Env::tell`] for answers.
///
/// A request that changes something takes two steps. The first decides, appends records, and says with [`Self::Then`] how to go on.
/// The second, [`Self::go_on`], answers: when every in-sync replica has the records, or when that cannot be. A request that only
/// reads what was written appends no records, and so is answered when all is safe that was written before it.
///
/// Records reach the log after the step that appended them, and [`Self::written`] then takes them into the shard. Timers that are due
/// at once all take their steps before that.
pub trait CoordinatorShard: Clone + fmt::Debug + Default {
    /// The topic that holds its records.
    const TOPIC: &'static str;

    type Record: CoordinatorRecord;

    /// How to go on after a write: the answer that waits, or what the records make true.
    type Then: Clone + fmt::Debug;

    /// The name of a timer. Setting it again moves it. What else there is to know when it is due stands in the shard.
    type Timer: Clone + fmt::Debug + Ord;

    /// What it wants of its broker other than writes: answers first of all.
    type Effect: Clone + fmt::Debug;

    /// How long it may take until every in-sync replica has a write.
    fn write_timeout_ms(config: &NodeConfig) -> u64;

    /// Takes in a record at `offset` of the log, while the shard is being loaded. `now_ms`: wall-clock time.
    fn replay(&mut self, offset: i64, record: Self::Record, now_ms: i64);

    /// The same for a record of its own, which is in this broker's log and not safe yet. A shard whose state is ahead of its records
    /// leaves out what it knows (`CoordinatorResult.replayRecords`).
    fn written(&mut self, env: &mut Env<Self>, offset: i64, record: Self::Record) {
        self.replay(offset, record, env.ctx.now.wall_ms);
    }

    /// A record that counts when the transaction of `producer_id` is committed. Only coordinators whose topic has such are told.
    fn replay_in_transaction(&mut self, offset: i64, _producer_id: i64, record: Self::Record, now_ms: i64) {
        self.replay(offset, record, now_ms);
    }

    /// The marker at `offset` ends the transaction of that producer.
    fn transaction_ended(&mut self, _offset: i64, _producer_id: i64, _committed: bool) {}

    /// Every in-sync replica has all records before `high_watermark`. For shards that tell something at once, and therefore must know
    /// what of it is safe.
    fn safe_before(&mut self, _high_watermark: i64) {}

    /// The whole log has been replayed, which held so many records, and requests come from now on. Here timers are set, and what the
    /// last coordinator left half done goes on.
    fn loaded(&mut self, env: &mut Env<Self>, records: u64);

    /// A write is safe, or failed, with an error that clients may be told. Refused records never came to [`Self::written`]; those that
    /// took too long did, and may yet become safe.
    fn go_on(&mut self, env: &mut Env<Self>, then: Self::Then, result: Result<(), ErrorCode>);

    /// What comes of it was caused by the event at which the timer was set.
    fn timer_due(&mut self, env: &mut Env<Self>, timer: Self::Timer);

    /// This broker no longer leads the partition. Whoever waits for something other than a write is to hear
    /// [`ErrorCode::NotCoordinator`]; then all writes that wait fail with it, and the shard is dropped.
    fn unload(&mut self, env: &mut Env<Self>);
}
