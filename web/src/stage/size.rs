//! The dimensions of log strips, and the position of an offset on one.

use crate::model::Strip;

/// The dimensions of a strip. Only the newest records are wide enough for labels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Size {
    /// Number of labelled records. Each is `wide_pitch` pixels wide.
    pub wide: i64,
    pub wide_pitch: f64,
    /// Number of older, unlabelled records. Each is `pitch` pixels wide.
    pub narrow: i64,
    pub pitch: f64,
    /// Number of records drawn for a replica that is far behind.
    pub tail: i64,
    /// The y position of the frame's top edge.
    pub top: f64,
    pub height: f64,
    /// Vertical padding between the frame and the cells.
    pub inset: f64,
    pub labels: bool,
    pub keys: bool,
    /// The log end offset is labelled "LEO" only while it is below this value, because larger numbers leave no space
    /// for the label.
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
    /// A low strip with labelled records, drawn under the partition's name on a card.
    pub const LOW: Self = Self { top: 1.0, height: 14.0, inset: 1.0, labels: false, ..Self::BIG };
    /// A strip drawn beside the partition's name.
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

    /// Returns these dimensions reduced to fit a narrow card.
    pub(super) fn narrowed(self) -> Self {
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

    /// Whether a replica is so far behind that its log end is off the shared axis. The strip then shows the replica's
    /// own last records, followed by a gap labelled with its lag.
    pub fn is_off_axis(&self, strip: &Strip) -> bool {
        strip.axis_end - strip.log_end > self.cells() - self.tail
    }

    /// Left edge of an offset's cell.
    pub fn x(&self, strip: &Strip, offset: i64) -> f64 {
        let first = self.first(strip);
        let end = if self.is_off_axis(strip) { strip.log_end } else { strip.axis_end };
        let widened = (end - self.wide).max(first);
        (offset.min(widened) - first) as f64 * self.pitch + (offset - widened).max(0) as f64 * self.wide_pitch
    }

    /// Width of an offset's cell, including the gap after it.
    pub fn cell(&self, strip: &Strip, offset: i64) -> f64 {
        self.x(strip, offset + 1) - self.x(strip, offset)
    }
}
