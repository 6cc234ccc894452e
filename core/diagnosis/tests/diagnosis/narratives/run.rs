//! A simulation whose events and actions are folded into narratives.

use lab_common::{id::TopicPartition, time::Time};
use lab_diagnosis::narrative::{Narrative, Narratives};
use lab_runtime::{
    trace::{Event, EventKind},
    view::ClusterView,
};
use lab_sim::sim::{Scenario, World, parse_action};

pub(super) struct Run {
    pub world: World,
    pub narratives: Narratives,
    pub opened: Time,
    /// The events so far, except frames and those in the background.
    pub trace: Vec<Event>,
    taken: usize,
}

impl Run {
    pub(super) fn new(scenario: &str, seed: u64, opened: Time) -> Self {
        let mut world = World::new(Scenario::parse(scenario).unwrap(), seed);
        world.set_tracing(true);
        let mut run = Self { world, opened, narratives: Narratives::default(), trace: Vec::new(), taken: 0 };
        run.wait(opened.as_ms());
        run
    }

    /// Runs actions as links write them, but with the names of clients, and waits such as `6s`.
    pub(super) fn script(&mut self, script: &str) -> Result<(), String> {
        for word in script.split(' ') {
            if let Some(seconds) = word.strip_suffix('s').and_then(|it| it.parse::<u64>().ok()) {
                self.wait(seconds * 1000);
                continue;
            }

            let clients = &self.world.scenario().clients;
            let id = |it: &str| {
                clients.iter().find(|client| client.name() == it).map_or(it.into(), |it| it.id().to_string())
            };
            let action = parse_action(&word.split(':').map(id).collect::<Vec<_>>().join(":")).expect(word);
            self.world.act(&action)?;
            self.narratives.note(self.world.now(), &action);
        }
        Ok(())
    }

    pub(super) fn wait(&mut self, ms: u64) {
        self.world.run_for(ms);
        assert!(self.world.events().first() <= self.taken, "the simulator evicted unread events");
        for event in self.world.events_since(self.taken) {
            self.narratives.observe(event);
            if !event.kind.is_background() && !matches!(event.kind, EventKind::Sent(_)) {
                self.trace.push(event.clone());
            }
        }
        self.taken = self.world.events().len();
    }

    pub(super) fn narratives(&self, view: &ClusterView) -> Vec<Narrative> {
        self.narratives.at(view, self.opened, &TopicPartition::new("orders", 0))
    }
}

pub(super) fn isolate(node: i32) -> String {
    let others = [1, 2, 3, 101, 102, 103].into_iter().filter(|it| *it != node);
    others.map(|other| format!("cut:{node}:{other}")).collect::<Vec<_>>().join(" ")
}

/// Returns the steps of `narratives`, one to a line, with each narrative's first step unindented.
pub(super) fn text(narratives: &[Narrative]) -> String {
    let lines =
        |narrative: &Narrative| narrative.steps.iter().map(|it| it.text.as_str()).collect::<Vec<_>>().join("\n  ");
    narratives.iter().map(lines).collect::<Vec<_>>().join("\n")
}
