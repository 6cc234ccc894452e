//! The rows that have a column for each record: logs, lanes, tallies and shelves.

use lab_lessons::step::picture::{
    Body, Count, Lane, Log, Pin, RecordStatus, RecordStatusKind, Row, Shelf, Tile, TileKind,
};
use lab_picture::{
    activity::Content,
    place::{Place, Spot},
};
use yew::prelude::*;

use super::{
    Cx,
    geometry::{cell, text_width},
    tile_class,
};
use crate::{base::icon::Glyph, state::model::key::KeyStyle};

/// Narrower tiles show a key only by its letter.
const KEY_PX: f64 = 76.0;
/// The distance of a pin from the left edge of the folded records among which it is. The style sheet has the same.
const FOLD_PX: f64 = 15.0;

/// A pin's label, with its line and its distances from the left edge of the row's content.
struct Flag<'a> {
    pin: &'a Pin,
    line: usize,
    from: f64,
    to: f64,
    points_left: bool,
}

impl Cx<'_> {
    fn column(&self, offset: i64) -> Option<i64> {
        Some(self.geometry.column(self.row, offset)).filter(|column| (0..self.geometry.columns).contains(column))
    }

    pub(super) fn log(&self, log: &Log) -> Html {
        let Some(axis) = self.row.axis else { return Html::default() };
        let first = self.geometry.first(axis);
        let tiles =
            log.tiles.iter().filter_map(|it| Some(self.tile(it, self.column(it.offset)?, it.offset < axis.subject)));
        let offsets = (first..axis.end.max(first + 1)).filter(|_| log.has_offsets).map(|offset| {
            html! { <span class="dr-offset" style={cell(offset - first, 1)}>{ offset }</span> }
        });
        let stamps = log.stamps.iter().filter(|stamp| stamp.last >= first).map(|stamp| {
            let from = stamp.first.max(first);
            let count = stamp.last.min(axis.end - 1) - from + 1;
            let is_cramped = text_width(&stamp.text, 13.0) > self.geometry.column_width() * count as f64;
            html! { <span class={classes!("dr-stamp", is_cramped.then_some("is-cramped"))} style={cell(from - first, count)}>{ &stamp.text }</span> }
        });
        let slots = (log.end_offset.max(first)..axis.end.max(first + 1))
            .filter(|offset| log.tiles.iter().all(|tile| tile.offset != *offset))
            .map(|offset| html! { <i class="dr-slot" style={cell(offset - first, 1)} /> });
        let has_stamps =
            [self.premise, self.ending].iter().any(|row| matches!(&row.body, Body::Log(log) if !log.stamps.is_empty()));
        let before = first.min(log.end_offset) - log.start_offset;
        let after = log.end_offset - axis.end.max(log.start_offset);
        html! {
            <div class="dr-cells" aria-hidden="true">
                { self.pins(log) }
                if before > 0 { <span class="dr-folded is-before">{ format!("+{before}") }</span> }
                <>{ for slots }</>
                <>{ for tiles }</>
                if after > 0 { <span class="dr-folded" style={cell(axis.end - first, 1)}>{ format!("+{after}") }</span> }
                if has_stamps { <span class="dr-stamp is-reserved" /> }
                <>{ for stamps }</>
                if log.has_offsets && !self.geometry.is_narrow { <span class="dr-offset is-word">{ "Offset" }</span> }
                <>{ for offsets }</>
            </div>
        }
    }

    /// Marks the cells at which a wire or a flight ends.
    pub(super) fn anchors(&self) -> Html {
        let anchor = |place: &Place| {
            let &Spot::Column(offset) = place.spot_in(&self.row.id)? else { return None };
            let column = self.geometry.column(self.row, offset).clamp(-1, self.geometry.columns);
            Some(html! { <i class="dr-anchor" style={cell(column, 1)} data-place={place.to_string()} /> })
        };
        let has_cells = self.row.axis.is_some() || matches!(self.row.body, Body::Shelf(_));
        let wired = self.props.surroundings.links.iter().flat_map(|link| [&link.from, &link.to]);
        let ends = wired.chain(self.flights().iter().flat_map(|(it, _)| [&it.from, &it.to]));
        ends.filter(|_| has_cells).filter_map(anchor).collect()
    }

    pub(super) fn log_slider(&self) -> Option<Html> {
        let log_slider = self.props.log_slider.as_ref().filter(|log_slider| log_slider.row == self.row.id)?;
        let style = cell(self.geometry.column(self.row, log_slider.first), log_slider.last - log_slider.first);
        Some(html! { <div class="dr-grip" {style}>{ log_slider.slider.clone() }</div> })
    }

    /// Lays the `buttons` of the row's records over their tiles.
    pub(super) fn record_buttons(&self, buttons: Vec<(i64, Html)>) -> Html {
        let place = |(offset, button): (i64, Html)| {
            Some(html! { <span key={offset} style={cell(self.column(offset)?, 1)}>{ button }</span> })
        };
        html! {
            if !buttons.is_empty() {
                <div class="dr-cells dr-records" role="group" aria-label={format!("Records in {}", self.row.participant.name)} data-roving="horizontal">{ for buttons.into_iter().filter_map(place) }</div>
            }
        }
    }

    fn tile(&self, tile: &Tile, column: i64, is_context: bool) -> Html {
        let key = KeyStyle::of(tile.key.as_deref());
        let kind = tile_class(tile.kind);
        let width = self.geometry.column_width();
        let name = tile.key.as_ref().filter(|name| width >= KEY_PX.max(text_width(name, 16.0) + 46.0));
        let is_long = text_width(&tile.value, if self.geometry.is_narrow { 15.0 } else { 19.0 }) > width - 18.0;
        // Where the word for a removed record does not fit, a cross stands for it.
        let is_crossed = tile.kind == TileKind::Removed && text_width(&tile.value, 13.0) > width - 6.0;
        let part = tile.key.as_ref().map(|key| format!("key:{key}"));
        let class =
            classes!("dr-tile", key.class, kind, is_context.then_some("is-context"), is_long.then_some("is-long"));
        let class = classes!(class, part.as_ref().and_then(|part| self.lit(part)));
        html! {
            <div key={tile.offset} {class} style={cell(column, 1)} data-part={part}>
                // The key of a metadata record is the broker or partition that it is about, which a letter cannot stand for.
                if self.row.participant.part.starts_with("controller:") { <small>{ tile.key.clone() }</small> }
                else if tile.key.is_some() { <span><i>{ key.letter }</i>{ name }</span> }
                if is_crossed { <Glyph name="x" /> } else { <b>{ &tile.value }</b> }
            </div>
        }
    }

    /// Returns the column of `pin`, and whether that is the column of the folded records, among which its offset is.
    fn pin_column(&self, pin: &Pin) -> (i64, bool) {
        let column = self.geometry.column(self.row, pin.offset);
        let end = self.row.axis.map_or(0, |axis| self.geometry.column(self.row, axis.end));
        let shown = column.min(end).max(-1);
        (shown, column < 0 || column > end)
    }

    /// Returns the style that moves a sliding pin away from its column.
    fn slide(&self, pin: &Pin) -> String {
        let column = self.geometry.column(self.row, pin.offset) as f64 + pin.slide;
        let moved = column.clamp(-1.0, self.geometry.columns as f64) - self.pin_column(pin).0 as f64;
        if pin.slide == 0.0 { String::new() } else { format!("--slide:{:.0}px", moved * self.geometry.column_width()) }
    }

    /// Draws the lines of the pins, and their labels above the tiles.
    fn pins(&self, log: &Log) -> Html {
        let poles = log.pins.iter().map(|pin| {
            let (column, is_folded) = self.pin_column(pin);
            html! { <i class={classes!("dr-pole", pin_class(pin), is_folded.then_some("is-folded"))} style={format!("{};{}", cell(column, 1), self.slide(pin))} /> }
        });
        // If the labels move to another replica, every replica leaves room for them, so that no row moves or gives it away.
        let [premise, ending] =
            self.props.extremes.each_ref().map(|it| Vec::from_iter(it.rows.iter().filter(|row| has_flags(row))));
        let have_moved = !premise.iter().map(|row| &row.id).eq(ending.iter().map(|row| &row.id));
        let others = premise.into_iter().chain(ending).filter(|_| have_moved);
        let rows = [self.row, self.premise, self.ending].into_iter().chain(others);
        let lines = rows.flat_map(|row| self.flags(row)).map(|it| it.line + 1).max().unwrap_or(0);
        let flags = self.flags(self.row).into_iter().map(|Flag { pin, line, from, to, points_left }| {
            let inner = self.geometry.width - 2.0 * self.geometry.padding;
            let side = if points_left { format!("left:{from:.0}px") } else { format!("right:{:.0}px", inner - to) };
            let class =
                classes!("dr-flag", pin_class(pin), (!points_left).then_some("is-reversed"), self.lit(pin.part));
            html! { <span {class} data-part={pin.part} style={format!("--line:{line};{side};{}", self.slide(pin))}>{ &pin.text }</span> }
        });
        html! { <><>{ for poles }</><div class={classes!("dr-flags", (lines > 0).then_some("has-room"))} style={format!("--lines:{lines}")}>{ for flags }</div></> }
    }

    /// Places the labels of a row's pins. One that would overlap another turns to the other side or takes another line.
    fn flags<'r>(&self, row: &'r Row) -> Vec<Flag<'r>> {
        let geometry = self.geometry;
        let mut flags: Vec<Flag<'r>> = Vec::new();
        let Body::Log(log) = &row.body else { return flags };
        // A hidden picture has no width.
        let inner = (geometry.width - 2.0 * geometry.padding).max(0.0);
        // A past pin never moves, so it chooses first.
        let (past, present): (Vec<&Pin>, Vec<&Pin>) = log.pins.iter().partition(|pin| pin.is_past);
        for pin in past.into_iter().chain(present).filter(|pin| log.has_flags && !pin.text.is_empty()) {
            let x = match self.pin_column(pin) {
                (-1, _) => geometry.x(0.0) - (geometry.before - FOLD_PX).max(0.0),
                (column, is_folded) => geometry.x(column as f64) + if is_folded { FOLD_PX } else { 0.0 },
            };
            let x = (x - geometry.padding).clamp(0.0, inner);
            let width = text_width(&pin.text, if geometry.is_narrow { 13.0 } else { 14.0 }) + 18.0;
            // A label that would have to turn on its way to the ending is turned from the start.
            let ending = if let Body::Log(log) = &self.ending.body { &log.pins[..] } else { &[] };
            let ends_at_edge = ending
                .iter()
                .filter(|it| it.part == pin.part && self.props.frame.is_some())
                .any(|it| geometry.x(self.pin_column(it).0 as f64) - geometry.padding + width > inner);
            let place = |index: usize| {
                let points_left = index.is_multiple_of(2) != (ends_at_edge || pin.is_past);
                let from = if points_left { x } else { x - width };
                Flag { pin, line: index / 2, from, to: from + width, points_left }
            };
            let is_free = |new: &Flag<'_>| {
                let overlaps = |old: &Flag<'_>| old.line == new.line && old.from < new.to && new.from < old.to;
                new.from >= 0.0 && new.to <= inner && !flags.iter().any(overlaps)
            };
            let flag = (0..2 * log.pins.len()).map(place).find(is_free);
            flags.push(flag.unwrap_or_else(|| Flag { from: 0.0, to: width, ..place(2 * flags.len()) }));
        }
        flags
    }

    pub(super) fn lane(&self, lane: &Lane) -> Html {
        let is_worked_on =
            |status: &&RecordStatus| !matches!(status.kind, RecordStatusKind::Unknown | RecordStatusKind::Held);
        let worked: Vec<i64> =
            lane.statuses.iter().filter(is_worked_on).filter_map(|status| self.column(status.offset)).collect();
        let trail = worked.first().zip(worked.last()).map(|(first, last)| {
            let count = last - first + 1;
            html! { <i class="dr-trail" style={format!("{};--count:{count}", cell(*first, count))} /> }
        });
        let status = |status: &RecordStatus| {
            let (kind, glyph) = match status.kind {
                RecordStatusKind::Done => ("is-done", Some("check")),
                RecordStatusKind::Again => ("is-done is-again", Some("replay")),
                RecordStatusKind::Busy => ("is-busy", Some("timer")),
                RecordStatusKind::Held => ("is-held", Some("memory")),
                RecordStatusKind::Failed => ("is-failed", Some("alert")),
                RecordStatusKind::Passed => ("is-held", Some("x")),
                RecordStatusKind::Crash => ("is-crash", Some("bolt")),
                RecordStatusKind::Unknown => ("is-unknown", None),
            };
            // Where the words do not fit, the icon stands for them.
            let has_text = glyph.is_none() || text_width(&status.text, 13.0) <= self.geometry.column_width() - 10.0;
            let class = classes!("dr-deed", kind, KeyStyle::of(status.key.as_deref()).class);
            let style = cell(self.column(status.offset)?, 1);
            Some(html! {
                <div key={format!("{} {kind}", status.offset)} {class} {style}>
                    if let Some(name) = glyph { <Glyph {name} /> }
                    if has_text { <span>{ &status.text }</span> }
                </div>
            })
        };
        html! { <div class="dr-cells" aria-hidden="true">{ trail }<>{ for lane.statuses.iter().filter_map(status) }</></div> }
    }

    /// Draws the arrow from a crash to the offset at which the next lane resumed, in a line of its own.
    pub(super) fn jump(&self) -> Html {
        let jump = |row: &Row| if let Body::Lane(lane) = &row.body { lane.jump } else { None };
        let arrow = jump(self.row).map(|jump| {
            let from = self.geometry.x(self.geometry.column(self.row, jump.from) as f64 + 0.5);
            let to = self.geometry.x(self.geometry.column(self.row, jump.to) as f64);
            let style = format!("left:{:.0}px;width:{:.0}px", from.min(to), (from - to).abs());
            html! { <i class={if to < from { "is-back" } else { "is-ahead" }} {style} /> }
        });
        html! { if jump(self.ending).is_some() { <div class="dr-jump" aria-hidden="true">{ arrow }</div> } }
    }

    pub(super) fn tally(&self, counts: &[Count]) -> Html {
        let count = |count: &Count| {
            let class =
                classes!("dr-count", count.is_wrong.then_some("is-wrong"), (count.times == 0).then_some("is-zero"));
            let text = if count.times == 0 { "0".to_owned() } else { format!("{}×", count.times) };
            Some(html! { <span {class} style={cell(self.column(count.offset)?, 1)}>{ text }</span> })
        };
        html! { <div class="dr-cells" aria-hidden="true">{ for counts.iter().filter_map(count) }</div> }
    }

    /// Whether `tile`, of a producer's shelf, is on its way to a log or has arrived there.
    fn has_left(&self, tile: &Tile) -> bool {
        let is_same = |it: &Tile| it.key == tile.key && it.value == tile.value;
        let is_flying =
            self.flights().iter().any(|(it, _)| matches!(&it.transfer.content, Content::Tile(it) if is_same(it)));
        let has_it = |row: &Row| matches!(&row.body, Body::Log(log) if log.tiles.iter().any(is_same));
        self.glyph() == "producer" && (is_flying || self.props.picture.rows.iter().any(has_it))
    }

    pub(super) fn shelf(&self, shelf: &Shelf) -> Html {
        let tiles = shelf.tiles.iter().zip(0..).map(|(tile, column)| self.tile(tile, column, self.has_left(tile)));
        html! {
            <div class="dr-cells" aria-hidden="true">
                if shelf.folded > 0 { <span class="dr-folded is-before">{ format!("+{}", shelf.folded) }</span> }
                if shelf.tiles.is_empty() && shelf.folded == 0 { <span class="dr-nothing" style={cell(0, 2)}>{ "Empty" }</span> }
                <>{ for tiles }</>
            </div>
        }
    }
}

fn has_flags(row: &Row) -> bool {
    matches!(&row.body, Body::Log(log) if log.has_flags && log.pins.iter().any(|pin| !pin.text.is_empty()))
}

fn pin_class(pin: &Pin) -> Option<&'static str> {
    match pin.part {
        _ if pin.is_past => Some("is-past"),
        "position" => Some("is-position"),
        _ => None,
    }
}
