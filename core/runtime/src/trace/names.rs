//! Display names of nodes and clients.

use lab_common::id::{NodeId, NodeKind};

/// Resolves the IDs of a cluster's nodes and clients to their kinds and display names.
pub trait Names {
    /// Returns the kind and the configured name of the node or client with this `id`. The name may be empty. Returns
    /// `None` for an unknown id, such as that of a client outside Kafka Lab.
    fn known(&self, id: NodeId) -> Option<(NodeKind, &str)>;

    /// Returns the display name of the node or client with this `id`, such as "broker 1001" or "consumer A". A producer
    /// is shown by its name alone, and an unknown id as "a client".
    fn name(&self, id: NodeId) -> String {
        match self.known(id) {
            Some((NodeKind::Broker | NodeKind::Combined, _)) => format!("broker {id}"),
            Some((NodeKind::Controller, _)) => format!("controller {id}"),
            Some((NodeKind::Producer, name)) => name.into(),
            Some((NodeKind::Consumer, name)) => format!("consumer {name}"),
            Some((NodeKind::Application, name)) => format!("application {name}"),
            Some((NodeKind::Admin, _)) => "the admin".into(),
            Some((NodeKind::External, name)) => format!("the {name}"),
            None => "a client".into(),
        }
    }

    fn kind(&self, id: NodeId) -> Option<NodeKind> {
        self.known(id).map(|(kind, _)| kind)
    }
}

/// A minimal source of display names that knows only one node, given by its id and kind. Any other id is displayed as
/// "a client".
impl Names for (NodeId, NodeKind) {
    fn known(&self, id: NodeId) -> Option<(NodeKind, &str)> {
        (self.0 == id).then_some((self.1, ""))
    }
}
