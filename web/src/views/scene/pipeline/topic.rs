//! A topic in the pipeline scene: the newest records of its first partitions.

use lab_common::id::{NodeId, TopicPartition};
use yew::prelude::*;

use crate::views::{
    scene::{
        canvas::{Canvas, Card},
        context::Cx,
        widgets,
    },
    widgets::geometry::{Axis, Rect, rect},
};

/// Maximum number of partitions drawn per topic.
const MAX_PARTITIONS: usize = 3;

pub(super) struct Topic {
    pub name: String,
    pub card: Rect,
    logs: Vec<(TopicPartition, Axis)>,
}

impl Topic {
    pub(super) fn new(cx: &Cx<'_>, name: &str, card: Rect) -> Self {
        let mut partitions = cx.partitions_of(name);
        partitions.truncate(cx.pick(MAX_PARTITIONS, 1));
        let (number, area) = (
            partitions.len(),
            cx.pick(rect(16.0, 56.0, card.w - 32.0, card.h - 86.0), rect(8.0, 36.0, card.w - 16.0, 30.0)),
        );
        let log = |(index, name): (usize, TopicPartition)| {
            let slots = area.row(index, number, 4.0);
            let range = cx.extent(&name, 0);
            (name, Axis::across(slots, if slots.h >= 48.0 { 62.0 } else { slots.h }, cx.pick(5.0, 3.0), range))
        };
        Self { name: name.to_owned(), card, logs: partitions.into_iter().enumerate().map(log).collect() }
    }

    pub(super) fn slot(&self, partition: &TopicPartition, offset: i64) -> Option<Rect> {
        self.logs.iter().find(|(name, _)| name == partition).map(|(_, axis)| axis.slot(offset).within(self.card))
    }

    pub(super) fn draw(&self, cx: &Cx<'_>, canvas: &mut Canvas) {
        let log = |(name, axis): &(TopicPartition, Axis)| {
            let log = cx.log(name)?;
            Some(html! {
                <div key={name.partition}>
                    { widgets::log(cx, NodeId(log.leader), log, axis, |record, chip| chip.hollow(record.offset >= log.high_watermark)) }
                    if self.logs.len() == 1 && !cx.is_narrow() { { widgets::offset_labels(axis, log.log_end_offset, (0.0, axis.origin.h + 6.0), (axis.origin.w, 18.0)) } }
                </div>
            })
        };
        let all = cx.partitions_of(&self.name).len();
        let aside = html! { if all > self.logs.len() { <small>{ format!("{} of {all}", self.logs.len()) }</small> } };
        let content = html! { <>{ widgets::title("log", self.name.clone(), aside) }<div>{ for self.logs.iter().filter_map(log) }</div></> };
        canvas.card(
            cx,
            Card::new(format!("topic:{}", self.name), self.card, "sc-card").named(format!("Topic {}", self.name), ""),
            content,
        );
        self.logs.iter().for_each(|(name, axis)| self.last_stable_offset(cx, canvas, name, axis));
    }

    /// Draws a marker at the last stable offset of partition `name`, where an open transaction holds back
    /// `read_committed` consumers. Does nothing unless that offset is below the high watermark. `axis` gives the
    /// records' positions.
    fn last_stable_offset(&self, cx: &Cx<'_>, canvas: &mut Canvas, name: &TopicPartition, axis: &Axis) {
        // A step about it also shows that it has reached the high watermark.
        let is_subject = i64::from(cx.highlight("last-stable-offset").is_some());
        let Some(log) =
            cx.log(name).filter(|log| (0..log.high_watermark + is_subject).contains(&log.last_stable_offset))
        else {
            return;
        };
        let (offset, slot) = (log.last_stable_offset, axis.slot(log.last_stable_offset).within(self.card));
        let line = rect(slot.x - 4.0, slot.y - 5.0, 3.0, slot.h + 10.0);
        if (axis.first..log.high_watermark).contains(&offset) {
            canvas.mark(cx, &format!("last-stable-offset:{name} line"), line, "sc-line", Html::default());
        }
        let (text, width) = if self.card.w >= 340.0 { ("Last stable offset", 196.0) } else { ("LSO", 62.0) };
        let pill = rect(self.card.right() - width - 8.0, self.card.y + cx.pick(14.0, 6.0), width, 22.0);
        if self.logs.len() == 1 {
            canvas.mark(
                cx,
                &format!("last-stable-offset:{name}"),
                pill,
                "sc-pill",
                html! { { format!("{text} {offset}") } },
            );
        }
    }
}
