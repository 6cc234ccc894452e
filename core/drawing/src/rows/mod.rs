//! Stacks the rows of a picture. Each is as high as it needs to be at the step's premise and at its ending, so that no
//! row moves while the step plays. The rows that can use spare height share it.

mod actors;
mod cards;
mod charts;
mod columns;
mod controls;
mod group;
mod messages;
mod notes;
mod pins;
mod records;
mod wires;

use std::rc::Rc;

use lab_picture::{
    frame::Frame,
    place::Spot,
    rows::{Body, Control, Picture, Row},
    surroundings::Surroundings,
};
use lab_runtime::machine::Time;

pub(crate) use self::columns::Columns;
pub use self::group::FULL_PILE;
use crate::{
    block::{Block, BlockKind, Slot},
    drawing::{Drawing, Frames, Motion},
    geometry::{Rect, Size, largest, rect},
    nodes,
    style::{self, NARROW_PX, Name},
    system, tiers, traffic,
};

/// A picture, with everything else that its layout depends on.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Staging {
    pub picture: Picture,
    /// The pictures at the step's premise and at its ending.
    pub extremes: [Rc<Picture>; 2],
    /// The times of those pictures.
    pub span: Option<(Time, Time)>,
    /// The ending of the previous try, with its name.
    pub previous: Option<(String, Rc<Picture>)>,
    pub surroundings: Rc<Surroundings>,
    pub frame: Rc<Frame>,
    pub controls: Vec<Control>,
    /// Pairs of a row's ID and the text that the row shows while it is empty.
    pub quiet: Vec<(String, String)>,
    /// By the index of a row, the number of columns that its records have yet to scroll to the left.
    pub scrolls: Vec<f64>,
    pub setting: Setting,
    /// Whether a panel of knobs takes some of the height, so that the rows must save space.
    pub has_knobs: bool,
    /// Whether a question follows the picture, so that a phone has no line to spare between the two.
    pub is_asking: bool,
    /// Whether the records show their offsets in place of their values.
    pub has_numbered_tiles: bool,
}

impl Staging {
    /// Stages the picture beside a question, which has no controls and no flights.
    pub fn of_question(picture: Picture, surroundings: Surroundings, has_numbered_tiles: bool) -> Self {
        let still = Rc::new(picture.clone());
        Self {
            picture,
            extremes: [still.clone(), still],
            surroundings: Rc::new(surroundings),
            is_asking: true,
            has_numbered_tiles,
            ..Self::default()
        }
    }
}

/// Where a picture is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Setting {
    #[default]
    Step,
    /// The report of a challenge.
    Report,
    /// The Sandbox's map, whose rows have buttons and whose records can be inspected.
    Map,
    Home,
}

/// One row, with what is needed to lay it out.
#[derive(Clone, Copy)]
pub(crate) struct RowContext<'a> {
    pub staging: &'a Staging,
    pub columns: &'a Columns,
    pub row: &'a Row,
    pub premise: &'a Row,
    pub ending: &'a Row,
}

/// Rows that are drawn as one block. There are several only if they are messages with the same participant on the left.
/// It is unrelated to `Body::Bands`, which is a kind of chart.
struct Band<'a> {
    rows: &'a [RowContext<'a>],
    height: f64,
    /// The greatest height that it can use, and its weight when spare height is shared.
    most: f64,
    weight: f64,
    /// The free space above it and below it.
    margins: [f64; 2],
}

/// Lays the picture out. The drawing is higher than `height` only if its rows need more. If a row is a scene, which the
/// page lays out, `scene` has that scene's boxes, relative to the corner of its slot.
pub fn draw(staging: &Staging, scene: &[Block], (width, height): Size) -> Drawing {
    let columns = Columns::new(width, width < NARROW_PX, staging);
    let widened = columns.widened();
    let rows = Vec::from_iter(staging.picture.rows.iter().map(|row| {
        let is_chart = matches!(row.body, Body::Plot(_) | Body::Bands(_));
        RowContext::new(staging, if is_chart { &widened } else { &columns }, row)
    }));
    let (vacated, drawn): (Vec<_>, Vec<_>) = rows.iter().copied().partition(RowContext::is_vacated);
    let subjects = notes::subjects(&rows);

    let line = actors::line(staging, &columns);
    let line_px = line.as_ref().map_or(0.0, |line| line.frame.h + 4.0);
    // A step keeps the list's line without callouts too, so that its parts have the same places as in the next step.
    let has_list = staging.setting == Setting::Step || !subjects.is_empty();
    let list_px = if has_list { notes::list_px(&drawn, staging, &columns) } else { 0.0 };

    let mut bands = bands(&drawn);
    let fixed = line_px + list_px + bands.iter().flat_map(|band| band.margins).sum::<f64>();
    let least = fixed + bands.iter().map(|band| band.height).sum::<f64>();
    let most = fixed + bands.iter().map(|band| band.most).sum::<f64>();
    share_out(&mut bands, height - least);

    let top = if columns.is_narrow { 0.0 } else { ((height - most) / 2.0).max(0.0).round() };
    let mut blocks = Vec::from_iter(line.map(|line| line.at(columns.sides[0], top)));
    let mut y = top + line_px;
    let mut overflow = 0.0;
    for band in &bands {
        // A row may need more height during the step than at either end. It then pushes the later rows down.
        let mut block = draw_band(band.rows, band.height.floor());
        let excess = (block.frame.h - band.height).max(0.0);
        overflow += excess;
        if let (Body::Scene(_), Some(slot)) = (&band.rows[0].row.body, block.children.last_mut()) {
            slot.children.extend_from_slice(scene);
        }
        let frame = rect(band.rows[0].columns.sides[0], (y + band.margins[0]).round(), block.frame.w, block.frame.h);
        blocks.push(block.at(frame.x, frame.y));
        blocks.extend(band.rows[0].jump(frame));
        y += band.margins[0] + band.height + excess + band.margins[1];
    }
    blocks.extend(vacated.iter().map(|row| Block::default().named(row.item("marks")).described(row.row.marks())));

    let beside = actors::beside(&rows, &Frames::of(&blocks));
    blocks.extend(beside);
    let frames = Frames::of(&blocks);
    let mut motions = Vec::from_iter(drawn.iter().filter_map(|row| row.motion(&frames)));
    let (motion, marks) = wires::between_rows(staging, &frames, width);
    motions.push(motion);
    blocks.extend(marks);

    Drawing {
        width,
        height: height.max((y + list_px).floor()),
        heights: [least + if columns.is_narrow { overflow } else { 0.0 }, most].map(f64::ceil),
        is_narrow: columns.is_narrow,
        blocks: blocks.into_iter().map(Rc::new).collect(),
        motions,
        subjects,
        list: has_list.then(|| rect(0.0, y.round(), width, list_px)),
    }
}

fn bands<'a>(rows: &'a [RowContext<'a>]) -> Vec<Band<'a>> {
    let share_a_side = |above: &RowContext<'_>, below: &RowContext<'_>| {
        matches!((&above.row.body, &below.row.body), (Body::Messages(_), Body::Messages(_)))
            && above.row.participant.part == below.row.participant.part
    };

    let mut bands: Vec<Band<'_>> = Vec::new();
    for rows in rows.chunk_by(share_a_side) {
        let [premise, ending] = [0, 1].map(|at| Vec::from_iter(rows.iter().map(|row| row.extremes()[at])));
        let least = largest([premise, ending].map(|moment| draw_band(&moment, 0.0).frame.h)).ceil();
        let (weight, most) = rows[0].stretch(least, rows.len());

        let last = &rows[rows.len() - 1];
        let above = bands.last().map(|above| above.rows[0].row);
        let margins = [rows[0].margin() + rows[0].wire_room(above), last.margin() + last.jump_px() + last.room_below()];
        bands.push(Band { rows, height: least, most: most.max(least), weight, margins });
    }
    bands
}

/// Adds `spare` height to the `bands` in proportion to their weights. What one cannot use goes to the others.
fn share_out(bands: &mut [Band<'_>], mut spare: f64) {
    for _ in 0..bands.len() {
        let weights: f64 = bands.iter().filter(|band| band.height < band.most).map(|band| band.weight).sum();
        let unit = spare.max(0.0) / weights.max(f64::EPSILON);
        for band in bands.iter_mut() {
            let added = (unit * band.weight).min(band.most - band.height);
            band.height += added;
            spare -= added;
        }
    }
}

/// Draws a band at this `height`, or as much higher as its contents need.
fn draw_band(rows: &[RowContext<'_>], height: f64) -> Block {
    let context = &rows[0];
    let block = match &context.row.body {
        Body::Messages(_) => return messages::draw(rows, height),
        Body::Log(_) | Body::Lane(_) | Body::Tally(_) | Body::Shelf(_) => context.records(height),
        Body::Group(group) => context.group(group, height),
        Body::Cards(cards) => context.cards(cards, height),
        Body::Lines(lines) => context.text_lines(lines, height),
        Body::Plot(plot) => context.plot(plot, height),
        Body::Bands(bands) => context.bands(bands, height),
        Body::Nodes(drawn) => context.under_head(height, |size| nodes::draw(context, drawn, size)),
        Body::Traffic(drawn) => context.under_head(height, |size| traffic::draw(context, drawn, size)),
        Body::System(drawn) => system::draw(context, drawn, height),
        Body::Tiers(drawn) => tiers::draw(context, drawn),
        Body::Scene(_) => context.under_head(height, |(width, height)| {
            let frame = rect(0.0, 0.0, width, height.max(context.pick(420.0, 380.0)));
            Block::slot(BlockKind::Backdrop, frame, Slot::Scene).class("dr-scene")
        }),
    };
    context.finish(block)
}

impl<'a> RowContext<'a> {
    pub(crate) fn new(staging: &'a Staging, columns: &'a Columns, row: &'a Row) -> Self {
        let [premise, ending] =
            staging.extremes.each_ref().map(|picture| picture.rows.iter().find(|it| it.id == row.id).unwrap_or(row));
        Self { staging, columns, row, premise, ending }
    }

    /// Returns this row at the step's premise and at its ending.
    fn extremes(&self) -> [Self; 2] {
        [self.premise, self.ending].map(|row| Self { row, ..*self })
    }

    pub(crate) fn is_narrow(&self) -> bool {
        self.columns.is_narrow
    }

    pub(crate) fn pick<T>(&self, wide: T, narrow: T) -> T {
        if self.is_narrow() { narrow } else { wide }
    }

    /// Returns the name by which wires and callouts find an `item` of this row.
    pub(crate) fn item(&self, item: &str) -> String {
        self.row.place(Spot::Item(item.into())).to_string()
    }

    /// Returns the name of the previous try, and this row at its ending.
    fn previous(&self) -> Option<(&String, &Row)> {
        let (name, picture) = self.staging.previous.as_ref()?;
        Some((name, picture.rows.iter().find(|row| row.id == self.row.id)?))
    }

    fn quiet(&self) -> Option<&str> {
        self.staging.quiet.iter().find(|(id, _)| *id == self.row.id).map(|(_, text)| text.as_str())
    }

    /// Gives the row's `block` its name, and its description for screen readers.
    pub(crate) fn finish(&self, block: Block) -> Block {
        let description = [self.row.participant.to_string()].into_iter().chain(self.row.marks());
        block.class("dr-row").named(&self.row.id).described(description)
    }

    fn name(&self) -> Name<'a> {
        let participant = &self.row.participant;
        let glyph = match self.row.body {
            Body::Tally(_) => "check",
            Body::Shelf(_) if participant.part.starts_with("row:") => "external",
            Body::Bands(ref bands) if bands.iter().all(|band| band.scale.is_none()) => "clock",
            Body::Plot(_) | Body::Bands(_) => "pulse",
            Body::Lines(_) if participant.part.starts_with("row:") => "book",
            _ => style::glyph(participant),
        };
        let wide_px = if self.is_strip() { 15.0 } else { 18.0 };
        Name::new(participant, self.pick(wide_px, 14.0)).glyph(glyph).glyph_if(!participant.name.is_empty())
    }

    /// Draws a row without a background: its name and its control, and below them the `body` for the size that is left.
    fn under_head(&self, height: f64, body: impl FnOnce(Size) -> Block) -> Block {
        let head = self.head_line(self.columns.width);
        let top = if head.frame.h > 0.0 { head.frame.h + 5.0 } else { 0.0 };
        let body = body((self.columns.width, height - top)).at(0.0, top);
        Block::group(rect(0.0, 0.0, self.columns.width, body.frame.bottom()), [head, body])
    }

    /// Draws a row as [`Self::under_head`] does, but with a part's background and padding.
    fn in_part(&self, class: &str, height: f64, body: impl FnOnce(Size) -> Block) -> Block {
        let Columns { width, padding, .. } = *self.columns;
        let edge = self.pick(7.0, 5.0);
        let head = self.head_line(width - 2.0 * padding).at(padding, edge);
        let top = head.frame.bottom() + self.pick(5.0, 3.0);
        let body = body((width - 2.0 * padding, height - top - edge)).at(padding, top);
        let frame = rect(0.0, 0.0, width, body.frame.bottom() + edge);
        style::surface(&self.row.participant, frame, class).with([head, body])
    }

    /// Returns the weight with which the row takes spare height, and the greatest height that it can use. Its band has
    /// `count` rows, including this one, and needs the height `least`.
    fn stretch(&self, least: f64, count: usize) -> (f64, f64) {
        match &self.row.body {
            Body::Log(_) | Body::Shelf(_) => (2.0, least + 24.0),
            Body::Lane(_) => (1.0, least + 20.0),
            Body::Tally(_) => (0.5, least + 10.0),
            Body::Messages(_) => (4.0, if count > 1 { 480.0 } else { 380.0 }),
            Body::Group(_) => (3.0, 460.0),
            Body::Cards(cards) if cards.is_empty() => (0.0, least),
            Body::Cards(_) => (1.0, 96.0),
            Body::Lines(_) if self.has_row(|body| matches!(body, Body::Nodes(_))) => (0.0, least),
            Body::Lines(_) => (1.0, 260.0),
            Body::Plot(_) if self.is_strip() => (1.0, 160.0),
            Body::Plot(_) => (3.0, 380.0),
            Body::Bands(bands) => match bands.iter().filter(|band| band.scale.is_some()).count() {
                lines @ 1.. if !self.is_strip() => (2.0, if lines > 1 { 340.0 } else { 220.0 }),
                _ => (0.0, least),
            },
            Body::Nodes(drawn) => (3.0, nodes::most_px(self, drawn, least)),
            Body::Traffic(_) => (6.0, 400.0),
            Body::System(_) => (1.0, 580.0),
            Body::Tiers(_) => (0.0, least),
            Body::Scene(_) => (8.0, 1000.0),
        }
    }

    fn has_row(&self, is_it: impl Fn(&Body) -> bool) -> bool {
        self.staging.picture.rows.iter().any(|row| is_it(&row.body))
    }

    /// Returns the free space that the row has both above and below it.
    fn margin(&self) -> f64 {
        match self.row.body {
            Body::System(_) | Body::Tiers(_) => 0.0,
            _ if self.staging.setting == Setting::Map => 9.0,
            _ => self.pick(4.0, 3.0),
        }
    }

    /// Returns the further space that a wire needs between the row `above` and this one.
    fn wire_room(&self, above: Option<&Row>) -> f64 {
        let is_wired = matches!(
            (above.map(|row| &row.body), &self.row.body),
            (Some(Body::Cards(_) | Body::Lane(_) | Body::Shelf(_)), Body::Log(_))
                | (Some(Body::Log(_)), Body::Lane(_) | Body::Shelf(_))
        );
        let is_cramped = self.is_narrow() && self.staging.has_knobs;
        if is_wired && self.staging.setting == Setting::Step && !is_cramped { 12.0 } else { 0.0 }
    }

    /// Returns the wires within the row, with their flights.
    fn motion(&self, frames: &Frames<'_>) -> Option<Motion> {
        let frame: Rect = frames.get(&self.row.id)?;
        match &self.row.body {
            Body::Nodes(drawn) => Some(nodes::motion(self, drawn, frames)),
            Body::System(drawn) => Some(system::motion(self, drawn, frames)),
            Body::Tiers(drawn) => Some(tiers::motion(self, drawn, frame)),
            _ => None,
        }
    }
}
