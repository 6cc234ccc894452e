//! AlterPartitionReassignments (key 45): starts, changes and cancels partition reassignments (KIP-455; Kafka:
//! `ReplicationControlManager.alterPartitionReassignments`). A reassignment completes automatically: on each partition
//! change, the controller checks whether the replicas that it waits for are in sync (`reassignment`).

use lab_common::id::NodeId;
use lab_protocol::wire::{
    alter_partition_reassignments::{
        AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, ReassignablePartition,
        ReassignablePartitionResponse, ReassignableTopic, ReassignableTopicResponse,
    },
    error::ErrorCode,
};
use lab_runtime::trace::ElectionTrigger;

use super::{
    api::{ApiError, Command, Decision, State, error, top_level_message},
    election::{Election, PartitionChange},
    partitions::check_assignment,
    reassignment::{Reassignment, target_factor},
    write::Batch,
};
use crate::metadata::{
    image::TopicImage,
    registration::{PartitionRegistration, nodes},
};

impl Command for AlterPartitionReassignmentsRequest {
    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        if self.topics.is_empty() {
            return AlterPartitionReassignmentsResponse::default().into();
        }
        if self.timeout_ms <= 0 {
            return self.reject(ErrorCode::RequestTimedOut).into();
        }
        let mut batch = Batch::default();
        let allow_factor_change = self.allow_replication_factor_change;
        let responses = topic_responses(self, |topic, partition| {
            let changed = alter(topic, partition, allow_factor_change, state, &mut batch);
            changed.err().unwrap_or((ErrorCode::None, None))
        });
        let response = AlterPartitionReassignmentsResponse {
            allow_replication_factor_change: allow_factor_change,
            error_message: None,
            responses,
            ..Default::default()
        };
        Decision { batch, response }
    }

    fn reject(&self, error: ErrorCode) -> AlterPartitionReassignmentsResponse {
        AlterPartitionReassignmentsResponse {
            error_code: error.code(),
            error_message: top_level_message(error),
            responses: topic_responses(self, |_, _| (error, top_level_message(error))),
            ..Default::default()
        }
    }
}

/// Builds the per-partition results of an AlterPartitionReassignments response, in request order. It calls the closure
/// `respond` once per partition to get that partition's error code and message.
fn topic_responses(
    request: &AlterPartitionReassignmentsRequest,
    mut respond: impl FnMut(&ReassignableTopic, &ReassignablePartition) -> ApiError,
) -> Vec<ReassignableTopicResponse> {
    let mut of_topic = |topic: &ReassignableTopic| {
        let mut of_partition = |partition: &ReassignablePartition| {
            let (code, error_message) = respond(topic, partition);
            let partition_index = partition.partition_index;
            let error_code = code.code();
            ReassignablePartitionResponse { partition_index, error_code, error_message }
        };
        let partitions = topic.partitions.iter().map(&mut of_partition).collect();
        ReassignableTopicResponse { name: topic.name.clone(), partitions }
    };
    request.topics.iter().map(&mut of_topic).collect()
}

fn alter(
    topic: &ReassignableTopic,
    requested: &ReassignablePartition,
    allow_factor_change: bool,
    state: &State<'_>,
    batch: &mut Batch,
) -> Result<(), ApiError> {
    let unknown = |what: String| (ErrorCode::UnknownTopicOrPartition, Some(what));
    let name = &topic.name;
    let index = requested.partition_index;
    let topic = state.image.topic(name).ok_or_else(|| unknown(format!("Unable to find a topic named {name}.")))?;
    let partition =
        topic.partitions.get(&index).ok_or_else(|| unknown(format!("Unable to find partition {name}:{index}.")))?;
    let acceptable = |r: NodeId| state.image.is_active(r);
    let mut change = PartitionChange::new(partition, topic, index, &acceptable, state);
    let why = match &requested.replicas {
        None => cancel(topic, index, &mut change)?,
        Some(replicas) => {
            check_assignment(replicas, state)?;
            if !allow_factor_change {
                check_factor(partition, replicas)?;
            }
            reassign(&nodes(replicas), &mut change)
        }
    };
    if let Some((record, how)) = change.build() {
        batch.push_because(record, how.because(ElectionTrigger::Reassigned, &why));
    }
    Ok(())
}

/// Fails with INVALID_REPLICATION_FACTOR if reassigning `partition` to `replicas` would change its replication factor
/// (KIP-860; Kafka: `validatePartitionReplicationFactorUnchanged`).
fn check_factor(partition: &PartitionRegistration, replicas: &[i32]) -> Result<(), ApiError> {
    let from = target_factor(partition);
    let to = replicas.len();
    if from == to {
        return Ok(());
    }
    error(ErrorCode::InvalidReplicationFactor, format!("The replication factor is changed from {from} to {to}"))
}

/// Updates `change` to cancel the partition's reassignment, and returns a description for the event log (Kafka:
/// `cancelPartitionReassignment`). Fails if no reassignment is in progress.
///
/// If no original replica is in sync, cancelling can lose records, so it requires unclean leader election. The first
/// original replica then becomes the only ISR member.
fn cancel(topic: &TopicImage, index: i32, change: &mut PartitionChange<'_>) -> Result<String, ApiError> {
    if !change.partition.is_reassigning() {
        return Err((ErrorCode::NoReassignmentInProgress, None));
    }
    let (replicas, mut isr) = change.target.revert(&change.partition.isr);
    if isr.is_empty() {
        let first = replicas.first().copied().ok_or_else(|| {
            let message = "Invalid replica assignment: addingReplicas contains all replicas.";
            (ErrorCode::InvalidReplicaAssignment, Some(message.into()))
        })?;
        if change.election != Election::Unclean {
            let message = format!(
                "Unable to revert partition assignment for {}:{index} because it would require an unclean leader \
                 election.",
                topic.name
            );
            return error(ErrorCode::InvalidReplicaAssignment, message);
        }
        isr.push(first);
    }
    change.target = Reassignment { replicas, ..Reassignment::default() };
    change.target_isr = isr;
    Ok("the reassignment was cancelled".into())
}

/// Updates `change` to reassign the partition to the brokers in `target`, and returns a description for the event log
/// (Kafka: `changePartitionReassignment`).
///
/// If an earlier reassignment is in progress, its lists of adding and removing replicas are each replaced only if the
/// new list is not empty.
fn reassign(target: &[NodeId], change: &mut PartitionChange<'_>) -> String {
    let Reassignment { replicas, adding, removing } = Reassignment::to(&change.partition.replicas, target);
    let list = |ids: &[NodeId]| ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    let why = match (adding.is_empty(), removing.is_empty()) {
        (true, true) => "a reassignment reorders the replicas".into(),
        (false, true) => format!("a reassignment adds {}", list(&adding)),
        (true, false) => format!("a reassignment removes {}", list(&removing)),
        (false, false) => format!("a reassignment adds {} and removes {}", list(&adding), list(&removing)),
    };
    change.target.replicas = replicas;
    if !adding.is_empty() {
        change.target.adding = adding;
    }
    if !removing.is_empty() {
        change.target.removing = removing;
    }
    // No broker failed, so never risk data loss with an unclean election.
    change.election = Election::Online;
    why
}
