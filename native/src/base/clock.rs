//! The monotonic and wall clocks that a driver passes to its state machine.

use std::time::{SystemTime, UNIX_EPOCH};

use lab_runtime::machine::{Now, Time};
use rustix::time::{ClockId, clock_gettime};
use tokio::time::Instant;

/// The time source of a node or client, which measures time from an origin on the host's monotonic clock. All processes
/// of a cluster use the same origin, so that the times in their reports and events are comparable.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    origin_us: u64,
}

/// Returns the host's monotonic clock, which all processes share, in microseconds.
pub(crate) fn monotonic_us() -> u64 {
    let now = clock_gettime(ClockId::Monotonic);
    now.tv_sec as u64 * 1_000_000 + now.tv_nsec as u64 / 1000
}

impl Clock {
    /// Creates a clock whose origin is now.
    pub(crate) fn start() -> Self {
        Self { origin_us: monotonic_us() }
    }

    /// Creates a clock that measures time from `origin_us`, a reading of the host's monotonic clock in microseconds.
    /// The supervisor gives all its nodes the same origin, so that their times are comparable.
    pub(crate) fn with_origin(origin_us: u64) -> Self {
        Self { origin_us: origin_us.min(monotonic_us()) }
    }

    pub(crate) fn origin_us(self) -> u64 {
        self.origin_us
    }

    pub(crate) fn time(self) -> Time {
        Time(monotonic_us().saturating_sub(self.origin_us))
    }

    pub(crate) fn now(self) -> Now {
        let wall_ms = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64);
        Now { mono: self.time(), wall_ms }
    }

    /// Converts `time`, which is measured from this clock's origin, into an `Instant` that a tokio timer can wait for.
    pub(crate) fn instant(self, time: Time) -> Instant {
        let left = time.0.saturating_sub(self.time().0);
        // Cap the wait at a year, so that the addition cannot overflow.
        Instant::now() + std::time::Duration::from_micros(left.min(31_536_000_000_000))
    }
}
