//! Kafka as deterministic state machines, and a simulator that runs them. ARCHITECTURE.md describes the crates behind
//! this facade.
//!
//! Start with [`sim::World`], which runs a cluster. Only the supported API is documented here. The hidden modules exist
//! so that the project's crates can call each other.
#![forbid(unsafe_code)]

mod deprecated;

#[doc(inline)]
pub use lab_common::time;

// The modules of `deprecated::paths` add the names of earlier releases to those of the crates.
pub use self::deprecated::paths::{command, goal, id, sim, trace, view};
#[doc(hidden)]
pub use {
    self::deprecated::paths::{
        authorize, broker, client, controller, coordinator, group, live, log, metadata, replica, security, tool,
        transaction, wire, zoo,
    },
    lab_client::external,
    lab_common::{hash, printable, random},
    lab_history as history,
    lab_protocol::{acl, assign, config, release},
    lab_runtime::{job, metrics, net, quota, remote, reply, seam, stats},
    lab_server::{node, raft},
    lab_sim::{fidelity, program, recording},
    lab_storage::disk,
};

/// Runs the example of the manual's page on this API as a doc test.
#[cfg(doctest)]
#[doc = include_str!("../../docs/rust-api.md")]
struct Manual;
