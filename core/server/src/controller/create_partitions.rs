//! CreatePartitions (key 37): adds partitions to a topic, with its existing replication factor (Kafka:
//! `ReplicationControlManager.createPartitions`).

use lab_protocol::{
    authorize::Resource,
    wire::{
        create_partitions::{
            CreatePartitionsRequest, CreatePartitionsResponse, CreatePartitionsTopic, CreatePartitionsTopicResult,
        },
        error::ErrorCode,
    },
};

use super::{
    api::{ApiError, Command, Decision, State, error},
    partitions::{DUPLICATE_NAME, all_fenced, assigned_partition, new_partition, repeated},
    placement,
    write::{Batch, MAX_RECORDS},
};
use crate::{authorizer::Access, metadata::registration::PartitionRegistration};

impl Command for CreatePartitionsRequest {
    /// Returns `None`: the request as a whole needs no permission, because each of its topics is authorized separately.
    fn needs(&self) -> Option<Resource<'_>> {
        None
    }

    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let mut batch = Batch::default();
        let mut results = Vec::new();
        let names: Vec<&str> = self.topics.iter().map(|t| t.name.as_str()).collect();
        let repeated = repeated(&names);
        let is_allowed = |t: &&CreatePartitionsTopic| {
            !repeated.contains(t.name.as_str())
                && state.asker.is_none_or(|access| access.quietly().may(Resource::Topic(&t.name)))
        };
        let additional = |t: &CreatePartitionsTopic| {
            Some(usize::try_from(t.count).ok()?.saturating_sub(state.image.topic(&t.name)?.partitions.len()))
        };
        // `ReplicationControlManager.validateTotalNumberOfPartitions`
        if self.topics.iter().filter(is_allowed).filter_map(additional).fold(0, usize::saturating_add) > MAX_RECORDS {
            let message = "Excessively large number of additional partitions per request.";
            let rejected = |name: &&str| partitions_result(name, ErrorCode::PolicyViolation, Some(message.into()));
            return CreatePartitionsResponse { results: names.iter().map(rejected).collect(), ..Default::default() }
                .into();
        }
        for topic in self.topics.iter().filter(|t| !repeated.contains(t.name.as_str())) {
            let (code, message) = match create_partitions(topic, state, &mut batch) {
                Ok(()) => (ErrorCode::None, None),
                Err(error) => error,
            };
            results.push(partitions_result(&topic.name, code, message));
        }
        let duplicate = |name: &&str| partitions_result(name, ErrorCode::InvalidRequest, Some(DUPLICATE_NAME.into()));
        results.extend(repeated.iter().map(duplicate));
        if self.validate_only {
            batch = Batch::default();
        }
        let throttle_time_ms = state.mutations.throttle_time_ms();
        Decision { batch, response: CreatePartitionsResponse { results, throttle_time_ms } }
    }

    /// Returns the request's timeout, or `i32::MAX` (no timeout) if every topic in it is a duplicate or unauthorized.
    /// Kafka rejects those before queueing the request, so nothing is left that could time out
    /// (`ControllerApis.createPartitions`).
    fn timeout_ms(&self, access: Access<'_>) -> i32 {
        let names: Vec<&str> = self.topics.iter().map(|t| t.name.as_str()).collect();
        let repeated = repeated(&names);
        let is_rejected = |name: &&str| repeated.contains(name) || !access.may(Resource::Topic(name));
        if names.iter().all(is_rejected) { i32::MAX } else { self.timeout_ms }
    }

    fn reject(&self, error: ErrorCode) -> CreatePartitionsResponse {
        let results = self.topics.iter().map(|t| partitions_result(&t.name, error, None)).collect();
        CreatePartitionsResponse { results, ..Default::default() }
    }
}

fn partitions_result(name: &str, error: ErrorCode, error_message: Option<String>) -> CreatePartitionsTopicResult {
    CreatePartitionsTopicResult { name: name.into(), error_code: error.code(), error_message }
}

/// Validates a request to add partitions to one topic, and adds their metadata records to `batch`.
fn create_partitions(
    requested: &CreatePartitionsTopic,
    state: &mut State<'_>,
    batch: &mut Batch,
) -> Result<(), ApiError> {
    if !state.may(Resource::Topic(&requested.name)) {
        return Err((ErrorCode::TopicAuthorizationFailed, None));
    }
    let topic = state.image.topic(&requested.name).ok_or((ErrorCode::UnknownTopicOrPartition, None))?;
    let have = topic.partitions.len();
    let count = usize::try_from(requested.count).unwrap_or(0);
    if count == have {
        return error(ErrorCode::InvalidPartitions, format!("Topic already has {have} partition(s)."));
    }
    if count < have {
        let message = format!(
            "The topic {} currently has {have} partition(s); {} would not be an increase.",
            requested.name, requested.count
        );
        return error(ErrorCode::InvalidPartitions, message);
    }
    let additional = count - have;
    let factor = topic.partitions.values().next().map_or(1, |p| p.replicas.len());
    let partitions: Vec<PartitionRegistration> = match &requested.assignments {
        Some(assignments) if assignments.len() != additional => {
            let message = format!(
                "Attempted to add {additional} additional partition(s), but only {} assignment(s) were specified.",
                assignments.len()
            );
            return error(ErrorCode::InvalidReplicaAssignment, message);
        }
        Some(assignments) => (have as i32..)
            .zip(assignments)
            .map(|(id, a)| assigned_partition(id, &a.broker_ids, Some(factor), state))
            .collect::<Result<_, _>>()?,
        None => placement::place(additional, factor, state)?
            .into_iter()
            .map(|replicas| new_partition(replicas, state).ok_or_else(|| all_fenced(factor)))
            .collect::<Result<_, _>>()?,
    };
    state.charge_mutations(additional)?;
    for (id, partition) in (have as i32..).zip(partitions) {
        batch.push(partition.to_record(topic.id, id));
    }
    Ok(())
}
