//! Produce: validates the request, decompresses records in a background job, and passes the batches to the replica
//! manager.
//!
//! Appending, and delaying an acks=all response until the ISR has the records, are in `replica/produce.rs`.

use bytes::Bytes;
use lab_common::{
    bug,
    id::{TopicPartition, Uuid},
};
use lab_protocol::{
    authorize::Resource,
    wire::{
        api::ApiKey,
        error::ErrorCode,
        produce::{PartitionProduceData, ProduceRequest, ProduceResponse, TopicProduceData},
    },
};
use lab_runtime::{
    job::{Job, JobResult},
    machine::Ctx,
    reply::Reply,
    trace::EventKind,
};
use lab_storage::log::{
    RecordRules,
    rejection::{Rejection, is_transactional, request_level_rejection, single_batch},
};

use super::{Broker, api::Api, dedup::Deduplicator, metadata::is_internal};
use crate::{
    metadata::image::TopicImage,
    replica::{
        PartitionKey,
        produce::{PlannedAppend, PlannedBatch, PlannedTopic, ProduceOutcome, ProducePlan},
    },
};

/// The first Produce version that identifies topics by ID instead of by name.
const BY_ID_SINCE: i16 = 13;

/// A Produce request that is waiting for a background job to validate its batches. `opened` holds each batch's place in
/// the request, as (topic index, partition index).
#[derive(Clone, Debug)]
pub(crate) struct PendingValidation {
    plan: ProducePlan,
    opened: Vec<(usize, usize)>,
}

/// The batches of a Produce request that a background job must validate. For each entry of `jobs`, `opened` holds its
/// (topic index, partition index) in the request.
#[derive(Default)]
struct ValidationJobs {
    jobs: Vec<(Bytes, RecordRules)>,
    opened: Vec<(usize, usize)>,
}

impl Api for ProduceRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let version = reply.version;
        let refuse_all = broker.request_level_error(&self, &reply);
        let bad_acks = (!(-1..=1).contains(&self.acks))
            .then(|| Rejection::new(ErrorCode::InvalidRequiredAcks, "acks must be -1 (all), 0 or 1"));
        // Only the coordinators and the admin client may write to internal topics
        // (`ReplicaManager.appendRecordsToLeader`, `AdminUtils`).
        let may_write_internal = reply.client_id.as_deref() == Some("__admin_client");
        let mut merged = Merged::default();
        for topic in self.topic_data {
            let id = if version >= BY_ID_SINCE { Some(topic.topic_id) } else { broker.image.topic_id(&topic.name) };
            let known = id.and_then(|id| broker.image.topic_by_id(id));
            let name = known.map_or(topic.name.as_str(), |topic| &topic.name).to_owned();
            // An unknown topic ID has no name to authorize.
            let allowed = (version >= BY_ID_SINCE && known.is_none()) || broker.may(&reply, Resource::Topic(&name));
            bug!(DeniedProduceAppended => allowed = true);
            for data in topic.partition_data {
                let key = id.map(|topic_id| PartitionKey { topic_id, partition: data.index });
                let checked = match &refuse_all {
                    Some(rejection) => Err(rejection.clone()),
                    None if !allowed => {
                        let error = ErrorCode::TopicAuthorizationFailed;
                        Err(Rejection::new(error, error.message()))
                    }
                    None => broker.check_request(version, key, &data),
                };
                let rejected = match &bad_acks {
                    _ if checked.is_err() || data.records.is_null() => None,
                    Some(rejection) => Some(rejection.clone()),
                    None if is_internal(&name) && !may_write_internal => {
                        let message = format!("Cannot append to internal topic {name}");
                        Some(Rejection::new(ErrorCode::InvalidTopicException, message))
                    }
                    None => None,
                };
                merged.add(&topic.name, topic.topic_id, (data.index, key), checked, rejected);
            }
        }
        let mut topics = merged.topics;
        reject_all_if_null_records(&mut topics);
        let ValidationJobs { jobs, opened } = broker.collect_validation_jobs(ctx, &mut topics);
        let timeout_ms = u64::try_from(self.timeout_ms).unwrap_or(0);
        let transactional_id = self.transactional_id;
        let plan = ProducePlan { reply, acks: self.acks, timeout_ms, version, topics, transactional_id };
        if jobs.is_empty() {
            broker.verify_produce(ctx, plan, 0);
        } else {
            let token = ctx.out.job(Job::ValidateBatches { batches: jobs });
            broker.validating.insert(token, PendingValidation { plan, opened });
        }
    }
}

impl Broker {
    /// Returns the batches of a Produce request that are too expensive to validate inline and so need a background job.
    /// Also marks the partitions in `topics` that this broker does not lead as rejected.
    fn collect_validation_jobs(&self, ctx: &mut Ctx, topics: &mut [PlannedTopic]) -> ValidationJobs {
        let ValidationJobs { mut jobs, mut opened } = ValidationJobs::default();
        for (topic_index, topic) in topics.iter_mut().enumerate() {
            for (partition_index, planned) in topic.partitions.iter_mut().enumerate() {
                if let Ok(PlannedBatch { bytes, .. }) = &planned.batch {
                    let key = planned.key.expect("a batch is only checked for a partition that is known");
                    match self.replicas.leading(&self.image, key) {
                        Ok(partition) => {
                            let rules = RecordRules::new(&partition.settings.log, ctx.now.wall_ms);
                            if rules.is_long_work(bytes) {
                                opened.push((topic_index, partition_index));
                                jobs.push((bytes.clone(), rules));
                            }
                        }
                        Err(rejection) => planned.batch = Err(rejection),
                    }
                }
                if let Err(rejection) = &planned.batch {
                    let partition = TopicPartition::new(topic.name.as_str(), planned.index);
                    let error = rejection.error;
                    let why = &rejection.message;
                    ctx.out.trace(|| EventKind::AppendRefused { partition, error, why: why.clone() });
                }
            }
        }
        ValidationJobs { jobs, opened }
    }

    /// Checks one partition entry (`data`) of a Produce request, and returns its record batch. The partition must
    /// exist, and the records must form exactly one batch. `key` is `None` if the topic name is unknown. Null records
    /// are returned as an empty batch.
    fn check_request(
        &self,
        version: i16,
        key: Option<PartitionKey>,
        data: &PartitionProduceData,
    ) -> Result<PlannedBatch, Rejection> {
        let reject = |error: ErrorCode| Rejection::new(error, error.message());
        let unknown_topic =
            if version >= BY_ID_SINCE { ErrorCode::UnknownTopicId } else { ErrorCode::UnknownTopicOrPartition };
        let key = key.ok_or_else(|| reject(unknown_topic))?;
        let topic = self.image.topic_by_id(key.topic_id).ok_or_else(|| reject(unknown_topic))?;
        if !topic.partitions.contains_key(&key.partition) {
            return Err(reject(ErrorCode::UnknownTopicOrPartition));
        }
        if data.records.is_null() {
            return Ok(PlannedBatch { bytes: Bytes::new(), checked: None, guard: None });
        }
        let bytes = single_batch(&data.records.bytes(), version)?;
        Ok(PlannedBatch { bytes, checked: None, guard: None })
    }

    /// Returns the error that fails every partition of a Produce request, such as a transactional batch without an
    /// authorized transactional ID. Returns `None` if there is no such error (`KafkaApis.handleProduceRequest`).
    fn request_level_error(&self, request: &ProduceRequest, reply: &Reply) -> Option<Rejection> {
        let version = reply.version;
        let named = request.transactional_id.as_ref().map(|id| Resource::TransactionalId(id));
        let batches =
            || request.topic_data.iter().flat_map(|topic| &topic.partition_data).map(|data| data.records.bytes());
        for batch in batches() {
            match is_transactional(&batch) {
                Ok(false) => {}
                // A transactional batch needs a transactional ID that the principal may write to.
                Ok(true) if !named.is_some_and(|id| self.may(reply, id)) => {
                    let error = ErrorCode::TransactionalIdAuthorizationFailed;
                    return Some(Rejection::new(error, error.message()));
                }
                Ok(true) => {}
                Err(rejection) => return Some(Rejection { whole: true, ..rejection }),
            }
        }
        // These checks apply only to partitions that exist.
        let mut known = request.topic_data.iter().flat_map(|topic| {
            let image = self.topic_of(topic, version);
            let is_there = move |data: &&PartitionProduceData| {
                image.is_some_and(|topic| topic.partitions.contains_key(&data.index))
            };
            topic.partition_data.iter().filter(is_there)
        });
        known.find_map(|data| request_level_rejection(&data.records.bytes(), version))
    }

    fn topic_of(&self, requested: &TopicProduceData, version: i16) -> Option<&TopicImage> {
        let id = if version >= BY_ID_SINCE { Some(requested.topic_id) } else { self.image.topic_id(&requested.name) };
        self.image.topic_by_id(id?)
    }

    /// Resumes a Produce request after a background job has validated its batches. Stores each batch's validation
    /// result, and continues with transaction verification and the append. The append checks leadership again, because
    /// it may have changed while the job ran.
    pub(super) fn handle_validation_result(&mut self, ctx: &mut Ctx, validating: PendingValidation, result: JobResult) {
        let PendingValidation { mut plan, opened } = validating;
        ctx.out.because(plan.reply.cause);
        let JobResult::Validated(verdicts) = result else {
            unreachable!("a Produce request starts only validation jobs")
        };
        for ((topic, partition), verdict) in opened.into_iter().zip(verdicts) {
            let planned = &mut plan.topics[topic].partitions[partition].batch;
            planned.as_mut().expect("only batches that passed the first checks are validated").checked = Some(verdict);
        }
        self.verify_produce(ctx, plan, 0);
    }

    /// Appends the batches of a Produce request to their partitions' logs, once validation and transaction verification
    /// are complete. Responds immediately unless the request must wait for replication or has `acks=0`.
    pub(super) fn append_records(&mut self, ctx: &mut Ctx, plan: ProducePlan) {
        match self.replicas.produce(ctx, &self.image, plan) {
            ProduceOutcome::Answered(reply, response) => self.respond_produce(ctx, &reply, &response),
            ProduceOutcome::Parked => {}
            ProduceOutcome::Silent(reply, false) => self.conns.done_without_response(ctx, &reply),
            // Closing the connection is the only way to signal an error with `acks=0`
            // (`KafkaApis.handleProduceRequest`).
            ProduceOutcome::Silent(reply, true) => self.close(ctx, reply.conn),
        }
    }

    pub(super) fn respond_produce(&mut self, ctx: &mut Ctx, reply: &Reply, response: &ProduceResponse) {
        match reply.api_key {
            ApiKey::WriteTxnMarkers => self.markers_written(ctx, reply.conn, response),
            _ => self.conns.respond::<ProduceRequest>(ctx, reply, response),
        }
    }
}

/// Rejects a whole Produce request with INVALID_RECORD if an otherwise valid partition has null `records`.
///
/// Apache Kafka also appends nothing in this case, but it throws an exception and sends no response
/// (`ReplicaManager.handleProduceAppend`).
fn reject_all_if_null_records(topics: &mut [PlannedTopic]) {
    let mut partitions = topics.iter().flat_map(|topic| &topic.partitions);
    if partitions.any(|planned| planned.batch.as_ref().is_ok_and(|batch| batch.bytes.is_empty())) {
        for planned in topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
            let why = "records are null, so that nothing of this request was stored";
            planned.batch = Err(Rejection::new(ErrorCode::InvalidRecord, why));
        }
    }
}

/// The partitions of a Produce request, with one entry for each partition even if the request repeats it
/// (`KafkaApis.handleProduceRequest`).
///
/// If a partition appears twice, its second batch normally replaces the first. But if the second fails the initial
/// request checks, the first is appended, and the response reports the second's error.
#[derive(Default)]
struct Merged {
    topics: Vec<PlannedTopic>,
    once: Deduplicator<(String, Uuid)>,
}

impl Merged {
    /// Adds one partition entry of a Produce request. `planned` is the partition's index and, if the topic ID is known,
    /// its key. `checked` is the batch or an early error, such as a failed authorization. `rejected` is a later error,
    /// such as invalid `acks`.
    ///
    /// If the partition is repeated, this entry replaces the earlier one. The exception is an early error: it goes into
    /// the response, but the earlier batch is still appended.
    fn add(
        &mut self,
        name: &str,
        topic_id: Uuid,
        planned: (i32, Option<PartitionKey>),
        checked: Result<PlannedBatch, Rejection>,
        rejected: Option<Rejection>,
    ) {
        let (index, key) = planned;
        let place = self.once.place((name.to_owned(), topic_id), index);
        if place.topic == self.topics.len() {
            self.topics.push(PlannedTopic { name: name.to_owned(), topic_id, partitions: Vec::new() });
        }
        let partitions = &mut self.topics[place.topic].partitions;
        let answer_instead = checked.as_ref().err().cloned();
        let batch = rejected.map_or(checked, Err);
        match partitions.get_mut(place.partition) {
            None => partitions.push(PlannedAppend { index, key, batch, answer_instead }),
            // The duplicate entry failed a request-level check. The response carries that error, but the earlier entry
            // is still appended.
            Some(before) if answer_instead.is_some() => before.answer_instead = answer_instead,
            Some(before) => before.batch = batch,
        }
    }
}
