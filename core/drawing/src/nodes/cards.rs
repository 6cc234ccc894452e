//! The card of a node, with its replicas, its metadata log or its records.

use lab_common::text::tenths;
use lab_picture::{
    frame::Timer,
    key::KeyStyle,
    nodes::{Contents, Node, Nodes, Tier},
    place::Spot,
    quorum::VoterCount,
    rows::{Chip, Line, Participant, Tile, Tone},
};

use crate::{
    block::Block,
    geometry::{Rect, largest, rect},
    rows::RowContext,
    style::{self, Name, tile_class, tone_class},
    text::{Align, SMALLEST_PX, Text, Wrap},
};

/// The most waiting records that a producer's pile draws.
const MAX_PILE: u64 = 20;
/// With more cards side by side, a narrow picture names them only by their IDs.
const MAX_NARROW_NAMES: usize = 4;
/// The number of records for which a metadata log has space, and the height of each.
const METADATA_SLOTS: usize = 5;
const METADATA_PX: f64 = 36.0;
/// The number of records for which a replica or a consumer has space.
const RECORD_SLOTS: usize = 3;

/// Draws the cards of one line.
pub(super) struct Cards<'a> {
    pub context: &'a RowContext<'a>,
    pub drawn: &'a Nodes,
    /// The number of cards in the line.
    pub count: usize,
}

impl Cards<'_> {
    fn is_crowded(&self) -> bool {
        self.context.is_narrow() && self.count > MAX_NARROW_NAMES
    }

    /// Draws `node` in `frame`, or as much higher as its contents need.
    pub(super) fn card(&self, node: &Node, frame: Rect) -> Block {
        let context = self.context;
        let (across, down) = context.pick((9.0, 6.0), (if self.is_crowded() { 2.0 } else { 4.0 }, 4.0));
        let gap = context.pick(3.0, 2.0);
        let width = frame.w - 2.0 * across;

        let mut upper = vec![self.name(node).block(width)];
        // These keep to the bottom, so that they are level in all cards.
        let mut lower = Vec::new();
        let mut least = 0.0;
        match &node.contents {
            Contents::Controller { timer, ballots, log, positions } => {
                upper.extend(ballots.map(|ballots| voter_count(ballots, Text::default(), SMALLEST_PX).block(width)));
                lower.extend(timer.map(|timer| election_timer(timer, width)));
                lower.extend(log.as_deref().map(|log| self.metadata(log, positions, width)));
                least = if self.has_timer() { context.pick(104.0, 118.0) } else { 0.0 };
            }
            Contents::Broker(logs) => {
                let chips = node.card.chips.iter().enumerate();
                upper.extend(chips.map(|(at, chip)| self.replica(node, chip, logs.get(at).map(|it| &it[..]), width)));
            }
            Contents::Producer(waiting) => upper.push(self.pile(*waiting, width)),
            Contents::Consumer(read) => upper.push(records(read, RECORD_SLOTS, rect(0.0, 0.0, width, 26.0))),
            Contents::Discovery(_) => {}
        }
        let last = if lower.is_empty() { &mut upper } else { &mut lower };
        last.extend(node.lines.iter().map(|line| setting(line, width)));

        let is_client = node.tier() == Tier::Clients;
        let least = if is_client { context.pick(70.0, 60.0) } else { least };
        let [upper, lower] = [upper, lower].map(|blocks| Block::stack(blocks, gap));
        let needed = upper.frame.h + 2.0 * down + if lower.frame.h > 0.0 { gap + lower.frame.h } else { 0.0 };
        let frame = Rect { h: largest([frame.h, least, needed]), ..frame };
        let tops = [if is_client { (frame.h - upper.frame.h) / 2.0 } else { down }, frame.h - down - lower.frame.h];

        let has_positions = matches!(&node.contents, Contents::Controller { positions, .. } if !positions.is_empty());
        let card = style::surface(&node.card.participant, frame, "nd-node")
            .class_if(node.tier() == Tier::Controllers && !has_positions, "is-voter");
        card.named(context.item(&node.card.name)).with([upper.at(across, tops[0]), lower.at(across, tops[1])])
    }

    fn has_timer(&self) -> bool {
        super::has(self.drawn, |node| matches!(node.contents, Contents::Controller { timer: Some(_), .. }))
    }

    fn name(&self, node: &Node) -> Text {
        let context = self.context;
        let card = &node.card;
        let name = if self.is_crowded() { &card.name } else { &card.participant.name };
        let participant = Participant { name: name.clone(), ..card.participant.clone() };
        let name = Name::new(&participant, context.pick(15.0, SMALLEST_PX)).glyph_if(!context.is_narrow());

        let has_state_below = match node.tier() {
            Tier::Brokers => context.is_narrow() || !self.drawn.racks.is_empty(),
            Tier::Controllers => self.count > 3 || self.has_timer(),
            Tier::Clients => false,
        };
        let text = if has_state_below { name.icon().then(name.name()).above(name.state()) } else { name.inline() };
        text.wrap(if self.is_crowded() { Wrap::Anywhere } else { Wrap::BetweenWords })
    }

    /// Draws a replica's chip with its newest records: beside it if there is space, and otherwise below it.
    fn replica(&self, node: &Node, chip: &Chip, log: Option<&[Tile]>, width: f64) -> Block {
        let context = self.context;
        let line = rect(0.0, 0.0, width, context.pick(22.0, 18.0));
        let place = context.row.place(Spot::Chip(node.card.name.clone(), chip.part.clone()));
        let chip = |w: f64| style::chip(chip, Rect { w, ..line }, SMALLEST_PX).named(&place);
        let beside = |chip_px: f64, log: &[Tile], slots: usize| {
            Block::group(
                line,
                [chip(chip_px), records(log, slots, Rect { x: chip_px + 3.0, w: width - chip_px - 3.0, ..line })],
            )
        };

        let has_several = super::has(self.drawn, |node| node.card.chips.len() > 1);
        match log {
            None => chip(width),
            Some([]) if node.card.chips.len() > 1 => chip(width),
            Some(log) if has_several && context.is_narrow() => {
                beside(width - 24.0, &log[log.len().saturating_sub(1)..], 1)
            }
            Some(log) if width >= 163.0 => beside(76.0 + (width - 163.0) / 6.0, log, RECORD_SLOTS),
            Some(log) => Block::stack([chip(width), records(log, RECORD_SLOTS, line)], 3.0),
        }
    }

    fn pile(&self, waiting: u64, width: f64) -> Block {
        let is_bad = waiting > 1;
        let text = Text::plain(format!("{waiting} waiting"), self.context.pick(14.0, SMALLEST_PX)).bold_if(is_bad);
        let line = rect(0.0, 0.0, width, 17.0);
        let x = text.width() + 6.0;
        let pile = rect(x, 0.0, (14.0 * MAX_PILE.min(waiting) as f64).min(width - x).max(0.0), 16.0);
        let text = text.class(if is_bad { "dr-bad" } else { "dr-faint" }).at(line);
        Block::group(line, [text, Block::mark(pile, "nd-pile").class_if(is_bad, "is-bad")])
    }

    /// Draws a controller's metadata log: as a column, or as a line above the brokers' `positions` in it.
    fn metadata(&self, log: &[Tile], positions: &[(Participant, usize)], width: f64) -> Block {
        let title = Text::plain("Metadata log", SMALLEST_PX).class("dr-faint");
        let tiles = |frame: &dyn Fn(usize) -> Rect| {
            Vec::from_iter(log.iter().enumerate().map(|(at, it)| metadata_tile(it, frame(at))))
        };
        if positions.is_empty() {
            let column = rect(0.0, 0.0, width, METADATA_SLOTS as f64 * (METADATA_PX + 2.0) - 2.0);
            return Block::stack(
                [title.block(width), Block::group(column, tiles(&|at| column.row(at, METADATA_SLOTS, 2.0)))],
                3.0,
            );
        }

        let is_narrow = self.context.is_narrow();
        let (name_px, state_px) = self.context.pick((90.0, 76.0), (0.0, 0.0));
        let line = rect(name_px, 0.0, width - name_px - state_px, METADATA_PX);
        let title = match is_narrow {
            true => title.align(Align::Right).at(rect(0.0, -18.0, width - 4.0, 16.0)),
            false => title.at(Rect { x: 0.0, w: name_px, ..line }),
        };
        let log = Block::group(Rect { x: 0.0, w: width, ..line }, tiles(&|at| line.column(at, METADATA_SLOTS, 2.0)))
            .with([title]);

        // A bar lies under the records that a broker has applied.
        let position = |(broker, applied): &(Participant, usize)| {
            let bar =
                Rect { w: line.w * *applied as f64 / METADATA_SLOTS as f64, h: self.context.pick(13.0, 8.0), ..line };
            let words = rect(0.0, self.context.pick(0.0, 7.0), width, 15.0);
            let name = Text::plain(&broker.name, SMALLEST_PX).bold().wrap(Wrap::Never).at(words);
            let state = Text::plain(&broker.state, SMALLEST_PX).bold_if(broker.tone == Tone::Bad).wrap(Wrap::Never);
            let state = match is_narrow {
                true => state.align(Align::Right).at(words),
                false => state.at(Rect { x: bar.right() + 5.0, w: width - bar.right() - 5.0, ..words }),
            };
            let block =
                Block::group(rect(0.0, 0.0, width, words.bottom()), [name, Block::overlay(bar, "nd-applied"), state]);
            block.class("nd-position").class(tone_class(broker.tone))
        };
        Block::stack([log].into_iter().chain(positions.iter().map(position)), self.context.pick(3.0, 2.0))
    }
}

/// Draws whether enough controllers are available to elect one and to commit a change.
pub(super) fn majority(context: &RowContext<'_>, available: VoterCount, width: f64) -> Block {
    let px = context.pick(14.0, SMALLEST_PX);
    let word = Text::plain(if available.is_majority() { "Majority" } else { "No majority" }, px).bold();
    voter_count(available, word, px).centered().block(width).at_least(18.0)
}

/// Returns a seat for each voter after the words `before`, with a line after the last one that a majority needs.
fn voter_count(count: VoterCount, before: Text, px: f64) -> Text {
    let seats = Text::seats(count).then(Text::plain(count.to_string(), px));
    before.then(seats).class(if count.is_majority() { "dr-good" } else { "dr-bad" })
}

fn election_timer(timer: Timer, width: f64) -> Block {
    let words = Text::plain(format!("Times out in {}", tenths(timer.left_ms)), SMALLEST_PX).block(width - 24.0);
    let line = rect(0.0, 0.0, width, words.frame.h.max(19.0));
    let ring = Text::ring(timer, "Time until it asks for votes").at(Rect { w: 19.0, ..line });
    Block::group(line, [ring, words.centered_in(Rect { x: 24.0, ..line })]).class("nd-timer")
}

fn small_tile(tile: &Tile, frame: Rect, text: Text) -> Block {
    let block =
        Block::mark(frame, "mp-tile").class(KeyStyle::of(tile.key.as_deref()).class).class(tile_class(tile.kind));
    block.text(text.centered().wrap(Wrap::Cut))
}

fn metadata_tile(tile: &Tile, frame: Rect) -> Block {
    let key = Text::plain(tile.key.clone().unwrap_or_default(), SMALLEST_PX);
    small_tile(tile, frame, key.above(Text::plain(&tile.value, SMALLEST_PX).bold()))
}

/// Draws `tiles` by their offsets, in a `frame` with this number of `slots`.
fn records(tiles: &[Tile], slots: usize, frame: Rect) -> Block {
    let line = rect(0.0, 0.0, frame.w, frame.h);
    let tile = |(at, tile): (usize, &Tile)| {
        small_tile(tile, line.column(at, slots, 2.0), Text::plain(tile.offset.to_string(), SMALLEST_PX).bold())
    };
    Block::group(frame, tiles.iter().enumerate().map(tile))
}

/// Draws a setting or a figure. Equal settings have the same colour.
pub(super) fn setting(line: &Line, width: f64) -> Block {
    let (key, value) = line.text.split_at(line.text.find('=').map_or(0, |at| at + 1));
    let is_setting = !key.is_empty();
    let words = Text::plain(value, SMALLEST_PX).bold().class(if is_setting { "nd-value" } else { "" });
    let text = Text::plain(key, SMALLEST_PX).then(words).wrap(Wrap::Anywhere).padded(3.0);

    let block = Block::mark(rect(0.0, 0.0, width, text.height(width) + 1.0), "nd-line").class(tone_class(line.tone));
    block.class(is_setting.then(|| KeyStyle::of(Some(value)).class)).text(text)
}
