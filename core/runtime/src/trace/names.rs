//! Who is who: what sentences call a node or a client.

use lab_common::id::{NodeId, NodeKind};

/// Knows the nodes and clients of a cluster, because whoever made them said what they are.
pub trait Names {
    /// What it is, and its name if it has one. `None`: a client of somebody else.
    fn known(&self, id: NodeId) -> Option<(NodeKind, &str)>;

    /// What people call it: "broker 1001", "controller 101", "P1", "consumer A".
    fn name(&self, id: NodeId) -> String {
        match self.known(id) {
            Some((NodeKind::Broker | NodeKind::Combined, _)) => format!("broker {id}"),
            Some((NodeKind::Controller, _)) => format!("controller {id}"),
            Some((NodeKind::Producer, name)) => name.into(),
            Some((NodeKind::Consumer, name)) => format!("consumer {name}"),
            Some((NodeKind::Application, name)) => format!("application {name}"),
            Some((NodeKind::Admin, _)) => "the admin".into(),
            None => "a client".into(),
        }
    }

    fn kind(&self, id: NodeId) -> Option<NodeKind> {
        self.known(id).map(|(kind, _)| kind)
    }
}

/// A node that knows itself and nobody else.
impl Names for (NodeId, NodeKind) {
    fn known(&self, id: NodeId) -> Option<(NodeKind, &str)> {
        (self.0 == id).then_some((self.1, ""))
    }
}
