//! A simulation, with the evidence that the page collects from it.

use lab_common::id::TopicPartition;
use lab_diagnosis::{
    moves::{Moment, Move},
    narrative::Narratives,
    status::{Diagnosis, Evidence, Health},
};
use lab_runtime::{
    metrics::{LagHistory, LagStatus},
    trace::Event,
    view::{Action, ClusterView},
};
use lab_sim::sim::{Scenario, World, read_action};

pub(super) struct Run {
    pub world: World,
    /// The events so far, except those in the background.
    pub events: Vec<Event>,
    pub view: ClusterView,
    pub focus: TopicPartition,
    narratives: Narratives,
    lag_history: LagHistory,
    lag: Vec<(String, LagStatus)>,
    taken: usize,
}

impl Run {
    /// Runs `scenario` up to the time at which the page opens it.
    pub(super) fn new(scenario: &str, seed: u64) -> Self {
        let mut world = World::new(Scenario::parse(scenario).unwrap(), seed);
        world.set_tracing(true);

        let mut run = Self {
            view: world.view(),
            world,
            focus: TopicPartition::new("orders", 0),
            narratives: Narratives::default(),
            lag_history: LagHistory::default(),
            lag: Vec::new(),
            events: Vec::new(),
            taken: 0,
        };
        run.wait(run.world.scenario().opens_at.as_ms());
        run
    }

    pub(super) fn after(scenario: &str, lines: &[&str]) -> Self {
        let mut run = Self::new(scenario, 1);
        run.script(lines);
        run
    }

    /// Runs waits such as `5s`, and commands. A second passes after each command.
    pub(super) fn script(&mut self, lines: &[&str]) {
        for line in lines {
            let seconds = line.strip_suffix('s').and_then(|it| it.parse().ok());
            if seconds.is_none() {
                self.act(&self.parse(line));
            }
            self.wait(seconds.unwrap_or(1) * 1000);
        }
    }

    pub(super) fn act(&mut self, action: &Action) {
        self.world.act(action).unwrap_or_else(|why| panic!("{action:?}: {why}"));
        self.narratives.note(self.world.now(), action);
    }

    /// Makes a move as the page does. Returns the time for which it waited, or `None` if its moment did not come.
    pub(super) fn make(&mut self, chosen: &Move) -> Option<u64> {
        for action in &chosen.actions {
            self.act(action);
        }

        let mut waited_ms = 0;
        if let Some(deferred) = &chosen.deferred {
            waited_ms = self.wait_for(deferred.moment)?;
            for action in &deferred.actions {
                self.act(action);
            }
        }
        self.wait(chosen.wait_ms);
        Some(waited_ms)
    }

    fn wait_for(&mut self, moment: Moment) -> Option<u64> {
        let mut seen = None;
        for waited_ms in (0..Moment::TIMEOUT_MS).step_by(Moment::CHECK_MS as usize) {
            if seen != Some(self.events.len()) && moment.has_come(&self.world.view()) {
                return Some(waited_ms);
            }
            seen = Some(self.events.len());
            self.advance(Moment::CHECK_MS);
        }
        None
    }

    /// Views are costly, so one is taken each second only within the window over which a group's lag is judged.
    pub(super) fn wait(&mut self, ms: u64) {
        let has_group = self.view.consumers().any(|it| it.group_id.is_some());
        let mut left_ms = ms;
        while left_ms > 1000 {
            self.advance(1000);
            left_ms -= 1000;
            if has_group && left_ms <= (LagStatus::WINDOW_SECONDS + 1) * 1000 {
                self.sample();
            }
        }

        self.advance(left_ms);
        self.sample();
    }

    pub(super) fn evidence(&self) -> Evidence<'_> {
        Evidence {
            events: &self.events,
            lag: &self.lag,
            narratives: &self.narratives,
            since: self.world.scenario().opens_at,
        }
    }

    pub(super) fn diagnosis(&self) -> Diagnosis {
        Diagnosis::of(&self.view, self.evidence(), &self.focus)
    }

    /// Returns the status as a lesson shows it.
    pub(super) fn health(&self) -> Health {
        self.health_with(&self.lag)
    }

    pub(super) fn health_with(&self, lag: &[(String, LagStatus)]) -> Health {
        Diagnosis::without_harms(&self.view, Evidence { lag, ..self.evidence() }, &self.focus).health
    }

    /// Returns the Sandbox's status line.
    pub(super) fn line(&self) -> String {
        let health = self.diagnosis().health;
        format!("{}: {}", health.symptom, health.cause)
    }

    /// Runs without taking a view.
    pub(super) fn advance(&mut self, ms: u64) {
        self.world.run_for(ms);
        for event in self.world.events_since(self.taken) {
            self.narratives.observe(event);
            if !event.kind.is_background() {
                self.events.push(event.clone());
            }
        }
        self.taken = self.world.events().len();
    }

    fn sample(&mut self) {
        self.view = self.world.view();
        self.lag_history.observe(&self.view);
        let status = |id: String| self.lag_history.status(&id, self.view.at).map(|status| (id, status));
        self.lag = self.view.groups().into_iter().filter_map(|group| status(group.id)).collect();
    }

    pub(super) fn parse(&self, line: &str) -> Action {
        let words: Vec<&str> = line.split(' ').collect();
        if let ["produce", topic, key, value] = words[..] {
            let key = Some(key.into());
            return Action::Produce { producer: None, topic: topic.into(), partition: None, key, value: value.into() };
        }

        let view = &self.view;
        let clients = view.clients.iter().map(|it| (it.who().name, it.who().id));
        let names = clients.chain(view.externals.iter().map(|it| (it.kind.name(), it.id)));
        let id = |word: &str| names.clone().find(|(name, _)| *name == word).map_or(word.into(), |it| it.1.to_string());
        read_action(&words.into_iter().map(id).collect::<Vec<_>>().join(" ")).expect(line)
    }
}
