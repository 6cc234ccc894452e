//! A topic and its newest records. Transaction markers are left out, so the offsets can have gaps.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{InTransaction, RecordView, ReplicaView};
use yew::prelude::*;

use super::plan::Plan;
use crate::views::{
    scene::{
        canvas::{Canvas, Card},
        context::Cx,
        history::LATE,
        widgets,
    },
    widgets::{
        geometry::{Axis, Rect, rect},
        log::record::{Chip, FAILED},
    },
};

const MAX_PARTITIONS: usize = 3;
/// If a topic's box is narrower than this many pixels, its records are listed vertically instead of side by side.
pub(super) const LIST_BELOW: f64 = 190.0;
/// The height, in pixels, of the offset labels below a partition's records.
const OFFSETS: f64 = 18.0;

pub(super) struct Topic<'a> {
    pub name: String,
    pub card: Rect,
    partitions: usize,
    shelves: Vec<Shelf<'a>>,
}

/// The layout of one partition inside a topic's box: the records to show, and their positions.
struct Shelf<'a> {
    log: &'a ReplicaView,
    records: Vec<&'a RecordView>,
    /// Maps an index in `records` to that record's position in the topic's box.
    axis: Axis,
    trough: Rect,
    has_offsets: bool,
}

/// Whether `record` is a transaction's commit or abort marker.
pub(super) fn is_marker(record: &RecordView) -> bool {
    matches!(record.transaction, InTransaction::CommitMarker | InTransaction::AbortMarker)
}

impl<'a> Shelf<'a> {
    fn new(cx: &Cx<'a>, plan: &Plan<'_>, log: &'a ReplicaView, area: Rect, is_list: bool) -> Self {
        let records: Vec<&RecordView> = log.tail.iter().filter(|record| !is_marker(record)).collect();
        let range = (0, records.len() as i64 + cx.incoming(&log.name));
        let has_offsets = !is_list && area.h >= 52.0 + OFFSETS - 4.0;
        let trough = Rect { h: if has_offsets { area.h - OFFSETS } else { area.h }.min(72.0), ..area };
        let (trough, mut axis) = if is_list {
            let slots = ((area.h / cx.pick(23.0, 19.0)) as i64).max(1);
            let step = area.h / slots as f64;
            let origin = Rect { h: step - 2.0, y: area.y + 1.0, ..area };
            (area, Axis { first: (range.1 - slots).max(0), slots, origin, step: (0.0, step) })
        } else {
            let pad = ((trough.h - 48.0) / 2.0).clamp(0.0, 4.0);
            let inner = rect(trough.x + pad, trough.y + pad, trough.w - 2.0 * pad, trough.h - 2.0 * pad);
            let longest = records.iter().map(|record| Chip::value_length(&record.value)).max().unwrap_or(0);
            let text = longest.min(8) as f64 * 7.8;
            let least = if inner.h < 48.0 {
                (text + 38.0).max(72.0)
            } else if inner.w > 320.0 {
                76.0
            } else {
                (text + 9.0).max(56.0)
            };
            let slots = (((inner.w + 4.0) / (least + 4.0)) as usize).max(2);
            (trough, Axis::across(inner, inner.column(0, slots, 4.0).w.floor(), 4.0, range))
        };
        if let Some(offset) = blocked_at(plan, &log.name) {
            let index = records.partition_point(|record| record.offset < offset) as i64;
            axis.first = axis.first.min((index - i64::from(axis.slots > 2)).max(0));
        }
        Self { log, records, axis, trough, has_offsets }
    }

    fn render(&self, cx: &Cx<'_>) -> Html {
        let (name, history) = (&self.log.name, cx.history.borrow());
        let shown =
            self.axis.offsets().filter_map(|index| Some((*self.records.get(index as usize)?, self.axis.slot(index))));
        let shown = shown.filter(|(record, _)| !cx.is_arriving(NodeId(self.log.leader), name, record.offset));
        let tile = |(record, slot): (&'a RecordView, Rect)| {
            let chip = widgets::marked(cx, self.log, record).hollow(record.offset >= self.log.high_watermark);
            let is_forwarded = record.headers.iter().any(|(name, _)| name == "exception");
            let tag = chip.tag.or(history.tag(name, record.offset)).or(is_forwarded.then_some(FAILED));
            // One application may count a record that is late for another. A list has no room for their names.
            let is_named = tag == Some(LATE) && slot.h >= 48.0 && cx.view.applications().count() > 1;
            let tag_detail = is_named.then(|| names(cx, history.late_for(name, record.offset)));
            (record, slot, Chip { tag, tag_detail, ..chip })
        };
        let offset = |(record, slot): (&RecordView, Rect)| {
            let style = rect(slot.x, self.trough.bottom(), slot.w, OFFSETS).style();
            html! { <span key={record.offset} class="sc-placed sc-offset" {style}>{ record.offset }</span> }
        };
        html! {
            <div key={name.partition}>
                <div class="sc-placed sc-trough" style={self.trough.style()}></div>
                { widgets::placed(cx, name, shown.clone().map(tile).collect()) }
                if self.has_offsets { <div aria-hidden="true">{ for shown.map(offset) }</div> }
            </div>
        }
    }
}

/// Lists the names of the applications with these node ids, as in `T1 T2`.
fn names(cx: &Cx<'_>, nodes: &[NodeId]) -> String {
    let consumers = cx.view.consumers().filter(|it| nodes.contains(&it.id));
    consumers.map(|it| it.name.as_str()).collect::<Vec<_>>().join(" ")
}

/// Returns the offset at which an application is stuck in partition `name`, or `None` if none is stuck. Stuck means
/// that it keeps failing on a record and has not committed past it. The diagram keeps that record in view.
fn blocked_at(plan: &Plan<'_>, name: &TopicPartition) -> Option<i64> {
    plan.clients.iter().find_map(|client| {
        let record = client.topology.record.as_ref().filter(|it| it.partition == *name && it.step.is_some())?;
        let position = client.consumer.positions.iter().find(|it| it.name == *name)?;
        let is_failing = record.exception.is_some() || record.attempt > 1;
        (is_failing && position.committed <= record.offset).then_some(record.offset)
    })
}

impl<'a> Topic<'a> {
    pub(super) fn new(cx: &Cx<'a>, plan: &Plan<'_>, name: &str, card: Rect) -> Self {
        let (partitions, is_list) = (cx.partitions_of(name), card.w < LIST_BELOW);
        let (top, side) = cx.pick(if is_list { (34.0, 4.0) } else { (42.0, 8.0) }, (28.0, 4.0));
        let area = rect(side, top, card.w - 2.0 * side, card.h - top - 5.0);
        let count = partitions.len().min(MAX_PARTITIONS);
        let shelf = |(index, name)| Some(Shelf::new(cx, plan, cx.log(name)?, area.row(index, count, 3.0), is_list));
        let shelves = partitions.iter().take(count).enumerate().filter_map(shelf).collect();
        Self { name: name.to_owned(), card, partitions: partitions.len(), shelves }
    }

    /// Returns the rectangle, in diagram coordinates, of the record at `offset` in `partition`. If that record is out
    /// of view, the nearest record position in view is returned. Returns `None` if the partition is not drawn.
    pub(super) fn slot(&self, partition: &TopicPartition, offset: i64) -> Option<Rect> {
        let shelf = self.shelves.iter().find(|shelf| shelf.log.name == *partition)?;
        let index = shelf.records.partition_point(|record| record.offset < offset);
        Some(shelf.axis.slot(index as i64).within(self.card))
    }

    /// Describes the start and the size of a single partition's log, if older records have been deleted.
    fn retained(&self) -> Option<String> {
        let [Shelf { log, .. }] = &self.shelves[..] else { return None };
        (log.log_start_offset > 0 && log.size_bytes > 0)
            .then(|| format!("starts at offset {}, {} bytes", log.log_start_offset, log.size_bytes))
    }

    /// Returns a hint that a single partition has earlier records, if no offsets are drawn that would show it.
    fn hidden(&self) -> Option<String> {
        let [shelf] = &self.shelves[..] else { return None };
        (!shelf.has_offsets && shelf.axis.first > 0).then(|| "↑ more".to_owned())
    }

    pub(super) fn draw(&self, cx: &Cx<'_>, canvas: &mut Canvas) {
        let partitions = match (self.shelves.len(), self.partitions) {
            (_, ..=1) => String::new(),
            (shown, all) if shown < all => format!("{shown} of {all} partitions"),
            (_, all) => format!("{all} partitions"),
        };
        let title = self.name.len() as f64 * 10.0 + if self.card.w < LIST_BELOW { 10.0 } else { 70.0 };
        let asides = [Some(partitions.clone()).filter(|it| !it.is_empty()), self.retained(), self.hidden()];
        let aside = asides.into_iter().flatten().find(|text| self.card.w > title + text.len() as f64 * 7.0);
        let aside = html! { if let Some(aside) = aside { <small>{ aside }</small> } };
        let content = html! {
            <>{ widgets::title("log", self.name.clone(), aside) }<div>{ for self.shelves.iter().map(|shelf| shelf.render(cx)) }</div></>
        };
        let class = classes!("sc-card", "sc-topic", (self.card.w < LIST_BELOW).then_some("is-slim"));
        let card = Card::new(format!("topic:{}", self.name), self.card, class);
        canvas.card(cx, card.named(format!("Topic {}", self.name), partitions), content);
    }
}
