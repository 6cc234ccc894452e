//! AssignReplicasToDirs (key 73), and the log directories that heartbeats report as offline (KIP-858; Kafka:
//! `ReplicationControlManager.handleAssignReplicasToDirs`, `handleDirectoriesOffline`).
//!
//! Kafka treats a replica as offline if its directory is not in its broker's registration. This controller assigns such
//! a replica to the reserved directory `LOST` instead, because a broker with one directory reports no assignments, not
//! even after its disk was replaced.

use lab_common::{
    id::{NodeId, Uuid},
    sorted::SortedSet,
};
use lab_protocol::wire::{
    assign_replicas_to_dirs::{
        AssignReplicasToDirsRequest, AssignReplicasToDirsResponse, ResponseDirectoryData, ResponsePartitionData,
        ResponseTopicData,
    },
    error::ErrorCode,
    metadata_records::BrokerRegistrationChangeRecord,
};
use lab_runtime::trace::ElectionTrigger;

use super::{
    api::{Command, Decision, State},
    election::PartitionChange,
    write::Batch,
};
use crate::metadata::{
    image::TopicImage,
    registration::{BrokerRegistration, LOST_DIRECTORY},
};

impl Command for AssignReplicasToDirsRequest {
    const OF_USERS: bool = false;

    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let broker = match state.check_broker_epoch(NodeId(self.broker_id), self.broker_epoch) {
            Ok(broker) => broker.clone(),
            Err(error) => return self.reject(error).into(),
        };
        let mut batch = Batch::default();
        let mut seen = SortedSet::new();
        let mut decide = |directory: Uuid, topic_id: Uuid, index: i32| {
            let topic = state.image.topic_by_id(topic_id).ok_or(ErrorCode::UnknownTopicId)?;
            let partition = topic.partitions.get(&index).ok_or(ErrorCode::UnknownTopicOrPartition)?;
            if !partition.replicas.contains(&broker.id) {
                return Err(ErrorCode::NotLeaderOrFollower);
            }
            // A second change of the partition would be computed from the state before the first.
            let is_first = seen.insert((topic_id, index));
            if is_first {
                let is_online = directory.is_zero() || broker.log_dirs.contains(&directory);
                assign(broker.id, topic, index, if is_online { directory } else { LOST_DIRECTORY }, state, &mut batch);
            }
            Ok(())
        };
        let mut response = AssignReplicasToDirsResponse::default();
        for directory in &self.directories {
            let mut topics = Vec::new();
            for topic in &directory.topics {
                let partitions = topic.partitions.iter().map(|partition| {
                    let error = decide(directory.id, topic.topic_id, partition.partition_index).err();
                    let error_code = error.unwrap_or(ErrorCode::None).code();
                    ResponsePartitionData { partition_index: partition.partition_index, error_code }
                });
                topics.push(ResponseTopicData { topic_id: topic.topic_id, partitions: partitions.collect() });
            }
            response.directories.push(ResponseDirectoryData { id: directory.id, topics });
        }
        Decision { batch, response }
    }

    fn reject(&self, error: ErrorCode) -> AssignReplicasToDirsResponse {
        AssignReplicasToDirsResponse { error_code: error.code(), ..Default::default() }
    }
}

/// Adds records to `batch` that take the replicas in the `offline` directories out of their ISRs and leaderships, and
/// remove the directories from the registration. Does nothing unless some, but not all, registered ones are offline.
pub(super) fn take_offline(broker: &BrokerRegistration, offline: &[Uuid], state: &State<'_>, batch: &mut Batch) {
    let log_dirs: Vec<Uuid> = broker.log_dirs.iter().copied().filter(|dir| !offline.contains(dir)).collect();
    if log_dirs.is_empty() || log_dirs.len() == broker.log_dirs.len() {
        return;
    }
    let has_failed = |dir: Uuid| broker.log_dirs.contains(&dir) && !log_dirs.contains(&dir);
    for topic in state.image.topics() {
        for (&index, _) in topic.partitions.iter().filter(|(_, partition)| has_failed(partition.directory(broker.id))) {
            assign(broker.id, topic, index, LOST_DIRECTORY, state, batch);
        }
    }
    let broker_id = broker.id.0;
    let broker_epoch = broker.epoch;
    batch.push(BrokerRegistrationChangeRecord { broker_id, broker_epoch, log_dirs, ..Default::default() });
}

/// Adds the record that assigns the replica of `broker` to `directory`, unless nothing changes.
fn assign(broker: NodeId, topic: &TopicImage, index: i32, directory: Uuid, state: &State<'_>, batch: &mut Batch) {
    let acceptable = |id: NodeId| state.image.is_active(id);
    let mut change = PartitionChange::new(&topic.partitions[&index], topic, index, &acceptable, state);
    change.target_directory = Some((broker, directory));
    let (trigger, what) = if directory == LOST_DIRECTORY {
        change.target_isr.retain(|id| *id != broker);
        (ElectionTrigger::DirectoryFailed, "is offline")
    } else {
        (ElectionTrigger::DirectoryAssigned, "was reported")
    };
    if let Some((record, reason)) = change.build() {
        batch.push_because(record, reason.because(trigger, &format!("the log directory on broker {broker} {what}")));
    }
}
