//! A lesson on a running cluster: the learner's progress, and what is tried on forks of that cluster.

pub mod alert;
pub(crate) mod changes;
pub(crate) mod fork;
pub(crate) mod moment;
pub(crate) mod outlook;
pub(crate) mod progress;
pub mod sizing;
pub mod what_if;
