//! A lesson on a running cluster: the learner's progress, and what is tried on forks of that cluster.

pub mod alert;
pub mod changes;
pub(crate) mod fork;
pub(crate) mod moment;
pub mod outlook;
pub mod progress;
pub mod sizing;
pub mod what_if;
