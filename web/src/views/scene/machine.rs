//! The machine scene: the inside of a partition's leader. The log, its flushed part and the requests are the engine's.
//! The threads, queues and sockets are a model of Apache Kafka's broker (`SocketServer`, `KafkaRequestHandler`).

mod caches;
mod copies;

use lab_common::id::NodeId;
use lab_drawing::geometry::{Axis, Path, Point, Rect, rect};
use lab_picture::activity::Channel;
use lab_runtime::view::{NodeView, ReplicaView};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line},
    context::SceneContext,
    controls, widgets,
};
use crate::{base::icon::Glyph, state::model::count, views::widgets::mirror};

/// Apache Kafka's defaults for `num.network.threads` and `num.io.threads`.
const NETWORK_THREADS: usize = 3;
const HANDLER_THREADS: usize = 8;

struct Layout {
    process: Rect,
    network: Rect,
    queue: Rect,
    handlers: Rect,
    kernel: Rect,
    socket: Rect,
    cache: Rect,
    producer: Rect,
    consumer: Rect,
    disk: Rect,
}

impl Layout {
    fn new(cx: &SceneContext<'_>, height: f64) -> Self {
        let (inset, heading, gap) = cx.pick((14.0, 44.0, 44.0), (5.0, 28.0, 22.0));
        let rows = height - 2.0 * gap;
        let process = rect(0.0, 0.0, cx.width, (rows * 0.38).round());
        let kernel = rect(0.0, process.bottom() + gap, cx.width, (rows * 0.37).round());
        let bottom = rect(0.0, kernel.bottom() + gap, cx.width, height - kernel.bottom() - gap);
        let span = |row: Rect, from: f64, to: f64| rect(row.x + row.w * from, row.y, row.w * (to - from), row.h);
        let inner = |set: Rect, top: f64| rect(inset, set.y + top, set.w - 2.0 * inset, set.h - top - inset);
        Self {
            network: span(inner(process, heading), 0.0, 0.42),
            queue: span(inner(process, heading), 0.47, 0.71),
            handlers: span(inner(process, heading), 0.76, 1.0),
            socket: span(inner(kernel, heading), 0.0, 0.29),
            cache: span(inner(kernel, inset), 0.52, 1.0),
            producer: span(bottom, 0.0, 0.235),
            consumer: span(bottom, 0.25, 0.5),
            disk: span(bottom, 0.52, 1.0),
            process,
            kernel,
        }
    }

    /// Returns the legs of a Produce request's way from the producer to the page cache.
    fn write_path(&self) -> [Vec<Point>; 5] {
        let (x, y, down) = (self.socket.x + self.socket.w * 0.7, self.queue.center().1, self.handlers.center().0);
        [
            vec![(x, self.producer.y), (x, self.socket.bottom())],
            vec![(x, self.socket.y), (x, self.network.bottom())],
            vec![(self.network.right(), y), (self.queue.x, y)],
            vec![(self.queue.right(), y), (self.handlers.x, y)],
            vec![(down, self.handlers.bottom()), (down, self.cache.y)],
        ]
    }

    /// Returns the legs of the records' way from the page cache to the consumer. With TLS, it leads through the JVM.
    fn read_path(&self, is_encrypted: bool) -> Vec<Vec<Point>> {
        let (y, out) = (self.socket.center().1, self.socket.right() - self.socket.w * 0.08);
        let last = vec![(out, self.socket.bottom()), (out, self.consumer.y)];
        if !is_encrypted {
            return vec![vec![(self.cache.x, y), (self.socket.right(), y)], last];
        }
        let (up, level) = (self.network.right() - self.network.w * 0.1, self.cache.y + 18.0);
        let read = vec![(self.cache.x, level), (up, level), (up, self.network.bottom())];
        vec![read, vec![(out, self.network.bottom()), (out, self.socket.y)], last]
    }
}

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas) -> f64 {
    let name = &cx.subject.partition;
    let leader = cx.partition(name).and_then(|partition| cx.view.node(NodeId(partition.leader)));
    let Some((node, log)) = leader.and_then(|node| Some((node, node.broker.as_ref()?.replica(name)?))) else {
        return super::empty(cx, canvas, "This scene shows the partition's leader, and it has none.");
    };
    if cx.highlight("copies").is_some() {
        return copies::draw(cx, canvas, node.id);
    }
    if let Some(record) = cx.highlight("record") {
        let offset = record.name.as_ref().and_then(|offset| offset.parse::<u32>().ok());
        return caches::draw(cx, canvas, node.id, offset.map_or((log.log_end_offset - 1).max(0), i64::from));
    }

    let height = cx.height.clamp(cx.pick(560.0, 400.0), 700.0);
    let layout = Layout::new(cx, height);
    process(cx, canvas, &layout, node);
    kernel(cx, canvas, &layout, node, log);
    disk(cx, canvas, layout.disk, log);
    clients(cx, canvas, &layout);
    wires(cx, canvas, &layout, node.id);
    height
}

fn process(cx: &SceneContext<'_>, canvas: &mut Canvas, layout: &Layout, node: &NodeView) {
    let (name, description) = mirror::broker(cx.view, node, &cx.headlines);
    let heading = html! {
        <>
            <div class="sc-heading"><Glyph name="broker" /><b>{ &name }</b>{ "· JVM" }<small>{ cx.pick("A model of Apache Kafka's broker", "A model") }</small></div>
            { controls::broker(cx, node) }
        </>
    };
    let class = classes!("sc-set", widgets::process_class(node.process));
    let card = Card::new(format!("broker:{}", node.id), layout.process, class);
    canvas.card(card.named(name, description).of_node(node.id), heading);
    let threads = |count: usize| html! { <div class="sc-threads" aria-hidden="true">{ for (0..count).map(|_| html! { <Glyph name="threads" /> }) }</div> };
    let network = html! {
        <div class="sc-network">
            { threads(NETWORK_THREADS) }
            <div class={classes!("sc-encrypt", cx.lit("tls"))} data-part="tls"><b><Glyph name="lock" />{ cx.pick("Only with TLS", "TLS") }</b>
                if !cx.is_narrow() { <small>{ "Copy the records in, encrypt them, and copy them out" }</small> }</div>
        </div>
    };
    canvas.part(["network-threads", cx.pick("Network threads", "Network")], ["threads", ""], layout.network, network);
    let waiting = node.broker.as_ref().map_or(0, |broker| broker.delayed_produces);
    let queue = html! { if !cx.is_narrow() { <small>{ "Requests wait here for a free handler." }</small> } };
    canvas.part(["request-queue", cx.pick("Request queue", "Queue")], ["menu", ""], layout.queue, queue);
    let handlers = html! { <>{ threads(cx.pick(HANDLER_THREADS, 4)) }if waiting > 0 && !cx.is_narrow() { <small>{ format!("{} waiting for followers", count(waiting, "write")) }</small> }</> };
    canvas.part(["handlers", cx.pick("Request handlers", "Handlers")], ["threads", ""], layout.handlers, handlers);
}

fn kernel(cx: &SceneContext<'_>, canvas: &mut Canvas, layout: &Layout, node: &NodeView, log: &ReplicaView) {
    canvas.area(["kernel", "Kernel"], layout.kernel, Html::default());
    let address = html! { if !cx.is_narrow() { <code>{ &node.address }</code> } };
    canvas.part(["socket", "Socket"], ["plug", ""], layout.socket, address);
    let (area, (slot, inset)) = (layout.cache, cx.pick((52.0, 16.0), (28.0, 8.0)));
    let row = rect(inset, cx.pick(area.h - slot - 46.0, area.h - slot - 26.0), area.w - 2.0 * inset, slot);
    let axis = Axis::across(row, slot, cx.pick(6.0, 3.0), cx.extent(&log.name, 0));
    let unflushed = log.flushed_offset.map(|flushed| log.log_end_offset - flushed).filter(|records| *records > 0);
    let content = html! {
        <>
            <small class={unflushed.map(|_| "sc-warning")}>
                { unflushed.map_or_else(|| log.name.to_string(), |it| format!("{} not on disk{}", cx.pick(count(it as usize, "record"), it.to_string()), cx.pick(" yet", ""))) }
            </small>
            { widgets::log(cx, node.id, log, &axis, |_, chip| chip) }
            { widgets::offset_labels(&axis, log.log_end_offset, slot) }
        </>
    };
    canvas.part(["page-cache", "Page cache"], ["memory", ""], area, content);
}

fn disk(cx: &SceneContext<'_>, canvas: &mut Canvas, area: Rect, log: &ReplicaView) {
    let active = log.segments.last().copied().unwrap_or_default();
    let flushed = log
        .flushed_offset
        .map(|it| format!("{} flushed", count((it - log.log_start_offset).max(0) as usize, "record")));
    let content = html! {
        <>
            if !cx.is_narrow() { <p><code>{ format!("{}/{active:020}.log", log.name) }</code></p><small>{ "The active segment. Appends go only to its end." }</small> }
            <small>{ flushed }</small>
        </>
    };
    canvas.part(["disk", "Disk"], ["disk", ""], area, content);
}

fn clients(cx: &SceneContext<'_>, canvas: &mut Canvas, layout: &Layout) {
    let producers: Vec<_> = cx.view.producers().collect();
    let acked: u64 = producers.iter().map(|producer| producer.acked).sum();
    let content = html! { <small>{ format!("{acked} {}", cx.pick("acknowledged", "acked")) }</small> };
    canvas.part(["producer", widgets::producers_title(&producers)], ["producer", ""], layout.producer, content);
    let Some(consumer) = widgets::consumers_of(cx, &cx.subject.partition.topic).into_iter().next() else { return };
    let name = format!("Consumer {}", consumer.name);
    let content = html! {
        <>
            { widgets::title("consumer", cx.pick(name.clone(), "Consumer".into()), Html::default()) }
            <small>{ widgets::consumer_state(consumer).map_or_else(|| format!("{} read", consumer.read), String::from) }</small>
            { controls::consumer(cx, consumer) }
        </>
    };
    let class = classes!("sc-card", "sc-inner", widgets::consumer_class(consumer));
    let card = Card::new(format!("consumer:{}", consumer.name), layout.consumer, class);
    canvas.card(card.named(name, "").of_node(consumer.id), content);
}

fn wires(cx: &SceneContext<'_>, canvas: &mut Canvas, layout: &Layout, broker: NodeId) {
    let (write, flush) = (layout.write_path(), layout.disk.center().0);
    let mut draw = |legs: &[Vec<Point>], is_lit: bool| {
        legs.iter().for_each(|leg| canvas.wire(&Path::through(leg), if is_lit { Line::Flowing } else { Line::Idle }));
    };
    draw(&write, cx.is_lit("page-cache"));
    draw(&[vec![(flush, layout.cache.bottom()), (flush, layout.disk.y)]], false);
    draw(&layout.read_path(true)[..2], cx.is_lit("tls"));
    draw(&layout.read_path(false), cx.is_lit("zero-copy"));
    let middle = (f64::midpoint(layout.socket.right(), layout.cache.x), layout.socket.center().1);
    let label = html! { <><b>{ "Zero-copy" }</b>if !cx.is_narrow() { <code>{ "sendfile()" }</code> }</> };
    let size = cx.pick((110.0, 48.0), (70.0, 20.0));
    canvas.mark("zero-copy", Rect::around((middle.0, middle.1 + size.1 / 2.0 + 6.0), size), "sc-way", label);
    if !cx.is_narrow() {
        let beside =
            |x: f64, above: Rect, below: Rect| rect(x + 10.0, above.bottom().midpoint(below.y) - 10.0, 110.0, 20.0);
        canvas.mark("label:append", beside(write[4][0].0, layout.process, layout.kernel), "sc-leg", "Appends".into());
        canvas.mark("label:flush", beside(flush, layout.kernel, layout.disk), "sc-leg", "Flushed later".into());
    }
    for flight in cx.flights.iter().filter(|it| [it.transfer.sender, it.transfer.receiver].contains(&broker)) {
        let route = match flight.transfer.channel {
            Channel::Write => Path::through(&write.concat()),
            Channel::Read => Path::through(&layout.read_path(flight.transfer.is_encrypted).concat()),
            _ => Path::through(&write[..4].concat()).reversed(),
        };
        canvas.route(flight, &route);
    }
}
