//! Invariant: damage to one file or directory of a stopped cluster costs no record that is still intact on some disk.
//!
//! A trial damages a path, starts the cluster, stops it, undoes the damage, and starts it again. After each start, every
//! committed record that was intact must still be on a disk, and must be served unless a warning names its partition.
//! Committed offsets are such records too. [`search`] tries every path, and the fuzzer a random one.
//!
//! After a clean stop with a second in-sync replica, only an error that keeps a node or replica down excuses an
//! unserved record.
//!
//! In a scripted test, the action is `change-path ID PATH CHANGE`, with `remove`, `empty`, `cut`, `flip`, `backup`,
//! `older` or `undo`. Damage turns the other checkers off, because they assume intact batches.

mod records;
mod restart;

use std::collections::BTreeSet;

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{Action, PathChange};

use self::{
    records::Records,
    restart::{Messages, have_markers, servers, start, stop},
};
use super::{World, paths::ROOT, print_action};

pub(super) const DAMAGES: [PathChange; 5] =
    [PathChange::Remove, PathChange::Empty, PathChange::Cut, PathChange::Flip, PathChange::Older];

const STAYS: &str = "an intact record stays on some disk";
const IS_SERVED: &str = "an intact record is served or named";
const RECOVERS: &str = "a damaged cluster recovers or says why not";

/// Stops the cluster of `world`, and runs a trial for each kind of damage to each of its files and directories. Returns
/// the number of trials, and the violations. Neither retention nor compaction may be due for its records.
pub fn search(mut world: World, is_crash: bool) -> (usize, Vec<String>) {
    let stopped = Stopped::after(&mut world, is_crash);
    let mut trials = 0;
    let mut violations = Vec::new();
    for node in servers(&world) {
        for path in world.paths(node) {
            for change in DAMAGES {
                // Each trial draws another position for its damage.
                world.fault_rng.u8(..);
                if let Some(result) = stopped.trial(&mut world.without_history(), node, &path, change) {
                    trials += 1;
                    violations.extend(result.err());
                }
            }
        }
    }
    (trials, violations)
}

/// The state of a cluster at shutdown.
pub(super) struct Stopped {
    committed: Records,
    /// The partitions that must be served after any damage, unless a node or replica reports that it stays down. They
    /// had a second in-sync replica, allow no unclean election, and were shut down cleanly.
    redundant: BTreeSet<TopicPartition>,
}

impl Stopped {
    /// Notes the committed records of the users' topics and of the groups, and stops every process.
    pub(super) fn after(world: &mut World, is_crash: bool) -> Self {
        let mut stopped = Self { committed: Records::new(), redundant: BTreeSet::new() };
        for partition in world.view().headline().into_iter().map(|it| it.partition) {
            if is_checked(&partition.name.topic) {
                // Each replica compacts its log at its own pace.
                let logs = partition.isr.iter().map(|id| records::served(world, &partition.name, *id));
                stopped.committed.insert(partition.name.clone(), logs.reduce(|a, b| &a & &b).unwrap_or_default());
            }
            if partition.isr.len() > 1 && !partition.allows_unclean_election {
                stopped.redundant.insert(partition.name);
            }
        }

        let is_clean = stop(world, is_crash);
        stopped.redundant.retain(|_| is_clean);
        stopped
    }

    /// Runs one trial in the stopped `world`. Returns `None` if `change` would not change `path`.
    pub(super) fn trial(
        &self,
        world: &mut World,
        node: NodeId,
        path: &str,
        change: PathChange,
    ) -> Option<Result<(), String>> {
        let action = |change| Action::ChangePath { node, path: path.into(), change };
        world.act(&action(change)).ok()?;
        world.set_tracing(false);
        world.nodes.iter_mut().for_each(|node| node.out.set_noting(true));

        let damage = print_action(&action(change));
        let mut messages = Messages::default();
        // An older copy of a log directory that was in use looks like the result of a power loss. So does any, if a
        // metadata snapshot during the start hides the broker's previous registration.
        let may_snapshot = world.scenario.node_config.metadata_log_max_record_bytes_between_snapshots < 1 << 20;
        let is_log_dir = path == ROOT || (path.starts_with('@') && !path.contains('/'));
        let mut is_clean = change != PathChange::Older || !is_log_dir || (have_markers(world) && !may_snapshot);
        if let Err(violation) = self.start(world, &mut messages, is_clean) {
            return Some(Err(format!("{violation}, after {damage}")));
        }

        is_clean &= stop(world, false);
        world.act(&action(PathChange::Undo)).ok()?;
        let result = self.start(world, &mut messages, is_clean);
        Some(result.map_err(|violation| format!("{violation}, after {damage} was undone")))
    }

    /// Starts the cluster, and checks the records that are intact now.
    fn start(&self, world: &mut World, messages: &mut Messages, is_clean: bool) -> Result<(), String> {
        let intact = records::stored(world);
        let problem = start(world, messages);
        let stored = records::stored(world);
        let headline = world.view().headline();

        for (name, committed) in &self.committed {
            if let Some((offset, _)) = committed.intersection(&intact).find(|record| !stored.contains(record)) {
                return Err(format!("{STAYS}: offset {offset} of {name} is gone"));
            }

            let partition = headline.iter().map(|it| &it.partition).find(|it| it.name == *name);
            let served = partition.map(|it| records::served(world, name, NodeId(it.leader))).unwrap_or_default();
            let is_down = problem.is_some() || partition.is_none_or(|it| it.isr.len() < it.replicas.len());
            let is_explained = (is_down && (messages.is_refused || messages.offline.contains(name)))
                || (messages.named.contains(name) && !(is_clean && self.redundant.contains(name)));
            if let Some((offset, _)) = committed.intersection(&intact).find(|record| !served.contains(record))
                && !is_explained
            {
                return Err(format!("{IS_SERVED}: offset {offset} of {name} is not served"));
            }
        }
        problem.filter(|_| !messages.is_refused).map_or(Ok(()), |problem| Err(format!("{RECOVERS}: {problem}")))
    }
}

/// Whether the records of `topic` are checked. The other internal topics delete records by themselves.
pub(super) fn is_checked(topic: &str) -> bool {
    !topic.starts_with("__") || topic == "__consumer_offsets"
}
