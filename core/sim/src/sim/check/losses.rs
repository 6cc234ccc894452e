//! Tracks the data loss that Kafka permits: records lost in unclean elections. Any other loss is a bug. The other
//! checkers drop the records that the new leader lacks, and the loss is reported to the user.
//!
//! With KIP-966, an unclean election happens only if `unclean.leader.election.enable` allows it, or if every member of
//! the ISR and ELR restarted uncleanly, so that none is known to be complete.

use std::ops::Range;

use bytes::Bytes;
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    api::ApiKey,
    elect_leaders::ElectLeadersRequest,
    envelope::EnvelopeRequest,
    frame::{decode_body, parse_request},
};
use lab_server::{
    broker::Broker,
    controller::Controller,
    coordinator::placement::partition_for,
    group::OFFSETS_TOPIC,
    metadata::registration::{PartitionRegistration, RECOVERING},
    replica::{PartitionKey, partition::Partition},
    share::SHARE_STATE_TOPIC,
    transaction::TRANSACTION_STATE_TOPIC,
};

use super::{Exemption, Findings};

/// The `election_type` of an ElectLeaders request for an unclean election (KIP-460).
const UNCLEAN: i8 = 1;

#[derive(Clone, Debug, Default)]
pub(in crate::sim) struct Losses {
    /// The newest state of each partition seen on any controller, as (metadata log offset, partition registration).
    /// When a newer registration appears, it is compared with this one to detect an unclean election.
    decided: SortedMap<PartitionKey, (i64, PartitionRegistration)>,
    /// Maps a partition to the leader epoch of an unclean election whose losses are not known yet. The entry is removed
    /// once the checkers have seen the new leader's log.
    pending: SortedMap<PartitionKey, i32>,
    /// Each partition's unclean elections, as (new leader epoch, first offset that may have been lost). The other
    /// checkers allow records to be lost from that offset on, if they belong to earlier leader epochs.
    cuts: SortedMap<PartitionKey, Vec<(i32, i64)>>,
    /// For each unclean election, the new leader epoch and the offsets that the new leader had but that were not
    /// committed yet. A deposed leader may still commit other records there.
    inherited: SortedMap<PartitionKey, Vec<(i32, Range<i64>)>>,
    /// The leader epoch in which the checkers last took the log of an unclean leader, and where that epoch started.
    accepted: SortedMap<PartitionKey, (i32, i64)>,
    /// The highest high watermark since the last unclean election of a leader whose log could not be read.
    unread: SortedMap<PartitionKey, i64>,
    /// The unclean elections of `cuts`, keyed by topic name and partition instead of topic id. The client and
    /// coordinator checks know partitions only by name.
    lost: SortedMap<TopicPartition, Vec<Loss>>,
    progress: Progress,
    /// The number of partitions of `__consumer_offsets`, used to find the partition that stores a group.
    /// The next two are the corresponding numbers for `__transaction_state` and `__share_group_state`.
    offsets_partitions: i32,
    transaction_partitions: i32,
    share_state_partitions: i32,
    /// Maps each producer id to its transactional id, which determines the `__transaction_state` partition that stores
    /// its transactions.
    transactional_ids: SortedMap<i64, String>,
    /// The partitions for which an administrator has requested an unclean election, until they get a leader.
    requested: SortedSet<PartitionKey>,
}

/// The greatest high watermarks, group generations and producer epochs seen so far.
///
/// A copy is saved at each unclean election, to record what that election may lose. Losing anything newer is a bug.
#[derive(Clone, Debug, Default)]
struct Progress {
    high_watermarks: SortedMap<TopicPartition, i64>,
    /// The highest generation or group epoch that each group has reached, by group id.
    generations: SortedMap<String, i32>,
    /// The highest epoch that each transactional producer may have reached, by producer id. This is the coordinator's
    /// epoch plus one, because a bump may be in the log but not applied yet.
    producer_epochs: SortedMap<i64, i16>,
}

/// The data that one unclean election of a partition may have lost. The checkers use it to decide which invariants no
/// longer apply.
#[derive(Clone, Debug)]
struct Loss {
    leader_epoch: i32,
    /// The new leader's log end offset. A transaction that is open below it may have its marker in the lost log.
    log_end: i64,
    /// The offsets, generations and producer epochs that the cluster had reached at this unclean election. The election
    /// excuses invariant violations only up to these values. They advance if the deposed leader keeps writing.
    scope: Progress,
}

fn raise<K: Ord + Clone, V: Ord + Copy>(highest: &mut SortedMap<K, V>, key: &K, value: V) {
    match highest.get_mut(key) {
        Some(known) => *known = value.max(*known),
        None => _ = highest.insert(key.clone(), value),
    }
}

impl Losses {
    /// Updates the record of what an unclean election may lose, from the partitions in `changed` that `broker` leads.
    /// Stores their high watermarks, plus the group generations for `__consumer_offsets` and the producer epochs for
    /// `__transaction_state`.
    pub(super) fn broker(&mut self, broker: &Broker, changed: &[&Partition]) {
        for partition in changed.iter().filter(|partition| partition.leadership().is_some()) {
            raise(&mut self.progress.high_watermarks, &partition.name, partition.high_watermark());
            if partition.name.topic == OFFSETS_TOPIC {
                for (group, epoch) in broker.groups().contexts().flat_map(|(_, context)| context.shard.epochs()) {
                    raise(&mut self.progress.generations, group, epoch);
                }
            } else if partition.name.topic == TRANSACTION_STATE_TOPIC {
                for (id, it) in broker.transactions().contexts().flat_map(|(_, context)| context.shard.transactions()) {
                    self.identify(id, it.producer.id);
                    // The log may already hold the next epoch bump, which applies only once it is replicated.
                    raise(&mut self.progress.producer_epochs, &it.producer.id, it.producer.epoch.saturating_add(1));
                }
            }
            // A deposed leader that was alone in its ISR can still commit records, which are lost too.
            let losses = self.lost.get_mut(&partition.name).into_iter().flatten();
            for loss in losses.filter(|loss| partition.leader_epoch() < loss.leader_epoch) {
                loss.scope = self.progress.clone();
            }
        }
    }

    /// Notes the high watermarks of `replicas` on broker `id`, whose logs the other checkers cannot read. A last flush can
    /// commit records as the broker exits, or after their log directory has failed.
    pub(in crate::sim) fn unreadable<'a>(&mut self, id: NodeId, replicas: impl Iterator<Item = &'a Partition>) {
        for partition in replicas.filter(|it| it.registration.leader() == Some(id)) {
            raise(&mut self.unread, &partition.key, partition.high_watermark());
        }
    }

    pub(super) fn committed_unread(&self, key: PartitionKey) -> i64 {
        self.unread.get(&key).copied().unwrap_or(0)
    }

    /// Notes the partitions for which `frame` requests an unclean election, directly or through a broker.
    pub(super) fn request(&mut self, controller: &Controller, frame: &Bytes) {
        let Some(request) = unclean_election(frame).filter(|_| controller.raft().is_leader()) else { return };
        let image = controller.image();
        // A record that is not committed yet may remove a leader.
        let is_current = image.offset() + 1 >= controller.raft().log_end_offset();
        for topic in image.topics() {
            for (&partition, state) in &topic.partitions {
                let is_listed = request.topic_partitions.as_ref().is_none_or(|listed| {
                    listed.iter().any(|it| it.topic == topic.name && it.partitions.contains(&partition))
                });
                if is_listed && (state.leader().is_none() || !is_current) {
                    self.requested.insert(PartitionKey { topic_id: topic.id, partition });
                }
            }
        }
    }

    /// Detects new unclean elections in the metadata of `controller`, and records them so that the other checkers
    /// tolerate the records that those elections lose.
    ///
    /// Adds a violation to `found` if a leader was elected uncleanly although another replica has every committed
    /// record. That check is skipped if unclean elections were enabled or requested.
    pub(super) fn controller(&mut self, controller: &Controller, found: &mut Findings) {
        let image = controller.image();
        let count = |name| image.topic(name).map_or(0, |topic| topic.partitions.len() as i32);
        self.offsets_partitions = self.offsets_partitions.max(count(OFFSETS_TOPIC));
        self.transaction_partitions = self.transaction_partitions.max(count(TRANSACTION_STATE_TOPIC));
        self.share_state_partitions = self.share_state_partitions.max(count(SHARE_STATE_TOPIC));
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
                let is_election = new.leader_epoch > old.leader_epoch && new.leader().is_some();
                let is_requested = is_election && self.requested.remove(&key);
                if is_election
                    && new.leader_recovery_state == RECOVERING
                    && new.leader().is_some_and(|leader| !safe.clone().any(|id| *id == leader))
                {
                    // A broker epoch is the offset of its registration. A broker that has registered since and was
                    // passed over restarted uncleanly.
                    let is_new = |id| image.broker(id).is_some_and(|broker| broker.epoch > *offset);
                    let bypassed = safe.find(|id| !is_new(**id));
                    let allowed = image.unclean_leader_election_enable(&topic.name, controller.config());
                    if let Some(bypassed) = bypassed.filter(|_| !allowed)
                        && !found.waive(Exemption::RequestedElection, is_requested)
                    {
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

    /// Returns the highest high watermark that any partition of this name has had.
    pub(super) fn high_watermark(&self, partition: &TopicPartition) -> i64 {
        self.progress.high_watermarks.get(partition).copied().unwrap_or(0)
    }

    /// Returns the highest generation or group epoch that each group has reached.
    pub(super) fn generations(&self) -> &SortedMap<String, i32> {
        &self.progress.generations
    }

    /// Returns the new leader's log end offset for each unclean election of `partition`.
    pub(in crate::sim) fn elected_log_ends(&self, partition: &TopicPartition) -> impl Iterator<Item = i64> {
        self.of(partition).map(|loss| loss.log_end)
    }

    fn of(&self, partition: &TopicPartition) -> impl Iterator<Item = &Loss> + use<'_> {
        self.lost.get(partition).into_iter().flatten()
    }

    /// Returns the high watermark that `input` had at the last unclean election in any partition that `matches`
    /// accepts, or 0 if there was none. Such an election may have affected the processing of records below this offset.
    pub(super) fn end_at_loss(&self, input: &TopicPartition, matches: impl Fn(&TopicPartition) -> bool) -> i64 {
        let losses = self.lost.iter().filter(|(name, _)| matches(name)).flat_map(|(_, losses)| losses);
        losses.filter_map(|loss| loss.scope.high_watermarks.get(input).copied()).max().unwrap_or(0)
    }

    /// Returns the partition of `__consumer_offsets` that stores the state and committed offsets of `group`.
    pub(in crate::sim) fn offsets_partition(&self, group: &str) -> TopicPartition {
        TopicPartition::new(OFFSETS_TOPIC, partition_for(group, self.offsets_partitions))
    }

    /// Returns the partition of `__share_group_state` that stores the state of share group `group` for a partition
    /// (`SharePartitionKey.asCoordinatorKey`).
    pub(in crate::sim) fn share_state_partition(&self, group: &str, key: PartitionKey) -> TopicPartition {
        let text = format!("{group}:{}:{}", key.topic_id, key.partition);
        TopicPartition::new(SHARE_STATE_TOPIC, partition_for(&text, self.share_state_partitions))
    }

    /// Whether the group's `__consumer_offsets` partition had an unclean election after the group reached `generation`.
    /// If so, the coordinator may have forgotten that generation, and may use its number again.
    pub(in crate::sim) fn affects_generation(&self, group: &str, generation: i32) -> bool {
        let mut losses = self.of(&self.offsets_partition(group));
        losses.any(|loss| loss.scope.generations.get(group).is_some_and(|&reached| generation <= reached))
    }

    /// Whether records that `group`'s coordinator wrote in `leader_epoch` may have been lost. This is the case if the
    /// group's `__consumer_offsets` partition has had an unclean election since that epoch.
    pub(super) fn affects_group_write(&self, group: &str, leader_epoch: i32) -> bool {
        self.of(&self.offsets_partition(group)).any(|loss| leader_epoch < loss.leader_epoch)
    }

    /// Returns the partition of `__transaction_state` that stores the transactions of `producer_id`, or `None` if the
    /// producer's transactional id is not known.
    pub(super) fn transaction_partition(&self, producer_id: i64) -> Option<TopicPartition> {
        let id = self.transactional_ids.get(&producer_id)?;
        Some(TopicPartition::new(TRANSACTION_STATE_TOPIC, partition_for(id, self.transaction_partitions)))
    }

    /// Whether the transaction coordinator may have forgotten this producer epoch, and so may lose its transaction or
    /// hand out the epoch again. True if the producer's `__transaction_state` partition had an unclean election after
    /// the producer reached this epoch.
    pub(in crate::sim) fn affects_transaction(&self, (producer_id, epoch): (i64, i16)) -> bool {
        let had_reached = |loss: &Loss| loss.scope.producer_epochs.get(&producer_id).is_some_and(|&it| epoch <= it);
        !self.lost.is_empty() && self.transaction_partition(producer_id).is_some_and(|it| self.of(&it).any(had_reached))
    }

    /// Records the transactional id that a producer id belongs to.
    pub(super) fn identify(&mut self, transactional_id: &str, producer_id: i64) {
        self.transactional_ids.entry(producer_id).or_insert_with(|| transactional_id.to_owned());
    }

    /// Whether partition `key` had an unclean election, in leader epoch `epoch` or earlier, whose data loss has not
    /// been determined yet. If so, the invariant checkers take the log of that epoch's leader as the committed history.
    pub(super) fn is_first_after_unclean(&self, key: PartitionKey, epoch: i32) -> bool {
        self.pending.get(&key).is_some_and(|&unclean| unclean <= epoch)
    }

    /// Notes that the checkers have taken the log of the unclean `leader` as the committed history.
    pub(super) fn accept(&mut self, leader: &Partition) {
        let start = leader.leadership().expect("it leads").epoch_start_offset;
        self.accepted.insert(leader.key, (leader.leader_epoch(), start));
    }

    /// Whether `leader` has since fetched older records from a late replica, as it may with safeguards.
    pub(super) fn has_restored(&self, leader: &Partition) -> bool {
        let start = leader.leadership().expect("it leads").epoch_start_offset;
        self.accepted.get(&leader.key).is_some_and(|&(epoch, end)| {
            leader.leader_epoch() >= epoch
                && start > end
                && leader.log.epochs().epoch_at(start - 1) < Some(epoch)
                && (leader.leader_epoch() == epoch || start > leader.log.log_start_offset())
        })
    }

    /// Notes that the unclean leader of `epoch` may have lost the records from offset `at` on. Its log ends at `log_end`,
    /// which is beyond `at` if it has other records there.
    pub(super) fn cut(&mut self, name: &TopicPartition, key: PartitionKey, epoch: i32, at: i64, log_end: i64) {
        self.unread.remove(&key);
        let loss = Loss { leader_epoch: epoch, log_end, scope: self.progress.clone() };
        self.lost.entry(name.clone()).or_default().push(loss);
        self.pending.remove(&key);
        self.cuts.entry(key).or_default().push((epoch, at));
    }

    /// Notes that the unclean leader of `epoch` has inherited the uncommitted records at `offsets`.
    pub(super) fn inherit(&mut self, key: PartitionKey, epoch: i32, offsets: Range<i64>) {
        self.inherited.entry(key).or_default().push((epoch, offsets));
    }

    /// Whether a replica whose log ends in `last_epoch` may have committed another batch at `offset` than the one that
    /// a later unclean leader inherited.
    pub(super) fn may_displace(&self, key: PartitionKey, last_epoch: Option<i32>, offset: i64) -> bool {
        let mut elections = self.inherited.get(&key).into_iter().flatten();
        elections.any(|(epoch, offsets)| last_epoch < Some(*epoch) && offsets.contains(&offset))
    }

    /// Whether an unclean election may have lost the batch that was written at `offset` in leader epoch `epoch`.
    pub(super) fn covers(&self, key: PartitionKey, epoch: i32, offset: i64) -> bool {
        self.cuts.get(&key).is_some_and(|cuts| cuts.iter().any(|&(unclean, at)| epoch < unclean && offset >= at))
    }

    /// Whether a replica whose last leader epoch is `epoch` may have to drop its records from `offset` on, because of a
    /// later unclean election. That election may restore the log from before an earlier one, so all their offsets count.
    /// Until the checker has seen the new leader, every offset does.
    pub(super) fn may_have_lost(&self, key: PartitionKey, epoch: i32, offset: i64) -> bool {
        self.pending.get(&key).is_some_and(|&unclean| epoch < unclean)
            || (self.covers(key, epoch, i64::MAX) && self.covers(key, -1, offset))
    }
}

/// Returns the request in `frame`, or in its envelope (KIP-590), if it is for an unclean election.
fn unclean_election(frame: &Bytes) -> Option<ElectLeadersRequest> {
    let is = |frame: &Bytes, key: ApiKey| frame.starts_with(&key.code().to_be_bytes());
    let mut frame = frame.clone();
    if is(&frame, ApiKey::Envelope) {
        let (head, body) = parse_request(&frame).ok()?;
        frame = decode_body::<EnvelopeRequest>(head.api_version, &body).ok()?.request_data;
    }
    let (head, body) = is(&frame, ApiKey::ElectLeaders).then(|| parse_request(&frame))?.ok()?;
    decode_body(head.api_version, &body).ok().filter(|it: &ElectLeadersRequest| it.election_type == UNCLEAN)
}

#[cfg(test)]
mod tests {
    use lab_runtime::view::Action;

    use super::*;
    use crate::sim::{Scenario, World};

    /// Returns the progress of the test's transactional application, as ((producer id, producer epoch), generation of
    /// its group, high watermark of the partition `input`).
    fn reached(world: &World, input: &TopicPartition) -> ((i64, i16), i32, i64) {
        let view = world.view();
        let (_, transaction) = view.transactions().next().unwrap();
        let end = view.replica(NodeId(1), input).unwrap().high_watermark;
        ((transaction.producer_id, transaction.producer_epoch), view.groups()[0].generation, end)
    }

    #[test]
    fn an_exemption_ends_where_the_cluster_was_at_the_loss() {
        let mut world = World::new(Scenario::parse("exactly-once,brokers=1,rf=1,min=1").unwrap(), 1);
        world.run_for(15_000);
        let input = TopicPartition::new("orders", 0);
        let (old_transaction, old_generation, old_end) = reached(&world, &input);
        let group = world.view().groups()[0].id.clone();

        // Leader epoch 0 marks the current leader as the elected one, so that its writes do not extend the scope.
        let losses = &mut world.checks.as_mut().unwrap().losses;
        assert!(!losses.affects_transaction(old_transaction) && !losses.affects_generation(&group, old_generation));
        let key = *losses.decided.keys().next().unwrap();
        for name in [losses.offsets_partition(&group), losses.transaction_partition(old_transaction.0).unwrap()] {
            losses.cut(&name, key, 0, i64::MAX, i64::MAX);
        }

        let application = world.view().applications().next().unwrap().consumer.id;
        world.act(&Action::Kill { node: application }).unwrap();
        world.act(&Action::AddConsumer { consumer: Some(application) }).unwrap();
        world.run_for(70_000);
        let (transaction, generation, end) = reached(&world, &input);
        let losses = &world.checks.as_ref().unwrap().losses;
        assert!(losses.affects_transaction(old_transaction) && !losses.affects_transaction(transaction));
        assert!(losses.affects_generation(&group, old_generation) && !losses.affects_generation(&group, generation));
        assert!(losses.affects_group_write(&group, -1) && !losses.affects_group_write(&group, 0));
        assert!(0 < old_end && old_end < end);
        assert_eq!(losses.end_at_loss(&input, |_| true), old_end);
    }
}
