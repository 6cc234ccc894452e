//! Runs one plan under one scenario: finds the brokers that have its roles, aims its faults, and keeps the events.

use lab_common::{
    id::{NodeId, TopicPartition},
    time::Time,
};
use lab_runtime::{
    trace::{Event, EventKind},
    view::{Action, ClusterView},
};
use lab_settings::Settings;
use lab_sim::sim::{Scenario, World, read_action_in};

use crate::{
    NarrativeLine, Place, Plan,
    judge::{self, Measures},
    plan::When,
    scenario,
};

/// The seed of every run, so that equal settings give equal findings.
pub const SEED: u64 = 1;

/// The time by which the topic has its leader, before any plan's first step.
const SETTLED_MS: u64 = 5000;
/// The longest wait for the event at which a step is aimed. After it, the step happens anyway.
const MAX_AIM_MS: u64 = 10_000;
/// The time after a plan's end in which the last records are acknowledged.
const DRAIN_MS: u64 = 8000;
/// A world keeps only its latest events, so they are read at this interval.
const SLICE_MS: u64 = 1000;
/// The most records that one action can send.
const MAX_BURST: i64 = 1000;
const READ_LOG: &str = "kafka-console-consumer --topic orders --partition 0 --offset earliest --timeout-ms 1000 \
    --formatter-property print.offset=true";

pub(crate) struct Run {
    /// The scenario, with the plan's faults as accidents.
    pub scenario: String,
    /// The plan's steps, as the narrative tells them.
    pub steps: Vec<NarrativeLine>,
    pub measures: Measures,
    pub end: Time,
}

pub(crate) fn partition() -> TopicPartition {
    TopicPartition::new("orders", 0)
}

pub(crate) fn world(scenario: &str) -> Result<World, String> {
    let scenario = Scenario::parse(scenario).map_err(|why| format!("The simulator rejects these settings: {why}"))?;
    let mut world = World::new(scenario, SEED);
    // The invariants are Kafka's guarantees, and the search asks what happens outside them.
    world.set_checking(false);
    Ok(world)
}

/// Runs `world` until `end`, and passes each of its new events to `observe`.
pub(crate) fn advance(world: &mut World, end: Time, observe: &mut dyn FnMut(&Event)) -> Result<(), String> {
    while world.now() < end {
        let seen = world.events().len();
        world.run_until(end.min(world.now().plus_ms(SLICE_MS)));
        if let Some(halt) = world.halted() {
            return Err(format!("The simulation stopped: {halt}"));
        }
        world.events_since(seen).for_each(&mut *observe);
    }
    Ok(())
}

/// Runs `plan` on `start`, which is the scenario of `settings`.
pub(crate) fn run(start: &str, settings: &Settings, plan: &Plan) -> Result<Run, String> {
    let (accidents, steps) = aim(start, settings, plan)?;
    let scenario = format!("{start}{accidents}");

    let mut world = world(&scenario)?;
    let mut events = Vec::new();
    let end = Time::from_ms(plan.ends_ms + scenario::stretch_ms(settings, plan));
    let mut keep = |event: &Event| events.extend(judge::is_evidence(event).then(|| event.clone()));
    advance(&mut world, if plan.place == Place::Log { end.plus_ms(DRAIN_MS) } else { end }, &mut keep)?;

    let measures = match plan.place {
        Place::Log => judge::writes(&events, &read_log(&mut world)?, steps[0].at, end),
        Place::Consumer => judge::reads(&events, steps[steps.len() - 1].at, end),
    };
    Ok(Run { scenario, steps, measures, end })
}

/// Returns the plan's faults as scenario lines and as narrative lines. A repair can move the leader, so each scenario
/// is first run to find the node that has each role.
fn aim(scenario: &str, settings: &Settings, plan: &Plan) -> Result<(String, Vec<NarrativeLine>), String> {
    let mut scout = world(scenario)?;
    advance(&mut scout, Time::from_ms(SETTLED_MS), &mut |_| ())?;
    let view = scout.view();
    let last_aimed =
        plan.steps.iter().rposition(|(when, ..)| matches!(when, When::AfterAppends(_) | When::AfterCommit));

    let mut accidents = String::new();
    let mut lines = Vec::new();
    let mut at = scout.now();
    let mut seen = 0;
    for (index, (when, actions, sentence)) in plan.steps.iter().enumerate() {
        at = match when {
            When::At(ms) => Time::from_ms(*ms),
            When::Stretched(ms) => Time::from_ms(ms + scenario::stretch_ms(settings, plan)),
            When::Later(ms) => at.plus_ms(*ms),
            When::AfterAppends(count) => wait_for(
                &mut scout,
                seen,
                *count,
                |kind| matches!(kind, EventKind::Appended { partition: it, as_leader: true, .. } if *it == partition()),
            ),
            When::AfterCommit => {
                wait_for(&mut scout, seen, 1, |kind| matches!(kind, EventKind::OffsetCommitted { .. }))
            }
        };

        let backlog = scenario::backlog(settings);
        let sentence = sentence.replace("BACKLOG", &backlog.to_string());
        let actions = with_roles(&with_backlog(actions, backlog), &view)?;
        if Some(index) < last_aimed {
            scout.run_until(at);
            for action in &actions {
                // A consumer that its settings have stopped rejects the action, as it will in the run itself.
                let _ = scout.act(&read_action_in(action, &view)?);
            }
            // A step without actions only marks the time from which events count.
            seen = if actions.is_empty() { scout.events().len() } else { seen };
        }

        if !actions.is_empty() {
            accidents += &format!(", accident \"{}\" at={}", actions.join("; "), at.as_ms());
        }
        lines.extend(with_roles(&sentence, &view)?.pop().map(|text| NarrativeLine { at, text, is_action: true }));
    }
    Ok((accidents, lines))
}

/// Runs `scout` until `count` events since the `seen` ones match. Returns the next whole millisecond.
fn wait_for(scout: &mut World, seen: usize, count: usize, matches: fn(&EventKind) -> bool) -> Time {
    let limit = scout.now().plus_ms(MAX_AIM_MS);
    let mut found = scout.events_since(seen).filter(|event| matches(&event.kind)).count();

    let is_last = |event: &Event| {
        found += usize::from(matches(&event.kind));
        found >= count
    };
    scout.run_until_event(is_last, limit).map_or(limit, |event| Time::from_ms(event.at.as_ms() + 1))
}

/// Repeats an action that sends the backlog, until it has sent that many `records`.
fn with_backlog(action: &str, records: i64) -> String {
    if !action.contains("BACKLOG") {
        return action.into();
    }

    let bursts = (0..records).step_by(MAX_BURST as usize).map(|sent| (records - sent).min(MAX_BURST));
    Vec::from_iter(bursts.map(|count| action.replace("BACKLOG", &count.to_string()))).join("; ")
}

/// Writes each of `actions` once for every node that has its role.
fn with_roles(actions: &str, view: &ClusterView) -> Result<Vec<String>, String> {
    let headline = view.headline().into_iter().find(|it| it.partition.name == partition());
    let partition = headline.ok_or("The simulated cluster could not create a topic with these settings.")?.partition;
    let leader = NodeId(partition.leader);

    let rack_of = |id: NodeId| view.node(id).and_then(|node| node.rack.as_ref());
    let neighbours = |id: NodeId| {
        let shares_rack = |other: &NodeId| *other == id || rack_of(id).is_some() && rack_of(*other) == rack_of(id);
        Vec::from_iter(view.nodes.iter().filter(|node| node.broker.is_some()).map(|node| node.id).filter(shares_rack))
    };
    // Of racks with as many replicas, the leader's comes last.
    let racks = partition.replicas.iter().rev().map(|id| neighbours(*id));
    let fullest = racks.max_by_key(|rack| rack.iter().filter(|id| partition.replicas.contains(id)).count());

    let offsets = view.headline().into_iter().find(|it| it.partition.name.topic == "__consumer_offsets");

    let stale = partition.replicas.iter().copied().find(|id| *id != leader);
    let roles = [
        ("STALE", Vec::from_iter(stale)),
        ("FRESH", Vec::from_iter(partition.replicas.iter().copied().filter(|id| Some(*id) != stale))),
        ("COORDINATOR", Vec::from_iter(offsets.map(|it| NodeId(it.partition.leader)))),
        ("FOLLOWERS", Vec::from_iter(partition.replicas.iter().copied().filter(|id| *id != leader))),
        ("OTHERS", Vec::from_iter(view.nodes.iter().map(|node| node.id).filter(|id| *id != leader))),
        ("RACK", fullest.unwrap_or_default()),
    ];

    let mut written = Vec::new();
    for action in actions.split("; ").filter(|it| !it.is_empty()).map(|it| it.replace("LEADER", &leader.to_string())) {
        match roles.iter().find(|(role, _)| action.contains(role)) {
            Some((role, nodes)) => written.extend(nodes.iter().map(|id| action.replace(role, &id.to_string()))),
            None => written.push(action),
        }
    }
    Ok(written)
}

/// Reads the partition with the console consumer, as a user would, and returns the offset and the value of each record.
fn read_log(world: &mut World) -> Result<Vec<(i64, String)>, String> {
    let end =
        world.view().headline().iter().find(|it| it.partition.name == partition()).map_or(0, |it| it.high_watermark);
    world.act(&Action::Type { line: format!("{READ_LOG} --max-messages {}", end.max(1)) })?;

    let limit = world.now().plus_ms(MAX_AIM_MS);
    while world.typed().is_some_and(|typed| typed.runs) && world.now() < limit {
        advance(world, world.now().plus_ms(100), &mut |_| ())?;
    }

    let record = |line: &str| {
        let (offset, value) = line.strip_prefix("Offset:")?.split_once('\t')?;
        Some((offset.parse().ok()?, value.to_owned()))
    };
    Ok(world.typed().unwrap_or_default().said.lines().filter_map(record).collect())
}
