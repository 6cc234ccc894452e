//! The groups and committed offsets of one `__consumer_offsets` partition (`GroupCoordinatorShard`).
//!
//! After a failover, `coordinator/context.rs` loads the partition: `replay` applies each record, and `loaded` resumes
//! the groups.

use lab_common::{bug, sorted::SortedMap};
use lab_protocol::{
    config::NodeConfig,
    wire::{batch::Batch, error::ErrorCode},
};
use lab_runtime::trace::EventKind;

use super::{
    Continuation, Env, OFFSETS_TOPIC,
    classic::{ClassicGroup, State},
    effect::{Effect, Part},
    modern::ModernGroup,
    offsets::Offsets,
    record::GroupRecord,
    timer::{GroupTimer, GroupTimerKind},
};
use crate::coordinator::{self, CoordinatorShard};

#[derive(Clone, Debug, Default)]
pub struct Shard {
    pub(super) groups: SortedMap<String, ClassicGroup>,
    /// The consumer, share and streams groups. A group ID is in at most one of the two maps.
    pub(super) modern: SortedMap<String, ModernGroup>,
    pub(super) offsets: Offsets,
}

impl Shard {
    /// Rebuilds the groups and offsets of one `__consumer_offsets` partition from its record `batches`, as a new
    /// coordinator would. All batches are treated as fully replicated.
    pub fn of_log(batches: &[Batch]) -> Self {
        coordinator::context::of_log(batches)
    }

    /// Returns the IDs of all groups, of any type.
    pub fn group_ids(&self) -> impl Iterator<Item = &str> {
        self.groups.keys().chain(self.modern.keys()).map(String::as_str)
    }

    /// Returns the ID of each group with its generation, or with its group epoch if it is not a classic group.
    pub fn epochs(&self) -> impl Iterator<Item = (&String, i32)> {
        let classic = self.groups.iter().map(|(id, group)| (id, group.generation()));
        classic.chain(self.modern.iter().map(|(id, group)| (id, group.epoch())))
    }

    pub fn has_group(&self, id: &str) -> bool {
        self.groups.contains_key(id) || self.modern.contains_key(id)
    }

    /// Describes the stored state of a consumer, share or streams group, so that two shards can be compared.
    pub fn modern_summary(&self, id: &str) -> Option<String> {
        self.modern.get(id).map(ModernGroup::summary)
    }

    /// Returns the classic groups.
    pub fn groups(&self) -> impl Iterator<Item = &ClassicGroup> {
        self.groups.values()
    }

    pub fn group(&self, id: &str) -> Option<&ClassicGroup> {
        self.groups.get(id)
    }

    pub fn offsets(&self) -> &Offsets {
        &self.offsets
    }

    /// Removes and returns the group `id`, if it exists. If it still has offsets, an empty group replaces it, so that
    /// offset expiration and DeleteGroups can find them.
    ///
    /// This happens in logs from Kafka Lab 0.2.0, which could delete a group with offset commits in an open
    /// transaction.
    fn remove_group(&mut self, id: &str, now_ms: i64) -> Option<ClassicGroup> {
        if self.offsets.partitions_of(id).is_empty() || self.modern.contains_key(id) {
            self.groups.remove(id)
        } else {
            self.groups.insert(id.to_owned(), ClassicGroup::new(id, now_ms))
        }
    }

    /// Creates a simple group, which only stores offsets, if there is no group `id`.
    pub(super) fn ensure_group(&mut self, id: &str, now_ms: i64) {
        if !self.has_group(id) {
            self.groups.insert(id.to_owned(), ClassicGroup::new(id, now_ms));
        }
    }
}

impl CoordinatorShard for Shard {
    const TOPIC: &'static str = OFFSETS_TOPIC;

    type Record = GroupRecord;
    type Then = Continuation;
    type Timer = GroupTimer;
    type Effect = Effect;

    fn write_timeout_ms(config: &NodeConfig) -> u64 {
        config.offsets_commit_timeout_ms
    }

    fn replay(&mut self, offset: i64, record: GroupRecord, now_ms: i64) {
        match record {
            GroupRecord::Group(key, Some(value)) => {
                let group = ClassicGroup::from_record(&key.group, &value);
                self.modern.remove(&key.group);
                self.groups.insert(key.group, group);
            }
            GroupRecord::Group(key, None) => {
                self.remove_group(&key.group, now_ms);
            }
            GroupRecord::Offset(key, value) => {
                if value.is_some() {
                    self.ensure_group(&key.group, now_ms);
                }
                self.offsets.replay(offset, key, value.as_ref());
            }
            GroupRecord::Modern(record) => self.replay_modern(&record, now_ms),
            GroupRecord::Unknown(_) => {}
        }
    }

    fn replay_in_transaction(&mut self, offset: i64, producer_id: i64, record: GroupRecord, now_ms: i64) {
        if let GroupRecord::Offset(key, Some(value)) = record {
            self.ensure_group(&key.group, now_ms);
            self.offsets.add_transactional(offset, producer_id, key, value);
        }
    }

    fn transaction_ended(&mut self, offset: i64, producer_id: i64, committed: bool) {
        self.offsets.transaction_ended(offset, producer_id, committed);
    }

    /// Applies a record that was just appended at `offset`. A classic group's record is skipped unless it is a
    /// tombstone, because the group was updated before it was written.
    fn written(&mut self, env: &mut Env, offset: i64, record: GroupRecord) {
        match record {
            GroupRecord::Modern(record) => return self.modern_written(env, *record),
            GroupRecord::Group(_, Some(_)) => return,
            GroupRecord::Group(ref key, None) => {
                env.cancel_group_timers(&key.group, GroupTimerKind::is_classic);
                // The members of a group that is being upgraded must rejoin.
                self.groups
                    .get_mut(&key.group)
                    .into_iter()
                    .for_each(|group| group.unload(env, ErrorCode::RebalanceInProgress));
            }
            GroupRecord::Offset(..) | GroupRecord::Unknown(_) => {}
        }
        self.replay(offset, record, env.ctx.now.wall_ms);
    }

    fn safe_before(&mut self, high_watermark: i64) {
        self.offsets.commit(high_watermark);
    }

    /// Resumes the groups once the partition has been loaded, giving each member one session timeout to send a
    /// heartbeat (`GroupMetadataManager.onLoaded`). `records` is the number of records loaded, for the trace.
    fn loaded(&mut self, env: &mut Env, records: u64) {
        self.offsets.loaded();

        let partition = env.partition;
        let groups = (self.groups.len() + self.modern.len()) as u32;
        env.ctx.out.trace(|| EventKind::CoordinatorLoaded { partition, groups, records });
        let cause = env.ctx.out.cause();
        let max = usize::try_from(env.config.group_max_size).unwrap_or(usize::MAX);
        for group in self.groups.values_mut() {
            env.ctx.out.because(cause);
            let ids: Vec<String> = group.members.keys().cloned().collect();
            if !bug!(DeadMemberForgotten) {
                ids.iter().for_each(|id| group.refresh_session(env, id));
            }
            group.finish_downgrade(env);
            if ids.len() > max && group.is_in(State::Stable) {
                // No request is waiting that could receive the error.
                let _ = group.prepare_rebalance(env, "the group is larger than group.max.size");
            }
        }
        env.ctx.out.because(cause);
        self.modern.values().for_each(|group| group.loaded(env));
    }

    fn go_on(&mut self, env: &mut Env, then: Continuation, result: Result<(), ErrorCode>) {
        match then {
            Continuation::Nothing => {}
            Continuation::Answer(reply, response) => {
                let response = match result {
                    Ok(()) => response,
                    Err(error) => response.with_error(error),
                };
                env.respond(reply, response);
            }
            Continuation::NewGroup { group } => {
                if let Err(error) = result
                    && let Some(mut group) = self.remove_group(&group, env.ctx.now.wall_ms)
                {
                    group.unload(env, error);
                    env.cancel_group_timers(&group.id, GroupTimerKind::is_classic);
                }
            }
            Continuation::Assignment { group, generation, assignments } => {
                if let Some(group) = self.groups.get_mut(&group) {
                    group.assignment_stored(env, generation, &assignments, result);
                }
            }
            Continuation::StaticRejoin(rejoin) => {
                if let Some(group) = self.groups.get_mut(&rejoin.group) {
                    group.static_rejoined(env, &rejoin, result);
                }
            }
            Continuation::ShareState(both) => {
                let (call, other) = *both;
                match result {
                    Ok(()) => self.send_state_call(env, call),
                    Err(_) => self.go_on(env, call.then.respond(&call.group), result),
                }
                self.go_on(env, other, result);
            }
            Continuation::Marked(part) => env.emit(Effect::Marked(part, result)),
            Continuation::Part { gather, part } => {
                let part = match result {
                    Ok(()) => part,
                    Err(error) => part.with_error(error),
                };
                env.emit(Effect::Gathered(gather, part));
            }
        }
    }

    fn timer_due(&mut self, env: &mut Env, timer: GroupTimer) {
        let Some(group) = self.groups.get_mut(&timer.group) else { return self.modern_timer_due(env, timer) };
        // No request is waiting for the result. Kafka only logs that the new generation could not start.
        let _ = match &timer.what {
            GroupTimerKind::Join => group.join_timed_out(env),
            GroupTimerKind::Sync => group.sync_timed_out(env),
            GroupTimerKind::Session { member } => group.session_timed_out(env, member),
            _ => Ok(()),
        };
    }

    fn unload(&mut self, env: &mut Env) {
        self.groups.values_mut().for_each(|group| group.unload(env, ErrorCode::NotCoordinator));
    }
}

impl Part {
    pub(super) fn groups(&self) -> usize {
        match self {
            Self::Deleted(results) => results.len(),
            Self::Fetched(_) => 1,
        }
    }
}
