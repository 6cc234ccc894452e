//! The replication scene: a partition's replicas inside and outside the ISR, with the producer and the controller above.

use lab_common::id::NodeId;
use lab_lessons::Part;
use lab_runtime::view::{ConsumerView, NodeView, PartitionView, ProcessState, ProducerView};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line, cargo},
    context::Cx,
    producers,
    replicas::Replicas,
    widgets,
};
use crate::{
    base::{icon::Glyph, pace},
    state::model::{
        self,
        health::{count, fenced_in_ms, is_cut, is_unregistered, runs},
        subject::Hop,
    },
    views::widgets::{
        geometry::{Rect, Wire, rect},
        log::record::Shape,
    },
};

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let Some(partition) = cx.partition(&cx.subject.partition) else { return 0.0 };
    let is_tall = cx.height >= 620.0;
    let (top, link, header, axis) =
        cx.pick(if is_tall { (150.0, 54.0, 44.0, 96.0) } else { (116.0, 40.0, 36.0, 62.0) }, (86.0, 30.0, 28.0, 52.0));
    let (inset, gap) = cx.pick((16.0, 10.0), (6.0, 5.0));
    let nodes = brokers(cx, partition);
    // The line to the consumer runs to the right of the rows.
    let row_width = cx.width - 2.0 * inset - if cx.subject.shows_reads { cx.pick(44.0, 20.0) } else { 0.0 };
    let (first_y, number) = (top + link + header, nodes.len() as f64);
    let row_height =
        ((cx.height - first_y - axis - 2.0 * inset) / number - gap).clamp(cx.pick(56.0, 62.0), cx.pick(104.0, 84.0));
    let in_sync = nodes.iter().filter(|node| partition.isr.contains(&node.id)).count();
    let row = |(index, node)| {
        let y = first_y + index as f64 * (row_height + gap) + if index >= in_sync { inset + 4.0 } else { 0.0 };
        (node, rect(inset, y, row_width, row_height))
    };
    let slot_height = cx.pick((row_height - 16.0).min(66.0), (row_height - 34.0).min(50.0));
    let slots = cx.pick(
        rect(212.0, (row_height - slot_height) / 2.0, row_width - 224.0, slot_height),
        rect(8.0, 28.0, row_width - 16.0, slot_height),
    );
    let replicas =
        Replicas::new(cx, partition, nodes.into_iter().enumerate().map(row).collect(), slots, cx.pick(82.0, 38.0));
    let cards = rect(0.0, 0.0, cx.width, top);
    let (producer_card, controller_card) =
        (cards.column(0, 2, cx.pick(24.0, 6.0)), cards.column(1, 2, cx.pick(24.0, 6.0)));
    isr(
        cx,
        canvas,
        partition,
        rect(0.0, top + link, cx.width, header + in_sync as f64 * (row_height + gap) - gap + inset),
    );
    producer(cx, canvas, &replicas, producer_card, top + link);
    match highlighted_consumer(cx).filter(|_| cx.subject.shows_reads || silent_broker(cx, &replicas).is_none()) {
        Some(view) => consumer(cx, canvas, &replicas, view, controller_card, top + link),
        None => controller(cx, canvas, &replicas, controller_card, top + link),
    }
    replicas.draw(cx, canvas);
    let bottom = first_y + number * (row_height + gap) - gap + inset + 6.0;
    offsets(cx, canvas, &replicas, rect(inset, bottom, cx.width - 2.0 * inset, axis), first_y);
    bottom + axis
}

/// Returns the brokers that get a row, from top to bottom: the leader, the rest of the ISR, the other replicas, and any
/// highlighted broker without a replica.
fn brokers<'a>(cx: &Cx<'a>, partition: &PartitionView) -> Vec<&'a NodeView> {
    let mut nodes: Vec<&NodeView> = partition.replicas.iter().filter_map(|id| cx.view.node(*id)).collect();
    nodes.sort_by_key(|node| (node.id.0 != partition.leader, !partition.isr.contains(&node.id)));
    let is_highlighted = |node: &NodeView| {
        let row = Part::parse(&format!("broker:{}", node.id));
        cx.highlights.iter().any(|part| part.matches(&row))
    };
    let all = model::brokers(cx.view).map(|(node, _)| node);
    nodes.extend(all.filter(|node| !partition.replicas.contains(&node.id) && is_highlighted(node)));
    nodes
}

fn isr(cx: &Cx<'_>, canvas: &mut Canvas, partition: &PartitionView, area: Rect) {
    let (size, min) = (partition.isr.len(), partition.min_insync_replicas);
    let is_under_min = (size as i32) < min;
    let name = cx.pick(format!("In-sync replicas (ISR) of {}", partition.name), format!("ISR of {}", partition.name));
    let state = if min > 0 { format!("{size} of {}, minimum {min}", partition.replicas.len()) } else { String::new() };
    let class = classes!("sc-set", "sc-isr", is_under_min.then_some("is-short"));
    canvas.card(
        cx,
        Card::new("isr", area, class),
        html! { <div class="sc-heading"><Glyph name="isr" /><b>{ name }</b><small>{ state }</small></div> },
    );
}

fn producer(cx: &Cx<'_>, canvas: &mut Canvas, replicas: &Replicas<'_>, card: Rect, isr_top: f64) {
    let producers: Vec<&ProducerView> = cx.view.writers().collect();
    let batches = widgets::pending(&producers, |name| *name == replicas.partition.name);
    let (waiting, chips) =
        (batches.iter().map(|batch| batch.count as usize).sum(), widgets::pending_chips(cx, &batches));
    let (shape, fitting) = if card.h >= 140.0 {
        (Shape::Tile, (card.w - 150.0) / 89.0)
    } else {
        (Shape::Letter, (card.w - cx.pick(150.0, 20.0)) / 34.0)
    };
    let text = match waiting {
        0 if cx.is_narrow() || producers.iter().any(|producer| producer.failed > 0) => html! { { "Nothing waiting" } },
        0 => html! { { "Every record has been acknowledged." } },
        _ if cx.is_narrow() => html! { <b>{ format!("{waiting} waiting") }</b> },
        _ => html! { <><b>{ count(waiting, "record") }</b>{ " not yet acknowledged" }</> },
    };
    let content = html! {
        <>
            { widgets::title("producer", widgets::producers_title(&producers), cx.pick(widgets::acks(&producers), Html::default())) }
            if let Some(rows) = producers::rows(cx, &producers) { { rows } } else {
                <div class="sc-waiting">
                    <section><small>{ text }</small>{ producers::send_errors(cx, &producers) }</section>
                    <div>{ for chips.iter().take(fitting as usize).map(|chip| chip.inline(shape)) }</div>
                </div>
            }
        </>
    };
    canvas.card(cx, Card::new("producer", card, "sc-card").named("Producer", format!("{waiting} waiting")), content);
    let (x, above) = (card.right() - cx.pick(68.0, 24.0), f64::midpoint(card.bottom(), isr_top));
    let wire_to = |slot: Rect| {
        Wire::through(&[(x, card.bottom()), (x, above), (slot.center().0, above), (slot.center().0, slot.y - 2.0)])
    };
    let stub = Wire::through(&[(x, card.bottom()), (x, isr_top)]);
    match obstacle(cx, replicas, &producers) {
        Some(why) => canvas.broken(cx, "producer", &stub, "x", cx.pick(why, "")),
        None if cx.flying(Hop::Produce).next().is_none() => canvas.wire(&stub, Line::Idle),
        None => {}
    }
    for flight in cx.flying(Hop::Produce) {
        let Some(slot) = replicas.slot(flight.frame.to, cx.destination(flight)) else { continue };
        canvas.target(cx, slot);
        let records = cargo(&cx.cargo(flight), flight.payload.count, (slot.w, slot.h));
        canvas.fly_via(cx, flight, &wire_to(slot), &[(x, card.bottom() - 40.0)], Some(slot.center()), records);
        canvas.note = Some("The producer writes to the leader.".into());
    }
    for flight in cx.flying(Hop::Ack) {
        let Some(slot) = replicas.slot(flight.frame.from, flight.payload.base_offset) else { continue };
        canvas.fly(cx, flight, &wire_to(slot).reversed(), widgets::ack(flight));
        canvas.note = Some("The leader responds to the producer.".into());
    }
}

/// Returns the reason why the `producers` cannot write to the leader, if there is one.
fn obstacle(cx: &Cx<'_>, replicas: &Replicas<'_>, producers: &[&ProducerView]) -> Option<&'static str> {
    let Some((leader, _)) = replicas.leader() else { return Some("No leader") };
    let is_isolated = !producers.is_empty() && producers.iter().all(|it| is_cut(cx.view, it.id, leader.id));
    if leader.process == ProcessState::Down || is_unregistered(cx.view, leader.id) {
        Some("Connection refused")
    } else if leader.wrong_address.is_some() {
        Some("Cannot connect")
    } else {
        (!runs(leader) || is_isolated).then_some("No response")
    }
}

/// Returns the consumer that the current lesson step highlights, if any. The replication diagram draws it in place of
/// the controller.
fn highlighted_consumer<'a>(cx: &Cx<'a>) -> Option<&'a ConsumerView> {
    let name = cx.highlight("consumer")?.name.as_ref();
    widgets::consumers_of(cx, &cx.subject.partition.topic)
        .into_iter()
        .find(|it| name.is_none_or(|name| *name == it.name))
}

fn consumer<'a>(
    cx: &Cx<'a>,
    canvas: &mut Canvas,
    replicas: &Replicas<'_>,
    view: &'a ConsumerView,
    card: Rect,
    isr_top: f64,
) {
    let (shape, width) = if card.h >= 140.0 { (Shape::Tile, 88.0) } else { (Shape::Letter, 34.0) };
    let records = cx.received(view, |name| *name == cx.subject.partition, ((card.w - 30.0) / width) as usize);
    let state =
        widgets::consumer_state(view).unwrap_or(if records.is_empty() { "Nothing read" } else { "Latest read" });
    let name = format!("Consumer {}", view.name);
    let aside = match &view.rack {
        _ if cx.is_narrow() => Html::default(),
        Some(rack) => html! { <code>{ format!("client.rack={rack}") }</code> },
        None => html! { <small>{ state }</small> },
    };
    let title = widgets::title("consumer", name.clone(), aside);
    let content = html! { <>{ title }{ widgets::received(cx, &records, shape, false) }</> };
    let class = classes!("sc-card", "sc-tray", widgets::consumer_class(view));
    canvas.card(
        cx,
        Card::new(format!("consumer:{}", view.name), card, class).named(name, state).of_node(view.id),
        content,
    );
    if cx.subject.shows_reads {
        return reads(cx, canvas, replicas, view, card, isr_top);
    }
    let x = card.x + cx.pick(68.0, 24.0);
    canvas.wire(&Wire::through(&[(x, isr_top), (x, card.bottom() + 2.0)]), Line::Idle);
}

/// Draws the line from the replica that `consumer` fetches from to its `card`, and the records that travel along it.
fn reads(cx: &Cx<'_>, canvas: &mut Canvas, replicas: &Replicas<'_>, consumer: &ConsumerView, card: Rect, isr_top: f64) {
    let x = cx.width - cx.pick(30.0, 13.0);
    let wire =
        |row: Rect| Wire::through(&[(row.right(), row.center().1), (x, row.center().1), (x, card.bottom() + 2.0)]);
    let follower = consumer.read_replicas.iter().find(|(name, _)| *name == replicas.partition.name);
    let source = follower.map_or_else(|| replicas.leader(), |(_, id)| replicas.row(*id));
    if let Some((node, row)) = source.filter(|_| consumer.process == ProcessState::Alive) {
        if cx.flying(Hop::Consume).next().is_none() {
            canvas.wire(&wire(row), if runs(node) { Line::Flowing } else { Line::Broken });
        }
        let role = if follower.is_some() { "follower" } else { "leader" };
        let text = cx.pick(format!("Fetches from the {role}, broker {}", node.id), format!("From broker {}", node.id));
        let place = rect(card.x, card.bottom(), x - card.x - 12.0, isr_top - card.bottom());
        canvas.mark(cx, "read-replica", place, "sc-source", html! { <b>{ text }</b> });
    }
    for flight in cx.flying(Hop::Consume).filter(|flight| flight.frame.to == consumer.id) {
        let Some((_, row)) = replicas.row(flight.frame.from) else { continue };
        let slot = replicas.axis.slot(flight.payload.base_offset).within(row);
        let records = cargo(&cx.cargo(flight), flight.payload.count, cx.pick((48.0, slot.h.min(48.0)), (24.0, 28.0)));
        canvas.fly_via(cx, flight, &wire(row), &[slot.center()], None, records);
        canvas.note = Some(format!("The consumer fetches from broker {}.", flight.frame.from));
    }
}

/// Finds the first broker that has a replica of the partition and has stopped sending heartbeats. Returns its id and
/// the milliseconds until it is fenced, or `None` if there is no such broker.
fn silent_broker(cx: &Cx<'_>, replicas: &Replicas<'_>) -> Option<(NodeId, u64)> {
    replicas.rows.iter().find_map(|(node, _)| Some((node.id, fenced_in_ms(cx.view, node.id)?)))
}

fn controller(cx: &Cx<'_>, canvas: &mut Canvas, replicas: &Replicas<'_>, card: Rect, isr_top: f64) {
    let is_active = cx.view.active_controller().is_some_and(runs);
    let silent = silent_broker(cx, replicas);
    let body = match silent {
        _ if !is_active => {
            html! { <small class="sc-warning">{ cx.pick("No controller is active, so no leader can be elected.", "None is active") }</small> }
        }
        None => {
            html! { <small>{ cx.pick("It receives a heartbeat from every running broker, and elects a new leader when one falls silent.", "Receives heartbeats") }</small> }
        }
        Some((broker, left_ms)) => {
            let silent_ms = model::countdown(cx.view, broker).map_or(0, |(_, silent_ms, _)| silent_ms);
            html! {
                <>
                    <div data-part="session-timer">
                        <b class="sc-warning">{ cx.pick("Broker session timeout", "Session timeout") }</b>
                        if !cx.is_narrow() { <small>{ format!("No heartbeat from broker {broker} for {}.", pace::tenths(silent_ms)) }</small> }
                    </div>
                    { widgets::timer(cx, "session-timer", left_ms, left_ms + silent_ms, true) }
                </>
            }
        }
    };
    let content =
        html! { <>{ widgets::title("hex", "Controller", Html::default()) }<div class="sc-session">{ body }</div></> };
    let class = classes!("sc-card", (!is_active).then_some("is-paused"), (card.h < 140.0).then_some("is-low"));
    canvas.card(cx, Card::new("controller", card, class).named("Controller", ""), content);
    if silent.is_some() {
        let x = card.x + cx.pick(148.0, 40.0);
        canvas.broken(cx, "heartbeats", &Wire::through(&[(x, card.bottom()), (x, isr_top)]), "x", "No heartbeats");
    }
}

/// Draws the offset labels in `area`, which lies below the replicas' rows. Also draws the high watermark as a vertical
/// line through the rows, whose top edge is at `rows_top`.
fn offsets(cx: &Cx<'_>, canvas: &mut Canvas, replicas: &Replicas<'_>, area: Rect, rows_top: f64) {
    let (axis, mark) = (&replicas.axis, replicas.high_watermark);
    let x = axis.slot(mark).x - (axis.step.0 - axis.origin.w) / 2.0;
    let (left, right) = (axis.origin.x, axis.slot(axis.offsets().end).right());
    let span = |from: f64, to: f64, class: &'static str, name: &'static str, detail: &'static str| {
        let style = rect(from, 34.0, to - from, area.h - 34.0).style();
        html! { if to - from > 120.0 && !cx.is_narrow() { <div class={classes!("sc-placed", "sc-span", class)} {style}><b>{ name }</b>if area.h > 80.0 && to - from > 210.0 { <small>{ detail }</small> }</div> } }
    };
    let pill = Rect::around((x.clamp(88.0, area.w - 80.0), cx.pick(44.0, 36.0)), (176.0, cx.pick(32.0, 26.0)));
    let content = html! {
        <>
            if !cx.is_narrow() { <small class="sc-placed sc-axis-name" style={rect(0.0, 6.0, left - 16.0, 20.0).style()}>{ "Offset" }</small> }
            { widgets::offset_labels(axis, replicas.end, (0.0, cx.pick(6.0, 0.0) - axis.origin.y), (axis.origin.w, 20.0)) }
            { span(left, pill.x - 12.0, "is-before", "Committed", "Stored on every in-sync replica") }
            { span(pill.right() + 12.0, right, "is-after", "Not committed", "May be lost in a failover") }
        </>
    };
    canvas.card(cx, Card::new("offsets", area, "sc-axis"), content);
    let pill = pill.within(area);
    canvas.mark(
        cx,
        "high-watermark:line",
        rect(area.x + x - 1.0, rows_top - 4.0, 3.0, pill.y - rows_top + 8.0),
        "sc-line",
        Html::default(),
    );
    canvas.mark(
        cx,
        "high-watermark",
        pill,
        "sc-pill",
        html! { <><Glyph name="hw" />{ format!("High watermark {mark}") }</> },
    );
}
