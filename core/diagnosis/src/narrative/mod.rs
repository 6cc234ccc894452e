//! One narrative for each action: what it caused, in order, and what that meant for the application.
//!
//! [`Narratives`] sorts events into narratives, by the rules of [`crate::cause`]. Each fact keeps its time, so a narrative can
//! be worded for any position of the playhead.

mod facts;
mod harm;

mod actions;
mod effects;
mod rebalance;

mod application;
mod blockage;
mod ledger;
mod lineage;
mod loss;

mod text;

use std::ops::RangeInclusive;

use lab_common::{
    id::{EventId, NodeId, TopicPartition},
    time::Time,
};
use lab_runtime::{
    trace::{Event, EventKind},
    view::{Action, ClusterView},
};

use self::{
    application::Application,
    facts::{NarrativeFacts, Origin},
    harm::HarmLog,
    ledger::LossLedger,
    rebalance::Group,
};
pub use self::{
    harm::{Harm, HarmKind},
    loss::LossCause,
};
use crate::{Subject, Tone, cause};

const MAX_NARRATIVES: usize = 256;
const MAX_EVENTS: usize = 4096;

/// An action and its effects, or effects without a known action. Its steps are in order of time.
#[derive(Clone, Debug, PartialEq)]
pub struct Narrative {
    pub steps: Vec<Step>,
    /// The part that the map should show.
    pub subject: Option<Subject>,
    /// The effects on the application, one for each kind.
    pub harms: Vec<Harm>,
    /// Whether no time-out, election, rebalance or catch-up that it caused is still pending.
    pub is_over: bool,
}

/// One line of a narrative.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub at: Time,
    /// The event whose causes explain the step.
    pub event: Option<EventId>,
    /// The part of the picture, such as `broker:1`, `group:billing` or `replica:orders-2@2`.
    pub part: String,
    pub text: String,
    pub tone: Tone,
}

/// A fold over the events of one cluster, or of one branch of a simulation.
#[derive(Default)]
pub struct Narratives {
    narratives: Vec<NarrativeFacts>,
    /// The events that the causal rules search, oldest first.
    events: Vec<Event>,
    /// The narrative of each of `events`.
    origins: Vec<Option<Origin>>,
    notes: Vec<(Time, Action)>,
    groups: Vec<Group>,
    ledger: LossLedger,
    application: Application,
    harms: HarmLog,
    /// The number of partitions of `__consumer_offsets`, or 0 if its creation was not observed.
    offsets_partitions: i32,
    /// The latest frame that caused an event on another node, with that node and the time.
    received: Option<(EventId, NodeId, Time)>,
}

impl Narratives {
    /// Takes every event once, in order, including background events.
    pub fn observe(&mut self, event: &Event) {
        self.application.transactions.observe_request(event);

        let partition = match &event.kind {
            EventKind::Sent(_) => return,
            EventKind::RecordsLost { partition, .. } => Some(partition),
            kind => kind.partition(),
        };
        if let Some(frame) = event.cause.filter(|cause| cause.node() != event.node) {
            self.received = Some((frame, event.node, event.at));
        }
        self.observe_coordinator(event);
        if partition.is_some_and(|it| it.topic.starts_with("__")) || self.is_of_stale_coordinator(event) {
            return;
        }

        self.ledger.observe(event);
        self.observe_stale_leader(event);
        if !cause::is_relevant(&event.kind) && !self.is_first_rejection(event) {
            self.observe_group(event, None);
            return self.observe_application(event);
        }

        let event = &self.linked(event);
        let origin = if event.kind.is_action() { Some(self.observe_action(event)) } else { self.observe_effect(event) };
        self.observe_group(event, origin);
        self.observe_application(event);
        self.remember(event, origin);
    }

    /// Returns the narratives that began at or after `since`, as far as they have come at `view.at`, with the one that has
    /// the latest step last. Those that ended over a minute ago are left out. Of several partitions that changed alike,
    /// `focus` is named.
    pub fn at(&self, view: &ClusterView, since: Time, focus: &TopicPartition) -> Vec<Narrative> {
        let latest = |narrative: &Narrative| narrative.steps.last().map(|step| step.at);
        let blockages = blockage::all(view);
        let causes: Vec<_> =
            blockages.iter().filter_map(|it| Some((it.cause(&self.narratives, view)?.1, it))).collect();

        let mut narratives: Vec<Narrative> = Vec::new();
        for (index, facts) in self.narratives.iter().enumerate().filter(|(_, it)| (since..=view.at).contains(&it.began))
        {
            let own = causes.iter().filter(|(number, _)| *number == facts.number).map(|(_, it)| *it).collect();
            if let Some(narrative) = text::tell(self, index, own, view, focus) {
                narratives.insert(narratives.partition_point(|it| latest(it) <= latest(&narrative)), narrative);
            }
        }
        narratives
    }

    /// Returns the number of acknowledged records that are known to have been lost in `period`, of one producer or of
    /// all. Returns `None` if no loss is known, but the events cannot rule one out.
    pub fn lost(&self, period: RangeInclusive<Time>, producer: Option<NodeId>) -> Option<u64> {
        self.ledger.lost(period, producer)
    }

    /// Returns the totals from `since` up to `view.at`, one for each kind. Blocked writes count only while they last.
    pub fn harms(&self, view: &ClusterView, since: Time) -> Vec<Harm> {
        let period = since..=view.at;
        let lost = self.ledger.total(&mut self.ledger.losses.iter().filter(|it| period.contains(&it.at)));
        let blocked = blockage::harm(&Vec::from_iter(&blockage::all(view)), &self.narratives, view);
        lost.into_iter().chain(self.harms.totals(None, period)).chain(blocked).collect()
    }

    /// Returns the latest leader epoch that had lost records by `now`, with the previous leader and its own.
    pub(crate) fn losing_epoch(&self, now: Time) -> Option<(i32, [NodeId; 2])> {
        let loss = self.ledger.losses.iter().rfind(|it| it.at <= now && it.records > 0)?;
        let mut epochs = self.ledger.epochs(&loss.partition, now);
        let elected = epochs.rfind(|it| it.number == loss.epoch)?.leader;
        Some((loss.epoch, [epochs.next_back()?.leader, elected]))
    }

    /// Links a join directly to its request, because the write to `__consumer_offsets` between them is not kept.
    fn linked(&self, event: &Event) -> Event {
        let is_join = matches!(event.kind, EventKind::MemberJoined { .. } | EventKind::StaticMemberReturned { .. });
        let request = self.received.filter(|(_, node, at)| is_join && *node == event.node && *at == event.at);
        Event { cause: request.map(|(frame, ..)| frame).or(event.cause), ..event.clone() }
    }

    fn begin(&mut self, began: Time) -> &mut NarrativeFacts {
        let number = self.narratives.last().map_or(0, |it| it.number + 1);
        push_bounded(
            &mut self.narratives,
            NarrativeFacts { number, began, ..NarrativeFacts::default() },
            MAX_NARRATIVES,
        );
        self.narratives.last_mut().expect("it was just added")
    }

    fn narrative(&mut self, origin: Origin) -> Option<&mut NarrativeFacts> {
        self.narratives.iter_mut().rfind(|it| it.number == origin.narrative)
    }

    fn origin_of(&self, event: &Event) -> Option<Origin> {
        let origin = self.origins[self.events.iter().rposition(|it| std::ptr::eq(it, event))?]?;
        self.narratives.first().is_some_and(|oldest| oldest.number <= origin.narrative).then_some(origin)
    }

    fn remember(&mut self, event: &Event, origin: Option<Origin>) {
        if self.events.len() == MAX_EVENTS {
            // A fault, the active controller and a member's identity can explain much later events.
            let is_lasting = |kind: &EventKind| {
                kind.is_action()
                    || matches!(
                        kind,
                        EventKind::QuorumLeaderElected { .. }
                            | EventKind::VoteGranted { .. }
                            | EventKind::MemberJoined { .. }
                    )
            };
            let index = self.events[..MAX_EVENTS / 4].iter().position(|it| !is_lasting(&it.kind)).unwrap_or(0);
            self.events.remove(index);
            self.origins.remove(index);
        }
        self.events.push(event.clone());
        self.origins.push(origin);
    }
}

/// Appends `item`, and evicts the oldest item if there are `max` already.
fn push_bounded<T>(items: &mut Vec<T>, item: T, max: usize) {
    if items.len() >= max {
        items.remove(0);
    }
    items.push(item);
}
