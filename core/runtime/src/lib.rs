//! The runtime that every state machine is written against.
//!
//! Start with [`machine`], the interface between a state machine and its driver. [`net`] manages connections on top of it.
//! [`trace`] and [`view`] describe a running cluster to the page, and [`live`] carries them over a WebSocket.
#![forbid(unsafe_code)]

pub mod command;
pub mod job;
pub mod live;
pub mod machine;
pub mod metrics;
pub mod net;
pub mod placement;
pub mod quota;
pub mod remote;
pub mod reply;
pub mod stats;
pub mod trace;
pub mod view;
