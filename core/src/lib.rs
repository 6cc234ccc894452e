//! Kafka as pure state machines: the facade over the crates in `core/`.
//!
//! | Crate | Modules | Depends on |
//! |---|---|---|
//! | `lab-common` | [`id`], [`time`], [`hash`], [`random`], [`printable`], [`zoo`] | |
//! | `lab-history` | [`history`] | |
//! | `lab-protocol` | [`wire`], [`acl`], [`authorize`], [`config`], [`assign`] | common |
//! | `lab-storage` | [`disk`], [`log`] | protocol |
//! | `lab-runtime` | [`seam`], [`job`], [`command`], [`reply`], [`net`], [`trace`], [`view`], [`live`] | storage |
//! | `lab-server` | [`broker`], [`replica`], [`group`], [`transaction`], [`controller`], [`raft`], [`metadata`] | runtime |
//! | `lab-client` | [`client`], [`external`], [`tool`] | runtime |
//! | `lab-sim` | [`sim`], [`goal`], [`program`], [`recording`], [`fidelity`] | server, client, history |
//!
//! Start with [`seam`], the interface between a state machine and its driver, or with [`sim::World`], which runs a cluster.
#![forbid(unsafe_code)]

mod deprecated;

pub use lab_client::external;
pub use lab_common::{hash, printable, random, time};
pub use lab_history as history;
pub use lab_protocol::{acl, assign, config};
pub use lab_runtime::{job, metrics, net, quota, reply, seam, stats};
pub use lab_server::{node, raft};
pub use lab_sim::{fidelity, program, recording};
pub use lab_storage::disk;

// These come from the same crates, with the deprecated names of earlier releases added.
pub use self::deprecated::paths::{
    authorize, broker, client, command, controller, coordinator, goal, group, id, live, log, metadata, replica,
    security, sim, tool, trace, transaction, view, wire, zoo,
};

/// Runs the example of the manual's page on this API as a doc test.
#[cfg(doctest)]
#[doc = include_str!("../../docs/rust-api.md")]
struct Manual;
