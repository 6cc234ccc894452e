//! The storage scene: for each replica of a partition, the records that are only in its broker's page cache, and those
//! on its disk. A step that highlights only the disk shows the whole log directory instead.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::{DirectoryChange, EventKind},
    view::{DirectoryFault, NodeView, PartitionView, ProcessState, RecordView, ReplicaView},
};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line, cargo},
    context::Cx,
    controls, producers, widgets,
};
use crate::{
    base::icon::Glyph,
    state::model::{health::count, subject::Hop},
    views::widgets::{
        geometry::{Rect, Wire, rect},
        log::record::Shape,
        mirror,
    },
};

const MAX_BROKERS: usize = 4;

/// A storage fault of a broker since its process last started.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fault {
    PowerLost,
    DiskFailed,
    DiskReplaced,
}

/// The content of a page cache or a disk.
#[derive(Default)]
struct Medium<'a> {
    records: Vec<&'a RecordView>,
    note: String,
    class: Option<&'static str>,
}

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let Some(partition) = cx.partition(&cx.subject.partition) else { return 0.0 };
    let nodes: Vec<&NodeView> =
        partition.replicas.iter().filter_map(|id| cx.view.node(*id)).take(MAX_BROKERS).collect();
    let (top, gap, row) = cx.pick((76.0, 36.0, 176.0), (44.0, 20.0, 108.0));
    let height = cx
        .height
        .clamp(top + gap + nodes.len() as f64 * cx.pick(140.0, 108.0), top + gap + nodes.len() as f64 * (row + 14.0));
    let (producer, area) = (rect(0.0, 0.0, cx.width, top), rect(0.0, top + gap, cx.width, height - top - gap));
    draw_producer(cx, canvas, producer);
    let rows = nodes.iter().enumerate().map(|(index, node)| {
        (node.id, broker(cx, canvas, partition, node, area.row(index, nodes.len(), cx.pick(14.0, 8.0))))
    });
    let inlets: Vec<(NodeId, Rect)> = rows.collect();
    let inlet = |id: NodeId| inlets.iter().find(|(other, _)| *other == id).map(|(_, card)| card.center());
    if let Some((x, _)) = inlet(NodeId(partition.leader)) {
        canvas.wire(&Wire::through(&[(x, producer.bottom()), (x, area.y - 2.0)]), Line::Idle);
    }
    for flight in cx.flights.iter().filter(|flight| flight.progress >= 0.0) {
        let (from, to) = (inlet(flight.frame.from), inlet(flight.frame.to));
        let Some(above) = from.or(to).map(|(x, _)| (x, producer.center().1)) else { continue };
        let content = match flight.hop {
            Hop::Ack => widgets::ack(flight),
            _ => cargo(&cx.cargo(flight), flight.payload.count, cx.pick((82.0, 66.0), (28.0, 28.0))),
        };
        canvas.fly_bare(cx, flight, &Wire::through(&[from.unwrap_or(above), to.unwrap_or(above)]), content);
    }
    height
}

fn draw_producer(cx: &Cx<'_>, canvas: &mut Canvas, area: Rect) {
    let producers: Vec<_> = cx.view.producers().collect();
    let (acked, waiting) =
        producers.iter().fold((0, 0), |(acked, waiting), it| (acked + it.acked, waiting + it.waiting));
    let progress =
        format!("{} acknowledged, {waiting} waiting", cx.pick(count(acked as usize, "record"), acked.to_string()));
    let aside = if cx.is_narrow() {
        html! { <small>{ &progress }</small> }
    } else {
        widgets::acks(&producers)
    };
    let title = widgets::producers_title(&producers);
    let content = html! {
        <>{ widgets::title("producer", title, aside) }if !cx.is_narrow() { <div class="sc-sent"><small>{ &progress }</small>{ producers::send_errors(cx, &producers) }</div> }</>
    };
    canvas.card(cx, Card::new("producer", area, "sc-card").named(title, progress), content);
}

/// Draws one broker's row, and returns the card at which its records arrive.
fn broker(cx: &Cx<'_>, canvas: &mut Canvas, partition: &PartitionView, node: &NodeView, row: Rect) -> Rect {
    let role = match node.process {
        ProcessState::Down => "Down",
        ProcessState::Paused => "Paused",
        _ if partition.leader == node.id.0 => "Leader",
        _ => "Follower",
    };
    let is_in_sync = partition.isr.contains(&node.id);
    let (name, description) = mirror::broker(cx.view, node, &cx.headlines);
    let content = html! {
        <>
            { widgets::title(if role == "Leader" { "crown" } else { "broker" }, name.clone(), Html::default()) }
            <small>{ role }</small>
            <small class={classes!(if is_in_sync { "sc-good" } else { "sc-warning" }, cx.lit("isr").filter(|_| is_in_sync))} data-part={is_in_sync.then_some("isr")}>
                { if is_in_sync { "In the ISR" } else { "Out of the ISR" } }
            </small>
            { controls::process(cx, node.id, &format!("broker {}", node.id), node.process) }
        </>
    };
    let class = classes!(
        "sc-card",
        "sc-machine",
        (role == "Leader").then_some("is-leader"),
        widgets::process_class(node.process)
    );
    canvas.card(
        cx,
        Card::new(format!("broker:{}", node.id), row, class).named(name, description).of_node(node.id),
        content,
    );
    let (left, inset) = cx.pick((170.0, 18.0), (106.0, 12.0));
    let area =
        rect(row.x + left, row.y + inset, row.w - left - cx.pick(inset, 6.0), row.h - inset - cx.pick(inset, 6.0));
    let has_cache = cx.highlight("disk").is_none() || cx.highlight("page-cache").is_some();
    let (cache, disk) = contents(cx, node, has_cache);
    if !has_cache {
        medium(
            cx,
            canvas,
            (format!("disk:{}", node.id), "disk", cx.pick("Disk, with the log directory", "Disk")),
            area,
            disk,
        );
        return area;
    }
    let [memory, device] = [0, 1].map(|index| area.column(index, 2, cx.pick(36.0, 4.0)));
    medium(cx, canvas, (format!("page-cache:{}", node.id), "memory", "Page cache"), memory, cache);
    medium(cx, canvas, (format!("disk:{}", node.id), "disk", "Disk"), device, disk);
    if !cx.is_narrow() {
        canvas.wire(
            &Wire::through(&[(memory.right() + 4.0, area.center().1), (device.x - 4.0, area.center().1)]),
            Line::Idle,
        );
    }
    memory
}

/// Returns the page cache and the disk of `node`. Without `has_cache`, all records count as on the disk.
fn contents<'a>(cx: &Cx<'_>, node: &'a NodeView, has_cache: bool) -> (Medium<'a>, Medium<'a>) {
    let log: Option<&ReplicaView> = node.broker.as_ref().and_then(|broker| broker.replica(&cx.subject.partition));
    let is_there = |record: &&RecordView| !cx.is_arriving(node.id, &cx.subject.partition, record.offset);
    let flushed = log.and_then(|log| log.flushed_offset).filter(|_| has_cache).unwrap_or(i64::MAX);
    let (stored, cached): (Vec<_>, Vec<_>) =
        log.iter().flat_map(|log| &log.tail).filter(is_there).partition(|it| it.offset < flushed);
    let failed = |note: &str| Medium { note: note.into(), class: Some("is-down"), ..Medium::default() };
    let (cache_note, disk_note) = match (cached.is_empty(), stored.is_empty()) {
        (false, true) => (cx.pick("Only in memory", "Memory only"), cx.pick("Nothing flushed yet", "None flushed")),
        (false, false) => (cx.pick("Only in memory", "Memory only"), "Flushed"),
        (true, _) => (cx.pick("Nothing to flush", "Empty"), ""),
    };
    let cache = Medium { records: cached, note: cache_note.into(), class: None };
    let disk = Medium { records: stored, note: disk_note.into(), class: None };
    match (fault(cx, node.id), node.broker.as_ref().and_then(|broker| broker.storage_error.as_ref())) {
        (Some(Fault::PowerLost), _) => {
            let note = cx.pick("Log recovery will show what had reached it", "Not checked").into();
            (failed(cx.pick("Lost with the power", "Lost")), Medium { note, ..disk })
        }
        (Some(Fault::DiskFailed), _) => (Medium::default(), failed("Failed: its records are gone")),
        (Some(Fault::DiskReplaced), _) => {
            (Medium::default(), Medium { note: "New and empty".into(), ..Medium::default() })
        }
        (None, Some(error)) => {
            (cache, Medium { note: format!("Cannot write: {error}"), class: Some("is-paused"), ..disk })
        }
        (None, None) => (cache, disk),
    }
}

fn fault(cx: &Cx<'_>, node: NodeId) -> Option<Fault> {
    let own = cx.events.iter().rev().filter(|event| event.node == node);
    own.take_while(|event| event.kind != EventKind::Started).find_map(|event| match event.kind {
        EventKind::PowerLost => Some(Fault::PowerLost),
        EventKind::DiskFailed => Some(Fault::DiskFailed),
        EventKind::DiskReplaced => Some(Fault::DiskReplaced),
        _ => None,
    })
}

/// Returns the last failure, repair or replacement of a disk since `node` started: of all its disks, or of `directory`.
pub(super) fn disk_fault(cx: &Cx<'_>, node: NodeId, directory: Option<usize>) -> Option<DirectoryFault> {
    let own = cx.events.iter().rev().filter(|event| event.node == node);
    own.take_while(|event| event.kind != EventKind::Started).find_map(|event| match &event.kind {
        EventKind::DiskFailed => Some(DirectoryFault::Fail),
        EventKind::DiskReplaced => Some(DirectoryFault::Replace),
        EventKind::Directory(event) if Some(event.directory) == directory => match event.change {
            DirectoryChange::Injected { fault: DirectoryFault::Fill | DirectoryFault::Free } => None,
            DirectoryChange::Injected { fault: DirectoryFault::Withhold } => Some(DirectoryFault::Replace),
            DirectoryChange::Injected { fault } => Some(fault),
            _ => None,
        },
        _ => None,
    })
}

fn medium(
    cx: &Cx<'_>,
    canvas: &mut Canvas,
    (part, glyph, title): (String, &'static str, &'static str),
    area: Rect,
    medium: Medium<'_>,
) {
    let (shape, width) = if area.h >= 124.0 { (Shape::Tile, 88.0) } else { (Shape::Letter, 32.0) };
    let fitting = ((area.w - cx.pick(28.0, 12.0)) / width).max(1.0) as usize;
    let shown = &medium.records[medium.records.len().saturating_sub(fitting)..];
    let chip = |record: &&RecordView| {
        let chip = cx.styled(crate::views::widgets::log::record::Chip::of(record));
        html! { <li key={record.offset}>{ chip.inline(shape) }</li> }
    };
    let content = html! {
        <>
            <div class="sc-caption"><Glyph name={glyph} /><b>{ title }</b><small class={medium.class.map(|_| "sc-warning")}>{ &medium.note }</small></div>
            <ol class="sc-list">{ for shown.iter().map(chip) }</ol>
        </>
    };
    canvas.card(cx, Card::new(part, area, classes!("sc-card", "sc-medium", medium.class)), content);
}
