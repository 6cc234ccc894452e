//! The dead-letter topic of a share group (KIP-1191), below its partitions.

use lab_runtime::view::RecordView;
use yew::prelude::*;

use crate::{
    state::model::health::count,
    views::{
        scene::{
            canvas::{Canvas, Card, Line},
            context::Cx,
            widgets,
        },
        widgets::{
            geometry::{Rect, Wire},
            log::record::{Chip, Shape},
        },
    },
};

/// Returns the name of the dead-letter topic of `group`, if it has one.
pub(super) fn topic(cx: &Cx<'_>, group: &str) -> Option<String> {
    cx.view.share_partitions(group).into_iter().find_map(|partition| partition.dead_letter_topic)
}

/// Draws the newest records of `topic` in `area`, and a wire to it from the partitions above.
pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas, topic: &str, area: Rect) {
    let gap = cx.pick(26.0, 12.0);
    let card = Rect { y: area.y + gap, h: area.h - gap, ..area };
    let partitions = cx.partitions_of(topic);
    let logs = || partitions.iter().filter_map(|name| cx.log(name));
    let records: Vec<&RecordView> = logs().flat_map(|log| &log.tail).collect();
    let total: i64 = logs().map(|log| log.log_end_offset - log.log_start_offset).sum();
    let shown = &records[records.len().saturating_sub((card.w / 190.0).max(1.0) as usize)..];
    let item = |record: &&RecordView| {
        let header = |name: &str| record.headers.iter().find(|it| it.0.strip_prefix("__dlq.errors.") == Some(name));
        let origin = header("offset").zip(header("delivery.count"));
        html! {
            <li>
                { cx.styled(Chip::of(record)).inline(Shape::Row) }
                if let Some(((_, offset), (_, times))) = origin { <small>{ format!("Was offset {offset}, delivered ×{times}") }</small> }
            </li>
        }
    };
    let state = if partitions.is_empty() { "Not created yet".into() } else { count(total as usize, "record") };
    let aside =
        html! { <small>{ cx.pick(format!("Dead-letter topic, {}", state.to_lowercase()), state.clone()) }</small> };
    let content = html! { <>{ widgets::title("log", topic.to_owned(), aside) }<ol class="sc-list">{ for shown.iter().map(item) }</ol></> };
    let class = classes!("sc-card", "sc-dead-letters", partitions.is_empty().then_some("is-absent"));
    canvas.card(cx, Card::new("dead-letters", card, class).named(format!("Dead-letter topic {topic}"), state), content);
    let x = cx.pick(60.0, 30.0);
    canvas.wire(&Wire::through(&[(x, area.y), (x, card.y - 2.0)]), Line::Failure);
}
