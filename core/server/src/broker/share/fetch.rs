//! ShareFetch: updates the share session, applies acknowledgements, and acquires records (KIP-932;
//! `KafkaApis.handleShareFetchRequest`, `DelayedShareFetch`).

use lab_common::{
    id::ConnId,
    part::{FileSlice, Part},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    batch::BatchHeader,
    error::ErrorCode,
    share_fetch::{
        AcquiredRecords, FINAL_EPOCH, INITIAL_EPOCH, PartitionData, RECORD_LIMIT, ShareFetchRequest, ShareFetchResponse,
    },
};
use lab_runtime::{
    machine::{Ctx, Time},
    reply::Reply,
};
use lab_storage::log::{AbortedTxn, Backlog, Log};

use super::pending::{PendingShare, no_records};
use crate::{
    broker::{Broker, api::Api},
    replica::{
        PartitionKey,
        loads::{Attempt, EXTENSION_MS},
        partition::Partition,
    },
    share::{
        acquire::{Demand, Span},
        sessions::SessionKey,
        settings::ShareSettings,
    },
};

/// How often one attempt reads a partition again after it found only records to archive.
pub(super) const READS_MAX: usize = 16;

#[derive(Clone, Debug)]
pub(super) struct FetchPlan {
    /// The partitions to read, in this request's order.
    pub partitions: Vec<PartitionKey>,
    pub demand: Demand,
    min_bytes: u64,
    pub max_bytes: usize,
    pub since: Time,
    pub deadline: Time,
}

impl FetchPlan {
    /// Whether a single available record ends the wait.
    pub(crate) fn takes_any_record(&self) -> bool {
        self.min_bytes <= 1 && self.demand.max_records > 0
    }
}

impl Api for ShareFetchRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let reject = |broker: &mut Broker, ctx: &mut Ctx, reply: &Reply, error: ErrorCode| {
            broker.conns.respond::<Self>(
                ctx,
                reply,
                &ShareFetchResponse { error_code: error.code(), ..Default::default() },
            );
        };
        let session = match broker.share_session_key(&reply, self.group_id.clone(), self.member_id.clone()) {
            Ok(session) => session,
            Err(error) => return reject(broker, ctx, &reply, error),
        };
        let max_bytes = broker.config.fetch_max_bytes.min(broker.replicas.fetch_quota.max_in_window(&reply));
        let mut request = PendingShare::new(reply, session, self.share_session_epoch);
        let now = ctx.now.mono;
        let mut plan = FetchPlan {
            partitions: Vec::new(),
            demand: Demand {
                max_records: self.max_records.into(),
                batch_size: self.batch_size.into(),
                is_record_limit: self.share_acquire_mode == RECORD_LIMIT,
            },
            min_bytes: u64::try_from(self.min_bytes).unwrap_or(0),
            max_bytes: usize::try_from(self.max_bytes.min(max_bytes)).unwrap_or(0),
            since: now,
            deadline: now.plus_ms(u64::try_from(self.max_wait_ms).unwrap_or(0)),
        };
        let has_acknowledgements =
            self.topics.iter().flat_map(|topic| &topic.partitions).any(|part| !part.acknowledgement_batches.is_empty());
        match broker.update_share_session(&request.reply, &request.session, &self, has_acknowledgements) {
            Ok(partitions) => plan.partitions = partitions,
            // The response is delayed, so that the client does not retry in a tight loop.
            Err(error @ ErrorCode::ShareSessionLimitReached) => request.error = Some(error),
            Err(error) => return reject(broker, ctx, &request.reply, error),
        }
        if has_acknowledgements {
            let mut batches = SortedMap::new();
            for topic in self.topics {
                let key = |partition| PartitionKey { topic_id: topic.topic_id, partition };
                batches.extend(
                    topic.partitions.into_iter().map(|part| (key(part.partition_index), part.acknowledgement_batches)),
                );
            }
            broker.acknowledge(ctx, &mut request, batches, self.is_renew_ack);
        }
        plan.partitions.retain(|&key| {
            let error = broker.check_share_partition(&request.reply, key).err();
            // Kafka 4.3.1 responds immediately to a request for no records, and lists only errors.
            if error.is_none() && plan.demand.max_records == 0 {
                return false;
            }
            request
                .fetched
                .insert(key, PartitionData { error_code: error.map_or(0, ErrorCode::code), ..no_records(key) });
            error.is_none()
        });
        request.fetch = Some(plan);
        broker.shares.pending.submit(request);
    }
}

impl Broker {
    /// Opens or updates the share session, and returns the partitions to read.
    fn update_share_session(
        &mut self,
        reply: &Reply,
        key: &SessionKey,
        request: &ShareFetchRequest,
        has_acknowledgements: bool,
    ) -> Result<Vec<PartitionKey>, ErrorCode> {
        let epoch = request.share_session_epoch;
        // A request that renews locks must not fetch, because the member is still busy (KIP-1222).
        let fetches = [request.max_bytes, request.min_bytes, request.max_records, request.max_wait_ms] != [0; 4];
        if (request.is_renew_ack && fetches) || (epoch == INITIAL_EPOCH && has_acknowledgements) {
            return Err(ErrorCode::InvalidRequest);
        }
        let session = match epoch {
            INITIAL_EPOCH => {
                self.shares.sessions.open(key, reply.conn, self.config.group_share_max_share_sessions as usize)?
            }
            _ => self.shares.sessions.advance(key, epoch)?,
        };
        for topic in &request.topics {
            for part in &topic.partitions {
                let key = PartitionKey { topic_id: topic.topic_id, partition: part.partition_index };
                session.partitions.entry(key).or_insert(epoch != INITIAL_EPOCH);
            }
        }
        for topic in request.forgotten_topics_data.iter().filter(|_| epoch != INITIAL_EPOCH) {
            for &partition in &topic.partitions {
                session.partitions.remove(&PartitionKey { topic_id: topic.topic_id, partition });
            }
        }
        if epoch == FINAL_EPOCH || request.is_renew_ack {
            return Ok(Vec::new());
        }
        // Each request starts with another partition, so that a busy one does not starve the rest.
        let mut partitions: Vec<PartitionKey> = session.partitions.keys().copied().collect();
        let start = (epoch as usize).checked_rem(partitions.len()).unwrap_or(0);
        partitions.rotate_left(start);
        Ok(partitions)
    }

    /// Acquires records for a waiting fetch. Ends the fetch if it got some, has nothing to read or has timed out.
    pub(super) fn try_share_fetch(&mut self, ctx: &mut Ctx, request: &mut PendingShare) {
        let Some(mut plan) = request.fetch.take() else { return };
        let conn = request.reply.conn;
        let was_loading = self.replicas.loads.is_waiting(conn);
        let attempt = self.replicas.loads.begin(conn);

        let is_due = ctx.now.mono >= plan.deadline;
        let settings = ShareSettings::of(&self.image, &self.config, &request.session.0);
        let is_ready = is_due
            || plan.min_bytes <= 1
            || self.share_backlog(ctx, &attempt, &request.session.0, &plan, &settings) >= plan.min_bytes;
        // A session that has ended would not release what this fetch acquires.
        let has_session = self.shares.sessions.get_mut(&request.session).is_some();
        let mut has_records = false;
        for key in std::mem::take(&mut plan.partitions).into_iter().filter(|_| has_session) {
            let wants_more = is_ready && plan.demand.max_records > 0 && (plan.max_bytes > 0 || !has_records);
            match self.acquire_from(ctx, &attempt, request, key, wants_more.then_some(&plan), &settings) {
                Ok(None) => plan.partitions.push(key),
                Ok(Some(data)) => {
                    plan.demand.max_records -= data
                        .acquired_records
                        .iter()
                        .map(|range| range.last_offset - range.first_offset + 1)
                        .sum::<i64>();
                    plan.max_bytes = plan.max_bytes.saturating_sub(data.records.len());
                    request.reply.cause = ctx.out.cause();
                    request.fetched.insert(key, data);
                    has_records = true;
                }
                Err(error) => {
                    drop(request.fetched.insert(key, PartitionData { error_code: error.code(), ..no_records(key) }))
                }
            }
        }

        if !was_loading {
            self.replicas.loads.end(ctx.out, conn, attempt);
        }
        if is_due && self.replicas.loads.is_waiting(conn) {
            plan.min_bytes = 0;
            plan.deadline = ctx.now.mono.plus_ms(EXTENSION_MS);
        }

        let must_wait = !plan.partitions.is_empty() || request.error.is_some();
        if must_wait && !has_records && ctx.now.mono < plan.deadline {
            request.fetch = Some(plan);
        } else {
            self.replicas.loads.reset(conn);
        }
    }

    /// Repeats the fetch of `conn`, if it has one, after a load.
    pub(in crate::broker) fn resume_share_fetch(&mut self, conn: ConnId) {
        self.shares.pending.wake(conn);
    }

    /// Whether a fetch has nothing to load, archive, acquire or report in a share-partition.
    pub(super) fn is_share_idle(&self, group: &str, key: PartitionKey, settings: &ShareSettings) -> bool {
        let leader = self.replicas.find(&self.image, key).ok().filter(|it| it.check_leader(-1).is_ok());
        let (Some(leader), Some(slot)) = (leader, self.shares.partitions.get(group, key)) else { return false };
        slot.loaded.as_ref().is_none_or(|share| {
            leader.log.log_start_offset() <= share.start_offset()
                && share.fetch_offset(settings.max_locks).is_none_or(|offset| offset >= readable_end(leader, settings))
        })
    }

    /// Returns how many bytes the fetch could read now.
    fn share_backlog(
        &self,
        ctx: &Ctx,
        attempt: &Attempt,
        group: &str,
        plan: &FetchPlan,
        settings: &ShareSettings,
    ) -> u64 {
        let backlog = |key: PartitionKey| {
            let offset = self.shares.loaded(group, key)?.fetch_offset(settings.max_locks)?;
            let partition = self.replicas.get(key)?;
            let offset = offset.max(partition.log.log_start_offset());
            let end = readable_end(partition, settings);
            Some(match attempt.search(ctx.disk, |disk| partition.log.backlog(disk, offset, end, false))?.ok()? {
                Backlog::Bytes(bytes) => bytes,
                Backlog::SpansSegments => plan.min_bytes,
            })
        };
        plan.partitions.iter().filter_map(|&key| backlog(key)).sum()
    }

    /// Loads the share-partition if necessary. With a `plan`, also acquires records from it if there are any.
    fn acquire_from(
        &mut self,
        ctx: &mut Ctx,
        attempt: &Attempt,
        request: &PendingShare,
        key: PartitionKey,
        plan: Option<&FetchPlan>,
        settings: &ShareSettings,
    ) -> Result<Option<PartitionData>, ErrorCode> {
        let group = &request.session.0;
        if self.is_share_idle(group, key, settings) {
            return Ok(None);
        }
        let partition = self.replicas.find(&self.image, key)?;
        partition.check_leader(-1)?;
        if self.shares.partitions.get(group, key).is_none() {
            self.load_share_partition(ctx, group, key, partition.leader_epoch());
            return Ok(None);
        }

        let Some(plan) = plan.filter(|_| !self.replicas.loads.is_waiting(request.reply.conn)) else { return Ok(None) };
        // This counts as a change, so the next poll repeats a read that finds nothing yet, as in remote storage.
        let Some(share) = self.shares.loaded_mut(group, key) else { return Ok(None) };
        let log = &partition.log;
        let end = readable_end(partition, settings);
        share.archive_below(log.log_start_offset());
        for _ in 0..READS_MAX {
            let Some(offset) = share.fetch_offset(settings.max_locks).filter(|offset| *offset < end) else { break };
            if offset < log.local_log_start_offset() {
                return self.acquire_remote(ctx, request, key, plan, settings);
            }
            let reach = share.reach(plan.demand.max_records);
            let located = attempt.search(ctx.disk, |disk| log.locate_batches(disk, offset..end, reach, plan.max_bytes));
            let Some(located) = located else { break };
            let batches = located.map_err(|_| ErrorCode::KafkaStorageError)?;
            if batches.is_empty() {
                break;
            }
            ctx.out.because(request.reply.cause);
            let acquired_records =
                share.acquire(ctx, &request.holder, &spans(log, &batches, settings), plan.demand, settings);
            if !acquired_records.is_empty() {
                return Ok(Some(PartitionData {
                    records: slices(&batches, &acquired_records).into(),
                    acquired_records,
                    ..no_records(key)
                }));
            }
        }
        Ok(None)
    }
}

pub(super) fn readable_end(partition: &Partition, settings: &ShareSettings) -> i64 {
    if settings.reads_committed { partition.last_stable_offset() } else { partition.high_watermark() }
}

/// Returns the offsets of `batches`, marking those that no member should receive. Unlike in a consumer group, the
/// broker filters out aborted transactions.
fn spans(log: &Log, batches: &[(BatchHeader, FileSlice)], settings: &ShareSettings) -> Vec<Span> {
    let headers: Vec<BatchHeader> = batches.iter().map(|(header, _)| *header).collect();
    let aborted = match (headers.first(), headers.last()) {
        (Some(first), Some(last)) if settings.reads_committed => {
            log.aborted_between(first.base_offset, last.next_offset())
        }
        _ => Vec::new(),
    };
    spans_without(&headers, &aborted)
}

/// Like [`spans`], for batches whose `aborted` transactions are known.
pub(super) fn spans_without(headers: &[BatchHeader], aborted: &[AbortedTxn]) -> Vec<Span> {
    let headers = || headers.iter();
    // Transaction markers alone would end the fetch without a record for the application.
    let are_markers = headers().all(BatchHeader::is_control);
    let is_aborted = |header: &BatchHeader| {
        header.is_transactional()
            && aborted.iter().any(|txn| {
                txn.producer_id == header.producer_id
                    && (txn.first_offset..=txn.last_offset).contains(&header.base_offset)
            })
    };
    headers()
        .map(|header| Span {
            first: header.base_offset,
            last: header.last_offset(),
            is_skipped: are_markers || is_aborted(header),
        })
        .collect()
}

/// Returns the parts of the log file that hold the batches with `acquired` records.
fn slices(batches: &[(BatchHeader, FileSlice)], acquired: &[AcquiredRecords]) -> Vec<Part> {
    let mut slices: Vec<FileSlice> = Vec::new();
    for (header, slice) in batches {
        let next = acquired.get(acquired.partition_point(|range| range.last_offset < header.base_offset));
        if next.is_some_and(|range| range.first_offset <= header.last_offset()) {
            match slices.last_mut().filter(|last| last.position + u64::from(last.len) == slice.position) {
                Some(last) => last.len += slice.len,
                None => slices.push(*slice),
            }
        }
    }
    slices.into_iter().map(Part::File).collect()
}
