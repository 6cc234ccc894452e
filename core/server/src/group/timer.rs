//! Group coordinator timers.

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupTimer {
    pub group: String,
    pub what: GroupTimerKind,
}

/// The timeout that a group timer tracks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GroupTimerKind {
    /// The timer that ends the join phase of a rebalance. It runs for the rebalance timeout, or for the initial
    /// rebalance delay if the group was empty.
    Join,
    /// The timeout for the members of this generation to send SyncGroup.
    Sync,
    /// The member's session timeout.
    Session { member: String },
}
