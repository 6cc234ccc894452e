//! The traits that a coordinator implements for the runtime (`CoordinatorShard`, `CoordinatorRecord`).

use std::fmt;

use bytes::Bytes;
use lab_protocol::{
    config::NodeConfig,
    wire::{error::ErrorCode, primitive::DecodeError},
};

use super::Env;

/// A record in a coordinator's internal topic, such as `__consumer_offsets`. Implementations encode and decode the
/// record's key and value.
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

/// A coordinator's in-memory state and logic for one partition of its internal topic. It is a state machine that starts
/// empty and is built by replaying that partition's log.
///
/// The runtime calls the shard for each request, expired timer and completed write. The shard does no I/O, but uses its
/// [`Env`] to append records ([`Env::append`]), set timers ([`Env::set_timer`]) and send responses (`Env::emit`).
///
/// A request that writes is handled in two calls. In the first, the shard appends records and attaches a follow-up
/// action, a [`Self::Then`]. In the second, [`Self::go_on`], it runs that action to respond, once all in-sync replicas
/// have the records or the write has failed. A read-only request appends no records, and gets its response once all
/// earlier writes are committed.
///
/// Appended records reach the log only after the call returns. [`Self::written`] then applies them to the shard. If
/// several timers are due at once, all of them fire before any of their records are applied.
pub trait CoordinatorShard: Clone + fmt::Debug + Default {
    /// The internal topic that stores the coordinator's records.
    const TOPIC: &'static str;

    type Record: CoordinatorRecord;

    /// The follow-up action attached to a write, such as the response to send. It is passed to `go_on` once the write
    /// is committed or has failed.
    type Then: Clone + fmt::Debug;

    /// The type of the key that identifies one of the shard's timers. Setting a timer with an existing key reschedules
    /// that timer. A timer carries no data besides its key, so any other state belongs in the shard.
    type Timer: Clone + fmt::Debug + Ord;

    /// An action other than a log append that this coordinator asks the broker to perform, usually sending a response.
    type Effect: Clone + fmt::Debug;

    /// Returns how long, in milliseconds, a coordinator write may wait to reach all in-sync replicas before it fails.
    fn write_timeout_ms(config: &NodeConfig) -> u64;

    /// Applies the record at `offset` to the coordinator's state while it is being loaded from the log. `now_ms` is the
    /// wall-clock time.
    fn replay(&mut self, offset: i64, record: Self::Record, now_ms: i64);

    /// Updates the shard's in-memory state with a record that was just appended at `offset` and is not yet committed.
    ///
    /// The default implementation calls `replay`. A shard that changes its state before it appends the record must
    /// override this method, so that the change is not applied twice (`CoordinatorResult.replayRecords`).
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

    /// Notifies the shard (the coordinator's state for one partition) that all records below `high_watermark` are
    /// committed. The default does nothing. Override it if the shard serves reads from committed state without waiting
    /// for pending writes.
    fn safe_before(&mut self, _high_watermark: i64) {}

    /// Called after this coordinator has replayed all `records` records of its partition's log, and before the first
    /// request. It should set its timers, and resume any work that the previous coordinator left unfinished.
    fn loaded(&mut self, env: &mut Env<Self>, records: u64);

    /// Runs `then`, a write's follow-up action such as sending the response, once the write has committed or failed. An
    /// error in `result` can be sent to the client as is.
    ///
    /// A write that the log rejected was never applied with [`Self::written`]. One that timed out was applied, and may
    /// still commit.
    fn go_on(&mut self, env: &mut Env<Self>, then: Self::Then, result: Result<(), ErrorCode>);

    /// Handles the expiry of `timer`. In the trace, whatever happens here is attributed to the event that set the
    /// timer.
    fn timer_due(&mut self, env: &mut Env<Self>, timer: Self::Timer);

    /// Called when this broker stops leading the partition, just before this coordinator state is dropped. It must fail
    /// the requests that it is holding, such as a JoinGroup, with [`ErrorCode::NotCoordinator`]. The coordinator
    /// runtime does the same for requests that are waiting for a write.
    fn unload(&mut self, env: &mut Env<Self>);
}
