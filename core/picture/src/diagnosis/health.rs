//! The cluster's health in one line: its most serious problem, and the cause.

use lab_common::{
    id::{NodeId, TopicPartition},
    text::count,
};
use lab_runtime::{
    trace::{Names, QuorumRole},
    view::{
        ClusterView, GroupState, GroupType, GroupView, LinkView, MemberView, NodeView, PartitionView, ProcessState,
    },
};

use super::{ClientHistory, application, clients, directories, tiered, why};
use crate::{
    Order,
    cluster::{
        brokers, controllers, fenced_in_ms, headlines, is_cut, is_internal, is_unknown, is_unregistered, list, runs,
        voters,
    },
    reconciliation,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Healthy,
    /// Clients can still read and write, but the cluster has a problem, such as an under-replicated partition or a slow
    /// network link.
    Degraded,
    /// Some reads or writes are not served.
    Outage,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Health {
    pub level: Level,
    /// A short description of the problem's effect on clients, such as `orders-0 is unavailable`.
    pub symptom: String,
    pub cause: String,
    /// The rule of Kafka by which the cause leads to the symptom.
    pub rule: &'static str,
    /// The timeout that the page counts down beside the problem, as (label, milliseconds remaining). The label names
    /// what happens at the timeout, such as `Election` or `Fencing`.
    pub countdown: Option<(&'static str, u64)>,
    /// A partition that the problem affects, preferably the one on screen. `None` if the problem is not tied to a
    /// partition.
    pub partition: Option<TopicPartition>,
}

impl Health {
    /// Returns the cluster's most serious problem, or a healthy status if it has none. The partition on screen,
    /// `focus`, has priority: its outage outranks other problems, and it is named first when several partitions are
    /// affected.
    pub fn with_history(view: &ClusterView, focus: Option<&TopicPartition>, history: ClientHistory<'_>) -> Self {
        if view.nodes.is_empty() {
            return Self::new(Level::Outage, "Not connected", "no node has reported its state")
                .because(why::NOT_CONNECTED);
        }
        let headlines = headlines(view);
        let mut partitions: Vec<PartitionView> = headlines.iter().map(|h| h.partition.clone()).collect();
        partitions.retain(|partition| !is_internal(partition));
        partitions.order_by_key(|partition| Some(&partition.name) != focus);
        let cluster = Cluster { view, partitions };
        let checks: [Check<'_>; 20] = [
            (Cluster::lost_majority, why::LOST_MAJORITY),
            (Cluster::unavailable, why::UNAVAILABLE),
            (Cluster::stale_report, why::STALE_REPORT),
            (Cluster::taking_over, why::UNAVAILABLE),
            (Cluster::wrong_address, why::WRONG_ADDRESS),
            (Cluster::full_disk, why::FULL_DISK),
            (Cluster::under_min_isr, why::UNDER_MIN_ISR),
            (Cluster::waiting_for_follower, why::WAITING_FOR_FOLLOWER),
            (Cluster::no_active_controller, why::NO_ACTIVE_CONTROLLER),
            (Cluster::stalled_group, why::STALLED_GROUP),
            (Cluster::application_outage, why::APPLICATION),
            (Cluster::network_fault, why::NETWORK_FAULT),
            (Cluster::failed_directory, why::FAILED_DIRECTORY),
            (Cluster::remote_storage, why::REMOTE_STORAGE),
            (Cluster::under_replicated, why::UNDER_REPLICATED),
            (Cluster::reassignment, why::REASSIGNMENT),
            (Cluster::node_down, why::NODE_DOWN),
            (Cluster::unknown_broker, why::UNKNOWN_BROKER),
            (Cluster::application_problem, why::APPLICATION),
            (Cluster::directory_move, why::DIRECTORY_MOVE),
        ];
        // An outage of the partition on screen comes before a worse one elsewhere.
        let is_of_focus = |health: &Self| health.level == Level::Outage && health.partition.as_ref() == focus;
        let found = || checks.iter().filter_map(|&(check, rule)| Some(check(&cluster)?.because(rule)));
        let of_cluster = focus.and_then(|_| found().find(is_of_focus)).or_else(|| found().next());
        // A problem of the cluster explains those of its clients, so they are named only if there is none.
        let (problem, note) = of_cluster
            .map_or((None, None), |it| if it.level == Level::Healthy { (None, Some(it)) } else { (Some(it), None) });
        problem.or_else(|| clients::problem(view, &headlines, history)).or(note).unwrap_or_else(|| {
            let cause = if cluster.partitions.is_empty() { "no topic exists yet" } else { "all replicas are in sync" };
            Self::new(Level::Healthy, "Healthy", cause).because(why::HEALTHY)
        })
    }

    pub(super) fn new(level: Level, symptom: impl Into<String>, cause: impl Into<String>) -> Self {
        Self { level, symptom: symptom.into(), cause: cause.into(), rule: "", countdown: None, partition: None }
    }

    /// Sets the rule, unless a more specific one is set already.
    pub(super) fn because(self, rule: &'static str) -> Self {
        Self { rule: if self.rule.is_empty() { rule } else { self.rule }, ..self }
    }

    fn about(self, partition: &PartitionView) -> Self {
        Self { partition: Some(partition.name.clone()), ..self }
    }
}

/// A test for one kind of problem, and the rule that explains it.
type Check<'a> = (fn(&Cluster<'a>) -> Option<Health>, &'static str);

struct Cluster<'a> {
    view: &'a ClusterView,
    /// The partitions of user topics. Kafka's internal topics are excluded.
    partitions: Vec<PartitionView>,
}

impl Cluster<'_> {
    fn runs(&self, node: NodeId) -> bool {
        self.view.node(node).is_some_and(runs) && !is_unregistered(self.view, node)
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

    /// Returns a member of the partition's ISR that cannot replicate, because its broker is not running or its link to
    /// the leader is cut. Such a replica holds back the high watermark. Returns `None` if there is none.
    fn silent_follower(&self, partition: &PartitionView) -> Option<NodeId> {
        partition.isr.iter().copied().find(|id| !self.runs(*id) || is_cut(self.view, *id, NodeId(partition.leader)))
    }

    fn lost_majority(&self) -> Option<Health> {
        let voters = Some(voters(self.view)).filter(|voters| !voters.is_empty())?;
        let observes = |id| self.view.node(id).and_then(|it| it.controller.as_ref()).is_some_and(|it| it.is_observer);
        let running = || voters.iter().filter(|id| self.runs(**id) && !observes(**id));
        let reached = |from: &NodeId| running().filter(|to| !is_cut(self.view, *from, **to)).count();
        let connected = running().map(reached).max().unwrap_or_default();
        if connected > voters.len() / 2 {
            return None;
        }
        let cause = format!("no controller majority ({connected} of {})", voters.len());
        let is_stopped =
            |p: &PartitionView| !self.has_leader(p) || self.silent_follower(p).is_some() || is_under_min(p);
        Some(match self.affected(is_stopped) {
            None => Health::new(Level::Degraded, "Failover and metadata changes stopped", cause),
            Some((first, others)) if others + 1 == self.partitions.len() => {
                Health::new(Level::Outage, "Writes stopped", cause).about(first)
            }
            Some((first, others)) => {
                Health::new(Level::Outage, format!("Writes stopped on {}", names(first, others)), cause).about(first)
            }
        })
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
        Some(Health { countdown, ..Health::new(Level::Outage, symptom, cause).about(first) })
    }

    /// An election takes effect once it is committed, and the elected broker has fetched it (KIP-631).
    fn taking_over(&self) -> Option<Health> {
        let is_unaware =
            |it: &PartitionView| self.view.replica(NodeId(it.leader), &it.name).is_some_and(|log| !log.is_leader);
        let (first, others) = self.affected(is_unaware)?;
        let symptom = format!("{} {} changing leader", names(first, others), if others == 0 { "is" } else { "are" });
        let cause = format!("broker {} has not learned of its election yet", first.leader);
        Some(Health::new(Level::Outage, symptom, cause).about(first))
    }

    fn stale_report(&self) -> Option<Health> {
        let node = self.view.nodes.iter().find(|node| node.is_stale && runs(node))?;
        let cause = format!("{} has stopped reporting", self.view.name(node.id));
        Some(Health::new(Level::Degraded, "The state shown is out of date", cause))
    }

    fn wrong_address(&self) -> Option<Health> {
        let address = |p: &PartitionView| self.view.node(NodeId(p.leader))?.wrong_address.as_ref();
        let (first, others) = self.affected(|partition| address(partition).is_some())?;
        let cause = format!("broker {} advertises {}", first.leader, address(first)?);
        Some(Health::new(Level::Outage, format!("Clients cannot reach {}", names(first, others)), cause).about(first))
    }

    fn full_disk(&self) -> Option<Health> {
        let failing = self.view.nodes.iter().filter(|node| runs(node)).find_map(|node| {
            let of_broker = node.broker.as_ref().and_then(|broker| broker.storage_error.as_ref());
            Some((node, of_broker.or(node.controller.as_ref().and_then(|it| it.storage_error.as_ref()))?))
        });
        let (node, error) = failing?;
        let leads = self.partitions.iter().any(|partition| partition.leader == node.id.0);
        let level = if leads { Level::Outage } else { Level::Degraded };
        Some(Health::new(level, format!("Storage error on {}", self.view.name(node.id)), error))
    }

    fn under_min_isr(&self) -> Option<Health> {
        let (first, others) = self.affected(is_under_min)?;
        let symptom = format!("Writes with acks=all are rejected on {}", names(first, others));
        let cause = format!("{} in sync, min.insync.replicas={}", first.isr.len(), first.min_insync_replicas);
        Some(Health::new(Level::Outage, symptom, cause).about(first))
    }

    fn waiting_for_follower(&self) -> Option<Health> {
        let (first, others) = self.affected(|partition| self.silent_follower(partition).is_some())?;
        let follower = self.silent_follower(first)?;
        let symptom = format!("Writes with acks=all are waiting on {}", names(first, others));
        let leader = NodeId(first.leader);
        let (silent, cause) = match self.runs(follower) && fenced_in_ms(self.view, leader).is_some() {
            true => (leader, format!("broker {leader} reaches neither broker {follower} nor the controller")),
            false => (follower, format!("broker {follower} is {} but still in the ISR", self.state(follower))),
        };
        let countdown = fenced_in_ms(self.view, silent).map(|ms| ("Fencing", ms));
        Some(Health { countdown, ..Health::new(Level::Outage, symptom, cause).about(first) })
    }

    fn no_active_controller(&self) -> Option<Health> {
        controllers(self.view).next()?;
        let is_active = self.view.active_controller().is_some_and(runs);
        let leads = |node: &NodeView| node.controller.as_ref().is_some_and(|it| it.role == QuorumRole::Leader);
        let cause = match controllers(self.view).any(|node| runs(node) && leads(node)) {
            true => "the quorum's new leader has to commit its first record",
            false => "the quorum has to elect one. Brokers keep serving clients",
        };
        (!is_active).then(|| Health::new(Level::Degraded, "No active controller", cause))
    }

    fn stalled_group(&self) -> Option<Health> {
        // The problems of services are reported in terms that need no knowledge of groups.
        let services = || self.view.applications().filter(|it| it.service().is_some());
        let is_reported = |group: &&GroupView| services().all(|it| it.consumer.group_id.as_ref() != Some(&group.id));
        self.view.groups().iter().filter(is_reported).find_map(|group| match group.group_type {
            GroupType::Classic => self.dead_member(group).or_else(|| self.rebalance(group)),
            GroupType::Consumer | GroupType::Streams => self.dead_member(group).or_else(|| self.reconciliation(group)),
            GroupType::Share => self.dead_share_member(group),
        })
    }

    /// A rebalance of a consumer group is no outage, because it pauses only the partitions that move (KIP-848).
    fn reconciliation(&self, group: &GroupView) -> Option<Health> {
        let cause = reconciliation::group_status(group, |member| member.client_id.clone())?;
        Some(Health::new(Level::Degraded, format!("Group {} is rebalancing", group.id), cause).because(why::REBALANCE))
    }

    /// A failed member of a share group holds up only the records that it has locked, and the partitions that it
    /// shares with no running member (KIP-932).
    fn dead_share_member(&self, group: &GroupView) -> Option<Health> {
        let failed = |member: &MemberView| {
            let consumer = self.view.consumers().find(|it| it.member_id.as_ref() == Some(&member.id));
            consumer.filter(|it| matches!(it.process, ProcessState::Down | ProcessState::Paused))
        };
        let running = || group.members.iter().filter(|member| failed(member).is_none());
        group.members.iter().find_map(|member| {
            let consumer = failed(member)?;
            let cause = format!("{} is {}", self.view.name(consumer.id), consumer.process.name());
            let is_read =
                |name: &TopicPartition| running().flat_map(|other| &other.partitions).any(|it| it.name == *name);
            let unread = member.partitions.iter().filter(|it| !is_read(&it.name)).count();
            if unread > 0 {
                let symptom = format!("Group {} is not reading {}", group.id, count(unread, "partition"));
                let countdown = member.session_ends.map(|ends| ("Session timeout", ends.ms_since(self.view.at)));
                return Some(Health { countdown, ..Health::new(Level::Outage, symptom, cause) });
            }
            let (records, left_ms) = self.locked_by(group, member)?;
            let symptom = format!("Group {} is waiting for {}", group.id, count(records, "locked record"));
            Some(Health { countdown: Some(("Lock timeout", left_ms)), ..Health::new(Level::Degraded, symptom, cause) })
        })
    }

    /// Returns the number of records that `member` has locked, and the milliseconds until its first lock expires.
    fn locked_by(&self, group: &GroupView, member: &MemberView) -> Option<(i64, u64)> {
        let ranges = self.view.share_partitions(&group.id).into_iter().flat_map(|it| it.ranges);
        let locks = ranges.filter_map(|range| {
            let (_, ends) = range.lock.filter(|(holder, _)| *holder == member.id)?;
            Some((range.last - range.first + 1, ends.ms_since(self.view.at)))
        });
        locks.reduce(|a, b| (a.0 + b.0, a.1.min(b.1)))
    }

    fn dead_member(&self, group: &GroupView) -> Option<Health> {
        let (member, consumer) =
            group.members.iter().filter(|member| !member.partitions.is_empty()).find_map(|member| {
                let consumer = self.view.consumers().find(|it| it.member_id.as_ref() == Some(&member.id))?;
                matches!(consumer.process, ProcessState::Down | ProcessState::Paused).then_some((member, consumer))
            })?;
        let symptom = format!("Group {} is not reading {}", group.id, count(member.partitions.len(), "partition"));
        let cause = format!("{} is {}", self.view.name(consumer.id), consumer.process.name());
        let countdown = member.session_ends.map(|ends| ("Session timeout", ends.ms_since(self.view.at)));
        Some(Health { countdown, ..Health::new(Level::Outage, symptom, cause) })
    }

    fn rebalance(&self, group: &GroupView) -> Option<Health> {
        let late = group.members.iter().filter(|member| !member.awaiting_join).map(|member| member.client_id.as_str());
        let cause = match (group.state, &late.collect::<Vec<_>>()[..]) {
            (GroupState::PreparingRebalance, []) => "the coordinator is waiting for more members".to_owned(),
            (GroupState::PreparingRebalance, [one]) => format!("waiting for consumer {one} to rejoin"),
            (GroupState::PreparingRebalance, many) => format!("waiting for {} members to rejoin", many.len()),
            (GroupState::CompletingRebalance, _) => "the group leader is assigning partitions".to_owned(),
            _ => return None,
        };
        Some(Health::new(Level::Outage, format!("Group {} is rebalancing", group.id), cause).because(why::REBALANCE))
    }

    fn application_outage(&self) -> Option<Health> {
        self.application_problem().filter(|health| health.level == Level::Outage)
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
        let (a, b) = (self.view.name(link.a), self.view.name(link.b));
        let level = if link.cut && has_client(link) { Level::Outage } else { Level::Degraded };
        Some(match link.cut {
            true => Health::new(level, "Network partition", format!("{a} cannot reach {b}")),
            false => Health::new(level, "Slow network", format!("{} ms extra between {a} and {b}", link.extra_ms)),
        })
    }

    fn failed_directory(&self) -> Option<Health> {
        directories::problem(self.view)
    }

    fn directory_move(&self) -> Option<Health> {
        directories::moving(self.view)
    }

    fn remote_storage(&self) -> Option<Health> {
        tiered::problem(self.view)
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
        Some(Health::new(Level::Degraded, symptom, cause).about(first))
    }

    fn reassignment(&self) -> Option<Health> {
        let (first, others) = self.affected(|partition| !partition.adding.is_empty())?;
        let broker = first.adding.iter().find(|id| !self.runs(**id)).unwrap_or(&first.adding[0]);
        let health = if self.runs(*broker) {
            let symptom = format!("Reassigning {}", names(first, others));
            Health::new(Level::Healthy, symptom, format!("the new replica on broker {broker} is catching up"))
        } else {
            let cause = format!("broker {broker} is {}", self.state(*broker));
            Health::new(Level::Degraded, format!("Reassignment of {} is stalled", first.name), cause)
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
        Some(Health::new(Level::Degraded, "Serving with less redundancy", cause))
    }

    fn unknown_broker(&self) -> Option<Health> {
        let node =
            self.view.nodes.iter().find(|node| is_unknown(self.view, node) || is_unregistered(self.view, node.id))?;
        Some(Health::new(Level::Degraded, format!("Broker {} is not serving", node.id), "it has not registered"))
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
