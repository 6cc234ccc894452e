//! Runs a capacity plan in the simulator, scaled down to a fixed average rate, and scales the measurements back up.

use std::fmt::Write as _;

use lab_common::id::NodeId;
use lab_runtime::view::{Action, ClusterView, ProcessState};
use lab_sim::sim::{Scenario, World};

use super::{Case, Plan, Traffic};

const RECORD_BYTES: u32 = 4000;
const RECORDS_PER_SECOND: u32 = 25;
const BYTES_PER_SECOND: f64 = (RECORD_BYTES * RECORDS_PER_SECOND) as f64;
/// The simulated second at which the load has settled.
const SETTLED: u64 = 6;
/// The simulated second at which each [`Case`] ends.
const ENDS: [u64; 3] = [12, 24, 48];
/// The seconds for which a trial waits for the returned zone to catch up.
const MAX_CATCH_UP: u64 = 60;
/// The backlog, in seconds, up to which a consumer counts as keeping up.
const MAX_BEHIND: f64 = 1.0;

/// An ongoing test of a plan: average load, peak load, peak load without a zone, and average load as the zone returns.
pub struct Trial {
    plan: Plan,
    world: World,
    /// The bytes on all disks at the second [`SETTLED`].
    settled_bytes: u64,
    report: Report,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Report {
    /// The storage at which the disks' measured growth would level off.
    pub storage_tb: f64,
    /// The state at the end of each [`Case`].
    pub cases: Vec<Measured>,
    /// The time from the zone's return until every replica and consumer had caught up, or `None` if that took too long.
    pub catch_up_seconds: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Measured {
    pub traffic: Traffic,
    /// The records that the slowest group has not received, as seconds of the current load.
    pub behind_seconds: f64,
}

impl Measured {
    pub fn keeps_up(&self) -> bool {
        self.behind_seconds <= MAX_BEHIND
    }
}

impl Trial {
    /// The seconds for which the zone is down.
    pub const OUTAGE_SECONDS: u64 = ENDS[2] - ENDS[1];
    pub const MAX_CATCH_UP_SECONDS: u64 = MAX_CATCH_UP;
    /// The simulated seconds after which a trial has ended at the latest.
    pub const MAX_SECONDS: u64 = ENDS[2] + MAX_CATCH_UP;

    /// Starts the simulated cluster for `plan`.
    ///
    /// # Errors
    /// The plan is invalid, or its network is too slow to simulate.
    pub fn new(plan: Plan) -> Result<Self, String> {
        plan.check()?;
        if plan.network * 10.0 < plan.rate {
            return Err("To be simulated, a broker must be able to send a tenth of the average rate.".into());
        }
        let mut world = World::new(Scenario::parse(&scenario(&plan))?, 1);
        world.set_checking(false);
        world.set_tracing(false);
        Ok(Self { plan, world, settled_bytes: 0, report: Report::default() })
    }

    pub fn elapsed_seconds(&self) -> u64 {
        self.world.now().as_ms() / 1000
    }

    /// Returns the case that is running, or `None` while the zone catches up.
    pub fn case(&self) -> Option<Case> {
        Case::ALL.get(self.report.cases.len()).copied()
    }

    /// Simulates one second, and returns the report if the trial has ended.
    ///
    /// # Errors
    /// The simulation exceeded one of its limits.
    pub fn advance(&mut self) -> Result<Option<Report>, String> {
        self.world.run_for(1000);
        self.world.halted().map_or(Ok(()), |halt| Err(halt.to_string()))?;
        let second = self.elapsed_seconds();
        match self.case() {
            Some(_) if second == SETTLED => self.settled_bytes = disk_bytes(&self.world.view()),
            Some(case) if ENDS.contains(&second) => self.end(case)?,
            Some(_) => {}
            None => {
                let (view, waited) = (self.world.view(), second - ENDS[2]);
                let is_in_sync = view.headline().iter().all(|it| !it.partition.is_under_replicated());
                let has_caught_up = is_in_sync && self.measure(&view, 1.0).keeps_up();
                self.report.catch_up_seconds = has_caught_up.then_some(waited);
                return Ok((has_caught_up || waited >= MAX_CATCH_UP).then(|| self.report.clone()));
            }
        }
        Ok(None)
    }

    /// Measures `case`, and begins the next situation.
    fn end(&mut self, case: Case) -> Result<(), String> {
        let (view, peak) = (self.world.view(), self.plan.peak);
        self.report.cases.push(self.measure(&view, if case == Case::Average { 1.0 } else { peak }));
        let (brokers, zones) = (self.plan.brokers as i32, self.plan.zones as i32);
        // The controller is in the first zone, so the last one fails.
        let mut zone = (1..=brokers).filter(|id| id % zones == 0).map(NodeId);
        match case {
            Case::Average => {
                let growth = disk_bytes(&view).saturating_sub(self.settled_bytes) as f64 / (ENDS[0] - SETTLED) as f64;
                self.report.storage_tb = self.plan.stored_tb(self.scaled_up(growth));
                self.set_load(peak)
            }
            Case::Peak => zone.try_for_each(|node| self.world.act(&Action::Kill { node })),
            Case::ZoneLost => {
                zone.try_for_each(|node| self.world.act(&Action::Start { node }))?;
                self.set_load(1.0)
            }
        }
    }

    fn set_load(&mut self, factor: f64) -> Result<(), String> {
        let (records_per_second, topic) = ((f64::from(RECORDS_PER_SECOND) * factor).round() as u32, "events".into());
        self.world.act(&Action::Load {
            producer: None,
            topic,
            records_per_second,
            size_bytes: RECORD_BYTES,
            keys: 1000,
        })
    }

    fn scaled_up(&self, bytes_per_second: f64) -> f64 {
        bytes_per_second * self.plan.rate / BYTES_PER_SECOND
    }

    /// Measures the cluster under a load of `factor` times the average.
    fn measure(&self, view: &ClusterView, factor: f64) -> Measured {
        let runs = |id| view.node(id).is_some_and(|node| node.process == ProcessState::Alive);
        let running: Vec<_> = view.network.iter().filter(|it| runs(it.node)).collect();
        let mean = |total: u64| self.scaled_up(total as f64 / running.len().max(1) as f64);
        let sent: u64 = view.producers().map(|producer| producer.acked + producer.waiting).sum();
        let read = view.consumers().map(|consumer| consumer.read).min().unwrap_or_default();
        Measured {
            traffic: Traffic {
                inbound: mean(running.iter().map(|it| it.received).sum()),
                outbound: mean(running.iter().map(|it| it.sent).sum()),
            },
            behind_seconds: sent.saturating_sub(read) as f64 / (f64::from(RECORDS_PER_SECOND) * factor),
        }
    }
}

fn disk_bytes(view: &ClusterView) -> u64 {
    view.nodes.iter().filter_map(|node| node.broker.as_ref()).map(|broker| broker.disk_bytes()).sum()
}

/// Returns the scenario for `plan`. One consumer that reads every partition stands for each group.
fn scenario(plan: &Plan) -> String {
    let (brokers, zones, replicas) = (plan.brokers as u32, plan.zones as u32, plan.replicas);
    let bandwidth = (BYTES_PER_SECOND * plan.network / plan.rate).ceil();
    let mut text = format!(
        "controllers=1, brokers={brokers}, bandwidth={bandwidth}
         broker.heartbeat.interval.ms=500, broker.session.timeout.ms=2000
         topic events partitions={} rf={replicas}
         producer P1
         load events rate={RECORDS_PER_SECOND} size={RECORD_BYTES} keys=1000 from=3000\n",
        brokers * zones.min(4)
    );
    for id in 1..=brokers {
        writeln!(text, "broker {id} broker.rack=zone-{}", (id - 1) % zones).expect("writing to a String cannot fail");
    }
    for name in ('A'..).take(plan.groups as usize) {
        writeln!(text, "consumer {name} subscribe=events processing=0 max.partition.fetch.bytes=20000")
            .expect("writing to a String cannot fail");
    }
    text
}
