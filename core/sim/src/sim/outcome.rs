//! The metrics by which runs are compared.

use lab_common::id::TopicPartition;
use lab_history::Kind;
use lab_runtime::trace::{Event, EventKind, leaders};
use serde::{Deserialize, Serialize};

use super::World;

/// Availability and delivery metrics of one simulation run, aggregated over all non-internal partitions and all
/// clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The longest continuous time during the run for which some partition had no serving leader, in milliseconds.
    pub unserved_ms: u64,
    /// The longest time during the run in which no producer received an acknowledgement, in milliseconds. The time
    /// before the first acknowledgement is not counted.
    #[serde(default)]
    pub unacked_ms: u64,
    /// The number of acknowledged records that are missing from the log of their partition's current leader. It
    /// is only a lower bound unless `unverified` is 0.
    pub lost: u64,
    /// The number of acknowledged records that may or may not be lost, because their partition has no running leader,
    /// the acknowledgement had no offset (`acks=0`), or tracing was off.
    #[serde(default)]
    pub unverified: u64,
    /// The number of records that producers failed to deliver, summed over all producers.
    pub failed: u64,
    pub retries: u64,
    pub acked: u64,
    /// The number of records delivered to consumers, summed over all consumers. A redelivered record counts again.
    pub read: u64,
}

/// One metric of a simulation run: its display name, and the function that reads its value from an `Outcome`.
pub struct Measure {
    pub name: &'static str,
    /// Reads the value, or its lower bound if `is_unknown`.
    pub of: fn(&Outcome) -> u64,
    pub is_unknown: fn(&Outcome) -> bool,
}

impl Measure {
    const fn new(name: &'static str, of: fn(&Outcome) -> u64) -> Self {
        Self { name, of, is_unknown: |_| false }
    }

    /// Returns the metric's value in a run, or `None` if it is unknown.
    pub fn value(&self, outcome: &Outcome) -> Option<u64> {
        (!(self.is_unknown)(outcome)).then(|| (self.of)(outcome))
    }

    /// Formats the metric's value in a run: "4", "unknown" or "unknown (at least 4)".
    pub fn text(&self, outcome: &Outcome) -> String {
        match ((self.is_unknown)(outcome), (self.of)(outcome)) {
            (false, value) => value.to_string(),
            (true, 0) => "unknown".into(),
            (true, least) => format!("unknown (at least {least})"),
        }
    }
}

/// The metrics by which simulation runs are compared, in display order with the most important first.
pub const MEASURES: [Measure; 7] = [
    Measure::new("longest time without a leader, ms", |o| o.unserved_ms),
    Measure::new("longest time in which no record was acknowledged, ms", |o| o.unacked_ms),
    Measure { name: "acknowledged records lost", of: |o| o.lost, is_unknown: |o| o.unverified > 0 },
    Measure::new("records failed", |o| o.failed),
    Measure::new("retries", |o| o.retries),
    Measure::new("records acknowledged", |o| o.acked),
    Measure::new("records read", |o| o.read),
];

impl Outcome {
    /// Computes the metrics of the simulation run `world`, from its start to its current time.
    pub fn of(world: &World) -> Self {
        let (view, mut tally) = (world.view(), world.tally.clone());
        world.tally.history.partitions().for_each(|partition| tally.observe_log(partition, &world.nodes));
        let producers = || view.producers();
        let acked: u64 = producers().map(|p| p.acked).sum();
        let waiting_ms = tally.last_acknowledged.map_or(0, |last| world.now().ms_since(last));
        Self {
            unserved_ms: unserved_ms(world),
            unacked_ms: tally.longest_unacknowledged_ms.max(waiting_ms),
            lost: tally.history.count(Kind::Lost),
            unverified: tally.history.count(Kind::Unknown) + acked.saturating_sub(tally.acknowledged),
            failed: producers().map(|p| p.failed).sum(),
            retries: producers().map(|p| p.retries).sum(),
            acked,
            read: view.consumers().map(|c| c.read).sum(),
        }
    }
}

/// Returns the longest time for which a partition that still exists had no serving leader.
fn unserved_ms(world: &World) -> u64 {
    let events: Vec<&Event> = world.tally.leadership.iter().collect();
    let mut partitions: Vec<&TopicPartition> = Vec::new();
    for event in &events {
        match &event.kind {
            EventKind::BecameLeader { partition, .. } if !partitions.contains(&partition) => partitions.push(partition),
            EventKind::TopicDeleted { topic } => partitions.retain(|partition| partition.topic != *topic),
            _ => {}
        }
    }
    let longest = |partition| {
        let leaders = leaders(events.iter().copied(), partition, (-1, -1));
        let ends = leaders.iter().skip(1).map(|(at, _)| *at).chain([world.now()]);
        let gaps = leaders.iter().zip(ends).filter(|((_, leader), _)| leader.is_none());
        gaps.map(|((from, _), to)| to.ms_since(*from)).max()
    };
    partitions.into_iter().filter_map(longest).max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        goal::{Evidence, Expr, Scope},
        sim::{Scenario, Session, WhatIf, read_action},
    };

    const LOST: &Measure = &MEASURES[2];
    /// A leader is cut off from its followers, acknowledges four more records with `acks=1`, and crashes.
    const LINK: &str = "1/sandbox,acks=1/7/c60000000/20000000:cut:1:2/20000000:cut:1:3/24000000:kill:1~63c5";

    fn act(world: &mut World, lines: &[&str]) {
        lines.iter().for_each(|line| world.act(&read_action(line).unwrap()).unwrap());
    }

    fn started(scenario: &str) -> World {
        let mut world = World::new(Scenario::parse(scenario).unwrap(), 7);
        world.run_for(20_000);
        world
    }

    #[test]
    fn acks_1_loses_the_records_that_an_isolated_leader_acknowledged() {
        let session = Session::from_link(LINK).unwrap();
        let outcomes = WhatIf::new(&session, "acks=all").unwrap().run(session.seed);
        assert_eq!(outcomes.map(|outcome| LOST.value(&outcome)), [Some(4), Some(0)]);
    }

    #[test]
    fn results_do_not_change_when_their_events_are_evicted() {
        let mut world = started("sandbox,acks=1");
        let mut evidence = Evidence::begin(&world.view());
        act(&mut world, &["cut 1 2", "cut 1 3"]);
        world.run_for(4000);
        act(&mut world, &["kill 1"]);
        world.run_for(36_000);
        let (before, events) = (Outcome::of(&world), world.events().len());
        assert!(before.lost == 4 && before.unserved_ms > 5000, "{before:?}");
        act(&mut world, &["load 1001 orders 50000 10 0"]);
        world.run_observed(2000, &mut evidence);
        assert!(world.events().first() > events, "the loss is still among the events");
        let after = Outcome::of(&world);
        assert_eq!((LOST.value(&after), after.unserved_ms), (Some(4), before.unserved_ms));
        assert_eq!(after.unacked_ms, before.unacked_ms);
        evidence.observe(&world.view(), world.events_since(evidence.seen() as usize));
        let lost = Expr::parse("lost(acks=1)", &[]).unwrap().eval(&Scope::new(&evidence)).unwrap();
        assert_eq!(lost.as_int(), Some(4));
    }

    #[test]
    fn a_loss_is_unknown_while_a_partition_has_no_leader() {
        let mut world = started("one-broker");
        assert_eq!(LOST.text(&Outcome::of(&world)), "0");
        act(&mut world, &["kill 1"]);
        world.run_for(15_000);
        let outcome = Outcome::of(&world);
        assert_eq!((LOST.text(&outcome).as_str(), outcome.unverified), ("unknown", outcome.acked));
        assert_eq!(LOST.text(&Outcome { lost: 4, ..outcome }), "unknown (at least 4)");
        act(&mut world, &["start 1"]);
        world.run_for(15_000);
        assert_eq!(LOST.text(&Outcome::of(&world)), "0");
    }

    #[test]
    fn a_loss_is_unknown_without_offsets_or_events() {
        assert_eq!(LOST.value(&Outcome::of(&started("one-broker,acks=0"))), None);
        let mut untraced = started("one-broker");
        untraced.set_tracing(false);
        untraced.run_for(5000);
        assert_eq!(LOST.value(&Outcome::of(&untraced)), None);
    }

    #[test]
    fn a_paused_leader_serves_again_when_it_resumes() {
        let mut world = started("one-broker");
        for (line, ms) in [("pause 1", 2000), ("resume 1", 5000)] {
            act(&mut world, &[line]);
            world.run_for(ms);
        }
        assert_eq!(Outcome::of(&world).unserved_ms, 2000);
    }
}
