//! A simulation, with the evidence that the page collects from it.

use lab_picture::diagnosis::{ClientHistory, Health};
use lab_runtime::{metrics::LagStatus, trace::Event, view::Action};
use lab_sim::sim::{Scenario, World, read_action};

pub struct Run {
    pub world: World,
    /// The events so far, except those in the background.
    pub events: Vec<Event>,
    taken: usize,
}

impl Run {
    /// Runs `scenario` up to the time at which the page opens it.
    pub fn new(scenario: &str, seed: u64) -> Self {
        let mut world = World::new(Scenario::parse(scenario).unwrap(), seed);
        world.set_tracing(true);

        let mut run = Self { world, events: Vec::new(), taken: 0 };
        run.wait(run.world.scenario().opens_at.as_ms());
        run
    }

    pub fn after(scenario: &str, lines: &[&str]) -> Self {
        let mut run = Self::new(scenario, 1);
        run.script(lines);
        run
    }

    /// Runs waits such as `5s`, and commands. A second passes after each command.
    pub fn script(&mut self, lines: &[&str]) {
        for line in lines {
            let seconds = line.strip_suffix('s').and_then(|it| it.parse().ok());
            if seconds.is_none() {
                self.act(&self.parse(line));
            }
            self.wait(seconds.unwrap_or(1) * 1000);
        }
    }

    pub fn act(&mut self, action: &Action) {
        self.world.act(action).unwrap_or_else(|why| panic!("{action:?}: {why}"));
    }

    pub fn wait(&mut self, ms: u64) {
        self.world.run_for(ms);
        self.events.extend(self.world.events_since(self.taken).filter(|it| !it.kind.is_background()).cloned());
        self.taken = self.world.events().len();
    }

    pub fn health(&self) -> Health {
        self.health_with(&[])
    }

    pub fn health_with(&self, lag: &[(String, LagStatus)]) -> Health {
        Health::with_history(&self.world.view(), None, ClientHistory { events: &self.events, lag })
    }

    fn parse(&self, line: &str) -> Action {
        let words: Vec<&str> = line.split(' ').collect();
        if let ["produce", topic, key, value] = words[..] {
            let key = Some(key.into());
            return Action::Produce { producer: None, topic: topic.into(), partition: None, key, value: value.into() };
        }

        let view = self.world.view();
        let clients = view.clients.iter().map(|it| (it.who().name, it.who().id));
        let names = clients.chain(view.externals.iter().map(|it| (it.kind.name(), it.id)));
        let id = |word: &str| names.clone().find(|(name, _)| *name == word).map_or(word.into(), |it| it.1.to_string());
        read_action(&words.into_iter().map(id).collect::<Vec<_>>().join(" ")).expect(line)
    }
}
