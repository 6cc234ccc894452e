//! Display names of nodes and clients.

use lab_common::id::{NodeId, NodeKind};

/// Resolves the IDs of a cluster's nodes and clients to their kinds and display names.
pub trait Names {
    /// Returns the node's kind and its name, which may be empty. Returns `None` for an external client.
    fn known(&self, id: NodeId) -> Option<(NodeKind, &str)>;

    /// Returns the display name: "broker 1001", "controller 101", "P1", "consumer A".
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

/// Lets an (id, kind) pair supply the display name of that one node. All other ids are named as external clients.
impl Names for (NodeId, NodeKind) {
    fn known(&self, id: NodeId) -> Option<(NodeKind, &str)> {
        (self.0 == id).then_some((self.1, ""))
    }
}
