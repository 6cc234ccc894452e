//! A simulated cluster with one broker, on which a case runs.

use lab_common::id::NodeId;
use lab_runtime::view::Action;
use lab_sim::{
    goal::{Evidence, Expr, Scope, Value},
    sim::{Scenario, World},
};

const BROKER: &str = "controllers=1, brokers=1, offsets.topic.num.partitions=1, group.initial.rebalance.delay.ms=0";
/// The time in which the topics are created and the applications get their partitions.
const START_MS: u64 = 10_000;

pub(crate) struct Cluster {
    pub(crate) world: World,
}

impl Cluster {
    /// Starts a cluster with the topics, clients and applications of `scenario`.
    pub(crate) fn start(scenario: &str) -> Self {
        let parsed = Scenario::parse(&format!("{BROKER}\n{scenario}"));
        let mut world = World::new(parsed.unwrap_or_else(|why| panic!("{why}\n{scenario}")), 1);
        world.run_for(START_MS);
        Self { world }
    }

    /// Writes a record to a topic or a table, and then runs for `ms`.
    pub(crate) fn produce(&mut self, producer: Option<NodeId>, topic: &str, (key, value): (&str, &str), ms: u64) {
        let (topic, key, value) = (topic.into(), Some(key.into()), value.into());
        self.world.act(&Action::Produce { producer, topic, partition: None, key, value }).unwrap();
        self.world.run_for(ms);
    }

    /// Returns the records of a topic as `KEY VALUE`. Each of the console consumer's `properties`, such as
    /// `print.partition`, adds its text and a tab before that.
    pub(crate) fn read(&mut self, topic: &str, properties: &[&str]) -> Vec<String> {
        let count = self.count(topic);
        if count == 0 {
            return Vec::new();
        }
        let mut line = format!("kafka-console-consumer --topic {topic} --from-beginning --max-messages {count}");
        line.extend(["print.key"].iter().chain(properties).map(|name| format!(" --formatter-property {name}=true")));
        self.world.act(&Action::Type { line }).unwrap();
        self.world.run_for(3000);
        assert_eq!(self.world.violations(), [] as [String; 0]);
        let printed = self.world.typed().unwrap().said;
        let record = |line: &str| line.rsplit_once('\t').map(|(start, value)| format!("{start} {value}"));
        printed.lines().filter_map(record).collect()
    }

    pub(crate) fn count(&self, topic: &str) -> usize {
        self.eval(&format!("t(\"{topic}\").total")).as_int().unwrap() as usize
    }

    /// Evaluates an expression of the goal language on the current state.
    pub(crate) fn eval(&self, text: &str) -> Value {
        let evidence = Evidence::begin(&self.world.view());
        let value = Expr::parse(text, &[]).and_then(|expr| expr.eval(&Scope::new(&evidence)));
        value.unwrap_or_else(|why| panic!("{text}: {why}"))
    }
}
