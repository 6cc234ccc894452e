//! Random faults, then healing, then the demand that everything converges. Faults are drawn swarm-style: each seed turns
//! whole kinds of faults off, so that rare combinations get their turn (as TigerBeetle's VOPR does). A violation comes
//! with the promise, the seed and a link that replays it.

mod any;
mod built;
mod converged;
mod deletions;
mod errands;
mod faults;
mod shrink;

use self::converged::{Scars, rebalancing, wrong};
pub use self::shrink::Shrink;
use super::{Scenario, Session, World, reach::Reach};
use lab_common::id::NodeId;
use lab_runtime::{
    command::ConsumerCommand,
    seam::Time,
    view::{Action, ConsumerView, ProcessState},
};

/// Faults begin when the cluster is up and end here.
const FAULTS_FROM: Time = Time::from_ms(6000);
const FAULTS_TO: Time = Time::from_ms(90_000);
/// After the healing nothing may stay wrong for so long: until then producers have given up (`delivery.timeout.ms`) what
/// is for partitions that are gone. Sessions, elections and back-offs are over long before.
const CONVERGENCE_MS: u64 = 130_000;
/// Then everything must be well, however slowly a world moves.
const SLOWEST_MS: u64 = 3_600_000;

/// How long a cluster that has come to rest is watched.
const QUIET_MS: u64 = 25_000;

/// A partition that has had no leader for so long after the healing waits for a person.
const OPERATOR_MS: u64 = 60_000;

/// What a seed led to.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub seed: u64,
    /// The world, as it was drawn or named.
    pub scenario: String,
    /// What was done to it before it was healed.
    pub actions: Vec<(Time, Action)>,
    pub faults: usize,
    pub sim_ms: u64,
    pub frames: u64,
    /// Batches acknowledged with acks=all.
    pub acknowledged: usize,
    /// Committed records that unclean elections lost, as Kafka would.
    pub records_lost: u64,
    pub hash: u64,
    /// Broken promises; empty when all is well.
    pub violations: Vec<String>,
    /// Replays the run: `/#s=LINK`.
    pub link: String,
}

/// Draws a world for each seed.
pub const ANY: &str = "any";

/// Clusters as people build them in the page. What is refused counts as a fault.
pub const BUILT: &str = "built";

/// Each seed takes its turn: a drawn world, the sandbox, or one of [`GROUPS`].
pub const ALL: &str = "all";

/// Consumer groups as Kafka's console consumer makes them, and as people write applications.
pub const GROUPS: [&str; 5] = [
    "groups",
    "groups,commit=after,processing=10,max.poll.records=20,max.poll.interval.ms=8000",
    "groups,partition.assignment.strategy=range,commit=on-revoke",
    "groups,static,commit=async,processing=5,session.timeout.ms=10000",
    "exactly-once",
];

/// Whose turn it is in [`ALL`]; any other name is itself.
fn turn(seed: u64, name: &str) -> &str {
    match seed % 3 {
        _ if name != ALL => name,
        0 => ANY,
        1 => "sandbox",
        _ => GROUPS[(seed / 3) as usize % GROUPS.len()],
    }
}

/// The scenario in which a seed is run: `name` itself, or what `any` or `all` is for this seed. The error is about the name.
pub fn scenario(seed: u64, name: &str) -> Result<Scenario, String> {
    let name = turn(seed, name);
    if name == BUILT {
        return Ok(Scenario::cluster(name, 3, 3));
    }
    let drawn = (name == ANY).then(|| any::draw(seed));
    // Traffic that cannot be stopped would never let the logs come to rest.
    Scenario::parse(&format!("{},quiet", drawn.as_deref().unwrap_or(name)))
}

/// Runs one seed in a named scenario. The error is about the name.
pub fn run(seed: u64, scenario: &str) -> Result<Outcome, String> {
    if scenario == BUILT {
        return Ok(built::run(seed));
    }
    let mut fuzz = Fuzz::new(seed, scenario, Time::MAX)?;
    fuzz.world.set_tracing(false);
    let _ = fuzz.hurt();
    let actions = fuzz.world.actions().to_vec();
    let converged = fuzz.come_to_rest(|_| false);
    let (world, faults) = (fuzz.world, fuzz.faults);
    let mut violations = world.violations().to_vec();
    violations.extend(converged.err());
    let all = Session {
        actions: world.actions().to_vec(),
        cursor: world.now(),
        ..Session::new(&world.scenario().name, seed)
    };
    Ok(Outcome {
        seed,
        scenario: world.scenario().name.clone(),
        actions,
        faults,
        sim_ms: world.now().as_ms(),
        frames: world.frames_delivered(),
        acknowledged: world.acknowledged(),
        records_lost: world.records_lost(),
        hash: world.hash(),
        violations,
        link: all.to_link(),
    })
}

/// Where a seed comes by.
pub fn reach(seed: u64, scenario: &str) -> Result<Reach, String> {
    let mut fuzz = Fuzz::new(seed, scenario, Time::MAX)?;
    fuzz.world.reach = Some(Box::default());
    let _ = fuzz.hurt();
    let _ = fuzz.come_to_rest(|_| false);
    Ok(fuzz.world.reach.take().map_or_else(Default::default, |reach| *reach))
}

/// The world of a seed as it is at `until`, with its events: to see what led to a violation, or to a panic.
pub fn world_at(seed: u64, scenario: &str, until: Time) -> Result<World, String> {
    let mut fuzz = Fuzz::new(seed, scenario, until)?;
    if fuzz.hurt().is_some() {
        // What it finds is found again by `run`.
        let _ = fuzz.come_to_rest(|_| false);
    }
    Ok(fuzz.world)
}

struct Fuzz {
    /// Time stands still here.
    until: Time,
    rng: fastrand::Rng,
    world: World,
    faults: usize,
    /// Nodes whose disk was filled: what failed on them stays failed until they are started anew.
    filled: Vec<NodeId>,
    /// The world was drawn: everything may happen in it.
    any: bool,
}

impl Fuzz {
    fn new(seed: u64, name: &str, until: Time) -> Result<Self, String> {
        let any = turn(seed, name) == ANY;
        Ok(Self { until, any, ..Self::of(World::new(scenario(seed, name)?, seed)) })
    }

    fn of(world: World) -> Self {
        let rng = fastrand::Rng::with_seed(world.seed() ^ 0xFA_17);
        Self { until: Time::MAX, rng, world, faults: 0, filled: Vec::new(), any: false }
    }

    /// Heals everything and waits until it is well, unless somebody has seen enough before. The error says what is not.
    fn come_to_rest(&mut self, enough: impl Fn(&World) -> bool) -> Result<(), String> {
        self.heal();
        self.converge(&enough)?;
        if enough(&self.world) {
            return Ok(());
        }
        // Clients give a request up after 30 s and more. What waits for this long in a cluster at rest was forgotten.
        let world = &mut self.world;
        world.run_for(QUIET_MS);
        // But a group may have begun to wait for a dead member since.
        world.check_at_rest(if rebalancing(&world.view()).is_some() { QUIET_MS } else { QUIET_MS - 15_000 });
        // Members commit offsets for ever: look when nothing is on its way.
        self.converge(&enough)?;
        if !enough(&self.world) {
            self.world.check_converged();
        }
        Ok(())
    }

    /// `None`: time stands still.
    fn pass(&mut self, to: Time) -> Option<()> {
        self.world.run_until(to.min(self.until));
        (self.world.now() < self.until).then_some(())
    }

    fn act(&mut self, action: Action) -> bool {
        let done = self.world.act(&action).is_ok();
        if let (true, Action::DiskFull { node, full: true }) = (done, action) {
            self.filled.push(node);
        }
        done
    }

    fn servers(&self) -> Vec<NodeId> {
        let scenario = self.world.scenario();
        scenario.controllers.iter().chain(&scenario.brokers).copied().collect()
    }

    fn producers(&self) -> Vec<NodeId> {
        self.world.scenario().producers().map(|p| p.id).collect()
    }

    fn has_applications(&self) -> bool {
        self.world.scenario().applications().next().is_some()
    }

    fn load(&mut self, producer: NodeId, records_per_second: u32) {
        let (size_bytes, keys) = (self.rng.u32(10..300), self.rng.u32(0..20));
        let topic = "orders".into();
        self.act(Action::Load { producer: Some(producer), topic, records_per_second, size_bytes, keys });
    }

    /// Undoes every fault, as an operator would: also starts anew what had a full disk.
    fn heal(&mut self) {
        for node in self.world.slow_disks() {
            self.act(Action::SlowDisk { node, ms: 0 });
        }
        self.act(Action::Heal);
        for node in std::mem::take(&mut self.filled) {
            self.act(Action::DiskFull { node, full: false });
            self.act(Action::Kill { node });
        }
        for node in self.world.view().nodes {
            match node.process {
                ProcessState::Paused => self.act(Action::Resume { node: node.id }),
                ProcessState::Down => self.act(Action::Start { node: node.id }),
                ProcessState::Alive | ProcessState::Stopping => true,
            };
        }
        for consumer in self.world.view().consumers().filter(|c| c.process == ProcessState::Paused) {
            self.act(Action::Resume { node: consumer.id });
        }
        // Somebody has to read.
        if !self.world.scenario().spare.is_empty() {
            self.act(Action::AddConsumer { consumer: None });
        }
        for application in self.world.view().applications() {
            if application.consumer.process == ProcessState::Down {
                self.act(Action::AddConsumer { consumer: Some(application.consumer.id) });
            }
        }
        for consumer in self.world.view().consumers() {
            let command = ConsumerCommand::Processing { ms: 0 };
            self.act(Action::TellConsumer { consumer: consumer.id, command });
        }
        for producer in self.producers() {
            // One that is dead stays so: what it left open is the cluster's to end.
            self.act(Action::Resume { node: producer });
            self.load(producer, 0);
        }
    }

    /// Waits until all is well. The error says what is not.
    fn converge(&mut self, enough: impl Fn(&World) -> bool) -> Result<(), String> {
        let (mut since, mut before) = (self.world.now(), String::new());
        let limit = since.plus_ms(SLOWEST_MS);
        let alive = |c: &&ConsumerView| c.process == ProcessState::Alive;
        let reading: Vec<NodeId> = self.world.view().consumers().filter(alive).map(|c| c.id).collect();
        loop {
            self.pass(self.world.now().plus_ms(250)).ok_or("stopped before the end")?;
            let (now, view) = (self.world.now(), self.world.view());
            // A node that was still stopping when everything healed is down only now.
            for node in view.nodes.iter().filter(|n| n.process == ProcessState::Down) {
                self.act(Action::Start { node: node.id });
            }
            // An application that ended with an error (`FencedInstanceIdException`) is started again, too.
            let ended = |c: &&ConsumerView| c.process == ProcessState::Down && reading.contains(&c.id);
            for consumer in view.consumers().filter(ended) {
                self.act(Action::AddConsumer { consumer: Some(consumer.id) });
                self.act(Action::TellConsumer {
                    consumer: consumer.id,
                    command: ConsumerCommand::Processing { ms: 0 },
                });
            }
            let topic = self.world.scenario().topics.first().map(|topic| topic.name.clone());
            let is_known = view.active_controller().is_some() && now < limit;
            if is_known && topic.is_some_and(|topic| view.headline().iter().all(|h| h.partition.name.topic != topic)) {
                let topic = self.make_topic();
                self.act(topic);
                continue;
            }
            let scars = Scars::of(&self.world);
            let Some(what) = wrong(&view, scars).filter(|_| !enough(&self.world)) else { return Ok(()) };
            if what != before {
                (since, before) = (now, what);
            } else if now.ms_since(since) == OPERATOR_MS && scars.need_election(&view) {
                let line = "kafka-leader-election --bootstrap-server localhost:9092 --election-type unclean --all-topic-partitions";
                self.act(Action::Type { line: line.into() });
            } else if now.ms_since(since) >= CONVERGENCE_MS || now >= limit {
                return Err(format!("everything converges after healing: for {} s {what}", now.ms_since(since) / 1000));
            }
        }
    }
}

/// The text of a drawn world.
#[cfg(test)]
pub(super) fn drawn(seed: u64) -> String {
    any::draw(seed)
}
