//! The dimensions of log strips, and the position of an offset on one.

use crate::state::model::Strip;

/// The dimensions of a log strip: the drawing of one replica's log as a row of cells, one per record. Only the newest
/// records get cells wide enough for a label.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Size {
    /// How many of a log's newest records are drawn as wide, labelled cells. Each cell takes `wide_pitch` pixels.
    pub wide: i64,
    pub wide_pitch: f64,
    /// The number of older records that a log drawing shows as narrow, unlabelled cells, each `pitch` pixels wide. The
    /// newer records follow on the right, in wide cells.
    pub narrow: i64,
    pub pitch: f64,
    /// How many of a replica's newest records are drawn if it is too far behind to appear on the offset axis that the
    /// partition's replicas share.
    pub tail: i64,
    /// The top y position, in pixels, of the frame that surrounds the records in the drawing of a log.
    pub top: f64,
    pub height: f64,
    /// The vertical padding in pixels between the record cells and the border around them.
    pub inset: f64,
    pub labels: bool,
    pub keys: bool,
    /// A log end offset below this value is labelled with a prefix, as in "LEO 42". Larger offsets show only the
    /// number, to save space.
    pub word_below: i64,
}

impl Size {
    pub const BIG: Self = Self {
        wide: 6,
        wide_pitch: 22.0,
        narrow: 4,
        pitch: 7.0,
        tail: 4,
        top: 15.0,
        height: 20.0,
        inset: 2.0,
        labels: true,
        keys: false,
        word_below: 100,
    };
    pub const LITTLE: Self = Self {
        wide: 0,
        narrow: 26,
        pitch: 7.0,
        tail: 8,
        top: 1.0,
        height: 12.0,
        labels: false,
        word_below: 0,
        ..Self::BIG
    };
    /// The dimensions of the compact log drawing that a broker's card uses for unselected partitions. Records are
    /// labelled, but the high watermark and log end offset are not.
    pub const LOW: Self = Self { top: 1.0, height: 14.0, inset: 1.0, labels: false, ..Self::BIG };
    /// The dimensions of a one-line log drawing without labels, which fits beside the partition's name on a broker's
    /// card.
    pub const FLAT: Self = Self { narrow: 16, pitch: 6.0, ..Self::LITTLE };
    pub const KEYS: Self = Self {
        wide: 18,
        wide_pitch: 22.0,
        narrow: 0,
        tail: 8,
        height: 22.0,
        keys: true,
        word_below: 1000,
        ..Self::BIG
    };
    pub const PHONE: Self = Self {
        wide: 8,
        wide_pitch: 24.0,
        narrow: 6,
        pitch: 9.0,
        top: 8.0,
        height: 18.0,
        word_below: 1000,
        ..Self::BIG
    };

    /// Returns a copy of these dimensions for drawing a log on a narrow broker card. The copy shows fewer records: each
    /// of the record counts `wide`, `narrow` and `tail` is one lower.
    pub(crate) fn narrowed(self) -> Self {
        Self { wide: self.wide - 1, narrow: self.narrow - 1, tail: self.tail - 1, ..self }
    }

    pub fn cells(&self) -> i64 {
        self.wide + self.narrow
    }

    pub fn width(&self) -> f64 {
        self.wide_pitch * self.wide as f64 + self.pitch * self.narrow as f64
    }

    pub fn first(&self, strip: &Strip) -> i64 {
        if self.is_off_axis(strip) { strip.log_end - self.tail } else { strip.axis_end - self.cells() }
    }

    /// Whether this replica lags too far behind to fit on the partition's shared offset axis. If so, its own newest
    /// records are drawn instead.
    pub fn is_off_axis(&self, strip: &Strip) -> bool {
        strip.axis_end - strip.log_end > self.cells() - self.tail
    }

    /// Returns the x position in pixels of the left edge of the record at `offset`, in the drawing of the replica log
    /// `strip`.
    pub fn x(&self, strip: &Strip, offset: i64) -> f64 {
        let first = self.first(strip);
        let end = if self.is_off_axis(strip) { strip.log_end } else { strip.axis_end };
        let widened = (end - self.wide).max(first);
        (offset.min(widened) - first) as f64 * self.pitch + (offset - widened).max(0) as f64 * self.wide_pitch
    }

    /// Returns the width in pixels of the record at `offset` in the drawing of the replica log `strip`, including the
    /// gap after it.
    pub fn cell(&self, strip: &Strip, offset: i64) -> f64 {
        self.x(strip, offset + 1) - self.x(strip, offset)
    }
}
