//! The mapping from simulated time to screen time.
//!
//! A network hop takes 4 ms, which is too fast to follow. While a message is in flight, playback slows down so that its
//! hop takes [`HOP_MS`]. While none is in flight, playback speeds up. Hops of routine traffic, long after the last
//! notable event, are shown faster. The page displays both speed factors. Neither affects the simulation itself.

use lab_runtime::seam::Time;

/// The wall-clock time, in milliseconds, that a message takes to cross the screen in slow motion. Playback uses slow
/// motion for a short time after a user action or a notable event.
pub const HOP_MS: f64 = 450.0;
pub const ROUTINE_HOP_MS: f64 = 60.0;
/// How many times faster than real time the simulation runs while no network message is in flight, at a playback speed
/// of 1. Applies in the Sandbox, the page's free-play mode.
pub const WAITING: f64 = 10.0;
/// How long playback stays slow after an action or a notable event, in simulated time. During this period, each message
/// takes `HOP_MS` to cross the screen.
pub const ATTENTION_MS: u64 = 600;
/// Playback pauses once the cluster has been idle for this much simulated time. Idle means no pending work, and only
/// background traffic such as heartbeats.
pub const IDLE_MS: u64 = 10_000;

pub const SPEEDS: [f64; 7] = [0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0];

/// Returns a label that compares playback at `speed` with real time, such as `a 4 ms hop is shown ×112 slower, waiting
/// ×10 faster`. A hop is a message crossing the network, and waiting is the time between messages.
pub fn badge(speed: f64) -> String {
    let times = |factor: f64| if factor >= 2.0 { format!("{factor:.0}") } else { format!("{factor:.1}") };
    format!("a 4 ms hop is shown ×{} slower, waiting ×{} faster", times(HOP_MS / 4.0 / speed), times(WAITING * speed))
}

/// Formats a time in seconds with three decimals, such as `12.431 s`.
pub fn seconds(at: Time) -> String {
    format!("{}.{:03} s", at.as_ms() / 1000, at.as_ms() % 1000)
}

/// Formats milliseconds as seconds with one decimal, such as `3.2 s`.
pub(crate) fn tenths(ms: u64) -> String {
    format!("{}.{} s", ms / 1000, ms % 1000 / 100)
}
