//! Describes the faults of the servers, and one concern of the diagnosis, as variables for the bank's templates.

use lab_common::id::{NodeId, NodeKind};
use lab_diagnosis::{
    cluster::{brokers, controllers},
    status::{Health, directories},
};
use lab_runtime::{
    trace::Names,
    view::{ClientView, ClusterView, NodeView, ProcessState, RemoteStorageFault},
};
use lab_sim::goal::Value;

use super::subject::{Subject, quoted};

/// The variables that this module defines. Those from `problem` on are `none` for a general question.
pub(super) const VARIABLES: &str = "cuts paused down_nodes unwritable foreign_nodes unregistered cluster_id remote_delay_ms \
    problem harmed countdown_ms old_leader new_leader election_basis wrong_address failed_directory \
    culprit culprit_name culprit_label culprit_role culprit_state peer peer_name peer_label peer_role peer_state";

pub(super) fn describe_servers(subject: &mut Subject, view: &ClusterView) {
    let cuts = view.links.iter().filter(|link| link.cut).flat_map(|it| [vec![it.a, it.b], vec![it.b, it.a]]);
    subject.set("cuts", Value::List(cuts.map(Value::from).collect()));

    let nodes = |matches: &dyn Fn(&NodeView) -> bool| -> Value {
        Vec::from_iter(view.nodes.iter().filter(|node| matches(node)).map(|node| node.id)).into()
    };
    subject.set("paused", nodes(&|node| node.process == ProcessState::Paused));
    subject.set("down_nodes", nodes(&|node| node.process == ProcessState::Down));
    subject.set("unwritable", nodes(&has_storage_error));
    // `attach` cannot read a broker epoch.
    let has_epochs = subject.variables.0.get("attached") == Some(&Value::Bool(false));
    subject
        .set("unregistered", nodes(&|node| has_epochs && node.broker.as_ref().is_some_and(|it| it.broker_epoch < 0)));

    if let Some(id) = controllers(view).find_map(|node| node.cluster_id.as_deref()) {
        subject.set("cluster_id", id.into());
        subject.set("foreign_nodes", nodes(&|node| node.cluster_id.as_deref().is_some_and(|own| own != id)));
    }
    if let Some(RemoteStorageFault::Slow { ms }) = view.remote_storage.as_ref().map(|store| store.fault) {
        subject.set("remote_delay_ms", ms.into());
    }
}

pub(super) fn describe_concern(subject: &mut Subject, view: &ClusterView, concern: &Health) {
    subject.set("problem", problem_name(concern).into());
    subject.set("harmed", concern.records.into());
    subject.set("countdown_ms", concern.countdown.map(|(_, ms)| ms).into());
    if let Some(election) = concern.election {
        subject.set("old_leader", election.previous.into());
        subject.set("new_leader", election.elected.into());
        subject.set("election_basis", election.basis.map(<&str>::from).into());
    }

    for (prefix, id) in [("culprit", concern.culprit), ("peer", concern.peer)] {
        if let Some(id) = id {
            describe_party(subject, view, prefix, id);
        }
    }

    let Some((node, broker)) = brokers(view).find(|(node, _)| Some(node.id) == concern.culprit) else { return };
    subject.set("wrong_address", node.wrong_address.as_deref().map(quoted).unwrap_or_default());
    let failed = directories::numbered(broker).find(|(_, directory)| directory.is_offline);
    subject.set("failed_directory", failed.map(|(number, _)| number).into());
}

/// Returns the name by which the bank refers to the problem of `concern`.
pub(super) fn problem_name(concern: &Health) -> String {
    format!("{:?}", concern.problem)
}

fn describe_party(subject: &mut Subject, view: &ClusterView, prefix: &str, id: NodeId) {
    let client = view.clients.iter().map(ClientView::who).find(|it| it.id == id && !it.foreign);
    let external = view.externals.iter().find(|it| it.id == id).map(|it| it.process);
    let process = view.node(id).map(|node| node.process).or(client.as_ref().map(|it| it.process)).or(external);
    let role = view.kind(id).map(|kind| match kind {
        NodeKind::Broker | NodeKind::Combined => "broker",
        NodeKind::Controller => "controller",
        NodeKind::Producer => "producer",
        NodeKind::Consumer => "consumer",
        NodeKind::Application => "application",
        NodeKind::Admin | NodeKind::External => "external",
    });

    subject.set(prefix, id.into());
    subject.set(&format!("{prefix}_name"), client.map(|it| it.name).into());
    subject.set(&format!("{prefix}_label"), view.name(id).into());
    subject.set(&format!("{prefix}_role"), role.into());
    subject.set(&format!("{prefix}_state"), process.map(ProcessState::name).into());
}

fn has_storage_error(node: &NodeView) -> bool {
    node.broker.as_ref().is_some_and(|it| it.storage_error.is_some())
        || node.controller.as_ref().is_some_and(|it| it.storage_error.is_some())
}
