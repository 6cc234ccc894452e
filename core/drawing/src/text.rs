//! Text in a drawing, and an estimate of the space that it takes.
//!
//! The browser breaks the lines, in whichever font it has. The estimate gives each letter the greater of its widths in
//! Arial and in Roboto, so the usual fonts of user interfaces need about the space that a layout gives them, or less.
//! The style sheet sets the letters of a wider font closer together.

use lab_picture::{frame::Timer, quorum::VoterCount};

use crate::{
    block::{Block, BlockKind},
    geometry::{Rect, Size, largest, rect},
};

/// The widths of the ASCII characters from the space on, in hundredths of the font size.
const REGULAR: [u8; 95] = [
    28, 28, 35, 62, 56, 89, 67, 19, 34, 35, 43, 58, 28, 33, 28, 41, 56, 56, 56, 56, 56, 56, 56, 56, 56, 56, 28, 28, 58,
    58, 58, 56, 102, 67, 67, 72, 72, 67, 61, 78, 72, 28, 55, 67, 56, 87, 72, 78, 67, 78, 72, 67, 61, 72, 67, 94, 67,
    67, 61, 28, 41, 28, 47, 56, 33, 56, 56, 52, 56, 56, 35, 56, 56, 24, 24, 51, 24, 88, 56, 57, 56, 57, 34, 52, 33, 56,
    50, 75, 50, 50, 50, 34, 26, 34, 68,
];
const BOLD: [u8; 95] = [
    28, 33, 47, 60, 57, 89, 72, 24, 35, 35, 45, 58, 28, 39, 29, 37, 57, 57, 57, 57, 57, 57, 57, 57, 57, 57, 33, 33, 58,
    58, 58, 61, 98, 72, 72, 72, 72, 67, 61, 78, 72, 29, 56, 72, 61, 88, 72, 78, 67, 78, 72, 67, 62, 72, 67, 94, 67, 67,
    61, 33, 42, 33, 58, 56, 33, 56, 61, 56, 61, 56, 36, 61, 61, 28, 28, 56, 28, 89, 61, 61, 61, 61, 39, 56, 34, 61, 56,
    78, 56, 56, 51, 39, 28, 39, 65,
];
/// The width of a letter of code, as a share of its size.
const MONOSPACE_EMS: f64 = 0.602;
/// No text is smaller.
pub(crate) const SMALLEST_PX: f64 = 13.0;
/// The style sheet has the same three values. The first is the space that the class `is-tight` takes from each letter.
const TIGHT_EMS: f64 = 0.04;
const LINE_HEIGHT: f64 = 1.2;
const RUN_GAP_PX: f64 = 5.0;

/// Runs that flow like words. Together, they are centred between the top and the bottom of their box.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Text {
    pub runs: Vec<Run>,
    pub align: Align,
    pub wrap: Wrap,
    /// The free space at the left and at the right of the box.
    pub padding: f64,
}

/// A piece of text in one style, or an icon.
#[derive(Clone, Debug, PartialEq)]
pub struct Run {
    pub content: RunContent,
    /// The font size, or the size of the icon.
    pub px: f64,
    pub is_bold: bool,
    pub class: &'static str,
    /// The free space at its left and at its right, which has its background.
    pub padding: f64,
    pub starts_line: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub enum RunContent {
    /// Text that is shown as it is, such as a record's value.
    Plain(String),
    /// A lesson's words, which may have code between backticks.
    Markdown(String),
    Code(String),
    Glyph(&'static str),
    /// A time-out as a ring that drains, with the name of what ends with it.
    Ring(Timer, &'static str),
    /// A seat for each voter, of which the counted ones are taken.
    Seats(VoterCount),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Align {
    #[default]
    Left,
    Center,
    Right,
}

/// The handling of a run that is wider than its box.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Wrap {
    #[default]
    BetweenWords,
    /// It also breaks within a word that has a line to itself.
    Anywhere,
    Never,
    /// It ends with an ellipsis.
    Cut,
}

impl Text {
    fn of(content: RunContent, px: f64) -> Self {
        let is_empty = matches!(&content, RunContent::Plain(it) | RunContent::Markdown(it) | RunContent::Code(it) if it.is_empty());
        let run = Run { content, px, is_bold: false, class: "", padding: 0.0, starts_line: false };
        Self { runs: if is_empty { Vec::new() } else { vec![run] }, ..Self::default() }
    }

    pub(crate) fn plain(text: impl Into<String>, px: f64) -> Self {
        Self::of(RunContent::Plain(text.into()), px)
    }

    pub(crate) fn markdown(text: &str, px: f64) -> Self {
        Self::of(RunContent::Markdown(text.into()), px)
    }

    pub(crate) fn code(text: impl Into<String>, px: f64) -> Self {
        Self::of(RunContent::Code(text.into()), px)
    }

    pub(crate) fn glyph(name: &'static str, px: f64) -> Self {
        Self::of(RunContent::Glyph(name), px)
    }

    /// Returns an icon, or no text if there is none.
    pub(crate) fn any_glyph(name: Option<&'static str>, px: f64) -> Self {
        name.map(|name| Self::glyph(name, px)).unwrap_or_default()
    }

    pub(crate) fn ring(timer: Timer, name: &'static str) -> Self {
        Self::of(RunContent::Ring(timer, name), 19.0)
    }

    pub(crate) fn seats(count: VoterCount) -> Self {
        Self::of(RunContent::Seats(count), 14.0)
    }

    pub(crate) fn bold(self) -> Self {
        self.bold_if(true)
    }

    pub(crate) fn bold_if(mut self, is_bold: bool) -> Self {
        self.runs.iter_mut().for_each(|run| run.is_bold = is_bold);
        self
    }

    pub(crate) fn class(mut self, class: &'static str) -> Self {
        self.runs.iter_mut().for_each(|run| run.class = class);
        self
    }

    /// Gives each run a background, which `class` draws, and `padding` at both of its sides.
    pub(crate) fn pill(mut self, class: &'static str, padding: f64) -> Self {
        self.runs.iter_mut().for_each(|run| run.padding = padding);
        self.class(class)
    }

    /// Appends `next`, in the same line if it fits there.
    pub(crate) fn then(mut self, next: Self) -> Self {
        self.runs.extend(next.runs);
        self
    }

    /// Appends `next` in a new line.
    pub(crate) fn above(self, mut next: Self) -> Self {
        if let Some(first) = next.runs.first_mut() {
            first.starts_line = !self.runs.is_empty();
        }
        self.then(next)
    }

    pub(crate) fn align(self, align: Align) -> Self {
        Self { align, ..self }
    }

    pub(crate) fn centered(self) -> Self {
        self.align(Align::Center)
    }

    pub(crate) fn wrap(self, wrap: Wrap) -> Self {
        Self { wrap, ..self }
    }

    pub(crate) fn padded(self, padding: f64) -> Self {
        Self { padding, ..self }
    }

    /// Returns the width that it needs so that no line breaks.
    pub(crate) fn width(&self) -> f64 {
        self.size(f64::INFINITY).0
    }

    pub(crate) fn height(&self, width: f64) -> f64 {
        self.size(width).1
    }

    /// Returns the size that it takes in a box of this `width`, with its padding. A long word can make it wider than
    /// that.
    pub(crate) fn size(&self, width: f64) -> Size {
        let room = width - 2.0 * self.padding;
        let may_wrap = matches!(self.wrap, Wrap::BetweenWords | Wrap::Anywhere);

        let mut lines: Vec<Size> = Vec::new();
        for run in &self.runs {
            let (w, h) = run.size(room, self.wrap);
            match lines.last_mut() {
                Some(line) if !run.starts_line && (!may_wrap || line.0 + RUN_GAP_PX + w <= room) => {
                    *line = (line.0 + RUN_GAP_PX + w, line.1.max(h));
                }
                _ => lines.push((w, h)),
            }
        }

        let widest = largest(lines.iter().map(|(w, _)| *w));
        let shown = if self.wrap == Wrap::Cut { widest.min(room) } else { widest };
        (shown + 2.0 * self.padding, lines.iter().map(|(_, h)| h).sum())
    }

    /// Returns how the browser should wrap it in a box of this `width`. Text that fits keeps its lines even in a wider
    /// font, because the box has no height for another.
    pub fn wrap_within(&self, width: f64) -> Wrap {
        if self.wrap != Wrap::Cut && self.width() <= width + 0.5 { Wrap::Never } else { self.wrap }
    }

    /// Returns the part of the box `frame` that its letters take.
    pub(crate) fn ink(&self, frame: Rect) -> Rect {
        let (w, h) = self.size(frame.w);
        let x = match self.align {
            Align::Left => frame.x,
            Align::Center => frame.mid_x() - w / 2.0,
            Align::Right => frame.right() - w,
        };
        rect(x, frame.mid_y() - h / 2.0, w, h).inset(self.padding, 0.0)
    }

    /// Returns a box without a background that shows this text.
    pub(crate) fn at(self, frame: Rect) -> Block {
        Block::new(BlockKind::Group, frame, "").text(self)
    }

    /// The same, as high as the text needs at this `width`.
    pub(crate) fn block(self, width: f64) -> Block {
        let height = self.height(width);
        self.at(rect(0.0, 0.0, width, height))
    }

    /// Returns the words without their formatting.
    pub fn words(&self) -> String {
        let words = self.runs.iter().filter_map(|run| match &run.content {
            RunContent::Plain(text) | RunContent::Code(text) => Some(text.clone()),
            RunContent::Markdown(text) => Some(text.replace(['`', '*'], "")),
            RunContent::Glyph(_) | RunContent::Ring(..) | RunContent::Seats(_) => None,
        });
        Vec::from_iter(words).join(" ")
    }
}

impl Run {
    fn size(&self, room: f64, wrap: Wrap) -> Size {
        let text = match &self.content {
            RunContent::Plain(text) | RunContent::Markdown(text) | RunContent::Code(text) => text,
            RunContent::Glyph(_) | RunContent::Ring(..) => return (self.px, self.px),
            RunContent::Seats(count) => return (count.voters as f64 * (self.px + 3.0) + 2.0, self.px),
        };
        let room = if matches!(wrap, Wrap::Never | Wrap::Cut) { f64::INFINITY } else { room - 2.0 * self.padding };
        let is_markdown = matches!(self.content, RunContent::Markdown(_));

        let tightening = if self.class.ends_with("is-tight") { TIGHT_EMS } else { 0.0 };

        let mut lines = Lines { room, breaks_words: wrap == Wrap::Anywhere, count: 1.0, ..Lines::default() };
        let mut is_code = matches!(self.content, RunContent::Code(_));
        for letter in text.chars() {
            match letter {
                '`' if is_markdown => is_code = !is_code,
                '*' if is_markdown && !is_code => {}
                _ if is_code && is_markdown => lines.add(letter, MONOSPACE_EMS * (0.9 * self.px).max(SMALLEST_PX)),
                _ if is_code => lines.add(letter, MONOSPACE_EMS * self.px),
                _ => lines.add(letter, self.px * (ems(letter, self.is_bold) - tightening)),
            }
        }
        lines.end_word();
        (lines.widest.ceil() + 2.0 * self.padding, lines.count * self.px * LINE_HEIGHT)
    }
}

/// Returns the width of `letter` as a share of the font size.
fn ems(letter: char, is_bold: bool) -> f64 {
    let table = if is_bold { &BOLD } else { &REGULAR };
    let hundredths = match letter {
        ' '..='~' => table[letter as usize - 32],
        '\u{a0}' | '·' | '‘' | '’' => 30,
        '“' | '”' => 50,
        '\u{200b}' => 0,
        // Other alphabets. Ideographs, arrows and symbols are square.
        '\u{a1}'..'\u{2014}' => 66,
        _ => 100,
    };
    f64::from(hundredths) / 100.0
}

/// Fills lines with words, as a browser does. All fields but the flag and the count are widths.
#[derive(Default)]
struct Lines {
    room: f64,
    breaks_words: bool,
    count: f64,
    widest: f64,
    line: f64,
    /// The spaces between the line's end and the word that is being read.
    spaces: f64,
    word: f64,
}

impl Lines {
    fn add(&mut self, letter: char, width: f64) {
        if matches!(letter, ' ' | '\u{200b}') {
            self.end_word();
            self.spaces += width;
            return;
        }
        if self.breaks_words && self.word + width > self.room {
            self.end_word();
        }
        self.word += width;
        if letter == '-' {
            self.end_word();
        }
    }

    fn end_word(&mut self) {
        if self.word == 0.0 {
            return;
        }
        if self.line > 0.0 && self.line + self.spaces + self.word > self.room {
            self.count += 1.0;
            self.line = self.word;
        } else {
            self.line += self.spaces + self.word;
        }
        self.widest = self.widest.max(self.line);
        self.spaces = 0.0;
        self.word = 0.0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_break_between_words_and_between_runs() {
        let text = Text::plain("Committed offset", 20.0);
        assert_eq!([200.0, 110.0, 40.0].map(|width| text.height(width)), [24.0, 48.0, 48.0]);
        assert!(text.size(40.0).0 > 90.0, "a word sticks out of a box that is too narrow");
        assert!(text.clone().wrap(Wrap::Anywhere).size(40.0).0 <= 40.0);

        let named = Text::glyph("log", 30.0).then(text.clone());
        assert_eq!([200.0, text.width() + 1.0].map(|width| named.height(width)), [30.0, 54.0]);
    }

    #[test]
    fn only_markdown_hides_its_backticks() {
        assert_eq!(Text::markdown("`ill`", 14.0).width(), Text::code("ill", 13.0).width());
        assert!(Text::plain("`ill`", 14.0).width() > Text::plain("ill", 14.0).width());
    }
}
