//! The last fault of a run with safeguards: damage to any file or directory of the stopped cluster (`survival`).

use lab_common::{id::NodeId, random, sorted::SortedSet};
use lab_runtime::{
    command::AdminCommand,
    view::{Action, PathChange},
};

use super::Fuzz;
use crate::sim::{
    paths::ROOT,
    survival::{DAMAGES, Stopped, is_checked},
};

/// The settings with which a topic deletes no more records by itself.
const KEEP_ALL: [(&str, &str); 3] =
    [("retention.ms", "-1"), ("retention.bytes", "-1"), ("min.compaction.lag.ms", "86400000")];

/// The time in which the brokers apply those settings, and finish the deletions that they have begun.
const SETTLE_MS: u64 = 30_000;

impl Fuzz {
    /// Keeps a copy of the files of `node`, which the last fault may put back.
    pub(super) fn back_up(&mut self, node: NodeId) {
        if self.world.scenario().has_safeguards {
            self.act(Action::ChangePath { node, path: ROOT.into(), change: PathChange::Backup });
        }
    }

    /// Runs one trial of random damage on the converged cluster, if it has safeguards.
    pub(super) fn survive_damage(&mut self) -> Result<(), String> {
        if !self.world.scenario().has_safeguards || !self.world.violations().is_empty() {
            return Ok(());
        }
        let topics = self.world.view().headline().into_iter().map(|it| it.partition.name.topic);
        for topic in topics.filter(|topic| is_checked(topic)).collect::<SortedSet<_>>() {
            for (key, value) in KEEP_ALL {
                let command = AdminCommand::Config { topic: topic.clone(), key: key.into(), value: value.into() };
                self.act(Action::Admin { command });
            }
        }
        self.advance_to(self.world.now().plus_ms(SETTLE_MS)).ok_or("stopped before the end")?;

        let is_crash = self.rng.u8(..4) == 0;
        let stopped = Stopped::after(&mut self.world, is_crash);
        self.faults += 1;
        while self.world.halted().is_none() {
            let servers = self.servers();
            let node = servers[random::index(&mut self.rng, servers.len())];
            let path = self.random_path(node);
            let change = DAMAGES[random::index(&mut self.rng, DAMAGES.len())];
            if let Some(result) = stopped.trial(&mut self.world, node, &path, change) {
                return result;
            }
        }
        Ok(())
    }

    /// Returns any path of `node`. Most are indexes, so directories and segments are preferred.
    fn random_path(&mut self, node: NodeId) -> String {
        let mut paths = self.world.paths(node);
        if self.rng.bool() {
            paths.retain(|path| path == ROOT || path.ends_with(".log") || path.ends_with(char::is_numeric));
        }
        paths.swap_remove(random::index(&mut self.rng, paths.len()))
    }
}
