//! The row of nodes: a grid with a line each for controllers, brokers and clients, and a column for each rack.

use lab_common::text::tenths;
use lab_picture::{
    frame::Timer,
    nodes::{Contents, Node, Nodes, Tier},
    place::Spot,
    quorum::VoterCount,
    rows::{Chip, Line, Participant, Tile, Tone},
};
use yew::prelude::*;

use super::{Cx, parts::placed_chip, tile_class, tone_class, who};
use crate::{
    state::model::key::KeyStyle,
    views::motion::{Layer, Routing, Tiers, ring},
};

/// The most waiting records that a producer's pile draws.
const MAX_PILE: u64 = 20;
/// With more cards side by side, a narrow picture names them only by their IDs.
const MAX_NARROW_NAMES: usize = 4;

impl Cx<'_> {
    pub(super) fn nodes(&self, drawn: &Nodes) -> Html {
        if drawn.nodes.iter().any(|node| matches!(node.contents, Contents::Discovery(_))) {
            return self.bootstrap(drawn);
        }

        let mut columns = Vec::from_iter(drawn.racks.iter().map(|(name, _)| Some(name)));
        if columns.is_empty() || drawn.nodes.iter().any(|node| node.rack.is_none() && node.tier() != Tier::Clients) {
            columns.push(None);
        }
        let members = |tier: Tier, rack: Option<&String>| {
            Vec::from_iter(drawn.nodes.iter().filter(|node| node.tier() == tier && node.rack.as_ref() == rack))
        };
        let has_placed_clients = drawn.nodes.iter().any(|node| node.tier() == Tier::Clients && node.rack.is_some());

        let mut cells = Vec::new();
        for ((_, rack), column) in drawn.racks.iter().zip(1..) {
            let class = classes!("sb-rack", (rack.tone == Tone::Down).then_some("is-off"));
            let style = format!("grid-area:2/{column}/{}", if has_placed_clients { 8 } else { 6 });
            cells.push(html! { <div {class} {style} data-part={rack.part.clone()}><header><b>{ &rack.name }</b><small>{ &rack.state }</small></header></div> });
        }
        let tiers =
            [(Tier::Controllers, "nd-controllers"), (Tier::Brokers, "nd-brokers"), (Tier::Clients, "nd-clients")];
        for (tier, class) in tiers {
            for rack in drawn.racks.iter().map(|(name, _)| Some(name)).chain([None]) {
                let nodes = members(tier, rack);
                let style = match columns.iter().position(|column| *column == rack) {
                    _ if nodes.is_empty() => continue,
                    Some(index) => format!("grid-column:{}", index + 1),
                    // Clients outside the racks get a line of their own.
                    None if has_placed_clients => "grid-area:8/1/9/-1".into(),
                    None => "grid-column:1/-1".into(),
                };
                let is_crowded = self.geometry.is_narrow && nodes.len() > MAX_NARROW_NAMES;
                cells.push(html! { <div class={classes!("nd-tier", class)} {style}>{ for nodes.into_iter().map(|node| self.node(node, is_crowded)) }</div> });
            }
        }

        let widths = columns.iter().map(|rack| format!("minmax(0,{}fr)", members(Tier::Brokers, *rack).len().max(1)));
        let style = format!("grid-template-columns:{}", Vec::from_iter(widths).join(" "));
        let nodes = drawn.nodes.iter().map(|node| self.row.place(Spot::Item(node.card.name.clone()))).collect();
        html! {
            <>
                <div class="nd-grid" {style} aria-hidden="true">{ drawn.majority.map(majority) }{ for cells }</div>
                <Layer routing={Routing::Nodes(Tiers { nodes, wires: drawn.wires.clone() })} frame={self.props.frame.clone().unwrap_or_default()} revision={self.revision} />
            </>
        }
    }

    fn node(&self, node: &Node, is_crowded: bool) -> Html {
        let card = &node.card;
        let contents = match &node.contents {
            Contents::Controller { timer, ballots, log, positions } => html! {
                <>
                    { ballots.map(voter_count) }
                    { timer.map(election_timer) }
                    if let Some(log) = log { <small>{ "Metadata log" }</small><ul class="mp-metadata">{ for log.iter().map(metadata_tile) }</ul> }
                    { for positions.iter().map(position) }
                </>
            },
            Contents::Broker(logs) => {
                let replica = |(index, chip): (usize, &Chip)| {
                    let place = self.place(Spot::Chip(card.name.clone(), chip.part.clone()));
                    html! { <div class="nd-replica">{ placed_chip(chip, self.lit(&chip.part).into(), place) }{ logs.get(index).map(|log| records(log)) }</div> }
                };
                card.chips.iter().enumerate().map(replica).collect()
            }
            Contents::Producer(waiting) => html! {
                <div class={classes!("nd-pile", (*waiting > 1).then_some("is-bad"))}>
                    <b>{ format!("{waiting} waiting") }</b><i style={format!("--count:{}", MAX_PILE.min(*waiting))} />
                </div>
            },
            Contents::Consumer(read) => records(read),
            Contents::Discovery(_) => Html::default(),
        };
        self.node_with(node, is_crowded, contents)
    }

    /// Draws a node's card around its `contents`.
    pub(super) fn node_with(&self, node: &Node, is_crowded: bool, contents: Html) -> Html {
        let card = &node.card;
        let name = if is_crowded { &card.name } else { &card.participant.name };
        let participant = Participant { name: name.clone(), ..card.participant.clone() };

        let line = |line: &Line| {
            let (key, value) = line.text.split_at(line.text.find('=').map_or(0, |at| at + 1));
            // Equal settings have the same colour.
            let colour = (!key.is_empty()).then(|| KeyStyle::of(Some(value)).class);
            html! { <p class={classes!("nd-line", tone_class(line.tone))}><span>{ key }</span><b class={classes!(colour)}>{ value }</b></p> }
        };
        let class = classes!(
            "nd-node",
            "dr-part",
            (node.tier() == Tier::Controllers).then_some("mp-voter"),
            tone_class(card.participant.tone),
            self.lit(&card.participant.part)
        );
        html! {
            <div {class} data-part={card.participant.part.clone()} data-place={self.row.place(Spot::Item(card.name.clone())).to_string()} data-subject={self.subject(&card.name)}>
                { who(&participant) }{ contents }{ for node.lines.iter().map(line) }
            </div>
        }
    }
}

/// Draws whether enough controllers are available to elect one and to commit a change.
pub(crate) fn majority(available: VoterCount) -> Html {
    let (text, tone) = if available.is_majority() { ("Majority", Tone::Good) } else { ("No majority", Tone::Bad) };
    html! { <div class={classes!("nd-majority", tone_class(tone))}><b>{ text }</b>{ voter_count(available) }</div> }
}

/// Draws a seat for each voter, with a line after the last one that a majority needs.
fn voter_count(it: VoterCount) -> Html {
    let seat = |seat: usize| html! { <i class={classes!((seat <= it.count).then_some("is-taken"), (seat == it.needed()).then_some("is-decisive"))} /> };
    html! { <div class={classes!("nd-count", it.is_majority().then_some("is-good"))}><span>{ for (1..=it.voters).map(seat) }</span>{ it.to_string() }</div> }
}

fn election_timer(timer: Timer) -> Html {
    html! { <div class="nd-timer">{ ring(timer, "Time until it asks for votes") }{ format!("Times out in {}", tenths(timer.left_ms)) }</div> }
}

pub(crate) fn metadata_tile(tile: &Tile) -> Html {
    html! {
        <li class={classes!("mp-tile", KeyStyle::of(tile.key.as_deref()).class, tile_class(tile.kind))} title={tile.to_string()}>
            <small>{ tile.key.clone() }</small><b>{ &tile.value }</b>
            if tile_class(tile.kind).is_some() { <span class="hide">{ ", not committed" }</span> }
        </li>
    }
}

/// Draws a bar under the metadata records that a broker has applied.
fn position((broker, applied): &(Participant, usize)) -> Html {
    html! { <div class={classes!("nd-position", tone_class(broker.tone))}><b>{ &broker.name }</b><i style={format!("--count:{applied}")} /><span>{ &broker.state }</span></div> }
}

fn records(tiles: &[Tile]) -> Html {
    let tile = |tile: &Tile| {
        let class = classes!("mp-tile", KeyStyle::of(tile.key.as_deref()).class, tile_class(tile.kind));
        html! { <span {class}>{ tile.offset }</span> }
    };
    html! { <div class="nd-records">{ for tiles.iter().map(tile) }</div> }
}
