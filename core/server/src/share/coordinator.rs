//! The share coordinator: the stored state of the share-partitions that map to one partition of `__share_group_state`
//! (KIP-932; `ShareCoordinatorShard`).
//!
//! The topic is not compacted. Instead, the coordinator writes a snapshot of each share-partition from time to time,
//! and deletes the records that precede all latest snapshots.

use std::cmp::Ordering;

use lab_common::{
    bug,
    id::{TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_protocol::{
    config::NodeConfig,
    release::Release,
    wire::{
        error::ErrorCode,
        share_state_records::{ShareSnapshotValue, ShareUpdateValue},
    },
};
use lab_runtime::view::{SharePartitionView, ShareRangeView};

use super::{
    SHARE_STATE_TOPIC, ShareError, ShareKey,
    state::{StateOperation, StateRecord, StateResult, combine, delivery_state, merge},
};
use crate::{coordinator::CoordinatorShard, metadata::image::MetadataImage};

type Env<'a, 'c> = crate::coordinator::Env<'a, 'c, Shard>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Shard {
    states: SortedMap<ShareKey, Entry>,
    /// The offset after the last record that was applied.
    end_offset: i64,
    /// Whether a share-partition has changed since idle ones last got a new snapshot.
    has_changed: bool,
    /// The pruning that the next round performs. The snapshots that permit it are committed.
    next_prune: Option<Effect>,
}

#[derive(Clone, Debug)]
struct Entry {
    state: ShareSnapshotValue,
    snapshot_offset: i64,
    updates_since_snapshot: u32,
    /// The highest leader epoch and state epoch so far. They keep fencing after an initialization has stored lower ones
    /// (`ShareCoordinatorShard.leaderEpochMap`, `stateEpochMap`).
    highest_leader_epoch: i32,
    highest_state_epoch: i32,
}

/// Identifies one operation of a job that the broker is waiting for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Ticket {
    pub job: u64,
    pub index: usize,
}

/// An action that the broker performs once the coordinator's earlier writes are committed.
#[derive(Clone, Debug)]
pub(crate) enum Effect {
    Answer(Ticket, StateResult),
    /// Delete the records of `partition` below `offset`.
    Prune {
        partition: i32,
        offset: i64,
    },
}

/// The timer that writes snapshots of idle share-partitions and prunes the log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PruneTimer;

impl Shard {
    pub(crate) fn execute(&self, env: &mut Env, ticket: Ticket, key: &ShareKey, operation: &StateOperation) {
        match self.decide(env, key, operation) {
            Ok((record, state)) => env.append(record.into_iter().collect(), Some(Effect::Answer(ticket, Ok(state)))),
            Err(error) => env.emit(Effect::Answer(ticket, Err(error))),
        }
    }

    /// Returns the record that an operation writes, if any, and its result.
    fn decide(
        &self,
        env: &Env,
        key: &ShareKey,
        operation: &StateOperation,
    ) -> Result<(Option<StateRecord>, ShareSnapshotValue), ShareError> {
        self.check(env.image, key, operation).map_err(|error| error.with_default_message())?;
        let entry = self.states.get(key);
        let now_ms = env.ctx.now.wall_ms;
        let nothing = ShareSnapshotValue::default();
        Ok(match (operation, entry) {
            // A retry can arrive after members have made progress, which it must not undo.
            (&StateOperation::Initialize { state_epoch, start_offset: -1 }, Some(entry))
                if entry.state.state_epoch == state_epoch =>
            {
                (None, nothing)
            }
            (&StateOperation::Initialize { state_epoch, start_offset }, _) => {
                let snapshot = ShareSnapshotValue {
                    snapshot_epoch: entry.map_or(0, |entry| entry.state.snapshot_epoch.wrapping_add(1)),
                    state_epoch,
                    // Kafka starts at 0, and reports it in descriptions (`ShareGroupOffset.fromRequest`).
                    leader_epoch: 0,
                    start_offset,
                    delivery_complete_count: if start_offset == -1 { -1 } else { 0 },
                    create_timestamp: now_ms,
                    write_timestamp: now_ms,
                    state_batches: Vec::new(),
                };
                (Some(StateRecord::Snapshot(key.clone(), Some(snapshot))), nothing)
            }
            (&StateOperation::Read { leader_epoch }, Some(entry)) => {
                let ShareSnapshotValue { start_offset, delivery_complete_count, .. } = entry.state;
                let update =
                    ShareUpdateValue { leader_epoch, start_offset, delivery_complete_count, ..Default::default() };
                let is_new_leader = leader_epoch != entry.highest_leader_epoch;
                (is_new_leader.then(|| entry.record(env, key, update)), entry.state.clone())
            }
            (StateOperation::Write { update, .. }, Some(entry)) => {
                // A delayed retry must not move the start offset back over records whose state was already dropped.
                let start_offset = update.start_offset.max(entry.state.start_offset);
                let state_batches = combine(&update.state_batches, start_offset);
                let delivery_complete_count = match update.start_offset.cmp(&entry.state.start_offset) {
                    _ if env.config.release < Release::Kafka4_4 => update.delivery_complete_count,
                    Ordering::Less => entry.state.delivery_complete_count,
                    Ordering::Equal => entry.state.delivery_complete_count.max(update.delivery_complete_count),
                    Ordering::Greater => update.delivery_complete_count,
                };
                let leader_epoch = entry.state.leader_epoch;
                let update =
                    ShareUpdateValue { leader_epoch, start_offset, delivery_complete_count, state_batches, ..*update };
                (Some(entry.record(env, key, update)), nothing)
            }
            (StateOperation::Delete, _) => (entry.map(|_| StateRecord::Snapshot(key.clone(), None)), nothing),
            (StateOperation::Summary, Some(entry)) => {
                (None, ShareSnapshotValue { state_batches: Vec::new(), ..entry.state })
            }
            (_, None) => (None, ShareSnapshotValue { start_offset: -1, ..nothing }),
        })
    }

    fn check(&self, image: &MetadataImage, key: &ShareKey, operation: &StateOperation) -> Result<(), ShareError> {
        let invalid = |message: &str| Err(ShareError::new(ErrorCode::InvalidRequest, message));
        if key.partition.partition < 0 {
            return invalid("The partition id cannot be a negative number.");
        }
        let (leader_epoch, state_epoch) = match operation {
            StateOperation::Read { leader_epoch } => (Some(*leader_epoch), None),
            StateOperation::Write { state_epoch, update } => (Some(update.leader_epoch), Some(*state_epoch)),
            StateOperation::Initialize { state_epoch, .. } => (None, Some(*state_epoch)),
            StateOperation::Delete | StateOperation::Summary => (None, None),
        };
        let entry = self.states.get(key);
        if leader_epoch.is_some_and(i32::is_negative) {
            invalid("The leader epoch cannot be a negative number.")
        } else if state_epoch.is_some_and(i32::is_negative) {
            invalid("The state epoch cannot be a negative number.")
        } else if entry.is_none() && matches!(operation, StateOperation::Read { .. }) {
            invalid("Read operation on uninitialized share partition not allowed.")
        } else if entry.is_none() && matches!(operation, StateOperation::Write { .. }) {
            invalid("Write operation on uninitialized share partition not allowed.")
        } else if entry.zip(leader_epoch).is_some_and(|(entry, epoch)| entry.highest_leader_epoch > epoch) {
            Err(ErrorCode::FencedLeaderEpoch.into())
        } else if entry.zip(state_epoch).is_some_and(|(entry, epoch)| entry.highest_state_epoch > epoch) {
            Err(ErrorCode::FencedStateEpoch.into())
        } else if image.partition_by_id(key.partition.topic_id, key.partition.partition).is_none() {
            Err(ErrorCode::UnknownTopicOrPartition.into())
        } else {
            Ok(())
        }
    }

    pub(crate) fn topics_deleted(&self, env: &mut Env, deleted: &[(String, Uuid)]) {
        for key in self.states.keys().filter(|key| deleted.iter().any(|(_, id)| *id == key.partition.topic_id)) {
            env.append(vec![StateRecord::Snapshot(key.clone(), None)], None);
        }
    }

    /// Returns the offset below which every record is superseded by a later snapshot.
    fn redundant_below(&self) -> i64 {
        let snapshots = self.states.values().map(|entry| entry.snapshot_offset);
        let first_needed = snapshots.min().unwrap_or(self.end_offset);
        bug!(ShareSnapshotPruned => first_needed = self.end_offset);
        first_needed
    }

    pub(crate) fn views<'a>(&'a self, image: &'a MetadataImage) -> impl Iterator<Item = SharePartitionView> + 'a {
        self.states.iter().filter_map(|(key, Entry { state, .. })| {
            let ranges = state.state_batches.iter().map(|batch| ShareRangeView {
                first: batch.first_offset,
                last: batch.last_offset,
                state: delivery_state(batch.delivery_state),
                delivery_count: batch.delivery_count,
                lock: None,
                locked_since: None,
            });
            Some(SharePartitionView {
                dead_letter_topic: None,
                group: key.group.clone(),
                name: TopicPartition::new(
                    image.topic_by_id(key.partition.topic_id)?.name.as_str(),
                    key.partition.partition,
                ),
                is_stored: true,
                leader_epoch: state.leader_epoch,
                start_offset: state.start_offset,
                ranges: ranges.collect(),
            })
        })
    }
}

impl Entry {
    /// Returns the record for `update`: the update itself, or a snapshot if there have been enough updates.
    fn record(&self, env: &Env, key: &ShareKey, update: ShareUpdateValue) -> StateRecord {
        if self.updates_since_snapshot < env.config.share_coordinator_snapshot_update_records_per_snapshot {
            return StateRecord::Update(
                key.clone(),
                ShareUpdateValue { snapshot_epoch: self.state.snapshot_epoch, ..update },
            );
        }
        let mut snapshot = ShareSnapshotValue { create_timestamp: env.ctx.now.wall_ms, ..self.next_snapshot(env) };
        if bug!(ShareSnapshotOfLastWrite) {
            snapshot.state_batches.clear();
        }
        merge(&mut snapshot, &update);
        StateRecord::Snapshot(key.clone(), Some(snapshot))
    }

    fn next_snapshot(&self, env: &Env) -> ShareSnapshotValue {
        ShareSnapshotValue {
            snapshot_epoch: self.state.snapshot_epoch.wrapping_add(1),
            write_timestamp: env.ctx.now.wall_ms,
            ..self.state.clone()
        }
    }
}

impl CoordinatorShard for Shard {
    const TOPIC: &'static str = SHARE_STATE_TOPIC;

    type Record = StateRecord;
    type Then = Option<Effect>;
    type Timer = PruneTimer;
    type Effect = Effect;

    fn write_timeout_ms(config: &NodeConfig) -> u64 {
        config.share_coordinator_write_timeout_ms
    }

    fn replay(&mut self, offset: i64, record: StateRecord, _now_ms: i64) {
        self.end_offset = offset + 1;
        match record {
            StateRecord::Snapshot(key, Some(state)) => {
                // A snapshot that only repeats an idle share-partition's state keeps its creation time.
                self.has_changed |= state.create_timestamp == state.write_timestamp;
                let old = self.states.get(&key);
                let entry = Entry {
                    highest_leader_epoch: state.leader_epoch.max(old.map_or(-1, |old| old.highest_leader_epoch)),
                    highest_state_epoch: state.state_epoch.max(old.map_or(-1, |old| old.highest_state_epoch)),
                    state,
                    snapshot_offset: offset,
                    updates_since_snapshot: 0,
                };
                self.states.insert(key, entry);
            }
            StateRecord::Snapshot(key, None) => drop(self.states.remove(&key)),
            // An update whose snapshot was pruned is followed by a later snapshot or a tombstone.
            StateRecord::Update(key, update) => {
                if let Some(entry) = self.states.get_mut(&key) {
                    merge(&mut entry.state, &update);
                    entry.highest_leader_epoch = entry.highest_leader_epoch.max(update.leader_epoch);
                    entry.updates_since_snapshot += 1;
                    self.has_changed = true;
                }
            }
            StateRecord::Unknown => {}
        }
    }

    fn loaded(&mut self, env: &mut Env, _records: u64) {
        env.set_timer(PruneTimer, env.config.share_coordinator_state_topic_prune_interval_ms.max(1));
    }

    fn go_on(&mut self, env: &mut Env, then: Option<Effect>, result: Result<(), ErrorCode>) {
        match (then, result) {
            (Some(prune @ Effect::Prune { .. }), Ok(())) => self.next_prune = Some(prune),
            (Some(response), Ok(())) => env.emit(response),
            (Some(Effect::Answer(ticket, _)), Err(error)) => env.emit(Effect::Answer(ticket, Err(error.into()))),
            _ => {}
        }
    }

    fn timer_due(&mut self, env: &mut Env, _: PruneTimer) {
        self.next_prune.take().into_iter().for_each(|prune| env.emit(prune));
        if self.end_offset > 0 {
            env.append(Vec::new(), Some(Effect::Prune { partition: env.partition, offset: self.redundant_below() }));
        }
        // An old snapshot would prevent pruning. Each gets its own batch, so that the log never starts inside one.
        let cold_before_ms =
            env.ctx.now.wall_ms.saturating_sub(env.config.share_coordinator_cold_partition_snapshot_interval_ms);
        if std::mem::take(&mut self.has_changed) {
            for (key, entry) in &self.states {
                if entry.state.write_timestamp <= cold_before_ms {
                    env.append(vec![StateRecord::Snapshot(key.clone(), Some(entry.next_snapshot(env)))], None);
                } else {
                    self.has_changed |= entry.updates_since_snapshot > 0;
                }
            }
        }
        self.loaded(env, 0);
    }

    fn unload(&mut self, _env: &mut Env) {}
}
