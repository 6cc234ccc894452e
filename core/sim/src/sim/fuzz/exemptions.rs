//! Situations from which a cluster does not recover by itself. Each one exempts only the partition, producer or group
//! that it affects from the liveness check.

use std::collections::BTreeSet;

use lab_client::client::ConsumerConfig;
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedSet,
};
use lab_runtime::{
    command::AdminCommand,
    view::{
        Action, ClusterView, ConsumerView, GroupState, GroupView, PositionView, ProcessState, RemoteSegmentState,
        RemoteSegmentView, ReplicaView, TransactionView,
    },
};
use lab_server::replica::{PartitionKey, partition::Partition};

use crate::{
    program::Process,
    sim::{
        World,
        check::{Checks, Exemption, Findings},
    },
};

/// Identifies the problems that the fuzzer's liveness check must ignore. A new instance is created for each check, and
/// records which exemptions it granted.
pub(super) struct Exemptions<'a> {
    world: &'a World,
    checks: &'a Checks,
    pub(super) found: Findings,
    /// The partitions with a hanging transaction that an unclean election may have caused. Consumers that are blocked
    /// by such a transaction are exempt from the check that consumers eventually catch up.
    blocked: BTreeSet<TopicPartition>,
    /// The transactional ids that an unclean election may have left in PrepareCommit or PrepareAbort forever. The
    /// liveness check does not require their producers to make progress.
    stuck: SortedSet<String>,
}

impl<'a> Exemptions<'a> {
    pub(super) fn of(world: &'a World) -> Self {
        let checks = world.checks.as_deref().expect("the fuzzer runs with the checkers on");
        Self { world, checks, found: Findings::default(), blocked: BTreeSet::new(), stuck: SortedSet::new() }
    }

    /// Whether the unfinished `segment` may stay, because `leader` cannot copy its records again yet. They are in the
    /// active segment if the former leader rolled and this one has not, or else behind a hanging transaction.
    pub(super) fn may_keep_unfinished(&mut self, leader: &ReplicaView, segment: &RemoteSegmentView) -> bool {
        let copied_end = leader.tiered.as_ref().map_or(i64::MAX, |tier| tier.highest_remote_offset + 1);
        let first_uncopied = segment.start_offset.max(copied_end).max(leader.log_start_offset);
        let applies = segment.state == RemoteSegmentState::CopyStarted
            && first_uncopied <= segment.end_offset
            && first_uncopied < leader.log_end_offset;
        self.found.waive(Exemption::InterruptedCopy, applies)
    }

    fn has_admin_command(&self, matches: impl Fn(&AdminCommand) -> bool) -> bool {
        self.world.actions().iter().any(|(_, action)| matches!(action, Action::Admin { command } if matches(command)))
    }

    /// Whether controller `id` may know no voters, because it joined a quorum that is still static, whose log names
    /// none. That happens if it was added during an upgrade to `kraft.version=1` which a new leader then truncated.
    pub(super) fn may_know_no_voters(&mut self, id: NodeId) -> bool {
        let is_static = self.world.quorum_leader().is_some_and(|(_, raft)| raft.kraft_version() == 0);
        let has_joined = self.world.scenario().joined_controllers.contains(&id);
        self.found.waive(Exemption::ObserverWithoutVoters, is_static && has_joined)
    }

    fn was_deleted(&self, name: &str) -> bool {
        self.has_admin_command(|command| matches!(command, AdminCommand::DeleteTopic { topic } if topic == name))
    }

    /// Whether the liveness check must tolerate a hanging transaction on `replica`, which only a manual abort can end
    /// (KIP-664). Returns `true` if an unclean election may have lost either the transaction's marker in this partition
    /// or its state at the coordinator.
    pub(super) fn may_hang(&mut self, replica: &ReplicaView) -> bool {
        let (name, losses) = (&replica.name, &self.checks.losses);
        let began_before = |end: i64| replica.last_stable_offset <= end.max(replica.log_start_offset);
        let lost_marker = losses.elected_log_ends(name).any(began_before);
        let applies = lost_marker || self.open_producers(name).any(|it| losses.affects_transaction(it));
        if applies {
            self.blocked.insert(name.clone());
        }
        self.found.waive(Exemption::HangingTransaction, applies)
    }

    /// Returns the replicas of partition `name` on the running brokers.
    fn replicas(&self, name: &TopicPartition) -> impl Iterator<Item = &Partition> {
        let brokers = self.world.nodes.iter().filter_map(|node| match &node.process {
            Some(Process::Broker(broker)) => Some(broker),
            _ => None,
        });
        brokers.flat_map(|broker| broker.replicas().partitions()).filter(move |it| it.name == *name)
    }

    /// Returns the (id, epoch) of each producer with an open transaction in any replica of partition `name`. One may
    /// appear more than once.
    fn open_producers(&self, name: &TopicPartition) -> impl Iterator<Item = (i64, i16)> {
        let producers = self.replicas(name).flat_map(|replica| replica.log.producers().iter());
        producers.filter(|(_, entry)| entry.current_txn_first_offset.is_some()).map(|(id, it)| (id, it.producer_epoch))
    }

    /// Whether `transaction` may stay in PrepareCommit or PrepareAbort forever, because an unclean election may have
    /// lost the coordinator's state for its producer epoch. The coordinator can then keep resending an older
    /// transaction's marker, which leaders reject (see `sim/marker-of-a-lost-past.txt`).
    pub(super) fn may_stay_prepared(&mut self, transaction: &TransactionView) -> bool {
        let applies = self.checks.losses.affects_transaction((transaction.producer_id, transaction.producer_epoch));
        if applies {
            self.stuck.insert(transaction.transactional_id.clone());
        }
        self.found.waive(Exemption::StuckCoordinator, applies)
    }

    pub(super) fn is_stuck(&self, transactional_id: Option<&str>) -> bool {
        transactional_id.is_some_and(|id| self.stuck.contains(id))
    }

    /// Whether an exempt hanging transaction may hold offsets of `group`. They stay unstable, so a member that fetches
    /// them never gets a position (KIP-447).
    pub(super) fn has_unstable_offsets(&self, group: &str) -> bool {
        self.blocked.contains(&self.checks.losses.offsets_partition(group))
    }

    /// Returns a running member of a share group whose epoch may be below the state epoch of one of its partitions,
    /// because an unclean election lost the group's records.
    ///
    /// The share coordinator then fences the partition's initialization until the group epoch has caught up
    /// (`ShareCoordinatorShard.maybeGetInitializeStateError`). Each restart of a member raises it.
    pub(super) fn member_of_fenced_share_group(&mut self, view: &ClusterView) -> Option<NodeId> {
        let losses = &self.checks.losses;
        let is_fenced = |group: &str| {
            let members = || view.consumers().filter(|it| it.group_id.as_deref() == Some(group));
            let is_read = |name: &TopicPartition| members().flat_map(|it| &it.positions).any(|at| at.name == *name);
            let epoch = view.groups().iter().find(|it| it.id == group).map_or(0, |it| it.generation);
            losses.affects_generation(group, epoch)
                && view.share_partitions(group).iter().any(|stored| !is_read(&stored.name))
        };
        let mut members = view.consumers().filter(|it| it.share.is_some() && it.process == ProcessState::Alive);
        let member = members.find(|it| it.group_id.as_deref().is_some_and(is_fenced));
        self.found.waive(Exemption::LostShareState, member.is_some());
        member.map(|member| member.id)
    }

    /// Whether `consumer` is allowed never to catch up from its position `at`.
    ///
    /// There are two cases. It is blocked by a hanging or stuck transaction that is already exempt. Or the topic was
    /// recreated, and the consumer may have resumed from an offset of the old topic.
    pub(super) fn may_lag(&mut self, view: &ClusterView, consumer: &ConsumerView, at: &PositionView) -> bool {
        // These follow from exemptions that were granted already.
        let is_blocked = (consumer.reads_committed && self.blocked.contains(&at.name))
            || consumer.group_id.as_ref().is_some_and(|group| self.has_unstable_offsets(group));
        let mut applications = view.applications().filter(|application| application.consumer.id == consumer.id);
        if is_blocked || applications.any(|it| self.is_stuck(it.producer.transactional_id.as_deref())) {
            return true;
        }
        // A member may have committed an old topic's offset for the new one. A consumer that starts there waits for a
        // leader of that offset's epoch (`Metadata.updateLastSeenEpochIfNewer`), so it never fetches.
        let is_old = self.checks.rewinds.recreated_below(&at.name).is_some_and(|end| at.position <= end);
        let has_old_epoch = consumer.group_id.is_some() && at.high_watermark < 0 && is_old;
        self.found.waive(Exemption::OffsetOfDeletedTopic, has_old_epoch)
    }

    /// Whether a share group may stay behind in a partition: a hanging transaction blocks it, or an unclean election
    /// lost the initialization of its state, which the group coordinator does not repeat.
    pub(super) fn may_share_lag(&mut self, view: &ClusterView, group: &str, name: &TopicPartition) -> bool {
        let losses = &self.checks.losses;
        let has_lost =
            |key: PartitionKey| losses.elected_log_ends(&losses.share_state_partition(group, key)).next().is_some();
        let mut states = view.nodes.iter().filter_map(|node| node.broker.as_ref()).flat_map(|it| &it.share_partitions);
        let is_stored = states.any(|it| it.is_stored && it.group == group && it.name == *name);
        let applies = !is_stored && self.replicas(name).any(|replica| has_lost(replica.key));
        self.blocked.contains(name) || self.found.waive(Exemption::LostShareState, applies)
    }

    /// Whether `group` may wait forever for a target assignment.
    ///
    /// If a consumer group cannot be downgraded, only classic members may remain. Their heartbeats do not compute an
    /// assignment, and they rejoin only after a new one (Kafka: `GroupMetadataManager.classicGroupHeartbeatToConsumerGroup`).
    pub(super) fn may_stay_assigning(&mut self, group: &GroupView) -> bool {
        let policy = &self.world.scenario().node_config.group_consumer_migration_policy;
        let applies = group.state == GroupState::Assigning
            && policy.eq_ignore_ascii_case("upgrade")
            && group.members.iter().all(|member| member.reconciliation.as_ref().is_some_and(|it| it.is_classic));
        self.found.waive(Exemption::OnlyClassicMembers, applies)
    }

    /// Whether the liveness check must allow partition `name` to have no consumer in `group`.
    ///
    /// As in Kafka, a static member can restart without a rebalance (KIP-814). A new partition, or one that the member
    /// was revoking cooperatively, can then stay unassigned until the next rebalance. See
    /// `sim/group-static-cooperative.txt`.
    pub(super) fn may_be_unassigned(&mut self, group: &str, name: &TopicPartition) -> bool {
        let is_grown =
            |command: &AdminCommand| matches!(command, AdminCommand::Grow { topic, .. } if *topic == name.topic);
        let scenario = self.world.scenario();
        let is_new = scenario.topics.iter().all(|it| it.name != name.topic || it.partitions <= name.partition);
        let was_added = (is_new && self.has_admin_command(is_grown)) || self.was_deleted(&name.topic);
        let is_cooperative =
            |it: &ConsumerConfig| it.partition_assignment_strategy.iter().all(|it| it.is_cooperative());
        let mut members = scenario.consumers().filter(|it| it.group_id.as_deref() == Some(group));
        let applies = members.any(|member| {
            let has_returned = member.group_instance_id.is_some() && self.checks.has_just_returned(member.id);
            has_returned && (was_added || is_cooperative(member))
        });
        self.found.waive(Exemption::StaticMemberReturned, applies)
    }

    /// Whether some partition can get a leader only if an operator requests an unclean election. This happens when its
    /// ISR is empty and a change of `min.insync.replicas` has cleared its ELR and last known leader (`ClearElrRecord`).
    pub(super) fn needs_election(&mut self, view: &ClusterView) -> bool {
        let applies = view.headline().iter().map(|it| &it.partition).any(|partition| {
            let clears = |command: &AdminCommand| {
                matches!(command, AdminCommand::Config { topic, key, .. }
                    if *topic == partition.name.topic && key == "min.insync.replicas")
            };
            partition.isr.is_empty() && partition.elr.is_empty() && self.has_admin_command(clears)
        });
        self.found.waive(Exemption::ClearedElr, applies)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::Scenario;

    #[test]
    fn a_static_member_exempts_only_its_group_and_only_after_a_restart() {
        let scenario = Scenario::parse("groups,quiet,static,partition.assignment.strategy=cooperative-sticky").unwrap();
        let (mut world, member, orders) = (World::new(scenario, 1), NodeId(1101), TopicPartition::new("orders", 0));
        world.run_for(15_000);
        assert!(!Exemptions::of(&world).may_be_unassigned("billing", &orders));

        world.act(&Action::Kill { node: member }).unwrap();
        world.act(&Action::AddConsumer { consumer: Some(member) }).unwrap();
        world.run_for(3000);
        let mut exemptions = Exemptions::of(&world);
        assert!(!exemptions.may_be_unassigned("audit", &orders) && exemptions.found.exempted.is_empty());
        assert!(exemptions.may_be_unassigned("billing", &orders));
        assert_eq!(exemptions.found.exempted, [Exemption::StaticMemberReturned.name()]);
    }

    #[test]
    fn only_a_controller_that_joined_may_know_no_voters_and_only_until_the_upgrade() {
        let mut world = World::new(Scenario::parse("kraft.version=0,quiet").unwrap(), 1);
        world.run_for(5000);
        world.act(&Action::NewController).unwrap();
        let problem = |world: &World, id: i32| {
            let (mut view, mut exemptions) = (world.view(), Exemptions::of(world));
            let node = view.nodes.iter_mut().find(|node| node.id == NodeId(id)).unwrap();
            node.controller.as_mut().unwrap().voters.clear();
            (super::super::quorum::disagreement(&view, &mut exemptions).is_some(), exemptions.found.exempted)
        };
        world.run_for(5000);
        assert_eq!(problem(&world, 104), (false, vec!["observer without voters"]));
        assert!(problem(&world, 102).0);

        let line = "kafka-features --bootstrap-server localhost:9092 upgrade --feature kraft.version=1".into();
        world.act(&Action::Type { line }).unwrap();
        world.run_for(5000);
        assert_eq!(problem(&world, 104), (true, vec![]));
    }
}
