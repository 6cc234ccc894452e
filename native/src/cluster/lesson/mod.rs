//! Lessons on a real cluster. `check` runs a lesson's solution scripts, and `exercise` runs its exercise.
//! `distribution` finds Apache Kafka for the exercises that need it.

pub mod check;
pub(crate) mod distribution;
pub(crate) mod exercise;
