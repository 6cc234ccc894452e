//! Runs a session, divides it into steps, and collects what the engine reports about each.

use lab_common::{id::TopicPartition, order::Order, text::count};
use lab_diagnosis::{
    cluster, narrative,
    narrative::{Narrative, Narratives},
    status,
    status::{Diagnosis, Health},
};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::{Action, ClusterView},
};
use lab_sim::{
    goal::Evidence,
    sim::{Scenario, Session, World, write_action},
};

use super::picture::Picture;

/// The time for which a directed step runs on after its `done`.
pub(super) const PAUSE_MS: u64 = 100;
/// Actions that are closer together belong to one step.
const GAP_MS: u64 = 2000;
/// Beyond this number, the steps with the shortest gaps between them are joined.
const MAX_STEPS: usize = 20;
/// How long a step runs after its last action, unless the next step begins: at least, and at most while effects are
/// pending. The latter is longer than a consumer's default session timeout.
const MIN_AFTER_MS: u64 = 3000;
const MAX_AFTER_MS: u64 = 60_000;
/// How long a session without actions is shown.
const WATCH_MS: u64 = 10_000;
/// The interval at which events are read, before the simulator evicts them.
const SLICE_MS: u64 = 250;
/// The most events of a lesson. A learner's browser simulates them all, and keeps a part for each step.
const MAX_EVENTS: usize = 3_000_000;
/// The number of recent events that a diagnosis can consult.
const DIAGNOSED_EVENTS: usize = 20_000;

pub(super) struct Replay {
    pub steps: Vec<Step>,
    /// The harm that the whole run did to the application, one sentence for each kind.
    pub harms: Vec<String>,
    pub skipped: Vec<String>,
}

pub(super) struct Step {
    pub begins: Time,
    pub ends: Time,
    pub actions: Vec<Performed>,
    pub health_before: Health,
    pub health_after: Health,
    /// The lines of the engine's narratives that belong to this step, in order of time.
    pub history: Vec<narrative::Step>,
    /// The numbers of records that were acknowledged to producers, and delivered to consumers.
    pub acknowledged: i64,
    pub delivered: usize,
    pub picture: Picture,
    /// The cluster at the step's ending.
    pub view: ClusterView,
}

pub(super) struct Performed {
    pub at: Time,
    pub action: Action,
    pub line: String,
}

/// A simulation whose events are folded into narratives.
struct Run {
    world: World,
    narratives: Narratives,
    /// The recent events, except frames and those in the background.
    events: Vec<Event>,
    /// The number of events that have been read.
    taken: usize,
    /// The observations of the current step, if one has begun, and the view that they are made with.
    observed: Option<(Evidence, ClusterView)>,
    /// The time at which the lesson begins.
    since: Time,
    told: Vec<narrative::Step>,
    skipped: Vec<String>,
}

pub(super) fn run(session: &Session) -> Result<Replay, String> {
    let scenario = Scenario::parse(&session.scenario)?;
    let spans = spans(session, &scenario);
    let mut world = World::new(scenario, session.seed);
    world.set_checking(false);
    let mut run = Run {
        world,
        narratives: Narratives::default(),
        events: Vec::new(),
        taken: 0,
        observed: None,
        since: spans[0].0,
        told: Vec::new(),
        skipped: Vec::new(),
    };

    let mut steps = Vec::new();
    for (index, &(first, last)) in spans.iter().enumerate() {
        let next = spans.get(index + 1).map_or(Time::MAX, |(next, _)| *next);
        let actions = Vec::from_iter(session.actions.iter().filter(|(at, _)| (first..=last).contains(at)));
        // The last step includes the moment that was shared, if that came soon after.
        let shared = session.cursor.min(last.plus_ms(MAX_AFTER_MS));
        let last = if next == Time::MAX { last.max(Time(shared.0.saturating_sub(MIN_AFTER_MS * 1000))) } else { last };
        steps.push(run.step(first, last, next, &actions)?);
    }

    let view = run.world.view();
    let harms = run.narratives.harms(&view, run.since).iter().map(|harm| harm.text(&view)).collect();
    Ok(Replay { steps, harms, skipped: run.skipped })
}

/// Returns the times of the first and last action of each step. There is at least one step.
fn spans(session: &Session, scenario: &Scenario) -> Vec<(Time, Time)> {
    let cursor = if session.cursor == Time::ZERO { scenario.opens_at } else { session.cursor };
    let mut times = Vec::from_iter(session.actions.iter().map(|(at, _)| *at));
    let end = times.last().map_or(cursor.plus_ms(WATCH_MS), |last| cursor.max(*last));

    // A fault of the scenario gets a step too, which must begin before it.
    for fault in scenario.accidents.iter().filter(|fault| fault.at > scenario.opens_at && fault.at <= end) {
        times.extend([Time::from_ms(fault.at.as_ms().saturating_sub(GAP_MS / 2)), fault.at]);
    }
    times.order_by(Ord::cmp);
    let Some(&first) = times.first() else {
        let first = Time::from_ms(cursor.as_ms());
        return vec![(first, first.plus_ms(WATCH_MS - MIN_AFTER_MS))];
    };

    let gap_ms = |index: &usize| times[*index].ms_since(times[*index - 1]);
    let mut starts = Vec::from_iter((1..times.len()).filter(|index| gap_ms(index) >= GAP_MS));
    starts.order_by_key(|index| u64::MAX - gap_ms(index));
    starts.truncate(MAX_STEPS - 1);

    let mut spans = Vec::new();
    let mut span = (first, first);
    for (index, &at) in times.iter().enumerate() {
        if starts.contains(&index) {
            spans.push(span);
            span.0 = at;
        }
        span.1 = at;
    }
    spans.push(span);
    spans
}

impl Run {
    /// Runs the step whose `actions` lie from `first` to `last`, until their effects are over or `next` is reached.
    fn step(&mut self, first: Time, last: Time, next: Time, actions: &[&(Time, Action)]) -> Result<Step, String> {
        self.run_until(first)?;
        let before = self.world.view();
        let focus = focus(&before, actions);
        let health_before = self.diagnose(&before, &focus).health;
        self.observed = Some((Evidence::begin(&before), before));

        let mut accepted = Vec::new();
        for (at, action) in actions {
            self.run_until(*at)?;
            match self.world.act(action) {
                Ok(()) => {
                    self.narratives.note(*at, action);
                    accepted.push((*at, action));
                }
                Err(why) => {
                    let line = write_action(action, &self.world.view());
                    self.skipped.push(format!("`{line:.80}` at {} ms: {why:.200}", at.as_ms()));
                }
            }
        }

        self.run_until(next.min(last.plus_ms(MIN_AFTER_MS)))?;
        let limit = next.min(last.plus_ms(MAX_AFTER_MS));
        while self.world.now() < limit && self.is_pending(&focus) {
            self.run_until(limit.min(self.world.now().plus_ms(1000)))?;
        }

        let view = self.world.view();
        let Diagnosis { health, narratives, .. } = self.diagnose(&view, &focus);
        let history = self.untold(&narratives, first);
        let (evidence, _) = self.observed.take().expect("the step has begun");
        let facts = |name: &'static str| evidence.facts().iter().filter(move |fact| fact.name == name);

        let perform =
            |(at, action): (Time, &Action)| Performed { at, action: action.clone(), line: write_action(action, &view) };
        let actions = Vec::from_iter(accepted.into_iter().map(perform));
        let latest = narratives.iter().rfind(|it| it.steps.iter().any(|step| history.contains(step)));
        let subject = latest.and_then(|narrative| narrative.subject.as_ref());
        let mut picture = Picture::of(&view, &actions, &history, evidence.facts(), subject, &focus);
        picture.add_callouts(&self.world, &history, evidence.facts());

        Ok(Step {
            begins: first,
            ends: self.world.now(),
            actions,
            health_before,
            health_after: health,
            history,
            acknowledged: facts("ProduceAck").filter_map(|fact| fact.field("records").as_int()).sum(),
            delivered: facts("Delivered").count(),
            picture,
            view,
        })
    }

    fn run_until(&mut self, to: Time) -> Result<(), String> {
        loop {
            self.world.run_until(to.min(self.world.now().plus_ms(SLICE_MS)));
            if let Some(halt) = self.world.halted() {
                return Err(halt.to_string());
            }
            if self.world.events().len() > MAX_EVENTS {
                let seconds = count(self.world.now().as_ms() / 1000, "simulated second");
                return Err(format!("it is too long for a lesson: it passes {MAX_EVENTS} events after {seconds}"));
            }

            self.read_events();
            if self.world.now() >= to {
                return Ok(());
            }
        }
    }

    fn read_events(&mut self) {
        for event in self.world.events_since(self.taken) {
            self.narratives.observe(event);
            if !event.kind.is_background() && !matches!(event.kind, EventKind::Sent(_)) {
                self.events.push(event.clone());
            }
        }
        if self.events.len() > 2 * DIAGNOSED_EVENTS {
            self.events.drain(..DIAGNOSED_EVENTS);
        }

        if let Some((evidence, view)) = &mut self.observed {
            evidence.observe(view, self.world.events_since(self.taken));
        }
        self.taken = self.world.events().len();
    }

    fn diagnose(&self, view: &ClusterView, focus: &TopicPartition) -> Diagnosis {
        let evidence =
            status::Evidence { events: &self.events, lag: &[], narratives: &self.narratives, since: self.since };
        Diagnosis::of(view, evidence, focus)
    }

    /// Whether an action of this or an earlier step has an effect still to come, such as a time-out.
    fn is_pending(&self, focus: &TopicPartition) -> bool {
        let Diagnosis { health, narratives, .. } = self.diagnose(&self.world.view(), focus);
        health.countdown.is_some() || narratives.iter().any(|narrative| !narrative.is_over)
    }

    /// Returns the lines of `narratives` from `since` on that no earlier step has.
    fn untold(&mut self, narratives: &[Narrative], since: Time) -> Vec<narrative::Step> {
        let mut history = Vec::new();
        for line in narratives.iter().flat_map(|narrative| &narrative.steps) {
            if line.at >= since && !self.told.contains(line) {
                history.insert(history.partition_point(|it: &narrative::Step| it.at <= line.at), line.clone());
                self.told.push(line.clone());
            }
        }
        history
    }
}

/// Returns the partition to name where several change alike: the first of a topic that an action names, or of any.
fn focus(view: &ClusterView, actions: &[&(Time, Action)]) -> TopicPartition {
    let partitions = Vec::from_iter(cluster::headlines(view).into_iter().map(|it| it.partition.name));
    let named = actions.iter().find_map(|(_, action)| match action {
        Action::Produce { topic, .. } | Action::Load { topic, .. } => partitions.iter().find(|it| it.topic == *topic),
        _ => None,
    });
    named.or(partitions.first()).cloned().unwrap_or_else(|| TopicPartition::new("", 0))
}
