//! The coordinator runtime (Kafka: `coordinator-common`). A coordinator is a state machine whose records are stored in
//! an internal topic, and the leader of each partition coordinates the keys that map to it. This module holds the logic
//! that group, transaction and other coordinators share, and depends on none of them.
//!
//! A coordinator implements [`CoordinatorShard`]. Its [`CoordinatorRuntime`] owns one shard for each partition that the
//! broker leads. The runtime loads the shard from the log, rejects requests until it is loaded, appends its records,
//! and resumes it once all in-sync replicas have them. It does no I/O itself: it emits [`Effect`]s, which the broker
//! performs (`broker/coordinators.rs`).
//!
//! Loading after a failover is in `context.rs` (`CoordinatorContext::replay`). The broker reads the batches
//! (`replay_coordinator` in `broker/coordinators.rs`), and each shard applies the records ([`CoordinatorShard::replay`]
//! in `group/shard.rs` and `transaction/shard.rs`).
//!
//! # Add a coordinator
//!
//! The smallest example is `core/server/src/coordinator/tests/counters.rs`.
//!
//! 1. In a new module of `core/server/src`, write the record type, the state of one partition (`CoordinatorShard`), and
//!    the service that receives requests and passes them to the runtime. `GroupCoordinator` is such a service.
//! 2. Add it as a broker component (`broker/component.rs`), following `core/server/src/broker/groups.rs`. Call
//!    `update_coordinator` from `leadership_changed`, and `drive_coordinator` from `poll`. Implement `Coordinator` for
//!    the shard, to send its responses.
//! 3. Map its key type to its topic in `core/server/src/broker/find_coordinator.rs`.
//! 4. Add its APIs, as `docs/develop/how-to.md` describes.

// The shard interface, and the services that a shard can use.
pub mod env;
pub mod shard;
pub mod timers;

// Per-partition state, and the runtime that owns it.
pub(crate) mod context;
pub(crate) mod runtime;

pub mod error;
pub(crate) mod framing;
pub mod placement;

#[cfg(test)]
mod tests;

pub(crate) use self::runtime::CoordinatorRuntime;
pub use self::{
    context::CoordinatorContext,
    env::{Append, Effect, Env, WriteKind},
    shard::{CoordinatorRecord, CoordinatorShard},
};
