//! Invariants of the consumer protocol (KIP-848): a partition has one owner, both in the coordinator's state and among
//! the consumers themselves. Members have different epochs, so this holds at every moment, not just per generation.
//! The members of a streams group are checked alike, by the input partitions of their active tasks.

use std::collections::BTreeMap;

use lab_client::client::Consumer;
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::view::GroupType;
use lab_server::broker::Broker;

use super::{
    Exemption, Findings,
    losses::Losses,
    rewinds::Rewinds,
    streams_groups::{ONE_TASK_OWNER, StreamsGroups},
};

const ONE_OWNER: &str = "no partition has two owners";

#[derive(Clone, Debug, Default)]
pub(super) struct ConsumerGroups {
    /// For each group that has ever used the consumer protocol: the leader epoch of its newest coordinator, and the
    /// member epochs there.
    groups: SortedMap<String, (i32, BTreeMap<String, i32>)>,
    /// The partitions that each running consumer believes that it owns.
    claims: SortedMap<NodeId, Claim>,
    pub(super) streams: StreamsGroups,
}

#[derive(Clone, Debug)]
struct Claim {
    group: String,
    member: String,
    epoch: i32,
    is_classic: bool,
    /// Maps each partition to the earliest member epoch in which it may have been assigned. A member keeps a partition
    /// until it is revoked, so an assignment that the coordinator has lost outlasts its epoch.
    partitions: BTreeMap<TopicPartition, i32>,
}

impl ConsumerGroups {
    /// Whether the consumer's group has used the consumer protocol, so that its generations are member epochs.
    pub(super) fn covers(&self, consumer: &Consumer) -> bool {
        consumer.uses_consumer_protocol()
            || consumer.ownership().is_some_and(|(group, ..)| self.groups.contains_key(group))
    }

    pub(super) fn broker(&mut self, id: NodeId, broker: &Broker, found: &mut Findings) {
        let contexts = || broker.groups().contexts().filter(|(_, context)| context.is_active());
        if self.groups.is_empty()
            && contexts().all(|(_, context)| context.shard.group_ids().count() == context.shard.groups().count())
        {
            return;
        }
        for group in broker.group_views() {
            let is_consumer = group.group_type == GroupType::Consumer;
            self.streams.group(id, &group, found);
            if !is_consumer && !self.streams.contains(&group.id) && !self.groups.contains_key(&group.id) {
                continue;
            }
            let mut owned = SortedSet::new();
            if let Some(twice) =
                group.members.iter().flat_map(|m| &m.partitions).find(|p| is_consumer && !owned.insert(&p.name))
            {
                found.add(ONE_OWNER, format!("broker {id} has assigned {} to two members of {}", twice.name, group.id));
            }
            let coordinator = contexts().find(|(_, context)| context.shard.has_group(&group.id));
            let leader_epoch = coordinator.map_or(-1, |(_, context)| context.leader_epoch);
            let epochs = group
                .members
                .iter()
                .map(|m| (m.id.clone(), m.reconciliation.as_ref().map_or(group.generation, |it| it.epoch)));
            let known = self.groups.entry(group.id.clone()).or_default();
            if known.0 <= leader_epoch {
                *known = (leader_epoch, epochs.collect());
            }
        }
    }

    /// Checks that the consumer has not taken a partition from another member. A consumer that the coordinator has
    /// removed may still read, because it cannot know that yet.
    pub(super) fn consumer(
        &mut self,
        id: NodeId,
        consumer: &Consumer,
        losses: &Losses,
        rewinds: &Rewinds,
        found: &mut Findings,
    ) {
        let Some((group, epoch, member, owned)) = consumer.ownership() else { return };
        let before = self.claims.get(&id).filter(|it| it.member == member);
        if before.is_some_and(|it| it.epoch == epoch && it.partitions.keys().eq(owned.iter().copied())) {
            return;
        }
        // A member may reach the next epoch before it has applied an assignment.
        let earliest = before.map(|it| it.epoch).filter(|it| *it > 0).map_or(epoch, |it| it.min(epoch));
        let since = |partition| before.and_then(|it| it.partitions.get(partition)).copied().unwrap_or(earliest);
        let claim = Claim {
            group: group.to_owned(),
            member: member.to_owned(),
            epoch,
            is_classic: !consumer.uses_consumer_protocol(),
            partitions: owned.into_iter().map(|partition| (partition.clone(), since(partition))).collect(),
        };
        self.check(id, &claim, losses, rewinds, found);
        self.claims.insert(id, claim);
    }

    fn check(&self, id: NodeId, claim: &Claim, losses: &Losses, rewinds: &Rewinds, found: &mut Findings) {
        let Claim { group, epoch, .. } = claim;
        let is_member = |it: &Claim| {
            self.groups.get(&it.group).is_some_and(|(_, epochs)| epochs.get(&it.member) == Some(&it.epoch))
        };
        let others = self
            .claims
            .iter()
            .filter(|(other, it)| **other != id && it.group == *group && is_member(it) && is_member(claim));
        for (other, it) in others {
            for (partition, since) in &claim.partitions {
                let Some(&since) = it.partitions.get(partition).map(|other| other.min(since)) else { continue };
                // A classic member knows topics by name, so it may still hold the partition of the deleted topic.
                let is_ambiguous =
                    (it.is_classic || claim.is_classic) && rewinds.predates_topic(partition, group, since);
                if !found.waive(Exemption::RecreatedTopic, is_ambiguous)
                    && !found.waive(Exemption::LostGroupState, losses.affects_generation(group, since))
                {
                    let other = format!("{other} (epoch {})", it.epoch);
                    found.add(
                        if self.streams.contains(group) { ONE_TASK_OWNER } else { ONE_OWNER },
                        format!("consumers {id} (epoch {epoch}) and {other} of {group} read {partition}"),
                    );
                }
            }
        }
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.claims.remove(&id);
        self.streams.ended(id);
    }
}

#[cfg(test)]
mod tests {
    use lab_common::id::Uuid;
    use lab_server::replica::PartitionKey;

    use super::*;
    use crate::sim::check::tests::{act, start};

    /// Returns the exemptions and the number of violations if a second member of `billing` takes `orders-0`.
    fn second_owner(world: &crate::sim::World, since: i32, is_classic: bool) -> (Vec<&'static str>, usize) {
        let checks = world.checks.as_ref().unwrap();
        let (mut groups, mut found) = (checks.consumer_groups.clone(), Findings::default());
        let owner = groups.claims.get_mut(&NodeId(1101)).unwrap();
        *owner.partitions.get_mut(&TopicPartition::new("orders", 0)).unwrap() = since;
        let claim = Claim { is_classic, ..owner.clone() };
        groups.check(NodeId(1102), &claim, &checks.losses, &checks.rewinds, &mut found);
        (found.exempted, found.broken.len())
    }

    #[test]
    fn two_owners_are_exempt_only_for_an_assignment_from_before_the_loss_or_the_recreation() {
        let mut world = start(
            "brokers=1,controllers=1,offsets.topic.num.partitions=1,topic orders partitions=1 rf=1,\
             consumer A subscribe=orders group.id=billing group.protocol=consumer",
        );
        let epoch = world.view().groups()[0].generation;
        assert_eq!(second_owner(&world, epoch, true), (vec![], 1));

        let mut lossy = world.clone();
        let losses = &mut lossy.checks.as_mut().unwrap().losses;
        losses.cut(&losses.offsets_partition("billing"), PartitionKey { topic_id: Uuid::ZERO, partition: 0 }, 0, 0, 0);
        assert_eq!(second_owner(&lossy, epoch, false), (vec!["lost group state"], 0));
        assert_eq!(second_owner(&lossy, epoch + 1, false), (vec![], 1));

        act(&mut world, &["kafka-topics --delete --topic orders"], 8000);
        act(&mut world, &["kafka-topics --create --topic orders"], 15_000);
        assert_eq!(second_owner(&world, epoch, true), (vec!["recreated topic"], 0));
        assert_eq!(second_owner(&world, epoch, false), (vec![], 1));
        assert_eq!(second_owner(&world, world.view().groups()[0].generation, true), (vec![], 1));
    }
}
