//! The sizes of the map. They depend on the window and on the numbers of brokers and partitions, never on their state.

/// The widths of the producers' and the groups' columns with the gaps for their wires, and of the partitions' names.
pub(super) const PRODUCERS_PX: f64 = 196.0;
pub(super) const CONSUMERS_PX: f64 = 252.0;
const LABELS_PX: f64 = 112.0;
/// The narrowest board that has the clients beside it.
const MIN_BOARD_PX: f64 = 440.0;
/// The narrowest column that holds a broker's buttons, and the narrowest that has them beside its name.
const MIN_COLUMN_PX: f64 = 82.0;
const WIDE_COLUMN_PX: f64 = 200.0;
/// The lowest row, and the lowest that has a line of text above its tiles.
const MIN_ROW_PX: f64 = 39.0;
const TALL_ROW_PX: f64 = 62.0;
const MAX_ROW_PX: f64 = 118.0;
const TILE_PX: f64 = 31.0;
const MAX_TILES: usize = 6;
/// The number of partitions that have a row however low the window is, and however high.
const ROWS: (usize, usize) = (6, 12);
/// The fewest rows above the list of all partitions, when not all have one.
const FOLDED_ROWS: usize = 3;
/// The width and height of a partition in that list.
const LIST_PX: f64 = 26.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Layout {
    /// Whether the clients stand beside the board. Otherwise they stand above and below it.
    pub has_sides: bool,
    pub board_px: f64,
    /// Whether the brokers fit side by side. Otherwise they are cards with a chip for each replica.
    pub is_grid: bool,
    pub is_column_wide: bool,
    pub rows: usize,
    pub row_px: f64,
    /// The number of places for records in a cell, the last of which is the empty slot. A chip has none.
    pub tiles: usize,
}

impl Layout {
    /// Lays out a picture whose `size` is its width and height. Its clients take `sides_px` if they may stand beside the
    /// board. `brokers` is zero if it has no grid.
    pub fn new(size: (f64, f64), is_narrow: bool, sides_px: f64, brokers: usize, partitions: usize) -> Self {
        let (width, height) = size;
        let labels_px = if is_narrow { 0.0 } else { LABELS_PX };
        let column_px = |board_px: f64| (board_px - labels_px) / brokers.max(1) as f64;
        let fits = |board_px: f64| column_px(board_px) >= MIN_COLUMN_PX;
        let beside_px = width - sides_px;
        let has_sides = sides_px > 0.0 && beside_px >= MIN_BOARD_PX && (fits(beside_px) || !fits(width - 24.0));
        let board_px = if has_sides { beside_px } else { width - 24.0 };
        let is_column_wide = column_px(board_px) >= WIDE_COLUMN_PX;

        // The controllers, the brokers' heads and feet and, without sides, the producers take the rest.
        let others_px = if is_column_wide { 150.0 } else { 180.0 } + if has_sides { 0.0 } else { 110.0 };
        let fitting = |taken_px: f64| ((height - others_px - taken_px) / MIN_ROW_PX) as usize;
        let is_folded = partitions > fitting(0.0).clamp(ROWS.0, ROWS.1);
        let list_px = if is_folded {
            LIST_PX * (0.5 + ((partitions + 10) as f64 * LIST_PX / board_px).ceil().min(4.0))
        } else {
            0.0
        };
        let rows = if is_folded { fitting(list_px).clamp(FOLDED_ROWS, ROWS.1) } else { partitions };
        let least_px = if rows <= 3 && !is_folded { TALL_ROW_PX } else { MIN_ROW_PX };
        let row_px = ((height - others_px - list_px) / rows.max(1) as f64).clamp(least_px, MAX_ROW_PX).floor();

        let inset_px = if row_px < TALL_ROW_PX { 40.0 } else { 14.0 };
        let tiles = (((column_px(board_px) - inset_px) / TILE_PX) as usize).min(MAX_TILES);
        let tiles = if tiles < 3 { 0 } else { tiles };
        Self { has_sides, board_px, is_grid: brokers > 0 && fits(board_px), is_column_wide, rows, row_px, tiles }
    }

    /// Whether a cell has a line of text above its tiles.
    pub fn is_tall(&self) -> bool {
        self.row_px >= TALL_ROW_PX
    }
}
