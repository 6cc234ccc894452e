//! The records, messages and crowns that are on their way.

use std::rc::Rc;

use lab_common::id::NodeId;
use lab_drawing::{
    Route,
    style::{tile_class, tone_class},
};
use lab_picture::{
    activity::{Channel, Content, Transfer, is_drawn},
    frame::{BEFORE_CUT, Flight, Frame},
    key::KeyStyle,
    marks, system,
};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    trace::{Names, RecordPreview},
    view::{ClusterView, FrameView, LinkView},
};
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::{
        lab::Snapshot,
        ui::{UiAction, UiDispatcher},
    },
    views::drawing::blocks::block,
};

/// The most in-flight requests and responses that are drawn together. More would be unreadable.
const MAX_FRAMES: usize = 24;
/// The distance from their wire at which messages between controllers keep, so that two can pass each other.
const PASSING_PX: f64 = 11.0;
/// The distance from its sender at which a heartbeat flashes.
const HEARTBEAT_PX: f64 = 12.0;

/// Returns the snapshot's frame for a map that can be inspected. When the picture is settled, its flights are the
/// view's in-flight requests and responses.
pub(crate) fn with_frames_in_flight(snapshot: &Snapshot, is_inspecting: bool) -> Rc<Frame> {
    let view = &snapshot.view;
    let is_settled = snapshot.playhead.is_settled;
    let mut frame = Frame::clone(&snapshot.frame);
    frame.flights.retain(|_| !is_settled);

    // Routine messages would cover a still picture, unless the user is stepping through them in the inspector.
    let is_shown = |it: &&FrameView| {
        snapshot.live.is_none() && if it.facts.background { snapshot.background } else { is_settled && is_inspecting }
    };
    frame.flights.extend(view.in_flight.iter().filter(is_shown).take(MAX_FRAMES).map(|it| in_flight(view, it)));
    Rc::new(frame)
}

/// Returns any frame as a flight, with the share of its way that it has covered.
fn in_flight(view: &ClusterView, frame: &FrameView) -> (Flight, f64) {
    let facts = &frame.facts;
    let partition = facts.payloads.iter().map(|payload| payload.name.clone()).find(is_drawn);
    let is_controller = |id: NodeId| view.node(id).is_some_and(|node| node.broker.is_none());
    let channel = match (&partition, ApiKey::from_code(facts.api_key), facts.response) {
        (Some(_), Some(ApiKey::Produce), false) => Channel::Write,
        (Some(_), Some(ApiKey::Produce), true) => Channel::Acknowledge,
        (Some(_), _, true) if view.node(facts.to).is_some() => Channel::Replicate,
        (Some(_), _, true) => Channel::Read,
        _ if is_controller(facts.from) && is_controller(facts.to) => Channel::Quorum,
        _ if is_controller(facts.from) => Channel::FromController,
        _ if is_controller(facts.to) => Channel::ToController,
        _ => Channel::Other,
    };

    let ends = (facts.from, facts.to);
    let blocks = |link: &LinkView| link.cut && ((link.a, link.b) == ends || !link.one_way && (link.b, link.a) == ends);
    let is_lost = view.links.iter().any(blocks);
    let [elapsed, whole] = [view.at, facts.arrives_at].map(|time| time.0.saturating_sub(frame.sent_at.0) as f64);
    let share = (elapsed / whole.max(1.0)).min(if is_lost { BEFORE_CUT } else { 1.0 });
    (
        Flight::on_map(Transfer {
            channel,
            partition,
            is_lost,
            ..Transfer::of_frame(frame.event, frame.sent_at, facts)
        }),
        share,
    )
}

/// Draws the flight's way: solid behind it, and dotted ahead. A pulse lights all of it up.
pub(super) fn trail(route: &Route) -> Html {
    let path = AttrValue::from(route.path.svg());
    match route.flight.transfer.content {
        Content::Crown | Content::Hop => Html::default(),
        // A group's row has its own wires. Another line would cross its figures, and look like an assignment.
        _ if route.flight.is_pulse && route.flight.is_within_row() => Html::default(),
        _ if route.flight.is_pulse => html! { <path class="mo-pulse" d={path} style={fading(route)} /> },
        _ => html! {
            <g class={classes!("mo-trail", (route.flight.transfer.channel == Channel::Read).then_some("is-read"))}>
                <path class="mo-ahead" d={path.clone()} />
                <path d={path} stroke-dasharray={format!("{:.0} 9999", route.share * route.path.length())} />
            </g>
        },
    }
}

fn fading(route: &Route) -> Option<String> {
    route.flight.is_pulse.then(|| format!("opacity:{:.2}", 1.0 - route.share * route.share))
}

pub(super) fn flight(route: &Route, view: Option<&ClusterView>, choose: Option<&UiDispatcher>) -> Html {
    if let Some(body) = &route.body {
        return block(body, &[]);
    }
    let transfer = &route.flight.transfer;
    let Some((class, content)) = label(route, view) else { return Html::default() };

    let (x, mut y) = route.path.at(match transfer.content {
        Content::Heartbeat => HEARTBEAT_PX / route.path.length(),
        _ if route.flight.is_pulse => 0.5,
        _ => route.share,
    });
    if transfer.channel == Channel::Quorum && view.is_some() {
        y += if transfer.sender < transfer.receiver { -PASSING_PX } else { PASSING_PX };
    }

    let style = format!("--x:{x:.0}px;--y:{y:.0}px;{}", fading(route).unwrap_or_default());
    let view = if transfer.channel == Channel::Handover { None } else { view };
    let title = view.map(|view| format!("From {} to {}", view.name(transfer.sender), view.name(transfer.receiver)));
    let event = transfer.event;
    let onclick = view.and(choose).cloned().map(|it| Callback::from(move |_| it.dispatch(UiAction::Frame(event))));
    let class = classes!(
        "mo-flight",
        class,
        transfer.is_lost.then_some("is-lost"),
        transfer.is_encrypted.then_some("is-encrypted")
    );
    html! {
        <span {class} {style} {title} {onclick}>if transfer.is_encrypted { <Glyph name="lock" /> }{ content }</span>
    }
}

/// Returns the flight's classes and label, unless its row draws it.
fn label(route: &Route, view: Option<&ClusterView>) -> Option<(Classes, Html)> {
    let transfer = &route.flight.transfer;
    Some(match &transfer.content {
        Content::Records { count, first } => {
            let record = first.clone().or_else(|| stored(view?, transfer)).unwrap_or_default();
            let key = KeyStyle::of(record.key.as_deref());
            let text = match transfer.offsets.clone().next() {
                _ if *count > 1 => format!("×{count}"),
                Some(offset) => offset.to_string(),
                None => record.key.as_deref().filter(|it| !it.is_empty()).map_or(key.letter, key_label),
            };
            let value = match &record.value {
                Some(value) if *count == 1 => marks::shortened(value),
                _ => text.clone(),
            };
            let class = classes!("is-record", "is-routine", key.class, (*count > 1).then_some("is-stack"));
            (class, html! { <><span>{ text }</span><b>{ value }</b></> })
        }
        Content::Own(record) => {
            let text =
                Vec::from_iter([&record.key, &record.value].into_iter().flatten().map(|it| marks::shortened(it)));
            let class = classes!("is-record", "is-own", KeyStyle::of(record.key.as_deref()).class);
            (class, html! { <span>{ text.join(": ") }</span> })
        }
        Content::Tile(tile) if route.flight.is_pulse => {
            (classes!("is-record", "is-routine", KeyStyle::of(tile.key.as_deref()).class), Html::default())
        }
        Content::Tile(tile) => {
            let key = KeyStyle::of(tile.key.as_deref());
            let content = html! { <>if tile.key.is_some() { <i>{ key.letter }</i> }{ &tile.value }</> };
            let is_batch = route.flight.to.spot_in(system::ROW).is_some() && transfer.offsets.clone().nth(1).is_some();
            (
                classes!("is-record", "is-tile", is_batch.then_some("is-stack"), key.class, tile_class(tile.kind)),
                content,
            )
        }
        Content::Message { text, tone } => (classes!("is-message", tone_class(*tone)), text.clone().into()),
        Content::Partition => (classes!("is-message", "is-leader"), transfer.partition.as_ref()?.to_string().into()),
        Content::Heartbeat => (classes!("is-heartbeat"), html! { <Glyph name="heart" /> }),
        Content::Crown => (classes!("is-crown"), html! { <Glyph name="crown" /> }),
        Content::Hop => return None,
    })
}

/// Returns the first record of a response, from its sender's log.
fn stored(view: &ClusterView, response: &Transfer) -> Option<RecordPreview> {
    let log = view.replica(response.sender, response.partition.as_ref()?)?;
    let record = log.tail.iter().find(|record| response.offsets.contains(&record.offset))?;
    Some(RecordPreview { key: record.key.clone(), value: Some(record.value.clone()) })
}

/// Returns the label of a record that has no offset yet. A bare number would look like one.
fn key_label(key: &str) -> String {
    let prefix = if key.bytes().all(|byte| byte.is_ascii_digit()) { "key " } else { "" };
    format!("{prefix}{}", marks::shortened(key))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::backend::Sim;

    #[test]
    fn a_one_way_cut_stops_messages_in_one_direction() {
        let mut view = Sim::after("sandbox", &["cut 1 2 --one-way"]).view();
        let mut frame = view.in_flight[0].clone();
        view.at = view.at.max(frame.facts.arrives_at);

        let link = &view.links[0];
        for (ends, expected) in [((link.a, link.b), BEFORE_CUT), ((link.b, link.a), 1.0)] {
            (frame.facts.from, frame.facts.to) = ends;
            assert_eq!(in_flight(&view, &frame).1, expected);
        }
    }
}
