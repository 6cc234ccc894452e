//! The log scene: a whole log in its segments, the records that retention and compaction removed, and the tables that
//! consumers build from it.

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_runtime::{
    trace::EventKind,
    view::{ConsumerView, ProducerView, RecordView, ReplicaView},
};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line, cargo},
    context::Cx,
    controls, widgets,
};
use crate::{
    base::{icon::Glyph, pace},
    state::model::{health::count, subject::Hop},
    views::widgets::{
        geometry::{Rect, Wire, rect},
        log::record::{Chip, Shape},
    },
};

/// The padding in pixels above the records in a log segment's box.
const ABOVE: f64 = 30.0;
const BESIDE: f64 = 8.0;
const BELOW: f64 = 22.0;
const GAP: f64 = 5.0;
/// How many of a consumer's latest records the diagram uses to build its table of the latest value per key.
const TABLE_RECORDS: usize = 500;

/// The box drawn for a log segment. A segment that wraps over several rows of the diagram has one box per row.
struct Piece {
    base_offset: i64,
    rect: Rect,
    is_active: bool,
}

/// The screen positions of a log's segments and records in the log diagram.
#[derive(Default)]
struct SegmentLayout {
    pieces: Vec<Piece>,
    /// The rectangle in which each record is drawn, by offset. Includes an empty one at the log end offset.
    slots: SortedMap<i64, Rect>,
    bottom: f64,
}

impl SegmentLayout {
    /// Lays out the segments of `log` in `area`, in rows from left to right, with records of the given (width, height).
    /// A segment starts a new row unless it fits on the current one.
    fn new(log: &ReplicaView, area: Rect, (width, height): (f64, f64)) -> Self {
        let (line, per_line) =
            (ABOVE + height + BELOW, (((area.w - 2.0 * BESIDE + GAP) / (width + GAP)) as usize).max(1));
        let bases = if log.segments.is_empty() { &[log.log_start_offset][..] } else { &log.segments };
        let (mut shelf, mut x, mut y) = (Self::default(), area.x, area.y);
        for (index, &base_offset) in bases.iter().enumerate() {
            let next = bases.get(index + 1);
            let offsets = log.tail.iter().map(|record| record.offset).chain([log.log_end_offset]);
            let offsets: Vec<i64> =
                offsets.filter(|offset| *offset >= base_offset && next.is_none_or(|next| offset < next)).collect();
            for chunk in offsets.chunks(per_line) {
                let w = (chunk.len() as f64 * (width + GAP) - GAP + 2.0 * BESIDE).max(98.0);
                if x > area.x && x + w > area.right() {
                    (x, y) = (area.x, y + line + 8.0);
                }
                let slot = |(i, offset): (usize, &i64)| {
                    (*offset, rect(x + BESIDE + i as f64 * (width + GAP), y + ABOVE, width, height))
                };
                shelf.slots.extend(chunk.iter().enumerate().map(slot));
                shelf.pieces.push(Piece { base_offset, rect: rect(x, y, w, line), is_active: next.is_none() });
                x += w + 10.0;
            }
        }
        shelf.bottom = y + line;
        shelf
    }

    /// Returns the rectangle of the record at `offset`, or of the next drawn record if that one is missing (for
    /// example, compacted away). The log end offset gets an empty slot. Later offsets return `None`.
    fn slot(&self, offset: i64) -> Option<Rect> {
        self.slots.range(offset..).next().map(|(_, slot)| *slot)
    }
}

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let Some(log) = cx.log(&cx.subject.partition) else { return 0.0 };
    let (top, link, inset, readers) =
        cx.pick((84.0, 36.0, 14.0, (cx.height * 0.25).clamp(110.0, 170.0)), (50.0, 18.0, 6.0, 92.0));
    let header = cx.pick(44.0, 30.0);
    let area = rect(
        inset,
        top + link + header,
        cx.width - 2.0 * inset,
        cx.height - top - 2.0 * link - header - inset - readers,
    );
    let sizes = [(82.0, 62.0), (60.0, 52.0), (38.0, 34.0), (26.0, 28.0)];
    let shelves = sizes.into_iter().map(|size| SegmentLayout::new(log, area, size));
    let Some(shelf) = shelves.reduce(|larger, smaller| if larger.bottom <= area.bottom() { larger } else { smaller })
    else {
        return 0.0;
    };
    let frame = rect(0.0, top + link, cx.width, shelf.bottom.max(area.bottom()) + inset - top - link);
    let producer_card = rect(0.0, 0.0, cx.pick(260.0, 118.0), top);
    producer(cx, canvas, producer_card);
    policy(
        cx,
        canvas,
        log,
        rect(producer_card.right() + cx.pick(20.0, 6.0), 0.0, cx.width - producer_card.w - cx.pick(20.0, 6.0), top),
    );
    segments(cx, canvas, log, &shelf, frame);
    let feed = Wire::through(&[(producer_card.center().0, top), (producer_card.center().0, frame.y - 2.0)]);
    canvas.wire(&feed, Line::Idle);
    for flight in cx.flying(Hop::Produce) {
        let Some(slot) = shelf.slot(cx.destination(flight)) else { continue };
        canvas.target(cx, slot);
        canvas.fly_via(
            cx,
            flight,
            &feed,
            &[producer_card.center()],
            Some(slot.center()),
            cargo(&cx.cargo(flight), flight.payload.count, (slot.w, slot.h)),
        );
    }
    let row = rect(0.0, frame.bottom() + link, cx.width, readers);
    consumers(cx, canvas, log, &shelf, frame, row);
    row.bottom()
}

fn consumers(cx: &Cx<'_>, canvas: &mut Canvas, log: &ReplicaView, shelf: &SegmentLayout, frame: Rect, row: Rect) {
    let mut consumers = widgets::consumers_of(cx, &log.name.topic);
    consumers.truncate(cx.pick(4, 3));
    for (index, view) in consumers.iter().enumerate() {
        let card = row.column(index, consumers.len(), cx.pick(20.0, 5.0));
        consumer(cx, canvas, log, view, card);
        let wire = Wire::through(&[(card.center().0, frame.bottom()), (card.center().0, card.y - 2.0)]);
        if widgets::has_run(view) {
            canvas.wire(&wire, Line::Idle);
        }
        for flight in cx.flying(Hop::Consume).filter(|flight| cx.receiver(flight, &consumers) == Some(index)) {
            let Some(slot) = shelf.slot(flight.payload.base_offset) else { continue };
            canvas.fly_via(
                cx,
                flight,
                &wire,
                &[slot.center()],
                Some(card.center()),
                cargo(&cx.cargo(flight), flight.payload.count, (slot.w, slot.h)),
            );
        }
    }
}

fn producer(cx: &Cx<'_>, canvas: &mut Canvas, card: Rect) {
    let producers: Vec<&ProducerView> = cx.view.writers().collect();
    let transaction = producers.iter().find(|producer| producer.transactional_id.is_some());
    let state = transaction.map_or_else(
        || "Appends to the active segment".to_owned(),
        |it| format!("Transaction: {}", it.transaction.name()),
    );
    let content = html! { <>{ widgets::title("producer", widgets::producers_title(&producers), Html::default()) }if !cx.is_narrow() { <small>{ &state }</small> }</> };
    canvas.card(cx, Card::new("producer", card, "sc-card sc-brief").named("Producer", state), content);
}

fn policy(cx: &Cx<'_>, canvas: &mut Canvas, log: &ReplicaView, card: Rect) {
    let policies =
        [log.compacts.then_some("compact"), (log.retention_ms.is_some() || !log.compacts).then_some("delete")];
    let setting = format!("cleanup.policy={}", policies.into_iter().flatten().collect::<Vec<_>>().join(","));
    let cleaned = cx.last(|event| match &event.kind {
        EventKind::LogCleaned { partition, removed, .. } if *partition == log.name => Some(*removed as usize),
        _ => None,
    });
    let state = match (cleaned, log.retention_ms) {
        (Some((removed, ms)), _) if log.compacts => {
            format!("The cleaner removed {} {} ago", count(removed, "record"), pace::tenths(ms))
        }
        _ if log.compacts => "The cleaner has not run yet".to_owned(),
        _ if let Some(bytes) = log.retention_bytes => format!("Old segments are deleted above retention.bytes={bytes}"),
        (_, Some(ms)) => format!("Segments expire after retention.ms={ms}"),
        (_, None) => "Segments never expire by age".to_owned(),
    };
    let title = if cx.is_narrow() {
        html! { <code>{ &setting }</code> }
    } else {
        widgets::title("sliders", "Cleanup policy", html! { <code>{ &setting }</code> })
    };
    canvas.card(
        cx,
        Card::new("policy", card, "sc-card sc-brief").named("Cleanup policy", setting),
        html! { <>{ title }<small>{ state }</small></> },
    );
}

fn segments(cx: &Cx<'_>, canvas: &mut Canvas, log: &ReplicaView, shelf: &SegmentLayout, frame: Rect) {
    let hidden =
        log.tail.first().is_some_and(|first| log.tail.len() >= RecordView::KEPT && first.offset > log.log_start_offset);
    let heading = html! {
        <div class="sc-heading">
            <Glyph name="log" /><b>{ log.name.to_string() }</b>
            <span class={classes!("sc-start", cx.lit("log-start"))} data-part="log-start">{ format!("Log start offset {}", log.log_start_offset) }</span>
            if !cx.is_narrow() { <small>{ if hidden { "Only the newest records are shown" } else if log.log_start_offset > 0 { "Earlier offsets have been deleted" } else { "" } }</small> }
        </div>
    };
    canvas.card(cx, Card::new("log", frame, "sc-set"), heading);
    for (index, piece) in shelf.pieces.iter().enumerate() {
        let earlier = shelf.pieces[..index].iter().filter(|other| other.base_offset == piece.base_offset).count();
        let name = match (piece.is_active, earlier) {
            (true, _) if piece.rect.w > 170.0 => format!("Active segment {}", piece.base_offset),
            (true, _) => "Active".to_owned(),
            (false, 0) => format!("Segment {}", piece.base_offset),
            (false, _) => "Continued".to_owned(),
        };
        let is_lit = piece.is_active && cx.is_lit("active-segment");
        let class =
            classes!("sc-card", "sc-segment", piece.is_active.then_some("is-active"), is_lit.then_some("is-lit"));
        canvas.card(
            cx,
            Card::new(format!("segment:{} {earlier}", piece.base_offset), piece.rect, class),
            html! { <small data-part={piece.is_active.then_some("active-segment")}>{ name }</small> },
        );
    }
    let leader = NodeId(log.leader);
    let record = |record| {
        let record: &RecordView = record;
        let is_superseded = log.compacts
            && record.key.is_some()
            && log.tail.iter().any(|newer| newer.offset > record.offset && newer.key == record.key);
        let chip = widgets::marked(cx, log, record).hollow(record.offset >= log.high_watermark);
        let slot = *shelf.slots.get(&record.offset).filter(|_| !cx.is_arriving(leader, &log.name, record.offset))?;
        Some((record, slot, Chip { is_faded: chip.is_faded || is_superseded, ..chip }))
    };
    let offset = |(offset, slot): (&i64, &Rect)| {
        html! { <span key={*offset} class="sc-placed sc-offset" style={rect(slot.x - 2.0, slot.bottom() + 2.0, slot.w + 4.0, 18.0).style()}>{ *offset }</span> }
    };
    let content = html! {
        <>
            { widgets::placed(cx, &log.name, log.tail.iter().filter_map(record).collect()) }
            <div aria-hidden="true">{ for shelf.slots.range(..log.log_end_offset).map(offset) }</div>
        </>
    };
    canvas.card(
        cx,
        Card::new("records", Rect::default(), "")
            .named(format!("Log of {}", log.name), count(log.segments.len(), "segment")),
        content,
    );
    limits(cx, canvas, log, shelf, frame);
    committed(cx, canvas, log, shelf, frame);
}

/// Draws markers for the last stable offset and the high watermark of `log`. Omits the first if it has reached the high
/// watermark, and the second if it has reached the log end offset.
fn limits(cx: &Cx<'_>, canvas: &mut Canvas, log: &ReplicaView, shelf: &SegmentLayout, frame: Rect) {
    let stable = ("last-stable-offset", "Last stable offset", log.last_stable_offset, log.high_watermark, false);
    for (part, name, offset, next_limit, is_below) in
        [stable, ("high-watermark", "High watermark", log.high_watermark, log.log_end_offset, true)]
    {
        let Some(slot) = shelf.slot(offset).filter(|_| (0..next_limit).contains(&offset)) else { continue };
        canvas.mark(
            cx,
            &format!("{part}:line"),
            rect(slot.x - 4.0, slot.y - 8.0, 3.0, slot.h + 16.0),
            "sc-line",
            Html::default(),
        );
        let y = if is_below { slot.bottom() + 32.0 } else { slot.y - 42.0 };
        let pill = Rect::around((slot.x.clamp(100.0, frame.w - 100.0), y), (196.0, 24.0));
        canvas.mark(cx, part, pill, "sc-pill", html! { <><Glyph name="hw" />{ format!("{name} {offset}") }</> });
    }
}

/// Draws a marker at the committed offset of the first consumer group that has one for `log`. Does nothing unless the
/// lesson step highlights committed offsets.
fn committed(cx: &Cx<'_>, canvas: &mut Canvas, log: &ReplicaView, shelf: &SegmentLayout, frame: Rect) {
    let groups = cx.highlight("committed-offset").map(|_| cx.view.groups()).unwrap_or_default();
    let Some((_, offset)) = groups.iter().flat_map(|group| &group.committed).find(|(name, _)| *name == log.name) else {
        return;
    };
    let Some(slot) = shelf.slot(*offset) else { return };
    let (note, width) = if *offset < log.log_start_offset { (" (deleted)", 260.0) } else { ("", 190.0) };
    let x = slot.center().0.clamp(width / 2.0, (frame.w - width / 2.0).max(width / 2.0));
    let content = html! { <><Glyph name="mark" />{ format!("Committed offset {offset}{note}") }</> };
    canvas.mark(cx, "committed-offset", Rect::around((x, slot.bottom() + 34.0), (width, 24.0)), "sc-pill", content);
}

/// Draws a consumer and the table that it would build: the latest value that it has received for each key.
fn consumer<'a>(cx: &Cx<'a>, canvas: &mut Canvas, log: &ReplicaView, view: &'a ConsumerView, card: Rect) {
    let received = cx.received(view, |name| *name == log.name, TABLE_RECORDS);
    let table: SortedMap<Option<String>, Chip> = received
        .iter()
        .filter_map(|(name, offset)| cx.chip_at(name, *offset))
        .map(|chip| (chip.key.clone(), chip))
        .collect();
    let columns = ((card.w - 20.0) / cx.pick(136.0, 30.0)).max(1.0) as usize;
    let fitting = columns * ((card.h - cx.pick(70.0, 56.0)) / cx.pick(36.0, 30.0)).max(1.0) as usize;
    let position = view.positions.iter().find(|it| it.name == log.name).map(|it| it.position);
    let caption = match (widgets::consumer_state(view), position) {
        (Some(state), _) => state.to_owned(),
        (None, _) if view.share.is_some() => "Latest value per key".to_owned(),
        (None, Some(position)) if cx.is_narrow() => format!("Position {position}"),
        (None, Some(position)) => format!("Latest value per key, at position {position}"),
        (None, None) => "Starting".to_owned(),
    };
    let name = format!("Consumer {}", view.name);
    let content = html! {
        <>
            { widgets::title("consumer", cx.pick(name.clone(), view.name.clone()), Html::default()) }
            <small>{ caption }</small>
            <ul class="sc-table">{ for table.values().take(fitting).map(|chip| html! { <li>{ chip.inline(cx.pick(Shape::Row, Shape::Letter)) }</li> }) }</ul>
            { controls::process(cx, view.id, &format!("consumer {}", view.name), view.process) }
        </>
    };
    let card = Card::new(
        format!("consumer:{}", view.name),
        card,
        classes!("sc-card", "sc-reader", widgets::consumer_class(view)),
    );
    canvas.card(cx, card.named(name, count(table.len(), "key")).of_node(view.id), content);
}
