//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.
#![allow(deprecated, reason = "these names refer to each other")]

use std::collections::BTreeSet;

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId, TopicPartition, Uuid},
    renamed,
};
use lab_protocol::wire::{
    alter_partition::{AlterPartitionRequest, AlterPartitionResponse},
    batch::Batch,
    error::ErrorCode,
    fetch::{FetchRequest, PartitionData},
    group_records::{OffsetCommitKey, OffsetCommitValue},
    primitive::DecodeError,
};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    reply::Reply,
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
    renamed!(tell => emit(&mut Self, effect: S::Effect));
}

impl<S: CoordinatorShard> CoordinatorRuntime<S> {
    renamed!(reached => update_high_watermark(&mut Self, ctx: &mut Ctx, image: &MetadataImage, partition: i32,
        high_watermark: i64));
    renamed!(tell => emit(&mut Self, effect: S::Effect));
}

impl Env<'_, '_> {
    renamed!(answer => respond(&mut Self, reply: Reply, respond: impl Into<GroupResponse>));
}

impl Offsets {
    renamed!(wait => add_transactional(&mut Self, at: i64, producer_id: i64, key: OffsetCommitKey,
        value: OffsetCommitValue));
}

impl Loggers {
    renamed!(take_news => take_events(&mut Self) -> Vec<EventKind>);
}

impl QuotaEntity {
    renamed!(to_answer => to_response(&Self) -> Vec<lab_protocol::wire::alter_client_quotas::ResponseEntityData>);
}

impl ReplicaManager {
    renamed!(isr_answered => handle_alter_partition_response(&mut Self, ctx: &mut Ctx, image: &MetadataImage,
        response: Result<AlterPartitionResponse, ErrorCode>));
    renamed!(isr_question => next_alter_partition_request(&mut Self, now: Time) -> Option<AlterPartitionRequest>);
    renamed!(told => enqueue_changes(&mut Self, ctx: &Ctx, image: &MetadataImage,
        keys: impl IntoIterator<Item = PartitionKey>));
    renamed!(unfold => new_fetch_context(&mut Self, request: FetchRequest, asker: Requester, image: &MetadataImage,
        now: Time) -> Result<(SessionContext, Vec<PlannedPartition>), ErrorCode>);
    renamed!(forget_conn => handle_disconnect(&mut Self, conn: ConnId));
    renamed!(settle => complete_delayed_requests(&mut Self, ctx: &mut Ctx, image: &MetadataImage));
    renamed!(take_answers => take_responses(&mut Self) -> Vec<CompletedResponse>);
}

impl Leadership {
    renamed!(fetched => update_fetch_state(&mut Self, fetch: FollowerFetch, leader_end: i64,
        now: Time) -> Option<bool>);
    renamed!(is_level => is_at_log_end(&Self, id: NodeId, broker_epoch: i64, leader_end: i64) -> bool);
    renamed!(was_level => mark_caught_up_until(&mut Self, id: NodeId, until: Time));
}

impl Partition {
    renamed!(start_over_at => truncate_fully_and_start_at(&mut Self, ctx: &mut Ctx, offset: i64,
        why: impl FnOnce() -> String) -> Result<(), DiskError>);
}

impl Purgatory {
    renamed!(forget => cancel(&mut Self, conn: ConnId));
}

impl Sessions {
    renamed!(is_news => must_respond(&mut Self, response: &SessionContext, planned: &PlannedPartition,
        data: &PartitionData, bytes: usize) -> bool);

    renamed!(knows => was_sent(&Self, response: &SessionContext, planned: &PlannedPartition,
        data: &PartitionData) -> bool);
    renamed!(rest => mark_idle(&mut Self, response: &SessionContext, planned: &PlannedPartition));

    renamed!(resting => idle_partitions(&Self, id: i32) -> impl Iterator<Item = &PlannedPartition>);
    renamed!(take_level => take_caught_up(&mut Self) -> Vec<CaughtUp>);
    renamed!(unfold => new_context(&mut Self, request: FetchRequest, asker: Requester, image: &MetadataImage,
        now: Time) -> Result<(SessionContext, Vec<PlannedPartition>), ErrorCode>);
}

impl TransactionCoordinator {
    renamed!(marked => handle_markers_written(&mut Self, ctx: &mut Ctx, image: &MetadataImage, of: &Markers,
        known: &BTreeSet<TopicPartition>));
}

impl transaction::shard::Shard {
    renamed!(marked => handle_markers_written(&mut Self, env: &mut transaction::Env, id: &str, producer: Producer,
        partitions: &BTreeSet<TopicPartition>));
}
