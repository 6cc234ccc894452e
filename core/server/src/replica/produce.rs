//! Appends produced records and responds once enough replicas have them (`ReplicaManager.appendRecords`).
//!
//! A delayed acks=all request is stored in `purgatory.rs` and completed here, in `try_complete_produces`.

use bytes::Bytes;
use lab_common::{
    bug,
    id::{NodeId, TopicPartition, Uuid},
};
use lab_protocol::wire::{
    error::ErrorCode,
    produce::{
        BatchIndexAndErrorMessage, LeaderIdAndEpoch, NodeEndpoint, PartitionProduceResponse, ProduceResponse,
        TopicProduceResponse,
    },
};
use lab_runtime::{
    machine::{Ctx, Time},
    reply::Reply,
    trace::EventKind,
};
use lab_storage::{
    disk::DiskError,
    log::{
        AppendError, Origin,
        rejection::Rejection,
        validator::{RecordRules, ValidBatch, validate},
    },
};

use super::{
    PartitionKey,
    manager::{CompletedResponse, ReplicaManager},
    partition::Partition,
    purgatory::{ParkedProduce, Purgatory, WaitingPartition},
};
use crate::metadata::image::MetadataImage;

pub(crate) const ACKS_ALL: i16 = -1;

/// A Produce request that is ready to append: each partition has been looked up, and has either a batch or the error to
/// return.
#[derive(Clone, Debug)]
pub struct ProducePlan {
    pub reply: Reply,
    pub acks: i16,
    pub timeout_ms: u64,
    pub version: i16,
    pub topics: Vec<PlannedTopic>,
    /// The transactional id of the request, if any.
    pub transactional_id: Option<String>,
}

#[derive(Clone, Debug)]
pub struct PlannedTopic {
    /// The topic name. Empty when the request identifies the topic by id.
    pub name: String,
    pub topic_id: Uuid,
    pub partitions: Vec<PlannedAppend>,
}

#[derive(Clone, Debug)]
pub struct PlannedAppend {
    pub index: i32,
    pub key: Option<PartitionKey>,
    pub batch: Result<PlannedBatch, Rejection>,
    /// An error to report for this partition instead of the result of the append. It is set when a Produce request
    /// lists the partition twice and one of the two entries fails the initial checks. If the other entry's batch is
    /// valid, it is still appended.
    pub answer_instead: Option<Rejection>,
}

#[derive(Clone, Debug)]
pub struct PlannedBatch {
    pub bytes: Bytes,
    /// The result of validating this batch in a background job. `None` if no job was used, because the batch is cheap
    /// enough to validate during the append.
    pub checked: Option<Result<ValidBatch, Rejection>>,
    /// The verification guard: a token that lets a transactional batch be appended once the coordinator has confirmed
    /// that the partition is in the transaction. `None` if no verification was started (`Log::verify_transaction`).
    pub guard: Option<u64>,
}

impl PlannedBatch {
    /// Wraps a record batch that this broker built itself, such as a transaction marker, for appending. The batch skips
    /// the record validation that client batches get, so the append checks only the producer state.
    pub(crate) fn of_own(bytes: &Bytes, origin: Origin) -> Self {
        let checked = Some(ValidBatch::of_own(bytes, origin).map_err(Rejection::from));
        Self { bytes: bytes.clone(), checked, guard: None }
    }
}

/// The result of handling a Produce request: whether the response is sent immediately, later or never.
#[derive(Clone, Debug)]
pub enum ProduceOutcome {
    Answered(Reply, ProduceResponse),
    /// The request is waiting for replication or for a flush. `ReplicaManager::take_responses` returns its response
    /// later.
    Parked,
    /// The request has acks=0, so no response is sent. The `bool` is true if the write to any partition failed.
    Silent(Reply, bool),
}

struct Stored {
    base_offset: i64,
    /// The offset that the high watermark must reach for the records to be committed.
    required_offset: i64,
    log_append_time_ms: i64,
}

impl ReplicaManager {
    pub(crate) fn produce(&mut self, ctx: &mut Ctx, image: &MetadataImage, plan: ProducePlan) -> ProduceOutcome {
        let ProducePlan { mut reply, acks, timeout_ms, version, topics, .. } = plan;
        let mut response = ProduceResponse::default();
        let mut waiting = Vec::new();
        let mut failed = false;
        for (topic_index, topic) in topics.into_iter().enumerate() {
            let mut result =
                TopicProduceResponse { name: topic.name, topic_id: topic.topic_id, partition_responses: Vec::new() };
            for (partition_index, planned) in topic.partitions.into_iter().enumerate() {
                let stored = match planned.batch {
                    Ok(batch) => {
                        let key = planned.key.expect("a batch is only checked for a partition that is known");
                        self.append_counted(ctx, image, key, acks, batch).map(|stored| (key, stored))
                    }
                    Err(rejection) => Err(rejection),
                };
                let stored = planned.answer_instead.map_or(stored, Err);
                let part = match stored {
                    Ok((key, stored)) => {
                        let partition = &self.partitions[&key];
                        if must_wait(ctx, partition, acks, stored.required_offset) {
                            let name = partition.name.clone();
                            let required_offset = stored.required_offset;
                            waiting.push(WaitingPartition { key, name, required_offset, topic_index, partition_index });
                        }
                        PartitionProduceResponse {
                            index: planned.index,
                            base_offset: stored.base_offset,
                            log_append_time_ms: stored.log_append_time_ms,
                            log_start_offset: partition.log.log_start_offset(),
                            ..Default::default()
                        }
                    }
                    Err(rejection) => {
                        failed = true;
                        self.reject(image, version, planned.index, planned.key, rejection)
                    }
                };
                result.partition_responses.push(part);
            }
            response.responses.push(result);
        }
        response.node_endpoints = endpoints(image, &response, &reply);
        reply.cause = ctx.out.cause();
        if acks == 0 {
            return ProduceOutcome::Silent(reply, failed);
        }
        if waiting.is_empty() {
            self.trace_response(ctx, image, &response);
            reply.cause = ctx.out.cause();
            return ProduceOutcome::Answered(reply, response);
        }
        let (purgatory, deadline) = match acks {
            ACKS_ALL => (&mut self.purgatory, ctx.now.mono.plus_ms(timeout_ms)),
            _ => (&mut self.flush_policy.produces, Time::MAX),
        };
        purgatory.park_produce(ParkedProduce { reply, deadline, version, response, waiting });
        ProduceOutcome::Parked
    }

    /// Appends a batch from the group or transaction coordinator to partition `key`. Applies the checks of `acks=all`,
    /// but does not wait for replication. The batch is committed once the high watermark reaches the returned offset.
    pub(crate) fn append_own(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        key: PartitionKey,
        batch: PlannedBatch,
    ) -> Result<i64, ErrorCode> {
        let stored = self.append_counted(ctx, image, key, ACKS_ALL, batch);
        stored.map(|s| s.required_offset).map_err(|rejection| ErrorCode::from_code(rejection.error))
    }

    /// Appends like [`Self::append`], and counts the attempt in the topic's metrics.
    fn append_counted(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        key: PartitionKey,
        acks: i16,
        batch: PlannedBatch,
    ) -> Result<Stored, Rejection> {
        let bytes = batch.bytes.len() as u64;
        let stored = self.append(ctx, image, key, acks, batch);
        self.stats.produced(image, key.topic_id, stored.as_ref().err().map(|rejection| rejection.error));
        if let Ok(stored) = &stored {
            let topic = self.stats.topic(image, key.topic_id);
            topic.bytes_in += bytes;
            topic.messages_in += u64::try_from(stored.required_offset - stored.base_offset).unwrap_or(0);
        }
        stored
    }

    fn append(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        key: PartitionKey,
        acks: i16,
        batch: PlannedBatch,
    ) -> Result<Stored, Rejection> {
        self.leading(image, key)?;
        let partition = self.partitions.get_mut(&key).expect("it was just found");
        let name = &partition.name;
        let leader_epoch = partition.registration.leader_epoch;
        let rules = RecordRules::new(&partition.settings.log, ctx.now.wall_ms);
        let verifies =
            |valid: &ValidBatch| valid.header().is_transactional() && image.verifies_transactions(&self.config);
        let checked = check_in_sync(partition, acks)
            .and_then(|()| batch.checked.unwrap_or_else(|| validate(&batch.bytes, &rules).map_err(Rejection::from)))
            .and_then(|valid| if verifies(&valid) { check_verified(partition, valid, batch.guard) } else { Ok(valid) });
        if let Err(rejection) = &checked {
            let partition = name.clone();
            let error = rejection.error;
            let why = rejection.message.clone();
            ctx.out.trace(|| EventKind::AppendRefused { partition, error, why });
        }
        let batch = checked?.with_timestamp_type(&rules);
        // A small batch may still fit on a full disk, but it could be acknowledged and then lost in the handover.
        let appended = if self.full_disk.is_some() && partition.registration.isr.len() > 1 {
            Err(DiskError::Full.into())
        } else {
            partition.log.append_as_leader_at(ctx.disk, &batch, leader_epoch, ctx.now.wall_ms)
        };
        match appended {
            Ok(appended) => {
                let base_offset = appended.base_offset;
                let last_offset = appended.last_offset;
                ctx.out.trace(|| EventKind::Appended {
                    partition: name.clone(),
                    base_offset,
                    last_offset,
                    leader_epoch,
                    as_leader: true,
                });
                if partition.is_flush_due() {
                    self.await_flush(ctx, key);
                }
                self.touch(ctx, key);
                // A leader that is alone in its ISR can advance immediately.
                self.advance_high_watermark(ctx, image, key);
                let log_append_time_ms = appended.log_append_time_ms;
                Ok(Stored { base_offset, required_offset: last_offset + 1, log_append_time_ms })
            }
            // The producer retried after a lost response: return the offsets of the original append (KIP-98).
            Err(AppendError::Duplicate { base_offset, last_offset, timestamp }) => {
                let header = batch.header();
                ctx.out.trace(|| EventKind::DuplicateRecognized {
                    partition: name.clone(),
                    producer_id: header.producer_id,
                    base_sequence: header.base_sequence,
                    base_offset,
                });
                // The timestamp is reported as log append time even if it is the producer's create time
                // (`UnifiedLog.append`).
                let required_offset = last_offset + 1;
                bug!(RetryAckedEarly => required_offset = 0);
                Ok(Stored { base_offset, required_offset, log_append_time_ms: timestamp })
            }
            Err(error) => {
                let rejection = report_rejection(ctx, name, &error);
                if let AppendError::Disk(error) = &error {
                    self.write_failed(ctx, key, error, batch.header().total_len());
                    self.handle_disk_error(ctx, key, error);
                }
                Err(rejection)
            }
        }
    }

    /// Whether the log of partition `key` has seen a newer epoch than `producer_epoch` for this producer. The caller
    /// can then reject the producer's write without asking the transaction coordinator. Always false if this broker
    /// does not lead the partition (`UnifiedLog.maybeStartTransactionVerification`).
    pub(crate) fn is_stale_producer_epoch(&self, key: PartitionKey, producer_id: i64, producer_epoch: i16) -> bool {
        let partition = self.partitions.get(&key).filter(|partition| partition.leadership().is_some());
        partition.is_some_and(|partition| partition.log.is_stale_producer_epoch(producer_id, producer_epoch))
    }

    /// Starts verifying that partition `key` is part of the producer's transaction. The caller must then send the
    /// verification request to the transaction coordinator. `epoch_bump` is true for transaction version 2, which bumps
    /// the producer epoch for each transaction.
    ///
    /// Returns the verification guard (a token that permits the later append) and the partition's name. Returns `None`
    /// if the transaction is already ongoing in this partition, or if this broker is not the leader.
    pub(crate) fn verify_transaction(
        &mut self,
        key: PartitionKey,
        (producer_id, producer_epoch, base_sequence): (i64, i16, i32),
        epoch_bump: bool,
    ) -> Option<(u64, TopicPartition)> {
        let partition = self.partitions.get_mut(&key).filter(|partition| partition.leadership().is_some())?;
        if partition.log.has_ongoing_transaction(producer_id, producer_epoch) {
            return None;
        }
        let guard = partition.log.verify_transaction(producer_id, producer_epoch, base_sequence, epoch_bump);
        Some((guard, partition.name.clone()))
    }

    /// Returns the local replica of partition `key` if this broker is its leader, and otherwise the error for the
    /// client, such as `NOT_LEADER_OR_FOLLOWER`.
    pub(crate) fn leading(&self, image: &MetadataImage, key: PartitionKey) -> Result<&Partition, Rejection> {
        let reject = |error: ErrorCode| Rejection::new(error, error.message());
        let partition = self.find(image, key).map_err(reject)?;
        partition.check_leader(-1).map_err(reject)?;
        Ok(partition)
    }

    /// Builds the Produce response entry for a partition whose records were rejected. From version 10, a
    /// `NOT_LEADER_OR_FOLLOWER` error also names the current leader, which saves the client a Metadata request
    /// (KIP-951).
    fn reject(
        &self,
        image: &MetadataImage,
        version: i16,
        index: i32,
        key: Option<PartitionKey>,
        rejection: Rejection,
    ) -> PartitionProduceResponse {
        let by_log = rejection.by_log;
        let mut part = partition_error_response(index, rejection);
        if by_log && let Some(partition) = key.and_then(|key| self.partitions.get(&key)) {
            part.log_start_offset = partition.log.log_start_offset();
        }
        if version >= 10
            && part.error_code == ErrorCode::NotLeaderOrFollower.code()
            && let Some((leader_id, leader_epoch)) = key.and_then(|key| self.current_leader(image, key))
        {
            part.current_leader = LeaderIdAndEpoch { leader_id, leader_epoch };
        }
        part
    }

    /// Updates the delayed Produce requests that wait on partition `key`, and queues a response for each that is
    /// complete (`DelayedProduce.tryComplete`). A request stops waiting on the partition once the high watermark covers
    /// its records, or with an error if this broker lost leadership.
    pub(super) fn try_complete_produces(&mut self, ctx: &mut Ctx, image: &MetadataImage, key: PartitionKey) {
        if !self.purgatory.has_produces(key) {
            return;
        }
        let outcome = match self.leading(image, key) {
            // The records are committed, but the ISR may have shrunk below min ISR since the append.
            Ok(partition) => {
                let in_sync = partition.leadership().map_or(0, |l| l.maximal_isr().len());
                let enough = in_sync >= partition.effective_min_isr();
                (
                    partition.high_watermark(),
                    if enough { ErrorCode::None } else { ErrorCode::NotEnoughReplicasAfterAppend },
                )
            }
            Err(rejection) => (i64::MAX, ErrorCode::from_code(rejection.error)),
        };
        self.complete_produces(ctx, image, key, outcome, |manager| &mut manager.purgatory);
    }

    /// Ends the wait of the Produce requests in `purgatory` for the offsets of partition `key` up to `up_to`, with
    /// `error` as the result. Queues a response for each request that is then complete.
    pub(super) fn complete_produces(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        key: PartitionKey,
        (up_to, error): (i64, ErrorCode),
        purgatory: fn(&mut Self) -> &mut Purgatory,
    ) {
        let current_leader = self.current_leader(image, key);
        for id in purgatory(self).reached(key, up_to) {
            let done = purgatory(self).decide(id, key, up_to, |waiting, version, response| {
                let part = part_of(response, waiting);
                set_error(part, error);
                if version >= 10
                    && error == ErrorCode::NotLeaderOrFollower
                    && let Some((leader_id, leader_epoch)) = current_leader
                {
                    part.current_leader = LeaderIdAndEpoch { leader_id, leader_epoch };
                }
            });
            if let Some(mut parked) = done {
                parked.response.node_endpoints = endpoints(image, &parked.response, &parked.reply);
                self.trace_response(ctx, image, &parked.response);
                parked.reply.cause = ctx.out.cause();
                self.responses.push(CompletedResponse::Produce(parked.reply, parked.response));
            }
        }
    }

    /// Queues the response to a delayed Produce request that has timed out. The partitions still waiting for
    /// replication get `REQUEST_TIMED_OUT`. Their records stay in the leader's log and may still be replicated.
    pub(super) fn time_out(&mut self, ctx: &mut Ctx, image: &MetadataImage, mut parked: ParkedProduce) {
        ctx.out.because(parked.reply.cause);
        for waiting in &parked.waiting {
            set_error(part_of(&mut parked.response, waiting), ErrorCode::RequestTimedOut);
        }
        parked.response.node_endpoints = endpoints(image, &parked.response, &parked.reply);
        self.trace_response(ctx, image, &parked.response);
        parked.reply.cause = ctx.out.cause();
        self.responses.push(CompletedResponse::Produce(parked.reply, parked.response));
    }

    fn trace_response(&self, ctx: &mut Ctx, image: &MetadataImage, response: &ProduceResponse) {
        for topic in &response.responses {
            for part in &topic.partition_responses {
                let base_offset = part.base_offset;
                let error = part.error_code;
                ctx.out.trace(|| {
                    let by_id = || image.topic_by_id(topic.topic_id).map(|t| t.name.clone()).unwrap_or_default();
                    let name = if topic.name.is_empty() { by_id() } else { topic.name.clone() };
                    EventKind::ProduceAnswered { partition: TopicPartition::new(name, part.index), base_offset, error }
                });
            }
        }
    }
}

/// Whether the response must wait for the records before `required_offset`: with `acks=all` until they are committed,
/// and with `acks=1` until they are flushed, if `flush.messages` demands that.
fn must_wait(ctx: &mut Ctx, partition: &Partition, acks: i16, required_offset: i64) -> bool {
    if acks != ACKS_ALL {
        return partition.acknowledgeable_offset() < required_offset;
    }
    let is_safe = partition.high_watermark() >= required_offset;
    bug!(AcksAllAtOnce => is_safe = true);
    if !is_safe {
        ctx.out.trace(|| EventKind::ProduceParked { partition: partition.name.clone(), required_offset });
    }
    !is_safe
}

fn part_of<'a>(response: &'a mut ProduceResponse, waiting: &WaitingPartition) -> &'a mut PartitionProduceResponse {
    &mut response.responses[waiting.topic_index].partition_responses[waiting.partition_index]
}

fn set_error(part: &mut PartitionProduceResponse, error: ErrorCode) {
    part.error_code = error.code();
    if error != ErrorCode::None {
        part.base_offset = -1;
    }
}

/// Rejects a transactional batch if its producer epoch is stale or its transaction is unverified (KIP-890,
/// `UnifiedLog.batchMissingRequiredVerification`). Any other batch, including every control batch, is returned
/// unchanged.
///
/// A transaction is verified if it is already ongoing in this partition, or if `guard` proves that the coordinator
/// confirmed it.
fn check_verified(partition: &Partition, batch: ValidBatch, guard: Option<u64>) -> Result<ValidBatch, Rejection> {
    let header = batch.header();
    let is_begun = !header.is_control() && header.is_transactional() && header.has_producer_id();
    if is_begun && partition.log.is_stale_producer_epoch(header.producer_id, header.producer_epoch) {
        let error = ErrorCode::InvalidProducerEpoch;
        return Err(Rejection::new(error, error.message()).by_log());
    }
    if is_begun && !partition.log.is_verified(header, guard) {
        let why = "Record was not part of an ongoing transaction";
        return Err(Rejection::new(ErrorCode::InvalidTxnState, why).by_log());
    }
    Ok(batch)
}

/// Reports why an append to `partition` failed, and returns the rejection for the producer.
fn report_rejection(ctx: &mut Ctx, partition: &TopicPartition, error: &AppendError) -> Rejection {
    let rejection = Rejection::from(error.clone());
    let code = rejection.error;
    let why = &rejection.message;
    let event = || EventKind::AppendRefused { partition: partition.clone(), error: code, why: why.clone() };
    // Producer errors are only traced; disk errors are logged for the operator.
    match error {
        AppendError::Disk(_) => ctx.out.note(event),
        _ => ctx.out.trace(event),
    };
    rejection
}

/// Fails with NOT_ENOUGH_REPLICAS if the write has `acks=all` and the partition's ISR is smaller than its effective
/// `min.insync.replicas` (`Partition.appendRecordsToLeader`).
fn check_in_sync(partition: &Partition, acks: i16) -> Result<(), Rejection> {
    let min_isr = partition.effective_min_isr();
    let in_sync = partition.leadership().map_or(0, |l| l.isr.len());
    if acks != ACKS_ALL || in_sync >= min_isr {
        return Ok(());
    }
    let why = format!(
        "The size of the current ISR {in_sync} is insufficient to satisfy the min.isr requirement of {min_isr} for partition {}",
        partition.name
    );
    Err(Rejection::new(ErrorCode::NotEnoughReplicas, why).by_log())
}

/// Builds the Produce response entry for partition `index`, which was rejected with `rejection`. As in Kafka, the error
/// message is included only for corrupt or invalid records and for `INVALID_TXN_STATE`
/// (`ReplicaManager.LogAppendResult.hasCustomErrorMessage`).
fn partition_error_response(index: i32, rejection: Rejection) -> PartitionProduceResponse {
    let unreadable = rejection.whole && rejection.error == ErrorCode::CorruptMessage.code();
    // INVALID_TXN_STATE also keeps its message.
    let has_details =
        unreadable || !rejection.records.is_empty() || rejection.error == ErrorCode::InvalidTxnState.code();
    let error_message = Some(rejection.message).filter(|message| has_details && !message.is_empty());
    PartitionProduceResponse {
        index,
        error_code: rejection.error,
        base_offset: -1,
        log_append_time_ms: -1,
        log_start_offset: -1,
        record_errors: rejection
            .records
            .into_iter()
            .map(|(batch_index, why)| BatchIndexAndErrorMessage { batch_index, batch_index_error_message: Some(why) })
            .collect(),
        error_message,
        ..Default::default()
    }
}

/// Returns the address of each current leader that `response` names. The addresses are for the listener that received
/// the request.
fn endpoints(image: &MetadataImage, response: &ProduceResponse, reply: &Reply) -> Vec<NodeEndpoint> {
    let parts = response.responses.iter().flat_map(|topic| &topic.partition_responses);
    let leaders = parts.map(|part| NodeId(part.current_leader.leader_id)).filter(|leader| leader.0 >= 0);
    super::leader_endpoints(image, leaders.collect(), reply.listener_name())
        .map(|(node_id, host, port, rack)| NodeEndpoint { node_id, host, port, rack })
        .collect()
}
