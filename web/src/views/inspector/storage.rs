//! The inspector's sections on remote storage and log directories: their state, and the Sandbox's buttons for them.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{
    Action, BrokerView, ClusterView, DirectoryFault, DirectoryView, ProcessState, RemoteSegmentState,
    RemoteSegmentView, RemoteStorageFault, ReplicaView,
};
use yew::prelude::*;

use crate::state::{
    context::sends,
    lab::{Lab, SandboxCommand},
    model::{self, directories, tiered},
};

/// Renders the remote tier of a leader replica, with its six newest segments.
pub(super) fn remote_tier(leader: &ReplicaView) -> Html {
    let Some(tier) = &leader.tiered else { return Html::default() };
    let row = |segment: &RemoteSegmentView| {
        let state = match segment.state {
            RemoteSegmentState::CopyStarted => "upload started",
            RemoteSegmentState::CopyFinished => "uploaded",
            RemoteSegmentState::DeleteStarted => "deleting",
        };
        html! { <tr><td>{ segment.start_offset }</td><td class="n">{ segment.end_offset }</td><td class="n">{ state }</td></tr> }
    };
    let pairs = [
        ("log start offset", leader.log_start_offset.to_string()),
        ("local log start offset", tier.local_log_start_offset.to_string()),
        ("stored", tiered::contents(tier.remote_segments, tier.remote_bytes)),
        ("waiting for upload", tiered::contents(tier.backlog_segments, tier.backlog_bytes)),
        ("remote reads", format!("{} done, {} waiting", tier.remote_reads, tier.pending_reads)),
    ];
    html! {
        <section class="block">
            <h3 data-word="tiered storage">{ "Remote tier" }</h3>
            <dl class="pairs">{ for pairs.map(|(name, value)| html! { <div><dt>{ name }</dt><dd>{ value }</dd></div> }) }</dl>
            if let Some(error) = &tier.error { <p class="small warn">{ format!("Last error: {error}") }</p> }
            <table><thead><tr><th>{ "from offset" }</th><th class="n">{ "to" }</th><th class="n">{ "state" }</th></tr></thead>
                <tbody>{ for tier.segments.iter().rev().take(6).map(row) }</tbody></table>
        </section>
    }
}

/// Renders a broker's log directories with their replicas, if it has several.
pub(super) fn log_directories(broker: &BrokerView) -> Html {
    let entry = |(number, directory): (usize, &DirectoryView)| {
        let held = broker.replicas.iter().filter(|it| it.directory == Some(number)).map(|it| it.name.to_string());
        let future = broker.replicas.iter().filter(|it| it.future.as_ref().is_some_and(|it| it.directory == number));
        let names: Vec<String> = (directory.holds_metadata.then(|| "the metadata log".into()).into_iter())
            .chain(held.chain(future.map(|it| format!("{} (future)", it.name))))
            .chain(directory.offline.iter().map(ToString::to_string))
            .collect();
        html! {
            <li><b>{ &directory.path }</b>{ ": " }<span class={directory.is_offline.then_some("warn")}>{ directories::state(directory) }</span><p class="dim">{ names.join(", ") }</p></li>
        }
    };
    html! {
        if !broker.directories.is_empty() {
            <section class="block"><h3 data-word="log directory">{ "Log directories" }</h3><ul class="small">{ for directories::numbered(broker).map(entry) }</ul></section>
        }
    }
}

/// Renders the buttons that inject faults into remote storage, and that move a partition's replicas between disks.
pub(super) fn partition_buttons(lab: &Lab, view: &ClusterView, partition: &TopicPartition) -> Html {
    let current = view.remote_storage.as_ref().map(|store| store.fault);
    let faults = [
        (RemoteStorageFault::Cut, "Cut off"),
        (RemoteStorageFault::Fail, "Reject requests"),
        (RemoteStorageFault::Slow { ms: 2000 }, "Add 2 s of latency"),
        (RemoteStorageFault::None, "Restore"),
    ];
    let faults = faults.into_iter().filter(|_| current.is_some());
    let faults = faults.map(|(fault, label)| (Action::RemoteStorage { fault }, label.to_owned()));
    let mut moves = Vec::new();
    for (node, broker) in model::brokers(view).filter(|(node, _)| node.process == ProcessState::Alive) {
        let targets = broker.replica(partition).into_iter().flat_map(|it| directories::moves(node.id, broker, it));
        moves.extend(targets.map(|(action, path)| (action, format!("To {path} on broker {}", node.id))));
    }
    html! { <>{ buttons(lab, "Faults of remote storage", faults.collect()) }{ buttons(lab, "Move a replica between disks", moves) }</> }
}

/// Renders the buttons that fail the disks of a running broker, or repair and replace those of one that is down.
pub(super) fn disk_buttons(lab: &Lab, view: &ClusterView, id: NodeId) -> Html {
    let Some((node, broker)) = model::brokers(view).find(|(node, _)| node.id == id) else { return Html::default() };
    let faults: &[_] = match node.process {
        ProcessState::Down => &[(DirectoryFault::Repair, "Repair"), (DirectoryFault::Replace, "Replace")],
        _ => &[(DirectoryFault::Fail, "Fail")],
    };
    let mut actions = Vec::new();
    for (directory, it) in directories::numbered(broker) {
        let action = |&(fault, verb): &(_, &str)| {
            (Action::Directory { node: id, directory, fault }, format!("{verb} {}", it.path))
        };
        actions.extend(faults.iter().map(action));
    }
    buttons(lab, "Disks", actions)
}

fn buttons(lab: &Lab, title: &'static str, actions: Vec<(Action, String)>) -> Html {
    if actions.is_empty() {
        return Html::default();
    }
    let button = |(action, label): (Action, String)| {
        html! { <button class="btn low" onclick={sends(lab, SandboxCommand::ActAndPlay(action))}>{ label }</button> }
    };
    html! { <section class="block" role="group" aria-label={title}><h3>{ title }</h3><p class="bench">{ for actions.into_iter().map(button) }</p></section> }
}
