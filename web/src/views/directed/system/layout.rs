//! The orientation of a system, and how much of its contents each part has space for.

use lab_picture::{
    rows::Tile,
    system::{Contents, Station, Stored, System},
};

use crate::views::directed::geometry::{NARROW_PX, text_width};

/// The least widths in a line of an actor, of one with buttons, and of a log. With less, the lines become columns.
const ACTOR_PX: f64 = 140.0;
const CONTROLLED_ACTOR_PX: f64 = 165.0;
const LOG_PX: f64 = 190.0;
const TABLE_PX: f64 = 156.0;
/// The space between two stations, and around those of an area.
const SPACING_PX: f64 = 12.0;
/// The width of a log apart from its records: its padding, the mark of earlier records, and the free slot.
const LOG_FRAME_PX: (f64, f64) = (66.0, 32.0);

pub(super) struct Layout {
    pub is_upright: bool,
    is_narrow: bool,
    log_px: f64,
    /// The number of lines over which a log's records may wrap.
    log_lines: usize,
    pub table_rows: usize,
}

impl Layout {
    pub fn new(system: &System, width: f64, has_controls: bool) -> Self {
        let stations = system.stations.len();
        let tables = system.stations.iter().filter(|it| matches!(it.contents, Contents::Rows(_))).count();
        let areas = system.stations.chunk_by(|a, b| a.area == b.area).count();
        let free = width - TABLE_PX * tables as f64 - SPACING_PX * (stations + 2 * areas - stations.min(1)) as f64;
        let level_log_px = free / (stations - tables).max(1) as f64;

        let is_narrow = width < NARROW_PX;
        let actor_px = if has_controls { CONTROLLED_ACTOR_PX } else { ACTOR_PX };
        let is_upright = is_narrow || level_log_px < LOG_PX || width < actor_px * system.actors.len() as f64;
        let held = system.actors.iter().map(|actor| actor.tables.len()).sum::<usize>();
        Self {
            is_upright,
            is_narrow,
            log_px: if is_upright { 0.46 * width } else { level_log_px },
            log_lines: if is_narrow { (6 / stations.max(1)).clamp(1, 4) } else { 1 },
            table_rows: match system.actors.len() + 2 * held {
                _ if !is_upright => 4,
                ..=6 => 4,
                7 => 3,
                _ => 2,
            },
        }
    }

    pub fn style(&self) -> String {
        format!("--log:{:.0}px;--table:{TABLE_PX}px;--lines:{}", self.log_px, self.log_lines)
    }

    pub fn tile_px(&self, tile: &Tile) -> f64 {
        let (font_px, least) = if self.is_narrow { (13.0, 40.0) } else { (14.0, 54.0) };
        let key_px = text_width(tile.key.as_deref().unwrap_or_default(), 13.0).min(2.0 * least);
        (text_width(&tile.value, font_px).max(key_px) + 6.0).max(least).round()
    }

    /// Returns the number of the oldest records of `station` that do not fit.
    pub fn folded(&self, station: &Station) -> usize {
        let Contents::Records(records, _) = &station.contents else { return 0 };
        let line_px = self.log_px - if self.is_narrow { LOG_FRAME_PX.1 } else { LOG_FRAME_PX.0 };
        let mut lines = 1;
        let mut used = 0.0;
        let fits = |record: &&Stored| {
            let px = self.record_px(record) + 3.0;
            if used > 0.0 && used + px > line_px {
                lines += 1;
                used = 0.0;
            }
            used += px;
            lines <= self.log_lines
        };
        records.len() - records.iter().rev().take_while(fits).count()
    }

    pub fn record_px(&self, record: &Stored) -> f64 {
        self.tile_px(&record.tile).max(text_width(&record.remark, 12.0).round())
    }
}
