//! Producers that find their leaders through `bootstrap.servers`. Their wires follow from what each of them knows,
//! whereas those of other clients follow from the cluster's state.

use std::fmt;

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    trace::RecordPreview,
    view::{CallbackView, ClusterView},
};

use super::{Contents, Node, Nodes, Tier, Wire, WireState, wires};
use crate::{
    activity::Channel,
    marks,
    rows::{Tile, TileKind, Tone},
};

/// The number of records that fit on a producer's card.
const RECORDS: usize = 2;

/// What a producer knows of the cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ProducerKnowledge {
    /// The brokers in its `bootstrap.servers`, each with its address.
    pub servers: Vec<(NodeId, String)>,
    /// Each drawn partition, with its leader once a Metadata response has named one.
    pub leaders: Vec<(TopicPartition, Option<NodeId>)>,
    /// The brokers to which it has sent records.
    pub contacted: Vec<NodeId>,
    /// Its newest records. An acknowledged one is `Good`, and a failed one is `Bad`.
    pub records: Vec<(Tile, Tone)>,
}

impl ProducerKnowledge {
    pub fn has_metadata(&self) -> bool {
        self.leaders.iter().any(|(_, leader)| leader.is_some())
    }

    /// Describes each partition's leader, as in `orders-0: broker 1`.
    pub fn lines(&self) -> Vec<String> {
        let line = |(partition, leader): &(TopicPartition, Option<NodeId>)| match leader {
            Some(leader) => format!("{partition}: broker {leader}"),
            None => format!("{partition}: leader unknown"),
        };
        self.leaders.iter().map(line).collect()
    }
}

impl Nodes {
    /// Redraws each producer with what `known` returns for its name, and with the wires that follow from that.
    pub fn add_discoveries(&mut self, view: &ClusterView, known: &dyn Fn(&str) -> ProducerKnowledge) {
        self.wires.retain(|wire| wire.channel != Channel::Write);
        for node in &mut self.nodes {
            if let Some(producer) = view.producers().find(|it| it.id == node.id) {
                let newest = &producer.callbacks[producer.callbacks.len().saturating_sub(RECORDS)..];
                let records = newest.iter().map(record).collect();
                node.contents = Contents::Discovery(ProducerKnowledge { records, ..known(&producer.name) });
                // The records show their own results.
                node.lines.clear();
                if node.card.participant.tone == Tone::Plain {
                    node.card.participant.state.clear();
                }
            } else if let Some(broker) = view.node(node.id) {
                // A client sees only an address, and whether a process responds there.
                let (state, tone) = marks::process_state(broker.process).unwrap_or((&broker.address, Tone::Plain));
                node.card.participant.state = state.into();
                node.card.participant.tone = tone;
            }
        }

        for (from, producer) in self.nodes.iter().enumerate() {
            let Contents::Discovery(discovery) = &producer.contents else { continue };
            for (to, broker) in self.nodes.iter().enumerate().filter(|(_, it)| it.tier() == Tier::Brokers) {
                let state = wires::state(Channel::Write, producer, broker, view);
                if discovery.servers.iter().any(|(id, _)| *id == broker.id) {
                    let state = if is_refused(discovery, broker) { WireState::Unreachable } else { state };
                    self.wires.push(Wire { channel: Channel::Other, from, to, state });
                }
                if discovery.contacted.contains(&broker.id) {
                    self.wires.push(Wire { channel: Channel::Write, from, to, state });
                }
            }
        }
    }
}

/// Whether the producer needs a bootstrap `server` that is down. A client reports no event for such an attempt to
/// connect, because it does not know which broker the address belongs to.
fn is_refused(discovery: &ProducerKnowledge, server: &Node) -> bool {
    server.card.participant.tone == Tone::Down && !discovery.has_metadata() && !discovery.records.is_empty()
}

fn record(callback: &CallbackView) -> (Tile, Tone) {
    let RecordPreview { key, value } = &callback.record;
    let value = marks::shortened(value.as_deref().unwrap_or("null"));
    let tone = match callback.result {
        None => Tone::Plain,
        Some(Ok(_)) => Tone::Good,
        Some(Err(_)) => Tone::Bad,
    };
    (Tile { offset: -1, key: key.clone(), value, kind: TileKind::Record }, tone)
}

impl fmt::Display for ProducerKnowledge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let addresses = Vec::from_iter(self.servers.iter().map(|(_, address)| address.as_str()));
        write!(f, "bootstrap.servers={}, {}", addresses.join(","), self.lines().join(", "))?;
        for (tile, tone) in &self.records {
            let result = match tone {
                Tone::Good => "acknowledged",
                Tone::Bad => "failed",
                _ => "waiting",
            };
            write!(f, ", {} {result}", tile.value)?;
        }
        self.contacted.iter().try_for_each(|broker| write!(f, ", has sent records to broker {broker}"))
    }
}
