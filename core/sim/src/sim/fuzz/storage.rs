//! The family `any-storage`: clusters with racks, in which syncs fail, disks fail and are replaced, brokers are added
//! and racks lose power.

use lab_common::{
    id::{NodeId, TopicPartition},
    random,
};
use lab_runtime::{command::AdminCommand, view::Action};
use lab_server::broker::METADATA_DIR;

use super::{Fuzz, any::Generator};
use crate::sim::Scenario;

const RACKS: [&str; 3] = ["a", "b", "c"];
/// How long the fuzzer waits for the sync that it has made fail. A later one still fails, but nothing follows it.
const SYNC_WAIT_MS: u64 = 6000;
/// The simulated time in which a new broker usually registers.
const REGISTRATION_MS: u64 = 1500;

impl Generator {
    pub(super) fn storage(&mut self) {
        let scenario = Scenario::parse(&self.text).expect("a generated scenario is valid");
        let racks = &RACKS[..self.rng.u8(2..=3) as usize];
        for broker in &scenario.brokers {
            self.option(100, &format!("{broker}.broker.rack"), racks);
        }
        // By default, a broker syncs only complete segments once a minute, and logs that it cleans or closes.
        self.option(40, "flush.messages", &["1", "5", "20"]);
        self.option(50, "flush.ms", &["0", "500"]);
        self.option(60, "log.flush.scheduler.interval.ms", &["1000"]);
        if self.rng.u8(..100) < 60 {
            self.replace("log.roll.ms", &["2000", "5000"]);
        }
    }
}

impl Fuzz {
    /// Injects a random fault of this family, and returns the actions that undo it.
    pub(super) fn inject_storage_fault(&mut self) -> Vec<Action> {
        let scenario = self.world.scenario();
        let broker = scenario.brokers[random::index(&mut self.rng, scenario.brokers.len())];
        let controller = scenario.controllers[random::index(&mut self.rng, scenario.controllers.len())];
        let is_compacted = scenario.name.contains("cleanup.policy");
        let undo = match self.rng.u8(..12) {
            0 | 1 if is_compacted => self.fail_sync(broker, ".cleaned", |_| Vec::new()),
            0 => self.fail_sync(broker, "", |_| Vec::new()),
            1 | 2 => {
                let pattern = ["orders-", "orders-0/0", "__consumer_offsets-"][random::index(&mut self.rng, 3)];
                self.fail_sync(broker, pattern, |_| Vec::new())
            }
            3 => self.fail_sync(broker, ".log", |fuzz| fuzz.interrupt(Action::Stop { node: broker }, broker)),
            // The names of segments and snapshots begin with an offset.
            4 => self.fail_sync(broker, &format!("{METADATA_DIR}/0"), Self::write_metadata),
            5 => self.fail_sync(controller, "/0", |fuzz| fuzz.commit_through(controller)),
            6 => self.fail_sync(controller, "quorum-state", Self::force_election),
            7 | 8 => self.replace_disk(broker),
            9 => self.add_broker(),
            _ => self.lose_rack(broker),
        };
        undo.unwrap_or_default()
    }

    /// Replaces failed disks, and kills the servers that have a sync fault, which ends with the process.
    pub(super) fn repair_disks(&mut self) {
        for node in self.servers() {
            let Some(server) = self.world.nodes.iter().find(|server| server.id == node) else { continue };
            if server.has_failed_disk {
                self.act(Action::DiskReplace { node });
            } else if server.disk.has_sync_fault() {
                self.act(Action::Kill { node });
            }
        }
    }

    /// Applies `action`, and counts it as a fault. Returns `None` if it is rejected.
    fn inject(&mut self, action: Action) -> Option<()> {
        self.act(action).then(|| self.faults += 1)
    }

    /// Applies `action`, which ends the process of `node`, and returns the action that starts it again.
    fn interrupt(&mut self, action: Action, node: NodeId) -> Vec<Action> {
        self.inject(action).map(|()| Action::Start { node }).into_iter().collect()
    }

    /// Fails the next sync on `node` of a path that contains `pattern`. The callback makes such a sync likely, and
    /// returns the actions that undo what it did. Soon after the failure, the node may stop or lose power.
    fn fail_sync(
        &mut self,
        node: NodeId,
        pattern: &str,
        provoke: impl FnOnce(&mut Self) -> Vec<Action>,
    ) -> Option<Vec<Action>> {
        let failures =
            |fuzz: &Self| fuzz.world.disk(node).filter(|it| it.has_sync_fault()).map(|it| it.failed_syncs().len());
        self.inject(Action::FailSync { node, pattern: pattern.into() })?;
        let (before, limit) = (failures(self), self.world.now().plus_ms(SYNC_WAIT_MS));
        let mut undo = provoke(self);
        while failures(self) == before && self.world.now() < limit {
            self.advance_to(self.world.now().plus_ms(50))?;
        }
        let delay_ms = self.rng.u64(..1500);
        self.advance_to(self.world.now().plus_ms(delay_ms))?;
        match self.rng.u8(..4) {
            0 => _ = self.act(Action::Stop { node }),
            1 => undo.push(Action::Kill { node }),
            2 => undo.push(Action::PowerLoss { node }),
            _ => _ = self.act(Action::PowerLoss { node }),
        }
        undo.push(Action::Start { node });
        Some(undo)
    }

    /// Makes every node append to its metadata log, by changing a topic config that is harmless.
    fn write_metadata(&mut self) -> Vec<Action> {
        let (topic, key, value) = ("orders".into(), "file.delete.delay.ms".into(), self.rng.u32(500..1500).to_string());
        self.act(Action::Admin { command: AdminCommand::Config { topic, key, value } });
        Vec::new()
    }

    /// Appends metadata while half of the other controllers have slow disks, so that the commit depends on `controller`.
    fn commit_through(&mut self, controller: NodeId) -> Vec<Action> {
        let mut others = self.world.scenario().controllers.clone();
        others.retain(|other| *other != controller);
        random::shuffle(&mut self.rng, &mut others);
        others.truncate(others.len() / 2);
        others.iter().for_each(|&node| _ = self.act(Action::SlowDisk { node, ms: 1000 }));
        self.write_metadata();
        others.into_iter().map(|node| Action::SlowDisk { node, ms: 0 }).collect()
    }

    fn force_election(&mut self) -> Vec<Action> {
        let Some(node) = self.world.view().active_controller().map(|active| active.id) else { return Vec::new() };
        self.interrupt(Action::Stop { node }, node)
    }

    /// Fails the disk of broker `node`. Half of the new disks are in place before the broker session has expired.
    fn replace_disk(&mut self, node: NodeId) -> Option<Vec<Action>> {
        self.inject(Action::DiskFail { node })?;
        if self.rng.bool() {
            return Some(vec![Action::DiskReplace { node }, Action::Start { node }]);
        }
        self.act(Action::DiskReplace { node });
        self.act(Action::Start { node });
        None
    }

    /// Adds a broker, and moves a replica to it.
    fn add_broker(&mut self) -> Option<Vec<Action>> {
        let mut replicas = self.some_brokers();
        self.inject(Action::AddBroker { rack: None })?;
        let replaced = random::index(&mut self.rng, replicas.len());
        replicas[replaced] = self.world.scenario().brokers.last()?.0;
        self.advance_to(self.world.now().plus_ms(REGISTRATION_MS))?;
        let partition = TopicPartition::new("orders", self.rng.i32(0..2));
        self.act(Action::Admin { command: AdminCommand::Reassign { partition, replicas } });
        None
    }

    fn lose_rack(&mut self, broker: NodeId) -> Option<Vec<Action>> {
        let rack = self.world.scenario().rack(broker)?;
        self.inject(Action::LoseRack { rack: rack.clone() })?;
        let is_inside = |node: &NodeId| self.world.scenario().rack(*node).as_ref() == Some(&rack);
        Some(self.servers().into_iter().filter(is_inside).map(|node| Action::Start { node }).collect())
    }
}
