//! Chooses the part of the cluster that a narrative is about.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    command::AdminCommand,
    trace::{Event, EventKind},
    view::Action,
};

use super::{Effect, NarrativeWriter, Symptom};
use crate::{
    Subject,
    cause::{admin_command, groups::group_of},
};

impl NarrativeWriter<'_> {
    /// The action decides where it can, so that later effects do not change the subject.
    pub(super) fn subject(&self) -> Option<Subject> {
        if let Some((_, Symptom::Overtaken { partition, .. })) = self.narrative.symptoms.first() {
            return Some(Subject::Partition(partition.clone()));
        }

        let nodes = self.narrative.nodes();
        let group = self.view.consumers().filter(|it| nodes.contains(&it.id)).find_map(|it| it.group_id.clone());
        let has_active_controller = self.narrative.active_controller.is_some_and(|it| self.narrative.silences(it));

        (self.held_back().or_else(|| self.led()).cloned().map(Subject::Partition))
            .or(group.map(Subject::Group))
            .or(has_active_controller.then_some(Subject::Quorum))
            .or_else(|| self.requested(self.narrative.actions.first()?))
            .or_else(|| self.affects_focus(&nodes).then(|| Subject::Partition(self.focus.clone())))
            .or_else(|| self.first_affected())
    }

    /// Returns the partition to name, of those that the faulty brokers led.
    pub(super) fn led(&self) -> Option<&TopicPartition> {
        // A node that is isolated is the faulty end of its links.
        let is_silenced = self.narrative.nodes().iter().any(|it| self.narrative.silences(*it));
        let led = self.narrative.led.iter().filter(|(_, leader)| !is_silenced || self.narrative.silences(*leader));
        led.map(|(partition, _)| partition).max_by_key(|it| *it == self.focus)
    }

    /// Returns a partition whose last stable offset the interrupted transaction holds back (KIP-98).
    fn held_back(&self) -> Option<&TopicPartition> {
        let written = self.symptoms().filter_map(|(_, it)| match it {
            Symptom::TransactionWrote(partition) => Some(partition),
            _ => None,
        });
        written.min_by_key(|it| *it != self.focus)
    }

    fn requested(&self, action: &Event) -> Option<Subject> {
        match admin_command(&action.kind)? {
            AdminCommand::Reassign { partition, .. } | AdminCommand::Elect { partition } => {
                Some(Subject::Partition(partition))
            }
            AdminCommand::Grow { .. } => self.narrative.group.clone().map(Subject::Group),
            _ => None,
        }
    }

    fn affects_focus(&self, nodes: &[NodeId]) -> bool {
        let is_replica = |node: &NodeId| self.ledger.partitions.get(self.focus).is_some_and(|it| it.has_replica(*node));
        let is_new = matches!(self.narrative.note, Some(Action::AddBroker { .. }));
        (!is_new && nodes.iter().any(is_replica)) || self.view.producers().any(|it| nodes.contains(&it.id))
    }

    fn first_affected(&self) -> Option<Subject> {
        self.facts.iter().find_map(|fact| match &fact.event.kind {
            EventKind::RaftRole { .. } => Some(Subject::Quorum),
            _ if fact.effect == Effect::QuorumElected => Some(Subject::Quorum),
            _ if fact.effect == Effect::CoordinatorMoved => None,
            kind => (kind.partition().cloned().map(Subject::Partition))
                .or_else(|| Some(Subject::Group(group_of(kind)?.into()))),
        })
    }
}
