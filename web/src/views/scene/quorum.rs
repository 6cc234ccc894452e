//! The quorum scene: the controllers with their votes and metadata logs, and below them the brokers that fetch that log.

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    trace::{EventKind, FrameDetail, MetadataKind, QuorumRole},
    view::{BrokerView, ControllerView, NodeView, ProcessState},
};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line, message},
    context::Cx,
    controls,
    flight::Flight,
    links, widgets,
};
use crate::{
    base::icon::Glyph,
    state::model::{self, health::runs, subject::Hop},
    views::widgets::{
        geometry::{Rect, Wire, rect},
        mirror,
    },
};

/// The time that a full countdown ring represents: the default of `controller.quorum.fetch.timeout.ms`. In the diagram,
/// each controller has such a ring, which counts down to its next election.
const FULL_TIMER_MS: u64 = 2000;
/// The width, in CSS pixels, below which a controller's card has no space for its icon.
const TINY: f64 = 95.0;

/// The records of the KRaft metadata log by offset, as (record type name, text of its fields). The text is empty for
/// older records, of which only the type is known.
type Records<'a> = SortedMap<i64, (MetadataKind, &'a str, &'a str)>;

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let mut voters: Vec<(&NodeView, &ControllerView)> =
        cx.view.nodes.iter().filter_map(|node| Some((node, node.controller.as_ref()?))).collect();
    // Observers are drawn to the right of the quorum's box.
    voters.sort_by_key(|(node, voter)| is_observer(cx, node, voter));
    let inside = voters.iter().filter(|(node, voter)| !is_observer(cx, node, voter)).count();
    let brokers: Vec<(&NodeView, &BrokerView)> = model::brokers(cx.view).take((cx.width / 110.0) as usize).collect();
    let height = cx.height.max(cx.pick(500.0, 400.0));
    let (broker_height, link, inset, arcs) =
        cx.pick((132.0, (height * 0.11).round(), 16.0, 96.0), (78.0, 40.0, 5.0, 62.0));
    let quorum = rect(0.0, 0.0, cx.width, height - broker_height - link);
    let (voter_row, broker_row) = (
        rect(inset, arcs, cx.width - 2.0 * inset, quorum.h - arcs - inset),
        rect(inset, height - broker_height, cx.width - 2.0 * inset, broker_height),
    );
    let voter_cards: Vec<(NodeId, Rect)> = voters
        .iter()
        .enumerate()
        .map(|(i, (node, _))| (node.id, voter_row.column(i, voters.len(), cx.pick(28.0, 5.0))))
        .collect();
    let right = voter_cards.get(inside).map_or(cx.width, |(_, observer)| observer.x - cx.pick(12.0, 2.0));
    draw_box(cx, canvas, Rect { w: right.max(0.0), ..quorum }, inside);
    let broker_cards: Vec<(NodeId, Rect)> = brokers
        .iter()
        .enumerate()
        .map(|(i, (node, _))| (node.id, broker_row.column(i, brokers.len(), cx.pick(28.0, 5.0))))
        .collect();
    let history = history(cx);
    for ((node, voter), (_, card)) in voters.iter().zip(&voter_cards) {
        draw_voter(cx, canvas, (node, voter), &records(&history, voter), *card);
    }
    let newest = voters.iter().map(|(_, voter)| *voter).max_by_key(|voter| (voter.high_watermark, voter.epoch));
    let committed = newest.map(|voter| records(&history, voter)).unwrap_or_default();
    for ((node, broker), (_, card)) in brokers.iter().zip(&broker_cards) {
        draw_broker(cx, canvas, (node, broker), &committed, *card);
    }
    let cards = Cards { voters: voter_cards, brokers: broker_cards };
    let follows = voters
        .iter()
        .filter(|(_, voter)| voter.role == QuorumRole::Follower)
        .map(|(node, voter)| (*node, voter.leader, false));
    for (node, leader, is_broker) in
        follows.chain(brokers.iter().map(|(node, broker)| (*node, broker.controller, true)))
    {
        let Some((leader, wire)) = leader
            .filter(|_| runs(node))
            .and_then(|leader| Some((leader, cards.wire(cx, leader, node.id, is_broker)?)))
        else {
            continue;
        };
        let is_fed = cx.view.node(leader).is_some_and(runs) && !model::health::is_cut(cx.view, leader, node.id);
        canvas.wire(&wire, if is_fed { Line::Idle } else { Line::Broken });
    }
    cx.flights.iter().filter(|flight| flight.progress >= 0.0).for_each(|flight| fly(cx, canvas, &cards, flight));
    height
}

/// Whether a controller is outside the voter set. One that is down does not know that it has been removed.
fn is_observer(cx: &Cx<'_>, node: &NodeView, controller: &ControllerView) -> bool {
    let voters = model::health::voters(cx.view);
    !voters.is_empty() && (controller.is_observer || !voters.contains(&node.id))
}

/// Draws the box around the voters' cards, of which there are `drawn`.
fn draw_box(cx: &Cx<'_>, canvas: &mut Canvas, area: Rect, drawn: usize) {
    let size = model::health::voters(cx.view).len().max(drawn);
    let name = if area.w < 290.0 { "Quorum" } else { "Controller quorum" };
    let majority = format!("Majority: {} of {size}", size / 2 + 1);
    let heading =
        html! { <div class="sc-heading"><Glyph name="hex" /><b>{ name }</b><small>{ majority }</small></div> };
    canvas.card(cx, Card::new("quorum", area, "sc-set"), heading);
}

/// Reconstructs the metadata log from the `MetadataAppended` events, because the cluster view lists only a controller's
/// newest records. The result gives each record's type but no details.
fn history<'a>(cx: &Cx<'a>) -> Records<'a> {
    let mut history = Records::new();
    for event in cx.events {
        if let EventKind::MetadataAppended { base_offset, records, kinds, .. } = &event.kind {
            // A new leader's records replace what its predecessor left uncommitted.
            history.split_off(base_offset);
            let records = kinds.iter().zip(records).map(|(kind, name)| (*kind, name.as_str(), ""));
            history.extend((*base_offset..).zip(records));
        }
    }
    history
}

/// Returns a voter's metadata log without its no-op records. `voter` holds only the newest records, so the older ones
/// come from `history`, which was rebuilt from events.
fn records<'a>(history: &Records<'a>, voter: &'a ControllerView) -> Records<'a> {
    let first = voter.tail.first().map_or(voter.log_end_offset, |record| record.offset);
    let older = history.range(..first).map(|(offset, record)| (*offset, *record));
    let tail = voter.tail.iter().map(|record| (record.offset, (record.kind, &*record.name, &*record.detail)));
    older.chain(tail).filter(|(_, (kind, ..))| *kind != MetadataKind::NoOp).collect()
}

/// Returns the display name of a metadata record type: `BrokerChange` for `BrokerRegistrationChange`, and any other
/// name unchanged.
fn short(name: &str) -> &str {
    match name {
        "BrokerRegistrationChange" => "BrokerChange",
        other => other,
    }
}

fn record(cx: &Cx<'_>, offset: i64, (kind, name, detail): (MetadataKind, &str, &str), is_committed: bool) -> Html {
    let class = classes!(
        "sc-entry",
        (!is_committed).then_some("is-hollow"),
        (kind == MetadataKind::LeaderChange).then_some("is-election")
    );
    let name = cx.pick(short(name), short(name).trim_end_matches("Change"));
    html! { <li key={offset} {class}><i>{ offset }</i><b>{ name.to_owned() }</b>if !cx.is_narrow() { <span>{ detail.to_owned() }</span> }</li> }
}

fn role(cx: &Cx<'_>, node: &NodeView, voter: &ControllerView) -> &'static str {
    match voter.role {
        _ if node.process == ProcessState::Paused => "Paused",
        _ if !runs(node) => "Down",
        QuorumRole::Leader => cx.pick("Active controller", "Active"),
        _ if is_observer(cx, node, voter) => "Observer",
        QuorumRole::Follower => "Follower",
        QuorumRole::Prospective => "Prospective",
        QuorumRole::Candidate => "Candidate",
        QuorumRole::Unattached => "Unattached",
        QuorumRole::Resigned => "Resigned",
    }
}

fn draw_voter(
    cx: &Cx<'_>,
    canvas: &mut Canvas,
    (node, voter): (&NodeView, &ControllerView),
    log: &Records<'_>,
    card: Rect,
) {
    let is_leader = voter.role == QuorumRole::Leader && runs(node);
    let role = role(cx, node, voter);
    let vote = match (voter.role, voter.voted_for) {
        _ if is_observer(cx, node, voter) => "Not a voter".to_owned(),
        (QuorumRole::Prospective, _) => format!("Pre-votes: {}", voter.votes.len()),
        (QuorumRole::Candidate, _) => format!("Votes: {} of {}", voter.votes.len(), voter.voters.len()),
        (_, Some(candidate)) if card.w < TINY => format!("Vote: {candidate}"),
        (_, Some(candidate)) => format!("Voted for {candidate}"),
        (_, None) => "No vote cast".to_owned(),
    };
    let leader_is_gone =
        voter.role != QuorumRole::Follower || !voter.leader.and_then(|id| cx.view.node(id)).is_some_and(runs);
    let left_ms = voter.election_at.filter(|_| runs(node) && !voter.is_observer).map(|at| at.ms_since(cx.view.at));
    let above = cx.pick(132.0, if node.rack.is_some() { 112.0 } else { 94.0 });
    let fitting = ((card.h - above) / cx.pick(34.0, 27.0)).max(1.0) as usize;
    let entries = log
        .iter()
        .skip(log.len().saturating_sub(fitting))
        .map(|(offset, entry)| record(cx, *offset, *entry, *offset < voter.high_watermark));
    let name = format!("Controller {}", node.id);
    let content = html! {
        <>
            { widgets::title(if is_leader { "crown" } else { "hex" }, if card.w < 230.0 { node.id.to_string() } else { name.clone() }, Html::default()) }
            <b class="sc-role">{ role }if !cx.is_narrow() { { widgets::rack(node) } }</b>
            if cx.is_narrow() { { widgets::rack(node) } }
            <div class="sc-ballot">
                <small class={classes!(cx.lit("epoch"))} data-part="epoch">{ format!("Epoch {}", voter.epoch) }</small>
                <small class={classes!(cx.lit("votes"))} data-part="votes">{ &vote }</small>
            </div>
            if let Some(left_ms) = left_ms { { widgets::timer(cx, "election-timer", left_ms, FULL_TIMER_MS, leader_is_gone) } }
            <div class={classes!("sc-metadata", cx.lit("metadata-log"))} data-part="metadata-log">
                if !cx.is_narrow() { <small>{ format!("Metadata log, end offset {}", voter.log_end_offset) }</small> }
                <ol>{ for entries }</ol>
            </div>
            { controls::process(cx, node.id, &format!("controller {}", node.id), node.process) }
        </>
    };
    let is_voter = |peer| voter.voters.contains(&peer);
    links::label(cx, canvas, node.id, rect(card.x + 4.0, card.bottom() - 48.0, card.w - 8.0, 44.0), is_voter);
    let class = classes!(
        "sc-card",
        "sc-voter",
        (card.w < 230.0).then_some("is-slim"),
        (card.w < TINY).then_some("is-tiny"),
        widgets::process_class(node.process),
        is_leader.then_some("is-leader")
    );
    let description = format!("{}, {role}, epoch {}, {vote}", node.process.name(), voter.epoch).to_lowercase();
    canvas.card(
        cx,
        Card::new(format!("controller:{}", node.id), card, class).named(name, description).of_node(node.id),
        content,
    );
}

fn draw_broker(
    cx: &Cx<'_>,
    canvas: &mut Canvas,
    (node, broker): (&NodeView, &BrokerView),
    log: &Records<'_>,
    card: Rect,
) {
    let applied = log.range(..=broker.metadata_offset).next_back();
    let leads =
        broker.replicas.iter().filter(|replica| replica.is_leader && !replica.name.topic.starts_with("__")).count();
    let is_unknown = model::health::is_unknown(cx.view, node);
    let state = match (runs(node), model::fenced(cx.view, node.id)) {
        _ if is_unknown => "Not registered".to_owned(),
        (true, false) if cx.is_narrow() => format!("Leads {leads}"),
        (true, false) => format!("Leads {}", model::health::count(leads, "partition")),
        (true, true) => "Fenced".to_owned(),
        (false, false) if broker.broker_epoch < 0 && node.process == ProcessState::Down => "Down".to_owned(),
        (false, is_fenced) => format!("{}, {}", if is_fenced { "Fenced" } else { "Not fenced" }, node.process.name()),
    };
    let content = html! {
        <>
            { widgets::title("broker", format!("Broker {}", node.id), html! { if card.w > 200.0 { { widgets::rack(node) } } }) }
            <small class="sc-role">{ state }</small>
            <div class="sc-metadata">
                if !cx.is_narrow() { <small>{ "Latest change applied" }</small> }
                <ol>{ for applied.map(|(offset, entry)| record(cx, *offset, *entry, true)) }</ol>
            </div>
            { controls::process(cx, node.id, &format!("broker {}", node.id), node.process) }
        </>
    };
    let is_controller = |peer| cx.view.node(peer).is_some_and(|peer| peer.controller.is_some());
    links::label(cx, canvas, node.id, rect(card.x + 4.0, card.y - 58.0, card.w - 8.0, 44.0), is_controller);
    let (name, description) = mirror::broker(cx.view, node, &cx.headlines);
    let card = Card::new(
        format!("broker:{}", node.id),
        card,
        classes!("sc-card", "sc-observer", widgets::process_class(node.process), is_unknown.then_some("is-paused")),
    );
    canvas.card(cx, card.named(name, description).of_node(node.id), content);
}

struct Cards {
    voters: Vec<(NodeId, Rect)>,
    brokers: Vec<(NodeId, Rect)>,
}

impl Cards {
    /// Returns the line from the voter `from` to the node `to`, or `None` if either is not drawn. `is_broker` is
    /// whether `to` is a broker rather than another voter. Lines to brokers curve down, and lines between voters arc
    /// above them.
    fn wire(&self, cx: &Cx<'_>, from: NodeId, to: NodeId, is_broker: bool) -> Option<Wire> {
        let find = |cards: &[(NodeId, Rect)], id| cards.iter().find(|(node, _)| *node == id).map(|(_, card)| *card);
        let start = find(&self.voters, from)?;
        if is_broker {
            let end = find(&self.brokers, to)?;
            return Some(Wire::down((start.center().0, start.bottom()), (end.center().0, end.y - 2.0)));
        }
        let end = find(&self.voters, to)?;
        let span = end.x - start.x;
        // Neighbours are joined near their facing edges, so that longer arcs pass above them.
        let shift = span.signum() * if span.abs() < 1.5 * start.w { start.w / 4.0 } else { 0.0 };
        let (a, d) = ((start.center().0 + shift, start.y), (end.center().0 - shift, end.y - 2.0));
        // Each direction has its own height, so that messages pass each other.
        let rise = if shift == 0.0 { 68.0 } else { 24.0 } + if span > 0.0 { 36.0 } else { 0.0 };
        // With more than three controllers, the longest arcs would cross the heading.
        let scale = cx.pick(1.0, 0.6) * if self.voters.len() > 3 { 0.65 } else { 1.0 };
        let top = start.y - scale * rise;
        Some(Wire::curve([a, (a.0, top), (d.0, top), d]))
    }
}

fn fly(cx: &Cx<'_>, canvas: &mut Canvas, cards: &Cards, flight: &Flight) {
    let frame = &flight.frame;
    let is_broker = cards.voters.iter().all(|(id, _)| *id != frame.to);
    let Some(wire) = cards.wire(cx, frame.from, frame.to, is_broker) else { return };
    let content = match (flight.hop, ApiKey::from_code(frame.api_key), frame.response) {
        (Hop::Metadata, ..) if flight.payload.count == 1 => {
            message("log", format!("Record {}", flight.payload.base_offset), "is-record")
        }
        (Hop::Metadata, ..) => {
            message("log", format!("Records {}–{}", flight.offsets().start, flight.offsets().end - 1), "is-record")
        }
        (_, Some(ApiKey::Vote), false) => {
            message("hex", if frame.detail == Some(FrameDetail::PreVote) { "Pre-vote?" } else { "Vote?" }, "")
        }
        _ if frame.detail == Some(FrameDetail::Vote { granted: true }) => message("check", "Granted", "is-ok"),
        (_, Some(ApiKey::Vote), true) => message("x", "Rejected", "is-error"),
        (_, api, _) => message("crown", api.map_or("", ApiKey::name), ""),
    };
    canvas.fly(cx, flight, &wire, content);
    canvas.note = (flight.hop == Hop::Metadata)
        .then(|| format!("The {} fetch new metadata records.", if is_broker { "brokers" } else { "followers" }));
}
