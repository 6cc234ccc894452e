//! The pipeline without an application: producers above their topics, and consumers below them.

use lab_protocol::wire::api::ApiKey;
use lab_runtime::view::{ConsumerView, ProcessState, ProducerView, TransactionPhase};
use yew::prelude::*;

use super::{records, topic::Topic};
use crate::{
    state::model::{self, health::count, subject::Hop},
    views::{
        scene::{
            canvas::{Canvas, Card, Line, message},
            context::Cx,
            controls, producers, widgets,
        },
        widgets::{
            geometry::{Rect, Wire, rect},
            log::record::Shape,
        },
    },
};

/// The maximum number of boxes in each of the diagram's three rows: producers, topics and consumers. Further ones are
/// not drawn.
const PER_ROW: usize = 3;

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let (height, gap) = (cx.height.max(cx.pick(520.0, 400.0)), cx.pick(20.0, 6.0));
    let (top, middle, bottom) = cx.pick((140.0, 152.0, 150.0), (112.0, 74.0, 104.0));
    let top = if cx.view.writers().any(|it| it.failure.is_some()) { top + cx.pick(56.0, 52.0) } else { top };
    let link = ((height - top - middle - bottom) / 2.0).min(110.0);
    let rows =
        [(0.0, top), (top + link, middle), (top + middle + 2.0 * link, bottom)].map(|(y, h)| rect(0.0, y, cx.width, h));
    let partitions = cx.headlines.iter().map(|headline| &headline.partition).filter(|it| !model::is_internal(it));
    let mut names: Vec<&str> = partitions.map(|partition| partition.name.topic.as_str()).collect();
    names.dedup();
    names.truncate(PER_ROW);
    let topics: Vec<Topic> =
        names.iter().enumerate().map(|(i, name)| Topic::new(cx, name, rows[1].column(i, names.len(), gap))).collect();
    topics.iter().for_each(|topic| topic.draw(cx, canvas));
    let producers: Vec<&ProducerView> = cx.view.writers().take(PER_ROW).collect();
    for (index, view) in producers.iter().enumerate() {
        let card = rows[0].column(index, producers.len(), gap);
        producer(cx, canvas, view, card);
        topics.iter().enumerate().for_each(|(i, topic)| write(cx, canvas, view, card, topic, i == 0));
    }
    let consumers: Vec<&ConsumerView> = cx.view.consumers().take(PER_ROW).collect();
    for (index, view) in consumers.iter().enumerate() {
        let card = rows[2].column(index, consumers.len(), gap);
        consumer(cx, canvas, view, card);
        topics.iter().for_each(|topic| read(cx, canvas, topic, view, card));
    }
    rows[2].bottom()
}

/// Returns a connecting line from the bottom of the box `upper` to the top of the box `lower`. Each end is shifted
/// towards the other box, so that lines do not overlap.
fn between(upper: Rect, lower: Rect) -> Wire {
    let x = |card: Rect, other: Rect| {
        card.center().0 + ((other.center().0 - card.center().0) / 4.0).clamp(-card.w / 3.0, card.w / 3.0)
    };
    Wire::down((x(upper, lower), upper.bottom()), (x(lower, upper), lower.y - 2.0))
}

fn producer(cx: &Cx<'_>, canvas: &mut Canvas, view: &ProducerView, card: Rect) {
    let (state, class) = match (view.process, view.transaction) {
        (ProcessState::Down, _) => ("Down", "sc-warning"),
        (ProcessState::Paused, _) => ("Paused", "sc-warning"),
        _ if view.transactional_id.is_none() => (cx.pick("No transactions", "Plain"), ""),
        (_, TransactionPhase::Fenced) => ("Fenced", "sc-warning"),
        (_, TransactionPhase::Abortable) => ("Must abort", "sc-warning"),
        (_, TransactionPhase::Fatal) => ("Must close", "sc-warning"),
        (_, TransactionPhase::Open) => (cx.pick("Transaction open", "Open"), "sc-active"),
        (_, TransactionPhase::Committing) => ("Committing", "sc-active"),
        (_, TransactionPhase::Aborting) => ("Aborting", "sc-warning"),
        (_, TransactionPhase::None) => (cx.pick("No open transaction", "Idle"), "sc-good"),
    };
    let name = format!("Producer {}", view.name);
    let content = html! {
        <>
            { widgets::title("producer", cx.pick(name.clone(), view.name.clone()), Html::default()) }
            <b class={classes!("sc-role", class)}>{ state }</b>
            if let Some(id) = &view.transactional_id {
                <small><code>{ cx.pick("transactional.id=", "") }{ id }</code></small>
                if view.producer_id >= 0 { <small>{ format!("{} {}", cx.pick("Producer epoch", "Epoch"), view.producer_epoch) }</small> }
            }
            { producers::latest_failure(view) }
            if !view.foreign { { controls::process(cx, view.id, &format!("producer {}", view.name), view.process) } }
        </>
    };
    let class = classes!("sc-card", "sc-brief", widgets::process_class(view.process));
    canvas.card(
        cx,
        Card::new(format!("producer:{}", view.name), card, class).named(name, state).of_node(view.id),
        content,
    );
}

/// Draws the line from a producer to `topic`, and animates the producer's records along it. `view` is the producer's
/// state and `card` is its box. If `has_commits` is set, the producer's commit requests, such as EndTxn, also travel
/// along this line.
fn write(cx: &Cx<'_>, canvas: &mut Canvas, view: &ProducerView, card: Rect, topic: &Topic, has_commits: bool) {
    let wire = between(card, topic.card);
    if view.acked_offsets.iter().any(|(name, _)| name.topic == topic.name) {
        canvas.wire(&wire, if view.process == ProcessState::Alive { Line::Idle } else { Line::Broken });
    }
    for flight in cx.flying(Hop::Produce).filter(|flight| flight.frame.from == view.id) {
        let Some(slot) = topic.slot(&flight.payload.name, cx.destination(flight)) else { continue };
        canvas.target(cx, slot);
        canvas.fly_via(cx, flight, &wire, &[card.center()], Some(slot.center()), records(cx, flight, slot));
    }
    for flight in cx.flying(Hop::Commit).filter(|flight| has_commits && flight.frame.from == view.id) {
        canvas.fly(
            cx,
            flight,
            &wire,
            message("mark", ApiKey::from_code(flight.frame.api_key).map_or("", ApiKey::name), ""),
        );
    }
}

fn read(cx: &Cx<'_>, canvas: &mut Canvas, topic: &Topic, view: &ConsumerView, card: Rect) {
    let wire = between(topic.card, card);
    if view.positions.iter().any(|position| position.name.topic == topic.name) {
        canvas.wire(&wire, if view.process == ProcessState::Down { Line::Broken } else { Line::Idle });
    }
    for flight in cx.flying(Hop::Consume).filter(|flight| cx.receiver(flight, &[view]).is_some()) {
        let Some(slot) = topic.slot(&flight.payload.name, flight.payload.base_offset) else { continue };
        canvas.fly_via(cx, flight, &wire, &[slot.center()], Some(card.center()), records(cx, flight, slot));
    }
}

fn consumer<'a>(cx: &Cx<'a>, canvas: &mut Canvas, view: &'a ConsumerView, card: Rect) {
    let (shape, width) = cx.pick((Shape::Tile, 88.0), (Shape::Letter, 34.0));
    let records = cx.received(view, |_| true, ((card.w - cx.pick(30.0, 14.0)) / width) as usize);
    let isolation = if view.reads_committed { "read_committed" } else { "read_uncommitted" };
    let name = format!("Consumer {}", view.name);
    let content = html! {
        <>
            { widgets::title("consumer", cx.pick(name.clone(), view.name.clone()), Html::default()) }
            <small>{ widgets::consumer_state(view).unwrap_or(isolation) }</small>
            { widgets::received(cx, &records, shape, false) }
            if !view.foreign { { controls::process(cx, view.id, &format!("consumer {}", view.name), view.process) } }
        </>
    };
    let card = Card::new(
        format!("consumer:{}", view.name),
        card,
        classes!("sc-card", "sc-tray", widgets::consumer_class(view)),
    );
    canvas.card(
        cx,
        card.named(name, format!("{} read", count(view.read as usize, "record"))).of_node(view.id),
        content,
    );
}
