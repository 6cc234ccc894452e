//! Summarizes what has changed in a cluster since an action, from its events.

use std::mem::discriminant;

use lab_common::id::{NodeKind, TopicPartition};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind, GroupEvent, Names, PipelineEvent},
    view::ClusterView,
};

/// Collects the first event of each kind that a learner would notice.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    since: Time,
    about: Option<TopicPartition>,
    events: Vec<(Weight, Event)>,
}

/// One sentence about an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The milliseconds since the action.
    pub after_ms: u64,
    pub text: String,
    /// The part of a scene at which it happened, such as `broker:2`.
    pub part: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Action,
    Consequence,
    /// Ordinary reads and writes, which are listed only if nothing else followed.
    Traffic,
}

impl Changes {
    /// Of several events of one kind, the first about the partition `about` is preferred.
    pub fn since(since: Time, about: Option<TopicPartition>) -> Self {
        Self { since, about, events: Vec::new() }
    }

    /// Adds `events`. Those before the action, and those that were added already, are ignored.
    pub fn observe<'a>(&mut self, events: impl IntoIterator<Item = &'a Event>) {
        for event in events.into_iter().filter(|event| event.at >= self.since) {
            let Some(weight) = weight(&event.kind) else { continue };
            let is_repeat = |(_, known): &(Weight, Event)| {
                is_same_kind(&known.kind, &event.kind) && (weight != Weight::Action || known.node == event.node)
            };
            let is_about = |event: &Event| self.about.is_some() && event.kind.partition() == self.about.as_ref();
            self.events.retain(|known| !is_repeat(known) || is_about(&known.1) || !is_about(event));
            if !self.events.iter().any(is_repeat) {
                self.events.push((weight, event.clone()));
            }
        }
    }

    /// Like [`Self::list`], but without the reads and writes that would have happened anyway. They remain if the action
    /// `sends` records, or was performed on the client that reports them.
    pub fn effects(&self, view: &ClusterView, limit: usize, sends: bool) -> Vec<Change> {
        let is_target = |node| self.events.iter().any(|(weight, it)| *weight == Weight::Action && it.node == node);
        let mut own = self.clone();
        own.events.retain(|(weight, event)| *weight != Weight::Traffic || sends || is_target(event.node));
        own.list(view, limit)
    }

    /// Returns up to `limit` changes until the time of `view`, oldest first.
    pub fn list(&self, view: &ClusterView, limit: usize) -> Vec<Change> {
        let mut past: Vec<_> = self.events.iter().filter(|(_, event)| event.at <= view.at).collect();
        // Services introduce Kafka before groups and offsets, and their scene shows the consequences.
        if view.applications().any(|application| application.service().is_some()) {
            past.retain(|(weight, _)| *weight == Weight::Action);
        }
        if past.iter().any(|(weight, _)| *weight == Weight::Consequence) {
            past.retain(|(weight, _)| *weight != Weight::Traffic);
        }
        // The first events show the cause, and the last one shows where it has led.
        if past.len() > limit {
            past.drain(limit.saturating_sub(1)..past.len() - 1);
        }
        let change = |(_, event): &&(Weight, Event)| Change {
            after_ms: event.at.ms_since(self.since),
            text: text(event, view),
            part: part(event, view),
        };
        past.iter().map(change).collect()
    }
}

fn weight(kind: &EventKind) -> Option<Weight> {
    if kind.partition().is_some_and(|partition| partition.topic.starts_with("__")) {
        return None;
    }
    Some(match kind {
        // These repeat a command's syntax, or restate another event.
        EventKind::AdminAsked { .. } | EventKind::Typed { .. } | EventKind::Stopped => return None,
        EventKind::BecameLeader { .. } | EventKind::BrokerShuttingDown { .. } => return None,
        EventKind::Pipeline(PipelineEvent::Configured { .. }) => Weight::Action,
        EventKind::Pipeline(_) | EventKind::PartitionsAssigned { .. } | EventKind::TransactionEnded { .. } => {
            Weight::Consequence
        }
        EventKind::BatchAcked { .. } | EventKind::RecordsRead { .. } | EventKind::RecordProcessed { .. } => {
            Weight::Traffic
        }
        EventKind::Group(GroupEvent::Acquired { .. }) => Weight::Traffic,
        _ if kind.is_action() => Weight::Action,
        _ if kind.is_interesting() => Weight::Consequence,
        _ => return None,
    })
}

fn is_same_kind(a: &EventKind, b: &EventKind) -> bool {
    match (a, b) {
        (EventKind::Pipeline(a), EventKind::Pipeline(b)) => discriminant(a) == discriminant(b),
        (EventKind::Group(a), EventKind::Group(b)) => discriminant(a) == discriminant(b),
        (EventKind::Security(a), EventKind::Security(b)) => discriminant(&**a) == discriminant(&**b),
        _ => discriminant(a) == discriminant(b),
    }
}

/// Returns the event's sentence, without member IDs, scenario syntax and the engine's detailed reasons.
fn text(event: &Event, view: &ClusterView) -> String {
    let mut event = event.clone();
    match &mut event.kind {
        EventKind::MemberLeft { group, why, .. } => return format!("A member was removed from group {group}: {why}."),
        EventKind::RebalanceStarted { group, .. } | EventKind::Group(GroupEvent::EpochBumped { group, .. }) => {
            return format!("Group {group} began a rebalance.");
        }
        EventKind::Pipeline(PipelineEvent::Configured { key, .. }) if key == "steps" => {
            return format!("New code was deployed to {}.", view.name(event.node));
        }
        EventKind::PartitionChanged { why, .. }
        | EventKind::AppendRefused { why, .. }
        | EventKind::BatchRetried { why, .. }
        | EventKind::BatchFailed { why, .. }
        | EventKind::LogRestarted { why, .. }
        | EventKind::Truncated { why, .. } => why.clear(),
        _ => {}
    }
    format!("{}.", event.text(view).trim_end_matches('.'))
}

fn part(event: &Event, view: &ClusterView) -> String {
    match (&event.kind, view.known(event.node)) {
        (EventKind::PartitionChanged { leader: id @ 0.., .. }, _) => format!("broker:{id}"),
        (EventKind::BrokerFenced { broker, .. } | EventKind::BrokerUnfenced { broker }, _) => {
            format!("broker:{broker}")
        }
        (EventKind::MemberLeft { group, .. } | EventKind::RebalanceStarted { group, .. }, _) => {
            format!("group:{group}")
        }
        (_, Some((NodeKind::Producer, _))) => "producer".into(),
        (_, Some((NodeKind::Consumer, name))) => format!("consumer:{name}"),
        (_, Some((NodeKind::Application, name))) => format!("application:{name}"),
        (_, Some((NodeKind::Controller, _))) => format!("controller:{}", event.node),
        _ => format!("broker:{}", event.node),
    }
}

#[cfg(test)]
mod tests {
    use lab_sim::sim::{Scenario, World, read_action};

    use super::*;

    /// Performs `action`, if any, in a cluster with steady traffic. Returns the changes of the next two seconds.
    fn changes_after(action: Option<&str>) -> (Changes, ClusterView) {
        let mut world = World::new(Scenario::parse("one-broker").expect("a scenario"), 1);
        world.run_until(Time::from_ms(15_000));
        let mut changes = Changes::since(world.now(), None);
        let seen = world.events().len();
        if let Some(action) = action {
            world.act(&read_action(action).expect("an action")).expect("it is possible");
        }
        world.run_for(2000);
        changes.observe(world.events_since(seen));
        (changes, world.view())
    }

    #[test]
    fn a_reply_names_only_what_the_move_caused() {
        let has_producer = |changes: &[Change]| changes.iter().any(|change| change.part == "producer");
        let (changes, view) = changes_after(None);
        assert!(has_producer(&changes.effects(&view, 9, true)), "a move that sends records causes acknowledgements");
        assert_eq!(changes.effects(&view, 9, false), [], "any other move does not");

        let (changes, view) = changes_after(Some("kill 1101"));
        let effects = changes.effects(&view, 9, false);
        assert!(effects.iter().any(|change| change.part == "consumer:A") && !has_producer(&effects), "{effects:?}");
    }
}
