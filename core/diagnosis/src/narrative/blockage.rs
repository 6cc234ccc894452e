//! Finds the writes that cannot succeed until a fault is repaired. That is a state, so it is read from the view.

use lab_common::{
    id::{NodeId, TopicPartition},
    time::Time,
};
use lab_runtime::{
    trace::{Event, EventKind, Names},
    view::{ClusterView, PartitionView},
};

use super::{
    Harm, HarmKind,
    facts::{Fact, NarrativeFacts},
};
use crate::cluster::{
    brokers, has_majority, headlines, is_cut, is_internal, is_running, runs, serves, silent_follower, uses_acks_all,
};

pub(super) struct Blockage {
    pub partition: TopicPartition,
    reason: Reason,
}

#[derive(Clone, Copy)]
enum Reason {
    Offline,
    BelowMinIsr(i32),
    NoMajority { silent: NodeId },
    CutOff { producer: NodeId, leader: NodeId },
}

/// Returns every blockage, first those that concern all producers.
pub(super) fn all(view: &ClusterView) -> Vec<Blockage> {
    let mut found = Vec::new();
    for partition in partitions(view) {
        found
            .extend(of_partition(view, partition).map(|reason| Blockage { partition: partition.name.clone(), reason }));
    }

    // Only the active controller can elect a leader or shrink an ISR (KIP-497, KIP-631).
    if !has_majority(view) {
        for partition in headlines(view).into_iter().map(|it| it.partition).filter(|it| !is_internal(it)) {
            found.extend(
                without_majority(view, &partition).map(|reason| Blockage { partition: partition.name, reason }),
            );
        }
    }

    for producer in view.writers().filter(|it| is_running(it.process)) {
        for partition in partitions(view) {
            let leader = NodeId(partition.leader);
            if is_cut(view, producer.id, leader) && producer.batches.iter().any(|it| it.name == partition.name) {
                let reason = Reason::CutOff { producer: producer.id, leader };
                found.push(Blockage { partition: partition.name.clone(), reason });
            }
        }
    }
    found
}

/// Returns the harm of `blockages`, which names the first of them.
pub(super) fn harm(blockages: &[&Blockage], narratives: &[NarrativeFacts], view: &ClusterView) -> Option<Harm> {
    let first = blockages.first()?;
    let mut records = 0;
    for producer in view.writers().filter(|it| is_running(it.process)) {
        let own = || blockages.iter().filter(|it| it.client().is_none_or(|client| client == producer.id));
        let waiting = producer.batches.iter().filter(|batch| own().any(|it| it.partition == batch.name));
        records += waiting.map(|it| u64::from(it.count)).sum::<u64>();
    }

    let at = first.cause(narratives, view).map_or(view.at, |(at, _)| at);
    Some(Harm {
        kind: HarmKind::Blocked,
        records,
        is_upper_bound: false,
        at,
        client: first.client(),
        partition: Some(first.partition.clone()),
        causes: Default::default(),
    })
}

/// Returns the partitions of the user's topics, as the active controller sees them.
pub(super) fn partitions(view: &ClusterView) -> impl Iterator<Item = &PartitionView> {
    let active = view.active_controller().and_then(|it| it.controller.as_ref()?.active.as_ref());
    active.into_iter().flat_map(|it| &it.partitions).filter(|it| !it.name.topic.starts_with("__"))
}

impl Blockage {
    pub(super) fn client(&self) -> Option<NodeId> {
        if let Reason::CutOff { producer, .. } = self.reason { Some(producer) } else { None }
    }

    /// Returns the time and the narrative number of the latest change that left the writes blocked.
    pub(super) fn cause(&self, narratives: &[NarrativeFacts], view: &ClusterView) -> Option<(Time, u64)> {
        let is_action = |it: &&Event| match (self.reason, &it.kind) {
            (Reason::CutOff { producer, leader }, EventKind::LinkCut { a, b, .. }) => {
                [(*a, *b), (*b, *a)].contains(&(producer, leader))
            }
            (Reason::NoMajority { .. }, EventKind::LinkCut { a, b, .. }) => view.node(*a).and(view.node(*b)).is_some(),
            (Reason::NoMajority { .. }, _) => view.node(it.node).is_some(),
            _ => false,
        };
        let is_effect = |it: &&Fact| match (self.reason, &it.event.kind) {
            (Reason::Offline | Reason::BelowMinIsr(_), EventKind::PartitionChanged { partition, .. }) => {
                *partition == self.partition
            }
            (Reason::BelowMinIsr(_), _) => it.sets_min_isr(),
            _ => false,
        };

        let latest = |narrative: &NarrativeFacts| {
            let changes = narrative
                .actions
                .iter()
                .filter(is_action)
                .chain(narrative.facts.iter().filter(is_effect).map(|it| &it.event));
            Some((changes.map(|it| it.at).rfind(|at| *at <= view.at)?, narrative.number))
        };
        narratives.iter().filter_map(latest).max()
    }

    pub(super) fn text(&self, view: &ClusterView) -> String {
        let partition = &self.partition;
        match self.reason {
            Reason::Offline => {
                format!("Writes to {partition} are blocked: it is offline until an eligible replica returns.")
            }
            Reason::BelowMinIsr(min) => {
                format!(
                    "Writes with acks=all cannot succeed: the ISR of {partition} is below min.insync.replicas={min}."
                )
            }
            Reason::NoMajority { silent } if serves(view, silent) => {
                format!("Writes to {partition} are blocked: the controllers need a majority to change its ISR.")
            }
            Reason::NoMajority { silent } => {
                format!("Writes to {partition} are blocked: the controllers need a majority to fence broker {silent}.")
            }
            Reason::CutOff { producer, .. } => {
                let name = view.known(producer).map_or("a producer", |(_, name)| name);
                format!("The records of {name} for {partition} wait, and fail after delivery.timeout.ms.")
            }
        }
    }
}

fn of_partition(view: &ClusterView, partition: &PartitionView) -> Option<Reason> {
    if partition.leader < 0 {
        return Some(Reason::Offline);
    }

    // The minimum is at most the replication factor (`Partition.effectiveMinIsr`).
    let required = partition.replicas.len().min(partition.min_insync_replicas.max(0) as usize);
    (partition.isr.len() < required && uses_acks_all(view))
        .then_some(Reason::BelowMinIsr(partition.min_insync_replicas))
}

fn without_majority(view: &ClusterView, partition: &PartitionView) -> Option<Reason> {
    if serves(view, NodeId(partition.leader)) {
        let silent = silent_follower(view, partition).filter(|_| uses_acks_all(view))?;
        return Some(Reason::NoMajority { silent });
    }

    // Without an active controller, only the followers can name a leader that is down.
    let logs = brokers(view).filter(|(node, _)| runs(node)).filter_map(|(_, it)| it.replica(&partition.name));
    let leader = logs.max_by_key(|it| it.leader_epoch).map_or(partition.leader, |it| it.leader);
    (leader >= 0).then_some(Reason::NoMajority { silent: NodeId(leader) })
}
