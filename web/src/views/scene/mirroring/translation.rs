//! MirrorMaker's card, with the offset sync and the checkpoint that translate a group's offset.

use lab_drawing::geometry::{Path, Rect, rect};
use lab_runtime::view::{MirrorView, OffsetPair, ProcessState};
use yew::prelude::*;

use super::Picture;
use crate::{
    base::icon::Glyph,
    views::scene::{
        canvas::{Canvas, Card, Line},
        context::SceneContext,
        controls, widgets,
    },
};

impl Picture<'_> {
    pub(super) fn checkpoint(&self) -> Option<OffsetPair> {
        self.partition.checkpoint(self.group?)
    }

    pub(super) fn translation(&self, cx: &SceneContext<'_>, canvas: &mut Canvas) {
        let (card, process) = (self.cards[1], self.mirror.process);
        let delay = self.mirror.backup.links.iter().filter(|it| [it.a, it.b].contains(&MirrorView::ID));
        let state = match (process, delay.clone().any(|it| it.cut), delay.map(|it| it.extra_ms).max()) {
            (ProcessState::Down, ..) => "Not running".into(),
            (ProcessState::Paused, ..) => "Paused".into(),
            _ if self.is_primary_down => "Cannot reach the primary".into(),
            (_, true, _) => "Link cut".into(),
            (_, _, Some(ms @ 1..)) => format!("Link delayed by {ms} ms"),
            _ => "Copies asynchronously".to_owned(),
        };
        let content = html! {
            <>
                <div><Glyph name="copy" /><b>{ "MirrorMaker 2" }</b><small class={cx.lit("link")} data-part="link">{ state.clone() }</small></div>
                { controls::process(cx, MirrorView::ID, MirrorView::NAME, process) }
            </>
        };
        if cx.is_narrow() {
            canvas.landmark("", Rect { h: 24.0, ..card });
        }
        let class = classes!("sc-card", "mr-card", "is-mirror", widgets::process_class(process));
        canvas.card(Card::new("mirror", card, class).named("MirrorMaker 2", state).of_node(MirrorView::ID), content);

        let x = if self.has_translation { 90.0 } else { self.log.center().0 };
        let line = if self.is_primary_down { Line::Broken } else { Line::Idle };
        canvas.wire(&Path::through(&[(x, self.cards[0].bottom()), (x, card.y - 2.0)]), line);
        let copy = Path::through(&[(x, card.bottom()), (x, self.cards[2].y - 2.0)]);
        canvas.wire(&copy, Line::Idle);
        let way = copy.between(&[(x, card.bottom() - cx.pick(30.0, 4.0))], Some((x, self.cards[2].y + 18.0)));
        canvas.carry(["mirror", "cluster:backup"], &way);
        if !self.has_translation {
            return;
        }

        let (top, gap) = cx.pick((10.0, 30.0), (26.0, 10.0));
        let area = rect(self.log.x, card.y + top, self.log.w, card.h - top - cx.pick(10.0, 5.0));
        let (left, right) = (area.column(0, 2, gap), area.column(1, 2, gap));
        let sync = match self.checkpoint() {
            Some(checkpoint) => self.partition.sync_for(checkpoint.upstream),
            None => self.partition.syncs.first().copied(),
        };
        self.sync_card(cx, canvas, left, sync);
        self.checkpoint_card(cx, canvas, right, sync);
        if sync.is_some() && self.checkpoint().is_some() {
            canvas.wire(&Path::through(&[(left.right(), left.center().1), (right.x, left.center().1)]), Line::Idle);
        }
    }

    fn sync_card(&self, cx: &SceneContext<'_>, canvas: &mut Canvas, place: Rect, sync: Option<OffsetPair>) {
        let figure = sync.map(|sync| format!("{} = {}", sync.upstream, sync.downstream));
        let note = match sync {
            Some(_) if self.checkpoint().is_some() => "The nearest known pair of offsets",
            Some(_) => "A record's offset in each cluster",
            None => "",
        };
        fact(cx, canvas, ("offset-sync", "tag", "Offset sync".into()), place, figure, note);
        if cx.is_narrow() {
            return;
        }
        let Some(slot) = sync.and_then(|sync| self.slot(sync.upstream)) else { return };
        let from = (slot.center().0, slot.bottom() + 24.0);
        canvas.wire(&Path::down(from, (from.0.clamp(place.x + 24.0, place.right() - 24.0), place.y)), Line::Idle);
    }

    fn checkpoint_card(&self, cx: &SceneContext<'_>, canvas: &mut Canvas, place: Rect, sync: Option<OffsetPair>) {
        let checkpoint = self.checkpoint();
        let title =
            self.group.filter(|_| !cx.is_narrow()).map_or("Checkpoint".into(), |id| format!("Checkpoint for {id}"));
        let note = match checkpoint.zip(sync) {
            Some((it, sync)) if it.downstream != sync.translate(it.upstream) => "Translated by an earlier sync".into(),
            Some((it, sync)) if it.upstream == sync.upstream => "At the sync, so nothing is added".into(),
            Some((_, sync)) => format!("Past the sync, so {} + 1", sync.downstream),
            None => String::new(),
        };
        let figure = checkpoint.map(|it| format!("{} → {}", it.upstream, it.downstream));
        fact(cx, canvas, ("checkpoint", "mark", title), place, figure, &note);
        if cx.is_narrow() {
            return;
        }
        let Some(checkpoint) = checkpoint else { return };
        let x = place.center().0;
        if self.offsets.start <= checkpoint.upstream {
            let from = (self.boundary(checkpoint.upstream), self.log.bottom() + 4.0);
            canvas
                .wire(&Path::down(from, (from.0.clamp(place.x + 24.0, place.right() - 24.0), place.y)), Line::Flowing);
        }
        if self.resumes_at(cx).is_none_or(|offset| offset == checkpoint.downstream) {
            let to = (self.backup_boundary(checkpoint.downstream), self.backup_slot(self.log).y - 26.0);
            let bend = self.cards[2].y - 10.0;
            canvas.wire(&Path::through(&[(x, place.bottom()), (x, bend), (to.0, bend), to]), Line::Flowing);
        }
    }
}

/// Draws a card that has a title, one large figure, and a note on it. The first tuple is (part, glyph, title).
fn fact(
    cx: &SceneContext<'_>,
    canvas: &mut Canvas,
    (part, glyph, title): (&str, &'static str, String),
    place: Rect,
    figure: Option<String>,
    note: &str,
) {
    let card = Card::new(part, place, classes!("sc-card", "mr-fact", figure.is_none().then_some("is-absent")));
    let content = html! {
        <>
            <p><Glyph name={glyph} />{ title.clone() }</p>
            if let Some(figure) = figure { <b>{ figure }</b> } else { <small>{ "None yet" }</small> }
            <small class={cx.is_narrow().then_some("hide")}>{ note.to_owned() }</small>
        </>
    };
    canvas.card(card.named(title, ""), content);
}
