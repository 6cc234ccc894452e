//! The runtime that coordinators stand on (Kafka: `coordinator-common`). A coordinator is a state machine whose records lie in
//! an internal topic: whoever leads a partition of that topic coordinates what belongs to it. All that is the same for
//! groups, transactions and whatever else is coordinated is here, and knows nothing of them.
//!
//! What a coordinator brings is a [`CoordinatorShard`]. What it gets is a [`CoordinatorRuntime`], which owns a shard for each
//! partition that its broker leads: loads it from the log, refuses requests while it cannot answer them, writes its records,
//! and lets it go on when every in-sync replica has them. The runtime touches neither log nor connection: it asks for both with
//! [`Effect`]s, which the broker (`broker/coordinators.rs`) performs.

// What one shard brings, and what it is given.
pub mod env;
pub mod shard;
pub mod timers;

// One partition, and all of them.
pub mod context;
pub mod runtime;

pub mod error;
pub mod placement;

#[cfg(test)]
mod tests;

pub use self::{
    context::CoordinatorContext,
    env::{Append, Effect, Env, Within},
    runtime::CoordinatorRuntime,
    shard::{CoordinatorRecord, CoordinatorShard},
};
