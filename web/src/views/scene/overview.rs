//! The home page's scene: one partition on three brokers, between a producer and a consumer.

use lab_runtime::view::{ConsumerView, NodeView, ProducerView};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line, cargo},
    context::Cx,
    replicas::Replicas,
    replication::silent_broker,
    widgets,
};
use crate::{
    state::model::{self, health::runs, subject::Hop},
    views::widgets::{
        geometry::{Rect, Wire, rect},
        log::record::{Chip, Shape},
    },
};

/// The height, in CSS pixels, of the home page's diagram in its wide layout.
pub(super) const HEIGHT: f64 = 362.0;
/// The number of recent records listed in the producer's box and in the consumer's box.
const LISTED: usize = 3;

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let Some(partition) = cx.partition(&cx.subject.partition) else { return 0.0 };
    let mut nodes: Vec<&NodeView> = partition.replicas.iter().filter_map(|id| cx.view.node(*id)).collect();
    let (height, producer, brokers, consumer) = if cx.is_narrow() {
        nodes.sort_by_key(|node| node.id.0 != partition.leader);
        (
            420.0,
            rect(0.0, 0.0, cx.width, 48.0),
            rect(0.0, 84.0, cx.width - 22.0, 264.0),
            rect(0.0, 372.0, cx.width, 48.0),
        )
    } else {
        // The preferred leader goes in the middle, in line with the clients.
        nodes.swap(0, 1.min(partition.replicas.len() - 1));
        let (side, width) = (if cx.width < 900.0 { 124.0 } else { 150.0 }, (cx.width - 340.0).min(560.0));
        let client = |x| rect(x, 68.0, side, 226.0);
        (HEIGHT, client(0.0), rect((cx.width - width) / 2.0, 0.0, width, HEIGHT), client(cx.width - side))
    };
    let number = nodes.len();
    let rows = nodes
        .into_iter()
        .enumerate()
        .map(|(index, node)| (node, brokers.row(index, number, cx.pick(42.0, 6.0))))
        .collect();
    let slots = cx.pick(rect(200.0, 15.0, brokers.w - 216.0, 62.0), rect(8.0, 28.0, brokers.w - 16.0, 50.0));
    let replicas = Replicas::new(cx, partition, rows, slots, cx.pick(63.0, 60.0));
    draw_producer(cx, canvas, &replicas, producer);
    replicas.draw(cx, canvas);
    let reader = widgets::consumers_of(cx, &partition.name.topic).into_iter().next();
    reader.into_iter().for_each(|reader| draw_consumer(cx, canvas, reader, consumer));
    wires(cx, canvas, &replicas, producer, consumer);
    height
}

/// Draws the producer's box at `card`, with a list of its latest records. Unacknowledged records are drawn as outlines,
/// and acknowledged records are faded.
fn draw_producer(cx: &Cx<'_>, canvas: &mut Canvas, replicas: &Replicas<'_>, card: Rect) {
    let name = &replicas.partition.name;
    let producers: Vec<&ProducerView> = cx.view.writers().collect();
    let batches = widgets::pending(&producers, |partition| partition == name);
    let acked =
        producers.iter().flat_map(|producer| &producer.acked_offsets).filter(|(partition, _)| partition == name);
    let last = acked.map(|(_, offset)| *offset).max().unwrap_or(-1);
    let sent = (last + 1 - LISTED as i64..=last).filter_map(|offset| cx.record(name, offset));
    let mut chips: Vec<Chip> = sent
        .map(|record| Chip { is_faded: true, ..Chip::of(record) })
        .chain(widgets::pending_chips(cx, &batches))
        .collect();
    chips.drain(..chips.len().saturating_sub(LISTED));
    let list = html! { <ol class="sc-list">{ for chips.iter().map(|chip| html! { <li>{ chip.inline(Shape::ShortRow) }</li> }) }</ol> };
    let content = html! { <>{ widgets::title("producer", "Producer", Html::default()) }{ list }</> };
    canvas.card(cx, Card::new("producer", card, "sc-card sc-client").named("Producer", ""), content);
}

fn draw_consumer<'a>(cx: &Cx<'a>, canvas: &mut Canvas, consumer: &'a ConsumerView, card: Rect) {
    let records = cx.received(consumer, |name| *name == cx.subject.partition, LISTED);
    let content = html! { <>{ widgets::title("consumer", "Consumer", Html::default()) }{ widgets::received(cx, &records, Shape::ShortRow, false) }</> };
    canvas.card(cx, Card::new("consumer", card, "sc-card sc-client").named("Consumer", ""), content);
}

fn wires(cx: &Cx<'_>, canvas: &mut Canvas, replicas: &Replicas<'_>, producer: Rect, consumer: Rect) {
    let Some((leader, row)) = replicas.leader() else { return };
    let (y, side) = (row.center().1, cx.width - 8.0);
    let (wire_in, wire_out) = if cx.is_narrow() {
        let down = Wire::through(&[(row.center().0, producer.bottom()), (row.center().0, row.y - 2.0)]);
        (down, Wire::through(&[(row.right(), y), (side, y), (side, consumer.y - 2.0)]))
    } else {
        (
            Wire::across((producer.right(), producer.center().1), (row.x - 3.0, y)),
            Wire::across((row.right(), y), (consumer.x - 3.0, consumer.center().1)),
        )
    };
    for (key, wire, hop) in [("in", &wire_in, Hop::Produce), ("out", &wire_out, Hop::Consume)] {
        if !runs(leader) {
            canvas.broken(cx, key, wire, "x", "");
        } else if cx.flying(hop).next().is_none() {
            canvas.wire(wire, Line::Flowing);
        }
    }
    if let Some((broker, left_ms)) = silent_broker(cx, replicas)
        && let Some((_, row)) = replicas.row(broker)
    {
        let silent_ms = model::countdown(cx.view, broker).map_or(0, |(_, silent_ms, _)| silent_ms);
        let place =
            Rect::around((row.right() - cx.pick(46.0, 38.0), row.center().1), cx.pick((76.0, 76.0), (64.0, 64.0)));
        canvas.mark(
            cx,
            "session",
            place,
            "sc-session-mark",
            widgets::timer(cx, "session-timer", left_ms, left_ms + silent_ms, true),
        );
    }
    let size = (replicas.axis.origin.w, replicas.axis.origin.h);
    for flight in cx.flying(Hop::Produce) {
        let Some(slot) = replicas.slot(flight.frame.to, cx.destination(flight)) else { continue };
        canvas.target(cx, slot);
        canvas.fly_via(
            cx,
            flight,
            &wire_in,
            &[],
            Some(slot.center()),
            cargo(&cx.cargo(flight), flight.payload.count, size),
        );
    }
    for flight in cx.flying(Hop::Consume) {
        let Some(slot) = replicas.slot(flight.frame.from, flight.payload.base_offset) else { continue };
        canvas.fly_via(
            cx,
            flight,
            &wire_out,
            &[slot.center()],
            None,
            cargo(&cx.cargo(flight), flight.payload.count, size),
        );
    }
}
