//! The rows about nodes: where replicas are placed, a controller's metadata log, and a node's files.

use lab_common::id::NodeId;
use lab_picture::{
    activity::Channel,
    nodes::{Nodes, ProducerKnowledge, Selection},
};
use lab_runtime::{trace::EventKind, view::Headline};
use lab_sim::sim::Scenario;

use super::Context;
use crate::step::{
    marks,
    picture::{Body, Participant, Shelf, Tone},
};

impl Context<'_> {
    pub(super) fn placement(&self, topic: &str) -> Body {
        let headlines = self.view.headline();
        let is_chosen = |it: &&Headline| match topic {
            "" => !it.partition.name.topic.starts_with("__"),
            _ => it.partition.name.topic == topic,
        };
        let mut cards = marks::placement(self.view, &headlines.iter().filter(is_chosen).collect::<Vec<_>>());
        if self.view.nodes.iter().any(|node| node.rack.is_some()) {
            return self.renamed(Nodes::in_racks(self.view, cards));
        }

        for card in &mut cards {
            let part = card.participant.part.clone();
            self.rename(&mut card.participant, &part);
        }
        Body::Cards(cards)
    }

    pub(super) fn nodes(&self, selection: &Selection) -> Body {
        let mut drawn = Nodes::of(selection, self.view, &self.plan.opening.view);
        if selection.has_bootstrap {
            drawn.add_discoveries(self.view, &|producer| self.discovery(selection, producer));
        }

        // A marked line, or the broker that a consumer reads from, could answer the prediction.
        if self.spec.is_prediction() && !self.has_started {
            drawn.wires.retain(|wire| wire.channel != Channel::Read);
            for line in drawn.nodes.iter_mut().flat_map(|node| &mut node.lines) {
                line.tone = Tone::Plain;
            }
        }
        self.renamed(drawn)
    }

    /// Returns what `producer` has learned and contacted since the lesson began.
    fn discovery(&self, selection: &Selection, producer: &str) -> ProducerKnowledge {
        let mut leaders = Vec::from_iter(selection.partitions.iter().map(|partition| (partition.clone(), None)));
        let mut contacted = Vec::new();
        for event in self.events().filter(|it| it.node_name == producer) {
            let Some((_, known)) = leaders.iter_mut().find(|(it, _)| event.is_about(it)) else { continue };
            match event.kind {
                EventKind::LeaderLearned { leader, .. } => *known = (leader >= 0).then_some(NodeId(leader)),
                EventKind::BatchSent { .. } => contacted.extend(known.filter(|broker| !contacted.contains(broker))),
                _ => {}
            }
        }
        ProducerKnowledge { servers: self.bootstrap_servers(), leaders, contacted, records: Vec::new() }
    }

    /// Returns the brokers that the step's cluster began with, which are those that a simulated client lists.
    fn bootstrap_servers(&self) -> Vec<(NodeId, String)> {
        let setting = self.spec.play.as_ref().and_then(|play| play.setting.as_ref());
        let text = match setting {
            Some(setting) => format!("{},{}", self.lesson.scenario, self.variables.fill(setting)),
            None => self.lesson.scenario.clone(),
        };
        let Ok(scenario) = Scenario::parse(&text) else { return Vec::new() };
        scenario.brokers.iter().zip(scenario.bootstrap()).map(|(id, address)| (*id, address.to_string())).collect()
    }

    fn renamed(&self, mut drawn: Nodes) -> Body {
        for node in &mut drawn.nodes {
            if let Some(label) = self.lesson.labels.get(&node.card.name) {
                node.card.participant.name.clone_from(label);
            }
        }

        let racks = drawn.racks.iter_mut().map(|(_, participant)| participant);
        for participant in racks.chain(drawn.nodes.iter_mut().map(|node| &mut node.card.participant)) {
            let part = participant.part.clone();
            self.rename(participant, &part);
        }
        Body::Nodes(drawn)
    }

    pub(super) fn metadata(&self, controller: NodeId, first: i64) -> (Participant, Body) {
        match self.view.node(controller) {
            Some(node) => (marks::voter(node), Body::Shelf(marks::metadata_log(node, first))),
            None => (
                self.participant(&format!("controller:{controller}")),
                Body::Shelf(Shelf { folded: 0, tiles: Vec::new() }),
            ),
        }
    }

    pub(super) fn files(&self, id: NodeId) -> (Participant, Body) {
        let node = self.view.node(id);
        let kind =
            if node.is_some_and(|it| it.controller.is_some() && it.broker.is_none()) { "controller" } else { "broker" };
        let mut lines = node.map(|node| marks::files(self.view, node)).unwrap_or_default();
        // A marked line would answer the prediction.
        if self.spec.is_prediction() && !self.has_started {
            lines.iter_mut().for_each(|line| line.tone = Tone::Plain);
        }
        (self.participant(&format!("{kind}:{id}")), Body::Lines(lines))
    }
}
