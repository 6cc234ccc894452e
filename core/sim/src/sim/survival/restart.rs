//! Stops and starts the cluster of a trial, and collects what its nodes report.

use std::{collections::BTreeSet, sync::Arc};

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    trace::{DirectoryChange, EventKind, TieredChange},
    view::Action,
};
use lab_server::raft::committed;
use lab_storage::log::checkpoint::CLEAN_SHUTDOWN;

use super::is_checked;
use crate::{program::Process, sim::World};

/// How long a start may make no progress, besides a broker session, before its result is judged.
const STALL_MS: u64 = 70_000;
/// The longest wait for a controlled shutdown.
const STOP_MS: u64 = 15_000;
/// The time for which a cluster keeps running after its start, in which retention could delete records.
const LINGER_MS: u64 = 2000;
const STEP_MS: u64 = 500;
const POLL_MS: u64 = 50;

/// The warnings and errors of the nodes.
#[derive(Default)]
pub(super) struct Messages {
    /// The partitions of which records were lost or set aside, in either start.
    pub named: BTreeSet<TopicPartition>,
    /// The partitions with a replica that is offline in this start.
    pub offline: BTreeSet<TopicPartition>,
    /// Whether a node or a log directory is down in this start, with an error that says why.
    pub is_refused: bool,
    /// Whether a node stays out of the cluster in this start, because it or the quorum has lost committed metadata.
    pub keeps_metadata: bool,
    /// The nodes that this start has launched so far.
    pub launched: BTreeSet<NodeId>,
}

pub(super) fn servers(world: &World) -> Vec<NodeId> {
    [&world.scenario.controllers[..], &world.scenario.brokers].concat()
}

/// Returns a copy of the stopped `world` whose nodes will start as Kafka's do.
pub(super) fn without_safeguards(world: &World) -> World {
    let mut unguarded = world.without_history();
    Arc::make_mut(&mut unguarded.scenario).has_safeguards = false;
    unguarded
}

fn is_running(world: &World, id: NodeId) -> bool {
    world.nodes.iter().any(|node| node.id == id && node.process.is_some())
}

/// Whether every log directory of every broker has a clean shutdown marker.
pub(super) fn have_markers(world: &World) -> bool {
    let mut disks = world.scenario.brokers.iter().filter_map(|id| world.disk(*id));
    disks.all(|disk| disk.files().filter(|(path, _)| path.ends_with(CLEAN_SHUTDOWN)).count() == world.scenario.disks)
}

/// Ends the clients, the brokers and the controllers, in this order. Returns whether the brokers shut down cleanly.
pub(super) fn stop(world: &mut World, is_crash: bool) -> bool {
    // An action is rejected if its process has already ended.
    let scenario = world.scenario.clone();
    for client in &scenario.clients {
        let _ = world.act(&Action::Kill { node: client.id() });
    }
    for nodes in [&scenario.brokers, &scenario.controllers] {
        for &node in nodes {
            let _ = world.act(&if is_crash { Action::Kill { node } } else { Action::Stop { node } });
        }
        for _ in 0..STOP_MS / STEP_MS {
            if nodes.iter().any(|id| is_running(world, *id)) {
                world.run_for(STEP_MS);
            }
        }
        for &node in nodes {
            let _ = world.act(&Action::Kill { node });
        }
    }
    have_markers(world)
}

/// Starts the controllers and `brokers`, and runs until the cluster has recovered or makes no more progress. Returns what
/// remains wrong.
pub(super) fn start(world: &mut World, brokers: &[NodeId], messages: &mut Messages) -> Option<String> {
    let mut seen = world.events().len();
    for node in world.scenario.controllers.clone() {
        launch(world, node, messages);
    }

    // The order in which brokers are fenced and unfenced decides elections, so both runs of a trial need the same one.
    let turn_ms = STOP_MS + 2 * world.scenario.node_config.broker_session_timeout_ms;
    if !brokers.iter().any(|id| messages.launched.contains(id)) {
        run_until(world, turn_ms, are_all_fenced);
    }
    for &node in brokers {
        launch(world, node, messages);
        run_until(world, turn_ms, |world| is_listening(world, node) || !is_running(world, node));
    }

    let patience_ms = STALL_MS + 2 * world.scenario.node_config.broker_session_timeout_ms;
    let mut exiting = Vec::new();
    let mut last = None;
    let mut unchanged_ms = 0;
    loop {
        world.run_for(STEP_MS);
        messages.read(world, seen);
        // After a crash, the old broker session can outlast the time for a registration.
        let timed_out = world.events_since(seen).filter(|it| matches!(it.kind, EventKind::RegistrationTimedOut { .. }));
        exiting.extend(timed_out.map(|event| event.node).filter(|_| !messages.is_refused));
        seen = world.events().len();
        for node in exiting.extract_if(.., |id| !is_running(world, *id)).collect::<Vec<_>>() {
            let _ = world.act(&Action::Start { node });
        }

        let problem = first_problem(world, brokers, messages);
        unchanged_ms = if problem == last { unchanged_ms + STEP_MS } else { 0 };
        if unchanged_ms >= if problem.is_some() { patience_ms } else { LINGER_MS } {
            return problem;
        }
        last = problem;
    }
}

fn launch(world: &mut World, node: NodeId, messages: &mut Messages) {
    let is_new = messages.launched.insert(node);
    if is_new && let Err(error) = world.act(&Action::Start { node }) {
        messages.is_refused = true;
        messages.keeps_metadata |= error.contains(committed::FILE);
        // The attempt may have changed files, so the run's link must repeat it.
        world.actions.push((world.now(), Action::Start { node }));
    }
}

fn run_until(world: &mut World, limit_ms: u64, is_done: impl Fn(&World) -> bool) {
    let limit = world.now().plus_ms(limit_ms);
    while world.now() < limit && world.halted().is_none() && !is_done(world) {
        world.run_for(POLL_MS);
    }
}

fn is_listening(world: &World, id: NodeId) -> bool {
    world.nodes.iter().any(|node| node.id == id && node.listening)
}

fn are_all_fenced(world: &World) -> bool {
    world.nodes.iter().any(|node| match &node.process {
        Some(Process::Controller(controller)) => {
            let is_current = controller.image().offset() + 1 >= controller.raft().log_end_offset();
            controller.raft().is_leader() && is_current && controller.image().brokers().all(|broker| broker.fenced)
        }
        _ => false,
    })
}

/// Describes the first partition that is not replicated to all its replicas on `brokers`, although none of them reports
/// being offline.
fn first_problem(world: &World, brokers: &[NodeId], messages: &Messages) -> Option<String> {
    let view = world.view();
    if view.running_controller().is_none() {
        return Some("no controller is active".into());
    }
    if let Some(id) = brokers.iter().find(|id| !is_listening(world, **id)) {
        return Some(format!("broker {id} does not serve"));
    }

    let partitions = view.headline().into_iter().map(|it| it.partition);
    partitions.filter(|it| !messages.offline.contains(&it.name)).find_map(|it| {
        let leader = view.replica(NodeId(it.leader), &it.name).filter(|replica| replica.is_leader);
        let present = it.replicas.iter().filter(|id| brokers.contains(id)).count();
        // The absent broker may be the only one that can lead, or be needed for `min.insync.replicas`.
        let lacks_broker = present < it.replicas.len();
        if lacks_broker && it.leader < 0 {
            return None;
        }

        let is_committed = leader
            .is_some_and(|it| it.high_watermark == it.log_end_offset || lacks_broker || !is_checked(&it.name.topic));
        let ends: Vec<_> = it.replicas.iter().map(|id| Some(view.replica(*id, &it.name)?.log_end_offset)).collect();
        (!is_committed || it.isr.len() < present)
            .then(|| format!("{} has leader {} and ISR {:?}, and its logs end at {ends:?}", it.name, it.leader, it.isr))
    })
}

impl Messages {
    /// Adds the events of `world` from the index `first` on.
    fn read(&mut self, world: &World, first: usize) {
        for event in world.events_since(first) {
            if let EventKind::Tiered(event) = &event.kind
                && matches!(event.change, TieredChange::Unaccounted { .. })
            {
                self.named.insert(event.partition.clone());
            }
            let EventKind::Directory(event) = &event.kind else { continue };
            match event.change {
                DirectoryChange::MetadataLost { .. } => {
                    self.is_refused = true;
                    self.keeps_metadata = true;
                }
                DirectoryChange::Failed { .. } => self.is_refused = true,
                DirectoryChange::ReplicaDamaged { .. } => self.offline.extend(event.partition.clone()),
                DirectoryChange::RecordsSetAside { .. }
                | DirectoryChange::UnknownSetAside { .. }
                | DirectoryChange::DamagedSetAside
                | DirectoryChange::SetAside
                | DirectoryChange::Recreated
                | DirectoryChange::Incomplete { .. } => self.named.extend(event.partition.clone()),
                _ => {}
            }
        }
    }
}
