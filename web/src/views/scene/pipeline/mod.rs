//! The pipeline scene: topics above, applications below them, and at the bottom the external system and the code.
//!
//! This module draws the application that turns orders into payments. `topology` draws applications that are built from
//! processors, and `direct` draws a cluster without applications.

mod code;
mod direct;
mod topic;
pub(super) mod topology;

use lab_common::id::TopicPartition;
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    trace::EventKind,
    view::{ApplicationView, ConsumerView, ProcessState, TransactionPhase},
};
use yew::prelude::*;

pub(crate) use self::code::java;
use self::topic::Topic;
use super::{
    canvas::{Canvas, Card, Line, cargo, message},
    context::Cx,
    controls,
    flight::Flight,
    widgets,
};
use crate::{
    state::model::{health::count, subject::Hop},
    views::widgets::{
        geometry::{Rect, Wire, rect},
        log::record::{Chip, Shape},
    },
};

struct Layout {
    topics: Rect,
    applications: Rect,
    consumer: Rect,
    external: Rect,
    code: Rect,
}

fn layout(cx: &Cx<'_>) -> Layout {
    if cx.is_narrow() {
        let (half, height) = ((cx.width - 6.0) / 2.0, cx.height.max(400.0));
        return Layout {
            topics: rect(0.0, 0.0, cx.width, 74.0),
            applications: rect(0.0, 104.0, cx.width * 0.66, 84.0),
            consumer: rect(cx.width * 0.66 + 6.0, 104.0, cx.width * 0.34 - 6.0, 182.0),
            external: rect(0.0, 212.0, half + 52.0, 74.0),
            code: rect(0.0, 294.0, cx.width, height - 294.0),
        };
    }
    let (height, side) = (cx.height.max(540.0), if cx.width < 900.0 { 170.0 } else { 220.0 });
    let (link, topics) = if height >= 660.0 { (64.0, 152.0) } else { (40.0, 140.0) };
    let applications = rect(0.0, topics + link, cx.width - side - 20.0, if height >= 660.0 { 112.0 } else { 96.0 });
    let y = applications.bottom() + link * 0.7;
    Layout {
        topics: rect(0.0, 0.0, cx.width, topics),
        applications,
        consumer: rect(cx.width - side, applications.y, side, height - applications.y),
        external: rect(0.0, y, side, height - y),
        code: rect(side + 20.0, y, applications.w - side - 20.0, height - y),
    }
}

/// Returns the name of the topic that `application` reads, or `None` if none is found. The topic comes from the
/// application's assigned partitions or, if it has none yet, from its group's committed offsets. The last resort is the
/// first topic that is neither internal nor the application's output.
fn input(cx: &Cx<'_>, application: &ApplicationView) -> Option<String> {
    let committed = || {
        let group =
            cx.view.groups().into_iter().find(|group| Some(&group.id) == application.consumer.group_id.as_ref())?;
        group.committed.into_iter().next().map(|(name, _)| name.topic)
    };
    let other = || {
        cx.headlines
            .iter()
            .map(|h| &h.partition.name.topic)
            .find(|topic| **topic != application.into && !topic.starts_with("__"))
            .cloned()
    };
    application.consumer.positions.first().map(|it| it.name.topic.clone()).or_else(committed).or_else(other)
}

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let applications: Vec<&ApplicationView> = cx.view.applications().take(cx.pick(3, 2)).collect();
    let Some(first) = applications.iter().find(|it| it.consumer.process != ProcessState::Down).or(applications.first())
    else {
        return direct::draw(cx, canvas);
    };
    let layout = layout(cx);
    let mut names: Vec<String> = Vec::new();
    for name in applications.iter().flat_map(|it| input(cx, it).into_iter().chain([it.into.clone()])) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    let topics: Vec<Topic> = names
        .iter()
        .enumerate()
        .map(|(i, name)| Topic::new(cx, name, layout.topics.column(i, names.len(), cx.pick(20.0, 6.0))))
        .collect();
    topics.iter().for_each(|topic| topic.draw(cx, canvas));
    let topic = |name: &str| topics.iter().find(|topic| topic.name == name);
    for (index, view) in applications.iter().enumerate() {
        let card = layout.applications.column(index, applications.len(), 12.0);
        application(cx, canvas, view, card);
        if let Some(source) = input(cx, view).and_then(|name| topic(&name)) {
            read_wire(cx, canvas, source, &view.consumer, card);
        }
        if let Some(sink) = topic(&view.into) {
            write_wire(cx, canvas, sink, view, card);
        }
    }
    external(cx, canvas, &applications, layout.external, layout.applications.bottom());
    let is_sending = cx.flying(Hop::Produce).any(|flight| flight.frame.from == first.consumer.id);
    let fitting = ((layout.code.h - cx.pick(56.0, 10.0)) / 22.0) as usize;
    let title = html! { if !cx.is_narrow() { { widgets::title("app", "Java equivalent", html! { <small>{ &first.consumer.name }</small> }) } } };
    canvas.card(
        cx,
        Card::new("code", layout.code, "sc-card sc-code").named("Code", ""),
        html! { <>{ title }{ code::listing(first, is_sending, fitting) }</> },
    );
    let reader = widgets::consumers_of(cx, &first.into).into_iter().next();
    if let Some((reader, source)) = reader.zip(topic(&first.into)) {
        consumer(cx, canvas, reader, &source.name, layout.consumer);
        read_wire(cx, canvas, source, reader, layout.consumer);
    }
    // Records from producers outside the picture drop into their topics from above.
    for flight in
        cx.flying(Hop::Produce).filter(|flight| applications.iter().all(|it| it.consumer.id != flight.frame.from))
    {
        let Some(slot) =
            topic(&flight.payload.name.topic).and_then(|it| it.slot(&flight.payload.name, cx.destination(flight)))
        else {
            continue;
        };
        canvas.target(cx, slot);
        canvas.fly_bare(
            cx,
            flight,
            &Wire::through(&[(slot.center().0, slot.h / 2.0), slot.center()]),
            records(cx, flight, slot),
        );
    }
    layout.code.bottom()
}

fn records(cx: &Cx<'_>, flight: &Flight, slot: Rect) -> Html {
    cargo(&cx.cargo(flight), flight.payload.count, (slot.w, slot.h))
}

fn read_wire(cx: &Cx<'_>, canvas: &mut Canvas, topic: &Topic, reader: &ConsumerView, card: Rect) {
    let x = card.x + card.w.min(220.0) / 2.0;
    let wire =
        Wire::down((x.clamp(topic.card.x + 30.0, topic.card.right() - 30.0), topic.card.bottom()), (x, card.y - 2.0));
    canvas.wire(&wire, if reader.process == ProcessState::Down { Line::Broken } else { Line::Idle });
    for flight in cx.flying(Hop::Consume).filter(|flight| cx.receiver(flight, &[reader]).is_some()) {
        let Some(slot) = topic.slot(&flight.payload.name, flight.payload.base_offset) else { continue };
        canvas.fly_via(cx, flight, &wire, &[slot.center()], Some((x, card.y + 40.0)), records(cx, flight, slot));
    }
}

fn write_wire(cx: &Cx<'_>, canvas: &mut Canvas, topic: &Topic, application: &ApplicationView, card: Rect) {
    let x = card.right() - cx.pick(110.0, 24.0);
    let wire =
        Wire::down((x, card.y), (x.clamp(topic.card.x + 30.0, topic.card.right() - 30.0), topic.card.bottom() + 2.0));
    let id = application.consumer.id;
    canvas.wire(&wire, if application.consumer.process == ProcessState::Down { Line::Broken } else { Line::Idle });
    for flight in cx.flying(Hop::Produce).filter(|flight| flight.frame.from == id) {
        let Some(slot) = topic.slot(&flight.payload.name, cx.destination(flight)) else { continue };
        canvas.target(cx, slot);
        canvas.fly_via(cx, flight, &wire, &[(x, card.center().1)], Some(slot.center()), records(cx, flight, slot));
    }
    for flight in cx.flying(Hop::Commit).filter(|flight| flight.frame.from == id) {
        canvas.fly(
            cx,
            flight,
            &wire,
            message("mark", ApiKey::from_code(flight.frame.api_key).map_or("", ApiKey::name), ""),
        );
    }
}

fn application(cx: &Cx<'_>, canvas: &mut Canvas, view: &ApplicationView, card: Rect) {
    let consumer = &view.consumer;
    let (state, class) = match (consumer.process, view.producer.transaction) {
        (ProcessState::Down, _) => ("Down", "sc-warning"),
        (ProcessState::Paused, _) => ("Paused", "sc-warning"),
        (_, TransactionPhase::Fenced) => ("Fenced", "sc-warning"),
        (_, TransactionPhase::Abortable) => ("Must abort", "sc-warning"),
        (_, TransactionPhase::Fatal) => ("Must close", "sc-warning"),
        _ if consumer.positions.is_empty() => ("Waiting for partitions", "sc-active"),
        _ if !view.exactly_once => ("No transactions", ""),
        (_, TransactionPhase::Open) => ("Transaction open", "sc-active"),
        (_, TransactionPhase::Committing) => ("Committing", "sc-active"),
        (_, TransactionPhase::Aborting) => ("Aborting", "sc-warning"),
        (_, TransactionPhase::None) => ("Nothing uncommitted", "sc-good"),
    };
    let work =
        consumer.working_on.iter().filter(|_| consumer.process != ProcessState::Down).flat_map(|(name, first)| {
            (*first..first + consumer.unprocessed.min(3) as i64)
                .filter_map(move |offset| Some(Chip { is_faded: offset > *first, ..cx.chip_at(name, offset)? }))
        });
    let shape = if card.w > 600.0 { Shape::Row } else { Shape::Letter };
    let name = format!("Application {}", consumer.name);
    let content = html! {
        <>
            { widgets::title("app", name.clone(), Html::default()) }
            <div class="sc-work"><b {class}>{ state }</b><div>{ for work.map(|chip| chip.inline(shape)) }</div></div>
            { controls::process(cx, consumer.id, &format!("application {}", consumer.name), consumer.process) }
        </>
    };
    let card = Card::new(
        format!("application:{}", consumer.name),
        card,
        classes!("sc-card", "sc-application", widgets::process_class(consumer.process)),
    );
    canvas.card(cx, card.named(name, state).of_node(consumer.id), content);
}

/// Draws a payment gateway in the box `card`, as an example of a side effect outside Kafka. The gateway lists one
/// charge for each record that the `applications` processed, even if the transaction was aborted. `from_y` is the y
/// coordinate at which the line leading to the gateway starts.
fn external(cx: &Cx<'_>, canvas: &mut Canvas, applications: &[&ApplicationView], card: Rect, from_y: f64) {
    let own = cx.events.iter().filter(|event| applications.iter().any(|it| it.consumer.id == event.node));
    let charges: Vec<(&TopicPartition, i64)> = own
        .filter_map(|event| {
            if let EventKind::RecordProcessed { partition, offset } = &event.kind {
                Some((partition, *offset))
            } else {
                None
            }
        })
        .collect();
    let fitting = cx.pick((card.h - 104.0) / 40.0, (card.w - 16.0) / 32.0).max(1.0) as usize;
    let charge = |(index, (name, offset)): (usize, &(&TopicPartition, i64))| {
        let tag = charges[..index].contains(&(name, *offset)).then_some("twice");
        Some(
            html! { <li key={index}>{ Chip { tag, ..cx.chip_at(name, *offset)? }.inline(cx.pick(Shape::Row, Shape::Letter)) }</li> },
        )
    };
    let content = html! {
        <>
            { widgets::title("external", cx.pick("Payment gateway", "Gateway"), Html::default()) }
            <small>{ format!("{}{}", cx.pick("Outside Kafka: ", ""), count(charges.len(), "charge")) }</small>
            <ol class="sc-list">{ for charges.iter().enumerate().skip(charges.len().saturating_sub(fitting)).filter_map(charge) }</ol>
        </>
    };
    canvas.card(cx, Card::new("external", card, "sc-card sc-external").named("Payment gateway", ""), content);
    canvas.wire(&Wire::through(&[(card.center().0, from_y), (card.center().0, card.y - 2.0)]), Line::Idle);
}

fn consumer<'a>(cx: &Cx<'a>, canvas: &mut Canvas, view: &'a ConsumerView, topic: &str, card: Rect) {
    let records = cx.received(
        view,
        |name| name.topic == topic,
        ((card.h - cx.pick(84.0, 60.0)) / cx.pick(68.0, 36.0)).max(1.0) as usize,
    );
    let isolation = if view.reads_committed { "read_committed" } else { "read_uncommitted" };
    let name = format!("Consumer {}", view.name);
    let content = html! {
        <>
            { widgets::title("consumer", cx.pick(name.clone(), view.name.clone()), Html::default()) }
            <small>{ widgets::consumer_state(view).unwrap_or(isolation) }</small>
            { widgets::received(cx, &records, Shape::ShortRow, !cx.is_narrow()) }
        </>
    };
    let card = Card::new(
        format!("consumer:{}", view.name),
        card,
        classes!("sc-card", "sc-consumer", "is-column", widgets::consumer_class(view)),
    );
    canvas.card(
        cx,
        card.named(name, format!("{} read", count(view.read as usize, "record"))).of_node(view.id),
        content,
    );
}
