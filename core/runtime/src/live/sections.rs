//! Incremental view updates: the view is split into sections, and only changed sections are sent.

use lab_common::id::{NodeId, NodeKind, TopicPartition};
use serde::{Deserialize, Serialize};

use crate::{
    machine::Time,
    view::{
        BrokerView, ClientView, ClusterView, ConnectionView, ControllerView, LinkView, NodeView, Preset, ProcessState,
        RemoteStorageView, ReplicaView,
    },
};

/// An incremental update of a `ClusterView`: the parts that changed since the previous update.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Update {
    /// The update's sequence number. It starts at 1 on each connection and increases by one with each update.
    pub version: u64,
    pub at: Time,
    /// The total number of trace events that the cluster has recorded so far.
    pub events: u64,
    pub sections: Vec<Section>,
}

/// A part of a `ClusterView` that is sent on its own when it changes. The receiver replaces its previous value of that
/// part.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "section", rename_all = "snake_case")]
pub enum Section {
    /// The section of the cluster view that holds a node's identity and process state. The node's broker and controller
    /// state are separate sections, `Broker` and `Controller`.
    Node {
        id: NodeId,
        kind: NodeKind,
        process: ProcessState,
        address: String,
        pid: Option<u32>,
        rack: Option<String>,
    },
    /// The node has stopped reporting, or reports again.
    Stale {
        id: NodeId,
        is_stale: bool,
    },
    /// The node was removed from the cluster.
    NoNode {
        id: NodeId,
    },
    Controller {
        node: NodeId,
        view: Option<Box<ControllerView>>,
    },
    /// The state of the broker on `node`, or `None` if the node has no broker state. The broker's replicas and client
    /// connections are omitted, because they are sent in the `Replica` and `Clients` variants.
    Broker {
        node: NodeId,
        view: Option<Box<BrokerView>>,
    },
    Replica {
        node: NodeId,
        view: Box<ReplicaView>,
    },
    /// The node no longer hosts this replica.
    NoReplica {
        node: NodeId,
        name: TopicPartition,
    },
    Clients {
        node: NodeId,
        views: Vec<ConnectionView>,
    },
    Links {
        views: Vec<LinkView>,
    },
    Presets {
        views: Vec<Preset>,
    },
    /// The state of Kafka Lab's own clients, as opposed to external applications.
    LabClients {
        views: Vec<ClientView>,
    },
    RemoteStorage {
        view: Option<Box<RemoteStorageView>>,
    },
}

/// The server's side of incremental view updates. It remembers the last `ClusterView` sent and computes what has
/// changed since.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    version: u64,
    sent: ClusterView,
}

impl Changes {
    /// Returns the parts of `view` that differ from the last view sent, and remembers `view` as sent. Returns `None` if
    /// nothing changed. The first call always returns an update.
    pub fn of(&mut self, view: &ClusterView) -> Option<Update> {
        let mut sections = Vec::new();
        for node in &view.nodes {
            changes_of_node(node, self.sent.node(node.id), &mut sections);
        }
        let removed = self.sent.nodes.iter().filter(|node| view.node(node.id).is_none());
        sections.extend(removed.map(|node| Section::NoNode { id: node.id }));
        if view.links != self.sent.links {
            sections.push(Section::Links { views: view.links.clone() });
        }
        if view.presets != self.sent.presets {
            sections.push(Section::Presets { views: view.presets.clone() });
        }
        if view.clients != self.sent.clients {
            sections.push(Section::LabClients { views: view.clients.clone() });
        }
        if view.remote_storage != self.sent.remote_storage {
            sections.push(Section::RemoteStorage { view: view.remote_storage.clone() });
        }
        if sections.is_empty() && self.version > 0 {
            return None;
        }
        self.version += 1;
        self.sent.clone_from(view);
        Some(Update { version: self.version, at: view.at, events: view.events, sections })
    }
}

fn changes_of_node(node: &NodeView, sent: Option<&NodeView>, sections: &mut Vec<Section>) {
    let id = node.id;
    let process = |n: &NodeView| (n.kind, n.process, n.pid, n.address.clone(), n.rack.clone());
    if sent.map(process) != Some(process(node)) {
        let (kind, process, pid, address, rack) = process(node);
        sections.push(Section::Node { id, kind, process, address, pid, rack });
    }
    if node.is_stale != sent.is_some_and(|n| n.is_stale) {
        sections.push(Section::Stale { id, is_stale: node.is_stale });
    }
    if node.controller != sent.and_then(|n| n.controller.clone()) {
        sections.push(Section::Controller { node: id, view: node.controller.clone().map(Box::new) });
    }
    let before = sent.and_then(|n| n.broker.as_ref());
    let Some(broker) = &node.broker else {
        if before.is_some() {
            sections.push(Section::Broker { node: id, view: None });
        }
        return;
    };
    if before.map(broker_summary) != Some(broker_summary(broker)) {
        sections.push(Section::Broker { node: id, view: Some(Box::new(broker_summary(broker))) });
    }
    if before.map(|b| &b.clients) != Some(&broker.clients) {
        sections.push(Section::Clients { node: id, views: broker.clients.clone() });
    }
    let known = before.map(|b| b.replicas.as_slice()).unwrap_or_default();
    for replica in &broker.replicas {
        if before.and_then(|b| b.replica(&replica.name)) != Some(replica) {
            sections.push(Section::Replica { node: id, view: Box::new(replica.clone()) });
        }
    }
    for gone in known.iter().filter(|known| broker.replica(&known.name).is_none()) {
        sections.push(Section::NoReplica { node: id, name: gone.name.clone() });
    }
}

/// Returns a copy of `broker` without its replicas and client connections, which are sent as separate updates.
fn broker_summary(broker: &BrokerView) -> BrokerView {
    BrokerView {
        state: broker.state,
        broker_epoch: broker.broker_epoch,
        fenced: broker.fenced,
        metadata_offset: broker.metadata_offset,
        controller: broker.controller,
        storage_error: broker.storage_error.clone(),
        groups: broker.groups.clone(),
        transactions: broker.transactions.clone(),
        parked: broker.parked.clone(),
        directories: broker.directories.clone(),
        delayed_produces: broker.delayed_produces,
        deadlines: broker.deadlines.clone(),
        ..BrokerView::default()
    }
}

/// The receiver's side of incremental view updates. It rebuilds the full `ClusterView` by applying each `Update` in
/// order.
#[derive(Clone, Debug, Default)]
pub struct Assembly {
    version: u64,
    view: ClusterView,
}

impl Assembly {
    pub fn view(&self) -> &ClusterView {
        &self.view
    }

    /// Applies an update.
    ///
    /// # Errors
    /// Returns a message, and leaves the view unchanged, if an earlier update is missing.
    pub fn apply(&mut self, update: Update) -> Result<(), String> {
        if update.version != self.version + 1 {
            return Err(format!(
                "received update {} after update {}: the view is incomplete",
                update.version, self.version
            ));
        }
        self.version = update.version;
        self.view.at = update.at;
        self.view.events = update.events;
        for section in update.sections {
            self.replace(section, update.at);
        }
        Ok(())
    }

    fn replace(&mut self, section: Section, at: Time) {
        match section {
            Section::Node { id, kind, process, address, pid, rack } => {
                let node = self.node(id);
                node.kind = kind;
                node.process = process;
                node.address = address;
                node.pid = pid;
                node.rack = rack;
            }
            Section::Stale { id, is_stale } => self.node(id).is_stale = is_stale,
            Section::NoNode { id } => self.view.nodes.retain(|node| node.id != id),
            Section::Controller { node, view } => {
                let node = self.node(node);
                node.controller = view.map(|view| *view);
                node.as_of = at;
            }
            Section::Broker { node, view } => {
                let node = self.node(node);
                node.as_of = at;
                node.broker = view.map(|view| {
                    let before = node.broker.take().unwrap_or_default();
                    BrokerView { replicas: before.replicas, clients: before.clients, ..*view }
                });
            }
            Section::Replica { node, view } => {
                let node = self.node(node);
                node.as_of = at;
                let replicas = &mut node.broker.get_or_insert_default().replicas;
                match replicas.binary_search_by(|r| r.name.cmp(&view.name)) {
                    Ok(index) => replicas[index] = *view,
                    Err(index) => replicas.insert(index, *view),
                }
            }
            Section::NoReplica { node, name } => {
                if let Some(broker) = &mut self.node(node).broker {
                    broker.replicas.retain(|r| r.name != name);
                }
            }
            Section::Clients { node, views } => self.node(node).broker.get_or_insert_default().clients = views,
            Section::Links { views } => self.view.links = views,
            Section::RemoteStorage { view } => self.view.remote_storage = view,
            Section::Presets { views } => self.view.presets = views,
            Section::LabClients { views } => self.view.clients = views,
        }
    }

    fn node(&mut self, id: NodeId) -> &mut NodeView {
        let nodes = &mut self.view.nodes;
        let index = nodes.binary_search_by_key(&id, |node| node.id).unwrap_or_else(|index| {
            nodes.insert(index, NodeView { id, ..NodeView::default() });
            index
        });
        &mut nodes[index]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::RecordView;

    fn replica(partition: i32, log_end_offset: i64) -> ReplicaView {
        let tail = (0..log_end_offset).map(|offset| RecordView { offset, ..RecordView::default() }).collect();
        ReplicaView { name: TopicPartition::new("orders", partition), log_end_offset, tail, ..ReplicaView::default() }
    }

    fn cluster(replicas: Vec<ReplicaView>) -> ClusterView {
        let broker = BrokerView { replicas, metadata_offset: 7, ..BrokerView::default() };
        let one = NodeView { id: NodeId(1), broker: Some(broker), ..NodeView::default() };
        let controller = Some(ControllerView { epoch: 3, ..ControllerView::default() });
        let other = NodeView { id: NodeId(101), controller, ..NodeView::default() };
        ClusterView { nodes: vec![one, other], ..ClusterView::default() }
    }

    #[test]
    fn only_what_changed_is_sent_and_the_view_is_whole() {
        let (mut changes, mut assembly) = (Changes::default(), Assembly::default());
        let mut send = |view: &ClusterView| {
            let update = changes.of(view)?;
            let text = serde_json::to_string(&update).unwrap();
            assembly.apply(serde_json::from_str(&text).unwrap()).unwrap();
            assert_eq!(assembly.view(), view);
            Some(update.sections.len())
        };
        let mut view = cluster(vec![replica(0, 3), replica(1, 5)]);
        assert_eq!(send(&view), Some(7), "two nodes, a controller, a broker, its clients, two replicas");
        assert_eq!(send(&view), None);
        view.nodes[0].broker.as_mut().unwrap().replicas[1] = replica(1, 6);
        assert_eq!(send(&view), Some(1));
        view.nodes[0].broker.as_mut().unwrap().replicas.remove(0);
        view.nodes[0].process = ProcessState::Down;
        view.links.push(LinkView { a: NodeId(1), b: NodeId(101), cut: true, ..LinkView::default() });
        assert_eq!(send(&view), Some(3));
        view.nodes[0].broker = None;
        view.nodes[1].controller.as_mut().unwrap().epoch = 4;
        assert_eq!(send(&view), Some(2));
        view.nodes.remove(0);
        assert_eq!(send(&view), Some(1));
    }

    #[test]
    fn a_missing_update_is_noticed() {
        let mut assembly = Assembly::default();
        assembly.apply(Update { version: 1, ..Update::default() }).unwrap();
        assert!(assembly.apply(Update { version: 3, ..Update::default() }).is_err());
    }
}
