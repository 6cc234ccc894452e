//! Measures how long a real cluster's reports wait before a busy page reads them.

use lab_runtime::machine::Time;

/// A page that is further behind than this stops drawing, until it has caught up.
const BEHIND_MS: f64 = 1000.0;
/// It still draws this often, so that it can say how far behind it is.
const REDRAW_MS: f64 = 2000.0;
/// A report that is this much later than the one before it shows that a clock has jumped, as after a laptop's sleep. A
/// queue grows gradually.
const JUMP_MS: f64 = 10_000.0;
/// The most by which the two clocks may drift apart between two reports.
const DRIFT_MS: f64 = 2.0;

#[derive(Default)]
pub(super) struct Backlog {
    /// The page's time at which the cluster's clock was zero. The report that waited least tells it best.
    origin_ms: Option<f64>,
    /// The time for which the latest report had waited.
    waited_ms: f64,
    drawn_ms: f64,
}

impl Backlog {
    /// Notes that the page has read the report of the time `at`.
    pub(super) fn note(&mut self, at: Time, now_ms: f64) {
        let sample = now_ms - at.as_ms() as f64;
        let origin = match self.origin_ms {
            Some(origin) if sample - origin - self.waited_ms < JUMP_MS => sample.min(origin + DRIFT_MS),
            _ => sample,
        };
        self.origin_ms = Some(origin);
        self.waited_ms = sample - origin;
    }

    /// Returns the cluster's true time.
    pub(super) fn present(&self, now_ms: f64) -> Time {
        Time::from_ms(self.origin_ms.map_or(0.0, |origin| now_ms - origin) as u64)
    }

    pub(super) fn should_skip(&mut self, now_ms: f64) -> bool {
        let skips = self.waited_ms > BEHIND_MS && now_ms - self.drawn_ms < REDRAW_MS;
        if !skips {
            self.drawn_ms = now_ms;
        }
        skips
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_that_reads_old_reports_knows_the_present_and_stops_drawing() {
        let mut backlog = Backlog::default();
        backlog.note(Time::from_ms(1000), 50_000.0);
        assert!(!backlog.should_skip(53_900.0));

        backlog.note(Time::from_ms(1200), 54_000.0);
        assert_eq!(backlog.present(54_000.0), Time::from_ms(5000 - DRIFT_MS as u64));
        assert!(backlog.should_skip(54_010.0));

        backlog.note(Time::from_ms(5000), 54_100.0);
        assert!(!backlog.should_skip(54_110.0));
    }

    #[test]
    fn a_sleep_is_no_backlog() {
        let mut backlog = Backlog::default();
        backlog.note(Time::from_ms(1000), 50_000.0);
        backlog.note(Time::from_ms(1200), 90_200.0);
        assert_eq!(backlog.present(90_400.0), Time::from_ms(1400));
    }

    #[test]
    fn a_growing_queue_is_no_sleep() {
        let mut backlog = Backlog::default();
        for report in 0..=40 {
            backlog.note(Time::from_ms(200 * report), 50_000.0 + 700.0 * report as f64);
        }
        assert_eq!(backlog.present(78_000.0).as_ms().div_ceil(1000), 28);
    }
}
