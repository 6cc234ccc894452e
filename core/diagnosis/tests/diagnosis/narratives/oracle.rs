//! Checks the words of narratives against the trace, the views, the simulator's history checker and counterfactual runs.
//! It shares no causal rule with the code under test.

use std::{collections::BTreeMap, ops::RangeInclusive};

use lab_common::time::Time;
use lab_diagnosis::narrative::{HarmKind, Narrative, Step};
use lab_runtime::{
    trace::{Event, EventKind, QuorumRole},
    view::{ClusterView, GroupState},
};
use lab_sim::sim::{Outcome, World};

use super::{
    history,
    run::{Run, text},
};

/// Removing an action shifts later timers, so the same effect may happen this much earlier or later.
const JITTER_MS: u64 = 1000;

/// A snapshot of the narratives and the simulator, taken just before each action.
pub(super) struct Moment {
    pub view: ClusterView,
    pub outcome: Outcome,
    pub narratives: Vec<Narrative>,
}

pub(super) struct Oracle<'a> {
    run: &'a Run,
    start: &'a World,
    moments: &'a [Moment],
    /// The effects of each counterfactual run, by the times of the actions that it kept.
    forks: BTreeMap<Vec<Time>, Vec<(Time, String)>>,
}

impl<'a> Oracle<'a> {
    pub(super) fn new(run: &'a Run, start: &'a World, moments: &'a [Moment]) -> Self {
        Self { run, start, moments, forks: BTreeMap::new() }
    }

    pub(super) fn check(&mut self) -> Result<(), String> {
        for moment in self.moments {
            let context = |why| format!("at {} ms, {why}\n{}", moment.view.at.as_ms(), text(&moment.narratives));
            self.check_moment(moment).map_err(context)?;
            for narrative in &moment.narratives {
                for step in &narrative.steps {
                    self.check_step(moment, narrative, step).map_err(|why| context(format!("{why}: {}", step.text)))?;
                }
            }
        }
        Ok(())
    }

    fn check_moment(&self, Moment { view, outcome, narratives }: &Moment) -> Result<(), String> {
        let actions = self.run.world.actions();
        if actions.iter().all(|(at, _)| *at != view.at) {
            require(self.run.narratives(view) == *narratives, "a rewind tells other narratives")?;
        }
        for (at, _) in actions.iter().filter(|(at, _)| (1..60_000).contains(&view.at.ms_since(*at))) {
            let own = narratives.iter().filter(|it| it.steps[0].at == *at && it.steps[0].text.starts_with("You "));
            require(own.count() == 1, "an action has no narrative of its own")?;
        }
        require(narratives.is_sorted_by_key(|it| it.steps.last().unwrap().at), "the narratives are out of order")?;

        for narrative in narratives {
            let index = |step: &Step| self.run.trace.iter().position(|it| Some(it.id) == step.event);
            // A coordinator's move is told before the other changes of the controller's batch.
            let in_order = narrative.steps.iter().filter(|it| !it.text.starts_with("The coordinator of"));
            let quiet_ms = view.at.ms_since(narrative.steps.last().unwrap().at);
            require(narrative.is_over || quiet_ms < 90_000, "a narrative is never over")?;
            let is_ordered = narrative.steps.is_sorted_by_key(|it| it.at) && in_order.filter_map(index).is_sorted();
            require(is_ordered && narrative.steps.len() <= 12, "the steps are out of order, or too many")?;
        }

        // These scenarios have neither short retention nor transactions.
        let duplicated = history::duplicated(self.run, view);
        for (kind, expected) in [(HarmKind::ReadTwice, duplicated), (HarmKind::Skipped, 0), (HarmKind::Aborted, 0)] {
            let reported = history::reported(self.run, view, kind);
            require(reported == expected, &format!("{kind:?}: {reported} records instead of {expected}"))?;
        }

        let lost = self.run.narratives.lost(Time::ZERO..=view.at, None).ok_or("the loss is unknown")?;
        let each: Option<u64> =
            view.producers().map(|it| self.run.narratives.lost(Time::ZERO..=view.at, Some(it.id))).sum();
        require(history::reported(self.run, view, HarmKind::Lost) == lost, "the harms have another loss")?;
        require(each == Some(lost), "the producers' losses do not add up")?;
        require(lost == outcome.lost || outcome.unverified > 0, &format!("{lost} lost, but {outcome:?}"))
    }

    fn check_step(&mut self, moment: &Moment, narrative: &Narrative, step: &Step) -> Result<(), String> {
        let began = narrative.steps[0].at;
        require(step.text.len() <= 95 && step.at <= moment.view.at, "too long or too early")?;
        self.check_loss(moment, narrative, step)?;

        let Some(id) = step.event else { return Ok(()) };
        let event = self.run.trace.iter().find(|it| it.id == id).ok_or("no such event")?;
        require(event.at == step.at, "wrong time")?;
        require(self.agrees(event, began, &step.text), "not what the trace says")?;
        self.check_moves(began, step)?;

        let has_action = narrative.steps[0].text.starts_with("You ");
        if let Some(ms) = delay_ms(&step.text) {
            require(has_action && ms.abs_diff(event.at.ms_since(began)) <= 100, "wrong delay")?;
        }
        match effect(event) {
            Some(effect) if has_action => require(self.is_cause(began, &effect, event.at), "wrong cause"),
            Some(_) => Err("no cause".into()),
            None => Ok(()),
        }
    }

    fn check_loss(&self, moment: &Moment, narrative: &Narrative, step: &Step) -> Result<(), String> {
        let before = &self.before(narrative.steps[0].at).outcome;
        if step.text.contains("No acknowledged record was lost") {
            return require(moment.outcome.lost <= before.lost || before.unverified > 0, "records were lost");
        }
        let Some(reported) = number_before(&step.text, " acknowledged record") else { return Ok(()) };

        // A truncation reveals records that were lost earlier, and a second unclean election may restore some.
        let most = self.moments.iter().filter(|it| it.view.at <= moment.view.at).map(|it| it.outcome.lost).max();
        require(Some(reported) <= most || moment.outcome.unverified > 0, "fewer were lost")?;

        let losses =
            text(&moment.narratives).lines().filter_map(|it| number_before(it, " acknowledged record")).sum::<u64>();
        let is_recent = moment.view.at.ms_since(narrative.steps[0].at) < 60_000 && before.unverified == 0;
        require(!is_recent || losses + before.lost >= moment.outcome.lost, "more were lost")
    }

    /// Whether the names and numbers in `text` are those of `event`, and of like events since the narrative `began`.
    fn agrees(&self, event: &Event, began: Time, text: &str) -> bool {
        let trace = || self.run.trace.iter().filter(|it| (began..=event.at).contains(&it.at)).map(|it| &it.kind);
        match &event.kind {
            EventKind::PartitionChanged { partition, leader, .. } if partition.topic == "__consumer_offsets" => {
                let mut groups = self.moments[0].view.groups().into_iter();
                text.contains(&format!("moved to broker {leader}."))
                    && groups.any(|it| it.stored_in.as_ref() == Some(partition))
            }
            EventKind::PartitionChanged { partition, leader, previous_leader, .. } if leader != previous_leader => {
                let subject = if *leader < 0 { "No leader".into() } else { format!("Broker {leader} ") };
                text.starts_with(&subject) && text.contains(&partition.to_string())
            }
            EventKind::PartitionChanged { isr, previous_isr, .. } => {
                let mut changed =
                    isr.iter().chain(previous_isr).filter(|id| isr.contains(id) != previous_isr.contains(id));
                text.contains(if isr.len() > previous_isr.len() { "joined" } else { "left" })
                    && (text.contains("brokers") || changed.all(|id| text.contains(&format!("roker {id} "))))
            }
            EventKind::Truncated { from, to, .. } => {
                let removed = |kind: &EventKind| {
                    if let EventKind::Truncated { from, to, .. } = kind { from.abs_diff(*to) } else { 0 }
                };
                number_before(text, " record")
                    .is_some_and(|reported| (from.abs_diff(*to)..=trace().map(removed).sum()).contains(&reported))
            }
            EventKind::BatchAcked { leader, .. } => {
                text.starts_with(&format!("Stale leader {leader} ")) && !text.contains("No acknowledged")
            }
            EventKind::QuorumLeaderElected { epoch, .. } => text.contains(&format!("{} won epoch {epoch}", event.node)),
            EventKind::RaftRole { .. } => number_before(text, " had no leader").is_none_or(|skipped| {
                let with = |wanted| {
                    let has_role = |it: &&Event| match it.kind {
                        EventKind::RaftRole { role, epoch, .. } => role == wanted && epoch as u64 == skipped,
                        _ => false,
                    };
                    self.run.trace.iter().filter(has_role).count()
                };
                with(QuorumRole::Leader) == 0 && (!text.contains("split vote") || with(QuorumRole::Candidate) > 1)
            }),
            _ => true,
        }
    }

    /// Compares each named move with the coordinator's view before and after, unless another rebalance came between.
    fn check_moves(&self, began: Time, step: &Step) -> Result<(), String> {
        let owner = |moment: &Moment, partition: &str| {
            let group = moment.view.groups().into_iter().find(|it| it.state == GroupState::Stable)?;
            let owner =
                group.members.into_iter().find(|it| it.partitions.iter().any(|it| it.name.to_string() == partition));
            Some(owner?.client_id)
        };
        let changes = |from: Time, to: Time| {
            let changes =
                |it: &&Event| matches!(it.kind, EventKind::MemberJoined { .. } | EventKind::MemberLeft { .. });
            self.run.trace.iter().filter(changes).filter(|it| (from..=to).contains(&it.at)).count()
        };
        let after = self.moments.iter().find(|it| it.view.at >= step.at).unwrap();
        if !step.text.contains(" moved ") || changes(began, after.view.at) != 1 {
            return Ok(());
        }

        let words: Vec<&str> = step.text.split(' ').map(|it| it.trim_end_matches([',', '.'])).collect();
        for (index, partition) in words.iter().enumerate().filter(|(_, it)| it.starts_with("orders-")) {
            for (preposition, moment) in [("from", self.before(began)), ("to", after)] {
                let reported = words[index..].iter().skip_while(|it| **it != preposition).nth(1);
                require(owner(moment, partition).is_none_or(|it| reported == Some(&it.as_str())), "wrong owner")?;
            }
        }
        Ok(())
    }

    /// Whether the action at `acted` makes the difference to `effect`: in the whole run or, where another action would
    /// have had the same effect, in a run without one of the others or without all later ones. There the effect may
    /// come sooner, as when a paused member's session is no longer restarted by its coordinator's move.
    fn is_cause(&mut self, acted: Time, effect: &str, at: Time) -> bool {
        let mut all: Vec<Time> = self.run.world.actions().iter().map(|(at, _)| *at).collect();
        all.dedup();
        let without = |times: &[Time], time: Time| times.iter().copied().filter(|it| *it != time).collect::<Vec<_>>();
        if !self.happens(without(&all, acted), effect, at..=at) {
            return true;
        }

        let earlier = all.iter().copied().filter(|it| *it <= acted).collect();
        let mut contexts = [earlier].into_iter().chain(all.iter().map(|other| without(&all, *other)));
        contexts.any(|kept| {
            let differs = |this: &mut Self, span: RangeInclusive<Time>| {
                !this.happens(without(&kept, acted), effect, span.clone()) && this.happens(kept.clone(), effect, span)
            };
            differs(self, at..=at) || differs(self, acted..=at)
        })
    }

    fn happens(&mut self, kept: Vec<Time>, wanted: &str, span: RangeInclusive<Time>) -> bool {
        let effects = self.forks.entry(kept).or_insert_with_key(|kept| {
            let mut world = self.start.clone();
            let mut effects = Vec::new();
            for moment in self.moments {
                let taken = world.events().len();
                let now = world.now();
                for (_, action) in self
                    .run
                    .world
                    .actions()
                    .iter()
                    .filter(|(at, _)| *at == now && now < moment.view.at && kept.contains(at))
                {
                    // An action may depend on one that was left out.
                    _ = world.act(action);
                }
                world.run_until(moment.view.at);
                effects.extend(world.events_since(taken).filter_map(|it| Some((it.at, effect(it)?))));
            }
            effects
        });
        let span_ms = span.start().as_ms().saturating_sub(JITTER_MS)..=span.end().as_ms() + JITTER_MS;
        effects.iter().any(|(time, effect)| effect == wanted && span_ms.contains(&time.as_ms()))
    }

    fn before(&self, time: Time) -> &'a Moment {
        self.moments.iter().rfind(|it| it.view.at <= time).unwrap()
    }
}

/// Names an effect in a way that holds across runs.
fn effect(event: &Event) -> Option<String> {
    Some(match &event.kind {
        EventKind::BrokerFenced { broker, .. } => format!("fenced {broker}"),
        EventKind::BrokerUnfenced { broker } => format!("unfenced {broker}"),
        EventKind::PartitionChanged { partition, leader, previous_leader, .. } if leader != previous_leader => {
            format!("{partition} lost leader {previous_leader}")
        }
        EventKind::PartitionChanged { partition, isr, previous_isr, .. } => {
            let changed = isr.iter().chain(previous_isr).find(|id| isr.contains(id) != previous_isr.contains(id))?;
            format!("{partition} has {changed}: {}", isr.contains(changed))
        }
        EventKind::AssignmentChanged { partition, .. } => format!("{partition} reassigned"),
        EventKind::Truncated { partition, .. } => format!("{partition} truncated by {}", event.node),
        EventKind::QuorumLeaderElected { .. } => "quorum election".into(),
        EventKind::MemberJoined { client, .. } => format!("{client} joined"),
        EventKind::MemberLeft { .. } => "a member left".into(),
        _ => return None,
    })
}

fn delay_ms(text: &str) -> Option<u64> {
    let (number, unit) = text.split_once("fter ")?.1.split_once(' ')?;
    Some((number.parse::<f64>().ok()? * if unit.starts_with("ms") { 1.0 } else { 1000.0 }).round() as u64)
}

fn number_before(text: &str, words: &str) -> Option<u64> {
    text.split_once(words)?.0.rsplit(' ').next()?.parse().ok()
}

fn require(holds: bool, otherwise: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise.into()) }
}
