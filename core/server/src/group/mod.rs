//! Classic, consumer, share and streams groups: membership, assignment and committed offsets (Kafka:
//! `GroupCoordinatorService`, `GroupMetadataManager`, `OffsetMetadataManager`).
//!
//! A broker coordinates the groups whose `__consumer_offsets` partition it leads. A [`Shard`] holds the groups of one
//! partition and runs on the runtime in `coordinator`, which writes its records. Clients see the effect of a record
//! only after every in-sync replica has it.
//!
//! After a failover, `coordinator/context.rs` loads the partition, and `shard.rs` rebuilds the groups from its records.

// The records that groups write to the log.
pub mod record;

// One group of the classic protocol, one consumer, share or streams group, and the timers of groups.
pub mod classic;
mod counts;
pub(crate) mod modern;
pub(crate) mod timer;

// All groups of one partition, and their offsets.
pub mod offsets;
pub mod shard;

mod delete_groups;
mod describe_groups;
mod expire;
mod list_groups;
mod offset_commit;
mod offset_delete;
mod offset_fetch;
mod txn_offset_commit;

// The coordinator service across all partitions.
pub(crate) mod effect;
pub mod service;

pub(crate) mod multi_group;
mod requests;
mod view;

#[cfg(test)]
mod tests;

use lab_runtime::reply::Reply;

pub use self::{
    effect::{Continuation, Effect, GroupResponse, Part},
    service::GroupCoordinator,
    shard::Shard,
    txn_offset_commit::MarkerPart,
};

/// The topic in which group coordinators store their state.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// The member id that a client sends before it has been given one.
pub(crate) const UNKNOWN_MEMBER_ID: &str = "";

/// The sender of a request that can add a member: the handle for its response, and its host address.
#[derive(Clone, Debug)]
pub struct Caller {
    pub reply: Reply,
    /// The client's IP address without a port, in Kafka's format, such as `/127.0.0.1`.
    pub host: String,
}

/// The context that is passed to every operation on a group. It gives access to the clock, metadata and config, and
/// lets the operation append records, set timers and send responses.
pub(crate) type Env<'a, 'c> = crate::coordinator::Env<'a, 'c, Shard>;

impl Env<'_, '_> {
    /// Queues `response` for the client immediately, without waiting for any write to `__consumer_offsets` to be
    /// committed.
    pub(crate) fn respond(&mut self, mut reply: Reply, response: impl Into<GroupResponse>) {
        reply.cause = self.ctx.out.cause();
        self.emit(Effect::Answer(reply, response.into()));
    }

    /// Generates a new member id of the form `prefix-UUID` (`ClassicGroup.generateMemberId`).
    pub(crate) fn member_id(&mut self, prefix: &str) -> String {
        let mut bytes = [0_u8; 16];
        self.rng.fill(&mut bytes);
        format!("{prefix}-{}", uuid::Builder::from_random_bytes(bytes).as_uuid())
    }
}
