//! Measures how long a real cluster's reports wait before a busy page reads them.

use lab_runtime::machine::Time;

/// A page that is further behind than this stops drawing, until it has caught up.
const BEHIND_MS: f64 = 1000.0;
/// It still draws this often, so that it can say how far behind it is.
const REDRAW_MS: f64 = 2000.0;
/// A page that has had nothing to read for this long before a report has no queue.
const IDLE_MS: f64 = 80.0;
const IDLE_REPORTS: u32 = 4;

#[derive(Default)]
pub(super) struct Backlog {
    /// The page's time at which the cluster's clock was zero. The report that waited least tells it best.
    origin_ms: Option<f64>,
    /// The time for which the latest report had waited.
    waited_ms: f64,
    /// The page's time at which it finished reading the latest message of any kind.
    read_ms: f64,
    /// The time between messages since the latest report. It excludes reading them, which is slow on a slow device.
    idle_ms: f64,
    /// The number of late reports in a row for which the page had to wait, although it was not drawing.
    idle_reports: u32,
    drawn_ms: f64,
}

impl Backlog {
    pub(super) fn begin_reading(&mut self, now_ms: f64) {
        self.idle_ms += now_ms - self.read_ms;
    }

    pub(super) fn end_reading(&mut self, now_ms: f64) {
        self.read_ms = now_ms;
    }

    /// Notes that the page has read the report of the time `at`.
    pub(super) fn note(&mut self, at: Time, now_ms: f64) {
        let sample = now_ms - at.as_ms() as f64;
        let is_idle = self.waited_ms > BEHIND_MS && self.idle_ms > IDLE_MS;
        self.idle_reports = if is_idle { self.idle_reports + 1 } else { 0 };

        // Late reports without a queue mean that a clock has jumped, as after a laptop's sleep.
        let origin = self.origin_ms.filter(|_| self.idle_reports < IDLE_REPORTS).map_or(sample, |it| it.min(sample));
        self.origin_ms = Some(origin);
        self.idle_ms = 0.0;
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

    /// Reads six reports, 200 ms apart and all 39 s late. Each takes `reading_ms`. Returns the present.
    fn present_after_late_reports(reading_ms: f64) -> Time {
        let mut backlog = Backlog::default();
        backlog.note(Time::from_ms(1000), 50_000.0);
        for report in 1..=6 {
            let now_ms = 89_000.0 + 200.0 * report as f64;
            backlog.begin_reading(now_ms - reading_ms);
            backlog.note(Time::from_ms(1000 + 200 * report), now_ms);
            backlog.end_reading(now_ms);
        }
        backlog.present(90_200.0)
    }

    #[test]
    fn a_sleep_is_no_backlog() {
        assert_eq!(present_after_late_reports(5.0), Time::from_ms(2200));
    }

    #[test]
    fn slow_reading_is_no_sleep() {
        assert_eq!(present_after_late_reports(195.0), Time::from_ms(41_200));
    }
}
