//! Lessons on a real cluster. `prepare` sets up a scenario's initial state, `clients` runs its clients (`member` is one
//! consumer), `check` runs a lesson's solution scripts, and `exercise` runs its exercise.

pub mod check;
pub mod clients;
pub(crate) mod exercise;
mod member;
pub mod prepare;

pub use crate::deprecated::lesson::*;
