//! The machine reduced to one record's write: each replica's page cache and disk, and the producer that awaits its ack.

use lab_common::id::NodeId;
use lab_drawing::geometry::{Path, Rect, rect};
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

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas, leader: NodeId, offset: i64) -> f64 {
    let name = &cx.subject.partition;
    let (gap, inset) = cx.pick((70.0, 26.0), (10.0, 8.0));
    let machines = rect(0.0, 100.0, cx.width, cx.pick(312.0, 276.0));
    let cache = |column| {
        let machine = machines.column(column, 3, gap);
        rect(machine.x + inset, machine.y + cx.pick(44.0, 30.0), machine.w - 2.0 * inset, cx.pick(100.0, 92.0))
    };

    let is_acked = cx.events.iter().rev().any(|event| {
        matches!(&event.kind, EventKind::BatchAcked { partition, base_offset, records, .. }
            if partition == name && (*base_offset..base_offset + i64::from(*records)).contains(&offset))
    });
    let producer = Rect::around((cx.width / 2.0, 22.0), (280.0, 44.0));
    let state = html! { if is_acked { <span class="sc-good"><Glyph name="done" />{ "Acknowledged" }</span> } };
    canvas.part(["producer", "Producer"], ["producer", "is-line"], producer, state);

    let source = format!("broker:{leader}");
    let x = cache(1).right() - cx.pick(40.0, 10.0);
    canvas.link(["producer", &source], &Path::through(&[(x, producer.bottom()), (x, cache(1).y)]), Line::Idle);

    let followers = cx.partition(name).into_iter().flat_map(|it| &it.replicas).filter(|id| **id != leader);
    for (id, column) in [&leader].into_iter().chain(followers).zip([1, 0, 2]) {
        let part = format!("broker:{id}");
        let role = if *id == leader { "Leader" } else { "Follower" };
        canvas.area([&part, role], machines.column(column, 3, gap), Html::default());

        let log = cx.view.replica(*id, name);
        let is_cached = log.is_some_and(|log| offset < log.log_end_offset);
        let is_flushed = log.is_some_and(|log| Some(offset) < log.flushed_offset);
        let slot = |is_there: bool| {
            html! {
                if is_there { { widgets::records(cx, name, offset..offset + 1, Shape::Badge) } }
                else { <small class={classes!("mc-slot", is_cached.then_some("sc-warning"))}>{ is_cached.then_some("Not yet") }</small> }
            }
        };
        let memory = cache(column);
        let disk = Rect { y: machines.bottom() - memory.h - 12.0, ..memory };
        let title = cx.pick("Page cache (RAM)", "Page cache");
        canvas.part([&format!("page-cache:{id}"), title], ["memory", "mc-box is-memory"], memory, slot(is_cached));
        canvas.part([&format!("disk:{id}"), "Disk"], ["disk", "mc-box is-disk"], disk, slot(is_flushed));

        let flush = Path::across(memory, disk);
        let (line, text) =
            if is_cached && !is_flushed { (Line::Planned, "Flush later") } else { (Line::Idle, "Slow flush") };
        canvas.wire(&flush, line);
        canvas.label(&format!("flush:{id}"), flush.at(0.45), text);
        if *id != leader {
            canvas.link([&source, &part], &Path::across(cache(1), memory), Line::Idle);
        }
    }
    machines.bottom()
}
