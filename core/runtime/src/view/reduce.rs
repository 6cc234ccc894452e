//! Cluster-wide state derived from the views of all nodes: the active controller, groups, clients and the headline.

use lab_common::{
    id::{NodeId, NodeKind, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use serde::{Deserialize, Serialize};

use super::{
    ApplicationView, ClientView, ClusterView, ConnectedClient, ConsumerView, GroupType, GroupView, NodeView,
    PartitionView, ProcessState, ProducerView, ReplicaView, TransactionView, clients::host_of,
};
use crate::trace::Names;

/// A summary of one partition: its state according to the active controller, plus the high watermark and log end offset
/// that its leader reports. Both offsets are -1 if the leader's state is unknown.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Headline {
    pub partition: PartitionView,
    pub high_watermark: i64,
    pub log_end_offset: i64,
}

impl Names for ClusterView {
    fn known(&self, id: NodeId) -> Option<(NodeKind, &str)> {
        let client = || self.clients.iter().map(ClientView::who).find(|client| client.id == id && !client.foreign);
        let node = self.node(id).map(|node| (node.kind, ""));
        let external = || self.externals.iter().find(|it| it.id == id).map(|it| (NodeKind::External, it.kind.name()));
        let mirrored = || match self.mirror.as_ref()? {
            _ if id == super::MirrorView::ID => Some((NodeKind::External, super::MirrorView::NAME)),
            mirror => mirror.backup.known(id),
        };
        node.or_else(|| client().map(|client| (client.kind, client.name))).or_else(external).or_else(mirrored)
    }
}

impl ClusterView {
    /// Returns the active controller, or `None` if no node claims that role. If several do, prefers a node that is
    /// running, and then the highest quorum epoch.
    pub fn active_controller(&self) -> Option<&NodeView> {
        let active = |n: &&NodeView| n.controller.as_ref().is_some_and(|c| c.active.is_some());
        let epoch = |n: &&NodeView| (n.process.runs(), n.controller.as_ref().map_or(-1, |c| c.epoch));
        self.nodes.iter().filter(active).max_by_key(epoch)
    }

    pub fn node(&self, id: NodeId) -> Option<&NodeView> {
        self.nodes.iter().find(|n| n.id == id)
    }

    /// A partition's replica, as the broker that holds it sees it.
    pub fn replica(&self, broker: NodeId, partition: &TopicPartition) -> Option<&ReplicaView> {
        self.node(broker)?.broker.as_ref()?.replica(partition)
    }

    pub fn producers(&self) -> impl Iterator<Item = &ProducerView> + Clone {
        self.clients.iter().filter_map(|client| if let ClientView::Producer(p) = client { Some(p) } else { None })
    }

    /// Returns all producers: the standalone ones and those inside read-process-write applications.
    pub fn writers(&self) -> impl Iterator<Item = &ProducerView> + Clone {
        self.producers().chain(self.applications().map(|application| &application.producer))
    }

    /// Returns all consumers: the standalone ones and those inside read-process-write applications.
    pub fn consumers(&self) -> impl Iterator<Item = &ConsumerView> + Clone {
        self.clients.iter().filter_map(|client| match client {
            ClientView::Consumer(consumer) => Some(consumer),
            ClientView::Application(application) => Some(&application.consumer),
            ClientView::Producer(_) => None,
        })
    }

    pub fn applications(&self) -> impl Iterator<Item = &ApplicationView> + Clone {
        self.clients.iter().filter_map(|client| if let ClientView::Application(a) = client { Some(&**a) } else { None })
    }

    /// Returns every client connected to a live broker, grouped by client ID and host.
    pub fn connected_clients(&self) -> Vec<ConnectedClient> {
        let mut clients: SortedMap<NodeId, ConnectedClient> = SortedMap::new();
        for node in self.nodes.iter().filter(|node| node.process == ProcessState::Alive) {
            for conn in node.broker.iter().flat_map(|broker| &broker.clients) {
                let id = ConnectedClient::id_of(&conn.client_id, &conn.address);
                let client = clients.entry(id).or_insert_with(|| ConnectedClient {
                    id,
                    client_id: conn.client_id.clone(),
                    host: host_of(&conn.address).into(),
                    ..ConnectedClient::default()
                });
                if client.brokers.last() != Some(&node.id) {
                    client.brokers.push(node.id);
                }
                if !conn.software.is_empty() {
                    client.software.clone_from(&conn.software);
                }
                for (api, version) in &conn.versions {
                    match client.versions.iter_mut().find(|(known, _)| known == api) {
                        Some((_, known)) => *known = *version,
                        None => client.versions.push((api.clone(), *version)),
                    }
                }
                client.requests += conn.requests;
                if conn.last_at >= client.last_at {
                    client.last_at = conn.last_at;
                    client.last_request.clone_from(&conn.last_request);
                }
                client.positions.extend(conn.positions.iter().cloned());
            }
        }
        let mut clients: Vec<ConnectedClient> = clients.into_values().collect();
        for client in &mut clients {
            client.positions.sort_by(|a, b| a.name.cmp(&b.name));
        }
        clients
    }

    /// Whether `broker`, which leads `partition` in `epoch` as far as it knows, may have been succeeded by a leader with
    /// newer state. The last report of a broker that is down counts too.
    pub(super) fn is_deposed(&self, broker: NodeId, partition: &TopicPartition, epoch: i32) -> bool {
        let mut replicas = self.nodes.iter().filter_map(|node| node.broker.as_ref()?.replica(partition));
        if replicas.any(|it| it.leader_epoch > epoch && it.leader != broker.0) {
            return true;
        }

        // The newest leader epoch has no effect until a replica learns of it. One in between may have had a leader
        // that has restarted, and reports no replicas yet.
        let active = self.active_controller().and_then(|node| node.controller.as_ref()?.active.as_ref());
        let mut partitions = active.iter().flat_map(|active| &active.partitions);
        partitions.any(|it| it.leader_epoch > epoch.saturating_add(1) && it.leader != broker.0 && it.name == *partition)
    }

    /// Returns each group as its current coordinator reports it, in the order of their IDs. That is the leader of the
    /// group's partition of `__consumer_offsets` in the newest leader epoch (`CoordinatorRuntime`).
    pub(super) fn coordinated_groups(&self) -> impl Iterator<Item = &GroupView> {
        let active = self.active_controller().and_then(|node| node.controller.as_ref()?.active.as_ref());
        let is_fenced = |id| active.is_some_and(|it| it.brokers.iter().any(|it| it.id == id && it.fenced));
        // An attached cluster reports no coordinator epoch.
        let claim = |group: &GroupView| (group.coordinator_epoch, !is_fenced(group.coordinator), group.generation);

        let mut newest: SortedMap<&str, &GroupView> = SortedMap::new();
        let brokers = self.nodes.iter().filter(|n| n.process != ProcessState::Down).filter_map(|n| n.broker.as_ref());
        for group in brokers.flat_map(|broker| &broker.groups) {
            let known = newest.entry(&group.id).or_insert(group);
            if claim(group) > claim(known) {
                *known = group;
            }
        }

        newest.into_values().filter(|group| {
            let led = group.stored_in.as_ref().zip(group.coordinator_epoch);
            !led.is_some_and(|(partition, epoch)| self.is_deposed(group.coordinator, partition, epoch))
        })
    }

    /// Returns every consumer group as its coordinator sees it, adding each member's fetch positions and the group's
    /// total lag. A group is absent while its coordinator is down or loading, even if a former one still reports it.
    pub fn groups(&self) -> Vec<GroupView> {
        let mut groups: Vec<GroupView> = self.coordinated_groups().cloned().collect();
        if groups.is_empty() {
            return groups;
        }
        let headline = self.headline();
        let high_watermark = |name: &TopicPartition| {
            headline.iter().find(|h| h.partition.name == *name).map_or(-1, |h| h.high_watermark)
        };
        for group in &mut groups {
            for member in &mut group.members {
                let consumer = self.consumers().find(|c| c.member_id.as_ref() == Some(&member.id));
                for p in &mut member.partitions {
                    p.high_watermark = high_watermark(&p.name);
                    let known = consumer.and_then(|c| c.positions.iter().find(|q| q.name == p.name));
                    p.position = known.map_or(-1, |q| q.position);
                }
            }
            let read = group.members.iter().flat_map(|m| &m.partitions).map(|p| &p.name);
            let all: SortedSet<&TopicPartition> = read.chain(group.committed.iter().map(|(name, _)| name)).collect();
            let behind = all.into_iter().map(|name| {
                let committed = group.committed.iter().find(|(p, _)| p == name).map_or(0, |&(_, offset)| offset);
                (high_watermark(name) - committed).max(0)
            });
            group.lag = behind.sum();
            if group.group_type == GroupType::Share {
                group.share_partitions = self.share_partitions(&group.id);
                group.lag = group.share_partitions.iter().map(|p| p.lag(high_watermark(&p.name))).sum();
            }
        }
        groups
    }

    /// Returns (coordinating broker, state) for every transactional ID. An ID is absent while its coordinator is down or
    /// loading, even if one with an older coordinator epoch still reports it (`TransactionStateManager`).
    pub fn transactions(&self) -> impl Iterator<Item = (NodeId, &TransactionView)> {
        let claim = |it: &TransactionView| (it.coordinator_epoch, it.producer_id, it.producer_epoch);

        let mut newest: SortedMap<&str, (NodeId, &TransactionView)> = SortedMap::new();
        for node in self.nodes.iter().filter(|node| node.process != ProcessState::Down) {
            for transaction in node.broker.iter().flat_map(|broker| &broker.transactions) {
                let known = newest.entry(&transaction.transactional_id).or_insert((node.id, transaction));
                if claim(transaction) > claim(known.1) {
                    *known = (node.id, transaction);
                }
            }
        }

        newest.into_values().filter(|(coordinator, transaction)| {
            let led = transaction.stored_in.as_ref().zip(transaction.coordinator_epoch);
            !led.is_some_and(|(partition, epoch)| self.is_deposed(*coordinator, partition, epoch))
        })
    }

    /// Returns every partition as the active controller sees it, with the offsets that its leader reports.
    pub fn headline(&self) -> Vec<Headline> {
        let Some(active) = self.active_controller().and_then(|n| n.controller.as_ref()?.active.as_ref()) else {
            return Vec::new();
        };
        active
            .partitions
            .iter()
            .map(|partition| {
                let replica = self.replica(NodeId(partition.leader), &partition.name);
                Headline {
                    partition: partition.clone(),
                    high_watermark: replica.map_or(-1, |r| r.high_watermark),
                    log_end_offset: replica.map_or(-1, |r| r.log_end_offset),
                }
            })
            .collect()
    }
}
