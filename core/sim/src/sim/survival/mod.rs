//! Invariants of a stopped cluster whose files are damaged. Committed offsets count as records.
//!
//! 1. Kafka's behaviour is the floor: once the same nodes are back, the cluster serves every committed record that it
//!    serves without safeguards, at the same offset. Only a node that stays down to keep committed metadata is excused.
//! 2. A record that was intact stays on some disk.
//! 3. After damage to one path, such a record is served, unless a warning names its partition. After a clean stop with a
//!    second in-sync replica, only an error that keeps a node or replica down excuses it.
//! 4. The cluster recovers or says why not: after damage to one path, and whenever it recovers without safeguards.
//! 5. In a [`search`], nothing stays set aside of a partition with a second in-sync replica once it serves all its records.
//! 6. After a clean stop and damage to one segment, new writes take no committed offset, a finished transaction keeps its
//!    outcome, and the records of a second in-sync replica are served. After any other damage, a `read_committed`
//!    consumer meets none of those faults unless it does without safeguards.
//!
//! A trial damages one or two paths, and starts the cluster. One broker may follow much later. Damage to one path is then
//! undone, for another start. In another kind of trial, producers write instead (`writes.rs`). [`search`] tries every
//! path, and the fuzzer random ones.
//!
//! In a scripted test, the action is `change-path ID PATH CHANGE`, with `remove`, `empty`, `cut`, `flip`, `backup`,
//! `older` or `undo`. Damage turns the other checkers off, because they assume intact batches. The command `trial` runs a
//! whole trial of such an action.

mod reading;
mod records;
mod restart;
mod writes;

use std::collections::{BTreeMap, BTreeSet};

use lab_common::{
    id::{NodeId, TopicPartition},
    random,
};
use lab_runtime::view::{Action, PathChange};
use lab_storage::disposal::STRAY_SUFFIX;

pub(super) use self::records::{Records, partly_removed};
use self::{
    reading::Reading,
    records::Record,
    restart::{Messages, have_markers, servers, start, stop, without_safeguards},
};
use super::{World, check::Exemption, paths::ROOT, print_action};

const CHANGES: [PathChange; 5] =
    [PathChange::Remove, PathChange::Empty, PathChange::Cut, PathChange::Flip, PathChange::Older];

const FLOOR: &str = "safeguards serve every record that is served without them";
const STAYS: &str = "an intact record stays on some disk";
const IS_SERVED: &str = "an intact record is served or named";
const RECOVERS: &str = "a damaged cluster recovers or says why not";
const LEAVES_NOTHING: &str = "a repair leaves nothing set aside";

/// The circumstances of the trials in a [`search`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Conditions {
    /// Whether the cluster is killed instead of shut down.
    pub is_crash: bool,
    /// Whether one broker starts only after the others have been checked.
    pub has_late_broker: bool,
    /// Whether a second, random path of a broker is damaged too.
    pub has_second_damage: bool,
    /// Whether the first path is always a broker's segment, or a directory with segments.
    pub only_records: bool,
    /// Whether a [`search`] runs the trials with writes instead of the others.
    pub has_writes: bool,
}

/// Stops the cluster of `world`, and runs a trial for each kind of damage to each of its files and directories. Returns
/// the number of trials, and the violations. Neither retention nor compaction may be due for its records.
pub fn search(mut world: World, conditions: Conditions) -> (usize, Vec<String>) {
    let stopped = Stopped { has_every_record: true, ..Stopped::after(&mut world, conditions) };
    let mut rng = fastrand::Rng::with_seed(world.seed());
    let trial = if conditions.has_writes { Stopped::trial_with_writes } else { Stopped::trial };
    let mut trials = 0;
    let mut violations = Vec::new();
    for node in servers(&world) {
        let mut paths = world.paths(node);
        if conditions.only_records {
            let is_broker = world.scenario.brokers.contains(&node);
            paths.retain(|path| is_broker && holds_records(path) && !path.starts_with("__cluster_metadata"));
        }

        for path in paths {
            for change in CHANGES {
                // Each trial draws another position for its damage.
                world.fault_rng.u8(..);
                let damage = Damage { node, path: path.clone(), change };
                if let Some(result) = trial(&stopped, &mut world.without_history(), &damage, &mut rng) {
                    trials += 1;
                    violations.extend(result.err());
                }
            }
        }
    }
    (trials, violations)
}

/// Stops the cluster of `world`, and runs the trial of one `change-path` action. Returns the outcome as text.
pub(super) fn scripted_trial(world: &mut World, action: Action) -> Result<String, String> {
    let Action::ChangePath { node, path, change } = action else { return Err("expected `change-path`".into()) };
    let stopped = Stopped::after(world, Conditions::default());
    let mut rng = fastrand::Rng::with_seed(world.seed());
    let result = stopped.trial(world, &Damage { node, path, change }, &mut rng).ok_or("that changes nothing")?;

    let required: usize = stopped.committed.values().map(BTreeSet::len).sum();
    Ok(format!("required records: {required}; {}", result.err().unwrap_or_else(|| "the cluster survives".into())))
}

/// A change to one file or directory.
pub(super) struct Damage {
    node: NodeId,
    path: String,
    change: PathChange,
}

impl Damage {
    /// Returns any change to any path of one of `nodes`. Most paths are indexes, so the others are preferred.
    pub(super) fn random(world: &World, nodes: &[NodeId], rng: &mut fastrand::Rng) -> Self {
        let node = nodes[random::index(rng, nodes.len())];
        let mut paths = world.paths(node);
        if rng.bool() {
            paths.retain(|path| holds_records(path));
        }

        let path = paths.swap_remove(random::index(rng, paths.len()));
        Self { node, path, change: CHANGES[random::index(rng, CHANGES.len())] }
    }

    /// Returns the action as text, or `None` if it changed nothing.
    fn apply(&self, world: &mut World) -> Option<String> {
        let action = Action::ChangePath { node: self.node, path: self.path.clone(), change: self.change };
        world.act(&action).ok()?;
        Some(print_action(&action))
    }

    /// Whether the damage is to the only file that ties remote records to a log. No other replica can correct it.
    fn may_disown_remote_records(&self, world: &World) -> bool {
        self.path.ends_with("leader-epoch-checkpoint") && !world.remote.objects().is_empty()
    }

    /// Whether a broker cannot tell the result from that of a power loss. That holds for an older copy of a log
    /// directory that was in use, and for any if a metadata snapshot hides the broker's previous registration.
    fn resembles_power_loss(&self, world: &World) -> bool {
        let may_snapshot = world.scenario.node_config.metadata_log_max_record_bytes_between_snapshots < 1 << 20;
        let is_log_dir = self.path == ROOT || (self.path.starts_with('@') && !self.path.contains('/'));
        self.change == PathChange::Older && is_log_dir && (may_snapshot || !have_markers(world))
    }
}

fn holds_records(path: &str) -> bool {
    path == ROOT || path.ends_with(".log") || path.ends_with(char::is_numeric)
}

/// The state of a cluster at shutdown.
pub(super) struct Stopped {
    conditions: Conditions,
    committed: Records,
    readings: BTreeMap<TopicPartition, Reading>,
    /// The partitions that allow an unclean election.
    unclean: BTreeSet<TopicPartition>,
    has_dynamic_quorum: bool,
    /// Whether the files and their backups hold only those records, and none that was deleted or never committed.
    has_every_record: bool,
    /// The partitions that must be served after any damage, unless a node or replica reports that it stays down. They
    /// had a second in-sync replica, allow no unclean election, and were shut down cleanly.
    redundant: BTreeSet<TopicPartition>,
}

impl Stopped {
    /// Notes the committed records of the users' topics and of the groups, and stops every process.
    pub(super) fn after(world: &mut World, conditions: Conditions) -> Self {
        let mut stopped = Self {
            conditions,
            committed: records::committed(world),
            readings: reading::read_all(world),
            unclean: BTreeSet::new(),
            has_dynamic_quorum: world.quorum_leader().is_some_and(|(_, raft)| raft.kraft_version() > 0),
            has_every_record: false,
            redundant: BTreeSet::new(),
        };
        for partition in world.view().headline().into_iter().map(|it| it.partition) {
            if partition.allows_unclean_election {
                stopped.unclean.insert(partition.name);
            } else if partition.isr.len() > 1 {
                stopped.redundant.insert(partition.name);
            }
        }
        let removed = partly_removed(world);
        stopped.excuse(world, &removed);

        let is_clean = stop(world, conditions.is_crash);
        stopped.redundant.retain(|_| is_clean);
        stopped
    }

    /// No longer requires the `removed` records, which are a result of [`partly_removed`].
    pub(super) fn excuse(&mut self, world: &mut World, removed: &Records) {
        for (name, committed) in &mut self.committed {
            let Some(removed) = removed.get(name).filter(|it| !it.is_disjoint(committed)) else { continue };
            committed.retain(|record| !removed.contains(record));
            world.exempted.insert(Exemption::PartlyRemovedRecord.name());
        }
    }

    /// Runs one trial in the stopped `world`. Returns `None` if `damage` would change nothing.
    pub(super) fn trial(
        &self,
        world: &mut World,
        damage: &Damage,
        rng: &mut fastrand::Rng,
    ) -> Option<Result<(), String>> {
        let cause = self.inflict(world, damage, rng)?;
        let mut brokers = world.scenario.brokers.clone();
        let first = random::index(rng, brokers.len());
        brokers.rotate_left(first);
        let mut messages = Messages::default();
        let mut is_clean = !damage.resembles_power_loss(world) && !damage.may_disown_remote_records(world);
        if let Err(violation) = self.restart(world, &brokers, &mut messages, is_clean) {
            return Some(Err(format!("{violation}, after {cause}")));
        }
        if self.conditions.has_second_damage {
            return Some(Ok(()));
        }

        is_clean &= stop(world, false);
        Damage { path: damage.path.clone(), change: PathChange::Undo, ..*damage }.apply(world)?;
        let result = self.restart(world, &brokers, &mut messages, is_clean);
        Some(result.map_err(|violation| format!("{violation}, after {cause} was undone")))
    }

    /// Applies `damage`, and the second one if there is any. Returns them as text, or `None` if it changes nothing.
    fn inflict(&self, world: &mut World, damage: &Damage, rng: &mut fastrand::Rng) -> Option<String> {
        let brokers = world.scenario.brokers.clone();
        let mut cause = damage.apply(world)?;
        while self.conditions.has_second_damage && world.halted().is_none() {
            if let Some(second) = Damage::random(world, &brokers, rng).apply(world) {
                cause += &format!(" and {second}");
                break;
            }
        }

        world.set_tracing(false);
        world.nodes.iter_mut().for_each(|node| node.out.set_noting(true));
        Some(cause)
    }

    /// Starts the controllers and then the `brokers` in their order, and checks the invariants.
    fn restart(
        &self,
        world: &mut World,
        brokers: &[NodeId],
        messages: &mut Messages,
        is_clean: bool,
    ) -> Result<(), String> {
        let intact = records::stored(world);
        let unguarded = without_safeguards(world);
        *messages = Messages { named: std::mem::take(&mut messages.named), ..Messages::default() };

        let punctual = self.punctual(brokers);
        let mut problem = None;
        for count in punctual..=brokers.len() {
            problem = start(world, &brokers[..count], messages);
            self.compare(world, problem.as_deref(), messages, || {
                let mut baseline = unguarded.clone();
                let mut problem = None;
                for count in punctual..=count {
                    problem = start(&mut baseline, &brokers[..count], &mut Messages::default());
                }
                (baseline, problem)
            })
            .map_err(|violation| format!("{violation}, with the brokers {:?}", &brokers[..count]))?;
        }

        let stored = records::stored(world);
        for (name, committed) in &self.committed {
            if let Some((offset, _)) = committed.intersection(&intact).find(|record| !stored.contains(record)) {
                return Err(format!("{STAYS}: offset {offset} of {name} is gone"));
            }
        }

        // A voter that has lost its directory ID or its voter set is an observer, and cannot know that the others now lack
        // a majority (KIP-853). A second damage may have removed the only sign of the first.
        let lacks_majority = self.has_dynamic_quorum && world.quorum_leader().is_none();
        if lacks_majority || self.conditions.has_second_damage {
            return Ok(());
        }
        self.check_explained(world, &intact, messages, problem.is_some(), is_clean && punctual == brokers.len())?;
        if self.has_every_record && problem.is_none() && self.unserved(world).is_empty() {
            self.check_leftovers(world)?;
        }
        problem.filter(|_| !messages.is_refused).map_or(Ok(()), |problem| Err(format!("{RECOVERS}: {problem}")))
    }

    /// Returns how many of the `brokers` start together.
    fn punctual(&self, brokers: &[NodeId]) -> usize {
        brokers.len() - usize::from(self.conditions.has_late_broker && brokers.len() > 1)
    }

    /// Checks that `world` does no worse than the run without safeguards, which `run_baseline` returns with its problem.
    fn compare(
        &self,
        world: &World,
        problem: Option<&str>,
        messages: &Messages,
        run_baseline: impl FnOnce() -> (World, Option<String>),
    ) -> Result<(), String> {
        let unserved = self.unserved(world);
        if (unserved.is_empty() && problem.is_none()) || (problem.is_some() && messages.keeps_metadata) {
            return Ok(());
        }

        let (baseline, baseline_problem) = run_baseline();
        if let Some((name, (offset, _))) = unserved.difference(&self.unserved(&baseline)).next() {
            return Err(format!("{FLOOR}: offset {offset} of {name} is not served"));
        }
        match (problem, baseline_problem) {
            (Some(problem), None) if !messages.is_refused => Err(format!("{RECOVERS}: {problem}")),
            _ => Ok(()),
        }
    }

    /// Checks that a message explains each `intact` record that is not served.
    fn check_explained(
        &self,
        world: &World,
        intact: &BTreeSet<Record>,
        messages: &Messages,
        has_problem: bool,
        is_clean: bool,
    ) -> Result<(), String> {
        let headline = world.view().headline();
        for (name, (offset, _)) in self.unserved(world).into_iter().filter(|(_, record)| intact.contains(record)) {
            let partition = headline.iter().map(|it| &it.partition).find(|it| it.name == *name);
            let is_down = has_problem || partition.is_none_or(|it| it.isr.len() < it.replicas.len());
            let is_explained = (is_down && (messages.is_refused || messages.offline.contains(name)))
                || (messages.named.contains(name) && !(is_clean && self.redundant.contains(name)));
            if !is_explained {
                return Err(format!("{IS_SERVED}: offset {offset} of {name} is not served"));
            }
        }
        Ok(())
    }

    fn check_leftovers(&self, world: &World) -> Result<(), String> {
        let is_leftover = |path: &&String| {
            path.ends_with(STRAY_SUFFIX) && self.redundant.iter().any(|name| path.contains(&format!("{name}.")))
        };
        for &id in &world.scenario.brokers {
            if let Some(path) = world.paths(id).iter().find(is_leftover) {
                return Err(format!("{LEAVES_NOTHING}: broker {id} has {path}"));
            }
        }
        Ok(())
    }

    /// Returns the committed records that the leaders in `world` do not serve.
    fn unserved(&self, world: &World) -> BTreeSet<(&TopicPartition, Record)> {
        let view = world.view();
        let headline = view.headline();
        let mut unserved = BTreeSet::new();
        for (name, committed) in &self.committed {
            let leader = headline.iter().find(|it| it.partition.name == *name).map(|it| NodeId(it.partition.leader));
            let leader = leader.filter(|id| view.replica(*id, name).is_some_and(|replica| replica.is_leader));
            let served = leader.map(|id| records::served(world, name, id)).unwrap_or_default();
            unserved.extend(committed.difference(&served).map(|record| (name, *record)));
        }
        unserved
    }
}

/// Whether the records of `topic` are checked. The other internal topics delete records by themselves.
pub(super) fn is_checked(topic: &str) -> bool {
    !topic.starts_with("__") || topic == "__consumer_offsets"
}
