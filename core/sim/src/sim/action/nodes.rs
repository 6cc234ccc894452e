//! The names by which an action refers to nodes.

use lab_common::id::NodeId;
use lab_runtime::view::{ClientView, ClusterView, ExternalKind};

use crate::sim::parse_node;

/// Returns the ID and the name of each client and each external system, such as a database. A name is one word, such as
/// `A` or `queue-broker`, so that actions can use it.
pub fn client_names(view: &ClusterView) -> Vec<(NodeId, String)> {
    let clients = view.clients.iter().map(ClientView::who).map(|client| (client.id, client.name.to_owned()));
    clients.chain(view.externals.iter().map(|it| (it.id, external_name(it.kind)))).collect()
}

/// Returns the node that `word` stands for: an ID, or a name in `view`. Without a view, names stand for the IDs that
/// scenarios give them. The error continues the words "the action".
pub fn node_named(word: &str, view: Option<&ClusterView>) -> Result<NodeId, String> {
    let expected = if word == "registry" { "schema-registry" } else { word };
    let Some(view) = view else {
        let external = || ExternalKind::ALL.into_iter().find(|kind| external_name(*kind) == expected);
        let node = parse_node(word).or_else(|| external().map(ExternalKind::id));
        return node.ok_or_else(|| format!("has {word:?} where a node belongs, such as 1, A or P1"));
    };

    let names = client_names(view);
    let named = || names.iter().find(|(_, name)| name == expected).map(|(id, _)| *id);
    word.parse().ok().map(NodeId).or_else(named).ok_or_else(|| {
        let names = Vec::from_iter(names.iter().map(|(_, name)| name.as_str())).join(", ");
        let names = if names.is_empty() { names } else { format!("; names are {names}") };
        format!("has {word:?}, which is not a node id or a client name; brokers are {}{names}", list(&broker_ids(view)))
    })
}

pub(super) fn broker_ids(view: &ClusterView) -> Vec<NodeId> {
    view.nodes.iter().filter(|node| node.broker.is_some()).map(|node| node.id).collect()
}

pub(super) fn list(ids: &[NodeId]) -> String {
    Vec::from_iter(ids.iter().map(NodeId::to_string)).join(", ")
}

fn external_name(kind: ExternalKind) -> String {
    kind.name().replace(' ', "-")
}
