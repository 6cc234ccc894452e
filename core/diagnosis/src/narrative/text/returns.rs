//! The steps about a broker that has returned, but cannot serve or lead yet.

use lab_common::{
    id::{NodeId, NodeKind},
    time::Time,
};
use lab_runtime::{
    trace::{Event, EventKind, Names},
    view::PartitionView,
};

use super::{Effect, NarrativeWriter, Step, Tone, blockage};
use crate::cause::{faults, latest};

/// The time within which a broker that nothing holds up is registered after its start, or elected after its unfencing.
const PROMPT_MS: u64 = 500;

impl NarrativeWriter<'_> {
    /// The controller rejects a new incarnation while the previous one has a session
    /// (`ClusterControlManager.registerBroker`).
    pub(super) fn old_session(&self) -> Option<Step> {
        self.narrative.actions.iter().filter(|it| it.kind == EventKind::Started).find_map(|start| {
            let broker = start.node;
            self.view.kind(broker).filter(|it| matches!(it, NodeKind::Broker | NodeKind::Combined))?;
            let (at, events) = self.shortly_after(start)?;
            latest(events, &|it| it.node == broker && faults::ends_process(&it.kind))?;

            let last_change = latest(events, &|it| match it.kind {
                EventKind::BrokerRegistered { broker: id, .. }
                | EventKind::BrokerFenced { broker: id, .. }
                | EventKind::BrokerUnfenced { broker: id } => id == broker,
                _ => false,
            });
            let has_session =
                last_change.is_none_or(|it| it.at <= start.at && matches!(it.kind, EventKind::BrokerUnfenced { .. }));

            let text =
                format!("Broker {broker} cannot register until its old session expires (broker.session.timeout.ms).");
            has_session.then(|| Step { at, event: None, part: format!("broker:{broker}"), text, tone: Tone::Plain })
        })
    }

    /// Explains why a partition stays offline, although the broker of one of its replicas was unfenced.
    pub(super) fn ineligibility(&self) -> Option<Step> {
        self.all(Effect::Unfenced).find_map(|fact| {
            let EventKind::BrokerUnfenced { broker } = fact.event.kind else { return None };
            let (at, events) = self.shortly_after(&fact.event)?;

            let own = blockage::partitions(self.view).filter(|it| it.replicas.contains(&broker));
            let (partition, reason) = own
                .filter_map(|it| Some((&it.name, reason(events, it, broker)?)))
                .min_by_key(|(name, _)| *name != self.focus)?;

            let text = format!("Broker {broker} may not lead {partition}: {reason}.");
            Some(Step { at, event: None, part: format!("replica:{partition}@{broker}"), text, tone: Tone::Plain })
        })
    }

    /// Returns the time by which `event` has had its prompt effects, and the events until then. Returns `None` before
    /// that time, or if the user has acted again meanwhile.
    fn shortly_after(&self, event: &Event) -> Option<(Time, &[Event])> {
        let at = event.at.plus_ms(PROMPT_MS);
        let is_due =
            at <= self.view.at && !self.later.iter().any(|it| it.is_by_user && (event.at..at).contains(&it.began));
        is_due.then(|| (at, &self.events[..self.events.partition_point(|it| it.at <= at)]))
    }
}

/// Returns why `broker` is not elected, if `partition` has no leader after `events`.
fn reason(events: &[Event], partition: &PartitionView, broker: NodeId) -> Option<&'static str> {
    let mut changes = events.iter().rev().filter_map(|it| match &it.kind {
        EventKind::PartitionChanged { partition: name, leader, isr, previous_isr, .. } if *name == partition.name => {
            Some((*leader, isr, previous_isr))
        }
        _ => None,
    });
    let (_, last_isr, _) = changes.clone().next().filter(|(leader, isr, _)| *leader < 0 && !isr.contains(&broker))?;

    // A replica that leaves the ISR remains eligible for as long as the ISR is below its minimum. Without eligible
    // leader replicas, the ISR never becomes empty (KIP-966).
    let is_enough = |isr: &[NodeId]| isr.len() as i32 >= partition.min_insync_replicas;
    let decisive = changes.find(|(_, isr, previous_isr)| is_enough(isr) || previous_isr.contains(&broker));
    if !last_isr.is_empty() || decisive.is_none_or(|(_, isr, _)| is_enough(isr)) {
        return Some("it is outside the ISR, and may lack committed records");
    }

    // The controller removes a broker from the ELR when it registers after an unclean shutdown.
    let exit = latest(events, &|it| {
        it.node == broker && matches!(it.kind, EventKind::Killed | EventKind::PowerLost | EventKind::StopAsked)
    })?;
    (exit.kind != EventKind::StopAsked).then_some("a crash can lose records, so it is no longer eligible")
}
