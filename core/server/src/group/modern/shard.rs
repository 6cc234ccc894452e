//! The consumer, share and streams groups of one `__consumer_offsets` partition: replaying their records, and their
//! timers.

use lab_common::sorted::SortedSet;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::view::GroupType;

use super::{
    Change, Downgrade, GroupError, Kind, Member, MemberState, ModernGroup, draft::Draft, record::ModernRecord,
};
use crate::group::{
    Continuation, Env, Shard,
    classic::{ClassicGroup, State},
    timer::{GroupTimer, GroupTimerKind},
};

/// The delay before a timer fires again if the log rejected its records.
const TIMER_RETRY_MS: u64 = 500;
/// The number of a group's postponed timers that retry in the next millisecond. With several, one that was cancelled in
/// the meantime leaves no turn unused.
const EAGER_TIMERS: u64 = 8;

/// Lets one timer of a group write in each millisecond, because timers that are due together fire before any of their
/// records are applied. Times are monotonic.
#[derive(Clone, Debug, Default)]
pub(super) struct TimerTurns {
    wrote_at_ms: Option<u64>,
    /// The number of timers that were postponed since that write.
    postponed: u64,
    /// The latest time to which a timer was postponed.
    last_retry_ms: u64,
}

impl TimerTurns {
    /// Returns the delay after which a timer must fire again, or `None` if it may write now.
    fn postpone(&mut self, env: &Env) -> Option<u64> {
        let now_ms = env.now().as_ms();
        if self.wrote_at_ms != Some(now_ms) {
            self.wrote_at_ms = Some(now_ms);
            self.postponed = 0;
            return None;
        }

        self.postponed += 1;
        // In a recording of 0.6.0 or earlier, all timers are eager.
        if self.postponed <= EAGER_TIMERS || !env.ctx.disk.reads_index_pages() {
            return Some(1);
        }
        // If all retried in every millisecond, the expiry of a whole group would take quadratic work.
        self.last_retry_ms = self.last_retry_ms.max(now_ms) + 1;
        Some(self.last_retry_ms - now_ms)
    }
}

impl Shard {
    /// Returns the group `id`, or GROUP_ID_NOT_FOUND if there is none of `group_type`.
    pub(super) fn modern_group(&self, id: &str, group_type: GroupType) -> Result<&ModernGroup, GroupError> {
        let message = match self.modern.get(id) {
            Some(group) if group.group_type() == group_type => return Ok(group),
            None if !self.groups.contains_key(id) => format!("Group {id} not found."),
            _ => format!("Group {id} is not a {} group.", group_type.name()),
        };
        Err(GroupError::new(ErrorCode::GroupIdNotFound, message))
    }

    /// Starts an operation on the group `id`. Fails like [`Self::modern_group`].
    pub(super) fn draft(&mut self, id: &str, group_type: GroupType) -> Result<Draft<'_>, GroupError> {
        self.modern_group(id, group_type)?;
        Ok(Draft::of(self.modern.get_mut(id).expect("the group was just found")))
    }

    pub(in crate::group) fn replay_modern(&mut self, record: &ModernRecord, now_ms: i64) {
        let ModernRecord { group: id, group_type, change, .. } = record;
        let group = self.modern.get_mut(id).filter(|group| group.group_type() == *group_type);
        match (group, change) {
            (Some(_), Change::Epoch(None)) => {
                self.modern.remove(id);
                if !self.offsets.partitions_of(id).is_empty() {
                    self.ensure_group(id, now_ms);
                }
            }
            (Some(group), Change::Member(member_id, None)) => {
                group.apply(change);
                group.transient.streams.member_removed(member_id, group.members.is_empty());
            }
            (Some(group), _) => group.apply(change),
            (None, _) if change.is_tombstone() => {}
            (None, _) => {
                // After compaction, an offset commit can precede its group's records, and has created a classic group.
                self.groups.remove(id);
                let mut group = ModernGroup::new(id, *group_type);
                group.apply(change);
                self.modern.insert(id.clone(), group);
            }
        }
    }

    /// Applies a record that the log has just accepted, and traces its events.
    pub(in crate::group) fn modern_written(&mut self, env: &mut Env, mut record: ModernRecord) {
        for event in std::mem::take(&mut record.events) {
            env.ctx.out.trace(|| event);
        }
        match record.change {
            Change::Downgrade(downgrade) => self.resume_as_classic(env, &record.group, *downgrade),
            Change::Topology(None) => {
                env.cancel_timer(&GroupTimer { group: record.group.clone(), what: GroupTimerKind::InitialDelay });
                self.replay_modern(&record, env.ctx.now.wall_ms);
            }
            _ => self.replay_modern(&record, env.ctx.now.wall_ms),
        }
    }

    fn resume_as_classic(&mut self, env: &mut Env, id: &str, Downgrade { value, protocols }: Downgrade) {
        env.cancel_group_timers(id, |_| true);
        let mut group = ClassicGroup::from_record(id, &value);
        for (member_id, protocols) in protocols {
            group.edit_member(&member_id, |member| member.protocols = protocols);
        }
        group.members.keys().for_each(|member| group.refresh_session(env, member));
        group.finish_downgrade(env);
        self.groups.insert(id.to_owned(), group);
    }

    /// Removes the member whose timer has expired, or ends the initial delay of a streams group.
    pub(in crate::group) fn modern_timer_due(&mut self, env: &mut Env, timer: GroupTimer) {
        let Some(group) = self.modern.get_mut(&timer.group) else { return };
        let (id, why, applies): (_, _, fn(&Member) -> bool) = match &timer.what {
            GroupTimerKind::MemberSession { member } => (member, "its session timed out", |_| true),
            GroupTimerKind::Revocation { member } => {
                (member, "it did not revoke its partitions within the rebalance timeout", |member| {
                    member.current.state == MemberState::Unrevoked && member.current.epoch >= 0 && !member.is_classic()
                })
            }
            GroupTimerKind::MemberJoin { member } => {
                (member, "it did not rejoin within the rebalance timeout", Member::is_classic)
            }
            GroupTimerKind::MemberSync { member } => {
                (member, "it did not send SyncGroup within the rebalance timeout", Member::is_classic)
            }
            GroupTimerKind::InitialDelay => return group.initial_delay_ended(env, timer),
            GroupTimerKind::Join | GroupTimerKind::Sync | GroupTimerKind::Session { .. } => return,
        };
        if !group.members.get(id).is_some_and(|member| applies(member)) {
            return;
        }
        if let Some(delay_ms) = group.transient.timer_turns.postpone(env) {
            return env.set_timer(timer, delay_ms);
        }
        let mut draft = Draft::of(group);
        draft.fence(env, &SortedSet::from([id.clone()]), why);
        env.append(draft.records, Continuation::Nothing);
        env.set_timer(timer, TIMER_RETRY_MS);
    }
}

impl ClassicGroup {
    /// Starts the rebalance that a downgraded group still needs, if its record has members but no leader.
    pub(in crate::group) fn finish_downgrade(&mut self, env: &mut Env) {
        if self.leader.is_none() && self.is_in(State::Stable) {
            self.leader = self.members.keys().next().cloned();
            // No request is waiting that could receive the error.
            let _ = self.prepare_rebalance(env, "the group was converted to the classic protocol");
        }
    }
}

impl ModernGroup {
    /// Starts the timers after the coordinator has loaded the group (`GroupMetadataManager.onLoaded`).
    pub(in crate::group) fn loaded(&self, env: &mut Env) {
        for (id, member) in &self.members {
            self.refresh_session(env, id);
            if member.current.state == MemberState::Unrevoked {
                env.set_timer(
                    self.timer(GroupTimerKind::Revocation { member: id.clone() }),
                    member.rebalance_timeout_ms(),
                );
            }
        }
    }

    /// Computes the first target assignment. If that fails, the next heartbeat does (`computeDelayedTargetAssignment`).
    fn initial_delay_ended(&mut self, env: &mut Env, timer: GroupTimer) {
        if let Some(delay_ms) = self.transient.timer_turns.postpone(env) {
            return env.set_timer(timer, delay_ms);
        }
        let transient = std::mem::take(&mut self.transient.streams);
        let mut draft = Draft::of(self);
        draft.assign_tasks(env, &transient);
        let records = draft.into_records();
        self.transient.streams = transient;

        if !records.is_empty() {
            env.append(records, Continuation::Nothing);
        }
    }

    pub(super) fn timer(&self, what: GroupTimerKind) -> GroupTimer {
        GroupTimer { group: self.id.clone(), what }
    }

    /// Restarts a member's session. Its timeout is a group config, unless the member uses the classic protocol.
    pub(super) fn refresh_session(&self, env: &mut Env, member_id: &str) {
        let timeout_ms = match &self.members[member_id].subscription.classic {
            Some(classic) => u64::try_from(classic.session_timeout_ms).unwrap_or(0),
            None if self.is_streams() => self.config(env, "streams.session.timeout.ms").unwrap_or(45_000),
            None if self.is_share() => {
                self.setting(env, "share.session.timeout.ms", env.config.group_share_session_timeout_ms)
            }
            None => self.setting(env, "consumer.session.timeout.ms", env.config.group_consumer_session_timeout_ms),
        };
        env.set_timer(self.timer(GroupTimerKind::MemberSession { member: member_id.to_owned() }), timeout_ms);
    }

    pub(super) fn heartbeat_interval_ms(&self, env: &Env) -> i32 {
        let ms = match self.kind {
            Kind::Consumer(_) => {
                self.setting(env, "consumer.heartbeat.interval.ms", env.config.group_consumer_heartbeat_interval_ms)
            }
            Kind::Share(_) => {
                self.setting(env, "share.heartbeat.interval.ms", env.config.group_share_heartbeat_interval_ms)
            }
            Kind::Streams(_) => self.config(env, "streams.heartbeat.interval.ms").unwrap_or(5000),
        };
        i32::try_from(ms).unwrap_or(i32::MAX)
    }
}

impl Member {
    pub(super) fn rebalance_timeout_ms(&self) -> u64 {
        u64::try_from(self.subscription.rebalance_timeout_ms).unwrap_or(0)
    }
}
