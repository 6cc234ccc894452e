//! The machine reduced to a read: the direct way from the page cache to a socket, and the way through the JVM that TLS
//! needs. Each buffer keeps the latest response that has passed it, so that the copies can be counted.

use lab_drawing::geometry::{Path, Rect, rect};
use std::ops::Range;

use lab_common::id::NodeId;
use lab_picture::place::Place;
use lab_runtime::trace::EventKind;
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    views::{
        scene::{
            canvas::{Canvas, Line},
            context::SceneContext,
            widgets,
        },
        widgets::record::Shape,
    },
};

const MAX_RECORDS: i64 = 9;

/// A buffer on the way from the page cache.
struct CopyBuffer {
    part: &'static str,
    title: &'static str,
    glyph: &'static str,
    /// The operation that fills it.
    call: &'static str,
    /// Its column and row.
    cell: [usize; 2],
}

const PLAIN: [CopyBuffer; 1] =
    [CopyBuffer { part: "socket:plain", title: "Socket", glyph: "plug", call: "sendfile()", cell: [0, 1] }];
const ENCRYPTED: [CopyBuffer; 3] = [
    CopyBuffer { part: "buffer", title: "Buffer", glyph: "copy", call: "Copy in", cell: [1, 0] },
    CopyBuffer { part: "tls", title: "Encrypted", glyph: "lock", call: "Encrypt", cell: [2, 0] },
    CopyBuffer { part: "socket:tls", title: "TLS socket", glyph: "plug", call: "Copy out", cell: [2, 1] },
];

fn cell(cx: &SceneContext<'_>, [column, row]: [usize; 2]) -> Rect {
    let (inset, gap, height, tops) =
        cx.pick((14.0, 116.0, 84.0, [14.0, 184.0, 330.0]), (5.0, 22.0, 76.0, [22.0, 166.0, 300.0]));
    rect(inset, tops[row], cx.width - 2.0 * inset, height).column(column, 3, gap)
}

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas, leader: NodeId) -> f64 {
    let name = &cx.subject.partition;
    let cache = cell(cx, [1, 1]);
    let disk = cell(cx, [1, 2]);
    let jvm = rect(0.0, 0.0, cx.width, cell(cx, [1, 0]).bottom() + 10.0);
    canvas.area([&format!("broker:{leader}"), "Broker's JVM"], jvm, Html::default());
    canvas.area(["kernel", "Kernel"], rect(0.0, 140.0, cx.width, cx.pick(140.0, 126.0)), Html::default());

    let (start, end) = cx.extent(name, 0);
    let flushed = cx.log(name).and_then(|log| log.flushed_offset).unwrap_or(start);
    let title = cx.pick("Page cache (RAM)", "Page cache");
    canvas.part(["page-cache", title], ["memory", "mc-box is-memory"], cache, records(cx, start..end, false));
    canvas.part(["disk", "Disk"], ["disk", "mc-box is-disk"], disk, records(cx, start..flushed, false));
    canvas.wire(&Path::across(cache, disk), Line::Idle);

    way(cx, canvas, &PLAIN, false);
    way(cx, canvas, &ENCRYPTED, true);
    disk.bottom()
}

/// Draws `stages`, and the first consumer whose responses pass them.
fn way(cx: &SceneContext<'_>, canvas: &mut Canvas, stages: &[CopyBuffer], uses_tls: bool) {
    let name = &cx.subject.partition;
    let consumers = widgets::consumers_of(cx, &name.topic);
    let Some(consumer) = consumers.iter().find(|it| it.access.protocol.uses_tls() == uses_tls) else { return };

    // A response that is still inside the broker has filled only the stages behind it.
    let inside = cx.flights.iter().find_map(|flight| {
        let next = stages.iter().position(|stage| flight.to == Place::Part(stage.part.into()))?;
        Some((next, flight.transfer.offsets.clone()))
    });
    let sent = cx.events.iter().rev().find_map(|event| match &event.kind {
        EventKind::Sent(frame) if frame.to == consumer.id => {
            let payload = frame.payloads.iter().find(|it| it.name == *name && it.count > 0)?;
            Some((stages.len(), payload.base_offset..payload.base_offset + i64::from(payload.count)))
        }
        _ => None,
    });
    let (filled, offsets) = inside.or(sent).unwrap_or_default();

    let mut from = "page-cache";
    let mut source = cell(cx, [1, 1]);
    for (index, stage) in stages.iter().enumerate() {
        let area = cell(cx, stage.cell);
        // Without TLS, the socket only refers to the cached pages.
        let content = html! {
            if index < filled { if uses_tls { { records(cx, offsets.clone(), index > 0) } } else { <b class="sc-good">{ "No copy" }</b> } }
        };
        let class = if uses_tls && index < filled { "mc-box is-paused" } else { "mc-box" };
        canvas.part([stage.part, stage.title], [stage.glyph, class], area, content);

        let wire = Path::across(source, area);
        canvas.link([from, stage.part], &wire, if index < filled { Line::Flowing } else { Line::Idle });
        let (x, y) = wire.at(0.5);
        let shift = if source.y == area.y { cx.pick(-20.0, if uses_tls { -49.0 } else { 50.0 }) } else { -8.0 };
        canvas.label(&format!("call:{}", stage.part), (x, y + shift), stage.call);
        from = stage.part;
        source = area;
    }

    let area = Rect { y: cell(cx, [0, 2]).y, ..source };
    let read = cx.received(consumer, |partition| partition == name, MAX_RECORDS as usize);
    let read = read.first().zip(read.last()).map_or(0..0, |(first, last)| first.1..last.1 + 1);
    let line = if read.is_empty() { Line::Idle } else { Line::Flowing };
    let class = if widgets::has_run(consumer) { "mc-box" } else { "mc-box is-absent" };
    let [part, title] = ["consumer:", "Consumer "].map(|prefix| format!("{prefix}{}", consumer.name));
    canvas.part([&part, &title], ["consumer", class], area, records(cx, read, false));
    canvas.link([from, &format!("reader:{}", consumer.id)], &Path::across(source, area), line);
}

fn records(cx: &SceneContext<'_>, offsets: Range<i64>, is_encrypted: bool) -> Html {
    let offsets = offsets.start.max(offsets.end - MAX_RECORDS)..offsets.end;
    match is_encrypted {
        true => html! { <div class="sc-records">{ for offsets.map(|_| html! { <Glyph name="lock" /> }) }</div> },
        false => widgets::records(cx, &cx.subject.partition, offsets, Shape::Letter),
    }
}
