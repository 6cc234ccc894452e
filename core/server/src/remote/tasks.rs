//! Copies and deletions of remote segments (`RemoteLogManager.copyLogSegment`, `deleteRemoteLogSegment`).
//!
//! Both record their start in `__remote_log_metadata`, then use the store, and then record their end. A record counts
//! only once this broker has read it back, so every object in the store is listed, whenever a broker crashes.
//!
//! The store's identity is confirmed before and after it is used, because another store may take its place at any time.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_common::{
    bug,
    id::{NodeId, Token, TopicPartition, Uuid},
};
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    machine::{Ctx, Part, Time},
    remote::{RemoteRequest, RemoteResult},
    trace::TieredChange,
    view::RemoteSegmentState::{self, CopyFinished, CopyStarted, DeleteStarted},
};
use lab_storage::log::{ClosedSegment, remote_index::checksum};

use super::{
    Operation, RemoteSegment,
    catalog::{self, Catalog},
    identity::{StoreIdentity, is_unchecked},
};
use crate::replica::{PartitionKey, partition::Partition, partitions::Partitions, throttle::ReplicationQuota};

/// The delay before a record is written again after a failure.
const RETRY_MS: u64 = 500;
/// The delay before a record is written again that was acknowledged, but has not been read back.
const RESEND_MS: u64 = 10_000;
/// The time after which a task stops waiting for its record (`remote.log.metadata.consume.wait.ms`).
pub(super) const RECORD_WAIT_MS: u64 = 120_000;
pub(super) const UNRECORDED: &str = "__remote_log_metadata cannot be written or read";
/// The interval at which the copy quota is checked while it is exceeded.
const THROTTLE_MS: u64 = 100;

#[derive(Clone, Debug)]
pub(crate) struct Tasks {
    node: NodeId,
    rng: fastrand::Rng,
    running: Vec<Task>,
    /// The partitions that may have a segment to copy.
    pub to_copy: VecDeque<PartitionKey>,
    /// The partitions that may have a segment to delete.
    pub to_delete: VecDeque<PartitionKey>,
    pub max_copies: usize,
    pub max_deletions: usize,
    pub quota: ReplicationQuota,
    throttled_until: Time,
    /// When the partitions were last queued. One check of the store after that serves all tasks until the next time.
    pub queued_at: Time,
}

/// The state of tiered storage that all tasks share.
pub(crate) struct Shared<'a> {
    pub catalog: &'a Catalog,
    pub store: &'a mut StoreIdentity,
}

#[derive(Clone, Debug)]
struct Task {
    segment: RemoteSegment,
    /// The reason for a deletion, or `None` for a copy.
    deletes: Option<&'static str>,
    /// The earliest start of a check that allows the task to use the store.
    queued_at: Time,
    step: Step,
}

#[derive(Clone, Debug)]
enum Step {
    /// The task waits for a check of the store that started at `since` or later.
    Confirming {
        since: Time,
        then: Next,
    },
    /// The task waits until the segment has `state`, or with `None`, until it is no longer listed.
    Recording {
        state: Option<RemoteSegmentState>,
        send_at: Time,
        until: Time,
    },
    Storing {
        pending: Vec<Token>,
        error: Option<String>,
    },
}

/// The step that a task takes once the store is confirmed.
#[derive(Clone, Copy, Debug)]
enum Next {
    /// It records this state of its segment, as in [`Step::Recording`].
    Record(Option<RemoteSegmentState>),
    DeleteObjects,
    /// It ends, and its partition is examined again.
    End,
}

/// A record for `__remote_log_metadata`.
#[derive(Clone, Debug)]
pub(crate) struct Outgoing {
    /// The ID of the segment or of the store.
    pub id: Uuid,
    /// The partition of the topic.
    pub partition: i32,
    pub value: Bytes,
    pub metadata_offset: i64,
}

impl Tasks {
    pub(crate) fn new(config: &NodeConfig, seed: u64) -> Self {
        Self {
            node: config.node_id,
            rng: fastrand::Rng::with_seed(seed),
            running: Vec::new(),
            to_copy: VecDeque::new(),
            to_delete: VecDeque::new(),
            max_copies: 1,
            max_deletions: 1,
            quota: ReplicationQuota::with_window(config, "remote.log.manager.copy"),
            throttled_until: Time::MAX,
            queued_at: Time::ZERO,
        }
    }

    /// Returns the next partition for which a copy may start now.
    pub(crate) fn next_to_copy(&mut self, now: Time) -> Option<PartitionKey> {
        self.throttled_until = Time::MAX;
        while !self.to_copy.is_empty() && self.count(Operation::Copy) < self.max_copies {
            if self.quota.measure(now) {
                self.throttled_until = now.plus_ms(THROTTLE_MS);
                break;
            }
            if let Some(key) = self.to_copy.pop_front().filter(|key| !self.is_running(*key, Operation::Copy)) {
                return Some(key);
            }
        }
        None
    }

    /// Returns the next partition for which a deletion may start now.
    pub(crate) fn next_to_delete(&mut self) -> Option<PartitionKey> {
        while self.count(Operation::Delete) < self.max_deletions {
            let key = self.to_delete.pop_front()?;
            if !self.is_running(key, Operation::Delete) {
                return Some(key);
            }
        }
        None
    }

    pub(crate) fn is_working_on(&self, id: Uuid) -> bool {
        self.running.iter().any(|task| task.segment.id == id)
    }

    pub(crate) fn start_copy(
        &mut self,
        ctx: &mut Ctx,
        shared: &mut Shared,
        partition: &mut Partition,
        closed: ClosedSegment,
        metadata_offset: i64,
    ) {
        let ClosedSegment { start_offset, end_offset, size, max_timestamp, epochs, has_aborted } = closed;
        assert!(!epochs.is_empty() && start_offset <= end_offset, "a segment has offsets and their leader epochs");
        self.quota.record(size as usize, ctx.now.mono);
        partition.tiered_mut().copies += 1;
        ctx.out
            .trace(|| TieredChange::CopyStarted { start_offset, end_offset, bytes: size.into() }.of(&partition.name));
        let segment = RemoteSegment {
            id: Uuid::random(&mut self.rng),
            partition: partition.key,
            topic: partition.name.topic.clone(),
            start_offset,
            end_offset,
            epochs,
            size,
            max_timestamp,
            state: CopyStarted,
            has_aborted,
            checksums: None,
            metadata_offset,
        };
        let step = Step::Confirming { since: self.queued_at, then: Next::Record(Some(CopyStarted)) };
        self.start(ctx, shared, Some(partition), Task { segment, deletes: None, queued_at: self.queued_at, step });
    }

    pub(crate) fn start_deletion(
        &mut self,
        ctx: &mut Ctx,
        shared: &mut Shared,
        partition: Option<&mut Partition>,
        segment: RemoteSegment,
        reason: &'static str,
    ) {
        // Until the store has an ID, the listed segments are the only evidence by which it can be recognized.
        let step = match shared.catalog.store_id.is_some() || is_unchecked(ctx) {
            true => recording(ctx, Some(DeleteStarted)),
            false => Step::Confirming { since: self.queued_at, then: Next::End },
        };
        self.start(ctx, shared, partition, Task { segment, deletes: Some(reason), queued_at: self.queued_at, step });
    }

    fn start(&mut self, ctx: &mut Ctx, shared: &mut Shared, partition: Option<&mut Partition>, mut task: Task) {
        assert!(!self.is_running(task.segment.partition, task.operation()), "a partition has one task of each kind");
        assert!(!self.is_working_on(task.segment.id), "a segment has one task");
        // The store may be confirmed already, and a deletion that is retried has its first record.
        let outcome = task.advance(ctx, shared, partition);
        if outcome.is_none() {
            self.running.push(task);
        }
    }

    /// Notes the result of a put or a delete.
    pub(crate) fn complete(&mut self, token: Token, result: &RemoteResult) {
        for task in &mut self.running {
            if let Step::Storing { pending, error } = &mut task.step
                && pending.contains(&token)
            {
                pending.retain(|other| *other != token);
                if task.deletes.map_or(bug!(LastPutDecides), |_| bug!(LastDeleteDecides)) {
                    *error = None;
                }
                // One failed object fails the whole task, so a later success must not clear the error.
                if error.is_none() {
                    *error = result.as_ref().err().map(ToString::to_string);
                }
            }
        }
    }

    /// Takes each task as far as the catalog and the store allow. A partition's next task follows a successful one at
    /// once, and a failed one after `remote.log.manager.task.interval.ms`.
    pub(crate) fn advance(&mut self, ctx: &mut Ctx, shared: &mut Shared, partitions: &mut Partitions) {
        self.running.retain_mut(|task| {
            let key = task.segment.partition;
            let Some(has_succeeded) = task.advance(ctx, shared, partitions.get_mut(&key)) else { return true };
            if has_succeeded {
                if task.deletes.is_some() {
                    self.to_delete.push_back(key);
                } else {
                    self.to_copy.push_back(key);
                }
            }
            false
        });
    }

    /// Returns the records that are due. The caller reports the outcome of each to [`Self::written`].
    pub(crate) fn take_records(&mut self, ctx: &Ctx, catalog: &Catalog) -> Vec<Outgoing> {
        let mut due = Vec::new();
        for Task { segment, step, .. } in &mut self.running {
            if let Step::Recording { state, send_at, .. } = step
                && *send_at <= ctx.now.mono
            {
                *send_at = Time::MAX;
                due.push(Outgoing {
                    id: segment.id,
                    partition: catalog.stored_in(segment.partition).unwrap_or(0),
                    value: catalog::record(segment, *state, self.node, ctx.now.wall_ms),
                    metadata_offset: segment.metadata_offset,
                });
            }
        }
        due
    }

    pub(crate) fn written(&mut self, now: Time, segment: Uuid, is_acknowledged: bool) {
        for task in self.running.iter_mut().filter(|task| task.segment.id == segment) {
            if let Step::Recording { send_at, .. } = &mut task.step {
                *send_at = resend_at(now, is_acknowledged).min(*send_at);
            }
        }
    }

    pub(crate) fn deadline(&self) -> Time {
        let of = |task: &Task| match task.step {
            Step::Recording { send_at, until, .. } => send_at.min(until),
            Step::Confirming { .. } | Step::Storing { .. } => Time::MAX,
        };
        self.running.iter().map(of).fold(self.throttled_until, Time::min)
    }

    fn count(&self, operation: Operation) -> usize {
        self.running.iter().filter(|task| task.operation() == operation).count()
    }

    fn is_running(&self, key: PartitionKey, operation: Operation) -> bool {
        self.running.iter().any(|task| task.segment.partition == key && task.operation() == operation)
    }
}

impl Task {
    fn operation(&self) -> Operation {
        if self.deletes.is_some() { Operation::Delete } else { Operation::Copy }
    }

    /// Takes the next step if the current one is complete. Returns whether the task succeeded, or `None` if it goes on.
    fn advance(&mut self, ctx: &mut Ctx, shared: &mut Shared, partition: Option<&mut Partition>) -> Option<bool> {
        let listed = shared.catalog.get(self.segment.partition, self.segment.id).map(|segment| segment.state);
        match &mut self.step {
            &mut Step::Confirming { since, then } => {
                let verdict = shared.store.confirm(ctx, since)?;
                self.confirmed(ctx, then, verdict, partition)
            }
            Step::Storing { pending, .. } if !pending.is_empty() => None,
            Step::Storing { error, .. } => {
                let error = error.take();
                self.stored(ctx, shared, listed, error, partition)
            }
            Step::Recording { state, until, .. } => {
                // A later state also ends the wait, because a newer leader can delete the segment meanwhile.
                let is_recorded = match state {
                    Some(CopyStarted) => listed.is_some(),
                    Some(CopyFinished) => matches!(listed, Some(CopyFinished | DeleteStarted) | None),
                    Some(DeleteStarted) => matches!(listed, Some(DeleteStarted) | None),
                    None => listed.is_none(),
                };
                if is_recorded {
                    let state = *state;
                    return self.recorded(ctx, shared, state, listed, partition);
                }
                if ctx.now.mono < *until {
                    return None;
                }
                self.fail(ctx, partition, UNRECORDED);
                Some(false)
            }
        }
    }

    fn confirmed(
        &mut self,
        ctx: &mut Ctx,
        next: Next,
        verdict: Result<(), String>,
        partition: Option<&mut Partition>,
    ) -> Option<bool> {
        if let Err(error) = &verdict {
            self.fail(ctx, partition, error);
        }
        self.step = match (next, verdict) {
            (Next::Record(state), Ok(())) => recording(ctx, state),
            (Next::DeleteObjects, Ok(())) => Step::Storing { pending: self.delete_objects(ctx), error: None },
            (Next::End, Ok(())) => return Some(true),
            // The objects may be in another store, so the copy is abandoned.
            (Next::Record(Some(CopyFinished)), Err(_)) => recording(ctx, Some(DeleteStarted)),
            (_, Err(_)) => return Some(false),
        };
        None
    }

    fn recorded(
        &mut self,
        ctx: &mut Ctx,
        shared: &mut Shared,
        state: Option<RemoteSegmentState>,
        listed: Option<RemoteSegmentState>,
        mut partition: Option<&mut Partition>,
    ) -> Option<bool> {
        let RemoteSegment { start_offset, end_offset, size, .. } = self.segment;
        let name = TopicPartition::new(self.segment.topic.as_str(), self.segment.partition.partition);
        match (state, self.deletes) {
            (Some(CopyStarted), _) if listed == state => {
                self.step = self.upload(ctx, partition.as_deref());
                // An upload that cannot start has no completion to wait for.
                self.advance(ctx, shared, partition)
            }
            (Some(CopyFinished), _) if listed == state => {
                ctx.out.trace(|| TieredChange::CopyFinished { start_offset, end_offset, bytes: size.into() }.of(&name));
                if let Some(partition) = partition {
                    partition.tiered_mut().copied_bytes += u64::from(size);
                    partition.remote_succeeded(Operation::Copy);
                }
                Some(true)
            }
            (Some(DeleteStarted), Some(_)) => {
                if let Some(partition) = &mut partition {
                    partition.tiered_mut().deletes += 1;
                }
                self.step = Step::Confirming { since: self.queued_at, then: Next::DeleteObjects };
                self.advance(ctx, shared, partition)
            }
            (None, Some(reason)) => {
                ctx.out
                    .note(|| TieredChange::RemoteDeleted { start_offset, end_offset, reason: reason.into() }.of(&name));
                if let Some(partition) = partition {
                    partition.remote_succeeded(Operation::Delete);
                }
                Some(true)
            }
            // The copy has failed, or a newer leader is deleting it.
            _ => Some(false),
        }
    }

    fn stored(
        &mut self,
        ctx: &mut Ctx,
        shared: &mut Shared,
        listed: Option<RemoteSegmentState>,
        error: Option<String>,
        mut partition: Option<&mut Partition>,
    ) -> Option<bool> {
        if bug!(CopyFinishedDespiteFailure) && self.deletes.is_none() && error.is_some() {
            self.step = recording(ctx, Some(CopyFinished));
            return None;
        }
        if let Some(error) = &error {
            self.fail(ctx, partition.as_deref_mut(), error);
        }
        let state = match (self.deletes, error) {
            (Some(_), Some(_)) => return Some(false),
            (Some(_), None) => None,
            (None, _) if listed != Some(CopyStarted) => {
                // A newer leader has given up on this copy, and may have been faster than the puts.
                self.delete_objects(ctx);
                return Some(false);
            }
            (None, Some(_)) => {
                self.step = recording(ctx, Some(DeleteStarted));
                return None;
            }
            (None, None) => {
                assert!(self.segment.checksums.is_some(), "a copy finishes only after its objects were put");
                Some(CopyFinished)
            }
        };
        self.step = Step::Confirming { since: ctx.now.mono, then: Next::Record(state) };
        self.advance(ctx, shared, partition)
    }

    /// Starts to put the segment's objects.
    fn upload(&mut self, ctx: &mut Ctx, partition: Option<&Partition>) -> Step {
        let RemoteSegment { start_offset, end_offset, size, max_timestamp, has_aborted, .. } = self.segment;
        let epochs = self.segment.epochs.clone();
        let closed = ClosedSegment { start_offset, end_offset, size, max_timestamp, epochs, has_aborted };
        let log = partition.filter(|partition| partition.offline.is_none()).map(|partition| &partition.log);
        let data = match log.map_or(Ok(None), |log| log.segment_data(ctx.disk, &closed)) {
            Ok(Some(data)) => data,
            Ok(None) => return Step::Storing { pending: Vec::new(), error: Some("the local segment is gone".into()) },
            Err(error) => return Step::Storing { pending: Vec::new(), error: Some(error.to_string()) },
        };
        let indexes =
            [data.offset_index, data.time_index, data.transaction_index, data.producer_snapshot, data.leader_epochs];
        self.segment.checksums = Some(indexes.each_ref().map(|bytes| checksum(bytes)));
        let mut pending = Vec::new();
        for object in self.segment.objects() {
            let part =
                indexes.get(object as usize).map_or_else(|| data.log.clone(), |bytes| Part::Bytes(bytes.clone()));
            let token =
                ctx.out.remote(RemoteRequest::Put { key: self.segment.key(object.extension()), parts: vec![part] });
            pending.push(token);
        }
        Step::Storing { pending, error: None }
    }

    fn delete_objects(&self, ctx: &mut Ctx) -> Vec<Token> {
        let mut pending = Vec::new();
        for object in self.segment.objects() {
            let token = ctx.out.remote(RemoteRequest::Delete { key: self.segment.key(object.extension()) });
            pending.push(token);
        }
        pending
    }

    fn fail(&self, ctx: &mut Ctx, partition: Option<&mut Partition>, error: &str) {
        match partition {
            Some(partition) => partition.remote_failed(ctx, self.operation(), error),
            None => {
                let name = TopicPartition::new(self.segment.topic.as_str(), self.segment.partition.partition);
                ctx.out.note(|| self.operation().failed(&name, error));
            }
        }
    }
}

/// Returns the time at which a record is written again if it has not been read back by then.
pub(super) fn resend_at(now: Time, is_acknowledged: bool) -> Time {
    now.plus_ms(if is_acknowledged { RESEND_MS } else { RETRY_MS })
}

fn recording(ctx: &Ctx, state: Option<RemoteSegmentState>) -> Step {
    Step::Recording { state, send_at: ctx.now.mono, until: ctx.now.mono.plus_ms(RECORD_WAIT_MS) }
}
