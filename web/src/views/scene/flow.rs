//! The flow scene: records pass the partitioner, land in their partitions and travel on to the consumers.

use lab_client::client::{murmur2, partition_for_key};
use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    trace::EventKind,
    view::{ConsumerView, ProducerView},
};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line, cargo},
    context::Cx,
    controls,
    flight::Flight,
    links, producers, widgets,
};
use crate::{
    base::icon::Glyph,
    state::model::{
        health::{count, runs},
        subject::Hop,
    },
    views::widgets::{
        geometry::{Axis, Point, Rect, Wire, rect},
        log::record::{Chip, Shape},
    },
};

/// How many records further back to look for a duplicate delivery, beyond those shown in a consumer's box. A duplicate
/// is labelled `again`.
const REPEATS_WITHIN: usize = 200;

/// The layout of one partition in the diagram that shows records going from producer to consumer. It holds the
/// partition's box, the positions of its records, and the route of the line from the partitioner.
struct Lane {
    name: TopicPartition,
    card: Rect,
    axis: Axis,
    /// The point at which this partition's connecting line leaves the partitioner's box.
    port: Point,
    /// The corner of the line that is drawn from the partitioner to this partition. Used only in the wide layout.
    turn: Point,
}

struct Layout<'a> {
    height: f64,
    producer: Rect,
    /// The box that shows how the producer's partitioner chooses a partition, or `None` if the topic has only one
    /// partition.
    partitioner: Option<Rect>,
    topic: Rect,
    lanes: Vec<Lane>,
    consumers: Vec<(&'a ConsumerView, Rect)>,
}

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let topic = &cx.subject.partition.topic;
    let all = cx.partitions_of(topic);
    let mut consumers = widgets::consumers_of(cx, topic);
    consumers.sort_by_key(|consumer| !widgets::has_run(consumer));
    consumers.truncate(2);
    let layout = if cx.is_narrow() { narrow(cx, &all, consumers) } else { wide(cx, &all, consumers) };
    producer(cx, canvas, &layout, all.len());
    if !cx.is_narrow() {
        let hidden = (all.len() > layout.lanes.len())
            .then(|| format!("First {} of {} partitions", layout.lanes.len(), all.len()));
        let brokers: Vec<NodeId> = crate::state::model::brokers(cx.view).map(|(node, _)| node.id).collect();
        let aside = hidden.or_else(|| if let [only] = brokers[..] { Some(format!("On broker {only}")) } else { None });
        let heading = html! { <div class="sc-heading"><Glyph name="log" />{ "Topic " }<b>{ topic }</b><small>{ aside }</small></div> };
        canvas.card(cx, Card::new(format!("topic:{topic}"), layout.topic, "sc-set"), heading);
    }
    layout.lanes.iter().for_each(|lane| partition(cx, canvas, &layout, lane));
    layout.consumers.iter().for_each(|(view, card)| consumer(cx, canvas, view, *card));
    cx.flights.iter().filter(|flight| flight.progress >= 0.0).for_each(|flight| fly(cx, canvas, &layout, flight));
    layout.height
}

fn wide<'a>(cx: &Cx<'_>, all: &[TopicPartition], consumers: Vec<&'a ConsumerView>) -> Layout<'a> {
    let shown = &all[..all.len().min(6)];
    let height = cx.height.max(440.0).max(56.0 + 84.0 * shown.len() as f64);
    let (side, gap) = if cx.width < 900.0 { (180.0, 40.0) } else { (212.0, 56.0) };
    let has_choice = all.len() > 1;
    let producer = rect(0.0, 0.0, side, if has_choice { 420.0 } else { 278.0 });
    let partitioner = rect(14.0, 212.0, side - 38.0, 192.0);
    let topic =
        rect(side + gap, 0.0, cx.width - 2.0 * (side + gap) + 36.0, height.min(58.0 + 220.0 * shown.len() as f64));
    let rows = rect(topic.x + 12.0, 46.0, topic.w - 24.0, (height - 58.0).min(220.0 * shown.len() as f64));
    let lane = |(index, name): (usize, &TopicPartition)| {
        let card = rows.row(index, shown.len(), 8.0);
        let (left, slot_height) =
            if card.h >= 160.0 { (22.0, 66.0) } else { (104.0, (card.h - 52.0).clamp(30.0, 66.0)) };
        let slots = rect(
            left,
            card.h - 34.0 - slot_height + if card.h < 100.0 { 12.0 } else { 0.0 },
            card.w - left - 22.0,
            slot_height,
        );
        let port = (partitioner.right(), partitioner.y + partitioner.h * (index + 1) as f64 / (shown.len() + 1) as f64);
        let y = card.y + if card.h >= 160.0 { f64::midpoint(36.0, slots.y - 8.0) } else { 8.0 };
        // A port that is nearly level with its wire is moved there, which avoids a kink.
        let port = if (port.1 - y).abs() < 24.0 { (port.0, y) } else { port };
        let port = if has_choice { port } else { (producer.right() - 13.0, y) };
        // Wires that go furthest turn first, so that none cross.
        let rank = if card.y < port.1 { index } else { shown.len() - 1 - index };
        let turn = (producer.right() + 12.0 + rank as f64 * (gap - 20.0) / shown.len() as f64, y);
        Lane { name: name.clone(), card, axis: Axis::across(slots, 78.0, 6.0, cx.extent(name, 1)), port, turn }
    };
    let column = rect(cx.width - side + 28.0, 0.0, side - 28.0, height);
    let number = consumers.len();
    let consumers = consumers.into_iter().enumerate().map(|(i, view)| (view, column.row(i, number, 12.0))).collect();
    let partitioner = (all.len() > 1).then_some(partitioner);
    Layout { height, producer, partitioner, topic, lanes: shown.iter().enumerate().map(lane).collect(), consumers }
}

fn narrow<'a>(cx: &Cx<'_>, all: &[TopicPartition], consumers: Vec<&'a ConsumerView>) -> Layout<'a> {
    let shown = &all[..all.len().min((cx.width / 112.0) as usize).max(1)];
    let height = cx.height.max(404.0);
    let producer = rect(0.0, 0.0, cx.width, if all.len() > 1 { 98.0 } else { 48.0 });
    let partitioner = rect(10.0, producer.h - 50.0, cx.width - 20.0, if all.len() > 1 { 40.0 } else { 50.0 });
    let topic = rect(0.0, producer.h + 32.0, cx.width, height - producer.h - 132.0);
    let lane = |(index, name): (usize, &TopicPartition)| {
        let card = topic.column(index, shown.len(), 6.0);
        let axis = Axis::upwards(rect(26.0, 30.0, card.w - 32.0, card.h - 36.0), 30.0, 4.0, cx.extent(name, 0));
        Lane { name: name.clone(), card, axis, port: (card.right() - 24.0, partitioner.bottom()), turn: (0.0, 0.0) }
    };
    let (row, number) = (rect(0.0, height - 78.0, cx.width, 78.0), consumers.len());
    let consumers = consumers.into_iter().enumerate().map(|(i, view)| (view, row.column(i, number, 6.0))).collect();
    let partitioner = (all.len() > 1).then_some(partitioner);
    Layout { height, producer, partitioner, topic, lanes: shown.iter().enumerate().map(lane).collect(), consumers }
}

/// Returns the key and partition of each recently produced record, newest first.
fn placements<'a>(cx: &Cx<'a>) -> impl Iterator<Item = (Option<&'a str>, &'a TopicPartition)> {
    let placed = cx.events.iter().rev().take(2000).filter_map(|event| match &event.kind {
        EventKind::RecordBuffered { partition, key, .. } => Some((key.as_deref(), partition)),
        // Another program's producer is known only by its requests.
        EventKind::Sent(frame) if !frame.response => {
            frame.payloads.last().and_then(|payload| Some((payload.records.last()?.key.as_deref(), &payload.name)))
        }
        _ => None,
    });
    placed.filter(|(_, partition)| partition.topic == cx.subject.partition.topic)
}

fn producer(cx: &Cx<'_>, canvas: &mut Canvas, layout: &Layout<'_>, partitions: usize) {
    let producers: Vec<&ProducerView> = cx.view.writers().collect();
    let batches = widgets::pending(&producers, |name| name.topic == cx.subject.partition.topic);
    let waiting: u32 = batches.iter().map(|batch| batch.count).sum();
    let shown = batches.iter().take(cx.pick(2, 1)).map(|batch| widgets::batch(cx, batch, Shape::Row));
    let sum = |of: fn(&ProducerView) -> u64| producers.iter().map(|producer| of(producer)).sum::<u64>();
    let counts = format!(
        "{} acknowledged, {} waiting, {} retries, {} failed",
        sum(|p| p.acked),
        waiting,
        sum(|p| p.retries),
        sum(|p| p.failed)
    );
    let content = html! {
        <>
            { widgets::title("producer", widgets::producers_title(&producers), Html::default()) }
            <div class={classes!("sc-buffer", cx.lit("buffer"))} data-part="buffer">
                <small>{ if waiting == 0 { "Buffer: empty".to_owned() } else { format!("Buffer: {}", count(waiting as usize, "record")) } }</small>
                { for shown }
                if waiting == 0 { { producers::send_errors(cx, &producers) } }
                if waiting == 0 && cx.highlight("buffer").is_some() { { producers::batch_counts(cx) } }
            </div>
        </>
    };
    canvas.card(
        cx,
        Card::new("producer", layout.producer, "sc-card sc-flow-producer").named("Producer", counts),
        content,
    );
    let (Some(place), last) = (layout.partitioner, placements(cx).next()) else { return };
    canvas.card(cx, Card::new("partitioner", place, "sc-card sc-partitioner"), partitioner(cx, last, partitions));
    for lane in layout.lanes.iter().filter(|_| !cx.is_narrow()) {
        let class = if last.is_some_and(|(_, name)| *name == lane.name) { "sc-port is-chosen" } else { "sc-port" };
        canvas.mark(
            cx,
            &format!("port:{}", lane.name),
            Rect::around(lane.port, (26.0, 26.0)),
            class,
            html! { { lane.name.partition } },
        );
    }
    let room = layout.height - layout.producer.bottom() - 24.0;
    if !cx.is_narrow() && room > 70.0 {
        key_map(cx, canvas, rect(16.0, layout.producer.bottom() + 24.0, layout.producer.w - 16.0, room));
    }
}

/// Renders the contents of the partitioner's box: how the producer chose a partition for the newest record. `last` is
/// that record's (key, partition), if there is one. `partitions` is the topic's partition count.
fn partitioner(cx: &Cx<'_>, last: Option<(Option<&str>, &TopicPartition)>, partitions: usize) -> Html {
    let title = widgets::title("split", "Partitioner", Html::default());
    let Some((key, name)) = last else { return html! { <>{ title }<small>{ "No record yet" }</small></> } };
    // A producer uses the former partition count until it learns that the topic has grown.
    let former = cx.events.iter().rev().filter_map(|event| match &event.kind {
        EventKind::TopicCreated { topic, partitions, .. } if *topic == name.topic => usize::try_from(*partitions).ok(),
        _ => None,
    });
    let fits =
        |count: &usize| key.is_some_and(|key| partition_for_key(key.as_bytes(), *count) as i32 == name.partition);
    let used = [partitions].into_iter().chain(former).find(fits);
    let (hash, partitions) = (used.and(key).map(|key| murmur2(key.as_bytes()) & i32::MAX), used.unwrap_or(partitions));
    let (first, value, second, short) = match (key, hash) {
        (Some(key), Some(hash)) => (
            format!("Hash of “{key}”"),
            hash.to_string(),
            format!("Modulo {partitions}"),
            format!("hash(\"{key}\") % {partitions} = "),
        ),
        (Some(key), None) => ("Key".into(), key.to_owned(), "Not by its hash".into(), "not by the key: ".into()),
        (None, _) => ("Key".into(), "null".into(), "Partition".into(), "no key, partition ".into()),
    };
    if cx.is_narrow() {
        return html! { <>{ title }<code>{ short }<b>{ name.partition }</b></code></> };
    }
    html! { <>{ title }<small>{ first }</small><code>{ value }</code><small>{ second }</small><b class="sc-big">{ name.partition }</b></> }
}

/// Draws a list in `area` that shows which partition each recently produced key went to.
fn key_map(cx: &Cx<'_>, canvas: &mut Canvas, area: Rect) {
    let mut keys: Vec<(&str, &TopicPartition)> = Vec::new();
    for (key, partition) in placements(cx).filter_map(|(key, partition)| Some((key?, partition))) {
        if keys.len() < ((area.h - 28.0) / 40.0) as usize && keys.iter().all(|(known, _)| *known != key) {
            keys.push((key, partition));
        }
    }
    keys.sort_by_key(|(key, partition)| (partition.partition, *key));
    let row = |(key, partition): &(&str, &TopicPartition)| {
        let chip = cx.styled(Chip { key: Some((*key).to_owned()), ..Chip::default() });
        html! { <li key={*key}>{ chip.inline(Shape::Row) }<Glyph name="arrow" /><span>{ partition.to_string() }</span></li> }
    };
    if !keys.is_empty() {
        canvas.card(
            cx,
            Card::new("key-map", area, "sc-key-map"),
            html! { <><small>{ "Where each key goes" }</small><ul>{ for keys.iter().map(row) }</ul></> },
        );
    }
}

impl Lane {
    fn slot(&self, offset: i64) -> Rect {
        self.axis.slot(offset).within(self.card)
    }

    /// Returns the connecting line along which produced records travel: from the partitioner to the place where the
    /// record at `offset` is drawn in this partition's log.
    fn wire_in(&self, cx: &Cx<'_>, offset: i64) -> Wire {
        let slot = self.slot(offset);
        if cx.is_narrow() {
            return Wire::through(&[self.port, (self.port.0, slot.y - 2.0)]);
        }
        let (x, (turn, y)) = (slot.center().0, self.turn);
        Wire::through(&[(self.port.0 + 13.0, self.port.1), (turn, self.port.1), (turn, y), (x, y), (x, slot.y - 2.0)])
    }

    fn wire_out(&self, cx: &Cx<'_>, consumer: Rect) -> Wire {
        if cx.is_narrow() {
            let x = self.card.center().0;
            return Wire::down(
                (x, self.card.bottom()),
                (x.clamp(consumer.x + 20.0, consumer.right() - 20.0), consumer.y - 2.0),
            );
        }
        let (y, x) = (self.slot(0).center().1, consumer.x - 26.0);
        let to = y.clamp(consumer.y + 40.0, consumer.bottom() - 40.0);
        Wire::through(&[(self.card.right(), y), (x, y), (x, to), (consumer.x - 2.0, to)])
    }
}

fn partition(cx: &Cx<'_>, canvas: &mut Canvas, layout: &Layout<'_>, lane: &Lane) {
    let Some(log) = cx.log(&lane.name) else { return };
    let leader = NodeId(cx.partition(&lane.name).map_or(-1, |partition| partition.leader));
    let is_available = cx.view.node(leader).is_some_and(runs);
    let (first, is_tall) = (lane.axis.origin, lane.card.h >= 160.0);
    let trough = rect(first.x - 8.0, first.y - 8.0, lane.card.w - first.x - 6.0, first.h + 16.0);
    let name = match (cx.is_narrow(), is_tall) {
        (true, _) => rect(9.0, 6.0, lane.card.w - 40.0, 22.0),
        (false, true) => rect(18.0, 11.0, 200.0, 24.0),
        (false, false) => rect(12.0, first.y + first.h / 2.0 - 12.0, 84.0, 24.0),
    };
    let (shift, size) = cx.pick(
        ((0.0, first.h + if lane.card.h < 100.0 { 2.0 } else { 11.0 }), (first.w, 18.0)),
        ((-26.0, 6.0), (26.0, 18.0)),
    );
    let content = html! {
        <>
            if !cx.is_narrow() && lane.card.h >= 100.0 { <div class="sc-placed sc-trough" style={trough.style()}></div> }
            <b class="sc-placed sc-name" style={name.style()}>{ lane.name.to_string() }</b>
            { widgets::log(cx, leader, log, &lane.axis, |record, chip| chip.hollow(record.offset >= log.high_watermark)) }
            { widgets::offset_labels(&lane.axis, log.log_end_offset, shift, size) }
        </>
    };
    let card = Card::new(
        format!("partition:{}", lane.name),
        lane.card,
        classes!("sc-card", (!is_available).then_some("is-down")),
    );
    canvas.card(cx, card.named(format!("Log of {}", lane.name), ""), content);
    let place = cx.pick(
        rect(lane.card.x + 120.0, lane.card.y + 6.0, lane.card.w - 130.0, 26.0),
        rect(lane.card.x + 2.0, lane.card.y - 44.0, lane.card.w - 4.0, 42.0),
    );
    links::label(cx, canvas, leader, place, |peer| cx.view.node(peer).is_none());
    let wire = lane.wire_in(cx, log.log_end_offset);
    if !is_available {
        canvas.broken(cx, &lane.name.to_string(), &wire, "x", cx.pick("No leader", ""));
    } else if cx.flying(Hop::Produce).all(|flight| flight.payload.name != lane.name) {
        canvas.wire(&wire, Line::Idle);
    }
    for (_, card) in layout.consumers.iter().filter(|(view, _)| view.positions.iter().any(|it| it.name == lane.name)) {
        canvas.wire(&lane.wire_out(cx, *card), Line::Idle);
    }
}

fn consumer<'a>(cx: &Cx<'a>, canvas: &mut Canvas, view: &'a ConsumerView, card: Rect) {
    let limit = cx.pick((card.h - 84.0) / 68.0, (card.w - 12.0) / 112.0).max(1.0) as usize;
    let history = cx.received(view, |name| name.topic == cx.subject.partition.topic, limit + REPEATS_WITHIN);
    let first = history.len().saturating_sub(limit);
    let records = &history[first..];
    let caption = match widgets::consumer_state(view) {
        Some(state) => state.to_owned(),
        None if view.foreign => "Latest fetched".to_owned(),
        None if let ([only], None) = (&view.positions[..], &view.share) => format!("Position {}", only.position.max(0)),
        None if view.read as usize > records.len() => format!("Latest {} of {}", records.len(), view.read),
        None => "In order of arrival".to_owned(),
    };
    let name = format!("Consumer {}", view.name);
    let content = html! {
        <>
            { widgets::title("consumer", if card.w < cx.pick(165.0, 200.0) { view.name.clone() } else { name.clone() }, Html::default()) }
            <small>{ caption }</small>
            { widgets::received_from(cx, &history, first, cx.pick(Shape::Row, Shape::ShortRow), !cx.is_narrow()) }
            { controls::process(cx, view.id, &format!("consumer {}", view.name), view.process) }
        </>
    };
    let card = Card::new(
        format!("consumer:{}", view.name),
        card,
        classes!("sc-card", "sc-consumer", widgets::consumer_class(view)),
    );
    canvas.card(
        cx,
        card.named(name, format!("{} read", count(view.read as usize, "record"))).of_node(view.id),
        content,
    );
}

fn fly(cx: &Cx<'_>, canvas: &mut Canvas, layout: &Layout<'_>, flight: &Flight) {
    let Some(lane) = layout.lanes.iter().find(|lane| lane.name == flight.payload.name) else { return };
    let size = (lane.axis.origin.w, lane.axis.origin.h);
    let records = || cargo(&cx.cargo(flight), flight.payload.count, size);
    match flight.hop {
        Hop::Produce => {
            let offset = cx.destination(flight);
            let (slot, buffer) =
                (lane.slot(offset), cx.pick((layout.producer.center().0 - 5.0, 100.0), (lane.port.0, 24.0)));
            canvas.target(cx, slot);
            // A record passes through the partitioner on its way from the buffer to the wire.
            let through = cx.pick(Some((buffer.0, lane.port.1)), None);
            let wire = lane.wire_in(cx, offset);
            canvas.fly_via(
                cx,
                flight,
                &wire,
                &[Some(buffer), through].into_iter().flatten().collect::<Vec<_>>(),
                Some(slot.center()),
                records(),
            );
            canvas.note = Some(format!(
                "{} on the way to {}.",
                if flight.payload.count == 1 {
                    "A record is".to_owned()
                } else {
                    format!("A batch of {} is", flight.payload.count)
                },
                lane.name
            ));
        }
        Hop::Ack => {
            let wire = lane.wire_in(cx, cx.extent(&lane.name, 0).1).reversed();
            canvas.fly_bare(cx, flight, &wire, widgets::ack(flight));
        }
        _ => {
            let consumers: Vec<&ConsumerView> = layout.consumers.iter().map(|(view, _)| *view).collect();
            let Some((_, card)) = cx.receiver(flight, &consumers).map(|index| layout.consumers[index]) else { return };
            canvas.fly_via(
                cx,
                flight,
                &lane.wire_out(cx, card),
                &[lane.slot(flight.payload.base_offset).center()],
                Some(card.center()),
                records(),
            );
            canvas.note = Some("The consumer fetches a copy. The record stays in the log.".into());
        }
    }
}
