//! AlterPartition (key 56): a partition leader requests an ISR change (KIP-497, KIP-841; Kafka:
//! `ReplicationControlManager.alterPartition`). The checks follow Kafka's order, because leaders react differently to
//! each error.

use lab_common::{bug, id::NodeId};
use lab_protocol::wire::{
    alter_partition::{
        AlterPartitionRequest, AlterPartitionResponse, BrokerState, PartitionData, ResponsePartitionData,
        ResponseTopicData,
    },
    error::ErrorCode,
};
use lab_runtime::trace::ElectionTrigger;

use super::{
    api::{Command, Decision, State},
    election::{self, PartitionChange},
    write::{Batch, ChangeReason},
};
use crate::metadata::{
    image::TopicImage,
    registration::{NO_LEADER_CHANGE, PartitionRegistration, RECOVERED, RECOVERING, numbers},
};

impl Command for AlterPartitionRequest {
    const OF_USERS: bool = false;

    fn decide(&self, version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let broker = NodeId(self.broker_id);
        if let Err(error) = state.check_broker_epoch(broker, self.broker_epoch) {
            return self.reject(error).into();
        }
        let mut batch = Batch::default();
        let mut topics = Vec::new();
        for topic in &self.topics {
            let known = state.image.topic_by_id(topic.topic_id);
            let respond = |partition: &PartitionData| {
                let result = match known {
                    Some(known) => alter(broker, known, partition, version, state, &mut batch),
                    None => Err(ErrorCode::UnknownTopicId),
                };
                let mut data = result
                    .unwrap_or_else(|error| ResponsePartitionData { error_code: error.code(), ..Default::default() });
                data.partition_index = partition.partition_index;
                data
            };
            let partitions = topic.partitions.iter().map(respond).collect();
            topics.push(ResponseTopicData { topic_id: topic.topic_id, partitions });
        }
        Decision { batch, response: AlterPartitionResponse { topics, ..Default::default() } }
    }

    fn reject(&self, error: ErrorCode) -> AlterPartitionResponse {
        AlterPartitionResponse { error_code: error.code(), ..Default::default() }
    }
}

fn alter(
    broker: NodeId,
    topic: &TopicImage,
    data: &PartitionData,
    version: i16,
    state: &State<'_>,
    batch: &mut Batch,
) -> Result<ResponsePartitionData, ErrorCode> {
    let partition = topic.partitions.get(&data.partition_index).ok_or(ErrorCode::UnknownTopicOrPartition)?;
    let requested = members(data, version);
    check(broker, partition, data, &requested, state)?;

    let acceptable = |r: NodeId| state.image.is_active(r);
    let mut change = PartitionChange::new(partition, topic, data.partition_index, &acceptable, state);
    change.target_isr = requested.iter().map(|m| NodeId(m.broker_id)).collect();
    change.target_recovery = data.leader_recovery_state;
    let mut after = partition.clone();
    if let Some((record, how)) = change.build() {
        let led_by_another = record.leader != NO_LEADER_CHANGE && record.leader != broker.0;
        after.change(&record);
        let elected = how.elected(ElectionTrigger::IsrAltered);
        batch.push_because(record, ChangeReason { text: describe_isr_change(broker, partition, &after), elected });
        if led_by_another {
            return Err(ErrorCode::NewLeaderElected);
        }
    }
    Ok(ResponsePartitionData {
        leader_id: after.leader,
        leader_epoch: after.leader_epoch,
        isr: numbers(&after.isr),
        leader_recovery_state: after.leader_recovery_state,
        partition_epoch: after.partition_epoch,
        ..Default::default()
    })
}

/// Returns the ISR that an AlterPartition request proposes, with each member's broker epoch. Before version 3 the
/// request has no epochs, so they are -1.
fn members(data: &PartitionData, version: i16) -> Vec<BrokerState> {
    if version >= 3 {
        return data.new_isr_with_epochs.clone();
    }
    data.new_isr.iter().map(|&broker_id| BrokerState { broker_id, broker_epoch: -1 }).collect()
}

/// Validates the ISR change that `broker` requests for one partition (Kafka:
/// `ReplicationControlManager.validateAlterPartitionData`). `data` is the partition's entry in the AlterPartition
/// request, and `requested` is the proposed ISR. Returns the error code if the change must be rejected.
fn check(
    broker: NodeId,
    partition: &PartitionRegistration,
    data: &PartitionData,
    requested: &[BrokerState],
    state: &State<'_>,
) -> Result<(), ErrorCode> {
    // The leader has newer metadata than this controller, so another controller must be active.
    if data.leader_epoch > partition.leader_epoch || data.partition_epoch > partition.partition_epoch {
        return Err(ErrorCode::NotController);
    }
    if data.leader_epoch < partition.leader_epoch {
        return Err(ErrorCode::FencedLeaderEpoch);
    }
    if partition.leader != broker.0 {
        return Err(ErrorCode::InvalidRequest);
    }
    let is_stale = data.partition_epoch < partition.partition_epoch;
    bug!(OldPartitionEpoch => is_stale = false);
    if is_stale {
        return Err(ErrorCode::InvalidUpdateVersion);
    }
    let ids: Vec<i32> = requested.iter().map(|m| m.broker_id).collect();
    let repeated = |(i, id): (usize, &i32)| ids[..i].contains(id);
    let is_replica = |id: &i32| partition.replicas.contains(&NodeId(*id));
    if !ids.iter().all(is_replica) || ids.iter().enumerate().any(repeated) || !ids.contains(&partition.leader) {
        return Err(ErrorCode::InvalidRequest);
    }
    let recovery = data.leader_recovery_state;
    if !election::is_recovery_state(recovery)
        || (recovery == RECOVERING && ids.len() > 1)
        || (partition.leader_recovery_state == RECOVERED && recovery == RECOVERING)
    {
        return Err(ErrorCode::InvalidRequest);
    }
    let eligible = |m: &BrokerState| {
        let Some(broker) = state.image.broker(NodeId(m.broker_id)) else { return false };
        let is_active = broker.is_active();
        bug!(FencedJoinsIsr => is_active = true);
        let is_same_incarnation = m.broker_epoch == -1 || m.broker_epoch == broker.epoch;
        bug!(RebornJoinsIsr => is_same_incarnation = true);
        // A broker with a full disk must not rejoin the ISR because of a fetch that it sent before the disk filled up.
        let is_full =
            !partition.isr.contains(&broker.id) && state.sessions.get(broker.id).is_some_and(|s| s.disk_is_full);
        is_active && is_same_incarnation && !is_full && !partition.is_lost(broker.id)
    };
    if requested.iter().all(eligible) { Ok(()) } else { Err(ErrorCode::IneligibleReplica) }
}

fn describe_isr_change(leader: NodeId, before: &PartitionRegistration, after: &PartitionRegistration) -> String {
    let list = |ids: Vec<&NodeId>| ids.iter().map(|id| id.to_string()).collect::<Vec<_>>().join(", ");
    let out: Vec<_> = before.isr.iter().filter(|id| !after.isr.contains(id)).collect();
    let joined: Vec<_> = after.isr.iter().filter(|id| !before.isr.contains(id)).collect();
    let requested = match (out.is_empty(), joined.is_empty()) {
        (false, true) => format!("requested by leader {leader}: {} fell behind and left the ISR", list(out)),
        (true, false) => format!("requested by leader {leader}: {} caught up and joined the ISR", list(joined)),
        (false, false) => {
            format!("requested by leader {leader}: {} joined the ISR, {} left it", list(joined), list(out))
        }
        (true, true) => format!("requested by leader {leader}"),
    };
    let completed = before.is_reassigning() && !after.is_reassigning();
    if completed { format!("{requested}; the reassignment is complete") } else { requested }
}
