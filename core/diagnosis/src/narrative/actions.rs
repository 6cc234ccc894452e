//! Begins a narrative for each action, and joins the actions of one moment.

use std::mem::discriminant;

use lab_common::{id::NodeId, time::Time};
use lab_runtime::{
    command::{AdminCommand, ConsumerCommand},
    trace::{Event, EventKind, PipelineEvent, QuorumRole},
    view::Action,
};

use super::{
    MAX_NARRATIVES, Narratives,
    facts::{NarrativeFacts, Origin},
    push_bounded,
};
use crate::cause::{admin_command, faults, latest};

/// On a real cluster, actions of one kind that are closer together count as one, such as those that isolate a node.
const TOGETHER_MS: u64 = 500;
/// A client that restarts within this time after a change of its settings does so to apply them.
const RESTART_MS: u64 = 5000;

impl Narratives {
    /// Takes every user action of a simulation, before the events from `at` on.
    pub fn note(&mut self, at: Time, action: &Action) {
        if let Action::TellConsumer { consumer, command: ConsumerCommand::Seek { partition, .. } } = action {
            self.application.reads.seek(*consumer, partition);
        }

        match action {
            // Traffic is drawn, and would crowd out the narratives.
            Action::Produce { .. } | Action::Wire { .. } | Action::TellProducer { .. } => {}
            // These have no event of their own.
            Action::TellConsumer { .. }
            | Action::CreateTopic { .. }
            | Action::Load { .. }
            | Action::SlowDisk { .. }
            | Action::Flush { .. }
            | Action::FailSync { .. }
            | Action::DamageFiles { .. }
            | Action::RemoveLog { .. }
            | Action::ChangePath { .. } => self.begin(at).note = Some(action.clone()),
            _ => push_bounded(&mut self.notes, (at, action.clone()), MAX_NARRATIVES),
        }
    }

    /// Returns when a consumer's processing time was last changed before `now`, which no event reports.
    pub(crate) fn last_change_of_speed(&self, now: Time) -> Option<Time> {
        let changes_speed = |narrative: &&NarrativeFacts| {
            matches!(narrative.note, Some(Action::TellConsumer { command: ConsumerCommand::Processing { .. }, .. }))
        };
        self.narratives.iter().filter(changes_speed).map(|narrative| narrative.began).rfind(|began| *began <= now)
    }

    /// Returns when `node` was last started by `now`, or zero if it has run from the beginning.
    pub fn last_start(&self, node: NodeId, now: Time) -> Time {
        let starts = self.narratives.iter().flat_map(|it| &it.actions).filter(|it| it.kind == EventKind::Started);
        starts.filter(|it| it.node == node && it.at <= now).map(|it| it.at).max().unwrap_or(Time::ZERO)
    }

    pub(super) fn observe_action(&mut self, event: &Event) -> Origin {
        let is_simulated = self.ledger.is_simulated;
        let index =
            self.narratives.iter().rposition(|narrative| continues(narrative, event, is_simulated)).unwrap_or_else(
                || {
                    self.begin_with(event);
                    self.narratives.len() - 1
                },
            );

        let is_repair = self.repair(event);
        let narrative = &mut self.narratives[index];
        narrative.is_repair |= is_repair;

        let nodes = match event.kind {
            EventKind::LinkCut { a, b, .. } => vec![a, b],
            _ => vec![event.node],
        };
        for node in nodes {
            if faults::is_fault(&event.kind)
                && narrative.led.iter().chain(&narrative.followed).all(|(_, it)| *it != node)
            {
                let followed = self.ledger.partitions.iter().filter(|(_, it)| it.is_in_sync_follower(node));
                narrative.followed.extend(followed.map(|(partition, _)| (partition.clone(), node)));
                narrative.led.extend(self.ledger.led_by(node).map(|partition| (partition.clone(), node)));
            }
        }

        if faults::is_fault(&event.kind) {
            narrative.unrepaired.push(event.clone());
        }
        narrative.actions.push(event.clone());
        Origin { narrative: narrative.number, acted: Some(event.at) }
    }

    /// Marks the faults that `action` ends, and returns whether there are any.
    fn repair(&mut self, action: &Event) -> bool {
        let mut is_repair = faults::is_disk_repair(&action.kind);
        for narrative in
            self.narratives.iter_mut().filter(|it| it.unrepaired.iter().any(|fault| faults::ends(action, fault)))
        {
            narrative.unrepaired.retain(|fault| !faults::ends(action, fault));
            narrative.repaired = narrative.unrepaired.is_empty().then_some(action.at);
            is_repair = true;
        }
        is_repair
    }

    fn begin_with(&mut self, event: &Event) {
        let note = self.notes.iter().find(|(at, _)| *at == event.at).map(|(_, action)| action.clone());
        // On a real cluster, only a start or an exit can be reported without a user's request.
        let is_requested = !self.ledger.is_simulated && !matches!(event.kind, EventKind::Started | EventKind::Stopped);
        let active_controller = self.active_controller();
        let reconnected = self.events.iter().rev().find_map(|it| match it.kind {
            EventKind::LinkCut { a, .. } | EventKind::LinkSlowed { a, .. } => Some(a),
            _ => None,
        });
        let grown = match admin_command(&event.kind) {
            Some(AdminCommand::Grow { topic, .. }) => Some(topic),
            _ => None,
        };
        let group =
            grown.as_ref().and_then(|topic| self.groups.iter().find(|it| it.reads(topic))).map(|it| it.id.clone());

        let narrative = self.begin(event.at);
        narrative.grown = grown;
        narrative.group = group;
        narrative.is_by_user = note.is_some() || is_requested;
        narrative.note = note;
        narrative.active_controller = active_controller;
        narrative.reconnected = reconnected;
    }

    fn active_controller(&self) -> Option<NodeId> {
        let elected = latest(&self.events, &|it| matches!(it.kind, EventKind::QuorumLeaderElected { .. }))?;
        let stepped_down = |it: &Event| {
            it.node == elected.node
                && it.at > elected.at
                && matches!(it.kind, EventKind::RaftRole { role, .. } if role != QuorumRole::Leader)
        };
        latest(&self.events, &stepped_down).is_none().then_some(elected.node)
    }
}

fn continues(narrative: &NarrativeFacts, action: &Event, is_simulated: bool) -> bool {
    let Some((first, last)) = narrative.actions.first().zip(narrative.actions.last()) else { return false };

    let is_alike = !is_simulated && discriminant(&first.kind) == discriminant(&action.kind);
    let applies_setting = matches!(first.kind, EventKind::Pipeline(PipelineEvent::Configured { .. }))
        && first.node == action.node
        && matches!(action.kind, EventKind::StopAsked | EventKind::Killed | EventKind::Started)
        && narrative.actions.iter().all(|it| it.kind != EventKind::Started);
    first.at == action.at
        || (is_alike && action.at.ms_since(last.at) <= TOGETHER_MS)
        || (applies_setting && action.at.ms_since(first.at) <= RESTART_MS)
}
