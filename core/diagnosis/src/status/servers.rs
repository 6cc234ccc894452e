//! The problems of brokers, controllers and the network, and their rank among the cluster's other problems.

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
    text::count,
};
use lab_runtime::{
    trace::{Names, QuorumRole},
    view::{ClusterView, Headline, LinkView, NodeView, PartitionView, ProcessState},
};

use super::{Health, Level, Problem, application, directories, groups, tiered};
use crate::cluster::{
    brokers, connected_voters, controllers, fenced_in_ms, has_majority, is_cut, is_down, is_internal, is_unknown,
    is_unregistered, list, runs, serves, silent_follower, voters,
};

/// Returns the cluster's most serious problem, or a healthy status that names work in progress.
pub(super) fn problem(view: &ClusterView, headlines: &[Headline], focus: &TopicPartition) -> Option<Health> {
    let mut partitions: Vec<PartitionView> = headlines.iter().map(|it| it.partition.clone()).collect();
    partitions.retain(|partition| !is_internal(partition));
    partitions.order_by_key(|partition| partition.name != *focus);
    let cluster = Cluster { view, partitions };

    let checks: [Check<'_>; 20] = [
        Cluster::lost_majority,
        Cluster::unavailable,
        Cluster::stale_report,
        Cluster::taking_over,
        Cluster::wrong_address,
        Cluster::full_disk,
        Cluster::under_min_isr,
        Cluster::waiting_for_follower,
        Cluster::no_active_controller,
        |it| groups::problem(it.view),
        |it| it.application_problem().filter(|health| health.level == Level::Outage),
        Cluster::network_fault,
        |it| directories::problem(it.view),
        |it| tiered::problem(it.view),
        Cluster::under_replicated,
        Cluster::reassignment,
        Cluster::node_down,
        Cluster::unknown_broker,
        Cluster::application_problem,
        |it| directories::moving(it.view),
    ];
    let found = checks.iter().filter_map(|check| check(&cluster));

    // An outage of the partition on screen comes before a worse one elsewhere.
    let is_of_focus = |health: &Health| health.level == Level::Outage && health.partition.as_ref() == Some(focus);
    cluster.primary_down().or_else(|| found.min_by_key(|health| !is_of_focus(health)))
}

/// A test for one kind of problem.
type Check<'a> = fn(&Cluster<'a>) -> Option<Health>;

struct Cluster<'a> {
    view: &'a ClusterView,
    /// The partitions of user topics. Kafka's internal topics are excluded.
    partitions: Vec<PartitionView>,
}

impl Cluster<'_> {
    fn runs(&self, node: NodeId) -> bool {
        serves(self.view, node)
    }

    fn state(&self, node: NodeId) -> &'static str {
        match self.view.node(node).map(|node| node.process) {
            _ if is_unregistered(self.view, node) => "not registered",
            Some(ProcessState::Paused) => "paused",
            Some(ProcessState::Alive | ProcessState::Stopping) => "unreachable",
            _ => "down",
        }
    }

    fn affected(&self, is_affected: impl Fn(&PartitionView) -> bool) -> Option<(&PartitionView, usize)> {
        let mut affected = self.partitions.iter().filter(|partition| is_affected(partition));
        Some((affected.next()?, affected.count()))
    }

    fn has_leader(&self, partition: &PartitionView) -> bool {
        self.runs(NodeId(partition.leader))
    }

    /// Returns a replica that has left the partition's ISR, preferably one whose broker is not running.
    fn missing_replica(&self, partition: &PartitionView) -> Option<NodeId> {
        partition.replicas.iter().copied().filter(|id| !partition.isr.contains(id)).min_by_key(|id| self.runs(*id))
    }

    fn primary_down(&self) -> Option<Health> {
        let mirror = self.view.mirror.as_ref().filter(|_| is_down(self.view))?;
        let missing: usize = mirror.partitions.iter().map(|it| it.unmirrored(self.view).count()).sum();
        let cause = format!("the backup lacks {}", count(missing, "acknowledged record"));
        Some(Health::new(Problem::PrimaryDown, Level::Outage, "The primary cluster is down", cause))
    }

    fn lost_majority(&self) -> Option<Health> {
        if has_majority(self.view) {
            return None;
        }

        let voters = voters(self.view);
        let cause = format!("no controller majority ({} of {})", connected_voters(self.view), voters.len());
        let is_stopped =
            |p: &PartitionView| !self.has_leader(p) || silent_follower(self.view, p).is_some() || is_under_min(p);
        let health = match self.affected(is_stopped) {
            None => Health::new(Problem::LostMajority, Level::Degraded, "Failover and metadata changes stopped", cause),
            Some((first, others)) if others + 1 == self.partitions.len() => {
                Health::new(Problem::LostMajority, Level::Outage, "Writes stopped", cause).about(first)
            }
            Some((first, others)) => Health::new(
                Problem::LostMajority,
                Level::Outage,
                format!("Writes stopped on {}", names(first, others)),
                cause,
            )
            .about(first),
        };
        Some(Health { culprit: voters.iter().copied().find(|id| !self.runs(*id)), ..health })
    }

    fn unavailable(&self) -> Option<Health> {
        let (first, others) = self.affected(|partition| !self.has_leader(partition))?;
        let leader = NodeId(first.leader);
        let symptom = format!("{} {} unavailable", names(first, others), if others == 0 { "is" } else { "are" });
        let cause = match (first.leader, others) {
            (..0, _) => "no in-sync replica is available to lead".to_owned(),
            (_, 0) => format!("its leader, broker {leader}, is {}", self.state(leader)),
            _ => format!("broker {leader} is {}", self.state(leader)),
        };
        let next = if first.isr.iter().any(|id| self.runs(*id)) { "Election" } else { "Fencing" };
        let countdown = fenced_in_ms(self.view, leader).map(|ms| (next, ms));
        let culprit =
            if first.leader < 0 { first.last_known_leader.or(self.missing_replica(first)) } else { Some(leader) };
        Some(Health {
            countdown,
            culprit,
            ..Health::new(Problem::Unavailable, Level::Outage, symptom, cause).about(first)
        })
    }

    /// An election takes effect once it is committed, and the elected broker has fetched it (KIP-631).
    fn taking_over(&self) -> Option<Health> {
        let is_unaware =
            |it: &PartitionView| self.view.replica(NodeId(it.leader), &it.name).is_some_and(|log| !log.is_leader);
        let (first, others) = self.affected(is_unaware)?;
        let symptom = format!("{} {} changing leader", names(first, others), if others == 0 { "is" } else { "are" });
        let cause = format!("broker {} has not learned of its election yet", first.leader);
        Some(Health::new(Problem::Unavailable, Level::Outage, symptom, cause).about(first))
    }

    fn stale_report(&self) -> Option<Health> {
        let node = self.view.nodes.iter().find(|node| node.is_stale && runs(node))?;
        let cause = format!("{} has stopped reporting", self.view.name(node.id));
        Some(
            Health::new(Problem::StaleReport, Level::Degraded, "The state shown is out of date", cause)
                .caused_by(node.id),
        )
    }

    fn wrong_address(&self) -> Option<Health> {
        let address = |p: &PartitionView| self.view.node(NodeId(p.leader))?.wrong_address.as_ref();
        let (first, others) = self.affected(|partition| address(partition).is_some())?;
        let cause = format!("broker {} advertises {}", first.leader, address(first)?);
        Some(
            Health::new(
                Problem::WrongAddress,
                Level::Outage,
                format!("Clients cannot reach {}", names(first, others)),
                cause,
            )
            .about(first)
            .caused_by(NodeId(first.leader)),
        )
    }

    fn full_disk(&self) -> Option<Health> {
        let failing = self.view.nodes.iter().filter(|node| runs(node)).find_map(|node| {
            let of_broker = node.broker.as_ref().and_then(|broker| broker.storage_error.as_ref());
            Some((node, of_broker.or(node.controller.as_ref().and_then(|it| it.storage_error.as_ref()))?))
        });
        let (node, error) = failing?;
        let leads = self.partitions.iter().any(|partition| partition.leader == node.id.0);
        let level = if leads { Level::Outage } else { Level::Degraded };
        Some(
            Health::new(Problem::FullDisk, level, format!("Storage error on {}", self.view.name(node.id)), error)
                .caused_by(node.id),
        )
    }

    /// Describes a high watermark that cannot advance. Without a producer that waits for it, only consumers notice.
    fn stall(&self, fate: &str) -> String {
        if crate::cluster::uses_acks_all(self.view) {
            format!("Writes with acks=all {fate}")
        } else {
            "New records cannot be read".into()
        }
    }

    fn under_min_isr(&self) -> Option<Health> {
        let (first, others) = self.affected(is_under_min)?;
        let symptom = format!("{} on {}", self.stall("cannot succeed"), names(first, others));
        let cause = format!("{} in sync, min.insync.replicas={}", first.isr.len(), first.min_insync_replicas);
        Some(Health {
            culprit: self.missing_replica(first),
            ..Health::new(Problem::UnderMinIsr, Level::Outage, symptom, cause).about(first)
        })
    }

    fn waiting_for_follower(&self) -> Option<Health> {
        let (first, others) = self.affected(|partition| silent_follower(self.view, partition).is_some())?;
        let follower = silent_follower(self.view, first)?;
        let symptom = format!("{} on {}", self.stall("are waiting"), names(first, others));
        let leader = NodeId(first.leader);
        let (silent, cause) = match self.runs(follower) && fenced_in_ms(self.view, leader).is_some() {
            true => (leader, format!("broker {leader} reaches neither broker {follower} nor the controller")),
            false => (follower, format!("broker {follower} is {} but still in the ISR", self.state(follower))),
        };
        let countdown = fenced_in_ms(self.view, silent).map(|ms| ("Fencing", ms));
        Some(Health {
            countdown,
            ..Health::new(Problem::WaitingForFollower, Level::Outage, symptom, cause).about(first).caused_by(silent)
        })
    }

    fn no_active_controller(&self) -> Option<Health> {
        controllers(self.view).next()?;
        let is_active = self.view.active_controller().is_some_and(runs);
        let leads = |node: &NodeView| node.controller.as_ref().is_some_and(|it| it.role == QuorumRole::Leader);
        let cause = match controllers(self.view).any(|node| runs(node) && leads(node)) {
            true => "the quorum's new leader has to commit its first record",
            false => "the quorum has to elect one. Brokers keep serving clients",
        };
        let culprit = controllers(self.view).find(|node| !runs(node)).map(|node| node.id);
        (!is_active).then(|| Health {
            culprit,
            ..Health::new(Problem::NoActiveController, Level::Degraded, "No active controller", cause)
        })
    }

    fn application_problem(&self) -> Option<Health> {
        // The home page has no applications, and does not load their code.
        let has_any = self.view.applications().next().is_some() || !self.view.externals.is_empty();
        has_any.then(|| application::problem(self.view)).flatten()
    }

    fn network_fault(&self) -> Option<Health> {
        let is_down = |id| self.view.node(id).is_some_and(|node| node.process == ProcessState::Down);
        let faulty =
            self.view.links.iter().filter(|it| (it.cut || it.extra_ms > 0) && !is_down(it.a) && !is_down(it.b));
        let active = self.view.active_controller().map(|node| node.id);
        let has_client = |link: &LinkView| [link.a, link.b].iter().any(|id| self.view.node(*id).is_none());
        let link = faulty.max_by_key(|it| (it.cut, has_client(it), [Some(it.a), Some(it.b)].contains(&active)))?;

        let [a, b] = [link.a, link.b].map(|id| self.view.name(id));
        let level = if link.cut && has_client(link) { Level::Outage } else { Level::Degraded };
        let health = match link.cut {
            true => Health::new(Problem::NetworkFault, level, "Network partition", self.unreachable(link)),
            false => Health::new(
                Problem::NetworkFault,
                level,
                "Slow network",
                format!("{} ms extra between {a} and {b}", link.extra_ms),
            ),
        };
        Some(Health { peer: Some(link.b), ..health.caused_by(link.a) })
    }

    /// Describes the cut `link`, together with the other cut links of whichever end has more of them.
    fn unreachable(&self, link: &LinkView) -> String {
        let cuts = |node| self.view.links.iter().filter(|it| it.cut && (it.a == node || it.b == node)).count();
        let (node, peer) = if cuts(link.b) > cuts(link.a) { (link.b, link.a) } else { (link.a, link.b) };
        let is_isolated = self.view.nodes.iter().all(|it| it.id == node || is_cut(self.view, node, it.id));

        let [name, peer] = [node, peer].map(|id| self.view.name(id));
        match cuts(node) - 1 {
            0 => format!("{name} cannot reach {peer}"),
            _ if is_isolated => format!("{name} is isolated"),
            others => format!("{name} cannot reach {peer} and {}", count(others, "other node")),
        }
    }

    fn under_replicated(&self) -> Option<Health> {
        let (first, others) = self.affected(PartitionView::is_under_replicated)?;
        let broker = first.replicas.iter().copied().find(|id| !first.isr.contains(id) && !first.adding.contains(id))?;
        let symptom = format!("{} {} under-replicated", names(first, others), if others == 0 { "is" } else { "are" });
        let state = match self.view.node(broker).map(|node| node.process) {
            Some(ProcessState::Stopping) => "shutting down",
            _ if self.runs(broker) => "not in sync yet",
            _ => self.state(broker),
        };
        let is_alike = |id: &&NodeId| !first.isr.contains(id) && !self.runs(**id) && self.state(**id) == state;
        let cause = match first.replicas.iter().filter(is_alike).copied().collect::<Vec<_>>() {
            ids if ids.len() > 1 => format!("brokers {} are {state}", list(&ids, " and ")),
            _ => format!("broker {broker} is {state}"),
        };
        Some(Health::new(Problem::UnderReplicated, Level::Degraded, symptom, cause).about(first).caused_by(broker))
    }

    fn reassignment(&self) -> Option<Health> {
        let (first, others) = self.affected(|partition| !partition.adding.is_empty())?;
        let broker = first.adding.iter().find(|id| !self.runs(**id)).unwrap_or(&first.adding[0]);
        let health = if self.runs(*broker) {
            let symptom = format!("Reassigning {}", names(first, others));
            Health::new(
                Problem::Reassignment,
                Level::Healthy,
                symptom,
                format!("the new replica on broker {broker} is catching up"),
            )
        } else {
            let cause = format!("broker {broker} is {}", self.state(*broker));
            Health::new(
                Problem::Reassignment,
                Level::Degraded,
                format!("Reassignment of {} is stalled", first.name),
                cause,
            )
            .caused_by(*broker)
        };
        Some(health.about(first))
    }

    fn node_down(&self) -> Option<Health> {
        let voters = voters(self.view);
        let controllers = controllers(self.view).filter(|node| voters.is_empty() || voters.contains(&node.id));
        let mut down = brokers(self.view).map(|(node, _)| node).chain(controllers).filter(|node| !runs(node));
        let node = down.next()?;
        let others = Some(down.count()).filter(|others| *others > 0);
        let others =
            others.map(|others| format!(", and {} not running", count(others, "other node"))).unwrap_or_default();
        let cause = format!("{} is {}{others}", self.view.name(node.id), self.state(node.id));
        Some(Health::new(Problem::NodeDown, Level::Degraded, "Serving with less redundancy", cause).caused_by(node.id))
    }

    fn unknown_broker(&self) -> Option<Health> {
        let node =
            self.view.nodes.iter().find(|node| is_unknown(self.view, node) || is_unregistered(self.view, node.id))?;
        Some(
            Health::new(
                Problem::UnknownBroker,
                Level::Degraded,
                format!("Broker {} is not serving", node.id),
                "it has not registered",
            )
            .caused_by(node.id),
        )
    }
}

fn is_under_min(partition: &PartitionView) -> bool {
    (partition.isr.len() as i32) < partition.min_insync_replicas
}

/// Returns a label for a set of affected partitions, such as `orders-0` or `orders-0 and 2 more`. `first` is the
/// partition to name, and `others` is the number of further partitions.
fn names(first: &PartitionView, others: usize) -> String {
    if others == 0 { first.name.to_string() } else { format!("{} and {others} more", first.name) }
}
