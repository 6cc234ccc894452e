//! Proposes ISR changes to the controller (KIP-497). All pending changes go in one AlterPartition request, with one
//! request in flight at a time (Kafka: `DefaultAlterPartitionManager`, `Partition.submitAlterPartition`).

use lab_common::{
    id::{NodeId, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    alter_partition::{
        AlterPartitionRequest, AlterPartitionResponse, BrokerState, PartitionData, ResponsePartitionData, TopicData,
    },
    error::ErrorCode,
};
use lab_runtime::{
    machine::{Ctx, Time},
    trace::EventKind,
};

use super::{
    PartitionKey,
    leader::{IsrChange, PendingIsr},
    manager::{ReplicaManager, active_epoch},
};
use crate::metadata::{
    image::MetadataImage,
    registration::{RECOVERED, nodes},
};

/// The delay before a failed AlterPartition request is retried, as in Kafka.
const RETRY_MS: u64 = 50;

#[derive(Clone, Debug, Default)]
pub(crate) struct AlterPartitionManager {
    /// Partitions with an ISR change that has not been sent yet.
    waiting: SortedSet<PartitionKey>,
    /// The ISR change proposed for each partition in the AlterPartition request in flight. `None` if no request is in
    /// flight.
    proposed: Option<SortedMap<PartitionKey, IsrProposal>>,
    /// The earliest time at which the next AlterPartition request may be sent, if backing off after an error.
    not_before: Option<Time>,
}

#[derive(Clone, Debug)]
struct IsrProposal {
    leader_epoch: i32,
    partition_epoch: i32,
    pending: PendingIsr,
}

impl AlterPartitionManager {
    pub(crate) fn cancel(&mut self, key: PartitionKey) {
        self.waiting.remove(&key);
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        self.not_before.filter(|_| !self.waiting.is_empty())
    }
}

impl ReplicaManager {
    /// Queues a proposal to the controller to add `follower` to the ISR of partition `key`. Does nothing unless the
    /// follower has caught up and is eligible, and no other ISR change is pending.
    pub(super) fn maybe_expand_isr(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        key: PartitionKey,
        follower: NodeId,
    ) {
        let Some(partition) = self.partitions.get_mut(&key) else { return };
        let high_watermark = partition.high_watermark();
        let Some(leadership) = partition.leadership_mut() else { return };
        let Some(pending) = leadership.expansion(follower, high_watermark, &active_epoch(image)) else { return };
        leadership.pending = Some(pending);
        let name = &partition.name;
        ctx.out.note(|| EventKind::IsrExpandAsked { partition: name.clone(), joining: follower });
        self.stats.replication.isr_expands += 1;
        self.alter_partition.waiting.insert(key);
    }

    /// Finds the ISR members of partition `key` that have lagged for more than `replica.lag.time.max.ms`. Queues a
    /// proposal that asks the controller to remove them from the ISR. Called by the periodic ISR check.
    pub(super) fn shrink_isr(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        let lag_max_ms = self.config.replica_lag_time_max_ms;
        let Some(partition) = self.partitions.get_mut(&key).filter(|p| p.offline.is_none()) else { return };
        let leader_end = partition.log.log_end_offset();
        let name = &partition.name;
        let super::partition::Role::Leader(leadership) = &mut partition.role else { return };
        let Some(pending) = leadership.shrinkage(self.local, leader_end, ctx.now.mono, lag_max_ms) else { return };
        if let IsrChange::Shrink { out, lag_ms } = &pending.change {
            self.stats.replication.isr_shrinks += 1;
            // The timer caused this, not any earlier event of this input.
            ctx.out.note_because(None, || EventKind::IsrShrinkAsked {
                partition: name.clone(),
                out: out.clone(),
                lag_ms: *lag_ms,
            });
        }
        leadership.pending = Some(pending);
        self.alter_partition.waiting.insert(key);
    }

    /// Returns the next AlterPartition request, if changes are pending and no request is in flight or backing off.
    pub(crate) fn next_alter_partition_request(&mut self, now: Time) -> Option<AlterPartitionRequest> {
        let questions = &mut self.alter_partition;
        if questions.proposed.is_some()
            || questions.waiting.is_empty()
            || questions.not_before.is_some_and(|at| now < at)
        {
            return None;
        }
        questions.not_before = None;
        let mut topics: SortedMap<Uuid, Vec<PartitionData>> = SortedMap::new();
        let mut proposed = SortedMap::new();
        for key in std::mem::take(&mut self.alter_partition.waiting) {
            let Some(partition) = self.partitions.get(&key) else { continue };
            let Some(leadership) = partition.leadership() else { continue };
            let Some(pending) = leadership.pending.clone() else { continue };
            let leader_epoch = partition.leader_epoch();
            let partition_epoch = partition.registration.partition_epoch;
            let states = leadership.with_epochs(&pending.isr, self.local, self.broker_epoch);
            topics.entry(key.topic_id).or_default().push(PartitionData {
                partition_index: key.partition,
                leader_epoch,
                new_isr: Vec::new(),
                new_isr_with_epochs: states
                    .into_iter()
                    .map(|(id, broker_epoch)| BrokerState { broker_id: id.0, broker_epoch })
                    .collect(),
                // Always report RECOVERED, or the controller would reject every ISR expansion after an unclean
                // election. A leader treats its own log as authoritative from the start, so its first request ends
                // recovery (Kafka: `Partition.makeLeader`, KIP-704).
                leader_recovery_state: RECOVERED,
                partition_epoch,
            });
            proposed.insert(key, IsrProposal { leader_epoch, partition_epoch, pending });
        }
        if proposed.is_empty() {
            return None;
        }
        self.alter_partition.proposed = Some(proposed);
        let topics = topics.into_iter().map(|(topic_id, partitions)| TopicData { topic_id, partitions }).collect();
        Some(AlterPartitionRequest { broker_id: self.local.0, broker_epoch: self.broker_epoch, topics })
    }

    /// Handles the controller's response to the AlterPartition request in flight, and applies each partition's result.
    /// `result` is `Err` if the request failed without a response. If a proposed ISR change got no result and is still
    /// pending, it is sent again.
    pub(crate) fn handle_alter_partition_response(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        result: Result<AlterPartitionResponse, ErrorCode>,
    ) {
        let Some(mut proposed) = self.alter_partition.proposed.take() else { return };
        if let Ok(response) = result.as_ref().map_err(|&e| e)
            && response.error_code == 0
        {
            for topic in &response.topics {
                for partition in &topic.partitions {
                    let key = PartitionKey { topic_id: topic.topic_id, partition: partition.partition_index };
                    if let Some(proposed) = proposed.remove(&key) {
                        self.handle_alter_partition_result(ctx, image, key, &proposed, partition);
                    }
                }
            }
        }
        // Retry the proposals that the response did not cover.
        for (key, proposed) in proposed {
            if self.still_pending(key, &proposed) {
                self.retry_alter_partition(ctx, key);
            }
        }
    }

    fn still_pending(&self, key: PartitionKey, proposed: &IsrProposal) -> bool {
        self.partitions.get(&key).is_some_and(|p| {
            p.leader_epoch() == proposed.leader_epoch
                && p.registration.partition_epoch == proposed.partition_epoch
                && p.leadership().and_then(|l| l.pending.as_ref()) == Some(&proposed.pending)
        })
    }

    /// Handles the controller's result (`response`) for one partition's proposed ISR change (`proposed`). Does nothing if
    /// that proposal is no longer pending (`Partition.handleAlterPartitionUpdate`, `handleAlterPartitionError`).
    ///
    /// On success, the leader adopts the new ISR. Otherwise the error code determines whether the leader drops the
    /// proposal, waits for newer metadata, or retries.
    fn handle_alter_partition_result(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        key: PartitionKey,
        proposed: &IsrProposal,
        response: &ResponsePartitionData,
    ) {
        if !self.still_pending(key, proposed) {
            // The metadata log has already delivered a newer state.
            return;
        }
        let partition = self.partitions.get_mut(&key).expect("it is pending");
        let replicas = partition.registration.replicas.clone();
        let Some(leadership) = partition.leadership_mut() else { return };
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {
                if response.leader_epoch != proposed.leader_epoch || response.partition_epoch < proposed.partition_epoch
                {
                    return;
                }
                let isr = nodes(&response.isr);
                leadership.confirm(self.local, &replicas, isr.clone());
                partition.registration.isr = isr;
                partition.registration.partition_epoch = response.partition_epoch;
                self.advance_high_watermark(ctx, image, key);
                self.touch(ctx, key);
            }
            // The controller did not apply the change, so revert to the last committed ISR.
            ErrorCode::IneligibleReplica | ErrorCode::OperationNotAttempted => {
                leadership.pending = None;
                self.advance_high_watermark(ctx, image, key);
            }
            // The controller has newer state, which the metadata log will deliver. Until then the maximal ISR stays in
            // effect.
            ErrorCode::UnknownTopicOrPartition
            | ErrorCode::UnknownTopicId
            | ErrorCode::FencedLeaderEpoch
            | ErrorCode::InvalidUpdateVersion
            | ErrorCode::InvalidRequest
            | ErrorCode::NewLeaderElected => {}
            _ => self.retry_alter_partition(ctx, key),
        }
    }

    fn retry_alter_partition(&mut self, ctx: &Ctx, key: PartitionKey) {
        self.alter_partition.waiting.insert(key);
        self.alter_partition.not_before = Some(ctx.now.mono.plus_ms(RETRY_MS));
    }
}
