//! The family `any-disks`: brokers with several log directories, between which replicas move while directories fail,
//! fill up, and are repaired or replaced.

use lab_common::{id::NodeId, random};
use lab_runtime::view::{Action, ClusterView, DirectoryFault};
use lab_storage::disk::{Disk, mount};

use super::{Fuzz, any::Generator};

pub(super) const THROTTLE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";

impl Generator {
    pub(super) fn disks(&mut self) {
        if self.rng.u8(..100) < 15 {
            self.tiered();
        }
        // A broker rejects every dynamic config while its cleaner's buffer is below Kafka's minimum.
        self.remove(|key| key == "log.cleaner.dedupe.buffer.size");
        self.option(100, "disks", &["2", "3"]);
        self.option(60, "log.dir.failure.timeout.ms", &["2000", "8000"]);
        self.option(30, "flush.messages", &["1", "5", "20"]);
    }
}

/// Describes a move in progress or an offline directory, if there is one.
pub(super) fn problem(view: &ClusterView) -> Option<String> {
    view.nodes.iter().find_map(|node| {
        let broker = node.broker.as_ref()?;
        let moving = broker.replicas.iter().find_map(|replica| Some((&replica.name, replica.future?.size_bytes)));
        let offline = || broker.directories.iter().find(|dir| dir.is_offline);
        let moving = moving.map(|(name, bytes)| format!("{} has copied {bytes} bytes of {name}", node.id));
        moving.or_else(|| offline().map(|dir| format!("{} of {} is offline", dir.path, node.id)))
    })
}

impl Fuzz {
    /// Injects a random fault of this family, and returns the actions that undo it.
    pub(super) fn inject_directory_fault(&mut self) -> Vec<Action> {
        let scenario = self.world.scenario();
        let node = scenario.brokers[random::index(&mut self.rng, scenario.brokers.len())];
        // The first directory holds the metadata log.
        let directory = if self.rng.u8(..8) == 0 { 1 } else { 2 + random::index(&mut self.rng, scenario.disks - 1) };
        self.faults += 1;
        if self.rng.u8(..3) == 0 {
            return self.disturb_move(node).unwrap_or_default();
        }
        let undo = match self.rng.u8(..12) {
            0..=4 => self.interrupt_moves(node, directory),
            5 => self.truncate_during_move(node),
            6..=8 => self.fail_directory(node, directory),
            9 => self.replace_while_stopped(node, directory),
            10 => {
                let change = |fault| Action::Directory { node, directory, fault };
                self.act(change(DirectoryFault::Fill));
                Some(vec![change(DirectoryFault::Free), Action::Kill { node }, Action::Start { node }])
            }
            _ => {
                let cordon = format!("cordoned.log.dirs=/disk{directory}");
                self.configure_broker(node, &cordon).map(|()| Vec::new())
            }
        };
        undo.unwrap_or_default()
    }

    /// Repairs and frees every directory, and kills the brokers that need a restart to use it again.
    pub(super) fn repair_directories(&mut self) {
        let (brokers, disks) = (self.world.scenario().brokers.clone(), self.world.scenario().disks);
        for node in brokers.into_iter().filter(|_| disks > 1) {
            let Some(disk) = self.world.disk(node) else { continue };
            let has_fault = |mount: String| {
                disk.has_volume_failed(&mount) || disk.volume_bytes_at(&mount).is_some_and(|(_, usable)| usable == 0)
            };
            let view = self.world.view();
            let dirs = view.node(node).and_then(|node| node.broker.as_ref()).map(|broker| &broker.directories);
            if (1..=disks).map(mount).any(has_fault) || dirs.is_some_and(|dirs| dirs.iter().any(|dir| dir.is_offline)) {
                self.act(Action::Kill { node });
                self.act(Action::DiskFull { node, full: false });
            }
            (1..=disks).for_each(|directory| {
                _ = self.act(Action::Directory { node, directory, fault: DirectoryFault::Repair })
            });
        }
    }

    fn wait(&mut self, most_ms: u64) -> Option<()> {
        let ms = self.rng.u64(..most_ms);
        self.advance_to(self.world.now().plus_ms(ms))
    }

    fn configure_broker(&mut self, node: NodeId, setting: &str) -> Option<()> {
        if !self.world.typed().is_some_and(|typed| typed.runs) {
            let line =
                format!("kafka-configs --alter --entity-type brokers --entity-name {node} --add-config {setting}");
            self.act(Action::Type { line });
        }
        self.advance_to(self.world.now().plus_ms(500))
    }

    /// Moves most replicas of `node` to random directories.
    fn move_replicas(&mut self, node: NodeId) {
        let view = self.world.view();
        for replica in view.node(node).and_then(|node| node.broker.as_ref()).iter().flat_map(|it| &it.replicas).take(8)
        {
            let directory = 1 + random::index(&mut self.rng, self.world.scenario().disks);
            self.act(Action::MoveReplica { node, partition: replica.name.clone(), directory });
        }
    }

    /// Starts moves, and soon afterwards does something that may find them in any phase.
    fn interrupt_moves(&mut self, node: NodeId, directory: usize) -> Option<Vec<Action>> {
        if self.rng.u8(..4) == 0 {
            let rate = [0, 2000, 20_000, 1_000_000][random::index(&mut self.rng, 4)];
            self.configure_broker(node, &format!("{THROTTLE}={rate}"))?;
        }
        self.move_replicas(node);
        if self.rng.bool() {
            self.wait(400)?;
        } else {
            self.await_switch(node)?;
        }
        match self.rng.u8(..9) {
            0 | 1 => self.act(Action::Kill { node }),
            2 | 3 => self.act(Action::PowerLoss { node }),
            4 => self.act(Action::Stop { node }),
            5 => return self.fail_directory(node, directory),
            6 => self.act(Action::FailSync { node, pattern: mount(directory.max(2)) }),
            7 => {
                self.move_replicas(node);
                false
            }
            _ => false,
        };
        Some(vec![Action::Start { node }])
    }

    /// Runs until a replica of `node` has just switched to another directory, but at most for two seconds.
    fn await_switch(&mut self, node: NodeId) -> Option<()> {
        let dirs = |fuzz: &Self| -> Vec<String> {
            let process = fuzz.world.nodes.iter().find(|it| it.id == node).and_then(|it| it.process.as_ref());
            let Some(crate::program::Process::Broker(broker)) = process else { return Vec::new() };
            broker.replicas().partitions().map(|partition| partition.dir.clone()).collect()
        };
        let (before, limit) = (dirs(self), self.world.now().plus_ms(2000));
        while dirs(self) == before && self.world.now() < limit {
            self.advance_to(self.world.now().plus_ms(2))?;
        }
        Some(())
    }

    /// Isolates `node` while its replicas move, so that it copies records that it must truncate once it returns. The
    /// moves cannot end before that, because the controller is out of reach.
    fn truncate_during_move(&mut self, node: NodeId) -> Option<Vec<Action>> {
        for b in self.servers().into_iter().filter(|other| *other != node) {
            self.act(Action::Cut { a: node, b, one_way: false });
        }
        self.move_replicas(node);
        self.advance_to(self.world.now().plus_ms(self.world.scenario().node_config.broker_session_timeout_ms + 2000))?;
        self.act(Action::Heal);
        None
    }

    fn fail_directory(&mut self, node: NodeId, directory: usize) -> Option<Vec<Action>> {
        let mut undo = Vec::new();
        if self.rng.u8(..4) == 0 {
            for b in self.world.scenario().controllers.clone() {
                self.act(Action::Cut { a: node, b, one_way: false });
            }
            undo.push(Action::Heal);
        }
        let change = |fault| Action::Directory { node, directory, fault };
        self.act(change(DirectoryFault::Fail));
        self.wait(if undo.is_empty() { 4000 } else { 20_000 })?;
        // The broker may also restart with the directory still failed.
        if self.rng.u8(..3) == 0 {
            self.stop_and_wait(node)?;
            self.act(Action::Start { node });
            self.wait(12_000)?;
        }
        let fault = if self.rng.bool() { DirectoryFault::Repair } else { DirectoryFault::Replace };
        if self.rng.u8(..4) > 0 {
            undo.extend([Action::Kill { node }, change(fault), Action::Start { node }]);
        }
        Some(undo)
    }

    /// Replaces a working disk after a clean shutdown. Sometimes the other brokers stop too, and return only later.
    fn replace_while_stopped(&mut self, node: NodeId, directory: usize) -> Option<Vec<Action>> {
        let mut others = if self.rng.bool() { self.world.scenario().brokers.clone() } else { Vec::new() };
        others.retain(|other| *other != node);
        for other in &others {
            self.stop_and_wait(*other)?;
        }
        self.stop_and_wait(node)?;
        self.act(Action::Directory { node, directory, fault: DirectoryFault::Replace });
        self.act(Action::Start { node });
        Some(others.into_iter().map(|node| Action::Start { node }).collect())
    }

    fn stop_and_wait(&mut self, node: NodeId) -> Option<()> {
        self.act(Action::Stop { node });
        self.advance_to(self.world.now().plus_ms(2000))
    }
}
