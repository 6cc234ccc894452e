//! Helpers for creating partitions: assignment validation, and the initial leader and ISR (Kafka:
//! `ReplicationControlManager.buildPartitionRegistration`, `validateManualPartitionAssignment`).

use lab_common::{
    id::{NodeId, Uuid},
    sorted::SortedSet,
};
use lab_protocol::release::Release;
use lab_protocol::wire::error::ErrorCode;

use super::api::{ApiError, State, error};
use crate::metadata::{
    image::MetadataImage,
    registration::{PartitionRegistration, RECOVERED, nodes},
};

pub(super) const DUPLICATE_NAME: &str = "Duplicate topic name.";

pub(super) fn all_fenced(factor: usize) -> ApiError {
    let why = "All brokers are currently fenced or in controlled shutdown.";
    let message = format!("Unable to replicate the partition {factor} time(s): {why}");
    (ErrorCode::InvalidReplicationFactor, Some(message))
}

/// Returns the ID of the log directory for a new replica on `broker`, or the zero ID ("unassigned") unless the broker
/// has exactly one directory. A broker with several reports its choice (KIP-858).
pub(super) fn default_dir(image: &MetadataImage, broker: NodeId) -> Uuid {
    match image.broker(broker).map(|b| b.log_dirs.as_slice()) {
        Some([only]) => *only,
        _ => Uuid::ZERO,
    }
}

/// Checks a replica list that a client supplied for one partition. `brokers` must not be empty, and must list only
/// registered brokers that are not cordoned, each once (Kafka: `ReplicationControlManager.validateManualPartitionAssignment`).
pub(super) fn check_assignment(brokers: &[i32], state: &State<'_>) -> Result<(), ApiError> {
    let reject = |message: String| error(ErrorCode::InvalidReplicaAssignment, message);
    if brokers.is_empty() {
        return reject("The manual partition assignment includes an empty replica list.".into());
    }
    let mut sorted = brokers.to_vec();
    sorted.sort_unstable();
    for (i, &broker) in sorted.iter().enumerate() {
        if state.image.broker(NodeId(broker)).is_none() {
            return reject(format!(
                "The manual partition assignment includes broker {broker}, but no such broker is registered."
            ));
        }
        let is_cordoned = state.image.broker(NodeId(broker)).is_some_and(|broker| broker.is_cordoned());
        if is_cordoned && state.config.release >= Release::Kafka4_4 {
            return reject(format!(
                "The manual partition assignment includes broker {broker}, but all its log directories are cordoned."
            ));
        }
        if i > 0 && sorted[i - 1] == broker {
            return reject(format!("The manual partition assignment includes the broker {broker} more than once."));
        }
    }
    Ok(())
}

/// Returns the initial state of partition `id`, whose replicas a client manually assigned to `brokers`. Fails if the
/// assignment is invalid, or if all those brokers are fenced or shutting down. If the topic has other partitions,
/// `factor` is their replication factor, and `brokers` must list that many brokers.
pub(super) fn assigned_partition(
    id: i32,
    brokers: &[i32],
    factor: Option<usize>,
    state: &State<'_>,
) -> Result<PartitionRegistration, ApiError> {
    let reject = |message: String| error(ErrorCode::InvalidReplicaAssignment, message);
    check_assignment(brokers, state)?;
    if let Some(factor) = factor.filter(|&f| f != brokers.len()) {
        return reject(format!(
            "The manual partition assignment includes a partition with {} replica(s), but this is not consistent with \
             previous partitions, which have {factor} replica(s).",
            brokers.len()
        ));
    }
    new_partition(nodes(brokers), state).map_or_else(
        || {
            reject(format!(
                "All brokers specified in the manual partition assignment for partition {id} are fenced or in \
                 controlled shutdown."
            ))
        },
        Ok,
    )
}

/// Returns the initial state of a new partition with these `replicas`. The log is empty, so every replica that is
/// unfenced and not shutting down starts in the ISR, and the first of them leads. Returns `None` if there is no such
/// replica.
pub(super) fn new_partition(replicas: Vec<NodeId>, state: &State<'_>) -> Option<PartitionRegistration> {
    let isr: Vec<NodeId> = replicas.iter().copied().filter(|&r| state.image.is_active(r)).collect();
    let leader = isr.first()?.0;
    Some(PartitionRegistration {
        directories: replicas.iter().map(|&r| default_dir(state.image, r)).collect(),
        replicas,
        isr,
        elr: Vec::new(),
        last_known_elr: Vec::new(),
        removing_replicas: Vec::new(),
        adding_replicas: Vec::new(),
        leader,
        leader_recovery_state: RECOVERED,
        leader_epoch: 0,
        partition_epoch: 0,
    })
}

/// Returns the items that appear more than once.
pub(super) fn repeated<'a, T: Ord + Copy + 'a>(items: impl IntoIterator<Item = &'a T>) -> SortedSet<T> {
    let mut seen = SortedSet::new();
    items.into_iter().copied().filter(|item| !seen.insert(*item)).collect()
}
