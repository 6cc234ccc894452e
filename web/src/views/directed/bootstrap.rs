//! A row of nodes whose producers show what they know. They stand beside the cluster, or above it on a narrow stage.

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::{
    activity::Channel,
    nodes::{Contents, Node, Nodes, ProducerKnowledge, Tier, Wire},
    place::{Place, Spot},
    rows::{Chip, Tile, Tone},
};
use yew::prelude::*;

use super::{Cx, parts::placed_chip, tone_class};
use crate::{
    base::icon::Glyph,
    state::model::key::KeyStyle,
    views::motion::{Connection, Connections, Layer, Routing},
};

const SETTING: &str = "bootstrap.servers";
/// The number of records for which a replica has space.
const SLOTS: usize = 3;

impl Cx<'_> {
    pub(super) fn bootstrap(&self, drawn: &Nodes) -> Html {
        let card = |node: &Node| match &node.contents {
            Contents::Discovery(discovery) => self.node_with(node, false, self.discovery(node, discovery)),
            Contents::Broker(logs) => {
                let replicas = node.card.chips.iter().zip(logs);
                self.node_with(node, false, replicas.map(|(chip, log)| self.replica(chip, log)).collect())
            }
            _ => Html::default(),
        };
        let cards = |tier: Tier| Html::from_iter(drawn.nodes.iter().filter(|node| node.tier() == tier).map(card));

        let wires = drawn.wires.iter().filter_map(|wire| self.connection(drawn, wire)).collect();
        let routing = Routing::Bootstrap(Connections { wires, is_stacked: self.geometry.is_narrow });
        html! {
            <>
                <div class="nd-bootstrap" aria-hidden="true">
                    <div class="nd-producers">{ cards(Tier::Clients) }</div>
                    <div class="nd-cluster"><b>{ "Kafka cluster" }</b>{ cards(Tier::Brokers) }</div>
                </div>
                <Layer {routing} frame={self.props.frame.clone().unwrap_or_default()} revision={self.revision} />
            </>
        }
    }

    /// Returns a producer's wire. It starts at the line from which the producer has that broker's address.
    fn connection(&self, drawn: &Nodes, wire: &Wire) -> Option<Connection> {
        let [producer, broker] = [wire.from, wire.to].map(|index| &drawn.nodes[index]);
        let Contents::Discovery(discovery) = &producer.contents else { return None };
        let led = discovery.leaders.iter().find(|(_, leader)| *leader == Some(broker.id));
        let line = led.filter(|_| wire.channel == Channel::Write).map_or(SETTING.into(), |(it, _)| it.to_string());

        let card = |node: &Node| self.row.place(Spot::Item(node.card.name.clone()));
        Some(Connection {
            producer: card(producer),
            line: self.line_of(producer, line),
            broker: card(broker),
            is_bootstrap: wire.channel != Channel::Write,
            state: wire.state,
        })
    }

    fn line_of(&self, producer: &Node, line: String) -> Place {
        self.row.place(Spot::Chip(producer.card.name.clone(), line))
    }

    fn discovery(&self, node: &Node, discovery: &ProducerKnowledge) -> Html {
        let leader = |(partition, leader): &(TopicPartition, Option<NodeId>)| {
            let is_used = leader.is_some_and(|it| discovery.contacted.contains(&it));
            let class = classes!(leader.is_none().then_some("is-unknown"), is_used.then_some("is-used"));
            html! {
                <p {class} data-place={self.line_of(node, partition.to_string()).to_string()}>
                    <span>{ partition.to_string() }</span><b>{ leader.map_or("?".into(), |it| format!("Broker {it}")) }</b>
                </p>
            }
        };
        html! {
            <>
                <div class="nd-sent">{ for discovery.records.iter().map(|(record, tone)| tile(record, *tone)) }</div>
                <div class="nd-setting" data-place={self.line_of(node, SETTING.into()).to_string()}>
                    <small>{ SETTING }</small>{ for discovery.servers.iter().map(|(_, address)| html! { <b>{ address }</b> }) }
                </div>
                <div class="nd-leaders"><small>{ "Metadata: leaders" }</small>{ for discovery.leaders.iter().map(leader) }</div>
            </>
        }
    }

    fn replica(&self, chip: &Chip, log: &[Tile]) -> Html {
        html! {
            <div class="nd-log">
                { placed_chip(chip, self.lit(&chip.part).into(), None) }
                { for log.iter().map(|record| tile(record, Tone::Plain)) }
                { for (log.len()..SLOTS).map(|_| html! { <i class="dr-slot" /> }) }
            </div>
        }
    }
}

/// Draws a record. On a producer's card, its `result` is that of its callback.
fn tile(record: &Tile, result: Tone) -> Html {
    let glyph = match result {
        Tone::Good => Some("check"),
        Tone::Bad => Some("x"),
        _ => None,
    };
    html! {
        <div class={classes!("dr-tile", KeyStyle::of(record.key.as_deref()).class, tone_class(result))}>
            if let Some(name) = glyph { <Glyph {name} /> }<b>{ &record.value }</b>
        </div>
    }
}
