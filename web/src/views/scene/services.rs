//! The services scene: sources on the left, destinations on the right, and between them direct calls or a topic.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    trace::{EventKind, PipelineEvent},
    view::{ApplicationView, ConsumerView, ProcessState, Row, ServiceView, Wiring},
};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line, cargo},
    context::Cx,
    controls, widgets,
};
use crate::{
    state::model::{self, health::count},
    views::widgets::{
        geometry::{Rect, Wire, rect},
        log::record::{Chip, Shape},
    },
};

/// The wall-clock time in which a record crosses one wire.
const HOP_MS: f64 = 800.0;
/// The share of a hop by which records that arrived together follow each other.
const STAGGER: f64 = 0.16;

struct Service<'a> {
    client: &'a ConsumerView,
    state: &'a ServiceView,
    title: String,
    card: Rect,
    /// The latest events that are still drawn in flight, newest first, each with its progress in hops.
    moving: Vec<(&'a Row, f64)>,
}

struct Scene<'a> {
    wiring: Wiring,
    sources: Vec<Service<'a>>,
    destinations: Vec<Service<'a>>,
    broker: Rect,
}

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let Some(wiring) = cx.view.applications().find_map(|it| Some(it.service()?.wiring)) else {
        return super::empty(cx, canvas, "This scene needs applications with wiring=direct or wiring=topic.");
    };
    let (top, height) = (cx.pick(56.0, 34.0), cx.height.clamp(400.0, 680.0));
    let (width, body) = (cx.pick(cx.width * 0.24, cx.width * 0.31), height - top);
    let size = cx.pick(((cx.width * 0.31).min(340.0), 214.0), (cx.width * 0.25, 250.0));
    let scene = Scene {
        wiring,
        sources: column(cx, true, rect(0.0, top, width, body)),
        destinations: column(cx, false, rect(cx.width - width, top, width, body)),
        broker: Rect::around((cx.width / 2.0, top + body / 2.0), size),
    };
    scene.headings(cx, canvas, width);
    scene.sources.iter().for_each(|it| it.draw(cx, canvas, scene.source_status(cx, it)));
    if wiring == Wiring::Topic {
        scene.broker(cx, canvas);
        scene.topic_wires(cx, canvas);
    } else {
        scene.calls(cx, canvas);
    }
    scene.destinations.iter().for_each(|it| it.draw(cx, canvas, scene.destination_status(cx, it)));
    canvas.note = Some(match wiring {
        Wiring::Direct => "Sources call their destinations directly, and wait for each response.".into(),
        Wiring::Topic => "Producers append to the topic, and each consumer reads at its own pace.".into(),
    });
    height
}

/// Places the sources or the destinations in `area`. One that has not started appears only if the learner may start it.
fn column<'a>(cx: &Cx<'a>, is_source: bool, area: Rect) -> Vec<Service<'a>> {
    let is_shown = |(client, state): &(&ConsumerView, &ServiceView)| {
        let is_named = cx.highlights.iter().any(|part| part.name.as_ref() == Some(&client.name));
        let is_offered = cx.verbs.contains(&"start") && (cx.targets.is_empty() || cx.targets.contains(&client.id));
        let is_called = cx
            .view
            .applications()
            .filter_map(ApplicationView::service)
            .any(|it| it.wiring == Wiring::Direct && it.calls.contains(&client.name));
        state.is_source == is_source && (state.is_deployed || is_named || is_offered || is_called)
    };
    let all: Vec<_> =
        cx.view.applications().filter_map(|it| Some((&it.consumer, it.service()?))).filter(is_shown).collect();
    let (count, pitch) = (all.len() as f64, (area.h / all.len() as f64).min(cx.pick(190.0, 120.0)));
    let height = (pitch - cx.pick(14.0, 6.0)).min(cx.pick(120.0, 88.0));
    let place = |(index, (client, state)): (usize, (&'a ConsumerView, &'a ServiceView))| {
        let y = area.center().1 + (index as f64 - (count - 1.0) / 2.0) * pitch;
        let card = Rect::around((area.center().0, y), (area.w, height));
        Service { client, state, title: title_of(cx, &client.name), card, moving: moving(cx, client.id, state) }
    };
    all.into_iter().enumerate().map(place).collect()
}

/// Returns the name that the lesson gives to an application, or else its own.
pub(super) fn title_of(cx: &Cx<'_>, name: &str) -> String {
    cx.lab.lesson().and_then(|lesson| lesson.labels.get(name).cloned()).unwrap_or_else(|| name.into())
}

/// Returns the events that the service `id` finished so recently that they are drawn on their way, newest first. A
/// call takes milliseconds, so it is replayed. A paused simulation shows its exact state instead.
fn moving<'a>(cx: &Cx<'_>, id: NodeId, state: &'a ServiceView) -> Vec<(&'a Row, f64)> {
    let Some(speed) = cx.speed.filter(|_| cx.has_motion) else { return Vec::new() };
    // A source's calls are drawn as its destinations receive them.
    if state.is_source && state.wiring == Wiring::Direct {
        return Vec::new();
    }
    // A record reaches the topic before it leaves for a consumer.
    let delay = if state.wiring == Wiring::Topic && !state.is_source { 1.0 } else { 0.0 };
    let age = |at| cx.view.at.ms_since(at) as f64 / (HOP_MS * speed);
    let recent = cx.events.iter().rev().take_while(|event| age(event.at) < 4.0);
    let recent =
        recent.take_while(|event| !matches!(event.kind, EventKind::Pipeline(PipelineEvent::Configured { .. })));
    let finished = recent.filter(|event| event.node == id && matches!(event.kind, EventKind::RecordProcessed { .. }));
    let mut moving: Vec<_> =
        state.latest.iter().rev().zip(finished).map(|(row, it)| (row, age(it.at) - delay)).collect();
    let mut ahead = f64::MAX;
    for (_, progress) in moving.iter_mut().rev() {
        *progress = progress.min(ahead - STAGGER);
        ahead = *progress;
    }
    moving.retain(|(_, progress)| *progress < 1.0);
    moving
}

fn chip(cx: &Cx<'_>, row: &Row) -> Chip {
    cx.styled(Chip::new(Some(row.key.as_str()).filter(|key| !key.is_empty()), Some(&row.value)))
}

fn fly(cx: &Cx<'_>, canvas: &mut Canvas, wire: &Wire, row: &Row, progress: f64) {
    if progress >= 0.0 {
        canvas.fly_at(cx, progress, wire, cargo(&[chip(cx, row)], 1, cx.pick((104.0, 32.0), (26.0, 26.0))));
    }
}

/// Returns the point on the vertical `edge` of `card` at which the wire `index` of `count` ends.
fn port(card: Rect, edge: f64, index: usize, count: usize) -> (f64, f64) {
    (edge, card.center().1 + (index as f64 - (count as f64 - 1.0) / 2.0) * card.h / (count as f64 + 2.0))
}

impl Service<'_> {
    fn runs(&self) -> bool {
        self.client.process != ProcessState::Down
    }

    fn draw(&self, cx: &Cx<'_>, canvas: &mut Canvas, (status, detail): (String, Html)) {
        let Self { client, state, title, .. } = self;
        let (is_blocked, role) =
            (self.runs() && state.blocked > 0, if state.is_source { "producer" } else { "consumer" });
        let look = match widgets::process_class(client.process) {
            _ if !state.is_deployed => Some("is-absent"),
            None if is_blocked => Some("is-paused"),
            look => look,
        };
        let is_lit = cx.is_lit(if state.is_source { "sources" } else { "destinations" })
            || cx.is_lit(&format!("{role}:{}", client.name))
            || is_blocked && cx.is_lit("blocked");
        let class = classes!("sc-card", "sv-service", look, is_lit.then_some("is-lit"));
        let card = Card::new(format!("service:{}", client.name), self.card, class).named(title, "").of_node(client.id);
        let word = match client.process {
            ProcessState::Down if state.is_deployed => Some("Down"),
            ProcessState::Paused => Some("Paused"),
            _ => None,
        };
        let word = html! { if let Some(word) = word { <small class="sc-warning">{ word }</small> } };
        let glyph = if state.wiring == Wiring::Topic { role } else { "app" };
        let content = html! {
            <>
                { widgets::title(glyph, title.clone(), html! { if !cx.is_narrow() { { word.clone() } } }) }
                if cx.is_narrow() { { word } }
                <p>{ status }</p>
                { detail }
                { controls::process(cx, client.id, title, client.process) }
            </>
        };
        canvas.card(cx, card, content);
    }

    /// Renders the latest events that have arrived.
    fn latest(&self, cx: &Cx<'_>) -> Html {
        let arrived = &self.state.latest[..self.state.latest.len() - self.moving.len()];
        let shown = &arrived[arrived.len().saturating_sub(((self.card.w - 36.0) / 32.0) as usize)..];
        let item = |(index, row): (usize, &Row)| html! { <li key={format!("{} {}", row.id, shown[..index].iter().filter(|it| it.id == row.id).count())}>{ chip(cx, row).inline(Shape::Letter) }</li> };
        html! { if self.card.h >= 104.0 { <ol class="sc-list" aria-hidden="true">{ for shown.iter().enumerate().map(item) }</ol> } }
    }
}

impl Scene<'_> {
    fn headings(&self, cx: &Cx<'_>, canvas: &mut Canvas, width: f64) {
        let names = match self.wiring {
            Wiring::Direct => [("sources", "Sources", ""), ("destinations", "Destinations", "")],
            Wiring::Topic => [("producer", "Producers", "write events"), ("consumer", "Consumers", "read events")],
        };
        for ((part, name, role), x) in names.into_iter().zip([0.0, cx.width - width]) {
            let content = html! { <><b>{ name }</b>if !cx.is_narrow() { <small>{ role }</small> }</> };
            canvas.mark(cx, part, rect(x, 0.0, width, cx.pick(40.0, 28.0)), "sv-heading", content);
        }
        let connections = self.sources.iter().chain(&self.destinations).map(|it| it.state.connections()).sum();
        let pill = Rect::around((cx.width / 2.0, cx.pick(20.0, 14.0)), cx.pick((190.0, 36.0), (122.0, 26.0)));
        canvas.mark(cx, "connections", pill, "sc-pill sv-count", html! { { count(connections, "connection") } });
    }

    fn source_status(&self, cx: &Cx<'_>, source: &Service<'_>) -> (String, Html) {
        let state = source.state;
        if !source.runs() || state.blocked == 0 {
            return (format!("{} sent", count(state.processed as usize, "event")), Html::default());
        }
        let callee = self.destinations.iter().find(|it| state.blocked_by.as_ref() == Some(&it.client.name));
        let status =
            callee.filter(|_| !cx.is_narrow()).map_or("Blocked".into(), |it| format!("Blocked by {}", it.title));
        let waiting = cx.pick(count(state.blocked, "event"), state.blocked.to_string());
        (status, html! { <b class="sc-warning" data-part="blocked">{ format!("{waiting} waiting") }</b> })
    }

    fn destination_status(&self, cx: &Cx<'_>, destination: &Service<'_>) -> (String, Html) {
        let Service { client, state, .. } = destination;
        if !state.is_deployed {
            return ("Not started".into(), Html::default());
        }
        let received = state.processed.saturating_sub(destination.moving.len() as u64);
        let group = cx.view.groups().into_iter().find(|group| Some(&group.id) == client.group_id.as_ref());
        let lag = group.map(|group| {
            let (part, is_behind) = (format!("lag:{}", client.name), group.lag > 1 || group.lag > 0 && !destination.runs());
            html! { <b class={classes!("sv-lag", is_behind.then_some("sc-warning"), cx.lit(&part))} data-part={part.clone()}>{ format!("Lag {}", group.lag) }</b> }
        });
        (format!("{received} received"), html! { <>{ lag }{ destination.latest(cx) }</> })
    }

    fn calls(&self, cx: &Cx<'_>, canvas: &mut Canvas) {
        for (from, source) in self.sources.iter().enumerate().filter(|(_, it)| it.state.is_deployed) {
            for (to, destination) in self.destinations.iter().enumerate() {
                if !source.state.calls.contains(&destination.client.name) {
                    continue;
                }
                let start = port(source.card, source.card.right(), to, self.destinations.len());
                let wire =
                    Wire::across(start, port(destination.card, destination.card.x - 2.0, from, self.sources.len()));
                // An event's ID begins with the name of the source that created it.
                let is_its = |(row, _): &&(&Row, f64)| row.id.split('-').next() == Some(&source.client.name);
                let moving: Vec<_> = destination.moving.iter().filter(is_its).collect();
                let is_blocked = source.runs() && source.state.blocked_by.as_ref() == Some(&destination.client.name);
                let line = if moving.is_empty() && !cx.is_lit("connections") { Line::Idle } else { Line::Flowing };
                canvas.wire(&wire, if is_blocked || !destination.runs() { Line::Broken } else { line });
                moving.into_iter().for_each(|(row, progress)| fly(cx, canvas, &wire, row, *progress));
            }
        }
    }

    fn topic_wires(&self, cx: &Cx<'_>, canvas: &mut Canvas) {
        for services in [&self.sources, &self.destinations] {
            for (index, service) in services.iter().enumerate().filter(|(_, it)| it.state.is_deployed) {
                let (at_broker, y) = (|edge| port(self.broker, edge, index, services.len()), service.card.center().1);
                let wire = if service.state.is_source {
                    Wire::across((service.card.right(), y), at_broker(self.broker.x - 2.0))
                } else {
                    Wire::across(at_broker(self.broker.right()), (service.card.x - 2.0, y))
                };
                let is_busy = service.moving.iter().any(|(_, progress)| *progress >= 0.0) || cx.is_lit("connections");
                let line = if is_busy { Line::Flowing } else { Line::Idle };
                canvas.wire(&wire, if service.runs() { line } else { Line::Broken });
                service.moving.iter().for_each(|(row, progress)| fly(cx, canvas, &wire, row, *progress));
            }
        }
    }

    /// Draws the broker that leads the subject's partition, with the newest records of that partition.
    fn broker(&self, cx: &Cx<'_>, canvas: &mut Canvas) {
        let name: &TopicPartition = &cx.subject.partition;
        let leader = cx.partition(name).and_then(|partition| cx.view.node(NodeId(partition.leader)));
        let Some(node) = leader.or_else(|| model::brokers(cx.view).next().map(|(node, _)| node)) else { return };
        let arriving: usize = self.sources.iter().map(|it| it.moving.len()).sum();
        let (start, end) = cx.extent(name, 0);
        let end = (end - arriving as i64).max(start);
        let slots = cx.pick(((self.broker.w - 56.0) / 34.0) as i64, 6);
        let record = |offset| {
            let chip = cx.chip_at(name, offset)?.inline(Shape::Letter);
            Some(html! { <li key={offset}>{ chip }if !cx.is_narrow() { <small>{ offset }</small> }</li> })
        };
        let part = format!("topic:{}", name.topic);
        let content = html! {
            <>
                { widgets::title("broker", cx.pick("Kafka broker", "Broker"), Html::default()) }
                <div class={classes!("sv-topic", cx.lit(&part))} data-part={part.clone()}>
                    <p>{ "Topic " }<b>{ &name.topic }</b></p>
                    <ol class="sc-list">{ for (start.max(end - slots)..end).filter_map(record) }</ol>
                    <small>{ format!("{} stored", count((end - start) as usize, "event")) }</small>
                </div>
                { controls::process(cx, node.id, &format!("broker {}", node.id), node.process) }
            </>
        };
        let class = classes!("sc-card", "sv-broker", widgets::process_class(node.process));
        let card =
            Card::new(format!("broker:{}", node.id), self.broker, class).named(format!("Broker {}", node.id), "");
        canvas.card(cx, card.of_node(node.id), content);
    }
}
