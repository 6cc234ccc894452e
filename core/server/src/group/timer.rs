//! Group coordinator timers.

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupTimer {
    pub group: String,
    pub what: GroupTimerKind,
}

/// The timeout that a group timer tracks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GroupTimerKind {
    /// The rebalance timeout for members to join, or the initial rebalance delay of a new group.
    Join,
    /// The timeout for the members of this generation to send SyncGroup.
    Sync,
    /// The member's session timeout.
    Session { member: String },
}
