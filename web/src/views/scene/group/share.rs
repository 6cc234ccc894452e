//! The group scene's left side for a share group (KIP-932): each partition's records with their delivery states, wired
//! to all the members that share the partition.

use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::{api::ApiKey, share_fetch};
use lab_runtime::view::{DeliveryState, Payload, ProcessState, ReplicaView};
use yew::prelude::*;

use super::column::GroupBox;
use crate::{
    base::icon::Glyph,
    state::model::{
        health::{count, runs},
        share::{Delivery, SharePartition},
        subject::Hop,
    },
    views::{
        scene::{
            canvas::{Canvas, Card, Line, cargo, message},
            context::Cx,
            flight::Flight,
            widgets,
        },
        widgets::{
            geometry::{Axis, Rect, Wire, rect},
            log::record::{Chip, Look, Placed},
        },
    },
};

/// The least height of a partition's box, including the gap below it.
pub(super) const ROW: f64 = 146.0;
/// The height of the labels above a record: the start offset's, and the record's offset.
const ABOVE: f64 = 40.0;
/// The height of the labels below a record: its state, and its delivery count.
const BELOW: f64 = 44.0;

pub(super) fn partition(cx: &Cx<'_>, canvas: &mut Canvas, group: &GroupBox<'_>, name: &TopicPartition, card: Rect) {
    let Some(log) = cx.log(name) else { return };
    let progress = group.summary.share_partitions.iter().find(|it| it.name == *name);
    let start = progress.and_then(|it| it.start_offset);
    let axis = axis(cx, log, start, card);
    let mut deliveries = progress.map(|it| it.completed(&group.summary.id, cx.events, axis.first)).unwrap_or_default();
    deliveries.extend(progress.into_iter().flat_map(|it| &it.deliveries).cloned());
    let readers = group.members.iter().filter(|it| it.is_running() && it.partitions.contains(&name)).count();
    let status = match readers {
        _ if !cx.view.node(NodeId(log.leader)).is_some_and(runs) => {
            html! { <small class="sc-status sc-warning"><Glyph name="x" />{ "No leader" }</small> }
        }
        0 => html! { <small class="sc-status sc-warning"><Glyph name="pause" />{ "No member" }</small> },
        _ => html! { <small class="sc-status"><Glyph name="play" />{ count(readers, "member") }</small> },
    };
    let beyond = log.high_watermark - axis.offsets().end;
    let more = Rect { x: axis.slot(i64::MAX / 2).right() + 2.0, w: 34.0, ..axis.origin };
    let lag = progress.and_then(|it| it.lag).map_or_else(|| "–".to_owned(), |lag| lag.to_string());
    let content = html! {
        <>
            <div class="sc-share-name"><b>{ name.to_string() }</b>{ status }</div>
            { records(cx, log, &axis, progress, &deliveries) }
            { widgets::offset_labels(&axis, log.log_end_offset, (0.0, -19.0), (axis.origin.w, 18.0)) }
            { states(cx, name, &axis, &deliveries) }
            { start_marker(cx, name, &axis, start) }
            if beyond > 0 { <small class="sc-placed sc-offset" style={more.style()}>{ format!("+{beyond}") }</small> }
            <div class={classes!("sc-lag", cx.lit("lag"))} data-part="lag"><b>{ lag }</b><small>{ "lag" }</small></div>
        </>
    };
    let description = progress.map_or_else(|| "no start offset yet".to_owned(), SharePartition::description);
    let class = classes!("sc-card", "sc-share", "sc-deliveries", (readers == 0).then_some("is-paused"));
    let card = Card::new(format!("partition:{name}"), card, class).named(format!("Progress in {name}"), description);
    canvas.card(cx, card, content);
}

/// Lays out the records in the partition's box `card`, keeping the start offset and a few records before it in view.
fn axis(cx: &Cx<'_>, log: &ReplicaView, start: Option<i64>, card: Rect) -> Axis {
    let (side, top, left, right) = cx.pick((34.0, 38.0, 14.0, 44.0), (26.0, 24.0, 8.0, 34.0));
    let y = top + ABOVE + ((card.h - top - ABOVE - side - BELOW) / 2.0).min(8.0) - cx.pick(8.0, 0.0);
    let cells = rect(left, y, card.w - left - right, side);
    let axis = Axis::across(cells, side, cx.pick(4.0, 3.0), (log.log_start_offset, log.high_watermark));
    let first = start.map_or(axis.first, |start| axis.first.min(start - axis.slots / 4));
    Axis { first: first.max(log.log_start_offset), ..axis }
}

fn records(
    cx: &Cx<'_>,
    log: &ReplicaView,
    axis: &Axis,
    progress: Option<&SharePartition>,
    deliveries: &[Delivery],
) -> Html {
    let style = |offset: i64, chip: Chip| match deliveries.iter().find(|it| it.contains(offset)) {
        Some(delivery) => {
            let chip = Chip { state: Some(delivery.text()), ..chip };
            match delivery.state {
                DeliveryState::Acknowledged => Chip { look: Look::Read, ..chip },
                DeliveryState::Archived => Chip { is_faded: true, ..chip },
                DeliveryState::Available | DeliveryState::Acquired | DeliveryState::Archiving => chip,
            }
        }
        None if offset >= log.high_watermark => chip.hollow(true),
        None => match progress.and_then(|it| it.start_offset) {
            Some(start) if offset < start => {
                Chip { look: Look::Read, state: Some("below the start offset".into()), ..chip }
            }
            Some(_) if progress.is_some_and(|it| it.is_from_leader) => Chip { state: Some("available".into()), ..chip },
            _ => chip,
        },
    };
    // The view lists only the newest records of a log, and a share group can be further behind.
    let listed_from = log.tail.first().map_or(log.log_end_offset, |record| record.offset);
    let older = axis.offsets().take_while(|offset| *offset < listed_from).map(|offset| {
        let chip = style(offset, cx.chip_at(&log.name, offset).unwrap_or_default());
        html! { <Placed key={offset} {chip} rect={axis.slot(offset)} /> }
    });
    html! { <><div>{ for older }</div>{ widgets::log(cx, NodeId(-1), log, axis, |record, chip| style(record.offset, chip)) }</> }
}

/// Renders the state and the delivery count under each record that has been delivered. The records' own names say the
/// same to a screen reader.
fn states(cx: &Cx<'_>, name: &TopicPartition, axis: &Axis, deliveries: &[Delivery]) -> Html {
    let (in_flight, counts) = (format!("in-flight:{name}"), format!("delivery-count:{name}"));
    let shown = || axis.offsets().filter_map(|at| Some((at, deliveries.iter().find(|it| it.contains(at))?)));
    let place = |offset: i64| Rect { x: axis.slot(offset).x - axis.origin.x, y: 0.0, h: 20.0, ..axis.origin }.style();
    let state = |(offset, delivery): (i64, &Delivery)| {
        html! { <span key={offset} class="sc-placed sc-offset" style={place(offset)}>{ badge(delivery.state, delivery.glyph(), delivery.initial()) }</span> }
    };
    let times = |(offset, delivery): (i64, &Delivery)| {
        let class = classes!("sc-placed", "sc-offset", (delivery.count > 1).then_some("sc-warning"));
        html! { <span key={offset} {class} style={place(offset)}>if delivery.count > 0 { { format!("×{}", delivery.count) } }</span> }
    };
    let row = |index: f64| {
        let y = axis.origin.bottom() + 3.0 + index * 20.0;
        rect(axis.origin.x, y, axis.slot(i64::MAX / 2).right() - axis.origin.x, 20.0).style()
    };
    html! {
        <div aria-hidden="true">
            <div class={classes!("sc-placed", "sc-states", cx.lit(&in_flight))} style={row(0.0)} data-part={in_flight.clone()}>{ for shown().map(state) }</div>
            <div class={classes!("sc-placed", "sc-states", cx.lit(&counts))} style={row(1.0)} data-part={counts.clone()}>{ for shown().map(times) }</div>
        </div>
    }
}

fn badge(state: DeliveryState, glyph: Option<&'static str>, holder: Option<char>) -> Html {
    html! { <i class={classes!("sc-delivery", state.name())}>if let Some(name) = glyph { <Glyph {name} /> }{ holder }</i> }
}

/// Renders a line in front of the record at the start offset, with a label on the side that has more space.
fn start_marker(cx: &Cx<'_>, name: &TopicPartition, axis: &Axis, start: Option<i64>) -> Html {
    let (part, cells) = (format!("start-offset:{name}"), axis.origin);
    let index = start.map_or(0, |start| (start - axis.first).clamp(0, axis.slots));
    let (x, y) = (cells.x + index as f64 * axis.step.0 - 3.0, cells.y - ABOVE + 2.0);
    let class =
        classes!("sc-placed", "sc-start-offset", cx.lit(&part), (index * 2 > axis.slots).then_some("is-flipped"));
    html! {
        <div aria-hidden="true">
            if start.is_some() { <i class="sc-placed sc-line" style={rect(x, y, 2.0, cells.bottom() + 4.0 - y).style()}></i> }
            <small {class} style={rect(x, y, 0.0, 18.0).style()} data-part={part.clone()}>
                if let Some(start) = start { { "start offset " }<b>{ start }</b> } else { { "No start offset yet" } }
            </small>
        </div>
    }
}

/// Draws a line from the box (`card`) of partition `name` to each member that it is assigned to. Acquired records
/// travel along it to the member, and acknowledgements travel back.
pub(super) fn wires(cx: &Cx<'_>, canvas: &mut Canvas, group: &GroupBox<'_>, name: &TopicPartition, card: Rect) {
    for member in &group.members {
        let Some(socket) = member.socket(cx, name) else { continue };
        let wire = Wire::across((card.right(), card.center().1), socket);
        let is_gone = matches!(member.consumer.process, ProcessState::Down | ProcessState::Paused);
        canvas.wire(&wire, if is_gone { Line::Broken } else { Line::Flowing });
        let route = wire.split(wire.length() - 14.0).0.split(cx.pick(30.0, 10.0)).1;
        let id = member.consumer.id;
        for flight in cx.flying(Hop::Consume).filter(|it| it.payload.name == *name && it.frame.to == id) {
            let size = cx.pick((29.0, 29.0), (22.0, 22.0));
            canvas.fly_bare(cx, flight, &route, cargo(&cx.cargo(flight)[..1], flight.payload.count, size));
        }
        for flight in cx.flying(Hop::Acknowledge).filter(|it| it.payload.name == *name && it.frame.from == id) {
            canvas.fly_bare(cx, flight, &route.reversed(), acknowledgement(cx, flight));
        }
    }
}

/// Renders a request that acknowledges records, with its acknowledgement types.
fn acknowledgement(cx: &Cx<'_>, flight: &Flight) -> Html {
    let types: Vec<&str> = Payload::acknowledgement_names(&flight.payload.acknowledge_types).collect();
    let api = ApiKey::from_code(flight.frame.api_key).map_or("", ApiKey::name);
    let text = cx.pick(format!("{api}: {}", types.join(", ")), types.join(", "));
    match flight.payload.acknowledge_types[..] {
        [share_fetch::ACCEPT] => message("check", text, "is-ok"),
        [share_fetch::RENEW] => message("timer", text, ""),
        _ => message("alert", text, "is-error"),
    }
}

/// Draws the legend of the record states, where other groups show the phases of a rebalance.
pub(super) fn legend(cx: &Cx<'_>, canvas: &mut Canvas, area: Rect, has_dead_letters: bool) {
    let content = html! {
        <ul aria-label="Record states">
            <li>{ badge(DeliveryState::Acquired, None, Some('A')) }{ "Acquired by A" }</li>
            <li>{ badge(DeliveryState::Available, Some("replay"), None) }{ "Available again" }</li>
            <li>{ badge(DeliveryState::Acknowledged, Some("check"), None) }{ "Acknowledged" }</li>
            if has_dead_letters { <li>{ badge(DeliveryState::Archiving, Some("down"), None) }{ "Archiving" }</li> }
            <li>{ badge(DeliveryState::Archived, Some("x"), None) }{ "Archived" }</li>
            <li><b>{ "×2" }</b>{ "Delivery count" }</li>
        </ul>
    };
    canvas.card(cx, Card::new("phases", area, "sc-record-states"), content);
}
