//! A cluster's metrics, computed from its nodes' views. The goal language and `/metrics` both read them here.
//!
//! The names are those that the Prometheus JMX exporter gives Kafka's beans under Strimzi's rules, and those of
//! kafka_exporter.

mod catalog;
mod clients;
mod lag;
mod text;

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};

pub use self::{
    catalog::METRICS,
    clients::{ConsumerMetrics, ProducerMetrics},
    lag::{LagHistory, LagSample, LagStatus},
    text::write_text,
};
use crate::{
    stats::TopicTraffic,
    view::{
        ActiveView, BrokerView, ClusterView, ControllerView, GroupView, NodeView, PartitionView, ProcessState,
        ReplicaView, TieredView, UnservedView,
    },
};

/// The maximum number of series that [`write_text`] writes for one metric.
pub(crate) const MAX_SERIES: usize = 50_000;

/// The state of one running node.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    pub node: NodeId,
    pub broker: Option<&'a BrokerView>,
    pub controller: Option<&'a ControllerView>,
}

impl<'a> Source<'a> {
    /// Returns the nodes of `view` that would respond to a scrape.
    pub fn running(view: &'a ClusterView) -> Vec<Self> {
        let runs = |node: &&NodeView| matches!(node.process, ProcessState::Alive | ProcessState::Stopping);
        let nodes = view.nodes.iter().filter(runs);
        nodes.map(|it| Self { node: it.id, broker: it.broker.as_ref(), controller: it.controller.as_ref() }).collect()
    }
}

/// The definition of a metric. It is a counter if its name ends in `_total`, and otherwise a gauge.
#[derive(Debug)]
pub struct Metric {
    pub name: &'static str,
    pub help: &'static str,
    read: Read,
}

/// The labels of one series.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Labels<'a> {
    pub node: NodeId,
    pub group: Option<&'a str>,
    pub topic: Option<&'a str>,
    pub partition: Option<i32>,
    /// A controller's quorum role.
    pub state: Option<&'static str>,
}

/// The objects for which a metric has a series, with the function that reads its value.
#[derive(Clone, Copy, Debug)]
enum Read {
    Broker(fn(&BrokerView) -> Option<i64>),
    Controller(fn(&ControllerView) -> Option<i64>),
    QuorumRole,
    Active(fn(&ActiveView) -> usize),
    Traffic(fn(&TopicTraffic) -> u64),
    Replica(fn(&ReplicaView) -> Option<i64>),
    /// Each tiered topic, summed over the broker's replicas. The second argument says whether the replica leads.
    Tiered(fn(&TieredView, bool) -> u64),
    /// Each led partition. The function compares the size of its ISR with its effective minimum.
    MinIsr(fn(&usize, &usize) -> bool),
    /// Like `MinIsr`, summed for each broker.
    MinIsrCount(fn(&usize, &usize) -> bool),
    Partition(fn(&PartitionView) -> i64),
    PartitionsOfTopic,
    Group(fn(&GroupView) -> usize),
    CommittedOffset,
    Lag,
    Unserved,
}

type Emit<'e, 'a> = &'e mut dyn FnMut(Labels<'a>, i64);

impl Metric {
    /// Finds a metric by its name, or by a suffix that follows an underscore and that no other name has.
    pub fn named(name: &str) -> Option<&'static Self> {
        let has_suffix = |metric: &&Self| metric.name.strip_suffix(name).is_some_and(|start| start.ends_with('_'));
        let mut found = METRICS.iter().filter(has_suffix);
        let unique = found.next().filter(|_| found.next().is_none());
        METRICS.iter().find(|metric| metric.name == name).or(unique)
    }

    /// Calls `emit` with the labels and the value of each series.
    pub fn for_each<'a>(&self, sources: &[Source<'a>], emit: Emit<'_, 'a>) {
        match self.read {
            Read::Lag => return lags(sources, emit),
            Read::Unserved => return unserved(sources, emit),
            _ => {}
        }
        for source in sources {
            let node = Labels { node: source.node, ..Labels::default() };
            if let Some(broker) = source.broker {
                self.read.of_broker(broker, node, emit);
            }
            if let Some(controller) = source.controller {
                self.read.of_controller(controller, node, emit);
            }
        }
    }
}

impl<'a> Labels<'a> {
    fn of(self, name: &'a TopicPartition) -> Self {
        Self { topic: Some(&name.topic), partition: Some(name.partition), ..self }
    }
}

impl Read {
    fn of_broker<'a>(self, broker: &'a BrokerView, node: Labels<'a>, emit: Emit<'_, 'a>) {
        match self {
            Self::Broker(read) => read(broker).into_iter().for_each(|value| emit(node, value)),
            Self::Traffic(read) => {
                for topic in broker.stats.iter().flat_map(|stats| &stats.topics) {
                    emit(Labels { topic: Some(&topic.name), ..node }, read(&topic.traffic) as i64);
                }
            }
            Self::Replica(read) => {
                for replica in &broker.replicas {
                    read(replica).into_iter().for_each(|value| emit(node.of(&replica.name), value));
                }
            }
            Self::Tiered(read) => {
                for topic in broker.replicas.chunk_by(|a, b| a.name.topic == b.name.topic) {
                    let values = topic.iter().filter_map(|it| Some(read(it.tiered.as_ref()?, it.is_leader)));
                    if let Some(sum) = values.reduce(u64::saturating_add) {
                        emit(Labels { topic: Some(&topic[0].name.topic), ..node }, sum as i64);
                    }
                }
            }
            Self::MinIsr(compare) => {
                isr_sizes(broker).for_each(|(name, isr, min)| emit(node.of(name), compare(&isr, &min).into()));
            }
            Self::MinIsrCount(compare) if broker.stats.is_some() => {
                emit(node, isr_sizes(broker).filter(|(_, isr, min)| compare(isr, min)).count() as i64);
            }
            Self::Group(read) => {
                for group in &broker.groups {
                    emit(Labels { group: Some(&group.id), ..node }, read(group) as i64);
                }
            }
            Self::CommittedOffset => {
                for group in &broker.groups {
                    let labels = Labels { group: Some(&group.id), ..node };
                    group.committed.iter().for_each(|(name, offset)| emit(labels.of(name), *offset));
                }
            }
            _ => {}
        }
    }

    fn of_controller<'a>(self, controller: &'a ControllerView, node: Labels<'a>, emit: Emit<'_, 'a>) {
        match (self, &controller.active) {
            (Self::Controller(read), _) => read(controller).into_iter().for_each(|value| emit(node, value)),
            (Self::QuorumRole, _) => emit(Labels { state: Some(controller.role.name()), ..node }, 1),
            (Self::Active(read), Some(active)) => emit(node, read(active) as i64),
            (Self::Partition(read), Some(active)) => {
                active.partitions.iter().for_each(|partition| emit(node.of(&partition.name), read(partition)));
            }
            (Self::PartitionsOfTopic, Some(active)) => {
                for topic in active.partitions.chunk_by(|a, b| a.name.topic == b.name.topic) {
                    emit(Labels { topic: Some(&topic[0].name.topic), ..node }, topic.len() as i64);
                }
            }
            _ => {}
        }
    }
}

/// Returns each partition that `broker` leads, with the size of its ISR and its minimum (`Partition.effectiveMinIsr`).
fn isr_sizes(broker: &BrokerView) -> impl Iterator<Item = (&TopicPartition, usize, usize)> {
    let topics = broker.stats.iter().flat_map(|stats| &stats.topics);
    let minimums: SortedMap<&str, usize> = topics.map(|it| (it.name.as_str(), it.min_insync_replicas)).collect();
    broker.replicas.iter().filter(|replica| replica.is_leader).filter_map(move |replica| {
        let min = *minimums.get(replica.name.topic.as_str())?;
        Some((&replica.name, replica.isr.len(), min.min(replica.followers.len() + 1)))
    })
}

/// Emits the lag of each committed offset whose partition has a leader among `sources`. Where a stale leader or
/// coordinator is still running, the newer one counts.
fn lags<'a>(sources: &[Source<'a>], emit: Emit<'_, 'a>) {
    let mut groups: SortedMap<&str, (NodeId, &GroupView)> = SortedMap::new();
    let mut leaders: SortedMap<&TopicPartition, &ReplicaView> = SortedMap::new();
    if sources.iter().filter_map(|source| source.broker).all(|broker| broker.groups.is_empty()) {
        return;
    }
    for (node, broker) in sources.iter().filter_map(|source| Some((source.node, source.broker?))) {
        for group in &broker.groups {
            if groups.get(group.id.as_str()).is_none_or(|(_, known)| known.generation < group.generation) {
                groups.insert(&group.id, (node, group));
            }
        }
        for replica in broker.replicas.iter().filter(|replica| replica.is_leader) {
            if leaders.get(&replica.name).is_none_or(|known| known.leader_epoch < replica.leader_epoch) {
                leaders.insert(&replica.name, replica);
            }
        }
    }
    for (node, group) in groups.into_values() {
        let labels = Labels { node, group: Some(&group.id), ..Labels::default() };
        for (name, offset) in group.committed.iter().filter(|(_, offset)| *offset >= 0) {
            if let Some(leader) = leaders.get(name) {
                emit(labels.of(name), LagSample { committed: *offset, end: leader.high_watermark }.lag());
            }
        }
    }
}

/// Emits each broker's records that no earlier one has set aside too, so that the sum counts a record once.
fn unserved<'a>(sources: &[Source<'a>], emit: Emit<'_, 'a>) {
    let mut directories = Vec::new();
    let mut counted = 0;
    for source in sources {
        let Some(broker) = source.broker.filter(|broker| broker.stats.is_some()) else { continue };
        directories.extend(&broker.unserved);
        let count = UnservedView::count(directories.iter().copied());

        emit(Labels { node: source.node, ..Labels::default() }, count.saturating_sub(counted) as i64);
        counted = count;
    }
}
