//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.
#![allow(deprecated, reason = "these names refer to each other")]

use bytes::Bytes;
use lab_common::id::{ConnId, Uuid};
use lab_protocol::wire::{batch::Batch, error::ErrorCode, primitive::DecodeError};
use lab_runtime::seam::{Ctx, Input};

use crate::{
    coordinator::{Append, CoordinatorRecord, WriteKind},
    group::{Continuation, GroupCoordinator, Shard, record::GroupRecord},
    metadata::image::MetadataImage,
    replica::{manager::ReplicaManager, session::Sessions},
};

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

    pub fn appended(
        &mut self,
        ctx: &mut Ctx,
        partition: i32,
        records: &[GroupRecord],
        end: Option<i64>,
        then: Continuation,
    ) {
        let append = Append { partition, records: records.to_vec(), within: WriteKind::Nothing, then, cause: None };
        self.runtime.appended(ctx, &MetadataImage::default(), append, Ok(end));
    }

    pub fn append_failed(&mut self, ctx: &mut Ctx, partition: i32, then: Continuation, error: ErrorCode) {
        let append = Append { partition, records: Vec::new(), within: WriteKind::Nothing, then, cause: None };
        self.runtime.appended(ctx, &MetadataImage::default(), append, Err(error));
    }

    pub fn waiting(&self) -> Vec<i32> {
        self.runtime.waiting()
    }

    pub fn reached(&mut self, ctx: &mut Ctx, partition: i32, high_watermark: i64) {
        self.runtime.update_high_watermark(ctx, &MetadataImage::default(), partition, high_watermark);
    }

    pub fn topic_deleted(&mut self, ctx: &mut Ctx, topic: &str, topic_id: Uuid) {
        self.topics_deleted(ctx, &MetadataImage::default(), &[(topic.to_owned(), topic_id)]);
    }
}

#[deprecated(since = "0.2.0", note = "use `handle_connection` and `sessions`")]
impl ReplicaManager {
    pub fn owns_conn(&self, conn: ConnId) -> bool {
        self.fetchers.values().any(|fetcher| fetcher.network.owns(conn))
    }

    pub fn fetcher_opened(&mut self, ctx: &mut Ctx, conn: ConnId) {
        let opened = Input::Opened { conn, listener: None, peer: String::new(), principal: String::new() };
        self.handle_connection(ctx, conn, &opened);
    }

    pub fn fetcher_frame(&mut self, ctx: &mut Ctx, conn: ConnId, bytes: &Bytes) {
        self.handle_connection(ctx, conn, &Input::Frame { conn, bytes: bytes.clone(), cause: None });
    }

    pub fn fetcher_closed(&mut self, ctx: &mut Ctx, conn: ConnId) {
        self.handle_connection(ctx, conn, &Input::Closed { conn });
    }

    pub fn sessions_mut(&mut self) -> &mut Sessions {
        &mut self.sessions
    }
}
