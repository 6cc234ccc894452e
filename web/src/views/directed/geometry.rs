//! The widths of a picture's columns. The style sheet gets them from here, so that marks between rows line up.

use lab_lessons::directed::picture::{Axis, Body, Picture, Row};

use super::NARROW_PX;

/// A narrow picture shows context only up to this number of columns.
const NARROW_COLUMNS: i64 = 5;
/// Fewer columns would make tiles too wide, and leave no space for a callout beside them.
const MIN_COLUMNS: i64 = 4;

pub(super) struct Geometry {
    pub width: f64,
    pub is_narrow: bool,
    pub columns: i64,
    /// The space between a row's edge and its content.
    pub padding: f64,
    /// The widths of the column for names, and of those for the records that are folded before and after.
    pub head: f64,
    pub before: f64,
    after: f64,
}

impl Geometry {
    pub fn new(width: f64, picture: &Picture, ending: &Picture) -> Self {
        let is_narrow = width < NARROW_PX;
        let (padding, head, fold) = if is_narrow { (6.0, 0.0, 30.0) } else { (16.0, 164.0, 50.0) };
        let mut this = Self { width, is_narrow, columns: MIN_COLUMNS, padding, head, before: 0.0, after: 0.0 };
        for row in picture.rows.iter().chain(&ending.rows) {
            let (count, before, after) = match (&row.body, row.axis) {
                (Body::Log(log), Some(axis)) => {
                    let first = this.first(axis);
                    (axis.end - first, first > log.start_offset, log.end_offset > axis.end)
                }
                (Body::Shelf(shelf), _) => (shelf.tiles.len() as i64, shelf.folded > 0, false),
                _ => continue,
            };
            this.columns = this.columns.max(count);
            this.before = this.before.max(if before || !is_narrow { fold } else { 0.0 });
            this.after = this.after.max(if after { fold } else { 0.0 });
        }
        this
    }

    pub fn style(&self) -> String {
        let Self { columns, padding, head, before, after, .. } = self;
        format!("--n:{columns};--pad:{padding}px;--head:{head}px;--before:{before}px;--after:{after}px")
    }

    /// Returns the offset of the first column.
    pub fn first(&self, axis: Axis) -> i64 {
        if self.is_narrow { (axis.end - NARROW_COLUMNS).clamp(axis.first, axis.subject) } else { axis.first }
    }

    /// Returns the column of `offset` in `row`, which may lie outside the picture.
    pub fn column(&self, row: &Row, offset: i64) -> i64 {
        offset - row.axis.map_or(0, |axis| self.first(axis))
    }

    /// Returns how many of `count` cards stand in one line. Several lines are filled evenly.
    pub fn cards_in_line(&self, count: usize) -> usize {
        let most = match () {
            () if !self.is_narrow => 6,
            () if count == 4 => 4,
            () => 3,
        };
        count.div_ceil(count.div_ceil(most).max(1)).max(1)
    }

    pub fn column_width(&self) -> f64 {
        (self.width - 2.0 * self.padding - self.head - self.before - self.after) / self.columns as f64
    }

    /// Returns the distance of a column's left edge from the picture's. Half a column further is its middle.
    pub fn x(&self, column: f64) -> f64 {
        self.padding + self.head + self.before + column.clamp(-0.3, self.columns as f64 + 0.3) * self.column_width()
    }
}

/// Estimates the width of `text` at `font_px`, on the generous side.
pub(super) fn text_width(text: &str, font_px: f64) -> f64 {
    text.chars().count() as f64 * font_px * 0.56
}

/// Returns the style that puts a mark into `count` columns from `column` on.
pub(super) fn cell(column: i64, count: i64) -> String {
    format!("grid-column:{} / span {count}", column + 3)
}
