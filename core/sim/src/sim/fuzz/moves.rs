//! Moves between log directories at the moments that chance rarely finds: while the cleaner rewrites the log, and while
//! the controller does not respond to AssignReplicasToDirs.

use lab_common::{id::NodeId, random};
use lab_runtime::view::{Action, DirectoryFault};
use lab_server::{broker::Broker, replica::partition::Partition};
use lab_storage::disk::{mount, mount_of};

use super::Fuzz;
use crate::program::Process;

/// How long the fuzzer waits for a compaction to begin.
const CLEANER_WAIT_MS: u64 = 6000;
/// The most replicas that one fault moves.
const MOST_MOVES: usize = 8;

impl Fuzz {
    /// Moves replicas of broker `node` at an awkward moment, and returns the actions that undo the faults.
    pub(super) fn disturb_move(&mut self, node: NodeId) -> Option<Vec<Action>> {
        if self.world.scenario().name.contains("cleanup.policy") && self.rng.u8(..4) > 0 {
            self.move_during_compaction(node)
        } else {
            self.move_with_slow_controller(node)
        }
    }

    fn move_during_compaction(&mut self, node: NodeId) -> Option<Vec<Action>> {
        let is_cleaning =
            |fuzz: &Self| fuzz.process_of(node).is_some_and(|it| it.replicas().cleaner_progress().is_some());
        let limit = self.world.now().plus_ms(CLEANER_WAIT_MS);
        while !is_cleaning(self) {
            self.advance_to(self.world.next_at().filter(|at| *at < limit)?)?;
        }
        // The pass may be reading keys, writing a segment or syncing it.
        for _ in 0..self.rng.u8(..8) {
            self.advance_to(self.world.next_at()?)?;
        }
        self.move_elsewhere(node, |it| it.settings.log.compacted && it.log.segment_base_offsets().nth(1).is_some());
        let ms = self.rng.u64(..1500);
        self.advance_to(self.world.now().plus_ms(ms))?;
        let crash = match self.rng.u8(..4) {
            0 => Action::Kill { node },
            1 => Action::PowerLoss { node },
            _ => return None,
        };
        self.act(crash).then(|| vec![Action::Start { node }])
    }

    fn move_with_slow_controller(&mut self, node: NodeId) -> Option<Vec<Action>> {
        let controllers = self.world.scenario().controllers.clone();
        let mut undo = self.obstruct_controllers(node, &controllers);
        let moves_back = self.move_elsewhere(node, |_| true);
        let ms = self.rng.u64(300..3000);
        self.advance_to(self.world.now().plus_ms(ms))?;
        let (faults, repairs) = match self.rng.u8(..7) {
            // A request that is on its way then records a directory that the replica will not use.
            0 | 1 => (moves_back, Vec::new()),
            2 => (controllers.iter().map(|&b| Action::Reset { a: node, b }).collect(), Vec::new()),
            3 => {
                let node = controllers[random::index(&mut self.rng, controllers.len())];
                (vec![Action::Kill { node }], vec![Action::Start { node }])
            }
            4 => (vec![Action::PowerLoss { node }], vec![Action::Start { node }]),
            5 => {
                // The first directory holds the metadata log.
                let directory = 2 + random::index(&mut self.rng, self.world.scenario().disks - 1);
                let change = |fault| Action::Directory { node, directory, fault };
                let repairs = vec![Action::Kill { node }, change(DirectoryFault::Repair), Action::Start { node }];
                (vec![change(DirectoryFault::Fail)], repairs)
            }
            _ => (Vec::new(), Vec::new()),
        };
        for fault in faults {
            self.act(fault);
        }
        undo.extend(repairs);
        Some(undo)
    }

    /// Delays or drops the requests of broker `node` to the `controllers`, or their responses. Returns the actions that
    /// undo that.
    fn obstruct_controllers(&mut self, node: NodeId, controllers: &[NodeId]) -> Vec<Action> {
        let kind = self.rng.u8(..5);
        let ms = self.rng.u64(200..3000);
        let mut undo = Vec::new();
        for &controller in controllers {
            let (fault, repair) = match kind {
                0 => (Action::Cut { a: node, b: controller, one_way: true }, Action::Heal),
                1 => (Action::Cut { a: controller, b: node, one_way: true }, Action::Heal),
                2 => (Action::SlowDisk { node: controller, ms }, Action::SlowDisk { node: controller, ms: 0 }),
                _ => (Action::Slow { a: node, b: controller, ms }, Action::Slow { a: node, b: controller, ms: 0 }),
            };
            if self.act(fault) {
                undo.push(repair);
            }
        }
        undo
    }

    /// Moves the replicas of broker `node` that `is_chosen` to other directories. Returns the moves back.
    fn move_elsewhere(&mut self, node: NodeId, is_chosen: fn(&Partition) -> bool) -> Vec<Action> {
        let disks = self.world.scenario().disks;
        let source = |replica: &Partition| (2..=disks).find(|it| mount(*it) == mount_of(&replica.dir)).unwrap_or(1);
        let replicas = self.process_of(node).into_iter().flat_map(|broker| broker.replicas().partitions());
        let mut chosen: Vec<_> = replicas.filter(|it| is_chosen(it)).map(|it| (it.name.clone(), source(it))).collect();
        random::shuffle(&mut self.rng, &mut chosen);
        let mut moves_back = Vec::new();
        for (partition, source) in chosen.into_iter().take(MOST_MOVES) {
            let directory = 1 + (source + random::index(&mut self.rng, disks - 1)) % disks;
            self.act(Action::MoveReplica { node, partition: partition.clone(), directory });
            moves_back.push(Action::MoveReplica { node, partition, directory: source });
        }
        moves_back
    }

    fn process_of(&self, id: NodeId) -> Option<&Broker> {
        match &self.world.nodes.iter().find(|node| node.id == id)?.process {
            Some(Process::Broker(broker)) => Some(broker),
            _ => None,
        }
    }
}
