//! The classes and the breakpoint that a picture shares with the layer of motion over it.

use lab_picture::rows::{TileKind, Tone};

/// Below this width, names stand above their cells.
pub(crate) const NARROW_PX: f64 = 640.0;

pub(crate) fn tile_class(kind: TileKind) -> Option<&'static str> {
    match kind {
        TileKind::Record => None,
        TileKind::Tombstone => Some("is-tombstone"),
        TileKind::Marker => Some("is-marker"),
        TileKind::Open | TileKind::Uncommitted => Some("is-open"),
        TileKind::Aborted => Some("is-aborted"),
        TileKind::Removed | TileKind::Empty => Some("is-empty"),
        TileKind::Wrong => Some("is-wrong"),
        TileKind::Diverged => Some("is-diverged"),
    }
}

pub(crate) fn tone_class(tone: Tone) -> Option<&'static str> {
    match tone {
        Tone::Plain => None,
        Tone::Good => Some("is-good"),
        Tone::Bad => Some("is-bad"),
        Tone::Leader => Some("is-leader"),
        Tone::NewLeader => Some("is-leader is-new"),
        Tone::Down => Some("is-down"),
        Tone::Absent => Some("is-absent"),
    }
}
