//! Tracks the data loss that Kafka permits: records lost in unclean elections. Any other loss is a bug. The other
//! checkers drop the records that the new leader lacks, and the loss is reported to the user.
//!
//! With KIP-966, an unclean election happens only if `unclean.leader.election.enable` allows it, or if every member of
//! the ISR and ELR restarted uncleanly, so that none is known to be complete.

use std::collections::BTreeMap;

use lab_common::id::TopicPartition;
use lab_server::{
    controller::Controller,
    coordinator::placement::partition_for,
    group::OFFSETS_TOPIC,
    metadata::registration::{PartitionRegistration, RECOVERING},
    replica::PartitionKey,
    transaction::TRANSACTION_STATE_TOPIC,
};

use super::Findings;

#[derive(Clone, Debug, Default)]
pub(in crate::sim) struct Losses {
    /// Maps each partition to (metadata offset, partition registration), the newest seen on any controller. The next
    /// registration is compared with it to detect an unclean election.
    decided: BTreeMap<PartitionKey, (i64, PartitionRegistration)>,
    /// Maps a partition to the leader epoch of an unclean election whose losses are not known yet. The entry is removed
    /// once the checkers have seen the new leader's log.
    pending: BTreeMap<PartitionKey, i32>,
    /// Maps each partition to its unclean elections, as (new leader epoch, first offset that may be lost). Only records
    /// from earlier leader epochs may be lost.
    cuts: BTreeMap<PartitionKey, Vec<(i32, i64)>>,
    /// Maps each partition name to the first offset that each of its unclean elections may have lost. It is keyed by
    /// name because clients and coordinators identify partitions that way.
    lost: BTreeMap<TopicPartition, Vec<i64>>,
    /// The number of `__consumer_offsets` partitions, used to find the partition that stores a group.
    offsets_partitions: i32,
    transaction_partitions: i32,
    /// Maps each producer id to its transactional id, which determines the `__transaction_state` partition that stores
    /// its transactions.
    transactional_ids: BTreeMap<i64, String>,
    /// Whether an unclean election was requested (`kafka-leader-election --election-type unclean`).
    pub(super) asked_for: bool,
}

impl Losses {
    /// Detects new unclean elections in the metadata of `controller`, and records them so that the other checkers
    /// permit their losses.
    ///
    /// Adds a violation to `found` if an election passed over a replica that has every committed record. That check is
    /// skipped if unclean elections were enabled or requested.
    pub(super) fn controller(&mut self, controller: &Controller, found: &mut Findings) {
        let image = controller.image();
        let count = |name| image.topic(name).map_or(0, |topic| topic.partitions.len() as i32);
        self.offsets_partitions = self.offsets_partitions.max(count(OFFSETS_TOPIC));
        self.transaction_partitions = self.transaction_partitions.max(count(TRANSACTION_STATE_TOPIC));
        for topic in image.topics() {
            for (&partition, new) in &topic.partitions {
                let key = PartitionKey { topic_id: topic.id, partition };
                let Some((offset, old)) = self.decided.get(&key) else {
                    self.decided.insert(key, (image.offset(), new.clone()));
                    continue;
                };
                if *offset >= image.offset() || old == new {
                    continue;
                }
                let mut safe = old.isr.iter().chain(&old.elr);
                if new.leader_epoch > old.leader_epoch
                    && new.leader_recovery_state == RECOVERING
                    && new.leader().is_some_and(|leader| !safe.clone().any(|id| *id == leader))
                {
                    // A broker epoch is the offset of its registration. A broker that has registered since and was
                    // passed over restarted uncleanly.
                    let is_new = |id| image.broker(id).is_some_and(|broker| broker.epoch > *offset);
                    let bypassed = safe.find(|id| !is_new(**id));
                    let allowed = image.unclean_leader_election_enable(&topic.name, controller.config());
                    if let Some(bypassed) = bypassed.filter(|_| !allowed && !self.asked_for) {
                        let (name, leader) = (&topic.name, new.leader);
                        let detail = format!(
                            "{name}-{partition}: {leader} was elected, although {bypassed} has every committed record"
                        );
                        found.add("an unclean election is the last resort", detail);
                    }
                    self.pending.insert(key, new.leader_epoch);
                }
                self.decided.insert(key, (image.offset(), new.clone()));
            }
        }
    }

    /// Returns one offset for each unclean election of `partition`: the first offset that the election may have lost.
    pub(in crate::sim) fn lost_from(&self, partition: &TopicPartition) -> impl Iterator<Item = i64> {
        self.lost.get(partition).into_iter().flatten().copied()
    }

    pub(super) fn affects_partition(&self, partition: &TopicPartition) -> bool {
        self.lost.contains_key(partition)
    }

    pub(super) fn affects_topic(&self, topic: &str) -> bool {
        self.lost.keys().any(|partition| partition.topic == topic)
    }

    /// The partition of `__consumer_offsets` that stores a group.
    pub(in crate::sim) fn offsets_partition(&self, group: &str) -> TopicPartition {
        TopicPartition::new(OFFSETS_TOPIC, partition_for(group, self.offsets_partitions))
    }

    /// Whether an unclean election may have lost records of the `__consumer_offsets` partition that stores this group.
    pub(super) fn affects_group(&self, group: &str) -> bool {
        !self.lost.is_empty() && self.affects_partition(&self.offsets_partition(group))
    }

    /// Whether an unclean election may have lost records of the `__transaction_state` partition that stores this
    /// transactional id.
    pub(in crate::sim) fn affects_transactional_id(&self, id: &str) -> bool {
        let partition = partition_for(id, self.transaction_partitions);
        self.affects_partition(&TopicPartition::new(TRANSACTION_STATE_TOPIC, partition))
    }

    /// Whether an unclean election may have lost this producer's transaction state. If its transactional id is unknown,
    /// a loss in any `__transaction_state` partition counts.
    pub(in crate::sim) fn affects_producer(&self, producer_id: i64) -> bool {
        match self.transactional_ids.get(&producer_id) {
            Some(id) => self.affects_transactional_id(id),
            None => self.affects_topic(TRANSACTION_STATE_TOPIC),
        }
    }

    /// Records the transactional id that a producer id belongs to.
    pub(super) fn identify(&mut self, transactional_id: &str, producer_id: i64) {
        self.transactional_ids.entry(producer_id).or_insert_with(|| transactional_id.to_owned());
    }

    /// Whether the leader in leader epoch `epoch` is the first one observed since an unclean election of this
    /// partition. If so, its log becomes the new committed history.
    pub(super) fn is_first_after_unclean(&self, key: PartitionKey, epoch: i32) -> bool {
        self.pending.get(&key).is_some_and(|&unclean| unclean <= epoch)
    }

    pub(super) fn cut(&mut self, name: &TopicPartition, key: PartitionKey, epoch: i32, at: i64) {
        self.lost.entry(name.clone()).or_default().push(at);
        self.pending.remove(&key);
        self.cuts.entry(key).or_default().push((epoch, at));
    }

    /// Whether an unclean election may have lost the batch that was written at `offset` in leader epoch `epoch`.
    pub(super) fn covers(&self, key: PartitionKey, epoch: i32, offset: i64) -> bool {
        self.cuts.get(&key).is_some_and(|cuts| cuts.iter().any(|&(unclean, at)| epoch < unclean && offset >= at))
    }

    /// Whether an unclean election may have lost a record at `offset` of this partition, in any leader epoch. Always
    /// true while the leader chosen by an unclean election has not been observed yet.
    pub(super) fn may_have_lost(&self, key: PartitionKey, offset: i64) -> bool {
        self.pending.contains_key(&key) || self.covers(key, -1, offset)
    }
}
