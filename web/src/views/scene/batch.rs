//! The batch scene: a producer, and the bytes of the newest record batch that a partition's leader stores.

mod fields;
mod retention;

use lab_drawing::geometry::{Path, Rect, rect};
use lab_picture::activity::Channel;
use lab_runtime::view::ProducerView;
use yew::prelude::*;

use self::fields::BatchFields;
use super::{
    canvas::{Canvas, Card, Line},
    context::SceneContext,
    controls, producers, widgets,
};
use crate::state::model::count;

/// The height of the batch with one record, in the (wide, narrow) layout. Further records fill the space that is left.
const FIXED_PX: (f64, f64) = (295.0, 280.0);

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas) -> f64 {
    let (name, producer) = (&cx.subject.partition, cx.view.writers().next());
    let has_failed = producer.is_some_and(|it| it.failure.is_some());
    let card = rect(0.0, 0.0, cx.width, cx.pick(54.0, 40.0) + if has_failed { cx.pick(22.0, 17.0) } else { 0.0 });
    let mut top = 0.0;
    // A step that highlights only the batch's fields leaves the producer out.
    if let Some(view) = producer
        && (cx.highlights.is_empty() || cx.highlight("producer").is_some())
    {
        top = card.bottom() + cx.pick(24.0, 14.0);
        draw_producer(cx, canvas, view, card);
        let wire = Path::through(&[(card.center().0, card.bottom()), (card.center().0, top - 2.0)]);
        canvas.wire(&wire, Line::Idle);
        for flight in cx.flying(Channel::Write) {
            canvas.route(flight, &wire.between(&[card.center()], Some((card.center().0, top + 60.0))));
        }
    }
    let log = cx.log(name);
    if let (Some(_), Some(log), Some(clock_ms @ ..0)) =
        (cx.highlight("clock"), log, producer.and_then(|it| it.clock_ms))
    {
        let area = rect(0.0, top, cx.width, 280.0);
        retention::draw(cx, canvas, log, area, -(clock_ms as f64));
        canvas.countdowns(area.bottom() + 20.0, cx.width);
        return area.bottom() + 36.0;
    }

    let Some(batch) = log.and_then(|log| log.newest_batch.clone()) else {
        let why = match log.map(|log| (log.log_start_offset, log.log_end_offset)) {
            None | Some((_, 0)) => "holds no batch yet".to_owned(),
            Some((start, end)) if start == end => format!("is empty: every offset below {end} was deleted"),
            Some(_) => "has no leader that reports its bytes".to_owned(),
        };
        let area = rect(0.0, top, cx.width, (cx.height - top).max(120.0));
        canvas.card(Card::new("batch", area, "sc-card sc-empty is-absent"), html! { { format!("{name} {why}.") } });
        return area.bottom();
    };
    let (highlights, pointed) = (cx.highlights.to_vec(), cx.pointed.cloned());
    let further = (cx.height - top - cx.pick(FIXED_PX.0, FIXED_PX.1)) / cx.pick(27.0, 30.0);
    // Headers give a record a second line.
    let has_headers = log.and_then(|log| log.tail.last()).is_some_and(|record| !record.headers.is_empty());
    let max_records =
        ((1 + further as usize) / (1 + usize::from(has_headers))).clamp(1, if cx.is_row { 3 } else { 10 });
    canvas.custom(html! {
        <div key="bytes" class="sc-bytes" style={format!("padding-top:{top}px")}>
            <BatchFields {batch} partition={name.to_string()} {highlights} {pointed} {max_records} />
        </div>
    });
    // Outside a step, the style sheet gives the scene its height, so this one only has to cover the wire.
    if cx.is_row { cx.height } else { top }
}

fn draw_producer(cx: &SceneContext<'_>, canvas: &mut Canvas, view: &ProducerView, area: Rect) {
    let (name, acked) = (format!("Producer {}", view.name), count(view.acked as usize, "record") + " acknowledged");
    let aside = match view.clock_ms {
        Some(ms) => html! { <small class="sc-warning">{ clock_error(ms) }</small> },
        None => html! { <small>{ &acked }</small> },
    };
    let content = html! {
        <>
            { widgets::title("producer", name.clone(), aside) }
            { producers::latest_failure(view) }
            { controls::producer(cx, view) }
        </>
    };
    let class = classes!("sc-card", widgets::process_class(view.process));
    canvas.card(Card::new("producer", area, class).named(name, acked).of_node(view.id), content);
}

/// Describes a clock that is `ms` ahead, in the largest unit that divides it.
fn clock_error(ms: i64) -> String {
    let units = [(86_400_000, "day"), (3_600_000, "hour"), (60_000, "minute"), (1000, "second")];
    let (size, unit) = units.into_iter().find(|(size, _)| ms % size == 0).unwrap_or((1, "millisecond"));
    let amount = count(usize::try_from((ms / size).unsigned_abs()).unwrap_or(usize::MAX), unit);
    format!("Clock {amount} {}", if ms < 0 { "behind" } else { "ahead" })
}
