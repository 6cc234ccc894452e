//! Selects the partitions and groups to ask about, and describes them as variables for the bank's templates.

use std::cmp::Reverse;

use fastrand::Rng;
use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order as _,
    random,
};
use lab_diagnosis::{cluster::headlines, status::Health};
use lab_runtime::view::{ClusterView, GroupView, InTransaction, PartitionView, ProcessState, ReplicaView};
use lab_sim::goal::{Evidence, Value};

use super::{
    Cluster, client, fault,
    group::{self, reads},
    probe,
};
use crate::format::{fill::Variables, model::Lesson};

/// The variables that this module defines. One that is unknown in a cluster is `none`.
const VARIABLES: &str = "simulated attached voters voters_up active up connected writer writer_name \
    topic p part replicas isr elr leader last_leader min_isr unclean moving \
    hw leo lso log_start segments expires compacts aborted markers \
    group_id group_name members assigned committed owner owner_id owner_runs position member_session_ms is_static";

const MAX_SUBJECTS: usize = 5;
const MAX_NAME_CHARS: usize = 48;

/// A partition, with one of the groups that read it.
pub(super) struct Subject {
    /// `None` if the cluster has no topic.
    pub partition: Option<TopicPartition>,

    pub variables: Variables,
}

/// Returns the names of a subject's variables, apart from the bank's facts.
pub(crate) fn variable_names() -> impl Iterator<Item = &'static str> {
    [VARIABLES, fault::VARIABLES, client::VARIABLES, group::VARIABLES, probe::VARIABLES]
        .into_iter()
        .flat_map(|names| names.split(' '))
}

/// Returns at least one subject for the general kinds of question. The partition `focus` comes first.
pub(super) fn general(
    bank: &Lesson,
    cluster: Cluster<'_>,
    before: &Evidence,
    focus: Option<&TopicPartition>,
    rng: &mut Rng,
) -> Result<Vec<Subject>, String> {
    let groups = before.view().groups();
    let notable = notable_partitions(before.view());
    let relevance =
        |it: &PartitionView| 2 * usize::from(Some(&it.name) == focus) + usize::from(notable.contains(&Some(&it.name)));
    let ranked = best_partitions(before.view(), &groups, &relevance, Some(rng));

    let mut subjects = Vec::new();
    for partition in ranked {
        subjects.push(Subject::of(bank, cluster, before, partition.as_ref(), &groups, rng)?);
    }
    Ok(subjects)
}

/// Returns one partition for each state that deserves a question although it is no fault: an ISR at its minimum, an ISR
/// of one with unclean election, an open transaction, and compaction.
fn notable_partitions(view: &ClusterView) -> [Option<&TopicPartition>; 4] {
    let mut found = [None; 4];
    for partition in partitions(view) {
        let Some(log) = leader_log(view, partition) else { continue };
        let is_replicated = partition.replicas.len() > 1;
        let states = [
            is_replicated && partition.isr.len() as i32 == partition.min_insync_replicas,
            is_replicated && partition.isr.len() == 1 && partition.allows_unclean_election,
            log.last_stable_offset < log.high_watermark,
            log.compacts && log.tail.len() > 2,
        ];
        for (found, holds) in found.iter_mut().zip(states) {
            *found = found.or(holds.then_some(&partition.name));
        }
    }
    found
}

/// Returns at least one subject for the questions about `concern`: its partition, or else those that are closest to its
/// culprit and group. Their order is not random, so that a chain stays with one partition.
pub(super) fn diagnosed(
    bank: &Lesson,
    cluster: Cluster<'_>,
    before: &Evidence,
    concern: &Health,
    rng: &mut Rng,
) -> Result<Vec<Subject>, String> {
    let view = before.view();
    let own_group = || view.consumers().find(|it| Some(it.id) == concern.culprit)?.group_id.as_ref();
    let mut groups = view.groups();
    if let Some(id) = concern.group.as_ref().or_else(own_group) {
        groups.retain(|group| group.id == *id);
    }

    let closeness = |it: &PartitionView| {
        // A group's problem lies in its input, however much its members write to other partitions.
        if concern.group.is_some() {
            return groups.iter().map(|group| dependence(view, group, concern.culprit, &it.name)).sum();
        }
        [concern.culprit, concern.peer].into_iter().flatten().map(|id| involvement(view, id, it)).sum()
    };
    let ranked = match &concern.partition {
        Some(name) => vec![headlines(view).into_iter().map(|it| it.partition).find(|it| it.name == *name)],
        None => best_partitions(view, &groups, &closeness, None),
    };

    let mut subjects = Vec::new();
    for partition in ranked {
        // A question that names both a consumer and a group means the group of that consumer.
        let reader = client::reader(view, concern, partition.as_ref().map(|it| &it.name));
        let mut groups = groups.clone();
        groups.retain(|group| reader.is_none_or(|it| it.group_id.as_ref() == Some(&group.id)));

        let mut subject = Subject::described(cluster, view, partition.as_ref(), &groups, rng);
        if let Some(reader) = reader
            && subject.variables.0.get("group_id") == Some(&Value::None)
        {
            group::describe_unlisted(&mut subject, view, reader, groups.first());
        }
        fault::describe_concern(&mut subject, view, concern);
        client::describe(&mut subject, cluster, view, concern, reader);
        subjects.push(subject.with_facts(bank, before)?);
    }
    Ok(subjects)
}

/// Returns the partitions of the highest `relevance`, or one `None` if there are no topics. `rng` breaks ties.
fn best_partitions(
    view: &ClusterView,
    groups: &[GroupView],
    relevance: &dyn Fn(&PartitionView) -> usize,
    mut rng: Option<&mut Rng>,
) -> Vec<Option<PartitionView>> {
    let without_controller = if view.active_controller().is_none() { led_partitions(view) } else { Vec::new() };

    let mut ranked = Vec::new();
    for partition in partitions(view).into_iter().chain(&without_controller) {
        // A partition without records or readers allows few kinds of question.
        let has_records = leader_log(view, partition).is_some_and(|log| log.log_end_offset > 0);
        let is_read = groups.iter().any(|group| reads(group, &partition.name));
        let rank = 3 * relevance(partition) + usize::from(has_records) + usize::from(is_read);
        let tie = rng.as_mut().map_or(0, |rng| rng.u32(..));
        ranked.push(((rank, tie), Some(partition)));
    }

    ranked.order_by_key(|(rank, _)| Reverse(*rank));
    ranked.resize(ranked.len().clamp(1, MAX_SUBJECTS), ((0, 0), None));
    ranked.into_iter().map(|(_, partition)| partition.cloned()).collect()
}

/// Counts the ways in which the reading of `partition` depends on `group`, and on its member `culprit`.
fn dependence(view: &ClusterView, group: &GroupView, culprit: Option<NodeId>, partition: &TopicPartition) -> usize {
    let consumer = view.consumers().find(|it| Some(it.id) == culprit);
    let member =
        group.members.iter().find(|member| consumer.is_some_and(|it| it.member_id.as_ref() == Some(&member.id)));
    let ranges = group.share_partitions.iter().filter(|it| it.name == *partition).flat_map(|it| &it.ranges);
    let mut holders = ranges.filter_map(|range| range.lock.as_ref()).map(|(holder, _)| holder);
    let ways = [
        reads(group, partition),
        consumer.is_some_and(|it| it.positions.iter().any(|at| at.name == *partition)),
        member.is_some_and(|it| group::is_assigned(it, partition)),
        member.is_some_and(|it| holders.any(|holder| *holder == it.id)),
    ];
    ways.into_iter().map(usize::from).sum()
}

/// Counts the ways in which the node or client `id` leads, stores, reads or writes `partition`.
fn involvement(view: &ClusterView, id: NodeId, partition: &PartitionView) -> usize {
    let name = &partition.name;
    let producer = view.writers().find(|it| it.id == id);
    let ways = [
        partition.leader == id.0,
        partition.replicas.contains(&id),
        view.replica(id, name).is_some_and(|log| log.is_leader),
        view.consumers().any(|it| it.id == id && it.positions.iter().any(|at| at.name == *name)),
        producer.is_some_and(|it| it.batches.iter().any(|batch| batch.name == *name)),
        producer.is_some_and(|it| it.acked_offsets.iter().any(|(written, _)| written == name)),
    ];
    ways.into_iter().map(usize::from).sum()
}

/// Returns the partitions of the topics that are not internal.
pub(super) fn partitions(view: &ClusterView) -> Vec<&PartitionView> {
    let active = view.active_controller().and_then(|node| node.controller.as_ref()?.active.as_ref());
    active.map_or(&[][..], |it| &it.partitions).iter().filter(|it| !it.name.topic.starts_with("__")).collect()
}

/// Returns some partitions as their leaders see them. The order of the replicas and the topic's settings are unknown.
fn led_partitions(view: &ClusterView) -> Vec<PartitionView> {
    let mut found = Vec::new();
    for log in view.nodes.iter().filter_map(|node| node.broker.as_ref()).flat_map(|broker| &broker.replicas) {
        if !log.is_leader || log.name.topic.starts_with("__") || found.len() == MAX_SUBJECTS {
            continue;
        }

        let epoch = |id: &NodeId| view.replica(*id, &log.name).map(|it| it.leader_epoch);
        let replicas: Vec<_> = view.nodes.iter().map(|node| node.id).filter(|id| epoch(id).is_some()).collect();
        if replicas.iter().all(|id| epoch(id) <= Some(log.leader_epoch)) {
            let name = log.name.clone();
            let isr = log.isr.clone();
            found.push(PartitionView { name, replicas, isr, leader: log.leader, ..PartitionView::default() });
        }
    }
    found
}

fn is_running(view: &ClusterView, id: NodeId) -> bool {
    view.node(id).is_some_and(|node| node.process == ProcessState::Alive && !node.is_stale)
}

fn leader_log<'a>(view: &'a ClusterView, partition: &PartitionView) -> Option<&'a ReplicaView> {
    let leader = NodeId(partition.leader);
    view.replica(leader, &partition.name)
        .filter(|log| is_running(view, leader) && log.is_leader && log.log_end_offset >= 0)
}

/// Returns a name that a user chose as a code span, so that none of it is read as markup or as a missing value.
pub(super) fn quoted(name: &str) -> Value {
    let shown: String = name.chars().take(MAX_NAME_CHARS).collect();
    let rest = if shown.len() < name.len() { "..." } else { "" };
    format!("`{}{rest}`", shown.replace('`', "'").replace('…', "...")).into()
}

impl Subject {
    pub(super) fn of(
        bank: &Lesson,
        cluster: Cluster<'_>,
        before: &Evidence,
        partition: Option<&PartitionView>,
        groups: &[GroupView],
        rng: &mut Rng,
    ) -> Result<Self, String> {
        Self::described(cluster, before.view(), partition, groups, rng).with_facts(bank, before)
    }

    fn described(
        cluster: Cluster<'_>,
        view: &ClusterView,
        partition: Option<&PartitionView>,
        groups: &[GroupView],
        rng: &mut Rng,
    ) -> Self {
        let mut subject = Self { partition: None, variables: Variables::default() };
        for name in variable_names() {
            subject.set(name, Value::None);
        }

        subject.describe_cluster(cluster, view);
        if let Some(partition) = partition {
            subject.describe_partition(view, partition);
            let readers: Vec<_> = groups.iter().filter(|group| reads(group, &partition.name)).collect();
            if !readers.is_empty() {
                subject.describe_group(cluster, view, readers[random::index(rng, readers.len())], &partition.name);
            }
        }

        fault::describe_servers(&mut subject, view);
        subject
    }

    fn with_facts(mut self, bank: &Lesson, before: &Evidence) -> Result<Self, String> {
        probe::describe(&mut self.variables, before.view(), self.partition.as_ref());
        self.variables.define(&bank.facts, before).map_err(|error| error.to_string())?;
        Ok(self)
    }

    pub(super) fn set(&mut self, name: &str, value: Value) {
        self.variables.0.insert(name.into(), value);
    }

    fn describe_cluster(&mut self, cluster: Cluster<'_>, view: &ClusterView) {
        self.set("simulated", matches!(cluster, Cluster::Simulated(_)).into());
        self.set("attached", matches!(cluster, Cluster::Attached(_)).into());
        self.set("connected", view.links.is_empty().into());

        let controllers = view.nodes.iter().filter_map(|node| node.controller.as_ref());
        let mut voters = controllers.max_by_key(|it| it.log_end_offset).map(|it| it.voters.clone()).unwrap_or_default();
        self.set("voters", voters.clone().into());
        // A controller with a new disk keeps its node ID, but cannot vote (KIP-853).
        let observes = |id| view.node(id).and_then(|node| node.controller.as_ref()).is_some_and(|it| it.is_observer);
        voters.retain(|id| is_running(view, *id) && !observes(*id));
        self.set("voters_up", voters.into());
        self.set("active", view.running_controller().map(|node| node.id).into());

        let up = view.nodes.iter().filter(|node| node.broker.is_some() && is_running(view, node.id));
        self.set("up", up.map(|node| node.id).collect::<Vec<_>>().into());

        let mut writers = view.producers().filter(|it| !it.foreign && it.transactional_id.is_none());
        if let Some(writer) = writers.find(|it| it.process == ProcessState::Alive) {
            self.set("writer", writer.id.into());
            self.set("writer_name", writer.name.as_str().into());
        }
    }

    fn describe_partition(&mut self, view: &ClusterView, partition: &PartitionView) {
        self.partition = Some(partition.name.clone());
        self.set("topic", partition.name.topic.as_str().into());
        self.set("p", partition.name.partition.into());
        self.set("part", format!("`{}`", partition.name).into());
        self.set("replicas", partition.replicas.clone().into());
        self.set("isr", partition.isr.clone().into());
        self.set("elr", partition.elr.clone().into());
        self.set("leader", (partition.leader >= 0).then_some(NodeId(partition.leader)).into());
        self.set("last_leader", partition.last_known_leader.into());
        self.set("min_isr", partition.min_insync_replicas.into());
        self.set("unclean", partition.allows_unclean_election.into());
        self.set("moving", (partition.adding.len() + partition.removing.len() > 0).into());

        let Some(log) = leader_log(view, partition) else { return };
        self.set("hw", log.high_watermark.into());
        self.set("leo", log.log_end_offset.into());
        self.set("lso", log.last_stable_offset.into());
        self.set("log_start", log.log_start_offset.into());
        self.set("segments", log.segments[..log.segments.len().min(4)].to_vec().into());
        self.set("compacts", log.compacts.into());
        self.set("expires", (log.retention_ms.is_some() && log.tiered.is_none()).into());

        let offsets = |matches: fn(InTransaction) -> bool| -> Vec<i64> {
            log.tail.iter().filter(|record| matches(record.transaction)).map(|record| record.offset).collect()
        };
        self.set("aborted", offsets(|state| state == InTransaction::Aborted).into());
        self.set("markers", offsets(InTransaction::is_marker).into());
    }

    fn describe_group(&mut self, cluster: Cluster<'_>, view: &ClusterView, group: &GroupView, name: &TopicPartition) {
        self.set("group_id", group.id.as_str().into());
        self.set("group_name", quoted(&group.id));
        self.set("members", group.members.len().into());
        self.set("assigned", group.members.iter().map(|member| member.partitions.len()).sum::<usize>().into());
        self.set("committed", group.committed.iter().find(|it| it.0 == *name && it.1 >= 0).map(|it| it.1).into());
        group::describe(self, view, group, name);

        // Only a simulated consumer's position and settings are known.
        let Cluster::Simulated(world) = cluster else { return };
        let Some(member) = group.members.iter().find(|it| it.partitions.iter().any(|it| it.name == *name)) else {
            return;
        };
        let owner = view.consumers().find(|it| it.member_id.as_ref() == Some(&member.id));
        self.set("owner_runs", owner.is_some_and(|it| it.process == ProcessState::Alive).into());

        let Some(owner) = owner else { return };
        self.set("owner", owner.name.as_str().into());
        self.set("owner_id", owner.id.into());
        self.set("position", owner.positions.iter().find(|it| it.name == *name).map(|it| it.position).into());
        self.set("is_static", member.instance_id.is_some().into());
        let config = world.scenario().consumers().find(|it| it.id == owner.id);
        self.set("member_session_ms", config.map(|it| it.session_timeout_ms as i64).into());
    }
}
