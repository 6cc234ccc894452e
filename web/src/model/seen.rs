//! Whether an event changes the picture, so that stepping stops at it.

use lab_core::trace::{Event, EventKind};

pub fn is_seen(event: &Event) -> bool {
    // These only update a node's bookkeeping.
    !matches!(
        event.kind,
        EventKind::FollowerCaughtUp { .. } | EventKind::LeaderLearned { .. } | EventKind::ProducerIdsAllocated { .. }
    )
}
