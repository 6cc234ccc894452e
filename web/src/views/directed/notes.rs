//! What the callouts of a row are about, and the room that the row leaves for them.

use lab_lessons::step::{
    LinkKind,
    picture::{Body, Hop, Note, Row, Shelf, TileKind, Tone},
};
use lab_runtime::machine::Time;
use yew::prelude::*;

use super::{
    Cx,
    callouts::Callout,
    geometry::{cell, text_width},
};

/// A callout's font size, and its width apart from its text.
const FONT_PX: f64 = 16.0;
const FRAME_PX: f64 = 50.0;
/// The share of a text's width that is enough for it in three lines, which break between words.
const THREE_LINES: f64 = 0.48;

impl Cx<'_> {
    /// Returns the name by which callouts find an `item` of this row.
    pub(super) fn subject(&self, item: &str) -> String {
        format!("{}/{item}", self.row.id)
    }

    /// Returns the name of the mark that stands for an instant.
    pub(super) fn instant(&self, at: Time) -> String {
        self.subject(&format!("at {}", at.0))
    }

    /// Returns the name of that instant's mark on the time axis.
    pub(super) fn tick(&self, at: Time) -> String {
        self.subject(&format!("tick {}", at.0))
    }

    pub(super) fn callouts(&self) -> Vec<Callout> {
        self.row.notes.iter().map(|note| self.callout(note)).collect()
    }

    fn callout(&self, note: &Note) -> Callout {
        let whole = vec![self.row.id.clone()];
        let items = Vec::from_iter(note.item.iter().flat_map(|it| it.split(' ')).map(|it| self.subject(it)));
        let is_bracket = items.len() > 1 || note.last_offset > note.offset;

        let subjects = match (&self.row.body, &note.item) {
            (Body::Scene(_), Some(part)) => [vec![part.clone()], Vec::new()],
            (Body::System(_) | Body::Tiers(_), Some(item)) => {
                let offsets = note.offset.iter().chain(&note.last_offset);
                [offsets.map(|offset| self.subject(&format!("{item}/{offset}"))).collect(), items]
            }
            (Body::Messages(_), _) if self.has_message(note) => [vec![self.instant(note.at)], whole],
            (Body::Messages(_), _) => [vec![self.subject("end")], whole],
            (Body::Plot(_) | Body::Bands(_), _) if note.number.is_some() => [vec![self.instant(note.at)], whole],
            _ if let Some(columns) = self.columns(note) => [vec![self.subject(&format!("{columns:?}"))], whole],
            (Body::Log(_) | Body::Lane(_), _) if self.has_room_below_name() && !self.fits_beside(note) => {
                [vec![self.subject("name")], whole]
            }
            _ => [items, whole],
        };

        // On the bands themselves, a number would cover their labels.
        let spot = (matches!(self.row.body, Body::Bands(_)) && note.number.is_some()).then(|| self.tick(note.at));
        Callout { note: note.clone(), subjects, spot, is_bracket }
    }

    /// Whether a callout can stand below the row's name. Wires that pass rows run there.
    fn has_room_below_name(&self) -> bool {
        let count = |kind: LinkKind| self.props.surroundings.links.iter().filter(|link| link.kind == kind).count();
        !self.geometry.is_narrow && count(LinkKind::Control) == 0 && count(LinkKind::Fetch) <= 1
    }

    /// Returns the first and last column that `note` points to, in a row that has columns.
    fn columns(&self, note: &Note) -> Option<[i64; 2]> {
        let [first, last] = match &self.row.body {
            Body::Shelf(_) if let Body::Shelf(shelf) = &self.as_noted(note).body => {
                let first = shelf_index(shelf, note)?;
                [first, note.last_offset.unwrap_or(first)].map(|index| index - shelf.folded as i64)
            }
            Body::Log(_) | Body::Lane(_) | Body::Tally(_) => {
                let first = note.offset?;
                [first, note.last_offset.unwrap_or(first)].map(|offset| self.geometry.column(self.row, offset))
            }
            _ => return None,
        };
        Some([first, last].map(|column| column.clamp(-1, self.geometry.columns - 1)))
    }

    /// Returns this row at the premise or at the ending, whichever `note` is about.
    fn as_noted(&self, note: &Note) -> &Row {
        if note.number.is_some() { self.ending } else { self.premise }
    }

    /// Marks the cells that callouts point to, and those that the step has yet to fill.
    pub(super) fn subject_cells(&self) -> Html {
        let subject = |columns @ [first, last]: [i64; 2]| {
            let name = self.subject(&format!("{columns:?}"));
            html! { <i class="dr-subject" style={cell(first, last - first + 1)} data-subject={name} /> }
        };
        let has_callouts = self.props.picture.rows.iter().any(|row| !row.notes.is_empty());
        let awaited = self.last_column().filter(|_| has_callouts);
        html! {
            <>
                { for self.row.notes.iter().filter_map(|note| self.columns(note)).map(subject) }
                { for (0..=awaited.unwrap_or(-1)).map(|column| html! { <i class="is-awaited" style={cell(column, 1)} /> }) }
            </>
        }
    }

    /// Returns the last column that is in use at the ending.
    fn last_column(&self) -> Option<i64> {
        let column = |offset: i64| self.geometry.column(self.ending, offset);
        let last = match &self.ending.body {
            Body::Log(log) if self.ending.axis.is_some_and(|axis| log.end_offset > axis.end) => self.geometry.columns,
            Body::Log(log) => log.tiles.last().map_or(-1, |tile| column(tile.offset)),
            Body::Lane(lane) => lane.statuses.last().map_or(-1, |status| column(status.offset)),
            Body::Tally(counts) => counts.last().map_or(-1, |count| column(count.offset)),
            Body::Shelf(shelf) => shelf.tiles.len() as i64 - 1,
            _ => return None,
        };
        Some(last.min(self.geometry.columns))
    }

    /// Whether `note` fits to the right of its subject: in the cells that stay free, and beside the row.
    fn fits_beside(&self, note: &Note) -> bool {
        let Some(last) = self.last_column().filter(|_| note.last_offset <= note.offset) else { return false };
        let column = self.columns(note).map_or(last, |[first, _]| first);
        let room = (self.geometry.columns - 1 - column) as f64 * self.geometry.column_width() + self.free_side();

        let longest_word = note.text.split(' ').map(|word| text_width(word, FONT_PX)).fold(0.0, f64::max);
        column >= last && longest_word.max(THREE_LINES * text_width(&note.text, FONT_PX)) + FRAME_PX <= room
    }

    fn has_message(&self, note: &Note) -> bool {
        self.hops().any(|(hop, _)| hop.at == note.at && note.number.is_some())
    }

    /// Leaves a line below a message for the callouts of its time.
    pub(super) fn room_below_message(&self, hop: &Hop) -> Html {
        html! { if self.ending.notes.iter().any(|note| note.at == hop.at && note.number.is_some()) { <div class="dr-room" /> } }
    }

    /// Leaves a line below the row if a callout has no other place. The last row has the line of the list.
    /// A question has no callout on its result, but leaves the same room.
    pub(super) fn room_below(&self) -> Html {
        let mut fitting = 0;
        let needs_line = |note: &Note| match &self.row.body {
            Body::Messages(_) => !self.has_message(note),
            Body::Plot(_) | Body::Scene(_) | Body::System(_) | Body::Tiers(_) => false,
            Body::Group(_) if note.item.is_some() => false,
            _ if self.fits_beside(note) => {
                fitting += usize::from(note.number.is_some());
                fitting > 1
            }
            _ => true,
        };
        let is_last = self.props.picture.rows.last().is_some_and(|last| last.id == self.row.id);
        html! { if !is_last && self.ending.notes.iter().any(needs_line) { <div class="dr-room" /> } }
    }
}

/// Returns the index of the tile that `note` names. Otherwise a bad result points to the first wrong tile, and any other
/// callout to the last tile.
fn shelf_index(shelf: &Shelf, note: &Note) -> Option<i64> {
    let wrong = shelf.tiles.iter().find(|tile| tile.kind == TileKind::Wrong && note.tone == Tone::Bad);
    note.offset.or(wrong.or(shelf.tiles.last()).map(|tile| tile.offset))
}
