//! Group coordinator timers.

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupTimer {
    pub group: String,
    pub what: GroupTimerKind,
}

/// Identifies which of a group's timeouts a timer is for: the join phase, the sync phase or a member's session.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GroupTimerKind {
    /// The timer that ends the join phase of a rebalance. It runs for the rebalance timeout, or for the initial
    /// rebalance delay if the group was empty.
    Join,
    /// The timeout for the members of this generation to send SyncGroup.
    Sync,
    /// The timer that fires when this member's session times out.
    Session { member: String },
}
