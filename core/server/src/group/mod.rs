//! Consumer groups, the classic protocol: who is a member, who reads which partition, and how far each group has read
//! (Kafka: `GroupCoordinatorService`, `GroupMetadataManager`, `OffsetMetadataManager`).
//!
//! A broker coordinates the groups whose partition of `__consumer_offsets` it leads. A [`Shard`] holds the groups of one
//! partition and stands upon the runtime of `coordinator`, which writes its records; only when every in-sync replica has them
//! does anybody hear of what they hold.

// What a group leaves in the log.
pub mod record;

// One group of the classic protocol, and the timers of groups.
pub mod classic;
pub mod timer;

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

// All of them.
pub mod effect;
pub mod service;

mod requests;
pub mod several;
mod view;

#[cfg(test)]
mod tests;

pub use self::{
    effect::{Answer, Effect, Part, Then},
    service::GroupCoordinator,
    shard::Shard,
    txn_offset_commit::MarkerPart,
};

use lab_runtime::reply::Reply;

/// The topic that coordinators keep their state in.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// The member id of who has none yet.
pub const UNKNOWN_MEMBER_ID: &str = "";

/// A group's client as its broker knows it: what goes into the list of members.
#[derive(Clone, Debug)]
pub struct Caller {
    pub reply: Reply,
    /// Address without a port, as Kafka prints it: `/127.0.0.1`.
    pub host: String,
}

/// What every step of a group may use.
pub(crate) type Env<'a, 'c> = crate::coordinator::Env<'a, 'c, Shard>;

impl Env<'_, '_> {
    /// Answers at once.
    pub fn answer(&mut self, mut reply: Reply, answer: impl Into<Answer>) {
        reply.cause = self.ctx.out.cause();
        self.tell(Effect::Answer(reply, answer.into()));
    }

    /// A fresh member id (`ClassicGroup.generateMemberId`).
    pub fn member_id(&mut self, prefix: &str) -> String {
        let mut bytes = [0_u8; 16];
        self.rng.fill(&mut bytes);
        (bytes[6], bytes[8]) = ((bytes[6] & 0x0f) | 0x40, (bytes[8] & 0x3f) | 0x80);
        let hex: String = bytes.iter().map(|b| format!("{b:02x}")).collect();
        format!("{prefix}-{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
    }
}
