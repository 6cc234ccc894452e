//! Callouts. Each stands in free cells of its row, or in a line below it, so that it covers nothing.

use lab_lessons::directed::picture::{Body, Hop, Note, Row, Shelf, TileKind, Tone};
use yew::prelude::*;

use super::{
    Cx,
    geometry::{cell, text_width},
    tone_class,
};
use crate::views::widgets::markdown::formatted;

/// The least distance of a callout's tip from its ends.
const TIP_PX: f64 = 20.0;
/// The share of a text's width that is enough for it in two lines, which break between words.
const TWO_LINES: f64 = 0.62;

impl Cx<'_> {
    /// Returns a callout's font size, and its width apart from its text.
    fn note_metrics(&self) -> (f64, f64) {
        if self.geometry.is_narrow { (14.0, 50.0) } else { (17.0, 64.0) }
    }

    /// Returns the row's callout that fits into the cells that stay free, and the first of those columns.
    pub(super) fn beside(&self) -> Option<(&Note, i64)> {
        let last = |row: &Row| match &row.body {
            Body::Log(log) if log.pins.is_empty() && row.axis.is_some_and(|axis| log.end_offset <= axis.end) => {
                log.tiles.last().map(|tile| tile.offset)
            }
            Body::Lane(lane) => lane.deeds.last().map(|deed| deed.offset),
            _ => None,
        };
        let last = last(self.ending)?;
        let column = self.geometry.column(self.row, last) + 1;
        let room = (self.geometry.columns - column) as f64 * self.geometry.column_width();
        let (font_px, frame_px) = self.note_metrics();
        let fits = |note: &&Note| {
            let longest_word = note.text.split(' ').map(|word| text_width(word, font_px)).fold(0.0, f64::max);
            longest_word.max(TWO_LINES * text_width(&note.text, font_px)) + frame_px <= room
        };
        let mut notes =
            self.row.notes.iter().filter(|note| note.number.is_some() && note.offset.is_none_or(|it| it == last));
        Some((notes.find(fits)?, column)).filter(|_| column > 0)
    }

    pub(super) fn note_beside(&self) -> Html {
        let Some((note, column)) = self.beside() else { return Html::default() };
        let class = classes!("dr-beside", (!note.is_due).then_some("is-reserved"));
        html! { <div {class} style={cell(column, self.geometry.columns - column)}>{ self.note(note) }</div> }
    }

    /// Returns the lines of the callouts that belong to a message, which are those of its time.
    pub(super) fn notes_of(&self, hop: &Hop) -> Html {
        let notes = self.row.notes.iter().filter(|note| note.number.is_some() && note.at == hop.at);
        notes.map(|note| html! { <div class="dr-line">{ self.placed(note, 0.0, self.geometry.width) }</div> }).collect()
    }

    /// Returns the lines of the row's other callouts. One on the premise shares its line with a later one.
    pub(super) fn notes_below(&self) -> Html {
        let beside = self.beside().map(|(note, _)| note);
        let has_message = |note: &Note| {
            let hops =
                [self.row, self.ending].map(|row| if let Body::Messages(it) = &row.body { &it.hops[..] } else { &[] });
            let later = hops[1].iter().skip(hops[0].len());
            hops[0].iter().chain(later).any(|hop| hop.at == note.at)
        };
        let (later, early): (Vec<&Note>, Vec<&Note>) = self.row.notes.iter().partition(|note| note.number.is_some());
        let later: Vec<&Note> = later.into_iter().filter(|note| Some(*note) != beside && !has_message(note)).collect();
        let [early, later] = [early, later].map(|notes| self.lines(&notes));
        let line =
            |at: usize| html! { <div class="dr-line">{ early.get(at).cloned() }{ later.get(at).cloned() }</div> };
        (0..early.len().max(later.len())).map(line).collect()
    }

    /// Distributes `notes` over lines. Two share a line if each can reach its place from its own side.
    fn lines(&self, mut notes: &[&Note]) -> Vec<Html> {
        let width = self.geometry.width;
        let mut lines = Vec::new();
        while let [first, rest @ ..] = notes {
            notes = rest;
            let pair = rest.first().map(|second| {
                if self.anchor(first) <= self.anchor(second) { (*first, *second) } else { (*second, *first) }
            });
            match pair.and_then(|(left, right)| Some((left, self.border(left, right)?, right))) {
                Some((left, x, right)) => {
                    notes = &rest[1..];
                    lines
                        .push(html! { <>{ self.placed(left, 0.0, x - 3.0) }{ self.placed(right, x + 3.0, width) }</> });
                }
                None => lines.push(self.placed(first, 0.0, width)),
            }
        }
        lines
    }

    /// Returns where a line can be divided between two callouts, as near to the middle of their places as they fit.
    fn border(&self, left: &Note, right: &Note) -> Option<f64> {
        let (font_px, frame_px) = self.note_metrics();
        let width = |note: &Note| text_width(&note.text, font_px) + frame_px;
        let least = width(left).max(self.anchor(left) + TIP_PX);
        let most = (self.geometry.width - width(right)).min(self.anchor(right) - TIP_PX);
        (least <= most).then(|| f64::midpoint(self.anchor(left), self.anchor(right)).clamp(least, most))
    }

    fn placed(&self, note: &Note, from: f64, to: f64) -> Html {
        placed(self.note(note), note.tone, self.anchor(note), (from, to, self.geometry.width), note.is_due)
    }

    /// Returns the distance from the picture's left edge of the place that `note` points to.
    fn anchor(&self, note: &Note) -> f64 {
        let geometry = self.geometry;
        match (&self.row.body, note.offset, self.props.span) {
            (Body::Scene(_), ..) if let Some(place) = self.place_of(note) => place.center().0,
            (Body::Shelf(shelf), ..) => geometry.x(shelf_column(shelf, note) as f64 + 0.5),
            (Body::Log(_) | Body::Lane(_) | Body::Tally(_), Some(offset), _) => {
                geometry.x(geometry.column(self.row, offset) as f64 + 0.5)
            }
            (Body::Cards(cards), ..) => {
                let at = cards.iter().position(|card| Some(&card.name) == note.item.as_ref()).unwrap_or_default();
                let in_line = geometry.cards_in_line(cards.len());
                geometry.width * ((at % in_line) as f64 + 0.5) / in_line as f64
            }
            (Body::Traffic(traffic), ..) => self.station_x(traffic, note),
            (Body::Group(group), ..) => match &note.item {
                Some(item) if group.queues.iter().any(|queue| queue.name == *item) => geometry.padding + 50.0,
                // The members stand on the right.
                Some(_) => geometry.width - geometry.padding - 50.0,
                None => geometry.width / 2.0,
            },
            (Body::Plot(_) | Body::Bands(_), _, Some((start, end))) if note.number.is_some() => {
                let (from, to) = self.time_axis();
                from + (to - from) * note.at.ms_since(start) as f64 / end.ms_since(start).max(1) as f64
            }
            (Body::Log(_) | Body::Lane(_) | Body::Tally(_), ..) => geometry.padding + 60.0,
            _ => geometry.width / 2.0,
        }
    }

    pub(super) fn note(&self, note: &Note) -> Html {
        let at = note.at;
        let action = self.props.onseek.as_ref().map(|onseek| ("Go to this moment", onseek.reform(move |_| at)));
        callout(&note.text, note.tone, note.number, action)
    }
}

/// Draws a callout. One with a `number` can have an `action`, which is its explanation and its handler.
pub(crate) fn callout(
    text: &str,
    tone: Tone,
    number: Option<usize>,
    action: Option<(&'static str, Callback<MouseEvent>)>,
) -> Html {
    let content = match (number, action) {
        (Some(number), Some((title, onclick))) => {
            html! { <button {onclick} {title}><b>{ number }</b><span>{ formatted(text) }</span></button> }
        }
        (Some(number), None) => html! { <p><b>{ number }</b><span>{ formatted(text) }</span></p> },
        (None, _) => html! { <span>{ formatted(text) }</span> },
    };
    let tone = tone_class(tone);
    html! { <><i class={classes!("dr-tip", tone)} /><div class={classes!("dr-note", tone)} role="note" aria-label={text.replace('`', "")}>{ content }</div></> }
}

/// Puts a `callout` under the place `anchor`, between `from` and `to` in a line of this `width`. The space that it leaves
/// is divided as that place divides this part of the line, so the callout always reaches the place.
pub(crate) fn placed(callout: Html, tone: Tone, anchor: f64, (from, to, width): (f64, f64, f64), is_due: bool) -> Html {
    let reach = (to - from - 2.0 * TIP_PX).max(1.0);
    let x = (anchor - from).clamp(TIP_PX, TIP_PX + reach);
    let share = ((x - TIP_PX) / reach * 1000.0).round();
    let margins = format!("margin-inline:{from:.0}px {:.0}px", width - to);
    html! {
        <div class={classes!("dr-placed", (!is_due).then_some("is-reserved"))} style={format!("{margins};--x:{x:.0}px;--left:{share};--right:{}", 1000.0 - share)}>
            <i class={classes!("dr-reach", tone_class(tone))} />
            { callout }
        </div>
    }
}

/// Returns the column of the tile that `note` names. Otherwise a bad result points to the first wrong tile, and any other
/// callout to the last tile.
fn shelf_column(shelf: &Shelf, note: &Note) -> i64 {
    let wrong = shelf.tiles.iter().find(|tile| tile.kind == TileKind::Wrong && note.tone == Tone::Bad);
    let index = note.offset.or(wrong.or(shelf.tiles.last()).map(|tile| tile.offset));
    index.map_or(0, |index| index - shelf.folded as i64)
}
