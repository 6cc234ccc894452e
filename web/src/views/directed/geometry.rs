//! The widths of a picture's columns. The style sheet gets them from here, so that marks between rows line up.

use lab_lessons::step::picture::{Axis, Body, Row};

use super::{NARROW_PX, PictureProps};

/// A narrow picture shows context only up to this number of columns.
const NARROW_COLUMNS: i64 = 5;
/// Fewer columns would make tiles too wide, and leave no space for a callout beside them.
const MIN_COLUMNS: i64 = 4;
/// The least and most width beside the rows that an actor takes with its wire, and that a card takes.
const SIDE_PX: [[f64; 2]; 2] = [[164.0, 200.0], [232.0, 280.0]];
/// The least width of a column for which actors stand beside the rows, and that from which they get more than they need.
const COLUMN_PX: [f64; 2] = [66.0, 92.0];
/// The least width of rows without columns for which actors stand beside them, and that of messages.
const LEAST_ROWS_PX: [f64; 2] = [480.0, 620.0];
/// The width before the first column where nothing is folded there, and actors need the space.
const BARE_FOLD_PX: f64 = 14.0;

#[derive(Clone, Copy)]
pub(super) struct Geometry {
    /// The width of the rows.
    pub width: f64,
    /// The widths to the left and right of the rows.
    pub sides: [f64; 2],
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
    pub(crate) fn new(width: f64, props: &PictureProps) -> Self {
        let is_narrow = width < NARROW_PX;
        let (padding, head, fold) = if is_narrow { (6.0, 0.0, 30.0) } else { (16.0, 164.0, 50.0) };
        let least_fold = match () {
            () if is_narrow => 0.0,
            () if props.surroundings.sides.contains(&true) => BARE_FOLD_PX,
            () => fold,
        };

        let mut this =
            Self { width, sides: [0.0; 2], is_narrow, columns: MIN_COLUMNS, padding, head, before: 0.0, after: 0.0 };
        for row in props.picture.rows.iter().chain(props.extremes.iter().flat_map(|it| &it.rows)) {
            let (count, before, after) = match (&row.body, row.axis) {
                (Body::Log(log), Some(axis)) => {
                    let first = this.first(axis);
                    (axis.end - first, first > log.start_offset, log.end_offset > axis.end)
                }
                (Body::Shelf(shelf), _) => (shelf.tiles.len() as i64, shelf.folded > 0, false),
                _ => continue,
            };
            this.columns = this.columns.max(count);
            this.before = this.before.max(if before { fold } else { least_fold });
            this.after = this.after.max(if after { fold } else { 0.0 });
        }

        // Records come and go on the right, so that side has priority.
        for is_left in [false, true] {
            this.add_side(props, is_left);
        }
        this
    }

    /// Takes a side for the actors there, if the rows stay wide enough.
    fn add_side(&mut self, props: &PictureProps, is_left: bool) {
        let index = usize::from(!is_left);
        let has_card = props.surroundings.actors.iter().flatten().any(|it| it.is_left == is_left && it.is_card());
        let [least, most] = SIDE_PX[usize::from(has_card)];

        let rows = &props.picture.rows;
        let has_messages = rows.iter().any(|row| matches!(row.body, Body::Messages(_)));
        let spare = |column_px: f64| {
            let spare = self.width - LEAST_ROWS_PX[usize::from(has_messages)];
            let has_columns = rows.iter().any(|row| row.axis.is_some());
            if has_columns { spare.min((self.column_width() - column_px) * self.columns as f64) } else { spare }
        };
        let fits = spare(COLUMN_PX[0]) >= least && !self.is_narrow;
        if props.surroundings.sides[index] && fits {
            self.sides[index] = spare(COLUMN_PX[1]).clamp(least, most).floor();
            self.width -= self.sides[index];
        }
    }

    /// Returns the geometry of a chart, which has no actor beside it and so takes the sides too.
    pub(crate) fn widened(&self) -> Self {
        Self { width: self.width + self.sides[0] + self.sides[1], ..*self }
    }

    pub(crate) fn has_side(&self, is_left: bool) -> bool {
        self.sides[usize::from(!is_left)] > 0.0
    }

    pub(crate) fn style(&self) -> String {
        let Self { columns, padding, head, before, after, sides: [left, right], .. } = self;
        format!(
            "--n:{columns};--pad:{padding}px;--head:{head}px;--before:{before}px;--after:{after}px;\
             --left-side:{left}px;--right-side:{right}px"
        )
    }

    /// Returns the offset of the first column.
    pub(crate) fn first(&self, axis: Axis) -> i64 {
        if self.is_narrow { (axis.end - NARROW_COLUMNS).clamp(axis.first, axis.subject) } else { axis.first }
    }

    /// Returns the column of `offset` in `row`, which may lie outside the picture.
    pub(crate) fn column(&self, row: &Row, offset: i64) -> i64 {
        offset - row.axis.map_or(0, |axis| self.first(axis))
    }

    /// Returns how many of `count` cards stand in one line. Several lines are filled evenly.
    pub(crate) fn cards_in_line(&self, count: usize) -> usize {
        let most = match () {
            () if !self.is_narrow => 6,
            () if count == 4 => 4,
            () => 3,
        };
        count.div_ceil(count.div_ceil(most).max(1)).max(1)
    }

    pub(crate) fn column_width(&self) -> f64 {
        (self.width - 2.0 * self.padding - self.head - self.before - self.after) / self.columns as f64
    }

    /// Returns the distance of a column's left edge from the picture's. Half a column further is its middle.
    pub(crate) fn x(&self, column: f64) -> f64 {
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
