//! Explains a cluster from its view and events: what is wrong, what led to it, and what to try next. It draws nothing.
#![forbid(unsafe_code)]

pub mod cause;
pub mod cluster;
pub mod moves;
pub mod narrative;
pub mod reconciliation;
pub mod status;
mod subject;
mod tone;

pub use self::{subject::Subject, tone::Tone};
