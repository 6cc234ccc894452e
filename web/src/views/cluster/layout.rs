//! The sizes of the map. They depend on the window, the subject and the numbers of brokers and partitions.

use lab_diagnosis::Subject;

/// The widths of the producers' and the groups' columns with the gaps for their wires, and of the partitions' names.
pub(super) const PRODUCERS_PX: f64 = 196.0;
pub(super) const CONSUMERS_PX: f64 = 252.0;
const LABELS_PX: f64 = 112.0;
/// The width of both those columns in a compact map, and the narrowest picture that has them.
const SLIM_SIDES_PX: f64 = 318.0;
const MIN_SLIM_PX: f64 = 600.0;
/// The narrowest compact map that has several rows, such as one on a tablet, and the height of a row's name.
const MIN_SEVERAL_PX: f64 = 730.0;
const NAME_PX: f64 = 13.0;
/// The lowest picture in which other partitions stand beside the subject.
const MIN_HEIGHT_PX: f64 = 300.0;
/// The narrowest board that has the clients beside it.
const MIN_BOARD_PX: f64 = 440.0;
/// The narrowest column that holds a broker's buttons, and the narrowest that has them beside its name.
const MIN_COLUMN_PX: f64 = 82.0;
const WIDE_COLUMN_PX: f64 = 200.0;
/// The lowest row, and the lowest that has a line of text above its tiles.
const MIN_ROW_PX: f64 = 39.0;
const TALL_ROW_PX: f64 = 62.0;
/// The lowest row of the subject, and the lowest of another partition, which needs no space for wires.
const SUBJECT_ROW_PX: f64 = 76.0;
const QUIET_ROW_PX: f64 = 30.0;
const MAX_ROW_PX: f64 = 118.0;
const TILE_PX: f64 = 31.0;
/// The narrowest column of a compact map that has two records, so that a gap is visible.
const TWO_RECORDS_PX: f64 = 90.0;
const MAX_TILES: usize = 6;
/// The number of partitions that have a row however low the window is, and however high.
const ROWS: (usize, usize) = (6, 12);
/// The fewest rows above the list of all partitions, when not all have one.
const FOLDED_ROWS: usize = 3;
/// The width and height of a partition in that list.
const LIST_PX: f64 = 26.0;
/// The height of the cards below the grid.
const CARDS_PX: f64 = 84.0;

/// The space of a picture, and what has to fit into it.
pub(super) struct LayoutInput<'a> {
    pub width: f64,
    pub height: f64,
    pub is_narrow: bool,
    /// The width of the clients, if they may stand beside the board.
    pub sides_px: f64,
    /// The number of brokers, or zero if the picture has no grid.
    pub brokers: usize,
    pub partitions: usize,
    /// The number of replicas of the open partition.
    pub replicas: usize,
    pub subject: Option<&'a Subject>,
    /// Whether cards of applications or of the remote tier are below the grid.
    pub has_cards: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Layout {
    /// Whether the clients stand beside the board. Otherwise they stand above and below it.
    pub has_sides: bool,
    pub board_px: f64,
    pub height_px: f64,
    /// Whether the brokers fit side by side. Otherwise they are cards with a chip for each replica.
    pub is_grid: bool,
    /// Whether the clients' cards are slim, and a partition's name is above its row. Usually only the open one has a row.
    pub is_compact: bool,
    /// Whether only the brokers of that partition have a column. The others are then cards.
    pub has_other_brokers: bool,
    pub is_column_wide: bool,
    pub rows: usize,
    pub row: Row,
    pub subject_row: Row,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Row {
    pub px: f64,
    /// The number of places for records in a cell, the last of which is the empty slot. A chip has none.
    pub tiles: usize,
}

impl Row {
    fn new(px: f64, column_px: f64, fewest_tiles: usize) -> Self {
        let inset_px = if px < TALL_ROW_PX { 40.0 } else { 14.0 };
        let tiles = (((column_px - inset_px) / TILE_PX) as usize).min(MAX_TILES);
        Self { px: px.floor(), tiles: if tiles < fewest_tiles { 0 } else { tiles } }
    }

    /// Whether a cell has a line of text above its tiles.
    pub(crate) fn is_tall(self) -> bool {
        self.px >= TALL_ROW_PX
    }
}

impl Layout {
    pub(crate) fn new(demand: &LayoutInput<'_>) -> Self {
        let whole = Self::whole(demand);
        let fits = whole.has_sides && whole.is_grid && demand.height >= MIN_HEIGHT_PX;
        if fits || demand.subject.is_none() { whole } else { Self::compact(demand).unwrap_or(whole) }
    }

    fn whole(demand: &LayoutInput<'_>) -> Self {
        let LayoutInput { width, height, is_narrow, sides_px, brokers, partitions, .. } = *demand;
        let labels_px = if is_narrow { 0.0 } else { LABELS_PX };
        let column_in = |board_px: f64| (board_px - labels_px) / brokers.max(1) as f64;
        let fits = |board_px: f64| column_in(board_px) >= MIN_COLUMN_PX;
        let beside_px = width - sides_px;
        let has_sides = sides_px > 0.0 && beside_px >= MIN_BOARD_PX && (fits(beside_px) || !fits(width - 24.0));
        let board_px = if has_sides { beside_px } else { width - 24.0 };
        let column_px = column_in(board_px);
        let is_column_wide = column_px >= WIDE_COLUMN_PX;

        // The controllers, the brokers' heads and feet and, without sides, the producers take the rest.
        let others_px = if is_column_wide { 156.0 } else { 184.0 } + if has_sides { 0.0 } else { 110.0 };
        let fitting = |taken_px: f64| ((height - others_px - taken_px) / MIN_ROW_PX) as usize;
        let is_folded = partitions > fitting(0.0).clamp(ROWS.0, ROWS.1);
        let list_px = if is_folded {
            LIST_PX * (0.5 + ((partitions + 10) as f64 * LIST_PX / board_px).ceil().min(4.0))
        } else {
            0.0
        };
        let rows = if is_folded { fitting(list_px).clamp(FOLDED_ROWS, ROWS.1) } else { partitions };

        let cards_px = if demand.has_cards && demand.subject.is_some() { CARDS_PX } else { 0.0 };
        let rows_px = height - others_px - list_px - cards_px;
        let even_px = (rows_px / rows.max(1) as f64).min(MAX_ROW_PX);
        let row_px = match demand.subject {
            Some(Subject::Partition(_)) if even_px < SUBJECT_ROW_PX => {
                ((rows_px - SUBJECT_ROW_PX) / (rows.max(2) - 1) as f64).max(QUIET_ROW_PX)
            }
            None if rows <= 3 && !is_folded => even_px.max(TALL_ROW_PX),
            _ => even_px.max(MIN_ROW_PX),
        };

        Self {
            has_sides,
            board_px,
            height_px: height,
            is_grid: brokers > 0 && fits(board_px),
            is_compact: false,
            has_other_brokers: false,
            is_column_wide,
            rows,
            row: Row::new(row_px, column_px, 3),
            subject_row: Row::new(if even_px < SUBJECT_ROW_PX { SUBJECT_ROW_PX } else { even_px }, column_px, 2),
        }
    }

    /// Returns `None` if not even the replicas of one partition fit side by side.
    fn compact(demand: &LayoutInput<'_>) -> Option<Self> {
        let has_sides = demand.width >= MIN_SLIM_PX;
        let board_px = demand.width - if has_sides { SLIM_SIDES_PX } else { 8.0 };
        let columns = [demand.brokers, demand.replicas]
            .into_iter()
            .find(|count| *count > 0 && board_px / *count as f64 >= MIN_COLUMN_PX)?;
        let column_px = board_px / columns as f64;

        let rows_px = demand.height - if has_sides { 170.0 } else { 350.0 };
        let has_all = demand.width >= MIN_SEVERAL_PX
            && columns == demand.brokers
            && demand.partitions as f64 * (TALL_ROW_PX + NAME_PX) <= rows_px;
        let rows = if has_all { demand.partitions.max(1) } else { 1 };
        let least_px = if has_all { TALL_ROW_PX } else { SUBJECT_ROW_PX };
        let mut row = Row::new((rows_px / rows as f64 - NAME_PX).clamp(least_px, MAX_ROW_PX), column_px, 2);
        if column_px >= TWO_RECORDS_PX {
            row.tiles = row.tiles.max(3);
        }

        Some(Self {
            has_sides,
            board_px,
            height_px: demand.height,
            is_grid: true,
            is_compact: true,
            has_other_brokers: columns < demand.brokers,
            is_column_wide: column_px >= WIDE_COLUMN_PX,
            rows,
            row,
            subject_row: row,
        })
    }
}
