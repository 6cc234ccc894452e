//! Measures how long a real cluster's reports wait before a busy page reads them.

use lab_runtime::machine::Time;

/// A page that is further behind than this stops drawing, until it has caught up.
const BEHIND_MS: f64 = 1000.0;
/// It still draws this often, so that it can say how far behind it is.
const REDRAW_MS: f64 = 2000.0;
/// Reports that are read this far apart have not waited in a queue.
const IDLE_MS: f64 = 80.0;
const IDLE_REPORTS: u32 = 4;

#[derive(Default)]
pub(super) struct Backlog {
    /// The page's time at which the cluster's clock was zero. The report that waited least tells it best.
    origin_ms: Option<f64>,
    /// The page's time at which it read the latest report, and the time for which that had waited.
    read_ms: f64,
    waited_ms: f64,
    /// The number of late reports in a row for which the page had to wait, although it was not drawing.
    idle_reports: u32,
    drawn_ms: f64,
}

impl Backlog {
    /// Notes that the page has read the report of the time `at`.
    pub(super) fn note(&mut self, at: Time, now_ms: f64) {
        let sample = now_ms - at.as_ms() as f64;
        let is_idle = self.waited_ms > BEHIND_MS && now_ms - self.read_ms > IDLE_MS;
        self.idle_reports = if is_idle { self.idle_reports + 1 } else { 0 };

        // Late reports without a queue mean that a clock has jumped, as after a laptop's sleep.
        let origin = self.origin_ms.filter(|_| self.idle_reports < IDLE_REPORTS).map_or(sample, |it| it.min(sample));
        self.origin_ms = Some(origin);
        self.read_ms = now_ms;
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
        assert_eq!(backlog.present(54_000.0), Time::from_ms(5000));
        assert!(backlog.should_skip(54_010.0));

        backlog.note(Time::from_ms(5000), 54_100.0);
        assert!(!backlog.should_skip(54_110.0));
    }

    #[test]
    fn a_sleep_is_no_backlog() {
        let mut backlog = Backlog::default();
        backlog.note(Time::from_ms(1000), 50_000.0);
        for report in 1..=6 {
            backlog.note(Time::from_ms(1000 + 200 * report), 90_000.0 + 200.0 * report as f64);
        }
        assert_eq!(backlog.present(91_200.0), Time::from_ms(2200));
    }
}
