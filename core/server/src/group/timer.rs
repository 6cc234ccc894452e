//! Group coordinator timers.

use super::Env;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupTimer {
    pub group: String,
    pub what: GroupTimerKind,
}

/// Identifies which of a group's timeouts a timer is for. The first three belong to classic groups.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GroupTimerKind {
    /// The timer that ends the join phase of a rebalance. It runs for the rebalance timeout, or for the initial
    /// rebalance delay if the group was empty.
    Join,
    /// The timeout for the members of this generation to send SyncGroup.
    Sync,
    /// The timer that fires when this member's session times out.
    Session { member: String },
    /// The session timeout of a member of a consumer, share or streams group.
    MemberSession { member: String },
    /// The time that a member of a consumer or streams group has to revoke its partitions or tasks.
    Revocation { member: String },
    /// The time that a classic member of a consumer group has to rejoin.
    MemberJoin { member: String },
    /// The time that a classic member of a consumer group has to send SyncGroup.
    MemberSync { member: String },
    /// The time for which a streams group that was empty waits for more members before it assigns tasks.
    InitialDelay,
}

impl GroupTimerKind {
    pub(super) fn is_classic(&self) -> bool {
        matches!(self, Self::Join | Self::Sync | Self::Session { .. })
    }
}

impl Env<'_, '_> {
    /// Cancels the timers of `group` whose kind `is_selected`.
    pub(super) fn cancel_group_timers(&mut self, group: &str, is_selected: fn(&GroupTimerKind) -> bool) {
        let first = GroupTimer { group: group.to_owned(), what: GroupTimerKind::Join };
        let of_group = self.timers_from(first).take_while(|timer| timer.group == group);
        let selected: Vec<GroupTimer> = of_group.filter(|timer| is_selected(&timer.what)).cloned().collect();
        for timer in &selected {
            self.cancel_timer(timer);
        }
    }
}
