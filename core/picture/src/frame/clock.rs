//! The mapping between the cluster's time and screen time, which playback and the slider share.

use lab_runtime::machine::Time;

use crate::activity::evict;

/// The screen time for which slow motion is still reported, so that its label does not flicker between two messages.
const LINGER_MS: f64 = 150.0;
const MAX_KNOTS: usize = 10_000;

/// The speed of the picture in relation to the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Pace {
    #[default]
    RealTime,
    SlowMotion,
    FastForward(u32),
}

impl Pace {
    fn between(from: ClockPoint, to: ClockPoint) -> Self {
        match ((to.time.0 - from.time.0) as f64 / 1000.0 / (to.screen - from.screen)).round() as u32 {
            0 => Self::SlowMotion,
            1 => Self::RealTime,
            rate => Self::FastForward(rate),
        }
    }

    /// Returns the label beside the clock, when the user plays the picture at `speed`.
    pub fn label(self, speed: f64) -> PaceLabel {
        let rate = match self {
            Self::SlowMotion => 0.0,
            Self::RealTime => speed,
            Self::FastForward(rate) => speed * f64::from(rate),
        };
        let text = match rate {
            ..1.0 => "Slow motion".into(),
            1.0 => "Real time".into(),
            _ => format!("Fast-forward ×{rate}"),
        };
        PaceLabel { text, is_fast: rate > 1.0, is_slow: rate < 1.0 }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaceLabel {
    pub text: String,
    pub is_fast: bool,
    pub is_slow: bool,
}

/// A point of the mapping.
#[derive(Clone, Copy)]
struct ClockPoint {
    time: Time,
    screen: f64,
    /// Whether this point ends a hold, and so is kept when a fast-forward is cancelled.
    is_held: bool,
}

/// A monotonic, piecewise linear mapping. An event changes only the part that follows it.
pub struct Clock {
    points: Vec<ClockPoint>,
    /// The speed after the last point, as a multiple of real time.
    rate: u32,
}

impl Clock {
    /// Returns a clock that shows the time `start` at the screen time 0.
    pub fn new(start: Time, rate: u32) -> Self {
        Self { points: vec![ClockPoint { time: start, screen: 0.0, is_held: false }], rate: rate.max(1) }
    }

    /// Returns the screen time of `time`. If the clock stops there, returns the end of that stop.
    pub fn screen(&self, time: Time) -> f64 {
        let time = time.max(self.points[0].time);
        let (from, to) = self.segment(self.points.partition_point(|point| point.time <= time));
        from.screen + (to.screen - from.screen) * (time.0 - from.time.0) as f64 / (to.time.0 - from.time.0) as f64
    }

    pub fn time(&self, screen: f64) -> Time {
        let index = self.index_after(screen);
        let (from, to) = self.segment(index);
        let length_us = to.time.0 - from.time.0;
        // The small addition keeps a rounding error from giving the microsecond before.
        let elapsed_us = (length_us as f64 * (screen - from.screen) / (to.screen - from.screen) + 0.001) as u64;
        let most_us = if to.is_held { length_us.saturating_sub(1) } else { u64::MAX };
        Time(from.time.0.saturating_add(elapsed_us.min(most_us)))
    }

    pub fn pace(&self, screen: f64) -> Pace {
        let [recent, present] = [screen - LINGER_MS, screen].map(|screen| {
            let (from, to) = self.segment(self.index_after(screen));
            Pace::between(from, to)
        });
        if recent == Pace::SlowMotion { recent } else { present }
    }

    /// Returns the cluster's time and the screen time up to which the mapping is planned.
    pub fn end(&self) -> (Time, f64) {
        let last = self.points[self.points.len() - 1];
        (last.time, last.screen)
    }

    /// Continues the mapping to `time`, which it reaches after another `ms` of screen time.
    pub fn advance(&mut self, time: Time, ms: f64) {
        let (end, screen) = self.end();
        assert!(end <= time && ms >= 0.0, "the clock never runs backwards");
        self.points.push(ClockPoint { time, screen: screen + ms, is_held: false });
    }

    /// Continues the mapping until `time`, at `rate` times real time or at its usual speed if that is higher.
    pub(crate) fn extend(&mut self, time: Time, rate: u32) {
        let (end, _) = self.end();
        if time > end {
            self.advance(time, (time.0 - end.0) as f64 / 1000.0 / f64::from(rate.max(self.rate)));
        }
    }

    /// Fixes the mapping up to `now`, and cancels any fast-forward after it.
    pub(crate) fn stop_hurrying(&mut self, now: Time) {
        let later = self.split_off(now);
        self.points.extend(later.into_iter().filter(|point| point.is_held));
    }

    /// Lets the clock run at its usual speed after `now`.
    pub(crate) fn release(&mut self, now: Time) {
        // The playhead may be anywhere within the screen time of this microsecond.
        self.split_off(Time(now.0 + 1));
        self.points.last_mut().into_iter().for_each(|point| point.is_held = true);
    }

    /// Slows the clock from `now` on, so that it reaches `time` no earlier than at `screen`. Returns the added screen time.
    pub(crate) fn hold(&mut self, now: Time, time: Time, screen: f64) -> f64 {
        assert!(now < time, "a hold lies in the future");
        self.stop_hurrying(now);
        let before = self.screen(time);

        // The point is needed even if nothing is added, or a later hold would stretch the way to it.
        let index = self.points.partition_point(|point| point.time < time);
        if self.points.get(index).is_none_or(|point| point.time > time) {
            self.points.insert(index, ClockPoint { time, screen: before, is_held: true });
        }

        // A later arrival is put off too, or the clock would jump to it.
        let (_, end) = self.end();
        for point in &mut self.points[index..] {
            let rest_ms = (point.time.0 - time.0) as f64 / 1000.0 / f64::from(self.rate);
            point.screen = point.screen.max(screen + rest_ms);
        }
        self.end().1 - end
    }

    /// Drops the oldest part of a long mapping, for a cluster that cannot be rewound.
    pub(crate) fn forget_past(&mut self) {
        evict(&mut self.points, MAX_KNOTS);
    }

    /// Ends the points with one at `time`, and returns the later ones.
    fn split_off(&mut self, time: Time) -> Vec<ClockPoint> {
        let here = ClockPoint { time, screen: self.screen(time), is_held: false };
        let later = self.points.split_off(self.points.partition_point(|point| point.time <= time));
        self.points.extend((self.end().0 < time).then_some(here));
        later
    }

    fn index_after(&self, screen: f64) -> usize {
        self.points.partition_point(|point| point.screen <= screen).max(1)
    }

    /// Returns the points before and at `index`. Beyond the last one, the second is extrapolated.
    fn segment(&self, index: usize) -> (ClockPoint, ClockPoint) {
        let from = self.points[index - 1];
        let time = from.time.plus_ms(1000 * u64::from(self.rate));
        let beyond = ClockPoint { time, screen: from.screen + 1000.0, is_held: false };
        (from, self.points.get(index).copied().unwrap_or(beyond))
    }
}
