//! Tracks the data loss that Kafka permits: unclean elections. With KIP-966, one happens only if every member of the
//! ISR and ELR restarted uncleanly, so that none is known to be complete, or if `unclean.leader.election.enable` allows
//! it. The other checkers drop the records that the new leader lacks, and the loss is reported to the user. Any loss
//! without such an election is a bug.

use std::collections::BTreeMap;

use super::Findings;
use lab_server::{
    controller::Controller,
    group::OFFSETS_TOPIC,
    metadata::registration::{PartitionRegistration, RECOVERING},
    replica::PartitionKey,
    transaction::TRANSACTION_STATE_TOPIC,
};

#[derive(Clone, Debug, Default)]
pub(super) struct Losses {
    /// The newest metadata offset and registration seen on any controller.
    decided: BTreeMap<PartitionKey, (i64, PartitionRegistration)>,
    /// Leader epochs that started with an unclean election and whose leader has not been observed yet.
    pending: BTreeMap<PartitionKey, i32>,
    /// By partition: the leader epoch, and the offset from which records of earlier epochs may be gone.
    cuts: BTreeMap<PartitionKey, Vec<(i32, i64)>>,
    /// Whether a partition of `__consumer_offsets` is affected.
    of_groups: bool,
    /// Whether a partition of `__transaction_state` is affected.
    of_transactions: bool,
    /// Whether an unclean election was requested (`kafka-leader-election --election-type unclean`).
    pub(super) asked_for: bool,
}

impl Losses {
    /// Detects unclean elections in a controller's newly committed metadata.
    pub(super) fn controller(&mut self, controller: &Controller, found: &mut Findings) {
        let image = controller.image();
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

    /// Whether no records have been lost so far.
    pub(super) fn is_empty(&self) -> bool {
        self.cuts.is_empty()
    }

    /// Whether no group coordinator records have been lost so far.
    pub(super) fn groups_intact(&self) -> bool {
        !self.of_groups
    }

    /// Whether no transaction coordinator records have been lost so far.
    pub(super) fn transactions_intact(&self) -> bool {
        !self.of_transactions
    }

    /// Whether the leader of `epoch` is the first since an unclean election, so that its log defines the history.
    pub(super) fn is_first_after_unclean(&self, key: PartitionKey, epoch: i32) -> bool {
        self.pending.get(&key).is_some_and(|&unclean| unclean <= epoch)
    }

    pub(super) fn cut(&mut self, topic: &str, key: PartitionKey, epoch: i32, at: i64) {
        self.of_groups |= topic == OFFSETS_TOPIC;
        self.of_transactions |= topic == TRANSACTION_STATE_TOPIC;
        self.pending.remove(&key);
        self.cuts.entry(key).or_default().push((epoch, at));
    }

    /// Whether a batch of `epoch` at `offset` may be gone.
    pub(super) fn covers(&self, key: PartitionKey, epoch: i32, offset: i64) -> bool {
        self.cuts.get(&key).is_some_and(|cuts| cuts.iter().any(|&(unclean, at)| epoch < unclean && offset >= at))
    }

    /// Whether a record at `offset` may ever have been lost.
    pub(super) fn may_have_lost(&self, key: PartitionKey, offset: i64) -> bool {
        self.pending.contains_key(&key) || self.covers(key, -1, offset)
    }
}
