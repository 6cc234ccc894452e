//! The tasks of a streams group's members (KIP-1071).

use std::fmt;

use lab_common::text::plural;
use serde::{Deserialize, Serialize};

/// A task: one partition number of a subtopology's input topics. Kafka Streams writes it as `0_1`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TaskId {
    pub subtopology: String,
    pub partition: i32,
}

/// Tasks by role. Each list is sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tasks {
    /// The tasks whose input is processed.
    pub active: Vec<TaskId>,
    /// The tasks whose state is kept up to date from the changelog, for a fast failover.
    pub standby: Vec<TaskId>,
    /// The tasks whose state is restored before they become active.
    pub warmup: Vec<TaskId>,
}

/// The tasks of one member of a streams group, as its coordinator sees them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberTasks {
    /// Identifies the application instance. Each of its stream threads is a member.
    pub process_id: String,
    pub assigned: Tasks,
    /// The tasks that the member still has, but has been asked to revoke.
    pub revoking: Tasks,
    /// The tasks that the member will have once the group is stable.
    pub target: Tasks,
}

impl Tasks {
    pub fn is_empty(&self) -> bool {
        self.active.is_empty() && self.standby.is_empty() && self.warmup.is_empty()
    }
}

impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{}_{}", self.subtopology, self.partition)
    }
}

/// Writes, for example, `active tasks 0_0, 0_1 and standby task 0_2`.
impl fmt::Display for Tasks {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let mut separator = "";
        for (role, tasks) in [("active", &self.active), ("standby", &self.standby), ("warm-up", &self.warmup)] {
            let Some((first, others)) = tasks.split_first() else { continue };
            write!(f, "{separator}{role} {} {first}", plural(others.len() + 1, "task"))?;
            others.iter().try_for_each(|task| write!(f, ", {task}"))?;
            separator = " and ";
        }
        if self.is_empty() { f.write_str("no tasks") } else { Ok(()) }
    }
}
