//! Callouts. Each stands in free cells of its row, or in a line below it, so that it covers nothing.

use lab_lessons::directed::picture::{Body, Hop, Note, Row};
use yew::prelude::*;

use super::{
    Cx,
    geometry::{cell, text_width},
    tone_class,
};
use crate::views::widgets::text::filled;

/// The width of a callout apart from its text.
const FRAME_PX: f64 = 64.0;

impl Cx<'_> {
    /// Returns the row's callout that fits into the cells that stay free, and the first of those columns.
    fn beside(&self) -> Option<(&Note, i64)> {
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
        let fits = |note: &&Note| text_width(&note.text, 16.0) + FRAME_PX <= room;
        let mut notes =
            self.row.notes.iter().filter(|note| note.number.is_some() && note.offset.is_none_or(|it| it == last));
        Some((notes.find(fits)?, column)).filter(|_| !self.geometry.is_narrow && column > 0)
    }

    pub(super) fn note_beside(&self) -> Html {
        let Some((note, column)) = self.beside().filter(|(note, _)| note.is_due) else { return Html::default() };
        html! { <div class="dr-beside" style={cell(column, self.geometry.columns - column)}>{ self.note(note) }</div> }
    }

    /// Returns the lines of the callouts that belong to a message, which are those of its time.
    pub(super) fn notes_of(&self, hop: &Hop) -> Html {
        let notes = self.row.notes.iter().filter(|note| note.number.is_some() && note.at == hop.at);
        notes.map(|note| html! { <div class="dr-line">{ self.placed(note) }</div> }).collect()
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
        let line = |at: usize| html! { <div class="dr-line">{ for early.get(at).into_iter().chain(later.get(at)).map(|note| self.placed(note)) }</div> };
        (0..early.len().max(later.len())).map(line).collect()
    }

    /// Puts a callout under what it points to. The space that it leaves is divided as that place divides the line, so the
    /// callout always reaches the place.
    fn placed(&self, note: &Note) -> Html {
        let x = self.anchor(note).clamp(20.0, (self.geometry.width - 20.0).max(20.0));
        let share = ((x - 20.0) / (self.geometry.width - 40.0).max(1.0) * 1000.0).round();
        html! {
            <div class={classes!("dr-placed", (!note.is_due).then_some("is-reserved"))} style={format!("--x:{x:.0}px;--left:{share};--right:{}", 1000.0 - share)}>
                { self.note(note) }
            </div>
        }
    }

    /// Returns the distance from the picture's left edge of the place that `note` points to.
    fn anchor(&self, note: &Note) -> f64 {
        let geometry = self.geometry;
        match (&self.row.body, note.offset, self.props.span) {
            (_, Some(offset), _) => geometry.x(geometry.column(self.row, offset) as f64 + 0.5),
            (Body::Cards(cards), ..) => {
                let at = cards.iter().position(|card| Some(&card.name) == note.item.as_ref()).unwrap_or_default();
                geometry.width * (at as f64 + 0.5) / cards.len().max(1) as f64
            }
            (Body::Plot(_) | Body::Bands(_), _, Some((start, end))) if note.number.is_some() => {
                let (from, to) = self.time_axis();
                from + (to - from) * note.at.ms_since(start) as f64 / end.ms_since(start).max(1) as f64
            }
            (Body::Log(_) | Body::Lane(_) | Body::Tally(_), ..) => geometry.padding + 60.0,
            (Body::Shelf(shelf), ..) => geometry.x((shelf.tiles.len() as f64 - 0.5).max(0.5)),
            _ => geometry.width / 2.0,
        }
    }

    fn note(&self, note: &Note) -> Html {
        let class = classes!("dr-note", tone_class(note.tone));
        let onseek = self.props.onseek.clone();
        let at = note.at;
        let content = match note.number {
            Some(number) => html! {
                <button onclick={move |_| onseek.emit(at)} title="Go to this moment"><b>{ number }</b><span>{ filled(&note.text) }</span></button>
            },
            None => html! { <span>{ filled(&note.text) }</span> },
        };
        html! { <><i class={classes!("dr-tip", tone_class(note.tone))} /><div {class} role="note" aria-label={note.text.replace('`', "")}>{ content }</div></> }
    }
}
