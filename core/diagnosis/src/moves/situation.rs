//! The facts from which moves are chosen.

use lab_common::{id::NodeId, order::Order, time::Time};
use lab_runtime::{
    trace::{Event, EventKind, PipelineEvent},
    view::{ClientView, ClusterView, ConsumerView, PartitionView, ProcessState, ProducerView},
};

use crate::{
    Subject,
    cluster::{headlines, is_internal},
    narrative::{Harm, HarmKind, Narratives},
    status::{Diagnosis, Evidence, evidence::recent},
};

/// A producer counts as writing to a partition for this long after it has sent a batch.
const WRITING_MS: u64 = 30_000;

pub(super) struct Situation<'a> {
    pub view: &'a ClusterView,
    pub diagnosis: &'a Diagnosis,
    pub events: &'a [Event],
    pub narratives: &'a Narratives,
    pub subject: &'a Subject,
    /// The actions since the page opened the cluster, oldest first.
    pub actions: Vec<Event>,
    /// The partitions of user topics that have a running leader, with the subject first.
    pub partitions: Vec<PartitionView>,
}

impl<'a> Situation<'a> {
    pub(super) fn new(
        view: &'a ClusterView,
        diagnosis: &'a Diagnosis,
        evidence: Evidence<'a>,
        subject: &'a Subject,
    ) -> Self {
        let events = evidence.events;
        let actions = events.iter().filter(|it| it.at >= evidence.since && it.kind.is_action()).cloned().collect();

        let is_led =
            |it: &PartitionView| view.node(NodeId(it.leader)).is_some_and(|it| it.process == ProcessState::Alive);
        let mut partitions: Vec<PartitionView> = headlines(view).into_iter().map(|it| it.partition).collect();
        partitions.retain(|it| !is_internal(it) && is_led(it));
        partitions.order_by_key(|it| !matches!(subject, Subject::Partition(name) if *name == it.name));

        Self { view, diagnosis, events, narratives: evidence.narratives, subject, actions, partitions }
    }

    /// Returns the time of the latest matching action.
    pub(super) fn last(&self, matches: &dyn Fn(&Event) -> bool) -> Option<Time> {
        self.actions.iter().rfind(|it| matches(it)).map(|it| it.at)
    }

    pub(crate) fn last_kill(&self, is_victim: &dyn Fn(NodeId) -> bool) -> Option<Time> {
        self.last(&|it| it.kind == EventKind::Killed && is_victim(it.node))
    }

    /// Returns the time and the value of the latest change to a producer's `acks`.
    pub(crate) fn acks_change(&self, producer: NodeId) -> Option<(Time, &str)> {
        self.actions.iter().rev().filter(|it| it.node == producer).find_map(|it| match &it.kind {
            EventKind::Pipeline(PipelineEvent::Configured { key, value }) if key == "acks" => {
                Some((it.at, value.as_str()))
            }
            _ => None,
        })
    }

    pub(super) fn harm(&self, kind: HarmKind) -> Option<&Harm> {
        self.diagnosis.harms.iter().find(|it| it.kind == kind)
    }

    pub(super) fn is_broker(&self, id: NodeId) -> bool {
        self.view.node(id).is_some_and(|it| it.broker.is_some())
    }

    /// Returns the lab's running producers.
    pub(super) fn producers(&self) -> impl Iterator<Item = &'a ProducerView> {
        self.view.producers().filter(|it| !it.foreign && it.process == ProcessState::Alive)
    }

    /// Returns the first of the lab's running producers and applications that uses transactions.
    pub(crate) fn transactional_writer(&self) -> Option<NodeId> {
        let mut running = self.view.writers().filter(|it| !it.foreign && it.process == ProcessState::Alive);
        running.find(|it| it.transactional_id.is_some()).map(|it| it.id)
    }

    /// Returns the lab's consumers that are in `state`, except those of applications.
    pub(super) fn consumers(&self, state: ProcessState) -> impl Iterator<Item = &'a ConsumerView> {
        self.view.clients.iter().filter_map(move |client| match client {
            ClientView::Consumer(it) if !it.foreign && it.process == state => Some(it),
            _ => None,
        })
    }

    /// Returns a partition to which `producer` writes, and whose leader a follower could replace.
    pub(crate) fn written_by(&self, producer: NodeId) -> Option<&PartitionView> {
        let events = recent(self.view, self.events, WRITING_MS).iter().rev();
        let sends = events.filter(|it| it.node == producer && matches!(it.kind, EventKind::BatchSent { .. }));
        self.partitions
            .iter()
            .find(|it| it.isr.len() > 1 && sends.clone().any(|send| send.kind.partition() == Some(&it.name)))
    }
}
