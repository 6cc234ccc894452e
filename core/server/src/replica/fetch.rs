//! Serving fetches, of consumers and of followers: read what there is, or wait for it (`ReplicaManager.fetchMessages`).

use std::{cmp::Ordering, sync::Arc};

use super::{
    PartitionKey,
    leader::FollowerFetch,
    manager::{Answer, ReplicaManager},
    partition::Partition,
    purgatory::ParkedFetch,
    session::{Asker, Level, SessionAnswer},
};
use crate::metadata::image::MetadataImage;
use lab_common::bug;
use lab_common::id::{NodeId, Uuid};
use lab_protocol::wire::{
    error::ErrorCode,
    fetch::{
        AbortedTransaction, EpochEndOffset, FetchRequest, FetchResponse, FetchableTopicResponse, LeaderIdAndEpoch,
        NodeEndpoint, PartitionData,
    },
    records::Records,
};
use lab_runtime::{
    reply::Reply,
    seam::{Ctx, Time},
};
use lab_storage::{
    disk::Disk,
    log::{AbortedTxn, Backlog, ReadError},
};

/// From this version on consumers tell their rack, or that they have none (KIP-392).
const RACK_SINCE: i16 = 11;

/// The longest wait of a fetch from beyond the readable end. Kafka responds immediately and the consumer retries immediately,
/// which on a simulated link without latency would stop time.
const AHEAD_WAIT_MS: u64 = 10;

/// A fetch request with its topics looked up and its session unfolded.
#[derive(Clone, Debug)]
pub struct FetchPlan {
    /// Set when a follower asks.
    pub replica: Option<Replica>,
    pub min_bytes: usize,
    /// Below 0 nothing can be read.
    pub max_bytes: i32,
    /// `isolation.level=read_committed`.
    pub read_committed: bool,
    /// Topics by id, not by name (Fetch v13).
    pub by_id: bool,
    pub version: i16,
    pub partitions: Vec<PlannedPartition>,
    pub session: SessionAnswer,
    /// Sorted indexes of the partitions that had records to read when the fetch began to wait.
    pub behind: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Replica {
    pub id: NodeId,
    /// -1: not told.
    pub epoch: i64,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PlannedPartition {
    /// Asked by id it is found out, and empty until there is such a topic.
    pub topic: Arc<str>,
    /// Zero when asked by name.
    pub topic_id: Uuid,
    /// Or why there is no such partition.
    pub key: Result<PartitionKey, ErrorCode>,
    pub index: i32,
    pub current_leader_epoch: i32,
    pub fetch_offset: i64,
    /// -1: not told.
    pub last_fetched_epoch: i32,
    pub log_start_offset: i64,
    /// Below 0 nothing can be read.
    pub max_bytes: i32,
    /// Its place in the session.
    pub order: u64,
}

impl PlannedPartition {
    /// It is answered before its log is looked for (`KafkaApis.handleFetchRequest`).
    pub fn is_erroneous(&self) -> bool {
        use ErrorCode::{TopicAuthorizationFailed, UnknownTopicId, UnknownTopicOrPartition};
        matches!(self.key, Err(UnknownTopicId | UnknownTopicOrPartition | TopicAuthorizationFailed))
    }
}

impl FetchPlan {
    /// The partitions here that it could wait for, and where they stand in it.
    pub fn keys(&self) -> impl Iterator<Item = (PartitionKey, usize)> {
        self.partitions.iter().enumerate().filter_map(|(at, p)| Some((p.key.ok()?, at)))
    }
}

/// What one partition gave.
struct Slice {
    data: PartitionData,
    bytes: usize,
    /// A reason to answer at once: an error, or the fetcher's log diverges.
    urgent: bool,
    /// The fetcher has all there is, so that only a change of the partition can bring more.
    is_level: bool,
    /// The fetch offset compared with the end of what the fetcher may read. `Equal` if the slice is urgent.
    position: Ordering,
}

impl ReplicaManager {
    /// What a request asks for, and the session that it belongs to.
    pub fn unfold(
        &mut self,
        request: FetchRequest,
        asker: Asker,
        image: &MetadataImage,
        now: Time,
    ) -> Result<(SessionAnswer, Vec<PlannedPartition>), ErrorCode> {
        let unfolded = self.sessions.unfold(request, asker, image, now);
        self.note_level();
        unfolded
    }

    pub fn close_session(&mut self, id: i32) {
        self.sessions.close(id);
        self.note_level();
    }

    /// Its log, its high watermark, or what the controller says of it may be another: whoever fetches it looks again.
    pub(super) fn wake(&mut self, key: PartitionKey) {
        for (session, planned) in self.sessions.wake(key) {
            self.purgatory.join(session, planned);
        }
        self.note_level();
    }

    fn note_level(&mut self) {
        for Level { key, follower, until } in self.sessions.take_level() {
            if let Some(leadership) = self.partitions.get_mut(&key).and_then(Partition::leadership_mut) {
                leadership.was_level(follower, until);
            }
        }
    }

    /// Answers the fetch now, or parks it and answers when there is enough or the time is up.
    pub fn fetch(&mut self, ctx: &mut Ctx, image: &MetadataImage, mut plan: FetchPlan, reply: Reply, max_wait_ms: u64) {
        #[cfg(debug_assertions)]
        super::partitions::unseen(|| self.check_resting(ctx.disk, image, &plan));
        let slices = self.read(ctx.disk, image, &plan);
        if let Some(replica) = plan.replica {
            for (planned, slice) in plan.partitions.iter().zip(&slices) {
                let diverges = slice.data.diverging_epoch.epoch >= 0;
                if !slice.urgent || (diverges && bug!(DivergingFetchCounts)) {
                    self.note_follower(ctx, image, replica, planned);
                }
            }
        }
        let bytes: usize = slices.iter().map(|s| s.bytes).sum();
        let urgent = slices.iter().any(|s| s.urgent);
        // A session has partitions, if only some that rest.
        let nothing_to_wait_for = plan.partitions.is_empty() && !plan.session.incremental;
        if max_wait_ms == 0 || nothing_to_wait_for || urgent || bytes >= plan.min_bytes {
            return self.finish_fetch(ctx, image, plan, reply, slices);
        }
        plan.behind = (0..slices.len()).filter(|&at| slices[at].position.is_lt()).collect();
        if !plan.behind.is_empty() && self.has_enough(ctx.disk, image, &plan) {
            return self.finish_fetch(ctx, image, plan, reply, slices);
        }
        let is_ahead = slices.iter().any(|slice| slice.position.is_gt());
        let deadline = ctx.now.mono.plus_ms(if is_ahead { max_wait_ms.min(AHEAD_WAIT_MS) } else { max_wait_ms });
        self.purgatory.park_fetch(ParkedFetch { reply, deadline, plan });
    }

    /// Reads again for a parked fetch and answers it. Its follower was noted when it came.
    pub(super) fn answer_parked_fetch(&mut self, ctx: &mut Ctx, image: &MetadataImage, mut parked: ParkedFetch) {
        // Some have joined while it waited.
        parked.plan.partitions.sort_by_key(|planned| planned.order);
        let slices = self.read(ctx.disk, image, &parked.plan);
        self.finish_fetch(ctx, image, parked.plan, parked.reply, slices);
    }

    /// Whether a parked fetch has what it waits for, or no reason to wait any more, now that this partition of it has changed
    /// (`DelayedFetch.tryComplete`).
    pub(super) fn fetch_is_ready(&self, disk: &dyn Disk, image: &MetadataImage, plan: &FetchPlan, at: usize) -> bool {
        let planned = &plan.partitions[at];
        let Ok(partition) = self.readable(image, plan, planned) else { return true };
        if partition.offline.is_some() || diverging(partition, planned).is_some() {
            return true;
        }
        planned.fetch_offset < end_for(partition, plan) && (plan.min_bytes <= 1 || self.has_enough(disk, image, plan))
    }

    /// Whether `min_bytes` have accumulated, counting each partition up to its own limit, or a partition is positioned in a
    /// segment that will not grow any more (`DelayedFetch.tryComplete`).
    fn has_enough(&self, disk: &dyn Disk, image: &MetadataImage, plan: &FetchPlan) -> bool {
        let mut accumulated = 0;
        for (at, planned) in plan.partitions.iter().enumerate() {
            let Ok(partition) = self.readable(image, plan, planned) else { return true };
            let was_at_end = plan.behind.binary_search(&at).is_err();
            match partition.log.backlog(disk, planned.fetch_offset, end_for(partition, plan), was_at_end) {
                Ok(Backlog::Bytes(bytes)) => accumulated += bytes.min(u64::try_from(planned.max_bytes).unwrap_or(0)),
                Ok(Backlog::SpansSegments) | Err(_) => return true,
            }
        }
        accumulated >= plan.min_bytes as u64
    }

    fn note_follower(&mut self, ctx: &mut Ctx, image: &MetadataImage, replica: Replica, planned: &PlannedPartition) {
        let fetch = FollowerFetch {
            follower: replica.id,
            broker_epoch: replica.epoch,
            fetch_offset: planned.fetch_offset,
            log_start_offset: planned.log_start_offset,
        };
        let Ok(key) = planned.key else { return };
        let Some(partition) = self.partitions.get_mut(&key) else { return };
        let Some(moved) = partition.note_follower_fetch(ctx, fetch) else { return };
        if self.purgatory.has_deletions() {
            self.touch(ctx, key);
        }
        self.maybe_expand_isr(ctx, image, key, replica.id);
        if moved {
            self.advance_high_watermark(ctx, image, key);
        }
    }

    fn read(&self, disk: &dyn Disk, image: &MetadataImage, plan: &FetchPlan) -> Vec<Slice> {
        let mut left = plan.max_bytes;
        // The first batch goes out even when it is larger than was asked for, or nobody could ever read it (KIP-74).
        let mut min_one = true;
        let mut read_one = |planned: &PlannedPartition| {
            let read = self.read_partition(disk, image, plan, planned, left, min_one);
            let slice = read.unwrap_or_else(|error| Slice {
                data: self.refused(image, plan, planned, error),
                bytes: 0,
                urgent: true,
                is_level: false,
                position: Ordering::Equal,
            });
            left = left.saturating_sub(i32::try_from(slice.bytes).unwrap_or(i32::MAX)).max(0);
            min_one &= slice.bytes == 0;
            slice
        };
        plan.partitions.iter().map(&mut read_one).collect()
    }

    fn read_partition(
        &self,
        disk: &dyn Disk,
        image: &MetadataImage,
        plan: &FetchPlan,
        planned: &PlannedPartition,
        left: i32,
        min_one: bool,
    ) -> Result<Slice, ErrorCode> {
        let partition = self.readable(image, plan, planned)?;
        if let Some(replica) = plan.replica
            && partition.leadership().is_none_or(|l| l.follower(replica.id).is_none())
        {
            // The follower knows of an assignment that this leader has yet to hear of (KAFKA-9835): it asks again.
            return Err(match planned.current_leader_epoch {
                -1 => ErrorCode::NotLeaderOrFollower,
                _ => ErrorCode::UnknownLeaderEpoch,
            });
        }
        let start = partition.log.log_start_offset();
        if planned.fetch_offset < start {
            return Err(ErrorCode::OffsetOutOfRange);
        }
        let mut data = PartitionData {
            partition_index: planned.index,
            high_watermark: partition.high_watermark(),
            last_stable_offset: partition.last_stable_offset(),
            log_start_offset: start,
            aborted_transactions: plan.read_committed.then(Vec::new),
            records: Records::Bytes(bytes::Bytes::new()),
            ..Default::default()
        };
        if let Some((epoch, end_offset)) = diverging(partition, planned).transpose()? {
            data.diverging_epoch = EpochEndOffset { epoch, end_offset };
            data.aborted_transactions = None;
            return Ok(Slice { data, bytes: 0, urgent: true, is_level: false, position: Ordering::Equal });
        }
        // Between the high watermark and the log's end a consumer finds nothing yet; beyond the end it is lost.
        if planned.fetch_offset > partition.log.log_end_offset() {
            return Err(ErrorCode::OffsetOutOfRange);
        }
        let limit = planned.max_bytes.min(left);
        let end = end_for(partition, plan);
        let position = planned.fetch_offset.cmp(&end);
        if planned.fetch_offset >= end || (limit == 0 && !min_one) {
            let is_level = planned.fetch_offset >= end && self.may_rest(partition, plan.replica);
            return Ok(Slice { data, bytes: 0, urgent: false, is_level, position });
        }
        // `LogSegment.read` throws.
        let limit = usize::try_from(limit).map_err(|_| ErrorCode::UnknownServerError)?;
        let read =
            partition.log.read(disk, planned.fetch_offset, limit, end, min_one).map_err(|error| match error {
                ReadError::OffsetOutOfRange { .. } => ErrorCode::OffsetOutOfRange,
                _ => ErrorCode::KafkaStorageError,
            })?;
        if plan.read_committed {
            let aborted = partition.log.aborted_transactions(disk, planned.fetch_offset, &read);
            let aborted = aborted.map_err(|_| ErrorCode::KafkaStorageError)?.into_iter();
            let told = |AbortedTxn { producer_id, first_offset, .. }| AbortedTransaction { producer_id, first_offset };
            data.aborted_transactions = Some(aborted.map(told).collect());
        }
        data.records = Records::Parts(read.parts);
        Ok(Slice { data, bytes: read.bytes, urgent: false, is_level: false, position })
    }

    /// Each fetch of a follower may bring it into the ISR, or let a deletion of records go on: until then it is looked at.
    fn may_rest(&self, partition: &Partition, replica: Option<Replica>) -> bool {
        let Some(replica) = replica else { return true };
        let end = partition.log.log_end_offset();
        !self.purgatory.has_deletions()
            && partition.leadership().is_some_and(|leadership| leadership.is_level(replica.id, replica.epoch, end))
    }

    /// Partitions that rest are left out of answers: there must be nothing to say.
    #[cfg(debug_assertions)]
    fn check_resting(&self, disk: &dyn Disk, image: &MetadataImage, plan: &FetchPlan) {
        for planned in self.sessions.resting(plan.session.id) {
            let read = self.read_partition(disk, image, plan, planned, i32::MAX, true);
            let is_quiet = read.as_ref().is_ok_and(|slice| {
                slice.bytes == 0 && !slice.urgent && self.sessions.knows(&plan.session, planned, &slice.data)
            });
            let found = read.map(|slice| slice.data);
            assert!(is_quiet, "{planned:?} rests in session {}, and there is {found:?}", plan.session.id);
        }
    }

    /// The partition that the fetcher means, or why it cannot be read here. Followers of a partition fetch from its leader;
    /// a consumer that could tell its rack may read from any replica (KIP-392, `FetchParams.fetchOnlyLeader`).
    fn readable(
        &self,
        image: &MetadataImage,
        plan: &FetchPlan,
        planned: &PlannedPartition,
    ) -> Result<&Partition, ErrorCode> {
        let partition = self.find(image, planned.key?)?;
        if plan.replica.is_none() && plan.version >= RACK_SINCE {
            partition.check_local(planned.current_leader_epoch)?;
        } else {
            partition.check_leader(planned.current_leader_epoch)?;
        }
        Ok(partition)
    }

    fn refused(
        &self,
        image: &MetadataImage,
        plan: &FetchPlan,
        planned: &PlannedPartition,
        error: ErrorCode,
    ) -> PartitionData {
        let mut data = PartitionData {
            partition_index: planned.index,
            error_code: error.code(),
            high_watermark: -1,
            last_stable_offset: -1,
            log_start_offset: -1,
            // A partition that is not there is answered elsewhere than one that cannot be read, and it shows.
            aborted_transactions: planned.is_erroneous().then(Vec::new),
            records: Records::Bytes(bytes::Bytes::new()),
            ..Default::default()
        };
        // Who leads now, so that the client need not ask for metadata (KIP-951).
        if plan.version >= 16
            && matches!(error, ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch)
            && let Some((leader_id, leader_epoch)) = planned.key.ok().and_then(|key| self.current_leader(image, key))
        {
            data.current_leader = LeaderIdAndEpoch { leader_id, leader_epoch };
        }
        data
    }

    fn finish_fetch(&mut self, ctx: &Ctx, image: &MetadataImage, plan: FetchPlan, reply: Reply, slices: Vec<Slice>) {
        let mut response = FetchResponse { session_id: plan.session.id, ..Default::default() };
        let mut leaders = Vec::new();
        for (planned, slice) in plan.partitions.into_iter().zip(slices) {
            let is_news = self.sessions.is_news(&plan.session, &planned, &slice.data, slice.bytes);
            if slice.is_level {
                self.sessions.rest(&plan.session, &planned);
            }
            if !is_news {
                continue;
            }
            // Followers know each other's addresses.
            if plan.replica.is_none() && slice.data.current_leader.leader_id >= 0 {
                leaders.push(NodeId(slice.data.current_leader.leader_id));
            }
            let same = |t: &FetchableTopicResponse| {
                if plan.by_id { t.topic_id == planned.topic_id } else { *t.topic == *planned.topic }
            };
            match response.responses.last_mut().filter(|t| same(t)) {
                Some(topic) => topic.partitions.push(slice.data),
                None => response.responses.push(FetchableTopicResponse {
                    topic: planned.topic.to_string(),
                    topic_id: planned.topic_id,
                    partitions: vec![slice.data],
                }),
            }
        }
        response.node_endpoints = super::leader_endpoints(image, leaders, reply.listener_name())
            .map(|(node_id, host, port, rack)| NodeEndpoint { node_id, host, port, rack })
            .collect();
        let reply = Reply { cause: ctx.out.cause(), ..reply };
        self.answers.push(Answer::Fetch(reply, response));
    }
}

/// How far the fetcher may read: followers to the end, consumers to the high watermark, or as far as all transactions are decided
/// (`FetchIsolation`).
fn end_for(partition: &Partition, plan: &FetchPlan) -> i64 {
    if plan.replica.is_some() || bug!(ReadUncommitted) {
        partition.log.log_end_offset()
    } else if plan.read_committed {
        partition.last_stable_offset()
    } else {
        partition.high_watermark()
    }
}

/// Where the fetcher's log and ours part, if its last epoch ended elsewhere than it thinks (KIP-595's truncation, for
/// partitions since KAFKA-9837).
fn diverging(partition: &Partition, planned: &PlannedPartition) -> Option<Result<(i32, i64), ErrorCode>> {
    if planned.last_fetched_epoch < 0 || bug!(DivergenceUnnoticed) {
        return None;
    }
    match partition.log.end_offset_for_epoch(planned.last_fetched_epoch) {
        None => Some(Err(ErrorCode::OffsetOutOfRange)),
        Some((epoch, end)) => {
            (epoch < planned.last_fetched_epoch || end < planned.fetch_offset).then_some(Ok((epoch, end)))
        }
    }
}
