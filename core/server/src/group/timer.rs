//! The timers of groups.

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupTimer {
    pub group: String,
    pub what: What,
}

/// What is due.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum What {
    /// Members were given their time to join; or a new group its time for more of them.
    Join,
    /// Members of this generation were given their time to fetch their assignment.
    Sync,
    /// Nothing was heard of the member for its session timeout.
    Session { member: String },
}
