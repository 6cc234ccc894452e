//! Lessons on a real cluster. `check` runs a lesson's solution scripts, and `exercise` runs its exercise.

pub mod check;
pub(crate) mod exercise;
