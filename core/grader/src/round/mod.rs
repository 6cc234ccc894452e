//! One round: a script that starts the program, injects a fault when a request triggers it, and judges the outcome.
//!
//! `relay` passes frames between the program and the brokers, and holds those that a script selects. `call` and `observe`
//! turn the frames into events. `programs` and `endpoint` are the program's orchestrator and its outside world. `admin`,
//! `input` and `logs` are the grader's own Kafka client, and `avro` and `registry` its serializer. `scripts` has the
//! faults, `judge` and `table` ask the history checker for violations, and `explain` picks the events behind each.

mod state;
mod tasks;

mod call;
mod observe;
mod relay;

mod endpoint;
mod printed;
mod programs;

mod admin;
mod input;
mod logs;

mod avro;
mod registry;

mod chaos;
mod scripts;

mod explain;
mod judge;
mod table;
mod violation;

use lab_common::{id::NodeId, sorted::SortedMap};

pub use self::chaos::{Chaos, ChaosFault, Field, Identity, Remainder, Schedule, Serializer, Sink};
use self::{
    state::State,
    tasks::{Lab, Tasks},
    violation::ViolationKind,
};
use crate::{
    Challenge, Input, Output, Round,
    challenge::Endpoint,
    report::{RoundReport, Verdict},
};

/// The cluster that a driver starts for a round.
#[derive(Clone, Debug)]
pub struct Cluster {
    pub brokers: u16,
    /// Broker settings, in addition to the driver's presets. They shorten waits, and leave everything that clients rely
    /// on at Kafka's defaults.
    pub configs: SortedMap<String, String>,
    /// The replicas of each topic that the grader creates.
    pub replication_factor: u16,
    /// Whether a Schema Registry runs beside the brokers.
    pub has_registry: bool,
}

impl Cluster {
    fn of(challenge: &Challenge) -> Self {
        let brokers = challenge.brokers.unwrap_or(1);
        let mut configs = SortedMap::from([
            ("group.consumer.min.heartbeat.interval.ms", "500"),
            ("group.consumer.heartbeat.interval.ms", "500"),
            ("offsets.topic.num.partitions", "3"),
            ("transaction.state.log.num.partitions", "3"),
        ]);
        if brokers > 1 {
            configs.extend([
                ("broker.session.timeout.ms", "3000"),
                ("broker.heartbeat.interval.ms", "250"),
                ("default.replication.factor", "3"),
                ("min.insync.replicas", "2"),
            ]);
        }
        if challenge.output.endpoint == Some(Endpoint::Table) {
            configs.insert("log.cleaner.backoff.ms", "100");
        }
        let configs = configs.into_iter().map(|(key, value)| (key.into(), value.into())).collect();
        Self { brokers, configs, replication_factor: brokers, has_registry: challenge.has_registry() }
    }

    fn broker_ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=i32::from(self.brokers)).map(NodeId)
    }
}

/// Runs one round. Times are milliseconds since the round began.
pub struct Grader {
    lab: Lab,
    tasks: Tasks,
}

impl Grader {
    /// Creates the round of `challenge` with this index. `wall_ms` is the Unix time at which it begins.
    pub fn new(challenge: &Challenge, round: usize, seed: u64, wall_ms: i64) -> Self {
        let state = State::new(challenge.clone(), challenge.rounds[round].clone(), seed, wall_ms);
        Self::start(state, scripts::run)
    }

    pub fn chaos(chaos: &Chaos, seed: u64, wall_ms: i64) -> Self {
        let (challenge, round) = chaos.as_challenge();
        let mut state = State::new(challenge, round, seed, wall_ms);
        chaos.configure(&mut state.cluster);

        let chaos = chaos.clone();
        Self::start(state, |lab| chaos::run(lab, chaos))
    }

    fn start<F: Future<Output = Result<(), String>> + 'static>(state: State, script: impl FnOnce(Lab) -> F) -> Self {
        let lab = Lab::new(state);
        let script = script(lab.clone());
        let own = lab.clone();
        lab.spawn(async move {
            let failure = script.await.err();
            own.state().finish(failure);
        });
        Self { lab, tasks: Tasks::default() }
    }

    pub fn cluster(&self) -> Cluster {
        self.lab.state().cluster.clone()
    }

    /// Handles an input, and returns what the driver must do, in order. The first input is [`Input::Wake`].
    pub fn handle(&mut self, now_ms: u64, input: Input) -> Vec<Output> {
        self.lab.state().receive(now_ms, input);
        self.tasks.run(&self.lab);
        std::mem::take(&mut self.lab.state().outputs)
    }

    pub fn deadline(&self) -> Option<u64> {
        self.lab.state().deadline
    }

    /// Describes what the round is doing, for a progress display.
    pub fn progress(&self) -> String {
        self.lab.state().progress()
    }

    /// Returns the result once the round is over. The driver then ends the program and the cluster.
    pub fn take_report(&mut self) -> Option<RoundReport> {
        self.lab.state().report.take()
    }
}

impl RoundReport {
    /// Whether the program does not work at all, so that further rounds would only repeat this one.
    pub fn stops_run(&self) -> bool {
        let is_broken = |kind: &str| ViolationKind::BROKEN.iter().any(|broken| broken.name() == kind);
        self.name == "baseline" && self.violations.iter().any(|violation| is_broken(&violation.kind))
    }
}

/// Returns the report of a round that is not run, because an earlier one [stops the run](RoundReport::stops_run).
pub fn skipped(round: &Round) -> RoundReport {
    RoundReport {
        name: round.name.clone(),
        title: round.title.clone(),
        verdict: Verdict::Inconclusive,
        summary: "Not run, because the program does not work without faults.".into(),
        ..RoundReport::default()
    }
}
