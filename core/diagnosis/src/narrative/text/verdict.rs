//! The end of a narrative: its effect on acknowledged records.

use lab_common::id::TopicPartition;
use lab_runtime::{
    trace::{EventKind, PipelineEvent},
    view::ProcessState,
};

use super::{Effect, Fact, NarrativeWriter, Step, Tone, partitions::partitions_of};
use crate::{
    cause::faults,
    narrative::{
        Harm, HarmKind, LossCause,
        facts::{Detail, NarrativeFacts},
        ledger::Loss,
        lineage::{Epoch, Truncation},
    },
};

/// A fault that has led to nothing after this time gets its verdict. It is longer than a default broker session.
pub(super) const QUIET_MS: u64 = 15_000;

/// A change of a partition's leader.
struct LeaderChange<'a> {
    partition: &'a TopicPartition,
    /// The first leader epoch that a broker has begun since.
    next: Option<&'a Epoch>,
    is_to_blame: bool,
}

impl LeaderChange<'_> {
    fn explains(&self, loss: &Loss) -> bool {
        self.is_to_blame && self.next.is_some_and(|next| next.number == loss.epoch) && *self.partition == loss.partition
    }
}

impl Fact {
    fn truncation(&self) -> Option<&Truncation> {
        if let Detail::Truncation(truncation) = &self.detail { Some(truncation) } else { None }
    }
}

impl NarrativeWriter<'_> {
    /// Returns the verdict of a narrative without a loss. Returns nothing while the outcome is open, or if the events
    /// cannot tell.
    pub(super) fn verdict(&self) -> Option<(String, Tone)> {
        if self.loss().is_some() || !self.is_concluded() || self.awaits_failover() {
            return None;
        }
        if self.ledger.has_unconfirmed(self.narrative.began, self.view.at) {
            return Some(("With acks=0, any loss is unknown.".into(), Tone::Plain));
        }

        // This fault may have contributed to a loss that another narrative tells.
        let mut losses = self.ledger.losses.iter().filter(|it| (self.narrative.began..=self.view.at).contains(&it.at));
        let is_harmless = self.is_certain(&self.elections()) && losses.all(|it| it.records < 0);

        let risk = self.all(Effect::Elected).find_map(|fact| match fact.event.kind {
            EventKind::PartitionChanged { elected, .. } => LossCause::of_unclean(elected?),
            _ => None,
        });
        is_harmless
            .then(|| (format!("No acknowledged record was lost{}.", risk.map_or("", LossCause::clause)), Tone::Good))
    }

    /// Returns the step that tells `loss` after the narrative's `last` other step.
    pub(super) fn loss_step(&self, loss: &Harm, last: &Step) -> Step {
        let is_exact = self.is_certain(&self.elections()) || self.ledger.is_complete(self.view.at);
        let text = format!("{}{}", if is_exact { "" } else { "At least " }, loss.text(self.view));
        let part = loss.partition.as_ref().map_or_else(|| last.part.clone(), |it| format!("partition:{it}"));
        Step { at: last.at, event: None, part, text, tone: Tone::Bad }
    }

    /// Returns the acknowledged records that the narrative's elections lost, or that its truncations removed.
    pub(super) fn loss(&self) -> Option<Harm> {
        let elections = self.elections();
        let losses = self.ledger.losses.iter().filter(|it| (self.narrative.began..=self.view.at).contains(&it.at));
        let elected = self.ledger.total(&mut losses.filter(|loss| elections.iter().any(|it| it.explains(loss))));

        let records = self.truncated();
        if records <= elected.as_ref().map_or(0, |it| it.records) {
            return elected;
        }
        let last = &self.all(Effect::Truncated).next_back()?.event;
        // A returning broker truncates one partition at a time, but the whole loss has been known since the elections.
        if let Some(whole) = self.loss_since_fault().filter(|it| it.records > records) {
            return Some(Harm { at: last.at, ..whole });
        }
        Some(Harm {
            kind: HarmKind::Lost,
            records,
            is_upper_bound: false,
            at: last.at,
            client: None,
            partition: last.kind.partition().cloned(),
            causes: self.facts.iter().filter_map(|it| it.truncation()).flat_map(|it| &it.causes).copied().collect(),
        })
    }

    /// Returns what has been lost since the first of the faults that this narrative repairs.
    fn loss_since_fault(&self) -> Option<Harm> {
        let is_repaired =
            |fault: &&NarrativeFacts| self.narrative.actions.iter().any(|it| Some(it.at) == fault.repaired);
        let period = self.earlier.iter().find(is_repaired)?.began..=self.view.at;
        self.ledger.total(&mut self.ledger.losses.iter().filter(|it| period.contains(&it.at)))
    }

    /// Returns the leader epochs that followed the narrative's changes of leader. An elected broker may fail before it
    /// leads. Any loss then belongs to the narrative that removed the last working leader.
    fn elections(&self) -> Vec<LeaderChange<'_>> {
        let mut elections = Vec::new();
        for fact in self.all(Effect::Elected).chain(self.all(Effect::Offline)) {
            if let EventKind::PartitionChanged { partition, previous_leader, leader_epoch, .. } = &fact.event.kind {
                let epochs = || self.ledger.epochs(partition, self.view.at);
                let next = epochs().find(|it| it.number >= *leader_epoch);
                let previous = epochs().rfind(|it| it.number < *leader_epoch);
                let is_to_blame = *previous_leader < 0 || previous.is_none_or(|it| it.leader.0 == *previous_leader);
                elections.push(LeaderChange { partition, next, is_to_blame });
            }
        }
        elections
    }

    /// Counts the acknowledged records among the truncated ones. Several replicas may truncate the same records.
    fn truncated(&self) -> u64 {
        let facts: Vec<&Fact> = self.all(Effect::Truncated).collect();
        let mut total = 0;
        for partition in partitions_of(&facts) {
            let alike = || facts.iter().filter(|it| it.event.kind.partition() == Some(partition));
            let lost = |fact: &&Fact| fact.truncation().map_or(0, |it| it.lost);
            let of_broker = |fact: &&Fact| alike().filter(|it| it.event.node == fact.event.node).map(lost).sum::<u64>();
            total += alike().map(of_broker).max().unwrap_or(0);
        }
        total
    }

    fn is_certain(&self, elections: &[LeaderChange<'_>]) -> bool {
        let is_counted = |fact: &Fact| fact.truncation().is_some_and(|it| it.is_certain);
        let has_evidence = !elections.is_empty() || self.has(Effect::Truncated);

        elections.iter().all(|it| it.next.is_some_and(|next| next.is_certain))
            && self.all(Effect::Truncated).all(is_counted)
            && (has_evidence || self.ledger.is_complete(self.view.at))
    }

    /// Whether the narrative is one that could lose records, and has come far enough to judge.
    fn is_concluded(&self) -> bool {
        let actions = &self.narrative.actions;
        let applies_setting =
            actions.first().is_some_and(|it| matches!(it.kind, EventKind::Pipeline(PipelineEvent::Configured { .. })));
        let is_fault = !applies_setting && actions.iter().any(|it| faults::is_fault(&it.kind));
        let hits_servers = self.narrative.nodes().iter().all(|it| self.view.node(*it).is_some());

        let is_quiet = self.view.at.ms_since(self.narrative.began) >= QUIET_MS;
        let has_result = [Effect::IsrShrunk, Effect::QuorumElected, Effect::Settled].iter().any(|it| self.has(*it));
        let changed_logs = self.has(Effect::Truncated) || (self.has(Effect::Elected) && !self.has(Effect::Reassigned));

        // Until a partition has a leader again, it is unknown which records survive.
        let is_led = |partition: &TopicPartition| {
            self.ledger.epochs(partition, self.view.at).next_back().is_some_and(|epoch| {
                epoch.began > self.narrative.began
                    || self.view.node(epoch.leader).is_some_and(|it| it.process == ProcessState::Alive)
            })
        };

        (changed_logs || (is_fault && hits_servers && (has_result || is_quiet)))
            && self.narrative.led.iter().all(|(partition, _)| is_led(partition))
    }
}
