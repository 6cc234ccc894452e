//! Former names of `group`, from before its runtime moved to `coordinator`.

use bytes::Bytes;

use crate::{
    coordinator::{Append, CoordinatorRecord, Within},
    group::{GroupCoordinator, Shard, Then, record::GroupRecord},
    id::Uuid,
    metadata::image::MetadataImage,
    seam::Ctx,
    wire::{batch::Batch, error::ErrorCode, primitive::DecodeError},
};

#[deprecated(since = "0.2.0", note = "use `coordinator::error::client_error`")]
pub fn client_error(error: ErrorCode) -> ErrorCode {
    crate::coordinator::error::client_error(error)
}

#[deprecated(since = "0.2.0", note = "use `coordinator::context::Loading`")]
pub type Loading = crate::coordinator::context::Loading;

#[deprecated(since = "0.2.0", note = "use `group::service`")]
pub mod coordinator {
    pub type GroupCoordinator = crate::group::GroupCoordinator;
}

#[deprecated(since = "0.2.0", note = "use `group::classic::member`")]
pub mod member {
    pub type Member = crate::group::classic::member::Member;
}

#[deprecated(since = "0.2.0", note = "use `coordinator::placement` and `hash`")]
pub mod placement {
    pub use crate::{
        coordinator::placement::partition_for,
        hash::{hash_map_slot, java_hash},
    };
}

#[deprecated(since = "0.2.0", note = "use `coordinator::timers` and `group::timer`")]
pub mod timers {
    pub use crate::group::timer::What;
    use crate::{coordinator::timers, group::timer::GroupTimer, id::EventId, seam::Time};

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub struct TimerKey {
        pub partition: i32,
        pub group: String,
        pub what: What,
    }

    #[derive(Clone, Debug, Default)]
    pub struct Timers(timers::Timers<GroupTimer>);

    impl Timers {
        pub fn set(&mut self, TimerKey { partition, group, what }: TimerKey, at: Time, cause: Option<EventId>) {
            self.0.set(partition, GroupTimer { group, what }, at, cause);
        }

        pub fn cancel(&mut self, key: &TimerKey) {
            self.0.cancel(key.partition, &GroupTimer { group: key.group.clone(), what: key.what.clone() });
        }

        pub fn cancel_all(&mut self, partition: i32, group: Option<&str>) {
            self.0.cancel_all(partition, |timer| group.is_none_or(|group| timer.group == group));
        }

        pub fn deadline(&self) -> Option<Time> {
            self.0.deadline()
        }

        pub fn pop(&mut self, now: Time) -> Option<(TimerKey, Option<EventId>)> {
            let ((partition, GroupTimer { group, what }), cause) = self.0.pop(now)?;
            Some((TimerKey { partition, group, what }, cause))
        }

        pub fn session_ends(&self, partition: i32, group: &str, member: &str) -> Option<Time> {
            self.0.when(partition, &GroupTimer { group: group.into(), what: What::Session { member: member.into() } })
        }
    }
}

/// These take precedence over the trait's methods, so they are not marked as deprecated.
impl GroupRecord {
    pub fn encode_key(&self) -> Bytes {
        CoordinatorRecord::encode_key(self)
    }

    pub fn encode_value(&self) -> Option<Bytes> {
        CoordinatorRecord::encode_value(self)
    }

    pub fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self, DecodeError> {
        CoordinatorRecord::decode(key, value)
    }
}

/// The runtime now takes the metadata image. These steps of a group do not read it, so an empty one serves.
#[deprecated(since = "0.2.0", note = "use the methods of `coordinator::CoordinatorRuntime`")]
impl GroupCoordinator {
    pub fn shards(&self) -> impl Iterator<Item = (i32, &Shard)> {
        self.contexts().map(|(partition, context)| (partition, &context.shard))
    }

    pub fn shard(&self, partition: i32) -> Option<&Shard> {
        self.shards().find(|(of, _)| *of == partition).map(|(_, shard)| shard)
    }

    pub fn elected(&mut self, ctx: &Ctx, partition: i32, leader_epoch: i32, start_offset: i64) {
        self.runtime.elected(ctx.now.mono, partition, leader_epoch, start_offset);
    }

    pub fn resigned(&mut self, ctx: &mut Ctx, partition: i32) {
        self.runtime.resigned(ctx, &MetadataImage::default(), partition);
    }

    pub fn loading(&self) -> Vec<(i32, i64)> {
        self.runtime.loading()
    }

    pub fn replay(&mut self, ctx: &mut Ctx, partition: i32, batches: &[Batch], end: bool) {
        self.runtime.replay(ctx, &MetadataImage::default(), partition, batches, end);
    }

    pub fn appended(&mut self, ctx: &mut Ctx, partition: i32, records: &[GroupRecord], end: Option<i64>, then: Then) {
        let append = Append { partition, records: records.to_vec(), within: Within::Nothing, then, cause: None };
        self.runtime.appended(ctx, &MetadataImage::default(), append, Ok(end));
    }

    pub fn append_failed(&mut self, ctx: &mut Ctx, partition: i32, then: Then, error: ErrorCode) {
        let append = Append { partition, records: Vec::new(), within: Within::Nothing, then, cause: None };
        self.runtime.appended(ctx, &MetadataImage::default(), append, Err(error));
    }

    pub fn waiting(&self) -> Vec<i32> {
        self.runtime.waiting()
    }

    pub fn reached(&mut self, ctx: &mut Ctx, partition: i32, high_watermark: i64) {
        self.runtime.reached(ctx, &MetadataImage::default(), partition, high_watermark);
    }

    pub fn topic_deleted(&mut self, ctx: &mut Ctx, topic: &str, topic_id: Uuid) {
        self.topics_deleted(ctx, &MetadataImage::default(), &[(topic.to_owned(), topic_id)]);
    }
}
