//! A partition in the transaction scene: its records and markers, and its last stable offset.

use lab_common::id::NodeId;
use lab_drawing::geometry::{Axis, Path, Rect, rect};
use lab_picture::{activity::Channel, replica::committed_to};
use lab_runtime::view::{InTransaction, PartitionView, ReplicaView};
use yew::prelude::*;

use super::Subject;
use crate::views::{
    scene::{
        canvas::{Canvas, Card, Line},
        context::SceneContext,
        widgets,
    },
    widgets::record::Chip,
};

/// Draws `partition` in `area`, with the wires from the producer and from the coordinator.
pub(super) fn draw(
    cx: &SceneContext<'_>,
    canvas: &mut Canvas,
    subject: &Subject<'_>,
    partition: &PartitionView,
    area: Rect,
    [records, markers]: [&Path; 2],
) {
    let (name, leader) = (&partition.name, NodeId(partition.leader));
    let Some(log) = cx.log(name) else { return };
    let slots = cx.pick(rect(210.0, 29.0, area.w - 226.0, 49.0), rect(10.0, 27.0, area.w - 170.0, 26.0));
    let axis = Axis::across(slots, cx.pick(76.0, 28.0), cx.pick(8.0, 6.0), cx.extent(name, 1));
    let ending = subject.transaction.filter(|it| it.is_ending && it.partitions.contains(name));
    let is_held = ending.is_some_and(|it| it.held.contains(name));
    let (status, class) = marker_status(log, ending.is_some(), is_held);
    let led_by = if leader.0 < 0 { "No leader".to_owned() } else { format!("Leader: broker {leader}") };
    let stable = format!("{} {}", cx.pick("Last stable offset", "LSO"), log.last_stable_offset);
    let headline = cx.headlines.iter().find(|headline| headline.partition.name == *name);
    let committed = headline.map_or(log.high_watermark, |headline| committed_to(cx.history, headline, log));
    let tiles = widgets::log(cx, leader, log, &axis, |record, chip| {
        let is_lit = chip.is_lit || record.transaction.is_marker() && cx.is_lit("marker");
        // A tag does not fit on a small tile.
        Chip { is_lit, tag: chip.tag.filter(|_| !cx.is_narrow()), ..chip }.hollow(record.offset >= committed)
    });
    let content = html! {
        <>
            { widgets::title("log", name.to_string(), Html::default()) }
            if !cx.is_narrow() { <small>{ &led_by }</small> }
            <small class={classes!("sc-txn-marker", class, cx.lit("marker"))} data-part="marker">{ status }</small>
            <div>{ tiles }</div>
        </>
    };
    let card = Card::new(format!("partition:{name}"), area, "sc-card sc-txn-partition");
    canvas.card(card.named(format!("Partition {name}"), format!("{led_by}. {status}. {stable}")), content);
    draw_stable_offset(cx, canvas, log, &axis, area, stable);
    canvas.wire(records, Line::Idle);
    let slot = Some(axis.slot(log.log_end_offset).within(area).center());
    for flight in cx.flying(Channel::Write).filter(|flight| flight.transfer.partition.as_ref() == Some(name)) {
        canvas.route(flight, records);
    }
    match ending {
        Some(_) if is_held => canvas.wire(markers, Line::Broken),
        Some(_) => canvas.wire(markers, Line::Planned),
        None => {}
    }
    for flight in cx.flying(Channel::Marker).filter(|it| it.transfer.receiver == leader && ending.is_some() && !is_held)
    {
        canvas.route(flight, &markers.between(&[], slot));
    }
}

/// Returns the state of the partition's latest transaction, with its CSS class. `is_awaited` means that the
/// coordinator has decided the transaction, and has no confirmation of this partition's marker.
fn marker_status(log: &ReplicaView, is_awaited: bool, is_held: bool) -> (&'static str, &'static str) {
    let latest = log.tail.iter().rev().map(|record| record.transaction).find(|it| *it != InTransaction::None);
    match latest {
        _ if is_held => ("Marker held back", "sc-warning"),
        Some(InTransaction::CommitMarker) => ("Commit marker written", "sc-good"),
        Some(InTransaction::AbortMarker) => ("Abort marker written", "sc-good"),
        _ if is_awaited => ("Marker on its way", "sc-active"),
        Some(_) => ("Open: no marker yet", "sc-active"),
        None => ("No transaction", ""),
    }
}

/// Draws a line before the first offset that a `read_committed` consumer cannot read, with `label` above it.
fn draw_stable_offset(
    cx: &SceneContext<'_>,
    canvas: &mut Canvas,
    log: &ReplicaView,
    axis: &Axis,
    area: Rect,
    label: String,
) {
    let (part, slot) = (format!("last-stable-offset:{}", log.name), axis.slot(log.last_stable_offset).within(area));
    if axis.offsets().contains(&log.last_stable_offset) {
        let above = cx.pick(6.0, 2.0);
        let line = rect(slot.x - cx.pick(5.5, 4.5), slot.y - above, 3.0, slot.h + above + 2.0);
        canvas.mark(&format!("{part} line"), line, "sc-line", Html::default());
    }
    let width = cx.pick(176.0, 66.0);
    let x = cx.pick((slot.x - 20.0).min(area.right() - width - 8.0), area.right() - width - 8.0);
    canvas.mark(&part, rect(x, area.y + 4.0, width, 21.0), "sc-pill", html! { { label } });
}
