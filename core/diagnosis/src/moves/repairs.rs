//! The repair of each standing fault.

use lab_common::{id::NodeId, order::Order, sorted::SortedMap};
use lab_runtime::{
    trace::{DirectoryChange, EventKind, Names},
    view::{Action, ClientView, ClusterView, DirectoryFault, LinkView, NodeView, ProcessState, RemoteStorageFault},
};

use super::{Move, Situation, access};
use crate::status::evidence::{last_transition, stops};

/// Returns the repairs, each before those that depend on it.
pub(super) fn all(situation: &Situation<'_>) -> Vec<Move> {
    let view = situation.view;
    let mut moves = Vec::from_iter(network(view));

    // A broker needs the quorum in order to register (KIP-631).
    let mut nodes: Vec<&NodeView> = view.nodes.iter().collect();
    // Only an eligible replica brings an offline partition back (KIP-966).
    let headlines = view.headline();
    let offline = || headlines.iter().map(|it| &it.partition).filter(|it| it.leader < 0);
    let is_eligible = |id| offline().any(|it| it.isr.contains(&id) || it.elr.contains(&id));
    nodes.order_by_key(|it| (it.controller.is_none(), !is_eligible(it.id)));
    for node in &nodes {
        let repair = rack(situation, &nodes, node)
            .or_else(|| disks(situation, node))
            .or_else(|| process(view, node.id, node.process));
        let new = repair.filter(|it| !moves.contains(it));
        moves.extend(new);
    }

    moves.extend(remote_storage(view));
    moves.extend(access::restore_acl(situation));
    moves.extend(view.externals.iter().filter_map(|it| process(view, it.id, it.process)));
    moves.extend(view.clients.iter().filter_map(|it| client(situation, it)));
    moves
}

fn network(view: &ClusterView) -> Option<Move> {
    let faulty: Vec<&LinkView> = view.links.iter().filter(|it| it.cut || it.extra_ms > 0).collect();
    let first = faulty.first()?;

    let is_isolated = |id: &NodeId| faulty.len() > 1 && faulty.iter().all(|it| it.cut && [it.a, it.b].contains(id));
    let isolated = [first.a, first.b].into_iter().find(is_isolated);
    let label = isolated.map_or("Heal the network".into(), |id| format!("Reconnect {}", view.name(id)));
    Some(Move::new(&label, "Every network link works again.", vec![Action::Heal]))
}

/// Starts the rack of `node`, if all of it has lost power.
fn rack(situation: &Situation<'_>, nodes: &[&NodeView], node: &NodeView) -> Option<Move> {
    let name = node.rack.as_ref()?;
    last_transition(&situation.actions, node.id).filter(|it| it.kind == EventKind::PowerLost)?;
    let inside = nodes.iter().filter(|it| it.rack == node.rack);
    let can_start = inside.clone().all(|it| it.process == ProcessState::Down && disks(situation, it).is_none());

    let starts = inside.map(|it| Action::Start { node: it.id });
    can_start.then(|| {
        Move::new(&format!("Switch on rack {name}"), "Its nodes start, and their replicas catch up.", starts.collect())
    })
}

/// Undoes the injected faults of a node's disks, which its view shows only while it runs.
fn disks(situation: &Situation<'_>, view: &NodeView) -> Option<Move> {
    let node = view.id;
    let undo = |directory, fault| Some(Action::Directory { node, directory, fault });

    // The repair that each log directory needs, where 0 stands for all of them.
    let mut failed = SortedMap::new();
    let mut full = SortedMap::new();
    for action in situation.actions.iter().filter(|it| it.node == node) {
        match &action.kind {
            EventKind::DiskFailed => failed = SortedMap::from_iter([(0, Some(Action::DiskReplace { node }))]),
            EventKind::DiskReplaced => failed.clear(),
            EventKind::DiskFull { full: is_full } => {
                full.insert(0, is_full.then_some(Action::DiskFull { node, full: false }));
            }
            EventKind::Directory(it) if let DirectoryChange::Injected { fault } = it.change => {
                match fault {
                    DirectoryFault::Fail => failed.insert(it.directory, undo(it.directory, DirectoryFault::Repair)),
                    DirectoryFault::Withhold => failed.insert(it.directory, undo(it.directory, DirectoryFault::Return)),
                    DirectoryFault::Repair | DirectoryFault::Replace | DirectoryFault::Return => {
                        failed.remove(&it.directory)
                    }
                    DirectoryFault::Fill => full.insert(it.directory, undo(it.directory, DirectoryFault::Free)),
                    DirectoryFault::Free => full.remove(&it.directory),
                };
            }
            _ => {}
        }
    }

    if let Some(free) = full.into_values().flatten().next() {
        return Some(Move::new(
            &format!("Free space on {}", situation.view.name(node)),
            "Appends can succeed again.",
            vec![free],
        ));
    }
    if failed.is_empty() {
        return None;
    }

    // A log directory stays offline until its broker restarts (KIP-112).
    let mut actions = Vec::from_iter((view.process != ProcessState::Down).then_some(Action::Kill { node }));
    actions.extend(failed.into_values().flatten());
    actions.push(Action::Start { node });
    Some(Move::new(
        &format!("Repair broker {node}'s disk"),
        "The broker restarts with a working disk, and catches up.",
        actions,
    ))
}

fn remote_storage(view: &ClusterView) -> Option<Move> {
    let fault = RemoteStorageFault::None;
    view.remote_storage.as_ref().filter(|it| it.fault != fault)?;
    Some(Move::new(
        "Restore remote storage",
        "The leaders upload their backlog.",
        vec![Action::RemoteStorage { fault }],
    ))
}

fn client(situation: &Situation<'_>, client: &ClientView) -> Option<Move> {
    let who = Some(client.who()).filter(|it| !it.foreign)?;
    let stop = last_transition(&situation.actions, who.id).filter(|it| stops(&it.kind))?;

    // Scaling a group down is no fault, as long as a member remains.
    let consumers = situation.view.consumers();
    let group = consumers.clone().find(|it| it.id == who.id).and_then(|it| it.group_id.as_ref());
    let is_replaced = group.is_some()
        && consumers.filter(|it| it.process == ProcessState::Alive).any(|it| it.group_id.as_ref() == group);
    process(situation.view, who.id, who.process).filter(|_| stop.kind != EventKind::StopAsked || !is_replaced)
}

fn process(view: &ClusterView, node: NodeId, state: ProcessState) -> Option<Move> {
    let (verb, hint, action) = match state {
        ProcessState::Down if view.node(node).is_some() => {
            ("Start", "It recovers its logs, and fetches what it has missed.", Action::Start { node })
        }
        ProcessState::Down => ("Start", "A new process resumes its work.", Action::Start { node }),
        ProcessState::Paused => {
            ("Resume", "It continues with the state that it had before the pause.", Action::Resume { node })
        }
        ProcessState::Alive | ProcessState::Stopping => return None,
    };
    Some(Move::new(&format!("{verb} {}", view.name(node)), hint, vec![action]))
}
