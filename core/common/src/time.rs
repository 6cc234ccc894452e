//! Time, as supplied by the driver.

use serde::{Deserialize, Serialize};

/// A point in monotonic time, in microseconds since the simulator or the native runtime started. It replaces
/// `std::time::Instant`, which cannot be built from a number, cannot be serialized, and panics in WebAssembly.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Time(pub u64);

impl Time {
    pub const ZERO: Self = Self(0);
    pub const MAX: Self = Self(u64::MAX);

    pub const fn from_ms(ms: u64) -> Self {
        Self(ms.saturating_mul(1000))
    }

    pub const fn as_ms(self) -> u64 {
        self.0 / 1000
    }

    /// Returns the time `ms` milliseconds after `self`. On overflow the result is `Time::MAX`, so a deadline that is
    /// too far away never expires.
    #[must_use]
    pub const fn plus_ms(self, ms: u64) -> Self {
        Self(self.0.saturating_add(ms.saturating_mul(1000)))
    }

    /// Milliseconds from `earlier` to `self`, zero when `earlier` is later.
    pub const fn ms_since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0) / 1000
    }
}

/// The current time on two clocks, as supplied by the simulator or the native runtime. `mono` is monotonic and never
/// decreases. `wall_ms` is Unix time in milliseconds and may jump in either direction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Now {
    pub mono: Time,
    pub wall_ms: i64,
}
