//! Kafka as pure state machines: the facade over the crates in `core/`.
//!
//! | Crate | Modules | Depends on |
//! |---|---|---|
//! | `lab-common` | [`id`], [`time`], [`hash`], [`random`], [`printable`], [`zoo`] | |
//! | `lab-protocol` | [`wire`], [`authorize`], [`config`], [`assign`] | common |
//! | `lab-storage` | [`disk`], [`log`] | protocol |
//! | `lab-runtime` | [`seam`], [`job`], [`command`], [`reply`], [`net`], [`trace`], [`view`], [`live`] | storage |
//! | `lab-server` | [`broker`], [`replica`], [`group`], [`transaction`], [`controller`], [`raft`], [`metadata`] | runtime |
//! | `lab-client` | [`client`], [`tool`] | runtime |
//! | `lab-sim` | [`sim`], [`goal`], [`program`], [`recording`], [`fidelity`] | server, client |
//!
//! Start with [`seam`], the interface between a state machine and its driver, or with [`sim::World`], which runs a cluster.
#![forbid(unsafe_code)]

mod deprecated;

pub use lab_client::tool;
pub use lab_common::{hash, printable, random, time, zoo};
pub use lab_protocol::{assign, config};
pub use lab_runtime::{command, job, live, net, reply, seam, view};
pub use lab_server::{controller, coordinator, node, raft, security, transaction};
pub use lab_sim::{fidelity, goal, program, recording};
pub use lab_storage::{disk, log};

// These come from the same crates, with the deprecated names of earlier releases added.
pub use self::deprecated::paths::{authorize, broker, client, group, id, metadata, replica, sim, trace, wire};
