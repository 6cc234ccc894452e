//! The parts that all boards share: cards, records, buttons, wires and the messages on them. All frames are measured from
//! the board's corner.

use lab_picture::{
    board::{Board, Look, REPLY, Spot, Tile},
    rows::Tone,
};

use crate::{
    block::{Block, BlockKind, Slot},
    drawing::Wire,
    geometry::{Path, Point, Rect, Size, rect},
    style::tone_class,
    text::{SMALLEST_PX, Text, Wrap},
};

/// The direction in which a message travels.
#[derive(Clone, Copy)]
pub(super) enum Heading {
    Left,
    Right,
    Up,
    Down,
}

/// The arrangement of a message on its wire.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Shape {
    /// Its button is beside it.
    Row,
    /// Its button is below it.
    Stacked,
    /// It has no button, and is as low as a line of text.
    Low,
    /// The same, without the arrow.
    Bare,
}

pub(super) struct Sheet<'a> {
    pub board: &'a Board,
    pub width: f64,
    pub is_narrow: bool,
    blocks: Vec<Block>,
    /// The records and replies that can move between two stops.
    tokens: Vec<Block>,
    buttons: Vec<Block>,
    wires: Vec<Wire>,
}

impl Heading {
    fn class(self) -> &'static str {
        match self {
            Self::Left => "goes-left",
            Self::Right => "goes-right",
            Self::Up => "goes-up",
            Self::Down => "goes-down",
        }
    }
}

impl<'a> Sheet<'a> {
    pub(super) fn new(board: &'a Board, width: f64, is_narrow: bool) -> Self {
        Self { board, width, is_narrow, blocks: Vec::new(), tokens: Vec::new(), buttons: Vec::new(), wires: Vec::new() }
    }

    pub(super) fn finish(mut self) -> (Vec<Block>, Vec<Wire>) {
        // An element that changes its place in the document would jump instead of moving.
        self.tokens.sort_by(|a, b| a.names.cmp(&b.names));
        // Where wires share their way, a busy one lies on top.
        self.wires.sort_by_key(|wire| (wire.class.contains("is-busy"), !wire.class.contains("is-cut")));
        ([self.blocks, self.tokens, self.buttons].concat(), self.wires)
    }

    pub(super) fn either<T>(&self, wide: T, narrow: T) -> T {
        if self.is_narrow { narrow } else { wide }
    }

    pub(super) fn small(&self, words: &str) -> Text {
        Text::plain(words, self.either(14.0, SMALLEST_PX)).class("dr-faint")
    }

    pub(super) fn title(&self, words: &str) -> Text {
        Text::plain(words, self.either(18.0, 15.0)).bold()
    }

    /// Adds the outermost `block`, with its `contents`.
    pub(super) fn add(&mut self, name: &str, block: Block, contents: impl IntoIterator<Item = Block>) {
        let frame = block.frame;
        let inner = contents.into_iter().map(|child| Block { frame: child.frame.relative_to(frame), ..child });
        self.blocks.push(block.with(inner).named(name));
    }

    pub(super) fn wire(&mut self, corners: &[Point], spot: Option<Spot>, is_broken: bool, has_arrow: bool) {
        let is_busy = self.board.messages.iter().any(|message| Some(message.spot) == spot);
        let class = if is_busy { Some("is-busy") } else { is_broken.then_some("is-cut") };
        self.wires.push(Wire::new(Path::rounded(corners, 8.0), "lr-wire").class(class).arrow_if(has_arrow));
    }

    /// Draws a part's icon, name and role: in two lines on a laptop, and in one on a phone.
    pub(super) fn name(&self, glyph: Option<&'static str>, [name, role]: [&str; 2], tone: Tone, frame: Rect) -> Block {
        let accent = match tone {
            Tone::Leader | Tone::NewLeader => "dr-leading",
            Tone::Down => "dr-bad dr-plate",
            Tone::Bad => "dr-bad",
            Tone::Plain | Tone::Good | Tone::Absent => "dr-faint",
        };
        let icon = Text::any_glyph(glyph, self.either(20.0, 17.0)).class(accent);
        let name = self.title(name).class(if tone == Tone::Down { "dr-plate" } else { "" });
        let role = self.small(role).class(accent).bold_if(accent != "dr-faint");
        if self.is_narrow {
            return icon.then(name).then(role).wrap(Wrap::Never).at(frame);
        }
        let words = name.above(role).wrap(Wrap::Never).at(rect(28.0, 0.0, frame.w - 28.0, frame.h));
        Block::group(frame, [icon.at(rect(0.0, frame.h / 2.0 - 19.0, 20.0, 20.0)), words])
    }

    /// Draws what the shop has told its customer.
    pub(super) fn shop_status(&mut self, frame: Rect) {
        let shop = &self.board.shop;
        let (name, class, text) = match (shop.is_confirmed, shop.is_down) {
            (true, _) => {
                let px = self.either(19.0, 16.0);
                (REPLY, "is-ok", Text::glyph("done", px).then(Text::plain("OK", px).bold()))
            }
            (false, true) => ("no reply", "is-bad", Text::plain("No OK", self.either(16.0, 14.0)).bold()),
            (false, false) => ("no reply", "", Text::plain("Waiting …", self.either(16.0, 14.0))),
        };
        let description = if shop.is_confirmed { "The shop has said OK." } else { "The shop has no OK yet." };
        let block = Block::mark(frame, "lr-status lr-token").class(class).text(text.centered().wrap(Wrap::Never));
        self.tokens.push(block.named(name).described([description.into()]));
    }

    fn tile(&self, tile: &Tile, frame: Rect) -> Block {
        let class = match tile.look {
            Look::Earlier => "key-1 is-context",
            Look::Order => "key-2",
            Look::Duplicate => "key-2 is-wrong",
            Look::Pending => "key-2 is-open",
            Look::Gone => "lr-gone",
            Look::Ok => "lr-ok",
            Look::Error => "lr-error",
            Look::Commit => "lr-commit",
        };
        let word = |px: f64| Text::plain(&tile.text, px).bold_if(tile.look != Look::Earlier).class("lr-word");
        let fits = |text: &Text| text.width() <= frame.w - 4.0;
        let sizes = [self.either(18.0, 15.0), 15.0, SMALLEST_PX].into_iter().filter(|px| *px * 1.2 < frame.h);
        let word = sizes.map(word).find(fits).unwrap_or_else(|| word(SMALLEST_PX).class("lr-word is-tight"));
        let noted = word.clone().above(Text::plain(tile.note, SMALLEST_PX));
        let text = if noted.width() <= frame.w && noted.height(frame.w) <= frame.h { noted } else { word };
        Block::mark(frame, "dr-tile")
            .class(class)
            .class_if(frame.h < 44.0, "is-low")
            .text(text.centered().wrap(Wrap::Never))
    }

    /// Draws a log in `area`, with at least this many `slots`. It returns the blocks that belong to the log's card, and
    /// the distance between two records.
    pub(super) fn log(&mut self, tiles: &[Tile], slots: usize, area: Rect, widest: f64) -> (Vec<Block>, f64) {
        let gap = self.either(8.0, 4.0);
        let count = tiles.len().max(slots);
        let pitch = ((area.w + gap) / count as f64).min(widest + gap);

        let mut blocks = Vec::new();
        for index in 0..count {
            let frame = Rect { x: area.x + index as f64 * pitch, w: pitch - gap, ..area };
            match tiles.get(index) {
                Some(tile) if tile.id.is_empty() => blocks.push(self.tile(tile, frame)),
                Some(tile) => self.tokens.push(self.tile(tile, frame).class("lr-token").named(&tile.id)),
                None => blocks.push(Block::backdrop(frame, "dr-slot").class_if(frame.h < 44.0, "is-low")),
            }
        }
        (blocks, pitch)
    }

    fn button_width(&self, index: usize) -> f64 {
        let button = &self.board.buttons[index];
        let label = Text::plain(self.either(button.label, button.short_label), self.either(15.0, 14.0)).bold();
        label.width() + self.either(44.0, 30.0)
    }

    fn buttons_at(&self, spot: Spot) -> Vec<usize> {
        (0..self.board.buttons.len()).filter(|index| self.board.buttons[*index].spot == spot).collect()
    }

    fn button(&mut self, index: usize, frame: Rect, class: &str) {
        let slot = Block::slot(BlockKind::Mark, rect(0.0, 0.0, frame.w, frame.h), Slot::Control(index));
        let block = Block::new(BlockKind::Group, frame, "lr-button").class(class).with([slot]);
        self.buttons.push(block.named(&self.board.buttons[index].name));

        if let Some(words) = self.board.coach {
            let text = Text::plain(words, 16.0).centered().wrap(Wrap::Never);
            let frame = Rect::around((frame.mid_x(), frame.bottom() + 36.0), (text.width() + 24.0, 36.0));
            self.blocks.push(Block::mark(frame, "lr-coach").text(text).named("coach"));
        }
    }

    /// Puts the buttons of `spot` at the right end of `area`, and returns the rest of it.
    pub(super) fn buttons(&mut self, spot: Spot, area: Rect, height: f64) -> Rect {
        let indexes = self.buttons_at(spot);
        let taken: f64 = indexes.iter().map(|index| self.button_width(*index) + 5.0).sum();
        let mut x = area.right() - taken;
        for index in indexes {
            let frame = rect(x + 5.0, area.mid_y() - height / 2.0, self.button_width(index), height);
            self.button(index, frame, "");
            x = frame.right();
        }
        Rect { w: area.w - taken, ..area }
    }

    /// Draws what `spot` has around `center`: a message with its button, or a mark, or a button alone.
    pub(super) fn spot(&mut self, spot: Spot, center: Point, heading: Heading, shape: Shape) {
        let board = self.board;
        let button = self.buttons_at(spot).first().copied();
        let height = self.either(40.0, 36.0);
        let Some(message) = board.messages.iter().find(|message| message.spot == spot) else {
            if let Some((_, words)) = board.marks.iter().find(|(place, _)| *place == spot) {
                let text = Text::plain(*words, self.either(15.0, SMALLEST_PX)).bold().centered().wrap(Wrap::Never);
                let frame = Rect::around(center, (text.width() + self.either(22.0, 12.0), self.either(30.0, 24.0)));
                self.blocks.push(Block::mark(frame, "lr-mark").text(text).named(format!("mark {spot:?}")));
            } else if let Some(index) = button {
                self.button(index, Rect::around(center, (self.button_width(index), height)), "");
            }
            return;
        };

        let padding = if shape == Shape::Row { self.either(5.0, 3.0) } else { 2.0 };
        let arrow = if shape == Shape::Bare { 0.0 } else { 16.0 };
        let tile_width = Text::plain(&message.tile.text, 15.0).bold().width().max(self.either(40.0, 28.0)) + 10.0;
        let tile_height = if shape == Shape::Row { height } else { self.either(36.0, 21.0) };
        let button_width = button.map_or(0.0, |index| self.button_width(index));
        let (w, h): Size = match (button, shape) {
            (None, _) => (arrow + tile_width, tile_height),
            (Some(_), Shape::Stacked) => (button_width.max(arrow + tile_width), tile_height + padding + height),
            (Some(_), _) => (arrow + tile_width + padding + button_width, height),
        };

        let inner = Rect::around(center, (w, h));
        let tile = rect(inner.x + arrow, inner.y, tile_width, tile_height);
        let pointer = Text::any_glyph((arrow > 0.0).then_some("right"), arrow).class("lr-pointer");
        let capsule = Block::part(inner.grown(padding), "lr-capsule").class(heading.class());
        let name = format!("message {}", message.tile.id);
        let capsule = capsule.described([message.description.clone()]);
        self.add(&name, capsule, [pointer.at(Rect { x: inner.x, w: arrow, ..tile })]);
        self.tokens
            .push(self.tile(&message.tile, tile).class("lr-token").class(heading.class()).named(&message.tile.id));
        if let Some(index) = button {
            let frame = rect(inner.right() - button_width, inner.bottom() - height, button_width, height);
            self.button(index, frame, heading.class());
        }
    }

    /// Draws the message between the shop and Kafka, whose orders travel in the direction `outwards`.
    pub(super) fn shop_message(&mut self, center: Point, outwards: Heading, shape: Shape) {
        let is_reply = self.board.messages.iter().any(|message| message.spot == Spot::ShopWire && message.is_reply);
        let heading = match outwards {
            Heading::Down if is_reply => Heading::Up,
            _ if is_reply => Heading::Left,
            _ => outwards,
        };
        self.spot(Spot::ShopWire, center, heading, shape);
    }
}

/// Returns the empty card of a part, in the look of its state.
pub(super) fn card(frame: Rect, tone: Tone, description: String) -> Block {
    Block::part(frame, "dr-part lr-card").class(tone_class(tone)).described([description])
}

/// Lists the records of a log for a screen reader.
pub(super) fn describe_log(tiles: &[Tile]) -> String {
    let describe = |tile: &Tile| match tile.note {
        "" => tile.text.clone(),
        note => format!("{} ({note})", tile.text),
    };
    if tiles.is_empty() { "nothing".into() } else { Vec::from_iter(tiles.iter().map(describe)).join(", ") }
}
