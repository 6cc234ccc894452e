//! The mapping from simulated time to screen time.
//!
//! A network hop takes 4 ms, which is too fast to follow. While a message is in flight, playback slows down so that its
//! hop takes [`HOP_MS`]. While none is in flight, playback speeds up. Hops of routine traffic, long after the last
//! notable event, are shown faster. The page displays both speed factors. Neither affects the simulation itself.

use lab_core::{seam::Time, trace::FrameFacts};

use crate::backend::Backend;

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
/// The largest playback step while no message is in flight, in microseconds of simulated time. With larger steps, a
/// message could be sent and delivered within one step, and never be shown.
const STRIDE_US: f64 = 1000.0;

pub const SPEEDS: [f64; 7] = [0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0];

/// The maximum wall-clock time spent simulating in one animation frame. Simulated time that does not fit is not made up
/// later, so a slow page simply plays more slowly.
const FRAME_MS: f64 = 12.0;

/// The pace of playback: how much wall-clock time a message takes to cross the screen, and how fast time passes between
/// messages.
pub(crate) struct Pace {
    speed: f64,
    /// The ratio of simulated time to real time while no message is in flight, at a playback speed of 1.
    waiting: f64,
    hop_ms: f64,
    /// The simulated time at which slow motion ends. Playback slows down after a notable event, so that the user can
    /// follow the messages. Afterwards, a message takes only `ROUTINE_HOP_MS` to cross the screen.
    attention_until: Time,
}

impl Pace {
    pub(crate) fn of_stage(speed: f64, attention_until: Time) -> Self {
        Self { speed, waiting: WAITING, hop_ms: HOP_MS, attention_until }
    }

    /// Returns the playback pace for a lesson's diagram, scaled by `speed`. At speed 1, a message crosses the screen in
    /// `hop_ms`. Time between messages passes in real time, so that the learner can read the timers.
    pub(crate) fn of_scene(speed: f64, hop_ms: f64) -> Self {
        Self { speed, waiting: 1.0, hop_ms, attention_until: Time::MAX }
    }

    /// Advances the simulation by the equivalent of `elapsed_ms` of wall-clock time. Time passes slowly while a message
    /// for which `is_shown` returns `true` is in flight.
    pub(crate) fn advance(&self, backend: &mut Backend, elapsed_ms: f64, is_shown: &dyn Fn(&FrameFacts) -> bool) {
        let (mut left_ms, begun_ms) = (elapsed_ms * self.speed, js_sys::Date::now());
        // Each iteration either uses up time or delivers a frame. The bound keeps a burst of frames from blocking the
        // page.
        for _ in 0..300 {
            if left_ms <= 0.0 || js_sys::Date::now() - begun_ms > FRAME_MS {
                break;
            }
            let now = backend.now();
            let Some((sent, arrives)) = backend.flight(is_shown) else {
                let stride = STRIDE_US.min(left_ms * 1000.0 * self.waiting).max(1.0);
                backend.run_until(Time(now.0 + stride as u64));
                left_ms -= stride / 1000.0 / self.waiting;
                continue;
            };
            let hop_ms = if now <= self.attention_until { self.hop_ms } else { ROUTINE_HOP_MS };
            // Cap the rate, so that a frame on a slow link does not play faster than a wait.
            let us_per_ms = (arrives.0.saturating_sub(sent.0).max(1) as f64 / hop_ms).min(1000.0 * self.waiting);
            let needed_ms = arrives.0.saturating_sub(now.0) as f64 / us_per_ms;
            if needed_ms > left_ms {
                backend.run_until(Time(now.0 + (left_ms * us_per_ms).max(1.0) as u64));
                break;
            }
            backend.run_until(arrives);
            left_ms -= needed_ms.max(0.01);
        }
    }
}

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
