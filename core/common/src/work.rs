//! Counts work, so that a test can compare an operation's cost at two sizes without measuring time.
//!
//! The [sorted collections](crate::sorted) hold most state. They count one unit for each look-up, and for each entry that
//! they visit or clone, so a new scan is counted although its author did nothing. Vectors and B-trees count nothing.
//! Unless the build is [checked](crate::checked), nothing is counted or compiled in.

use std::cell::Cell;

use crate::checked::IS_CHECKED;

thread_local! {
    static UNITS: Cell<u64> = const { Cell::new(0) };
}

/// Counts `units` of work on this thread.
#[inline(always)]
pub fn count(units: usize) {
    if IS_CHECKED {
        UNITS.set(UNITS.get().wrapping_add(units as u64));
    }
}

/// Returns the work that `operation` does.
pub fn measure(operation: impl FnOnce()) -> u64 {
    let before = UNITS.get();
    operation();
    UNITS.get() - before
}

/// Runs `check` only in a checked build, and does not count its work. Use it to compare an index with a scan.
#[inline(always)]
pub fn debug_check(check: impl FnOnce()) {
    if IS_CHECKED {
        let before = UNITS.get();
        check();
        UNITS.set(before);
    }
}
