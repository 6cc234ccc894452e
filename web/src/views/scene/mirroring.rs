//! The mirror scene: a partition in the primary cluster above its copy in the backup, with each copy below its
//! original. Between them, MirrorMaker 2 translates a group's committed offset.

mod backup;
mod translation;

use lab_drawing::geometry::{Path, Rect, rect};
use std::ops::Range;

use lab_runtime::view::{ClusterView, MirrorView, MirroredPartition, ProcessState, ReplicaView};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line},
    context::SceneContext,
};
use crate::{
    base::icon::Glyph,
    state::model,
    views::widgets::record::{Chip, Placed},
};

/// The state that is drawn, and its layout.
struct Picture<'a> {
    mirror: &'a MirrorView,
    partition: &'a MirroredPartition,
    /// The group whose offset is translated.
    group: Option<&'a str>,
    /// That group's committed offset in the primary.
    committed: Option<i64>,
    is_primary_down: bool,
    /// Whether the offset sync and the checkpoint are drawn. A step that highlights other parts leaves them out.
    has_translation: bool,
    /// The primary's offsets that have a column.
    offsets: Range<i64>,
    /// The cards of the primary, of MirrorMaker and of the backup.
    cards: [Rect; 3],
    /// The area of the primary's records.
    log: Rect,
}

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas) -> f64 {
    let Some(mirror) = cx.view.mirror.as_deref() else {
        return super::empty(cx, canvas, "This scene needs a scenario with a mirror statement.");
    };
    let unstarted = MirroredPartition { name: cx.subject.partition.clone(), ..MirroredPartition::default() };
    let picture = Picture::new(cx, mirror, mirror.partition(&unstarted.name).unwrap_or(&unstarted));
    picture.primary(cx, canvas);
    picture.translation(cx, canvas);
    picture.backup(cx, canvas);
    picture.unmirrored(cx, canvas);
    picture.cards[2].bottom()
}

impl<'a> Picture<'a> {
    fn new<'v: 'a>(cx: &SceneContext<'v>, mirror: &'a MirrorView, partition: &'a MirroredPartition) -> Self {
        let members = || cx.view.clusters().flat_map(ClusterView::consumers).filter_map(|it| it.group_id.as_deref());
        let has_translation =
            cx.highlights.is_empty() || cx.highlight("offset-sync").or(cx.highlight("checkpoint")).is_some();
        let group = partition.checkpoints.first().map(|(group, _)| group.as_str()).or_else(|| members().next());
        let committed = group.and_then(|group| cx.view.last_committed(group, &partition.name));
        let log = cx.view.furthest_replica(&partition.name);
        let (start, end) = log.map_or((0, 0), |log| (log.log_start_offset, log.high_watermark));
        // The columns reach back to the offset sync of the checkpoint, if they can.
        let sync = group.and_then(|group| partition.sync_for(partition.checkpoint(group)?.upstream));
        let slots = sync.map_or(0, |sync| end - sync.upstream).clamp(8, cx.pick(13, 10));
        let first = (end - slots).max(start);
        // A cluster's card has a flag above its records and offsets below them, and the backup's also has brackets.
        let (above, below, brackets, gap) = cx.pick((36.0, 28.0, 48.0, 20.0), (46.0, 22.0, 24.0, 8.0));
        let middle = if has_translation { cx.pick(112.0, 60.0) } else { cx.pick(76.0, 34.0) };
        let fixed = 2.0 * (above + below + gap) + middle + brackets;
        let tile = ((cx.height - fixed) / 2.0).floor().clamp(cx.pick(48.0, 26.0), cx.pick(84.0, 52.0));
        let gap = gap + ((cx.height - fixed - 2.0 * tile) / 2.0).floor().clamp(0.0, 40.0);
        let heights = [above + tile + below, middle, above + tile + below + brackets];
        let card = |i: usize| rect(0.0, heights[..i].iter().map(|height| height + gap).sum(), cx.width, heights[i]);
        let left = cx.pick(186.0, 8.0);
        Self {
            is_primary_down: model::is_down(cx.view),
            offsets: first..first + slots,
            cards: [card(0), card(1), card(2)],
            log: rect(left, above, cx.width - left - cx.pick(18.0, 8.0), tile),
            has_translation,
            mirror,
            partition,
            group,
            committed,
        }
    }

    /// Returns the place of the primary's record at `upstream`, if it has a column.
    fn slot(&self, upstream: i64) -> Option<Rect> {
        let (index, slots) = (upstream - self.offsets.start, self.offsets.end - self.offsets.start);
        self.offsets.contains(&upstream).then(|| self.log.column(index as usize, slots as usize, 4.0))
    }

    /// Returns the x coordinate of the boundary before the record at `upstream`, kept within the columns.
    fn boundary(&self, upstream: i64) -> f64 {
        self.slot(upstream.max(self.offsets.start)).map_or(self.log.right(), |slot| slot.x - 2.0)
    }

    fn primary(&self, cx: &SceneContext<'_>, canvas: &mut Canvas) {
        let name = &self.partition.name;
        self.cluster(cx, canvas, 0, &name.to_string(), self.is_primary_down);
        let (log, lost) = (cx.view.furthest_replica(name), self.partition.unmirrored(cx.view));
        for (offset, slot) in self.offsets.clone().filter_map(|offset| Some((offset, self.slot(offset)?))) {
            let Some(chip) = log.filter(|log| offset < log.high_watermark).and_then(|log| chip(cx, log, offset)) else {
                continue;
            };
            let is_faded = chip.is_faded || self.is_primary_down && !lost.contains(&offset);
            record(canvas, "primary", Chip { is_faded, ..chip }, slot, offset);
        }
        let has_pin = self.has_translation || cx.highlight("committed-offset").is_some();
        if let Some((group, committed)) = self.group.zip(self.committed)
            && has_pin
        {
            let text = format!("{group} committed {committed}");
            self.pin(canvas, "committed-offset:primary", (self.boundary(committed), self.log.y), text);
        }
    }

    /// Draws the card of the primary, with the `index` 0, or of the backup.
    fn cluster(&self, cx: &SceneContext<'_>, canvas: &mut Canvas, index: usize, partition: &str, is_down: bool) {
        let name = if index == 0 { "primary" } else { "backup" };
        let (state, tone) = if is_down { ("Cluster down", "sc-warning") } else { ("Running", "sc-good") };
        if cx.is_narrow() {
            canvas.landmark("", Rect { h: 24.0, ..self.cards[index] });
        }
        let class = classes!("sc-card", "mr-card", is_down.then_some("is-down"));
        let card = Card::new(format!("cluster:{name}"), self.cards[index], class);
        let content = html! {
            <div><Glyph name="broker" /><b>{ name }</b><small class={tone}>{ state }</small><code>{ partition.to_owned() }</code></div>
        };
        canvas.card(card.named(format!("Cluster {name}"), state), content);
    }

    /// Draws a group's offset as a flag above the boundary at `x`, with its text on the side that has more space.
    fn pin(&self, canvas: &mut Canvas, part: &str, (x, y): (f64, f64), text: String) {
        let width = 8.0 * text.chars().count() as f64 + 30.0;
        let is_leftwards = x - self.log.x > self.log.right() - x;
        let (left, class) = if is_leftwards { (x - width + 10.0, "mr-pin is-leftwards") } else { (x - 10.0, "mr-pin") };
        let content = html! { <><Glyph name="mark" /><span>{ text }</span></> };
        canvas.mark(part, rect(left.max(4.0), y - 24.0, width, 22.0), class, content);
    }

    /// Draws the records that the backup lacks: waiting to be copied, or lost if the primary is down.
    fn unmirrored(&self, cx: &SceneContext<'_>, canvas: &mut Canvas) {
        let offsets = self.partition.unmirrored(cx.view);
        let is_stalled = self.is_primary_down || self.mirror.process != ProcessState::Alive;
        for offset in offsets.clone() {
            let Some(slot) = self.slot(offset) else { continue };
            let x = slot.center().0;
            let stub = Path::through(&[(x, slot.bottom() + 22.0), (x, self.cards[1].y - 2.0)]);
            canvas.wire(&stub, if is_stalled { Line::Broken } else { Line::Idle });
            let class = classes!("sc-placed", "mr-missing", self.is_primary_down.then_some("is-lost"));
            let style = self.backup_slot(slot).style();
            let word = match (self.is_primary_down, slot.w >= 64.0) {
                (true, true) => "Missing",
                (true, false) => "!",
                (false, _) => "",
            };
            canvas.custom(
                html! { <span key={format!("missing {offset}")} {class} {style} aria-hidden="true">{ word }</span> },
            );
        }
        let records = offsets.clone().count();
        let (verb, note) =
            if self.is_primary_down { ("lost", "Acknowledged, never copied") } else { ("behind", "Not copied yet") };
        self.bracket(cx, canvas, "missing", offsets, (format!("{records} {verb}"), note));
    }
}

fn chip(cx: &SceneContext<'_>, log: &ReplicaView, offset: i64) -> Option<Chip> {
    log.tail.iter().find(|record| record.offset == offset).map(|record| cx.styled(Chip::of(record)))
}

/// Draws a record of `cluster` with its `offset` below it.
fn record(canvas: &mut Canvas, cluster: &str, chip: Chip, slot: Rect, offset: i64) {
    let labelled = Rect { h: slot.h + 21.0, ..slot };
    canvas.solid_landmark(&format!("{cluster}:{offset}"), labelled);
    canvas.custom(html! {
        <div key={format!("{cluster} {offset}")}>
            <span class="sc-placed mr-offset" style={labelled.style()} data-part={format!("{cluster}:{offset}")}>{ offset }</span>
            <Placed {chip} rect={slot} />
        </div>
    });
}
