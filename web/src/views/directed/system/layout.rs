//! The orientation of a system, and how much of its contents each part has space for.

use lab_picture::{
    rows::Tile,
    system::{Contents, DataStore, Stored, System},
};

use crate::views::{
    directed::{NARROW_PX, geometry::text_width},
    motion::system::Arrangement,
};

/// The least widths in a line of an actor and of a log. With less, the lines become columns.
const LEAST_PX: (f64, f64) = (140.0, 240.0);
/// The same on the map, whose actors have buttons, and which has too little height for long columns.
const LEAST_ON_MAP_PX: (f64, f64) = (165.0, 92.0);
/// The width in a line of a table, and of a minor log.
const SMALL_PX: f64 = 150.0;
/// The number of lines of text that a column has space for.
const COLUMN_LINES: usize = 26;
/// The space between two data stores, and around those of an area.
const SPACING_PX: f64 = 12.0;
/// The width of a log apart from its records: its padding, the mark of earlier records, and the free slot.
const LOG_FRAME_PX: f64 = 76.0;
/// The width of the name that stands before a log in a wide column.
const NAME_PX: f64 = 104.0;

pub(super) struct Layout {
    pub arrangement: Arrangement,
    log_px: f64,
    small_px: f64,
    /// The number of lines in a list of records.
    log_lines: usize,
    pub table_rows: usize,
}

impl Layout {
    pub(crate) fn new(system: &System, width: f64, is_on_map: bool) -> Self {
        let data_stores = system.data_stores.len();
        let small =
            system.data_stores.iter().filter(|it| it.is_minor || matches!(it.contents, Contents::Rows(_))).count();
        let areas = system.data_stores.chunk_by(|a, b| a.area == b.area).count();
        let free = width - SPACING_PX * (data_stores + 2 * areas).saturating_sub(1) as f64;
        let small_px = SMALL_PX.min(free / data_stores.max(1) as f64);
        let level_log_px = (free - small_px * small as f64) / (data_stores - small).max(1) as f64;

        let (actor_px, least_log_px) = if is_on_map { LEAST_ON_MAP_PX } else { LEAST_PX };
        let is_crowded = level_log_px < least_log_px || width < actor_px * system.actors.len() as f64;
        let (arrangement, log_px) = match () {
            () if width < NARROW_PX => (Arrangement::Lists, 0.39 * width),
            () if is_crowded => (Arrangement::Columns, 0.5 * width),
            () => (Arrangement::Lines, level_log_px),
        };
        let headings = 3 * (data_stores + small) + 2 * areas;
        let log_lines = (COLUMN_LINES.saturating_sub(headings) / (data_stores - small).max(1)).clamp(2, 6);

        let tables: usize = system.actors.iter().map(|actor| actor.tables.len()).sum();
        let spare_lines = COLUMN_LINES.saturating_sub(3 * system.actors.len() + 2 * tables);
        let table_rows = if arrangement == Arrangement::Lines { 4 } else { (spare_lines / tables.max(1)).clamp(2, 4) };
        Self { arrangement, log_px, small_px, log_lines, table_rows }
    }

    pub(crate) fn style(&self) -> String {
        format!(
            "--log:{:.0}px;--small:{:.0}px;--name:{NAME_PX}px;--lines:{}",
            self.log_px, self.small_px, self.log_lines
        )
    }

    pub(crate) fn tile_px(&self, tile: &Tile) -> f64 {
        let (font_px, least) = if self.arrangement == Arrangement::Lists { (13.0, 40.0) } else { (14.0, 54.0) };
        let key_px = text_width(tile.key.as_deref().unwrap_or_default(), 13.0).min(2.0 * least);
        let ems = tile.value.chars().map(|letter| match letter {
            'A'..='Z' | 'm' | 'w' => 0.8,
            'i' | 'j' | 'l' | ' ' | '.' | ',' | ':' | '"' | '{' | '}' => 0.42,
            _ => 0.58,
        });
        ((ems.sum::<f64>() * font_px).max(key_px) + 6.0).max(least).round()
    }

    /// Returns the number of the oldest records of `data_store` that do not fit.
    pub(crate) fn folded(&self, data_store: &DataStore) -> usize {
        let Contents::Records(records, _) = &data_store.contents else { return 0 };
        let log_px = match self.arrangement {
            Arrangement::Lists => {
                return records.len().saturating_sub(if data_store.is_minor { 2 } else { self.log_lines });
            }
            Arrangement::Columns => self.log_px - NAME_PX,
            Arrangement::Lines if data_store.is_minor => self.small_px,
            Arrangement::Lines => self.log_px,
        };

        let mut used = LOG_FRAME_PX;
        let fits = |record: &&Stored| {
            used += self.record_px(record) + 3.0;
            used <= log_px
        };
        records.len().saturating_sub(records.iter().rev().take_while(fits).count().max(1))
    }

    pub(crate) fn record_px(&self, record: &Stored) -> f64 {
        self.tile_px(&record.tile).max(text_width(&record.remark, 12.5).round())
    }
}
