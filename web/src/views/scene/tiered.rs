//! The tiered scene (KIP-405): a partition's segments in the remote tier and on its brokers' disks, on one offset axis.

mod axis;
mod segments;

use lab_common::{id::NodeId, order::Order, text::duration_in_words};
use lab_drawing::geometry::{Path, Rect, rect};
use lab_lessons::format::scene::Part;
use lab_picture::{activity::Channel, place::Place};
use lab_runtime::view::{
    Action, NodeView, PartitionView, ProcessState, RemoteOperation, RemoteStorageFault, RemoteStorageView, ReplicaView,
};
use yew::prelude::*;

use self::axis::SegmentAxis;
use super::{
    canvas::{Canvas, Card, Line},
    context::SceneContext,
    controls, widgets,
};
use crate::{
    state::model::{count, tiered},
    views::widgets::mirror,
};

const MAX_BROKERS: usize = 4;

struct Layout {
    remote: Rect,
    /// The brokers' rows, with the leader first.
    rows: Vec<(NodeId, Rect)>,
    clients: Rect,
    /// Positions are relative to a row.
    axis: SegmentAxis,
}

impl Layout {
    fn new(cx: &SceneContext<'_>, partition: &PartitionView, log: &ReplicaView) -> Self {
        let mut brokers = partition.replicas.clone();
        let is_named = |id: NodeId| cx.highlights.contains(&Part::parse(&format!("broker:{id}")));
        brokers.order_by_key(|id| (id.0 != partition.leader, !is_named(*id)));
        // On a phone, a lesson's step has space for the leader and one follower.
        brokers.truncate(if cx.is_narrow() && !cx.highlights.is_empty() { 2 } else { MAX_BROKERS });
        let (gutter, link, gap, clients) = cx.pick((30.0, 40.0, 6.0, 74.0), (12.0, 28.0, 4.0, 44.0));
        let number = brokers.len() as f64;
        let row = ((cx.height - link - clients - number * gap) / (number + 1.0)).floor();
        let row = row.clamp(cx.pick(72.0, 60.0), cx.pick(124.0, 112.0));
        let remote = rect(gutter, 0.0, cx.width - 2.0 * gutter, row);
        let place = |index: usize| Rect { y: remote.bottom() + link + index as f64 * (row + gap), h: row, ..remote };
        let left = cx.pick(192.0, 5.0);
        let width = remote.w - left - cx.pick(6.0, 2.0);
        let stored = log.tiered.iter().flat_map(|tier| &tier.segments).map(|segment| segment.start_offset);
        let starts = stored.chain(log.segments.iter().copied()).collect();
        Self {
            remote,
            clients: rect(0.0, place(brokers.len()).y, cx.width, clients),
            rows: brokers.iter().enumerate().map(|(index, id)| (*id, place(index))).collect(),
            axis: SegmentAxis::new(starts, log.log_end_offset, (left, width), (width / cx.pick(94.0, 54.0)) as usize),
        }
    }

    fn row(&self, broker: NodeId) -> Option<Rect> {
        self.rows.iter().find(|(id, _)| *id == broker).map(|(_, row)| *row)
    }

    /// Returns the centre of the segment that contains `offset`.
    fn x(&self, cx: &SceneContext<'_>, offset: i64) -> f64 {
        self.remote.x + self.axis.center(offset) - cx.pick(4.0, 1.5)
    }
}

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas) -> f64 {
    let name = &cx.subject.partition;
    let (Some(store), Some(partition), Some(log)) = (&cx.view.remote_storage, cx.partition(name), cx.log(name)) else {
        return super::empty(cx, canvas, "This scene needs a cluster with remote storage.");
    };
    let layout = Layout::new(cx, partition, log);
    remote_tier(cx, canvas, &layout, store, log);
    canvas.countdowns(layout.remote.bottom() + cx.pick(20.0, 14.0), cx.width.min(360.0));
    // Sort by ID, so that a row keeps its element when the leader changes.
    let mut nodes: Vec<&NodeView> = layout.rows.iter().filter_map(|(id, _)| cx.view.node(*id)).collect();
    nodes.order_by_key(|node| node.id);
    nodes.into_iter().for_each(|node| broker(cx, canvas, &layout, partition, node));
    transfers(cx, canvas, &layout, store, log);
    let [consumer_card, policy_card, producer_card] = [0, 1, 2].map(|index| {
        let (from, to) =
            cx.pick([(0.0, 0.33), (0.34, 0.79), (0.8, 1.0)], [(0.0, 0.3), (0.31, 0.75), (0.76, 1.0)])[index];
        Rect { x: cx.width * from, w: cx.width * (to - from), ..layout.clients }
    });
    let reader = consumer(cx, canvas, log, consumer_card);
    policy(cx, canvas, log, policy_card);
    producer(cx, canvas, producer_card);
    traffic(cx, canvas, &layout, NodeId(partition.leader), reader);
    layout.clients.bottom()
}

/// Returns the part of a row of this height in which its segments are drawn.
fn band(cx: &SceneContext<'_>, height: f64) -> Rect {
    cx.pick(rect(0.0, 7.0, 0.0, height - 14.0), rect(0.0, 24.0, 0.0, height - 28.0))
}

/// Notes where the style sheet puts the words of a `row`. Its start offset is the part `start`.
fn add_name_landmarks(cx: &SceneContext<'_>, canvas: &mut Canvas, start: &str, row: Rect) {
    if cx.is_narrow() {
        canvas.landmark("", rect(8.0, 2.0, row.w - 110.0, 20.0).within(row));
        canvas.landmark(start, rect(row.w - 94.0, 4.0, 86.0, 17.0).within(row));
        return;
    }
    let line = |y: f64, w: f64, h: f64| rect(16.0, row.h / 2.0 + y, w, h).within(row);
    canvas.landmark("", line(-30.0, 160.0, 24.0));
    canvas.landmark(start, line(-5.0, if start == "log-start" { 122.0 } else { 147.0 }, 18.0));
    canvas.landmark("", line(15.0, 150.0, 17.0));
}

fn remote_tier(
    cx: &SceneContext<'_>,
    canvas: &mut Canvas,
    layout: &Layout,
    store: &RemoteStorageView,
    log: &ReplicaView,
) {
    let (tier, fault) = (log.tiered.as_deref(), tiered::fault_text(store.fault));
    // Each replica applies local retention by itself (KIP-405).
    let brokers = cx.view.nodes.iter().filter(|node| super::directories::disk_fault(cx, node.id, None).is_none());
    let replicas = brokers.filter_map(|node| cx.view.replica(node.id, &log.name)).filter(|it| it.log_end_offset > 0);
    let local_start = replicas.map(tiered::local_start).min().unwrap_or(i64::MAX);
    let stored = tier.map(|tier| segments::remote(tier, local_start)).unwrap_or_default();
    let band = band(cx, layout.remote.h);
    let (action, verb, glyph) = match store.fault {
        RemoteStorageFault::None => (RemoteStorageFault::Cut, "Cut off", "bolt"),
        _ => (RemoteStorageFault::None, "Restore", "play"),
    };
    let tiles = segments::tiles(cx, canvas, &layout.axis, &stored, layout.remote);
    add_name_landmarks(cx, canvas, "log-start", layout.remote);
    let content = html! {
        <>
            <div class="tr-name">
                { widgets::title("cloud", "Remote tier", Html::default()) }
                if let Some(fault) = &fault { <small class="sc-warning">{ fault }</small> }
                <small class={classes!("tr-start", cx.lit("log-start"))} data-part="log-start">{ cx.pick("Log start offset ", "Log start ") }<b>{ log.log_start_offset }</b></small>
                if let Some(tier) = tier.filter(|_| !cx.is_narrow() && fault.is_none()) { <small>{ tiered::contents(tier.remote_segments, tier.remote_bytes) }</small> }
            </div>
            { tiles }
            if stored.is_empty() {
                <small class="sc-placed tr-none" style={Rect { x: layout.axis.x(0), w: layout.remote.w - layout.axis.x(0) - 12.0, ..band }.style()}>
                    { if tier.is_some() { "No segment is stored here" } else { "This topic is not tiered" } }
                </small>
            }
            { controls::sandbox(cx, Action::RemoteStorage { fault: action }, (verb, "remote storage"), glyph) }
        </>
    };
    let description = fault.iter().cloned().chain(tiered::description(log)).collect::<Vec<_>>().join(", ");
    let class = classes!("sc-card", "tr-row", "is-remote", fault.map(|_| "is-paused"));
    canvas.card(Card::new("remote-tier", layout.remote, class).named("Remote tier", description), content);
}

fn broker(cx: &SceneContext<'_>, canvas: &mut Canvas, layout: &Layout, partition: &PartitionView, node: &NodeView) {
    let Some(row) = layout.row(node.id) else { return };
    let role = match node.process {
        ProcessState::Down => "Down",
        ProcessState::Paused => "Paused",
        _ if partition.leader == node.id.0 => "Leader",
        _ if partition.isr.contains(&node.id) => "Follower",
        _ => "Out of sync",
    };
    let has_disk = super::directories::disk_fault(cx, node.id, None).is_none();
    let log = if has_disk { cx.view.replica(node.id, &partition.name) } else { None };
    let tier = cx.log(&partition.name).and_then(|leader| leader.tiered.as_deref());
    let (part, (name, description)) =
        (format!("local-start:{}", node.id), mirror::broker(cx.view, node, &cx.headlines));
    let tiles = log.map(|log| segments::tiles(cx, canvas, &layout.axis, &segments::local(log, tier), row));
    add_name_landmarks(cx, canvas, &part, row);
    let content = html! {
        <>
            <div class="tr-name">
                { widgets::title(if role == "Leader" { "crown" } else { "broker" }, name.clone(), html! { <small>{ role }</small> }) }
                if let Some(log) = log {
                    <small class={classes!("tr-start", cx.lit(&part))} data-part={part.clone()}>{ cx.pick("Local log start offset ", "Local start ") }<b>{ tiered::local_start(log) }</b></small>
                    if !cx.is_narrow() { <small>{ tiered::contents(log.segments.len() as u64, log.size_bytes) }</small> }
                } else {
                    <small class="tr-start sc-warning">{ "No log on disk" }</small>
                }
            </div>
            { tiles }
            { controls::broker(cx, node) }
        </>
    };
    let class =
        classes!("sc-card", "tr-row", (role == "Leader").then_some("is-leader"), widgets::process_class(node.process));
    let description = description + &log.map(|log| format!(", {}", tiered::local_description(log))).unwrap_or_default();
    let card = Card::new(format!("broker:{}", node.id), row, class);
    canvas.card(card.named(name, description).of_node(node.id), content);
}

/// Draws the link to the remote tier, the backlog of uploads, and the uploads and reads that are in flight.
fn transfers(
    cx: &SceneContext<'_>,
    canvas: &mut Canvas,
    layout: &Layout,
    store: &RemoteStorageView,
    log: &ReplicaView,
) {
    let (Some(tier), Some((_, first))) = (&log.tiered, layout.rows.first()) else { return };
    let upward = |x: f64, y: f64| Path::through(&[(x, y - 2.0), (x, layout.remote.bottom() + 2.0)]);
    let x = layout.x(cx, (tier.highest_remote_offset + 1).max(tier.local_log_start_offset));
    let is_broken = !tiered::is_available(store.fault);
    match is_broken {
        true => canvas.broken("upload", &upward(x, first.y)),
        false => canvas.wire(&upward(x, first.y), Line::Idle),
    }
    let (width, middle) = (cx.pick(200.0, 140.0), f64::midpoint(layout.remote.bottom(), first.y));
    let is_left = x + width + 20.0 > cx.width;
    let place = rect(if is_left { x - width - 20.0 } else { x + 20.0 }, middle - 11.0, width, 22.0);
    let label = match tier.backlog_segments {
        0 => html! { <span>{ "Copied once closed" }</span> },
        backlog => {
            html! { <span class={is_broken.then_some("sc-warning")}>{ format!("Backlog: {}", count(backlog as usize, "segment")) }</span> }
        }
    };
    canvas.mark("backlog", place, if is_left { "tr-leg is-left" } else { "tr-leg" }, label);
    for flight in cx.flying(Channel::External) {
        let x = layout.x(cx, flight.transfer.offsets.start);
        let wire = upward(x, first.y);
        let way = wire.between(&[(x, first.center().1)], Some((x, layout.remote.center().1)));
        let is_read = flight.from == Place::Part("remote-tier".into());
        canvas.wire(&if is_read { wire.reversed() } else { wire }, Line::Flowing);
        canvas.route(flight, &if is_read { way.reversed() } else { way });
    }
    for operation in &store.in_flight {
        let Some((offset, row)) = tiered::segment_of(&operation.key, &log.name).zip(layout.row(operation.node)) else {
            continue;
        };
        let (is_read, wire) = (operation.kind == RemoteOperation::Get, upward(layout.x(cx, offset), row.y));
        if is_read && is_broken {
            canvas.broken(&format!("read {} {offset} {}", operation.node, operation.since.0), &wire);
        } else if !is_broken && operation.kind != RemoteOperation::Delete {
            let (wire, word) = if is_read { (wire.reversed(), "Remote read") } else { (wire, "Upload") };
            canvas.wire(&wire, Line::Flowing);
            // Indexes are separate objects, which only light up the wire.
            if operation.key.ends_with(".log")
                && (is_read || !cx.is_row)
                && cx.flying(Channel::External).next().is_none()
            {
                let part = format!("operation:{} {offset} {}", operation.node, operation.since.0);
                canvas.mark(&part, Rect::around(wire.at(0.5), (104.0, 24.0)), "tr-operation", word.into());
            }
        }
    }
}

/// Draws the records that travel to the leader and on to `reader`, and those with which a follower catches up.
fn traffic(cx: &SceneContext<'_>, canvas: &mut Canvas, layout: &Layout, leader: NodeId, reader: Option<NodeId>) {
    let Some(row) = layout.row(leader) else { return };
    let (x, y, below) = (row.x * 0.25, row.center().1, layout.clients.y);
    let out = Path::through(&[(row.x, y), (x, y), (x, below - 2.0)]);
    let feed = Path::through(&[(cx.width - x, below), (cx.width - x, y), (row.right() + 2.0, y)]);
    [&out, &feed].into_iter().for_each(|wire| canvas.wire(wire, Line::Idle));
    let replication = |to: Rect| {
        let bus = row.right() + row.x * 0.45;
        let [from, to] = [row.bottom() - 18.0, to.center().1];
        Path::through(&[(row.right(), from), (bus, from), (bus, to), (row.right(), to)])
    };
    for (_, follower) in layout.rows.iter().filter(|(id, _)| *id != leader) {
        canvas.wire(&replication(*follower), Line::Idle);
    }

    for flight in &cx.flights {
        let transfer = &flight.transfer;
        match (transfer.channel, layout.row(transfer.receiver)) {
            (Channel::Write, _) => canvas.route(flight, &feed),
            (Channel::Read, _) if reader == Some(transfer.receiver) => canvas.route(flight, &out),
            // The pulses of single records would hide the segments.
            (Channel::Replicate, Some(to)) if !flight.is_pulse || transfer.offsets.clone().count() > 1 => {
                canvas.route(flight, &replication(to));
            }
            _ => {}
        }
    }
}

/// Draws one of the topic's consumers, and returns its ID.
fn consumer(cx: &SceneContext<'_>, canvas: &mut Canvas, log: &ReplicaView, card: Rect) -> Option<NodeId> {
    let consumers = widgets::consumers_of(cx, &log.name.topic);
    let position = |id: NodeId| {
        let positions = cx.view.consumers().filter(|it| it.id == id).flat_map(|it| &it.positions);
        positions.filter(|it| it.name == log.name && it.position >= 0).map(|it| it.position).next()
    };
    // The consumer that is furthest behind is the one that needs the remote tier.
    let view = consumers.iter().min_by_key(|it| (!cx.is_lit(&format!("consumer:{}", it.name)), position(it.id)))?;
    let (name, position) = (format!("Consumer {}", view.name), position(view.id));
    let state = widgets::consumer_state(view).map(String::from).or(position.map(|it| format!("Position {it}")));
    let reads = log.tiered.as_ref().filter(|tier| tier.remote_reads > 0);
    let reads = reads.map(|it| format!("Last remote read: {} ms", it.last_read_ms));
    let content = html! {
        <>
            { widgets::title("consumer", name.clone(), Html::default()) }
            <small>{ state.clone() }</small>
            if !cx.is_narrow() { <small>{ reads }</small> }
            { controls::consumer(cx, view) }
        </>
    };
    let class = classes!("sc-card", "tr-client", widgets::consumer_class(view));
    let card = Card::new(format!("consumer:{}", view.name), card, class);
    canvas.card(card.named(name, state.unwrap_or_default()).of_node(view.id), content);
    Some(view.id)
}

fn policy(cx: &SceneContext<'_>, canvas: &mut Canvas, log: &ReplicaView, card: Rect) {
    let limit = |ms: Option<u64>, bytes: Option<u64>| {
        let limits = ms.map(|ms| duration_in_words(ms as i64)).into_iter().chain(bytes.map(tiered::size));
        limits.reduce(|time, size| format!("{time} or {size}")).unwrap_or_else(|| "unlimited".into())
    };
    let total = limit(log.retention_ms, log.retention_bytes);
    let local =
        log.tiered.as_ref().map_or_else(|| total.clone(), |it| limit(it.local_retention_ms, it.local_retention_bytes));
    let content = html! {
        <>
            if !cx.is_narrow() { { widgets::title("sliders", "Retention", html! { <code>{ format!("remote.storage.enable={}", log.tiered.is_some()) }</code> }) } }
            <small>{ cx.pick("On the brokers' disks: ", "On disk: ") }<b>{ local }</b></small>
            <small>{ "In total: " }<b>{ total }</b></small>
        </>
    };
    canvas.card(Card::new("policy", card, "sc-card tr-client").named("Retention", ""), content);
}

fn producer(cx: &SceneContext<'_>, canvas: &mut Canvas, card: Rect) {
    let producers: Vec<_> = cx.view.producers().collect();
    let (title, acked) = (widgets::producers_title(&producers), producers.iter().map(|it| it.acked).sum::<u64>());
    let content = html! {
        <>{ widgets::title("producer", title, Html::default()) }<small>{ format!("{acked} {}", cx.pick("acknowledged", "acked")) }</small></>
    };
    canvas.card(Card::new("producer", card, "sc-card tr-client").named(title, ""), content);
}
