//! The connections between the nodes of a step's picture.

use lab_common::id::{NodeId, TopicPartition};
use lab_diagnosis::cluster;
use lab_runtime::view::{ClusterView, Headline};

use super::{Contents, Node};
use crate::{activity::Channel, rows::Tone};

/// A connection, in the direction in which records travel on it.
#[derive(Clone, Debug, PartialEq)]
pub struct Wire {
    pub channel: Channel,
    /// The indices of its ends among the nodes.
    pub from: usize,
    pub to: usize,
    pub state: WireState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WireState {
    Working,
    /// A consumer reads from another rack than its own.
    CrossRack,
    Slow,
    /// A process at one of its ends is not running.
    Silent,
    /// The link is cut, or the broker advertises a wrong address.
    Unreachable,
    /// The broker belongs to another cluster (`KafkaRaftClient.hasValidClusterId`).
    Rejected,
}

impl WireState {
    pub fn delivers(self) -> bool {
        matches!(self, Self::Working | Self::CrossRack | Self::Slow)
    }
}

pub(super) fn between(nodes: &[Node], view: &ClusterView, headlines: &[Headline]) -> Vec<Wire> {
    let mut wires = Vec::new();
    for (from, sender) in nodes.iter().enumerate() {
        for (to, receiver) in nodes.iter().enumerate().filter(|(to, _)| *to != from) {
            if let Some(channel) = channel(sender, receiver, view, headlines) {
                wires.push(Wire { channel, from, to, state: state(channel, sender, receiver, view) });
            }
        }
    }
    wires
}

fn channel(from: &Node, to: &Node, view: &ClusterView, headlines: &[Headline]) -> Option<Channel> {
    let mut partitions = headlines.iter().map(|it| &it.partition);
    let is_member = |id: NodeId| cluster::voters(view).contains(&id) || view.node(id).is_some_and(cluster::runs);
    match (&from.contents, &to.contents) {
        (Contents::Controller { .. }, Contents::Controller { .. }) => {
            (from.id < to.id && is_member(from.id) && is_member(to.id)).then_some(Channel::Quorum)
        }
        (Contents::Controller { .. }, Contents::Broker(_)) => {
            (view.running_controller()?.id == from.id).then_some(Channel::FromController)
        }
        (Contents::Broker(_), Contents::Broker(_)) => {
            partitions.any(|it| it.leader == from.id.0 && it.replicas.contains(&to.id)).then_some(Channel::Replicate)
        }
        (Contents::Producer(_), Contents::Broker(_)) => {
            // Until its first send, a producer may choose any of the topics.
            let producer = view.producers().find(|it| it.id == from.id)?;
            let written =
                producer.acked_offsets.iter().map(|(name, _)| name).chain(producer.batches.iter().map(|it| &it.name));
            let topics = Vec::from_iter(written.map(|name| &name.topic));
            partitions
                .any(|it| it.leader == to.id.0 && (topics.is_empty() || topics.contains(&&it.name.topic)))
                .then_some(Channel::Write)
        }
        (Contents::Broker(_), Contents::Consumer(_)) => {
            // The leader may have directed the consumer to a follower (KIP-392).
            let consumer = view.consumers().find(|it| it.id == to.id)?;
            let preferred =
                |name: &TopicPartition| consumer.read_replicas.iter().find(|it| it.0 == *name).map(|it| it.1.0);
            let mut assigned =
                partitions.filter(|it| consumer.positions.iter().any(|position| position.name == it.name));
            assigned.any(|it| preferred(&it.name).unwrap_or(it.leader) == from.id.0).then_some(Channel::Read)
        }
        _ => None,
    }
}

pub(super) fn state(channel: Channel, from: &Node, to: &Node, view: &ClusterView) -> WireState {
    let is_silent =
        |it: &Node| view.node(it.id).map_or(it.card.participant.tone != Tone::Plain, |node| !cluster::runs(node));
    let cluster_id = |it: &Node| view.node(it.id).and_then(|node| node.cluster_id.as_ref());
    // Only the side that accepts the connection needs a correct address.
    let server = match channel {
        Channel::Write => view.node(to.id),
        Channel::Read | Channel::Replicate => view.node(from.id),
        _ => None,
    };
    let mut links = view.links.iter().filter(|it| [(it.a, it.b), (it.b, it.a)].contains(&(from.id, to.id)));
    let is_slow = links.any(|link| link.extra_ms > 0);

    match () {
        () if is_silent(from) || is_silent(to) => WireState::Silent,
        () if cluster::is_cut(view, from.id, to.id) || server.is_some_and(|it| it.wrong_address.is_some()) => {
            WireState::Unreachable
        }
        () if channel == Channel::FromController && cluster_id(from) != cluster_id(to) => WireState::Rejected,
        () if is_slow => WireState::Slow,
        () if channel == Channel::Read && to.rack.is_some() && from.rack != to.rack => WireState::CrossRack,
        () => WireState::Working,
    }
}
