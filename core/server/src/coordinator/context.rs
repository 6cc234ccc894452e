//! One partition of a coordinator's topic: its shard, its loading progress, and the writes waiting for the high
//! watermark (`CoordinatorRuntime.CoordinatorContext`, `CoordinatorLoaderImpl`).

use std::collections::VecDeque;

use lab_common::{bug, id::EventId};
use lab_protocol::wire::{
    batch::{Batch, EndMarker},
    error::ErrorCode,
};
use lab_runtime::machine::Time;

use super::{Append, CoordinatorRecord, CoordinatorShard, Env, WriteKind, error::client_error};

#[derive(Clone, Debug)]
pub struct CoordinatorContext<S: CoordinatorShard> {
    pub leader_epoch: i32,
    pub shard: S,
    /// The progress of loading the coordinator's state from this partition's log. `None` once the whole log has been
    /// replayed.
    loading: Option<Loading>,
    /// Whether a worker is reading the next batches to load.
    pub(super) waits_for_disk: bool,
    writes: VecDeque<Write<S::Then>>,
    /// The partition's log end offset after the coordinator's last append. A new write or read completes only once the
    /// high watermark reaches this offset.
    last_written: i64,
    high_watermark: i64,
}

/// The progress of a coordinator that is loading its state by replaying one partition's log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Loading {
    pub next_offset: i64,
    pub records: u64,
    pub since: Time,
}

/// A coordinator write that is in the log but not yet committed. It completes when the high watermark reaches
/// `required_offset`, or fails at `deadline`. `then` is the action to run in either case, such as sending a response.
#[derive(Clone, Debug)]
struct Write<Then> {
    required_offset: i64,
    deadline: Time,
    then: Then,
    cause: Option<EventId>,
}

impl<S: CoordinatorShard> CoordinatorContext<S> {
    pub(super) fn new(leader_epoch: i32, start_offset: i64, now: Time) -> Self {
        Self {
            leader_epoch,
            shard: S::default(),
            loading: Some(Loading { next_offset: start_offset, records: 0, since: now }),
            waits_for_disk: false,
            writes: VecDeque::new(),
            last_written: 0,
            high_watermark: 0,
        }
    }

    /// Whether the coordinator has finished loading this partition's log and can serve requests.
    pub fn is_active(&self) -> bool {
        self.loading.is_none()
    }

    pub(crate) fn loading(&self) -> Option<Loading> {
        self.loading
    }

    /// Whether the coordinator is waiting for this partition's high watermark to advance, because a write is pending or
    /// appended records are not yet committed.
    pub(crate) fn is_waiting(&self) -> bool {
        !self.writes.is_empty() || self.high_watermark < self.last_written
    }

    /// The time at which the oldest pending write times out.
    pub(super) fn deadline(&self) -> Option<Time> {
        self.writes.front().map(|write| write.deadline)
    }

    /// Applies the next `batches` of the partition's log to the coordinator state that is being loaded. `end` is true
    /// if they are the last, which completes the load.
    pub(super) fn replay(&mut self, env: &mut Env<S>, batches: &[Batch], end: bool) {
        let Some(loading) = &mut self.loading else { return };
        self.waits_for_disk = false;
        loading.records += replay(&mut self.shard, batches, env.ctx.now.wall_ms);
        if let Some(last) = batches.last() {
            loading.next_offset = last.header.next_offset();
        }
        if end {
            let Loading { next_offset, records, .. } = *loading;
            self.loading = None;
            self.last_written = next_offset;
            self.shard.loaded(env, records);
        }
    }

    /// Handles the result of a coordinator's log append. `end` is the new log end offset, or `Ok(None)` if there were
    /// no records.
    ///
    /// On success, applies the records to the coordinator's state, and holds the follow-up action (such as responding)
    /// until they are committed. On failure, runs that action at once with the error.
    pub(super) fn appended(&mut self, env: &mut Env<S>, append: Append<S>, end: Result<Option<i64>, ErrorCode>) {
        let Append { records, within, then, .. } = append;
        match end {
            Err(error) => return self.complete_write(env, then, Err(error)),
            Ok(None) => {}
            Ok(Some(end)) => {
                self.last_written = end;
                let first = end - records.len() as i64;
                for (offset, record) in (first..).zip(records) {
                    match within {
                        WriteKind::Transaction { producer_id, .. } => {
                            self.shard.replay_in_transaction(offset, producer_id, record, env.ctx.now.wall_ms);
                        }
                        _ => self.shard.written(env, offset, record),
                    }
                }
                if let WriteKind::End { marker, .. } = within {
                    self.shard.transaction_ended(end - 1, marker.producer_id, marker.committed);
                }
            }
        }
        let required_offset = self.last_written;
        bug!(GroupAnswersEarly => required_offset = 0);
        let deadline = env.now().plus_ms(S::write_timeout_ms(env.config));
        self.writes.push_back(Write { required_offset, deadline, then, cause: env.ctx.out.cause() });
        self.complete_committed_writes(env);
    }

    /// Records the partition's new high watermark, and completes each pending write that the high watermark now covers.
    /// Completing a write runs the action that was waiting for it to commit.
    pub(super) fn update_high_watermark(&mut self, env: &mut Env<S>, high_watermark: i64) {
        self.high_watermark = self.high_watermark.max(high_watermark);
        self.complete_committed_writes(env);
    }

    fn complete_committed_writes(&mut self, env: &mut Env<S>) {
        let high_watermark = self.high_watermark;
        self.shard.safe_before(high_watermark);
        while let Some(write) = self.writes.pop_front_if(|w| w.required_offset <= high_watermark) {
            self.complete_write(env, write.then, Ok(()));
        }
    }

    /// Fails each pending write that was not replicated by its deadline, completing it with REQUEST_TIMED_OUT.
    pub(super) fn expire_writes(&mut self, env: &mut Env<S>) {
        let now = env.now();
        while let Some(write) = self.writes.pop_front_if(|w| w.deadline <= now) {
            env.ctx.out.because(write.cause);
            self.complete_write(env, write.then, Err(ErrorCode::RequestTimedOut));
        }
    }

    /// Discards the coordinator's state for this partition after the broker lost its leadership. Fails all pending
    /// writes with NOT_COORDINATOR, including those in `unwritten`, which were not yet appended.
    pub(super) fn unload(mut self, env: &mut Env<S>, unwritten: Vec<Append<S>>) {
        self.shard.unload(env);
        let waiting = std::mem::take(&mut self.writes).into_iter().map(|write| (write.then, write.cause));
        for (then, cause) in waiting.chain(unwritten.into_iter().map(|append| (append.then, append.cause))) {
            env.ctx.out.because(cause);
            self.complete_write(env, then, Err(ErrorCode::NotCoordinator));
        }
    }

    /// Runs a write's follow-up action `then`, such as sending the response, once the write is committed or has failed.
    /// A log error in `result` is first converted to one that clients expect.
    fn complete_write(&mut self, env: &mut Env<S>, then: S::Then, result: Result<(), ErrorCode>) {
        self.shard.go_on(env, then, result.map_err(client_error));
    }
}

/// Rebuilds a coordinator's state for one partition from the log's `batches`, treating all of them as committed. This
/// is the state that a new coordinator would load.
pub(crate) fn of_log<S: CoordinatorShard>(batches: &[Batch]) -> S {
    let mut shard = S::default();
    replay(&mut shard, batches, -1);
    shard.safe_before(i64::MAX);
    shard
}

/// Applies the records and transaction markers in `batches` to `shard`, a coordinator's state for one partition.
/// Returns the number of records read. Undecodable records are skipped, as in Kafka.
fn replay<S: CoordinatorShard>(shard: &mut S, batches: &[Batch], now_ms: i64) -> u64 {
    let mut records = 0;
    for batch in batches {
        let header = &batch.header;
        if header.is_control() {
            if let Some(marker) = EndMarker::read(header, &batch.records_bytes()) {
                shard.transaction_ended(header.last_offset(), marker.producer_id, marker.committed);
            }
            continue;
        }
        for record in batch.records().flatten() {
            records += 1;
            let Some(key) = &record.key else { continue };
            match S::Record::decode(key, record.value.as_ref()) {
                Ok(read) if header.is_transactional() => {
                    shard.replay_in_transaction(record.offset, header.producer_id, read, now_ms);
                }
                Ok(read) => shard.replay(record.offset, read, now_ms),
                Err(_) => {}
            }
        }
    }
    records
}
