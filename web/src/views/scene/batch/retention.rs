//! The newest record on an axis of time, at the timestamp by which retention judges it.

use lab_common::text::duration_in_words;
use lab_drawing::geometry::{Path, Rect, rect};
use lab_runtime::view::ReplicaView;
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    views::{
        scene::{
            canvas::{Canvas, Card, Line},
            context::SceneContext,
        },
        widgets::record::{Chip, Shape},
    },
};

/// Draws `log` in `area`. The clock of its producer is `behind_ms` behind the broker's.
pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas, log: &ReplicaView, area: Rect, behind_ms: f64) {
    let retention_ms = log.retention_ms.map_or(f64::INFINITY, |ms| ms as f64);
    let span_ms = behind_ms.max(1.0);
    let margin = cx.pick(150.0, 76.0);
    let x = |age_ms: f64| (area.w - margin - (area.w - 2.0 * margin) * age_ms / span_ms).max(12.0);
    let track = rect(12.0, area.y + 70.0, area.w - 24.0, 130.0);
    canvas.part(["batch", &format!("{} by timestamp", log.name)], ["log", ""], area, Html::default());

    // Before the first record, the limit would give a prediction away.
    if let Some(ms) = log.retention_ms
        && log.log_end_offset > 0
    {
        let limit = x(retention_ms);
        if retention_ms <= span_ms {
            let expired = Rect { w: limit - track.x, ..track };
            canvas.card(Card::new("expired", expired, "sc-age is-expired"), "Expired".into());
        }
        let kept = Rect { x: limit, w: track.right() - limit, ..track };
        let text = format!("Kept for {}", duration_in_words(ms as i64));
        canvas.card(Card::new("retention", kept, "sc-age"), text.into());
        canvas.landmark("", Rect::around((kept.mid_x(), kept.y + 16.0), (130.0, 22.0)));
    }
    canvas.wire(&Path::through(&[(track.x, track.bottom()), (track.right(), track.bottom())]), Line::Idle);
    let ago = format!("{} ago", duration_in_words(behind_ms as i64));
    for (part, name, time, age_ms) in
        [("clock:producer", "Producer's clock", &*ago, behind_ms), ("clock:broker", "Broker's clock", "Now", 0.0)]
    {
        let place = rect(x(age_ms) - 64.0, track.bottom() - 14.0, 128.0, 72.0);
        let clock = html! { <><Glyph name="clock" /><b>{ time }</b><small>{ name }</small></> };
        canvas.mark(part, place, "sc-clock", clock);
    }

    let offset = log.log_end_offset - 1;
    let Some(chip) = cx.chip_at(&log.name, offset) else { return };
    // With `LogAppendTime`, the leader replaces the batch's largest timestamp by its own clock (KIP-32).
    let is_restamped =
        log.newest_batch.as_ref().and_then(|batch| batch.header()).is_some_and(|it| it.is_log_append_time());
    let is_deleted = offset < log.log_start_offset;
    let y = track.y + 70.0;
    if is_restamped {
        let wire = Path::through(&[(x(behind_ms), track.bottom() - 16.0), (x(behind_ms), y), (x(0.0) - 44.0, y)]);
        canvas.wire(&wire, Line::Flowing);
        canvas.label("restamped", (wire.at(0.5).0, y - 16.0), "LogAppendTime");
    }
    let place = Rect::around((x(if is_restamped { 0.0 } else { behind_ms }), y), (82.0, 66.0));
    let chip = Chip { is_faded: is_deleted, tag: is_deleted.then_some("deleted"), ..chip };
    let class = if is_deleted { "sc-deleted" } else { "" };
    canvas.mark(&format!("record:{offset}"), place, class, chip.inline(Shape::Tile));
}
