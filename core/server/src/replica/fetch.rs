//! Serves consumer and follower fetches, delaying them until enough data is available (`ReplicaManager.fetchMessages`).
//!
//! A delayed fetch is stored in `purgatory.rs` and completed here, in `fetch_is_ready` and `complete_parked_fetch`.

mod cold;
mod plan;
mod remote;

use std::cmp::Ordering;

use lab_common::{
    bug,
    id::{ConnId, NodeId},
};
use lab_protocol::wire::{
    error::ErrorCode,
    fetch::{
        AbortedTransaction, EpochEndOffset, FetchRequest, FetchResponse, FetchableTopicResponse, LeaderIdAndEpoch,
        NodeEndpoint, PartitionData,
    },
    records::Records,
};
use lab_runtime::{
    machine::{Ctx, Time},
    reply::Reply,
};
use lab_storage::{
    disk::Disk,
    log::{AbortedTxn, Backlog, ReadError},
};

pub use self::plan::{FetchPlan, PlannedPartition, Replica};
use super::{
    PartitionKey,
    leader::FollowerFetch,
    loads::Attempt,
    manager::{CompletedResponse, ReplicaManager},
    partition::Partition,
    purgatory::ParkedFetch,
    refill::{empty_batch, hole_at},
    session::{CaughtUp, Requester, SessionContext},
};
use crate::metadata::image::MetadataImage;

/// The first Fetch version that carries the consumer's rack, and so the first in which a consumer may fetch from a
/// follower (KIP-392).
const RACK_SINCE: i16 = 11;

/// The longest time that the broker delays a fetch whose offset is beyond the readable part of the log, such as above
/// the high watermark.
///
/// Kafka responds to such a fetch immediately. In a simulation without network latency, an immediate response would
/// make the consumer retry forever while the clock stands still.
const AHEAD_WAIT_MS: u64 = 10;

/// The encoded size of a response without partitions.
const RESPONSE_BYTES: usize = 16;
/// The encoded size of a partition's fields other than its records.
const PARTITION_BYTES: usize = 37;

/// The result of reading one partition for a Fetch request. `data` is the partition's response entry, and `bytes` is
/// the size of the records in it.
struct PartitionRead {
    data: PartitionData,
    bytes: usize,
    /// Whether the fetch must be responded to immediately, without waiting for more data, because this partition has an
    /// error, a diverging epoch or a preferred read replica.
    urgent: bool,
    /// Whether the consumer or follower has caught up on this partition, so that its fetch session can skip the
    /// partition until it changes.
    is_level: bool,
    /// Whether the fetch offset is before, at or after the end of the readable log. For a consumer, that end is
    /// normally the high watermark. `Less` means that records are available. Always `Equal` after an error or a
    /// diverging epoch.
    position: Ordering,
    /// Set if the fetch offset is only in remote storage.
    remote: Option<Box<remote::RemoteRead>>,
}

impl PartitionRead {
    /// Returns a result without records, for which the fetch does not wait.
    fn immediate(data: PartitionData) -> Self {
        Self { data, bytes: 0, urgent: true, is_level: false, position: Ordering::Equal, remote: None }
    }
}

impl ReplicaManager {
    /// Finds or creates the fetch session (KIP-227) for a Fetch request. `asker` describes the client or follower that
    /// sent it. Returns the session's context and the partitions to read, or an error that fails the whole request.
    pub(crate) fn new_fetch_context(
        &mut self,
        request: FetchRequest,
        asker: Requester,
        image: &MetadataImage,
        now: Time,
    ) -> Result<(SessionContext, Vec<PlannedPartition>), ErrorCode> {
        let unfolded = self.sessions.new_context(request, asker, image, now);
        self.apply_caught_up_times();
        unfolded
    }

    /// See [`super::session::Sessions::reauthorize`].
    pub(crate) fn reauthorize_session(&mut self, id: i32, current: super::session::AuthorizedFor) {
        self.sessions.reauthorize(id, current);
    }

    pub(crate) fn close_session(&mut self, id: i32) {
        self.sessions.close(id);
        self.apply_caught_up_times();
    }

    /// Tells the fetch sessions that partition `key` may have changed. Sessions that were skipping it, because their
    /// client had caught up, start reading it again. If such a session has a delayed fetch waiting, the partition is
    /// also added to that fetch.
    pub(super) fn wake(&mut self, key: PartitionKey) {
        for (session, planned) in self.sessions.wake(key) {
            self.purgatory.join(session, planned);
        }
        self.apply_caught_up_times();
    }

    fn apply_caught_up_times(&mut self) {
        for CaughtUp { key, follower, until } in self.sessions.take_caught_up() {
            if let Some(leadership) = self.partitions.get_mut(&key).and_then(Partition::leadership_mut) {
                leadership.mark_caught_up_until(follower, until);
            }
        }
    }

    /// Executes the Fetch request in `plan`. If the request comes from a follower, also records the follower's
    /// progress. The response is queued for `take_responses`, either now or once there is enough data or `max_wait_ms`
    /// has passed.
    pub(crate) fn fetch(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        plan: FetchPlan,
        reply: Reply,
        max_wait_ms: u64,
    ) {
        super::partitions::uncounted(|| self.assert_idle_unchanged(ctx.disk, image, &plan));
        self.leader_quota.measure(ctx.now.mono);
        if let Some(replica) = plan.replica.filter(|_| self.has_doubts) {
            plan.partitions.iter().for_each(|planned| self.hear(replica.id, planned));
        }
        let slices = self.read(ctx, image, &plan, reply.conn);
        if let Some(replica) = plan.replica {
            for (planned, slice) in plan.partitions.iter().zip(&slices) {
                let is_valid = !slice.urgent;
                bug!(DivergingFetchCounts => is_valid = is_valid || slice.data.diverging_epoch.epoch >= 0);
                if is_valid {
                    self.note_follower(ctx, image, replica, planned);
                }
            }
        }
        let deadline = ctx.now.mono.plus_ms(max_wait_ms);
        self.respond_or_park(ctx, image, ParkedFetch { reply, deadline, plan }, slices);
    }

    /// Responds with `slices`, unless the fetch must wait for the disk, remote storage or more records.
    fn respond_or_park(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        fetch: ParkedFetch,
        slices: Vec<PartitionRead>,
    ) {
        if self.loads.is_waiting(fetch.reply.conn) {
            return self.park_for_load(ctx, fetch);
        }
        let ParkedFetch { reply, deadline, mut plan } = fetch;
        if let Some(remote) = self.remote.as_ref().filter(|_| slices.iter().any(|slice| slice.remote.is_some())) {
            let deadline = ctx.now.mono.plus_ms(remote.settings.fetch_max_wait_ms);
            return self.continue_remote_fetch(ctx, image, ParkedFetch { reply, deadline, plan }, slices);
        }
        let bytes: usize = slices.iter().map(|s| s.bytes).sum();
        let urgent = slices.iter().any(|s| s.urgent);
        // An incremental session always has partitions, even if all are idle.
        let nothing_to_wait_for = plan.partitions.is_empty() && !plan.session.incremental;
        if deadline <= ctx.now.mono || nothing_to_wait_for || urgent || bytes >= plan.min_bytes {
            return self.finish_fetch(ctx, image, plan, reply, slices);
        }
        plan.behind = (0..slices.len()).filter(|&at| slices[at].position.is_lt()).collect();
        if !plan.behind.is_empty() && self.has_enough(ctx.disk, image, &plan) {
            return self.finish_fetch(ctx, image, plan, reply, slices);
        }
        let is_ahead = slices.iter().any(|slice| slice.position.is_gt());
        let deadline = if is_ahead { deadline.min(ctx.now.mono.plus_ms(AHEAD_WAIT_MS)) } else { deadline };
        self.purgatory.park_fetch(ParkedFetch { reply, deadline, plan });
    }

    /// Responds to a delayed fetch with the records that are available now. Does not update follower progress, which
    /// was recorded when the fetch arrived.
    pub(super) fn complete_parked_fetch(&mut self, ctx: &mut Ctx, image: &MetadataImage, mut parked: ParkedFetch) {
        let slices = self.read_again(ctx, image, &mut parked);
        if self.loads.is_waiting(parked.reply.conn) {
            return self.park_for_load(ctx, parked);
        }
        if slices.iter().any(|slice| slice.remote.is_some()) {
            return self.continue_remote_fetch(ctx, image, parked, slices);
        }
        self.finish_fetch(ctx, image, parked.plan, parked.reply, slices);
    }

    fn read_again(&mut self, ctx: &mut Ctx, image: &MetadataImage, parked: &mut ParkedFetch) -> Vec<PartitionRead> {
        // Partitions may have been added while the fetch waited.
        parked.plan.partitions.sort_by_key(|planned| planned.order);
        self.leader_quota.measure(ctx.now.mono);
        self.read(ctx, image, &parked.plan, parked.reply.conn)
    }

    /// Whether a delayed fetch can complete after one of its partitions changed, because there is now enough data, an
    /// error or a diverging epoch (`DelayedFetch.tryComplete`). `at` is the index of that partition in
    /// `plan.partitions`.
    pub(super) fn fetch_is_ready(&self, disk: &dyn Disk, image: &MetadataImage, plan: &FetchPlan, at: usize) -> bool {
        let planned = &plan.partitions[at];
        let Ok(partition) = self.readable(image, plan, planned) else { return true };
        if partition.offline.is_some() || diverging(partition, planned).is_some() {
            return true;
        }
        if plan.remote_reads.is_some() {
            return self.ends_remote_wait(plan, partition, planned.fetch_offset);
        }
        planned.fetch_offset < end_for(partition, plan)
            && !self.should_leader_throttle(partition, plan)
            && (plan.min_bytes <= 1 || self.has_enough(disk, image, plan))
    }

    /// Whether at least `min_bytes` of records are available for a fetch, so that it need not wait
    /// (`DelayedFetch.tryComplete`). Each partition contributes at most its own size limit. As in Kafka, also true if a
    /// partition cannot be read, or if its unread records span more than one segment.
    fn has_enough(&self, disk: &dyn Disk, image: &MetadataImage, plan: &FetchPlan) -> bool {
        let mut accumulated = 0;
        for (at, planned) in plan.partitions.iter().enumerate() {
            let Ok(partition) = self.readable(image, plan, planned) else { return true };
            if self.should_leader_throttle(partition, plan) {
                continue;
            }
            let was_at_end = plan.behind.binary_search(&at).is_err();
            let end = end_for(partition, plan);
            let backlog = Attempt::default()
                .search(disk, |disk| partition.log.backlog(disk, planned.fetch_offset, end, was_at_end));
            match backlog {
                Some(Ok(Backlog::Bytes(bytes))) => {
                    accumulated += bytes.min(u64::try_from(planned.max_bytes).unwrap_or(0))
                }
                Some(Ok(Backlog::SpansSegments) | Err(_)) | None => return true,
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

    /// Reads each partition. If `conn` then waits for a load, the result is incomplete and must not be sent.
    fn read(&mut self, ctx: &mut Ctx, image: &MetadataImage, plan: &FetchPlan, conn: ConnId) -> Vec<PartitionRead> {
        let attempt = self.loads.begin(conn);
        let mut left = plan.max_bytes;
        // The first batch is returned even if it exceeds the limit, or it could never be read (KIP-74).
        let mut min_one = true;
        let mut slices = Vec::with_capacity(plan.partitions.len());
        for planned in &plan.partitions {
            let read = attempt.search(ctx.disk, |disk| {
                let redirect = self.redirect(image, plan, planned);
                redirect.map_or_else(|| self.read_partition(disk, image, plan, planned, left, min_one), Ok)
            });
            let slice = match read {
                Some(Ok(slice)) => slice,
                Some(Err(error)) => PartitionRead::immediate(self.fetch_error_response(image, plan, planned, error)),
                // The fetch offset has passed every check, so it counts as a follower's progress.
                None => PartitionRead { urgent: false, ..PartitionRead::immediate(PartitionData::default()) },
            };
            left = left.saturating_sub(i32::try_from(slice.bytes).unwrap_or(i32::MAX)).max(0);
            min_one &= slice.bytes == 0;
            if attempt.has_missed_enough() {
                left = 0;
                min_one = false;
            }
            slices.push(slice);
        }
        self.loads.end(ctx.out, conn, attempt);
        slices
    }

    /// Returns a response without records that names the preferred read replica, if there is one (KIP-392).
    fn redirect(&self, image: &MetadataImage, plan: &FetchPlan, planned: &PlannedPartition) -> Option<PartitionRead> {
        let client = plan.client.as_ref()?;
        let partition = self.readable(image, plan, planned).ok()?;
        let preferred_read_replica = client.preferred_read_replica(partition, planned.fetch_offset, image)?.0;
        let data = PartitionData { preferred_read_replica, aborted_transactions: None, ..offsets(partition, plan) };
        Some(PartitionRead::immediate(data))
    }

    fn read_partition(
        &self,
        disk: &dyn Disk,
        image: &MetadataImage,
        plan: &FetchPlan,
        planned: &PlannedPartition,
        left: i32,
        min_one: bool,
    ) -> Result<PartitionRead, ErrorCode> {
        let partition = self.readable(image, plan, planned)?;
        if let Some(replica) = plan.replica
            && partition.leadership().is_none_or(|l| l.follower(replica.id).is_none())
            && !partition.serves_leader(replica.id.0)
        {
            // The follower knows of an assignment that this leader has not applied yet (KAFKA-9835), and will retry.
            return Err(match planned.current_leader_epoch {
                -1 => ErrorCode::NotLeaderOrFollower,
                _ => ErrorCode::UnknownLeaderEpoch,
            });
        }
        if planned.fetch_offset < partition.log.log_start_offset() {
            return Err(ErrorCode::OffsetOutOfRange);
        }
        let mut data = offsets(partition, plan);
        if let Some((epoch, end_offset)) = diverging(partition, planned).transpose()? {
            data.diverging_epoch = EpochEndOffset { epoch, end_offset };
            data.aborted_transactions = None;
            return Ok(PartitionRead::immediate(data));
        }
        // A consumer between the high watermark and the log end gets an empty response; beyond the end it is out of
        // range.
        if planned.fetch_offset > partition.log.log_end_offset() {
            return Err(ErrorCode::OffsetOutOfRange);
        }
        if planned.fetch_offset < partition.log.local_log_start_offset() {
            return self.read_remote(disk, plan, partition, planned, (left, min_one));
        }
        if let Some(hole) = plan.replica.and_then(|_| hole_at(&partition.log, planned.fetch_offset)) {
            data.snapshot_id = hole;
            return Ok(PartitionRead::immediate(data));
        }
        let limit = planned.max_bytes.min(left);
        let end = end_for(partition, plan);
        let position = planned.fetch_offset.cmp(&end);
        if planned.fetch_offset >= end || (limit == 0 && !min_one) || self.should_leader_throttle(partition, plan) {
            let is_level = planned.fetch_offset >= end && self.may_become_idle(partition, plan.replica);
            return Ok(PartitionRead { data, bytes: 0, urgent: false, is_level, position, remote: None });
        }
        if plan.replica.is_none() && partition.log.start_of_holes_before(end) <= planned.fetch_offset {
            data.records = Records::Bytes(empty_batch(&partition.log, planned.fetch_offset..end));
            let bytes = data.records.len();
            return Ok(PartitionRead { data, bytes, urgent: true, is_level: false, position, remote: None });
        }
        // Kafka's `LogSegment.read` throws on a negative limit.
        let limit = usize::try_from(limit).map_err(|_| ErrorCode::UnknownServerError)?;
        let read =
            partition.log.read(disk, planned.fetch_offset, limit, end, min_one).map_err(|error| match error {
                ReadError::OffsetOutOfRange { .. } => ErrorCode::OffsetOutOfRange,
                _ => ErrorCode::KafkaStorageError,
            })?;
        if plan.read_committed {
            let aborted = partition.log.aborted_transactions(disk, planned.fetch_offset, &read);
            let aborted = aborted.map_err(|_| ErrorCode::KafkaStorageError)?.into_iter();
            let to_wire =
                |AbortedTxn { producer_id, first_offset, .. }| AbortedTransaction { producer_id, first_offset };
            data.aborted_transactions = Some(aborted.map(to_wire).collect());
        }
        data.records = Records::Parts(read.parts);
        Ok(PartitionRead { data, bytes: read.bytes, urgent: false, is_level: false, position, remote: None })
    }

    /// Whether a fetch session may skip this fully read partition until it changes. Always true for a consumer
    /// (`replica` is `None`).
    ///
    /// A follower must be in the ISR and at the log end offset, with no DeleteRecords request pending. Otherwise the
    /// leader needs every fetch to track that follower's progress.
    fn may_become_idle(&self, partition: &Partition, replica: Option<Replica>) -> bool {
        let Some(replica) = replica else { return true };
        let end = partition.log.log_end_offset();
        !self.purgatory.has_deletions()
            && partition.leadership().is_some_and(|leadership| leadership.is_at_log_end(replica.id, replica.epoch, end))
    }

    /// Asserts that the partitions which the fetch session skips as idle have no new records, offsets or errors to
    /// report.
    fn assert_idle_unchanged(&self, disk: &dyn Disk, image: &MetadataImage, plan: &FetchPlan) {
        for planned in self.sessions.idle_partitions(plan.session.id) {
            let read = self.read_partition(disk, image, plan, planned, i32::MAX, true);
            let is_quiet = read.as_ref().is_ok_and(|slice| {
                slice.bytes == 0 && !slice.urgent && self.sessions.was_sent(&plan.session, planned, &slice.data)
            });
            let found = read.map(|slice| slice.data);
            assert!(is_quiet, "{planned:?} is idle in session {}, but a read returns {found:?}", plan.session.id);
        }
    }

    /// Returns this broker's replica of `planned`, one of the partitions in a Fetch request. Fails if the request may
    /// not read from this replica. Followers and older consumers must fetch from the leader, but a consumer using Fetch
    /// v11 or later may read from any replica (KIP-392, `FetchParams.fetchOnlyLeader`).
    fn readable(
        &self,
        image: &MetadataImage,
        plan: &FetchPlan,
        planned: &PlannedPartition,
    ) -> Result<&Partition, ErrorCode> {
        let partition = self.find(image, planned.key?)?;
        // A consumer would reset its position if it is beyond the log of a leader that is still comparing.
        let is_comparing = partition.comparison.is_some() && partition.leadership().is_none();
        if is_comparing || plan.replica.is_some_and(|replica| partition.will_fetch_from(replica.id)) {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        if plan.replica.map_or(plan.version >= RACK_SINCE, |replica| partition.serves_leader(replica.id.0)) {
            partition.check_local(planned.current_leader_epoch)?;
        } else {
            partition.check_leader(planned.current_leader_epoch)?;
        }
        Ok(partition)
    }

    fn fetch_error_response(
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
            // Kafka builds the errors for unknown and for unreadable partitions in different places, and this field
            // differs between them.
            aborted_transactions: planned.is_erroneous().then(Vec::new),
            records: Records::Bytes(bytes::Bytes::new()),
            ..Default::default()
        };
        // Include the current leader, which saves the client a Metadata request (KIP-951).
        if plan.version >= 16
            && matches!(error, ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch)
            && let Some((leader_id, leader_epoch)) = planned.key.ok().and_then(|key| self.current_leader(image, key))
        {
            data.current_leader = LeaderIdAndEpoch { leader_id, leader_epoch };
        }
        data
    }

    fn finish_fetch(
        &mut self,
        ctx: &Ctx,
        image: &MetadataImage,
        plan: FetchPlan,
        reply: Reply,
        mut slices: Vec<PartitionRead>,
    ) {
        let mut response = FetchResponse { session_id: plan.session.id, ..Default::default() };
        if plan.replica.is_none() {
            response.throttle_time_ms = self.charge_fetch(&reply, slices.iter().map(|slice| slice.bytes), ctx.now.mono);
        }
        // A throttled response is empty and leaves the fetch session unchanged (`FetchContext.getThrottledResponse`).
        if response.throttle_time_ms > 0 {
            slices.clear();
            if !plan.session.incremental {
                self.close_session(response.session_id);
                response.session_id = 0;
            }
        }
        let mut leaders = Vec::new();
        let mut throttled_bytes = RESPONSE_BYTES;
        for (planned, slice) in plan.partitions.into_iter().zip(slices) {
            if let Ok(key) = planned.key {
                self.stats.fetched(image, key.topic_id, plan.replica.is_some(), slice.bytes, slice.data.error_code);
            }
            let is_news = self.sessions.must_respond(&plan.session, &planned, &slice.data, slice.bytes);
            // The preferred read replica can change while the partition does not.
            if slice.is_level && plan.client.is_none() {
                self.sessions.mark_idle(&plan.session, &planned);
            }
            if !is_news && slice.data.preferred_read_replica < 0 && slice.data.snapshot_id.end_offset < 0 {
                continue;
            }
            if planned.key.is_ok_and(|key| self.leader_quota.is_throttled(key)) {
                throttled_bytes += slice.bytes + PARTITION_BYTES;
            }
            // Followers already know the brokers' addresses.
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
        // Every response to a follower is a sample of the rate (`KafkaApis.sizeOfThrottledPartitions`).
        if plan.replica.is_some() {
            self.leader_quota.record(throttled_bytes, ctx.now.mono);
        }
        response.node_endpoints = super::leader_endpoints(image, leaders, reply.listener_name())
            .map(|(node_id, host, port, rack)| NodeEndpoint { node_id, host, port, rack })
            .collect();
        let reply = Reply { cause: ctx.out.cause(), ..reply };
        self.responses.push(CompletedResponse::Fetch(reply, response));
    }
}

/// Returns the response for `partition` without any records.
fn offsets(partition: &Partition, plan: &FetchPlan) -> PartitionData {
    PartitionData {
        partition_index: partition.key.partition,
        high_watermark: partition.high_watermark(),
        last_stable_offset: partition.last_stable_offset(),
        log_start_offset: partition.log.log_start_offset(),
        aborted_transactions: plan.read_committed.then(Vec::new),
        records: Records::Bytes(bytes::Bytes::new()),
        ..Default::default()
    }
}

/// Returns the offset below which this fetch may read the partition. That is the log end offset for a follower, the
/// last stable offset for a `read_committed` consumer, and the high watermark for any other consumer
/// (`FetchIsolation`).
fn end_for(partition: &Partition, plan: &FetchPlan) -> i64 {
    if bug!(ReadUncommitted) {
        return partition.log.log_end_offset();
    }
    if plan.replica.is_some() {
        partition.log.log_end_offset()
    } else if plan.read_committed {
        partition.last_stable_offset()
    } else {
        partition.high_watermark()
    }
}

/// Checks whether the log of the fetching follower or consumer has diverged from this replica's (KIP-595, KAFKA-9837).
/// Returns `None` if the logs agree or the request has no last fetched epoch.
///
/// Otherwise returns the diverging epoch and its end offset in this log, or `OFFSET_OUT_OF_RANGE` if that offset is
/// unknown.
fn diverging(partition: &Partition, planned: &PlannedPartition) -> Option<Result<(i32, i64), ErrorCode>> {
    if bug!(DivergenceUnnoticed) {
        return None;
    }
    if planned.last_fetched_epoch < 0 {
        return None;
    }
    match partition.log.end_offset_for_epoch(planned.last_fetched_epoch) {
        None => Some(Err(ErrorCode::OffsetOutOfRange)),
        Some((epoch, end)) => {
            (epoch < planned.last_fetched_epoch || end < planned.fetch_offset).then_some(Ok((epoch, end)))
        }
    }
}

impl ReplicaManager {
    /// Charges a consumer's response, given the bytes of records per partition, to `consumer_byte_rate`. Returns the
    /// throttle time. If that is positive, nothing is charged and the caller must withhold the records.
    pub(crate) fn charge_fetch(&mut self, reply: &Reply, partitions: impl Iterator<Item = usize>, now: Time) -> i32 {
        if !self.fetch_quota.is_enabled() {
            return 0;
        }
        let bytes: usize = partitions.filter(|bytes| *bytes > 0).map(|bytes| bytes + PARTITION_BYTES).sum();
        let ms = self.fetch_quota.record(reply, bytes as f64, now);
        if ms > 0 {
            self.fetch_quota.unrecord(reply, bytes as f64, now);
        }
        i32::try_from(ms).unwrap_or(i32::MAX)
    }
}
