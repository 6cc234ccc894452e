//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.
#![allow(deprecated, reason = "these names refer to each other")]

use std::collections::BTreeSet;

use bytes::Bytes;
use lab_common::id::{ConnId, NodeId, TopicPartition, Uuid};
use lab_protocol::wire::{
    alter_partition::{AlterPartitionRequest, AlterPartitionResponse},
    batch::Batch,
    error::ErrorCode,
    fetch::{FetchRequest, PartitionData},
    group_records::{OffsetCommitKey, OffsetCommitValue},
    primitive::DecodeError,
};
use lab_runtime::{
    reply::Reply,
    seam::{Ctx, Input, Time},
    trace::EventKind,
};
use lab_storage::disk::DiskError;

use crate::{
    coordinator::{Append, CoordinatorRecord, CoordinatorShard, WriteKind, runtime::CoordinatorRuntime},
    group::{Continuation, Env, GroupCoordinator, Shard, effect::GroupResponse, offsets::Offsets, record::GroupRecord},
    metadata::{image::MetadataImage, loggers::Loggers, quotas::QuotaEntity},
    replica::{
        PartitionKey,
        fetch::PlannedPartition,
        leader::{FollowerFetch, Leadership},
        manager::{CompletedResponse, ReplicaManager},
        partition::Partition,
        purgatory::Purgatory,
        session::{CaughtUp, Requester, SessionContext, Sessions},
    },
    transaction::{self, Markers, Producer, service::TransactionCoordinator},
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

impl<S: CoordinatorShard> crate::coordinator::Env<'_, '_, S> {
    #[deprecated(since = "0.3.0", note = "renamed to `emit`")]
    pub fn tell(&mut self, effect: S::Effect) {
        self.emit(effect)
    }
}

impl<S: CoordinatorShard> CoordinatorRuntime<S> {
    #[deprecated(since = "0.3.0", note = "renamed to `update_high_watermark`")]
    pub fn reached(&mut self, ctx: &mut Ctx, image: &MetadataImage, partition: i32, high_watermark: i64) {
        self.update_high_watermark(ctx, image, partition, high_watermark)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `emit`")]
    pub fn tell(&mut self, effect: S::Effect) {
        self.emit(effect)
    }
}

impl Env<'_, '_> {
    #[deprecated(since = "0.3.0", note = "renamed to `respond`")]
    pub fn answer(&mut self, reply: Reply, respond: impl Into<GroupResponse>) {
        self.respond(reply, respond)
    }
}

impl Offsets {
    #[deprecated(since = "0.3.0", note = "renamed to `add_transactional`")]
    pub fn wait(&mut self, at: i64, producer_id: i64, key: OffsetCommitKey, value: OffsetCommitValue) {
        self.add_transactional(at, producer_id, key, value)
    }
}

impl Loggers {
    #[deprecated(since = "0.3.0", note = "renamed to `take_events`")]
    pub fn take_news(&mut self) -> Vec<EventKind> {
        self.take_events()
    }
}

impl QuotaEntity {
    #[deprecated(since = "0.3.0", note = "renamed to `to_response`")]
    pub fn to_answer(&self) -> Vec<lab_protocol::wire::alter_client_quotas::ResponseEntityData> {
        self.to_response()
    }
}

impl ReplicaManager {
    #[deprecated(since = "0.3.0", note = "renamed to `handle_alter_partition_response`")]
    pub fn isr_answered(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        response: Result<AlterPartitionResponse, ErrorCode>,
    ) {
        self.handle_alter_partition_response(ctx, image, response)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `next_alter_partition_request`")]
    pub fn isr_question(&mut self, now: Time) -> Option<AlterPartitionRequest> {
        self.next_alter_partition_request(now)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `enqueue_changes`")]
    pub fn told(&mut self, ctx: &Ctx, image: &MetadataImage, keys: impl IntoIterator<Item = PartitionKey>) {
        self.enqueue_changes(ctx, image, keys)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `new_fetch_context`")]
    pub fn unfold(
        &mut self,
        request: FetchRequest,
        asker: Requester,
        image: &MetadataImage,
        now: Time,
    ) -> Result<(SessionContext, Vec<PlannedPartition>), ErrorCode> {
        self.new_fetch_context(request, asker, image, now)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `handle_disconnect`")]
    pub fn forget_conn(&mut self, conn: ConnId) {
        self.handle_disconnect(conn)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `complete_delayed_requests`")]
    pub fn settle(&mut self, ctx: &mut Ctx, image: &MetadataImage) {
        self.complete_delayed_requests(ctx, image)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `take_responses`")]
    pub fn take_answers(&mut self) -> Vec<CompletedResponse> {
        self.take_responses()
    }
}

impl Leadership {
    #[deprecated(since = "0.3.0", note = "renamed to `update_fetch_state`")]
    pub fn fetched(&mut self, fetch: FollowerFetch, leader_end: i64, now: Time) -> Option<bool> {
        self.update_fetch_state(fetch, leader_end, now)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `is_at_log_end`")]
    pub fn is_level(&self, id: NodeId, broker_epoch: i64, leader_end: i64) -> bool {
        self.is_at_log_end(id, broker_epoch, leader_end)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `mark_caught_up_until`")]
    pub fn was_level(&mut self, id: NodeId, until: Time) {
        self.mark_caught_up_until(id, until)
    }
}

impl Partition {
    #[deprecated(since = "0.3.0", note = "renamed to `truncate_fully_and_start_at`")]
    pub fn start_over_at(&mut self, ctx: &mut Ctx, offset: i64, why: impl FnOnce() -> String) -> Result<(), DiskError> {
        self.truncate_fully_and_start_at(ctx, offset, why)
    }
}

impl Purgatory {
    #[deprecated(since = "0.3.0", note = "renamed to `cancel`")]
    pub fn forget(&mut self, conn: ConnId) {
        self.cancel(conn)
    }
}

impl Sessions {
    #[deprecated(since = "0.3.0", note = "renamed to `must_respond`")]
    pub fn is_news(
        &mut self,
        response: &SessionContext,
        planned: &PlannedPartition,
        data: &PartitionData,
        bytes: usize,
    ) -> bool {
        self.must_respond(response, planned, data, bytes)
    }

    #[cfg(debug_assertions)]
    #[deprecated(since = "0.3.0", note = "renamed to `was_sent`")]
    pub fn knows(&self, response: &SessionContext, planned: &PlannedPartition, data: &PartitionData) -> bool {
        self.was_sent(response, planned, data)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `mark_idle`")]
    pub fn rest(&mut self, response: &SessionContext, planned: &PlannedPartition) {
        self.mark_idle(response, planned)
    }

    #[cfg(debug_assertions)]
    #[deprecated(since = "0.3.0", note = "renamed to `idle_partitions`")]
    pub fn resting(&self, id: i32) -> impl Iterator<Item = &PlannedPartition> {
        self.idle_partitions(id)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `take_caught_up`")]
    pub fn take_level(&mut self) -> Vec<CaughtUp> {
        self.take_caught_up()
    }

    #[deprecated(since = "0.3.0", note = "renamed to `new_context`")]
    pub fn unfold(
        &mut self,
        request: FetchRequest,
        asker: Requester,
        image: &MetadataImage,
        now: Time,
    ) -> Result<(SessionContext, Vec<PlannedPartition>), ErrorCode> {
        self.new_context(request, asker, image, now)
    }
}

impl TransactionCoordinator {
    #[deprecated(since = "0.3.0", note = "renamed to `handle_markers_written`")]
    pub fn marked(&mut self, ctx: &mut Ctx, image: &MetadataImage, of: &Markers, known: &BTreeSet<TopicPartition>) {
        self.handle_markers_written(ctx, image, of, known)
    }
}

impl transaction::shard::Shard {
    #[deprecated(since = "0.3.0", note = "renamed to `handle_markers_written`")]
    pub fn marked(
        &mut self,
        env: &mut transaction::Env,
        id: &str,
        producer: Producer,
        partitions: &BTreeSet<TopicPartition>,
    ) {
        self.handle_markers_written(env, id, producer, partitions)
    }
}
