//! The rows that have a column for each record: logs, lanes, tallies and shelves.

use lab_picture::{
    activity::Content,
    key::KeyStyle,
    place::{Place, Spot},
    rows::{Body, ControlKind, Count, Lane, Log, RecordStatus, RecordStatusKind, Row, Shelf, Tile, TileKind},
};

use super::{RowContext, Setting};
use crate::{
    block::{Block, BlockKind, Slot},
    drawing::Wire,
    geometry::{Path, Rect, rect},
    style::{self, badge, fitted},
    text::{Align, SMALLEST_PX, Text, Wrap},
};

/// Narrower tiles show a key only by its letter.
const KEY_PX: f64 = 66.0;
const HIGHEST_TILE_PX: f64 = 68.0;
const HIGHEST_STATUS_PX: f64 = 58.0;
/// The heights of the lines below the records.
const STAMPS_PX: f64 = 26.0;
const SLIDER_PX: f64 = 52.0;

impl RowContext<'_> {
    /// Draws the row. From the top, it has its name (on a phone), the labels of its pins, its cells, the stamps, the
    /// offsets and a slider.
    pub(crate) fn records(&self, height: f64) -> Block {
        let columns = self.columns;
        let is_tally = matches!(self.row.body, Body::Tally(_));
        let [edge_above, edge_below] = if is_tally { [0.0; 2] } else { self.pick([6.0; 2], [4.0, 6.0]) };
        let head = self.head();

        let above = edge_above + self.pick(0.0, head.frame.h + 3.0) + self.flags_px();
        let lines_px = self.stamps_px() + self.offsets_px();
        let slider = self.slider();
        let below = lines_px + if slider.is_some() { SLIDER_PX } else { 0.0 } + edge_below;
        // The name may reach down beside the stamps.
        let least = self.least_cells_px().max(self.pick(head.frame.h - self.stamps_px(), 0.0));
        let cells = rect(0.0, above, columns.width, least.max(height - above - below));

        let head = match self.is_narrow() {
            true => head.at(columns.padding + 2.0, edge_above),
            false => {
                let y = cells.y + ((cells.h - head.frame.h) / 2.0).max(0.0);
                head.at(columns.padding, y)
            }
        };
        let slider = slider.map(|(index, first, last)| {
            let line = Rect { y: cells.bottom() + lines_px, h: SLIDER_PX, ..cells };
            let frame = columns.cells(first, last - 1, line).inset(self.pick(-14.0, -5.0), 0.0);
            Block::slot(BlockKind::Mark, frame, Slot::Control(index)).class("dr-grip")
        });
        let (class, marks) = match &self.row.body {
            Body::Log(log) => ("dr-log", self.log(log, cells)),
            Body::Lane(lane) => ("dr-lane", self.lane(lane, cells)),
            Body::Shelf(shelf) => ("dr-shelf", self.shelf(shelf, cells)),
            Body::Tally(counts) => ("dr-tally", self.tally(counts, cells)),
            _ => ("", Vec::new()),
        };

        let frame = rect(0.0, 0.0, columns.width, cells.bottom() + below);
        let row = match is_tally {
            true => Block::group(frame, []).class(class).titled(&self.row.participant.name),
            false => style::surface(&self.row.participant, frame, class),
        };
        let noted = Rect { h: cells.h + lines_px, ..cells };
        let beside = self.pick(Rect { y: cells.y, h: cells.h, ..head.frame }, head.frame);
        row.with([head, Block::anchor(beside, self.row.place(Spot::Head))])
            .with(marks)
            .with(slider)
            .with(self.anchors(cells))
            .with(self.noted_cells(noted))
    }

    /// Draws the row's name with its control: before the cells, or above them on a phone.
    fn head(&self) -> Block {
        let columns = self.columns;
        let width = self.pick(columns.head, columns.width - 2.0 * columns.padding - 4.0);
        let head = match self.first_control(width) {
            _ if self.staging.setting == Setting::Map => {
                Block::slot(BlockKind::Mark, rect(0.0, 0.0, width, self.pick(self.least_cells_px(), 28.0)), Slot::Head)
            }
            _ if self.is_narrow() => self.head_line(width),
            None => self.name().stacked(width),
            // Until the step's button is pressed, it takes the place of the state.
            Some(button) if self.controls().any(|(_, it)| it.kind == ControlKind::Action) => {
                let name = self.name().icon().then(self.name().name()).block(width);
                let with_button = Block::stack([name, button.clone()], 5.0);
                let with_state = self.name().stacked(width).with([button.clone()]);
                let area = Rect { h: with_button.frame.h.max(with_state.frame.h), ..with_state.frame };
                let shown = if button.kind == BlockKind::Anchor { with_state } else { with_button };
                Block::group(area, [shown.centered_in(area)])
            }
            Some(control) => Block::stack([self.name().stacked(width), control], 5.0),
        };
        Block { frame: Rect { w: width, ..head.frame }, ..head }
    }

    /// Returns the index of the slider along this log, with the columns of its two ends.
    fn slider(&self) -> Option<(usize, i64, i64)> {
        self.staging.controls.iter().enumerate().find_map(|(index, control)| match control.kind {
            ControlKind::Slider { first, last } if control.row == self.row.id => {
                Some((index, self.columns.column(self.row, first), self.columns.column(self.row, last)))
            }
            _ => None,
        })
    }

    fn least_cells_px(&self) -> f64 {
        match (&self.row.body, self.staging.setting) {
            (_, Setting::Map) => self.pick(46.0, 36.0),
            (Body::Lane(_), _) => self.pick(40.0, 34.0),
            (Body::Tally(_), _) => self.pick(40.0, 28.0),
            (_, Setting::Report) => self.pick(62.0, 40.0),
            _ => self.pick(47.0, 40.0),
        }
    }

    pub(super) fn stamps_px(&self) -> f64 {
        let has_stamps =
            |row: &&Row| matches!(&row.body, Body::Log(log) if log.has_passing_stamps || !log.stamps.is_empty());
        if [self.row, self.premise, self.ending].iter().any(has_stamps) { STAMPS_PX } else { 0.0 }
    }

    fn offsets_px(&self) -> f64 {
        if matches!(&self.row.body, Body::Log(log) if log.has_offsets) { self.pick(20.0, 17.0) } else { 0.0 }
    }

    /// Returns the column of `offset`, if the picture has it.
    fn column(&self, offset: i64) -> Option<i64> {
        Some(self.columns.column(self.row, offset)).filter(|column| (0..self.columns.count).contains(column))
    }

    /// Returns the space between a tile and the sides of its column.
    pub(super) fn tile_margin(&self) -> f64 {
        self.pick(5.0, 2.0)
    }

    /// Returns the box of a tile in `column` of the line `cells`.
    pub(crate) fn tile_frame(&self, column: i64, cells: Rect) -> Rect {
        let cell = self.columns.cells(column, column, cells).inset(self.tile_margin(), 0.0);
        let highest = if self.staging.setting == Setting::Home { HIGHEST_STATUS_PX } else { HIGHEST_TILE_PX };
        Rect::around(cell.center(), (cell.w, cell.h.min(highest)))
    }

    /// Returns the distance by which the records have yet to scroll to the left.
    pub(super) fn scroll_px(&self) -> f64 {
        let index = self.staging.picture.rows.iter().position(|row| row.id == self.row.id);
        index.and_then(|index| self.staging.scrolls.get(index)).map_or(0.0, |it| it * self.columns.column_width())
    }

    fn log(&self, log: &Log, cells: Rect) -> Vec<Block> {
        let Some(axis) = self.row.axis else { return Vec::new() };
        let first = self.columns.first(axis);
        let shown = first..axis.end.max(first + 1);
        let scrolled = |frame: Rect| Rect { x: frame.x + self.scroll_px(), ..frame };
        let mut marks = Vec::new();

        marks.extend(self.folded(first.min(log.end_offset) - log.start_offset, -1, cells));
        marks.extend(self.folded(log.end_offset - axis.end.max(log.start_offset), axis.end - first, cells));
        for offset in log.end_offset.max(first)..shown.end {
            if log.tiles.iter().all(|tile| tile.offset != offset) {
                marks.push(Block::backdrop(self.tile_frame(offset - first, cells), "dr-slot"));
            }
        }
        for tile in &log.tiles {
            let Some(frame) = self.column(tile.offset).map(|column| self.tile_frame(column, cells)) else { continue };
            marks.push(self.tile(tile, scrolled(frame), tile.offset < axis.subject));
            if self.staging.setting == Setting::Map {
                marks.push(Block::slot(BlockKind::Anchor, frame, Slot::Record(tile.offset)));
            }
        }

        let line = Rect { y: cells.bottom() + 4.0, h: STAMPS_PX - 4.0, ..cells };
        for stamp in log.stamps.iter().filter(|stamp| stamp.last >= first) {
            let frame = self.columns.cells(stamp.first.max(first) - first, stamp.last.min(axis.end - 1) - first, line);
            let text = Text::plain(&stamp.text, SMALLEST_PX).centered().wrap(Wrap::Never);
            let is_cramped = text.width() > frame.w - 2.0 * self.tile_margin();
            let frame = if is_cramped { frame } else { frame.inset(self.tile_margin(), 0.0) };
            let text = if is_cramped { text.class("is-tight").wrap(Wrap::Cut) } else { text };
            marks.push(Block::mark(frame, "dr-stamp").class_if(is_cramped, "is-cramped").text(text));
        }

        if log.has_offsets {
            let line = Rect { y: cells.bottom() + self.stamps_px() + 3.0, h: self.offsets_px(), ..cells };
            for offset in shown {
                let number = Text::plain(offset.to_string(), self.pick(16.0, 14.0)).centered();
                marks.push(
                    number.at(scrolled(self.columns.cells(offset - first, offset - first, line))).class("dr-offset"),
                );
            }
            if !self.is_narrow() {
                let end = self.columns.x(0.0) - (56.0 - self.columns.before).max(6.0);
                let word = Text::plain("Offset", 14.0).class("dr-faint").align(Align::Right);
                marks.push(word.at(rect(end - 50.0, line.y, 50.0, line.h)));
            }
        }
        marks.extend(self.pins(log, cells));
        marks
    }

    /// Draws the `count` of records that have no column, if there are any.
    fn folded(&self, count: i64, column: i64, cells: Rect) -> Option<Block> {
        let cell = self.columns.cells(column, column, cells).inset(self.pick(3.0, 1.0), 8.0);
        // A visitor has had no lesson that explains the sign.
        if self.staging.setting == Setting::Home && count > 0 {
            let word = if column < 0 { "earlier" } else { "later" };
            let words = Text::plain(count.to_string(), SMALLEST_PX).above(Text::plain(word, SMALLEST_PX));
            let cell = self.columns.cells(column, column, cells).inset(1.0, 3.0);
            return Some(Block::mark(cell, "dr-folded").text(words.centered().wrap(Wrap::Never)));
        }
        let number =
            if count >= 1000 && self.columns.is_narrow { format!("{}k", count / 1000) } else { count.to_string() };
        let text = Text::plain(format!("+{number}"), SMALLEST_PX).centered().wrap(Wrap::Never);
        let text = if text.width() > cell.w { text.class("is-tight") } else { text };
        (count > 0).then(|| Block::mark(Rect { w: cell.w.min(38.0), ..cell }, "dr-folded").text(text))
    }

    fn tile(&self, tile: &Tile, frame: Rect, is_context: bool) -> Block {
        let setting = self.staging.setting;
        let most_px = if setting == Setting::Map { self.pick(15.0, 14.0) } else { self.pick(19.0, 15.0) };
        let room = frame.w - self.pick(6.0, 2.0);
        let word = Text::plain(&tile.value, if frame.w > self.pick(84.0, 120.0) { 15.0 } else { SMALLEST_PX })
            .class("dr-value");
        let value = match tile.kind {
            // Where the word for a removed record does not fit, a cross stands for it.
            TileKind::Removed if word.size(room).0 > room => Text::glyph("x", 20.0),
            TileKind::Removed | TileKind::Empty => word,
            // A wider font needs the margin.
            TileKind::Marker if fitted(&tile.value, most_px, room).width() + 2.0 > room => marker(&tile.value),
            _ => fitted(&tile.value, most_px, room),
        };

        if self.staging.has_numbered_tiles {
            return numbered_tile(tile, frame, most_px);
        }

        let key = match &tile.key {
            // The key of a metadata record is the broker or partition that it is about, which a letter cannot stand
            // for.
            Some(key) if self.row.participant.part.starts_with("controller:") => Text::plain(key, SMALLEST_PX),
            Some(key) if setting == Setting::Home => Text::plain(key, SMALLEST_PX),
            Some(key) => {
                let letter = badge(key, self.pick(5.5, 4.0));
                let whole = letter.clone().then(Text::plain(key, if setting == Setting::Map { 14.0 } else { 16.0 }));
                if frame.w >= KEY_PX.max(whole.width() + 8.0) { whole } else { letter }
            }
            None => Text::default(),
        };
        let wrap = value.wrap;
        let block = style::tile(tile, frame, key.above(value).wrap(wrap)).class_if(is_context, "is-context");
        block.known_as(tile.key.as_ref().map(|key| format!("key:{key}")).unwrap_or_default())
    }

    /// Names the line of the cells, and each cell at which a wire or a flight ends.
    fn anchors(&self, cells: Rect) -> Vec<Block> {
        let anchor = |place: &Place| {
            let &Spot::Column(offset) = place.spot_in(&self.row.id)? else { return None };
            let column = self.columns.column(self.row, offset).clamp(-1, self.columns.count);
            Some(Block::anchor(Rect::around(self.columns.cells(column, column, cells).center(), (2.0, 2.0)), place))
        };
        let wired = self.staging.surroundings.links.iter().flat_map(|link| [&link.from, &link.to]);
        let ends = wired.chain(self.staging.frame.flights.iter().flat_map(|(flight, _)| [&flight.from, &flight.to]));
        ends.filter_map(anchor).chain([Block::anchor(cells, self.item("cells"))]).collect()
    }

    fn lane(&self, lane: &Lane, cells: Rect) -> Vec<Block> {
        let is_worked_on =
            |status: &&RecordStatus| !matches!(status.kind, RecordStatusKind::Unknown | RecordStatusKind::Held);
        let worked = Vec::from_iter(lane.statuses.iter().filter(is_worked_on).filter_map(|it| self.column(it.offset)));

        let mut marks = Vec::new();
        if let (Some(first), Some(last)) = (worked.first(), worked.last()) {
            let [from, to] = [*first as f64, *last as f64 + 0.5].map(|column| self.columns.x(column));
            marks.push(Block::overlay(rect(from, cells.mid_y() - 1.5, to - from, 3.0), "dr-trail"));
        }
        marks.extend(
            lane.statuses.iter().filter_map(|status| Some(self.status(status, self.column(status.offset)?, cells))),
        );
        marks
    }

    fn status(&self, status: &RecordStatus, column: i64, cells: Rect) -> Block {
        let (class, glyph) = match status.kind {
            RecordStatusKind::Done => ("is-done", Some("check")),
            RecordStatusKind::Again => ("is-done is-again", Some("replay")),
            RecordStatusKind::Busy => ("is-busy", Some("timer")),
            RecordStatusKind::Held => ("is-held", Some("memory")),
            RecordStatusKind::Failed => ("is-failed", Some("alert")),
            RecordStatusKind::Passed => ("is-held", Some("x")),
            RecordStatusKind::Crash => ("is-crash", Some("bolt")),
            RecordStatusKind::Unknown => ("is-unknown", None),
        };
        let cell = self.columns.cells(column, column, cells);
        let words = |px: f64| Text::plain(&status.text, px).bold_if(class != "is-held" && glyph.is_some());
        let sizes = [self.pick(14.0, SMALLEST_PX), SMALLEST_PX];
        // Where the words do not fit, the icon stands for them.
        let words = match glyph {
            Some(_) => sizes.map(words).into_iter().find(|it| it.width() <= cell.w - 6.0).unwrap_or_default(),
            None => words(20.0),
        };

        let width = (cell.w - self.pick(18.0, 6.0)).min(120.0).max((words.width() + 6.0).min(cell.w - 2.0));
        let frame = Rect::around(cell.center(), (width, cell.h.min(HIGHEST_STATUS_PX)));
        let text = Text::any_glyph(glyph, self.pick(20.0, 16.0)).above(words).centered().wrap(Wrap::Never);
        Block::mark(frame, "dr-deed").class(class).class(KeyStyle::of(status.key.as_deref()).class).text(text)
    }

    /// Returns the height of the line for the arrow from a crash to the offset at which the next lane resumed.
    pub(super) fn jump_px(&self) -> f64 {
        if matches!(&self.ending.body, Body::Lane(lane) if lane.jump.is_some()) { self.pick(18.0, 12.0) } else { 0.0 }
    }

    /// Draws that arrow below the row, which has this `frame`.
    pub(super) fn jump(&self, frame: Rect) -> Option<Block> {
        let Body::Lane(Lane { jump: Some(jump), .. }) = self.row.body else { return None };
        let from = self.columns.x(self.columns.column(self.row, jump.from) as f64 + 0.5);
        let to = self.columns.x(self.columns.column(self.row, jump.to) as f64);
        let y = self.margin() + self.pick(10.0, 6.0);

        let arrow = Wire::arrow(Path::rounded(&[(from, -5.0), (from, y), (to, y)], 12.0), "dr-jump");
        let line = Rect { y: frame.bottom(), h: self.jump_px() + self.margin(), ..frame };
        Some(Block::figure(line, [arrow]).named(self.item("jump")))
    }

    fn tally(&self, counts: &[Count], cells: Rect) -> Vec<Block> {
        let count = |count: &Count| {
            let text = if count.times == 0 { "0".to_owned() } else { format!("{}×", count.times) };
            let text = Text::plain(text, self.pick(26.0, 19.0)).bold_if(count.times > 0 || count.is_wrong).centered();
            let block = Block::mark(self.tile_frame(self.column(count.offset)?, cells), "dr-count").text(text);
            Some(block.class_if(count.is_wrong, "is-wrong").class_if(count.times == 0, "is-zero"))
        };
        counts.iter().filter_map(count).collect()
    }

    /// Whether `tile`, of a producer's shelf, is on its way to a log or has arrived there.
    fn has_left(&self, tile: &Tile) -> bool {
        let is_same = |it: &Tile| it.key == tile.key && it.value == tile.value;
        let mut flying = self.staging.frame.flights.iter().map(|(flight, _)| &flight.transfer.content);
        let is_flying = flying.any(|content| matches!(content, Content::Tile(it) if is_same(it)));
        let is_stored = self.has_row(|body| matches!(body, Body::Log(log) if log.tiles.iter().any(is_same)));
        style::glyph(&self.row.participant) == "producer" && (is_flying || is_stored)
    }

    fn shelf(&self, shelf: &Shelf, cells: Rect) -> Vec<Block> {
        let mut marks = Vec::from_iter(self.folded(shelf.folded as i64, -1, cells));
        if shelf.tiles.is_empty() && shelf.folded == 0 {
            let nothing = Text::plain("Empty", self.pick(16.0, 14.0)).class("dr-faint");
            marks.push(nothing.at(self.columns.cells(0, 1, cells).inset(self.tile_margin(), 0.0)));
        }
        for (tile, column) in shelf.tiles.iter().zip(0..) {
            marks.push(self.tile(tile, self.tile_frame(column, cells), self.has_left(tile)));
        }
        marks
    }
}

/// Draws a record with its offset, above its key or the word for what it is instead of a record.
fn numbered_tile(tile: &Tile, frame: Rect, most_px: f64) -> Block {
    let room = frame.w - 4.0;
    let is_record = !matches!(tile.kind, TileKind::Marker | TileKind::Removed | TileKind::Empty);
    let word = if is_record { tile.key.as_deref().unwrap_or_default() } else { &tile.value };
    let below = match Text::plain(word, SMALLEST_PX) {
        text if text.width() <= room => text,
        _ if is_record => badge(word, 4.0),
        _ => marker(word),
    };
    let text = fitted(&tile.offset.to_string(), most_px, room).above(below).wrap(Wrap::Never);
    style::tile(tile, frame, text).known_as(format!("offset:{}", tile.offset))
}

/// Returns the sign that stands for the `word` of a tile that is no record.
fn marker(word: &str) -> Text {
    Text::glyph(if word == "Commit" { "check" } else { "x" }, 15.0)
}
