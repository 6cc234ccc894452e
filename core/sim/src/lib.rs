//! The simulator, which runs servers and clients in one deterministic [`sim::World`], with its invariant checkers and fuzzer.
//!
//! [`goal`] is the query language of lessons, [`recording`] replays a real process, and [`fidelity`] lists the differences
//! from Apache Kafka.
#![forbid(unsafe_code)]

pub mod fidelity;
pub mod goal;
pub mod program;
pub mod recording;
pub mod sim;
