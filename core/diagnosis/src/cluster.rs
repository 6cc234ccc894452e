//! Queries on a cluster's view: its nodes, partitions and links.

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
};
use lab_runtime::view::{BrokerView, ClusterView, Headline, NodeView, PartitionView, ProcessState, ReplicaView};

pub fn brokers(view: &ClusterView) -> impl Iterator<Item = (&NodeView, &BrokerView)> {
    view.nodes.iter().filter_map(|node| Some((node, node.broker.as_ref()?)))
}

pub fn controllers(view: &ClusterView) -> impl Iterator<Item = &NodeView> {
    view.nodes.iter().filter(|node| node.controller.is_some())
}

/// Returns a summary of each partition (leader, ISR, high watermark and log end offset), with internal topics last.
/// Without an active controller, the summaries are derived from the brokers' own state.
pub fn headlines(view: &ClusterView) -> Vec<Headline> {
    let mut headlines = view.headline();
    if headlines.is_empty() {
        headlines = headlines_from_brokers(view);
    }
    // Internal topics come after user topics.
    headlines.order_by_key(|h| is_internal(&h.partition));
    headlines
}

/// Whether the partition belongs to an internal topic, such as `__consumer_offsets`.
pub fn is_internal(partition: &PartitionView) -> bool {
    is_internal_topic(&partition.name.topic)
}

pub fn is_internal_topic(topic: &str) -> bool {
    topic.starts_with("__")
}

pub fn list(nodes: &[NodeId], between: &str) -> String {
    nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(between)
}

/// Whether every broker of the cluster is down.
pub fn is_down(view: &ClusterView) -> bool {
    brokers(view).all(|(node, _)| node.process == ProcessState::Down)
}

/// Whether a node's process is running, which includes shutting down. False if it is paused or down.
pub fn runs(node: &NodeView) -> bool {
    is_running(node.process)
}

pub(crate) fn is_running(process: ProcessState) -> bool {
    matches!(process, ProcessState::Alive | ProcessState::Stopping)
}

/// Returns the milliseconds until the active controller fences `broker` for missing heartbeats. Returns `None` if its
/// heartbeats still arrive or it is already fenced.
pub(crate) fn fenced_in_ms(view: &ClusterView, broker: NodeId) -> Option<u64> {
    let controller = view.active_controller().filter(|node| runs(node))?;
    let registrations = &controller.controller.as_ref()?.active.as_ref()?.brokers;
    let registration = registrations.iter().find(|it| it.id == broker && !it.fenced && it.fences_at.0 > 0)?;
    let is_silent =
        !view.node(broker).is_some_and(runs) || is_cut(view, broker, controller.id) || is_unregistered(view, broker);
    is_silent.then(|| registration.fences_at.ms_since(view.at))
}

/// Whether `broker` has restarted but cannot register yet, because the controller still holds the broker session from
/// before the restart (KIP-631).
pub(crate) fn is_unregistered(view: &ClusterView, broker: NodeId) -> bool {
    let process = view.node(broker).filter(|node| runs(node)).and_then(|node| node.broker.as_ref());
    let active = view.active_controller().and_then(|node| node.controller.as_ref()?.active.as_ref());
    let mut registrations = active.into_iter().flat_map(|active| &active.brokers);
    process.is_some_and(|it| it.broker_epoch < 0)
        && registrations.any(|it| it.id == broker && it.broker_epoch >= 0 && !it.fenced)
}

/// Whether `node` is a running broker of which the active controller has no registration at all.
pub fn is_unknown(view: &ClusterView, node: &NodeView) -> bool {
    let active = view.active_controller().and_then(|node| node.controller.as_ref()?.active.as_ref());
    runs(node) && node.broker.is_some() && active.is_some_and(|it| it.brokers.iter().all(|it| it.id != node.id))
}

/// Returns the voters according to the newest metadata log, because a controller that is down or behind may know an
/// earlier voter set (KIP-853).
pub fn voters(view: &ClusterView) -> &[NodeId] {
    let known = controllers(view).filter_map(|node| node.controller.as_ref()).filter(|it| !it.voters.is_empty());
    known.max_by_key(|it| (it.high_watermark, it.log_end_offset)).map_or(&[], |it| &it.voters)
}

/// Returns the most running voters that one of them reaches, including itself.
pub fn connected_voters(view: &ClusterView) -> usize {
    let votes = |node: &NodeView| runs(node) && node.controller.as_ref().is_none_or(|it| !it.is_observer);
    let running = || voters(view).iter().filter(|id| view.node(**id).is_some_and(votes));
    running().map(|from| running().filter(|to| !is_cut(view, *from, **to)).count()).max().unwrap_or(0)
}

/// Whether the controllers can elect a leader (KIP-595). That is assumed if the voters are unknown.
pub(crate) fn has_majority(view: &ClusterView) -> bool {
    let voters = voters(view);
    voters.is_empty() || connected_voters(view) > voters.len() / 2
}

/// Whether `node` runs, and does not wait for its previous broker session to expire.
pub(crate) fn serves(view: &ClusterView, node: NodeId) -> bool {
    view.node(node).is_some_and(runs) && !is_unregistered(view, node)
}

/// Returns a member of the ISR that is not serving, or is cut off from the leader. It holds back the high watermark
/// (`Partition.maybeIncrementLeaderHW`).
pub(crate) fn silent_follower(view: &ClusterView, partition: &PartitionView) -> Option<NodeId> {
    partition.isr.iter().copied().find(|id| !serves(view, *id) || is_cut(view, *id, NodeId(partition.leader)))
}

/// Whether the link between two nodes is cut in either direction.
pub fn is_cut(view: &ClusterView, a: NodeId, b: NodeId) -> bool {
    view.links.iter().any(|link| link.cut && [(link.a, link.b), (link.b, link.a)].contains(&(a, b)))
}

/// Returns the log of the partition's newest leader.
pub(crate) fn leader_log<'a>(view: &'a ClusterView, partition: &TopicPartition) -> Option<&'a ReplicaView> {
    let logs = brokers(view).filter_map(|(_, broker)| broker.replica(partition));
    logs.filter(|log| log.is_leader).max_by_key(|log| log.leader_epoch)
}

fn headlines_from_brokers(view: &ClusterView) -> Vec<Headline> {
    let mut found: Vec<Headline> = Vec::new();
    for (node, broker) in brokers(view) {
        for r in &broker.replicas {
            let known = found.iter().position(|h| h.partition.name == r.name);
            let at = known.unwrap_or_else(|| {
                let partition =
                    PartitionView { name: r.name.clone(), leader: -1, leader_epoch: -1, ..Default::default() };
                found.push(Headline { partition, high_watermark: -1, log_end_offset: -1 });
                found.len() - 1
            });
            let headline = &mut found[at];
            headline.partition.replicas.push(node.id);
            if r.is_leader && r.leader_epoch > headline.partition.leader_epoch {
                headline.partition.leader = node.id.0;
                headline.partition.leader_epoch = r.leader_epoch;
                headline.partition.isr = r.isr.clone();
                headline.high_watermark = r.high_watermark;
                headline.log_end_offset = r.log_end_offset;
            }
        }
    }
    found.order_by(|a, b| a.partition.name.cmp(&b.partition.name));
    found
}

/// Unknown producers are assumed to use the default, which is `acks=all` (KIP-679).
pub(crate) fn uses_acks_all(view: &ClusterView) -> bool {
    view.writers().next().is_none() || view.writers().any(|it| !["0", "1"].contains(&it.acks.as_str()))
}
