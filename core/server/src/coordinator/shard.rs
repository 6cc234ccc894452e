//! The traits that a coordinator implements for the runtime (`CoordinatorShard`, `CoordinatorRecord`).

use std::fmt;

use bytes::Bytes;
use lab_protocol::{
    config::NodeConfig,
    wire::{error::ErrorCode, primitive::DecodeError},
};

use super::Env;

/// A record in a coordinator's topic, with the encoding of its key and its value or tombstone.
pub trait CoordinatorRecord: Clone + fmt::Debug {
    fn encode_key(&self) -> Bytes;

    /// Encodes the value. `None` is a tombstone.
    fn encode_value(&self) -> Option<Bytes>;

    /// Decodes a record.
    ///
    /// # Errors
    /// If the bytes are malformed. The runtime then skips the record.
    fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self, DecodeError>;
}

/// The coordinator state for one partition of the topic: a state machine that starts empty and is built from the log.
///
/// The shard advances in steps, each triggered by a request, a timer or a committed write. A step modifies the shard
/// and uses its [`Env`] for everything else: [`Env::append`] for records, [`Env::set_timer`] for timers, and
/// `Env::emit` for responses.
///
/// A write request takes two steps. The first makes the decision and appends records, with a [`Self::Then`] as the
/// continuation. The second, [`Self::go_on`], responds once all in-sync replicas have the records or the write has
/// failed. A read-only request appends no records, and gets its response once all earlier writes are committed.
///
/// Records reach the log after the step that appended them, and [`Self::written`] then applies them to the shard.
/// Timers that are due at the same time all fire before their records are applied.
pub trait CoordinatorShard: Clone + fmt::Debug + Default {
    /// The internal topic that stores the coordinator's records.
    const TOPIC: &'static str;

    type Record: CoordinatorRecord;

    /// The follow-up action attached to a write, such as the response to send. It is passed to `go_on` once the write
    /// is committed or has failed.
    type Then: Clone + fmt::Debug;

    /// The key that identifies a timer. Setting the same key again reschedules the timer. Any other state that the
    /// timer needs is in the shard.
    type Timer: Clone + fmt::Debug + Ord;

    /// An action other than a log append that this coordinator asks the broker to perform, usually sending a response.
    type Effect: Clone + fmt::Debug;

    /// The timeout for replicating a write to all in-sync replicas.
    fn write_timeout_ms(config: &NodeConfig) -> u64;

    /// Applies the record at `offset` to the coordinator's state while it is being loaded from the log. `now_ms` is the
    /// wall-clock time.
    fn replay(&mut self, offset: i64, record: Self::Record, now_ms: i64);

    /// Applies a record that the coordinator has just appended and that is not committed yet. A coordinator that
    /// updates its state before writing overrides this to skip the records it has already applied
    /// (`CoordinatorResult.replayRecords`).
    fn written(&mut self, env: &mut Env<Self>, offset: i64, record: Self::Record) {
        self.replay(offset, record, env.ctx.now.wall_ms);
    }

    /// Applies a record that takes effect when the transaction of `producer_id` commits. Called only if the topic has
    /// transactional records.
    fn replay_in_transaction(&mut self, offset: i64, _producer_id: i64, record: Self::Record, now_ms: i64) {
        self.replay(offset, record, now_ms);
    }

    /// Handles the transaction marker at `offset`, which commits or aborts the transaction of `producer_id`.
    fn transaction_ended(&mut self, _offset: i64, _producer_id: i64, _committed: bool) {}

    /// Notifies the coordinator that all records before `high_watermark` are committed. A coordinator that responds
    /// without waiting for writes uses this to track which of its state is committed.
    fn safe_before(&mut self, _high_watermark: i64) {}

    /// Called once the whole log (`records` records) has been replayed, before the first request. The shard sets its
    /// timers and resumes any work that the previous coordinator left unfinished.
    fn loaded(&mut self, env: &mut Env<Self>, records: u64);

    /// Runs a write's follow-up action `then`, such as sending the response, once the write is committed or has failed.
    /// An error in `result` is suitable for clients.
    ///
    /// Records that the log rejected were never passed to [`Self::written`]. Records that timed out were passed to it,
    /// and may still be committed.
    fn go_on(&mut self, env: &mut Env<Self>, then: Self::Then, result: Result<(), ErrorCode>);

    /// Handles the expiry of `timer`. Trace events emitted here get the event that set the timer as their cause.
    fn timer_due(&mut self, env: &mut Env<Self>, timer: Self::Timer);

    /// Called when this broker loses the partition's leadership. The shard must respond with
    /// [`ErrorCode::NotCoordinator`] to every pending request that is not waiting for a write. The runtime then fails
    /// the pending writes with that error and drops the shard.
    fn unload(&mut self, env: &mut Env<Self>);
}
